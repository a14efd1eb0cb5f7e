//! Parsers for common kinds of arguments.

use crate::state::action::Action;

/// Returns the action of the choice that `text` names, e.g. `dark`. The error lists all choices.
pub(super) fn parse_choice(text: &str, choices: &[(&str, Action)]) -> Result<Action, String> {
    if let Some((_, action)) = choices.iter().find(|(name, _)| *name == text) {
        return Ok(action.clone());
    }

    let names: Vec<_> = choices.iter().map(|(name, _)| *name).collect();
    Err(format!("`{text}` is not one of {}", names.join(", ")))
}
