//! Lists the slides of a lecture, and exports them as files.

use std::io::Write;
use std::path::Path;

use raft_play_files::save::output::OutputKind;
use raft_play_files::save::text::read_text;
use raft_play_files::save::{Overwrite, SaveError, SaveFolders, write_text};
use raft_play_files::teaching::slides::{
    ClusterVisibility, CompiledLecture, LECTURE_BYTES_MAX, SlideAddress,
};
use raft_play_screen::app::handout::handout;
use raft_play_screen::draw::text::{fit, width};
use raft_play_screen::export::handout::LectureHandout;
use raft_play_screen::state::opening::Opening;
use raft_play_screen::store::files::ScreenFiles;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::HostKind;

use crate::cli::outputs::{warn_about_kept_copies, write_output};
use crate::cli::start::{RunStartSpec, RunSubject};
use crate::error::CliError;

/// Width of a slide's text in the list, in columns.
const EXCERPT_WIDTH: u16 = 44;
/// File name of the page for printing.
const PAGE_FILE: &str = "index.html";
/// File name of the Markdown source.
const SOURCE_FILE: &str = "lecture.md";
/// The last line of the page. [`OutputKind::SlidesPage`] recognises the page by it.
const EXPORT_MARKER: &str = "<!-- Written by raft-play check, which replaces this file. -->";

/// Prints a row for each slide, with the state of the cluster beside the text, so that the author
/// can see whether the two agree.
pub(super) fn print_slide_list(lecture: &CompiledLecture, out: &mut impl Write) -> Result<(), CliError> {
    let mut hidden_numbers = lecture.hidden_parts.keys().peekable();
    for (part, part_number) in lecture.parts.iter().zip(1..) {
        while let Some(number) = hidden_numbers.next_if(|number| **number < part.number_in_links(part_number))
        {
            print_hidden_slide_row(*number, out)?;
        }

        for (slide, slide_number) in part.slides.iter().zip(1..) {
            let mut address = SlideAddress::unplayed((part.number_in_links(part_number), slide_number));
            let shows_title = lecture.is_deck && slide_number == 1 && part.heading.is_some();
            let text = if shows_title {
                &part.title
            } else if slide.is_filler {
                "(skipped when paging)"
            } else {
                &slide.note.show
            };
            let cluster_state = if slide.visibility == ClusterVisibility::Hidden {
                ""
            } else {
                &slide.cluster_summary
            };
            print_slide_row(&address.to_string(), text, cluster_state, out)?;

            // The audience doesn't see speaker notes, which can surprise the author of a quotation.
            for note in &slide.note.say {
                print_slide_row("", &format!("notes: {note}"), "", out)?;
            }

            // The next slide's row shows the result of a block. The last slide needs an extra row.
            let is_last_in_part = slide_number == part.slides.len();
            if let Some(final_state) = &slide.final_cluster_summary
                && is_last_in_part
                && slide.changes_cluster()
            {
                address.is_played = true;
                print_slide_row(&address.to_string(), "(after its block)", final_state, out)?;
            }
        }
    }
    hidden_numbers.try_for_each(|number| print_hidden_slide_row(*number, out))
}

fn print_hidden_slide_row(part_number: usize, out: &mut impl Write) -> Result<(), CliError> {
    let address = SlideAddress::unplayed((part_number, 1));
    print_slide_row(&address.to_string(), "(hidden)", "", out)
}

/// Prints three columns: the slide's address, the start of its text, and the state of the cluster.
fn print_slide_row(
    address: &str,
    text: &str,
    cluster_state: &str,
    out: &mut impl Write,
) -> Result<(), CliError> {
    let first_line = text.lines().next().unwrap_or_default();
    let excerpt = fit(first_line, EXCERPT_WIDTH);
    let padding = " ".repeat(usize::from(EXCERPT_WIDTH.saturating_sub(width(&excerpt))));

    let row = format!("{address:<5} {excerpt}{padding}  {cluster_state}");
    Ok(writeln!(out, "{}", row.trim_end())?)
}

/// The export that `--slides` requests: an SVG file for each slide, and a page for printing.
pub(super) struct SlideExport<'a> {
    opening: Opening,
    folder: &'a Path,
    /// URL of the web playground, for the links on the page.
    page_url: &'a str,
}

