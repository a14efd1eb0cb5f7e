//! Finds the route of a link: the terminal cells that it crosses between two cards.
//!
//! Routes are computed in Braille dots. A cell is two dots wide and four dots high.

use ratatui::layout::{Position, Rect};

/// One cell of a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LinkRouteCell {
    pub(super) position: Position,
    /// The dots of the link in this cell, as the bits of a Braille pattern.
    pub(super) dots: u8,
}

/// A position on the screen, in dots.
#[derive(Clone, Copy)]
struct BrailleDotPosition {
    x: i32,
    y: i32,
}

impl BrailleDotPosition {
    /// Returns the dot at the centre of an area of cells.
    fn from_centre(area: Rect) -> Self {
        let [x, y, width, height] = [area.x, area.y, area.width, area.height].map(i32::from);
        Self {
            x: 2 * x + width,
            y: 4 * y + 2 * height - 1,
        }
    }
}

/// The bit of each dot in a Braille pattern, by column and row.
const BRAILLE_DOT_BITS: [[u8; 4]; 2] = [[0x01, 0x02, 0x04, 0x40], [0x08, 0x10, 0x20, 0x80]];

/// Returns the visible cells of a link between two cards: those within `area` that aren't covered.
///
/// If a straight line would pass behind another card, the link bends around it if there is room.
pub(super) fn find_route(
    end_cards: [Rect; 2],
    area: Rect,
    is_covered: impl Fn(Position) -> bool,
) -> Vec<LinkRouteCell> {
    let [from, to] = end_cards.map(BrailleDotPosition::from_centre);
    let is_visible = |cell: &LinkRouteCell| area.contains(cell.position) && !is_covered(cell.position);
    // Every route starts and ends behind its two cards, so those cells don't count.
    let is_obstructed = |cell: &&LinkRouteCell| {
        let is_behind_end_card = end_cards.iter().any(|card| card.contains(cell.position));
        !is_behind_end_card && !is_visible(cell)
    };

    // Take the first route with the fewest obstructed cells.
    let mut best_route = Vec::new();
    let mut fewest_obstructed = usize::MAX;
    for bend in candidate_bends(from, to, end_cards[0], area) {
        let dots = rasterize_line(from, bend).chain(rasterize_line(bend, to));
        let route = group_dots_into_cells(dots);

        let obstructed_count = route.iter().filter(is_obstructed).count();
        if obstructed_count < fewest_obstructed {
            fewest_obstructed = obstructed_count;
            best_route = route;
        }
        if obstructed_count == 0 {
            break;
        }
    }

    best_route.retain(is_visible);
    best_route
}

/// Returns the points at which a link may bend, best first: its midpoint (a straight line), the
/// centre of `area`, and four detours around the midpoint.
fn candidate_bends(
    from: BrailleDotPosition,
    to: BrailleDotPosition,
    card: Rect,
    area: Rect,
) -> [BrailleDotPosition; 6] {
    let x = from.x.midpoint(to.x);
    let y = from.y.midpoint(to.y);

    // A detour is as large as a card, plus some clearance.
    let clearance = 4;
    let detour_x = i32::from(card.width) * 2 + clearance;
    let detour_y = i32::from(card.height) * 4 + clearance;

    [
        BrailleDotPosition { x, y },
        BrailleDotPosition::from_centre(area),
        BrailleDotPosition { x, y: y + detour_y },
        BrailleDotPosition { x, y: y - detour_y },
        BrailleDotPosition { x: x + detour_x, y },
        BrailleDotPosition { x: x - detour_x, y },
    ]
}

/// True if each cell of the route touches the next one, so no card hides a part of it.
pub(super) fn is_unbroken(route: &[LinkRouteCell]) -> bool {
    route.windows(2).all(|pair| {
        let current = pair[0].position;
        let next = pair[1].position;
        current.x.abs_diff(next.x) <= 1 && current.y.abs_diff(next.y) <= 1
    })
}

/// Returns the dots of a straight line, including `from` but not `to`.
fn rasterize_line(
    from: BrailleDotPosition,
    to: BrailleDotPosition,
) -> impl Iterator<Item = BrailleDotPosition> {
    let step_count = (to.x - from.x).abs().max((to.y - from.y).abs()).max(1);

    // Computes `start + (end - start) * step / step_count`, rounded to the nearest dot.
    let interpolate = move |start: i32, end: i32, step: i32| {
        start + (2 * (end - start) * step + step_count).div_euclid(2 * step_count)
    };
    (0..step_count).map(move |step| BrailleDotPosition {
        x: interpolate(from.x, to.x, step),
        y: interpolate(from.y, to.y, step),
    })
}

/// Merges consecutive dots in the same cell into one Braille pattern. Skips dots outside the
/// screen.
fn group_dots_into_cells(dots: impl Iterator<Item = BrailleDotPosition>) -> Vec<LinkRouteCell> {
    let mut cells: Vec<LinkRouteCell> = Vec::new();
    for dot in dots {
        let (Ok(x), Ok(y)) = (u16::try_from(dot.x), u16::try_from(dot.y)) else {
            continue;
        };
        let position = Position::new(x / 2, y / 4);
        let bit = BRAILLE_DOT_BITS[usize::from(x % 2)][usize::from(y % 4)];

        match cells.last_mut() {
            Some(last_cell) if last_cell.position == position => last_cell.dots |= bit,
            Some(_) | None => cells.push(LinkRouteCell { position, dots: bit }),
        }
    }
    cells
}
