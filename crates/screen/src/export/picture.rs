//! Images of the screen: SVG, animated SVG and plain text.
//!
//! The SVG uses a monospace font of the viewer's machine. Each run of characters has a fixed
//! length, so that it exactly fills its cells.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fmt::Write as _;
use std::ops::Range;
use std::time::Duration;

use html_escape::encode_text;

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::{Color, Modifier};
use unicode_width::UnicodeWidthStr;

/// Width of a cell, in SVG units.
const CELL_WIDTH: u32 = 9;
/// Height of a cell, in SVG units.
const CELL_HEIGHT: u32 = 18;
/// Font size, in SVG units.
const FONT_SIZE: u32 = 15;
/// Distance from the top of a cell to the baseline.
const BASELINE: u32 = 14;

/// Closes the elements that [`svg_header`] opens.
const SVG_FOOTER: &str = "</g>\n</svg>\n";

// The bit of each quarter of a cell, in the result of `filled_quarters_mask`.
const TOP_LEFT: u8 = 1;
const TOP_RIGHT: u8 = 2;
const BOTTOM_LEFT: u8 = 4;
const BOTTOM_RIGHT: u8 = 8;

/// Returns the buffer as lines of text, without trailing spaces.
pub fn text(buffer: &Buffer) -> String {
    let mut text = String::new();
    for row in visible_rows(buffer) {
        let line: String = row.iter().map(|(_, cell)| cell.symbol()).collect();
        text.push_str(line.trim_end());
        text.push('\n');
    }
    text
}

/// Returns the buffer as an SVG image. `background` and `foreground` replace the terminal's default
/// colours.
pub fn svg(buffer: &Buffer, background: &str, foreground: &str) -> String {
    let mut svg = svg_header(buffer, background);
    for fragment in render_svg_fragments(buffer, background, foreground) {
        svg.push_str(&fragment);
    }
    svg.push_str(SVG_FOOTER);
    svg
}

/// Returns a looping animated SVG. All frames must have the same size. Viewers without animations
/// show the last frame. Parts that several frames share are written once.
pub fn film(frames: &[Buffer], frame_duration: Duration, background: &str, foreground: &str) -> String {
    let mut film = Film::new(background, foreground);
    for frame in frames {
        film.show(frame, 1);
    }
    film.svg(frame_duration)
}

/// An animated SVG that is built frame by frame, so that the frames need not be in memory at the
/// same time.
#[derive(Clone, Debug)]
pub struct Film {
    background: String,
    foreground: String,
    /// For each distinct SVG fragment, the ranges of time units in which it is visible.
    intervals_by_fragment: BTreeMap<String, Vec<Range<usize>>>,
    /// The length of the film, in time units.
    total_units: usize,
    header: String,
    /// The total length of all distinct fragments.
    fragment_bytes: usize,
}

impl Film {
    /// Creates a film without frames. `background` and `foreground` replace the terminal's default
    /// colours.
    pub fn new(background: &str, foreground: &str) -> Self {
        Self {
            background: background.to_owned(),
            foreground: foreground.to_owned(),
            intervals_by_fragment: BTreeMap::new(),
            total_units: 0,
            header: String::new(),
            fragment_bytes: 0,
        }
    }

    /// Appends a frame that stays visible for `time_units`.
    pub fn show(&mut self, frame: &Buffer, time_units: usize) {
        let frame_interval = self.total_units..self.total_units + time_units;

        for fragment in render_svg_fragments(frame, &self.background, &self.foreground) {
            // Each distinct fragment is written once, so only a new one adds to the size.
            let intervals = match self.intervals_by_fragment.entry(fragment) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(entry) => {
                    self.fragment_bytes += entry.key().len();
                    entry.insert(Vec::new())
                }
            };

            match intervals.last_mut() {
                // The previous frame has this fragment too, so it stays visible.
                Some(last) if last.end == frame_interval.start => last.end = frame_interval.end,
                // This frame has the same fragment twice.
                Some(last) if last.end == frame_interval.end => {}
                Some(_) | None => intervals.push(frame_interval.clone()),
            }
        }

