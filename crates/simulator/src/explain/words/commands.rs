//! Texts for the commands of users and scripts.

use raft_consensus::types::NodeId;
use raft_consensus::{ReadWay, Rule};
use raft_server::machine::readable;

use super::line_draft::LineDraft;
use super::{
    SHORT_WIDTH, format_label, format_servers_or_count, gossip, manual_delivery, session, to_amount_and_unit,
};
use crate::explain::memory::NarratorMemory;
use crate::explain::narrator::Wording;
use crate::explain::phrases::{Percentage, format_count};
use crate::explain::story::Mark;
use crate::playground::names::{ServerName, ServerNames};
use crate::playground::{Command, DiskFault, DiskSettings, LinkSettings, Load, Span, Switch};

/// The reason that lines about a workload give.
const CLIENT_REQUEST_RULE: &str = "Clients send all of their requests to the leader";
/// The reason that lines about proposals give.
const PROPOSAL_RULE: &str = "A client sends its commands to the leader, which replicates them";

/// Describes a command of a user or script, e.g. `you crash S2`.
///
/// Returns `None` if the command's effect is reported instead.
#[expect(clippy::too_many_lines, reason = "one arm for each command")]
pub(crate) fn describe_command(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    command: &Command,
) -> Option<LineDraft> {
    let names = wording.names;
    let name = |id: &NodeId| names.of(*id);
    let optional_name = |id: &Option<NodeId>| id.as_ref().map(name);

    let draft = match command {
        // Client requests
        Command::Propose { to, command } => describe_proposal(memory, wording, optional_name(to), command),
        Command::OpenSession { to, timeout_ms } => {
            session::describe_open_request(optional_name(to), *timeout_ms)
        }
        Command::CloseSession { to, session } => session::describe_close_request(optional_name(to), *session),
        Command::ProposeIn {
            to,
            session,
            serial,
            command,
        } => session::describe_session_proposal(wording, optional_name(to), *session, *serial, command),
        Command::Retry { to } => session::describe_retry(memory, wording, optional_name(to)),
        Command::Read { at, query, way } => describe_read_request(optional_name(at), query, *way),
        Command::Via { node, command } => describe_command(memory, wording, command)?.via_server(name(node)),
        Command::Load(load) => describe_workload_start_or_stop(names, *load),

        // Servers, disks and clocks
        Command::Crash(node) => describe_crash(memory, name(node)),
        Command::CutPower(node) => describe_power_cut(memory, name(node)),
        Command::Tear(node) => describe_power_cut_mid_write(memory, name(node)),
        Command::Restart(node) => describe_restart_command(name(node)),
        Command::ReplaceDisk { node, files } => {
            describe_disk_replacement(memory, name(node), files.is_empty())
        }
        Command::Freeze(node) => {
            describe_freeze_or_thaw(name(node), "freeze", "it keeps its memory, but does nothing")
        }
        Command::Thaw(node) => describe_freeze_or_thaw(name(node), "thaw", "it resumes where it stopped"),
        Command::FireTimer(node) => describe_forced_timeout(name(node)),
        Command::TieTimers(servers) => describe_simultaneous_timeouts(names, servers),
        Command::SpreadTimers => describe_spread_timers(memory),
        Command::Disk { node, settings } => describe_disk_settings(optional_name(node), settings),
        Command::DiskFault { node, fault } => describe_disk_fault(name(node), *fault),
        Command::Drift { node, ppm } => describe_clock_drift(name(node), *ppm),
        Command::Snapshot(node) => describe_snapshot_command(name(node)),

        // Network and addresses
        Command::Partition(groups) => describe_partition(names, groups),
        Command::CutOnly(links) => describe_exact_link_cuts(names, links),
        Command::Cut { from, to } => {
            describe_link_action("cut", name(from), "–", name(to)).with_timeline_mark(Mark::Cut)
        }
        Command::Mend { from, to } => describe_link_action("restore", name(from), "–", name(to)),
        Command::CutOneWay { from, to } => describe_one_way_cut(name(from), name(to)),
        Command::MendOneWay { from, to } => describe_link_action("restore", name(from), "→", name(to)),
        Command::Heal => describe_connectivity_change(None, "you heal the network".to_owned()),
        Command::Link { from, to, settings } => {
            describe_link_settings(optional_name(from), optional_name(to), settings)
        }
        Command::Gossip(switch) => gossip::describe_gossip_switch(*switch),
        Command::GossipNow(node) => gossip::describe_forced_gossip(name(node)),
        Command::LoseRoute { at, of } => gossip::describe_forgotten_address(name(at), name(of)),
        Command::Readdress(node) => gossip::describe_address_change(name(node)),

        // Leadership and membership
        Command::Transfer(target) => describe_transfer_command(name(target)),
        Command::Join => describe_join(),
        Command::JoinVia(seed) => gossip::describe_join_via_seed(name(seed)),
        Command::Promote(id) => {
            describe_single_server_change(name(id), format!("you make {} a voter", name(id)))
        }
        Command::ForcePromote(id) => {
            describe_single_server_change(name(id), format!("you force {} to be a voter", name(id)))
        }
        Command::Demote(id) => {
            describe_single_server_change(name(id), format!("you make {} a learner", name(id)))
        }
        Command::Remove(id) => describe_removal(name(id)),
        Command::Reconfigure { voters, learners } => describe_reconfiguration(names, "set", voters, learners),
        Command::ForceReconfigure { voters, learners } => {
            describe_reconfiguration(names, "force", voters, learners)
        }

        // Settings and rules
        Command::ElectionTimeout { min_ms, max_ms } => describe_election_timeout_setting(*min_ms, *max_ms),
        Command::ServerTimeout { node, min_ms, max_ms } => {
            describe_server_timeout_setting(name(node), *min_ms, *max_ms)
        }
        Command::Heartbeat { every_ms } => describe_heartbeat_setting(*every_ms),
        Command::Batch { entries } => describe_batch_limit(*entries),
        Command::UncommittedLimit { bytes } => describe_uncommitted_limit(*bytes),
        Command::Compact { entries, bytes, keep } => describe_compaction_settings(*entries, *bytes, *keep),
        Command::Chunk { bytes } => describe_snapshot_chunk_size(*bytes),
        Command::AutoPromote(switch) => describe_auto_promotion_switch(*switch),
        Command::Reroute(switch) => describe_forwarding_switch(*switch),
        Command::Lease(switch) => describe_lease_switch(*switch),
        Command::PreVote(switch) => describe_pre_vote_switch(*switch),
        Command::CheckQuorum(switch) => describe_check_quorum_switch(*switch),
        Command::Break(rule) => describe_broken_rule(memory, *rule),
        Command::Keep(rule) => describe_restored_rule(memory, *rule),

        // Manual control
        Command::Manual(switch) => manual_delivery::describe_manual_mode_switch(*switch),
        Command::FinishWrite(node) => manual_delivery::describe_operation_finished_early(
            name(node),
            "write",
            "Answers wait until the disk has saved the data",
        ),
        Command::FinishSnapshot(node) => manual_delivery::describe_operation_finished_early(
            name(node),
            "snapshot",
            "Servers take snapshots on their own, and continue to work meanwhile",
        ),
        // These commands only have a message ID. The record of their effect contains the message.
        Command::Drop(_)
        | Command::Hold(_)
        | Command::Release(_)
        | Command::Deliver(_)
        | Command::Duplicate(_) => return None,
    };

    Some(draft)
}

