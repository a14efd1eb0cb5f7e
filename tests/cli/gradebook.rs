//! Final grades for the right student: `grade` with `--gradebook`, `--answers` and `--check`.

use std::fs;

use raft_play::types::VirtualTime;
use raft_play_files::save::script::Script;
use raft_play_files::teaching::homework::{Task, TaskText};

use crate::common::program::{Ran, folder_with, run, utf16};

const TASK: &str = r#"(title: "T", start: (nodes: 3), goals: [(reach: "a leader", points: 0.5)],
    questions: [(text: "How many?", right: "2", points: 1.5), (text: "Why?", points: 3)])"#;
const GRADE: &str = "grade t.ron class --gradebook book.csv";

fn solution(student: &str, answers: [&str; 2]) -> String {
    let task = TaskText::of(TASK.to_owned(), "t.ron")
        .task(Some(student))
        .unwrap();
    let script = Script {
        student: Some(student.to_owned()),
        start: Some(task.start_hash()),
        answers: answers.map(str::to_owned).to_vec(),
        until: Some(VirtualTime::from_nanos(1_000_000_000)),
        ..Script::default()
    };
    script.text("")
}

/// Returns a folder with a gradebook and solutions. `@` in a path stands for the middle of Moodle's names.
fn class(book: &str, solutions: &[(&str, &str, [&str; 2])]) -> tempfile::TempDir {
    let mut files = vec![
        ("t.ron".to_owned(), TASK.to_owned()),
        ("book.csv".to_owned(), book.to_owned()),
    ];
    for (path, student, answers) in solutions {
        let path = path.replace('@', "_assignsubmission_file/");
        files.push((format!("class/{path}{student}.ron"), solution(student, *answers)));
    }
    folder_with(&files)
}

fn column(table: &str, place: usize) -> Vec<&str> {
    table
        .lines()
        .skip(1)
        .map(|row| row.split(',').nth(place).unwrap())
        .collect()
}

const RIGHT: [&str; 2] = ["2", ""];
const WRONG: [&str; 2] = ["3", ""];

#[test]
fn each_member_gets_the_grade_of_their_group() {
    let book = "\u{feff}Identifier,Full name,Group,Grade,Maximum grade\n\
        Participant 1,Al Ames,B_1,,5\nParticipant 2,Bo Berg,A/1,,5\nParticipant 3,Cy Cole,A/1,,5\nParticipant 4,Di Dunn,C,,5\n";
    let moodle_4 = [
        ("A1_1@", "Cy", RIGHT),
        ("B 1_2@", "Al", WRONG),
        ("Gone_4@", "x", RIGHT),
    ];
    let moodle_3 = [
        ("A1-Bo Berg_2@", "Cy", RIGHT),
        ("A1-Cy Cole_3@", "Cy", RIGHT),
        ("B 1-Al Ames_1@", "Al", WRONG),
    ];
    for solutions in [moodle_4, moodle_3] {
        let ran = run(class(book, &solutions), GRADE);
        assert_eq!(column(&ran.out, 3), ["0.50", "2.00", "2.00", ""], "{}", ran.error);
        assert!(ran.out.starts_with('\u{feff}'));
    }

    // A file under one member's name is no work of the group.
    let alone = [("Bo Berg_2@", "Cy", RIGHT), ("Cy Cole_3@", "Cy", RIGHT)];
    assert_eq!(
        column(&run(class(book, &alone), GRADE).out, 3),
        ["", "", "2.00", ""]
    );
}

