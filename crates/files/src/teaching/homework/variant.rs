//! Individual variants of a task, so that each student has other numbers and another run.

use std::collections::BTreeMap;

use unicode_normalization::UnicodeNormalization as _;

use crate::digest::number_below;
use crate::save::start_labels::StartStateLabels;

/// Upper limit of seeds, so that they are easy to read out and to type.
const SEEDS: u64 = 1_000_000;

/// Maximum number of values of a placeholder.
const VALUES_MAX: usize = 100;

/// Individual parts of a task: a value for each placeholder, and the seed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variant {
    /// Name of the student. `None` is the task as its author wrote it, with the first values.
    pub student: Option<String>,
    /// Seed of the run. `None` is the author's seed.
    pub seed: Option<u64>,
    /// The text that selects the values and the seed, together with the student's name.
    #[doc(hidden)]
    pub key: Option<String>,
    /// The placeholders, such as `{n}`, and their values.
    values: Vec<(String, String)>,
    /// The labels of the start, which can contain placeholders, too.
    pub(super) labels: StartStateLabels,
}

/// The form of a name that selects a variant.
#[derive(Clone, Copy, Debug)]
pub(super) enum StudentNameMatching {
    /// All names with the same [`plain_name`] have the same variant.
    Any,
    /// The exact letters.
    Typed,
}

/// Returns a text that is equal for all Unicode forms, cases and spacings of a name.
pub fn plain_name(name: &str) -> String {
    // The way through capitals makes `ß` equal to `ss`.
    let letters: String = name
        .nfkd()
        .flat_map(char::to_uppercase)
        .flat_map(char::to_lowercase)
        .nfkc()
        .collect();
    letters.split_whitespace().collect::<Vec<_>>().join(" ")
}

impl Variant {
    /// Selects the values of a student. `variants` contains the possible values of each placeholder.
    ///
    /// # Errors
    ///
    /// Describes a placeholder or a value that is not allowed.
    pub(super) fn of(
        key: &str,
        variants: &BTreeMap<String, Vec<String>>,
        student: Option<(&str, StudentNameMatching)>,
    ) -> Result<Self, String> {
        let name = student.map(|(name, _)| name.trim().to_owned());
        let student = student.map(|(name, spelling)| match spelling {
            StudentNameMatching::Any => plain_name(name),
            StudentNameMatching::Typed => name.trim().to_owned(),
        });
        let student = student.as_deref();
        let place = |name: &str, count: usize| {
            let place = student.map_or(0, |student| {
                number_below(count as u64, &format!("{key}\n{student}\n{name}"))
            });
            usize::try_from(place).unwrap_or_default()
        };
        Ok(Self {
            student: name,
            key: student.map(|_| key.to_owned()),
            seed: student.map(|student| number_below(SEEDS, &format!("{key}\n{student}"))),
            values: values(variants, place)?,
            labels: StartStateLabels::default(),
        })
    }

    /// Returns variants that contain every value of every placeholder at least once.
    ///
    /// # Errors
    ///
    /// Those of [`of`](Self::of).
    pub(super) fn all(variants: &BTreeMap<String, Vec<String>>) -> Result<Vec<Self>, String> {
        let most = variants.values().map(Vec::len).max().unwrap_or_default();
        let nth = |nth: usize| {
            Ok(Self {
                values: values(variants, |_, count| nth % count.max(1))?,
                ..Self::default()
            })
        };
        (0..most.max(1)).map(nth).collect()
    }

    /// Returns the value of each placeholder, by its name.
    pub(super) fn values(&self) -> BTreeMap<String, String> {
        let named = |(placeholder, value): &(String, String)| {
            (placeholder.trim_matches(['{', '}']).to_owned(), value.clone())
        };
        self.values.iter().map(named).collect()
    }

