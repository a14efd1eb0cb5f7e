//! Texts for the commands of users and scripts.

use raft_consensus::ReadWay;
use raft_consensus::types::NodeId;
use raft_server::machine::readable;

use super::line_draft::LineDraft;
use super::{SHORT_WIDTH, columns, duration, gossip, label, manual_delivery, nodes, percent, session};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::story::Mark;
use crate::playground::names::{ServerName, ServerNames};
use crate::playground::{Command, DiskFault, DiskSettings, LinkSettings, Load, Span, Switch};

/// The rule behind client requests.
const ASKING: &str = "Clients send all of their requests to the leader";
/// The rule behind proposals.
const PROPOSING: &str = "A client sends its commands to the leader, which replicates them";

/// Describes a command. Returns `None` if the command's effect is reported instead.
#[expect(clippy::too_many_lines, reason = "one arm for each command, and nothing else")]
pub(crate) fn commanded(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    command: &Command,
) -> Option<LineDraft> {
    let names = wording.names;
    let name = |id: &NodeId| names.of(*id);
    let name_if = |id: &Option<NodeId>| id.as_ref().map(name);

    let draft = match command {
        Command::Propose { to, command } => propose(memory, wording, name_if(to), command),
        Command::OpenSession { to, timeout_ms } => session::you_open(name_if(to), *timeout_ms),
        Command::CloseSession { to, session } => session::you_close(wording, name_if(to), *session),
        Command::ProposeIn {
            to,
            session,
            serial,
            command,
        } => session::you_propose_in(wording, name_if(to), (*session, *serial), command),
        Command::Retry { to } => session::you_retry(memory, wording, name_if(to)),
        Command::Crash(node) => crash(memory, name(node)),
        Command::CutPower(node) => cut_power(memory, name(node)),
        Command::Tear(node) => tear(memory, name(node)),
        Command::Restart(node) => restart(name(node)),
        Command::Freeze(node) => pause(name(node), "freeze", "it keeps its memory, but does nothing"),
        Command::Thaw(node) => pause(name(node), "thaw", "it resumes where it stopped"),
        Command::FireTimer(node) => fire(name(node)),
        Command::TieTimers(tied) => tie(names, tied),
        Command::SpreadTimers => spread(),
        Command::Partition(groups) => part(names, groups),
        Command::CutOnly(links) => cut_only(names, links),
        Command::Cut { from, to } => on_link("cut", name(from), "–", name(to)).mark(Mark::Cut),
        Command::Mend { from, to } => on_link("restore", name(from), "–", name(to)),
        Command::CutOneWay { from, to } => cut_one_way(name(from), name(to)),
        Command::MendOneWay { from, to } => on_link("restore", name(from), "→", name(to)),
        Command::Heal => network(None, "you heal the network".to_owned()),
        Command::Link { from, to, settings } => link(name_if(from), name_if(to), settings),
        Command::Disk { node, settings } => disk(name_if(node), settings),
        Command::DiskFault { node, fault } => disk_fault(name(node), *fault),
        Command::Drift { node, ppm } => drift(name(node), *ppm),
        Command::ElectionTimeout { min_ms, max_ms } => act(format!("you set timeouts: {min_ms}–{max_ms} ms"))
            .long(format!("you set election timeouts: {min_ms}–{max_ms} ms"))
            .because(
                "Election timeouts are much longer than a message takes, and much shorter than the time between failures",
                "§5.6",
            ),
        Command::Heartbeat { every_ms } => act(format!("you set heartbeats: every {every_ms} ms")).because(
            "Heartbeats are frequent enough that no follower times out",
            "§5.2",
        ),
        Command::Batch { entries: 1 } => act("you allow 1 entry per message".to_owned())
            .because("A leader can send many entries in one message", "§5.3"),
        Command::Batch { entries } => act(format!("you allow {entries} entries per message"))
            .because("A leader can send many entries in one message", "§5.3"),
        Command::UncommittedLimit { bytes } => act(format!("you limit uncommitted entries: {bytes} bytes")).because(
            "A leader limits its uncommitted entries, so that its memory is bounded",
            "",
        ),
        Command::Transfer(target) => transfer(name(target)),
        Command::Join => act("you add a new server".to_owned())
            .long("you add a new server as a non-voting learner".to_owned())
            .because("A joining server gets its ID from the log. IDs are never reused", "thesis §4.4"),
        Command::Promote(id) => member(name(id), format!("you make {} a voter", name(id))),
        Command::ForcePromote(id) => member(name(id), format!("you force {} to be a voter", name(id))),
        Command::Demote(id) => member(name(id), format!("you make {} a learner", name(id))),
        Command::Remove(id) => {
            let id = name(id);
            member(id, format!("you remove {id}")).long(format!("you remove {id} from the cluster"))
        }
        Command::Reconfigure { voters, learners } | Command::ForceReconfigure { voters, learners } => {
            let is_forced = matches!(command, Command::ForceReconfigure { .. });
            let verb = if is_forced { "force" } else { "set" };
            let voters = nodes(names, voters);
            let after = match learners[..] {
                [] => format!("you {verb} the voters: {voters}"),
                [_, ..] => format!("you {verb} the voters: {voters}, learners: {}", nodes(names, learners)),
            };
            act(after).because(
                "A change of several voters uses joint consensus: every decision needs both majorities",
                "§6",
            )
        }
        Command::AutoPromote(switch) => act(format!("you switch auto-promotion {}", words_of(*switch))).because(
            "A learner that has caught up can be promoted automatically",
            "thesis §4.2.1",
        ),
        Command::Reroute(switch) => act(format!("you switch request forwarding {}", words_of(*switch))).because(
            "A follower can forward a request to the leader, and return the answer",
            "thesis §6.2",
        ),
        Command::Gossip(switch) => gossip::switched(*switch),
        Command::LoseRoute { at, of } => gossip::route_lost(name(at), name(of)),
        Command::Readdress(node) => gossip::moved(name(node)),
        Command::JoinVia(seed) => gossip::join_via(name(seed)),
        Command::Read { at, query, way } => read(name_if(at), query, *way),
        Command::Snapshot(node) => snapshot(name(node)),
        Command::Compact { entries, bytes, keep } => compact(*entries, *bytes, *keep),
        Command::Chunk { bytes } => act(format!("you split snapshots into pieces of {bytes} bytes")).because(
            "A snapshot is sent in pieces, so that messages stay small and heartbeats continue",
            "§7, Figure 13",
        ),
        Command::Lease(switch) => act(format!("you switch leases {}", words_of(*switch))).because(
            "With a lease, a leader answers reads without asking the others: a majority ignores other candidates for that time",
            "thesis §6.4.1",
        ),
        Command::PreVote(switch) => switched("PreVote", *switch, "before starting an election, a server asks if it could win").because(
            "With PreVote, a server asks if it would win before it increases its term",
            "thesis §9.6",
        ),
        Command::CheckQuorum(switch) => switched("CheckQuorum", *switch, "a leader without a majority steps down").because(
            "With CheckQuorum, a leader steps down if it does not hear from a majority, and followers with a leader ignore other candidates",
            "thesis §6.2, §4.2.3",
        ),
        Command::Via { node, command } => commanded(memory, wording, command)?.at(name(node)),
        Command::Break(rule) => act(format!("you break {rule}"))
            .long(format!("you break the rule {rule}"))
            .because(
                &format!("This rule no longer applies: {}", rule.sentence()),
                rule.section(),
            ),
        Command::Keep(rule) => {
            let rule = memory.restored_by(*rule);
            act(format!("you restore {rule}"))
                .long(format!("you restore the rule {rule}"))
                .because(rule.sentence(), rule.section())
        }
        Command::Manual(switch) => manual_delivery::all_in_hand(*switch),
        Command::FinishWrite(node) => manual_delivery::now(
            name(node),
            "write",
            "Answers wait until the disk has saved the data",
        ),
        Command::FinishSnapshot(node) => manual_delivery::now(
            name(node),
            "snapshot",
            "Servers take snapshots on their own, and continue to work meanwhile",
        ),
        Command::GossipNow(node) => gossip::now(name(node)),
        Command::Load(load) => clients_ask(names, *load),
        // The record of the effect contains the message.
        Command::Drop(_)
        | Command::Hold(_)
        | Command::Release(_)
        | Command::Deliver(_)
        | Command::Duplicate(_) => return None,
    };
    Some(draft)
}

