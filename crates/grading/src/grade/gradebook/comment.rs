//! The comment that we write into a gradebook's feedback cell. Square brackets separate it from the
//! teacher's text, so that a later run can replace it.

use std::ops::Range;
use std::sync::LazyLock;

use html_escape::encode_text;
use regex::Regex;

use crate::grade::graded::GradedSolution;
use crate::grade::marks::MarkOutcome;
use crate::grade::to_safe_line;

/// Matches a comment such as `[3 of 4 points. Missed: S2 leads.]`. The groups are the opening
/// bracket, the earned points, the possible points and the closing bracket. Both brackets are
/// optional. Comments are stored in gradebooks, so this format must not change.
static COMMENT_PATTERN: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(\[)?(\d[\d.]*) of (\d[\d.]*) points\.(?:[^\[\]]*(\]))?").expect("a valid pattern")
});

/// A comment that an earlier run wrote into a feedback cell.
pub(super) struct PreviousGradeComment {
    /// Its byte range in the cell. `None` if it has no brackets, so that its end is unclear.
    pub(super) range: Option<Range<usize>>,
    /// The earned points that it states, as a fraction of the possible points.
    pub(super) earned_fraction: f64,
}

impl PreviousGradeComment {
    /// Finds our comment in a feedback cell. Prefers a comment whose range is known.
    pub(super) fn find_in_cell(cell: &str, graded: &GradedSolution) -> Option<Self> {
        Self::find_identical_without_brackets(cell, graded)
            .or_else(|| Self::find_identical_without_brackets(cell, &graded.without_teacher_marks()))
            .or_else(|| Self::find_by_brackets_or_points(cell, graded))
    }

    /// Finds a comment of release 0.1.4, which wrote no brackets. Its range is only known if its
    /// text is exactly what we would write for `graded`.
    fn find_identical_without_brackets(cell: &str, graded: &GradedSolution) -> Option<Self> {
        let comment = format_comment(graded);
        let start = cell.find(&comment)?;
        if cell[..start].ends_with('[') {
            return None;
        }

        Some(Self {
            range: Some(start..start + comment.len()),
            earned_fraction: graded.point_totals().earned_fraction(),
        })
    }

    /// Returns the first comment in brackets. If there is none, returns the first text like
    /// `3 of 4 points.` that has the possible points of this task.
    fn find_by_brackets_or_points(cell: &str, graded: &GradedSolution) -> Option<Self> {
        let [_, _, task_possible_points] = graded.point_totals().to_table_cells();

        let mut first_without_brackets = None;
        for captures in COMMENT_PATTERN.captures_iter(cell) {
            let (Ok(earned), Ok(possible)) = (captures[2].parse::<f64>(), captures[3].parse::<f64>()) else {
                continue;
            };
            let earned_fraction = earned / possible;

            let has_brackets = captures.get(1).is_some() && captures.get(4).is_some();
            if has_brackets {
                let range = Some(captures.get_match().range());
                return Some(Self {
                    range,
                    earned_fraction,
                });
            }
            if first_without_brackets.is_none() && captures[3] == *task_possible_points {
                first_without_brackets = Some(Self {
                    range: None,
                    earned_fraction,
                });
            }
        }
        first_without_brackets
    }
}

/// Returns the feedback cell with our comment. It replaces the previous comment if there is one,
/// and otherwise follows the teacher's text.
pub(super) fn insert_or_replace_comment(
    cell: &str,
    graded: &GradedSolution,
    previous_comment: Option<Range<usize>>,
) -> String {
    // Square brackets inside the comment would hide its end from a later run.
    let text = format_comment(graded).replace('[', "(").replace(']', ")");
    let comment = format!("[{text}]");

    match previous_comment {
        Some(range) => format!("{}{comment}{}", &cell[..range.start], &cell[range.end..]),
        None if cell.is_empty() => comment,
        None => format!("{cell} {comment}"),
    }
}

/// Returns the feedback for the student as HTML, e.g. `3 of 4 points. Missed: S2 leads.` It never
/// reveals the right answer.
fn format_comment(graded: &GradedSolution) -> String {
    let grade = &graded.grade;
    let mut sentences = vec![graded.point_totals().format_for_student()];

    for fault in &grade.faults {
        sentences.push(format!("No points for the goals: {fault}."));
    }
    for missed_goal in grade.goals.iter().filter(|goal| !goal.is_met) {
        sentences.push(format!("Missed: {}.", missed_goal.goal));
    }

    // The marks of the questions follow those of the goals.
    let marks = graded.build_marks();
    let question_marks = &marks[grade.goals.len()..];
    for (index, mark) in question_marks.iter().enumerate() {
        if let Some(teacher_mark) = graded.teacher_marks.get(&index) {
            let sentence = format!(
                "Question {}: {} of {}. {}",
                index + 1,
                teacher_mark.points,
                mark.points,
                teacher_mark.comment
            );
            sentences.push(sentence.trim_end().to_owned());
        } else if mark.outcome == MarkOutcome::Failed {
            sentences.push(format!("Missed: {}", mark.name));
        }
    }

    encode_text(&to_safe_line(&sentences.join(" "))).into_owned()
}
