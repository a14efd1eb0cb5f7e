//! Programs with and without a memory of their answers.
//!
//! The user can go back in time, but a program can't. So its answers are remembered: the same event
//! after the same events gets the same answer again, without the program. Only a new event after
//! going back needs a process that has handled all earlier events. If the program supports dumps, it
//! continues from the last one. Otherwise a new process repeats all events.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use raft_simulator::playground::{
    EventId, Program, ProgramAnswer, ProgramClock, ProgramEvent, ProgramFailure, ProgramMessage, TimedAnswer,
};

use super::lines::{self, ReportedLog};
use super::process::{ProgramLauncher, ProgramProcess, shortened};

/// Number of events between two dumps of a program, at the beginning.
const EVENTS_PER_DUMP: u32 = 200;
/// Maximum size of the dumps of a program, in bytes. Then every second one is forgotten.
const DUMPS_MAX: u64 = 64 << 20;
/// Maximum size of the remembered answers of a program that supports dumps, in bytes.
const ANSWERS_MAX: u64 = 64 << 20;
/// Maximum size of the events that a program gets at once, in bytes. They fit into a pipe on all
/// systems.
const BATCH_MAX: usize = 16 << 10;

/// A running program, and how far it is.
struct LiveProgram {
    process: ProgramProcess,
    /// The last event that it handled. `None` for a new process.
    at: Option<EventId>,
    /// The log that it last reported.
    log: ReportedLog,
}

impl LiveProgram {
    fn start(launcher: &ProgramLauncher) -> Result<Self, String> {
        Ok(Self {
            process: launcher.launch()?,
            at: None,
            log: ReportedLog::default(),
        })
    }

    /// Passes an event to the program. After a failure, the process is of no use any more.
    fn ask(
        &mut self,
        launcher: &ProgramLauncher,
        (event, now): (&ProgramEvent, Option<Duration>),
    ) -> Result<(Arc<ProgramAnswer>, Option<ProgramClock>), ProgramFailure> {
        let line = self
            .process
            .ask(lines::name_of(event, now), &lines::line_at(event, now));
        let read = line.and_then(|line| lines::answer_at((event, now), &line, &mut self.log));
        let parsed = read.map_err(|what| self.failure(launcher, &what))?;
        if now.is_none() && parsed.clock.is_some() {
            launcher.has_clock.store(true, Ordering::Relaxed);
            launcher
                .is_for_labrpc
                .store(parsed.is_for_labrpc, Ordering::Relaxed);
        }
        let printed = self.process.printed();
        Ok((
            Arc::new(ProgramAnswer {
                printed,
                ..parsed.answer
            }),
            parsed.clock,
        ))
    }

    /// Returns the program at this moment.
    fn dump(&mut self, launcher: &ProgramLauncher) -> Result<ProgramDump, ProgramFailure> {
        let line = self.process.ask("dump", lines::DUMP);
        let text = line.and_then(|line| lines::dump_of(&line));
        let text = text.map_err(|what| self.failure(launcher, &what))?;
        let log = self.log.clone();
        Ok(ProgramDump { text, log })
    }

    /// Returns the program to an earlier moment, or to one of another branch.
    fn restore(&mut self, launcher: &ProgramLauncher, dump: &ProgramDump) -> Result<(), ProgramFailure> {
        let line = self.process.ask("restore", &lines::restoring(&dump.text));
        let restored = line.and_then(|line| lines::check_restored(&line));
        restored.map_err(|what| self.failure(launcher, &what))?;
        self.log = dump.log.clone();
        Ok(())
    }

    /// Adds the subject to the description of a mistake, and what the program printed to standard
    /// error.
    fn failure(&mut self, launcher: &ProgramLauncher, what: &str) -> ProgramFailure {
        let printed = self.process.printed();
        launcher.last_words.get_or_init(|| printed.clone());
        // Node.js, for example, prints its version after the error.
        let names_error = |line: &&String| {
            ["Error", "Exception", "panic"]
                .iter()
                .any(|word| line.contains(word))
        };
        let error = printed.iter().rfind(names_error).or(printed.last());
        let error = error.map(|error| format!(": {}", shortened(error)));
        let reason = format!(
            "{}'s program {what}{}",
            launcher.server(),
            error.unwrap_or_default()
        );
        ProgramFailure { reason, printed }
    }
}

