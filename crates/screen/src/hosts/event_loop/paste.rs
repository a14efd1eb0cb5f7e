//! Recognizes pasted text on Windows, whose console delivers it as keys.

use std::io;
use std::time::Duration;

use crossterm::event::{Event, KeyCode, KeyModifiers};

/// Maximum time between the first two pasted characters. Fingers and held keys are slower.
const FIRST_GAP: Duration = Duration::from_millis(3);
/// Maximum time between later characters. The console passes a long text on in parts.
const LATER_GAP: Duration = Duration::from_millis(40);

/// Waits for input, and returns its events.
#[cfg(not(unix))]
pub(super) fn next_events() -> io::Result<Vec<Event>> {
    use crossterm::event::{poll, read};

    join_keys(read()?, |gap| poll(gap)?.then(read).transpose())
}

/// Returns `first` and the events that follow at once, with their characters joined to a paste.
/// `next` waits for another event for up to the given time.
fn join_keys(
    first: Event,
    mut next: impl FnMut(Duration) -> io::Result<Option<Event>>,
) -> io::Result<Vec<Event>> {
    let Some(letter) = letter_of(&first) else {
        return Ok(vec![first]);
    };
    let (mut text, mut gap, mut other) = (String::from(letter), FIRST_GAP, None);
    while other.is_none()
        && let Some(event) = next(gap)?
    {
        if let Some(letter) = letter_of(&event) {
            text.push(letter);
            gap = LATER_GAP;
        } else if !event.is_key_release() {
            other = Some(event);
        }
    }
    let joined = if gap == FIRST_GAP {
        first
    } else {
        Event::Paste(text)
    };
    Ok([joined].into_iter().chain(other).collect())
}

/// Returns the character that a pressed key types.
fn letter_of(event: &Event) -> Option<char> {
    let key = event.as_key_press_event()?;
    // `AltGr` arrives as both modifiers.
    let is_text = key.modifiers.contains(KeyModifiers::CONTROL) == key.modifiers.contains(KeyModifiers::ALT);
    match key.code {
        KeyCode::Char(letter) if is_text => Some(letter),
        KeyCode::Enter => Some('\n'),
        KeyCode::Tab => Some('\t'),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyEvent, KeyEventKind};

    use super::*;

    /// Returns what follows from `c` and these keys, each some milliseconds after the one before.
    fn after_c(keys: &[(u64, KeyCode)]) -> Vec<Event> {
        let released = KeyEvent::new_with_kind(KeyCode::Char('c'), KeyModifiers::NONE, KeyEventKind::Release);
        let mut keys = keys
            .iter()
            .flat_map(|&(gap, code)| [(0, released), (gap, code.into())]);
        let next = |most| {
            Ok(keys
                .next()
                .filter(|(gap, _)| Duration::from_millis(*gap) <= most)
                .map(|(_, key)| Event::Key(key)))
        };
        join_keys(Event::Key(KeyCode::Char('c').into()), next).unwrap()
    }

    #[test]
    fn keys_without_a_gap_are_a_paste() {
        let keys = [(0, KeyCode::Char('q')), (20, KeyCode::Enter), (0, KeyCode::Esc)];
        assert_eq!(
            after_c(&keys),
            [Event::Paste("cq\n".to_owned()), Event::Key(KeyCode::Esc.into())]
        );
    }

    #[test]
    fn fast_typing_is_no_paste() {
        assert_eq!(
            after_c(&[(20, KeyCode::Char('q'))]),
            [Event::Key(KeyCode::Char('c').into())]
        );
    }
}
