//! The layout while an explanation is open. Notes, the banner, a task and the inspector make way for it.

use ratatui::layout::{Rect, Size};

use super::{Layout, TOP_ROWS, take_top};
use crate::draw::logs::table;
use crate::draw::why::{self, ExplanationPosition};
use crate::state::frame::FrameInput;
use crate::state::view::{Pane, PaneInput, Selection, Tab, View};

/// The smallest screen on which the Story has room for a whole chain.
const CHAIN_FROM: Size = Size::new(100, 30);

impl Layout {
    /// Divides `rest` between the explanation and the picture.
    pub(super) fn explaining(self, frame: &FrameInput<'_>, screen: Rect, rest: Rect) -> Self {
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

        let (caption, story, usual) = below(1, true);
        let in_story = |position| Self {
            caption: Some(caption),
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

        let is_roomy = rest.width >= CHAIN_FROM.width && screen.height >= CHAIN_FROM.height;
        if let Some(pane) = story.filter(|pane| pane.height > TOP_ROWS)
            && (is_roomy || view.zoom.is_some())
        {
            return in_story(ExplanationPosition::Chain(pane));
        }

        let with_step = |has_pane| {
            below(
                why::rows_of_step(input, explanation, has_pane, rest.width),
                has_pane,
            )
        };
        let (headline, pane, layout) = match with_step(true) {
            (top, Some(pane), layout) if pane.height >= TOP_ROWS && layout.cluster.is_some() => {
                (top, Some(pane), layout)
            }
            _ => with_step(false),
        };
        Self {
            why: Some(ExplanationPosition::Step { headline, pane }),
            ..layout
        }
    }
}
