//! The list of files that the user opened or saved last. It is next to the automatic save.
//!
//! The list is optional. If it can't be read or written, the program shows no recent files.

use std::path::{Path, PathBuf};

use super::place::put_unsynced;
use super::shelf::Shelf;
use super::text::read_text;

/// Maximum number of files in the list.
const MOST: usize = 10;
/// Maximum size of the list, in bytes.
const BYTES_MAX: u64 = 64 << 10;
const FILE: &str = "recent";

impl Shelf {
    /// Returns the existing files in the list, the latest first.
    pub fn recent(&self) -> Vec<PathBuf> {
        let text = self
            .recent_file()
            .and_then(|file| read_text(&file, BYTES_MAX).ok());
        let text = text.unwrap_or_default();
        let paths = text.lines().map(PathBuf::from);
        paths
            .filter(|path| path.is_absolute() && path.is_file())
            .take(MOST)
            .collect()
    }

    /// Adds a file at the beginning of the list.
    pub fn remember(&self, path: &Path) {
        let Some(file) = self.recent_file() else { return };
        let Ok(path) = std::path::absolute(path) else {
            return;
        };
        // Each line is a path, so a path with a line break can't be stored.
        let is_line = |path: &Path| path.to_str().is_some_and(|text| !text.contains(char::is_control));
        if !is_line(&path) {
            return;
        }
        let mut paths = self.recent();
        paths.retain(|other| *other != path);
        paths.insert(0, path);
        paths.truncate(MOST);
        let lines: Vec<String> = paths.iter().map(|path| format!("{}\n", path.display())).collect();
        let _ = put_unsynced(&file, &lines.concat());
    }

    fn recent_file(&self) -> Option<PathBuf> {
        Some(self.last()?.with_file_name(FILE))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_latest_file_is_first_and_listed_once() {
        let folder = tempfile::tempdir().unwrap();
        let shelf = Shelf::new(folder.path(), Some(folder.path().join("state/last.ron")));
        assert_eq!(shelf.recent(), Vec::<PathBuf>::new());
        let files: Vec<PathBuf> = (0..12)
            .map(|number| folder.path().join(format!("{number}.ron")))
            .collect();
        for file in &files {
            std::fs::write(file, "(nodes: 3)").unwrap();
            shelf.remember(file);
        }
        shelf.remember(&files[8]);
        let recent = shelf.recent();
        assert_eq!(
            (recent.len(), &recent[0], &recent[1]),
            (MOST, &files[8], &files[11])
        );
        std::fs::remove_file(&files[11]).unwrap();
        assert_eq!(shelf.recent()[1], files[10], "deleted files are not listed");
        shelf.remember(&folder.path().join("a\nb.ron"));
        assert_eq!(shelf.recent().len(), MOST - 1);
        let nowhere = Shelf::new(folder.path(), None);
        nowhere.remember(&files[0]);
        assert_eq!(nowhere.recent(), Vec::<PathBuf>::new());
    }
}
