//! File access in a web page. Saves go to `localStorage`, and all other files are downloaded.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use raft_play_files::digest::digest;
use raft_play_files::save::folders::outputs::WrittenOutput;
use raft_play_files::save::overview::description_of;
use raft_play_files::save::script::Script;
use raft_play_files::save::{self, DocumentError, Overwrite, SaveError, SaveFolders, SavedRun, UNFINISHED};
use raft_play_files::teaching::homework;
use raft_play_files::teaching::homework::TaskText;
use raft_play_files::teaching::lecture::{Lecture, SpeakerNotes};
use raft_play_files::teaching::lookup::find_included;
use raft_play_files::teaching::slides::{PictureError, data_in, is_markdown_lecture};
use raft_play_screen::cluster::progress::Watcher;
use raft_play_screen::state::view::OpenRow;
use raft_play_screen::store::history::Slots;
use raft_play_screen::store::host::{Store, StoreError};
use raft_simulator::playground::MachineVtable;

use crate::{PageActionRequest, browser};

/// All pages of a site share `localStorage`, so the keys of our saves have this prefix.
const SAVE_KEY_PREFIX: &str = "raft-play/saves/";
const COURSE_PROGRESS_KEY: &str = "raft-play/course";
/// Its value has a line for each save that the user has named, newest first. A line is the date, a
/// tab and the name.
const SAVE_DATES_KEY: &str = "raft-play/dates";
/// The save of the cluster that was open when the user left the page.
const LAST: &str = "last";
/// The name of the row in the list of saves that opens the browser's file dialog. No save can have
/// this name.
const FILE_DIALOG_ROW: &str = "(file)";
/// `open file` shows that dialog too, unless a save or an upload has this name.
const FILE_DIALOG_WORD: &str = "file";
const EXTENSION: &str = "ron";
/// Follows the name of a user's save if an included scene, task or lecture has the same name.
const OWN_MARK: &str = " (yours)";

/// Requests to the page, oldest first.
pub type PageActionRequests = Rc<RefCell<VecDeque<PageActionRequest>>>;

/// The contents of the files that the user dropped on the page or chose in the file dialog, by
/// name. A picture is stored as a data URL.
pub type UploadedFiles = Rc<RefCell<BTreeMap<String, String>>>;

/// A [`Store`] on top of `localStorage`, uploads and downloads.
#[derive(Debug, Default)]
pub struct BrowserStore {
    pub requests: PageActionRequests,
    pub uploads: UploadedFiles,
}

impl BrowserStore {
    fn read_upload(&self, name: &str) -> Option<String> {
        self.uploads.borrow().get(name).cloned()
    }

    /// True if opening `name` shows the browser's file dialog.
    fn means_file_dialog(&self, name: &str) -> bool {
        let is_taken =
            || self.read_upload(name).is_some() || browser::read_item(&storage_key_for_save(name)).is_some();
        name == FILE_DIALOG_ROW || (name == FILE_DIALOG_WORD && !is_taken())
    }

    /// Returns a row for each save in `localStorage`. The user's saves come first, newest first,
    /// and the automatic saves last.
    fn list_browser_saves(&self) -> Vec<OpenRow> {
        let mut names: Vec<String> = browser::storage_keys()
            .iter()
            .filter_map(|key| key.strip_prefix(SAVE_KEY_PREFIX).map(str::to_owned))
            .collect();

        // Saves of earlier releases have no date, and follow those that have one.
        let dates = read_save_dates();
        let find_date_index = |name: &str| dates.iter().position(|entry| entry.name == name);
        names.sort_by_cached_key(|name| {
            let age_rank = find_date_index(name).unwrap_or(usize::MAX);
            (is_automatic_save(name), age_rank, name.clone())
        });

        let mut rows = Vec::new();
        for name in names {
            let origin = match find_date_index(&name) {
                Some(index) => dates[index].date.as_str(),
                None => describe_undated_save(&name),
            };
            let text = browser::read_item(&storage_key_for_save(&name)).unwrap_or_default();
            let description = description_of(&text, &name, self.machine_vtable());
            let title = description.unwrap_or_else(|error| error.to_string());
            rows.push(OpenRow {
                name: format_row_name(&name),
                title,
                origin: origin.to_owned(),
            });
        }
        rows
    }
}

