//! Keeps an action from its handler while the past of an opened save is recovered.

use super::activity_handlers::recovery;
use super::navigator::Navigator;
use crate::activity::UserActivity;
use crate::state::action::Action;
use crate::workspace::Workspace;

/// Waits briefly for the recovery if `action` needs the past of an opened save. Returns true if it
/// can be executed now. `Esc` cancels the recovery instead.
pub(super) fn wait_for_recovery(cx: &mut Workspace, navigator: &mut Navigator, action: &Action) -> bool {
    if cx.recovery.is_none() {
        return true;
    }

    let needs_past = match action {
        Action::Back => {
            recovery::skip_recovery(cx, &mut navigator.activity);
            return false;
        }
        Action::TurnNotes(_) if matches!(navigator.activity, UserActivity::Task(_)) => false,
        Action::Undo if navigator.should_undo_return_to_previous_screen(cx) => false,
        _ => action.needs().needs_past,
    };
    if !needs_past {
        return true;
    }
    recovery::try_finish_recovery(cx, &mut navigator.activity)
}
