//! Typed logs read `1:x = 3` as `1:x=3`.

use serde_json::Value;
use tempfile::tempdir;

use crate::common::program::piped;

fn open_logs(logs: &str) -> Value {
    let ran = piped(tempdir().unwrap(), &["--repl", "--logs", logs], "status json");
    ran.status()["nodes"].clone()
}

#[test]
fn spaces_around_the_equals_sign_do_not_change_typed_logs() {
    let expected = open_logs("1:x=3 2:y=1 t4 / 1:x=3");
    for logs in [
        "1:x = 3 2:y = 1 term = 4 / 1:x = 3",
        "S1 = 1:x =3 2:y= 1 t4\nS2 = 1:x\u{a0}= 3",
        "(1, x = 3) (2, y = 1) t4 / [1 x = 3]",
        "1(x = 3) 2(y = 1) t4 / 1",
    ] {
        assert_eq!(open_logs(logs), expected, "{logs}");
    }

    let ask = |logs| piped(tempdir().unwrap(), &["possible", "--logs", logs], "").out;
    assert_eq!(
        ask("1:x = 3 2:y = 1 / 1:x = 3 / 1:x = 3"),
        ask("1:x=3 2:y=1 / 1:x=3 / 1:x=3")
    );
}
