//! `raft-play check`: plays a file without a screen, and reports what would fail in class.

mod slides;

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use raft_play_files::language::describe_ambiguous_claims;
use raft_play_files::lesson::SceneNote;
use raft_play_files::save;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::save::text::read_text;
use raft_play_files::save::{BYTES_MAX, Past, SaveFolders, SavedRun};
use raft_play_files::teaching::lecture::Lecture;
use raft_play_files::teaching::lookup::find_ambiguous_scene_files;
use raft_play_files::teaching::slides::{
    AuthorFinding, FirstSlideMoment, SlideContentProblem, export_run_as_lecture, find_notes_without_slides,
    find_scene_note_line, find_scenes_with_omitted_notes, has_exportable_bookmarks,
    rehearse_scene_for_findings, rehearse_script_for_findings,
};
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::MachineVtable;

use super::start::{
    self, OpenArgs, PreparedCluster, RuleArgs, RunStartSpec, RunSubject, ScriptCommands, ScriptForm,
    StartArgs, WorldSource,
};
use super::{grade, values};
use crate::error::CliError;
use crate::experiment;
use crate::words::quote_for_shell;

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
    #[arg(long, short, value_name = "N", value_parser = values::parse_node_count)]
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

/// The mistakes and remarks that were found in one file.
struct DocumentFindings {
    name: String,
    findings: Vec<AuthorFinding>,
}

/// Checks the file that `args` names and prints the findings. With `--slides`, also exports slides.
pub(super) fn run_check_command(args: &CheckArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    let save_limit_mib = BYTES_MAX >> 20;
    let save_folders = start::open_save_folders(MachineVtable::key_value(), save_limit_mib);
    let start_args = StartArgs {
        file: args.file.as_deref(),
        open: args.open.clone(),
        nodes: args.nodes,
        seed: args.seed,
        rules: args.rules.clone(),
        commands: args.commands.as_deref(),
        ..StartArgs::default()
    };

    // A file that can't start a run comes back with a suggestion of the subcommand that reads it.
    let start = match RunStartSpec::from_args(&save_folders, start_args)? {
        Ok(start) => start,
        Err(suggestion) if suggestion.command == "experiment" && args.slides.is_none() => {
            let document = check_experiment(&suggestion.file, args, out)?;
            return print_findings(&[document], out);
        }
        Err(suggestion) => return Err(suggestion.into()),
    };

    let export = match &args.slides {
        Some(folder) => Some(slides::SlideExport::new(&start, folder, &args.page)?),
        None => None,
    };

    let documents = match start.subject.clone() {
        _ if start.commands.is_some() => vec![check_script_file(&save_folders, start, out)?],
        RunSubject::Task(task) => {
            return grade::report_task_weaknesses(&task, args.open.student.as_deref(), out);
        }
        RunSubject::Slides(name) => check_lecture(&save_folders, &name, out)?,
        RunSubject::Save(name) if start.is_subject_unmodified() => {
            let run = save_folders.load_run(&name)?;
            vec![check_saved_scene(&save_folders, &run, &name, false)?]
        }
        _ => check_prepared_scenes(&save_folders, start)?,
    };

    // Only mistakes prevent the export. A slide whose text is too long still gets its picture.
    let has_mistake = documents
        .iter()
        .flat_map(|document| &document.findings)
        .any(|finding| finding.is_mistake);
    if !has_mistake && let Some(export) = export {
        export.write_files(save_folders, out)?;
    }

    print_findings(&documents, out)
}

/// Prepares the clusters that `start` describes, and checks each one that comes from a save.
fn check_prepared_scenes(
    save_folders: &SaveFolders,
    mut start: RunStartSpec,
) -> Result<Vec<DocumentFindings>, CliError> {
    let mut documents = Vec::new();
    for PreparedCluster { source, name, .. } in start.prepare_clusters(save_folders)? {
        if let WorldSource::Save(save, labels) = source {
            let run = SavedRun::from(*save).with_labels(labels);
            documents.push(check_saved_scene(save_folders, &run, &name, false)?);
        }
    }
    Ok(documents)
}

/// Returns the text of a scene file or of a built-in scene. The text is empty if it can't be read,
/// because loading the scene reports that error.
fn read_scene_text(save_folders: &SaveFolders, name: &str) -> String {
    match save_folders.file_of(name) {
        Some(path) => read_text(&path, BYTES_MAX).unwrap_or_default(),
        None => save::shipped_text(name).unwrap_or_default().to_owned(),
    }
}

