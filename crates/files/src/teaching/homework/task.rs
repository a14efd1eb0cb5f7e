//! Tasks, and reading them from files.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use raft_consensus::Rule;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{NODES_MAX, TRACE_VERSION};
use ron::value::RawValue;
use serde::de::{Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer};

use super::goal::{Aim, Goal, UnresolvedTaskGoal};
use super::permit::every_action;
use super::question::Question;
use super::shipped::{KIND, TASKS};
use super::variant::{StudentNameMatching, Variant, placeholder_in};
use crate::digest::digest;
use crate::language::ServerNameResolver;
use crate::lesson::{CommandKind, Condition, NEEDS_SCENE, Step, StepFile};
use crate::save::locate::SaveProblemLocation;
use crate::save::scalar::{List, Seconds, neutralised};
use crate::save::script::Script;
use crate::save::start_labels::StartStateLabels;
use crate::save::{self, DocumentError, SCENES, Save, SyntaxError, Template, revision};

/// The shortest valid task.
const EXAMPLE: &str = "(title: \"…\", start: (nodes: 3), goals: [\"a leader\"])";
/// Default of the maximum number of commands.
const DEFAULT_COMMANDS: u32 = 100;
/// Maximum value of `most`.
const COMMANDS_MAX: u32 = 1_000;
/// Default time limit, in virtual time.
const DEFAULT_TIME: Duration = Duration::from_secs(60);
/// Maximum value of `time`.
const TIME_MAX: Duration = Duration::from_secs(600);
/// Maximum length of a proposed file name, in characters.
const NAME_LENGTH: usize = 80;
/// Maximum number of goals, questions or notes.
const ITEMS_MAX: usize = 50;
/// The comment of a save in the releases whose solutions are matched by [`Task::start_hash`].
const HASHED_HEADER: &str = "\
// A save of raft-play: open it with `raft-play --load` and this file's name.
// Times are in seconds, or without a point in nanoseconds. An entry of a log is its term, or
// (term, \"command\"). The `disk` of a node is there to go on exactly: after a change to term, vote or
// log, delete it, with `writes` and `held`.
";

/// A task for students.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// Name: that of the file without `.ron`, or the one with which the program includes it.
    pub name: String,
    /// Individual parts of this task.
    pub variant: Variant,
    /// Title of the task.
    pub title: String,
    /// Notes, which the screen shows step by step.
    pub notes: Vec<Step>,
    /// Starting state.
    pub start: Save,
    /// Permitted kinds of commands.
    pub permit: Vec<CommandKind>,
    /// Rules that may be broken and restored.
    pub rules: Vec<Rule>,
    /// Maximum number of commands.
    pub most: usize,
    /// Time limit after the start, in virtual time.
    pub time: Duration,
    /// Goals that a solution must meet.
    pub goals: Vec<Goal>,
    /// Questions that the student answers.
    pub questions: Vec<Question>,
    /// The revision, if the task is part of the program.
    pub revision: Option<u32>,
    /// The included scene that is the start, if it is one.
    pub scene: Option<String>,
}

/// The fields that are read before the placeholders are replaced.
#[derive(Default, Deserialize)]
#[serde(default)]
#[serde(rename = "Head")]
struct TaskHeader {
    version: Option<u64>,
    title: String,
    variants: BTreeMap<String, Vec<String>>,
}

/// Structure of the file.
#[derive(Deserialize)]
#[serde(rename = "Task", deny_unknown_fields)]
struct TaskFile<'a> {
    #[serde(default, rename = "version")]
    _version: Option<u64>,
    title: String,
    #[serde(default, rename = "variants")]
    _variants: IgnoredAny,
    #[serde(default)]
    notes: List<StepFile, ITEMS_MAX>,
    #[serde(borrow)]
    start: &'a RawValue,
    #[serde(default)]
    permit: Option<List<PermittedCommandKind, ITEMS_MAX>>,
    #[serde(default)]
    rules: List<Rule, ITEMS_MAX>,
    #[serde(default)]
    most: Option<u32>,
    #[serde(default)]
    time: Option<Seconds>,
    goals: List<UnresolvedTaskGoal, ITEMS_MAX>,
    #[serde(default)]
    questions: List<Question, ITEMS_MAX>,
}

struct PermittedCommandKind(CommandKind);

impl<'de> Deserialize<'de> for PermittedCommandKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let word = String::deserialize(deserializer)?;
        word.parse().map(Self).map_err(D::Error::custom)
    }
}