/// Describes a request of a simulated client.
pub(crate) fn client_asked(wording: Wording<'_>, command: &Command) -> Option<LineDraft> {
    if let Command::Propose {
        to: Some(node),
        command,
    } = command
    {
        let node = wording.names.of(*node);
        let what = wording.typed(command);
        Some(
            LineDraft::step(node, format!("a client proposes {what} at {node}"))
                .because(PROPOSING, "§8")
                .value(format!("the command: {what}"))
                .otherwise("A server that is not the leader refuses, and names the leader it knows."),
        )
    } else if let Command::Read {
        at: Some(node),
        query,
        way,
    } = command
    {
        let node = wording.names.of(*node);
        let what = label(&readable(query.as_bytes()));
        let (how, sentence) = way_of(*way);
        Some(
            LineDraft::step(node, format!("a client reads {what} at {node}"))
                .long(format!("a client reads {what} at {node}, {how}"))
                .because(sentence, "§8, thesis §6.4")
                .value(format!("the question: {what}")),
        )
    } else {
        None
    }
}

fn clients_ask(names: &ServerNames, load: Option<Load>) -> LineDraft {
    let Some(load) = load else {
        return act("you stop the workload".to_owned()).because(ASKING, "§8");
    };
    let Load {
        per_second,
        keys,
        skew,
        reads,
        at,
    } = load;
    let place = at.map_or_else(String::new, |node| format!(" at {}", names.of(node)));
    let times = match per_second {
        1 => "once".to_owned(),
        times => format!("{times} times"),
    };
    act("you start a workload".to_owned())
        .long(format!("you start a workload: {times} per second{place}"))
        .because(ASKING, "§8")
        .value(format!("keys: {keys}"))
        .value(format!(
            "skew: {skew} % of the requests are always for the first key"
        ))
        .value(format!("reads: {reads} %"))
}

