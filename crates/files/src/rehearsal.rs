//! Plays commands once without a screen, to learn what they mean and when they happen.
//!
//! Runs are deterministic. So the result, a list of released commands with their moments, gives the same
//! run on every screen.

mod effect;
mod facts;

use std::collections::VecDeque;
use std::time::Duration;

use raft_simulator::__private::Played;

pub(crate) use self::effect::{comes_first, takes_time};
use crate::language::{Cluster, Naming, Order, OrderError, TimedOrder, WAIT_MAX, Wait};
use crate::language::{commands_of, empty_link, spelling_of, time_of};
use crate::lesson::{CommandKind, Condition, LectureNote, Watch, latest_leader};
use crate::machine::{Inspect, KeyValue};
use crate::playground::{
    Checkpoint, Command, CommandError, HostKind, ImageError, Record, Rewind, Snapshot, TimedCommand, World,
};
use crate::save::Save;
use crate::save::board::Names;
use crate::types::{NodeId, Term, VirtualTime};

/// Maximum number of events that are played in advance. Five idle servers have 11,000 in a minute.
pub(crate) const EVENTS_MAX: u64 = 500_000;

/// A stretch of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Run {
    /// The commands, in order.
    pub commands: Vec<TimedCommand>,
    /// The time at its end.
    pub until: VirtualTime,
    /// Number of events that are executed at that time.
    pub events: u32,
    /// Hash of the trace at its end.
    pub hash: u128,
    /// The server whose answer to a request ends it. The logs then mark what has decided.
    pub decider: Option<NodeId>,
}

/// Why a rehearsal can't do what a file asks for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Mishap {
    #[error("{0}")]
    Unreadable(String),
    #[error("No server leads at this moment. Give the command later, or name a server")]
    NoLeader,
    #[error("{0}")]
    Refused(String),
    #[error("This does not happen within {} s. Instead, {instead}", WAIT_MAX.as_secs())]
    Unmet { instead: String },
    #[error("Time stands still in manual mode. `manual off` ends it")]
    Manual,
    #[error(
        "The run has more than {EVENTS_MAX} events here, which is the limit. Wait less, or slow the workload"
    )]
    TooLong,
}

/// A cluster that is played in advance. Violations do not stop it.
pub struct Rehearsal<M = KeyValue> {
    world: World<M>,
    names: Names,
    played: &'static Played,
    progress: Progress,
    /// The records of the last command or event.
    records: Vec<Record>,
    /// The number of events that may still be executed.
    budget: u64,
}

/// The state of a rehearsal besides its world.
#[derive(Clone, Default)]
struct Progress {
    /// The commands that the save has scheduled. The screen counts them as events.
    agenda: VecDeque<TimedCommand>,
    /// The time of the last of them that was executed, and their number at that time.
    scheduled: (VirtualTime, u32),
    /// All commands so far.
    given: Vec<TimedCommand>,
    /// The leader of the highest term before any command so far.
    leader: Option<(Term, NodeId)>,
}

/// A moment to which a rehearsal can return.
pub(crate) struct Mark(Checkpoint, Progress);

impl Rehearsal {
    /// Begins with a save.
    pub fn of(save: &Save) -> Result<Self, ImageError> {
        let world = World::restore(save.image.clone(), HostKind::Inline, None)?;
        Ok(Self::new(world, &save.then))
    }
}

impl<M: Inspect + Default> Rehearsal<M> {
    /// Begins with a cluster, and the commands that are scheduled for it.
    pub fn new(world: World<M>, agenda: &[TimedCommand]) -> Self {
        Self {
            world,
            names: Names::default(),
            played: Played::key_value(),
            progress: Progress {
                agenda: agenda.iter().cloned().collect(),
                ..Progress::default()
            },
            records: Vec::new(),
            budget: EVENTS_MAX,
        }
    }

    /// Sets the number of events that may be executed.
    #[must_use]
    pub fn up_to(self, budget: u64) -> Self {
        Self { budget, ..self }
    }

    /// Lets this state machine check typed proposals. It must be `M`, and the default is the key-value store.
    #[must_use]
    pub fn playing(self, played: &'static Played) -> Self {
        Self { played, ..self }
    }

    /// Lets commands use these names for the servers. They must be the typed ones, not the shown ones.
    #[must_use]
    pub fn named(self, names: Names) -> Self {
        Self { names, ..self }
    }

    /// Returns the commands that these orders mean at their moments. Commands that the cluster refuses are
    /// among them, so that the real run says so.
    pub fn resolve(mut self, orders: &[TimedOrder]) -> Result<Vec<TimedCommand>, OrderError> {
        let last_typed = orders.iter().rposition(|timed| timed.released().is_none());
        let (played, rest) = orders.split_at(last_typed.map_or(0, |last| last + 1));

        let mut resolved = Vec::new();
        for &TimedOrder { at, after, ref order } in played {
            self.run_into(at, after).map_err(|mishap| order.error(mishap))?;
            for command in self.meaning(order)? {
                drop(self.give(command.clone()));
                resolved.push(TimedCommand { at, after, command });
            }
        }
        resolved.extend(rest.iter().filter_map(TimedOrder::released));
        Ok(resolved)
    }

