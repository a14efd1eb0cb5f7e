//! The calls on an [`App`] that only our own hosts need. `__private` exports them.

use super::App;
use crate::app::handlers::travel;
use crate::cluster::session::Playable;
use crate::state::action::Action;
use crate::state::view::Overlay;

/// Goes to a line of the story, and explains it.
pub fn visit<W: Playable>(app: &mut App<W>, line: usize) {
    // An open chain of causes stays open, because the line may be one of its steps.
    if !matches!(app.workspace.view.overlay, Some(Overlay::Why(_))) {
        app.workspace.view.overlay = None;
    }
    app.workspace.view.toast = None;

    let has_arrived = app.workspace.session.go_to_line(line);
    let has_succeeded = travel::pause_and_report_jump(&mut app.workspace, has_arrived);
    if has_succeeded {
        app.update(Action::WhyLine(line));
    }
}

/// Takes the file name of the latest screenshot. A web page that shows a different picture than the
/// screen exports that picture instead.
pub fn take_export<W: Playable>(app: &mut App<W>) -> Option<String> {
    app.workspace.host_output.exported_file.take()
}
