//! Splits a text into rows. It accepts the separators that slides and forums use.

use super::indexed;
use super::pieces::{self, is_number};

/// Removes the first occurrence of `keyword`, and any quotes around the text. Returns the remaining
/// text, and whether the keyword was present. `figure-2 / 1 1 / 1` becomes `1 1 / 1`.
pub(super) fn remove_keyword(text: &str, keyword: &str) -> (String, bool) {
    let text = text.trim().trim_matches(['"', '\'', '“', '”']);
    let Some((before, after)) = text.split_once(keyword) else {
        return (text.to_owned(), false);
    };

    // At either end of the text, also remove the separators. They would leave an empty row.
    let is_separator = |character: char| character.is_whitespace() || "/;:".contains(character);
    let remaining = if before.chars().all(is_separator) {
        after.trim_start_matches(is_separator).to_owned()
    } else if after.chars().all(is_separator) {
        before.trim_end_matches(is_separator).to_owned()
    } else {
        format!("{before} {after}")
    };
    (remaining, true)
}

/// True if line breaks, and no slashes, separate the rows. Such a text was probably pasted.
pub(super) fn is_pasted(text: &str) -> bool {
    text.trim().contains(['\n', '\r']) && !text.contains('/')
}

/// True for `1,1,1 1,1 1`. In `1 1 1, 1 1` and `1, 1, 1`, the space after a comma leaves no doubt.
pub(super) fn has_two_kinds_of_separators(text: &str) -> bool {
    let words: Vec<&str> = text.trim().split(' ').collect();
    let is_list_of_terms = |word: &&str| word.split(',').all(is_number);
    words.len() > 1 && text.contains(',') && words.iter().all(is_list_of_terms)
}

/// Returns the lines without bullets and trailing separators. Skips empty lines and table borders.
pub(super) fn content_lines(text: &str) -> impl Iterator<Item = &str> {
    text.split(['\n', '\r'])
        .map(|line| strip_bullet(line.trim()).trim_end_matches([';', ',']))
        .filter(|line| !line.is_empty() && !is_border_line(line))
}

/// Splits a text such as `1 1 2 / 1 / 1 3` into rows. An empty text has one empty row.
pub(super) fn split_into_rows(text: &str) -> Vec<String> {
    let rows: Vec<&str> = content_lines(text)
        .flat_map(|line| line.split(['/', ';']))
        .collect();
    match rows[..] {
        [] => return vec![String::new()],
        [line] => return split_single_line(line),
        _ => {}
    }

    // A `|` separates either the cells of a table, or further rows.
    if rows.iter().all(|row| can_be_table_row(row)) {
        rows.into_iter().map(join_table_cells).collect()
    } else {
        rows.iter()
            .flat_map(|row| row.split('|'))
            .map(str::to_owned)
            .collect()
    }
}

/// Removes the bullet from a list item such as `- S1: 1 1`.
///
/// A `-` can also be an empty log. So it only counts as a bullet before a single, labelled row.
fn strip_bullet(line: &str) -> &str {
    let Some(item) = line.strip_prefix(['-', '*', '•']) else {
        return line;
    };
    let is_single_labelled_row = item.contains(':') && !item.contains(['/', ';', '|']);
    if is_single_labelled_row { item } else { line }
}

/// True for a table border such as `|---|---|`, and for the fence of a code block.
fn is_border_line(line: &str) -> bool {
    if line.contains("---") && !line.contains(char::is_alphanumeric) {
        return true;
    }

    let has_only_border_characters = line.chars().all(|character| "-=─+|:` ".contains(character));
    // `- | -` is two empty logs.
    let has_empty_log = line.contains("- |");
    line.chars().count() >= 3 && has_only_border_characters && !has_empty_log
}

/// True if each `|` in the row can separate entries, as in `| S1 | 1 | 2 |`. In `1 1 | 1 2`, it must
/// separate logs.
fn can_be_table_row(row: &str) -> bool {
    let count_numbers = |cell: &str| {
        cell.split([' ', ',', '\t'])
            .filter(|word| is_number(word))
            .count()
    };
    !row.contains('|') || row.split('|').all(|cell| count_numbers(cell) <= 1)
}

