//! Deprecated methods that create an [`App`], or open something in it.

use raft_play_files::lecture::Lecture;
use raft_play_files::possible::State;

use super::adapter::LibraryAdapter;
use super::library::Library;
use super::owner::ScreenFilesOwner;
use crate::app::host_calls::{take_export, visit};
use crate::app::{App, Start};
use crate::cluster::session::Playable;
use crate::state::opening::Opening;

impl<W: Playable> App<W> {
    /// Creates an application that shows this world.
    #[deprecated = "use `showing`"]
    pub fn new(world: W, library: Box<dyn Library<W>>, start: Start) -> Self {
        let files = ScreenFilesOwner::from_adapter(LibraryAdapter { library });
        Self::from_open_cluster(world, files, start)
    }

    /// Forwards to `__private::visit`. Not public API: only released web crates call it.
    #[doc(hidden)]
    #[deprecated = "use `__private::visit`"]
    pub fn __private_visit(&mut self, line: usize) {
        visit(self, line);
    }

    /// Forwards to `__private::take_export`. Not public API: only released web crates call it.
    #[doc(hidden)]
    #[deprecated = "use `__private::take_export`"]
    pub fn __private_take_export(&mut self) -> Option<String> {
        take_export(self)
    }

    /// Begins a lecture in presenter mode, at the given scene and note. Both count from 1.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a scene can't be opened, or if there is no such note.
    #[deprecated = "use `open`"]
    pub fn begin_lecture(&mut self, lecture: Lecture, scene_and_note: (usize, usize)) -> Result<(), String> {
        self.navigator.replace_cluster(
            &mut self.workspace,
            |files| files.open_scene_list_as_lecture(lecture, scene_and_note),
            None,
        )
    }

    /// Begins the course at a chapter and a step, both from 1. `None` continues from the stored progress.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such step.
    #[deprecated = "use `open`"]
    pub fn begin_course(&mut self, chapter_and_step: Option<(usize, usize)>) -> Result<(), String> {
        let step_address = chapter_and_step.map(|(chapter, step)| format!("{chapter}.{step}"));
        self.open(Opening::Course(step_address))
    }

    /// Begins a quiz with this number of questions. The default seed is the cluster's seed.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the number is 0.
    #[deprecated = "use `open`"]
    pub fn begin_quiz(&mut self, seed: Option<u64>, question_count: usize) -> Result<(), String> {
        let seed = seed.unwrap_or(self.scene().snapshot.seed);
        let plan = raft_play_files::quiz::Plan::first(seed);
        self.open(Opening::Quiz(Some(plan), question_count))
    }

    /// Opens a cluster with these logs, and shows whether Raft can reach that state.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a log is invalid even for a single server.
    #[deprecated = "use `open`"]
    pub fn begin_logs(&mut self, state: &State) -> Result<(), String> {
        self.open(Opening::Logs(state.clone(), None))
    }
}
