//! Computes the positions of islands and cards. They depend only on the groups and the area, so
//! cards stay still while the cluster runs.

use raft_consensus::types::NodeId;
use ratatui::layout::{Position, Rect, Size};

use super::card;
use crate::describe::groups::PartitionGroup;
use crate::draw::pane;
use crate::state::frame::FrameInput;

/// The sizes of cards with a frame, largest first.
const FRAMED_CARD_SIZES: [Size; 5] = [
    Size::new(25, card::MIN_HEIGHT_WITH_MARGIN),
    Size::new(21, 4),
    Size::new(17, 4),
    Size::new(15, 4),
    Size::new(11, 3),
];
/// The size of a card without a frame.
const SINGLE_ROW_CARD_SIZE: Size = Size::new(8, 1);
/// Minimum width of an area for the two largest card sizes.
const MIN_WIDTH_FOR_WIDE_CARDS: u16 = 90;
/// Minimum height of a wide area for the largest card size.
const MIN_HEIGHT_FOR_LARGEST_CARDS: u16 = 20;
/// Minimum gap between two cards. It has room for a link with a message on it.
const CARD_GAP: Size = Size::new(3, 1);
/// Minimum gap between the largest cards, which must not crowd out the messages.
const LARGE_CARD_GAP: Size = Size::new(8, 2);
/// Maximum space for one card. Cards that are further apart are hard to see together.
const MAX_SPACE_PER_CARD: Size = Size::new(38, 11);
/// The rows, or the columns, that the two opposite edges of a frame take.
const FRAME_EDGES: u16 = 2;

/// The positions of all servers.
pub(in crate::draw) struct ServerLayout {
    pub(super) islands: Vec<PartitionGroupLayout>,
}

/// An island: the positions of the servers in one group.
pub(super) struct PartitionGroupLayout {
    pub(super) group: PartitionGroup,
    /// `None` if there is no partition.
    pub(super) frame: Option<Rect>,
    /// The area for cards and links.
    pub(super) inner: Rect,
    pub(super) cards: Vec<(NodeId, Rect)>,
}

/// The areas of an island, before they are assigned to a group and its servers.
struct IslandAreas {
    frame: Option<Rect>,
    inner: Rect,
    cards: Vec<Rect>,
}

impl PartitionGroupLayout {
    fn new(group: PartitionGroup, areas: IslandAreas) -> Self {
        Self {
            cards: group.servers.iter().copied().zip(areas.cards).collect(),
            group,
            frame: areas.frame,
            inner: areas.inner,
        }
    }
}

impl ServerLayout {
    /// Lays out the servers with the largest cards that fit. Returns `None` if even the smallest
    /// cards don't fit.
    pub(in crate::draw) fn new(input: &FrameInput<'_>, area: Rect) -> Option<Self> {
        let groups = input.visible_or_drafted_partition_groups();
        let group_sizes: Vec<u16> = groups
            .iter()
            .map(|group| saturate_to_u16(group.servers.len()))
            .collect();
        let all_areas = lay_out_groups_with_largest_cards(input, &group_sizes, area)?;

        let islands = groups
            .into_iter()
            .zip(all_areas)
            .map(|(group, areas)| PartitionGroupLayout::new(group, areas))
            .collect();
        Some(Self { islands })
    }

    /// Returns the cards of all islands, each with its server.
    fn all_cards(&self) -> impl Iterator<Item = (NodeId, Rect)> {
        self.islands.iter().flat_map(|island| &island.cards).copied()
    }

    /// Returns the server whose card is at this position.
    pub(in crate::draw) fn find_server_at(&self, position: Position) -> Option<NodeId> {
        let (server, _) = self.all_cards().find(|(_, card)| card.contains(position))?;
        Some(server)
    }

    /// Returns the area of a server's card.
    pub(super) fn find_card(&self, server: NodeId) -> Option<Rect> {
        let (_, card) = self.all_cards().find(|(id, _)| *id == server)?;
        Some(card)
    }

