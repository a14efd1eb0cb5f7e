//! The kind of servers on the screen, which decides what the user can do.

use raft_simulator::playground::MachineVtable;

use super::action::Action;
use super::needs::ServersNeeded;

/// The servers on the screen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Servers {
    /// The simulator runs them, so the user controls everything.
    #[default]
    Simulated,
    /// Real servers that are running.
    Live,
    /// A recording of real servers.
    Recorded,
}

impl Servers {
    /// Returns true if `action` is possible with this kind of servers.
    pub fn allow(self, action: &Action) -> bool {
        match action.needs().servers {
            ServersNeeded::Any => true,
            ServersNeeded::Running => self != Self::Recorded,
            ServersNeeded::Simulated | ServersNeeded::SimulatedKeyValue => self == Self::Simulated,
        }
    }

    /// Returns the error message if these servers or their state machine rule out `action`.
    pub(crate) fn find_refusal(self, action: &Action, vtable: &MachineVtable) -> Option<&'static str> {
        if vtable.is_custom_machine() && action.needs().servers == ServersNeeded::SimulatedKeyValue {
            return Some(ONLY_KEY_VALUE);
        }
        (!self.allow(action)).then(|| self.refusal())
    }

    /// Returns the error message for an action that is not possible with this kind of servers.
    pub const fn refusal(self) -> &'static str {
        match self {
            Self::Simulated => ONLY_KEY_VALUE,
            Self::Live => {
                "These are real servers. The screen can write, read, and change the leader and the members. \
                 To crash one, stop its process"
            }
            Self::Recorded => "This is a recording. It can't be changed",
        }
    }
}

/// The error message for a feature that is not available with a custom state machine.
pub(crate) const ONLY_KEY_VALUE: &str =
    "Only raft-play itself has this, because it needs the key-value store";

/// The palette commands that are not available with a custom state machine.
pub(crate) const KEY_VALUE_COMMANDS: [&str; 12] = [
    "answer", "drill", "grade", "hand-in", "learn", "lecture", "logs", "possible", "quiz", "share",
    "student", "without",
];
