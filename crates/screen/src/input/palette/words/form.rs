//! Parsers for common kinds of arguments.

use crate::state::action::Action;

/// Parses a command without arguments.
pub(super) fn bare(text: &str, action: Action) -> Result<Action, String> {
    if text.is_empty() {
        Ok(action)
    } else {
        Err(format!("This command takes no argument. Delete `{text}`."))
    }
}

pub(super) fn required(text: &str) -> Result<&str, String> {
    if text.is_empty() {
        Err("An argument is missing".to_owned())
    } else {
        Ok(text)
    }
}

pub(super) fn optional(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

pub(super) fn one_of(text: &str, choices: &[(&str, Action)]) -> Result<Action, String> {
    let found = choices.iter().find(|(name, _)| *name == text);
    found.map(|(_, action)| action.clone()).ok_or_else(|| {
        let names: Vec<_> = choices.iter().map(|(name, _)| *name).collect();
        format!("`{text}` is not one of {}", names.join(", "))
    })
}
