//! A session: a cluster together with its story, its recorded commands and its timeline.

mod commands;
mod compare;
mod goal;
mod lookahead;
mod mirror;
mod moment_preview;
mod past;
mod point;
mod recovery;
mod replay;
mod run;
mod runner;
mod settle;
mod travel;
mod wait;

pub use self::commands::Recording;
pub(crate) use self::mirror::DataFolderSyncTarget;
pub(crate) use self::point::TimelinePoint;
pub(crate) use self::recovery::SessionHistoryRecovery;
pub(crate) use self::replay::Replayer;
pub use self::run::Ticked;
pub use self::runner::TimeRunner;
pub use self::travel::Undone;
pub(crate) use self::wait::WaitOutcome;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::time::Duration;

use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::language::DiskOverrides;
use raft_play_files::player::CommandPlayer;
use raft_play_files::save::Fingerprint;
use raft_play_files::teaching::possible;
use raft_simulator::explain::attribute_commands_to_script;
use raft_simulator::explain::story::{LINES_MAX, StoryHistory};
use raft_simulator::playground::{
    Branch, BranchId, ClientBar, ClientsView, ClusterView, DiskRecords, Moment, Rewind as _, StepTime as _,
    Timeline,
};

use self::moment_preview::MomentPreview;
use self::run::{NextStoryLineSearch, WallTimeLimit};
use self::travel::TimeTravelHistory;
use super::backend::Banner;
use super::clock::Clock;
use super::machine::StateMachineFacts;
use super::position::{HistoryPosition, PRESENT};
use super::progress::{Watcher, Work};
use super::simulated::LostMessage;
use super::start::InitialClusterFacts;
use super::story::Story;
use crate::cluster::backend::{BackendCheckpoint, ClusterBackend};

/// A real cluster that runs while the session shows it.
#[derive(Clone, Copy, Debug)]
struct LiveClusterState {
    /// Everything up to this time is known.
    known_until: VirtualTime,
    /// True if the session shows the present.
    shows_present: bool,
}

/// Maximum length of a run that is shared and repeated, in trace records. Repeating such a run
/// takes a few seconds.
pub const REPLAY_MOST: u64 = 1_000_000;

/// A cluster, its story and its commands.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct RewindableCluster {
    world: ClusterBackend,
    cluster: ClusterView,
    /// See [`set_omits_machine_contents`](Self::set_omits_machine_contents).
    omits_contents: bool,
    /// The position in time at which `cluster` was computed.
    view_position: (BranchId, Moment),
    /// The state at the end of each branch that the session has left.
    branch_end_states: BTreeMap<BranchId, (Moment, Fingerprint)>,
    /// The client history, computed on demand.
    clients: OnceCell<ClientsView>,
    /// The branch and the number of client requests and responses for which `clients` is valid.
    clients_cache_key: Option<(BranchId, u64)>,
    /// The records of the disk that the inspector shows.
    disk: Option<DiskRecords>,
    /// The per-server overrides of the disk settings.
    disk_overrides: DiskOverrides,
    machine: StateMachineFacts,
    history_position: HistoryPosition,
    moment_preview: Option<Box<MomentPreview>>,
    /// All known lines of the current branch, including the future.
    story: Story,
    timeline: Timeline<BackendCheckpoint>,
    time_travel: TimeTravelHistory,
    /// Wall time from earlier ticks that was too short to advance virtual time.
    unspent_wall_time: Duration,
    /// Limit of wall time for each tick. `None` for no limit.
    wall_time_limit: Option<WallTimeLimit>,
    search: Option<NextStoryLineSearch>,
    /// The commands that are planned, and the point at which time stops.
    goal: Option<CommandPlayer>,
    /// Says why a goal was given up, until the user has been told.
    playback_error: Option<String>,
    /// Reports the progress of long work and can stop it.
    watcher: Watcher,
    /// True if the last long work was stopped before its end.
    is_stopped: bool,
    /// Length of the trace at the start of the session.
    initial_trace_len: u64,
    /// `None` for a simulation or a recording.
    live: Option<LiveClusterState>,
    /// The number of the user's commands, bookmarks, edits and answers.
    user_action_count: u64,
    data_folder_sync_target: DataFolderSyncTarget,
    /// True while the commands are those of a script.
    is_scripted: bool,
    /// True if the cluster is the recording of a test that has failed.
    pub(crate) has_failed: bool,
}

