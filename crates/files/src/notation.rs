//! The notation that all files and typed commands share: times, users' texts, and our dialect of RON.

pub mod scalar;
pub mod seconds;
pub mod typed_time;

use std::ops::Range;

use ron::Options;
use ron::extensions::Extensions;

/// Returns RON options that make files easier to write by hand.
pub fn ron_options() -> Options {
    let extensions =
        Extensions::IMPLICIT_SOME | Extensions::UNWRAP_NEWTYPES | Extensions::UNWRAP_VARIANT_NEWTYPES;
    Options::default().with_default_extension(extensions)
}

/// Returns the byte range of `slice` in `text`, or `None` if it was not borrowed from `text`.
///
/// This compares addresses instead of searching, so it is exact even if the content occurs twice.
pub(crate) fn find_subslice_range(text: &str, slice: &str) -> Option<Range<usize>> {
    let start = slice.as_ptr().addr().checked_sub(text.as_ptr().addr())?;
    let end = start.checked_add(slice.len())?;

    let is_inside_text = text.get(start..end) == Some(slice);
    is_inside_text.then_some(start..end)
}

/// Returns `text[range]`, preceded by whitespace that keeps it at its original line and column.
/// Errors from parsing the result then have the right positions in `text`.
///
/// Returns all of `text` if the range is invalid.
pub(crate) fn extract_with_position_padding(text: &str, range: Range<usize>) -> String {
    let Some(slice) = text.get(range.clone()) else {
        return text.to_owned();
    };

    let blank_out = |character| if character == '\n' { '\n' } else { ' ' };
    let padding = text[..range.start].chars().map(blank_out);
    padding.chain(slice.chars()).collect()
}
