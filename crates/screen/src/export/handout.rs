//! A picture of each slide, and a page for printing with the texts, the clusters and the links.

use std::fmt::Write as _;

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_play_files::__private::slides::{ClusterVisibility, SlideAddress};
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::animation::grounds;
use super::html::{self, PictureExportMode};
use super::picture;
use crate::draw::draw_frame;
use crate::draw::slide::SlideLayout;
use crate::state::frame::FrameInput;
use crate::state::slide::ShownSlide;

/// The size of a slide. In a picture, that is close to 16:9.
const SLIDE: Rect = Rect::new(0, 0, 100, 28);
/// The size of a cluster on paper, before its empty rows are cut off.
const CLUSTER: Rect = Rect::new(0, 0, 84, 25);

/// Forbids a browser to run or to fetch anything.
const POLICY: &str = "default-src 'none'; img-src data:; style-src 'unsafe-inline'";

/// The way from the page to a slide.
pub(crate) enum SlideLinkBase {
    /// An address of the web page that opens the first slide.
    Page(String),
    /// The name of the lecture on the command line.
    Command(String),
}

/// The slides of a lecture or a lesson as files.
pub struct LectureHandout {
    title: String,
    links: SlideLinkBase,
    sections: String,
    pictures: Vec<String>,
    /// The Markdown of a lesson that needs no other file.
    pub source: Option<String>,
    /// True if slides have pictures, of which an SVG shows only the description.
    pub describes_pictures: bool,
}

impl LectureHandout {
    pub(crate) fn new(title: &str, links: SlideLinkBase) -> Self {
        Self {
            title: title.to_owned(),
            links,
            sections: String::new(),
            pictures: Vec::new(),
            source: None,
            describes_pictures: false,
        }
    }

    /// Adds a slide. `frame` has its cluster.
    pub(crate) fn add(&mut self, frame: &FrameInput<'_>, mut slide: ShownSlide, slide_address: SlideAddress) {
        slide.is_picture = true;
        for screenful in 0..SlideLayout::of(&slide, slide.visibility, SLIDE).screenfuls() {
            slide.screenful = screenful;
            self.pictures.push(svg_of(frame, &drawn(frame, &slide, SLIDE)));
        }

        let title = encode_text(slide.title.as_deref().unwrap_or_default());
        let text = html::of_slide(&slide, PictureExportMode::Included);
        let cluster = (slide.visibility != ClusterVisibility::Hidden).then(|| cluster_of(frame, &slide));
        let link = match &self.links {
            SlideLinkBase::Page(address) => {
                let address = format!("{address}&from={slide_address}");
                format!(
                    "<a href=\"{}\">Open this slide</a>",
                    encode_double_quoted_attribute(&address)
                )
            }
            SlideLinkBase::Command(name) => {
                format!(
                    "<code>raft-play --lecture {} --from {slide_address}</code>",
                    encode_text(name)
                )
            }
        };

        let step = if slide_address.is_played {
            ", afterwards"
        } else {
            ""
        };
        let cluster = cluster.unwrap_or_default();
        // Writing to a string can't fail.
        let _ = writeln!(
            self.sections,
            "<section><header><h2>{title}</h2><small>Slide {slide_address}{step} · {link}</small></header>\n\
             <div class=\"slide-text\">{text}</div>\n{cluster}</section>"
        );
    }

    /// Returns the picture of each slide as SVG. A long slide has several.
    pub fn pictures(&self) -> &[String] {
        &self.pictures
    }

    /// True if the page has links. Otherwise it has a command for each slide.
    pub const fn has_links(&self) -> bool {
        matches!(self.links, SlideLinkBase::Page(_))
    }

    /// Returns the page for printing. It needs no other file.
    pub fn page(&self) -> String {
        let title = encode_text(&self.title);
        format!(
            "<!doctype html>\n<html>\n<head>\n<meta charset=\"utf-8\">\n\
             <meta http-equiv=\"Content-Security-Policy\" content=\"{POLICY}\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <title>{title}</title>\n<style>\n{}</style>\n\
             </head>\n<body>\n<h1>{title}</h1>\n{}</body>\n</html>\n",
            include_str!("handout.css"),
            self.sections
        )
    }
}

fn drawn(frame: &FrameInput<'_>, slide: &ShownSlide, area: Rect) -> Buffer {
    let frame = FrameInput {
        slide: Some(slide),
        ..*frame
    };
    let Ok(mut terminal) = Terminal::new(TestBackend::new(area.width, area.height));
    let Ok(drawn) = terminal.draw(|canvas| draw_frame(&frame, &[], &[], canvas));
    drawn.buffer.clone()
}

fn svg_of(frame: &FrameInput<'_>, buffer: &Buffer) -> String {
    let (ground, ink) = grounds(frame.pane_input.view.theme);
    picture::svg(buffer, ground, ink)
}

/// Returns the cluster of a slide as SVG, without its text and without empty rows at its ends.
fn cluster_of(frame: &FrameInput<'_>, slide: &ShownSlide) -> String {
    let blank = ShownSlide {
        hides_counts: slide.hides_counts,
        is_picture: true,
        ..ShownSlide::default()
    };
    let servers = u16::try_from(frame.pane_input.snapshot.nodes.len()).unwrap_or(0);
    let area = Rect {
        height: CLUSTER.height + servers.saturating_sub(5),
        ..CLUSTER
    };
    let mut buffer = drawn(frame, &blank, area);

    let columns = usize::from(area.width);
    let is_filled = |row: &[ratatui::buffer::Cell]| row.iter().any(|cell| cell.symbol() != " ");
    let first = buffer.content.chunks(columns).position(is_filled).unwrap_or(0);
    let end = buffer
        .content
        .chunks(columns)
        .rposition(is_filled)
        .map_or(first, |last| last + 1);
    buffer.content.truncate(end * columns);
    buffer.content.drain(..first * columns);
    buffer.area.height = u16::try_from(end - first).unwrap_or(0);
    svg_of(frame, &buffer)
}
