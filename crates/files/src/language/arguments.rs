//! Parsing of command arguments: servers, links, ranges, percentages and times. All errors are
//! messages for the user.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::__private::MachineVtable;
use raft_simulator::playground::{ClusterView, CommandError, LinkSettings, Span};

use super::faults::DiskOverrides;
use super::names::ServerNameResolver;

/// The name of the leader with the highest term.
pub const LEADER: &str = "leader";

/// The cluster that a command is about.
#[derive(Clone, Copy, Debug)]
pub struct ParseContext<'a> {
    /// Its state.
    pub cluster: &'a ClusterView,
    /// The selected server. A file has none.
    pub selected: Option<NodeId>,
    /// The disks with their own settings.
    pub disks: &'a DiskOverrides,
    /// The names of its servers.
    pub names: ServerNameResolver<'a>,
    /// The state machine, which checks proposals.
    pub machine_vtable: &'static MachineVtable,
}

impl ParseContext<'_> {
    /// Parses an existing server: `3`, `S3`, `leader` or its own name.
    pub fn node(&self, text: &str) -> Result<NodeId, String> {
        let own = self.node_called(text);
        if own.is_none() && text == LEADER {
            let leaders = self.cluster.leaders();
            let leader = leaders.first().map(|leader| leader.id);
            return leader.ok_or_else(|| CommandError::NoLeader.to_string());
        }

        let id = own.or_else(|| number_of_node(text));
        let id = id.ok_or_else(|| format!("`{text}` is not a server. Name one as {}.", self.examples()))?;
        let is_meant = own.is_some() || !self.names.is_misleading(text, id);
        if is_meant && self.cluster.node(id).is_some() {
            return Ok(id);
        }

        Err(self.missing(text, id))
    }

    /// Says that there is no server for a number or a usual name.
    fn missing(&self, text: &str, id: NodeId) -> String {
        let nodes = &self.cluster.nodes;
        let (Some(first), Some(last)) = (nodes.first(), nodes.last()) else {
            return format!("There is no {id}, because there are no servers");
        };
        if self.names.shown().is_empty() {
            return format!("There is no {id}. The servers are {} to {}", first.id, last.id);
        }

        // Own names have no range, and one of them can be `S0`.
        let servers: Vec<String> = nodes.iter().map(|node| self.name(node.id)).collect();
        let servers = servers.join(", ");
        if text.starts_with(['S', 's']) {
            format!("There is no {id}. The servers are {servers}")
        } else {
            format!("There is no server {text}. Counted from 1, the servers are {servers}")
        }
    }

    /// Returns the server to which a lecturer has given this name.
    pub(crate) fn node_called(&self, word: &str) -> Option<NodeId> {
        let exists = |id| self.cluster.node(id).is_some();
        let is_usual = word == LEADER || number_of_node(word).is_some_and(exists);
        let ids = self.cluster.nodes.iter().map(|node| node.id);
        self.names
            .find(word, is_usual)
            .or_else(|| self.names.find_joined(word, ids))
    }

    /// True if the text has the form of a server's name. The server may not exist.
    pub(super) fn names_node(&self, text: &str) -> bool {
        text == LEADER || number_of_node(text).is_some() || self.node_called(text).is_some()
    }

    /// Returns the name of a server for a sentence.
    pub(super) fn name(&self, id: NodeId) -> String {
        self.names.shown().of(id).to_string()
    }

    /// Returns a server as an example of a command has it: its own name, or its number.
    pub fn argument(&self, id: NodeId) -> String {
        let names = self.names.spelled();
        if names.is_empty() {
            id.number().to_string()
        } else {
            names.of(id).to_string()
        }
    }

    /// Lists the ways to name a server.
    pub(super) fn examples(&self) -> String {
        let names = self.names.spelled();
        if names.is_empty() {
            return "3, S3 or leader".to_owned();
        }

        let nodes = self.cluster.nodes.iter();
        let own: Vec<String> = nodes.map(|node| names.of(node.id).to_string()).collect();
        format!("{} or leader", own.join(", "))
    }

    /// Splits a text at a separator between two servers. A name such as `node-1` can contain one, too.
    fn two_nodes<'t>(&self, text: &'t str, separators: &[char]) -> Option<(&'t str, &'t str)> {
        let mut splits = text
            .match_indices(separators)
            .map(|(place, separator)| (text[..place].trim(), text[place + separator.len()..].trim()));
        splits.find(|(first, second)| self.names_node(first) && self.names_node(second))
    }

    /// Like [`node`](Self::node). An empty text means the selected server.
    pub(super) fn node_or_selected(&self, text: &str) -> Result<NodeId, String> {
        match optional(text) {
            Some(text) => self.node(text),
            None => self
                .selected
                .ok_or_else(|| format!("Name a server: {}", self.examples())),
        }
    }

    /// Parses a list of servers and ranges such as `3-5`, separated by commas or spaces.
    pub(super) fn nodes(&self, text: &str) -> Result<Vec<NodeId>, String> {
        let mut nodes = Vec::new();
        for part in text.split([',', ' ']).filter(|part| !part.is_empty()) {
            let range = self.two_nodes(part, &['-']);
            let Some((first, last)) = range.filter(|_| !self.names_node(part)) else {
                nodes.push(self.node(part)?);
                continue;
            };
            let (first, last) = (self.node(first)?, self.node(last)?);
            if first > last {
                return Err(format!(
                    "`{part}` is an empty range. Write the lower number first."
                ));
            }
            let ids = self.cluster.nodes.iter().map(|node| node.id);
            nodes.extend(ids.filter(|id| (first..=last).contains(id)));
        }
        Ok(nodes)
    }

    /// Parses the groups of a partition: `1,2|3,4,5`. If there is only one group, all other servers
    /// form the second one.
    pub(super) fn groups(&self, text: &str) -> Result<Vec<Vec<NodeId>>, String> {
        let mut groups: Vec<_> = text
            .split('|')
            .map(|group| self.nodes(group))
            .filter(|group| group.as_ref().map_or(true, |nodes| !nodes.is_empty()))
            .collect::<Result<_, _>>()?;
        let mut seen = BTreeSet::new();
        if let Some(twice) = groups.iter().flatten().find(|id| !seen.insert(**id)) {
            return Err(format!("{} is in two groups", self.name(*twice)));
        }
        if groups.len() < 2 && seen.len() == self.cluster.nodes.len() {
            return Err("A partition needs two groups. Separate them with |, as in 1,2|3,4,5".to_owned());
        }
        if groups.is_empty() {
            return Err("A partition needs groups, as in 1,2|3,4,5".to_owned());
        }
        if groups.len() == 1 {
            let ids = self.cluster.nodes.iter().map(|node| node.id);
            groups.push(ids.filter(|id| !seen.contains(id)).collect());
        }
        Ok(groups)
    }

    /// Parses a link between two different servers: `1>4` for one direction, `1-4` or `1 4` for
    /// both.
    pub(super) fn link(&self, text: &str) -> Result<LinkEndpoints, String> {
        let (from, to, directions) = if let Some((from, to)) = text.split_once(['>', '→']) {
            (from.trim_end_matches(['-', '=']), to, LinkDirections::One)
        } else if let Some((from, to)) = self
            .two_nodes(text, &['-', ' '])
            .or_else(|| text.split_once(['-', ' ']))
        {
            (from, to, LinkDirections::Both)
        } else {
            return Err(format!("`{text}` is not a link. Write 1>4 (one way) or 1-4"));
        };
        let (from, to) = (self.node(from.trim())?, self.node(to.trim())?);
        if from == to {
            return Err(format!("{} has no link to itself", self.name(from)));
        }
        Ok(LinkEndpoints { from, to, directions })
    }

    /// Splits a link setting into the link and the setting. `1>4 30%` applies to one direction, `1-4 30%` to
    /// both, and `30%` to all links.
    pub(super) fn link_and_rest<'t>(
        &self,
        text: &'t str,
    ) -> Result<(Option<LinkEndpoints>, &'t str), String> {
        match text.rsplit_once(char::is_whitespace) {
            None => Ok((None, text)),
            Some((link, rest)) => Ok((Some(self.link(link.trim())?), rest)),
        }
    }

    /// Like [`node`](Self::node), also for `node 2`, `n2`, `the leader` and `a follower`.
    pub fn server(&self, text: &str) -> Result<NodeId, String> {
        self.node(text)
            .or_else(|_| self.node(&super::normalize::servers_in(text, self)?))
    }
}

