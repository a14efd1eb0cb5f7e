//! The layout while an explanation is open. Notes, the banner, a task and the inspector make way for it.
//!
//! It takes the pane of the Story, so the cards keep their places. If there is no such pane, or if that is
//! too low, it gets one above the picture.

use ratatui::layout::Rect;

use super::{Layout, TOP_ROWS, take_top};
use crate::draw::logs::table;
use crate::draw::story::opened;
use crate::draw::why::{self, ExplanationPosition};
use crate::state::frame::FrameInput;
use crate::state::view::{Pane, PaneInput, Selection, Tab, View};

impl Layout {
    /// Divides `rest` between the explanation and the picture. The headline gets `top_rows`, which the usual
    /// layout has above the picture.
    pub(super) fn explaining(self, frame: &FrameInput<'_>, screen: Rect, rest: Rect, top_rows: u16) -> Self {
        let view = View {
            selection: Selection::Leader,
            tab: Tab::Node,
            assignment: None,
            zoom: frame.pane_input.view.zoom.filter(|pane| *pane != Pane::Inspector),
            ..frame.pane_input.view.clone()
        };
        let input = &PaneInput {
            view: &view,
            ..frame.pane_input
        };

        // Returns the rows at the top, the pane of the Story, and the layout of the picture.
        let below = |rows: u16, has_story: bool| {
            let mut layout = self;
            let mut rest = rest;
            let top = take_top(&mut rest, rows);
            if input.story.machine_vtable().is_custom_machine() {
                layout.place_state(input, frame.sides(), screen, &mut rest);
            }

            match rest.height {
                ..3 => {}
                _ if has_story || self.is_large || view.zoom.is_some() => {
                    layout.place_panes(input, screen, rest);
                }
                // Logs in two blocks above cards of one line would be hard to read.
                rows if rows < table::rows(input, 1) + 2 + TOP_ROWS => layout.logs = Some(rest),
                _ => layout.place_without_story(input, screen, rest),
            }
            (top, layout.story.take(), layout)
        };

        let (caption, story, usual) = below(top_rows, true);
        let in_story = |position| Self {
            caption: Some(caption).filter(|caption| !caption.is_empty()),
            why: Some(position),
            ..usual
        };

        let Some(explanation) = frame.explanation else {
            if let Some(pane) = story.filter(|pane| why::rows_of_single(frame, pane.width) <= pane.height) {
                return in_story(ExplanationPosition::Single(pane));
            }
            let (top, _, layout) = below(why::rows_of_single(frame, rest.width), false);
            return Self {
                why: Some(ExplanationPosition::Single(top)),
                ..layout
            };
        };

        let fits = |pane: &Rect| {
            view.zoom.is_some() || opened::least_height(input, explanation, pane.width) <= pane.height
        };
        if let Some(pane) = story.filter(fits) {
            return in_story(ExplanationPosition::Chain(pane));
        }

        // The rows of a banner or of notes may be what is missing.
        if top_rows > 1 {
            return self.explaining(frame, screen, rest, 1);
        }

        let rows = opened::least_height(input, explanation, rest.width).max(rest.height / 3);
        let (top, _, layout) = below(rows, false);
        Self {
            why: Some(ExplanationPosition::Chain(top)),
            ..layout
        }
    }
}
