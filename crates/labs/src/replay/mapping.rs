//! Regular expressions that translate the lines of any log into those of the protocol.

use std::borrow::Cow;
use std::path::Path;

use raft_play_files::save::text::read_text;
use raft_play_syntax::Problem;
use regex::Regex;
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

/// Checks that the pattern has all groups that the line names.
fn check_groups(pattern: &Regex, line: &str) -> Result<(), String> {
    let reference =
        Regex::new(r"\$\$|\$\{(?<braced>[^}]*)\}|\$(?<plain>[_0-9A-Za-z]+)").expect("a valid pattern");
    for found in reference.captures_iter(line) {
        let Some(name) = found.name("braced").or(found.name("plain")) else {
            continue;
        };
        let name = name.as_str();
        let is_number = name
            .parse()
            .is_ok_and(|number: usize| number < pattern.captures_len());
        if !is_number && !pattern.capture_names().flatten().any(|known| known == name) {
            return Err(format!(
                "`{line}` contains ${name}, but `find` has no group (?<{name}>…). If letters follow the name, write ${{name}}"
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
        let text = read_text(path, BYTES_MAX).map_err(|error| error.to_string());
        text.and_then(|text| Self::parse(&text))
            .map_err(|problem| ReplayError::File {
                path: path.display().to_string(),
                problem,
            })
    }

    /// Reads a mapping from its text.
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
        let rules = file.lines.into_iter().map(|rule| {
            let pattern = Regex::new(&rule.find).map_err(|error| error.to_string())?;
            check_groups(&pattern, &rule.line)?;
            Ok((pattern, rule.line))
        });
        if file.unit_us.is_some_and(|unit| !(unit.is_finite() && unit > 0.0)) {
            return Err("`unit_us` must be greater than 0".to_owned());
        }
        Ok(Self {
            unit_us: file.unit_us,
            rules: rules.collect::<Result<_, String>>()?,
        })
    }

    /// Translates a line with the first pattern that it fits. Returns `None` if no pattern fits.
    pub(super) fn translate<'a>(&self, line: &'a str) -> Option<Cow<'a, str>> {
        self.rules.iter().find_map(|(pattern, template)| {
            let found = pattern.captures(line)?;
            let mut translated = String::new();
            for (place, part) in template.split_inclusive('"').enumerate() {
                // Inside a string of JSON, the text of a group needs escapes.
                let Some(inside) = part
                    .strip_suffix('"')
                    .filter(|_| place % 2 == 1 && !template.contains('\\'))
                else {
                    found.expand(part, &mut translated);
                    continue;
                };
                let mut text = String::new();
                found.expand(inside, &mut text);
                translated += &serde_json::Value::from(text).to_string()[1..];
            }
            Some(Cow::Owned(translated))
        })
    }
}
