//! "What goes wrong without this rule?": a counterexample for each rule, from `assets/without.ron`.
//! Its released type is called `Story`.
//!
//! A story is a list of actions. They are played once to find their times, and then become a scene with a
//! note for each. A second branch has the same actions with the rule. `steps` turns that scene into
//! the steps that the screen plays.

pub(crate) mod any;
pub(crate) mod steps;

use std::sync::LazyLock;
use std::time::Duration;

use raft_consensus::__private::{AnyRule, Pitfall};
use raft_consensus::Rule;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_simulator::playground::{Command, MessageId, Moment, TimedCommand};
use serde::{Deserialize, Serialize};

use self::any::rule_of;
use crate::included;
use crate::language::WaitCommand;
pub use crate::language::rule_named;
use crate::lesson::{Condition, Step};
use crate::player::PlayableCluster as _;
use crate::rehearsal::Rehearsal;
use crate::save::past::{Begun, PastBranch, Position};
use crate::save::{self, Past, Save, SavedRun};

/// Time after an action, in milliseconds. It is enough for an election and a commit.
const USUAL_MS: u64 = 30;
/// Time after each command that prepares the cluster.
const SETTLING: Duration = Duration::from_millis(200);
/// Time between the end of a note and the next action, so that the screen can stop between them.
const GAP: Duration = Duration::from_millis(1);

/// The harm at the end of a story.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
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
    /// Returns the harm in a few words.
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

/// The difficulty of a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename = "Level")]
pub(crate) enum Difficulty {
    Easy,
    Medium,
    Hard,
}

/// The story of a rule.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Story {
    /// The rule that is broken. All others are kept.
    pub rule: Rule,
    /// The part of it that is broken, if it is only a part.
    #[serde(default)]
    part: Option<Pitfall>,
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
    /// Commands before the story begins.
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

/// One thing that happens.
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

/// Plays the actions of a story.
struct CounterexampleRecorder {
    rehearsal: Rehearsal,
    /// The delayed message.
    held: Option<MessageId>,
}

impl Story {
    /// Returns the stories of all rules: those of Figure 2 first, and those about leases last.
    pub fn all() -> Vec<Self> {
        let stories = any::all_stories().into_iter();
        stories.filter(|story| story.part.is_none()).collect()
    }

    /// Returns the stories in the order of their file, on which printed quizzes depend.
    pub(crate) fn for_quiz() -> &'static [Self] {
        // The palette needs them for each key that the user types.
        static STORIES: LazyLock<Vec<Story>> = LazyLock::new(|| {
            let stories = save::ron_options().from_str(included!("assets/without.ron"));
            stories.expect("a test reads all stories")
        });
        &STORIES
    }

    /// Returns the story of a rule.
    pub fn of(rule: Rule) -> Self {
        any::story_of(AnyRule::Whole(rule))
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

    /// Returns the action at which the rule saves the cluster, by number, and what it does there.
    pub fn rescue(&self) -> (usize, &str) {
        let mut saved = self
            .actions
            .iter()
            .zip(1..)
            .filter_map(|(action, number)| Some((number, action.saved.as_deref()?)));
        saved.next().unwrap_or_default()
    }

    /// Returns the notes: the rule, the start, each action, the result, and what the rule does.
    pub fn notes(&self) -> Vec<String> {
        let (rule, (number, saved)) = (rule_of(self), self.rescue());
        let start = self.start.as_deref().unwrap_or("S1 leads, and x is 1.");
        let mut notes = vec![format!("Not kept: {}.", rule.sentence()), start.to_owned()];
        notes.extend(self.actions.iter().zip(1..).map(|(action, number)| {
            let question =
                (number == self.actions.len()).then(|| format!(" Predict: {}", self.harm.question()));
            format!("{number}. {}{}", action.text, question.unwrap_or_default())
        }));
        notes.extend([
            self.result.clone(),
            format!("With the rule, at step {number}: {saved}"),
        ]);
        notes
    }

    /// Returns the scene at its beginning, with both branches.
    ///
    /// # Errors
    ///
    /// If the simulator does not do what the story says. A test plays all stories.
    pub fn scene(&self) -> Result<SavedRun, String> {
        let mut start = self.prepared()?;
        let begin = start.image.now;
        let mut recorder = CounterexampleRecorder::new(&start)?;
        // The first two notes have no action.
        let mut ends = vec![recorder.pass(GAP)?, recorder.pass(GAP)?];
        let mut sound_until = begin;
        for action in &self.actions {
            if recorder.rehearsal.world_mut().violations().is_empty() {
                sound_until = recorder.rehearsal.now();
            }
            recorder
                .play(action)
                .map_err(|error| format!("{}: {error}", action.text))?;
            ends.push(recorder.rehearsal.now());
        }

        // The branch with the rule must not inherit a violation.
        let fork = ends[self.rescue().0].min(sound_until);
        let end = recorder.pass(GAP)?;
        ends.extend([end, recorder.pass(GAP)?]);
        let note = |(text, end): (&String, &VirtualTime)| Step {
            until: format!("time {} ms", end.nanos() / 1_000_000).parse().ok(),
            ..Step::from(text)
        };
        start.notes = self.notes().iter().zip(&ends).map(note).collect();
        let last = "`:compare b1` shows both runs side by side, from where they part. `:branch b1` opens the one with the rule.";
        start.notes.push(last.to_owned().into());
        start.title = Some(format!("Without {}", rule_of(self)));
        start.then = recorder.rehearsal.run_after(0).commands;

        let moment = |at, commands| Moment {
            at,
            after: 0,
            commands,
        };
        // The first branch has no future yet, because the Story would give the end away.
        let beginning = Position {
            branch: 0,
            moment: moment(begin, 0),
        };
        let mut past = Past::new(Some(Begun::Save(Box::new(start.clone()))));
        (past.shown, past.branches[0].end) = (beginning, moment(ends[0], 0));
        past.branches.push(PastBranch {
            from: Some(beginning),
            commands: vec![TimedCommand {
                at: fork,
                after: 0,
                command: Command::Keep(self.rule),
            }],
            end: moment(end, 1),
            reached: None,
        });
        Ok(SavedRun::new(start, Some(past)))
    }

    /// Returns the cluster before the first action.
    pub(crate) fn prepared(&self) -> Result<Save, String> {
        let (term, servers) = (self.term.unwrap_or(1), self.servers.unwrap_or(3));
        let node = |id| {
            let role = if id == 1 && !self.leaderless {
                "Leader"
            } else {
                "Follower"
            };
            format!("(term: {term}, role: {role}, log: [(1, \"x=1\")], commit: 1), ")
        };
        let text = format!(
            "(settings: (election_timeout_ms: (50000, 60000), link: (latency_ms: (5, 5)), disk: (latency_ms: (1, 1)), \
             auto_promote: Off), nodes: [{}])",
            (1..=servers).map(node).collect::<String>()
        );
        let mut start = save::parse(&text, "the story").map_err(|error| error.to_string())?;
        let mut breaking = Some(Command::Break(self.rule));
        if self.part.is_some() {
            let rules = &mut start.image.settings.rules;
            *rules = rule_of(self).removed_from(*rules);
            breaking = None;
        }

        let mut recorder = CounterexampleRecorder::new(&start)?;
        for command in self.setup.iter().chain(&breaking) {
            recorder.pass(SETTLING)?;
            recorder.give(command.clone())?;
        }
        // The story begins between two heartbeats.
        recorder.pass(SETTLING + Duration::from_millis(12))?;
        let image = recorder.rehearsal.world_mut().image();
        start.image = image.map_err(|error| error.to_string())?;
        Ok(start)
    }
}

