//! The mouse. A click selects, and a click on the selection explains it. A click on the key bar
//! presses the key. A drag from server to server cuts or restores the link, and a drag along the
//! time line moves through time. The wheel scrolls.

use raft_consensus::types::NodeId;
use ratatui::layout::Position;

use super::App;
use super::handlers::{links, panes, travel};
use super::windows::input::{FollowUp, OverlayInput};
use super::windows::{search, why};
use crate::cluster::story::TimeDirection;
use crate::draw::layout::Layout;
use crate::draw::{self, Hit};
use crate::input::keymap;
use crate::state::action::{Action, Place};
use crate::state::explanation::Explainable;
use crate::state::sliders::Slider;
use crate::state::view::{Overlay, Pane, Selection, Tab};

/// What was under the mouse when the button was pressed.
pub(super) enum MousePressTarget {
    /// A server. Dragging to another server cuts or restores their link.
    Node {
        /// The server.
        id: NodeId,
        /// The position of the mouse.
        press_place: Place,
        /// The server or entry to explain on release, if the server was selected already.
        subject_to_explain: Option<Explainable>,
    },
    /// The timeline. Dragging moves through time.
    Time,
    /// A slider. Dragging moves it.
    Slider(Slider),
}

/// Returns the server or the log entry under the mouse.
fn hit_to_explainable(hit: Hit) -> Option<Explainable> {
    match hit {
        Hit::Node(id) => Some(Explainable::Node(id)),
        Hit::Entry { node, index } => Some(Explainable::Entry { node, index }),
        _ => None,
    }
}

impl App {
    /// True if the pointer is held down on something that can be dragged.
    pub fn is_dragging(&self) -> bool {
        self.drag_start.is_some()
    }

    /// Handles a press of the mouse button. The layers of the screen are tested from top to bottom.
    pub(super) fn handle_mouse_press(&mut self, place: Place) -> Option<FollowUp> {
        self.drag_start = None;
        let position = Position::new(place.column, place.row);
        let area = self.workspace.screen_area();

        // While search results are shown, only they react to clicks.
        if let Some(search) = self.workspace.view.search()
            && !search::is_help_listing_commands(&self.workspace)
        {
            let row = draw::search::result_at(search, area, position)?;
            return self.pass_input_to_window(OverlayInput::ClickRow(row));
        }

        // The help covers everything else, also the key bar.
        if matches!(self.workspace.view.overlay, Some(Overlay::Help(_))) {
            self.workspace.view.overlay = None;
            return None;
        }

        if let Some(action) = self.key_bar_action_at(position) {
            return Some(FollowUp::Dispatch(action));
        }
        if let Some(line) = draw::cause_step_at(&self.frame_input(), area, position) {
            why::explain_story_line(&mut self.workspace, line);
            return None;
        }
        if let Some(row) = draw::story_row_at(&self.frame_input(), area, position) {
            why::explain_story_row(&mut self.workspace, row);
            return None;
        }

        match self.hit_test(place) {
            Hit::Node(id) => return self.handle_server_click(id, Explainable::Node(id), place),
            Hit::Entry { node, index } => {
                return self.handle_server_click(node, Explainable::Entry { node, index }, place);
            }
            Hit::Row(row) => return self.pass_input_to_window(OverlayInput::ClickRow(row)),
            Hit::Line(line) => why::explain_story_line(&mut self.workspace, line),
            Hit::Time(time) => {
                self.drag_start = Some(MousePressTarget::Time);
                travel::go_to_time(&mut self.workspace, time);
            }
            Hit::Link(link) => links::handle_link_click(&mut self.workspace, link),
            Hit::Slider(slider, value) => {
                self.drag_start = Some(MousePressTarget::Slider(slider));
                links::handle_slider_click(&mut self.workspace, slider, value);
            }
            Hit::Pane(_) | Hit::Nothing => {}
        }
        None
    }

