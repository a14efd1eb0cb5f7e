//! The plain logs of etcd/raft, raft-rs and hashicorp/raft. They have roles, terms and some votes.

use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::Value;

use super::builder::{Event, KnownState, What};
use super::names::Names;
use super::time;
use crate::consensus::RoleName;

/// Each pattern has `role`, `vote` or `start`, or only the `term`.
static PATTERNS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let patterns = [
        // etcd/raft, and raft-rs, which names the server in a field.
        r"(?:(?:^|\s)(?<id>[0-9a-f]+) )?became (?<role>follower|candidate|leader) at term (?<term>[0-9]+)",
        r"(?:(?:^|\s)(?<id>[0-9a-f]+) )?\[logterm: [^\]]*\] (?:cast MsgVote|cast vote|voted) for (?<vote>[0-9a-f]+) \[[^\]]*\] at term (?<term>[0-9]+)",
        r"(?<start>newRaft)(?: (?<id>[0-9a-f]+) \[)?",
        // hashicorp/raft
        r"entering (?<role>[Ff]ollower|[Cc]andidate|[Ll]eader) state(?:.*\bterm[= ](?<term>[0-9]+))?",
        r"election won.*\bterm=(?<term>[0-9]+)",
    ];
    patterns
        .map(|pattern| Regex::new(pattern).expect("a valid pattern"))
        .into()
});

static SERVER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"Node at (\S+) \[|\braft_id(?:: |=)([0-9]+)").expect("a valid pattern"));

pub(super) struct Reader {
    /// The server of lines that name none, unless the file has several.
    own: Option<u64>,
    /// The first server that a line named.
    first: Option<u64>,
}

impl Reader {
    pub(super) fn new(own: Option<u64>) -> Self {
        Self { own, first: None }
    }

    /// Adds the event of a line. Returns false if it has none.
    pub(super) fn read(
        &mut self,
        number: usize,
        line: &str,
        names: &mut Names,
        events: &mut Vec<(usize, Event)>,
    ) -> bool {
        let hints = ["became ", "logterm", "newRaft", "entering ", "election won"];
        if !hints.iter().any(|hint| line.contains(hint)) {
            return false;
        }
        let (text, epoch) = flattened(line).unwrap_or_else(|| (line.to_owned(), None));
        let found = PATTERNS.iter().find_map(|pattern| pattern.captures(&text));
        // raft-rs logs a pre-vote with the words of a vote.
        let Some(found) = found.filter(|_| !text.contains("MsgRequestPreVote")) else {
            return false;
        };
        let id = SERVER
            .captures(&text)
            .and_then(|server| server.get(1).or(server.get(2)))
            .or(found.name("id"));
        let Some(server) = self.server(id.map(|name| names.number(name.as_str()))) else {
            return false;
        };
        let mut event = event_of(&found, server, names);
        event.seconds = epoch.or_else(|| time::find(&text));
        // A server that starts says first that it became a follower.
        let last = events
            .iter_mut()
            .rev()
            .map(|(_, event)| event)
            .find(|earlier| earlier.server == server);
        match (&event.what, last) {
            (What::Start, Some(last)) if last.state.role == Some(RoleName::Follower) => {
                last.what = What::Start;
            }
            _ => events.push((number, event)),
        }
        true
    }

    fn server(&mut self, named: Option<u64>) -> Option<u64> {
        if let Some(named) = named {
            self.own = Some(named).filter(|_| self.first.is_none() || self.own == Some(named));
            self.first.get_or_insert(named);
        }
        named.or(self.own)
    }
}

fn event_of(found: &Captures<'_>, server: u64, names: &mut Names) -> Event {
    let role = found
        .name("role")
        .map(|role| match &*role.as_str().to_lowercase() {
            "follower" => RoleName::Follower,
            "candidate" => RoleName::Candidate,
            _leader => RoleName::Leader,
        });
    let is_candidate = role == Some(RoleName::Candidate);
    // hashicorp/raft says "entering" before a pre-vote, too.
    let own_vote = (is_candidate && found[0].contains("became")).then_some(server);
    Event {
        seconds: None,
        has_own_unit: true,
        server,
        voters: Vec::new(),
        outgoing: Vec::new(),
        what: match found.name("start") {
            Some(_) => What::Start,
            None if is_candidate => What::ElectionTimeout,
            None => What::Unknown,
        },
        sent: Vec::new(),
        state: KnownState {
            role,
            term: found.name("term").and_then(|term| term.as_str().parse().ok()),
            vote: found
                .name("vote")
                .map(|vote| names.number(vote.as_str()))
                .or(own_vote)
                .map(Some),
            ..KnownState::default()
        },
    }
}

/// Returns a line of a JSON logger as a plain one, and its time if that is a number.
fn flattened(line: &str) -> Option<(String, Option<f64>)> {
    let fields: serde_json::Map<String, Value> = serde_json::from_str(&line[line.find('{')?..]).ok()?;
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let message = ["msg", "@message", "message"]
        .iter()
        .find_map(|name| fields.get(*name))?;
    let pairs = fields
        .iter()
        .filter(|(_, value)| *value != message)
        .map(|(name, value)| format!("{name}={}", text(value)));
    let epoch = fields.get("ts").and_then(Value::as_f64).map(time::epoch_seconds);
    Some((
        [text(message)]
            .into_iter()
            .chain(pairs)
            .collect::<Vec<_>>()
            .join(" "),
        epoch,
    ))
}
