//! Decodes the input bytes of a Unix terminal into events, however they are split across reads.
//!
//! crossterm's reader assumes that an escape sequence ends with the read. If `→` arrives in two
//! reads, it reports `Esc`, `[` and `C`, and `C` cuts the leader's power.
//!
//! This decoder waits 100 ms for the rest of a sequence before it reports `Esc`. If the rest
//! arrives within a second after that, it is still decoded as one key, and never as separate
//! letters.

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

/// How long to wait for the rest of a sequence if the bytes so far could also be a typed key.
const KEY_WAIT: Duration = Duration::from_millis(100);
/// How long the rest of a sequence can take on a bad connection.
const SEQUENCE_WAIT: Duration = Duration::from_secs(1);
/// After a paste was cut off, how long a burst of text still counts as its continuation.
const PASTE_WAIT: Duration = Duration::from_secs(30);
/// The time between two reads if another program has left the terminal non-blocking.
const READ_RETRY_DELAY: Duration = Duration::from_millis(10);

/// Reads standard input and decodes it into events.
pub(super) struct InputEventReader {
    reads: Receiver<io::Result<Vec<u8>>>,
    decoder: EscapeDecoder,
}

impl InputEventReader {
    /// Starts a thread that reads standard input, because a direct read can't time out.
    pub(super) fn start() -> io::Result<Self> {
        let (sender, reads) = bounded(16);
        let forward_reads = move || {
            loop {
                let chunk = read_stdin_chunk();
                // Sending fails once the reader has been dropped.
                let Ok(()) = sender.send(chunk) else { return };
            }
        };
        thread::Builder::new()
            .name("stdin".to_owned())
            .spawn(forward_reads)?;

        let decoder = EscapeDecoder::default();
        Ok(Self { reads, decoder })
    }

    /// Waits for input, and returns the events that it completes.
    pub(super) fn next_events(&mut self) -> io::Result<Vec<Event>> {
        let received = match self.decoder.pending_input_timeout() {
            Some(timeout) => self.reads.recv_timeout(timeout),
            None => self.reads.recv().map_err(RecvTimeoutError::from),
        };

        match received {
            Ok(bytes) => Ok(self.decoder.feed(&bytes?, Instant::now())),
            Err(RecvTimeoutError::Timeout) => Ok(self.decoder.flush_incomplete_input(Instant::now())),
            Err(RecvTimeoutError::Disconnected) => Err(ErrorKind::UnexpectedEof.into()),
        }
    }
}

/// Blocks until standard input has some bytes, and returns them. The end of input is an error.
fn read_stdin_chunk() -> io::Result<Vec<u8>> {
    let mut buffer = [0; 4096];
    loop {
        match io::stdin().read(&mut buffer) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(length) => return Ok(buffer[..length].to_vec()),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => thread::sleep(READ_RETRY_DELAY),
            Err(error) => return Err(error),
        }
    }
}

/// True if one read looks like part of a paste: it has more text than one key sends, or it starts
/// with the marker that ends a paste.
fn is_text_burst(bytes: &[u8]) -> bool {
    match bytes {
        [ESCAPE, ..] => bytes.starts_with(PASTE_END),
        [CTRL_C, ..] => false,
        _ => String::from_utf8_lossy(bytes).chars().count() > 1,
    }
}

/// If `bytes` starts with a complete report from the terminal, returns the bytes after it.
///
/// A report answers a query, possibly from an earlier program. For example, `ESC ]11;rgb:ff/cc/00
/// BEL` reports the background colour.
fn strip_terminal_report(bytes: &[u8]) -> Option<&[u8]> {
    // These bytes start an OSC, DCS or APC string.
    let [ESCAPE, b']' | b'P' | b'_', body @ ..] = bytes else {
        return None;
    };

    // The first control character must be the terminator: BEL or `ESC \`.
    let text_length = body.iter().position(u8::is_ascii_control)?;
    match &body[text_length..] {
        [BELL, rest @ ..] | [ESCAPE, b'\\', rest @ ..] => Some(rest),
        _ => None,
    }
}

#[derive(Default)]
struct EscapeDecoder {
    /// The bytes of an event that is not complete yet.
    pending: Vec<u8>,
    /// When a lone escape byte timed out and was emitted as `Esc`. The rest of a sequence can still
    /// follow it.
    escape_emitted_at: Option<Instant>,
    /// True if `pending` starts with an escape byte that was already emitted as `Esc`.
    is_escape_emitted: bool,
    /// When a paste ended without its end marker. The next read resets this.
    paste_cut_off_at: Option<Instant>,
}

