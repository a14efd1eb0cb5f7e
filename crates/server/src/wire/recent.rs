//! Cache of recent frames, so that equal requests for several followers are encoded once.

use std::collections::VecDeque;

use bytes::Bytes;
use raft_consensus::types::{AppendEntries, Term};

/// Number of cached frames. A leader encodes all pending requests of one follower before those of
/// the next, and usually no more than this many are pending.
const MOST: usize = 16;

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
        let own = &self.request;
        own.previous == *previous
            && self.term == term
            && (own.commit, own.round) == (*commit, *round)
            && own.entries.len() == entries.len()
            && own.entries == *entries
    }
}

impl AppendFrameCache {
    /// Returns the frame with this content, if it is cached.
    pub(super) fn find(&self, term: Term, request: &AppendEntries) -> Option<Bytes> {
        let recent = self.frames.iter().find(|recent| recent.matches(term, request))?;
        Some(recent.frame.clone())
    }

    /// Caches a frame. If the cache is full, the oldest is dropped.
    pub(super) fn keep(&mut self, term: Term, request: &AppendEntries, frame: &Bytes) {
        if self.frames.len() == MOST {
            self.frames.pop_front();
        }
        self.frames.push_back(CachedAppendFrame {
            term,
            request: request.clone(),
            frame: frame.clone(),
        });
    }

    pub(super) fn forget(&mut self) {
        self.frames.clear();
    }
}
