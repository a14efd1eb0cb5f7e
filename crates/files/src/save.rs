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
//! disk follow at the end. If they differ, the text wins, and the node gets a new disk.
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

pub mod document;
pub mod edit;
mod error;
pub mod export;
mod fingerprint;
pub mod folders;
mod format;
mod from_file;
pub mod joined;
pub(crate) mod locate;
mod migration;
mod numbers;
mod outline;
pub mod output;
pub mod overview;
mod parse_file;
pub mod past;
pub mod place;
mod recent;
pub mod render;
pub mod revision;
mod scenes;
pub mod script;
pub mod share;
pub mod start;
pub mod start_labels;
mod template;
pub mod text;
mod to_file;
pub mod topic;
mod typed;
mod validate;
pub mod wrong_kind;

use raft_simulator::playground::{MachineVtable, TimedCommand, WorldImage};
use ron::error::SpannedError;
use serde::de::DeserializeOwned;

pub use self::document::DocumentError;
pub use self::error::{SaveError, SyntaxError};
pub use self::fingerprint::Fingerprint;
pub use self::folders::{
    Listed, Origin, Overwrite, SCENES, SaveFolders, UNFINISHED, last_path, shipped, shipped_names,
    shipped_text, write, write_text,
};
use self::format::{PastFile, SaveFile};
use self::locate::{SaveProblemLocation, find_line_and_column};
use self::numbers::reject_oversized_numbers;
use self::overview::SaveOverview;
use self::parse_file::{parse_save_file, parse_save_header};
pub use self::past::{Past, SavedRun};
use self::scalar::neutralised;
use self::script::Script;
pub use self::template::Template;
pub use self::text::TextError;
use self::validate::{check_machine_name, validate_and_build_save};
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::SceneNote;
pub use crate::notation::{ron_options, scalar, seconds};

/// The latest version of the format. This build also reads all earlier ones.
///
/// A save gets the lowest version that can express it, so that older builds can read as many saves
/// as possible. This version is needed for a replaced disk, a local read, the timeouts of a single
/// server, or the rule `majority`.
pub const SAVE_VERSION: u64 = 7;
/// Version of a save with a line of several commands, or with a note that waits for a condition such as
/// `logs match`.
const JOINED_VERSION: u64 = 6;
/// Version of a save that has labels or a custom state machine, or that follows plain Figure 2.
const LABELS_VERSION: u64 = 5;
/// Version of a save with a past that is running, or that has a redo.
const POSE_VERSION: u64 = 4;
/// Version of a save with a past that is paused and has no redo.
const PAST_VERSION: u64 = 3;
/// Version of a save without a past, which earlier programs can read.
const STATE_VERSION: u64 = 2;
/// Maximum size of a save in bytes, for writing and reading. `--save-limit` changes it.
pub const BYTES_MAX: u64 = 128 << 20;

/// A cluster with a title and notes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Save {
    /// Title, if it has one.
    pub title: Option<String>,
    /// Notes, which the screen shows step by step.
    pub notes: Vec<SceneNote>,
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
    SavedRun::parse(text, name, MachineVtable::key_value()).map(|run| run.save)
}

impl SavedRun {
    /// Parses a save, e.g. `(nodes: 5)`, with its past if it has one. `name` identifies the file
    /// in errors.
    ///
    /// # Errors
    ///
    /// The same as [`parse`].
    pub fn parse(text: &str, name: &str, vtable: &'static MachineVtable) -> Result<Self, SaveError> {
        check_text_size(text, name, BYTES_MAX)?;
        Self::parse_without_size_limit(text, name, vtable)
    }

    /// Like [`parse`](Self::parse), for callers that have already checked the size of the text.
    fn parse_without_size_limit(
        text: &str,
        name: &str,
        vtable: &'static MachineVtable,
    ) -> Result<Self, SaveError> {
        let mut file = parse_save_file(text, name)?;

        // A mistake in the past comes with the advice to delete it, which would not help here.
        check_machine_name(&file, name, vtable)?;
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
        let stored_disks = file.nodes.list_disks();
        let save = validate_and_build_save(file, text, name, vtable)?;

        // A server gets a new disk only if its text says something else than the stored one.
        let mut edited_servers = Vec::new();
        for (id, disk) in stored_disks {
            if save
                .image
                .nodes
                .iter()
                .any(|node| node.id == id && node.disk != disk)
            {
                edited_servers.push(id);
            }
        }

        Ok(Self {
            save,
            past,
            pose: pose.unwrap_or_default(),
            labels,
            edited_servers,
            machine_vtable: vtable,
        })
    }

    /// Returns a warning if a person has edited the term, vote, snapshot or log of a server.
    pub fn warn_about_edits(&self) -> Option<String> {
        if self.edited_servers.is_empty() {
            return None;
        }

        let names = self
            .labels()
            .map(LogTableLabels::display_names)
            .unwrap_or_default();
        Some(format!(
            "This save was edited. For {}, the disk is rebuilt from the text, with everything synced",
            names.format_list(&self.edited_servers)
        ))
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
    vtable: &'static MachineVtable,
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
