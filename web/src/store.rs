//! Files in a page: the browser keeps saves, and the page downloads everything else.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use raft_play_files::__private::description_of;
use raft_play_files::__private::slides::{PictureError, data_in, is_lesson};
use raft_play_files::digest::digest;
use raft_play_files::homework::{self, TaskText};
use raft_play_files::lecture::{Lecture, SpeakerNotes};
use raft_play_files::save::{self, DocumentError, Save, SaveError, SavedRun, Shelf, UNFINISHED};
use raft_play_screen::cluster::progress::Watcher;
use raft_play_screen::state::view::OpenRow;
use raft_play_screen::store::history::Slots;
use raft_play_screen::store::library::{Overwrite, Refusal};
use raft_play_screen::store::simulated::Store;

use crate::PageActionRequest;
use crate::browser;

/// The browser's storage belongs to all pages of a site. Our names begin with this.
const SAVES: &str = "raft-play/saves/";
const PROGRESS: &str = "raft-play/course";
/// The date and the name of each save that the user has named, one on a line, the latest first.
const DATES: &str = "raft-play/dates";
const LAST: &str = "last";
/// The save of the cluster that the user left by opening another one.
const PREVIOUS: &str = "previous";
/// The row of the list that shows the browser's file dialog.
const CHOOSE: &str = "file";
const EXTENSION: &str = "ron";

/// Requests to the page, oldest first.
pub type PageActionRequests = Rc<RefCell<VecDeque<PageActionRequest>>>;

/// The files that the user dropped on the page or chose in the file dialog: their texts by name. The text of
/// a picture is an address that contains it.
pub type UploadedFiles = Rc<RefCell<BTreeMap<String, String>>>;

/// The store of a page.
#[derive(Debug, Default)]
pub struct BrowserStore {
    pub requests: PageActionRequests,
    pub uploads: UploadedFiles,
}

impl BrowserStore {
    fn uploaded(&self, name: &str) -> Option<String> {
        self.uploads.borrow().get(name).cloned()
    }
}

impl Store for BrowserStore {
    fn list(&self) -> Vec<OpenRow> {
        let row = |name: &str, title: String, origin: &str| OpenRow {
            name: name.to_owned(),
            title,
            origin: origin.to_owned(),
        };
        let mut names: Vec<String> = browser::saved_names()
            .iter()
            .filter_map(|name| name.strip_prefix(SAVES).map(str::to_owned))
            .collect();
        // Saves of earlier releases have no date, and follow the others.
        let dates = dates();
        let place_of = |name: &str| dates.iter().position(|(_, own)| own == name);
        names.sort_by_cached_key(|name| {
            (
                is_automatic(name),
                place_of(name).unwrap_or(usize::MAX),
                name.clone(),
            )
        });

        let own = names.iter().map(|name| {
            let origin = match (name.as_str(), place_of(name)) {
                (_, Some(place)) => dates[place].0.as_str(),
                (LAST, _) => "when you left",
                (name, _) if name.starts_with(UNFINISHED) => "unfinished task",
                (name, _) if is_automatic(name) => "opened before",
                _ => "this browser",
            };
            let text = browser::saved(&place(name)).unwrap_or_default();
            let description = description_of(&text, name, self.__private_played());
            row(
                name,
                description.unwrap_or_else(|error| error.to_string()),
                origin,
            )
        });
        let choose = row(CHOOSE, "Choose a file on this computer".to_owned(), "upload");
        let shipped = shipped().list().into_iter().map(|listed| {
            let title = listed.title.map(Option::unwrap_or_default);
            row(
                &listed.name,
                title.unwrap_or_else(|error| error.to_string()),
                "included",
            )
        });
        own.chain(shipped).chain([choose]).collect()
    }

    fn load(&self, name: &str) -> Result<Save, String> {
        self.load_run(name, &Watcher::default()).map(|run| run.save)
    }

