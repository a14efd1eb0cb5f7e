//! Explains a violated guarantee: the rule that was off or the disk that was lost, the step at which
//! that mattered, and the faults that turned it into harm.
//!
//! A broken rule does harm only in an *episode*: from the first vote of a term with two leaders,
//! or from the write that gets lost. The chain begins with the steps of that episode and their
//! causes. Then it adds the faults of the episode that affect the servers of these steps, or their
//! messages. Replays then remove the faults that the harm did not need.

use std::collections::BTreeSet;
use std::ops::Range;

use raft_consensus::Rule;
use raft_consensus::types::{LogPosition, NodeId, Term};
use raft_play_files::teaching::possible;
use raft_simulator::check::Property;
use raft_simulator::explain::phrases::join_with_and;
use raft_simulator::explain::{
    AppendPurpose, ExplainedViolation, FaultKind, InjectedFault, LabelledLogEntry, LifelineRole,
    RequestContent, StoryEvent, UnsafeStep,
};
use raft_simulator::playground::{Command, Mark, Switch};

use super::chain::{CauseChain, id_of_line};
use super::entries::{find_append_of_entry, find_commit_of_entry};
use super::join_sentences;
use super::lost::add_power_cuts_erasing_entry;
use super::premises::{BrokenPremises, voids_guarantees};
use super::requests::{add_execution_steps, find_earlier_tries};
use super::stale::{self, ReadRisk};
use crate::cluster::story::Story;

/// Adds the steps that have led to a violation. Returns a verdict that names each broken assumption,
/// and each fault that is older than the Story, e.g. `The run began without one-vote-per-term.`
pub(super) fn add_violation_steps_and_get_verdict(
    chain: &mut CauseChain<'_>,
    recorded: &ExplainedViolation,
    violation_line: usize,
) -> Option<String> {
    let story = chain.story;
    let is_stale_read = recorded.property == Property::ReadsSeeAcknowledged;
    let read_risk = if is_stale_read {
        stale::find_read_risk(story, violation_line)
    } else {
        None
    };
    let premises = find_broken_premises(chain, recorded, violation_line, read_risk);
    let violation = &correct_blamed_rule(recorded, &premises);
    add_harm_steps(chain, violation, violation_line, &premises);

    // A side effect needs only its rule. A mistake of a program or a state machine needs no fault.
    let mut initial_faults = BTreeSet::new();
    if !violation.is_side_effect && (is_stale_read || !premises.is_empty()) {
        initial_faults = add_faults_of_episode(chain, violation_line);
    }

    // An unneeded command stays only as the recorded cause of another step. An unneeded rule or disk
    // would seem to be the culprit, so it never stays.
    chain.remove_unneeded_commands(|_| true);
    chain.add_all_root_causes();
    chain.remove_unneeded_commands(|line| begins_broken_premise(story, line));

    let is_start_to_blame = has_impossible_start(story) && premises.is_empty() && read_risk.is_none();
    let read_assumption = match read_risk {
        Some(risk) if risk == ReadRisk::Local || premises.is_empty() => Some(risk.sentence()),
        Some(_) | None => None,
    };
    join_sentences([
        is_initial_violation(story, violation_line)
            .then(|| "The cluster was opened in this state.".to_owned()),
        read_assumption.map(str::to_owned),
        premises.describe_lost_disks(story, violation_line),
        describe_initial_faults(violation, &premises, initial_faults),
        is_start_to_blame.then(|| possible::CAUSE.to_owned()),
    ])
}

fn has_impossible_start(story: &Story) -> bool {
    story.initial_facts.is_some_and(|facts| facts.is_impossible)
}

/// True if the cluster already had the violation at a line when it was opened.
fn is_initial_violation(story: &Story, violation_line: usize) -> bool {
    story[..violation_line]
        .iter()
        .all(|line| line.mark == Some(Mark::Violation))
}

