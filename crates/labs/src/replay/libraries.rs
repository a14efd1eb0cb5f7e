//! Parses the text logs of etcd/raft, raft-rs and hashicorp/raft. They reveal roles, terms and some
//! votes.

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
use super::{shorten_for_quoting, time};

/// Each pattern, with a template for its line in the Story. The first matching pattern is used.
///
/// In a pattern, `%` stands for `SERVER_ID_PREFIX`. The groups `role`, `term`, `vote`, `start` and
/// `crash` give the server's state, and `again` marks the start of a pre-vote round.
///
/// In a template, `$name` is the text of a group, and `@` is the server in the group `other`. An
/// empty template means that the line only reports a state.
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
/// Replaces `%` in a pattern. Matches the optional ID of the logging server before the message.
const SERVER_ID_PREFIX: &str = r#"(?:(?:^|[\s"])(?<id>[0-9a-f]+) )?"#;
/// A quick filter: each pattern contains one of these, and most lines contain none.
const KEYWORDS: [&str; 15] = [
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

/// Maximum number of events between the two lines that a server logs when it starts.
const START_LINES_DISTANCE_MAX: usize = 1_000;

/// Compiles a pattern, after replacing `%` with `SERVER_ID_PREFIX`.
fn compile_pattern(pattern: &str) -> Regex {
    Regex::new(&pattern.replace('%', SERVER_ID_PREFIX)).expect("a valid pattern")
}

static COMPILED_PATTERNS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    PATTERNS
        .iter()
        .map(|(pattern, _)| compile_pattern(pattern))
        .collect()
});
/// Matches a field that names the logging server, e.g. `raft_id: 2`.
static SERVER_FIELD: LazyLock<Regex> =
    LazyLock::new(|| compile_pattern(r"Node at (\S+) \[|\braft_id(?:: |=)([0-9]+)"));
/// Matches a field that names a Raft group, e.g. `region_id=7`.
static GROUP_FIELD: LazyLock<Regex> = LazyLock::new(|| {
    compile_pattern(
        r"\b(region|group|shard|range|partition)(?:_id(?:: |=)|-id=| id=)([0-9]+)|\[(region) ([0-9]+)\]",
    )
});

/// Matches a prefix that names the origin of a line: a syslog host, a Docker Compose container, or
/// a numbered name before a date.
static ORIGIN_PREFIX: LazyLock<Regex> = LazyLock::new(|| {
    compile_pattern(
        r"^(?:\w{3} +[0-9]+ [0-9:.]+ (\S+) \S+: |([\w.-]+) +\| |([A-Za-z][\w.-]*[0-9]) +[0-9]{4}[-/])",
    )
});

/// Matches the fields that also differ within one cluster: the server, the term, the log level and
/// the location in the library's code.
static VARYING_FIELDS: LazyLock<Regex> = LazyLock::new(|| {
    compile_pattern(
        r#"(?:\w+="?)?Node at \S+ \[\w+\]|\b(?:raft_id|peer_id|term|ts)(?:: |=)[0-9.]+|\S+\.(?:go|rs):[0-9]+|\b(?i:info|warn)\b"#,
    )
});

/// Returns the text of each group that took part in a match.
fn matched_groups<'a>(captures: &Captures<'a>) -> impl Iterator<Item = &'a str> {
    // Group 0 is the whole match.
    captures.iter().skip(1).flatten().map(|group| group.as_str())
}

/// Returns the host or container that wrote a line, e.g. `etcd-1` for a line that starts with
/// `etcd-1 | `.
fn parse_origin(line: &str) -> Option<&str> {
    let captures = ORIGIN_PREFIX.captures(line)?;
    matched_groups(&captures).next()
}

/// A log line as plain text.
struct PlainLine {
    text: String,
    /// The time in seconds, if a JSON logger wrote it as a number.
    numeric_time: Option<f64>,
}

impl PlainLine {
    /// Converts a text or JSON line to plain text. Returns `None` if no pattern can match it.
    fn from_relevant_line(line: &str) -> Option<Self> {
        if !KEYWORDS.iter().any(|keyword| line.contains(keyword)) {
            return None;
        }

        let plain_line = Self::from_json_line(line).unwrap_or_else(|| Self {
            text: line.to_owned(),
            numeric_time: None,
        });
        Some(plain_line)
    }

