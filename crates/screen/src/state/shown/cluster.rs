//! Texts about the whole cluster: its groups, its situation and its violation.

use raft_play_files::teaching::possible;
use raft_simulator::check::Property;
use raft_simulator::explain::story::StyledSentence;
use raft_simulator::explain::{ClusterOutlook, EventReason, ExplainedViolation};

use crate::cluster::backend::Banner;
use crate::describe::groups::{
    CutLink, PartitionGroup, build_partition_groups, find_cut_links_within_groups,
};
use crate::describe::situation;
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

    /// Describes the current safety violation, preferably by what a client loses, e.g.
    /// `x=2 was confirmed, and the new leader S3 lacks it.`
    pub(crate) fn describe_visible_violation(&self) -> Option<String> {
        if let Some(panel) = &self.view.course {
            let is_harm = |paragraph: &&Paragraph| paragraph.kind == ParagraphKind::Harm;
            return Some(panel.paragraphs.iter().find(is_harm)?.text.clone());
        }

        let banner = self.visible_violation()?;
        match self.describe_client_loss(banner) {
            Some(loss) => Some(format!("{loss}.")),
            None => Some(format!("Violated: {}.", banner.property)),
        }
    }

    /// Returns the index of the Story line that reports a violation, with the violation's explanation.
    pub(crate) fn find_violation_line(&self, banner: &Banner) -> Option<(usize, &'a ExplainedViolation)> {
        let story = self.story;
        let newest_first = (0..story.len()).rev();
        newest_first
            .take_while(|line| story[*line].at >= banner.at)
            .find_map(|line| match story.line_facts(line).cause.reason.as_deref() {
                Some(EventReason::Violation(violation)) if violation.property.title() == banner.property => {
                    Some((line, violation))
                }
                _ => None,
            })
    }

    /// Describes what a client loses by a violation. Returns `None` if only the check describes it.
    pub(crate) fn describe_client_loss(&self, banner: &Banner) -> Option<&'a str> {
        let (_, violation) = self.find_violation_line(banner)?;
        Some(violation.loss.as_ref()?.longest())
    }

    /// Returns what follows the name of a violated property: the impossible start or the step that has
    /// caused it, or the check's sentence if there is no sentence about a client's loss.
    pub(crate) fn describe_violation_further(&self, banner: &Banner) -> Option<String> {
        match self.find_violation_line(banner) {
            Some((_, violation)) if violation.loss.is_some() => {
                let has_impossible_start = self.story.initial_facts.is_some_and(|facts| facts.is_impossible);
                if has_impossible_start {
                    return Some(possible::CAUSE.to_owned());
                }
                violation.describe_step_behind_harm(self.story.names())
            }
            Some(_) | None => Some(self.format_violation_detail(banner)),
        }
    }

    /// Returns the detail text of a violation, with the servers' custom names.
    fn format_violation_detail(&self, violation: &Banner) -> String {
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
}
