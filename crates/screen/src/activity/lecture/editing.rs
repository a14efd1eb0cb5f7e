//! Shows the changes of a lesson while its author edits it.
//!
//! The file is read a few times per second. That also works on network drives, and with editors that replace
//! the file.

use std::time::Duration;

use raft_play_files::__private::slides::{AuthorFinding, LecturePart, LectureSlide};

use super::LectureActivity;
use crate::activity::context::ActivityContext;
use crate::activity::playback::SlidePosition;
use crate::cluster::session::Playable;
use crate::state::view::Host;
use crate::store::files::ScreenFiles;
use crate::store::lesson::{LessonOrigin, OpenLessonFile};

/// Time between two reads.
const INTERVAL: Duration = Duration::from_millis(200);

/// The file of a lesson, as it was read last.
#[derive(Clone, Debug)]
pub(super) struct WatchedLessonFile {
    name: String,
    /// The result of the last read.
    seen: Result<String, String>,
    /// True if the screen has shown it, or its error.
    is_handled: bool,
    since_read: Duration,
}

impl WatchedLessonFile {
    /// Returns `None` if the lesson has no file that can change.
    pub(super) fn of(lesson: &OpenLessonFile, host: Host) -> Option<Self> {
        let (LessonOrigin::Name(name), Host::Terminal) = (&lesson.origin, host) else {
            return None;
        };
        Some(Self {
            name: name.clone(),
            seen: Ok(lesson.text.clone()),
            is_handled: true,
            since_read: Duration::ZERO,
        })
    }

    pub(super) fn rests_for(&self) -> Duration {
        INTERVAL.saturating_sub(self.since_read)
    }

    /// Returns a new content once it has been read twice. An editor empties the file before it writes it.
    fn change<W>(&mut self, files: &dyn ScreenFiles<W>, wall: Duration) -> Option<Result<String, String>> {
        self.since_read = self.since_read.saturating_add(wall);
        if self.since_read < INTERVAL {
            return None;
        }

        self.since_read = Duration::ZERO;
        let read = files.lesson_text(&self.name)?.map_err(String::from);
        if read != self.seen {
            (self.seen, self.is_handled) = (read, false);
            return None;
        }

        let was_handled = std::mem::replace(&mut self.is_handled, true);
        (!was_handled).then_some(read)
    }
}

impl LectureActivity {
    /// Shows the slide that the author has changed. After a mistake, the last good version stays.
    pub(super) fn follow_file<W: Playable>(&mut self, cx: &mut ActivityContext<'_, W>, wall: Duration) {
        // Another cluster would close the dialog in which the user is typing.
        let watched_file = self.watched_file.as_mut().filter(|_| cx.view.overlay.is_none());
        let Some(text) = watched_file.and_then(|watched_file| watched_file.change(cx.files, wall)) else {
            return;
        };

        if let Err(mistakes) = text.and_then(|text| self.replace_lesson(cx, text)) {
            let first = mistakes.lines().next().unwrap_or_default();
            cx.doubt(format!("The last good version stays. {first}"));
        }
    }

    fn replace_lesson<W: Playable>(
        &mut self,
        cx: &mut ActivityContext<'_, W>,
        text: String,
    ) -> Result<(), String> {
        let Some(lesson) = self.lesson.clone() else {
            return Ok(());
        };
        let prepared = cx.files.talk_of(OpenLessonFile { text, ..lesson })?;

        let mut playback = self.playback.clone();
        let change = first_change(&playback.scenes, &prepared.parts);
        (playback.source, playback.scenes) = (prepared.lecture, prepared.parts);
        playback.at = within(&playback.scenes, change.unwrap_or(playback.at));

        // After a change of a block, its result is the news.
        let shows_result = std::mem::take(&mut playback.at.is_played);
        let to = if shows_result {
            playback.played()
        } else {
            playback.at
        };
        playback.restore(cx, to)?;

        (self.playback, self.lesson) = (playback, prepared.lesson);
        self.is_deck = prepared.is_deck;
        self.chosen = None;
        self.compose();

        let known = std::mem::replace(&mut self.warnings, prepared.warnings);
        let count = |all: &[AuthorFinding], like: &AuthorFinding| {
            all.iter().filter(|it| it.text == like.text).count()
        };
        if let Some(new) = self
            .warnings
            .iter()
            .rfind(|it| count(&self.warnings, it) > count(&known, it))
        {
            cx.tell(new.to_string());
            cx.prolong();
        }
        self.inform_speaker(cx);
        Ok(())
    }
}

/// Returns the first slide that differs. It counts as played if only its block or its answer does.
fn first_change(old: &[LecturePart], new: &[LecturePart]) -> Option<SlidePosition> {
    let texts = |part: &LecturePart, note: usize| {
        let slide = part.slides.get(note)?;
        let blocks = slide.blocks.clone().map(|blocks| part.blocks[blocks].to_vec());
        Some((
            blocks,
            slide.note.show.clone(),
            slide.note.say.clone(),
            slide.view.clone(),
        ))
    };
    let plays = |old: &LectureSlide, new: &LectureSlide| {
        (&old.setup, &old.run, &old.note.then) == (&new.setup, &new.run, &new.note.then)
    };

    (0..old.len().max(new.len())).find_map(|scene| {
        let at = |note, is_played| {
            Some(SlidePosition {
                scene,
                note,
                is_played,
            })
        };
        let (Some(old), Some(new)) = (old.get(scene), new.get(scene)) else {
            return at(0, false);
        };
        if (&old.title, &old.setup) != (&new.title, &new.setup) {
            return at(0, false);
        }

        // A new paragraph takes the block from the one before it, so texts are compared first.
        let places = 0..old.slides.len().max(new.slides.len());
        let differs = |note: &usize| texts(old, *note) != texts(new, *note);
        match places.clone().find(differs) {
            Some(note) => at(note, false),
            None => at(
                places
                    .clone()
                    .find(|note| !plays(&old.slides[*note], &new.slides[*note]))?,
                true,
            ),
        }
    })
}

/// Returns the nearest position that exists.
fn within(parts: &[LecturePart], at: SlidePosition) -> SlidePosition {
    let scene = at.scene.min(parts.len() - 1);
    let last = parts[scene].slides.len() - 1;
    let note = if scene < at.scene { last } else { at.note.min(last) };
    SlidePosition { scene, note, ..at }
}
