//! The server tab: the state of a server, and answers to typical questions about it.

mod outlook;

use std::time::Duration;

use raft_consensus::types::{LogIndex, NodeId};
use raft_play_files::lesson::Step;
use raft_simulator::__private::ServerNames;
use raft_simulator::__private::explain::{ClusterOutlook, FaultKind, is_delayed, list_of};
use raft_simulator::playground::{ClusterView, Condition, LinkSettings, NodeView, Place, RoleView, Unknown};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use self::outlook::{can_win, why_not_committed};
use super::super::text::{Pen, fit, wrap};
use crate::describe::prediction::{self, ReadOutlook, Round};
use crate::draw::label::NameColumnWidths;
use crate::draw::text::fill;
use crate::draw::theme::Theme;
use crate::state::view::PaneInput;

/// Width of the questions.
const QUESTION: u16 = 31;
/// Width of a name for which the questions have room.
const SHORT_NAME: u16 = 3;
/// Width from which an answer is in the row of its question.
const BESIDE_FROM: u16 = 76;
/// Maximum width of the answer to local reads, which is the state of the state machine.
const LOCAL: u16 = 24;
/// The same for a user's state machine. No other place shows more of it.
const LOCAL_OWN: u16 = 600;
/// The gap between two facts.
const GAP: &str = "   ";

/// Draws the facts about a server and as many answers as fit. Uses additional rows for long
/// answers. Returns the number of answers that are left out.
pub fn draw(
    node: &NodeView,
    input: &PaneInput<'_>,
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) -> usize {
    let facts = fill(
        &facts(node, input.story.names(), input.view.notes.hide_answer()),
        GAP,
        inner.width.saturating_sub(2),
    );
    let answers = answers(node, input, "PgDn shows the answer");
    if inner.width < BESIDE_FROM {
        return draw_narrow(&facts, &answers, theme, inner, buffer);
    }
    let questions = QUESTION
        + NameColumnWidths::of(input, u16::MAX)
            .name
            .saturating_sub(SHORT_NAME);
    let room = inner.width.saturating_sub(questions + 2);
    let answers: Vec<(String, Vec<String>)> = answers
        .into_iter()
        .map(|(question, answer)| (question, wrap(&answer, room)))
        .collect();
    let rows = usize::from(inner.height);
    // Only rows that no other answer needs are used for long answers.
    let mut spare = rows.saturating_sub(1 + answers.len());
    let mut row = 0;
    for line in in_rows(&facts, GAP, &mut spare) {
        let style = theme.strong;
        Pen::new(buffer, inner, row).skip(1).prose(&line, style, theme);
        row += 1;
    }
    let mut told = 0;
    for (question, answer) in &answers {
        if row >= inner.height {
            break;
        }
        Pen::new(buffer, inner, row).skip(1).write(question, theme.accent);
        for line in in_rows(answer, " ", &mut spare) {
            let mut pen = Pen::new(buffer, inner, row);
            pen.skip(questions + 1).prose(&line, theme.base, theme);
            row += 1;
        }
        told += 1;
    }
    answers.len() - told
}

/// Like [`draw`], with each answer below its question.
fn draw_narrow(
    facts: &[String],
    answers: &[QuestionAndAnswer],
    theme: &Theme,
    inner: Rect,
    buffer: &mut Buffer,
) -> usize {
    let mut lines: Vec<_> = facts.iter().map(|line| (line.clone(), theme.faint)).collect();
    let mut left_out = answers.len();
    for (question, answer) in answers {
        let answer = wrap(answer, inner.width.saturating_sub(2));
        if lines.len() + 1 + answer.len() > usize::from(inner.height) {
            break;
        }
        lines.push((question.clone(), theme.accent));
        lines.extend(answer.into_iter().map(|line| (line, theme.base)));
        left_out -= 1;
    }
    for (row, (line, style)) in (0..).zip(&lines) {
        Pen::new(buffer, inner, row).skip(1).prose(line, *style, theme);
    }
    left_out
}

/// Distributes the lines over one row and up to `spare` additional rows. The last row contains all
/// remaining lines.
fn in_rows(lines: &[String], gap: &str, spare: &mut usize) -> Vec<String> {
    let more = lines.len().saturating_sub(1).min(*spare);
    *spare -= more;
    let mut rows = lines[..more].to_vec();
    rows.push(lines[more..].join(gap));
    rows
}

