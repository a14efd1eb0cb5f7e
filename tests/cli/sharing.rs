//! No code, link or export for students has what only their teacher may see.
//!
//! Each private place of these files has the word `secret`.

use std::io::Read;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use crate::common::program::{folder_with, piped, run};

const TASK: &str = r#"// secret
(
    title: "Exam", /* secret */
    variants: {"n": ["2", "3"], "word": ["secret"]},
    notes: [(text: "Who leads?", answer: "secret", lecture: (say: ["secret"]))],
    start: (nodes: 3, notes: [(text: "Start", answer: "secret")]),
    goals: ["S{n} is down"],
    questions: [(text: "Which word?", right: "{word}")],
)"#;

const SCENE: &str = r#"// secret
(
    notes: [(text: "Who leads?", lecture: (show: "Who leads?", say: ["secret"], do: "elect 2"))],
    nodes: 3,
)"#;

const LECTURE: &str = "\
# Week 9

<!-- secret -->

## Votes

```raft
nodes 3 # secret
```

Who leads? \\note{secret}

> secret

## secret {visibility=\"hidden\"}

secret

```raft
elect 2
```

## Result

S2 leads. <span hidden>secret</span>
";

/// Returns all share codes in a text.
fn find_codes(text: &str) -> Vec<&str> {
    let words =
        text.split(|character: char| !character.is_ascii_alphanumeric() && !"._-".contains(character));
    words
        .filter(|word| word.starts_with("rp1.") || word.starts_with("rp3."))
        .collect()
}

fn decode(code: &str) -> String {
    let compressed = URL_SAFE_NO_PAD.decode(&code["rp1.".len()..]).unwrap();
    let mut text = String::new();
    let mut decoder = flate2::read::ZlibDecoder::new(&compressed[..]);
    decoder.read_to_string(&mut text).unwrap();
    text
}

/// Types `lines` and then `share` at the prompt, and returns the code, which must have no secret.
fn share(folder: &Path, arguments: &[&str], lines: &str) -> String {
    let arguments = [arguments, &["--repl"]].concat();
    let ran = piped(folder, &arguments, format!("{lines}\nshare\nshare code.txt\n"));
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);

    let code_file = folder.join("code.txt");
    let output = ran.out + &std::fs::read_to_string(&code_file).unwrap();
    std::fs::remove_file(code_file).unwrap();

    let codes = find_codes(&output);
    assert_eq!(codes.len(), 2, "{output}");
    for code in &codes {
        assert!(!decode(code).contains("secret"), "{}", decode(code));
    }
    codes[0].to_owned()
}

#[test]
fn code_of_a_task_with_answers_is_its_handout() {
    let folder = folder_with(&[("exam.ron", TASK)]);
    let attempt = "write secret=1\ncrash 2\nanswer 1 secret\nsave attempt";
    let code = share(
        folder.path(),
        &["--task", "exam.ron", "--student", "secret"],
        attempt,
    );
    assert_eq!(share(folder.path(), &["attempt"], ""), code);
    assert_eq!(share(folder.path(), &["--task", "exam.ron"], ""), code);

    let saved_attempt = std::fs::read_to_string(folder.path().join("attempt.ron")).unwrap();
    assert!(saved_attempt.contains("right:"), "a save stays whole");

    let work = "crash 2\ncrash 3\nanswer 1 secret\nscript ada.ron\n";
    let ran = piped(&folder, &["--share", &code, "--student", "ada", "--repl"], work);
    assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);
    let grade = run(&folder, "grade exam.ron ada.ron --student ada");
    assert!(
        grade.out.contains("points: 2 of 2"),
        "{}{}",
        grade.out,
        grade.error
    );
}

