//! `grade --check`: shows a teacher how many points an empty or a random solution earns.

use std::io::Write;
use std::process::ExitCode;
use std::time::Duration;

use fastrand::Rng;
use raft_consensus::types::NodeId;
use raft_play_files::lesson::Fact;
use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::score::{PointScore, TaskPointAllocation};
use raft_play_files::teaching::homework::{Grade, Task};
use raft_play_grading::grade::graded::is_no_better_than_waiting;
use raft_simulator::playground::{Command, TimedCommand};
use rayon::iter::{IntoParallelIterator, ParallelIterator};

use crate::error::CliError;

const RANDOM_SOLUTION_COUNT: u64 = 400;
/// Maximum number of commands in a random solution.
const COMMANDS_MAX: u64 = 5;
/// The pauses between commands. Many ways around a goal need two commands at the same moment.
const PAUSES_MS: [u64; 6] = [0, 0, 10, 400, 1_000, 2_500];
/// How long a random solution keeps running after its last command.
const SETTLING_TIME: Duration = Duration::from_secs(2);

/// Prints which goals the empty solution meets, and how many random solutions meet each goal. Warns
/// about a goal that needs a forbidden command.
///
/// The exit code is a failure if the empty solution meets all goals.
pub(super) fn grade_empty_and_random_solutions(
    task: &Task,
    allocation: &TaskPointAllocation,
    out: &mut impl Write,
) -> Result<ExitCode, CliError> {
    let empty_grade = homework::grade(task, &Script::default())?;
    let random_solutions: Vec<(Script, Grade)> = (0..RANDOM_SOLUTION_COUNT)
        .into_par_iter()
        .filter_map(|seed| grade_random_solution(task, seed))
        .collect();

    // Print a row for each goal.
    writeln!(
        out,
        "{}: the empty solution, and {} random ones with up to {COMMANDS_MAX} commands\n",
        task.title,
        random_solutions.len()
    )?;
    writeln!(out, "points  empty  random  goal")?;
    let mut free_points = PointScore::default();
    for (index, (goal, &points)) in empty_grade.goals.iter().zip(&allocation.goals).enumerate() {
        let empty_result = if goal.is_met { "met" } else { "-" };
        let random_successes = random_solutions
            .iter()
            .filter(|(_, grade)| grade.goals[index].is_met)
            .count();
        writeln!(
            out,
            "{points:>6}  {empty_result:>5}  {random_successes:>6}  {}",
            goal.goal
        )?;
        if goal.is_met {
            free_points += points;
        }
    }

    // A goal that one of these solutions meets is possible, whatever it seems to need.
    for (index, goal) in task.goals.iter().enumerate() {
        let mut grades = random_solutions
            .iter()
            .map(|(_, grade)| grade)
            .chain([&empty_grade]);
        if !grades.any(|grade| grade.goals[index].is_met)
            && let Some(warning) = task.explain_forbidden_need(goal)
        {
            writeln!(out, "\nwarning: {warning}.")?;
        }
    }

    // A task with a revision gives no points to a solution that achieves no more than waiting does.
    let earns_nothing = free_points == PointScore::default()
        || (task.revision.is_some() && is_no_better_than_waiting(task, &empty_grade));
    if earns_nothing {
        writeln!(out, "\nThe empty solution earns nothing.")?;
    } else {
        writeln!(
            out,
            "\nThe empty solution earns {free_points} of the points. Make its goals stricter, or give them `points: 0`."
        )?;
    }
    if meets_all_goals(&empty_grade) {
        return Ok(ExitCode::FAILURE);
    }

    let shortest_passing = random_solutions
        .iter()
        .filter(|(_, grade)| meets_all_goals(grade))
        .min_by_key(|(script, _)| script.commands.len());
    match shortest_passing {
        Some((script, _)) => write!(
            out,
            "This one meets all goals. Does it do what the task is about?\n{}",
            script.text("")
        )?,
        None => writeln!(out, "No random solution meets all goals.")?,
    }
    Ok(ExitCode::SUCCESS)
}

