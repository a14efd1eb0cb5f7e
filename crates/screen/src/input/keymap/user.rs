//! User-defined keys: other keys for the actions in the table, and keys for any palette command.
//!
//! They are installed once, before the screen is opened.

use std::sync::OnceLock;

use super::table::global_bindings;
use super::{Binding, Key, Mode, bindings_in, command_bindings, find_default_binding};
use crate::input::key::KeyCode;
use crate::input::palette;
use crate::state::action::Action;

/// The keys of one user, where they differ from the table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UserKeys {
    lines: Vec<UserLine>,
}

/// A palette command and its keys. An empty list of keys unbinds the command.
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

/// Returns the keys that were passed to [`install`], or an empty set if it was never called.
pub(super) fn installed_keys() -> &'static UserKeys {
    static NONE: UserKeys = UserKeys { lines: Vec::new() };
    INSTALLED.get().unwrap_or(&NONE)
}

impl UserKeys {
    /// Combines the user's lines with the key table. Aliases count as the same command.
    ///
    /// If both use a key, the user's line wins, because the table can be newer than the user's
    /// file.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if a key is named twice, or can't be changed.
    pub fn new(user_lines: Vec<UserLine>) -> Result<Self, String> {
        check_own(&user_lines)?;
        let taken_keys: Vec<Key> = user_lines.iter().flat_map(|line| line.keys.clone()).collect();
        let mut lines = merge_lines_by_command(user_lines);

        // Every other command keeps its default keys, except those that the user has taken.
        for binding in command_bindings() {
            if lines.iter().any(|line| line.words == binding.words) {
                continue;
            }
            let mut keys = binding.keys.to_vec();
            keys.retain(|key| !taken_keys.contains(key));
            lines.push(UserLine {
                words: binding.words.to_owned(),
                keys,
            });
        }

        // Keep only the lines that differ from the table.
        lines
            .retain(|line| find_default_binding(&line.words).is_none_or(|binding| binding.keys != line.keys));
        lines.sort_by(|left, right| left.words.cmp(&right.words));

        let user_keys = Self { lines };
        for line in &user_keys.lines {
            for key in &line.keys {
                user_keys.check_key_is_free(*key, &line.words)?;
            }
        }
        Ok(user_keys)
    }

    /// Returns an error for the user if `key` is reserved for something other than `command`.
    fn check_key_is_free(&self, key: Key, command: &str) -> Result<(), String> {
        let label = key.label();
        if matches!(key, Key::Char('1'..='9')) {
            return Err(format!(
                "{label} selects a server and can't be bound to `{command}`"
            ));
        }

        for binding in bindings_in(Mode::Main).chain(global_bindings()) {
            let is_same_command = !binding.words.is_empty() && binding.words == command;
            let holds_key = binding.keys.contains(&key) && !self.is_rebound(binding.words);
            if holds_key && !is_same_command {
                return Err(format!("{label} can't be bound to another command"));
            }
        }
        Ok(())
    }

    /// Returns true if the user has changed the keys of this command.
    pub(super) fn is_rebound(&self, command: &str) -> bool {
        !command.is_empty() && self.custom_keys(command).is_some()
    }

    /// Returns the user's keys for this command, or `None` if they are unchanged.
    pub(super) fn custom_keys(&self, command: &str) -> Option<&[Key]> {
        let line = self.lines.iter().find(|line| line.words == command)?;
        Some(&line.keys)
    }

    /// Returns the user's keys for a binding of the table, or else its default keys.
    pub(super) fn effective_keys(&self, binding: &Binding) -> &[Key] {
        self.custom_keys(binding.words).unwrap_or(binding.keys)
    }

    /// Returns the action of a user-defined key.
    pub(super) fn find_action(&self, key: Key) -> Option<Action> {
        let line = self.lines.iter().find(|line| line.keys.contains(&key))?;

        // A command that is not in the table runs as if it had been typed into the palette.
        let table_action = super::action_for(&line.words);
        Some(table_action.unwrap_or_else(|| Action::Words(line.words.clone())))
    }

    /// Returns the lines that bind keys to commands that are not in the table.
    pub(super) fn extra_lines(&self) -> impl Iterator<Item = &UserLine> {
        self.lines
            .iter()
            .filter(|line| find_default_binding(&line.words).is_none() && !line.keys.is_empty())
    }
}

/// Merges the lines that name the same command, e.g. `crash` and its alias `kill`.
fn merge_lines_by_command(user_lines: Vec<UserLine>) -> Vec<UserLine> {
    let mut merged_lines: Vec<UserLine> = Vec::new();
    for mut line in user_lines {
        if let Some(binding) = find_binding_by_name_or_alias(&line.words) {
            binding.words.clone_into(&mut line.words);
        }

        match merged_lines.iter_mut().find(|merged| merged.words == line.words) {
            Some(merged) => merged.keys.extend(line.keys),
            None => merged_lines.push(line),
        }
    }
    merged_lines
}

