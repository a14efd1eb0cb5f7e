//! Turns a save of version 1 into one of version 2.
//!
//! Both have the same readable part. They differ in what an exact continuation needs: version 1 has
//! seconds where version 2 has nanoseconds, and other names and shapes. All functions here return
//! `None` if the text is not of version 1. Unknown fields stay, so that the reader refuses them.

use std::collections::BTreeMap;

use super::super::seconds;
use super::value::{RonFields, joined, split, tuple, without_comments};

/// Names of the counters of a link in both versions.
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
/// A number of scheduled events that no run reaches.
const FAR: u64 = 1 << 56;

/// Returns the text of the same save in version 2.
pub(in crate::save) fn migrate(text: &str) -> Option<String> {
    RonFields::changed(without_comments(text).trim(), |save| {
        let mut migration = SaveV1ToV2Migration {
            now: save.get("now").unwrap_or("0").to_owned(),
            last_order: FAR,
            requests: BTreeMap::new(),
        };
        save.change("clients", |clients| migration.clients(clients))?;
        save.change_each("links", link)?;
        save.change_each("messages", |message| migration.message(message))?;
        if save.get("nodes")?.starts_with('[') {
            save.change_each("nodes", |node| migration.node(node))?;
        }
        Some(())
    })
}

struct SaveV1ToV2Migration {
    /// The time of the save, in seconds.
    now: String,
    /// The order of the last event for which the save states none.
    last_order: u64,
    /// Forwarded requests by ID. In version 1, only their messages contain them.
    requests: BTreeMap<String, String>,
}

impl SaveV1ToV2Migration {
    /// Joins the fields for the time and the order of an event.
    fn schedule(&mut self, fields: &mut RonFields, time: &str, order: &str) -> Option<()> {
        self.last_order += 1;
        let order = fields.take(order).unwrap_or_else(|| self.last_order.to_string());
        fields.convert(time, |time| Some(format!("({}, {order})", nanos(time)?)))
    }

    fn clients(&mut self, clients: &mut RonFields) -> Option<()> {
        let session = |session: &str| {
            let mut session = RonFields::of(session)?;
            Some(format!(
                "{}: {}",
                session.take("session")?,
                session.add("open", "[]")
            ))
        };
        let asked =
            |asked: &str| tuple(asked).map(|[id, session, serial]| format!("{id}: ({session}, {serial})"));
        clients.convert("sessions", |list| Some(format!("{{{}}}", joined(list, session)?)))?;
        clients.convert("asked", |list| Some(format!("{{{}}}", joined(list, asked)?)))?;
        self.schedule(clients, "next", "next_order")
    }

    fn message(&mut self, message: &mut RonFields) -> Option<()> {
        message.convert("says", |says| match split(says) {
            ("Forward", _) => RonFields::changed(says, |forward| {
                forward.variant = "Forward";
                forward
                    .rename("starts", "incarnation")
                    .rename("wish", "request")
                    .convert("request", request)?;
                self.requests
                    .insert(forward.get("id")?.to_owned(), forward.get("request")?.to_owned());
                Some(())
            }),
            ("ForwardReply", _) => RonFields::changed(says, |reply| {
                reply.rename("starts", "incarnation").variant = "ForwardReply";
                Some(())
            }),
            (name @ ("Gossip" | "GossipReply"), news) => Some(format!(
                "{name}([{}])",
                joined(news.first()?, |news| RonFields::changed(news, route))?
            )),
            _ => Some(says.to_owned()),
        })
    }

    fn node(&mut self, node: &mut RonFields) -> Option<()> {
        let now = local_time(node, &self.now)?;
        node.convert("heard", nanos)?;
        if let Some(heard) = node.get("heard").map(str::to_owned) {
            node.add("contact", heard);
        }
        node.change("counters", |counters| {
            times(counters, &["started", "last_sync_due"])
        })?;
        node.change("clock", |clock| times(clock, &["since", "reading"]))?;
        node.change_each("held", |message| self.message(message))?;
        node.convert("route_version", route_version)?;
        node.convert_each("routes", |known| {
            let mut known = RonFields::of(known)?;
            route(&mut known)?;
            known.add("noted", "0").convert("noted", nanos)?;
            Some(format!("({}, {known})", known.take("node")?))
        })?;
        self.schedule(node, "gossip", "gossip_order")?;
        if let Some(taking) = node.take("taking") {
            let mut taking = RonFields::of(&taking)?;
            self.schedule(&mut taking, "due", "order")?;
            node.add("taking", taking.get("through")?)
                .add("taking_due", taking.get("due").unwrap_or("None"));
        }
        let timer = if node.get("role") == Some("Leader") {
            "Heartbeat"
        } else {
            "Election"
        };
        node.convert_each("backlog", |waiting| match split(waiting).0 {
            "Timer" => Some(format!("Timer({timer})")),
            "Proposal" => {
                tuple(waiting).and_then(|[id, command]| Some(format!("Proposal({id}, {})", bytes(command)?)))
            }
            _ => Some(waiting.to_owned()),
        })?;
        Self::leadership(node, &now)?;
        self.requests(node)?;
        self.storage(node)
    }