    /// True if the cards have frames.
    pub(in crate::draw) fn has_framed_cards(&self) -> bool {
        self.all_cards()
            .all(|(_, card)| card.height > SINGLE_ROW_CARD_SIZE.height)
    }

    /// True if the cards have a separate row for the name of a role, such as `leader`.
    pub(in crate::draw) fn has_room_for_role_names(&self) -> bool {
        self.all_cards().all(|(_, card)| card.height > FRAME_EDGES + 1)
    }
}

fn saturate_to_u16(count: usize) -> u16 {
    u16::try_from(count).unwrap_or(u16::MAX)
}

/// Tries card sizes from large to small, and returns the areas of the first layout that fits.
fn lay_out_groups_with_largest_cards(
    input: &FrameInput<'_>,
    group_sizes: &[u16],
    area: Rect,
) -> Option<Vec<IslandAreas>> {
    let framed_sizes = match (area.width, area.height) {
        (MIN_WIDTH_FOR_WIDE_CARDS.., MIN_HEIGHT_FOR_LARGEST_CARDS..) => &FRAMED_CARD_SIZES[..],
        (MIN_WIDTH_FOR_WIDE_CARDS.., _) => &FRAMED_CARD_SIZES[1..],
        _ => &FRAMED_CARD_SIZES[2..],
    };

    for base_sizes in [framed_sizes, &[SINGLE_ROW_CARD_SIZE]] {
        // Smaller cards in two columns are better than three cards in one column, in which a link
        // passes behind a card.
        for min_columns in [2, 1] {
            let mut card_sizes = base_sizes
                .iter()
                .flat_map(|size| card::list_card_sizes_widest_first(input, *size));
            let areas = card_sizes
                .find_map(|card_size| place_partition_groups(group_sizes, min_columns, card_size, area));
            if areas.is_some() {
                return areas;
            }
        }
    }
    None
}

/// Places one island for each group, in as few rows as possible. Returns `None` if they don't fit.
fn place_partition_groups(
    group_sizes: &[u16],
    min_columns: u16,
    card_size: Size,
    area: Rect,
) -> Option<Vec<IslandAreas>> {
    // Without a partition, the only island fills the area and has no frame.
    if let [server_count] = *group_sizes {
        return Some(vec![IslandAreas {
            frame: None,
            inner: area,
            cards: arrange_cards(server_count, card_size, area)?,
        }]);
    }

    (1..=group_sizes.len())
        .find_map(|max_rows| place_groups_in_rows(group_sizes, max_rows, min_columns, card_size, area))
}

/// Distributes the islands over up to `max_rows` rows of equal height. Returns `None` if they don't
/// fit.
fn place_groups_in_rows(
    group_sizes: &[u16],
    max_rows: usize,
    min_columns: u16,
    card_size: Size,
    area: Rect,
) -> Option<Vec<IslandAreas>> {
    let rows = group_sizes.chunks(group_sizes.len().div_ceil(max_rows));
    let height = area.height / saturate_to_u16(rows.len());

    let mut islands = Vec::new();
    for (row_index, sizes_in_row) in (0..).zip(rows) {
        let row_area = Rect {
            y: area.y + row_index * height,
            height,
            ..area
        };
        islands.extend(place_groups_side_by_side(
            sizes_in_row,
            min_columns,
            card_size,
            row_area,
        )?);
    }
    Some(islands)
}

