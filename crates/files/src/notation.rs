//! The notation that all files and typed commands share: times, users' texts, and our dialect of RON.

pub mod scalar;
pub mod seconds;

use std::ops::Range;

use ron::Options;
use ron::extensions::Extensions;

/// Returns RON options that make files easier to write by hand.
pub fn ron_options() -> Options {
    let extensions =
        Extensions::IMPLICIT_SOME | Extensions::UNWRAP_NEWTYPES | Extensions::UNWRAP_VARIANT_NEWTYPES;
    Options::default().with_default_extension(extensions)
}

/// Returns the range of a part within a text.
pub(crate) fn part_of(text: &str, part: &str) -> Option<Range<usize>> {
    let start = part.as_ptr().addr().checked_sub(text.as_ptr().addr())?;
    let range = start..start.checked_add(part.len())?;
    (text.get(range.clone()) == Some(part)).then_some(range)
}

/// Returns a part of a text. Blanks replace the text before it, so that lines and columns are
/// counted correctly.
pub(crate) fn only_part(whole: &str, part: Range<usize>) -> String {
    let (before, part) = match (whole.get(..part.start), whole.get(part)) {
        (Some(before), Some(part)) => (before, part),
        (Some(_) | None, _) => ("", whole),
    };
    let blank = |letter| if letter == '\n' { letter } else { ' ' };
    before.chars().map(blank).chain(part.chars()).collect()
}
