//! A deck hides what its author has hidden, and `check` names each place where that fails or loses text.

mod hidden_text;

use crate::common::learner::Learner;
use crate::common::program::{Ran, folder_with, piped, run};

fn check(deck: &str) -> Ran {
    let ran = run(folder_with(&[("deck.md", deck)]), "check deck.md");
    assert_eq!(ran.code, 0, "{deck}\n{}{}", ran.out, ran.error);
    ran
}

/// Returns the number of each slide, such as `2.1`.
fn list_numbers(deck: &str) -> Vec<String> {
    let listing = check(deck).out;
    let rows = listing
        .lines()
        .filter(|row| row.starts_with(|first: char| first.is_ascii_digit()));
    rows.map(|row| row[..3].to_owned()).collect()
}

/// Returns all that a student sees of a deck at the prompt.
fn read_as_student(deck: &str) -> String {
    let folder = folder_with(&[("deck.md", deck)]);
    let steps = "notes on\n".repeat(2 * list_numbers(deck).len());
    piped(&folder, &["--repl", "deck.md"], steps).out
}

/// Fails with all decks for which `check` does not name the line.
fn assert_remarks(decks: &[(impl AsRef<str>, usize)]) {
    let mut missed = Vec::new();
    for (deck, line) in decks {
        let report = check(deck.as_ref()).out;
        if !report.contains(&format!("line {line}: remark")) || report.contains("Everything plays") {
            missed.push(format!("{}\n{report}", deck.as_ref()));
        }
    }
    assert!(
        missed.is_empty(),
        "{} missed:\n{}",
        missed.len(),
        missed.join("\n")
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn div_with_notes_is_hidden_and_slide_numbers_stay() {
    for notes in [
        "::: {.notes}\nsecret\n:::\n",
        ":::notes\n\nsecret\n\nsecret\n\n:::\n",
        ":::: {#a .notes} ::::\n::: incremental\n1. secret\n2. secret\n:::\n::::\n",
        "::: notes\n```\n:::\nsecret\n```\n\n| secret |\n|-|\n| secret |\n\n![secret](a.png)\n:::\n",
        "::: notes\n### secret\n- [x] secret\n:::\n",
        "- item\n::: notes\nsecret\n:::\n",
        "<div>item</div>\n::: notes\nsecret\n:::\n",
        "::: {.content-hidden}\nsecret\n:::\n",
    ] {
        // A deck has rules, but Pandoc also cuts at headings.
        for (before, end) in [("", "\n---\n"), ("```raft\nelect 1\n```\n", "\n---\n"), ("", "")] {
            let deck = format!("## One\n\nfirst\n\n{before}{notes}after\n\nlater\n{end}\n## Two\n\nlast\n");
            assert_notes_are_hidden(&deck);
        }
    }

    let report = check("A\n\n::: notes\nsecret\n:::\n\n---\n\n::: notes\nalone\n:::\n\n---\n\nB\n").out;
    assert!(
        report.contains("notes: secret") && report.contains("3.1   B"),
        "{report}"
    );
    assert!(report.contains("Everything plays"), "{report}");
}

#[test]
fn simple_div_with_notes_is_hidden() {
    assert_notes_are_hidden(
        "## One\n\nfirst\n\n::: {.notes}\nsecret\n:::\nafter\n\nlater\n\n---\n\n## Two\n\nlast\n",
    );
}

/// The notes of the deck say `secret`. Its slides say `first`, `after`, `later` and `last`.
fn assert_notes_are_hidden(deck: &str) {
    let seen = read_as_student(deck);
    assert!(
        !seen.contains("secret") && !seen.contains(":::"),
        "{deck}\n{seen}"
    );
    for word in ["first", "after", "later", "last"] {
        assert!(seen.contains(word), "{deck}\n{seen}");
    }

    // With another class, the div is shown as in 0.1.7.
    let shown = deck.replace("notes", "other").replace("content-hidden", "other");
    assert_eq!(list_numbers(deck), list_numbers(&shown), "{deck}");
}

#[test]
fn aside_with_notes_hides_its_code_and_pictures() {
    let deck =
        "A\n\n<aside class=\"notes\">\n\n```\nsecret\n```\n\n![secret](a.png)\n\n</aside>\n\n---\n\nB\n";
    assert!(!read_as_student(deck).contains("secret"));
}

#[test]
fn check_names_text_that_a_deck_loses() {
    assert_remarks(&[
        (
            "# A\n\nNote: terms never decrease.\n\n## B\n\nb\n\n---\n\nEnd\n",
            3,
        ),
        ("A\n\n???\n\n- [x] Yes\n\n---\n\nEnd\n", 3),
        (
            "---\nformat: revealjs\n---\nA\n\nNote: terms grow.\n\n---\n\nB\n",
            6,
        ),
        ("A\n\n---\nlayout: center\n---\n\nNote: terms grow.\n", 7),
        ("A\n\n---\nlayout: center\n---\n\nB\n\n> A quotation\n", 9),
        ("A\n\n---\nlevel: leader\nterm: 3\n\n---\n\nB\n", 4),
        ("A\n\n---\nclass: follower\n---\n\nB\n", 4),
        ("---\nmarp: true\n---\nA\n\n---\ntitle: Raft\n", 7),
        ("A\n\n---\nlayout: quote\nauthor: Lamport\n---\n\nB\n", 5),
        ("---\nQuestion: who leads?\n---\n\nB\n", 2),
        ("---\ntitle: Raft\nWho leads now?\n---\n\nB\n", 3),
        ("---\nformat: revealjs\nsubtitle: Week 9\n---\nA\n", 3),
        ("---\nformat:\n  revealjs:\n    footer: Week 9\n---\nA\n", 4),
        ("A\n\n::: notes\nsay\n\nB\n\n---\n\nC\n", 3),
        ("A\n\n[S1]: leader\n", 3),
        ("A\n\nThe log is a Vec<S>.\n", 3),
        ("A\n\n{{< include more.qmd >}}\n", 3),
        ("A\n\n<<< @/snippets/raft.go\n", 3),
        ("A\n\n<!-- .slide: data-background-image=\"a.png\" -->\n", 3),
        (
            "A <aside class=\"notes\">a</aside>\n\n<aside class=\"notes\">b\n",
            3,
        ),
    ]);
}

#[test]
fn check_names_hidden_text_that_a_deck_shows() {
    let marks = [
        "hide: true",
        "<details><summary>Answer</summary>42</details>",
        "<style scoped>p { display: none }</style>\n\n42",
    ];
    assert_remarks(&marks.map(|mark| (format!("A\n\n---\n# B\n\nb\n\n{mark}\n"), 8)));
}

#[test]
fn hidden_text_without_an_end_gets_a_remark_and_ends_with_its_slide() {
    for opening in ["<div hidden>", "<aside class=\"notes\">", "\\note{", "B <!-- "] {
        let deck = format!("## A\n\n{opening}secret\n\nsecret\n\n## C\n\nlast\n");
        assert_remarks(&[(&deck, 3)]);

        let seen = read_as_student(&deck);
        assert!(
            !seen.contains("secret") && seen.contains("last"),
            "{deck}\n{seen}"
        );
    }
}

#[test]
fn hidden_slide_keeps_its_number_and_runs_its_commands() {
    let body = "secret\n\n```raft\ncrash 1\n```\n\nsecret";
    let last = "## C\n\n```raft\nheal\n```\n\nlast";
    let deck = format!("## A\n\nfirst\n\n## Answer {{visibility=\"hidden\"}}\n\n{body}\n\n{last}\n");

    assert_eq!(
        list_stops(&deck, "1.1", &["on", "back"]),
        ["first 0", "last 1", "first 0"]
    );
    assert_eq!(list_stops(&deck, "2.2", &[]), ["last 1"]);
    let report = check(&deck).out;
    assert!(report.contains("2.1   (hidden)\n3.1   last"), "{report}");
    assert!(report.contains("Everything plays"), "{report}");
}

#[test]
fn hidden_last_slide_has_a_link_and_is_played_by_run() {
    let deck = "first\n\n---\nexclude: true\n\nsecret\n\n```raft\ncrash 1\n```\n";
    assert_eq!(list_stops(deck, "2.1", &[]), ["first 0"]);

    let story = run(folder_with(&[("deck.md", deck)]), "run deck.md").out;
    assert!(story.contains("crash S1"), "{story}");
}

#[test]
fn ordinary_decks_get_no_remark() {
    for deck in [
        "A\n\nNote: say this.\n\nAnd this: <div hidden>x</div>\n\n---\n\nB\n",
        "---\ntheme: seriph\n# a comment\nfonts:\n  sans: Inter\n---\nA\n\n---\nlayout: center\nlevel: 2\n---\n\nB\n",
        "---\nmarp: true\n---\n<style>section::after { display: none }</style>\n\nA <b>b</b><br>\n",
        "Write `{.hidden}` or `<!--`.\n\n```md\n::: notes\n<div hidden>\n```\n\n[//]: # (say)\n[a]: https://example.org\n",
    ] {
        let report = check(deck).out;
        assert!(
            report.ends_with("Everything plays, and all texts fit.\n"),
            "{deck}\n{report}"
        );
    }
}

const NOTES: &str = "::: notes\n\nsecret\n\n:::\n\n";

/// Pages through a deck, and returns the text and the number of crashed servers at each stop.
fn list_stops(deck: &str, from: &str, turns: &[&str]) -> Vec<String> {
    let folder = folder_with(&[("deck.md", deck)]);
    let mut lines = String::from("notes show\nstatus json\n");
    for turn in turns {
        lines.extend(["notes ", turn, "\nnotes show\nstatus json\n"]);
    }
    let ran = piped(
        &folder,
        &["--repl", "--lecture", "deck.md", "--from", from],
        lines,
    );
    assert_eq!(ran.code, 0, "{}", ran.error);

    let mut stops = Vec::new();
    let mut text = "";
    for line in ran.out.lines() {
        if line.starts_with("Note ") {
            (_, text) = line.split_once(": ").unwrap();
        } else if line.starts_with('{') {
            stops.push(format!("{text} {}", line.matches("\"up\":false").count()));
        }
    }
    stops
}

#[test]
fn paging_skips_the_slides_that_only_keep_a_number() {
    let hidden_heading = "::: notes\n\n### secret\n\n:::\n\n";
    let deck = format!("## A\n\none\n\n{NOTES}two\n\n{hidden_heading}## B\n\n{NOTES}three\n");
    assert_eq!(
        list_stops(&deck, "1.1", &["on", "on", "on", "back", "back", "back"]),
        ["one 0", "two 0", "B 0", "three 0", "B 0", "two 0", "one 0"]
    );

    assert_eq!(list_stops(&deck, "1.3", &["on"]), ["one 0", "two 0"]);
    assert_eq!(list_stops(&deck, "1.5", &[]), ["two 0"]);
    assert_eq!(list_stops(&deck, "3.4", &[]), ["three 0"]);
}

#[test]
fn skipped_slides_play_their_blocks() {
    let [first, second] = [1, 2].map(|server| format!("```raft\ncrash {server}\n```\n\n"));
    let turns = ["on", "on", "back", "back"];
    for (body, expected) in [
        (
            format!("{NOTES}{first}two\n\n{second}{NOTES}three"),
            ["one 0", "two 1", "three 2", "two 1", "one 0"],
        ),
        (
            format!("{NOTES}{first}{NOTES}{second}"),
            ["one 0", "one 1", "one 2", "one 1", "one 0"],
        ),
        (
            format!("{first}{NOTES}---\n\ntwo"),
            ["one 0", "one 1", "two 1", "one 1", "one 0"],
        ),
    ] {
        assert_eq!(
            list_stops(&format!("## A\n\none\n\n{body}\n"), "1.1", &turns),
            expected,
            "{body}"
        );
    }
}

#[test]
fn speaker_notes_stay_with_a_slide_that_paging_shows() {
    let deck = format!("one\n\n{NOTES}> before\n\n```raft\ncrash 1\n```\n\n{NOTES}two\n\n> after\n");
    let report = check(&deck).out;
    let rows = report
        .lines()
        .map(|row| row.split_whitespace().take(2).collect::<Vec<_>>().join(" "));
    let rows = rows.collect::<Vec<_>>().join(", ");
    assert!(
        rows.contains("1.1 one, notes: secret, notes: before, 1.2"),
        "{rows}"
    );
    assert!(rows.contains("1.2 (skipped"), "{rows}");
    assert!(rows.contains("1.8 two, notes: secret, notes: after"), "{rows}");
}

#[test]
fn columns_pauses_and_attributes_get_a_remark() {
    let marks = [
        ":::: {.columns}",
        "::: incremental",
        ". . .",
        "## Logs {.smaller}",
        "## Logs {#logs}",
        "## Logs {background-color=\"red\"}",
        "A [late]{.fragment} word",
        "[red]{style=\"color: red\"}",
    ];
    assert_remarks(&marks.map(|mark| (format!("## A\n\none\n\n{mark}\n\ntwo\n"), 5)));

    let ordinary = "## Voters {S1, S2}\n\nS1 has {x=1}, `{.class}` and so on . . .\n\n```\n. . .\n```\n";
    assert!(check(ordinary).out.contains("Everything plays"));
}

#[test]
fn quarto_file_is_a_lecture() {
    let folder = folder_with(&[("talk.qmd", "---\nformat: revealjs\n---\n\n## A\n\nhello\n")]);
    for arguments in [
        &["--repl", "--lecture", "talk.qmd"][..],
        &["--repl", "talk.qmd"],
        &["check", "talk.qmd"],
    ] {
        let ran = piped(&folder, arguments, "");
        assert!(
            ran.code == 0 && ran.out.contains("hello"),
            "{}{}",
            ran.out,
            ran.error
        );
    }
}

#[test]
fn going_back_during_the_block_of_a_skipped_slide_returns_to_the_shown_one() {
    let deck = format!("one\n\n{NOTES}```raft\nelect 1\n```\n\ntwo\n");
    let folder = folder_with(&[("deck.md", deck)]);
    let mut screen = Learner::with_seed(folder.path(), 1);
    screen.does(&format!("lecture {}", folder.path().join("deck.md").display()));

    assert_eq!(screen.does("notes on").app.frame_input().view.notes.current, 3);
    assert_eq!(screen.does("notes back").app.frame_input().view.notes.current, 0);
}

#[test]
fn check_names_the_rule_that_keeps_quarto_headings_on_one_slide() {
    let deck = |body: &str| format!("---\nformat: revealjs\n---\n\n{body}");
    let unsplit = deck("## A\n\nOne\n\n## B\n\nTwo\n\n---\n\n## C\n\nThree\n");
    let report = check(&unsplit).out;
    assert!(report.contains("line 9: remark: Quarto"), "{report}");
    assert_eq!(list_numbers(&unsplit), ["1.1", "2.1"]);

    for body in [
        "## A\n\nOne\n\n## B\n\nTwo\n",
        "## A\n\n### B\n\n---\n\n## C\n",
        "## A\n\n::: {.callout-note}\n## Title\n:::\n\n---\n\n## C\n",
    ] {
        assert!(!check(&deck(body)).out.contains("Quarto"), "{body}");
    }
}

#[test]
fn check_names_the_settings_of_remark_js() {
    assert_remarks(&[
        ("class: middle\n\n# A\n\n---\n\n# B\n", 1),
        ("# A\n\n---\nclass: center, middle\n\n# B\n", 4),
        ("# A\n\n---\n\nname: agenda\ncount: false\n# B\n", 5),
    ]);
    assert!(
        !check("# A\n\n---\n\nterm: 3\n\nclass: none\n")
            .out
            .contains("remark")
    );
}

#[test]
fn a_word_in_the_title_of_a_div_hides_nothing() {
    let deck = |attributes: &str| format!("## A\n\n::: {{{attributes}}}\nThe body\n:::\n\n---\n\n## B\n");
    for attributes in [
        r#".callout-warning title="The hidden cost of reads""#,
        ".callout-tip title='My notes on .hidden files'",
    ] {
        assert!(
            read_as_student(&deck(attributes)).contains("The body"),
            "{attributes}"
        );
        assert!(
            !check(&deck(attributes)).out.contains("hides nothing"),
            "{attributes}"
        );
    }
    assert!(!read_as_student(&deck(r#".notes title="See when-to-vote""#)).contains("The body"));
}

/// This took minutes while each brace was compared with the rest of its line.
#[test]
#[ignore = "slow; ./check runs it"]
fn a_line_of_many_braces_is_read_quickly() {
    let started = std::time::Instant::now();
    let deck = format!("A\n\n---\n\n{}}}\n", "{".repeat(150_000));
    let ran = run(folder_with(&[("deck.md", deck)]), "check deck.md");
    assert!(ran.out.contains("Everything plays"), "{}", ran.error);
    assert!(started.elapsed().as_secs() < 30);
}
