//! The plain logs of etcd/raft, raft-rs and hashicorp/raft. They have roles, terms and some votes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use raft_consensus::RoleName;
use raft_play_files::digest::digest;
use regex::{Captures, Regex};
use serde_json::Value;

use super::builder::{LogLineDescription, LoggedEvent, LoggedEventKind, PartialServerState};
use super::names::LoggedServerNames;
use super::order::STEP_BACK_MAX;
use super::suspicion::LogLineProvenance;
use super::{beginning, time};

/// Patterns, and what their lines say besides a state. `$name` is a group, and `@` the server `other`.
/// Of the state, a pattern can have `role`, `term`, `vote`, `start` or `crash`.
const PATTERNS: &[(&str, &str)] = &[
    // etcd/raft, and raft-rs, which names the server in a field.
    (
        r"%became (?<role>follower|candidate|leader) at term (?<term>[0-9]+)",
        "",
    ),
    (
        r"%became (?<again>pre-candidate) at term (?<term>[0-9]+)",
        "asks for pre-votes, and stays in term $term",
    ),
    (
        r"%\[logterm: [^\]]*\] (?:cast vote|voted) for (?<other>[0-9a-f]+) .*MsgRequestPreVote",
        "would vote for @",
    ),
    (
        r"%\[logterm: [^\]]*\] cast Msg(?:Request)?PreVote for (?<other>[0-9a-f]+)",
        "would vote for @",
    ),
    (
        r"%\[logterm: [^\]]*\] (?:cast Msg(?:Request)?Vote|cast vote|voted) for (?<other>(?<vote>[0-9a-f]+)) \[[^\]]*\] at term (?<term>[0-9]+)",
        "votes for @ in term $term",
    ),
    (
        r"%\[logterm: [^\]]*\] rejected Msg(?:Request)?PreVote from (?<other>[0-9a-f]+)",
        "refuses its pre-vote to @",
    ),
    (
        r"%\[logterm: [^\]]*\] rejected vote from (?<other>[0-9a-f]+).*MsgRequestPreVote",
        "refuses its pre-vote to @",
    ),
    (
        r"%\[logterm: [^\]]*\] rejected (?:Msg(?:Request)?Vote|vote) from (?<other>[0-9a-f]+)",
        "refuses its vote to @",
    ),
    (
        r"%\[logterm: [^\]]*\] ignored (?:Msg\w*Vote|vote) from (?<other>[0-9a-f]+)",
        "ignores the candidate @, because it has a leader",
    ),
    (
        r"%\[term: [0-9]+\] ignored a Msg\w*Vote message with lower term from (?<other>[0-9a-f]+)",
        "ignores the candidate @, because its term is over",
    ),
    (
        r"%received Msg(?:Request)?PreVoteResp(?:onse)? rejection from (?<other>[0-9a-f]+)",
        "gets no pre-vote from @",
    ),
    (
        r"%received (?:Msg(?:Request)?VoteResp(?:onse)?|vote) rejection from (?<other>[0-9a-f]+)",
        "gets no vote from @",
    ),
    (
        r"%lost leader (?<other>[0-9a-f]+) at term",
        "has lost its leader @",
    ),
    (
        r"%(?:elected leader|changed leader from [0-9a-f]+ to) (?<other>[0-9a-f]+) at term",
        "knows that @ leads",
    ),
    (
        r"%stepped down to follower since quorum is not active",
        "has not heard from a majority",
    ),
    (r"(?<start>newRaft)(?: (?<id>[0-9a-f]+) \[)?", ""),
    // hashicorp/raft
    (
        r#"entering (?<role>[Ff]ollower) state.*(?:Leader: "|leader(?:-address)?="?)(?<other>[^\s"]+)"#,
        "is a follower, and names @ as its leader",
    ),
    (
        r"entering (?<role>[Ff]ollower|[Cc]andidate|[Ll]eader) state(?:.*\bterm[= ](?<term>[0-9]+))?",
        "",
    ),
    (r"election won.*\bterm=(?<term>[0-9]+)", ""),
    (
        r#"[Hh]eartbeat timeout (?:from "|reached, starting election.*last-leader(?:-addr)?="?)(?<other>[^\s"]+)(?:" reached, starting election|"|\s|$)"#,
        "has not heard from its leader @ in time",
    ),
    (
        r"[Hh]eartbeat timeout (?:from .* )?reached, starting election",
        "has not heard from a leader in time",
    ),
    (
        r"[Ee]lection timeout reached, restarting election",
        "has not won its election in time",
    ),
    (
        r"[Ff]ailed to contact quorum of nodes",
        "has not heard from a majority",
    ),
    (
        r#"(?i)failed to make request(?:pre)?vote RPC.*(?:\{\w+ \S+ |"Address":")(?<other>[^\s}"]+)"#,
        "can't reach @ with its request for a vote",
    ),
    (
        r#"(?i)failed to make request(?:pre)?vote RPC(?: to |.*target="?)(?<other>[^\s{"]*[^\s{":])"#,
        "can't reach @ with its request for a vote",
    ),
    (
        r"(?i)failed to make request(?:pre)?vote RPC",
        "can't reach a server with its request for a vote",
    ),
    (r"pre-vote campaign failed", "has not got enough pre-votes"),
    (
        r"lost leadership because received a requestVote with a newer term",
        "gets a request for a vote in a newer term",
    ),
    (
        r"peer (?:\{\w+ \S+ )?(?<other>[^\s}]+)\}? has newer term, stopping replication",
        "stops leading, because @ has a newer term",
    ),
    (
        r"peer has newer term, stopping replication",
        "stops leading, because a follower has a newer term",
    ),
    (
        r"[Dd]uplicate [Rr]equestVote for same term",
        "is asked for its vote, but has voted in this term",
    ),
    (
        r"[Rr]ejecting (?<what>(?:pre-)?vote) request from (?<other>\S+) since (?<why>[a-z ]+[a-z])",
        "refuses a $what to @, and says: $why",
    ),
    (
        r#"[Rr]ejecting (?<what>(?:pre-)?vote) request since (?<why>[a-z ]+[a-z]).*\b(?:from|candidate)="?(?<other>[^\s"]+)"#,
        "refuses a $what to @, and says: $why",
    ),
    (
        r"[Rr]ejecting (?<what>(?:pre-)?vote) request since (?<why>[a-z ]+[a-z])",
        "refuses a $what, and says: $why",
    ),
    (
        r"(?:^|\s)(?<crash>panic:|\[FATAL\]) (?<why>.{1,100})",
        "ends with: $why",
    ),
];
/// Stands for `%`: the server before the words.
const OWN_ID: &str = r#"(?:(?:^|[\s"])(?<id>[0-9a-f]+) )?"#;
/// Each pattern has one of these. Most lines have none.
const HINTS: [&str; 15] = [
    "ote RPC",
    "became ",
    "logterm",
    "newRaft",
    "entering ",
    "election",
    "leader ",
    "rejection",
    "quorum",
    "er term",
    "same term",
    "pre-vote",
    "ejecting",
    "panic:",
    "[FATAL]",
];

