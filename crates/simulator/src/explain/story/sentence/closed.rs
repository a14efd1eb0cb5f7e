//! The wording of a closed row, while later rows are visible below it.
//!
//! A word such as "pending" or "yet" is about the present. In a closed row it would contradict a
//! later row, so a closed row says only what has happened.

use super::request::{
    build_result_sentence_variants, describe_request_command, name_requests_as_sentence_subject,
};
use super::{
    SentenceTone, StyledSentence, describe_workload, entry_part, format_servers_with_verb, plain_part,
    styled_part, to_plain_sentences,
};
use crate::explain::line_facts::RequestAnswer;
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::{
    ElectionSummary, EntriesWithoutRequests, RequestStatus, RowContent, TrackedRequest, WorkloadSummary,
};
use crate::explain::wordings::Wordings;
use crate::playground::names::ServerNames;

impl StoryRow {
    /// Like [`sentence_variants`](Self::sentence_variants), for a list of rows that is redrawn as
    /// time passes. A closed row drops words such as "pending", which a later row could contradict.
    pub fn sentence_variants_for_list(&self, line_count: usize) -> Wordings<StyledSentence> {
        // A row that has not begun is shown as it will end.
        let has_begun = self.first_line_index < line_count;
        let shown_line_count = if has_begun { line_count } else { usize::MAX };

        if !self.is_open_after(shown_line_count)
            && let Some(sentences) = self.describe_closed_row(self.content_after(line_count))
        {
            return sentences;
        }
        self.sentence_variants(line_count)
    }

    /// Describes `content` without words about the present, e.g. `You write x=4 at S3` for a
    /// pending write. Returns `None` if the usual wording stays true.
    fn describe_closed_row(&self, content: &RowContent) -> Option<Wordings<StyledSentence>> {
        match content {
            RowContent::Request(request) => {
                let commands = describe_request_command(request, self);
                match request.status() {
                    RequestStatus::Pending => Some(commands),
                    RequestStatus::Doomed if is_confirmed(request) => {
                        Some(append_failure(&commands, ": ", "replaced after ok"))
                    }
                    RequestStatus::Doomed => Some(append_failure(&commands, ": ", "can't be committed")),
                    _ => None,
                }
            }
            RowContent::Results(requests) if requests[0].status() == RequestStatus::Doomed => {
                let subjects = name_requests_as_sentence_subject(requests);
                let failure = match requests.len() {
                    _ if !requests.iter().any(is_confirmed) => "can no longer be committed",
                    1 => "is replaced by another entry",
                    _ => "are replaced by other entries",
                };
                Some(append_failure(&subjects, " ", failure))
            }
            RowContent::Entries(entries) if entries.committed + entries.lost == 0 => {
                Some(Wordings::from([describe_appended_entries(entries, &self.names)?]))
            }
            RowContent::Election(election) if election.winner.is_none() => Some(to_plain_sentences(
                &describe_unfinished_elections(election, &self.names)?,
            )),
            RowContent::Workload(workload) if workload.done + workload.refused + workload.unknown > 0 => {
                let without_waiting = WorkloadSummary {
                    waiting: 0,
                    ..*workload
                };
                Some(to_plain_sentences(&describe_workload(without_waiting)))
            }
            _ => None,
        }
    }
}

fn is_confirmed(request: &TrackedRequest) -> bool {
    matches!(request.answer, Some(RequestAnswer::Done(_)))
}

/// Returns e.g. `S1 appends x=1 … x=3`, or `None` if the row names no leader.
fn describe_appended_entries(
    entries: &EntriesWithoutRequests,
    names: &ServerNames,
) -> Option<StyledSentence> {
    let leader = names.of(entries.leader?);
    let mut sentence = vec![
        plain_part(format!("{leader} appends ")),
        entry_part(&entries.first, false),
    ];
    if entries.count > 1 {
        sentence.extend([plain_part(" … "), entry_part(&entries.last, false)]);
    }
    Some(sentence)
}

/// Returns e.g. `S1 asks for votes in terms 2–4`. Returns `None` unless the
/// usual wording would say "no winner yet".
fn describe_unfinished_elections(election: &ElectionSummary, names: &ServerNames) -> Option<Wordings> {
    let first_term = election.first_term;
    let last_term = election.last_term;
    if !election.is_past_pre_vote || !election.is_pending || first_term == last_term {
        return None;
    }

    let candidates_ask = format_servers_with_verb(names, election.candidates.keys(), "asks", "ask");
    Some(Wordings::from([
        format!("{candidates_ask} for votes in terms {first_term}–{last_term}"),
        format!("Elections in terms {first_term}–{last_term}"),
    ]))
}

/// Ends each of the `beginnings` with `separator` and with `failure`, styled as a bad result.
fn append_failure(beginnings: &[StyledSentence], separator: &str, failure: &str) -> Wordings<StyledSentence> {
    let result = styled_part(failure, SentenceTone::Bad);
    build_result_sentence_variants(beginnings, separator, &result, &[String::new()])
}