    /// Returns this variant with chosen values, or `None` if `variants` does not offer one of them. Other
    /// placeholders keep their values.
    pub(super) fn with(
        &self,
        chosen: &BTreeMap<String, String>,
        variants: &BTreeMap<String, Vec<String>>,
    ) -> Option<Self> {
        let mut values = self.values();
        for (name, value) in chosen {
            let offered = variants.get(name)?.iter().find(|offered| *offered == value)?;
            values.insert(name.clone(), offered.clone());
        }
        let values = values
            .into_iter()
            .map(|(name, value)| (format!("{{{name}}}"), value));
        Some(Self {
            values: values.collect(),
            ..self.clone()
        })
    }

    /// Replaces the placeholders in a text.
    pub fn fill(&self, text: &str) -> String {
        let replace =
            |text: String, (placeholder, value): &(String, String)| text.replace(placeholder, value);
        self.values.iter().fold(text.to_owned(), replace)
    }

    /// Returns the first placeholder that a text does not contain.
    pub(super) fn unused(&self, text: &str) -> Option<&str> {
        let mut placeholders = self.values.iter().map(|(placeholder, _)| placeholder.as_str());
        placeholders.find(|placeholder| !text.contains(placeholder))
    }
}

/// Selects a value for each placeholder. `choose` gets the name of the placeholder and the number of
/// its values.
fn values(
    variants: &BTreeMap<String, Vec<String>>,
    choose: impl Fn(&str, usize) -> usize,
) -> Result<Vec<(String, String)>, String> {
    let mut values = Vec::new();
    for (name, possible) in variants {
        if name.is_empty() || !name.chars().all(char::is_alphanumeric) {
            return Err("the name of a placeholder has only letters and digits".to_owned());
        }
        if possible.len() > VALUES_MAX {
            return Err(format!("`{name}` has more than {VALUES_MAX} values"));
        }
        // The values become part of the task, where these characters have a meaning.
        let is_odd =
            |value: &String| value.contains(|letter: char| "\"\\{}".contains(letter) || letter.is_control());
        if possible.iter().any(is_odd) {
            return Err(format!(
                "a value of `{name}` contains a quotation mark, a brace, a backslash or a control character"
            ));
        }
        let value = possible.get(choose(name, possible.len()));
        let value = value.ok_or_else(|| format!("`{name}` needs at least one value"))?;
        values.push((format!("{{{name}}}"), value.clone()));
    }
    Ok(values)
}

/// Returns the first placeholder in a text, such as `{n}`. Ignores lines that are comments.
pub(super) fn placeholder_in(text: &str) -> Option<&str> {
    let lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    lines.flat_map(|line| line.split_inclusive('}')).find_map(|part| {
        let found = &part[part.rfind('{')?..];
        let name = found.strip_prefix('{')?.strip_suffix('}')?;
        (!name.is_empty() && name.chars().all(char::is_alphanumeric)).then_some(found)
    })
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
        let of = |student: Option<&str>| {
            Variant::of(
                "A task",
                &variants,
                student.map(|name| (name, StudentNameMatching::Any)),
            )
            .unwrap()
        };
        assert_eq!(of(None).fill("S{n} has {v}, {other}"), "S1 has 7, {other}");
        assert_eq!(of(None).seed, None);
        assert_eq!(of(Some("anna")), of(Some(" anna ")));
        assert_eq!(
            of(Some("Jörg  Weiß")).seed,
            of(Some("jo\u{308}rg\u{a0}WEISS")).seed
        );
        assert_ne!(of(Some("anna")).seed, of(Some("ben")).seed);
        // Variants must not change in later versions: students would lose their solutions.
        assert_eq!(
            (of(Some("anna")).fill("{n} {v}"), of(Some("anna")).seed),
            ("3 8".to_owned(), Some(140_481))
        );
        let filled = |number: u32| of(Some(&number.to_string())).fill("{n} {v}");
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
            Variant::of("A task", &BTreeMap::from([(name.to_owned(), values)]), None).unwrap_err()
        };
        assert!(error("n", &["1", "\", most: 9"]).contains("quotation mark"));
        assert!(error("n", &[]).contains("needs at least one value"));
        assert!(error("n", &["1"; VALUES_MAX + 1]).contains("more than 100 values"));
        assert!(error("the server", &["1"]).contains("only letters and digits"));
    }
}