/// Returns e.g. the line `you set timeouts: 150–300 ms`.
fn describe_election_timeout_setting(min_ms: u64, max_ms: u64) -> LineDraft {
    new_cluster_action_line(format!("you set timeouts: {min_ms}–{max_ms} ms"))
        .with_long_form(format!("you set election timeouts: {min_ms}–{max_ms} ms"))
        .with_reason(
            "Election timeouts must be much longer than a message takes, and much shorter than the \
             time between failures",
            "§5.6",
        )
}

/// Returns e.g. the line `you set S2's timeouts: 100–120 ms`.
fn describe_server_timeout_setting(node: ServerName<'_>, min_ms: u64, max_ms: u64) -> LineDraft {
    let text = if min_ms == max_ms {
        format!("you set {node}'s timeout: {min_ms} ms")
    } else {
        format!("you set {node}'s timeouts: {min_ms}–{max_ms} ms")
    };
    LineDraft::new_user_action(Some(node), text).with_reason(
        "The server that times out first usually wins the election, if its log is up-to-date",
        "§5.2",
    )
}

/// Returns e.g. the line `you set heartbeats: every 50 ms`.
fn describe_heartbeat_setting(interval_ms: u64) -> LineDraft {
    new_cluster_action_line(format!("you set heartbeats: every {interval_ms} ms")).with_reason(
        "Heartbeats must be frequent enough that no follower times out",
        "§5.2",
    )
}

