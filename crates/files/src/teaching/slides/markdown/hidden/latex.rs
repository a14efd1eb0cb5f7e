//! Finds the text between two marks: the notes and the conditions of LaTeX, and long comments.

use std::ops::Range;

use super::{HiddenSpan, SpanFinder};
use crate::teaching::slides::markdown::conditions::Visibility;
use crate::teaching::slides::markdown::html::is_in_word_list;

/// The commands whose argument is never on a slide, in LaTeX, Beamer and pdfpc.
const HIDING_COMMANDS: &str = "hphantom note pdfpcnote phantom pnote vphantom";

/// A pair of marks that has begun.
struct OpenPair {
    mark: Range<usize>,
    /// [`Visibility::Shown`] for a pair that only counts for the nesting.
    visibility: Visibility,
}

impl SpanFinder<'_> {
    pub(super) fn find_latex(&mut self) {
        let text = self.text;
        let mut open_conditions = Vec::new();
        let mut open_environments: Vec<(&str, OpenPair)> = Vec::new();
        let mut hidden_end = 0;

        for (start, _) in text.match_indices('\\') {
            if start < hidden_end || !self.is_mark_at(start) {
                continue;
            }
            let rest =
                text[start + 1..].trim_start_matches(|character: char| character.is_ascii_alphabetic());
            let mark = start..text.len() - rest.len();
            let name = &text[start + 1..mark.end];

            match (name, split_environment_name(rest)) {
                ("begin", Some((environment, rest))) => {
                    let (after_options, visibility) = skip_options(rest);
                    let pair = match environment {
                        "comment" => OpenPair::new(start..text.len() - rest.len(), Visibility::Hidden),
                        _ => OpenPair::new(start..text.len() - after_options.len(), visibility),
                    };
                    let is_nested = open_environments
                        .last()
                        .is_some_and(|(open, _)| *open == environment);
                    if pair.visibility.hides() || is_nested {
                        open_environments.push((environment, pair));
                    }
                }
                ("end", Some((environment, rest))) => {
                    if let Some((_, pair)) = open_environments.pop_if(|(open, _)| *open == environment) {
                        let closing = (start..text.len() - rest.len(), "\\end{comment}");
                        self.conceal_pair(pair, "\\begin{comment}", closing);
                    }
                }
                ("fi", _) => {
                    if let Some(pair) = open_conditions.pop() {
                        self.conceal_pair(pair, "\\iffalse ", (mark, "\\fi"));
                    }
                }
                ("iffalse", _) => open_conditions.push(OpenPair::new(mark, Visibility::Hidden)),
                // `\iff` is an arrow, and `\ifthenelse{…}` has its branches in braces.
                _ if name.starts_with("if") && name != "iff" && !rest.starts_with('{') => {
                    open_conditions.push(OpenPair::new(mark, Visibility::InDoubt));
                }
                _ => hidden_end = self.find_hidden_arguments(mark, name),
            }
        }

        // Without a `\fi`, an unknown word such as `C:\iface` is no condition.
        open_conditions.retain(|pair| pair.visibility == Visibility::Hidden);
        for pair in open_conditions {
            self.hide_unclosed(
                HiddenSpan::concealed(pair.mark.clone(), vec![(pair.mark, "\\iffalse")]),
                "\\fi",
            );
        }
        for (environment, pair) in open_environments {
            let span = HiddenSpan::concealed(pair.mark.clone(), vec![(pair.mark, "\\begin{comment}")]);
            self.hide_unclosed(span, &format!("\\end{{{environment}}}"));
        }
    }

    /// Conceals the arguments of a command such as `\note<2>[item]{…}`, `\only<0>{…}` or
    /// `\iftoggle{…}{…}`, which is at `command`. Returns their end, or 0 if they are shown.
    fn find_hidden_arguments(&mut self, command: Range<usize>, name: &str) -> usize {
        let text = self.text;
        let (rest, mut visibility) = skip_options(&text[command.end..]);
        let has_overlay = text[command.end..].starts_with('<');
        if is_in_word_list(name, HIDING_COMMANDS) || (name == "invisible" && !has_overlay) {
            visibility = Visibility::Hidden;
        } else if name.starts_with("if") && name != "iff" {
            visibility = Visibility::InDoubt;
        }
        if !visibility.hides() || name.is_empty() {
            return 0;
        }
        let Some(mut content) = rest.trim_start().strip_prefix('{') else {
            return 0;
        };

        let pair = OpenPair::new(command.start..text.len() - content.len(), visibility);
        let mut marks = vec![(pair.mark.clone(), "\\note{")];
        while let Some(index) = find_closing_brace(content) {
            let brace = text.len() - content.len() + index;
            let rest = &content[index + 1..];
            let next_argument = if name.starts_with("if") {
                rest.trim_start()
            } else {
                rest
            };
            let Some(next_content) = next_argument.strip_prefix('{') else {
                marks.push((brace..brace + 1, "}"));
                let span = HiddenSpan::concealed(command.start..brace + 1, marks);
                self.spans.push(span.with_doubt_at(command.start, visibility));
                return brace + 1;
            };
            marks.push((brace..text.len() - next_content.len(), "}\\note{"));
            content = next_content;
        }
        let range = command.start..text.len() - content.len();
        self.hide_unclosed(HiddenSpan::concealed(range, marks), "}")
    }

    /// Finds the comments that the Markdown parser leaves as text, because they begin in a paragraph
    /// and have an empty line.
    pub(super) fn find_long_comments(&mut self) {
        const OPENING: &str = "<!--";
        const CLOSING: &str = "-->";

        let text = self.text;
        let find_marks = |mark| -> Vec<usize> {
            let offsets = text.match_indices(mark).map(|(offset, _)| offset);
            offsets.filter(|offset| self.is_mark_at(*offset)).collect()
        };
        let (openings, closings) = (find_marks(OPENING), find_marks(CLOSING));

        let mut end = 0;
        for start in openings {
            if start < end {
                continue;
            }
            let mark = start..start + OPENING.len();
            if let Some(&closing) = closings.get(closings.partition_point(|offset| *offset < mark.end)) {
                end = closing + CLOSING.len();
                self.conceal(start..end, vec![(mark, OPENING), (closing..end, CLOSING)]);
            } else {
                end = self.hide_unclosed(
                    HiddenSpan::concealed(mark.clone(), vec![(mark, OPENING)]),
                    CLOSING,
                );
            }
        }
    }

    /// Conceals two marks and the text between them, if the pair hides it.
    fn conceal_pair(
        &mut self,
        pair: OpenPair,
        spelling: &'static str,
        closing: (Range<usize>, &'static str),
    ) {
        if pair.visibility.hides() {
            let start = pair.mark.start;
            let span = HiddenSpan::concealed(start..closing.0.end, vec![(pair.mark, spelling), closing]);
            self.spans.push(span.with_doubt_at(start, pair.visibility));
        }
    }
}

