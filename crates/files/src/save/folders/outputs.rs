//! Replaces outputs without losing what the user has changed in them.
//!
//! An edited file still has our header. So we remember a hash of each output, next to the automatic
//! saves, and copy a file with any other content before we replace it. A missing hash only costs a
//! needless copy.

use std::fmt;
use std::fs;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use raft_server::storage::{Syncing, create_folders};

use super::{Overwrite, SaveFolders, write_text};
use crate::digest::digest;
use crate::save::SaveError;
use crate::save::output::{OutputKind, is_stream};
use crate::save::place::put_unsynced;

/// The folder with the hashes. Each output has its own file, so that programs need no lock.
const HASHES_FOLDER: &str = "written";
/// Number of characters at the end of a file's name that its copy keeps. A name has up to 255 bytes.
const COPY_NAME_MAX: usize = 56;

/// An output that was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrittenOutput {
    /// The path of the file.
    pub path: PathBuf,
    /// The copies of the files that it has replaced. The user must be told about each.
    pub kept_copies: Vec<KeptCopy>,
}

impl From<PathBuf> for WrittenOutput {
    fn from(path: PathBuf) -> Self {
        Self {
            path,
            kept_copies: Vec::new(),
        }
    }
}

/// The copy of a file that the user may have edited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeptCopy {
    original_name: String,
    path: PathBuf,
}

impl fmt::Display for KeptCopy {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "The old {} may have your edits, so it is kept as {}",
            self.original_name,
            self.path.display()
        )
    }
}

impl SaveFolders {
    /// Checks that `path` is free, or has an earlier output of this kind.
    ///
    /// # Errors
    ///
    /// If `path` has any other content, or can't be read.
    pub fn check_output_path(&self, kind: OutputKind, path: &Path) -> Result<(), SaveError> {
        // Grades have no header, because other programs define their formats.
        if kind == OutputKind::Grades && self.read_remembered_hash(kind, path).is_some() {
            return Ok(());
        }
        kind.check_replaceable(path)
    }

    /// Writes an output atomically. With [`Overwrite::Replace`], replaces an earlier output of this
    /// kind, and keeps a copy if that was edited.
    ///
    /// # Errors
    ///
    /// The same as [`write_text`]. Also if the file is no such output, or can't be copied.
    pub fn write_output(
        &self,
        kind: OutputKind,
        path: &Path,
        text: &str,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, SaveError> {
        let mut kept_copies = Vec::new();
        if overwrite == Overwrite::Replace {
            self.check_output_path(kind, path)?;
            kept_copies.extend(self.keep_copy_if_edited(kind, path, text.as_bytes())?);
        }

        let path = write_text(path, text, overwrite)?;
        self.remember_output(kind, &path, text.as_bytes());
        Ok(WrittenOutput { path, kept_copies })
    }

    /// Copies the file at `path` before it is replaced by `new_content`, unless nothing would be lost.
    /// For a file that will be deleted, `new_content` is empty.
    ///
    /// # Errors
    ///
    /// If the file can't be read or copied. It must then stay as it is.
    pub fn keep_copy_if_edited(
        &self,
        kind: OutputKind,
        path: &Path,
        new_content: &[u8],
    ) -> Result<Option<KeptCopy>, SaveError> {
        if !path.is_file() || is_stream(path) {
            return Ok(None);
        }

        let to_error = |error| SaveError::Write {
            path: path.to_owned(),
            source: io::Error::other(format!(
                "this file may have your edits, and can't be copied: {error}. Choose another name, or move the file"
            )),
        };
        let content = fs::read(path).map_err(to_error)?;
        let is_unchanged = || self.read_remembered_hash(kind, path) == Some(format_hash(&content));
        if content.is_empty() || content == new_content || is_unchanged() {
            return Ok(None);
        }

        let original_name = path.file_name().unwrap_or_default().display().to_string();
        let write_copy_in = |folder: Option<&Path>| write_copy(folder, &original_name, &content);
        let mut copy_path = write_copy_in(self.last.as_deref().and_then(Path::parent));

        // A user without a home folder gets the copy next to the file. But a folder of slides is
        // published whole, and must not keep a slide that is hidden now.
        let is_published = matches!(kind, OutputKind::Slide | OutputKind::SlidesPage);
        if copy_path.is_err() && !is_published {
            copy_path = write_copy_in(std::path::absolute(path).map_err(to_error)?.parent());
        }
        Ok(Some(KeptCopy {
            path: copy_path.map_err(to_error)?,
            original_name,
        }))
    }

    /// Remembers that we have written `content` to `path`. Ignores all errors.
    pub fn remember_output(&self, kind: OutputKind, path: &Path, content: &[u8]) {
        if let Some(hash_path) = self.hash_path(kind, path) {
            let _ = put_unsynced(&hash_path, &format_hash(content));
        }
    }

    fn read_remembered_hash(&self, kind: OutputKind, path: &Path) -> Option<String> {
        fs::read_to_string(self.hash_path(kind, path)?).ok()
    }

    /// Returns the file for the hash of an existing output. All spellings of `path` give the same one.
    fn hash_path(&self, kind: OutputKind, path: &Path) -> Option<PathBuf> {
        if is_stream(path) {
            return None;
        }

        let real_path = path.canonicalize().ok()?;
        let key = [kind.noun().as_bytes(), real_path.as_os_str().as_encoded_bytes()].concat();
        let folder = self.last.as_ref()?.with_file_name(HASHES_FOLDER);
        Some(folder.join(format_hash(&key)))
    }
}

fn format_hash(bytes: &[u8]) -> String {
    format!("{:032x}", digest(bytes))
}

/// Writes `content` durably to a new file such as `edited-x7Qa-demo.ron`. Only the user can read it.
fn write_copy(folder: Option<&Path>, original_name: &str, content: &[u8]) -> io::Result<PathBuf> {
    let folder = folder.ok_or(ErrorKind::NotFound)?;
    create_folders(&fs::DirBuilder::new(), folder)?;

    let excess_length = original_name.chars().count().saturating_sub(COPY_NAME_MAX);
    let short_name: String = original_name.chars().skip(excess_length).collect();
    let mut file = tempfile::Builder::new()
        .prefix("edited-")
        .rand_bytes(4)
        .suffix(&format!("-{short_name}"))
        .tempfile_in(folder)?;

    file.write_all(content)?;
    Syncing::IfPossible.file(file.as_file())?;
    let (_, path) = file.keep()?;
    Syncing::IfPossible.folder(folder)?;
    Ok(path)
}
