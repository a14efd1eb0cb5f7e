//! The server tab: the state of a server, and answers to typical questions about it.

mod outlook;

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId};
use raft_simulator::explain::phrases::Percentage;
use raft_simulator::explain::{ClusterOutlook, FaultKind, is_slower_than_usual};
use raft_simulator::playground::{
    ClusterView, Condition, LinkSettings, NodeView, Place, RoleView, ServerNames, TimerView, Unknown,
};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use self::outlook::{answer_commit_status_question, answer_election_question};
use super::super::text::{Pen, fit, wrap};
use crate::describe::prediction::{self, ReadOutlook, Round};
use crate::draw::label::NameColumnWidths;
use crate::draw::text::fill;
use crate::draw::theme::Theme;
use crate::state::frame::FrameInput;

/// Width of the column with the questions, if no name is wider than [`SHORT_NAME_WIDTH`].
const QUESTION_WIDTH: u16 = 31;
/// Width of a server's name that fits into [`QUESTION_WIDTH`]. A longer name widens the column.
const SHORT_NAME_WIDTH: u16 = 3;
/// Width from which an answer is in the row of its question.
const SIDE_BY_SIDE_MIN_WIDTH: u16 = 76;
/// Maximum width of the state machine's contents, in the answer about reads.
const MAX_CONTENTS_WIDTH: u16 = 24;
/// The same limit for a custom state machine. No other pane shows more of its contents.
const MAX_CUSTOM_CONTENTS_WIDTH: u16 = 600;
/// The gap between two facts.
const FACT_GAP: &str = "   ";

/// A question and its answer.
pub(crate) type QuestionAndAnswer = (String, String);

/// Draws the facts about a server and as many answers as fit. Returns the number of answers that
/// are left out.
pub fn draw(
    node: &NodeView,
    input: &FrameInput<'_>,
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) -> usize {
    let facts = list_server_facts(node, input.story.names(), !input.view.shown().commits);
    let fact_lines = fill(&facts, FACT_GAP, inner.width.saturating_sub(2));
    let answers = answer_server_questions(node, input, "PgDn shows the answer");

    if inner.width < SIDE_BY_SIDE_MIN_WIDTH {
        return draw_answers_below_questions(&fact_lines, &answers, theme, inner, buffer);
    }

    // Some questions contain a server's name.
    let name_width = NameColumnWidths::measure(input, u16::MAX).name;
    let question_width = QUESTION_WIDTH + name_width.saturating_sub(SHORT_NAME_WIDTH);
    draw_answers_beside_questions(&fact_lines, &answers, question_width, theme, inner, buffer)
}

/// Draws the tab in a wide pane. Returns the number of answers that are left out.
fn draw_answers_beside_questions(
    fact_lines: &[String],
    answers: &[QuestionAndAnswer],
    question_width: u16,
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) -> usize {
    // The facts and each answer get one row. Long texts may wrap only into the remaining rows.
    let mut spare_rows = usize::from(inner.height).saturating_sub(1 + answers.len());
    let mut row = 0;
    for line in fit_lines_into_spare_rows(fact_lines, FACT_GAP, &mut spare_rows) {
        Pen::new(buffer, inner, row)
            .skip(1)
            .prose(&line, theme.strong, theme);
        row += 1;
    }

    let answer_width = inner.width.saturating_sub(question_width + 2);
    let mut omitted_answers = answers.len();
    for (question, answer) in answers {
        if row >= inner.height {
            break;
        }
        Pen::new(buffer, inner, row).skip(1).write(question, theme.accent);

        let answer_lines = wrap(answer, answer_width);
        for line in fit_lines_into_spare_rows(&answer_lines, " ", &mut spare_rows) {
            let mut pen = Pen::new(buffer, inner, row);
            pen.skip(question_width + 1).prose(&line, theme.base, theme);
            row += 1;
        }
        omitted_answers -= 1;
    }
    omitted_answers
}

/// Draws the tab in a narrow pane. Returns the number of answers that are left out.
fn draw_answers_below_questions(
    fact_lines: &[String],
    answers: &[QuestionAndAnswer],
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) -> usize {
    let mut lines: Vec<_> = fact_lines
        .iter()
        .map(|line| (line.clone(), theme.faint))
        .collect();
    let mut omitted_answers = answers.len();
    for (question, answer) in answers {
        let answer_lines = wrap(answer, inner.width.saturating_sub(2));
        let needed_rows = 1 + answer_lines.len();
        if lines.len() + needed_rows > usize::from(inner.height) {
            break;
        }

        lines.push((question.clone(), theme.accent));
        lines.extend(answer_lines.into_iter().map(|line| (line, theme.base)));
        omitted_answers -= 1;
    }

    for (row, (line, style)) in (0..).zip(&lines) {
        Pen::new(buffer, inner, row).skip(1).prose(line, *style, theme);
    }
    omitted_answers
}

