//! File content in pages that copies share.

use std::ops::Range;
use std::sync::Arc;

/// Size of a page in bytes.
const PAGE_BYTES: usize = 4096;

/// Content of a file. Clones share each page until one of them changes it, and new zeros share one
/// page. So many saved states of a disk need little memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Pages {
    /// All pages are full except the last, which is not empty.
    pages: Vec<Arc<Vec<u8>>>,
}

impl Pages {
    /// Returns the length in bytes.
    pub fn len(&self) -> usize {
        match self.pages.split_last() {
            Some((last, full)) => full.len() * PAGE_BYTES + last.len(),
            None => 0,
        }
    }

    /// True if there are no bytes.
    pub fn is_empty(&self) -> bool {
        self.pages.is_empty()
    }

    /// Returns all bytes.
    pub fn to_vec(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.len());
        for page in &self.pages {
            bytes.extend_from_slice(page);
        }
        bytes
    }

    /// Returns the bytes in `range`. The range is cut at the end of the file.
    pub fn part(&self, range: Range<usize>) -> Vec<u8> {
        let range = range.start..range.end.min(self.len());
        let mut bytes = Vec::with_capacity(range.len());
        for (page, within) in touched_pages(range) {
            bytes.extend_from_slice(&self.pages[page][within]);
        }
        bytes
    }

    /// Truncates the content, or extends it with zeros, to `len` bytes.
    pub fn resize(&mut self, len: usize) {
        let page_count = len.div_ceil(PAGE_BYTES);
        let last_page_len = match len % PAGE_BYTES {
            0 => PAGE_BYTES,
            remainder => remainder,
        };

        self.pages.truncate(page_count);
        if self.pages.len() == page_count {
            self.resize_last_page(last_page_len);
            return;
        }

        // More pages are needed: fill up the last one, add full pages of zeros, and then a new last page.
        self.resize_last_page(PAGE_BYTES);
        let new_full_pages = page_count - 1 - self.pages.len();
        if new_full_pages > 0 {
            let zeros = Arc::new(vec![0; PAGE_BYTES]);
            self.pages.extend(std::iter::repeat_n(zeros, new_full_pages));
        }
        self.pages.push(Arc::new(vec![0; last_page_len]));
    }

    /// Overwrites bytes from `offset` on. Bytes past the end are ignored.
    pub fn write(&mut self, offset: usize, bytes: &[u8]) {
        let end = offset.saturating_add(bytes.len()).min(self.len());
        let mut bytes = bytes;
        for (page, within) in touched_pages(offset..end) {
            let (head, rest) = bytes.split_at(within.len());
            Arc::make_mut(&mut self.pages[page])[within].copy_from_slice(head);
            bytes = rest;
        }
    }

    /// Resizes the last page, if any. A page that already has this length stays shared.
    fn resize_last_page(&mut self, len: usize) {
        if let Some(last) = self.pages.last_mut()
            && last.len() != len
        {
            Arc::make_mut(last).resize(len, 0);
        }
    }
}

impl From<Pages> for Vec<u8> {
    fn from(pages: Pages) -> Self {
        pages.to_vec()
    }
}

impl From<Vec<u8>> for Pages {
    fn from(bytes: Vec<u8>) -> Self {
        let pages = bytes.chunks(PAGE_BYTES).map(|page| Arc::new(page.to_vec()));
        Self {
            pages: pages.collect(),
        }
    }
}

/// Returns the pages that a range of bytes touches, and the touched bytes of each page.
fn touched_pages(range: Range<usize>) -> impl Iterator<Item = (usize, Range<usize>)> {
    let pages = if range.is_empty() {
        0..0
    } else {
        range.start / PAGE_BYTES..range.end.div_ceil(PAGE_BYTES)
    };
    pages.map(move |page| {
        let page_start = page * PAGE_BYTES;
        let start = range.start.max(page_start) - page_start;
        let end = range.end.min(page_start + PAGE_BYTES) - page_start;
        (page, start..end)
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const MOST: usize = 4 * PAGE_BYTES;

    /// Mostly generates positions near page boundaries.
    fn place() -> impl Strategy<Value = usize> {
        let border =
            (0..4_usize, 0..5_usize).prop_map(|(page, off)| (page * PAGE_BYTES + off).saturating_sub(2));
        prop_oneof![3 => border, 1 => 0..MOST]
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        /// Compares with a vector. Changes must not affect earlier clones.
        #[test]
        fn pages_behave_like_a_vector(
            steps in prop::collection::vec((0_u8..4, place(), place(), any::<u8>()), 0..20),
        ) {
            let (mut pages, mut expected) = (Pages::default(), Vec::new());
            let mut clones = Vec::new();
            for (step, at, other, value) in steps {
                match step {
                    0 => clones.push((pages.clone(), expected.clone())),
                    1 => {
                        pages.resize(at);
                        expected.resize(at, 0);
                    }
                    2 => {
                        let range = at.min(expected.len())..other.min(expected.len());
                        let part = if range.is_empty() { &[][..] } else { &expected[range] };
                        prop_assert_eq!(pages.part(at..other), part);
                    }
                    _ => {
                        pages.write(at, &vec![value; other]);
                        let end = (at + other).min(expected.len());
                        if at < end {
                            expected[at..end].fill(value);
                        }
                    }
                }
                prop_assert_eq!(pages.len(), expected.len());
                prop_assert_eq!(&pages.to_vec(), &expected);
                prop_assert_eq!(&pages, &Pages::from(expected.clone()));
            }
            for (clone, expected) in clones {
                prop_assert_eq!(clone.to_vec(), expected);
            }
        }
    }
}
