//! `raft-play check-history`: its output, its images and its exit codes.

use std::fs;

use crate::common::program::{folder_with, run};

/// Client 3 reads a value that was overwritten long before. The operations on `y` are irrelevant.
const STALE: &str = r#"(history: 1, operations: [
    (client: 1, at: 10, do: Set("x", "1"), until: 20, answer: Done),
    (client: 2, at: 30, do: Set("x", "2"), until: 40, answer: Done),
    (client: 3, at: 31, do: Get("x"), until: 35, answer: Value("1")),
    (client: 4, at: 32, do: Set("y", "<&>"), until: 36, answer: Done),
    (client: 5, at: 33, do: Append("x", "3")),
    (client: 3, at: 50, do: Get("x"), until: 60, answer: Value("1")),
    (client: 3, at: 70, do: Get("x"), until: 80, answer: Value("2")),
])"#;

#[test]
fn prints_the_verdict_and_draws_only_a_violation() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path();
    fs::write(path.join("stale.ron"), STALE).expect("a file");
    let ran = run(path, "check-history stale.ron --picture why.svg");
    assert_eq!(ran.code, 1, "{}{}", ran.out, ran.error);
    for told in [
        "not linearizable: 7 operations on 2 keys, 1 with unknown outcome\n",
        "key x: client 3: get x -> 1 (50 to 60) can't be placed.",
        "x is then 2",
        "3 of the 6 operations are enough to show it:",
        "1. client 1: set x 1 (10 to 20)",
        "2. client 2: set x 2 (30 to 40)",
        "✗  client 3: get x -> 1 (50 to 60)  <- can't be placed",
        "why.svg",
    ] {
        assert!(ran.out.contains(told), "{told:?} in\n{}", ran.out);
    }
    let picture = fs::read_to_string(path.join("why.svg")).expect("the picture");
    for drawn in [
        "<svg ",
        "set 1",
        "set 2",
        "get -&gt; 1",
        "client 3",
        "✗",
        "</svg>",
    ] {
        assert!(picture.contains(drawn), "{drawn:?} in\n{picture}");
    }
    assert!(
        !picture.contains("client 4"),
        "what has nothing to do with it is not drawn"
    );

    let sound = STALE.replace(
        "until: 60, answer: Value(\"1\")",
        "until: 60, answer: Value(\"2\")",
    );
    fs::write(path.join("sound.ron"), sound).expect("a file");
    let ran = run(path, "check-history sound.ron --picture no.svg");
    assert_eq!(ran.code, 0, "{}", ran.out);
    assert!(
        ran.out.starts_with("linearizable: 7 operations on 2 keys"),
        "{}",
        ran.out
    );
    assert!(!path.join("no.svg").exists(), "there is nothing to draw");
}

#[test]
fn invalid_history_or_option_exits_with_code_2_and_a_reason() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path();
    fs::write(
        path.join("bad.ron"),
        "(history: 1, operations: [\n  (client: 1),\n])",
    )
    .expect("a file");
    fs::write(path.join("later.ron"), "(history: 7)").expect("a file");
    fs::write(path.join("odd.txt"), "hello").expect("a file");
    fs::write(path.join("stale.ron"), STALE).expect("a file");
    for (line, words) in [
        ("check-history none.ron", "none.ron: "),
        ("check-history .", "it is a folder"),
        ("check-history bad.ron", "bad.ron: line 2, column "),
        (
            "check-history later.ron",
            "history version 7; this build reads version 1",
        ),
        ("check-history odd.txt", "--format says which"),
        (
            "check-history stale.ron --max-bytes 100",
            "--max-bytes raises the limit",
        ),
        ("check-history stale.ron --format jepsen --format ron", "--format"),
        ("check-history stale.ron --format xml", "porcupine"),
        ("check-history", "<FILE>"),
    ] {
        let ran = run(path, line);
        assert_eq!((ran.code, ran.out.as_str()), (2, ""), "{line}: {}", ran.error);
        assert!(ran.error.contains(words), "{line}: {}", ran.error);
    }
}

#[test]
fn too_little_memory_is_exit_code_3() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("stale.ron"), STALE).expect("a file");
    let ran = run(folder.path(), "check-history stale.ron --max-memory 0");
    assert_eq!(ran.code, 3, "{}{}", ran.out, ran.error);
    assert!(
        ran.out
            .contains("undecided: the key \"x\" would take more than 0 bytes"),
        "{}",
        ran.out
    );
    assert!(ran.out.contains("--max-memory raises the limit"), "{}", ran.out);
}

