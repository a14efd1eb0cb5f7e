//! Suggestions for mistyped names: "Did you mean …?"

use strsim::osa_distance;

/// Returns the known name that is closest to `typed`, or `None` if none is close.
pub fn nearest<'a>(typed: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let (distance, name) = known
        .into_iter()
        .map(|name| (osa_distance(typed, name), name))
        .min()?;
    let is_close = distance * 3 <= name.len().max(3) && distance < typed.chars().count();
    is_close.then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_names_are_suggested() {
        let known = ["crash", "partition", "heal"];
        assert_eq!(nearest("crsh", known), Some("crash"));
        assert_eq!(nearest("parittion", known), Some("partition"));
        assert_eq!(nearest("term", known), None);
        assert_eq!(nearest("x", []), None);
        assert_eq!(nearest("x", ["q"]), None, "nothing in common");
    }
}
