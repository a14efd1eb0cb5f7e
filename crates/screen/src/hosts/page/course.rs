//! The course, for a web page that draws it.

use raft_consensus::types::LogIndex;
use raft_simulator::playground::NodeView;
use serde::Serialize;

use super::verbs::{NOTHING_TO_UNDO, PageActionButton, UNDO_KEY};
use super::{Cell, Server, Stage};
use crate::describe::beginner::IntroducedVocabulary;
use crate::state::course::{Button, Panel, Tool};
use crate::state::frame::FrameInput;

/// The course at one moment.
#[derive(Clone, Debug, Serialize)]
pub struct Course {
    /// The text and the buttons.
    #[serde(flatten)]
    pub panel: Panel,
    /// The role and the activity of each of [`Stage::servers`], using only words that the course
    /// has introduced. Both can be empty.
    pub captions: Vec<(&'static str, String)>,
}

/// If the course is open, adds it to the stage and removes what it has not introduced.
pub(super) fn adapt_stage_to_course(stage: &mut Stage, input: &FrameInput<'_>) {
    let Some(panel) = input.view.course.as_deref() else {
        return;
    };
    let cluster = input.cluster;
    let vocabulary = &panel.knows;

    filter_and_retime_course_messages(stage, input);
    for (server, node) in stage.servers.iter_mut().zip(&cluster.nodes) {
        reword_values_and_entries_for_course(server, node, vocabulary);
    }

    // These texts are not limited to the course's vocabulary, so hide them.
    stage.note = None;
    stage.violation = None;
    stage.why = None;
    stage.here = None;
    stage.story.clear();
    stage.broken_rules.clear();

    let captions = cluster
        .nodes
        .iter()
        .map(|node| {
            (
                vocabulary.role_name(node, cluster),
                input.describe_server_activity_in_course(node, vocabulary),
            )
        })
        .collect();
    stage.course = Some(Course {
        panel: panel.clone(),
        captions,
    });
}

/// Removes routine messages until the course has introduced heartbeats, and sets the departure
/// times that the course animates.
fn filter_and_retime_course_messages(stage: &mut Stage, input: &FrameInput<'_>) {
    let cluster = input.cluster;

    // The stage has one parcel for each of the cluster's messages, in the same order.
    let parcels = std::mem::take(&mut stage.messages);
    for (mut parcel, message) in parcels.into_iter().zip(&cluster.messages) {
        if input.shows_kind_of(message) {
            parcel.sent = input.drawn_departure_time(message).into();
            stage.messages.push(parcel);
        }
    }

    if !input.view.shown().heartbeats {
        stage.lost.retain(|parcel| parcel.entries > 0);
    }
}

/// Describes a server's values and log entries with the words that the course has introduced.
fn reword_values_and_entries_for_course(
    server: &mut Server,
    node: &NodeView,
    vocabulary: &IntroducedVocabulary,
) {
    server.values = vocabulary.format_applied_values(node);

    let simplify_cell = |cell: &mut Cell| {
        if let Some(entry) = node.log.entry(LogIndex::new(cell.index)) {
            cell.value = vocabulary.describe_entry(&entry.payload);
        }
    };
    for cell in &mut server.log {
        simplify_cell(cell);
    }
    if let Some(pending) = &mut server.pending {
        simplify_cell(&mut pending.entry);
    }
}

/// Builds a button for each tool that the course offers, followed by Undo if it offers that.
pub(super) fn build_course_buttons(input: &FrameInput<'_>, panel: &Panel) -> Vec<PageActionButton> {
    let undo_button = panel.buttons.iter().filter(|button| button.key == UNDO_KEY);
    panel
        .tools
        .iter()
        .chain(undo_button)
        .map(|button| PageActionButton {
            button: button.clone(),
            presses: button.key,
            refusal: explain_disabled_course_button(button, panel, input),
        })
        .collect()
}

/// Returns why a button of the course is disabled, e.g. `Choose an answer first.`, or `None` if it
/// is enabled.
fn explain_disabled_course_button(button: &Button, panel: &Panel, input: &FrameInput<'_>) -> Option<String> {
    let Some(tool) = button.key.chars().next().and_then(Tool::from_key) else {
        // The only button without a tool is Undo.
        return match &panel.level {
            Some(level) if level.moves == 0 => Some(NOTHING_TO_UNDO.to_owned()),
            Some(_) | None => None,
        };
    };

    if let Some(level) = &panel.level {
        return level.refusals.get(&tool).cloned();
    }
    if !panel.choices.is_empty() {
        return Some("Choose an answer first.".to_owned());
    }

    let cluster = input.cluster;
    let selected_server = input.view.selected(cluster)?;
    tool.explain_refusal_with_advice(selected_server, cluster)
}
