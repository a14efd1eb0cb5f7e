//! Migrates a save from version 1 to version 2.
//!
//! The human-readable fields are the same in both versions. They differ in the fields that are
//! needed to resume a run exactly: version 1 has seconds where version 2 has nanoseconds, and some
//! names and shapes changed. All functions here return `None` if the text is invalid in version 1.
//! Unknown fields are kept, so that the parser rejects them afterwards.

use std::collections::BTreeMap;

use super::super::seconds;
use super::value::{
    RonFields, map_and_join_elements, split_name_and_elements, split_tuple, strip_ron_comments,
};

/// The names of a link's message counters, in version 1 and in version 2.
const MESSAGE_KINDS: [(&str, &str); 14] = [
    ("vote_requests", "RequestVote"),
    ("vote_replies", "RequestVoteResponse"),
    ("appends", "Append"),
    ("heartbeats", "Heartbeat"),
    ("append_replies", "AppendEntriesResponse"),
    ("pre_vote_requests", "RequestPreVote"),
    ("pre_vote_replies", "RequestPreVoteResponse"),
    ("timeouts_now", "TimeoutNow"),
    ("forwards", "Forward"),
    ("forward_replies", "ForwardResponse"),
    ("gossip", "Gossip"),
    ("gossip_replies", "GossipReply"),
    ("snapshot_pieces", "InstallSnapshot"),
    ("snapshot_replies", "InstallSnapshotResponse"),
];
/// Events without an order are numbered from here. No run schedules that many events, so they come
/// after all events that have an order.
const GENERATED_ORDER_BASE: u64 = 1 << 56;
const NANOS_PER_SECOND: i128 = 1_000_000_000;
const PARTS_PER_MILLION: i128 = 1_000_000;

/// Rewrites the text of a version 1 save as version 2.
pub(in crate::save) fn migrate_to_version_2(text: &str) -> Option<String> {
    RonFields::rewrite(strip_ron_comments(text).trim(), |save| {
        let mut migration = SaveV1ToV2Migration {
            now: save.get("now").unwrap_or("0").to_owned(),
            last_generated_order: GENERATED_ORDER_BASE,
            requests_by_id: BTreeMap::new(),
        };
        save.edit_struct("clients", |clients| migration.migrate_clients(clients))?;
        save.edit_each_struct("links", migrate_link)?;

        // Messages go before nodes, which need the requests that the messages contain.
        save.edit_each_struct("messages", |message| migration.migrate_message(message))?;
        let has_node_list = save.get("nodes")?.starts_with('[');
        if has_node_list {
            save.edit_each_struct("nodes", |node| migration.migrate_node(node))?;
        }
        Some(())
    })
}

struct SaveV1ToV2Migration {
    /// The time of the save, in seconds.
    now: String,
    /// The latest order that was generated for events that have none in the save.
    last_generated_order: u64,
    /// The content of forwarded requests. Version 1 has it only in the messages, but version 2 also
    /// needs it in the node that forwarded them.
    requests_by_id: BTreeMap<String, String>,
}

impl SaveV1ToV2Migration {
    /// Merges an event's time and order into the time field, e.g. `due: 0.7, order: 95` into
    /// `due: (700000000, 95)`. Generates an order if the event has none.
    fn merge_time_and_order(
        &mut self,
        fields: &mut RonFields,
        time_field: &str,
        order_field: &str,
    ) -> Option<()> {
        self.last_generated_order += 1;
        let order = fields
            .take(order_field)
            .unwrap_or_else(|| self.last_generated_order.to_string());

        fields.convert_field_value(time_field, |time| {
            let nanos = seconds_to_nanos(time)?;
            Some(format!("({nanos}, {order})"))
        })
    }

    /// Turns the lists of sessions and pending commands into maps, and migrates the time of the
    /// workload's next request.
    fn migrate_clients(&mut self, clients: &mut RonFields) -> Option<()> {
        clients.convert_field_value("sessions", |sessions| {
            convert_to_map(sessions, session_to_map_entry)
        })?;
        clients.convert_field_value("asked", |commands| {
            convert_to_map(commands, pending_command_to_map_entry)
        })?;
        self.merge_time_and_order(clients, "next", "next_order")
    }

