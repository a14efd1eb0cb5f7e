//! Divides the screen between the title, the text and the cluster.
//!
//! The plan depends only on the slide and the size. So the cluster stays still while it plays, and `check`
//! knows what fits without a screen.

use std::ops::Range;

use raft_play_files::__private::slides::{ClusterVisibility, TextBlock, TextSpan};
use ratatui::layout::{Margin, Rect};

use super::lines::{self, ColourRole, SlideTextRow};
use super::typeset::{BlockSpacing, TypesetText, typeset};
use crate::draw::layout::{take_bottom, take_left, take_top};
use crate::state::slide::{ShownSlide, is_caption};

/// Size from which a slide has wider margins.
const ROOMY_COLUMNS: u16 = 96;
const ROOMY_ROWS: u16 = 28;
/// Columns that the title leaves to the number of the slide.
const NUMBER_COLUMNS: u16 = 18;
/// The most rows of a caption.
const CAPTION_ROWS: usize = 4;
/// The least size of a cluster with its logs.
const CLUSTER_COLUMNS: u16 = 46;
const CLUSTER_ROWS: u16 = 16;
/// The least width of a text beside the cluster.
const BESIDE_COLUMNS: u16 = 26;
/// The most width of a text, unless it needs more. Longer lines are hard to follow.
const READABLE_COLUMNS: u16 = 92;

/// The areas of a slide, and its text in rows.
#[derive(Debug, Default)]
pub(crate) struct SlideLayout {
    pub(super) title: Vec<String>,
    pub(super) title_area: Rect,
    /// The row below the title. The status line takes it when the user touches the cluster.
    pub(in crate::draw) header: Rect,
    pub(super) text_area: Rect,
    pub(super) footer: Rect,
    /// The area for the cluster. `None` if the text is alone.
    pub(in crate::draw) cluster: Option<Rect>,
    /// True if the text is beside the cluster.
    pub(in crate::draw) is_beside: bool,
    /// True if the screen is high enough for empty rows between the parts.
    pub(in crate::draw) is_roomy: bool,
    pub(super) is_centred: bool,
    rows: Vec<SlideTextRow>,
    screenfuls: Vec<Range<usize>>,
}

/// A place for the text.
struct TextPlacement {
    text: Rect,
    cluster: Option<Rect>,
    spacing: BlockSpacing,
}

impl SlideLayout {
    pub(crate) fn of(slide: &ShownSlide, visibility: ClusterVisibility, screen: Rect) -> Self {
        let margin = if screen.width >= ROOMY_COLUMNS { 4 } else { 2 };
        let inset = |area: Rect| area.inner(Margin::new(margin, 0));
        let is_roomy = screen.height >= ROOMY_ROWS;

        let mut rest = screen;
        let mut layout = Self {
            footer: inset(take_bottom(&mut rest, 1)),
            title: title_of(slide, inset(screen).width.saturating_sub(NUMBER_COLUMNS)),
            is_roomy,
            ..Self::default()
        };
        take_bottom(&mut rest, 1);

        // A title that would take half of the screen is cut.
        layout.title.truncate(usize::from(screen.height / 4));
        let title_rows = rows(layout.title.len());
        let blocks = slide.whole.as_ref().unwrap_or(&slide.blocks);
        if slide.is_cover && visibility == ClusterVisibility::Hidden {
            let height =
                title_rows + 2 + rows(typeset(blocks, BlockSpacing::Usual, inset(rest).width).rows.len());
            layout.is_centred = height <= rest.height;
            let above = rest.height.saturating_sub(height) / 2;
            take_top(&mut rest, above);
        }

        let has_space = title_rows > 0 && is_roomy;
        take_top(&mut rest, (has_space && !layout.is_centred).into());
        layout.title_area = inset(take_top(&mut rest, title_rows));
        layout.header = take_top(&mut rest, 1);
        take_top(&mut rest, (has_space || layout.is_centred).into());

        let placement = match visibility {
            // Without a title, the text is the statement of the slide.
            ClusterVisibility::Hidden if layout.is_centred && title_rows == 0 && is_caption(blocks) => {
                TextPlacement::alone(inset(rest), BlockSpacing::Caption)
            }
            ClusterVisibility::Hidden if layout.is_centred => {
                TextPlacement::alone(inset(rest), BlockSpacing::Usual)
            }
            ClusterVisibility::Hidden => place_alone(blocks, inset(rest)),
            ClusterVisibility::IfRoom | ClusterVisibility::Shown => {
                place_with_cluster(slide, blocks, visibility, rest, margin)
            }
        };
        layout.text_area = placement.text;
        layout.is_beside = placement
            .cluster
            .is_some_and(|cluster| cluster.x > placement.text.x);
        layout.cluster = placement.cluster.map(|mut cluster| {
            take_top(&mut cluster, (is_roomy && !layout.is_beside).into());

            // The rows of the logs begin with a space.
            let indent = if screen.width >= ROOMY_COLUMNS {
                margin - 1
            } else {
                0
            };
            take_left(&mut cluster, if layout.is_beside { 0 } else { indent });
            cluster.width = cluster.width.saturating_sub(indent);
            cluster
        });
        layout.rows = typeset(&slide.blocks, placement.spacing, placement.text.width).rows;
        layout.screenfuls = screenfuls_of(&layout.rows, placement.text.height);
        layout
    }

