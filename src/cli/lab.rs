//! `raft-play lab`: tests a program of the user, stage by stage.

mod random;
mod stages;
mod starters;

use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::json;

use self::stages::{STAGES, Situation, Stage};
pub use self::starters::Language;
use super::error::CliError;
use super::fuzz::failure::explanation;
use super::start::Lab;
use super::{Format, LabArgs};
use crate::check::Property;
use crate::lesson::{Condition, Watch};
use crate::playground::{
    HostKind, ProgramSource, Settings, StepRule, TimedCommand, World, WorldOptions, WrongStep,
};
use crate::programs::{NamedProgram, Programs, TimeTravel, interrupt_on_signals};
use crate::save::script::{SCRIPT_BYTES_MAX, Script};
use crate::save::{self, Overwrite, SaveError};
use crate::system::shell::{SHELL, with_python};
use crate::types::{NodeId, VirtualTime};

pub(super) const EXAMPLES: &str = "\
Examples:
  raft-play lab                                 list the stages
  raft-play lab --starter python                write the file to begin with
  raft-play lab 1 -- python3 raft.py            test the first one
  raft-play lab 1 --seed 7204 --format json -- python3 raft.py      for graders

docs/PROTOCOL.md describes how a program runs as a server.

Exit codes: 0 the program passes; 1 it does not; 2 a wrong command line, or it can't be started.";

/// Each situation is repeated with this number of seeds. They change the timing.
const SEEDS: u64 = 10;

/// Maximum first seed.
pub(super) const SEED_MAX: u64 = u64::MAX - 1_000;

/// A test that the program failed.
struct Failure {
    /// What a correct program does.
    expected: String,
    /// The mistake, in a sentence.
    sentence: String,
    /// The first steps that broke a rule of Figure 2.
    wrong_steps: Vec<String>,
    /// The rule that decides here.
    rule: String,
    seed: u64,
    /// The file with the commands.
    commands: PathBuf,
}

/// A run in which the program made a mistake.
struct Mistake {
    /// What is wrong, in a sentence.
    sentence: String,
    /// The steps that broke a rule of Figure 2. They led to the mistake.
    wrong_steps: Vec<WrongStep>,
    /// The rule that the program broke, if a check found the mistake.
    rule: Option<String>,
    nodes: u64,
    seed: u64,
    /// The commands, up to the mistake.
    script: Script,
}

/// Lists the stages, or tests a program in one of them. Stops at the first mistake.
pub(super) fn lab(args: &LabArgs, out: &mut impl Write) -> Result<ExitCode, CliError> {
    if let Some(language) = args.starter {
        starters::write(language, out)?;
        return Ok(ExitCode::SUCCESS);
    }
    let Some(number) = args.stage else {
        list(out)?;
        return Ok(ExitCode::SUCCESS);
    };
    let stage = number.checked_sub(1).and_then(|place| STAGES.get(place));
    let stage = stage.ok_or_else(|| CliError::Usage(format!("the stages are 1 to {}", STAGES.len())))?;
    if args.program.is_empty() {
        let sentence = format!("name your program: raft-play lab {number} -- python3 raft.py");
        return Err(CliError::Usage(with_python(&sentence)));
    }
    if args.format == Format::Text {
        return test(args, number, stage, out).map(|failure| exit_code(failure.as_ref()));
    }
    let failure = test(args, number, stage, &mut io::sink())?;
    let report = json!({
        "stage": number,
        "passed": failure.is_none(),
        "failed": failure.as_ref().map(|failure| &failure.expected),
        "mistake": failure.as_ref().map(|failure| &failure.sentence),
        "wrong_steps": failure.as_ref().map(|failure| &failure.wrong_steps),
        "rule": failure.as_ref().map(|failure| &failure.rule),
        "seed": failure.as_ref().map(|failure| failure.seed),
        "commands": failure.as_ref().map(|failure| &failure.commands),
    });
    writeln!(out, "{report}")?;
    Ok(exit_code(failure.as_ref()))
}

