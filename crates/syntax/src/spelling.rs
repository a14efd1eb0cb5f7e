//! Compares the names of commands, rules and guarantees. Case, hyphens and underscores do not matter.

/// Normalizes a name: lower case, without hyphens. So `CutPower` is `cut-power`.
pub fn plain(name: &str) -> String {
    letters(name).collect()
}

/// True if two names differ only in case, hyphens and underscores.
///
/// It does not allocate, because each key in the palette compares a word with about a thousand names.
pub fn is_same_name(name: &str, other: &str) -> bool {
    letters(name).eq(letters(other))
}

/// True if a name begins with a prefix, apart from case, hyphens and underscores.
pub fn name_begins_with(name: &str, prefix: &str) -> bool {
    let mut own = letters(name);
    letters(prefix).all(|letter| own.next() == Some(letter))
}

fn letters(name: &str) -> impl Iterator<Item = char> {
    let kept = name.chars().filter(|letter| !matches!(letter, '-' | '_'));
    kept.flat_map(char::to_lowercase)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_letters_and_digits_tell_names_apart() {
        for spelling in ["cut-power", "CutPower", "CUT_POWER", "-cutpower-"] {
            assert_eq!(plain(spelling), "cutpower");
            assert!(is_same_name(spelling, "cut-power"));
            assert!(name_begins_with(spelling, "Cut-P"));
        }

        for other in ["cut", "cut-powers", "cut power", ""] {
            assert!(!is_same_name("cut-power", other));
        }
        assert!(!name_begins_with("cut", "cut-power"));
        assert!(!name_begins_with("cut-power", "power"));
    }
}
