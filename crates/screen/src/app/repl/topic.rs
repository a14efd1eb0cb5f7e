//! Decides what the prompt prints for a line.

use crate::state::action::{Action, DialogKind};
use crate::state::opening::Opening;
use crate::state::view::{Pane, Tab};

/// How the prompt handles a line, and what it prints in reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ReplReplyKind {
    /// The line changes the run or a file. The reply has the new Story rows, and any messages.
    Change,
    /// The line goes to another moment of the run.
    TimeTravel,
    /// The line would open a pane or a window on the full screen. The prompt prints it instead.
    Pane(PrintedPane),
    Run,
    Pause,
    /// The line saves the cluster under this name.
    Save(String),
    /// The line lacks an argument, which the full screen would ask for.
    Incomplete,
    /// The line works only on the full screen.
    NeedsScreen,
}

/// A pane or a window that the prompt prints as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PrintedPane {
    Status,
    Json,
    Story,
    Tab(Tab),
    Note,
    /// The help, with the search text if there is one.
    Help(Option<String>),
    /// The window that the line opens.
    Window,
}

/// True if the prompt can execute `action`, without the full screen and without further input.
pub(super) fn works_at_prompt(action: &Action) -> bool {
    !matches!(
        ReplReplyKind::from_action(action),
        ReplReplyKind::Incomplete | ReplReplyKind::NeedsScreen
    )
}

impl ReplReplyKind {
    /// Decides how the prompt handles the action of a parsed line.
    #[expect(clippy::too_many_lines, reason = "one line for each action")]
    pub(super) fn from_action(action: &Action) -> Self {
        match action {
            Action::Run | Action::ToggleRun => Self::Run,
            Action::Pause => Self::Pause,
            Action::Save(name) => Self::Save(name.clone()),

            Action::NextLine
            | Action::PreviousLine
            | Action::ToRow(_)
            | Action::ToMark(_)
            | Action::Home
            | Action::End
            | Action::GoTo(_)
            | Action::GoToBookmark(_)
            | Action::Undo
            | Action::Redo
            | Action::EndExcursion
            | Action::Branch(_) => Self::TimeTravel,

            Action::Zoom(Some(Pane::Logs | Pane::Cluster)) => Self::Pane(PrintedPane::Status),
            Action::Zoom(Some(Pane::Story)) | Action::Filter(_) => Self::Pane(PrintedPane::Story),
            Action::Zoom(Some(Pane::Inspector))
            | Action::Pick(_)
            | Action::PickNeighbour(_)
            | Action::PickLeader
            | Action::FollowLeader
            | Action::ToggleFields => Self::Pane(PrintedPane::Tab(Tab::Node)),
            Action::ShowTab(tab) => Self::Pane(PrintedPane::Tab(*tab)),
            Action::Ask(DialogKind::Palette("branch ")) => Self::Pane(PrintedPane::Tab(Tab::Branches)),
            Action::ShowNotes(_) => Self::Pane(PrintedPane::Note),
            Action::Help(search) => Self::Pane(PrintedPane::Help(search.clone())),
            Action::Report => Self::Pane(PrintedPane::Json),
            Action::Why
            | Action::WhyOf(_)
            | Action::Grade
            | Action::Compare(_)
            | Action::Possible(_)
            | Action::Ask(
                DialogKind::Palette(_) | DialogKind::Messages | DialogKind::Links | DialogKind::Open,
            ) => Self::Pane(PrintedPane::Window),

            Action::NextTab
            | Action::CycleZoom
            | Action::Ask(
                DialogKind::Filter
                | DialogKind::Partition
                | DialogKind::Save
                | DialogKind::Link { one_way: false },
            ) => Self::Incomplete,
            Action::Ask(_)
            | Action::Learn(_)
            | Action::Open(Opening::Course(_) | Opening::Quiz(..) | Opening::Without(_))
            | Action::Slower
            | Action::Faster
            | Action::SetSpeed(_)
            | Action::SetMotion(_)
            | Action::SetTheme(_)
            | Action::TogglePresenter
            | Action::Scroll(_)
            | Action::Zoom(None) => Self::NeedsScreen,

            Action::Do(_)
            | Action::DoAll(_)
            | Action::EndFaults
            | Action::OnSelected(_)
            | Action::ProposeNext
            | Action::Propose { .. }
            | Action::ToggleWorkload
            | Action::ToggleManual
            | Action::Wait(_)
            | Action::Bookmark(_)
            | Action::TurnNotes(_)
            | Action::GoToSlide(_)
            | Action::AddSlide(_)
            | Action::DeleteSlide
            | Action::Open(_)
            | Action::Reseed(_)
            | Action::Figure2(_)
            | Action::Script(_)
            | Action::Share(_)
            | Action::Lamport { .. }
            | Action::Record { .. }
            | Action::Export(_)
            | Action::Answer(..)
            | Action::Student(_)
            | Action::HandIn
            | Action::Leave(_)
            | Action::Words(_)
            | Action::Back
            | Action::WhyLine(_)
            | Action::WhyChosen
            | Action::EditLogs(_)
            | Action::PossibleHere(_)
            | Action::EditAnswer(_)
            | Action::OnMessage(_)
            | Action::ListOnly(_)
            | Action::FoldMessages
            | Action::MoveSlider(_)
            | Action::MoveLink(_)
            | Action::MoveLogCursor(_)
            | Action::OnLink(_)
            | Action::Confirm
            | Action::Choose(_)
            | Action::Complete
            | Action::Edit(_)
            | Action::Paste(_)
            | Action::MoveIntoGroup(_)
            | Action::NewGroup
            | Action::LinkTo(_)
            | Action::Press(_)
            | Action::Release(_)
            | Action::Drag(_)
            | Action::Wheel(..)
            | Action::Unbound(_)
            | Action::Repaint
            | Action::Resize(_)
            | Action::Suspend => Self::Change,
        }
    }
}