    /// Returns the number of screens that the text needs.
    pub(crate) const fn screenfuls(&self) -> usize {
        self.screenfuls.len()
    }

    /// Returns the number of rows that the text needs, and the number that it has.
    pub(crate) const fn rows(&self) -> (usize, u16) {
        (self.rows.len(), self.text_area.height)
    }

    /// True if the text is alone.
    pub(crate) const fn is_alone(&self) -> bool {
        self.cluster.is_none()
    }

    /// Returns the rows of a screenful, or of the last one.
    pub(super) fn screenful(&self, place: usize) -> &[SlideTextRow] {
        let range = self.screenfuls.get(place).or(self.screenfuls.last());
        range.map_or(&[], |range| &self.rows[range.clone()])
    }

    /// Returns the line below the title.
    pub(super) const fn rule(&self) -> Rect {
        Rect {
            y: self.header.y,
            height: self.header.height,
            ..self.title_area
        }
    }
}

impl TextPlacement {
    const fn alone(text: Rect, spacing: BlockSpacing) -> Self {
        Self {
            text,
            cluster: None,
            spacing,
        }
    }

    fn above(height: u16, spacing: BlockSpacing, mut body: Rect, margin: u16) -> Self {
        let text = take_top(&mut body, height).inner(Margin::new(margin, 0));
        Self {
            text,
            cluster: Some(body),
            spacing,
        }
    }

    fn beside(columns: u16, spacing: BlockSpacing, mut body: Rect, margin: u16) -> Self {
        take_left(&mut body, margin);
        let text = take_left(&mut body, columns);
        take_left(&mut body, 2);
        Self {
            text,
            cluster: Some(body),
            spacing,
        }
    }

    /// True if a text fits, and can be read without effort unless it may be squeezed.
    fn holds(&self, blocks: &[TextBlock], may_squeeze: bool) -> bool {
        let TypesetText { rows, is_squeezed } = typeset(blocks, self.spacing, self.text.width);
        rows.len() <= self.text.height.into() && (may_squeeze || !is_squeezed)
    }
}

/// Converts a number of rows. It stays small enough to be added to others.
fn rows(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX).min(u16::MAX / 4)
}

fn title_of(slide: &ShownSlide, room: u16) -> Vec<String> {
    let text: Vec<TextSpan> = slide.title.iter().map(TextSpan::plain).collect();
    let rows = lines::wrap(&text, ColourRole::Text, room).into_iter();
    rows.map(|row| row.pieces.into_iter().map(|(text, _)| text).collect())
        .collect()
}

