//! Skips the solutions of other tasks that a student hands in beside the solution of this task.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use raft_play_files::teaching::homework::plain_name;
use raft_play_files::teaching::homework::solution::fit::SolutionTaskFit;

use super::submissions::Submission;

/// True if the file is a solution that may belong to this task.
pub(super) fn may_fit_task(file: &Submission) -> bool {
    file.solution.is_ok() && file.fit != Some(SolutionTaskFit::Other)
}

/// Returns the positions of the solutions that fit the task worse than another file of the same student.
///
/// A solution that names no task is never among them, because it could be another attempt at this task.
pub(super) fn find_worse_fitting_solutions(files: &[&Submission]) -> Vec<usize> {
    // A file with a classmate's name must not displace the student's own solution of an edited task.
    let correctly_named_files = files.iter().filter(|file| !file.names_other_student());
    let best_correctly_named_fit = correctly_named_files.filter_map(|file| file.fit).max();
    let best_fit = if best_correctly_named_fit >= Some(SolutionTaskFit::SameName) {
        best_correctly_named_fit
    } else {
        files.iter().filter_map(|file| file.fit).max()
    };
    let any_file_may_fit = files.iter().any(|file| may_fit_task(file));

    let is_worse = |file: &Submission| match file.fit {
        Some(SolutionTaskFit::Other) => any_file_may_fit,
        Some(fit) => Some(fit) < best_fit,
        None => false,
    };
    (0..files.len())
        .filter(|position| is_worse(files[*position]))
        .collect()
}

/// Tells the teacher why a file has no row, e.g. `anna/hw1.ron: it is a solution of another task`.
pub(super) fn describe_skipped(file: &Submission) -> String {
    let reason = if file.fit == Some(SolutionTaskFit::Other) {
        "it is a solution of another task"
    } else {
        "another solution of its student fits the task better"
    };
    format!("{}: {reason}", file.file)
}

/// Identifies a student without Moodle or Canvas.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum StudentKey {
    Named(String),
    Folder(PathBuf),
}

/// Skips the solutions of other tasks among the files that don't come from Moodle or Canvas.
///
/// The name in a solution identifies its student. Without a name, a folder or an archive can do so.
pub(super) fn skip_other_tasks_in_plain_folders(
    submissions: &mut Vec<Submission>,
    skipped: &mut Vec<String>,
) {
    let mut is_skipped = vec![false; submissions.len()];
    for positions in group_positions_by_student(submissions).into_values() {
        let files: Vec<&Submission> = positions.iter().map(|position| &submissions[*position]).collect();
        for index in find_worse_fitting_solutions(&files) {
            // A solution that could be another attempt at this task keeps its row.
            let may_be_another_attempt = files[index].fit >= Some(SolutionTaskFit::SameContent);
            is_skipped[positions[index]] = !may_be_another_attempt;
        }
    }

    for (submission, is_skipped) in std::mem::take(submissions).into_iter().zip(is_skipped) {
        if is_skipped {
            skipped.push(describe_skipped(&submission));
        } else {
            submissions.push(submission);
        }
    }
}

/// Returns the positions of each student's solutions.
fn group_positions_by_student(submissions: &[Submission]) -> BTreeMap<StudentKey, Vec<usize>> {
    let folders = group_by_top_folder(submissions);
    let has_folder_per_student = is_one_folder_per_student(submissions, &folders);

    let mut students = BTreeMap::<_, Vec<usize>>::new();
    for (folder, positions) in &folders {
        // The only solution in a folder keeps its row, even if it has the name of a classmate.
        if let [only] = positions[..]
            && folder.is_some()
            && !may_fit_task(&submissions[only])
        {
            continue;
        }

        // Some tasks ask for no name. Such solutions belong to the only name in the student's folder.
        let name_at = |position: &usize| submissions[*position].student_name().map(plain_name);
        let names: BTreeSet<String> = positions.iter().filter_map(name_at).collect();
        let is_personal_folder =
            has_folder_per_student && names.len() <= 1 && has_one_best_fit(submissions, positions);

        for position in positions {
            let student = match folder {
                Some(folder) if is_personal_folder => Some(StudentKey::Folder(folder.clone())),
                Some(_) | None => name_at(position).map(StudentKey::Named),
            };
            if let Some(student) = student {
                students.entry(student).or_default().push(*position);
            }
        }
    }
    students
}

/// Guesses if each student has a folder. That is so if most folders, and at least two, have exactly
/// one solution of this task. Otherwise, a folder may be a shared one, such as `late/`.
fn is_one_folder_per_student(
    submissions: &[Submission],
    folders: &BTreeMap<Option<PathBuf>, Vec<usize>>,
) -> bool {
    let folders_with_one_solution = folders
        .iter()
        .filter(|(folder, positions)| folder.is_some() && has_one_best_fit(submissions, positions))
        .count();
    let files_outside_folders = folders.get(&None).map_or(0, Vec::len);

    let is_majority = 2 * folders_with_one_solution > folders.len() + files_outside_folders;
    folders_with_one_solution >= 2 && is_majority
}

/// True if exactly one of the submissions at `positions` is left after removing the worse fits.
fn has_one_best_fit(submissions: &[Submission], positions: &[usize]) -> bool {
    let files: Vec<&Submission> = positions.iter().map(|position| &submissions[*position]).collect();
    files.len() - find_worse_fitting_solutions(&files).len() == 1
}

/// Groups the solutions without an owner by the folder or archive directly below their common folder.
/// The files in the common folder itself have the key `None`.
fn group_by_top_folder(submissions: &[Submission]) -> BTreeMap<Option<PathBuf>, Vec<usize>> {
    let parents: Vec<(usize, &Path)> = submissions
        .iter()
        .enumerate()
        .filter(|(_, file)| file.owner.is_none() && file.solution.is_ok())
        .filter_map(|(position, file)| Some((position, Path::new(&file.file).parent()?)))
        .collect();

    // Find the deepest folder that contains all of them.
    let is_common = |folder: &&Path| parents.iter().all(|(_, parent)| parent.starts_with(folder));
    let common_folder = parents
        .first()
        .and_then(|(_, parent)| parent.ancestors().find(is_common));
    let depth = common_folder.map_or(0, |folder| folder.iter().count());

    let mut folders = BTreeMap::<_, Vec<usize>>::new();
    for (position, parent) in &parents {
        let folder = parent.iter().nth(depth).map(PathBuf::from);
        folders.entry(folder).or_default().push(*position);
    }
    folders
}
