//! Texts for manual actions on messages, and for manual mode.

use raft_consensus::types::{Envelope, VirtualTime};

use super::duration;
use super::fault::named;
use super::telling::Telling;
use crate::explain::narrator::Describe;
use crate::playground::names::Name;
use crate::playground::{Handling, Switch};

/// Describes a message that the user dropped.
pub(crate) fn dropped(describe: Describe<'_>, envelope: &Envelope) -> Telling {
    about(describe, envelope, "drop", "it never arrives")
        .because(
            "Messages can be lost. Raft sends important ones again",
            "§5.3, §5.5",
        )
        .otherwise("Nothing else in this run changes because of it.")
}

/// Describes other actions on messages. `now` is the time of the action.
pub(crate) fn handled(
    describe: Describe<'_>,
    now: VirtualTime,
    envelope: &Envelope,
    how: Handling,
) -> Telling {
    let telling = match how {
        Handling::Held => about(describe, envelope, "hold", "later messages overtake it"),
        Handling::Released { due } => {
            let left = duration(due.since(now));
            about(describe, envelope, "release", &format!("it arrives in {left}"))
        }
        Handling::Delivered => about(describe, envelope, "deliver", "at once"),
        Handling::Duplicated { .. } => about(describe, envelope, "duplicate", "it arrives twice"),
    };
    let section = match how {
        Handling::Held | Handling::Released { .. } | Handling::Delivered => "§2, §5.6",
        Handling::Duplicated { .. } => "§2, §5.5",
    };
    telling
        .because(
            "Raft stays safe if messages are late, duplicated or reordered",
            section,
        )
        .otherwise("The receiver looks at the content of a message, not at its arrival time.")
}

/// Describes the start and the end of manual mode.
pub(crate) fn all_in_hand(switch: Switch) -> Telling {
    let text = match switch {
        Switch::On => "you switch to manual mode",
        Switch::Off => "you end manual mode",
    };
    let long = match switch {
        Switch::On => "you switch to manual mode: time stands still",
        Switch::Off => "you end manual mode: events happen by themselves",
    };
    Telling::act(None, text.to_owned()).long(long.to_owned()).because(
        "Raft is safe for every order of events, and a model checker tries them all",
        "§2, §5.6",
    )
}

/// Describes an operation of a server that the user finished early.
pub(crate) fn now(node: Name<'_>, what: &str, sentence: &str) -> Telling {
    let telling = Telling::act(Some(node), format!("you finish {node}'s {what}"));
    telling.because(sentence, "§5, §7")
}

fn about(describe: Describe<'_>, envelope: &Envelope, verb: &str, effect: &str) -> Telling {
    let (from, to) = describe.ends(envelope);
    let term = envelope.term;
    let what = format!("you {verb} {} to {to}", named(describe, envelope));
    Telling::act(Some(from), what.clone())
        .long(format!("{what}: {effect}"))
        .value(format!("{from} to {to}, term {term}: {effect}"))
}
