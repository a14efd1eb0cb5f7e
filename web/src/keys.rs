//! Keys as browsers name them (`KeyboardEvent.key`).

use raft_play_screen::input::key::{KeyCode, KeyPress, Modifiers};

/// Parses a key name such as `a`, `ArrowUp` or `F5`. Returns `None` for keys that the screen does
/// not use, e.g. `Shift`.
pub fn parse_key_press(name: &str, modifiers: Modifiers, shift: bool) -> Option<KeyPress> {
    let mut characters = name.chars();
    let code = match (characters.next(), characters.next()) {
        (Some(only_character), None) => KeyCode::Char(only_character),
        _ => match name {
            "Enter" => KeyCode::Enter,
            "Escape" => KeyCode::Esc,
            "Tab" if shift => KeyCode::BackTab,
            "Tab" => KeyCode::Tab,
            "Backspace" => KeyCode::Backspace,
            "Delete" => KeyCode::Delete,
            "Insert" => KeyCode::Insert,
            "ArrowUp" => KeyCode::Up,
            "ArrowDown" => KeyCode::Down,
            "ArrowLeft" => KeyCode::Left,
            "ArrowRight" => KeyCode::Right,
            "Home" => KeyCode::Home,
            "End" => KeyCode::End,
            "PageUp" => KeyCode::PageUp,
            "PageDown" => KeyCode::PageDown,
            _ => KeyCode::F(name.strip_prefix('F')?.parse().ok()?),
        },
    };
    Some(KeyPress { code, modifiers })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_key_names_of_the_web_standard() {
        let code = |name, shift| parse_key_press(name, Modifiers::NONE, shift).map(|press| press.code);
        assert_eq!(code("c", false), Some(KeyCode::Char('c')));
        assert_eq!(code("ü", false), Some(KeyCode::Char('ü')));
        assert_eq!(code("F5", false), Some(KeyCode::F(5)));
        assert_eq!(code("Tab", true), Some(KeyCode::BackTab));
        for unused_key in ["Shift", "Fn", "AudioVolumeUp", "Dead", ""] {
            assert_eq!(code(unused_key, false), None, "{unused_key}");
        }
    }
}