fn regex(pattern: &str) -> Regex {
    Regex::new(&pattern.replace('%', OWN_ID)).expect("a valid pattern")
}

static REGEXES: LazyLock<Vec<Regex>> =
    LazyLock::new(|| PATTERNS.iter().map(|(pattern, _)| regex(pattern)).collect());
static SERVER: LazyLock<Regex> = LazyLock::new(|| regex(r"Node at (\S+) \[|\braft_id(?:: |=)([0-9]+)"));
static GROUP: LazyLock<Regex> = LazyLock::new(|| {
    regex(r"\b(region|group|shard|range|partition)(?:_id(?:: |=)|-id=| id=)([0-9]+)|\[(region) ([0-9]+)\]")
});

/// The host in a line of syslog, the container in one of Docker Compose, or a numbered name before a date.
static ORIGIN: LazyLock<Regex> = LazyLock::new(|| {
    regex(r"^(?:\w{3} +[0-9]+ [0-9:.]+ (\S+) \S+: |([\w.-]+) +\| |([A-Za-z][\w.-]*[0-9]) +[0-9]{4}[-/])")
});

fn origin(line: &str) -> Option<&str> {
    let found = ORIGIN.captures(line)?;
    found
        .iter()
        .skip(1)
        .flatten()
        .next()
        .map(|origin| origin.as_str())
}

/// A line that fits a pattern.
struct MatchedLine<'a> {
    found: Captures<'a>,
    words: &'static str,
    group: Option<String>,
    server: Option<&'a str>,
}