impl Store for BrowserStore {
    /// Lists the saves in the browser, then the built-in scenes, then a row for the file dialog.
    fn list(&self) -> Vec<OpenRow> {
        let mut rows = self.list_browser_saves();

        for scene in built_in_saves().list() {
            let title = match scene.title {
                Ok(title) => title.unwrap_or_default(),
                Err(error) => error.to_string(),
            };
            rows.push(OpenRow {
                name: scene.name,
                title,
                origin: "included".to_owned(),
            });
        }

        rows.push(OpenRow {
            name: FILE_DIALOG_ROW.to_owned(),
            title: "Choose a file on this computer".to_owned(),
            origin: "upload".to_owned(),
        });
        rows
    }

    /// Loads an upload, a save in the browser, or a built-in scene.
    fn load_run(&self, name: &str, _: &Watcher) -> Result<SavedRun, StoreError> {
        if self.means_file_dialog(name) {
            return Err(StoreError::Host(
                "Enter shows the files of this computer".to_owned(),
            ));
        }

        let text = self.read_upload(name).or_else(|| read_save_of_row(name));
        let run = match text {
            Some(text) => SavedRun::parse(&text, name, MachineVtable::key_value()),
            None if Path::new(name).extension().is_some() => {
                return Err(StoreError::Host(format!(
                    "`{name}` is a file on a computer. Drop it on this page to open it."
                )));
            }
            None => built_in_saves().load_run(name),
        };

        run.map_err(|error| match error {
            // The page lists its scenes itself.
            SaveError::Unknown { name, hint, .. } => StoreError::Host(format!(
                "There is no scene called `{name}`.{hint} “Scenes” shows all."
            )),
            error => error.into(),
        })
    }

    /// Returns the uploaded file with this name, if it is a task.
    fn task(&self, name: &str) -> Option<TaskText> {
        let text = self.read_upload(name).filter(|text| homework::is_task(text))?;
        Some(TaskText::of(text, name))
    }

    fn script(&self, path: &Path) -> Option<Script> {
        Script::parse(&self.read_upload(path.to_str()?)?).ok()
    }

    /// Parses the uploaded file with this name, if it is a lecture.
    fn lecture(&self, name: &str) -> Option<Result<Lecture, DocumentError>> {
        let text = self.read_upload(name)?;
        let mut parse_result = Lecture::in_text(&text, name)?;

        // A lecture can name an uploaded scene without the extension of its file.
        if let Ok(lecture) = &mut parse_result {
            for scene in &mut lecture.scenes {
                let file_name = format!("{}.{EXTENSION}", scene.name);
                if self.uploads.borrow().contains_key(&file_name) {
                    scene.name = file_name;
                }
            }
        }
        Some(parse_result)
    }

    /// Returns the text of the uploaded file with this name, if it is a Markdown lecture.
    fn read_markdown_lecture(&self, name: &str) -> Option<Result<String, StoreError>> {
        self.read_upload(name)
            .filter(|text| is_markdown_lecture(name, text))
            .map(Ok)
    }

