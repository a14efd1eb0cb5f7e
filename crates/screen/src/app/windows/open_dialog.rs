//! The dialog that lists the saves, previews them, and opens one.

use super::input::{FollowUp, OverlayInput};
use super::search;
use crate::app::handlers::saving;
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::{Host, OpenDialog, OpenRow, Overlay};
use crate::store::files::ScreenFiles;
use crate::workspace::Workspace;

/// Selects a row of the dialog or of its search, whose first results are the rows of the dialog.
pub(super) fn select_row(dialog: &mut OpenDialog, row: usize, files: &ScreenFiles) {
    let is_save = row < dialog.rows.len();
    if is_save {
        dialog.chosen = row;
    }
    dialog.preview = read_preview(dialog, files);

    if let Some(search) = &mut dialog.search {
        search.selected_index = row;
        if is_save {
            search.results[row].details.clone_from(&dialog.preview);
        }
    }
}

/// Returns the preview of the selected row. Each save is read only once.
fn read_preview(dialog: &mut OpenDialog, files: &ScreenFiles) -> Vec<String> {
    match dialog.rows.get(dialog.chosen) {
        Some(row) if row.is_lecture() => {
            vec!["Slides with questions for a class. PgDn goes forward.".to_owned()]
        }
        Some(row) => {
            let cache_entry = dialog.previews.entry(row.name.clone());
            cache_entry
                .or_insert_with(|| files.preview_save(&row.name))
                .clone()
        }
        None => Vec::new(),
    }
}

/// Returns the selected row or the typed path, or `None` if there is neither.
fn find_selected_opening(dialog: &OpenDialog) -> Option<Opening> {
    let filter_text = dialog.filter.value().trim();
    match dialog.rows.get(dialog.chosen) {
        Some(row) if row.is_lecture() => Some(Opening::Lecture(row.name.clone(), (1, 1))),
        Some(row) => Some(Opening::Name(row.name.clone())),
        // If no row matches, the typed text can be a path.
        None if !filter_text.is_empty() => Some(Opening::Name(filter_text.to_owned())),
        None => None,
    }
}

/// Lists the saves, and returns a dialog that shows them all.
pub(super) fn autosave_and_build_open_dialog(cx: &mut Workspace) -> OpenDialog {
    // An automatic save renames the older ones, which must not happen while the user chooses.
    // So save first. A failure can be ignored here, because the header shows it.
    let is_autosave_on = cx.autosave.saver.clock.is_some();
    if is_autosave_on && cx.has_work() && cx.files.can_save_last() {
        let _ = cx.flush_autosave();
    }
    let mut rows = saving::list_saves(cx);

    // Insert the lectures before the included scenes. A web page lists the lectures itself.
    if cx.view.host == Host::Terminal
        && !cx.machine_vtable().is_custom_machine()
        && let Some(first_included) = rows.iter().position(|row| !row.is_user_save())
    {
        rows.splice(first_included..first_included, OpenRow::included_lectures());
    }

    let mut dialog = OpenDialog {
        all_rows: rows.clone(),
        rows,
        ..OpenDialog::default()
    };
    select_row(&mut dialog, 0, &cx.files);
    dialog
}

/// Moves the selection, edits the filter, or asks to open a save.
pub(super) fn handle_open_dialog_input(cx: &mut Workspace, input: OverlayInput<'_>) -> Option<FollowUp> {
    let Some(Overlay::Open(dialog)) = &mut cx.view.overlay else {
        return None;
    };

    match input {
        OverlayInput::MoveSelection(step) => {
            prompt::choose(&mut dialog.chosen, dialog.rows.len(), step);
            select_row(dialog, dialog.chosen, &cx.files);
        }
        OverlayInput::EditLine(edit) => {
            // Take the dialog out of the view meanwhile, because the search borrows all of `cx`.
            let mut dialog = std::mem::take(dialog);
            edit.apply_to(&mut dialog.filter);
            prompt::filter(&mut dialog);
            dialog.search = search::search_for_filter(cx, &dialog);

            let row = dialog.chosen;
            select_row(&mut dialog, row, &cx.files);
            cx.view.overlay = Some(Overlay::Open(dialog));
        }
        OverlayInput::ClickRow(row) if row < dialog.rows.len() => select_row(dialog, row, &cx.files),
        OverlayInput::Confirm => match find_selected_opening(dialog) {
            Some(opening) => return Some(FollowUp::Open(opening)),
            None => cx.show_error("No saves found. Type the path of one."),
        },
        OverlayInput::ClickRow(_) | OverlayInput::ClickServer(_) => {}
    }
    None
}
