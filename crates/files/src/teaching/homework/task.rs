//! Tasks, and reading them from files.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use raft_consensus::Rule;
use raft_simulator::playground::{MachineVtable, NODES_MAX, TRACE_VERSION};
use ron::value::RawValue;
use serde::de::{Error as _, IgnoredAny};
use serde::{Deserialize, Deserializer};

use super::goal::{Goal, UnresolvedTaskGoal};
use super::permit::default_kinds;
use super::question::Question;
use super::shipped::{KIND, TASKS};
use super::variant::{StudentNameMatching, Variant, find_placeholder};
use crate::digest::digest;
use crate::language::ServerNameResolver;
use crate::lesson::{CommandKind, SceneNote, StepFile, TYPED_COMMAND_NEEDS_SCENE_ERROR};
use crate::save::locate::SaveProblemLocation;
use crate::save::scalar::{List, Seconds, neutralised};
use crate::save::script::Script;
use crate::save::start_labels::StartStateLabels;
use crate::save::wrong_kind::RonFileKind;
use crate::save::{self, DocumentError, SCENES, Save, SaveError, SyntaxError, Template, revision};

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
/// The header comment that saves had in earlier releases. It is part of [`Task::start_hash`], so it
/// must never change.
const HASHED_HEADER: &str = "\
// A save of raft-play: open it with `raft-play --load` and this file's name.
// Times are in seconds, or without a point in nanoseconds. An entry of a log is its term, or
// (term, \"command\"). The `disk` of a node is there to go on exactly: after a change to term, vote or
// log, delete it, with `writes` and `held`.
";

/// A task for students.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    /// The file name without `.ron`, or the name of the built-in task.
    pub name: String,
    /// The student's placeholder values and seed.
    pub variant: Variant,
    /// Title of the task.
    pub title: String,
    /// Notes, which the screen shows step by step.
    pub notes: Vec<SceneNote>,
    /// Starting state.
    pub start: Save,
    /// The start in the former reading, if it has typed logs. Solutions of 0.1.10 begin there.
    pub former_start: Option<Box<Save>>,
    /// The reading of 0.2.0 and earlier, if its start has names such as `S0`. Solutions and codes of
    /// those releases keep that meaning.
    former_numbering: Option<Box<ResolvedTaskNames>>,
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
    /// The revision of a built-in task. `None` for a teacher's custom task.
    pub revision: Option<u32>,
    /// The name of the built-in scene that the task starts from, if any.
    pub scene: Option<String>,
}

/// The parts of a task that depend on the names of its servers.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ResolvedTaskNames {
    labels: StartStateLabels,
    goals: Vec<Goal>,
    notes: Vec<SceneNote>,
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

/// An element of the `permit` list, e.g. `"crash"`.
struct PermittedCommandKind(CommandKind);

impl<'de> Deserialize<'de> for PermittedCommandKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let word = String::deserialize(deserializer)?;
        word.parse().map(Self).map_err(D::Error::custom)
    }
}