/// Returns the table's binding for a command, which may be written with an alias.
fn find_binding_by_name_or_alias(command: &str) -> Option<&'static Binding> {
    if let Some(binding) = find_default_binding(command) {
        return Some(binding);
    }

    let main_name = palette::replace_alias_with_name(command);
    bindings_in(Mode::Main).find(|binding| palette::replace_alias_with_name(binding.words) == main_name)
}

/// Checks that the user's lines bind no key twice. Does not compare them with the table.
///
/// # Errors
///
/// Returns a message for the user if a key is used twice.
pub fn check_own(lines: &[UserLine]) -> Result<(), String> {
    let mut bound_keys: Vec<(Key, &str)> = Vec::new();
    for line in lines {
        let command = &line.words;
        for key in &line.keys {
            if let Some((_, earlier_command)) = bound_keys.iter().find(|(bound_key, _)| bound_key == key) {
                let label = key.label();
                return Err(format!(
                    "{label} is bound to `{earlier_command}` and to `{command}`; leave one of them"
                ));
            }
            bound_keys.push((*key, command));
        }
    }
    Ok(())
}

/// Returns true if a key can be bound to `command`, because the key table or the palette has it.
pub fn knows(command: &str) -> bool {
    find_default_binding(command).is_some() || palette::knows(command)
}

/// Returns each command with its keys: first the commands of the table, in its order, then the
/// commands that the user has added.
pub fn words_and_keys(user_keys: &UserKeys) -> Vec<(String, Vec<Key>)> {
    let mut commands = Vec::new();
    for binding in command_bindings() {
        let keys = user_keys.effective_keys(binding);
        commands.push((binding.words.to_owned(), keys.to_vec()));
    }
    for line in user_keys.extra_lines() {
        commands.push((line.words.clone(), line.keys.clone()));
    }
    commands
}

/// Parses the name of a key as the help shows it, e.g. `c`, `Space`, `Ctrl-P` or `F5`. Names are
/// not case-sensitive, except single letters.
///
/// # Errors
///
/// Returns a message for the user that explains the names of keys.
pub fn parse_key(name: &str) -> Result<Key, String> {
    // A single character: `c`, `↑`.
    if let Ok(character) = name.parse::<char>() {
        return Ok(match character {
            '↑' => Key::Named(KeyCode::Up),
            '↓' => Key::Named(KeyCode::Down),
            '←' => Key::Named(KeyCode::Left),
            '→' => Key::Named(KeyCode::Right),
            _ if character.is_control() => return Err(format_unknown_key_error(name)),
            _ => Key::Char(character),
        });
    }

    // A control key: `Ctrl-P`.
    let lowercase_name = name.to_ascii_lowercase();
    if let Some(suffix) = lowercase_name.strip_prefix("ctrl-") {
        return match suffix.parse::<char>() {
            Ok(character) if character.is_ascii_graphic() => Ok(Key::Ctrl(character)),
            Ok(_) | Err(_) => Err(format_unknown_key_error(name)),
        };
    }

    // A function key: `F5`.
    if let Some(digits) = lowercase_name.strip_prefix('f')
        && let Ok(number @ 1..=12) = digits.parse::<u8>()
    {
        return Ok(Key::Named(KeyCode::F(number)));
    }

    Ok(match lowercase_name.as_str() {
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
        _ => return Err(format_unknown_key_error(name)),
    })
}

/// Returns e.g. ``There is no key `F13`. Examples: c, C, …``.
fn format_unknown_key_error(name: &str) -> String {
    const MAX_QUOTED_CHARS: usize = 24;

    let name: String = name
        .chars()
        .take(MAX_QUOTED_CHARS)
        .filter(|character| !character.is_control())
        .collect();
    format!("There is no key `{name}`. Examples: c, C, Space, Ctrl-P, F5, Enter, ↑, PgDn")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn user_line(command: &str, keys: &[&str]) -> UserLine {
        UserLine {
            words: command.to_owned(),
            keys: keys.iter().map(|key| parse_key(key).unwrap()).collect(),
        }
    }

    #[test]
    fn maps_rebound_keys_and_leaves_default_keys_to_the_table() {
        let keys = UserKeys::new(vec![
            user_line("heal", &["c"]),
            user_line("crash", &["F3"]),
            user_line("cut 1-2", &["F4"]),
            user_line("undo", &["u"]),
        ])
        .unwrap();

        assert_eq!(keys.find_action(Key::Char('c')), super::super::action_for("heal"));
        assert_eq!(
            keys.find_action(Key::Named(KeyCode::F(3))),
            super::super::action_for("crash")
        );
        assert_eq!(
            keys.find_action(Key::Named(KeyCode::F(4))),
            Some(Action::Words("cut 1-2".to_owned()))
        );
        assert!(keys.is_rebound("crash") && !keys.is_rebound("undo") && !keys.is_rebound(""));
        assert_eq!(keys.find_action(Key::Char('u')), None, "as in the table");
    }

    #[test]
    fn parses_the_label_of_every_key_in_the_table() {
        for binding in bindings_in(Mode::Main).chain(global_bindings()) {
            for key in binding.keys.iter().filter(|key| **key != Key::Digit) {
                assert_eq!(parse_key(&key.label()), Ok(*key), "{}", key.label());
            }
        }
    }
}
