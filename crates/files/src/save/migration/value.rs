//! RON values as text. `ron::Value` would lose the names of variants, and the last digits of times.

use std::fmt;

use raft_play_syntax::{past, skip_blank};

use super::super::locate::parts;

/// Returns a text without its comments.
pub(in crate::save) fn without_comments(mut rest: &str) -> String {
    let mut kept = String::with_capacity(rest.len());
    while let Some(letter) = rest.chars().next() {
        let after = past(rest, letter);
        kept.push_str(if letter == '/' {
            " "
        } else {
            &rest[..rest.len() - after.len()]
        });
        rest = after;
    }
    kept
}

/// Returns the name before the brackets of a value, and the parts between them.
pub(in crate::save) fn split(value: &str) -> (&str, Vec<&str>) {
    let (Some(open), Some(close)) = (value.find(['(', '[']), value.rfind([')', ']'])) else {
        return (value, Vec::new());
    };
    let inner = parts(value, open + 1..close).into_iter();
    (
        value[..open].trim(),
        inner.map(|part| value[part].trim()).collect(),
    )
}

/// Returns the parts of a tuple, or `None` if it has another length.
pub(super) fn tuple<const N: usize>(value: &str) -> Option<[&str; N]> {
    split(value).1.try_into().ok()
}

/// Converts each element of a list, and joins the results with commas.
pub(super) fn joined(list: &str, convert: impl FnMut(&str) -> Option<String>) -> Option<String> {
    let converted: Option<Vec<String>> = split(list).1.into_iter().map(convert).collect();
    Some(converted?.join(", "))
}

/// A struct, or a variant with named fields. Fields with the value `None` count as missing.
#[derive(Default)]
pub(super) struct RonFields {
    /// Name of the variant. It is empty for a struct.
    pub(super) variant: &'static str,
    fields: Vec<(String, String)>,
}

impl RonFields {
    /// Reads the fields, without the name before them. Returns `None` for other kinds of values.
    pub(super) fn of(value: &str) -> Option<Self> {
        let mut fields = Vec::new();
        for field in split(value.ends_with(')').then_some(value)?).1 {
            let (name, value) = field.split_once(':')?;
            let value = skip_blank(value);
            let [value] = if value.starts_with("Some") {
                tuple(value)?
            } else {
                [value]
            };
            if value != "None" {
                fields.push((name.trim().to_owned(), value.to_owned()));
            }
        }
        Some(Self { variant: "", fields })
    }

    /// Returns a value after `change` has changed its fields.
    pub(super) fn changed(value: &str, change: impl FnOnce(&mut Self) -> Option<()>) -> Option<String> {
        let mut fields = Self::of(value)?;
        change(&mut fields)?;
        Some(fields.to_string())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.fields
            .iter()
            .find(|(own, _)| own == name)
            .map(|(_, value)| value.as_str())
    }

    pub(super) fn take(&mut self, name: &str) -> Option<String> {
        let place = self.fields.iter().position(|(own, _)| own == name)?;
        Some(self.fields.remove(place).1)
    }

    /// Adds a field unless it exists.
    pub(super) fn add(&mut self, name: &str, value: impl Into<String>) -> &mut Self {
        if self.get(name).is_none() {
            self.fields.push((name.to_owned(), value.into()));
        }
        self
    }

    pub(super) fn rename(&mut self, old: &str, new: &str) -> &mut Self {
        match self.take(old) {
            Some(value) => self.add(new, value),
            None => self,
        }
    }

    /// Converts a field if it exists. Returns `None` if the conversion fails.
    pub(super) fn convert(&mut self, name: &str, convert: impl FnOnce(&str) -> Option<String>) -> Option<()> {
        if let Some((_, value)) = self.fields.iter_mut().find(|(own, _)| own == name) {
            *value = convert(value)?;
        }
        Some(())
    }

    /// Converts each element of a list.
    pub(super) fn convert_each(
        &mut self,
        name: &str,
        convert: impl FnMut(&str) -> Option<String>,
    ) -> Option<()> {
        self.convert(name, |list| Some(format!("[{}]", joined(list, convert)?)))
    }

    /// Changes a field that is a struct.
    pub(super) fn change(&mut self, name: &str, change: impl FnOnce(&mut Self) -> Option<()>) -> Option<()> {
        self.convert(name, |value| Self::changed(value, change))
    }

    /// Changes each struct in a list.
    pub(super) fn change_each(
        &mut self,
        name: &str,
        mut change: impl FnMut(&mut Self) -> Option<()>,
    ) -> Option<()> {
        self.convert_each(name, |value| Self::changed(value, &mut change))
    }
}

impl fmt::Display for RonFields {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}(", self.variant)?;
        for (name, value) in &self.fields {
            write!(formatter, "{name}: {value}, ")?;
        }
        formatter.write_str(")")
    }
}
