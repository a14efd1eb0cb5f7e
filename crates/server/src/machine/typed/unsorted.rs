//! Sorts the entries of hash tables in an encoded value, so that equal values get equal bytes.
//!
//! Sorting needs only the text. So for a snapshot, it runs on the snapshot's thread.

/// Most commands and answers fit into this number of bytes.
const USUAL_LENGTH: usize = 56;

/// RON whose hash tables are still in the order in which they were visited.
#[derive(Clone, Debug)]
pub(super) struct UnsortedText {
    pub(super) text: String,
    /// The entries of each hash table. Invariant: a table comes after the tables inside it.
    hash_tables: Vec<Vec<EntrySpan>>,
}

/// The byte offsets of one entry of a hash table. In a set, the key is the whole entry.
#[derive(Clone, Copy, Debug)]
pub(super) struct EntrySpan {
    pub(super) start: usize,
    pub(super) key_end: usize,
    pub(super) end: usize,
}

impl Default for UnsortedText {
    fn default() -> Self {
        Self {
            text: String::with_capacity(USUAL_LENGTH),
            hash_tables: Vec::new(),
        }
    }
}

impl UnsortedText {
    /// Remembers a table that has just been written. Commas must separate its entries.
    #[inline]
    pub(super) fn add_hash_table(&mut self, entries: Vec<EntrySpan>) {
        if entries.len() > 1 {
            self.hash_tables.push(entries);
        }
    }

    /// Returns the text, with the entries of each hash table ordered by the text of their keys.
    pub(super) fn into_sorted(self) -> String {
        if self.hash_tables.is_empty() {
            return self.text;
        }

        // Sorting keeps the length of a table, so the offsets of the tables around it stay valid.
        let mut bytes = self.text.into_bytes();
        for entries in self.hash_tables {
            sort_table(&mut bytes, entries);
        }
        String::from_utf8(bytes).expect("whole entries were moved, and each is UTF-8")
    }
}

fn sort_table(text: &mut [u8], mut entries: Vec<EntrySpan>) {
    let table = entries[0].start..entries[entries.len() - 1].end;

    let key_of = |entry: &EntrySpan| &text[entry.start..entry.key_end];
    entries.sort_unstable_by_key(key_of);

    let mut sorted = Vec::with_capacity(table.len() + 1);
    for entry in entries {
        sorted.extend_from_slice(&text[entry.start..entry.end]);
        sorted.push(b',');
    }
    sorted.pop();
    text[table].copy_from_slice(&sorted);
}