#[test]
fn grade_requires_matching_id_file_name_and_student_name() {
    let book = "Student,ID,SIS Login ID,Section,Raft (8)\nPoints Possible,,,,5\n\
        Gus Lee 3rd,1,gl7@example.org,A,\nÄnne Lee,2,al1,A,\n";
    for (path, student, grade) in [
        ("lee3rdgus_1_9_", "Gus Lee", "2.00"),
        ("lee3rdgus_LATE_1_9_", "gl7", "2.00"),
        ("lee3rdgus_1_9_", "Gus Łee", "2.00"),
        ("lee3rdgus_1_9_", "Aenne Lee", ""),
        ("lee3rdgus_1_9_", "Anne Lee", ""),
        ("lee3rdgus_1_9_", "änne", ""),
        ("lee3rdgus_1_9_", "al1", ""),
        ("lee3rdgus_1_9_", "Kim Lee", ""),
        ("teamb_1_9_", "Gus Lee", ""),
        ("Gus Lee 3rd_1@", "Gus Lee", ""),
    ] {
        let ran = run(class(book, &[(path, student, RIGHT)]), GRADE);
        assert_eq!(
            column(&ran.out, 4),
            ["5", grade, ""],
            "{path}{student}: {}",
            ran.error
        );
    }
}

#[test]
fn anonymous_marking_prints_no_name() {
    let book = "Identifier,Grade,Maximum grade\nParticipant 1,,5\nParticipant 2,,5\nParticipant 3,,5\n";
    let solutions = [
        ("Participant_1@", "Zora A", RIGHT),
        ("Participant_2@", "Zora B", RIGHT),
        ("Participant_3@", "Zora B", RIGHT),
    ];
    let folder = class(book, &solutions);
    assert_eq!(column(&run(&folder, GRADE).out, 1), ["2.00", "", ""]);
    for options in [
        "--gradebook book.csv",
        "--format text",
        "--format csv",
        "--format json",
        "--format junit",
    ] {
        let ran = run(&folder, &format!("grade t.ron class {options}"));
        let all = ran.out + &ran.error;
        assert!(all.contains("Participant") && !all.contains("Zora"), "{all}");
    }
}

#[test]
fn unmarked_answer_gives_no_grade_yet() {
    let book =
        "Identifier,Full name,Grade,Maximum grade,Feedback comments\nP 1,Al,,5,\nP 2,Bo,,5,\nP 3,Cy,,5,\n";
    let solutions = [
        ("Al_1@", "Al", ["2", "Quorum"]),
        ("Bo_2@", "Bo", RIGHT),
        ("Cy_3@", "Cy", ["3 servers need 2", ""]),
    ];
    let ran = run(class(book, &solutions), GRADE);
    assert_eq!(
        (ran.code, column(&ran.out, 2)),
        (3, vec!["", "2.00", ""]),
        "{}",
        ran.error
    );
    assert!(
        ran.error.contains("2 of the rows get no grade") && ran.error.contains("--answers"),
        "{}",
        ran.error
    );
}

#[test]
fn marks_survive_a_spreadsheet_and_late_submissions() {
    let book =
        "Identifier,Full name,Grade,Maximum grade,Feedback comments\nP 1,Al,,5,\nP 2,Bo,,5,\nP 3,Cy,,5,\n";
    let folder = class(
        book,
        &[
            ("Al_1@", "Al", ["2", "=Quorum"]),
            ("Bo_2@", "Bo", ["3", "=quorum."]),
        ],
    );
    let path = |name: &str| folder.path().join(name);
    let marking = || run(&folder, &format!("{GRADE} --answers a.csv"));
    assert_eq!(column(&marking().out, 2), ["", "", ""]);
    let table = fs::read_to_string(path("a.csv")).unwrap();
    assert_eq!(column(&table, 1), ["'=Quorum"]);

    // The teacher has imported grades that were not final, as releases up to 0.2.0 wrote them.
    let early = book.replace(
        "Al,,5,",
        "Al,2.00,5,[2 of 5 points. Your teacher decides about 3 more.]",
    );
    fs::write(path("book.csv"), early).unwrap();

    let key = column(&table, 5)[0];
    let saved = |points| {
        utf16(&format!(
            "key;points;comment;mine;answer\r\n{key};{points};a<b;grün;#NAME?\r\n"
        ))
    };
    for points in ["3,5", "01. Mai"] {
        fs::write(path("a.csv"), saved(points)).unwrap();
        let ran = marking();
        assert!(ran.code == 2 && ran.error.contains("row 2 has"), "{}", ran.error);
    }

    fs::write(path("a.csv"), saved("2,5")).unwrap();
    fs::write(
        path("class/Cy_3_assignsubmission_file_s.ron"),
        solution("Cy", ["3 servers need 2", "=quorum"]),
    )
    .unwrap();
    let ran = marking();
    assert_eq!(column(&ran.out, 2), ["4.50", "3.00", ""], "{}", ran.error);
    assert_eq!(
        column(&ran.out, 4)[0],
        "[4.5 of 5 points. Question 2: 2.5 of 3. a&lt;b]"
    );

    let table = fs::read_to_string(path("a.csv")).unwrap();
    assert!(table.contains(";2,5;a<b;grün;"), "{table}");
    fs::write(path("a.csv"), table.replace(";;;;3 servers", ";1,5;;;3 servers")).unwrap();
    assert_eq!(column(&marking().out, 2), ["4.50", "3.00", "4.50"]);

    fs::write(path("a.csv"), table.replace("#NAME?", "3 servers need 2")).unwrap();
    assert!(marking().error.contains("the key of another answer"));
}