    fn leadership(node: &mut RonFields, now: &str) -> Option<()> {
        node.change_each("peers", |peer| Self::peer(peer, now))?;
        node.change("transfer", |transfer| {
            let is_asked = transfer.take("asked").is_some_and(|asked| asked == "true");
            transfer.add("stage", if is_asked { "Asked" } else { "CatchingUp" });
            transfer.rename("to", "target").convert("since", nanos)
        })?;
        node.convert("stamped", |stamped| {
            let [cluster, local] = tuple(stamped)?;
            Some(format!("({}, {})", nanos(cluster)?, nanos(local)?))
        })?;
        node.change("reading", |reading| {
            reading.add("open", "[]").add("waiting", "[]").add("lease", "Off");
            reading.convert_each("open", |open| {
                let [round, sent] = tuple(open)?;
                Some(format!("({round}, {})", nanos(sent)?))
            })?;
            reading.convert("confirmed", |confirmed| {
                let [round, sent] = tuple(confirmed)?;
                Some(format!("(round: {round}, sent: {})", nanos(sent)?))
            })?;
            reading.change_each("waiting", |read| {
                let id = read.take("id")?;
                let caller = match read.take("asked") {
                    Some(asked) => tuple(&asked)
                        .map(|[node, starts]| format!("At(node: {node}, incarnation: {starts}, id: {id})"))?,
                    None => format!("Here({id})"),
                };
                read.add("caller", caller)
                    .add("since", now)
                    .convert("since", nanos)
            })
        })
    }

    fn peer(peer: &mut RonFields, now: &str) -> Option<()> {
        peer.convert("heard", nanos)?;
        peer.change("round", |round| {
            round
                .rename("number", "round")
                .add("keeps_up", "false")
                .convert("since", nanos)
        })?;
        if !peer.get("flow").is_some_and(|flow| flow.starts_with("Snapshot")) {
            return Some(());
        }
        peer.change("flow", |sending| {
            let piece = sending
                .take("out")
                .map_or("Ready".to_owned(), |round| format!("Out({round})"));
            let received = sending.get("received")?.to_owned();
            sending.variant = "Snapshot";
            sending
                .add("piece", piece)
                .add("most", received)
                .add("grew", now)
                .convert("grew", nanos)
        })
    }

    fn requests(&mut self, node: &mut RonFields) -> Option<()> {
        node.convert_each("reads", |read| {
            let read = RonFields::of(read)?;
            let (id, index) = (read.get("id")?, read.get("index").unwrap_or("None"));
            self.requests
                .entry(id.to_owned())
                .or_insert_with(|| "Read(Index)".to_owned());
            Some(format!("({id}, {}, {index})", bytes(read.get("query")?)?))
        })?;
        node.convert_each("served", |served| {
            let mut served = RonFields::of(served)?;
            let outcome = served.take("outcome");
            served.rename("from", "node").rename("starts", "incarnation");
            Some(format!("({served}, {})", outcome.as_deref().unwrap_or("None")))
        })?;
        let term = node.get("term").unwrap_or("0").to_owned();
        node.change_each("passed_on", |forwarded| {
            // If the content is lost, a repetition carries a stand-in. A leader that knows the ID
            // repeats its answer, and any other refuses it.
            let sent = nanos(forwarded.get("since")?)?;
            let request = self
                .requests
                .get(forwarded.get("id")?)
                .map_or("Transfer(0)", String::as_str);
            forwarded
                .add("request", request)
                .add("term", &term)
                .add("sent", sent)
                .convert("since", nanos)
        })
    }

