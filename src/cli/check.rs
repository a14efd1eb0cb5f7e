//! `raft-play check`: plays a file without a screen, and names what would fail in front of a class.

use std::io::Write;
use std::path::Path;
use std::process::ExitCode;

use clap::Args;
use raft_play_files::__private::labels_in;
use raft_play_files::__private::language::WrittenScript;
use raft_play_files::__private::lessons::{Finding, check_scene, check_script, has_marks, line_of_note};
use raft_play_files::__private::lessons::{First, write_lesson};
use raft_play_screen::__private::lesson;
use raft_play_screen::store::simulated::Store as _;
use raft_simulator::__private::Played;

use super::start::{self, Source};
use super::{grade, values};
use crate::error::CliError;
use crate::experiment::Experiment;
use crate::homework::{self, TaskText};
use crate::lecture::{self, Lecture};
use crate::lesson::Step;
use crate::save::scalar::neutralised;
use crate::save::text::read_text;
use crate::save::{self, BYTES_MAX, Shelf, place_of};

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play check thursday.md                  a lesson: its slides, and each mistake with its line
  raft-play check my-scene.ron                 a scene, a lecture or a task
  raft-play check faults.ron --nodes 3         a script, on this cluster

Exit codes: 0 everything plays and fits; 1 something does not; 2 a file can't be read.";

/// Letters of a slide's text in the list of slides.
const EXCERPT: usize = 44;

/// Options of `check`.
#[derive(Clone, Debug, Args)]
pub(crate) struct CheckArgs {
    /// A file, or the name of something included
    #[arg(value_name = "FILE")]
    file: String,
    /// For a script: the save or the scene that it starts from
    #[arg(long, value_name = "SAVE", conflicts_with_all = ["nodes", "seed"])]
    load: Option<String>,
    /// For a script: the number of servers [default: 5]
    #[arg(long, short, value_name = "N", value_parser = values::nodes)]
    nodes: Option<u64>,
    /// For a script: the seed [default: 1]
    #[arg(long, value_name = "S")]
    seed: Option<u64>,
}

/// The findings of a file.
struct Checked {
    name: String,
    findings: Vec<Finding>,
}

pub(super) fn check(args: &CheckArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let shelf = start::shelf(Played::key_value(), BYTES_MAX >> 20);
    let name = args.file.as_str();
    shelf.check_ready(name).map_err(CliError::Usage)?;

    let lesson = lesson::text_of(&shelf, name)
        .transpose()
        .map_err(CliError::Usage)?;
    let text = text_of(&shelf, name);
    let has = |field| lesson.is_none() && !place_of(&text, field).is_empty();
    let is_script = has("commands") && !has("measure");
    if !is_script && (args.load.is_some() || args.nodes.is_some() || args.seed.is_some()) {
        let problem = format!("{name} has its own cluster. --load, --nodes and --seed are for scripts");
        return Err(CliError::Usage(problem));
    }

    let is_included_task = text.is_empty() && homework::shipped_names().any(|own| own == name);
    let checked = if let Some(text) = &lesson {
        vec![of_lesson(&shelf, name, text, out)?]
    } else if has("goals") || is_included_task {
        return grade::check_task(&TaskText::named(name)?, None, out);
    } else if has("measure") {
        vec![of_experiment(name, &text)?]
    } else if is_script {
        vec![of_script(&shelf, args, out)?]
    } else if let Some(lecture) = lecture_named(name) {
        let lecture = lecture?;
        let scenes = lecture
            .scenes
            .iter()
            .map(|scene| of_scene(&shelf, &lecture.source_of(scene), true));
        scenes.collect::<Result<_, _>>()?
    } else {
        vec![of_scene(&shelf, name, false)?]
    };
    report(&checked, out)
}

/// Returns the text of a file or an included scene, or an empty text. Its reader says why it can't be read.
fn text_of(shelf: &Shelf, name: &str) -> String {
    match shelf.file_of(name) {
        Some(path) => read_text(&path, BYTES_MAX).unwrap_or_default(),
        None => save::shipped_text(name).unwrap_or_default().to_owned(),
    }
}

fn lecture_named(name: &str) -> Option<Result<Lecture, save::DocumentError>> {
    let is_listed =
        lecture::shipped_names().any(|own| own == name) || name.contains(',') && !Path::new(name).exists();
    Lecture::in_file(name).or_else(|| is_listed.then(|| Lecture::listed(name)))
}

