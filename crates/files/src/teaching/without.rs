//! "What goes wrong without this rule?": a counterexample for each rule, from `assets/without.ron`.
//!
//! A counterexample is a list of actions. They are played once to find their times, and then become a scene
//! with a note for each action. A second branch repeats the actions with the rule switched on.
//! `steps` turns that scene into the steps that the screen plays.

pub mod steps;

use std::sync::LazyLock;
use std::time::Duration;

use raft_consensus::Rule;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::playground::{Command, MessageId, Moment, StepTime as _, TimedCommand};
use serde::{Deserialize, Serialize};

use crate::included;
use crate::language::WaitCommand;
pub use crate::language::parse_whole_rule;
use crate::lesson::{Condition, SceneNote};
use crate::rehearsal::Rehearsal;
use crate::save::past::{Begun, PastBranch, Position};
use crate::save::{self, Past, Save, SavedRun};

/// Time after an action, in milliseconds. It is enough for an election and a commit.
const DEFAULT_ACTION_MS: u64 = 30;
/// Time after each command that prepares the cluster.
const SETTLE_TIME: Duration = Duration::from_millis(200);
/// Extra time after the setup, so that the counterexample begins between two heartbeats.
const HEARTBEAT_OFFSET: Duration = Duration::from_millis(12);
/// Time between the end of a note and the next action, so that the screen can stop between them.
const NOTE_GAP: Duration = Duration::from_millis(1);
const NANOS_PER_MILLI: u64 = 1_000_000;

/// The harm at the end of a counterexample.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Harm {
    /// Two leaders in a term.
    TwoLeaders,
    /// A confirmed write is lost.
    LostWrite,
    /// Servers apply different commands at one index.
    DifferentCommands,
    /// A read misses a confirmed write.
    StaleRead,
    /// A command is applied twice.
    AppliedTwice,
    /// A client is refused, but its command takes effect.
    FalseRefusal,
    /// A connected majority commits nothing.
    NoProgress,
}

impl Harm {
    /// Returns a short description, e.g. `a stale read`.
    pub fn words(self) -> &'static str {
        match self {
            Self::TwoLeaders => "two leaders in a term",
            Self::LostWrite => "a confirmed write is lost",
            Self::DifferentCommands => "different commands at one index",
            Self::StaleRead => "a stale read",
            Self::AppliedTwice => "a command is applied twice",
            Self::FalseRefusal => "a false refusal",
            Self::NoProgress => "no progress",
        }
    }
}

/// The difficulty of a quiz question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename = "Level")]
pub(crate) enum Difficulty {
    Easy,
    Medium,
    Hard,
}

/// A counterexample: a scripted run that shows what goes wrong without one rule.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Counterexample {
    /// The rule that is broken. All others are kept.
    pub rule: Rule,
    /// The harm at its end.
    pub harm: Harm,
    /// For the quiz. `None` if the rule's absence can do worse than this harm.
    #[serde(default)]
    pub(crate) level: Option<Difficulty>,
    /// The number of servers, by default three. All have committed x=1, and no timer runs out by itself.
    #[serde(default)]
    servers: Option<u64>,
    /// Their term, by default 1.
    #[serde(default)]
    term: Option<u64>,
    /// False if S1 leads.
    #[serde(default)]
    leaderless: bool,
    /// Commands before the counterexample begins.
    #[serde(default)]
    setup: Vec<Command>,
    /// The description of the cluster after them.
    #[serde(default)]
    start: Option<String>,
    actions: Vec<CounterexampleAction>,
    /// True if the rule prevents the harm by letting the client wait.
    #[serde(default)]
    waits: bool,
    result: String,
}

/// One numbered step of a counterexample: its text, its commands, and how long it lasts.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[serde(rename = "Action")]
struct CounterexampleAction {
    text: String,
    #[serde(rename = "do")]
    commands: Vec<Command>,
    /// After the commands, the newest message from the first server to the second is delayed.
    hold: Option<(NodeId, NodeId)>,
    /// True if only a copy of that message is delayed.
    copy: bool,
    /// True if the delayed message arrives.
    deliver: bool,
    /// Time runs until this is met, or else for `for_ms`.
    until: Option<Condition>,
    for_ms: Option<u64>,
    /// The effect of the rule. Exactly one action has this: the one at which the runs part.
    saved: Option<String>,
}