/// Distributes `lines` over one row and up to `spare_rows` extra rows, and subtracts the extra rows
/// that it uses. The last row contains all remaining lines, joined with `separator`.
fn fit_lines_into_spare_rows(lines: &[String], separator: &str, spare_rows: &mut usize) -> Vec<String> {
    let extra_rows = lines.len().saturating_sub(1).min(*spare_rows);
    *spare_rows -= extra_rows;

    let (separate_lines, remaining_lines) = lines.split_at(extra_rows);
    let mut rows = separate_lines.to_vec();
    rows.push(remaining_lines.join(separator));
    rows
}

/// Returns questions about a server with their answers, the most important first.
///
/// While a note asks for a prediction, the answers that would give it away are hidden.
/// `reveal_hint` tells the user how to see the note's answer, e.g. `PgDn shows the answer`.
pub(crate) fn answer_server_questions(
    node: &NodeView,
    input: &FrameInput<'_>,
    reveal_hint: &str,
) -> Vec<QuestionAndAnswer> {
    let outlook = input.outlook();
    if input.cluster.is_observed {
        return answer_for_observed_server(node, &outlook, input.story.names());
    }

    let unknown_fields = node.unknown.names();
    if !unknown_fields.is_empty() && !node.has_unreadable_disk() {
        let answer = format!("{}: the log does not contain it", unknown_fields.join(", "));
        return vec![("What is unknown?".to_owned(), answer)];
    }

    answer_for_simulated_server(node, input, &outlook, reveal_hint)
}

