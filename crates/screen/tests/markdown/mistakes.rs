//! Each mistake in a lecture is reported with its line, and an untrusted lecture can do no harm.

use raft_play_files::language::{CommandVocabulary, LineReading, WIPE, verbs};
use raft_play_files::teaching::slides::pack_lecture;
use raft_play_screen::input::palette;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::markdown::find_overflowing_slides;

use super::{compile_markdown, current_slide, present_markdown};
use crate::learner::Learner;

/// Compiles a lecture, and returns a message for each finding and each slide that doesn't fit.
/// Messages that are not about mistakes start with `(remark)`.
fn list_findings(text: &str) -> Vec<String> {
    let lecture = compile_markdown(text);

    let mut messages = Vec::new();
    for finding in lecture
        .findings
        .iter()
        .cloned()
        .chain(find_overflowing_slides(&lecture))
    {
        let prefix = if finding.is_mistake { "" } else { "(remark) " };
        messages.push(format!("{prefix}{finding}"));
    }
    messages
}

#[test]
#[ignore = "slow; ./check runs it"]
fn each_mistake_has_its_line_and_its_remedy() {
    let blocks = [
        "crsh 1",
        "crash",
        "crash 7",
        "crash 1\ncrash 1\nrestart 2",
        "crash 1-3\nwrite x=1",
        "cut 1-2\ndrop 1>2",
        "elect 1\nwrite jmp\nwrite x+=2",
        "elect 1\nwrite 2 x=1\npromote 3",
        "add 6\nterm 4\ntimeout S1",
        "elect 1\nuntil S2 leads",
        "elect 1\nuntil a leader\nisolate 1\nwrite x=1\nuntil entry x=1 committed",
        "elect 1\nuntil a leader\nisolate 1\nuntil a leader",
        "until S9 leads",
        "until it works",
        "until 300ms",
        "wait 300",
        "wait a leader",
        "manual on\nwait 1s",
        "heal\nnodes 3",
        "nodes 3\nlogs 1 / 1",
        "logs\n1 1",
        "logs 2 1 / 1",
        "without one-vote-per-term\nelect 1",
        "open figure-9",
        "zoom",
        "save other.md",
        "workload 1000\nwait 3600s",
    ];
    let texts = blocks.map(|block| format!("Text\n```raft\n{block}\n```"));
    let others = [
        String::new(),
        "```raft\nheal\n\nText\n\n```raft\nheal\n```".to_owned(),
        "Text\n\n- one\n- two\n\n### Small\n\n![](a.png)\n\n```\nheal\n```\n\n<div>x</div>".to_owned(),
        "word ".repeat(700),
        "$x^2$\n\n```mermaid\na\n```\n\n<iframe src=a></iframe>\n\n<!-- footer: Me -->\n\na|b\n-|-\n1|2|3"
            .to_owned(),
        "![](https://example.org/a.png) ![](../a.png) ![](data:text/html,x)".to_owned(),
        "- [x] A\n- B\n\n  ```raft\n  heal\n  ```\n\n<div>\n```raft\nheal\n```".to_owned(),
    ];

    let report = |text: &String| {
        format!(
            "{:.60?}\n    {}\n",
            text.replace("```", "'''"),
            list_findings(text).join("\n    ")
        )
    };
    let reports: String = texts.iter().chain(&others).map(report).collect();
    let scenes: Vec<&str> = raft_play_files::save::shipped_names().collect();
    insta::assert_snapshot!(reports.replace(&scenes.join(", "), "SCENES"));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_lecture_at_a_limit_is_read_and_a_larger_one_is_refused() {
    let block = |count| format!("A\n```raft\n{}```", "wait 0ms\n".repeat(count));
    let limits: [(&dyn Fn(usize) -> String, usize); 5] = [
        (&|count| "A\n\n".repeat(count), 1_000),
        (&|count| "## A\n".repeat(count), 500),
        (&|count| vec!["A"; count].join("\n\n---\n"), 500),
        (&block, 10_000),
        (&|count| format!("A{}", " ".repeat(count - 1)), 1 << 20),
    ];
    for (text, limit) in limits {
        assert_eq!(list_findings(&text(limit)), [""; 0], "{limit}");
        assert!(
            list_findings(&text(limit + 1))[0].contains("A lecture can have up to"),
            "{limit}"
        );
    }
}

#[test]
fn a_lecture_has_only_commands_for_the_cluster_and_the_view() {
    const OTHERS: [&str; 15] = [
        "nodes", "logs", "open", "without", "seed", "figure-2", "until", "wait", "fields", "zoom", "node",
        "leader", "follow", "speed", "status",
    ];
    for [usage, ..] in palette::reference().flat_map(|(_, rows)| rows) {
        let name = usage.split(' ').next().unwrap();
        let is_allowed = OTHERS.contains(&name) || verbs().any(|verb| verb.name == name);
        // `pause x` would freeze a server.
        let argument = if name == "pause" { "" } else { "x" };
        let is_refused = list_findings(&format!("A\n```raft\n{name} {argument}\n```"))
            .concat()
            .contains("A lecture or a script can't do this");
        assert_eq!(is_refused, !is_allowed, "{name}");
    }
}

#[test]
fn a_word_means_the_same_on_the_screen_and_in_a_file() {
    let rows: Vec<[String; 4]> = palette::reference().flat_map(|(_, rows)| rows).collect();
    let mut commands = Vec::new();
    for [usage, _, _, aliases] in &rows {
        let name = usage.split(' ').next().unwrap();
        commands.extend(aliases.split_whitespace().chain([name]).map(|word| (word, name)));
    }
    assert!(verbs().all(|verb| commands.contains(&(verb.name, verb.name))));
    // The help doesn't list an alias that only stored data can use.
    commands.extend(verbs().flat_map(|verb| verb.aliases.iter().map(|alias| (*alias, verb.name))));

    let file_vocabulary = CommandVocabulary::for_cluster_commands(
        raft_simulator::playground::MachineVtable::key_value(),
        LineReading::Current,
    );
    let find = |word| {
        file_vocabulary
            .find_by_name_or_prefix(word)
            .ok()
            .map(|lookup_entry| lookup_entry.name)
    };
    for (word, name) in &commands {
        let verb = verbs().find(|verb| verb.name == *name).map(|verb| verb.name);
        assert_eq!(find(word), verb, "{word}");

        for prefix in (1..word.len()).map(|end| &word[..end]) {
            let is_unique = commands
                .iter()
                .all(|(other_word, other_name)| other_name == name || !other_word.starts_with(prefix));
            if is_unique && !prefix.ends_with('-') && *name != WIPE {
                assert_eq!(find(prefix), verb, "{prefix}");
            }
        }
    }
}

#[test]
fn a_shared_lecture_opens_no_file_and_slide_text_is_sanitized() {
    let folder = tempfile::tempdir().unwrap();
    let save = folder.path().join("mine.ron");
    std::fs::write(&save, "(nodes: 2, notes: [\"Press `:quit`.\"])").unwrap();

    let mut student = Learner::new(folder.path());
    let code = pack_lecture(
        &format!("```raft\nopen {}\n```", save.display()),
        LineReading::Current,
    )
    .unwrap();
    let error = student.app.open(Opening::Code(code)).unwrap_err();
    assert!(error.contains("only included scenes"), "{error}");

    // A lecture on disk can open the save, but then it can't be shared as a link.
    let mut teacher = present_markdown(folder.path(), "```raft\nopen mine\n```");
    assert_eq!(current_slide(&teacher).text, "Press :quit.");
    assert!(teacher.press("y").toast().contains("Line 2 opens a file"));

    let teacher = present_markdown(folder.path(), "`:save x` \\`q\\` <b>x</b> &#27;[2J");
    assert_eq!(current_slide(&teacher).text, ":save x 'q' x \u{fffd}[2J");
}

#[test]
fn only_the_first_lines_of_a_lecture_are_its_header() {
    let slides = "One\n\n---\n## Two\n\n```raft\ncrash 9\n```\n\n---\n## Three\n\nText\n";
    for line_end in ["\n", "\r\n"] {
        let findings_with = |header| list_findings(&format!("{header}{slides}").replace('\n', line_end));
        let actual = findings_with("---\nmarp: true\n---\n");
        let expected = findings_with("\n\n\n");
        assert!(
            expected.iter().any(|message| message.contains("S9")),
            "{expected:?}"
        );
        assert_eq!(actual, expected);
    }
}

#[test]
fn text_directly_above_a_separator_never_silently_becomes_a_heading() {
    let has_headings = |text| {
        compile_markdown(text)
            .parts
            .iter()
            .map(|part| part.heading.is_some())
            .collect::<Vec<_>>()
    };
    assert_eq!(has_headings("One\n\n---\nTwo\n---\nThree\n"), [false; 3]);
    assert_eq!(has_headings("One\n\nTwo\n---\nThree\n"), [false, true]);

    let messages = list_findings("---\na: b\n---\nOne\n---\nTwo\n");
    assert!(
        messages
            .iter()
            .any(|message| message.contains("This is a heading")),
        "{messages:?}"
    );
}

#[test]
fn a_lecture_accepts_the_synonyms_of_the_palette() {
    let block = "new cluster of 5\ncheckOneLeader()\nSET x 1;\ndrop message from leader to 2\nsleep 100ms\n\
                 crash a follower\nrevive all\nselect node 2";
    assert_eq!(
        list_findings(&format!("A\n```raft\nseed 42\n{block}\n```")),
        [""; 0]
    );
}

#[test]
fn one_failed_until_gives_one_error() {
    let blocks = [
        "nodes 3\nelect 1\nuntil S2 leads\nwrite S2 x=1\nuntil entry x=1 committed",
        "until x is 1 at S3",
        // These two are still reported: a typo doesn't depend on the run, and neither does a new
        // cluster.
        "crsh 1",
        "nodes 3\nuntil 3 leaders",
    ];
    let lecture = compile_markdown(&blocks.map(|block| format!("A\n```raft\n{block}\n```\n")).concat());
    let lines: Vec<usize> = lecture.findings.iter().map(|finding| finding.line).collect();
    assert_eq!(lines, [5, 15, 20], "{:?}", lecture.findings);
}
