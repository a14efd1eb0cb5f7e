//! Finds the rows of a text, however slides and forums separate them.

use super::indexed;
use super::pieces::{self, is_number};

/// Takes a word out of a text, with its row if it stands alone. Returns true if it was there.
pub(super) fn without_word(text: &str, word: &str) -> (String, bool) {
    let text = text.trim().trim_matches(['"', '\'', '“', '”']);
    let Some((before, after)) = text.split_once(word) else {
        return (text.to_owned(), false);
    };

    let is_gap = |sign: char| sign.is_whitespace() || "/;:".contains(sign);
    let rest = match (before.trim_matches(is_gap), after.trim_matches(is_gap)) {
        ("", _) => after.trim_start_matches(is_gap).to_owned(),
        (_, "") => before.trim_end_matches(is_gap).to_owned(),
        _ => format!("{before} {after}"),
    };
    (rest, true)
}

/// True if only line breaks separate the rows.
pub(super) fn is_pasted(text: &str) -> bool {
    text.trim().contains(['\n', '\r']) && !text.contains('/')
}

/// Returns the lines that say something.
pub(super) fn lines(text: &str) -> impl Iterator<Item = &str> {
    // A line can end with a separator, and a pasted text can have empty lines.
    text.split(['\n', '\r'])
        .map(|line| without_bullet(line.trim()).trim_end_matches([';', ',']))
        .filter(|line| !line.is_empty() && !is_rule(line))
}

/// Returns the text of each row.
pub(super) fn of(text: &str) -> Vec<String> {
    let rows: Vec<&str> = lines(text).flat_map(|line| line.split(['/', ';'])).collect();

    match rows[..] {
        [] => vec![String::new()],
        [line] => of_one_line(line),
        _ if rows.iter().all(|row| has_cells(row)) => rows.into_iter().map(without_bars).collect(),
        _ => rows
            .iter()
            .flat_map(|row| row.split('|'))
            .map(str::to_owned)
            .collect(),
    }
}

/// Removes the sign of a list before a name. Alone, `-` is an empty log.
fn without_bullet(line: &str) -> &str {
    let rest = line
        .strip_prefix(['-', '*', '•'])
        .filter(|rest| rest.contains(':'));
    rest.filter(|rest| !rest.contains(['/', ';', '|']))
        .unwrap_or(line)
}

/// True for a line of a table, and for the fence of a block of code.
fn is_rule(line: &str) -> bool {
    line.chars().count() >= 3 && line.chars().all(|sign| "-=─+|:` ".contains(sign)) && !line.contains("- |")
        || line.contains("---") && !line.contains(char::is_alphanumeric)
}

/// True if the bars of a row, if it has any, stand between entries and not between logs.
fn has_cells(row: &str) -> bool {
    let terms = |cell: &str| {
        cell.split([' ', ',', '\t'])
            .filter(|word| is_number(word))
            .count()
    };
    !row.contains('|') || row.split('|').all(|cell| terms(cell) <= 1)
}

/// Joins the cells of a table. An empty cell is the end of a log.
fn without_bars(row: &str) -> String {
    if !row.contains('|') {
        return row.to_owned();
    }

    let cells = row.trim().trim_matches('|').split('|').map(str::trim);
    let cells: Vec<&str> = cells
        .map(|cell| if cell.is_empty() { "-" } else { cell })
        .collect();
    cells.join(" ")
}

fn of_one_line(line: &str) -> Vec<String> {
    let owned = |parts: Vec<&str>| parts.into_iter().map(str::to_owned).collect();
    let has_words = |part: &&str| part.split_whitespace().count() > 1;
    let between_commas = pieces::split(line, |sign| sign == ',');

    if line.contains('|') {
        owned(line.split('|').collect())
    } else if let Some(rows) = after_each_name(line) {
        rows
    } else if indexed::is_one_log(line) {
        vec![line.to_owned()]
    } else if line.matches(']').count() > 1 {
        let inner = line.strip_prefix("[[").and_then(|rest| rest.strip_suffix(']'));
        let lists = inner.map_or_else(|| line.to_owned(), |inner| format!("[{inner}"));
        let lists = lists.replace('[', "/[");
        owned(lists.trim_start_matches('/').split('/').collect())
    } else if !line.contains(['[', ':', '=', 't', 'c'])
        && between_commas.iter().any(has_words)
        && !line.contains("),")
    {
        owned(between_commas)
    } else {
        vec![line.to_owned()]
    }
}

/// Splits `S1: 1 1 S2: 1`. Returns `None` unless the line has several names.
fn after_each_name(line: &str) -> Option<Vec<String>> {
    // Commands have these signs, too. So all names must be written like the first one.
    let (at, sign) = pieces::outside_brackets(line).find(|(_, sign)| ":=".contains(*sign))?;
    let are_numbers = is_number(line[..at].trim());
    let begins_row = |word: &str| {
        word.split_once(sign).is_some_and(|(name, rest)| {
            let is_entry = is_number(name)
                && !rest.is_empty()
                && (!are_numbers || rest.starts_with(char::is_alphabetic));
            !is_entry && !name.contains(['(', '[', '{']) && !indexed::is_entry(word)
        })
    };

    let mut words = pieces::split(line, char::is_whitespace);
    words.retain(|word| !word.is_empty());
    let begins_with_entry = is_number(words.first()?);
    if words.iter().filter(|word| begins_row(word)).count() < 2 || (sign == '=' && begins_with_entry) {
        return None;
    }

    let rows = words.chunk_by(|_, next| !begins_row(next));
    Some(rows.map(|row| row.join(" ")).collect())
}
