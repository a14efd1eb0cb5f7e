//! A lecturer goes through scenes with `PgDn`, and reads the speaker notes in another window.

mod editing;
mod showing;

use std::time::Duration;

use raft_play_files::teaching::lecture::{Lecture, SpeakerNotes};
use raft_play_files::teaching::lookup::{Included, find_included};
use raft_play_files::teaching::slides::{
    AuthorFinding, SlideAddress, SlideContentProblem, find_included_lecture_text,
};
use serde::{Deserialize, Serialize};

use self::editing::WatchedFile;
pub(crate) use self::showing::play_and_visit_each_slide;
use super::pace::SlidePace;
use super::playback::{ScenePlayback, position_of_linked_slide};
use crate::cluster::story::TimeDirection;
use crate::state::opening::{Opening, UrlFragmentParams};
use crate::state::slide::{ChosenAnswer, ShownSlide, SlidePosition};
use crate::state::view::Host;
use crate::store::error::FileError;
use crate::store::markdown::{LectureOrigin, OpenMarkdownLecture};
use crate::store::open::lecture::{PreparedLecture, resolve_slide_link};
use crate::store::typed_path::quote_typed_path;
use crate::workspace::Workspace;

/// A lecture that is being presented, or that a student works through alone.
#[derive(Clone, Debug)]
pub(crate) struct LectureActivity {
    pub(super) playback: ScenePlayback<Lecture>,
    /// Wall time since the first `PgDn`.
    elapsed: Option<Duration>,
    /// True if the screen has reported that the speaker notes can't be written.
    has_reported_speaker_error: bool,
    /// `None` if the lecture is a list of scenes.
    markdown: Option<OpenMarkdownLecture>,
    watched_file: Option<WatchedFile>,
    /// The audience must not see these. The author sees each one that an edit adds.
    warnings: Vec<AuthorFinding>,
    /// True if the audience counts each part as one slide.
    is_deck: bool,
    shown_slide: ShownSlide,
    /// The student's latest answer to a multiple-choice question.
    chosen_answer: Option<ChosenAnswer>,
    pub(super) pace: SlidePace,
}

/// The fields of [`LectureActivity`] that the address of a slide doesn't name.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct LecturePlace {
    elapsed: Option<Duration>,
    chosen_answer: Option<ChosenAnswer>,
}

impl LectureActivity {
    /// Begins a lecture. The screen must show the start of its first part.
    pub(crate) fn begin(cx: &mut Workspace, prepared: PreparedLecture) -> Self {
        let playback = ScenePlayback::begin(cx, prepared.lecture, prepared.parts, prepared.start_indices);
        let watched_file = match &prepared.markdown {
            Some(markdown) => WatchedFile::from_markdown(markdown, cx.view.host),
            None => None,
        };
        let mut lecture = Self {
            playback,
            elapsed: None,
            has_reported_speaker_error: false,
            markdown: prepared.markdown,
            watched_file,
            warnings: prepared.warnings,
            is_deck: prepared.is_deck,
            shown_slide: ShownSlide::default(),
            chosen_answer: None,
            pace: SlidePace::default(),
        };

        cx.view.presents = !lecture.is_self_study();
        lecture.rebuild_shown_slide();
        cx.toast_state.file_warnings = lecture.collect_file_warnings();
        lecture.warn_about_content_problems(cx);
        lecture.send_speaker_notes(cx);
        lecture
    }

    /// Returns the warnings about saves that come from another folder, or hide another name.
    fn collect_file_warnings(&self) -> Vec<String> {
        self.warnings
            .iter()
            .filter(|warning| warning.content_problem == Some(SlideContentProblem::OtherFile))
            .map(|warning| warning.text.clone())
            .collect()
    }

