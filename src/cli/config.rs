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
use linearizability::syntax::Problem;
use raft_play_files::save;
use raft_play_files::save::scalar::brief;
use raft_play_files::save::text::read_text;
use raft_play_screen::cluster::speed::parse_speed;
use raft_play_screen::input::keymap::{self, Key, UserKeys, UserLine};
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
    #[serde(deserialize_with = "theme")]
    pub(super) theme: Option<Theme>,
    /// True if only ASCII characters can be drawn.
    pub(super) ascii: bool,
    /// How messages are animated.
    #[serde(deserialize_with = "motion")]
    pub(super) motion: Option<Motion>,
    /// False if the program must not use the mouse. The default is true.
    pub(super) mouse: Option<bool>,
    /// The speed of the simulated time.
    #[serde(deserialize_with = "speed")]
    pub(super) speed: Option<String>,
    /// True if time is paused at the start.
    pub(super) paused: bool,
    /// The number of servers of a new cluster.
    #[serde(deserialize_with = "nodes")]
    pub(super) nodes: Option<u64>,
    /// The maximum size of a save, in MiB.
    #[serde(deserialize_with = "save_limit")]
    pub(super) save_limit: Option<u64>,
    /// User-defined keys.
    #[serde(deserialize_with = "keys")]
    pub(super) keys: UserKeys,
}

/// Returns the default path of the configuration file. The file may not exist.
pub(super) fn usual_path() -> Option<PathBuf> {
    let folder = etcetera::choose_base_strategy().ok()?.config_dir();
    Some(folder.join("raft-play").join("config.ron"))
}

/// Prints the path of the configuration file, or all settings.
pub(super) fn config(args: &ConfigArgs, out: &mut impl Write) -> Result<(), CliError> {
    let config = read(args.config.as_deref())?;
    let path = args.config.clone().or_else(usual_path);
    let named = path
        .as_ref()
        .map_or_else(|| "nowhere".to_owned(), |path| path.display().to_string());
    let is_there = path.is_some_and(|path| path.exists());
    if args.print {
        let from = if is_there {
            format!("{named}, and the defaults")
        } else {
            format!("the defaults, because {named} does not exist")
        };
        write!(out, "// From {from}.\n{}", config.text())?;
    } else {
        let state = if is_there {
            ""
        } else {
            " (does not exist, so the defaults apply)"
        };
        writeln!(out, "{named}{state}")?;
    }
    Ok(())
}

/// Reads the given file, or else the default one if it exists.
pub(super) fn read(named: Option<&Path>) -> Result<ScreenConfig, CliError> {
    let path = match named {
        Some(path) => path.to_owned(),
        None => match usual_path().filter(|path| path.exists()) {
            Some(path) => path,
            None => return Ok(ScreenConfig::default()),
        },
    };
    let wrong = |problem: String| CliError::Config {
        path: path.clone(),
        problem,
    };
    let text = read_text(&path, BYTES_MAX).map_err(|error| wrong(error.to_string()))?;
    parse(&text).map_err(wrong)
}

/// Parses a configuration. Errors contain the line, the column and the problem.
fn parse(text: &str) -> Result<ScreenConfig, String> {
    save::document::refuse_later(text, 1)?;
    save::ron_options().from_str(text).map_err(|error| {
        let Problem { line, column, what } = Problem::in_ron(&error, text, "(theme: \"light\")");
        format!("line {line}, column {column}: {what}")
    })
}

impl ScreenConfig {
    /// Returns the maximum size of a save, in MiB.
    pub(super) fn save_limit(&self) -> u64 {
        self.save_limit.unwrap_or(save::BYTES_MAX >> 20)
    }

