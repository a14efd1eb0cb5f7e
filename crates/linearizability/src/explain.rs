//! Describes a violation for people.

use std::fmt::Write as _;

use super::history::{History, Outcome};
use super::judge::Failure;
use super::shrink::Stretch;
use super::words;

/// Maximum number of operations that are listed.
const LISTED_LIMIT: usize = 40;

/// Describes a failure in three lines: the operation that can't be ordered, how many operations fit
/// before it, and the values that the key can have at that point.
pub fn tell(history: &History, failure: &Failure) -> String {
    let key = words::shorten_and_quote_if_needed(&failure.key);
    let placed = failure.order.len();
    let values: Vec<String> = failure
        .values
        .iter()
        .map(|value| words::describe_value(value.as_deref()))
        .collect();
    format!(
        "key {key}: {} can't be placed.\n  {placed} of the {} operations on {key} fit into an order before it, including all \
         that ended earlier.\n  {key} is then {}.\n",
        describe_operation(history, failure.blamed),
        failure.operations,
        values.join(" or ")
    )
}

/// Describes a failure in one line, e.g. `get x -> 1 can't be placed: x is then 2`.
pub fn tell_briefly(history: &History, failure: &Failure) -> String {
    let key = words::shorten_and_quote_if_needed(&failure.key);
    let operation = &history.operations[failure.blamed];
    let (verb, rest) = split_verb(&words::describe_action(&operation.action));
    let values = failure
        .values
        .iter()
        .map(|value| words::describe_value(value.as_deref()));
    let values: Vec<String> = values.collect();
    format!(
        "{verb} {key}{rest}{} can't be placed: {key} is then {}",
        words::describe_outcome(operation),
        values.join(" or ")
    )
}

/// Lists the operations of a stretch: first the longest possible order, then those that don't fit.
pub fn tell_stretch(history: &History, stretch: &Stretch) -> String {
    let order = &stretch.failure.order;
    let mut text = String::new();
    if let Some(begin) = stretch.begin {
        let key = words::shorten_and_quote_if_needed(&stretch.failure.key);
        writeln!(
            text,
            "        what was answered by {begin} is over, and {key} may be anything then"
        )
        .expect("writing to a string can't fail");
    }

    let skipped = order.len().saturating_sub(LISTED_LIMIT);
    if skipped > 0 {
        writeln!(text, "        {skipped} before").expect("writing to a string can't fail");
    }
    for (number, position) in (1..).zip(order).skip(skipped) {
        let loose_note = if stretch.loose.contains(position) {
            "  (may have happened, or not)"
        } else {
            ""
        };
        writeln!(
            text,
            "{number:>6}. {}{loose_note}",
            describe_operation(history, *position)
        )
        .expect("writing to a string can't fail");
    }

    let unplaced = stretch.kept.iter().filter(|position| !order.contains(position));
    for position in unplaced.take(LISTED_LIMIT) {
        let blame_note = if *position == stretch.failure.blamed {
            "  <- can't be placed"
        } else {
            ""
        };
        writeln!(
            text,
            "     ✗  {}{blame_note}",
            describe_operation(history, *position)
        )
        .expect("writing to a string can't fail");
    }

    let unused_loose_count = stretch
        .loose
        .iter()
        .filter(|position| !order.contains(position))
        .count();
    if unused_loose_count > 0 {
        writeln!(
            text,
            "        {unused_loose_count} more may have happened at any time after their calls, or not: that does not help"
        )
        .expect("writing to a string can't fail");
    }
    text
}

/// Returns an operation as text: `client 3: get x -> 5 (20 to 31)`.
fn describe_operation(history: &History, position: usize) -> String {
    let operation = &history.operations[position];
    let until = match operation.outcome {
        Outcome::Answered { at: answered, .. } => format!("to {answered}"),
        Outcome::Unknown => "on".to_owned(),
    };
    let (verb, rest) = split_verb(&words::describe_action(&operation.action));
    format!(
        "client {}: {verb} {}{rest}{} ({} {until})",
        operation.process,
        words::shorten_and_quote_if_needed(&operation.key),
        words::describe_outcome(operation),
        operation.called,
    )
}

/// Splits `set 1` into `set` and ` 1`, so that the caller can put the key between them.
fn split_verb(action: &str) -> (String, String) {
    let (verb, rest) = action.split_once(' ').unwrap_or((action, ""));
    let rest = if rest.is_empty() {
        String::new()
    } else {
        format!(" {rest}")
    };
    (verb.to_owned(), rest)
}
