//! The words for a closed row, while later rows are visible below it.
//!
//! A word such as "pending" or "yet" is about the present. In a closed row it would contradict a later one, so
//! that row says only what has happened.

use super::request::{combined, heads, heads_of_results};
use super::{SentenceTone, StyledSentence, entry, of_workload, piece, plain, subject};
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::{RequestStatus, RowContent, WorkloadSummary};

impl StoryRow {
    /// Like [`sentences`](Self::sentences), for a list of rows that is redrawn as time passes.
    pub fn sentences_in_list(&self, passed: usize) -> Vec<StyledSentence> {
        // A row that has not begun is shown as it will end.
        let shown_after = if self.first < passed { passed } else { usize::MAX };
        if !self.is_open_after(shown_after)
            && let Some(sentences) = self.timeless_sentences(self.after(passed))
        {
            return sentences;
        }
        self.sentences(passed)
    }

    /// Returns `None` if the usual words stay true.
    fn timeless_sentences(&self, content: &RowContent) -> Option<Vec<StyledSentence>> {
        let texts = match content {
            RowContent::Request(request) => {
                let heads = heads(request, self);
                return match request.status() {
                    RequestStatus::Waits => Some(heads),
                    RequestStatus::Doomed => Some(with_result(&heads, ": ", "can't be committed")),
                    _ => None,
                };
            }
            RowContent::Results(requests) if requests[0].status() == RequestStatus::Doomed => {
                let heads = heads_of_results(requests);
                return Some(with_result(&heads, " ", "can no longer be committed"));
            }
            RowContent::Entries(entries) if entries.committed + entries.lost == 0 => {
                let appends = plain(format!("{} appends ", self.names.of(entries.leader?)));
                let mut sentence = vec![appends, entry(&entries.first, false)];
                if entries.count > 1 {
                    sentence.extend([plain(" … "), entry(&entries.last, false)]);
                }
                return Some(vec![sentence]);
            }
            RowContent::Election(election) if election.winner.is_none() => {
                let (first, last) = (election.first, election.last);
                if !election.is_real || !election.is_pending || first == last {
                    return None;
                }
                let ask = subject(&self.names, election.candidates.keys(), "asks", "ask");
                vec![
                    format!("{ask} for votes in terms {first}–{last}"),
                    format!("Elections in terms {first}–{last}"),
                ]
            }
            RowContent::Workload(workload) if workload.done + workload.refused + workload.unknown > 0 => {
                of_workload(WorkloadSummary {
                    waiting: 0,
                    ..*workload
                })
            }
            RowContent::Violation(violation) if violation.is_side_effect => vec![
                format!("An unsafe step: {}. {}", violation.title, violation.detail),
                "An unsafe step".to_owned(),
            ],
            _ => return None,
        };
        Some(texts.into_iter().map(|text| vec![plain(text)]).collect())
    }
}

fn with_result(heads: &[StyledSentence], joint: &str, failure: &str) -> Vec<StyledSentence> {
    combined(heads, joint, &piece(failure, SentenceTone::Bad), &[String::new()])
}
