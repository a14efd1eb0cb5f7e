//! Summarizes a save for human readers: its servers, and its commands as typed at the `:` prompt.
//!
//! A typed line only has a meaning in a particular cluster, and its syntax can change. So a save
//! stores the exact commands as data. The summary is a comment, which no program parses.

use raft_consensus::RoleName;
use raft_consensus::types::NodeId;
use raft_simulator::explain::phrases::{format_count, shorten};
use raft_simulator::playground::{
    Command, Condition, LinkSettings, MachineVtable, ServerNames, TimedCommand,
};

use super::format::{NodeFile, NodesFile, SaveFile};
use super::joined::JoinedCommandPositions;
use super::past::{Begun, Past, Position};
use super::scalar::neutralised;
use super::validate::check_machine_name;
use super::{Save, SaveError, parse_save_file, shipped, take_and_validate_past};
use crate::language::RunCommandFormatter;
use crate::language::typed_logs::LogTableLabels;

/// Maximum number of lines in a list of commands. The latest ones are shown.
const LINES_MAX: usize = 200;
/// Maximum length of such a line, in characters.
const LINE_CHARS: usize = 90;
/// Maximum number of commands in the description for a list of saves.
const BRIEF_MAX: usize = 3;
/// Maximum number of entries that are shown of a log.
const ENTRIES_MAX: usize = 16;

/// The commands of one typed line. There is at least one.
type CommandsOfLine<'a> = Vec<&'a TimedCommand>;

/// The data for the summary of a save.
pub(super) struct SaveOverview<'a> {
    file: &'a SaveFile,
    past: Option<&'a Past>,
    labels: LogTableLabels,
    history: CommandHistory<'a>,
}

/// The commands of the shown branch, grouped into the lines that the user typed.
struct CommandHistory<'a> {
    lines: Vec<CommandsOfLine<'a>>,
    /// The number of lines before the saved moment.
    executed_count: usize,
}

/// Summarizes the text of a save in one line, e.g. `5 servers: crash 2,3; write x=1`. `name`
/// identifies the file in errors.
///
/// This creates no cluster from the save, so it is faster than opening it.
///
/// # Errors
///
/// If the text does not have the structure of a save for this state machine.
pub fn description_of(text: &str, name: &str, vtable: &'static MachineVtable) -> Result<String, SaveError> {
    let mut file = parse_save_file(text, name)?;
    check_machine_name(&file, name, vtable)?;

    let past_and_pose = take_and_validate_past(&mut file, text, name, vtable)?;
    let past = past_and_pose.as_ref().map(|(past, pose)| (past, &pose.joined));
    Ok(SaveOverview::new(&file, past).format_one_line_summary())
}

