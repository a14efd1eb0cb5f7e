//! The owner of a screen's files.
//!
//! A plain `Box<dyn ScreenFiles<W>>` would do, but it can hold a [`LibraryAdapter`] only if `W` is
//! `'static`. The deprecated `App::new` does not require that.

use super::adapter::LibraryAdapter;
use crate::cluster::session::Playable;
use crate::store::files::ScreenFiles;

/// Owns the [`ScreenFiles`] implementation that a screen uses.
pub(crate) struct ScreenFilesOwner<W>(FilesStorage<W>);

enum FilesStorage<W> {
    Boxed(Box<dyn ScreenFiles<W>>),
    Adapter(LibraryAdapter<W>),
}

impl<W: Playable> ScreenFilesOwner<W> {
    pub(crate) fn new(files: impl ScreenFiles<W> + 'static) -> Self {
        Self(FilesStorage::Boxed(Box::new(files)))
    }

    pub(super) const fn from_adapter(adapter: LibraryAdapter<W>) -> Self {
        Self(FilesStorage::Adapter(adapter))
    }

    pub(crate) fn get(&self) -> &dyn ScreenFiles<W> {
        match &self.0 {
            FilesStorage::Boxed(files) => &**files,
            FilesStorage::Adapter(adapter) => adapter,
        }
    }

    pub(crate) fn get_mut(&mut self) -> &mut dyn ScreenFiles<W> {
        match &mut self.0 {
            FilesStorage::Boxed(files) => &mut **files,
            FilesStorage::Adapter(adapter) => adapter,
        }
    }
}
