//! The texts and flags of the page's cluster diagram. They leave out what the activity has not
//! chosen to [show](crate::state::shown).

use std::collections::{BTreeMap, BTreeSet};

use raft_consensus::types::{Entry, LogIndex, NodeId, Term};
use raft_simulator::explain::Wordings;
use raft_simulator::explain::story::{RequestStatus, SentenceTone, StyledSentence, plain_part, styled_part};
use raft_simulator::playground::{
    BarEnd, ClientBar, ClusterView, MessageId, NodeView, RoleView, ServerNames,
};
use serde::Serialize;

use crate::describe::decision::DecisionAnnotations;
use crate::describe::election::{self, CandidateVote};
use crate::describe::faults::{FaultLabel, describe_suspended_checks};
use crate::describe::prediction::{self, Count};
use crate::describe::server::{self, ServerStatus};
use crate::describe::verdict::HiddenFactRemark;
use crate::describe::{request, situation};
use crate::state::frame::FrameInput;
use crate::state::shown::{CopyCounts, Headline};

#[expect(clippy::struct_excessive_bools, reason = "independent facts for the page")]
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PageClusterDiagram {
    headline: StyledSentence,
    /// In the order of their IDs.
    servers: Vec<PageServer>,
    /// The groups of the partition. Without one, all servers are one group.
    islands: Vec<PagePartitionGroup>,
    /// The label of each message of the stage. Empty for a heartbeat and its response.
    labels: Vec<String>,
    /// The messages that get no label, to leave room for the labels of an election.
    yielding: BTreeSet<MessageId>,
    /// The messages that are not drawn, because they would hide the ones that matter.
    hidden: BTreeSet<MessageId>,
    /// For each large group, the only server whose links are drawn.
    focused: Vec<NodeId>,
    /// The votes for the servers that campaign, or for two leaders of one term.
    votes: Vec<CandidateVote>,
    /// The requests of the stage. `None` if the picture has no client.
    client: Option<Vec<PageRequestCard>>,
    faults: Vec<FaultLabel>,
    has_logs: bool,
    has_commits: bool,
    /// False if a guarantee has been violated in this run.
    is_safe: bool,
    /// The checks that a lost disk has suspended, with the reason.
    #[serde(skip_serializing_if = "Option::is_none")]
    suspended_checks: Option<String>,
    /// The server that the user has selected. Following the leader does not count.
    inspected: Option<NodeId>,
    /// The annotations of the decision at which time is stopped, if any.
    deciding: Option<DecisionAnnotations>,
    /// False while the client has nothing to show yet.
    shows_client: bool,
    /// True if an entry without a command shows only its term.
    is_board: bool,
    /// The number of entries before the first column that the user has typed.
    unwritten: u64,
    /// The last index that an author has typed, or 0.
    typed: u64,
    /// True until time first runs or the user first acts.
    is_untouched: bool,
    /// The custom names of the servers, keyed by their default names, such as `S1`.
    names: BTreeMap<String, String>,
}

/// A server.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageServer {
    id: NodeId,
    standing: ServerStatus,
    /// The name of the status.
    words: Wordings<&'static str>,
    /// The status and its names according to the server itself. The page draws these.
    role: PageRole,
    /// A fact about the server's role that the server does not know.
    role_verdict: Option<HiddenFactRemark>,
    /// All facts about the server that it does not know.
    verdicts: Vec<HiddenFactRemark>,
    has_term: bool,
    has_timer: bool,
    /// The commit index. `None` if the server has none, or if it is hidden.
    commit: Option<LogIndex>,
    is_saving: bool,
    /// The server's current wait or decision, e.g. `voted for S1`.
    remark: Wordings,
    tally: Option<PageQuorumTally>,
    /// The values that the server has applied. Empty if they don't matter.
    values: String,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageRole {
    /// True if the server is not simply a voter.
    is_changing: bool,
    standing: ServerStatus,
    words: Wordings<&'static str>,
}

/// The description of the votes that a candidate counts, or of the copies that a leader counts.
#[derive(Default)]
struct VoteOrCopyCount {
    remark: Wordings,
    tally: Option<PageQuorumTally>,
    /// The real number, if it differs from the one that the server knows.
    verdict: Option<HiddenFactRemark>,
}

