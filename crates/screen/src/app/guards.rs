//! Decides whether an intent may reach its handler.

use super::activity_handlers::recovery;
use super::navigator::Navigator;
use crate::activity::UserActivity;
use crate::cluster::session::Playable;
use crate::state::action::Action;
use crate::state::intent::PaletteIntent;
use crate::state::servers::{ONLY_KEY_VALUE, Servers, needs_key_value_store};
use crate::workspace::Workspace;

/// Returns the error if the state machine or the kind of cluster rules out `intent`.
pub(super) fn find_refusal<W: Playable>(cx: &Workspace<W>, intent: &PaletteIntent) -> Option<&'static str> {
    let servers = cx.view.servers;
    let is_supported = match intent {
        PaletteIntent::Action(action) => {
            if cx.machine_vtable().is_custom_machine() && needs_key_value_store(action) {
                return Some(ONLY_KEY_VALUE);
            }
            servers.allow(action)
        }
        PaletteIntent::Open(_)
        | PaletteIntent::Figure2(_)
        | PaletteIntent::Possible(_)
        | PaletteIntent::Wait(_)
        | PaletteIntent::Seed(_)
        | PaletteIntent::Note(_) => servers == Servers::Simulated,
        _ => true,
    };

    if is_supported {
        return None;
    }
    Some(servers.refusal())
}

/// Waits briefly for the recovery if `intent` needs the past of an opened save. Returns true if it
/// can be executed now. `Esc` cancels the recovery instead.
pub(super) fn wait_for_recovery<W: Playable>(
    cx: &mut Workspace<W>,
    navigator: &mut Navigator,
    intent: &PaletteIntent,
) -> bool {
    if cx.recovery.is_none() {
        return true;
    }

    let needs_past = match intent {
        PaletteIntent::Action(Action::Back) => {
            recovery::skip_recovery(cx, &mut navigator.activity);
            return false;
        }
        PaletteIntent::Action(
            Action::Resize(_)
            | Action::Leave(_)
            | Action::Suspend
            | Action::Repaint
            | Action::Pause
            | Action::Words(_)
            | Action::ShowNotes(_)
            | Action::Pick(_)
            | Action::NextTab,
        ) => false,
        PaletteIntent::Action(Action::TurnNotes(_)) => !matches!(navigator.activity, UserActivity::Task(_)),
        PaletteIntent::Action(Action::Undo) => !navigator.should_undo_return_to_previous_screen(cx),
        PaletteIntent::Action(_)
        | PaletteIntent::Wait(_)
        | PaletteIntent::Note(_)
        | PaletteIntent::Row(_)
        | PaletteIntent::Slide(_) => true,
        _ => false,
    };
    if !needs_past {
        return true;
    }
    recovery::try_finish_recovery(cx, &mut navigator.activity)
}
