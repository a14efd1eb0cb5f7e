//! Texts for pre-votes, CheckQuorum and leadership transfers (thesis §3.10, §4.2.3, §6.2, §9.6).

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, LogPosition, NodeId, Term};
use raft_consensus::{Quiet, Rule, Tally, TransferRefusal, Verdict, VoteRefusal};

use super::line_draft::LineDraft;
use super::membership::needed;
use super::{duration, nodes, share};
use crate::explain::memory::NarratorMemory;
use crate::explain::story::Mark;
use crate::playground::names::ServerName;

pub(crate) fn pre_vote_started(
    own: ServerName<'_>,
    asked: Term,
    last: LogPosition,
    voters: &BTreeSet<NodeId>,
) -> LineDraft {
    LineDraft::turn(own, format!("{own} asks for pre-votes, term {asked}"))
        .long(format!(
            "{own} timed out, and asks {} if they would vote for it in term {asked} (pre-votes)",
            nodes(own.names, voters)
        ))
        .mark(Mark::Election)
        .because(
            "With PreVote, a server asks if it would win before it increases its term",
            "thesis §9.6",
        )
        .value(format!(
            "the term of the election: {asked}; its own term is still {}",
            asked.previous()
        ))
        .value(format!("{own}'s last entry: {last}"))
        .otherwise(
            "Without PreVote it would be a candidate now, and its term could depose a leader that it can't hear.",
        )
}

pub(crate) fn pre_vote_granted(
    own: ServerName<'_>,
    candidate: ServerName<'_>,
    asked: Term,
    theirs: LogPosition,
    its: LogPosition,
) -> LineDraft {
    LineDraft::step(own, format!("{own} would vote for {candidate}"))
        .long(format!("{own} would vote for {candidate} in term {asked}"))
        .because(
            "A pre-vote follows the rules of a vote, but is not binding",
            "thesis §9.6",
        )
        .value(format!("{candidate}'s last entry: {theirs}"))
        .value(format!("{own}'s last entry: {its}"))
        .value(format!("{own} has not heard from a leader lately"))
        .otherwise(
            "If it had heard from a leader recently, or had a newer log, it would have denied the pre-vote.",
        )
}

pub(crate) fn pre_vote_refused(
    own: ServerName<'_>,
    candidate: ServerName<'_>,
    reason: VoteRefusal,
) -> LineDraft {
    let (short, why) = match reason {
        VoteRefusal::StaleTerm { theirs, own: its } => (
            format!("{own} denies a pre-vote: term {its}"),
            format!("{candidate} wants to start term {theirs}, but {own} has already seen term {its} begin"),
        ),
        VoteRefusal::AlreadyVoted { vote } => {
            let vote = own.names.of(vote);
            (
                format!("{own} denies: voted for {vote}"),
                format!("{own} already voted for {vote} in that term"),
            )
        }
        VoteRefusal::Quiet(quiet) => (format!("{own} denies: {}", briefly(quiet)), reason_of(own, quiet)),
        VoteRefusal::LogBehind { theirs, own: its } => (
            format!("{own} denies {candidate}: old log"),
            format!("{candidate}'s last entry {theirs} is older than {own}'s entry {its}"),
        ),
    };
    LineDraft::step(own, short)
        .long(format!("{own} denies {candidate} its pre-vote: {why}"))
        .because(
            "A pre-vote is denied for the same reasons as a vote, and also by servers that hear from a leader",
            "thesis §9.6",
        )
        .value(why)
        .otherwise(format!(
            "After an election timeout without a leader, and with an up-to-date log at {candidate}, it would have granted the pre-vote."
        ))
}

pub(crate) fn pre_vote_counted(
    own: ServerName<'_>,
    from: ServerName<'_>,
    verdict: Verdict,
    tally: &Tally,
) -> LineDraft {
    let has = share(&tally.configuration, &tally.granted);
    let draft = match verdict {
        Verdict::Granted if tally.is_won() => LineDraft::step(own, format!("{own} has pre-votes from {has}")),
        Verdict::Granted => LineDraft::routine(own, format!("{own} has {from}'s pre-vote: {has}")),
        Verdict::Refused => LineDraft::routine(own, format!("{from} denied {own}: it has {has}")),
    };
    draft.counting(own.names, tally).because(
        "A pre-candidate starts an election once a majority would vote for it",
        "thesis §9.6",
    )
}

/// Describes the reason in a few words.
pub(crate) fn briefly(quiet: Quiet) -> String {
    match quiet {
        Quiet::HeardLeader { .. } => "it hears a leader".to_owned(),
        Quiet::Leads => "it leads".to_owned(),
        Quiet::NoVoter => "it is not a voter".to_owned(),
        Quiet::NoTermLeft => "there is no higher term".to_owned(),
        Quiet::Installing => "its snapshot is not on disk".to_owned(),
        Quiet::Restarted { .. } => "it has just restarted".to_owned(),
    }
}

pub(crate) fn reason_of(own: ServerName<'_>, quiet: Quiet) -> String {
    match quiet {
        Quiet::HeardLeader {
            ago_nanos,
            promise_nanos,
        } => format!(
            "{own} heard from a leader {} ago, and ignores candidates for {}",
            time(ago_nanos),
            time(promise_nanos)
        ),
        Quiet::Leads => format!("{own} is the leader, and has recently heard from a majority"),
        Quiet::NoVoter => format!("{own} is not a voter in its configuration"),
        Quiet::NoTermLeft => format!("{own} is in the highest possible term"),
        Quiet::Installing => format!("{own}'s snapshot is not on its disk yet"),
        Quiet::Restarted {
            ago_nanos,
            promise_nanos,
        } => format!(
            "{own} restarted {} ago, and ignores candidates for {}",
            time(ago_nanos),
            time(promise_nanos)
        ),
    }
}