impl<'a> MatchedLine<'a> {
    fn of(text: &'a str) -> Option<Self> {
        let mut patterns = REGEXES.iter().zip(PATTERNS);
        let (found, words) =
            patterns.find_map(|(regex, (_, words))| Some((regex.captures(text)?, *words)))?;
        let named = SERVER
            .captures(text)
            .and_then(|server| server.get(1).or(server.get(2)));
        let group = GROUP.captures(text).map(|group| {
            let parts: Vec<_> = group.iter().skip(1).flatten().map(|part| part.as_str()).collect();
            parts.join(" ")
        });
        let server = named.or(found.name("id")).map(|name| name.as_str());
        Some(Self {
            found,
            words,
            group,
            server,
        })
    }

    /// Returns what the whole text of this line says besides its event.
    fn source(&self, text: &str) -> LogLineProvenance {
        // The server, the term, the level and the place in the library's code differ within one cluster, too.
        static KNOWN: LazyLock<Regex> = LazyLock::new(|| {
            regex(
                r#"(?:\w+="?)?Node at \S+ \[\w+\]|\b(?:raft_id|peer_id|term|ts)(?:: |=)[0-9.]+|\S+\.(?:go|rs):[0-9]+|\b(?i:info|warn)\b"#,
            )
        });
        let rest = text.replacen(&self.found[0], " ", 1);
        let rest = time::without(&ORIGIN.replace(&rest, ""));
        let rest = KNOWN.replace_all(&rest, " ");
        let words: Vec<&str> = rest
            .split(|sign: char| !sign.is_alphanumeric())
            .filter(|word| !word.is_empty())
            .collect();
        LogLineProvenance {
            text: beginning(text),
            frame: digest(&words.join(" ")),
            origin: origin(text).map(str::to_owned),
            names_server: self.server.is_some(),
            names_group: self.group.is_some(),
            ..LogLineProvenance::default()
        }
    }

    /// The servers of a group have any numbers, so a gap is no silent server.
    fn number(&self, name: &str, names: &mut LoggedServerNames) -> u64 {
        match self.group {
            Some(_) => names.number(&format!("peer {name}")),
            None => names.number(name),
        }
    }
}

/// Returns the text of a line that can have an event, and its time if that is a number.
fn plain(line: &str) -> Option<(String, Option<f64>)> {
    let has_hint = HINTS.iter().any(|hint| line.contains(hint));
    has_hint.then(|| flattened(line).unwrap_or_else(|| (line.to_owned(), None)))
}

pub(super) struct LibraryLogReader {
    /// The first line of each part of the file, and the servers that the part names. Time goes back
    /// between two parts, so they can be the logs of different servers.
    parts: BTreeMap<usize, BTreeSet<u64>>,
    /// The server of a file that names none. `None` if the file is no log of a library.
    own: Option<u64>,
    /// The first server that each host or container names.
    origins: BTreeMap<String, u64>,
    /// Servers whose last round of pre-votes has not led to another role.
    asking: BTreeSet<u64>,
}

impl LibraryLogReader {
    /// A file that names no server is that of `own`, or of one without a name.
    pub(super) fn new(own: Option<u64>, text: &str, names: &mut LoggedServerNames) -> Self {
        let (mut parts, mut origins) = (BTreeMap::<usize, BTreeSet<u64>>::new(), BTreeMap::new());
        let (mut part, mut latest, mut has_state) = (0, f64::MIN, false);
        for (number, line) in (1..).zip(text.lines()) {
            let Some((text, epoch)) = plain(line) else {
                continue;
            };
            let Some(line) = MatchedLine::of(&text) else {
                continue;
            };
            has_state |= line.found.name("crash").is_none();
            let at = epoch.or_else(|| time::find(&text)).unwrap_or(latest);
            if at < latest - STEP_BACK_MAX {
                part = number;
            }
            latest = at;
            let server = line.server.map(|name| line.number(name, names));
            parts.entry(part).or_default().extend(server);
            if let Some((origin, server)) = origin(&text).zip(server) {
                origins.entry(origin.to_owned()).or_insert(server);
            }
        }
        let all: BTreeSet<u64> = parts.values().flatten().copied().collect();
        let own = match all.len() {
            0 => has_state.then(|| own.unwrap_or_else(|| names.number("the server"))),
            1 => all.first().copied(),
            _ => None,
        };
        Self {
            parts,
            own,
            origins,
            asking: BTreeSet::new(),
        }
    }

