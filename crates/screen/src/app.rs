//! The application state and its update function.
//!
//! [`App`] combines a session (the cluster) with a view (what the user has chosen to see). It
//! changes only in [`App::update`] and [`App::tick`]. The same world, actions and ticks always
//! produce the same scenes. Files are accessed only through the traits in `store::files`. `App` never
//! accesses the terminal.

use std::collections::BTreeMap;

mod act;
mod again;
mod doing;
pub(crate) mod exports;
mod hand;
pub(crate) mod handout;
mod homework;
mod keeping;
mod keys;
mod lesson;
mod links;
mod opening;
mod overlay;
mod panes;
mod point;
mod pointer;
mod possible;
mod recovery;
mod saving;
pub(crate) mod slides;
pub(crate) mod start;
mod time;
pub(crate) mod travel;
mod why;

use raft_play_files::__private::{Names, drill_plan, latest_plan};
use ratatui::layout::Rect;

pub(crate) use doing::Doing;
pub use opening::Navigation;
use overlay::{Touch, Typed};
use pointer::Press;

use crate::activity::Activity;
use crate::activity::context::{self, Messages};
use crate::activity::course::Request;
use crate::activity::free::Free;
use crate::activity::keeping::{Keeping, Leaving};
use crate::activity::notes::with_steps;
pub use crate::activity::playback::NextTurn;
use crate::cluster::filter::Filter;
use crate::cluster::progress::Watcher;
use crate::cluster::session::Recording;
use crate::cluster::session::{Playable, Recovery, Session};
use crate::cluster::simulated::LostMessage;
use crate::cluster::speed;
use crate::cluster::speed::Speed;
use crate::describe::faults::left_by_healing;
use crate::describe::request;
use crate::describe::why::Explanation;
use crate::draw::draw_frame;
use crate::explain::Played;
use crate::input::keymap;
use crate::input::keymap::KeyHint;
use crate::input::palette::Scope;
use crate::language::remedies;
use crate::lesson::Step as Note;
use crate::state::action::{Action, Exit, Size};
use crate::state::course::Learn;
use crate::state::explanation::Arrival;
use crate::state::first_steps::FirstSteps;
use crate::state::frame::Frame;
use crate::state::intent::Intent;
use crate::state::opening::Opening;
use crate::state::overlay::Mode;
use crate::state::prompt::History;
use crate::state::servers::{ONLY_KEY_VALUE, Servers, needs_key_value};
use crate::state::view::{Host, Motion, OpenRow, Overlay, Pace, Scene, Tab, View};
use crate::store::files::Owner;
pub use crate::store::files::Repeat;
use crate::store::host::Overwrite;

/// The application: a cluster, the user's view of it, and the saves.
pub struct App<W: Playable> {
    session: Session<W>,
    view: View,
    files: Owner<W>,
    activity: Activity,
    trail: opening::Trail,
    /// All saves, unfiltered. The open dialog shows those that match its filter.
    shelf: Vec<OpenRow>,
    /// Cached previews of saves, by name. Valid while the open dialog is open.
    previews: BTreeMap<String, Vec<String>>,
    /// The number in the last proposal of [`Action::ProposeNext`].
    proposed: u64,
    messages: Messages,
    size: Size,
    pressed: Option<Press>,
    request: Option<AppRequest>,
    /// The most recent share code.
    shared: Option<String>,
    /// The file of the latest export, until a page has taken it.
    exported: Option<String>,
    /// The input history of each prompt.
    typed: BTreeMap<Mode, History>,
    /// The name of the typed command that is being executed.
    typed_verb: Option<&'static str>,
    /// True while the prompt for a save shows the earlier name, and the user has not touched it.
    is_name_offered: bool,
    /// A recorded run that must be repeated before the user can act.
    to_repeat: Option<Repeat>,
    /// The script of that run, which knows what the run must reach.
    repeated: Option<Box<crate::save::script::Script>>,
    /// Time stands still until the past of an opened save is recovered.
    recovery: Option<Box<Recovery<W>>>,
    keys: keys::Keys,
    keeping: Keeping,
    saving: Option<saving::Saving>,
    /// The window that the palette has replaced. `:export` shows it again.
    covered: Option<Overlay>,
    /// The steps that go with the latest [`Overlay::Because`].
    arrival: Option<Arrival>,
    /// The chain of causes that goes with the latest [`Overlay::Why`], whose line is the chosen step.
    explanation: Option<Explanation>,
    /// True if a page lays out the slides itself, so that their text is never divided into screenfuls.
    is_laid_out_by_host: bool,
}

