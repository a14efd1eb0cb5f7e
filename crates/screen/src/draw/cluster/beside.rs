//! Finds a free spot next to a server's card for a label, such as `(stale)`.

use std::collections::BTreeSet;

use ratatui::layout::{Position, Rect};

use super::seating::PartitionGroupLayout;
use crate::draw::text::width;

/// A card, and the obstacles that a label next to it must avoid.
pub(super) struct CardSurroundings<'a> {
    pub(super) island: &'a PartitionGroupLayout,
    pub(super) card: Rect,
    /// The cells of all links of the card. This includes links that aren't drawn, so that a label
    /// doesn't move when a link appears.
    pub(super) link_cells: &'a BTreeSet<Position>,
    /// The cells that other labels occupy.
    pub(super) label_cells: &'a BTreeSet<Position>,
}

/// The drawbacks of a spot for a label. They compare in field order, and lower is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PlacementCost {
    /// True if the label could seem to belong to another card.
    is_ambiguous: bool,
    covered_link_cells: usize,
    /// True if the label is on the island's frame instead of next to the card.
    is_on_frame: bool,
}

impl CardSurroundings<'_> {
    /// Chooses one of a label's `wordings`, which are sorted longest first, and the area to draw it
    /// in. Returns `None` if no wording fits anywhere.
    ///
    /// `has_server_name` is true if all wordings but the last one name their server.
    pub(super) fn place_label<'w>(
        &self,
        wordings: &'w [String],
        has_server_name: bool,
    ) -> Option<(Rect, &'w str)> {
        let mut placements = Vec::new();
        for (index, wording) in wordings.iter().enumerate() {
            let names_server = has_server_name && index + 1 < wordings.len();
            let label_width = width(wording);

            let mut consider = |area: Rect, is_on_frame: bool| {
                if self.is_free(area) {
                    let cost = PlacementCost {
                        is_ambiguous: !names_server && self.touches_other_card(area),
                        covered_link_cells: self.count_link_cells(area),
                        is_on_frame,
                    };
                    placements.push((cost, area, wording.as_str()));
                }
            };

            for area in self.areas_around_card(label_width).into_iter().flatten() {
                consider(area, false);
            }
            // Away from the card, only the name shows which server the label belongs to.
            if names_server && let Some(area) = self.area_on_bottom_edge(label_width) {
                consider(area, true);
            }
        }

        // On a tie, the first placement wins, and it has the longest wording.
        let (_, area, wording) = placements.into_iter().min_by_key(|(cost, ..)| *cost)?;
        Some((area, wording))
    }

    /// Returns the area that labels must stay in: the island's inside and its frame's bottom edge.
    fn label_bounds(&self) -> Rect {
        let mut bounds = self.island.inner;
        if self.island.frame.is_some() {
            bounds.height += 1;
        }
        bounds
    }

    /// Returns the start column that centres a label on the card, as far as the island allows.
    fn centred_label_x(&self, label_width: u16) -> Option<u16> {
        let bounds = self.label_bounds();
        let max_x = bounds.right().checked_sub(label_width)?;

        let card_centre = self.card.x + self.card.width / 2;
        let x = card_centre.saturating_sub(label_width / 2);
        Some(x.min(max_x).max(bounds.x))
    }

    /// Returns the label's area below, above, to the right and to the left of the card. An area is
    /// `None` if it would start outside the screen.
    fn areas_around_card(&self, label_width: u16) -> [Option<Rect>; 4] {
        let card = self.card;
        let label_at = |x, y| Rect::new(x, y, label_width, 1);
        let centred_x = self.centred_label_x(label_width);
        let middle_y = card.y + (card.height - 1) / 2;

        let below = centred_x.map(|x| label_at(x, card.bottom()));
        let above = centred_x.zip(card.y.checked_sub(1)).map(|(x, y)| label_at(x, y));
        let right = Some(label_at(card.right() + 1, middle_y));
        let left = card.x.checked_sub(label_width + 1).map(|x| label_at(x, middle_y));
        [below, above, right, left]
    }

    /// Returns the label's area on the bottom edge of the island's frame, in line with the card.
    fn area_on_bottom_edge(&self, label_width: u16) -> Option<Rect> {
        let frame = self.island.frame?;
        let x = self.centred_label_x(label_width)?;
        Some(Rect::new(x, frame.bottom() - 1, label_width, 1))
    }

    fn count_link_cells(&self, area: Rect) -> usize {
        area.positions()
            .filter(|cell| self.link_cells.contains(cell))
            .count()
    }

    /// True if `area` is within the bounds, and overlaps no card and no other label.
    fn is_free(&self, area: Rect) -> bool {
        let is_within_bounds = self.label_bounds().intersection(area) == area;
        is_within_bounds
            && !self.island.cards.iter().any(|(_, card)| card.intersects(area))
            && !area.positions().any(|cell| self.label_cells.contains(&cell))
    }

    fn touches_other_card(&self, label_area: Rect) -> bool {
        // Grow the label's single row by one cell on each side.
        let grown_area = Rect::new(
            label_area.x.saturating_sub(1),
            label_area.y.saturating_sub(1),
            label_area.width + 2,
            3,
        );
        let mut cards = self.island.cards.iter();
        cards.any(|(_, card)| *card != self.card && card.intersects(grown_area))
    }
}
