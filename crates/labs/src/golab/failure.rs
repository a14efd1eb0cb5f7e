//! Says why a run failed, from the forms in which Go and the course's testers print that.

use std::sync::LazyLock;

use regex::Regex;

use super::run::{GoTestOutcome, LENGTH_MAX, LOGGED_MAX, MEMORY_MAX, PRINTED_MAX, STANDSTILL_MAX, TestRun};

/// A line of `t.Fatalf`, a line of a stack, and a number.
static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
    [
        r"^\w+\.go:\d+: ",
        r"^(\S*/)(\w+\.go:\d+)( \+0x\w+)?$",
        r"-?\b\d+\b",
    ]
    .map(|pattern| Regex::new(pattern).expect("the patterns are constants"))
});
/// Folders of Go's own files in a stack. The student's place comes after them.
const LIBRARY: [&str; 5] = ["runtime/", "internal/", "sync/", "reflect/", "testing/"];
/// Maximum length of a sentence, in characters.
const SENTENCE_MAX: usize = 300;

pub fn sentence(run: &TestRun) -> String {
    match run.end {
        GoTestOutcome::Passed => "passed".to_owned(),
        GoTestOutcome::Failed => {
            let lines: Vec<String> = run.output.lines().into_iter().map(|line| line.text).collect();
            cause(&lines)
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

fn cause(lines: &[String]) -> String {
    let [fatal, stack, _] = &*PATTERNS;
    let first = |start: &str| lines.iter().position(|line| line.starts_with(start));
    if let Some(at) = first("Fatal: ") {
        return lines[at].clone();
    }
    let failed = first("--- FAIL").unwrap_or(lines.len());
    let mut rest = lines[failed..].iter();
    if let Some(line) = rest.find(|line| fatal.is_match(line)) {
        // The key-value tests print the values on further lines.
        let values = rest.take_while(|next| line.ends_with(':') && !fatal.is_match(next) && *next != "FAIL");
        return values.fold(line.clone(), |text, next| format!("{text} {next}"));
    }
    if let Some(at) = first("panic: ").or_else(|| first("fatal error: ")) {
        let text = lines[at].split(" [recovered").next().unwrap_or_default();
        let mut places = lines[at..].iter().filter_map(|line| stack.captures(line));
        let own = places.find(|place| !LIBRARY.iter().any(|folder| place[1].starts_with(folder)));
        let own = own.filter(|_| first("running tests:").is_none());
        return own.map_or_else(|| text.to_owned(), |own| format!("{}: {text}", &own[2]));
    }
    // This is what `log.Fatalf` leaves.
    let last = lines[..failed]
        .last()
        .map_or("it ended without a word", String::as_str);
    last.to_owned()
}

/// Returns what failures of one kind have in common: their place, and their words without numbers.
pub fn kind(sentence: &str) -> String {
    let [fatal, _, number] = &*PATTERNS;
    let (place, rest) = sentence.split_at(fatal.find(sentence).map_or(0, |found| found.end()));
    // Lists of entries differ in their length, too.
    let rest = rest.split_once("map[").map_or(rest, |(before, _)| before);
    format!("{place}{}", number.replace_all(rest, "N"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_form_of_failure_gives_its_cause() {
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
            assert_eq!(
                cause(&printed.split('|').map(str::to_owned).collect::<Vec<_>>()),
                expected
            );
        }
        assert_eq!(kind("a.go:7: one(31) failed"), kind("a.go:7: one(-4) failed"));
        assert_ne!(kind("a.go:7: one(31) failed"), kind("a.go:8: one(31) failed"));
    }
}
