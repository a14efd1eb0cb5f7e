//! Saves: versioned RON files that people can read and edit.
//!
//! # A save
//!
//! A save contains a whole cluster between two events. Only `nodes` is required, and everything
//! else has a default. Five nodes that have just started:
//!
//! ```
//! # raft_play_files::save::parse(r#"
//! (nodes: 5)
//! # "#, "doc")?;
//! # Ok::<(), raft_play_files::save::SaveError>(())
//! ```
//!
//! A leader of term 2 that is disconnected from the others. Its last entry is not replicated:
//!
//! ```
//! # let save = raft_play_files::save::parse(r#"
//! (
//!     title: "A leader without followers",
//!     notes: ["S1 leads, but is disconnected. Will x=2 survive?", "No. S2 or S3 wins term 3 without it."],
//!     partition: [[1], [2, 3]],
//!     nodes: [
//!         (role: Leader, log: [1, (1, "x=1"), (2, "x=2")], commit: 2),
//!         (term: 2, log: [1, (1, "x=1")], commit: 2, timer: 0.15),
//!         (term: 2, log: [1, (1, "x=1")], commit: 2, timer: 0.25),
//!     ],
//! )
//! # "#, "doc")?;
//! # assert_eq!(save.notes.len(), 2);
//! # Ok::<(), raft_play_files::save::SaveError>(())
//! ```
//!
//! The program writes the same format with the complete state, so a loaded cluster continues
//! exactly like the original. The term, vote and log of each node are readable. The bytes of its
//! disk follow at the end, and must contain the same.
//!
//! A [`SavedRun`] also has the [`Past`] that led to this state. A comment after the title
//! summarizes both for human readers.
//!
//! A save is written to a temporary file and then renamed, so there is always a complete file. A
//! save is untrusted input. So the parser limits its size, lists, numbers and texts, and creates
//! a [`World`](raft_simulator::playground::World) from it to check that it is possible.
//!
//! Writers check the limits of the readers, so the program never writes a file that it can't read.
//!
//! A save does not contain the state of the safety checks. If it has no past, the checks trust the
//! loaded state. With broken rules, they can then miss a violation that began before the save.

#[doc(hidden)]
pub mod document;
pub(crate) mod edit;
mod error;
pub(crate) mod export;
mod fingerprint;
mod format;
mod from_file;
pub(crate) mod joined;
pub(crate) mod locate;
mod migration;
mod outline;
pub(crate) mod overview;
#[doc(hidden)]
pub mod past;
pub mod place;
mod recent;
mod render;
#[doc(hidden)]
pub mod revision;
pub(crate) mod run;
mod scenes;
pub mod script;
pub mod share;
#[doc(hidden)]
pub mod shelf;
pub(crate) mod start;
pub(crate) mod start_labels;
#[doc(hidden)]
pub mod text;
mod to_file;
#[doc(hidden)]
pub mod topic;
mod typed;
pub(crate) mod wrong_kind;

use std::sync::Arc;

use raft_play_syntax::{past, position};
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{COUNT_MAX, Command, CommandError, NODES_MAX, TimedCommand, WorldImage};
use ron::error::SpannedError;
use ron::value::RawValue;
use serde::de::DeserializeOwned;

pub use self::document::DocumentError;
pub use self::error::{SaveError, SyntaxError};
pub use self::fingerprint::Fingerprint;
use self::format::{PastFile, SaveFile, SaveHeader};
use self::from_file::LocatedSaveProblem;
use self::locate::{SaveProblemLocation, find_line_and_column};
use self::overview::SaveOverview;
pub use self::past::{Past, SavedRun};
use self::run::parse_run;
use self::scalar::neutralised;
use self::script::Script;
pub use self::shelf::{
    Listed, Origin, Overwrite, Shelf, UNFINISHED, last_path, list, load, resolve_target, write, write_last,
    write_text,
};
#[doc(hidden)]
pub use self::shelf::{SCENES, shipped, shipped_names, shipped_text};
pub use self::text::TextError;
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::Step;
use crate::notation::{extract_with_position_padding, find_subslice_range};
#[doc(hidden)]
pub use crate::notation::{ron_options, scalar, seconds};

