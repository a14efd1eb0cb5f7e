//! Finds the submissions in files, folders and zip archives, as Moodle and Canvas produce them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::{Cursor, Read, Seek};
use std::path::{Path, PathBuf};

use raft_play_files::save::text::{bytes_of, path_to_text, read_bytes, text_of};
use raft_play_files::teaching::homework::solution::fit::SolutionTaskFit;
use raft_play_files::teaching::homework::{SUBMISSION_BYTES_MAX, Solution, TaskText, is_task};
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

/// The first bytes of a zip archive.
const ZIP_SIGNATURE: [u8; 2] = *b"PK";
/// Lowercase names of files and folders that operating systems and tools create.
const SYSTEM_FILE_NAMES: [&str; 6] = [
    "__macosx",
    ".ds_store",
    ".git",
    ".gitignore",
    "thumbs.db",
    "desktop.ini",
];

/// A file that gets a row in the results, whether or not it is a valid solution.
pub struct Submission {
    pub file: String,
    /// The solution, or an error message that names the file.
    pub solution: Result<Solution, String>,
    /// The student, if the file comes from Moodle or Canvas.
    pub owner: Option<SubmissionOwner>,
    pub name_match: AuthorNameMatch,
    /// Remarks that a teacher should read.
    pub doubts: Vec<String>,
    /// True if its text has field names of a solution, even if it can't be parsed.
    has_solution_fields: bool,
    /// `None` if the file can't be read, or does not say which task it solves.
    pub(crate) fit: Option<SolutionTaskFit>,
    /// Index of the command-line argument under which it was found.
    argument_index: usize,
}

impl Submission {
    /// Returns the name in the solution.
    pub fn student_name(&self) -> Option<&str> {
        self.solution.as_ref().ok()?.script.student.as_deref()
    }

    /// True if the name in the solution is not that of the student who handed it in.
    /// Always false in anonymous marking.
    pub(crate) fn names_other_student(&self) -> bool {
        let is_anonymous = self.owner.as_ref().is_some_and(|owner| owner.is_anonymous);
        self.name_match != AuthorNameMatch::Submitter && !is_anonymous
    }

    /// In anonymous marking, removes the file name from the path and from the error message.
    fn anonymize_file_name(&mut self) {
        let Some(owner) = &self.owner else { return };
        let anonymous_path = owner.anonymize_path(&self.file);
        if let Err(error) = &mut self.solution {
            *error = error.replace(&self.file, &anonymous_path);
        }
        self.file = anonymous_path;
    }

    /// True if the name or the content suggests a solution, even if the file can't be parsed.
    pub(crate) fn is_meant_as_solution(&self) -> bool {
        let file_name = Path::new(&self.file).file_name().unwrap_or_default();
        self.has_solution_fields || file_name.to_string_lossy().to_lowercase().contains(".ron")
    }
}

/// Walks through folders and archives, and collects the submissions in them.
pub struct SubmissionCollector<'a> {
    roster: &'a Roster,
    pub submissions: Vec<Submission>,
    /// The files without a row, each with the reason.
    pub skipped: Vec<String>,
    /// How much was unpacked from the current archive, by owner ID.
    unpacked_by_owner: BTreeMap<Option<u64>, UnpackedTotals>,
    /// The folders above the current argument. Their names don't identify a student.
    ignored_prefix: PathBuf,
}

/// The amounts that count against [`ENTRIES_MAX`] and [`UNPACKED_MAX`].
#[derive(Default)]
struct UnpackedTotals {
    entries: usize,
    bytes: u64,
}

/// Finds the submissions under `paths`, and keeps one for each student. They are in the order of
/// `paths`, and then sorted by file name.
pub fn collect_submissions<'a>(
    paths: &[PathBuf],
    task: &TaskText,
    roster: &'a Roster,
) -> SubmissionCollector<'a> {
    let mut collector = SubmissionCollector {
        roster,
        submissions: Vec::new(),
        skipped: Vec::new(),
        unpacked_by_owner: BTreeMap::new(),
        ignored_prefix: PathBuf::new(),
    };
    for (argument_index, path) in paths.iter().enumerate() {
        collector.add_submissions_under_path(argument_index, path, task);
    }

    // Skip other tasks first, because attachments are only recognised beside a single solution.
    other_tasks::skip_other_tasks_in_plain_folders(&mut collector.submissions, &mut collector.skipped);

    // Skip attachments, separately for each argument.
    let mut by_argument = BTreeMap::<_, Vec<_>>::new();
    for submission in std::mem::take(&mut collector.submissions) {
        by_argument
            .entry(submission.argument_index)
            .or_default()
            .push(submission);
    }
    for (argument_index, submissions) in by_argument {
        collector.add_without_attachments(submissions, path_to_text(&paths[argument_index]).as_ref());
    }

    collector.submissions =
        students::keep_best_submission_per_owner(collector.submissions, &mut collector.skipped);
    collector
}

