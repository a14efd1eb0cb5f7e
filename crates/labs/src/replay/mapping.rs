//! Regular expressions that translate the lines of any log into those of the protocol.

use std::path::Path;

use raft_play_files::save::text::read_text;
use raft_play_syntax::Problem;
use regex::{Captures, Regex};
use serde::Deserialize;

use super::ReplayError;

/// The shortest valid mapping.
const EXAMPLE: &str = r#"(lines: [(find: "", line: "")])"#;
/// Maximum size of a mapping file in bytes.
const BYTES_MAX: u64 = 1 << 20;

/// Translates the lines of a log.
#[derive(Debug)]
pub struct Mapping {
    /// Duration of one unit of `time`, in microseconds. `None` means a second.
    pub(super) unit_us: Option<f64>,
    /// Each pattern, with the template for the protocol line that replaces a matching line.
    rules: Vec<(Regex, String)>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct MappingFile {
    unit_us: Option<f64>,
    lines: Vec<LogMappingRule>,
}

/// A pattern, and the line of the protocol that replaces its matches.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "RuleFile")]
struct LogMappingRule {
    find: String,
    line: String,
}

/// Checks that `pattern` defines every group that `template` refers to, as in `$1`, `$term` or
/// `${term}`.
fn validate_group_references(pattern: &Regex, template: &str) -> Result<(), String> {
    let reference_regex =
        Regex::new(r"\$\$|\$\{(?<braced>[^}]*)\}|\$(?<plain>[_0-9A-Za-z]+)").expect("a valid pattern");
    for reference in reference_regex.captures_iter(template) {
        // `$$` is an escaped dollar sign, and has no name.
        let Some(name) = reference.name("braced").or(reference.name("plain")) else {
            continue;
        };
        let name = name.as_str();

        let is_group_number = name
            .parse()
            .is_ok_and(|number: usize| number < pattern.captures_len());
        let is_group_name = pattern.capture_names().flatten().any(|group| group == name);
        if !is_group_number && !is_group_name {
            return Err(format!(
                "`{template}` contains ${name}, but `find` has no group (?<{name}>…). If letters follow the name, write ${{name}}"
            ));
        }
    }
    Ok(())
}

impl Mapping {
    /// Reads a mapping file.
    ///
    /// # Errors
    ///
    /// Says what is wrong with the file.
    pub fn read(path: &Path) -> Result<Self, ReplayError> {
        let to_error = |problem| ReplayError::File {
            path: path.display().to_string(),
            problem,
        };

        let text = read_text(path, BYTES_MAX).map_err(|error| to_error(error.to_string()))?;
        Self::parse(&text).map_err(to_error)
    }

    /// Parses a mapping in RON, e.g. `(lines: [(find: "S(\\d+)", line: "{\"server\": $1}")])`.
    ///
    /// # Errors
    ///
    /// Says what is wrong with the text.
    pub fn parse(text: &str) -> Result<Self, String> {
        let options =
            ron::Options::default().with_default_extension(ron::extensions::Extensions::IMPLICIT_SOME);
        let file: MappingFile = options.from_str(text).map_err(|error| {
            let Problem { line, column, what } = Problem::in_ron(&error, text, EXAMPLE);
            format!("line {line}, column {column}: {what}")
        })?;

        let is_valid_unit = file.unit_us.is_none_or(|unit| unit.is_finite() && unit > 0.0);
        if !is_valid_unit {
            return Err("`unit_us` must be greater than 0".to_owned());
        }

        let mut rules = Vec::new();
        for rule in file.lines {
            let pattern = Regex::new(&rule.find).map_err(|error| error.to_string())?;
            validate_group_references(&pattern, &rule.line)?;
            rules.push((pattern, rule.line));
        }
        Ok(Self {
            unit_us: file.unit_us,
            rules,
        })
    }

    /// Translates a line with the first rule that matches it. Returns `None` if no rule matches.
    pub(super) fn translate_line(&self, line: &str) -> Option<String> {
        for (pattern, template) in &self.rules {
            if let Some(captures) = pattern.captures(line) {
                return Some(expand_json_template(template, &captures));
            }
        }
        None
    }
}

/// Replaces the group references in a JSON template. Escapes the text that goes into JSON strings.
fn expand_json_template(template: &str, captures: &Captures<'_>) -> String {
    // A backslash may escape a quote. Then counting quotes can't tell where the strings are.
    let has_backslash = template.contains('\\');

    let mut json = String::new();
    for (index, piece) in template.split_inclusive('"').enumerate() {
        let is_inside_string = index % 2 == 1 && !has_backslash;
        if is_inside_string && let Some(string_template) = piece.strip_suffix('"') {
            let mut text = String::new();
            captures.expand(string_template, &mut text);

            // The previous piece already ends with the opening quote.
            let quoted_text = serde_json::Value::from(text).to_string();
            json += &quoted_text[1..];
        } else {
            captures.expand(piece, &mut json);
        }
    }
    json
}