/// Returns e.g. the line `you allow 8 entries per message`.
fn describe_batch_limit(max_entries: u32) -> LineDraft {
    let entries = format_count(max_entries, "entry", "entries");
    let text = format!("you allow {entries} per message");
    new_cluster_action_line(text).with_reason("A leader can send many entries in one message", "§5.3")
}

/// Returns e.g. the line `you limit uncommitted entries: 64 bytes`.
fn describe_uncommitted_limit(max_bytes: u64) -> LineDraft {
    new_cluster_action_line(format!("you limit uncommitted entries: {max_bytes} bytes")).with_reason(
        "A leader limits its uncommitted entries, so that its memory is bounded",
        "",
    )
}

/// Returns e.g. the line `you split snapshots into pieces of 32 bytes`.
fn describe_snapshot_chunk_size(bytes: u64) -> LineDraft {
    new_cluster_action_line(format!("you split snapshots into chunks of {bytes} bytes")).with_reason(
        "A snapshot is sent in chunks, so that messages stay small and heartbeats continue",
        "§7, Figure 13",
    )
}

/// Returns e.g. the line `you switch auto-promotion on`.
fn describe_auto_promotion_switch(switch: Switch) -> LineDraft {
    new_cluster_action_line(format!("you switch auto-promotion {}", format_on_or_off(switch))).with_reason(
        match switch {
            Switch::On => "A learner that has caught up can be promoted automatically",
            Switch::Off => "A learner stays a learner until a command promotes it",
        },
        "thesis §4.2.1",
    )
}

/// Returns e.g. the line `you switch request forwarding on`.
fn describe_forwarding_switch(switch: Switch) -> LineDraft {
    new_cluster_action_line(format!(
        "you switch request forwarding {}",
        format_on_or_off(switch)
    ))
    .with_reason(
        match switch {
            Switch::On => "A follower can forward a request to the leader, and return the answer",
            Switch::Off => "A follower refuses a request, and names the leader that it knows",
        },
        "thesis §6.2",
    )
}

/// Returns e.g. the line `you switch leases on`.
fn describe_lease_switch(switch: Switch) -> LineDraft {
    new_cluster_action_line(format!("you switch leases {}", format_on_or_off(switch)))
        .with_reason_premises(&[
            Rule::PromiseRunOut,
            Rule::RestartedVoterQuiet,
            Rule::LeaseNeedsCheckQuorum,
        ])
        .with_reason(
            match switch {
                Switch::On => {
                    "With a lease, a leader answers reads without asking the others: a majority ignores \
                     other candidates for that time"
                }
                Switch::Off => "Without a lease, a leader must confirm that it still leads before a read",
            },
            "thesis §6.4.1",
        )
}

/// Returns e.g. the line `you switch PreVote on`.
fn describe_pre_vote_switch(switch: Switch) -> LineDraft {
    let effect = "before starting an election, a server asks if it could win";
    describe_extension_switch("PreVote", switch, effect).with_reason(
        match switch {
            Switch::On => "With PreVote, a server asks if it would win before it increases its term",
            Switch::Off => "Without PreVote, a server increases its term even if it can't win",
        },
        "thesis §9.6",
    )
}

/// Returns e.g. the line `you switch CheckQuorum on`.
fn describe_check_quorum_switch(switch: Switch) -> LineDraft {
    let effect = "a leader without a majority steps down";
    describe_extension_switch("CheckQuorum", switch, effect)
        .with_reason_premises(&[Rule::PromiseRunOut])
        .with_reason(
            match switch {
                Switch::On => {
                    "With CheckQuorum, a leader steps down if it does not hear from a majority, and \
                     followers with a leader ignore other candidates"
                }
                Switch::Off => {
                    "Without CheckQuorum, a leader keeps its role even if it hears from no majority"
                }
            },
            "thesis §6.2, §4.2.3",
        )
}

/// Describes that the user switched a rule of Raft off: `you break one-vote-per-term`.
fn describe_broken_rule(memory: &NarratorMemory, rule: Rule) -> LineDraft {
    let remark = match memory.count_voters() {
        count if rule == Rule::Majority && count % 2 == 1 => {
            format!(". Nothing changes: half of {count} voters, rounded up, is still a majority")
        }
        _ => String::new(),
    };

    let reason = format!("This rule no longer applies: {}", rule.sentence());
    new_cluster_action_line(format!("you break {rule}"))
        .with_long_form(format!("you break the rule {rule}{remark}"))
        .with_reason(&reason, rule.section())
}

