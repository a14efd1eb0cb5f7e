//! A simulated cluster with its story.

use std::collections::BTreeMap;
use std::path::PathBuf;

use raft_consensus::types::{Envelope, NodeId, VirtualTime};
use raft_play_files::language::DiskOverrides;
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::player::CommandSchedule;
use raft_play_files::save::Past;
use raft_simulator::check::Property;
use raft_simulator::explain::story::NarratedLine;
use raft_simulator::explain::{TraceFacts, attribute_commands_to_script};
use raft_simulator::playground::{
    Calls, Checkpoint, ClientBar, ClientsView, ClusterView, Command, CommandError, DiskRecords, HostKind,
    ImageError, Loss, MachineVtable, MessageId, Narrator, Record, Requests, Rewind, ServerNames, Settings,
    Simulation, Spacetime, StepTime, TimedCommand, TraceEvent, WorldError, WorldOptions,
};

use super::backend::Banner;
use super::harm;
use super::machine::StateMachineFacts;
use super::progress::Work;

/// A message that was lost.
#[derive(Clone, Debug)]
pub struct LostMessage {
    /// The message ID.
    pub id: MessageId,
    /// The message, with its sender and receiver.
    pub envelope: Envelope,
    /// The time at which it was lost.
    pub at: VirtualTime,
    /// The reason.
    pub reason: Loss,
    /// False if the message was already lost when it was sent.
    pub was_in_flight: bool,
}

/// Maximum number of lost messages that are kept.
const LOST_MESSAGES_MAX: usize = 100;

/// A simulated cluster with its story.
pub struct NarratedWorld {
    world: Simulation,
    /// Why the client history is not recorded, or `None` if it is.
    client_history_error: Option<String>,
    narrator: Narrator,
    /// Scheduled commands from a save.
    schedule: CommandSchedule,
    /// The scheduled commands that repeat commands of the user, and so don't count as scripted.
    user_commands: Vec<TimedCommand>,
    /// See [`ClusterBackend::take_refusal`](super::backend::ClusterBackend::take_refusal).
    refusal: Option<String>,
    /// Lines of the story that were not returned yet.
    lines: Vec<NarratedLine>,
    /// The number of all lines so far.
    line_count: u64,
    /// The most recently lost messages, oldest first.
    lost: Vec<LostMessage>,
    /// Problems that the user must learn of, e.g. a failed return to a checkpoint. Reading clears them.
    complaints: Vec<String>,
    /// The space-time diagram that records all events, if one is drawn.
    diagram: Option<Box<Spacetime>>,
    /// The long work that the cluster is used for.
    work: Option<Work>,
    /// See [`ClusterBackend::replace_past`](super::backend::ClusterBackend::replace_past).
    past: Option<Past>,
    labels: Option<LogTableLabels>,
    folder: DataFolderState,
}

/// The state of the data folder. Time travel replays the past without it, so that a jump writes the
/// files at most once. The session decides when they follow again.
enum DataFolderState {
    /// The cluster has no files.
    None,
    /// The folder follows the shown cluster.
    Follows,
    /// The folder belongs to this paused cluster, which keeps the files open and locked.
    HeldBy(Box<Simulation>),
}

impl DataFolderState {
    /// Syncs the world's files, and keeps the world only to hold them open.
    fn held_by(mut world: Simulation) -> Self {
        world.sync_mirrors();
        world.run_on(HostKind::Inline);
        Self::HeldBy(Box::new(world))
    }
}

/// A checkpoint of a [`NarratedWorld`].
#[derive(Clone)]
pub struct NarratedCheckpoint {
    world: Checkpoint,
    narrator: Narrator,
    schedule: CommandSchedule,
    line_count: u64,
    lost: Vec<LostMessage>,
}

impl NarratedWorld {
    /// Combines a cluster with the narrator that has followed it so far.
    pub fn new(mut world: Simulation, narrator: Narrator) -> Self {
        let client_history_error = world.keep_calls().err().map(|error| error.to_string());
        Self {
            client_history_error,
            narrator: world.configure_narrator(narrator),
            world,
            schedule: CommandSchedule::default(),
            user_commands: Vec::new(),
            refusal: None,
            lines: Vec::new(),
            line_count: 0,
            lost: Vec::new(),
            complaints: Vec::new(),
            diagram: None,
            work: None,
            past: None,
            labels: None,
            folder: DataFolderState::None,
        }
    }

    /// Declares that the files of the cluster are in the user's data folder.
    #[must_use]
    pub(crate) fn with_files_in_data_folder(self) -> Self {
        Self {
            folder: DataFolderState::Follows,
            ..self
        }
    }