/// A request to the host of the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppRequest {
    /// Exit the program.
    Leave(Exit),
    /// Suspend the program until the shell resumes it.
    Suspend,
    /// Repaint the whole screen.
    Repaint,
    /// Copy this text to the clipboard.
    Copy(String),
}

/// Start options.
#[derive(Clone, Debug, Default)]
pub struct Start {
    /// True if time is paused at the start.
    pub is_paused: bool,
    /// The speed. `None` selects it automatically.
    pub speed: Option<Speed>,
    /// The program that shows the screen.
    pub host: Host,
    /// The title of the save that was opened.
    pub title: Option<String>,
    /// The notes of the save.
    pub notes: Vec<Note>,
    /// True if the user gets hints for a first cluster. The notes of a save replace them.
    pub first_steps: bool,
    /// The colour theme.
    pub theme: crate::state::view::ThemeName,
    /// True if only ASCII characters can be drawn.
    pub ascii: bool,
    /// How messages are animated.
    pub motion: Motion,
}

impl<W: Playable> App<W> {
    /// Creates an application without an activity.
    fn with(world: W, files: Owner<W>, start: Start) -> Self {
        let mut session = Session::new(world);
        session.end_at(files.get().ends_at());
        let servers = match (session.is_live(), session.snapshot().is_observed) {
            (true, _) => Servers::Live,
            (false, true) => Servers::Recorded,
            (false, false) => Servers::Simulated,
        };
        let (first_steps, notes) = if start.first_steps && start.notes.is_empty() {
            let (first_steps, notes) = FirstSteps::new(session.snapshot());
            (Some(first_steps), notes)
        } else {
            (None, with_steps(start.notes))
        };
        let view = View {
            pace: if start.is_paused {
                Pace::Paused
            } else {
                Pace::Running
            },
            speed: start.speed.unwrap_or(Speed::Auto),
            notes,
            host: start.host,
            title: start.title,
            theme: start.theme,
            ascii: start.ascii,
            motion: start.motion,
            violation: session.violation(),
            servers,
            permitted: files.get().permitted(),
            welcomes: first_steps.is_some(),
            ..View::default()
        };
        let mut free = Box::<Free>::default();
        free.first_steps = first_steps;
        let mut app = Self {
            session,
            view,
            files,
            activity: Activity::Free(free),
            trail: opening::Trail::default(),
            shelf: Vec::new(),
            previews: BTreeMap::new(),
            proposed: 0,
            messages: Messages::default(),
            size: Size {
                width: 80,
                height: 24,
            },
            pressed: None,
            request: None,
            shared: None,
            exported: None,
            typed: BTreeMap::new(),
            typed_verb: None,
            is_name_offered: false,
            to_repeat: None,
            repeated: None,
            recovery: None,
            keys: keys::Keys::default(),
            keeping: Keeping::default(),
            saving: None,
            covered: None,
            arrival: None,
            explanation: None,
            is_laid_out_by_host: false,
        };
        app.cx().begin_keeping(None);
        app
    }

    /// Returns the activity, and everything that it may use.
    fn parts(&mut self) -> (&mut Activity, context::Context<'_, W>) {
        let cx = context::Context {
            session: &mut self.session,
            view: &mut self.view,
            files: self.files.get_mut(),
            messages: &mut self.messages,
            keeping: &mut self.keeping,
            recovery: &mut self.recovery,
            proposed: &mut self.proposed,
        };
        (&mut self.activity, cx)
    }