/// Describes that the user switched a rule back on: `you restore one-vote-per-term`.
fn describe_restored_rule(memory: &NarratorMemory, rule: Rule) -> LineDraft {
    // If only a part of the rule was off, the line names that part.
    let restored_rule = memory.find_broken_part_of_rule(rule);
    new_cluster_action_line(format!("you restore {restored_rule}"))
        .with_long_form(format!("you restore the rule {restored_rule}"))
        .with_reason(restored_rule.sentence(), restored_rule.section())
}

/// Returns the line `you add a new server`.
fn describe_join() -> LineDraft {
    new_cluster_action_line("you add a new server".to_owned())
        .with_long_form("you add a new server as a non-voting learner".to_owned())
        .with_reason(
            "A joining server gets its ID from the log. IDs are never reused",
            "thesis §4.4",
        )
}

/// Returns e.g. the line `you remove S2`.
fn describe_removal(server: ServerName<'_>) -> LineDraft {
    describe_single_server_change(server, format!("you remove {server}"))
        .with_long_form(format!("you remove {server} from the cluster"))
}

/// Returns e.g. the line `you set the voters: S1 S2 S3`. `verb` is `set` or `force`.
fn describe_reconfiguration(
    names: &ServerNames,
    verb: &str,
    voters: &[NodeId],
    learners: &[NodeId],
) -> LineDraft {
    let voters = format_servers_or_count(names, voters);
    let text = if learners.is_empty() {
        format!("you {verb} the voters: {voters}")
    } else {
        let learners = format_servers_or_count(names, learners);
        format!("you {verb} the voters: {voters}, learners: {learners}")
    };

    new_cluster_action_line(text)
        .with_reason_premises(&[Rule::JointNeedsBothMajorities])
        .with_reason(
            "A change of several voters uses joint consensus: every decision needs both majorities",
            "§6",
        )
}

/// Describes a request of a simulated client: `a client proposes x=1 at S2`.
///
/// Returns `None` unless the command is a proposal or a read for a specific server.
pub(crate) fn describe_simulated_client_request(
    wording: Wording<'_>,
    command: &Command,
) -> Option<LineDraft> {
    let draft = match command {
        Command::Propose {
            to: Some(server),
            command,
        } => {
            let server = wording.names.of(*server);
            let command = wording.describe_typed_command(command);
            LineDraft::new_step(server, format!("a client proposes {command} at {server}"))
                .with_reason(PROPOSAL_RULE, "§8")
                .with_fact(format!("the command: {command}"))
                .with_counterfactual(
                    "A server that is not the leader refuses, and names the leader it knows.",
                )
        }
        Command::Read {
            at: Some(server),
            query,
            way,
        } => {
            let server = wording.names.of(*server);
            let query = format_label(&readable(query.as_bytes()));
            let (method, reason) = read_method_phrase_and_explanation(*way);
            LineDraft::new_step(server, format!("a client reads {query} at {server}"))
                .with_long_form(format!("a client reads {query} at {server}, {method}"))
                .with_reason(reason, "§8, thesis §6.4")
                .with_fact(format!("the question: {query}"))
        }
        _ => return None,
    };

    Some(draft)
}

/// Returns the line `you start a workload`, or `you stop the workload` if `load` is `None`.
fn describe_workload_start_or_stop(names: &ServerNames, load: Option<Load>) -> LineDraft {
    let Some(load) = load else {
        return new_cluster_action_line("you stop the workload".to_owned())
            .with_reason(CLIENT_REQUEST_RULE, "§8");
    };
    let Load {
        per_second,
        keys,
        skew,
        reads,
        at: target,
    } = load;

    let target_suffix = match target {
        Some(server) => format!(" at {}", names.of(server)),
        None => String::new(),
    };
    let frequency = match per_second {
        1 => "once".to_owned(),
        count => format!("{count} times"),
    };

    new_cluster_action_line("you start a workload".to_owned())
        .with_long_form(format!(
            "you start a workload: {frequency} per second{target_suffix}"
        ))
        .with_reason(CLIENT_REQUEST_RULE, "§8")
        .with_fact(format!("keys: {keys}"))
        .with_fact(format!(
            "skew: {skew} % of the requests are always for the first key"
        ))
        .with_fact(format!("reads: {reads} %"))
}

/// Returns a phrase that names the read method, e.g. `by lease`, and a sentence that explains it.
fn read_method_phrase_and_explanation(way: ReadWay) -> (&'static str, &'static str) {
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
        ReadWay::Local => (
            "locally: the server asks no other",
            "A local read uses only the entries that this server has applied, so it can be stale",
        ),
    }
}

