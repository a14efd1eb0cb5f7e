//! A slide: one title and one text, above the cluster, beside it or alone.
//!
//! The status line, the timeline and the key bar appear only when the user touches the cluster. Their rows
//! are kept free, so that nothing moves then.

mod lines;
mod plan;
mod typeset;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use self::lines::{Role, Row};
pub(crate) use self::plan::Plan;
use super::header;
use super::text::{Pen, width};
use super::theme::{Theme, glyph};
use crate::state::frame::Frame;
use crate::state::slide::ShownSlide;

/// Draws the title and the text.
pub(super) fn draw(slide: &ShownSlide, plan: &Plan, theme: &Theme, buffer: &mut Buffer) {
    let centred = |columns: u16, area: Rect| {
        if plan.is_centred {
            area.width.saturating_sub(columns) / 2
        } else {
            0
        }
    };

    for (row, line) in (0..).zip(&plan.title) {
        Pen::new(buffer, plan.title_area, row)
            .skip(centred(width(line), plan.title_area))
            .write(line, theme.accent);
    }
    if !plan.title.is_empty() && !plan.is_centred && !slide.is_picture {
        let number = number_of(slide, plan);
        Pen::new(buffer, plan.title_area, 0)
            .align_right(width(&number))
            .write(&number, theme.faint);
    }

    for (place, row) in (0..).zip(plan.screenful(slide.screenful)) {
        let mut pen = Pen::new(buffer, plan.text_area, place);
        write(row, pen.skip(centred(row.width(), plan.text_area)), theme);
    }
}

/// Draws the line below the title, and the last row. They take the place of the instruments.
pub(super) fn draw_edges(
    frame: &Frame<'_>,
    slide: &ShownSlide,
    plan: &Plan,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    if let Some(columns) = plan.title.iter().map(|line| width(line)).max() {
        let rule = plan.rule();
        let mut pen = Pen::new(buffer, rule, 0);
        if plan.is_centred {
            pen.skip(rule.width.saturating_sub(columns) / 2);
        }
        pen.write(&glyph::LINE.to_string().repeat(columns.into()), theme.accent);
        if !plan.is_centred {
            pen.write(&"─".repeat(pen.left().into()), theme.faint);
        }
    }

    let mut right = Vec::new();
    if slide.choices > 0 {
        right.push(format!("{} answer", letters_of(slide)));
    }
    if slide.screenful < plan.screenfuls() - 1 {
        right.push("▾ PgDn shows more".to_owned());
    } else if slide.number.0 == 1 || !frame.scene.view.presents {
        right.push("PgDn next · ? keys".to_owned());
    }
    if slide.is_picture {
        right.clear();
    } else if plan.title.is_empty() || plan.is_centred {
        right.push(number_of(slide, plan));
    }

    let right = right.join("   ");
    Pen::new(buffer, plan.footer, 0)
        .align_right(width(&right))
        .write(&right, theme.faint);

    let left = Rect {
        width: plan.footer.width.saturating_sub(width(&right) + 2),
        ..plan.footer
    };
    let lecture = Some(slide.lecture.as_str()).filter(|lecture| slide.title.as_deref() != Some(lecture));
    header::draw_on_slide(frame, lecture, plan.cluster.is_some(), theme, left, buffer);
}

/// Returns the keys that answer the question of a slide.
pub(crate) fn letters_of(slide: &ShownSlide) -> String {
    let last = ('a'..='z').take(slide.choices).last().unwrap_or('a');
    format!("a-{last}")
}

fn number_of(slide: &ShownSlide, plan: &Plan) -> String {
    let ShownSlide {
        label, last_label, ..
    } = slide;
    match plan.screenfuls() {
        ..=1 => format!("{label} / {last_label}"),
        count => format!(
            "{label} ({} of {count}) / {last_label}",
            slide.screenful.min(count - 1) + 1
        ),
    }
}

fn write(row: &Row, pen: &mut Pen<'_>, theme: &Theme) {
    for (text, ink) in &row.pieces {
        let style = match ink.role {
            Role::Strong => theme.strong,
            Role::Accent => theme.accent,
            Role::Faint => theme.faint,
            Role::Right => theme.good,
            Role::Wrong => theme.bad,
            // Without colours, the bar is reversed, which would be too loud for a whole listing.
            Role::Code if theme.has_colours() => theme.bar.remove_modifier(Modifier::BOLD),
            Role::Text | Role::Code => Style::new(),
        };

        // A note writes keys such as `↓` as code.
        let text = if ink.role == Role::Code {
            theme.spelled(text)
        } else {
            text.into()
        };
        pen.write(&text, style.add_modifier(ink.modifier));
    }
}
