//! Texts for starts, stops, lost messages and violations.

use raft_consensus::Rule;
use raft_consensus::types::{
    AppendEntries, AppendEntriesResponse, Envelope, LogIndex, LogPosition, Message, MessageKind, Term,
};
use raft_server::machine::{plain, readable};

use super::line_draft::LineDraft;
use super::naming::{self, format_log_range, format_range_briefly};
use super::{gossip, loss, manual_delivery};
use crate::check::{Property, Violation};
use crate::explain::faults::FaultKind;
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::story::Mark;
use crate::playground::names::ServerName;
use crate::playground::world::strip_operator_advice;
use crate::playground::{Loss, RecordedPrint, Stop};

/// Describes a server's first start or a restart: `S2 restarts: term 3, last entry 7`.
///
/// `torn_bytes` is the size of an incomplete write that the server removed from its log.
pub(crate) fn describe_server_start(
    memory: &NarratorMemory,
    server: ServerName<'_>,
    term: Term,
    last_entry: LogPosition,
    snapshot_index: LogIndex,
    torn_bytes: u64,
) -> LineDraft {
    let is_new = term == Term::default() && last_entry == LogPosition::GENESIS && torn_bytes == 0;
    let draft = if is_new && memory.has_lost_disk(server.id) {
        LineDraft::new_milestone(server, format!("{server} restarts with an empty disk"))
    } else if is_new {
        LineDraft::new_routine(server, format!("{server} starts with an empty disk"))
    } else {
        // The log file of another implementation can omit the entries.
        let entry_suffix = if last_entry == LogPosition::GENESIS {
            String::new()
        } else {
            format!(", last entry {}", last_entry.index)
        };
        let torn_write_suffix = match torn_bytes {
            0 => String::new(),
            bytes => format!(". It removes {bytes} bytes of an incomplete write"),
        };
        let short = format!("{server} restarts: term {term}{entry_suffix}");
        LineDraft::new_milestone(server, short.clone()).with_long_form(format!("{short}{torn_write_suffix}"))
    };

    draft
        .with_reason(
            "A server starts with the term, vote and log on its disk, and as a follower",
            "Figure 2",
        )
        .with_fact(format!("term on its disk: {term}"))
        .with_fact(format!("last entry on its disk: {last_entry}"))
        .with_fact(format!(
            "committed, according to its snapshot: up to {snapshot_index}"
        ))
        .with_fact(format!("removed from an incomplete write: {torn_bytes} bytes"))
        .with_counterfactual("Without its vote on disk, it could vote twice in a term.")
}

/// Describes how a server stopped, and what it lost: `S2 loses x=4: not synced`.
///
/// Returns `None` if the line about the command already says everything.
pub(crate) fn describe_server_stop(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    stop: &Stop,
) -> Option<LineDraft> {
    match stop {
        Stop::Crash { unsynced_from: None } | Stop::PowerCut { lost: None } => None,
        Stop::Crash {
            unsynced_from: Some(first),
        } => Some(describe_unsynced_entries_after_crash(server, *first)),
        Stop::PowerCut {
            lost: Some((first, last)),
        } => Some(describe_entries_lost_in_power_cut(
            memory, wording, server, *first, *last,
        )),
        Stop::Failed { reason } => {
            let reason = readable(strip_operator_advice(reason).as_bytes());
            let has_faulty_disk = memory
                .faults
                .find_active(&FaultKind::BrokenDisk(server.id))
                .is_some();
            let rule = if memory.has_lost_disk(server.id) && !has_faulty_disk {
                "A server must not start without entries that it may have acknowledged. Here you can also \
                 put its files back, or wipe it"
            } else {
                "A server with a failed disk stops"
            };
            let draft = LineDraft::new_milestone(server, format!("{server} fails: {reason}"))
                .with_timeline_mark(Mark::Crash)
                .with_reason(rule, "")
                .with_fact(reason);
            Some(draft)
        }
    }
}

/// Describes entries that survive a crash without being synced: `S2 keeps 5, not synced yet`.
fn describe_unsynced_entries_after_crash(server: ServerName<'_>, first_unsynced: LogIndex) -> LineDraft {
    LineDraft::new_step(server, format!("{server} keeps {first_unsynced}, not synced yet"))
        .with_long_form(format!(
            "{server} keeps its entries from {first_unsynced} on, but they are not synced. A power \
             failure would lose them"
        ))
        .with_reason(
            "Written data survives a crash of the process, but not a power failure",
            "",
        )
        .with_fact(format!(
            "{server}'s disk: synced up to {}",
            first_unsynced.previous()
        ))
        .with_entry_index(first_unsynced)
}