        self.total_units = frame_interval.end;
        self.header = svg_header(frame, &self.background);
    }

    /// Returns the approximate size of the image, in bytes.
    pub fn bytes(&self) -> usize {
        self.fragment_bytes
    }

    /// Returns the animated SVG, or an empty string if the film has no frames. Each time unit lasts
    /// `unit_duration`.
    pub fn svg(self, unit_duration: Duration) -> String {
        if self.total_units == 0 {
            return String::new();
        }

        // Fragments that are visible at the same times share one animation.
        let mut groups: BTreeMap<Vec<(usize, usize)>, String> = BTreeMap::new();
        for (fragment, intervals) in self.intervals_by_fragment {
            let intervals = intervals
                .into_iter()
                .map(|range| (range.start, range.end))
                .collect();
            groups.entry(intervals).or_default().push_str(&fragment);
        }

        let mut svg = self.header;
        for (intervals, fragments) in groups {
            let is_always_visible = intervals == [(0, self.total_units)];
            if is_always_visible {
                svg.push_str(&fragments);
                continue;
            }

            // The `visibility` attribute makes a viewer without animations show the last frame.
            let is_in_last_frame = intervals.last().is_some_and(|(_, end)| *end == self.total_units);
            let visibility = visibility_keyword(is_in_last_frame);
            let animation = format_animate_element(&intervals, self.total_units, unit_duration);
            push_formatted(
                &mut svg,
                format_args!("<g visibility=\"{visibility}\">\n{animation}"),
            );
            svg.push_str(&fragments);
            svg.push_str("</g>\n");
        }
        svg.push_str(SVG_FOOTER);
        svg
    }
}

/// Returns the `<animate>` element that shows its group only during `visible_intervals`. Each
/// interval is a start and an exclusive end, in time units.
fn format_animate_element(
    visible_intervals: &[(usize, usize)],
    total_units: usize,
    unit_duration: Duration,
) -> String {
    // Each change is a time, and whether the group is visible from then on.
    let mut changes = Vec::new();
    let starts_hidden = visible_intervals.first().is_some_and(|(start, _)| *start > 0);
    if starts_hidden {
        changes.push((0, false));
    }
    for &(start, end) in visible_intervals {
        changes.push((start, true));
        if end < total_units {
            changes.push((end, false));
        }
    }

    let mut key_times = Vec::new();
    let mut values = Vec::new();
    for (time, is_visible) in changes {
        key_times.push(format_key_time(time, total_units));
        values.push(visibility_keyword(is_visible));
    }
    format!(
        "<animate attributeName=\"visibility\" calcMode=\"discrete\" repeatCount=\"indefinite\" dur=\"{}ms\" \
         keyTimes=\"{}\" values=\"{}\"/>\n",
        unit_duration.as_millis() * total_units as u128,
        key_times.join(";"),
        values.join(";")
    )
}

/// Formats `time` as a fraction of the total duration, e.g. `0.3333` for 1 of 3.
fn format_key_time(time: usize, total_units: usize) -> String {
    let ten_thousandths = time * 10_000 / total_units;
    format!("0.{ten_thousandths:04}")
}

fn visibility_keyword(is_visible: bool) -> &'static str {
    if is_visible { "visible" } else { "hidden" }
}

/// Returns the start of an SVG of the buffer's size: the root tag, the background and the font.
fn svg_header(buffer: &Buffer, background: &str) -> String {
    let width = u32::from(buffer.area().width) * CELL_WIDTH;
    let height = u32::from(buffer.area().height) * CELL_HEIGHT;
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" \
         height=\"{height}\">\n<rect width=\"{width}\" height=\"{height}\" fill=\"{background}\"/>\n\
         <g font-family=\"'DejaVu Sans Mono', Menlo, Consolas, monospace\" font-size=\"{FONT_SIZE}\">\n"
    )
}

/// Returns one SVG fragment for each run of equally styled cells.
fn render_svg_fragments(buffer: &Buffer, background: &str, foreground: &str) -> Vec<String> {
    let default_colours = Ink {
        ground: background,
        text: foreground,
    };

    let mut fragments = Vec::new();
    for (row_index, row) in (0..).zip(visible_rows(buffer)) {
        for run in group_cells_by_style(&row) {
            fragments.push(run.to_svg(row_index, default_colours));
        }
    }
    fragments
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
pub fn styled(buffer: &Buffer, default_colours: Ink<'_>) -> Vec<Vec<StyledRun>> {
    let to_styled_run = |run: StyledCells<'_>| StyledRun {
        columns: run.column_count,
        css: run.to_css(default_colours),
        text: run.text,
    };
    visible_rows(buffer)
        .iter()
        .map(|row| group_cells_by_style(row).into_iter().map(to_styled_run).collect())
        .collect()
}

