//! Files for a failed run: a script with as few commands as possible, and a save from shortly
//! before the failure.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use raft_consensus::RuleSet;
use raft_consensus::types::VirtualTime;
use raft_play_files::__private::JoinedCommandPositions;
use raft_play_files::__private::player::{CommandPlayer, PlayerStep, PlayerStopReason};
use raft_play_files::save;
use raft_play_files::save::script::{SCRIPT_BYTES_MAX, Script};
use raft_play_files::save::share::Begun;
use raft_play_files::save::{Overwrite, Past, Save, SaveError};
use raft_server::machine::plain;
use raft_simulator::__private::{MachineVtable, brink_under, unusual_start};
use raft_simulator::fuzz;
use raft_simulator::fuzz::{
    Broken, Failure, LastGoodState, Moment, Options, Plan, Run, Small, Workload, shrink,
};
use raft_simulator::playground::{HostKind, TimedCommand, World, WrongStep};

use super::super::FuzzArgs;
use super::super::start::{self, SceneTexts, WorldSource};
use super::command_line;
use crate::error::CliError;
use crate::words::shell_word;

const IRREGULAR: &str = "The same seed gave another result the second time. So the state machine uses a clock, \
    randomness, a global variable or the order of a `HashMap`";

/// The time for repeating a failure that does not occur in every run.
const REPEATING: Duration = Duration::from_secs(1);

/// Prints a failure, shrinks it, and writes its files. Stops shrinking when `abandoned` is set.
/// Returns the commands that lead to it.
pub(super) fn write_down<M: Workload>(
    vtable: &'static MachineVtable,
    args: &FuzzArgs,
    options: &Options,
    run: &Run,
    patience: Duration,
    abandoned: &AtomicBool,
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
        command_line(vtable, args, options, seed)
    )?;
    if vtable.is_custom_machine() && fuzz::run::<M>(seed, options).failure != run.failure {
        writeln!(out, "  {IRREGULAR}")?;
    }

    fs::create_dir_all(&args.out)?;
    let files = FuzzFailureFiles::of(vtable, args, options, seed);
    let begun = Instant::now();
    let go_on = || begun.elapsed() < patience && !abandoned.load(Ordering::Relaxed);
    let small = (!patience.is_zero())
        .then(|| shrink::<M>(run, options, &go_on))
        .flatten();
    // An interrupted program fails, too, but that is no finding.
    let small = small.filter(|_| !abandoned.load(Ordering::Relaxed));
    if let Some(small) = small {
        write_wrong_steps(&small.wrong_steps, &small.failure.detail, out)?;
        let seconds = begun.elapsed().as_secs_f64();
        files.write_small::<M>(&small, seconds, out)?;
        Ok(small.commands())
    } else {
        write_wrong_steps(&run.wrong_steps, &failure.detail, out)?;
        files.write_whole::<M>(run, failure, out)?;
        Ok(run.plan.commands.clone())
    }
}

/// Maximum number of wrong steps that explain a failure.
pub(in crate::cli) const EXPLAINED_MAX: usize = 3;

/// Returns the first steps that break a rule of Figure 2, as sentences. They explain a failure. Leaves
/// out the step that is the failure itself.
pub(in crate::cli) fn explanation(steps: &[WrongStep], failure: &str) -> impl Iterator<Item = String> {
    let steps = steps.iter().take(EXPLAINED_MAX);
    let others = steps.filter(move |step| !failure.starts_with(&step.to_string()));
    others.map(|step| format!("Wrong at {} s: {step}", step.at))
}

fn write_wrong_steps(steps: &[WrongStep], failure: &str, out: &mut impl Write) -> io::Result<()> {
    explanation(steps, failure).try_for_each(|sentence| writeln!(out, "  {sentence}"))
}

/// The paths of the files for a failure.
struct FuzzFailureFiles {
    machine_vtable: &'static MachineVtable,
    commands: PathBuf,
    save: PathBuf,
    start: PathBuf,
    rules: RuleSet,
    /// The options that name the user's programs, if there are any.
    programs: Option<String>,
}

/// The command lines that repeat a run.
struct ReproductionCommands {
    headless: String,
    screen: String,
}

