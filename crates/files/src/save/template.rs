//! Saves that are parsed once, and then started with many seeds.

use std::sync::Arc;

use raft_simulator::playground::MachineVtable;
use ron::value::RawValue;

use super::format::{NodesFile, SaveFile};
use super::parse_file::parse_save_file;
use super::validate::{ClusterStartValidation, build_save, validate_and_build_save};
use super::{
    BYTES_MAX, Save, SaveError, check_text_size, place_of, scalar, shipped_names, shipped_text, typed,
};
use crate::language::LineReading;
use crate::language::typed_logs::TypedLogs;
use crate::notation::{extract_with_position_padding, find_subslice_range};

/// A save that can start with any seed.
#[derive(Clone, Debug)]
pub struct Template {
    pub(super) file: Arc<SaveFile>,
    name: String,
}

impl Template {
    /// Parses a save, e.g. `(nodes: 5)`. `name` identifies the file in errors.
    ///
    /// # Errors
    ///
    /// The same as [`parse`](super::parse).
    pub fn parse(text: &str, name: &str) -> Result<Self, SaveError> {
        check_text_size(text, name, BYTES_MAX)?;
        let file = parse_save_file(text, name)?;

        // Validate the cluster once, so that `with_seed` does not have to start it.
        let validation = validate_and_build_save(file.clone(), text, name, MachineVtable::key_value());
        let template = Self {
            file: Arc::new(file),
            name: name.to_owned(),
        };
        match validation {
            Ok(_) => Ok(template),
            // Logs such as `1:x = 3 c2` are possible only in the former reading. A task with them
            // must still open, or its solutions could not be graded.
            Err(error) => template.with_former_logs().ok_or(error),
        }
    }

    /// Parses the `start` field of a larger file: a save such as `(nodes: 5)`, the name of a
    /// built-in scene such as `"figure-8"`, or typed logs such as `"1 1 2 / 1"`.
    ///
    /// `start` must be a slice of `text`, so that errors contain its position.
    ///
    /// # Errors
    ///
    /// If the save is invalid or does not exist.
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

    /// Returns the template with its typed logs in the former reading. Returns `None` if it has no
    /// typed logs.
    pub(crate) fn with_former_logs(&self) -> Option<Self> {
        let mut file = SaveFile::clone(&self.file);
        let NodesFile::Typed { logs, text } = &mut file.nodes else {
            return None;
        };
        *logs = TypedLogs::parse(text, LineReading::Former).ok()?;

        validate_and_build_save(file.clone(), "", &self.name, MachineVtable::key_value()).ok()?;
        Some(Self {
            file: Arc::new(file),
            name: self.name.clone(),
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