/// Returns e.g. the line `you read x at S2`. Without a `target`, the read goes to the leader.
fn describe_read_request(target: Option<ServerName<'_>>, query: &str, way: ReadWay) -> LineDraft {
    let query = format_label(&readable(query.as_bytes()));
    let destination = match target {
        Some(server) => format!("at {server}"),
        None => "at the leader".to_owned(),
    };
    let (method, reason) = read_method_phrase_and_explanation(way);

    LineDraft::new_user_action(target, format!("you read {query} {destination}"))
        .with_long_form(format!("you read {query} {destination}, {method}"))
        .with_reason(reason, "§8, thesis §6.4")
        .with_fact(format!("the question: {query}"))
}

/// Returns e.g. the line `you make S2's clock 5 % fast`. The drift is in parts per million.
fn describe_clock_drift(node: ServerName<'_>, drift_ppm: i32) -> LineDraft {
    let percentage = Percentage(drift_ppm.unsigned_abs());
    let text = match drift_ppm {
        0 => format!("you correct {node}'s clock"),
        1.. => format!("you make {node}'s clock {percentage} fast"),
        ..0 => format!("you make {node}'s clock {percentage} slow"),
    };

    LineDraft::new_user_action(Some(node), text)
        .with_reason(
            "Each server measures all of its waiting times with its own clock",
            "§5.6",
        )
        .with_counterfactual_premise(Rule::LeaseAllowsForDrift)
        .with_counterfactual(
            "If clocks differ by more than a tenth, a leader can use a lease that has ended.",
        )
}

/// Returns e.g. the line `you set snapshots: every 10 entries`, or `you switch snapshots off`.
fn describe_compaction_settings(
    entry_threshold: Option<u64>,
    byte_threshold: Option<u64>,
    retained_entries: u64,
) -> LineDraft {
    let mut thresholds = Vec::new();
    if let Some(count) = entry_threshold {
        thresholds.push(format!("{count} entries"));
    }
    if let Some(count) = byte_threshold {
        thresholds.push(format!("{count} bytes"));
    }

    if thresholds.is_empty() {
        return new_cluster_action_line("you switch snapshots off".to_owned())
            .with_reason("Without snapshots, the log grows with every request", "§7");
    }

    let interval = thresholds.join(", ");
    new_cluster_action_line(format!("you set snapshots: every {interval}"))
        .with_long_form(format!(
            "you make servers take a snapshot every {interval}, and keep {retained_entries} old \
             entries in the log"
        ))
        .with_reason(
            "The log grows with every request. After a snapshot, a server can discard the entries before it",
            "§7",
        )
        .with_fact(format!("entries kept after a snapshot: {retained_entries}"))
        .with_counterfactual("Frequent snapshots cost time. Rare ones need more space and a longer replay.")
}

/// Returns e.g. the line `you take a snapshot at S2`.
fn describe_snapshot_command(node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you take a snapshot at {node}"))
        .with_reason("Each server takes snapshots of its own applied state", "§7")
}

/// Returns e.g. the line `you transfer leadership to S2`.
fn describe_transfer_command(target: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(target), format!("you transfer leadership to {target}")).with_reason(
        "A leader can transfer its leadership to another server",
        "thesis §3.10",
    )
}

/// Creates a line with `text`, and explains why one server's membership can change safely.
fn describe_single_server_change(server: ServerName<'_>, text: String) -> LineDraft {
    LineDraft::new_user_action(Some(server), text).with_reason(
        "One voter can be added or removed at a time, because then old and new majorities always overlap",
        "thesis §4.1",
    )
}

fn format_on_or_off(switch: Switch) -> &'static str {
    match switch {
        Switch::Off => "off",
        Switch::On => "on",
    }
}

/// Returns e.g. the line `you switch PreVote on`.
///
/// The paper lacks these extensions, so a name alone says too little. When an extension is switched
/// on, the long form adds its `effect`.
fn describe_extension_switch(extension: &str, switch: Switch, effect: &str) -> LineDraft {
    let short = format!("you switch {extension} {}", format_on_or_off(switch));
    match switch {
        Switch::On => new_cluster_action_line(short.clone()).with_long_form(format!("{short}: {effect}")),
        Switch::Off => new_cluster_action_line(short),
    }
}

