//! Lets the view, the activity and the automatic saves catch up with the cluster.

use std::time::Duration;

use crate::activity::UserActivity;
use crate::app::handlers::saving;
use crate::workspace::Workspace;

/// Lets the activity and the automatic saves react to changes in the cluster.
///
/// Must be called after each action with `None`, and after each tick with its wall time.
pub(crate) fn update_activity_and_autosave(
    cx: &mut Workspace,
    activity: &mut UserActivity,
    elapsed: Option<Duration>,
) {
    // Report a background save that has finished in the meantime, without blocking.
    saving::wait_for_background_save(cx, Duration::ZERO);

    activity.update(cx, elapsed);
    cx.autosave_if_due(elapsed.unwrap_or_default());
}

/// Refreshes the view, and lets the notes see the cluster.
pub(crate) fn refresh_view_and_notes(cx: &mut Workspace, activity: &mut UserActivity) {
    cx.refresh_view();

    // Once the welcome has ended, it never comes back.
    if !activity.has_first_steps() || !cx.run.commands().is_empty() {
        cx.view.welcomes = false;
    }

    activity.observe_cluster(cx.run.cluster());
}

/// Updates everything that depends on the cluster, after an action of the user.
pub(crate) fn refresh_after_action(cx: &mut Workspace, activity: &mut UserActivity) {
    refresh_view_and_notes(cx, activity);
    update_activity_and_autosave(cx, activity, None);
    cx.show_session_error();
}
