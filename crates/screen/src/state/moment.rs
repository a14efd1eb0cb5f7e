//! Finds the event at which time is stopped, and the headline and marks that describe it.

use raft_simulator::explain::story::{StyledSentence, line_sentence_variants, plain_part};
use raft_simulator::explain::{EventReason, StoryEvent, Wordings};

use super::view::{Overlay, Pace};
use crate::cluster::backend::Banner;
use crate::describe::decision::DecisionAnnotations;
use crate::describe::why::subject;
use crate::state::frame::FrameInput;

impl FrameInput<'_> {
    /// True if notes take the place of the headline.
    fn shows_notes(&self) -> bool {
        !self.view.notes.hidden && !self.view.notes.steps.is_empty()
    }

    /// True while the user steps from event to event, including while time runs to the next one.
    pub(crate) fn is_stepping(&self) -> bool {
        let is_paused_at_step = self.history_position.cursor.is_some() && self.view.pace == Pace::Paused;
        let is_running_to_step = self.view.pace == Pace::ToNextLine;
        (is_paused_at_step || is_running_to_step) && self.view.shown().events
    }

    /// True if `↑` and `↓` move by rows of the Story, and false if they move by single events.
    pub(crate) fn steps_by_rows(&self) -> bool {
        // With typed logs each decision matters, and the presenter layout has no Story.
        let has_typed_logs = self.story.labels().is_some();
        let steps_by_events = has_typed_logs || self.view.presents || self.cluster.settings.manual;
        !steps_by_events && self.story.filter().is_none()
    }

    /// Returns the Story row that `Enter` explains, or `None` if `Enter` explains a single event.
    pub(crate) fn row_to_explain(&self) -> Option<usize> {
        let story = self.story;
        if story.filter().is_some() {
            return None;
        }
        if let Some(row) = story.chosen_row() {
            return Some(row);
        }

        let past_line_count = self.past_line_count();
        if self.view.violation.is_some()
            && let Some(row) = subject::find_last_violation_row(story, past_line_count)
        {
            return Some(row);
        }

        let is_at_event =
            self.history_position.cursor.is_some() || self.visible_event_line_while_stopped().is_some();
        if is_at_event {
            return None;
        }
        subject::choose_default_row_to_explain(story, past_line_count)
    }

    /// Returns the index of the Story line at which time is stopped, if the picture may show it.
    pub(super) fn visible_event_line_while_stopped(&self) -> Option<usize> {
        let is_explaining = matches!(self.view.overlay, Some(Overlay::Why(_)));
        let is_time_stopped = is_explaining || self.view.pace == Pace::Paused || self.cluster.settings.manual;
        if !self.view.shown().events || !is_time_stopped {
            return None;
        }

        let line = self.history_position.here(self.story.len())?;
        let has_user_selected_line = self.history_position.cursor.is_some();
        if has_user_selected_line {
            return Some(line);
        }

        // The user has not asked for this event. So it replaces the usual headline only if it is a
        // decision at this very moment, and it never replaces a note.
        let is_decision = self.story.line_facts(line).decision.is_some();
        let is_happening_now = self.story[line].at == self.cluster.now;
        if is_decision && is_happening_now && !self.shows_notes() {
            Some(line)
        } else {
            None
        }
    }

    /// Returns the violation that has stopped time, unless the picture shows a step before it.
    pub(crate) fn visible_violation(&self) -> Option<&Banner> {
        // The banner could answer the question that follows a result.
        let banner = self
            .view
            .violation
            .as_ref()
            .filter(|_| !self.view.notes.show_result())?;

        // An explanation can show an earlier moment, at which nothing was violated yet.
        let is_explaining = matches!(self.view.overlay, Some(Overlay::Why(_)));
        let is_before_violation = self.cluster.broken.is_empty() || self.cluster.now < banner.at;
        if is_explaining && is_before_violation {
            return None;
        }
        Some(banner)
    }

    /// Returns the marks that illustrate the decision at which time is stopped, if there is one. In
    /// the course, the panel supplies the marks.
    pub(crate) fn decision_annotations(&self) -> Option<DecisionAnnotations> {
        if let Some(panel) = &self.view.course {
            return panel.marks.clone();
        }
        let line = self.visible_event_line_while_stopped()?;

        // Show no marks while the user asks about something else.
        let explains_other_line = self.view.explained().is_some_and(|explained| explained != line);
        let has_log_cursor = matches!(self.view.overlay, Some(Overlay::Point(_)));
        // A saved entry carries the check of its arrival, but "Why?" explains the save.
        let is_explained_save = self.view.explained().is_some()
            && matches!(self.story.line_facts(line).event, StoryEvent::Saved { .. });
        if explains_other_line || has_log_cursor || is_explained_save {
            return None;
        }

        DecisionAnnotations::from_story_line(line, self.cluster, self.story)
    }

    /// Returns the headline, in at least one wording. It describes the decision or event at which
    /// time is stopped, or else the cluster's situation.
    pub(crate) fn headline_forms(&self) -> Wordings<StyledSentence> {
        if let Some(decision) = self.decision_annotations()
            && !decision.sentences.is_empty()
        {
            return decision.sentences.map(|text| vec![plain_part(text)]);
        }

        let Some(line) = self.visible_event_line_while_stopped() else {
            return Wordings::from([self.describe_situation()]);
        };

        let facts = self.story.line_facts(line);
        let mut forms = line_sentence_variants(&self.story[line], facts).to_vec();
        if let Some(EventReason::Violation(violation)) = facts.cause.reason.as_deref() {
            // The check's own sentence belongs to the details, if there is a better one.
            let violated = format!("Violated: {}", violation.property.title());
            forms.insert(1, vec![plain_part(&violated)]);
            if let Some(loss) = &violation.loss {
                let loss = loss.longest();
                forms.splice(
                    ..1,
                    [
                        vec![plain_part(format!("{loss}. {violated}"))],
                        vec![plain_part(loss)],
                    ],
                );
            }
        }
        for form in &mut forms {
            form.push(plain_part("."));
        }
        forms.into_iter().collect()
    }
}