    /// Migrates a message's content. Only forwarded requests, their replies and gossip changed.
    fn migrate_message(&mut self, message: &mut RonFields) -> Option<()> {
        message.convert_field_value("says", |content| {
            let (variant, arguments) = split_name_and_elements(content);
            match variant {
                "Forward" => RonFields::rewrite(content, |forward| self.migrate_forward_message(forward)),
                "ForwardReply" => RonFields::rewrite(content, |reply| {
                    reply.variant = "ForwardReply";
                    reply.rename("starts", "incarnation");
                    Some(())
                }),
                "Gossip" | "GossipReply" => {
                    let route_list = arguments.first()?;
                    let routes =
                        map_and_join_elements(route_list, |route| RonFields::rewrite(route, migrate_route))?;
                    Some(format!("{variant}([{routes}])"))
                }
                _ => Some(content.to_owned()),
            }
        })
    }

    /// Migrates e.g. `Forward(starts: 1, id: 2, wish: Propose("y=2"))`, and records its request in
    /// `requests_by_id`.
    fn migrate_forward_message(&mut self, forward: &mut RonFields) -> Option<()> {
        forward.variant = "Forward";
        forward.rename("starts", "incarnation");
        forward.rename("wish", "request");
        forward.convert_field_value("request", migrate_client_request)?;

        let id = forward.get("id")?.to_owned();
        let request = forward.get("request")?.to_owned();
        self.requests_by_id.insert(id, request);
        Some(())
    }

    /// Migrates all fields of one node.
    fn migrate_node(&mut self, node: &mut RonFields) -> Option<()> {
        // This reads the clock in seconds, so it must run before the clock is migrated.
        let local_now = compute_local_time(node, &self.now)?;

        // Times. A missing `contact` defaults to the time of the last message from a leader.
        node.convert_field_value("heard", seconds_to_nanos)?;
        if let Some(heard) = node.get("heard").map(str::to_owned) {
            node.insert_if_missing("contact", heard);
        }
        node.edit_struct("counters", |counters| {
            convert_fields_to_nanos(counters, &["started", "last_sync_due"])
        })?;
        node.edit_struct("clock", |clock| {
            convert_fields_to_nanos(clock, &["since", "reading"])
        })?;

        // Held messages, routes and gossip.
        node.edit_each_struct("held", |message| self.migrate_message(message))?;
        node.convert_field_value("route_version", migrate_route_version)?;
        node.convert_list_field_elements("routes", migrate_known_route)?;
        self.merge_time_and_order(node, "gossip", "gossip_order")?;

        self.migrate_snapshot_in_progress(node)?;
        migrate_backlog(node)?;
        migrate_leader_state(node, &local_now)?;
        self.migrate_pending_requests(node)?;
        self.migrate_disk_and_writes(node)
    }

    /// Splits the field for the snapshot that a node is taking into two. For example,
    /// `taking: (through: 8, due: 0.7, order: 9)` becomes `taking: 8, taking_due: (700000000, 9)`.
    fn migrate_snapshot_in_progress(&mut self, node: &mut RonFields) -> Option<()> {
        if let Some(snapshot_text) = node.take("taking") {
            let mut snapshot = RonFields::parse(&snapshot_text)?;
            self.merge_time_and_order(&mut snapshot, "due", "order")?;

            node.insert_if_missing("taking", snapshot.get("through")?);
            node.insert_if_missing("taking_due", snapshot.get("due").unwrap_or("None"));
        }
        Some(())
    }

    /// Migrates a node's pending reads, and the requests that were forwarded to it or by it.
    fn migrate_pending_requests(&mut self, node: &mut RonFields) -> Option<()> {
        node.convert_list_field_elements("reads", |read| self.migrate_pending_read(read))?;
        node.convert_list_field_elements("served", migrate_served_request)?;

        let current_term = node.get("term").unwrap_or("0").to_owned();
        node.edit_each_struct("passed_on", |request| {
            self.migrate_forwarded_request(request, &current_term)
        })
    }

