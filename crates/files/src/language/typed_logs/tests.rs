use proptest::prelude::*;

use super::*;

/// Parses logs, and formats them with all names, entries and ambiguities. Returns e.g.
/// `S1: 1 2<add> / S2: 1 (ReadAsLog)`, or the error message.
fn parse_and_format(text: &str) -> String {
    let logs: TypedLogs = match text.parse() {
        Ok(logs) => logs,
        Err(error) => return error.to_string(),
    };

    let mut rows = Vec::new();
    for (row, id) in logs.rows.iter().zip(1_u64..) {
        let label = logs.labels.names.replace_usual_names(&format!("S{id}:"));
        rows.push(format_row(label, row));
    }

    let mut parts = vec![rows.join(" / ")];
    for ambiguity in &logs.ambiguities {
        parts.push(format!(" ({ambiguity:?})"));
    }
    parts.concat()
}

/// Returns e.g. `S1: 1 2<add> t3 c1 leader`.
fn format_row(label: String, row: &TypedLogRow) -> String {
    let mut words = vec![label];
    for entry in &row.entries {
        words.push(match &entry.command {
            Some(command) => format!("{}<{command}>", entry.term),
            None => entry.term.to_string(),
        });
    }

    if let Some(term) = row.term {
        words.push(format!("t{term}"));
    }
    if let Some(commit) = row.commit {
        words.push(format!("c{commit}"));
    }
    if row.is_leader {
        words.push("leader".to_owned());
    }
    words.join(" ")
}

#[test]
fn indices_are_found_by_the_shape_of_the_rows() {
    let from_index_1 = "S1: 1 1 2 / S2: 1";
    let from_index_4 = "S1: 1 1 1 3 / S2: 1 1 1 3 3 4";
    for (text, expected) in [
        ("index: 1 2 3 / 1 1 2 / 1", from_index_1),
        ("1 1 2 / 1 / index: 1 2 3", from_index_1),
        ("1 2 3 / S1: 1 1 2 / S2: 1", from_index_1),
        ("# 1 2 3\n1 1 2\n1", from_index_1),
        (
            "| | 1 | 2 | 3 |\n|---|---|---|---|\n| S1 | 1 | 1 | 2 |\n| S2 | 1 | | |",
            from_index_1,
        ),
        ("```\n- S1: 1 1 2\n- S2: 1\n```", from_index_1),
        ("    4 5 6  <- log entry #\nS1:  3\nS2:  3  3  4", from_index_4),
        ("4 5 6 / S1: 3 / S2: 3 3 4", from_index_4),
        ("index 4 / 3 / 3 3 4", from_index_4),
        (
            "slot: 1 2 3 / 1 1 2 / 1",
            &format!("{from_index_1} (ReadAsIndices)"),
        ),
        (
            "Position 4 5 6\nS1 3\nS2 3 3 4",
            &format!("{from_index_4} (ReadAsIndices)"),
        ),
        ("1 2 3 / 1 2 / 1", "S1: 1 2 3 / S2: 1 2 / S3: 1"),
        ("1 2 3 / (a) 1 2", "S1: 1 2 3 / (a): 1 2 (ReadAsLog)"),
        ("2 3\nS2: 2", "S1: 2 3 / S2: 2"),
        ("Server 1: 2 3 / Server 2: 2", "S1: 2 3 / S2: 2"),
        ("A: 1 2 3 / B: 1 1", "A: 1 2 3 / B: 1 1"),
        ("1 2 3 leader / 1 1", "S1: 1 2 3 t3 leader / S2: 1 1"),
        ("Ada: 1 2 3 / Bob: 1 2", "Ada: 1 2 3 / Bob: 1 2"),
        ("slot: 1 2 3 / Ada: 1 1 2", "slot: 1 2 3 / Ada: 1 1 2 (ReadAsLog)"),
        ("4 5 6 / 3 / 3 3 4", "S1: 4 5 6 / S2: 3 / S3: 3 3 4 (ReadAsLog)"),
    ] {
        assert_eq!(parse_and_format(text), expected, "{text}");
    }
}