/// The numbers behind a [`VoteOrCopyCount`].
#[derive(Serialize)]
struct PageQuorumTally {
    /// The number of votes or copies.
    has: usize,
    /// The number of voters.
    of: usize,
    /// The size of a majority. `None` if the picture must not reveal it.
    needs: Option<usize>,
}

#[derive(Serialize)]
struct PagePartitionGroup {
    servers: Vec<NodeId>,
    titles: Wordings,
}

/// The facts about a request that the stage lacks.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct PageRequestCard {
    /// The term of the request's log entry.
    term: Option<Term>,
    is_committed: bool,
    is_lost: bool,
    /// The request's outcome. Empty if its answer already implies it.
    fate: Wordings,
    /// Why the answer is wrong, if it is.
    mistake: Option<String>,
    /// The fate or the mistake, as the page writes it outside the card.
    verdict: Option<HiddenFactRemark>,
}

impl PageClusterDiagram {
    /// Removes the leaders' remarks and tallies, which say how many copies an entry has.
    pub(super) fn hide_copy_counts(&mut self, input: &FrameInput<'_>) {
        let leaders = input.cluster.leaders();
        for server in &mut self.servers {
            if leaders.iter().any(|leader| leader.id == server.id) {
                server.remark = Wordings::default();
                server.tally = None;
            }
        }
    }

    pub(super) fn replace_headline(&mut self, text: String) {
        self.headline = vec![plain_part(text)];
    }

    /// Builds the diagram. `first_column` is the first visible log index.
    pub(super) fn new(input: &FrameInput<'_>, faults: Vec<FaultLabel>) -> Self {
        let cluster = input.cluster;
        let shown = input.view.shown();

        let groups = input.visible_or_drafted_partition_groups();
        let unlabelled_messages = groups
            .iter()
            .flat_map(|group| input.unlabelled_messages_in_election(&group.servers))
            .collect();
        let islands = groups
            .into_iter()
            .map(|group| PagePartitionGroup {
                titles: group.format_title(),
                servers: group.servers.into_iter().collect(),
            })
            .collect();

        // If a term has two leaders, show who elected them instead of the votes for candidates.
        let mut votes = input.votes_for_rival_leaders();
        if votes.is_empty() {
            votes = election::collect_candidate_votes(cluster);
        }

        Self {
            headline: build_headline(input),
            servers: cluster
                .nodes
                .iter()
                .map(|node| PageServer::from_node(node, input))
                .collect(),
            islands,
            labels: label_messages(input),
            yielding: unlabelled_messages,
            hidden: input.hidden_messages(),
            focused: input.focused_servers(),
            votes,
            client: build_request_cards(input),
            faults: if shown.tools { faults } else { Vec::new() },
            has_logs: shown.logs,
            has_commits: shown.commits,
            is_safe: cluster.broken.is_empty(),
            suspended_checks: describe_suspended_checks(cluster, input.story.names()),
            inspected: input.explicitly_selected_server().map(|node| node.id),
            deciding: input.decision_annotations(),
            shows_client: shown.idle_client || !input.view.requests.is_empty(),
            is_board: input.uses_blackboard_notation(),
            unwritten: input.hidden_leading_entry_count(),
            typed: input.last_typed_log_index(),
            is_untouched: input.is_run_untouched(),
            names: map_default_to_custom_names(cluster, input.story.names()),
        }
    }
}

/// Returns a label for each message of the stage, in the same order.
fn label_messages(input: &FrameInput<'_>) -> Vec<String> {
    let mut labels = Vec::new();
    for message in &input.cluster.messages {
        // The stage leaves out the same messages.
        if !input.shows_kind_of(message) {
            continue;
        }

        let label = if input.is_drawn_as_dot(message) {
            String::new()
        } else {
            input.message_label(message)
        };
        labels.push(label);
    }
    labels
}

/// Builds a card for each request of the stage. Returns `None` if the picture has no client.
fn build_request_cards(input: &FrameInput<'_>) -> Option<Vec<PageRequestCard>> {
    let build_card = |bar| PageRequestCard::from_client_bar(bar, input);
    let cards = input.view.requests.iter().map(build_card);
    input.view.shown().client.then(|| cards.collect())
}