    /// Converts e.g. `(id: 2, query: "x")` to `(2, b"x", None)`. Also records the read in
    /// `requests_by_id`, in case the node has forwarded it.
    fn migrate_pending_read(&mut self, text: &str) -> Option<String> {
        let read = RonFields::parse(text)?;
        let id = read.get("id")?;
        self.requests_by_id
            .entry(id.to_owned())
            .or_insert_with(|| "Read(Index)".to_owned());

        let query = to_byte_string(read.get("query")?)?;
        let index = read.get("index").unwrap_or("None");
        Some(format!("({id}, {query}, {index})"))
    }

    /// Adds the content, term and send time to a request that a node has forwarded to a leader.
    fn migrate_forwarded_request(&self, forwarded: &mut RonFields, current_term: &str) -> Option<()> {
        // If no message contains the request any more, a retry carries a placeholder. A leader that
        // knows the ID repeats its answer, and any other leader rejects the placeholder.
        let id = forwarded.get("id")?;
        let request = self.requests_by_id.get(id).map_or("Transfer(0)", String::as_str);
        let send_time = seconds_to_nanos(forwarded.get("since")?)?;

        forwarded.insert_if_missing("request", request);
        forwarded.insert_if_missing("term", current_term);
        forwarded.insert_if_missing("sent", send_time);
        forwarded.convert_field_value("since", seconds_to_nanos)
    }

    /// Migrates a node's disk and its pending writes. Two fields move out of the disk: `synced` to
    /// the node's counters, and each of the `syncs` to the write that it belongs to.
    fn migrate_disk_and_writes(&mut self, node: &mut RonFields) -> Option<()> {
        let mut sync_list = None;
        let mut synced_bytes = None;
        node.edit_struct("disk", |disk| {
            sync_list = disk.take("syncs");
            synced_bytes = disk.take("synced");
            migrate_disk(disk)
        })?;

        if let Some(synced_bytes) = synced_bytes {
            node.insert_if_missing("counters", "()");
            node.edit_struct("counters", |counters| {
                counters.insert_if_missing("synced_bytes", synced_bytes);
                Some(())
            })?;
        }

        // The n-th sync belongs to the n-th pending write.
        let (_, syncs) = split_name_and_elements(sync_list.as_deref().unwrap_or("[]"));
        let mut remaining_syncs = syncs.into_iter();
        node.convert_list_field_elements("writes", |write| {
            let sync = remaining_syncs.next()?;
            self.migrate_pending_write(write, sync)
        })
    }

    /// Combines a pending write, e.g. `(number: 4, through: 3, due: 0.7, order: 95)`, with its
    /// sync. Returns a pair of the last log index that the write makes durable, and the write.
    fn migrate_pending_write(&mut self, write_text: &str, sync_text: &str) -> Option<String> {
        let mut write = RonFields::parse(write_text)?;
        write.rename("number", "sequence");
        write.insert_if_missing("sync", migrate_sync(sync_text)?);
        self.merge_time_and_order(&mut write, "due", "order")?;

        let last_index = write.take("through")?;
        Some(format!("({last_index}, {write})"))
    }
}

/// Converts each element of a list or struct to a `key: value` entry, and returns a RON map.
fn convert_to_map(collection: &str, to_map_entry: fn(&str) -> Option<String>) -> Option<String> {
    let entries = map_and_join_elements(collection, to_map_entry)?;
    Some(format!("{{{entries}}}"))
}

/// Converts e.g. `(session: 3, next: 2)` to `3: (next: 2, open: [], )`.
fn session_to_map_entry(text: &str) -> Option<String> {
    let mut session = RonFields::parse(text)?;
    let session_id = session.take("session")?;
    session.insert_if_missing("open", "[]");
    Some(format!("{session_id}: {session}"))
}

/// Converts a request ID, session and serial number, e.g. `(7, 3, 1)`, to `7: (3, 1)`.
fn pending_command_to_map_entry(text: &str) -> Option<String> {
    let [id, session, serial] = split_tuple(text)?;
    Some(format!("{id}: ({session}, {serial})"))
}

