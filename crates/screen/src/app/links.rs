//! The table of links, in which the user cuts links and changes their latency and loss. The
//! sliders, which change all links and timers.

use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Span};

use super::App;
use crate::app::handlers::commands;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::action::{Direction, LinkVerb};
use crate::state::prompt;
use crate::state::sliders::Slider;
use crate::state::view::{LinkChoice, Overlay};

/// A loss rate of 10 %, in parts per million.
const LOSS_STEP_PPM: u32 = 100_000;
/// A loss rate of 100 %, in parts per million.
const TOTAL_LOSS_PPM: u32 = 1_000_000;
/// Slowing a link doubles at least this latency, because doubling zero would change nothing.
const MIN_LATENCY_TO_DOUBLE: Duration = Duration::from_millis(1);

impl<W: Playable> App<W> {
    /// Creates the table of links, with the link from the selected server to the first other one
    /// selected. Returns `None` if there are fewer than two servers.
    pub(super) fn new_link_table(&self) -> Option<Overlay> {
        let cluster = self.workspace.session.snapshot();
        let from = self.workspace.view.selected(cluster)?;
        let to = cluster.nodes.iter().find(|node| node.id != from)?.id;
        Some(Overlay::Links(LinkChoice { from, to }))
    }

    /// Moves the selection in the table of links by one cell. It stops at the edges.
    pub(super) fn move_link_selection(&mut self, direction: Direction) {
        let nodes = &self.workspace.session.snapshot().nodes;
        let Some(Overlay::Links(link)) = &mut self.workspace.view.overlay else {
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
    pub(super) fn handle_link_click(&mut self, clicked_link: LinkChoice) {
        let Some(Overlay::Links(selected_link)) = &mut self.workspace.view.overlay else {
            return;
        };

        if *selected_link == clicked_link {
            self.change_selected_link(LinkVerb::Cut);
        } else {
            *selected_link = clicked_link;
        }
    }

    /// Cuts or restores the link that is selected in the table, or changes its latency or loss.
    pub(super) fn change_selected_link(&mut self, verb: LinkVerb) {
        let Some(Overlay::Links(LinkChoice { from, to })) = self.workspace.view.overlay else {
            return;
        };
        if from == to {
            return self.workspace.show_error(format!(
                "{} has no link to itself",
                self.workspace.server_names().of(from)
            ));
        }

        let mut settings = self.workspace.session.snapshot().link(from, to);
        match verb {
            LinkVerb::Cut | LinkVerb::CutBothWays => {
                let is_one_way = verb == LinkVerb::Cut;
                return self.toggle_link(from, to, is_one_way);
            }
            LinkVerb::Slower => {
                settings.latency =
                    map_span_bounds(settings.latency, |bound| bound.max(MIN_LATENCY_TO_DOUBLE) * 2);
            }
            LinkVerb::Quicker => settings.latency = map_span_bounds(settings.latency, |bound| bound / 2),
            LinkVerb::MoreLoss => settings.loss_ppm = (settings.loss_ppm + LOSS_STEP_PPM).min(TOTAL_LOSS_PPM),
            LinkVerb::LessLoss => settings.loss_ppm = settings.loss_ppm.saturating_sub(LOSS_STEP_PPM),
        }

        commands::execute_cluster_command(
            &mut self.workspace,
            Command::Link {
                from: Some(from),
                to: Some(to),
                settings,
            },
        );
    }

    /// Cuts a link, or restores it if it is cut. Shows an error if that is impossible.
    pub(super) fn toggle_link(&mut self, from: NodeId, to: NodeId, is_one_way: bool) {
        match prompt::toggle_link_command(
            self.workspace.session.snapshot(),
            self.workspace.server_names(),
            from,
            to,
            is_one_way,
        ) {
            Ok(command) => {
                commands::execute_cluster_command(&mut self.workspace, command);
            }
            Err(error) => self.workspace.show_error(error),
        }
    }

    /// Moves the selected slider by one position.
    pub(super) fn move_slider(&mut self, step: Step) {
        let Some(Overlay::Sliders(slider)) = self.workspace.view.overlay else {
            return;
        };
        if let Some(command) = slider.moved(&self.workspace.session.snapshot().settings, step) {
            commands::execute_cluster_command(&mut self.workspace, command);
        }
    }

    /// Selects a slider, and sets its value if the click was on a position.
    pub(super) fn handle_slider_click(&mut self, slider: Slider, clicked_value: Option<u64>) {
        self.workspace.view.overlay = Some(Overlay::Sliders(slider));

        let settings = &self.workspace.session.snapshot().settings;
        if let Some(value) = clicked_value
            && value != slider.value(settings)
        {
            let command = slider.set(settings, value);
            commands::execute_cluster_command(&mut self.workspace, command);
        }
    }
}

/// Applies `change` to both bounds of a span. Returns the old span if the new one would be invalid.
fn map_span_bounds(span: Span, change: fn(Duration) -> Duration) -> Span {
    Span::new(change(span.min()), change(span.max())).unwrap_or(span)
}
