//! Texts for manual actions on messages, and for manual mode.

use raft_consensus::types::{Envelope, VirtualTime};

use super::duration;
use super::fault::named;
use super::line_draft::LineDraft;
use crate::explain::narrator::Wording;
use crate::playground::names::ServerName;
use crate::playground::{Handling, Switch};

/// Describes a message that the user dropped.
pub(crate) fn dropped(wording: Wording<'_>, envelope: &Envelope) -> LineDraft {
    about(wording, envelope, "drop", "it never arrives")
        .because(
            "Messages can be lost. Raft sends important ones again",
            "§5.3, §5.5",
        )
        .otherwise("Nothing else in this run changes because of it.")
}

/// Describes other actions on messages. `now` is the time of the action.
pub(crate) fn handled(
    wording: Wording<'_>,
    now: VirtualTime,
    envelope: &Envelope,
    how: Handling,
) -> LineDraft {
    let draft = match how {
        Handling::Held => about(wording, envelope, "hold", "later messages overtake it"),
        Handling::Released { due } => {
            let left = duration(due.since(now));
            about(wording, envelope, "release", &format!("it arrives in {left}"))
        }
        Handling::Delivered => about(wording, envelope, "deliver", "at once"),
        Handling::Duplicated { .. } => about(wording, envelope, "duplicate", "it arrives twice"),
    };
    let section = match how {
        Handling::Held | Handling::Released { .. } | Handling::Delivered => "§2, §5.6",
        Handling::Duplicated { .. } => "§2, §5.5",
    };
    draft
        .because(
            "Raft stays safe if messages are late, duplicated or reordered",
            section,
        )
        .otherwise("The receiver looks at the content of a message, not at its arrival time.")
}

/// Describes the start and the end of manual mode.
pub(crate) fn all_in_hand(switch: Switch) -> LineDraft {
    let text = match switch {
        Switch::On => "you switch to manual mode",
        Switch::Off => "you end manual mode",
    };
    let long = match switch {
        Switch::On => "you switch to manual mode: time stands still",
        Switch::Off => "you end manual mode: events happen by themselves",
    };
    LineDraft::act(None, text.to_owned())
        .long(long.to_owned())
        .because(
            "Raft is safe for every order of events, and a model checker tries them all",
            "§2, §5.6",
        )
}

/// Describes an operation of a server that the user finished early.
pub(crate) fn now(node: ServerName<'_>, what: &str, sentence: &str) -> LineDraft {
    let draft = LineDraft::act(Some(node), format!("you finish {node}'s {what}"));
    draft.because(sentence, "§5, §7")
}

fn about(wording: Wording<'_>, envelope: &Envelope, verb: &str, effect: &str) -> LineDraft {
    let (from, to) = wording.ends(envelope);
    let term = envelope.term;
    let what = format!("you {verb} {} to {to}", named(wording, envelope));
    LineDraft::act(Some(from), what.clone())
        .long(format!("{what}: {effect}"))
        .value(format!("{from} to {to}, term {term}: {effect}"))
}
