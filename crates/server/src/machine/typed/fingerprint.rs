//! Tells if a value has come back equal. Its type need not have `PartialEq`, and the original can be gone.
//!
//! A fingerprint sums up the hashes of all that serde says about a value: each number and text, its type, and
//! each list, struct or variant around it. The encoded text could not take its place, because it names few
//! types. A sum has no order, so a set may come back in another one. Each name of a field has its own sum, so
//! an error can name it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::hash::{BuildHasher, Hash};

use foldhash::quality::FixedState;
use smallvec::SmallVec;

/// Stands for the part of a value that is in no field.
pub(super) const OUTSIDE: &str = "*";

type Sums = SmallVec<[(&'static str, u64); 8]>;

#[derive(Clone, Debug, Default)]
pub(super) struct Fingerprint(Sums);

/// A fingerprint that is being taken.
#[derive(Default)]
pub(super) struct Recorder(RefCell<Sums>);

/// The place of one field in a [`Recorder`].
#[derive(Clone, Copy)]
pub(super) struct Field<'a> {
    recorder: &'a Recorder,
    place: usize,
}

impl Recorder {
    #[inline]
    pub(super) fn field(&self, name: &'static str) -> Field<'_> {
        let mut sums = self.0.borrow_mut();
        let place = sums.iter().position(|(own, _)| *own == name).unwrap_or_else(|| {
            sums.push((name, 0));
            sums.len() - 1
        });
        Field {
            recorder: self,
            place,
        }
    }

    pub(super) fn finish(self) -> Fingerprint {
        Fingerprint(self.0.into_inner())
    }
}

impl Field<'_> {
    pub(super) fn add(self, fact: impl Hash) {
        let (_, sum) = &mut self.recorder.0.borrow_mut()[self.place];
        *sum = sum.wrapping_add(FixedState::default().hash_one(fact));
    }

    /// A type can write a set or a map as one text, so the order of the words does not count.
    pub(super) fn add_text(self, text: &str) {
        self.add(("text", text.bytes().map(u64::from).sum::<u64>()));
        for word in text
            .as_bytes()
            .split(|byte| byte.is_ascii() && !byte.is_ascii_alphanumeric())
        {
            self.add(word);
        }
    }

    #[inline]
    pub(super) fn inner(self, name: &'static str) -> Self {
        self.recorder.field(name)
    }
}

impl Fingerprint {
    /// Returns the first field that this value has, and the other lacks.
    pub(super) fn lost_in(&self, other: &Self, ignored: &BTreeSet<String>) -> Option<&'static str> {
        self.names()
            .find(|name| other.sum_of(name).is_none() && !ignored.contains(*name))
    }

    /// Returns the first field in which the values differ.
    pub(super) fn difference(&self, other: &Self, ignored: &BTreeSet<String>) -> Option<&'static str> {
        if self.0 == other.0 {
            return None;
        }
        let mut names = self.names().chain(other.names());
        names.find(|name| self.sum_of(name) != other.sum_of(name) && !ignored.contains(*name))
    }

    fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().map(|(name, _)| *name)
    }

    fn sum_of(&self, name: &str) -> Option<u64> {
        self.0.iter().find(|(own, _)| *own == name).map(|(_, sum)| *sum)
    }
}
