//! The application. [`App`] routes input to its workspace and its navigator, and builds frames from them.
//!
//! A host drives it with [`App::press_key`], [`App::update`] and [`App::tick`]. The same world,
//! keys, actions and ticks always produce the same frames. Files are accessed only through the
//! traits in `store::files`. `App` never accesses the terminal.

mod activity_handlers;
mod activity_info;
mod dispatch;
mod frames;
mod guards;
mod handlers;
pub mod handout;
pub mod host_calls;
mod keys;
mod layout;
mod lifecycle;
pub mod line_runner;
mod navigator;
mod pointer;
pub mod repl;
pub mod start;
pub(crate) mod windows;

use raft_play_files::lesson::SceneNote;
use raft_simulator::playground::ClusterView;

pub(crate) use self::activity_info::ActivityInfo;
use self::handlers::saving;
use self::keys::PendingKeys;
use self::navigator::Navigator;
pub use self::navigator::{Navigation, ScreenToResume};
use self::pointer::MousePressTarget;
use self::windows::InputHistories;
pub use crate::activity::place::ActivityPlace;
pub use crate::activity::playback::NextTurn;
use crate::cluster::progress::Watcher;
use crate::cluster::speed::Speed;
use crate::input::keymap::{self, KeyHint};
use crate::state::overlay::Mode;
use crate::state::view::{Host, Motion, OpenRow};
pub use crate::store::files::Repeat;
use crate::workspace::Workspace;
pub use crate::workspace::pending::AppRequest;

/// The application: a cluster, the user's view of it, and the saves.
pub struct App {
    pub(crate) workspace: Workspace,
    pub(crate) navigator: Navigator,
    input_histories: InputHistories,

    pending_keys: PendingKeys,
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
    pub notes: Vec<SceneNote>,
    /// True if the user gets hints for a first cluster. The notes of a save replace them.
    pub first_steps: bool,
    /// The colour theme.
    pub theme: crate::state::view::ThemeName,
    /// True if only ASCII characters can be drawn.
    pub ascii: bool,
    /// How messages are animated.
    pub motion: Motion,
    /// The place at which a lecture, the course or a quiz continues.
    pub place: Option<ActivityPlace>,
}

impl App {
    /// Returns the cluster at the current moment. While a step is explained, the frame shows an earlier one.
    pub fn cluster(&self) -> &ClusterView {
        self.workspace.run.cluster()
    }

    /// Returns true if the notes are the hints for a user's first cluster.
    pub fn has_first_steps(&self) -> bool {
        self.navigator.activity.has_first_steps()
    }

    /// Returns what `PgDn` does next. `None` if no lecture runs.
    pub fn next_turn(&self) -> Option<NextTurn> {
        let activity = &self.navigator.activity;
        activity.next_page_down_effect(&self.workspace.view)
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
        self.workspace.files.set_watcher(&watcher);
        self.workspace.run.watch(watcher);
    }

    /// Returns the key bindings of the main screen, as the help lists them.
    pub fn keys(&self) -> Vec<KeyHint> {
        keymap::list_main_screen_keys(self.workspace.view.servers, self.workspace.machine_vtable())
    }

    /// Starts the journal of events and messages to the user, see
    /// [`drain_journal`](Self::drain_journal).
    pub fn keep_journal(&mut self) {
        self.workspace.toast_state.journal = Some(Vec::new());
        self.workspace.run.story_mut().begin_log();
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

    /// Returns why the automatic save has failed, or `None` if no work is at risk.
    pub fn unsaved(&self) -> Option<&str> {
        let saver = &self.workspace.autosave.saver;
        let work_done = self.workspace.run.user_action_count();

        // Work is settled if the user has saved it by hand, or has agreed to drop it.
        let is_settled = saver.settled_work == Some(work_done);
        if work_done == 0 || is_settled {
            return None;
        }
        saver.failure.as_deref()
    }
}

#[cfg(test)]
mod tests;