    /// Returns the commands that an order means now.
    pub(crate) fn meaning(&mut self, order: &Order) -> Result<Vec<Command>, OrderError> {
        match order.released() {
            Some(command) => Ok(vec![command.clone()]),
            None => self.read(&order.text()).map_err(|mishap| order.error(mishap)),
        }
    }

    /// Returns the commands that a typed line means now.
    pub(crate) fn read(&mut self, line: &str) -> Result<Vec<Command>, Mishap> {
        self.with_cluster(|cluster| {
            let names_leader = line
                .split(|sign: char| !sign.is_alphabetic())
                .any(|word| word == "leader");
            match commands_of(line, cluster) {
                Err(_) if names_leader && cluster.snapshot.leaders().is_empty() => Err(Mishap::NoLeader),
                commands => commands.map_err(Mishap::Unreadable),
            }
        })
    }

    /// Returns the names of the servers for sentences.
    pub(crate) fn shown_names(&self) -> Names {
        Naming::in_file(&self.names).shown()
    }

    /// Returns the line that a person would type for a command now.
    pub(crate) fn spell(&mut self, command: &Command) -> String {
        self.with_cluster(|cluster| spelling_of(command, cluster))
    }

    /// Describes the cluster in a few words.
    pub(crate) fn summary(&mut self) -> String {
        facts::summary(&self.world.snapshot(), &self.shown_names())
    }

