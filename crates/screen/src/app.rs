//! The application state and its update function.
//!
//! [`App`] combines a session (the cluster) with a view (what the user has chosen to see). A host
//! drives it with [`App::press_key`], [`App::update`] and [`App::tick`]. The same world, keys,
//! actions and ticks always produce the same frames. Files are accessed only through the traits in
//! `store::files`. `App` never accesses the terminal.

mod activity_info;
mod autosave;
mod commands;
mod course;
pub(crate) mod exports;
pub(crate) mod handout;
mod homework;
mod key_bar;
mod keys;
mod lecture;
pub(crate) mod line_runner;
mod links;
mod log_cursor;
mod messages;
mod open_dialog;
mod opening;
mod overlay;
mod panes;
mod pointer;
mod possible;
mod recovery;
pub(crate) mod repl;
mod replay;
mod reseed;
mod save_dialog;
mod saving;
pub(crate) mod search;
pub(crate) mod slides;
pub(crate) mod start;
mod time;
pub(crate) mod travel;
mod update;
mod why;
mod windows;

use raft_play_files::lesson::Step as Note;
use raft_simulator::__private::{MachineVtable, ServerNames};
use ratatui::layout::Rect;

pub(crate) use self::activity_info::ActivityInfo;
pub use self::opening::Navigation;
use self::pointer::MousePressTarget;
use crate::activity::UserActivity;
use crate::activity::autosave::AutosaveState;
use crate::activity::context::{self, ToastState};
use crate::activity::free::FreePlay;
use crate::activity::notes::notes_from_steps;
pub use crate::activity::playback::NextTurn;
use crate::cluster::progress::Watcher;
use crate::cluster::session::{Playable, Session, SessionHistoryRecovery};
use crate::cluster::simulated::LostMessage;
use crate::cluster::speed::Speed;
use crate::cluster::story::Step;
use crate::describe::request;
use crate::draw::draw_frame;
use crate::input::keymap;
use crate::input::keymap::KeyHint;
use crate::input::palette::CommandScope;
use crate::state::action::{Exit, Size};
use crate::state::first_steps::FirstSteps;
use crate::state::frame::FrameInput;
use crate::state::overlay::Mode;
use crate::state::servers::Servers;
use crate::state::view::{Host, Motion, OpenRow, Pace, PaneInput, View};
pub use crate::store::files::Repeat;
use crate::store::files::ScreenFilesOwner;

/// The screen size until the host reports the real one.
const DEFAULT_SIZE: Size = Size {
    width: 80,
    height: 24,
};

/// The application: a cluster, the user's view of it, and the saves.
pub struct App<W: Playable> {
    /// The cluster, with its Story and its history.
    session: Session<W>,
    /// The running recovery of an opened save's history. Time stands still until it has finished.
    recovery: Option<Box<SessionHistoryRecovery<W>>>,
    /// The run of a script or a share code, until [`App::catch_up`] has replayed it.
    pending_run_replay: replay::PendingRunReplay,
    /// The number in the last proposal of `Action::ProposeNext`.
    last_proposed_number: u64,

    activity: UserActivity,
    navigation_history: opening::NavigationHistory,

    /// The open window, the selection and the display settings.
    view: View,
    windows: windows::WindowStates,
    toast_state: ToastState,
    size: Size,
    /// True if the host lays out the slides itself. Their text is then never split into screenfuls.
    is_laid_out_by_host: bool,

    pending_keys: keys::PendingKeys,
    /// The start of a drag, while the mouse button is down.
    drag_start: Option<MousePressTarget>,
    /// The name of the typed command that is being executed.
    typed_verb: Option<&'static str>,

    files: ScreenFilesOwner<W>,
    autosave: AutosaveState,
    background_save: Option<saving::BackgroundSave>,
    host_output: PendingHostOutput,
}

/// Results of actions that wait until the host asks for them.
#[derive(Default)]
struct PendingHostOutput {
    request: Option<AppRequest>,
    /// The most recent share code.
    share_code: Option<String>,
    /// The file name of the latest screenshot, until the web page has taken it.
    exported_file: Option<String>,
}

