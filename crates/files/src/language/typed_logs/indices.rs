//! Finds the row of indices. It counts up by one, but so does the log `1 2 3`.

use super::label::{self, LogRowLabel};
use super::names::number_in;
use super::pieces::is_number;
use super::row::{LogRowLimits, TypedLogRow};
use super::{ENTRIES_MAX, LogNotationAmbiguity, TypedLogsError};

/// The number of entries from which a log rarely counts up by chance.
const TELLING: usize = 3;

/// The meaning of the row of indices.
#[derive(Default)]
pub(super) struct LogTableIndexHeader {
    /// The number of entries before the first column.
    pub(super) unwritten: u64,
    pub(super) ambiguity: Option<LogNotationAmbiguity>,
}

/// A row whose numbers count up by one.
struct CandidateIndexRow {
    first: u64,
    count: usize,
    title: IndexRowTitle,
}

/// The words around such numbers.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IndexRowTitle {
    None,
    /// `index:`, `#`, or a remark such as `<- entry number`.
    OfIndices,
    /// `slot:` or `Alice:`.
    Word,
    /// `i:` or `A:`.
    Letter,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum IndexRowInterpretation {
    Indices,
    ProbablyIndices,
    ProbablyLog,
    Log,
}

/// Removes the row of indices, which stands above or below the logs.
pub(super) fn take(rows: &mut Vec<String>, is_pasted: bool) -> Result<LogTableIndexHeader, TypedLogsError> {
    let mut header = LogTableIndexHeader::default();
    if rows.len() < 2 {
        return Ok(header);
    }

    for place in [0, rows.len() - 1] {
        let Some(counting) = CandidateIndexRow::of(&rows[place]) else {
            continue;
        };
        if place > 0 && counting.title != IndexRowTitle::OfIndices {
            continue;
        }

        // A row that can't be read gets its error later.
        let others = rows.iter().enumerate().filter(|(other, _)| *other != place);
        let others: Vec<TypedLogRow> = others
            .filter_map(|(_, text)| TypedLogRow::read(text, LogRowLimits::NONE).ok())
            .collect();
        match counting.reading(&others, is_pasted)? {
            IndexRowInterpretation::Log => {}
            IndexRowInterpretation::ProbablyLog => header.ambiguity = Some(LogNotationAmbiguity::ReadAsLog),
            interpretation => {
                rows.remove(place);
                return Ok(LogTableIndexHeader {
                    unwritten: counting
                        .unwritten()
                        .ok_or(TypedLogsError::FirstIndex(counting.first))?,
                    ambiguity: (interpretation == IndexRowInterpretation::ProbablyIndices)
                        .then_some(LogNotationAmbiguity::ReadAsIndices),
                });
            }
        }
    }
    Ok(header)
}

/// Returns the number of entries before a row that is known to have indices.
pub(super) fn unwritten_before(row: &str) -> Option<u64> {
    CandidateIndexRow::of(row)?.unwritten()
}

impl CandidateIndexRow {
    fn of(row: &str) -> Option<Self> {
        let (label, rest) = row.split_once([':', '=']).unwrap_or(("", row));
        let (rest, remark) = rest.split_at(
            rest.find(['<', '←', '#', '('])
                .filter(|at| has_digit(&rest[..*at]))
                .unwrap_or(rest.len()),
        );
        let words = |text: &str| -> Vec<String> {
            let words = text.split(|sign: char| !sign.is_alphanumeric() && sign != '#');
            words
                .filter(|word| !word.is_empty())
                .map(str::to_lowercase)
                .collect()
        };

        let (mut before, mut numbers) = (words(label), words(rest));
        before.extend(numbers.drain(..numbers.iter().position(|word| is_number(word))?));
        let first = u64::from(numbers[0].parse::<u32>().ok()?);
        let counts_up = numbers
            .iter()
            .zip(first..)
            .all(|(word, index)| word.parse() == Ok(index));

        // Only a server has a number in its name, a role or a current term.
        let after = words(remark);
        let is_of_server = |word: &String| has_digit(word) || label::is_attribute(word);
        if !counts_up || before.iter().chain(&after).any(is_of_server) {
            return None;
        }

        let is_named = LogRowLabel::of(label).is_some_and(|label| label.name.is_some());
        let title = match &*before.concat() {
            "index" | "indices" | "indexes" | "idx" | "logindex" => IndexRowTitle::OfIndices,
            title if title.contains('#') || (!after.is_empty() && !is_named) => IndexRowTitle::OfIndices,
            _ if !after.is_empty() => return None,
            "" => IndexRowTitle::None,
            _ if before.last().is_some_and(|word| word.chars().count() == 1) => IndexRowTitle::Letter,
            _ => IndexRowTitle::Word,
        };
        Some(Self {
            first,
            count: numbers.len(),
            title,
        })
    }

