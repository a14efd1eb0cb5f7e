//! Exports a lecture as a printable page, and as pictures for a teacher's slides.

use raft_play_files::save::shipped_text;
use raft_play_files::teaching::lecture::Lecture;
use raft_play_files::teaching::slides::find_included_lecture_text;

use super::{App, Start};
use crate::activity::lecture::play_and_visit_each_slide;
use crate::describe::request;
use crate::export::handout::{LectureHandout, SlideLinkBase};
use crate::state::frame::FrameInput;
use crate::state::opening::Opening;
use crate::state::view::ThemeName;
use crate::store::files::ScreenFiles;
use crate::store::open::lecture::PreparedLecture;
use crate::store::open::{ActivityAfterOpen, OpenError, ResolvedOpenRequest};

/// Builds the handout of a lecture by playing all its slides without a screen.
///
/// The slides link to the web page at `page_url`.
///
/// # Errors
///
/// Fails if `opening` can't be opened, or is not a lecture.
pub fn handout(opening: Opening, files: ScreenFiles, page_url: &str) -> Result<LectureHandout, OpenError> {
    // An application always has a cluster. This one-server placeholder is replaced by the lecture.
    let placeholder = Opening::New(Some(1), Some(1));
    let start = Start {
        theme: ThemeName::Light,
        ..Start::default()
    };
    let mut app: App = App::showing(placeholder, files, None, None, start)?;

    let cx = &mut app.workspace;
    let ResolvedOpenRequest {
        opened,
        activity: ActivityAfterOpen::Lecture(prepared),
        ..
    } = cx.files.open_cluster_and_choose_activity(opening)?
    else {
        return Err("Only a lecture has slides".to_owned().into());
    };
    cx.replace_cluster(opened, None);
    cx.view.presents = true;

    let link_base = choose_slide_link_base(&prepared, page_url);
    let mut handout = LectureHandout::new(&prepared.lecture.title, link_base);
    if let Some(markdown) = &prepared.markdown {
        markdown.check_exportable()?;
        handout.describes_pictures = markdown.reads_pictures;

        // A teacher has the file of her own lecture, and its speaker notes are not for students.
        handout.source =
            find_included_lecture_text(&prepared.lecture.name).filter(|text| *text == markdown.text);
    }

    play_and_visit_each_slide(cx, *prepared, |cx, slide, position| {
        cx.view.last_leader = cx.view.followed_leader(cx.run.cluster());
        cx.view.requests = cx.run.latest_client_requests(request::SHOWN_REQUEST_COUNT);
        cx.view.toast = None;
        handout.add_slide(&FrameInput::from_session(&cx.run, &cx.view), slide, position);
    });
    Ok(handout)
}

/// Links the slides to the web page if a URL can open the lecture, and otherwise to a command.
fn choose_slide_link_base(prepared: &PreparedLecture, page_url: &str) -> SlideLinkBase {
    match format_url_fragment(prepared) {
        Some(fragment) => SlideLinkBase::Page(format!("{page_url}#{fragment}")),
        None => SlideLinkBase::Command(prepared.lecture.name.clone()),
    }
}

/// Returns the URL fragment that opens a lecture: `lecture=NAME` or `share=CODE`.
///
/// A link can contain Markdown or name included scenes, but it can't reach the author's other
/// files. Returns `None` if the lecture needs such a file, or has no share code.
fn format_url_fragment(prepared: &PreparedLecture) -> Option<String> {
    let lecture = &prepared.lecture;
    let name = &lecture.name;

    if let Some(markdown) = &prepared.markdown {
        if markdown.first_line_opening_file.is_some() {
            return None;
        }
        if find_included_lecture_text(name) == Some(&markdown.text) {
            return Some(format!("lecture={name}"));
        }
        let code = markdown.encode_slides().ok()?;
        return Some(format!("share={code}"));
    }

    let is_defined_by_name = Lecture::listed(name).is_ok_and(|listed| listed == *lecture);
    let has_only_included_scenes = lecture
        .scenes
        .iter()
        .all(|scene| shipped_text(&scene.name).is_some());
    if is_defined_by_name && has_only_included_scenes {
        Some(format!("lecture={}", name.replace(' ', "")))
    } else {
        None
    }
}
