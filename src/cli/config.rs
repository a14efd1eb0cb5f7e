//! The configuration file, with the user's settings for the screen. Options on the command line
//! override it.
//!
//! ```ron
//! (
//!     theme: "light",
//!     speed: "1/20",
//!     keys: {"heal": ["F3"], "partition 1,2|3,4,5": ["F4"]},
//! )
//! ```

use std::fmt;
use std::io::Write;
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use etcetera::BaseStrategy;
use raft_play_files::save;
use raft_play_files::save::scalar::brief;
use raft_play_files::save::text::read_text;
use raft_play_files::save::wrong_kind::RonFileKind;
use raft_play_screen::cluster::speed::parse_speed;
use raft_play_screen::input::keymap::{self, Key, UserKeys, UserLine};
use raft_play_syntax::{Problem, skip_blank};
use serde::de::{Error as _, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::{Motion, Theme, values};
use crate::error::CliError;

pub(crate) const EXAMPLES: &str = "\
Examples:
  raft-play config                           show where the file is
  raft-play config --print                   print all settings
  raft-play config --print > my.ron          create a file to edit
  raft-play --config my.ron

A configuration file. Every line is optional:
  (
      theme: \"light\",
      speed: \"1/20\",
      paused: true,
      keys: {\"heal\": [\"F3\"], \"partition 1,2|3,4,5\": [\"F4\"]},
  )

Options on the command line override the file.";

/// The configuration.
#[derive(Clone, Debug, clap::Args)]
pub struct ConfigArgs {
    /// Print all settings
    #[arg(long)]
    pub print: bool,
    /// Use this file instead of the default one
    #[arg(long, value_name = "FILE.ron")]
    pub config: Option<PathBuf>,
}

/// Maximum size of the file, in bytes.
const BYTES_MAX: u64 = 1 << 20;

/// The user's settings for the screen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename = "Config", deny_unknown_fields, default)]
pub(super) struct ScreenConfig {
    /// The colour theme.
    #[serde(deserialize_with = "deserialize_theme")]
    pub(super) theme: Option<Theme>,
    /// True if only ASCII characters can be drawn.
    pub(super) ascii: bool,
    /// How messages are animated.
    #[serde(deserialize_with = "deserialize_motion")]
    pub(super) motion: Option<Motion>,
    /// False if the program must not use the mouse. The default is true.
    pub(super) mouse: Option<bool>,
    /// The speed of the simulated time.
    #[serde(deserialize_with = "deserialize_speed")]
    pub(super) speed: Option<String>,
    /// True if time is paused at the start.
    pub(super) paused: bool,
    /// The number of servers of a new cluster.
    #[serde(deserialize_with = "deserialize_node_count")]
    pub(super) nodes: Option<u64>,
    /// The maximum size of a save, in MiB.
    #[serde(deserialize_with = "deserialize_save_limit")]
    pub(super) save_limit: Option<u64>,
    /// User-defined keys.
    #[serde(deserialize_with = "deserialize_key_bindings")]
    pub(super) keys: UserKeys,
}

/// Returns the default path of the configuration file. The file may not exist.
pub(super) fn default_config_path() -> Option<PathBuf> {
    let folder = etcetera::choose_base_strategy().ok()?.config_dir();
    Some(folder.join("raft-play").join("config.ron"))
}

/// Prints the path of the configuration file, or with `--print`, all settings.
pub(super) fn run_config_command(args: &ConfigArgs, out: &mut impl Write) -> Result<(), CliError> {
    let config = load_config(args.config.as_deref())?;

    let path = args.config.clone().or_else(default_config_path);
    let location = match &path {
        Some(path) => path.display().to_string(),
        None => "nowhere".to_owned(),
    };
    let file_exists = path.is_some_and(|path| path.exists());

    if args.print {
        let origin = if file_exists {
            format!("{location}, and the defaults")
        } else {
            format!("the defaults, because {location} does not exist")
        };
        write!(out, "// From {origin}.\n{}", config.to_ron())?;
    } else if file_exists {
        writeln!(out, "{location}")?;
    } else {
        writeln!(out, "{location} (does not exist, so the defaults apply)")?;
    }
    Ok(())
}

/// Loads the configuration from `explicit_path`, or else from the default file. Returns the default
/// settings if there is neither.
pub(super) fn load_config(explicit_path: Option<&Path>) -> Result<ScreenConfig, CliError> {
    let path = if let Some(path) = explicit_path {
        path.to_owned()
    } else if let Some(path) = default_config_path()
        && path.exists()
    {
        path
    } else {
        return Ok(ScreenConfig::default());
    };

    let config_error = |problem: String| CliError::Config {
        path: path.clone(),
        problem,
    };
    let text = read_text(&path, BYTES_MAX).map_err(|error| config_error(error.to_string()))?;
    parse_config(&text).map_err(|problem| {
        let wrong_kind = RonFileKind::Configuration.diagnose_other_kind(&text);
        config_error(wrong_kind.map_or(problem, |wrong_kind| wrong_kind.problem))
    })
}

/// Parses a configuration, e.g. `(theme: "light", nodes: 3)`. A syntax error has its line and
/// column.
fn parse_config(text: &str) -> Result<ScreenConfig, String> {
    // Every setting is optional. An unclosed `/*` also counts as blank, but may hide settings.
    if skip_blank(text).is_empty() && text.matches("/*").count() <= text.matches("*/").count() {
        return Ok(ScreenConfig::default());
    }

    let newest_format = 1;
    save::document::refuse_later(text, newest_format)?;

    save::ron_options().from_str(text).map_err(|error| {
        let example = "(theme: \"light\")";
        let problem = Problem::in_ron(&error, text, example);
        format!(
            "line {}, column {}: {}",
            problem.line, problem.column, problem.what
        )
    })
}

impl ScreenConfig {
    /// Returns the maximum size of a save, in MiB.
    pub(super) fn save_limit_mib(&self) -> u64 {
        self.save_limit.unwrap_or(save::BYTES_MAX >> 20)
    }

    /// Returns the text of a configuration file that lists every setting, including the defaults.
    pub(super) fn to_ron(&self) -> String {
        let theme_value = self.theme.and_then(|theme| theme.to_possible_value());
        let theme = theme_value.as_ref().map_or("dark", |value| value.get_name());
        let ascii = self.ascii;
        let motion = match self.motion {
            Some(Motion::Reduced) => "reduced",
            Some(Motion::Smooth) | None => "smooth",
        };
        let mouse = self.mouse.unwrap_or(true);
        let speed = to_ron_string(self.speed.as_deref().unwrap_or("auto"));
        let paused = self.paused;
        let nodes = self.nodes.unwrap_or(5);
        let save_limit = self.save_limit_mib();
        let key_bindings = format_key_bindings(&self.keys);

        format!(
            r#"(
    theme: "{theme}",
    ascii: {ascii},
    motion: "{motion}",
    mouse: {mouse},
    speed: {speed},
    paused: {paused},
    nodes: {nodes},
    save_limit: {save_limit},
    // Commands and their keys.
    keys: {{
{key_bindings}    }},
)
"#
        )
    }
}

/// Returns an indented line for each command, e.g. `"heal": ["F3", "Ctrl-H"],`.
fn format_key_bindings(user_keys: &UserKeys) -> String {
    let mut lines = Vec::new();
    for (command, keys) in keymap::words_and_keys(user_keys) {
        let labels: Vec<String> = keys.into_iter().map(|key| to_ron_string(&key.label())).collect();
        lines.push(format!(
            "        {}: [{}],\n",
            to_ron_string(&command),
            labels.join(", ")
        ));
    }
    lines.concat()
}

/// Returns `text` as a quoted and escaped RON string.
fn to_ron_string(text: &str) -> String {
    ron::to_string(text).expect("a text can be written")
}

/// Parses the name of a theme, e.g. `"light"`.
fn deserialize_theme<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Theme>, D::Error> {
    let name = String::deserialize(deserializer)?;
    let ignore_case = false;
    let Ok(theme) = Theme::from_str(&name, ignore_case) else {
        let name = brief(&name);
        return Err(D::Error::custom(format!(
            "there is no theme `{name}`. The themes are dark, light, high-contrast, mono"
        )));
    };
    Ok(Some(theme))
}

/// Parses `"smooth"` or `"reduced"`.
fn deserialize_motion<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Motion>, D::Error> {
    let name = String::deserialize(deserializer)?;
    let ignore_case = false;
    let Ok(motion) = Motion::from_str(&name, ignore_case) else {
        let name = brief(&name);
        return Err(D::Error::custom(format!(
            "`{name}` is not a kind of motion. Use smooth or reduced"
        )));
    };
    Ok(Some(motion))
}

/// Validates a speed, e.g. `"1/20"`, and returns it as the user wrote it.
fn deserialize_speed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let text = String::deserialize(deserializer)?;
    parse_speed(&text).map_err(D::Error::custom)?;
    Ok(Some(text))
}

