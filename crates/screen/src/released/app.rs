//! The released ways to create an application, and to open something in it.

use raft_play_files::lecture::Lecture;
use raft_play_files::possible::State;

use super::adapter::Adapter;
use super::library::Library;
use super::owner::Owner;
use crate::app::exports::take_export;
use crate::app::travel::visit;
use crate::app::{App, Start};
use crate::cluster::session::Playable;
use crate::state::opening::Opening;

impl<W: Playable> App<W> {
    /// Creates an application that shows this world.
    #[deprecated = "use `showing`"]
    pub fn new(world: W, library: Box<dyn Library<W>>, start: Start) -> Self {
        Self::playing(world, Owner::of_adapter(Adapter(library)), start)
    }

    /// The web crates of the releases call this. It is no API.
    #[doc(hidden)]
    #[deprecated = "use `__private::visit`"]
    pub fn __private_visit(&mut self, line: usize) {
        visit(self, line);
    }

    /// The web crates of the releases call this. It is no API.
    #[doc(hidden)]
    #[deprecated = "use `__private::take_export`"]
    pub fn __private_take_export(&mut self) -> Option<String> {
        take_export(self)
    }

    /// Begins a lecture in presenter mode, at a note of a scene. Both are numbers from 1.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a scene can't be opened, or if there is no such note.
    #[deprecated = "use `open`"]
    pub fn begin_lecture(&mut self, lecture: Lecture, from: (usize, usize)) -> Result<(), String> {
        self.replace(|files| files.find_lecture(lecture, from), None)
    }

    /// Begins the course at a chapter and a step, both from 1. `None` continues from the stored progress.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such step.
    #[deprecated = "use `open`"]
    pub fn begin_course(&mut self, place: Option<(usize, usize)>) -> Result<(), String> {
        self.open(Opening::Course(
            place.map(|(chapter, step)| format!("{chapter}.{step}")),
        ))
    }

    /// Begins a quiz with this number of questions. Without a seed, it takes that of the cluster.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the number is 0.
    #[deprecated = "use `open`"]
    pub fn begin_quiz(&mut self, seed: Option<u64>, count: usize) -> Result<(), String> {
        let seed = seed.unwrap_or(self.scene().snapshot.seed);
        self.open(Opening::Quiz(
            Some(raft_play_files::quiz::Plan::first(seed)),
            count,
        ))
    }

    /// Opens a cluster with these logs, and says whether it is possible.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if no single server can have its log.
    #[deprecated = "use `open`"]
    pub fn begin_logs(&mut self, state: &State) -> Result<(), String> {
        self.open(Opening::Logs(state.clone(), None))
    }
}