    /// Returns the bytes of an uploaded picture. The folders in `path` are ignored, because a
    /// browser reveals only the name of an upload.
    fn read_picture(&self, path: &Path) -> Result<Vec<u8>, PictureError> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let data_url = self.read_upload(&name).ok_or(PictureError::NotDropped)?;
        data_in(&data_url)
    }

    /// Returns the name and a hash of the content, if `name` opens a save that the user has named.
    fn stamp_save(&self, name: &str) -> Option<(String, u128)> {
        // An upload hides the save with the same name.
        if is_automatic_save(name) || self.read_upload(name).is_some() {
            return None;
        }

        let name = strip_own_mark(name);
        let text = browser::read_item(&storage_key_for_save(name))?;
        Some((name.to_owned(), digest(&text)))
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), StoreError> {
        let notes = Box::new(notes.clone());
        self.requests
            .borrow_mut()
            .push_back(PageActionRequest::Speak { notes });
        Ok(())
    }

    /// Intercepts the row for the file dialog: asks the page to show the dialog, and returns a
    /// prompt as the error.
    fn check_ready(&self, name: &str) -> Result<(), StoreError> {
        if self.means_file_dialog(name) {
            self.requests.borrow_mut().push_back(PageActionRequest::Open);
            return Err(StoreError::Host("Choose a file. It opens at once.".to_owned()));
        }
        Ok(())
    }

    /// Downloads the run if `name` looks like a file, e.g. `mine.ron`. Otherwise, saves it in the
    /// browser.
    fn save_run(
        &mut self,
        name: &str,
        run: &SavedRun,
        overwrite: Overwrite,
    ) -> Result<WrittenOutput, StoreError> {
        let text = run.text(save::BYTES_MAX)?;

        let has_save_extension = Path::new(name)
            .extension()
            .is_some_and(|extension| extension == EXTENSION);
        if has_save_extension || name.contains('/') {
            return self
                .write(Path::new(name), &text, overwrite)
                .map(WrittenOutput::from);
        }

        // `target` is only called to reject invalid and reserved names.
        built_in_saves().target(name)?;
        if overwrite == Overwrite::Ask && browser::read_item(&storage_key_for_save(name)).is_some() {
            return Err(StoreError::Exists(PathBuf::from(name)));
        }
        if let Some(Err(reason)) = self.load_automatic(name) {
            return Err(StoreError::Host(format!(
                "A save that can't be read is not replaced. {reason}"
            )));
        }

        write_save(name, &text)?;
        record_save_date(name);
        Ok(PathBuf::from(format_row_name(name)).into())
    }

    fn load_automatic(&self, name: &str) -> Option<Result<SavedRun, StoreError>> {
        let text = browser::read_item(&storage_key_for_save(name))?;
        Some(SavedRun::parse(&text, name, MachineVtable::key_value()).map_err(StoreError::from))
    }

    fn save_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, StoreError> {
        let text = run.text(save::BYTES_MAX)?;
        write_save(name, &text)?;
        Ok(PathBuf::from(name))
    }

    /// Returns `name` as a path, and adds `extension` if it has none.
    fn path(&self, name: &str, extension: &str) -> PathBuf {
        let path = PathBuf::from(name);
        if path.extension().is_some() {
            path
        } else {
            path.with_extension(extension)
        }
    }

    /// Asks the page to download the text as a file. The returned path is only for messages.
    fn write(&mut self, path: &Path, text: &str, _: Overwrite) -> Result<PathBuf, StoreError> {
        let name = path
            .file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned();
        self.requests.borrow_mut().push_back(PageActionRequest::Download {
            name: name.clone(),
            text: text.to_owned(),
        });
        Ok(Path::new("your downloads").join(name))
    }

    fn course_progress(&self) -> Option<Result<String, StoreError>> {
        browser::read_item(COURSE_PROGRESS_KEY).map(Ok)
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), StoreError> {
        let is_written = browser::write_item(COURSE_PROGRESS_KEY, text);
        if !is_written {
            return Err(StoreError::Host(
                "this browser refuses. The address names your step".to_owned(),
            ));
        }
        Ok(())
    }

    fn seed(&self) -> u64 {
        browser::random_seed()
    }
}

/// Maximum size of all automatic saves in a browser, in bytes. Browsers give a site about 5 MB.
const HISTORY_BYTES_MAX: u64 = 2 << 20;

/// The history of the user's work in the browser's storage.
pub(crate) struct BrowserHistorySlots;

impl Slots for BrowserHistorySlots {
    fn size(&self, name: &str) -> Option<u64> {
        browser::read_item(&storage_key_for_save(name)).map(|text| text.len() as u64)
    }

    /// Returns up to the first `max_bytes` of a save.
    fn read(&self, name: &str, max_bytes: usize) -> Option<String> {
        let text = browser::read_item(&storage_key_for_save(name))?;
        let prefix = &text.as_bytes()[..max_bytes.min(text.len())];
        Some(String::from_utf8_lossy(prefix).into_owned())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), StoreError> {
        write_save(name, text)
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), StoreError> {
        let text = browser::read_item(&storage_key_for_save(from))
            .ok_or_else(|| StoreError::Host("another tab has moved the save".to_owned()))?;
        self.write(to, &text)?;
        self.remove(from);
        Ok(())
    }

