//! Edits RON values as text. `ron::Value` would lose variant names and the last digits of times.

use std::fmt;

use raft_play_syntax::{past, skip_blank};

use super::super::locate::split_at_top_level_commas;

/// Replaces each comment in a RON text with a space. String literals are left untouched.
pub(in crate::save) fn strip_ron_comments(text: &str) -> String {
    let mut output = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(first_char) = rest.chars().next() {
        // A token is a whole comment, a whole string literal, or a single character.
        let after_token = past(rest, first_char);
        let token = &rest[..rest.len() - after_token.len()];

        let is_comment = first_char == '/';
        output.push_str(if is_comment { " " } else { token });
        rest = after_token;
    }
    output
}

/// Splits a value into the name before its brackets and the comma-separated elements inside them.
///
/// For example, `Proposal(7, [1, 2])` has the name `Proposal` and the elements `7` and `[1, 2]`.
/// A value without brackets is returned as the name.
pub(in crate::save) fn split_name_and_elements(value: &str) -> (&str, Vec<&str>) {
    let opening_bracket = value.find(['(', '[']);
    let closing_bracket = value.rfind([')', ']']);
    let (Some(open), Some(close)) = (opening_bracket, closing_bracket) else {
        return (value, Vec::new());
    };

    let name = value[..open].trim();
    let element_ranges = split_at_top_level_commas(value, open + 1..close);
    let elements = element_ranges
        .into_iter()
        .map(|range| value[range].trim())
        .collect();
    (name, elements)
}

/// Returns the elements of a tuple such as `(3, 1)`, or `None` unless there are exactly `N`.
pub(super) fn split_tuple<const N: usize>(value: &str) -> Option<[&str; N]> {
    let (_, elements) = split_name_and_elements(value);
    elements.try_into().ok()
}

/// Converts each element of a list such as `[1, 2]`, and joins the results with commas, without
/// brackets. Returns `None` if a conversion fails.
pub(super) fn map_and_join_elements(
    list: &str,
    convert: impl FnMut(&str) -> Option<String>,
) -> Option<String> {
    let (_, elements) = split_name_and_elements(list);
    let converted_elements: Vec<String> = elements.into_iter().map(convert).collect::<Option<_>>()?;
    Some(converted_elements.join(", "))
}

/// A struct, or an enum variant with named fields. Fields with the value `None` count as missing.
///
/// Methods that take a callback do nothing if the field is missing. They return `None` if the
/// callback does, or if the field has the wrong shape.
#[derive(Default)]
pub(super) struct RonFields {
    /// The variant name to write before the fields. Empty for a struct.
    pub(super) variant: &'static str,
    /// The name and the value of each field, as text.
    fields: Vec<(String, String)>,
}

impl RonFields {
    /// Parses e.g. `(id: 2, index: Some(5))`, unwrapping `Some` and ignoring any name before the
    /// opening parenthesis. Returns `None` for a value without named fields, such as a list.
    pub(super) fn parse(text: &str) -> Option<Self> {
        if !text.ends_with(')') {
            return None;
        }

        let (_, field_texts) = split_name_and_elements(text);
        let mut fields = Vec::new();
        for field in field_texts {
            let (name, after_colon) = field.split_once(':')?;
            let mut value = skip_blank(after_colon);
            if value.starts_with("Some") {
                let [inner_value] = split_tuple(value)?;
                value = inner_value;
            }

            if value != "None" {
                fields.push((name.trim().to_owned(), value.to_owned()));
            }
        }
        Some(Self { variant: "", fields })
    }

    /// Parses a struct, lets `edit` change its fields, and returns the new text.
    pub(super) fn rewrite(text: &str, edit: impl FnOnce(&mut Self) -> Option<()>) -> Option<String> {
        let mut fields = Self::parse(text)?;
        edit(&mut fields)?;
        Some(fields.to_string())
    }

    fn find_field_index(&self, name: &str) -> Option<usize> {
        self.fields.iter().position(|(field_name, _)| field_name == name)
    }

    /// Returns the value of a field.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let index = self.find_field_index(name)?;
        let (_, value) = &self.fields[index];
        Some(value)
    }

    /// Removes a field and returns its value.
    pub(super) fn take(&mut self, name: &str) -> Option<String> {
        let index = self.find_field_index(name)?;
        let (_, value) = self.fields.remove(index);
        Some(value)
    }

    pub(super) fn insert_if_missing(&mut self, name: &str, value: impl Into<String>) {
        if self.get(name).is_none() {
            self.fields.push((name.to_owned(), value.into()));
        }
    }

    /// Renames a field. If a field called `new_name` already exists, that one keeps its value.
    pub(super) fn rename(&mut self, old_name: &str, new_name: &str) {
        if let Some(value) = self.take(old_name) {
            self.insert_if_missing(new_name, value);
        }
    }

    /// Replaces the value of a field with the result of `convert`. A missing field is no error.
    pub(super) fn convert_field_value(
        &mut self,
        name: &str,
        convert: impl FnOnce(&str) -> Option<String>,
    ) -> Option<()> {
        if let Some(index) = self.find_field_index(name) {
            let (_, value) = &mut self.fields[index];
            *value = convert(value)?;
        }
        Some(())
    }

    /// Replaces each element of the list in a field with the result of `convert`.
    pub(super) fn convert_list_field_elements(
        &mut self,
        name: &str,
        convert: impl FnMut(&str) -> Option<String>,
    ) -> Option<()> {
        self.convert_field_value(name, |list| {
            let elements = map_and_join_elements(list, convert)?;
            Some(format!("[{elements}]"))
        })
    }

    /// Lets `edit` change the struct in a field.
    pub(super) fn edit_struct(
        &mut self,
        name: &str,
        edit: impl FnOnce(&mut Self) -> Option<()>,
    ) -> Option<()> {
        self.convert_field_value(name, |value| Self::rewrite(value, edit))
    }

    /// Lets `edit` change each struct of the list in a field.
    pub(super) fn edit_each_struct(
        &mut self,
        name: &str,
        mut edit: impl FnMut(&mut Self) -> Option<()>,
    ) -> Option<()> {
        self.convert_list_field_elements(name, |element| Self::rewrite(element, &mut edit))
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
