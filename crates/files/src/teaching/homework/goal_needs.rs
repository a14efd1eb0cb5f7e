//! Finds goals that need a command which their task forbids, such as `S1 is down` without `crash`.
//!
//! The rules err on the side of silence. A claim needs nothing if the start can make it true.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::check::Property;
use raft_simulator::playground::{ClusterView, Condition as NodeCondition, NodeView};

use super::{Goal, Task};
use crate::language::condition::{Claim, EntryPlace, Fact, has_command_in_log};
use crate::lesson::CommandKind;
use crate::rehearsal::Rehearsal;
use crate::teaching::possible;

/// Kinds of commands, of which a solution needs at least one. The most likely one comes first.
/// Empty if it needs no particular command.
type NeededKinds = Vec<CommandKind>;

impl Task {
    /// Tells the author what to permit, if `goal` needs a command that this task forbids.
    ///
    /// Returns e.g. ``The goal "S1 is down" needs a command that the task forbids. Add "crash" …``.
    pub fn explain_forbidden_need(&self, goal: &Goal) -> Option<String> {
        let start = Rehearsal::of(&self.start).ok()?.snapshot();
        let find_forbidden_need = |claims: &Vec<Claim>| {
            claims
                .iter()
                .map(|claim| self.list_needed_kinds(claim, &start))
                .find(|kinds| !kinds.is_empty() && !kinds.iter().any(|kind| self.allows_kind(*kind)))
        };

        // One possible alternative is enough for the goal.
        let alternatives = goal.aim.condition().list_necessary_claims();
        let needs: Vec<NeededKinds> = alternatives
            .iter()
            .map(find_forbidden_need)
            .collect::<Option<_>>()?;
        Some(format!(
            "The goal \"{}\" needs a command that the task forbids. Add {}",
            goal.describe(&self.labels().shown_names()),
            format_additions(needs.first()?)
        ))
    }

    fn allows_kind(&self, kind: CommandKind) -> bool {
        match kind {
            CommandKind::Break | CommandKind::Keep => !self.rules.is_empty(),
            kind => self.permit.iter().any(|permitted| kind.includes(*permitted)),
        }
    }

    /// Returns the kinds of commands that can make `claim` true.
    fn list_needed_kinds(&self, claim: &Claim, start: &ClusterView) -> NeededKinds {
        if claim.is_negated {
            return match claim.fact {
                Fact::Sound => self.list_kinds_for_violation(None, start),
                Fact::AllUp | Fact::Is(_, NodeCondition::Up) => {
                    list_kinds_for_condition(&[NodeCondition::Down, NodeCondition::Frozen], &start.nodes)
                }
                _ => Vec::new(),
            };
        }

        match claim.fact.without_tense() {
            Fact::You(kind) => vec![*kind],
            Fact::Violation(property) => self.list_kinds_for_violation(Some(*property), start),
            Fact::Is(id, condition) => match start.node(*id) {
                Some(node) => list_kinds_for_condition(&[*condition], std::slice::from_ref(node)),
                None => Vec::new(),
            },
            Fact::LeaderIs(condition) => list_kinds_for_condition(&[*condition], &start.nodes),
            Fact::AllUp => match start.nodes.iter().find(|node| !node.is_up()) {
                Some(node) => list_kinds_for_condition(&[NodeCondition::Up], std::slice::from_ref(node)),
                None => Vec::new(),
            },
            // A number can be an index, and the entries of new leaders fill any index.
            Fact::Entry(command, EntryPlace::Committed | EntryPlace::At(_))
                if command.parse::<u64>().is_err() =>
            {
                list_kinds_for_write(start, |node| has_command_in_log(node, command))
            }
            Fact::Value { key, .. } => list_kinds_for_write(start, |node| may_have_key(node, key)),
            Fact::Snapshot(_) if !may_get_snapshot(start) => vec![CommandKind::Compact],
            Fact::Voters(voters) => self.list_kinds_for_voters(voters, start),
            _ => Vec::new(),
        }
    }

