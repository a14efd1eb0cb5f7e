//! The layout while an explanation is open. Notes, the banner, a task and the inspector make way for it.

use ratatui::layout::{Rect, Size};

use super::{Layout, TOP_ROWS, take_top};
use crate::draw::logs::table;
use crate::draw::why::{self, Place};
use crate::state::frame::Frame;
use crate::state::view::{Pane, Scene, Selection, Tab, View};

/// The smallest screen on which the Story has room for a whole chain.
const CHAIN_FROM: Size = Size::new(100, 30);

impl Layout {
    /// Divides `rest` between the explanation and the picture.
    pub(super) fn explaining(self, frame: &Frame<'_>, screen: Rect, rest: Rect) -> Self {
        let view = View {
            selection: Selection::Leader,
            tab: Tab::Node,
            assignment: None,
            zoom: frame.scene.view.zoom.filter(|pane| *pane != Pane::Inspector),
            ..frame.scene.view.clone()
        };
        let scene = &Scene {
            view: &view,
            ..frame.scene
        };

        // Returns the rows at the top, the pane of the Story, and the layout of the picture.
        let below = |rows: u16, has_story: bool| {
            let mut layout = self;
            let mut rest = rest;
            let top = take_top(&mut rest, rows);
            if scene.story.played().is_own() {
                layout.place_state(scene, frame.sides(), screen, &mut rest);
            }

            match rest.height {
                ..3 => {}
                _ if has_story || self.is_large || view.zoom.is_some() => {
                    layout.place_panes(scene, screen, rest);
                }
                // Logs in two blocks above cards of one line would be hard to read.
                rows if rows < table::rows(scene, 1) + 2 + TOP_ROWS => layout.logs = Some(rest),
                _ => layout.place_without_story(scene, screen, rest),
            }
            (top, layout.story.take(), layout)
        };

        let (caption, story, usual) = below(1, true);
        let in_story = |place| Self {
            caption: Some(caption),
            why: Some(place),
            ..usual
        };

        let Some(explanation) = frame.explanation else {
            if let Some(pane) = story.filter(|pane| why::rows_of_single(frame, pane.width) <= pane.height) {
                return in_story(Place::Single(pane));
            }
            let (top, _, layout) = below(why::rows_of_single(frame, rest.width), false);
            return Self {
                why: Some(Place::Single(top)),
                ..layout
            };
        };

        let is_roomy = rest.width >= CHAIN_FROM.width && screen.height >= CHAIN_FROM.height;
        if let Some(pane) = story.filter(|pane| pane.height > TOP_ROWS)
            && (is_roomy || view.zoom.is_some())
        {
            return in_story(Place::Chain(pane));
        }

        let with_step = |has_pane| {
            below(
                why::rows_of_step(scene, explanation, has_pane, rest.width),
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
            why: Some(Place::Step { headline, pane }),
            ..layout
        }
    }
}
