//! A session: a cluster together with its story, its recorded commands and its timeline.

mod compare;
mod goal;
mod past;
mod play;
mod run;
mod travel;
mod wait;

pub(crate) use past::Recovery;
pub use run::Ticked;
pub use travel::Undone;
pub(crate) use wait::Waited;

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::time::Duration;

use self::run::{Search, WorkLimit};
use self::travel::Travels;
use super::clock::Clock;
use super::compare::Compared;
use super::details::{Details, details, drain_told};
use super::filter::Filter;
use super::machine::MachineFacts;
use super::position::{Journey, PRESENT};
use super::progress::{Watcher, Work};
use super::simulated::LostMessage;
use super::start::Start;
use super::story::Story;
use crate::explain::credit_to_script;
use crate::language::Disks;
use crate::lesson::Guide;
use crate::player::{Player, Stop};
use crate::playground::{
    BranchId, ClientBar, ClientsView, Command, CommandError, DiskRecords, Moment, PORTION, Rewind, Snapshot,
    StoryLine, TimedCommand, Timeline,
};
use crate::possible;
use crate::save::{Fingerprint, Past};
use crate::story::{Chronicle, LINES_MAX};
use crate::types::{NodeId, VirtualTime};

/// A cluster that the user interface can run, inspect and rewind.
pub trait Playable: Rewind + Sized {
    /// Executes a command now.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is invalid. The cluster has not changed then.
    fn command(&mut self, command: Command) -> Result<(), CommandError>;

    /// Returns the lines of the story since the last call. They leave out heartbeats.
    fn drain_story(&mut self) -> Vec<StoryLine>;

    /// Returns the facts that only the clusters of raft-play know. This is no API.
    #[doc(hidden)]
    fn __private_details(&mut self) -> Option<&mut dyn Details> {
        None
    }

    /// Returns the current state of the cluster.
    fn snapshot(&mut self) -> Snapshot;

    /// Returns the most recently lost messages, oldest first.
    fn lost(&self) -> &[LostMessage] {
        &[]
    }

    /// Returns the history of the clients, and whether it is linearizable.
    fn clients(&self) -> ClientsView;

    /// Returns up to `count` of the latest requests of clients, oldest first.
    fn requests(&self, _count: usize) -> Vec<ClientBar> {
        Vec::new()
    }

    /// Returns the number of client requests and responses so far. On one branch, the same number
    /// implies the same client history.
    fn clients_heard(&self) -> u64;

    /// Reads a server's disk. Returns `None` if the server doesn't exist.
    fn disk_records(&mut self, node: NodeId) -> Option<DiskRecords>;

    /// Returns the violated property that has stopped time, if any.
    fn violation(&self) -> Option<Banner>;

    /// Reports the progress of the following calls to `work`, or stops doing so. Returns the
    /// previous work.
    fn work_on(&mut self, work: Option<Work>) -> Option<Work>;

    /// Takes over the open files of the previous cluster, which mirror the servers' disks.
    fn take_files_from(&mut self, before: Self);

    /// Syncs the files that mirror the servers' disks.
    fn sync_files(&mut self);

    /// Writes the current state to the user's data folder, if that has stayed at another one.
    fn resume_files(&mut self) {}

    /// Returns the errors of those files since the last call.
    fn drain_complaints(&mut self) -> Vec<String>;

    /// Takes over what a real cluster has done since the last call. Returns the time up to which
    /// everything is known, or `None` if no real cluster is running.
    fn receive(&mut self) -> Option<VirtualTime> {
        None
    }

    /// Attaches the run that led to the current state, and returns the one that was attached. The files
    /// of the screen attach it to a cluster that they open, and take it from one that they save.
    fn replace_past(&mut self, _past: Option<Past>) -> Option<Past> {
        None
    }

    /// True if this cluster has the trace of the other one, but another state.
    fn is_edit_of(&mut self, _other: &mut Self) -> bool {
        false
    }

    /// Forgets everything before now if it needs too much memory. Returns true if it did.
    fn forget_past(&mut self) -> bool {
        false
    }
}

/// A real cluster that runs while the session shows it.
#[derive(Clone, Copy, Debug)]
struct Live {
    /// Everything up to this time is known.
    known_until: VirtualTime,
    /// True if the session shows the present.
    follows: bool,
}

/// Which run the user's data folder follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mirrored {
    /// The end of the branch in which the user acted last.
    Branch(BranchId),
    /// None, until the user acts.
    Waiting,
    /// None, because the folder belongs to another cluster.
    Never,
}

/// Maximum length of a run that is shared and repeated, in trace records. Repeating such a run
/// takes a few seconds.
pub const REPLAY_MOST: u64 = 1_000_000;

