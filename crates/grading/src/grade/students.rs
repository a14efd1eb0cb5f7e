//! Identifies the students in a download from Moodle or Canvas, and picks one file for each.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::LazyLock;

use raft_play_files::save::text::path_to_text;
use raft_play_files::teaching::homework::solution::fit::SolutionTaskFit;
use regex::Regex;

use super::other_tasks::{describe_skipped, find_worse_fitting_solutions, may_fit_task};
use super::roster::Roster;
use super::submissions::Submission;

/// Follows the name and the ID in each Moodle path, e.g. `Anna Meier_17_assignsubmission_file`.
const MOODLE_MARKER: &str = "_assignsubmission_";

/// Each platform's pattern for a file or folder name. Group 1 is the name, and group 2 the ID.
static OWNER_PATTERNS: LazyLock<[(LearningPlatform, Regex); 2]> = LazyLock::new(|| {
    let compile = |pattern: &str| Regex::new(pattern).expect("a valid pattern");
    // The ID is optional, because the students without a group share a folder that has none.
    let moodle = compile(&format!("^(.*?)(?:_([0-9]+))?{MOODLE_MARKER}"));
    let canvas = compile(r"^(.*?)_(?:(?i:late)_)?([0-9]+)_(?:[0-9]+_|(?:text|link)\.html$)");
    [
        (LearningPlatform::Moodle, moodle),
        (LearningPlatform::Canvas, canvas),
    ]
});

/// The system that a download or a gradebook comes from.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LearningPlatform {
    Moodle,
    Canvas,
}

/// The student or group that handed in a file, according to its path.
#[derive(Clone, Debug)]
pub struct SubmissionOwner {
    pub(crate) platform: LearningPlatform,
    /// Moodle's participant or group ID, or Canvas's user ID. 0 for Moodle's default group.
    pub id: u64,
    pub name: String,
    /// True if the teacher must not learn who this is.
    pub(crate) is_anonymous: bool,
}

impl SubmissionOwner {
    /// Returns the owner that the first matching component of `path` names. Students only control
    /// the later components, so they can't change the result.
    pub fn from_path(path: &Path, roster: &Roster) -> Option<Self> {
        path.iter()
            .find_map(|component| Self::parse_path_component(&path_to_text(component), roster))
    }

    /// Parses e.g. `Anna Meier_17_assignsubmission_file` from Moodle, or `meieranna_17_4711_hw.ron`
    /// from Canvas.
    fn parse_path_component(component: &str, roster: &Roster) -> Option<Self> {
        let (platform, captures) = OWNER_PATTERNS
            .iter()
            .find_map(|(platform, pattern)| Some((*platform, pattern.captures(component)?)))?;
        let name = captures[1].to_owned();
        let id = match captures.get(2) {
            Some(digits) => digits.as_str().parse().ok()?,
            None => 0,
        };

        // `hw1_2026_03_anna.ron` matches the Canvas pattern too. Only the gradebook can tell.
        let looks_like_name = !name.is_empty()
            && !name.contains(|character: char| character == '_' || character.is_ascii_digit());
        if platform == LearningPlatform::Canvas && !looks_like_name && !roster.has_student(platform, id) {
            return None;
        }

        let is_anonymous = roster.is_anonymous_owner(id, &name) || name.ends_with("Participant");
        Some(Self {
            platform,
            id,
            name,
            is_anonymous,
        })
    }

    /// In anonymous marking, replaces the file name in a Moodle path with `*` or `*.ron`, because
    /// students put their names into file names. Other paths are returned unchanged.
    pub(crate) fn anonymize_path(&self, path: &str) -> String {
        if !self.is_anonymous {
            return path.to_owned();
        }
        let Some((owner_part, student_part)) = path.split_once(MOODLE_MARKER) else {
            return path.to_owned();
        };

        if student_part.to_lowercase().contains(".ron") {
            format!("{owner_part}{MOODLE_MARKER}file/*.ron")
        } else {
            format!("{owner_part}{MOODLE_MARKER}file/*")
        }
    }
}

