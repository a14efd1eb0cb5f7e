//! Logs that are typed as `?`. An answer tries beginnings of the known logs in their place.

use std::collections::BTreeSet;

use super::log::Log;
use super::state::{KnownServerDetail, State};
use super::{Answer, Question, Verdict, ask_of_logs, obstacle, repair};

/// Maximum number of ways to fill the unknown logs that are looked at.
const WAYS_MAX: usize = 500;
/// Maximum number of them for which the question is asked.
const ASKED_MAX: usize = 40;

pub(super) fn answer(
    state: &State,
    question: Question,
    goes_on: &mut dyn FnMut() -> bool,
) -> Result<Answer, String> {
    if question.plain() == Question::All {
        return Err("With an unknown log, ask about one server or one entry".to_owned());
    }

    // One run is enough for "yes", and for the "no" of an entry that is not committed for sure.
    for filled in ways(state).take(ASKED_MAX) {
        let mut answer = ask_of_logs(&filled, question, goes_on)?;
        if answer.run.is_some() {
            answer.reason = format!("{} The logs in this run are {filled:#}.", answer.reason);
            return Ok(answer);
        }
        if !goes_on() {
            break;
        }
    }
    Ok(Answer::without_run(
        Verdict::Unknown,
        "No run was found with beginnings of the known logs in place of `?`. Other logs were not tried, and one with a later term can change the answer.",
    ))
}

/// Returns possible states without unknown logs.
pub(super) fn ways(state: &State) -> impl Iterator<Item = State> {
    let mut beginnings = BTreeSet::from([Log::default()]);
    for log in state.logs() {
        beginnings.extend((1..=log.last().index).map(|index| log.up_to(index)));
    }
    let beginnings = beginnings.into_iter().collect::<Vec<_>>();
    let unknown = state.those(|server| server.given == KnownServerDetail::Nothing);

    // Unknown servers are alike, so their choices need only one order. Equal logs often do.
    let (kinds, count) = (beginnings.len(), unknown.len());
    let mixed = std::iter::successors(Some(vec![0; count]), move |choices| {
        let place = choices.iter().rposition(|choice| choice + 1 < kinds)?;
        let mut next = choices.clone();
        next[place..].fill(choices[place] + 1);
        Some(next)
    });
    let equal = (0..kinds).map(move |choice| vec![choice; count]);
    let all = equal.chain(mixed.filter(|choices| choices.first() != choices.last()));

    all.take(WAYS_MAX).filter_map(move |choices| {
        let mut filled = state.clone();
        for (place, choice) in unknown.iter().zip(choices) {
            filled.servers[*place].log.clone_from(&beginnings[choice]);
        }
        let is_open: Vec<bool> = state
            .servers
            .iter()
            .map(|server| server.given != KnownServerDetail::All)
            .collect();
        for server in &mut filled.servers {
            server.given = KnownServerDetail::All;
        }
        let filled = repair::raised_by(&filled, &is_open, 0);
        obstacle::obstacle(&filled).is_none().then_some(filled)
    })
}