    /// Warns the lecturer if the audience won't see the slides as they were written.
    fn warn_about_content_problems(&self, cx: &mut Workspace) {
        if self.is_self_study() {
            return;
        }

        let host = cx.view.host;
        let mut warnings = self
            .warnings
            .iter()
            .filter(|warning| applies_to_host(warning, host));
        let Some(summary) = SlideContentProblem::summarize_findings(&warnings) else {
            return;
        };

        // The web page has no `check` command, so its notice quotes the first problem instead.
        let first_problem = match warnings.find(|warning| warning.content_problem.is_some()) {
            Some(warning) => format!("Line {}: {}.", warning.line, warning.text),
            None => String::new(),
        };
        let lecture_name = quote_typed_path(&self.playback.source.name);
        cx.show_notice_with_keys(
            format!("{summary} raft-play check {lecture_name} lists them"),
            format!("{summary} {first_problem}"),
        );
        cx.prolong_toast();
    }

    pub(super) const fn capture_place(&self) -> LecturePlace {
        LecturePlace {
            elapsed: self.elapsed,
            chosen_answer: self.chosen_answer,
        }
    }

    pub(super) fn restore_place(&mut self, cx: &mut Workspace, place: LecturePlace) {
        self.elapsed = place.elapsed;
        self.chosen_answer = place.chosen_answer;
        self.rebuild_shown_slide();
        self.send_speaker_notes(cx);
    }

    /// Returns e.g. `slide 3.2`.
    pub(crate) fn describe_place(&self) -> String {
        format!("slide {}", self.shown_slide.label)
    }

    /// True if every copy of the program has this lecture under its name.
    pub(crate) fn is_included(&self, cx: &Workspace) -> bool {
        let name = &self.playback.source.name;
        match &self.markdown {
            Some(markdown) => find_included_lecture_text(name) == Some(&markdown.text),
            None => {
                matches!(find_included(name), Some(Included::SceneList))
                    && cx.files.load_lecture(name).is_none()
            }
        }
    }

    /// Returns the current position in the form that links use.
    pub(crate) fn slide_address(&self) -> SlideAddress {
        self.playback.slide_address()
    }

    /// Jumps to the slide that a link names, and restores its cluster.
    pub(crate) fn go_to_slide(&mut self, cx: &mut Workspace, address: SlideAddress) -> Result<(), FileError> {
        let playback = &mut self.playback;
        let indices = resolve_slide_link(&playback.source, &mut playback.scenes, address.numbers)?;
        playback.position = position_of_linked_slide(&playback.scenes, indices);
        let target = if address.is_played && playback.has_unplayed_note() {
            playback.position_after_playing()
        } else {
            playback.position
        };

        // Restoring the cluster would clear the toast.
        let toast = cx.view.toast.take();
        playback.restore_position(cx, target).map_err(FileError::Replay)?;
        cx.view.toast = toast;

        self.chosen_answer
            .take_if(|answer| answer.question_position == target);
        self.rebuild_shown_slide();
        self.send_speaker_notes(cx);
        Ok(())
    }

    /// Returns the shell command that continues at the current slide, as lecturer or as student, e.g.
    /// `raft-play --lecture talk.md --from 3.2`.
    pub(crate) fn format_resume_command(&self) -> String {
        let from = SlideAddress::unplayed(self.slide_address().numbers);
        let name = quote_typed_path(&self.playback.source.name);

        match self.markdown_origin() {
            Some(LectureOrigin::Code(_)) => format!("raft-play --share CODE --from {from}"),
            Some(LectureOrigin::Name(_)) if self.is_self_study() => format!("raft-play {name} --from {from}"),
            Some(LectureOrigin::Name(_)) | None => format!("raft-play --lecture {name} --from {from}"),
        }
    }

    /// Returns the URL parameters of a link to the current position.
    pub(crate) fn url_fragment_params(&self) -> UrlFragmentParams {
        let mut params = self.opening_at_current_slide().to_url_params();

        // Replace `from` with the slide address, which also says whether the slide was played.
        params.retain(|(name, _)| *name != "from");
        let slide_address = self.slide_address();
        if slide_address != SlideAddress::FIRST {
            params.push(("from", slide_address.to_string()));
        }
        params
    }

