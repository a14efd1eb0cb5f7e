//! The formats of the files that commands write. Other programs go by the extension, so it must not name a
//! format whose programs can't open the file.

use std::path::Path;

/// Extensions that promise a format. Any other one can be a part of the name, as in `week-1.2`.
const FORMATS: &str = "apng avif bmp eps gif heic jpeg jpg png ps svg tif tiff webp cast mov mp4 webm \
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

/// A name that promises another format than the one that would be written.
#[derive(Debug, thiserror::Error)]
#[error("{name}: {} can't be a .{extension} file. Use {}", export.words().0, export.words().1)]
pub struct WrongExtensionError {
    name: String,
    extension: String,
    export: ExportKind,
}

impl ExportKind {
    /// Checks the name of a file.
    ///
    /// # Errors
    ///
    /// If its extension is that of a format whose programs can't open the file.
    pub fn check(self, path: &Path) -> Result<(), WrongExtensionError> {
        let own: &[&str] = match self {
            Self::Picture => &["svg"],
            Self::Sheet => &["html", "htm"],
            Self::Table => &["csv", "txt"],
            Self::Text => &["ron", "txt", "json", "md", "yaml"],
        };
        let extension = extension_of(path);
        let opens = own.contains(&&*extension) || self.tolerated().contains(&&*extension);
        if opens || FORMATS.split(' ').all(|format| format != extension) {
            return Ok(());
        }

        Err(WrongExtensionError {
            name: path.display().to_string(),
            extension,
            export: self,
        })
    }

    /// Returns a warning if a name promises another format, but the file is of use anyway.
    pub fn warning(self, path: &Path) -> Option<String> {
        let extension = extension_of(path);
        let (what, advice) = self.words();
        self.tolerated()
            .contains(&&*extension)
            .then(|| format!("{what} is not really a .{extension} file. Prefer {advice}"))
    }

    /// Returns the extensions of other formats whose programs look at the content.
    const fn tolerated(self) -> &'static [&'static str] {
        match self {
            Self::Picture => &["html", "htm"],
            Self::Sheet => &["doc"],
            Self::Table => &["xls", "ods", "tsv"],
            Self::Text => &["key"],
        }
    }

    /// Returns what the file is, and its format with a way to get another one.
    fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Picture => ("a picture", ".svg, which slides and browsers can show"),
            Self::Sheet => ("a sheet", ".html. A browser can print it, also as a PDF"),
            Self::Table => ("a table", ".csv, which spreadsheets can open"),
            Self::Text => ("this text", ".ron, or .txt for a share code"),
        }
    }
}

fn extension_of(path: &Path) -> String {
    path.extension()
        .unwrap_or_default()
        .to_string_lossy()
        .to_lowercase()
}
