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
use raft_play_files::__private::played_by;
use raft_play_files::__private::player::CommandPlayer;
use raft_play_files::save::{Overwrite, Shelf};
use raft_play_files::{possible, save};
use raft_play_labs::programs::NamedProgram;
use raft_server::machine::Inspect;
use raft_simulator::__private::{MachineVtable, ServerNames, error_with_names, history_in, new_diagram};
use raft_simulator::check::Property;
use raft_simulator::playground::{Spacetime, TimedCommand, World};

pub(super) use self::line::{print_line, terminal_columns};
use self::output::RunOutputWriter;
use self::plan::{RunPlan, options, without_files};
use self::playing::HeadlessRun;
use super::progress::ProgressLine;
use super::report::{hash_text, json_of};
use super::start::{
    self, ExplicitRunOptions, OpenArgs, RuleArgs, RunStartSpec, SceneTexts, StartedCluster, WorldSource,
};
use super::values::{self, Expectation};
use super::{Format, Host};
use crate::error::CliError;
use crate::words::shell_word;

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
    #[arg(value_name = "FILE", value_parser = values::save_name(), hide_possible_values = true)]
    pub save_to_load: Option<String>,
    /// Number of servers, 1 to 25 [default: 5, or as many as --data-dir holds]
    #[arg(long, short, value_name = "N", value_parser = values::nodes)]
    pub nodes: Option<u64>,
    /// Random seed
    #[arg(long, value_name = "S", default_value_t = 1)]
    pub seed: u64,
    /// Simulated time to run, such as 500ms, 10s or 2m. Without this option, a lecture or a script that has
    /// no timestamps runs to its end
    #[arg(long = "for", value_name = "TIME", default_value = "10s", value_parser = values::duration)]
    pub duration: Duration,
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
    #[arg(long, value_name = "MIB", default_value_t = raft_play_files::save::BYTES_MAX >> 20, value_parser = values::save_limit)]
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
    #[arg(long, value_name = "FROM..TO", requires = "drawn", value_parser = values::stretch)]
    pub stretch: Option<(VirtualTime, VirtualTime)>,
    /// The result that gives exit code 0: `none` for no violation, or a violation such as
    /// `violation:LeaderCompleteness`
    #[arg(long, value_name = "WHAT", default_value = "none", value_parser = values::expectation)]
    pub expect: Expectation,
}

// A new option of `run` is a field here. Callers that can't name it get its `Default`.
// A doc comment would replace the description of the subcommand.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct AddedRunArgs {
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

