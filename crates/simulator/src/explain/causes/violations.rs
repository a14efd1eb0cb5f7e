//! Finds the disabled rule or the lost disk behind a violation, and the step that it has made possible.

use std::collections::BTreeMap;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term};
use raft_consensus::{Event, ReadWay, Rule};

use super::{CauseContext, TraceRecordStoryLine};
use crate::check::Property;
use crate::explain::cause::{EventReason, ExplainedViolation, StoryLineCause, StoryLineId, UnsafeStep};
use crate::explain::election::ElectionTracker;
use crate::explain::faults::{FaultHistory, FaultKind};
use crate::explain::memory::NarratorMemory;
use crate::explain::story::StoryLine;
use crate::playground::Command;

/// The rules that prevent two votes in a term. A restart can lose a vote that is not on disk.
const SINGLE_VOTE_RULES: &[Rule] = &[Rule::OneVotePerTerm, Rule::PersistVoteBeforeAnswering];

/// The rules without which a read can be stale, although no server has taken an unsafe step before.
const READ_RULES: &[Rule] = &[
    Rule::NoopBeforeReads,
    Rule::ReadIndexQuorum,
    Rule::ReadStartsRound,
    Rule::PromiseRunOut,
    Rule::RestartedVoterQuiet,
    Rule::LeaseNeedsCheckQuorum,
    Rule::TransferEndsLease,
    Rule::LeaseStartsAtSending,
    Rule::LeaseAllowsForDrift,
    Rule::CheckQuorumRenewsLease,
    Rule::IgnoreOldResponses,
];

/// Maximum number of remembered commits.
const COMMITS_KEPT: usize = 256;

/// The votes that a server has cast in its latest term.
#[derive(Clone, Debug, Default)]
struct CastVotes {
    term: Term,
    /// Each candidate, with the line of the vote.
    candidates: Vec<(NodeId, StoryLineId)>,
}

/// A rule that is or was off.
#[derive(Clone, Copy)]
struct DisabledRule {
    rule: Rule,
    /// The line that has switched it off.
    origin: Option<StoryLineId>,
}

/// An unsafe step that has happened.
#[derive(Clone, Debug)]
struct RecordedStep {
    step: UnsafeStep,
    line: StoryLineId,
    /// The rules that allow the step if they are off.
    suspect_rules: &'static [Rule],
}

/// Watches for steps that are only possible while a rule is off.
#[derive(Clone, Debug, Default)]
pub(super) struct UnsafeStepTracker {
    votes_by_voter: BTreeMap<NodeId, CastVotes>,
    latest_step: Option<RecordedStep>,
    /// The highest index in any log at `latest_step`, if that step is an [`UnsafeStep::Other`].
    last_index_at_side_effect: LogIndex,
    /// The term of the entry that was committed first at each recent index.
    committed_terms: BTreeMap<LogIndex, Term>,
    /// The latest line that quotes a rule that is off.
    latest_quote: Option<(StoryLineId, Rule)>,
}

impl UnsafeStepTracker {
    /// Remembers a line if it quotes a rule that is off.
    pub(super) fn remember_quoted_rule(&mut self, line: TraceRecordStoryLine<'_>, memory: &NarratorMemory) {
        if let Some(rule) = line.rule
            && !memory.keeps_rule(rule)
        {
            self.latest_quote = Some((StoryLineId(line.words.ordinal), rule));
        }
    }

    /// Remembers an event that is a second vote, a vote for an older log, or a commit of an old
    /// term.
    pub(super) fn record_step_if_unsafe(&mut self, context: CauseContext<'_>, server: NodeId, event: &Event) {
        let current_term = context.memory.node(server).term;
        if let Event::CommittedByCounting { through, .. } = *event {
            self.remember_commit(context.memory, server, through);
        }

        match *event {
            Event::ElectionStarted { term, .. } => self.record_vote(context, server, server, term),
            Event::VoteGranted {
                candidate,
                theirs: candidate_last,
                own: voter_last,
            } => {
                self.record_vote(context, server, candidate, current_term);

                // Keep the first such vote, because the winner may not count a later one.
                if candidate_last < voter_last
                    && !self.is_latest_step_vote_for_old_log(candidate, current_term)
                {
                    self.latest_step = Some(RecordedStep {
                        step: UnsafeStep::OldLog {
                            voter: server,
                            candidate,
                            is_longer: candidate_last.index > voter_last.index,
                        },
                        line: context.line,
                        suspect_rules: &[Rule::UpToDateCheck],
                    });
                }
            }
            Event::CommittedByCounting { through, .. }
                if !context.memory.keeps_rule(Rule::CommitOwnTermOnly) =>
            {
                if let Some(entry) = context.memory.entry(server, through)
                    && entry.term < current_term
                {
                    self.latest_step = Some(RecordedStep {
                        step: UnsafeStep::OldTerm {
                            leader: server,
                            entry: LogPosition::new(through, entry.term),
                        },
                        line: context.line,
                        suspect_rules: &[Rule::CommitOwnTermOnly],
                    });
                }
            }
            _ => {}
        }
    }