/// Creates a line about a user's action that concerns no single server.
fn new_cluster_action_line(text: String) -> LineDraft {
    LineDraft::new_user_action(None, text)
}

/// Returns e.g. the line `you propose x=1 at S2`. Without a `target`, it goes to the leader.
fn describe_proposal(
    memory: &NarratorMemory,
    wording: Wording<'_>,
    target: Option<ServerName<'_>>,
    command: &str,
) -> LineDraft {
    let command_label = wording.describe_typed_command(command);
    let receiver = target.or_else(|| memory.find_highest_term_leader().map(|id| wording.names.of(id)));
    let destination = match (target, receiver) {
        (Some(node), _) => format!("at {node}"),
        (None, Some(leader)) => format!("at {leader}, the leader"),
        (None, None) => "at the leader".to_owned(),
    };

    LineDraft::new_user_action(receiver, format!("you propose {command_label} {destination}"))
        .with_reason(PROPOSAL_RULE, "§8")
        .with_fact(format!("the command: {command_label}"))
        .with_counterfactual("A server that is not the leader refuses, and names the leader it knows.")
}

/// Returns e.g. the line `you crash S2`.
fn describe_crash(memory: &NarratorMemory, node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you crash {node}"))
        .with_reason(
            "A crash ends the process. The server loses its memory, but its files survive",
            "",
        )
        .with_fact(format_durable_state(memory, node))
        .with_timeline_mark(Mark::Crash)
}

/// Returns e.g. the line `you cut S2's power`.
fn describe_power_cut(memory: &NarratorMemory, node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you cut {node}'s power"))
        .with_reason(
            "A power failure erases the server's memory, and all data that is not synced yet",
            "",
        )
        .with_fact(format_durable_state(memory, node))
        .with_timeline_mark(Mark::Crash)
}

/// Returns e.g. the line `you cut S2's power mid-write`.
fn describe_power_cut_mid_write(memory: &NarratorMemory, node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you cut {node}'s power mid-write"))
        .with_long_form(format!("you cut {node}'s power while it writes"))
        .with_reason(
            "Unsynced data can be lost, partly or completely. The next start removes an incomplete end",
            "",
        )
        .with_fact(format_durable_state(memory, node))
        .with_timeline_mark(Mark::Crash)
}

/// Returns e.g. the line `you break S2's disk: syncs fail`.
fn describe_disk_fault(node: ServerName<'_>, fault: DiskFault) -> LineDraft {
    let (text, reason) = match fault {
        DiskFault::SyncsFail => (
            format!("you break {node}'s disk: syncs fail"),
            "After a failed sync, the content of the disk is unknown. So the server stops, \
             and does not retry",
        ),
        DiskFault::Full(free_bytes) => (
            format!("you fill {node}'s disk: {free_bytes} bytes left"),
            "A server that can't write must stop, because it can't keep its data",
        ),
        DiskFault::Mended => (
            format!("you repair {node}'s disk"),
            "A restarted server uses the data on its disk",
        ),
    };

    LineDraft::new_user_action(Some(node), text).with_reason(reason, "")
}

/// Returns e.g. `S2: term 3, synced up to 7`.
fn format_durable_state(memory: &NarratorMemory, node: ServerName<'_>) -> String {
    let state = memory.node(node.id);
    format!("{node}: term {}, synced up to {}", state.term, state.durable)
}

/// Returns the line `you wipe S2's disk`, or `you change S2's files` if the new disk is not empty.
fn describe_disk_replacement(memory: &NarratorMemory, node: ServerName<'_>, is_empty: bool) -> LineDraft {
    let text = if is_empty {
        format!("you wipe {node}'s disk")
    } else {
        format!("you change {node}'s files")
    };

    LineDraft::new_user_action(Some(node), text)
        .with_timeline_mark(Mark::Crash)
        .with_reason(
            "Raft assumes that a disk keeps its data. A server that forgets can vote twice, or elect a \
             leader that lacks a committed entry",
            "thesis §3.8",
        )
        .with_fact(format_durable_state(memory, node))
}

/// Returns e.g. the line `you restart S2`.
fn describe_restart_command(node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you restart {node}")).with_reason(
        "A server starts with the term, vote and log on its disk, and as a follower",
        "Figure 2",
    )
}

/// Returns e.g. the line `you freeze S2`. The long form adds the `effect`.
fn describe_freeze_or_thaw(node: ServerName<'_>, verb: &str, effect: &str) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you {verb} {node}"))
        .with_long_form(format!("you {verb} {node}: {effect}"))
        .with_reason_premises(Rule::ALL)
        .with_reason(
            "A server can pause for any length of time. Raft's safety does not depend on timing",
            "§5.6",
        )
}