/// Returns e.g. the line `S2 loses 3 entries: not synced`.
fn describe_entries_lost_in_power_cut(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    server: ServerName<'_>,
    first: LogIndex,
    last: LogIndex,
) -> LineDraft {
    let long_range = format_log_range(memory, wording, server.id, first, last);
    let short_range = format_range_briefly(wording, first, last, memory.entry(server.id, last));
    let it_was_or_they_were = if first == last { "it was" } else { "they were" };

    let mut draft = LineDraft::new_milestone(server, format!("{server} loses {short_range}: not synced"))
        .with_long_form(format!(
            "{server} loses {long_range}: {it_was_or_they_were} not synced"
        ))
        .with_reason("A power failure erases data that is not synced yet", "")
        .with_fact(format!(
            "{server}'s disk: synced up to {}",
            memory.node(server.id).durable
        ));
    if memory.copies_are_durable() {
        draft = draft.with_unseen_fact(format!("{server} has not acknowledged it"));
    }

    draft
        .with_counterfactual("After the sync, it would have survived.")
        .with_entry_index(first)
}

/// Describes a lost message: `S1's x=5 to S2 is lost`.
///
/// If a link delivers nothing, only the first important message is shown. The others are routine.
pub(crate) fn describe_lost_message(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    envelope: &Envelope,
    reason: Loss,
) -> LineDraft {
    let (from, to) = wording.sender_and_receiver_names(envelope);
    let (cause, is_redundant) = match reason {
        Loss::Cut => ("the link is cut", is_loss_already_reported(memory, envelope)),
        Loss::ReceiverDown => (
            "the receiver is down",
            is_loss_already_reported(memory, envelope) || is_resent_until_answered(&envelope.message),
        ),
        Loss::Chance => ("the network lost it", false),
        Loss::NoRoute => (
            "the address is unknown",
            memory.is_dead_link_reported(from.id, to.id),
        ),
        Loss::NobodyThere => (
            "the address is outdated",
            memory.is_dead_link_reported(from.id, to.id),
        ),
        Loss::ByHand => return manual_delivery::describe_dropped_message(wording, envelope),
    };

    // If the sender has no valid address, heartbeats are reported too. They can be the only
    // messages that show the problem.
    let is_address_problem = matches!(reason, Loss::NoRoute | Loss::NobodyThere);
    let carries_nothing_new =
        memory.is_routine_message(envelope) || acknowledges_only_committed_entries(memory, envelope);
    let is_routine = is_redundant || (carries_nothing_new && !is_address_problem);

    let short = format!("{} to {to} is lost", format_message_briefly(wording, envelope));
    let draft = if is_routine {
        LineDraft::new_routine(from, short)
    } else {
        LineDraft::new_step(from, short)
    };

    let draft = draft
        .with_long_form(format!(
            "{} does not reach {to}: {cause}",
            format_message_in_full(memory, wording, envelope)
        ))
        .with_reason(
            "Messages can be lost. Raft sends important ones again",
            "§5.3, §5.5",
        )
        .with_fact(format!("{from} to {to}, term {}: {cause}", envelope.term));
    gossip::add_address_problem_hint(draft, from, to, reason, memory.is_gossip_on())
}

/// Returns true if the leader keeps sending such messages until the follower answers.
fn is_resent_until_answered(message: &Message) -> bool {
    matches!(message, Message::AppendEntries(_) | Message::InstallSnapshot(_))
}

/// Returns true if an earlier line already says that the message can't arrive. For vote requests,
/// this is the line about the start of the election.
fn is_loss_already_reported(memory: &NarratorMemory, envelope: &Envelope) -> bool {
    let is_vote_request = envelope.message.kind() == MessageKind::RequestVote;
    is_vote_request || memory.is_dead_link_reported(envelope.from, envelope.to)
}

/// Returns true for an acknowledgement of entries that the follower already knows to be committed.
fn acknowledges_only_committed_entries(memory: &NarratorMemory, envelope: &Envelope) -> bool {
    if let Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) = &envelope.message
    {
        *through <= memory.node(envelope.from).commit
    } else {
        false
    }
}

/// Names a message for a long form: `S1's entry 6 (x=5)`, `S2's acknowledgement of entry 6 (x=5)`.
fn format_message_in_full(memory: &NarratorMemory, wording: Wording<'_>, envelope: &Envelope) -> String {
    let from = wording.names.of(envelope.from);
    match &envelope.message {
        Message::AppendEntriesResponse(AppendEntriesResponse::Matched { through, .. }) => {
            let entry_name = format_log_range(memory, wording, from.id, *through, *through);
            format!("{from}'s acknowledgement of {entry_name}")
        }
        Message::AppendEntries(AppendEntries { entries, .. }) if !entries.is_empty() => {
            let range = (entries.first_index(), entries.last_index());
            let entry_names =
                naming::format_range_with_commands(wording, range, |index| entries.entry(index));
            format!("{from}'s {entry_names}")
        }
        _ => format_message_briefly(wording, envelope),
    }
}