#[test]
fn handout_leaves_out_the_task_and_the_commands_in_a_saved_start() {
    let second_task = r#"(title: "Second", start: "first.ron", goals: ["S3 is down"])"#;
    let folder = folder_with(&[
        (
            "exam.ron",
            &*TASK
                .replace("{n}", "2")
                .replace("{word}", "secret")
                .replace("variants:", "//"),
        ),
        ("second.ron", second_task),
    ]);
    piped(
        &folder,
        &["--task", "exam.ron", "--repl"],
        "crash 2\nbookmark secret\nsave first\n",
    );

    let handout = run(&folder, "grade second.ron --handout");
    assert!(
        handout.code == 0 && !handout.out.contains("secret"),
        "{}{}",
        handout.out,
        handout.error
    );

    let code = share(folder.path(), &["--task", "second.ron"], "");
    piped(
        &folder,
        &["--share", &code, "--repl"],
        "crash 3\nscript ada.ron\n",
    );
    assert_eq!(run(&folder, "grade second.ron ada.ron").code, 0);
}

#[test]
fn work_on_a_task_without_answers_is_shared() {
    let folder = folder_with(&[("exam.ron", TASK)]);
    let handout = run(&folder, "grade exam.ron --handout").out;
    std::fs::write(folder.path().join("handout.ron"), format!("// secret\n{handout}")).unwrap();

    for task in ["handout.ron", "two-down"] {
        let code = share(folder.path(), &["--task", task], "crash 2\nanswer 1 4711");
        assert!(decode(&code).contains("4711"));

        let status = piped(&folder, &["--share", &code, "--repl"], "status json\n").status();
        assert_eq!(status["nodes"][1]["up"], false, "{task}");
    }
}

#[test]
fn code_of_a_scene_has_no_speaker_notes() {
    let folder = folder_with(&[("scene.ron", SCENE)]);
    for arguments in [&["scene.ron"][..], &["--lecture", "scene.ron"]] {
        for lines in ["", "notes on\nwrite x=1"] {
            assert!(decode(&share(folder.path(), arguments, lines)).contains("Who leads?"));
        }
    }
}

#[test]
fn code_of_a_lecture_has_only_its_slides() {
    let folder = folder_with(&[("week.qmd", LECTURE)]);
    share(folder.path(), &["week.qmd"], "");
    share(folder.path(), &["--lecture", "week.qmd"], "write x=1");
    let code = share(folder.path(), &["--lecture", "week.qmd"], "");

    let ran = piped(
        &folder,
        &["--share", &code, "--from", "3.1", "--repl"],
        "status json\n",
    );
    assert!(ran.out.contains("S2 leads."), "{}{}", ran.out, ran.error);
    assert_eq!(ran.status()["leader"], 2);
}

#[test]
fn file_with_the_code_of_a_lecture_opens_the_shared_slide() {
    let folder = folder_with(&[("week.md", LECTURE)]);
    piped(
        &folder,
        &["--lecture", "week.md", "--from", "3.1", "--repl"],
        "share code.txt\n",
    );

    let ran = piped(&folder, &["code.txt", "--repl"], "");
    assert!(ran.out.contains("S2 leads."), "{}{}", ran.out, ran.error);
    assert_eq!(run(&folder, "run code.txt").code, 0);
}

#[test]
fn teacher_presents_her_file_with_its_notes() {
    let folder = folder_with(&[("week.md", LECTURE)]);
    let listing = run(&folder, "check week.md").out;
    assert_eq!(listing.matches("notes: secret").count(), 3, "{listing}");
}

#[test]
fn exported_slides_and_their_links_have_no_speaker_notes() {
    for (name, input) in [("week.md", ""), ("scene.ron", ""), ("-", LECTURE)] {
        let folder = folder_with(&[("week.md", LECTURE), ("scene.ron", SCENE)]);
        let ran = piped(&folder, &["check", name, "--slides", "out"], input);
        assert_eq!(ran.code, 0, "{}{}", ran.out, ran.error);

        let mut exported_text = String::new();
        for entry in std::fs::read_dir(folder.path().join("out")).unwrap() {
            exported_text += &std::fs::read_to_string(entry.unwrap().path()).unwrap();
        }
        let links: String = find_codes(&exported_text).into_iter().map(decode).collect();
        assert_eq!(links.contains("Who leads?"), name != "scene.ron");
        assert!(exported_text.contains("Who leads?"));
        assert!(
            !exported_text.contains("secret") && !links.contains("secret"),
            "{name}: {links}"
        );
    }
}
