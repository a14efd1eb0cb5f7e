//! Cumulative curves, drawn with characters.

use std::fmt::Write as _;

use clap::builder::styling::{Ansi256Color, Color, Style};

use super::scale::{AxisScale, format_short_number};
use crate::experiment::{CaseResult, Results};

/// Width of the vertical axis with its labels, in characters.
const Y_AXIS_WIDTH: usize = 7;
/// Number of terminal columns that stay free to the right of the curves.
const RIGHT_MARGIN: usize = 4;
/// Number of characters by which the labels of the horizontal axis may extend past the curves.
const LABEL_OVERHANG: usize = 12;
/// Minimum number of spaces between two labels of the horizontal axis.
const LABEL_GAP: usize = 2;
/// Height of the curves, in lines.
const HEIGHT: usize = 16;
/// Minimum width of the curves, in characters.
const WIDTH_MIN: usize = 30;
/// Maximum width of the curves, in characters.
const WIDTH_MAX: usize = 100;
/// Width of a Braille character, in dots.
const CELL_WIDTH: usize = 2;
/// Height of a Braille character, in dots.
const CELL_HEIGHT: usize = 4;
/// Height of the curves, in dots.
const HEIGHT_IN_DOTS: usize = HEIGHT * CELL_HEIGHT;
/// Code point of the Braille character without dots. Each dot adds one bit.
const BRAILLE_BLANK: u32 = 0x2800;
/// Colours that colour-blind people can tell apart, on dark and on light backgrounds.
const COLOURS: [u8; 7] = [39, 208, 36, 170, 178, 69, 244];

/// Returns the letter that names a case's curve in the plot and in the table. `z` wraps to `a`.
pub(crate) fn curve_letter(case_index: usize) -> char {
    let mut alphabet = b'a'..=b'z';
    let position = case_index % alphabet.len();
    alphabet.nth(position).map_or('?', char::from)
}

/// Returns the colour of a case's curve, or the plain style if colours are off.
pub(crate) fn curve_style(case_index: usize, is_coloured: bool) -> Style {
    if !is_coloured {
        return Style::new();
    }
    let colour = Ansi256Color(COLOURS[case_index % COLOURS.len()]);
    Style::new().fg_color(Some(Color::Ansi256(colour)))
}

/// One character of the plot.
#[derive(Clone, Copy, Default)]
struct PlotCell {
    /// One bit for each Braille dot.
    dots: u8,
    /// The last case that was drawn in this cell. It decides the colour.
    case_index: usize,
    /// The letter of a curve, which hides the dots.
    letter: Option<char>,
}

impl PlotCell {
    fn to_char(self) -> char {
        match (self.letter, self.dots) {
            (Some(letter), _) => letter,
            (None, 0) => ' ',
            (None, dots) => char::from_u32(BRAILLE_BLANK + u32::from(dots)).unwrap_or(' '),
        }
    }
}

/// The position of a dot, counted in dots from the top left corner of the plot.
#[derive(Clone, Copy)]
struct Dot {
    x: usize,
    y: usize,
}

impl Dot {
    fn cell_row(self) -> usize {
        self.y / CELL_HEIGHT
    }

    fn cell_column(self) -> usize {
        self.x / CELL_WIDTH
    }

    /// Returns the bit that stands for this dot in its cell's Braille character.
    fn braille_bit(self) -> u8 {
        const BITS: [[u8; 2]; 4] = [[0x01, 0x08], [0x02, 0x10], [0x04, 0x20], [0x40, 0x80]];
        BITS[self.y % CELL_HEIGHT][self.x % CELL_WIDTH]
    }
}

/// Draws a cumulative curve for each case. Its height is the share of the trials whose value is at
/// most the one on the horizontal axis.
pub(crate) fn render_plot(
    results: &Results,
    unit: &str,
    terminal_columns: usize,
    is_coloured: bool,
) -> String {
    let scale = AxisScale::from_results(results);
    let available_width = terminal_columns.saturating_sub(Y_AXIS_WIDTH + RIGHT_MARGIN);
    let width = available_width.clamp(WIDTH_MIN, WIDTH_MAX);

    let mut grid = vec![vec![PlotCell::default(); width]; HEIGHT];
    for (case_index, result) in results.cases.iter().enumerate() {
        let dots = compute_curve_dots(result, &scale, width * CELL_WIDTH);
        draw_curve(&mut grid, &dots, case_index);
    }

    let mut text = String::new();
    for (row, cells) in grid.iter().enumerate() {
        let label = y_axis_label(row);
        let axis = if label.is_empty() { '│' } else { '┤' };
        let _ = write!(text, "{label:>5} {axis}");

        for cell in cells {
            let character = cell.to_char();
            let style = curve_style(cell.case_index, is_coloured && character != ' ');
            let _ = write!(text, "{style}{character}{style:#}");
        }
        text.truncate(text.trim_end().len());
        text.push('\n');
    }
    text + &render_x_axis(&scale, unit, width)
}

