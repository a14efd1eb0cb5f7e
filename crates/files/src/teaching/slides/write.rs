//! Writes a run as a lesson. Its bookmarks are the slides.

mod outcome;

use std::path::Path;
use std::time::Duration;

use raft_simulator::playground::{Moment, TimedCommand};

use super::content::TextSpan;
use super::markdown::{MarkdownElement, lines_of, outline, plain};
use super::picture::PictureError;
use super::recipe::{ClusterOrigin, RunRecipe, fresh};
use super::stamp::{CommandBlockChecksum, CommandLinesHash};
use crate::language::WaitCommand;
use crate::language::typed_logs::LogTableLabels;
use crate::lesson::CommandKind;
use crate::rehearsal::{Rehearsal, RehearsalError, comes_first};
use crate::save::past::{Begun, Position};
use crate::save::{Past, SavedRun};

/// Keeps a block from waiting for the effect of a command.
const AT_ONCE: WaitCommand = WaitCommand::For(Duration::ZERO);

/// The text of a lesson.
#[derive(Clone, Debug)]
pub struct ExportedLecture {
    /// The Markdown.
    pub text: String,
    /// The name and the content of a save that must lie beside it, if no line can describe the start.
    pub start: Option<(String, SavedRun)>,
}

/// The moment of the first slide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FirstSlideMoment {
    /// The first bookmark. The run before it is not shown.
    Bookmark,
    /// The start of the run.
    Start,
}

/// Why a run can't become a lesson.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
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

/// The shown branch of a past, from its start.
struct ExportedRunBranch {
    commands: Vec<TimedCommand>,
    /// The bookmarks, in order.
    marks: Vec<(String, Moment)>,
    end: Moment,
}

impl ExportedRunBranch {
    fn of(past: &Past) -> Self {
        // An undone command is no longer part of the run.
        let whole = Position {
            moment: if past.is_undone {
                past.shown.moment
            } else {
                past.branches[past.shown.branch].end
            },
            ..past.shown
        };
        let lineage: Vec<Position> =
            std::iter::successors(Some(whole), |position| past.branches[position.branch].from).collect();
        let is_on_it = |mark: &Position| {
            let mut earliest = whole.moment;
            lineage.iter().any(|left| {
                earliest = earliest.min(left.moment);
                left.branch == mark.branch && mark.moment <= earliest
            })
        };

        let marks = past.bookmarks.iter().filter(|(_, position)| is_on_it(position));
        let mut marks: Vec<_> = marks
            .map(|(text, position)| (plain(text), position.moment))
            .collect();
        marks.sort_by_key(|(_, moment)| *moment);

        let script = Past {
            shown: whole,
            ..past.clone()
        }
        .script();

        // After the last command and the last bookmark, only what the user has on the screen counts.
        let wanted = marks
            .last()
            .map_or(past.shown.moment, |(_, last)| past.shown.moment.max(*last));
        let end = if wanted.commands < script.commands.len() {
            whole.moment
        } else {
            wanted
        };
        Self {
            commands: script.commands,
            marks,
            end,
        }
    }
}

/// True if the shown branch of a past has a bookmark.
pub fn has_marks(past: &Past) -> bool {
    !past.bookmarks.is_empty() && past.start.is_some() && !ExportedRunBranch::of(past).marks.is_empty()
}

