//! Extracts the reason for a failure from the output of Go and of the course's testers.

use std::sync::LazyLock;

use regex::Regex;

use super::compile_regex;
use super::run::{GoTestOutcome, LENGTH_MAX, LOGGED_MAX, MEMORY_MAX, PRINTED_MAX, STANDSTILL_MAX, TestRun};

/// Matches the start of a line from `t.Fatalf`, e.g. `config.go:7: `.
static FATALF_PREFIX: LazyLock<Regex> = LazyLock::new(|| compile_regex(r"^\w+\.go:\d+: "));
/// Matches e.g. `lab/raft/raft.go:42 +0x2f`. Group 1 is the folder, and group 2 the file and line.
static STACK_FRAME: LazyLock<Regex> = LazyLock::new(|| compile_regex(r"^(\S*/)(\w+\.go:\d+)( \+0x\w+)?$"));
static NUMBER: LazyLock<Regex> = LazyLock::new(|| compile_regex(r"-?\b\d+\b"));

/// Folders of Go's standard library in a stack trace. The student's frames come after them.
const GO_LIBRARY_FOLDERS: [&str; 5] = ["runtime/", "internal/", "sync/", "reflect/", "testing/"];
/// Maximum length of a sentence, in characters.
const SENTENCE_MAX: usize = 300;

/// Describes how a run ended, e.g. `passed` or `config.go:7: no leader`.
pub fn describe_outcome(run: &TestRun) -> String {
    match run.outcome {
        GoTestOutcome::Passed => "passed".to_owned(),
        GoTestOutcome::Failed => {
            let lines: Vec<String> = run
                .output
                .collect_printed_lines()
                .into_iter()
                .map(|line| line.text)
                .collect();
            find_failure_cause(&lines)
                .chars()
                .filter(|c| !c.is_control())
                .take(SENTENCE_MAX)
                .collect()
        }
        GoTestOutcome::Hung => format!(
            "stopped: the clock stood still for {} s. A loop never waits",
            STANDSTILL_MAX.as_secs()
        ),
        GoTestOutcome::TooSlow => format!(
            "stopped after {} s of real time. Does a loop hardly wait?",
            LENGTH_MAX.as_secs()
        ),
        GoTestOutcome::Flooded => format!("stopped: it printed more than {} MiB", PRINTED_MAX >> 20),
        GoTestOutcome::LogTooLong => format!("stopped: its log has more than {} MiB", LOGGED_MAX >> 20),
        GoTestOutcome::TooLarge => format!("stopped: it needs more than {} GiB of memory", MEMORY_MAX >> 30),
        GoTestOutcome::Interrupted => "interrupted".to_owned(),
    }
}

/// Returns the message that explains a failure, given all lines that the test has printed.
fn find_failure_cause(lines: &[String]) -> String {
    if let Some(fatal_index) = find_line_with_prefix(lines, "Fatal: ") {
        return lines[fatal_index].clone();
    }

    let fail_index = find_line_with_prefix(lines, "--- FAIL").unwrap_or(lines.len());
    if let Some(message) = find_fatalf_message(&lines[fail_index..]) {
        return message;
    }
    if let Some(message) = describe_panic(lines) {
        return message;
    }

    // `log.Fatalf` exits at once, so its message is the last line.
    match lines[..fail_index].last() {
        Some(last_line) => last_line.clone(),
        None => "it ended without a word".to_owned(),
    }
}

fn find_line_with_prefix(lines: &[String], prefix: &str) -> Option<usize> {
    lines.iter().position(|line| line.starts_with(prefix))
}

/// Returns the first message from `t.Fatalf`, e.g. `config.go:7: no leader`.
fn find_fatalf_message(lines: &[String]) -> Option<String> {
    let index = lines.iter().position(|line| FATALF_PREFIX.is_match(line))?;
    let mut message = lines[index].clone();

    // The key-value tests end the line with a colon, and print the values on the following lines.
    if message.ends_with(':') {
        for line in &lines[index + 1..] {
            if FATALF_PREFIX.is_match(line) || line == "FAIL" {
                break;
            }
            message.push(' ');
            message.push_str(line);
        }
    }
    Some(message)
}

/// Describes a panic or a fatal runtime error, e.g. `raft.go:42: panic: index -1`.
fn describe_panic(lines: &[String]) -> Option<String> {
    let panic_index =
        find_line_with_prefix(lines, "panic: ").or_else(|| find_line_with_prefix(lines, "fatal error: "))?;
    let message = lines[panic_index].split(" [recovered").next().unwrap_or_default();

    // Go also panics when a test times out. Then no line of the student's code is to blame.
    let is_timeout = find_line_with_prefix(lines, "running tests:").is_some();
    if is_timeout {
        return Some(message.to_owned());
    }

    for frame in lines[panic_index..]
        .iter()
        .filter_map(|line| STACK_FRAME.captures(line))
    {
        let is_in_go_library = GO_LIBRARY_FOLDERS
            .iter()
            .any(|folder| frame[1].starts_with(folder));
        if !is_in_go_library {
            let location = &frame[2];
            return Some(format!("{location}: {message}"));
        }
    }
    Some(message.to_owned())
}

/// Returns a key that is equal for similar failures: the location, and the message without its
/// numbers. For example, `a.go:7: one(31) failed` becomes `a.go:7: one(N) failed`.
pub fn to_grouping_key(sentence: &str) -> String {
    let location_length = FATALF_PREFIX.find(sentence).map_or(0, |prefix| prefix.end());
    let (location, message) = sentence.split_at(location_length);

    // Drop lists of entries, because they also differ in length.
    let message = message.split_once("map[").map_or(message, |(before, _)| before);
    format!("{location}{}", NUMBER.replace_all(message, "N"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_cause_in_each_failure_format() {
        for (printed, expected) in [
            (
                "a.go:1: noise|--- FAIL: TestX (1s)|config.go:7: no leader|FAIL",
                "config.go:7: no leader",
            ),
            (
                "noise|Fatal: one(3) failed|lab/test.go:5|--- FAIL: TestX|FAIL",
                "Fatal: one(3) failed",
            ),
            (
                "panic: index -1|runtime/panic.go:9 +0x1|lab/raft/raft.go:42 +0x2f",
                "raft.go:42: panic: index -1",
            ),
            (
                "panic: test timed out|running tests:|lab/raft/raft.go:42",
                "panic: test timed out",
            ),
            (
                "--- FAIL: TestX|a.go:7: expected:|1|received:|2|FAIL",
                "a.go:7: expected: 1 received: 2",
            ),
            ("noise|apply error: 3 != 4", "apply error: 3 != 4"),
        ] {
            let lines: Vec<String> = printed.split('|').map(str::to_owned).collect();
            assert_eq!(find_failure_cause(&lines), expected);
        }
        assert_eq!(
            to_grouping_key("a.go:7: one(31) failed"),
            to_grouping_key("a.go:7: one(-4) failed")
        );
        assert_ne!(
            to_grouping_key("a.go:7: one(31) failed"),
            to_grouping_key("a.go:8: one(31) failed")
        );
    }
}