    fn remember_commit(&mut self, memory: &NarratorMemory, leader: NodeId, through: LogIndex) {
        let first_index = memory.node(leader).commit.next();
        for (index, entry) in memory.entries_in_range(leader, first_index, through) {
            self.committed_terms.entry(index).or_insert(entry.term);
        }
        while self.committed_terms.len() > COMMITS_KEPT {
            self.committed_terms.pop_first();
        }
    }

    /// Returns a committed entry that a server lacks although it must have it, and the
    /// entry in its place.
    fn find_disputed_entries(&self, memory: &NarratorMemory) -> Vec<LogPosition> {
        let newest_win = memory.elections.newest_win();

        // The violation's sentence is about a client's write if there is one, and not about a no-op.
        let mut writes: Vec<_> = memory.applied.list_writes_from(LogIndex::GENESIS).collect();
        writes.retain(|write| self.committed_terms.get(&write.position.index) == Some(&write.position.term));
        writes.sort_by_key(|write| !write.is_confirmed);
        let all_entries = self
            .committed_terms
            .iter()
            .map(|(&index, &term)| LogPosition::new(index, term));

        for committed in writes.iter().map(|write| write.position).chain(all_entries) {
            let LogPosition { index, term } = committed;
            for server in memory.lifeline_states() {
                let is_later_leader =
                    newest_win.is_some_and(|win| win.candidate == server.id && win.term > term);
                let must_have_entry = is_later_leader || memory.node(server.id).commit >= index;
                if must_have_entry && !memory.may_log_have(server.id, committed) {
                    let rival = memory
                        .entry(server.id, index)
                        .map(|entry| LogPosition::new(index, entry.term));
                    return [committed].into_iter().chain(rival).collect();
                }
            }
        }
        Vec::new()
    }

    /// True if the latest unsafe step is a vote in `term` for this candidate despite its older log.
    fn is_latest_step_vote_for_old_log(&self, candidate: NodeId, term: Term) -> bool {
        let Some(latest) = &self.latest_step else {
            return false;
        };
        let UnsafeStep::OldLog {
            voter,
            candidate: voted_for,
            ..
        } = latest.step
        else {
            return false;
        };

        let voter_term = self.votes_by_voter.get(&voter).map(|votes| votes.term);
        voted_for == candidate && voter_term == Some(term)
    }

    /// Records a vote. A vote for a second candidate in the same term is an unsafe step.
    fn record_vote(&mut self, context: CauseContext<'_>, voter: NodeId, candidate: NodeId, term: Term) {
        let cast_votes = self.votes_by_voter.entry(voter).or_default();
        if cast_votes.term != term {
            cast_votes.term = term;
            cast_votes.candidates.clear();
        }

        let is_repeated = cast_votes
            .candidates
            .iter()
            .any(|(voted_for, _)| *voted_for == candidate);
        if is_repeated {
            return;
        }

        if let Some(&(first_candidate, _)) = cast_votes.candidates.first() {
            self.latest_step = Some(RecordedStep {
                step: UnsafeStep::TwoVotes {
                    voter,
                    candidates: [first_candidate, candidate],
                    term,
                },
                line: context.line,
                suspect_rules: SINGLE_VOTE_RULES,
            });
        }
        cast_votes.candidates.push((candidate, context.line));
    }

    /// Finds a server that has voted for both leaders of one term, and records that as the latest
    /// unsafe step.
    ///
    /// Returns the lines of the two wins, the later one first. Returns `None` if the term of the
    /// latest win has only one winner.
    fn blame_voter_of_both_leaders(
        &mut self,
        elections: &ElectionTracker,
    ) -> Option<[Option<StoryLineId>; 2]> {
        let mut wins = elections.wins().rev();
        let second_win = wins.next()?;
        let first_win = wins.find(|win| win.term == second_win.term)?;
        let candidates = [first_win.candidate, second_win.candidate];

        // Prefer a voter that is not one of the two leaders: `false` sorts before `true`.
        let common_voters = &first_win.counted_voters() & &second_win.counted_voters();
        if let Some(&voter) = common_voters
            .iter()
            .min_by_key(|voter| candidates.contains(voter))
        {
            let second_vote_line = self.find_last_vote_line(voter, candidates);
            self.latest_step = second_vote_line.map(|line| RecordedStep {
                step: UnsafeStep::TwoVotes {
                    voter,
                    candidates,
                    term: second_win.term,
                },
                line,
                suspect_rules: SINGLE_VOTE_RULES,
            });
        } else if !second_win.counted_voters().is_empty() {
            // Each leader had its own voters, so no second vote has elected either.
            self.latest_step
                .take_if(|latest| matches!(latest.step, UnsafeStep::TwoVotes { .. }));
        }

        Some([second_win.win_line, first_win.win_line])
    }