impl Task {
    /// Parses the author's variant of a task. Errors use `name` for the file.
    ///
    /// For example: `(title: "Elect", start: (nodes: 3), goals: ["a leader"])`.
    ///
    /// # Errors
    ///
    /// If the text is not a valid task, or if its starting state is impossible.
    pub fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        Self::parse_for(text, name, None)
    }

    /// Parses a student's variant of a task. The variant depends only on the task's title and
    /// `variants`, and on the student's name.
    ///
    /// # Errors
    ///
    /// See [`parse`](Self::parse).
    pub fn parse_for(text: &str, name: &str, student: Option<&str>) -> Result<Self, DocumentError> {
        let student = student.map(|student| (student, StudentNameMatching::Normalized));
        Self::parse_with_variant_key(text, name, student, None)
    }

    /// Like [`parse_for`](Self::parse_for), but `key`, if given, selects the variant instead of the
    /// title.
    pub(super) fn parse_with_variant_key(
        text: &str,
        name: &str,
        student: Option<(&str, StudentNameMatching)>,
        key: Option<&str>,
    ) -> Result<Self, DocumentError> {
        let header = TaskHeader::parse(text, name)?;

        // A key from a solution's header comment is the title as the screen shows it. In that case,
        // the original title selected the variant.
        let key = match key {
            Some(key) if key != neutralised(&header.title) => key,
            Some(_) | None => header.title.as_str(),
        };
        let variant = Variant::select_for_student(key, &header.variants, student)
            .map_err(|problem| error_at_field(text, name, "variants", problem))?;

        let is_built_in = TASKS.find_text_by_name_and_revision(name) == Some(text);
        if !is_built_in {
            return Self::parse_variant(text, name, variant);
        }

        // A built-in name can include a revision, e.g. `two-down@2`.
        let (base_name, revision) = TASKS.split(name);
        let mut task = Self::parse_variant(text, base_name, variant)?;
        task.revision = Some(revision);
        Ok(task)
    }

    /// Validates a task with every value of its placeholders, because a mistake may affect only
    /// some students.
    ///
    /// # Errors
    ///
    /// See [`parse`](Self::parse).
    pub fn check(text: &str, name: &str) -> Result<(), DocumentError> {
        let header = TaskHeader::parse(text, name)?;
        let variants = Variant::list_covering_all_values(&header.variants)
            .map_err(|problem| error_at_field(text, name, "variants", problem))?;

        for variant in variants {
            Self::parse_variant(text, name, variant)?;
        }
        Ok(())
    }

    /// Parses this task's `text` again with different placeholder values. Returns `None` if the
    /// task does not offer these values, or is invalid with them.
    pub(super) fn reparse_with_values(&self, text: &str, values: &BTreeMap<String, String>) -> Option<Self> {
        let header = TaskHeader::parse(text, &self.name).ok()?;
        let variant = self.variant.with_values(values, &header.variants)?;
        let task = Self::parse_variant(text, &self.name, variant).ok()?;

        Some(Self {
            name: self.name.clone(),
            ..task
        })
    }

    /// Fills in the variant's placeholder values and seed, and parses and validates the task.
    pub(super) fn parse_variant(text: &str, name: &str, mut variant: Variant) -> Result<Self, DocumentError> {
        let text = &fill_placeholders(text, name, &variant)?;
        let file: TaskFile<'_> = deserialize_task_fields(text, name)?;

        let template = Template::parse_start(file.start, text, name)?;
        let start = build_start(&template, variant.seed)?;
        let former_start = template
            .with_former_logs()
            .and_then(|template| build_start(&template, variant.seed).ok());
        let to_document_error = |(field, problem)| error_at_field(text, name, field, problem);
        let error_at_location = |(location, problem)| DocumentError::Part {
            name: name.to_owned(),
            place: save::format_error_position(text, Some(location)),
            problem,
        };

        // Goals and notes can use server names that the starting state defines.
        let resolve_names = |labels: StartStateLabels| -> Result<_, DocumentError> {
            let goals = file.resolve_goals(&labels).map_err(error_at_location)?;
            let notes = file.resolve_notes(&labels).map_err(error_at_location)?;
            file.validate_conditions(&start, &goals, &notes)
                .map_err(to_document_error)?;
            Ok(ResolvedTaskNames { labels, goals, notes })
        };
        let labels = StartStateLabels::of(&template);
        let mut former_numbering = labels
            .with_former_numbering()
            .and_then(|labels| resolve_names(labels).ok());

        // A goal about `S3` among `S0` to `S2` is possible only in the former numbering. Such a task
        // must still open, or its solutions could not be graded.
        let ResolvedTaskNames { labels, goals, notes } =
            resolve_names(labels).or_else(|error| former_numbering.take().ok_or(error))?;
        variant.labels = labels;
        file.validate_goals_limits_and_schedule(&start, &goals)
            .map_err(to_document_error)?;

        let file_stem = Path::new(name).file_stem().unwrap_or_default();
        let task_name = neutralised(&file_stem.to_string_lossy());
        Ok(Self {
            former_start: former_start.map(Box::new),
            former_numbering: former_numbering.map(Box::new),
            ..file.into_task(task_name, variant, start, goals, notes)
        })
    }

    /// Returns a hash of the starting state, to detect solutions that began from a different state.
    pub fn start_hash(&self) -> u128 {
        let state_only = Save {
            title: None,
            notes: Vec::new(),
            ..self.start.clone()
        };

        // Existing solutions contain this hash, so the hashed text must stay as it was in earlier
        // releases: with their header comment, and with their trace version.
        let text = match save::render_without_comments(&state_only, u64::MAX, MachineVtable::key_value()) {
            Ok(body) => format!("{HASHED_HEADER}{body}"),
            // The starting state was parsed from a text, so serializing it can't fail.
            Err(_) => String::new(),
        };
        let text = text.replacen(&format!("trace: {TRACE_VERSION},"), "trace: 18,", 1);
        digest(&(text + &self.labels().format_numbering_for_hash()))
    }

    /// Switches to the numbering of the servers that this task had up to 0.2.0.
    pub(super) fn with_former_numbering(mut self) -> Self {
        if let Some(former) = self.former_numbering.take() {
            self.variant.labels = former.labels;
            self.goals = former.goals;
            self.notes = former.notes;
        }
        self
    }

    /// If a solution began with an earlier start of this task, switches to that start.
    pub(super) fn with_start_of(self, solution: &Script) -> Self {
        // The first release's hashes can't be compared, so its solutions get the oldest start.
        self.with_matching_earlier_start(|task| {
            solution.is_recorded_by_first_release() || solution.start == Some(task.start_hash())
        })
    }

    /// Switches to the oldest start that this task had in an earlier release, and that `is_match`
    /// accepts: a revision of its built-in scene, its typed logs in the former reading, or its former
    /// numbering. Otherwise, returns the task unchanged.
    pub(super) fn with_matching_earlier_start(self, is_match: impl Fn(&Self) -> bool) -> Self {
        // A name such as `figure-8@1` already pins a revision.
        let scene = self.scene.as_deref().filter(|scene| !scene.contains('@'));
        let earlier_revisions = scene.into_iter().flat_map(|scene| {
            let (_, latest_revision) = SCENES.split(scene);
            (revision::FIRST..latest_revision)
                .filter_map(|revision| load_scene_revision(scene, revision, self.variant.seed))
        });

        let earlier_task = earlier_revisions
            .chain(self.former_start.as_deref().cloned())
            .chain(self.former_numbering.is_some().then(|| self.start.clone()))
            .map(|start| Self {
                start,
                ..self.clone().with_former_numbering()
            })
            .find(is_match);
        earlier_task.unwrap_or(self)
    }

    /// Returns whether a solution started from this task's state, or `None` if that is unknown.
    pub fn is_start_of(&self, solution: &Script) -> Option<bool> {
        // The first release hashed a different text, so its hashes can't be compared.
        if solution.is_recorded_by_first_release() {
            return None;
        }

        let recorded_hash = solution.start?;
        Some(recorded_hash == self.start_hash())
    }

    /// Suggests a file name for the solution, e.g. `two-down-Ada.ron` or `two-down-solution.ron`.
    pub fn solution_file(&self) -> String {
        let student = self.variant.student.as_deref().unwrap_or("solution");
        format!("{}.ron", file_name(&[&self.name, student]))
    }

    /// Describes the limits, e.g. `Allowed: crash, restart. Up to 8 commands, within 20 s.`
    pub fn limits(&self) -> String {
        let permitted_actions = self.permitted();
        let seconds = self.time.as_secs_f32();
        format!(
            "Allowed: {permitted_actions}. Up to {} commands, within {seconds} s.",
            self.most
        )
    }

    /// Returns the server names and the first log index that a task's starting state defines.
    pub const fn labels(&self) -> &StartStateLabels {
        &self.variant.labels
    }
}

