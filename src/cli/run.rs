//! `raft-play run`: runs a cluster without a screen.

mod line;
mod long_notes;
mod output;
mod plan;
mod playing;
#[cfg(feature = "tui")]
mod recorded;
mod story;

use std::io::{self, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use linearizability::{History, json_text, ron_text};
use raft_consensus::types::VirtualTime;
use raft_play_files::notation::typed_time::RunStretch;
use raft_play_files::save;
use raft_play_files::save::SaveFolders;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::scalar::neutralised;
use raft_play_files::teaching::possible;
use raft_play_labs::programs::NamedProgram;
use raft_play_screen::cluster::backend::ClusterBackend;
use raft_simulator::check::Property;
use raft_simulator::playground::{MachineVtable, ServerNames, Simulation, Spacetime};

pub(super) use self::line::{print_story_line, terminal_columns};
use self::long_notes::warn_about_long_notes;
use self::output::RunOutputWriter;
use self::plan::{RunPlan, collect_start_args, without_output_files};
use self::playing::HeadlessRun;
use super::report::{format_run_report_json, format_trace_hash};
use super::start::{self, OpenArgs, RuleArgs, RunStartSpec, SceneTexts, StartedCluster, WorldSource};
use super::values::{self, Expectation};
use super::{Format, Host};
use crate::error::CliError;
use crate::words::quote_for_shell;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play run --for 5s
  raft-play run figure-7 --for 2s --story
  raft-play run --logs \"1 1 2 / 1 / 1 3\" --break up-to-date-check --commands faults.txt
  raft-play run thursday.md --format json
  raft-play run figure-8 --for 1s --lamport figure-8.svg --stretch 0..0.2
  raft-play run election --for 1s --record election.svg --stretch 0.1..0.3
  raft-play run broken.ron --for 10s --expect violation:LeaderCompleteness

A script has one command per line:
  nodes 3
  write x=1
  isolate leader
  until 2 leaders

Exit codes:
  0  No guarantee was violated, or the violation named by --expect occurred.
  1  The run had any other result.
  2  The arguments or a file are invalid.";

/// A run without a screen.
#[derive(Clone, Debug, clap::Args)]
#[command(group(clap::ArgGroup::new("drawn").multiple(true)))]
pub struct RunArgs {
    /// A scene, a save, `last`, a script, a lecture, or any other file that raft-play can open
    #[arg(value_name = "FILE", value_parser = values::save_name_parser(), hide_possible_values = true)]
    pub save_to_load: Option<String>,
    /// Number of servers, 1 to 25 [default: 5, or as many as --data-dir holds]
    #[arg(long, short, value_name = "N", value_parser = values::parse_node_count)]
    pub nodes: Option<u64>,
    /// Random seed [default: 1]
    #[arg(long, value_name = "S")]
    pub seed: Option<u64>,
    /// Simulated time to run, such as 500ms, 10s or 2m. Without this option, a lecture or a script runs to its
    /// end [default: 10s]
    #[arg(long = "for", value_name = "TIME", value_parser = values::parse_duration)]
    pub duration: Option<Duration>,
    /// Play a script
    #[arg(long, value_name = "FILE")]
    pub commands: Option<PathBuf>,
    /// Run your own program on all servers, or on one: "3=./mine" for S3. Can be repeated
    #[arg(long = "program", value_name = "COMMAND", conflicts_with = "save", value_parser = NamedProgram::parse)]
    pub programs: Vec<NamedProgram>,
    /// Run all servers on a single thread, or give each its own thread. The result is the same
    #[arg(long, value_enum, default_value = "inline")]
    pub host: Host,
    /// Print each event as text, or one JSON object at the end
    #[arg(long, value_enum, default_value = "text")]
    pub format: Format,
    /// Also print heartbeats and their effects
    #[arg(long)]
    pub all: bool,
    /// Maximum size of a save file, in MiB
    #[arg(long, value_name = "MIB", default_value_t = raft_play_files::save::BYTES_MAX >> 20, value_parser = values::parse_save_limit)]
    pub save_limit: u64,
    /// Folder for the servers' files. The next run resumes from these files
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
    /// Save the final state of the cluster
    #[arg(long, value_name = "OUT.ron")]
    pub save: Option<PathBuf>,
    /// Write the client history for `check-history`, as JSON if the name ends in .json
    #[arg(long, value_name = "OUT.ron")]
    pub history: Option<PathBuf>,
    /// Draw a space-time diagram: a line for each server, an arrow for each message
    #[arg(long, value_name = "OUT.svg", group = "drawn")]
    pub lamport: Option<PathBuf>,
    /// Record the run as an animated SVG for slides, or as a terminal recording (.cast)
    #[cfg(feature = "tui")]
    #[arg(long, value_name = "OUT.svg", group = "drawn", conflicts_with = "programs")]
    pub record: Option<PathBuf>,
    /// Leave idle time and heartbeats out of the recording
    #[cfg(feature = "tui")]
    #[arg(long, requires = "record")]
    pub steps: bool,
    /// Draw or record only this time range of the run, in simulated seconds
    #[arg(long, value_name = "FROM..TO", requires = "drawn", value_parser = values::parse_stretch)]
    pub stretch: Option<(VirtualTime, VirtualTime)>,
    /// The result that gives exit code 0: `none` for no violation, or a violation such as
    /// `violation:LeaderCompleteness`
    #[arg(long, value_name = "WHAT", default_value = "none", value_parser = values::parse_expectation)]
    pub expect: Expectation,
    /// Print a summary instead of every event: who leads, and what happens to each write
    #[arg(long, conflicts_with = "all")]
    story: bool,
    #[command(flatten)]
    pub(super) open: OpenArgs,
    #[command(flatten)]
    rules: RuleArgs,
    /// Give a command at the start, such as "loss 10%". Can be repeated
    #[arg(long = "do", value_name = "COMMAND")]
    first_lines: Vec<String>,
}

/// Executes `raft-play run`: runs each cluster that the options describe, and prints its events.
///
/// The exit code is 0 if nothing failed and the violations match `--expect`.
pub(super) fn run_headless(
    vtable: &'static MachineVtable,
    args: &RunArgs,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<ExitCode, CliError> {
    if args.story && args.format == Format::Json {
        return Err(CliError::Usage(
            "--story prints text. Leave out --format json".to_owned(),
        ));
    }

    let save_folders = start::open_save_folders(vtable, args.save_limit);
    let mut start = RunStartSpec::from_args(&save_folders, collect_start_args(args))??;
    start.move_do_lines_into_script(&save_folders)?;

    #[cfg(feature = "tui")]
    if let start::RunSubject::Recording(path) = &start.subject {
        return recorded::print_recording(path, args, out);
    }

    let clusters = start.prepare_clusters(&save_folders)?;
    for remark in &start.remarks {
        writeln!(stderr, "warning: {remark}")?;
    }

    // A lecture can have several clusters. Each one then gets a heading.
    let cluster_count = clusters.len();
    let prints_titles = cluster_count > 1 && args.format == Format::Text;
    let mut total = RunOutcome::default();
    for (cluster, number) in clusters.into_iter().zip(1..) {
        if prints_titles && let WorldSource::Save(save, _) = &cluster.source {
            let separator = if number > 1 { "\n" } else { "" };
            writeln!(out, "{separator}{}", save.title.as_deref().unwrap_or_default())?;
        }

        // An output file can describe only one cluster, so only the last cluster writes files.
        let is_last = number == cluster_count;
        let args = if is_last {
            args
        } else {
            &without_output_files(args)
        };
        let plan = RunPlan::new(cluster, &save_folders, args, stderr)?;
        let outcome = run_cluster(plan, &save_folders, args, out, stderr)?;
        total.has_failed |= outcome.has_failed;
        total.violated.extend(outcome.violated);
    }

    if total.has_failed {
        return Ok(ExitCode::FAILURE);
    }
    Ok(check_expectation(args.expect, &total.violated, stderr)?)
}

/// The result of a run.
#[derive(Default)]
struct RunOutcome {
    /// True if a command was refused, or the servers' files could not be written.
    has_failed: bool,
    violated: Vec<Property>,
}

/// Starts one cluster, plays its commands, and writes the output files that `args` asks for.
fn run_cluster(
    plan: RunPlan,
    save_folders: &SaveFolders,
    args: &RunArgs,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<RunOutcome, CliError> {
    let vtable = save_folders.machine_vtable();
    let stretch = clip_stretch_to_run(args, plan.timeline.end)?;
    #[cfg(feature = "tui")]
    if let Some(path) = &args.record {
        write_animation(vtable, path, &plan, stretch, args.steps)?;
    }

    // Start the cluster. That consumes its source, so the past for `--save` is built first.
    let RunPlan {
        cluster,
        timeline,
        programs,
        interrupted,
    } = plan;
    let mut past = if args.save.is_some() {
        cluster.past_for_new_save(timeline.end)
    } else {
        None
    };
    let StartedCluster {
        mut world,
        narrator,
        scene,
        scheduled,
    } = start::start_cluster(
        vtable,
        cluster.source,
        programs.clone().into_source().as_deref(),
        args.host.into(),
        cluster.data_dir,
    )?;

    warn_about_long_notes(&scene.notes, &cluster.name, stderr)?;
    if args.format == Format::Json {
        warn_about_failed_servers(&mut world, &scene, stderr)?;
    }
    let is_start_impossible = warn_if_start_is_impossible(&mut world, &scene, stderr)?;
    if timeline.commands.is_empty() {
        suggest_lecture_option(&scene, &cluster.name, stderr)?;
    }

    // Set up the output.
    let seed = world.snapshot().seed;
    configure_event_recording(&mut world, args)?;
    let diagram = args.lamport.as_ref().map(|_| {
        let (from, to) = stretch.unwrap_or((world.now(), timeline.end));
        Spacetime::with_vtable_and_names(&world.snapshot(), from, to, vtable, scene.server_names())
    });
    let output = RunOutputWriter::new(args, narrator, diagram, out);
    let mut run = HeadlessRun::new(output, &timeline, &scheduled, programs, interrupted, args.format);
    run.output.print_earlier_violations(&world)?;

    // Commands that the save has scheduled for after the end go into the new save. Late commands of
    // the script don't.
    let mut postponed = scheduled;
    postponed.retain(|command| command.at > timeline.end);
    let play_result = run.play_timeline(&mut world, &timeline, &scene, postponed.len(), stderr);

    // Flush before reporting an error, because the last rows can explain why a command failed.
    run.output.flush_story()?;
    drop(run.progress);

    // `CliError::Command` would say `S1`, so it is formatted here if the servers have custom names.
    let names = scene.server_names();
    if let Err(CliError::Command { path, at, source }) = &play_result
        && !names.is_empty()
    {
        let reason = names.format_error(source);
        writeln!(stderr, "{}: the command at {at}: {reason}", path.display())?;
        return Ok(RunOutcome {
            has_failed: true,
            violated: Vec::new(),
        });
    }
    play_result?;

    // Write the results.
    if let (Some(path), Some(diagram)) = (&args.lamport, run.output.diagram) {
        let title = scene.title.clone().unwrap_or_else(|| format!("Seed {seed}"));
        write_diagram(path, diagram, &title, stderr)?;
    }
    if let Some(path) = &args.save {
        if let Some(past) = &mut past {
            past.extend(run.executed, world.now(), world.carried_out());
        }
        start::save_cluster(
            &mut world,
            scene,
            (postponed, past, cluster.joined_commands),
            (path, save_folders),
        )?;
    }
    if is_start_impossible && !world.violations().is_empty() {
        writeln!(stderr, "A guarantee is violated. {}", possible::CAUSE)?;
    }
    finish_run(world, &names, args, out, stderr)
}

/// Says why servers could not start. The Story has these reasons too, but JSON doesn't.
fn warn_about_failed_servers(
    world: &mut Simulation,
    scene: &SceneTexts,
    stderr: &mut impl Write,
) -> io::Result<()> {
    let names = scene.server_names();
    for node in world.snapshot().nodes {
        if let Some(reason) = node.failure {
            let name = names.of(node.id);
            writeln!(stderr, "warning: {name} is down: {}", neutralised(&reason))?;
        }
    }
    Ok(())
}

/// Returns the part of `--stretch` that lies within a run that ends at `end`.
fn clip_stretch_to_run(
    args: &RunArgs,
    end: VirtualTime,
) -> Result<Option<(VirtualTime, VirtualTime)>, CliError> {
    let Some(bounds) = args.stretch else {
        return Ok(None);
    };
    let clipped = RunStretch::new(bounds).and_then(|stretch| stretch.clip_to_run(end));
    clipped
        .map(Some)
        .map_err(|error| CliError::Usage(format!("--stretch: {error}")))
}

/// Makes the world record client calls for `--history`, and discard events that no output reads.
fn configure_event_recording(world: &mut Simulation, args: &RunArgs) -> Result<(), CliError> {
    if args.history.is_some() {
        world.keep_calls().map_err(CliError::NoHistory)?;
    }
    if args.format == Format::Json && args.lamport.is_none() {
        world.keep_no_records();
    }
    Ok(())
}

/// Suggests `run --lecture` for a scene that waits for the user's actions, and would otherwise show
/// only heartbeats. The hint is printed only on a terminal.
fn suggest_lecture_option(scene: &SceneTexts, save_name: &str, stderr: &mut impl Write) -> io::Result<()> {
    if !io::stderr().is_terminal() {
        return Ok(());
    }

    let mut slides = scene.notes.iter().filter_map(|note| note.lecture.as_deref());
    let has_actions = slides.any(|slide| !slide.commands.is_empty());
    if has_actions {
        let quoted_name = quote_for_shell(save_name);
        writeln!(
            stderr,
            "This scene waits for your actions. To play them: raft-play run --lecture {quoted_name}"
        )?;
    }
    Ok(())
}

/// Prints a warning and returns true if Raft can't reach the initial state of the cluster.
fn warn_if_start_is_impossible(
    world: &mut Simulation,
    scene: &SceneTexts,
    stderr: &mut impl Write,
) -> io::Result<bool> {
    // Only a state that was written by hand can be impossible, and such a state has no events yet.
    if world.happened() != 0 {
        return Ok(false);
    }
    let Some(warning) = possible::warning(&world.snapshot()) else {
        return Ok(false);
    };

    writeln!(
        stderr,
        "warning: {}",
        scene.server_names().replace_usual_names(&warning)
    )?;
    Ok(true)
}

/// Writes the client history, prints the final state, and syncs the servers' files.
fn finish_run(
    mut world: Simulation,
    names: &ServerNames,
    args: &RunArgs,
    out: &mut impl Write,
    stderr: &mut impl Write,
) -> Result<RunOutcome, CliError> {
    if let (Some(path), Some(history)) = (&args.history, world.key_value_history()) {
        write_history(path, &history, stderr)?;
    }

    match args.format {
        Format::Text => print_summary(&mut world, names, out)?,
        Format::Json => writeln!(out, "{}", format_run_report_json(&mut world, names))?,
    }

    world.sync_mirrors();
    let file_errors = world.drain_complaints();
    for error in &file_errors {
        writeln!(stderr, "{error}")?;
    }

    let violations = world.violations();
    Ok(RunOutcome {
        has_failed: !file_errors.is_empty(),
        violated: violations.iter().map(|violation| violation.property).collect(),
    })
}

/// Writes the animation for `--record`. It shows a copy of the cluster in presenter mode.
#[cfg(feature = "tui")]
fn write_animation(
    vtable: &'static MachineVtable,
    path: &Path,
    plan: &RunPlan,
    stretch: Option<(VirtualTime, VirtualTime)>,
    steps: bool,
) -> Result<(), CliError> {
    use raft_play_screen::cluster::session::RewindableCluster;
    use raft_play_screen::cluster::simulated::NarratedWorld;
    use raft_play_screen::export::animation::{self, Shot};
    use raft_play_screen::state::action::Size;
    use raft_play_screen::state::view::View;

    const SCREEN_SIZE: Size = Size {
        width: 120,
        height: 36,
    };

    let format = animation::Format::of(path).map_err(CliError::Usage)?;
    let copy = plan.cluster.start_copy(vtable, None)?;

    let (from, to) = stretch.unwrap_or((copy.world.now(), plan.timeline.end));
    let shot = Shot {
        from,
        to,
        steps,
        size: SCREEN_SIZE,
        view: View {
            presents: true,
            ..View::default()
        },
    };

    let commands = plan.timeline.commands.clone();
    let mut world = NarratedWorld::new(copy.world, copy.narrator).followed_by(commands);
    world.set_labels(copy.scene.labels);

    let contents = animation::record(RewindableCluster::new(ClusterBackend::from(world)), &shot, format)
        .map_err(CliError::Usage)?;
    super::outputs::write_output(OutputKind::Animation, path, &contents)?;
    Ok(())
}

/// Writes the space-time diagram as SVG. Warns if the diagram is cut short.
fn write_diagram(
    path: &Path,
    diagram: Spacetime,
    title: &str,
    stderr: &mut impl Write,
) -> Result<(), CliError> {
    if let Some(cutoff_time) = diagram.full_at() {
        writeln!(
            stderr,
            "{}: the diagram is full and ends at {cutoff_time} s. --stretch FROM..TO draws another part",
            path.display()
        )?;
    }

    super::outputs::write_output(OutputKind::Diagram, path, &diagram.svg(title))?;
    Ok(())
}

/// Writes the client history as JSON or RON, depending on the file extension.
fn write_history(path: &Path, history: &History, stderr: &mut impl Write) -> Result<(), CliError> {
    let is_json = path
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("json"));
    let text = if is_json {
        json_text(history)
    } else {
        ron_text(history)
    };
    super::outputs::write_output(OutputKind::History, path, &text)?;

    if text.len() as u64 > save::BYTES_MAX {
        writeln!(
            stderr,
            "{}: this history is large. check-history needs --max-bytes {} to read it",
            path.display(),
            text.len()
        )?;
    }
    Ok(())
}

/// Prints e.g. `0.300  end: S5 leads term 1, committed up to 1, trace 935f…`. A second line counts
/// the steps that broke a rule, if there were any.
fn print_summary(world: &mut Simulation, names: &ServerNames, out: &mut impl Write) -> io::Result<()> {
    let cluster = world.snapshot();
    let leadership = match cluster.leaders().first() {
        Some(leader) => format!("{} leads term {}", names.of(leader.id), leader.term),
        None => "no leader".to_owned(),
    };
    let commit_indexes = cluster.nodes.iter().map(|node| node.commit);
    let highest_commit = commit_indexes.max().unwrap_or_default();
    let trace_hash = format_trace_hash(world.trace_hash());
    writeln!(
        out,
        "{:>9}  end: {leadership}, committed up to {highest_commit}, trace {trace_hash}",
        cluster.now
    )?;

    match world.wrong_steps().len() {
        0 => Ok(()),
        1 => writeln!(
            out,
            "{:>9}  1 step breaks a rule of Figure 2. Search for: Wrong",
            ""
        ),
        count => writeln!(
            out,
            "{:>9}  {count} steps break rules of Figure 2. Search for: Wrong",
            ""
        ),
    }
}

/// Compares the violations with `--expect`, and returns the exit code. Prints a message if the
/// expected violation did not occur.
fn check_expectation(
    expectation: Expectation,
    violated: &[Property],
    stderr: &mut impl Write,
) -> io::Result<ExitCode> {
    match expectation {
        Expectation::None if violated.is_empty() => Ok(ExitCode::SUCCESS),
        Expectation::None => Ok(ExitCode::FAILURE),
        Expectation::Violation(property) if violated.contains(&property) => Ok(ExitCode::SUCCESS),
        Expectation::Violation(property) => {
            writeln!(stderr, "{property} was not violated, but --expect demands it")?;
            Ok(ExitCode::FAILURE)
        }
    }
}
