//! Finds solutions that could be copies.

use std::collections::{BTreeMap, BTreeSet};

use raft_play_files::teaching::homework::plain_name;

use super::graded::{GradedSolution, SubmissionGradeRow};
use super::roster::Roster;

/// A row names up to this number of possible copies, and only counts the others.
const LISTED_COPIES: usize = 3;

/// Adds a warning to each solution that could be a copy. The warnings never change a grade.
pub fn flag_possible_copies(rows: &mut [SubmissionGradeRow], roster: &Roster) {
    warn_about_rows_with_equal_key(rows, roster, "is of the same student", |graded| {
        graded.task.variant.student.as_deref().map(plain_name)
    });
    warn_about_rows_with_equal_key(rows, roster, "has the same commands", |graded| {
        graded.commands_hash
    });
    flag_solutions_without_name(rows);
}

/// Warns about each solution that names no student, unless no solution does.
fn flag_solutions_without_name(rows: &mut [SubmissionGradeRow]) {
    let has_name = |graded: &GradedSolution| graded.task.variant.student.is_some();
    if !rows.iter().any(|row| row.result.as_ref().is_ok_and(has_name)) {
        return;
    }

    for row in rows {
        if let Ok(graded) = &mut row.result
            && !has_name(graded)
        {
            graded
                .warnings
                .push("it names no student, but other solutions do".to_owned());
        }
    }
}

/// Groups the solutions by `key_of`, and gives each a warning about the others in its group.
fn warn_about_rows_with_equal_key<K: Ord>(
    rows: &mut [SubmissionGradeRow],
    roster: &Roster,
    similarity: &str,
    key_of: impl Fn(&GradedSolution) -> Option<K>,
) {
    let mut rows_by_key: BTreeMap<K, Vec<usize>> = BTreeMap::new();
    for (index, row) in rows.iter().enumerate() {
        if let Ok(graded) = &row.result
            && let Some(key) = key_of(graded)
        {
            rows_by_key.entry(key).or_default().push(index);
        }
    }

    for mut similar_rows in rows_by_key.into_values() {
        keep_one_row_per_team(&mut similar_rows, rows, roster);
        for &index in &similar_rows {
            let warnings = describe_similar_rows(rows, index, &similar_rows, similarity);
            if let Ok(graded) = &mut rows[index].result {
                graded.warnings.extend(warnings);
            }
        }
    }
}

/// Removes all but the first member of each team from `row_indices`. Team members share their file,
/// so they must not be reported as copying from each other.
fn keep_one_row_per_team(row_indices: &mut Vec<usize>, rows: &[SubmissionGradeRow], roster: &Roster) {
    let mut teams = BTreeSet::new();
    row_indices.retain(|&index| {
        let owner = rows[index].owner.as_ref();
        let Some(team) = owner.and_then(|owner| roster.find_group_sharing_file(owner)) else {
            return true;
        };
        teams.insert(team)
    });
}

/// Returns the warnings for `rows[index]`, which is one of `similar_rows`, e.g.
/// `ben.ron has the same commands`. The last one may be `and 2 more`.
fn describe_similar_rows(
    rows: &[SubmissionGradeRow],
    index: usize,
    similar_rows: &[usize],
    similarity: &str,
) -> Vec<String> {
    let other_rows = similar_rows.iter().filter(|&&other| other != index);
    let mut warnings: Vec<String> = other_rows
        .take(LISTED_COPIES)
        .map(|&other| format!("{} {similarity}", rows[other].file))
        .collect();

    let unlisted_count = similar_rows.len() - 1 - warnings.len();
    if unlisted_count > 0 {
        warnings.push(format!("and {unlisted_count} more"));
    }
    warnings
}