/// Names a message by its sender and its content: `S1's x=5`, `S1's heartbeat`.
pub(crate) fn format_message_briefly(wording: Wording<'_>, envelope: &Envelope) -> String {
    let from = wording.names.of(envelope.from);
    match &envelope.message {
        Message::AppendEntries(AppendEntries { entries, .. }) if !entries.is_empty() => {
            let first = entries.first_index();
            let last = entries.last_index();
            format!(
                "{from}'s {}",
                format_range_briefly(wording, first, last, entries.entry(last))
            )
        }
        message => format!("{from}'s {}", choose_message_noun(message)),
    }
}

/// Returns a noun for a message, e.g. `heartbeat`, `acceptance` or `refusal`.
///
/// The name of the message's kind is not enough, because it would call a denied vote a "vote".
fn choose_message_noun(message: &Message) -> &'static str {
    let is_negative_response = message.result() == Some(false);
    if is_negative_response {
        "refusal"
    } else if matches!(message, Message::AppendEntriesResponse(_)) {
        "acceptance"
    } else {
        message.kind().name()
    }
}

/// Returns a noun for the message of this `kind` that a server is handling, e.g. `refusal`.
///
/// `last_received` may not be that message: the log file of another implementation may give only
/// the kind.
pub(super) fn choose_received_message_noun(
    kind: MessageKind,
    last_received: Option<&Envelope>,
) -> &'static str {
    if let Some(envelope) = last_received
        && envelope.message.kind() == kind
    {
        return choose_message_noun(&envelope.message);
    }

    match kind {
        // "vote" would sound as if the sender had granted it.
        MessageKind::RequestVoteResponse | MessageKind::RequestPreVoteResponse => "reply",
        _ => kind.name(),
    }
}

/// Describes a line that a user's program wrote to standard error: `S2 prints: hello`.
///
/// A line that belongs to no server is shown without a prefix.
pub(crate) fn describe_program_output(node: ServerName<'_>, text: &str) -> LineDraft {
    if node.id == RecordedPrint::NOBODY {
        return LineDraft::new_user_action(None, plain(text));
    }

    LineDraft::new_step(node, format!("{node} prints: {}", plain(text)))
}

/// Describes a violated guarantee: what a client loses, the property's title, and the check's sentence.
pub(crate) fn describe_violation(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    violation: &Violation,
) -> LineDraft {
    let property = violation.property;
    let mut detail = wording
        .names
        .format_violation_detail(violation.property, &plain(&violation.detail));

    // The check counts one vote per voter and term, but the leader has counted all that it got.
    if property == Property::ElectedByMajority && memory.keeps_rule(Rule::Majority) {
        detail.push_str(", not counting second votes");
    }

    let violated = format!("Violated: {}", violation.property.title());
    let long = match loss::describe_client_loss(memory, wording, violation) {
        Some(loss) => format!("{}. {violated}. {detail}", loss.longest()),
        None => format!("{violated}. {detail}"),
    };
    let draft = LineDraft::new_violation(violated)
        .with_long_form(long)
        .with_fact(detail);

    // A bug in a custom state machine can violate these properties even if Raft works correctly.
    let depends_on_state_machine = matches!(
        property,
        Property::StateMachineSafety | Property::SnapshotEqualsPrefix | Property::ClientsSeeOneLog
    );
    if depends_on_state_machine && wording.machine_vtable.is_custom_machine() {
        return draft
            .with_reason(
                "The same commands must lead to the same valid state and answers on every server",
                "§2",
            )
            .with_counterfactual(
                "Unless you have broken a rule of Raft, the mistake is in your state machine.",
            );
    }

    draft
        .with_counterfactual(choose_violation_hint(property))
        .with_reason(property.sentence(), property.section())
}

/// Returns the sentence that tells the user where to look for the cause of a violation.
fn choose_violation_hint(property: Property) -> &'static str {
    match property {
        Property::ProgramAnswers => "Time stops here, so that you can see what the program had received.",
        Property::ReadsSeeAcknowledged => {
            "Raft prevents this only if every rule is kept, disks keep their data, and the read is not \
             local. A lease also needs clocks of nearly the same speed."
        }
        _ => "Raft prevents this only if every rule is kept, and disks keep their data.",
    }
}
