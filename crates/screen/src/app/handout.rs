//! A lecture or a lesson as pictures and a printable page, for a teacher's own slides.

use raft_play_files::__private::lessons::{included_text, pack_lesson};
use raft_play_files::lecture::Lecture;
use raft_play_files::save::shipped_text;
use raft_server::machine::KeyValue;

use super::start::showing;
use super::{App, Start};
use crate::activity::lecture::each_slide;
use crate::cluster::session::Playable;
use crate::cluster::simulated::NarratedWorld;
use crate::describe::request;
use crate::export::handout::{Handout, Links};
use crate::state::frame::Frame;
use crate::state::opening::Opening;
use crate::state::view::ThemeName;
use crate::store::open::lecture::Talk;
use crate::store::open::{Found, OpenError, Purpose};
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
) -> Result<Handout, OpenError> {
    let start = Start {
        theme: ThemeName::Light,
        ..Start::default()
    };
    let mut app: App<NarratedWorld<KeyValue>> =
        showing(Opening::New(Some(1), Some(1)), desk, None, None, start)?;

    let mut cx = app.cx();
    let Found {
        opened,
        purpose: Purpose::Lecture(talk),
        ..
    } = cx.files.find(opening)?
    else {
        return Err("Only a lecture has slides".to_owned().into());
    };
    cx.show(opened, None);
    cx.view.presents = true;

    let mut handout = Handout::new(&talk.lecture.title, links_of(&talk, page));
    if let Some(lesson) = &talk.lesson {
        handout.describes_pictures = lesson.reads_pictures;
        handout.source = (lesson.opens_file.is_none() && !lesson.reads_pictures).then(|| lesson.text.clone());
    }

    each_slide(&mut cx, *talk, |cx, slide, place| {
        cx.view.last_leader = cx.view.followed_leader(cx.session.snapshot());
        cx.view.requests = cx.session.requests(request::SHOWN);
        cx.view.toast = None;
        handout.add(&Frame::of(cx.session, cx.view), slide, place);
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
fn links_of(talk: &Talk, page: &str) -> Links {
    let name = &talk.lecture.name;
    let fragment = match &talk.lesson {
        Some(lesson) if lesson.opens_file.is_some() => None,
        Some(lesson) if included_text(name) == Some(&lesson.text) => Some(format!("lecture={name}")),
        Some(lesson) => pack_lesson(&lesson.text).ok().map(|code| format!("share={code}")),
        None => {
            let listed = Lecture::listed(name).is_ok_and(|listed| listed == talk.lecture);
            let is_included = talk
                .lecture
                .scenes
                .iter()
                .all(|scene| shipped_text(&scene.name).is_some());
            (listed && is_included).then(|| format!("lecture={}", name.replace(' ', "")))
        }
    };

    match fragment {
        Some(fragment) => Links::Page(format!("{page}#{fragment}")),
        None => Links::Command(name.clone()),
    }
}
