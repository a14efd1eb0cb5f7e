//! Per-student variants of a task, so that each student gets different numbers and a different run.

use std::collections::BTreeMap;

use raft_play_syntax::scanner::{is_comment, split_into_tokens};
use unicode_normalization::UnicodeNormalization as _;

use crate::digest::number_below;
use crate::save::start_labels::StartStateLabels;

/// Upper limit of seeds, so that they are easy to read out and to type.
const SEED_COUNT: u64 = 1_000_000;

/// Maximum number of values of a placeholder.
const VALUES_MAX: usize = 100;

/// The parts of a task that differ between students: the placeholder values and the seed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variant {
    /// Name of the student. `None` is the task as its author wrote it, with the first values.
    pub student: Option<String>,
    /// Seed of the run. `None` is the author's seed.
    pub seed: Option<u64>,
    /// The text that selects the values and the seed, together with the student's name.
    pub key: Option<String>,
    /// The placeholders, such as `{n}`, and their values.
    substitutions: Vec<(String, String)>,
    /// The labels of the starting state, which can depend on placeholders, too.
    pub(super) labels: StartStateLabels,
}

/// The form of a student's name that selects the variant.
#[derive(Clone, Copy, Debug)]
pub(super) enum StudentNameMatching {
    /// All names with the same [`plain_name`] have the same variant.
    Normalized,
    /// The name as it was typed, except for surrounding whitespace.
    Exact,
}

/// Normalizes the Unicode form, case and spacing of a name: `Jörg  Weiß` becomes `jörg weiss`.
pub fn plain_name(name: &str) -> String {
    // Converting to upper case first turns `ß` into `ss`.
    let case_folded: String = name
        .nfkd()
        .flat_map(char::to_uppercase)
        .flat_map(char::to_lowercase)
        .nfkc()
        .collect();
    case_folded.split_whitespace().collect::<Vec<_>>().join(" ")
}

impl Variant {
    /// Selects a student's seed and placeholder values by hashing `key` with the student's name.
    /// Without a student, selects the author's variant: the first values, and no seed.
    ///
    /// # Errors
    ///
    /// Describes a placeholder or a value that is not allowed.
    pub(super) fn select_for_student(
        key: &str,
        possible_values: &BTreeMap<String, Vec<String>>,
        student: Option<(&str, StudentNameMatching)>,
    ) -> Result<Self, String> {
        let Some((student_name, name_matching)) = student else {
            return Ok(Self {
                substitutions: choose_substitutions(possible_values, |_, _| 0)?,
                ..Self::default()
            });
        };

        let hashed_name = match name_matching {
            StudentNameMatching::Normalized => plain_name(student_name),
            StudentNameMatching::Exact => student_name.trim().to_owned(),
        };
        let choose_index = |placeholder_name: &str, value_count: usize| {
            let index = number_below(
                value_count as u64,
                &format!("{key}\n{hashed_name}\n{placeholder_name}"),
            );
            usize::try_from(index).unwrap_or_default()
        };

        Ok(Self {
            student: Some(student_name.trim().to_owned()),
            key: Some(key.to_owned()),
            seed: Some(number_below(SEED_COUNT, &format!("{key}\n{hashed_name}"))),
            substitutions: choose_substitutions(possible_values, choose_index)?,
            labels: StartStateLabels::default(),
        })
    }

    /// Returns variants that together use every value of every placeholder at least once.
    ///
    /// # Errors
    ///
    /// Describes a placeholder or a value that is not allowed.
    pub(super) fn list_covering_all_values(
        possible_values: &BTreeMap<String, Vec<String>>,
    ) -> Result<Vec<Self>, String> {
        // Even a task without placeholders has one variant.
        let longest_list = possible_values.values().map(Vec::len).max().unwrap_or_default();
        let variant_count = longest_list.max(1);

        // Variant N takes value N of each placeholder. Shorter lists wrap around.
        let mut variants = Vec::new();
        for index in 0..variant_count {
            let substitutions =
                choose_substitutions(possible_values, |_, value_count| index % value_count.max(1))?;
            variants.push(Self {
                substitutions,
                ..Self::default()
            });
        }
        Ok(variants)
    }

    /// Returns the value of each placeholder, keyed by its name without braces, e.g. `n`.
    pub(super) fn values_by_name(&self) -> BTreeMap<String, String> {
        let mut values = BTreeMap::new();
        for (placeholder, value) in &self.substitutions {
            let name = placeholder.trim_matches(['{', '}']);
            values.insert(name.to_owned(), value.clone());
        }
        values
    }

    /// Returns a copy of this variant in which `new_values` override the placeholder values.
    ///
    /// Returns `None` if one of them is not among the `possible_values` of its placeholder.
    pub(super) fn with_values(
        &self,
        new_values: &BTreeMap<String, String>,
        possible_values: &BTreeMap<String, Vec<String>>,
    ) -> Option<Self> {
        let mut values = self.values_by_name();
        for (name, value) in new_values {
            if !possible_values.get(name)?.contains(value) {
                return None;
            }
            values.insert(name.clone(), value.clone());
        }

        let substitutions = values
            .into_iter()
            .map(|(name, value)| (format_placeholder(&name), value))
            .collect();
        Some(Self {
            substitutions,
            ..self.clone()
        })
    }

    /// Replaces the placeholders in a text with their values, e.g. `S{n}` with `S1`.
    pub fn fill(&self, text: &str) -> String {
        let mut filled_text = text.to_owned();
        for (placeholder, value) in &self.substitutions {
            filled_text = filled_text.replace(placeholder, value);
        }
        filled_text
    }

