//! Answers "Why?" for a row of the Story, a single event, or a thing in the picture.

use raft_consensus::types::LogIndex;
use raft_simulator::playground::Weight;

use crate::app::handlers::{panes, travel};
use crate::cluster::story::TimeDirection;
use crate::describe::request;
use crate::describe::why::{RowExplanation, subject};
use crate::state::explanation::{self, AskedIn, Because, Explainable, MessageArrivalPreview};
use crate::state::overlay::WhyWindow;
use crate::state::prompt;
use crate::state::view::Overlay;
use crate::workspace::Workspace;

/// Returns the number of story lines that have happened up to the shown moment.
fn passed_line_count(cx: &Workspace) -> usize {
    cx.run.history_position().passed(cx.run.story().len())
}

/// Explains the row with the cursor, or the last row that was not routine, or else the event at
/// the shown moment.
pub(crate) fn explain_current_moment(cx: &mut Workspace) {
    if let Some(row) = cx.current_frame().row_to_explain() {
        return explain_story_row(cx, row);
    }
    let Some(line) = find_line_to_explain(cx) else {
        return cx.show_notice("Nothing has happened yet");
    };

    // If the filter hides that line, use the last visible one before it.
    let colon = cx.toast_state.command_prefix();
    match cx.run.story().shown_next(line + 1, TimeDirection::Back) {
        Some(visible_line) => show_explanation(cx, visible_line, None),
        None => cx.show_notice_with_keys(
            format!("The filter shows no events yet. {colon}filter off shows all"),
            "The filter shows no events yet.",
        ),
    }
}

/// Opens the chain of causes for a row of the Story, with its deciding step selected.
pub(crate) fn explain_story_row(cx: &mut Workspace, row: usize) {
    // The chain must describe the current moment, not the preview of an earlier step.
    cx.run.end_moment_preview();
    let explanation = RowExplanation::for_row_with_replays(
        &cx.run,
        row,
        passed_line_count(cx),
        &cx.current_frame().outlook(),
    );

    show_explanation(cx, explanation.deciding_line, Some(explanation));
}

/// Explains a line of the Story. If the open chain of causes contains it, that step is
/// selected. Otherwise this opens the chain of a row that the line decides, or explains the
/// line alone.
pub(crate) fn explain_story_line(cx: &mut Workspace, line: usize) {
    if line >= cx.run.story().len() {
        return;
    }
    cx.run.end_moment_preview();

    let chain = match cx.view.chain_of_causes() {
        Some(open_chain) if open_chain.step_index_of_line(line).is_some() => Some(open_chain.clone()),
        Some(_) | None => find_chain_with_line(cx, line),
    };
    show_explanation(cx, line, chain);
}

/// Selects the next or the previous step of the open chain of causes. For a single event,
/// explains the next or the previous event that the filter shows.
pub(super) fn explain_adjacent_step(cx: &mut Workspace, direction: TimeDirection) {
    let Some(line) = cx.view.explained() else {
        return;
    };

    if let Some(chain) = cx.view.chain_of_causes() {
        let mut step_index = chain.step_index_of_line(line).unwrap_or(0);
        prompt::choose(&mut step_index, chain.steps.len(), direction);
        return show_explanation(cx, chain.steps[step_index].line, Some(chain.clone()));
    }

    // A forward search includes its start, and a backward search excludes it.
    let search_start = match direction {
        TimeDirection::Back => line,
        TimeDirection::Forward => line + 1,
    };
    if let Some(adjacent_line) = cx.run.story().shown_next(search_start, direction) {
        show_explanation(cx, adjacent_line, None);
    }
}

/// Explains the previous or the next outcome that a user would ask about.
pub(crate) fn explain_adjacent_outcome(cx: &mut Workspace, direction: TimeDirection) {
    let story = cx.run.story();
    let current_row = match cx.view.chain_of_causes() {
        Some(chain) => Some(chain.row),
        None => cx
            .view
            .explained()
            .and_then(|line| story.history().row_of_line(line)),
    };
    let Some(current_row) = current_row else {
        return;
    };

    let adjacent_row =
        subject::notable_rows_from(story, current_row, direction, passed_line_count(cx)).next();
    match (adjacent_row, direction) {
        (Some(row), _) => explain_story_row(cx, row),
        (None, TimeDirection::Back) => cx.show_notice("Nothing earlier needs an explanation"),
        (None, TimeDirection::Forward) => cx.show_notice("Nothing later needs an explanation"),
    }
}

