//! A field that the comparison of a value with its decoded copy leaves out.

use std::cell::Cell;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Deref, DerefMut};

use serde::{Deserialize, Serialize, Serializer};

thread_local! {
    /// True during [`with_caches_hidden`]. Neither serde nor `Debug` can pass an argument down to a field.
    static ARE_HIDDEN: Cell<bool> = const { Cell::new(false) };
}

/// A field that may be lost or differ when its value is stored, such as a cache or a retired field.
///
/// [`Typed`](super::Typed) stores a value only if its decoded copy equals it, and all caches are equal. A `Cache`
/// changes nothing else. It is written, read and printed like its contents, so keep the field's serde attributes.
///
/// Servers can differ in their caches, so no answer and no other field may depend on what a cache holds.
///
/// ```
/// use std::collections::BTreeMap;
///
/// use raft_server::Cache;
///
/// #[derive(Clone, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
/// struct Prices {
///     by_item: BTreeMap<String, u64>,
///     #[serde(skip)]
///     total: Cache<Option<u64>>,
/// }
///
/// let mut prices = Prices::default();
/// *prices.total = Some(0);
/// assert_eq!(prices, Prices::default());
/// ```
#[derive(Clone, Copy, Default, Deserialize)]
#[serde(transparent)]
pub struct Cache<T>(pub T);

/// Calls `compare`. Meanwhile, every [`Cache`] on this thread is written and printed as `()`.
pub(super) fn with_caches_hidden<R>(compare: impl FnOnce() -> R) -> R {
    /// Restores the previous setting, also after a panic. Otherwise later values would be stored without caches.
    struct SettingGuard(bool);

    impl Drop for SettingGuard {
        fn drop(&mut self) {
            ARE_HIDDEN.set(self.0);
        }
    }

    let _guard = SettingGuard(ARE_HIDDEN.replace(true));
    compare()
}

impl<T: Serialize> Serialize for Cache<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if ARE_HIDDEN.get() {
            return serializer.serialize_unit();
        }
        self.0.serialize(serializer)
    }
}

impl<T: fmt::Debug> fmt::Debug for Cache<T> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if ARE_HIDDEN.get() {
            return formatter.write_str("()");
        }
        self.0.fmt(formatter)
    }
}

impl<T> From<T> for Cache<T> {
    fn from(contents: T) -> Self {
        Self(contents)
    }
}

impl<T> Deref for Cache<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> DerefMut for Cache<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

impl<T> PartialEq for Cache<T> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<T> Eq for Cache<T> {}

impl<T> PartialOrd for Cache<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> Ord for Cache<T> {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}

impl<T> Hash for Cache<T> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