/// Takes the most generous setting that fits.
fn place_alone(blocks: &[TextBlock], body: Rect) -> TextPlacement {
    let readable = Rect {
        width: body.width.min(READABLE_COLUMNS),
        ..body
    };
    let choices = [
        (readable, BlockSpacing::Airy, false),
        (readable, BlockSpacing::Usual, false),
        (body, BlockSpacing::Usual, true),
        (body, BlockSpacing::Tight, true),
    ];

    let fitting = choices.into_iter().find_map(|(area, spacing, may_squeeze)| {
        Some(TextPlacement::alone(area, spacing)).filter(|placement| placement.holds(blocks, may_squeeze))
    });
    fitting.unwrap_or(TextPlacement::alone(body, BlockSpacing::Usual))
}

fn place_with_cluster(
    slide: &ShownSlide,
    blocks: &[TextBlock],
    visibility: ClusterVisibility,
    body: Rect,
    margin: u16,
) -> TextPlacement {
    let room = body.width.saturating_sub(2 * margin);
    let height_of = |blocks: &[TextBlock], spacing| typeset(blocks, spacing, room).rows.len();

    let own = is_caption(blocks).then(|| height_of(blocks, BlockSpacing::Caption));
    if let Some(own) = own.filter(|own| *own <= CAPTION_ROWS) {
        let others = slide
            .neighbours
            .iter()
            .map(|blocks| height_of(blocks, BlockSpacing::Caption));
        let height = others
            .filter(|height| *height <= CAPTION_ROWS)
            .fold(own, usize::max);
        return TextPlacement::above(
            rows(height).min(body.height / 2),
            BlockSpacing::Caption,
            body,
            margin,
        );
    }

    // The cluster gets as much width as the text can spare.
    let widest = body.width.saturating_sub(2 * margin + CLUSTER_COLUMNS);
    let usual = (body.width * 34 / 100).min(widest);
    let has_width = widest >= BESIDE_COLUMNS;
    let beside = |columns, spacing| has_width.then(|| TextPlacement::beside(columns, spacing, body, margin));
    let above = |spacing| {
        let height = rows(height_of(blocks, spacing));
        (height + CLUSTER_ROWS <= body.height).then(|| TextPlacement::above(height, spacing, body, margin))
    };

    let is_easy = |placement: &TextPlacement| placement.holds(blocks, false);
    let fits = |placement: &TextPlacement| placement.holds(blocks, true);
    let easy = beside(usual, BlockSpacing::Airy)
        .filter(is_easy)
        .or_else(|| beside(usual, BlockSpacing::Usual).filter(is_easy))
        .or_else(|| beside(usual.midpoint(widest), BlockSpacing::Usual).filter(is_easy))
        .or_else(|| beside(widest, BlockSpacing::Usual).filter(is_easy))
        .or_else(|| above(BlockSpacing::Usual))
        .or_else(|| above(BlockSpacing::Tight));
    if let Some(placement) = easy {
        return placement;
    }
    if visibility == ClusterVisibility::IfRoom {
        return place_alone(blocks, body.inner(Margin::new(margin, 0)));
    }

    let tight = beside(widest, BlockSpacing::Usual)
        .filter(fits)
        .or_else(|| beside(widest, BlockSpacing::Tight).filter(fits));
    tight
        .or_else(|| beside(widest, BlockSpacing::Usual))
        .unwrap_or_else(|| TextPlacement::above(body.height / 3, BlockSpacing::Tight, body, margin))
}

/// Divides a text that is too long. A screenful ends before a block or an item, unless that wastes half of
/// it.
fn screenfuls_of(rows: &[SlideTextRow], height: u16) -> Vec<Range<usize>> {
    let height = usize::from(height.max(1));
    let mut screenfuls = Vec::new();
    let mut start = 0;
    while rows.len() - start > height {
        let mut ends = start + height.div_ceil(2)..=start + height;
        let end = ends.rfind(|end| rows[*end].is_start).unwrap_or(start + height);
        screenfuls.push(start..end);
        start = end;
    }
    screenfuls.push(start..rows.len());
    screenfuls
}
