//! The layout while an explanation is open. It hides the notes, the banner, a task and the
//! inspector.
//!
//! The explanation takes the story's pane, so that the cards stay still. If that pane is missing or
//! too low, the explanation goes above the picture.

use ratatui::layout::Rect;

use super::{Layout, ROWS_ABOVE_LOGS, take_top};
use crate::draw::logs::table;
use crate::draw::story::opened;
use crate::draw::why::{self, ExplanationPosition};
use crate::state::frame::FrameInput;
use crate::state::view::{Pane, Selection, Tab, View};

/// Minimum height of the area below an explanation. A lower area stays empty.
const MIN_PICTURE_ROWS: u16 = 3;

impl Layout {
    /// Divides `area` between the explanation and the picture. The headline gets `top_rows`, the
    /// rows that the usual layout has above the picture.
    pub(super) fn with_explanation(
        self,
        frame: &FrameInput<'_>,
        screen: Rect,
        area: Rect,
        top_rows: u16,
    ) -> Self {
        // Lay out the picture as if there were no task and no inspector.
        let view = View {
            selection: Selection::Leader,
            tab: Tab::Node,
            assignment: None,
            zoom: frame.view.zoom.filter(|pane| *pane != Pane::Inspector),
            ..frame.view.clone()
        };
        let picture = &FrameInput {
            view: &view,
            ..*frame
        };

        // First choice: the explanation replaces the story in the usual layout.
        let mut picture_area = area;
        let headline_area = take_top(&mut picture_area, top_rows);
        let mut layout = self.with_picture_panes(picture, screen, picture_area, true);
        if let Some(story_area) = layout.story
            && let Some(position) = fit_explanation_into_story(picture, story_area)
        {
            layout.story = None;
            layout.why = Some(position);
            layout.caption = if headline_area.is_empty() {
                None
            } else {
                Some(headline_area)
            };
            return layout;
        }

        // A chain of causes may fit there if it also gets the rows of the banner or the notes.
        if frame.view.chain_of_causes().is_some() && top_rows > 1 {
            return self.with_explanation(frame, screen, area, 1);
        }

        // Otherwise, the explanation goes above the picture.
        let mut picture_area = area;
        let position = if let Some(chain) = frame.view.chain_of_causes() {
            let rows =
                opened::min_pane_height_for_explanation(picture, chain, area.width).max(area.height / 3);
            ExplanationPosition::Chain(take_top(&mut picture_area, rows))
        } else {
            let rows = why::single_explanation_height(frame, area.width);
            ExplanationPosition::Single(take_top(&mut picture_area, rows))
        };
        Self {
            why: Some(position),
            story: None,
            ..self.with_picture_panes(picture, screen, picture_area, false)
        }
    }

    /// Returns the layout with the panes of the picture placed in `area`.
    fn with_picture_panes(
        mut self,
        frame: &FrameInput<'_>,
        screen: Rect,
        mut area: Rect,
        includes_story: bool,
    ) -> Self {
        if frame.story.machine_vtable().is_custom_machine() {
            self.place_state_pane(frame, frame.diverging_machine_states(), screen, &mut area);
        }
        if area.height < MIN_PICTURE_ROWS {
            return self;
        }

        if includes_story || self.is_large || frame.view.zoom.is_some() {
            self.place_panes(frame, screen, area);
        } else if area.height < table::table_height_for_block_count(frame, 1) + 2 + ROWS_ABOVE_LOGS {
            // Drop the cards: logs in two blocks, with one-line cards, would be hard to read.
            self.logs = Some(area);
        } else {
            self.place_cluster_and_logs(frame, screen, area);
        }
        self
    }
}

/// Returns the position of the explanation in the story's pane, or `None` if the pane is too low.
/// A chain of causes always takes a zoomed pane.
fn fit_explanation_into_story(frame: &FrameInput<'_>, story_area: Rect) -> Option<ExplanationPosition> {
    if let Some(chain) = frame.view.chain_of_causes() {
        let is_zoomed = frame.view.zoom.is_some();
        let fits = is_zoomed
            || opened::min_pane_height_for_explanation(frame, chain, story_area.width) <= story_area.height;
        fits.then_some(ExplanationPosition::Chain(story_area))
    } else {
        let fits = why::single_explanation_height(frame, story_area.width) <= story_area.height;
        fits.then_some(ExplanationPosition::Single(story_area))
    }
}