/// Returns e.g. the line `you make S2 time out`.
fn describe_forced_timeout(node: ServerName<'_>) -> LineDraft {
    LineDraft::new_user_action(Some(node), format!("you make {node} time out")).with_reason(
        "On a timeout, a follower or a candidate starts an election. A leader only sends heartbeats",
        "§5.2",
    )
}

/// Returns e.g. the line `you make S1 S2 time out`. An empty list means all servers.
fn describe_simultaneous_timeouts(names: &ServerNames, servers: &[NodeId]) -> LineDraft {
    let server_list = if servers.is_empty() {
        "all servers".to_owned()
    } else {
        format_servers_or_count(names, servers)
    };

    new_cluster_action_line(format!("you make {server_list} time out"))
        .with_long_form(format!("you make {server_list} time out at the same moment"))
        .with_reason_premises(&[Rule::OneVotePerTerm])
        .with_reason(
            "Simultaneous candidates split the vote. Random timeouts make this rare",
            "§5.2",
        )
}

/// Returns the line `you spread the timers`.
fn describe_spread_timers(memory: &NarratorMemory) -> LineDraft {
    // The timers are spread over the common range of timeouts.
    if memory.faults.is_common_timeout_fixed() {
        return new_cluster_action_line("you spread the timers".to_owned())
            .with_long_form("you spread the timers, but the timeout is fixed, so all are equal".to_owned())
            .with_reason(
                "Raft needs a range of timeouts, so that one server times out first",
                "§5.2",
            );
    }

    new_cluster_action_line("you spread the timers".to_owned())
        .with_long_form("you spread the timers: one expires well before the others".to_owned())
        .with_reason(
            "Election timeouts are random, so that usually a single server times out first",
            "§5.2",
        )
}

/// Returns e.g. the line `you partition S1 S2 | S3 S4 S5`, or `you cut S1 off` for a single server.
fn describe_partition(names: &ServerNames, groups: &[Vec<NodeId>]) -> LineDraft {
    let group_lists: Vec<String> = groups
        .iter()
        .map(|group| format_servers_or_count(names, group))
        .collect();
    let long = match groups {
        [isolated, others] | [others, isolated] if isolated.len() == 1 && others.len() > 1 => {
            format!("you cut {} off", names.of(isolated[0]))
        }
        _ => format!("you partition {}", group_lists.join(" | ")),
    };
    let short = if unicode_ellipsis::str_width(&long) <= SHORT_WIDTH {
        long.clone()
    } else {
        format!("you partition them into {} groups", groups.len())
    };

    let mut draft = describe_connectivity_change(None, short)
        .with_long_form(long)
        .with_timeline_mark(Mark::Cut);
    for group_list in group_lists {
        draft = draft.with_fact(format!("reach each other: {group_list}"));
    }

    draft
}

/// Describes a command that cuts the given `(from, to)` links and restores all others:
/// `you cut S1 → S2 and no other link`.
fn describe_exact_link_cuts(names: &ServerNames, links: &[(NodeId, NodeId)]) -> LineDraft {
    let format_link = |&(from, to): &(NodeId, NodeId)| format!("{} → {}", names.of(from), names.of(to));
    let link_names: Vec<String> = links.iter().map(format_link).collect();

    // A link that is cut both ways is listed twice, but counts once.
    let one_way_count = links
        .iter()
        .filter(|&&(from, to)| !links.contains(&(to, from)))
        .count();
    let two_way_count = (links.len() - one_way_count) / 2;
    let count = format_count(one_way_count + two_way_count, "link", "links");
    let direction = match (one_way_count, two_way_count) {
        (0, _) => " both ways".to_owned(),
        (_, 0) => " in one direction".to_owned(),
        _ => format!(", {one_way_count} only one way,"),
    };

    match links.len() {
        0 => describe_connectivity_change(None, "you restore all links".to_owned()),
        1 => describe_connectivity_change(None, format!("you cut {} and no other link", link_names[0]))
            .with_timeline_mark(Mark::Cut),
        _ => describe_connectivity_change(None, format!("you cut {count} and restore all others"))
            .with_long_form(format!("you cut {count}{direction} and restore all others"))
            .with_fact(link_names.join(", "))
            .with_timeline_mark(Mark::Cut),
    }
}

