//! Decides what the prompt prints for a line.

use crate::state::action::{Action, Question};
use crate::state::intent::PaletteIntent;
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

impl ReplReplyKind {
    /// Decides how the prompt handles a parsed line.
    pub(super) fn from_intent(intent: &PaletteIntent) -> Self {
        match intent {
            PaletteIntent::Action(action) => Self::from_action(action),
            PaletteIntent::Each(_)
            | PaletteIntent::EndFaults
            | PaletteIntent::Open(Opening::New(..) | Opening::Lecture(..))
            | PaletteIntent::Figure2(_)
            | PaletteIntent::Wait(_)
            | PaletteIntent::Seed(_)
            | PaletteIntent::Slide(_)
            | PaletteIntent::Note(_) => Self::Change,
            PaletteIntent::Row(_) => Self::TimeTravel,
            PaletteIntent::Report => Self::Pane(PrintedPane::Json),
            PaletteIntent::Help(search) => Self::Pane(PrintedPane::Help(Some(search.clone()))),
            PaletteIntent::Possible(_) => Self::Pane(PrintedPane::Window),
            // All other openings are parts of the course.
            PaletteIntent::Open(_) => Self::NeedsScreen,
        }
    }

    /// Decides how the prompt handles a line that stands for an action of the full screen.
    fn from_action(action: &Action) -> Self {
        match action {
            Action::Run | Action::ToggleRun => Self::Run,
            Action::Pause => Self::Pause,
            Action::Save(name) => Self::Save(name.clone()),

            Action::NextLine
            | Action::PreviousLine
            | Action::ToMark(_)
            | Action::Home
            | Action::End
            | Action::GoTo(_)
            | Action::GoToBookmark(_)
            | Action::Undo
            | Action::Redo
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
            Action::Ask(Question::Palette("branch ")) => Self::Pane(PrintedPane::Tab(Tab::Branches)),
            Action::ShowNotes(_) => Self::Pane(PrintedPane::Note),
            Action::Help => Self::Pane(PrintedPane::Help(None)),
            Action::Why
            | Action::WhyOf(_)
            | Action::Grade
            | Action::Compare(_)
            | Action::Possible(_)
            | Action::Ask(Question::Palette(_) | Question::Messages | Question::Links | Question::Open) => {
                Self::Pane(PrintedPane::Window)
            }

            Action::NextTab
            | Action::CycleZoom
            | Action::Ask(
                Question::Filter | Question::Partition | Question::Save | Question::Link { one_way: false },
            ) => Self::Incomplete,
            Action::Ask(_)
            | Action::Learn(_)
            | Action::Slower
            | Action::Faster
            | Action::SetSpeed(_)
            | Action::SetMotion(_)
            | Action::SetTheme(_)
            | Action::TogglePresenter
            | Action::Scroll(_)
            | Action::Zoom(None) => Self::NeedsScreen,

            _ => Self::Change,
        }
    }
}
