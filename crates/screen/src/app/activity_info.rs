//! The user's activity as structured data, so that hosts don't have to parse it from text.

use serde::Serialize;

use super::App;
use super::navigator::excursion;
use crate::activity::UserActivity;
use crate::activity::playback::NextTurn;
use crate::state::overlay::Mode;
use crate::state::view::Overlay;
use crate::workspace::toast::CanThisHappenVerdict;

/// What the user is doing, in the form that is serialized for the web page.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct ActivityInfo {
    /// `free`, `task`, `lecture`, `course`, `quiz` or `story`.
    activity: &'static str,
    /// True if the cluster began with logs that the user typed or edited.
    has_typed_logs: bool,
    /// True if the user may ask "Can this happen?", and edit the logs.
    may_ask: bool,
    /// The answer to "Can this happen?", while the toast shows it.
    verdict: Option<CanThisHappenVerdict>,
    /// The effect of `PgDn` on the notes of a scene. `None` after the last step, and outside of scenes.
    note_turn: Option<NextTurn>,
    /// The place at which the current excursion has begun, e.g. `slide 3.2`.
    excursion_origin: Option<String>,
    /// True if the run is the answer to "Can this happen?".
    shows_answer: bool,
    /// True if the open dialog is the list of all keys.
    shows_keys: bool,
    /// True if the open dialog shows the earlier name of a save, which typing replaces.
    offers_name: bool,
}

impl ActivityInfo {
    /// Describes the current activity and the open dialog for the web page.
    pub(crate) fn from_app(app: &App) -> Self {
        let cx = &app.workspace;
        let activity = &app.navigator.activity;

        // The stored verdict can outlive the toast that showed it.
        let verdict = if cx.view.toast.is_some() {
            cx.toast_state.verdict.clone()
        } else {
            None
        };

        Self {
            activity: activity.kind_name(),
            has_typed_logs: activity.has_typed_logs(),
            may_ask: activity.check_may_ask_possibility(&cx.view).is_ok(),
            verdict,
            note_turn: match activity {
                UserActivity::Free(free) => free.next_turn_of_notes(&cx.view),
                _ => None,
            },
            excursion_origin: excursion::describe_excursion_origin(&app.navigator),
            shows_answer: matches!(activity, UserActivity::Free(free) if free.is_answer || free.shows_answer_branch()),
            shows_keys: cx.view.mode() == Mode::Help && cx.view.search().is_none(),
            offers_name: matches!(&cx.view.overlay, Some(Overlay::Save(dialog)) if dialog.is_name_offered),
        }
    }
}
