//! Texts for messages and timers that a server ignores.

use raft_consensus::types::{Envelope, MessageKind};
use raft_consensus::{IgnoreReason, IgnoredInput, RoleName, Rule};

use super::election::format_role;
use super::fault::choose_received_message_noun;
use super::line_draft::LineDraft;
use super::protection::{explain_election_blocker, find_rule_behind_blocker};
use crate::playground::names::ServerName;

/// Describes a message or timer that a server ignored: `S2 ignores S1's heartbeat`.
pub(crate) fn describe_ignored_input(
    server: ServerName<'_>,
    sender: Option<ServerName<'_>>,
    input: IgnoredInput,
    last_received: Option<&Envelope>,
    reason: IgnoreReason,
) -> LineDraft {
    let input_name = match input {
        IgnoredInput::Message(kind) => choose_received_message_noun(kind, last_received),
        IgnoredInput::ElectionTimeout => "election timeout",
        IgnoredInput::HeartbeatTimeout => "heartbeat timer",
    };
    let short = match sender {
        Some(sender) => format!("{server} ignores {sender}'s {input_name}"),
        None => format!("{server} ignores its {input_name}"),
    };
    let explanation = format_ignore_reason(server, reason);
    let long = format!("{short}: {explanation}");

    let draft = if is_routine_to_ignore(input, reason) {
        LineDraft::new_routine(server, short)
    } else {
        LineDraft::new_step(server, short)
    };
    add_rule_for_ignoring(draft.with_long_form(long).with_fact(explanation), reason)
}

/// Returns true if the line about an ignored input should be hidden by default.
fn is_routine_to_ignore(input: IgnoredInput, reason: IgnoreReason) -> bool {
    let carries_entries = input == IgnoredInput::Message(MessageKind::Append);
    match reason {
        IgnoreReason::OutOfDate | IgnoreReason::OutOfPlace => true,
        IgnoreReason::StaleTerm { .. } | IgnoreReason::WrongRole { .. } => !carries_entries,
        IgnoreReason::Quiet(_)
        | IgnoreReason::NotForUs
        | IgnoreReason::NotAMember
        | IgnoreReason::NotOfRaft
        | IgnoreReason::Malformed
        | IgnoreReason::ContradictsCommit
        | IgnoreReason::RuleBroken => false,
    }
}

/// Says why `server` ignored an input, e.g. `term 2 is over, the current term is 3`.
fn format_ignore_reason(server: ServerName<'_>, reason: IgnoreReason) -> String {
    match reason {
        IgnoreReason::StaleTerm {
            theirs: message_term,
            own: current_term,
        } => format!("term {message_term} is over, the current term is {current_term}"),
        IgnoreReason::WrongRole { role } => format!("{server} is {}", format_role_with_article(role)),
        IgnoreReason::OutOfDate => "it contains nothing new".to_owned(),
        IgnoreReason::OutOfPlace => "it needs another chunk first".to_owned(),
        IgnoreReason::Quiet(blocker) => explain_election_blocker(server, blocker),
        IgnoreReason::NotForUs => "it is for another server".to_owned(),
        IgnoreReason::NotAMember => "the sender is not a member".to_owned(),
        IgnoreReason::NotOfRaft => "it is not a Raft message".to_owned(),
        IgnoreReason::Malformed => "it contradicts itself".to_owned(),
        IgnoreReason::ContradictsCommit => "it contradicts a committed entry".to_owned(),
        IgnoreReason::RuleBroken => "the rule to adopt a higher term is off".to_owned(),
    }
}

/// Quotes the rule of Raft that explains why an input was ignored.
fn add_rule_for_ignoring(draft: LineDraft, reason: IgnoreReason) -> LineDraft {
    let (sentence, section) = match reason {
        IgnoreReason::StaleTerm { .. } => ("A server does not act on a message from an earlier term", "§5.1"),
        IgnoreReason::WrongRole { .. } => ("This message is not meant for a server in this role", "Figure 2"),
        IgnoreReason::OutOfDate => ("Late and duplicated messages change nothing", "§5.1"),
        IgnoreReason::OutOfPlace => (
            "A follower receives a snapshot in order, and reports how much it has",
            "§7, Figure 13",
        ),
        IgnoreReason::Quiet(blocker) => {
            let rule = find_rule_behind_blocker(blocker);
            (rule.sentence(), rule.section())
        }
        IgnoreReason::NotForUs => ("A server accepts only messages addressed to it", ""),
        IgnoreReason::NotAMember => (
            "A server accepts responses only from members of its configuration",
            "§6",
        ),
        IgnoreReason::NotOfRaft => ("Gossip is handled outside the algorithm", ""),
        IgnoreReason::Malformed => ("Invalid messages are ignored", ""),
        IgnoreReason::ContradictsCommit => (
            "Every later leader has all committed entries (Leader Completeness)",
            "§5.4",
        ),
        IgnoreReason::RuleBroken => return draft.with_breakable_rule(Rule::StepDownOnHigherTerm),
    };

    draft.with_reason(sentence, section)
}

/// Returns e.g. `the leader` or `a follower`.
fn format_role_with_article(role: RoleName) -> String {
    let article = match role {
        RoleName::Leader => "the",
        RoleName::Follower | RoleName::PreCandidate | RoleName::Candidate => "a",
    };
    format!("{article} {}", format_role(role))
}
