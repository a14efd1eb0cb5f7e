//! The inspector, the notes and the windows as plain text.

use raft_consensus::types::LogIndex;
use raft_play_files::language::format_condition_with_names;
use raft_play_files::lesson::SceneNote;
use raft_simulator::playground::{NodeView, RoleView};

use super::{PlainPrintout, status, story};
use crate::cluster::compare::Comparison;
use crate::describe::command_prefix::CommandPrefix;
use crate::describe::content;
use crate::describe::server::ServerStatus;
use crate::draw::inspector::{clients, disk, node};
use crate::draw::theme::Theme;
use crate::draw::{fields, links, messages};
use crate::input::keymap::find_command_for_key;
use crate::input::palette::needs_full_screen;
use crate::state::frame::FrameInput;
use crate::state::message_list::MessageList;
use crate::state::overlay::TaskProgress;
use crate::state::view::{LinkChoice, Overlay, Tab};

/// Maximum number of a server's log entries, and of a compared branch's Story rows, that are
/// printed.
const MAX_LISTED_ITEMS: u16 = 50;
const CONTINUE_HINT: &str = "`notes on` continues.";

/// Prints a tab of the inspector.
pub(crate) fn print_inspector_tab(tab: Tab, frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    let selected_id = frame.view.selected(frame.cluster);
    let Some(server) = selected_id.and_then(|id| frame.cluster.node(id)) else {
        out.push_text("There is no server");
        return;
    };

    match tab {
        Tab::Node => print_server_tab(server, frame, out),
        Tab::Disk => print_disk_tab(server, frame, out),
        Tab::Branches => print_branches_tab(frame, out),
        Tab::Clients => print_requests_and_linearizability(frame, out),
    }
}

/// Prints a server's fields, its log and its state machine, followed by questions and answers.
fn print_server_tab(server: &NodeView, input: &FrameInput<'_>, out: &mut PlainPrintout) {
    let hides_commits = !input.view.shown().commits;
    let field_group = fields::collect_server_fields(server, input.story.names(), hides_commits);
    out.push_text(&field_group.heading);

    let role = ServerStatus::as_believed_by(server, input.cluster).long_and_short_name()[0].to_owned();
    let mut rows = vec![vec!["role".to_owned(), role]];
    for (name, value) in field_group.fields {
        rows.push(vec![name.to_owned(), value]);
    }
    // The screen's pane has no room for this field of a leader, so the group lacks it.
    if matches!(server.role, RoleView::Leader { .. }) && !hides_commits {
        rows.push(vec!["lastApplied".to_owned(), server.applied.to_string()]);
    }

    rows.extend(format_log_rows(server, input));
    if input.view.shown().values {
        for (key, value) in &server.contents {
            rows.push(vec!["state".to_owned(), format!("{key}={value}")]);
        }
    }
    out.push_table(rows);

    let answers = node::answer_server_questions(server, input, "`notes on` shows the answer").into_iter();
    out.push_table(answers.map(|(question, answer)| vec![question, answer]));
}

/// Returns table rows for a server's snapshot and its last entries, e.g. `log[2]` and `term 1:
/// x=1`.
fn format_log_rows(server: &NodeView, input: &FrameInput<'_>) -> Vec<Vec<String>> {
    let log = &server.log;
    let mut rows = Vec::new();
    if log.last_index() == LogIndex::GENESIS {
        let content = if server.unknown.log { "unknown" } else { "empty" };
        rows.push(vec!["log[]".to_owned(), content.to_owned()]);
    }
    if let Some(snapshot) = server.snapshot {
        rows.push(vec![
            "snapshot".to_owned(),
            format!("up to index {}", snapshot.last.index),
        ]);
    }

    let last_index = log.last_index().number();
    let first_listed_index = last_index.saturating_sub(MAX_LISTED_ITEMS.into()) + 1;
    for index in (first_listed_index..=last_index).map(LogIndex::new) {
        if let Some(entry) = log.entry(index) {
            let command = content::format_entry_in_log(log, index, entry, input.story);
            rows.push(vec![
                format!("log[{index}]"),
                format!("term {}: {command}", entry.term),
            ]);
        }
    }
    rows
}

