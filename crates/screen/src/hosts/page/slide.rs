//! The slide of a lecture, as data for a page.

use raft_play_files::digest::digest;
use raft_play_files::teaching::slides::ClusterVisibility;
use serde::Serialize;

use crate::draw::layout::effective_cluster_visibility;
use crate::export::html::{self, PictureExportMode};
use crate::state::frame::FrameInput;
use crate::state::slide::ShownSlide;

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct PageSlide {
    title: Option<String>,
    /// The title of the whole lecture.
    lecture: String,
    /// The position of this slide, from 1, and the total number of slides.
    number: (usize, usize),
    /// The numbers that links use for this slide and for the last slide.
    labels: [String; 2],
    /// The number of this slide's part, and that of the last part. `None` in a deck.
    parts: Option<(usize, usize)>,
    /// A hash of the slide's HTML. Pictures make the HTML large, so the page fetches it only when
    /// the hash changes. `None` for the note of a scene, which is plain text.
    version: Option<String>,
    /// Whether to draw the cluster: `hidden`, `ifRoom` or `shown`.
    cluster: &'static str,
    is_cover: bool,
    /// True while the audience sees no controls.
    is_bare: bool,
    /// True if the slide is about the logs rather than the servers.
    is_about_logs: bool,
    /// True while the Story could give away the answer to a question.
    hides_story: bool,
    /// The number of answers that the user can choose from.
    choices: usize,
    #[serde(skip)]
    pub(super) hides_counts: bool,
}

impl PageSlide {
    pub(super) fn new(slide: &ShownSlide, frame: &FrameInput<'_>) -> Self {
        let view = frame.view;
        let visibility = effective_cluster_visibility(slide, view);
        let version = if slide.is_note {
            None
        } else {
            let html = html::render_slide_text(slide, PictureExportMode::SizeOnly);
            Some(format!("{:x}", digest(&html)))
        };

        Self {
            title: slide.title.clone(),
            lecture: slide.lecture_title.clone(),
            number: slide.number,
            labels: [slide.label.clone(), slide.last_label.clone()],
            parts: slide.part_numbers,
            version,
            cluster: match visibility {
                ClusterVisibility::Hidden => "hidden",
                ClusterVisibility::IfRoom => "ifRoom",
                ClusterVisibility::Shown => "shown",
            },
            is_cover: slide.is_cover && visibility == ClusterVisibility::Hidden,
            is_bare: slide.is_presented_without_controls(view),
            is_about_logs: slide.is_about_logs(frame),
            hides_story: slide.hides_story(frame),
            hides_counts: slide.is_presented_without_controls(view) && slide.hides_counts,
            choices: slide.open_choice_count,
        }
    }
}
