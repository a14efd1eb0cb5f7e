//! Describes a save for people: its servers, and what was done, in the words of `:`.
//!
//! A typed line means something only in a cluster, and its spelling can change. So the data keep the exact
//! commands, and the description is a comment, which no program reads.

use raft_consensus::__private::AnyRule;
use raft_consensus::RoleName;
use raft_consensus::types::NodeId;
use raft_simulator::__private::{MachineVtable, ServerNames};
use raft_simulator::playground::{Command, Condition, LinkSettings, TimedCommand};

use super::format::{NodeFile, NodesFile, SaveFile};
use super::joined::JoinedCommandPositions;
use super::past::{Begun, Past, Position};
use super::scalar::neutralised;
use super::{Save, SaveError, file_of, shipped, take_past};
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

/// The facts of a save that people look for.
pub(super) struct SaveOverview<'a> {
    file: &'a SaveFile,
    past: Option<&'a Past>,
    labels: LogTableLabels,
    /// The lines of the shown branch.
    lines: Vec<CommandsOfLine<'a>>,
    /// The number of these that lead to the saved moment.
    done: usize,
}

/// Describes a save in one line: `5 servers: crash 2,3; write x=1`. Errors use `name` for the file.
///
/// It creates no cluster from the save, so it is quicker than opening it.
///
/// # Errors
///
/// If the text does not have the structure of a save for this state machine.
pub fn description_of(text: &str, name: &str, vtable: &MachineVtable) -> Result<String, SaveError> {
    let mut file = file_of(text, name)?;
    vtable
        .check_name(file.machine.as_deref())
        .map_err(|error| SaveError::Scene {
            name: name.to_owned(),
            place: String::new(),
            problem: error.to_string(),
        })?;

    let past = take_past(&mut file, text, name, vtable)?;
    let past = past.as_ref().map(|(past, pose)| (past, &pose.joined));
    Ok(SaveOverview::new(&file, past).brief())
}