/// A cluster, its story and its commands.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Session<W: Playable> {
    world: W,
    snapshot: Snapshot,
    snapshot_at: (BranchId, Moment),
    /// The state at the end of each branch that the session has left.
    ends: BTreeMap<BranchId, (Moment, Fingerprint)>,
    /// The client history, computed on demand, and the moment that it is valid for.
    clients: OnceCell<ClientsView>,
    clients_at: Option<(BranchId, u64)>,
    /// The records of the disk that the inspector shows.
    disk: Option<DiskRecords>,
    /// The servers whose disks have their own settings.
    own_disks: Disks,
    machine: MachineFacts,
    journey: Journey,
    /// All known lines of the current branch, including the future.
    story: Story,
    timeline: Timeline<W::Checkpoint>,
    travels: Travels,
    unspent: Duration,
    /// Limit of wall time for each tick. `None` for no limit.
    work_limit: Option<WorkLimit>,
    search: Option<Search>,
    /// The commands that are planned, and the point at which time stops.
    goal: Option<Player>,
    /// See [`guided`](Self::guided).
    guide: Option<Guide>,
    /// True if an event has met the condition of that guide's note.
    is_note_over: bool,
    /// Story lines that are not written to the journal yet. `None` if no journal is kept.
    journal: Option<Vec<StoryLine>>,
    /// Reports the progress of long work and can stop it.
    watcher: Watcher,
    /// True if the last long work was stopped before its end.
    is_stopped: bool,
    /// Length of the trace at the start of the session.
    begun: u64,
    /// `None` for a simulation or a recording.
    live: Option<Live>,
    /// Time at which a task ends. Time does not run past it.
    end: Option<VirtualTime>,
    /// True if the session began with a hand-written state that Raft can't reach.
    has_impossible_start: bool,
    /// The number of the user's commands, bookmarks, edits and answers.
    work: u64,
    mirrored: Mirrored,
    /// Both branches of the last comparison.
    compared: [Compared; 2],
    /// True while the commands are those of a script.
    is_scripted: bool,
    /// True if the cluster is the recording of a test that has failed.
    pub(crate) has_failed: bool,
}

fn own_disks_of<W: Playable>(world: &mut W) -> Disks {
    details(world).map(|own| own.own_disks()).unwrap_or_default()
}

fn machine_facts_of<W: Playable>(world: &mut W, snapshot: &Snapshot) -> MachineFacts {
    details(world)
        .map(|own| own.machine_facts(snapshot))
        .unwrap_or_default()
}

impl<W: Playable> Session<W> {
    /// Creates a session for this cluster.
    pub fn new(mut world: W) -> Self {
        let timeline = Timeline::new(&mut world);
        let mut story =
            details(&mut world).map_or_else(Story::new, |own| Story::of(own.played(), own.labels()));
        story.extend_told(drain_told(&mut world));
        let begun = world.happened();
        let live = world.receive().map(|known_until| Live {
            known_until,
            follows: true,
        });
        let snapshot = world.snapshot();
        story.account = details(&mut world).and_then(Details::account);
        story.start = Some(Start::of(&snapshot, story.labels().is_some()));
        Self {
            live,
            end: None,
            has_impossible_start: begun == 0 && possible::obstacle(&snapshot).is_some(),
            machine: machine_facts_of(&mut world, &snapshot),
            snapshot,
            snapshot_at: (BranchId::MAIN, timeline.beginning()),
            ends: BTreeMap::new(),
            clients: OnceCell::new(),
            clients_at: None,
            disk: None,
            own_disks: own_disks_of(&mut world),
            travels: Travels::new(world.told().saturating_sub(story.len() as u64)),
            journey: PRESENT.clone(),
            world,
            story,
            timeline,
            unspent: Duration::ZERO,
            work_limit: None,
            search: None,
            goal: None,
            guide: None,
            is_note_over: false,
            journal: None,
            watcher: Watcher::default(),
            is_stopped: false,
            compared: Default::default(),
            is_scripted: false,
            has_failed: false,
            begun,
            work: 0,
            mirrored: Mirrored::Branch(BranchId::MAIN),
        }
    }

    /// Starts a journal of the story, see [`drain_journal`](Self::drain_journal).
    pub fn keep_journal(&mut self) {
        self.journal = Some(self.story.to_vec());
    }

    /// Returns the lines since the last call. Empty if no journal is kept.
    pub fn drain_journal(&mut self) -> Vec<StoryLine> {
        self.journal.as_mut().map_or_else(Vec::new, std::mem::take)
    }