impl EscapeDecoder {
    /// Decodes the bytes of one read, and returns the events that they complete.
    fn feed(&mut self, bytes: &[u8], now: Instant) -> Vec<Event> {
        let mut events = Vec::new();

        // A paste whose end marker never arrives must not swallow Ctrl-C.
        if self.is_pasting() && bytes.iter().all(|byte| *byte == CTRL_C) {
            events.extend(self.flush_incomplete_input(now));
        }

        self.reopen_paste_if_continued(bytes, now);
        self.restore_escape_if_sequence_continues(bytes, now);

        let mut remaining = bytes;
        while let Some((&byte, after_byte)) = remaining.split_first() {
            if !self.is_pasting()
                && let Some(after_report) = strip_terminal_report(remaining)
            {
                remaining = after_report;
                continue;
            }
            remaining = after_byte;

            // No sequence has a control character in its middle, so this byte starts a new event.
            let is_control_character = byte < b' ';
            if is_control_character && !self.is_pasting() {
                events.extend(self.take_pending_as_keys());
            }

            self.pending.push(byte);
            if let Some(event) = self.take_complete_event() {
                events.push(event);
            }
        }
        events
    }

    /// Reopens a paste that was cut off, if `bytes` looks like its continuation. On a bad
    /// connection the rest of a paste can arrive late, and it must not act as keys.
    fn reopen_paste_if_continued(&mut self, bytes: &[u8], now: Instant) {
        let Some(cut_off_at) = self.paste_cut_off_at.take() else {
            return;
        };

        if now - cut_off_at < PASTE_WAIT && is_text_burst(bytes) {
            self.pending.extend(PASTE_START);
        }
    }

    /// Puts back an escape byte that was already emitted as `Esc`, if `bytes` looks like the rest
    /// of its sequence.
    fn restore_escape_if_sequence_continues(&mut self, bytes: &[u8], now: Instant) {
        let Some(emitted_at) = self.escape_emitted_at.take() else {
            return;
        };

        let continues_sequence = matches!(bytes.first(), Some(b'[' | b'O'));
        if now - emitted_at < SEQUENCE_WAIT && continues_sequence {
            self.pending.push(ESCAPE);
            self.is_escape_emitted = true;
        }
    }

    /// Returns how long to wait for the rest of the pending event, or `None` if nothing is pending.
    fn pending_input_timeout(&self) -> Option<Duration> {
        if self.pending.is_empty() {
            return None;
        }

        // The user may have typed `Esc`, or `[` or `O` soon after it. Those keys must not lag.
        let is_lone_escape = self.pending == [ESCAPE];
        let is_one_byte_after_escape = self.is_escape_emitted && self.pending.len() == 2;
        if is_lone_escape || is_one_byte_after_escape {
            Some(KEY_WAIT)
        } else {
            Some(SEQUENCE_WAIT)
        }
    }

    /// Stops waiting for the rest of the pending event. Returns the text pasted so far, or the keys
    /// that the user may have typed.
    fn flush_incomplete_input(&mut self, now: Instant) -> Vec<Event> {
        if let Some(text) = self.pending.strip_prefix(PASTE_START) {
            let paste = Event::Paste(String::from_utf8_lossy(text).into_owned());
            *self = Self {
                paste_cut_off_at: Some(now),
                ..Self::default()
            };
            return vec![paste];
        }

        let is_lone_escape = self.pending == [ESCAPE];
        self.escape_emitted_at = is_lone_escape.then_some(now);
        self.take_pending_as_keys()
    }

    fn is_pasting(&self) -> bool {
        self.pending.starts_with(PASTE_START)
    }

    /// If the pending bytes are a complete event, consumes them and returns it. An unknown sequence
    /// is consumed and dropped.
    fn take_complete_event(&mut self) -> Option<Event> {
        // A lone escape byte may be the start of a sequence.
        if self.pending == [ESCAPE] {
            return None;
        }

        let event = match terminput::Event::parse_from(&self.pending) {
            // The sequence is incomplete, so keep its bytes.
            Ok(None) => return None,
            Ok(Some(event)) => terminput_crossterm::to_crossterm(event).ok(),
            Err(_) => None,
        };
        self.clear_pending();
        event
    }

