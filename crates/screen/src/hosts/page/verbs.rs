//! The page's row of action buttons. The course uses the same labels.

use raft_play_files::lesson::CommandKind;
use raft_simulator::playground::{Condition, RoleView};
use serde::Serialize;

use crate::state::course::{Button, Tool};
use crate::state::frame::FrameInput;

#[derive(Serialize)]
pub(super) struct PageActionButton {
    #[serde(flatten)]
    pub(super) button: Button,
    /// The keys that perform the action, separated by spaces.
    pub(super) presses: &'static str,
    /// Why the button is disabled. `None` if it is enabled.
    pub(super) refusal: Option<String>,
}

pub(super) const UNDO_KEY: &str = "u";
pub(super) const NOTHING_TO_UNDO: &str = "There is nothing to undo.";

/// The tools in the order of their buttons, each with the command that a task must permit for it.
const TOOLS: [(Tool, CommandKind); 6] = [
    (Tool::Write, CommandKind::Propose),
    (Tool::Crash, CommandKind::Crash),
    (Tool::Restart, CommandKind::Restart),
    (Tool::Timer, CommandKind::Time),
    (Tool::CutOff, CommandKind::Partition),
    (Tool::Repair, CommandKind::Heal),
];

/// Builds a button for each tool, followed by the Undo button.
pub(super) fn build_action_buttons(input: &FrameInput<'_>, may_undo: bool) -> Vec<PageActionButton> {
    let mut buttons = Vec::new();
    for (tool, command_kind) in TOOLS {
        let button = tool.button();
        // `p` only drafts a partition, which a terminal user can still edit. `Enter` applies it.
        let presses = if tool == Tool::CutOff {
            "p Enter"
        } else {
            button.key
        };
        buttons.push(PageActionButton {
            button,
            presses,
            refusal: explain_disabled_tool(tool, command_kind, input),
        });
    }

    buttons.push(PageActionButton {
        button: Button::new(UNDO_KEY, "Undo"),
        presses: UNDO_KEY,
        refusal: if may_undo {
            None
        } else {
            Some(NOTHING_TO_UNDO.to_owned())
        },
    });
    buttons
}

/// Returns why a tool is disabled, e.g. `S1 is down. Click another server.`, or `None` if it is
/// enabled.
fn explain_disabled_tool(tool: Tool, command_kind: CommandKind, input: &FrameInput<'_>) -> Option<String> {
    let view = input.view;
    let cluster = input.cluster;
    let Some(node) = view.selected(cluster).and_then(|id| cluster.node(id)) else {
        return Some("There is no server.".to_owned());
    };

    // The Restart button also thaws a frozen server.
    let may_thaw = tool == Tool::Restart && view.permits(CommandKind::Thaw);
    if !view.permits(command_kind) && !may_thaw {
        return Some("This task does not permit that.".to_owned());
    }

    let is_down = node.condition == Condition::Down;
    let name = input.story.names().of(node.id);
    let reason = match tool {
        Tool::Write if cluster.leaders().is_empty() && input.write_target_without_leader().is_none() => {
            "Only a leader accepts writes, and there is no leader now.".to_owned()
        }
        Tool::Crash | Tool::Timer if is_down => format!("{name} is down. Click another server."),
        Tool::Restart if view.stopped_last.is_none() => "All servers are running.".to_owned(),
        Tool::Timer if matches!(node.role, RoleView::Leader { .. }) => {
            format!("{name} leads, so it has no election timer. Click another server.")
        }
        Tool::CutOff if cluster.nodes.len() < 2 => "There is no other server.".to_owned(),
        Tool::Repair if cluster.cut.is_empty() => "No link is cut.".to_owned(),
        _ => return None,
    };
    Some(reason)
}