    /// Limits the wall time of each tick, so that frames are drawn in time. Work that doesn't fit
    /// is left to later ticks, so the cluster runs slower. Without a limit, a run doesn't depend on
    /// the speed of the machine.
    pub fn limit_work(&mut self, longest: Duration, clock: Clock) {
        self.work_limit = Some(WorkLimit { longest, clock });
    }

    /// Reports the progress of long work to this watcher, which can stop the work.
    pub fn watch(&mut self, watcher: Watcher) {
        self.watcher = watcher;
    }

    /// Does long work that ends at the time `goal`. If it is part of other long work, only the
    /// outer work is reported.
    fn work<T>(&mut self, what: &'static str, goal: VirtualTime, work: impl FnOnce(&mut Self) -> T) -> T {
        let new = Work::new(&self.watcher, what, goal);
        if let Some(outer) = self.world.work_on(Some(new)) {
            self.world.work_on(Some(outer));
            return work(self);
        }
        let done = work(self);
        self.is_stopped = self.world.work_on(None).is_some_and(|work| work.is_stopped());
        done
    }

    /// Returns true if the last long work was stopped before its end. Resets the flag.
    pub fn take_stopped(&mut self) -> bool {
        std::mem::take(&mut self.is_stopped)
    }

    /// Returns the number of events that have been executed at the current time.
    pub fn carried_out(&self) -> u32 {
        self.world.carried_out()
    }

    /// Returns true if the run is short enough to be shared and repeated.
    pub fn is_repeatable(&self) -> bool {
        self.world.happened().saturating_sub(self.begun) <= REPLAY_MOST
    }

    /// Takes over the files and the settings of the previous session: the story filter, the work
    /// limit and the watcher.
    pub fn take_over(&mut self, before: Self) {
        self.story.show_only(before.story.filter().cloned());
        self.work_limit = before.work_limit;
        self.watcher = before.watcher;
        self.world.take_files_from(before.world);
        self.mirrored = Mirrored::Never;
    }

    /// Returns what the data folder must follow if this run is opened again at this moment.
    pub(crate) fn mirrored_again(&self) -> Mirrored {
        match self.mirrored {
            _ if self.is_mirrored() => Mirrored::Branch(BranchId::MAIN),
            Mirrored::Never => Mirrored::Never,
            Mirrored::Branch(_) | Mirrored::Waiting => Mirrored::Waiting,
        }
    }

    pub(crate) fn mirror(&mut self, mirrored: Mirrored) {
        self.mirrored = mirrored;
        self.look();
    }

    fn is_mirrored(&self) -> bool {
        self.mirrored == Mirrored::Branch(self.timeline.branch().id()) && !self.timeline.is_past(&self.world)
    }

    /// Returns a number that grows with each command, bookmark, edit and answer of the user. It is 0 if
    /// the user has only watched.
    pub(crate) fn work_done(&self) -> u64 {
        self.work
    }

    /// Counts something that the user did, and that must not be lost.
    pub(crate) fn note_work(&mut self) {
        self.work += 1;
    }

    /// Counts a change of the cluster by the user.
    fn note_change(&mut self) {
        self.note_work();
        if self.mirrored != Mirrored::Never {
            self.mirrored = Mirrored::Branch(self.timeline.branch().id());
        }
    }

    /// Makes time stop at this time, for example because a task ends. `None` removes the limit.
    pub fn end_at(&mut self, end: Option<VirtualTime>) {
        self.end = end;
    }

    /// Returns true if time has stopped because of [`end_at`](Self::end_at).
    pub fn is_over(&self) -> bool {
        self.end.is_some_and(|end| self.world.now() >= end)
    }

    /// Returns the cluster, for example to save it.
    pub fn world_mut(&mut self) -> &mut W {
        &mut self.world
    }

    /// Lets time continue after a violation.
    pub fn go_on(&mut self) {
        self.world.go_on();
    }

    /// Lets time continue if a rule is off, and the violation is not its first harm. Returns true if so.
    pub(crate) fn pass_side_effect(&mut self) -> bool {
        let lacks_rule = self.snapshot.settings.rules.broken().next().is_some();
        let passes = lacks_rule
            && self.world.is_halted()
            && details(&mut self.world).is_some_and(|own| own.is_side_effect());
        if passes {
            self.world.go_on();
        }
        passes
    }

    /// Syncs the files that mirror the servers' disks. Called when time is paused.
    pub fn sync_files(&mut self) {
        self.world.sync_files();
    }

    /// Returns the errors of those files since the last call.
    pub fn drain_complaints(&mut self) -> Vec<String> {
        self.world.drain_complaints()
    }