impl<'a> SaveOverview<'a> {
    pub(super) fn new(file: &'a SaveFile, past: Option<(&'a Past, &JoinedCommandPositions)>) -> Self {
        let history = match past {
            Some((past, joined)) => CommandHistory::from_past(past, joined),
            None => CommandHistory::from_solution(file),
        };
        let labels = file.labels.clone().or_else(|| file.nodes.labels());

        Self {
            file,
            past: past.map(|(past, _)| past),
            labels: labels.unwrap_or_default(),
            history,
        }
    }

    /// Formats the comment for the top of the file: a table of the servers, then the executed,
    /// later and scheduled commands.
    pub(super) fn format_file_comment(&self, save: &Save) -> String {
        let mut paragraphs = vec![self.format_cluster_table(save)];

        let (executed_lines, later_lines) = self.history.lines.split_at(self.history.executed_count);
        let scheduled_lines: Vec<CommandsOfLine<'_>> = save.then.iter().map(|timed| vec![timed]).collect();
        let executed_heading = format!("What was done{}", self.format_start_clause());
        let later_heading = if self.past.is_some_and(|past| past.is_undone) {
            "Undone"
        } else {
            "After the saved moment"
        };

        // The sections share one formatter, because it tracks link settings from line to line.
        let mut formatter = self.new_command_formatter();
        for (heading, lines) in [
            (executed_heading.as_str(), executed_lines),
            (later_heading, later_lines),
            ("Scheduled", &scheduled_lines[..]),
        ] {
            if !lines.is_empty() {
                paragraphs.push(format!("{heading}:\n{}", format_timetable(&mut formatter, lines)));
            }
        }

        let other_branch_count = self.past.map_or(0, |past| past.branches.len().saturating_sub(1));
        if other_branch_count > 0 {
            let other_branches = format_count(other_branch_count, "other branch", "other branches");
            paragraphs.push(format!("`past` has {other_branches}, too."));
        }
        paragraphs.join("\n\n")
    }

    /// Returns e.g. `5 servers: crash 2,3; write x=1`, or `5 servers, S3 leads` if there are no
    /// commands. A title replaces the description of the servers.
    fn format_one_line_summary(&self) -> String {
        let servers = format_count(self.server_count(), "server", "servers");
        let title = self.file.title.as_deref().map(shorten_to_one_line);

        let executed_lines = &self.history.lines[..self.history.executed_count];
        let latest_lines = format_last_lines(
            &mut self.new_command_formatter(),
            executed_lines,
            BRIEF_MAX,
            RunCommandFormatter::format_line,
        );
        if latest_lines.is_empty() {
            return title.unwrap_or_else(|| format!("{servers}{}", self.format_leader_clause()));
        }

        let has_omitted_lines = latest_lines.len() < executed_lines.len();
        let ellipsis = if has_omitted_lines { "… " } else { "" };
        format!(
            "{}: {ellipsis}{}",
            title.unwrap_or(servers),
            latest_lines.join("; ")
        )
    }

    fn server_count(&self) -> usize {
        match &self.file.nodes {
            NodesFile::Count(count) => usize::try_from(*count).unwrap_or(usize::MAX),
            NodesFile::Listed(nodes) => nodes.len(),
            NodesFile::Typed { logs, .. } => logs.rows.len(),
        }
    }

    /// Returns the nodes with their IDs. Empty if the file has only a count or typed logs.
    fn nodes_with_ids(&self) -> impl Iterator<Item = (NodeId, &NodeFile)> {
        let nodes = match &self.file.nodes {
            NodesFile::Listed(nodes) => &nodes[..],
            NodesFile::Count(_) | NodesFile::Typed { .. } => &[],
        };
        let default_ids = (1..).map(NodeId::new);
        default_ids
            .zip(nodes)
            .map(|(default_id, node)| (node.id.unwrap_or(default_id), node))
    }

    /// Returns e.g. `, S3 leads` for the leader with the highest term, or an empty string.
    fn format_leader_clause(&self) -> String {
        let leaders = self
            .nodes_with_ids()
            .filter(|(_, node)| node.role == RoleName::Leader);
        match leaders.max_by_key(|(_, node)| node.term) {
            Some((id, _)) => format!(", {} leads", self.labels.display_names().of(id)),
            None => String::new(),
        }
    }

    /// Formats a heading with the number of servers, the time, the partition and the broken rules,
    /// and below it a row for each server.
    fn format_cluster_table(&self, save: &Save) -> String {
        let image = &save.image;
        let names = self.labels.display_names();

        let servers = format_count(self.server_count(), "server", "servers");
        let mut heading_parts = vec![format!("{servers} at {} s", image.now)];
        if image.partition.len() > 1 {
            let groups: Vec<String> = image
                .partition
                .iter()
                .map(|group| join_server_names(group, &names))
                .collect();
            heading_parts.push(format!("partitioned into {}", groups.join(" | ")));
        }
        for rule in image.settings.rules.broken() {
            heading_parts.push(format!("{rule} broken"));
        }

        let rows: Vec<[String; 5]> = self
            .nodes_with_ids()
            .map(|(id, node)| format_server_row(names.of(id).to_string(), node))
            .collect();
        format!("{}:\n{}", heading_parts.join(", "), format_table(&rows))
    }

    /// Describes where the run started, e.g. `, from the scene figure-8`.
    fn format_start_clause(&self) -> String {
        match self.past.and_then(|past| past.start.as_ref()) {
            Some(Begun::Fresh { nodes, seed }) => format!(", from --nodes {nodes} --seed {seed}"),
            Some(Begun::Shipped(name)) => format!(", from the scene {}", shorten_to_one_line(name)),
            Some(Begun::Save(_)) => ", from the start in `past`".to_owned(),
            None => ", from the start of the task".to_owned(),
        }
    }

    /// Creates a formatter that knows the link settings at the start of the run.
    fn new_command_formatter(&self) -> RunCommandFormatter {
        let formatter = RunCommandFormatter::new(&self.labels.names, self.server_count() as u64);

        match self.past.and_then(|past| past.start.as_ref()) {
            Some(Begun::Fresh { .. }) => formatter.with_common_link(LinkSettings::default()),
            Some(Begun::Save(start)) => formatter.with_initial_links(&start.image),
            // Loading a scene is slow, and only link commands need its settings.
            Some(Begun::Shipped(name)) if self.history.has_link_command() => match shipped(name) {
                Some(Ok(start)) => formatter.with_initial_links(&start.image),
                Some(Err(_)) | None => formatter,
            },
            Some(Begun::Shipped(_)) | None => formatter,
        }
    }
}

