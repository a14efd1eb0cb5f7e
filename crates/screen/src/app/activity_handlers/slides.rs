//! Moves between the slides of a lecture or the notes of a scene.

use raft_play_files::teaching::slides::SlideAddress;

use crate::activity::UserActivity;
use crate::state::slide::SlidePosition;
use crate::workspace::Workspace;

/// Says whether a jump to a note also changes the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoteJump {
    /// The cluster becomes the one that the note describes, except in a task.
    WithCluster,
    /// The cluster stays, because it belongs to a save or a share code.
    TextOnly,
}

/// Starts to watch the current note, if it is new. Must be called before the cluster can change.
pub(crate) fn watch_current_note(cx: &Workspace, activity: &mut UserActivity) {
    // Until then, the timeline lacks the run that has led to the note.
    let is_opened = cx.recovery.is_none() && cx.pending_run_replay.run.is_none();
    if is_opened {
        activity.watch_current_note(cx);
    }
}

/// Runs to the end of a scene's step that is being played. A lecture's slide keeps playing.
pub(crate) fn skip_to_end_of_scene_step(cx: &mut Workspace, activity: &mut UserActivity) {
    if let UserActivity::Free(free) = activity {
        free.playback.skip_to_end_of_step(cx);
    }
}

/// True if undo returns to a run of the user that the notes of a scene have left.
pub(crate) fn can_return_to_left_run(cx: &Workspace, activity: &UserActivity) -> bool {
    let user_action_count = cx.run.user_action_count();
    matches!(activity, UserActivity::Free(free) if free.playback.has_left_run(user_action_count))
}

pub(crate) fn return_to_left_run(cx: &mut Workspace, activity: &mut UserActivity) {
    if let UserActivity::Free(free) = activity {
        free.playback.return_to_left_run(cx);
    }
}

/// Goes to the slide or the note with this number.
pub(crate) fn go_to_slide(cx: &mut Workspace, activity: &mut UserActivity, address: SlideAddress) {
    let result = match activity {
        UserActivity::Lecture(lecture) => lecture.go_to_slide(cx, address).map_err(String::from),
        _ => match address.numbers {
            (number, 1) => go_to_note(cx, activity, number, address.is_played, NoteJump::WithCluster),
            _ => Err("Only a lecture has slides with numbers".to_owned()),
        },
    };

    if let Err(error) = result {
        cx.show_error(error);
    }
}

/// Goes to a note of a scene or a task, or to its answer. `number` counts from 1.
pub(crate) fn go_to_note(
    cx: &mut Workspace,
    activity: &mut UserActivity,
    number: usize,
    shows_answer: bool,
    jump: NoteJump,
) -> Result<(), String> {
    let steps = &cx.view.notes.steps;
    if activity.is_scripted() || activity.has_first_steps() || steps.is_empty() {
        return Err("Only a lecture or a scene has notes with numbers".to_owned());
    }
    let Some(index) = number.checked_sub(1).filter(|index| *index < steps.len()) else {
        return Err(format!(
            "There is no note {number}. The last one is {}",
            steps.len()
        ));
    };
    let is_answered = shows_answer && steps[index].asks();

    watch_current_note(cx, activity);
    if let UserActivity::Free(free) = activity
        && jump == NoteJump::WithCluster
    {
        let target = SlidePosition::in_single_scene(index, is_answered);
        free.playback.go_to_note(cx, target);
    } else {
        cx.view.notes.current = index;
        cx.view.notes.is_answered = is_answered;
        cx.view.notes.hidden = false;
    }
    Ok(())
}
