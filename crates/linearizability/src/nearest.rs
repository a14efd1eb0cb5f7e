//! The released form of [`raft_play_syntax::nearest`], see [`syntax`](crate::syntax).

/// Returns the known name that is closest to `typed`, or `None` if none is close.
pub fn nearest<'a>(typed: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    raft_play_syntax::nearest::nearest(typed, known)
}
