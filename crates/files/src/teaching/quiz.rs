//! Exercises about logs, generated from a seed. Most are chosen so that a rule of thumb gives the wrong
//! answer: counting the copies of an entry, or choosing the longest log.
//!
//! Printed answer keys depend on the questions of each seed. So the order and number of random
//! draws must not change, in this module or its submodules.

mod forms;
pub mod item;
pub mod plan;
mod printed;

use raft_simulator::fuzz::Random;

pub use self::forms::Form;
pub use self::item::Item;
pub use self::plan::Plan;
use crate::teaching::possible;
use crate::teaching::possible::{Answer, Log, Question, State, Verdict, find_supporters};

/// Default number of exercises.
pub const EXERCISES: usize = 10;
/// The number of attempts in which an exercise must mislead. Later attempts accept any exercise,
/// because some kinds never mislead: an entry with few copies can always be lost.
const MISLEADING_ATTEMPTS: usize = 300;

/// Number of candidates after which the search for an exercise ends.
const TRIES_MAX: usize = 20_000;

/// The maximum number of entries in a generated log.
const LOG_LENGTH_LIMIT: u64 = 6;

/// The number of servers and of terms in a generated state.
#[derive(Clone, Copy)]
struct QuizClusterSize {
    servers: usize,
    terms: u64,
}

/// A kind of [`Question`] that can be generated, without its server or entry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LogQuestionKind {
    LeadsNext,
    Lost,
    Committed,
    Occurs,
}

impl LogQuestionKind {
    /// All kinds, in the order in which generator 1 cycles through them.
    const ALL: [Self; 4] = [Self::LeadsNext, Self::Lost, Self::Committed, Self::Occurs];
}

/// A question about a state, with its answer.
#[derive(Clone, Debug)]
pub struct Exercise {
    /// The logs and the terms.
    pub state: State,
    /// The question.
    pub question: Question,
    /// The answer: yes or never.
    pub answer: Answer,
}

/// Returns exercises from easy to hard. The same seed and count always give the same ones.
///
/// This is generator 1. Printed keys depend on it, so it must not change.
pub fn exercises(seed: u64, count: usize) -> Vec<Exercise> {
    let mut exercises = Vec::new();
    for position in 0..count {
        let mut random = Random::new(seed, position as u64);
        let level = (position * EXERCISES / count) as u64;
        let kind = LogQuestionKind::ALL[position % LogQuestionKind::ALL.len()];

        if let Some(exercise) = generate_exercise(&mut random, level, kind, &exercises) {
            exercises.push(exercise);
        }
    }
    exercises
}

/// Tries random states until one makes a suitable exercise for generator 1. `level` is from 0 to 9.
/// Returns `None` if all attempts fail.
fn generate_exercise(
    random: &mut Random,
    level: u64,
    kind: LogQuestionKind,
    earlier_exercises: &[Exercise],
) -> Option<Exercise> {
    // Choose the answer first, so that yes and never are equally likely.
    let wants_yes = random.one_in(2);
    let size = if level < 4 {
        QuizClusterSize {
            servers: 3,
            terms: 2 + level.div_ceil(2),
        }
    } else {
        QuizClusterSize {
            servers: 5,
            terms: 3 + level / 4,
        }
    };
    let leaders_need_votes = true;

    for attempt in 0..TRIES_MAX {
        let Some((state, question)) = generate_state_and_question(random, size, kind, leaders_need_votes)
        else {
            continue;
        };
        if earlier_exercises.iter().any(|earlier| earlier.state == state) {
            continue;
        }

        let must_mislead = level > 0 && attempt < MISLEADING_ATTEMPTS;
        if let Some(exercise) = build_exercise_if_suitable(state, question, wants_yes, must_mislead) {
            return Some(exercise);
        }
    }
    None
}

/// Answers `question`, and returns it as an exercise if the answer is the wanted one: yes if
/// `wants_yes`, otherwise never. If `must_mislead`, the rule of thumb must also get it wrong.
fn build_exercise_if_suitable(
    state: State,
    question: Question,
    wants_yes: bool,
    must_mislead: bool,
) -> Option<Exercise> {
    if must_mislead && rule_of_thumb(&state, question) == wants_yes {
        return None;
    }

    let answer = answer_with_short_search(&state, question)?;
    let wanted_verdict = if wants_yes { Verdict::Yes } else { Verdict::Never };
    if answer.answer != wanted_verdict {
        return None;
    }
    Some(Exercise {
        state,
        question,
        answer,
    })
}

/// Answers `question`, but cancels the search the first time that it asks whether to continue. An
/// exercise that needs a longer search is too hard.
fn answer_with_short_search(state: &State, question: Question) -> Option<Answer> {
    let mut should_continue = || false;
    possible::ask_of_logs(state, question, &mut should_continue).ok()
}

