//! Reads the grading worksheet of Moodle, or the gradebook of Canvas.

mod comment;
mod fill;

use std::path::Path;

use super::GradeError;
use super::line_of;
use super::roster::{NormalizedName, Roster, RosterPerson};
use super::spreadsheet::{Spreadsheet, SpreadsheetError, is_blank};
use super::students::LearningPlatform;

/// The head of the column with the group, in some languages. In others, no group gets a grade.
const GROUP: [&str; 6] = ["Group", "Gruppe", "Groupe", "Grupo", "Gruppo", "Groep"];
/// Columns that identify a student as well as the name does.
const ALIASES: [&str; 5] = [
    "Email address",
    "ID number",
    "Username",
    "SIS User ID",
    "SIS Login ID",
];

#[derive(Debug, thiserror::Error)]
pub enum GradebookError {
    #[error(transparent)]
    File(#[from] SpreadsheetError),
    #[error("row {row} has {cells} cells, but the first has {expected}. Use the file as it was exported")]
    Ragged {
        row: usize,
        cells: usize,
        expected: usize,
    },
    #[error("name the column for the points with --column. There are: {}", .0.join(", "))]
    Column(Vec<String>),
    #[error("the column with the maximum grade is missing. Use the file as it was exported")]
    NoMaximumColumn,
    #[error("the row `Points Possible` is missing. Export the gradebook again")]
    NoMaximumRow,
    #[error(
        "this is neither a grading worksheet of Moodle nor a gradebook of Canvas. For Moodle in another \
         language, name the column for the points with --column"
    )]
    Unknown,
}

pub struct Gradebook {
    pub sheet: Spreadsheet,
    pub roster: Roster,
    columns: GradebookColumns,
}

/// The positions of what matters in a row.
struct GradebookColumns {
    grade: usize,
    feedback: Option<usize>,
    lock: Option<usize>,
    maximum: MaxGradeSource,
}

/// Canvas has the maximum in a row of its own, and Moodle beside each grade.
enum MaxGradeSource {
    ForAll(String),
    InColumn(usize),
}

impl Gradebook {
    /// `name` is that of the column for the points.
    pub fn read(path: &Path, name: Option<&str>) -> Result<Self, GradeError> {
        Self::parse(path, name).map_err(|source| GradeError::Gradebook {
            path: path.to_owned(),
            source,
        })
    }

    fn parse(path: &Path, name: Option<&str>) -> Result<Self, GradebookError> {
        let mut sheet = Spreadsheet::read(path)?;
        let expected = sheet.rows[0].len();
        sheet.rows.retain(|row| expected == 0 || !is_blank(row));
        if let Some(place) = sheet.rows.iter().position(|row| row.len() != expected) {
            return Err(GradebookError::Ragged {
                row: place + 1,
                cells: sheet.rows[place].len(),
                expected,
            });
        }

        match (sheet.column("ID"), sheet.column("Section")) {
            (Some(id), Some(section)) => Self::of_canvas(sheet, id, section, name),
            _ if sheet.column("Identifier").is_some() || name.is_some() => Self::of_moodle(sheet, name),
            _ => Err(GradebookError::Unknown),
        }
    }

    fn of_moodle(sheet: Spreadsheet, name: Option<&str>) -> Result<Self, GradebookError> {
        let head = &sheet.rows[0];
        let grade = column(
            head,
            &(0..head.len()).collect::<Vec<_>>(),
            name.unwrap_or("Grade"),
        )?;
        let maximum = sheet.column("Maximum grade").unwrap_or(grade + 1);
        if maximum == head.len() {
            return Err(GradebookError::NoMaximumColumn);
        }

        // In each language, the number comes first, and the name after it.
        let people = match sheet.column("Identifier") {
            Some(id) => people(&sheet, id, sheet.column("Full name").as_slice()),
            None => people(&sheet, 0, &[1]),
        };
        let columns = GradebookColumns {
            grade,
            feedback: head
                .iter()
                .rposition(|own| own.to_lowercase().contains("feedback")),
            lock: sheet.column("Grade can be changed"),
            maximum: MaxGradeSource::InColumn(maximum),
        };
        Ok(Self {
            sheet,
            roster: Roster::new(LearningPlatform::Moodle, people),
            columns,
        })
    }

