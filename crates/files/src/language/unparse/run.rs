//! Tells the commands of a run as typed lines, without repeating the run.
//!
//! The lines are for people. Nothing reads them back, so a file that must give the same run uses
//! [`spelling_of`](super::spelling_of), which checks each line in its cluster.

use std::collections::BTreeMap;

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;
use raft_simulator::playground::{ClusterView, Command, DiskFault, LinkSettings, NODES_MAX, WorldImage};

use super::{form_of, list, of_client, of_cluster, of_link, of_server};
use crate::language::command_kind::CommandKind;
use crate::language::{ServerNameResolver, StoredCommand, command_in, verb_called};

/// Spells the commands of one run, in their order.
pub(crate) struct RunCommandFormatter {
    /// The word for each server: its own name, or its number.
    words: ServerNames,
    /// The servers that exist at the end of the run.
    servers: Vec<NodeId>,
    /// A command has all settings of a link, so only the earlier ones tell which of them it has changed.
    /// `None` if they are unknown.
    common: Option<LinkSettings>,
    own: BTreeMap<(NodeId, NodeId), LinkSettings>,
}

/// Returns the name of the verb that gives this command now.
pub fn verb_of(command: &Command, cluster: &ClusterView) -> &'static str {
    let unparser = RunCommandFormatter {
        own: cluster.links.clone(),
        ..RunCommandFormatter::new(ServerNames::usual(), 0).with_common_link(cluster.settings.link)
    };
    unparser.verb(command)
}

impl RunCommandFormatter {
    /// Begins a run that ends with this number of servers. `names` are the typed ones.
    pub(crate) fn new(names: &ServerNames, servers: u64) -> Self {
        let words = if names.is_empty() {
            (1..=NODES_MAX).map(|number| Some(number.to_string())).collect()
        } else {
            ServerNameResolver::on_screen(names).spelled()
        };
        Self {
            words,
            servers: (1..=servers.min(NODES_MAX)).map(NodeId::new).collect(),
            common: None,
            own: BTreeMap::new(),
        }
    }

    /// Sets the settings that all links have at the start.
    pub(crate) fn with_common_link(self, settings: LinkSettings) -> Self {
        let common = Some(settings);
        Self { common, ..self }
    }

    /// Takes the settings of the links from the state at the start.
    pub(crate) fn with_links_of(self, start: &WorldImage) -> Self {
        let own = start
            .links
            .iter()
            .filter_map(|(id, link)| Some((*id, link.settings?)));
        Self {
            own: own.collect(),
            ..self.with_common_link(start.settings.link)
        }
    }

    /// Goes on to the moment after a command.
    pub(crate) fn pass(&mut self, command: &Command) {
        match *command {
            Command::Link {
                from: Some(from),
                to: Some(to),
                settings,
            } => {
                self.own.insert((from, to), settings);
            }
            Command::Link {
                from: None,
                to: None,
                settings,
            } => {
                self.common = Some(settings);
                self.own.clear();
            }
            _ => {}
        }
    }

