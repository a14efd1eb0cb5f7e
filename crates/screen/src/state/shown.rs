//! Decides which facts about the cluster the picture may show. A note can hide the answer to its
//! question, and the course shows only the concepts that it has introduced.

use std::collections::BTreeSet;

use raft_consensus::__private::is_plain_figure_2;
use raft_consensus::types::{Entries, LogIndex, LogPosition, Message, NodeId, Payload, VirtualTime};
use raft_simulator::__private::detail_with_names;
use raft_simulator::__private::explain::{ClusterOutlook, StoryEvent, UnsafeStep, format_server_list};
use raft_simulator::__private::story::{RequestStatus, RowContent, StyledSentence, TrackedRequest};
use raft_simulator::check::Property;
use raft_simulator::playground::{
    BarEnd, ClientBar, Condition, MessageId, MessageView, NodeView, RoleView, Whereabouts,
};

use super::overlay::Overlay;
use super::servers::Servers;
use super::view::{Pace, PaneInput, Selection};
use crate::cluster::harm;
use crate::cluster::session::Banner;
use crate::cluster::speed::is_routine;
use crate::describe::beginner::IntroducedVocabulary;
use crate::describe::card_texts::ServerCardTexts;
use crate::describe::election::{self, ElectionContention};
use crate::describe::groups::{
    CutLink, PartitionGroup, build_partition_groups, find_cut_links_within_groups,
};
use crate::describe::verdict::HiddenFactRemark;
use crate::describe::why::subject;
use crate::describe::{content, message, request, server, situation};

