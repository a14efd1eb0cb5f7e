//! Texts on and beside a server's card.

use std::collections::BTreeSet;

use raft_consensus::types::NodeId;
use raft_simulator::explain::{StoryEvent, Wordings};
use raft_simulator::playground::{Condition, NodeView, RoleView};

use crate::describe::beginner::{IntroducedVocabulary, ServerActivity};
use crate::describe::card_texts::ServerCardTexts;
use crate::describe::content;
use crate::describe::server::{self, ServerStatus};
use crate::describe::verdict::HiddenFactRemark;
use crate::describe::why::subject;
use crate::state::frame::FrameInput;
use crate::state::view::Selection;

impl<'a> FrameInput<'a> {
    /// Returns the server that the user has selected. Following the leader does not count.
    pub(crate) fn explicitly_selected_server(&self) -> Option<&'a NodeView> {
        match self.view.selection {
            Selection::Node(id) => self.cluster.node(id),
            Selection::Leader => None,
        }
    }

    /// Returns the texts on a server's card. In the course, they use only the introduced words.
    pub(crate) fn server_card_texts(&self, node: &NodeView) -> ServerCardTexts {
        match self.view.course_vocabulary() {
            Some(vocabulary) => {
                let electors_text = self
                    .describe_voters_of_rival_leader(node)
                    .map(|forms| forms.longest().clone());
                ServerCardTexts::for_course(node, self.cluster, vocabulary, electors_text)
            }
            None => ServerCardTexts::new(node, self.cluster, self.server_card_detail_wordings(node)),
        }
    }

    /// Returns the detail line of a server's card. It shows the first of these that applies: a
    /// rival leader's voters, the server's activity, its vote, or its values.
    pub(crate) fn server_card_detail_wordings(&self, node: &NodeView) -> Wordings {
        if let Some(forms) = self.describe_voters_of_rival_leader(node) {
            return forms;
        }

        let activity = server::describe_activity(node, self.cluster, self.story.names());
        let is_down = node.condition == Condition::Down;
        let is_idle = activity.is_empty() || (is_down && node.failure.is_none());
        if is_idle && let Some(candidate) = self.vote_shown_on_card(node) {
            return self.describe_vote(candidate);
        }
        if !activity.is_empty() {
            return activity;
        }

        if self.story.machine_vtable().is_custom_machine() && !is_down {
            return content::format_custom_state_for_card(node);
        }
        if self.view.shown().values {
            return Wordings::from([content::format_applied_values(node)]);
        }
        Wordings::default()
    }

    /// Describes a vote, e.g. `voted for S1`, `voted S1` and `for S1`.
    fn describe_vote(&self, candidate: NodeId) -> Wordings {
        let names = self.story.names();
        let name = names.of(candidate);
        let mut forms = Wordings::from([
            format!("voted for {name}"),
            format!("voted {name}"),
            format!("for {name}"),
        ]);

        // On a small card, `for` would leave room for only one letter of a custom name. The check
        // mark is the symbol that a vote has on a link.
        if let Some(custom_name) = names.custom_name(candidate) {
            forms.push(format!("✓{custom_name}"));
        }
        forms
    }

    /// Returns the candidate that a server has voted for, if the server's card shows that vote.
    pub(crate) fn vote_shown_on_card(&self, node: &NodeView) -> Option<NodeId> {
        // Once a follower knows its leader, its values are more useful than its vote.
        let knows_leader = matches!(node.role, RoleView::Follower { leader: Some(_) });
        if knows_leader && !node.contents.is_empty() {
            return None;
        }
        server::find_vote_in_open_election(node, self.cluster)
    }

    /// Formats the values that a server has applied, e.g. `x=1 y=2`.
    pub(crate) fn format_applied_values(&self, node: &NodeView) -> String {
        match self.view.course_vocabulary() {
            Some(vocabulary) => vocabulary.format_applied_values(node),
            None => content::format_applied_values(node),
        }
    }

    /// Describes what a server is doing, for the page, e.g. `voted for S1` and `for S1`. The list
    /// is empty if there is nothing to say.
    pub(crate) fn describe_server_activity(&self, node: &NodeView) -> Wordings {
        if let Some(vocabulary) = self.view.course_vocabulary() {
            let activity = vocabulary.classify_activity(node, self.cluster);
            return match (self.describe_voters_of_rival_leader(node), activity) {
                // The course doesn't shorten `elected by S2`.
                (Some(electors), _) => {
                    Wordings::from([electors.longest().clone(), electors.longest().clone()])
                }
                (None, ServerActivity::Idle) => Wordings::default(),
                (None, activity) => Wordings::from([activity.to_long_text(), activity.to_short_text()]),
            };
        }

        // One of two leaders of a term names its voters.
        if let Some(elector_texts) = self.describe_voters_of_rival_leader(node) {
            return elector_texts;
        }

        let cluster = self.cluster;
        let names = self.story.names();
        let is_saving = node.is_up() && server::is_waiting_for_slow_write(node, cluster);
        if let Some(candidate_id) = server::find_vote_in_open_election(node, cluster) {
            let candidate = names.of(candidate_id);
            return if is_saving {
                Wordings::from([
                    format!("voted for {candidate}, saving…"),
                    "saving vote…".to_owned(),
                ])
            } else {
                Wordings::from([format!("voted for {candidate}"), format!("for {candidate}")])
            };
        }

        // A server that is down gets a remark only if it has failed.
        let is_down = ServerStatus::from_node(node, cluster) == ServerStatus::Down;
        if is_down && node.failure.is_none() {
            return Wordings::default();
        }

        let activity = server::describe_activity(node, cluster, names);
        let has_lease =
            matches!(node.role, RoleView::Leader { lease_end: Some(end), .. } if end > cluster.now);
        if !activity.is_empty() {
            activity
        } else if is_saving {
            Wordings::from(["saving…".to_owned()])
        } else if has_lease {
            Wordings::from(["has a lease".to_owned(), "lease".to_owned()])
        } else {
            Wordings::default()
        }
    }

    /// Describes what a server is doing, in the vocabulary of the course. If the server is one of
    /// two leaders of a term, names its voters instead.
    pub(crate) fn describe_server_activity_in_course(
        &self,
        node: &NodeView,
        vocabulary: &IntroducedVocabulary,
    ) -> String {
        if let Some(forms) = self.describe_voters_of_rival_leader(node) {
            return forms.longest().clone();
        }
        vocabulary.classify_activity(node, self.cluster).to_long_text()
    }

    /// Returns a remark about a server's leadership or membership that the server does not know.
    pub(crate) fn hidden_fact_about_role(&self, node: &NodeView) -> Option<HiddenFactRemark> {
        if !self.may_reveal_hidden_facts() {
            return None;
        }

        let name = || self.story.names().of(node.id);
        let membership_remark = HiddenFactRemark::for_unnoticed_membership_change(node, self.cluster, name());
        let leadership_remark = HiddenFactRemark::for_stale_leader(node, self.cluster, name());
        leadership_remark.or(membership_remark)
    }

    /// Returns remarks about all that a server does not know about itself, most important first.
    pub(crate) fn hidden_facts_about_server(&self, node: &NodeView) -> Vec<HiddenFactRemark> {
        if !self.view.shown().observer_facts {
            return Vec::new();
        }

        let name = || self.story.names().of(node.id);
        let remarks = [
            self.hidden_fact_about_role(node),
            HiddenFactRemark::for_clock_drift(node, name()),
            HiddenFactRemark::for_frozen_backlog(node, name()),
        ];
        remarks.into_iter().flatten().collect()
    }

    /// If a term has two leaders, names the other servers that elected this one, e.g.
    /// `elected by S2`, `by S2` and `✓S2`.
    ///
    /// The servers' current votes would mislead, because a voter remembers only its last vote.
    pub(crate) fn describe_voters_of_rival_leader(&self, node: &NodeView) -> Option<Wordings> {
        let voters = self.voters_of_rival_leader(node)?;
        let other_voters: Vec<&NodeId> = voters.iter().filter(|voter| **voter != node.id).collect();
        if other_voters.is_empty() {
            return None;
        }

        let names = self.story.names().format_list(other_voters.iter().copied());
        Some(Wordings::from([
            format!("elected by {names}"),
            format!("by {names}"),
            format!("✓{names}"),
        ]))
    }

    /// Returns the servers whose votes elected `node`. Returns `None` unless it is one of several
    /// leaders of the same term.
    pub(in crate::state) fn voters_of_rival_leader(&self, node: &NodeView) -> Option<&'a BTreeSet<NodeId>> {
        let leads_this_term =
            |server: &NodeView| server.term == node.term && matches!(server.role, RoleView::Leader { .. });
        if !leads_this_term(node) {
            return None;
        }
        let leader_count = self
            .cluster
            .nodes
            .iter()
            .filter(|server| leads_this_term(server))
            .count();
        if leader_count < 2 {
            return None;
        }

        // The Story line that announces the win has the votes.
        let (_, win_line) = subject::election_wins_before(self.story, self.past_line_count())
            .find(|(winner, _)| winner.id == node.id && winner.term == node.term)?;
        match &self.story.line_facts(win_line).event {
            StoryEvent::Won { votes, .. } => Some(votes),
            _ => None,
        }
    }
}