#[test]
fn history_written_by_run_is_linearizable() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path();
    let script = r#"(commands: [
        (at: 1.0, do: Propose(command: "x=1")),
        (at: 1.2, do: Read(query: "x", way: Index)),
        (at: 1.5, do: Partition([[1, 2], [3, 4, 5]])),
        (at: 1.6, do: Propose(to: 1, command: "x=2")),
        (at: 1.6, do: Propose(to: 3, command: "append x 3")),
        (at: 4.0, do: Heal),
        (at: 5.0, do: Read(query: "x", way: Log)),
    ])"#;
    fs::write(path.join("script.ron"), script).expect("a file");
    let ran = run(
        path,
        "run --seed 3 --for 6s --commands script.ron --history seen.ron",
    );
    assert_eq!(ran.code, 0, "{}", ran.error);
    let ran = run(path, "check-history seen.ron");
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    assert!(ran.out.starts_with("linearizable: "), "{}", ran.out);
    let seen = fs::read_to_string(path.join("seen.ron")).expect("the history");
    assert!(seen.contains(r#"do: Set("x", "1"), until: "#), "{seen}");
    assert!(seen.contains(r#"do: Get("x"), until: "#), "{seen}");
}

/// Checks calls of one client, such as `put ""`. A `get` is followed by the value that it returns.
/// `form` is a line, with `T` for the type, `F` for the function and `V` for the value.
fn check_calls(form: &str, calls: &[&str], options: &str) -> i32 {
    let mut history = String::new();
    for call in calls {
        let (function, value) = call.split_once(' ').expect("a function and a value");
        let argument = if function == "get" { "nil" } else { value };
        for (kind, value) in [("invoke", argument), ("ok", value)] {
            history += &form.replace('T', kind).replace('F', function).replace('V', value);
        }
    }

    let folder = folder_with(&[("h", history)]);
    run(folder, format!("check-history h {options}").trim_end()).code
}

/// Porcupine's form, and those of Jepsen.
const KEY_VALUE_FORMS: [&str; 4] = [
    "{:process 0, :type :T, :f :F, :key \"x\", :value V}\n",
    "{:process 0, :type :T, :f :F, :key \"x\", :value V, :time 17}\n",
    "{:process 0, :type :T, :f :F, :value [7 V], :time 17}\n",
    "INFO  jepsen.util - 0 :T :F V\n",
];

#[test]
fn empty_value_means_the_same_in_writes_and_reads() {
    for form in KEY_VALUE_FORMS {
        for (calls, code) in [
            (&[r#"put """#, r#"get """#][..], 0),
            (&[r#"append """#, r#"get """#], 0),
            (&[r#"get """#, r#"put "a""#, r#"put """#, r#"get """#], 0),
            (&[r#"put "a""#, r#"get """#], 1),
            (&[r#"put "a""#, r#"put """#, r#"get "a""#], 1),
        ] {
            assert_eq!(check_calls(form, calls, ""), code, "{form}{calls:?}");
        }
    }
}

#[test]
fn empty_value_differs_from_nil_once_it_is_written() {
    for (calls, code) in [
        (&["get nil", r#"get """#, r#"put """#, r#"get """#][..], 0),
        (&[r#"cas [nil ""]"#, r#"get """#, r#"cas ["" "a"]"#], 0),
        (&[r#"put "a""#, r#"cas ["a" ""]"#, r#"get """#], 0),
        (&[r#"put """#, r#"get """#, "get nil"], 1),
    ] {
        assert_eq!(check_calls(KEY_VALUE_FORMS[1], calls, ""), code, "{calls:?}");
    }
}

#[test]
fn empty_first_value_can_be_read() {
    assert_eq!(
        check_calls(KEY_VALUE_FORMS[1], &[r#"get """#], "--first-value="),
        0
    );
}

#[test]
fn a_single_omitted_key_is_counted_in_the_singular() {
    let wrong_reads = (1..=6)
        .map(|key| format!(r#"(client: {key}, at: 1, do: Get("k{key}"), until: 2, answer: Value("1"))"#));
    let operations = wrong_reads.collect::<Vec<_>>().join(", ");
    let history = format!("(history: 1, operations: [{operations}])");

    let ran = run(folder_with(&[("h.ron", &history)]), "check-history h.ron");
    assert!(ran.out.contains("1 more key is not linearizable"), "{}", ran.out);
}