impl Task {
    /// Reads a task from a text, as the author wrote it. Errors use `name` for the file.
    ///
    /// # Errors
    ///
    /// If the text is not a valid task, or if its starting state is impossible.
    pub fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        Self::parse_for(text, name, None)
    }

    /// Reads the individual variant of a student. It depends only on the task's title and
    /// `variants`, and on the student's name.
    ///
    /// # Errors
    ///
    /// Those of [`parse`](Self::parse).
    pub fn parse_for(text: &str, name: &str, student: Option<&str>) -> Result<Self, DocumentError> {
        Self::parse_with(
            text,
            name,
            student.map(|name| (name, StudentNameMatching::Any)),
            None,
        )
    }

    /// Like [`parse_for`](Self::parse_for). `key` selects the variant in place of the title.
    pub(super) fn parse_with(
        text: &str,
        name: &str,
        student: Option<(&str, StudentNameMatching)>,
        key: Option<&str>,
    ) -> Result<Self, DocumentError> {
        let header = TaskHeader::of(text, name)?;
        // A comment contains the title as the screen shows it.
        let key = key.filter(|key| *key != neutralised(&header.title));
        let variant = Variant::of(key.unwrap_or(&header.title), &header.variants, student);
        let variant = variant.map_err(|problem| problem_in(text, name, "variants", problem))?;
        let included = (TASKS.text(name) == Some(text)).then(|| TASKS.split(name));
        Ok(Self {
            revision: included.map(|(_, revision)| revision),
            ..Self::filled(text, included.map_or(name, |(name, _)| name), variant)?
        })
    }

    /// Reads the task with every value of its placeholders, because a mistake can concern only some
    /// students.
    ///
    /// # Errors
    ///
    /// Those of [`parse`](Self::parse).
    pub fn check(text: &str, name: &str) -> Result<(), DocumentError> {
        let header = TaskHeader::of(text, name)?;
        let variants = Variant::all(&header.variants);
        let variants = variants.map_err(|problem| problem_in(text, name, "variants", problem))?;
        let mut variants = variants.into_iter();
        variants.try_for_each(|variant| Self::filled(text, name, variant).map(drop))
    }

    /// Returns this task with other values of its placeholders. `text` is its text. Returns `None` if the
    /// task does not offer them.
    pub(super) fn with_values(&self, text: &str, values: &BTreeMap<String, String>) -> Option<Self> {
        let variant = self
            .variant
            .with(values, &TaskHeader::of(text, &self.name).ok()?.variants)?;
        let task = Self::filled(text, &self.name, variant).ok()?;
        Some(Self {
            name: self.name.clone(),
            ..task
        })
    }

    /// Reads a variant.
    pub(super) fn filled(text: &str, name: &str, mut variant: Variant) -> Result<Self, DocumentError> {
        if let Some(unused) = variant.unused(text) {
            let problem = format!("the text does not contain `{unused}`");
            return Err(problem_in(text, name, "variants", problem));
        }
        let filled = variant.fill(text);
        let text = filled.as_str();
        if let Some(placeholder) = placeholder_in(text) {
            let before = &text[..text.find(placeholder).unwrap_or_default()];
            let line = before.lines().count().max(1);
            return Err(DocumentError::Part {
                name: name.to_owned(),
                place: format!("line {line}: "),
                problem: format!("`variants` contains no values for `{placeholder}`"),
            });
        }
        let file: TaskFile<'_> = task_part(text, name)?;
        let start = Template::parse_start(file.start, text, name)?;
        variant.labels = StartStateLabels::of(&start);
        let (goals, notes) = file
            .goals_and_notes(&variant.labels)
            .map_err(|(location, problem)| DocumentError::Part {
                name: name.to_owned(),
                place: save::place_in(text, Some(location)),
                problem,
            })?;

        let start = match variant.seed {
            Some(seed) => start.with_seed(seed)?,
            None => start.save()?,
        };
        let stem = Path::new(name).file_stem().unwrap_or_default();
        file.with(start, goals, notes, variant, neutralised(&stem.to_string_lossy()))
            .map_err(|(field, problem)| problem_in(text, name, field, problem))
    }

    /// Returns a hash of the starting state, to detect solutions that began from another one.
    pub fn start_hash(&self) -> u128 {
        let bare = Save {
            title: None,
            notes: Vec::new(),
            ..self.start.clone()
        };
        // The starting state was read from a text, so writing it can't fail.
        let text = save::bare_text(&bare, u64::MAX, MachineVtable::key_value());
        // Released solutions contain this hash, so it must follow neither the comment nor the version of
        // the trace.
        let text = text
            .map(|text| format!("{HASHED_HEADER}{text}"))
            .unwrap_or_default();
        digest(&text.replacen(&format!("trace: {TRACE_VERSION},"), "trace: 18,", 1))
    }

    /// If the task starts from a scene, takes the revision from which a solution started.
    pub(super) fn with_start_of(self, solution: &Script) -> Self {
        self.with_earlier_start(|task| {
            solution.is_of_first_release() || solution.start == Some(task.start_hash())
        })
    }

    /// If the task starts from a scene, takes the first earlier revision that fits.
    pub(super) fn with_earlier_start(self, fits: impl Fn(&Self) -> bool) -> Self {
        let Some(scene) = self.scene.as_deref().filter(|scene| !scene.contains('@')) else {
            return self;
        };
        let earlier = (revision::FIRST..SCENES.split(scene).1).filter_map(|revision| {
            let start = Template::parse(SCENES.text(&SCENES.name_of(scene, revision))?, scene).ok()?;
            let start = self
                .variant
                .seed
                .map_or_else(|| start.save(), |seed| start.with_seed(seed))
                .ok()?;
            Some(Self {
                start,
                ..self.clone()
            })
        });
        let found = { earlier }.find(fits);
        found.unwrap_or(self)
    }

    /// Returns whether a solution started from this task's state, or `None` if it does not tell. The first
    /// release hashed another text.
    #[doc(hidden)]
    pub fn is_start_of(&self, solution: &Script) -> Option<bool> {
        solution
            .start
            .filter(|_| !solution.is_of_first_release())
            .map(|start| start == self.start_hash())
    }

    /// Returns the proposed name for the file with the solution. It contains the task and the student.
    pub fn solution_file(&self) -> String {
        let student = self.variant.student.as_deref().unwrap_or("solution");
        format!("{}.ron", file_name(&[&self.name, student]))
    }

    /// Returns the notes that a student reads: the author's notes, the permitted actions, and then
    /// each goal and question as a step. A step with a `reach` goal waits until the goal is met.
    pub fn steps(&self) -> Vec<Step> {
        let limits = format!("{} `:grade` checks your goals.", self.limits());
        let goals = self.goals.iter().enumerate().map(|(place, goal)| Step {
            text: format!("Goal {} of {}: {goal}.", place + 1, self.goals.len()),
            answer: None,
            until: match &goal.aim {
                Aim::Reach(condition) => Some(condition.clone()),
                Aim::Keep(_) | Aim::End(_) => None,
            },
            lecture: None,
            is_current: false,
            shows_commits: false,
        });
        let questions = self.questions.iter().enumerate().map(|(place, question)| {
            let number = place + 1;
            Step::from(format!(
                "Question {number}: {} {}: `:answer {number} …`",
                question.text,
                question.expects()
            ))
        });
        let end = format!("Done? `:script {}` saves your solution.", self.solution_file());
        self.notes
            .iter()
            .cloned()
            .chain([limits.into()])
            .chain(goals)
            .chain(questions)
            .chain([end.into()])
            .collect()
    }

    /// Says what the student may do.
    #[doc(hidden)]
    pub fn limits(&self) -> String {
        let (permitted, seconds) = (self.permitted(), self.time.as_secs_f32());
        format!(
            "Allowed: {permitted}. Up to {} commands, within {seconds} s.",
            self.most
        )
    }
}

