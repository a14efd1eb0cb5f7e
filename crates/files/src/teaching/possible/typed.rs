//! Functions on typed logs for the program and the screen. As methods of [`State`], they would be public.

use raft_consensus::types::NodeId;
use raft_simulator::__private::ServerNames;

use super::log::Log;
use super::question::ParsedPossibilityQuestion;
use super::state::{KnownServerDetail, Server, State};
use super::{Answer, Question, obstacle, unknown};
use crate::language::typed_logs::LogTableLabels;
use crate::save::Save;

/// True for the logs of several servers. Their reader takes any word for a name, even one in a broken save.
pub fn is_logs(text: &str) -> bool {
    let has_log = |row: &str| row.contains(|sign: char| sign.is_ascii_digit() || "-?".contains(sign));
    let mut rows = text
        .lines()
        .filter(|row| !row.trim().trim_matches('`').is_empty());
    rows.all(|row| has_log(row) || row.trim_end().ends_with([':', ')']))
        && !text.contains("nodes:")
        && text.parse::<State>().is_ok_and(|state| state.servers.len() > 1)
}

/// Returns the labels of typed logs.
pub fn labels_of(state: &State) -> LogTableLabels {
    LogTableLabels {
        unwritten: state.unwritten(),
        ..state.labels.clone()
    }
}

/// Returns a state with these labels.
pub fn with_labels(state: State, labels: LogTableLabels) -> State {
    State { labels, ..state }
}

/// Returns a state whose answers use the usual names.
pub fn without_names(mut state: State) -> State {
    state.labels.names = ServerNames::default();
    state
}

/// Returns a state whose servers follow plain Figure 2, or the whole algorithm.
pub fn with_figure_2(state: State, is_figure_2: bool) -> State {
    State { is_figure_2, ..state }
}

/// Says what the reader has added to typed logs, and which readings are in doubt.
pub fn remarks_on(state: &State) -> Vec<String> {
    let unwritten = match state.unwritten() {
        0 => None,
        1 => Some("Entry 1 is taken to be of term 1 in all logs.".to_owned()),
        last => Some(format!(
            "Entries 1 to {last} are taken to be of term 1 in all logs."
        )),
    };
    state
        .ambiguities
        .iter()
        .map(ToString::to_string)
        .chain(unwritten)
        .collect()
}

/// Returns the state that a screen opens. An unknown log is empty, unless only another one is possible.
pub fn for_screen(state: &State) -> State {
    let needs_filling = state.has_unknown_log() && obstacle::obstacle(state).is_some();
    let filled = needs_filling.then(|| unknown::ways(state).next());
    filled.flatten().unwrap_or_else(|| state.clone())
}

/// True for one or two logs that can occur beside unknown ones. Slides often leave the rest of a cluster out.
pub fn is_part_of_a_cluster(state: &State) -> bool {
    const SMALLEST_CLUSTER: u64 = 3;

    let missing = (state.servers.len() as u64 + 1..=SMALLEST_CLUSTER).map(|id| Server {
        given: KnownServerDetail::Nothing,
        ..Server::new(NodeId::new(id), Log::default())
    });
    let mut whole = state.clone();
    whole.servers.extend(missing);
    whole.servers.len() > state.servers.len() && unknown::ways(&whole).next().is_some()
}

/// Says which logs a screen has given to the servers with `?`.
pub fn screen_legend(state: &State) -> Option<String> {
    let (opened, names) = (for_screen(state).servers, state.labels.shown_names());
    let sentence = |place: usize| {
        let Server { id, ref log, .. } = opened[place];
        match log.last().index {
            0 => format!("{} starts empty for `?`", names.of(id)),
            _ => format!("{} gets a possible log for `?`", names.of(id)),
        }
    };

    let unknown = state.those(|server| server.given == KnownServerDetail::Nothing);
    let parts: Vec<String> = unknown.into_iter().map(sentence).collect();
    (!parts.is_empty()).then(|| format!("{}.", parts.join(", ")))
}

/// Reads a question about a state. A text that is not understood asks for all answers.
///
/// # Errors
///
/// If the parts of the question contradict each other, or if the state has no table of all answers.
pub fn asked_of(state: &State, text: &str) -> Result<ParsedPossibilityQuestion, String> {
    let parsed = state.asked(text)?;
    if state.has_unknown_log() && parsed.question.plain() == Question::All {
        state.question(text)?;
    }
    Ok(parsed)
}

/// Returns an answer with the names of a state.
pub fn with_names(mut answer: Answer, state: &State) -> Answer {
    (answer.reason, answer.preface) = (state.named(&answer.reason), state.named(&answer.preface));
    answer.survey.iter_mut().for_each(|survey| survey.rename(state));
    answer
}

/// Returns the scene of an answer, with these names in its notes.
pub fn scene_of(answer: &Answer, question: Question, names: &ServerNames) -> Option<Save> {
    let mut save = answer.save(question)?;
    save.title = save.title.map(|title| names.replace_usual_names(&title));
    for note in &mut save.notes {
        *note = note.reworded(|text| names.replace_usual_names(text));
    }
    Some(save)
}
