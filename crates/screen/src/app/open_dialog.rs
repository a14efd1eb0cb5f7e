//! The dialog that lists the saves, previews them, and opens one.

use std::collections::BTreeMap;

use super::App;
use super::overlay::{LineEdit, OverlayInput};
use crate::cluster::session::Playable;
use crate::state::opening::Opening;
use crate::state::prompt;
use crate::state::view::{Host, OpenDialog, OpenRow, Overlay};
use crate::store::files::ScreenFiles;

/// The rows and previews that the open dialog has read since it was opened.
#[derive(Default)]
pub(super) struct OpenDialogState {
    /// All saves. The dialog shows those that match its filter.
    all_rows: Vec<OpenRow>,
    /// The cached previews, by the name of the save.
    previews: BTreeMap<String, Vec<String>>,
}

impl OpenDialogState {
    /// Edits the filter of the dialog, and shows the rows that match it.
    fn edit_filter(&self, dialog: &mut OpenDialog, edit: LineEdit<'_>) {
        edit.into_line(&mut dialog.filter);
        prompt::filter(dialog, &self.all_rows);
    }

    /// Gives the dialog the preview of its selected row.
    fn load_preview<W: Playable>(&mut self, dialog: &mut OpenDialog, files: &dyn ScreenFiles<W>) {
        dialog.preview = match dialog.rows.get(dialog.chosen) {
            Some(row) if row.is_lecture() => {
                vec!["Slides with questions for a class. PgDn goes forward.".to_owned()]
            }
            Some(row) => {
                let cached = self.previews.entry(row.name.clone());
                cached.or_insert_with(|| files.preview(&row.name)).clone()
            }
            None => Vec::new(),
        };
    }
}

impl<W: Playable> App<W> {
    /// Lists the saves, and returns a dialog that shows them all.
    pub(super) fn new_open_dialog(&mut self) -> OpenDialog {
        // The names in the history must not move while the user chooses. The header shows a failure.
        if self.autosave.saver.clock.is_some() && self.cx().has_work() && self.files.get().saves_last() {
            let _ = self.cx().flush();
        }
        let mut rows = self.list_saves();

        // A page lists the lectures itself.
        if self.view.host == Host::Terminal
            && !self.machine_vtable().is_custom_machine()
            && let Some(first_included) = rows.iter().position(|row| !row.is_own())
        {
            rows.splice(first_included..first_included, OpenRow::lectures());
        }

        self.windows.search = None;
        self.windows.open_dialog = OpenDialogState {
            all_rows: rows.clone(),
            previews: BTreeMap::new(),
        };

        let mut dialog = OpenDialog {
            rows,
            ..OpenDialog::default()
        };
        self.windows
            .open_dialog
            .load_preview(&mut dialog, self.files.get());
        dialog
    }

    /// Moves the selection, edits the filter, or opens a save.
    pub(super) fn handle_open_dialog_input(&mut self, input: OverlayInput<'_>) {
        let Some(Overlay::Open(dialog)) = &mut self.view.overlay else {
            return;
        };

        match input {
            OverlayInput::Choose(step) => {
                prompt::choose(&mut dialog.chosen, dialog.rows.len(), step);
                self.refresh_preview();
            }
            OverlayInput::Type(edit) => {
                self.windows.open_dialog.edit_filter(dialog, edit);
                let dialog = dialog.clone();
                self.search_beyond(&dialog);
                self.refresh_preview();
            }
            OverlayInput::Row(row) if row < dialog.rows.len() => {
                let previous = std::mem::replace(&mut dialog.chosen, row);
                self.refresh_preview();
                self.confirm_second(previous == row);
            }
            OverlayInput::Confirm => {
                let dialog = dialog.clone();
                self.open_chosen(&dialog);
            }
            OverlayInput::Row(_) | OverlayInput::Node(_) => {}
        }
    }

    /// Updates the preview if the open dialog is open.
    pub(super) fn refresh_preview(&mut self) {
        if let Some(Overlay::Open(dialog)) = &mut self.view.overlay {
            self.windows.open_dialog.load_preview(dialog, self.files.get());
        }
    }

    /// Opens the selected row, or the typed path.
    fn open_chosen(&mut self, dialog: &OpenDialog) {
        let typed = dialog.filter.value().trim();
        match dialog.rows.get(dialog.chosen) {
            Some(row) if row.is_lecture() => self.try_open(Opening::Lecture(row.name.clone(), (1, 1))),
            Some(row) => self.try_open(Opening::Name(row.name.clone())),
            // If no row matches, the typed text can be a path.
            None if !typed.is_empty() => self.try_open(Opening::Name(typed.to_owned())),
            None => self.complain("No saves found. Type the path of one."),
        }
    }
}