    /// Consumes the pending bytes, and returns them as keys if the user may have typed them. A
    /// longer fragment of a sequence comes from the terminal, and is dropped.
    fn take_pending_as_keys(&mut self) -> Vec<Event> {
        let mut keys = match *self.pending {
            [ESCAPE] => vec![KeyCode::Esc],
            [ESCAPE, second @ (b'[' | b'O')] => vec![KeyCode::Esc, KeyCode::Char(second.into())],
            _ => Vec::new(),
        };
        // Don't report the same `Esc` twice.
        if self.is_escape_emitted {
            keys.retain(|key| *key != KeyCode::Esc);
        }

        self.clear_pending();
        keys.into_iter().map(|key| Event::Key(key.into())).collect()
    }

    fn clear_pending(&mut self) {
        self.pending.clear();
        self.is_escape_emitted = false;
    }
}

#[cfg(test)]
mod tests {
    use crossterm::event::{KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind};
    use raft_simulator::fuzz::Random;

    use super::super::to_mouse_action;
    use super::*;
    use crate::cluster::story::TimeDirection;
    use crate::state::action::{Action, Place};

    const SHORT_GAP: Duration = Duration::from_millis(20);
    const LONG_GAP: Duration = Duration::from_millis(400);

    fn key_event(code: KeyCode) -> Event {
        Event::Key(code.into())
    }

    fn mouse_event(kind: MouseEventKind) -> Event {
        Event::Mouse(MouseEvent {
            kind,
            column: 11,
            row: 4,
            modifiers: KeyModifiers::NONE,
        })
    }

    /// Returns a sample of each kind of input that the program enables, with its expected event.
    fn sequences_with_events() -> Vec<(&'static str, Event)> {
        let control = |code| Event::Key(KeyEvent::new(code, KeyModifiers::CONTROL));
        let back_tab = KeyEvent::new(KeyCode::BackTab, KeyModifiers::SHIFT);
        vec![
            ("\x1b[A", key_event(KeyCode::Up)),
            ("\x1b[B", key_event(KeyCode::Down)),
            ("\x1b[C", key_event(KeyCode::Right)),
            ("\x1b[D", key_event(KeyCode::Left)),
            ("\x1bOC", key_event(KeyCode::Right)),
            ("\x1b[1;5C", control(KeyCode::Right)),
            ("\x1b[H", key_event(KeyCode::Home)),
            ("\x1b[4~", key_event(KeyCode::End)),
            ("\x1b[3~", key_event(KeyCode::Delete)),
            ("\x1b[5~", key_event(KeyCode::PageUp)),
            ("\x1b[6~", key_event(KeyCode::PageDown)),
            ("\x1b[15~", key_event(KeyCode::F(5))),
            ("\x1b[[E", key_event(KeyCode::F(5))),
            ("\x1b[Z", Event::Key(back_tab)),
            ("\x1b[I", Event::FocusGained),
            ("\x1b[O", Event::FocusLost),
            (
                "\x1b[<0;12;5M",
                mouse_event(MouseEventKind::Down(MouseButton::Left)),
            ),
            (
                "\x1b[<32;12;5M",
                mouse_event(MouseEventKind::Drag(MouseButton::Left)),
            ),
            (
                "\x1b[<0;12;5m",
                mouse_event(MouseEventKind::Up(MouseButton::Left)),
            ),
            ("\x1b[<64;12;5M", mouse_event(MouseEventKind::ScrollUp)),
            ("\x1b[M ,%", mouse_event(MouseEventKind::Down(MouseButton::Left))),
            (
                "\x1b[200~C\r\x1b[Cя\x1b[201~",
                Event::Paste("C\r\x1b[Cя".to_owned()),
            ),
            ("я", key_event(KeyCode::Char('я'))),
            ("\x03", control(KeyCode::Char('c'))),
            ("\r", key_event(KeyCode::Enter)),
        ]
    }