/// Returns the few answers that need neither the messages, nor the timers, nor the state machine.
fn answer_for_observed_server(
    node: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> Vec<QuestionAndAnswer> {
    let mut answers = Vec::new();
    if let Some(reason) = &node.unreachable {
        let question = format!("Can {} be reached?", node.id);
        answers.push((question, format!("no: {reason}. This is its last known state")));
    }
    answers.push(answer_commit_status_question(node, outlook, names));
    answers
}

/// Returns all answers about a server whose state is fully known, the most important first.
fn answer_for_simulated_server(
    node: &NodeView,
    input: &FrameInput<'_>,
    outlook: &ClusterOutlook<'_>,
    reveal_hint: &str,
) -> Vec<QuestionAndAnswer> {
    let cluster = input.cluster;
    let names = input.story.names();

    let mut commit_status = answer_commit_status_question(node, outlook, names);
    let mut election = answer_election_question(node, outlook, names);

    // Hide the answers that would give away the prediction that the note asks for.
    if !input.view.shown().conclusions {
        let hint = if input.view.offers_to_play_note() {
            reveal_hint
        } else {
            "Then run the cluster"
        };
        let placeholder = format!("make your prediction first. {hint}");
        if let Some((_, answer)) = &mut election {
            answer.clone_from(&placeholder);
        }
        // The usual question would itself reveal whether everything is committed.
        commit_status = ("What is committed?".to_owned(), placeholder);
    }

    // The addresses move up while the servers gossip.
    let addresses = describe_known_addresses(node, cluster, names);
    let (early_addresses, late_addresses) = if cluster.settings.gossip {
        (addresses, None)
    } else {
        (None, addresses)
    };

    // The election moves down while clients have sessions.
    let sessions = describe_open_sessions(node);
    let (early_election, late_election) = if sessions.is_some() {
        (None, election)
    } else {
        (election, None)
    };

    let failure = node.failure.clone();
    let answers = [
        failure.map(|reason| ("Why is it down?".to_owned(), reason)),
        (!node.has_unreadable_disk()).then_some(commit_status),
        early_addresses,
        sessions,
        early_election,
        Some(describe_read_results(node, input)),
        late_election,
        Some(describe_link_health(node, outlook, names)),
        Some(describe_upcoming_events(node, cluster)),
        late_addresses,
    ];
    answers.into_iter().flatten().collect()
}

/// Lists the state of a server, e.g. `term 3`, `voted for S1` and `last entry 5`. `hides_commits`
/// leaves out what is committed and applied, because that can be the answer to a note's question.
fn list_server_facts(node: &NodeView, names: &ServerNames, hides_commits: bool) -> Vec<String> {
    if node.has_unreadable_disk() {
        return vec!["no term, vote or entry can be read from its disk".to_owned()];
    }

    let last_index = node.log.last_index();
    let term = format!("term {}", node.term);
    let vote = match node.vote {
        Some(candidate) => format!("voted for {}", names.of(candidate)),
        None => "no vote yet".to_owned(),
    };
    let last_entry = format!("last entry {last_index}");
    let commit = format!("committed up to {}", node.commit);

    // A server that comes from an incomplete log has only these four facts.
    let unknown = node.unknown;
    if unknown != Unknown::default() {
        return vec![
            fact_or_unknown(term, "term", unknown.term),
            fact_or_unknown(vote, "vote", unknown.vote),
            fact_or_unknown(last_entry, "last entry", unknown.log),
            fact_or_unknown(commit, "commit index", unknown.commit),
        ];
    }

    let mut facts = vec![term, vote, last_entry];
    if let Some(snapshot) = node.snapshot {
        facts.push(format!("snapshot up to {}", snapshot.last.index));
    }
    if node.condition != Condition::Down && !hides_commits {
        facts.push(commit);
        facts.push(format!("applied up to {}", node.applied));
    }

    if last_index == LogIndex::GENESIS {
        facts.push("disk: no entry yet".to_owned());
    } else {
        facts.push(format!("disk: synced up to {}", node.durable));
    }
    let unsynced_entries = last_index.since(node.durable);
    match unsynced_entries {
        0 => {}
        1 => facts.push(format!("a power failure would lose entry {last_index}")),
        _ => facts.push(format!(
            "a power failure would lose entries {}–{last_index}",
            node.durable.next()
        )),
    }
    facts
}

/// Returns `fact`, or e.g. `vote unknown` if the field's value is unknown.
fn fact_or_unknown(fact: String, field_name: &str, is_unknown: bool) -> String {
    if is_unknown {
        format!("{field_name} unknown")
    } else {
        fact
    }
}

/// Returns e.g. `1.2 ms` below 10 ms, `250 ms` below 10 s, and otherwise `12 s`. Rounds down.
pub(super) fn format_duration(duration: Duration) -> String {
    let micros = duration.as_micros();
    match micros {
        0..10_000 => format!("{}.{} ms", micros / 1000, micros / 100 % 10),
        10_000..10_000_000 => format!("{} ms", micros / 1000),
        10_000_000.. => format!("{} s", micros / 1_000_000),
    }
}

/// Answers what a read would return, e.g. `its own state is x=1. Other reads go to S3`.
fn describe_read_results(node: &NodeView, input: &FrameInput<'_>) -> QuestionAndAnswer {
    let question = "What would a read return?".to_owned();
    match node.condition {
        Condition::Up => {}
        Condition::Frozen => return (question, "nothing while the server is frozen".to_owned()),
        Condition::Down => return (question, "nothing: the server is down".to_owned()),
    }

    let pairs: Vec<String> = node
        .contents
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let contents = if pairs.is_empty() {
        "empty".to_owned()
    } else {
        pairs.join(" ")
    };
    let max_width = if input.story.machine_vtable().is_custom_machine() {
        MAX_CUSTOM_CONTENTS_WIDTH
    } else {
        MAX_CONTENTS_WIDTH
    };
    let contents = fit(&contents, max_width);

    let linearizable_reads = describe_linearizable_reads(node, input.cluster, input.story.names());
    (
        question,
        format!("its own state is {contents}. {linearizable_reads}"),
    )
}

/// Describes how the server would answer linearizable reads, e.g. `ReadIndex first asks S2 S3.
/// Leases are off. A read through the log becomes entry 5`.
fn describe_linearizable_reads(node: &NodeView, cluster: &ClusterView, names: &ServerNames) -> String {
    match prediction::reads(node, cluster) {
        ReadOutlook::Elsewhere { leader, is_passed_on } => match leader.map(|id| names.of(id)) {
            Some(leader) if is_passed_on => format!("Other reads go to {leader}"),
            Some(leader) => format!("It refuses other reads, and names {leader} as the leader"),
            None => "It refuses other reads, because it knows of no leader".to_owned(),
        },
        ReadOutlook::Here {
            is_new: is_new_leader,
            round: heartbeat_round,
            lease: lease_time_left,
            entry: read_entry,
        } => {
            let lease = describe_lease(lease_time_left, cluster);
            let log_read = format!("A read through the log becomes entry {read_entry}");

            // A new leader doesn't know which entries are committed until it commits one itself.
            if is_new_leader {
                return format!(
                    "ReadIndex waits until an entry of term {} is committed. {lease}. {log_read}",
                    node.term
                );
            }

            let mut asked_peers = match heartbeat_round {
                Round::Unasked => BTreeSet::new(),
                Round::Confirmed(voters) => voters,
                Round::Unconfirmed(count) => {
                    return format!(
                        "ReadIndex and the log give no answer: {} voters would confirm it, and it {}. {lease}",
                        count.format_out_of_total(),
                        count.format_needed_majority()
                    );
                }
            };
            asked_peers.remove(&node.id);

            if asked_peers.is_empty() {
                format!("ReadIndex needs no other voter. {lease}. {log_read}")
            } else {
                let peer_names = names.format_list(&asked_peers);
                format!("ReadIndex first asks {peer_names}. {lease}. {log_read}")
            }
        }
    }
}

/// Describes a leader's lease, e.g. `With its lease, it answers at once for another 80 ms`.
fn describe_lease(time_left: Option<Duration>, cluster: &ClusterView) -> String {
    match time_left {
        Some(duration) => format!(
            "With its lease, it answers at once for another {}",
            format_duration(duration)
        ),
        None if cluster.settings.protections.lease => {
            "It has no lease now, and uses ReadIndex instead".to_owned()
        }
        None => "Leases are off".to_owned(),
    }
}

/// Lists the client sessions, e.g. `session 4 stores the answer to command 2, and expires in 30 s`.
/// Returns `None` if there are none.
fn describe_open_sessions(node: &NodeView) -> Option<QuestionAndAnswer> {
    let now = node.sessions.time();
    let mut descriptions = Vec::new();
    for (id, session) in node.sessions.iter() {
        let serials: Vec<String> = session
            .answers
            .keys()
            .map(|serial| serial.number().to_string())
            .collect();
        let stored_answers = if serials.is_empty() {
            "has no stored answer".to_owned()
        } else {
            format!("stores the answer to command {}", serials.join(", "))
        };

        let idle_time = now.since(session.used);
        let time_left = format_duration(session.timeout.saturating_sub(idle_time));
        descriptions.push(format!(
            "session {} {stored_answers}, and expires in {time_left}",
            id.number()
        ));
    }

    if descriptions.is_empty() {
        return None;
    }
    Some(("Which sessions are open?".to_owned(), descriptions.join(" · ")))
}

/// Lists the address that a server knows for each peer, with its version and age, or e.g. `none for
/// S3`. Returns `None` if gossip is off and all addresses are correct.
fn describe_known_addresses(
    node: &NodeView,
    cluster: &ClusterView,
    names: &ServerNames,
) -> Option<QuestionAndAnswer> {
    let has_routing_table = node.routes.id() == node.id;
    if !has_routing_table {
        return None;
    }

    let peers = || cluster.nodes.iter().filter(|peer| peer.id != node.id);
    let knows_correct_address =
        |peer: &NodeView| node.routes.address_of(peer.id) == Some(&peer.routes.own().address);
    if !cluster.settings.gossip && peers().all(knows_correct_address) {
        return None;
    }

    let local_time = node.clock.at(cluster.now);
    let mut descriptions = Vec::new();
    for peer in peers() {
        let name = names.of(peer.id);
        let Some(known_route) = node.routes.known().get(&peer.id) else {
            descriptions.push(format!("none for {name}"));
            continue;
        };

        let address = &known_route.route.address;
        let version = known_route.route.version;
        let age_in_tenths = known_route.age_at(local_time).as_millis() / 100;
        descriptions.push(format!(
            "{name} at {address} (version {version}, {}.{} s old)",
            age_in_tenths / 10,
            age_in_tenths % 10
        ));
    }
    Some((
        "Which addresses does it know?".to_owned(),
        descriptions.join(", "),
    ))
}

/// Answers whether a server's links work, e.g. `cut off from S4 S5`.
fn describe_link_health(
    node: &NodeView,
    outlook: &ClusterOutlook<'_>,
    names: &ServerNames,
) -> QuestionAndAnswer {
    let question = "Are its links working?".to_owned();
    match node.condition {
        Condition::Up => {}
        Condition::Frozen => return (question, "no: it is frozen".to_owned()),
        Condition::Down => return (question, "no: it is down".to_owned()),
    }

    // A peer that is down or frozen doesn't count, because the link itself works.
    let is_blocked = |from, to| {
        let mut faults = outlook.faults().blocking_faults(from, to);
        faults.any(|fault| !matches!(fault.kind, FaultKind::Down(_) | FaultKind::Frozen(_)))
    };
    let cluster = outlook.cluster;
    let peers: Vec<NodeId> = cluster
        .nodes
        .iter()
        .map(|peer| peer.id)
        .filter(|&id| id != node.id)
        .collect();
    let blocked_senders: Vec<NodeId> = peers
        .iter()
        .copied()
        .filter(|&peer| is_blocked(peer, node.id))
        .collect();
    let blocked_receivers: Vec<NodeId> = peers
        .iter()
        .copied()
        .filter(|&peer| is_blocked(node.id, peer))
        .collect();

    let answer = if blocked_senders.is_empty() && blocked_receivers.is_empty() {
        describe_link_loss_or_delay(node.id, &peers, cluster).to_owned()
    } else {
        describe_blocked_links(&blocked_senders, &blocked_receivers, names)
    };
    (question, answer)
}

/// Says whether any link between `server` and its peers loses or delays messages.
fn describe_link_loss_or_delay(server: NodeId, peers: &[NodeId], cluster: &ClusterView) -> &'static str {
    let links: Vec<LinkSettings> = peers
        .iter()
        .flat_map(|&peer| [cluster.link(server, peer), cluster.link(peer, server)])
        .collect();
    let default_latency = LinkSettings::default().latency;

    if links.iter().any(|link| link.loss_ppm > 0) {
        "yes, but messages can be lost"
    } else if links
        .iter()
        .any(|link| is_slower_than_usual(link.latency, default_latency))
    {
        "yes, but messages are slow"
    } else {
        "yes, all of them"
    }
}