/// Prints the questions and answers about a server's disk.
fn print_disk_tab(server: &NodeView, input: &FrameInput<'_>, out: &mut PlainPrintout) {
    out.push_text(&format!("Disk of {}", input.story.names().of(server.id)));
    let answers = disk::answer_disk_questions(server, input, CommandPrefix::Nothing).into_iter();
    out.push_table(answers.map(|(question, answer)| vec![question.to_owned(), answer]));
}

/// Prints the name of the current branch, and a table of all branches.
fn print_branches_tab(input: &FrameInput<'_>, out: &mut PlainPrintout) {
    let history_position = input.history_position;
    if history_position.branches.is_empty() {
        out.push_text("There is one branch. `undo` and another command begin a second one");
        return;
    }

    out.push_text(&format!(
        "This is branch {}. `branch NAME` and `compare NAME` show another one",
        history_position.branch
    ));
    let branches = history_position.branches.iter();
    out.push_table(branches.map(|branch| vec![branch.id.to_string(), branch.words()]));
}

/// Prints the clients' requests, oldest first, and whether their history is linearizable.
fn print_requests_and_linearizability(input: &FrameInput<'_>, out: &mut PlainPrintout) {
    let Some(history) = input.clients.filter(|history| !history.lanes.is_empty()) else {
        out.push_text("No requests are recorded");
        return;
    };
    for (lane, bar) in clients::list_requests_newest_first(history).into_iter().rev() {
        out.push_with_time(
            bar.called,
            &clients::describe_request(lane, bar, input.story.names()),
        );
    }

    let (_, wordings, _) = clients::describe_linearizability(history, input, &Theme::of(input.view));
    out.push_text(wordings.longest());
}

/// Returns the current note, with hints on how to continue. It is empty if no note is shown.
pub(crate) fn format_current_note(frame: &FrameInput<'_>) -> PlainPrintout {
    let mut out = PlainPrintout::default();
    let notes = &frame.view.notes;
    if notes.hidden {
        return out;
    }
    let Some(step) = notes.steps.get(notes.current) else {
        return out;
    };

    let text = notes
        .format_text(notes.current, notes.is_answered)
        .unwrap_or_default();
    out.push_text(&format!(
        "Note {} of {}: {text}",
        notes.current + 1,
        notes.steps.len()
    ));

    let mut hints = list_command_hints_for_note_keys(&text);
    if let Some(hint) = describe_how_to_continue(step, frame) {
        hints.push(hint);
    }
    if !hints.is_empty() {
        out.push_indented(&hints.join(" "));
    }
    out
}

/// Returns a hint for each key that a note mentions, e.g. ``For the key `3`, type `node 3`.``
fn list_command_hints_for_note_keys(note_text: &str) -> Vec<String> {
    // Authors put keys between backticks, so every second piece can be a key.
    let keys = note_text.split('`').skip(1).step_by(2);

    let mut hints = Vec::new();
    for key in keys {
        let command = if let Some(command) = find_command_for_key(key)
            && !needs_full_screen(command)
        {
            command.to_owned()
        } else if let Ok(server_number) = key.parse::<u8>() {
            format!("node {server_number}")
        } else {
            continue;
        };

        let hint = format!("For the key `{key}`, type `{command}`.");
        if !hints.contains(&hint) {
            hints.push(hint);
        }
    }
    hints
}

