//! Formats the commands of a run as typed lines, without replaying the run.
//!
//! These lines are only displayed, and are never executed. A file that must reproduce the run uses
//! [`unparse_command`](super::unparse_command), which verifies each line against the cluster.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_simulator::playground::{
    ClusterView, Command, DiskFault, LinkSettings, NODES_MAX, ServerNames, WorldImage,
};

use super::{
    find_shape_arguments, format_client_command, format_cluster_command, format_link_setting_lines,
    format_partition, format_server_command, format_server_list,
};
use crate::language::command_kind::CommandKind;
use crate::language::{ServerNameResolver, StoredCommand, find_verb_by_name, split_command_and_arguments};

/// Formats the commands of one run, in the order in which they ran.
///
/// A [`Command::Link`] carries all settings of a link, although the user typed only one. The
/// formatter therefore tracks the link settings, to tell which of them a command has changed.
pub(crate) struct RunCommandFormatter {
    /// How to write each server: its custom name, or else its number.
    names: ServerNames,
    /// The servers that exist at the end of the run.
    servers: Vec<NodeId>,
    /// The current settings of all links without an override. `None` if they are unknown.
    common_link: Option<LinkSettings>,
    /// The current settings of individual links, by sender and receiver.
    link_overrides: BTreeMap<(NodeId, NodeId), LinkSettings>,
}

/// Returns the verb that a user would type for this command in the cluster's current state, e.g.
/// `loss` for a [`Command::Link`] that changes the loss rate.
pub fn find_verb_for_command(command: &Command, cluster: &ClusterView) -> &'static str {
    let mut formatter =
        RunCommandFormatter::new(ServerNames::usual(), 0).with_common_link(cluster.settings.link);
    formatter.link_overrides.clone_from(&cluster.links);
    formatter.find_verb_name(command)
}

impl RunCommandFormatter {
    /// Creates a formatter for a run that ends with `server_count` servers. `typed_names` are the
    /// custom names as the lecturer typed them.
    pub(crate) fn new(typed_names: &ServerNames, server_count: u64) -> Self {
        let names = if typed_names.is_empty() {
            // Write servers as plain numbers: `crash 3` instead of `crash S3`.
            (1..=NODES_MAX).map(|number| Some(number.to_string())).collect()
        } else {
            ServerNameResolver::new(typed_names).display_names()
        };

        Self {
            names,
            servers: (1..=server_count.min(NODES_MAX)).map(NodeId::new).collect(),
            common_link: None,
            link_overrides: BTreeMap::new(),
        }
    }

    /// Sets the settings that all links have at the start.
    pub(crate) fn with_common_link(mut self, settings: LinkSettings) -> Self {
        self.common_link = Some(settings);
        self
    }

    /// Copies the common and the individual link settings from the initial state of the run.
    pub(crate) fn with_initial_links(mut self, start: &WorldImage) -> Self {
        self.link_overrides = start
            .links
            .iter()
            .filter_map(|(endpoints, link)| Some((*endpoints, link.settings?)))
            .collect();
        self.with_common_link(start.settings.link)
    }

    /// Updates the tracked link settings to their state after `command`.
    pub(crate) fn track_link_settings(&mut self, command: &Command) {
        let Command::Link { from, to, settings } = *command else {
            return;
        };

        match (from, to) {
            (Some(from), Some(to)) => {
                self.link_overrides.insert((from, to), settings);
            }
            // A command for all links also replaces the settings of individual links.
            (None, None) => {
                self.common_link = Some(settings);
                self.link_overrides.clear();
            }
            _ => {}
        }
    }

