//! Files for a failed run: a script with as few commands as possible, and a save from shortly
//! before the failure.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use raft_consensus::RuleSet;
use raft_consensus::types::VirtualTime;
use raft_play_files::player::{CommandPlayer, PlayerStep, PlayerStopReason};
use raft_play_files::save;
use raft_play_files::save::joined::JoinedCommandPositions;
use raft_play_files::save::output::OutputKind;
use raft_play_files::save::script::{SCRIPT_BYTES_MAX, Script};
use raft_play_files::save::share::Begun;
use raft_play_files::save::{BYTES_MAX, Past, Save, SaveError};
use raft_server::machine::plain;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::fuzz;
use raft_simulator::fuzz::{
    Broken, Failure, LastGoodState, Moment, Options, Plan, Run, Small, Workload, brink, shrink,
};
use raft_simulator::playground::{HostKind, MachineVtable, Simulation, TimedCommand, WrongStep};

use super::super::FuzzArgs;
use super::super::outputs::{choose_failure_paths, write_output};
use super::super::start::{self, SceneTexts, WorldSource};
use super::format_rerun_command;
use crate::error::CliError;
use crate::words::quote_for_shell;

const NONDETERMINISM_HINT: &str = "The same seed gave another result the second time. So the state machine uses a clock, \
    randomness, a global variable or the order of a `HashMap`";

/// How long to keep replaying a failure that does not occur in every run.
const REPLAY_TIME_LIMIT: Duration = Duration::from_secs(1);

/// Prints the failure of `run`, shrinks it, and writes the files that reproduce it. Returns the
/// commands that lead to the failure.
///
/// Shrinking stops after `shrink_time`, or when `aborted` is set.
pub(super) fn report_failure<M: Workload>(
    vtable: &'static MachineVtable,
    args: &FuzzArgs,
    options: &Options,
    run: &Run,
    shrink_time: Duration,
    aborted: &AtomicBool,
    out: &mut impl Write,
) -> Result<Vec<TimedCommand>, CliError> {
    let Some(failure) = &run.failure else {
        return Ok(Vec::new());
    };
    let seed = run.plan.seed;
    writeln!(
        out,
        "seed {seed}: {}, at {} s: {}\n  again: {}",
        failure.broken,
        failure.at,
        failure.detail,
        format_rerun_command(vtable, args, options, seed)
    )?;

    // A user's state machine may be nondeterministic. A second run of the seed can show that.
    if vtable.is_custom_machine() {
        let second_run = fuzz::run::<M>(seed, options);
        if second_run.failure != run.failure {
            writeln!(out, "  {NONDETERMINISM_HINT}")?;
        }
    }

    let files = FuzzFailureFiles::new(vtable, args, options, seed)?;

    let started_at = Instant::now();
    let keep_shrinking = || started_at.elapsed() < shrink_time && !aborted.load(Ordering::Relaxed);
    let shrunk = if shrink_time.is_zero() {
        None
    } else {
        shrink::<M>(run, options, &keep_shrinking)
    };

    // An abort kills the user's programs, which fails every run. Discard what was shrunk that way.
    if let Some(shrunk) = shrunk
        && !aborted.load(Ordering::Relaxed)
    {
        print_wrong_steps(&shrunk.wrong_steps, &shrunk.failure.detail, out)?;
        let shrink_seconds = started_at.elapsed().as_secs_f64();
        files.write_shrunk_run::<M>(&shrunk, shrink_seconds, out)?;
        return Ok(shrunk.commands());
    }

    print_wrong_steps(&run.wrong_steps, &failure.detail, out)?;
    files.write_full_run::<M>(run, failure, out)?;
    Ok(run.plan.commands.clone())
}

/// Maximum number of wrong steps that explain a failure.
pub(in crate::cli) const EXPLAINED_STEPS_MAX: usize = 3;

