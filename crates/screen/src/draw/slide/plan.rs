//! Divides the screen between the title, the text and the cluster.
//!
//! The layout depends only on the slide and the screen size. So the cluster stays still while it
//! plays, and `check` knows what fits without a screen.

use std::ops::Range;

use raft_play_files::teaching::slides::{ClusterVisibility, TextBlock, TextSpan};
use ratatui::layout::{Margin, Rect};

use super::lines::{ColourRole, SlideTextRow, wrap_spans};
use super::typeset::{BlockSpacing, TypesetText, typeset_text};
use crate::draw::layout::{take_bottom, take_left, take_top};
use crate::state::slide::{ShownSlide, is_caption};

const MIN_WIDTH_FOR_WIDE_MARGINS: u16 = 96;
/// Minimum screen height for blank rows between the parts of a slide.
const MIN_HEIGHT_FOR_GAPS: u16 = 28;
/// Columns that the title leaves to the number of the slide.
const SLIDE_NUMBER_WIDTH: u16 = 18;
const MAX_CAPTION_ROWS: usize = 4;
/// Minimum size of a cluster with its logs.
const MIN_CLUSTER_WIDTH: u16 = 46;
const MIN_CLUSTER_HEIGHT: u16 = 16;
/// Minimum width of a text beside the cluster.
const MIN_SIDE_TEXT_WIDTH: u16 = 26;
/// Maximum width of a text, unless it needs more. Longer lines are hard to follow.
const MAX_READABLE_WIDTH: u16 = 92;

/// The areas of a slide, and its text in rows.
#[derive(Debug, Default)]
pub(crate) struct SlideLayout {
    /// The wrapped lines of the title.
    pub(super) title: Vec<String>,
    pub(super) title_area: Rect,
    /// The row below the title. The header takes it when the user touches the cluster.
    pub(in crate::draw) header: Rect,
    pub(super) text_area: Rect,
    pub(super) footer: Rect,
    /// The area for the cluster. `None` if the slide has only text.
    pub(in crate::draw) cluster: Option<Rect>,
    pub(in crate::draw) is_text_beside_cluster: bool,
    /// True if the screen is tall enough for blank rows between the parts.
    pub(in crate::draw) is_roomy: bool,
    pub(super) is_centred: bool,
    text_rows: Vec<SlideTextRow>,
    /// The range of `text_rows` for each screenful.
    screenful_ranges: Vec<Range<usize>>,
}

/// One way to divide the area below the title between the text and the cluster.
struct TextPlacement {
    text: Rect,
    cluster: Option<Rect>,
    spacing: BlockSpacing,
}

impl SlideLayout {
    /// Lays out a slide on a screen of this size, and splits its text into screenfuls.
    pub(crate) fn new(slide: &ShownSlide, visibility: ClusterVisibility, screen: Rect) -> Self {
        let has_wide_margins = screen.width >= MIN_WIDTH_FOR_WIDE_MARGINS;
        let margin = if has_wide_margins { 4 } else { 2 };
        // If the text is revealed in steps, reserve the room for all of it.
        let blocks = slide.fully_revealed_blocks.as_ref().unwrap_or(&slide.blocks);

        // The row above the footer is kept free for the timeline.
        let mut rest = screen;
        let mut layout = Self {
            footer: inside_margins(take_bottom(&mut rest, 1), margin),
            title: wrap_title(slide, inside_margins(screen, margin)),
            is_roomy: screen.height >= MIN_HEIGHT_FOR_GAPS,
            ..Self::default()
        };
        take_bottom(&mut rest, 1);

        // A very long title is cut, so that it can't take half of the screen.
        layout.title.truncate(usize::from(screen.height / 4));
        if slide.is_cover && visibility == ClusterVisibility::Hidden {
            layout.centre_cover_slide_if_it_fits(blocks, margin, &mut rest);
        }
        layout.place_title_and_header(margin, &mut rest);

        let placement = if visibility == ClusterVisibility::Hidden {
            layout.choose_placement_without_cluster(blocks, inside_margins(rest, margin))
        } else {
            choose_placement_with_cluster(slide, blocks, visibility, rest, margin)
        };
        layout.text_area = placement.text;
        if let Some(cluster_area) = placement.cluster {
            // The rows of the logs begin with a space, so they need one column less of a margin.
            let cluster_margin = if has_wide_margins { margin - 1 } else { 0 };
            layout.place_cluster(cluster_area, cluster_margin);
        }

        layout.text_rows = typeset_text(&slide.blocks, placement.spacing, placement.text.width).rows;
        layout.screenful_ranges = split_into_screenfuls(&layout.text_rows, placement.text.height);
        layout
    }

    /// Centres a cover slide if it fits, by removing the blank rows above it from `rest`.
    fn centre_cover_slide_if_it_fits(&mut self, blocks: &[TextBlock], margin: u16, rest: &mut Rect) {
        let text_width = inside_margins(*rest, margin).width;
        let text_rows = typeset_text(blocks, BlockSpacing::Usual, text_width).rows.len();
        // The title is followed by its underline and a blank row.
        let height = to_height(self.title.len()) + 2 + to_height(text_rows);

        self.is_centred = height <= rest.height;
        let blank_rows = rest.height.saturating_sub(height) / 2;
        take_top(rest, blank_rows);
    }