    /// Returns the name of the verb for a command.
    pub(crate) fn verb(&self, command: &Command) -> &'static str {
        let verb = verb_called(command_in(&self.of_command(command)).0);
        verb.map_or_else(|| CommandKind::of(command).verb(), |verb| verb.name)
    }

    /// Returns the line for commands that were typed together.
    pub(crate) fn line(&self, commands: &[&Command]) -> String {
        if let [command] = commands {
            return self.of_command(command);
        }

        let on_servers: Option<Vec<_>> = commands.iter().map(|command| on_server(command)).collect();
        let (verbs, ids): (Vec<&str>, Vec<NodeId>) = on_servers.into_iter().flatten().unzip();
        match verbs.first() {
            Some(verb) if verbs.iter().all(|other| other == verb) => {
                format!(
                    "{verb} {}",
                    self.words.replace_usual_names(&list(&ids, &self.words))
                )
            }
            _ if commands.iter().all(|command| is_remedy(command)) => "heal all".to_owned(),
            _ => {
                let lines: Vec<String> = commands.iter().map(|command| self.of_command(command)).collect();
                lines.join("; ")
            }
        }
    }

    /// Like [`line`](Self::line), with a comment that names the receiver of a write.
    pub(crate) fn line_with_receiver(&self, commands: &[&Command]) -> String {
        match commands {
            [Command::Propose { to: Some(to), .. }] => {
                format!("{}  # at server {}", self.line(commands), self.words.of(*to))
            }
            _ => self.line(commands),
        }
    }

    fn of_command(&self, command: &Command) -> String {
        match command {
            // Usually the screen has chosen the receiver.
            Command::Propose { command, .. } => format!("write {command}"),
            Command::Via { node, command } => {
                format!("{} via {}", self.of_command(command), self.words.of(*node))
            }
            _ => of_client(command, &self.words)
                .or_else(|| Some(self.words.replace_usual_names(&self.with_usual_names(command)?)))
                .unwrap_or_else(|| StoredCommand::from(command.clone()).text()),
        }
    }

    /// Returns a line without a user's text. It names each server as `S1` does.
    fn with_usual_names(&self, command: &Command) -> Option<String> {
        Some(match command {
            Command::FireTimer(id) => format!("fire-timer {id}"),
            Command::Partition(groups) => match &groups[..] {
                [alone, others] if alone.len() == 1 && others.len() + 1 == self.servers.len() => {
                    format!("isolate {}", alone[0])
                }
                _ => {
                    let groups: Vec<String> = groups.iter().map(|group| list(group, &self.words)).collect();
                    format!("partition {}", groups.join("|"))
                }
            },
            Command::CutOnly(_) => {
                // Some servers may have joined later.
                let mut clusters = (1..=self.servers.len()).rev().map(|count| &self.servers[..count]);
                format!("shape {}", clusters.find_map(|ids| form_of(command, ids))?)
            }
            Command::Link { from, to, settings } if from.is_some() == to.is_some() => {
                self.of_link(from.zip(*to), settings)
            }
            Command::Drop(id) => format!("drop {id}"),
            Command::Hold(id) => format!("hold {id}"),
            Command::Release(id) => format!("release {id}"),
            Command::Deliver(id) => format!("deliver {id}"),
            Command::Duplicate(id) => format!("duplicate {id}"),
            _ => return of_server(command, &self.words).or_else(|| of_cluster(command, &self.words)),
        })
    }

    /// Spells the settings that have changed.
    fn of_link(&self, link: Option<(NodeId, NodeId)>, settings: &LinkSettings) -> String {
        /// The number of the first lines of [`of_link`] that most users mean: latency and loss.
        const MAIN: usize = 2;

        let before = link.and_then(|link| self.own.get(&link).copied()).or(self.common);
        let (old, new) = (
            of_link(link, &before.unwrap_or_default()),
            of_link(link, settings),
        );
        let is_unsure = before.is_none() || old == new;

        let lines = new.iter().zip(&old).enumerate();
        let changed = lines.filter(|(place, (new, old))| new != old || is_unsure && *place < MAIN);
        let changed: Vec<&str> = changed.map(|(_, (new, _))| new.as_str()).collect();
        changed.join("; ")
    }
}

/// Returns the verb and the server of a command whose verb takes a list of servers.
const fn on_server(command: &Command) -> Option<(&'static str, NodeId)> {
    Some(match *command {
        Command::Crash(id) => ("crash", id),
        Command::CutPower(id) => ("cut-power", id),
        Command::Freeze(id) => ("freeze", id),
        Command::Restart(id) | Command::Thaw(id) => ("restart", id),
        Command::FireTimer(id) => ("fire-timer", id),
        _ => return None,
    })
}

/// True if `heal all` can give this command.
const fn is_remedy(command: &Command) -> bool {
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