/// Explains a failure with the first steps that break a rule of Figure 2. Leaves out a step that
/// is the failure itself.
///
/// Yields e.g. `Wrong at 0.036 s: S3 stays in term 0, but S1's RequestVote has term 1 (§5.1)`.
pub(in crate::cli) fn describe_wrong_steps(
    steps: &[WrongStep],
    failure_detail: &str,
) -> impl Iterator<Item = String> {
    steps
        .iter()
        .take(EXPLAINED_STEPS_MAX)
        .filter(move |step| !failure_detail.starts_with(&step.to_string()))
        .map(|step| format!("Wrong at {} s: {step}", step.at))
}

fn print_wrong_steps(steps: &[WrongStep], failure_detail: &str, out: &mut impl Write) -> io::Result<()> {
    for sentence in describe_wrong_steps(steps, failure_detail) {
        writeln!(out, "  {sentence}")?;
    }
    Ok(())
}

/// Writes the files that reproduce the failure of one seed.
struct FuzzFailureFiles {
    machine_vtable: &'static MachineVtable,
    /// The script with the commands of the run.
    script_path: PathBuf,
    /// The save at the failure, or shortly before it.
    failure_save_path: PathBuf,
    /// The save of the initial cluster.
    start_save_path: PathBuf,
    rules: RuleSet,
    /// The options that name the user's programs, if there are any.
    program_options: Option<String>,
}

/// The command lines that repeat a run.
struct ReproductionCommands {
    headless: String,
    screen: String,
}

impl FuzzFailureFiles {
    fn new(
        vtable: &'static MachineVtable,
        args: &FuzzArgs,
        options: &Options,
        seed: u64,
    ) -> io::Result<Self> {
        let files = [
            (OutputKind::FailureScript, ".commands.ron"),
            (OutputKind::Save, ".ron"),
            (OutputKind::Save, ".start.ron"),
        ];
        let [script_path, failure_save_path, start_save_path] =
            choose_failure_paths(&args.out, &format!("seed-{seed}"), files)?;
        Ok(Self {
            machine_vtable: vtable,
            script_path,
            failure_save_path,
            start_save_path,
            rules: options.rules,
            program_options: options.programs.as_ref().map(|programs| programs.options()),
        })
    }

    /// Writes the script of a run that was not shrunk, and prints how to replay it.
    fn write_full_run<M: Workload>(
        &self,
        run: &Run,
        failure: &Failure,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        let ReproductionCommands { headless, screen } = self.prepare_reproduction_commands::<M>(&run.plan)?;
        let duration = format_run_duration(VirtualTime::default(), run.end.at);
        let command_line = format!("{headless} --for {duration}");
        write_script(
            &self.script_path,
            &command_line,
            failure,
            &run.plan.commands,
            run.end,
        )?;
        writeln!(out, "  step by step: {command_line}")?;

        if self.machine_vtable.is_custom_machine() {
            return self.write_save_at_failure(&run.plan, run.end, failure, out);
        }
        writeln!(out, "  on the screen: {screen}")?;
        Ok(())
    }

    /// Returns the command lines that replay the script. If `--nodes` and `--seed` can't describe
    /// the initial cluster, first writes a save of it for these command lines to load.
    fn prepare_reproduction_commands<M: Workload>(
        &self,
        plan: &Plan,
    ) -> Result<ReproductionCommands, CliError> {
        let program_options = self.program_options.as_deref().unwrap_or_default();
        let script_options = format!(
            "--commands {}{program_options}",
            quote_for_shell(&self.script_path)
        );

        let Some(mut world) = plan.unusual_start::<M>(self.rules) else {
            let options = format!("--nodes {} --seed {} {script_options}", plan.nodes, plan.seed);
            return Ok(ReproductionCommands {
                headless: format!("{} run {options}", self.machine_vtable.program),
                screen: format!("raft-play {options}"),
            });
        };

        let save = Save {
            title: Some(format!("Seed {}: the start", plan.seed)),
            notes: Vec::new(),
            image: world.image()?,
            then: Vec::new(),
            solution: None,
        };
        write_output(
            OutputKind::Save,
            &self.start_save_path,
            &save::text_of(&save, BYTES_MAX)?,
        )?;

        let start_save = quote_for_shell(&self.start_save_path);
        Ok(ReproductionCommands {
            headless: format!("raft-play run {start_save} {script_options}"),
            screen: format!("raft-play --load {start_save} {script_options}"),
        })
    }