/// Converts `| S2 | 1 | |` into `S2 1 -`. An empty cell becomes `-`, which ends the log.
fn join_table_cells(row: &str) -> String {
    if !row.contains('|') {
        return row.to_owned();
    }

    let cells = row.trim().trim_matches('|').split('|').map(str::trim);
    let cells: Vec<&str> = cells
        .map(|cell| if cell.is_empty() { "-" } else { cell })
        .collect();
    cells.join(" ")
}

/// Splits a line that has no `/` or `;` into rows, by the first notation that fits.
fn split_single_line(line: &str) -> Vec<String> {
    // `1 1 2 | 1`
    if line.contains('|') {
        return line.split('|').map(str::to_owned).collect();
    }
    // `S1: 1 1 2 S2: 1`
    if let Some(rows) = split_before_each_name(line) {
        return rows;
    }
    // `[1:t1] [2:t1]` is one log, but `[1 1 2] [1]` is two.
    if indexed::is_single_indexed_log(line) {
        return vec![line.to_owned()];
    }
    if line.matches(']').count() > 1 {
        return split_bracketed_logs(line);
    }

    // In `1 1 2, 1`, the comma separates logs. In `1, 1, 2` it separates entries, and it is also
    // assumed to do so next to brackets, labels, commands, `t4` or `c2`.
    let parts = pieces::split_outside_brackets(line, |character| character == ',');
    let has_part_with_several_words = parts.iter().any(|part| part.split_whitespace().count() > 1);
    let has_only_plain_terms = !line.contains(['[', ':', '=', 't', 'c']) && !line.contains("),");
    if has_part_with_several_words && has_only_plain_terms {
        return parts.into_iter().map(str::to_owned).collect();
    }
    vec![line.to_owned()]
}

/// Splits `[1 1] [1]` or `[[1, 1], [1]]` into one row for each log.
fn split_bracketed_logs(line: &str) -> Vec<String> {
    let has_outer_brackets = line.starts_with("[[") && line.ends_with(']');
    let logs = if has_outer_brackets {
        &line[1..line.len() - 1]
    } else {
        line
    };

    // Each `[` starts a row, and remains a part of it.
    let separated_logs = logs.replace('[', "/[");
    separated_logs
        .trim_start_matches('/')
        .split('/')
        .map(str::to_owned)
        .collect()
}

/// Splits `S1: 1 1 S2: 1` into `S1: 1 1` and `S2: 1`. Returns `None` unless there are several names.
fn split_before_each_name(line: &str) -> Option<Vec<String>> {
    // Commands can contain `:` and `=`, too. So all names must be written like the first one.
    let (offset, separator) =
        pieces::chars_outside_brackets(line).find(|(_, character)| ":=".contains(*character))?;
    let are_names_numbers = is_number(line[..offset].trim());
    let starts_row = |word: &str| {
        let Some((name, rest)) = word.split_once(separator) else {
            return false;
        };
        // `1:add` is always an entry. `2:1` starts a row if the names are numbers.
        let has_command = if are_names_numbers {
            rest.starts_with(char::is_alphabetic)
        } else {
            !rest.is_empty()
        };
        let is_entry = is_number(name) && has_command;
        !is_entry && !name.contains(['(', '[', '{']) && !indexed::is_indexed_entry(word)
    };

    let mut words = pieces::split_outside_brackets(line, char::is_whitespace);
    words.retain(|word| !word.is_empty());

    // In `1 x=3 2 y=4`, the words with `=` are commands.
    let starts_with_term = is_number(words.first()?);
    if separator == '=' && starts_with_term {
        return None;
    }
    if words.iter().filter(|word| starts_row(word)).count() < 2 {
        return None;
    }

    let rows = words.chunk_by(|_, next_word| !starts_row(next_word));
    Some(rows.map(|row| row.join(" ")).collect())
}