    /// Returns the main name of the verb that a user would type for a command, e.g. `propose`.
    pub(crate) fn find_verb_name(&self, command: &Command) -> &'static str {
        let line = self.format_command(command);
        let (first_word, _) = split_command_and_arguments(&line);
        match find_verb_by_name(first_word) {
            Some(verb) => verb.name,
            None => CommandKind::of(command).typical_verb(),
        }
    }

    /// Formats commands that came from one typed line, e.g. as `crash 2,3` or `heal all`. Commands
    /// without such a short form are joined with semicolons.
    pub(crate) fn format_line(&self, commands: &[&Command]) -> String {
        if let [command] = commands {
            return self.format_command(command);
        }
        if let Some(line) = self.format_as_verb_with_server_list(commands) {
            return line;
        }
        if commands.iter().all(|command| is_part_of_heal_all(command)) {
            return "heal all".to_owned();
        }

        let lines: Vec<String> = commands
            .iter()
            .map(|command| self.format_command(command))
            .collect();
        lines.join("; ")
    }

    /// Returns e.g. `crash 2,3` if all commands apply the same verb to one server each.
    fn format_as_verb_with_server_list(&self, commands: &[&Command]) -> Option<String> {
        let (shared_verb, _) = to_verb_and_server(commands.first()?)?;

        let mut ids = Vec::new();
        for command in commands {
            let (verb, id) = to_verb_and_server(command)?;
            if verb != shared_verb {
                return None;
            }
            ids.push(id);
        }

        let server_list = format_server_list(&ids, &self.names);
        Some(format!(
            "{shared_verb} {}",
            self.names.replace_usual_names(&server_list)
        ))
    }

    /// Like [`format_line`](Self::format_line), but names the receiver of a write: `write x=1  # at
    /// server 2`.
    pub(crate) fn format_line_with_receiver(&self, commands: &[&Command]) -> String {
        match commands {
            [Command::Propose { to: Some(to), .. }] => {
                format!(
                    "{}  # at server {}",
                    self.format_line(commands),
                    self.names.of(*to)
                )
            }
            _ => self.format_line(commands),
        }
    }

    /// Formats a single command, e.g. as `crash 3`. Falls back to RON if it has no typed form.
    fn format_command(&self, command: &Command) -> String {
        match command {
            // Omit the receiver, because usually the screen has chosen it, and not the user.
            Command::Propose { command, .. } => format!("write {command}"),
            Command::Via { node, command } => {
                format!("{} via {}", self.format_command(command), self.names.of(*node))
            }
            _ => {
                if let Some(line) = format_client_command(command, &self.names) {
                    line
                } else if let Some(line) = self.format_with_default_names(command) {
                    self.names.replace_usual_names(&line)
                } else {
                    StoredCommand::from(command.clone()).to_text()
                }
            }
        }
    }

    /// Formats a command other than a client request with default server names, e.g. `isolate S3`.
    /// Returns `None` if the command has no typed form.
    fn format_with_default_names(&self, command: &Command) -> Option<String> {
        Some(match command {
            Command::FireTimer(id) => format!("fire-timer {id}"),
            Command::Partition(groups) => match &groups[..] {
                [isolated, others] if isolated.len() == 1 && others.len() + 1 == self.servers.len() => {
                    format!("isolate {}", isolated[0])
                }
                _ => format_partition(groups, &self.names),
            },
            Command::CutOnly(_) => {
                // Some servers may have joined after the command, so try smaller clusters too.
                let mut cluster_sizes = (1..=self.servers.len()).rev();
                let arguments =
                    cluster_sizes.find_map(|size| find_shape_arguments(command, &self.servers[..size]))?;
                format!("shape {arguments}")
            }
            // A typed line names both ends of a link, or neither.
            Command::Link { from, to, settings } if from.is_some() == to.is_some() => {
                self.format_link_changes(from.zip(*to), settings)
            }
            Command::Drop(id) => format!("drop {id}"),
            Command::Hold(id) => format!("hold {id}"),
            Command::Release(id) => format!("release {id}"),
            Command::Deliver(id) => format!("deliver {id}"),
            Command::Duplicate(id) => format!("duplicate {id}"),
            _ => format_server_command(command, &self.names)
                .or_else(|| format_cluster_command(command, &self.names))?,
        })
    }

    /// Formats the settings that differ from the link's previous ones, e.g. `loss 30%` or
    /// `latency 20..30; loss 30%`. A `link` of `None` means all links.
    fn format_link_changes(&self, link: Option<(NodeId, NodeId)>, settings: &LinkSettings) -> String {
        /// Latency and loss, which most users mean, are the first lines of
        /// [`format_link_setting_lines`].
        const MAIN_SETTING_COUNT: usize = 2;

        let link_override = link.and_then(|link| self.link_overrides.get(&link).copied());
        let old_settings = link_override.or(self.common_link);
        let old_lines = format_link_setting_lines(link, &old_settings.unwrap_or_default());
        let new_lines = format_link_setting_lines(link, settings);

        // If it is unclear which setting the user typed, also show the main ones.
        let is_change_unknown = old_settings.is_none() || old_lines == new_lines;

        let mut lines = Vec::new();
        for (index, new_line) in new_lines.iter().enumerate() {
            let has_changed = *new_line != old_lines[index];
            let is_main_setting = index < MAIN_SETTING_COUNT;
            if has_changed || (is_change_unknown && is_main_setting) {
                lines.push(new_line.as_str());
            }
        }
        lines.join("; ")
    }
}

/// Returns the verb and the server of a command whose verb accepts a list of servers.
const fn to_verb_and_server(command: &Command) -> Option<(&'static str, NodeId)> {
    Some(match *command {
        Command::Crash(id) => ("crash", id),
        Command::CutPower(id) => ("cut-power", id),
        Command::Freeze(id) => ("freeze", id),
        Command::Restart(id) | Command::Thaw(id) => ("restart", id),
        Command::FireTimer(id) => ("fire-timer", id),
        _ => return None,
    })
}

/// True if `heal all` can produce this command.
const fn is_part_of_heal_all(command: &Command) -> bool {
    matches!(
        command,
        Command::Heal
            | Command::Link {
                from: None,
                to: None,
                ..
            }
            | Command::Disk { node: None, .. }
            | Command::DiskFault {
                fault: DiskFault::Mended,
                ..
            }
            | Command::Drift { ppm: 0, .. }
            | Command::Restart(_)
            | Command::Thaw(_)
    )
}