    fn cx(&mut self) -> context::Context<'_, W> {
        self.parts().1
    }

    /// Must be called after each action, and after each tick with its wall time.
    fn follow(&mut self, wall: Option<std::time::Duration>) {
        self.await_save(std::time::Duration::ZERO);
        let (activity, mut cx) = self.parts();
        activity.follow(&mut cx, wall);
        cx.keep(wall.unwrap_or_default());
    }

    /// Updates the servers that keys act on: the followed leader, and the server that `r` restarts.
    fn follow_servers(&mut self) {
        self.view.last_leader = self.view.followed_leader(self.session.snapshot());
        self.view.stopped_last = self.stopped_last();
        self.view.requests = self.session.requests(request::SHOWN);
        self.view.welcomes &= self.has_first_steps() && self.session.commands().is_empty();
        self.activity.look(self.session.snapshot());
        self.drop_outdated_toast();
    }

    /// Returns the cluster, its story and the view.
    pub fn scene(&self) -> Scene<'_> {
        Frame::of(&self.session, &self.view).scene
    }

    /// Returns everything that a picture needs.
    pub(crate) fn frame(&self) -> Frame<'_> {
        let explains_message = matches!(self.view.overlay, Some(Overlay::Because(_)));
        Frame {
            slide: self.shown_slide(),
            search: self.search(),
            arrival: self.arrival.as_ref().filter(|_| explains_message),
            explanation: self.open_explanation(),
            is_unsaved: self.unsaved().is_some(),
            offers_name: self.offers_name(),
            ..Frame::of(&self.session, &self.view)
        }
    }

    /// Returns the most recently lost messages, oldest first.
    pub fn lost(&self) -> &[LostMessage] {
        self.session.lost()
    }

    /// Returns true if the notes are the hints for a user's first cluster.
    pub fn has_first_steps(&self) -> bool {
        matches!(&self.activity, Activity::Free(free) if free.first_steps.is_some())
    }

    /// Returns what `PgDn` does next. `None` if no lecture runs.
    pub fn next_turn(&self) -> Option<NextTurn> {
        self.activity.next_turn()
    }

    /// Returns true while a note of the lecture is being played.
    pub fn is_playing_note(&self) -> bool {
        self.next_turn() == Some(NextTurn::Skip)
    }

    /// Returns the saves that can be opened.
    pub fn saves(&self) -> Vec<OpenRow> {
        self.list_saves()
    }

    /// Returns the current key mode.
    pub fn mode(&self) -> Mode {
        self.view.mode()
    }

    /// Returns true if there is a request to the host.
    pub fn has_request(&self) -> bool {
        self.request.is_some()
    }

    /// Takes the pending request to the host.
    pub fn take_request(&mut self) -> Option<AppRequest> {
        self.request.take()
    }

    /// Returns the most recent share code. Terminals without a clipboard print it on exit.
    pub fn shared(&self) -> Option<&str> {
        self.shared.as_deref()
    }

    /// Repeats a recorded run up to its last moment, and pauses there.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the run can't be repeated. Time is then paused where the
    /// run stopped.
    pub fn replay(&mut self, recording: Recording<'_>) -> Result<(), String> {
        let Recording {
            commands,
            until,
            events,
        } = recording;
        let replayed = self.session.replay(commands, until, events);
        self.view.pace = Pace::Paused;
        self.view.violation = self.session.violation();
        replayed
    }

    /// Schedules a recorded run for [`catch_up`](Self::catch_up), which can show its progress. It
    /// continues a run that is scheduled already.
    pub fn repeat_later(&mut self, run: Repeat) {
        let mut commands = self.to_repeat.take().unwrap_or_default().commands;
        commands.extend(run.commands);
        self.to_repeat = Some(Repeat { commands, ..run });
    }

    /// Repeats the run that was scheduled by [`repeat_later`](Self::repeat_later). If this fails,
    /// the screen shows why. Also continues to recover the past of an opened save.
    pub fn catch_up(&mut self) {
        let is_behind = self.recovery.is_some() || self.to_repeat.is_some();
        self.recover_and_repeat();

        // A paused screen gets no tick, so the goals of a task would wait for the next key.
        if is_behind {
            self.follow(Some(std::time::Duration::ZERO));
        }
    }

    fn recover_and_repeat(&mut self) {
        self.recover_for_a_frame();
        // The recovered past replaces the session, so it must be complete before commands follow.
        while self.recovery.is_some() && self.to_repeat.is_some() {
            self.recover_for_a_frame();
        }

        let script = self.repeated.take();
        let Some(Repeat {
            commands,
            until,
            events,
            back_to,
        }) = self.to_repeat.take()
        else {
            return;
        };
        let recording = Recording {
            commands: &commands,
            until,
            events,
        };
        if let Err(sentence) = self.replay(recording) {
            self.complain(sentence);
        } else if let Some(at) = back_to {
            self.go_to_time(at);
        } else if let Some(script) = script {
            self.check_repeated(&script);
        }
        self.follow_servers();
    }

    /// Reports the progress of long work to this watcher, which can stop the work.
    pub fn watch(&mut self, watcher: Watcher) {
        self.files.get_mut().watch(&watcher);
        self.session.watch(watcher);
    }

    /// Executes an action.
    pub fn update(&mut self, action: Action) {
        match action {
            // These actions are not a response to the toast, so it stays.
            Action::Resize(_) | Action::Leave(_) | Action::Suspend | Action::Repaint => {
                self.carry_out(action);
            }
            action => {
                let toast = self.view.toast.take();
                if action == Action::Back {
                    self.keeping.asked = None;
                }
                // If an error is shown, `Esc` only closes it.
                let is_read = action == Action::Back
                    && self.view.overlay.is_none()
                    && toast.is_some_and(|toast| toast.is_error);
                if !is_read {
                    self.carry_out(action);
                }
                self.follow_servers();
                self.follow(None);
                self.show_complaint();
            }
        }
        self.read_disk();
    }

    /// Reads the disk of the selected server if the inspector shows it.
    fn read_disk(&mut self) {
        let is_seen = self.view.tab == Tab::Disk && self.has_inspector();
        let node = is_seen
            .then(|| self.view.selected(self.session.snapshot()))
            .flatten();
        self.session.read_disk(node);
    }

    fn carry_out(&mut self, action: Action) {
        if self.played().is_own() && needs_key_value(&action) {
            return self.complain(ONLY_KEY_VALUE);
        }
        if !self.view.servers.allow(&action) {
            return self.complain(self.view.servers.refusal());
        }

        let actions = self.trail.actions;
        self.note_action(&action);
        if self.trail.actions > actions {
            // The user has gone on, and may have forgotten the warning.
            self.keeping.asked.take_if(|asked| *asked == Leaving::Quitting);
        }
        if self.recover_before(&action) {
            let work = self.session.work_done();
            self.execute(action);
            if self.session.work_done() > work {
                self.keeping.asked = None;
            }
        }
    }

    #[expect(clippy::too_many_lines, reason = "one line for each action")]
    fn execute(&mut self, action: Action) {
        match action {
            Action::ToggleRun => self.toggle_run(),
            Action::Run => self.go(Pace::Running),
            Action::Pause => self.pause(),
            Action::NextLine => self.next_line(),
            Action::PreviousLine => self.previous_line(),
            Action::ToMark(step) => self.go_to_mark(step),
            Action::Home => self.go_home(),
            Action::End => self.go_to_end(),
            Action::GoTo(at) => self.go_to_time(at),
            Action::GoToBookmark(name) => self.go_to_bookmark(&name),
            Action::Bookmark(name) => self.bookmark(&name),
            Action::Undo if self.can_return() => self.return_to_left(),
            Action::Undo if self.can_undo_answer() => self.undo_answer(),
            Action::Undo => self.undo(),
            Action::Redo if self.can_redo_edit() => self.redo_edit(),
            Action::Redo => self.redo(),
            Action::Branch(name) => self.show_branch(&name),
            Action::Compare(name) => self.compare(&name, self.session.snapshot().now),
            Action::Slower => {
                let slower = speed::slower(self.speed_now(), self.session.snapshot());
                self.change_speed(slower, "This is the slowest speed.");
            }
            Action::Faster => {
                let faster = speed::faster(self.speed_now(), self.session.snapshot());
                self.change_speed(faster, "This is the fastest speed.");
            }
            Action::SetSpeed(speed) => self.set_speed(speed),
            Action::Pick(id) => self.pick(id),
            Action::PickNeighbour(step) => self.pick_neighbour(step),
            Action::PickLeader => self.pick_leader(),
            Action::FollowLeader => self.select_leader(),
            Action::Back => self.back(),
            Action::OnSelected(verb) => self.on_selected(verb),
            Action::Do(command) => self.command(command),
            Action::ProposeNext => self.propose_next(),
            Action::ToggleWorkload => self.toggle_workload(),
            Action::Propose { to, command } => {
                self.propose(to, &command);
            }
            Action::Words(line) => self.as_typed(&line, |app| app.run_words(&line)),
            Action::Ask(question) => self.ask(question),
            Action::Why => self.why(),
            Action::WhyLine(line) => self.why_line(line),
            Action::WhyOf(thing) => self.why_of(thing, None),
            Action::WhyChosen => self.why_chosen(),
            Action::Help => self.open_help(None),
            Action::TurnNotes(step) => self.turn_notes(step),
            Action::Lecture(name) => self.try_open(Opening::Lecture(name, (1, 1))),
            Action::Learn(action) => self.learn(action),
            Action::Logs(state) => self.type_logs(state),
            Action::EditLogs(edit) => self.edit_logs(edit),
            Action::Possible(question) => self.ask_possible(question),
            Action::PossibleHere(outcome) => self.ask_here(outcome),
            Action::ShowNotes(shown) => self.view.notes.hidden = !shown,
            Action::Scroll(step) => self.scroll(step),
            Action::CycleZoom => self.cycle_zoom(),
            Action::TogglePresenter => self.view.presents = !self.view.presents,
            Action::ToggleFields => self.view.shows_fields = !self.view.shows_fields,
            Action::Zoom(pane) => self.view.zoom = pane,
            Action::Filter(text) => self.session.show_only(Filter::new(&text)),
            Action::OnMessage(verb) => self.on_message(verb),
            Action::ListOnly(id) => self.list_only(id),
            Action::FoldMessages => self.fold_messages(),
            Action::ToggleManual => self.toggle_manual(),
            Action::NextTab if !self.has_inspector() => self.show_tab(self.view.tab),
            Action::NextTab => self.show_tab(self.view.tab.next(self.view.servers)),
            Action::ShowTab(tab) => self.show_tab(tab),
            Action::MoveLink(way) => self.move_link(way),
            Action::MoveSlider(step) => self.move_slider(step),
            Action::MoveFinger(reach) => self.move_finger(reach),
            Action::OnLink(verb) => self.on_link(verb),
            Action::SetTheme(theme) => self.view.theme = theme,
            Action::SetMotion(motion) => self.view.motion = motion,
            Action::Save(name) => self.save(&name, Overwrite::No),
            Action::Open(name) => self.try_open(Opening::Name(name)),
            Action::NewCluster(nodes) => self.try_open(Opening::New(Some(nodes), None)),
            Action::Script(name) => self.script(&name),
            Action::Share(file) => self.share(file.as_deref()),
            Action::Lamport { file, stretch } => self.lamport(&file, stretch),
            Action::Record { file, stretch, steps } => self.record(&file, stretch, steps),
            Action::Grade => self.grade(),
            Action::Answer(question, text) => self.answer(question, &text),
            Action::EditAnswer(question) => self.edit_answer(question),
            Action::Student(name) => self.try_open(Opening::Student(name)),
            Action::HandIn => self.hand_in(),
            Action::Export(name) => self.export(&name),
            Action::Confirm => self.touch(Touch::Confirm),
            Action::Choose(step) => self.touch(Touch::Choose(step)),
            Action::Complete => self.complete(),
            Action::Edit(request) => self.touch(Touch::Type(Typed::Key(request))),
            Action::Paste(text) => self.touch(Touch::Type(Typed::Text(&text))),
            Action::MoveIntoGroup(id) => self.move_into_group(id),
            Action::NewGroup => self.new_group(),
            Action::LinkTo(id) => self.link_to(id),
            Action::Press(place) => self.press(place),
            Action::Drag(place) => self.drag(place),
            Action::Release(place) => self.release(place),
            Action::Wheel(place, step) => self.wheel(place, step),
            Action::Unbound(key) => self.explain_unbound(&key),
            Action::Resize(size) => self.size = size,
            Action::Leave(_) | Action::Suspend if self.view.host == Host::Page => {
                self.complain("Close the page to leave.");
            }
            Action::Leave(exit) => self.quit(exit),
            Action::Suspend => self.suspend(),
            Action::Repaint => self.request = Some(AppRequest::Repaint),
        }
    }

    /// Returns the state machine of the cluster.
    fn played(&self) -> &'static Played {
        self.session.story().played()
    }

    /// Returns the names of the servers.
    fn names(&self) -> &Names {
        self.session.story().names()
    }

    fn area(&self) -> Rect {
        Rect::new(0, 0, self.size.width, self.size.height)
    }

    /// Returns everything that a typed command can refer to.
    pub(crate) fn scope(&self) -> Scope<'_> {
        let snapshot = self.session.snapshot();
        Scope {
            names: self.names(),
            played: self.played(),
            snapshot,
            selected: self.view.selected(snapshot),
            journey: self.session.journey(),
            host: self.view.host,
            servers: self.view.servers,
        }
    }

    /// Returns all keys of the main screen.
    pub fn keys(&self) -> Vec<KeyHint> {
        keymap::help_in(self.view.servers, self.played())
    }

    /// Starts the journal of events and messages to the user, see
    /// [`drain_journal`](Self::drain_journal).
    pub fn keep_journal(&mut self) {
        self.messages.journal = Some(Vec::new());
        self.session.keep_journal();
    }

    /// Returns the journal lines since the last call. Empty if no journal is kept.
    pub fn drain_journal(&mut self) -> Vec<String> {
        self.cx().note_story();
        self.messages
            .journal
            .as_mut()
            .map_or_else(Vec::new, std::mem::take)
    }

    /// Shows a problem outside of the cluster, and ends the journal.
    pub fn warn(&mut self, sentence: &str) {
        self.messages.journal = None;
        self.complain(sentence);
    }

    /// Runs the palette command that a key is bound to.
    fn run_words(&mut self, line: &str) {
        match crate::input::palette::intent(line, &self.scope()) {
            Ok(Intent::Released(action)) => self.carry_out(action),
            Ok(Intent::Help(search)) => self.open_help(Some(search)),
            Ok(Intent::Each(commands)) => self.do_each(commands),
            Ok(Intent::EndFaults) => {
                let commands = remedies(self.session.snapshot(), self.session.own_disks());
                match left_by_healing(self.session.snapshot()) {
                    Some(left) => self.tell(left),
                    None if commands.is_empty() => self.tell("No fault is on"),
                    None => {}
                }
                self.do_each(commands);
            }
            Ok(
                Intent::Open(_)
                | Intent::Figure2(_)
                | Intent::Possible(_)
                | Intent::Wait(_)
                | Intent::Seed(_)
                | Intent::Note(_),
            ) if self.view.servers != Servers::Simulated => {
                self.complain(self.view.servers.refusal());
            }
            Ok(Intent::Open(opening)) => self.try_open(opening),
            Ok(Intent::Figure2(is_plain)) => self.begin_again(is_plain),
            // These are about the whole run, so its past must be there.
            Ok(Intent::Wait(_) | Intent::Note(_) | Intent::Row(_)) if !self.recover_before(&Action::Run) => {}
            Ok(Intent::Wait(wait)) => self.wait(&wait),
            Ok(Intent::Row(step)) => self.move_by_row(step),
            Ok(Intent::Seed(seed)) => self.reseed(seed),
            Ok(Intent::Note(text)) => self.note(text.as_deref()),
            Ok(Intent::Possible(text)) => self.ask_in_words(&text),
            Err(sentence) => self.complain(sentence),
        }
    }

    fn learn(&mut self, action: Learn) {
        let seed = self.session.snapshot().seed;
        let done = match (action, self.parts()) {
            (Learn::Drill, _) => Ok(Some(Request::Open(Opening::quiz(drill_plan(
                latest_plan(seed),
                &[],
            ))))),
            (Learn::Begin(place), _) => {
                let place = place.map(|(chapter, step)| format!("{chapter}.{step}"));
                Ok(Some(Request::Open(Opening::Course(place))))
            }
            (Learn::Quiz(seed), _) => Ok(Some(Request::Open(Opening::Quiz(
                seed.map(crate::quiz::Plan::first),
                crate::quiz::EXERCISES,
            )))),
            (
                action,
                (Activity::Course(learning) | Activity::Quiz(learning) | Activity::Story(learning), mut cx),
            ) => learning.act(&mut cx, action),
            _ => Err("The course is not open. :learn opens it".to_owned()),
        };
        match done {
            Ok(Some(Request::Pick(id))) => self.pick(id),
            Ok(Some(Request::Open(opening))) => self.try_open(opening),
            Ok(Some(Request::Leave)) => self.leave_course(),
            Ok(None) => {}
            Err(sentence) => self.complain(sentence),
        }
    }

    fn explain_unbound(&mut self, key: &str) {
        if self.mode() == Mode::Course {
            self.tell(format!("{key} has no function here. ? gives a hint."));
        } else if self.view.overlay.is_some() {
            self.complain(format!("{key} has no function here. Esc closes this."));
        } else {
            self.complain(format!(
                "{key} has no function. ? lists all keys, : all commands."
            ));
        }
    }

    fn tell(&mut self, text: impl Into<String>) {
        self.cx().tell(text);
    }

    fn tell_keys(&mut self, text: impl Into<String>, for_buttons: impl Into<String>) {
        self.cx().tell_keys(text, for_buttons);
    }

    fn complain(&mut self, text: impl Into<String>) {
        self.cx().complain(text);
    }

    /// Draws a frame. `help` lists all keys. The keys for the key bar are computed here.
    pub fn draw(&self, help: &[KeyHint], frame: &mut ratatui::Frame<'_>) {
        let bar = self.bar(frame.area().width);
        draw_frame(&self.frame(), &self.found_keys(help), &bar, frame);
    }
}

#[cfg(test)]
mod tests;
