//! Recognizes Alt codes on Windows, such as Alt+0233 for `é`.
//!
//! The console attaches the character to the release of Alt. So crossterm reports the release of a
//! key that was never pressed.

use crossterm::event::{Event, KeyCode, KeyEventKind};

/// The accents of dead keys. Such a key types nothing yet, so only its release has a character.
const DEAD_KEY_ACCENTS: &str = "^`´¨~'\"¸ˇ˘˙˚˛˝°";

/// The characters whose keys are down.
#[derive(Default)]
pub(super) struct HeldKeys(Vec<char>);

impl HeldKeys {
    /// Turns the release that ends an Alt code into a key press. Returns any other event unchanged.
    /// Must see every event.
    pub(super) fn convert_alt_code_to_press(&mut self, mut event: Event) -> Event {
        // Another window gets the releases now.
        if event == Event::FocusLost {
            self.0.clear();
        }
        let Event::Key(key) = &mut event else {
            return event;
        };
        let KeyCode::Char(character) = key.code else {
            return event;
        };

        let position = self.0.iter().position(|held| *held == character);
        if !key.is_release() {
            // A key that is held down repeats its press.
            if position.is_none() {
                self.0.push(character);
            }
        } else if !self.0.is_empty() {
            // If Shift is released first, a key that was pressed as `!` is released as `1`.
            self.0.remove(position.unwrap_or(0));
        } else if can_be_alt_code(character) {
            key.kind = KeyEventKind::Press;
        }
        event
    }
}

/// False for characters whose lone release more likely has another cause. For example, the key may
/// have been pressed in another window, and a stray `c` would crash a server.
fn can_be_alt_code(character: char) -> bool {
    !character.is_ascii_alphanumeric() && character != ' ' && !DEAD_KEY_ACCENTS.contains(character)
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyEvent, KeyModifiers};

    use super::*;

    /// Returns the text that these events type. `+a` is a press, and `-a` is a release.
    fn type_events(events: &str) -> String {
        let mut held_keys = HeldKeys::default();
        let mut text = String::new();
        for word in events.split(' ') {
            let kind = if word.starts_with('+') {
                KeyEventKind::Press
            } else {
                KeyEventKind::Release
            };
            let code = KeyCode::Char(word.chars().nth(1).unwrap());
            let event = Event::Key(KeyEvent::new_with_kind(code, KeyModifiers::NONE, kind));

            let press = held_keys.convert_alt_code_to_press(event).as_key_press_event();
            text.extend(press.and_then(|key| key.code.as_char()));
        }
        text
    }

    #[test]
    fn alt_code_types_its_character_and_other_releases_type_nothing() {
        for (events, text) in [
            ("+x -x -é -é -|", "xéé|"),
            ("+é +é -é -ü", "ééü"),
            ("+ä +ö -ä -ö", "äö"),
            ("+Ä -ä +: -.", "Ä:"),
            ("-c -´ +é -e", "é"),
        ] {
            assert_eq!(type_events(events), text, "{events}");
        }
    }
}
