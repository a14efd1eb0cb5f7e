//! Finds the submissions in files, folders and zip archives, as Moodle and Canvas produce them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Cursor, Read, Seek};
use std::path::{Path, PathBuf};

use raft_play_files::__private::{SolutionTaskFit, compare_with_task};
use raft_play_files::homework::{SUBMISSION_BYTES_MAX, Solution, TaskText, is_task};
use raft_play_files::save::text::{bytes_of, read_bytes, text_of};
use zip::ZipArchive;

use super::other_tasks;
use super::roster::{AuthorNameMatch, Roster};
use super::students::{self, SubmissionOwner};

/// Maximum number of zip archives inside each other.
const NESTING_MAX: usize = 3;
/// Maximum number of files and folders in an archive, with those in its archives. Each student has this limit.
const ENTRIES_MAX: usize = 20_000;
/// Maximum size of what is unpacked from an archive and its archives, or for a student, in bytes.
const UNPACKED_MAX: u64 = 512 << 20;
/// Maximum size of an archive inside another one, in bytes.
const INNER_ARCHIVE_MAX: u64 = 32 << 20;

/// A file that gets a row.
pub struct Submission {
    pub file: String,
    /// The solution, or a sentence with the name of the file that says why there is none.
    pub script: Result<Solution, String>,
    /// The student, if the file comes from Moodle or Canvas.
    pub owner: Option<SubmissionOwner>,
    pub name_match: AuthorNameMatch,
    /// Remarks that a teacher should read.
    pub doubts: Vec<String>,
    /// True if it has the fields of a solution, even if it can't be read.
    has_fields: bool,
    /// `None` if the file can't be read, or does not say which task it solves.
    pub(crate) fit: Option<SolutionTaskFit>,
    /// Position of the command line argument in which it was found.
    argument: usize,
}

impl Submission {
    /// Returns the name in the solution.
    pub fn student(&self) -> Option<&str> {
        self.script.as_ref().ok()?.script.student.as_deref()
    }

    /// True if the name in the solution is not that of the student who handed it in.
    pub(crate) fn is_foreign(&self) -> bool {
        self.name_match != AuthorNameMatch::Own
            && !self.owner.as_ref().is_some_and(|owner| owner.is_anonymous)
    }

    /// In anonymous marking, removes the name of the file.
    fn hide_name(&mut self) {
        let Some(owner) = &self.owner else { return };
        let shown = owner.shown(&self.file);
        if let Err(error) = &mut self.script {
            *error = error.replace(&self.file, &shown);
        }
        self.file = shown;
    }

    pub(crate) fn is_meant_as_solution(&self) -> bool {
        let name = Path::new(&self.file).file_name().unwrap_or_default();
        self.has_fields || name.to_string_lossy().to_lowercase().contains(".ron")
    }
}

pub struct SubmissionCollector<'a> {
    roster: &'a Roster,
    pub submissions: Vec<Submission>,
    /// The files without a row, each with the reason.
    pub skipped: Vec<String>,
    /// Number of entries and bytes that were taken from the current archive, for each student in it.
    unpacked: BTreeMap<Option<u64>, (usize, u64)>,
    /// The folders above the current argument. Their names don't belong to a student.
    above: PathBuf,
}

/// Returns the submissions in the order of the arguments, and in each of them by name.
pub fn find<'a>(named: &[PathBuf], task: &TaskText, roster: &'a Roster) -> SubmissionCollector<'a> {
    let mut found = SubmissionCollector {
        roster,
        submissions: Vec::new(),
        skipped: Vec::new(),
        unpacked: BTreeMap::new(),
        above: PathBuf::new(),
    };
    for (argument, path) in named.iter().enumerate() {
        let before = found.submissions.len();
        let is_in_student = path
            .parent()
            .and_then(Path::file_name)
            .is_some_and(|folder| SubmissionOwner::of(folder.as_ref(), roster).is_some());
        let above = path.ancestors().nth(1 + usize::from(is_in_student));
        found.above = above.map(Path::to_owned).unwrap_or_default();
        if path.is_dir() {
            found.add_folder(path);
        } else {
            found.add_file(path);
        }
        found.submissions[before..].sort_by(|left, right| left.file.cmp(&right.file));
        for submission in &mut found.submissions[before..] {
            submission.hide_name();
            submission.argument = argument;
            if let Ok(solution) = &submission.script {
                submission.fit = compare_with_task(solution, task);
            }
        }
    }

    // This comes first, because attachments are only recognised beside a single solution.
    other_tasks::skip_in_plain_folders(&mut found.submissions, &mut found.skipped);
    let mut by_argument = BTreeMap::<_, Vec<_>>::new();
    for submission in std::mem::take(&mut found.submissions) {
        by_argument
            .entry(submission.argument)
            .or_default()
            .push(submission);
    }
    for (argument, submissions) in by_argument {
        found.add_without_attachments(submissions, &named[argument]);
    }

    found.submissions = students::one_each(found.submissions, &mut found.skipped);
    found
}