/// Returns the name of a kind of read, and a sentence about it.
fn way_of(way: ReadWay) -> (&'static str, &'static str) {
    match way {
        ReadWay::Log => (
            "through the log",
            "A read through the log has an entry of its own",
        ),
        ReadWay::Index => (
            "by ReadIndex: before it answers, the leader checks that it still leads",
            "For a ReadIndex read, a majority must confirm that the server is still the leader",
        ),
        ReadWay::Lease => (
            "by lease",
            "A read by lease relies on followers that ignore other candidates",
        ),
    }
}

fn read(at: Option<ServerName<'_>>, query: &str, way: ReadWay) -> LineDraft {
    let what = label(&readable(query.as_bytes()));
    let place = at.map_or_else(|| "at the leader".to_owned(), |at| format!("at {at}"));
    let (how, sentence) = way_of(way);
    LineDraft::act(at, format!("you read {what} {place}"))
        .long(format!("you read {what} {place}, {how}"))
        .because(sentence, "§8, thesis §6.4")
        .value(format!("the question: {what}"))
}

fn drift(node: ServerName<'_>, ppm: i32) -> LineDraft {
    let share = percent(ppm.unsigned_abs());
    let text = match ppm {
        0 => format!("you correct {node}'s clock"),
        1.. => format!("you make {node}'s clock {share} fast"),
        ..0 => format!("you make {node}'s clock {share} slow"),
    };
    LineDraft::act(Some(node), text)
        .because(
            "A lease is shorter than the followers' waiting time, by the allowed clock drift: here a tenth",
            "thesis §6.4.1",
        )
        .otherwise("With more drift, a leader can use a lease that its followers no longer respect.")
}

fn compact(entries: Option<u64>, bytes: Option<u64>, keep: u64) -> LineDraft {
    let every: Vec<String> = [
        entries.map(|entries| format!("{entries} entries")),
        bytes.map(|bytes| format!("{bytes} bytes")),
    ]
    .into_iter()
    .flatten()
    .collect();
    let draft = if every.is_empty() {
        act("you switch snapshots off".to_owned())
    } else {
        act(format!("you set snapshots: every {}", every.join(", "))).long(format!(
            "you make servers take a snapshot every {}, and keep {keep} old entries in the log",
            every.join(", ")
        ))
    };
    draft
        .because(
            "The log grows with every request. After a snapshot, a server can discard the entries before it",
            "§7",
        )
        .value(format!("entries kept after a snapshot: {keep}"))
        .otherwise("Frequent snapshots cost time. Rare ones need more space and a longer replay.")
}

fn snapshot(node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you take a snapshot at {node}"))
        .because("Each server takes snapshots of its own applied state", "§7")
}

fn transfer(target: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(target), format!("you transfer leadership to {target}")).because(
        "A leader can transfer its leadership to another server",
        "thesis §3.10",
    )
}

fn member(id: ServerName<'_>, text: String) -> LineDraft {
    LineDraft::act(Some(id), text).because(
        "One voter can be added or removed at a time, because then old and new majorities always overlap",
        "thesis §4.1",
    )
}

