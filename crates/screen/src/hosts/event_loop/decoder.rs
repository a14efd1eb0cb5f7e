//! Turns the bytes of a Unix terminal into events, however they are divided into reads.
//!
//! crossterm's own reader decides by the end of a read. So it takes an arrow in two reads for `Esc`,
//! `[` and `C`, and the last of them cuts the leader's power.
//!
//! `Esc` waits 100 ms for the rest of a sequence. If the rest comes within a second after that, it still
//! makes one key, and never a row of letters.

use std::io::{self, ErrorKind, Read};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, bounded};
use crossterm::event::{Event, KeyCode};

const ESCAPE: u8 = 0x1b;
const PASTE_START: &[u8] = b"\x1b[200~";
const PASTE_END: &[u8] = b"\x1b[201~";
const CTRL_C: u8 = 0x03;
const BELL: u8 = 0x07;

/// How long a byte that can be a whole key waits for the rest of a sequence.
const KEY_WAIT: Duration = Duration::from_millis(100);
/// How long the rest of a sequence can take on a bad connection.
const SEQUENCE_WAIT: Duration = Duration::from_secs(1);
/// How long a burst of text after a paste without an end counts as its rest.
const PASTE_WAIT: Duration = Duration::from_secs(30);
/// The time between two reads if another program has left the terminal non-blocking.
const RETRY: Duration = Duration::from_millis(10);

/// The events of standard input.
pub(super) struct InputEventReader {
    reads: Receiver<io::Result<Vec<u8>>>,
    decoder: EscapeDecoder,
}

impl InputEventReader {
    /// Starts a thread that reads, because a read has no time limit.
    pub(super) fn start() -> io::Result<Self> {
        let (sender, reads) = bounded(16);
        let pass_on = move || while sender.send(read()).is_ok() {};
        thread::Builder::new().name("stdin".to_owned()).spawn(pass_on)?;

        let decoder = EscapeDecoder::default();
        Ok(Self { reads, decoder })
    }

    /// Waits for input, and returns the events that it completes.
    pub(super) fn next_events(&mut self) -> io::Result<Vec<Event>> {
        let read = match self.decoder.patience() {
            Some(patience) => self.reads.recv_timeout(patience),
            None => self.reads.recv().map_err(RecvTimeoutError::from),
        };

        match read {
            Ok(bytes) => Ok(self.decoder.feed(&bytes?, Instant::now())),
            Err(RecvTimeoutError::Timeout) => Ok(self.decoder.give_up(Instant::now())),
            Err(RecvTimeoutError::Disconnected) => Err(ErrorKind::UnexpectedEof.into()),
        }
    }
}

fn read() -> io::Result<Vec<u8>> {
    let mut buffer = [0; 4096];
    loop {
        match io::stdin().read(&mut buffer) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(length) => return Ok(buffer[..length].to_vec()),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => thread::sleep(RETRY),
            Err(error) => return Err(error),
        }
    }
}

/// True if one read has more text than a key sends.
fn is_burst(bytes: &[u8]) -> bool {
    match bytes {
        [ESCAPE, ..] => bytes.starts_with(PASTE_END),
        [CTRL_C, ..] => false,
        _ => String::from_utf8_lossy(bytes).chars().count() > 1,
    }
}

/// Returns the bytes after a report of the terminal, such as the colour that an earlier program has asked for.
fn after_report(bytes: &[u8]) -> Option<&[u8]> {
    let [ESCAPE, b']' | b'P' | b'_', text @ ..] = bytes else {
        return None;
    };
    match &text[text.iter().position(u8::is_ascii_control)?..] {
        [BELL, after @ ..] | [ESCAPE, b'\\', after @ ..] => Some(after),
        _ => None,
    }
}

#[derive(Default)]
struct EscapeDecoder {
    /// The beginning of an event.
    pending: Vec<u8>,
    /// The time at which an escape byte was taken for `Esc`. The rest of a sequence can still follow it.
    escaped_at: Option<Instant>,
    /// True if `pending` begins with that byte.
    is_late: bool,
    /// The time at which a paste was cut off, unless a key has come since.
    cut_at: Option<Instant>,
}