/// The ends of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LinkEndpoints {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) directions: LinkDirections,
}

/// The directions of a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LinkDirections {
    One,
    Both,
}

/// Parses `3` or `S3`.
pub(crate) fn number_of_node(text: &str) -> Option<NodeId> {
    let digits = text.strip_prefix(['S', 's']).unwrap_or(text);
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| digits.parse().ok()).flatten().map(NodeId::new)
}

/// Parses one word for a server: `2`, `S2`, `n2`, `node2`, `server-2` or `#2`. It knows no own names, so
/// [`ParseContext::server`] is better if there is a cluster.
pub fn server_number(word: &str) -> Option<NodeId> {
    const NOUNS: [&str; 9] = ["", "#", "s", "n", "node", "server", "member", "peer", "replica"];

    let (noun, digits) = word.split_at(word.find(|it: char| it.is_ascii_digit())?);
    let noun = noun
        .strip_suffix(['-', '_', '#'])
        .filter(|noun| !noun.is_empty())
        .unwrap_or(noun);
    let is_noun = NOUNS.iter().any(|own| own.eq_ignore_ascii_case(noun));
    number_of_node(digits).filter(|_| is_noun)
}

/// Parses a range of milliseconds: `20..30`, `0.5..2`, or `20` for a fixed value.
pub(super) fn span(text: &str) -> Result<Span, String> {
    let text = text.trim_end_matches("ms").trim();
    let (min, max) = text.split_once("..").unwrap_or((text, text));
    let (Some(min), Some(max)) = (millis(min), millis(max.trim_start_matches('='))) else {
        return Err(format!(
            "`{text}` is not a time in milliseconds. Write it as 20, or as a range: 20..30"
        ));
    };
    Span::new(min, max).ok_or_else(|| {
        if min > max {
            format!("{text}: the first time must not be longer than the second")
        } else {
            format!("{text}: the limit is one hour")
        }
    })
}