/// A program in a run that only moves forward.
pub(super) struct ForwardOnlyProgram {
    launcher: ProgramLauncher,
    live: Option<LiveProgram>,
    last: u32,
    has_clock: bool,
}

impl ForwardOnlyProgram {
    /// Starts the program.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if it can't start.
    pub(super) fn start(launcher: ProgramLauncher) -> Result<Self, String> {
        let live = Some(LiveProgram::start(&launcher)?);
        Ok(Self {
            launcher,
            live,
            last: 0,
            has_clock: false,
        })
    }
}

impl Program for ForwardOnlyProgram {
    fn handle(
        &mut self,
        after: Option<EventId>,
        event: &ProgramEvent,
    ) -> Result<(EventId, Arc<ProgramAnswer>), ProgramFailure> {
        let (id, answer, _) = self.handle_at(after, event, Duration::ZERO)?;
        Ok((id, answer))
    }

    fn handle_at(
        &mut self,
        after: Option<EventId>,
        event: &ProgramEvent,
        now: Duration,
    ) -> Result<TimedAnswer, ProgramFailure> {
        let mut live = match self.live.take().filter(|live| live.at == after) {
            Some(live) => live,
            None if after.is_none() => LiveProgram::start(&self.launcher)?,
            None => return Err(format!("{}'s program can't go back in time", self.launcher.server()).into()),
        };
        let now = (self.has_clock && after.is_some()).then_some(now);
        let (answer, clock) = live.ask(&self.launcher, (event, now))?;
        self.has_clock = clock.is_some();
        self.last += 1;
        let id = EventId(self.last);
        live.at = Some(id);
        self.live = Some(live);
        Ok((id, answer, clock))
    }
}

/// An event with its answer.
struct CachedProgramAnswer {
    after: Option<EventId>,
    event: ProgramEvent,
    /// The time of the event, and the clock after it, if the program has one.
    now: Option<Duration>,
    clock: Option<ProgramClock>,
    /// `None` if it was forgotten. The program can repeat it from the last dump.
    answer: Option<Arc<ProgramAnswer>>,
    /// Events that followed, in each branch of the run another one.
    next: Vec<EventId>,
    /// The program after this event.
    dump: Option<ProgramDump>,
    /// Number of events since the last dump, or since the start of the process.
    since_dump: u32,
}

/// A program at one moment, and the log that it had reported.
struct ProgramDump {
    text: Arc<str>,
    log: ReportedLog,
}

impl ProgramDump {
    /// Returns the approximate size in memory, in bytes. The contents of entries are shared.
    fn weight(&self) -> u64 {
        self.text.len() as u64 + self.log.weight()
    }
}

/// A program whose answers are remembered.
pub(super) struct RewindableProgram {
    launcher: ProgramLauncher,
    live: Option<LiveProgram>,
    /// All events so far. An [`EventId`] is a position in this list.
    known: Vec<CachedProgramAnswer>,
    /// The first events of all processes.
    first: Vec<EventId>,
    /// Events with a remembered answer, oldest first, and the approximate size of each answer in
    /// bytes. Only used if the program supports dumps.
    remembered: VecDeque<(EventId, u64)>,
    remembered_bytes: u64,
    /// True if the program supports dumps.
    can_dump: bool,
    /// Events with a dump, oldest first, and the approximate size of all dumps in bytes.
    dumps: Vec<EventId>,
    dumps_bytes: u64,
    events_per_dump: u32,
}

impl RewindableProgram {
    /// Starts the program.
    ///
    /// # Errors
    ///
    /// Returns a sentence for the user if it can't start.
    pub(super) fn start(launcher: ProgramLauncher) -> Result<Self, String> {
        let live = Some(LiveProgram::start(&launcher)?);
        Ok(Self {
            launcher,
            live,
            known: Vec::new(),
            first: Vec::new(),
            remembered: VecDeque::new(),
            remembered_bytes: 0,
            can_dump: false,
            dumps: Vec::new(),
            dumps_bytes: 0,
            events_per_dump: EVENTS_PER_DUMP,
        })
    }

    fn known(&self, id: EventId) -> &CachedProgramAnswer {
        &self.known[id.0 as usize]
    }

    fn known_mut(&mut self, id: EventId) -> &mut CachedProgramAnswer {
        &mut self.known[id.0 as usize]
    }

    /// Returns the events that followed this one.
    fn next(&mut self, after: Option<EventId>) -> &mut Vec<EventId> {
        match after {
            Some(after) => &mut self.known_mut(after).next,
            None => &mut self.first,
        }
    }

