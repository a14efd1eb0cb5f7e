//! Points, and the formats in which `grade` and `lab` pass them to other programs.

use std::fmt;
use std::io::{self, Write};

use html_escape::encode_double_quoted_attribute;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::teaching::homework::score::PointScore;
use serde::Serialize;
use serde_json::json;

/// Maximum length of a cell in Excel, in characters.
const CELL_MAX: usize = 32_000;

/// Whether a goal, a question or a test earned its points.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkOutcome {
    Passed,
    Failed,
    /// The teacher has given a part of the points.
    Partly(PointScore),
    /// The teacher must decide.
    Unknown,
    /// The file can't be read.
    Unreadable,
}

/// The result of a goal, a question or a test.
pub struct ItemMark {
    pub name: String,
    /// Points for passing.
    pub points: PointScore,
    pub outcome: MarkOutcome,
    /// An explanation for the student.
    pub output: String,
}

impl ItemMark {
    /// Returns the points that were earned, if that is known.
    pub(crate) fn earned_points(&self) -> Option<PointScore> {
        match self.outcome {
            MarkOutcome::Passed => Some(self.points),
            MarkOutcome::Failed => Some(PointScore::default()),
            MarkOutcome::Partly(points) => Some(points),
            MarkOutcome::Unknown | MarkOutcome::Unreadable => None,
        }
    }

    /// Returns the earned points as text, or an empty string if they are not known.
    pub fn format_earned_points(&self) -> String {
        match self.earned_points() {
            Some(points) => points.to_string(),
            None => String::new(),
        }
    }
}

/// The marks of a solution or a stage.
pub struct MarkSheet {
    pub name: String,
    pub marks: Vec<ItemMark>,
}

/// The sum of several marks.
#[derive(Clone, Copy, Default, Serialize)]
pub struct PointTotals {
    #[serde(rename = "points")]
    earned: PointScore,
    /// Points that the teacher must still award or deny.
    #[serde(rename = "points_open")]
    open: PointScore,
    #[serde(rename = "points_possible")]
    possible: PointScore,
}

impl PointTotals {
    pub const COLUMNS: [&str; 3] = ["points", "points_open", "points_possible"];

    /// Adds up the points of `marks`.
    pub fn from_marks<'a>(marks: impl IntoIterator<Item = &'a ItemMark>) -> Self {
        let mut totals = Self::default();
        for mark in marks {
            totals.possible += mark.points;
            match mark.earned_points() {
                Some(earned) => totals.earned += earned,
                None => totals.open += mark.points,
            }
        }
        totals
    }

    /// Returns the earned points divided by the possible points, or 0 if none are possible.
    pub(crate) fn earned_fraction(self) -> f64 {
        self.earned.to_f64() / self.possible.to_f64().max(f64::EPSILON)
    }

    pub(crate) fn has_open_points(self) -> bool {
        self.open > PointScore::default()
    }

    /// Returns e.g. `3 of 5 points. Your teacher decides about 1 more.`
    pub(crate) fn format_for_student(self) -> String {
        let Self {
            earned,
            open,
            possible,
        } = self;
        let open_points_note = if self.has_open_points() {
            format!(" Your teacher decides about {open} more.")
        } else {
            String::new()
        };
        format!("{earned} of {possible} points.{open_points_note}")
    }

    /// Returns the table cells for [`Self::COLUMNS`].
    pub fn to_table_cells(self) -> [String; 3] {
        [self.earned, self.open, self.possible].map(|points| points.to_string())
    }
}

/// Formats the totals for the teacher, e.g. `3 of 5, and 1 for you to decide`.
impl fmt::Display for PointTotals {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} of {}", self.earned, self.possible)?;
        if self.has_open_points() {
            write!(formatter, ", and {} for you to decide", self.open)?;
        }
        Ok(())
    }
}

/// Writes rows as CSV. Excel needs a byte order mark to recognise UTF-8.
pub fn write_csv(rows: Vec<Vec<String>>, is_for_excel: bool, out: &mut impl Write) -> io::Result<()> {
    let mut builder = csv::WriterBuilder::new();
    if is_for_excel {
        out.write_all("\u{feff}".as_bytes())?;
        builder.terminator(csv::Terminator::CRLF);
    }

    let mut writer = builder.from_writer(out);
    for row in rows {
        let cells = row.into_iter().map(|text| {
            let printable_text = neutralised(&text.replace('\t', " "));
            escape_spreadsheet_cell(printable_text, is_for_excel)
        });
        writer.write_record(cells)?;
    }
    writer.flush()
}

/// Prefixes an apostrophe to a text that a spreadsheet would run as a formula, or that Excel would
/// convert. For Excel, also truncates the text to `CELL_MAX`.
pub fn escape_spreadsheet_cell(mut text: String, is_for_excel: bool) -> String {
    let is_number = text.parse::<f64>().is_ok();
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']) && !is_number;
    let needs_apostrophe = is_formula || (is_for_excel && is_converted_by_excel(&text));

    if is_for_excel {
        text = text.chars().take(CELL_MAX).collect();
    }
    if needs_apostrophe {
        text.insert(0, '\'');
    }
    text
}

