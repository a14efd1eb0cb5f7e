//! Keeps the view in step with the cluster.

use raft_consensus::types::NodeId;
use raft_simulator::playground::{Command, Condition, NodeView};

use super::Workspace;
use crate::describe::request;
use crate::state::view::Overlay;

impl Workspace {
    /// Updates the parts of the view that are derived from the cluster, such as the followed
    /// leader, the server that `r` restarts, and the latest requests.
    pub(crate) fn refresh_view(&mut self) {
        self.view.last_leader = self.view.followed_leader(self.run.cluster());
        self.view.stopped_last = self.find_server_to_restart();
        self.close_outdated_explanation();
        self.view.requests = match self.run.moment_preview() {
            Some(moment_preview) => moment_preview.requests.clone(),
            None => self.run.latest_client_requests(request::SHOWN_REQUEST_COUNT),
        };
        self.drop_outdated_toast();
    }

    /// Returns the selected server if it is stopped, else the stopped server that the user stopped
    /// last, else any stopped server.
    pub(crate) fn find_server_to_restart(&self) -> Option<NodeId> {
        let cluster = self.run.cluster();
        if cluster.nodes.iter().all(NodeView::is_up) {
            return None;
        }

        let selected = self.view.selected(cluster);
        let newest_commands_first = self.run.commands().iter().rev();
        let stopped_by_user = newest_commands_first.filter_map(|timed| match timed.command {
            Command::Crash(id) | Command::CutPower(id) | Command::Tear(id) | Command::Freeze(id) => Some(id),
            _ => None,
        });
        let all_servers = cluster.nodes.iter().map(|node| node.id);

        let mut candidates = selected.into_iter().chain(stopped_by_user).chain(all_servers);
        candidates.find(|id| {
            cluster
                .node(*id)
                .is_some_and(|node| node.condition != Condition::Up)
        })
    }

    /// Closes the explanation if the run has moved on. Once it is closed, for whatever reason, ends
    /// the preview of its moment.
    pub(crate) fn close_outdated_explanation(&mut self) {
        if let Some(Overlay::Why(why)) = &self.view.overlay {
            let has_moved = why.position != self.run.position_and_branch_end();
            if !has_moved {
                return;
            }
            self.view.overlay = None;
        }
        self.run.end_moment_preview();
    }
}