    fn storage(&mut self, node: &mut RonFields) -> Option<()> {
        let (mut syncs, mut synced) = (None, None);
        node.change("disk", |fields| {
            (syncs, synced) = (fields.take("syncs"), fields.take("synced"));
            disk(fields)
        })?;
        if let Some(synced) = synced {
            node.add("counters", "()").change("counters", |counters| {
                counters.add("synced_bytes", synced);
                Some(())
            })?;
        }
        let mut syncs = split(syncs.as_deref().unwrap_or("[]")).1.into_iter();
        node.convert_each("writes", |write| {
            let (mut write, sync) = (RonFields::of(write)?, RonFields::of(syncs.next()?)?);
            let outcome = if sync.get("fails") == Some("true") {
                "Fails"
            } else {
                "Succeeds"
            };
            let [segment, through, file, change] =
                ["segment", "through", "file", "change"].map(|name| sync.get(name));
            let of_file = format!("(file: {}, through: {}, outcome: {outcome})", file?, change?);
            write.rename("number", "sequence").add(
                "sync",
                format!("(segment: {}, through: {}, sync: {of_file})", segment?, through?),
            );
            self.schedule(&mut write, "due", "order")?;
            Some(format!("({}, {write})", write.take("through")?))
        })
    }
}

/// Returns the time on the own clock of a node, in seconds, rounded down.
fn local_time(node: &RonFields, now: &str) -> Option<String> {
    let Some(clock) = node.get("clock") else {
        return Some(now.to_owned());
    };
    let clock = RonFields::of(clock)?;
    let [since, reading, drift] =
        ["since", "reading", "drift_ppm"].map(|name| clock.get(name).unwrap_or("0"));
    let time = |text| seconds::parse(text).ok().map(|time| i128::from(time.nanos()));
    let speed = 1_000_000 + i128::from(drift.parse::<i32>().ok()?);
    let local = time(reading)? + (time(now)? - time(since)?) * speed / 1_000_000;
    Some(format!("{}.{:09}", local / 1_000_000_000, local % 1_000_000_000))
}

fn disk(disk: &mut RonFields) -> Option<()> {
    disk.rename("last_change", "last_op")
        .add("last_op", "0")
        .add("last_file", "0");
    disk.add("directory", "[]")
        .add("files", "[]")
        .add("syncs_fail", "false");
    disk.change_each("files", |file| {
        file.rename("name", "durable_name").add("unsynced", "[]");
        file.convert_each("unsynced", |change| {
            let mut change = RonFields::of(change)?;
            let number = change.take("number")?;
            Some(match change.get("len") {
                Some(len) => format!("(number: {number}, op: SetLen({len}))"),
                None => format!("(number: {number}, op: Write{change})"),
            })
        })
    })
}

fn link(link: &mut RonFields) -> Option<()> {
    link.convert("last_due", nanos)?;
    let count = |count: &str| {
        let (name, count) = count.split_once(':')?;
        let (_, kind) = MESSAGE_KINDS.iter().find(|(old, _)| *old == name.trim())?;
        Some(format!("{kind}:{count}"))
    };
    link.convert("sent", |sent| Some(format!("{{{}}}", joined(sent, count)?)))
}

fn request(wish: &str) -> Option<String> {
    match split(wish) {
        ("Propose", command) => Some(format!("Propose({})", bytes(command.first()?)?)),
        ("OpenSession", timeout) => Some(format!("OpenSession(timeout: {})", duration(timeout.first()?)?)),
        ("ProposeIn", _) => RonFields::changed(wish, |guarded| {
            guarded.variant = "ProposeIn";
            guarded.add("acknowledged", "1").convert("command", bytes)
        }),
        _ => Some(wish.to_owned()),
    }
}

fn route(fields: &mut RonFields) -> Option<()> {
    let version = route_version(fields.take("version").as_deref().unwrap_or("(0, 0)"))?;
    let route = format!("(address: {}, version: {version})", fields.take("address")?);
    fields
        .add("route", route)
        .add("age", "0")
        .convert("age", duration)
}

fn route_version(version: &str) -> Option<String> {
    tuple(version).map(|[starts, change]| format!("(incarnation: {starts}, change: {change})"))
}

fn times(fields: &mut RonFields, names: &[&str]) -> Option<()> {
    names.iter().try_for_each(|name| fields.convert(name, nanos))
}

fn nanos(time: &str) -> Option<String> {
    Some(seconds::parse(time).ok()?.nanos().to_string())
}

fn duration(time: &str) -> Option<String> {
    let time = std::time::Duration::from_nanos(seconds::parse(time).ok()?.nanos());
    Some(format!(
        "(secs: {}, nanos: {})",
        time.as_secs(),
        time.subsec_nanos()
    ))
}

fn bytes(text: &str) -> Option<String> {
    if text.starts_with('b') {
        return Some(text.to_owned());
    }
    Some(format!(
        "b\"{}\"",
        ron::from_str::<String>(text).ok()?.as_bytes().escape_ascii()
    ))
}