/// Returns the label of a row, counted from the top. Only each quarter of the height has one.
fn y_axis_label(row: usize) -> &'static str {
    const QUARTER: usize = HEIGHT / 4;
    match row {
        0 => "100 %",
        _ if row == QUARTER => "75 %",
        _ if row == 2 * QUARTER => "50 %",
        _ if row == 3 * QUARTER => "25 %",
        _ => "",
    }
}

/// Returns the dots of a case's cumulative curve, from left to right.
fn compute_curve_dots(result: &CaseResult, scale: &AxisScale, width_in_dots: usize) -> Vec<Dot> {
    let mut dots = Vec::new();
    let mut previous_height = 0;
    for x in 0..width_in_dots {
        let right_edge = to_fraction(x + 1, width_in_dots);
        let share = result.share_where(|value| scale.relative_position(value) <= right_edge);
        let height = scale_fraction(share, HEIGHT_IN_DOTS);

        // Where the curve rises, fill the whole step, so that it becomes a vertical line.
        let lowest = if height > previous_height {
            previous_height + 1
        } else {
            height
        };
        // A height of 0 lies on the axis, and has no dot.
        for dot_height in lowest.max(1)..=height {
            dots.push(Dot {
                x,
                y: HEIGHT_IN_DOTS - dot_height,
            });
        }
        previous_height = height;
    }
    dots
}

/// Adds the dots of a curve to the grid, and labels the curve with its letter if there is room.
fn draw_curve(grid: &mut [Vec<PlotCell>], dots: &[Dot], case_index: usize) {
    for dot in dots {
        let cell = &mut grid[dot.cell_row()][dot.cell_column()];
        cell.dots |= dot.braille_bit();
        cell.case_index = case_index;
    }

    // Put the letter near half the height, because the curves are farthest apart there.
    let letter_position = dots
        .iter()
        .filter(|dot| has_room_for_letter(&grid[dot.cell_row()], dot.cell_column()))
        .min_by_key(|dot| dot.y.abs_diff(HEIGHT_IN_DOTS / 2));
    if let Some(dot) = letter_position {
        let cell = &mut grid[dot.cell_row()][dot.cell_column()];
        cell.letter = Some(curve_letter(case_index));
        cell.case_index = case_index;
    }
}

/// True if neither this cell nor its left or right neighbour has a letter.
fn has_room_for_letter(row: &[PlotCell], column: usize) -> bool {
    let mut nearby_columns = column.saturating_sub(1)..=column + 1;
    nearby_columns.all(|nearby| row.get(nearby).is_none_or(|cell| cell.letter.is_none()))
}

/// Returns two lines: the horizontal axis with its ticks, and their labels followed by the unit.
fn render_x_axis(scale: &AxisScale, unit: &str, width: usize) -> String {
    let mut axis = vec!['─'; width];
    let mut labels = vec![' '; width + LABEL_OVERHANG];
    let mut first_free_column = 0;
    for tick in scale.ticks() {
        // Centre the label under its tick. Skip the tick if the label does not fit.
        let label = format_short_number(tick);
        let tick_column = scale_fraction(scale.relative_position(tick), width - 1);
        let label_start = tick_column.saturating_sub(label.len() / 2);
        let label_end = label_start + label.len();
        if label_start < first_free_column || label_end > labels.len() {
            continue;
        }

        axis[tick_column] = '┬';
        for (offset, character) in label.chars().enumerate() {
            labels[label_start + offset] = character;
        }
        first_free_column = label_end + LABEL_GAP;
    }

    let axis: String = axis.into_iter().collect();
    let labels: String = labels.into_iter().collect();
    format!("  0 % ┼{axis}\n       {} {unit}\n", labels.trim_end())
}

#[expect(
    clippy::cast_precision_loss,
    reason = "both numbers are at most a few hundred"
)]
fn to_fraction(part: usize, total: usize) -> f64 {
    part as f64 / total as f64
}

/// Maps a fraction from 0 to 1 to the nearest integer from 0 to `total`.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    clippy::cast_precision_loss,
    reason = "the fraction is clamped, and the total is at most a few hundred"
)]
fn scale_fraction(fraction: f64, total: usize) -> usize {
    (fraction.clamp(0.0, 1.0) * total as f64).round() as usize
}