    /// Returns the line of a voter's last vote for either of two candidates.
    fn find_last_vote_line(&self, voter: NodeId, candidates: [NodeId; 2]) -> Option<StoryLineId> {
        let cast_votes = &self.votes_by_voter.get(&voter)?.candidates;
        cast_votes
            .iter()
            .filter(|(voted_for, _)| candidates.contains(voted_for))
            .map(|(_, line)| *line)
            .max()
    }

    /// Returns the disabled rule behind a violation. Returns `None` if several rules could be behind it,
    /// or if it has another cause.
    fn find_rule_to_blame(&self, context: CauseContext<'_>, property: Property) -> Option<DisabledRule> {
        // A local read can be stale under all rules.
        let is_stale_read = property == Property::ReadsSeeAcknowledged;
        let is_local_read = |command: &Command| {
            matches!(
                command,
                Command::Read {
                    way: ReadWay::Local,
                    ..
                }
            )
        };
        if is_stale_read
            && context
                .commands
                .find_command_given_at(context.now, is_local_read)
                .is_some()
        {
            return None;
        }

        let disabled_rules = list_disabled_rules(context.faults);
        let suspect_rules: &[Rule] = match property {
            Property::DurableBeforeSent => &[Rule::PersistVoteBeforeAnswering],
            Property::AcknowledgedDurable => &[Rule::PersistEntriesBeforeAcknowledging],
            Property::ExactlyOnce => &[Rule::SessionSerialCheck, Rule::SessionsInSnapshot],
            _ => match &self.latest_step {
                Some(latest) => latest.suspect_rules,
                None => &[],
            },
        };

        // If the suspects don't single out a rule, blame the only rule that was ever off.
        let disabled_suspects = disabled_rules
            .iter()
            .filter(|disabled| suspect_rules.contains(&disabled.rule));
        let blamed = find_sole_rule(disabled_suspects).or_else(|| find_sole_rule(disabled_rules.iter()))?;

        // A slow clock alone makes a lease read stale, whichever other rule happens to be off.
        let is_read_rule = is_stale_read && READ_RULES.contains(&blamed.rule);
        if is_stale_read && !is_read_rule && self.latest_step.is_none() {
            return None;
        }

        // A lost disk alone can violate any guarantee. So beside it, a rule must have shown an effect.
        let has_side_effect = matches!(
            self.latest_step,
            Some(RecordedStep {
                step: UnsafeStep::Other(_),
                ..
            })
        );
        let has_shown_effect = has_side_effect
            || is_read_rule
            || suspect_rules.contains(&blamed.rule)
            || self.find_line_quoting(blamed.rule).is_some();
        (has_shown_effect || !context.memory.is_any_disk_lost()).then_some(blamed)
    }

    /// Returns the cause of a violation: the disabled rule, the unsafe step, and the wins involved.
    pub(super) fn explain_violation(
        &mut self,
        context: CauseContext<'_>,
        property: Property,
        line: &StoryLine,
    ) -> StoryLineCause {
        let detail = line.why.values.first().cloned().unwrap_or_default();

        let elections = &context.memory.elections;
        let win_lines = match property {
            Property::ElectionSafety => self.blame_voter_of_both_leaders(elections).unwrap_or_default(),
            Property::LeaderCompleteness => {
                let latest_win = elections.wins().next_back();
                [latest_win.and_then(|win| win.win_line), None]
            }
            _ => [None, None],
        };

        // No rule is to blame if an external program fails to answer.
        let is_program_failure = property == Property::ProgramAnswers;
        let blamed_rule = if is_program_failure {
            None
        } else {
            self.find_rule_to_blame(context, property)
        };

        let lost_disks = find_lost_disks_to_blame(context, property);
        let lost_disk_line = lost_disks.last().copied();

        // An external program can take an unsafe step, too. But then no rule links that step to a
        // later violation.
        let is_step_related = blamed_rule.is_some() || property == Property::ElectionSafety;
        let disputed_entries = self.find_disputed_entries(context.memory);
        let is_step_outdated =
            blamed_rule.is_some_and(|blamed| self.is_latest_step_outdated(blamed.rule, &disputed_entries));
        let related_step = if is_step_related && !is_step_outdated {
            self.latest_step.clone()
        } else {
            None
        };
        let step_line = match &related_step {
            Some(related) => Some(related.line),
            None if is_step_outdated => None,
            None => blamed_rule.and_then(|blamed| self.find_line_quoting(blamed.rule)),
        };

        // A violation that no client can notice yet can be the unsafe step behind a later one.
        let is_any_rule_off = context
            .faults
            .active_faults()
            .any(|fault| matches!(fault.kind, FaultKind::RuleOff(_)));
        let is_side_effect = is_any_rule_off && !is_program_failure && !property.protects_clients();
        if is_side_effect && self.latest_step.is_none() {
            self.last_index_at_side_effect = context.memory.highest_log_index();
            self.latest_step = Some(RecordedStep {
                step: UnsafeStep::Other(detail.clone()),
                line: context.line,
                suspect_rules: &[],
            });
        }

        let violation = ExplainedViolation {
            at: context.now,
            property,
            detail,
            loss: None,
            rule: blamed_rule.map(|blamed| context.memory.find_broken_part_of_rule(blamed.rule)),
            lost_disks,
            disputed_entries,
            unsafe_step: related_step.map(|related| related.step),
            line: step_line,
            is_side_effect,
        };

        let rule_off_line = blamed_rule.and_then(|blamed| blamed.origin);

        // The ID of a side effect would name the event after it.
        let is_step_an_event = !matches!(violation.unsafe_step, Some(UnsafeStep::Other(_)));
        let event_line = if is_step_an_event { step_line } else { None };
        let lines = [rule_off_line, lost_disk_line, event_line]
            .into_iter()
            .chain(win_lines);
        StoryLineCause::from_lines(lines).with_reason(EventReason::Violation(violation))
    }