/// The latest version of the format. This build also reads all earlier ones.
///
/// A save gets the lowest version that can express it, so that older builds can read as many saves
/// as possible. This version is needed for a line with several commands, or for a note that waits
/// for a condition such as `logs match`.
pub const SAVE_VERSION: u64 = 6;
/// Version of a save that has labels or a custom state machine, or that follows plain Figure 2.
const LABELS_VERSION: u64 = 5;
/// Version of a save with a past that is running, or that has a redo.
const POSE_VERSION: u64 = 4;
/// Version of a save with a past that is paused and has no redo.
const PAST_VERSION: u64 = 3;
/// Version of a save without a past, which earlier programs can read.
const STATE_VERSION: u64 = 2;
/// The shortest valid save.
const SHORTEST_SAVE: &str = "(nodes: 5)";
/// Maximum size of a save in bytes, for writing and reading. `--save-limit` changes it.
pub const BYTES_MAX: u64 = 128 << 20;

/// A cluster with a title and notes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Save {
    /// Title, if it has one.
    pub title: Option<String>,
    /// Notes, which the screen shows step by step.
    pub notes: Vec<Step>,
    /// State of the cluster.
    pub image: WorldImage,
    /// Commands to execute later, with their times. Usually empty.
    pub then: Vec<TimedCommand>,
    /// The user's solution up to this moment, if this is a task. The screen replays it from the
    /// start of the task, so that the user can go back in time.
    pub solution: Option<Box<Script>>,
}

/// Parses a save, e.g. `(nodes: 5)`. `name` identifies the file in errors.
///
/// # Errors
///
/// If the text is not a valid save, or describes an impossible cluster.
pub fn parse(text: &str, name: &str) -> Result<Save, SaveError> {
    SavedRun::parse(text, name).map(|run| run.save)
}

impl SavedRun {
    /// Parses a save, e.g. `(nodes: 5)`, with its past if it has one. `name` identifies the file
    /// in errors.
    ///
    /// # Errors
    ///
    /// The same as [`parse`].
    pub fn parse(text: &str, name: &str) -> Result<Self, SaveError> {
        parse_run(text, name, MachineVtable::key_value())
    }

    /// Like [`parse_run`], for callers that have already checked the size of the text.
    fn parse_without_size_limit(
        text: &str,
        name: &str,
        vtable: &'static MachineVtable,
    ) -> Result<Self, SaveError> {
        let mut file = parse_save_file(text, name)?;
        let (past, pose) = take_and_validate_past(&mut file, text, name, vtable)?.unzip();
        let labels = file.labels.clone().or_else(|| file.nodes.labels());

        // In released saves, `S1` and `1` always mean the first server. So commands and conditions
        // must ignore a `labels` field that gives such a name to a server.
        if file
            .labels
            .as_ref()
            .is_some_and(LogTableLabels::shadows_usual_names)
        {
            file.labels = None;
        }
        let save = validate_and_build_save(file, text, name, vtable)?;

        Ok(Self {
            save,
            past,
            pose: pose.unwrap_or_default(),
            labels,
            machine_vtable: vtable,
        })
    }

    /// Serializes the run as the text of a save, which must fit into `max_bytes`.
    ///
    /// # Errors
    ///
    /// The same as [`text_of`].
    pub fn text(&self, max_bytes: u64) -> Result<String, SaveError> {
        let file = self.to_save_file()?;
        let past = self.past.as_ref().map(|past| (past, &self.pose.joined));
        let overview = SaveOverview::new(&file, past).format_file_comment(&self.save);
        render_within_limits(&file, Some(&overview), max_bytes)
    }

