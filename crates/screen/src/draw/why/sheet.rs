//! The lines of an explanation: its steps, and the rule and the values of the chosen one.

use raft_simulator::playground::{Mark, StoryLine, Weight};
use ratatui::style::{Modifier, Style};

use crate::describe::why::{CauseStep, RowExplanation};
use crate::draw::text::{Pen, width, wrap};
use crate::draw::theme::{Theme, glyph};
use crate::state::explanation::{Because, Cause};
use crate::state::frame::FrameInput;
use crate::state::view::{Overlay, PaneInput};

/// The purpose of a text, which decides its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExplanationTextRole {
    Main,
    Plain,
    /// A command of the user, or the thing that the user has asked about.
    User,
    Rule,
    Aside,
}

impl ExplanationTextRole {
    fn style(self, theme: &Theme) -> Style {
        match self {
            Self::Main => theme.strong,
            Self::Plain => theme.base,
            Self::User => theme.accent.remove_modifier(Modifier::BOLD),
            Self::Rule => theme.base.add_modifier(Modifier::ITALIC),
            Self::Aside => theme.faint,
        }
    }
}

/// A line on the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::draw) struct ExplanationLine {
    /// The line of the Story that a click chooses.
    pub(in crate::draw) step: Option<usize>,
    /// The time before a step, or as many spaces.
    margin: String,
    text: String,
    purpose: ExplanationTextRole,
}

impl ExplanationLine {
    /// Returns the line without styles.
    pub(in crate::draw) fn text(&self) -> String {
        format!("{}{}", self.margin, self.text)
    }

    pub(in crate::draw) fn draw(&self, theme: &Theme, pen: &mut Pen<'_>) {
        let margin = if self.purpose == ExplanationTextRole::Main {
            theme.accent
        } else {
            theme.faint
        };
        pen.write(&self.margin, margin);

        match self.purpose {
            ExplanationTextRole::Aside => pen.write(&self.text, theme.faint),
            purpose => pen.prose(&self.text, purpose.style(theme), theme),
        };
    }
}

/// Wraps a text. `margin` stands before its first line, and the others are indented as far.
pub(super) fn paragraph(
    margin: &str,
    text: &str,
    purpose: ExplanationTextRole,
    columns: u16,
) -> Vec<ExplanationLine> {
    if text.is_empty() {
        return Vec::new();
    }

    let indent = " ".repeat(width(margin).into());
    let margins = [margin].into_iter().chain(std::iter::repeat(&*indent));
    let texts = wrap(text, columns.saturating_sub(width(margin)));
    let line = |(text, margin): (String, &str)| ExplanationLine {
        step: None,
        margin: margin.to_owned(),
        text,
        purpose,
    };
    texts.into_iter().zip(margins).map(line).collect()
}

/// Returns the paragraphs about an event: its rule, its values, and what would have changed it.
pub(super) fn details(line: &StoryLine, indent: &str, columns: u16) -> Vec<Vec<ExplanationLine>> {
    let why = &line.why;
    let rule = format!("{} {}", why.rule, why.section);
    let bullet = format!("{indent}{} ", glyph::DOT);

    let mut paragraphs = vec![paragraph(indent, rule.trim(), ExplanationTextRole::Rule, columns)];
    // The sentence of a violation has all its values.
    let values = if line.mark == Some(Mark::Violation) {
        &[][..]
    } else {
        &why.values
    };
    paragraphs.extend(
        values
            .iter()
            .map(|value| paragraph(&bullet, value, ExplanationTextRole::Aside, columns)),
    );
    paragraphs.push(paragraph(
        indent,
        &why.otherwise,
        ExplanationTextRole::Aside,
        columns,
    ));
    paragraphs
}

/// Joins the first paragraph and as many of the next ones as fit whole.
pub(super) fn fitting(paragraphs: Vec<Vec<ExplanationLine>>, rows: usize) -> Vec<ExplanationLine> {
    let mut lines = Vec::new();
    for paragraph in paragraphs {
        if !lines.is_empty() && lines.len() + paragraph.len() > rows {
            break;
        }
        lines.extend(paragraph);
    }
    lines
}

pub(super) fn sentence(step: &CauseStep) -> String {
    format!("{}.", step.text.trim_end_matches('.'))
}

