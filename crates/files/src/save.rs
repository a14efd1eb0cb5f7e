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
//! A [`SavedRun`] also has the [`Past`] that led to this state. A comment after the title describes both for
//! people.
//!
//! A save is written to a temporary file and then renamed, so there is always a complete file. A
//! save can come from anyone. So the reader limits its size, lists, numbers and texts, and creates
//! a [`World`](raft_simulator::playground::World) from it to check that it is possible.
//!
//! Writers check the limits of the readers, so the program never writes a file that it can't read.
//!
//! A save does not contain the memory of the checks. Without its past, they trust the state that they find.
//! With broken rules, they can miss a violation that began before the save.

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
use self::locate::{SaveProblemLocation, locate};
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
use crate::lesson::Step;
use crate::notation::{only_part, part_of};
#[doc(hidden)]
pub use crate::notation::{ron_options, scalar, seconds};

/// The latest version of the format. This build also reads all earlier ones.
///
/// A save gets the lowest version that can express it, so that earlier programs read as many as possible. It
/// needs this one for a line with several commands, or for a note that waits for a condition such as `logs match`.
pub const SAVE_VERSION: u64 = 6;
/// Version of a save that has labels or its own state machine, or that follows plain Figure 2.
const LABELS_VERSION: u64 = 5;
/// Version of a save with a past that is running, or that has a redo.
const POSE_VERSION: u64 = 4;
/// Version of a save with a past that is paused and has no redo.
const PAST_VERSION: u64 = 3;
/// Version of a save without a past, which earlier programs can read.
const STATE_VERSION: u64 = 2;
/// The shortest valid save.
const EXAMPLE: &str = "(nodes: 5)";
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
    /// The user's solution of a task up to this moment, if this is a task. The screen repeats it from
    /// the start of the task, so that the user can go back in time.
    pub solution: Option<Box<Script>>,
}

/// Reads a save. Errors use `name` for the file.
///
/// # Errors
///
/// If the text is not a valid save, or describes an impossible cluster.
pub fn parse(text: &str, name: &str) -> Result<Save, SaveError> {
    SavedRun::parse(text, name).map(|run| run.save)
}

impl SavedRun {
    /// Reads a save with its past. Errors use `name` for the file.
    ///
    /// # Errors
    ///
    /// Those of [`parse`].
    pub fn parse(text: &str, name: &str) -> Result<Self, SaveError> {
        parse_run(text, name, MachineVtable::key_value())
    }

    /// Like [`parse_run`], without a limit for the length.
    fn parse_any(text: &str, name: &str, vtable: &'static MachineVtable) -> Result<Self, SaveError> {
        let mut file = file_of(text, name)?;
        let past = take_past(&mut file, text, name, vtable)?;
        let labels = file.labels.clone().or_else(|| file.nodes.labels());
        // In released saves, `S1` and `1` mean the first server, whatever the field `labels` calls the others.
        file.labels.take_if(|labels| labels.hide_usual_names());
        let save = save_of(file, text, name, vtable)?;

        let (past, pose) = past.unzip();
        Ok(Self {
            save,
            past,
            pose: pose.unwrap_or_default(),
            labels,
            machine_vtable: vtable,
        })
    }

    /// Returns the text. Checks that a reader with a limit of `most` bytes can read it.
    ///
    /// # Errors
    ///
    /// Those of [`text_of`].
    pub fn text(&self, most: u64) -> Result<String, SaveError> {
        let file = self.file()?;
        let past = self.past.as_ref().map(|past| (past, &self.pose.joined));
        let overview = SaveOverview::new(&file, past).comment(&self.save);
        checked_text(&file, Some(&overview), most)
    }

    fn file(&self) -> Result<SaveFile, SaveError> {
        let mut file = to_file::file_of(&self.save, self.machine_vtable);
        if let Some(past) = &self.past {
            let written = PastFile::of(past, &self.pose, self.machine_vtable)?;
            file.version = file.version.max(Some(written.version(past)));
            file.past = Some(written);
        }
        if let Some(labels) = &self.labels {
            file.version = file.version.max(Some(LABELS_VERSION));
            file.labels = Some(labels.clone());
        }
        Ok(file)
    }
}

