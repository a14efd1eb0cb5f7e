//! The row of verbs. The course has the same words.

use raft_play_files::lesson::CommandKind;
use raft_simulator::playground::{Condition, RoleView};
use serde::Serialize;

use crate::state::course::{Button, Panel, Tool};
use crate::state::view::PaneInput;

#[derive(Serialize)]
pub(super) struct PageActionButton {
    #[serde(flatten)]
    button: Button,
    /// The keys that carry it out, with spaces between them.
    presses: &'static str,
    /// Why it can do nothing now.
    refusal: Option<String>,
}

const TOOLS: [(Tool, CommandKind); 6] = [
    (Tool::Write, CommandKind::Propose),
    (Tool::Crash, CommandKind::Crash),
    (Tool::Restart, CommandKind::Restart),
    (Tool::Timer, CommandKind::Time),
    (Tool::CutOff, CommandKind::Partition),
    (Tool::Repair, CommandKind::Heal),
];

pub(super) fn of(input: &PaneInput<'_>, may_undo: bool) -> Vec<PageActionButton> {
    if let Some(panel) = &input.view.course {
        return of_course(input, panel);
    }

    let verb = |(tool, kind): (Tool, CommandKind)| PageActionButton {
        button: tool.button(),
        // The key only proposes a partition, which the user of a terminal can still change.
        presses: if tool == Tool::CutOff {
            "p Enter"
        } else {
            tool.button().key
        },
        refusal: refusal(tool, kind, input),
    };
    let undo = PageActionButton {
        button: Button::new("u", "Undo"),
        presses: "u",
        refusal: (!may_undo).then(|| "There is nothing to undo.".to_owned()),
    };
    TOOLS.into_iter().map(verb).chain([undo]).collect()
}

fn of_course(input: &PaneInput<'_>, panel: &Panel) -> Vec<PageActionButton> {
    let cluster = input.snapshot;
    let refusal = |button: &Button| {
        let Some(tool) = button.key.chars().next().and_then(Tool::of_key) else {
            return (panel.level.as_ref()?.moves == 0).then(|| "There is nothing to undo.".to_owned());
        };
        if let Some(level) = &panel.level {
            return level.refusals.get(&tool).cloned();
        }
        if !panel.choices.is_empty() {
            return Some("Choose an answer first.".to_owned());
        }
        tool.refusal(input.view.selected(cluster)?, cluster)
    };

    let undo = panel.buttons.iter().filter(|button| button.key == "u");
    let verb = |button: &Button| PageActionButton {
        button: button.clone(),
        presses: button.key,
        refusal: refusal(button),
    };
    panel.tools.iter().chain(undo).map(verb).collect()
}

fn refusal(tool: Tool, kind: CommandKind, input: &PaneInput<'_>) -> Option<String> {
    let (view, cluster) = (input.view, input.snapshot);
    let Some(node) = view.selected(cluster).and_then(|id| cluster.node(id)) else {
        return Some("There is no server.".to_owned());
    };
    let may_thaw = tool == Tool::Restart && view.permits(CommandKind::Thaw);
    let is_stopped = node.condition == Condition::Down;
    let name = input.story.names().of(node.id);

    Some(match tool {
        _ if !view.permits(kind) && !may_thaw => "This task does not permit that.".to_owned(),
        Tool::Write if cluster.leaders().is_empty() && input.receiver_without_leader().is_none() => {
            "Only a leader accepts writes, and there is no leader now.".to_owned()
        }
        Tool::Crash | Tool::Timer if is_stopped => format!("{name} is down. Click another server."),
        Tool::Restart if view.stopped_last.is_none() => "All servers are running.".to_owned(),
        Tool::Timer if matches!(node.role, RoleView::Leader { .. }) => {
            format!("{name} leads, so it has no election timer. Click another server.")
        }
        Tool::CutOff if cluster.nodes.len() < 2 => "There is no other server.".to_owned(),
        Tool::Repair if cluster.cut.is_empty() => "No link is cut.".to_owned(),
        _ => return None,
    })
}
