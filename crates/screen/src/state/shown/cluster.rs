//! Texts about the whole cluster: its groups, its situation and its violation.

use raft_simulator::check::Property;
use raft_simulator::explain::story::{RowContent, StyledSentence};
use raft_simulator::explain::{ClusterOutlook, UnsafeStep};

use crate::cluster::harm;
use crate::cluster::session::Banner;
use crate::describe::groups::{
    CutLink, PartitionGroup, build_partition_groups, find_cut_links_within_groups,
};
use crate::describe::situation;
use crate::describe::why::subject;
use crate::state::course::{Paragraph, ParagraphKind};
use crate::state::frame::FrameInput;
use crate::state::view::Pace;

impl<'a> FrameInput<'a> {
    /// Returns which outcomes are still possible at the shown moment.
    pub(crate) fn outlook(&self) -> ClusterOutlook<'a> {
        self.story.outlook(self.cluster)
    }

    /// Returns how many lines of the Story have happened by the shown moment.
    pub(in crate::state) fn past_line_count(&self) -> usize {
        self.history_position.passed(self.story.len())
    }

    /// True until time first runs or the user first acts. Going back in time does not make it true
    /// again, because the Story keeps its future.
    pub(crate) fn is_run_untouched(&self) -> bool {
        let is_at_start = self
            .story
            .initial_facts
            .is_some_and(|start| start.opened_at == self.cluster.now);
        let has_history = !self.story.is_empty() || self.history_position.past.is_some();
        is_at_start && self.view.pace == Pace::Paused && !has_history
    }

    /// True if the picture may say what no server knows, such as "x=8 will be lost". It must not
    /// while a question about this cluster is open or still to come, because that could answer it.
    pub(crate) fn may_reveal_hidden_facts(&self) -> bool {
        let notes = &self.view.notes;
        let has_question_in_later_part = self.story.is_asked_in_later_part && !notes.hidden;
        self.view.shown().observer_facts && !notes.has_question_left() && !has_question_in_later_part
    }

    /// Returns the groups of the current partition, or of the partition that the user is drafting.
    /// Their voter counts are removed unless they are shown.
    pub(crate) fn visible_or_drafted_partition_groups(&self) -> Vec<PartitionGroup> {
        let partition = match self.view.draft() {
            Some(draft) => &draft.groups,
            None => &self.cluster.partition,
        };
        let all_servers_vote = self.are_all_servers_voters();
        let shown = self.view.shown();
        let shows_majority = if all_servers_vote {
            shown.majority_of_servers
        } else {
            shown.majority_of_voters
        };
        let groups = build_partition_groups(self.cluster, partition, shows_majority);

        // A question can be about which servers vote, unless all of them do.
        let counts_reveal_answer = !shows_majority && !all_servers_vote;
        if !shown.voter_counts || counts_reveal_answer {
            return groups
                .into_iter()
                .map(PartitionGroup::without_voter_count)
                .collect();
        }
        if !shown.misleading_voter_counts {
            return groups
                .into_iter()
                .map(PartitionGroup::without_misleading_count)
                .collect();
        }
        groups
    }

    /// True if every known configuration has as many voters as there are servers, and is not joint.
    fn are_all_servers_voters(&self) -> bool {
        let cluster = self.cluster;
        cluster
            .nodes
            .iter()
            .filter_map(|node| cluster.configuration_of(node))
            .all(|configuration| {
                configuration.voters.len() == cluster.nodes.len() && configuration.outgoing.is_none()
            })
    }

    /// Returns the links that are cut within a group.
    pub(crate) fn cut_links(&self) -> Vec<CutLink> {
        find_cut_links_within_groups(self.cluster)
    }

    /// Describes the state of the whole cluster in one sentence, for the headline.
    pub(crate) fn describe_situation(&self) -> StyledSentence {
        let entry_status = |position| self.visible_write_status_of_entry(position);
        situation::describe_situation(self.cluster, self.story, self.past_line_count(), &entry_status)
    }

    /// Explains why no leader will be elected by waiting, without a full stop. Returns e.g.
    /// `No server is connected to a majority, so none can win`.
    pub(crate) fn explain_why_no_leader(&self) -> Option<String> {
        let reason = self
            .outlook()
            .explain_missing_leader(self.story.history(), self.past_line_count())?;
        Some(situation::describe_no_leader_reason(reason, self.story.names()))
    }

    /// Describes the current safety violation, preferably by its harm to clients, e.g.
    /// `A client has got a wrong answer.`
    pub(crate) fn describe_visible_violation(&self) -> Option<String> {
        if let Some(panel) = &self.view.course {
            let is_harm = |paragraph: &&Paragraph| paragraph.kind == ParagraphKind::Harm;
            return Some(panel.paragraphs.iter().find(is_harm)?.text.clone());
        }

        let violation = self.visible_violation()?;
        match self.describe_violation_harm() {
            Some(harm) => Some(format!("{harm}.")),
            None => Some(format!("Violated: {}.", violation.property)),
        }
    }

    /// Describes the unsafe step that a disabled rule allowed, and that led to the violation.
    /// Returns `None` if there is no violation, or no specific description of the step.
    pub(crate) fn describe_unsafe_step(&self) -> Option<String> {
        let row = subject::find_last_violation_row(self.story, self.past_line_count())?;
        let RowContent::Violation(violation) = self.story.rows().all()[row].latest_content() else {
            return None;
        };

        match violation.unsafe_step.as_ref()? {
            UnsafeStep::Other(_) => None,
            step => Some(step.describe_step(self.story.names())),
        }
    }

    /// Returns the detail text of a violation, with the servers' custom names.
    pub(crate) fn format_violation_detail(&self, violation: &Banner) -> String {
        let property = Property::ALL
            .iter()
            .find(|property| property.title() == violation.property);
        match property {
            Some(&property) => self
                .story
                .names()
                .format_violation_detail(property, &violation.detail),
            None => violation.detail.clone(),
        }
    }

    /// Describes how the current violation harms clients, e.g. `A client has got a wrong answer`.
    /// Returns `None` unless a rule is disabled.
    pub(crate) fn describe_violation_harm(&self) -> Option<&'static str> {
        let keeps_all_rules = self.cluster.settings.rules.broken().next().is_none();
        if keeps_all_rules {
            return None;
        }

        let violation = self.view.violation.as_ref()?;
        harm::describe_harm_by_title(&violation.property)
    }
}
