//! Mistakes and remarks about a file, and the sentence that sums up what its audience will miss.

use std::fmt;

use raft_simulator::explain::phrases::format_count;

use crate::save::scalar::neutralised;

/// Something that the author of a file must know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AuthorFinding {
    /// The line, from 1.
    pub line: usize,
    /// False for a remark.
    pub is_mistake: bool,
    /// Names the problem and its remedy.
    pub text: String,
    /// The effect on what the audience sees, if the lecturer must be warned of it.
    pub content_problem: Option<SlideContentProblem>,
}

/// A difference between a lecture and what its audience sees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlideContentProblem {
    /// Something is left out, or appears as its source.
    Unshown,
    /// The audience sees something that the author has hidden.
    Exposed,
    /// A save comes from another folder, or hides something with its name.
    OtherFile,
    /// A terminal shows only the description of a picture.
    Picture,
    /// A slide needs more than one small screen.
    TooLong,
    /// A recorded block has another result than it had.
    Shifted,
    /// A note plays in a lecture, but not for a student.
    Stuck,
}

impl AuthorFinding {
    /// Creates a mistake, which keeps a lecture from being presented.
    pub fn mistake(line: usize, text: impl fmt::Display) -> Self {
        Self {
            line,
            is_mistake: true,
            text: neutralised(&text.to_string()),
            content_problem: None,
        }
    }

    /// Creates a remark, which doesn't keep a lecture from being presented.
    pub fn remark(line: usize, text: impl fmt::Display) -> Self {
        Self {
            is_mistake: false,
            ..Self::mistake(line, text)
        }
    }

    /// Creates a remark on a difference between a lecture and what its audience sees.
    pub fn from_content_problem(problem: SlideContentProblem, line: usize, text: impl fmt::Display) -> Self {
        Self {
            content_problem: Some(problem),
            ..Self::remark(line, text)
        }
    }

    /// Creates a remark on content that is left out, or appears as its source.
    pub(super) fn unshown_content(line: usize, text: impl fmt::Display) -> Self {
        Self::from_content_problem(SlideContentProblem::Unshown, line, text)
    }
}

impl fmt::Display for AuthorFinding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "line {}: {}", self.line, self.text)
    }
}

impl SlideContentProblem {
    const SUMMARY_ORDER: [Self; 7] = [
        Self::Stuck,
        Self::Shifted,
        Self::Exposed,
        Self::Unshown,
        Self::OtherFile,
        Self::TooLong,
        Self::Picture,
    ];

    /// True if the audience misses text, or sees text that it should not.
    pub const fn affects_visible_text(self) -> bool {
        matches!(self, Self::Unshown | Self::Exposed)
    }

    /// Returns one sentence for each kind of problem among the findings, or `None` if there is none.
    ///
    /// Returns e.g. `1 hidden item is shown. 2 items can't be shown.`
    pub fn summarize_findings<'a>(
        findings: &(impl Iterator<Item = &'a AuthorFinding> + Clone),
    ) -> Option<String> {
        let mut sentences = Vec::new();
        for problem in Self::SUMMARY_ORDER {
            let count = findings
                .clone()
                .filter(|finding| finding.content_problem == Some(problem))
                .count();
            if count > 0 {
                sentences.push(problem.format_problem_count(count));
            }
        }

        if sentences.is_empty() {
            return None;
        }
        Some(sentences.join(" "))
    }

    /// Returns e.g. `2 items can't be shown.`
    fn format_problem_count(self, count: usize) -> String {
        let (singular, plural) = match self {
            Self::Unshown => ("item can't be shown", "items can't be shown"),
            Self::Stuck => ("note fails for students", "notes fail for students"),
            Self::Exposed => ("hidden item is shown", "hidden items are shown"),
            Self::OtherFile => (
                "save may not be the one that you mean",
                "saves may not be the ones that you mean",
            ),
            Self::Picture => (
                "picture is only described in a terminal",
                "pictures are only described in a terminal",
            ),
            Self::TooLong => (
                "slide needs more than one screen of 80×24",
                "slides need more than one screen of 80×24",
            ),
            Self::Shifted => (
                "recorded run plays differently now",
                "recorded runs play differently now",
            ),
        };
        format_count(count, singular, plural) + "."
    }
}
