//! Decides whether an output may replace an existing file.
//!
//! Parsing can't tell our files from the user's: a handwritten scene is a valid save, and any
//! drawing is SVG. So each kind of output is recognised by the header that all releases write.
//! [`outputs`](super::folders::outputs) protects the edits in a file that has such a header.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;

use super::SaveError;

/// Number of bytes in which a header is searched. That of a Go program lies behind its code.
const SEARCHED_BYTES_MAX: u64 = 16 << 20;
/// In a header, this matches any text within a line.
const ANY_TEXT: char = '*';
/// In a header, this matches any text, which can have several lines.
const ANY_LINES: char = '…';

/// A kind of file that an option or a typed command writes again when it is repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputKind {
    /// `--save` and `:save`.
    Save,
    /// `:script` in a task.
    Solution,
    /// The commands of a failed run of `fuzz` or `lab`.
    FailureScript,
    /// `run --history`.
    History,
    /// `run --lamport`.
    Diagram,
    /// `run --record`.
    Animation,
    /// `check-history --picture`.
    Counterexample,
    /// The printable page of `check --slides`.
    SlidesPage,
    /// A slide of `check --slides`.
    Slide,
    /// `experiment --svg`.
    Plot,
    /// `experiment --csv`.
    Trials,
    /// `--log-file`.
    Log,
    /// `:save` while a real cluster is shown.
    Recording,
    /// `golab build`.
    GoProgram,
    /// `:save` with the name of a Markdown file.
    Lecture,
    /// `grade --output` and `lab --output`.
    Grades,
}

impl OutputKind {
    /// Checks that writing this output to `path` destroys nothing but an earlier such output.
    ///
    /// # Errors
    ///
    /// If `path` has any other content, or can't be read.
    pub fn check_replaceable(self, path: &Path) -> Result<(), SaveError> {
        // Reading a pipe would block, or take its content away.
        if !path.exists() || is_stream(path) {
            return Ok(());
        }

        let to_error = |source| SaveError::Write {
            path: path.to_owned(),
            source,
        };
        let mut bytes = Vec::new();
        File::open(path)
            .and_then(|file| file.take(SEARCHED_BYTES_MAX).read_to_end(&mut bytes))
            .map_err(to_error)?;

        // Git can change the line endings on Windows.
        let text = String::from_utf8_lossy(&bytes).replace("\r\n", "\n");
        let (noun, headers) = self.noun_and_headers();
        if text.is_empty() || headers.iter().any(|header| begins_with_header(&text, header)) {
            return Ok(());
        }
        Err(to_error(io::Error::other(format!(
            "this file exists, and is not {noun} that raft-play wrote. Choose another name, or move the file"
        ))))
    }

    /// Returns the name of this output in messages, e.g. `a save`.
    pub(super) const fn noun(self) -> &'static str {
        self.noun_and_headers().0
    }

    /// Returns the name of this output in messages, and the ways in which its file can begin.
    const fn noun_and_headers(self) -> (&'static str, &'static [&'static str]) {
        match self {
            Self::Save => ("a save", &["// A save of raft-play: "]),
            Self::Solution => ("a solution", &["// *: raft-play grade "]),
            Self::FailureScript => (
                "the script of a failure",
                &["// …\n(\n    version: *,\n    until: *,\n    after: *,\n    answer: "],
            ),
            // Users and their programs write histories too, so the layout of an operation counts.
            Self::History => (
                "a history",
                &[
                    "(\n    history: *,…\n    operations: [\n        (client: *, at: *, do: ",
                    "(\n    history: *,…\n    operations: [\n    ],\n)\n",
                    "{\n  \"history\": *,…\n  \"operations\": [\n    {\"client\": *, \"at\": *, \"do\": ",
                    "{\n  \"history\": *,…\n  \"operations\": [\n\n  ]\n}\n",
                ],
            ),
            Self::Diagram => (
                "a space-time diagram",
                &["<svg *'Liberation Sans', 'DejaVu Sans', sans-serif\" font-size=\"12\">\n<rect "],
            ),
            Self::Animation => (
                "a recording",
                &[
                    "<svg * height=\"630\">\n<rect *\n<g font-family=\"'DejaVu Sans Mono', *\" font-size=\"15\">\n",
                    "{\"version\": 2, \"width\": 120, \"height\": 35}\n",
                ],
            ),
            Self::Counterexample => (
                "a picture of a history",
                &[
                    "<svg *\n<rect *\n<g font-family=\"'DejaVu Sans Mono', *\" font-size=\"12\" fill=\"#222222\">\n",
                ],
            ),
            Self::SlidesPage => (
                "a page of slides",
                &["<!doctype html>…<!-- Written by raft-play check, which replaces this file. -->"],
            ),
            Self::Slide => (
                "a slide",
                &[
                    "<svg * height=\"504\">\n<rect *\n<g font-family=\"'DejaVu Sans Mono', *\" font-size=\"15\">\n",
                ],
            ),
            Self::Plot => (
                "a plot",
                &["<svg *'Liberation Sans', 'DejaVu Sans', sans-serif\" font-size=\"13\">\n<title>"],
            ),
            Self::Trials => ("a table of trials", &["*,cumulative_percent,reached_limit\n"]),
            Self::Log => ("a log", &["raft-play * begins\n"]),
            Self::Recording => ("a recording", &["(recording:"]),
            // A binary file that contains our hooks.
            Self::GoProgram => ("a server program", &["…\0…RAFT_PLAY_KNOWN"]),
            // Any text is a lecture, so the user must agree before one is replaced.
            Self::Lecture => ("a lecture", &[""]),
            Self::Grades => ("a file of grades", &[]),
        }
    }
}

/// True if `path` is a device or a pipe, which is written to instead of being replaced.
pub fn is_stream(path: &Path) -> bool {
    // If the shell redirects standard output to a file, `/dev/stdout` looks like that file.
    let is_descriptor = ["/dev/stdout", "/dev/stderr", "/dev/fd"]
        .iter()
        .any(|descriptor| path.starts_with(descriptor));
    // The absolute path of `NUL` is `\\.\NUL`.
    let is_windows_device = cfg!(windows)
        && std::path::absolute(path).is_ok_and(|path| path.to_string_lossy().starts_with(r"\\.\"));

    is_descriptor
        || is_windows_device
        || fs::metadata(path).is_ok_and(|metadata| !metadata.is_file() && !metadata.is_dir())
}

/// True if `text` begins like `header`, e.g. `raft-play 0.1.0 begins` like `raft-play * begins`.
fn begins_with_header(text: &str, header: &str) -> bool {
    let mut rest = text;
    let mut previous_wildcard = None;
    for piece in header.split_inclusive([ANY_TEXT, ANY_LINES]) {
        let literal = piece.trim_end_matches([ANY_TEXT, ANY_LINES]);
        let Some((skipped, after_literal)) = rest.split_once(literal) else {
            return false;
        };
        let may_skip = match previous_wildcard {
            Some(ANY_LINES) => true,
            Some(_) => !skipped.contains('\n'),
            None => skipped.is_empty(),
        };
        if !may_skip {
            return false;
        }

        rest = after_literal;
        previous_wildcard = piece.chars().last();
    }
    true
}
