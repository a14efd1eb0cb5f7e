//! The short form of a run, for share codes.
//!
//! Its state is what a person would write into a scene: no messages, timers or disks. Repeating the
//! past restores these. If that fails, the cluster continues from the outline.

use raft_play_syntax::past;
use raft_server::machine::KeyValue;
use raft_simulator::playground::{HostKind, World};

use super::format::{LinkFile, NodeFile, NodesFile, SaveFile};
use super::{Fingerprint, SaveError, SavedRun, render};

impl SavedRun {
    /// Returns the shortest text with the same past and the same visible state.
    pub(super) fn short_text(&self, most: u64) -> Result<String, SaveError> {
        // Only the key-value store can be rebuilt from an outline.
        if self.machine_vtable.is_custom_machine() {
            return Ok(without_blanks(&self.text(most)?));
        }

        let text = render::text_of(&outline(self.file()?), None).map_err(SaveError::Unsavable)?;
        // With broken rules, servers reach states that a scene can't describe.
        let is_same = Self::parse(&text, "").is_ok_and(|short| short.fingerprint() == self.fingerprint());
        Ok(without_blanks(&if is_same && self.past.is_some() {
            text
        } else {
            self.text(most)?
        }))
    }

    fn fingerprint(&self) -> Option<Fingerprint> {
        let world = World::<KeyValue>::restore(self.save.image.clone(), HostKind::Inline, None);
        Some(Fingerprint::of(&world.ok()?.snapshot()))
    }
}

/// The start of the past has the title and the notes.
fn outline(file: SaveFile) -> SaveFile {
    let node = |node: NodeFile| NodeFile {
        state: node.state,
        term: node.term,
        vote: node.vote,
        role: node.role,
        leader: node.leader,
        snapshot: node.snapshot,
        base: node.base,
        log: node.log,
        commit: node.commit,
        applied: node.applied,
        executed_again: node.executed_again,
        clock: node.clock,
        disk_settings: node.disk_settings,
        ..NodeFile::default()
    };
    let link = |link: LinkFile| LinkFile {
        last_due: raft_consensus::types::VirtualTime::default(),
        sent: std::collections::BTreeMap::new(),
        ..link
    };
    let links = file
        .links
        .into_iter()
        .filter(|link| link.cut || link.settings.is_some());
    SaveFile {
        version: file.version,
        labels: file.labels,
        seed: file.seed,
        now: file.now,
        settings: file.settings,
        partition: file.partition,
        violations: file.violations,
        stopped: file.stopped,
        links: links.map(link).collect(),
        founders: file.founders,
        then: file.then,
        solution: file.solution,
        past: file.past,
        nodes: match file.nodes {
            NodesFile::Each(nodes) => NodesFile::Each(nodes.into_iter().map(node).collect()),
            short @ (NodesFile::Count(_) | NodesFile::Typed(_)) => short,
        },
        ..SaveFile::default()
    }
}

/// Removes comments, white space and last commas from RON.
fn without_blanks(mut rest: &str) -> String {
    let mut kept = String::new();
    while let Some(letter) = rest.chars().next() {
        let after = past(rest, letter);
        if matches!(letter, ')' | ']') && kept.ends_with(',') {
            kept.pop();
        }
        if letter != '/' && !letter.is_whitespace() {
            kept.push_str(&rest[..rest.len() - after.len()]);
        }
        rest = after;
    }
    kept
}
