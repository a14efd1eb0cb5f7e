//! Checks the extensions of the files that commands write.
//!
//! The extension decides which program opens a file. So it must not name a format whose programs
//! can't read the content.

use std::path::Path;

/// Extensions of well-known formats. Any other suffix may be part of the name, as in `week-1.2`.
const WELL_KNOWN_EXTENSIONS: &str = "apng avif bmp eps gif heic jpeg jpg png ps svg tif tiff webp cast mov mp4 webm \
                       doc docx htm html key md odp odt pdf ppt pptx rtf tex txt \
                       csv json numbers ods ron tsv xls xlsx yaml zip";

/// A kind of file that a command writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExportKind {
    /// SVG.
    Picture,
    /// HTML.
    Sheet,
    /// CSV.
    Table,
    /// A save, a script, a history or a code. This program reads it under any name.
    Text,
}

/// The extension of a file name belongs to another format than the one that would be written.
#[derive(Debug, thiserror::Error)]
#[error("{name}: {} can't be a .{extension} file. Use {}", export.noun_phrase(), export.extension_advice())]
pub struct WrongExtensionError {
    name: String,
    extension: String,
    export: ExportKind,
}

impl ExportKind {
    /// Checks that the extension of `path` suits this kind of file.
    ///
    /// # Errors
    ///
    /// If the extension belongs to a format whose programs can't open the file.
    pub fn check(self, path: &Path) -> Result<(), WrongExtensionError> {
        let extension = lowercase_extension(path);
        let is_proper = self.proper_extensions().contains(&extension.as_str());
        let is_tolerated = self.tolerated_extensions().contains(&extension.as_str());
        let names_a_format = WELL_KNOWN_EXTENSIONS.split(' ').any(|format| format == extension);
        if is_proper || is_tolerated || !names_a_format {
            return Ok(());
        }

        Err(WrongExtensionError {
            name: path.display().to_string(),
            extension,
            export: self,
        })
    }

    /// Returns a warning if the extension of `path` is wrong, but the file still opens, e.g.
    /// `a table is not really a .xls file. Prefer .csv, which spreadsheets can open`.
    pub fn warning(self, path: &Path) -> Option<String> {
        let extension = lowercase_extension(path);
        if !self.tolerated_extensions().contains(&extension.as_str()) {
            return None;
        }

        let content = self.noun_phrase();
        let advice = self.extension_advice();
        Some(format!(
            "{content} is not really a .{extension} file. Prefer {advice}"
        ))
    }

    /// Returns the extensions that are accepted without a warning.
    const fn proper_extensions(self) -> &'static [&'static str] {
        match self {
            Self::Picture => &["svg"],
            Self::Sheet => &["html", "htm"],
            Self::Table => &["csv", "txt"],
            Self::Text => &["ron", "txt", "json", "md", "yaml"],
        }
    }

    /// Returns the extensions of other formats whose programs detect the format from the content.
    const fn tolerated_extensions(self) -> &'static [&'static str] {
        match self {
            Self::Picture => &["html", "htm"],
            Self::Sheet => &["doc"],
            Self::Table => &["xls", "ods", "tsv"],
            Self::Text => &["key"],
        }
    }

    /// Returns the name of this kind of file in messages.
    const fn noun_phrase(self) -> &'static str {
        match self {
            Self::Picture => "a picture",
            Self::Sheet => "a sheet",
            Self::Table => "a table",
            Self::Text => "this text",
        }
    }

    /// Returns the recommended extension with a hint, to follow "Use" or "Prefer" in a message.
    const fn extension_advice(self) -> &'static str {
        match self {
            Self::Picture => ".svg, which slides and browsers can show",
            Self::Sheet => ".html. A browser can print it, also as a PDF",
            Self::Table => ".csv, which spreadsheets can open",
            Self::Text => ".ron, or .txt for a share code",
        }
    }
}

/// Returns the extension in lower case, or an empty string if there is none.
fn lowercase_extension(path: &Path) -> String {
    path.extension()
        .unwrap_or_default()
        .to_string_lossy()
        .to_lowercase()
}
