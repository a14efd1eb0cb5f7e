//! Compares the names of commands, rules and guarantees. Case, hyphens and underscores do not matter.

/// Lowercases a name and removes hyphens and underscores: `CutPower` and `cut-power` both become
/// `cutpower`.
pub fn normalize_name(name: &str) -> String {
    normalized_chars(name).collect()
}

/// True if two names differ only in case, hyphens and underscores.
///
/// It does not allocate, because the palette compares a word with about a thousand names on each
/// keystroke.
pub fn is_same_name(name: &str, other: &str) -> bool {
    normalized_chars(name).eq(normalized_chars(other))
}

/// True if a name begins with a prefix, apart from case, hyphens and underscores.
pub fn name_begins_with(name: &str, prefix: &str) -> bool {
    let mut name_chars = normalized_chars(name);
    normalized_chars(prefix).all(|prefix_char| name_chars.next() == Some(prefix_char))
}

/// Returns the characters of a name in lower case, without hyphens and underscores.
fn normalized_chars(name: &str) -> impl Iterator<Item = char> {
    name.chars()
        .filter(|character| !matches!(character, '-' | '_'))
        .flat_map(char::to_lowercase)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_comparison_ignores_case_hyphens_and_underscores() {
        for spelling in ["cut-power", "CutPower", "CUT_POWER", "-cutpower-"] {
            assert_eq!(normalize_name(spelling), "cutpower");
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
