//! Compares the answers to "Can this happen?" with known answers, a model, and random runs.

mod model;
mod runs;
mod votes;

use raft_consensus::types::NodeId;
use raft_play_files::save;
use raft_play_files::teaching::possible;
use raft_play_files::teaching::possible::{Answer, Entry, Question, State, Verdict, ask_of_logs};

use crate::{replay_commands, restore_world};

/// Answers a question such as `S1 leads next` about logs such as `1 1 / 1 / 1`. An empty question
/// asks whether the logs can occur.
fn ask_about_logs(logs: &str, question: &str) -> Answer {
    let state: State = logs.parse().unwrap_or_else(|error| panic!("{error}"));
    let question = state.question(question).unwrap_or_else(|error| panic!("{error}"));
    ask_of_logs(&state, question, &mut || true).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns the minimum number of elections, e.g. `2`, or else the verdict, e.g. `never`.
fn summarize_answer(answer: &Answer) -> String {
    answer.elections.map_or_else(
        || format!("{:?}", answer.answer).to_lowercase(),
        |elections| elections.to_string(),
    )
}

#[test]
fn known_questions_get_their_answers() {
    let mut logs = "";
    let mut question_count = 0;
    for line in include_str!("possible/questions.txt")
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
    {
        if let Some((question, expected)) = line.split_once(": ") {
            let answer = ask_about_logs(logs, question);
            assert_eq!(
                summarize_answer(&answer),
                expected,
                "{logs}: {question}: {}",
                answer.reason
            );
            question_count += 1;
        } else {
            logs = line;
        }
    }
    assert!(question_count > 100);
}

#[test]
fn each_obstacle_has_its_reason_and_a_repair_that_works() {
    for (logs, reason, repair, repaired) in [
        (
            "1 2 t2 c2 / 1 t1 / 1 t1",
            "Term 2 had a leader",
            "Set `c1` for S1. Set `t2` for S2.",
            "1 2 t2 c1 / 1 t2 / 1 t1",
        ),
        (
            "1 t1 / 1 1 2 t2 / 1 1 3 t3",
            "Term 3 had a leader, so 2 of 3",
            "Set `t3` for S1.",
            "1 t3 / 1 1 2 t2 / 1 1 3 t3",
        ),
        (
            "1 1 2 t2 / 1 2 t2 / 1 t2",
            "Term 2 begins at index 3",
            "Use the log [1] for S2.",
            "1 1 2 t2 / 1 t2 / 1 t2",
        ),
        (
            "1 3 t3 / 2 3 t3 / - t3",
            "Log Matching",
            "Use the log [2] for S2.",
            "1 3 t3 / 2 t3 / - t3",
        ),
        (
            "2 1 t2 / - t2 / - t2",
            "Terms never decrease",
            "Use the log [2] for S1.",
            "2 t2 / - t2 / - t2",
        ),
        (
            "1 2 t3 / 1 2 t3 / 1 3 t3",
            "S1 S2 had a more up-to-date log",
            "Set `t4` for S1 S2.",
            "1 2 t4 / 1 2 t4 / 1 3 t3",
        ),
        (
            "1 t9 / 2 t9 / 3 t9",
            "some other server had the more up-to-date [2]",
            "Use an empty log for S3.",
            "1 t9 / 2 t9 / - t9",
        ),
        (
            "1 1 c2 / 1 / 1",
            "only 1 of 3",
            "Set `c1` for S1.",
            "1 1 c1 / 1 / 1",
        ),
        (
            "1 2 4 c2 / 1 2 / 1 2 / 1 / 1 3",
            "the leader of term 3 lacked it",
            "Set `c1` for S1.",
            "1 2 4 c1 / 1 2 / 1 2 / 1 / 1 3",
        ),
    ] {
        let answer = ask_about_logs(logs, "");
        assert!(
            answer.answer == Verdict::Never
                && answer.reason.contains(reason)
                && answer.reason.ends_with(repair),
            "{logs}: {}",
            answer.sentence()
        );
        assert_eq!(ask_about_logs(repaired, "").answer, Verdict::Yes, "{repaired}");
    }
}

#[test]
fn parses_typed_logs_and_infers_missing_terms() {
    for (typed, normalized) in [
        ("1 1 2 / 1 / 1 3", "1 1 2 t3 / 1 t3 / 1 3 t3"),
        ("1 2 / 1 2 / 1 3", "1 2 t4 / 1 2 t4 / 1 3 t4"),
        ("\"S1: [1, 1]; S2: []; S3 = 1 c1 T2;\"", "1 1 t1 / - t1 / 1 t2 c1"),
        ("1\u{a0}1\r\n–\r\n1\r\n", "1 1 t1 / - t1 / 1 t1"),
        ("S1: 1 1;\rS2: 1;\r\rS3: 1", "1 1 t1 / 1 t1 / 1 t1"),
        ("[1,1,2] [1,1] [1]", "1 1 2 t2 / 1 1 t2 / 1 t2"),
        ("[[1,1,2],[1,1],[1]]", "1 1 2 t2 / 1 1 t2 / 1 t2"),
        ("1 1 2, 1 1, 1", "1 1 2 t2 / 1 1 t2 / 1 t2"),
        ("S1: 1 1 2 S2: 1 1 S3: 1", "1 1 2 t2 / 1 1 t2 / 1 t2"),
        ("Leader: 1 1 2\n(a) 1 1\n(b) 1", "1 1 2 t2 / 1 1 t2 / 1 t2"),
        (
            "Server 1: 1,1,2 | Server 2: 1,1 | Server 3: 1",
            "1 1 2 t2 / 1 1 t2 / 1 t2",
        ),
        (
            "S2: 1 1 / S1: 1 down / S3: 1 1 leader",
            "1 t1 down / 1 1 t1 / 1 1 t1 leader",
        ),
        ("1 1 leader / 1 1 1 / 1", "1 1 t2 leader / 1 1 1 t2 / 1 t2"),
        ("-", "- t0"),
        ("1 3", "1 3 t3"),
    ] {
        assert_eq!(typed.parse::<State>().unwrap().to_string(), normalized);
        assert_eq!(
            ask_about_logs(normalized, "").answer,
            Verdict::Yes,
            "{normalized}: {}",
            ask_about_logs(normalized, "").reason
        );
    }

    let longest = "200 ".repeat(200);
    let most_servers = ["1"; 25].join("/");
    assert_eq!(
        ask_about_logs(&format!("{longest} / {longest} / -"), "").answer,
        Verdict::Yes
    );
    assert_eq!(
        ask_about_logs(&most_servers, "S25 leads next").answer,
        Verdict::Yes
    );
    for (typed, error) in [
        ("1 x / 1", "S1: `x` must be a number from 1 to 200"),
        ("t1 t1 t2 / t1 / t1", "Write entries without t"),
        ("1 t1 t2 / 1", "It follows the log once"),
        ("112 / 11 / 1", "Write spaces between the terms"),
        ("1 / 0", "S2: `0` must be"),
        ("1 / 201", "S2: `201` must be"),
        ("1 // 1", "S2: its log is missing"),
        ("S2: 1 / S2: 1", "Two logs have the name `S2`"),
        ("(1,1) (2,1) / (1,1)", "Write only the terms"),
        ("[(1, 1)] / [(1, 1)]", "Write only the terms"),
        ("1 - 2 / 1", "A log has no gaps"),
        ("1 t2 2 / 1", "after the end of the log"),
        ("1 1 c1 c2 / 1", "two commit indices"),
        ("1 1 x=3 / 1", "join it to its term: 1:x=3"),
        ("my own: 1 / 1", "is not a name"),
        ("1 leader down / 1", "Write only `down`"),
        (&format!("{longest} 200"), "up to 200 entries"),
        (&format!("{most_servers}/1"), "up to 25 servers"),
    ] {
        assert!(typed.parse::<State>().unwrap_err().contains(error), "{typed}");
    }
}

const FIGURE_8: &str = "1 2 4 / 1 2 / 1 2 / 1 / 1 3";

fn ask_about_save(text: &str, question: &str) -> Answer {
    let save = save::parse(text, "the save").unwrap_or_else(|error| panic!("{error}"));
    let question = question.parse().unwrap_or_else(|error| panic!("{error}"));
    possible::ask(&save, question, &mut || true).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn printed_questions_parse_back_and_other_text_is_rejected() {
    let entry = Entry { term: 4, index: 2 };
    let plain = [
        Question::Occurs,
        Question::LeadsNext(NodeId::new(2)),
        Question::Lost(entry),
        Question::Committed(entry),
        Question::IsCommitted(entry),
        Question::All,
    ];
    for question in plain
        .into_iter()
        .chain(plain.iter().flat_map(|question| question.while_down()))
    {
        assert_eq!(
            [question.sentence().parse(), question.to_string().parse()],
            [Ok(question), Ok(question)]
        );
    }
    for text in [
        "is S2 the leader?",
        "is entry 2 of term 4 lost?",
        "can the",
        "entry 2 of term 4 not committed",
        "while down",
    ] {
        assert!(text.parse::<Question>().is_err(), "{text}");
    }
}

#[test]
fn entry_on_a_majority_is_not_necessarily_committed() {
    let verdict = |question| ask_about_logs(FIGURE_8, question).answer;
    assert_eq!(verdict("is entry 2 of term 2 committed?"), Verdict::No);
    assert_eq!(verdict("can entry 2 of term 2 be committed?"), Verdict::Yes);
    assert_eq!(verdict("is entry 1 of term 1 committed?"), Verdict::Yes);
}

#[test]
fn answers_use_the_names_of_the_logs() {
    let reason = |logs, question| ask_about_logs(logs, question).reason;
    assert_eq!(
        reason("A: 1 1 / B: 1 / C: 1", "Can A be the next leader?"),
        "A wins term 2 with the votes of A B."
    );
    assert!(
        reason("S0: 1 1 / S1: 1 / S2: 1 1", "S1 leads next")
            .starts_with("S0 S2 have more up-to-date logs than S1.")
    );
    assert!(reason("(a) 1\n(b) 1\n(c) 1", "(b) leads next").starts_with("(b) wins"));
}

#[test]
fn answer_starts_with_its_assumption_or_an_unreachable_state() {
    let usual = ask_about_logs("1 2 / 1 2 / 1 3", "").sentence();
    assert!(
        usual.starts_with("Never. This assumes that no server is past term 3."),
        "{usual}"
    );
    assert!(usual.ends_with("as in `1 2 t4 / 1 2 t4 / 1 3 t4`."), "{usual}");
    for logs in ["1 2 t3 / 1 2 t3 / 1 3 t3", "2 1 / 1 / 1"] {
        assert!(
            ask_about_logs(logs, "S1 leads next")
                .sentence()
                .starts_with("Raft can't reach this state.")
        );
    }
    assert!(
        ask_about_logs("1 2 / 1 2 / 1 3", "S3 leads next")
            .sentence()
            .starts_with("If no server is past term 3")
    );
}

#[test]
fn verdict_considers_commands_votes_and_roles() {
    for (nodes, verdict) in [
        (
            r#"(log: [1, (1, "x=9")]), (log: [1, (1, "b=2")]), (log: [1])"#,
            Verdict::Never,
        ),
        ("(term: 3, vote: 2), (term: 1), (term: 3)", Verdict::Never),
        (
            "(term: 3, vote: 2), (term: 3, role: Candidate), (term: 1)",
            Verdict::Yes,
        ),
        (
            "(log: [1], role: Leader), (log: [1], commit: 1), (log: [1])",
            Verdict::Never,
        ),
        (
            "(log: [1], role: Leader), (log: [1], vote: 2), (log: [1], vote: 1, state: Down)",
            Verdict::Yes,
        ),
    ] {
        let answer = ask_about_save(&format!("(nodes: [{nodes}])"), "");
        assert_eq!(answer.answer, verdict, "{nodes}: {}", answer.reason);
    }
}

#[test]
fn a_run_restarts_only_the_servers_that_it_needs_and_says_so() {
    let logs = "1 1 down / 1 1 / 1 / 1 / 1 down";
    let answer = ask_about_logs(logs, "S3 leads next");
    assert!(
        answer.reason.starts_with("S5 must restart first."),
        "{}",
        answer.reason
    );
    assert_eq!(answer.run.unwrap().1.steps[0].0, "Restart S5.");
    assert!(
        !ask_about_logs(logs, "entry 2 of term 1 committed")
            .reason
            .contains("restart")
    );
    for (question, verdict) in [
        ("S3 leads next", Verdict::Never),
        ("S2 leads next", Verdict::Yes),
        ("entry 2 of term 1 lost", Verdict::Never),
    ] {
        assert_eq!(
            ask_about_logs(logs, &format!("{question} if crashed servers stay down")).answer,
            verdict
        );
    }
}

#[test]
fn an_entry_in_a_snapshot_is_committed() {
    let nodes = |term| {
        format!(
            "(nodes: [(snapshot: (last: (index: 3, term: {term}), state: {{}})), (term: {term}), (term: {term}, log: [1])])"
        )
    };
    let verdict = |term, question| ask_about_save(&nodes(term), question).answer;
    assert_eq!(verdict(1, "entry 1 of term 1 committed"), Verdict::Yes);
    assert_eq!(verdict(1, "entry 1 of term 1 lost"), Verdict::Never);
    assert_eq!(verdict(1, "entry 2 of term 2 committed"), Verdict::Never);
    assert_eq!(verdict(2, "entry 1 of term 1 lost"), Verdict::Unknown);
}

#[test]
fn all_answers_come_at_once() {
    let answers = [
        ask_about_logs(FIGURE_8, "all"),
        ask_about_logs("A: 1 1 1 1 / B: 1 1 2 down / C: 1 1 2", "all while down"),
    ];
    insta::assert_snapshot!(answers.map(|answer| answer.sentence()).join("\n\n"));
}

#[test]
fn questions_are_understood_as_teachers_ask_them() {
    let answer = |logs: &str, question: &str| {
        let state: State = logs.parse()?;
        ask_of_logs(&state, state.question(question)?, &mut || true).map(|answer| answer.sentence())
    };
    for (logs, question, expected) in [
        ("1 1 2 / 1 3", "", "Never."),
        ("1 1 2 / 1 3 / ? / ? / ? / ?", "", "Yes."),
        ("1 2 3 / 1 1 3 / ?", "", "Never."),
        ("1 2 / 1 / ?", "Can S2 be elected?", "Yes."),
        ("1 2 / 1 2 / ?", "entry 2 lost", "Other logs were not tried"),
        ("1 2 / 1 / 1 2", "who can be leader", "S2 can't lead next"),
        ("1 2 / 1 / 1 2", "who leads", "is not a question"),
        ("1 1 2 / 1 1 / 1", "entry 3 lost", "Yes."),
        (
            "1 2 / 1 3 / 1",
            "entry 2 lost",
            "entry 2 of term 2, or entry 2 of term 3",
        ),
        ("1 2 3 4\n1 1\n1 1", "", "the indices or a log"),
    ] {
        let text = answer(logs, question).unwrap_or_else(|error| error);
        assert!(text.contains(expected), "{logs}, {question}: {text}");
    }
    for pasted in [
        "log index 1 2\n1 1\n1",
        "    1 2\nS1: 1 1\nS2: 1",
        "index: 1 2 / 1 1 / 1",
    ] {
        assert_eq!(pasted.parse::<State>(), "1 1 / 1".parse());
    }
}

#[test]
fn answer_starts_with_the_verdict_for_the_current_state() {
    let answer = ask_about_logs("1 1 / 1 / 1", "S1 leads next");
    assert!(
        answer.sentence().starts_with("Yes. S1 wins"),
        "{}",
        answer.sentence()
    );

    let answer = ask_about_logs("1 / 1 2 leader / 1 2", "S1 leads next");
    let expected = "Not now. It needs 2 votes, and only S1 would vote for it.";
    assert!(answer.sentence().starts_with(expected), "{}", answer.sentence());
    assert_eq!(answer.answer, Verdict::Yes);
}

#[test]
fn a_run_ends_with_the_typed_leader_and_commands() {
    for logs in [
        "1 t2 leader / 1 / 1",
        "1:x=1 2:y=2 leader / 1 / 1",
        "1 1 t3 leader / 1 1 2 / 1 1",
    ] {
        let state: State = logs.parse().unwrap();
        let (start, run) = ask_about_logs(logs, "").run.unwrap();

        let mut world = restore_world(start.image);
        replay_commands(&mut world, &run.commands);
        let reached = world.snapshot();
        let typed = restore_world(state.save().unwrap().image).snapshot();

        assert_eq!(reached.leaders()[0].id, NodeId::new(1), "{logs}");
        for (reached, typed) in reached.nodes.iter().zip(&typed.nodes) {
            assert_eq!(
                (reached.term, reached.log.last_position()),
                (typed.term, typed.log.last_position())
            );
            let mut commands = typed
                .log
                .iter()
                .filter(|(_, entry)| entry.payload.command().is_some());
            assert!(
                commands.all(|(index, entry)| reached.log.entry(index) == Some(entry)),
                "{logs}"
            );
        }
    }
    assert!(
        ask_about_logs("1:x=1 / 1:x=2 / 1", "")
            .sentence()
            .starts_with("Never. S1 and S2 have different commands")
    );
}

#[test]
fn printed_state_parses_back_with_its_labels() {
    for logs in [
        "figure-2 / 10 11 12 / S0: 3 / S1: 3 3 4 / S2: -",
        "leader for term 3: (1, set x 3) 2:put(k,v) / (a) 1 / (b) ?",
        "slot: 1 2 3 / 1 2 3 / 1 / 1",
    ] {
        let printed = format!("{:#}", logs.parse::<State>().unwrap());
        assert_eq!(format!("{:#}", printed.parse::<State>().unwrap()), printed);
    }
    assert_eq!(
        ask_about_logs("slot: 1 2 3 / 1 1 2 / 1 1 / 1", "").answer,
        Verdict::Yes
    );
}

#[test]
fn plain_figure_2_has_the_same_answers() {
    for logs in [
        FIGURE_8,
        "- / 2 / 1 1 3 / 1 4 / 1 4",
        "1 1 t2 leader / 1 1 1 / 1 down",
    ] {
        for question in ["", "all"] {
            let [default, plain] =
                ["", "figure-2"].map(|word| ask_about_logs(&format!("{word} {logs}"), question));
            assert_eq!(default.sentence(), plain.sentence());
        }
    }
}

#[test]
fn match_index_requires_the_follower_to_have_the_entry() {
    for (log, expected) in [("1, 1", Verdict::Yes), ("1", Verdict::Never)] {
        let text = format!(
            "(nodes: [(role: Leader, log: [1, 1], commit: 2, peers: [(node: 2, matched: 2)]), (log: [{log}]), (log: [1, 1])])"
        );
        let save = raft_play_files::save::parse(&text, "s").unwrap();
        assert_eq!(
            raft_play_files::teaching::possible::ask(&save, Question::Occurs, &mut || true)
                .unwrap()
                .answer,
            expected
        );
    }
}