    /// Returns the kinds that can violate `property`. `None` means any property.
    fn list_kinds_for_violation(&self, property: Option<Property>, start: &ClusterView) -> NeededKinds {
        let is_start_unsafe = !start.broken.is_empty()
            || start.settings.rules.incomplete().next().is_some()
            || !start.replaced_disks.is_empty()
            || possible::warning(start).is_some();
        if is_start_unsafe {
            return Vec::new();
        }

        let is_about_reads = property.is_none_or(|property| {
            matches!(
                property,
                Property::ReadsSeeAcknowledged | Property::ClientsSeeOneLog
            )
        });
        if !is_about_reads {
            return vec![CommandKind::Break, CommandKind::Wipe];
        }

        // A lease relies on clocks, so it can give a stale read although all rules are kept.
        if start.settings.protections.lease || self.allows_kind(CommandKind::Protect) {
            return Vec::new();
        }
        vec![CommandKind::LocalRead, CommandKind::Wipe, CommandKind::Break]
    }

    /// Returns the kinds that can make exactly `voters` the voters.
    fn list_kinds_for_voters(&self, voters: &BTreeSet<NodeId>, start: &ClusterView) -> NeededKinds {
        let Some(configuration) = start.configuration() else {
            return Vec::new();
        };

        // A learner can become a voter by itself.
        let may_promote = start.settings.auto_promote || self.allows_kind(CommandKind::Set);
        if configuration.voters == *voters || (may_promote && voters.is_superset(&configuration.voters)) {
            return Vec::new();
        }
        vec![CommandKind::Reconfigure]
    }
}

/// Returns the kinds that can bring one of `nodes` into one of the `wanted` conditions.
fn list_kinds_for_condition(wanted: &[NodeCondition], nodes: &[NodeView]) -> NeededKinds {
    let mut kinds = Vec::new();
    for node in nodes {
        // A server whose disk fails stops by itself.
        let may_fail = node.disk.syncs_fail || node.disk.room.is_some();
        for &condition in wanted {
            if node.condition == condition || (condition == NodeCondition::Down && may_fail) {
                return Vec::new();
            }

            let kinds_for_node: &[CommandKind] = match (node.condition, condition) {
                (_, NodeCondition::Down) => &[CommandKind::Crash, CommandKind::Disk],
                (_, NodeCondition::Frozen) => &[CommandKind::Freeze],
                (NodeCondition::Frozen, NodeCondition::Up) => {
                    &[CommandKind::Thaw, CommandKind::Restart, CommandKind::Wipe]
                }
                (_, NodeCondition::Up) => &[CommandKind::Restart, CommandKind::Wipe],
            };
            for kind in kinds_for_node {
                if !kinds.contains(kind) {
                    kinds.push(*kind);
                }
            }
        }
    }
    kinds
}

/// Returns `propose`, unless a server has the write already, or a workload runs.
fn list_kinds_for_write(start: &ClusterView, has_write: impl Fn(&NodeView) -> bool) -> NeededKinds {
    if start.settings.load.is_some() || start.nodes.iter().any(has_write) {
        return Vec::new();
    }
    vec![CommandKind::Propose]
}

/// True if a server's snapshot or a command in its log may set `key`.
fn may_have_key(node: &NodeView, key: &str) -> bool {
    let mut commands = node.log.iter().filter_map(|(_, entry)| entry.payload.command());
    node.snapshot.is_some() || commands.any(|command| String::from_utf8_lossy(command).contains(key))
}

/// True if a server can get a snapshot without a command: from another server, or by a setting.
fn may_get_snapshot(start: &ClusterView) -> bool {
    let has_snapshot = |node: &NodeView| node.snapshot.is_some() || node.taking.is_some();
    let compaction = start.settings.limits.compaction;
    start.nodes.iter().any(has_snapshot) || compaction.entries.is_some() || compaction.weight.is_some()
}

/// Returns e.g. `` "local-read" or "wipe" to `permit`, or a rule to `rules` ``.
fn format_additions(kinds: &[CommandKind]) -> String {
    let (rule_kinds, other_kinds): (Vec<CommandKind>, Vec<CommandKind>) = kinds
        .iter()
        .partition(|kind| matches!(kind, CommandKind::Break | CommandKind::Keep));

    let mut additions = Vec::new();
    if !other_kinds.is_empty() {
        let words: Vec<String> = other_kinds.iter().map(|kind| format!("\"{kind}\"")).collect();
        additions.push(format!("{} to `permit`", words.join(" or ")));
    }
    if !rule_kinds.is_empty() {
        additions.push("a rule to `rules`".to_owned());
    }
    additions.join(", or ")
}
