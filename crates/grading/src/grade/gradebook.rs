//! Reads the grading worksheet of Moodle, or the gradebook of Canvas.

mod comment;
mod fill;

use std::path::Path;

use super::roster::{NormalizedName, Roster, RosterPerson};
use super::spreadsheet::{RowPosition, Spreadsheet, SpreadsheetError, is_blank_row};
use super::students::LearningPlatform;
use super::{GradeError, to_safe_line};

/// The header of the group column in the supported languages. In other languages, group submissions
/// get no grade.
const GROUP_HEADERS: [&str; 6] = ["Group", "Gruppe", "Groupe", "Grupo", "Gruppo", "Groep"];
/// Headers of the columns, other than the name, that identify a student.
const ALIAS_HEADERS: [&str; 5] = [
    "Email address",
    "ID number",
    "Username",
    "SIS User ID",
    "SIS Login ID",
];

/// Why an exported gradebook can't be used.
#[derive(Debug, thiserror::Error)]
pub enum GradebookError {
    #[error(transparent)]
    File(#[from] SpreadsheetError),
    #[error("{position} has {cells} cells, but the header has {expected}. Use the file as it was exported")]
    Ragged {
        position: RowPosition,
        cells: usize,
        expected: usize,
    },
    #[error("name the column for the points with --column. There are: {}", .0.join(", "))]
    UnclearGradeColumn(Vec<String>),
    #[error("the column with the maximum grade is missing. Use the file as it was exported")]
    NoMaximumColumn,
    #[error("it has no column for an assignment. Use the file as it was exported")]
    NoAssignmentColumn,
    #[error("the row `Points Possible` is missing. Export the gradebook again")]
    NoMaximumRow,
    #[error(
        "this is neither a grading worksheet of Moodle nor a gradebook of Canvas. For Moodle in another \
         language, name the column for the points with --column"
    )]
    UnknownFormat,
}

/// A gradebook that was exported from Moodle or Canvas, and the students in it.
pub struct Gradebook {
    pub sheet: Spreadsheet,
    pub roster: Roster,
    columns: GradebookColumns,
}

/// The indices of the columns that grading reads and writes.
struct GradebookColumns {
    grade: usize,
    feedback: Option<usize>,
    /// Moodle's `Grade can be changed`.
    can_be_changed: Option<usize>,
    maximum: MaxGradeSource,
}

/// Where the maximum grade comes from.
enum MaxGradeSource {
    /// Canvas has one value for all students, in the row `Points Possible`.
    SameForAll(String),
    /// Moodle has a value in each student's row.
    InColumn(usize),
}

impl Gradebook {
    /// Reads an exported gradebook. `grade_column_name` selects the column for the points.
    pub fn read(path: &Path, grade_column_name: Option<&str>) -> Result<Self, GradeError> {
        Self::read_moodle_or_canvas(path, grade_column_name).map_err(|source| GradeError::Gradebook {
            path: path.to_owned(),
            source,
        })
    }

    fn read_moodle_or_canvas(path: &Path, grade_column_name: Option<&str>) -> Result<Self, GradebookError> {
        let expected_headers = [
            "Identifier",
            "ID",
            "Section",
            grade_column_name.unwrap_or("Grade"),
        ];
        let mut sheet = Spreadsheet::read(path, &expected_headers)?;
        // Moodle and Canvas only import a file that begins with its header.
        sheet.title_rows.clear();

        let column_count = sheet.rows[0].len();
        for (row, position) in sheet.rows.iter().zip(&sheet.row_positions) {
            if row.len() != column_count && !is_blank_row(row) {
                return Err(GradebookError::Ragged {
                    position: *position,
                    cells: row.len(),
                    expected: column_count,
                });
            }
        }

        // Drop blank rows. An empty file keeps its empty header, because `rows` is never empty.
        if column_count > 0 {
            sheet.rows.retain(|row| !is_blank_row(row));
        }

        if let Some(id_column) = sheet.find_column("ID")
            && let Some(section_column) = sheet.find_column("Section")
        {
            return Self::from_canvas_sheet(sheet, id_column, section_column, grade_column_name);
        }
        // Moodle translates its headers. In other languages, the teacher must name the column.
        if sheet.find_column("Identifier").is_some() || grade_column_name.is_some() {
            return Self::from_moodle_sheet(sheet, grade_column_name);
        }
        Err(GradebookError::UnknownFormat)
    }

    fn from_moodle_sheet(
        sheet: Spreadsheet,
        grade_column_name: Option<&str>,
    ) -> Result<Self, GradebookError> {
        let headers = &sheet.rows[0];
        let all_columns: Vec<usize> = (0..headers.len()).collect();
        let grade_column = find_grade_column(headers, &all_columns, grade_column_name.unwrap_or("Grade"))?;
        let maximum_column = sheet.find_column("Maximum grade").unwrap_or(grade_column + 1);
        if maximum_column == headers.len() {
            return Err(GradebookError::NoMaximumColumn);
        }
        let feedback_column = headers
            .iter()
            .rposition(|header| header.to_lowercase().contains("feedback"));

        let people = match sheet.find_column("Identifier") {
            Some(id_column) => parse_people(&sheet, id_column, sheet.find_column("Full name").as_slice()),
            // In every language, the first column is the ID, and the second is the name.
            None => parse_people(&sheet, 0, &[1]),
        };

        let columns = GradebookColumns {
            grade: grade_column,
            feedback: feedback_column,
            can_be_changed: sheet.find_column("Grade can be changed"),
            maximum: MaxGradeSource::InColumn(maximum_column),
        };
        Ok(Self {
            sheet,
            roster: Roster::new(LearningPlatform::Moodle, people),
            columns,
        })
    }

