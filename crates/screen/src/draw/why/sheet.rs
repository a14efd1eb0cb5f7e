//! The lines of an explanation: an event with its rule and its values, or a thing in the picture.

use raft_simulator::playground::{Mark, StoryLine};
use ratatui::style::{Modifier, Style};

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