    /// Returns a configuration file that contains all settings.
    pub(super) fn text(&self) -> String {
        let theme = self.theme.and_then(|theme| theme.to_possible_value());
        let theme = theme.map_or_else(|| "dark".to_owned(), |value| value.get_name().to_owned());
        let motion = match self.motion {
            Some(Motion::Reduced) => "reduced",
            Some(Motion::Smooth) | None => "smooth",
        };
        let nodes = self
            .nodes
            .map_or_else(|| "5".to_owned(), |nodes| nodes.to_string());
        let keys = keymap::words_and_keys(&self.keys)
            .into_iter()
            .map(|(words, keys)| {
                let keys: Vec<String> = keys.into_iter().map(|key| quoted(&key.label())).collect();
                format!("        {}: [{}],\n", quoted(&words), keys.join(", "))
            });
        format!(
            "(\n    theme: \"{theme}\",\n    ascii: {},\n    motion: \"{motion}\",\n    mouse: {},\n    speed: {},\n    paused: {},\n    nodes: {nodes},\n    \
             save_limit: {},\n    // Commands and their keys.\n    keys: {{\n{}    }},\n)\n",
            self.ascii,
            self.mouse.unwrap_or(true),
            quoted(self.speed.as_deref().unwrap_or("auto")),
            self.paused,
            self.save_limit(),
            keys.collect::<String>(),
        )
    }
}

fn quoted(text: &str) -> String {
    ron::to_string(text).expect("a text can be written")
}

fn theme<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Theme>, D::Error> {
    let name = String::deserialize(deserializer)?;
    let found = Theme::from_str(&name, false);
    found.map(Some).map_err(|_| {
        let name = brief(&name);
        D::Error::custom(format!(
            "there is no theme `{name}`. The themes are dark, light, high-contrast, mono"
        ))
    })
}

fn motion<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Motion>, D::Error> {
    let name = String::deserialize(deserializer)?;
    let found = Motion::from_str(&name, false);
    found.map(Some).map_err(|_| {
        let name = brief(&name);
        D::Error::custom(format!("`{name}` is not a kind of motion. Use smooth or reduced"))
    })
}

fn speed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let text = String::deserialize(deserializer)?;
    parse_speed(&text).map_err(D::Error::custom)?;
    Ok(Some(text))
}

fn nodes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let number = u64::deserialize(deserializer)?;
    values::nodes(&number.to_string())
        .map(Some)
        .map_err(D::Error::custom)
}

fn save_limit<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    let number = u64::deserialize(deserializer)?;
    values::save_limit(&number.to_string())
        .map(Some)
        .map_err(D::Error::custom)
}

fn keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<UserKeys, D::Error> {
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
        let mut lines: Vec<UserLine> = Vec::new();
        while let Some(KeyBindingCommand(words)) = map.next_key()? {
            if lines.iter().any(|line| line.words == words) {
                return Err(A::Error::custom(format!("`{}` is listed twice", brief(&words))));
            }
            let keys = map.next_value::<Vec<ParsedKeyName>>()?;
            let keys = keys.into_iter().map(|ParsedKeyName(key)| key).collect();
            lines.push(UserLine { words, keys });
            // Only check the entries against each other here. They are compared with the built-in
            // keys at the end, when all are known.
            keymap::check_own(&lines).map_err(A::Error::custom)?;
        }
        UserKeys::new(lines).map_err(A::Error::custom)
    }
}

struct KeyBindingCommand(String);

impl<'de> Deserialize<'de> for KeyBindingCommand {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let words = String::deserialize(deserializer)?;
        if keymap::knows(&words) {
            Ok(Self(words))
        } else {
            let words = brief(&words);
            Err(D::Error::custom(format!(
                "there is no command `{words}`. : on the screen lists all commands, and raft-play config --print those with keys"
            )))
        }
    }
}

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
    fn what_is_printed_says_the_same() {
        let usual = ScreenConfig::default();
        assert_eq!(parse(&usual.text()).map(|config| config.text()), Ok(usual.text()));
        let text = r#"(theme: "high-contrast", ascii: true, motion: "reduced", mouse: false, speed: "1/20", paused: true, nodes: 3, save_limit: 64,
            keys: {"heal": ["F3", "Ctrl-h"], "crash": [], "partition 1,2|3,4,5": ["c"], "next": ["↓", "space"], "run": ["x"], "cut": []})"#;
        let mine = parse(text).unwrap();
        let printed = mine.text();
        assert!(printed.contains("\"heal\": [\"F3\", \"Ctrl-H\"],"), "{printed}");
        assert!(printed.contains("\"partition 1,2|3,4,5\": [\"c\"],"), "{printed}");
        assert!(printed.contains("\"crash\": [],"), "{printed}");
        assert_eq!(parse(&printed), Ok(mine));
    }

    #[test]
    fn errors_say_where_and_what() {
        let error = |text: &str| parse(text).unwrap_err();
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