/// Says how the user gets past the current note, e.g. `` `notes on` continues.``
fn describe_how_to_continue(step: &SceneNote, frame: &FrameInput<'_>) -> Option<String> {
    let notes = &frame.view.notes;
    if step.asks() && !notes.is_answered {
        return Some("`notes on` shows the answer.".to_owned());
    }
    if frame.slide.is_some() {
        return Some(CONTINUE_HINT.to_owned());
    }

    if let Some(condition) = &step.until
        && !notes.is_answered
    {
        let hint = match (frame.view.can_play_note(), step.is_question()) {
            (true, true) => "`notes on` shows the answer.".to_owned(),
            (true, false) => CONTINUE_HINT.to_owned(),
            // Naming the condition of a question would give away its answer.
            (false, true) => "`run` lets time pass, and `notes on` skips this note.".to_owned(),
            (false, false) => {
                let description = format_condition_with_names(condition, frame.story.names());
                format!("It waits for: {description}.")
            }
        };
        return Some(hint);
    }

    let has_next_note = notes.current + 1 < notes.steps.len();
    has_next_note.then(|| CONTINUE_HINT.to_owned())
}

/// Prints the goals of a task, each marked as `done` or `open`.
pub(crate) fn print_task_progress(progress: &TaskProgress, out: &mut PlainPrintout) {
    out.push_text(&progress.title);
    for goal in &progress.rows {
        let status = if goal.is_done { "  done  " } else { "  open  " };
        out.push_with_margin(status, &goal.text);
        if !goal.detail.is_empty() {
            out.push_with_margin("        ", &goal.detail);
        }
    }
}

/// Prints the open overlay, if there is one and it has a plain form.
pub(crate) fn print_open_overlay(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    match &frame.view.overlay {
        Some(Overlay::Why(_) | Overlay::Because(_)) => story::print_explanation(frame, out),
        Some(Overlay::Task(progress)) => print_task_progress(progress, out),
        Some(Overlay::Compare(comparison)) => print_branch_comparison(frame, comparison, out),
        Some(Overlay::Open(dialog)) => {
            out.push_text("`open NAME` opens one of these:");
            out.push_table(dialog.rows.iter().map(|row| {
                let description = format!("{} ({})", row.title, row.origin_label());
                vec![row.name.clone(), description]
            }));
        }
        Some(Overlay::Palette(palette)) => {
            let candidates = palette.candidates.iter();
            out.push_table(candidates.map(|row| vec![row.words.clone(), row.explanation.clone()]));
        }
        Some(Overlay::Messages(list)) => print_message_list(list, frame, out),
        Some(Overlay::Links(_)) => print_all_links(frame, out),
        Some(_) | None => {}
    }
}

/// Prints the messages in flight. In manual mode, prints all events that can happen next.
fn print_message_list(list: &MessageList, input: &FrameInput<'_>, out: &mut PlainPrintout) {
    let cluster = input.cluster;
    let events = list.rows(cluster);
    if cluster.settings.manual {
        out.push_text("What can happen next. `deliver ID`, `fire-timer N` and `finish-write N` execute it");
    } else {
        out.push_text(&messages::format_list_title(cluster, events.len()));
    }

    for event in events {
        out.push_indented(&messages::format_event_cells(cluster, input.story.names(), event).join("  "));
    }
}

/// Prints a sentence about the link from each server to each other server.
fn print_all_links(input: &FrameInput<'_>, out: &mut PlainPrintout) {
    let cluster = input.cluster;
    for sender in &cluster.nodes {
        for receiver in cluster.nodes.iter().filter(|receiver| receiver.id != sender.id) {
            let link = LinkChoice {
                from: sender.id,
                to: receiver.id,
            };
            out.push_indented(&links::describe_link(cluster, input.story.names(), link));
        }
    }
}

/// Prints the Story rows and the status of each compared branch.
fn print_branch_comparison(frame: &FrameInput<'_>, comparison: &Comparison, out: &mut PlainPrintout) {
    for side in &comparison.sides {
        out.push_text(&format!("Branch {} at {} s", side.branch, side.cluster.now));
        for row_index in side.select_rows_to_show(comparison.parted_at(), MAX_LISTED_ITEMS.into()) {
            // The row is shown in its final state, after all lines of the run.
            let row = &side.story.rows().all()[row_index];
            let (time, _) = row.time_and_server(usize::MAX);
            out.push_with_time(time, &row.describe_final_state());
        }

        status::print_cluster_status(&FrameInput::new(&side.cluster, &side.story, frame.view), out);
    }
}
