//! Parsing of command arguments: servers, links, ranges, percentages and times. All errors are
//! messages for the user.

use std::collections::BTreeSet;
use std::time::Duration;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{ClusterView, CommandError, LinkSettings, MachineVtable, Span};

use super::faults::DiskOverrides;
use super::names::ServerNameResolver;
use super::reading::LineReading;
use crate::notation::typed_time::{DefaultTimeUnit, parse_time, parse_time_range, to_whole_millis};

/// The keyword that refers to the leader with the highest term.
pub const LEADER: &str = "leader";

/// The cluster against which a command's arguments are resolved.
#[derive(Clone, Copy, Debug)]
pub struct ParseContext<'a> {
    /// The current state of the cluster.
    pub cluster: &'a ClusterView,
    /// The server that is selected on the screen. `None` for commands from a file.
    pub selected: Option<NodeId>,
    /// The disks whose settings differ from the cluster-wide ones.
    pub disks: &'a DiskOverrides,
    /// Resolves custom server names.
    pub names: ServerNameResolver<'a>,
    /// The state machine, which validates proposals.
    pub machine_vtable: &'static MachineVtable,
}

impl ParseContext<'_> {
    /// Returns how lines are read.
    pub(super) const fn reading(&self) -> LineReading {
        self.names.reading
    }

    /// Parses a reference to an existing server: `3`, `S3`, `leader` or a custom name.
    pub fn parse_node(&self, text: &str) -> Result<NodeId, String> {
        // A custom name takes precedence over `leader` and over a number.
        let custom_name_match = self.find_node_by_custom_name(text);
        if custom_name_match.is_none() && text == LEADER {
            return match self.cluster.leaders().first() {
                Some(leader) => Ok(leader.id),
                None => Err(CommandError::NoLeader.to_string()),
            };
        }

        let Some(id) = custom_name_match.or_else(|| parse_node_id(text)) else {
            return Err(format!(
                "`{text}` is not a server. Name one as {}.",
                self.format_node_name_examples()
            ));
        };

        let is_misleading = custom_name_match.is_none() && self.names.is_misleading_default_name(text, id);
        if is_misleading || self.cluster.node(id).is_none() {
            return Err(self.format_missing_node_error(text, id));
        }
        Ok(id)
    }

    /// Returns e.g. `There is no S7. The servers are S1 to S5`. `text` is how the user wrote `id`.
    fn format_missing_node_error(&self, text: &str, id: NodeId) -> String {
        let nodes = &self.cluster.nodes;
        let (Some(first), Some(last)) = (nodes.first(), nodes.last()) else {
            return format!("There is no {id}, because there are no servers");
        };
        if self.names.display_names().is_empty() {
            return format!("There is no {id}. The servers are {} to {}", first.id, last.id);
        }

        // List custom names one by one: they form no range, and one of them may be `S0`.
        let servers: Vec<String> = nodes.iter().map(|node| self.display_name(node.id)).collect();
        let servers = servers.join(", ");
        if text.starts_with(['S', 's']) {
            format!("There is no {id}. The servers are {servers}")
        } else {
            format!("There is no server {text}. Counted from 1, the servers are {servers}")
        }
    }

    /// Returns the server whose custom name is `word`, e.g. `Alice`.
    pub(crate) fn find_node_by_custom_name(&self, word: &str) -> Option<NodeId> {
        let exists = |id| self.cluster.node(id).is_some();
        let is_default_name = word == LEADER || parse_node_id(word).is_some_and(exists);
        if let Some(id) = self.names.find_by_custom_name(word, is_default_name) {
            return Some(id);
        }

        let ids = self.cluster.nodes.iter().map(|node| node.id);
        self.names.find_joined_server(word, ids)
    }

    /// True if the text has the form of a server's name. The server need not exist.
    pub(super) fn is_node_name(&self, text: &str) -> bool {
        text == LEADER || parse_node_id(text).is_some() || self.find_node_by_custom_name(text).is_some()
    }

    /// Returns a server's name for messages to the user, e.g. `S3` or `Alice`.
    pub(super) fn display_name(&self, id: NodeId) -> String {
        self.names.display_names().of(id).to_string()
    }

    /// Formats a server as a command argument: its custom name (`Alice`), or else its number (`3`).
    pub fn format_node_argument(&self, id: NodeId) -> String {
        let names = self.names.display_names();
        if names.is_empty() {
            id.number().to_string()
        } else {
            names.of(id).to_string()
        }
    }

    /// Lists ways to name a server, e.g. `3, S3 or leader` or `Tom, Bob, Olivia or leader`.
    pub(super) fn format_node_name_examples(&self) -> String {
        let names = self.names.display_names();
        if names.is_empty() {
            return "3, S3 or leader".to_owned();
        }

        let nodes = self.cluster.nodes.iter();
        let custom_names: Vec<String> = nodes.map(|node| names.of(node.id).to_string()).collect();
        format!("{} or leader", custom_names.join(", "))
    }

    /// Splits e.g. `1-4` at the first separator that has a server's name on both sides.
    ///
    /// Every separator is tried, because a name may contain one too, as in `node-0-node-1`.
    fn split_node_pair<'t>(&self, text: &'t str, separators: &[char]) -> Option<(&'t str, &'t str)> {
        for (index, separator) in text.match_indices(separators) {
            let left = text[..index].trim();
            let right = text[index + separator.len()..].trim();
            if self.is_node_name(left) && self.is_node_name(right) {
                return Some((left, right));
            }
        }
        None
    }

    /// Like [`parse_node`](Self::parse_node), but an empty text means the selected server.
    pub(super) fn parse_node_or_selected(&self, text: &str) -> Result<NodeId, String> {
        if !text.is_empty() {
            return self.parse_node(text);
        }
        self.selected
            .ok_or_else(|| format!("Name a server: {}", self.format_node_name_examples()))
    }

    /// Parses a list of servers and ranges, separated by commas or spaces, e.g. `1,3-5`.
    pub(super) fn parse_node_list(&self, text: &str) -> Result<Vec<NodeId>, String> {
        let mut nodes = Vec::new();
        for item in text.split([',', ' ']).filter(|item| !item.is_empty()) {
            // A custom name that looks like a range is not a range.
            if let Some((first, last)) = self.split_node_pair(item, &['-'])
                && !self.is_node_name(item)
            {
                let first = self.parse_node(first)?;
                let last = self.parse_node(last)?;
                if first > last {
                    return Err(format!(
                        "`{item}` is an empty range. Write the lower number first."
                    ));
                }
                let ids = self.cluster.nodes.iter().map(|node| node.id);
                nodes.extend(ids.filter(|id| (first..=last).contains(id)));
            } else {
                nodes.push(self.parse_node(item)?);
            }
        }
        Ok(nodes)
    }

    /// Parses the groups of a partition: `1,2|3,4,5`. If there is only one group, all other servers
    /// form the second one.
    pub(super) fn parse_partition_groups(&self, text: &str) -> Result<Vec<Vec<NodeId>>, String> {
        let mut groups = Vec::new();
        for group_text in text.split('|') {
            let group = self.parse_node_list(group_text)?;
            if !group.is_empty() {
                groups.push(group);
            }
        }

        let mut listed_ids = BTreeSet::new();
        for &id in groups.iter().flatten() {
            let is_new = listed_ids.insert(id);
            if !is_new {
                return Err(format!("{} is in two groups", self.display_name(id)));
            }
        }

        let lists_every_server = listed_ids.len() == self.cluster.nodes.len();
        if groups.len() < 2 && lists_every_server {
            return Err("A partition needs two groups. Separate them with |, as in 1,2|3,4,5".to_owned());
        }
        if groups.is_empty() {
            return Err("A partition needs groups, as in 1,2|3,4,5".to_owned());
        }

        if groups.len() == 1 {
            let ids = self.cluster.nodes.iter().map(|node| node.id);
            groups.push(ids.filter(|id| !listed_ids.contains(id)).collect());
        }
        Ok(groups)
    }

    /// Parses a link between two different servers: `1>4` for one direction, `1-4` or `1 4` for
    /// both.
    pub(super) fn parse_link(&self, text: &str) -> Result<LinkEndpoints, String> {
        if let Some((from, to)) = text.split_once(['>', '→']) {
            // The arrow may also be written as `->` or `=>`.
            let from = from.trim_end_matches(['-', '=']);
            return self.parse_link_endpoints(from, to, LinkDirections::One);
        }

        // If no split yields two servers, split anyway, so that the error names the invalid one.
        let separators = ['-', ' '];
        let pair = self.split_node_pair(text, &separators);
        let Some((from, to)) = pair.or_else(|| text.split_once(separators)) else {
            return Err(format!("`{text}` is not a link. Write 1>4 (one way) or 1-4"));
        };
        self.parse_link_endpoints(from, to, LinkDirections::Both)
    }

    /// Parses the two ends of a link, e.g. `1` and `leader`. They must be different servers.
    fn parse_link_endpoints(
        &self,
        from: &str,
        to: &str,
        directions: LinkDirections,
    ) -> Result<LinkEndpoints, String> {
        let from = self.parse_node(from.trim())?;
        let to = self.parse_node(to.trim())?;
        if from == to {
            return Err(format!("{} has no link to itself", self.display_name(from)));
        }
        Ok(LinkEndpoints { from, to, directions })
    }

    /// Splits a link setting into the link and the unparsed value. `1>4 30%` applies to one
    /// direction, `1-4 30%` to both, and `30%` to all links (`None`).
    pub(super) fn split_link_and_value<'t>(
        &self,
        text: &'t str,
    ) -> Result<(Option<LinkEndpoints>, &'t str), String> {
        let Some((link_text, value)) = text.rsplit_once(char::is_whitespace) else {
            return Ok((None, text));
        };
        let link = self.parse_link(link_text.trim())?;
        Ok((Some(link), value))
    }

    /// Like [`parse_node`](Self::parse_node), but also accepts `node 2`, `n2`, `the leader` and `a follower`.
    pub fn parse_node_leniently(&self, text: &str) -> Result<NodeId, String> {
        if let Ok(id) = self.parse_node(text) {
            return Ok(id);
        }
        let normalized = super::normalize::normalize_server_text(text, self)?;
        self.parse_node(&normalized)
    }
}

