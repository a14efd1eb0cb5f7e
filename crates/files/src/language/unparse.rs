//! Formats a command as the line that a user would type. This is the inverse of the parser.

pub(super) mod run;
pub(super) mod settings;

use std::time::Duration;

use raft_consensus::ReadWay;
use raft_consensus::types::NodeId;
use raft_simulator::explain::phrases::Percentage;
use raft_simulator::playground::{
    Command, DiskFault, LinkSettings, Load, MessageId, NODES_MAX, ServerNames, Span, Switch,
};
use ron::Options;
use ron::extensions::Extensions;

use super::shape::find_shape_arguments;
use super::typed_request::find_request_text;
use super::{ParseContext, parse_cluster_commands};

/// Returns a line that parses to exactly this command in the cluster, e.g. `crash S3`. If there is
/// no such line, returns the command in RON.
pub(crate) fn unparse_command(command: &Command, context: &ParseContext<'_>) -> String {
    let parses_back =
        |line: &str| parse_cluster_commands(line, context).is_ok_and(|parsed| parsed == [command.clone()]);

    list_candidate_command_lines(command, context)
        .into_iter()
        .find(|line| is_safe_in_lecture(line) && parses_back(line))
        .unwrap_or_else(|| format_as_ron(command))
}

/// True if a Markdown lecture can hold this line. There, ` #` starts a comment, and the only
/// whitespace in a line is the space.
fn is_safe_in_lecture(line: &str) -> bool {
    let is_unusual_whitespace = |character: char| character.is_whitespace() && character != ' ';
    !line.contains(" #") && !line.contains(is_unusual_whitespace)
}

/// Returns the line that sends a client request to `server` instead of the leader, e.g.
/// `write S2 x=1`. Returns `None` for any other command.
pub fn format_redirected_request(
    request: &Command,
    server: NodeId,
    context: &ParseContext<'_>,
) -> Option<String> {
    let mut request = request.clone();
    match &mut request {
        Command::Propose { to, .. }
        | Command::ProposeIn { to, .. }
        | Command::CloseSession { to, .. }
        | Command::Retry { to }
        | Command::Read { at: to, .. } => *to = Some(server),
        _ => return None,
    }
    Some(unparse_command(&request, context))
}

/// Returns the line of a write or a read with another text. Returns `None` for any other command.
pub(super) fn format_request_with_text(
    request: &Command,
    new_text: &str,
    context: &ParseContext<'_>,
) -> Option<String> {
    let mut request = request.clone();
    let (Command::Propose { command: text, .. }
    | Command::ProposeIn { command: text, .. }
    | Command::Read { query: text, .. }) = &mut request
    else {
        return None;
    };
    new_text.clone_into(text);
    format_client_command(&request, &context.names.display_names())
}

/// Serializes a command as in script files, e.g. `Crash(3)`.
pub(super) fn format_as_ron(command: &Command) -> String {
    let extensions = Extensions::IMPLICIT_SOME | Extensions::UNWRAP_NEWTYPES;
    Options::default()
        .with_default_extension(extensions)
        .to_string(command)
        .expect("strings, numbers, lists and enums can be serialized")
}

/// Returns lines that may parse to `command`, the most natural one first. They are not verified.
fn list_candidate_command_lines(command: &Command, context: &ParseContext<'_>) -> Vec<String> {
    let names = context.names.display_names();
    if let Some(line) = format_client_command(command, &names) {
        // A text that would be corrected or refused needs quotes.
        let quoted_line = find_request_text(command)
            .and_then(|text| format_request_with_text(command, &format!("\"{text}\""), context));
        return [Some(line), quoted_line].into_iter().flatten().collect();
    }

    // Only client commands contain free text. In all other lines, each `S1` is a server, so it is
    // safe to replace it with the custom name.
    let lines = list_candidates_with_default_names(command, context, &names);
    lines.iter().map(|line| names.replace_usual_names(line)).collect()
}