/// Plays the actions of a counterexample.
struct CounterexampleRecorder {
    rehearsal: Rehearsal,
    /// The message that an action has delayed, until a later action delivers it.
    held_message: Option<MessageId>,
}

/// The commands and times that result from playing a counterexample without its rule.
struct StoryRecording {
    commands: Vec<TimedCommand>,
    /// The time at which each of the counterexample's notes ends.
    note_ends: Vec<VirtualTime>,
    /// The time at which the second branch switches the rule on.
    fork_time: VirtualTime,
    /// The end of the note that shows the result.
    end_time: VirtualTime,
}

impl Counterexample {
    /// Returns the counterexamples of all rules. The basic rules (Figure 2 and §5)
    /// come first, and the counterexamples with leases last.
    pub fn all() -> Vec<Self> {
        let mut counterexamples = Self::all_in_file_order().to_vec();
        counterexamples.sort_by_key(|counterexample| {
            let section = counterexample.rule.section();
            let is_basic = section == "Figure 2" || section.starts_with("§5");
            (counterexample.has_lease(), !is_basic)
        });
        counterexamples
    }

    /// Returns all counterexamples in the order of their file. Printed quizzes depend on that order.
    pub(crate) fn all_in_file_order() -> &'static [Self] {
        // The counterexamples are cached, because the palette needs them on every keystroke.
        static COUNTEREXAMPLES: LazyLock<Vec<Counterexample>> = LazyLock::new(|| {
            let counterexamples = save::ron_options().from_str(included!("assets/without.ron"));
            counterexamples.expect("a test reads all stories")
        });
        &COUNTEREXAMPLES
    }

    /// Returns the counterexample that shows what goes wrong without `rule`.
    pub fn of(rule: Rule) -> Self {
        let counterexample = Self::all_in_file_order()
            .iter()
            .find(|counterexample| counterexample.rule == rule);
        counterexample
            .expect("a test finds a story for each rule")
            .clone()
    }

    /// If `save` is exactly the scene of a counterexample, returns that counterexample's rule. After any
    /// edit, a save counts as its author's own scene.
    pub fn identify_rule(save: &Save) -> Option<Rule> {
        for counterexample in Self::all_in_file_order() {
            // Compare the notes first, because building a scene plays the whole counterexample.
            let counterexample_notes = counterexample.notes();
            let saved_notes = save.notes.iter().map(|note| &note.text);
            let has_same_notes = saved_notes
                .take(counterexample_notes.len())
                .eq(&counterexample_notes);

            if has_same_notes && counterexample.scene().is_ok_and(|scene| scene.save == *save) {
                return Some(counterexample.rule);
            }
        }
        None
    }

    /// True if the leader answers reads with a lease.
    pub(crate) fn has_lease(&self) -> bool {
        self.setup
            .iter()
            .any(|command| matches!(command, Command::Lease(_)))
    }

    /// Returns the number of actions.
    pub fn actions(&self) -> usize {
        self.actions.len()
    }

    /// Returns the number of the action at which the rule prevents the harm, counted from 1, and a
    /// text that says how.
    pub fn rescue(&self) -> (usize, &str) {
        for (action, number) in self.actions.iter().zip(1..) {
            if let Some(rule_effect) = &action.saved {
                return (number, rule_effect);
            }
        }
        (0, "")
    }

    /// Returns the notes: the rule, the start, each action, the result, and what the rule does.
    pub fn notes(&self) -> Vec<String> {
        let start = self.start.as_deref().unwrap_or("S1 leads, and x is 1.");
        let mut notes = vec![format!("Not kept: {}.", self.rule.sentence()), start.to_owned()];

        for (action, number) in self.actions.iter().zip(1..) {
            // Before the last action, the reader is asked to predict the outcome.
            let prompt = if number == self.actions.len() {
                format!(" Predict: {}", self.harm.prediction_question())
            } else {
                String::new()
            };
            notes.push(format!("{number}. {}{prompt}", action.text));
        }

        let (rescue_step, rule_effect) = self.rescue();
        notes.push(self.result.clone());
        notes.push(format!("With the rule, at step {rescue_step}: {rule_effect}"));
        notes
    }

    /// Returns the counterexample as a scene at its beginning. Its first branch runs without the rule, and
    /// its second branch with it.
    ///
    /// # Errors
    ///
    /// If the simulator does not do what the counterexample says. A test plays all counterexamples.
    pub fn scene(&self) -> Result<SavedRun, String> {
        let mut start = self.build_start_with_broken_rule()?;
        let recording = self.record_actions(&start)?;

        start.title = Some(format!("Without {}", self.rule));
        start.notes = self.build_timed_notes_with_hint(&recording.note_ends);
        start.then = recording.commands;

        let moment = |time, command_count| Moment {
            at: time,
            after: 0,
            commands: command_count,
        };
        let beginning = Position {
            branch: 0,
            moment: moment(start.image.now, 0),
        };

        // The first branch ends after the first note. Otherwise the Story pane would reveal the
        // end.
        let mut past = Past::new(Some(Begun::Save(Box::new(start.clone()))));
        past.shown = beginning;
        past.branches[0].end = moment(recording.note_ends[0], 0);

        // The second branch switches the rule back on, just before it makes a difference.
        past.branches.push(PastBranch {
            from: Some(beginning),
            commands: vec![TimedCommand {
                at: recording.fork_time,
                after: 0,
                command: Command::Keep(self.rule.whole()),
            }],
            end: moment(recording.end_time, 1),
            reached: None,
        });
        Ok(SavedRun::new(start, Some(past)))
    }

    /// Plays the actions from `start` without the rule, to find their commands and times.
    fn record_actions(&self, start: &Save) -> Result<StoryRecording, String> {
        let mut recorder = CounterexampleRecorder::new(start)?;

        // The first two notes have no action.
        let mut note_ends = vec![recorder.advance_time(NOTE_GAP)?, recorder.advance_time(NOTE_GAP)?];

        let mut last_safe_time = start.image.now;
        for action in &self.actions {
            if recorder.rehearsal.world_mut().violations().is_empty() {
                last_safe_time = recorder.rehearsal.now();
            }
            recorder
                .play_action(action)
                .map_err(|error| format!("{}: {error}", action.text))?;
            note_ends.push(recorder.rehearsal.now());
        }

        // After the two opening notes, `note_ends[n]` is the time at which action `n` starts.
        // The branch with the rule forks there, or earlier if it would inherit a violation.
        let (rescue_step, _) = self.rescue();
        let fork_time = note_ends[rescue_step].min(last_safe_time);

        // The last two notes have no action either.
        let end_time = recorder.advance_time(NOTE_GAP)?;
        note_ends.push(end_time);
        note_ends.push(recorder.advance_time(NOTE_GAP)?);

        Ok(StoryRecording {
            commands: recorder.rehearsal.run_segment_after(0).commands,
            note_ends,
            fork_time,
            end_time,
        })
    }

    /// Returns the [`notes`](Self::notes), each of which waits for its time in `note_ends`, and a
    /// closing hint on how to compare the branches.
    fn build_timed_notes_with_hint(&self, note_ends: &[VirtualTime]) -> Vec<SceneNote> {
        let mut notes = Vec::new();
        for (text, end) in self.notes().iter().zip(note_ends) {
            let end_ms = end.nanos() / NANOS_PER_MILLI;
            notes.push(SceneNote {
                until: format!("time {end_ms} ms").parse().ok(),
                ..SceneNote::from(text)
            });
        }

        let hint = "`:compare b1` shows both runs side by side, from where they part. `:branch b1` opens the one with the rule.";
        notes.push(hint.to_owned().into());
        notes
    }

    /// Returns the cluster before the first action: the setup is done, and the rule is switched
    /// off.
    pub(crate) fn build_start_with_broken_rule(&self) -> Result<Save, String> {
        let mut start = self.build_initial_cluster()?;

        // A command can only switch off a whole rule, so a part is removed from the settings.
        let mut setup = self.setup.clone();
        if self.rule.part_of().is_some() {
            let rules = &mut start.image.settings.rules;
            *rules = rules.without(self.rule);
        } else {
            setup.push(Command::Break(self.rule));
        }

        let mut recorder = CounterexampleRecorder::new(&start)?;
        for command in setup {
            recorder.advance_time(SETTLE_TIME)?;
            recorder.execute(command)?;
        }
        recorder.advance_time(SETTLE_TIME + HEARTBEAT_OFFSET)?;

        let image = recorder.rehearsal.world_mut().image();
        start.image = image.map_err(|error| error.to_string())?;
        Ok(start)
    }

    /// Builds the cluster before the setup. All servers have committed `x=1`, all latencies are
    /// fixed, and the election timeouts are so long that only commands start elections.
    fn build_initial_cluster(&self) -> Result<Save, String> {
        let term = self.term.unwrap_or(1);
        let server_count = self.servers.unwrap_or(3);
        let format_node = |id| {
            let role = if id == 1 && !self.leaderless {
                "Leader"
            } else {
                "Follower"
            };
            format!("(term: {term}, role: {role}, log: [(1, \"x=1\")], commit: 1), ")
        };

        let nodes: String = (1..=server_count).map(format_node).collect();
        let text = format!(
            "(settings: (election_timeout_ms: (50000, 60000), link: (latency_ms: (5, 5)), disk: (latency_ms: (1, 1)), \
             auto_promote: Off), nodes: [{nodes}])"
        );
        save::parse(&text, "the story").map_err(|error| error.to_string())
    }
}