impl EscapeDecoder {
    fn feed(&mut self, bytes: &[u8], now: Instant) -> Vec<Event> {
        let mut events = Vec::new();
        if self.is_pasting() && bytes.iter().all(|byte| *byte == CTRL_C) {
            events.extend(self.give_up(now));
        }

        // On a bad connection, the rest of a paste can still come. It must not act as keys.
        if self.cut_at.take().is_some_and(|at| now - at < PASTE_WAIT) && is_burst(bytes) {
            self.pending.extend(PASTE_START);
        }

        let has_escaped = self.escaped_at.take().is_some_and(|at| now - at < SEQUENCE_WAIT);
        if has_escaped && matches!(bytes.first(), Some(b'[' | b'O')) {
            self.pending.push(ESCAPE);
            self.is_late = true;
        }

        let mut rest = bytes;
        while let [byte, ref after @ ..] = *rest {
            if let Some(after) = after_report(rest).filter(|_| !self.is_pasting()) {
                rest = after;
                continue;
            }
            rest = after;

            // No sequence contains a control character, so this one is a key of its own.
            if byte < b' ' && !self.is_pasting() {
                events.extend(self.take_as_keys());
            }

            self.pending.push(byte);
            events.extend(self.take_event());
        }
        events
    }

    /// Returns how long the pending bytes wait for more. `None` means for ever.
    fn patience(&self) -> Option<Duration> {
        if self.pending.is_empty() {
            return None;
        }

        let can_be_typed = self.pending == [ESCAPE] || (self.is_late && self.pending.len() == 2);
        Some(if can_be_typed { KEY_WAIT } else { SEQUENCE_WAIT })
    }

    fn give_up(&mut self, now: Instant) -> Vec<Event> {
        if let Some(text) = self.pending.strip_prefix(PASTE_START) {
            let paste = Event::Paste(String::from_utf8_lossy(text).into_owned());
            *self = Self {
                cut_at: Some(now),
                ..Self::default()
            };
            return vec![paste];
        }

        self.escaped_at = (self.pending == [ESCAPE]).then_some(now);
        self.take_as_keys()
    }

    fn is_pasting(&self) -> bool {
        self.pending.starts_with(PASTE_START)
    }

    /// Returns the event that the pending bytes complete. An unknown sequence is dropped.
    fn take_event(&mut self) -> Option<Event> {
        let parsed = terminput::Event::parse_from(&self.pending).transpose();
        let parsed = parsed.filter(|_| self.pending != [ESCAPE])?;

        self.pending.clear();
        self.is_late = false;
        terminput_crossterm::to_crossterm(parsed.ok()?).ok()
    }

    /// Returns the keys that the user can have typed. A longer fragment comes from the terminal, and is dropped.
    fn take_as_keys(&mut self) -> Vec<Event> {
        let mut keys = match *self.pending {
            [ESCAPE] => vec![KeyCode::Esc],
            [ESCAPE, second @ (b'[' | b'O')] => vec![KeyCode::Esc, KeyCode::Char(second.into())],
            _ => Vec::new(),
        };
        if self.is_late {
            keys.retain(|key| *key != KeyCode::Esc);
        }

        self.pending.clear();
        self.is_late = false;
        keys.into_iter().map(|key| Event::Key(key.into())).collect()
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind};

    use super::*;

    const SOON: Duration = Duration::from_millis(20);
    const LATE: Duration = Duration::from_millis(400);

    fn key(code: KeyCode) -> Event {
        Event::Key(code.into())
    }

    fn mouse(kind: MouseEventKind) -> Event {
        Event::Mouse(MouseEvent {
            kind,
            column: 11,
            row: 4,
            modifiers: KeyModifiers::NONE,
        })
    }

    /// Each kind of input that the terminal is asked for.
    fn sequences() -> Vec<(&'static str, Event)> {
        let control = |code| Event::Key(KeyEvent::new(code, KeyModifiers::CONTROL));
        let back_tab = KeyEvent::new(KeyCode::BackTab, KeyModifiers::SHIFT);
        vec![
            ("\x1b[A", key(KeyCode::Up)),
            ("\x1b[B", key(KeyCode::Down)),
            ("\x1b[C", key(KeyCode::Right)),
            ("\x1b[D", key(KeyCode::Left)),
            ("\x1bOC", key(KeyCode::Right)),
            ("\x1b[1;5C", control(KeyCode::Right)),
            ("\x1b[H", key(KeyCode::Home)),
            ("\x1b[4~", key(KeyCode::End)),
            ("\x1b[3~", key(KeyCode::Delete)),
            ("\x1b[5~", key(KeyCode::PageUp)),
            ("\x1b[6~", key(KeyCode::PageDown)),
            ("\x1b[15~", key(KeyCode::F(5))),
            ("\x1b[[E", key(KeyCode::F(5))),
            ("\x1b[Z", Event::Key(back_tab)),
            ("\x1b[I", Event::FocusGained),
            ("\x1b[O", Event::FocusLost),
            ("\x1b[<0;12;5M", mouse(MouseEventKind::Down(MouseButton::Left))),
            ("\x1b[<32;12;5M", mouse(MouseEventKind::Drag(MouseButton::Left))),
            ("\x1b[<0;12;5m", mouse(MouseEventKind::Up(MouseButton::Left))),
            ("\x1b[<64;12;5M", mouse(MouseEventKind::ScrollUp)),
            ("\x1b[M ,%", mouse(MouseEventKind::Down(MouseButton::Left))),
            (
                "\x1b[200~C\r\x1b[Cя\x1b[201~",
                Event::Paste("C\r\x1b[Cя".to_owned()),
            ),
            ("я", key(KeyCode::Char('я'))),
            ("\x03", control(KeyCode::Char('c'))),
            ("\r", key(KeyCode::Enter)),
        ]
    }