/// Returns the disabled rules and the lost disks that are to blame for a violation.
fn find_broken_premises(
    chain: &CauseChain<'_>,
    violation: &ExplainedViolation,
    violation_line: usize,
    read_risk: Option<ReadRisk>,
) -> BrokenPremises {
    // These violations need no other cause.
    let is_typed_in = has_impossible_start(chain.story) && is_initial_violation(chain.story, violation_line);
    let is_program_failure = violation.property == Property::ProgramAnswers;
    if is_typed_in || is_program_failure || read_risk == Some(ReadRisk::Local) {
        return BrokenPremises::find(chain, violation_line, |_| false);
    }

    // The narrator blames a single rule unless it is unrelated. Of several, it may know none.
    let faults = &chain.story.line_facts(violation_line).faults;
    let is_rule = |fault: &&InjectedFault| matches!(fault.kind, FaultKind::RuleOff(_));
    let disabled_rules: Vec<_> = faults.active_faults().filter(is_rule).collect();
    let is_recorded_cause = |fault: &InjectedFault| match (&fault.kind, violation.rule) {
        (FaultKind::RuleOff(rule), Some(blamed)) => *rule == blamed.whole(),
        (FaultKind::RuleOff(_), None) => disabled_rules.len() > 1 && disabled_rules.contains(&fault),
        _ => fault
            .origin
            .is_some_and(|line| violation.lost_disks.contains(&line)),
    };
    let premises = BrokenPremises::find(chain, violation_line, is_recorded_cause);

    // Raft is safe, so if nothing else explains the violation, whatever was broken does.
    if premises.is_empty() && read_risk != Some(ReadRisk::LeaseWithDrift) {
        return BrokenPremises::find(chain, violation_line, |_| true);
    }
    premises
}

/// Returns the violation with the rule that `premises` blames in place of the narrator's guess.
fn correct_blamed_rule(recorded: &ExplainedViolation, premises: &BrokenPremises) -> ExplainedViolation {
    let mut violation = recorded.clone();
    let is_blamed = |guess: Rule| premises.rules.iter().any(|(rule, _)| *rule == guess.whole());
    if recorded.rule.is_some_and(is_blamed) {
        return violation;
    }

    // The step of an innocent rule is unrelated. But a lost disk can cause a second vote, too.
    violation.rule = premises.sole_rule();
    let is_second_vote = matches!(recorded.unsafe_step, Some(UnsafeStep::TwoVotes { .. }));
    if recorded.rule.is_some() && !is_second_vote {
        violation.unsafe_step = None;
        violation.line = None;
    }
    violation
}

/// Adds the violation, the commands that have made it possible, and the steps in which they have
/// done harm.
fn add_harm_steps(
    chain: &mut CauseChain<'_>,
    violation: &ExplainedViolation,
    violation_line: usize,
    premises: &BrokenPremises,
) {
    // The title already names the guarantee, so the step only gives the detail.
    if violation.detail.is_empty() {
        chain.add_step(violation_line);
    } else {
        chain.add_step_with_text(violation_line, violation.detail.clone());
    }
    chain.mark_step_essential(violation_line);
    chain.set_deciding_step(violation_line);

    // The premises are the first commands, so one of them gets the blame.
    add_unsafe_step(chain, violation);
    let harmed_entry = violation.disputed_entries.first().copied();
    let disk_loss_line = premises.add_steps(chain, harmed_entry, violation.unsafe_step.as_ref());
    chain.add_causes_of_line(violation_line);

    // Each of these can find a step that has decided more.
    add_votes(chain, violation, violation_line);
    add_disputed_entries(chain, violation, violation_line);
    add_unchecked_commit(chain, violation, violation_line);
    if violation.rule.is_none()
        && let Some(line) = disk_loss_line
    {
        chain.set_deciding_step(line);
    }
    match violation.property {
        Property::ReadsSeeAcknowledged => stale::add_stale_read_steps(chain, violation_line),
        Property::ExactlyOnce | Property::RefusedHasNoEffect | Property::ClientsSeeOneLog => {
            add_last_write(chain, violation_line);
        }
        _ => {}
    }

    if let Some(rule) = violation.rule {
        add_precondition_of_rule(chain, rule.whole(), violation_line);
        chain.cite_disabled_rule(rule);
    }
}

/// True if the command at a line switches a rule off, or replaces a disk.
fn begins_broken_premise(story: &Story, line: usize) -> bool {
    let mut faults = story.line_facts(line).faults.active_faults();
    faults.any(|fault| fault.origin == Some(id_of_line(story, line)) && voids_guarantees(fault))
}

