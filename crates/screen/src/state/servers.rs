//! The kind of servers on the screen, which decides what the user can do.

use raft_simulator::playground::Command;

use super::action::{Action, Question};
use super::view::Tab;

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

/// What an action needs from the servers on the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ActionRequirement {
    Nothing,
    RunningServers,
    Simulator,
}

impl Servers {
    /// Returns true if `action` is possible with this kind of servers.
    pub fn allow(self, action: &Action) -> bool {
        match action_requirement(action) {
            ActionRequirement::Nothing => true,
            ActionRequirement::RunningServers => self != Self::Recorded,
            ActionRequirement::Simulator => self == Self::Simulated,
        }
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

/// True if the action needs the key-value store, and is not available with a custom state machine.
pub(crate) fn needs_key_value_store(action: &Action) -> bool {
    matches!(action, Action::Grade | Action::Share(_) | Action::Learn(_))
}

/// Returns whether an action needs the simulator, running servers, or nothing.
fn action_requirement(action: &Action) -> ActionRequirement {
    match action {
        Action::Do(command) => command_requirement(command),
        Action::ProposeNext | Action::Propose { .. } | Action::Ask(Question::Propose) => {
            ActionRequirement::RunningServers
        }
        Action::Ask(
            Question::Partition
            | Question::Link { .. }
            | Question::Messages
            | Question::Links
            | Question::Sliders
            | Question::Open
            | Question::Palette("break " | "branch "),
        )
        | Action::OnSelected(_)
        | Action::ToggleWorkload
        | Action::ToggleManual
        | Action::OnMessage(_)
        | Action::OnLink(_)
        | Action::Undo
        | Action::Redo
        | Action::Branch(_)
        | Action::Compare(_)
        | Action::TurnNotes(_)
        | Action::Lecture(_)
        | Action::ShowNotes(_)
        | Action::ShowTab(Tab::Branches | Tab::Disk)
        | Action::SetMotion(_)
        | Action::Open(_)
        | Action::NewCluster(_)
        | Action::Script(_)
        | Action::Share(_)
        | Action::Lamport { .. }
        | Action::Record { .. }
        | Action::Learn(_)
        | Action::Logs(_)
        | Action::EditLogs(_)
        | Action::Possible(_)
        | Action::PossibleHere(_)
        | Action::EditAnswer(_)
        | Action::Student(_)
        | Action::HandIn
        | Action::Grade
        | Action::Answer(..) => ActionRequirement::Simulator,
        _ => ActionRequirement::Nothing,
    }
}

/// Returns whether a command needs the simulator. Real servers also accept client requests, and
/// changes of the leader or the membership.
fn command_requirement(command: &Command) -> ActionRequirement {
    match command {
        Command::Propose { .. }
        | Command::Read { .. }
        | Command::Transfer(_)
        | Command::Join
        | Command::JoinVia(_)
        | Command::Promote(_)
        | Command::ForcePromote(_)
        | Command::Demote(_)
        | Command::Remove(_) => ActionRequirement::RunningServers,
        Command::Via { command, .. } => command_requirement(command),
        _ => ActionRequirement::Simulator,
    }
}
