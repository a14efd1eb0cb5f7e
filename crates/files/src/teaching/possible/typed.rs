//! Typed logs as the user wrote them: their labels, their unknown logs, and questions about them.

use raft_consensus::types::NodeId;
use raft_simulator::playground::ServerNames;

use super::log::Log;
use super::question::ParsedPossibilityQuestion;
use super::state::{KnownServerDetail, Server, State};
use super::{Answer, Question, obstacle, unknown};
use crate::language::typed_logs::LogTableLabels;
use crate::save::Save;

/// True if `text` is the typed logs of at least two servers, e.g. `1 1 2 / 1 / 1 3`.
pub fn is_text_of_typed_logs(text: &str) -> bool {
    // The parser takes any word for a server's name, even in a broken save. So first check that
    // each line has a log or is a label, and that the text is not a save.
    let is_log_or_label = |line: &str| {
        let has_log = line.contains(|character: char| character.is_ascii_digit() || "-?".contains(character));
        has_log || line.trim_end().ends_with([':', ')'])
    };
    let is_blank_or_code_fence = |line: &str| line.trim().trim_matches('`').is_empty();
    let has_only_log_lines = text
        .lines()
        .all(|line| is_blank_or_code_fence(line) || is_log_or_label(line));
    if !has_only_log_lines || text.contains("nodes:") {
        return false;
    }

    text.parse::<State>().is_ok_and(|state| state.servers.len() > 1)
}

impl State {
    /// True if there are only one or two logs, and they can occur in a cluster of three. Slides often
    /// leave out the rest of a cluster.
    pub fn can_occur_in_larger_cluster(&self) -> bool {
        const SMALLEST_CLUSTER: u64 = 3;

        let server_count = self.servers.len() as u64;
        if server_count >= SMALLEST_CLUSTER {
            return false;
        }

        let mut full_cluster = self.clone();
        for number in server_count + 1..=SMALLEST_CLUSTER {
            full_cluster.servers.push(Server {
                given: KnownServerDetail::Nothing,
                ..Server::new(NodeId::new(number), Log::default())
            });
        }
        unknown::guess_unknown_logs(&full_cluster).next().is_some()
    }

    /// Says which logs the screen gives to the servers typed as `?`, e.g. ``S3 starts empty for `?`.``
    /// Returns `None` if all logs are known.
    pub fn describe_fill_ins_for_unknown_logs(&self) -> Option<String> {
        let unknown_positions = self.positions_where(|server| server.given == KnownServerDetail::Nothing);
        if unknown_positions.is_empty() {
            return None;
        }

        let opened_state = self.fill_unknown_logs();
        let names = self.labels.display_names();
        let mut clauses = Vec::new();
        for position in unknown_positions {
            let server = &opened_state.servers[position];
            let name = names.of(server.id);
            clauses.push(match server.log.last().index {
                0 => format!("{name} starts empty for `?`"),
                _ => format!("{name} gets a possible log for `?`"),
            });
        }
        Some(format!("{}.", clauses.join(", ")))
    }

    /// Returns the state that the screen opens for typed logs. Logs typed as `?` stay empty. If that is
    /// impossible, they are replaced by the first guess that is possible.
    #[must_use]
    pub fn fill_unknown_logs(&self) -> Self {
        let needs_guess = self.has_unknown_log() && obstacle::find_obstacle(self).is_some();
        if needs_guess && let Some(guessed_state) = unknown::guess_unknown_logs(self).next() {
            return guessed_state;
        }
        self.clone()
    }

    /// Makes each log unknown again that is `?` in `typed_logs`, except that of `edited_server`.
    pub fn restore_unknown_logs(&mut self, typed_logs: &Self, edited_server: NodeId) {
        for (server, typed_server) in self.servers.iter_mut().zip(&typed_logs.servers) {
            if typed_server.given == KnownServerDetail::Nothing && server.id != edited_server {
                server.clone_from(typed_server);
            }
        }
    }

    /// Returns why Raft can't reach these logs, or `None` if no reason is known.
    pub(crate) fn find_obstacle(&self) -> Option<String> {
        obstacle::find_obstacle(self)
    }

    /// Says which parts of the typed logs were ambiguous, and what the parser has added to them, e.g.
    /// `Entries 1 to 3 are taken to be of term 1 in all logs.`
    pub fn list_parser_remarks(&self) -> Vec<String> {
        let mut remarks: Vec<String> = self.ambiguities.iter().map(ToString::to_string).collect();
        match self.omitted_entry_count() {
            0 => {}
            1 => remarks.push("Entry 1 is taken to be of term 1 in all logs.".to_owned()),
            last_index => remarks.push(format!(
                "Entries 1 to {last_index} are taken to be of term 1 in all logs."
            )),
        }
        remarks
    }

    /// Parses a question about these logs, e.g. `S2 leads next`. A text that is not understood asks for
    /// all answers.
    ///
    /// # Errors
    ///
    /// If the parts of the question contradict each other, or if the text is not understood and a log
    /// is unknown.
    pub fn parse_question_or_ask_all(&self, text: &str) -> Result<ParsedPossibilityQuestion, String> {
        let parsed = self.parse_question_leniently(text)?;

        // With an unknown log, there is no table of all answers to fall back on. The strict parser
        // reports a text that is not understood.
        if self.has_unknown_log() && parsed.question.without_assumption() == Question::All {
            self.question(text)?;
        }
        Ok(parsed)
    }

    /// Returns the server names of typed logs, and the number of entries before their first column.
    pub fn table_labels(&self) -> LogTableLabels {
        LogTableLabels {
            unwritten: self.omitted_entry_count(),
            ..self.labels.clone()
        }
    }

    /// Replaces the labels.
    #[must_use]
    pub fn with_labels(self, labels: LogTableLabels) -> Self {
        Self { labels, ..self }
    }

    /// Removes the custom server names, so that answers use `S1`, `S2` and so on.
    #[must_use]
    pub fn without_custom_names(mut self) -> Self {
        self.labels.names = ServerNames::default();
        self
    }
}

impl Answer {
    /// Returns the run of the answer as a scene whose title and notes use `names`. Returns `None` if the
    /// answer has no run.
    pub fn to_scene(&self, question: Question, names: &ServerNames) -> Option<Save> {
        let mut save = self.save(question)?;
        save.title = save.title.map(|title| names.replace_usual_names(&title));
        for note in &mut save.notes {
            *note = note.reworded(|text| names.replace_usual_names(text));
        }
        Some(save)
    }

    /// Replaces `S1` and so on in the answer with the custom server names of `state`.
    #[must_use]
    pub fn with_custom_names(mut self, state: &State) -> Self {
        self.reason = state.named(&self.reason);
        self.preface = state.named(&self.preface);
        if let Some(survey) = &mut self.survey {
            survey.apply_custom_names(state);
        }
        self
    }
}