    /// Converts the run to the stored format, with the lowest version that can express it.
    fn to_save_file(&self) -> Result<SaveFile, SaveError> {
        let mut file = to_file::to_save_file(&self.save, self.machine_vtable);

        if let Some(past) = &self.past {
            let past_file = PastFile::from_past(past, &self.pose, self.machine_vtable)?;
            file.version = file.version.max(Some(past_file.required_format_version(past)));
            file.past = Some(past_file);
        }

        if let Some(labels) = &self.labels {
            file.version = file.version.max(Some(LABELS_VERSION));
            file.labels = Some(labels.clone());
        }
        Ok(file)
    }
}

/// Removes the `past` field from `file`, and validates it. `text` is the source of `file`.
fn take_and_validate_past(
    file: &mut SaveFile,
    text: &str,
    name: &str,
    vtable: &MachineVtable,
) -> Result<Option<(Past, past::Pose)>, SaveError> {
    let Some(past_file) = file.past.take() else {
        return Ok(None);
    };
    match past_file.into_past(vtable) {
        Ok(past_and_pose) => Ok(Some(past_and_pose)),
        Err(problem) => Err(SaveError::Scene {
            name: name.to_owned(),
            place: place_of(text, "past"),
            problem: format!("{problem}. Delete `past` to open only the cluster"),
        }),
    }
}

/// Returns an error about the save as a whole, without a position in its text.
fn whole_save_error(name: &str, problem: impl Into<String>) -> SaveError {
    SaveError::Scene {
        name: name.to_owned(),
        place: String::new(),
        problem: problem.into(),
    }
}

/// Parses a text such as `(nodes: 5)` into the stored format. Does not check whether its cluster
/// is possible.
fn parse_save_file(text: &str, name: &str) -> Result<SaveFile, SaveError> {
    // The header tells whether the text is a save at all.
    let header = parse_save_header(text, name).map_err(|error| match error {
        SaveError::Syntax(_) if text.contains("```raft") => whole_save_error(
            name,
            "this is a lecture, not a save. `raft-play --lecture` presents it, and `raft-play check` plays it",
        ),
        error => error,
    })?;
    let has_nodes = header.nodes.is_some();
    if !has_nodes && let Some(wrong_kind) = wrong_kind::RonFileKind::Save.diagnose_other_kind(text) {
        return Err(whole_save_error(name, wrong_kind.problem));
    }

    // Try the current format first, then version 1.
    let file = match typed::deserialize_save_file(text) {
        Ok(file) => file,
        Err(error) => match try_parse_as_version_1(&header, text, name)? {
            Some(file) => file,
            None => return Err(SyntaxError::of(&error, text, name, SHORTEST_SAVE).into()),
        },
    };

    if let Err(OversizedNumber { offset, problem }) = reject_oversized_numbers(text) {
        let (line, column) = position(text, offset);
        return Err(SaveError::Scene {
            name: name.to_owned(),
            place: format!("line {line}, column {column}: "),
            problem,
        });
    }
    if !has_nodes {
        return Err(whole_save_error(
            name,
            "it has no `nodes`. The shortest save is (nodes: 5)",
        ));
    }
    Ok(file)
}

/// Parses a text as a save of version 1. Returns `None` if it is in another format.
///
/// Scenes of both releases state version 1 or no version, so only parsing can tell them apart.
fn try_parse_as_version_1(
    header: &SaveHeader,
    text: &str,
    name: &str,
) -> Result<Option<SaveFile>, SaveError> {
    if header.version.is_some_and(|version| version > 1) {
        return Ok(None);
    }

    let is_written_by_program = header.version.is_some() && header.trace.is_some();
    match migrate_version_1(text, name) {
        Ok(file) => Ok(Some(file)),
        // The current parser would blame the first line that differs between the versions.
        Err(problem) if is_written_by_program => Err(whole_save_error(
            name,
            format!("this save of version 1 is damaged: {problem}"),
        )),
        Err(_) => Ok(None),
    }
}