impl<'a> SaveOverview<'a> {
    pub(super) fn new(file: &'a SaveFile, past: Option<(&'a Past, &JoinedCommandPositions)>) -> Self {
        let of_solution = || {
            let commands = file.solution.iter().flat_map(|solution| &solution.commands);
            let lines: Vec<CommandsOfLine<'_>> = commands.map(|timed| vec![timed]).collect();
            let done = lines.len();
            (lines, done)
        };
        let (lines, done) = past.map_or_else(of_solution, |(past, joined)| lines_of(past, joined));

        Self {
            file,
            past: past.map(|(past, _)| past),
            labels: file
                .labels
                .clone()
                .or_else(|| file.nodes.labels())
                .unwrap_or_default(),
            lines,
            done,
        }
    }

    /// Returns the lines for the top of the file.
    pub(super) fn comment(&self, save: &Save) -> String {
        let mut parts = vec![self.cluster(save)];

        let mut unparser = self.unparser();
        let (done, later) = self.lines.split_at(self.done);
        let scheduled: Vec<CommandsOfLine<'_>> = save.then.iter().map(|timed| vec![timed]).collect();
        let is_undone = self.past.is_some_and(|past| past.is_undone);
        for (heading, lines) in [
            (format!("What was done{}", self.start()), done),
            (
                if is_undone {
                    "Undone"
                } else {
                    "After the saved moment"
                }
                .to_owned(),
                later,
            ),
            ("Scheduled".to_owned(), &scheduled[..]),
        ] {
            if !lines.is_empty() {
                parts.push(format!("{heading}:\n{}", timetable(&mut unparser, lines)));
            }
        }

        let others = self.past.map_or(0, |past| past.branches.len().saturating_sub(1));
        if others > 0 {
            parts.push(format!(
                "`past` has {}, too.",
                counted(others, "other branch", "other branches")
            ));
        }
        parts.join("\n\n")
    }

    /// Returns the title or the servers, and the latest commands.
    fn brief(&self) -> String {
        let servers = counted(self.count(), "server", "servers");
        let title = self.file.title.as_deref().map(one_line);

        let (skipped, latest) = spelled(
            &mut self.unparser(),
            &self.lines[..self.done],
            BRIEF_MAX,
            RunCommandFormatter::line,
        );
        if latest.is_empty() {
            return title.unwrap_or_else(|| format!("{servers}{}", self.leader()));
        }
        let earlier = if skipped > 0 { "… " } else { "" };
        format!("{}: {earlier}{}", title.unwrap_or(servers), latest.join("; "))
    }

    fn count(&self) -> usize {
        match &self.file.nodes {
            NodesFile::Count(count) => usize::try_from(*count).unwrap_or(usize::MAX),
            NodesFile::Each(nodes) => nodes.len(),
            NodesFile::Typed(logs) => logs.rows.len(),
        }
    }

    fn nodes(&self) -> impl Iterator<Item = (NodeId, &NodeFile)> {
        let nodes = match &self.file.nodes {
            NodesFile::Each(nodes) => &nodes[..],
            NodesFile::Count(_) | NodesFile::Typed(_) => &[],
        };
        let numbered = (1..).map(NodeId::new).zip(nodes);
        numbered.map(|(place, node)| (node.id.unwrap_or(place), node))
    }

    /// Returns `, S3 leads`, or an empty text.
    fn leader(&self) -> String {
        let leaders = self.nodes().filter(|(_, node)| node.role == RoleName::Leader);
        let latest = leaders.max_by_key(|(_, node)| node.term);
        latest.map_or_else(String::new, |(id, _)| {
            format!(", {} leads", self.labels.shown_names().of(id))
        })
    }

    /// Returns a heading, and a row for each server.
    fn cluster(&self, save: &Save) -> String {
        let (image, names) = (&save.image, self.labels.shown_names());

        let mut facts = vec![format!(
            "{} at {} s",
            counted(self.count(), "server", "servers"),
            image.now
        )];
        if image.partition.len() > 1 {
            let groups: Vec<String> = image.partition.iter().map(|group| named(group, &names)).collect();
            facts.push(format!("partitioned into {}", groups.join(" | ")));
        }
        facts.extend(AnyRule::broken_in(image.settings.rules).map(|rule| format!("{rule} broken")));

        let rows: Vec<[String; 5]> = self
            .nodes()
            .map(|(id, node)| row(names.of(id).to_string(), node))
            .collect();
        format!("{}:\n{}", facts.join(", "), table(&rows))
    }

    /// Returns the words for the start of the past, after a comma.
    fn start(&self) -> String {
        match self.past.map(|past| &past.start) {
            Some(Some(Begun::Fresh { nodes, seed })) => format!(", from --nodes {nodes} --seed {seed}"),
            Some(Some(Begun::Shipped(name))) => format!(", from the scene {}", one_line(name)),
            Some(Some(Begun::Save(_))) => ", from the start in `past`".to_owned(),
            Some(None) | None => ", from the start of the task".to_owned(),
        }
    }

    /// Returns an unparser at the start of the past.
    fn unparser(&self) -> RunCommandFormatter {
        let unparser = RunCommandFormatter::new(&self.labels.names, self.count() as u64);
        let sets_link = |timed: &&TimedCommand| matches!(timed.command, Command::Link { .. });

        match self.past.and_then(|past| past.start.as_ref()) {
            Some(Begun::Fresh { .. }) => unparser.with_common_link(LinkSettings::default()),
            Some(Begun::Save(start)) => unparser.with_links_of(&start.image),
            // Reading a scene takes time, so it is done only if needed.
            Some(Begun::Shipped(name)) if self.lines.iter().flatten().any(sets_link) => match shipped(name) {
                Some(Ok(start)) => unparser.with_links_of(&start.image),
                Some(Err(_)) | None => unparser,
            },
            Some(Begun::Shipped(_)) | None => unparser,
        }
    }
}

