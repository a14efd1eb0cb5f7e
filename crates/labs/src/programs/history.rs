//! Runs a program either forward only, or with a cache of its answers that allows rewinding.
//!
//! The user can go back in time, but a process can't. So the program's answers are cached: the same
//! event after the same events gets the cached answer, without asking the process. Only a new event
//! after going back needs a process that has handled all earlier events. If the program supports
//! dumps, that process continues from the latest dump. Otherwise a new process replays all events.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use raft_simulator::playground::{
    EventId, Program, ProgramAnswer, ProgramClock, ProgramEvent, ProgramFailure, ProgramMessage, TimedAnswer,
};

use super::lines::{self, ParsedProgramAnswer, ReportedLog};
use super::process::{ProgramLauncher, ProgramProcess, shorten_line};

/// Initial number of events between two dumps of a program.
const INITIAL_EVENTS_PER_DUMP: u32 = 200;
/// Maximum size of the dumps of a program, in bytes. Then every second one is forgotten.
const DUMPS_MAX: u64 = 64 << 20;
/// Maximum size of the remembered answers of a program that supports dumps, in bytes.
const ANSWERS_MAX: u64 = 64 << 20;
/// Maximum size of the events that a program gets at once, in bytes. They fit into a pipe on all
/// systems.
const BATCH_MAX: usize = 16 << 10;

/// A program's process, and its position in the history of events.
struct LiveProgram {
    process: ProgramProcess,
    /// The last event that the process has handled. `None` for a new process.
    last_event: Option<EventId>,
    /// The log that the process last reported.
    log: ReportedLog,
}

impl LiveProgram {
    /// Starts a new process.
    fn start(launcher: &ProgramLauncher) -> Result<Self, String> {
        Ok(Self {
            process: launcher.launch()?,
            last_event: None,
            log: ReportedLog::default(),
        })
    }

    /// Sends an event to the process, and returns its answer and clock. `now` is `Some` if the
    /// program has declared a clock. After a failure, the process can't be used again.
    fn send_event_and_read_answer(
        &mut self,
        launcher: &ProgramLauncher,
        event: &ProgramEvent,
        now: Option<Duration>,
    ) -> Result<(Arc<ProgramAnswer>, Option<ProgramClock>), ProgramFailure> {
        let event_line = lines::format_event(event, now);
        let parsed = self
            .process
            .send_and_receive(lines::event_name(event, now), &event_line)
            .and_then(|answer_line| lines::parse_answer(event, now, &answer_line, &mut self.log))
            .map_err(|problem| self.build_failure_and_store_stderr(launcher, &problem))?;

        let declares_clock = now.is_none() && parsed.clock.is_some();
        if declares_clock {
            launcher.has_clock.store(true, Ordering::Relaxed);
            launcher
                .is_for_labrpc
                .store(parsed.is_for_labrpc, Ordering::Relaxed);
        }

        let answer = ProgramAnswer {
            printed: self.process.take_stderr_lines(),
            ..parsed.answer
        };
        Ok((Arc::new(answer), parsed.clock))
    }

    /// Asks the process for its complete state.
    fn request_dump(&mut self, launcher: &ProgramLauncher) -> Result<ProgramDump, ProgramFailure> {
        let json = self
            .process
            .send_and_receive("dump", lines::DUMP_EVENT)
            .and_then(|answer_line| lines::parse_dump_answer(&answer_line))
            .map_err(|problem| self.build_failure_and_store_stderr(launcher, &problem))?;
        let log = self.log.clone();
        Ok(ProgramDump { json, log })
    }

    /// Resets the process to the state in `dump`, which can be from another branch of the run.
    fn restore_dump(&mut self, launcher: &ProgramLauncher, dump: &ProgramDump) -> Result<(), ProgramFailure> {
        self.process
            .send_and_receive("restore", &lines::format_restore_event(&dump.json))
            .and_then(|answer_line| lines::check_restore_answer(&answer_line))
            .map_err(|problem| self.build_failure_and_store_stderr(launcher, &problem))?;
        self.log = dump.log.clone();
        Ok(())
    }