/// Maps default names, such as `S1`, to the names on the screen, for all servers where they differ.
fn map_default_to_custom_names(cluster: &ClusterView, names: &ServerNames) -> BTreeMap<String, String> {
    // A server can be in the cluster without having a listed name, and the other way round.
    let cluster_names = cluster
        .nodes
        .iter()
        .map(|node| (node.id.to_string(), names.of(node.id).to_string()));
    let listed_names = names
        .custom_names()
        .map(|(id, name)| (id.to_string(), name.to_owned()));

    cluster_names
        .chain(listed_names)
        .filter(|(default_name, custom_name)| default_name != custom_name)
        .collect()
}

/// Builds the sentence above the diagram. A violation takes precedence.
fn build_headline(input: &FrameInput<'_>) -> StyledSentence {
    if let Some(violation) = input.describe_visible_violation() {
        return vec![styled_part(violation, SentenceTone::Bad)];
    }

    let cluster = input.cluster;
    let shown = input.view.shown();
    let text = match shown.headline {
        Headline::ServerCount => format!("{}.", situation::format_server_count(cluster.nodes.len())),
        Headline::Leaders => situation::describe_who_leads(cluster, input.story.names(), shown.terms),
        Headline::Situation => return input.headline_forms().longest().clone(),
    };
    vec![plain_part(text)]
}

impl PageServer {
    fn from_node(node: &NodeView, input: &FrameInput<'_>) -> Self {
        let card = input.server_card_texts(node);

        // A count of votes or copies takes precedence over any other activity.
        let count = describe_votes_or_copies(node, input).unwrap_or_else(|| VoteOrCopyCount {
            remark: input.describe_server_activity(node),
            ..VoteOrCopyCount::default()
        });
        let mut verdicts = input.hidden_facts_about_server(node);
        if let Some(verdict) = count.verdict {
            verdicts.push(verdict);
        }

        let (status, status_names) = if input.view.shown().observer_facts {
            let status = ServerStatus::from_node(node, input.cluster);
            (status, status.long_and_short_name().into())
        } else {
            (card.status, card.role_names.clone())
        };

        Self {
            id: node.id,
            standing: status,
            words: status_names,
            role: PageRole {
                is_changing: card.has_special_membership,
                standing: card.status,
                words: card.role_names,
            },
            role_verdict: input.hidden_fact_about_role(node),
            verdicts,
            has_term: card.term.is_some(),
            has_timer: card.timer_permille.is_some(),
            commit: input.visible_commit_index(node),
            is_saving: server::is_waiting_for_slow_write(node, input.cluster),
            remark: count.remark,
            tally: count.tally,
            values: format_values_if_relevant(node, input),
        }
    }
}

/// Returns the values that a server has applied, e.g. `x=1 y=2`, or an empty string if the picture
/// leaves them out.
fn format_values_if_relevant(node: &NodeView, input: &FrameInput<'_>) -> String {
    let view = input.view;

    // A prepared cluster has a title, and shows the values. In a new one, the logs say enough until
    // the user sends a read.
    let is_scene = view.title.is_some();
    let has_workload = input.cluster.settings.load.is_some();
    let is_read = |request: &ClientBar| request.way.is_some();
    let has_user_read = !has_workload && view.requests.iter().any(is_read);

    if view.shown().values && (has_user_read || is_scene) {
        input.format_applied_values(node)
    } else {
        String::new()
    }
}

/// Describes the votes that a candidate has, or the copies that a leader is waiting for. Returns
/// `None` if the server has no count to show.
fn describe_votes_or_copies(node: &NodeView, input: &FrameInput<'_>) -> Option<VoteOrCopyCount> {
    if !node.is_up() {
        return None;
    }

    match &node.role {
        RoleView::Candidate { granted, .. } | RoleView::PreCandidate { granted, .. } => {
            describe_candidate_votes(node, granted.len(), input)
        }
        RoleView::Leader { .. } => describe_leader_copies(node, input),
        RoleView::Follower { .. } => None,
    }
}