    fn from_canvas_sheet(
        mut sheet: Spreadsheet,
        id_column: usize,
        section_column: usize,
        grade_column_name: Option<&str>,
    ) -> Result<Self, GradebookError> {
        // The assignments follow the column `Section`.
        let headers = &sheet.rows[0];
        let first_assignment_column = section_column + 1;
        let assignment_columns: Vec<usize> = (first_assignment_column..headers.len())
            .filter(|&column| parse_assignment_name(&headers[column]).is_some())
            .collect();
        let grade_column = find_grade_column(
            headers,
            &assignment_columns,
            grade_column_name.unwrap_or_default(),
        )?;

        let Some(maximum_row) = sheet.rows.iter().find(|row| row[0].trim() == "Points Possible") else {
            return Err(GradebookError::NoMaximumRow);
        };
        let maximum = MaxGradeSource::SameForAll(maximum_row[grade_column].clone());

        // The name takes up the one or two columns before the ID.
        let name_columns: Vec<usize> = (0..id_column).collect();
        let people = parse_people(&sheet, id_column, &name_columns);
        let roster = Roster::new(LearningPlatform::Canvas, people);

        // Keep only our assignment. Importing the others could bring back their old points.
        for row in &mut sheet.rows {
            row.swap(first_assignment_column, grade_column);
            row.truncate(first_assignment_column + 1);
        }

        let columns = GradebookColumns {
            grade: first_assignment_column,
            feedback: None,
            can_be_changed: None,
            maximum,
        };
        Ok(Self {
            sheet,
            roster,
            columns,
        })
    }
}

/// Returns a person for each row whose ID cell ends with a number, e.g. `Participant 17` or `17`.
fn parse_people(sheet: &Spreadsheet, id_column: usize, name_columns: &[usize]) -> Vec<RosterPerson> {
    let group_column = GROUP_HEADERS.iter().find_map(|header| sheet.find_column(header));
    let alias_columns: Vec<usize> = ALIAS_HEADERS
        .iter()
        .filter_map(|header| sheet.find_column(header))
        .collect();

    let mut people = Vec::new();
    for (row, cells) in sheet.rows.iter().enumerate().skip(1) {
        let identifier = cells[id_column].trim();
        let id_prefix = identifier.trim_end_matches(|character: char| character.is_ascii_digit());
        let Ok(id) = identifier[id_prefix.len()..].parse() else {
            continue;
        };

        // A name that only repeats the identifier counts as no name.
        let name_parts: Vec<&str> = name_columns
            .iter()
            .map(|&column| cells[column].trim())
            .filter(|part| *part != identifier)
            .collect();
        // Of an email address, only the part before the `@` is used.
        let aliases = alias_columns
            .iter()
            .filter_map(|&column| cells[column].split('@').next());
        let group = group_column.map_or("", |column| cells[column].trim());

        people.push(RosterPerson {
            row,
            id,
            id_prefix: NormalizedName::new(id_prefix),
            name: name_parts.join(" "),
            aliases: aliases.map(NormalizedName::new).collect(),
            group: group.to_owned(),
        });
    }
    people
}

/// Extracts the name from the header of a Canvas assignment: `Homework 1 (4711)` gives
/// `Homework 1`. Returns `None` for other headers.
fn parse_assignment_name(header: &str) -> Option<&str> {
    let (name, id) = header.trim().strip_suffix(')')?.rsplit_once(" (")?;
    id.parse::<u64>().is_ok().then_some(name)
}

/// Returns the only column among `candidates` that `name` identifies. Tries the full header first,
/// then the name of a Canvas assignment, and then a part of the header.
fn find_grade_column(headers: &[String], candidates: &[usize], name: &str) -> Result<usize, GradebookError> {
    if candidates.is_empty() {
        return Err(GradebookError::NoAssignmentColumn);
    }

    let equals_name = |header: &str| header.trim().to_lowercase() == name.trim().to_lowercase();
    let equals_assignment_name = |header: &str| parse_assignment_name(header).is_some_and(equals_name);
    let contains_name = |header: &str| contains_without_splitting_number(header, name);

    let matchers: [&dyn Fn(&str) -> bool; 3] = [&equals_name, &equals_assignment_name, &contains_name];
    for is_match in matchers {
        let mut matching_columns = candidates.iter().filter(|&&column| is_match(&headers[column]));
        if let (Some(&only_column), None) = (matching_columns.next(), matching_columns.next()) {
            return Ok(only_column);
        }
    }

    let choices = candidates.iter().map(|&column| to_safe_line(&headers[column]));
    Err(GradebookError::UnclearGradeColumn(choices.collect()))
}

/// True if `header` contains `part`, and the match neither starts nor ends inside a number. For
/// example, `HW 10` does not contain `HW 1`.
fn contains_without_splitting_number(header: &str, part: &str) -> bool {
    let splits_number =
        |left: &str, right: &str| left.ends_with(char::is_numeric) && right.starts_with(char::is_numeric);

    header.match_indices(part).any(|(start, _)| {
        let before = &header[..start];
        let after = &header[start + part.len()..];
        !splits_number(before, part) && !splits_number(part, after)
    })
}
