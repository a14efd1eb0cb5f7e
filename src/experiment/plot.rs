//! Cumulative curves, drawn with characters.

use std::fmt::Write as _;

use clap::builder::styling::{Ansi256Color, Color, Style};

use super::scale::{AxisScale, short};
use crate::experiment::{CaseResult, Results};

/// Width of the labels of the vertical axis.
const LEFT: usize = 7;
/// Height of the curves, in lines.
const HEIGHT: usize = 16;
/// Bounds for the width of the curves, in characters.
const WIDTH: (usize, usize) = (30, 100);
/// Each character has 2 × 4 dots.
const DOTS: (usize, usize) = (2, 4);
/// Colours that colour-blind people can tell apart, on dark and on light backgrounds.
const COLOURS: [u8; 7] = [39, 208, 36, 170, 178, 69, 244];

/// Returns the letter that names a curve in the plot and in the table.
pub(crate) fn letter(case: usize) -> char {
    let letters = b'a'..=b'z';
    letters.clone().nth(case % letters.len()).map_or('?', char::from)
}

/// Returns the colour of a curve, or no colour.
pub(crate) fn style(case: usize, is_coloured: bool) -> Style {
    let colour = Color::Ansi256(Ansi256Color(COLOURS[case % COLOURS.len()]));
    let style = Style::new();
    if is_coloured {
        style.fg_color(Some(colour))
    } else {
        style
    }
}

/// A character of the plot: its dots, and the last curve in it.
#[derive(Clone, Copy, Default)]
struct PlotCell {
    dots: u8,
    case: usize,
    letter: Option<char>,
}

/// Draws the share of the trials with at most a value, for each case. `columns` is the width of the
/// terminal.
pub(crate) fn plot(results: &Results, unit: &str, columns: usize, is_coloured: bool) -> String {
    let scale = AxisScale::of(results);
    let width = columns.saturating_sub(LEFT + 4).clamp(WIDTH.0, WIDTH.1);
    let mut cells = vec![vec![PlotCell::default(); width]; HEIGHT];
    for (place, case) in results.cases.iter().enumerate() {
        draw(place, case, &scale, &mut cells);
    }
    let mut text = String::new();
    for (row, cells) in cells.iter().enumerate() {
        let label = match row * 4 {
            0 => "100 %",
            row if row == HEIGHT => "75 %",
            row if row == 2 * HEIGHT => "50 %",
            row if row == 3 * HEIGHT => "25 %",
            _ => "",
        };
        let _ = write!(text, "{label:>5} {}", if label.is_empty() { '│' } else { '┤' });
        for cell in cells {
            let shown = match (cell.letter, cell.dots) {
                (Some(letter), _) => letter,
                (None, 0) => ' ',
                (None, dots) => char::from_u32(0x2800 + u32::from(dots)).unwrap_or(' '),
            };
            let style = style(cell.case, is_coloured && shown != ' ');
            let _ = write!(text, "{style}{shown}{style:#}");
        }
        text.truncate(text.trim_end().len());
        text.push('\n');
    }
    text + &axis(&scale, unit, width)
}

/// Draws a curve, with its letter where it is free.
fn draw(place: usize, case: &CaseResult, scale: &AxisScale, cells: &mut [Vec<PlotCell>]) {
    let width = cells[0].len();
    let (columns, rows) = (width * DOTS.0, HEIGHT * DOTS.1);
    let mut before = 0;
    let mut dots = Vec::new();
    for column in 0..columns {
        let up_to = share(column + 1, columns);
        let part = case.share_where(|value| scale.place(value) <= up_to);
        let height = portion(part, rows);
        // A steep curve is a vertical line.
        let from = if height > before { before + 1 } else { height };
        dots.extend(
            (from..=height)
                .filter(|height| *height > 0)
                .map(|height| (column, rows - height)),
        );
        before = height;
    }
    for &(x, y) in &dots {
        let cell = &mut cells[y / DOTS.1][x / DOTS.0];
        cell.dots |= dot(x % DOTS.0, y % DOTS.1);
        cell.case = place;
    }
    let is_free = |&&(x, y): &&(usize, usize)| {
        let row = &cells[y / DOTS.1];
        let at = x / DOTS.0;
        (at.saturating_sub(1)..=at + 1).all(|near| row.get(near).is_none_or(|cell| cell.letter.is_none()))
    };
    // The middle of the curve is the best place, because there the curves are farthest apart.
    let middle = |&&(_, y): &&(usize, usize)| y.abs_diff(rows / 2);
    if let Some(&(x, y)) = dots.iter().filter(is_free).min_by_key(middle) {
        let cell = &mut cells[y / DOTS.1][x / DOTS.0];
        (cell.letter, cell.case) = (Some(letter(place)), place);
    }
}

/// Returns the bit of a dot in a Braille character.
fn dot(x: usize, y: usize) -> u8 {
    const BITS: [[u8; 2]; 4] = [[0x01, 0x08], [0x02, 0x10], [0x04, 0x20], [0x40, 0x80]];
    BITS[y][x]
}

fn axis(scale: &AxisScale, unit: &str, width: usize) -> String {
    let (mut line, mut labels) = (vec!['─'; width], vec![' '; width + 12]);
    let mut free_from = 0;
    for tick in scale.ticks() {
        let label = short(tick);
        let at = portion(scale.place(tick), width - 1);
        let from = at.saturating_sub(label.len() / 2);
        if from < free_from || from + label.len() > labels.len() {
            continue;
        }
        line[at] = '┬';
        for (place, letter) in label.chars().enumerate() {
            labels[from + place] = letter;
        }
        free_from = from + label.len() + 2;
    }
    let (line, labels): (String, String) = (line.into_iter().collect(), labels.into_iter().collect());
    format!("  0 % ┼{line}\n       {} {unit}\n", labels.trim_end())
}

#[expect(
    clippy::cast_precision_loss,
    reason = "both numbers are at most a few hundred"
)]
fn share(part: usize, whole: usize) -> f64 {
    part as f64 / whole as f64
}

/// Returns a share of a small whole, rounded.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "the share is clamped, and the whole is at most a few hundred"
)]
fn portion(share: f64, whole: usize) -> usize {
    (share.clamp(0.0, 1.0) * whole as f64).round() as usize
}
