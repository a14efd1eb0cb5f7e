//! Reloads a Markdown lecture while its author edits it.
//!
//! The file is polled a few times per second. Polling also works on network drives, and with
//! editors that replace the file.

use std::time::Duration;

use raft_play_files::teaching::slides::{AuthorFinding, LecturePart, LectureSlide};

use super::LectureActivity;
use crate::activity::playback::SlidePosition;
use crate::state::view::Host;
use crate::store::files::ScreenFiles;
use crate::store::markdown::{LectureOrigin, OpenMarkdownLecture};
use crate::workspace::Workspace;

/// Wall time between two reads of the file.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The file of a lecture, with the result of its last read.
#[derive(Clone, Debug)]
pub(super) struct WatchedFile {
    name: String,
    /// The text of the file, or the reason why it could not be read.
    last_content: Result<String, String>,
    /// True if `last_content` has been passed on to the screen.
    is_handled: bool,
    time_since_poll: Duration,
}

impl WatchedFile {
    /// Starts watching the file of `markdown`. Returns `None` if it has no file that can change.
    pub(super) fn from_markdown(markdown: &OpenMarkdownLecture, host: Host) -> Option<Self> {
        let LectureOrigin::Name(name) = &markdown.origin else {
            return None;
        };
        if host != Host::Terminal {
            return None;
        }

        Some(Self {
            name: name.clone(),
            last_content: Ok(markdown.text.clone()),
            is_handled: true,
            time_since_poll: Duration::ZERO,
        })
    }

    pub(super) fn time_until_poll(&self) -> Duration {
        POLL_INTERVAL.saturating_sub(self.time_since_poll)
    }

    /// Reads the file if a poll is due. Returns its text or its read error once after each change.
    fn poll_for_change(
        &mut self,
        files: &ScreenFiles,
        wall_time: Duration,
    ) -> Option<Result<String, String>> {
        self.time_since_poll = self.time_since_poll.saturating_add(wall_time);
        if self.time_since_poll < POLL_INTERVAL {
            return None;
        }
        self.time_since_poll = Duration::ZERO;

        // An editor empties the file before it writes it, so wait until two reads agree.
        let content = files.load_markdown_text(&self.name)?.map_err(String::from);
        if content != self.last_content {
            self.last_content = content;
            self.is_handled = false;
            return None;
        }

        if self.is_handled {
            return None;
        }
        self.is_handled = true;
        Some(content)
    }
}

impl LectureActivity {
    /// Polls the lecture file, and shows the slide that the author has changed. If the new text has a
    /// mistake, the last good version stays.
    pub(super) fn reload_markdown_if_edited(&mut self, cx: &mut Workspace, wall_time: Duration) {
        // Reloading replaces the cluster, which would close the dialog in which the user is typing.
        if cx.view.overlay.is_some() {
            return;
        }
        let Some(watched_file) = &mut self.watched_file else {
            return;
        };
        let Some(content) = watched_file.poll_for_change(&cx.files, wall_time) else {
            return;
        };

        let result = content.and_then(|text| self.replace_markdown(cx, text));
        if let Err(mistakes) = result {
            let first_mistake = mistakes.lines().next().unwrap_or_default();
            cx.show_lasting_error(format!("The last good version stays. {first_mistake}"));
        }
    }