/// Names the blamed rules that were off before the Story began, and the other `faults` of that age.
fn describe_initial_faults(
    violation: &ExplainedViolation,
    premises: &BrokenPremises,
    faults: BTreeSet<&'static str>,
) -> Option<String> {
    // Only the blamed rule knows which of its parts is off.
    let initial_rules = premises.rules.iter().filter(|(_, line)| line.is_none());
    let rules = initial_rules.map(|&(rule, _)| match violation.rule {
        Some(part) if part.whole() == rule => part.word(),
        _ => rule.word(),
    });

    let [rules, faults] = [rules.collect(), faults].map(join_with_and);
    match (rules.is_empty(), faults.is_empty()) {
        (true, true) => None,
        (false, true) => Some(format!("The run began without {rules}.")),
        (true, false) => Some(format!("The run began with {faults}.")),
        (false, false) => Some(format!("The run began without {rules}, and with {faults}.")),
    }
}

/// Returns the first line of the episode that the steps so far describe.
fn find_start_of_episode(chain: &CauseChain<'_>, violation_line: usize) -> usize {
    let story = chain.story;
    let find_start = |line: usize| match &story.line_facts(line).event {
        // A vote or a win has begun with its campaign.
        StoryEvent::Vote { .. } | StoryEvent::Won { .. } => {
            let campaign_line = chain.find_line(story.line_facts(line).cause.after.first().copied());
            Some(campaign_line.unwrap_or(line))
        }
        StoryEvent::Action(Command::Restart(_) | Command::CheckQuorum(_)) => Some(line),
        // Any other command can have been in force for long, without any effect.
        StoryEvent::Action(_) => None,
        _ => Some(line),
    };
    let first_line = chain
        .step_lines()
        .filter_map(find_start)
        .min()
        .unwrap_or(violation_line);

    // A message that was held brings its own past into the episode.
    let find_hold = |line: usize| match story.line_facts(line).event {
        StoryEvent::Action(Command::Deliver(id) | Command::Release(id)) => {
            find_last_event(story, 0..line, |event| {
                *event == StoryEvent::Action(Command::Hold(id))
            })
        }
        _ => None,
    };
    (first_line..violation_line)
        .filter_map(find_hold)
        .fold(first_line, usize::min)
}

