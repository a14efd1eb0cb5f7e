//! Images of the screen: SVG, animated SVG and plain text.
//!
//! The SVG uses a monospace font of the viewer's machine. Each run of characters has a fixed
//! length, so that it exactly fills its cells.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::ops::Range;
use std::time::Duration;

use html_escape::encode_text;

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier};
use unicode_width::UnicodeWidthStr;

/// Width and height of a cell, in SVG units.
const CELL: (u32, u32) = (9, 18);
/// Font size, in SVG units.
const FONT: u32 = 15;
/// Distance from the top of a cell to the baseline.
const BASELINE: u32 = 14;

/// Returns the buffer as lines of text, without trailing spaces.
pub fn text(buffer: &Buffer) -> String {
    let mut text = String::new();
    for row in rows(buffer) {
        let line: String = row.iter().map(|(_, cell)| cell.symbol()).collect();
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// Returns the buffer as an SVG image. `ground` and `ink` replace the terminal's default colours.
pub fn svg(buffer: &Buffer, ground: &str, ink: &str) -> String {
    let mut svg = opening(buffer, ground);
    for piece in pieces(buffer, ground, ink) {
        svg.push_str(&piece);
    }
    svg.push_str("</g>\n</svg>\n");
    svg
}

/// Returns an endless animated SVG. All frames must have the same size. Viewers without animations
/// show the last frame. Parts that several frames share are written once.
pub fn film(frames: &[Buffer], each: Duration, ground: &str, ink: &str) -> String {
    let mut film = Film::new(ground, ink);
    for frame in frames {
        film.show(frame, 1);
    }
    film.svg(each)
}

/// An animated SVG that is created frame by frame, so that the frames need not be in memory at the
/// same time.
#[derive(Clone, Debug)]
pub struct Film {
    ground: String,
    ink: String,
    /// For each piece, the frames that contain it, as ranges.
    pieces: BTreeMap<String, Vec<Range<usize>>>,
    frames: usize,
    opening: String,
    bytes: usize,
}

impl Film {
    /// Creates a film without frames. `ground` and `ink` replace the terminal's default colours.
    pub fn new(ground: &str, ink: &str) -> Self {
        Self {
            ground: ground.to_owned(),
            ink: ink.to_owned(),
            pieces: BTreeMap::new(),
            frames: 0,
            opening: String::new(),
            bytes: 0,
        }
    }

    /// Adds a frame, and shows it for a number of time units.
    pub fn show(&mut self, frame: &Buffer, units: usize) {
        let now = self.frames..self.frames + units;
        for piece in pieces(frame, &self.ground, &self.ink) {
            let length = piece.len();
            let seen = self.pieces.entry(piece).or_insert_with(|| {
                self.bytes += length;
                Vec::new()
            });
            match seen.last_mut() {
                Some(last) if last.end == now.start => last.end = now.end,
                // Two equal pieces in the same frame.
                Some(last) if last.end == now.end => {}
                Some(_) | None => seen.push(now.clone()),
            }
        }
        self.frames = now.end;
        self.opening = opening(frame, &self.ground);
    }

    /// Returns the approximate size of the image, in bytes.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the number of time units.
    pub fn units(&self) -> usize {
        self.frames
    }

    /// Returns the image. `each` is the length of a time unit.
    pub fn svg(self, each: Duration) -> String {
        if self.frames == 0 {
            return String::new();
        }
        let mut groups: BTreeMap<Vec<(usize, usize)>, String> = BTreeMap::new();
        for (piece, when) in self.pieces {
            let when = when.into_iter().map(|range| (range.start, range.end)).collect();
            groups.entry(when).or_default().push_str(&piece);
        }
        let mut svg = self.opening;
        for (when, pieces) in groups {
            if when == [(0, self.frames)] {
                svg.push_str(&pieces);
                continue;
            }
            let own = visibility(when.last().is_some_and(|(_, end)| *end == self.frames));
            put(
                &mut svg,
                format_args!(
                    "<g visibility=\"{own}\">\n{}",
                    animation(&when, self.frames, each)
                ),
            );
            svg.push_str(&pieces);
            svg.push_str("</g>\n");
        }
        svg.push_str("</g>\n</svg>\n");
        svg
    }
}

/// Returns the animation that shows a group only in the given ranges of frames.
fn animation(when: &[(usize, usize)], frames: usize, each: Duration) -> String {
    let mut changes = Vec::new();
    if when.first().is_some_and(|(start, _)| *start > 0) {
        changes.push((0, false));
    }
    for &(start, end) in when {
        changes.push((start, true));
        if end < frames {
            changes.push((end, false));
        }
    }
    // In ten-thousandths of the total duration.
    let times: Vec<String> = changes
        .iter()
        .map(|(at, _)| decimal(at * 10_000 / frames))
        .collect();
    let values: Vec<&str> = changes.iter().map(|(_, is_seen)| visibility(*is_seen)).collect();
    format!(
        "<animate attributeName=\"visibility\" calcMode=\"discrete\" repeatCount=\"indefinite\" dur=\"{}ms\" \
         keyTimes=\"{}\" values=\"{}\"/>\n",
        each.as_millis() * frames as u128,
        times.join(";"),
        values.join(";")
    )
}

fn decimal(ten_thousandths: usize) -> String {
    format!("0.{ten_thousandths:04}")
}

fn visibility(is_seen: bool) -> &'static str {
    if is_seen { "visible" } else { "hidden" }
}

fn opening(buffer: &Buffer, ground: &str) -> String {
    let (width, height) = (
        u32::from(buffer.area().width) * CELL.0,
        u32::from(buffer.area().height) * CELL.1,
    );
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" \
         height=\"{height}\">\n<rect width=\"{width}\" height=\"{height}\" fill=\"{ground}\"/>\n\
         <g font-family=\"'DejaVu Sans Mono', Menlo, Consolas, monospace\" font-size=\"{FONT}\">\n"
    )
}