/// Lists the slides, each with the cluster beside its text. So the author sees if both say the same.
fn of_lesson(shelf: &Shelf, name: &str, text: &str, out: &mut impl Write) -> Result<Checked, CliError> {
    let lesson = lesson::read_file(shelf, name, text);
    let is_playable = lesson.mistakes().next().is_none();
    for (part, number) in lesson.parts.iter().zip(1..).filter(|_| is_playable) {
        for (slide, place) in part.slides.iter().zip(1..) {
            let text = slide.note.show.lines().next().unwrap_or_default();
            let mut excerpt: String = text.chars().take(EXCERPT).collect();
            if excerpt.len() < text.len() {
                excerpt.pop();
                excerpt.push('…');
            }
            writeln!(
                out,
                "{:<6}{excerpt:<EXCERPT$}  {}",
                format!("{number}.{place}"),
                slide.state
            )?;
        }
    }

    let mut findings = lesson::overflows(&lesson);
    findings.extend(lesson.findings);
    findings.sort_by_key(|finding| finding.line);
    Ok(Checked {
        name: name.to_owned(),
        findings,
    })
}

fn of_scene(shelf: &Shelf, name: &str, is_in_lecture: bool) -> Result<Checked, CliError> {
    let (run, text) = (shelf.load_run(name)?, text_of(shelf, name));
    let name = name.to_owned();

    // A lecture shows the bookmarks in place of the notes.
    if let Some(past) = run.past.as_ref().filter(|past| has_marks(past)) {
        let written = write_lesson(past, labels_in(&run), &name, First::Start);
        let written = written.map_err(|error| CliError::Usage(format!("{name}: {error}")))?;
        let lesson = lesson::read_written(&written, &name).map_err(CliError::Usage)?;
        let too_long = lesson::overflows(&lesson).into_iter();
        let findings = too_long
            .map(|it| Finding::mistake(1, format!("a bookmark: {}", it.text)))
            .collect();
        return Ok(Checked { name, findings });
    }

    let mut findings = check_scene(&run.save, &text, is_in_lecture)?;
    for (place, step) in run.save.notes.iter().enumerate() {
        let problem = texts_of(step).find_map(lesson::overflow);
        findings.extend(problem.map(|problem| Finding::mistake(line_of_note(&text, place), problem)));
    }
    findings.sort_by_key(|finding| finding.line);
    Ok(Checked { name, findings })
}

fn texts_of(step: &Step) -> impl Iterator<Item = &str> {
    let of_lecture = step
        .lecture
        .iter()
        .flat_map(|note| [Some(&note.show), note.then.as_ref()]);
    let texts = [Some(&step.text), step.answer.as_ref()]
        .into_iter()
        .chain(of_lecture);
    texts.flatten().map(String::as_str)
}

fn of_script(shelf: &Shelf, args: &CheckArgs, out: &mut impl Write) -> Result<Checked, CliError> {
    let written = WrittenScript::read(Path::new(&args.file))?;
    if let Some(task) = written.script.task.as_deref().map(neutralised) {
        let problem = format!(
            "this is a solution. It plays in its task: raft-play grade {task} {}",
            args.file
        );
        return Err(CliError::Usage(problem));
    }

    let source = if let Some(name) = &args.load {
        Source::of(shelf.load_run(name)?)
    } else {
        let (nodes, seed) = (args.nodes.unwrap_or(start::NODES), args.seed.unwrap_or(1));
        writeln!(out, "The script plays on --nodes {nodes} --seed {seed}.")?;
        Source::Fresh {
            nodes: Some(nodes),
            seed,
        }
    };
    let rehearsal = start::rehearsal(Played::key_value(), source, None)?;
    Ok(Checked {
        name: args.file.clone(),
        findings: check_script(rehearsal, &written.orders),
    })
}

/// Plays the first trial of each case.
fn of_experiment(name: &str, text: &str) -> Result<Checked, CliError> {
    let experiment = Experiment::parse(text, name)?;
    let mut findings = Vec::new();
    for case in &experiment.cases {
        findings.extend(check_scene(&experiment.trial(case, 1)?, "", false)?);
    }
    findings.dedup();
    Ok(Checked {
        name: name.to_owned(),
        findings,
    })
}

fn report(checked: &[Checked], out: &mut impl Write) -> Result<ExitCode, CliError> {
    let mut mistakes = 0;
    for Checked { name, findings } in checked {
        for finding in findings {
            let kind = if finding.is_mistake { "" } else { "remark: " };
            writeln!(
                out,
                "{}: line {}: {kind}{}",
                neutralised(name),
                finding.line,
                finding.text
            )?;
            mistakes += usize::from(finding.is_mistake);
        }
    }

    match mistakes {
        0 => writeln!(out, "Everything plays, and all texts fit.")?,
        1 => writeln!(out, "1 mistake.")?,
        count => writeln!(out, "{count} mistakes.")?,
    }
    Ok(if mistakes == 0 {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
