//! The place for a text that belongs to a card, but stands outside it.

use std::collections::BTreeSet;

use ratatui::layout::{Position, Rect};

use super::seating::PartitionGroupLayout;
use crate::draw::text::width;

/// The things around a card.
pub(super) struct CardSurroundings<'a> {
    pub(super) island: &'a PartitionGroupLayout,
    pub(super) card: Rect,
    /// The cells of the card's links, whether they are drawn or not. So a text stays where it is.
    pub(super) links: &'a BTreeSet<Position>,
    /// The cells that other texts have taken.
    pub(super) signs: &'a BTreeSet<Position>,
}

impl CardSurroundings<'_> {
    /// Chooses a form and its place. `has_name` is true if all forms but the last one name their server.
    pub(super) fn place<'f>(&self, forms: &'f [String], has_name: bool) -> Option<(Rect, &'f str)> {
        let mut choices = Vec::new();
        for (rank, form) in forms.iter().enumerate() {
            let is_named = has_name && rank + 1 < forms.len();
            let columns = width(form);
            let near = self.near(columns).into_iter().flatten().map(|area| (area, false));
            let far = self.on_lower_edge(columns).filter(|_| is_named);

            for (area, is_far) in near.chain(far.map(|area| (area, true))) {
                if self.is_free(area) {
                    let is_ambiguous = !is_named && self.touches_other_card(area);
                    let hidden = area.positions().filter(|cell| self.links.contains(cell)).count();
                    choices.push(((is_ambiguous, hidden, is_far), area, form.as_str()));
                }
            }
        }

        // Among equal places, the first one has the longest form.
        let (_, area, form) = choices.into_iter().min_by_key(|(flaws, ..)| *flaws)?;
        Some((area, form))
    }

    /// Returns the area in which a text can stand. It includes the lower edge of the island's frame.
    fn bounds(&self) -> Rect {
        let inner = self.island.inner;
        Rect {
            height: inner.height + u16::from(self.island.frame.is_some()),
            ..inner
        }
    }

    /// Returns the column from which a text is centred on the card, as far as the island allows.
    fn centred(&self, columns: u16) -> Option<u16> {
        let bounds = self.bounds();
        let last = bounds.right().checked_sub(columns)?;
        let x = (self.card.x + self.card.width / 2).saturating_sub(columns / 2);
        Some(x.min(last).max(bounds.x))
    }

    /// Returns the places below, above, to the right and to the left of the card.
    fn near(&self, columns: u16) -> [Option<Rect>; 4] {
        let card = self.card;
        let (centred, middle) = (self.centred(columns), card.y + (card.height - 1) / 2);
        let corners = [
            centred.zip(Some(card.bottom())),
            centred.zip(card.y.checked_sub(1)),
            Some((card.right() + 1, middle)),
            card.x.checked_sub(columns + 1).zip(Some(middle)),
        ];
        corners.map(|corner| corner.map(|(x, y)| Rect::new(x, y, columns, 1)))
    }

    fn on_lower_edge(&self, columns: u16) -> Option<Rect> {
        let frame = self.island.frame?;
        Some(Rect::new(self.centred(columns)?, frame.bottom() - 1, columns, 1))
    }

    fn is_free(&self, area: Rect) -> bool {
        let mut cards = self.island.seats.iter();
        self.bounds().intersection(area) == area
            && !cards.any(|(_, card)| card.intersects(area))
            && !area.positions().any(|cell| self.signs.contains(&cell))
    }

    fn touches_other_card(&self, area: Rect) -> bool {
        let around = Rect::new(
            area.x.saturating_sub(1),
            area.y.saturating_sub(1),
            area.width + 2,
            3,
        );
        let mut cards = self.island.seats.iter();
        cards.any(|(_, card)| *card != self.card && card.intersects(around))
    }
}