#[test]
fn entries_can_have_commands() {
    let expected = "S1: 1<x=3> 2<add> / S2: 1<x=3>";
    for text in [
        "1:x=3 2:add / 1:x=3",
        "1 x=3 2 add / 1 x=3",
        "S1: 1 x ← 3, 2 add\nS2: 1 x<-3",
        "S1: 1 x=3 | 2 add\nS2: 1 x=3",
        "(1, x=3) (2, add) / (1, \"x=3\")",
        "[(x=3, 1), (add, 2)] / [(x=3, 1)]",
        "S1 = [1 x=3][2 add]; S2 = [1 x=3]",
        "1(x=3) 2(add) / 1(x=3)",
        "S1: 1:x=3 2:add S2: 1:x=3",
    ] {
        assert_eq!(parse_and_format(text), expected, "{text}");
    }
    assert_eq!(parse_and_format("1 1:put(k,v) / 1"), "S1: 1 1<put(k,v)> / S2: 1");
    assert_eq!(
        parse_and_format("1:C1 1:T2 c1 / 1:\"7\""),
        "S1: 1<C1> 1<T2> c1 / S2: 1<7>"
    );
    assert_eq!(
        parse_and_format("A: 1:100 1:101 / B: 1"),
        "A: 1<100> 1<101> / B: 1<100>"
    );
    assert_eq!(parse_and_format("(1, set x 3) / -"), "S1: 1<set x 3> / S2:");
}

#[test]
fn entries_can_have_indices() {
    for template in [
        "[I:tT]",
        "I:tT",
        "I:termT",
        "I(tT)",
        "I@tT",
        "(I,tT)",
        "(tT, I)",
        "[I tT]",
        "iI:tT",
        "[idx=I term=T]",
        "{index: I, term: T}",
        "(term T, index I)",
    ] {
        let entry = |index: &str, term| template.replace('I', index).replace('T', term);
        let first = entry("1", "1");
        let second = entry("2", "1");
        let conflicting = entry("2", "3");
        for (text, expected) in [
            (
                format!("{first} {second} / {first} / {first} {conflicting} t4 c1"),
                "S1: 1 1 / S2: 1 / S3: 1 3 t4 c1",
            ),
            (format!("{first} {conflicting}"), "S1: 1 3"),
            (format!("A: [{first}, {conflicting}]\nB: -"), "A: 1 3 / B:"),
            (
                format!("A: {conflicting} {} / B: {conflicting}", entry("3", "3")),
                "A: 1 3 3 / B: 1 3",
            ),
        ] {
            assert_eq!(parse_and_format(&text), expected, "{text}");
        }
        assert_eq!(parse_log_terms(&format!("{first} {second}")), Some(vec![1, 1]));
    }

    for (text, expected) in [
        ("[1:t2 x=3] 2:t2:add / [1:t2]", "S1: 2<x=3> 2<add> / S2: 2<x=3>"),
        ("[1:t2(x=1)] [2:y=2:t3] / -", "S1: 2<x=1> 3<y=2> / S2:"),
        ("S1: [1:t1] [2:t3] S2: [1:t1]", "S1: 1 3 / S2: 1"),
        ("[1:T1] [2:T1] / [1:T1]", "S1: 1 1 / S2: 1 (ReadAsIndexAndTerm)"),
        ("1:T1 2:T2 / 1:T1", "S1: 1<T1> 2<T2> / S2: 1<T1>"),
        ("1:T1 1:T2 2:T3", "S1: 1<T1> 1<T2> 2<T3>"),
        ("1(t2) / [1 t3]", "S1: 1 t2 / S2: 1 t3"),
        ("1:\"t2\" / 1", "S1: 1<t2> / S2: 1<t2>"),
    ] {
        assert_eq!(parse_and_format(text), expected, "{text}");
    }
}