fn words_of(switch: Switch) -> &'static str {
    match switch {
        Switch::Off => "off",
        Switch::On => "on",
    }
}

/// Describes the switch of an extension that the paper lacks, so its name alone says too little.
fn switched(name: &str, switch: Switch, effect: &str) -> LineDraft {
    let short = format!("you switch {name} {}", words_of(switch));
    match switch {
        Switch::On => act(short.clone()).long(format!("{short}: {effect}")),
        Switch::Off => act(short),
    }
}

fn act(text: String) -> LineDraft {
    LineDraft::act(None, text)
}

fn propose(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    to: Option<ServerName<'_>>,
    command: &str,
) -> LineDraft {
    let what = wording.typed(command);
    let at = to.or_else(|| memory.leader().map(|id| wording.names.of(id)));
    let place = match (to, at) {
        (Some(node), _) => format!("at {node}"),
        (None, Some(leader)) => format!("at {leader}, the leader"),
        (None, None) => "at the leader".to_owned(),
    };
    LineDraft::act(at, format!("you propose {what} {place}"))
        .because(PROPOSING, "§8")
        .value(format!("the command: {what}"))
        .otherwise("A server that is not the leader refuses, and names the leader it knows.")
}

fn crash(memory: &NarratorMemory, node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you crash {node}"))
        .because(
            "A crash ends the process. The server loses its memory, but its files survive",
            "",
        )
        .value(kept(memory, node))
        .mark(Mark::Crash)
}

fn cut_power(memory: &NarratorMemory, node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you cut {node}'s power"))
        .because(
            "A power failure erases the server's memory, and all data that is not synced yet",
            "",
        )
        .value(kept(memory, node))
        .mark(Mark::Crash)
}

fn tear(memory: &NarratorMemory, node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you cut {node}'s power mid-write"))
        .long(format!("you cut {node}'s power while it writes"))
        .because(
            "Unsynced data can be lost, partly or completely. The next start removes an incomplete end",
            "",
        )
        .value(kept(memory, node))
        .mark(Mark::Crash)
}

fn disk_fault(node: ServerName<'_>, fault: DiskFault) -> LineDraft {
    let (text, why) = match fault {
        DiskFault::SyncsFail => (
            format!("you break {node}'s disk: syncs fail"),
            "After a failed sync, the content of the disk is unknown. So the server stops, and does not retry",
        ),
        DiskFault::Full(room) => (
            format!("you fill {node}'s disk: {room} bytes left"),
            "A server that can't write must stop, because it can't keep its data",
        ),
        DiskFault::Mended => (
            format!("you repair {node}'s disk"),
            "A restarted server uses the data on its disk",
        ),
    };
    LineDraft::act(Some(node), text).because(why, "")
}

fn kept(memory: &NarratorMemory, node: ServerName<'_>) -> String {
    let seen = memory.node(node.id);
    format!("{node}: term {}, synced up to {}", seen.term, seen.durable)
}

fn restart(node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you restart {node}")).because(
        "A server starts with the term, vote and log on its disk, and as a follower",
        "Figure 2",
    )
}

fn pause(node: ServerName<'_>, verb: &str, effect: &str) -> LineDraft {
    LineDraft::act(Some(node), format!("you {verb} {node}"))
        .long(format!("you {verb} {node}: {effect}"))
        .because(
            "A server can pause for any length of time. Raft's safety does not depend on timing",
            "§5.6",
        )
}

fn fire(node: ServerName<'_>) -> LineDraft {
    LineDraft::act(Some(node), format!("you make {node} time out")).because(
        "On a timeout, a follower or a candidate starts an election. A leader only sends heartbeats",
        "§5.2",
    )
}

fn tie(names: &ServerNames, tied: &[NodeId]) -> LineDraft {
    let who = if tied.is_empty() {
        "all servers".to_owned()
    } else {
        nodes(names, tied)
    };
    act(format!("you make {who} time out"))
        .long(format!("you make {who} time out at the same moment"))
        .because(
            "Simultaneous candidates split the vote. Random timeouts make this rare",
            "§5.2",
        )
}

fn spread() -> LineDraft {
    act("you spread the timers".to_owned())
        .long("you spread the timers: one expires well before the others".to_owned())
        .because(
            "Election timeouts are random, so that usually a single server times out first",
            "§5.2",
        )
}