impl<'a> SlideExport<'a> {
    /// Fails unless `start` is a lecture, a scene or a share code, without options that change it.
    pub(super) fn new(start: &RunStartSpec, folder: &'a Path, page_url: &'a str) -> Result<Self, CliError> {
        let usage_error = || {
            let problem = "--slides needs a lecture or a scene without other options, as in: \
                           check thursday.md --slides week-9";
            CliError::Usage(problem.to_owned())
        };
        if !start.is_subject_unmodified() {
            return Err(usage_error());
        }

        let first_slide = (1, 1);
        let opening = match start.subject.clone() {
            RunSubject::Slides(name) | RunSubject::Save(name) => Opening::Lecture(name, first_slide),
            RunSubject::Code(code) => Opening::Code(code),
            _ => return Err(usage_error()),
        };
        Ok(Self {
            opening,
            folder,
            page_url,
        })
    }

    /// Renders the slides, writes the files, and tells the user about them.
    pub(super) fn write_files(self, save_store: SaveFolders, out: &mut impl Write) -> Result<(), CliError> {
        let Self {
            opening,
            folder,
            page_url,
        } = self;
        let handout = handout(
            opening,
            ScreenFiles::blank(save_store, HostKind::Inline),
            page_url,
        )
        .map_err(|error| CliError::Usage(error.to_string()))?;

        write_page_and_pictures(&handout, folder)?;
        let pictures = format_count(handout.pictures().len(), "picture", "pictures");
        writeln!(out, "{pictures} and {PAGE_FILE} are in {}.", folder.display())?;
        if handout.describes_pictures {
            writeln!(
                out,
                "The SVG files show only the descriptions of your pictures. {PAGE_FILE} has the pictures."
            )?;
        }

        let source_path = folder.join(SOURCE_FILE);
        match handout.source {
            Some(source) => write_markdown_source(&source_path, source, out)?,
            None if source_path.exists() => writeln!(
                out,
                "Don't publish {}: it can have speaker notes.",
                source_path.display()
            )?,
            None => {}
        }

        if handout.has_links() {
            writeln!(
                out,
                "The links need the web page at {page_url}. They lead to the answers, but not to your speaker notes."
            )?;
        } else {
            writeln!(
                out,
                "These slides don't fit into a link, or need your files. So {PAGE_FILE} gives commands instead."
            )?;
        }
        Ok(())
    }
}

/// Writes the page and the SVG files. They replace an earlier export, but never the user's files.
fn write_page_and_pictures(handout: &LectureHandout, folder: &Path) -> Result<(), CliError> {
    let page_path = folder.join(PAGE_FILE);
    let picture_path = |number: usize| folder.join(format!("slide-{number:03}.svg"));
    let picture_count = handout.pictures().len();
    let write_error = |source| SaveError::Write {
        path: folder.to_owned(),
        source,
    };

    let pictures = (1..=picture_count).map(|number| (OutputKind::Slide, picture_path(number)));
    for (kind, path) in pictures.chain([(OutputKind::SlidesPage, page_path.clone())]) {
        kind.check_replaceable(&path)
            .map_err(|error| CliError::Usage(error.to_string()))?;
    }

    std::fs::create_dir_all(folder).map_err(write_error)?;
    let page = format!("{}{EXPORT_MARKER}\n", handout.page());
    write_output(OutputKind::SlidesPage, &page_path, &page)?;
    for (svg, number) in handout.pictures().iter().zip(1..) {
        write_output(OutputKind::Slide, &picture_path(number), svg)?;
    }

    // An earlier export may have had more slides, such as one that is hidden now.
    let later_pictures = (picture_count + 1..)
        .map(picture_path)
        .take_while(|path| path.is_file());
    for path in later_pictures {
        if OutputKind::Slide.check_replaceable(&path).is_ok() {
            warn_about_kept_copies(SaveFolders::here().keep_copy_if_edited(OutputKind::Slide, &path, &[])?);
            std::fs::remove_file(path).map_err(write_error)?;
        }
    }
    Ok(())
}

/// Writes the Markdown source unless the file exists. Teachers edit it, so it is never replaced.
fn write_markdown_source(path: &Path, source: &str, out: &mut impl Write) -> Result<(), CliError> {
    if !path.exists() {
        write_text(path, source, Overwrite::Replace)?;
    }

    let name = path.display();
    let matches_slides = read_text(path, LECTURE_BYTES_MAX).is_ok_and(|text| text == source);
    if matches_slides {
        writeln!(
            out,
            "{name} is their source, with the answers and the speaker notes."
        )?;
    } else {
        writeln!(out, "{name} differs from their source, and stays as it is.")?;
    }
    Ok(())
}