impl<'a> PaneInput<'a> {
    /// Returns which outcomes are still possible at the shown moment.
    pub(crate) fn outlook(&self) -> ClusterOutlook<'a> {
        self.story.outlook(self.snapshot)
    }

    /// Returns the groups of the current partition, or of the partition that the user is drafting.
    /// Their voter counts are removed if the course or a question must not show them.
    pub(crate) fn visible_or_drafted_partition_groups(&self) -> Vec<PartitionGroup> {
        let partition = match self.view.draft() {
            Some(draft) => &draft.groups,
            None => &self.snapshot.partition,
        };
        let all_servers_vote = self.are_all_servers_voters();
        let shows_majority = match &self.view.course {
            Some(panel) => {
                let required_word = if all_servers_vote { "majority" } else { "voter" };
                panel.knows.has(required_word) && panel.choices.is_empty()
            }
            None => !self.view.notes.ask(),
        };
        let groups = build_partition_groups(self.snapshot, partition, shows_majority);

        // A question can be about which servers vote, unless all of them do.
        let counts_reveal_answer = !shows_majority && !all_servers_vote;
        if !self.is_word_introduced("majority") || counts_reveal_answer {
            return groups
                .into_iter()
                .map(PartitionGroup::without_voter_count)
                .collect();
        }
        if self.is_course_level() {
            return groups
                .into_iter()
                .map(PartitionGroup::without_misleading_count)
                .collect();
        }
        groups
    }

    /// True if every known configuration has as many voters as there are servers, and is not joint.
    fn are_all_servers_voters(&self) -> bool {
        let cluster = self.snapshot;
        cluster
            .nodes
            .iter()
            .filter_map(|node| cluster.configuration_of(node))
            .all(|configuration| {
                configuration.voters.len() == cluster.nodes.len() && configuration.outgoing.is_none()
            })
    }

    /// True if the course has introduced `word`. Always true outside the course.
    fn is_word_introduced(&self, word: &str) -> bool {
        self.view
            .course_vocabulary()
            .is_none_or(|vocabulary| vocabulary.has(word))
    }

    /// True unless the course has yet to introduce logs.
    pub(crate) fn shows_logs(&self) -> bool {
        self.is_word_introduced("log")
    }

    /// True unless the course has yet to introduce the client.
    pub(crate) fn shows_client(&self) -> bool {
        self.is_word_introduced("client")
    }

    /// Returns the links that are cut within a group.
    pub(crate) fn cut_links(&self) -> Vec<CutLink> {
        find_cut_links_within_groups(self.snapshot)
    }

    /// Returns the commit index of a server. Returns `None` if the server is down, or if its commit
    /// index is unknown or must be hidden.
    pub(crate) fn visible_commit_index(&self, node: &NodeView) -> Option<LogIndex> {
        let shows_commits = match self.view.course_vocabulary() {
            Some(vocabulary) => vocabulary.has("committed"),
            None => !self.view.notes.hide_answer(),
        };
        if !shows_commits || node.condition == Condition::Down || node.unknown.commit {
            return None;
        }
        Some(node.commit)
    }

    /// True if logs are drawn as on a blackboard, where an entry without a command shows only its
    /// term. That applies to typed logs and to plain Figure 2.
    pub(crate) fn uses_blackboard_notation(&self) -> bool {
        self.story.labels().is_some()
            || self.is_about_logs()
            || is_plain_figure_2(self.snapshot.settings.rules)
    }

    /// Returns the last index of the initial logs if an author has typed them, or else 0.
    pub(crate) fn last_typed_log_index(&self) -> u64 {
        // The course draws the logs in its own way.
        if self.view.course.is_some() {
            return 0;
        }
        self.story.initial_facts.map_or(0, |start| start.last_typed_index)
    }

    /// True if the run began with typed logs, which makes them the subject of the picture. That
    /// never changes during a run.
    pub(crate) fn is_about_logs(&self) -> bool {
        self.last_typed_log_index() > 0
    }

    /// True until time first runs or the user first acts. Going back in time does not make it true
    /// again, because the Story keeps its future.
    pub(crate) fn is_run_untouched(&self) -> bool {
        let is_at_start = self
            .story
            .initial_facts
            .is_some_and(|start| start.opened_at == self.snapshot.now);
        let has_history = !self.story.is_empty() || self.journey.past.is_some();
        is_at_start && self.view.pace == Pace::Paused && !has_history
    }

    /// Returns how many entries at the start of the logs are not drawn. Typed logs can begin at a
    /// later index, and the entries before their first column are left out.
    pub(crate) fn hidden_leading_entry_count(&self) -> u64 {
        let mut hidden_count = self.story.labels().map_or(0, |labels| labels.unwritten);
        if hidden_count == 0 {
            return 0;
        }

        // An entry is drawn if a decision or the user's cursor points at it.
        let decision = self.decision_annotations().unwrap_or_default();
        let cursor_index = self.view.finger().flatten();
        for index in decision.annotated_indices().chain(cursor_index) {
            hidden_count = hidden_count.min(index.number().saturating_sub(1));
        }

        // Never hide more entries than the shortest log has.
        for node in &self.snapshot.nodes {
            hidden_count = hidden_count.min(node.log.last_index().number());
        }
        hidden_count
    }

    /// Returns the server that the user has selected. Following the leader does not count.
    pub(crate) fn explicitly_selected_server(&self) -> Option<&'a NodeView> {
        match self.view.selection {
            Selection::Node(id) => self.snapshot.node(id),
            Selection::Leader => None,
        }
    }

    /// Returns the detail line of a server's card in several lengths, longest first. It shows the
    /// first of these that applies: a rival leader's voters, the server's activity, its vote, or
    /// its values.
    pub(crate) fn server_card_detail_wordings(&self, node: &NodeView) -> Vec<String> {
        if let Some(forms) = self.describe_voters_of_rival_leader(node) {
            return forms;
        }

        let activity = server::describe_activity(node, self.snapshot, self.story.names());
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
        if self.view.shows_values() {
            return vec![content::format_applied_values(node)];
        }
        Vec::new()
    }

    /// Describes a vote in several lengths, e.g. `voted for S1`, `voted S1` and `for S1`.
    fn describe_vote(&self, candidate: NodeId) -> Vec<String> {
        let names = self.story.names();
        let name = names.of(candidate);
        let mut forms = vec![
            format!("voted for {name}"),
            format!("voted {name}"),
            format!("for {name}"),
        ];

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
        server::find_vote_in_open_election(node, self.snapshot)
    }

    /// True if the picture may say what no server knows, such as "x=8 will be lost". It must not
    /// while a question about this cluster is open or still to come, because that could answer it.
    pub(crate) fn may_reveal_hidden_facts(&self) -> bool {
        let notes = &self.view.notes;
        let has_question_in_later_part = self.story.is_asked_in_later_part && !notes.hidden;
        self.view.course.is_none() && !notes.has_question_left() && !has_question_in_later_part
    }

    /// Returns a remark about a server's leadership or membership that the server does not know.
    pub(crate) fn hidden_fact_about_role(&self, node: &NodeView) -> Option<HiddenFactRemark> {
        if !self.may_reveal_hidden_facts() {
            return None;
        }

        let name = || self.story.names().of(node.id);
        let membership_remark =
            HiddenFactRemark::for_unnoticed_membership_change(node, self.snapshot, name());
        let leadership_remark = HiddenFactRemark::for_stale_leader(node, self.snapshot, name());
        leadership_remark.or(membership_remark)
    }

    /// Returns remarks about all that a server does not know about itself, most important first.
    pub(crate) fn hidden_facts_about_server(&self, node: &NodeView) -> Vec<HiddenFactRemark> {
        if self.view.course.is_some() {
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

    /// Returns a remark about a request that its client does not know: that the answer is wrong, or
    /// what has become of a write.
    pub(crate) fn hidden_fact_about_request(&self, request: &ClientBar) -> Option<HiddenFactRemark> {
        if let Some(mistake) = self.wrong_answer_reason(request) {
            return Some(HiddenFactRemark::for_wrong_answer(request, mistake));
        }

        let status = self.visible_write_status(request)?;
        HiddenFactRemark::for_unreported_write_status(request, status)
    }

    /// Returns the texts on a server's card. In the course, they use only the introduced words.
    pub(crate) fn server_card_texts(&self, node: &NodeView) -> ServerCardTexts {
        match self.view.course_vocabulary() {
            Some(vocabulary) => {
                let electors_text = self
                    .describe_voters_of_rival_leader(node)
                    .and_then(|forms| forms.into_iter().next());
                ServerCardTexts::for_course(node, self.snapshot, vocabulary, electors_text)
            }
            None => ServerCardTexts::new(node, self.snapshot, self.server_card_detail_wordings(node)),
        }
    }

    /// Describes what a server is doing, in the vocabulary of the course. If the server is one of
    /// two leaders of a term, names its voters instead.
    pub(crate) fn describe_server_activity_in_course(
        &self,
        node: &NodeView,
        vocabulary: &IntroducedVocabulary,
    ) -> String {
        if let Some(forms) = self.describe_voters_of_rival_leader(node)
            && let Some(longest_form) = forms.into_iter().next()
        {
            return longest_form;
        }
        vocabulary.describe_activity(node, self.snapshot)
    }

    /// If a term has two leaders, names the other servers that elected this one, in several
    /// lengths, e.g. `elected by S2`, `by S2` and `✓S2`.
    ///
    /// The servers' current votes would mislead, because a voter remembers only its last vote.
    pub(crate) fn describe_voters_of_rival_leader(&self, node: &NodeView) -> Option<Vec<String>> {
        let voters = self.voters_of_rival_leader(node)?;
        let other_voters: Vec<&NodeId> = voters.iter().filter(|voter| **voter != node.id).collect();
        if other_voters.is_empty() {
            return None;
        }

        let names = format_server_list(self.story.names(), other_voters.iter().copied());
        Some(vec![
            format!("elected by {names}"),
            format!("by {names}"),
            format!("✓{names}"),
        ])
    }

    /// Returns the servers whose votes elected `node`. Returns `None` unless it is one of several
    /// leaders of the same term.
    pub(super) fn voters_of_rival_leader(&self, node: &NodeView) -> Option<&'a BTreeSet<NodeId>> {
        let leads_this_term =
            |server: &NodeView| server.term == node.term && matches!(server.role, RoleView::Leader { .. });
        if !leads_this_term(node) {
            return None;
        }
        let leader_count = self
            .snapshot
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

    /// Returns how many lines of the Story have happened by the shown moment.
    pub(super) fn past_line_count(&self) -> usize {
        self.journey.passed(self.story.len())
    }

    /// Returns the latest client requests that the Story tracks, as of the shown moment.
    fn tracked_requests(&self) -> impl Iterator<Item = &'a TrackedRequest> + use<'a> {
        self.story.history().recent_requests(self.past_line_count())
    }

    /// Finds the Story's record of a client's write, by its last attempt. `None` for a read.
    pub(crate) fn find_tracked_write(&self, request: &ClientBar) -> Option<&'a TrackedRequest> {
        let is_read = request.way.is_some();
        if is_read {
            return None;
        }

        let (last_attempt_time, _) = *request.tries.last()?;
        self.tracked_requests()
            .find(|tracked| tracked.at == last_attempt_time && request::is_same_write(tracked, request))
    }

    /// Returns what has become of a client's write. Returns `None` in the course and before a
    /// question, where only the server's answer may reveal that.
    pub(crate) fn visible_write_status(&self, request: &ClientBar) -> Option<RequestStatus> {
        if !self.may_reveal_hidden_facts() {
            return None;
        }
        self.find_tracked_write(request).map(TrackedRequest::status)
    }

    /// Returns what has become of the write whose entry is at `position`. While verdicts are
    /// hidden, a write that is bound to be lost is reported as waiting.
    pub(crate) fn visible_write_status_of_entry(&self, position: LogPosition) -> Option<RequestStatus> {
        let write = self.tracked_requests().find(|request| {
            let entry = request.entry.as_ref();
            entry.is_some_and(|entry| entry.position == position)
        })?;

        match write.status() {
            RequestStatus::Doomed if !self.may_reveal_hidden_facts() => Some(RequestStatus::Pending),
            status => Some(status),
        }
    }

    /// Describes the state of the whole cluster in one sentence, for the headline.
    pub(crate) fn describe_situation(&self) -> StyledSentence {
        let entry_status = |position| self.visible_write_status_of_entry(position);
        situation::describe_situation(self.snapshot, self.story, self.past_line_count(), &entry_status)
    }

    /// Explains why no leader will be elected by waiting, without a full stop. Returns e.g.
    /// `No server is connected to a majority, so none can win`.
    pub(crate) fn explain_why_no_leader(&self) -> Option<String> {
        let reason = self
            .outlook()
            .explain_missing_leader(self.story.history(), self.past_line_count())?;
        Some(situation::describe_no_leader_reason(reason, self.story.names()))
    }

    /// Returns the server that gets a write while there is no leader: the selected server if it is
    /// up, or else the first one that is. It refuses the write, as it would for a real client.
    pub(crate) fn write_target_without_leader(&self) -> Option<NodeId> {
        // This only applies to free play. In a task, the refused write would cost a move.
        let view = self.view;
        let is_free_play =
            view.servers == Servers::Simulated && view.assignment.is_none() && view.course.is_none();
        if !is_free_play {
            return None;
        }

        if let Some(selected) = view.selected(self.snapshot)
            && self.snapshot.node(selected).is_some_and(NodeView::is_up)
        {
            return Some(selected);
        }
        let first_running = self.snapshot.nodes.iter().find(|node| node.is_up())?;
        Some(first_running.id)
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

    /// Returns why the answer to a request is wrong, e.g. `old` for a stale read. Returns `None` if
    /// the request has no answer, or if the answer is not known to be wrong.
    pub(crate) fn wrong_answer_reason(&self, request: &ClientBar) -> Option<&'a str> {
        let BarEnd::Answered { at: answer_time, .. } = request.end else {
            return None;
        };

        // The course lists the wrong answers by the labels of their requests.
        if let Some(panel) = &self.view.course {
            let (_, mistake) = panel
                .wrong
                .iter()
                .find(|(label, _)| *label == request::describe_request(request))?;

            // An earlier request with the same text may have got the right answer.
            let latest_with_same_text = self
                .view
                .requests
                .iter()
                .rfind(|other| other.words == request.words);
            if latest_with_same_text != Some(request) {
                return None;
            }
            return Some(mistake.as_str());
        }

        // Otherwise, only a read that caused the current violation is known to be wrong.
        let violation = self.view.violation.as_ref()?;
        let is_read = request.way.is_some();
        let is_stale_read_violation = violation.property == Property::ReadsSeeAcknowledged.title();
        if is_read && is_stale_read_violation && violation.at == answer_time {
            Some("old")
        } else {
            None
        }
    }

    /// Returns the detail text of a violation, with the servers' custom names.
    pub(crate) fn format_violation_detail(&self, violation: &Banner) -> String {
        let property = Property::ALL
            .iter()
            .find(|property| property.title() == violation.property);
        match property {
            Some(&property) => detail_with_names(property, &violation.detail, self.story.names()),
            None => violation.detail.clone(),
        }
    }

    /// Describes how the current violation harms clients, e.g. `A client has got a wrong answer`.
    /// Returns `None` unless a rule is disabled.
    pub(crate) fn describe_violation_harm(&self) -> Option<&'static str> {
        let keeps_all_rules = self.snapshot.settings.rules.broken().next().is_none();
        if keeps_all_rules {
            return None;
        }

        let violation = self.view.violation.as_ref()?;
        harm::describe_harm_by_title(&violation.property)
    }

    /// Returns the visible messages: the selected one first, and heartbeats last.
    pub(crate) fn visible_messages(&self) -> Vec<&'a MessageView> {
        let hidden = self.hidden_messages();
        let mut messages: Vec<&MessageView> = self.snapshot.messages.iter().collect();
        if let Some(vocabulary) = self.view.course_vocabulary() {
            messages.retain(|message| vocabulary.shows_message(message, self.snapshot));
        }
        messages.retain(|message| !hidden.contains(&message.id));

        // `false` sorts before `true`.
        let selected = self.selected_message();
        messages.sort_by_cached_key(|message| {
            let is_unselected = Some(message.id) != selected;
            (is_unselected, is_routine(message, self.snapshot))
        });
        messages
    }

    /// Returns the time at which a message starts to move along its link in the picture.
    pub(crate) fn drawn_departure_time(&self, message: &MessageView) -> VirtualTime {
        if !self.is_course_level() {
            return message.sent;
        }

        // In a level, a message that was held travels its whole way, instead of jumping to the end.
        let link = self.snapshot.link(message.envelope.from, message.envelope.to);
        let total_delay = message.due.since(message.sent);
        let time_held = total_delay.saturating_sub(link.latency.max());
        message.sent.after(time_held)
    }

    /// True if the learner is playing a level of the course.
    pub(crate) fn is_course_level(&self) -> bool {
        self.view
            .course
            .as_ref()
            .is_some_and(|panel| panel.level.is_some())
    }

    /// Returns the message that is selected in the message list, if that list is open.
    fn selected_message(&self) -> Option<MessageId> {
        match &self.view.overlay {
            Some(Overlay::Messages(list)) => list.message(self.snapshot).map(|message| message.id),
            Some(_) | None => None,
        }
    }

    /// True if the message is selected in the message list.
    pub(crate) fn is_message_selected(&self, message: &MessageView) -> bool {
        self.selected_message() == Some(message.id)
    }

    /// Rates how many of these servers ask for votes at once, which decides how many of their
    /// messages get a label.
    pub(crate) fn election_contention(&self, servers: &BTreeSet<NodeId>) -> ElectionContention {
        // The texts of the course refer to single messages, so it draws all of them.
        if self.view.course.is_some() {
            return ElectionContention::None;
        }
        ElectionContention::from_group(servers, self.snapshot)
    }

    /// Returns the messages among these servers that are drawn without a label, to keep an election
    /// readable.
    pub(crate) fn unlabelled_messages_in_election(&self, servers: &BTreeSet<NodeId>) -> BTreeSet<MessageId> {
        let has_election = self.snapshot.messages.iter().any(election::is_election_message);
        if !has_election {
            return BTreeSet::new();
        }

        // Collect the messages that compete for room for their labels.
        let hidden = self.hidden_messages();
        let mut competitors = Vec::new();
        for message in &self.snapshot.messages {
            let is_in_group =
                servers.contains(&message.envelope.from) && servers.contains(&message.envelope.to);
            // The moves of a level refer to held messages, so the course always labels those.
            let always_has_label =
                self.view.course.is_some() && message.whereabouts != Whereabouts::OnTheWire;
            if !is_in_group || always_has_label || hidden.contains(&message.id) {
                continue;
            }

            let wants_label = !self.is_drawn_as_dot(message) || self.is_message_selected(message);
            if wants_label {
                competitors.push(message);
            }
        }

        election::choose_unlabelled_messages(
            &competitors,
            self.selected_message(),
            self.election_contention(servers),
        )
    }

    /// True if a message is drawn as a dot, without a label.
    pub(crate) fn is_drawn_as_dot(&self, message: &MessageView) -> bool {
        is_routine(message, self.snapshot) && !self.is_highlighted_commit_heartbeat(message)
    }

    /// True for a heartbeat that will advance its receiver's commit index, but only in the part of
    /// the course that teaches this.
    fn is_highlighted_commit_heartbeat(&self, message: &MessageView) -> bool {
        let Message::AppendEntries(request) = &message.envelope.message else {
            return false;
        };

        let is_teaching_commits = self
            .view
            .course_vocabulary()
            .is_some_and(|vocabulary| vocabulary.has("committed") && !vocabulary.has("partition"));
        if !is_teaching_commits || !is_routine(message, self.snapshot) {
            return false;
        }

        // A follower only commits as far as the heartbeat shows that its log matches the leader's.
        let new_commit = request.commit.min(request.previous.index);
        let receiver = self.snapshot.node(message.envelope.to);
        receiver.is_some_and(|receiver| receiver.is_up() && receiver.commit < new_commit)
    }

    /// Returns the short label that says what a message carries, e.g. `x=2`, `vote?` or `1 entry`.
    pub(crate) fn message_label(&self, message: &MessageView) -> String {
        if let Some(vocabulary) = self.view.course_vocabulary() {
            return self.course_message_label(message, vocabulary);
        }

        let envelope = &message.envelope;
        if let Message::AppendEntries(request) = &envelope.message
            && self.uses_blackboard_notation()
            && is_single_noop(&request.entries)
        {
            return "1 entry".to_owned();
        }

        message::format_short_label(&envelope.message, |index, entry| {
            match self.snapshot.node(envelope.from) {
                Some(sender) => content::format_entry_in_log(&sender.log, index, entry, self.story),
                None => content::format_entry(entry, self.story.machine_vtable(), self.story.names()),
            }
        })
    }

    /// Returns the label of a message in the course, e.g. `committed` or `after t2`.
    fn course_message_label(&self, message: &MessageView, vocabulary: &IntroducedVocabulary) -> String {
        let envelope = &message.envelope;
        if matches!(message.whereabouts, Whereabouts::Held { .. }) {
            return format!(
                "{} stuck",
                vocabulary.format_message_label(envelope, self.snapshot)
            );
        }
        if self.is_highlighted_commit_heartbeat(message) {
            return "committed".to_owned();
        }

        // The chapter on the consistency check shows the term that the follower compares.
        let is_teaching_consistency_check = vocabulary.has("nextIndex") && !vocabulary.has("up-to-date");
        if is_teaching_consistency_check && let Message::AppendEntries(request) = &envelope.message {
            return format!("after t{}", request.previous.term);
        }
        vocabulary.format_message_label(envelope, self.snapshot)
    }
}

fn is_single_noop(entries: &Entries) -> bool {
    entries.len() == 1 && entries.iter().all(|(_, entry)| entry.payload == Payload::Noop)
}
