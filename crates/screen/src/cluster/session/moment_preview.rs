//! A preview of another moment of the run, which the screen shows beside an explanation.
//!
//! The session stays where it is. So saves, the data folder, tasks and notes never see that moment.

use raft_play_files::language::DiskOverrides;
use raft_simulator::explain::StoryEvent;
use raft_simulator::playground::{ClientBar, ClusterView, Rewind as _};

use super::RewindableCluster;
use crate::cluster::backend::ClusterBackend;
use crate::cluster::machine::StateMachineFacts;
use crate::cluster::position::{HistoryPosition, Past};
use crate::cluster::simulated::LostMessage;

/// The cluster at a line of the story.
pub(crate) struct MomentPreview {
    pub(crate) cluster: ClusterView,
    /// Its cursor is that line.
    pub(crate) history_position: HistoryPosition,
    pub(crate) disks: DiskOverrides,
    pub(crate) machine: StateMachineFacts,
    pub(crate) requests: Vec<ClientBar>,
    pub(crate) lost: Vec<LostMessage>,
}

/// Runs `work` on a scratch world that can return to any checkpoint of `world`. `world` ends up
/// unchanged. Returns `None` if there is no spare world and no checkpoint can be taken.
pub(super) fn with_scratch_world<T>(
    world: &mut ClusterBackend,
    work: impl FnOnce(&mut ClusterBackend) -> T,
) -> Option<T> {
    // Prefer a spare world. Returning to a checkpoint restores each state machine from a snapshot,
    // which a user's faulty state machine may not survive.
    if let Some(mut spare) = world.create_spare() {
        return Some(work(&mut spare));
    }

    // A student's programs and real servers have no spare. Use the world itself, and restore it.
    let checkpoint = world.checkpoint()?;
    let result = work(world);
    world.return_to(&checkpoint);
    Some(result)
}

impl RewindableCluster {
    /// Returns the moment that the screen shows instead of the current one, if there is a preview.
    pub(crate) fn moment_preview(&self) -> Option<&MomentPreview> {
        self.moment_preview.as_deref()
    }

    /// Previews the cluster at a line of the story, with up to `request_count` client requests.
    /// Returns false if that moment is no longer stored.
    pub(crate) fn begin_moment_preview(&mut self, line: usize, request_count: usize) -> bool {
        self.end_moment_preview();

        let lines_before_session = self.time_travel.lines_before_session;
        let line_number = lines_before_session + self.story.history().line_number_in_run(line);
        // A line about a deletion describes entries that are gone afterwards, so stop just before
        // it.
        let stops_short = matches!(self.story.line_facts(line).event, StoryEvent::Deleted(_));

        with_scratch_world(&mut self.world, |world| {
            let has_arrived = self
                .timeline
                .replay_world_to_record(world, line_number, stops_short);
            if !has_arrived {
                return;
            }

            // Locate the previewed moment in the story and on the timeline.
            let cluster = world.snapshot();
            let lines_in_session = world.told().saturating_sub(lines_before_session);
            let past = Past {
                passed: self.story.history().count_retained_lines(lines_in_session),
                end: self
                    .history_position
                    .past
                    .map_or(self.cluster.now, |past| past.end),
            };
            let is_past = past.passed < self.story.len() || cluster.now < past.end;

            self.story.trace_facts = world.trace_facts();
            self.moment_preview = Some(Box::new(MomentPreview {
                history_position: HistoryPosition {
                    cursor: Some(line),
                    past: is_past.then_some(past),
                    ..self.history_position.clone()
                },
                disks: world.disk_overrides(),
                machine: world.machine_facts(&cluster),
                requests: world.requests(request_count),
                lost: world.lost().to_vec(),
                cluster,
            }));
        });
        self.moment_preview.is_some()
    }

    /// Ends the preview, so that the screen shows the current moment again.
    pub(crate) fn end_moment_preview(&mut self) {
        if self.moment_preview.is_some() {
            self.moment_preview = None;
            self.story.trace_facts = self.world.trace_facts();
        }
    }
}