/// Returns e.g. `does not receive from S2, does not reach S3`, or `cut off from S2` if the same
/// peers are blocked in both directions.
fn describe_blocked_links(
    blocked_senders: &[NodeId],
    blocked_receivers: &[NodeId],
    names: &ServerNames,
) -> String {
    if blocked_senders == blocked_receivers {
        return format!("cut off from {}", names.format_list(blocked_senders));
    }

    let mut clauses = Vec::new();
    if !blocked_senders.is_empty() {
        clauses.push(format!(
            "does not receive from {}",
            names.format_list(blocked_senders)
        ));
    }
    if !blocked_receivers.is_empty() {
        clauses.push(format!("does not reach {}", names.format_list(blocked_receivers)));
    }
    clauses.join(", ")
}

/// Answers what a server does next, e.g. `sends heartbeats in 40 ms, its disk is busy for 1.2 ms`.
fn describe_upcoming_events(node: &NodeView, cluster: &ClusterView) -> QuestionAndAnswer {
    let mut clauses = Vec::new();
    let drift = Percentage(node.clock.drift_ppm.unsigned_abs());
    match node.clock.drift_ppm {
        0 => {}
        1.. => clauses.push(format!("its clock is {drift} fast")),
        ..0 => clauses.push(format!("its clock is {drift} slow")),
    }

    if let Some(timer) = node.timer {
        clauses.push(describe_timer(timer, node, cluster));
    }

    let last_write_end = node.writes.iter().map(|&(_, end_time)| end_time).max();
    if let Some(end_time) = last_write_end {
        let time_left = format_duration(end_time.since(cluster.now));
        clauses.push(format!("its disk is busy for {time_left}"));
    }

    if let Some((snapshot_index, Some(end_time))) = node.taking {
        let time_left = format_duration(end_time.since(cluster.now));
        clauses.push(format!(
            "completes its snapshot up to {snapshot_index} in {time_left}"
        ));
    }

    let answer = if clauses.is_empty() {
        "nothing".to_owned()
    } else {
        clauses.join(", ")
    };
    ("What happens next?".to_owned(), answer)
}

/// Describes what a server does when its timer expires, e.g. `sends heartbeats in 40 ms`.
fn describe_timer(timer: TimerView, node: &NodeView, cluster: &ClusterView) -> String {
    let time_left = format_duration(timer.deadline.since(cluster.now));
    let timeout = format_duration(timer.duration);
    match node.role {
        RoleView::Leader { .. } => format!("sends heartbeats in {time_left}"),
        RoleView::PreCandidate { .. } => format!(
            "asks for pre-votes again in {time_left} (timeout {timeout}), unless it gets enough or gives up"
        ),
        RoleView::Candidate { .. } => {
            format!("starts the next election in {time_left} (timeout {timeout}), unless it wins or gives up")
        }
        RoleView::Follower { .. } if cluster.place_in(node.id, node) != Place::Voter => {
            "it is not a voter, so it starts no election".to_owned()
        }
        RoleView::Follower { .. } => format!(
            "starts an election in {time_left} (timeout {timeout}), unless it hears a leader or grants a vote"
        ),
    }
}