/// Runs the clusters of a start and prints the output. The exit code depends on the expected result.
pub(super) fn run<M: Inspect + Default>(
    vtable: &'static MachineVtable,
    args: &RunArgs,
    (added, explicit): (&AddedRunArgs, ExplicitRunOptions),
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<ExitCode, CliError> {
    if added.story && args.format == Format::Json {
        return Err(CliError::Usage(
            "--story prints text. Leave out --format json".to_owned(),
        ));
    }
    let shelf = start::shelf(vtable, args.save_limit);
    let mut start = RunStartSpec::read(&shelf, options(args, added, explicit))??;
    start.script_first_lines(&shelf)?;
    #[cfg(feature = "tui")]
    if let start::RunSubject::Recording(path) = &start.subject {
        return recorded::run(path, args, added, out);
    }

    let clusters = start.clusters::<M>(&shelf)?;
    for remark in &start.remarks {
        writeln!(complaints, "warning: {remark}")?;
    }

    let count = clusters.len();
    let mut outcome = RunOutcome::default();
    for (cluster, number) in clusters.into_iter().zip(1..) {
        if let (WorldSource::Save(save, _), true) =
            (&cluster.source, count > 1 && args.format == Format::Text)
        {
            let gap = if number > 1 { "\n" } else { "" };
            writeln!(out, "{gap}{}", save.title.as_deref().unwrap_or_default())?;
        }

        let args = if number == count {
            args
        } else {
            &without_files(args)
        };
        let plan = RunPlan::of::<M>(cluster, &shelf, args, explicit, complaints)?;
        let own = run_cluster::<M>(plan, &shelf, args, added, out, complaints)?;
        outcome.has_failed |= own.has_failed;
        outcome.violated.extend(own.violated);
    }

    let is_expected = !outcome.has_failed && is_expected(args.expect, &outcome.violated, complaints)?;
    Ok(if is_expected {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// The result of a run.
#[derive(Default)]
struct RunOutcome {
    /// True if a command or the servers' files have failed.
    has_failed: bool,
    violated: Vec<Property>,
}

fn run_cluster<M: Inspect + Default>(
    plan: RunPlan,
    shelf: &Shelf,
    args: &RunArgs,
    added: &AddedRunArgs,
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<RunOutcome, CliError> {
    let vtable = played_by(shelf);
    #[cfg(feature = "tui")]
    if let Some(path) = &args.record {
        record::<M>(vtable, path, &plan, args)?;
    }

    let RunPlan {
        cluster,
        commands,
        statuses,
        end,
        events,
        stops_at_violations,
        unread,
        path,
        programs,
        interrupted,
    } = plan;
    let mut past = args.save.as_ref().and_then(|_| cluster.past_until(end));
    let StartedCluster {
        mut world,
        narrator,
        scene,
        then,
    } = start::begin::<M>(
        vtable,
        cluster.source,
        programs.clone().into_source().as_deref(),
        args.host.into(),
        cluster.data_dir,
    )?;
    let is_impossible = warn_of_start(&mut world, &scene, &cluster.name, complaints)?;
    if commands.is_empty() {
        point_to_slides(&scene, &cluster.name, complaints)?;
    }
    let seed = world.snapshot().seed;
    if args.history.is_some() {
        world.keep_calls().map_err(CliError::NoHistory)?;
    }
    if args.format == Format::Json && args.lamport.is_none() {
        world.keep_no_records();
    }
    let diagram = args.lamport.as_ref().map(|_| {
        let (from, to) = args.stretch.unwrap_or((world.now(), end));
        new_diagram::<M>(&world.snapshot(), from, to.min(end), vtable, scene.names())
    });
    let mut run = HeadlessRun {
        output: RunOutputWriter::new(args, added, narrator, diagram, out),
        scripted: commands
            .iter()
            .filter(|timed| start::is_scheduled(timed, &then))
            .cloned()
            .collect(),
        early: Vec::new(),
        done: Vec::new(),
        interrupted,
        programs,
        line: ProgressLine::new(args.format == Format::Json || !io::stdout().is_terminal()),
    };
    run.output.tell_earlier_violations(&world)?;

    // If the save contains commands for a later time, they are written to the new save. Commands of
    // the script are not.
    let still: Vec<TimedCommand> = then.iter().filter(|timed| timed.at > end).cloned().collect();
    let due = commands.partition_point(|timed| timed.at <= end);
    let to_the_end = CommandPlayer::to(end, events).stopping_at_violations(stops_at_violations);
    let ran = run
        .print_statuses(&mut world, &statuses, &commands, &scene, &path)
        .and_then(|()| run.play(&mut world, to_the_end, &commands[..due], &path))
        .and_then(|is_whole| {
            let late = if is_whole { commands.len() - due } else { 0 };
            let left = unread + late.saturating_sub(still.len());
            Ok(run.complain_of_commands((left, end), &path, complaints)?)
        });

    // The last rows can explain why a command has failed.
    run.output.finish()?;
    drop(run.line);

    let names = scene.names();
    // The released error would say `S1`.
    if let (Err(CliError::Command { path, at, source }), false) = (&ran, names.is_empty()) {
        let reason = error_with_names(source, &names);
        writeln!(complaints, "{}: the command at {at}: {reason}", path.display())?;
        return Ok(RunOutcome {
            has_failed: true,
            violated: Vec::new(),
        });
    }
    ran?;

    if let (Some(path), Some(diagram)) = (&args.lamport, run.output.diagram) {
        let title = scene.title.clone();
        let title = title.unwrap_or_else(|| format!("Seed {seed}"));
        write_diagram(path, diagram, &title, complaints)?;
    }
    if let Some(path) = &args.save {
        if let Some(past) = &mut past {
            past.extend(run.done, world.now(), world.carried_out());
        }
        start::save(&mut world, scene, (still, past, cluster.joined), (path, shelf))?;
    }
    if is_impossible && !world.violations().is_empty() {
        writeln!(complaints, "A guarantee is violated. {}", possible::CAUSE)?;
    }
    finish(world, &names, args, out, complaints)
}

/// Tells a person how to see more than heartbeats of a scene that waits for their actions.
fn point_to_slides(scene: &SceneTexts, name: &str, complaints: &mut impl Write) -> io::Result<()> {
    let mut slides = scene.notes.iter().filter_map(|note| note.lecture.as_deref());
    if io::stderr().is_terminal() && slides.any(|slide| !slide.commands.is_empty()) {
        let name = shell_word(name);
        writeln!(
            complaints,
            "This scene waits for your actions. To play them: raft-play run --lecture {name}"
        )?;
    }
    Ok(())
}

/// Prints what is amiss with the start of a run. Returns true if Raft can't reach it.
fn warn_of_start<M: Inspect + Default>(
    world: &mut World<M>,
    scene: &SceneTexts,
    name: &str,
    complaints: &mut impl Write,
) -> Result<bool, CliError> {
    long_notes::warn(
        &scene.notes,
        Some(name).filter(|name| !name.is_empty()),
        complaints,
    )?;

    // Only a state that was written by hand can be impossible, and that has no events yet.
    let warning = (world.happened() == 0).then(|| possible::warning(&world.snapshot()));
    let Some(warning) = warning.flatten() else {
        return Ok(false);
    };
    writeln!(
        complaints,
        "warning: {}",
        scene.names().replace_usual_names(&warning)
    )?;
    Ok(true)
}

/// Writes the client history and the result, and returns its outcome.
fn finish<M: Inspect + Default>(
    mut world: World<M>,
    names: &ServerNames,
    args: &RunArgs,
    out: &mut impl Write,
    complaints: &mut impl Write,
) -> Result<RunOutcome, CliError> {
    if let (Some(path), Some(history)) = (&args.history, history_in(&world)) {
        write_history(path, &history, complaints)?;
    }
    match args.format {
        Format::Text => sum_up(&mut world, names, out)?,
        Format::Json => writeln!(out, "{}", json_of(&mut world, names))?,
    }
    world.sync_mirrors();
    let failures = world.drain_complaints();
    for failure in &failures {
        writeln!(complaints, "{failure}")?;
    }
    Ok(RunOutcome {
        has_failed: !failures.is_empty(),
        violated: world
            .violations()
            .iter()
            .map(|violation| violation.property)
            .collect(),
    })
}

/// Records the run, or a part of it, in presenter mode.
#[cfg(feature = "tui")]
fn record<M: Inspect + Default>(
    vtable: &'static MachineVtable,
    path: &Path,
    plan: &RunPlan,
    args: &RunArgs,
) -> Result<(), CliError> {
    use raft_play_screen::cluster::session::Session;
    use raft_play_screen::cluster::simulated::NarratedWorld;
    use raft_play_screen::export::animation::{self, Shot};
    use raft_play_screen::state::action::Size;
    use raft_play_screen::state::view::View;
    let format = animation::Format::of(path).map_err(CliError::Usage)?;
    let (started, end) = (plan.cluster.copy::<M>(vtable, None)?, plan.end);
    let (from, to) = args.stretch.unwrap_or((started.world.now(), end));
    let mut world = NarratedWorld::new(started.world, started.narrator).followed_by(plan.commands.clone());
    raft_play_screen::__private::label(&mut world, started.scene.labels);
    let shot = Shot {
        from,
        to: to.min(end),
        steps: args.steps,
        size: Size {
            width: 120,
            height: 36,
        },
        view: View {
            presents: true,
            ..View::default()
        },
    };
    let film = animation::record(Session::new(world), &shot, format).map_err(CliError::Usage)?;
    save::write_text(path, &film, Overwrite::Replace)?;
    Ok(())
}

/// Writes the space-time diagram.
fn write_diagram(
    path: &Path,
    diagram: Spacetime,
    title: &str,
    complaints: &mut impl Write,
) -> Result<(), CliError> {
    if let Some(at) = diagram.full_at() {
        writeln!(
            complaints,
            "{}: the diagram is full and ends at {at} s. --stretch FROM..TO draws another part",
            path.display()
        )?;
    }
    save::write_text(path, &diagram.svg(title), Overwrite::Replace)?;
    Ok(())
}

/// Writes the client history.
fn write_history(path: &Path, history: &History, complaints: &mut impl Write) -> Result<(), CliError> {
    let is_json = path
        .extension()
        .is_some_and(|ending| ending.eq_ignore_ascii_case("json"));
    let text = if is_json {
        json_text(history)
    } else {
        ron_text(history)
    };
    save::write_text(path, &text, Overwrite::Replace)?;
    if text.len() as u64 > save::BYTES_MAX {
        writeln!(
            complaints,
            "{}: this history is large. check-history needs --max-bytes {} to read it",
            path.display(),
            text.len()
        )?;
    }
    Ok(())
}

fn sum_up<M: Inspect + Default>(
    world: &mut World<M>,
    names: &ServerNames,
    out: &mut impl Write,
) -> io::Result<()> {
    let cluster = world.snapshot();
    let leader = match cluster.leaders().first() {
        Some(leader) => format!("{} leads term {}", names.of(leader.id), leader.term),
        None => "no leader".to_owned(),
    };
    let commit = cluster
        .nodes
        .iter()
        .map(|node| node.commit)
        .max()
        .unwrap_or_default();
    let hash = hash_text(world.trace_hash());
    writeln!(
        out,
        "{:>9}  end: {leader}, committed up to {commit}, trace {hash}",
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

/// Returns true if the run ended as expected. If a violation is missing, says so.
fn is_expected(
    expected: Expectation,
    violated: &[Property],
    complaints: &mut impl Write,
) -> io::Result<bool> {
    let Expectation::Violation(property) = expected else {
        return Ok(violated.is_empty());
    };
    let is_violated = violated.contains(&property);
    if !is_violated {
        writeln!(complaints, "{property} was not violated, but --expect demands it")?;
    }
    Ok(is_violated)
}
