//! Every command and option that takes a time reads it in the same way.

use tempfile::tempdir;

use super::typed_writes::{assert_same_run, type_lines};
use crate::common::program::{piped, run};

#[test]
fn a_setting_takes_milliseconds_or_a_unit() {
    for command in ["disk", "disk 2", "latency", "heartbeat", "timeout"] {
        let lines = |times: [&str; 3]| times.map(|time| format!("{command} {time}")).join("; ");
        let with_units = lines(["20ms", "1.5s", "30 ms"]);
        let bare = lines(["20", "1500", "30"]);
        assert_same_run(&format!("pause; {with_units}"), &format!("pause; {bare}"));
    }
    assert_same_run("pause; disk 2 500ms..2s", "pause; disk 2 500..2000");
}

#[test]
fn a_moment_or_a_wait_takes_seconds_or_a_unit() {
    for (lines, expected_seconds) in [
        ("until time 1.5s", 1.5),
        ("until time 2", 2.0),
        ("until time 700 ms", 0.7),
        ("wait 2; go 1.5", 1.5),
        ("wait 2; go 20ms", 0.02),
        ("until time 2s; go back 0.5", 1.5),
    ] {
        let status = type_lines(&format!("pause; {lines}; status json")).status();
        assert_eq!(status["time_s"], expected_seconds, "{lines}");
    }
    assert_same_run("until a leader, for 1.5s", "until a leader, for 1500 ms");
    assert!(type_lines("wait 2").out.contains("type wait 2ms"));

    let ran = run(tempdir().unwrap(), "run --for 1.5 --format json");
    assert_eq!(ran.status()["time_s"], 1.5);
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_unit_can_be_spelled_out() {
    for (spelled_out, short) in [
        ("wait 500 milliseconds", "wait 500ms"),
        ("wait 1 Millisecond", "wait 1ms"),
        ("wait for 2 seconds", "wait 2s"),
        ("sleep 700 msecs", "wait 700ms"),
        ("pause for 1second", "wait 1s"),
        ("until time 700 milliseconds", "until time 700ms"),
        (
            "until a leader, for 900 milliseconds",
            "until a leader, for 900ms",
        ),
        ("wait 2; rewind 500 milliseconds", "wait 2; go back 500ms"),
        ("latency 500 microseconds", "latency 0.5"),
        ("latency 1>2 1 minute", "latency 1>2 60s"),
        ("delay 100 milliseconds", "latency 100"),
        ("disk 2 200 to 700 microseconds", "disk 2 0.2..0.7"),
        ("open-session 900 milliseconds", "open-session 900ms"),
    ] {
        assert_same_run(&format!("pause; {spelled_out}"), &format!("pause; {short}"));
    }

    let folder = tempdir().unwrap();
    let ran = run(&folder, "run --for 500milliseconds --format json");
    assert_eq!(ran.status()["time_s"], 0.5);

    let lines = "lamport a.svg 100 to 300 milliseconds\nlamport b.svg 0.1..0.3\n";
    piped(&folder, &["--repl", "--seed", "1"], lines);
    let read = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
    assert_eq!(read("a.svg"), read("b.svg"));
}

#[test]
fn a_stretch_takes_units_and_must_begin_within_the_run() {
    let folder = tempdir().unwrap();
    let read = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
    run(&folder, "run --for 1s --lamport a.svg --stretch 0.1..0.3");
    run(&folder, "run --for 1s --lamport b.svg --stretch 100..300ms");
    assert_eq!(read("a.svg"), read("b.svg"));

    let refusals = [
        run(&folder, "run --for 1s --lamport c.svg --stretch 5..6"),
        run(&folder, "run --for 1s --record c.svg --stretch 5..6"),
        type_lines("lamport c.svg 5000ms..6s"),
    ];
    for ran in refusals {
        assert_eq!(ran.code, 2);
        assert!(ran.error.contains("5.000 s is in the future"), "{}", ran.error);
    }
    assert!(!folder.path().join("c.svg").exists());
}

#[test]
fn percentages_are_shown_as_they_were_typed() {
    let out = type_lines("pause; loss 1>2 2.5%; drift 2 0.5%; links; node 2").out;
    assert!(out.contains("and 2.5 % are lost"), "{out}");
    assert!(out.contains("its clock is 0.5 % fast"), "{out}");
}
