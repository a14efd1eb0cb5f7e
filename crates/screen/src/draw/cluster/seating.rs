//! The positions of islands and cards. They depend only on the groups and the area, so cards
//! stay still while the cluster runs.

use raft_consensus::types::NodeId;
use ratatui::layout::{Position, Rect, Size};

use super::card;
use crate::describe::groups::PartitionGroup;
use crate::draw::pane;
use crate::state::view::PaneInput;

/// The sizes of cards with a frame, largest first.
const CARDS: [Size; 5] = [
    Size::new(25, card::MARGIN_FROM),
    Size::new(21, 4),
    Size::new(17, 4),
    Size::new(15, 4),
    Size::new(11, 3),
];
/// The size of a card without a frame.
const LINE: Size = Size::new(8, 1);
/// Width of an area from which it has wide cards.
const WIDE_FROM: u16 = 90;
/// Height from which a wide area has the largest cards.
const HIGH_FROM: u16 = 20;
/// The least room between two cards, for a link with a message on it.
const GAP: Size = Size::new(3, 1);
/// The same for the largest cards, which must not take the room of the messages.
const LARGE_GAP: Size = Size::new(8, 2);
/// The most room that a card gets. Cards that are further apart are hard to see together.
const ROOM: Size = Size::new(38, 11);

/// The places of all servers.
pub(in crate::draw) struct ServerLayout {
    pub(super) islands: Vec<PartitionGroupLayout>,
}

/// The places of one group.
pub(super) struct PartitionGroupLayout {
    pub(super) group: PartitionGroup,
    /// `None` if there is no partition.
    pub(super) frame: Option<Rect>,
    /// The area for cards and links.
    pub(super) inner: Rect,
    pub(super) seats: Vec<(NodeId, Rect)>,
}

impl ServerLayout {
    /// Chooses the largest cards that fit. Returns `None` if not even the smallest ones do.
    pub(in crate::draw) fn of(input: &PaneInput<'_>, area: Rect) -> Option<Self> {
        let groups = input.groups();
        let counts: Vec<u16> = groups.iter().map(|group| count(group.servers.len())).collect();
        // Smaller cards are better than a column of three, in which a link passes behind a card.
        let cards = match (area.width, area.height) {
            (WIDE_FROM.., HIGH_FROM..) => &CARDS[..],
            (WIDE_FROM.., _) => &CARDS[1..],
            _ => &CARDS[2..],
        };
        let with_columns = |least| cards.iter().map(move |card| (*card, least));
        let choices = with_columns(2)
            .chain(with_columns(1))
            .chain([(LINE, 2), (LINE, 1)]);
        let mut choices = choices.flat_map(|(size, least)| {
            let widened = card::sizes(input, size).into_iter();
            widened.map(move |card| (card, least))
        });
        let places = choices.find_map(|(card, least)| match counts[..] {
            [all] => Some(vec![(None, area, arrange(all, card, area)?)]),
            _ => (1..=counts.len()).find_map(|bands| islands(&counts, (bands, least), card, area)),
        })?;
        let island =
            |(group, (frame, inner, cards)): (PartitionGroup, PartitionGroupAreas)| PartitionGroupLayout {
                seats: group.servers.iter().copied().zip(cards).collect(),
                group,
                frame,
                inner,
            };
        Some(Self {
            islands: groups.into_iter().zip(places).map(island).collect(),
        })
    }

    /// Returns the server whose card is at this position.
    pub(in crate::draw) fn node_at(&self, place: Position) -> Option<NodeId> {
        let mut seats = self.islands.iter().flat_map(|island| &island.seats);
        seats.find(|(_, card)| card.contains(place)).map(|(id, _)| *id)
    }

    /// Returns the card of a server.
    pub(super) fn seat(&self, id: NodeId) -> Option<Rect> {
        let mut seats = self.islands.iter().flat_map(|island| &island.seats);
        seats.find(|(own, _)| *own == id).map(|(_, card)| *card)
    }

    /// True if the cards have frames.
    pub(in crate::draw) fn has_frames(&self) -> bool {
        let mut seats = self.islands.iter().flat_map(|island| &island.seats);
        seats.all(|(_, card)| card.height > LINE.height)
    }

    /// True if the cards have room for the word of a role.
    pub(in crate::draw) fn names_roles(&self) -> bool {
        let mut seats = self.islands.iter().flat_map(|island| &island.seats);
        seats.all(|(_, card)| card.height > 3)
    }
}

/// The frame of an island, the area inside, and its cards.
type PartitionGroupAreas = (Option<Rect>, Rect, Vec<Rect>);

fn count(length: usize) -> u16 {
    u16::try_from(length).unwrap_or(u16::MAX)
}

/// Places islands of these sizes next to each other, in `bands` rows of islands. Three or more
/// cards get at least `least` columns.
fn islands(
    counts: &[u16],
    (bands, least): (usize, u16),
    card: Size,
    area: Rect,
) -> Option<Vec<PartitionGroupAreas>> {
    let bands: Vec<&[u16]> = counts.chunks(counts.len().div_ceil(bands)).collect();
    let height = area.height / count(bands.len());
    let rows = (height.checked_sub(2 + card.height)? / (card.height + GAP.height)) + 1;
    let mut places = Vec::new();
    for (band, counts) in (0..).zip(bands) {
        let columns = |cards: &u16| cards.div_ceil(rows).max(if *cards > 2 { least } else { 1 });
        let columns: Vec<u16> = counts.iter().map(columns).collect();
        let needed = |columns: &u16| columns * (card.width + GAP.width) - GAP.width + 2;
        let spare = area.width.checked_sub(columns.iter().map(needed).sum())?;
        let (all, mut before, mut x) = (columns.iter().sum::<u16>(), 0, area.x);
        for (cards, own) in counts.iter().zip(&columns) {
            let width = needed(own) + share(spare, before + own, all) - share(spare, before, all);
            let frame = Rect::new(x, area.y + band * height, width, height);
            places.push((
                Some(frame),
                pane::inner(frame),
                arrange(*cards, card, pane::inner(frame))?,
            ));
            (before, x) = (before + own, x + width);
        }
    }
    Some(places)
}

