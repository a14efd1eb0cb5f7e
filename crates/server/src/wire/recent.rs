//! Cache of recent frames, so that equal requests for several followers are encoded once.

use std::collections::VecDeque;

use bytes::Bytes;
use raft_consensus::types::{AppendEntries, Term};

/// Number of cached frames. A leader encodes all pending requests of one follower before those of
/// the next, and usually no more than this many are pending.
const CAPACITY: usize = 16;

/// The latest frames with entries, newest last.
#[derive(Debug, Default)]
pub(super) struct AppendFrameCache {
    frames: VecDeque<CachedAppendFrame>,
}

#[derive(Debug)]
struct CachedAppendFrame {
    term: Term,
    request: AppendEntries,
    frame: Bytes,
}

impl CachedAppendFrame {
    /// True if the frame has this content. Numbers are compared first, because they usually differ.
    /// Comparing shared entries is fast.
    fn matches(&self, term: Term, request: &AppendEntries) -> bool {
        let AppendEntries {
            previous,
            entries,
            commit,
            round,
        } = request;
        let cached = &self.request;
        cached.previous == *previous
            && self.term == term
            && (cached.commit, cached.round) == (*commit, *round)
            && cached.entries.len() == entries.len()
            && cached.entries == *entries
    }
}

impl AppendFrameCache {
    /// Returns the frame with this content, if it is cached.
    pub(super) fn find(&self, term: Term, request: &AppendEntries) -> Option<Bytes> {
        let cached = self.frames.iter().find(|cached| cached.matches(term, request))?;
        Some(cached.frame.clone())
    }

    /// Caches a frame. If the cache is full, the oldest is dropped.
    pub(super) fn insert(&mut self, term: Term, request: &AppendEntries, frame: &Bytes) {
        if self.frames.len() == CAPACITY {
            self.frames.pop_front();
        }
        self.frames.push_back(CachedAppendFrame {
            term,
            request: request.clone(),
            frame: frame.clone(),
        });
    }

    pub(super) fn clear(&mut self) {
        self.frames.clear();
    }
}
