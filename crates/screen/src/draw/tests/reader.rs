//! Reads a screen as a person does: from its cells alone.
//!
//! Most sets of characters here have both the Unicode symbols and their ASCII replacements.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use ratatui::buffer::{Buffer, Cell};

/// The upper right corners of cards.
const RIGHT_CORNERS: [char; 4] = ['╮', '┓', '+', '#'];

/// A server's row in the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogRow {
    pub role: char,
    pub term: String,
    pub commit: String,
    pub last: Option<String>,
}

/// The title row of a block of logs. Each `*_end` is the column after a title, and after the
/// right-aligned numbers below it.
#[derive(Clone, Copy)]
struct LogHeading {
    y: usize,
    term_end: usize,
    commit_end: usize,
    last_end: Option<usize>,
}

/// The content of the logs.
#[derive(Debug, Default)]
pub struct Logs {
    pub rows: BTreeMap<u64, LogRow>,
    pub groups: Vec<BTreeSet<u64>>,
    /// The indices that have a separate column.
    pub columns: BTreeSet<u64>,
    /// The last index of each fold.
    pub folds: BTreeSet<u64>,
}

/// The dashed frame around a group of a partition.
#[derive(Debug)]
pub struct Island {
    pub title: String,
    columns: Range<usize>,
    rows: Range<usize>,
}

/// A server's card.
#[derive(Debug)]
pub struct Card {
    pub role: char,
    /// Its term, or the server that it has voted for.
    pub number: String,
    pub shows_vote: bool,
    /// The index of the island around it.
    pub island: Option<usize>,
}

/// The characters of a screen, row by row.
pub struct Screen(Vec<Vec<char>>);

impl Screen {
    pub fn from_buffer(buffer: &Buffer) -> Self {
        let first_character = |cell: &Cell| cell.symbol().chars().next().unwrap_or(' ');
        let rows = buffer.content.chunks(usize::from(buffer.area.width));
        Self(
            rows.map(|row| row.iter().map(first_character).collect())
                .collect(),
        )
    }

    /// Returns the character in a cell, or a space outside the screen.
    fn char_at(&self, x: usize, y: usize) -> char {
        *self.0.get(y).and_then(|row| row.get(x)).unwrap_or(&' ')
    }

    /// Returns row `y` from column `x` on.
    fn rest_of_row(&self, x: usize, y: usize) -> String {
        self.0[y].iter().skip(x).collect()
    }

    fn to_text(&self) -> String {
        (0..self.0.len()).map(|y| self.rest_of_row(0, y) + "\n").collect()
    }