/// Like [`list_candidate_command_lines`], for commands other than client requests. The lines use default
/// server names, e.g. `elect S2` and `fire-timer S2`.
fn list_candidates_with_default_names(
    command: &Command,
    context: &ParseContext<'_>,
    names: &ServerNames,
) -> Vec<String> {
    match command {
        Command::FireTimer(id) => vec![format!("elect {id}"), format!("fire-timer {id}")],
        Command::Partition(groups) => {
            let mut lines = Vec::new();
            if let Some(first_server) = groups.iter().flatten().next() {
                lines.push(format!("isolate {first_server}"));
            }
            lines.push(format_partition(groups, names));
            lines
        }
        Command::CutOnly(_) => {
            let ids: Vec<NodeId> = context.cluster.nodes.iter().map(|node| node.id).collect();
            match find_shape_arguments(command, &ids) {
                Some(arguments) => vec![format!("shape {arguments}")],
                None => Vec::new(),
            }
        }
        Command::Link { from, to, settings } => format_link_setting_lines(from.zip(*to), settings),
        Command::Drop(id) => format_message_command_variants("drop", *id, context),
        Command::Hold(id) => format_message_command_variants("hold", *id, context),
        Command::Release(id) => format_message_command_variants("release", *id, context),
        Command::Deliver(id) => format_message_command_variants("deliver", *id, context),
        Command::Duplicate(id) => format_message_command_variants("duplicate", *id, context),
        Command::Via { node, command } => {
            let lines = list_candidates_with_default_names(command, context, names);
            lines.iter().map(|line| format!("{line} via {node}")).collect()
        }
        _ => {
            let line =
                format_server_command(command, names).or_else(|| format_cluster_command(command, names));
            line.into_iter().collect()
        }
    }
}

/// Returns e.g. `write S2 x=1` or `read x by lease`, or `None` if this is not a client command.
fn format_client_command(command: &Command, names: &ServerNames) -> Option<String> {
    let receiver = |id: &Option<NodeId>| format_optional_server(*id, names);

    Some(match command {
        Command::Propose { to, command } => format!("write{} {command}", receiver(to)),
        Command::OpenSession { timeout_ms, .. } if *timeout_ms == Command::SESSION_TIMEOUT_MS => {
            "open-session".to_owned()
        }
        Command::OpenSession { timeout_ms, .. } => format!("open-session {timeout_ms}ms"),
        Command::CloseSession { to, session } => format!("close-session {session}{}", receiver(to)),
        Command::ProposeIn {
            to,
            session,
            serial,
            command,
        } => {
            let serial = serial.map(|serial| serial.to_string()).unwrap_or_default();
            format!("propose-in {session}{serial}{} {command}", receiver(to))
        }
        Command::Retry { to } => format!("retry{}", receiver(to)),
        Command::Read { at, query, way } => {
            let suffix = match way {
                ReadWay::Index => "",
                ReadWay::Log => " by log",
                ReadWay::Lease => " by lease",
                ReadWay::Local => " locally",
            };
            format!("read{} {query}{suffix}", receiver(at))
        }
        Command::Load(None) => "workload off".to_owned(),
        Command::Load(Some(load)) => names.replace_usual_names(&format_workload(load)),
        _ => return None,
    })
}

/// Returns e.g. `workload 5 reads 50 at S2`. Options that have their default value are omitted.
fn format_workload(load: &Load) -> String {
    let defaults = Load::default();
    let mut parts = vec![format!("workload {}", load.per_second)];

    if load.keys != defaults.keys {
        parts.push(format!("keys {}", load.keys));
    }
    if load.skew != defaults.skew {
        parts.push(format!("skew {}", load.skew));
    }
    if load.reads != defaults.reads {
        parts.push(format!("reads {}", load.reads));
    }
    if let Some(receiver) = load.at {
        parts.push(format!("at {receiver}"));
    }
    parts.join(" ")
}