/// Describes the votes of a candidate or pre-candidate, e.g. `2 votes: S1 S3, needs 3`. Returns
/// `None` without tallies: the votes are then described as an activity.
fn describe_candidate_votes(
    node: &NodeView,
    vote_count: usize,
    input: &FrameInput<'_>,
) -> Option<VoteOrCopyCount> {
    let cluster = input.cluster;
    if !input.view.shown().tallies {
        return None;
    }

    // Among many candidates, those with another server's vote must stand out. The rest get no text.
    if vote_count <= 1 && election::has_many_candidates(cluster) {
        return Some(VoteOrCopyCount::default());
    }

    // A candidate's vote for itself counts only once it is on disk.
    if vote_count == 0 && matches!(node.role, RoleView::Candidate { .. }) {
        return Some(VoteOrCopyCount {
            remark: Wordings::from(["saves its own vote".to_owned(), "saving…".to_owned()]),
            ..VoteOrCopyCount::default()
        });
    }

    let tally = election::VoteTally::for_candidate(node, cluster)?;
    let votes = tally.count.format_with_noun("vote", "votes");
    let phrases = match tally.format_voter_names(input.story.names()) {
        Some(voter_names) => [format!("{votes}: {voter_names}"), format!("✓ {voter_names}")],
        None => [votes.clone(), votes],
    };
    Some(VoteOrCopyCount::new(tally.count, phrases, None, input))
}

/// Describes the copies of the entry that a leader is trying to commit, e.g.
/// `knows of 2 copies of x=1, needs 3`. Returns `None` if there is no such entry to show.
fn describe_leader_copies(leader: &NodeView, input: &FrameInput<'_>) -> Option<VoteOrCopyCount> {
    if !should_show_copies(leader, input) {
        return None;
    }

    let cluster = input.cluster;
    let counted = prediction::counted(leader, cluster)?;
    let is_entry_hidden = counted.index.number() <= input.hidden_leading_entry_count();
    if is_entry_hidden {
        return None;
    }
    let entry = leader.log.entry(counted.index)?;
    let known_copies = counted.known;

    // A beginner counts the copies in the picture, so don't show a different number.
    let is_simple = input.view.shown().copy_counts == CopyCounts::OfWaitingWrite;
    if is_simple && count_logs_with_same_payload(entry, cluster) != known_copies.has() {
        return None;
    }

    let entry_name = if is_simple {
        input.format_entry(leader, counted.index, entry)
    } else {
        counted.format_entry_name(leader, entry, input.story)
    };
    let short_phrase = format_known_copies(known_copies, is_simple);
    let long_phrase = if known_copies.is_joint() {
        format!("{entry_name}: {short_phrase}")
    } else {
        format!("{short_phrase} of {entry_name}")
    };

    // Counting copies doesn't commit an entry from an earlier term (§5.4.2).
    let caveat = counted
        .is_of_earlier_term
        .then(|| format!("but of term {}", entry.term));
    let mut description = VoteOrCopyCount::new(known_copies, [long_phrase, short_phrase], caveat, input);

    let real_copies = prediction::count_copies_on_disk(leader, counted.index, cluster);
    if input.may_reveal_hidden_facts() && real_copies != known_copies {
        let real_phrase = real_copies.format_with_noun("copy", "copies");
        description.verdict = Some(HiddenFactRemark::for_copies_on_disk(&entry_name, &real_phrase));
    }
    Some(description)
}

/// True if the picture may show how many copies this leader has counted.
fn should_show_copies(leader: &NodeView, input: &FrameInput<'_>) -> bool {
    let view = input.view;

    // If a term has two leaders, their voters matter more than their copies.
    let has_rival_leaders = !input.votes_for_rival_leaders().is_empty();
    if has_rival_leaders || input.decision_annotations().is_some() {
        return false;
    }

    let waits_at_leader =
        |bar: &ClientBar| bar.end == BarEnd::Waiting && request::last_receiver(bar) == Some(leader.id);
    match view.shown().copy_counts {
        CopyCounts::None => false,
        CopyCounts::OfWaitingWrite => view.requests.iter().any(waits_at_leader),
        CopyCounts::Known => true,
    }
}