fn meets_all_goals(grade: &Grade) -> bool {
    grade.goals.iter().all(|goal| goal.is_met)
}

/// Generates a random solution and grades it. Returns `None` if one of its commands was impossible.
fn grade_random_solution(task: &Task, seed: u64) -> Option<(Script, Grade)> {
    let script = generate_random_script(task, seed)?;

    // Grade it as a student's file, which names the student and the start of the task.
    let signed_script = Script {
        student: task.variant.student.clone(),
        start: Some(task.start_hash()),
        ..script.clone()
    };
    let grade = homework::grade(task, &signed_script).ok()?;
    if !grade.faults.is_empty() {
        return None;
    }
    Some((script, grade))
}

/// Returns a few random commands at random times, or `None` if the task permits no candidate.
fn generate_random_script(task: &Task, seed: u64) -> Option<Script> {
    let mut random = Rng::with_seed(seed);
    let mut time = task.start.image.now;
    let mut script = Script::default();

    let command_count = random.u64(1..=COMMANDS_MAX);
    for _ in 0..command_count {
        let pause_ms = pick_random(&mut random, &PAUSES_MS)?;
        time = time.after(Duration::from_millis(pause_ms));

        let candidates = generate_candidate_commands(task, &script, &mut random);
        let command = pick_random(&mut random, &candidates)?;
        script.commands.push(TimedCommand {
            at: time,
            after: 0,
            command,
        });
    }

    script.until = Some(time.after(SETTLING_TIME));
    Some(script)
}

/// Returns a random item, or `None` if there are none. Draws a `u64`, so that a seed picks the same
/// item on every system, whatever the size of `usize`.
fn pick_random<T: Clone>(random: &mut Rng, items: &[T]) -> Option<T> {
    let index = random.u64(..).checked_rem(items.len() as u64)?;
    items.get(usize::try_from(index).ok()?).cloned()
}

/// Returns the common commands that the task permits, aimed at two random servers.
fn generate_candidate_commands(task: &Task, script_so_far: &Script, random: &mut Rng) -> Vec<Command> {
    let node_count = task.start.image.nodes.len() as u64;
    let all_nodes = || (1..=node_count).map(NodeId::new);
    let target = NodeId::new(random.u64(1..=node_count));
    let peer = NodeId::new(random.u64(1..=node_count));
    let (chosen_nodes, other_nodes) = all_nodes().partition(|id| [target, peer].contains(id));

    let mut candidates = vec![
        Command::Crash(target),
        Command::CutPower(target),
        Command::Freeze(target),
        Command::FireTimer(target),
        Command::TieTimers(all_nodes().collect()),
        Command::Partition(vec![chosen_nodes, other_nodes]),
        Command::Cut {
            from: target,
            to: peer,
        },
        Command::Heal,
        Command::Join,
        Command::Remove(target),
        Command::Transfer(target),
        Command::Snapshot(target),
    ];
    candidates.extend(task.rules.iter().copied().map(Command::Break));

    // Offer to undo each earlier crash or freeze.
    for earlier in &script_so_far.commands {
        match earlier.command {
            Command::Crash(id) | Command::CutPower(id) => candidates.push(Command::Restart(id)),
            Command::Freeze(id) => candidates.push(Command::Thaw(id)),
            _ => {}
        }
    }

    // Offer one proposal: a value that a goal mentions, or an arbitrary one.
    let goal_facts = task.goals.iter().flat_map(|goal| goal.aim.condition().facts());
    let mut proposals: Vec<String> = goal_facts.filter_map(proposal_for_fact).collect();
    proposals.push("x=1".to_owned());
    if let Some(command) = pick_random(random, &proposals) {
        candidates.push(Command::Propose { to: None, command });
    }

    candidates.retain(|command| task.permits(command).is_ok());
    candidates
}

/// Returns the client command that a fact is about, e.g. `x=1`.
fn proposal_for_fact(fact: &Fact) -> Option<String> {
    match fact {
        Fact::Entry(command, _) => Some(command.clone()),
        Fact::Value { key, value, .. } => Some(format!("{key}={value}")),
        _ => None,
    }
}
