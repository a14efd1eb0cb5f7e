//! `raft-play check`: plays a file without a screen, and names what would fail in front of a class.

mod slides;

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use raft_play_files::__private::labels_in;
use raft_play_files::__private::language::ambiguities_in;
use raft_play_files::__private::lookup::check_scene_files;
use raft_play_files::__private::slides::{
    AuthorFinding, FirstSlideMoment, SlideContentProblem, check_scene, check_script, has_marks, line_of_note,
    write_lesson,
};
use raft_play_files::lecture::Lecture;
use raft_play_files::lesson::Step;
use raft_play_files::save;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::text::read_text;
use raft_play_files::save::{BYTES_MAX, SavedRun, Shelf};
use raft_play_screen::__private::lesson;
use raft_server::machine::KeyValue;
use raft_simulator::__private::MachineVtable;

use super::start::{
    self, OpenArgs, PreparedCluster, RuleArgs, RunStartSpec, RunSubject, ScriptCommands, ScriptForm,
    StartArgs, WorldSource,
};
use super::{grade, values};
use crate::error::CliError;
use crate::experiment;

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play check thursday.md                  list a lecture's slides, and its errors by line
  raft-play check thursday.md --slides week-9  also a picture of each slide, and a page for printing
  raft-play check my-scene.ron                 a scene, a lecture or a task
  raft-play check faults.txt --nodes 3         a script, on this cluster

Exit codes:
  0  Every step runs, and fits on the screen.
  1  A step fails, or does not fit.
  2  A file can't be read.";

/// Options of `check`.
#[derive(Clone, Debug, Args)]
pub(crate) struct CheckArgs {
    /// A file, or the name of a built-in lecture, scene or task
    #[arg(value_name = "FILE", required_unless_present_any = ["commands", "load", "logs", "task", "lecture", "share"])]
    file: Option<String>,
    /// A script to play, starting from the cluster in FILE
    #[arg(long, value_name = "FILE")]
    commands: Option<PathBuf>,
    /// For a script: the number of servers [default: 5]
    #[arg(long, short, value_name = "N", value_parser = values::nodes)]
    nodes: Option<u64>,
    /// Random seed [default: 1 for a new cluster]
    #[arg(long, value_name = "S")]
    seed: Option<u64>,
    /// For a lecture: write an SVG of each slide to this folder, and index.html for printing
    #[arg(long, value_name = "DIR", conflicts_with = "commands")]
    slides: Option<PathBuf>,
    /// URL of your published copy of raft-play.html, for the links in index.html
    #[arg(
        long,
        value_name = "URL",
        default_value = "raft-play.html",
        requires = "slides"
    )]
    page: String,
    #[command(flatten)]
    open: OpenArgs,
    #[command(flatten)]
    rules: RuleArgs,
}

/// The findings of a file.
struct DocumentFindings {
    name: String,
    findings: Vec<AuthorFinding>,
}

pub(super) fn check(args: &CheckArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let shelf = start::shelf(MachineVtable::key_value(), BYTES_MAX >> 20);
    let options = StartArgs {
        file: args.file.as_deref(),
        open: args.open.clone(),
        nodes: args.nodes,
        seed: args.seed,
        rules: args.rules.clone(),
        commands: args.commands.as_deref(),
        ..StartArgs::default()
    };

    let mut start = match RunStartSpec::read(&shelf, options)? {
        Ok(start) => start,
        Err(suggestion) if suggestion.command == "experiment" && args.slides.is_none() => {
            return report(&[of_experiment(&suggestion.file, args, out)?], out);
        }
        Err(reader) => return Err(reader.into()),
    };

    let subject = start.subject.clone();
    let export = args
        .slides
        .as_deref()
        .map(|folder| slides::SlideExport::of(&start, folder, &args.page));
    let export = export.transpose()?;

    let checked = match subject {
        _ if start.commands.is_some() => vec![of_script(&shelf, start, out)?],
        RunSubject::Task(task) => return grade::check_task(&task, args.open.student.as_deref(), out),
        RunSubject::Slides(name) => of_slides(&shelf, &name, out)?,
        RunSubject::Save(name) if start.is_plain() => vec![of_scene(
            &shelf.load_run(&name)?,
            &text_of(&shelf, &name),
            &name,
            false,
        )?],
        _ => {
            let mut checked = Vec::new();
            for PreparedCluster { source, name, .. } in start.clusters::<KeyValue>(&shelf)? {
                if let WorldSource::Save(save, _) = source {
                    checked.push(of_scene(&(*save).into(), &text_of(&shelf, &name), &name, false)?);
                }
            }
            checked
        }
    };

    // A text that is too long still has pictures.
    let mut findings = checked.iter().flat_map(|checked| &checked.findings);
    if let Some(export) = export.filter(|_| !findings.any(|finding| finding.is_mistake)) {
        export.write(shelf, out)?;
    }
    report(&checked, out)
}

