//! raft-play in a web page: the class [`Lab`], which the scripts in `web/page/` use.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**
//!
//! `host.js` owns the lab: it loads the module, runs the clock, and does what `takeRequest` asks for.
//! Two views show it: `surface.js` draws `view()`, and `text.js` paints `rows()`.
//!
//! ```text
//! new Lab(options)           options: JSON, see `PageStartOptions`. Throws a sentence if `open` can't be opened.
//! lab.tick(nowMs)            lets the cluster run. Returns the milliseconds until the next frame, or -1
//!                            to sleep until the next input.
//! lab.view(first)            the moment as JSON, for the graphical view (`raft_play_screen::hosts::page`).
//!                            `first` is the first log column. Without it, the newest are included
//! lab.rows()                 the changed rows of the text screen as JSON, see `paint::PaintChanges`
//! lab.repaint()              makes the next `rows()` return all rows
//! lab.command(text)          runs a command of the palette, for example "crash leader". Returns the
//!                            message that the screen shows, or ""
//! lab.why(event)             explains an event by its ID in `view().story`
//! lab.visit(event)           goes to an event, and explains it
//! lab.runTo(ms)              lets the cluster run up to a virtual time at once
//! lab.isError()              true if that message is an error
//! lab.message()              that message, for inputs that return something else
//! lab.addFile(name, text)    adds a file from the user's computer. Returns true if it is a lecture
//! lab.openFile(name)         opens an added file: a save, a task or a lecture. Returns the message
//! lab.saveAutomatically()    from now on, keeps the cluster in the browser after each action
//! lab.leave()                keeps the cluster in the browser, because the page may be closed
//! lab.position()             the parts of the address that follow the screen, as JSON
//! lab.isUnsaved()            true if closing the page would lose work
//! lab.seek(seconds)          moves the time line
//! lab.key(name, ctrl, alt, shift)   a key press, named like `KeyboardEvent.key`. Returns false if the
//!                            page should leave the key to the browser
//! lab.tap(server)            a click on a server: selects it, or answers the question that is open
//! lab.paste(text)
//! lab.pointer(kind, column, row)    kind: "down", "move", "up", "back" or "forward" (the wheel).
//!                            Returns true while something is dragged
//! lab.resize(columns, rows)  the size of the text screen
//! lab.types()                true if keys type text now: a phone shows its keyboard
//! lab.takeRequest()          a request to the page as JSON, see `PageActionRequest`. Call it after each `tick`,
//!                            `command`, `key` and `pointer`, until it returns `undefined`
//! ```
//!
//! The crate is separate because the code that wasm-bindgen generates is unsafe, which the other crates
//! forbid.

mod browser;
mod keys;
mod paint;
mod places;
mod saves;
mod search;
mod slides;
mod store;
mod windows;

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use paint::PagePainter;
use places::StoredScreen;
use raft_consensus::Rule;
use raft_consensus::types::{NodeId, VirtualTime};
use raft_play_files::save::SavedRun;
use raft_play_files::save::script::check_student;
use raft_play_files::save::share::Begun;
use raft_play_files::teaching::lecture::{Lecture, SpeakerNotes};
use raft_play_files::teaching::quiz;
use raft_play_files::teaching::slides::{SlideAddress, is_markdown_lecture, unpack_lecture};
use raft_play_screen::app::host_calls::NoteJump;
use raft_play_screen::app::{App, AppRequest, Start};
use raft_play_screen::cluster::backend::ClusterBackend;
use raft_play_screen::cluster::session::RewindableCluster;
use raft_play_screen::cluster::story::TimeDirection;
use raft_play_screen::export::picture::Ink;
use raft_play_screen::input::key::{KeyCode, Modifiers};
use raft_play_screen::input::keymap::{self, KeyHint, Mode, UserKeys, UserLine};
use raft_play_screen::state::action::{Action, Place, Size};
use raft_play_screen::state::opening::Opening;
use raft_play_screen::state::view::{Host, ThemeName};
use raft_play_screen::store::begin::cluster_at;
use raft_play_screen::store::files::ScreenFiles;
use raft_play_screen::store::history::Slots;
use raft_simulator::playground::{HostKind, MachineVtable};
use ratatui::Terminal;
use ratatui::backend::{Backend as _, TestBackend};
use serde::{Deserialize, Serialize};
use store::{BrowserHistorySlots, BrowserStore, PageActionRequests, UploadedFiles};
use wasm_bindgen::prelude::*;