/// Rewrites a text of version 1 in the current format, and parses the result.
fn migrate_version_1(text: &str, name: &str) -> Result<SaveFile, String> {
    let Some(migrated) = migration::save_1::migrate_to_version_2(text) else {
        return Err("a part has the wrong form".to_owned());
    };
    reject_oversized_numbers(&migrated).map_err(|number| number.problem)?;
    typed::deserialize_save_file(&migrated)
        .map_err(|error| SyntaxError::of(&error, &migrated, name, SHORTEST_SAVE).problem)
}

/// A number above [`COUNT_MAX`] in the text of a save.
struct OversizedNumber {
    /// Position in the text, in bytes.
    offset: usize,
    /// Message for the user.
    problem: String,
}

/// Rejects numbers above [`COUNT_MAX`] in RON text, so that incrementing them can't overflow.
///
/// Seeds and the numbers in commands may be larger. The number of `nodes` has a separate limit.
fn reject_oversized_numbers(text: &str) -> Result<(), OversizedNumber> {
    let is_word_character = |character: char| character.is_ascii_alphanumeric() || character == '_';

    let mut rest = text;
    let mut previous_word = "";
    let mut bracket_depth = 0_usize;
    // The bracket depth of the enclosing `then` or `do` field, while the scan is inside one.
    let mut command_field_depth: Option<usize> = None;

    while let Some(character) = rest.chars().next() {
        // Skip strings, comments and punctuation, but keep track of the nesting.
        let after_token = past(rest, character);
        let is_string_or_comment = after_token.len() + character.len_utf8() < rest.len();
        if is_string_or_comment || !is_word_character(character) {
            match character {
                '(' | '[' | '{' => bracket_depth += 1,
                ')' | ']' | '}' => bracket_depth = bracket_depth.saturating_sub(1),
                _ => {}
            }
            let ends_command_field = command_field_depth
                .is_some_and(|depth| bracket_depth < depth || bracket_depth == depth && character == ',');
            if ends_command_field {
                command_field_depth = None;
            }
            rest = after_token;
            continue;
        }

        // A word is an identifier or a number.
        let word_length = rest.find(|next| !is_word_character(next)).unwrap_or(rest.len());
        let (word, after_word) = rest.split_at(word_length);
        if command_field_depth.is_none() && ["then", "do"].contains(&word) {
            command_field_depth = Some(bracket_depth);
        }

        let is_exempt =
            command_field_depth.is_some() || ["seed", "nodes", "servers"].contains(&previous_word);
        if !is_exempt && parse_ron_integer(word).is_some_and(|number| number > COUNT_MAX) {
            return Err(OversizedNumber {
                offset: text.len() - rest.len(),
                problem: format!("{word} is too large. The maximum is {COUNT_MAX}"),
            });
        }
        previous_word = word;
        rest = after_word;
    }
    Ok(())
}

/// Parses an integer literal such as `12`, `0x1f` or `1_000u64`.
fn parse_ron_integer(literal: &str) -> Option<u64> {
    let (unprefixed, radix) = match literal.split_at_checked(2) {
        Some(("0x", rest)) => (rest, 16),
        Some(("0o", rest)) => (rest, 8),
        Some(("0b", rest)) => (rest, 2),
        _ => (literal, 10),
    };

    // Drop the separators, and a type suffix such as `u64`.
    let digits: String = unprefixed
        .chars()
        .filter(|character| *character != '_')
        .take_while(|character| character.is_digit(radix))
        .collect();
    u64::from_str_radix(&digits, radix).ok()
}

/// Whether the cluster of a save must be started once, to check that it is possible.
#[derive(Clone, Copy)]
enum ClusterStartValidation {
    Needed,
    /// The cluster has already started with another seed. A seed only affects random times, and a
    /// start costs as much as a short run.
    Done,
}

/// Validates a parsed file, and converts it to a save. Errors point into `text`, its source.
fn validate_and_build_save(
    file: SaveFile,
    text: &str,
    name: &str,
    vtable: &MachineVtable,
) -> Result<Save, SaveError> {
    build_save(file, text, name, vtable, ClusterStartValidation::Needed)
}