/// Migrates the events that wait for a frozen node. In version 2, an expired timer names its kind,
/// and a proposal's command is a byte string.
fn migrate_backlog(node: &mut RonFields) -> Option<()> {
    let is_leader = node.get("role") == Some("Leader");
    let timer_kind = if is_leader { "Heartbeat" } else { "Election" };

    node.convert_list_field_elements("backlog", |event| {
        let (variant, _) = split_name_and_elements(event);
        match variant {
            "Timer" => Some(format!("Timer({timer_kind})")),
            "Proposal" => {
                let [id, command] = split_tuple(event)?;
                Some(format!("Proposal({id}, {})", to_byte_string(command)?))
            }
            _ => Some(event.to_owned()),
        }
    })
}

/// Migrates the fields that only a leader has. `local_now` is its clock reading, in seconds.
fn migrate_leader_state(node: &mut RonFields, local_now: &str) -> Option<()> {
    node.edit_each_struct("peers", |peer| migrate_follower_progress(peer, local_now))?;
    node.edit_struct("transfer", migrate_leadership_transfer)?;
    node.convert_field_value("stamped", |stamp| {
        let [cluster_time, local_time] = split_tuple(stamp)?;
        Some(format!(
            "({}, {})",
            seconds_to_nanos(cluster_time)?,
            seconds_to_nanos(local_time)?
        ))
    })?;
    node.edit_struct("reading", |reading| migrate_read_state(reading, local_now))
}

/// Migrates a leadership transfer. The flag `asked` becomes the enum `stage`.
fn migrate_leadership_transfer(transfer: &mut RonFields) -> Option<()> {
    let stage = match transfer.take("asked").as_deref() {
        Some("true") => "Asked",
        _ => "CatchingUp",
    };
    transfer.insert_if_missing("stage", stage);
    transfer.rename("to", "target");
    transfer.convert_field_value("since", seconds_to_nanos)
}

/// Migrates a leader's heartbeat rounds, and the reads that wait for them.
fn migrate_read_state(reading: &mut RonFields, local_now: &str) -> Option<()> {
    reading.insert_if_missing("open", "[]");
    reading.insert_if_missing("waiting", "[]");
    reading.insert_if_missing("lease", "Off");

    reading.convert_list_field_elements("open", |open_round| {
        let [round, send_time] = split_tuple(open_round)?;
        Some(format!("({round}, {})", seconds_to_nanos(send_time)?))
    })?;
    reading.convert_field_value("confirmed", |confirmed_round| {
        let [round, send_time] = split_tuple(confirmed_round)?;
        Some(format!(
            "(round: {round}, sent: {})",
            seconds_to_nanos(send_time)?
        ))
    })?;
    reading.edit_each_struct("waiting", |read| migrate_waiting_read(read, local_now))
}

/// Migrates a read that waits for a heartbeat round. Its `id` and, if it was forwarded, the node in
/// `asked` become the enum `caller`.
fn migrate_waiting_read(read: &mut RonFields, local_now: &str) -> Option<()> {
    let id = read.take("id")?;
    let caller = match read.take("asked") {
        Some(forwarding_node) => {
            let [node, incarnation] = split_tuple(&forwarding_node)?;
            format!("At(node: {node}, incarnation: {incarnation}, id: {id})")
        }
        None => format!("Here({id})"),
    };
    read.insert_if_missing("caller", caller);

    read.insert_if_missing("since", local_now);
    read.convert_field_value("since", seconds_to_nanos)
}

/// Migrates one of a leader's `peers`, including its catch-up round and its snapshot transfer.
fn migrate_follower_progress(peer: &mut RonFields, local_now: &str) -> Option<()> {
    peer.convert_field_value("heard", seconds_to_nanos)?;
    peer.edit_struct("round", |catch_up| {
        catch_up.rename("number", "round");
        catch_up.insert_if_missing("keeps_up", "false");
        catch_up.convert_field_value("since", seconds_to_nanos)
    })?;

    let needs_snapshot = peer.get("flow").is_some_and(|flow| flow.starts_with("Snapshot"));
    if needs_snapshot {
        peer.edit_struct("flow", |transfer| migrate_snapshot_transfer(transfer, local_now))?;
    }
    Some(())
}