#[test]
fn a_handout_contains_the_scene_that_the_task_names() {
    let task = TASK.replace("(nodes: 3)", "\"scene.ron\"");
    let folder = folder_with(&[
        ("w/t.ron", &*task),
        ("w/scene.ron", "// Mine\n(\n nodes: 4, // four\n)"),
    ]);
    let handout = run(&folder, "grade w/t.ron --handout").out;
    assert_eq!(
        TaskText::of(handout, "t")
            .task(None)
            .unwrap()
            .start
            .image
            .nodes
            .len(),
        4
    );

    fs::write(folder.path().join("w/scene.ron"), "(\nnodse: 4)").unwrap();
    let error = run(&folder, "grade w/t.ron --handout").error;
    assert!(error.contains("scene.ron") && error.contains("line 2"), "{error}");
}

#[test]
#[ignore = "slow; ./check runs it"]
fn check_reports_goals_met_by_waiting_or_random_commands() {
    for (goal, code, told) in [
        ("a leader", 1, "earns 1 of"),
        ("S2 is down", 0, "CutPower(2)"),
        ("term 99", 0, "No random"),
    ] {
        let task =
            format!(r#"(title: "T", start: (nodes: 2), time: 1, permit: ["crash"], goals: ["{goal}"])"#);
        let ran = run(folder_with(&[("t.ron", task)]), "grade --check t.ron");
        assert!(
            ran.code == code && ran.out.contains(told),
            "{}{}",
            ran.out,
            ran.error
        );
    }
}

const MOODLE: &str = "Identifier,Full name,Grade,Maximum grade,Feedback comments\nP 1,Al,,5,Hello.\n";

/// Returns a class of one student, and a function that marks his open answer and grades again.
fn appeal(book: &str) -> (tempfile::TempDir, impl Fn(&tempfile::TempDir, &[u8], &str) -> Ran) {
    let folder = class(book, &[("Al_1@", "Al", ["2", "Quorum"])]);
    run(&folder, &format!("{GRADE} --answers a.csv"));
    let key = column(&fs::read_to_string(folder.path().join("a.csv")).unwrap(), 5)[0].to_owned();

    let mark = move |folder: &tempfile::TempDir, mark: &[u8], options: &str| {
        let table = [format!("key;points;comment\r\n{key};").as_bytes(), mark].concat();
        fs::write(folder.path().join("a.csv"), table).unwrap();
        run(folder, &format!("{GRADE} --answers a.csv{options}"))
    };
    (folder, mark)
}

#[test]
fn an_appeal_replaces_our_grade_and_comment_but_not_those_of_the_teacher() {
    let (folder, mark) = appeal(MOODLE);
    let export = |text: String| fs::write(folder.path().join("book.csv"), text).unwrap();
    let first = mark(&folder, b"1;See [3].", "").out.replace(".]", ".] Bye.");
    let second = "P 1,Al,5.00,5,Hello. [5 of 5 points. Question 2: 3 of 3. Granted.] Bye.\n";

    for grade in ["3.00", "3", ""] {
        export(first.replace("3.00", grade));
        let ran = mark(&folder, b"3;Granted.", "");
        assert!(ran.out.ends_with(second), "{}{}", ran.out, ran.error);
        assert_eq!(ran.error.contains("changed the grade"), !grade.is_empty());
    }

    export(second.replace(
        "P 1",
        "Identifier,Full name,Grade,Maximum grade,Feedback comments\nP 1",
    ));
    assert!(mark(&folder, b"3;Granted.", "").out.ends_with(second));

    export(first.replace("3.00", "3.50"));
    assert_eq!(
        mark(&folder, b"3;Granted.", "").out,
        first.replace("3.00", "3.50")
    );
    assert!(mark(&folder, b"3;Granted.", " --replace").out.ends_with(second));

    // A comment without brackets has no clear end.
    export(MOODLE.replace("Hello.", "3 of 5 points. Question 2: 1 of 3. No. Bye."));
    let ran = mark(&folder, b"3;Granted.", " --replace");
    assert!(
        ran.code == 3 && !ran.out.contains("5 of 5"),
        "{}{}",
        ran.out,
        ran.error
    );
}

#[test]
fn spreadsheet_in_a_legacy_encoding_is_refused() {
    let (folder, mark) = appeal(MOODLE);
    assert!(mark(&folder, "1;błąd".as_bytes(), "").out.contains("błąd"));

    // Windows-1250.
    let ran = mark(&folder, b"1;b\xb3\xb9d", "");
    assert_eq!(ran.code, 2);
    assert!(
        ran.error.contains("a.csv: line 2 is not text in UTF-8"),
        "{}",
        ran.error
    );

    // Mac Roman.
    let book = b"Identifier,Full name,Grade,Maximum grade\rP 1,Al,,5\rP 2,Sch\x9an,,5\r";
    fs::write(folder.path().join("book.csv"), book).unwrap();
    let ran = run(&folder, GRADE);
    assert_eq!((ran.code, &*ran.out), (2, ""));
    assert!(
        ran.error.contains("book.csv: line 3 is not text in UTF-8"),
        "{}",
        ran.error
    );
}

#[test]
fn rows_above_the_header_of_a_gradebook_are_dropped() {
    let canvas = "Student;ID;Section;Raft (8)\nPoints Possible;;;5\nAl;1;A, B, C, D, E;\n";
    let german = "ID;Vollständiger Name;Bewertung;Bestwertung\nTeilnehmer/in1;Al;;5\n";
    for (book, solution_path, options) in [
        (&*MOODLE.replace(',', ";"), "Al_1@", ""),
        (canvas, "al_1_9_", ""),
        (german, "Al_1@", " --column Bewertung"),
    ] {
        let folder = class(book, &[(solution_path, "Al", RIGHT)]);
        let clean = run(&folder, &format!("{GRADE}{options}"));
        assert!(clean.out.contains(";2.00"), "{}{}", clean.out, clean.error);

        for title in [
            "sep=;\n",
            "Raft, homework 1, Fall, 2027, final, copy\n\n",
            "sep=;\nBewertung;;;\nCourse;Raft;Term;Fall\n;;;\n",
        ] {
            fs::write(folder.path().join("book.csv"), format!("{title}{book}")).unwrap();
            let ran = run(&folder, &format!("{GRADE}{options}"));
            assert_eq!((ran.code, &ran.out), (clean.code, &clean.out), "{}", ran.error);
        }
    }
}

#[test]
fn headers_of_canvas_may_have_spaces_around_them() {
    let book = "Student, ID, Section, Raft (8) \nPoints Possible,,,5\nAl,1,A,\n";
    let ran = run(class(book, &[("al_1_9_", "Al", RIGHT)]), GRADE);
    assert!(ran.out.ends_with("Al,1,A,2.00\n"), "{}{}", ran.out, ran.error);
}

#[test]
fn unusable_gradebook_is_refused_with_its_cause() {
    for (book, cause) in [
        ("Student,ID,Section\nAl,1,A\n", "no column for an assignment"),
        ("PK\x03\x04", "CSV UTF-8"),
    ] {
        let ran = run(class(book, &[("al_1_9_", "Al", RIGHT)]), GRADE);
        assert!(ran.code == 2 && ran.error.contains(cause), "{}", ran.error);
    }
}

#[test]
fn sep_line_can_name_an_unusual_delimiter() {
    let book = format!("sep=|\n{}", MOODLE.replace(',', "|"));
    let ran = run(class(&book, &[("Al_1@", "Al", RIGHT)]), GRADE);
    assert!(ran.out.contains("P 1|Al|2.00|"), "{}{}", ran.out, ran.error);
}

#[test]
fn answer_table_keeps_its_title_and_may_have_empty_lines() {
    let (folder, _) = appeal(MOODLE);
    let path = folder.path().join("a.csv");
    let key = column(&fs::read_to_string(&path).unwrap(), 5)[0].to_owned();
    let late = solution("Bo", ["2", "Majority"]);
    fs::write(folder.path().join("class/Bo_2_assignsubmission_file_s.ron"), late).unwrap();

    for title in ["", "sep=;\nMarked by Kim, Lee, and Jo\n"] {
        let header = format!("{title}key;points;comment;answer\n");
        fs::write(&path, format!("{header}\n\n{key};3;;Quorum\n")).unwrap();
        let ran = run(&folder, &format!("{GRADE} --answers a.csv"));
        assert_eq!(column(&ran.out, 2), ["5.00"], "{}", ran.error);

        let table = fs::read_to_string(&path).unwrap();
        assert!(table.contains(&header) && table.contains("Majority"), "{table}");
    }
}

#[test]
fn marks_above_the_header_of_an_answer_table_are_refused() {
    let (folder, _) = appeal(MOODLE);
    let path = folder.path().join("a.csv");
    let key = column(&fs::read_to_string(&path).unwrap(), 5)[0].to_owned();
    fs::write(&path, format!("{key},3,Good\nkey,points,comment\n")).unwrap();

    let ran = run(&folder, &format!("{GRADE} --answers a.csv"));
    assert!(
        ran.code == 2 && ran.error.contains("header is in row 2"),
        "{}",
        ran.error
    );
}

#[test]
fn an_exact_name_chooses_its_column_in_canvas() {
    let book =
        "Student,ID,Section,Raft 2 (7),Raft (8),Raft: extra (9)\nPoints Possible,,,10,5,20\nAl,1,A,,,\n";
    let folder = class(book, &[("al_1_9_", "Al", RIGHT)]);
    for (name, grade) in [("Raft", "2.00"), ("raft", "2.00"), ("extra", "8.00")] {
        assert_eq!(
            column(&run(&folder, &format!("{GRADE} --column {name}")).out, 3)[1],
            grade
        );
    }
}

#[test]
fn a_broken_solution_gets_a_row_whatever_its_name_and_folder() {
    let good = solution("Al", RIGHT);
    let broken = &good[..good.len() - 9];
    for (others, dee) in [
        (["a.ron", "b.ron"], broken),
        (["a.ron", "b.ron"], "?"),
        (["a/a.ron", "b/b.ron"], broken),
    ] {
        let paths = [others[0], others[1], "late/cy.ron"].map(|path| format!("class/{path}"));
        let mut files: Vec<_> = paths.iter().map(|path| (&**path, &*good)).collect();
        files.extend([("t.ron", TASK), ("class/late/dee.txt", dee)]);

        let ran = run(folder_with(&files), "grade t.ron class --format csv");
        assert_eq!(ran.out.matches("\nclass").count(), 4, "{}{}", ran.out, ran.error);
    }
}

/// Other systems don't allow such names.
#[test]
#[cfg(target_os = "linux")]
fn folders_with_names_in_latin_1_stay_different() {
    use std::os::unix::ffi::OsStrExt as _;

    let good = solution("Al", RIGHT);
    let files = [
        (&b"t.ron"[..], TASK),
        (b"class/Al/a.ron", &good),
        (b"class/M\xfcller/a.ron", &good),
        (b"class/M\xf6ller/essay.txt", "?"),
    ];
    let folder = folder_with(&files.map(|(name, text)| (std::ffi::OsStr::from_bytes(name), text)));

    // Möller has no solution, so the essay must not be skipped as an attachment.
    let ran = run(folder, "grade t.ron class --format csv");
    assert_eq!(
        column(&ran.out, 0),
        [
            "class/Al/a.ron",
            "class/M\u{fffd}F6ller/essay.txt",
            "class/M\u{fffd}FCller/a.ron"
        ]
    );
}

#[test]
#[cfg(unix)]
fn control_characters_in_file_names_never_reach_the_output() {
    let good = solution("Al", RIGHT);
    let folder = folder_with(&[
        ("t.ron", TASK),
        ("class/a\x1b[2J.ron", &good),
        ("class/b\x1b[2J.ron", "("),
    ]);
    for format in ["csv", "excel", "text", "json", "junit", "gradescope"] {
        let ran = run(&folder, &format!("grade t.ron class --format {format}"));
        assert!(!(ran.out + &ran.error).contains('\x1b'), "{format}");
    }
}

#[test]
fn handout_omits_the_answers_of_notes() {
    let notes = r#"variants: {"n": ["2"]}, notes: [
        (text: "Who wins?", answer: "SECRET {n}"),
        (answer: Some(r"SECRET, (sure"), text: "And then?", lecture: (show: "Then?", say: ["SECRET"], then: "SECRET")),
        "Write answer: yes.",
    ], questions: [(text: "How?", right: Some("SECRET")), "#;
    let task = TASK.replace("questions: [", notes);
    let handout = run(folder_with(&[("t.ron", &task)]), "grade t.ron --handout").out;
    assert!(!handout.contains("SECRET"), "{handout}");

    let [original, copy] = [task, handout].map(|text| TaskText::of(text, "t").task(Some("Al")).unwrap());
    let texts = |task: &Task| {
        task.notes
            .iter()
            .map(|note| note.text.clone())
            .collect::<Vec<_>>()
    };
    assert_eq!(
        (texts(&copy), copy.start_hash()),
        (texts(&original), original.start_hash())
    );
}

#[test]
fn column_hw1_does_not_match_hw10() {
    let book = "Student,ID,Section,Homework1 (11),HW10 (12)\nPoints Possible,,,10,20\n\"Li, Anna\",7,A,,\n";
    let folder = class(book, &[("lianna_7_1_", "Anna", ["2", ""])]);

    let refused = run(&folder, &format!("{GRADE} --column HW1"));
    assert_eq!((refused.code, &*refused.out), (2, ""));
    assert!(refused.error.contains("Homework1"), "{}", refused.error);
}

#[test]
fn ragged_row_has_the_number_that_the_teacher_sees() {
    let header = "Identifier,Full name,Grade,Maximum grade,Feedback comments\n";
    for (before, between, position) in [
        ("", "Participant 1,Al Ames,,5,\n", "row 3 has"),
        ("\n,,,,\n", "\n,,,,\n\n", "row 7 has"),
        (
            "",
            "Participant 1,Al Ames,,5,\"two\nlines\"\n\n",
            "row 4 (line 5) has",
        ),
    ] {
        for line_end in ["\n", "\r\n"] {
            let book = format!("{before}{header}{between}Participant 2,Bo Berg\n").replace('\n', line_end);
            let error = run(class(&book, &[("Al Ames_1@", "Al", RIGHT)]), GRADE).error;
            assert!(error.contains(position), "{book}{error}");
        }
    }
}
