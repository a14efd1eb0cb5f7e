//! User-defined keys: other keys for the actions in the table, and keys for any palette command.
//!
//! They are installed once, before the screen is opened.

use std::sync::OnceLock;

use super::table::{everywhere, rows};
use super::{Binding, Effect, Key, Mode, bindings};
use crate::input::key::KeyCode;
use crate::input::palette;
use crate::state::action::Action;

/// The keys of one user, where they differ from the table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserKeys {
    lines: Vec<UserLine>,
}

/// A palette command and its keys. Without keys, the command has no key any more.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UserLine {
    /// The palette command: `heal`, `partition 1,2|3,4,5`.
    pub words: String,
    /// The keys. The first one is shown to the user.
    pub keys: Vec<Key>,
}

static INSTALLED: OnceLock<UserKeys> = OnceLock::new();

/// Sets the keys for the keyboard, the key bar, the help and the palette. Only the first call has
/// an effect.
pub fn install(keys: UserKeys) {
    let _ = INSTALLED.set(keys);
}

pub(super) fn installed() -> &'static UserKeys {
    static NONE: UserKeys = UserKeys { lines: Vec::new() };
    INSTALLED.get().unwrap_or(&NONE)
}

impl UserKeys {
    /// Combines the lines with the table. An alias is the same command, and the user's key wins over
    /// one of the table, which can be newer than the user's file.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a key is named twice, or can't be changed.
    pub fn new(named: Vec<UserLine>) -> Result<Self, String> {
        check_own(&named)?;
        let taken: Vec<Key> = named.iter().flat_map(|line| line.keys.clone()).collect();
        let mut lines: Vec<UserLine> = Vec::new();
        for UserLine { words, keys } in named {
            let main = palette::with_main_name(&words);
            let known = usual(&words).or_else(|| {
                bindings(Mode::Main).find(|binding| palette::with_main_name(binding.words) == main)
            });
            let words = known.map_or(words, |binding| binding.words.to_owned());
            match lines.iter_mut().find(|line| line.words == words) {
                Some(line) => line.keys.extend(keys),
                None => lines.push(UserLine { words, keys }),
            }
        }
        for binding in bindings(Mode::Main).filter(|binding| !binding.words.is_empty()) {
            if lines.iter().all(|line| line.words != binding.words) {
                let keys = binding
                    .keys
                    .iter()
                    .copied()
                    .filter(|key| !taken.contains(key))
                    .collect();
                lines.push(UserLine {
                    words: binding.words.to_owned(),
                    keys,
                });
            }
        }
        // Drop lines that repeat the table.
        lines.retain(|line| usual(&line.words).is_none_or(|binding| binding.keys != line.keys));
        lines.sort_by(|left, right| left.words.cmp(&right.words));
        let keys = Self { lines };
        for line in &keys.lines {
            for key in &line.keys {
                keys.check(*key, &line.words)?;
            }
        }
        Ok(keys)
    }

    fn check(&self, key: Key, words: &str) -> Result<(), String> {
        let label = key.label();
        if matches!(key, Key::Char('1'..='9')) {
            return Err(format!(
                "{label} selects a server and can't be bound to `{words}`"
            ));
        }
        let others = bindings(Mode::Main).chain(everywhere());
        let taken = others.into_iter().find(|other| {
            let is_its_own = !other.words.is_empty() && other.words == words;
            !is_its_own && !self.moves(other.words) && other.keys.contains(&key)
        });
        match taken {
            Some(_) => Err(format!("{label} can't be bound to another command")),
            None => Ok(()),
        }
    }

    /// Returns true if the user has changed the keys of this command.
    pub(super) fn moves(&self, words: &str) -> bool {
        !words.is_empty() && self.of(words).is_some()
    }

    /// Returns the user's keys for this command, or `None` if they are unchanged.
    pub(super) fn of(&self, words: &str) -> Option<&[Key]> {
        let line = self.lines.iter().find(|line| line.words == words)?;
        Some(&line.keys)
    }

    /// Returns the action of a user-defined key.
    pub(super) fn action(&self, key: Key) -> Option<Action> {
        let line = self.lines.iter().find(|line| line.keys.contains(&key))?;
        let of_table = usual(&line.words).and_then(|binding| match &binding.effect {
            Effect::Does(action) => Some(action.clone()),
            Effect::WithNode(_) => None,
        });
        Some(of_table.unwrap_or_else(|| Action::Words(line.words.clone())))
    }

    /// Returns the lines for commands that have no key in the table.
    pub(super) fn more(&self) -> impl Iterator<Item = &UserLine> {
        self.lines
            .iter()
            .filter(|line| usual(&line.words).is_none() && !line.keys.is_empty())
    }
}

/// Returns the binding of the table for this command.
fn usual(words: &str) -> Option<&'static Binding> {
    bindings(Mode::Main).find(|binding| !words.is_empty() && binding.words == words)
}