/// Returns e.g. the line `you cut S1 – S2`, or `you restore S1 → S2` for one direction.
fn describe_link_action(
    verb: &str,
    from: ServerName<'_>,
    direction_symbol: &str,
    to: ServerName<'_>,
) -> LineDraft {
    describe_connectivity_change(Some(from), format!("you {verb} {from} {direction_symbol} {to}"))
}

/// Returns e.g. the line `you cut S1 → S2`.
fn describe_one_way_cut(from: ServerName<'_>, to: ServerName<'_>) -> LineDraft {
    describe_link_action("cut", from, "→", to)
        .with_long_form(format!(
            "you cut the link from {from} to {to}, in that direction only"
        ))
        .with_timeline_mark(Mark::Cut)
}

/// Creates a line with `text`, and explains how Raft copes with cut links.
fn describe_connectivity_change(node: Option<ServerName<'_>>, text: String) -> LineDraft {
    LineDraft::new_user_action(node, text)
        .with_reason_premises(Rule::ALL)
        .with_reason(
            "Raft stays safe even if links are cut and messages are lost",
            "§2",
        )
        .with_counterfactual(
            "A group that contains a majority keeps working. A smaller group can't commit anything.",
        )
}

/// Returns e.g. the line `you set S1 → S2: 30 % lost`. `None` means all servers.
fn describe_link_settings(
    from: Option<ServerName<'_>>,
    to: Option<ServerName<'_>>,
    settings: &LinkSettings,
) -> LineDraft {
    let links = match (from, to) {
        (None, None) => "all links".to_owned(),
        (Some(from), None) => format!("{from} → all"),
        (None, Some(to)) => format!("all → {to}"),
        (Some(from), Some(to)) => format!("{from} → {to}"),
    };

    let summary = summarize_link_faults(settings, "of messages lost");
    // The Story is narrow. With the full phrase, it would end before the word `lost`.
    let short_summary = summarize_link_faults(settings, "lost");

    LineDraft::new_user_action(from, format!("you set {links}: {short_summary}"))
        .with_long_form(format!("you set {links}: {summary}"))
        .with_reason_premises(Rule::ALL)
        .with_reason(
            "Raft stays safe if messages are late, lost, duplicated or reordered",
            "§2",
        )
        .with_fact(format!("{links}: {summary}"))
}

/// Returns e.g. the line `you set S2's disk: 5–10 ms`. `None` means all servers.
fn describe_disk_settings(node: Option<ServerName<'_>>, settings: &DiskSettings) -> LineDraft {
    let disks = match node {
        Some(node) => format!("{node}'s disk"),
        None => "all disks".to_owned(),
    };
    let sync_time = format_latency_range(settings.latency);

    LineDraft::new_user_action(node, format!("you set {disks}: {sync_time}"))
        .with_long_form(format!("you set {disks}: a sync takes {sync_time}"))
        .with_reason_premises(&[
            Rule::PersistVoteBeforeAnswering,
            Rule::PersistEntriesBeforeAcknowledging,
        ])
        .with_reason(
            "Answers wait for the disk, so a slow disk can slow down the cluster",
            "thesis §10.2.1",
        )
}

/// Returns e.g. `5 ms`, `5–10 ms` or `500 ms to 12 s`.
fn format_latency_range(range: Span) -> String {
    let (min, min_unit) = to_amount_and_unit(range.min());
    let (max, max_unit) = to_amount_and_unit(range.max());

    if min_unit != max_unit {
        format!("{min} {min_unit} to {max} {max_unit}")
    } else if min == max {
        format!("{min} {min_unit}")
    } else {
        format!("{min}–{max} {max_unit}")
    }
}

/// Returns e.g. `50–80 ms, 30 % lost, 5 % twice`, or `no faults`. `loss_phrase` follows the loss rate.
fn summarize_link_faults(settings: &LinkSettings, loss_phrase: &str) -> String {
    let mut faults = Vec::new();
    if settings.latency != LinkSettings::default().latency {
        faults.push(format_latency_range(settings.latency));
    }

    let rates = [
        (settings.loss_ppm, loss_phrase),
        (settings.duplication_ppm, "twice"),
        (settings.reordering_ppm, "late"),
        (settings.straggling_ppm, "very late"),
    ];
    for (ppm, effect) in rates {
        if ppm > 0 {
            faults.push(format!("{} {effect}", Percentage(ppm)));
        }
    }

    if faults.is_empty() {
        "no faults".to_owned()
    } else {
        faults.join(", ")
    }
}
