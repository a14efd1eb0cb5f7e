//! Large digits for the last row of a lecture hall. A cell has two pixels, one above the other.
//!
//! The scale is the size of a pixel. Scale 0 is plain text.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::text::{self, Pen};

/// Returns the five rows of a sign. Each has three pixels, as the bits of an octal digit.
const fn pixels(sign: char) -> u16 {
    match sign {
        '0' => 0o75557,
        '1' => 0o26227,
        '2' => 0o61247,
        '3' => 0o61216,
        '4' => 0o55711,
        '5' => 0o74616,
        '6' => 0o34757,
        '7' => 0o71222,
        '8' => 0o75757,
        '9' => 0o75716,
        'S' => 0o34216,
        '-' => 0o00700,
        _ => 0o61202,
    }
}

pub(super) fn width(text: &str, scale: u16) -> u16 {
    match scale {
        0 => text::width(text),
        _ => (4 * text::width(text)).saturating_sub(1) * scale,
    }
}

pub(super) const fn height(scale: u16) -> u16 {
    if scale == 0 { 1 } else { (5 * scale).div_ceil(2) }
}

/// Writes a text at the left edge of an area, in the middle of its height.
pub(super) fn write(text: &str, scale: u16, style: Style, area: Rect, buffer: &mut Buffer) {
    if scale == 0 {
        Pen::new(buffer, area, area.height / 2).write(text, style);
        return;
    }
    let top = (2 * area.height).saturating_sub(5 * scale).div_ceil(2) / scale * scale;
    for row in 0..area.height {
        let mut pen = Pen::new(buffer, area, row);
        for sign in text.chars() {
            for column in 0..3 * scale {
                let is_set = |half: u16| {
                    let y = (2 * row + half).checked_sub(top).map(|y| y / scale);
                    y.is_some_and(|y| y < 5 && pixels(sign) >> (14 - 3 * y - column / scale) & 1 == 1)
                };
                match (is_set(0), is_set(1)) {
                    (true, true) => pen.put('█', style),
                    (true, false) => pen.put('▀', style),
                    (false, true) => pen.put('▄', style),
                    (false, false) => pen.skip(1),
                };
            }
            pen.skip(scale);
        }
    }
}