/// Joins `parts` into a safe file name of limited length, without an extension.
///
/// For example, `["two-down", "Ada L."]` gives `two-down-Ada-L`.
pub fn file_name(parts: &[&str]) -> String {
    let sanitize = |character: char| {
        if character.is_alphanumeric() || "-_".contains(character) {
            character
        } else {
            '-'
        }
    };

    let name: String = parts.join("-").chars().map(sanitize).take(NAME_LENGTH).collect();
    name.trim_matches('-').to_owned()
}

/// Replaces the placeholders in a task's text. Fails if the text and `variants` don't have the same
/// placeholders.
fn fill_placeholders(text: &str, name: &str, variant: &Variant) -> Result<String, DocumentError> {
    if let Some(placeholder) = variant.find_unused_placeholder(text) {
        let problem = format!("the text does not contain `{placeholder}`");
        return Err(error_at_field(text, name, "variants", problem));
    }

    // A placeholder that remains after filling has no values.
    let filled_text = variant.fill(text);
    if let Some((line, placeholder)) = find_placeholder(&filled_text) {
        return Err(DocumentError::Part {
            name: name.to_owned(),
            place: format!("line {line}: "),
            problem: format!("`variants` contains no values for `{placeholder}`"),
        });
    }
    Ok(filled_text)
}

