//! Lays out the text of an explanation: an event with its rule and its values, or an object in the
//! picture.

use raft_simulator::playground::{Mark, Why};
use ratatui::style::{Modifier, Style};

use crate::draw::text::{Pen, width, wrap};
use crate::draw::theme::{Theme, glyph};
use crate::state::explanation::{Because, Cause};
use crate::state::frame::FrameInput;
use crate::state::view::Overlay;

/// The purpose of a text, which decides its style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ExplanationTextRole {
    Main,
    Plain,
    /// A command of the user, or the object that the user has asked about.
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

/// One screen line of an explanation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::draw) struct ExplanationLine {
    /// The index of the Story line that a click on this line selects.
    pub(in crate::draw) click_target: Option<usize>,
    /// The time before a step, or as many spaces.
    margin: String,
    text: String,
    role: ExplanationTextRole,
}

impl ExplanationLine {
    /// Returns the margin and the text, without styles.
    pub(in crate::draw) fn to_plain_text(&self) -> String {
        format!("{}{}", self.margin, self.text)
    }

    /// Draws the margin and the text in the styles of the line's role.
    pub(in crate::draw) fn draw(&self, theme: &Theme, pen: &mut Pen<'_>) {
        let margin_style = if self.role == ExplanationTextRole::Main {
            theme.accent
        } else {
            theme.faint
        };
        pen.write(&self.margin, margin_style);

        // `prose` highlights the names of servers and the terms, but an aside stays faint.
        if self.role == ExplanationTextRole::Aside {
            pen.write(&self.text, theme.faint);
        } else {
            pen.prose(&self.text, self.role.style(theme), theme);
        }
    }
}

/// Wraps a text to `columns`. `margin` precedes the first line, and the other lines are indented by
/// its width. An empty text has no lines.
pub(super) fn wrap_paragraph(
    margin: &str,
    text: &str,
    role: ExplanationTextRole,
    columns: u16,
) -> Vec<ExplanationLine> {
    if text.is_empty() {
        return Vec::new();
    }

    let indent = " ".repeat(width(margin).into());
    let text_width = columns.saturating_sub(width(margin));

    let mut lines = Vec::new();
    for line_text in wrap(text, text_width) {
        let line_margin = if lines.is_empty() { margin } else { &indent };
        lines.push(ExplanationLine {
            click_target: None,
            margin: line_margin.to_owned(),
            text: line_text,
            role,
        });
    }
    lines
}

/// Returns the paragraphs about an event: its rule, each of its values, and what would have changed
/// it. The rule is always the first paragraph, even if it has no lines.
pub(super) fn lay_out_rule_and_values(why: &Why, indent: &str, columns: u16) -> Vec<Vec<ExplanationLine>> {
    let rule = format!("{} {}", why.rule, why.section);
    let mut paragraphs = vec![wrap_paragraph(
        indent,
        rule.trim(),
        ExplanationTextRole::Rule,
        columns,
    )];

    let bullet = format!("{indent}{} ", glyph::DOT);
    for value in &why.values {
        paragraphs.push(wrap_paragraph(
            &bullet,
            value,
            ExplanationTextRole::Aside,
            columns,
        ));
    }

    paragraphs.push(wrap_paragraph(
        indent,
        &why.otherwise,
        ExplanationTextRole::Aside,
        columns,
    ));
    paragraphs
}

/// Returns the lines that explain a single event, or an object in the picture. They are empty if
/// the user has asked about neither.
pub(in crate::draw) fn lay_out_single_explanation(
    frame: &FrameInput<'_>,
    columns: u16,
) -> Vec<ExplanationLine> {
    match &frame.view.overlay {
        Some(Overlay::Why(why)) => lay_out_event_explanation(frame, why.line, None, columns).concat(),
        Some(Overlay::Because(because)) => lay_out_object_explanation(frame, because, columns).concat(),
        Some(_) | None => Vec::new(),
    }
}

/// Returns the paragraphs that explain a Story line: a headline with its time, and its details.
/// `present_state` replaces the headline and the values.
fn lay_out_event_explanation(
    input: &FrameInput<'_>,
    line_index: usize,
    present_state: Option<&str>,
    columns: u16,
) -> Vec<Vec<ExplanationLine>> {
    let Some(event) = input.story.get(line_index) else {
        return Vec::new();
    };

    let headline = present_state.map_or_else(|| format!("{} s {}", event.at, event.long), str::to_owned);
    let mut paragraphs = vec![wrap_paragraph(" ", &headline, ExplanationTextRole::Main, columns)];

    // The sentence of a violation already contains all its values.
    let mut why = event.why.clone();
    if event.mark == Some(Mark::Violation) || present_state.is_some() {
        why.values.clear();
    }
    paragraphs.extend(lay_out_rule_and_values(&why, " ", columns));
    paragraphs
}

/// Returns the paragraphs that explain an object in the picture: its description and its cause. For
/// a message, they can end with the steps of Figure 2 that its arrival would trigger.
fn lay_out_object_explanation(
    frame: &FrameInput<'_>,
    because: &Because,
    columns: u16,
) -> Vec<Vec<ExplanationLine>> {
    let mut paragraphs = vec![wrap_paragraph(
        " ",
        &because.thing,
        ExplanationTextRole::User,
        columns,
    )];

    match &because.cause {
        Cause::Line(line_index) => {
            let state = because.present_state.as_deref();
            let mut event_paragraphs = lay_out_event_explanation(frame, *line_index, state, columns);

            // The steps of Figure 2 take the place of the details, so only the headline stays.
            if frame.view.arrival_preview().is_some() {
                event_paragraphs.truncate(1);
            }
            paragraphs.extend(event_paragraphs);
        }
        Cause::Untold(reason) => {
            for text in reason.lines() {
                paragraphs.push(wrap_paragraph(" ", text, ExplanationTextRole::Plain, columns));
            }
        }
    }

    if let Some(arrival) = frame.view.arrival_preview() {
        for (text, is_deciding_step) in arrival.format_lines(frame.story.names()) {
            let role = if is_deciding_step {
                ExplanationTextRole::Main
            } else {
                ExplanationTextRole::Plain
            };
            paragraphs.push(wrap_paragraph(" ", &text, role, columns));
        }
    }
    paragraphs
}
