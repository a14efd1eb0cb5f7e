//! Enters the grades that are beyond doubt, and leaves the others to the teacher.

use std::collections::BTreeMap;

use super::comment::{self, PreviousGradeComment};
use super::{Gradebook, GradebookColumns, MaxGradeSource};
use crate::grade::graded::{GradedSolution, SubmissionGradeRow};
use crate::grade::roster::{AuthorNameMatch, Roster, RosterPerson};
use crate::grade::to_safe_line;

/// What the teacher must know after the grades are entered.
#[derive(Default)]
pub struct GradebookFillReport {
    pub remarks: Vec<String>,
    /// An error message for each submission that has no row in the gradebook, or whose row has no
    /// valid maximum.
    pub errors: Vec<String>,
    /// True if some grade is left to the teacher.
    pub needs_manual_grading: bool,
    entered_grade_count: usize,
}

/// Why a grade is not entered, and left to the teacher.
#[derive(Debug, thiserror::Error)]
enum GradeWithheldReason<'a> {
    #[error("it is a solution of another task, or an edited copy")]
    OtherTask,
    #[error("it has the name of a classmate")]
    ClassmateName,
    #[error("it does not begin as the task does for the name in it, so it may be an edited copy")]
    OtherStart,
    #[error("the name in it is not that of its student")]
    StrangerName,
    #[error("{0} has the same name and the same commands")]
    PossibleCopyOf(&'a str),
    #[error("another submission belongs to the same student, or to a member of the same group")]
    SeveralSubmissions,
    #[error("{0}")]
    Unrepeatable(&'a str),
    #[error("Moodle has locked this grade")]
    Locked,
    #[error("its comment has other points. Delete these from the comment")]
    CommentHasOtherPoints,
}

/// A submission, and the people who get its grade.
struct SubmissionRecipients<'a> {
    row: &'a SubmissionGradeRow,
    people: Vec<&'a RosterPerson>,
}

impl Gradebook {
    /// Fills in the points, scaled to the gradebook's maximum.
    ///
    /// A solution gets no grade until all its answers are marked. With `overwrite`, grades that the
    /// teacher may have entered are replaced too.
    pub fn fill_in_grades(
        &mut self,
        rows: &[SubmissionGradeRow],
        has_marking_table: bool,
        overwrite: bool,
    ) -> GradebookFillReport {
        let mut report = GradebookFillReport::default();
        let submissions = match_rows_to_roster(rows, &self.roster, &mut report);

        // Index the submissions, to detect students with several of them, and copies.
        let mut submission_count_by_row = BTreeMap::<usize, usize>::new();
        let mut submissions_by_author = BTreeMap::<_, Vec<&SubmissionRecipients<'_>>>::new();
        for submission in &submissions {
            for person in &submission.people {
                *submission_count_by_row.entry(person.row).or_default() += 1;
            }
            if let Some(author) = &submission.row.author {
                submissions_by_author.entry(author).or_default().push(submission);
            }
        }

        let mut students_with_open_points = 0;
        for submission in &submissions {
            let SubmissionRecipients { row, people } = submission;
            let graded = match &row.result {
                Ok(graded) => graded,
                Err(error) => {
                    report.leave_to_teacher(error);
                    continue;
                }
            };

            // Withhold the grade if there is any doubt about it.
            let same_author: &[_] = match &row.author {
                Some(author) => &submissions_by_author[author],
                None => &[],
            };
            let has_several_submissions = people
                .iter()
                .any(|person| submission_count_by_row[&person.row] > 1);
            let reason_to_withhold = if has_several_submissions {
                Some(GradeWithheldReason::SeveralSubmissions)
            } else {
                submission.find_reason_to_withhold(graded, same_author)
            };
            if let Some(reason) = reason_to_withhold {
                report.leave_to_teacher(&format!("{}: {reason}{}", row.file, format_points_suffix(row)));
                continue;
            }

            // A gradebook has no place for open points, so they would count as lost.
            if graded.point_totals().has_open_points() {
                students_with_open_points += people.len();
                continue;
            }
            for person in people {
                let cells = &mut self.sheet.rows[person.row];
                self.columns
                    .enter_grade(cells, &row.file, graded, overwrite, &mut report);
            }
        }

        let students_without_submission = self.roster.people.len() - submission_count_by_row.len();
        report.add_summary(
            students_without_submission,
            students_with_open_points,
            has_marking_table,
        );
        report
    }
}

