//! The mouse. A click selects, and a click on the selection explains it. A click on the key bar
//! presses the key. A drag from server to server cuts or restores the link, and a drag along the
//! time line moves through time. The wheel scrolls.

use raft_consensus::types::NodeId;
use ratatui::layout::Position;

use super::App;
use super::overlay::OverlayInput;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw::layout::Layout;
use crate::draw::{self, Hit};
use crate::input::keymap;
use crate::state::action::{Action, Place};
use crate::state::explanation::Explainable;
use crate::state::prompt;
use crate::state::sliders::Slider;
use crate::state::view::{Overlay, Pane, Selection, Tab};

/// What was under the mouse when the button was pressed.
pub(super) enum MousePressTarget {
    /// A server.
    Node {
        /// The server.
        from: NodeId,
        /// The position of the mouse.
        at: Place,
        /// The thing to explain on release, if the server was selected already.
        again: Option<Explainable>,
    },
    /// The timeline. Dragging moves through time.
    Time,
    /// A slider. Dragging moves it.
    Slider(Slider),
}

/// Returns the thing that can be explained at this position.
fn thing_at(hit: Hit) -> Option<Explainable> {
    match hit {
        Hit::Node(id) => Some(Explainable::Node(id)),
        Hit::Entry { node, index } => Some(Explainable::Entry { node, index }),
        _ => None,
    }
}

impl<W: Playable> App<W> {
    /// True if the pointer is held down on something that can be dragged.
    pub fn is_dragging(&self) -> bool {
        self.pressed.is_some()
    }

    pub(super) fn press(&mut self, place: Place) {
        self.pressed = None;
        let position = Position::new(place.column, place.row);
        if let Some(search) = self.search()
            && !self.lists_commands()
        {
            if let Some(row) = draw::search::result_at(search, self.area(), position) {
                self.handle_overlay_input(OverlayInput::Row(row));
            }
            return;
        }
        // The help covers everything else, also the key bar.
        if matches!(self.view.overlay, Some(Overlay::Help(_))) {
            self.view.overlay = None;
            return;
        }
        if let Some(action) = self.key_at(place) {
            return self.dispatch_if_supported(action);
        }
        if let Some(line) = draw::step_at(&self.frame(), self.area(), position) {
            return self.why_line(line);
        }
        if let Some(row) = draw::row_at(&self.frame(), self.area(), position) {
            return self.why_row(row);
        }
        match self.hit(place) {
            Hit::Node(id) => self.press_node(id, Explainable::Node(id), place),
            Hit::Entry { node, index } => self.press_node(node, Explainable::Entry { node, index }, place),
            Hit::Line(line) => self.why_line(line),
            Hit::Row(row) => self.handle_overlay_input(OverlayInput::Row(row)),
            Hit::Time(at) => {
                self.pressed = Some(MousePressTarget::Time);
                self.go_to_time(at);
            }
            Hit::Link(link) => self.press_link(link),
            Hit::Slider(slider, value) => {
                self.pressed = Some(MousePressTarget::Slider(slider));
                self.press_slider(slider, value);
            }
            Hit::Pane(_) | Hit::Nothing => {}
        }
    }

    fn press_node(&mut self, id: NodeId, thing: Explainable, at: Place) {
        if self.view.course.is_some() {
            return self.pick(id);
        }
        // A click ends the selection with the keyboard.
        if matches!(self.view.overlay, Some(Overlay::Point(_))) {
            self.view.overlay = None;
        }
        if self.view.overlay.is_some() {
            self.handle_overlay_input(OverlayInput::Node(id));
        } else {
            let again = (self.view.selection == Selection::Node(id)).then_some(thing);
            self.pick(id);
            self.pressed = Some(MousePressTarget::Node { from: id, at, again });
        }
    }

    /// Moves through time while the user drags along the timeline, even if the pointer leaves its
    /// row. Moves a slider while the user drags along it.
    pub(super) fn drag(&mut self, place: Place) {
        if let Some(MousePressTarget::Slider(pressed)) = self.pressed
            && let Hit::Slider(slider, value) = self.hit(place)
            && slider == pressed
        {
            return self.press_slider(slider, value);
        }
        let layout = Layout::of_frame(self.area(), &self.frame());
        if let (Some(MousePressTarget::Time), Some(layout)) = (&self.pressed, layout) {
            let row = layout.timeline.y;
            if let Hit::Time(at) = self.hit(Place { row, ..place }) {
                self.go_to_time(at);
            }
        }
    }