/// A link between two servers, as named in a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct LinkEndpoints {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) directions: LinkDirections,
}

/// Whether a command applies to one direction of a link (`1>4`) or to both (`1-4`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LinkDirections {
    One,
    Both,
}

/// Parses `3` or `S3`.
pub(crate) fn parse_node_id(text: &str) -> Option<NodeId> {
    let digits = text.strip_prefix(['S', 's']).unwrap_or(text);
    parse_digits(digits).map(NodeId::new)
}

/// Parses a one-word reference to a server: `2`, `S2`, `n2`, `node2`, `server-2` or `#2`.
///
/// Custom names are not recognized, so prefer [`ParseContext::parse_node_leniently`] if a cluster
/// is available.
pub fn parse_server_word(word: &str) -> Option<NodeId> {
    const PREFIXES: [&str; 9] = ["", "#", "s", "n", "node", "server", "member", "peer", "replica"];

    let first_digit = word.find(|character: char| character.is_ascii_digit())?;
    let (mut prefix, digits) = word.split_at(first_digit);

    // A separator must follow a noun: `server-2` is a server, but `-2` is not.
    if let Some(noun) = prefix.strip_suffix(['-', '_', '#'])
        && !noun.is_empty()
    {
        prefix = noun;
    }

    if !PREFIXES
        .iter()
        .any(|allowed| allowed.eq_ignore_ascii_case(prefix))
    {
        return None;
    }
    parse_node_id(digits)
}

