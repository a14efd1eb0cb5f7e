//! Answers questions about logs that are typed as `?`, by trying prefixes of the known logs.

use std::collections::BTreeSet;

use super::log::Log;
use super::state::{KnownServerDetail, State};
use super::{Answer, Question, Verdict, ask_of_logs, obstacle, repair};

/// Maximum number of ways to fill the unknown logs that are looked at.
const WAYS_MAX: usize = 500;
/// Maximum number of them for which the question is asked.
const ASKED_MAX: usize = 40;

/// Asks `question` for several guesses of the unknown logs, and returns the first answer that has a
/// run. The guesses are not exhaustive, so without a run the verdict is unknown.
pub(super) fn answer_with_guessed_logs(
    state: &State,
    question: Question,
    should_continue: &mut dyn FnMut() -> bool,
) -> Result<Answer, String> {
    if question.without_assumption() == Question::All {
        return Err("With an unknown log, ask about one server or one entry".to_owned());
    }

    // One run is enough for "yes", and for the "no" of an entry that is not committed for sure.
    for guessed_state in guess_unknown_logs(state).take(ASKED_MAX) {
        let mut answer = ask_of_logs(&guessed_state, question, should_continue)?;
        if answer.run.is_some() {
            answer.reason = format!("{} The logs in this run are {guessed_state:#}.", answer.reason);
            return Ok(answer);
        }
        if !should_continue() {
            break;
        }
    }

    Ok(Answer::without_run(
        Verdict::Unknown,
        "No run was found with beginnings of the known logs in place of `?`. Other logs were not tried, and one with a later term can change the answer.",
    ))
}

/// Returns copies of `state` in which each unknown log is replaced by a prefix of a known log.
/// Skips copies that have an obstacle.
pub(super) fn guess_unknown_logs(state: &State) -> impl Iterator<Item = State> {
    let prefixes = list_log_prefixes(state);
    let unknown_positions = state.positions_where(|server| server.given == KnownServerDetail::Nothing);
    let is_term_open: Vec<bool> = state
        .servers
        .iter()
        .map(|server| server.given != KnownServerDetail::All)
        .collect();

    let assignments = enumerate_assignments(unknown_positions.len(), prefixes.len());
    assignments.take(WAYS_MAX).filter_map(move |prefix_indices| {
        let mut guess = state.clone();
        for (position, prefix_index) in unknown_positions.iter().zip(prefix_indices) {
            guess.servers[*position].log.clone_from(&prefixes[prefix_index]);
        }
        for server in &mut guess.servers {
            server.given = KnownServerDetail::All;
        }

        let guess = repair::raise_unspecified_terms(&guess, &is_term_open, 0);
        let is_possible = obstacle::find_obstacle(&guess).is_none();
        is_possible.then_some(guess)
    })
}

/// Returns the distinct prefixes of all logs in sorted order, starting with the empty log.
fn list_log_prefixes(state: &State) -> Vec<Log> {
    let mut prefixes = BTreeSet::from([Log::default()]);
    for log in state.logs() {
        prefixes.extend((1..=log.last().index).map(|index| log.prefix_up_to(index)));
    }
    prefixes.into_iter().collect()
}

/// Enumerates the ways to give each of `server_count` servers one of `option_count` options. For
/// two servers and two options, these are `[0, 0]`, `[1, 1]` and `[0, 1]`.
///
/// Unknown servers are interchangeable, so only sorted assignments are returned. Those that give
/// all servers the same option come first, because they are often enough.
fn enumerate_assignments(server_count: usize, option_count: usize) -> impl Iterator<Item = Vec<usize>> {
    let all_sorted = std::iter::successors(Some(vec![0; server_count]), move |assignment| {
        // Increment the last option that can grow, and reset those after it to the same value.
        let slot = assignment.iter().rposition(|option| option + 1 < option_count)?;
        let mut next = assignment.clone();
        next[slot..].fill(assignment[slot] + 1);
        Some(next)
    });

    let uniform = (0..option_count).map(move |option| vec![option; server_count]);
    let mixed = all_sorted.filter(|assignment| assignment.first() != assignment.last());
    uniform.chain(mixed)
}