impl CounterexampleRecorder {
    fn new(start: &Save) -> Result<Self, String> {
        let mut rehearsal = Rehearsal::of(start).map_err(|error| error.to_string())?;
        rehearsal.world_mut().keep_no_records();
        Ok(Self {
            rehearsal,
            held: None,
        })
    }

    /// Lets time pass, and returns its end. The events at that time are not executed yet.
    fn pass(&mut self, time: Duration) -> Result<VirtualTime, String> {
        self.wait(&WaitCommand::For(time))?;
        Ok(self.rehearsal.now())
    }

    fn wait(&mut self, wait: &WaitCommand) -> Result<(), String> {
        let waited = self.rehearsal.wait(wait);
        waited.map_err(|error| format!("`{wait}`: {error}"))
    }

    fn give(&mut self, command: Command) -> Result<(), String> {
        self.rehearsal.give(command).map_err(|error| error.to_string())
    }

    fn play(&mut self, action: &CounterexampleAction) -> Result<(), String> {
        self.pass(GAP)?;
        action
            .commands
            .iter()
            .try_for_each(|command| self.give(command.clone()))?;
        if let Some(link) = action.hold {
            let messages = self.rehearsal.snapshot().messages;
            let on_link = messages
                .iter()
                .filter(|message| (message.envelope.from, message.envelope.to) == link);
            let id = on_link
                .map(|message| message.id)
                .max()
                .ok_or("no such message is in flight")?;
            if action.copy {
                self.give(Command::Duplicate(id))?;
            }
            self.give(Command::Hold(id))?;
            self.held = Some(id);
        }
        if let Some(id) = self.held.take_if(|_| action.deliver) {
            self.give(Command::Deliver(id))?;
        }
        let Some(until) = action.until.clone() else {
            let time = Duration::from_millis(action.for_ms.unwrap_or(USUAL_MS));
            return self.pass(time).map(drop);
        };

        let before = self.rehearsal.moment();
        self.wait(&WaitCommand::Until(until))?;
        if self.rehearsal.moment() == before {
            return Ok(());
        }

        // A note names its end in whole milliseconds.
        let fraction = Duration::from_nanos(self.rehearsal.now().nanos() % 1_000_000);
        self.pass(GAP.saturating_sub(fraction)).map(drop)
    }
}
