//! The results that the Story keeps back, because they would answer a question or mislead.

use raft_simulator::explain::story::{RequestStatus, RowContent};
use raft_simulator::playground::Mark;

use crate::describe::why::requests::is_retried;
use crate::state::frame::FrameInput;

impl FrameInput<'_> {
    /// True if a row must not say how its request has ended. It then shows only the command.
    pub(crate) fn hides_result_of_row(&self, row_index: usize) -> bool {
        let story = self.story;
        let row = &story.rows().all()[row_index];
        let content = row.content_after(self.past_line_count());
        let hides_commits = story.is_at_note && !self.view.shown().commits;

        match (content, content.requests().last()) {
            _ if story.chosen_row() == Some(row_index) => false,
            (_, Some(request)) if request.status() == RequestStatus::Doomed => {
                is_retried(story, request) || (story.is_at_note && !self.may_reveal_hidden_facts())
            }
            (_, Some(_)) | (RowContent::Entries(_), _) => hides_commits,
            (RowContent::Violation(violation), _) => {
                (hides_commits || self.view.notes.show_result()) && violation.is_side_effect
            }
            _ => hides_commits && row.head_line.mark == Some(Mark::Commit),
        }
    }

    /// Returns how many lines of the story the screen may reveal. If the user has turned back to a
    /// question, its future stays hidden.
    pub(crate) fn count_revealed_lines(&self) -> usize {
        if self.story.is_at_note && self.view.notes.has_question_left() {
            self.past_line_count()
        } else {
            self.story.len()
        }
    }

    /// True if a row is left out, because it is in a hidden future, or has nothing but a hidden result.
    pub(crate) fn omits_row(&self, row_index: usize) -> bool {
        let row = &self.story.rows().all()[row_index];
        let has_only_result = !matches!(row.latest_content(), RowContent::Request(_));
        row.first_line_index >= self.count_revealed_lines()
            || (has_only_result && self.hides_result_of_row(row_index))
    }
}