    /// Writes the cluster to an empty folder that the caller deletes after the run.
    pub(crate) fn mirror_to_temporary(&mut self, path: PathBuf) -> Result<(), WorldError> {
        if let Err(error) = self.world.mirror_to_temporary(path) {
            // Discard the servers' reports, which would each repeat this error.
            self.world.drain_complaints();
            return Err(error);
        }
        self.folder = DataFolderState::Follows;
        Ok(())
    }

    /// Writes the cluster to an empty data folder.
    pub(crate) fn move_to_data_folder(&mut self, path: PathBuf) -> Result<(), ImageError> {
        // A copy of the world creates the files, and this world then takes them over.
        let holder = Simulation::restore(
            self.machine_vtable(),
            self.world.image()?,
            HostKind::Inline,
            Some(path),
        )?;
        self.folder = DataFolderState::held_by(holder);
        self.resume_files();
        Ok(())
    }

    /// Returns a world without files, whose state a checkpoint can replace.
    fn create_blank_world(&self, host: HostKind) -> Result<Simulation, String> {
        let options = WorldOptions {
            nodes: 1,
            seed: 0,
            settings: Settings::default(),
            host,
            data_dir: None,
        };
        Simulation::begin(self.machine_vtable(), options, BTreeMap::new()).map_err(|error| error.to_string())
    }

    /// Returns to a checkpoint in a new world, so that the data folder stays as it is.
    fn restore_in_new_world(&mut self, checkpoint: &Checkpoint) -> Result<(), String> {
        let mut new_world = self.create_blank_world(self.world.host())?;
        new_world
            .return_to(checkpoint)
            .map_err(|error| error.to_string())?;

        let old_world = std::mem::replace(&mut self.world, new_world);
        self.folder = DataFolderState::held_by(old_world);
        Ok(())
    }

    /// Records a space-time diagram between two times.
    #[must_use]
    pub fn drawn(mut self, from: VirtualTime, to: VirtualTime) -> Self {
        let cluster = self.world.snapshot();
        let diagram =
            Spacetime::with_vtable_and_names(&cluster, from, to, self.machine_vtable(), self.server_names());
        self.diagram = Some(Box::new(diagram));
        self
    }

    /// Returns the custom server names from the labels, or else the default names.
    fn server_names(&self) -> ServerNames {
        self.labels
            .as_ref()
            .map(LogTableLabels::display_names)
            .unwrap_or_default()
    }

    /// Returns the space-time diagram, if one was recorded.
    pub fn take_diagram(&mut self) -> Option<Spacetime> {
        self.narrate_new_records();
        self.diagram.take().map(|diagram| *diagram)
    }

    /// Tells the story of a new cluster from its beginning.
    pub fn from_the_start(world: Simulation) -> Self {
        let narrator = Narrator::new(world.machine_vtable().describe);
        Self::new(world, narrator)
    }

    /// Tells the story of a running cluster from now on.
    pub fn from_here(mut world: Simulation) -> Self {
        let narrator = Narrator::for_running_cluster(world.machine_vtable().describe, &world.snapshot());
        world.record_violations_of_restored_state();
        Self::new(world, narrator)
    }

    /// Schedules commands, for example those from a save.
    #[must_use]
    pub fn followed_by(mut self, commands: Vec<TimedCommand>) -> Self {
        self.schedule = CommandSchedule::new(commands);
        self
    }

    /// Adds commands to the schedule that the story credits to the user, not to a script.
    #[must_use]
    pub(crate) fn with_scheduled_user_commands(mut self, commands: &[TimedCommand]) -> Self {
        self.user_commands = commands.to_vec();
        self.schedule.add_commands(commands);
        self
    }

    /// Adds messages that the user interface shows at its next opportunity.
    pub(crate) fn add_complaints(&mut self, complaints: impl IntoIterator<Item = String>) {
        self.complaints.extend(complaints);
    }

    /// Returns the scheduled commands, in order of time.
    pub fn agenda(&self) -> impl Iterator<Item = &TimedCommand> {
        self.schedule.pending_commands()
    }

    /// Executes the next scheduled command. Returns false if an event comes first.
    fn execute_due_command(&mut self) -> bool {
        let Some(scheduled) = self.schedule.advance_to_and_take_due_command(&mut self.world) else {
            return false;
        };
        // Narrate the earlier records first, so that they aren't credited to the script.
        self.narrate_new_records();

        let is_scripted = !self.user_commands.contains(&scheduled);
        // The user may have changed the cluster, so the scene goes on without this command.
        if let Err(error) = self.world.command(scheduled.command) {
            let reason = self.server_names().format_error(&error);
            self.refusal = Some(format!(
                "The scene's command at {} s has no effect: {reason}",
                scheduled.at
            ));
        }
        self.narrate_new_records_as(is_scripted);
        true
    }

