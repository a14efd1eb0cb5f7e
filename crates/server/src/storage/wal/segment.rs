//! Numbers and file names of segments.

use std::fmt;

/// Position of a segment in the log, from 1. A node never uses a number twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "simulation", derive(serde::Serialize, serde::Deserialize))]
pub struct SegmentNumber(u64);

impl SegmentNumber {
    pub(super) const FIRST: Self = Self(1);

    /// Creates a segment number.
    pub const fn new(number: u64) -> Self {
        Self(number)
    }

    /// Returns the number as an integer.
    pub const fn number(self) -> u64 {
        self.0
    }

    /// Returns the next number. Saturates at the largest number.
    pub(super) fn next(self) -> Self {
        Self(self.0.saturating_add(1))
    }

    /// Returns the previous number. Saturates at the first number.
    pub(super) fn previous(self) -> Self {
        Self(self.0.saturating_sub(1).max(1))
    }

    /// Returns the file name of the segment.
    pub fn file_name(self) -> String {
        format!("wal-{:010}.log", self.0)
    }

    /// Parses a file name. Returns `None` if it is not the name of a segment.
    #[doc(hidden)]
    pub fn from_file_name(name: &str) -> Option<Self> {
        let digits = name.strip_prefix("wal-")?.strip_suffix(".log")?;
        let number = Self(digits.parse().ok()?);
        (number.0 > 0 && number.file_name() == name).then_some(number)
    }
}

impl fmt::Display for SegmentNumber {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_exact_names_are_segments() {
        assert_eq!(
            SegmentNumber::from_file_name("wal-0000000012.log"),
            Some(SegmentNumber(12))
        );
        assert_eq!(
            SegmentNumber::from_file_name(&SegmentNumber(u64::MAX).file_name()),
            Some(SegmentNumber(u64::MAX))
        );
        for name in [
            "wal-12.log",
            "wal-0000000000.log",
            "wal-+000000012.log",
            "wal-0000000012.tmp",
            "snapshot",
        ] {
            assert_eq!(SegmentNumber::from_file_name(name), None, "{name}");
        }
    }
}