    /// Shows the current slide again, after something else was on the screen.
    pub(crate) fn resume(&mut self, cx: &mut Workspace) {
        cx.view.presents = !self.is_self_study();
        if let Err(error) = self.playback.restore_position(cx, self.playback.position) {
            cx.show_error(error);
        }
        self.send_speaker_notes(cx);
    }

    pub(crate) const fn markdown(&self) -> Option<&OpenMarkdownLecture> {
        self.markdown.as_ref()
    }

    fn markdown_origin(&self) -> Option<&LectureOrigin> {
        self.markdown.as_ref().map(|markdown| &markdown.origin)
    }

    /// True if a student works through the lecture, without presenter mode and speaker notes.
    fn is_self_study(&self) -> bool {
        self.markdown.as_ref().is_some_and(|file| file.is_self_study)
    }

    /// Returns the time until the lecture file must be read again, or `None` if no file is watched.
    pub(super) fn time_until_file_poll(&self) -> Option<Duration> {
        self.watched_file.as_ref().map(WatchedFile::time_until_poll)
    }

    /// Returns a copy of the lecture that can continue after the user has looked at another cluster.
    pub(crate) fn clone_for_resuming(&self) -> Box<Self> {
        let mut copy = Box::new(self.clone());
        copy.playback.forget_cluster();
        copy
    }

    /// Returns the request that reopens the lecture at the current slide. For a share code, it opens
    /// the first slide.
    pub(crate) fn opening_at_current_slide(&self) -> Opening {
        if let Some(LectureOrigin::Code(code)) = self.markdown_origin() {
            return Opening::Code(code.clone());
        }

        Opening::Lecture(self.playback.source.name.clone(), self.slide_address().numbers)
    }

    /// Handles `PgDn` or `PgUp`. The first call starts the lecture's clock.
    pub(super) fn go_to_adjacent_slide(&mut self, cx: &mut Workspace, direction: TimeDirection) {
        self.elapsed.get_or_insert(Duration::ZERO);
        self.pace = SlidePace::new(self.playback.end_of_next_run());

        let previous_position = self.playback.position;
        self.playback.go_to_adjacent_position(cx, direction);

        if direction == TimeDirection::Back {
            // Going back to a question lets the student answer it again.
            self.chosen_answer
                .take_if(|answer| answer.question_position == self.playback.position);
            self.rebuild_shown_slide();

            // Going back to a long slide shows its end.
            if !is_same_slide(previous_position, self.shown_slide.position) {
                self.shown_slide.screenful = usize::MAX;
            }
        }
        self.send_speaker_notes(cx);
    }

    /// Ends the slide that is playing if its goal is met or its deadline has passed.
    pub(super) fn finish_slide_if_over(&mut self, cx: &mut Workspace, is_goal_met: bool) {
        let has_finished = self.playback.finish_note_if_over(cx, is_goal_met);
        if has_finished {
            self.send_speaker_notes(cx);
        }
    }

    /// Advances the lecture's clock, reloads an edited lecture file, and refreshes the slide.
    /// `wall_time` is the duration of a tick, or `None` after a user action.
    pub(super) fn update(&mut self, cx: &mut Workspace, wall_time: Option<Duration>) {
        let wall_time = wall_time.unwrap_or_default();
        self.add_elapsed_time(wall_time);
        self.reload_markdown_if_edited(cx, wall_time);
        self.sync_slide_with_playback(cx);

        // A question hides the commits of the planned state. A lecturer who improvises needs them.
        let is_improvising = !self.playback.is_playing() && self.playback.needs_cluster_restore(cx);
        let notes = &mut cx.view.notes;
        if is_improvising && let Some(note) = notes.steps.get_mut(notes.current) {
            note.shows_commits = true;
        }
    }

    /// Advances the lecture's clock, if it has started.
    pub(super) fn add_elapsed_time(&mut self, wall_time: Duration) {
        if let Some(elapsed) = &mut self.elapsed {
            *elapsed = elapsed.saturating_add(wall_time);
        }
    }