/// Returns the SVG of each run of cells.
fn pieces(buffer: &Buffer, ground: &str, ink: &str) -> Vec<String> {
    let mut pieces = Vec::new();
    for (y, row) in (0..).zip(rows(buffer)) {
        for run in runs(&row) {
            let mut piece = String::new();
            run.write(y, ground, ink, &mut piece);
            pieces.push(piece);
        }
    }
    pieces
}

/// Replacements for the terminal's default colours.
#[derive(Clone, Copy, Debug)]
pub struct Ink<'a> {
    /// Background colour.
    pub ground: &'a str,
    /// Text colour.
    pub text: &'a str,
}

/// Cells of a row with the same style.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StyledRun {
    /// The number of columns.
    pub columns: u32,
    /// The text.
    pub text: String,
    /// The style as CSS declarations.
    pub css: String,
}

/// Returns the rows of the buffer as styled runs, for a web page.
pub fn styled(buffer: &Buffer, ink: Ink<'_>) -> Vec<Vec<StyledRun>> {
    let styled = |run: StyledCells<'_>| StyledRun {
        columns: run.columns,
        css: run.css(ink),
        text: run.text,
    };
    let rows = rows(buffer);
    rows.iter()
        .map(|row| runs(row).into_iter().map(styled).collect())
        .collect()
}

/// Returns the cells of each row with their columns. Leaves out cells that are covered by a wide
/// character.
fn rows(buffer: &Buffer) -> Vec<Vec<(u32, &Cell)>> {
    let columns = usize::from(buffer.area().width).max(1);
    buffer.content().chunks(columns).map(visible).collect()
}

fn visible(row: &[Cell]) -> Vec<(u32, &Cell)> {
    let mut next = 0;
    let mut cells = Vec::new();
    for (column, cell) in (0..).zip(row) {
        if column >= next {
            next = column + columns(cell.symbol());
            cells.push((column, cell));
        }
    }
    cells
}

fn columns(symbol: &str) -> u32 {
    u32::try_from(symbol.width().max(1)).unwrap_or(1)
}