fn exit_code(failure: Option<&Failure>) -> ExitCode {
    if failure.is_some() {
        ExitCode::FAILURE
    } else {
        ExitCode::SUCCESS
    }
}

/// Tests a program in one stage, up to its first mistake.
fn test(
    args: &LabArgs,
    number: usize,
    stage: &Stage,
    out: &mut impl Write,
) -> Result<Option<Failure>, CliError> {
    writeln!(out, "Stage {number}: {}\n{}\n", stage.title, stage.task)?;
    writeln!(out, "Testing with {SEEDS} seeds. This can take a minute.")?;
    out.flush()?;
    let interrupted = Arc::new(AtomicBool::new(false));
    interrupt_on_signals(&interrupted)?;
    let programs_for = |server: Option<u64>| {
        let named = NamedProgram {
            server: server.map(NodeId::new),
            words: args.program.clone(),
        };
        Programs::new(vec![named], TimeTravel::Impossible, Arc::clone(&interrupted))
    };
    for situation in stage.situations {
        let programs = programs_for(situation.server);
        let mut seeds = args.seed..args.seed + SEEDS;
        let mut wrong_steps = Vec::new();
        let mistake = seeds.find_map(|seed| situation.mistake(&programs, seed, &mut wrong_steps).transpose());
        if interrupted.load(Ordering::Relaxed) {
            return Err(CliError::Interrupted);
        }
        if let Some(mistake) = mistake.transpose()? {
            let test = (situation.expected.to_owned(), situation.rule);
            return failed(args, number, test, mistake, &programs, out).map(Some);
        }
        writeln!(out, "pass  {}", situation.expected)?;
        let wrong_step = wrong_steps.iter().find(|step| is_needed(number, step.rule));
        if let Some(step) = wrong_step {
            writeln!(out, "      but a later stage can fail: {step}")?;
        }
    }
    if stage.random_runs > 0 {
        writeln!(
            out,
            "Testing with {} random runs. This can take some minutes.",
            stage.random_runs
        )?;
        out.flush()?;
        let programs = programs_for(None);
        let expected = format!(
            "No rule is broken in {} runs with random faults",
            stage.random_runs
        );
        let mistake = random::mistake(&programs, args.seed, stage.random_runs, &interrupted);
        if interrupted.load(Ordering::Relaxed) {
            return Err(CliError::Interrupted);
        }
        if let Some(mistake) = mistake {
            return failed(args, number, (expected, random::RULE), mistake, &programs, out).map(Some);
        }
        writeln!(out, "pass  {expected}")?;
    }
    let program = SHELL.join(&args.program);
    if number < STAGES.len() {
        writeln!(out, "\nThe next stage: raft-play lab {} -- {program}", number + 1)?;
    } else {
        let program = SHELL.quote(&program);
        writeln!(
            out,
            "\nNow test everything, with random faults: raft-play fuzz --nodes 5 --program {program}"
        )?;
    }
    Ok(None)
}

/// Explains a mistake: what a correct program does, what happened, which steps led to it, and which
/// rule says so. Writes the file that shows it.
fn failed(
    args: &LabArgs,
    stage: usize,
    (expected, rule): (String, &str),
    mut mistake: Mistake,
    programs: &Programs,
    out: &mut impl Write,
) -> Result<Failure, CliError> {
    programs.check_starts().map_err(CliError::Usage)?;
    let rule = mistake.rule.clone().unwrap_or_else(|| rule.to_owned());
    writeln!(out, "FAIL  {expected}\n      {}", mistake.sentence)?;
    let needed = |step: &WrongStep| is_needed(stage, step.rule);
    mistake.wrong_steps.retain(needed);
    let wrong_steps: Vec<String> = explanation(&mistake.wrong_steps, &mistake.sentence).collect();
    for sentence in wrong_steps.iter().chain([&rule]) {
        writeln!(out, "      {sentence}")?;
    }
    let commands = written(args, stage, &mistake)?;
    writeln!(
        out,
        "      To see it: raft-play --nodes {} --seed {} --commands {}{}",
        mistake.nodes,
        mistake.seed,
        commands.display(),
        programs.options()
    )?;
    Ok(Failure {
        expected,
        sentence: mistake.sentence,
        wrong_steps,
        rule,
        seed: mistake.seed,
        commands,
    })
}