    pub(super) fn release(&mut self, place: Place) {
        let Some(MousePressTarget::Node { from, at, again }) = self.pressed.take() else {
            return;
        };
        let hit = self.hit(place);
        if let Some(thing) = again.filter(|thing| thing_at(hit) == Some(*thing)) {
            return self.why_of(thing, None);
        }
        let to = match hit {
            // The pane of the selected server can have moved another card under the mouse.
            _ if place == at => return,
            Hit::Node(to) | Hit::Entry { node: to, .. } if to != from => to,
            _ => return,
        };
        match prompt::toggle_link(
            self.session.snapshot(),
            self.session.story().names(),
            from,
            to,
            false,
        ) {
            Ok(command) => {
                self.give_command(command);
            }
            Err(sentence) => self.complain(sentence),
        }
    }

    pub(super) fn wheel(&mut self, place: Place, step: Step) {
        if self.view.overlay.is_some() {
            return self.handle_overlay_input(OverlayInput::Choose(step));
        }
        match self.hit(place) {
            Hit::Entry { .. } | Hit::Pane(Pane::Logs) => self.scroll_logs(step),
            Hit::Line(_) | Hit::Pane(Pane::Story) => self.scroll_story(step),
            Hit::Pane(Pane::Inspector) if self.view.tab == Tab::Disk => self.scroll_disk(step),
            _ => {}
        }
    }

    fn scroll_story(&mut self, step: Step) {
        const ROWS: usize = 3;
        let Some(seen) = draw::visible_lines(&self.frame(), self.area()) else {
            return;
        };
        let story = self.session.story();
        let last = story.row_at(seen.end - 1);
        self.view.story_scroll = match step {
            Step::Back if story.row_at(seen.start) == 0 => return,
            Step::Back => story.line_at(last.saturating_sub(ROWS)),
            // One line can begin several rows.
            Step::Forward => (last + ROWS..story.row_count().saturating_sub(1))
                .filter_map(|row| story.line_at(row))
                .find(|line| *line >= seen.end),
        };
    }

    /// Scrolls the disk records if they are visible, else the logs.
    pub(super) fn scroll(&mut self, step: Step) {
        if self.session.disk().is_some() {
            self.scroll_disk(step);
        } else {
            self.scroll_logs(step);
        }
    }

    fn scroll_disk(&mut self, step: Step) {
        const WRITES: u64 = 3;
        let Some((first, last)) = draw::visible_writes(&self.frame(), self.area()) else {
            return;
        };
        let Some(records) = self.session.disk() else {
            return;
        };
        let end = records.earlier + records.writes.len() as u64;
        self.view.disk_scroll = match step {
            Step::Back if first <= records.earlier => return,
            Step::Back => Some(last.saturating_sub(WRITES).max(records.earlier)),
            Step::Forward => Some(last + WRITES).filter(|last| last + 1 < end),
        };
    }

    fn scroll_logs(&mut self, step: Step) {
        const ENTRIES: u64 = 3;
        let nodes = self.session.snapshot().nodes.iter();
        let last = nodes
            .map(|node| node.log.last_index().number())
            .max()
            .unwrap_or(0);
        let Some(seen) = draw::visible_indices(&self.frame(), self.area()) else {
            return;
        };
        self.view.log_scroll = match step {
            Step::Back => Some(seen.start().saturating_sub(ENTRIES).max(1)),
            Step::Forward => Some(seen.start() + ENTRIES).filter(|_| seen.end() + ENTRIES < last),
        };
    }

    /// Returns the action of the key bar's hint at this position.
    fn key_at(&self, place: Place) -> Option<Action> {
        let place = Position::new(place.column, place.row);
        let bar = self.bar(self.size.width);
        let key = draw::key_in(&self.frame(), &bar, self.area(), place)?;
        keymap::action(self.mode(), keymap::parse_key(&key).ok()?.press()?)
    }

    fn hit(&self, place: Place) -> Hit {
        draw::hit_in(&self.frame(), self.area(), Position::new(place.column, place.row))
    }
}