    /// Flattens the line of a JSON logger, e.g. `{"msg": "election won", "term": 4}` to
    /// `election won term=4`. Returns `None` unless the line has a JSON object with a message.
    fn from_json_line(line: &str) -> Option<Self> {
        let json = &line[line.find('{')?..];
        let fields: serde_json::Map<String, Value> = serde_json::from_str(json).ok()?;
        let message = ["msg", "@message", "message", "log", "MESSAGE"]
            .iter()
            .find_map(|name| fields.get(*name))?;

        // Docker and journald wrap the original JSON line in another one.
        if let Some(inner_line) = message.as_str().and_then(Self::from_json_line) {
            return Some(inner_line);
        }

        let to_text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let mut pieces = vec![to_text(message)];
        for (name, value) in &fields {
            if value != message {
                pieces.push(format!("{name}={}", to_text(value)));
            }
        }

        Some(Self {
            text: pieces.join(" "),
            numeric_time: fields
                .get("ts")
                .and_then(Value::as_f64)
                .map(time::normalize_to_seconds),
        })
    }

    /// Returns the time of the line in seconds, from its numeric field or else from its text.
    fn find_time_in_seconds(&self) -> Option<f64> {
        self.numeric_time
            .or_else(|| time::parse_first_timestamp(&self.text))
    }
}

/// A line that matches one of `PATTERNS`.
struct MatchedLine<'a> {
    captures: Captures<'a>,
    template: &'static str,
    /// The Raft group, e.g. `region 7`.
    group: Option<String>,
    /// The server that wrote the line, if the line names it.
    server_name: Option<&'a str>,
}

impl<'a> MatchedLine<'a> {
    /// Matches a line such as `1 became leader at term 2` against the patterns.
    fn parse(text: &'a str) -> Option<Self> {
        let (captures, template) = COMPILED_PATTERNS
            .iter()
            .zip(PATTERNS)
            .find_map(|(regex, (_, template))| Some((regex.captures(text)?, *template)))?;

        let name_in_field = SERVER_FIELD
            .captures(text)
            .and_then(|field| matched_groups(&field).next());
        let name_in_prefix = captures.name("id").map(|id| id.as_str());
        let group = GROUP_FIELD
            .captures(text)
            .map(|field| matched_groups(&field).collect::<Vec<_>>().join(" "));

        Some(Self {
            captures,
            template,
            group,
            server_name: name_in_field.or(name_in_prefix),
        })
    }

