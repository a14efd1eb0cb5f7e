//! Evaluates the settings and the conditions that hide text. In doubt, the text is hidden.

use std::collections::{BTreeMap, BTreeSet};

use super::attributes::has_hiding_class;
use super::html::is_in_word_list;
use super::yaml::{Setting, SettingValue, parse_settings};

/// The remark on text that is [hidden in doubt](Visibility::InDoubt).
pub(super) const DOUBT_REMARK: &str = "This condition or value can't be evaluated here, so its text is hidden. \
    To show the text, delete the condition or the setting";
/// The keys by which settings between two `---` hide the slide below them.
pub(super) const SLIDEV_HIDING_KEYS: &str = "disabled hidden hide";
/// The keys by which settings hide their own slide. `exclude` is from remark.js.
pub(super) const HIDING_KEYS: &str = "disabled exclude hidden hide";

/// The formats of Quarto and R Markdown that have slides.
const SLIDE_FORMATS: &str = "beamer ioslides pptx revealjs slidy xaringan";
/// The formats in which Quarto shows the source of executable code by default.
const DOCUMENT_FORMATS: &str = "docx epub gfm html ipynb latex markdown odt pdf typst";
/// The formats that the condition `html` includes.
const HTML_FORMATS: &str = "epub html ioslides revealjs slidy xaringan";
/// The formats that the conditions `latex` and `pdf` include.
const LATEX_FORMATS: &str = "beamer latex pdf";

/// Whether the audience sees a text. If several marks apply, the greatest decides.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Visibility {
    #[default]
    Shown,
    /// Hidden, because a condition or a value can't be evaluated. The author gets a remark.
    InDoubt,
    Hidden,
}

impl Visibility {
    /// Converts the result of a condition that hides. It is `None` if that can't be evaluated.
    pub(super) const fn hidden_if(condition: Option<bool>) -> Self {
        match condition {
            Some(false) => Self::Shown,
            None => Self::InDoubt,
            Some(true) => Self::Hidden,
        }
    }

    /// Converts the value of an option that shows code, such as `echo`.
    pub(super) fn from_code_option(value: &SettingValue) -> Self {
        match value {
            SettingValue::Bool(is_shown) => Self::hidden_if(Some(!is_shown)),
            SettingValue::Text(text) if text == "fenced" => Self::Shown,
            SettingValue::Text(_) | SettingValue::Masked | SettingValue::Opaque => Self::InDoubt,
        }
    }

    pub(super) const fn hides(self) -> bool {
        !matches!(self, Self::Shown)
    }
}

/// A setting that hides a slide.
#[derive(Clone, Copy)]
pub(super) struct HidingSetting {
    pub(super) visibility: Visibility,
    /// The number of line breaks before it.
    pub(super) line_index: usize,
}

/// Finds the setting that hides a slide by one of `keys`, as `hide: yes` does.
pub(super) fn find_hiding_setting(settings: &[Setting], keys: &str) -> Option<HidingSetting> {
    // `<<: *base` can move any nested setting to the top level.
    let has_merge = settings.iter().any(|setting| setting.path.is_empty());

    let evaluate = |setting: &Setting| {
        let key = match setting.path.rsplit_once('.') {
            Some((_, key)) if has_merge => key,
            Some(_) | None => &setting.path,
        };
        let visibility = match &setting.value {
            _ if !is_in_word_list(&key.to_ascii_lowercase(), keys) => Visibility::Shown,
            SettingValue::Bool(false) | SettingValue::Masked => Visibility::Shown,
            SettingValue::Bool(true) => Visibility::Hidden,
            SettingValue::Text(text) if text.trim_matches(['"', '\'']).eq_ignore_ascii_case("true") => {
                Visibility::Hidden
            }
            // `Hidden: the cost of reads` is a sentence.
            _ if !is_in_word_list(key, keys) => Visibility::Shown,
            SettingValue::Text(_) | SettingValue::Opaque => Visibility::InDoubt,
        };
        HidingSetting {
            visibility,
            line_index: setting.line_index,
        }
    };
    let strongest = settings
        .iter()
        .map(evaluate)
        .max_by_key(|setting| setting.visibility);
    strongest.filter(|setting| setting.visibility.hides())
}

/// Finds the setting `key` with a class that hides a slide, as `class: lead hidden` does.
pub(super) fn find_hiding_class(settings: &[Setting], key: &str) -> Option<HidingSetting> {
    let is_hiding = |classes: &str| has_hiding_class(classes.split([' ', ',', '\n', '[', ']', '"', '\'']));
    let setting = settings
        .iter()
        .find(|setting| setting.path == key && setting.value.as_text().is_some_and(is_hiding))?;
    Some(HidingSetting {
        visibility: Visibility::Hidden,
        line_index: setting.line_index,
    })
}

/// The settings of the front matter that decide a lecture's conditions.
#[derive(Default)]
pub(super) struct DeckConditions {
    /// The formats that the author renders, or only those with slides if there are any. An unknown
    /// format is `None`.
    formats: BTreeSet<Option<&'static str>>,
    /// The value of each setting, by its path.
    values: BTreeMap<String, SettingValue>,
    /// The effect of the option `echo` on executable code that doesn't have it.
    pub(super) default_echo: Visibility,
    /// The same for the option `include`.
    pub(super) default_include: Visibility,
}