    /// Returns the cluster, for example to save it.
    pub fn world_mut(&mut self) -> &mut Simulation {
        &mut self.world
    }

    /// Converts new trace records into lines of the story. Leaves out heartbeats.
    fn narrate_new_records(&mut self) {
        self.narrate_new_records_as(false);
    }

    /// Converts new trace records into lines of the story. If `is_scripted`, their commands are
    /// credited to a script instead of the user.
    fn narrate_new_records_as(&mut self, is_scripted: bool) {
        let requests = self.world.request_ids();
        let records = self.world.drain_records();
        self.record_lost_messages(&records);

        let mut lines = self.narrator.narrate_records(&records, &requests);
        if is_scripted {
            attribute_commands_to_script(&mut lines);
        }
        if let Some(diagram) = &mut self.diagram {
            diagram.add_records(&records, &lines);
        }

        self.line_count += lines.len() as u64;
        self.lines.extend(lines);
    }

    /// Keeps the most recently lost messages.
    fn record_lost_messages(&mut self, records: &[Record]) {
        // A message that is sent without a delivery time is lost at once, and never in flight.
        let mut lost_when_sent = None;
        for record in records {
            match &record.what {
                TraceEvent::Sent {
                    message, due: None, ..
                } => lost_when_sent = Some(*message),
                TraceEvent::Lost {
                    message,
                    envelope,
                    reason,
                } => self.lost.push(LostMessage {
                    id: *message,
                    envelope: envelope.clone(),
                    at: record.at,
                    reason: *reason,
                    was_in_flight: lost_when_sent != Some(*message),
                }),
                _ => {}
            }
        }

        let surplus = self.lost.len().saturating_sub(LOST_MESSAGES_MAX);
        self.lost.drain(..surplus);
    }
}

impl StepTime for NarratedWorld {
    fn now(&self) -> VirtualTime {
        self.world.now()
    }

    /// Scheduled commands are counted like events.
    fn carried_out(&self) -> u32 {
        self.schedule.carried_out(&self.world)
    }

    fn next_event_at(&self) -> Option<VirtualTime> {
        self.schedule.next_event_at(&self.world)
    }

    fn is_halted(&self) -> bool {
        self.world.is_halted()
    }

    fn go_on(&mut self) {
        self.world.go_on();
    }

    fn step(&mut self) -> bool {
        let has_executed_command = self.execute_due_command();
        if has_executed_command {
            return true;
        }
        self.world.step()
    }

    fn advance_clock_to(&mut self, time: VirtualTime) {
        self.world.advance_clock_to(time);
    }
}

impl Rewind for NarratedWorld {
    type Checkpoint = NarratedCheckpoint;

    fn happened(&self) -> u64 {
        self.world.happened()
    }

    /// Returns the number of story lines so far.
    fn told(&mut self) -> u64 {
        self.narrate_new_records();
        self.line_count
    }

    /// Returns false if the user has stopped the long work. Also converts trace records into lines
    /// of the story, which need far less memory.
    fn goes_on(&mut self) -> bool {
        self.narrate_new_records();
        let now = self.world.now();
        self.work.as_mut().is_none_or(|work| work.goes_on(now))
    }

    fn repeat(&mut self, command: &Command) {
        self.world.repeat(command);
    }

    fn checkpoint(&mut self) -> Option<NarratedCheckpoint> {
        self.narrate_new_records();
        Some(NarratedCheckpoint {
            world: self.world.checkpoint().ok()?,
            narrator: self.narrator.clone(),
            schedule: self.schedule.clone(),
            line_count: self.line_count,
            lost: self.lost.clone(),
        })
    }

    fn weight(checkpoint: &NarratedCheckpoint) -> u64 {
        checkpoint.world.weight()
    }

    fn return_to(&mut self, checkpoint: &NarratedCheckpoint) -> bool {
        let restore_result = match self.folder {
            // The processes of a student's programs can't move to another world.
            DataFolderState::Follows if !self.world.has_programs() => {
                self.restore_in_new_world(&checkpoint.world)
            }
            DataFolderState::None | DataFolderState::Follows | DataFolderState::HeldBy(_) => self
                .world
                .return_to(&checkpoint.world)
                .map_err(|error| error.to_string()),
        };
        if let Err(error) = restore_result {
            self.complaints
                .push(format!("Can't go back to this moment: {error}"));
            return false;
        }

        self.narrator = checkpoint.narrator.clone();
        self.schedule.clone_from(&checkpoint.schedule);
        self.line_count = checkpoint.line_count;
        self.lost.clone_from(&checkpoint.lost);
        self.lines.clear();
        true
    }

