//! Moving through time: lines, marks, bookmarks, branches, undo and redo.

use raft_consensus::types::VirtualTime;

use super::App;
use crate::cluster::session::{Playable, Undone};
use crate::cluster::story::Step;
use crate::describe::why::subject;
use crate::state::action::Action;
use crate::state::overlay::Mode;
use crate::state::servers::Servers;
use crate::state::view::{Overlay, Pace, PaneInput};

/// The message for a moment that is no longer stored.
const LOST: &str = "This moment is too long ago. It is no longer stored";

/// Goes to a line of the story, and explains it.
pub fn visit<W: Playable>(app: &mut App<W>, line: usize) {
    app.visit(line);
}

/// The place to which `↑` or `↓` leads.
enum StoryCursorTarget {
    Row(usize),
    Event(usize),
    /// The beginning or the end of the run.
    Edge,
}

/// Returns `None` if the key steps by one event.
fn goal_of(input: &PaneInput<'_>, step: Step) -> Option<StoryCursorTarget> {
    let (story, journey) = (input.story, input.journey);
    let rows = story.rows().all();
    let passed = journey.passed(story.len());
    let row_or_edge = |row: Option<usize>| {
        row.filter(|row| *row < rows.len())
            .map_or(StoryCursorTarget::Edge, StoryCursorTarget::Row)
    };

    let open = journey.cursor.filter(|_| story.chosen_row().is_none());
    let current = story.chosen_row().or_else(|| Some(story.row_at(open?)));
    let events = open.and(current).map_or(&[][..], |row| &rows[row].lines);
    match step {
        Step::Back => {
            journey.here(story.len())?;
            if let Some(line) = events.iter().rfind(|line| Some(**line) < open) {
                return Some(StoryCursorTarget::Event(*line));
            }
            let next = current.unwrap_or_else(|| story.history().begun(passed));
            Some(row_or_edge(next.checked_sub(1)))
        }
        Step::Forward => {
            if let Some(line) = events.iter().find(|line| Some(**line) > open) {
                return Some(StoryCursorTarget::Event(*line));
            }
            let first_undecided = || (0..rows.len()).find(|row| subject::stop_of(story, *row) >= passed);
            let next = current.map(|row| row + 1).or_else(first_undecided);
            match row_or_edge(next) {
                StoryCursorTarget::Edge if journey.past.is_none() => None,
                // The user steps through what happens, and stays at the present.
                StoryCursorTarget::Row(_) if journey.past.is_none() && story.chosen_row().is_none() => None,
                target => Some(target),
            }
        }
    }
}

impl<W: Playable> App<W> {
    /// Updates the view after a jump in time, and pauses.
    pub(super) fn arrive(&mut self, has_arrived: bool) -> bool {
        self.view.pace = Pace::Paused;
        self.view.story_scroll = None;
        self.view.violation = self.session.violation();
        if self.session.take_stopped() {
            let now = self.session.snapshot().now;
            self.tell(format!("Stopped at {now} s"));
            return false;
        }
        let complaint = self.session.drain_complaints().pop();
        if let Some(complaint) = complaint.or((!has_arrived).then(|| LOST.to_owned())) {
            self.complain(complaint);
        }
        has_arrived
    }

    pub(super) fn previous_line(&mut self) {
        let Some(here) = self.session.here() else {
            return self.tell("This is the beginning");
        };
        let arrived = match self.session.story().shown_next(here, Step::Back) {
            None => self.session.go_home(),
            Some(line) => self.session.go_to_line(line),
        };
        self.arrive(arrived);
    }