impl DeckConditions {
    pub(super) fn parse(front_matter: &str) -> Self {
        let mut conditions = Self::default();
        let mut quarto_formats = BTreeSet::new();
        for Setting { path, value, .. } in parse_settings(front_matter) {
            // A format is a value, as in `format: revealjs`, or a key with its own options.
            let (key, format_name) = match path.split_once('.') {
                Some((key, rest)) => (key, rest.split('.').next()),
                None => (path.as_str(), value.as_text()),
            };
            if let ("format" | "output", Some(name)) = (key, format_name) {
                conditions.formats.insert(find_base_format(name));
                if key == "format" {
                    quarto_formats.insert(name.to_owned());
                }
            }

            let stored = conditions.values.entry(path).or_insert(SettingValue::Masked);
            if *stored == SettingValue::Masked {
                *stored = value;
            } else if *stored != value && value != SettingValue::Masked {
                *stored = SettingValue::Opaque;
            }
        }

        if conditions.has_slide_format() {
            let is_document = |format: Option<&str>| format.is_some_and(is_document_format);
            conditions.formats.retain(|format| !is_document(*format));
            quarto_formats.retain(|name| !is_document(find_base_format(name)));
        }
        conditions.default_echo = conditions.evaluate_code_option("echo", &quarto_formats);
        conditions.default_include = conditions.evaluate_code_option("include", &quarto_formats);
        conditions
    }

    pub(super) fn has_slide_format(&self) -> bool {
        self.formats
            .iter()
            .flatten()
            .any(|format| !is_document_format(format))
    }

    /// True if a setting is for reveal.js, as `revealOptions` is.
    pub(super) fn has_reveal_setting(&self) -> bool {
        self.values.keys().any(|path| path.starts_with("reveal"))
    }

    pub(super) fn find_text(&self, path: &str) -> Option<&str> {
        self.values.get(path)?.as_text()
    }

    /// Evaluates a condition of Quarto, such as `format` and `pdf` for `when-format="pdf"`.
    ///
    /// Returns `None` if only a project's other files or the command line could tell, as for a
    /// profile, or if the lecture's formats disagree.
    pub(super) fn evaluate(&self, subject: &str, value: &str) -> Option<bool> {
        match subject {
            "format" => {
                let mut results = self
                    .formats
                    .iter()
                    .map(|format| matches_format((*format)?, value));
                let first = results.next()?;
                if results.all(|result| result == first) {
                    first
                } else {
                    None
                }
            }
            "meta" => match self.values.get(value)? {
                SettingValue::Bool(is_set) => Some(*is_set),
                SettingValue::Masked => Some(false),
                SettingValue::Text(_) | SettingValue::Opaque => None,
            },
            _ => None,
        }
    }

    /// Returns the effect of the lecture's default for an option of executable code.
    fn evaluate_code_option(&self, option: &str, quarto_formats: &BTreeSet<String>) -> Visibility {
        let find_option = |prefix: &str| {
            // `include` is an option for code only below another key.
            let is_direct = option == "echo" || !prefix.is_empty();
            let groups = ["execute.", "knitr.opts_chunk."]
                .into_iter()
                .chain(is_direct.then_some(""));
            groups
                .filter_map(|group| self.values.get(&format!("{prefix}{group}{option}")))
                .filter(|value| **value != SettingValue::Masked)
                .map(Visibility::from_code_option)
                .max()
        };

        let evaluate_format = |name: &String| {
            let explicit = find_option(&format!("format.{name}.")).or_else(|| find_option(""));
            let has_slides = find_base_format(name).map(|format| !is_document_format(format));
            match explicit {
                Some(visibility) => visibility,
                None if option == "echo" => Visibility::hidden_if(has_slides),
                None => Visibility::Shown,
            }
        };
        let strongest = quarto_formats.iter().map(evaluate_format).max();
        strongest.or_else(|| find_option("")).unwrap_or_default()
    }

    /// Returns the lines that `masked`, the front matter of a share code, needs to show the same text.
    /// `body` is the lecture below the front matter.
    pub(super) fn format_missing_settings(&self, masked: &Self, body: &str) -> Vec<String> {
        // With its quotes, a key affects only what is hidden.
        let mut lines = Vec::new();
        if self.formats != masked.formats {
            let names: Vec<&str> = self
                .formats
                .iter()
                .map(|format| format.unwrap_or("other"))
                .collect();
            lines.push(format!("\"output\": [{}]", names.join(", ")));
        }
        if self.has_reveal_setting() && !masked.has_reveal_setting() {
            lines.push("\"reveal\": true".to_owned());
        }
        if masked.default_echo.hides() && !self.default_echo.hides() {
            lines.push("\"echo\": true".to_owned());
        }

        let mut paths = BTreeSet::new();
        for after_name in body.split("-meta=").skip(1) {
            let unquoted = after_name.trim_start_matches(['"', '\'']);
            paths.extend(unquoted.split(['"', '\'', ' ', '\n', '}', '>']).next());
        }
        for path in paths {
            if let Some(is_set) = self.evaluate("meta", path)
                && masked.evaluate("meta", path) != Some(is_set)
            {
                lines.push(format!("\"{path}\": {is_set}"));
            }
        }
        lines
    }
}

/// Returns e.g. `revealjs` for `clean-revealjs`, and `beamer` for `beamer_presentation`.
fn find_base_format(name: &str) -> Option<&'static str> {
    let mut formats = SLIDE_FORMATS.split(' ').chain(DOCUMENT_FORMATS.split(' '));
    formats.find(|format| name.split(['-', '+', '_', ':']).any(|word| word == *format))
}

fn is_document_format(format: &str) -> bool {
    is_in_word_list(format, DOCUMENT_FORMATS)
}

/// Evaluates `when-format="condition"` for `format`. Returns `None` for an unknown condition.
fn matches_format(format: &str, condition: &str) -> Option<bool> {
    match condition {
        "html" | "html:js" => Some(is_in_word_list(format, HTML_FORMATS)),
        "latex" | "pdf" | "tex" => Some(is_in_word_list(format, LATEX_FORMATS)),
        _ if find_base_format(condition) == Some(condition) => Some(condition == format),
        _ => None,
    }
}
