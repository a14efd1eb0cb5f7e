//! A slide: one title and one text, above the cluster, beside it or alone.
//!
//! The header, the timeline and the key bar only appear when the user touches the cluster. Their
//! rows are kept free, so that nothing moves then.

mod lines;
mod plan;
mod typeset;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use self::lines::{ColourRole, SlideTextRow};
pub(crate) use self::plan::SlideLayout;
use super::header;
use super::text::{Pen, width};
use super::theme::{Theme, glyph};
use crate::state::frame::FrameInput;
use crate::state::slide::ShownSlide;

/// Minimum number of columns between a slide's title and its number.
const NUMBER_GAP: u16 = 2;

/// Draws the title, the slide number beside it, and the visible part of the text.
pub(super) fn draw(slide: &ShownSlide, layout: &SlideLayout, theme: &Theme, buffer: &mut Buffer) {
    let indent_for = |line_width: u16, area: Rect| {
        if layout.is_centred {
            area.width.saturating_sub(line_width) / 2
        } else {
            0
        }
    };

    for (row, line) in (0..).zip(&layout.title) {
        Pen::new(buffer, layout.title_area, row)
            .skip(indent_for(width(line), layout.title_area))
            .write(line, theme.accent);
    }
    if layout.has_number_beside_title() && !slide.is_picture {
        let title_width = layout.title.first().map_or(0, |line| width(line));
        let free_width = layout.title_area.width.saturating_sub(title_width + NUMBER_GAP);
        let number = format_slide_number(slide, layout, free_width);
        Pen::new(buffer, layout.title_area, 0)
            .align_right(width(&number))
            .write(&number, theme.faint);
    }

    for (row, text_row) in (0..).zip(layout.screenful_rows(slide.screenful)) {
        let mut pen = Pen::new(buffer, layout.text_area, row);
        pen.skip(indent_for(text_row.width(), layout.text_area));
        draw_text_row(text_row, &mut pen, theme);
    }
}

/// Underlines the title, in the row of the hidden header. The line is heavy below the title itself.
pub(super) fn draw_title_underline(layout: &SlideLayout, theme: &Theme, buffer: &mut Buffer) {
    let Some(title_width) = layout.title.iter().map(|line| width(line)).max() else {
        return;
    };
    let heavy_line = glyph::LINE.to_string().repeat(title_width.into());

    let area = layout.underline_area();
    let mut pen = Pen::new(buffer, area, 0);
    if layout.is_centred {
        pen.skip(area.width.saturating_sub(title_width) / 2);
        pen.write(&heavy_line, theme.accent);
    } else {
        pen.write(&heavy_line, theme.accent);
        pen.write(&"─".repeat(pen.left().into()), theme.faint);
    }
}

/// Draws the footer, in the row of the hidden key bar. It has the lecture's title and the cluster's
/// settings on the left, and the legend of the logs and the hints on the right.
pub(super) fn draw_footer(
    frame: &FrameInput<'_>,
    slide: &ShownSlide,
    layout: &SlideLayout,
    log_legend: Option<&str>,
    theme: &Theme,
    buffer: &mut Buffer,
) {
    let mut right_items = collect_footer_hints(slide, layout, frame.view.presents);
    if let Some(legend) = log_legend
        && !legend.is_empty()
    {
        right_items.insert(0, theme.spelled(legend).into_owned());
    }
    let right_text = right_items.join("   ");
    Pen::new(buffer, layout.footer, 0)
        .align_right(width(&right_text))
        .write(&right_text, theme.faint);

    let left_area = Rect {
        width: layout.footer.width.saturating_sub(width(&right_text) + 2),
        ..layout.footer
    };
    let repeats_slide_title = slide.title.as_ref() == Some(&slide.lecture_title);
    let lecture_title = if repeats_slide_title {
        None
    } else {
        Some(slide.lecture_title.as_str())
    };
    header::draw_title_and_status_in_footer(
        frame,
        lecture_title,
        layout.cluster.is_some(),
        theme,
        left_area,
        buffer,
    );
}

/// Returns the key hints for the footer, and the slide number unless it is beside the title.
fn collect_footer_hints(slide: &ShownSlide, layout: &SlideLayout, is_presenting: bool) -> Vec<String> {
    // A picture for other slides names no keys.
    if slide.is_picture {
        return Vec::new();
    }

    let mut hints = Vec::new();
    if slide.open_choice_count > 0 {
        hints.push(format!("{} answer", format_answer_keys(slide)));
    }

    let (slide_number, _) = slide.number;
    let has_more_text = slide.screenful < layout.screenful_count() - 1;
    if has_more_text {
        hints.push("▾ PgDn shows more".to_owned());
    } else if slide_number == 1 || !is_presenting {
        hints.push("PgDn next · ? keys".to_owned());
    }

    if !layout.has_number_beside_title() {
        // The footer also has the lecture's title and the cluster's status.
        hints.push(format_slide_number(slide, layout, layout.text_area.width / 5));
    }
    hints
}

/// Returns the keys that answer the question of a slide, e.g. `a-c` for three choices.
pub(crate) fn format_answer_keys(slide: &ShownSlide) -> String {
    let last_letter = ('a'..='z').take(slide.open_choice_count).last().unwrap_or('a');
    format!("a-{last_letter}")
}

/// Returns e.g. `7.2 · part 7 of 34`, or `7.2` if that is wider than `max_width`. A deck has no
/// parts, and shows `3 / 12`. `(1 of 2)` follows the number if the text needs several screenfuls.
fn format_slide_number(slide: &ShownSlide, layout: &SlideLayout, max_width: u16) -> String {
    let screenful_count = layout.screenful_count();
    let number = if screenful_count > 1 {
        let screenful_number = slide.screenful.min(screenful_count - 1) + 1;
        format!("{} ({screenful_number} of {screenful_count})", slide.label)
    } else {
        slide.label.clone()
    };

    let Some((part, last_part)) = slide.part_numbers else {
        return format!("{number} / {}", slide.last_label);
    };
    let with_part = format!("{number} · part {part} of {last_part}");
    if width(&with_part) <= max_width {
        with_part
    } else {
        number
    }
}

/// Draws a row of the slide's text in the colours of the theme.
fn draw_text_row(row: &SlideTextRow, pen: &mut Pen<'_>, theme: &Theme) {
    for (text, span_style) in &row.spans {
        let style = match span_style.role {
            ColourRole::Strong => theme.strong,
            ColourRole::Accent => theme.accent,
            ColourRole::Faint => theme.faint,
            ColourRole::Right => theme.good,
            ColourRole::Wrong => theme.bad,
            // Without colours, the bar is reversed, which would be too loud for a whole listing.
            ColourRole::Code if theme.has_colours() => theme.bar.remove_modifier(Modifier::BOLD),
            ColourRole::Text | ColourRole::Code => Style::new(),
        };

        // A note writes keys such as `↓` as code.
        let text = if span_style.role == ColourRole::Code {
            theme.spelled(text)
        } else {
            text.into()
        };
        pen.write(&text, style.add_modifier(span_style.modifier));
    }
}