/// Returns questions about a server, with their answers. While the notes ask for a prediction, the
/// answers that would give it away are left out. `reveal` says how the user sees the note's answer.
pub(crate) fn answers(node: &NodeView, input: &PaneInput<'_>, reveal: &str) -> Vec<QuestionAndAnswer> {
    let cluster = input.snapshot;
    let (notes, outlook) = (&input.view.notes, input.outlook());
    let names = input.story.names();

    if cluster.is_observed {
        // The other answers need the messages, the timers and the state machine.
        let reached = node.unreachable.as_ref().map(|reason| {
            let answer = format!("no: {reason}. This is its last known state");
            (format!("Can {} be reached?", node.id), answer)
        });
        return reached
            .into_iter()
            .chain([why_not_committed(node, &outlook, names)])
            .collect();
    }
    let predicted = |(question, answer)| {
        if notes.ask() {
            let hidden = notes.steps.get(notes.current).is_some_and(Step::asks);
            let how = if hidden { reveal } else { "Then run the cluster" };
            return (question, format!("predict first: the note asks. {how}"));
        }
        (question, answer)
    };
    let unknown = node.unknown.names();
    if !unknown.is_empty() {
        let answer = format!("{}: the log does not contain it", unknown.join(", "));
        return vec![("What is unknown?".to_owned(), answer)];
    }
    // While the servers gossip, the question about addresses is more important.
    let routes = where_others_are(node, cluster, names);
    let (routes, later_routes) = if cluster.settings.gossip {
        (routes, None)
    } else {
        (None, routes)
    };
    // While clients have sessions, the question about sessions is more important than the one about
    // elections.
    let sessions = which_sessions(node);
    let (can_win, later_can_win) = if sessions.is_some() {
        (None, can_win(node, &outlook, names))
    } else {
        (can_win(node, &outlook, names), None)
    };
    let (question, answer) = why_not_committed(node, &outlook, names);
    // The question itself would say if everything is committed.
    let question = if notes.ask() {
        "What is committed?".to_owned()
    } else {
        question
    };
    let answers = [
        Some(predicted((question, answer))),
        routes,
        sessions,
        can_win.map(predicted),
        Some(what_is_read(node, input)),
        later_can_win.map(predicted),
        Some(what_it_hears(node, &outlook, names)),
        Some(what_runs(node, cluster)),
        later_routes,
    ];
    answers.into_iter().flatten().collect()
}

/// Returns the state of a server. While a note hides its answer (`hides_commits`), it leaves out what is
/// committed.
fn facts(node: &NodeView, names: &ServerNames, hides_commits: bool) -> Vec<String> {
    let vote = node.vote.map_or_else(
        || "no vote yet".to_owned(),
        |vote| format!("voted for {}", names.of(vote)),
    );
    let last = node.log.last_index();
    let at_risk = last.since(node.durable);
    let disk = match last {
        LogIndex::GENESIS => "disk: no entry yet".to_owned(),
        _ => format!("disk: synced up to {}", node.durable),
    };
    let risk = match at_risk {
        0 => None,
        1 => Some(format!("a power failure would lose entry {last}")),
        _ => Some(format!(
            "a power failure would lose entries {}–{last}",
            node.durable.next()
        )),
    };
    let unknown = node.unknown;
    if unknown != Unknown::default() {
        let or_unknown = |is_unknown: bool, what: &str, fact: String| {
            if is_unknown {
                format!("{what} unknown")
            } else {
                fact
            }
        };
        return vec![
            or_unknown(unknown.term, "term", format!("term {}", node.term)),
            or_unknown(unknown.vote, "vote", vote),
            or_unknown(unknown.log, "last entry", format!("last entry {last}")),
            or_unknown(
                unknown.commit,
                "commit index",
                format!("committed up to {}", node.commit),
            ),
        ];
    }
    let mut facts = vec![format!("term {}", node.term), vote, format!("last entry {last}")];
    let snapshot = node.snapshot.map(|snapshot| snapshot.last.index);
    facts.extend(snapshot.map(|index| format!("snapshot up to {index}")));
    if node.condition != Condition::Down && !hides_commits {
        facts.push(format!("committed up to {}", node.commit));
        facts.push(format!("applied up to {}", node.applied));
    }
    facts.push(disk);
    facts.extend(risk);
    facts
}

/// A question and its answer.
pub(crate) type QuestionAndAnswer = (String, String);