    /// Updates the speaker notes in the other window.
    pub(crate) fn send_speaker_notes(&mut self, cx: &mut Workspace) {
        if self.is_self_study() {
            return;
        }

        let speaker_notes = self.playback.build_speaker_notes(self.elapsed);
        let result = cx.files.send_speaker_notes(&speaker_notes);

        // Show a failure only once, because the audience sees it.
        if let Err(error) = result
            && !self.has_reported_speaker_error
        {
            self.has_reported_speaker_error = true;
            cx.show_error(error);
        }
    }
}

/// True if the problem in `warning` occurs on `host`.
fn applies_to_host(warning: &AuthorFinding, host: Host) -> bool {
    match warning.content_problem {
        // The web page shows pictures, and makes long texts fit.
        Some(SlideContentProblem::Picture | SlideContentProblem::TooLong) => host == Host::Terminal,
        _ => true,
    }
}

/// True if both positions are on the same slide, whether or not it has been played.
const fn is_same_slide(first: SlidePosition, second: SlidePosition) -> bool {
    first.scene == second.scene && first.note == second.note
}

impl ScenePlayback<Lecture> {
    /// Returns the scene number and the note number by which links name a slide. They can differ
    /// from its actual position, `part` and `slide`. All count from 1.
    fn link_numbers(&self, part: usize, slide: usize) -> (usize, usize) {
        let part_number = self.scenes[part - 1].number_in_links(part);
        self.source.numbers_of((part_number, slide))
    }

    /// Returns the current position in the form that links use.
    fn slide_address(&self) -> SlideAddress {
        SlideAddress {
            numbers: self.link_numbers(self.position.scene + 1, self.position.note + 1),
            is_played: self.position.is_played,
        }
    }

    /// Tells the lecturer what the next `PgDn` shows: the next text for the audience, or e.g.
    /// `the lecture ends here`.
    fn describe_next_page_down(&self) -> String {
        if self.is_playing() {
            return "skip to the end of this note".to_owned();
        }
        if !self.position.is_played
            && let Some(answer) = &self.current_note().then
        {
            return answer.clone();
        }

        match self.next_position() {
            Some(next) if next.scene != self.position.scene => {
                let scene = &self.scenes[next.scene];
                format!(
                    "next scene, {}: {}",
                    scene.title, scene.slides[next.note].note.show
                )
            }
            Some(next) => self.scenes[next.scene].slides[next.note].note.show.clone(),
            None => "the lecture ends here".to_owned(),
        }
    }

    /// Returns the first line of the next slide's speaker notes. That line has the planned minute, and
    /// says whether the slide is optional.
    fn next_slide_first_speaker_line(&self) -> Option<&str> {
        let next = self.next_position()?;
        if next.is_played {
            // The next `PgDn` stays on the current slide.
            return None;
        }

        let talking_points = &self.scenes[next.scene].slides[next.note].note.say;
        talking_points.first()?.lines().next()
    }

    /// Builds the content of the speaker's window. `elapsed` is the time since the lecture started.
    fn build_speaker_notes(&self, elapsed: Option<Duration>) -> SpeakerNotes {
        let note = self.current_note();
        let audience_text = match &note.then {
            Some(answer) if self.position.is_played => answer,
            Some(_) | None => &note.show,
        };
        let next = match self.next_slide_first_speaker_line() {
            Some(cue) if !self.is_playing() => format!("{}\n• {cue}", self.describe_next_page_down()),
            Some(_) | None => self.describe_next_page_down(),
        };
        let elapsed_ms = elapsed.map(|elapsed| u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX));

        SpeakerNotes {
            lecture: self.source.title.clone(),
            scene: self.current_scene().title.clone(),
            place: (self.position.scene + 1, self.scenes.len()),
            note: (self.position.note + 1, self.current_scene().slides.len()),
            shown: audience_text.clone(),
            say: note.say.clone(),
            next,
            is_playing: self.is_playing(),
            scene_ends: self.source.minutes_of(self.position.scene + 1),
            lecture_ends: self.source.minutes_of(self.scenes.len()),
            elapsed_ms,
        }
    }
}
