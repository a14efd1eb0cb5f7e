//! The slides of a lesson as a list, and as files.

use std::io::Write;
use std::path::Path;

use raft_play_files::__private::slides::{
    ClusterVisibility, CompiledLecture, LESSON_BYTES_MAX, SlideAddress,
};
use raft_play_files::save::text::read_text;
use raft_play_files::save::{Overwrite, SaveError, Shelf, write_text};
use raft_play_screen::__private::{blank_desk, handout};
use raft_play_screen::draw::text::{fit, width};
use raft_play_screen::state::opening::Opening;
use raft_simulator::playground::HostKind;

use crate::cli::start::{RunStartSpec, RunSubject};
use crate::error::CliError;

/// Columns of a slide's text in the list.
const EXCERPT: u16 = 44;
/// The name of the page for printing.
const PAGE: &str = "index.html";
/// The name of the Markdown source.
const SOURCE: &str = "lecture.md";
/// The last line of the page. A later export recognises its own files by it.
const MARK: &str = "<!-- Written by raft-play check, which replaces this file. -->";

/// Lists the slides, each with the cluster beside its text. So the author sees if both say the same.
pub(super) fn list(lecture: &CompiledLecture, out: &mut impl Write) -> Result<(), CliError> {
    for (part, number) in lecture.parts.iter().zip(1..) {
        for (slide, place) in part.slides.iter().zip(1..) {
            let mut at = SlideAddress::before((part.number_at(number), place));
            let is_titled = lecture.is_deck && place == 1 && part.heading.is_some();
            let text = if is_titled { &part.title } else { &slide.note.show };
            let state = if slide.visibility == ClusterVisibility::Hidden {
                ""
            } else {
                &slide.state
            };
            write_row(&at.to_string(), text, state, out)?;

            // The audience does not see them, which can surprise the author of a quotation.
            for note in &slide.note.say {
                write_row("", &format!("notes: {note}"), "", out)?;
            }

            // The result of any other block is in the row of the next slide.
            if let Some(ending) = slide
                .ending
                .as_ref()
                .filter(|_| place == part.slides.len() && slide.plays())
            {
                at.is_played = true;
                write_row(&at.to_string(), "(after its block)", ending, out)?;
            }
        }
    }
    Ok(())
}

fn write_row(place: &str, text: &str, state: &str, out: &mut impl Write) -> Result<(), CliError> {
    let excerpt = fit(text.lines().next().unwrap_or_default(), EXCERPT);
    let gap = " ".repeat(usize::from(EXCERPT.saturating_sub(width(&excerpt))));
    let row = format!("{place:<5} {excerpt}{gap}  {state}");
    Ok(writeln!(out, "{}", row.trim_end())?)
}

/// The meaning of `--slides`.
pub(super) struct SlideExport<'a> {
    opening: Opening,
    folder: &'a Path,
    page: &'a str,
}

impl<'a> SlideExport<'a> {
    pub(super) fn of(start: &RunStartSpec, folder: &'a Path, page: &'a str) -> Result<Self, CliError> {
        let opening = match start.subject.clone() {
            _ if !start.is_plain() => None,
            RunSubject::Slides(name) | RunSubject::Save(name) => Some(Opening::Lecture(name, (1, 1))),
            RunSubject::Code(code) => Some(Opening::Code(code)),
            _ => None,
        };
        let problem = "--slides needs a lecture or a scene without other options, as in: \
                       check thursday.md --slides week-9";
        let opening = opening.ok_or_else(|| CliError::Usage(problem.to_owned()))?;
        Ok(Self {
            opening,
            folder,
            page,
        })
    }

    /// Writes the files. They replace those of an earlier export, but never a page of the user.
    pub(super) fn write(self, saves: Shelf, out: &mut impl Write) -> Result<(), CliError> {
        let Self {
            opening,
            folder,
            page,
        } = self;
        let handout = handout(opening, blank_desk(saves, HostKind::Inline), page);
        let handout = handout.map_err(|error| CliError::Usage(error.to_string()))?;
        let failed = |source| SaveError::Write {
            path: folder.to_owned(),
            source,
        };

        let picture = |number: usize| folder.join(format!("slide-{number:03}.svg"));
        let is_ours = std::fs::read_to_string(folder.join(PAGE)).is_ok_and(|page| page.contains(MARK));
        if !is_ours && (folder.join(PAGE).exists() || picture(1).exists()) {
            let problem = format!(
                "{} has other files with these names. Choose an empty folder",
                folder.display()
            );
            return Err(CliError::Usage(problem));
        }

        std::fs::create_dir_all(folder).map_err(failed)?;
        write_text(
            &folder.join(PAGE),
            &format!("{}{MARK}\n", handout.page()),
            Overwrite::Replace,
        )?;
        for (svg, number) in handout.pictures().iter().zip(1..) {
            write_text(&picture(number), svg, Overwrite::Replace)?;
        }

        // An earlier export can have had more slides.
        let count = handout.pictures().len();
        for path in (count + 1..)
            .map(picture)
            .take_while(|path| is_ours && path.exists())
        {
            std::fs::remove_file(path).map_err(failed)?;
        }

        writeln!(out, "{count} pictures and {PAGE} are in {}.", folder.display())?;
        if handout.describes_pictures {
            writeln!(
                out,
                "The SVG files show only the descriptions of your pictures. {PAGE} has the pictures."
            )?;
        }
        if let Some(source) = &handout.source {
            write_source(&folder.join(SOURCE), source, out)?;
        }

        if handout.has_links() {
            writeln!(
                out,
                "The links need the web page at {page}. They lead to the answers and the speaker notes, too."
            )?;
        } else {
            writeln!(
                out,
                "These slides are too large for a link, or need your files. So {PAGE} gives commands instead."
            )?;
        }
        Ok(())
    }
}

/// Writes the Markdown. Teachers edit that file, so a later export never replaces it.
fn write_source(path: &Path, source: &str, out: &mut impl Write) -> Result<(), CliError> {
    if !path.exists() {
        write_text(path, source, Overwrite::Replace)?;
    }

    let name = path.display();
    if read_text(path, LESSON_BYTES_MAX).is_ok_and(|text| text == source) {
        writeln!(
            out,
            "{name} is their source, with the answers and the speaker notes."
        )?;
    } else {
        writeln!(out, "{name} differs from their source, and stays as it is.")?;
    }
    Ok(())
}