/// Formats a duration: tenths of milliseconds below 10 ms, whole seconds from 10 s.
pub(super) fn short(duration: Duration) -> String {
    let micros = duration.as_micros();
    match micros {
        0..10_000 => format!("{}.{} ms", micros / 1000, micros / 100 % 10),
        10_000..10_000_000 => format!("{} ms", micros / 1000),
        10_000_000.. => format!("{} s", micros / 1_000_000),
    }
}

fn what_is_read(node: &NodeView, input: &PaneInput<'_>) -> QuestionAndAnswer {
    let question = "What would a read return?".to_owned();
    if node.condition == Condition::Down {
        return (question, "nothing: the server is down".to_owned());
    }
    if node.condition == Condition::Frozen {
        return (question, "nothing while the server is frozen".to_owned());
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
    let is_own = input.story.machine_vtable().is_custom_machine();
    let contents = fit(&contents, if is_own { LOCAL_OWN } else { LOCAL });
    let others = other_reads(node, input.snapshot, input.story.names());
    (question, format!("its own state is {contents}. {others}"))
}

/// Describes how the server would answer linearizable reads.
fn other_reads(node: &NodeView, cluster: &ClusterView, names: &ServerNames) -> String {
    let (is_new, round, lease, entry) = match prediction::reads(node, cluster) {
        ReadOutlook::Elsewhere { leader, is_passed_on } => {
            return match (leader.map(|id| names.of(id)), is_passed_on) {
                (Some(leader), true) => format!("Other reads go to {leader}"),
                (Some(leader), false) => format!("It refuses other reads, and names {leader} as the leader"),
                (None, _) => "It refuses other reads, because it knows of no leader".to_owned(),
            };
        }
        ReadOutlook::Here {
            is_new,
            round,
            lease,
            entry,
        } => (is_new, round, lease, entry),
    };
    let lease = match lease {
        Some(left) => format!("With its lease, it answers at once for another {}", short(left)),
        None if cluster.settings.protections.lease => {
            "It has no lease now, and uses ReadIndex instead".to_owned()
        }
        None => "Leases are off".to_owned(),
    };
    let by_log = format!("A read through the log becomes entry {entry}");
    if is_new {
        return format!(
            "ReadIndex waits until an entry of term {} is committed. {lease}. {by_log}",
            node.term
        );
    }
    match round {
        Round::Unasked => format!("ReadIndex needs no other voter. {lease}. {by_log}"),
        Round::Confirmed(by) => {
            let by: Vec<NodeId> = by.into_iter().filter(|&peer| peer != node.id).collect();
            let asked = if by.is_empty() {
                "needs no other voter".to_owned()
            } else {
                format!("first asks {}", list_of(names, &by))
            };
            format!("ReadIndex {asked}. {lease}. {by_log}")
        }
        Round::Unconfirmed(count) => format!(
            "ReadIndex and the log give no answer: {} voters would confirm it, and it {}. {lease}",
            count.of_all(),
            count.goal()
        ),
    }
}

/// Lists the client sessions with their stored answers. Returns `None` if there are none.
fn which_sessions(node: &NodeView) -> Option<QuestionAndAnswer> {
    let now = node.sessions.time();
    let sessions = node.sessions.iter().map(|(id, session)| {
        let kept: Vec<String> = session
            .answers
            .keys()
            .map(|serial| serial.number().to_string())
            .collect();
        let left = session.timeout.saturating_sub(now.since(session.used));
        let kept = if kept.is_empty() {
            "has no stored answer".to_owned()
        } else {
            format!("stores the answer to command {}", kept.join(", "))
        };
        format!("session {} {kept}, and expires in {}", id.number(), short(left))
    });
    let sessions: Vec<String> = sessions.collect();
    let question = "Which sessions are open?".to_owned();
    (!sessions.is_empty()).then(|| (question, sessions.join(" · ")))
}

/// Describes the known addresses. Returns `None` if gossip is off and all known addresses are
/// correct.
fn where_others_are(
    node: &NodeView,
    cluster: &ClusterView,
    names: &ServerNames,
) -> Option<QuestionAndAnswer> {
    let others = || cluster.nodes.iter().filter(|other| other.id != node.id);
    let is_right = |other: &NodeView| node.routes.address_of(other.id) == Some(&other.routes.own().address);
    let has_a_table = node.routes.id() == node.id;
    if !has_a_table || (!cluster.settings.gossip && others().all(is_right)) {
        return None;
    }
    let now = node.clock.at(cluster.now);
    let routes = others().map(|other| match node.routes.known().get(&other.id) {
        None => format!("none for {}", names.of(other.id)),
        Some(known) => {
            let tenths = known.age_at(now).as_millis() / 100;
            let (address, version) = (&known.route.address, known.route.version);
            format!(
                "{} at {address} (version {version}, {}.{} s old)",
                names.of(other.id),
                tenths / 10,
                tenths % 10
            )
        }
    });
    let routes: Vec<String> = routes.collect();
    Some(("Which addresses does it know?".to_owned(), routes.join(", ")))
}

fn what_it_hears(node: &NodeView, outlook: &ClusterOutlook<'_>, names: &ServerNames) -> QuestionAndAnswer {
    let cluster = outlook.cluster;
    let question = "Are its links working?".to_owned();
    match node.condition {
        Condition::Up => {}
        Condition::Frozen => return (question, "no: it is frozen".to_owned()),
        Condition::Down => return (question, "no: it is down".to_owned()),
    }
    let others = || {
        cluster
            .nodes
            .iter()
            .map(|other| other.id)
            .filter(|&other| other != node.id)
    };
    let is_dead = |from, to| {
        let mut faults = outlook.faults().blocking(from, to);
        faults.any(|own| !matches!(own.kind, FaultKind::Down(_) | FaultKind::Frozen(_)))
    };
    let loses = |other| cluster.link(node.id, other).loss_ppm + cluster.link(other, node.id).loss_ppm > 0;
    let is_slow = |other| {
        let both = [cluster.link(node.id, other), cluster.link(other, node.id)];
        both.iter()
            .any(|link| is_delayed(link.latency, LinkSettings::default().latency))
    };
    let deaf: Vec<NodeId> = others().filter(|&other| is_dead(other, node.id)).collect();
    let mute: Vec<NodeId> = others().filter(|&other| is_dead(node.id, other)).collect();
    let answer = if deaf.is_empty() && mute.is_empty() {
        if others().any(loses) {
            "yes, but messages can be lost"
        } else if others().any(is_slow) {
            "yes, but messages are slow"
        } else {
            "yes, all of them"
        }
        .to_owned()
    } else if deaf == mute {
        format!("cut off from {}", list_of(names, &deaf))
    } else {
        let part = |nodes: &[NodeId], text: &str| match nodes {
            [] => String::new(),
            [..] => format!("{text} {}", list_of(names, nodes)),
        };
        let parts = [
            part(&deaf, "does not receive from"),
            part(&mute, "does not reach"),
        ];
        let parts: Vec<String> = parts.into_iter().filter(|part| !part.is_empty()).collect();
        parts.join(", ")
    };
    (question, answer)
}

fn what_runs(node: &NodeView, cluster: &ClusterView) -> QuestionAndAnswer {
    let timer = node.timer.map(|timer| {
        let left = short(timer.deadline.since(cluster.now));
        match node.role {
            RoleView::Leader { .. } => format!("sends heartbeats in {left}"),
            RoleView::PreCandidate { .. } => {
                format!(
                    "asks for pre-votes again in {left} (timeout {}), unless it gets enough or gives up",
                    short(timer.duration)
                )
            }
            RoleView::Candidate { .. } => {
                format!(
                    "starts the next election in {left} (timeout {}), unless it wins or gives up",
                    short(timer.duration)
                )
            }
            RoleView::Follower { .. } if cluster.place_in(node.id, node) != Place::Voter => {
                "it is not a voter, so it starts no election".to_owned()
            }
            RoleView::Follower { .. } => {
                format!(
                    "starts an election in {left} (timeout {}), unless it hears a leader or grants a vote",
                    short(timer.duration)
                )
            }
        }
    });
    let done = node.writes.iter().map(|&(_, done)| done).max();
    let write = done.map(|done| format!("its disk is busy for {}", short(done.since(cluster.now))));
    let percent = node.clock.drift_ppm.unsigned_abs() / 10_000;
    let clock = match node.clock.drift_ppm {
        0 => None,
        1.. => Some(format!("its clock is {percent} % fast")),
        ..0 => Some(format!("its clock is {percent} % slow")),
    };
    let finished = node.taking.and_then(|(index, done)| Some((index, done?)));
    let taking = finished.map(|(index, done)| {
        format!(
            "completes its snapshot up to {index} in {}",
            short(done.since(cluster.now))
        )
    });
    let parts: Vec<String> = [clock, timer, write, taking].into_iter().flatten().collect();
    let answer = if parts.is_empty() {
        "nothing".to_owned()
    } else {
        parts.join(", ")
    };
    ("What happens next?".to_owned(), answer)
}
