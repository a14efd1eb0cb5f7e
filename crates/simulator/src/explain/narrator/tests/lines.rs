//! Checks of single lines: width, explanation and printable characters.

use super::any::any_trace_event;
use super::*;

#[test]
fn strips_terminal_escapes_from_commands() {
    let propose = TraceEvent::Commanded(Command::Propose {
        to: None,
        command: "\x1b]0;mine\x07\u{202e}".to_owned(),
    });
    let mut narrator = Narrator::new(|bytes| String::from_utf8_lossy(bytes).into_owned());
    let line = narrator.tell(&trace_record(0, propose)).unwrap();
    assert!(is_printable(&line.short), "{:?}", line.short);
}

#[test]
fn ordinary_lines_are_not_truncated() {
    for event in [partitioned_cluster_events(), s3_wins_election_events()].concat() {
        for line in narrate_events(vec![event]) {
            assert!(
                !line.short.ends_with('…') && !line.long.ends_with('…'),
                "{line:?}"
            );
        }
    }
}

/// True if `text` has no control characters, zero-width characters or text direction overrides.
fn is_printable(text: &str) -> bool {
    let zero_width = '\u{200b}'..='\u{200f}';
    let direction_overrides = '\u{202a}'..='\u{202e}';
    let is_invisible = |character: char| {
        character.is_control() || zero_width.contains(&character) || direction_overrides.contains(&character)
    };
    !text.chars().any(is_invisible)
}

fn assert_lines_fit_and_are_explained_and_printable(cases: u32) {
    proptest!(ProptestConfig::with_cases(cases), |(
        events in proptest::collection::vec(any_trace_event(), 1..60),
    )| {
        for line in narrate_events(events) {
            prop_assert!(unicode_ellipsis::str_width(&line.short) <= SHORT_WIDTH, "{}", line.short);
            prop_assert!(unicode_ellipsis::str_width(&line.long) <= LONG_WIDTH, "{}", line.long);
            prop_assert!(line.why.rule.len() > 10 && line.why.rule.ends_with('.'), "{line:?}");
            let texts = [&line.short, &line.long, &line.why.rule, &line.why.otherwise];
            for text in texts.into_iter().chain(&line.why.values) {
                prop_assert!(is_printable(text), "{text:?}");
            }
        }
    });
}

#[test]
fn lines_of_a_few_traces_fit_and_are_explained_and_printable() {
    assert_lines_fit_and_are_explained_and_printable(32);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn every_line_fits_explains_itself_and_is_printable() {
    assert_lines_fit_and_are_explained_and_printable(256);
}
