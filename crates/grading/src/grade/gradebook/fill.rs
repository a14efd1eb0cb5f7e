//! Enters the grades that are beyond doubt, and leaves the others to the teacher.

use std::collections::BTreeMap;

use super::comment::{self, PreviousGradeComment};
use super::{Gradebook, GradebookColumns, MaxGradeSource};
use crate::grade::graded::{GradedSolution, SubmissionGradeRow};
use crate::grade::line_of;
use crate::grade::roster::{AuthorNameMatch, RosterPerson};

/// What the teacher must know after the grades are entered.
#[derive(Default)]
pub struct GradebookFillReport {
    pub remarks: Vec<String>,
    /// A sentence for each submission that has no place in the gradebook.
    pub lost: Vec<String>,
    /// True if some grade is left to the teacher.
    pub needs_person: bool,
    /// The number of grades that were entered.
    entered: usize,
}

/// Why a cell stays as it was.
#[derive(Debug, thiserror::Error)]
enum GradeWithheldReason<'a> {
    #[error("it is a solution of another task, or an edited copy")]
    OtherTask,
    #[error("it has the name of a classmate")]
    Classmate,
    #[error("it does not begin as the task does for the name in it, so it may be an edited copy")]
    OtherStart,
    #[error("the name in it is not that of its student")]
    Stranger,
    #[error("{0} has the same name and the same commands")]
    Copy(&'a str),
    #[error("another submission belongs to the same student, or to a member of the same group")]
    Second,
    #[error("{0}")]
    Unrepeatable(&'a str),
    #[error("an answer is unclear. --answers lets you mark it")]
    Unclear,
    #[error("Moodle has locked this grade")]
    Locked,
    #[error("its comment has other points. Delete these from the comment")]
    OtherPoints,
}

/// A submission, and the people who get its grade.
struct SubmissionRecipients<'a> {
    row: &'a SubmissionGradeRow,
    people: Vec<&'a RosterPerson>,
}

impl Gradebook {
    /// Fills in the points, scaled to the maximum. With `only_final`, a grade waits for all its marks.
    /// With `replaces`, it also takes the place of a grade that may be the teacher's.
    pub fn fill(
        &mut self,
        rows: &[SubmissionGradeRow],
        only_final: bool,
        replaces: bool,
    ) -> GradebookFillReport {
        let mut report = GradebookFillReport::default();
        let mut claims = Vec::new();
        for row in rows {
            match self.roster.find(row.owner.as_ref()) {
                Ok(people) => claims.push(SubmissionRecipients { row, people }),
                Err(mismatch) => {
                    report
                        .lost
                        .push(format!("{}: {mismatch}{}", line_of(&row.file), worth(row)));
                }
            }
        }

        let mut claims_of_row = BTreeMap::<usize, usize>::new();
        let mut by_author = BTreeMap::<_, Vec<&SubmissionRecipients<'_>>>::new();
        for claim in &claims {
            for person in &claim.people {
                *claims_of_row.entry(person.row).or_default() += 1;
            }
            if let Some(author) = &claim.row.author {
                by_author.entry(author).or_default().push(claim);
            }
        }

        let mut open = 0;
        for claim @ SubmissionRecipients { row, people } in &claims {
            let graded = match &row.result {
                Ok(graded) => graded,
                Err(error) => {
                    report.leave(error);
                    continue;
                }
            };
            let namesakes = row.author.as_ref().map_or(&[][..], |author| &by_author[author]);
            let is_second = people.iter().any(|person| claims_of_row[&person.row] > 1);
            let reason = is_second
                .then_some(GradeWithheldReason::Second)
                .or_else(|| claim.doubt(graded, namesakes));
            match reason {
                Some(GradeWithheldReason::Unclear) if only_final => {}
                Some(reason) => {
                    report.leave(&format!("{}: {reason}{}", row.file, worth(row)));
                    continue;
                }
                None => {}
            }

            if graded.points().is_open() {
                open += people.len();
                if only_final {
                    continue;
                }
            }
            for person in people {
                self.columns.enter(
                    &mut self.sheet.rows[person.row],
                    &row.file,
                    graded,
                    replaces,
                    &mut report,
                );
            }
        }

        report.sum_up(self.roster.people.len() - claims_of_row.len(), open, only_final);
        report
    }
}

impl GradebookFillReport {
    fn leave(&mut self, reason: &str) {
        self.needs_person = true;
        self.remarks
            .push(format!("no points yet, you must decide: {}", line_of(reason)));
    }

    fn sum_up(&mut self, missing: usize, open: usize, only_final: bool) {
        self.remarks
            .push(format!("{} of the students got a grade", self.entered));
        if missing > 0 {
            let what = if self.lost.is_empty() {
                "have handed in nothing"
            } else {
                "have no file that is certainly theirs"
            };
            self.remarks.push(format!(
                "{missing} of the students {what}. Their cells stay as they are"
            ));
        }
        if open > 0 && only_final {
            self.needs_person = true;
            self.remarks.push(format!(
                "{open} of the rows get no grade until you have marked their answers"
            ));
        } else if open > 0 {
            self.remarks.push(format!(
                "{open} of the rows are not final. To mark their open answers, add --answers answers.csv"
            ));
        }
    }
}

