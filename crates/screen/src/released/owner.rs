//! The owner of a screen's files.
//!
//! A plain `Box<dyn Files<W>>` would do, but it can hold an [`Adapter`] only if `W` is `'static`. The released
//! `App::new` does not ask for that.

use super::adapter::Adapter;
use crate::cluster::session::Playable;
use crate::store::files::ScreenFiles;

/// Owns the files of a screen.
pub(crate) struct Owner<W>(Owned<W>);

enum Owned<W> {
    Boxed(Box<dyn ScreenFiles<W>>),
    Inline(Adapter<W>),
}

impl<W: Playable> Owner<W> {
    pub(crate) fn new(files: impl ScreenFiles<W> + 'static) -> Self {
        Self(Owned::Boxed(Box::new(files)))
    }

    pub(super) const fn of_adapter(adapter: Adapter<W>) -> Self {
        Self(Owned::Inline(adapter))
    }

    pub(crate) fn get(&self) -> &dyn ScreenFiles<W> {
        match &self.0 {
            Owned::Boxed(files) => &**files,
            Owned::Inline(files) => files,
        }
    }

    pub(crate) fn get_mut(&mut self) -> &mut dyn ScreenFiles<W> {
        match &mut self.0 {
            Owned::Boxed(files) => &mut **files,
            Owned::Inline(files) => files,
        }
    }
}