/// True for files that systems and editors leave in folders.
fn is_litter(path: &Path) -> bool {
    path.iter()
        .map(|part| part.to_string_lossy().to_lowercase())
        .any(|name| {
            name.starts_with("._")
                || name.starts_with("~$")
                || [
                    "__macosx",
                    ".ds_store",
                    ".git",
                    ".gitignore",
                    "thumbs.db",
                    "desktop.ini",
                ]
                .contains(&&*name)
        })
}

impl SubmissionCollector<'_> {
    fn refuse(&mut self, path: &Path, reason: impl std::fmt::Display) {
        self.push(path, Err(format!("{}: {reason}", path.display())));
    }

    fn owner(&self, path: &Path) -> Option<SubmissionOwner> {
        SubmissionOwner::of(path.strip_prefix(&self.above).unwrap_or(path), self.roster)
    }

    fn push(&mut self, path: &Path, script: Result<Solution, String>) {
        let owner = self.owner(path);
        let signed = script
            .as_ref()
            .ok()
            .and_then(|solution| solution.script.student.as_deref());
        let name_match = owner
            .as_ref()
            .zip(signed)
            .map(|(owner, name)| self.roster.signature(owner, name));
        self.submissions.push(Submission {
            file: path.display().to_string(),
            script,
            owner,
            name_match: name_match.unwrap_or(AuthorNameMatch::Own),
            doubts: Vec::new(),
            has_fields: false,
            fit: None,
            argument: 0,
        });
    }

    fn unpacked(&mut self, path: &Path) -> &mut (usize, u64) {
        self.unpacked
            .entry(self.owner(path).map(|owner| owner.id))
            .or_default()
    }

    fn skip_litter(&mut self, path: &Path) {
        let file = path.display().to_string();
        let file = self.owner(path).map(|owner| owner.shown(&file)).unwrap_or(file);
        self.skipped.push(format!("{file}: it belongs to the system"));
    }

    fn add_folder(&mut self, folder: &Path) {
        let before = self.submissions.len();
        let mut entries = match fs::read_dir(folder).and_then(Iterator::collect::<Result<Vec<_>, _>>) {
            Ok(entries) => entries,
            Err(error) => return self.refuse(folder, format_args!("it can't be read: {error}")),
        };
        entries.sort_by_key(fs::DirEntry::file_name);
        for entry in entries {
            let path = entry.path();
            if is_litter(entry.file_name().as_ref()) {
                self.skip_litter(&path);
            } else if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                self.add_folder(&path);
            } else if path.is_file() {
                self.add_file(&path);
            } else {
                // A link can lead back to its own folder, and a pipe would block.
                self.refuse(
                    &path,
                    "it is no plain file or folder. Name it on the command line",
                );
            }
        }
        if self.submissions.len() == before {
            self.refuse(folder, "there is no file in it");
        }
    }

    fn add_file(&mut self, path: &Path) {
        self.unpacked.clear();
        // Only a plain file can be read twice. An archive can be large, so it is not read at once.
        let file = path.is_file().then(|| fs::File::open(path).ok()).flatten();
        let mut start = [0; 2];
        if let Some(file) = file.filter(|mut file| file.read_exact(&mut start).is_ok() && start == *b"PK") {
            return self.add_archive(path, file, 1);
        }
        match read_bytes(path, SUBMISSION_BYTES_MAX) {
            Ok(bytes) => self.add_bytes(path, bytes, 0),
            Err(error) => self.refuse(path, error),
        }
    }

    fn add_bytes(&mut self, path: &Path, bytes: Vec<u8>, nesting: usize) {
        if bytes.starts_with(b"PK") {
            return self.add_archive(path, Cursor::new(bytes), nesting + 1);
        }
        if bytes.starts_with(b"%PDF") {
            return self.refuse(path, "it is a PDF, and not a solution");
        }
        match text_of(bytes) {
            Ok(text) if text.trim().is_empty() => self.refuse(path, "it is empty"),
            Ok(text) if is_task(&text) => self.refuse(path, "it is a task, and not a solution"),
            Ok(text) => {
                self.push(
                    path,
                    Solution::parse(&text, path).map_err(|error| error.to_string()),
                );
                if let Some(pushed) = self.submissions.last_mut() {
                    pushed.has_fields = ["student:", "commands:"].iter().any(|field| text.contains(field));
                }
            }
            Err(error) => self.refuse(path, error),
        }
    }

    fn add_archive(&mut self, path: &Path, source: impl Read + Seek, nesting: usize) {
        if nesting > NESTING_MAX {
            return self.refuse(
                path,
                format_args!("more than {NESTING_MAX} archives are inside each other. Unpack it"),
            );
        }
        let mut archive = match ZipArchive::new(source) {
            Ok(archive) => archive,
            Err(error) => return self.refuse(path, format_args!("the archive is damaged: {error}")),
        };
        if ["[Content_Types].xml", "mimetype"]
            .iter()
            .any(|name| archive.index_for_name(name).is_some())
        {
            return self.refuse(
                path,
                "it is an office document. Hand in the file that `:script` writes",
            );
        }
        if self.unpacked(path).0 + archive.len() > ENTRIES_MAX {
            return self.refuse(
                path,
                format_args!("the archive has more than {ENTRIES_MAX} files, the limit"),
            );
        }
        self.unpacked(path).0 += archive.len();
        let (before, mut folders) = (self.submissions.len(), BTreeSet::new());
        for place in 0..archive.len() {
            // The name is only shown. Archives of PowerShell have backslashes.
            let name = archive
                .name_for_index(place)
                .and_then(Result::ok)
                .unwrap_or_default()
                .replace('\\', "/");
            let inner = PathBuf::from(format!("{}/{}", path.display(), name.trim_end_matches('/')));
            if is_litter(name.as_ref()) {
                self.skip_litter(&inner);
            } else if name.ends_with('/') {
                folders.insert(inner);
            } else {
                match archive
                    .by_index(place)
                    .map_err(|error| error.to_string())
                    .and_then(|file| self.unpack(&inner, file))
                {
                    Ok(bytes) => self.add_bytes(&inner, bytes, nesting),
                    Err(reason) => self.refuse(&inner, reason),
                }
            }
        }
        folders.insert(path.to_owned());
        let files = self.submissions[before..]
            .iter()
            .map(|found| Path::new(&found.file));
        let parents = folders.iter().filter_map(|folder| folder.parent());
        let filled: BTreeSet<PathBuf> = files
            .chain(parents)
            .flat_map(Path::ancestors)
            .map(Path::to_owned)
            .collect();
        for folder in folders.difference(&filled) {
            self.refuse(folder, "there is no file in it");
        }
    }

    /// Reads a file of an archive. The size that the archive states can be wrong.
    fn unpack(&mut self, path: &Path, mut file: impl Read) -> Result<Vec<u8>, String> {
        if self.unpacked(path).1 > UNPACKED_MAX {
            return Err(format!(
                "the archive has more than {} MiB, the limit. Unpack it",
                UNPACKED_MAX >> 20
            ));
        }
        let start = bytes_of(file.by_ref().take(2), 2).map_err(|error| error.to_string())?;
        let most = if start == b"PK" {
            INNER_ARCHIVE_MAX
        } else {
            SUBMISSION_BYTES_MAX
        };
        let bytes = bytes_of(start.chain(file), most);
        self.unpacked(path).1 += bytes.as_ref().map_or(most, |bytes| bytes.len() as u64);
        bytes.map_err(|error| error.to_string())
    }

    /// Adds the files that were found in `named`. Skips extra files, such as a PDF, beside the only solution
    /// in a student's folder.
    fn add_without_attachments(&mut self, found: Vec<Submission>, named: &Path) {
        let folder_of = |found: &Submission| Path::new(&found.file).parent().map(Path::to_owned);
        let mut solutions = BTreeMap::new();
        for solution in found.iter().filter(|found| found.script.is_ok()) {
            *solutions.entry(folder_of(solution)).or_insert(0) += 1;
        }
        // If most solutions share their folders, a folder with a single one is no student's own, but one like `late`.
        let alone = solutions.values().filter(|count| **count == 1).count();
        let has_students = alone > 1 && 2 * alone > solutions.values().sum();
        for submission in found {
            let folder = folder_of(&submission);
            let is_own = has_students || submission.owner.is_some() && solutions.len() > 1;
            let is_beside = is_own && folder.as_deref() != Some(named) && solutions.get(&folder) == Some(&1);
            if is_beside && submission.script.is_err() && !submission.is_meant_as_solution() {
                self.skipped
                    .push(format!("{}: its folder has a solution", submission.file));
            } else {
                self.submissions.push(submission);
            }
        }
    }
}
