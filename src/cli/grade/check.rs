//! `grade --check`: shows a teacher what solutions without any thought earn in her task.

use std::io::Write;
use std::process::ExitCode;
use std::time::Duration;

use fastrand::Rng;
use raft_consensus::types::NodeId;
use raft_play_files::__private::{PointScore, TaskPointAllocation};
use raft_play_files::homework;
use raft_play_files::homework::{Grade, Task};
use raft_play_files::lesson::Fact;
use raft_play_files::save::script::Script;
use raft_play_grading::__private::grade::graded::is_idle;
use raft_simulator::playground::{Command, TimedCommand};
use rayon::iter::{IntoParallelIterator, ParallelIterator};

use crate::error::CliError;

const TRIES: u64 = 400;
const COMMANDS_MAX: u64 = 5;
/// The pauses between commands. Many ways around a goal need two commands at the same moment.
const PAUSES_MS: [u64; 6] = [0, 0, 10, 400, 1_000, 2_500];

/// Fails if the empty solution meets all goals.
pub(super) fn check(
    task: &Task,
    scale: &TaskPointAllocation,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let waiting = homework::grade(task, &Script::default())?;
    let tries: Vec<(Script, Grade)> = (0..TRIES)
        .into_par_iter()
        .filter_map(|seed| attempt(task, seed))
        .collect();

    writeln!(
        out,
        "{}: the empty solution, and {} random ones with up to {COMMANDS_MAX} commands\n",
        task.title,
        tries.len()
    )?;
    writeln!(out, "points  empty  random  goal")?;
    let mut free = PointScore::default();
    for (place, (goal, &points)) in waiting.goals.iter().zip(&scale.goals).enumerate() {
        let count = tries
            .iter()
            .filter(|(_, grade)| grade.goals[place].is_met)
            .count();
        let word = if goal.is_met { "met" } else { "-" };
        writeln!(out, "{points:>6}  {word:>5}  {count:>6}  {}", goal.goal)?;
        if goal.is_met {
            free += points;
        }
    }

    if free == PointScore::default() || task.revision.is_some() && is_idle(task, &waiting) {
        writeln!(out, "\nThe empty solution earns nothing.")?;
    } else {
        writeln!(
            out,
            "\nThe empty solution earns {free} of the points. Make its goals stricter, or give them `points: 0`."
        )?;
    }

    let meets_all = |grade: &Grade| grade.goals.iter().all(|goal| goal.is_met);
    let passing = tries.iter().filter(|(_, grade)| meets_all(grade));
    match passing.min_by_key(|(script, _)| script.commands.len()) {
        _ if meets_all(&waiting) => return Ok(ExitCode::FAILURE),
        Some((script, _)) => write!(
            out,
            "This one meets all goals. Does it do what the task is about?\n{}",
            script.text("")
        )?,
        None => writeln!(out, "No random solution meets all goals.")?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Grades a random solution. Returns `None` if one of its commands was impossible.
fn attempt(task: &Task, seed: u64) -> Option<(Script, Grade)> {
    let mut random = Rng::with_seed(seed);
    let pause = |random: &mut Rng| pick(random, &PAUSES_MS).map(Duration::from_millis);
    let mut at = task.start.image.now;
    let mut script = Script::default();
    for _ in 0..random.u64(1..=COMMANDS_MAX) {
        at = at.after(pause(&mut random)?);
        let moves = moves(task, &script, &mut random);
        let command = pick(&mut random, &moves)?;
        script.commands.push(TimedCommand {
            at,
            after: 0,
            command,
        });
    }
    script.until = Some(at.after(Duration::from_secs(2)));

    let signed = Script {
        student: task.variant.student.clone(),
        start: Some(task.start_hash()),
        ..script.clone()
    };
    let grade = homework::grade(task, &signed).ok()?;
    grade.faults.is_empty().then_some((script, grade))
}

/// Draws the same item on every system, whatever the size of its `usize`.
fn pick<T: Clone>(random: &mut Rng, items: &[T]) -> Option<T> {
    let place = random.u64(..).checked_rem(items.len() as u64)?;
    items.get(usize::try_from(place).ok()?).cloned()
}

/// Returns the permitted ones of the usual commands, for random servers.
fn moves(task: &Task, so_far: &Script, random: &mut Rng) -> Vec<Command> {
    let count = task.start.image.nodes.len() as u64;
    let all = || (1..=count).map(NodeId::new);
    let from = NodeId::new(random.u64(1..=count));
    let to = NodeId::new(random.u64(1..=count));
    let (few, rest) = all().partition(|id| [from, to].contains(id));

    let mut moves = vec![
        Command::Crash(from),
        Command::CutPower(from),
        Command::Freeze(from),
        Command::FireTimer(from),
        Command::TieTimers(all().collect()),
        Command::Partition(vec![few, rest]),
        Command::Cut { from, to },
        Command::Heal,
        Command::Join,
        Command::Remove(from),
        Command::Transfer(from),
        Command::Snapshot(from),
    ];
    moves.extend(task.rules.iter().copied().map(Command::Break));
    moves.extend(so_far.commands.iter().filter_map(|timed| match timed.command {
        Command::Crash(id) | Command::CutPower(id) => Some(Command::Restart(id)),
        Command::Freeze(id) => Some(Command::Thaw(id)),
        _ => None,
    }));

    let facts = task.goals.iter().flat_map(|goal| goal.aim.condition().facts());
    let values: Vec<String> = facts.filter_map(value_in).chain(["x=1".to_owned()]).collect();
    moves.extend(pick(random, &values).map(|value| Command::Propose {
        to: None,
        command: value,
    }));

    moves.retain(|command| task.permits(command).is_ok());
    moves
}

/// Returns the command that a fact is about.
fn value_in(fact: &Fact) -> Option<String> {
    match fact {
        Fact::Entry(command, _) => Some(command.clone()),
        Fact::Value { key, value, .. } => Some(format!("{key}={value}")),
        _ => None,
    }
}