/// Returns `part / whole` of a length, rounded.
fn share(length: u16, part: u16, whole: u16) -> u16 {
    let [length, part, whole] = [length, part, whole.max(1)].map(u32::from);
    u16::try_from((2 * length * part + whole) / (2 * whole)).unwrap_or(u16::MAX)
}

/// Places cards in a ring if they fit, or else in rows. Both go clockwise.
fn arrange(cards: u16, card: Size, area: Rect) -> Option<Vec<Rect>> {
    let side = cards.isqrt() + 1;
    let roomy = |length: u16, most: u16, least: u16| length.saturating_sub(2).min(most * side).max(least);
    let margined = Size::new(
        roomy(area.width, ROOM.width, card.width),
        roomy(area.height, ROOM.height, card.height),
    );
    let is_low = area.height < 4 * card.height;
    let sizes = [
        Size::new(margined.width, if is_low { area.height } else { margined.height }),
        area.as_size(),
    ];
    let place = |size: Size, corners: &[RelativePosition]| {
        let free = Size::new(
            size.width.checked_sub(card.width)?,
            size.height.checked_sub(card.height)?,
        );
        let x = area.x + area.width.checked_sub(size.width)? / 2;
        let y = area.y + area.height.checked_sub(size.height)? / 2;
        let seat = |corner: &RelativePosition| {
            let position = (
                x + share(free.width, corner.across, WHOLE),
                y + share(free.height, corner.down, WHOLE),
            );
            Rect::from((position.into(), card))
        };
        Some(corners.iter().map(seat).collect::<Vec<_>>()).filter(|seats| are_apart(seats))
    };
    // Two cards stand above each other in a narrow area.
    let ring = (cards > 2).then(|| ring(cards));
    let wide = (area.width >= 3 * card.width).then_some(1);
    let rows = wide
        .filter(|_| cards == 2)
        .into_iter()
        .chain(2..=cards)
        .chain([1]);
    ring.into_iter()
        .chain(rows.map(|rows| in_rows(cards, rows)))
        .find_map(|corners| sizes.into_iter().find_map(|size| place(size, &corners)))
}

fn are_apart(seats: &[Rect]) -> bool {
    let is_large = seats.iter().any(|seat| seat.height >= card::MARGIN_FROM);
    let gap = if is_large { LARGE_GAP } else { GAP };
    let padded = |seat: &Rect| Rect {
        width: seat.width + gap.width,
        height: seat.height + gap.height,
        ..*seat
    };
    let is_apart = |(place, one)| {
        seats[..place]
            .iter()
            .all(|other| !padded(one).intersects(padded(other)))
    };
    seats.iter().enumerate().all(is_apart)
}

/// The right or the lower edge of an area, for a [`RelativePosition`].
const WHOLE: u16 = 1000;

/// A position in an area, from 0 to [`WHOLE`].
struct RelativePosition {
    across: u16,
    down: u16,
}

/// Returns the corners of a regular polygon that fills the area. The first one is at the top.
fn ring(cards: u16) -> Vec<RelativePosition> {
    let angles = (0..cards).map(|place| std::f64::consts::TAU * f64::from(place) / f64::from(cards));
    let (across, down): (Vec<f64>, Vec<f64>) = angles.map(|angle| (angle.sin(), -angle.cos())).unzip();
    let corner = |(across, down)| RelativePosition { across, down };
    stretched(&across).zip(stretched(&down)).map(corner).collect()
}

/// Scales values so that the lowest is 0 and the highest is [`WHOLE`].
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a share of a `u16` is one"
)]
fn stretched(values: &[f64]) -> impl Iterator<Item = u16> {
    let low = values.iter().copied().fold(f64::INFINITY, f64::min);
    let high = values.iter().copied().fold(f64::NEG_INFINITY, f64::max);
    let scaled = move |value: &f64| ((value - low) / (high - low) * f64::from(WHOLE)).round() as u16;
    values.iter().map(scaled)
}

/// Returns rows of cards. Upper rows are the shorter ones, and every second row runs backwards.
fn in_rows(cards: u16, rows: u16) -> Vec<RelativePosition> {
    let along = |place: u16, places: u16| {
        if places > 1 {
            share(WHOLE, place, places - 1)
        } else {
            WHOLE / 2
        }
    };
    let widest = cards.div_ceil(rows);
    let row = |row: u16| {
        let length = (cards + row) / rows;
        // A shorter row is centred.
        let across = move |place: u16| along(2 * place + widest - length, 2 * widest - 1);
        (0..length).map(move |place| RelativePosition {
            across: across(if row.is_multiple_of(2) {
                place
            } else {
                length - 1 - place
            }),
            down: along(row, rows),
        })
    };
    (0..rows).flat_map(row).collect()
}
