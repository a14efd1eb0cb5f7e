//! Suggestions for mistyped names: "Did you mean …?"

use strsim::osa_distance;

/// Returns the candidate with the smallest edit distance to `typed_name`, e.g. `crash` for `crsh`.
/// Returns `None` if even that one is too different.
pub fn nearest<'a>(typed_name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    find_nearest(typed_name, candidates, 3)
}

/// Like [`nearest`], for a guess that the user may run. The name must be closer, and begin with the
/// same letter, because a real word such as `cause` is rarely a typo for `pause`. For the same
/// reason, a single wrong letter must be next to the right one on the keyboard: `print` isn't `point`.
pub fn find_misspelled_name<'a>(
    typed_name: &str,
    candidates: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let first_letter = typed_name.chars().next()?;
    let candidates = candidates
        .into_iter()
        .filter(|name| name.starts_with(first_letter) && !differs_in_one_distant_key(typed_name, name));
    find_nearest(typed_name, candidates, 4)
}

/// True if two words differ only in one letter, and the two keys are no neighbours.
fn differs_in_one_distant_key(word: &str, other: &str) -> bool {
    let pairs = word.chars().zip(other.chars());
    let differences: Vec<(char, char)> = pairs.filter(|(left, right)| left != right).collect();
    let (true, &[(left, right)]) = (word.len() == other.len(), &differences[..]) else {
        return false;
    };

    match (locate_key(left), locate_key(right)) {
        (Some((row, column)), Some((other_row, other_column))) => {
            row.abs_diff(other_row) > 1 || column.abs_diff(other_column) > 1
        }
        _ => true,
    }
}

/// Returns the row and the column of a letter on a QWERTY keyboard.
fn locate_key(letter: char) -> Option<(usize, usize)> {
    let mut rows = ["qwertyuiop", "asdfghjkl", "zxcvbnm"].into_iter().enumerate();
    rows.find_map(|(row, keys)| Some((row, keys.find(letter)?)))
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

    #[test]
    fn another_word_is_no_misspelling() {
        let names = ["crash", "point", "seed", "in"];
        for typo in ["crasg", "crsh", "crahs", "crassh"] {
            assert_eq!(find_misspelled_name(typo, names), Some("crash"), "{typo}");
        }
        for word in ["print", "send", "if", "trash"] {
            assert_eq!(find_misspelled_name(word, names), None, "{word}");
        }
    }
}
