//! The students in a download of Moodle or Canvas. Each gets one row.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::LazyLock;

use raft_play_files::__private::SolutionTaskFit;
use regex::Regex;

use super::other_tasks::{describe_skipped, find_worse_fits, may_fit};
use super::roster::Roster;
use super::submissions::Submission;

/// Follows the name and the number in each path of Moodle.
const MOODLE_MARK: &str = "_assignsubmission_";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LearningPlatform {
    Moodle,
    Canvas,
}

/// A student or a group, as the names of the files say.
#[derive(Clone, Debug)]
pub struct SubmissionOwner {
    pub(crate) platform: LearningPlatform,
    /// The number of the participant or the group in Moodle, or that of the user in Canvas.
    pub id: u64,
    pub name: String,
    /// True if the teacher must not learn who this is.
    pub(crate) is_anonymous: bool,
}

impl SubmissionOwner {
    /// Returns the owner of a path. What a student has handed in comes later in it, so it can't change that.
    pub fn of(path: &Path, roster: &Roster) -> Option<Self> {
        static NAMES: LazyLock<[(LearningPlatform, Regex); 2]> = LazyLock::new(|| {
            let regex = |pattern: &str| Regex::new(pattern).expect("a valid pattern");
            [
                // The students without a group share a folder without a number.
                (
                    LearningPlatform::Moodle,
                    regex(&format!("^(.*?)(?:_([0-9]+))?{MOODLE_MARK}")),
                ),
                (
                    LearningPlatform::Canvas,
                    regex(r"^(.*?)_(?:(?i:late)_)?([0-9]+)_(?:[0-9]+_|(?:text|link)\.html$)"),
                ),
            ]
        });

        path.iter().find_map(|part| {
            let part = part.to_string_lossy();
            let (platform, found) = NAMES
                .iter()
                .find_map(|(platform, regex)| Some((*platform, regex.captures(&part)?)))?;
            let id = found.get(2).map_or(Some(0), |id| id.as_str().parse().ok())?;
            let name = found[1].to_owned();

            // `hw1_2026_03_anna.ron` looks like a file of Canvas, too. Only the gradebook can tell.
            let is_plain =
                !name.is_empty() && !name.contains(|sign: char| sign == '_' || sign.is_ascii_digit());
            let is_certain = platform == LearningPlatform::Moodle || is_plain || roster.has(platform, id);
            let is_anonymous = roster.hides(id, &name) || name.ends_with("Participant");
            is_certain.then_some(Self {
                platform,
                id,
                name,
                is_anonymous,
            })
        })
    }

    /// Returns a path for the teacher. Students put their names into the names of their files.
    pub(crate) fn shown(&self, path: &str) -> String {
        match path.split_once(MOODLE_MARK).filter(|_| self.is_anonymous) {
            Some((before, own)) if own.to_lowercase().contains(".ron") => {
                format!("{before}{MOODLE_MARK}file/*.ron")
            }
            Some((before, _)) => format!("{before}{MOODLE_MARK}file/*"),
            None => path.to_owned(),
        }
    }
}

/// Leaves one submission for each student, in the place of the first. `skipped` gets the other files.
pub(crate) fn one_each(all: Vec<Submission>, skipped: &mut Vec<String>) -> Vec<Submission> {
    let (mut groups, mut places) = (Vec::<Vec<Submission>>::new(), BTreeMap::new());
    for submission in all {
        let new = groups.len();
        let place = submission.owner.as_ref().map_or(new, |owner| {
            *places.entry((owner.id, owner.name.clone())).or_insert(new)
        });
        groups.resize_with(new.max(place + 1), Vec::new);
        groups[place].push(submission);
    }
    groups
        .into_iter()
        .filter_map(|files| choose(files, skipped))
        .collect()
}

/// Returns the one solution of this task among the files of a student, or else the most telling error.
pub fn choose(files: Vec<Submission>, skipped: &mut Vec<String>) -> Option<Submission> {
    let worse_fits = find_worse_fits(&files.iter().collect::<Vec<_>>());
    let mut files: Vec<(bool, Submission)> = files
        .into_iter()
        .enumerate()
        .map(|(position, file)| (worse_fits.binary_search(&position).is_ok(), file))
        .collect();
    files.sort_by_key(|(is_worse_fit, file)| {
        (
            file.script.is_err(),
            *is_worse_fit,
            file.is_foreign(),
            !file.is_meant_as_solution(),
        )
    });

    let mut files = files.into_iter();
    let (_, mut chosen) = files.next()?;
    let named = |file: &Submission| {
        format!(
            "{} names the student `{}`",
            file.file,
            file.student().unwrap_or_default()
        )
    };
    if chosen.is_foreign() {
        chosen.doubts.push(named(&chosen));
    }

    let mut rivals = Vec::new();
    for (is_worse_fit, other) in files {
        match (&chosen.script, &other.script) {
            (_, Ok(_)) if other.is_foreign() && !chosen.is_foreign() => chosen.doubts.push(named(&other)),
            (_, Ok(_)) if is_worse_fit && other.fit >= Some(SolutionTaskFit::SameContent) => {
                let doubt = format!("{} may be a solution of this task, too", other.file);
                chosen.doubts.push(doubt);
            }
            (Ok(first), Ok(second)) if !is_worse_fit && first.script != second.script => {
                rivals.push(other.file.clone());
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

    if let Some(rival) = rivals.first() {
        let problem = if may_fit(&chosen) {
            format!("{rival} is another solution of the same student. Keep one of them")
        } else {
            "all readable solutions of this student are for other tasks. Ask for the right file".to_owned()
        };
        chosen.script = Err(format!("{}: {problem}", chosen.file));
    }
    Some(chosen)
}
