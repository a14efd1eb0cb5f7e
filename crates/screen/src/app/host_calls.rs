//! The calls on an [`App`] that only our own hosts need.

use raft_play_files::teaching::slides::SlideAddress;
use serde::Serialize;

use super::App;
pub use super::activity_handlers::slides::NoteJump;
use super::activity_handlers::{recovery, refresh, slides};
use super::handlers::travel;
use crate::activity::UserActivity;
use crate::cluster::session::Playable;
use crate::export::html::{self, PictureExportMode};
use crate::input::palette;
use crate::state::action::Action;
use crate::state::overlay::Mode;
use crate::state::view::Overlay;

/// Goes to a line of the story, and explains it.
pub fn visit<W: Playable>(app: &mut App<W>, line: usize) {
    let cx = &mut app.workspace;
    // An open chain of causes stays open, because the line may be one of its steps.
    if !matches!(cx.view.overlay, Some(Overlay::Why(_))) {
        cx.view.overlay = None;
    }
    cx.view.toast = None;

    let has_arrived = cx.session.go_to_line(line);
    let has_succeeded = travel::pause_and_report_jump(cx, has_arrived);
    if has_succeeded {
        app.update(Action::WhyLine(line));
    }
}

/// Takes the file name of the latest screenshot. A web page that shows a different picture than the
/// screen exports that picture instead.
pub fn take_export<W: Playable>(app: &mut App<W>) -> Option<String> {
    app.workspace.host_output.exported_file.take()
}

/// Goes to the slide at `address`, e.g. the one that a link or `--from` names.
///
/// # Errors
///
/// Returns a message for the user if there is no such slide.
pub fn show_place<W: Playable>(app: &mut App<W>, address: SlideAddress) -> Result<(), String> {
    let UserActivity::Lecture(lecture) = &mut app.navigator.activity else {
        return Err("Only a lecture has slides. Leave out `from`".to_owned());
    };
    lecture.go_to_slide(&mut app.workspace, address)?;

    refresh::refresh_view_and_notes(&mut app.workspace, &mut app.navigator.activity);
    refresh::update_activity_and_autosave(&mut app.workspace, &mut app.navigator.activity, None);
    Ok(())
}

/// Goes to the note of a scene or a task that a link names. `number` counts from 1.
///
/// # Errors
///
/// Returns a message for the user if there is no such note.
pub fn show_note<W: Playable>(app: &mut App<W>, number: usize, jump: NoteJump) -> Result<(), String> {
    let cx = &mut app.workspace;
    let activity = &mut app.navigator.activity;
    if jump == NoteJump::WithCluster {
        recovery::block_until_past_recovered(cx, activity);
    }
    slides::go_to_note(cx, activity, number, false, jump)?;

    refresh::refresh_after_action(cx, activity);
    Ok(())
}

/// Sets whether the host lays out the slides itself. If it doesn't, `PgDn` goes through a long text
/// one screenful at a time.
pub const fn lay_out_by_host<W: Playable>(app: &mut App<W>, is_laid_out_by_host: bool) {
    app.workspace.is_laid_out_by_host = is_laid_out_by_host;
}

/// Renders the current slide as HTML, with its pictures. Returns an empty string if none is shown.
pub fn slide_html<W: Playable>(app: &App<W>) -> String {
    let slide = app.navigator.activity.shown_slide(&app.workspace.view);
    slide
        .map(|slide| html::render_slide_text(slide, PictureExportMode::Included))
        .unwrap_or_default()
}

/// Returns the results for the web page's search field, best first, to be serialized as JSON.
pub fn results_for<W: Playable>(app: &App<W>, question: &str) -> impl Serialize + use<W> {
    palette::search_help(question, &[], &app.workspace.command_scope())
}

/// Returns a notice for the web page's search field that lists corrected and unknown words.
pub fn format_search_notice(question: &str) -> Option<String> {
    palette::describe_misspelled_query_words(question, &[])
}

/// Opens a search result. `line` is the command that the result links to, e.g. `open figure-7`.
pub fn open_result<W: Playable>(app: &mut App<W>, line: String) {
    app.workspace.view.toast = None;
    app.visit_search_result(line);
    refresh::refresh_after_action(&mut app.workspace, &mut app.navigator.activity);
}

/// True if the open window accepts pasted text. In the help, the text begins a search.
pub fn takes_text<W: Playable>(app: &App<W>) -> bool {
    app.mode().types() || app.mode() == Mode::Help
}
