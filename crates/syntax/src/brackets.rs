//! Finds a bracket that is mismatched, or is never closed.

use ron::error::Error;

use super::{Problem, past, position};

impl Problem {
    /// Returns the problem of a mismatched or unclosed bracket, if that can have caused the error.
    pub(super) fn detect_unbalanced_bracket(code: &Error, text: &str, error_offset: usize) -> Option<Self> {
        // Returns e.g. "the `[` of line 2, column 9".
        let describe_opening = |opening: Bracket| {
            let (line, column) = position(text, opening.offset);
            format!("the `{}` of line {line}, column {column}", opening.symbol)
        };
        let is_error_at_end = error_offset == text.len();

        match find_bracket_problem(text, error_offset)? {
            BracketProblem::Mismatched { opening, closing } if can_be_bracket_error(code) => {
                let explanation = format!(
                    "`{}` can't close {}; add `{}` before it",
                    closing.symbol,
                    describe_opening(opening),
                    closing_bracket_for(opening.symbol)
                );
                Some(Self::at_offset(text, closing.offset, &explanation))
            }
            BracketProblem::Unclosed { opening } if is_error_at_end => {
                let explanation = format!(
                    "the text ends here, but {} is not closed; add `{}`",
                    describe_opening(opening),
                    closing_bracket_for(opening.symbol)
                );
                Some(Self::at_offset(text, text.len(), &explanation))
            }
            BracketProblem::Mismatched { .. } | BracketProblem::Unclosed { .. } => None,
        }
    }
}

/// True for errors that a missing or extra bracket can cause.
fn can_be_bracket_error(code: &Error) -> bool {
    matches!(
        code,
        Error::Eof
            | Error::ExpectedArrayEnd
            | Error::ExpectedComma
            | Error::ExpectedIdentifier
            | Error::ExpectedMapColon
            | Error::ExpectedMapEnd
            | Error::ExpectedOptionEnd
            | Error::ExpectedStructLikeEnd
            | Error::UnexpectedChar(_)
    )
}

/// A bracket and its byte offset in the text.
#[derive(Clone, Copy)]
struct Bracket {
    symbol: char,
    offset: usize,
}

/// A problem with the brackets before an error.
enum BracketProblem {
    /// A closing bracket does not match the open one, as in `[1, 2)`.
    Mismatched { opening: Bracket, closing: Bracket },
    /// A bracket is still open at the error.
    Unclosed { opening: Bracket },
}

/// Returns the first mismatched bracket up to and including `error_offset`, or else the innermost
/// unclosed one. Returns `None` if all are balanced, or if a closing bracket has no opening one.
fn find_bracket_problem(text: &str, error_offset: usize) -> Option<BracketProblem> {
    let mut open_brackets = Vec::new();
    let mut rest = text;

    while let Some(symbol) = rest.chars().next() {
        let offset = text.len() - rest.len();
        if offset > error_offset {
            break;
        }

        match symbol {
            '(' | '[' | '{' => open_brackets.push(Bracket { symbol, offset }),
            ')' | ']' | '}' => {
                let opening = open_brackets.pop()?;
                if closing_bracket_for(opening.symbol) != symbol {
                    let closing = Bracket { symbol, offset };
                    return Some(BracketProblem::Mismatched { opening, closing });
                }
            }
            _ => {}
        }

        // This skips strings and comments whole, so the brackets inside them don't count.
        rest = past(rest, symbol);
    }

    let opening = open_brackets.pop()?;
    Some(BracketProblem::Unclosed { opening })
}

fn closing_bracket_for(opening: char) -> char {
    match opening {
        '(' => ')',
        '[' => ']',
        _ => '}',
    }
}
