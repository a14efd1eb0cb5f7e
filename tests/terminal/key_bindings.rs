//! The keys of a user's configuration.

use super::person::Person;
use crate::common::program::folder_with;

#[test]
fn a_key_keeps_the_meaning_of_an_ambiguous_line() {
    let config = r#"(keys: {"move 3": ["z"], "join 2": ["Z"], "loss 0.1": ["Y"], "write a=1;": ["X"], "stop": ["K"]})"#;
    let folder = folder_with(&[("my.ron", config)]);
    let path = folder.path().join("my.ron");

    for (key, effect) in [
        ("z", "You give S3"),
        ("Z", "addition of a server"),
        ("Y", "0.1 %"),
        ("X", "You write a=1;"),
        ("K", "You crash S1"),
    ] {
        let mut person = Person::starts(&["--config", path.to_str().unwrap(), "--logs", "1 leader / 1 / 1"]);
        person.sees("S3").sees_not(effect).types(key).sees(effect);
    }
}