/// Parses the number of servers, with the same limits as `--nodes`.
fn deserialize_node_count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let number = u64::deserialize(deserializer)?;
    let node_count = values::parse_node_count(&number.to_string()).map_err(D::Error::custom)?;
    Ok(Some(node_count))
}

/// Parses the maximum size of a save in MiB, with the same limits as `--save-limit`.
fn deserialize_save_limit<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let number = u64::deserialize(deserializer)?;
    let limit_mib = values::parse_save_limit(&number.to_string()).map_err(D::Error::custom)?;
    Ok(Some(limit_mib))
}

/// Parses a map from commands to their keys, e.g. `{"heal": ["F3"]}`.
fn deserialize_key_bindings<'de, D: Deserializer<'de>>(deserializer: D) -> Result<UserKeys, D::Error> {
    deserializer.deserialize_map(KeyBindingsVisitor)
}

/// Checks the keys entry by entry, so that errors contain the right line.
struct KeyBindingsVisitor;

impl<'de> Visitor<'de> for KeyBindingsVisitor {
    type Value = UserKeys;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("commands and their keys: {\"heal\": [\"F3\"]}")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<UserKeys, A::Error> {
        let mut bindings: Vec<UserLine> = Vec::new();
        while let Some(KeyBindingCommand(command)) = map.next_key()? {
            if bindings.iter().any(|binding| binding.words == command) {
                return Err(A::Error::custom(format!("`{}` is listed twice", brief(&command))));
            }

            let key_names = map.next_value::<Vec<ParsedKeyName>>()?;
            let keys = key_names.into_iter().map(|ParsedKeyName(key)| key).collect();
            bindings.push(UserLine { words: command, keys });

            // Only check the entries against each other here. They are compared with the built-in
            // keys at the end, when all are known.
            keymap::check_own(&bindings).map_err(A::Error::custom)?;
        }
        UserKeys::new(bindings).map_err(A::Error::custom)
    }
}