/// Parses a range of times for a setting: `20..30`, `0.5..2ms`, `1..2s`, or `20` for a fixed value.
pub(super) fn parse_span(text: &str) -> Result<Span, String> {
    let unit = DefaultTimeUnit::Milliseconds;
    let range = parse_time_range(text, unit).or_else(|| parse_time(text, unit).map(|time| (time, time)));
    let Some((min, max)) = range else {
        return Err(format!(
            "`{text}` is not a time. Write it as 20ms or 1.5s, or as a range: 20..30"
        ));
    };

    // Saves and scripts store these times in microseconds.
    let is_storable = |time: Duration| time.subsec_nanos().is_multiple_of(1_000);
    if !is_storable(min) || !is_storable(max) {
        return Err(format!("{text}: the smallest step is 0.001 ms"));
    }
    if min > max {
        return Err(format!(
            "{text}: the first time must not be longer than the second"
        ));
    }
    Span::new(min, max).ok_or_else(|| format!("{text}: the limit is one hour"))
}

/// Parses `150..300`, `1..2s`, or `150` for a fixed value, into a minimum and a maximum in milliseconds.
pub(super) fn parse_election_timeout_range(text: &str) -> Result<(u64, u64), String> {
    let not_a_range = || {
        format!(
            "`{text}` is not a range of whole milliseconds. Write it as 150..300. `elect` lets a server time out"
        )
    };
    if !text.starts_with(|first: char| first.is_ascii_digit() || first == '.') {
        return Err(not_a_range());
    }

    let span = parse_span(text)?;
    let (Some(min), Some(max)) = (to_whole_millis(span.min()), to_whole_millis(span.max())) else {
        return Err(not_a_range());
    };
    if min == 0 {
        return Err(format!("{text}: an election timeout must be longer than 0 ms"));
    }
    Ok((min, max))
}

