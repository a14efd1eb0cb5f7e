//! Answers "Why?" for a row of the Story, a single event, or a thing in the picture.

use raft_simulator::playground::{BranchId, Moment, Weight};

use super::App;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::describe::request;
use crate::describe::why::{RowExplanation, subject};
use crate::state::explanation::{self, AskedIn, Because, Explainable, MessageArrivalPreview};
use crate::state::prompt;
use crate::state::view::Overlay;

/// The content of the windows that answer "Why?".
#[derive(Default)]
pub(super) struct WhyWindowState {
    /// The chain of causes that goes with the latest [`Overlay::Why`], whose line is the chosen step.
    explanation: Option<RowExplanation>,
    /// The session's position when the user last chose a step. The explanation ends if that changes.
    asked_at: Option<(BranchId, Moment, Moment)>,
    /// The steps of Figure 2 that go with the latest [`Overlay::Because`].
    arrival: Option<MessageArrivalPreview>,
}

impl WhyWindowState {
    /// Returns the chain of causes, if this overlay shows one of its steps.
    pub(super) fn explanation_in(&self, overlay: Option<&Overlay>) -> Option<&RowExplanation> {
        let (Some(Overlay::Why(line)), Some(explanation)) = (overlay, &self.explanation) else {
            return None;
        };
        explanation.place_of(*line).is_some().then_some(explanation)
    }

    /// Forgets the steps of a message, before an overlay explains something else.
    pub(super) fn clear_arrival(&mut self) {
        self.arrival = None;
    }

    /// Returns the steps that a message would take on arrival, if this overlay explains a message.
    pub(super) fn arrival_in(&self, overlay: Option<&Overlay>) -> Option<&MessageArrivalPreview> {
        match overlay {
            Some(Overlay::Because(_)) => self.arrival.as_ref(),
            _ => None,
        }
    }
}

impl<W: Playable> App<W> {
    fn passed(&self) -> usize {
        self.session.journey().passed(self.session.story().len())
    }

    /// Returns the chain of causes, if one is open.
    pub(super) fn shown_explanation(&self) -> Option<&RowExplanation> {
        self.windows.why.explanation_in(self.view.overlay.as_ref())
    }

    /// Explains the row with the cursor, or the last one that was not routine, or the event at which time
    /// stands.
    pub(super) fn why(&mut self) {
        if let Some(row) = self.scene().subject() {
            return self.why_row(row);
        }

        // While time runs, the user can't choose a line. So the last important one is meant.
        let mut here = self.session.here();
        if let Some(newest) = here.filter(|_| self.runs()) {
            let story = &self.session.story()[..=newest];
            let last = story.iter().rposition(|line| line.weight >= Weight::Act);
            here = last.filter(|last| story[*last].weight == Weight::Turn).or(here);
        }
        match here.and_then(|here| self.session.story().shown_next(here + 1, Step::Back)) {
            Some(line) => self.why_event(line),
            None if here.is_some() => self.tell_keys(
                "The filter shows no events yet. :filter off shows all",
                "The filter shows no events yet.",
            ),
            None => self.tell("Nothing has happened yet"),
        }
    }

    pub(super) fn why_row(&mut self, row: usize) {
        self.session.end_glimpse();
        let explanation =
            RowExplanation::of(self.session.story(), row, self.passed(), &self.scene().outlook());
        self.show_step(explanation.last_line());
        self.windows.why.explanation = Some(explanation);
    }

    /// Explains a line, and lets the picture show its moment.
    pub(super) fn show_step(&mut self, line: usize) {
        self.view.overlay = Some(Overlay::Why(line));
        self.windows.why.asked_at = Some(self.session.extent());

        // A prompt has no picture.
        let is_shown = self.toast_state.is_at_prompt || self.session.begin_glimpse(line, request::SHOWN);
        if !is_shown {
            self.complain("This moment is no longer stored, so the picture stays as it is");
        }
        self.refresh_view();
    }