impl RewindableCluster {
    /// Creates a session for this cluster.
    pub fn new(mut world: ClusterBackend) -> Self {
        let timeline = Timeline::new(&mut world);
        let mut story = Story::for_state_machine(world.machine_vtable(), world.labels());
        story.extend_narrated(world.drain_narrated_lines());

        // Only a real cluster that is running has anything to receive.
        let initial_trace_len = world.happened();
        let live = world.receive().map(|known_until| LiveClusterState {
            known_until,
            shows_present: true,
        });

        let cluster = world.snapshot();
        story.trace_facts = world.trace_facts();
        story.initial_facts = Some(InitialClusterFacts::from_cluster(
            &cluster,
            story.labels().is_some(),
            initial_trace_len,
        ));

        let machine = world.machine_facts(&cluster);
        let disk_overrides = world.disk_overrides();
        let lines_before_session = world.told().saturating_sub(story.len() as u64);

        Self {
            live,
            machine,
            cluster,
            omits_contents: false,
            view_position: (BranchId::MAIN, timeline.beginning()),
            branch_end_states: BTreeMap::new(),
            clients: OnceCell::new(),
            clients_cache_key: None,
            disk: None,
            disk_overrides,
            time_travel: TimeTravelHistory::new(lines_before_session),
            history_position: PRESENT.clone(),
            moment_preview: None,
            world,
            story,
            timeline,
            unspent_wall_time: Duration::ZERO,
            wall_time_limit: None,
            search: None,
            goal: None,
            watcher: Watcher::default(),
            is_stopped: false,
            playback_error: None,
            is_scripted: false,
            has_failed: false,
            initial_trace_len,
            user_action_count: 0,
            data_folder_sync_target: DataFolderSyncTarget::Branch(BranchId::MAIN),
        }
    }

    /// Sets whether the view of the cluster may lack the contents of the state machines. Listing them takes time
    /// for each key, which a host should not spend after each command if it shows none.
    pub(crate) fn set_omits_machine_contents(&mut self, omits_contents: bool) {
        let needs_contents_again = self.omits_contents && !omits_contents;
        self.omits_contents = omits_contents;
        if needs_contents_again {
            self.cluster = self.world.snapshot();
        }
    }

    /// Limits the wall time of each tick, so that frames are drawn in time. Work that doesn't fit
    /// is left to later ticks, so the cluster runs slower. Without a limit, a run doesn't depend on
    /// the speed of the machine.
    pub fn limit_work(&mut self, longest: Duration, clock: Clock) {
        self.wall_time_limit = Some(WallTimeLimit { longest, clock });
    }

    /// Reports the progress of long work to this watcher, which can stop the work.
    pub fn watch(&mut self, watcher: Watcher) {
        self.watcher = watcher;
    }

    /// Runs `work`, which ends at the time `goal`, and reports its progress to the watcher under
    /// `name`. The watcher can stop it.
    fn run_with_progress<T>(
        &mut self,
        name: &'static str,
        goal: VirtualTime,
        work: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let tracker = Work::new(&self.watcher, name, goal);
        let outer_tracker = self.world.work_on(Some(tracker));

        // If this is part of other long work, only the outer work is reported.
        if outer_tracker.is_some() {
            self.world.work_on(outer_tracker);
            return work(self);
        }

        let result = work(self);
        let finished_tracker = self.world.work_on(None);
        self.is_stopped = finished_tracker.is_some_and(|tracker| tracker.is_stopped());
        result
    }