    /// Returns the events of reads that are `gap` apart, and followed by silence.
    fn decoded<'a>(reads: impl IntoIterator<Item = &'a [u8]>, gap: Duration) -> Vec<Event> {
        let (mut decoder, mut now, mut events) = (EscapeDecoder::default(), Instant::now(), Vec::new());
        for read in reads {
            events.extend(decoder.feed(read, now));
            if let Some(patience) = decoder.patience().filter(|patience| *patience < gap) {
                events.extend(decoder.give_up(now + patience));
            }
            now += gap;
        }

        events.extend(decoder.give_up(now));
        events
    }

    #[test]
    fn a_key_in_pieces_is_one_key() {
        for (sequence, event) in sequences() {
            let (bytes, expected) = (sequence.as_bytes(), [event]);
            assert_eq!(decoded(bytes.chunks(1), SOON), expected, "{sequence:?}");

            for cut in 1..bytes.len() {
                let reads = [&bytes[..cut], &bytes[cut..]];
                assert_eq!(decoded(reads, SOON), expected, "{sequence:?} cut at {cut}");

                // `Esc` can't wait that long, but no byte of the rest becomes a key.
                let escapes = usize::from(reads[0] == [ESCAPE]);
                assert_eq!(
                    decoded(reads, LATE)[escapes..],
                    expected,
                    "{sequence:?} cut at {cut}"
                );
            }
        }
    }

    #[test]
    fn two_keys_in_one_read_are_two() {
        let escape = ("\x1b", key(KeyCode::Esc));
        let all = || sequences().into_iter().chain([escape.clone()]);

        // After `Esc`, a letter is a key with `Alt`. Only the event loop knows if that has a meaning.
        for ((first, one), (second, other)) in
            all().flat_map(|one| all().map(move |other| (one.clone(), other)))
        {
            let read = format!("{first}{second}");
            if read != "\x1bя" {
                assert_eq!(decoded([read.as_bytes()], SOON), [one, other], "{read:?}");
            }
        }
    }

    #[test]
    fn a_paste_without_its_end_neither_swallows_keys_nor_becomes_them() {
        let paste = |text: &str| Event::Paste(text.to_owned());
        let after = |rest: &str, gap| decoded([b"\x1b[200~ab", rest.as_bytes(), b"n"], gap);
        let silence = 2 * SEQUENCE_WAIT;

        let interrupt = Event::Key(KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL));
        for (rest, gap, event) in [
            ("\x03", SOON, interrupt),
            ("q", silence, key(KeyCode::Char('q'))),
            ("\x1b[A", silence, key(KeyCode::Up)),
            ("c\x1b[201~", silence, paste("c")),
            ("crash", silence, paste("crash")),
        ] {
            assert_eq!(after(rest, gap), [paste("ab"), event, key(KeyCode::Char('n'))]);
        }
    }

    #[test]
    fn a_report_of_the_terminal_is_no_key() {
        for report in ["\x1b]11;rgb:ff/cc/00\x07n", "\x1bP>|foot\x1b\\n"] {
            assert_eq!(decoded([report.as_bytes()], SOON), [key(KeyCode::Char('n'))]);
        }
    }

    #[test]
    fn a_bracket_that_is_typed_after_escape_is_a_key() {
        let expected = [KeyCode::Esc, KeyCode::Char('['), KeyCode::Char('n')].map(key);
        assert_eq!(decoded(b"\x1b[n".chunks(1), LATE), expected);
    }
}