    fn host(&self) -> HostKind {
        self.world.host()
    }

    fn run_on(&mut self, host: HostKind) {
        self.world.run_on(host);
    }
}

impl NarratedWorld {
    pub(crate) fn command(&mut self, command: Command) -> Result<(), CommandError> {
        self.world.command(command)
    }

    pub(crate) fn drain_narrated_lines(&mut self) -> Vec<NarratedLine> {
        self.narrate_new_records();
        std::mem::take(&mut self.lines)
    }

    pub(crate) fn discard_new_events(&mut self) {
        self.world.keep_no_records();
    }

    pub(crate) fn trace_facts(&mut self) -> Option<TraceFacts> {
        self.narrate_new_records();
        self.narrator.trace_facts()
    }

    pub(crate) fn view_without_contents(&mut self) -> ClusterView {
        self.world.view_without_contents()
    }

    pub(crate) fn disk_overrides(&self) -> DiskOverrides {
        self.world.disk_overrides()
    }

    pub(crate) fn request_counts(&self) -> Requests {
        self.world.requests()
    }

    pub(crate) fn is_secondary_violation(&self) -> bool {
        let (earlier, latest) = self.world.earlier_and_latest_violations();
        // A student's program that fails to answer has nothing to do with the disabled rule.
        let is_program_failure = latest
            .iter()
            .any(|violation| violation.property == Property::ProgramAnswers);
        !is_program_failure && harm::find_first_harm(earlier, latest).is_none()
    }

    pub(crate) fn take_refusal(&mut self) -> Option<String> {
        self.refusal.take()
    }

    pub(crate) fn machine_vtable(&self) -> &'static MachineVtable {
        self.world.machine_vtable()
    }

    pub(crate) fn machine_facts(&mut self, cluster: &ClusterView) -> StateMachineFacts {
        StateMachineFacts::from_world(&mut self.world, cluster)
    }

    pub(crate) fn labels(&self) -> Option<&LogTableLabels> {
        self.labels.as_ref()
    }

    /// Sets the labels of the typed logs. Later story lines use the server names in them.
    pub fn set_labels(&mut self, labels: Option<LogTableLabels>) {
        self.labels = labels;
        self.narrator = self.narrator.clone().with_server_names(self.server_names());
    }

    pub(crate) fn create_spare(&self) -> Option<Self> {
        // The processes of a student can serve only one cluster.
        if self.world.has_programs() {
            return None;
        }
        let world = self.create_blank_world(HostKind::Inline).ok()?;
        Some(Self::from_the_start(world))
    }

    pub(crate) fn snapshot(&mut self) -> ClusterView {
        self.world.snapshot()
    }

    pub(crate) fn lost(&self) -> &[LostMessage] {
        &self.lost
    }

    pub(crate) fn clients(&self) -> ClientsView {
        match &self.client_history_error {
            Some(reason) => ClientsView::unkept(reason),
            None => self.world.view_clients_for_display(),
        }
    }

    pub(crate) fn requests(&self, count: usize) -> Vec<ClientBar> {
        self.world.list_latest_attempts(count)
    }

    pub(crate) fn clients_heard(&self) -> u64 {
        self.world.calls().map_or(0, Calls::heard)
    }

    pub(crate) fn disk_records(&mut self, node: NodeId) -> Option<DiskRecords> {
        self.world.disk_records(node)
    }

    pub(crate) fn violation(&self) -> Option<Banner> {
        let last_violation = self.world.violation()?;

        // One event can cause several violations. Prefer the first that a client can notice.
        let (earlier, latest) = self.world.earlier_and_latest_violations();
        let violation = harm::find_first_harm(earlier, latest).unwrap_or(last_violation);
        Some(Banner {
            property: violation.property.title().to_owned(),
            detail: violation.detail.clone(),
            at: self.world.now(),
        })
    }

    pub(crate) fn work_on(&mut self, work: Option<Work>) -> Option<Work> {
        std::mem::replace(&mut self.work, work)
    }

    pub(crate) fn take_files_from(&mut self, previous: Self) {
        match previous.folder {
            DataFolderState::None => {}
            DataFolderState::Follows => self.folder = DataFolderState::held_by(previous.world),
            held @ DataFolderState::HeldBy(_) => self.folder = held,
        }

        // The user's data folder stays with the cluster that it mirrors.
        if self.has_temporary_files() {
            self.resume_files();
        }
    }

    pub(crate) fn has_temporary_files(&self) -> bool {
        match &self.folder {
            DataFolderState::None | DataFolderState::Follows => self.world.has_temporary_files(),
            DataFolderState::HeldBy(holder) => holder.has_temporary_files(),
        }
    }

    pub(crate) fn read_changed_files(&mut self, node: NodeId) -> Result<Option<Command>, CommandError> {
        self.world.read_changed_files(node)
    }

    /// If a paused cluster holds the data folder, makes the folder follow this cluster instead.
    pub(crate) fn resume_files(&mut self) {
        match std::mem::replace(&mut self.folder, DataFolderState::Follows) {
            DataFolderState::HeldBy(holder) => self.world.take_files_from(*holder),
            unchanged @ (DataFolderState::None | DataFolderState::Follows) => self.folder = unchanged,
        }
    }

    pub(crate) fn replace_past(&mut self, past: Option<Past>) -> Option<Past> {
        std::mem::replace(&mut self.past, past)
    }

    pub(crate) fn is_edit_of(&mut self, other: &mut Self) -> bool {
        // A state without records, such as that of a share code, has no trace.
        let has_trace = self.world.happened() > 0;
        // The snapshots of a user's state machine can have other bytes each time.
        let is_comparable = has_trace && !self.world.machine_vtable().is_custom_machine();
        if !is_comparable || self.world.trace_hash() != other.world.trace_hash() {
            return false;
        }

        // Loading checks the whole state, so it can find a violation that the run itself has missed, and stop.
        let image_without_violations = |world: &mut Simulation| {
            let mut image = world.image().ok()?;
            image.violations.clear();
            image.is_halted = false;
            Some(image)
        };
        let has_other_state =
            image_without_violations(&mut self.world) != image_without_violations(&mut other.world);
        has_other_state || self.agenda().ne(other.agenda())
    }

    pub(crate) fn sync_files(&mut self) {
        self.world.sync_mirrors();
    }

    pub(crate) fn drain_complaints(&mut self) -> Vec<String> {
        let mut complaints = self.world.drain_complaints();
        complaints.append(&mut self.complaints);
        complaints
    }
}