    fn load_run(&self, name: &str, _: &Watcher) -> Result<SavedRun, String> {
        if name == CHOOSE {
            return Err("Enter shows the files of this computer".to_owned());
        }
        let loaded = match self.uploaded(name).or_else(|| browser::saved(&place(name))) {
            Some(text) => SavedRun::parse(&text, name),
            None if Path::new(name).extension().is_some() => {
                return Err(format!(
                    "`{name}` is a file on a computer. Drop it on this page to open it."
                ));
            }
            None => shipped().load_run(name),
        };
        loaded.map_err(|error| match error {
            // The page lists its scenes itself.
            SaveError::Unknown { name, hint, .. } => {
                format!("There is no scene called `{name}`.{hint} “Scenes” shows all.")
            }
            error => error.to_string(),
        })
    }

    /// An upload can be a task.
    fn task(&self, name: &str) -> Option<TaskText> {
        let text = self.uploaded(name).filter(|text| homework::is_task(text))?;
        Some(TaskText::of(text, name))
    }

    fn lecture(&self, name: &str) -> Option<Result<Lecture, DocumentError>> {
        let mut lecture = Lecture::in_text(&self.uploaded(name)?, name)?;
        // A lecture can name its scenes without the extension of their files.
        for scene in lecture.iter_mut().flat_map(|lecture| &mut lecture.scenes) {
            let file = format!("{}.{EXTENSION}", scene.name);
            if self.uploads.borrow().contains_key(&file) {
                scene.name = file;
            }
        }
        Some(lecture)
    }

    fn __private_lesson(&self, name: &str) -> Option<Result<String, String>> {
        self.uploaded(name).filter(|text| is_lesson(name, text)).map(Ok)
    }

    /// A browser tells only the name of a file, and not its folder.
    fn __private_picture(&self, path: &Path) -> Result<Vec<u8>, PictureError> {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        data_in(&self.uploaded(&name).ok_or(PictureError::NotDropped)?)
    }

    fn __private_stamp(&self, name: &str) -> Option<(String, u128)> {
        // An upload hides the save with its name.
        let is_own = !is_automatic(name) && self.uploaded(name).is_none();
        let text = browser::saved(&place(name)).filter(|_| is_own)?;
        Some((name.to_owned(), digest(&text)))
    }

    fn inform_speaker(&mut self, notes: &SpeakerNotes) -> Result<(), String> {
        let notes = Box::new(notes.clone());
        self.requests
            .borrow_mut()
            .push_back(PageActionRequest::Speak { notes });
        Ok(())
    }

    fn check_ready(&self, name: &str) -> Result<(), String> {
        if name == CHOOSE {
            self.requests.borrow_mut().push_back(PageActionRequest::Open);
            return Err("Choose a file. It opens at once.".to_owned());
        }
        Ok(())
    }

    fn save(&mut self, name: &str, save: &Save, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        self.save_run(name, &save.clone().into(), overwrite)
    }

    /// `name.ron` is downloaded, and a plain name stays in the browser.
    fn save_run(&mut self, name: &str, run: &SavedRun, overwrite: Overwrite) -> Result<PathBuf, Refusal> {
        let failed = |error: SaveError| Refusal::Failed(error.to_string());
        let text = run.text(save::BYTES_MAX).map_err(failed)?;
        let is_file = Path::new(name)
            .extension()
            .is_some_and(|found| found == EXTENSION);
        if is_file || name.contains('/') {
            return self.write(Path::new(name), &text, overwrite);
        }
        // Checks the name.
        shipped().target(name).map_err(failed)?;
        if overwrite == Overwrite::No && browser::saved(&place(name)).is_some() {
            return Err(Refusal::Exists(PathBuf::from(name)));
        }
        if let Some(Err(reason)) = self.load_automatic(name) {
            return Err(Refusal::Failed(format!(
                "A save that can't be read is not replaced. {reason}"
            )));
        }
        keep(&place(name), &text).map_err(Refusal::Failed)?;
        note_date(name);
        Ok(PathBuf::from(name))
    }