    fn of_canvas(
        mut sheet: Spreadsheet,
        id: usize,
        section: usize,
        name: Option<&str>,
    ) -> Result<Self, GradebookError> {
        let head = &sheet.rows[0];
        let is_assignment = |place: &usize| assignment_of(&head[*place]).is_some();
        let assignments: Vec<usize> = (section + 1..head.len()).filter(is_assignment).collect();
        let grade = column(head, &assignments, name.unwrap_or_default())?;
        let possible = sheet.rows.iter().find(|row| row[0].trim() == "Points Possible");
        let maximum = MaxGradeSource::ForAll(possible.ok_or(GradebookError::NoMaximumRow)?[grade].clone());

        // The name has one or two columns before the number.
        let roster = Roster::new(
            LearningPlatform::Canvas,
            people(&sheet, id, &(0..id).collect::<Vec<_>>()),
        );

        // With the other assignments, the import could bring back their old points.
        for row in &mut sheet.rows {
            row.swap(section + 1, grade);
            row.truncate(section + 2);
        }
        let columns = GradebookColumns {
            grade: section + 1,
            feedback: None,
            lock: None,
            maximum,
        };
        Ok(Self {
            sheet,
            roster,
            columns,
        })
    }
}

/// Returns a person for each row with a number in the column `id`.
fn people(sheet: &Spreadsheet, id: usize, names: &[usize]) -> Vec<RosterPerson> {
    let group = GROUP.iter().find_map(|name| sheet.column(name));
    let aliases: Vec<usize> = ALIASES.iter().filter_map(|name| sheet.column(name)).collect();

    let person = |(row, cells): (usize, &Vec<String>)| {
        let identifier = cells[id].trim();
        let title = identifier.trim_end_matches(|sign: char| sign.is_ascii_digit());
        let name: Vec<&str> = names
            .iter()
            .map(|place| cells[*place].trim())
            .filter(|name| *name != identifier)
            .collect();
        let aliases = aliases.iter().map(|place| cells[*place].as_str());
        let aliases = aliases.filter_map(|alias| alias.split('@').next());
        Some(RosterPerson {
            row,
            id: identifier[title.len()..].parse().ok()?,
            title: NormalizedName::of(title),
            name: name.join(" "),
            aliases: aliases.map(NormalizedName::of).collect(),
            group: group
                .map(|place| cells[place].trim().to_owned())
                .unwrap_or_default(),
        })
    };
    sheet.rows.iter().enumerate().skip(1).filter_map(person).collect()
}

/// Returns the name of an assignment in Canvas, without the number that follows it.
fn assignment_of(head: &str) -> Option<&str> {
    let (name, id) = head.strip_suffix(')')?.rsplit_once(" (")?;
    id.parse::<u64>().is_ok().then_some(name)
}

/// Returns the one column that has a name, or else a part of it.
fn column(head: &[String], among: &[usize], name: &str) -> Result<usize, GradebookError> {
    let only = |fits: &dyn Fn(&str) -> bool| {
        let mut fitting = among.iter().copied().filter(|place| fits(&head[*place]));
        fitting.next().filter(|_| fitting.next().is_none())
    };
    let is_name = |own: &str| own.trim().to_lowercase() == name.trim().to_lowercase();
    only(&is_name)
        .or_else(|| only(&|own| assignment_of(own).is_some_and(is_name)))
        .or_else(|| only(&|own| has_part(own, name)))
        .ok_or_else(|| GradebookError::Column(among.iter().map(|place| line_of(&head[*place])).collect()))
}

/// True if a title contains a part, without cutting a number in two: `HW 1` is no part of `HW 10`.
fn has_part(title: &str, part: &str) -> bool {
    let joins =
        |left: &str, right: &str| left.ends_with(char::is_numeric) && right.starts_with(char::is_numeric);
    let mut places = title.match_indices(part);
    places.any(|(at, _)| !joins(&title[..at], part) && !joins(part, &title[at + part.len()..]))
}