    /// Returns the server of a line that names none, if only one can have written it.
    fn author(&self, number: usize, text: &str, names: &mut LoggedServerNames) -> Option<u64> {
        let (_, servers) = self.parts.range(..=number).next_back()?;
        let server = if servers.len() == 1 {
            servers.first().copied()
        } else {
            self.own
        };
        match origin(text).filter(|_| server.is_some() || !servers.is_empty()) {
            Some(origin) => Some(
                self.origins
                    .get(origin)
                    .copied()
                    .unwrap_or_else(|| names.number(origin)),
            ),
            None => server,
        }
    }

    /// Adds the event of a line. Returns false if it has none.
    pub(super) fn read(
        &mut self,
        number: usize,
        line: &str,
        names: &mut LoggedServerNames,
        events: &mut Vec<(usize, LoggedEvent)>,
    ) -> bool {
        let Some((text, epoch)) = plain(line) else {
            return false;
        };
        let Some(line) = MatchedLine::of(&text) else {
            return false;
        };
        let stated = line.server.map(|name| line.number(name, names));
        let Some(server) = stated.or_else(|| self.author(number, &text, names)) else {
            return false;
        };
        let mut event = event_of(&line, server, names);
        event.seconds = epoch.or_else(|| time::find(&text));
        event.source = Some(Box::new(line.source(&text)));
        if event.state.role.is_some() {
            self.asking.remove(&server);
        } else if let Some(details) = event
            .details
            .as_mut()
            .filter(|_| line.found.name("again").is_some())
            && !self.asking.insert(server)
        {
            details.words.insert_str(0, "has not got enough pre-votes. It ");
        }
        // A server that starts says first that it became a follower.
        let earlier = events.iter_mut().rev().map(|(_, event)| event);
        let mut earlier = earlier
            .take(STARTS_AT_ONCE)
            .filter(|earlier| earlier.server == server && earlier.group == event.group);
        match matches!(event.kind, LoggedEventKind::Start)
            .then(|| earlier.next())
            .flatten()
        {
            Some(last) if last.state.role == Some(RoleName::Follower) => last.kind = LoggedEventKind::Start,
            _ => events.push((number, event)),
        }
        true
    }
}

/// Maximum number of events between the two lines of a start.
const STARTS_AT_ONCE: usize = 1_000;

fn event_of(line: &MatchedLine<'_>, server: u64, names: &mut LoggedServerNames) -> LoggedEvent {
    let found = &line.found;
    let details = (!line.words.is_empty()).then(|| {
        let mut words = String::new();
        found.expand(line.words, &mut words);
        LogLineDescription {
            words,
            other: found
                .name("other")
                .map(|other| line.number(other.as_str(), names)),
        }
    });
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
    LoggedEvent {
        details,
        group: line.group.clone(),
        source: None,
        seconds: None,
        has_own_unit: true,
        server,
        voters: Vec::new(),
        outgoing: Vec::new(),
        kind: match found.name("start") {
            Some(_) => LoggedEventKind::Start,
            None if found.name("crash").is_some() => LoggedEventKind::Stop,
            None if is_candidate => LoggedEventKind::ElectionTimeout,
            None => LoggedEventKind::Unknown,
        },
        sent: Vec::new(),
        state: PartialServerState {
            role,
            term: found.name("term").and_then(|term| term.as_str().parse().ok()),
            vote: found
                .name("vote")
                .map(|vote| line.number(vote.as_str(), names))
                .or(own_vote)
                .map(Some),
            ..PartialServerState::default()
        },
    }
}

/// Returns a line of a JSON logger as a plain one, and its time if that is a number.
fn flattened(line: &str) -> Option<(String, Option<f64>)> {
    let fields: serde_json::Map<String, Value> = serde_json::from_str(&line[line.find('{')?..]).ok()?;
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let message = ["msg", "@message", "message", "log", "MESSAGE"]
        .iter()
        .find_map(|name| fields.get(*name))?;
    // Docker and journald wrap whole lines.
    if let Some(inner) = message.as_str().and_then(flattened) {
        return Some(inner);
    }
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