/// Adjacent cells with the same style.
struct StyledCells<'a> {
    first: u32,
    columns: u32,
    text: String,
    look: &'a Cell,
}

fn runs<'a>(row: &[(u32, &'a Cell)]) -> Vec<StyledCells<'a>> {
    let mut runs: Vec<StyledCells<'a>> = Vec::new();
    for &(column, cell) in row {
        match runs.last_mut().filter(|run| run.look.style() == cell.style()) {
            Some(run) => {
                run.text.push_str(cell.symbol());
                run.columns += columns(cell.symbol());
            }
            None => runs.push(StyledCells {
                first: column,
                columns: columns(cell.symbol()),
                text: cell.symbol().to_owned(),
                look: cell,
            }),
        }
    }
    runs
}

impl StyledCells<'_> {
    /// Returns the text colour and the background colour.
    fn colours(&self, ground: &str, ink: &str) -> (String, String) {
        let (fill, back) = (colour(self.look.fg, ink), colour(self.look.bg, ground));
        if self.look.modifier.contains(Modifier::REVERSED) {
            (back, fill)
        } else {
            (fill, back)
        }
    }

    fn css(&self, ink: Ink<'_>) -> String {
        let (fill, back) = self.colours(ink.ground, ink.text);
        let mut css = format!("color:{fill}");
        if back != ink.ground {
            put(&mut css, format_args!(";background:{back}"));
        }
        let declarations = [
            (Modifier::BOLD, ";font-weight:bold"),
            (Modifier::ITALIC, ";font-style:italic"),
            (Modifier::DIM, ";opacity:0.6"),
            (Modifier::UNDERLINED, ";text-decoration:underline"),
            (Modifier::CROSSED_OUT, ";text-decoration:line-through"),
        ];
        for (modifier, declaration) in declarations {
            if self.look.modifier.contains(modifier) {
                css.push_str(declaration);
            }
        }
        css
    }

    fn write(&self, y: u32, ground: &str, ink: &str, svg: &mut String) {
        let modifier = self.look.modifier;
        let (fill, back) = self.colours(ground, ink);
        let (x, top) = (self.first * CELL.0, y * CELL.1);
        let width = self.columns * CELL.0;
        if back != ground {
            put(
                svg,
                format_args!(
                    "<rect x=\"{x}\" y=\"{top}\" width=\"{width}\" height=\"{}\" fill=\"{back}\"/>\n",
                    CELL.1
                ),
            );
        }
        let attributes = attributes(modifier);
        // Fonts leave gaps between blocks, so they are drawn as shapes.
        let blocks = blocks(&self.text, (x, top)) + &dots(&self.text, (x, top));
        if !blocks.is_empty() {
            put(
                svg,
                format_args!(
                    "<path fill=\"{fill}\"{attributes} shape-rendering=\"crispEdges\" d=\"{blocks}\"/>\n"
                ),
            );
        }
        let text: String = self
            .text
            .chars()
            .map(|letter| {
                if quarters(letter) > 0 || braille(letter) > 0 {
                    ' '
                } else {
                    letter
                }
            })
            .collect();
        if text.trim().is_empty() {
            return;
        }
        put(
            svg,
            format_args!(
                "<text x=\"{x}\" y=\"{}\" textLength=\"{width}\" lengthAdjust=\"spacingAndGlyphs\" fill=\"{fill}\"{attributes} \
                 xml:space=\"preserve\">{}</text>\n",
                top + BASELINE,
                encode_text(&text)
            ),
        );
    }
}

/// Returns which quarters of its cell a block character fills: 1 is top left, 2 top right, 4 bottom
/// left, and 8 bottom right. Returns 0 for other characters.
const fn quarters(letter: char) -> u8 {
    match letter {
        '▘' => 1,
        '▝' => 2,
        '▀' => 3,
        '▖' => 4,
        '▌' => 5,
        '▞' => 6,
        '▛' => 7,
        '▗' => 8,
        '▚' => 9,
        '▐' => 10,
        '▜' => 11,
        '▄' => 12,
        '▙' => 13,
        '▟' => 14,
        '█' => 15,
        _ => 0,
    }
}