/// Returns the lesson that plays the shown branch of a past. `name` is that of its file.
pub fn write_lesson(
    past: &Past,
    labels: Option<&LogTableLabels>,
    name: &str,
    first: FirstSlideMoment,
) -> Result<ExportedLecture, LectureExportError> {
    let stem = Path::new(name).file_stem().unwrap_or_default().to_string_lossy();
    let recipe = recipe_of(past, labels, &stem)?;
    let start = recipe.cluster().map_err(LectureExportError::Unrepeatable)?;

    let rehearsal =
        Rehearsal::of(&start.save).map_err(|error| LectureExportError::Unrepeatable(error.to_string()))?;
    let mut rehearsal = rehearsal.named(start.labels.clone().unwrap_or_default().names);
    let ExportedRunBranch {
        commands,
        mut marks,
        end,
    } = ExportedRunBranch::of(past);

    let title = plain(&stem);
    let (at, after) = rehearsal.moment();
    let beginning = Moment {
        at,
        after,
        commands: 0,
    };
    let begins_later = marks
        .first()
        .is_none_or(|(_, moment)| first == FirstSlideMoment::Start && *moment > beginning);
    if begins_later {
        marks.insert(0, (title.clone(), beginning));
    }

    let mut sections = vec![format!("# {}", escaped(&title))];
    let mut lines = recipe.lines();
    let mut transcript = CommandLinesHash::default();
    let mut done = 0;
    let stops = marks.into_iter().map(|(text, moment)| (Some(text), moment));
    for (text, moment) in stops.chain([(None, end)]) {
        let due = commands.get(done..moment.commands).unwrap_or_default();
        let is_timed = write_up_to(&mut rehearsal, due, moment, &mut lines)?;
        done = done.max(moment.commands);

        transcript.add(&lines_of(&lines.join("\n"), 1));
        if is_timed {
            lines.push(CommandBlockChecksum::new(transcript, &rehearsal.snapshot()).to_string());
        }
        if !lines.is_empty() {
            sections.push(format!("```raft\n{}\n```", std::mem::take(&mut lines).join("\n")));
        }
        sections.extend(text.map(|text| escaped(&text)));
    }

    Ok(ExportedLecture {
        text: sections.join("\n\n") + "\n",
        start: match recipe.origin {
            ClusterOrigin::File(name, run) => Some((name, *run)),
            ClusterOrigin::Nodes(_) | ClusterOrigin::Logs(_) | ClusterOrigin::Scene(_) => None,
        },
    })
}

fn recipe_of(
    past: &Past,
    labels: Option<&LogTableLabels>,
    stem: &str,
) -> Result<RunRecipe, LectureExportError> {
    let save = match past.start.as_ref().ok_or(LectureExportError::NoStart)? {
        Begun::Shipped(name) => return Ok(ClusterOrigin::Scene(name.clone()).into()),
        &Begun::Fresh { nodes, seed } => fresh(nodes, seed).map_err(LectureExportError::Unrepeatable)?,
        Begun::Save(save) => (**save).clone(),
    };

    Ok(RunRecipe::of(&save, labels).unwrap_or_else(|| {
        let mut start = SavedRun::new(save, None);
        start.labels = labels.cloned();
        ClusterOrigin::File(format!("{stem}-start.ron"), Box::new(start)).into()
    }))
}

/// Plays commands, and on to a moment. Adds the lines that do the same. Returns true if one waits for a time.
fn write_up_to(
    rehearsal: &mut Rehearsal,
    commands: &[TimedCommand],
    end: Moment,
    lines: &mut Vec<String>,
) -> Result<bool, RehearsalError> {
    let mut is_timed = false;
    let mut wait = |rehearsal: &mut Rehearsal, at, after, would_run_on: bool| {
        let waits = outcome::wait_until(rehearsal, at, after)?;
        is_timed |= waits
            .iter()
            .any(|(_, wait)| !matches!(wait, WaitCommand::Until(_)));

        let mut lines: Vec<String> = waits.into_iter().map(|(line, _)| line).collect();
        if lines.is_empty() && would_run_on {
            lines.push(AT_ONCE.to_string());
        }
        Ok::<_, RehearsalError>(lines)
    };

    let mut previous = None;
    for timed in commands {
        let kind = CommandKind::of(&timed.command);
        let last = previous.replace(&timed.command);
        let would_wait = last.is_some_and(|last| comes_first(last, kind));
        lines.extend(wait(rehearsal, timed.at, timed.after, would_wait)?);

        lines.push(rehearsal.spell(&timed.command));
        rehearsal.give(timed.command.clone())?;
    }

    // A block runs on until its commands have had their effect.
    lines.extend(wait(rehearsal, end.at, end.after, !commands.is_empty())?);
    Ok(is_timed)
}

/// Returns Markdown that shows exactly this text.
fn escaped(text: &str) -> String {
    let outline = outline(text, &|_| Err(PictureError::Missing));
    if outline.elements == [(1, MarkdownElement::Paragraph(vec![TextSpan::plain(text)]))] {
        return text.to_owned();
    }

    let mut markdown = String::new();
    for letter in text.chars() {
        markdown.extend(letter.is_ascii_punctuation().then_some('\\'));
        markdown.push(letter);
    }
    markdown
}