/// Parses the time between two heartbeats into milliseconds: `40`, `40ms` or `1.5s`.
pub(super) fn parse_heartbeat_interval(text: &str) -> Result<u64, String> {
    let millis = parse_time_as_millis(text)?;
    if millis == 0 || Duration::from_millis(millis) > Span::LONGEST {
        return Err(format!("{text}: write a time from 1 ms to one hour"));
    }
    Ok(millis)
}

/// Parses a whole number from 1 to `max`, e.g. `8`.
pub fn parse_count(text: &str, max: u32) -> Result<u32, String> {
    if let Some(number) = parse_whole_number(text)
        && let Ok(number) = u32::try_from(number)
        && (1..=max).contains(&number)
    {
        return Ok(number);
    }
    Err(format!("`{text}` is not a number from 1 to {max}"))
}

/// Parses a percentage into parts per million, e.g. `0.5%` into 5,000.
pub(super) fn parse_percent_as_ppm(text: &str) -> Result<u32, String> {
    const PPM_PER_THOUSANDTH_PERCENT: u64 = 10;

    let number = text.trim_end_matches('%').trim();
    if let Some(thousandths) = parse_thousandths(number)
        && let Ok(ppm) = u32::try_from(thousandths * PPM_PER_THOUSANDTH_PERCENT)
        && ppm <= LinkSettings::ALL_PPM
    {
        return Ok(ppm);
    }
    Err(format!(
        "`{text}` is not a percentage. Write it as 30% (from 0% to 100%)"
    ))
}

/// Parses a time into milliseconds: `10s`, `500ms`, `500`.
pub(super) fn parse_time_as_millis(text: &str) -> Result<u64, String> {
    let time = parse_time(text, DefaultTimeUnit::Milliseconds)
        .ok_or_else(|| format!("`{text}` is not a time. Write it as 10s or 500ms"))?;
    to_whole_millis(time).ok_or_else(|| format!("{text}: the smallest step is 1 ms"))
}

/// Returns the text of a required argument, or an error if it is empty.
pub fn require_argument(text: &str) -> Result<&str, String> {
    optional_argument(text).ok_or_else(|| "An argument is missing".to_owned())
}

/// Returns the text of an optional argument, or `None` if it is empty.
pub fn optional_argument(text: &str) -> Option<&str> {
    if text.is_empty() { None } else { Some(text) }
}

/// Returns `command` if `arguments` is empty, or else an error. For commands without arguments.
pub fn reject_arguments<T>(arguments: &str, command: T) -> Result<T, String> {
    if arguments.is_empty() {
        Ok(command)
    } else {
        Err(format!("This command takes no argument. Delete `{arguments}`."))
    }
}

/// Parses `150` or `150 ms`. The unit is ignored.
fn parse_whole_number(text: &str) -> Option<u64> {
    parse_digits(text.trim().trim_end_matches("ms").trim())
}

/// Parses a number that has only digits, e.g. `42`. Unlike `str::parse`, it rejects a leading `+`.
fn parse_digits(text: &str) -> Option<u64> {
    if !text.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    text.parse().ok()
}

/// Parses a number with up to three decimals into thousandths, e.g. `1.5` into 1,500.
fn parse_thousandths(text: &str) -> Option<u64> {
    const INTEGER_PART_LIMIT: u64 = 1_000_000_000;

    let (integer_text, decimals) = text.split_once('.').unwrap_or((text, "0"));
    let integer_part = parse_whole_number(integer_text)?;
    if integer_part > INTEGER_PART_LIMIT || decimals.is_empty() || decimals.len() > 3 {
        return None;
    }

    // Pad the decimals to three digits: `.5` is 500 thousandths.
    let thousandths = parse_digits(&format!("{decimals:0<3}"))?;
    Some(integer_part * 1000 + thousandths)
}