impl FuzzFailureFiles {
    fn of(vtable: &'static MachineVtable, args: &FuzzArgs, options: &Options, seed: u64) -> Self {
        let file = |ending: &str| args.out.join(format!("seed-{seed}{ending}.ron"));
        Self {
            machine_vtable: vtable,
            commands: file(".commands"),
            save: file(""),
            start: file(".start"),
            rules: options.rules,
            programs: options.programs.as_ref().map(|programs| programs.options()),
        }
    }

    /// Writes a script of the whole run. Used if the run could not be shrunk.
    fn write_whole<M: Workload>(
        &self,
        run: &Run,
        failure: &Failure,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        let ReproductionCommands { headless, screen } = self.write_start::<M>(&run.plan)?;
        let line = format!("{headless} --for {}", length(VirtualTime::default(), run.end.at));
        write_script(&self.commands, &line, failure, (&run.plan.commands, run.end))?;
        writeln!(out, "  step by step: {line}")?;
        if self.machine_vtable.is_custom_machine() {
            return self.write_end::<M>(&run.plan, run.end, failure, out);
        }
        writeln!(out, "  on the screen: {screen}")?;
        Ok(())
    }

    /// Saves the start of a run, unless options can describe it.
    fn write_start<M: Workload>(&self, plan: &Plan) -> Result<ReproductionCommands, CliError> {
        let programs = self.programs.as_deref().unwrap_or_default();
        let rest = format!("--commands {}{programs}", shell_word(&self.commands));
        let Some(mut world) = unusual_start::<M>(plan, self.rules) else {
            let options = format!("--nodes {} --seed {} {rest}", plan.nodes, plan.seed);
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
        save::write(&self.start, &save, Overwrite::Replace)?;

        let start = shell_word(&self.start);
        Ok(ReproductionCommands {
            headless: format!("raft-play run {start} {rest}"),
            screen: format!("raft-play --load {start} {rest}"),
        })
    }

    fn write_small<M: Workload>(
        &self,
        small: &Small,
        seconds: f64,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        let Small {
            plan, end, failure, ..
        } = small;
        let expect = expectation(failure);
        let ReproductionCommands { headless, screen } = self.write_start::<M>(plan)?;
        let line = format!(
            "{headless} --for {}{expect}",
            length(VirtualTime::default(), end.at),
        );
        write_script(&self.commands, &line, failure, (&small.commands(), *end))?;
        writeln!(
            out,
            "  small, after {seconds:.1} s: {} nodes, {} commands, at {} s: {}\n  step by step: {line}",
            plan.nodes,
            plan.commands.len(),
            end.at,
            failure.detail
        )?;
        if self.programs.is_some() {
            // A save can't contain programs.
            writeln!(out, "  on the screen: {screen}")?;
            return Ok(());
        }
        if self.machine_vtable.is_custom_machine() {
            let plan = Plan {
                commands: small.commands(),
                ..plan.clone()
            };
            return self.write_end::<M>(&plan, *end, failure, out);
        }
        match brink_under::<M>(small, self.rules) {
            Some(brink) => self.write_brink(small, brink, out),
            None => Ok(()),
        }
    }

    /// Plays a plan up to its end or a violation. Returns the world, and the commands that it has taken.
    fn play<M: Workload>(&self, plan: &Plan, end: Moment) -> Result<(World<M>, Vec<TimedCommand>), CliError> {
        let source = WorldSource::fresh(plan.nodes, plan.seed);
        let mut world = start::begin::<M>(self.machine_vtable, source, None, HostKind::Inline, None)?.world;

        let mut given = Vec::new();
        let player = CommandPlayer::to(end.at, end.after).after(plan.commands.iter().cloned());
        let mut player = player.stopping_at_violations(true);
        let mut note = |_: &mut _, step: PlayerStep<'_>| {
            if let PlayerStep::Command(timed) = step {
                given.push(timed.clone());
            }
            true
        };
        // A shortened plan can have commands that are no longer possible.
        while let PlayerStopReason::Refused(..) = player.play_while(&mut world, &mut note) {}
        Ok((world, given))
    }