    fn unwritten(&self) -> Option<u64> {
        (1..=ENTRIES_MAX).contains(&self.first).then(|| self.first - 1)
    }

    /// Decides by the other rows.
    fn reading(
        &self,
        others: &[TypedLogRow],
        is_pasted: bool,
    ) -> Result<IndexRowInterpretation, TypedLogsError> {
        let names = || others.iter().filter_map(|row| row.name.as_deref());
        let are_all_named = others.iter().all(|row| row.name.is_some() || row.leads);
        let are_numbered = names().all(|name| number_in(name).is_some());
        let is_word = |name: &str| {
            !has_digit(name) && name.trim_matches(['(', ')']).chars().count() > 1 && !label::is_leader(name)
        };
        let lacks_first_server = are_numbered && names().all(|name| number_in(name) > Some(1));

        // Indices span the longest log. As a log, the row would probably begin like another one.
        let spans_logs = others.iter().all(|row| row.entries.len() <= self.count);
        let begins_like = |row: &TypedLogRow, least: usize| {
            let terms = row.entries.iter().map(|entry| entry.term).take(2);
            row.entries.len() >= least && terms.zip(self.first..).all(|(term, own)| term == own)
        };
        let log_unless_alone = |least: usize| {
            let is_alone = !others.iter().any(|row| begins_like(row, least));
            if spans_logs && self.count >= TELLING && is_alone {
                IndexRowInterpretation::ProbablyLog
            } else {
                IndexRowInterpretation::Log
            }
        };

        Ok(match self.title {
            IndexRowTitle::OfIndices => IndexRowInterpretation::Indices,
            IndexRowTitle::Word
                if !names().any(is_word) && ((spans_logs && self.count > 1) || self.first > 1) =>
            {
                IndexRowInterpretation::ProbablyIndices
            }
            IndexRowTitle::Word => log_unless_alone(2),
            IndexRowTitle::Letter if are_numbered => log_unless_alone(2),
            IndexRowTitle::Letter => IndexRowInterpretation::Log,

            IndexRowTitle::None if are_all_named && lacks_first_server => IndexRowInterpretation::Log,
            IndexRowTitle::None if are_all_named && is_pasted && (spans_logs || self.first == 1) => {
                IndexRowInterpretation::Indices
            }
            IndexRowTitle::None if are_all_named && are_numbered && (spans_logs || self.first > 1) => {
                IndexRowInterpretation::Indices
            }
            // Figure 7 has a log without a name above (a) to (f).
            IndexRowTitle::None if are_all_named && spans_logs => {
                if others.iter().any(|row| begins_like(row, 2)) {
                    IndexRowInterpretation::ProbablyLog
                } else {
                    IndexRowInterpretation::ProbablyIndices
                }
            }
            IndexRowTitle::None if is_pasted && self.first == 1 && self.count > TELLING => {
                return Err(TypedLogsError::TwoReadings);
            }
            IndexRowTitle::None => log_unless_alone(1),
        })
    }
}

fn has_digit(text: &str) -> bool {
    text.contains(|sign: char| sign.is_ascii_digit())
}