    /// Writes the script of a shrunk run and, if possible, a save. Prints how to replay them.
    fn write_shrunk_run<M: Workload>(
        &self,
        shrunk: &Small,
        shrink_seconds: f64,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        let Small {
            plan, end, failure, ..
        } = shrunk;

        let ReproductionCommands { headless, screen } = self.prepare_reproduction_commands::<M>(plan)?;
        let duration = format_run_duration(VirtualTime::default(), end.at);
        let expect_option = format_expect_option(failure);
        let command_line = format!("{headless} --for {duration}{expect_option}");
        write_script(
            &self.script_path,
            &command_line,
            failure,
            &shrunk.commands(),
            *end,
        )?;
        writeln!(
            out,
            "  small, after {shrink_seconds:.1} s: {}, {}, at {} s: {}\n  step by step: {command_line}",
            format_count(plan.nodes, "server", "servers"),
            format_count(plan.commands.len(), "command", "commands"),
            end.at,
            failure.detail
        )?;

        // A save can't contain programs, so the screen has to replay the script.
        if self.program_options.is_some() {
            writeln!(out, "  on the screen: {screen}")?;
            return Ok(());
        }

        if self.machine_vtable.is_custom_machine() {
            let plan = Plan {
                commands: shrunk.commands(),
                ..plan.clone()
            };
            return self.write_save_at_failure(&plan, *end, failure, out);
        }

        if let Some(last_good_state) = brink::<M>(shrunk) {
            self.write_save_before_failure(shrunk, last_good_state, out)?;
        }
        Ok(())
    }

    /// Plays a plan up to `end` or the first violation. Returns the world and the executed
    /// commands.
    fn replay_plan(&self, plan: &Plan, end: Moment) -> Result<(Simulation, Vec<TimedCommand>), CliError> {
        let source = WorldSource::fresh(plan.nodes, plan.seed);
        let mut world =
            start::start_cluster(self.machine_vtable, source, None, HostKind::Inline, None)?.world;
        let mut player = CommandPlayer::until_moment(end.at, end.after)
            .with_commands(plan.commands.iter().cloned())
            .stopping_at_violations(true);

        let mut executed_commands = Vec::new();
        let mut record_and_continue = |_: &mut _, step: PlayerStep<'_>| {
            if let PlayerStep::Command(command) = step {
                executed_commands.push(command.clone());
            }
            true
        };

