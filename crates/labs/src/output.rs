//! Text that another program has printed, as terminals and test runners leave it.

use std::path::Path;
use std::sync::LazyLock;

use raft_play_files::save::TextError;
use raft_play_files::save::text::{read_output, tidy};
use regex::Regex;

/// Maximum number of line numbers that a message lists.
const LISTED_LINES_MAX: usize = 10;

/// Matches a line that has escaped bytes around a JSON object, or nothing else. The group is the
/// object. In any other line, such bytes can be part of a value.
static STRAY_BYTES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"^(?:\x{fffd}[0-9A-F]{2})*(\{.*\})?(?:\x{fffd}[0-9A-F]{2})*$").expect("a valid pattern")
});

/// Reads a log of up to `max_bytes`, and strips colour codes and stray bytes from it. Line numbers
/// don't change.
pub fn read_clean_text(path: &Path, max_bytes: u64) -> Result<String, TextError> {
    let text = read_output(path, max_bytes)?;
    let is_plain_ascii = text
        .bytes()
        .all(|byte| matches!(byte, b' '..=b'~' | b'\n' | b'\t'));
    if is_plain_ascii {
        return Ok(text);
    }

    let mut clean_text = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let mut visible_text = anstream::adapter::strip_str(line.trim_end_matches('\n')).to_string();
        if visible_text.contains(char::REPLACEMENT_CHARACTER) {
            visible_text = STRAY_BYTES.replace(&visible_text, "$1").into_owned();
        }
        clean_text += &tidy(visible_text);
        if line.ends_with('\n') {
            clean_text.push('\n');
        }
    }
    Ok(clean_text)
}

/// Formats line numbers, e.g. `line 4` or `lines 4, 7`. A long list is cut off, and starts with its
/// length, e.g. `78 lines: `.
pub fn format_line_numbers(line_numbers: &[usize]) -> String {
    let listed: Vec<String> = line_numbers
        .iter()
        .take(LISTED_LINES_MAX)
        .map(ToString::to_string)
        .collect();
    match line_numbers.len() {
        1 => format!("line {}", listed[0]),
        ..=LISTED_LINES_MAX => format!("lines {}", listed.join(", ")),
        count => format!("{count} lines: {}, …", listed.join(", ")),
    }
}
