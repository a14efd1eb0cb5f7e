//! The list of files that the user has opened or saved. It is next to the automatic save.
//!
//! The list is optional. If it can't be read or written, the program shows no recent files.

use std::path::{Path, PathBuf};

use super::place::put_unsynced;
use super::shelf::Shelf;
use super::text::read_text;

/// Number of files that count as recent. The others are still found by their names.
const MOST: usize = 10;
/// Maximum size of the list, in bytes. That is enough for tens of thousands of paths.
const BYTES_MAX: u64 = 4 << 20;
const FILE: &str = "recent";

impl Shelf {
    /// Returns the latest existing files in the list, the latest first.
    pub fn recent(&self) -> Vec<PathBuf> {
        self.known()
            .into_iter()
            .filter(|path| path.is_file())
            .take(MOST)
            .collect()
    }

    /// Returns the whole list, the latest first. A missing file stays in it, because its drive can return.
    pub(super) fn known(&self) -> Vec<PathBuf> {
        let text = self
            .recent_file()
            .and_then(|file| read_text(&file, BYTES_MAX).ok());
        let paths = text.iter().flat_map(|text| text.lines()).map(PathBuf::from);
        paths.filter(|path| path.is_absolute()).collect()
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

        let mut text = format!("{}\n", path.display());
        for other in self.known().iter().filter(|other| **other != path) {
            let line = format!("{}\n", other.display());
            if (text.len() + line.len()) as u64 > BYTES_MAX {
                break;
            }
            text.push_str(&line);
        }
        let _ = put_unsynced(&file, &text);
    }

    fn recent_file(&self) -> Option<PathBuf> {
        Some(self.last()?.with_file_name(FILE))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_save_is_found_by_its_name_from_another_folder() {
        let [home, elsewhere] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let [here, there] = [&home, &elsewhere]
            .map(|folder| Shelf::new(folder.path(), Some(home.path().join("state/last.ron"))));
        let longest = "語".repeat(64);
        let names = ["übung", "выборы 2", "परीक्षा", &longest].map(str::to_owned);
        let names: Vec<String> = names
            .into_iter()
            .chain((0..30).map(|number| format!("run{number}")))
            .collect();

        let save = here.load("one-node").unwrap();
        for name in &names {
            let path = here.write(&here.target(name).unwrap(), &save, crate::save::Overwrite::Ask);
            here.remember(&path.unwrap());
        }

        let listed = there.list();
        for name in &names {
            assert_eq!(there.file_of(name), here.target(name).ok(), "{name}");
            assert!(
                listed
                    .iter()
                    .any(|own| own.name.ends_with(&format!("{name}.ron"))),
                "{name}"
            );
        }
        assert_eq!(there.file_of("u\u{308}bung"), there.file_of("übung"));
        assert_eq!(here.target("u\u{308}bung").ok(), here.file_of("übung"));
        for name in ["a\u{202e}b", "a:b", "a\nb", &"ü".repeat(65)] {
            assert!(here.target(name).is_err(), "{name:?}");
        }
    }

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
        assert_eq!(shelf.known().len(), files.len());
        let nowhere = Shelf::new(folder.path(), None);
        nowhere.remember(&files[0]);
        assert_eq!(nowhere.recent(), Vec::<PathBuf>::new());
    }
}