/// Builds the state of a built-in scene's revision. `seed`, if given, replaces the scene's seed.
fn load_scene_revision(scene: &str, revision: u32, seed: Option<u64>) -> Option<Save> {
    let scene_text = SCENES.find_text_by_name_and_revision(&SCENES.name_of(scene, revision))?;
    build_start(&Template::parse(scene_text, scene).ok()?, seed).ok()
}

/// Builds the state of a start. `seed`, if given, replaces its own.
fn build_start(template: &Template, seed: Option<u64>) -> Result<Save, SaveError> {
    match seed {
        Some(seed) => template.with_seed(seed),
        None => template.save(),
    }
}

/// Creates an error that points to where `field` is in the task's text.
fn error_at_field(text: &str, name: &str, field: &'static str, problem: String) -> DocumentError {
    DocumentError::Part {
        name: name.to_owned(),
        place: save::place_of(text, field),
        problem,
    }
}

/// Returns true if a text looks like a task, even an invalid one. Only tasks have a `goals` field.
pub fn is_task(text: &str) -> bool {
    !save::place_of(text, "goals").is_empty()
}

/// Deserializes a task's text as `T`, which has all of the task's fields or only some.
fn deserialize_task_fields<'a, T: Deserialize<'a>>(text: &'a str, name: &str) -> Result<T, DocumentError> {
    save::ron_options().from_str(text).map_err(|error| {
        let syntax_error = SyntaxError::of(&error, text, name, EXAMPLE).into();
        RonFileKind::Task.prefer_wrong_kind_error(syntax_error, text, name)
    })
}

impl TaskHeader {
    /// Parses the header fields of a task, and checks its version. Fails if the text is not valid
    /// RON.
    fn parse(text: &str, name: &str) -> Result<Self, DocumentError> {
        let header: Self = deserialize_task_fields(text, name)?;
        KIND.check_version(header.version, name)
            .map_err(|error| RonFileKind::Task.prefer_wrong_kind_error(error, text, name))?;
        Ok(header)
    }
}