/// A request to the host of the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppRequest {
    /// Exit the program.
    Leave(Exit),
    /// Suspend the program until the shell resumes it.
    Suspend,
    /// Repaint the whole screen.
    Repaint,
    /// Copy this text to the clipboard.
    Copy(String),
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
            (None, notes_from_steps(start.notes))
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

        let mut app = Self {
            session,
            recovery: None,
            pending_run_replay: replay::PendingRunReplay::default(),
            last_proposed_number: 0,
            activity: UserActivity::Free(free_play),
            navigation_history: opening::NavigationHistory::default(),
            view,
            windows: windows::WindowStates::default(),
            toast_state: ToastState::default(),
            size: DEFAULT_SIZE,
            is_laid_out_by_host: false,
            pending_keys: keys::PendingKeys::default(),
            drag_start: None,
            typed_verb: None,
            files,
            autosave: AutosaveState::default(),
            background_save: None,
            host_output: PendingHostOutput::default(),
        };
        app.activity_context().reset_autosave(None);
        app
    }

    /// Borrows the current activity together with the context that it operates on.
    fn activity_and_context(&mut self) -> (&mut UserActivity, context::ActivityContext<'_, W>) {
        let cx = context::ActivityContext {
            session: &mut self.session,
            view: &mut self.view,
            files: self.files.get_mut(),
            toast_state: &mut self.toast_state,
            autosave: &mut self.autosave,
            recovery: &mut self.recovery,
            last_proposed_value: &mut self.last_proposed_number,
        };
        (&mut self.activity, cx)
    }

    /// Borrows the session, the view, the files and the other state that an activity operates on.
    fn activity_context(&mut self) -> context::ActivityContext<'_, W> {
        self.activity_and_context().1
    }

    /// Lets the activity and the automatic saves react to changes in the cluster.
    ///
    /// Must be called after each action with `None`, and after each tick with its wall time.
    fn update_activity_and_autosave(&mut self, elapsed: Option<std::time::Duration>) {
        // Report a background save that has finished in the meantime, without blocking.
        self.wait_for_background_save(std::time::Duration::ZERO);

        let (activity, mut cx) = self.activity_and_context();
        activity.update(&mut cx, elapsed);
        cx.autosave_if_due(elapsed.unwrap_or_default());
    }

    /// Updates the parts of the view that are derived from the cluster, such as the followed
    /// leader, the server that `r` restarts, and the latest requests.
    fn refresh_view(&mut self) {
        self.view.last_leader = self.view.followed_leader(self.session.snapshot());
        self.view.stopped_last = self.find_server_to_restart();
        self.close_outdated_explanation();
        self.view.requests = match self.session.moment_preview() {
            Some(moment_preview) => moment_preview.requests.clone(),
            None => self.session.latest_client_requests(request::SHOWN_REQUEST_COUNT),
        };

        // Once the welcome has ended, it never comes back.
        if !self.has_first_steps() || !self.session.commands().is_empty() {
            self.view.welcomes = false;
        }

        self.activity.observe_cluster(self.session.snapshot());
        self.drop_outdated_toast();
    }

    /// Returns the cluster, its story and the view.
    pub fn scene(&self) -> PaneInput<'_> {
        FrameInput::from_session(&self.session, &self.view).pane_input
    }

    /// Collects all the state that is needed to draw a frame.
    pub(crate) fn frame_input(&self) -> FrameInput<'_> {
        let overlay = self.view.overlay.as_ref();
        FrameInput {
            slide: self.shown_slide(),
            search: self.active_search(),
            arrival_preview: self.windows.why.arrival_preview_for_overlay(overlay),
            explanation: self.windows.why.explanation_for_overlay(overlay),
            is_unsaved: self.unsaved().is_some(),
            offers_previous_name: self.windows.save_dialog.offers_name(overlay),
            scene_to_overwrite: self.windows.save_dialog.scene_to_overwrite(overlay),
            resumes_lecture: self.activity.resumes_lecture(&self.view, Step::Forward),
            ..FrameInput::from_session_with_preview(&self.session, &self.view)
        }
    }

    /// Returns the most recently lost messages, oldest first.
    pub fn lost(&self) -> &[LostMessage] {
        self.session.lost()
    }

    /// Returns true if the notes are the hints for a user's first cluster.
    pub fn has_first_steps(&self) -> bool {
        matches!(&self.activity, UserActivity::Free(free) if free.first_steps.is_some())
    }

    /// Returns what `PgDn` does next. `None` if no lecture runs.
    pub fn next_turn(&self) -> Option<NextTurn> {
        self.activity.next_page_down_effect(&self.view)
    }

    /// Returns true while a note of the lecture is being played.
    pub fn is_playing_note(&self) -> bool {
        self.activity.is_playing_note()
    }

    /// Returns the saves that can be opened.
    pub fn saves(&self) -> Vec<OpenRow> {
        self.list_saves()
    }

    /// Returns the current key mode.
    pub fn mode(&self) -> Mode {
        self.view.mode()
    }

    /// Returns true if a request to the host is pending.
    pub fn has_request(&self) -> bool {
        self.host_output.request.is_some()
    }

    /// Takes the pending request to the host.
    pub fn take_request(&mut self) -> Option<AppRequest> {
        self.host_output.request.take()
    }

    /// Returns the most recent share code. Terminals without a clipboard print it on exit.
    pub fn shared(&self) -> Option<&str> {
        self.host_output.share_code.as_deref()
    }

    /// Sets the watcher that receives the progress of long operations, and can cancel them.
    pub fn watch(&mut self, watcher: Watcher) {
        self.files.get_mut().set_watcher(&watcher);
        self.session.watch(watcher);
    }

    /// Returns the vtable of the state machine that the cluster replicates.
    fn machine_vtable(&self) -> &'static MachineVtable {
        self.session.story().machine_vtable()
    }

    /// Returns the names of the servers.
    fn server_names(&self) -> &ServerNames {
        self.session.story().names()
    }

    /// Returns the rectangle that covers the whole screen.
    fn screen_area(&self) -> Rect {
        Rect::new(0, 0, self.size.width, self.size.height)
    }

    /// Returns everything that a typed command can refer to.
    pub(crate) fn command_scope(&self) -> CommandScope<'_> {
        let cluster = self.session.snapshot();
        CommandScope {
            names: self.server_names(),
            machine_vtable: self.machine_vtable(),
            cluster,
            selected: self.view.selected(cluster),
            journey: self.session.journey(),
            host: self.view.host,
            servers: self.view.servers,
            keeps_text_of_writes: false,
            command_prefix: self.toast_state.command_prefix(),
        }
    }

    /// Returns the key bindings of the main screen, as the help lists them.
    pub fn keys(&self) -> Vec<KeyHint> {
        keymap::list_main_screen_keys(self.view.servers, self.machine_vtable())
    }

    /// Starts the journal of events and messages to the user, see
    /// [`drain_journal`](Self::drain_journal).
    pub fn keep_journal(&mut self) {
        self.toast_state.journal = Some(Vec::new());
        self.session.keep_journal();
    }

    /// Returns the journal lines since the last call. Empty if no journal is kept.
    pub fn drain_journal(&mut self) -> Vec<String> {
        self.activity_context().flush_story_to_journal();

        match &mut self.toast_state.journal {
            Some(journal) => std::mem::take(journal),
            None => Vec::new(),
        }
    }

    /// Shows an error that did not come from the cluster, and stops keeping the journal.
    pub fn warn(&mut self, message: &str) {
        self.toast_state.journal = None;
        self.show_error(message);
    }

    fn show_notice(&mut self, text: impl Into<String>) {
        self.activity_context().show_notice(text);
    }

    /// Shows a notice that names keys. Hosts with buttons show `for_buttons` instead.
    fn show_notice_with_keys(&mut self, text: impl Into<String>, for_buttons: impl Into<String>) {
        self.activity_context().show_notice_with_keys(text, for_buttons);
    }

    fn show_error(&mut self, text: impl Into<String>) {
        self.activity_context().show_error(text);
    }

    /// Draws a frame. `help` lists all keys. The keys for the key bar are computed here.
    pub fn draw(&self, help: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
        let key_bar = self.key_bar_hints(frame.area().width);
        draw_frame(&self.frame_input(), &self.help_rows(help), &key_bar, frame);
    }
}

#[cfg(test)]
mod tests;