    /// Goes to the previous or the next row of the Story. A row that is open is stepped through first.
    pub(super) fn move_by_row(&mut self, step: Step) {
        if self.mode() == Mode::Why {
            return self.explain_neighbour(step);
        }

        let target = Some(self.scene())
            .filter(PaneInput::steps_by_rows)
            .and_then(|input| goal_of(&input, step));
        let has_arrived = match (target, step) {
            (Some(StoryCursorTarget::Row(row)), _) => {
                let line = subject::stop_of(self.session.story(), row);
                self.session.go_to_row(row, line)
            }
            (Some(StoryCursorTarget::Event(line)), _) => self.session.go_to_line(line),
            (Some(StoryCursorTarget::Edge), Step::Back) => self.session.go_home(),
            (Some(StoryCursorTarget::Edge), Step::Forward) => self.session.go_to_end(),
            (None, Step::Back) => return self.dispatch_if_supported(Action::PreviousLine),
            // The next row is not known before it has happened, so time runs to the next event.
            (None, Step::Forward) => return self.dispatch_if_supported(Action::NextLine),
        };
        self.openings.actions += 1;
        self.arrive(has_arrived);
    }

    /// Goes to the next line if it is known already. Returns false if it is not.
    pub(super) fn next_known_line(&mut self) -> bool {
        if self.session.journey().past.is_none() && self.session.journey().cursor.is_none() {
            return false;
        }
        let next = self.session.here().map_or(0, |line| line + 1);
        let Some(next) = self.session.story().shown_next(next, Step::Forward) else {
            return false;
        };
        let arrived = self.session.go_to_line(next);
        self.arrive(arrived);
        true
    }

    pub(super) fn go_to_mark(&mut self, step: Step) {
        let here = self.session.here();
        let story = self.session.story();
        let is_marked = |line: &usize| story[*line].mark.is_some() && story.is_shown(*line);
        let goal = match step {
            Step::Back => (0..here.unwrap_or(0)).rev().find(is_marked),
            Step::Forward => (here.map_or(0, |line| line + 1)..story.len()).find(is_marked),
        };
        let arrived = match (goal, step) {
            (Some(line), Step::Back | Step::Forward) => self.session.go_to_line(line),
            (None, Step::Back) if here.is_none() => return self.tell("This is the beginning"),
            (None, Step::Back) => self.session.go_home(),
            (None, Step::Forward) if self.session.journey().past.is_some() => self.session.go_to_end(),
            (None, Step::Forward) => {
                return self.tell_keys(
                    format!(
                        "This is the last mark. {} continues",
                        self.toast_state.way_to("run")
                    ),
                    "This is the last mark. ▶ continues",
                );
            }
        };
        self.arrive(arrived);
    }

    pub(super) fn go_home(&mut self) {
        let arrived = self.session.go_home();
        self.arrive(arrived);
    }

    pub(super) fn go_to_end(&mut self) {
        let arrived = self.session.go_to_end();
        self.arrive(arrived);
        if self.session.is_live() {
            self.view.pace = Pace::Running;
        }
    }

    pub(super) fn go_to_time(&mut self, at: VirtualTime) {
        if self.view.overlay.as_ref().is_some_and(Overlay::explains) {
            self.view.overlay = None;
        }
        let arrived = self.session.go_to_time(at);
        self.arrive(arrived);
        let now = self.session.snapshot().now;
        if arrived && now < at {
            let end = format!("The run ends at {now} s");
            match self.view.servers {
                Servers::Recorded => self.tell(end),
                Servers::Simulated | Servers::Live => {
                    self.tell_keys(
                        format!("{end}. {} continues", self.toast_state.way_to("run")),
                        format!("{end}. ▶ continues"),
                    );
                }
            }
        }
    }

    fn visit(&mut self, line: usize) {
        // The steps of an open chain lead to their moments, and the chain stays.
        self.view
            .overlay
            .take_if(|overlay| !matches!(overlay, Overlay::Why(_)));
        self.view.toast = None;
        let has_arrived = self.session.go_to_line(line);
        if self.arrive(has_arrived) {
            self.update(Action::WhyLine(line));
        }
    }