/// True if Excel may change this text. For example, it turns `3/5` into a date, and `007` into 7.
fn is_converted_by_excel(text: &str) -> bool {
    let starts_with_digit = text.starts_with(|first: char| first.is_ascii_digit());
    let looks_numeric = starts_with_digit && !text.contains(char::is_alphabetic);
    let is_plain_integer = text.parse::<u32>().is_ok_and(|number| number.to_string() == text);
    looks_numeric && !is_plain_integer
}

/// Writes the `results.json` of a Gradescope autograder.
///
/// Students see the first `visible_count` marks at once, and the others when the grades are
/// published. `None` shows all marks at once.
pub fn write_gradescope(
    sheets: &[MarkSheet],
    visible_count: Option<usize>,
    out: &mut impl Write,
) -> io::Result<()> {
    let marks: Vec<&ItemMark> = sheets.iter().flat_map(|sheet| &sheet.marks).collect();
    let visible_count = visible_count.unwrap_or(usize::MAX);

    let mut tests = Vec::new();
    for (index, mark) in marks.iter().enumerate() {
        tests.push(build_gradescope_test(mark, index < visible_count));
    }

    let results = json!({
        "score": PointTotals::from_marks(marks.iter().copied()).earned,
        "output": format_gradescope_summary(&marks, visible_count),
        "output_format": "text",
        "test_name_format": "text",
        "test_output_format": "text",
        "tests": tests,
    });
    writeln!(out, "{results}")
}

/// Converts a mark to an element of Gradescope's `tests`. An undecided mark gets neither a score
/// nor a status.
fn build_gradescope_test(mark: &ItemMark, is_visible: bool) -> serde_json::Value {
    let mut test = match mark.earned_points() {
        Some(score) => {
            let status = if mark.outcome == MarkOutcome::Passed {
                "passed"
            } else {
                "failed"
            };
            json!({
                "name": mark.name,
                "score": score,
                "max_score": mark.points,
                "status": status,
                "output": mark.output,
            })
        }
        None => json!({
            "name": format!("Not graded automatically: {}", mark.name),
            "output": mark.output,
        }),
    };

    let visibility = if is_visible { "visible" } else { "after_published" };
    test["visibility"] = visibility.into();
    test
}

/// Returns the text above the tests, e.g. `2 of 3 points. The points for your answers come later.`
/// It counts only the visible marks.
fn format_gradescope_summary(marks: &[&ItemMark], visible_count: usize) -> String {
    if let Some(unreadable) = marks.iter().find(|mark| mark.outcome == MarkOutcome::Unreadable) {
        return format!(
            "No solution could be graded. Please hand in again. {}",
            unreadable.output
        );
    }

    let visible_marks = marks.iter().copied().take(visible_count);
    let mut summary = PointTotals::from_marks(visible_marks).format_for_student();
    if marks.len() > visible_count {
        summary.push_str(" The points for your answers come later.");
    }
    summary
}

/// Writes a `JUnit` XML report with a test suite for each sheet. Undecided marks are skipped tests.
pub fn write_junit(sheets: &[MarkSheet], out: &mut impl Write) -> io::Result<()> {
    writeln!(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>")?;
    for sheet in sheets {
        write_junit_suite(sheet, out)?;
    }
    writeln!(out, "</testsuites>")
}

fn write_junit_suite(sheet: &MarkSheet, out: &mut impl Write) -> io::Result<()> {
    let count_outcome = |outcome| sheet.marks.iter().filter(|mark| mark.outcome == outcome).count();
    let suite = escape_xml(&sheet.name);
    let tests = sheet.marks.len();
    let failures = count_outcome(MarkOutcome::Failed);
    let errors = count_outcome(MarkOutcome::Unreadable);
    let skipped = count_outcome(MarkOutcome::Unknown);
    writeln!(
        out,
        r#"  <testsuite name="{suite}" tests="{tests}" failures="{failures}" errors="{errors}" skipped="{skipped}">"#
    )?;

    for mark in &sheet.marks {
        let name = escape_xml(&mark.name);
        let points = format!(
            r#"<properties><property name="points" value="{}"/></properties>"#,
            mark.format_earned_points()
        );
        let outcome = format_junit_outcome(mark);
        writeln!(
            out,
            r#"    <testcase classname="{suite}" name="{name}">{points}{outcome}</testcase>"#
        )?;
    }
    writeln!(out, "  </testsuite>")
}

/// Returns the `<failure>`, `<error>` or `<skipped>` element of a test case. Empty if it passed, at
/// least in part.
fn format_junit_outcome(mark: &ItemMark) -> String {
    match mark.outcome {
        MarkOutcome::Passed | MarkOutcome::Partly(_) => String::new(),
        MarkOutcome::Failed => {
            let message = if mark.output.is_empty() {
                escape_xml(&format!("Not met: {}", mark.name))
            } else {
                escape_xml(&mark.output)
            };
            format!(r#"<failure message="{message}">{message}</failure>"#)
        }
        MarkOutcome::Unreadable => format!(r#"<error message="{0}">{0}</error>"#, escape_xml(&mark.output)),
        MarkOutcome::Unknown => format!(r#"<skipped message="{}"/>"#, escape_xml(&mark.output)),
    }
}

/// Escapes text for an XML attribute or element, and gets rid of characters that XML forbids.
fn escape_xml(text: &str) -> String {
    let valid_text = neutralised(text).replace(['\u{fffe}', '\u{ffff}'], "");
    encode_double_quoted_attribute(&valid_text).replace('\n', "&#10;")
}