        // Shrinking can leave commands that the cluster refuses. Continue after each of them.
        loop {
            let stop_reason = player.play_while(&mut world, &mut record_and_continue);
            if !matches!(stop_reason, PlayerStopReason::Refused(..)) {
                return Ok((world, executed_commands));
            }
        }
    }

    /// Saves the moment of the failure, and prints how to open it. A bug in a user's state machine
    /// often does not repeat, so a save from before the failure might never show it.
    fn write_save_at_failure(
        &self,
        plan: &Plan,
        end: Moment,
        failure: &Failure,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        // A violation that depends on chance can take several replays to recur.
        let expects_violation = matches!(failure.broken, Broken::Property(_));
        let (mut world, mut commands) = self.replay_plan(plan, end)?;
        let started_at = Instant::now();
        while world.violation().is_none() && expects_violation && started_at.elapsed() < REPLAY_TIME_LIMIT {
            (world, commands) = self.replay_plan(plan, end)?;
        }

        let mut past = Past::new(Some(Begun::Fresh {
            nodes: plan.nodes,
            seed: plan.seed,
        }));
        past.extend(commands, world.now(), world.carried_out());

        // If the save shows no violation, a note has to say what went wrong.
        let mut notes = Vec::new();
        if world.violation().is_none() {
            notes.push(format!("The fuzzer has found this here: {}", failure.detail).into());
        }
        let scene = SceneTexts {
            title: Some(format!("Seed {}: the failure", plan.seed)),
            notes,
            labels: None,
        };

        let save_limit_mib = BYTES_MAX >> 20;
        let save_store = start::open_save_folders(self.machine_vtable, save_limit_mib);
        start::save_cluster(
            &mut world,
            scene,
            (Vec::new(), Some(past), JoinedCommandPositions::new()),
            (&self.failure_save_path, &save_store),
        )?;

        writeln!(
            out,
            "  on the screen: {} --load {}",
            self.machine_vtable.program,
            quote_for_shell(&self.failure_save_path)
        )?;
        Ok(())
    }

    /// Saves the last good state with notes about the coming failure, and prints how to open it.
    fn write_save_before_failure(
        &self,
        shrunk: &Small,
        last_good_state: LastGoodState,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        let LastGoodState {
            image,
            then: pending_commands,
        } = last_good_state;
        let failure = &shrunk.failure;

        let save_argument = quote_for_shell(&self.failure_save_path);
        let duration = format_run_duration(image.now, shrunk.end.at);
        let expect_option = format_expect_option(failure);
        let command_line = format!("raft-play run {save_argument} --for {duration}{expect_option}");

        let mut notes = vec![
            format!("{}: {}.", failure.broken, failure.detail),
            format!(
                "It happens at {} s. Without a screen: {command_line}",
                shrunk.end.at
            ),
        ];
        if let Some(note) = describe_pending_commands(&pending_commands) {
            notes.push(note);
        }

        let save = Save {
            title: Some(format!("Seed {}: shortly before the failure", shrunk.plan.seed)),
            notes: notes.into_iter().map(Into::into).collect(),
            image,
            then: pending_commands,
            solution: None,
        };
        write_output(
            OutputKind::Save,
            &self.failure_save_path,
            &save::text_of(&save, BYTES_MAX)?,
        )?;

        writeln!(
            out,
            "  shortly before: {command_line}\n  on the screen: raft-play --load {save_argument}"
        )?;
        Ok(())
    }
}

/// Returns a note that lists the commands after a save, or `None` if there are none. It has the
/// form `Commands that still follow: at TIME, do: COMMAND; at TIME, do: COMMAND.`
fn describe_pending_commands(commands: &[TimedCommand]) -> Option<String> {
    let script = Script {
        commands: commands.to_vec(),
        ..Script::default()
    };
    let script_text = script.text("");

    // The script has a line `(at: TIME, do: COMMAND),` for each command. Keep what follows `at:`.
    let entries: Vec<&str> = script_text
        .lines()
        .filter_map(|line| line.trim().strip_prefix("(at: "))
        .map(|entry| entry.trim_end_matches("),"))
        .collect();
    if entries.is_empty() {
        return None;
    }
    Some(format!(
        "Commands that still follow: at {}.",
        entries.join("; at ")
    ))
}

/// Writes a script that plays `commands` up to `end`. It starts with `command_line` as a comment.
fn write_script(
    path: &Path,
    command_line: &str,
    failure: &Failure,
    commands: &[TimedCommand],
    end: Moment,
) -> Result<(), CliError> {
    let script = Script {
        // The detail can contain commands, and these can contain any character.
        answer: plain(&format!("{}: {}", failure.broken, failure.detail)),
        until: Some(end.at),
        after: Some(end.after),
        commands: commands.to_vec(),
        ..Script::default()
    };

    let text = script
        .text_up_to(command_line, SCRIPT_BYTES_MAX)
        .map_err(|error| SaveError::Unsavable(error.to_string()))?;
    write_output(OutputKind::FailureScript, path, &text)?;
    Ok(())
}

/// Returns the option for `raft-play run` that expects this failure, with a leading space, e.g.
/// `--expect violation:LeaderCompleteness`. It is empty unless a safety property was violated.
fn format_expect_option(failure: &Failure) -> String {
    match failure.broken {
        Broken::Property(property) => format!(" --expect violation:{}", property.name()),
        Broken::Clients
        | Broken::WrongStep(_)
        | Broken::Liveness(_)
        | Broken::NodeFailed
        | Broken::Panicked
        | Broken::Determinism(_) => String::new(),
    }
}

/// Returns the value of `--for` that runs from `start` to just past `end`, e.g. `1500001us`.
fn format_run_duration(start: VirtualTime, end: VirtualTime) -> String {
    format!("{}us", end.since(start).as_micros() + 1)
}
