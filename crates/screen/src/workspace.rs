//! The state that activities and the handlers of actions work on: the cluster, the view, the files
//! and the toast. Their parameter for it is called `cx`.
//!
//! A method belongs here only if several modules need it. Other code is a function in `app`.

pub(crate) mod autosave;
pub(crate) mod pending;
mod refresh;
pub(crate) mod toast;

use raft_simulator::playground::{Command, MachineVtable, ServerNames};
use ratatui::layout::Rect;

use self::autosave::AutosaveState;
use self::pending::{AppRequest, BackgroundSave, PendingHostOutput, PendingRunReplay};
use self::toast::ToastState;
use crate::cluster::backend::ClusterBackend;
use crate::cluster::session::{RewindableCluster, SessionHistoryRecovery, TimeRunner};
use crate::cluster::values::{highest_x_value_in_logs, parse_x_value};
use crate::input::palette::CommandScope;
use crate::state::action::{Exit, Size};
use crate::state::frame::FrameInput;
use crate::state::view::{Notes, Pace, Selection, View};
use crate::store::files::{OpenedCluster, ScreenFiles};
use crate::store::history::SaveHash;

/// The screen size until the host reports the real one.
const DEFAULT_SIZE: Size = Size {
    width: 80,
    height: 24,
};

/// A cluster, the user's view of it, and its saves.
pub(crate) struct Workspace {
    /// The cluster, with its Story and its history.
    pub(crate) run: RewindableCluster,
    /// The running recovery of an opened save's history. Time stands still until it has finished.
    pub(crate) recovery: Option<Box<SessionHistoryRecovery>>,
    /// The run of a script or a share code, until `App::catch_up` has replayed it.
    pub(crate) pending_run_replay: PendingRunReplay,
    /// The number in the last proposal of `Action::ProposeNext`.
    pub(crate) last_proposed_number: u64,
    /// The name of the typed command that is being executed.
    pub(crate) typed_verb: Option<&'static str>,

    /// The open window, the selection and the display settings.
    pub(crate) view: View,
    pub(crate) toast_state: ToastState,
    pub(crate) size: Size,
    /// True if the host lays out the slides itself. Their text is then never split into screenfuls.
    pub(crate) is_laid_out_by_host: bool,

    pub(crate) files: ScreenFiles,
    pub(crate) autosave: AutosaveState,
    pub(crate) background_save: Option<BackgroundSave>,
    pub(crate) host_output: PendingHostOutput,
}

impl Workspace {
    /// Creates a workspace whose current state counts as saved.
    pub(crate) fn new(run: RewindableCluster, view: View, files: ScreenFiles) -> Self {
        let mut workspace = Self {
            run,
            recovery: None,
            pending_run_replay: PendingRunReplay::default(),
            last_proposed_number: 0,
            typed_verb: None,
            view,
            toast_state: ToastState::default(),
            size: DEFAULT_SIZE,
            is_laid_out_by_host: false,
            files,
            autosave: AutosaveState::default(),
            background_save: None,
            host_output: PendingHostOutput::default(),
        };
        workspace.reset_autosave(None);
        workspace
    }

    /// Pauses time and syncs the nodes' files, because the user may switch the computer off while
    /// time is paused.
    pub(crate) fn pause(&mut self) {
        self.view.pace = Pace::Paused;
        self.run.stay();
        self.run.sync_files();
    }

    /// Returns the number for the next proposal `x=…`. It is higher than all earlier ones.
    pub(crate) fn next_proposal_value(&self) -> u64 {
        // The logs are not enough: a lost write is in no log. The counter of proposals is not enough
        // either, because it is not saved. But a save has the commands.
        let highest_in_commands = self.highest_value_in_commands();
        let highest_in_logs = highest_x_value_in_logs(self.run.cluster());
        highest_in_commands
            .max(self.last_proposed_number)
            .max(highest_in_logs)
            + 1
    }

    /// Returns the highest number that the run's commands have proposed, or 0.
    fn highest_value_in_commands(&self) -> u64 {
        let example_command = self.run.story().machine_vtable().example;

        let mut highest = 0;
        for timed in self.run.commands() {
            let Command::Propose { command, .. } = &timed.command else {
                continue;
            };
            if let Some(value) = parse_x_value(command) {
                highest = highest.max(value);
            } else if *command == example_command(highest + 1) {
                // A custom state machine has numbered example commands instead of `x=…`.
                highest += 1;
            }
        }
        highest
    }