/// Formats a command for a server's process, timers, disk, clock or address, e.g. `crash S3`.
/// Returns `None` for other commands. The line uses default server names.
fn format_server_command(command: &Command, names: &ServerNames) -> Option<String> {
    Some(match command {
        Command::Crash(id) => format!("crash {id}"),
        Command::CutPower(id) => format!("cut-power {id}"),
        Command::Tear(id) => format!("tear {id}"),
        Command::Restart(id) => format!("restart {id}"),
        Command::ReplaceDisk { node, files } if files.is_empty() => format!("wipe {node}"),
        Command::ServerTimeout { node, min_ms, max_ms } => {
            format!("election-timeout {node} {min_ms}..{max_ms}")
        }
        Command::Freeze(id) => format!("freeze {id}"),
        Command::Thaw(id) => format!("thaw {id}"),
        Command::TieTimers(ids) if ids.is_empty() => "tie-timers".to_owned(),
        Command::TieTimers(ids) => format!("tie-timers {}", format_server_list(ids, names)),
        Command::SpreadTimers => "spread-timers".to_owned(),
        Command::Disk { node, settings } => {
            let server = format_optional_server(*node, ServerNames::usual());
            format!("disk{server} {}", format_millis_range(settings.latency))
        }
        Command::DiskFault { node, fault } => match fault {
            DiskFault::SyncsFail => format!("disk {node} fails"),
            DiskFault::Full(0) => format!("disk {node} full"),
            DiskFault::Full(room) => format!("disk {node} full {room}"),
            DiskFault::Mended => format!("disk {node} repaired"),
        },
        Command::Drift { node, ppm } => format!("drift {node} {:#}", Percentage(*ppm)),
        Command::Snapshot(id) => format!("snapshot {id}"),
        Command::Readdress(id) => format!("readdress {id}"),
        Command::LoseRoute { at, of } => format!("lose-route {at} of {of}"),
        Command::FinishWrite(id) => format!("finish-write {id}"),
        Command::FinishSnapshot(id) => format!("finish-snapshot {id}"),
        Command::GossipNow(id) => format!("gossip-now {id}"),
        _ => return None,
    })
}

/// Formats a command for links, limits, membership, options or rules, e.g. `cut S1-S2` or
/// `prevote on`. Returns `None` for other commands. The line uses default server names.
fn format_cluster_command(command: &Command, names: &ServerNames) -> Option<String> {
    Some(match command {
        Command::Cut { from, to } => format!("cut {from}-{to}"),
        Command::CutOneWay { from, to } => format!("cut {from}>{to}"),
        Command::Mend { from, to } => format!("restore {from}-{to}"),
        Command::MendOneWay { from, to } => format!("restore {from}>{to}"),
        Command::Heal => "heal".to_owned(),
        Command::ElectionTimeout { min_ms, max_ms } => format!("election-timeout {min_ms}..{max_ms}"),
        // Without a unit, a small number could be a server.
        Command::Heartbeat { every_ms } if *every_ms <= NODES_MAX => format!("heartbeat {every_ms}ms"),
        Command::Heartbeat { every_ms } => format!("heartbeat {every_ms}"),
        Command::Batch { entries } => format!("batch {entries}"),
        Command::UncommittedLimit { bytes } => format!("uncommitted-limit {bytes}"),
        Command::Compact { entries, bytes, keep } => match (entries, bytes) {
            (Some(entries), _) => format!("compact {entries} keep {keep}"),
            (None, Some(bytes)) => format!("compact {bytes} bytes keep {keep}"),
            (None, None) => "compact off".to_owned(),
        },
        Command::Chunk { bytes } => format!("chunk {bytes}"),
        Command::Transfer(id) => format!("transfer {id}"),
        Command::Join => "join".to_owned(),
        Command::JoinVia(id) => format!("join via {id}"),
        Command::Promote(id) => format!("promote {id}"),
        Command::ForcePromote(id) => format!("promote {id} force"),
        Command::Demote(id) => format!("demote {id}"),
        Command::Remove(id) => format!("remove {id}"),
        Command::Reconfigure { voters, learners } => format_reconfigure(voters, learners, names),
        Command::ForceReconfigure { voters, learners } => {
            format_reconfigure(voters, learners, names) + " force"
        }
        Command::AutoPromote(switch) => format_switch("autopromote", *switch),
        Command::Reroute(switch) => format_switch("reroute", *switch),
        Command::Gossip(switch) => format_switch("gossip", *switch),
        Command::PreVote(switch) => format_switch("prevote", *switch),
        Command::CheckQuorum(switch) => format_switch("checkquorum", *switch),
        Command::Lease(switch) => format_switch("lease", *switch),
        Command::Manual(switch) => format_switch("manual", *switch),
        Command::Break(rule) => format!("break {rule}"),
        Command::Keep(rule) => format!("keep {rule}"),
        _ => return None,
    })
}

