//! The situation of the cluster, in one sentence.

use std::collections::BTreeSet;

use super::content;
use super::prediction::Count;
use super::server::Standing;
use crate::cluster::story::Story;
use crate::explain::{Failure, FailureKind, Names, list_of};
use crate::playground::{NodeView, Place, RoleView, Snapshot};
use crate::story::{Outcome, Piece, Sentence, Status, Tone, piece, plain};
use crate::types::{LogPosition, NodeId};

/// Returns what the Story says about the write with this entry.
type StatusOf<'a> = &'a dyn Fn(LogPosition) -> Option<Status>;

/// Says who leads, whether that helps, and what waits because of it.
pub(crate) fn situation(
    snapshot: &Snapshot,
    story: &Story,
    passed: usize,
    status_of: StatusOf<'_>,
) -> Sentence {
    if snapshot.nodes.iter().all(|node| node.unknown.role) {
        return Vec::new();
    }

    match snapshot.leaders()[..] {
        [] => vec![plain(without_leader(snapshot, story, passed))],
        [leader] => with_leader(leader, snapshot, story, status_of),
        ref leaders => with_leaders(leaders, snapshot, story, status_of),
    }
}

/// Says only who leads, for a reader who must find out the rest.
pub(crate) fn leadership(snapshot: &Snapshot, names: &Names, names_term: bool) -> String {
    match snapshot.leaders()[..] {
        [] => "No leader.".to_owned(),
        [leader] if names_term => format!("{} leads term {}.", names.of(leader.id), leader.term),
        [leader] => format!("{} leads.", names.of(leader.id)),
        ref leaders => format!("{} leaders.", number(leaders.len())),
    }
}

/// Returns a number at the beginning of a sentence.
pub(crate) fn number(count: usize) -> String {
    const WORDS: [&str; 10] = [
        "No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine",
    ];
    WORDS
        .get(count)
        .map_or_else(|| count.to_string(), |word| (*word).to_owned())
}

/// Counts the servers: `Five servers`.
pub(crate) fn servers(count: usize) -> String {
    let noun = if count == 1 { "server" } else { "servers" };
    format!("{} {noun}", number(count))
}

/// False if no message of one server can arrive at another.
fn carries(from: &NodeView, to: &NodeView, snapshot: &Snapshot) -> bool {
    const ALL_PPM: u32 = 1_000_000;

    !snapshot.cut.contains(&(from.id, to.id)) && snapshot.link(from.id, to.id).loss_ppm < ALL_PPM
}

/// Counts the running voters with which a server can exchange messages, and the server itself.
fn reach(node: &NodeView, snapshot: &Snapshot) -> Count {
    let is_running = |node: &NodeView| node.is_up() && node.unreachable.is_none();
    let is_linked = |other: &&NodeView| {
        let has_ways =
            node.id == other.id || (carries(node, other, snapshot) && carries(other, node, snapshot));
        is_running(node) && is_running(other) && has_ways
    };
    let linked: BTreeSet<NodeId> = snapshot
        .nodes
        .iter()
        .filter(is_linked)
        .map(|other| other.id)
        .collect();
    Count::of(&linked, node, snapshot)
}

/// Returns the last command of a leader's log with its status, unless it is committed.
fn waiting(leader: &NodeView, story: &Story, status_of: StatusOf<'_>) -> Option<(Piece, Status)> {
    let last = leader.log.last_position();
    let entry = leader
        .log
        .entry(last.index)
        .filter(|_| last.index > leader.commit)?;
    entry.payload.command()?;

    // A later leader can have committed it, or something else in its place.
    let status = status_of(last).unwrap_or(Status::Waits);
    let tone = Tone::Entry {
        term: entry.term,
        is_committed: false,
    };
    (status != Status::Committed).then(|| {
        (
            piece(content::entry(entry, story.played(), story.names()), tone),
            status,
        )
    })
}

/// Ends a sentence with the entry that is not committed for this reason.
fn so_it_waits(reason: &str, (entry, status): (Piece, Status)) -> Sentence {
    let end = format!(" {}.", status.predicate(1).text);
    vec![plain(format!("{reason}, so ")), entry, plain(end)]
}

/// True if some server reaches a majority.
fn can_elect(snapshot: &Snapshot) -> bool {
    let mut nodes = snapshot.nodes.iter();
    nodes.any(|node| reach(node, snapshot).is_enough())
}

/// Names a running server that the others have removed without its knowledge, and the harm that it does.
fn of_outsider(snapshot: &Snapshot, names: &Names) -> Option<String> {
    let protections = snapshot.settings.protections;
    if protections.check_quorum || protections.pre_vote || snapshot.is_observed {
        return None;
    }

    let is_unaware = |node: &&NodeView| {
        snapshot.place(node.id) == Place::Outsider && snapshot.place_in(node.id, node) == Place::Voter
    };
    // A server that still hears its leader will learn of its removal.
    let has_timed_out = |node: &&NodeView| {
        let is_without_leader = matches!(
            node.role,
            RoleView::Candidate { .. } | RoleView::Follower { leader: None }
        );
        node.is_up() && is_without_leader
    };
    let mut outsiders = snapshot.nodes.iter().filter(has_timed_out).filter(is_unaware);
    let outsider = outsiders.find(|node| reach(node, snapshot).is_enough())?;
    Some(format!(
        "{} was removed and doesn't know it, so it forces elections",
        names.of(outsider.id)
    ))
}