/// Pairs each row with the people who get its grade. Rows that match nobody go into `report`.
fn match_rows_to_roster<'a>(
    rows: &'a [SubmissionGradeRow],
    roster: &'a Roster,
    report: &mut GradebookFillReport,
) -> Vec<SubmissionRecipients<'a>> {
    let mut submissions = Vec::new();
    for row in rows {
        match roster.find_grade_recipients(row.owner.as_ref()) {
            Ok(people) => submissions.push(SubmissionRecipients { row, people }),
            Err(mismatch) => {
                let error = format!(
                    "{}: {mismatch}{}",
                    to_safe_line(&row.file),
                    format_points_suffix(row)
                );
                report.errors.push(error);
            }
        }
    }
    submissions
}

impl GradebookFillReport {
    /// Records that a grade was withheld, and that the teacher must decide it.
    fn leave_to_teacher(&mut self, reason: &str) {
        self.needs_manual_grading = true;
        self.remarks.push(format!(
            "no points yet, you must decide: {}",
            to_safe_line(reason)
        ));
    }

    /// Adds the closing remarks, e.g. `12 of the students got a grade`.
    fn add_summary(
        &mut self,
        students_without_submission: usize,
        students_with_open_points: usize,
        has_marking_table: bool,
    ) {
        self.remarks.push(format!(
            "{} of the students got a grade",
            self.entered_grade_count
        ));

        if students_without_submission > 0 {
            // An unmatched file may belong to one of these students.
            let situation = if self.errors.is_empty() {
                "have handed in nothing"
            } else {
                "have no file that is certainly theirs"
            };
            self.remarks.push(format!(
                "{students_without_submission} of the students {situation}. Their cells stay as they are"
            ));
        }

        if students_with_open_points == 0 {
            return;
        }
        self.needs_manual_grading = true;
        let advice = if has_marking_table {
            ""
        } else {
            ". To do that, add --answers answers.csv"
        };
        self.remarks.push(format!(
            "{students_with_open_points} of the rows get no grade until you have marked their answers{advice}"
        ));
    }
}

impl<'a> SubmissionRecipients<'a> {
    /// Returns why the teacher must look at this submission before it gets a grade, or `None`.
    /// `same_author` has all submissions that contain the same student name.
    fn find_reason_to_withhold(
        &self,
        graded: &'a GradedSolution,
        same_author: &[&Self],
    ) -> Option<GradeWithheldReason<'a>> {
        if graded.is_for_other_task {
            return Some(GradeWithheldReason::OtherTask);
        }
        if graded.has_other_start {
            return Some(GradeWithheldReason::OtherStart);
        }
        match self.row.name_match {
            AuthorNameMatch::Classmate => return Some(GradeWithheldReason::ClassmateName),
            AuthorNameMatch::Stranger => return Some(GradeWithheldReason::StrangerName),
            AuthorNameMatch::Submitter | AuthorNameMatch::Unknown => {}
        }
        if let Some(reason) = self.find_sign_of_copying(graded, same_author) {
            return Some(reason);
        }

        if graded.verdict().is_some() {
            return None;
        }
        graded
            .grade
            .unrepeatable
            .as_deref()
            .map(GradeWithheldReason::Unrepeatable)
    }

    /// Compares this submission with those of other students that contain the same name.
    fn find_sign_of_copying(
        &self,
        graded: &GradedSolution,
        same_author: &[&Self],
    ) -> Option<GradeWithheldReason<'a>> {
        let submitter = self.people[0];
        let owner = self.row.owner.as_ref();
        let is_group_submission = owner.is_some_and(|owner| submitter.find_submitting_group(owner).is_some());

        for other in same_author {
            // Moodle 3 gives each member of a group a copy of the group's file.
            let other_submitter = other.people[0];
            let is_same_person = other_submitter.row == submitter.row;
            let is_teammate = is_group_submission && other_submitter.group == submitter.group;
            if is_same_person || is_teammate {
                continue;
            }

            let name_fits_other_better = other.row.name_match < self.row.name_match;
            if name_fits_other_better {
                return Some(GradeWithheldReason::ClassmateName);
            }
            if other.row.name_match == self.row.name_match
                && let Ok(other_graded) = &other.row.result
                && other_graded.commands_hash == graded.commands_hash
            {
                return Some(GradeWithheldReason::PossibleCopyOf(&other.row.file));
            }
        }
        None
    }
}

