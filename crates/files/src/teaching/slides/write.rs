//! Exports a run as a Markdown lecture. Each bookmark of the run becomes a slide.

mod outcome;

use std::path::Path;
use std::time::Duration;

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{Command, Moment, TimedCommand};

use super::content::TextSpan;
use super::markdown::{MarkdownElement, extract_numbered_commands, parse_markdown, sanitize_line};
use super::picture::PictureError;
use super::recipe::{ClusterOrigin, RunRecipe, build_fresh_cluster};
use super::stamp::{CommandBlockChecksum, CommandLinesHash};
use crate::language::WaitCommand;
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::CommandKind;
use crate::rehearsal::{Rehearsal, RehearsalError, must_finish_before_next};
use crate::save::past::{Begun, Position};
use crate::save::{Past, SavedRun};

/// Keeps a block from waiting for the effect of a command.
const ZERO_WAIT: WaitCommand = WaitCommand::For(Duration::ZERO);

/// A run that was exported as a lecture.
#[derive(Clone, Debug)]
pub struct ExportedLecture {
    /// The Markdown.
    pub text: String,
    /// The file name and the content of a save that must be stored next to the lecture. `None` if
    /// the lecture's commands can describe the initial cluster.
    pub start_save: Option<(String, SavedRun)>,
}

/// The moment of the first slide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstSlideMoment {
    /// The first bookmark. The run before it is not shown.
    Bookmark,
    /// The start of the run.
    Start,
}

/// Why a run can't become a lecture.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LectureExportError {
    /// The run solves a task, or its past is unknown.
    #[error("This run has no start that a lecture can open")]
    NoStart,
    /// The run can't be repeated.
    #[error("This run can't become a lecture. {0}")]
    Unrepeatable(String),
}

impl From<RehearsalError> for LectureExportError {
    fn from(error: RehearsalError) -> Self {
        Self::Unrepeatable(error.to_string())
    }
}

/// A bookmark of the exported run.
struct ExportedBookmark {
    text: String,
    moment: Moment,
}

/// The branch of a run's history that is on the screen, from the start of the run.
struct ExportedRunBranch {
    commands: Vec<TimedCommand>,
    /// Sorted by moment.
    bookmarks: Vec<ExportedBookmark>,
    /// The moment at which the lecture ends.
    end: Moment,
}

impl ExportedRunBranch {
    fn from_past(past: &Past) -> Self {
        // An undone command is not part of the run.
        let tip_moment = if past.is_undone {
            past.shown.moment
        } else {
            past.branches[past.shown.branch].end
        };
        let tip = Position {
            moment: tip_moment,
            ..past.shown
        };

        let bookmarks = collect_bookmarks_up_to(past, tip);
        let past_at_tip = Past {
            shown: tip,
            ..past.clone()
        };
        let commands = past_at_tip.script().commands;

        // End at the moment on the screen, or at the last bookmark if that is later. If commands
        // follow even that, include the whole branch.
        let mut end = past.shown.moment;
        if let Some(last_bookmark) = bookmarks.last() {
            end = end.max(last_bookmark.moment);
        }
        if end.commands < commands.len() {
            end = tip.moment;
        }

        Self {
            commands,
            bookmarks,
            end,
        }
    }
}

/// Returns the bookmarks on the path from the start of the run to `tip`, sorted by moment.
fn collect_bookmarks_up_to(past: &Past, tip: Position) -> Vec<ExportedBookmark> {
    let mut bookmarks = Vec::new();
    for (text, position) in &past.bookmarks {
        if is_on_path_to(past, *position, tip) {
            bookmarks.push(ExportedBookmark {
                text: sanitize_line(text),
                moment: position.moment,
            });
        }
    }
    bookmarks.sort_by_key(|bookmark| bookmark.moment);
    bookmarks
}

/// True if the run passes through `position` on its way from the start to `tip`.
fn is_on_path_to(past: &Past, position: Position, tip: Position) -> bool {
    // Walk back from the tip through the fork points. Each ancestor branch is on the path only up
    // to the earliest fork so far.
    let mut cutoff = tip.moment;
    for fork in std::iter::successors(Some(tip), |fork| past.branches[fork.branch].from) {
        cutoff = cutoff.min(fork.moment);
        if fork.branch == position.branch && position.moment <= cutoff {
            return true;
        }
    }
    false
}

