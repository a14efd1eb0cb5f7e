//! Answers "Why?" for a row of the Story, a single event, or a thing in the picture.

use raft_consensus::types::LogIndex;
use raft_simulator::playground::Weight;

use super::App;
use crate::app::handlers::panes;
use crate::app::handlers::travel;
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
    /// The chain of causes that goes with the latest [`Overlay::Why`], whose line is the chosen
    /// step.
    explanation: Option<RowExplanation>,
}

impl WhyWindowState {
    /// Returns the chain of causes, if this overlay shows one of its steps.
    pub(super) fn explanation_for_overlay(&self, overlay: Option<&Overlay>) -> Option<&RowExplanation> {
        let Some(Overlay::Why(line)) = overlay else {
            return None;
        };
        let explanation = self.explanation.as_ref()?;

        let contains_line = explanation.step_index_of_line(*line).is_some();
        contains_line.then_some(explanation)
    }
}

impl<W: Playable> App<W> {
    /// Returns the number of story lines that have happened up to the shown moment.
    fn passed_line_count(&self) -> usize {
        self.workspace
            .session
            .journey()
            .passed(self.workspace.session.story().len())
    }

    /// Returns the chain of causes, if one is open.
    pub(super) fn shown_explanation(&self) -> Option<&RowExplanation> {
        self.windows
            .why
            .explanation_for_overlay(self.workspace.view.overlay.as_ref())
    }

    /// Explains the row with the cursor, or the last row that was not routine, or else the event at
    /// the shown moment.
    pub(super) fn explain_current_moment(&mut self) {
        if let Some(row) = self.scene().row_to_explain() {
            return self.explain_story_row(row);
        }
        let Some(line) = self.find_line_to_explain() else {
            return self.workspace.show_notice("Nothing has happened yet");
        };

        // If the filter hides that line, use the last visible one before it.
        match self.workspace.session.story().shown_next(line + 1, Step::Back) {
            Some(visible_line) => self.explain_single_event(visible_line),
            None => self.workspace.show_notice_with_keys(
                format!(
                    "The filter shows no events yet. {}filter off shows all",
                    self.workspace.toast_state.command_prefix()
                ),
                "The filter shows no events yet.",
            ),
        }
    }

    /// Returns the story line that "Why?" refers to, or `None` before the first line.
    fn find_line_to_explain(&self) -> Option<usize> {
        let current_line = self.workspace.session.here()?;
        if !self.runs() {
            return Some(current_line);
        }

        // While time runs, the user can't choose a line. Assume the last important event, such as
        // an election, unless the user has given a command since.
        let lines = &self.workspace.session.story()[..=current_line];
        let last_command_or_important = lines.iter().rposition(|line| line.weight >= Weight::Act);
        match last_command_or_important {
            Some(index) if lines[index].weight == Weight::Turn => Some(index),
            Some(_) | None => Some(current_line),
        }
    }

    /// Opens the chain of causes for a row of the Story, with its deciding step selected.
    pub(super) fn explain_story_row(&mut self, row: usize) {
        // The chain must describe the current moment, not the preview of an earlier step.
        self.workspace.session.end_moment_preview();
        let explanation = RowExplanation::for_row(
            self.workspace.session.story(),
            row,
            self.passed_line_count(),
            &self.scene().outlook(),
        );

        self.show_explanation_step(explanation.deciding_line);
        self.windows.why.explanation = Some(explanation);
    }

    /// Shows the explanation of a story line, and previews its moment in the picture.
    pub(super) fn show_explanation_step(&mut self, line: usize) {
        self.workspace.view.overlay = Some(Overlay::Why(line));
        self.workspace.overlay_details.position_when_asked =
            Some(self.workspace.session.position_and_branch_end());

        // The prompt has no picture.
        if !self.workspace.toast_state.is_at_prompt {
            let is_moment_stored = self
                .workspace
                .session
                .begin_moment_preview(line, request::SHOWN_REQUEST_COUNT);
            if !is_moment_stored {
                self.workspace
                    .show_error("This moment is no longer stored, so the picture stays as it is");
            }
        }
        self.workspace.refresh_view();
    }

    /// Explains a story line alone, without a chain of causes.
    fn explain_single_event(&mut self, line: usize) {
        self.windows.why.explanation = None;
        self.show_explanation_step(line);
    }

    /// Explains a line of the Story. If the open chain of causes contains it, that step is
    /// selected. Otherwise this opens the chain of a row that the line decides, or explains the
    /// line alone.
    pub(super) fn explain_story_line(&mut self, line: usize) {
        if line >= self.workspace.session.story().len() {
            return;
        }
        self.workspace.session.end_moment_preview();

        let is_in_open_chain = self
            .shown_explanation()
            .is_some_and(|chain| chain.step_index_of_line(line).is_some());
        if !is_in_open_chain {
            self.windows.why.explanation = self.find_chain_with_line(line);
        }
        self.show_explanation_step(line);
    }

