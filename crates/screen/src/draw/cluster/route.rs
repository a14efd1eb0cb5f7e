//! The cells through which a link between two cards runs.

use ratatui::layout::{Position, Rect};

/// A cell of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LinkRouteCell {
    pub(super) cell: Position,
    /// The dots of the link in this cell, as the bits of a Braille pattern.
    pub(super) dots: u8,
}

/// A position in dots. A cell is two dots wide and four dots high.
type BrailleDotPosition = (i32, i32);

/// The bit of each dot in a Braille pattern, by column and row.
const BITS: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];

/// Returns the cells from one card to another that no card covers. If a straight line would pass
/// behind another card, the link bends around it where there is room.
pub(super) fn between(ends: [Rect; 2], area: Rect, is_card: impl Fn(Position) -> bool) -> Vec<LinkRouteCell> {
    let [from, to] = ends.map(centre);
    let middle = (from.0.midpoint(to.0), from.1.midpoint(to.1));
    let aside = (
        i32::from(ends[0].width) * 2 + 4,
        i32::from(ends[0].height) * 4 + 4,
    );
    let bends = [
        middle,
        centre(area),
        (middle.0, middle.1 + aside.1),
        (middle.0, middle.1 - aside.1),
        (middle.0 + aside.0, middle.1),
        (middle.0 - aside.0, middle.1),
    ];
    let is_hidden = |stop: &&LinkRouteCell| {
        let is_own = ends.iter().any(|end| end.contains(stop.cell));
        !is_own && (!area.contains(stop.cell) || is_card(stop.cell))
    };
    let mut best = (usize::MAX, Vec::new());
    for bend in bends {
        let stops = stops(line(from, bend).chain(line(bend, to)));
        let hidden = stops.iter().filter(is_hidden).count();
        if hidden < best.0 {
            best = (hidden, stops);
        }
        if hidden == 0 {
            break;
        }
    }
    best.1
        .retain(|stop| area.contains(stop.cell) && !is_card(stop.cell));
    best.1
}

/// True if no other card hides a part of this way.
pub(super) fn is_unbroken(way: &[LinkRouteCell]) -> bool {
    let are_adjacent =
        |one: Position, other: Position| one.x.abs_diff(other.x).max(one.y.abs_diff(other.y)) <= 1;
    way.windows(2)
        .all(|pair| are_adjacent(pair[0].cell, pair[1].cell))
}

fn centre(area: Rect) -> BrailleDotPosition {
    let [x, y, width, height] = [area.x, area.y, area.width, area.height].map(i32::from);
    (2 * x + width, 4 * y + 2 * height - 1)
}

fn line(from: BrailleDotPosition, to: BrailleDotPosition) -> impl Iterator<Item = BrailleDotPosition> {
    let steps = (to.0 - from.0).abs().max((to.1 - from.1).abs()).max(1);
    let along =
        move |from: i32, to: i32, step: i32| from + (2 * (to - from) * step + steps).div_euclid(2 * steps);
    (0..steps).map(move |step| (along(from.0, to.0, step), along(from.1, to.1, step)))
}

fn stops(dots: impl Iterator<Item = BrailleDotPosition>) -> Vec<LinkRouteCell> {
    let mut stops: Vec<LinkRouteCell> = Vec::new();
    for (x, y) in dots.filter_map(|(x, y)| u16::try_from(x).ok().zip(u16::try_from(y).ok())) {
        let (cell, dots) = (
            Position::new(x / 2, y / 4),
            BITS[usize::from(x % 2)][usize::from(y % 4)],
        );
        match stops.last_mut() {
            Some(last) if last.cell == cell => last.dots |= dots,
            Some(_) | None => stops.push(LinkRouteCell { cell, dots }),
        }
    }
    stops
}