/// Returns the text of a file or an included scene, or an empty text. Its reader says why it can't be read.
fn text_of(shelf: &Shelf, name: &str) -> String {
    match shelf.file_of(name) {
        Some(path) => read_text(&path, BYTES_MAX).unwrap_or_default(),
        None => save::shipped_text(name).unwrap_or_default().to_owned(),
    }
}

fn of_slides(shelf: &Shelf, name: &str, out: &mut impl Write) -> Result<Vec<DocumentFindings>, CliError> {
    if let Some(text) = lesson::text_of(shelf, name) {
        return Ok(vec![of_lesson(
            shelf,
            name,
            &text.map_err(CliError::Usage)?,
            out,
        )?]);
    }

    let lecture = Lecture::named(name)?;
    let mut checked = vec![DocumentFindings {
        name: name.to_owned(),
        findings: check_scene_files(shelf, &lecture),
    }];
    for scene in &lecture.scenes {
        let name = lecture.source_of(scene);
        checked.push(of_scene(
            &shelf.load_run(&name)?,
            &text_of(shelf, &name),
            &name,
            true,
        )?);
    }
    Ok(checked)
}

fn of_lesson(
    shelf: &Shelf,
    name: &str,
    text: &str,
    out: &mut impl Write,
) -> Result<DocumentFindings, CliError> {
    let lecture = lesson::read_file(shelf, name, text);
    if lecture.mistakes().next().is_none() {
        slides::list(&lecture, out)?;
    }

    let mut findings = lesson::overflows(&lecture);
    findings.extend(lecture.findings);
    findings.sort_by_key(|finding| finding.line);
    Ok(DocumentFindings {
        name: name.to_owned(),
        findings,
    })
}

