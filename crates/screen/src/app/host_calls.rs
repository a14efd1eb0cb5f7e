//! The methods of [`App`] for links, and for the controls of the web page.

use raft_play_files::teaching::possible::State;
use raft_play_files::teaching::slides::SlideAddress;
use serde::Serialize;

use super::App;
pub use super::activity_handlers::slides::NoteJump;
use super::activity_handlers::{recovery, refresh, slides};
use super::handlers::{reachability, travel};
use crate::activity::UserActivity;
use crate::export::html::{self, PictureExportMode};
use crate::input::palette;
use crate::state::action::Action;
use crate::state::opening::Opening;
use crate::state::overlay::Mode;
use crate::state::view::Overlay;

impl App {
    /// Sets whether the host lays out the slides itself. If it doesn't, `PgDn` goes through a long text
    /// one screenful at a time.
    pub const fn set_laid_out_by_host(&mut self, is_laid_out_by_host: bool) {
        self.workspace.is_laid_out_by_host = is_laid_out_by_host;
    }

    /// Opens a search result. `line` is the command that the result links to, e.g. `open figure-7`.
    pub fn open_search_result(&mut self, line: String) {
        self.workspace.view.toast = None;
        self.visit_search_result(line);
        refresh::refresh_after_action(&mut self.workspace, &mut self.navigator.activity);
    }

    /// Returns the results for the web page's search field, best first, to be serialized as JSON.
    pub fn search(&self, question: &str) -> impl Serialize + use<> {
        palette::search_help(question, &[], &self.workspace.command_scope())
    }

    /// Goes to the note of a scene or a task that a link names. `number` counts from 1.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such note.
    pub fn show_note(&mut self, number: usize, jump: NoteJump) -> Result<(), String> {
        let cx = &mut self.workspace;
        let activity = &mut self.navigator.activity;
        if jump == NoteJump::WithCluster {
            recovery::block_until_past_recovered(cx, activity);
        }
        slides::go_to_note(cx, activity, number, false, jump)?;

        refresh::refresh_after_action(cx, activity);
        Ok(())
    }

    /// Goes to the slide at `address`, e.g. the one that a link or `--from` names.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if there is no such slide.
    pub fn show_slide(&mut self, address: SlideAddress) -> Result<(), String> {
        let UserActivity::Lecture(lecture) = &mut self.navigator.activity else {
            return Err("Only a lecture has slides. Leave out `from`".to_owned());
        };
        lecture.go_to_slide(&mut self.workspace, address)?;

        refresh::refresh_view_and_notes(&mut self.workspace, &mut self.navigator.activity);
        refresh::update_activity_and_autosave(&mut self.workspace, &mut self.navigator.activity, None);
        Ok(())
    }

    /// Renders the current slide as HTML, with its pictures. Returns an empty string if none is shown.
    pub fn render_slide_as_html(&self) -> String {
        let slide = self.navigator.activity.shown_slide(&self.workspace.view);
        slide
            .map(|slide| html::render_slide_text(slide, PictureExportMode::Included))
            .unwrap_or_default()
    }

    /// Takes the file name of the latest screenshot. A web page that shows a different picture than the
    /// screen exports that picture instead.
    pub fn take_export(&mut self) -> Option<String> {
        self.workspace.host_output.exported_file.take()
    }

    /// True if the open window accepts pasted text. In the help, the text begins a search.
    pub fn takes_text(&self) -> bool {
        self.mode().types() || self.mode() == Mode::Help
    }

    /// Goes to a line of the story, and explains it.
    pub fn visit_story_line(&mut self, line: usize) {
        let cx = &mut self.workspace;
        // An open chain of causes stays open, because the line may be one of its steps.
        if !matches!(cx.view.overlay, Some(Overlay::Why(_))) {
            cx.view.overlay = None;
        }
        cx.view.toast = None;

        let has_arrived = cx.run.go_to_line(line);
        let has_succeeded = travel::pause_and_report_jump(cx, has_arrived);
        if has_succeeded {
            self.update(Action::WhyLine(line));
        }
    }

    /// Answers the question that a link asks, with the servers' names from its logs.
    ///
    /// # Errors
    ///
    /// Returns a message for the user if the question is not understood.
    pub fn show_possibility(&mut self, text: &str) -> Result<(), String> {
        let cx = &mut self.workspace;
        let question = reachability::apply_current_labels(cx, State::default()).question(text)?;

        recovery::block_until_past_recovered(cx, &mut self.navigator.activity);
        self.navigator.search_and_show_answer(cx, question, None);
        refresh::refresh_after_action(cx, &mut self.navigator.activity);
        Ok(())
    }

    /// Returns the [`Opening`] that opens the current lecture at its first slide, or `None` if no
    /// lecture is open.
    pub fn opening_of_lecture(&self) -> Option<Opening> {
        let lecture = self.navigator.activity.ongoing_lecture()?;
        match lecture.opening_at_current_slide() {
            Opening::Lecture(name, _) => Some(Opening::Lecture(name, (1, 1))),
            opening => Some(opening),
        }
    }
}

/// Returns a notice for the web page's search field that lists corrected and unknown words.
pub fn format_search_notice(question: &str) -> Option<String> {
    palette::describe_misspelled_query_words(question, &[])
}