fn time(nanos: u64) -> String {
    duration(Duration::from_millis(nanos / 1_000_000))
}

pub(crate) fn rule_of(quiet: Quiet) -> Rule {
    match quiet {
        Quiet::HeardLeader { .. } | Quiet::Leads => Rule::PromiseRunOut,
        Quiet::Restarted { .. } => Rule::RestartedVoterQuiet,
        Quiet::NoVoter => Rule::LearnersDoNotCount,
        Quiet::NoTermLeft => Rule::OneVotePerTerm,
        Quiet::Installing => Rule::SnapshotCarriesConfiguration,
    }
}

/// Describes the expired election timer of a server without a vote. Without messages, the timer
/// expires again and again, so only the first time is reported.
fn stayed_without_vote(memory: &NarratorMemory, own: ServerName<'_>) -> LineDraft {
    let node = memory.node(own.id);
    let line = if node.has_stayed && !node.is_forced {
        LineDraft::routine
    } else {
        LineDraft::step
    };
    line(own, format!("{own} is not a voter: no election"))
        .long(format!(
            "{own} timed out, but starts no election: it is not a voter"
        ))
        .rule(Rule::LearnersDoNotCount)
        .value(format!(
            "{own} is not a voter in the latest configuration of its log"
        ))
        .otherwise("A voter would start an election.")
}

pub(crate) fn stayed(memory: &NarratorMemory, own: ServerName<'_>, quiet: Quiet) -> LineDraft {
    let line = match quiet {
        Quiet::NoVoter => return stayed_without_vote(memory, own),
        Quiet::HeardLeader { .. }
        | Quiet::Leads
        | Quiet::NoTermLeft
        | Quiet::Installing
        | Quiet::Restarted { .. } => LineDraft::step,
    };
    let otherwise = match quiet {
        Quiet::NoVoter => "As a voter, it would start an election.",
        Quiet::NoTermLeft => "It can't start an election without a new term.",
        Quiet::Installing => "It starts an election once the snapshot is on its disk.",
        Quiet::HeardLeader { .. } | Quiet::Leads | Quiet::Restarted { .. } => {
            "It starts an election after that time."
        }
    };
    line(own, format!("{own} waits: {}", briefly(quiet)))
        .long(format!(
            "{own} does not start an election: {}",
            reason_of(own, quiet)
        ))
        .rule(rule_of(quiet))
        .value(reason_of(own, quiet))
        .otherwise(otherwise)
}

pub(crate) fn lost_quorum(own: ServerName<'_>, tally: &Tally) -> LineDraft {
    let (heard, share) = (&tally.granted, share(&tally.configuration, &tally.granted));
    LineDraft::turn(own, format!("{own} steps down: it hears {share}"))
    .long(format!(
        "{own} steps down: it has not heard from a majority recently"
    ))
    .because(
        "With CheckQuorum, a leader steps down if it does not hear from a majority, so that clients look for another one",
        "thesis §6.2",
    )
    .value(format!("heard from recently, including itself: {}", nodes(own.names, heard)))
    .value(format!("voters heard from within an election timeout: {share}"))
    .value(format!("needed: {}", needed(own.names, &tally.configuration)))
    .otherwise("Without CheckQuorum, it would remain the leader until it sees a higher term.")
}

pub(crate) fn transfer_started(
    own: ServerName<'_>,
    target: ServerName<'_>,
    matched: LogIndex,
    last: LogIndex,
) -> LineDraft {
    let missing = last.since(matched);
    LineDraft::turn(own, format!("{own} transfers to {target}"))
        .long(match missing {
            0 => format!("{own} starts to transfer its leadership to {target}, which has all of its entries"),
            missing => {
                let entries = if missing == 1 { "entry" } else { "entries" };
                format!("{own} prepares to make {target} the leader, but {target} might still lack {missing} {entries}")
            }
        })
        .because(
            "For a transfer, a leader stops accepting proposals, brings the target up to date, and asks it to start an election",
            "thesis §3.10",
        )
        .value(format!("{own}'s last entry: {last}"))
        .value(format!("{target}'s match index: {matched}"))
        .otherwise("If the target does not become leader within an election timeout, the old leader continues.")
}

pub(crate) fn transfer_asked(own: ServerName<'_>, target: ServerName<'_>) -> LineDraft {
    LineDraft::step(own, format!("{own} asks {target} to start an election now"))
        .because(
            "The target starts an election at once, so that the cluster is without a leader only briefly",
            "thesis §3.10",
        )
        .value(format!("{target} has every entry of {own}"))
        .otherwise("Without a transfer, the cluster would have waited for an election timeout.")
}

pub(crate) fn transfer_aborted(own: ServerName<'_>, target: ServerName<'_>) -> LineDraft {
    LineDraft::turn(own, format!("{own} still leads, not {target}"))
        .long(format!(
            "{own} is still the leader: {target} did not take over in time"
        ))
        .because("A transfer fails after an election timeout", "thesis §3.10")
}

pub(crate) fn transfer_refused(
    memory: &NarratorMemory,
    own: ServerName<'_>,
    reason: TransferRefusal,
) -> LineDraft {
    let reason = own.names.replace_usual_names(&reason.to_string());
    LineDraft::step(own, format!("{own} refuses the transfer: {reason}"))
        .because(
            "Only a leader can transfer its leadership, to one voter at a time",
            "thesis §3.10",
        )
        .value(format!("{own}'s term: {}", memory.node(own.id).term))
}