/// Returns the names of a task's servers, and its first index.
pub const fn labels_of_task(task: &Task) -> &StartStateLabels {
    &task.variant.labels
}

/// Returns a name for a file that contains these parts. Letters that are inconvenient in a file name
/// are replaced.
pub fn file_name(parts: &[&str]) -> String {
    let plain = |letter: char| {
        if letter.is_alphanumeric() || "-_".contains(letter) {
            letter
        } else {
            '-'
        }
    };
    let name: String = parts.join("-").chars().map(plain).take(NAME_LENGTH).collect();
    name.trim_matches('-').to_owned()
}

/// Returns an error about a field.
fn problem_in(text: &str, name: &str, field: &'static str, problem: String) -> DocumentError {
    DocumentError::Part {
        name: name.to_owned(),
        place: save::place_of(text, field),
        problem,
    }
}

/// Returns true if a text looks like a task, also if it contains mistakes. Only tasks have goals.
pub fn is_task(text: &str) -> bool {
    !save::place_of(text, "goals").is_empty()
}

/// Reads the fields of `T` from a task.
fn task_part<'a, T: Deserialize<'a>>(text: &'a str, name: &str) -> Result<T, DocumentError> {
    save::ron_options().from_str(text).map_err(|error| {
        not_a_task(text, name).unwrap_or_else(|| SyntaxError::of(&error, text, name, EXAMPLE).into())
    })
}

