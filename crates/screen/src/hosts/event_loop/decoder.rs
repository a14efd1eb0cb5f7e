//! Turns the bytes of a Unix terminal into events, however they are divided into reads.
//!
//! crossterm's own reader decides by the end of a read. So it takes an arrow in two reads for `Esc`,
//! `[` and `C`, and the last of them cuts the leader's power.

use std::io::{self, ErrorKind, Read};
use std::thread;
use std::time::{Duration, Instant};

use crossbeam_channel::{Receiver, RecvTimeoutError, bounded};
use crossterm::event::{Event, KeyCode};

const ESCAPE: u8 = 0x1b;
const PASTE_START: &[u8] = b"\x1b[200~";

/// How long a byte that can be a whole key waits for the rest of a sequence.
const KEY_WAIT: Duration = Duration::from_millis(100);
/// How long the rest of a sequence can take on a bad connection.
const SEQUENCE_WAIT: Duration = Duration::from_secs(1);
/// The time between two reads if another program has left the terminal non-blocking.
const RETRY: Duration = Duration::from_millis(10);

/// The events of standard input.
pub(super) struct Reader {
    reads: Receiver<io::Result<Vec<u8>>>,
    decoder: Decoder,
}

impl Reader {
    /// Starts a thread that reads, because a read has no time limit.
    pub(super) fn start() -> io::Result<Self> {
        let (sender, reads) = bounded(16);
        let pass_on = move || while sender.send(read()).is_ok() {};
        thread::Builder::new().name("stdin".to_owned()).spawn(pass_on)?;

        let decoder = Decoder::default();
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

#[derive(Default)]
struct Decoder {
    /// The beginning of an event.
    pending: Vec<u8>,
    /// The time at which an escape byte was taken for `Esc`. The rest of a sequence can still follow it.
    escaped_at: Option<Instant>,
    /// True if `pending` begins with that byte.
    is_late: bool,
}

impl Decoder {
    fn feed(&mut self, bytes: &[u8], now: Instant) -> Vec<Event> {
        let has_escaped = self.escaped_at.take().is_some_and(|at| now - at < SEQUENCE_WAIT);
        if has_escaped && matches!(bytes.first(), Some(b'[' | b'O')) {
            self.pending.push(ESCAPE);
            self.is_late = true;
        }

        let mut events = Vec::new();
        for &byte in bytes {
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
        if self.pending.is_empty() || self.is_pasting() {
            return None;
        }

        let can_be_typed = self.pending == [ESCAPE] || (self.is_late && self.pending.len() == 2);
        Some(if can_be_typed { KEY_WAIT } else { SEQUENCE_WAIT })
    }

    fn give_up(&mut self, now: Instant) -> Vec<Event> {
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
        let (mut decoder, mut now, mut events) = (Decoder::default(), Instant::now(), Vec::new());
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
    fn a_bracket_that_is_typed_after_escape_is_a_key() {
        let expected = [KeyCode::Esc, KeyCode::Char('['), KeyCode::Char('n')].map(key);
        assert_eq!(decoded(b"\x1b[n".chunks(1), LATE), expected);
    }
}