/// True if the run has a known start, and the branch on the screen has a bookmark.
pub fn has_exportable_bookmarks(past: &Past) -> bool {
    if past.bookmarks.is_empty() || past.start.is_none() {
        return false;
    }
    !ExportedRunBranch::from_past(past).bookmarks.is_empty()
}

/// Returns a Markdown lecture that replays the branch on the screen, with one slide per bookmark.
///
/// The stem of `file_name` becomes the lecture's title.
pub fn export_run_as_lecture(
    past: &Past,
    labels: Option<&LogTableLabels>,
    file_name: &str,
    first_slide: FirstSlideMoment,
) -> Result<ExportedLecture, LectureExportError> {
    let file_stem = Path::new(file_name)
        .file_stem()
        .unwrap_or_default()
        .to_string_lossy();
    let title = sanitize_line(&file_stem);
    let recipe = choose_start_recipe(past, labels, &file_stem)?;
    let rehearsal = start_rehearsal(&recipe).map_err(LectureExportError::Unrepeatable)?;
    let ExportedRunBranch {
        commands,
        mut bookmarks,
        end,
    } = ExportedRunBranch::from_past(past);

    // Add a slide with the title if the lecture must begin before its first bookmark, or has none.
    let (at, after) = rehearsal.current_moment();
    let start_moment = Moment {
        at,
        after,
        commands: 0,
    };
    let needs_title_slide = match bookmarks.first() {
        Some(bookmark) => first_slide == FirstSlideMoment::Start && bookmark.moment > start_moment,
        None => true,
    };
    if needs_title_slide {
        let title_slide = ExportedBookmark {
            text: title.clone(),
            moment: start_moment,
        };
        bookmarks.insert(0, title_slide);
    }

    // Alternate between the commands that lead to a bookmark, and the bookmark's text.
    let mut writer = LectureWriter {
        rehearsal,
        sections: vec![format!("# {}", escape_markdown(&title))],
        block_lines: recipe.to_command_lines(),
        lines_hash: CommandLinesHash::default(),
        written_command_count: 0,
    };
    for bookmark in bookmarks {
        writer.write_block_up_to(bookmark.moment, &commands)?;
        writer.sections.push(escape_markdown(&bookmark.text));
    }
    writer.write_block_up_to(end, &commands)?;

    Ok(ExportedLecture {
        text: writer.sections.join("\n\n") + "\n",
        start_save: match recipe.origin {
            ClusterOrigin::File(name, run) => Some((name, *run)),
            ClusterOrigin::Nodes(_) | ClusterOrigin::Logs(_) | ClusterOrigin::Scene(_) => None,
        },
    })
}

/// Returns the recipe for the run's initial cluster. If no scene, `nodes` or `logs` line can
/// describe that cluster, the recipe opens a separate save, named `<file_stem>-start.ron`.
fn choose_start_recipe(
    past: &Past,
    labels: Option<&LogTableLabels>,
    file_stem: &str,
) -> Result<RunRecipe, LectureExportError> {
    let start = past.start.as_ref().ok_or(LectureExportError::NoStart)?;
    let save = match start {
        Begun::Shipped(name) => return Ok(ClusterOrigin::Scene(name.clone()).into()),
        &Begun::Fresh { nodes, seed } => {
            build_fresh_cluster(nodes, seed).map_err(LectureExportError::Unrepeatable)?
        }
        Begun::Save(save) => (**save).clone(),
    };
    if let Some(recipe) = RunRecipe::infer_from_save(&save, labels) {
        return Ok(recipe);
    }

    let mut run = SavedRun::new(save, None);
    run.labels = labels.cloned();
    Ok(ClusterOrigin::File(format!("{file_stem}-start.ron"), Box::new(run)).into())
}