/// Splits the buffer into rows, and returns the [visible cells](visible_cells) of each.
fn visible_rows(buffer: &Buffer) -> Vec<Vec<(u32, &Cell)>> {
    let width = usize::from(buffer.area().width).max(1);
    buffer.content().chunks(width).map(visible_cells).collect()
}

/// Returns the cells of a row with their columns, except those that a wide character covers.
fn visible_cells(row: &[Cell]) -> Vec<(u32, &Cell)> {
    let mut next_free_column = 0;
    let mut cells = Vec::new();
    for (column, cell) in (0..).zip(row) {
        if column >= next_free_column {
            next_free_column = column + symbol_width(cell.symbol());
            cells.push((column, cell));
        }
    }
    cells
}

/// Returns the number of columns that a cell's symbol occupies, at least 1.
fn symbol_width(symbol: &str) -> u32 {
    u32::try_from(symbol.width().max(1)).unwrap_or(1)
}

/// Returns the number of columns that a character occupies, at least 1.
fn char_width(character: char) -> u32 {
    symbol_width(character.encode_utf8(&mut [0; 4]))
}

/// A run of adjacent cells with the same style.
struct StyledCells<'a> {
    first_column: u32,
    column_count: u32,
    text: String,
    /// Supplies the style of the whole run.
    first_cell: &'a Cell,
}

/// Merges adjacent cells with the same style into runs. Each cell comes with its column.
fn group_cells_by_style<'a>(row: &[(u32, &'a Cell)]) -> Vec<StyledCells<'a>> {
    let mut runs: Vec<StyledCells<'a>> = Vec::new();
    for &(column, cell) in row {
        if let Some(run) = runs.last_mut()
            && run.first_cell.style() == cell.style()
        {
            run.text.push_str(cell.symbol());
            run.column_count += symbol_width(cell.symbol());
        } else {
            runs.push(StyledCells {
                first_column: column,
                column_count: symbol_width(cell.symbol()),
                text: cell.symbol().to_owned(),
                first_cell: cell,
            });
        }
    }
    runs
}

impl StyledCells<'_> {
    /// Returns the `(foreground, background)` colours in CSS notation. Reversed text swaps them.
    fn resolve_colours(&self, default_colours: Ink<'_>) -> (String, String) {
        let foreground = to_css_colour(self.first_cell.fg, default_colours.text);
        let background = to_css_colour(self.first_cell.bg, default_colours.ground);
        if self.first_cell.modifier.contains(Modifier::REVERSED) {
            (background, foreground)
        } else {
            (foreground, background)
        }
    }

    /// Returns the run's style as CSS, e.g. `color:#cd3131;font-weight:bold`.
    fn to_css(&self, default_colours: Ink<'_>) -> String {
        let (foreground, background) = self.resolve_colours(default_colours);
        let mut css = format!("color:{foreground}");
        if background != default_colours.ground {
            push_formatted(&mut css, format_args!(";background:{background}"));
        }

        let declarations = [
            (Modifier::BOLD, ";font-weight:bold"),
            (Modifier::ITALIC, ";font-style:italic"),
            (Modifier::DIM, ";opacity:0.6"),
            (Modifier::UNDERLINED, ";text-decoration:underline"),
            (Modifier::CROSSED_OUT, ";text-decoration:line-through"),
        ];
        for (modifier, declaration) in declarations {
            if self.first_cell.modifier.contains(modifier) {
                css.push_str(declaration);
            }
        }
        css
    }

    /// Returns the SVG elements that draw this run: its background, its shapes and its text.
    fn to_svg(&self, row_index: u32, default_colours: Ink<'_>) -> String {
        let (foreground, background) = self.resolve_colours(default_colours);
        let attributes = svg_style_attributes(self.first_cell.modifier);
        let left = self.first_column * CELL_WIDTH;
        let top = row_index * CELL_HEIGHT;
        let width = self.column_count * CELL_WIDTH;
        let mut svg = String::new();

        if background != default_colours.ground {
            push_formatted(
                &mut svg,
                format_args!(
                    "<rect x=\"{left}\" y=\"{top}\" width=\"{width}\" height=\"{CELL_HEIGHT}\" fill=\"{background}\"/>\n"
                ),
            );
        }

        // Fonts leave gaps between block characters and often lack Braille, so both become shapes.
        let shapes = blocks_to_svg_path(&self.text, left, top) + &braille_to_svg_path(&self.text, left, top);
        if !shapes.is_empty() {
            push_formatted(
                &mut svg,
                format_args!(
                    "<path fill=\"{foreground}\"{attributes} shape-rendering=\"crispEdges\" d=\"{shapes}\"/>\n"
                ),
            );
        }

        let text = self.text.replace(is_drawn_as_shape, " ");
        if !text.trim().is_empty() {
            push_formatted(
                &mut svg,
                format_args!(
                    "<text x=\"{left}\" y=\"{}\" textLength=\"{width}\" lengthAdjust=\"spacingAndGlyphs\" fill=\"{foreground}\"{attributes} \
                     xml:space=\"preserve\">{}</text>\n",
                    top + BASELINE,
                    encode_text(&text)
                ),
            );
        }
        svg
    }
}

