//! The comment beside a grade. Its brackets separate it from the teacher's words, so that a later run can replace it.

use std::ops::Range;
use std::sync::LazyLock;

use html_escape::encode_text;
use regex::Regex;

use crate::grade::graded::GradedSolution;
use crate::grade::line_of;
use crate::grade::marks::MarkOutcome;

/// The points at the beginning of a comment. It is stored in gradebooks, so it must not change.
static POINTS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(\[)?(\d[\d.]*) of (\d[\d.]*) points\.(?:[^\[\]]*(\]))?").expect("a valid pattern")
});

/// The comment of an earlier run.
pub(super) struct PreviousGradeComment {
    /// Its place in the cell. `None` if it has no brackets, and its end is unclear.
    pub(super) place: Option<Range<usize>>,
    /// The part of all points that it gives.
    pub(super) share: f64,
}

impl PreviousGradeComment {
    pub(super) fn find(cell: &str, graded: &GradedSolution) -> Option<Self> {
        // Release 0.1.4 wrote no brackets. Its comment is still known if it is the same as today.
        let is_known = |graded: &GradedSolution| {
            let text = text_of(graded);
            let start = cell.find(&text).filter(|start| !cell[..*start].ends_with('['))?;
            Some(Self {
                place: Some(start..start + text.len()),
                share: graded.points().share(),
            })
        };
        let [_, _, possible] = graded.points().cells();
        let any = POINTS.captures_iter(cell).filter_map(|found| {
            let has_brackets = found.get(1).is_some() && found.get(4).is_some();
            (has_brackets || found[3] == *possible).then_some(Self {
                place: has_brackets.then(|| found.get_match().range()),
                share: found[2].parse::<f64>().ok()? / found[3].parse::<f64>().ok()?,
            })
        });

        let known = is_known(graded).into_iter().chain(is_known(&graded.unmarked()));
        known.chain(any).min_by_key(|earlier| earlier.place.is_none())
    }
}

/// Returns the cell with the comment in place of the earlier one, or else after the teacher's words.
pub(super) fn entered(cell: &str, graded: &GradedSolution, earlier: Option<Range<usize>>) -> String {
    let comment = format!("[{}]", text_of(graded).replace('[', "(").replace(']', ")"));
    match earlier {
        Some(place) => format!("{}{comment}{}", &cell[..place.start], &cell[place.end..]),
        None if cell.is_empty() => comment,
        None => format!("{cell} {comment}"),
    }
}

/// Tells the student the points and what was missed, in HTML. It never names the right answer.
fn text_of(graded: &GradedSolution) -> String {
    let grade = &graded.grade;
    let mut parts = vec![graded.points().for_student()];
    parts.extend(
        grade
            .faults
            .iter()
            .map(|fault| format!("No points for the goals: {fault}.")),
    );

    let missed = grade.goals.iter().filter(|goal| !goal.is_met);
    parts.extend(missed.map(|goal| format!("Missed: {}.", goal.goal)));

    for (place, mark) in graded.marks()[grade.goals.len()..].iter().enumerate() {
        if let Some(marked) = graded.marked.get(&place) {
            let text = format!(
                "Question {}: {} of {}. {}",
                place + 1,
                marked.points,
                mark.points,
                marked.comment
            );
            parts.push(text.trim_end().to_owned());
        } else if mark.outcome == MarkOutcome::Failed {
            parts.push(format!("Missed: {}", mark.name));
        }
    }
    encode_text(&line_of(&parts.join(" "))).into_owned()
}
