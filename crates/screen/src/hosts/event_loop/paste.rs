//! Recognizes pasted text on Windows, whose console delivers it as keys.

use std::io;
use std::time::Duration;

use crossterm::event::{Event, KeyCode, KeyModifiers};

/// Maximum time between the first two pasted characters. Fingers and held keys are slower.
const FIRST_GAP: Duration = Duration::from_millis(3);
/// Maximum time between later characters. The console delivers a long text in chunks.
const LATER_GAP: Duration = Duration::from_millis(40);

/// Waits for input, and returns its events.
#[cfg(not(unix))]
pub(super) fn next_events(held_keys: &mut super::alt_code::HeldKeys) -> io::Result<Vec<Event>> {
    use crossterm::event::{poll, read};

    // The console also pastes a character as an Alt code if the keyboard has no key for it.
    let mut read_event = || read().map(|event| held_keys.convert_alt_code_to_press(event));
    let first_event = read_event()?;
    join_keys_into_paste(first_event, |gap| poll(gap)?.then(&mut read_event).transpose())
}

/// Joins `first_event` and the characters that follow it at once into one paste event. Returns
/// `first_event` itself if no character follows. An event that interrupts the text is returned too.
///
/// `wait_for_event` returns the next event, or `None` if none arrives within the given time.
fn join_keys_into_paste(
    first_event: Event,
    mut wait_for_event: impl FnMut(Duration) -> io::Result<Option<Event>>,
) -> io::Result<Vec<Event>> {
    let Some(first_character) = typed_character(&first_event) else {
        return Ok(vec![first_event]);
    };

    let mut text = String::from(first_character);
    let mut max_gap = FIRST_GAP;
    let mut interrupting_event = None;
    while let Some(event) = wait_for_event(max_gap)? {
        if let Some(character) = typed_character(&event) {
            text.push(character);
            max_gap = LATER_GAP;
        } else if !event.is_key_release() {
            interrupting_event = Some(event);
            break;
        }
    }

    let is_paste = text.chars().count() > 1;
    let mut events = vec![if is_paste { Event::Paste(text) } else { first_event }];
    if let Some(event) = interrupting_event {
        events.push(event);
    }
    Ok(events)
}

/// Returns the character that a pressed key types.
fn typed_character(event: &Event) -> Option<char> {
    let key = event.as_key_press_event()?;

    // Ctrl or Alt alone makes a shortcut. `AltGr`, which types text, arrives as both together.
    let has_control = key.modifiers.contains(KeyModifiers::CONTROL);
    let has_alt = key.modifiers.contains(KeyModifiers::ALT);
    let is_shortcut = has_control != has_alt;

    match key.code {
        KeyCode::Char(character) if !is_shortcut => Some(character),
        KeyCode::Enter => Some('\n'),
        KeyCode::Tab => Some('\t'),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyEvent, KeyEventKind};

    use super::*;

    /// Returns the events for a press of `c` followed by `keys`. Each key comes with its delay in
    /// milliseconds, and follows a key release.
    fn events_for_c_followed_by(keys: &[(u64, KeyCode)]) -> Vec<Event> {
        let released = KeyEvent::new_with_kind(KeyCode::Char('c'), KeyModifiers::NONE, KeyEventKind::Release);
        let mut keys = keys
            .iter()
            .flat_map(|&(gap, code)| [(0, released), (gap, code.into())]);
        let wait_for_event = |max_gap| match keys.next() {
            Some((gap, key)) if Duration::from_millis(gap) <= max_gap => Ok(Some(Event::Key(key))),
            _ => Ok(None),
        };
        join_keys_into_paste(Event::Key(KeyCode::Char('c').into()), wait_for_event).unwrap()
    }

    #[test]
    fn keys_without_a_gap_are_a_paste() {
        let keys = [(0, KeyCode::Char('q')), (20, KeyCode::Enter), (0, KeyCode::Esc)];
        assert_eq!(
            events_for_c_followed_by(&keys),
            [Event::Paste("cq\n".to_owned()), Event::Key(KeyCode::Esc.into())]
        );
    }

    #[test]
    fn fast_typing_is_not_a_paste() {
        assert_eq!(
            events_for_c_followed_by(&[(20, KeyCode::Char('q'))]),
            [Event::Key(KeyCode::Char('c').into())]
        );
    }
}