    /// Returns the events up to `last` in their order, from the first one after a place at which a
    /// process can begin. Also returns that place.
    fn events_until(
        &self,
        last: Option<EventId>,
        can_begin: impl Fn(EventId) -> bool,
    ) -> (Option<EventId>, Vec<EventId>) {
        let mut events = Vec::new();
        let mut from = last;
        while let Some(id) = from.filter(|id| !can_begin(*id)) {
            events.push(id);
            from = self.known(id).after;
        }
        events.reverse();
        (from, events)
    }

    /// Returns a process that has handled the events up to `after`, and no others. It continues from
    /// the last dump before, or repeats all events.
    fn process_after(&mut self, after: Option<EventId>) -> Result<LiveProgram, ProgramFailure> {
        let live = self.live.take();
        let at = live.as_ref().and_then(|live| live.at);
        let (from, events) = self.events_until(after, |id| at == Some(id) || self.known(id).dump.is_some());
        let dump = from.and_then(|id| self.known(id).dump.as_ref());
        let (mut live, is_restored) = match (live, dump) {
            (Some(live), _) if live.at == from => (live, false),
            (live, Some(dump)) => {
                let mut live = live.map_or_else(|| LiveProgram::start(&self.launcher), Ok)?;
                live.restore(&self.launcher, dump)?;
                live.at = from;
                (live, true)
            }
            (_, None) => (LiveProgram::start(&self.launcher)?, false),
        };
        let Some(other) = self.repeat(&mut live, &events)? else {
            if is_restored || !events.is_empty() {
                // The Story already has what the program printed after these events.
                live.process.printed();
            }
            return Ok(live);
        };
        // Without `restore`, a new process shows if the program always gives the same answers.
        let is_repeatable = is_restored && {
            let (_, all) = self.events_until(Some(other), |_| false);
            self.repeat(&mut LiveProgram::start(&self.launcher)?, &all)?
                .is_none()
        };
        let (server, event) = (self.launcher.server(), self.known(other).event.name());
        let reason = if is_repeatable {
            format!(
                "{server}'s program gave another answer to `{event}` after `restore` than before. `dump` must contain all variables, and `restore` must set them"
            )
        } else {
            format!(
                "{server}'s program gave another answer when the same events were repeated, to `{event}`. Its answers must not depend on clocks, random numbers, or the order of a hash table"
            )
        };
        Err(reason.into())
    }

    /// Passes known events to a process. Returns the first event with another answer than before.
    fn repeat(&self, live: &mut LiveProgram, events: &[EventId]) -> Result<Option<EventId>, ProgramFailure> {
        let mut rest = events;
        while let [first, ..] = rest {
            let (mut lines, mut bytes) = (Vec::new(), 0);
            for id in rest {
                let text = lines::line_at(&self.known(*id).event, self.known(*id).now);
                bytes += text.len() + 1;
                if bytes > BATCH_MAX && !lines.is_empty() {
                    break;
                }
                lines.push(text);
            }
            let (batch, later) = rest.split_at(lines.len());
            rest = later;
            let sent = live.process.send(self.known(*first).event.name(), &lines);
            sent.map_err(|what| live.failure(&self.launcher, &what))?;
            for id in batch {
                let CachedProgramAnswer {
                    event,
                    now,
                    clock,
                    answer,
                    ..
                } = self.known(*id);
                let text = live.process.answer(event.name());
                let text = text.map_err(|what| live.failure(&self.launcher, &what))?;
                // The earlier answer followed the protocol, so a mistake is a difference, too.
                let repeated = lines::answer_at((event, *now), &text, &mut live.log);
                let is_same = repeated.is_ok_and(|repeated| {
                    repeated.clock == *clock
                        && answer.as_ref().is_none_or(|answer| {
                            let printed = answer.printed.clone();
                            ProgramAnswer {
                                printed,
                                ..repeated.answer
                            } == **answer
                        })
                });
                if !is_same {
                    return Ok(Some(*id));
                }
                live.at = Some(*id);
            }
        }
        Ok(None)
    }