/// Takes the past out of the structure of a save.
fn take_past(
    file: &mut SaveFile,
    text: &str,
    name: &str,
    vtable: &MachineVtable,
) -> Result<Option<(Past, past::Pose)>, SaveError> {
    let Some(past) = file.past.take() else {
        return Ok(None);
    };
    past.into_past(vtable)
        .map(Some)
        .map_err(|problem| SaveError::Scene {
            name: name.to_owned(),
            place: place_of(text, "past"),
            problem: format!("{problem}. Delete `past` to open only the cluster"),
        })
}

/// Reads the structure of a save.
fn file_of(text: &str, name: &str) -> Result<SaveFile, SaveError> {
    let without_nodes = |problem: &str| SaveError::Scene {
        name: name.to_owned(),
        place: String::new(),
        problem: problem.to_owned(),
    };
    let header = head_of(text, name).map_err(|error| match error {
        SaveError::Syntax(_) if text.contains("```raft") => without_nodes(
            "this is a lecture, not a save. `raft-play --lecture` presents it, and `raft-play check` plays it",
        ),
        error => error,
    })?;
    let has_nodes = header.nodes.is_some();
    if let Some(other) = other_kind(text).filter(|_| !has_nodes) {
        return Err(without_nodes(other));
    }
    let file = match typed::read(text) {
        Ok(file) => file,
        Err(error) => {
            migrated(&header, text, name)?.ok_or_else(|| SyntaxError::of(&error, text, name, EXAMPLE))?
        }
    };
    check_numbers(text).map_err(|(at, problem)| {
        let (line, column) = position(text, at);
        SaveError::Scene {
            name: name.to_owned(),
            place: format!("line {line}, column {column}: "),
            problem,
        }
    })?;
    if !has_nodes {
        return Err(without_nodes(
            "it has no `nodes`. The shortest save is (nodes: 5)",
        ));
    }
    Ok(file)
}

/// Reads a text as version 1. Returns `None` if it has another version. Scenes of both releases state
/// version 1 or none, so only their form tells.
fn migrated(header: &SaveHeader, text: &str, name: &str) -> Result<Option<SaveFile>, SaveError> {
    if header.version.is_some_and(|version| version > 1) {
        return Ok(None);
    }
    let read = |text: String| {
        check_numbers(&text).map_err(|(_, problem)| problem)?;
        typed::read(&text).map_err(|error| SyntaxError::of(&error, &text, name, EXAMPLE).problem)
    };
    let text = migration::save_1::migrate(text).ok_or_else(|| "a part has the wrong form".to_owned());
    match text.and_then(read) {
        // The reader of today's version would blame the first line that differs between the versions.
        Err(problem) if header.version.is_some() && header.trace.is_some() => Err(SaveError::Scene {
            name: name.to_owned(),
            place: String::new(),
            problem: format!("this save of version 1 is damaged: {problem}"),
        }),
        file => Ok(file.ok()),
    }
}

/// Refuses numbers above [`COUNT_MAX`], so that counting on from them can't overflow. Only a seed and
/// the numbers in commands can be larger. The number of `nodes` has its own limit. Errors contain the
/// position in bytes.
fn check_numbers(text: &str) -> Result<(), (usize, String)> {
    let is_word = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let (mut rest, mut field) = (text, "");
    // The depth of brackets, and that of the field with commands around this place.
    let (mut depth, mut commands) = (0_usize, None);
    while let Some(letter) = rest.chars().next() {
        let after = past(rest, letter);
        let is_text = after.len() + letter.len_utf8() < rest.len();
        if is_text || !is_word(letter) {
            match letter {
                '(' | '[' | '{' => depth += 1,
                ')' | ']' | '}' => depth = depth.saturating_sub(1),
                _ => {}
            }
            commands = commands.filter(|begin| depth > *begin || depth == *begin && letter != ',');
            rest = after;
            continue;
        }
        let (word, after) = rest.split_at(rest.find(|letter| !is_word(letter)).unwrap_or(rest.len()));
        if ["then", "do"].contains(&word) {
            commands = commands.or(Some(depth));
        }
        let is_free = commands.is_some() || ["seed", "nodes", "servers"].contains(&field);
        if !is_free && number_of(word).is_some_and(|number| number > COUNT_MAX) {
            let problem = format!("{word} is too large. The maximum is {COUNT_MAX}");
            return Err((text.len() - rest.len(), problem));
        }
        (rest, field) = (after, word);
    }
    Ok(())
}