/// `text` is the file of the scene.
fn of_scene(
    run: &SavedRun,
    text: &str,
    name: &str,
    is_in_lecture: bool,
) -> Result<DocumentFindings, CliError> {
    let name = name.to_owned();

    // A lecture shows the bookmarks in place of the notes.
    if let Some(past) = run.past.as_ref().filter(|past| has_marks(past)) {
        let written = write_lesson(past, labels_in(run), &name, FirstSlideMoment::Start);
        let written = written.map_err(|error| CliError::Usage(format!("{name}: {error}")))?;
        let lecture = lesson::read_written(&written, &name).map_err(CliError::Usage)?;
        let too_long = lesson::overflows(&lecture).into_iter();
        let findings = too_long
            .map(|it| {
                AuthorFinding::of_loss(
                    SlideContentProblem::TooLong,
                    1,
                    format!("a bookmark: {}", it.text),
                )
            })
            .collect();
        return Ok(DocumentFindings { name, findings });
    }

    let mut findings = check_scene(&run.save, text, is_in_lecture)?;
    for (place, step) in run.save.notes.iter().enumerate() {
        let problem = texts_of(step).find_map(lesson::overflow);
        findings.extend(problem.map(|problem| AuthorFinding::mistake(line_of_note(text, place), problem)));
    }
    findings.sort_by_key(|finding| finding.line);
    Ok(DocumentFindings { name, findings })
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

fn of_script(
    shelf: &Shelf,
    mut start: RunStartSpec,
    out: &mut impl Write,
) -> Result<DocumentFindings, CliError> {
    let mut cluster = start
        .clusters::<KeyValue>(shelf)?
        .pop()
        .expect("a start has a cluster");
    let ScriptCommands { path, mut form } = cluster.commands.take().expect("the start has commands");
    let name = path.display().to_string();

    if let ScriptForm::Timed(written) | ScriptForm::Recorded(written) = &form
        && let Some(task) = written.script.task.as_deref().map(neutralised)
    {
        let problem = format!("this is a solution. It plays in its task: raft-play grade {task} {name}");
        return Err(CliError::Usage(problem));
    }
    if let WorldSource::Fresh { nodes, seed, .. } = cluster.source {
        writeln!(
            out,
            "The script plays on --nodes {} --seed {seed}.",
            nodes.unwrap_or(start::NODES)
        )?;
    }

    if let Some(refusal) = cluster.hold_to_task(&mut form)? {
        let findings = vec![AuthorFinding::mistake(refusal.line, refusal.problem)];
        return Ok(DocumentFindings { name, findings });
    }

    let rehearsal = cluster.rehearsal::<KeyValue>(MachineVtable::key_value(), None)?;
    let findings = match form {
        ScriptForm::Timed(written) | ScriptForm::Recorded(written) => {
            check_script(rehearsal, &written.orders)
        }
        ScriptForm::Plain(plain) => {
            lesson::around_file(shelf, &name, |around| plain.play(rehearsal, around)).findings
        }
        ScriptForm::Exact(_) => unreachable!("a lesson and a share code take no script"),
    };
    Ok(DocumentFindings { name, findings })
}

/// Plays the first trial of each case.
fn of_experiment(name: &str, args: &CheckArgs, out: &mut impl Write) -> Result<DocumentFindings, CliError> {
    if args.nodes.is_some() || args.commands.is_some() {
        let problem = format!("{name} has its own clusters and commands. Leave out --nodes and --commands");
        return Err(CliError::Usage(problem));
    }

    let experiment = experiment::named(name)?.with_rules(args.rules.is_figure_2, &args.rules.broken);
    let on_names = experiment.cases.iter().find_map(|case| case.labels().remark());
    let mut remarks = Vec::from_iter(on_names.map(str::to_owned));
    remarks.extend(experiment.remark_on_settings());
    remarks.extend(
        experiment
            .measure
            .condition()
            .into_iter()
            .flat_map(ambiguities_in),
    );
    for remark in remarks {
        writeln!(out, "{}: remark: {remark}", neutralised(name))?;
    }

    let seed = args.seed.unwrap_or(1);
    let mut findings = Vec::new();
    for case in &experiment.cases {
        let trial = experiment.trial(case, seed);
        let trial =
            trial.map_err(|error| CliError::Usage(format!("trial {}/{seed}: {error}", case.name())))?;
        findings.extend(check_scene(&trial, "", false)?);
    }
    findings.dedup();
    Ok(DocumentFindings {
        name: name.to_owned(),
        findings,
    })
}

fn report(checked: &[DocumentFindings], out: &mut impl Write) -> Result<ExitCode, CliError> {
    let mut mistakes = 0;
    for DocumentFindings { name, findings } in checked {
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

    let findings = checked.iter().flat_map(|checked| &checked.findings);
    let is_too_long = findings
        .clone()
        .any(|finding| finding.loss == Some(SlideContentProblem::TooLong));
    let changes_text = findings
        .clone()
        .any(|finding| finding.loss.is_some_and(SlideContentProblem::changes_text));
    let verdict = match mistakes {
        0 if changes_text => "No command fails.".to_owned(),
        0 => "Everything plays.".to_owned(),
        1 => "1 mistake.".to_owned(),
        count => format!("{count} mistakes."),
    };
    match SlideContentProblem::summary(&findings) {
        Some(losses) => writeln!(out, "{verdict} {losses}")?,
        None if mistakes == 0 => writeln!(out, "Everything plays, and all texts fit.")?,
        None => writeln!(out, "{verdict}")?,
    }
    Ok(if mistakes == 0 && !is_too_long {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}