/// Like [`validate_and_build_save`], but the caller decides whether to start the cluster as a check.
fn build_save(
    file: SaveFile,
    text: &str,
    name: &str,
    vtable: &MachineVtable,
    validation: ClusterStartValidation,
) -> Result<Save, SaveError> {
    let error_at = |location: Option<SaveProblemLocation>, problem: String| SaveError::Scene {
        name: name.to_owned(),
        place: format_error_position(text, location),
        problem,
    };
    let error_at_note =
        |index: usize, problem: String| error_at(Some(SaveProblemLocation::Element("notes", index)), problem);

    check_machine_name(&file, name, vtable)?;

    // Notes and scheduled commands may be typed commands, which need the cluster. Set them aside.
    let mut unresolved = typed::UnresolvedSaveParts::from_save_file(&file);
    unresolved
        .resolve_server_names()
        .map_err(|(index, error)| error_at_note(index, error.to_string()))?;
    if vtable.is_custom_machine() && unresolved.has_typed_commands() {
        return Err(whole_save_error(
            name,
            "only raft-play itself reads typed commands in a save. Use a script",
        ));
    }

    let title = file.title.as_deref().map(neutralised);
    let solution = file.solution.clone();
    let is_running_cluster = file.trace.is_some();

    // Build the cluster. Starting it shows that it is possible, and yields a command validator.
    let image = from_file::build_world_image(file)
        .map_err(|LocatedSaveProblem { location, problem }| error_at(location, problem.0))?;
    let command_validator = match validation {
        ClusterStartValidation::Needed => {
            let validator = (vtable.try_image)(image.clone()).map_err(|source| SaveError::Image {
                name: name.to_owned(),
                place: format_error_position(text, source.node().map(SaveProblemLocation::Node)),
                source: Box::new(source),
            })?;
            Some(validator)
        }
        ClusterStartValidation::Done => None,
    };

    let (notes, scheduled_commands) =
        unresolved
            .resolve_typed_commands(&image)
            .map_err(|error| SaveError::Scene {
                name: name.to_owned(),
                place: format!("line {}: ", error.line),
                problem: error.problem,
            })?;

    // The notes of a running cluster can be about servers that joined or will join.
    if !is_running_cluster
        && let Some(validator) = command_validator
        && let Some((index, problem)) = find_impossible_note(&notes, &validator, image.nodes.len() as u64)
    {
        return Err(error_at_note(index, problem));
    }

    if let Some(earliest) = scheduled_commands.first()
        && earliest.at < image.now
    {
        let problem = format!(
            "the save is at {} s, but `then` contains a command for {} s. Delete it",
            image.now, earliest.at
        );
        return Err(error_at(Some(SaveProblemLocation::Field("then")), problem));
    }

    Ok(Save {
        title,
        notes,
        image,
        then: scheduled_commands,
        solution,
    })
}

/// Fails if `file` was saved with another state machine than that of `vtable`.
fn check_machine_name(file: &SaveFile, name: &str, vtable: &MachineVtable) -> Result<(), SaveError> {
    vtable
        .check_name(file.machine.as_deref())
        .map_err(|error| whole_save_error(name, error.to_string()))
}

/// Finds the first note that waits for a server that can't exist, or that has a command that can
/// never be executed. Returns its index and a description of the problem.
fn find_impossible_note(
    notes: &[Step],
    validate_command: &dyn Fn(&Command) -> Option<CommandError>,
    node_count: u64,
) -> Option<(usize, String)> {
    let can_cluster_grow = notes.iter().any(Step::adds_servers);
    for (index, note) in notes.iter().enumerate() {
        if let Some(problem) = find_problem_in_note(note, validate_command, node_count, can_cluster_grow) {
            return Some((index, problem));
        }
    }
    None
}