    pub(super) fn undo(&mut self) {
        match self.session.undo() {
            Undone::Nothing => self.tell("There is nothing to undo"),
            Undone::Lost => {
                self.arrive(false);
            }
            Undone::Back(what) => {
                self.arrive(true);
                let now = self.session.snapshot().now;
                let back = format!("back to {now} s, before: {what}");
                self.tell_keys(
                    format!("{back} · {} returns", self.toast_state.way_to("redo")),
                    back,
                );
            }
        }
    }

    pub(super) fn redo(&mut self) {
        match self.session.redo() {
            None => self.tell("There is nothing to redo"),
            Some(arrived) => {
                if self.arrive(arrived) {
                    self.tell(format!("back at {} s", self.session.snapshot().now));
                }
            }
        }
    }

    pub(super) fn show_branch(&mut self, name: &str) {
        match self.session.switch(name) {
            None => self.complain(format!("There is no branch `{name}`. :branches lists them")),
            Some(arrived) => {
                if self.arrive(arrived) {
                    self.tell(format!("Branch {name}, at its end"));
                }
            }
        }
    }

    pub(super) fn compare(&mut self, name: &str, at: VirtualTime) {
        if self.session.journey().branches.is_empty() {
            return self
                .complain("There is only one branch. Go back and do something else to begin another one");
        }
        if self.session.journey().branch.to_string() == name {
            return self.complain(format!("{name} is the current branch. Name another one"));
        }
        match self.session.compare(name, at) {
            Some(comparison) => {
                self.view.pace = Pace::Paused;
                self.view.overlay = Some(Overlay::Compare(Box::new(comparison)));
            }
            None if self.session.take_stopped() => {
                self.tell("The comparison was stopped. :compare starts it again");
            }
            None if !self.session.has_branch(name) => {
                self.complain(format!("There is no branch `{name}`. :branches lists them"));
            }
            None => self.complain(format!("Branch `{name}` is no longer stored at {at} s")),
        }
    }

    /// Moves the comparison to the next or the previous line of either branch.
    pub(super) fn compare_at(&mut self, step: Step) {
        let Some(Overlay::Compare(comparison)) = &self.view.overlay else {
            return;
        };
        let other = comparison.sides[1].branch.to_string();
        let goal = match step {
            Step::Back => comparison.previous_line(),
            Step::Forward => comparison.next_line(),
        };
        match (goal, step) {
            (Some(at), Step::Back | Step::Forward) => self.compare(&other, at),
            (None, Step::Back) => self.tell("The branches are equal before this"),
            (None, Step::Forward) => self.tell("Both branches end here. Esc closes the comparison"),
        }
    }

    /// Switches to the other branch of the comparison, at the same time.
    pub(super) fn show_compared(&mut self) {
        if let Some(Overlay::Compare(comparison)) = self.view.overlay.take() {
            let (branch, at) = (comparison.sides[1].branch, comparison.at());
            let arrived = self.session.switch_at(branch, at);
            if self.arrive(arrived) {
                let now = self.session.snapshot().now;
                self.tell(format!("Branch {branch}, at {now} s"));
            }
        }
    }

    pub(super) fn bookmark(&mut self, name: &str) {
        let now = self.session.snapshot().now;
        self.session.bookmark(name);
        self.tell(format!("Bookmark {name} is at {now} s. :go {name} returns to it"));
    }

    pub(super) fn go_to_bookmark(&mut self, name: &str) {
        match self.session.go_to_bookmark(name) {
            None => self.complain(format!(
                "`{name}` is neither a time in seconds nor a bookmark. :bookmark NAME creates one"
            )),
            Some(arrived) => {
                self.arrive(arrived);
            }
        }
    }

    /// Tells the user if the last command has started a branch.
    pub(super) fn tell_of_branch(&mut self) {
        if let Some(left) = self.session.take_left() {
            let branch = self.session.journey().branch;
            self.tell_keys(
                format!("New branch {branch}. :branch {left} returns, :compare {left} shows both"),
                "You changed the past, so a new run begins. “Compare runs” under “More” shows both.",
            );
        }
    }
}
