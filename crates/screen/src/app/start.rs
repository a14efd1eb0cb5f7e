//! Creates an application, with the first cluster that it shows.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::teaching::possible::State;
use raft_play_files::teaching::quiz::Plan;

use super::activity_handlers::refresh;
use super::keys::PendingKeys;
use super::navigator::Navigator;
use super::navigator::opening::find_autosave_hash;
use super::windows::InputHistories;
use super::{App, Start};
use crate::activity::UserActivity;
use crate::activity::free::FreePlay;
use crate::cluster::backend::ClusterBackend;
use crate::cluster::session::RewindableCluster;
use crate::cluster::speed::Speed;
use crate::state::action::Action;
use crate::state::first_steps::FirstSteps;
use crate::state::opening::Opening;
use crate::state::servers::Servers;
use crate::state::view::{Notes, Pace, View};
use crate::store::begin::ClusterDataFolder;
use crate::store::files::{OpenedCluster, ScreenFiles};
use crate::store::history::Slots;
use crate::store::markdown::apply_view_command;
use crate::store::open::{ActivityAfterOpen, OpenError, ResolvedOpenRequest};
use crate::workspace::Workspace;

impl App {
    /// Creates an application that shows `opening`. The notes of `start` are appended to its notes.
    ///
    /// `history` stores the automatic saves. If `data_dir` is given, it holds the servers' files.
    ///
    /// # Errors
    ///
    /// Fails if `opening` or `data_dir` can't be opened.
    pub fn showing(
        opening: Opening,
        mut files: ScreenFiles,
        history: Option<Arc<dyn Slots>>,
        data_dir: Option<ClusterDataFolder>,
        mut start: Start,
    ) -> Result<Self, OpenError> {
        let saved_version = history
            .as_deref()
            .and_then(|slots| find_autosave_hash(&opening, slots));
        let data_folder = data_dir.as_ref().map(|folder| folder.path.clone());

        let resolved = open_first_cluster(opening, &mut files, data_dir)?;
        let ResolvedOpenRequest {
            opened,
            opening,
            activity: purpose,
        } = resolved;
        let OpenedCluster {
            world,
            title,
            mut notes,
            pose,
        } = opened;

        if !start.notes.is_empty() {
            notes.append(&mut start.notes);
            files.replace_notes(&notes);
        }

        let should_run = match &pose {
            Some(pose) => pose.is_running,
            // A scene with notes starts paused, because the notes may ask for a prediction.
            None => notes.is_empty() && !matches!(opening, Opening::Code(_) | Opening::Logs(..)),
        };
        if !should_run {
            start.is_paused = true;
        }

        // Only a new cluster gets the hints for first steps.
        if !matches!(opening, Opening::New(..)) {
            start.first_steps = false;
        }

        start.title = title;
        start.notes = notes;
        let place = start.place.take();
        let mut app = App::new_without_activity(world.into(), files, start);
        app.workspace.autosave.saver.slots = history;
        app.workspace.reset_autosave(saved_version);
        app.navigator
            .begin_activity(&mut app.workspace, opening, pose, purpose, place);

        // The browser has an entry for the first address already.
        app.navigator.pending_navigation = None;
        app.navigator.is_in_data_folder = data_folder.is_some();
        app.navigator.data_folder = data_folder;
        Ok(app)
    }

    /// Writes the servers' files to an empty folder that is deleted later.
    ///
    /// # Errors
    ///
    /// Returns the reason if the files can't be written. The servers then run without files.
    pub fn mirror_to_temporary(&mut self, folder: PathBuf) -> Result<(), String> {
        let Some(world) = self.workspace.run.world_mut().as_simulated() else {
            return Ok(());
        };
        world
            .mirror_to_temporary(folder)
            .map_err(|error| error.to_string())
    }