    fn save_last(&mut self, save: &Save) -> Result<PathBuf, String> {
        self.save_automatic(LAST, &save.clone().into())
    }

    fn save_previous(&mut self, save: &Save) -> Result<(), String> {
        self.save_automatic(PREVIOUS, &save.clone().into()).map(drop)
    }

    fn load_automatic(&self, name: &str) -> Option<Result<SavedRun, String>> {
        Some(SavedRun::parse(&browser::saved(&place(name))?, name).map_err(|error| error.to_string()))
    }

    fn save_automatic(&mut self, name: &str, run: &SavedRun) -> Result<PathBuf, String> {
        let text = run.text(save::BYTES_MAX).map_err(|error| error.to_string())?;
        keep(&place(name), &text).map(|()| name.into())
    }

    fn path(&self, name: &str, extension: &str) -> PathBuf {
        let path = PathBuf::from(name);
        if path.extension().is_some() {
            path
        } else {
            path.with_extension(extension)
        }
    }

    fn write(&mut self, path: &Path, text: &str, _: Overwrite) -> Result<PathBuf, Refusal> {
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

    fn course_progress(&self) -> Option<Result<String, String>> {
        browser::saved(PROGRESS).map(Ok)
    }

    fn keep_course_progress(&mut self, text: &str) -> Result<(), String> {
        let is_kept = browser::store(PROGRESS, text);
        is_kept
            .then_some(())
            .ok_or_else(|| "this browser refuses. The address names your step".to_owned())
    }

    fn seed(&self) -> u64 {
        browser::seed()
    }
}

/// Maximum size of all automatic saves in a browser, in bytes. Browsers give a site about 5 MB.
const HISTORY_BYTES_MAX: u64 = 2 << 20;

/// The history of the user's work in the browser's storage.
pub(crate) struct BrowserHistorySlots;

impl Slots for BrowserHistorySlots {
    fn size(&self, name: &str) -> Option<u64> {
        browser::saved(&place(name)).map(|text| text.len() as u64)
    }

    fn read(&self, name: &str, most: usize) -> Option<String> {
        let text = browser::saved(&place(name))?;
        Some(String::from_utf8_lossy(&text.as_bytes()[..most.min(text.len())]).into_owned())
    }

    fn write(&self, name: &str, text: &str) -> Result<(), String> {
        keep(&place(name), text)
    }

    fn rename(&self, from: &str, to: &str) -> Result<(), String> {
        let text = browser::saved(&place(from)).ok_or("another tab has moved the save")?;
        self.write(to, &text)?;
        self.remove(from);
        Ok(())
    }

    fn remove(&self, name: &str) {
        browser::remove(&place(name));
    }

    fn limits(&self) -> (u64, u64) {
        (save::BYTES_MAX, HISTORY_BYTES_MAX)
    }

