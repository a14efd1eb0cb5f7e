//! A look at another moment of the run, for the picture of an explanation.
//!
//! The session stays where it is. So saves, the data folder, tasks and notes never see that moment.

use raft_play_files::__private::language::DiskOverrides;
use raft_simulator::__private::explain::StoryEvent;
use raft_simulator::__private::replay_world_past;
use raft_simulator::playground::{ClientBar, ClusterView};

use super::{Playable, Session, machine_facts_of, own_disks_of};
use crate::cluster::details::{ClusterDetails, details};
use crate::cluster::machine::StateMachineFacts;
use crate::cluster::position::{Journey, Past};
use crate::cluster::simulated::LostMessage;

/// The cluster at a line of the story.
pub(crate) struct MomentPreview {
    pub(crate) cluster: ClusterView,
    /// Its cursor is that line.
    pub(crate) journey: Journey,
    pub(crate) disks: DiskOverrides,
    pub(crate) machine: StateMachineFacts,
    pub(crate) requests: Vec<ClientBar>,
    pub(crate) lost: Vec<LostMessage>,
}

/// Lends a cluster that `work` can send to any checkpoint of this one, which ends up unchanged.
///
/// A return restores each state machine from a snapshot, which a user's faulty one may not survive. So the
/// cluster itself goes only if it has no spare, as with a student's programs or the observations of real
/// servers.
pub(super) fn aside<W: Playable, T>(world: &mut W, work: impl FnOnce(&mut W) -> T) -> Option<T> {
    if let Some(mut spare) = world.__private_spare() {
        return Some(work(&mut spare));
    }

    let way_back = world.checkpoint()?;
    let done = work(world);
    world.return_to(&way_back);
    Some(done)
}

impl<W: Playable> Session<W> {
    /// Returns the moment that the picture shows instead of the session's own.
    pub(crate) fn moment_preview(&self) -> Option<&MomentPreview> {
        self.moment_preview.as_deref()
    }

    /// Shows the moment of a line, with this number of requests. Returns false if it is no longer stored.
    pub(crate) fn begin_glimpse(&mut self, line: usize, requests: usize) -> bool {
        self.end_glimpse();

        let untold = self.travels.untold;
        let told = untold + self.story.history().number_of(line);
        // The words of a deletion are about entries that are gone afterwards.
        let is_deletion = matches!(self.story.meaning(line).event, StoryEvent::Deleted(_));
        aside(&mut self.world, |world| {
            if !replay_world_past(&mut self.timeline, world, told, is_deletion) {
                return;
            }

            let cluster = world.snapshot();
            let past = Past {
                passed: self.story.history().passed(world.told().saturating_sub(untold)),
                end: self.journey.past.map_or(self.cluster.now, |past| past.end),
            };
            let is_past = past.passed < self.story.len() || cluster.now < past.end;

            self.story.trace_facts = details(world).and_then(ClusterDetails::trace_facts);
            self.moment_preview = Some(Box::new(MomentPreview {
                journey: Journey {
                    cursor: Some(line),
                    past: is_past.then_some(past),
                    ..self.journey.clone()
                },
                disks: own_disks_of(world),
                machine: machine_facts_of(world, &cluster),
                requests: world.requests(requests),
                lost: world.lost().to_vec(),
                cluster,
            }));
        });
        self.moment_preview.is_some()
    }

    /// Shows the session's own moment again.
    pub(crate) fn end_glimpse(&mut self) {
        if self.moment_preview.take().is_some() {
            self.story.trace_facts = details(&mut self.world).and_then(ClusterDetails::trace_facts);
        }
    }
}
