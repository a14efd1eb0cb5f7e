//! Keys as browsers name them (`KeyboardEvent.key`).

use raft_play_screen::input::key::{KeyCode, KeyPress, Modifiers};

/// The key with this name, or `None` if the screen has no use for it.
pub fn press(name: &str, modifiers: Modifiers, shift: bool) -> Option<KeyPress> {
    let mut letters = name.chars();
    let code = match (letters.next(), letters.next()) {
        (Some(letter), None) => KeyCode::Char(letter),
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
    fn keys_have_the_names_of_the_web_standard() {
        let code = |name, shift| press(name, Modifiers::NONE, shift).map(|press| press.code);
        assert_eq!(code("c", false), Some(KeyCode::Char('c')));
        assert_eq!(code("ü", false), Some(KeyCode::Char('ü')));
        assert_eq!(code("F5", false), Some(KeyCode::F(5)));
        assert_eq!(code("Tab", true), Some(KeyCode::BackTab));
        for nothing in ["Shift", "Fn", "AudioVolumeUp", "Dead", ""] {
            assert_eq!(code(nothing, false), None, "{nothing}");
        }
    }
}