    fn date(&self) -> String {
        browser::date()
    }
}

/// The saves that come with the program. There are no folders here.
pub fn shipped() -> Shelf {
    Shelf::new("", None)
}

/// True for the names that only the program saves under.
fn is_automatic(name: &str) -> bool {
    matches!(shipped().target(name), Err(SaveError::Reserved))
}

/// Returns the date and the name of the user's saves, the latest first.
fn dates() -> Vec<(String, String)> {
    let text = browser::saved(DATES).unwrap_or_default();
    let lines = text.lines().filter_map(|line| line.split_once('\t'));
    lines
        .map(|(date, name)| (date.to_owned(), name.to_owned()))
        .collect()
}

/// Makes a save the latest one.
fn note_date(name: &str) {
    let others = dates().into_iter().filter(|(_, other)| other != name);
    let all = [(browser::date(), name.to_owned())].into_iter().chain(others);
    let lines: Vec<String> = all.map(|(date, name)| format!("{date}\t{name}")).collect();

    // If there is no room, the save only lacks its date.
    browser::store(DATES, &lines.join("\n"));
}

fn place(name: &str) -> String {
    format!("{SAVES}{name}")
}

fn keep(name: &str, text: &str) -> Result<(), String> {
    if browser::store(name, text) {
        Ok(())
    } else {
        Err("This browser has no room for it. Save a file instead, for example as `cluster.ron`.".to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_save_stays_in_the_browser_and_a_file_is_downloaded() {
        let mut store = BrowserStore::default();
        let save = store.load("figure-8").unwrap();
        assert_eq!(
            store.save("mine", &save, Overwrite::No),
            Ok(PathBuf::from("mine"))
        );
        assert!(matches!(
            store.save("mine", &save, Overwrite::No),
            Err(Refusal::Exists(_))
        ));
        assert_eq!(store.load("mine").unwrap(), save);
        assert_eq!(store.list()[0].name, "mine");
        assert!(store.requests.borrow().is_empty());

        store.save("mine.ron", &save, Overwrite::No).unwrap();
        let request = store.requests.borrow_mut().pop_front();
        let Some(PageActionRequest::Download { name, text }) = request else {
            panic!("no download: {request:?}");
        };
        assert_eq!(name, "mine.ron");
        store.uploads.borrow_mut().insert("other.ron".to_owned(), text);
        assert_eq!(store.load("other.ron").unwrap(), save);
        assert!(store.load("other").is_err());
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
    fn own_saves_are_listed_newest_first_with_a_date() {
        let mut store = BrowserStore::default();
        let save = store.load("figure-8").unwrap();
        store.save_last(&save).unwrap();
        browser::store(&place("ancient"), "(nodes: 3)");
        for name in ["b", "a", "c", "b"] {
            store.save(name, &save, Overwrite::Yes).unwrap();
        }

        let rows = store.list();
        let names: Vec<&str> = rows.iter().map(|row| row.name.as_str()).collect();
        assert_eq!(names[..5], ["b", "c", "a", "ancient", "last"]);
        assert_eq!(
            (rows[0].origin.clone(), Some(rows[0].title.clone())),
            (browser::date(), save.title)
        );
        assert_eq!((&*rows[3].title, &*rows[3].origin), ("3 servers", "this browser"));

        let stamp = store.__private_stamp("ancient");
        browser::store(&place("ancient"), "(nodes: 4)");
        assert_ne!(store.__private_stamp("ancient"), stamp);
        assert_eq!(store.__private_stamp(LAST), None);
    }

    #[test]
    fn an_upload_can_be_a_task() {
        let store = BrowserStore::default();
        let task = |text: &str| {
            let mut uploads = store.uploads.borrow_mut();
            uploads.insert("task.ron".to_owned(), text.to_owned());
            drop(uploads);
            store.task("task.ron")
        };
        let found = task("(title: \"Lead\", start: (nodes: 3), goals: [\"a leader\"])");
        let found = found.unwrap().task(None);
        assert_eq!(found.unwrap().title, "Lead");
        let broken = task("(title: \"Lead\", start: (nodes: 3), goals: [])");
        assert!(broken.unwrap().task(None).is_err());
        assert!(task("(nodes: 3)").is_none());
    }

    #[test]
    fn a_file_must_be_dropped_first() {
        let error = BrowserStore::default().load("mine.ron").unwrap_err();
        assert!(error.contains("Drop it on this page"), "{error}");
    }

    #[test]
    fn bad_names_are_refused() {
        let mut store = BrowserStore::default();
        let save = store.load("figure-8").unwrap();
        for name in ["", "last", "<b>"] {
            let saved = store.save(name, &save, Overwrite::No);
            assert!(matches!(saved, Err(Refusal::Failed(_))), "{name}: {saved:?}");
        }
    }
}