    /// Takes the rows of the title and the header from `rest`, with the blank rows around them.
    fn place_title_and_header(&mut self, margin: u16, rest: &mut Rect) {
        let has_gaps = !self.title.is_empty() && self.is_roomy;
        if has_gaps && !self.is_centred {
            take_top(rest, 1);
        }

        self.title_area = inside_margins(take_top(rest, to_height(self.title.len())), margin);
        self.header = take_top(rest, 1);

        if has_gaps || self.is_centred {
            take_top(rest, 1);
        }
    }

    fn choose_placement_without_cluster(&self, blocks: &[TextBlock], body: Rect) -> TextPlacement {
        if !self.is_centred {
            return choose_text_only_placement(blocks, body);
        }

        // Without a title, a short text is the statement of the slide, so it is bold like a caption.
        if self.title.is_empty() && is_caption(blocks) {
            TextPlacement::new_text_only(body, BlockSpacing::Caption)
        } else {
            TextPlacement::new_text_only(body, BlockSpacing::Usual)
        }
    }

    /// Gives the cluster `area` without its margins. `text_area` must be set already.
    fn place_cluster(&mut self, mut area: Rect, margin: u16) {
        self.is_text_beside_cluster = area.x > self.text_area.x;

        // Beside the text, the cluster only needs its right margin.
        if !self.is_text_beside_cluster {
            if self.is_roomy {
                take_top(&mut area, 1);
            }
            take_left(&mut area, margin);
        }
        area.width = area.width.saturating_sub(margin);
        self.cluster = Some(area);
    }

    /// Returns the number of screens that the text needs. It is at least 1.
    pub(crate) const fn screenful_count(&self) -> usize {
        self.screenful_ranges.len()
    }

    /// Returns the number of rows that the text needs, and the number that fit on the screen.
    pub(crate) const fn needed_and_available_rows(&self) -> (usize, u16) {
        (self.text_rows.len(), self.text_area.height)
    }

    /// Returns true if the slide shows no cluster.
    pub(crate) const fn is_text_only(&self) -> bool {
        self.cluster.is_none()
    }

    /// Returns true if the slide number goes beside the title, and false if it goes in the footer.
    pub(super) const fn has_number_beside_title(&self) -> bool {
        !self.title.is_empty() && !self.is_centred
    }

    /// Returns the rows of the screenful with this index. Past the end, returns those of the last.
    pub(super) fn screenful_rows(&self, index: usize) -> &[SlideTextRow] {
        match self.screenful_ranges.get(index).or(self.screenful_ranges.last()) {
            Some(range) => &self.text_rows[range.clone()],
            None => &[],
        }
    }

    /// Returns the area of the line below the title.
    pub(super) const fn underline_area(&self) -> Rect {
        Rect {
            y: self.header.y,
            height: self.header.height,
            ..self.title_area
        }
    }
}

impl TextPlacement {
    const fn new_text_only(text: Rect, spacing: BlockSpacing) -> Self {
        Self {
            text,
            cluster: None,
            spacing,
        }
    }

    fn new_above_cluster(text_height: u16, spacing: BlockSpacing, mut body: Rect, margin: u16) -> Self {
        let text = inside_margins(take_top(&mut body, text_height), margin);
        Self {
            text,
            cluster: Some(body),
            spacing,
        }
    }

    fn new_beside_cluster(text_width: u16, spacing: BlockSpacing, mut body: Rect, margin: u16) -> Self {
        take_left(&mut body, margin);
        let text = take_left(&mut body, text_width);
        take_left(&mut body, 2);
        Self {
            text,
            cluster: Some(body),
            spacing,
        }
    }

    /// Returns true if the text fits, even if code or a table has to wrap.
    fn fits_text(&self, blocks: &[TextBlock]) -> bool {
        let rows = typeset_text(blocks, self.spacing, self.text.width).rows;
        rows.len() <= self.text.height.into()
    }

    /// Returns true if the text fits, and no code or table has to wrap.
    fn fits_text_comfortably(&self, blocks: &[TextBlock]) -> bool {
        let TypesetText { rows, is_squeezed } = typeset_text(blocks, self.spacing, self.text.width);
        rows.len() <= self.text.height.into() && !is_squeezed
    }
}

/// Returns `area` without `margin` columns on each side.
fn inside_margins(area: Rect, margin: u16) -> Rect {
    area.inner(Margin::new(margin, 0))
}

/// Converts a number of rows. The result is capped, so that adding a few heights can't overflow.
fn to_height(row_count: usize) -> u16 {
    u16::try_from(row_count).unwrap_or(u16::MAX).min(u16::MAX / 4)
}

/// Wraps the slide's title, leaving room in `area` for the slide number.
fn wrap_title(slide: &ShownSlide, area: Rect) -> Vec<String> {
    let Some(title) = &slide.title else {
        return Vec::new();
    };

    let max_width = area.width.saturating_sub(SLIDE_NUMBER_WIDTH);
    wrap_spans(&[TextSpan::plain(title)], ColourRole::Text, max_width)
        .into_iter()
        .map(|row| row.spans.into_iter().map(|(text, _)| text).collect())
        .collect()
}

