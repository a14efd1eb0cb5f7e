//! The dialog that asks for the name of a save.

use tui_input::InputRequest;

use super::WindowStates;
use super::input::{FollowUp, LineEdit, OverlayInput};
use crate::app::handlers::saving;
use crate::cluster::session::Playable;
use crate::cluster::story::Step;
use crate::state::overlay::Mode;
use crate::state::prompt::History;
use crate::state::view::{Overlay, SaveDialog};
use crate::store::host::Overwrite;
use crate::workspace::Workspace;

/// The state of the save dialog that is not part of the view.
#[derive(Default)]
pub(crate) struct SaveDialogState {
    /// True while the dialog suggests the name of the earlier save, and the user has not edited it.
    is_name_offered: bool,
}

impl SaveDialogState {
    /// True if the save dialog is open with a suggested name, which typing replaces.
    pub(crate) fn offers_name(&self, overlay: Option<&Overlay>) -> bool {
        self.is_name_offered && matches!(overlay, Some(Overlay::Save(dialog)) if dialog.overwrite.is_none())
    }

    /// Edits the name. A suggested name behaves like selected text: typing replaces it.
    fn edit_name(&mut self, dialog: &mut SaveDialog, edit: LineEdit<'_>) {
        let inserts_text = matches!(
            edit,
            LineEdit::Paste(_) | LineEdit::Key(InputRequest::InsertChar(_))
        );
        if self.is_name_offered && inserts_text {
            dialog.name.reset();
        }
        self.is_name_offered = false;

        edit.apply_to(&mut dialog.name);
        dialog.overwrite = None;
    }

    /// Shows the previous or the next name that the user has entered before, if there is one.
    fn browse_history(&mut self, dialog: &mut SaveDialog, history: &mut History, step: Step) {
        let has_moved = history.walk(step, &mut dialog.name);
        if has_moved {
            self.is_name_offered = false;
        }
        dialog.overwrite = None;
    }
}

impl WindowStates {
    /// Creates the save dialog. It suggests the name under which the cluster was saved or opened.
    pub(crate) fn new_save_dialog<W: Playable>(&mut self, cx: &Workspace<W>) -> SaveDialog {
        let name = cx.autosave.user_named_save.as_ref().map(|save| save.name.clone());
        self.save_dialog.is_name_offered = name.is_some();

        SaveDialog {
            name: name.unwrap_or_default().into(),
            overwrite: None,
        }
    }

    /// Edits the name, recalls an earlier one, or asks to save.
    pub(crate) fn handle_save_dialog_input<W: Playable>(
        &mut self,
        cx: &mut Workspace<W>,
        input: OverlayInput<'_>,
    ) -> Option<FollowUp> {
        let Some(Overlay::Save(dialog)) = &mut cx.view.overlay else {
            return None;
        };

        // The question whether to overwrite a file has replaced the suggested name.
        if dialog.overwrite.is_some() {
            self.save_dialog.is_name_offered = false;
        }

        match input {
            OverlayInput::MoveSelection(step) => {
                let history = self.input_histories.entry(Mode::Save).or_default();
                self.save_dialog.browse_history(dialog, history, step);
            }
            OverlayInput::EditLine(edit) => self.save_dialog.edit_name(dialog, edit),
            OverlayInput::Confirm => {
                let dialog = dialog.clone();
                return self.confirm_save_dialog(cx, &dialog);
            }
            OverlayInput::ClickRow(_) | OverlayInput::ClickServer(_) => {}
        }
        None
    }

    /// Asks to save the cluster under the name in the dialog.
    fn confirm_save_dialog<W: Playable>(
        &self,
        cx: &mut Workspace<W>,
        dialog: &SaveDialog,
    ) -> Option<FollowUp> {
        let name = dialog.name.value().trim();
        if name.is_empty() {
            cx.show_error("Type a name for the save.");
            return None;
        }

        // The user agrees to overwrite a file by accepting the suggested name, or by confirming
        // the dialog's question.
        let accepts_suggestion =
            self.save_dialog.is_name_offered && saving::is_unmodified_named_save(cx, name);
        let confirms_overwrite = dialog.overwrite.is_some();
        let overwrite = if accepts_suggestion || confirms_overwrite {
            Overwrite::Yes
        } else {
            Overwrite::No
        };
        Some(FollowUp::Save(name.to_owned(), overwrite))
    }
}
