//! Points, and the formats in which `grade` and `lab` pass them to other programs.

use std::fmt;
use std::io::{self, Write};

use html_escape::encode_double_quoted_attribute;
use raft_play_files::__private::PointScore;
use raft_play_files::save::scalar::neutralised;
use serde::Serialize;
use serde_json::json;

/// Maximum length of a cell in Excel, in characters.
const CELL_MAX: usize = 32_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkOutcome {
    Passed,
    Failed,
    /// The teacher has given a part of the points.
    Partly(PointScore),
    /// A person must decide.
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
    pub(crate) fn earned(&self) -> Option<PointScore> {
        match self.outcome {
            MarkOutcome::Passed => Some(self.points),
            MarkOutcome::Failed => Some(PointScore::default()),
            MarkOutcome::Partly(points) => Some(points),
            MarkOutcome::Unknown | MarkOutcome::Unreadable => None,
        }
    }

    pub fn cell(&self) -> String {
        self.earned()
            .map_or_else(String::new, |points| points.to_string())
    }
}

/// The marks of a solution or a stage.
pub struct MarkSheet {
    pub name: String,
    pub marks: Vec<ItemMark>,
}

#[derive(Clone, Copy, Default, Serialize)]
pub struct PointTotals {
    #[serde(rename = "points")]
    earned: PointScore,
    /// Points about which a person must decide.
    #[serde(rename = "points_open")]
    open: PointScore,
    #[serde(rename = "points_possible")]
    possible: PointScore,
}

impl PointTotals {
    pub const COLUMNS: [&str; 3] = ["points", "points_open", "points_possible"];

    pub fn of<'a>(marks: impl IntoIterator<Item = &'a ItemMark>) -> Self {
        let mut sum = Self::default();
        for mark in marks {
            sum.possible += mark.points;
            match mark.earned() {
                Some(earned) => sum.earned += earned,
                None => sum.open += mark.points,
            }
        }
        sum
    }

    /// Returns the earned part of all points.
    pub(crate) fn share(self) -> f64 {
        self.earned.number() / self.possible.number().max(f64::EPSILON)
    }

    pub(crate) fn is_open(self) -> bool {
        self.open > PointScore::default()
    }

    pub(crate) fn for_student(self) -> String {
        let Self {
            earned,
            open,
            possible,
        } = self;
        let rest = if self.is_open() {
            format!(" Your teacher decides about {open} more.")
        } else {
            String::new()
        };
        format!("{earned} of {possible} points.{rest}")
    }

    pub fn cells(self) -> [String; 3] {
        [self.earned, self.open, self.possible].map(|points| points.to_string())
    }
}

impl fmt::Display for PointTotals {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} of {}", self.earned, self.possible)?;
        if self.is_open() {
            write!(formatter, ", and {} for you to decide", self.open)?;
        }
        Ok(())
    }
}

/// Writes rows as CSV. Excel needs a byte order mark to recognise UTF-8.
pub fn write_table(rows: Vec<Vec<String>>, is_for_excel: bool, out: &mut impl Write) -> io::Result<()> {
    let mut builder = csv::WriterBuilder::new();
    if is_for_excel {
        out.write_all("\u{feff}".as_bytes())?;
        builder.terminator(csv::Terminator::CRLF);
    }
    let mut table = builder.from_writer(out);
    for row in rows {
        let plain = |text: String| neutralised(&text.replace('\t', " "));
        table.write_record(row.into_iter().map(|text| cell(plain(text), is_for_excel)))?;
    }
    table.flush()
}

/// Puts an apostrophe before a text that spreadsheets would execute, or that Excel would change: it
/// turns `3/5` into a date, and `007` into 7.
pub fn cell(text: String, is_for_excel: bool) -> String {
    let is_formula = text.starts_with(['=', '+', '-', '@', '\t', '\r']) && text.parse::<f64>().is_err();
    let is_like_number =
        text.starts_with(|first: char| first.is_ascii_digit()) && !text.contains(char::is_alphabetic);
    let is_changed = is_like_number
        && text
            .parse::<u32>()
            .ok()
            .is_none_or(|number| number.to_string() != text);
    let text = if is_for_excel {
        text.chars().take(CELL_MAX).collect()
    } else {
        text
    };
    if is_formula || is_for_excel && is_changed {
        format!("'{text}")
    } else {
        text
    }
}