    /// Closes the explanation if the run has moved on. Once it is closed, the picture returns to the present.
    pub(super) fn follow_explanation(&mut self) {
        let has_moved = self.windows.why.asked_at != Some(self.session.extent());
        match self.view.overlay {
            Some(Overlay::Why(_)) if !has_moved => return,
            Some(Overlay::Why(_)) => self.view.overlay = None,
            Some(_) | None => {}
        }
        self.session.end_glimpse();
    }

    fn why_event(&mut self, line: usize) {
        self.windows.why.explanation = None;
        self.show_step(line);
    }

    /// Explains a line of the Story. If the open chain of causes contains it, that step is selected. Otherwise
    /// this opens the chain of a row that the line decides, or explains the line alone.
    pub(super) fn why_line(&mut self, line: usize) {
        if line >= self.session.story().len() {
            return;
        }

        self.session.end_glimpse();
        let story = self.session.story();

        let has_it = |own: &RowExplanation| own.place_of(line).is_some();
        if !self.shown_explanation().is_some_and(has_it) {
            let rows = subject::rows_of(story, line).into_iter();
            let rows = rows.filter(|_| story.filter().is_none());
            let passed = self.passed().max(line + 1);
            let now = story.outlook(self.session.snapshot());
            self.windows.why.explanation = rows
                .map(|row| RowExplanation::of(story, row, passed, &now))
                .find(has_it);
        }
        self.show_step(line);
    }

    /// Opens the explanation of a thing. `asked_in` is the view to return to.
    pub(super) fn why_of(&mut self, thing: Explainable, asked_in: Option<AskedIn>) {
        let story = self.session.story();
        match explanation::explain(
            thing,
            self.session.snapshot(),
            story.names(),
            &story[..self.passed()],
        ) {
            Ok(because) => {
                self.windows.why.arrival = MessageArrivalPreview::of(thing, self.session.snapshot());
                self.view.overlay = Some(Overlay::Because(Box::new(Because { asked_in, ..because })));
            }
            Err(sentence) => self.complain(sentence),
        }
    }

    /// Chooses the next or the previous step of a chain. For a single event, explains the next or the
    /// previous one that the filter shows.
    pub(super) fn explain_next(&mut self, step: Step) {
        let Some(line) = self.view.explained() else {
            return;
        };
        if let Some(explanation) = self.shown_explanation() {
            let mut place = explanation.place_of(line).unwrap_or(0);
            prompt::choose(&mut place, explanation.steps.len(), step);
            self.show_step(explanation.steps[place].line);
            return;
        }

        let place = match step {
            Step::Back => line,
            Step::Forward => line + 1,
        };
        if let Some(line) = self.session.story().shown_next(place, step) {
            self.why_event(line);
        }
    }

    /// Explains the previous or the next outcome that a user would ask about.
    pub(super) fn explain_neighbour(&mut self, step: Step) {
        let story = self.session.story();
        let of_line = || story.history().row_of_line(self.view.explained()?);
        let Some(row) = self.shown_explanation().map(|own| own.row).or_else(of_line) else {
            return;
        };
        let neighbour = subject::neighbours(story, row, step, self.passed()).next();
        match (neighbour, step) {
            (Some(row), _) => self.why_row(row),
            (None, Step::Back) => self.tell("Nothing earlier needs an explanation"),
            (None, Step::Forward) => self.tell("Nothing later needs an explanation"),
        }
    }

    /// Closes the explanation, and goes to the moment of the chosen step.
    pub(super) fn go_to_explained(&mut self) {
        let Some(Overlay::Why(line)) = self.view.overlay else {
            self.leave_overlay();
            return;
        };

        self.view.overlay = None;
        if self.session.journey().cursor != Some(line) {
            let has_arrived = self.session.go_to_line(line);
            self.arrive(has_arrived);
        }
    }
}