impl CounterexampleRecorder {
    fn new(start: &Save) -> Result<Self, String> {
        let mut rehearsal = Rehearsal::of(start).map_err(|error| error.to_string())?;
        rehearsal.world_mut().keep_no_records();
        Ok(Self {
            rehearsal,
            held_message: None,
        })
    }

    /// Runs for `duration`, and returns the new time. The events at that time are not executed yet.
    fn advance_time(&mut self, duration: Duration) -> Result<VirtualTime, String> {
        self.execute_wait(&WaitCommand::For(duration))?;
        Ok(self.rehearsal.now())
    }

    fn execute_wait(&mut self, wait: &WaitCommand) -> Result<(), String> {
        self.rehearsal
            .play_wait_command(wait)
            .map_err(|error| format!("`{wait}`: {error}"))
    }

    fn execute(&mut self, command: Command) -> Result<(), String> {
        self.rehearsal
            .resume_and_execute(command)
            .map_err(|error| error.to_string())
    }

    /// Executes an action's commands, delays or delivers a message, and runs until the action ends.
    fn play_action(&mut self, action: &CounterexampleAction) -> Result<(), String> {
        self.advance_time(NOTE_GAP)?;
        for command in &action.commands {
            self.execute(command.clone())?;
        }

        if let Some((from, to)) = action.hold {
            let message_id = self.find_newest_message(from, to)?;
            if action.copy {
                self.execute(Command::Duplicate(message_id))?;
            }
            self.execute(Command::Hold(message_id))?;
            self.held_message = Some(message_id);
        }
        if action.deliver
            && let Some(message_id) = self.held_message
        {
            self.held_message = None;
            self.execute(Command::Deliver(message_id))?;
        }

        if let Some(condition) = &action.until {
            return self.run_until_and_round_up_to_ms(condition.clone());
        }
        let duration_ms = action.for_ms.unwrap_or(DEFAULT_ACTION_MS);
        self.advance_time(Duration::from_millis(duration_ms))?;
        Ok(())
    }

    /// Returns the ID of the newest message in flight from `from` to `to`.
    fn find_newest_message(&mut self, from: NodeId, to: NodeId) -> Result<MessageId, String> {
        let messages = self.rehearsal.snapshot().messages;
        messages
            .iter()
            .filter(|message| message.envelope.from == from && message.envelope.to == to)
            .map(|message| message.id)
            .max()
            .ok_or_else(|| "no such message is in flight".to_owned())
    }

    /// Runs until `condition` holds, and then on to the next whole millisecond, because that is the
    /// unit in which a note names its end. Does nothing if the condition already holds.
    fn run_until_and_round_up_to_ms(&mut self, condition: Condition) -> Result<(), String> {
        let moment_before = self.rehearsal.current_moment();
        self.execute_wait(&WaitCommand::Until(condition))?;
        if self.rehearsal.current_moment() == moment_before {
            return Ok(());
        }

        let nanos_to_next_milli = NANOS_PER_MILLI - self.rehearsal.now().nanos() % NANOS_PER_MILLI;
        self.advance_time(Duration::from_nanos(nanos_to_next_milli))?;
        Ok(())
    }
}