impl TaskFile<'_> {
    /// Resolves the server names in the goals, or returns the invalid goal's location and the
    /// reason.
    fn resolve_goals(&self, labels: &StartStateLabels) -> Result<Vec<Goal>, (SaveProblemLocation, String)> {
        let mut goals = Vec::new();
        for (index, unresolved_goal) in self.goals.iter().enumerate() {
            match unresolved_goal.resolve_names(labels) {
                Ok(goal) => goals.push(goal),
                Err(error) => return Err((SaveProblemLocation::Element("goals", index), error.to_string())),
            }
        }
        Ok(goals)
    }

    /// Resolves the server names in the notes, or returns the invalid note's location and the
    /// reason.
    fn resolve_notes(
        &self,
        labels: &StartStateLabels,
    ) -> Result<Vec<SceneNote>, (SaveProblemLocation, String)> {
        let mut notes = Vec::new();
        for (index, mut note) in self.notes.iter().cloned().enumerate() {
            let location = SaveProblemLocation::Element("notes", index);
            note.resolve_server_names(ServerNameResolver::new(labels.names()))
                .map_err(|error| (location, error.to_string()))?;

            // Only the notes of a scene can have typed commands.
            if note.has_typed_commands() {
                return Err((location, TYPED_COMMAND_NEEDS_SCENE_ERROR.to_owned()));
            }
            notes.push(note.step.reworded(neutralised));
        }
        Ok(notes)
    }

    /// Checks that the conditions of the goals and notes are possible for the cluster's size.
    ///
    /// An error has the name of the invalid field and the reason.
    fn validate_conditions(
        &self,
        start: &Save,
        goals: &[Goal],
        notes: &[SceneNote],
    ) -> Result<(), (&'static str, String)> {
        // Only an author who explicitly permits `join` expects the cluster to grow.
        let is_join = |PermittedCommandKind(kind): &PermittedCommandKind| *kind == CommandKind::Join;
        let permits_join = self
            .permit
            .as_ref()
            .is_some_and(|permit| permit.iter().any(is_join));
        let initial_size = start.image.nodes.len() as u64;
        let max_size = if permits_join { NODES_MAX } else { initial_size };
        let cluster_sizes = initial_size..=max_size;

        for goal in goals {
            if let Some(problem) = goal.aim.condition().impossible_with(&cluster_sizes) {
                return Err(("goals", problem));
            }
        }

        for note in notes {
            if let Some(condition) = &note.until
                && let Some(problem) = condition.impossible_with(&cluster_sizes)
            {
                return Err(("notes", problem));
            }
        }
        Ok(())
    }

    /// Checks that the task has a goal, limits within range, and no scheduled commands.
    ///
    /// An error has the name of the invalid field and the reason.
    fn validate_goals_limits_and_schedule(
        &self,
        start: &Save,
        goals: &[Goal],
    ) -> Result<(), (&'static str, String)> {
        if goals.is_empty() {
            return Err(("goals", "a task needs at least one goal".to_owned()));
        }

        let command_limit = self.command_limit();
        if command_limit > COMMANDS_MAX {
            let problem = format!("`most` is {command_limit}, but the limit is {COMMANDS_MAX}");
            return Err(("most", problem));
        }

        let time_limit = self.time_limit();
        if time_limit.is_zero() || time_limit > TIME_MAX {
            let problem = format!("`time` must be 0.001 to {} seconds", TIME_MAX.as_secs());
            return Err(("time", problem));
        }

        if !start.then.is_empty() {
            let problem = "the start contains scheduled commands (`then`), which a task can't have. Let the save \
                           run past them, and save it again";
            return Err(("start", problem.to_owned()));
        }
        Ok(())
    }

    fn command_limit(&self) -> u32 {
        self.most.unwrap_or(DEFAULT_COMMANDS)
    }

    fn time_limit(&self) -> Duration {
        self.time.map_or(DEFAULT_TIME, Seconds::duration)
    }

    /// Builds the task from the validated file and its resolved parts, with defaults for missing
    /// fields.
    fn into_task(
        self,
        name: String,
        variant: Variant,
        start: Save,
        goals: Vec<Goal>,
        notes: Vec<SceneNote>,
    ) -> Task {
        let command_limit = usize::try_from(self.command_limit()).unwrap_or(usize::MAX);
        let time_limit = self.time_limit();
        let permit = match self.permit {
            Some(kinds) => kinds.into_iter().map(|PermittedCommandKind(kind)| kind).collect(),
            None => default_kinds().collect(),
        };

        // If `start` is a string, it may name a built-in scene.
        let start_text: Option<String> = self.start.into_rust().ok();
        let scene = start_text.filter(|scene_name| save::shipped_text(scene_name).is_some());

        Task {
            name,
            variant,
            title: neutralised(&self.title),
            notes,
            start,
            former_start: None,
            former_numbering: None,
            permit,
            rules: self.rules.into_iter().collect(),
            most: command_limit,
            time: time_limit,
            goals,
            questions: self.questions.into_iter().collect(),
            revision: None,
            scene,
        }
    }
}