/// Returns why a note is impossible, or `None`. `can_cluster_grow` is true if any note of the save
/// adds servers.
fn find_problem_in_note(
    note: &Step,
    validate_command: &dyn Fn(&Command) -> Option<CommandError>,
    node_count: u64,
    can_cluster_grow: bool,
) -> Option<String> {
    // On the screen, the user can add servers while a note waits.
    if let Some(condition) = &note.until
        && let Some(problem) = condition.impossible_with(&(node_count..=NODES_MAX))
    {
        return Some(problem);
    }

    // In a lecture, only the notes add servers.
    let lecture = note.lecture.as_ref()?;
    let max_node_count = if can_cluster_grow { NODES_MAX } else { node_count };
    if let Some(condition) = &lecture.until
        && let Some(problem) = condition.impossible_with(&(node_count..=max_node_count))
    {
        return Some(problem);
    }

    let error = lecture.commands.iter().find_map(validate_command)?;
    let may_server_join_later = can_cluster_grow && matches!(error, CommandError::NoSuchNode(..));
    if may_server_join_later {
        return None;
    }
    Some(format!("a command of this note can't be executed: {error}"))
}

/// A save that can start with any seed.
#[derive(Clone, Debug)]
pub struct Template {
    file: Arc<SaveFile>,
    name: String,
}

impl Template {
    /// Parses a save, e.g. `(nodes: 5)`. `name` identifies the file in errors.
    ///
    /// # Errors
    ///
    /// The same as [`parse`].
    pub fn parse(text: &str, name: &str) -> Result<Self, SaveError> {
        check_text_size(text, name, BYTES_MAX)?;
        let file = parse_save_file(text, name)?;

        // Validate the cluster once, so that `with_seed` does not have to start it.
        validate_and_build_save(file.clone(), text, name, MachineVtable::key_value())?;
        Ok(Self {
            file: Arc::new(file),
            name: name.to_owned(),
        })
    }

    /// Parses the `start` field of a larger file: a save such as `(nodes: 5)`, the name of a
    /// built-in scene such as `"figure-8"`, or typed logs such as `"1 1 2 / 1"`.
    ///
    /// `start` must be a slice of `text`, so that errors contain its position.
    ///
    /// # Errors
    ///
    /// If the save is invalid or does not exist.
    #[doc(hidden)]
    pub fn parse_start(start: &RawValue, text: &str, name: &str) -> Result<Self, SaveError> {
        let start = start.trim().get_ron();
        if let Ok(shorthand) = ron::from_str::<String>(start) {
            return Self::parse_start_shorthand(&shorthand, text, name);
        }
        match find_subslice_range(text, start) {
            Some(range) => Self::parse(&extract_with_position_padding(text, range), name),
            None => Self::parse(start, name),
        }
    }

    /// Parses a start that is written as a string, e.g. `figure-8`, `nodes 5` or `1 1 2 / 1`.
    /// Errors point to the `start` field of `text`.
    fn parse_start_shorthand(shorthand: &str, text: &str, name: &str) -> Result<Self, SaveError> {
        if let Some(scene_text) = shipped_text(shorthand) {
            return Self::parse(scene_text, shorthand);
        }
        if let Some(save_text) = typed::shorthand_to_save_text(shorthand) {
            return Self::parse(&save_text, name)
                .map_err(|error| typed::replace_error_position(error, place_of(text, "start")));
        }

        Err(SaveError::Scene {
            name: name.to_owned(),
            place: place_of(text, "start"),
            problem: format!(
                "`{}` is not a scene. The scenes are {}",
                scalar::brief(shorthand),
                shipped_names().collect::<Vec<_>>().join(", ")
            ),
        })
    }

    /// Builds the save with the seed from its file.
    ///
    /// # Errors
    ///
    /// None in practice, because parsing the template has already built the same save.
    pub fn save(&self) -> Result<Save, SaveError> {
        self.with_seed(self.file.seed)
    }

    /// Builds the save with another seed. All random values depend on the seed, including the
    /// timers of new nodes.
    ///
    /// # Errors
    ///
    /// If the cluster is impossible with this seed.
    pub fn with_seed(&self, seed: u64) -> Result<Save, SaveError> {
        let file = SaveFile {
            seed,
            ..(*self.file).clone()
        };

        // A template does not keep its source text, so errors have no position.
        let source_text = "";
        build_save(
            file,
            source_text,
            &self.name,
            MachineVtable::key_value(),
            ClusterStartValidation::Done,
        )
    }
}