#[cfg(test)]
mod tests {
    use raft_consensus::types::NodeId;
    use raft_server::machine::KeyValue;
    use raft_simulator::playground::World;

    use super::*;

    fn three_node_world() -> Simulation {
        let options = WorldOptions {
            nodes: 3,
            seed: 5,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        World::<KeyValue>::new(options)
            .map(Simulation::from)
            .expect("three nodes")
    }

    fn at_millis(millis: u64) -> VirtualTime {
        VirtualTime::from_nanos(millis * 1_000_000)
    }

    fn scheduled_commands() -> Vec<TimedCommand> {
        let timed = |millis, command| TimedCommand {
            at: at_millis(millis),
            after: 0,
            command,
        };
        vec![
            timed(100, Command::Crash(NodeId::new(1))),
            timed(700, Command::Restart(NodeId::new(1))),
            // This command is invalid, because S1 is running already.
            timed(700, Command::Restart(NodeId::new(1))),
            timed(900, Command::Crash(NodeId::new(2))),
        ]
    }

    /// The result must be the same as if a user had executed the commands at these times, whether
    /// the cluster runs or is stepped.
    #[test]
    fn scheduled_commands_execute_at_their_times() {
        let mut by_hand = three_node_world();
        for timed in scheduled_commands() {
            by_hand.run_until(timed.at);
            let _ = by_hand.command(timed.command);
        }
        by_hand.run_until(at_millis(1_000));

        let mut run = NarratedWorld::from_the_start(three_node_world()).followed_by(scheduled_commands());
        run.run_until(at_millis(600));
        assert_eq!(run.agenda().count(), 3);
        run.run_until(at_millis(1_000));

        let mut stepped = NarratedWorld::from_the_start(three_node_world()).followed_by(scheduled_commands());
        while stepped
            .next_event_at()
            .is_some_and(|next| next <= at_millis(1_000))
        {
            assert!(stepped.step());
        }

        for world in [&run, &stepped] {
            assert_eq!(world.agenda().count(), 0);
            assert_eq!(world.world.trace_hash(), by_hand.trace_hash());
        }
    }
}
