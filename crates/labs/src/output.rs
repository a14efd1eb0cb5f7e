//! Text that another program has printed, as terminals and test runners leave it.

use std::path::Path;

use raft_play_files::save::TextError;
use raft_play_files::save::text::{read_output, tidy};

/// Number of lines that are named as examples.
const EXAMPLES: usize = 10;

/// Reads a log of up to `most` bytes, without colours and stray bytes. All lines keep their numbers.
pub fn read(path: &Path, most: u64) -> Result<String, TextError> {
    let text = read_output(path, most)?;
    let is_plain = |text: &str| {
        text.bytes()
            .all(|byte| matches!(byte, b' '..=b'~' | b'\n' | b'\t'))
    };
    if is_plain(&text) {
        return Ok(text);
    }
    let mut clean = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let visible = anstream::adapter::strip_str(line.trim_end_matches('\n')).to_string();
        clean += &tidy(visible.trim_matches('\u{fffd}').to_owned());
        clean.extend(line.ends_with('\n').then_some('\n'));
    }
    Ok(clean)
}

/// Names lines by their numbers: `12 lines (1, 2, …)`.
pub fn lines(numbers: &[usize]) -> String {
    let named: Vec<String> = numbers.iter().take(EXAMPLES).map(ToString::to_string).collect();
    match numbers.len() {
        1 => format!("line {}", named[0]),
        ..=EXAMPLES => format!("lines {}", named.join(", ")),
        count => format!("{count} lines: {}, …", named.join(", ")),
    }
}