/// Returns the leading part of a command-line path that is ignored when looking for its owner. That
/// is the parent folder, unless the parent is itself a student's folder.
fn find_prefix_above_owner(path: &Path, roster: &Roster) -> PathBuf {
    let parent = path.parent();
    let is_in_student_folder = parent
        .and_then(Path::file_name)
        .is_some_and(|folder_name| SubmissionOwner::from_path(folder_name.as_ref(), roster).is_some());

    let prefix = if is_in_student_folder {
        parent.and_then(Path::parent)
    } else {
        parent
    };
    prefix.map(Path::to_owned).unwrap_or_default()
}

/// True if `path` is or is inside a file that operating systems or editors leave in folders.
fn is_system_file(path: &Path) -> bool {
    path.iter().any(|component| {
        let name = component.to_string_lossy().to_lowercase();
        name.starts_with("._") || name.starts_with("~$") || SYSTEM_FILE_NAMES.contains(&name.as_str())
    })
}

/// Opens `path` if it is a regular file that starts like a zip archive.
fn open_if_zip_archive(path: &Path) -> Option<fs::File> {
    // Only a regular file can be read a second time. A pipe would lose its first bytes.
    if !path.is_file() {
        return None;
    }

    let mut file = fs::File::open(path).ok()?;
    let mut first_bytes = [0; 2];
    file.read_exact(&mut first_bytes).ok()?;
    (first_bytes == ZIP_SIGNATURE).then_some(file)
}

/// True if the archive is a document of Microsoft Office or `OpenDocument`.
fn is_office_document(archive: &ZipArchive<impl Read + Seek>) -> bool {
    ["[Content_Types].xml", "mimetype"]
        .iter()
        .any(|name| archive.index_for_name(name).is_some())
}

