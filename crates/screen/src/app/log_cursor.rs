//! The cursor in the logs. The arrow keys select an entry or a server, which can then be explained.

use raft_consensus::Log;
use raft_consensus::types::LogIndex;

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::draw;
use crate::draw::layout::Layout;
use crate::state::action::{Direction, Reach};
use crate::state::explanation::{AskedIn, Explainable};
use crate::state::view::{Overlay, Pane};

impl<W: Playable> App<W> {
    /// Creates the cursor at the last entry of the selected server, or at the server itself if its
    /// log is empty. If the logs are not visible, zooms them.
    pub(super) fn finger(&mut self) -> Option<Overlay> {
        self.view.selected(self.session.snapshot())?;
        let layout = Layout::of_frame(self.area(), &self.frame());
        if layout.is_some_and(|layout| layout.logs.is_none()) {
            self.view.zoom = Some(Pane::Logs);
        }
        let entry = self.last_entry();
        self.keep_in_view(entry);
        Some(Overlay::Point(entry))
    }

    /// Returns the last entry of the selected server.
    fn last_entry(&self) -> Option<LogIndex> {
        let cluster = self.session.snapshot();
        let node = cluster.node(self.view.selected(cluster)?)?;
        Some(node.log.last_index()).filter(|last| *last >= node.log.first_index())
    }

    pub(super) fn move_finger(&mut self, reach: Reach) {
        let Some(Overlay::Point(entry)) = self.view.overlay else {
            return;
        };
        let logs = || self.session.snapshot().nodes.iter().map(|node| &node.log);
        let first = logs().map(Log::first_index).min();
        let last = logs().map(Log::last_index).max();
        let goal = match (reach, entry) {
            (Reach::Last, _) => self.last_entry(),
            (Reach::Cell(Direction::Left), Some(index)) if Some(index) > first => Some(index.previous()),
            (Reach::Node | Reach::Cell(Direction::Left), _) => None,
            (Reach::Cell(Direction::Right), Some(index)) if Some(index) < last => Some(index.next()),
            (Reach::Cell(Direction::Right), Some(index)) => Some(index),
            (Reach::Cell(Direction::Right), None) => first.filter(|first| Some(*first) <= last),
            (Reach::Cell(Direction::Up), entry) => {
                self.pick_neighbour(Step::Back);
                entry
            }
            (Reach::Cell(Direction::Down), entry) => {
                self.pick_neighbour(Step::Forward);
                entry
            }
        };
        self.view.overlay = Some(Overlay::Point(goal));
        self.keep_in_view(goal);
    }

    /// Scrolls the logs until the entry is visible. This can take several steps, because the width
    /// of the cells depends on the visible entries.
    fn keep_in_view(&mut self, entry: Option<LogIndex>) {
        const STEPS: usize = 8;
        let Some(entry) = entry.map(LogIndex::number) else {
            return;
        };
        for _ in 0..STEPS {
            let seen = draw::visible_indices(&self.frame(), self.area());
            match seen.filter(|seen| !seen.contains(&entry)) {
                Some(seen) if entry < *seen.start() => self.view.log_scroll = Some(entry),
                Some(seen) => self.view.log_scroll = Some(seen.start() + (entry - seen.end())),
                None => return,
            }
        }
    }

    pub(super) fn why_pointed_at(&mut self, entry: Option<LogIndex>) {
        let Some(node) = self.view.selected(self.session.snapshot()) else {
            return;
        };
        let thing = entry.map_or(Explainable::Node(node), |index| Explainable::Entry {
            node,
            index,
        });
        self.why_of(thing, Some(AskedIn::Logs(entry)));
    }
}