/// Counts the servers that have `entry`'s payload anywhere in their log.
fn count_logs_with_same_payload(entry: &Entry, cluster: &ClusterView) -> usize {
    cluster
        .nodes
        .iter()
        .filter(|node| node.log.iter().any(|(_, other)| other.payload == entry.payload))
        .count()
}

/// Returns e.g. `knows of 2 copies`, or simply `2 copies`.
fn format_known_copies(copies: Count, is_simple: bool) -> String {
    match copies.has() {
        // "0 copies" would contradict the entry in the leader's log.
        0 if is_simple => "no saved copy".to_owned(),
        0 => "no copy is confirmed yet".to_owned(),
        _ if is_simple => copies.format_with_noun("copy", "copies"),
        // More disks can have the entry than the leader has heard of.
        _ => format!("knows of {}", copies.format_with_noun("copy", "copies")),
    }
}

impl VoteOrCopyCount {
    /// Builds the remark and the tally from a long and a short phrase for `count`. The remark is
    /// e.g. `2 votes: S1 S3, needs 3`, `✓ S1 S3, needs 3`, `✓ S1 S3` and `2/5`.
    ///
    /// A `caveat`, such as `but of term 2`, takes the place of `needs 3`.
    fn new(count: Count, [long, short]: [String; 2], caveat: Option<String>, input: &FrameInput<'_>) -> Self {
        let shown = input.view.shown();
        let suffix = if !shown.majority_of_servers {
            String::new()
        } else if let Some(caveat) = caveat {
            format!(", {caveat}")
        } else if count.is_joint() {
            String::new()
        } else {
            format!(", {}", count.format_needed_majority())
        };

        let mut remark = Wordings::from([format!("{long}{suffix}"), format!("{short}{suffix}"), short]);
        if shown.tallies {
            remark.push(count.format_compact());
        }

        let tally = if count.is_joint() || !shown.tallies {
            None
        } else {
            Some(PageQuorumTally {
                has: count.has(),
                of: count.voters(),
                needs: shown.majority_of_servers.then(|| count.needs()),
            })
        };
        Self {
            remark,
            tally,
            verdict: None,
        }
    }
}

impl PageRequestCard {
    fn from_client_bar(bar: &ClientBar, input: &FrameInput<'_>) -> Self {
        let entry = input
            .find_tracked_write(bar)
            .and_then(|write| write.entry.as_ref());
        let status = input.visible_write_status(bar);
        Self {
            term: entry.map(|entry| entry.position.term),
            is_committed: status == Some(RequestStatus::Committed),
            is_lost: matches!(status, Some(RequestStatus::Doomed | RequestStatus::Lost)),
            fate: describe_request_fate(bar, status),
            mistake: input.wrong_answer_reason(bar).map(str::to_owned),
            verdict: input.hidden_fact_about_request(bar),
        }
    }
}

/// Describes what became of a request, e.g. `lost, no answer` and `lost`. The list is empty if that
/// adds nothing to what the client knows.
fn describe_request_fate(bar: &ClientBar, status: Option<RequestStatus>) -> Wordings {
    let Some(status) = status else {
        return Wordings::default();
    };

    let word = status.styled_label().text;
    match (&bar.end, status) {
        (BarEnd::Answered { .. }, RequestStatus::Doomed | RequestStatus::Lost) => {
            Wordings::from([format!("{}, but {word}", request::describe_outcome(bar)), word])
        }
        // `committed` alone would look like an answer.
        (BarEnd::Waiting | BarEnd::Unknown(_), RequestStatus::Committed) => {
            Wordings::from([format!("{word}, no answer"), "no answer".to_owned()])
        }
        (BarEnd::Waiting | BarEnd::Unknown(_), RequestStatus::Doomed | RequestStatus::Lost)
        | (BarEnd::Unknown(_), RequestStatus::Pending) => {
            Wordings::from([format!("{word}, no answer"), word])
        }
        (BarEnd::Refused(_), RequestStatus::Doomed | RequestStatus::Lost) => Wordings::from([word]),
        _ => Wordings::default(),
    }
}
