//! The list of files that the user has opened or saved. It is next to the automatic save.
//!
//! The list is optional. If it can't be read or written, the program shows no recent files.

use std::path::{Path, PathBuf};

use super::folders::SaveFolders;
use super::place::put_unsynced;
use super::text::read_text;

/// Number of files that count as recent. The others are still found by their names.
const RECENT_FILE_COUNT: usize = 10;
/// Maximum size of the list, in bytes. That is enough for tens of thousands of paths.
const BYTES_MAX: u64 = 4 << 20;
const LIST_FILE_NAME: &str = "recent";

impl SaveFolders {
    /// Returns the most recently used files that still exist, newest first.
    pub fn recent(&self) -> Vec<PathBuf> {
        self.read_remembered_paths()
            .into_iter()
            .filter(|path| path.is_file())
            .take(RECENT_FILE_COUNT)
            .collect()
    }

    /// Returns the whole list, newest first. Missing files stay in the list, because their drive
    /// may be connected again.
    pub(super) fn read_remembered_paths(&self) -> Vec<PathBuf> {
        let Some(list_path) = self.recent_list_path() else {
            return Vec::new();
        };
        let Ok(text) = read_text(&list_path, BYTES_MAX) else {
            return Vec::new();
        };
        text.lines()
            .map(PathBuf::from)
            .filter(|path| path.is_absolute())
            .collect()
    }

    /// Puts `path` at the top of the list of recent files. Ignores all errors.
    pub fn remember(&self, path: &Path) {
        let Some(list_path) = self.recent_list_path() else {
            return;
        };
        let Ok(path) = std::path::absolute(path) else {
            return;
        };

        // Each line is a path, so a path with a line break can't be stored.
        let fits_on_one_line = path.to_str().is_some_and(|text| !text.contains(char::is_control));
        if !fits_on_one_line {
            return;
        }

        // The older paths follow, as many as fit into the size limit.
        let mut text = format!("{}\n", path.display());
        for older_path in self.read_remembered_paths() {
            if older_path == path {
                continue;
            }
            let line = format!("{}\n", older_path.display());
            if (text.len() + line.len()) as u64 > BYTES_MAX {
                break;
            }
            text.push_str(&line);
        }
        let _ = put_unsynced(&list_path, &text);
    }

    fn recent_list_path(&self) -> Option<PathBuf> {
        Some(self.last_autosave_path()?.with_file_name(LIST_FILE_NAME))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_save_is_found_by_its_name_from_another_folder() {
        let home = tempfile::tempdir().unwrap();
        let elsewhere = tempfile::tempdir().unwrap();
        let last_path = home.path().join("state/last.ron");
        let here = SaveFolders::new(home.path(), Some(last_path.clone()));
        let there = SaveFolders::new(elsewhere.path(), Some(last_path));

        let longest = "語".repeat(64);
        let names = ["übung", "выборы 2", "परीक्षा", &longest].map(str::to_owned);
        let names: Vec<String> = names
            .into_iter()
            .chain((0..30).map(|number| format!("run{number}")))
            .collect();

        let save = here.load("one-node").unwrap();
        for name in &names {
            let written = here.write_run(
                &here.target(name).unwrap(),
                &save.clone().into(),
                crate::save::Overwrite::Ask,
            );
            here.remember(&written.unwrap().path);
        }

        let listed = there.list();
        for name in &names {
            assert_eq!(there.file_of(name), here.target(name).ok(), "{name}");
            assert!(
                listed
                    .iter()
                    .any(|entry| entry.name.ends_with(&format!("{name}.ron"))),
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
        let save_folders = SaveFolders::new(folder.path(), Some(folder.path().join("state/last.ron")));
        assert_eq!(save_folders.recent(), Vec::<PathBuf>::new());
        let files: Vec<PathBuf> = (0..12)
            .map(|number| folder.path().join(format!("{number}.ron")))
            .collect();
        for file in &files {
            std::fs::write(file, "(nodes: 3)").unwrap();
            save_folders.remember(file);
        }
        save_folders.remember(&files[8]);
        let recent = save_folders.recent();
        assert_eq!(
            (recent.len(), &recent[0], &recent[1]),
            (RECENT_FILE_COUNT, &files[8], &files[11])
        );

        std::fs::remove_file(&files[11]).unwrap();
        assert_eq!(
            save_folders.recent()[1],
            files[10],
            "deleted files are not listed"
        );

        save_folders.remember(&folder.path().join("a\nb.ron"));
        assert_eq!(save_folders.read_remembered_paths().len(), files.len());

        let save_folders_without_state = SaveFolders::new(folder.path(), None);
        save_folders_without_state.remember(&files[0]);
        assert_eq!(save_folders_without_state.recent(), Vec::<PathBuf>::new());
    }
}