    /// Creates an application for a cluster that is open already, such as a real one.
    pub fn from_open_cluster(world: ClusterBackend, files: ScreenFiles, start: Start) -> Self {
        let mut app = Self::new_without_activity(world, files, start);
        let cx = &mut app.workspace;
        app.navigator.begin_free_play_or_task(cx, None);
        refresh::update_activity_and_autosave(cx, &mut app.navigator.activity, Some(Duration::ZERO));
        app
    }

    /// Creates an application that shows `world`. The caller must then begin an activity.
    fn new_without_activity(world: ClusterBackend, files: ScreenFiles, start: Start) -> Self {
        let session = RewindableCluster::new(world);

        let servers = if session.is_live() {
            Servers::Live
        } else if session.cluster().is_observed {
            Servers::Recorded
        } else {
            Servers::Simulated
        };

        // The hints for a first cluster are shown as notes, so the notes of a save replace them.
        let (first_steps, notes) = if start.first_steps && start.notes.is_empty() {
            let (first_steps, notes) = FirstSteps::new(session.cluster());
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
            permitted: files.permitted_command_kinds(),
            welcomes: first_steps.is_some(),
            ..View::default()
        };

        let mut free_play = Box::<FreePlay>::default();
        free_play.first_steps = first_steps;
        let mut navigator = Navigator::default();
        navigator.activity = UserActivity::Free(free_play);

        Self {
            workspace: Workspace::new(session, view, files),
            navigator,
            input_histories: InputHistories::new(),
            pending_keys: PendingKeys::default(),
            drag_start: None,
        }
    }

    /// Executes the lines of a script that change the view.
    pub fn apply_view_commands(&mut self, lines: &[String]) {
        for line in lines {
            // A line can name a server that joins during the script, so replay the script first.
            self.catch_up();

            let result = apply_view_command(&mut self.workspace.view, line, self.workspace.run.cluster());
            match result {
                Ok(Action::Report) => {
                    self.workspace
                        .show_error("The screen has skipped `status json`. `raft-play run` prints it");
                }
                Ok(_) => {}
                Err(message) => self.workspace.show_error(message),
            }
        }
    }

    /// Returns the labels of the shown cluster, if it has any.
    pub fn cluster_labels(&self) -> Option<&LogTableLabels> {
        self.workspace.run.story().labels()
    }

    /// Makes the header say that the shown run has failed its test.
    pub fn mark_run_as_failed(&mut self) {
        self.workspace.run.has_failed = true;
    }

    /// Treats the first cluster as the typed logs in `state`, even if its seed or its rules differ.
    pub fn treat_as_typed_logs(&mut self, state: State) {
        let cx = &mut self.workspace;
        self.navigator.begin_activity(
            cx,
            Opening::Logs(state, None),
            None,
            ActivityAfterOpen::Play,
            None,
        );
    }
}

/// Opens the cluster that the application starts with. Only this cluster can have a data folder.
fn open_first_cluster(
    opening: Opening,
    files: &mut ScreenFiles,
    data_dir: Option<ClusterDataFolder>,
) -> Result<ResolvedOpenRequest, OpenError> {
    // The folder may contain a cluster already, which then continues.
    if let (&Opening::New(nodes, seed), Some(folder)) = (&opening, &data_dir) {
        let seed = seed.unwrap_or_else(|| files.store.seed());
        let opened = files.open_or_create_cluster_in_folder(folder.clone(), nodes, seed)?;
        return Ok(ResolvedOpenRequest::for_play(
            opened,
            Opening::New(nodes, Some(seed)),
        ));
    }

    // A quiz without a plan gets its seed from the store.
    let opening = match opening {
        Opening::Quiz(None, count) => {
            Opening::Quiz(Some(Plan::with_latest_generator(files.store.seed())), count)
        }
        opening => opening,
    };

    let mut resolved = files.open_cluster_and_choose_activity(opening)?;
    if let Some(folder) = data_dir {
        resolved.opened.world.move_to_data_folder(folder.path)?;
    }
    Ok(resolved)
}