/// Checks a lecture, which is either one Markdown file or a list of scenes.
fn check_lecture(
    save_folders: &SaveFolders,
    name: &str,
    out: &mut impl Write,
) -> Result<Vec<DocumentFindings>, CliError> {
    if let Some(markdown) = raft_play_screen::store::markdown::text_of(save_folders, name) {
        let markdown = markdown.map_err(|error| CliError::Usage(error.to_string()))?;
        return Ok(vec![check_markdown_lecture(save_folders, name, &markdown, out)?]);
    }

    let lecture = Lecture::named(name)?;
    let mut documents = vec![DocumentFindings {
        name: name.to_owned(),
        findings: find_ambiguous_scene_files(save_folders, &lecture),
    }];
    for scene in &lecture.scenes {
        let scene_name = lecture.source_of(scene);
        let run = save_folders.load_run(&scene_name)?;
        documents.push(check_saved_scene(save_folders, &run, &scene_name, true)?);
    }
    Ok(documents)
}

/// Checks a Markdown lecture. Prints the list of its slides if it has no mistakes.
fn check_markdown_lecture(
    save_folders: &SaveFolders,
    name: &str,
    markdown: &str,
    out: &mut impl Write,
) -> Result<DocumentFindings, CliError> {
    let lecture = raft_play_screen::store::markdown::read_file(save_folders, name, markdown);
    let has_mistake = lecture.mistakes().next().is_some();
    if !has_mistake {
        slides::print_slide_list(&lecture, out)?;
    }

    let mut findings = raft_play_screen::store::markdown::find_overflowing_slides(&lecture);
    findings.extend(find_scenes_with_omitted_notes(&lecture));
    findings.extend(lecture.findings);
    findings.sort_by_key(|finding| finding.line);
    Ok(DocumentFindings {
        name: name.to_owned(),
        findings,
    })
}

/// Checks that the steps of a scene play, and that its notes fit on the screen.
fn check_saved_scene(
    save_folders: &SaveFolders,
    run: &SavedRun,
    name: &str,
    is_in_lecture: bool,
) -> Result<DocumentFindings, CliError> {
    // Findings take their line numbers from the text of the file.
    let file_text = read_scene_text(save_folders, name);
    let name = name.to_owned();

    // If the run has bookmarks, a lecture shows them instead of the notes.
    if let Some(past) = &run.past
        && has_exportable_bookmarks(past)
    {
        let findings = find_overlong_bookmarks(run, past, &name)?;
        return Ok(DocumentFindings { name, findings });
    }

    let mut findings = rehearse_scene_for_findings(&run.save, &file_text, is_in_lecture)?;

    // Some included scenes end with such notes on purpose, and their reader can't edit them.
    let is_included = save::shipped_text(&name) == Some(file_text.as_str())
        || save::shipped_names().any(|scene| save::shipped_text(scene) == Some(file_text.as_str()));
    if !is_included {
        findings.extend(find_notes_without_slides(&run.save, &file_text));
    }

    for (note_index, step) in run.save.notes.iter().enumerate() {
        if let Some(overflow) = collect_audience_texts(step)
            .into_iter()
            .find_map(raft_play_screen::store::markdown::describe_note_overflow)
        {
            let line = find_scene_note_line(&file_text, note_index);
            findings.push(AuthorFinding::mistake(line, overflow));
        }
    }
    findings.sort_by_key(|finding| finding.line);
    Ok(DocumentFindings { name, findings })
}

/// Turns the bookmarks of a run into slides, and returns a finding for each text that doesn't fit.
fn find_overlong_bookmarks(run: &SavedRun, past: &Past, name: &str) -> Result<Vec<AuthorFinding>, CliError> {
    let exported_lecture = export_run_as_lecture(past, run.labels(), name, FirstSlideMoment::Start)
        .map_err(|error| CliError::Usage(format!("{name}: {error}")))?;
    let lecture = raft_play_screen::store::markdown::compile_exported_lecture(&exported_lecture, name)
        .map_err(CliError::Usage)?;

    // The line numbers of the generated lecture mean nothing in the scene's file.
    let first_line = 1;
    let findings = raft_play_screen::store::markdown::find_overflowing_slides(&lecture)
        .into_iter()
        .map(|overflow| {
            let text = format!("a bookmark: {}", overflow.text);
            AuthorFinding::from_content_problem(SlideContentProblem::TooLong, first_line, text)
        });
    Ok(findings.collect())
}

/// Returns every text that a step can show: its note, its answer, and their versions for a lecture.
fn collect_audience_texts(step: &SceneNote) -> Vec<&str> {
    let mut texts = vec![step.text.as_str()];
    if let Some(answer) = &step.answer {
        texts.push(answer);
    }
    if let Some(lecture_note) = &step.lecture {
        texts.push(&lecture_note.show);
        if let Some(follow_up) = &lecture_note.then {
            texts.push(follow_up);
        }
    }
    texts
}

