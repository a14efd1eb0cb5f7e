//! The input for drawing one frame. The terminal, the web page, `:export` and recordings all draw a
//! [`FrameInput`].

use raft_play_files::language::DiskOverrides;
use raft_simulator::playground::{ClientsView, ClusterView, DiskRecords, StateComparisonSide};

use super::slide::ShownSlide;
use super::view::{Tab, View};
use crate::cluster::machine::StateMachineFacts;
use crate::cluster::position::{HistoryPosition, PRESENT};
use crate::cluster::session::RewindableCluster;
use crate::cluster::simulated::LostMessage;
use crate::cluster::story::Story;
use crate::describe::faults::{FaultLabel, label_active_faults};
use crate::describe::why::CauseStep;

/// Everything that one frame shows. If a pane needs more data, add a field here.
#[derive(Clone, Copy)]
pub struct FrameInput<'a> {
    /// The state of the cluster.
    pub cluster: &'a ClusterView,
    /// The known story, oldest line first. It leaves out heartbeats.
    pub story: &'a Story,
    /// The position in time.
    pub history_position: &'a HistoryPosition,
    /// The view settings.
    pub view: &'a View,
    /// The client history, if the clients tab is open.
    pub clients: Option<&'a ClientsView>,
    /// The records of the selected server's disk, if the disk tab is open.
    pub disk: Option<&'a DiskRecords>,
    /// The servers whose disks have custom settings.
    pub(crate) disk_overrides: &'a DiskOverrides,
    /// The latest changes in a custom state machine, and its mistake if one was found.
    pub(crate) machine_facts: &'a StateMachineFacts,
    /// The messages that were lost recently.
    pub(crate) lost_messages: &'a [LostMessage],
    /// True if the run comes from a failed test of the Go lab.
    pub(crate) is_failed_lab_test: bool,
    /// The slide of a lecture. It takes the place of the notes.
    pub(crate) slide: Option<&'a ShownSlide>,
    /// True if the user's work is unsaved, because saving fails.
    pub(crate) is_unsaved: bool,
    /// True if `PgDn` returns to an interrupted lecture.
    pub(crate) resumes_lecture: bool,
}

impl<'a> FrameInput<'a> {
    /// True if the frame has a slide that hides the cluster.
    pub(crate) fn shows_only_text(&self) -> bool {
        self.slide.is_some_and(ShownSlide::is_only_text)
    }

    /// Builds the frame for the session's current moment. The caller adds the state of its activity.
    pub(crate) fn from_session(session: &'a RewindableCluster, view: &'a View) -> Self {
        let clients = if view.tab == Tab::Clients {
            Some(session.clients())
        } else {
            None
        };
        Self {
            history_position: session.history_position(),
            clients,
            disk: session.disk(),
            disk_overrides: session.disk_overrides(),
            machine_facts: session.machine_facts(),
            lost_messages: session.lost(),
            is_failed_lab_test: session.has_failed,
            ..Self::new(session.cluster(), session.story(), view)
        }
    }

    /// Builds the frame for the moment that the user sees. That is the moment of an explained step
    /// if the session previews one, or else the current moment.
    pub(crate) fn from_session_with_preview(session: &'a RewindableCluster, view: &'a View) -> Self {
        let mut frame = Self::from_session(session, view);
        if let Some(moment_preview) = session.moment_preview() {
            frame.cluster = &moment_preview.cluster;
            frame.history_position = &moment_preview.history_position;
            frame.lost_messages = &moment_preview.lost;
            frame.disk_overrides = &moment_preview.disks;
            frame.machine_facts = &moment_preview.machine;
        }
        frame
    }

    /// Creates a frame that shows only a cluster and its story, at the end of the run.
    pub(crate) fn new(cluster: &'a ClusterView, story: &'a Story, view: &'a View) -> Self {
        static NO_DISK_OVERRIDES: DiskOverrides = DiskOverrides::new();
        static NO_FACTS: StateMachineFacts = StateMachineFacts::empty();

        Self {
            cluster,
            story,
            history_position: &PRESENT,
            view,
            clients: None,
            disk: None,
            disk_overrides: &NO_DISK_OVERRIDES,
            machine_facts: &NO_FACTS,
            lost_messages: &[],
            is_failed_lab_test: false,
            slide: None,
            is_unsaved: false,
            resumes_lecture: false,
        }
    }

    /// Returns the two states whose difference shows a mistake of the state machine. Returns `None`
    /// unless the violation's banner is visible.
    pub(crate) fn diverging_machine_states(&self) -> Option<&'a [StateComparisonSide; 2]> {
        let states = self.machine_facts.mismatched_states()?;
        let is_banner_visible = self.visible_violation().is_some();
        if is_banner_visible { Some(states) } else { None }
    }

    /// Returns the selected step of the open chain of causes.
    pub(crate) fn explained_step(&self) -> Option<&'a CauseStep> {
        self.view.chain_of_causes()?.find_step(self.view.explained()?)
    }

    /// Returns the headline for the selected step of a chain of causes, if the step's event alone
    /// would miss the point.
    pub(crate) fn headline_of_explained_step(&self) -> Option<String> {
        let step = self.explained_step()?;
        step.is_headline.then(|| format!("{}.", step.text))
    }

    /// Returns a label for each active fault of a link, a disk or a clock.
    pub(crate) fn active_fault_labels(&self) -> Vec<FaultLabel> {
        label_active_faults(self.cluster, self.disk_overrides)
    }
}