/// Returns an error if the text is a file of another kind.
fn not_a_task(text: &str, name: &str) -> Option<DocumentError> {
    let kinds = [
        (
            "commands",
            "this is a solution, not a task. Name the task first: raft-play grade TASK SOLUTION",
        ),
        ("nodes", "this is a save, not a task. raft-play --load opens it"),
    ];
    let mut kinds = kinds.into_iter();
    let (field, problem) = kinds.find(|(field, _)| !save::place_of(text, field).is_empty())?;
    Some(problem_in(text, name, field, problem.to_owned()))
}

impl TaskHeader {
    /// Reads the head, and checks the version. Fails for every text that is not valid RON.
    fn of(text: &str, name: &str) -> Result<Self, DocumentError> {
        let header: Self = task_part(text, name)?;
        KIND.check_version(header.version, name)?;
        Ok(header)
    }
}

impl TaskFile<'_> {
    /// Reads the conditions with the names of the start, or returns the invalid element and the reason.
    fn goals_and_notes(
        &self,
        labels: &StartStateLabels,
    ) -> Result<(Vec<Goal>, Vec<Step>), (SaveProblemLocation, String)> {
        let mut goals = Vec::new();
        for (place, goal) in self.goals.iter().enumerate() {
            let goal = goal.for_start(labels);
            goals.push(
                goal.map_err(|error| (SaveProblemLocation::Element("goals", place), error.to_string()))?,
            );
        }

        let mut notes = Vec::new();
        for (place, mut note) in self.notes.iter().cloned().enumerate() {
            let location = SaveProblemLocation::Element("notes", place);
            if let Err(error) = note.name_servers(ServerNameResolver::in_file(labels.names())) {
                return Err((location, error.to_string()));
            }
            if note.is_typed() {
                return Err((location, NEEDS_SCENE.to_owned()));
            }
            notes.push(note.step.reworded(neutralised));
        }
        Ok((goals, notes))
    }

    /// Creates the task, or returns the invalid field and the reason.
    fn with(
        self,
        start: Save,
        goals: Vec<Goal>,
        notes: Vec<Step>,
        variant: Variant,
        name: String,
    ) -> Result<Task, (&'static str, String)> {
        let permit = self
            .permit
            .map(|permit| permit.into_iter().map(|PermittedCommandKind(kind)| kind));
        let permit: Option<Vec<CommandKind>> = permit.map(Iterator::collect);
        // Only an author who lists `join` expects more servers than those at the start.
        let founders = start.image.nodes.len() as u64;
        let sizes = match &permit {
            Some(permit) if permit.contains(&CommandKind::Join) => founders..=NODES_MAX,
            Some(_) | None => founders..=founders,
        };
        let impossible = |condition: &Condition| condition.impossible_with(&sizes);
        let goal = goals.iter().find_map(|goal| impossible(goal.aim.condition()));
        let note = notes
            .iter()
            .find_map(|note| note.until.as_ref().and_then(impossible));
        if let Some(problem) = goal
            .map(|problem| ("goals", problem))
            .or(note.map(|problem| ("notes", problem)))
        {
            return Err(problem);
        }
        let most = self.most.unwrap_or(DEFAULT_COMMANDS);
        let time = self.time.map_or(DEFAULT_TIME, Seconds::duration);
        let problems = [
            (
                goals.is_empty(),
                "goals",
                "a task needs at least one goal".to_owned(),
            ),
            (
                most > COMMANDS_MAX,
                "most",
                format!("`most` is {most}, but the limit is {COMMANDS_MAX}"),
            ),
            (
                time.is_zero() || time > TIME_MAX,
                "time",
                format!("`time` must be 0.001 to {} seconds", TIME_MAX.as_secs()),
            ),
            (
                !start.then.is_empty(),
                "start",
                "the start contains scheduled commands (`then`), which a task can't have. Let the save run past them, \
                 and save it again"
                    .to_owned(),
            ),
        ];
        if let Some((_, field, problem)) = problems.into_iter().find(|(is_wrong, ..)| *is_wrong) {
            return Err((field, problem));
        }

        let scene: Option<String> = self.start.into_rust().ok();
        Ok(Task {
            name,
            variant,
            title: neutralised(&self.title),
            notes,
            start,
            permit: permit.unwrap_or_else(|| every_action().collect()),
            rules: self.rules.into_iter().collect(),
            most: usize::try_from(most).unwrap_or(usize::MAX),
            time,
            goals,
            questions: self.questions.into_iter().collect(),
            revision: None,
            scene: scene.filter(|name| save::shipped_text(name).is_some()),
        })
    }
}
