//! Exports a lecture as a handout: an SVG of each slide, and a printable HTML page with the texts,
//! the clusters and a link to each slide.

use html_escape::{encode_double_quoted_attribute, encode_text};
use raft_play_files::teaching::slides::{ClusterVisibility, SlideAddress};
use raft_play_syntax::shell::quote_for_shell;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::Rect;

use super::animation::default_colours_for_theme;
use super::html::{self, PictureExportMode};
use super::picture;
use crate::draw::draw_frame;
use crate::draw::slide::SlideLayout;
use crate::state::frame::FrameInput;
use crate::state::slide::ShownSlide;

/// The size of a slide, in cells. As an SVG, that is close to 16:9.
const SLIDE_AREA: Rect = Rect::new(0, 0, 100, 28);
/// The size of a printed cluster, in cells, before its empty rows are cut off.
const CLUSTER_AREA: Rect = Rect::new(0, 0, 84, 25);
/// The number of servers that fit into [`CLUSTER_AREA`]. Each further server adds a row.
const SERVERS_IN_CLUSTER_AREA: u16 = 5;

/// Forbids a browser to run or to fetch anything.
const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; img-src data:; style-src 'unsafe-inline'";

/// How a reader of the handout opens a slide in raft-play.
pub(crate) enum SlideLinkBase {
    /// The URL of the web page that opens the first slide.
    Page(String),
    /// The name of the lecture on the command line.
    Command(String),
}

/// Slides that are printed together: one slide with its cluster, or consecutive slides of one part
/// that have only text.
struct PrintedSlides {
    /// The index of their part, or `None` for a slide with a cluster.
    text_only_part: Option<usize>,
    /// The HTML `<section>` of each slide, concatenated.
    sections_html: String,
}

/// The exported slides of a lecture.
pub struct LectureHandout {
    title: String,
    link_base: SlideLinkBase,
    printed_slides: Vec<PrintedSlides>,
    slide_svgs: Vec<String>,
    /// The Markdown of an included lecture, for a teacher who wants to adapt it.
    pub source: Option<&'static str>,
    /// True if slides contain images. An SVG shows only their descriptions.
    pub describes_pictures: bool,
}

impl LectureHandout {
    pub(crate) fn new(title: &str, link_base: SlideLinkBase) -> Self {
        Self {
            title: title.to_owned(),
            link_base,
            printed_slides: Vec::new(),
            slide_svgs: Vec::new(),
            source: None,
            describes_pictures: false,
        }
    }

    /// Adds a slide's SVGs and its section of the page. `frame` holds the slide's cluster.
    pub(crate) fn add_slide(
        &mut self,
        frame: &FrameInput<'_>,
        mut slide: ShownSlide,
        slide_address: SlideAddress,
    ) {
        slide.is_picture = true;

        // A long text fills several screens, and each screen becomes an SVG.
        let screenful_count = SlideLayout::new(&slide, slide.visibility, SLIDE_AREA).screenful_count();
        for screenful in 0..screenful_count {
            slide.screenful = screenful;
            let buffer = render_slide(frame, &slide, SLIDE_AREA);
            self.slide_svgs.push(to_themed_svg(frame, &buffer));
        }

        let title = encode_text(slide.title.as_deref().unwrap_or_default());
        let text = html::render_slide_text(&slide, PictureExportMode::Included);
        let is_text_only = slide.visibility == ClusterVisibility::Hidden;
        let cluster = if is_text_only {
            String::new()
        } else {
            render_cluster_svg(frame, &slide)
        };
        let link = self.format_how_to_open_slide(slide_address);
        let played_suffix = if slide_address.is_played {
            ", afterwards"
        } else {
            ""
        };

        let section_html = format!(
            "<section><header><h2>{title}</h2><small>Slide {slide_address}{played_suffix} · {link}</small></header>\n\
             <div class=\"slide-text\">{text}</div>\n{cluster}</section>\n"
        );
        self.add_section(section_html, is_text_only.then_some(slide.position.scene));
    }

    /// Adds the section of a slide. A text that only the size of a screen has split into several
    /// slides becomes one text again, so that it stays on one sheet.
    fn add_section(&mut self, section_html: String, text_only_part: Option<usize>) {
        if let Some(previous) = self.printed_slides.last_mut()
            && text_only_part.is_some()
            && previous.text_only_part == text_only_part
        {
            previous.sections_html.push_str(&section_html);
            return;
        }

        self.printed_slides.push(PrintedSlides {
            text_only_part,
            sections_html: section_html,
        });
    }