    fn remove(&self, name: &str) {
        browser::delete_item(&storage_key_for_save(name));
    }

    /// Returns the maximum sizes of one save and of the whole history, in bytes.
    fn limits(&self) -> (u64, u64) {
        (save::BYTES_MAX, HISTORY_BYTES_MAX)
    }

    fn date(&self) -> String {
        browser::current_date_time()
    }
}

/// Returns folders that have only the built-in saves, because a page has no disk.
pub fn built_in_saves() -> SaveFolders {
    SaveFolders::new("", None)
}

/// True for the names that are reserved for automatic saves, e.g. `last`.
fn is_automatic_save(name: &str) -> bool {
    matches!(built_in_saves().target(name), Err(SaveError::Reserved))
}

/// Returns what the list shows in place of a date, e.g. `when you left`.
fn describe_undated_save(name: &str) -> &'static str {
    if name == LAST {
        "when you left"
    } else if name.starts_with(UNFINISHED) {
        "unfinished task"
    } else if is_automatic_save(name) {
        "opened before"
    } else {
        "this browser"
    }
}

/// When the user last saved under a name.
struct SaveDate {
    date: String,
    name: String,
}

/// Returns the dates of the user's saves, newest first.
fn read_save_dates() -> Vec<SaveDate> {
    let text = browser::read_item(SAVE_DATES_KEY).unwrap_or_default();
    text.lines()
        .filter_map(|line| line.split_once('\t'))
        .map(|(date, name)| SaveDate {
            date: date.to_owned(),
            name: name.to_owned(),
        })
        .collect()
}

/// Gives a save the current date, and moves it to the top of the list.
fn record_save_date(name: &str) {
    let mut dates = read_save_dates();
    dates.retain(|entry| entry.name != name);
    let date = browser::current_date_time();
    dates.insert(
        0,
        SaveDate {
            date,
            name: name.to_owned(),
        },
    );

    // A failed write is ignored, because the save then only lacks its date.
    let lines: Vec<String> = dates
        .iter()
        .map(|SaveDate { date, name }| format!("{date}\t{name}"))
        .collect();
    browser::write_item(SAVE_DATES_KEY, &lines.join("\n"));
}

/// True if the name opens something that every copy of the page has. Links rely on that.
fn is_included_name(name: &str) -> bool {
    save::shipped_names().any(|scene| scene == name) || find_included(name).is_some()
}

/// Returns the name under which the list of scenes shows and opens a save.
fn format_row_name(save_name: &str) -> String {
    let mark = if is_included_name(save_name) { OWN_MARK } else { "" };
    format!("{save_name}{mark}")
}

/// The inverse of [`format_row_name`].
pub(crate) fn strip_own_mark(row_name: &str) -> &str {
    row_name.strip_suffix(OWN_MARK).unwrap_or(row_name)
}

fn read_save_of_row(row_name: &str) -> Option<String> {
    if is_included_name(row_name) {
        return None;
    }
    browser::read_item(&storage_key_for_save(strip_own_mark(row_name)))
}

/// Returns the name and the text of the save in this row, unless it is an automatic one.
pub(crate) fn find_named_save(row_name: &str) -> Option<(&str, String)> {
    let text = read_save_of_row(row_name).filter(|_| !is_automatic_save(row_name))?;
    Some((strip_own_mark(row_name), text))
}

pub(crate) fn storage_key_for_save(name: &str) -> String {
    format!("{SAVE_KEY_PREFIX}{name}")
}