    /// Selects the clicked server, or passes it to the open overlay. `subject` is the server itself
    /// or the clicked entry of its log.
    fn handle_server_click(&mut self, id: NodeId, subject: Explainable, place: Place) -> Option<FollowUp> {
        if self.workspace.view.course.is_some() {
            panes::select_server(&mut self.workspace, id);
            return None;
        }

        // A click closes the keyboard's cursor in the logs.
        if matches!(self.workspace.view.overlay, Some(Overlay::Point(_))) {
            self.workspace.view.overlay = None;
        }
        if self.workspace.view.overlay.is_some() {
            return self.pass_input_to_window(OverlayInput::ClickServer(id));
        }

        // Only the release shows whether this is a second click or the start of a drag.
        let was_selected = self.workspace.view.selection == Selection::Node(id);
        panes::select_server(&mut self.workspace, id);
        self.drag_start = Some(MousePressTarget::Node {
            id,
            press_place: place,
            subject_to_explain: was_selected.then_some(subject),
        });
        None
    }

    /// Moves a slider or moves through time, depending on where the drag began.
    pub(super) fn handle_mouse_drag(&mut self, place: Place) {
        match self.drag_start {
            Some(MousePressTarget::Slider(pressed_slider)) => {
                if let Hit::Slider(slider, value) = self.hit_test(place)
                    && slider == pressed_slider
                {
                    links::handle_slider_click(&mut self.workspace, slider, value);
                }
            }
            Some(MousePressTarget::Time) => {
                let Some(layout) = Layout::from_frame(self.workspace.screen_area(), &self.frame_input())
                else {
                    return;
                };

                // Only the column counts, so the drag continues if the pointer leaves the timeline.
                let row = layout.timeline.y;
                if let Hit::Time(time) = self.hit_test(Place { row, ..place }) {
                    travel::go_to_time(&mut self.workspace, time);
                }
            }
            Some(MousePressTarget::Node { .. }) | None => {}
        }
    }

    /// Handles the release of the mouse button. A second click on a server or an entry explains it,
    /// and a drag to another server cuts or restores their link.
    pub(super) fn handle_mouse_release(&mut self, place: Place) {
        let Some(MousePressTarget::Node {
            id: from,
            press_place,
            subject_to_explain,
        }) = self.drag_start.take()
        else {
            return;
        };

        let hit = self.hit_test(place);
        if let Some(subject) = subject_to_explain
            && hit_to_explainable(hit) == Some(subject)
        {
            return why::explain_subject(&mut self.workspace, subject, None);
        }

        // This is no drag, even if the selected server's pane has moved another card under the
        // mouse.
        if place == press_place {
            return;
        }
        if let Hit::Node(to) | Hit::Entry { node: to, .. } = hit
            && to != from
        {
            let is_one_way = false;
            links::toggle_link(&mut self.workspace, from, to, is_one_way);
        }
    }

    /// Moves the selection of the open overlay, or else scrolls the pane under the mouse.
    pub(super) fn handle_mouse_wheel(&mut self, place: Place, direction: TimeDirection) -> Option<FollowUp> {
        if self.workspace.view.overlay.is_some() {
            return self.pass_input_to_window(OverlayInput::MoveSelection(direction));
        }

        match self.hit_test(place) {
            Hit::Entry { .. } | Hit::Pane(Pane::Logs) => self.scroll_logs(direction),
            Hit::Line(_) | Hit::Pane(Pane::Story) => self.scroll_story(direction),
            Hit::Pane(Pane::Inspector) if self.workspace.view.tab == Tab::Disk => self.scroll_disk(direction),
            _ => {}
        }
        None
    }

    /// Returns the action of the key bar's hint at this position.
    fn key_bar_action_at(&self, position: Position) -> Option<Action> {
        let hints = self.key_bar_hints(self.workspace.size.width);
        let area = self.workspace.screen_area();
        let key_name = draw::find_clicked_key(&self.frame_input(), &hints, area, position)?;

        let key = keymap::parse_key(&key_name).ok()?;
        keymap::action(self.mode(), key.press()?)
    }

    /// Returns what is drawn at this cell of the screen.
    fn hit_test(&self, place: Place) -> Hit {
        let position = Position::new(place.column, place.row);
        draw::hit_test_screen(&self.frame_input(), self.workspace.screen_area(), position)
    }
}
