//! Exercises about logs, generated from a seed. Most are chosen so that a rule of thumb gives the wrong
//! answer: counting the copies of an entry, or choosing the longest log.

mod forms;
pub(crate) mod item;
pub(crate) mod plan;
mod printed;

use raft_simulator::fuzz::Random;

pub use self::forms::Form;
pub use self::item::Item;
pub use self::plan::Plan;
use crate::teaching::course::Course;
use crate::teaching::possible;
use crate::teaching::possible::{Answer, Log, Question, State, Verdict, supporters};

/// Default number of exercises.
pub const EXERCISES: usize = 10;
/// Number of candidates after which an exercise need not mislead any more. Some kinds never do: an entry
/// with few copies can always be lost.
const TRIES: usize = 300;

/// Number of candidates after which the search for an exercise ends.
const TRIES_MAX: usize = 20_000;

/// A question about a state, with its answer.
#[derive(Clone, Debug)]
#[non_exhaustive]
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
    let mut exercises: Vec<Exercise> = Vec::new();
    for place in 0..count {
        let mut random = Random::new(seed, place as u64);
        let level = (place * EXERCISES / count) as u64;
        let wants_yes = random.one_in(2);
        let mut candidates = (0..TRIES_MAX).filter_map(|tries| {
            let (servers, terms) = if level < 4 {
                (3, 2 + level.div_ceil(2))
            } else {
                (5, 3 + level / 4)
            };
            let (state, question) = candidate(&mut random, (servers, terms), place % 4, true)?;
            let guess = rule_of_thumb(&state, question);
            let must_mislead = level > 0 && tries < TRIES;
            let is_new = exercises.iter().all(|earlier| earlier.state != state);
            (is_new && (!must_mislead || guess != wants_yes)).then_some(())?;
            // An exercise that needs a long search is too hard.
            let answer = possible::ask_of_logs(&state, question, &mut || false).ok()?;
            let fits = answer.answer == if wants_yes { Verdict::Yes } else { Verdict::Never };
            fits.then_some(Exercise {
                state,
                question,
                answer,
            })
        });
        let exercise = candidates.next();
        exercises.extend(exercise);
    }
    exercises
}

/// Returns a random question of a kind from 0 to 3. Unless `needs_votes`, any server can have led.
fn candidate(
    random: &mut Random,
    (servers, terms): (usize, u64),
    kind: usize,
    needs_votes: bool,
) -> Option<(State, Question)> {
    let mut logs = vec![Log::default(); servers];
    for term in 1..=terms {
        let can_win = |place: &usize| !needs_votes || 2 * supporters(&logs[*place], &logs).len() > servers;
        let leader = random.one_of(&(0..servers).filter(can_win).collect::<Vec<_>>());
        let log = logs[leader].clone().with(term, random.between((1, 2)));
        for (place, own) in logs.iter_mut().enumerate() {
            let sent = log.up_to(random.between((1, log.last().index)));
            if place == leader {
                *own = log.clone();
            } else if (term == 1 || random.one_in(3)) && !own.begins_with(&sent) {
                *own = sent;
            }
        }
    }
    let place = usize::try_from(random.below(servers as u64)).ok()?;
    let entry = logs[place].at(random.between((1, logs[place].last().index.max(1))))?;
    if kind == 3 && random.one_in(2) {
        // Another ending makes many states impossible.
        let kept = logs[place].up_to(entry.index - 1);
        let term = random.between((kept.last().term.max(1), terms));
        logs[place] = kept.with(term, random.between((1, 2)));
    }
    let mut state = State::of_logs(logs);
    state.servers.iter_mut().for_each(|server| server.term = terms);
    let question = match kind {
        0 => Question::LeadsNext(state.servers[place].id),
        1 => Question::Lost(entry),
        2 => Question::Committed(entry),
        _ => Question::Occurs,
    };
    let is_trivial = matches!(kind, 1 | 2) && state.copies(entry) == servers;
    (!is_trivial && state.servers.iter().all(|server| server.log.last().index <= 6))
        .then_some((state, question))
}

/// Returns the answer of a student who compares only lengths and numbers of copies.
pub fn rule_of_thumb(state: &State, question: Question) -> bool {
    let lengths = || state.servers.iter().map(|server| server.log.last().index);
    match question {
        Question::LeadsNext(id) => {
            let own = state
                .servers
                .iter()
                .find(|server| server.id == id)
                .map(|server| server.log.last().index);
            own == lengths().max()
        }
        Question::Lost(entry) => state.copies(entry) < state.majority(),
        Question::Committed(entry) | Question::IsCommitted(entry) => state.copies(entry) >= state.majority(),
        Question::WhileDown(_) => rule_of_thumb(state, question.plain()),
        Question::Occurs | Question::All => {
            let longest = state
                .servers
                .iter()
                .map(|server| &server.log)
                .max_by_key(|log| log.last().index);
            let agree = state
                .servers
                .iter()
                .filter(|server| longest.is_some_and(|log| log.begins_with(&server.log)));
            agree.count() >= state.majority()
        }
    }
}

/// Returns the exercises of generator 1 as a course.
pub fn course(seed: u64, count: usize) -> Course {
    Plan::first(seed).course(count)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_same_exercises_on_every_system() {
        let lines = exercises(1, EXERCISES).into_iter().map(
            |Exercise {
                 state,
                 question,
                 answer,
             }| { format!("{state}\n  {}\n  {}", question.sentence(), answer.sentence()) },
        );
        insta::assert_snapshot!(lines.collect::<Vec<_>>().join("\n"));
    }

    #[test]
    #[ignore = "slow; ./check runs it"]
    fn most_exercises_mislead_and_no_answer_dominates() {
        let all: Vec<Exercise> = (0..12).flat_map(|seed| exercises(seed, EXERCISES)).collect();
        let is_yes = |exercise: &Exercise| exercise.answer.answer == Verdict::Yes;
        let misleading = all
            .iter()
            .filter(|exercise| rule_of_thumb(&exercise.state, exercise.question) != is_yes(exercise))
            .count();
        let yes = all.iter().filter(|exercise| is_yes(exercise)).count();
        assert_eq!(all.len(), 120);
        let asked: Vec<String> = all
            .iter()
            .map(|it| format!("{} {}", it.state, it.question))
            .collect();
        // If this changes, printed keys no longer fit their questions.
        insta::assert_snapshot!(crate::digest::digest(&asked.concat()), @"324697102860848047537194953539289918225");
        assert!(
            misleading > 70 && (40..=80).contains(&yes),
            "{misleading} mislead, {yes} yes"
        );
    }
}