    /// Returns the current state of the cluster.
    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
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
    pub(crate) fn requests(&self, count: usize) -> Vec<ClientBar> {
        self.world.requests(count)
    }

    /// Reads a server's disk, unless this was done for the current moment. `None` closes the disk.
    pub fn read_disk(&mut self, node: Option<NodeId>) {
        if self.disk.as_ref().map(|records| records.node) != node {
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

    /// Sets the story filter. `None` shows all lines.
    pub fn show_only(&mut self, filter: Option<Filter>) {
        self.story.show_only(filter);
    }

    /// Returns the recorded commands.
    pub fn commands(&self) -> &[TimedCommand] {
        self.timeline.commands()
    }

    /// Returns the recorded run up to the current moment.
    pub fn run_so_far(&self) -> Recording<'_> {
        Recording {
            commands: self.commands(),
            until: self.snapshot.now,
            events: self.carried_out(),
        }
    }

    /// Returns the whole run of the current branch, also if the session shows its past. If the last
    /// command was undone, the run ends before it.
    pub fn whole_run(&self) -> Recording<'_> {
        if self.travels.has_undone() {
            return self.run_so_far();
        }
        let end = self.timeline.end();
        Recording {
            commands: self.timeline.branch().commands(),
            until: end.at,
            events: end.after,
        }
    }

    /// Returns the violated safety property, if any.
    pub fn violation(&self) -> Option<Banner> {
        let mut banner = self.world.violation()?;
        // A mistake that depends on chance has other values after a save. They must agree with its states.
        if let Some(finding) = self
            .machine
            .finding
            .as_ref()
            .filter(|_| banner.at == self.snapshot.now)
        {
            finding
                .violation
                .property
                .title()
                .clone_into(&mut banner.property);
            banner.detail.clone_from(&finding.violation.detail);
        }
        if self.has_impossible_start {
            banner.detail = format!("{} {}", possible::CAUSE, banner.detail);
        }
        Some(banner)
    }

    /// True if the session began with a hand-written state that Raft can't reach.
    pub(crate) fn has_impossible_start(&self) -> bool {
        self.has_impossible_start
    }

    /// Starts long work that does not run this cluster.
    pub(crate) fn begin_work(&self, what: &'static str) -> Work {
        Work::new(&self.watcher, what, VirtualTime::default())
    }

    /// Returns true in manual mode, in which the user chooses each event.
    pub fn is_manual(&self) -> bool {
        self.snapshot.settings.manual
    }

    /// Returns true if the session shows a real cluster that is running.
    pub fn is_live(&self) -> bool {
        self.live.is_some()
    }

    /// Stays at this moment while a real cluster runs on.
    pub fn stay(&mut self) {
        if let Some(live) = &mut self.live {
            live.follows = false;
        }
    }

    /// Takes over what a real cluster has done meanwhile, also while the session shows the past.
    pub fn receive(&mut self) {
        if let (Some(live), Some(known_until)) = (&mut self.live, self.world.receive()) {
            live.known_until = known_until;
            if !live.follows {
                self.look();
            }
        }
    }

    /// Returns true if time can continue: events, commands or a goal are pending, and no property is
    /// violated.
    pub fn is_alive(&self) -> bool {
        if self.live.is_some() {
            return self.world.violation().is_none();
        }
        let is_to_come = |next: &&TimedCommand| next.at <= self.world.now() || !self.is_manual();
        let next = self.timeline.next_command().filter(is_to_come);
        let is_due = self.world.next_event_at().is_some() || next.is_some() || self.goal_time().is_some();
        is_due && !self.is_over() && self.world.violation().is_none()
    }

    /// Executes a command and records it.
    ///
    /// # Errors
    ///
    /// Returns the reason if the command is invalid. Nothing is recorded then.
    pub fn command(&mut self, command: Command) -> Result<(), CommandError> {
        self.unsaved_command(command)?;
        self.note_change();
        if self.is_mirrored() {
            self.world.resume_files();
        }
        Ok(())
    }

    /// Like [`command`](Self::command), for a command that is not the user's own.
    pub(crate) fn scripted_command(&mut self, command: Command) -> Result<(), CommandError> {
        self.as_script(|session| session.unsaved_command(command))
    }

    fn as_script<T>(&mut self, commands: impl FnOnce(&mut Self) -> T) -> T {
        self.is_scripted = true;
        let done = commands(self);
        self.is_scripted = false;
        done
    }