impl GradebookColumns {
    /// Writes the grade and its comment into one student's row, or adds to `report` why it can't.
    fn enter_grade(
        &self,
        cells: &mut [String],
        file: &str,
        graded: &GradedSolution,
        overwrite: bool,
        report: &mut GradebookFillReport,
    ) {
        let file = to_safe_line(file);
        let is_locked = self
            .can_be_changed
            .is_some_and(|column| cells[column].trim() == "No");
        if is_locked {
            report.leave_to_teacher(&format!("{file}: {}", GradeWithheldReason::Locked));
            return;
        }

        // Scale the points to the gradebook's maximum, and use its decimal separator.
        let maximum_text = match &self.maximum {
            MaxGradeSource::SameForAll(text) => text,
            MaxGradeSource::InColumn(column) => &cells[*column],
        };
        let Some(maximum) = parse_decimal(maximum_text).filter(|maximum| *maximum > 0.0) else {
            report.errors.push(format!(
                "{file}: the maximum `{}` is not a number of points",
                to_safe_line(maximum_text)
            ));
            return;
        };
        let separator = if maximum_text.contains(',') { "," } else { "." };
        let format_grade = |fraction: f64| format!("{:.2}", maximum * fraction).replace('.', separator);
        let new_grade = format_grade(graded.point_totals().earned_fraction());

        // An existing grade is ours to replace if it agrees with our comment beside it.
        let old_grade = to_safe_line(cells[self.grade].trim());
        let old_value = parse_decimal(&old_grade);
        let previous_comment = self
            .feedback
            .and_then(|column| PreviousGradeComment::find_in_cell(&cells[column], graded));
        let is_old_grade_ours = previous_comment.as_ref().is_some_and(|comment| {
            comment.range.is_some() && old_value == parse_decimal(&format_grade(comment.earned_fraction))
        });
        let has_old_grade = !old_grade.is_empty() && old_grade != "-";
        let changes_grade = has_old_grade && old_value != parse_decimal(&new_grade);
        if changes_grade && !is_old_grade_ours && !overwrite {
            // Without a feedback column, as in Canvas, we can't tell the teacher's grade from an
            // earlier one of ours.
            if self.feedback.is_none() {
                report.needs_manual_grading = true;
            }
            report.remarks.push(format!(
                "kept the grade {old_grade} of {file}. Empty its cell, or add --replace, to get {new_grade}"
            ));
            return;
        }

        // A comment whose end is unclear can't be replaced.
        if previous_comment
            .as_ref()
            .is_some_and(|comment| comment.range.is_none())
        {
            let reason = GradeWithheldReason::CommentHasOtherPoints;
            report.leave_to_teacher(&format!("{file}: {reason} (grade: {new_grade})"));
            return;
        }

        if changes_grade {
            report.remarks.push(format!(
                "changed the grade of {file} from {old_grade} to {new_grade}"
            ));
        }
        cells[self.grade] = new_grade;
        report.entered_grade_count += 1;
        if let Some(column) = self.feedback {
            let previous_range = previous_comment.and_then(|comment| comment.range);
            cells[column] = comment::insert_or_replace_comment(&cells[column], graded, previous_range);
        }
    }
}

/// Parses a finite number with a decimal point or comma, e.g. `7.5` or `7,5`.
fn parse_decimal(text: &str) -> Option<f64> {
    let number: f64 = text.trim().replace(',', ".").parse().ok()?;
    number.is_finite().then_some(number)
}

/// Returns e.g. ` (points: 3 of 4)`, so that the teacher can enter a withheld grade by hand. Empty
/// if the file is not a solution of this task.
fn format_points_suffix(row: &SubmissionGradeRow) -> String {
    match &row.result {
        Ok(graded) if !graded.is_for_other_task => format!(" (points: {})", graded.point_totals()),
        Ok(_) | Err(_) => String::new(),
    }
}