    /// Saves the moment of the failure. A mistake of a state machine often does not repeat, so a save from
    /// before it might never show it.
    fn write_end<M: Workload>(
        &self,
        plan: &Plan,
        end: Moment,
        failure: &Failure,
        out: &mut impl Write,
    ) -> Result<(), CliError> {
        // A mistake that depends on chance can need several runs.
        let (mut world, mut given) = self.play::<M>(plan, end)?;
        let begun = Instant::now();
        while world.violation().is_none()
            && matches!(failure.broken, Broken::Property(_))
            && begun.elapsed() < REPEATING
        {
            (world, given) = self.play::<M>(plan, end)?;
        }

        let (nodes, seed) = (plan.nodes, plan.seed);
        let mut past = Past::new(Some(Begun::Fresh { nodes, seed }));
        past.extend(given, world.now(), world.carried_out());
        let mut texts = Vec::new();
        if world.violation().is_none() {
            texts.push(format!("The fuzzer has found this here: {}", failure.detail));
        }
        let scene = SceneTexts {
            title: Some(format!("Seed {seed}: the failure")),
            notes: texts.into_iter().map(Into::into).collect(),
            labels: None,
        };
        let store = start::shelf(self.machine_vtable, save::BYTES_MAX >> 20);
        start::save(
            &mut world,
            scene,
            (Vec::new(), Some(past), JoinedCommandPositions::new()),
            (&self.save, &store),
        )?;

        writeln!(
            out,
            "  on the screen: {} --load {}",
            self.machine_vtable.program,
            shell_word(&self.save)
        )?;
        Ok(())
    }

    fn write_brink(&self, small: &Small, brink: LastGoodState, out: &mut impl Write) -> Result<(), CliError> {
        let LastGoodState { image, then } = brink;
        let failure = &small.failure;
        let mut line = format!(
            "raft-play run {} --for {}",
            shell_word(&self.save),
            length(image.now, small.end.at)
        );
        line += &expectation(failure);
        let mut notes = vec![
            format!("{}: {}.", failure.broken, failure.detail),
            format!("It happens at {} s. Without a screen: {line}", small.end.at),
        ];
        notes.extend(to_come(&then));
        let title = Some(format!("Seed {}: shortly before the failure", small.plan.seed));
        let save = Save {
            title,
            notes: notes.into_iter().map(Into::into).collect(),
            image,
            then,
            solution: None,
        };
        save::write(&self.save, &save, Overwrite::Replace)?;
        writeln!(
            out,
            "  shortly before: {line}\n  on the screen: raft-play --load {}",
            shell_word(&self.save)
        )?;
        Ok(())
    }
}

/// Lists the commands that follow after the save, for its notes. Returns `None` if there are none.
fn to_come(then: &[TimedCommand]) -> Option<String> {
    let script = Script {
        commands: then.to_vec(),
        ..Script::default()
    };
    let lines = script.text("");
    let lines = lines.lines().filter_map(|line| line.trim().strip_prefix("(at: "));
    let lines: Vec<&str> = lines.map(|line| line.trim_end_matches("),")).collect();
    (!lines.is_empty()).then(|| format!("Commands that still follow: at {}.", lines.join("; at ")))
}

fn write_script(
    path: &Path,
    line: &str,
    failure: &Failure,
    (commands, end): (&[TimedCommand], Moment),
) -> Result<(), CliError> {
    let script = Script {
        // The detail can contain commands, and these can contain any character.
        answer: plain(&format!("{}: {}", failure.broken, failure.detail)),
        until: Some(end.at),
        after: Some(end.after),
        commands: commands.to_vec(),
        ..Script::default()
    };
    let text = script.text_up_to(line, SCRIPT_BYTES_MAX);
    let text = text.map_err(|error| SaveError::Unsavable(error.to_string()))?;
    save::write_text(path, &text, Overwrite::Replace)?;
    Ok(())
}

/// Returns the option for `raft-play run` that expects this failure.
fn expectation(failure: &Failure) -> String {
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

/// Returns a duration that ends just after `to`, as an option for `raft-play run`.
fn length(from: VirtualTime, to: VirtualTime) -> String {
    format!("{}us", to.since(from).as_micros() + 1)
}