/// Serializes a save as RON. Equal saves produce equal texts.
///
/// # Panics
///
/// If the save exceeds the limits of the format; see [`text_of`].
pub fn render(save: &Save) -> String {
    text_of(save, u64::MAX).expect("the save is within the limits of the format")
}

/// Serializes a save as RON, which must fit into `max_bytes`.
///
/// # Errors
///
/// Describes the part that exceeds the limits of the format.
pub fn text_of(save: &Save, max_bytes: u64) -> Result<String, SaveError> {
    render_for_machine(save, max_bytes, MachineVtable::key_value())
}

/// Like [`text_of`], for a save of any state machine.
fn render_for_machine(save: &Save, max_bytes: u64, vtable: &MachineVtable) -> Result<String, SaveError> {
    let file = to_file::to_save_file(save, vtable);
    let overview = SaveOverview::new(&file, None).format_file_comment(save);
    render_within_limits(&file, Some(&overview), max_bytes)
}

/// Like [`render_for_machine`], without comments. Hashes in released solutions depend on this text.
pub(crate) fn render_without_comments(
    save: &Save,
    max_bytes: u64,
    vtable: &MachineVtable,
) -> Result<String, SaveError> {
    render_within_limits(&to_file::to_save_file(save, vtable), None, max_bytes)
}

/// Serializes `file`, with `overview` as a comment. Fails if the result exceeds `max_bytes` or
/// another limit of the parser, so that every written save can be loaded again.
fn render_within_limits(
    file: &SaveFile,
    overview: Option<&str>,
    max_bytes: u64,
) -> Result<String, SaveError> {
    from_file::check_total_disk_size(file).map_err(SaveError::Unsavable)?;
    let text = render::render_save_file(file, overview).map_err(SaveError::Unsavable)?;

    reject_oversized_numbers(&text).map_err(|number| SaveError::Unsavable(number.problem))?;
    let name = file.title.as_deref().unwrap_or("the cluster");
    check_text_size(&text, name, max_bytes)?;
    Ok(text)
}

/// Parses only the header fields of a save, e.g. `(version: 2, nodes: 5)`, and rejects versions
/// that are newer than this build.
fn parse_save_header(text: &str, name: &str) -> Result<SaveHeader, SaveError> {
    let header: SaveHeader =
        from_ron(text).map_err(|error| SyntaxError::of(&error, text, name, SHORTEST_SAVE))?;
    match header.version {
        Some(version) if version > SAVE_VERSION => Err(SaveError::Version {
            name: name.to_owned(),
            found: version,
        }),
        Some(_) | None => Ok(header),
    }
}

fn check_text_size(text: &str, name: &str, max_bytes: u64) -> Result<(), SaveError> {
    if text.len() as u64 > max_bytes {
        return Err(SaveError::TooLarge {
            name: name.to_owned(),
            most: max_bytes,
        });
    }
    Ok(())
}

/// Formats the position of a top-level field as the prefix of an error message.
///
/// Returns e.g. `line 3, column 5: `, or an empty string if `text` lacks the field.
#[doc(hidden)]
pub fn place_of(text: &str, field: &'static str) -> String {
    format_error_position(text, Some(SaveProblemLocation::Field(field)))
}

/// Formats the position of a part of `text` as the prefix of an error message.
///
/// Returns e.g. `line 3, column 5: `, or an empty string if the position is unknown.
pub(crate) fn format_error_position(text: &str, location: Option<SaveProblemLocation>) -> String {
    match location.and_then(|location| find_line_and_column(text, location)) {
        Some((line, column)) => format!("line {line}, column {column}: "),
        None => String::new(),
    }
}

fn from_ron<T: DeserializeOwned>(text: &str) -> Result<T, SpannedError> {
    ron_options().from_str(text)
}
