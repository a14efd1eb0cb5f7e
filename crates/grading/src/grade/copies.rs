//! Finds solutions that could be copies.

use std::collections::{BTreeMap, BTreeSet};

use raft_play_files::homework::plain_name;

use super::graded::{GradedSolution, SubmissionGradeRow};
use super::roster::Roster;

/// Number of other files that a row names as possible copies.
const NAMED_COPIES: usize = 3;

/// Notes which solutions could be copies. That never changes a grade.
pub fn note(rows: &mut [SubmissionGradeRow], roster: &Roster) {
    note_equal(rows, roster, "is of the same student", |graded| {
        graded.task.variant.student.as_deref().map(plain_name)
    });
    note_equal(rows, roster, "has the same commands", |graded| graded.commands);
    let mut graded: Vec<_> = rows
        .iter_mut()
        .filter_map(|row| row.result.as_mut().ok())
        .collect();
    if graded.iter().any(|graded| graded.task.variant.student.is_some()) {
        for graded in graded
            .iter_mut()
            .filter(|graded| graded.task.variant.student.is_none())
        {
            graded
                .alike
                .push("it names no student, but other solutions do".to_owned());
        }
    }
}

fn note_equal<K: Ord>(
    rows: &mut [SubmissionGradeRow],
    roster: &Roster,
    what: &str,
    key: impl Fn(&GradedSolution) -> Option<K>,
) {
    let mut groups: BTreeMap<K, Vec<usize>> = BTreeMap::new();
    for (place, row) in rows.iter().enumerate() {
        if let Some(key) = row.result.as_ref().ok().and_then(&key) {
            groups.entry(key).or_default().push(place);
        }
    }
    for mut group in groups.into_values() {
        // The members of a team share their file, so only the first of them is compared.
        let mut teams = BTreeSet::new();
        group.retain(|place| {
            let team = rows[*place]
                .owner
                .as_ref()
                .and_then(|owner| roster.sharing_group(owner));
            team.is_none_or(|team| teams.insert(team))
        });

        for &own in &group {
            let others = group.iter().filter(|other| **other != own).take(NAMED_COPIES);
            let mut alike: Vec<_> = others
                .map(|other| format!("{} {what}", rows[*other].file))
                .collect();
            let more = group.len() - 1 - alike.len();
            alike.extend((more > 0).then(|| format!("and {more} more")));
            if let Ok(graded) = &mut rows[own].result {
                graded.alike.extend(alike);
            }
        }
    }
}
