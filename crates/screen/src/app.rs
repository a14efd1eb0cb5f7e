//! The application state and its update function.
//!
//! [`App`] combines a session (the cluster) with a view (what the user has chosen to see). A host
//! drives it with [`App::press_key`], [`App::update`] and [`App::tick`]. The same world, keys,
//! actions and ticks always produce the same frames. Files are accessed only through the traits in
//! `store::files`. `App` never accesses the terminal.

mod activity_handlers;
mod activity_info;
mod dispatch;
mod guards;
mod handlers;
pub(crate) mod handout;
pub(crate) mod host_functions;
mod host_methods;
mod key_bar;
mod keys;
mod layout;
pub(crate) mod line_runner;
mod navigator;
mod pointer;
pub(crate) mod repl;
pub(crate) mod start;
mod windows;

use raft_play_files::lesson::Step as Note;

pub(crate) use self::activity_info::ActivityInfo;
pub use self::navigator::Navigation;
use self::navigator::Navigator;
use self::pointer::MousePressTarget;
use crate::activity::UserActivity;
use crate::activity::free::FreePlay;
pub use crate::activity::playback::NextTurn;
use crate::app::handlers::exports;
use crate::app::handlers::saving;
use crate::cluster::progress::Watcher;
use crate::cluster::session::{Playable, Session};
use crate::cluster::simulated::LostMessage;
use crate::cluster::speed::Speed;
use crate::cluster::story::Step;
use crate::draw::draw_frame;
use crate::export::screenshot;
use crate::input::keymap;
use crate::input::keymap::KeyHint;
use crate::state::action::Exit;
use crate::state::first_steps::FirstSteps;
use crate::state::frame::FrameInput;
use crate::state::overlay::Mode;
use crate::state::servers::Servers;
use crate::state::view::{Host, Motion, Notes, OpenRow, Pace, PaneInput, View};
pub use crate::store::files::Repeat;
use crate::store::files::ScreenFilesOwner;
use crate::workspace::Workspace;
pub use crate::workspace::pending::AppRequest;

/// The application: a cluster, the user's view of it, and the saves.
pub struct App<W: Playable> {
    pub(crate) workspace: Workspace<W>,
    pub(crate) navigator: Navigator,
    pub(crate) windows: windows::WindowStates,

    pending_keys: keys::PendingKeys,
    /// The start of a drag, while the mouse button is down.
    drag_start: Option<MousePressTarget>,
}

/// Start options.
#[derive(Clone, Debug, Default)]
pub struct Start {
    /// True if time is paused at the start.
    pub is_paused: bool,
    /// The speed. `None` selects it automatically.
    pub speed: Option<Speed>,
    /// The program that shows the screen.
    pub host: Host,
    /// The title of the save that was opened.
    pub title: Option<String>,
    /// The notes of the save.
    pub notes: Vec<Note>,
    /// True if the user gets hints for a first cluster. The notes of a save replace them.
    pub first_steps: bool,
    /// The colour theme.
    pub theme: crate::state::view::ThemeName,
    /// True if only ASCII characters can be drawn.
    pub ascii: bool,
    /// How messages are animated.
    pub motion: Motion,
}

impl<W: Playable> App<W> {
    /// Creates an application that shows `world`. The caller must then begin an activity.
    fn new_without_activity(world: W, files: ScreenFilesOwner<W>, start: Start) -> Self {
        let mut session = Session::new(world);
        session.end_at(files.get().task_end_time());

        let servers = if session.is_live() {
            Servers::Live
        } else if session.snapshot().is_observed {
            Servers::Recorded
        } else {
            Servers::Simulated
        };

        // The hints for a first cluster are shown as notes, so the notes of a save replace them.
        let (first_steps, notes) = if start.first_steps && start.notes.is_empty() {
            let (first_steps, notes) = FirstSteps::new(session.snapshot());
            (Some(first_steps), notes)
        } else {
            (None, Notes::from_steps(start.notes))
        };

        let pace = if start.is_paused {
            Pace::Paused
        } else {
            Pace::Running
        };
        let view = View {
            pace,
            speed: start.speed.unwrap_or(Speed::Auto),
            notes,
            host: start.host,
            title: start.title,
            theme: start.theme,
            ascii: start.ascii,
            motion: start.motion,
            violation: session.violation(),
            servers,
            permitted: files.get().permitted_command_kinds(),
            welcomes: first_steps.is_some(),
            ..View::default()
        };

        let mut free_play = Box::<FreePlay>::default();
        free_play.first_steps = first_steps;

        Self {
            workspace: Workspace::new(session, view, files),
            navigator: Navigator::new(UserActivity::Free(free_play)),
            windows: windows::WindowStates::default(),
            pending_keys: keys::PendingKeys::default(),
            drag_start: None,
        }
    }

