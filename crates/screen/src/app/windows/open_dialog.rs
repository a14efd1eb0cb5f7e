//! The dialog that lists the saves, previews them, and opens one.

use std::collections::BTreeMap;

use super::WindowStates;
use super::input::{FollowUp, OverlayInput};
use crate::app::handlers::saving;
use crate::cluster::session::Playable;
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::{Host, OpenDialog, OpenRow, Overlay};
use crate::store::files::ScreenFiles;
use crate::workspace::Workspace;

/// The rows and previews that the open dialog has read since it was opened.
#[derive(Default)]
pub(super) struct OpenDialogState {
    /// All saves. The dialog shows those that match its filter.
    all_rows: Vec<OpenRow>,
    /// The cached previews, by the name of the save.
    previews: BTreeMap<String, Vec<String>>,
}

impl OpenDialogState {
    /// Loads the preview of the selected row into the dialog. Each save is read only once.
    fn load_preview<W: Playable>(&mut self, dialog: &mut OpenDialog, files: &dyn ScreenFiles<W>) {
        dialog.preview = match dialog.rows.get(dialog.chosen) {
            Some(row) if row.is_lecture() => {
                vec!["Slides with questions for a class. PgDn goes forward.".to_owned()]
            }
            Some(row) => {
                let cache_entry = self.previews.entry(row.name.clone());
                cache_entry
                    .or_insert_with(|| files.preview_save(&row.name))
                    .clone()
            }
            None => Vec::new(),
        };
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

impl WindowStates {
    /// Lists the saves, and returns a dialog that shows them all.
    pub(super) fn autosave_and_build_open_dialog<W: Playable>(
        &mut self,
        cx: &mut Workspace<W>,
    ) -> OpenDialog {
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

        self.search = None;
        self.open_dialog = OpenDialogState {
            all_rows: rows.clone(),
            previews: BTreeMap::new(),
        };

        let mut dialog = OpenDialog {
            rows,
            ..OpenDialog::default()
        };
        self.open_dialog.load_preview(&mut dialog, cx.files.as_ref());
        dialog
    }

    /// Moves the selection, edits the filter, or asks to open a save.
    pub(super) fn handle_open_dialog_input<W: Playable>(
        &mut self,
        cx: &mut Workspace<W>,
        input: OverlayInput<'_>,
    ) -> Option<FollowUp> {
        let Some(Overlay::Open(dialog)) = &mut cx.view.overlay else {
            return None;
        };

        match input {
            OverlayInput::MoveSelection(step) => {
                prompt::choose(&mut dialog.chosen, dialog.rows.len(), step);
                self.refresh_preview(cx);
            }
            OverlayInput::EditLine(edit) => {
                edit.apply_to(&mut dialog.filter);
                prompt::filter(dialog, &self.open_dialog.all_rows);
                let dialog = dialog.clone();
                self.update_open_dialog_search(cx, &dialog);
                self.refresh_preview(cx);
            }
            OverlayInput::ClickRow(row) if row < dialog.rows.len() => {
                dialog.chosen = row;
                self.refresh_preview(cx);
            }
            OverlayInput::Confirm => match find_selected_opening(dialog) {
                Some(opening) => return Some(FollowUp::Open(opening)),
                None => cx.show_error("No saves found. Type the path of one."),
            },
            OverlayInput::ClickRow(_) | OverlayInput::ClickServer(_) => {}
        }
        None
    }

    /// Updates the preview of the selected save, if the list of saves is on the screen.
    pub(super) fn refresh_preview<W: Playable>(&mut self, cx: &mut Workspace<W>) {
        if let Some(Overlay::Open(dialog)) = &mut cx.view.overlay {
            self.open_dialog.load_preview(dialog, cx.files.as_ref());
        }
    }
}