fn list(out: &mut impl Write) -> io::Result<()> {
    for (number, stage) in (1..).zip(STAGES) {
        writeln!(out, "{number}  {}\n   {}", stage.title, stage.task)?;
    }
    writeln!(
        out,
        "\nTo begin: raft-play lab --starter python\nTo test your program: raft-play lab 1 -- {}",
        with_python("python3 raft.py")
    )
}

impl Situation {
    /// Runs the situation. Returns the first mistake of the program, if it makes one. Adds all steps
    /// that break a rule to `wrong_steps`.
    fn mistake(
        &self,
        programs: &Programs,
        seed: u64,
        wrong_steps: &mut Vec<WrongStep>,
    ) -> Result<Option<Mistake>, CliError> {
        let script = Script::parse(&format!("(commands: [{}])", self.commands));
        let mut commands = script.expect("the situations are valid scripts").commands;
        let mut attempt = self.attempt(programs, seed, &commands)?;
        wrong_steps.extend_from_slice(attempt.world.wrong_steps());
        // A program that does not answer would use up its time limit in each attempt.
        let shortened = attempt
            .violated()
            .filter(|property| *property != Property::ProgramAnswers);
        if let Some(property) = shortened {
            // Some commands are only necessary for other programs.
            commands.truncate(attempt.executed);
            let mut place = commands.len();
            while place > 0 {
                place -= 1;
                let mut fewer = commands.clone();
                fewer.remove(place);
                let other = self.attempt(programs, seed, &fewer)?;
                if other.violated() == Some(property) {
                    fewer.truncate(other.executed);
                    place = place.min(fewer.len());
                    (attempt, commands) = (other, fewer);
                }
            }
        }
        let Attempt {
            world,
            executed,
            wrong,
        } = attempt;
        commands.truncate(executed);
        Ok(wrong.map(|sentence| Mistake {
            sentence: format!("{sentence} (at {} s, seed {seed})", world.now()),
            wrong_steps: world.wrong_steps().to_vec(),
            rule: world.violation().map(|violation| rule_of(violation.property)),
            nodes: self.nodes,
            seed,
            script: Script {
                until: Some(world.now()),
                after: Some(world.carried_out()),
                commands,
                ..Script::default()
            },
        }))
    }

    /// Starts a cluster with the programs, and executes the commands up to the first mistake.
    fn attempt(
        &self,
        programs: &Programs,
        seed: u64,
        commands: &[TimedCommand],
    ) -> Result<Attempt, CliError> {
        let options = WorldOptions {
            nodes: self.nodes,
            seed,
            settings: Settings::default(),
            host: HostKind::Inline,
            data_dir: None,
        };
        let started = programs.start(self.nodes).map_err(CliError::Usage)?;
        let mut world = World::with_programs(options, started)?;
        let mut executed = 0;
        let wrong = self.play(&mut world, commands, &mut executed);
        Ok(Attempt {
            world,
            executed,
            wrong,
        })
    }

    /// Executes the commands up to the first mistake, and counts them in `executed`. Checks the
    /// facts. Returns what is wrong.
    fn play(&self, world: &mut Lab, commands: &[TimedCommand], executed: &mut usize) -> Option<String> {
        for &(millis, fact) in self.facts {
            let at = VirtualTime::from_nanos(millis * 1_000_000);
            while let Some(timed) = commands.get(*executed).filter(|timed| timed.at < at) {
                world.run_into(timed.at, timed.after);
                if world.violation().is_some() {
                    break;
                }
                if let Err(error) = world.command(timed.command.clone()) {
                    // For example, there is no leader.
                    return Some(format!("A step of this test is impossible: {error}"));
                }
                *executed += 1;
            }
            world.run_until(at);
            if let Some(violation) = world.violation() {
                return Some(violation.detail.clone());
            }
            let condition: Condition = fact.parse().expect("the situations have valid conditions");
            if !Watch::new(condition).is_met(&world.snapshot(), &[]) {
                return Some(format!("This should be true now, but is not: {fact}"));
            }
        }
        None
    }
}