    /// Returns the cluster, its story and the view.
    pub fn scene(&self) -> PaneInput<'_> {
        self.workspace.pane_input()
    }

    /// Collects all the state that is needed to draw a frame.
    pub(crate) fn frame_input(&self) -> FrameInput<'_> {
        let overlay = self.workspace.view.overlay.as_ref();
        FrameInput {
            slide: self.navigator.activity.shown_slide(&self.workspace.view),
            search: self.windows.active_search(&self.workspace),
            arrival_preview: self
                .workspace
                .overlay_details
                .arrival_preview_for_overlay(overlay),
            explanation: self.windows.shown_explanation(&self.workspace),
            is_unsaved: self.unsaved().is_some(),
            offers_previous_name: self.windows.save_dialog.offers_name(overlay),
            scene_to_overwrite: self.workspace.overlay_details.scene_to_overwrite(overlay),
            resumes_lecture: self
                .navigator
                .activity
                .resumes_lecture(&self.workspace.view, Step::Forward),
            ..FrameInput::from_session_with_preview(&self.workspace.session, &self.workspace.view)
        }
    }

    /// Returns the most recently lost messages, oldest first.
    pub fn lost(&self) -> &[LostMessage] {
        self.workspace.session.lost()
    }

    /// Returns true if the notes are the hints for a user's first cluster.
    pub fn has_first_steps(&self) -> bool {
        self.navigator.activity.has_first_steps()
    }

    /// Returns what `PgDn` does next. `None` if no lecture runs.
    pub fn next_turn(&self) -> Option<NextTurn> {
        self.navigator
            .activity
            .next_page_down_effect(&self.workspace.view)
    }

    /// Returns true while a note of the lecture is being played.
    pub fn is_playing_note(&self) -> bool {
        self.navigator.activity.is_playing_note()
    }

    /// Returns the saves that can be opened.
    pub fn saves(&self) -> Vec<OpenRow> {
        saving::list_saves(&self.workspace)
    }

    /// Returns the current key mode.
    pub fn mode(&self) -> Mode {
        self.workspace.view.mode()
    }

    /// Returns true if a request to the host is pending.
    pub fn has_request(&self) -> bool {
        self.workspace.host_output.request.is_some()
    }

    /// Takes the pending request to the host.
    pub fn take_request(&mut self) -> Option<AppRequest> {
        self.workspace.host_output.request.take()
    }

    /// Returns the most recent share code. Terminals without a clipboard print it on exit.
    pub fn shared(&self) -> Option<&str> {
        self.workspace.host_output.share_code.as_deref()
    }

    /// Sets the watcher that receives the progress of long operations, and can cancel them.
    pub fn watch(&mut self, watcher: Watcher) {
        self.workspace.files.get_mut().set_watcher(&watcher);
        self.workspace.session.watch(watcher);
    }

    /// Returns the key bindings of the main screen, as the help lists them.
    pub fn keys(&self) -> Vec<KeyHint> {
        keymap::list_main_screen_keys(self.workspace.view.servers, self.workspace.machine_vtable())
    }

    /// Starts the journal of events and messages to the user, see
    /// [`drain_journal`](Self::drain_journal).
    pub fn keep_journal(&mut self) {
        self.workspace.toast_state.journal = Some(Vec::new());
        self.workspace.session.keep_journal();
    }

    /// Returns the journal lines since the last call. Empty if no journal is kept.
    pub fn drain_journal(&mut self) -> Vec<String> {
        self.workspace.flush_story_to_journal();

        match &mut self.workspace.toast_state.journal {
            Some(journal) => std::mem::take(journal),
            None => Vec::new(),
        }
    }

    /// Shows an error that did not come from the cluster, and stops keeping the journal.
    pub fn warn(&mut self, message: &str) {
        self.workspace.toast_state.journal = None;
        self.workspace.show_error(message);
    }

    /// Draws a frame. `help` lists all keys. The keys for the key bar are computed here.
    pub fn draw(&self, help: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
        let key_bar = self.key_bar_hints(frame.area().width);
        draw_frame(
            &self.frame_input(),
            &self.windows.help_rows(&self.workspace, help),
            &key_bar,
            frame,
        );
    }

    /// Writes a picture of the current screen to a file.
    fn export_screenshot(&mut self, file: &str) {
        // The header of presenter mode would show the Enter key that confirmed this command.
        self.workspace.view.last_key = None;
        let svg = screenshot::render_to_svg(self.workspace.size, self.workspace.view.theme, |canvas| {
            self.draw(&self.keys(), canvas);
        });
        exports::write_screenshot(&mut self.workspace, file, &svg);
    }
}

#[cfg(test)]
mod tests;