/// How the page starts the lab.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
#[serde(rename = "Options")]
struct PageStartOptions {
    /// Columns of the text screen.
    columns: u16,
    /// Rows of the text screen.
    rows: u16,
    /// Seed of a new cluster. A random one if it is missing.
    #[serde(default)]
    seed: Option<u64>,
    /// Number of servers of a new cluster.
    #[serde(default)]
    nodes: Option<u64>,
    /// Content to open instead of a new cluster: `scene=figure-8`, `share=rp1.…`,
    /// `lecture=45-minutes`, `task=lost-value`, `learn=`, `learn=3.2`, `quiz=`, `quiz=7` or
    /// `logs=1 1 / 1 / -`.
    #[serde(default)]
    open: Option<String>,
    /// The name that decides the variant of a task.
    #[serde(default)]
    student: Option<String>,
    /// A question about the logs of `open`. An empty one asks if they can occur.
    #[serde(default)]
    possible: Option<String>,
    /// A save to open instead of all that: what the user had made of it before the page was loaded again.
    #[serde(default)]
    resume: Option<String>,
    /// The place in a lecture, the course or a quiz from before the page was loaded again, as JSON.
    #[serde(default)]
    place: Option<String>,
    /// The scene and the note with which a lecture begins, from 1.
    #[serde(default)]
    from: Option<(usize, usize)>,
    /// True if that note is played already.
    #[serde(default)]
    played: bool,
    /// Names and texts of files that the user added before the page was loaded again.
    #[serde(default)]
    files: Vec<(String, String)>,
    /// True inside another page, which keeps no history of the work.
    #[serde(default)]
    embedded: bool,
    /// The colours of the text screen.
    theme: Theme,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Theme {
    Light,
    Dark,
}

/// A request of the lab to the page.
#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
enum PageActionRequest {
    /// Copy a link to this page with `#share=` and this code.
    Copy {
        /// The share code.
        code: String,
        /// True if it contains a Markdown lecture, whose link names the current slide.
        #[serde(rename = "isLesson", skip_serializing_if = "std::ops::Not::not")]
        is_markdown: bool,
    },
    /// Copy a link to this page with these parameters.
    Link {
        /// Their names and values.
        address: Vec<(&'static str, String)>,
    },
    /// Save a text as a file on the user's computer.
    Download {
        /// Name of the file.
        name: String,
        /// Its content.
        text: String,
    },
    /// Save the view on the screen as a picture.
    Export {
        /// Name of the file.
        name: String,
        /// The picture of the text screen.
        text: String,
    },
    /// Let the user choose files, and open them.
    Open,
    /// Add an entry to the browser's history, because the user has opened something else.
    Navigate {
        /// Parameters of the new address.
        address: Vec<(&'static str, String)>,
        /// The state with which the current entry resumes.
        left: StoredScreen,
    },
    /// Show the notes of a lecture to the speaker.
    Speak {
        /// The new notes.
        notes: Box<SpeakerNotes>,
    },
}

/// Maximum time spent on simulating the cluster between two frames.
const WORK_LIMIT: Duration = Duration::from_millis(12);
/// Number of servers in a new cluster.
const DEFAULT_NODE_COUNT: u64 = 5;

type PageApp = App;

/// The playground as a JavaScript class. The module documentation lists its methods.
#[wasm_bindgen]
pub struct Lab {
    app: PageApp,
    terminal: Terminal<TestBackend>,
    painter: PagePainter,
    help: Vec<KeyHint>,
    theme: Theme,
    last_tick: Option<Duration>,
    requests: PageActionRequests,
    uploads: UploadedFiles,
    /// Why the lecture has not opened at the slide that its link names.
    link_problem: Option<String>,
}

#[wasm_bindgen]
impl Lab {
    /// Starts a cluster, or opens a scene or a share code.
    #[wasm_bindgen(constructor)]
    pub fn new(options: &str) -> Result<Lab, String> {
        browser::install_panic_hook();
        keymap::install(browser_key_overrides()?);
        let options: PageStartOptions = serde_json::from_str(options).map_err(|error| error.to_string())?;
        let opening = options.parse_opening()?;
        let start_slide = options.find_start_slide();

        // The lab shares the request queue and the uploads with the app's store.
        let requests = PageActionRequests::default();
        let uploads = UploadedFiles::default();
        uploads.borrow_mut().extend(options.files);
        let store = BrowserStore {
            requests: Rc::clone(&requests),
            uploads: Rc::clone(&uploads),
        };

        // Create the app.
        let files = ScreenFiles {
            student: options.student.filter(|name| check_student(name).is_ok()),
            ..ScreenFiles::blank(store, HostKind::Inline)
        };
        let start = Start {
            host: Host::Page,
            first_steps: true,
            theme: match options.theme {
                Theme::Light => ThemeName::Light,
                Theme::Dark => ThemeName::Dark,
            },
            // A place that can't be read comes from another version. The address still names the step.
            place: options.place.and_then(|json| serde_json::from_str(&json).ok()),
            ..Start::default()
        };
        let history: Option<Arc<dyn Slots>> = if options.embedded {
            None
        } else {
            Some(Arc::new(BrowserHistorySlots))
        };
        let mut app =
            App::showing(opening, files, history, None, start).map_err(|error| error.to_string())?;
        let link_problem = start_slide.and_then(|slide| slides::show_nearest_slide(&mut app, slide).err());

        // Set the limit first, because the search for `possible` needs it.
        app.limit_work(WORK_LIMIT, browser::CLOCK);
        if options.resume.is_none()
            && let Some(question) = options.possible
        {
            app.show_possibility(&question)?;
            // Discard the navigation, because the URL already names this question.
            app.take_navigation();
        }

        let Ok(terminal) = Terminal::new(TestBackend::new(options.columns, options.rows));
        let mut lab = Self {
            app,
            terminal,
            painter: PagePainter::default(),
            help: keymap::help(),
            theme: options.theme,
            last_tick: None,
            requests,
            uploads,
            link_problem,
        };
        lab.resize(options.columns, options.rows);
        Ok(lab)
    }

    /// Advances the cluster to the real time `now_ms`. Returns the milliseconds until the next
    /// frame, or -1 to sleep until the next input.
    pub fn tick(&mut self, now_ms: f64) -> f64 {
        self.app.catch_up();

        let now = Duration::try_from_secs_f64(now_ms / 1_000.0).unwrap_or_default();
        let previous_tick = self.last_tick.unwrap_or(now);
        self.last_tick = Some(now);
        self.app.tick(now.saturating_sub(previous_tick));

        match self.app.rests_for() {
            Some(delay) => delay.as_secs_f64() * 1_000.0,
            None => -1.0,
        }
    }

    /// Adds a file that the user dropped on the page or chose. Returns true if it is a lecture. Its
    /// scenes can be other added files.
    #[wasm_bindgen(js_name = addFile)]
    pub fn add_file(&mut self, name: String, text: String) -> bool {
        let text = raft_play_files::save::text::tidy(text);
        let is_lecture = is_markdown_lecture(&name, &text) || Lecture::in_text(&text, &name).is_some();
        self.uploads.borrow_mut().insert(name, text);
        is_lecture
    }

    /// Opens a file from `addFile`, and returns the message that the screen shows. A new version of the
    /// open lecture continues at the current slide.
    #[wasm_bindgen(js_name = openFile)]
    pub fn open_file(&mut self, name: String) -> String {
        // Markdown is presented at once, so that the teacher can give its link to the class.
        let is_markdown_file = self
            .uploads
            .borrow()
            .get(&name)
            .is_some_and(|text| is_markdown_lecture(&name, text));
        let current_slide = slides::find_slide_of_open_lecture(&self.app, &name);
        let opening = if is_markdown_file {
            Opening::Lecture(name, (1, 1))
        } else {
            Opening::Name(name)
        };

        self.app.update(Action::Open(opening));
        if let Some(slide) = current_slide
            && !self.is_error()
        {
            // The edit can have removed that slide, which is no mistake.
            let _ = slides::show_nearest_slide(&mut self.app, slide);
        }
        self.message()
    }

    /// Saves the cluster in the browser as `last`, because the page may be about to close.
    pub fn leave(&mut self) {
        // There is no time left to show an error.
        let _ = self.app.leave();
    }

    /// Turns on saving the cluster in the browser after each action.
    #[wasm_bindgen(js_name = saveAutomatically)]
    pub fn save_automatically(&mut self) {
        self.app.save_automatically(browser::CLOCK);
    }

    /// Returns the URL parameters that track what the screen shows, as JSON.
    pub fn position(&self) -> String {
        to_json(&self.app.position())
    }

    /// True if closing the page would lose work, because saving fails.
    #[wasm_bindgen(js_name = isUnsaved)]
    pub fn is_unsaved(&self) -> bool {
        self.app.unsaved().is_some()
    }

    /// Returns the position of the note that has this number in a link to a scene.
    #[wasm_bindgen(js_name = notePosition)]
    pub fn note_position(scene: &str, number: usize) -> usize {
        raft_play_files::teaching::lecture::note_position(scene, number)
    }

    /// Goes to a note of a scene or a task, by its position from 1. Unless `keeps_cluster` is true, a
    /// scene shows the cluster of that note. Returns false if there is no such note.
    #[wasm_bindgen(js_name = showNote)]
    pub fn show_note(&mut self, position: usize, keeps_cluster: bool) -> bool {
        let jump = if keeps_cluster {
            NoteJump::TextOnly
        } else {
            NoteJump::WithCluster
        };
        self.app.show_note(position, jump).is_ok()
    }

    /// Returns the current state as JSON, for the graphical view. `first_log_column` scrolls the
    /// logs. Without it, the newest entries are included.
    pub fn view(&self, first_log_column: Option<u32>) -> String {
        to_json(&self.app.stage(first_log_column.map(u64::from)))
    }

    /// Draws the text screen, and returns the changes since the last call as JSON.
    pub fn rows(&mut self) -> String {
        let ink = match self.theme {
            Theme::Light => Ink {
                ground: "#ffffff",
                text: "#000000",
            },
            Theme::Dark => Ink {
                ground: "#000000",
                text: "#e0e0e0",
            },
        };
        let frame = self.terminal.draw(|frame| self.app.draw(&self.help, frame));
        let mut changes = match frame {
            Ok(frame) => self.painter.collect_changes(frame.buffer, ink),
            // A buffer in memory has no errors.
            Err(error) => match error {},
        };

        // Show the cursor only while the user is typing.
        if self.types() {
            let cursor = self.terminal.backend_mut().get_cursor_position();
            changes.cursor = cursor.ok().map(|position| (position.x, position.y));
        }
        if let Some(latest_line) = self.app.frame_input().story.last() {
            changes.news.clone_from(&latest_line.long);
        }
        to_json(&changes)
    }

    /// Makes the next call of `rows` return all rows.
    pub fn repaint(&mut self) {
        self.painter.forget_rows();
    }

    /// Runs a command of the palette, and returns the message that the screen shows.
    pub fn command(&mut self, text: &str) -> String {
        self.app.update(Action::Words(text.to_owned()));
        self.message()
    }

    /// Checks the format of an answer to a task's question. Returns a hint, or "" if it is fine.
    pub fn remark(&self, question: usize, text: &str) -> String {
        self.app.remark_on(question, text).unwrap_or_default()
    }

    /// Explains an event of the story. `event` is its ID in the view.
    pub fn why(&mut self, event: u32) {
        if let Some(line) = self.find_story_line(event) {
            self.app.update(Action::WhyLine(line));
        }
    }

    /// Goes to an event of the story, and explains it.
    pub fn visit(&mut self, event: u32) {
        if let Some(line) = self.find_story_line(event) {
            self.app.visit_story_line(line);
        }
    }

    /// Returns the index of the story line with this ID, or `None` if the story has dropped it.
    fn find_story_line(&self, event: u32) -> Option<usize> {
        self.app.frame_input().story.find_line_by_number(event.into())
    }

    /// Lets the cluster run up to a virtual time at once, unless it stops before.
    #[wasm_bindgen(js_name = runTo)]
    pub fn run_to(&mut self, milliseconds: f64) {
        // In slow motion, a long tick lasts less than `NEAR_TARGET` of virtual time.
        const LONG_TICK: Duration = Duration::from_millis(20);
        const SHORT_TICK: Duration = Duration::from_micros(500);
        const NEAR_TARGET: Duration = Duration::from_millis(3);

        let since_start = Duration::try_from_secs_f64(milliseconds / 1_000.0).unwrap_or_default();
        let target = VirtualTime::default().after(since_start);

        // Use short ticks near the target, so that the cluster does not overshoot it by much.
        while self.app.runs() && self.app.cluster().now < target {
            let remaining = target.since(self.app.cluster().now);
            let tick = if remaining < NEAR_TARGET {
                SHORT_TICK
            } else {
                LONG_TICK
            };
            self.app.tick(tick);
        }
    }

    /// Returns the message that the screen shows, or "".
    pub fn message(&self) -> String {
        let toast = self.app.frame_input().view.toast.as_ref();
        toast.map_or_else(String::new, |toast| toast.text.clone())
    }

    /// True if the message on the screen is an error.
    #[wasm_bindgen(js_name = isError)]
    pub fn is_error(&self) -> bool {
        let toast = self.app.frame_input().view.toast.as_ref();
        toast.is_some_and(|toast| toast.is_error)
    }

    /// Returns the hash of the trace up to this moment. Equal hashes mean equal runs.
    #[wasm_bindgen(js_name = traceHash)]
    pub fn trace_hash(&self) -> String {
        format_trace_hash(self.app.cluster().trace_hash)
    }

    /// Moves the timeline to a virtual time.
    pub fn seek(&mut self, seconds: f64) {
        let since_start = Duration::try_from_secs_f64(seconds).unwrap_or_default();
        let target = VirtualTime::default().after(since_start);
        self.app.update(Action::GoTo(target));
    }

    /// Handles a key press. Returns false if the browser should handle it instead.
    pub fn key(&mut self, name: &str, ctrl: bool, alt: bool, shift: bool) -> bool {
        let modifiers = Modifiers {
            control: ctrl,
            alt,
            command: false,
        };
        let Some(press) = keys::parse_key_press(name, modifiers, shift) else {
            return false;
        };

        // Ctrl-U clears the search in the help, which has no binding for it. Look it up in another
        // mode, so that it is not left to the browser.
        let mode = match self.app.mode() {
            Mode::Help if ctrl && name == "u" => Mode::Open,
            mode => mode,
        };
        match keymap::action(mode, press) {
            // These actions only make sense in a terminal.
            Some(Action::Leave(_) | Action::Suspend | Action::Repaint) => return false,
            // Shortcuts of the browser, such as Ctrl-T and F5.
            None if ctrl || alt || matches!(press.code, KeyCode::F(_)) => return false,
            Some(_) | None => self.app.press_key(press),
        }
        true
    }

    /// Handles a click on a server: selects it, or answers the open prompt with it.
    pub fn tap(&mut self, server: u32) {
        let id = NodeId::new(u64::from(server));
        let action = match self.app.mode() {
            Mode::Partition => Action::MoveIntoGroup(id),
            Mode::Link => Action::LinkTo(id),
            Mode::Messages => Action::ListOnly(id),
            _ => Action::Pick(id),
        };
        self.app.update(action);
    }

    /// Inserts pasted text, if the screen accepts text at the moment.
    pub fn paste(&mut self, text: &str) {
        if self.app.takes_text() {
            self.app.update(Action::Paste(text.to_owned()));
        }
    }

    /// Handles a mouse or touch event on the text screen. Returns true while something is dragged.
    pub fn pointer(&mut self, kind: &str, column: u16, row: u16) -> bool {
        let place = Place { column, row };
        let action = match kind {
            "down" => Action::Press(place),
            "move" => Action::Drag(place),
            "up" => Action::Release(place),
            "back" => Action::Wheel(place, TimeDirection::Back),
            "forward" => Action::Wheel(place, TimeDirection::Forward),
            _ => return false,
        };
        self.app.update(action);
        self.app.is_dragging()
    }

    /// Changes the size of the text screen.
    pub fn resize(&mut self, columns: u16, rows: u16) {
        let width = columns.clamp(1, SIDE_MAX);
        let height = rows.clamp(1, SIDE_MAX);
        self.terminal.backend_mut().resize(width, height);
        self.painter.forget_rows();
        self.app.update(Action::Resize(Size { width, height }));
    }

    /// True if the screen is waiting for typed text, so that a phone should show its keyboard.
    pub fn types(&self) -> bool {
        self.app.mode().types()
    }

    /// Returns the next request to the page, as JSON.
    #[wasm_bindgen(js_name = takeRequest)]
    pub fn take_request(&mut self) -> Option<String> {
        if let Some(navigation) = self.app.take_navigation() {
            return Some(to_json(&PageActionRequest::Navigate {
                address: navigation.address,
                left: navigation.left.into(),
            }));
        }

        if let Some(request) = self.requests.borrow_mut().pop_front() {
            // The store queues a screenshot like any other download. The page must know the
            // difference, because it may export its graphical view instead.
            let screenshot_name = self.app.take_export();
            let request = match request {
                PageActionRequest::Download { name, text } if screenshot_name.as_ref() == Some(&name) => {
                    PageActionRequest::Export { name, text }
                }
                request => request,
            };
            return Some(to_json(&request));
        }

        match self.app.take_request()? {
            AppRequest::Copy(code) => {
                let is_markdown = unpack_lecture(&code).is_some();
                Some(to_json(&PageActionRequest::Copy { code, is_markdown }))
            }
            AppRequest::CopyLink(address) => Some(to_json(&PageActionRequest::Link { address })),
            AppRequest::Repaint => {
                self.repaint();
                None
            }
            // A page can neither quit nor be suspended.
            AppRequest::Leave(_) | AppRequest::Suspend => None,
        }
    }
}

/// The most columns and rows of the text screen.
const SIDE_MAX: u16 = 500;

impl PageStartOptions {
    /// Returns the slide to go to after a lecture has opened.
    fn find_start_slide(&self) -> Option<SlideAddress> {
        if self.resume.is_some() {
            return None;
        }

        Some(SlideAddress {
            numbers: self.from?,
            is_played: self.played,
        })
    }

    /// Returns what the page opens first: the run in `resume`, or else the content that `open`
    /// names, e.g. `scene=figure-8`, or else a new cluster.
    fn parse_opening(&self) -> Result<Opening, String> {
        if let Some(text) = &self.resume {
            let run = SavedRun::parse(text, "your run", MachineVtable::key_value())
                .map_err(|error| error.to_string())?;
            return Ok(Opening::Run(Box::new(run)));
        }
        let Some(open) = &self.open else {
            return Ok(Opening::New(self.nodes, self.seed));
        };

        let (kind, value) = open.split_once('=').unwrap_or((open, ""));
        Ok(match kind {
            "scene" => Opening::Name(value.to_owned()),
            "task" => Opening::Name(format!("task {value}")),
            "share" => Opening::Code(value.to_owned()),
            "lecture" => Opening::Lecture(value.to_owned(), (1, 1)),
            "learn" if value.is_empty() => Opening::Course(None),
            "learn" => Opening::Course(Some(value.to_owned())),
            "quiz" if value.is_empty() => Opening::Quiz(None, quiz::EXERCISES),
            "quiz" => {
                let plan = value.parse()?;
                Opening::Quiz(Some(plan), plan.usual_count())
            }
            "without" => Opening::Without(raft_play_files::language::parse_rule(value)?),
            "logs" => Opening::Logs(value.parse()?, None),
            other => {
                return Err(format!(
                    "This page can't open `{other}`. A link ends with #scene=, #lecture=, #task=, #learn or #share="
                ));
            }
        })
    }
}

/// Returns the key bindings that differ from a terminal. A page can't quit, and F5 belongs to the
/// browser.
fn browser_key_overrides() -> Result<UserKeys, String> {
    let bind = |command: &str, keys: Vec<keymap::Key>| UserLine {
        words: command.to_owned(),
        keys,
    };
    UserKeys::new(vec![
        bind("quit", Vec::new()),
        bind("presenter", vec![keymap::Key::Char('P')]),
    ])
}

/// Returns the names of the built-in scenes.
#[wasm_bindgen(js_name = sceneNames)]
pub fn scene_names() -> Vec<String> {
    store::built_in_saves()
        .list()
        .into_iter()
        .map(|scene| scene.name)
        .collect()
}

/// Returns the Raft rules that the user can break, as JSON. Each has a keyword, a description and a
/// source.
#[wasm_bindgen]
pub fn rules() -> String {
    let rows: Vec<_> = Rule::ALL
        .iter()
        .copied()
        .map(|rule| [rule.word(), rule.sentence(), rule.section()])
        .collect();
    to_json(&rows)
}

/// Returns the names of the built-in lectures.
#[wasm_bindgen(js_name = lectureNames)]
pub fn lecture_names() -> Vec<String> {
    raft_play_files::teaching::slides::lecture_names()
        .map(str::to_owned)
        .collect()
}

/// Runs a scene or a new cluster for some seconds, and returns the hash of its trace. The terminal
/// must get the same one: `raft-play run --format json`.
#[wasm_bindgen(js_name = runHash)]
pub fn run_hash(scene: Option<String>, seed: u32, seconds: u32) -> Result<String, String> {
    let origin = match scene {
        Some(name) => Begun::Shipped(name),
        None => Begun::Fresh {
            nodes: DEFAULT_NODE_COUNT,
            seed: u64::from(seed),
        },
    };
    let world = cluster_at(&origin).map_err(|error| error.to_string())?;
    let mut session = RewindableCluster::new(ClusterBackend::from(world));

    let duration = Duration::from_secs(u64::from(seconds));
    let end = session.cluster().now.after(duration);
    session.replay(&[], end, u32::MAX)?;
    Ok(format_trace_hash(session.cluster().trace_hash))
}

/// Formats a hash as 32 hex digits, like the reports of `raft-play run`.
fn format_trace_hash(hash: u128) -> String {
    format!("{hash:032x}")
}

fn to_json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("the page's data have string keys")
}

#[cfg(test)]
#[path = "../../crates/screen/tests/keeping/pairs.rs"]
mod pairs;
#[cfg(test)]
mod tests;