impl SubmissionCollector<'_> {
    /// Adds everything under one path from the command line.
    fn add_submissions_under_path(&mut self, argument_index: usize, path: &Path, task: &TaskText) {
        let first_new_index = self.submissions.len();
        self.ignored_prefix = find_prefix_above_owner(path, self.roster);
        if path.is_dir() {
            self.add_folder(path);
        } else {
            self.add_file(path);
        }

        let new_submissions = &mut self.submissions[first_new_index..];
        new_submissions.sort_by(|left, right| left.file.cmp(&right.file));
        for submission in new_submissions {
            submission.anonymize_file_name();
            submission.argument_index = argument_index;
            if let Ok(solution) = &submission.solution {
                submission.fit = solution.rate_task_fit(task);
            }
        }
    }

    /// Adds a submission that holds an error instead of a solution.
    fn add_error(&mut self, path: &Path, reason: impl std::fmt::Display) {
        self.add_submission(path, Err(format!("{}: {reason}", path_to_text(path))));
    }

    fn find_owner(&self, path: &Path) -> Option<SubmissionOwner> {
        let path = PathBuf::from(path_to_text(path));
        let relative_path = path
            .strip_prefix(path_to_text(&self.ignored_prefix))
            .unwrap_or(&path);
        SubmissionOwner::from_path(relative_path, self.roster)
    }

    /// Adds a submission, with its owner and with how well the name in it matches that owner.
    fn add_submission(&mut self, path: &Path, script: Result<Solution, String>) {
        let owner = self.find_owner(path);
        let name_match = if let Some(owner) = &owner
            && let Ok(solution) = &script
            && let Some(author) = &solution.script.student
        {
            self.roster.match_author_name(owner, author)
        } else {
            AuthorNameMatch::Submitter
        };

        self.submissions.push(Submission {
            file: path_to_text(path),
            solution: script,
            owner,
            name_match,
            doubts: Vec::new(),
            has_solution_fields: false,
            fit: None,
            argument_index: 0,
        });
    }

    /// Returns how much was unpacked for the owner of `path`. Files without an owner share a total.
    fn unpacked_totals_mut(&mut self, path: &Path) -> &mut UnpackedTotals {
        let owner_id = self.find_owner(path).map(|owner| owner.id);
        self.unpacked_by_owner.entry(owner_id).or_default()
    }

    fn skip_system_file(&mut self, path: &Path) {
        let mut file = path_to_text(path);
        if let Some(owner) = self.find_owner(path) {
            file = owner.anonymize_path(&file);
        }
        self.skipped.push(format!("{file}: it belongs to the system"));
    }

    /// Adds all files in a folder, recursively. A folder without any is reported as an error.
    fn add_folder(&mut self, folder: &Path) {
        let mut entries = match fs::read_dir(folder).and_then(Iterator::collect::<Result<Vec<_>, _>>) {
            Ok(entries) => entries,
            Err(error) => return self.add_error(folder, format_args!("it can't be read: {error}")),
        };
        entries.sort_by_key(fs::DirEntry::file_name);

        let count_before = self.submissions.len();
        for entry in entries {
            let path = entry.path();
            if is_system_file(entry.file_name().as_ref()) {
                self.skip_system_file(&path);
            } else if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                self.add_folder(&path);
            } else if path.is_file() {
                self.add_file(&path);
            } else {
                // A link to a folder can form a cycle, and reading a pipe would block.
                self.add_error(
                    &path,
                    "it is not a plain file or folder. Name it on the command line",
                );
            }
        }

        if self.submissions.len() == count_before {
            self.add_error(folder, "there is no file in it");
        }
    }

    /// Adds a file from disk: either a solution, or all files in an archive.
    fn add_file(&mut self, path: &Path) {
        // The limits apply to each archive on disk separately.
        self.unpacked_by_owner.clear();

        // An archive can be large, so it is not read into memory.
        if let Some(archive_file) = open_if_zip_archive(path) {
            self.add_archive(path, archive_file, 1);
            return;
        }
        match read_bytes(path, SUBMISSION_BYTES_MAX) {
            Ok(bytes) => self.add_file_content(path, bytes, 0),
            Err(error) => self.add_error(path, error),
        }
    }

    /// Adds a file that was read into memory. `depth` is the number of archives around it.
    fn add_file_content(&mut self, path: &Path, bytes: Vec<u8>, depth: usize) {
        if bytes.starts_with(&ZIP_SIGNATURE) {
            return self.add_archive(path, Cursor::new(bytes), depth + 1);
        }
        if bytes.starts_with(b"%PDF") {
            return self.add_error(path, "it is a PDF, and not a solution");
        }

        match text_of(&bytes) {
            Ok(text) if text.trim().is_empty() => self.add_error(path, "it is empty"),
            Ok(text) if is_task(&text) => self.add_error(path, "it is a task, and not a solution"),
            Ok(text) => self.parse_and_add_solution(path, &text),
            Err(error) => self.add_error(path, error),
        }
    }

    fn parse_and_add_solution(&mut self, path: &Path, text: &str) {
        let solution = Solution::parse(text, path).map_err(|error| error.to_string());
        self.add_submission(path, solution);

        // Even if parsing failed, these fields show that the student meant it as a solution.
        if let Some(submission) = self.submissions.last_mut() {
            submission.has_solution_fields = text.contains("student:") || text.contains("commands:");
        }
    }

    /// Checks a zip archive against the limits, and adds its files. `depth` is 1 for an archive
    /// that is not inside another one.
    fn add_archive(&mut self, path: &Path, source: impl Read + Seek, depth: usize) {
        if depth > NESTING_MAX {
            return self.add_error(
                path,
                format_args!("more than {NESTING_MAX} archives are inside each other. Unpack it"),
            );
        }
        let archive = match ZipArchive::new(source) {
            Ok(archive) => archive,
            Err(error) => return self.add_error(path, format_args!("the archive is damaged: {error}")),
        };
        if is_office_document(&archive) {
            return self.add_error(
                path,
                "it is an office document. Hand in the file that `:script` writes",
            );
        }

        let unpacked = self.unpacked_totals_mut(path);
        if unpacked.entries + archive.len() > ENTRIES_MAX {
            return self.add_error(
                path,
                format_args!("the archive has more than {ENTRIES_MAX} files, the limit"),
            );
        }
        unpacked.entries += archive.len();

        self.add_archive_entries(path, archive, depth);
    }

    /// Adds each file in an archive, and an error for each of its empty folders.
    fn add_archive_entries(&mut self, path: &Path, mut archive: ZipArchive<impl Read + Seek>, depth: usize) {
        let first_new_index = self.submissions.len();
        let mut folders = BTreeSet::from([PathBuf::from(path_to_text(path))]);

        for index in 0..archive.len() {
            // The name is only displayed, and never opened. PowerShell writes backslashes.
            let raw_name = archive
                .name_for_index(index)
                .and_then(Result::ok)
                .unwrap_or_default();
            let name = raw_name.replace('\\', "/");
            let entry_path = PathBuf::from(format!("{}/{}", path_to_text(path), name.trim_end_matches('/')));

            if is_system_file(name.as_ref()) {
                self.skip_system_file(&entry_path);
            } else if name.ends_with('/') {
                folders.insert(entry_path);
            } else {
                let content = match archive.by_index(index) {
                    Ok(entry) => self.read_archive_entry(&entry_path, entry),
                    Err(error) => Err(error.to_string()),
                };
                match content {
                    Ok(bytes) => self.add_file_content(&entry_path, bytes, depth),
                    Err(reason) => self.add_error(&entry_path, reason),
                }
            }
        }

        self.add_errors_for_empty_folders(&folders, first_new_index);
    }

    /// Adds an error for each of `folders` that contains neither another of them, nor any of
    /// `self.submissions[first_index..]`.
    fn add_errors_for_empty_folders(&mut self, folders: &BTreeSet<PathBuf>, first_index: usize) {
        let file_paths = self.submissions[first_index..]
            .iter()
            .map(|submission| Path::new(&submission.file));
        let parent_folders = folders.iter().filter_map(|folder| folder.parent());
        let non_empty_paths: BTreeSet<PathBuf> = file_paths
            .chain(parent_folders)
            .flat_map(Path::ancestors)
            .map(Path::to_owned)
            .collect();

        for folder in folders.difference(&non_empty_paths) {
            self.add_error(folder, "there is no file in it");
        }
    }

    /// Reads a file in an archive, within the size limits. It counts the bytes, because the size
    /// that the archive states can be wrong.
    fn read_archive_entry(&mut self, path: &Path, mut entry: impl Read) -> Result<Vec<u8>, String> {
        if self.unpacked_totals_mut(path).bytes > UNPACKED_MAX {
            return Err(format!(
                "the archive has more than {} MiB, the limit. Unpack it",
                UNPACKED_MAX >> 20
            ));
        }

        // A nested archive may be larger than a solution.
        let first_bytes = bytes_of(entry.by_ref().take(2), 2).map_err(|error| error.to_string())?;
        let size_limit = if first_bytes == ZIP_SIGNATURE {
            INNER_ARCHIVE_MAX
        } else {
            SUBMISSION_BYTES_MAX
        };
        let content = bytes_of(first_bytes.chain(entry), size_limit);

        // A failed read may have unpacked anything up to the limit.
        let unpacked_size = content.as_ref().map_or(size_limit, |bytes| bytes.len() as u64);
        self.unpacked_totals_mut(path).bytes += unpacked_size;
        content.map_err(|error| error.to_string())
    }

    /// Adds the submissions that were found under `search_root`. Skips extra files, e.g. a PDF,
    /// beside the only solution in a student's folder. Files that look like broken solutions stay.
    fn add_without_attachments(&mut self, submissions: Vec<Submission>, search_root: &Path) {
        let folder_of = |submission: &Submission| Path::new(&submission.file).parent().map(Path::to_owned);

        // Count the readable solutions in each folder.
        let mut solution_counts = BTreeMap::new();
        for solution in submissions
            .iter()
            .filter(|submission| submission.solution.is_ok())
        {
            *solution_counts.entry(folder_of(solution)).or_insert(0) += 1;
        }

        // Assume one folder per student if most solutions, and at least two, have a folder to
        // themselves. Otherwise, a folder with one solution may be a shared one, such as `late/`.
        let total_solutions: usize = solution_counts.values().sum();
        let lone_solutions = solution_counts.values().filter(|count| **count == 1).count();
        let has_folder_per_student = lone_solutions >= 2 && 2 * lone_solutions > total_solutions;
        let has_several_folders = solution_counts.len() >= 2;

        for submission in submissions {
            // Moodle and Canvas paths name their owner, which also suggests a student's folder.
            // The search root never counts as one.
            let folder = folder_of(&submission);
            let has_owner_folder = submission.owner.is_some() && has_several_folders;
            let is_in_root = folder.as_deref() == Some(search_root);
            let is_in_student_folder = !is_in_root && (has_folder_per_student || has_owner_folder);

            let folder_has_one_solution = solution_counts.get(&folder) == Some(&1);
            let is_extra_file = submission.solution.is_err() && !submission.is_meant_as_solution();
            if is_extra_file && is_in_student_folder && folder_has_one_solution {
                self.skipped
                    .push(format!("{}: its folder has a solution", submission.file));
            } else {
                self.submissions.push(submission);
            }
        }
    }
}
