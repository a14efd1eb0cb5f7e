//! Texts for manual actions on messages, and for manual mode.

use raft_consensus::Rule;
use raft_consensus::types::{Envelope, VirtualTime};

use super::fault::format_message_briefly;
use super::format_duration;
use super::line_draft::LineDraft;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;
use crate::playground::{Handling, Switch};

/// Describes a message that the user dropped: `you drop S1's heartbeat to S2`.
pub(crate) fn describe_dropped_message(wording: Wording<'_>, envelope: &Envelope) -> LineDraft {
    describe_action_on_message(wording, envelope, "drop", "it never arrives")
        .with_reason(
            "Messages can be lost. Raft sends important ones again",
            "§5.3, §5.5",
        )
        .with_counterfactual("Nothing else in this run changes because of it.")
}

/// Describes that the user held, released, delivered or duplicated a message at the time `now`:
/// `you hold S1's heartbeat to S2`.
pub(crate) fn describe_manual_message_handling(
    wording: Wording<'_>,
    now: VirtualTime,
    envelope: &Envelope,
    handling: Handling,
) -> LineDraft {
    let draft = match handling {
        Handling::Held => describe_action_on_message(wording, envelope, "hold", "later messages overtake it"),
        Handling::Released { due } => {
            let time_left = format_duration(due.since(now));
            describe_action_on_message(
                wording,
                envelope,
                "release",
                &format!("it arrives in {time_left}"),
            )
        }
        Handling::Delivered => describe_action_on_message(wording, envelope, "deliver", "at once"),
        Handling::Duplicated { .. } => {
            describe_action_on_message(wording, envelope, "duplicate", "it arrives twice")
        }
    };
    let section = match handling {
        Handling::Held | Handling::Released { .. } | Handling::Delivered => "§2, §5.6",
        Handling::Duplicated { .. } => "§2, §5.5",
    };

    draft
        .with_reason_premises(Rule::ALL)
        .with_reason(
            "Raft stays safe if messages are late, duplicated or reordered",
            section,
        )
        .with_counterfactual("The receiver looks at the content of a message, not at its arrival time.")
}

/// Returns the line `you switch to manual mode` or `you end manual mode`.
pub(crate) fn describe_manual_mode_switch(switch: Switch) -> LineDraft {
    let (short, long) = match switch {
        Switch::On => (
            "you switch to manual mode",
            "you switch to manual mode: time stands still",
        ),
        Switch::Off => (
            "you end manual mode",
            "you end manual mode: events happen by themselves",
        ),
    };

    LineDraft::new_user_action(None, short.to_owned())
        .with_long_form(long.to_owned())
        .with_reason_premises(Rule::ALL)
        .with_reason(
            "Raft is safe for every order of events, and a model checker tries them all",
            "§2, §5.6",
        )
}

/// Describes a write or snapshot that the user finished early: `you finish S2's write`.
pub(crate) fn describe_operation_finished_early(
    node: ServerName<'_>,
    operation: &str,
    reason: &str,
) -> LineDraft {
    let draft = LineDraft::new_user_action(Some(node), format!("you finish {node}'s {operation}"));
    draft.with_reason(reason, "§5, §7")
}

/// Returns e.g. the line `you hold S1's x=5 to S2`. The long form adds the `effect`.
fn describe_action_on_message(
    wording: Wording<'_>,
    envelope: &Envelope,
    verb: &str,
    effect: &str,
) -> LineDraft {
    let (from, to) = wording.sender_and_receiver_names(envelope);
    let term = envelope.term;
    let short = format!("you {verb} {} to {to}", format_message_briefly(wording, envelope));
    LineDraft::new_user_action(Some(from), short.clone())
        .with_long_form(format!("{short}: {effect}"))
        .with_fact(format!("{from} to {to}, term {term}: {effect}"))
}