impl<'a> CommandHistory<'a> {
    /// Returns one line for each command of the file's solution, if it has one.
    fn from_solution(file: &'a SaveFile) -> Self {
        let commands = file.solution.iter().flat_map(|solution| &solution.commands);
        let lines: Vec<CommandsOfLine<'a>> = commands.map(|timed| vec![timed]).collect();
        Self {
            executed_count: lines.len(),
            lines,
        }
    }

    /// Groups the commands of the shown branch into the lines that the user typed.
    fn from_past(past: &'a Past, joined: &JoinedCommandPositions) -> Self {
        let executed_command_count = past.shown.moment.commands;
        let mut lines: Vec<CommandsOfLine<'a>> = Vec::new();
        let mut executed_count = 0;

        for (index, (branch, timed)) in collect_commands_of_shown_branch(past).into_iter().enumerate() {
            // The user may have stopped in the middle of a line. Split the line at that moment.
            let continues_line = joined.contains(&(branch, index)) && index != executed_command_count;
            match lines.last_mut() {
                Some(line) if continues_line => line.push(timed),
                Some(_) | None => lines.push(vec![timed]),
            }

            if index < executed_command_count {
                executed_count = lines.len();
            }
        }
        Self {
            lines,
            executed_count,
        }
    }

    fn has_link_command(&self) -> bool {
        let mut commands = self.lines.iter().flatten();
        commands.any(|timed| matches!(timed.command, Command::Link { .. }))
    }
}

/// Returns all commands from the start of the run to the end of the shown branch. Each comes with
/// the index of the branch in which it was given.
fn collect_commands_of_shown_branch(past: &Past) -> Vec<(usize, &TimedCommand)> {
    // The shown position, then the fork in each ancestor. Indices must decrease, so this ends.
    let fork_in_parent = |child: &Position| {
        let fork = past.branches.get(child.branch)?.from;
        fork.filter(|parent| parent.branch < child.branch)
    };
    let ancestry: Vec<Position> = std::iter::successors(Some(past.shown), fork_in_parent).collect();

    // Start at the root. An ancestor contributes only its commands before the fork.
    let mut commands = Vec::new();
    for (generation, position) in ancestry.iter().enumerate().rev() {
        if let Some(branch) = past.branches.get(position.branch) {
            commands.extend(branch.commands.iter().map(|timed| (position.branch, timed)));
        }

        let is_ancestor = generation > 0;
        if is_ancestor {
            commands.truncate(position.moment.commands);
        }
    }
    commands
}