fn part(names: &ServerNames, groups: &[Vec<NodeId>]) -> LineDraft {
    let sides: Vec<String> = groups.iter().map(|group| nodes(names, group)).collect();
    let listed = match groups {
        [one, others] | [others, one] if one.len() == 1 && others.len() > 1 => {
            format!("you cut {} off", names.of(one[0]))
        }
        _ => format!("you partition {}", sides.join(" | ")),
    };
    let short = if columns(&listed) <= SHORT_WIDTH {
        listed.clone()
    } else {
        format!("you partition them into {} groups", groups.len())
    };
    let draft = network(None, short).long(listed).mark(Mark::Cut);
    sides.into_iter().fold(draft, |draft, side| {
        draft.value(format!("reach each other: {side}"))
    })
}

fn cut_only(names: &ServerNames, links: &[(NodeId, NodeId)]) -> LineDraft {
    let arrow = |&(from, to): &(NodeId, NodeId)| format!("{} → {}", names.of(from), names.of(to));
    let arrows: Vec<String> = links.iter().map(arrow).collect();
    match links.len() {
        0 => network(None, "you restore all links".to_owned()),
        1 => network(None, format!("you cut {} and no other link", arrows[0])).mark(Mark::Cut),
        count => network(None, format!("you cut {count} links and restore all others"))
            .long(format!(
                "you cut {count} links in one direction and restore all others"
            ))
            .value(arrows.join(", "))
            .mark(Mark::Cut),
    }
}

fn on_link(verb: &str, from: ServerName<'_>, sign: &str, to: ServerName<'_>) -> LineDraft {
    network(Some(from), format!("you {verb} {from} {sign} {to}"))
}

fn cut_one_way(from: ServerName<'_>, to: ServerName<'_>) -> LineDraft {
    on_link("cut", from, "→", to)
        .long(format!(
            "you cut the link from {from} to {to}, in that direction only"
        ))
        .mark(Mark::Cut)
}

fn network(node: Option<ServerName<'_>>, text: String) -> LineDraft {
    LineDraft::act(node, text)
        .because(
            "Raft stays safe even if links are cut and messages are lost",
            "§2",
        )
        .otherwise("A group that contains a majority keeps working. A smaller group can't commit anything.")
}

fn link(from: Option<ServerName<'_>>, to: Option<ServerName<'_>>, settings: &LinkSettings) -> LineDraft {
    let links = match (from, to) {
        (None, None) => "all links".to_owned(),
        (Some(from), None) => format!("{from} → all"),
        (None, Some(to)) => format!("all → {to}"),
        (Some(from), Some(to)) => format!("{from} → {to}"),
    };
    let is_usual = settings.latency == LinkSettings::default().latency;
    let mut parts: Vec<String> = shares(settings).collect();
    if !is_usual {
        parts.insert(0, latency(settings.latency));
    }
    if parts.is_empty() {
        parts.push("no faults".to_owned());
    }

    LineDraft::act(from, format!("you set {links}: {}", parts.join(", ")))
        .because(
            "Raft stays safe if messages are late, lost, duplicated or reordered",
            "§2",
        )
        .value(format!("{links}: {}", parts.join(", ")))
}

fn disk(node: Option<ServerName<'_>>, settings: &DiskSettings) -> LineDraft {
    let whose = node.map_or_else(|| "all disks".to_owned(), |node| format!("{node}'s disk"));
    let takes = latency(settings.latency);
    LineDraft::act(node, format!("you set {whose}: {takes}"))
        .long(format!("you set {whose}: a sync takes {takes}"))
        .because(
            "Answers wait for the disk, so a slow disk slows down the cluster",
            "thesis §10.2.1",
        )
}

fn latency(span: Span) -> String {
    let (min, max) = (duration(span.min()), duration(span.max()));
    match (min.split_once(' '), max.split_once(' ')) {
        _ if min == max => min,
        (Some((shortest, unit)), Some((_, same))) if unit == same => format!("{shortest}–{max}"),
        _ => format!("{min} to {max}"),
    }
}

fn shares(settings: &LinkSettings) -> impl Iterator<Item = String> {
    let shares = [
        (settings.loss_ppm, "of messages lost"),
        (settings.duplication_ppm, "twice"),
        (settings.reordering_ppm, "late"),
        (settings.straggling_ppm, "very late"),
    ];
    shares
        .into_iter()
        .filter(|(ppm, _)| *ppm > 0)
        .map(|(ppm, what)| format!("{} {what}", percent(ppm)))
}