/// Checks the lines against each other, but not against the table.
///
/// # Errors
///
/// Returns a message for the user if a key is used twice.
pub fn check_own(lines: &[UserLine]) -> Result<(), String> {
    let mut seen: Vec<(Key, &str)> = Vec::new();
    for line in lines {
        for key in &line.keys {
            if let Some((_, before)) = seen.iter().find(|(other, _)| other == key) {
                let (label, words) = (key.label(), &line.words);
                return Err(format!(
                    "{label} is bound to `{before}` and to `{words}`; leave one of them"
                ));
            }
            seen.push((*key, &line.words));
        }
    }
    Ok(())
}

/// Returns true if a key can be bound to this text.
pub fn knows(words: &str) -> bool {
    usual(words).is_some() || palette::knows(words)
}

/// Returns all commands that have keys: first those of the table in its order, then those that the
/// user has added.
pub fn words_and_keys(user: &UserKeys) -> Vec<(String, Vec<Key>)> {
    let main = rows().iter().filter(|row| row.mode == Mode::Main);
    let usual = main
        .flat_map(|row| &row.bindings)
        .filter(|binding| !binding.words.is_empty());
    let usual = usual.map(|binding| {
        let keys = user.of(binding.words).unwrap_or(binding.keys);
        (binding.words.to_owned(), keys.to_vec())
    });
    let more = user.more().map(|line| (line.words.clone(), line.keys.clone()));
    usual.chain(more).collect()
}

/// Parses the name of a key, as shown in the help. Names are not case-sensitive, except single
/// letters.
///
/// # Errors
///
/// Returns a message for the user that explains the names of keys.
pub fn parse_key(name: &str) -> Result<Key, String> {
    let mut letters = name.chars();
    if let (Some(letter), None) = (letters.next(), letters.next()) {
        return Ok(match letter {
            '↑' => Key::Named(KeyCode::Up),
            '↓' => Key::Named(KeyCode::Down),
            '←' => Key::Named(KeyCode::Left),
            '→' => Key::Named(KeyCode::Right),
            letter if letter.is_control() => return Err(unknown(name)),
            letter => Key::Char(letter),
        });
    }
    let name_in_small = name.to_ascii_lowercase();
    if let Some(letter) = name_in_small.strip_prefix("ctrl-") {
        let mut letters = letter.chars();
        return match (letters.next(), letters.next()) {
            (Some(letter), None) if letter.is_ascii_graphic() => Ok(Key::Ctrl(letter)),
            (Some(_) | None, _) => Err(unknown(name)),
        };
    }
    let function = name_in_small
        .strip_prefix('f')
        .and_then(|number| number.parse().ok());
    if let Some(number @ 1..=12) = function {
        return Ok(Key::Named(KeyCode::F(number)));
    }
    Ok(match name_in_small.as_str() {
        "space" => Key::Char(' '),
        "enter" => Key::Named(KeyCode::Enter),
        "esc" => Key::Named(KeyCode::Esc),
        "tab" => Key::Named(KeyCode::Tab),
        "backtab" | "back tab" => Key::Named(KeyCode::BackTab),
        "backspace" => Key::Named(KeyCode::Backspace),
        "delete" | "del" => Key::Named(KeyCode::Delete),
        "insert" => Key::Named(KeyCode::Insert),
        "up" => Key::Named(KeyCode::Up),
        "down" => Key::Named(KeyCode::Down),
        "left" => Key::Named(KeyCode::Left),
        "right" => Key::Named(KeyCode::Right),
        "home" => Key::Named(KeyCode::Home),
        "end" => Key::Named(KeyCode::End),
        "pgup" => Key::Named(KeyCode::PageUp),
        "pgdn" => Key::Named(KeyCode::PageDown),
        _ => return Err(unknown(name)),
    })
}

fn unknown(name: &str) -> String {
    let name: String = name
        .chars()
        .take(24)
        .filter(|letter| !letter.is_control())
        .collect();
    format!("There is no key `{name}`. Examples: c, C, Space, Ctrl-P, F5, Enter, ↑, PgDn")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(words: &str, keys: &[&str]) -> UserLine {
        UserLine {
            words: words.to_owned(),
            keys: keys.iter().map(|key| parse_key(key).unwrap()).collect(),
        }
    }

    #[test]
    fn other_keys_do_what_the_table_says_and_the_usual_ones_nothing_more() {
        let keys = UserKeys::new(vec![
            line("heal", &["c"]),
            line("crash", &["F3"]),
            line("cut 1-2", &["F4"]),
            line("undo", &["u"]),
        ])
        .unwrap();
        assert_eq!(keys.action(Key::Char('c')), super::super::action_for("heal"));
        assert_eq!(
            keys.action(Key::Named(KeyCode::F(3))),
            super::super::action_for("crash")
        );
        assert_eq!(
            keys.action(Key::Named(KeyCode::F(4))),
            Some(Action::Words("cut 1-2".to_owned()))
        );
        assert!(keys.moves("crash") && !keys.moves("undo") && !keys.moves(""));
        assert_eq!(keys.action(Key::Char('u')), None, "as in the table");
    }

    #[test]
    fn every_key_of_the_table_is_read_by_the_name_that_the_help_gives_it() {
        for binding in bindings(Mode::Main).chain(everywhere()) {
            for key in binding.keys.iter().filter(|key| **key != Key::Digit) {
                assert_eq!(parse_key(&key.label()), Ok(*key), "{}", key.label());
            }
        }
    }
}