/// A known command in the `keys` map, e.g. `"heal"`.
struct KeyBindingCommand(String);

impl<'de> Deserialize<'de> for KeyBindingCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let command = String::deserialize(deserializer)?;
        if !keymap::knows(&command) {
            let command = brief(&command);
            return Err(D::Error::custom(format!(
                "there is no command `{command}`. : on the screen lists all commands, and raft-play config --print those with keys"
            )));
        }
        Ok(Self(command))
    }
}

/// A key in the `keys` map, e.g. `"Ctrl-H"`.
struct ParsedKeyName(Key);

impl<'de> Deserialize<'de> for ParsedKeyName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        keymap::parse_key(&name).map(Self).map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn printed_config_parses_to_the_same_settings() {
        let default_text = ScreenConfig::default().to_ron();
        assert_eq!(
            parse_config(&default_text).map(|config| config.to_ron()),
            Ok(default_text)
        );

        let text = r#"(theme: "high-contrast", ascii: true, motion: "reduced", mouse: false, speed: "1/20", paused: true, nodes: 3, save_limit: 64,
            keys: {"heal": ["F3", "Ctrl-h"], "crash": [], "partition 1,2|3,4,5": ["c"], "next": ["↓", "space"], "run": ["x"], "cut": []})"#;
        let custom_config = parse_config(text).unwrap();
        let printed = custom_config.to_ron();
        assert!(printed.contains("\"heal\": [\"F3\", \"Ctrl-H\"],"), "{printed}");
        assert!(printed.contains("\"partition 1,2|3,4,5\": [\"c\"],"), "{printed}");
        assert!(printed.contains("\"crash\": [],"), "{printed}");
        assert_eq!(parse_config(&printed), Ok(custom_config));
    }

    #[test]
    fn errors_say_where_and_what() {
        let error = |text: &str| parse_config(text).unwrap_err();
        insta::assert_snapshot!(
            [
                error("(theme: \"pink\")"),
                error("(colour: 3)"),
                error("(motion: \"wild\")"),
                error("(\n  nodes: 26)"),
                error("(speed: \"warp\")"),
                error("(keys: {\"heal\": [\"F99\"]})"),
                error("(keys: {\"fly\": [\"F3\"]})"),
                error("(keys: {\"heal\": [\"F3\"],\n  \"crash\": [\"F3\"]})"),
                error("(keys: {\"heal\": [\"F3\", \"F3\"]})"),
                error("(keys: {\"heal\": [\"F3\"], \"heal\": [\"F4\"]})"),
                error("(keys: {\"heal\": [\"5\"]})"),
                error("(keys: {\"heal\": [\"Ctrl-C\"]})"),
                error("(keys: {\"heal\": [\"Esc\"]})"),
                error("("),
            ]
            .join("\n"),
            @r#"
        line 1, column 10: there is no theme `pink`. The themes are dark, light, high-contrast, mono
        line 1, column 2: there is no field `colour` here; the fields are `theme`, `ascii`, `motion`, `mouse`, `speed`, `paused`, `nodes`, `save_limit`, `keys`
        line 1, column 11: `wild` is not a kind of motion. Use smooth or reduced
        line 2, column 10: a cluster has 1 to 25 servers
        line 1, column 10: `warp` is not a speed. Use auto, max, or a number from 1/1000 to 1000
        line 1, column 19: There is no key `F99`. Examples: c, C, Space, Ctrl-P, F5, Enter, ↑, PgDn
        line 1, column 10: there is no command `fly`. : on the screen lists all commands, and raft-play config --print those with keys
        line 2, column 18: F3 is bound to `heal` and to `crash`; leave one of them
        line 1, column 29: F3 is bound to `heal` and to `heal`; leave one of them
        line 1, column 26: `heal` is listed twice
        line 1, column 22: 5 selects a server and can't be bound to `heal`
        line 1, column 27: Ctrl-C can't be bound to another command
        line 1, column 24: Esc can't be bound to another command
        line 1, column 2: the text ends here, but the `(` of line 1, column 1 is not closed; add `)`
        "#
        );
    }
}