/// Fills `area` with one row of framed islands. An island with three or more cards gets at least
/// `min_columns` columns of cards. Returns `None` if the islands don't fit.
fn place_groups_side_by_side(
    group_sizes: &[u16],
    min_columns: u16,
    card_size: Size,
    area: Rect,
) -> Option<Vec<IslandAreas>> {
    // The height limits the cards per column, which determines how many columns each island needs.
    let height_after_first_card = area.height.checked_sub(FRAME_EDGES + card_size.height)?;
    let cards_per_column = height_after_first_card / (card_size.height + CARD_GAP.height) + 1;
    let count_columns = |card_count: &u16| {
        let column_count = card_count.div_ceil(cards_per_column);
        column_count.max(if *card_count > 2 { min_columns } else { 1 })
    };
    let column_counts: Vec<u16> = group_sizes.iter().map(count_columns).collect();

    let min_width =
        |columns: &u16| columns * (card_size.width + CARD_GAP.width) - CARD_GAP.width + FRAME_EDGES;
    let spare_width = area
        .width
        .checked_sub(column_counts.iter().map(min_width).sum())?;
    let total_columns: u16 = column_counts.iter().sum();

    let mut islands = Vec::new();
    let mut columns_before = 0;
    let mut x = area.x;
    for (card_count, column_count) in group_sizes.iter().zip(&column_counts) {
        // Share the spare width in proportion to the columns. Rounding the running total, instead
        // of each share, makes the shares add up exactly.
        let spare_before = scale_by_fraction(spare_width, columns_before, total_columns);
        let spare_after = scale_by_fraction(spare_width, columns_before + column_count, total_columns);
        let width = min_width(column_count) + spare_after - spare_before;

        let frame = Rect::new(x, area.y, width, area.height);
        let inner = pane::area_inside_frame(frame);
        islands.push(IslandAreas {
            frame: Some(frame),
            inner,
            cards: arrange_cards(*card_count, card_size, inner)?,
        });

        columns_before += column_count;
        x += width;
    }
    Some(islands)
}

/// Returns `length * numerator / denominator`, rounded to the nearest integer.
fn scale_by_fraction(length: u16, numerator: u16, denominator: u16) -> u16 {
    let [length, numerator, denominator] = [length, numerator, denominator.max(1)].map(u32::from);
    let rounded = (2 * length * numerator + denominator) / (2 * denominator);
    u16::try_from(rounded).unwrap_or(u16::MAX)
}

/// Places cards clockwise in a ring if they fit, or else in rows. Returns `None` if no arrangement
/// fits.
fn arrange_cards(card_count: u16, card_size: Size, area: Rect) -> Option<Vec<Rect>> {
    // Try each arrangement in a compact box first, and then in the whole area.
    let box_sizes = [compact_box_size(card_count, card_size, area), area.as_size()];
    let try_arrangement = |positions: Vec<RelativePosition>| {
        box_sizes
            .into_iter()
            .find_map(|box_size| place_cards_in_box(&positions, card_size, box_size, area))
    };

    if card_count > 2
        && let Some(cards) = try_arrangement(positions_in_ring(card_count))
    {
        return Some(cards);
    }

    // Two cards go side by side in a wide area, and one above the other in a narrow one.
    let is_wide = area.width >= 3 * card_size.width;
    if card_count == 2
        && is_wide
        && let Some(cards) = try_arrangement(positions_in_rows(card_count, 1))
    {
        return Some(cards);
    }

    // A single row is the last resort.
    let mut row_counts = (2..=card_count).chain([1]);
    row_counts.find_map(|row_count| try_arrangement(positions_in_rows(card_count, row_count)))
}

/// Returns the size of a box that keeps the cards close together, and leaves a margin in `area`.
fn compact_box_size(card_count: u16, card_size: Size, area: Rect) -> Size {
    let cards_per_side = card_count.isqrt() + 1;
    let box_length = |area_length: u16, max_per_card: u16, card_length: u16| {
        let length_within_margins = area_length.saturating_sub(2);
        length_within_margins
            .min(max_per_card * cards_per_side)
            .max(card_length)
    };
    let width = box_length(area.width, MAX_SPACE_PER_CARD.width, card_size.width);
    let height = box_length(area.height, MAX_SPACE_PER_CARD.height, card_size.height);

    // A low area has no rows to spare for a margin.
    let is_low = area.height < 4 * card_size.height;
    Size::new(width, if is_low { area.height } else { height })
}

