//! The short form of a run, for share codes.
//!
//! An outline has only the state that a handwritten scene would have: no messages, timers or disks.
//! Replaying the past restores these. If the replay fails, the cluster continues from the outline.

use raft_play_syntax::past;
use raft_simulator::playground::{HostKind, MachineVtable, Simulation};

use super::format::{LinkFile, NodeFile, NodesFile, SaveFile};
use super::{Fingerprint, SaveError, SavedRun, render};

impl SavedRun {
    /// Returns the shortest text with the same past and the same visible state.
    pub(super) fn render_minified_outline_or_full(&self, max_bytes: u64) -> Result<String, SaveError> {
        // Only the key-value store can be rebuilt from an outline.
        if self.machine_vtable.is_custom_machine() {
            return Ok(minify_ron(&self.text(max_bytes)?));
        }

        let outline = reduce_to_outline(self.to_save_file()?);
        let outline_text = render::render_save_file(&outline, None).map_err(SaveError::Unsavable)?;

        // With broken rules, servers reach states that an outline can't describe.
        let preserves_state = Self::parse(&outline_text, "", MachineVtable::key_value())
            .is_ok_and(|reloaded| reloaded.cluster_fingerprint() == self.cluster_fingerprint());

        // Without a past, nothing could restore the state that the outline omits.
        if preserves_state && self.past.is_some() {
            Ok(minify_ron(&outline_text))
        } else {
            Ok(minify_ron(&self.text(max_bytes)?))
        }
    }

    /// Returns the fingerprint of the saved cluster, or `None` if it can't be restored.
    fn cluster_fingerprint(&self) -> Option<Fingerprint> {
        let mut world = Simulation::restore(
            MachineVtable::key_value(),
            self.save.image.clone(),
            HostKind::Inline,
            None,
        )
        .ok()?;
        Some(Fingerprint::of(&world.snapshot()))
    }
}

/// Keeps only the fields of a node that a handwritten scene would have.
fn reduce_node_to_outline(node: NodeFile) -> NodeFile {
    NodeFile {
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
        disk_replaced_after: node.disk_replaced_after,
        election_timeout_ms: node.election_timeout_ms,
        ..NodeFile::default()
    }
}

/// Drops the state that replaying the past restores. Also drops the title and the notes, because
/// the start of the past has them.
fn reduce_to_outline(file: SaveFile) -> SaveFile {
    let nodes = match file.nodes {
        NodesFile::Listed(nodes) => {
            NodesFile::Listed(nodes.into_iter().map(reduce_node_to_outline).collect())
        }
        shorthand @ (NodesFile::Count(_) | NodesFile::Typed { .. }) => shorthand,
    };

    // Keep the links that were cut or configured, but not their traffic.
    let links = file
        .links
        .into_iter()
        .filter(|link| link.cut || link.settings.is_some())
        .map(|link| LinkFile {
            last_due: raft_consensus::types::VirtualTime::default(),
            sent: std::collections::BTreeMap::new(),
            ..link
        })
        .collect();

    SaveFile {
        version: file.version,
        labels: file.labels,
        seed: file.seed,
        now: file.now,
        settings: file.settings,
        partition: file.partition,
        violations: file.violations,
        stopped: file.stopped,
        links,
        founders: file.founders,
        then: file.then,
        solution: file.solution,
        past: file.past,
        nodes,
        ..SaveFile::default()
    }
}

/// Removes comments, white space and trailing commas, e.g. `(nodes: 5,)` becomes `(nodes:5)`.
fn minify_ron(text: &str) -> String {
    let mut minified = String::new();
    let mut rest = text;
    while let Some(first_char) = rest.chars().next() {
        // A token is a whole string, a whole comment, or a single character.
        let after_token = past(rest, first_char);
        let token = &rest[..rest.len() - after_token.len()];

        let is_closing_bracket = matches!(first_char, ')' | ']');
        if is_closing_bracket && minified.ends_with(',') {
            minified.pop();
        }

        let is_comment = first_char == '/';
        if !is_comment && !first_char.is_whitespace() {
            minified.push_str(token);
        }
        rest = after_token;
    }
    minified
}
