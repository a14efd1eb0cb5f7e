//! Finds the code that Quarto, R Markdown, Pandoc or presenterm leave out.

use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Tag};

use super::{AS_WRITTEN, HiddenSpan, SpanFinder};
use crate::teaching::slides::markdown::attributes::ElementAttributes;
use crate::teaching::slides::markdown::conditions::{DeckConditions, Visibility};
use crate::teaching::slides::markdown::html::{HtmlTag, HtmlTagEffect, is_in_word_list};
use crate::teaching::slides::markdown::reader::is_command_block;
use crate::teaching::slides::markdown::yaml::parse_settings;

impl SpanFinder<'_> {
    pub(super) fn find_hidden_code(&mut self) {
        for (event, range) in self.events {
            let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) = event else {
                continue;
            };
            if is_command_block(event) {
                continue;
            }

            let after_fence = self.text[range.clone()].trim_start_matches([' ', '`', '~']);
            let code = after_fence.split_once('\n').map_or("", |(_, code)| code);
            let code_range = range.end - code.len()..range.end;

            let visibility = evaluate_block(info, code, &self.rules.conditions);
            if visibility.hides() {
                let mark = (range.end - after_fence.len()..code_range.start, "{.hidden}\n");
                let span = HiddenSpan::concealed(range.clone(), vec![mark]);
                self.spans.push(span.with_doubt_at(range.start, visibility));
            } else {
                self.find_hidden_lines(info, code_range);
            }
        }
    }

    /// Finds the lines of code that presenterm runs, but doesn't show.
    fn find_hidden_lines(&mut self, info: &str, code: Range<usize>) {
        let is_for_presenterm =
            self.rules.is_for_presenterm || !self.slide_ends.is_empty() || info.contains(" +");
        let prefix = match info.split(' ').next() {
            Some("rust") => "# ",
            _ if is_for_presenterm => "/// ",
            _ => return,
        };

        for (range, line) in self.lines_in(code.clone()) {
            let start = range.end - line.trim_start().len();
            if self.text[start..range.end].starts_with(prefix) {
                let line_with_break = range.start..code.end.min(range.end + 1);
                self.conceal(line_with_break, vec![(start..start + prefix.len(), AS_WRITTEN)]);
            }
        }
    }
}

/// Adds the defaults that R code sets, as `knitr::opts_chunk$set(echo = FALSE)` does.
pub(super) fn apply_knitr_defaults(body: &str, conditions: &mut DeckConditions) {
    for call in body.split("opts_chunk$set(").skip(1) {
        let arguments = call.split("```").next().unwrap_or_default();
        for (option, default) in [
            ("echo", &mut conditions.default_echo),
            ("include", &mut conditions.default_include),
        ] {
            *default = evaluate_assignments(arguments, option)
                .unwrap_or_default()
                .max(*default);
        }
    }
}

/// Evaluates a fenced block. `info` is the text after its opening fence, e.g. `{r echo=FALSE}`.
fn evaluate_block(info: &str, code: &str, conditions: &DeckConditions) -> Visibility {
    // The source of a diagram is shown instead of its picture.
    const DIAGRAM_ENGINES: &str = "dot mermaid";

    let braces = info
        .split_once('{')
        .map_or("", |(_, rest)| rest.trim_end_matches('}'));
    let mut visibility = ElementAttributes::parse(braces).evaluate(conditions);
    if info.contains("+exec_replace") || info.contains("+image") {
        visibility = Visibility::Hidden;
    }
    if braces.starts_with('=') && can_hide_raw_text(code) {
        visibility = visibility.max(Visibility::InDoubt);
    }

    let engine = braces.trim_start().split([' ', ',']).next().unwrap_or_default();
    let is_executable = info.starts_with('{')
        && engine.starts_with(char::is_alphabetic)
        && !is_in_word_list(engine, DIAGRAM_ENGINES);

    // Only the options at the top of a block can show it, but in doubt any can hide it.
    let top_options: String = code
        .split_inclusive('\n')
        .map_while(strip_option_prefix)
        .collect();
    let all_options: String = code
        .split_inclusive('\n')
        .filter_map(strip_option_prefix)
        .collect();
    for (option, default) in [
        ("echo", conditions.default_echo),
        ("include", conditions.default_include),
    ] {
        let explicit = evaluate_assignments(info, option).max(evaluate_options(&top_options, option));
        if explicit.is_none() && is_executable {
            visibility = visibility.max(default);
        }
        visibility = visibility.max(
            explicit
                .max(evaluate_options(&all_options, option))
                .unwrap_or_default(),
        );
    }
    visibility
}

/// Returns `echo: false` for a line such as `#| echo: false`, with the comment of any language.
fn strip_option_prefix(line: &str) -> Option<&str> {
    let (comment, option) = line.trim_start_matches([' ', '\t', '>']).split_once('|')?;
    let comment = comment.trim_end();
    let is_comment = !comment.is_empty()
        && !comment.contains(|character: char| character.is_alphanumeric() || character == ' ');
    is_comment.then(|| option.strip_prefix(' ').unwrap_or(option))
}

/// Evaluates `option` in the options of a block, which are YAML or, for knitr, assignments.
fn evaluate_options(options: &str, option: &str) -> Option<Visibility> {
    let settings = parse_settings(options);
    let assigned = evaluate_assignments(options, option);
    let values = settings
        .iter()
        .filter(|setting| setting.path.eq_ignore_ascii_case(option));
    let from_yaml = values
        .map(|setting| Visibility::from_code_option(&setting.value))
        .max();

    // In YAML, an assignment is only a part of some value.
    if settings.is_empty() || assigned.is_some_and(Visibility::hides) {
        from_yaml.max(assigned)
    } else {
        from_yaml
    }
}

/// Evaluates `option` in R code such as `fig.cap = "A log", echo = F`. Returns `None` if it isn't set.
fn evaluate_assignments(code: &str, option: &str) -> Option<Visibility> {
    let unquoted: String = code.to_ascii_lowercase().split('"').step_by(2).collect();
    let evaluate = |argument: &str| {
        let (before, value) = argument.split_once(option)?;
        let value = value.trim_start().strip_prefix(['=', ':'])?;
        if before.ends_with(|character: char| character.is_alphanumeric() || "._-".contains(character)) {
            return None;
        }
        Some(match value.split_whitespace().next() {
            Some("t" | "true" | "fenced") => Visibility::Shown,
            Some("f" | "false") => Visibility::Hidden,
            _ => Visibility::InDoubt,
        })
    };

    // A label such as `echo-server` can come first in the same argument.
    let arguments = unquoted.split([',', ')', '}', '\n']);
    arguments
        .filter_map(|argument| evaluate(argument).or_else(|| evaluate(&argument[argument.rfind(' ')?..])))
        .max()
}

/// True if raw LaTeX or HTML has a command, a comment or a tag that can hide a part of it.
fn can_hide_raw_text(code: &str) -> bool {
    let is_hiding_tag = |after_bracket: &str| {
        let tag = HtmlTag::parse(&format!("<{after_bracket}"));
        let effect = tag.effect_on_slide();
        tag.evaluate(&DeckConditions::default()).hides()
            || tag.find_attribute("data-notes").is_some()
            || matches!(
                effect,
                Some(
                    HtmlTagEffect::SpeakerNotes
                        | HtmlTagEffect::Stylesheet
                        | HtmlTagEffect::UnsupportedContent
                )
            )
    };
    code.contains('\\') || code.contains("<!--") || code.split('<').skip(1).any(is_hiding_tag)
}