    /// Returns a chain of causes that has `line` as a step, from a row that the line begins or
    /// decides.
    fn find_chain_with_line(&self, line: usize) -> Option<RowExplanation> {
        // A filtered Story lists single lines instead of rows.
        let story = self.workspace.session.story();
        if story.filter().is_some() {
            return None;
        }

        // The line can be later than the shown moment, but the chain must include it.
        let passed_lines = self.passed_line_count().max(line + 1);
        let outlook = story.outlook(self.workspace.session.snapshot());
        subject::find_rows_begun_or_decided_by(story, line)
            .into_iter()
            .map(|row| RowExplanation::for_row(story, row, passed_lines, &outlook))
            .find(|chain| chain.step_index_of_line(line).is_some())
    }

    /// Explains something in the picture, such as a server, an entry or a message. `asked_in` is
    /// the view to return to.
    pub(super) fn explain_subject(&mut self, subject: Explainable, asked_in: Option<AskedIn>) {
        let cluster = self.workspace.session.snapshot();
        let story = self.workspace.session.story();
        let passed_lines = &story[..self.passed_line_count()];

        match explanation::explain_cause_of_subject(subject, cluster, story.names(), passed_lines) {
            Ok(because) => {
                self.workspace.overlay_details.arrival = MessageArrivalPreview::for_message(subject, cluster);
                self.workspace.view.overlay =
                    Some(Overlay::Because(Box::new(Because { asked_in, ..because })));
            }
            Err(error) => self.workspace.show_error(error),
        }
    }

    /// Selects the next or the previous step of the open chain of causes. For a single event,
    /// explains the next or the previous event that the filter shows.
    pub(super) fn explain_adjacent_step(&mut self, step: Step) {
        let Some(line) = self.workspace.view.explained() else {
            return;
        };

        if let Some(chain) = self.shown_explanation() {
            let mut step_index = chain.step_index_of_line(line).unwrap_or(0);
            prompt::choose(&mut step_index, chain.steps.len(), step);
            return self.show_explanation_step(chain.steps[step_index].line);
        }

        // A forward search includes its start, and a backward search excludes it.
        let search_start = match step {
            Step::Back => line,
            Step::Forward => line + 1,
        };
        if let Some(adjacent_line) = self.workspace.session.story().shown_next(search_start, step) {
            self.explain_single_event(adjacent_line);
        }
    }

    /// Explains the previous or the next outcome that a user would ask about.
    pub(super) fn explain_adjacent_outcome(&mut self, step: Step) {
        let story = self.workspace.session.story();
        let current_row = match self.shown_explanation() {
            Some(chain) => Some(chain.row),
            None => self
                .workspace
                .view
                .explained()
                .and_then(|line| story.history().row_of_line(line)),
        };
        let Some(current_row) = current_row else {
            return;
        };

        let adjacent_row =
            subject::notable_rows_from(story, current_row, step, self.passed_line_count()).next();
        match (adjacent_row, step) {
            (Some(row), _) => self.explain_story_row(row),
            (None, Step::Back) => self.workspace.show_notice("Nothing earlier needs an explanation"),
            (None, Step::Forward) => self.workspace.show_notice("Nothing later needs an explanation"),
        }
    }

    /// Closes the explanation, and goes to the moment of the selected step, if it has steps.
    pub(super) fn go_to_explained_step(&mut self) {
        let Some(Overlay::Why(line)) = self.workspace.view.overlay else {
            return panes::close_overlay(&mut self.workspace);
        };

        self.workspace.view.overlay = None;
        if self.workspace.session.journey().cursor != Some(line) {
            let has_arrived = self.workspace.session.go_to_line(line);
            travel::pause_and_report_jump(&mut self.workspace, has_arrived);
        }
    }

    /// Explains what is selected in the logs or in the message list. Closing the explanation
    /// returns there.
    pub(super) fn explain_selection(&mut self) {
        if let Some(Overlay::Point(cursor)) = self.workspace.view.overlay {
            return self.explain_at_log_cursor(cursor);
        }
        let Some(Overlay::Messages(list)) = &mut self.workspace.view.overlay else {
            return;
        };

        let cluster = self.workspace.session.snapshot();
        list.settle(cluster);
        let Some((_, event)) = list.chosen(&list.rows(cluster)) else {
            return self.workspace.show_notice("There is nothing to select");
        };

        let subject = explanation::thing_of(cluster, event);
        let asked_in = AskedIn::Messages(*list);
        self.explain_subject(subject, Some(asked_in));
    }

    /// Explains the selected server's entry at the cursor, or the server itself for `None`.
    pub(super) fn explain_at_log_cursor(&mut self, cursor: Option<LogIndex>) {
        let Some(node) = self.workspace.view.selected(self.workspace.session.snapshot()) else {
            return;
        };

        let subject = match cursor {
            Some(index) => Explainable::Entry { node, index },
            None => Explainable::Node(node),
        };
        self.explain_subject(subject, Some(AskedIn::Logs(cursor)));
    }
}