/// Returns the SVG path of the block characters in a text. Neighbours are joined.
fn blocks(text: &str, (left, top): (u32, u32)) -> String {
    let mut path = String::new();
    let (half_width, half_height) = (CELL.0 / 2, CELL.1 / 2);
    for (upper, y) in [(true, top), (false, top + half_height)] {
        let mut column = 0;
        let mut halves: Vec<(u32, u32)> = Vec::new();
        for letter in text.chars() {
            let filled = quarters(letter);
            let (first, second) = if upper { (1, 2) } else { (4, 8) };
            let x = left + column * CELL.0;
            let parts = [
                (filled & first > 0, x, x + half_width),
                (filled & second > 0, x + half_width, x + CELL.0),
            ];
            for (_, from, to) in parts.into_iter().filter(|(is_filled, ..)| *is_filled) {
                match halves.last_mut() {
                    Some((_, end)) if *end == from => *end = to,
                    Some(_) | None => halves.push((from, to)),
                }
            }
            column += columns(letter.encode_utf8(&mut [0; 4]));
        }
        for (from, to) in halves {
            put(&mut path, format_args!("M{from} {y}H{to}v{half_height}H{from}z"));
        }
    }
    path
}

/// Returns the dots of a Braille pattern as bits, or 0 for other characters.
fn braille(letter: char) -> u8 {
    let bits = u32::from(letter).checked_sub(0x2800);
    bits.and_then(|bits| u8::try_from(bits).ok()).unwrap_or(0)
}

/// Returns the SVG path of the Braille patterns in a text. Most fonts with a fixed width lack them.
fn dots(text: &str, (mut left, top): (u32, u32)) -> String {
    const PLACES: [(u32, u32); 8] = [(2, 1), (2, 5), (2, 10), (6, 1), (6, 5), (6, 10), (2, 14), (6, 14)];
    let mut path = String::new();
    for letter in text.chars() {
        for (_, (x, y)) in (0..)
            .zip(PLACES)
            .filter(|(bit, _)| braille(letter) >> bit & 1 == 1)
        {
            put(&mut path, format_args!("M{} {}h2v2h-2z", left + x, top + y));
        }
        left += CELL.0 * columns(letter.encode_utf8(&mut [0; 4]));
    }
    path
}

fn put(svg: &mut String, text: std::fmt::Arguments<'_>) {
    svg.write_fmt(text).expect("writing to a string can't fail");
}

fn attributes(modifier: Modifier) -> String {
    let mut attributes = String::new();
    if modifier.contains(Modifier::BOLD) {
        attributes.push_str(" font-weight=\"bold\"");
    }
    if modifier.contains(Modifier::ITALIC) {
        attributes.push_str(" font-style=\"italic\"");
    }
    if modifier.contains(Modifier::DIM) {
        attributes.push_str(" opacity=\"0.6\"");
    }
    let lines = [
        (Modifier::UNDERLINED, "underline"),
        (Modifier::CROSSED_OUT, "line-through"),
    ];
    let lines: Vec<&str> = lines
        .iter()
        .filter(|(line, _)| modifier.contains(*line))
        .map(|(_, name)| *name)
        .collect();
    if !lines.is_empty() {
        put(
            &mut attributes,
            format_args!(" text-decoration=\"{}\"", lines.join(" ")),
        );
    }
    attributes
}

/// Returns the number of a colour among the 256 of terminals, or `None` if it is not one of them.
pub(crate) fn palette_index(colour: Color) -> Option<u8> {
    match colour {
        Color::Reset | Color::Rgb(..) => None,
        Color::Black => Some(0),
        Color::Red => Some(1),
        Color::Green => Some(2),
        Color::Yellow => Some(3),
        Color::Blue => Some(4),
        Color::Magenta => Some(5),
        Color::Cyan => Some(6),
        Color::Gray => Some(7),
        Color::DarkGray => Some(8),
        Color::LightRed => Some(9),
        Color::LightGreen => Some(10),
        Color::LightYellow => Some(11),
        Color::LightBlue => Some(12),
        Color::LightMagenta => Some(13),
        Color::LightCyan => Some(14),
        Color::White => Some(15),
        Color::Indexed(index) => Some(index),
    }
}

