//! Explains a stale read: one that has missed an acknowledged write.

use raft_consensus::ReadWay;
use raft_consensus::quorum::Threshold;
use raft_consensus::types::LogPosition;
use raft_simulator::explain::story::TrackedRequest;
use raft_simulator::explain::{FaultKind, RequestAnswer, RequestContent, StoryEvent};
use raft_simulator::playground::AnswerVerdict;

use super::chain::CauseChain;
use super::subject::election_wins_before;
use crate::cluster::story::Story;

/// A way of reading that can be stale although every rule is kept.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadRisk {
    Local,
    /// A read by lease, while a clock drifts.
    LeaseWithDrift,
    /// A read by lease with true clocks. Changed timeouts can still let an election come too early.
    Lease,
}

impl ReadRisk {
    /// Returns the sentence that says what such a read relies on.
    pub(crate) const fn sentence(self) -> &'static str {
        match self {
            Self::Local => "A local read doesn't ask the leader, so it can be stale.",
            Self::LeaseWithDrift => "A lease assumes that all clocks run at nearly the same speed.",
            Self::Lease => "A lease assumes that no other leader is elected before it ends.",
        }
    }
}

/// Returns the risk that the stale read at `violation_line` has taken, or `None` for a safe way of reading.
pub(super) fn find_read_risk(story: &Story, violation_line: usize) -> Option<ReadRisk> {
    let (_, read) = find_offending_read(story, violation_line)?;
    let mut faults = story.line_facts(violation_line).faults.active_faults();
    let has_drift =
        faults.any(|fault| matches!(fault.kind, FaultKind::FastClock(_) | FaultKind::SlowClock(_)));

    match read.content {
        RequestContent::Read(_, ReadWay::Local) => Some(ReadRisk::Local),
        RequestContent::Read(_, ReadWay::Lease) if has_drift => Some(ReadRisk::LeaseWithDrift),
        RequestContent::Read(_, ReadWay::Lease) => Some(ReadRisk::Lease),
        _ => None,
    }
}

/// Adds the steps that have led to the stale read reported in `violation_line`. Adds nothing if
/// that read has no row in the Story.
pub(super) fn add_stale_read_steps(chain: &mut CauseChain<'_>, violation_line: usize) {
    let story = chain.story;
    let Some((answer_line, read)) = find_offending_read(story, violation_line) else {
        return;
    };
    let Some(request_line) = chain.find_line(Some(read.lines.sent)) else {
        return;
    };
    let Some(server) = story[answer_line].node else {
        return;
    };
    chain.add_step(request_line);

    // The server's last step before its answer tells why it thought that it still leads.
    let leadership_check_line = (request_line..answer_line).rfind(|&line| {
        story[line].node == Some(server) && story.line_facts(line).event == StoryEvent::RequestStep(None)
    });
    if matches!(read.content, RequestContent::Read(_, ReadWay::Local)) {
        let effect = match story.line_facts(request_line).faults.threshold() {
            Threshold::Majority => "skips the check with a majority",
            Threshold::Half => "skips the check with other voters",
        };
        let step_line = chain.add_command_with_effect(request_line, effect);
        chain.set_deciding_step(step_line);
    } else {
        chain.set_deciding_step(leadership_check_line.unwrap_or(answer_line));
    }

    // Add the write that the read has missed. Even the newest leader can miss one.
    let lifelines = &story.line_facts(answer_line).lifelines;
    let Some(server_state) = lifelines.iter().find(|lifeline| lifeline.id == server) else {
        return;
    };
    let find_write = |is_match: &dyn Fn(LogPosition) -> bool| {
        find_last_confirmed_write(story, is_match, request_line, violation_line)
    };
    let missed_write = match read.verdict {
        AnswerVerdict::Old { missed: Some(index) } => find_write(&|entry| entry.index == index),
        _ => find_write(&|entry| entry.term > server_state.term).or_else(|| find_write(&|_| true)),
    };
    if let Some((confirmation_line, write_name)) = missed_write {
        chain.add_step(confirmation_line);
        let server_name = story.names().of(server);
        chain.add_step_with_text(
            violation_line,
            format!("{server_name} answers without {write_name}, which was confirmed before"),
        );
    }

    // Add the first election that the server has missed.
    let missed_wins =
        election_wins_before(story, request_line).take_while(|(winner, _)| winner.term > server_state.term);
    let Some((_, first_win_line)) = missed_wins.last() else {
        return;
    };
    chain.add_step_with_root_cause(first_win_line);

    // These faults have kept the server from learning of the later term.
    let request_facts = story.line_facts(request_line);
    let reach = request_facts
        .faults
        .find_reachable_voters(server, &read.effective_configuration(&request_facts.lifelines));
    if !reach.is_enough {
        chain.add_causes(reach.origins);
    }

    // A lease outlasts an election if the leader's clock is slow, or if the voters' clocks are fast.
    if matches!(read.content, RequestContent::Read(_, ReadWay::Lease)) {
        let drifts = request_facts
            .faults
            .active_faults()
            .filter(|fault| match fault.kind {
                FaultKind::FastClock(id) => id != server,
                ref kind => *kind == FaultKind::SlowClock(server),
            });
        chain.add_causes(drifts.filter_map(|fault| fault.origin));
    }
}

/// Returns the line at which a request was answered, if it has succeeded.
fn find_success_line(story: &Story, request: &TrackedRequest) -> Option<usize> {
    if !matches!(request.answer, Some(RequestAnswer::Done(_))) {
        return None;
    }
    story.history().find_line_index(request.lines.answered?)
}

/// Returns the last read that has succeeded at the time of a violation, with the line of its
/// answer.
fn find_offending_read(story: &Story, violation_line: usize) -> Option<(usize, &TrackedRequest)> {
    let requests = story.history().recent_requests(violation_line + 1);
    requests
        .filter(|request| matches!(request.content, RequestContent::Read(..)))
        .filter_map(|read| Some((find_success_line(story, read)?, read)))
        .filter(|(answer_line, _)| story[*answer_line].at == story[violation_line].at)
        .max_by_key(|(answer_line, _)| *answer_line)
}

/// Among the writes up to `violation_line` whose entries `is_match` accepts, finds the last one that
/// was confirmed before `read_line`. Returns the line of its confirmation, and its name.
fn find_last_confirmed_write<'a>(
    story: &'a Story,
    is_match: &dyn Fn(LogPosition) -> bool,
    read_line: usize,
    violation_line: usize,
) -> Option<(usize, &'a str)> {
    let mut confirmed_writes = Vec::new();
    for write in story.history().recent_requests(violation_line + 1) {
        if let Some(entry) = &write.entry
            && is_match(entry.position)
            && let Some(confirmation_line) = find_success_line(story, write)
            && confirmation_line < read_line
        {
            confirmed_writes.push((confirmation_line, entry.name.as_str()));
        }
    }
    confirmed_writes.into_iter().max()
}