    /// Returns the text that a named group of the pattern has matched.
    fn captured_text(&self, group_name: &str) -> Option<&'a str> {
        self.captures.name(group_name).map(|group| group.as_str())
    }

    /// Collects the evidence about which cluster the line comes from. `text` is the whole line.
    fn to_provenance(&self, text: &str) -> LogLineProvenance {
        // Remove everything that we understand. The remaining words may name a product or a group.
        let context = text.replacen(&self.captures[0], " ", 1);
        let context = ORIGIN_PREFIX.replace(&context, "");
        let context = time::remove_timestamps(&context);
        let context = VARYING_FIELDS.replace_all(&context, " ");
        let context_words: Vec<&str> = context
            .split(|c: char| !c.is_alphanumeric())
            .filter(|word| !word.is_empty())
            .collect();

        LogLineProvenance {
            text: shorten_for_quoting(text),
            context_hash: digest(&context_words.join(" ")),
            origin: parse_origin(text).map(str::to_owned),
            has_server_name: self.server_name.is_some(),
            has_group_name: self.group.is_some(),
            ..LogLineProvenance::default()
        }
    }

    /// Returns the number for a server name that occurs in this line.
    fn resolve_server_name(&self, name: &str, names: &mut LoggedServerNames) -> u64 {
        // The servers of a Raft group have arbitrary IDs. The prefix makes them non-numeric, so
        // that gaps between the IDs are not filled with silent servers.
        match self.group {
            Some(_) => names.get_or_assign_number(&format!("peer {name}")),
            None => names.get_or_assign_number(name),
        }
    }

    /// Returns the role that the line reports, if any.
    fn parse_role(&self) -> Option<RoleName> {
        let role = match &*self.captured_text("role")?.to_lowercase() {
            "follower" => RoleName::Follower,
            "candidate" => RoleName::Candidate,
            _leader => RoleName::Leader,
        };
        Some(role)
    }

    /// Builds the line's description for the Story, e.g. `votes for @ in term 3`. Returns `None` if
    /// the line only reports a state.
    fn to_description(
        &self,
        is_repeated_pre_vote: bool,
        names: &mut LoggedServerNames,
    ) -> Option<LogLineDescription> {
        if self.template.is_empty() {
            return None;
        }

        let mut template = String::new();
        if is_repeated_pre_vote {
            template.push_str("has not got enough pre-votes. It ");
        }
        self.captures.expand(self.template, &mut template);

        let other_server = self
            .captured_text("other")
            .map(|name| self.resolve_server_name(name, names));
        Some(LogLineDescription {
            template,
            other_server,
        })
    }

    /// Converts the line to an event of `server`. The caller fills in the time and the provenance.
    fn to_event(
        &self,
        server: u64,
        is_repeated_pre_vote: bool,
        names: &mut LoggedServerNames,
    ) -> LoggedEvent {
        let description = self.to_description(is_repeated_pre_vote, names);
        let role = self.parse_role();
        let is_candidate = role == Some(RoleName::Candidate);

        let kind = if self.captured_text("start").is_some() {
            LoggedEventKind::Start
        } else if self.captured_text("crash").is_some() {
            LoggedEventKind::Stop
        } else if is_candidate {
            LoggedEventKind::ElectionTimeout
        } else {
            LoggedEventKind::Unknown
        };

        // "became candidate" implies that the server votes for itself. hashicorp/raft's "entering
        // candidate state" does not, because it also precedes a pre-vote.
        let voted_for = match self.captured_text("vote") {
            Some(name) => Some(self.resolve_server_name(name, names)),
            None if is_candidate && self.captures[0].contains("became") => Some(server),
            None => None,
        };

        LoggedEvent {
            description,
            group: self.group.clone(),
            provenance: None,
            time: None,
            is_time_in_seconds: true,
            server,
            voters: Vec::new(),
            outgoing_voters: Vec::new(),
            kind,
            sent: Vec::new(),
            state: PartialServerState {
                role,
                term: self.captured_text("term").and_then(|term| term.parse().ok()),
                vote: voted_for.map(Some),
                ..PartialServerState::default()
            },
        }
    }
}

/// Converts the lines of one file to events, and infers the server of lines that name none.
pub(super) struct LibraryLogReader {
    /// The servers that each part of the file names, by the number of the part's first line. Time
    /// goes back between two parts, so they can be the logs of different servers.
    servers_by_part: BTreeMap<usize, BTreeSet<u64>>,
    /// The server that wrote the whole file. `None` if the file names several servers, or if it is
    /// not the log of a library.
    sole_server: Option<u64>,
    /// The first server that each host or container names.
    servers_by_origin: BTreeMap<String, u64>,
    /// Servers whose last round of pre-votes has not led to another role.
    pre_candidates: BTreeSet<u64>,
}