    /// Turns a `problem` such as `was interrupted` into a failure such as `S1's program was
    /// interrupted`, followed by the error that the process has printed.
    ///
    /// If this is the first failure of any program, its standard error is stored for reports.
    fn build_failure_and_store_stderr(
        &mut self,
        launcher: &ProgramLauncher,
        problem: &str,
    ) -> ProgramFailure {
        let printed = self.process.take_stderr_lines();
        launcher.failure_stderr.get_or_init(|| printed.clone());

        let error_suffix = match find_error_line(&printed) {
            Some(line) => format!(": {}", shorten_line(line)),
            None => String::new(),
        };
        let reason = format!("{}'s program {problem}{error_suffix}", launcher.server());
        ProgramFailure { reason, printed }
    }
}

/// Returns the last line that names an error, or else the last line. The error is not always last:
/// Node.js, for example, prints its version after it.
fn find_error_line(stderr_lines: &[String]) -> Option<&String> {
    const ERROR_WORDS: [&str; 3] = ["Error", "Exception", "panic"];
    stderr_lines
        .iter()
        .rfind(|line| ERROR_WORDS.iter().any(|word| line.contains(word)))
        .or(stderr_lines.last())
}

/// A program in a run that only moves forward.
pub(super) struct ForwardOnlyProgram {
    launcher: ProgramLauncher,
    /// `None` after a failure.
    live: Option<LiveProgram>,
    /// Number of events handled so far. It is also the ID of the last event.
    event_count: u32,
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
            event_count: 0,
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
        // The process can only continue from its last event. Without an earlier event, a new
        // process will do.
        let usable_process = self.live.take().filter(|live| live.last_event == after);
        let mut live = match usable_process {
            Some(live) => live,
            None if after.is_none() => LiveProgram::start(&self.launcher)?,
            None => return Err(format!("{}'s program can't go back in time", self.launcher.server()).into()),
        };

        // A process declares its clock in its first answer, so its first event has no time.
        let needs_time = self.has_clock && after.is_some();
        let (answer, clock) =
            live.send_event_and_read_answer(&self.launcher, event, needs_time.then_some(now))?;
        self.has_clock = clock.is_some();

        self.event_count += 1;
        let id = EventId(self.event_count);
        live.last_event = Some(id);
        self.live = Some(live);
        Ok((id, answer, clock))
    }
}

/// An event and the program's answer to it. The records form a tree, which branches where the user
/// went back in time and did something else.
struct EventRecord {
    /// The previous event. `None` for the first event of a process.
    parent: Option<EventId>,
    event: ProgramEvent,
    /// The time of the event, if the program has a clock.
    now: Option<Duration>,
    /// The program's clock after the event, if it has one.
    clock: Option<ProgramClock>,
    /// `None` if the answer was evicted. The program can recompute it from the latest dump.
    answer: Option<Arc<ProgramAnswer>>,
    /// The next event in each branch of the run.
    children: Vec<EventId>,
    /// The program's state after this event.
    dump: Option<ProgramDump>,
    /// Number of events since the last dump, or since the start of the process.
    events_since_dump: u32,
}

impl EventRecord {
    /// Returns the name under which the program has received the event.
    fn event_name(&self) -> &'static str {
        lines::event_name(&self.event, self.now)
    }

    /// Returns true if a replay of this event gave the same result as before. Standard error is not
    /// compared. If the answer was evicted, only the clock is compared.
    fn matches_replayed_answer(&self, mut replayed: ParsedProgramAnswer) -> bool {
        if replayed.clock != self.clock {
            return false;
        }
        let Some(cached_answer) = &self.answer else {
            return true;
        };

        replayed.answer.printed.clone_from(&cached_answer.printed);
        replayed.answer == **cached_answer
    }
}

/// The complete state of a program at one moment, and the log that it had reported.
struct ProgramDump {
    json: Arc<str>,
    log: ReportedLog,
}

impl ProgramDump {
    /// Returns the approximate size in memory, without the entries' payloads, which are shared.
    fn size_in_bytes(&self) -> u64 {
        self.json.len() as u64 + self.log.size_in_bytes()
    }
}