/// Returns the lines of the shown branch, and the number of those up to the shown moment.
fn lines_of<'a>(past: &'a Past, joined: &JoinedCommandPositions) -> (Vec<CommandsOfLine<'a>>, usize) {
    let from = |place: &Position| {
        past.branches
            .get(place.branch)?
            .from
            .filter(|from| from.branch < place.branch)
    };
    let lineage: Vec<Position> = std::iter::successors(Some(past.shown), from).collect();

    // A branch begins with the first commands of the one that it comes from.
    let mut commands: Vec<(usize, &TimedCommand)> = Vec::new();
    for (depth, place) in lineage.iter().enumerate().rev() {
        let own = past
            .branches
            .get(place.branch)
            .into_iter()
            .flat_map(|branch| &branch.commands);
        commands.extend(own.map(|timed| (place.branch, timed)));
        if depth > 0 {
            commands.truncate(place.moment.commands);
        }
    }

    let (mut lines, mut done) = (Vec::<CommandsOfLine<'_>>::new(), 0);
    for (index, (branch, timed)) in commands.into_iter().enumerate() {
        // The user can have stopped in the middle of a line.
        let continues = joined.contains(&(branch, index)) && index != past.shown.moment.commands;
        match lines.last_mut().filter(|_| continues) {
            Some(line) => line.push(timed),
            None => lines.push(vec![timed]),
        }
        if index < past.shown.moment.commands {
            done = lines.len();
        }
    }
    (lines, done)
}

/// Spells up to `most` of the last lines. Also returns the number of the others.
fn spelled(
    unparser: &mut RunCommandFormatter,
    lines: &[CommandsOfLine<'_>],
    most: usize,
    spell: fn(&RunCommandFormatter, &[&Command]) -> String,
) -> (usize, Vec<String>) {
    let skipped = lines.len().saturating_sub(most);
    let mut texts = Vec::new();
    for (place, line) in lines.iter().enumerate() {
        let commands: Vec<&Command> = line.iter().map(|timed| &timed.command).collect();
        if place >= skipped {
            texts.push(one_line(&spell(unparser, &commands)));
        }
        for command in commands {
            unparser.pass(command);
        }
    }
    (skipped, texts)
}

/// Returns a row for each of the last lines, with its time.
fn timetable(unparser: &mut RunCommandFormatter, lines: &[CommandsOfLine<'_>]) -> String {
    let (skipped, texts) = spelled(
        unparser,
        lines,
        LINES_MAX,
        RunCommandFormatter::line_with_receiver,
    );
    let times = lines[skipped..].iter().map(|line| format!("{} s", line[0].at));
    let earlier = (skipped > 0).then(|| ["…".to_owned(), format!("{skipped} earlier")]);

    let rows = times.zip(texts).map(|(time, text)| [time, text]);
    table(&earlier.into_iter().chain(rows).collect::<Vec<_>>())
}

fn row(name: String, node: &NodeFile) -> [String; 5] {
    let role = match (node.state, node.role) {
        (Condition::Down, _) => "down",
        (_, RoleName::Follower) => "follower",
        (_, RoleName::PreCandidate) => "pre-candidate",
        (_, RoleName::Candidate) => "candidate",
        (_, RoleName::Leader) => "leader",
    };
    let (role, commit) = match node.state {
        Condition::Up => (role.to_owned(), format!("commit {}", node.commit)),
        Condition::Frozen => (format!("frozen {role}"), format!("commit {}", node.commit)),
        Condition::Down => (role.to_owned(), String::new()),
    };
    [
        name,
        role,
        format!("term {}", node.term.unwrap_or_default()),
        commit,
        log_of(node),
    ]
}

/// Returns the terms of the last entries.
fn log_of(node: &NodeFile) -> String {
    let base = node.base.or(node.snapshot.as_ref().map(|snapshot| snapshot.last));
    let skipped = node.log.len().saturating_sub(ENTRIES_MAX);
    let hidden = base
        .map_or(0, |base| base.index.number())
        .saturating_add(skipped as u64);

    let terms: Vec<String> = node.log[skipped..]
        .iter()
        .map(|entry| entry.term.to_string())
        .collect();
    match (hidden, terms.join(" ")) {
        (0, terms) if terms.is_empty() => "no entries".to_owned(),
        (0, terms) => format!("log terms: {terms}"),
        (hidden, terms) => format!("log terms from index {}: {terms}", hidden.saturating_add(1)),
    }
}

/// Indents rows, and aligns their columns.
fn table<const N: usize>(rows: &[[String; N]]) -> String {
    let width = |column: usize| {
        rows.iter()
            .map(|row| row[column].chars().count())
            .max()
            .unwrap_or(0)
    };
    let widths: [usize; N] = std::array::from_fn(width);

    let line = |row: &[String; N]| {
        let cells: Vec<String> = row
            .iter()
            .zip(widths)
            .map(|(cell, width)| format!("{cell:<width$}"))
            .collect();
        format!("  {}", cells.join("  "))
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}

fn named<'a>(ids: impl IntoIterator<Item = &'a NodeId>, names: &ServerNames) -> String {
    let words: Vec<String> = ids.into_iter().map(|id| names.of(*id).to_string()).collect();
    words.join(" ")
}

fn counted(count: usize, one: &str, several: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { several })
}

/// Shortens a user's text, and keeps it from ending the comment that it is in.
fn one_line(text: &str) -> String {
    let mut line: String = text.chars().take(LINE_CHARS).collect();
    if line.len() < text.len() {
        line.push('…');
    }
    neutralised(&line).replace('\n', " ")
}
