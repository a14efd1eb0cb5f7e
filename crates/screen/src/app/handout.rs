//! A lecture or a lesson as pictures and a printable page, for a teacher's own slides.

use raft_play_files::__private::slides::{included_text, pack_lesson};
use raft_play_files::lecture::Lecture;
use raft_play_files::save::shipped_text;
use raft_server::machine::KeyValue;

use super::start::showing;
use super::{App, Start};
use crate::activity::lecture::each_slide;
use crate::cluster::session::Playable;
use crate::cluster::simulated::NarratedWorld;
use crate::describe::request;
use crate::export::handout::{LectureHandout, SlideLinkBase};
use crate::state::frame::FrameInput;
use crate::state::opening::Opening;
use crate::state::view::ThemeName;
use crate::store::open::lecture::PreparedLecture;
use crate::store::open::{ActivityAfterOpen, OpenError, ResolvedOpenRequest};
use crate::store::simulated::{Desk, Store};

/// Plays a lecture or a lesson without a screen. `page` is the address of the web page, for the links.
///
/// # Errors
///
/// Says what can't be opened.
pub fn handout<S: Store + 'static>(
    opening: Opening,
    desk: Desk<S>,
    page: &str,
) -> Result<LectureHandout, OpenError> {
    let start = Start {
        theme: ThemeName::Light,
        ..Start::default()
    };
    let mut app: App<NarratedWorld<KeyValue>> =
        showing(Opening::New(Some(1), Some(1)), desk, None, None, start)?;

    let mut cx = app.cx();
    let ResolvedOpenRequest {
        opened,
        purpose: ActivityAfterOpen::Lecture(prepared),
        ..
    } = cx.files.find(opening)?
    else {
        return Err("Only a lecture has slides".to_owned().into());
    };
    cx.show(opened, None);
    cx.view.presents = true;

    let mut handout = LectureHandout::new(&prepared.lecture.title, links_of(&prepared, page));
    if let Some(lesson) = &prepared.lesson {
        handout.describes_pictures = lesson.reads_pictures;
        handout.source = (lesson.opens_file.is_none() && !lesson.reads_pictures).then(|| lesson.text.clone());
    }

    each_slide(&mut cx, *prepared, |cx, slide, place| {
        cx.view.last_leader = cx.view.followed_leader(cx.session.snapshot());
        cx.view.requests = cx.session.requests(request::SHOWN);
        cx.view.toast = None;
        handout.add(&FrameInput::of(cx.session, cx.view), slide, place);
    });
    Ok(handout)
}

/// Returns the opening of the current lecture, at its first slide.
pub fn lecture_on<W: Playable>(app: &App<W>) -> Option<Opening> {
    Some(match app.activity.lecture()?.position() {
        Opening::Lecture(name, _) => Opening::Lecture(name, (1, 1)),
        opening => opening,
    })
}

/// A link can contain a lesson or name included scenes, but it can't reach the author's other files.
fn links_of(prepared: &PreparedLecture, page: &str) -> SlideLinkBase {
    let name = &prepared.lecture.name;
    let fragment = match &prepared.lesson {
        Some(lesson) if lesson.opens_file.is_some() => None,
        Some(lesson) if included_text(name) == Some(&lesson.text) => Some(format!("lecture={name}")),
        Some(lesson) => pack_lesson(&lesson.text).ok().map(|code| format!("share={code}")),
        None => {
            let listed = Lecture::listed(name).is_ok_and(|listed| listed == prepared.lecture);
            let is_included = prepared
                .lecture
                .scenes
                .iter()
                .all(|scene| shipped_text(&scene.name).is_some());
            (listed && is_included).then(|| format!("lecture={}", name.replace(' ', "")))
        }
    };

    match fragment {
        Some(fragment) => SlideLinkBase::Page(format!("{page}#{fragment}")),
        None => SlideLinkBase::Command(name.clone()),
    }
}
