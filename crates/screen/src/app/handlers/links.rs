//! The table of links, in which the user cuts links and changes their latency and loss. The
//! sliders, which change all links and timers.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Span};

use super::commands;
use crate::cluster::story::TimeDirection;
use crate::state::action::{Direction, LinkVerb};
use crate::state::prompt;
use crate::state::sliders::Slider;
use crate::state::view::{LinkChoice, Overlay};
use crate::workspace::Workspace;

/// A loss rate of 10 %, in parts per million.
const LOSS_STEP_PPM: u32 = 100_000;
/// A loss rate of 100 %, in parts per million.
const TOTAL_LOSS_PPM: u32 = 1_000_000;
/// Slowing a link doubles at least this latency, because doubling zero would change nothing.
const MIN_LATENCY_TO_DOUBLE: Duration = Duration::from_millis(1);

/// Applies `change` to both bounds of a span. Returns the old span if the new one would be invalid.
fn map_span_bounds(span: Span, change: fn(Duration) -> Duration) -> Span {
    Span::new(change(span.min()), change(span.max())).unwrap_or(span)
}

/// Creates the table of links, with the link from the selected server to the first other one
/// selected. Returns `None` if there are fewer than two servers.
pub(crate) fn new_link_table(cx: &Workspace) -> Option<Overlay> {
    let cluster = cx.run.cluster();
    let from = cx.view.selected(cluster)?;
    let to = cluster.nodes.iter().find(|node| node.id != from)?.id;
    Some(Overlay::Links(LinkChoice { from, to }))
}

/// Moves the selection in the table of links by one cell. It stops at the edges.
pub(crate) fn move_link_selection(cx: &mut Workspace, direction: Direction) {
    let nodes = &cx.run.cluster().nodes;
    let Some(Overlay::Links(link)) = &mut cx.view.overlay else {
        return;
    };

    // Senders are the rows, and receivers are the columns.
    let moved_end = match direction {
        Direction::Up | Direction::Down => &mut link.from,
        Direction::Left | Direction::Right => &mut link.to,
    };
    let Some(index) = nodes.iter().position(|node| node.id == *moved_end) else {
        return;
    };

    let new_index = match direction {
        Direction::Up | Direction::Left => index.saturating_sub(1),
        Direction::Down | Direction::Right => index + 1,
    };
    if let Some(node) = nodes.get(new_index) {
        *moved_end = node.id;
    }
}

/// Selects a link at the first click, and cuts or restores it at the second.
pub(crate) fn handle_link_click(cx: &mut Workspace, clicked_link: LinkChoice) {
    let Some(Overlay::Links(selected_link)) = &mut cx.view.overlay else {
        return;
    };

    if *selected_link == clicked_link {
        change_selected_link(cx, LinkVerb::Cut);
    } else {
        *selected_link = clicked_link;
    }
}

/// Cuts or restores the link that is selected in the table, or changes its latency or loss.
pub(crate) fn change_selected_link(cx: &mut Workspace, verb: LinkVerb) {
    let Some(Overlay::Links(LinkChoice { from, to })) = cx.view.overlay else {
        return;
    };
    if from == to {
        return cx.show_error(format!("{} has no link to itself", cx.server_names().of(from)));
    }

    let mut settings = cx.run.cluster().link(from, to);
    match verb {
        LinkVerb::Cut | LinkVerb::CutBothWays => {
            let is_one_way = verb == LinkVerb::Cut;
            return toggle_link(cx, from, to, is_one_way);
        }
        LinkVerb::Slower => {
            settings.latency =
                map_span_bounds(settings.latency, |bound| bound.max(MIN_LATENCY_TO_DOUBLE) * 2);
        }
        LinkVerb::Quicker => settings.latency = map_span_bounds(settings.latency, |bound| bound / 2),
        LinkVerb::MoreLoss => settings.loss_ppm = (settings.loss_ppm + LOSS_STEP_PPM).min(TOTAL_LOSS_PPM),
        LinkVerb::LessLoss => settings.loss_ppm = settings.loss_ppm.saturating_sub(LOSS_STEP_PPM),
    }

    let command = Command::Link {
        from: Some(from),
        to: Some(to),
        settings,
    };
    commands::execute_cluster_command(cx, command);
}

/// Cuts a link, or restores it if it is cut. Shows an error if that is impossible.
pub(crate) fn toggle_link(cx: &mut Workspace, from: NodeId, to: NodeId, is_one_way: bool) {
    match prompt::toggle_link_command(cx.run.cluster(), cx.server_names(), from, to, is_one_way) {
        Ok(command) => {
            commands::execute_cluster_command(cx, command);
        }
        Err(error) => cx.show_error(error),
    }
}

/// Moves the selected slider by one position.
pub(crate) fn move_slider(cx: &mut Workspace, direction: TimeDirection) {
    let Some(Overlay::Sliders(slider)) = cx.view.overlay else {
        return;
    };
    if let Some(command) = slider.moved(&cx.run.cluster().settings, direction) {
        commands::execute_cluster_command(cx, command);
    }
}

/// Selects a slider, and sets its value if the click was on a position.
pub(crate) fn handle_slider_click(cx: &mut Workspace, slider: Slider, clicked_value: Option<u64>) {
    cx.view.overlay = Some(Overlay::Sliders(slider));

    let settings = &cx.run.cluster().settings;
    if let Some(value) = clicked_value
        && value != slider.value(settings)
    {
        let command = slider.set(settings, value);
        commands::execute_cluster_command(cx, command);
    }
}