/// Keeps one submission for each owner, at the position of the owner's first file. The other files
/// are listed in `skipped`. All files without an owner are kept.
pub(crate) fn keep_best_submission_per_owner(
    submissions: Vec<Submission>,
    skipped: &mut Vec<String>,
) -> Vec<Submission> {
    let mut file_groups: Vec<Vec<Submission>> = Vec::new();
    let mut group_index_by_owner = BTreeMap::new();
    for submission in submissions {
        let next_index = file_groups.len();
        let index = match &submission.owner {
            Some(owner) => *group_index_by_owner
                .entry((owner.id, owner.name.clone()))
                .or_insert(next_index),
            None => next_index,
        };
        if index == next_index {
            file_groups.push(Vec::new());
        }
        file_groups[index].push(submission);
    }

    file_groups
        .into_iter()
        .filter_map(|files| choose_best_submission(files, skipped))
        .collect()
}

/// One of a student's files.
struct RankedFile {
    submission: Submission,
    /// True if another file of the student fits the task better.
    is_worse_fit: bool,
}

/// Picks the file to grade among the files of one student, and lists the others in `skipped`.
///
/// The result holds an error if no file is readable, or if several solutions fit equally well.
pub fn choose_best_submission(files: Vec<Submission>, skipped: &mut Vec<String>) -> Option<Submission> {
    let mut ranked_files = rank_files(files).into_iter();
    let mut chosen = ranked_files.next()?.submission;
    if chosen.names_other_student() {
        chosen.doubts.push(describe_named_student(&chosen));
    }

    // Skip the other files, but warn about those that the teacher might want to grade instead.
    let mut rival_files = Vec::new();
    for RankedFile {
        submission: other,
        is_worse_fit,
    } in ranked_files
    {
        match (&chosen.solution, &other.solution) {
            (_, Ok(_)) if other.names_other_student() && !chosen.names_other_student() => {
                chosen.doubts.push(describe_named_student(&other));
            }
            (_, Ok(_)) if is_worse_fit && other.fit >= Some(SolutionTaskFit::SameContent) => {
                let doubt = format!("{} may be a solution of this task, too", other.file);
                chosen.doubts.push(doubt);
            }
            (Ok(first), Ok(second)) if !is_worse_fit && first.script != second.script => {
                rival_files.push(other.file.clone());
            }
            (Ok(_), Err(error)) if other.is_meant_as_solution() => {
                chosen.doubts.push(format!("another file can't be read: {error}"));
            }
            _ => {}
        }

        if is_worse_fit {
            skipped.push(describe_skipped(&other));
        } else {
            skipped.push(format!("{}: its student has another row", other.file));
        }
    }

    // Different solutions fit equally well, so the teacher must choose.
    if let Some(rival) = rival_files.first() {
        let problem = if may_fit_task(&chosen) {
            format!("{rival} is another solution of the same student. Keep one of them")
        } else {
            "all readable solutions of this student are for other tasks. Ask for the right file".to_owned()
        };
        chosen.solution = Err(format!("{}: {problem}", chosen.file));
    }
    Some(chosen)
}

/// Sorts a student's files so that the most likely solution of this task comes first.
fn rank_files(files: Vec<Submission>) -> Vec<RankedFile> {
    let worse_fits = find_worse_fitting_solutions(&files.iter().collect::<Vec<_>>());
    let mut ranked_files = Vec::new();
    for (position, submission) in files.into_iter().enumerate() {
        let is_worse_fit = worse_fits.binary_search(&position).is_ok();
        ranked_files.push(RankedFile {
            submission,
            is_worse_fit,
        });
    }

    // The key lists a file's flaws, the most serious first. `false` sorts before `true`.
    ranked_files.sort_by_key(
        |RankedFile {
             submission,
             is_worse_fit,
         }| {
            (
                submission.solution.is_err(),
                *is_worse_fit,
                submission.names_other_student(),
                !submission.is_meant_as_solution(),
            )
        },
    );
    ranked_files
}

/// Returns e.g. ``hw.ron names the student `Ben` ``.
fn describe_named_student(submission: &Submission) -> String {
    let student = submission.student_name().unwrap_or_default();
    format!("{} names the student `{student}`", submission.file)
}