/// A cluster after the commands of a situation.
struct Attempt {
    world: Lab,
    /// Number of commands up to the first mistake.
    executed: usize,
    /// The first mistake, in a sentence.
    wrong: Option<String>,
}

impl Attempt {
    fn violated(&self) -> Option<Property> {
        self.world.violation().map(|violation| violation.property)
    }
}

/// True if a program must keep a rule to pass a stage.
fn is_needed(stage: usize, rule: StepRule) -> bool {
    match rule {
        StepRule::RunElectionTimer => stage >= 2,
        StepRule::RunHeartbeatTimer => stage >= 3,
        _ => true,
    }
}

/// Returns the rule behind a property, in a sentence.
fn rule_of(property: Property) -> String {
    format!("{}: {}.", property.section(), property.sentence())
}

/// Writes the script of a mistake, and returns its path.
fn written(args: &LabArgs, stage: usize, mistake: &Mistake) -> Result<PathBuf, CliError> {
    fs::create_dir_all(&args.out)?;
    let path = args.out.join(format!("stage-{stage}.ron"));
    let text = mistake.script.text_up_to(&mistake.sentence, SCRIPT_BYTES_MAX);
    let text = text.map_err(|error| SaveError::Unsavable(error.to_string()))?;
    save::write_text(&path, &text, Overwrite::Replace)?;
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::{lacks_python, python};

    /// A correct program, and a change that is still correct.
    type Style = (&'static str, &'static str, &'static str);

    const STYLES: &[Style] = &[
        ("eager.py", "", ""),
        ("plain.py", "", ""),
        // A leader sends one entry with each heartbeat, and nothing in between.
        (
            "plain.py",
            "if me[\"nextIndex\"][other] <= len(me[\"log\"]):",
            "if False:",
        ),
        // A leader first sends heartbeats until a follower accepts one.
        (
            "plain.py",
            "me[\"log\"][previous : previous + 1]",
            "me[\"log\"][previous : previous + 1] if me[\"matchIndex\"][other] == previous else []",
        ),
        // While it has a leader, a server refuses its vote, and keeps its term (§6).
        (
            "eager.py",
            "and has_leader:\n                return",
            "and has_leader:\n                result = {\"type\": \"RequestVoteResponse\", \"term\": self.term, \"voteGranted\": False}\n                self.out.append({\"to\": other, \"reply_to\": event[\"request_id\"], \"message\": result})\n                return",
        ),
    ];

    /// The situations do not forbid what the paper allows. The last stage needs snapshots, which
    /// these programs don't have.
    #[test]
    fn every_correct_style_passes_all_situations() {
        const SEED: u64 = 1;
        if lacks_python() {
            return;
        }
        let folder = tempfile::tempdir().expect("a temporary folder");
        let stages = &STAGES[..STAGES.len() - 1];
        for (place, &(name, old, new)) in STYLES.iter().enumerate() {
            let source = format!("{}/tests/lab/styles/{name}", env!("CARGO_MANIFEST_DIR"));
            let text = fs::read_to_string(source).expect("the program");
            assert!(text.contains(old), "{name}: {old}");
            let program = folder.path().join(format!("{place}.py"));
            fs::write(&program, text.replacen(old, new, 1)).expect("the folder can be written");
            for situation in stages.iter().flat_map(|stage| stage.situations) {
                let named = NamedProgram {
                    server: situation.server.map(NodeId::new),
                    words: vec![python().to_owned(), program.display().to_string()],
                };
                let programs = Programs::new(vec![named], TimeTravel::Impossible, Arc::default());
                let mistake = situation.mistake(&programs, SEED, &mut Vec::new());
                let mistake = mistake.expect("Python 3 is installed");
                let sentence = mistake.map(|mistake| mistake.sentence);
                assert_eq!(sentence, None, "{name} {new}: {}", situation.expected);
            }
        }
    }
}