/// Writes the `results.json` of an autograder. Unknown marks have no score, and are not "passed".
/// Students see the first `shown` marks at once, and the others when the grades are published.
pub fn write_gradescope(sheets: &[MarkSheet], shown: Option<usize>, out: &mut impl Write) -> io::Result<()> {
    let (marks, shown) = (
        || sheets.iter().flat_map(|sheet| &sheet.marks),
        shown.unwrap_or(usize::MAX),
    );
    let tests = marks().enumerate().map(|(place, mark)| {
        let mut test = match mark.earned() {
            Some(score) => {
                let status = if mark.outcome == MarkOutcome::Passed { "passed" } else { "failed" };
                json!({"name": mark.name, "score": score, "max_score": mark.points, "status": status, "output": mark.output})
            }
            None => json!({"name": format!("Not graded automatically: {}", mark.name), "output": mark.output}),
        };
        test["visibility"] = if place < shown { "visible" } else { "after_published" }.into();
        test
    });
    let later = if marks().count() > shown {
        " The points for your answers come later."
    } else {
        ""
    };
    let output = match marks().find(|mark| mark.outcome == MarkOutcome::Unreadable) {
        Some(mark) => format!(
            "No solution could be graded. Please hand in again. {}",
            mark.output
        ),
        None => PointTotals::of(marks().take(shown)).for_student() + later,
    };
    let results = json!({"score": PointTotals::of(marks()).earned, "output": output, "output_format": "text", "test_name_format": "text", "test_output_format": "text", "tests": tests.collect::<Vec<_>>()});
    writeln!(out, "{results}")
}

/// Writes a report in the XML of `JUnit`, with a suite for each sheet. Unknown marks are skipped tests.
pub fn write_junit(sheets: &[MarkSheet], out: &mut impl Write) -> io::Result<()> {
    let xml = |text: &str| {
        encode_double_quoted_attribute(&neutralised(text).replace(['\u{fffe}', '\u{ffff}'], ""))
            .replace('\n', "&#10;")
    };
    writeln!(out, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>")?;
    for MarkSheet { name, marks } in sheets {
        let count = |outcome| marks.iter().filter(|mark| mark.outcome == outcome).count();
        let errors = count(MarkOutcome::Unreadable);
        let (suite, tests, failures, skipped) = (
            xml(name),
            marks.len(),
            count(MarkOutcome::Failed),
            count(MarkOutcome::Unknown),
        );
        writeln!(
            out,
            r#"  <testsuite name="{suite}" tests="{tests}" failures="{failures}" errors="{errors}" skipped="{skipped}">"#
        )?;
        for mark in marks {
            let text = if mark.output.is_empty() {
                xml(&format!("Not met: {}", mark.name))
            } else {
                xml(&mark.output)
            };
            let result = match mark.outcome {
                MarkOutcome::Passed | MarkOutcome::Partly(_) => String::new(),
                MarkOutcome::Failed => format!(r#"<failure message="{text}">{text}</failure>"#),
                MarkOutcome::Unreadable => format!(r#"<error message="{0}">{0}</error>"#, xml(&mark.output)),
                MarkOutcome::Unknown => format!(r#"<skipped message="{}"/>"#, xml(&mark.output)),
            };
            let points = format!(
                r#"<properties><property name="points" value="{}"/></properties>"#,
                mark.cell()
            );
            writeln!(
                out,
                r#"    <testcase classname="{suite}" name="{}">{points}{result}</testcase>"#,
                xml(&mark.name)
            )?;
        }
        writeln!(out, "  </testsuite>")?;
    }
    writeln!(out, "</testsuites>")
}