/// True for block characters such as `▀`, and for Braille patterns with at least one dot.
fn is_drawn_as_shape(character: char) -> bool {
    filled_quarters_mask(character) > 0 || braille_dot_bits(character) > 0
}

/// Returns a bit mask of the quarters of its cell that a block character fills: 1 is top left,
/// 2 top right, 4 bottom left, and 8 bottom right. Returns 0 for other characters.
const fn filled_quarters_mask(character: char) -> u8 {
    match character {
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

/// Returns SVG path data that draws the block characters in `text`. `left` and `top` are the
/// position of its first cell.
fn blocks_to_svg_path(text: &str, left: u32, top: u32) -> String {
    let half_height = CELL_HEIGHT / 2;
    let upper_spans = find_filled_spans(text, left, TOP_LEFT, TOP_RIGHT);
    let lower_spans = find_filled_spans(text, left, BOTTOM_LEFT, BOTTOM_RIGHT);

    // Each span becomes a rectangle that is half a cell high.
    let mut path = String::new();
    for (spans, y) in [(upper_spans, top), (lower_spans, top + half_height)] {
        for Range { start, end } in spans {
            push_formatted(
                &mut path,
                format_args!("M{start} {y}H{end}v{half_height}H{start}z"),
            );
        }
    }
    path
}

/// Returns the ranges of x coordinates that block characters fill in the upper or the lower half of
/// a row. `left_quarter` and `right_quarter` are the bits of that half. Adjacent ranges are merged.
fn find_filled_spans(text: &str, left: u32, left_quarter: u8, right_quarter: u8) -> Vec<Range<u32>> {
    let mut spans: Vec<Range<u32>> = Vec::new();
    let mut add_span = |span: Range<u32>| match spans.last_mut() {
        Some(last) if last.end == span.start => last.end = span.end,
        Some(_) | None => spans.push(span),
    };

    let mut cell_left = left;
    for character in text.chars() {
        let quarters = filled_quarters_mask(character);
        let cell_middle = cell_left + CELL_WIDTH / 2;
        if quarters & left_quarter != 0 {
            add_span(cell_left..cell_middle);
        }
        if quarters & right_quarter != 0 {
            add_span(cell_middle..cell_left + CELL_WIDTH);
        }
        cell_left += CELL_WIDTH * char_width(character);
    }
    spans
}

/// Returns the dots of a Braille pattern as bits, or 0 for other characters.
fn braille_dot_bits(character: char) -> u8 {
    // Unicode has 256 patterns from this code point on. Each bit of the offset is one dot.
    const BLANK_PATTERN: u32 = 0x2800;

    let Some(offset) = u32::from(character).checked_sub(BLANK_PATTERN) else {
        return 0;
    };
    u8::try_from(offset).unwrap_or(0)
}

/// Returns SVG path data that draws the Braille patterns in `text`, which most monospace fonts
/// lack. `left` and `top` are the position of its first cell.
fn braille_to_svg_path(text: &str, left: u32, top: u32) -> String {
    /// The `(x, y)` position of each dot within its cell, from the lowest bit to the highest.
    const DOT_OFFSETS: [(u32, u32); 8] = [(2, 1), (2, 5), (2, 10), (6, 1), (6, 5), (6, 10), (2, 14), (6, 14)];

    let mut path = String::new();
    let mut cell_left = left;
    for character in text.chars() {
        let dots = braille_dot_bits(character);
        for (bit, (x, y)) in DOT_OFFSETS.into_iter().enumerate() {
            let has_dot = dots & (1 << bit) != 0;
            if has_dot {
                // A dot is a square of 2 by 2 units.
                push_formatted(&mut path, format_args!("M{} {}h2v2h-2z", cell_left + x, top + y));
            }
        }
        cell_left += CELL_WIDTH * char_width(character);
    }
    path
}

fn push_formatted(text: &mut String, arguments: std::fmt::Arguments<'_>) {
    text.write_fmt(arguments).expect("writing to a string can't fail");
}

/// Returns the SVG attributes of a text style, each after a space, e.g. ` font-weight="bold"`.
fn svg_style_attributes(modifier: Modifier) -> String {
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

    let mut decorations = Vec::new();
    if modifier.contains(Modifier::UNDERLINED) {
        decorations.push("underline");
    }
    if modifier.contains(Modifier::CROSSED_OUT) {
        decorations.push("line-through");
    }
    if !decorations.is_empty() {
        push_formatted(
            &mut attributes,
            format_args!(" text-decoration=\"{}\"", decorations.join(" ")),
        );
    }
    attributes
}

/// Returns a colour's index in the 256-colour palette of terminals. Returns `None` for the default
/// colour and for RGB colours.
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

/// Returns a colour in CSS notation, e.g. `#cd3131` for red. `default_colour` replaces the
/// terminal's default colour.
pub(crate) fn to_css_colour(colour: Color, default_colour: &str) -> String {
    match colour {
        Color::Reset => default_colour.to_owned(),
        Color::Rgb(red, green, blue) => format_hex_colour(red, green, blue),
        other => palette_colour_to_hex(palette_index(other).unwrap_or_default()),
    }
}

/// Converts an index of the 256-colour palette of terminals to CSS notation, e.g. 214 to `#ffaf00`.
fn palette_colour_to_hex(index: u8) -> String {
    /// The 16 named colours, as most terminals show them.
    const NAMED: [&str; 16] = [
        "#000000", "#cd3131", "#0dbc79", "#e5e510", "#2472c8", "#bc3fbc", "#11a8cd", "#e5e5e5", "#666666",
        "#f14c4c", "#23d18b", "#f5f543", "#3b8eea", "#d670d6", "#29b8db", "#ffffff",
    ];

    match index {
        0..16 => NAMED[usize::from(index)].to_owned(),
        // A colour cube: the offset has three digits in base 6, for red, green and blue.
        16..232 => {
            let offset = index - 16;
            let intensity = |digit: u8| if digit == 0 { 0 } else { 55 + 40 * digit };
            let red = intensity(offset / 36);
            let green = intensity(offset / 6 % 6);
            let blue = intensity(offset % 6);
            format_hex_colour(red, green, blue)
        }
        // 24 shades of grey, from dark to light.
        232.. => {
            let grey = 8 + 10 * (index - 232);
            format_hex_colour(grey, grey, grey)
        }
    }
}

fn format_hex_colour(red: u8, green: u8, blue: u8) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}

#[cfg(test)]
mod tests {
    use ratatui::style::Style;

    use super::*;

    #[test]
    fn palette_colours_match_those_of_terminals() {
        assert_eq!(to_css_colour(Color::Indexed(16), ""), "#000000");
        assert_eq!(to_css_colour(Color::Indexed(231), ""), "#ffffff");
        assert_eq!(to_css_colour(Color::Indexed(214), ""), "#ffaf00");
        assert_eq!(to_css_colour(Color::Indexed(233), ""), "#121212");
        assert_eq!(to_css_colour(Color::Reset, "default"), "default");
    }

    #[test]
    fn film_writes_shared_parts_once_and_shows_last_frame_without_animation() {
        let frame = |second_row: &str| {
            let mut buffer = Buffer::empty(ratatui::layout::Rect::new(0, 0, 6, 2));
            buffer.set_string(0, 0, "shared", Style::new());
            buffer.set_string(0, 1, second_row, Style::new());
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

        let is_visible_without_animation = |text: &str| {
            let before_text = &film[..film.find(text).unwrap()];
            let (_, visibility) = before_text.rsplit_once("<g visibility=\"").unwrap();
            visibility.starts_with("visible")
        };
        assert!(!is_visible_without_animation("first"));
        assert!(is_visible_without_animation("second"));
    }

    #[test]
    fn text_is_escaped_and_wide_characters_take_two_cells() {
        let mut buffer = Buffer::empty(ratatui::layout::Rect::new(0, 0, 6, 1));
        buffer.set_string(0, 0, "漢<&>", Style::new());
        assert_eq!(text(&buffer), "漢<&>\n");
        let picture = svg(&buffer, "#000", "#fff");
        assert!(picture.contains("漢&lt;&amp;&gt;"), "{picture}");
        assert!(
            picture.contains(&format!("textLength=\"{}\"", 6 * CELL_WIDTH)),
            "{picture}"
        );
    }
}