/// Returns the value of a number in RON, such as `12`, `0x1f` or `1_000u64`.
fn number_of(word: &str) -> Option<u64> {
    let prefixes = [("0x", 16), ("0o", 8), ("0b", 2), ("", 10)];
    let mut prefixes = prefixes.into_iter();
    let (digits, radix) = prefixes.find_map(|(prefix, radix)| Some((word.strip_prefix(prefix)?, radix)))?;
    let digits = digits.chars().filter(|digit| *digit != '_');
    let digits: String = digits.take_while(|digit| digit.is_digit(radix)).collect();
    u64::from_str_radix(&digits, radix).ok()
}

/// Whether the cluster of a save must be started once, to see that it is possible.
#[derive(Clone, Copy)]
enum ClusterStartValidation {
    Needed,
    /// It has started with another seed. A seed only draws times, and a start costs as much as a short run.
    Done,
}

/// Creates a save from its structure. Errors contain the position in the text.
fn save_of(file: SaveFile, text: &str, name: &str, vtable: &MachineVtable) -> Result<Save, SaveError> {
    build_save(file, text, name, vtable, ClusterStartValidation::Needed)
}

fn build_save(
    file: SaveFile,
    text: &str,
    name: &str,
    vtable: &MachineVtable,
    validation: ClusterStartValidation,
) -> Result<Save, SaveError> {
    let refused = |problem: String| SaveError::Scene {
        name: name.to_owned(),
        place: String::new(),
        problem,
    };
    vtable
        .check_name(file.machine.as_deref())
        .map_err(|error| refused(error.to_string()))?;

    let mut parts = typed::UnresolvedSaveParts::of(&file);
    parts.name_servers().map_err(|(place, error)| SaveError::Scene {
        name: name.to_owned(),
        place: place_in(text, Some(SaveProblemLocation::Element("notes", place))),
        problem: error.to_string(),
    })?;
    if vtable.is_custom_machine() && parts.is_typed() {
        return Err(refused(
            "only raft-play itself reads typed commands in a save. Use a script".to_owned(),
        ));
    }

    let title = file.title.as_deref().map(neutralised);
    let solution = file.solution.clone();
    let is_continued = file.trace.is_some();
    let image =
        from_file::image_of(file).map_err(|LocatedSaveProblem { location, problem }| SaveError::Scene {
            name: name.to_owned(),
            place: place_in(text, location),
            problem: problem.0,
        })?;
    let objection = match validation {
        ClusterStartValidation::Needed => (vtable.try_image)(image.clone()).map(Some),
        ClusterStartValidation::Done => Ok(None),
    };
    let objection = objection.map_err(|source| SaveError::Image {
        name: name.to_owned(),
        place: place_in(text, source.node().map(SaveProblemLocation::Node)),
        source: Box::new(source),
    })?;
    let (notes, then) = parts.resolve(&image).map_err(|error| SaveError::Scene {
        name: name.to_owned(),
        place: format!("line {}: ", error.line),
        problem: error.problem,
    })?;
    // The notes of a running cluster can be about servers that joined or will join.
    if !is_continued
        && let Some(objection) = objection
        && let Some((place, problem)) = impossible_note(&notes, &objection, image.nodes.len() as u64)
    {
        return Err(SaveError::Scene {
            name: name.to_owned(),
            place: place_in(text, Some(SaveProblemLocation::Element("notes", place))),
            problem,
        });
    }
    if let Some(first) = then.first().filter(|first| first.at < image.now) {
        return Err(SaveError::Scene {
            name: name.to_owned(),
            place: place_in(text, Some(SaveProblemLocation::Field("then"))),
            problem: format!(
                "the save is at {} s, but `then` contains a command for {} s. Delete it",
                image.now, first.at
            ),
        });
    }
    Ok(Save {
        title,
        notes,
        image,
        then,
        solution,
    })
}