    /// Returns true if the last long work was stopped before its end. Resets the flag.
    pub fn take_stopped(&mut self) -> bool {
        std::mem::take(&mut self.is_stopped)
    }

    /// Returns the number of events that have been executed at the current time.
    pub fn carried_out(&self) -> u32 {
        self.world.carried_out()
    }

    /// Takes over the files and the settings of the previous session: the story filter, the work
    /// limit and the watcher.
    pub fn take_over(&mut self, previous: Self) {
        self.story.show_only(previous.story.filter().cloned());
        self.wall_time_limit = previous.wall_time_limit;
        self.watcher = previous.watcher;
        self.world.take_files_from(previous.world);
        self.data_folder_sync_target = DataFolderSyncTarget::Never;
    }

    /// True if there is an `end`, and time has reached it.
    pub(crate) fn has_reached(&self, end: Option<VirtualTime>) -> bool {
        end.is_some_and(|end| self.world.now() >= end)
    }

    /// Returns the cluster, for example to save it.
    pub fn world_mut(&mut self) -> &mut ClusterBackend {
        &mut self.world
    }

    /// Lets time continue after a violation.
    pub fn go_on(&mut self) {
        self.world.go_on();
    }

    /// If the user has switched a rule off, lets time continue after any violation except the first
    /// that a client can notice. Returns true if time continues.
    pub(crate) fn resume_after_secondary_violation(&mut self) -> bool {
        let has_disabled_rule = self.cluster.settings.rules.broken().next().is_some();
        if !has_disabled_rule || !self.world.is_halted() {
            return false;
        }

        let is_secondary = self.world.is_secondary_violation();
        if is_secondary {
            self.world.go_on();
        }
        is_secondary
    }

    /// Returns the current state of the cluster.
    pub fn cluster(&self) -> &ClusterView {
        &self.cluster
    }

    /// Returns the most recently lost messages, oldest first.
    pub fn lost(&self) -> &[LostMessage] {
        self.world.lost()
    }

    /// Returns the history of the clients. It is computed on demand and cached until the next
    /// client request or response, because checking linearizability is slow.
    pub fn clients(&self) -> &ClientsView {
        self.clients.get_or_init(|| self.world.clients())
    }

    /// Returns up to `count` of the latest requests of clients, oldest first.
    pub(crate) fn latest_client_requests(&self, count: usize) -> Vec<ClientBar> {
        self.world.requests(count)
    }

    /// Reads a server's disk, unless this was done for the current moment. `None` closes the disk.
    pub fn read_disk(&mut self, node: Option<NodeId>) {
        let cached_node = self.disk.as_ref().map(|records| records.node);
        if cached_node != node {
            self.disk = node.and_then(|node| self.world.disk_records(node));
        }
    }

    /// Returns the records of the disk that the inspector shows.
    pub fn disk(&self) -> Option<&DiskRecords> {
        self.disk.as_ref()
    }

    /// Returns the known story, oldest line first. It leaves out heartbeats.
    pub fn story(&self) -> &Story {
        &self.story
    }

    /// Returns the story, to change what it shows.
    pub(crate) const fn story_mut(&mut self) -> &mut Story {
        &mut self.story
    }

    /// Returns the violated safety property, if any.
    pub fn violation(&self) -> Option<Banner> {
        let mut banner = self.world.violation()?;

        // A state machine's mistake that depends on chance has other values after a save. Use the
        // text of the finding, so that the banner agrees with the states that the finding shows.
        if let Some(finding) = &self.machine.finding
            && banner.at == self.cluster.now
        {
            let violation = &finding.violation;
            violation.property.title().clone_into(&mut banner.property);
            banner.detail.clone_from(&violation.detail);
        }

        if self.has_impossible_start() {
            banner.detail = format!("{} {}", possible::CAUSE, banner.detail);
        }
        Some(banner)
    }

