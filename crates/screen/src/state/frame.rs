//! Everything that a picture needs. The terminal, the page, `:export` and recordings all draw a [`Frame`].

use raft_play_files::__private::language::Disks;
use raft_simulator::__private::Side;

use super::explanation::Arrival;
use super::search::Search;
use super::slide::ShownSlide;
use super::view::{Scene, Tab, View};
use crate::cluster::compare::Compared;
use crate::cluster::machine::MachineFacts;
use crate::cluster::session::{Playable, Session};
use crate::cluster::simulated::LostMessage;
use crate::describe::faults::{Fault, faults};
use crate::describe::why::Explanation;

/// The content of one picture. A new fact that a pane shows is a field here.
#[derive(Clone, Copy)]
pub(crate) struct Frame<'a> {
    /// The cluster, its story and the view. Most panes need nothing else. This is no scene from `saves`.
    pub(crate) scene: Scene<'a>,
    /// The servers whose disks have their own settings.
    pub(crate) disks: &'a Disks,
    /// The last changes of a user's state, and the mistake of the state machine.
    pub(crate) machine: &'a MachineFacts,
    /// The messages that were lost recently.
    pub(crate) lost: &'a [LostMessage],
    /// Both branches of the last comparison. `None` if the frame has only a scene.
    pub(crate) compared: Option<&'a [Compared; 2]>,
    /// True if the run is that of a failed test of the Go lab.
    pub(crate) has_failed: bool,
    /// The slide of a lecture or a lesson. It takes the place of the notes.
    pub(crate) slide: Option<&'a ShownSlide>,
    /// The search in the help or in the list of saves.
    pub(crate) search: Option<&'a Search>,
    /// The steps of Figure 2, if the open explanation is that of a message.
    pub(crate) arrival: Option<&'a Arrival>,
    /// The chain of causes, if the open explanation is that of a row.
    pub(crate) explanation: Option<&'a Explanation>,
    /// True if the user's work is in no save, because saving fails.
    pub(crate) is_unsaved: bool,
    /// True if the prompt for a save shows the earlier name, which typing replaces.
    pub(crate) offers_name: bool,
}

impl<'a> Frame<'a> {
    /// Returns all that a session knows. The application adds the state of its activity and its dialogs.
    pub(crate) fn of<W: Playable>(session: &'a Session<W>, view: &'a View) -> Self {
        let scene = Scene {
            snapshot: session.snapshot(),
            story: session.story(),
            journey: session.journey(),
            view,
            clients: (view.tab == Tab::Clients).then(|| session.clients()),
            disk: session.disk(),
        };
        Self {
            disks: session.own_disks(),
            machine: session.machine_facts(),
            lost: session.lost(),
            compared: Some(session.compared()),
            has_failed: session.has_failed,
            ..Self::plain(scene)
        }
    }

    /// Like [`of`](Self::of), at the moment of an explained step if the session shows one.
    pub(crate) fn shown<W: Playable>(session: &'a Session<W>, view: &'a View) -> Self {
        let mut frame = Self::of(session, view);
        if let Some(glimpse) = session.glimpse() {
            frame.scene.snapshot = &glimpse.snapshot;
            frame.scene.journey = &glimpse.journey;
            frame.lost = &glimpse.lost;
            frame.disks = &glimpse.disks;
            frame.machine = &glimpse.machine;
        }
        frame
    }

    /// Returns a frame that has only a scene.
    pub(crate) fn plain(scene: Scene<'a>) -> Self {
        static NONE: Disks = Disks::new();
        static NO_FACTS: MachineFacts = MachineFacts::none();

        Self {
            scene,
            disks: &NONE,
            machine: &NO_FACTS,
            lost: &[],
            compared: None,
            has_failed: false,
            slide: None,
            search: None,
            arrival: None,
            explanation: None,
            is_unsaved: false,
            offers_name: false,
        }
    }

    /// Returns the two states that show a mistake of the state machine, while its banner is there.
    pub(crate) fn sides(&self) -> Option<&'a [Side; 2]> {
        self.machine.sides().filter(|_| self.scene.violation().is_some())
    }

    /// Returns the faults of links, disks and clocks that are on.
    pub(crate) fn faults(&self) -> Vec<Fault> {
        faults(self.scene.snapshot, self.disks)
    }
}
