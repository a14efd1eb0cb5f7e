//! The facts that the picture may show. A note can hide its answer, and the course shows only what
//! it has introduced.

use std::collections::BTreeSet;

use raft_consensus::__private::is_plain_figure_2;
use raft_consensus::types::{Entries, LogIndex, LogPosition, Message, NodeId, Payload, VirtualTime};
use raft_simulator::__private::detail_with_names;
use raft_simulator::__private::explain::{ClusterOutlook, StoryEvent, UnsafeStep, list_of};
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
use crate::describe::groups::{CutLink, PartitionGroup, cut_links, groups};
use crate::describe::verdict::HiddenFactRemark;
use crate::describe::why::subject;
use crate::describe::{content, message, request, server, situation};

impl<'a> PaneInput<'a> {
    /// Returns what is possible at the shown moment.
    pub(crate) fn outlook(&self) -> ClusterOutlook<'a> {
        self.story.outlook(self.snapshot)
    }

    /// Returns the groups of the partition, or of the one that the user is drafting.
    pub(crate) fn groups(&self) -> Vec<PartitionGroup> {
        let draft = self.view.draft();
        let partition = draft.map_or(&self.snapshot.partition, |draft| &draft.groups);
        let is_plain = |node: &NodeView| {
            let configuration = self.snapshot.configuration_of(node);
            configuration
                .is_none_or(|own| own.voters.len() == self.snapshot.nodes.len() && own.outgoing.is_none())
        };
        let do_all_vote = self.snapshot.nodes.iter().all(is_plain);
        let tells_majority = match &self.view.course {
            Some(panel) => {
                panel.knows.has(if do_all_vote { "majority" } else { "voter" }) && panel.choices.is_empty()
            }
            None => !self.view.notes.ask(),
        };
        let groups = groups(self.snapshot, partition, tells_majority);
        let is_early = self.view.vocabulary().is_some_and(|knows| !knows.has("majority"));
        // A note can ask who votes, unless all do.
        if is_early || !(tells_majority || do_all_vote) {
            return groups.into_iter().map(PartitionGroup::uncounted).collect();
        }
        if self.is_level() {
            return groups.into_iter().map(PartitionGroup::plain).collect();
        }
        groups
    }

    /// False before the course has introduced logs.
    pub(crate) fn has_logs(&self) -> bool {
        self.view.vocabulary().is_none_or(|knows| knows.has("log"))
    }

    /// False before the course has introduced the client.
    pub(crate) fn has_client(&self) -> bool {
        self.view.vocabulary().is_none_or(|knows| knows.has("client"))
    }

    /// Returns the links that are cut within a group.
    pub(crate) fn cut_links(&self) -> Vec<CutLink> {
        cut_links(self.snapshot)
    }

    /// Returns the commit index of a server. `None` if it has none, or if it is hidden.
    pub(crate) fn commit(&self, node: &NodeView) -> Option<LogIndex> {
        let is_shown = match self.view.vocabulary() {
            Some(knows) => knows.has("committed"),
            None => !self.view.notes.hide_answer(),
        };
        (is_shown && node.condition != Condition::Down && !node.unknown.commit).then_some(node.commit)
    }

    /// True if the logs are those of a board, on which an entry without a command is only its term.
    pub(crate) fn is_board(&self) -> bool {
        self.story.labels().is_some()
            || self.is_about_logs()
            || is_plain_figure_2(self.snapshot.settings.rules)
    }

    /// Returns the last index that an author has typed, or 0. The course has its own picture of the logs.
    pub(crate) fn typed(&self) -> u64 {
        let start = self.story.start.filter(|_| self.view.course.is_none());
        start.map_or(0, |start| start.typed)
    }

    /// True if the logs are the subject of the picture. That never changes during a run.
    pub(crate) fn is_about_logs(&self) -> bool {
        self.typed() > 0
    }

    /// True until time first runs or the user first acts. Going back in time does not make it true again,
    /// because the Story keeps its future.
    pub(crate) fn is_untouched(&self) -> bool {
        let is_at_start = self
            .story
            .start
            .is_some_and(|start| start.at == self.snapshot.now);
        is_at_start && self.view.pace == Pace::Paused && self.story.is_empty() && self.journey.past.is_none()
    }

    /// Returns the number of entries before the first column of typed logs. They are left out, unless a
    /// decision or the user points at them.
    pub(crate) fn unwritten(&self) -> u64 {
        let Some(labels) = self.story.labels().filter(|labels| labels.unwritten > 0) else {
            return 0;
        };

        let decision_annotations = self.decision_annotations().unwrap_or_default();
        let pointed = decision_annotations.indices().chain(self.view.finger().flatten());
        let ends = self
            .snapshot
            .nodes
            .iter()
            .map(|node| node.log.last_index().number());
        let before = pointed.map(|index| index.number().saturating_sub(1));
        before.chain(ends).fold(labels.unwritten, u64::min)
    }

    /// Returns the server that the user has selected. Following the leader does not count.
    pub(crate) fn inspected(&self) -> Option<&'a NodeView> {
        match self.view.selection {
            Selection::Node(id) => self.snapshot.node(id),
            Selection::Leader => None,
        }
    }

    /// Returns what a server is doing, or else its values. The longest form is first.
    pub(crate) fn details(&self, node: &NodeView) -> Vec<String> {
        if let Some(forms) = self.electors(node) {
            return forms;
        }

        let names = self.story.names();
        let mut details = server::activity(node, self.snapshot, names);
        let is_idle = details.is_empty() || (node.condition == Condition::Down && node.failure.is_none());

        if is_idle && let Some(vote) = self.shown_vote(node) {
            let name = names.of(vote);
            let mut forms = vec![
                format!("voted for {name}"),
                format!("voted {name}"),
                format!("for {name}"),
            ];
            // On a small card, `for` would leave one letter of a name. A vote on a link has this sign.
            forms.extend(names.custom_name(vote).map(|name| format!("✓{name}")));
            return forms;
        }
        if details.is_empty()
            && self.story.machine_vtable().is_custom_machine()
            && node.condition != Condition::Down
        {
            return content::state_or_progress(node);
        }
        if details.is_empty() && self.view.shows_values() {
            details.push(content::values(node));
        }
        details
    }

    /// Returns the vote of a server while its card shows it.
    pub(crate) fn shown_vote(&self, node: &NodeView) -> Option<NodeId> {
        // Once a follower knows its leader, its values say more than its vote.
        let is_settled =
            matches!(node.role, RoleView::Follower { leader: Some(_) }) && !node.contents.is_empty();
        server::deciding_vote(node, self.snapshot).filter(|_| !is_settled)
    }

    /// True if the picture may say what no server knows, such as "x=8 will be lost". That would answer a
    /// question about this cluster, also one that is still to come.
    pub(crate) fn shows_verdicts(&self) -> bool {
        let notes = &self.view.notes;
        let is_asked_later = self.story.is_asked_in_later_part && !notes.hidden;
        self.view.course.is_none() && !notes.has_question_left() && !is_asked_later
    }

    /// Returns what a server does not know about its own role.
    pub(crate) fn verdict_on_role(&self, node: &NodeView) -> Option<HiddenFactRemark> {
        if !self.shows_verdicts() {
            return None;
        }
        let name = || self.story.names().of(node.id);
        let of_member = HiddenFactRemark::of_member(node, self.snapshot, name());
        HiddenFactRemark::of_leader(node, self.snapshot, name()).or(of_member)
    }

    /// Returns all that a server does not know about itself, the most important first.
    pub(crate) fn verdicts(&self, node: &NodeView) -> Vec<HiddenFactRemark> {
        if self.view.course.is_some() {
            return Vec::new();
        }
        let name = || self.story.names().of(node.id);
        let all = [
            self.verdict_on_role(node),
            HiddenFactRemark::of_clock(node, name()),
            HiddenFactRemark::of_backlog(node, name()),
        ];
        all.into_iter().flatten().collect()
    }

    /// Returns what the client does not know about a request.
    pub(crate) fn verdict_on_request(&self, bar: &ClientBar) -> Option<HiddenFactRemark> {
        match self.mistake(bar) {
            Some(mistake) => Some(HiddenFactRemark::of_answer(bar, mistake)),
            None => HiddenFactRemark::of_write(bar, self.status_of(bar)?),
        }
    }

    /// Returns the texts of a server in the picture.
    pub(crate) fn face(&self, node: &NodeView) -> ServerCardTexts {
        match self.view.vocabulary() {
            Some(knows) => {
                ServerCardTexts::for_learner(node, self.snapshot, knows, self.activity(node, knows))
            }
            None => ServerCardTexts::of(node, self.snapshot, self.details(node)),
        }
    }

    /// Returns what a server of the course is doing.
    pub(crate) fn activity(&self, node: &NodeView, knows: &IntroducedVocabulary) -> String {
        let electors = self.electors(node).and_then(|forms| forms.into_iter().next());
        electors.unwrap_or_else(|| knows.activity(node, self.snapshot))
    }

    /// If a term has two leaders, each names the votes that it has counted. Its own vote would mislead,
    /// because a voter remembers only the last one. The longest form is first.
    pub(crate) fn electors(&self, node: &NodeView) -> Option<Vec<String>> {
        let others: Vec<_> = self
            .votes_of_rival(node)?
            .iter()
            .filter(|id| **id != node.id)
            .collect();
        let names = list_of(self.story.names(), others.iter().copied());
        (!others.is_empty()).then(|| {
            vec![
                format!("elected by {names}"),
                format!("by {names}"),
                format!("✓{names}"),
            ]
        })
    }

    /// Returns the votes that a leader has counted, if its term has another leader.
    pub(super) fn votes_of_rival(&self, node: &NodeView) -> Option<&'a BTreeSet<NodeId>> {
        let is_rival =
            |other: &NodeView| other.term == node.term && matches!(other.role, RoleView::Leader { .. });
        if !is_rival(node) || self.snapshot.nodes.iter().filter(|other| is_rival(other)).count() < 2 {
            return None;
        }

        let passed = self.journey.passed(self.story.len());
        let (_, line) = subject::wins_before(self.story, passed)
            .find(|(winner, _)| (winner.id, winner.term) == (node.id, node.term))?;
        match &self.story.meaning(line).event {
            StoryEvent::Won { votes, .. } => Some(votes),
            _ => None,
        }
    }

    /// Returns the latest requests, as the Story knows them now.
    fn told_requests(&self) -> impl Iterator<Item = &'a TrackedRequest> + use<'a> {
        self.story
            .history()
            .requests(self.journey.passed(self.story.len()))
    }

    /// Returns the write of the Story that a client has sent.
    pub(crate) fn write_of(&self, bar: &ClientBar) -> Option<&'a TrackedRequest> {
        let (at, _) = *bar.tries.last().filter(|_| bar.way.is_none())?;
        self.told_requests()
            .find(|own| own.at == at && request::is_same_write(own, bar))
    }

    /// Returns what has become of a write. In the course and before a question, only its answer may tell.
    pub(crate) fn status_of(&self, bar: &ClientBar) -> Option<RequestStatus> {
        if !self.shows_verdicts() {
            return None;
        }
        self.write_of(bar).map(TrackedRequest::status)
    }

    /// Returns what has become of the write with this entry, as far as the picture may tell.
    pub(crate) fn status_of_entry(&self, position: LogPosition) -> Option<RequestStatus> {
        let has_entry = |request: &&TrackedRequest| {
            request
                .entry
                .as_ref()
                .is_some_and(|entry| entry.position == position)
        };
        match self.told_requests().find(has_entry)?.status() {
            RequestStatus::Doomed if !self.shows_verdicts() => Some(RequestStatus::Waits),
            status => Some(status),
        }
    }

    /// States the situation in one sentence.
    pub(crate) fn situation(&self) -> StyledSentence {
        let passed = self.journey.passed(self.story.len());
        situation::situation(self.snapshot, self.story, passed, &|position| {
            self.status_of_entry(position)
        })
    }

    /// Says why waiting will bring no leader, as a sentence without a full stop.
    pub(crate) fn why_no_winner(&self) -> Option<String> {
        let reason = self
            .outlook()
            .leaderless(self.story.history(), self.journey.passed(self.story.len()))?;
        Some(situation::obstacle(reason, self.story.names()))
    }

    /// Returns the server that gets a write while none leads, and refuses it as it would a real client. In a
    /// task that would cost a move.
    pub(crate) fn receiver_without_leader(&self) -> Option<NodeId> {
        let is_free = self.view.servers == Servers::Simulated && self.view.assignment.is_none();
        let selected = self
            .view
            .selected(self.snapshot)
            .and_then(|id| self.snapshot.node(id));
        let running = selected
            .into_iter()
            .chain(&self.snapshot.nodes)
            .find(|node| node.is_up());
        running
            .filter(|_| is_free && self.view.course.is_none())
            .map(|node| node.id)
    }

    /// Returns the step that the broken rule has allowed, if it has a name.
    pub(crate) fn unsafe_step(&self) -> Option<String> {
        let row = subject::violation(self.story, self.journey.passed(self.story.len()))?;
        let RowContent::Violation(violation) = self.story.rows().all()[row].latest() else {
            return None;
        };
        let unsafe_step = violation
            .unsafe_step
            .as_ref()
            .filter(|own| !matches!(own, UnsafeStep::Other(_)));
        unsafe_step.map(|own| own.words(self.story.names()))
    }

    /// Returns why the answer to a request is wrong, or `None` if it is not known to be.
    pub(crate) fn mistake(&self, bar: &ClientBar) -> Option<&'a str> {
        let BarEnd::Answered { at, .. } = bar.end else {
            return None;
        };
        if let Some(panel) = &self.view.course {
            let mark = panel.wrong.iter().find(|(sent, _)| *sent == request::sent(bar));
            // An earlier request with the same words can have got the right answer.
            let is_latest = self.view.requests.iter().rfind(|own| own.words == bar.words) == Some(bar);
            return mark.filter(|_| is_latest).map(|(_, wrong)| wrong.as_str());
        }

        let violation = self.view.violation.as_ref()?;
        let is_about_reads = violation.property == Property::ReadsSeeAcknowledged.title();
        (is_about_reads && violation.at == at && bar.way.is_some()).then_some("old")
    }

    /// Returns the detail of a violation, with the names of the servers.
    pub(crate) fn detail_of(&self, banner: &Banner) -> String {
        match Property::ALL
            .iter()
            .find(|property| property.title() == banner.property)
        {
            Some(&property) => detail_with_names(property, &banner.detail, self.story.names()),
            None => banner.detail.clone(),
        }
    }

    /// Returns the harm that has stopped time, if a rule is off.
    pub(crate) fn harm(&self) -> Option<&'static str> {
        self.snapshot.settings.rules.broken().next()?;
        harm::words(&self.view.violation.as_ref()?.property)
    }

    /// Returns the visible messages: the selected one first, and heartbeats last.
    pub(crate) fn messages(&self) -> Vec<&'a MessageView> {
        let knows = self.view.vocabulary();
        let is_shown = |message: &&MessageView| knows.is_none_or(|knows| knows.shows(message, self.snapshot));
        let mut messages: Vec<_> = self.snapshot.messages.iter().filter(is_shown).collect();
        let hidden = self.hidden_messages();
        messages.retain(|message| !hidden.contains(&message.id));

        let chosen = self.chosen();
        messages
            .sort_by_cached_key(|message| (Some(message.id) != chosen, is_routine(message, self.snapshot)));
        messages
    }

    /// Returns the time from which a message is drawn on its way. In a level, a message that was stuck
    /// travels its whole way, instead of jumping to the end.
    pub(crate) fn departure(&self, message: &MessageView) -> VirtualTime {
        if !self.is_level() {
            return message.sent;
        }

        let link = self.snapshot.link(message.envelope.from, message.envelope.to);
        let stuck = message.due.since(message.sent).saturating_sub(link.latency.max());
        message.sent.after(stuck)
    }

    pub(crate) fn is_level(&self) -> bool {
        self.view
            .course
            .as_ref()
            .is_some_and(|panel| panel.level.is_some())
    }

    fn chosen(&self) -> Option<MessageId> {
        match &self.view.overlay {
            Some(Overlay::Messages(list)) => list.message(self.snapshot).map(|message| message.id),
            Some(_) | None => None,
        }
    }

    /// True if the message is selected in the list of messages.
    pub(crate) fn is_chosen(&self, message: &MessageView) -> bool {
        self.chosen() == Some(message.id)
    }

    /// Returns how many of these servers ask for votes. The texts of the course speak of single messages, so
    /// it draws all of them.
    pub(crate) fn contest(&self, servers: &BTreeSet<NodeId>) -> ElectionContention {
        match self.view.course {
            Some(_) => ElectionContention::None,
            None => ElectionContention::of(servers, self.snapshot),
        }
    }

    /// Returns the messages among these servers that get no label, because of an election. The moves of a
    /// level name held messages, so the course keeps their labels.
    pub(crate) fn yielding(&self, servers: &BTreeSet<NodeId>) -> BTreeSet<MessageId> {
        let all = &self.snapshot.messages;
        if !all.iter().any(election::is_about_votes) {
            return BTreeSet::new();
        }

        let competes = |message: &&MessageView| {
            let is_here = servers.contains(&message.envelope.from) && servers.contains(&message.envelope.to);
            let is_stuck = self.view.course.is_some() && message.whereabouts != Whereabouts::OnTheWire;
            is_here && !is_stuck && (!self.is_dot(message) || self.is_chosen(message))
        };
        let hidden = self.hidden_messages();
        let mut messages: Vec<&MessageView> = all.iter().filter(competes).collect();
        messages.retain(|message| !hidden.contains(&message.id));
        election::yielding(&messages, self.chosen(), self.contest(servers))
    }

    /// True if a message is drawn as a dot, without words.
    pub(crate) fn is_dot(&self, message: &MessageView) -> bool {
        is_routine(message, self.snapshot) && !self.announces_commit(message)
    }

    /// True for a heartbeat from which a follower learns of a commit, in the part that teaches this.
    fn announces_commit(&self, message: &MessageView) -> bool {
        let Message::AppendEntries(request) = &message.envelope.message else {
            return false;
        };

        let is_taught = |knows: &IntroducedVocabulary| knows.has("committed") && !knows.has("partition");
        let learns = |to: &NodeView| to.is_up() && to.commit < request.commit.min(request.previous.index);
        self.view.vocabulary().is_some_and(is_taught)
            && is_routine(message, self.snapshot)
            && self.snapshot.node(message.envelope.to).is_some_and(learns)
    }

    /// Returns what a message carries, in a word.
    pub(crate) fn carried(&self, message: &MessageView) -> String {
        let envelope = &message.envelope;
        match (self.view.vocabulary(), message.whereabouts) {
            (Some(knows), Whereabouts::Held { .. }) => {
                format!("{} stuck", knows.carried(envelope, self.snapshot))
            }
            _ if self.announces_commit(message) => "committed".to_owned(),
            (Some(knows), _) => match &envelope.message {
                // The chapter that teaches the check names the term that the follower compares.
                Message::AppendEntries(request) if knows.has("nextIndex") && !knows.has("up-to-date") => {
                    format!("after t{}", request.previous.term)
                }
                _ => knows.carried(envelope, self.snapshot),
            },
            (None, _) => match &envelope.message {
                Message::AppendEntries(request) if self.is_board() && is_one_bare_entry(&request.entries) => {
                    "1 entry".to_owned()
                }
                other => message::carried(other, |index, entry| match self.snapshot.node(envelope.from) {
                    Some(sender) => content::in_log(&sender.log, index, entry, self.story),
                    None => content::entry(entry, self.story.machine_vtable(), self.story.names()),
                }),
            },
        }
    }
}

fn is_one_bare_entry(entries: &Entries) -> bool {
    entries.len() == 1 && entries.iter().all(|(_, entry)| entry.payload == Payload::Noop)
}