pub(super) fn verdict(explanation: &RowExplanation, indent: &str, columns: u16) -> Vec<ExplanationLine> {
    paragraph(
        indent,
        explanation.verdict.as_deref().unwrap_or_default(),
        ExplanationTextRole::Main,
        columns,
    )
}

/// Returns up to `rows` lines of a chain. The chosen step is among them, with its rule beneath it.
pub(in crate::draw) fn of_chain(
    input: &PaneInput<'_>,
    explanation: &RowExplanation,
    columns: u16,
    rows: usize,
) -> Vec<ExplanationLine> {
    let digits = input.story[explanation.last_line()].at.to_string().len();
    let mut lines = Vec::new();
    let mut chosen = 0..0;
    let mut below = Vec::new();

    for step in &explanation.steps {
        let told = &input.story[step.line];
        let is_chosen = input.view.explained() == Some(step.line);
        let (sign, purpose) = match told.weight {
            _ if is_chosen => (glyph::HERE, ExplanationTextRole::Main),
            Weight::Act => (' ', ExplanationTextRole::User),
            _ => (' ', ExplanationTextRole::Plain),
        };

        let margin = format!(" {sign}{:>digits$} s ", told.at.to_string());
        let own = paragraph(&margin, &sentence(step), purpose, columns);
        if is_chosen {
            chosen = lines.len()..lines.len() + own.len();
            below = details(told, &" ".repeat(width(&margin).into()), columns);
        }
        lines.extend(own.into_iter().map(|line| ExplanationLine {
            step: Some(step.line),
            ..line
        }));
    }
    lines.extend(verdict(explanation, "  ", columns));

    let below = fitting(below, rows.saturating_sub(lines.len()));
    let is_last = input.view.explained() == Some(explanation.last_line());
    let needed = below.len() + if is_last { lines.len() } else { chosen.end + 1 };
    lines.splice(chosen.end..chosen.end, below);

    let hidden = needed.saturating_sub(rows).min(chosen.start);
    lines.into_iter().skip(hidden).take(rows).collect()
}

/// Returns the lines about a single event, or about a thing in the picture.
pub(in crate::draw) fn of_single(frame: &FrameInput<'_>, columns: u16) -> Vec<ExplanationLine> {
    match &frame.pane_input.view.overlay {
        Some(Overlay::Why(line)) => of_event(&frame.pane_input, *line, columns).concat(),
        Some(Overlay::Because(because)) => of_thing(frame, because, columns).concat(),
        Some(_) | None => Vec::new(),
    }
}

fn of_event(input: &PaneInput<'_>, line: usize, columns: u16) -> Vec<Vec<ExplanationLine>> {
    let Some(told) = input.story.get(line) else {
        return Vec::new();
    };

    let mut paragraphs = vec![paragraph(
        " ",
        &format!("{} s {}", told.at, told.long),
        ExplanationTextRole::Main,
        columns,
    )];
    paragraphs.extend(details(told, " ", columns));
    paragraphs
}

fn of_thing(frame: &FrameInput<'_>, because: &Because, columns: u16) -> Vec<Vec<ExplanationLine>> {
    let plain = |text: &str, purpose| paragraph(" ", text, purpose, columns);
    let mut paragraphs = vec![plain(&because.thing, ExplanationTextRole::User)];

    match &because.cause {
        // The steps of Figure 2 take the place of the values.
        Cause::Line(line) if frame.arrival.is_some() => {
            paragraphs.extend(of_event(&frame.pane_input, *line, columns).into_iter().take(1));
        }
        Cause::Line(line) => paragraphs.extend(of_event(&frame.pane_input, *line, columns)),
        Cause::Untold(text) => {
            paragraphs.extend(text.lines().map(|text| plain(text, ExplanationTextRole::Plain)));
        }
    }

    let steps = frame
        .arrival
        .iter()
        .flat_map(|arrival| arrival.lines(frame.pane_input.story.names()));
    paragraphs.extend(steps.map(|(text, decides)| {
        plain(
            &text,
            if decides {
                ExplanationTextRole::Main
            } else {
                ExplanationTextRole::Plain
            },
        )
    }));
    paragraphs
}