/// Adds the faults and the user's actions of the episode that affect a server of the steps so far,
/// or a message. Returns the names of such faults that are older than the Story.
fn add_faults_of_episode(chain: &mut CauseChain<'_>, violation_line: usize) -> BTreeSet<&'static str> {
    let story = chain.story;
    let first_line = find_start_of_episode(chain, violation_line);

    let mut servers = BTreeSet::new();
    for line in chain.step_lines() {
        servers.extend(story[line].node);
        if let StoryEvent::Won { votes, .. } = &story.line_facts(line).event {
            servers.extend(votes);
        }
    }

    // Each leader of the episode has sent messages to these servers.
    for line in first_line..violation_line {
        let lifelines = story.line_facts(line).lifelines.iter();
        servers.extend(
            lifelines
                .filter(|server| server.role == LifelineRole::Leader)
                .map(|server| server.id),
        );
    }

    // The first line can be a restart, which ends a fault. So begin with the line before it. If the
    // chain gets too long, the latest actions stay.
    let mut initial_faults = BTreeSet::new();
    for line in (first_line.saturating_sub(1)..violation_line).rev() {
        let facts = story.line_facts(line);
        let is_relevant = match facts.event {
            StoryEvent::Action(
                Command::Hold(_)
                | Command::Release(_)
                | Command::Deliver(_)
                | Command::Duplicate(_)
                | Command::Drop(_),
            )
            | StoryEvent::Request {
                content: RequestContent::Members(_),
                ..
            } => true,
            StoryEvent::Action(Command::Break(_) | Command::Keep(_)) => false,
            StoryEvent::Action(_) => story[line].node.is_none_or(|id| servers.contains(&id)),
            _ if line > first_line => continue,
            _ => false,
        };
        if is_relevant && line >= first_line {
            chain.add_step(line);
        }

        for fault in facts.faults.active_faults() {
            match (fault.kind.name_if_affecting(&servers), fault.origin) {
                (Some(name), None) => initial_faults.extend([name]),
                (Some(_), origin) => chain.add_cause(origin),
                (None, _) => {}
            }
        }
    }
    initial_faults
}

/// Returns the last of `lines` whose event satisfies `is_match`.
fn find_last_event(
    story: &Story,
    mut lines: Range<usize>,
    is_match: impl Fn(&StoryEvent) -> bool,
) -> Option<usize> {
    lines.rfind(|line| is_match(&story.line_facts(*line).event))
}

/// Adds the step that has made a violation possible, e.g. a second vote.
fn add_unsafe_step(chain: &mut CauseChain<'_>, violation: &ExplainedViolation) {
    let story = chain.story;
    let Some(line_id) = violation.line else {
        return;
    };

    // Several lines can share an ID: a violation has the ID of the next event.
    let line = match violation.unsafe_step {
        Some(UnsafeStep::Other(_)) => story.history().line_indices_with_id(line_id).next(),
        _ => story.history().find_line_index(line_id),
    };
    let Some(line) = line else {
        return;
    };

    match &violation.unsafe_step {
        Some(unsafe_step) => chain.add_deciding_step(line, unsafe_step.describe_step(story.names())),
        None => chain.set_deciding_step(line),
    }
    chain.mark_step_essential(line);
}

/// If a server has voted twice, adds its first vote, and the stop that has erased that vote.
fn add_votes(chain: &mut CauseChain<'_>, violation: &ExplainedViolation, violation_line: usize) {
    let story = chain.story;
    let Some(UnsafeStep::TwoVotes {
        voter,
        candidates,
        term,
    }) = violation.unsafe_step
    else {
        return;
    };
    let Some((vote_line, candidate)) = find_first_vote(story, voter, candidates, term, violation_line) else {
        return;
    };
    chain.add_step(vote_line);

    // A server forgets its vote only if the vote was not on its disk.
    let stops_voter = |event: &StoryEvent| match event {
        StoryEvent::Action(Command::CutPower(id) | Command::Tear(id) | Command::Crash(id)) => *id == voter,
        _ => false,
    };
    let second_vote_line = chain.find_line(violation.line).unwrap_or(violation_line);
    let is_vote_unsaved = violation
        .rule
        .is_some_and(|rule| rule.whole() == Rule::PersistVoteBeforeAnswering);
    if is_vote_unsaved
        && let Some(stop_line) = find_last_event(story, vote_line..second_vote_line, stops_voter)
    {
        let effect = if candidate == voter {
            "erases its unsaved vote for itself".to_owned()
        } else {
            format!("erases its unsaved vote for {}", story.names().of(candidate))
        };
        let step_line = chain.add_command_with_effect(stop_line, &effect);
        chain.set_deciding_step(step_line);
    }
}

/// Returns the line of a server's first vote in a term for one of `candidates`, and that candidate.
fn find_first_vote(
    story: &Story,
    voter: NodeId,
    candidates: [NodeId; 2],
    vote_term: Term,
    end_line: usize,
) -> Option<(usize, NodeId)> {
    let mut voter_lines = (0..end_line).filter(|line| story[*line].node == Some(voter));
    voter_lines.find_map(|line| {
        let (candidate, term) = match story.line_facts(line).event {
            StoryEvent::Vote { candidate, term } => (candidate, term),
            StoryEvent::Campaign {
                term,
                is_pre_vote: false,
            } => (voter, term),
            _ => return None,
        };
        (term == vote_term && candidates.contains(&candidate)).then_some((line, candidate))
    })
}

/// Adds how the entries that a violation is about were written, committed and erased.
fn add_disputed_entries(chain: &mut CauseChain<'_>, violation: &ExplainedViolation, violation_line: usize) {
    let story = chain.story;
    let is_about_entries = matches!(
        violation.property,
        Property::LeaderCompleteness | Property::StateMachineSafety
    );
    if !is_about_entries {
        return;
    }

    for &position in &violation.disputed_entries {
        let Some((append_line, entry)) = add_origin_of_entry(chain, position, violation_line) else {
            continue;
        };
        let lines = append_line..violation_line;

        if let Some(commit_line) = find_commit_of_entry(story, position, lines.clone()) {
            chain.add_step(commit_line);
        }

        // With all other rules, a power cut erases only copies that no leader has counted.
        let erasure_line = add_power_cuts_erasing_entry(chain, entry, lines);
        let counts_unsaved_copies = violation.rule.is_some_and(|rule| {
            matches!(
                rule.whole(),
                Rule::PersistEntriesBeforeAcknowledging | Rule::LeaderCountsFlushedOnly
            )
        });
        if counts_unsaved_copies && let Some(line) = erasure_line {
            chain.set_deciding_step(line);
        }
    }
}

/// Adds the step in which a follower commits a wrong entry, because it has not compared its log with
/// that of its leader.
fn add_unchecked_commit(chain: &mut CauseChain<'_>, violation: &ExplainedViolation, violation_line: usize) {
    let story = chain.story;
    let skips_check = violation
        .rule
        .is_some_and(|rule| matches!(rule.whole(), Rule::CheckPreviousEntry | Rule::CommitWithinRequest));
    let [_, wrong_entry] = violation.disputed_entries[..] else {
        return;
    };

    let commits_wrong_entry =
        |event: &StoryEvent| matches!(event, StoryEvent::Committed(entries) if entries.contains(wrong_entry));
    if skips_check
        && let Some(line) = find_last_event(story, 0..violation_line, commits_wrong_entry)
        && let Some(follower) = story[line].node
        && story[line].mark != Some(Mark::Commit)
    {
        let follower = story.names().of(follower);
        let text = format!(
            "{follower} takes its leader's commit index, although their entries {} differ",
            wrong_entry.index
        );
        chain.add_deciding_step(line, text);
    }
}

/// Adds the request or the win that has led to an entry. Returns the line at which a leader has
/// appended it, and the entry. Returns `None` if the entry is older than the Story.
fn add_origin_of_entry<'a>(
    chain: &mut CauseChain<'a>,
    position: LogPosition,
    end_line: usize,
) -> Option<(usize, &'a LabelledLogEntry)> {
    let story = chain.story;
    let (append_line, entry, purpose) = find_append_of_entry(story, position, end_line)?;

    let is_origin = |event: &StoryEvent| match (event, purpose) {
        (
            StoryEvent::Request { id, .. },
            AppendPurpose::Request(request) | AppendPurpose::Members(Some(request)),
        ) => *id == request,
        (StoryEvent::Won { term, .. }, AppendPurpose::Election) => *term == position.term,
        _ => false,
    };
    chain.add_step(find_last_event(story, 0..append_line, is_origin).unwrap_or(append_line));
    Some((append_line, entry))
}

