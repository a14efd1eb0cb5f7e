//! The event at which time stands, and what the picture says about it.

use raft_simulator::__private::explain::EventReason;
use raft_simulator::__private::story::{StyledSentence, of_event, plain};

use super::view::{Overlay, Pace, PaneInput};
use crate::cluster::session::Banner;
use crate::describe::decision::DecisionAnnotations;
use crate::describe::why::subject;

impl PaneInput<'_> {
    /// True if notes take the place of the headline.
    fn shows_notes(&self) -> bool {
        !self.view.notes.hidden && !self.view.notes.steps.is_empty()
    }

    /// True if an event could give away the answer to the open question. A question that shows what is committed
    /// is about the future.
    fn hides_events(&self) -> bool {
        let notes = &self.view.notes;
        notes.ask()
            && notes
                .steps
                .get(notes.current)
                .is_some_and(|step| !step.shows_commits)
    }

    /// True while the user goes from event to event, also on the way to the next one.
    pub(crate) fn is_stepping(&self) -> bool {
        let has_stepped = self.journey.cursor.is_some() && self.view.pace == Pace::Paused;
        (has_stepped || self.view.pace == Pace::ToNextLine) && !self.hides_events()
    }

    /// True if `↑` and `↓` move by rows. On a blackboard each decision matters, and a presenter has no Story.
    pub(crate) fn steps_by_rows(&self) -> bool {
        let is_by_events =
            self.story.labels().is_some() || self.view.presents || self.snapshot.settings.manual;
        !is_by_events && self.story.filter().is_none()
    }

    /// Returns the row that `Enter` explains. `None` if it explains a single event.
    pub(crate) fn subject(&self) -> Option<usize> {
        let story = self.story;
        let passed = self.journey.passed(story.len());
        if story.filter().is_some() {
            return None;
        }

        let violation = self
            .view
            .violation
            .as_ref()
            .and_then(|_| subject::violation(story, passed));
        if let Some(row) = story.chosen_row().or(violation) {
            return Some(row);
        }
        let is_at_event = self.journey.cursor.is_some() || self.event().is_some();
        subject::latest(story, passed).filter(|_| !is_at_event)
    }

    /// Returns the line of the Story at which time stands.
    pub(super) fn event(&self) -> Option<usize> {
        if self.view.course.is_some() {
            return None;
        }

        let is_explained = matches!(self.view.overlay, Some(Overlay::Why(_)));
        let stands = is_explained || self.view.pace == Pace::Paused || self.snapshot.settings.manual;
        let here = self
            .journey
            .here(self.story.len())
            .filter(|_| stands && !self.hides_events())?;
        if self.journey.cursor.is_some() {
            return Some(here);
        }

        // The user has not asked for this event. So only a decision displaces the situation, and never a note.
        let is_decision = self.story.meaning(here).decision.is_some();
        (self.story[here].at == self.snapshot.now && is_decision && !self.shows_notes()).then_some(here)
    }

    /// Returns the violation that has stopped time, unless the picture shows a step before it.
    pub(crate) fn violation(&self) -> Option<&Banner> {
        let is_explained = matches!(self.view.overlay, Some(Overlay::Why(_)));
        if is_explained && self.snapshot.broken.is_empty() {
            return None;
        }
        self.view
            .violation
            .as_ref()
            .filter(|banner| !is_explained || banner.at <= self.snapshot.now)
    }

    /// Returns the marks, if time stands at a decision. The course chooses its own.
    pub(crate) fn decision_annotations(&self) -> Option<DecisionAnnotations> {
        if let Some(panel) = &self.view.course {
            return panel.marks.clone();
        }
        let line = self.event()?;

        // The logs can be asked about something else.
        let is_elsewhere = self.view.explained().is_some_and(|explained| explained != line);
        if is_elsewhere || matches!(self.view.overlay, Some(Overlay::Point(_))) {
            return None;
        }

        DecisionAnnotations::at(line, self.snapshot, self.story)
    }

    /// Tells the event at which time stands, or else the situation. It has at least one form, the longest first.
    pub(crate) fn headlines(&self) -> Vec<StyledSentence> {
        if let Some(decision_annotations) = self
            .decision_annotations()
            .filter(|own| !own.sentences.is_empty())
        {
            return decision_annotations
                .sentences
                .into_iter()
                .map(|text| vec![plain(text)])
                .collect();
        }
        let Some(line) = self.event() else {
            return vec![self.situation()];
        };

        let mut forms = of_event(&self.story[line], self.story.meaning(line));
        if let Some(EventReason::Violation(violation)) = self.story.meaning(line).cause.reason.as_deref() {
            forms.insert(1, vec![plain(format!("Violated: {}", violation.title))]);
        }
        for form in &mut forms {
            form.push(plain("."));
        }
        forms
    }
}