/// Parses a range of whole milliseconds.
pub(super) fn whole_span(text: &str) -> Result<(u64, u64), String> {
    let (min, max) = text.split_once("..").unwrap_or((text, text));
    match (whole(min), whole(max)) {
        (Some(min), Some(max)) if min > max => Err(format!(
            "{text}: the first time must not be longer than the second"
        )),
        (Some(0), Some(_)) => Err(format!("{text}: an election timeout must be longer than 0 ms")),
        (Some(_), Some(max)) if max > 3_600_000 => Err(format!("{text}: the limit is one hour")),
        (Some(min), Some(max)) => Ok((min, max)),
        _ => Err(format!(
            "`{text}` is not a range of whole milliseconds. Write it as 150..300. `elect` lets a server time out"
        )),
    }
}

/// Parses a whole number from 1 to `most`.
pub fn count(text: &str, most: u32) -> Result<u32, String> {
    whole(text)
        .and_then(|number| u32::try_from(number).ok())
        .filter(|number| (1..=most).contains(number))
        .ok_or_else(|| format!("`{text}` is not a number from 1 to {most}"))
}

/// Parses a percentage into parts per million: `30%`, `0.5%`.
pub(super) fn share(text: &str) -> Result<u32, String> {
    let digits = text.trim_end_matches('%').trim();
    thousandths(digits)
        .and_then(|thousandths| u32::try_from(thousandths * 10).ok())
        .filter(|ppm| *ppm <= LinkSettings::ALL_PPM)
        .ok_or_else(|| format!("`{text}` is not a percentage. Write it as 30% (from 0% to 100%)"))
}

/// Parses a time into milliseconds: `10s`, `500ms`, `500`.
pub(super) fn time_in_millis(text: &str) -> Result<u64, String> {
    let unreadable = || format!("`{text}` is not a time. Write it as 10s or 500ms");
    match text.strip_suffix('s').filter(|seconds| !seconds.ends_with('m')) {
        Some(seconds) => thousandths(seconds.trim()).ok_or_else(unreadable),
        None => whole(text).ok_or_else(unreadable),
    }
}

/// Returns the text if it is not empty.
pub fn required(text: &str) -> Result<&str, String> {
    optional(text).ok_or_else(|| "An argument is missing".to_owned())
}

/// Returns the text, or `None` if it is empty.
pub fn optional(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

/// Returns `meaning` if a command has no arguments.
pub fn bare<T>(text: &str, meaning: T) -> Result<T, String> {
    if text.is_empty() {
        Ok(meaning)
    } else {
        Err(format!("This command takes no argument. Delete `{text}`."))
    }
}

fn millis(text: &str) -> Option<Duration> {
    thousandths(text.trim()).map(Duration::from_micros)
}

fn whole(text: &str) -> Option<u64> {
    let text = text.trim().trim_end_matches("ms").trim();
    let is_number = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    is_number.then(|| text.parse().ok()).flatten()
}

/// Parses a number with up to three decimals into thousandths. The limit is one billion.
fn thousandths(text: &str) -> Option<u64> {
    let (before, after) = text.split_once('.').unwrap_or((text, "0"));
    let whole = whole(before).filter(|whole| *whole <= 1_000_000_000)?;
    let are_digits = after.len() <= 3 && !after.is_empty() && after.bytes().all(|byte| byte.is_ascii_digit());
    let decimals: u64 = are_digits
        .then(|| format!("{after:0<3}").parse().ok())
        .flatten()?;
    Some(whole * 1000 + decimals)
}