    /// Returns `(x, y)` of all cells, in reading order.
    fn positions(&self) -> impl Iterator<Item = (usize, usize)> + '_ {
        (0..self.0.len()).flat_map(|y| (0..self.0[y].len()).map(move |x| (x, y)))
    }

    fn has_text_at(&self, x: usize, y: usize, text: &str) -> bool {
        text.chars()
            .zip(x..)
            .all(|(character, x)| self.char_at(x, y) == character)
    }

    /// Returns the word that ends before column `x`.
    fn word_before(&self, x: usize, y: usize) -> String {
        let text: String = self.0[y][..x].iter().collect();
        text.rsplit(' ').next().unwrap().to_owned()
    }

    /// Parses a name such as `S12` that starts here and is followed by a space. Returns the server's
    /// number, and the column of that space.
    fn parse_server_name(&self, x: usize, y: usize) -> Option<(u64, usize)> {
        let digits: String = (x + 1..)
            .map(|x| self.char_at(x, y))
            .take_while(char::is_ascii_digit)
            .collect();
        let name_end = x + 1 + digits.len();
        if self.char_at(x, y) != 'S' || self.char_at(name_end, y) != ' ' {
            return None;
        }
        Some((digits.parse().ok()?, name_end))
    }

    /// Returns true if row `y` has a dashed line between two groups, from column `x` on.
    fn has_group_separator(&self, x: usize, y: usize) -> bool {
        let text = self.rest_of_row(x, y);
        text.contains("╌╌╌╌") || text.contains("....")
    }

    /// Parses the heading of a block of logs, e.g. `term commit last  1  2`, if its ` commit `
    /// starts here.
    fn parse_log_heading(&self, x: usize, y: usize) -> Option<LogHeading> {
        if !self.has_text_at(x, y, " commit ") {
            return None;
        }
        let before_commit: String = self.0[y][..x].iter().collect();
        if !before_commit.trim_end().ends_with(" term") {
            return None;
        }

        // The optional title `last` directly follows `commit`.
        let commit_end = x + " commit".len();
        let after_commit = self.rest_of_row(commit_end, y);
        let last_end = after_commit
            .find("last")
            .filter(|offset| after_commit[..*offset].trim().is_empty())
            .map(|offset| commit_end + offset + "last".len());

        Some(LogHeading {
            y,
            term_end: before_commit.trim_end().chars().count(),
            commit_end,
            last_end,
        })
    }

    /// Parses the role and the numbers in a server's row of the logs. `name_end` is the column after
    /// the server's name.
    fn parse_log_row(&self, heading: LogHeading, name_end: usize, y: usize) -> Option<LogRow> {
        let row = LogRow {
            role: self.rest_of_row(name_end, y).trim_start().chars().next()?,
            term: self.word_before(heading.term_end, y),
            commit: self.word_before(heading.commit_end, y),
            last: heading.last_end.map(|end| self.word_before(end, y)),
        };
        if row.term.is_empty() { None } else { Some(row) }
    }

    /// Reads all blocks of the logs.
    pub fn read_logs(&self) -> Logs {
        let mut logs = Logs::default();
        let mut group_letter = None;
        for heading in self.positions().filter_map(|(x, y)| self.parse_log_heading(x, y)) {
            // A column's title is an index such as `7`, or a fold such as `1…6`.
            for title in self.rest_of_row(heading.commit_end, heading.y).split(' ') {
                if let Ok(index) = title.parse() {
                    logs.columns.insert(index);
                }
                if let Some((_, fold_end)) = title.rsplit_once(['…', '>'])
                    && let Ok(index) = fold_end.parse()
                {
                    logs.folds.insert(index);
                }
            }

            self.read_log_block(heading, &mut group_letter, &mut logs);
        }
        logs
    }

    /// Adds the rows below `heading` to `logs`. A new group begins after a dashed line, or when the
    /// letter before the names changes. `group_letter` is the previous row's letter.
    fn read_log_block(&self, heading: LogHeading, group_letter: &mut Option<char>, logs: &mut Logs) {
        // The names are left of the titles, and right of the previous block.
        let top = heading.y;
        let term_start = heading.term_end - "term".len();
        let is_blank = |x: &usize| self.char_at(*x, top) == ' ';
        let left = (0..term_start).rev().take_while(is_blank).last().unwrap_or(0);

        // The rows end at the lower edge of a frame, or else at the timeline.
        let frame_x = (0..left).rev().find(|x| "│|".contains(self.char_at(*x, top)));
        let is_inside_frame = |y: &usize| frame_x.is_none_or(|x| self.char_at(x, *y) == self.char_at(x, top));
        let timeline_y = self.0.len() - 2;

        let mut starts_group = logs.groups.is_empty();
        for y in (top + 1..timeline_y).take_while(is_inside_frame) {
            if self.has_group_separator(left, y) {
                starts_group = true;
            }

            // Search from the right, because the previous block can end in an entry such as `remove S19`.
            let mut columns = (left..=term_start).rev();
            let name = columns.find_map(|x| Some((x, self.parse_server_name(x, y)?)));
            let Some((name_x, (id, name_end))) = name else {
                continue;
            };
            let Some(row) = self.parse_log_row(heading, name_end, y) else {
                continue;
            };

            let prefix = self.char_at(name_x.saturating_sub(2), y);
            let letter = prefix.is_ascii_uppercase().then_some(prefix);
            if starts_group || letter != *group_letter {
                logs.groups.push(BTreeSet::new());
            }
            starts_group = false;
            *group_letter = letter;

            logs.groups.last_mut().unwrap().insert(id);
            let duplicate = logs.rows.insert(id, row);
            assert!(duplicate.is_none(), "S{id} has two rows\n{}", self.to_text());
        }
    }

    /// Reads all dashed frames.
    pub fn read_islands(&self) -> Vec<Island> {
        self.positions()
            .filter_map(|(x, y)| self.parse_island(x, y))
            .collect()
    }

    /// Parses the dashed frame whose upper left corner is here.
    fn parse_island(&self, left: usize, top: usize) -> Option<Island> {
        let is_left_edge = |y: usize| "╎:".contains(self.char_at(left, y));
        if !"╭+".contains(self.char_at(left, top)) || !is_left_edge(top + 1) {
            return None;
        }

        // Follow the left edge down, and then the lower edge to its right corner.
        let bottom = (top + 1..self.0.len()).find(|y| !is_left_edge(*y))?;
        let right = (left + 1..self.0[top].len()).find(|x| "╯+".contains(self.char_at(*x, bottom)))?;
        let upper_edge: String = self.0[top][left + 1..right].iter().collect();
        Some(Island {
            title: upper_edge.trim_matches([' ', '╌', '.']).to_owned(),
            columns: left..right,
            rows: top..bottom,
        })
    }

    /// Reads all cards, by server number.
    pub fn read_cards(&self) -> BTreeMap<u64, Card> {
        let islands = self.read_islands();

        let mut cards = BTreeMap::new();
        for (x, y) in self.positions() {
            let Some((id, name_end)) = self.parse_server_name(x, y) else {
                continue;
            };
            let has_frame = x > 1
                && "╭┏+#".contains(self.char_at(x - 2, y))
                && "│┃|".contains(self.char_at(x - 2, y + 1));
            let card = if has_frame {
                self.parse_framed_card(x, name_end, y)
            } else {
                self.parse_one_line_card(name_end, y)
            };
            let Some(mut card) = card else { continue };

            card.island = islands
                .iter()
                .position(|island| island.columns.contains(&x) && island.rows.contains(&y));
            let duplicate = cards.insert(id, card);
            assert!(duplicate.is_none(), "S{id} has two cards\n{}", self.to_text());
        }
        cards
    }

    /// Parses a card such as `╭▸S1 ─ term 2 ╮`, with the role in a row below. Leaves `island` unset.
    fn parse_framed_card(&self, name_x: usize, name_end: usize, y: usize) -> Option<Card> {
        let after_name = self.rest_of_row(name_end, y);
        let upper_edge = after_name.split(RIGHT_CORNERS).next().unwrap();

        // The inspector's pane also has a server's name in its frame.
        if upper_edge.contains("Tab: ") {
            return None;
        }

        // A large card has a margin, and a small one can lack the space before its role.
        let role = [self.char_at(name_x - 1, y + 1), self.char_at(name_x, y + 1)]
            .into_iter()
            .find(|symbol| *symbol != ' ')
            .unwrap_or(self.char_at(name_x + 1, y + 2));
        Some(Card {
            role,
            number: parse_card_number(upper_edge)?,
            shows_vote: false,
            island: None,
        })
    }

    /// Parses a card such as `S1 ★ t2` or `S2 ●→S1`. Leaves `island` unset.
    fn parse_one_line_card(&self, name_end: usize, y: usize) -> Option<Card> {
        let role = self.char_at(name_end + 1, y);
        if !"★◆◇●○✗‖*CPoOx=".contains(role) {
            return None;
        }

        let shows_vote = "→>".contains(self.char_at(name_end + 2, y));
        let shows_term =
            self.has_text_at(name_end + 2, y, " t") && self.char_at(name_end + 4, y).is_ascii_digit();
        if !shows_vote && !shows_term {
            return None;
        }

        Some(Card {
            role,
            number: parse_card_number(&self.rest_of_row(name_end, y))?,
            shows_vote,
            island: None,
        })
    }

    /// Reads the logs of the course, whose rows have no numbers. Returns the groups, and each
    /// server's commit index, which is the title above its last check mark.
    pub fn read_course_logs(&self) -> (Vec<BTreeSet<u64>>, BTreeMap<u64, u64>) {
        let (left, top) = self
            .positions()
            .find(|&(x, y)| self.has_text_at(x, y, "╭ Logs "))
            .expect("the logs");

        let mut groups = vec![BTreeSet::new()];
        let mut commit_indices = BTreeMap::new();
        for y in (top + 2..).take_while(|y| self.char_at(left, *y) == '│') {
            // A row without a name separates two groups.
            let Some((id, _)) = self.parse_server_name(left + 2, y) else {
                groups.push(BTreeSet::new());
                continue;
            };
            groups.last_mut().unwrap().insert(id);

            let Some(mark_x) = (left..self.0[y].len()).rfind(|x| self.char_at(*x, y) == '✓') else {
                continue;
            };
            let titles: String = self.0[top + 1][left + 1..=mark_x].iter().collect();
            let last_title = titles.trim_end().rsplit([' ', '…']).next().unwrap();
            if let Ok(index) = last_title.parse() {
                commit_indices.insert(id, index);
            }
        }
        (groups, commit_indices)
    }
}

/// Returns the digits of the first term or vote in a card's text: `term 2`, `t2` or `→S2`.
fn parse_card_number(text: &str) -> Option<String> {
    let (_, after_marker) = text.split_once(['t', '→', '>'])?;
    let number = after_marker.trim_start_matches("erm ").trim_start_matches('S');
    Some(number.chars().take_while(char::is_ascii_digit).collect())
}