#[test]
fn names_and_roles_can_stand_before_a_log() {
    for (text, expected) in [
        ("S0: 1 / S1: 1 1", "S0: 1 / S1: 1 1"),
        ("1) 1 2\n2) 1", "S1: 1 2 / S2: 1"),
        ("P2 1 1\nP1 1", "P1: 1 / P2: 1 1"),
        (
            "leader for term 8: 1 6\n(a) 1\nb) 1",
            "S1: 1 6 t8 leader / (a): 1 / b: 1",
        ),
        (
            "S2 (leader, term 3): 1 / S1: 1 commitIndex=1",
            "S1: 1 c1 / S2: 1 t3 leader",
        ),
        (
            "Leader's log: 1 2 / Follower's log: 1",
            "S1: 1 2 t2 leader / S2: 1",
        ),
        ("Follower 1: 1 / Leader 2: 1 2", "S1: 1 / S2: 1 2 t2 leader"),
        ("1 2 <- leader / 1 (term 2)", "S1: 1 2 t2 leader / S2: 1 t2"),
        ("1 2(leader) / 1 term = 2", "S1: 1 2 t2 leader / S2: 1 t2"),
        ("Leader: 1 1 / F: 1", "Leader: 1 1 / F: 1 (LeaderIsOnlyAName)"),
    ] {
        assert_eq!(parse_and_format(text), expected, "{text}");
    }
}

#[test]
fn typos_and_limits_are_refused() {
    let oversized = format!("index: 200 / 1 1 / 1:{}", "x".repeat(101));
    for (text, error) in [
        ("1 2 lader / 1 / 1", "S1: `lader` must be a number"),
        ("A: 1 / B: 1 1 votedFor=A", "B: `votedFor=A` must be a number"),
        ("put(k,v) | put(k,w)", "must be a number"),
        ("0 1 2\nS1: 1 1 1", "begins at 0"),
        ("A: 1:1 2:1 3:2", "`1:1` can mean index and term"),
        (
            "[1:t1] [3:t2] / [1:t1]",
            "S1: `[3:t2]` is an index and a term, but",
        ),
        ("[1:t1] 2 / [1:t1]", "S1: `2` has no index"),
        ("[1:t1] / 1 1", "S2: `1` has no index"),
        ("[4:t1] / [5:t1]", "S2: `[5:t1]` is an index and a term, but"),
        (
            "index: 2 / [1:t1] / [1:t1]",
            "S1: `[1:t1]` is an index and a term, but",
        ),
        ("[0:t1] [1:t1] / -", "begins at 0"),
        ("1(1) 2(1) / 1(1)", "can mean index and term"),
        ("1[2] / -", "can mean index and term"),
        ("1,1 2,2 / 1,1", "can mean index and term"),
        ("[t1] / [t2]", "Write entries without t"),
        ("index: 201 / 1", "begins at 201"),
        ("| S1 | 1 | | 2 |\n| S2 | 1 |", "no gaps"),
        (&oversized, "up to 200 entries"),
        (&oversized.replace("200", "1"), "up to 100 characters"),
    ] {
        assert!(
            parse_and_format(text).contains(error),
            "{text}: {}",
            parse_and_format(text)
        );
    }
}

