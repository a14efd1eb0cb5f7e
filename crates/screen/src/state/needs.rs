//! The conditions under which each action's handler may run.
//!
//! [`Action::needs`] has no wildcard arm, so the compiler asks these questions about every new action.

use raft_simulator::playground::Command;

use super::action::{Action, DialogKind};
use super::opening::Opening;
use super::view::Tab;

/// The conditions of an action, and its effect on undo.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ActionNeeds {
    pub(crate) servers: ServersNeeded,
    /// True if the action must wait until the past of an opened save is recovered.
    pub(crate) needs_past: bool,
    /// True if the action only types, opens a window or leads to other actions. After it, undo still
    /// returns to the screen that the user has just left.
    pub(crate) is_passive: bool,
}

/// The servers that an action works with, from the most to the fewest kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ServersNeeded {
    /// Even a recording will do.
    Any,
    /// Real or simulated servers.
    Running,
    Simulated,
    /// Simulated servers that don't run a custom state machine.
    SimulatedKeyValue,
}

impl ActionNeeds {
    /// Returns the needs of most actions: they wait for the past, and are not passive.
    const fn new(servers: ServersNeeded) -> Self {
        Self {
            servers,
            needs_past: true,
            is_passive: false,
        }
    }

    const fn without_past(self) -> Self {
        Self {
            needs_past: false,
            ..self
        }
    }

    const fn passive(self) -> Self {
        Self {
            is_passive: true,
            ..self
        }
    }
}

impl Action {
    /// Returns what this action needs.
    pub(crate) fn needs(&self) -> ActionNeeds {
        let any_servers = ActionNeeds::new(ServersNeeded::Any);
        let simulator = ActionNeeds::new(ServersNeeded::Simulated);

        match self {
            Self::Do(command) => ActionNeeds::new(find_servers_for_command(command)),
            Self::Ask(dialog) => ActionNeeds::new(find_servers_for_dialog(*dialog)).passive(),
            Self::ProposeNext | Self::Propose { .. } => ActionNeeds::new(ServersNeeded::Running),

            Self::Grade
            | Self::Share(_)
            | Self::Learn(_)
            | Self::Open(Opening::Course(_) | Opening::Quiz(..) | Opening::Without(_)) => {
                ActionNeeds::new(ServersNeeded::SimulatedKeyValue)
            }

            Self::OnSelected(_)
            | Self::ToggleWorkload
            | Self::ToggleManual
            | Self::OnMessage(_)
            | Self::OnLink(_)
            | Self::Undo
            | Self::Redo
            | Self::Branch(_)
            | Self::Compare(_)
            | Self::TurnNotes(_)
            | Self::ShowTab(Tab::Branches | Tab::Disk)
            | Self::SetMotion(_)
            | Self::Open(_)
            | Self::Script(_)
            | Self::Lamport { .. }
            | Self::Record { .. }
            | Self::EditLogs(_)
            | Self::Possible(_)
            | Self::PossibleHere(_)
            | Self::EditAnswer(_)
            | Self::Student(_)
            | Self::HandIn
            | Self::Answer(..) => simulator,
            Self::ShowNotes(_) | Self::EndExcursion => simulator.without_past(),
            Self::Wait(_) | Self::AddSlide(_) | Self::DeleteSlide => simulator.passive(),
            Self::Figure2(_) | Self::Reseed(_) => simulator.without_past().passive(),

            Self::ToggleRun
            | Self::Run
            | Self::NextLine
            | Self::PreviousLine
            | Self::ToMark(_)
            | Self::Home
            | Self::End
            | Self::GoTo(_)
            | Self::GoToBookmark(_)
            | Self::Bookmark(_)
            | Self::Slower
            | Self::Faster
            | Self::SetSpeed(_)
            | Self::PickNeighbour(_)
            | Self::PickLeader
            | Self::FollowLeader
            | Self::Why
            | Self::WhyLine(_)
            | Self::WhyOf(_)
            | Self::WhyChosen
            | Self::Scroll(_)
            | Self::CycleZoom
            | Self::TogglePresenter
            | Self::ToggleFields
            | Self::Zoom(_)
            | Self::Filter(_)
            | Self::ListOnly(_)
            | Self::FoldMessages
            | Self::ShowTab(_)
            | Self::MoveSlider(_)
            | Self::MoveLink(_)
            | Self::MoveLogCursor(_)
            | Self::SetTheme(_)
            | Self::Save(_)
            | Self::Export(_)
            | Self::Confirm
            | Self::Choose(_)
            | Self::Complete
            | Self::MoveIntoGroup(_)
            | Self::NewGroup
            | Self::LinkTo(_)
            | Self::Press(_)
            | Self::Release(_)
            | Self::Drag(_)
            | Self::Wheel(..) => any_servers,
            Self::Pause | Self::Pick(_) | Self::NextTab => any_servers.without_past(),
            Self::ToRow(_) | Self::GoToSlide(_) | Self::Edit(_) | Self::Paste(_) | Self::Unbound(_) => {
                any_servers.passive()
            }

            // The first three dispatch other actions, which have their own needs.
            Self::Words(_)
            | Self::DoAll(_)
            | Self::EndFaults
            | Self::Back
            | Self::Help(_)
            | Self::Report
            | Self::Repaint
            | Self::Resize(_)
            | Self::Leave(_)
            | Self::Suspend => any_servers.without_past().passive(),
        }
    }
}

/// Real servers accept client requests, and changes of the leader or the membership.
fn find_servers_for_command(command: &Command) -> ServersNeeded {
    match command {
        Command::Propose { .. }
        | Command::Read { .. }
        | Command::Transfer(_)
        | Command::Join
        | Command::JoinVia(_)
        | Command::Promote(_)
        | Command::ForcePromote(_)
        | Command::Demote(_)
        | Command::Remove(_) => ServersNeeded::Running,
        Command::Via { command, .. } => find_servers_for_command(command),
        _ => ServersNeeded::Simulated,
    }
}

fn find_servers_for_dialog(dialog: DialogKind) -> ServersNeeded {
    match dialog {
        DialogKind::Partition
        | DialogKind::Groups
        | DialogKind::Link { .. }
        | DialogKind::Messages
        | DialogKind::Links
        | DialogKind::Sliders
        | DialogKind::Open
        | DialogKind::Palette("break " | "branch ") => ServersNeeded::Simulated,
        DialogKind::Propose => ServersNeeded::Running,
        DialogKind::Palette(_) | DialogKind::Filter | DialogKind::Point | DialogKind::Save => {
            ServersNeeded::Any
        }
    }
}