/// Returns the story line that "Why?" refers to, or `None` before the first line.
fn find_line_to_explain(cx: &Workspace) -> Option<usize> {
    let current_line = cx.run.here()?;
    if !cx.is_time_running() {
        return Some(current_line);
    }

    // While time runs, the user can't choose a line. Assume the last important event, such as
    // an election, unless the user has given a command since.
    let lines = &cx.run.story()[..=current_line];
    let last_command_or_important = lines.iter().rposition(|line| line.weight >= Weight::Act);
    match last_command_or_important {
        Some(index) if lines[index].weight == Weight::Turn => Some(index),
        Some(_) | None => Some(current_line),
    }
}

/// Explains a story line, alone or as a step of `chain`, and previews its moment in the picture.
pub(super) fn show_explanation(cx: &mut Workspace, line: usize, chain: Option<RowExplanation>) {
    let position = cx.run.position_and_branch_end();
    cx.view.overlay = Some(Overlay::Why(WhyWindow {
        line,
        chain,
        position,
    }));

    // The prompt has no picture.
    if !cx.toast_state.is_at_prompt {
        let session = &mut cx.run;
        let is_moment_stored = session.begin_moment_preview(line, request::SHOWN_REQUEST_COUNT);
        if !is_moment_stored {
            cx.show_error("This moment is no longer stored, so the picture stays as it is");
        }
    }
    cx.refresh_view();
}

/// Returns a chain of causes that has `line` as a step, from a row that the line begins or decides.
fn find_chain_with_line(cx: &Workspace, line: usize) -> Option<RowExplanation> {
    // A filtered Story lists single lines instead of rows.
    let story = cx.run.story();
    if story.filter().is_some() {
        return None;
    }

    // The line can be later than the shown moment, but the chain must include it.
    let passed_lines = passed_line_count(cx).max(line + 1);
    let outlook = story.outlook(cx.run.cluster());
    subject::find_rows_begun_or_decided_by(story, line)
        .into_iter()
        .map(|row| RowExplanation::for_row_with_replays(&cx.run, row, passed_lines, &outlook))
        .find(|chain| chain.step_index_of_line(line).is_some())
}

/// Explains something in the picture, such as a server, an entry or a message. `asked_in` is
/// the view to return to.
pub(crate) fn explain_subject(cx: &mut Workspace, subject: Explainable, asked_in: Option<AskedIn>) {
    let cluster = cx.run.cluster();
    let story = cx.run.story();
    let shows_commits = cx.view.shown().commits;

    match explanation::explain_cause_of_subject(subject, cluster, story, passed_line_count(cx), shows_commits)
    {
        Ok(because) => {
            let arrival = MessageArrivalPreview::for_message(subject, cluster);
            cx.view.overlay = Some(Overlay::Because(Box::new(Because {
                asked_in,
                arrival,
                ..because
            })));
        }
        Err(error) => cx.show_error(error),
    }
}

/// Closes the explanation, and goes to the moment of the selected step, if it has steps.
pub(super) fn go_to_explained_step(cx: &mut Workspace) {
    let Some(Overlay::Why(WhyWindow { line, .. })) = cx.view.overlay else {
        return panes::close_overlay(cx);
    };

    cx.view.overlay = None;
    if cx.run.history_position().cursor != Some(line) {
        let has_arrived = cx.run.go_to_line(line);
        travel::pause_and_report_jump(cx, has_arrived);
    }
}

/// Goes to the moment that the picture shows, if that is the step of an explanation.
pub(crate) fn stay_at_explained_step(cx: &mut Workspace) {
    if cx.run.moment_preview().is_some() {
        go_to_explained_step(cx);
    }
}

/// Explains what is selected in the logs or in the message list. Closing the explanation
/// returns there.
pub(crate) fn explain_selection(cx: &mut Workspace) {
    if let Some(Overlay::Point(cursor)) = cx.view.overlay {
        return explain_at_log_cursor(cx, cursor);
    }
    let Some(Overlay::Messages(list)) = &mut cx.view.overlay else {
        return;
    };

    let cluster = cx.run.cluster();
    list.settle(cluster);
    let Some((_, event)) = list.chosen(&list.rows(cluster)) else {
        return cx.show_notice("There is nothing to select");
    };

    let subject = explanation::thing_of(cluster, event);
    let asked_in = AskedIn::Messages(*list);
    explain_subject(cx, subject, Some(asked_in));
}

/// Explains the selected server's entry at the cursor, or the server itself for `None`.
fn explain_at_log_cursor(cx: &mut Workspace, cursor: Option<LogIndex>) {
    let Some(node) = cx.view.selected(cx.run.cluster()) else {
        return;
    };

    let subject = match cursor {
        Some(index) => Explainable::Entry { node, index },
        None => Explainable::Node(node),
    };
    explain_subject(cx, subject, Some(AskedIn::Logs(cursor)));
}
