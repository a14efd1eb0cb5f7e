//! Labels: proposed texts such as `hello`, which only mark their entry in the logs.
//!
//! The key-value store answers a label with an error. Users propose labels on purpose, so texts for
//! them say what the label does instead. Traces and histories keep the store's answer.

use raft_server::machine::{KeyValue, StateMachine};

/// The first words of the store's commands.
const STORE_VERBS: [&str; 5] = ["set", "get", "delete", "cas", "append"];

/// Returns the text to show in place of `answer`, if that is the key-value store's answer to a label.
pub(crate) fn describe_answer_to_label(command: &[u8], answer: &[u8]) -> Option<String> {
    let text = str::from_utf8(command).ok()?;

    // `x == 1` and `set x` were meant as commands, so their author needs the error.
    if text.trim().is_empty() || begins_with_store_verb(text) || text.contains('=') {
        return None;
    }

    // A user's state machine can have such a command.
    let is_answer_of_store = KeyValue::default().apply(command) == answer;
    is_answer_of_store.then(|| "this text sets no key".to_owned())
}

/// True if the first word of `text` is a verb of the key-value store, in any letter case.
pub fn begins_with_store_verb(text: &str) -> bool {
    let first_word = text.split_whitespace().next().unwrap_or_default();
    STORE_VERBS
        .iter()
        .any(|verb| verb.eq_ignore_ascii_case(first_word))
}