/// Returns a colour in SVG notation. `own` replaces the terminal's default colour.
pub(crate) fn colour(colour: Color, own: &str) -> String {
    /// The 16 named colours, as most terminals show them.
    const NAMED: [&str; 16] = [
        "#000000", "#cd3131", "#0dbc79", "#e5e510", "#2472c8", "#bc3fbc", "#11a8cd", "#e5e5e5", "#666666",
        "#f14c4c", "#23d18b", "#f5f543", "#3b8eea", "#d670d6", "#29b8db", "#ffffff",
    ];
    match colour {
        Color::Reset => own.to_owned(),
        Color::Rgb(red, green, blue) => format!("#{red:02x}{green:02x}{blue:02x}"),
        other => match palette_index(other).unwrap_or_default() {
            index @ 0..16 => NAMED[usize::from(index)].to_owned(),
            index @ 16..232 => cube(index - 16),
            index => {
                let grey = 8 + 10 * (index - 232);
                format!("#{grey:02x}{grey:02x}{grey:02x}")
            }
        },
    }
}

/// Returns a colour of the 6×6×6 cube.
fn cube(place: u8) -> String {
    let level = |step: u8| if step == 0 { 0 } else { 55 + 40 * step };
    let (red, green, blue) = (level(place / 36), level(place / 6 % 6), level(place % 6));
    format!("#{red:02x}{green:02x}{blue:02x}")
}

#[cfg(test)]
mod tests {
    use ratatui::style::Style;

    use super::*;

    #[test]
    fn colours_of_the_256_are_the_ones_that_terminals_draw() {
        assert_eq!(colour(Color::Indexed(16), ""), "#000000");
        assert_eq!(colour(Color::Indexed(231), ""), "#ffffff");
        assert_eq!(colour(Color::Indexed(214), ""), "#ffaf00");
        assert_eq!(colour(Color::Indexed(233), ""), "#121212");
        assert_eq!(colour(Color::Reset, "own"), "own");
    }

    #[test]
    fn a_film_writes_what_its_frames_share_once_and_ends_where_it_rests() {
        let frame = |changing: &str| {
            let mut buffer = Buffer::empty(ratatui::layout::Rect::new(0, 0, 6, 2));
            buffer.set_string(0, 0, "shared", Style::new());
            buffer.set_string(0, 1, changing, Style::new());
            buffer
        };
        let film = film(
            &[frame("first "), frame("second"), frame("second")],
            Duration::from_millis(200),
            "#000",
            "#fff",
        );
        assert_eq!(film.matches("shared").count(), 1);
        assert_eq!(film.matches("second").count(), 1);
        assert!(
            film.contains("dur=\"600ms\" keyTimes=\"0.0000;0.3333\" values=\"visible;hidden\""),
            "{film}"
        );
        let at = |text: &str| film.find(text).unwrap();
        let rests = |text: &str| {
            film[..at(text)]
                .rfind("<g visibility=\"")
                .map(|group| film[group + 15..].starts_with("visible"))
        };
        assert_eq!((rests("first"), rests("second")), (Some(false), Some(true)));
    }

    #[test]
    fn text_is_escaped_and_wide_characters_take_two_cells() {
        let mut buffer = Buffer::empty(ratatui::layout::Rect::new(0, 0, 6, 1));
        buffer.set_string(0, 0, "漢<&>", Style::new());
        assert_eq!(text(&buffer), "漢<&>\n");
        let picture = svg(&buffer, "#000", "#fff");
        assert!(picture.contains("漢&lt;&amp;&gt;"), "{picture}");
        assert!(
            picture.contains(&format!("textLength=\"{}\"", 6 * CELL.0)),
            "{picture}"
        );
    }
}