/// Migrates the replication state of a follower to which the leader is sending a snapshot.
fn migrate_snapshot_transfer(transfer: &mut RonFields, local_now: &str) -> Option<()> {
    transfer.variant = "Snapshot";

    // `out` has the round of the unacknowledged chunk, if there is one.
    let chunk_state = match transfer.take("out") {
        Some(round) => format!("Out({round})"),
        None => "Ready".to_owned(),
    };
    transfer.insert_if_missing("piece", chunk_state);

    // Version 2 also tracks the most bytes that the follower ever had, and when that number grew.
    let received_bytes = transfer.get("received")?.to_owned();
    transfer.insert_if_missing("most", received_bytes);
    transfer.insert_if_missing("grew", local_now);
    transfer.convert_field_value("grew", seconds_to_nanos)
}

/// Converts a request that was forwarded to this node to a pair of its caller and its outcome.
fn migrate_served_request(text: &str) -> Option<String> {
    let mut caller = RonFields::parse(text)?;
    let outcome = caller.take("outcome");
    caller.rename("from", "node");
    caller.rename("starts", "incarnation");
    Some(format!("({caller}, {})", outcome.as_deref().unwrap_or("None")))
}

/// Returns what a node's drifting clock reads at the virtual time `now`, rounded down. Both times
/// are in seconds, e.g. `0.500000000`.
fn compute_local_time(node: &RonFields, now: &str) -> Option<String> {
    let Some(clock_text) = node.get("clock") else {
        return Some(now.to_owned());
    };

    // The clock showed `reading` at the virtual time `since`, and has drifted from there.
    let clock = RonFields::parse(clock_text)?;
    let reference_time = i128::from(parse_nanos(clock.get("since").unwrap_or("0"))?);
    let reference_reading = i128::from(parse_nanos(clock.get("reading").unwrap_or("0"))?);
    let drift_ppm: i32 = clock.get("drift_ppm").unwrap_or("0").parse().ok()?;

    let elapsed_nanos = i128::from(parse_nanos(now)?) - reference_time;
    let speed_ppm = PARTS_PER_MILLION + i128::from(drift_ppm);
    let local_nanos = reference_reading + elapsed_nanos * speed_ppm / PARTS_PER_MILLION;
    Some(format!(
        "{}.{:09}",
        local_nanos / NANOS_PER_SECOND,
        local_nanos % NANOS_PER_SECOND
    ))
}

/// Migrates a disk and its files, and adds the fields that are required in version 2.
fn migrate_disk(disk: &mut RonFields) -> Option<()> {
    disk.rename("last_change", "last_op");
    disk.insert_if_missing("last_op", "0");
    disk.insert_if_missing("last_file", "0");
    disk.insert_if_missing("directory", "[]");
    disk.insert_if_missing("files", "[]");
    disk.insert_if_missing("syncs_fail", "false");

    disk.edit_each_struct("files", |file| {
        file.rename("name", "durable_name");
        file.insert_if_missing("unsynced", "[]");
        file.convert_list_field_elements("unsynced", migrate_unsynced_change)
    })
}

/// Converts e.g. `(number: 7, len: 512)` to `(number: 7, op: SetLen(512))`. A change without `len`
/// is a write, and its remaining fields move into `Write(…)`.
fn migrate_unsynced_change(text: &str) -> Option<String> {
    let mut change = RonFields::parse(text)?;
    let number = change.take("number")?;
    Some(match change.get("len") {
        Some(length) => format!("(number: {number}, op: SetLen({length}))"),
        None => format!("(number: {number}, op: Write{change})"),
    })
}

/// Converts a pending sync. In version 2, the fields about the disk's file are a nested struct.
fn migrate_sync(text: &str) -> Option<String> {
    let sync = RonFields::parse(text)?;

    let file = sync.get("file")?;
    let last_change = sync.get("change")?;
    let outcome = if sync.get("fails") == Some("true") {
        "Fails"
    } else {
        "Succeeds"
    };
    let file_sync = format!("(file: {file}, through: {last_change}, outcome: {outcome})");

    let segment = sync.get("segment")?;
    let through = sync.get("through")?;
    Some(format!(
        "(segment: {segment}, through: {through}, sync: {file_sync})"
    ))
}

/// Migrates a link's last arrival time, and turns its message counters into a map.
fn migrate_link(link: &mut RonFields) -> Option<()> {
    link.convert_field_value("last_due", seconds_to_nanos)?;
    link.convert_field_value("sent", |counters| {
        convert_to_map(counters, message_counter_to_map_entry)
    })
}

