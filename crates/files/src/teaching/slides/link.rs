//! Share codes of lectures, and links to slides. A share code contains Markdown, so the
//! recipient's program rehearses it again.

use std::fmt;

use crate::language::LineReading;
use crate::save::share::{SHARE_PREFIX, ShareError, decode_share_code, encode_share_code};

/// Follows a code that only carries the user's own file within this program. It is never stored.
const OWN_LECTURE_PARAMETER: &str = "&own";

/// Returns the prefix of a lecture's share code, which says how its lines are read. A release that
/// doesn't know a prefix asks for an upgrade.
const fn select_prefix(reading: LineReading) -> &'static str {
    match reading {
        LineReading::Current => "rp3.",
        LineReading::Former => "rp2.",
    }
}

/// Encodes a whole Markdown lecture, with its speaker notes. For a code that others get, use
/// `encode_for_students`.
pub fn pack_lecture(text: &str, reading: LineReading) -> Result<String, ShareError> {
    encode_share_code(select_prefix(reading), text)
}

/// Encodes the user's own lecture, if it has no file to open it from. Unlike a code from someone else,
/// it must never be shared as it is.
pub fn pack_own_lecture(text: &str) -> Result<String, ShareError> {
    Ok(pack_lecture(text, LineReading::Current)? + OWN_LECTURE_PARAMETER)
}

/// True for a code from [`pack_own_lecture`].
pub fn is_own_lecture_code(code: &str) -> bool {
    code.ends_with(OWN_LECTURE_PARAMETER)
}

/// Decodes a Markdown lecture and its reading from a share code. Returns `None` for other kinds of
/// code.
pub fn unpack_lecture(code: &str) -> Option<Result<(String, LineReading), ShareError>> {
    let reading = [LineReading::Current, LineReading::Former]
        .into_iter()
        .find(|reading| code.contains(select_prefix(*reading)) && !code.contains(SHARE_PREFIX))?;
    Some(decode_share_code(select_prefix(reading), code).map(|text| (text, reading)))
}

/// A position in a lecture, as a link names it: `3.2`, or `3.2a` after that slide has played.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlideAddress {
    /// The numbers of the part and of its slide, from 1.
    pub numbers: (usize, usize),
    /// True if the slide shows its answer, or the result of its block.
    pub is_played: bool,
}

impl SlideAddress {
    /// The first slide.
    pub const FIRST: Self = Self::unplayed((1, 1));

    /// Returns the address of a slide before it has played. `numbers` are its part and its slide.
    pub const fn unplayed(numbers: (usize, usize)) -> Self {
        Self {
            numbers,
            is_played: false,
        }
    }

    /// Parses the address in a link such as `…&from=3.2a`. Returns `None` if it is missing or invalid.
    pub fn in_link(link: &str) -> Option<Self> {
        let (_, after_key) = link.split_once("&from=")?;
        let value = after_key.split('&').next()?;
        Self::parse(value.trim())
    }

    /// Parses `3.2` or `3.2a`. A single number, such as `3`, means the first slide of that part.
    pub fn parse(text: &str) -> Option<Self> {
        let is_played = text.ends_with('a');
        let numbers = text.strip_suffix('a').unwrap_or(text);
        let (part, slide) = numbers.split_once('.').unwrap_or((numbers, "1"));
        Some(Self {
            numbers: (part.parse().ok()?, slide.parse().ok()?),
            is_played,
        })
    }
}

impl fmt::Display for SlideAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (part, slide) = self.numbers;
        let suffix = if self.is_played { "a" } else { "" };
        write!(formatter, "{part}.{slide}{suffix}")
    }
}