/// Generates a random state, and a question of this `kind` about it. Returns `None` if the question
/// would be trivial, or a log too long. See [`generate_logs`] for `leaders_need_votes`.
fn generate_state_and_question(
    random: &mut Random,
    size: QuizClusterSize,
    kind: LogQuestionKind,
    leaders_need_votes: bool,
) -> Option<(State, Question)> {
    let mut logs = generate_logs(random, size, leaders_need_votes);

    // Pick a server and one of its entries as the subject of the question.
    let server_index = usize::try_from(random.below(size.servers as u64)).ok()?;
    let log_length = logs[server_index].last().index;
    let entry_index = random.between((1, log_length.max(1)));
    let entry = logs[server_index].at(entry_index)?;

    if kind == LogQuestionKind::Occurs {
        // Replacing the log from that entry on makes many states impossible.
        let replaces_suffix = random.one_in(2);
        if replaces_suffix {
            let prefix = logs[server_index].prefix_up_to(entry.index - 1);
            let suffix_term = random.between((prefix.last().term.max(1), size.terms));
            let suffix_length = random.between((1, 2));
            logs[server_index] = prefix.with_appended_entries(suffix_term, suffix_length);
        }
    }

    let mut state = State::of_logs(logs);
    for server in &mut state.servers {
        server.term = size.terms;
    }

    let is_about_entry = matches!(kind, LogQuestionKind::Lost | LogQuestionKind::Committed);
    let is_trivial = is_about_entry && state.copies(entry) == size.servers;
    let has_long_log = state
        .servers
        .iter()
        .any(|server| server.log.last().index > LOG_LENGTH_LIMIT);
    if is_trivial || has_long_log {
        return None;
    }

    let question = match kind {
        LogQuestionKind::LeadsNext => Question::LeadsNext(state.servers[server_index].id),
        LogQuestionKind::Lost => Question::Lost(entry),
        LogQuestionKind::Committed => Question::Committed(entry),
        LogQuestionKind::Occurs => Question::Occurs,
    };
    Some((state, question))
}

/// Generates one log per server, by simulating a random leader in each term.
///
/// If `leaders_need_votes`, only a server that a majority would vote for can lead. Otherwise any
/// server can, so the logs may be impossible in Raft.
fn generate_logs(random: &mut Random, size: QuizClusterSize, leaders_need_votes: bool) -> Vec<Log> {
    let mut logs = vec![Log::default(); size.servers];
    for term in 1..=size.terms {
        // Elect a leader, which appends one or two entries.
        let has_majority = |server: usize| 2 * find_supporters(&logs[server], &logs).len() > size.servers;
        let eligible_servers: Vec<usize> = (0..size.servers)
            .filter(|&server| !leaders_need_votes || has_majority(server))
            .collect();
        let leader = random.one_of(&eligible_servers);
        let new_entry_count = random.between((1, 2));
        let leader_log = logs[leader].clone().with_appended_entries(term, new_entry_count);

        // Replicate a random prefix of its log: to all followers in term 1, later to one in three.
        for (server, log) in logs.iter_mut().enumerate() {
            // The leader ignores this number, but skipping its draw would change all later ones.
            let prefix_length = random.between((1, leader_log.last().index));
            if server == leader {
                *log = leader_log.clone();
                continue;
            }

            let prefix = leader_log.prefix_up_to(prefix_length);
            let is_delivered = term == 1 || random.one_in(3);
            if is_delivered && !log.begins_with(&prefix) {
                *log = prefix;
            }
        }
    }
    logs
}

/// Returns the answer of a student who compares only the lengths of logs and the numbers of copies.
/// True means yes.
pub fn rule_of_thumb(state: &State, question: Question) -> bool {
    let logs = state.servers.iter().map(|server| &server.log);
    let longest_log = logs.clone().max_by_key(|log| log.last().index);

    match question {
        // "The longest log wins the election."
        Question::LeadsNext(id) => {
            let candidate = state.servers.iter().find(|server| server.id == id);
            let candidate_length = candidate.map(|server| server.log.last().index);
            candidate_length == longest_log.map(|log| log.last().index)
        }
        // "An entry is safe exactly if a majority has it."
        Question::Lost(entry) => state.copies(entry) < state.majority(),
        Question::Committed(entry) | Question::IsCommitted(entry) => state.copies(entry) >= state.majority(),
        // "Crashed servers make no difference."
        Question::WhileDown(_) => rule_of_thumb(state, question.without_assumption()),
        // "A state is possible if a majority of the logs agree with the longest one."
        Question::Occurs | Question::All => {
            let agreeing_logs =
                logs.filter(|log| longest_log.is_some_and(|longest| longest.begins_with(log)));
            agreeing_logs.count() >= state.majority()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_same_exercises_on_every_system() {
        let lines = exercises(1, EXERCISES).into_iter().map(|exercise| {
            let question = exercise.question.sentence();
            let answer = exercise.answer.sentence();
            format!("{}\n  {question}\n  {answer}", exercise.state)
        });
        insta::assert_snapshot!(lines.collect::<Vec<_>>().join("\n"));
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn most_exercises_mislead_and_no_answer_dominates() {
        let generated: Vec<Exercise> = (0..12).flat_map(|seed| exercises(seed, EXERCISES)).collect();
        assert_eq!(generated.len(), 120);

        let asked: Vec<String> = generated
            .iter()
            .map(|exercise| format!("{} {}", exercise.state, exercise.question))
            .collect();
        // If this changes, printed keys no longer fit their questions.
        insta::assert_snapshot!(crate::digest::digest(&asked.concat()), @"324697102860848047537194953539289918225");

        let is_yes = |exercise: &Exercise| exercise.answer.answer == Verdict::Yes;
        let misleading_count = generated
            .iter()
            .filter(|exercise| rule_of_thumb(&exercise.state, exercise.question) != is_yes(exercise))
            .count();
        let yes_count = generated.iter().filter(|exercise| is_yes(exercise)).count();
        assert!(
            misleading_count > 70 && (40..=80).contains(&yes_count),
            "{misleading_count} mislead, {yes_count} yes"
        );
    }
}