/// Describes the first note that waits for a server that can't exist, or that has a command that
/// can never be executed. Also returns its position in the list, from 0.
fn impossible_note(
    notes: &[Step],
    objection: &dyn Fn(&Command) -> Option<CommandError>,
    size: u64,
) -> Option<(usize, String)> {
    let can_grow = notes.iter().any(Step::adds_servers);
    let in_lecture = size..=if can_grow { NODES_MAX } else { size };
    notes.iter().enumerate().find_map(|(place, note)| {
        // On the screen, the user can add servers while a note waits.
        let shown = note
            .until
            .as_ref()
            .and_then(|until| until.impossible_with(&(size..=NODES_MAX)));
        let condition = shown.or_else(|| {
            note.lecture
                .as_ref()?
                .until
                .as_ref()?
                .impossible_with(&in_lecture)
        });
        let commands = || note.lecture.iter().flat_map(|lecture| &lecture.commands);
        let command = || {
            let error = commands().find_map(objection)?;
            let is_known = !can_grow || !matches!(error, CommandError::NoSuchNode(..));
            is_known.then(|| format!("a command of this note can't be executed: {error}"))
        };
        Some((place, condition.or_else(command)?))
    })
}

/// A save that can start with any seed.
#[derive(Clone, Debug)]
pub struct Template {
    file: Arc<SaveFile>,
    name: String,
}

impl Template {
    /// Reads a save. Errors use `name` for the file.
    ///
    /// # Errors
    ///
    /// Those of [`parse`].
    pub fn parse(text: &str, name: &str) -> Result<Self, SaveError> {
        check_length(text.len() as u64, name, BYTES_MAX)?;
        let file = file_of(text, name)?;
        save_of(file.clone(), text, name, MachineVtable::key_value())?;
        Ok(Self {
            file: Arc::new(file),
            name: name.to_owned(),
        })
    }

    /// Reads the starting state in a larger file: a save, the name of one that is part of the
    /// program, or typed logs. `start` must be a part of `text`, so that errors contain its position.
    ///
    /// # Errors
    ///
    /// If the save is invalid or does not exist.
    #[doc(hidden)]
    pub fn parse_start(start: &RawValue, text: &str, name: &str) -> Result<Self, SaveError> {
        let start = start.trim().get_ron();
        if let Ok(shipped) = ron::from_str::<String>(start) {
            return match (shipped_text(&shipped), typed::start_of(&shipped)) {
                (Some(save), _) => Self::parse(save, &shipped),
                (None, Some(start)) => {
                    Self::parse(&start, name).map_err(|error| typed::at_start(error, place_of(text, "start")))
                }
                (None, None) => Err(SaveError::Scene {
                    name: name.to_owned(),
                    place: place_of(text, "start"),
                    problem: format!(
                        "`{}` is not a scene. The scenes are {}",
                        scalar::brief(&shipped),
                        shipped_names().collect::<Vec<_>>().join(", ")
                    ),
                }),
            };
        }
        match part_of(text, start) {
            Some(part) => Self::parse(&only_part(text, part), name),
            None => Self::parse(start, name),
        }
    }

    /// Returns the save with its own seed.
    ///
    /// # Errors
    ///
    /// None in practice, because reading the template has created the same save.
    pub fn save(&self) -> Result<Save, SaveError> {
        self.with_seed(self.file.seed)
    }

    /// Returns the save with another seed. Everything random depends on it, also the timers of new
    /// nodes.
    ///
    /// # Errors
    ///
    /// If the cluster is impossible with this seed.
    pub fn with_seed(&self, seed: u64) -> Result<Save, SaveError> {
        let file = SaveFile {
            seed,
            ..(*self.file).clone()
        };
        build_save(
            file,
            "",
            &self.name,
            MachineVtable::key_value(),
            ClusterStartValidation::Done,
        )
    }
}

