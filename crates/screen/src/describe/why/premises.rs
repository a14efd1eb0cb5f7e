//! Names what has voided Raft's guarantees: a rule that was off, or an assumption that did not hold.

use std::collections::BTreeSet;

use raft_consensus::Rule;
use raft_consensus::types::{LogPosition, NodeId};
use raft_simulator::explain::phrases::{choose_form, join_with_and};
use raft_simulator::explain::{FaultKind, InjectedFault, StoryEvent, StoryLineId, UnsafeStep};

use super::chain::CauseChain;
use super::entries::{find_append_of_entry, find_holders_and_last_change};
use super::subject::election_wins_before;
use crate::cluster::story::Story;

pub(crate) const DISK_ASSUMPTION: &str = "Raft assumes that disks keep their data";

/// The disabled rules and the lost disks that are to blame for a harm. Each comes with the line of
/// its command, unless it is older than the Story.
#[derive(Default)]
pub(super) struct BrokenPremises {
    pub(super) rules: Vec<(Rule, Option<usize>)>,
    /// Oldest first.
    pub(super) lost_disks: Vec<(NodeId, Option<usize>)>,
}

impl BrokenPremises {
    /// Chooses among the rules and disks that have failed by `harm_line`. A replay decides, or else
    /// `is_suspected` does.
    pub(super) fn find(
        chain: &CauseChain<'_>,
        harm_line: usize,
        is_suspected: impl Fn(&InjectedFault) -> bool,
    ) -> Self {
        // The harm can come after a rule is restored, and a disk can be lost twice.
        let history = &chain.story.line_facts(harm_line).faults;
        let ended_faults = history.faults_ended_after(StoryLineId::default());
        let mut faults: Vec<_> = ended_faults
            .map(|(fault, _)| fault)
            .chain(history.active_faults())
            .collect();
        faults.sort_by_key(|fault| fault.origin);

        let mut premises = Self::default();
        for fault in faults {
            let line = chain.find_line(fault.origin);
            let is_to_blame = match line {
                Some(line) if chain.findings.is_needed(line) => true,
                Some(line) if chain.findings.is_unneeded(line) => false,
                _ => is_suspected(fault),
            };
            match fault.kind {
                FaultKind::RuleOff(rule) if is_to_blame => premises.rules.push((rule, line)),
                FaultKind::LostDisk(server) if is_to_blame => premises.lost_disks.push((server, line)),
                _ => {}
            }
        }
        premises
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.rules.is_empty() && self.lost_disks.is_empty()
    }

    /// Returns the rule that is to blame, if there is exactly one.
    pub(super) fn sole_rule(&self) -> Option<Rule> {
        let (first, _) = *self.rules.first()?;
        self.rules.iter().all(|(rule, _)| *rule == first).then_some(first)
    }

    /// Returns the lines of the commands, those for rules first.
    pub(super) fn command_lines(&self) -> impl Iterator<Item = usize> {
        let rule_lines = self.rules.iter().map(|(_, line)| *line);
        let disk_lines = self.lost_disks.iter().map(|(_, line)| *line);
        rule_lines.chain(disk_lines).flatten()
    }

    /// Adds the commands, and says for each lost disk what it has erased: the `entry` that was
    /// harmed, or the vote of an `unsafe_step`. Returns the line of the last step for a disk.
    pub(super) fn add_steps(
        &self,
        chain: &mut CauseChain<'_>,
        entry: Option<LogPosition>,
        unsafe_step: Option<&UnsafeStep>,
    ) -> Option<usize> {
        for line in self.command_lines() {
            chain.add_step_with_causes(line);
        }

        let mut last_step_line = None;
        for &(server, line) in &self.lost_disks {
            let Some(line) = line else {
                continue;
            };
            let effect = describe_lost_data(chain.story, server, line, entry, unsafe_step);
            let step_line = chain.add_command_with_effect(line, &effect);
            chain.mark_step_essential(step_line);
            last_step_line = Some(step_line);
        }
        last_step_line
    }

    /// Returns e.g. `Raft assumes that disks keep their data, but the disk of S1 did not.`, or `None`
    /// if no disk is to blame for the harm at `harm_line`.
    pub(super) fn describe_lost_disks(&self, story: &Story, harm_line: usize) -> Option<String> {
        let servers: BTreeSet<NodeId> = self.lost_disks.iter().map(|(server, _)| *server).collect();
        if servers.is_empty() {
            return None;
        }
        let format_names = |ids: &BTreeSet<NodeId>| join_with_and(ids.iter().map(|id| story.names().of(*id)));
        let disks = choose_form(servers.len(), "disk", "disks");
        let assumption = format!(
            "{DISK_ASSUMPTION}, but the {disks} of {} did not.",
            format_names(&servers)
        );

        let Some(outsiders) = self.find_second_cluster(story, harm_line) else {
            return Some(assumption);
        };
        let predicate = choose_form(
            outsiders.len(),
            "is no longer a voter, but doesn't know it, and forms",
            "are no longer voters, but don't know it, and form",
        );
        Some(format!(
            "{assumption} {} {predicate} a second cluster.",
            format_names(outsiders)
        ))
    }

    /// Returns the servers that have elected a leader by `harm_line`, although none of them was a
    /// voter when a disk was lost. A server with an empty disk knows only the first configuration.
    pub(super) fn find_second_cluster<'a>(
        &self,
        story: &'a Story,
        harm_line: usize,
    ) -> Option<&'a BTreeSet<NodeId>> {
        self.lost_disks.iter().find_map(|&(server, loss_line)| {
            let loss_line = loss_line?;
            let configuration =
                (0..loss_line)
                    .rev()
                    .find_map(|line| match &story.line_facts(line).event {
                        StoryEvent::Appended { members, .. } => members.as_deref(),
                        _ => None,
                    })?;

            let later_wins =
                election_wins_before(story, harm_line + 1).take_while(|(_, line)| *line > loss_line);
            later_wins
                .map(|(winner, _)| &winner.votes)
                .find(|votes| votes.contains(&server) && !votes.iter().any(|id| configuration.is_voter(*id)))
        })
    }
}

/// True for a rule that is off, and for a lost disk.
pub(super) const fn voids_guarantees(fault: &InjectedFault) -> bool {
    matches!(fault.kind, FaultKind::RuleOff(_) | FaultKind::LostDisk(_))
}

/// Says what a server has lost with its disk at `loss_line`, e.g. `erases its copy of x=2`.
fn describe_lost_data(
    story: &Story,
    server: NodeId,
    loss_line: usize,
    entry: Option<LogPosition>,
    unsafe_step: Option<&UnsafeStep>,
) -> String {
    if let Some(UnsafeStep::TwoVotes { voter, term, .. }) = unsafe_step
        && *voter == server
    {
        return format!("erases its vote in term {term}");
    }

    if let Some((append_line, entry, _)) =
        entry.and_then(|entry| find_append_of_entry(story, entry, loss_line))
    {
        let (holders, _) = find_holders_and_last_change(story, entry, append_line..loss_line);
        if holders.contains(&server) {
            return format!("erases its copy of {}", entry.name);
        }
    }
    "makes it forget what it had saved".to_owned()
}
