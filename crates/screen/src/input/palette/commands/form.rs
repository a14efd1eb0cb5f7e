//! Parsers for common kinds of arguments.

use crate::state::action::Action;

pub(super) fn one_of(text: &str, choices: &[(&str, Action)]) -> Result<Action, String> {
    let found = choices.iter().find(|(name, _)| *name == text);
    found.map(|(_, action)| action.clone()).ok_or_else(|| {
        let names: Vec<_> = choices.iter().map(|(name, _)| *name).collect();
        format!("`{text}` is not one of {}", names.join(", "))
    })
}