/// Plays the script of `start` on its cluster, and returns the findings. `start` must have a
/// script.
fn check_script_file(
    save_folders: &SaveFolders,
    mut start: RunStartSpec,
    out: &mut impl Write,
) -> Result<DocumentFindings, CliError> {
    let mut clusters = start.prepare_clusters(save_folders)?;
    let mut cluster = clusters.pop().expect("a start has a cluster");
    let ScriptCommands { path, mut form } = cluster.commands.take().expect("the start has commands");
    let name = path.display().to_string();

    // A script that names a task is a homework solution.
    if let ScriptForm::Timed(script_file) | ScriptForm::Recorded(script_file) = &form
        && let Some(task) = script_file.script.task.as_deref().map(neutralised)
    {
        let problem = format!(
            "this is a solution. It plays in its task: raft-play grade {} {}",
            quote_for_shell(task),
            neutralised(&quote_for_shell(&name))
        );
        return Err(CliError::Usage(problem));
    }

    if let WorldSource::Fresh { nodes, seed, .. } = cluster.source {
        let nodes = nodes.unwrap_or(start::DEFAULT_NODES);
        writeln!(out, "The script plays on --nodes {nodes} --seed {seed}.")?;
    }

    for remark in start.remarks {
        writeln!(out, "{}: remark: {remark}", neutralised(&name))?;
    }

    let task_refusal = cluster.enforce_task_limits(&mut form)?;
    if let Some(refusal) = task_refusal {
        let findings = vec![AuthorFinding::mistake(refusal.line, refusal.problem)];
        return Ok(DocumentFindings { name, findings });
    }

    let rehearsal = cluster.start_rehearsal(MachineVtable::key_value(), None)?;
    let findings = match form {
        ScriptForm::Timed(script_file) | ScriptForm::Recorded(script_file) => {
            rehearse_script_for_findings(rehearsal, &script_file.orders)
        }
        ScriptForm::Plain(script) => {
            raft_play_screen::store::markdown::with_compile_host(save_folders, &name, |host| {
                script.play(rehearsal, host)
            })
            .findings
        }
        ScriptForm::Exact(_) => unreachable!("a lecture and a share code take no script"),
    };
    Ok(DocumentFindings { name, findings })
}

/// Prints the remarks on an experiment, and checks one trial of each of its cases.
fn check_experiment(
    name: &str,
    args: &CheckArgs,
    out: &mut impl Write,
) -> Result<DocumentFindings, CliError> {
    if args.nodes.is_some() || args.commands.is_some() {
        let problem = format!("{name} has its own clusters and commands. Leave out --nodes and --commands");
        return Err(CliError::Usage(problem));
    }
    let experiment = experiment::named(name)?.with_rules(args.rules.is_figure_2, &args.rules.broken);

    let mut remarks = Vec::from_iter(experiment.format_inherited_settings_warning());
    if let Some(condition) = experiment.measure.condition() {
        remarks.extend(describe_ambiguous_claims(condition));
    }
    for remark in remarks {
        writeln!(out, "{}: remark: {remark}", neutralised(name))?;
    }

    let seed = args.seed.unwrap_or(1);
    let mut findings = Vec::new();
    for case in &experiment.cases {
        let trial = experiment
            .trial(case, seed)
            .map_err(|error| CliError::Usage(format!("trial {}/{seed}: {error}", case.name())))?;
        findings.extend(rehearse_scene_for_findings(&trial, "", false)?);
    }
    findings.dedup();

    Ok(DocumentFindings {
        name: name.to_owned(),
        findings,
    })
}

/// Prints each finding, e.g. `a.md: line 7: remark: …`, and then a verdict, e.g. `2 mistakes.`
///
/// The exit code is a failure if there is a mistake, or if a text is too long for the screen.
fn print_findings(documents: &[DocumentFindings], out: &mut impl Write) -> Result<ExitCode, CliError> {
    for DocumentFindings { name, findings } in documents {
        let name = neutralised(name);
        for finding in findings {
            let prefix = if finding.is_mistake { "" } else { "remark: " };
            writeln!(out, "{name}: line {}: {prefix}{}", finding.line, finding.text)?;
        }
    }

    let all_findings = || documents.iter().flat_map(|document| &document.findings);
    let content_problems = || all_findings().filter_map(|finding| finding.content_problem);
    let mistake_count = all_findings().filter(|finding| finding.is_mistake).count();
    let has_overlong_text = content_problems().any(|problem| problem == SlideContentProblem::TooLong);
    let has_changed_text = content_problems().any(SlideContentProblem::affects_visible_text);

    let verdict = match mistake_count {
        0 if content_problems().any(|problem| problem == SlideContentProblem::Stuck) => {
            "The lecture plays.".to_owned()
        }
        0 if has_changed_text => "No command fails.".to_owned(),
        0 => "Everything plays.".to_owned(),
        count => format_count(count, "mistake", "mistakes") + ".",
    };
    match SlideContentProblem::summarize_findings(&all_findings()) {
        Some(summary) => writeln!(out, "{verdict} {summary}")?,
        None if mistake_count == 0 => writeln!(out, "Everything plays, and all texts fit.")?,
        None => writeln!(out, "{verdict}")?,
    }

    if mistake_count > 0 || has_overlong_text {
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::SUCCESS)
}