/// Returns the most generous placement in which a text without a cluster fits.
fn choose_text_only_placement(blocks: &[TextBlock], body: Rect) -> TextPlacement {
    let readable_area = Rect {
        width: body.width.min(MAX_READABLE_WIDTH),
        ..body
    };
    for spacing in [BlockSpacing::Airy, BlockSpacing::Usual] {
        let placement = TextPlacement::new_text_only(readable_area, spacing);
        if placement.fits_text_comfortably(blocks) {
            return placement;
        }
    }

    for spacing in [BlockSpacing::Usual, BlockSpacing::Tight] {
        let placement = TextPlacement::new_text_only(body, spacing);
        if placement.fits_text(blocks) {
            return placement;
        }
    }

    // Nothing fits, so the text gets several screenfuls.
    TextPlacement::new_text_only(body, BlockSpacing::Usual)
}

/// Returns the best placement for a text and the cluster. It drops the cluster only if `visibility`
/// is `IfRoom`.
fn choose_placement_with_cluster(
    slide: &ShownSlide,
    blocks: &[TextBlock],
    visibility: ClusterVisibility,
    body: Rect,
    margin: u16,
) -> TextPlacement {
    let full_width = body.width.saturating_sub(2 * margin);
    let beside = |width, spacing| TextPlacement::new_beside_cluster(width, spacing, body, margin);
    let above = |height, spacing| TextPlacement::new_above_cluster(height, spacing, body, margin);

    // A short text is a caption above the cluster.
    if let Some(height) = measure_caption_height(slide, blocks, full_width) {
        return above(height.min(body.height / 2), BlockSpacing::Caption);
    }

    // A longer text goes beside the cluster, which gets as much width as the text can spare.
    let max_width = body.width.saturating_sub(2 * margin + MIN_CLUSTER_WIDTH);
    let usual_width = (body.width * 34 / 100).min(max_width);
    let has_room_beside = max_width >= MIN_SIDE_TEXT_WIDTH;
    if has_room_beside {
        for (width, spacing) in [
            (usual_width, BlockSpacing::Airy),
            (usual_width, BlockSpacing::Usual),
            (usual_width.midpoint(max_width), BlockSpacing::Usual),
            (max_width, BlockSpacing::Usual),
        ] {
            let placement = beside(width, spacing);
            if placement.fits_text_comfortably(blocks) {
                return placement;
            }
        }
    }

    // Otherwise it goes above the cluster, if both fit.
    for spacing in [BlockSpacing::Usual, BlockSpacing::Tight] {
        let height = to_height(typeset_text(blocks, spacing, full_width).rows.len());
        if height + MIN_CLUSTER_HEIGHT <= body.height {
            return above(height, spacing);
        }
    }

    if visibility == ClusterVisibility::IfRoom {
        return choose_text_only_placement(blocks, inside_margins(body, margin));
    }

    // The cluster must be shown, so the text is squeezed, or gets several screenfuls.
    if !has_room_beside {
        return above(body.height / 3, BlockSpacing::Tight);
    }
    for spacing in [BlockSpacing::Usual, BlockSpacing::Tight] {
        let placement = beside(max_width, spacing);
        if placement.fits_text(blocks) {
            return placement;
        }
    }
    beside(max_width, BlockSpacing::Usual)
}

/// Returns the rows to reserve for `blocks` as a caption, or `None` if they are no short caption.
///
/// Neighbouring captions get the height of the tallest one, so that the cluster stays still.
fn measure_caption_height(slide: &ShownSlide, blocks: &[TextBlock], width: u16) -> Option<u16> {
    if !is_caption(blocks) {
        return None;
    }
    let count_rows = |blocks: &[TextBlock]| typeset_text(blocks, BlockSpacing::Caption, width).rows.len();
    let mut rows = count_rows(blocks);
    if rows > MAX_CAPTION_ROWS {
        return None;
    }

    for neighbour in &slide.neighbour_captions {
        let neighbour_rows = count_rows(neighbour);
        if neighbour_rows <= MAX_CAPTION_ROWS {
            rows = rows.max(neighbour_rows);
        }
    }
    Some(to_height(rows))
}

/// Splits rows into screenfuls of up to `height` rows. A screenful ends before a block or a list
/// item, unless that would leave more than half of it empty.
fn split_into_screenfuls(rows: &[SlideTextRow], height: u16) -> Vec<Range<usize>> {
    let height = usize::from(height.max(1));

    let mut screenfuls = Vec::new();
    let mut start = 0;
    while rows.len() - start > height {
        let min_end = start + height.div_ceil(2);
        let max_end = start + height;
        let end = (min_end..=max_end)
            .rfind(|end| rows[*end].starts_block)
            .unwrap_or(max_end);
        screenfuls.push(start..end);
        start = end;
    }

    screenfuls.push(start..rows.len());
    screenfuls
}