/// Returns e.g. `prevote on`.
fn format_switch(verb: &str, switch: Switch) -> String {
    let state = if switch.is_on() { "on" } else { "off" };
    format!("{verb} {state}")
}

/// Returns e.g. `reconfigure 1,2,3`, or `reconfigure 1,2 + 3` if there are learners.
fn format_reconfigure(voters: &[NodeId], learners: &[NodeId], names: &ServerNames) -> String {
    let voter_list = format_server_list(voters, names);
    if learners.is_empty() {
        format!("reconfigure {voter_list}")
    } else {
        format!(
            "reconfigure {voter_list} + {}",
            format_server_list(learners, names)
        )
    }
}

/// Returns e.g. `partition 1,2|3,4,5`.
fn format_partition(groups: &[Vec<NodeId>], names: &ServerNames) -> String {
    let server_lists: Vec<String> = groups
        .iter()
        .map(|group| format_server_list(group, names))
        .collect();
    format!("partition {}", server_lists.join("|"))
}

/// Returns one line for each setting of a link, e.g. `loss S1>S2 30%`, and then `shape flaky`.
/// Usually the user has changed only one setting. A `link` of `None` means all links.
fn format_link_setting_lines(link: Option<(NodeId, NodeId)>, settings: &LinkSettings) -> Vec<String> {
    let link = match link {
        Some((from, to)) => format!(" {from}>{to}"),
        None => String::new(),
    };

    vec![
        format!("latency{link} {}", format_millis_range(settings.latency)),
        format!("loss{link} {:#}", Percentage(settings.loss_ppm)),
        format!("duplication{link} {:#}", Percentage(settings.duplication_ppm)),
        format!("reordering{link} {:#}", Percentage(settings.reordering_ppm)),
        format!("straggling{link} {:#}", Percentage(settings.straggling_ppm)),
        "shape flaky".to_owned(),
    ]
}

/// Returns lines that name a message by its link and by its number, e.g. `drop S1>S2` and
/// `drop 17`.
fn format_message_command_variants(verb: &str, id: MessageId, context: &ParseContext<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(message) = context.cluster.messages.iter().find(|message| message.id == id) {
        lines.push(format!(
            "{verb} {}>{}",
            message.envelope.from, message.envelope.to
        ));
    }
    lines.push(format!("{verb} {id}"));
    lines
}

/// Returns a space and the server's name, or an empty string for `None`.
fn format_optional_server(id: Option<NodeId>, names: &ServerNames) -> String {
    match id {
        Some(id) => format!(" {}", names.of(id)),
        None => String::new(),
    }
}

/// Returns e.g. `1,2`. If there are custom names, returns `S1,S2`, in which the caller can replace
/// the default names.
fn format_server_list(ids: &[NodeId], names: &ServerNames) -> String {
    let format_id = |id: &NodeId| {
        if names.is_empty() {
            id.number().to_string()
        } else {
            id.to_string()
        }
    };
    let servers: Vec<String> = ids.iter().map(format_id).collect();
    servers.join(",")
}

/// Returns a range in milliseconds, e.g. `0.5..2`.
fn format_millis_range(range: Span) -> String {
    let to_millis = |time: Duration| {
        let micros = u32::try_from(time.as_micros()).unwrap_or(u32::MAX);
        f64::from(micros) / 1_000.0
    };
    format!("{}..{}", to_millis(range.min()), to_millis(range.max()))
}