/// Starts a rehearsal of the recipe's cluster, with the names of its servers.
fn start_rehearsal(recipe: &RunRecipe) -> Result<Rehearsal, String> {
    let run = recipe.build_cluster()?;
    let rehearsal = Rehearsal::of(&run.save).map_err(|error| error.to_string())?;
    let server_names = run.labels.unwrap_or_default().names;
    Ok(rehearsal.with_server_names(server_names))
}

/// Replays a run, and writes the command blocks that reproduce it.
struct LectureWriter {
    rehearsal: Rehearsal,
    /// The title, and the command blocks and paragraphs so far, in Markdown.
    sections: Vec<String>,
    /// The lines of the command block that is being written.
    block_lines: Vec<String>,
    lines_hash: CommandLinesHash,
    written_command_count: usize,
}

impl LectureWriter {
    /// Writes the command block that leads to `end`, unless that block would be empty.
    fn write_block_up_to(
        &mut self,
        end: Moment,
        all_commands: &[TimedCommand],
    ) -> Result<(), RehearsalError> {
        let commands = all_commands
            .get(self.written_command_count..end.commands)
            .unwrap_or_default();
        self.replay_and_write_commands(commands, end)?;
        self.written_command_count = self.written_command_count.max(end.commands);

        // Hash the lines as the compiler will see them after parsing.
        let parsed_lines = extract_numbered_commands(&self.block_lines.join("\n"), 1);
        self.lines_hash.add_lines(&parsed_lines);
        if !self.block_lines.is_empty() {
            let stamp = CommandBlockChecksum::new(self.lines_hash, &self.rehearsal.snapshot());
            self.block_lines.push(stamp.to_string());
            self.sections
                .push(format!("```raft\n{}\n```", self.block_lines.join("\n")));
            self.block_lines.clear();
        }
        Ok(())
    }

    /// Replays `commands`, runs on to `end`, and writes the lines that do the same.
    fn replay_and_write_commands(
        &mut self,
        commands: &[TimedCommand],
        end: Moment,
    ) -> Result<(), RehearsalError> {
        let mut previous_command: Option<&Command> = None;

        for timed in commands {
            // A lecture would let the previous command take effect first, if this one builds on it.
            let kind = CommandKind::of(&timed.command);
            let would_settle =
                previous_command.is_some_and(|previous| must_finish_before_next(previous, kind));
            self.run_and_write_wait_lines(timed.at, timed.after, would_settle)?;

            self.block_lines
                .push(self.rehearsal.format_command_line(&timed.command));
            self.rehearsal.resume_and_execute(timed.command.clone())?;
            previous_command = Some(&timed.command);
        }

        // At the end of a block, a lecture would let all its commands take effect.
        let would_settle = !commands.is_empty();
        self.run_and_write_wait_lines(end.at, end.after, would_settle)
    }

    /// Runs up to `time` and the first `events_at_time` events there, and writes the lines that do
    /// the same. `would_settle` says that a lecture would let time run here by itself.
    fn run_and_write_wait_lines(
        &mut self,
        time: VirtualTime,
        events_at_time: u32,
        would_settle: bool,
    ) -> Result<(), RehearsalError> {
        let wait_lines = outcome::run_and_describe_wait(&mut self.rehearsal, time, events_at_time)?;
        if wait_lines.is_empty() && would_settle {
            self.block_lines.push(ZERO_WAIT.to_string());
        }
        self.block_lines
            .extend(wait_lines.into_iter().map(|line| line.text));
        Ok(())
    }
}

/// Returns Markdown that shows exactly `text`, e.g. `\# 1` for `# 1`.
fn escape_markdown(text: &str) -> String {
    // Keep the source readable if the text already parses as one unstyled paragraph.
    let parsed = parse_markdown(text, &|_| Err(PictureError::Missing));
    let plain_paragraph = MarkdownElement::Paragraph(vec![TextSpan::plain(text)]);
    if parsed.elements == [(1, plain_paragraph)] {
        return text.to_owned();
    }

    let mut markdown = String::new();
    for character in text.chars() {
        if character.is_ascii_punctuation() {
            markdown.push('\\');
        }
        markdown.push(character);
    }
    markdown
}