    /// True if the session began with a hand-written state that Raft can't reach.
    pub(crate) fn has_impossible_start(&self) -> bool {
        self.story.initial_facts.is_some_and(|facts| facts.is_impossible)
    }

    /// Starts long work that does not run this cluster.
    pub(crate) fn start_progress_tracker(&self, name: &'static str) -> Work {
        Work::new(&self.watcher, name, VirtualTime::default())
    }

    /// Returns true in manual mode, in which the user chooses each event.
    pub fn is_manual(&self) -> bool {
        self.cluster.settings.manual
    }

    /// Returns true if the session shows a real cluster that is running.
    pub fn is_live(&self) -> bool {
        self.live.is_some()
    }

    /// Freezes the view at this moment, while the real cluster keeps running.
    pub fn stay(&mut self) {
        if let Some(live) = &mut self.live {
            live.shows_present = false;
        }
    }

    /// Fetches new observations from a real cluster, also while the session shows the past.
    pub fn receive(&mut self) {
        let Some(known_until) = self.world.receive() else {
            return;
        };
        let Some(live) = &mut self.live else {
            return;
        };

        live.known_until = known_until;
        if !live.shows_present {
            // The known future has grown.
            self.refresh_derived_state();
        }
    }

    /// Returns true if time can continue: events, commands or a goal are pending, and no property is
    /// violated.
    pub fn is_alive(&self) -> bool {
        if self.live.is_some() {
            return self.world.violation().is_none();
        }

        // In manual mode time stands still, so a command in the future doesn't count.
        let has_pending_command = self
            .timeline
            .next_command()
            .is_some_and(|command| command.at <= self.world.now() || !self.is_manual());
        let has_pending_step =
            self.world.next_event_at().is_some() || has_pending_command || self.goal_time().is_some();
        has_pending_step && self.world.violation().is_none()
    }

    /// Returns the per-server overrides of the disk settings.
    pub(crate) fn disk_overrides(&self) -> &DiskOverrides {
        &self.disk_overrides
    }

    /// Returns the facts about a user's state machine.
    pub(crate) fn machine_facts(&self) -> &StateMachineFacts {
        &self.machine
    }

    /// Returns the current branch and the current moment in it.
    fn current_position(&self) -> (BranchId, Moment) {
        (self.timeline.branch().id(), self.timeline.here(&self.world))
    }

    fn find_branch(&self, id: BranchId) -> Option<&Branch<BackendCheckpoint>> {
        self.timeline.branches().iter().find(|branch| branch.id() == id)
    }

    fn find_branch_id_by_name(&self, name: &str) -> Option<BranchId> {
        let mut ids = self.timeline.branches().iter().map(Branch::id);
        ids.find(|id| id.to_string() == name)
    }

    /// Moves the cluster's new lines into the story. Returns true if the cluster
    /// had any lines, even if the story has them already.
    fn collect_story_lines(&mut self) -> bool {
        let mut lines = self.world.drain_narrated_lines();
        if self.is_scripted {
            attribute_commands_to_script(&mut lines);
        }

        let has_lines = !lines.is_empty();

        // A replay of the past produces lines that the story has already, so skip those. Line
        // numbers count from the start of the run.
        let first_line_number = self.world.told().saturating_sub(lines.len() as u64);
        let next_unknown_number =
            self.time_travel.lines_before_session + self.story.history().run_line_count();
        let duplicate_count = next_unknown_number.saturating_sub(first_line_number);
        let duplicate_count = usize::try_from(duplicate_count).unwrap_or(usize::MAX);

        self.story
            .extend_narrated(lines.into_iter().skip(duplicate_count));

        if self.story.len() > LINES_MAX {
            self.story.edit_history(StoryHistory::shorten_if_too_long);
        }
        has_lines
    }
}

#[cfg(test)]
mod tests;
