//! Shapes and large letters. A cell has two pixels, one above the other, which are almost square.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Color, Style};
use ratatui::widgets::Widget;
use tui_big_text::{BigText, PixelSize};

/// Width and height of a large letter, in cells.
pub const LETTER: u16 = 4;

/// A position in pixels, from the top left corner of the area.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Point {
    pub x: i32,
    pub y: i32,
}

/// Pixels that are drawn together. Later ones cover earlier ones.
#[derive(Clone, Debug)]
pub struct Pixels {
    area: Rect,
    colours: Vec<Option<Color>>,
}

impl Pixels {
    /// Creates pixels that cover nothing yet.
    pub fn new(area: Rect) -> Self {
        let count = usize::from(area.width) * usize::from(area.height) * 2;
        Self {
            area,
            colours: vec![None; count],
        }
    }

    /// Sets the colour of a pixel. Ignores pixels outside of the area.
    pub fn put(&mut self, x: i32, y: i32, colour: Color) {
        let (width, height) = (i32::from(self.area.width), 2 * i32::from(self.area.height));
        if (0..width).contains(&x) && (0..height).contains(&y) {
            let place = usize::try_from(y * width + x).expect("both are within the area");
            self.colours[place] = Some(colour);
        }
    }

    /// Colours all pixels within `reach` of a point for which `colour` returns one. It gets the
    /// distance between the centre of the pixel and the point, in half pixels.
    pub fn paint(&mut self, around: Point, reach: i32, colour: impl Fn(i32, i32) -> Option<Color>) {
        for y in -reach..reach {
            for x in -reach..reach {
                if let Some(colour) = colour(2 * x + 1, 2 * y + 1) {
                    self.put(around.x + x, around.y + y, colour);
                }
            }
        }
    }

    /// Draws the pixels. Cells without a pixel keep their content.
    pub fn draw(&self, buffer: &mut Buffer) {
        let width = usize::from(self.area.width);
        if width == 0 {
            return;
        }
        for (row, pair) in (self.area.y..).zip(self.colours.chunks(2 * width)) {
            let (tops, bottoms) = pair.split_at(width);
            for (column, halves) in (self.area.x..).zip(tops.iter().zip(bottoms)) {
                let Some(cell) = buffer.cell_mut((column, row)) else {
                    continue;
                };
                match halves {
                    (None, None) => {}
                    // Without colours, only a full block differs from the ground.
                    (Some(Color::Reset), Some(Color::Reset)) => {
                        cell.set_char('█').set_fg(Color::Reset);
                    }
                    (Some(top), Some(bottom)) if top == bottom => {
                        cell.set_char(' ').set_bg(*top);
                    }
                    (Some(top), Some(bottom)) => {
                        cell.set_char('▀').set_fg(*top).set_bg(*bottom);
                    }
                    (Some(top), None) => {
                        cell.set_char('▀').set_fg(*top);
                    }
                    (None, Some(bottom)) => {
                        cell.set_char('▄').set_fg(*bottom);
                    }
                }
            }
        }
    }
}

/// Returns the width of a text in large letters, in cells.
pub fn large_width(text: &str) -> u16 {
    let letters = u16::try_from(text.chars().count()).unwrap_or(u16::MAX);
    letters.saturating_mul(LETTER)
}

/// Writes a text in large letters. The background stays as it is. `x` and `y` are cells of the
/// buffer, and parts outside of `clip` are left out.
pub fn write_large(buffer: &mut Buffer, clip: Rect, (x, y): (i32, i32), text: &str, style: Style) {
    let plain: String = text.chars().map(printable).collect();
    let mut letters = Buffer::empty(Rect::new(0, 0, large_width(&plain), LETTER));
    let large = BigText::builder()
        .pixel_size(PixelSize::Quadrant)
        .lines([plain.as_str().into()])
        .build();
    large.render(letters.area, &mut letters);
    for row in 0..LETTER {
        for column in 0..letters.area.width {
            let symbol = letters[(column, row)].symbol();
            let (to_x, to_y) = (x + i32::from(column), y + i32::from(row));
            let (Ok(to_x), Ok(to_y)) = (u16::try_from(to_x), u16::try_from(to_y)) else {
                continue;
            };
            if symbol != " "
                && clip.contains((to_x, to_y).into())
                && let Some(cell) = buffer.cell_mut((to_x, to_y))
            {
                cell.set_symbol(symbol).set_style(style);
            }
        }
    }
}

/// Replaces characters that have no large form.
fn printable(letter: char) -> char {
    match letter {
        '’' | '‘' => '\'',
        '“' | '”' => '"',
        '–' | '—' | '−' => '-',
        '×' => 'x',
        '…' => '.',
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_pixels_share_a_cell() {
        let area = Rect::new(0, 0, 4, 1);
        let mut buffer = Buffer::empty(area);
        let mut pixels = Pixels::new(area);
        let (one, other) = (Color::Indexed(1), Color::Indexed(2));
        pixels.put(0, 0, one);
        pixels.put(1, 1, one);
        pixels.put(2, 0, one);
        pixels.put(2, 1, other);
        pixels.put(9, 9, other);
        pixels.draw(&mut buffer);
        let symbols: String = (0..4).map(|x| buffer[(x, 0)].symbol()).collect();
        assert_eq!(symbols, "▀▄▀ ");
        assert_eq!((buffer[(2, 0)].fg, buffer[(2, 0)].bg), (one, other));
    }

    #[test]
    fn large_letters_keep_the_ground_and_stay_in_their_area() {
        let area = Rect::new(0, 0, 12, 6);
        let mut buffer = Buffer::empty(area);
        buffer.set_style(area, Style::new().bg(Color::Indexed(5)));
        write_large(&mut buffer, Rect::new(0, 0, 6, 4), (-4, 0), "S11", Style::new());
        assert!(buffer.content.iter().all(|cell| cell.bg == Color::Indexed(5)));
        let is_inked = |x| (0..4).any(|y| buffer[(x, y)].symbol() != " ");
        assert!(is_inked(1) && !is_inked(7));
    }
}