/// Writes a save to `localStorage`.
pub(crate) fn write_save(name: &str, text: &str) -> Result<(), StoreError> {
    let is_written = browser::write_item(&storage_key_for_save(name), text);
    if is_written {
        Ok(())
    } else {
        Err(StoreError::Host(
            "This browser has no room for it. Save a file instead, for example as `cluster.ron`.".to_owned(),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_save_stays_in_the_browser_and_a_file_is_downloaded() {
        let mut store = BrowserStore::default();
        let save = store.load_run("figure-8", &Watcher::default()).unwrap();
        assert_eq!(
            store.save_run("mine", &save, Overwrite::Ask).unwrap(),
            PathBuf::from("mine").into()
        );
        assert!(matches!(
            store.save_run("mine", &save, Overwrite::Ask),
            Err(StoreError::Exists(_))
        ));
        assert_eq!(store.load_run("mine", &Watcher::default()).unwrap(), save);
        assert_eq!(store.list()[0].name, "mine");
        assert!(store.requests.borrow().is_empty());

        store.save_run("mine.ron", &save, Overwrite::Ask).unwrap();
        let request = store.requests.borrow_mut().pop_front();
        let Some(PageActionRequest::Download { name, text }) = request else {
            panic!("no download: {request:?}");
        };
        assert_eq!(name, "mine.ron");
        store.uploads.borrow_mut().insert("other.ron".to_owned(), text);
        assert_eq!(store.load_run("other.ron", &Watcher::default()).unwrap(), save);
        assert!(store.load_run("other", &Watcher::default()).is_err());

        // A lecture finds an uploaded scene without its extension.
        let lecture = "(scenes: [\"other\", \"election\"])";
        store
            .uploads
            .borrow_mut()
            .insert("thursday.ron".to_owned(), lecture.to_owned());
        let lecture = store.lecture("thursday.ron").unwrap().unwrap();
        let scenes: Vec<&str> = lecture.scenes.iter().map(|scene| scene.name.as_str()).collect();
        assert_eq!(scenes, ["other.ron", "election"]);
    }

    #[test]
    fn user_saves_are_listed_newest_first_with_a_date() {
        let mut store = BrowserStore::default();
        let save = store.load_run("figure-8", &Watcher::default()).unwrap();
        store.save_automatic(LAST, &save).unwrap();
        browser::write_item(&storage_key_for_save("ancient"), "(nodes: 3)");
        for name in ["b", "a", "c", "b"] {
            store.save_run(name, &save, Overwrite::Replace).unwrap();
        }

        let rows = store.list();
        let names: Vec<&str> = rows.iter().map(|row| row.name.as_str()).collect();
        assert_eq!(names[..5], ["b", "c", "a", "ancient", "last"]);
        assert_eq!(
            (rows[0].origin.clone(), Some(rows[0].title.clone())),
            (browser::current_date_time(), save.save.title)
        );
        assert_eq!((&*rows[3].title, &*rows[3].origin), ("3 servers", "this browser"));

        let stamp = store.stamp_save("ancient");
        browser::write_item(&storage_key_for_save("ancient"), "(nodes: 4)");
        assert_ne!(store.stamp_save("ancient"), stamp);
        assert_eq!(store.stamp_save(LAST), None);
    }

    #[test]
    fn an_upload_can_be_a_task() {
        let store = BrowserStore::default();
        let upload_as_task = |text: &str| {
            let mut uploads = store.uploads.borrow_mut();
            uploads.insert("task.ron".to_owned(), text.to_owned());
            drop(uploads);
            store.task("task.ron")
        };

        let valid = upload_as_task("(title: \"Lead\", start: (nodes: 3), goals: [\"a leader\"])");
        let task = valid.unwrap().task(None);
        assert_eq!(task.unwrap().title, "Lead");

        let broken = upload_as_task("(title: \"Lead\", start: (nodes: 3), goals: [])");
        assert!(broken.unwrap().task(None).is_err());
        assert!(upload_as_task("(nodes: 3)").is_none());
    }

    #[test]
    fn a_file_must_be_dropped_first() {
        let error = BrowserStore::default()
            .load_run("mine.ron", &Watcher::default())
            .unwrap_err()
            .to_string();
        assert!(error.contains("Drop it on this page"), "{error}");
    }

    #[test]
    fn bad_names_are_refused() {
        let mut store = BrowserStore::default();
        let save = store.load_run("figure-8", &Watcher::default()).unwrap();
        for name in ["", "last", "<b>"] {
            let saved = store.save_run(name, &save, Overwrite::Ask);
            assert!(matches!(saved, Err(StoreError::Save(_))), "{name}: {saved:?}");
        }
    }
}