impl LibraryLogReader {
    /// Scans a file to find out which servers wrote it. A file that names no server belongs to
    /// `default_server`, or else to a server called `the server`.
    pub(super) fn new(default_server: Option<u64>, file_text: &str, names: &mut LoggedServerNames) -> Self {
        let mut servers_by_part = BTreeMap::<usize, BTreeSet<u64>>::new();
        let mut servers_by_origin = BTreeMap::new();
        let mut part_start = 0;
        let mut previous_seconds = f64::MIN;
        let mut is_library_log = false;

        for (line_number, line) in (1..).zip(file_text.lines()) {
            let Some(plain_line) = PlainLine::from_relevant_line(line) else {
                continue;
            };
            let Some(matched_line) = MatchedLine::parse(&plain_line.text) else {
                continue;
            };

            // Any program can print a panic, so that alone does not indicate a Raft library.
            is_library_log |= matched_line.captured_text("crash").is_none();

            let seconds = plain_line.find_time_in_seconds().unwrap_or(previous_seconds);
            if seconds < previous_seconds - STEP_BACK_MAX {
                part_start = line_number;
            }
            previous_seconds = seconds;

            let part_servers = servers_by_part.entry(part_start).or_default();
            if let Some(name) = matched_line.server_name {
                let server = matched_line.resolve_server_name(name, names);
                part_servers.insert(server);
                if let Some(origin) = parse_origin(&plain_line.text) {
                    servers_by_origin.entry(origin.to_owned()).or_insert(server);
                }
            }
        }

        let all_servers: BTreeSet<u64> = servers_by_part.values().flatten().copied().collect();
        let sole_server = match all_servers.len() {
            0 if is_library_log => {
                Some(default_server.unwrap_or_else(|| names.get_or_assign_number("the server")))
            }
            1 => all_servers.first().copied(),
            _ => None,
        };
        Self {
            servers_by_part,
            sole_server,
            servers_by_origin,
            pre_candidates: BTreeSet::new(),
        }
    }

    /// Returns the server of a line that names none, if only one server can have written it.
    fn infer_server(&self, line_number: usize, text: &str, names: &mut LoggedServerNames) -> Option<u64> {
        let (_, part_servers) = self.servers_by_part.range(..=line_number).next_back()?;
        if part_servers.is_empty() && self.sole_server.is_none() {
            return None;
        }

        // The host or container is the best evidence. If it names no server, it counts as one.
        if let Some(origin) = parse_origin(text) {
            let server = match self.servers_by_origin.get(origin) {
                Some(&server) => server,
                None => names.get_or_assign_number(origin),
            };
            return Some(server);
        }

        if part_servers.len() == 1 {
            part_servers.first().copied()
        } else {
            self.sole_server
        }
    }

    /// Parses a line such as `1 became leader at term 2`, and adds its event to `events`. Returns
    /// false if the line has no event, or if its server is unknown.
    pub(super) fn append_event_from_line(
        &mut self,
        line_number: usize,
        line: &str,
        names: &mut LoggedServerNames,
        events: &mut Vec<(usize, LoggedEvent)>,
    ) -> bool {
        let Some(plain_line) = PlainLine::from_relevant_line(line) else {
            return false;
        };
        let Some(matched_line) = MatchedLine::parse(&plain_line.text) else {
            return false;
        };
        let server = match matched_line.server_name {
            Some(name) => Some(matched_line.resolve_server_name(name, names)),
            None => self.infer_server(line_number, &plain_line.text, names),
        };
        let Some(server) = server else {
            return false;
        };

        // Two pre-vote rounds without a change of role mean that the first one has failed.
        let mut is_repeated_pre_vote = false;
        if matched_line.captured_text("role").is_some() {
            self.pre_candidates.remove(&server);
        } else if matched_line.captured_text("again").is_some() {
            is_repeated_pre_vote = self.pre_candidates.contains(&server);
            self.pre_candidates.insert(server);
        }

        let mut event = matched_line.to_event(server, is_repeated_pre_vote, names);
        event.time = plain_line.find_time_in_seconds();
        event.provenance = Some(Box::new(matched_line.to_provenance(&plain_line.text)));
        push_or_merge_event(events, line_number, event);
        true
    }
}

/// Appends an event, unless it is the second line of a server's start.
///
/// A starting server logs first that it became a follower, and then that it has started. In that
/// case, the earlier event becomes the start.
fn push_or_merge_event(events: &mut Vec<(usize, LoggedEvent)>, line_number: usize, event: LoggedEvent) {
    if matches!(event.kind, LoggedEventKind::Start) {
        let mut recent_events = events.iter_mut().rev().take(START_LINES_DISTANCE_MAX);
        let previous_event =
            recent_events.find(|(_, earlier)| earlier.server == event.server && earlier.group == event.group);
        if let Some((_, previous_event)) = previous_event
            && previous_event.state.role == Some(RoleName::Follower)
        {
            previous_event.kind = LoggedEventKind::Start;
            return;
        }
    }

    events.push((line_number, event));
}