    /// Lends the cluster of this moment to the parser.
    pub(crate) fn with_cluster<T>(&mut self, work: impl FnOnce(&Cluster<'_>) -> T) -> T {
        work(&Cluster {
            snapshot: &self.world.snapshot(),
            selected: None,
            disks: &raft_simulator::__private::own_disks(&self.world),
            names: Naming::in_file(&self.names),
            played: self.played,
        })
    }

    /// Executes a command now.
    pub(crate) fn give(&mut self, command: Command) -> Result<(), Mishap> {
        self.progress.leader = latest_leader(&self.world.snapshot()).max(self.progress.leader);

        self.world.go_on();
        let timed = TimedCommand {
            at: self.world.now(),
            after: self.world.carried_out(),
            command: command.clone(),
        };
        self.world.command(command).map_err(|error| match error {
            CommandError::NoLeader => Mishap::NoLeader,
            error => Mishap::Refused(self.shown_names().apply(&error.to_string())),
        })?;
        self.progress.given.push(timed);
        self.collect_records();
        Ok(())
    }

    /// Says why a server has refused the request that was just given, or returns `None` if none has.
    pub(crate) fn refusal(&self) -> Option<String> {
        let refusal = self.records.iter().find_map(facts::refusal_in)?;
        Some(self.shown_names().apply(&refusal))
    }

    fn collect_records(&mut self) {
        self.records.clear();
        self.world.drain_records_into(&mut self.records);
    }

    /// Lets time run.
    pub(crate) fn wait(&mut self, wait: &Wait) -> Result<(), Mishap> {
        if self.world.is_manual() && *wait != Wait::For(Duration::ZERO) {
            return Err(Mishap::Manual);
        }

        match wait {
            Wait::For(time) => self.run_into(self.world.now().after(*time), 0),
            Wait::Events(count) => (0..*count).try_for_each(|_| self.step().map(drop)),
            Wait::Until(goal) => {
                let mut lookout = goal.lookout(&self.world.snapshot(), self.progress.leader);
                self.run_to_goal(goal.condition(), self.world.now(), |now| lookout.is_met(now))
            }
        }
    }

    /// Plays a note of a scene as a lecture does. `commands` gives its commands.
    pub(crate) fn play_note<E>(
        &mut self,
        note: &LectureNote,
        commands: impl FnOnce(&mut Self) -> Result<(), E>,
    ) -> Result<Result<(), Mishap>, E> {
        // The watch must see the leader before a command stops it.
        let mut watch = note.until.clone().map(Watch::new);
        if let Some(watch) = &mut watch {
            watch.is_met(&self.world.snapshot(), &[]);
        }
        let time = Duration::from_millis(note.for_ms.unwrap_or_default().into());
        let earliest = self.world.now().after(time);

        commands(self)?;
        let is_met = |now: &Snapshot| watch.as_mut().is_none_or(|watch| watch.is_met(now, &[]));
        Ok(self.run_to_goal(note.until.as_ref(), earliest, is_met))
    }

    /// Runs up to the first event from the time `earliest` on at which a goal is met. `condition` is a part
    /// of it.
    fn run_to_goal(
        &mut self,
        condition: Option<&Condition>,
        earliest: VirtualTime,
        mut is_met: impl FnMut(&Snapshot) -> bool,
    ) -> Result<(), Mishap> {
        let earliest = earliest.max(condition.and_then(time_of).unwrap_or_default());
        let latest = self.world.now().after(WAIT_MAX).max(earliest);

        loop {
            let is_early = self.world.now() < earliest;
            if !is_early && is_met(&self.world.snapshot()) {
                return Ok(());
            }

            if is_early && self.world.is_manual() {
                return Err(Mishap::Manual);
            } else if is_early && !self.is_due_by(earliest) {
                self.run_into(earliest, 0)?;
            } else if !self.is_due_by(latest) || !self.step()? {
                let instead = facts::instead_of(condition, &self.world.snapshot(), &self.shown_names());
                return Err(Mishap::Unmet { instead });
            }
        }
    }

    /// Returns the link of a command for a message, if no message is on it yet.
    pub(crate) fn empty_link(&mut self, arguments: &str) -> Option<(NodeId, NodeId)> {
        self.with_cluster(|cluster| empty_link(arguments, cluster))
    }

    /// Executes all events before `time` and the first `events` at `time`, and moves time there.
    pub(crate) fn run_into(&mut self, time: VirtualTime, events: u32) -> Result<(), Mishap> {
        while self.is_due_before(time, events) && self.step()? {}

        self.world.go_on();
        self.world.run_into(time, 0);
        Ok(())
    }

    /// True if the next event is before `time`, or is one of the first `events` at `time`.
    pub(crate) fn is_due_before(&self, time: VirtualTime, events: u32) -> bool {
        let (now, done) = self.moment();
        let done = if now == time { done } else { 0 };
        self.next_at()
            .is_some_and(|at| at < time || at == time && done < events)
    }

    fn is_due_by(&self, time: VirtualTime) -> bool {
        self.next_at().is_some_and(|at| at <= time)
    }

    fn next_at(&self) -> Option<VirtualTime> {
        let scheduled = self.next_scheduled().map(|next| next.at);
        self.world.next_event_at().into_iter().chain(scheduled).min()
    }

    fn next_scheduled(&self) -> Option<&TimedCommand> {
        let is_to_come = |next: &&TimedCommand| next.at <= self.world.now() || !self.world.is_manual();
        self.progress.agenda.front().filter(is_to_come)
    }

    /// Executes the next event or scheduled command. Returns false if nothing is scheduled.
    pub(crate) fn step(&mut self) -> Result<bool, Mishap> {
        self.budget = self.budget.checked_sub(1).ok_or(Mishap::TooLong)?;
        self.world.go_on();

        let is_first = |next: &&TimedCommand| !Rewind::is_due_before(&self.world, next.at, next.after);
        let Some(next) = self.next_scheduled().filter(is_first).cloned() else {
            let has_stepped = self.world.step();
            self.collect_records();
            return Ok(has_stepped);
        };

        self.progress.agenda.pop_front();
        self.world.run_into(next.at, next.after);
        // As on the screen, a scheduled command that is no longer possible has no effect.
        drop(self.give(next.command));

        let (now, done) = self.moment();
        self.progress.scheduled = (now, done - self.world.carried_out() + 1);
        Ok(true)
    }

    /// Returns the time, and the number of events and scheduled commands that were executed at it.
    pub(crate) fn moment(&self) -> (VirtualTime, u32) {
        let (at, count) = self.progress.scheduled;
        let scheduled = if at == self.world.now() { count } else { 0 };
        (self.world.now(), self.world.carried_out() + scheduled)
    }

    pub(crate) fn snapshot(&mut self) -> Snapshot {
        self.world.snapshot()
    }

    pub(crate) const fn budget(&self) -> u64 {
        self.budget
    }

    /// Returns the scheduled commands that are still to come.
    pub(crate) fn agenda(&self) -> Vec<TimedCommand> {
        self.progress.agenda.iter().cloned().collect()
    }

    /// Returns the number of commands so far.
    pub(crate) const fn commands(&self) -> usize {
        self.progress.given.len()
    }

    /// True if a command of this kind was executed.
    pub(crate) fn has_given(&self, kind: CommandKind) -> bool {
        self.progress
            .given
            .iter()
            .any(|timed| CommandKind::of(&timed.command) == kind)
    }

    /// Returns the run up to now, without its first `skipped` commands. It contains the scheduled commands,
    /// so it must be played on a save without them.
    pub(crate) fn run_after(&self, skipped: usize) -> Run {
        Run {
            commands: self.progress.given[skipped..].to_vec(),
            until: self.world.now(),
            events: self.world.carried_out(),
            hash: self.world.trace_hash(),
            decider: None,
        }
    }

    /// Returns `None` while the state can't be copied, because a disk has just failed.
    pub(crate) fn mark(&mut self) -> Option<Mark> {
        Some(Mark(self.world.checkpoint().ok()?, self.progress.clone()))
    }

    pub(crate) fn return_to(&mut self, Mark(checkpoint, progress): &Mark) {
        let returned = self.world.return_to(checkpoint);
        returned.expect("a world without programs and files can return to its checkpoint");
        self.progress = progress.clone();
    }
}