/// Converts e.g. `vote_requests: 1` to `RequestVote: 1`.
fn message_counter_to_map_entry(field: &str) -> Option<String> {
    let (name, count) = field.split_once(':')?;
    let (_, new_name) = MESSAGE_KINDS
        .iter()
        .find(|(old_name, _)| *old_name == name.trim())?;
    Some(format!("{new_name}:{count}"))
}

/// Migrates a client request, e.g. `Propose("y=2")` to `Propose(b"y=2")`.
fn migrate_client_request(request: &str) -> Option<String> {
    let (variant, arguments) = split_name_and_elements(request);
    match variant {
        "Propose" => {
            let command = to_byte_string(arguments.first()?)?;
            Some(format!("Propose({command})"))
        }
        "OpenSession" => {
            let timeout = seconds_to_duration(arguments.first()?)?;
            Some(format!("OpenSession(timeout: {timeout})"))
        }
        "ProposeIn" => RonFields::rewrite(request, |session_command| {
            session_command.variant = "ProposeIn";
            session_command.insert_if_missing("acknowledged", "1");
            session_command.convert_field_value("command", to_byte_string)
        }),
        _ => Some(request.to_owned()),
    }
}

/// Converts one of a node's `routes`, e.g. `(node: 3, address: "ch-3", version: (2, 0))`, to a pair
/// of the node and its route.
fn migrate_known_route(text: &str) -> Option<String> {
    let mut route = RonFields::parse(text)?;
    migrate_route(&mut route)?;
    route.insert_if_missing("noted", "0");
    route.convert_field_value("noted", seconds_to_nanos)?;

    let node = route.take("node")?;
    Some(format!("({node}, {route})"))
}

/// Moves `address` and `version` into a nested `route` struct, and turns `age` into a duration.
fn migrate_route(fields: &mut RonFields) -> Option<()> {
    let old_version = fields.take("version");
    let version = migrate_route_version(old_version.as_deref().unwrap_or("(0, 0)"))?;
    let address = fields.take("address")?;
    fields.insert_if_missing("route", format!("(address: {address}, version: {version})"));

    fields.insert_if_missing("age", "0");
    fields.convert_field_value("age", seconds_to_duration)
}

/// Converts e.g. `(3, 1)` to `(incarnation: 3, change: 1)`.
fn migrate_route_version(version: &str) -> Option<String> {
    let [incarnation, change] = split_tuple(version)?;
    Some(format!("(incarnation: {incarnation}, change: {change})"))
}

/// Converts the named fields from seconds to nanoseconds. Skips those that are missing.
fn convert_fields_to_nanos(fields: &mut RonFields, names: &[&str]) -> Option<()> {
    for name in names {
        fields.convert_field_value(name, seconds_to_nanos)?;
    }
    Some(())
}

/// Parses a time in seconds, e.g. `0.5`, and returns it in nanoseconds.
fn parse_nanos(seconds_text: &str) -> Option<u64> {
    let time = seconds::parse(seconds_text).ok()?;
    Some(time.nanos())
}

/// Converts e.g. `0.5` to `500000000`.
fn seconds_to_nanos(seconds_text: &str) -> Option<String> {
    Some(parse_nanos(seconds_text)?.to_string())
}

/// Converts e.g. `1.5` to `(secs: 1, nanos: 500000000)`, which is serde's form of a `Duration`.
fn seconds_to_duration(seconds_text: &str) -> Option<String> {
    let duration = std::time::Duration::from_nanos(parse_nanos(seconds_text)?);
    Some(format!(
        "(secs: {}, nanos: {})",
        duration.as_secs(),
        duration.subsec_nanos()
    ))
}

/// Converts a string literal such as `"x=1"` to `b"x=1"`. A byte string is returned unchanged.
fn to_byte_string(literal: &str) -> Option<String> {
    if literal.starts_with('b') {
        return Some(literal.to_owned());
    }

    let text: String = ron::from_str(literal).ok()?;
    Some(format!("b\"{}\"", text.as_bytes().escape_ascii()))
}
