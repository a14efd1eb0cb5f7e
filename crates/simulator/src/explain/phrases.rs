//! Plurals, lists and shortened texts, for the messages of all crates.

use std::fmt::{self, Display};

use raft_consensus::types::LogIndex;

/// Returns the form of a noun, a verb or a pronoun that agrees with `count`, e.g. `is` or `are`.
pub fn choose_form<'a, N>(count: N, singular: &'a str, plural: &'a str) -> &'a str
where
    N: Copy + PartialEq + From<u8>,
{
    if count == N::from(1) { singular } else { plural }
}

/// Returns a number with its noun, e.g. `1 copy` or `3 copies`.
pub fn format_count<N>(count: N, singular: &str, plural: &str) -> String
where
    N: Copy + Display + PartialEq + From<u8>,
{
    format!("{count} {}", choose_form(count, singular, plural))
}

/// Returns `a`, `a and b`, or `a, b and c`.
pub fn join_with_and(items: impl IntoIterator<Item = impl Display>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    match &items[..] {
        [] => String::new(),
        [only] => only.clone(),
        [others @ .., last] => format!("{} and {last}", others.join(", ")),
    }
}

/// Returns the first `max_chars` characters of a text, followed by `…` if there are more.
///
/// This counts characters. A text that must fit on the screen is measured in columns instead.
pub fn shorten(text: &str, max_chars: usize) -> String {
    match text.char_indices().nth(max_chars) {
        Some((cut_offset, _)) => format!("{}…", &text[..cut_offset]),
        None => text.to_owned(),
    }
}

/// Returns e.g. `entry 5` or `entries 3–5`.
pub fn format_entry_range(first: LogIndex, last: LogIndex) -> String {
    if first == last {
        format!("entry {first}")
    } else {
        format!("entries {first}–{last}")
    }
}

/// A share in parts per million. It is displayed exactly, e.g. as `2.5 %`, or with `{:#}` as `2.5%`.
#[derive(Clone, Copy, Debug)]
pub struct Percentage<T>(pub T);

impl<T: Copy + Into<f64>> Display for Percentage<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        const PPM_PER_PERCENT: f64 = 10_000.0;

        let gap = if formatter.alternate() { "" } else { " " };
        write!(formatter, "{}{gap}%", self.0.into() / PPM_PER_PERCENT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_count_of_one_is_singular() {
        let counts = [0_u64, 1, 2].map(|count| format_count(count, "copy", "copies"));
        assert_eq!(counts, ["0 copies", "1 copy", "2 copies"]);

        let verbs = [0, 1, 2].map(|count| choose_form(count, "is", "are"));
        assert_eq!(verbs, ["are", "is", "are"]);
    }

    #[test]
    fn percentages_are_exact_and_have_no_trailing_zeros() {
        let texts = [300_000, 25_000, 1].map(|ppm| Percentage(ppm).to_string());
        assert_eq!(texts, ["30 %", "2.5 %", "0.0001 %"]);
        assert_eq!(format!("{:#}", Percentage(-5_000)), "-0.5%");
    }

    #[test]
    fn a_list_has_and_before_its_last_item() {
        let lists = [0, 1, 2, 3].map(|length| join_with_and(1..=length));
        assert_eq!(lists, ["", "1", "1 and 2", "1, 2 and 3"]);
    }

    #[test]
    fn shortening_counts_characters_and_marks_only_a_real_cut() {
        assert_eq!(shorten("größe", 5), "größe");
        assert_eq!(shorten("größe", 4), "größ…");
    }
}