    /// Returns the events of reads that are `gap` apart, and followed by silence.
    fn decode_reads<'a>(reads: impl IntoIterator<Item = &'a [u8]>, gap: Duration) -> Vec<Event> {
        let mut decoder = EscapeDecoder::default();
        let mut now = Instant::now();
        let mut events = Vec::new();

        for read in reads {
            events.extend(decoder.feed(read, now));
            if let Some(timeout) = decoder.pending_input_timeout()
                && timeout < gap
            {
                events.extend(decoder.flush_incomplete_input(now + timeout));
            }
            now += gap;
        }

        events.extend(decoder.flush_incomplete_input(now));
        events
    }

    #[test]
    fn decodes_sequence_split_across_reads_as_one_event() {
        for (sequence, event) in sequences_with_events() {
            let bytes = sequence.as_bytes();
            let expected = [event];
            assert_eq!(decode_reads(bytes.chunks(1), SHORT_GAP), expected, "{sequence:?}");

            for cut in 1..bytes.len() {
                let reads = [&bytes[..cut], &bytes[cut..]];
                assert_eq!(
                    decode_reads(reads, SHORT_GAP),
                    expected,
                    "{sequence:?} cut at {cut}"
                );

                // A lone escape byte times out as `Esc`, but no byte of the rest becomes a key.
                let extra_escape_count = usize::from(reads[0] == [ESCAPE]);
                assert_eq!(
                    decode_reads(reads, LONG_GAP)[extra_escape_count..],
                    expected,
                    "{sequence:?} cut at {cut}"
                );
            }
        }
    }

    #[test]
    fn decodes_two_keys_in_one_read_separately() {
        let mut samples = sequences_with_events();
        samples.push(("\x1b", key_event(KeyCode::Esc)));

        for (first_sequence, first_event) in &samples {
            for (second_sequence, second_event) in &samples {
                let read = format!("{first_sequence}{second_sequence}");

                // `Esc` and a letter decode as one key with `Alt`. Only the event loop knows
                // whether to split it.
                if read == "\x1bя" {
                    continue;
                }

                let expected = [first_event.clone(), second_event.clone()];
                assert_eq!(decode_reads([read.as_bytes()], SHORT_GAP), expected, "{read:?}");
            }
        }
    }

    #[test]
    fn unterminated_paste_neither_swallows_keys_nor_becomes_keys() {
        let paste = |text: &str| Event::Paste(text.to_owned());
        let decode_after_open_paste =
            |rest: &str, gap| decode_reads([b"\x1b[200~ab", rest.as_bytes(), b"n"], gap);
        let silence = 2 * SEQUENCE_WAIT;

        let interrupt = Event::Key(KeyEvent::new(KeyCode::Char('c'), KeyModifiers::CONTROL));
        for (rest, gap, event) in [
            ("\x03", SHORT_GAP, interrupt),
            ("q", silence, key_event(KeyCode::Char('q'))),
            ("\x1b[A", silence, key_event(KeyCode::Up)),
            ("c\x1b[201~", silence, paste("c")),
            ("crash", silence, paste("crash")),
        ] {
            assert_eq!(
                decode_after_open_paste(rest, gap),
                [paste("ab"), event, key_event(KeyCode::Char('n'))]
            );
        }
    }

    /// terminput subtracts 1 from each coordinate, so this also tests the overflow checks of the profile.
    #[test]
    fn mouse_at_coordinate_0_is_at_the_edge_of_the_screen() {
        for (sequence, column, row) in [
            ("\x1b[<65;0;5M", 0, 4),
            ("\x1b[<65;12;0M", 11, 0),
            ("\x1b[97;0;0M", 0, 0),
            ("\x1b[Ma %", 0, 4),
        ] {
            let [Event::Mouse(mouse)] = decode_reads([sequence.as_bytes()], SHORT_GAP)[..] else {
                panic!("{sequence:?} is not one mouse event");
            };
            let wheel = Action::Wheel(Place { column, row }, TimeDirection::Forward);
            assert_eq!(to_mouse_action(mouse), Some(wheel), "{sequence:?}");
        }
    }

    #[test]
    fn random_sequences_never_swallow_the_next_key() {
        let alphabet = b"\x1b[[[<<;;;:0000112569?~MmuORAZ \xff\xc3";
        let mut random = Random::new(1, 0);
        for _ in 0..20_000 {
            let mut sequence = b"\x1b[".to_vec();
            for _ in 0..random.below(10) {
                sequence.push(alphabet[usize::try_from(random.below(alphabet.len() as u64)).unwrap()]);
            }

            let events = decode_reads([&sequence[..], b"n"], 2 * SEQUENCE_WAIT);
            assert_eq!(
                events.last(),
                Some(&key_event(KeyCode::Char('n'))),
                "{sequence:?}"
            );
        }
    }

    #[test]
    fn skips_terminal_reports() {
        for report in ["\x1b]11;rgb:ff/cc/00\x07n", "\x1bP>|foot\x1b\\n"] {
            assert_eq!(
                decode_reads([report.as_bytes()], SHORT_GAP),
                [key_event(KeyCode::Char('n'))]
            );
        }
    }

    #[test]
    fn decodes_bracket_typed_after_escape_as_key() {
        let expected = [KeyCode::Esc, KeyCode::Char('['), KeyCode::Char('n')].map(key_event);
        assert_eq!(decode_reads(b"\x1b[n".chunks(1), LONG_GAP), expected);
    }
}