    /// True if the latest unsafe step is a side effect from before a disputed entry existed.
    ///
    /// The checks report each property only once, so that step concerns another entry. But a wrong
    /// snapshot or configuration stays, and can harm any later entry.
    fn is_latest_step_outdated(&self, rule: Rule, disputed_entries: &[LogPosition]) -> bool {
        let has_lasting_effect = matches!(
            rule,
            Rule::SnapshotCarriesConfiguration | Rule::SessionsInSnapshot | Rule::ConfigurationAtAppend
        );
        let is_side_effect = matches!(
            &self.latest_step,
            Some(RecordedStep {
                step: UnsafeStep::Other(_),
                ..
            })
        );
        let is_later_entry = |entry: &LogPosition| entry.index > self.last_index_at_side_effect;
        is_side_effect && !has_lasting_effect && disputed_entries.first().is_some_and(is_later_entry)
    }

    /// Returns the latest line that quotes a disabled rule, if it quotes this one.
    fn find_line_quoting(&self, rule: Rule) -> Option<StoryLineId> {
        let (line, quoted_rule) = self.latest_quote?;
        (quoted_rule == rule).then_some(line)
    }
}

/// Returns the lines at which the disks behind a violation were lost, oldest first.
fn find_lost_disks_to_blame(context: CauseContext<'_>, property: Property) -> Vec<StoryLineId> {
    let elections = &context.memory.elections;
    let latest_win = elections.wins().next_back();
    let is_to_blame = |server: &NodeId| match property {
        // A wrong leader needs the vote of a server that has forgotten something. Of two leaders
        // of one term, either can be the wrong one.
        Property::ElectionSafety | Property::LeaderCompleteness => latest_win.is_none_or(|latest| {
            let mut wins_of_term = elections.wins().filter(|win| win.term == latest.term);
            wins_of_term.any(|win| win.counted_voters().contains(server))
        }),
        // The steps of a stale read show whether a lost disk matters.
        Property::ReadsSeeAcknowledged => false,
        _ => true,
    };

    let lost_disks = context.faults.list_lost_disks();
    lost_disks
        .filter(|(server, _)| is_to_blame(server))
        .filter_map(|(_, line)| line)
        .collect()
}

/// Returns the rules that are off, then those that were off earlier, each group latest first.
///
/// Restored rules are included, because the harm can come after a rule is restored.
fn list_disabled_rules(faults: &FaultHistory) -> Vec<DisabledRule> {
    let current_faults = faults.active_faults().rev();
    let ended_faults = faults
        .faults_ended_after(StoryLineId::default())
        .map(|(fault, _)| fault);

    let mut disabled_rules = Vec::new();
    for fault in current_faults.chain(ended_faults) {
        if let FaultKind::RuleOff(rule) = fault.kind {
            disabled_rules.push(DisabledRule {
                rule,
                origin: fault.origin,
            });
        }
    }
    disabled_rules
}

/// Returns the first item if all items are the same rule, which can have been off several times.
fn find_sole_rule<'a>(mut disabled_rules: impl Iterator<Item = &'a DisabledRule>) -> Option<DisabledRule> {
    let first = *disabled_rules.next()?;
    let is_sole_rule = disabled_rules.all(|other| other.rule == first.rule);
    is_sole_rule.then_some(first)
}