impl<'a> SubmissionRecipients<'a> {
    /// `namesakes` are the submissions with the same name in them.
    fn doubt(&self, graded: &'a GradedSolution, namesakes: &[&Self]) -> Option<GradeWithheldReason<'a>> {
        if graded.is_of_other_task {
            return Some(GradeWithheldReason::OtherTask);
        }
        if graded.has_other_start {
            return Some(GradeWithheldReason::OtherStart);
        }
        match self.row.name_match {
            AuthorNameMatch::Classmate => return Some(GradeWithheldReason::Classmate),
            AuthorNameMatch::Stranger => return Some(GradeWithheldReason::Stranger),
            AuthorNameMatch::Own | AuthorNameMatch::Unknown => {}
        }

        // Moodle 3 gives each member of a group a copy of its file.
        let own = self.people[0];
        let is_shared = self
            .row
            .owner
            .as_ref()
            .is_some_and(|owner| own.group_of(owner).is_some());
        let is_partner = |other: &RosterPerson| other.row == own.row || is_shared && other.group == own.group;
        for Self { row, people } in namesakes {
            let is_equal = row
                .result
                .as_ref()
                .is_ok_and(|other| other.commands == graded.commands);
            if is_partner(people[0]) {
                continue;
            }
            if row.name_match < self.row.name_match {
                return Some(GradeWithheldReason::Classmate);
            } else if row.name_match == self.row.name_match && is_equal {
                return Some(GradeWithheldReason::Copy(&row.file));
            }
        }

        let reason = graded
            .grade
            .unrepeatable
            .as_deref()
            .map_or(GradeWithheldReason::Unclear, GradeWithheldReason::Unrepeatable);
        graded.verdict().is_none().then_some(reason)
    }
}

impl GradebookColumns {
    /// Enters a grade into the cells of one student.
    fn enter(
        &self,
        cells: &mut [String],
        file: &str,
        graded: &GradedSolution,
        replaces: bool,
        report: &mut GradebookFillReport,
    ) {
        let file = line_of(file);
        if self.lock.is_some_and(|place| cells[place].trim() == "No") {
            return report.leave(&format!("{file}: {}", GradeWithheldReason::Locked));
        }
        let maximum = match &self.maximum {
            MaxGradeSource::ForAll(maximum) => maximum,
            MaxGradeSource::InColumn(place) => &cells[*place],
        };
        let Some(most) = number(maximum).filter(|most| *most > 0.0) else {
            return report.lost.push(format!(
                "{file}: the maximum `{}` is no number of points",
                line_of(maximum)
            ));
        };
        let sign = if maximum.contains(',') { "," } else { "." };
        let scaled = |share: f64| format!("{:.2}", most * share).replace('.', sign);
        let grade = scaled(graded.points().share());

        // A grade is ours to replace if it has the points of our comment beside it.
        let earlier = self
            .feedback
            .and_then(|place| PreviousGradeComment::find(&cells[place], graded));
        let given = line_of(cells[self.grade].trim());
        let is_ours = earlier
            .as_ref()
            .is_some_and(|own| own.place.is_some() && number(&given) == number(&scaled(own.share)));
        let differs = !["", "-"].contains(&&*given) && number(&given) != number(&grade);
        if differs && !is_ours && !replaces {
            // Without comments, as in Canvas, nothing tells the teacher's grade from an earlier one of ours.
            report.needs_person |= self.feedback.is_none();
            let remark =
                format!("kept the grade {given} of {file}. Empty its cell, or add --replace, to get {grade}");
            return report.remarks.push(remark);
        }
        if earlier.as_ref().is_some_and(|own| own.place.is_none()) {
            return report.leave(&format!(
                "{file}: {} (grade: {grade})",
                GradeWithheldReason::OtherPoints
            ));
        }

        if differs {
            report
                .remarks
                .push(format!("changed the grade of {file} from {given} to {grade}"));
        }
        cells[self.grade] = grade;
        report.entered += 1;
        if let Some(place) = self.feedback {
            cells[place] = comment::entered(&cells[place], graded, earlier.and_then(|own| own.place));
        }
    }
}

fn number(text: &str) -> Option<f64> {
    let number: f64 = text.trim().replace(',', ".").parse().ok()?;
    number.is_finite().then_some(number)
}

/// Tells the teacher the points of a solution that she may want to enter herself.
fn worth(row: &SubmissionGradeRow) -> String {
    let graded = row.result.as_ref().ok().filter(|graded| !graded.is_of_other_task);
    graded
        .map(|graded| format!(" (points: {})", graded.points()))
        .unwrap_or_default()
}