#[test]
fn rows_that_begin_with_the_numbers_of_servers_are_refused() {
    for text in [
        "| | 1 | 2 | 3 |\n|---|---|---|---|\n| 1 | 1 | 1 | 2 |\n| 2 | 1 | | |\n| 3 | 1 | 1 | |",
        "| server | 1 | 2 |\n|-|-|-|\n| 1 | 3 | 3 |\n| 2 | 4 | |",
        "| Server | Log |\n|---|---|\n| 1 | 1 1 2 |\n| 2 | 1 |",
        "1 | 1 1 2\n2 | 1 1\n3 | 1",
        "1\t1\t1\t2\r\n2\t1\r\n3\t1\t1\r\n",
        "id,1,2,3\n1,1,1,2\n2,1,,\n3,1,1,",
        "1;1;1;2\n2;1\n3;1;1",
        "1 1 1 2\n2 1",
        "  10 11 12\n1  3\n2  3 3 4\n3  3 3 5",
        "1 1 1\n2 1\n3 -\nindex: 1 2",
        "3 1 1 leader\n1 1\n5 1 down",
        "1 | 1 1 2 / 2 | 1 / 3 | 1 1",
        "1. 1 1 2\n2. 1",
        "Server 1  1 1 2\nServer 2  1",
        "[1] 1 1\n[2] 1\n[3] 1",
        "1 [1, 1, 2]\n2 [1]",
        "leader 1 1 2\nfollower 1 1 1\nfollower 2 1",
    ] {
        assert!(
            parse_and_format(text).contains("`S1: 1 1 2`"),
            "{text}: {}",
            parse_and_format(text)
        );
    }

    for (text, expected) in [
        ("1: 1 1\n2: 1\n3: 1", "S1: 1 1 / S2: 1 / S3: 1"),
        ("S1: 1 1\nS2: 2 1\nS3: 3 1", "S1: 1 1 / S2: 2 1 / S3: 3 1"),
        ("1 1 / 2 1 / 3 1", "S1: 1 1 / S2: 2 1 / S3: 3 1 (ReadAsTerms)"),
        ("1 3 / 2 3 / 3 3", "S1: 1 3 / S2: 2 3 / S3: 3 3"),
        ("1\n2\n3", "S1: 1 / S2: 2 / S3: 3"),
        ("1 1\n1 2\n3 3", "S1: 1 1 / S2: 1 2 / S3: 3 3"),
        ("| 1 | 1 |\n| 1 | 2 |", "S1: 1 1 / S2: 1 2"),
        ("1 1\n2 2\n3 3", "S1: 1 1 / S2: 2 2 / S3: 3 3 (ReadAsTerms)"),
        ("1 3\n2 3", "S1: 1 3 / S2: 2 3 (ReadAsTerms)"),
    ] {
        assert_eq!(parse_and_format(text), expected, "{text}");
    }
}

#[test]
fn figure_2_keyword_is_accepted_at_start_or_end() {
    for text in ["figure-2 1 1 / 1", "figure-2\n1 1\n1", "1 1 / 1 / figure-2"] {
        assert_eq!(parse_and_format(text), "S1: 1 1 / S2: 1");
        assert!(text.parse::<TypedLogs>().unwrap().is_figure_2);
    }
}

#[test]
fn names_on_the_screen_are_no_wider_than_the_usual_ones() {
    for (names, expected) in [
        ("S0 S1 S2", "S0 S1 S2"),
        ("Leader (a) B", "S1 Sa SB"),
        ("node0 Alice 7", "n0 Al S7"),
        ("Alice Alan Bob", "S1 S2 S3"),
        ("n10 n20 n30", "S1 S2 S3"),
        ("α β γ", "S1 S2 S3"),
    ] {
        let names: ServerNames = names.split(' ').map(|name| Some(name.to_owned())).collect();
        let labels = super::LogTableLabels { names, unwritten: 0 };
        assert_eq!(
            labels.display_names().shortened().replace_usual_names("S1 S2 S3"),
            expected
        );
    }
}

proptest! {
    #[test]
    fn arbitrary_text_yields_valid_logs_or_an_error(text in r"([0-3 ,:=/|()\[\]@#\n←é-]|S1|t2|leader|index|x){0,24}") {
        if let Ok(logs) = text.parse::<TypedLogs>() {
            prop_assert!((1..=25).contains(&logs.rows.len()));
            prop_assert!(logs.rows.iter().flat_map(|row| &row.entries).all(|entry| entry.term > 0));
        }
    }
}