/// Formats the last `max_lines` lines as the user would type them, e.g. `crash 2,3`.
fn format_last_lines(
    formatter: &mut RunCommandFormatter,
    lines: &[CommandsOfLine<'_>],
    max_lines: usize,
    format_line: fn(&RunCommandFormatter, &[&Command]) -> String,
) -> Vec<String> {
    let omitted_count = lines.len().saturating_sub(max_lines);
    let mut texts = Vec::new();
    for (index, line) in lines.iter().enumerate() {
        let commands: Vec<&Command> = line.iter().map(|timed| &timed.command).collect();
        if index >= omitted_count {
            texts.push(shorten_to_one_line(&format_line(formatter, &commands)));
        }

        // The formatter tracks link settings, so it must see the omitted commands too.
        for command in commands {
            formatter.track_link_settings(command);
        }
    }
    texts
}

/// Formats the last [`LINES_MAX`] lines as a table with two columns: the time and the typed line.
fn format_timetable(formatter: &mut RunCommandFormatter, lines: &[CommandsOfLine<'_>]) -> String {
    let texts = format_last_lines(
        formatter,
        lines,
        LINES_MAX,
        RunCommandFormatter::format_line_with_receiver,
    );
    let omitted_count = lines.len() - texts.len();

    let mut rows = Vec::new();
    if omitted_count > 0 {
        rows.push(["…".to_owned(), format!("{omitted_count} earlier")]);
    }
    for (line, text) in lines[omitted_count..].iter().zip(texts) {
        rows.push([format!("{} s", line[0].at), text]);
    }
    format_table(&rows)
}

/// Returns e.g. `["S1", "leader", "term 2", "commit 1", "log terms: 1 2"]`.
fn format_server_row(name: String, node: &NodeFile) -> [String; 5] {
    let role = match node.role {
        RoleName::Follower => "follower",
        RoleName::PreCandidate => "pre-candidate",
        RoleName::Candidate => "candidate",
        RoleName::Leader => "leader",
    };
    let status = match node.state {
        Condition::Up => role.to_owned(),
        Condition::Frozen => format!("frozen {role}"),
        Condition::Down => "down".to_owned(),
    };
    let term = format!("term {}", node.term.unwrap_or_default());
    let commit = match node.state {
        Condition::Up | Condition::Frozen => format!("commit {}", node.commit),
        Condition::Down => String::new(),
    };
    [name, status, term, commit, format_log_terms(node)]
}

/// Lists the terms of the last entries, e.g. `log terms: 1 1 2` or `log terms from index 5: 2 3`.
fn format_log_terms(node: &NodeFile) -> String {
    let log_base = node.base.or(node.snapshot.as_ref().map(|snapshot| snapshot.last));
    let compacted_count = log_base.map_or(0, |base| base.index.number());
    let omitted_count = node.log.len().saturating_sub(ENTRIES_MAX);
    let hidden_count = compacted_count.saturating_add(omitted_count as u64);

    let terms: Vec<String> = node.log[omitted_count..]
        .iter()
        .map(|entry| entry.term.to_string())
        .collect();
    let terms = terms.join(" ");

    if hidden_count > 0 {
        format!("log terms from index {}: {terms}", hidden_count.saturating_add(1))
    } else if terms.is_empty() {
        "no entries".to_owned()
    } else {
        format!("log terms: {terms}")
    }
}

/// Formats rows as indented lines with left-aligned columns.
fn format_table<const N: usize>(rows: &[[String; N]]) -> String {
    let mut column_widths = [0_usize; N];
    for row in rows {
        for (width, cell) in column_widths.iter_mut().zip(row) {
            *width = (*width).max(cell.chars().count());
        }
    }

    let format_row = |row: &[String; N]| {
        let padded_cells: Vec<String> = row
            .iter()
            .zip(column_widths)
            .map(|(cell, width)| format!("{cell:<width$}"))
            .collect();
        format!("  {}", padded_cells.join("  "))
    };
    rows.iter().map(format_row).collect::<Vec<_>>().join("\n")
}

/// Returns e.g. `S1 S2 S3`.
fn join_server_names<'a>(ids: impl IntoIterator<Item = &'a NodeId>, names: &ServerNames) -> String {
    let words: Vec<String> = ids.into_iter().map(|id| names.of(*id).to_string()).collect();
    words.join(" ")
}

/// Shortens a user's text, and replaces its line breaks, which would end the surrounding comment.
fn shorten_to_one_line(text: &str) -> String {
    let line = shorten(text, LINE_CHARS);
    neutralised(&line).replace('\n', " ")
}