/// Places a card at each position within a box that is centred in `area`. Returns `None` if the
/// cards or the box don't fit, or if two cards are too close.
fn place_cards_in_box(
    positions: &[RelativePosition],
    card_size: Size,
    box_size: Size,
    area: Rect,
) -> Option<Vec<Rect>> {
    let max_x_offset = box_size.width.checked_sub(card_size.width)?;
    let max_y_offset = box_size.height.checked_sub(card_size.height)?;
    let box_x = area.x + area.width.checked_sub(box_size.width)? / 2;
    let box_y = area.y + area.height.checked_sub(box_size.height)? / 2;

    let place_card = |position: &RelativePosition| {
        let x = box_x + scale_by_fraction(max_x_offset, position.x, RELATIVE_MAX);
        let y = box_y + scale_by_fraction(max_y_offset, position.y, RELATIVE_MAX);
        Rect::from((Position::new(x, y), card_size))
    };
    let cards: Vec<Rect> = positions.iter().map(place_card).collect();

    if have_minimum_gaps(&cards) {
        Some(cards)
    } else {
        None
    }
}

/// True if every two cards are far enough apart for a link with a message between them.
fn have_minimum_gaps(cards: &[Rect]) -> bool {
    let has_large_cards = cards
        .iter()
        .any(|card| card.height >= card::MIN_HEIGHT_WITH_MARGIN);
    let gap = if has_large_cards { LARGE_CARD_GAP } else { CARD_GAP };
    let with_gap = |card: &Rect| Rect {
        width: card.width + gap.width,
        height: card.height + gap.height,
        ..*card
    };

    for (index, card) in cards.iter().enumerate() {
        for earlier_card in &cards[..index] {
            if with_gap(card).intersects(with_gap(earlier_card)) {
                return false;
            }
        }
    }
    true
}

/// The coordinate of the right or the bottom edge in a [`RelativePosition`].
const RELATIVE_MAX: u16 = 1000;

/// A position in an area of any size. Both coordinates go from 0 to [`RELATIVE_MAX`].
struct RelativePosition {
    x: u16,
    y: u16,
}

/// Returns the corners of a regular polygon, stretched to fill the area. They go clockwise from the
/// top.
fn positions_in_ring(card_count: u16) -> Vec<RelativePosition> {
    let angles =
        (0..card_count).map(|index| std::f64::consts::TAU * f64::from(index) / f64::from(card_count));
    let (x_values, y_values): (Vec<f64>, Vec<f64>) = angles.map(|angle| (angle.sin(), -angle.cos())).unzip();

    normalize_coordinates(&x_values)
        .zip(normalize_coordinates(&y_values))
        .map(|(x, y)| RelativePosition { x, y })
        .collect()
}

/// Scales values so that the lowest is 0 and the highest is [`RELATIVE_MAX`].
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a share of a `u16` is one"
)]
fn normalize_coordinates(values: &[f64]) -> impl Iterator<Item = u16> {
    let min = values.iter().copied().fold(f64::INFINITY, f64::min);
    let max = values.iter().copied().fold(f64::NEG_INFINITY, f64::max);

    values.iter().map(move |value| {
        let fraction = (value - min) / (max - min);
        (fraction * f64::from(RELATIVE_MAX)).round() as u16
    })
}

/// Returns the positions of cards in rows, in reading order. If the rows differ in length, the
/// upper ones are shorter.
fn positions_in_rows(card_count: u16, row_count: u16) -> Vec<RelativePosition> {
    // Spreads slots evenly from edge to edge. A lone slot is centred.
    let slot_coordinate = |slot: u16, slot_count: u16| {
        if slot_count > 1 {
            scale_by_fraction(RELATIVE_MAX, slot, slot_count - 1)
        } else {
            RELATIVE_MAX / 2
        }
    };

    // There is also a slot between each two cards of the longest row, to centre a shorter row.
    let max_row_length = card_count.div_ceil(row_count);
    let mut positions = Vec::new();
    for row in 0..row_count {
        let row_length = (card_count + row) / row_count;
        for column in 0..row_length {
            let slot = 2 * column + max_row_length - row_length;
            positions.push(RelativePosition {
                x: slot_coordinate(slot, 2 * max_row_length - 1),
                y: slot_coordinate(row, row_count),
            });
        }
    }
    positions
}