/// Returns the text of a save. Equal saves produce equal texts.
///
/// # Panics
///
/// If the save exceeds the limits of the format; see [`text_of`].
pub fn render(save: &Save) -> String {
    text_of(save, u64::MAX).expect("the save is within the limits of the format")
}

/// Returns the text of a save. Checks that a reader with a limit of `most` bytes can read it.
///
/// # Errors
///
/// Describes the part that exceeds the limits of the format.
pub fn text_of(save: &Save, most: u64) -> Result<String, SaveError> {
    text_for(save, most, MachineVtable::key_value())
}

/// Like [`text_of`], for a save of this state machine.
fn text_for(save: &Save, most: u64, vtable: &MachineVtable) -> Result<String, SaveError> {
    let file = to_file::file_of(save, vtable);
    let overview = SaveOverview::new(&file, None).comment(save);
    checked_text(&file, Some(&overview), most)
}

/// Like [`text_for`], without comments. Hashes in released solutions depend on this text.
pub(crate) fn bare_text(save: &Save, most: u64, vtable: &MachineVtable) -> Result<String, SaveError> {
    checked_text(&to_file::file_of(save, vtable), None, most)
}

/// Returns a text that a reader with a limit of `most` bytes can read.
fn checked_text(file: &SaveFile, overview: Option<&str>, most: u64) -> Result<String, SaveError> {
    from_file::check_size(file).map_err(SaveError::Unsavable)?;
    let text = render::text_of(file, overview).map_err(SaveError::Unsavable)?;
    check_numbers(&text).map_err(|(_, problem)| SaveError::Unsavable(problem))?;
    let name = file.title.as_deref().unwrap_or("the cluster");
    check_length(text.len() as u64, name, most)?;
    Ok(text)
}

/// If the file is of another kind, returns an explanation with the right command for it.
fn other_kind(text: &str) -> Option<&'static str> {
    let kinds = [
        (
            "commands",
            "this is a script, not a save. `raft-play run --commands` runs it",
        ),
        (
            "operations",
            "this is a history, not a save. `raft-play check-history` checks it",
        ),
        (
            "goals",
            "this is a task, not a save. `raft-play --task` starts it",
        ),
    ];
    let mut kinds = kinds.into_iter();
    let (_, kind) = kinds.find(|(field, _)| locate(text, SaveProblemLocation::Field(field)).is_some())?;
    Some(kind)
}

/// Reads and checks the version, before the rest is read.
fn head_of(text: &str, name: &str) -> Result<SaveHeader, SaveError> {
    let header: SaveHeader = from_ron(text).map_err(|error| SyntaxError::of(&error, text, name, EXAMPLE))?;
    match header.version {
        Some(found) if found > SAVE_VERSION => Err(SaveError::Version {
            name: name.to_owned(),
            found,
        }),
        Some(_) | None => Ok(header),
    }
}

fn check_length(bytes: u64, name: &str, most: u64) -> Result<(), SaveError> {
    if bytes <= most {
        Ok(())
    } else {
        Err(SaveError::TooLarge {
            name: name.to_owned(),
            most,
        })
    }
}

/// Returns the position of a field for an error message, `line 3, column 5: `, or an empty text if
/// it is not found.
#[doc(hidden)]
pub fn place_of(text: &str, field: &'static str) -> String {
    place_in(text, Some(SaveProblemLocation::Field(field)))
}

/// Returns the position of a part for an error message, `line 3, column 5: `, or an empty text if
/// it is not found.
pub(crate) fn place_in(text: &str, location: Option<SaveProblemLocation>) -> String {
    let found = location.and_then(|location| locate(text, location));
    found.map_or_else(String::new, |(line, column)| {
        format!("line {line}, column {column}: ")
    })
}

fn from_ron<T: DeserializeOwned>(text: &str) -> Result<T, SpannedError> {
    ron_options().from_str(text)
}