    /// Compiles the edited `text` of the lecture, and jumps to the first slide that has changed.
    fn replace_markdown(&mut self, cx: &mut Workspace, text: String) -> Result<(), String> {
        let Some(markdown) = self.markdown.clone() else {
            return Ok(());
        };
        let prepared = cx
            .files
            .prepare_markdown_lecture(OpenMarkdownLecture { text, ..markdown })?;

        let changed_slide = find_first_changed_slide(&self.playback.scenes, &prepared.parts);
        let position = clamp_position(&prepared.parts, changed_slide.unwrap_or(self.playback.position));

        // Work on a copy, so that the old playback stays if the new one can't be restored.
        let mut playback = self.playback.clone();
        playback.source = prepared.lecture;
        playback.scenes = prepared.parts;
        playback.position = SlidePosition {
            is_played: false,
            ..position
        };

        // If the author has changed the commands of a slide, show their result.
        let target = if position.is_played {
            playback.position_after_playing()
        } else {
            playback.position
        };
        playback.restore_position(cx, target)?;

        self.playback = playback;
        self.markdown = prepared.markdown;
        self.is_deck = prepared.is_deck;
        self.chosen_answer = None;
        self.rebuild_shown_slide();

        if let Some(warning) = find_last_added_warning(&self.warnings, &prepared.warnings) {
            cx.show_notice(warning.to_string());
            cx.prolong_toast();
        }
        self.warnings = prepared.warnings;

        self.send_speaker_notes(cx);
        Ok(())
    }
}

/// Returns the last warning whose text occurs more often in `new_warnings` than in `old_warnings`.
fn find_last_added_warning<'a>(
    old_warnings: &[AuthorFinding],
    new_warnings: &'a [AuthorFinding],
) -> Option<&'a AuthorFinding> {
    let count_text = |warnings: &[AuthorFinding], text: &str| {
        warnings.iter().filter(|warning| warning.text == text).count()
    };

    new_warnings
        .iter()
        .rfind(|warning| count_text(new_warnings, &warning.text) > count_text(old_warnings, &warning.text))
}

/// Returns the first slide that differs between two versions of a lecture. If only its commands or
/// its answer differ, the position is the one after the slide has been played.
fn find_first_changed_slide(old_parts: &[LecturePart], new_parts: &[LecturePart]) -> Option<SlidePosition> {
    for scene in 0..old_parts.len().max(new_parts.len()) {
        let scene_start = SlidePosition {
            scene,
            note: 0,
            is_played: false,
        };
        let (Some(old), Some(new)) = (old_parts.get(scene), new_parts.get(scene)) else {
            return Some(scene_start);
        };
        if old.title != new.title || old.setup != new.setup {
            return Some(scene_start);
        }

        // An inserted paragraph takes over the command block of the paragraph before it. So compare
        // all texts first, or that earlier slide would count as the change.
        let slide_count = old.slides.len().max(new.slides.len());
        if let Some(note) = (0..slide_count).find(|&note| !has_same_slide_text(old, new, note)) {
            return Some(SlidePosition { note, ..scene_start });
        }

        let mut slide_pairs = old.slides.iter().zip(&new.slides);
        if let Some(note) = slide_pairs.position(|(old, new)| !has_same_run_and_answer(old, new)) {
            return Some(SlidePosition {
                scene,
                note,
                is_played: true,
            });
        }
    }
    None
}

/// True if both parts have a slide at `index`, with the same text, speaker notes and view commands.
fn has_same_slide_text(old_part: &LecturePart, new_part: &LecturePart, index: usize) -> bool {
    let (Some(old), Some(new)) = (old_part.slides.get(index), new_part.slides.get(index)) else {
        return false;
    };

    let old_blocks = old.block_range.clone().map(|range| &old_part.blocks[range]);
    let new_blocks = new.block_range.clone().map(|range| &new_part.blocks[range]);
    old_blocks == new_blocks
        && old.note.show == new.note.show
        && old.note.say == new.note.say
        && old.view_commands == new.view_commands
}

/// True if playing either slide has the same effect on the cluster, and shows the same answer.
fn has_same_run_and_answer(old: &LectureSlide, new: &LectureSlide) -> bool {
    old.setup == new.setup && old.run == new.run && old.note.then == new.note.then
}

/// Returns the nearest position that exists in `parts`.
fn clamp_position(parts: &[LecturePart], position: SlidePosition) -> SlidePosition {
    let scene = position.scene.min(parts.len() - 1);
    let last_note = parts[scene].slides.len() - 1;

    let is_scene_gone = scene < position.scene;
    let note = if is_scene_gone {
        last_note
    } else {
        position.note.min(last_note)
    };
    SlidePosition {
        scene,
        note,
        ..position
    }
}