    /// Returns the first of this variant's placeholders that `text` does not contain.
    pub(super) fn find_unused_placeholder(&self, text: &str) -> Option<&str> {
        self.substitutions
            .iter()
            .map(|(placeholder, _)| placeholder.as_str())
            .find(|placeholder| !text.contains(placeholder))
    }
}

/// Validates each placeholder, and picks one of its values. Returns pairs such as `("{n}", "1")`.
///
/// `choose_index` receives the placeholder's name and its number of values.
fn choose_substitutions(
    possible_values: &BTreeMap<String, Vec<String>>,
    choose_index: impl Fn(&str, usize) -> usize,
) -> Result<Vec<(String, String)>, String> {
    let mut substitutions = Vec::new();
    for (name, values) in possible_values {
        validate_placeholder(name, values)?;

        let Some(value) = values.get(choose_index(name, values.len())) else {
            return Err(format!("`{name}` needs at least one value"));
        };
        substitutions.push((format_placeholder(name), value.clone()));
    }
    Ok(substitutions)
}

/// Checks a placeholder's name, its number of values, and the characters in each value.
fn validate_placeholder(name: &str, values: &[String]) -> Result<(), String> {
    if !is_placeholder_name(name) {
        return Err("the name of a placeholder has only letters and digits".to_owned());
    }
    if values.len() > VALUES_MAX {
        return Err(format!("`{name}` has more than {VALUES_MAX} values"));
    }

    // Values are pasted into the task's text, where these characters could change its structure.
    let is_forbidden = |character: char| "\"\\{}".contains(character) || character.is_control();
    if values.iter().any(|value| value.contains(is_forbidden)) {
        return Err(format!(
            "a value of `{name}` contains a quotation mark, a brace, a backslash or a control character"
        ));
    }
    Ok(())
}

fn is_placeholder_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(char::is_alphanumeric)
}

/// Returns e.g. `{n}` for the name `n`.
fn format_placeholder(name: &str) -> String {
    format!("{{{name}}}")
}

/// Returns the first placeholder in a task's text, e.g. `{n}` in `Stop S{n}`, and the number of its
/// line. Ignores comments.
pub(super) fn find_placeholder(task_text: &str) -> Option<(usize, String)> {
    // Keep the line breaks of the comments, so that the lines keep their numbers.
    let mut text = String::new();
    for token in split_into_tokens(task_text) {
        if is_comment(token) {
            text.extend(token.matches('\n'));
        } else {
            text += token;
        }
    }

    // A line that looks like a comment is also ignored within a string.
    let mut lines = (1..)
        .zip(text.lines())
        .filter(|(_, line)| !line.trim_start().starts_with("//"));
    lines.find_map(|(line_number, line)| {
        // A placeholder ends with `}`, so it can only be at the end of one of these pieces.
        let placeholder = line.split_inclusive('}').find_map(find_trailing_placeholder)?;
        Some((line_number, placeholder.to_owned()))
    })
}

/// Returns the placeholder that `text` ends with, if any.
fn find_trailing_placeholder(text: &str) -> Option<&str> {
    let candidate = &text[text.rfind('{')?..];
    let name = candidate.strip_prefix('{')?.strip_suffix('}')?;
    is_placeholder_name(name).then_some(candidate)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_student_has_a_variant_that_stays_the_same() {
        let variants = BTreeMap::from([
            ("n".to_owned(), ["1", "2", "3"].map(str::to_owned).to_vec()),
            ("v".to_owned(), ["7", "8"].map(str::to_owned).to_vec()),
        ]);
        let variant_of = |student: Option<&str>| {
            let student = student.map(|name| (name, StudentNameMatching::Normalized));
            Variant::select_for_student("A task", &variants, student).unwrap()
        };

        assert_eq!(
            variant_of(None).fill("S{n} has {v}, {other}"),
            "S1 has 7, {other}"
        );
        assert_eq!(variant_of(None).seed, None);
        assert_eq!(variant_of(Some("anna")), variant_of(Some(" anna ")));
        assert_eq!(
            variant_of(Some("Jörg  Weiß")).seed,
            variant_of(Some("jo\u{308}rg\u{a0}WEISS")).seed
        );
        assert_ne!(variant_of(Some("anna")).seed, variant_of(Some("ben")).seed);

        // Variants must not change in later versions: students would lose their solutions.
        assert_eq!(
            (
                variant_of(Some("anna")).fill("{n} {v}"),
                variant_of(Some("anna")).seed
            ),
            ("3 8".to_owned(), Some(140_481))
        );

        let filled = |number: u32| variant_of(Some(&number.to_string())).fill("{n} {v}");
        assert_eq!(
            (0..60).map(filled).collect::<BTreeSet<_>>().len(),
            6,
            "all combinations occur"
        );
    }

    #[test]
    fn values_can_not_change_the_structure_of_the_task() {
        let error = |name: &str, values: &[&str]| {
            let values = values.iter().map(|value| (*value).to_owned()).collect();
            Variant::select_for_student("A task", &BTreeMap::from([(name.to_owned(), values)]), None)
                .unwrap_err()
        };
        assert!(error("n", &["1", "\", most: 9"]).contains("quotation mark"));
        assert!(error("n", &[]).contains("needs at least one value"));
        assert!(error("n", &["1"; VALUES_MAX + 1]).contains("more than 100 values"));
        assert!(error("the server", &["1"]).contains("only letters and digits"));
    }
}