    /// Like [`command`](Self::command), for a command that is no work to be saved, such as a move in a level.
    pub(crate) fn unsaved_command(&mut self, command: Command) -> Result<(), CommandError> {
        if let Some(live) = self.live {
            if !live.follows {
                let reason = "This is the past. End returns to the running cluster";
                return Err(CommandError::Observed(reason.to_owned()));
            }
            // The recording contains the command.
            return self.world.command(command);
        }
        let (given, told) = (self.timeline.here(&self.world), self.world.told());
        self.world.command(command.clone())?;
        let left = self.timeline.command(&mut self.world, given, command);
        self.branched(left, told);
        self.leave_cursor();
        self.harvest();
        self.look();
        Ok(())
    }

    /// Repeats a recorded run. It ends at the time `until`, after `events` events at that time.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a command fails, or if the run is longer than
    /// [`REPLAY_MOST`]. The session then stays where the run stopped.
    pub fn replay(
        &mut self,
        commands: &[TimedCommand],
        until: VirtualTime,
        events: u32,
    ) -> Result<(), String> {
        let until = until.max(self.world.now());
        let replayed = self.at_once(|session| {
            session.work("repeating the run", until, |session| {
                session.replay_all(commands, until, events)
            })
        });
        self.harvest();
        self.look();
        replayed
    }

    fn replay_all(
        &mut self,
        commands: &[TimedCommand],
        until: VirtualTime,
        events: u32,
    ) -> Result<(), String> {
        for timed in commands {
            self.replay_into(timed.at, timed.after)?;
            let done = self.replay_command(timed);
            done.map_err(|error| format!("The command at {} can't be repeated: {error}", timed.at))?;
        }
        self.replay_into(until, events)
    }

    fn replay_command(&mut self, timed: &TimedCommand) -> Result<(), CommandError> {
        let given = self.timeline.here(&self.world);
        self.world.command(timed.command.clone())?;
        self.timeline
            .command(&mut self.world, given, timed.command.clone());
        self.harvest();
        Ok(())
    }

    fn replay_into(&mut self, at: VirtualTime, after: u32) -> Result<(), String> {
        while self.is_repeatable() {
            if self.replay_portion(at, after) {
                return Ok(());
            }
            if !self.world.goes_on() {
                return Err(format!(
                    "Stopped at {} of {at} s. Space continues from here",
                    self.world.now()
                ));
            }
        }
        Err(format!(
            "The run is longer than {REPLAY_MOST} events, so it was repeated only up to {} of {at} s",
            self.world.now()
        ))
    }

    /// Executes up to [`PORTION`] events, also after violations. Returns true if the moment is reached.
    fn replay_portion(&mut self, at: VirtualTime, after: u32) -> bool {
        let mut left = PORTION;
        let stop = self.play(&mut Player::to(at, after), |_| {
            left -= 1;
            left > 0
        });
        self.harvest();
        stop != Stop::Interrupted
    }

    /// Returns a sentence about a scheduled command that the cluster has refused since the last call.
    pub(crate) fn take_refusal(&mut self) -> Option<String> {
        details(&mut self.world)?.take_refusal()
    }

    /// Returns the servers whose disks have their own settings.
    pub(crate) fn own_disks(&self) -> &Disks {
        &self.own_disks
    }

    /// Returns the facts about a user's state machine.
    pub(crate) fn machine_facts(&self) -> &MachineFacts {
        &self.machine
    }

    /// Takes over new lines of the story, except those that are known from before. Returns true if
    /// there were any lines.
    fn harvest(&mut self) -> bool {
        let mut lines = drain_told(&mut self.world);
        if self.is_scripted {
            credit_to_script(&mut lines);
        }

        let has_lines = !lines.is_empty();
        let first = self.world.told().saturating_sub(lines.len() as u64);
        let known = self.travels.untold + self.story.chronicle().told();
        let known = usize::try_from(known.saturating_sub(first)).unwrap_or(usize::MAX);
        if let Some(journal) = &mut self.journal {
            journal.extend(lines.iter().skip(known).map(|(line, _)| line.clone()));
        }
        self.story.extend_told(lines.into_iter().skip(known));
        if self.story.len() > LINES_MAX {
            self.story.rewrite(Chronicle::shorten);
        }
        has_lines
    }
}

/// A violated safety property.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Banner {
    /// The name of the property: `Leader Completeness`.
    pub property: String,
    /// The violation: `S5 leads term 5 without entry 2`.
    pub detail: String,
    /// The time of the violation.
    pub at: VirtualTime,
}

/// A recorded run.
#[derive(Clone, Copy, Debug)]
pub struct Recording<'a> {
    /// The commands, in order of time.
    pub commands: &'a [TimedCommand],
    /// The current time, at which the recording ends.
    pub until: VirtualTime,
    /// The number of events that have been executed at that time.
    pub events: u32,
}

#[cfg(test)]
mod tests;