/// Adds the last write before a violation. If it is a retry, adds its earlier tries, too.
fn add_last_write(chain: &mut CauseChain<'_>, violation_line: usize) {
    let story = chain.story;
    let requests = story.history().recent_requests(violation_line + 1);
    let writes = requests.filter(|request| request.is_any_write());
    let Some(last_write) = writes.max_by_key(|write| write.lines.sent) else {
        return;
    };

    let earlier_tries = find_earlier_tries(story, last_write, violation_line);
    chain.add_causes(earlier_tries.iter().map(|write| write.lines.sent));
    chain.add_cause(Some(last_write.lines.sent));
    add_execution_steps(chain, last_write);
}

/// Some rules only matter after a certain event, which can be long before the harm. Adds the last
/// such event.
fn add_precondition_of_rule(chain: &mut CauseChain<'_>, rule: Rule, violation_line: usize) {
    let is_precondition: fn(&StoryEvent) -> bool = match rule {
        Rule::RestartedVoterQuiet => |event| matches!(event, StoryEvent::Action(Command::Restart(_))),
        Rule::CheckQuorumRenewsLease | Rule::LeaseNeedsCheckQuorum => {
            |event| matches!(event, StoryEvent::Action(Command::CheckQuorum(Switch::Off)))
        }
        Rule::SessionsInSnapshot => |event| {
            matches!(
                event,
                StoryEvent::Action(Command::Snapshot(_) | Command::Compact { .. })
            )
        },
        Rule::ConfigurationAtAppend
        | Rule::OwnTermCommitBeforeChange
        | Rule::JointNeedsBothMajorities
        | Rule::LearnersDoNotCount
        | Rule::SnapshotCarriesConfiguration => return chain.add_last_membership_change(violation_line),
        _ => return,
    };

    if let Some(line) = find_last_event(chain.story, 0..violation_line, is_precondition) {
        chain.add_step(line);
    }
}
