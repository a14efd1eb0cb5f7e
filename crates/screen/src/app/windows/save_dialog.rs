//! The dialog that asks for the name of a save.

use raft_play_files::save::Overwrite;
use tui_input::InputRequest;

use super::input::{FollowUp, LineEdit, OverlayInput};
use crate::app::handlers::saving;
use crate::state::prompt::History;
use crate::state::view::{Overlay, SaveDialog};
use crate::workspace::Workspace;

/// Creates the save dialog. It suggests the name under which the cluster was saved or opened.
pub(super) fn new_save_dialog(cx: &Workspace) -> SaveDialog {
    let name = cx.autosave.user_named_save.as_ref().map(|save| save.name.clone());
    SaveDialog {
        is_name_offered: name.is_some(),
        name: name.unwrap_or_default().into(),
        overwrite: None,
    }
}

/// Edits the name, recalls an earlier one, or asks to save.
pub(super) fn handle_save_dialog_input(
    cx: &mut Workspace,
    history: &mut History,
    input: OverlayInput<'_>,
) -> Option<FollowUp> {
    let Some(Overlay::Save(dialog)) = &mut cx.view.overlay else {
        return None;
    };

    match input {
        OverlayInput::MoveSelection(step) => {
            let has_recalled_name = history.walk(step, &mut dialog.name);
            if has_recalled_name {
                dialog.is_name_offered = false;
            }
            dialog.overwrite = None;
        }
        OverlayInput::EditLine(edit) => edit_save_name(dialog, edit),
        OverlayInput::Confirm if dialog.name.value().trim().is_empty() => {
            cx.show_error("Type a name for the save.");
        }
        OverlayInput::Confirm => {
            let dialog = dialog.clone();
            return Some(confirm_save_dialog(cx, &dialog));
        }
        OverlayInput::ClickRow(_) | OverlayInput::ClickServer(_) => {}
    }
    None
}

/// Edits the name. A suggested name behaves like selected text: typing replaces it.
fn edit_save_name(dialog: &mut SaveDialog, edit: LineEdit<'_>) {
    let inserts_text = matches!(
        edit,
        LineEdit::Paste(_) | LineEdit::Key(InputRequest::InsertChar(_))
    );
    if dialog.is_name_offered && inserts_text {
        dialog.name.reset();
    }
    dialog.is_name_offered = false;

    edit.apply_to(&mut dialog.name);
    dialog.overwrite = None;
}

/// Asks to save the cluster under the name in the dialog.
fn confirm_save_dialog(cx: &Workspace, dialog: &SaveDialog) -> FollowUp {
    let name = dialog.name.value().trim();

    // The user agrees to overwrite a file by accepting the suggested name, or by confirming
    // the dialog's question.
    let accepts_suggestion = dialog.is_name_offered && saving::is_unmodified_named_save(cx, name);
    let confirms_overwrite = dialog.overwrite.is_some();
    let overwrite = if accepts_suggestion || confirms_overwrite {
        Overwrite::Replace
    } else {
        Overwrite::Ask
    };
    FollowUp::Save(name.to_owned(), overwrite)
}
