//! Tracks what the prompt has printed, so that it prints only what is new.

use raft_simulator::playground::MessageId;

use crate::cluster::backend::Banner;
use crate::describe::command_prefix::CommandPrefix;
use crate::draw::plain::{PlainPrintout, help, panes, status, story};
use crate::state::frame::FrameInput;

/// What the prompt has already printed about the current cluster.
#[derive(Default)]
pub(super) struct PrintedSoFar {
    /// Identifies the cluster that the other fields refer to. `None` before the first output.
    cluster_number: Option<u64>,
    /// The number of Story lines that were printed or skipped.
    story_line_count: u64,
    /// The newest message that was in flight at that time.
    newest_message: Option<MessageId>,
    violation: Option<Banner>,
    note: PlainPrintout,
    /// The summary of the progress in a task. `None` until the task's goals have been printed.
    task_summary: Option<String>,
}

impl PrintedSoFar {
    /// Treats the Story up to the shown moment as printed, e.g. after a jump in time.
    pub(super) fn mark_story_as_printed(&mut self, input: &FrameInput<'_>) {
        self.story_line_count = story::count_lines_so_far(input);
        self.newest_message = input.cluster.messages.iter().map(|message| message.id).max();
    }

    /// Prints every new event, after the user has executed a single step.
    pub(super) fn print_step(&mut self, input: &FrameInput<'_>, out: &mut PlainPrintout) {
        story::print_single_step_effects(input, self.story_line_count, self.newest_message, out);
        self.mark_story_as_printed(input);
    }

    /// Prints the new rows of the Story, or an introduction if another cluster was opened.
    pub(super) fn print_story_updates(
        &mut self,
        frame: &FrameInput<'_>,
        cluster_number: u64,
        out: &mut PlainPrintout,
    ) {
        if self.cluster_number == Some(cluster_number) {
            story::print_story_updates(frame, self.story_line_count, out);
        } else {
            self.print_cluster_intro_and_reset(frame, cluster_number, out);
        }
        self.mark_story_as_printed(frame);
    }

    /// Prints the greeting and the status of a newly opened cluster, and forgets the previous one.
    fn print_cluster_intro_and_reset(
        &mut self,
        frame: &FrameInput<'_>,
        cluster_number: u64,
        out: &mut PlainPrintout,
    ) {
        let is_first_cluster = self.cluster_number.is_none();
        help::print_greeting(frame, is_first_cluster, out);

        let nodes = &frame.cluster.nodes;
        let has_begun_term = nodes.iter().any(|node| node.term.number() > 0);
        if has_begun_term && !frame.shows_only_text() {
            status::print_cluster_status(frame, out);
        }

        *self = Self {
            cluster_number: Some(cluster_number),
            ..Self::default()
        };
    }

    /// Prints a violation, the note and the goals of a task, if they have changed.
    pub(super) fn print_new_violation_note_and_task(
        &mut self,
        frame: &FrameInput<'_>,
        out: &mut PlainPrintout,
    ) {
        let view = frame.view;
        if let Some(banner) = &view.violation
            && view.violation != self.violation
            && !frame.shows_only_text()
        {
            out.push_text(&describe_stop_at_violation(frame, banner));
        }
        self.violation.clone_from(&view.violation);

        if panes::format_current_note(frame) != self.note {
            self.print_note(frame, out);
        }

        // Print a task in full only once. After that, print its summary when it changes.
        let Some(assignment) = &view.assignment else {
            return;
        };
        let progress = assignment.to_task_progress(CommandPrefix::Nothing);
        match &self.task_summary {
            None => {
                panes::print_task_progress(&progress, out);
                out.push_text(help::TASK_HELP);
            }
            Some(printed_summary) if *printed_summary != progress.summary => out.push_text(&progress.summary),
            Some(_) => {}
        }
        self.task_summary = Some(progress.summary);
    }

    /// Prints the current note, and remembers it as printed.
    pub(super) fn print_note(&mut self, frame: &FrameInput<'_>, out: &mut PlainPrintout) {
        self.note = panes::format_current_note(frame);
        out.append(self.note.clone());
    }
}

/// Says why time has stopped. The consequence of an earlier harm has no row, so it is named here.
fn describe_stop_at_violation(frame: &FrameInput<'_>, banner: &Banner) -> String {
    let history = frame.story.history();
    let is_folded = frame.find_violation_line(banner).is_some_and(|(line, _)| {
        let row = history.row_of_line(line).map(|row| &history.rows().all()[row]);
        row.is_some_and(|row| {
            row.latest_content().is_harm() && row.head_line.ordinal != frame.story[line].ordinal
        })
    });

    if is_folded {
        format!(
            "A consequence has stopped time: {} is violated too. `run` goes on",
            banner.property
        )
    } else {
        "A violation has stopped time. `why` explains it, and `run` goes on".to_owned()
    }
}
