//! Suggestions for mistyped names: "Did you mean …?"

use strsim::osa_distance;

/// Returns the candidate with the smallest edit distance to `typed_name`, e.g. `crash` for `crsh`.
/// Returns `None` if even that one is too different.
pub fn nearest<'a>(typed_name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    find_nearest(typed_name, candidates, 3)
}

/// Like [`nearest`], for a guess that the user may run. The name must be closer, and begin with the
/// same letter, because a real word such as `cause` is rarely a typo for `pause`.
pub fn find_misspelled_name<'a>(
    typed_name: &str,
    candidates: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let first_letter = typed_name.chars().next()?;
    let candidates = candidates
        .into_iter()
        .filter(|name| name.starts_with(first_letter));
    find_nearest(typed_name, candidates, 4)
}

fn find_nearest<'a>(
    typed_name: &str,
    candidates: impl IntoIterator<Item = &'a str>,
    chars_per_typo: usize,
) -> Option<&'a str> {
    let (edit_distance, closest_name) = candidates
        .into_iter()
        .map(|name| (osa_distance(typed_name, name), name))
        .min()?;

    // Longer names may have more typos, and every name may have one.
    let allowed_typos = (closest_name.len() / chars_per_typo).max(1);
    // With as many edits as typed characters, the names may have nothing in common.
    let replaces_everything = edit_distance >= typed_name.chars().count();
    if edit_distance > allowed_typos || replaces_everything {
        return None;
    }
    Some(closest_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_close_names_are_suggested() {
        let names = ["crash", "partition", "heal"];
        assert_eq!(nearest("crsh", names), Some("crash"));
        assert_eq!(nearest("parittion", names), Some("partition"));
        assert_eq!(nearest("term", names), None);
        assert_eq!(nearest("x", []), None);
        assert_eq!(nearest("x", ["q"]), None, "nothing in common");
    }
}