/// Says why waiting will bring no leader after `passed` lines, as a sentence without a full stop.
pub(crate) fn obstacle(snapshot: &Snapshot, story: &Story, passed: usize) -> Option<String> {
    const SEARCHED_ROWS: usize = 8;

    if !snapshot.nodes.iter().any(NodeView::is_up) {
        return Some("No server runs".to_owned());
    }
    if !can_elect(snapshot) {
        return Some("No server is connected to a majority, so none can win".to_owned());
    }
    if let Some(outsider) = of_outsider(snapshot, story.names()) {
        return Some(outsider);
    }

    // A command can have ended the reason of an earlier row.
    let rows = story.rows().all()[..story.chronicle().begun(passed)].iter().rev();
    let outcomes = rows.take(SEARCHED_ROWS).map(|row| row.after(passed));
    let mut since_command = outcomes.take_while(|outcome| !matches!(outcome, Outcome::Actions(_)));
    let election = since_command.find_map(|outcome| match outcome {
        Outcome::Election(election) => Some(election),
        _ => None,
    })?;

    // Other candidates can win, although this one can't.
    let is_general = |failure: &Failure| {
        matches!(
            failure.kind,
            FailureKind::TooSlow(_) | FailureKind::SlowDisk | FailureKind::Lost
        )
    };
    let failure = election.failure.filter(is_general)?;
    let has_failed_often = election.last > election.first.next() || !election.is_real;
    (election.winner.is_none() && has_failed_often)
        .then(|| format!("Elections fail: {}", failure.words(story.names())))
}

fn without_leader(snapshot: &Snapshot, story: &Story, passed: usize) -> String {
    let names = story.names();
    let is_candidate = |node: &&NodeView| Standing::of(node, snapshot).is_active();
    let candidates = snapshot.nodes.iter().filter(is_candidate);
    let candidates: Vec<NodeId> = candidates.map(|node| node.id).collect();

    let reason = obstacle(snapshot, story, passed).unwrap_or_else(|| match candidates[..] {
        [] => "The first timer to expire starts an election".to_owned(),
        [one] => format!("{} asks for votes", names.of(one)),
        [one, other] => format!("{} and {} ask for votes", names.of(one), names.of(other)),
        _ => format!("{} ask for votes", list_of(names, &candidates)),
    });
    format!("No leader. {reason}.")
}

fn with_leader(leader: &NodeView, snapshot: &Snapshot, story: &Story, status_of: StatusOf<'_>) -> Sentence {
    let name = story.names().of(leader.id);
    let term = leader.term;
    let reach = reach(leader, snapshot);

    if let Some(outsider) = of_outsider(snapshot, story.names()).filter(|_| reach.is_enough()) {
        return vec![plain(format!("{name} leads term {term}. {outsider}."))];
    }
    let text = match Standing::of(leader, snapshot) {
        Standing::Frozen => format!("{name} leads term {term}, but it is frozen."),
        Standing::StaleLeader => {
            format!("No working leader. {name} does not know yet that term {term} is over.")
        }
        _ if !reach.is_enough() => {
            let reason = format!("{name} leads term {term}, but can reach only {}", reach.shares());
            if let Some(entry) = waiting(leader, story, status_of) {
                return so_it_waits(&reason, entry);
            }
            format!("{reason}, so it can't commit.")
        }
        _ if !reach.is_all() => {
            format!(
                "{name} leads term {term}. It can reach {} voters, which is a majority.",
                reach.shares()
            )
        }
        // A log says nothing about links, and nothing about a server that was killed.
        _ if leader.unknown.log || snapshot.is_observed => format!("{name} leads term {term}."),
        _ => format!("{name} leads term {term}, and can reach all voters."),
    };
    vec![plain(text)]
}

fn with_leaders(
    leaders: &[&NodeView],
    snapshot: &Snapshot,
    story: &Story,
    status_of: StatusOf<'_>,
) -> Sentence {
    let (strong, weak): (Vec<&NodeView>, Vec<&NodeView>) = leaders
        .iter()
        .partition(|leader| reach(leader, snapshot).is_enough());

    let name = |node: &NodeView| story.names().of(node.id);
    // The leaders are ordered by term, the highest first.
    let reason = match strong[..] {
        [] => "None can reach a majority".to_owned(),
        [one] => format!("Only {} can reach a majority", name(one)),
        [one, other, ..] if one.term == other.term => {
            format!("{} and {} both lead term {}", name(one), name(other), one.term)
        }
        [newest, other, ..] => format!("{} has not heard of term {} yet", name(other), newest.term),
    };
    let text = format!("{} leaders. {reason}", number(leaders.len()));

    match weak
        .into_iter()
        .find_map(|leader| waiting(leader, story, status_of))
    {
        Some(entry) if strong.len() < 2 => so_it_waits(&text, entry),
        Some(_) | None => vec![plain(format!("{text}."))],
    }
}