    /// Remembers an answer. If the program can repeat old ones quickly, the oldest are forgotten.
    fn remember(&mut self, id: EventId, answer: Arc<ProgramAnswer>) {
        let bytes = weight_of(&answer);
        self.known_mut(id).answer = Some(answer);
        if !self.can_dump {
            return;
        }
        self.remembered.push_back((id, bytes));
        self.remembered_bytes += bytes;
        while self.remembered_bytes > ANSWERS_MAX
            && let Some((oldest, bytes)) = self.remembered.pop_front()
        {
            self.remembered_bytes -= bytes;
            self.known_mut(oldest).answer = None;
        }
    }

    /// Asks for a dump if there was none for some time, and if the program supports dumps.
    fn dump_if_due(&mut self, id: EventId, live: &mut LiveProgram) -> Result<(), ProgramFailure> {
        let known = self.known(id);
        if self.can_dump && known.dump.is_none() && known.since_dump >= self.events_per_dump {
            let dump = live.dump(&self.launcher)?;
            self.dumps_bytes += dump.weight();
            self.dumps.push(id);
            self.known_mut(id).dump = Some(dump);
            if self.dumps_bytes > DUMPS_MAX {
                self.forget_dumps();
            }
        }
        Ok(())
    }

    /// Forgets every second dump. New ones are made half as often.
    fn forget_dumps(&mut self) {
        self.events_per_dump = self.events_per_dump.saturating_mul(2);
        for (place, id) in std::mem::take(&mut self.dumps).into_iter().enumerate() {
            if place % 2 == 1 {
                self.dumps.push(id);
            } else if let Some(dump) = self.known_mut(id).dump.take() {
                self.dumps_bytes -= dump.weight();
            }
        }
    }
}

impl Program for RewindableProgram {
    fn handle(
        &mut self,
        after: Option<EventId>,
        event: &ProgramEvent,
    ) -> Result<(EventId, Arc<ProgramAnswer>), ProgramFailure> {
        let (id, answer, _) = self.handle_at(after, event, Duration::ZERO)?;
        Ok((id, answer))
    }

    fn handle_at(
        &mut self,
        after: Option<EventId>,
        event: &ProgramEvent,
        now: Duration,
    ) -> Result<TimedAnswer, ProgramFailure> {
        let next = self.next(after).clone();
        let now = after.and_then(|after| self.known(after).clock).map(|_| now);
        let known = next
            .into_iter()
            .find(|id| self.known(*id).event == *event && self.known(*id).now == now);
        if let Some(id) = known
            && let Some(answer) = &self.known(id).answer
        {
            return Ok((id, Arc::clone(answer), self.known(id).clock));
        }
        let mut live = self.process_after(after)?;
        let (answer, clock) = live.ask(&self.launcher, (event, now))?;
        let id = match known {
            Some(id) => id,
            None => self.add(after, (event, now))?,
        };
        self.known_mut(id).clock = clock;
        self.can_dump |= answer.can_dump;
        self.remember(id, Arc::clone(&answer));
        live.at = Some(id);
        self.dump_if_due(id, &mut live)?;
        self.live = Some(live);
        Ok((id, answer, clock))
    }
}

impl RewindableProgram {
    /// Adds a new event without its answer.
    fn add(
        &mut self,
        after: Option<EventId>,
        (event, now): (&ProgramEvent, Option<Duration>),
    ) -> Result<EventId, ProgramFailure> {
        let id = u32::try_from(self.known.len()).map_err(|_| "too many events were remembered".to_owned())?;
        let id = EventId(id);
        let before = after.map(|after| self.known(after));
        let since_dump = before.map_or(0, |before| match before.dump {
            Some(_) => 0,
            None => before.since_dump,
        });
        self.known.push(CachedProgramAnswer {
            after,
            event: event.clone(),
            now,
            clock: None,
            answer: None,
            next: Vec::new(),
            dump: None,
            since_dump: since_dump + 1,
        });
        self.next(after).push(id);
        Ok(id)
    }
}

/// Returns the approximate size of an answer in memory, in bytes. The log is counted only where it
/// has changed, because answers contain no more.
fn weight_of(answer: &ProgramAnswer) -> u64 {
    let sent = answer.send.iter().map(|message| message.text.len());
    let printed = answer.printed.iter().map(String::len);
    let saved = answer.save.as_ref().map_or(0, |text| text.len());
    let texts = sent.chain(printed).sum::<usize>() + saved;
    let fixed = size_of_val(answer) + answer.send.len() * size_of::<ProgramMessage>();
    (texts + fixed) as u64 + answer.state.log_end.weight()
}