    /// Returns HTML that tells the reader how to open a slide: a hyperlink, or a command line.
    fn format_how_to_open_slide(&self, slide_address: SlideAddress) -> String {
        match &self.link_base {
            SlideLinkBase::Page(base_url) => {
                let url = format!("{base_url}&from={slide_address}");
                format!(
                    "<a href=\"{}\">Open this slide</a>",
                    encode_double_quoted_attribute(&url)
                )
            }
            SlideLinkBase::Command(lecture_name) => {
                format!(
                    "<code>raft-play --lecture {} --from {slide_address}</code>",
                    encode_text(&quote_for_shell(lecture_name))
                )
            }
        }
    }

    /// Returns the picture of each slide as SVG. A long slide has several.
    pub fn pictures(&self) -> &[String] {
        &self.slide_svgs
    }

    /// True if the page links to each slide. Otherwise it shows a command for each slide.
    pub const fn has_links(&self) -> bool {
        matches!(self.link_base, SlideLinkBase::Page(_))
    }

    /// Returns the printable page as a self-contained HTML document.
    pub fn page(&self) -> String {
        let title = encode_text(&self.title);
        let mut slides_html = String::new();
        for slides in &self.printed_slides {
            slides_html.extend(["<div class=\"together\">\n", &slides.sections_html, "</div>\n"]);
        }

        format!(
            "<!doctype html>\n<html>\n<head>\n<meta charset=\"utf-8\">\n\
             <meta http-equiv=\"Content-Security-Policy\" content=\"{CONTENT_SECURITY_POLICY}\">\n\
             <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
             <title>{title}</title>\n<style>\n{}</style>\n\
             </head>\n<body>\n<h1>{title}</h1>\n{slides_html}</body>\n</html>\n",
            include_str!("handout.css")
        )
    }
}

/// Draws `frame` with `slide` on an off-screen terminal of the size of `area`.
fn render_slide(frame: &FrameInput<'_>, slide: &ShownSlide, area: Rect) -> Buffer {
    let frame = FrameInput {
        slide: Some(slide),
        ..*frame
    };
    let Ok(mut terminal) = Terminal::new(TestBackend::new(area.width, area.height));
    let Ok(drawn) = terminal.draw(|canvas| draw_frame(&frame, &[], &[], canvas));
    drawn.buffer.clone()
}

/// Converts `buffer` to SVG, with the default colours of the frame's theme.
fn to_themed_svg(frame: &FrameInput<'_>, buffer: &Buffer) -> String {
    let (background, foreground) = default_colours_for_theme(frame.view.theme);
    picture::svg(buffer, background, foreground)
}

/// Renders only the cluster of a slide as SVG, without the slide's text.
fn render_cluster_svg(frame: &FrameInput<'_>, slide: &ShownSlide) -> String {
    let slide_without_text = ShownSlide {
        hides_counts: slide.hides_counts,
        is_picture: true,
        ..ShownSlide::default()
    };
    let server_count = u16::try_from(frame.cluster.nodes.len()).unwrap_or(0);
    let extra_rows = server_count.saturating_sub(SERVERS_IN_CLUSTER_AREA);
    let area = Rect {
        height: CLUSTER_AREA.height + extra_rows,
        ..CLUSTER_AREA
    };

    let mut buffer = render_slide(frame, &slide_without_text, area);
    trim_blank_rows(&mut buffer);
    to_themed_svg(frame, &buffer)
}

/// Removes the blank rows at the top and at the bottom of `buffer`.
fn trim_blank_rows(buffer: &mut Buffer) {
    let width = usize::from(buffer.area.width);
    let has_content = |row: &[Cell]| row.iter().any(|cell| cell.symbol() != " ");
    let first_row = buffer.content.chunks(width).position(has_content).unwrap_or(0);
    let last_row = buffer.content.chunks(width).rposition(has_content);
    let end_row = last_row.map_or(first_row, |row| row + 1);

    buffer.content.truncate(end_row * width);
    buffer.content.drain(..first_row * width);
    buffer.area.height = u16::try_from(end_row - first_row).unwrap_or(0);
}
