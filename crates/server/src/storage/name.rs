//! Rules for file names.

use std::io;

/// File that a real disk locks. The name is reserved on all disks.
pub(crate) const LOCK: &str = "lock";

const MAX_LEN: usize = 64;

/// Returns an error if `name` breaks the rules of [the module](super).
pub(super) fn check_file_name(name: &str) -> io::Result<()> {
    if is_valid(name) {
        return Ok(());
    }
    Err(io::Error::new(
        io::ErrorKind::InvalidInput,
        format!(
            "{name:?} is not a valid file name: use up to 64 lower-case letters, digits, '-', '_' and '.'"
        ),
    ))
}

/// True if `name` follows the rules of [the module](super).
pub(super) fn is_valid(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_.".contains(&byte);
    (1..=MAX_LEN).contains(&name.len())
        && !name.starts_with('.')
        && name != LOCK
        && name.bytes().all(is_allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_valid_names_pass() {
        for name in ["wal-0000000001.log", "a", "snapshot_3.tmp"] {
            assert!(check_file_name(name).is_ok(), "{name}");
        }
        let long = "a".repeat(65);
        for name in [
            "", ".", "..", "../a", "a/b", "a\\b", "/a", ".a", "lock", "Lock", "a b", "a\0", "ü", &long,
        ] {
            assert!(check_file_name(name).is_err(), "{name}");
        }
    }
}