/// The way to bring a process to a given event.
struct ReplayPath {
    /// The event after which the replay starts. `None` means that it starts with a new process.
    start: Option<EventId>,
    /// The events to replay, oldest first.
    events: Vec<EventId>,
}

/// A program whose answers are cached, so that the user can go back in time.
pub(super) struct RewindableProgram {
    launcher: ProgramLauncher,
    live: Option<LiveProgram>,
    /// All events so far. An [`EventId`] is an index into this list.
    records: Vec<EventRecord>,
    /// The first events of all processes.
    root_events: Vec<EventId>,
    /// Events with a cached answer, oldest first, and the approximate size of each answer in bytes.
    /// Only used if the program supports dumps.
    eviction_queue: VecDeque<(EventId, u64)>,
    /// Sum of the sizes in `eviction_queue`.
    total_answer_bytes: u64,
    /// True if the program supports dumps.
    can_dump: bool,
    /// Events with a dump, oldest first.
    events_with_dump: Vec<EventId>,
    /// Approximate size of all dumps.
    total_dump_bytes: u64,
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
            records: Vec::new(),
            root_events: Vec::new(),
            eviction_queue: VecDeque::new(),
            total_answer_bytes: 0,
            can_dump: false,
            events_with_dump: Vec::new(),
            total_dump_bytes: 0,
            events_per_dump: INITIAL_EVENTS_PER_DUMP,
        })
    }

    fn event_record(&self, id: EventId) -> &EventRecord {
        &self.records[id.0 as usize]
    }

    fn event_record_mut(&mut self, id: EventId) -> &mut EventRecord {
        &mut self.records[id.0 as usize]
    }

    /// Returns the ID of `event` if it was already recorded directly after `parent`, with the same
    /// time.
    fn find_recorded_event(
        &self,
        parent: Option<EventId>,
        event: &ProgramEvent,
        now: Option<Duration>,
    ) -> Option<EventId> {
        let candidates = match parent {
            Some(parent) => &self.event_record(parent).children,
            None => &self.root_events,
        };
        candidates.iter().copied().find(|id| {
            let record = self.event_record(*id);
            record.event == *event && record.now == now
        })
    }

    /// Records a new event after `parent`, without an answer, and returns its ID.
    fn record_event(
        &mut self,
        parent: Option<EventId>,
        event: &ProgramEvent,
        now: Option<Duration>,
    ) -> Result<EventId, ProgramFailure> {
        let index =
            u32::try_from(self.records.len()).map_err(|_| "too many events were remembered".to_owned())?;
        let id = EventId(index);

        let events_since_dump = match parent.map(|parent| self.event_record(parent)) {
            Some(parent_record) if parent_record.dump.is_none() => parent_record.events_since_dump + 1,
            _ => 1,
        };
        self.records.push(EventRecord {
            parent,
            event: event.clone(),
            now,
            clock: None,
            answer: None,
            children: Vec::new(),
            dump: None,
            events_since_dump,
        });

        match parent {
            Some(parent) => self.event_record_mut(parent).children.push(id),
            None => self.root_events.push(id),
        }
        Ok(id)
    }

    /// Walks back from `target` to the nearest event that satisfies `can_start_after`, or else past
    /// the first event. Returns the path from there up to and including `target`.
    fn find_replay_path(
        &self,
        target: Option<EventId>,
        can_start_after: impl Fn(EventId) -> bool,
    ) -> ReplayPath {
        let mut events = Vec::new();
        let mut start = target;
        while let Some(id) = start
            && !can_start_after(id)
        {
            events.push(id);
            start = self.event_record(id).parent;
        }

        events.reverse();
        ReplayPath { start, events }
    }

    /// Returns a process that has handled the events up to and including `target`, and no others.
    ///
    /// # Errors
    ///
    /// If the process fails, or if it answers a replayed event differently than before.
    fn replay_process_to_event(&mut self, target: Option<EventId>) -> Result<LiveProgram, ProgramFailure> {
        // Replay as few events as possible: start at the current process or at a dump.
        let current_process = self.live.take();
        let current_event = current_process.as_ref().and_then(|live| live.last_event);
        let path = self.find_replay_path(target, |id| {
            current_event == Some(id) || self.event_record(id).dump.is_some()
        });

        // Get a process that is at the start of the path.
        let dump = path.start.and_then(|id| self.event_record(id).dump.as_ref());
        let mut is_restored = false;
        let mut live = match (current_process, dump) {
            (Some(live), _) if live.last_event == path.start => live,
            (current_process, Some(dump)) => {
                let mut live = match current_process {
                    Some(live) => live,
                    None => LiveProgram::start(&self.launcher)?,
                };
                live.restore_dump(&self.launcher, dump)?;
                live.last_event = path.start;
                is_restored = true;
                live
            }
            (_, None) => LiveProgram::start(&self.launcher)?,
        };

        let mismatch = self.replay_until_mismatch(&mut live, &path.events)?;
        if let Some(id) = mismatch {
            return Err(self.diagnose_mismatch(id, is_restored)?.into());
        }

        if is_restored || !path.events.is_empty() {
            // Discard what the program has printed meanwhile. The Story already has these lines.
            live.process.take_stderr_lines();
        }
        Ok(live)
    }

    /// Returns a message for the user that explains why the replay of event `id` got a different
    /// answer. `is_restored` is true if that replay started from a dump.
    fn diagnose_mismatch(&self, id: EventId, is_restored: bool) -> Result<String, ProgramFailure> {
        let server = self.launcher.server();
        let event = self.event_record(id).event_name();

        // Replay all events in a new process, without `restore`. If the answers match, the program
        // is deterministic, and its dump is at fault.
        if is_restored {
            let full_path = self.find_replay_path(Some(id), |_| false);
            let mut new_process = LiveProgram::start(&self.launcher)?;
            let mismatch = self.replay_until_mismatch(&mut new_process, &full_path.events)?;
            if mismatch.is_none() {
                return Ok(format!(
                    "{server}'s program gave another answer to `{event}` after `restore` than before. `dump` must contain all variables, and `restore` must set them"
                ));
            }
        }

        Ok(format!(
            "{server}'s program gave another answer when the same events were repeated, to `{event}`. Its answers must not depend on clocks, random numbers, or the order of a hash table"
        ))
    }

    /// Sends recorded events to a process. Returns the first event that gets a different answer
    /// than before, or `None` if all answers match.
    fn replay_until_mismatch(
        &self,
        live: &mut LiveProgram,
        events: &[EventId],
    ) -> Result<Option<EventId>, ProgramFailure> {
        let mut remaining_events = events;
        while let Some(&first_id) = remaining_events.first() {
            // Send many events at once, so that the process need not wait for each one.
            let event_lines = self.format_next_batch(remaining_events);
            let (batch, later_events) = remaining_events.split_at(event_lines.len());
            remaining_events = later_events;
            live.process
                .send_events(self.event_record(first_id).event_name(), &event_lines)
                .map_err(|problem| live.build_failure_and_store_stderr(&self.launcher, &problem))?;

            for &id in batch {
                let record = self.event_record(id);
                let answer_line = live
                    .process
                    .receive_answer(record.event_name())
                    .map_err(|problem| live.build_failure_and_store_stderr(&self.launcher, &problem))?;

                // The earlier answer was valid, so an invalid answer is a mismatch too.
                let parsed = lines::parse_answer(&record.event, record.now, &answer_line, &mut live.log);
                if !parsed.is_ok_and(|answer| record.matches_replayed_answer(answer)) {
                    return Ok(Some(id));
                }
                live.last_event = Some(id);
            }
        }
        Ok(None)
    }

    /// Formats as many of the first `events` as fit into [`BATCH_MAX`], but at least one.
    fn format_next_batch(&self, events: &[EventId]) -> Vec<String> {
        let mut batch = Vec::new();
        let mut batch_bytes = 0;
        for &id in events {
            let record = self.event_record(id);
            let line = lines::format_event(&record.event, record.now);

            // The extra byte is the line break.
            batch_bytes += line.len() + 1;
            if batch_bytes > BATCH_MAX && !batch.is_empty() {
                break;
            }
            batch.push(line);
        }
        batch
    }

    /// Caches the answer to event `id`, and evicts the oldest answers if the cache is too large.
    fn cache_answer(&mut self, id: EventId, answer: Arc<ProgramAnswer>) {
        let answer_bytes = estimate_answer_bytes(&answer);
        self.event_record_mut(id).answer = Some(answer);

        // Without dumps, an old answer can't be recomputed quickly, so nothing is evicted.
        if !self.can_dump {
            return;
        }

        self.eviction_queue.push_back((id, answer_bytes));
        self.total_answer_bytes += answer_bytes;
        while self.total_answer_bytes > ANSWERS_MAX {
            let Some((oldest_id, oldest_bytes)) = self.eviction_queue.pop_front() else {
                break;
            };
            self.total_answer_bytes -= oldest_bytes;
            self.event_record_mut(oldest_id).answer = None;
        }
    }

    /// Stores a dump of `live`, which has just handled event `id`, if the program supports dumps
    /// and enough events have passed since the last dump.
    fn store_dump_if_due(&mut self, id: EventId, live: &mut LiveProgram) -> Result<(), ProgramFailure> {
        let record = self.event_record(id);
        let is_due = record.dump.is_none() && record.events_since_dump >= self.events_per_dump;
        if !self.can_dump || !is_due {
            return Ok(());
        }

        let dump = live.request_dump(&self.launcher)?;
        self.total_dump_bytes += dump.size_in_bytes();
        self.events_with_dump.push(id);
        self.event_record_mut(id).dump = Some(dump);

        if self.total_dump_bytes > DUMPS_MAX {
            self.drop_every_second_dump();
        }
        Ok(())
    }

    /// Drops every second dump, starting with the oldest. New dumps are then taken half as often.
    fn drop_every_second_dump(&mut self) {
        self.events_per_dump = self.events_per_dump.saturating_mul(2);

        let events_with_dump = std::mem::take(&mut self.events_with_dump);
        for (index, id) in events_with_dump.into_iter().enumerate() {
            let keeps_dump = index % 2 == 1;
            if keeps_dump {
                self.events_with_dump.push(id);
            } else if let Some(dump) = self.event_record_mut(id).dump.take() {
                self.total_dump_bytes -= dump.size_in_bytes();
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
        // Only a program with a clock is told the time.
        let has_clock = after.is_some_and(|after| self.event_record(after).clock.is_some());
        let now = has_clock.then_some(now);

        // Answer from the cache if possible.
        let recorded_id = self.find_recorded_event(after, event, now);
        if let Some(id) = recorded_id
            && let Some(answer) = &self.event_record(id).answer
        {
            return Ok((id, Arc::clone(answer), self.event_record(id).clock));
        }

        // The event is new, or its answer was evicted, so ask a process.
        let mut live = self.replay_process_to_event(after)?;
        let (answer, clock) = live.send_event_and_read_answer(&self.launcher, event, now)?;

        let id = match recorded_id {
            Some(id) => id,
            None => self.record_event(after, event, now)?,
        };
        self.event_record_mut(id).clock = clock;
        self.can_dump |= answer.can_dump;
        self.cache_answer(id, Arc::clone(&answer));

        live.last_event = Some(id);
        self.store_dump_if_due(id, &mut live)?;
        self.live = Some(live);
        Ok((id, answer, clock))
    }
}

/// Returns the approximate size of an answer in memory. An answer contains only the changed end of
/// the log, so the rest of the log does not count.
fn estimate_answer_bytes(answer: &ProgramAnswer) -> u64 {
    let struct_bytes = size_of_val(answer) + answer.send.len() * size_of::<ProgramMessage>();
    let message_bytes: usize = answer.send.iter().map(|message| message.text.len()).sum();
    let printed_bytes: usize = answer.printed.iter().map(String::len).sum();
    let saved_bytes = answer.save.as_ref().map_or(0, |json| json.len());
    let log_bytes = answer.state.log_end.weight();
    (struct_bytes + message_bytes + printed_bytes + saved_bytes) as u64 + log_bytes
}