    /// Replaces the current cluster with `opened`, and pauses. The caller must have saved the user's
    /// work. `continued_version` is the automatic save that the new cluster was opened from.
    pub(crate) fn replace_cluster(&mut self, opened: OpenedCluster, continued_version: Option<SaveHash>) {
        let OpenedCluster {
            world, title, notes, ..
        } = opened;
        self.replace_session(world.into());

        self.last_proposed_number = 0;
        self.recovery = None;
        self.autosave.user_named_save = None;
        self.toast_state.opening_count += 1;

        self.view.title = title;
        self.view.notes = Notes::from_steps(notes);
        self.view.permitted = self.files.permitted_command_kinds();
        self.reset_view();

        self.reset_autosave(continued_version);
    }

    /// Starts a session for `world`. It inherits the settings and the files of the current session.
    fn replace_session(&mut self, world: ClusterBackend) {
        // The last story lines of the old session would be lost otherwise.
        self.flush_story_to_journal();

        let mut session = RewindableCluster::new(world);
        if self.toast_state.journal.is_some() {
            session.story_mut().begin_log();
        }

        let previous_session = std::mem::replace(&mut self.run, session);
        self.run.take_over(previous_session);
        self.run.sync_files();
    }

    /// Clears the parts of the view that refer to the previous cluster, and pauses.
    fn reset_view(&mut self) {
        let view = &mut self.view;
        view.selection = Selection::Leader;
        view.last_leader = None;
        view.welcomes = false;

        view.overlay = None;
        view.toast = None;
        view.assignment = None;
        view.course = None;

        view.log_scroll = None;
        view.story_scroll = None;
        view.disk_scroll = None;

        view.pace = Pace::Paused;
        view.violation = self.run.violation();
    }

    /// Returns the vtable of the state machine that the cluster replicates.
    pub(crate) fn machine_vtable(&self) -> &'static MachineVtable {
        self.run.story().machine_vtable()
    }

    /// Returns the names of the servers.
    pub(crate) fn server_names(&self) -> &ServerNames {
        self.run.story().names()
    }

    /// Returns the rectangle that covers the whole screen.
    pub(crate) fn screen_area(&self) -> Rect {
        Rect::new(0, 0, self.size.width, self.size.height)
    }

    /// Returns everything that a typed command can refer to.
    pub(crate) fn command_scope(&self) -> CommandScope<'_> {
        let cluster = self.run.cluster();
        CommandScope {
            names: self.server_names(),
            machine_vtable: self.machine_vtable(),
            cluster,
            selected: self.view.selected(cluster),
            history_position: self.run.history_position(),
            host: self.view.host,
            servers: self.view.servers,
            command_prefix: self.toast_state.command_prefix(),
        }
    }

    /// Returns the frame of the current moment, without the state of the activity.
    pub(crate) fn current_frame(&self) -> FrameInput<'_> {
        FrameInput::from_session(&self.run, &self.view)
    }

    /// Returns true if time runs. Most overlays pause it.
    pub(crate) fn is_time_running(&self) -> bool {
        self.recovery.is_none()
            && !self.view.is_held()
            && self.view.pace != Pace::Paused
            && self.can_time_continue()
    }

    /// True if something can still happen in the cluster, and no task has ended.
    pub(crate) fn can_time_continue(&self) -> bool {
        self.run.is_alive() && !self.is_task_over()
    }

    /// True if the time of the current task is used up.
    pub(crate) fn is_task_over(&self) -> bool {
        self.run.has_reached(self.files.task_end_time())
    }

    /// Returns a runner that stops time at the end of the current task.
    pub(crate) fn time_runner(&mut self) -> TimeRunner<'_> {
        self.run.runner().ending_at(self.files.task_end_time())
    }

    /// Asks the host to exit, without checking for unsaved work.
    pub(crate) fn request_exit(&mut self, exit: Exit) {
        self.host_output.request = Some(AppRequest::Leave(exit));
    }
}