impl OpenPair {
    const fn new(mark: Range<usize>, visibility: Visibility) -> Self {
        Self { mark, visibility }
    }
}

/// Splits `{frame}<0>` into `frame` and `<0>`.
fn split_environment_name(text: &str) -> Option<(&str, &str)> {
    let content = text.strip_prefix('{')?;
    let rest =
        content.trim_start_matches(|character: char| character.is_ascii_alphabetic() || character == '*');
    Some((&content[..content.len() - rest.len()], rest.strip_prefix('}')?))
}

/// Skips options such as `<2->[item]`, and tells whether Beamer shows their text at any step.
/// `<0>` is no step, and `<handout>` depends on how the author renders the slides.
fn skip_options(mut text: &str) -> (&str, Visibility) {
    let is_option_character =
        |character: char| character.is_alphanumeric() || " +-,.|:()=".contains(character);

    let mut visibility = Visibility::Shown;
    while let Some(content) = text.strip_prefix(['<', '[']) {
        let after_option = content.trim_start_matches(is_option_character);
        let Some(rest) = after_option.strip_prefix(['>', ']']) else {
            break;
        };

        let option = content[..content.len() - after_option.len()].trim();
        if text.starts_with('<') && option == "0" {
            visibility = Visibility::Hidden;
        } else if text.starts_with('<') && option.contains(char::is_alphabetic) {
            visibility = visibility.max(Visibility::InDoubt);
        }
        text = rest;
    }
    (text, visibility)
}

/// Returns the index of the `}` that ends the group in which `text` starts.
fn find_closing_brace(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    for (index, brace) in text.match_indices(['{', '}']) {
        match brace {
            _ if text[..index].ends_with('\\') => {}
            "{" => depth += 1,
            _ if depth == 0 => return Some(index),
            _ => depth -= 1,
        }
    }
    None
}
