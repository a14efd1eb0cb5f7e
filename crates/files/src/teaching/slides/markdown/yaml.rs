//! Reads settings as YAML, only to decide what they hide. `settings` decides where slides begin.

use std::collections::BTreeMap;

use saphyr_parser::{Event, Parser, ScalarStyle};

use super::redact::MASK;
use super::settings::strip_comment;

/// Paths are cut off after this many bytes, and an alias repeats no longer value. Both are copied
/// for each setting, so their cost could otherwise grow faster than the text.
const COPIED_BYTES_MAX: usize = 128;

/// A value at any depth. A list or a mapping is one setting, and each of its values is another.
pub(super) struct Setting {
    /// The keys that lead to the value, e.g. `execute.echo`. The items of a list have its path.
    pub(super) path: String,
    pub(super) value: SettingValue,
    /// The number of line breaks before the value.
    pub(super) line_index: usize,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum SettingValue {
    /// `true`, or a value that is false in every tool: `false`, `0`, `null` or nothing.
    Bool(bool),
    /// Any other scalar. That includes `no` and `"false"`, which are true for Slidev.
    Text(String),
    /// A value that a share code has left out. It hid nothing when the code was made.
    Masked,
    /// A list, a mapping, or a value with a tag such as `!expr`.
    Opaque,
}

/// A list or a mapping that has not ended yet.
struct OpenCollection {
    path: String,
    is_mapping: bool,
    /// The key whose value comes next.
    key: Option<String>,
}

impl SettingValue {
    fn from_scalar(text: &str, is_plain: bool) -> Self {
        match text.to_ascii_lowercase().as_str() {
            _ if text.contains(MASK) => Self::Masked,
            "true" if is_plain => Self::Bool(true),
            "false" | "0" | "null" | "~" | "" if is_plain => Self::Bool(false),
            _ => Self::Text(text.to_owned()),
        }
    }

    pub(super) fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            Self::Bool(_) | Self::Masked | Self::Opaque => None,
        }
    }
}

/// Parses settings such as `hide: true` or `{hide: true}`. One invalid entry, such as
/// `title: Raft: an introduction`, doesn't affect the others.
pub(super) fn parse_settings(text: &str) -> Vec<Setting> {
    if let Some(settings) = parse_mapping(text) {
        return settings;
    }

    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let mut settings = Vec::new();
    let mut first_index = 0;
    for entry in lines.chunk_by(|_, line| continues_setting(line)) {
        let entry_settings = parse_mapping(&entry.concat()).unwrap_or_else(|| split_at_colons(entry));
        for mut setting in entry_settings {
            setting.line_index += first_index;
            settings.push(setting);
        }
        first_index += entry.len();
    }
    settings
}

/// True for a line that belongs to the setting above it: an indented line, an item or a comment.
pub(super) fn continues_setting(line: &str) -> bool {
    line.is_empty() || line.starts_with([' ', '\t', '\n', '\r', '#', '-', ']', '}'])
}

/// Returns the settings in `text`, or `None` unless it is a valid mapping, or empty.
pub(super) fn parse_mapping(text: &str) -> Option<Vec<Setting>> {
    let mut settings = Vec::new();
    let mut open_collections: Vec<OpenCollection> = Vec::new();
    let mut anchored_values = BTreeMap::new();

    for result in Parser::new_from_str(text) {
        let (event, span) = result.ok()?;
        let value = match &event {
            Event::Scalar(text, style, anchor, None) => {
                let value = SettingValue::from_scalar(text, *style == ScalarStyle::Plain);
                if text.len() <= COPIED_BYTES_MAX {
                    anchored_values.insert(*anchor, value.clone());
                }
                value
            }
            Event::Alias(anchor) => anchored_values
                .get(anchor)
                .cloned()
                .unwrap_or(SettingValue::Opaque),
            Event::Scalar(..) | Event::MappingStart(..) | Event::SequenceStart(..) => SettingValue::Opaque,
            Event::MappingEnd | Event::SequenceEnd => {
                open_collections.pop();
                continue;
            }
            _ => continue,
        };

        let is_mapping = matches!(event, Event::MappingStart(..));
        let mut path = String::new();
        match open_collections.last_mut() {
            None if is_mapping || value == SettingValue::Bool(false) => {}
            None => return None,
            Some(parent) if parent.is_mapping && parent.key.is_none() => {
                parent.key = Some(match &event {
                    Event::Scalar(key, ..) => key.to_string(),
                    _ => value.as_text()?.to_owned(),
                });
                continue;
            }
            Some(parent) => {
                path = join_path(&parent.path, &parent.key.take().unwrap_or_default());
                settings.push(Setting {
                    path: path.clone(),
                    value,
                    line_index: span.start.line().saturating_sub(1),
                });
            }
        }

        if is_mapping || matches!(event, Event::SequenceStart(..)) {
            open_collections.push(OpenCollection {
                path,
                is_mapping,
                key: None,
            });
        }
    }
    Some(settings)
}

/// Returns e.g. `execute.echo`. The key `<<` merges a mapping into its parent, so it adds nothing.
fn join_path(parent: &str, key: &str) -> String {
    let mut path = match key {
        "" | "<<" => parent.to_owned(),
        _ if parent.is_empty() => key.to_owned(),
        _ => format!("{parent}.{key}"),
    };
    path.truncate(path.floor_char_boundary(COPIED_BYTES_MAX));
    path
}

/// Finds the settings in the lines of an entry that is invalid YAML, such as `hide:true` or
/// `{title: a: b, hide: true`.
fn split_at_colons(lines: &[&str]) -> Vec<Setting> {
    let is_in_braces = lines.first().is_some_and(|line| line.starts_with('{'));

    let mut settings: Vec<Setting> = Vec::new();
    for (line_index, line) in lines.iter().enumerate() {
        for piece in strip_comment(line).split(|character| is_in_braces && "{,}".contains(character)) {
            let Some((key, value)) = piece.split_once(':') else {
                continue;
            };
            let parent = match settings.first() {
                Some(first) if !is_in_braces => first.path.as_str(),
                Some(_) | None => "",
            };
            settings.push(Setting {
                path: join_path(parent, key.trim().trim_matches(['"', '\''])),
                value: SettingValue::from_scalar(value.trim(), true),
                line_index,
            });
        }
    }
    settings
}
