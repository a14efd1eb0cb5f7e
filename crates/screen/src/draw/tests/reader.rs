//! Reads a screen as a person does: from its cells alone.

use std::collections::{BTreeMap, BTreeSet};

use ratatui::buffer::Buffer;

/// A server's row in the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub role: char,
    pub term: String,
    pub commit: String,
    pub last: Option<String>,
}

/// The columns at which the numbers of the logs end.
#[derive(Clone, Copy)]
struct Ends {
    term: usize,
    commit: usize,
    last: Option<usize>,
}

/// The content of the logs.
#[derive(Debug, Default)]
pub struct Logs {
    pub rows: BTreeMap<u64, Row>,
    pub groups: Vec<BTreeSet<u64>>,
    /// The indices that have a column of their own.
    pub columns: BTreeSet<u64>,
    /// The last index of each fold.
    pub folds: BTreeSet<u64>,
}

/// A server's card.
#[derive(Debug)]
pub struct Card {
    pub role: char,
    /// Its term, or the server that it has voted for.
    pub number: String,
    pub shows_vote: bool,
    /// The frame around it, by index.
    pub island: Option<usize>,
}

pub struct Screen(Vec<Vec<char>>);

impl Screen {
    pub fn of(buffer: &Buffer) -> Self {
        let letter = |cell: &ratatui::buffer::Cell| cell.symbol().chars().next().unwrap_or(' ');
        let rows = buffer.content.chunks(usize::from(buffer.area.width));
        Self(rows.map(|row| row.iter().map(letter).collect()).collect())
    }

    fn at(&self, x: usize, y: usize) -> char {
        *self.0.get(y).and_then(|row| row.get(x)).unwrap_or(&' ')
    }

    fn from(&self, x: usize, y: usize) -> String {
        self.0[y].iter().skip(x).collect()
    }

    fn text(&self) -> String {
        (0..self.0.len()).map(|y| self.from(0, y) + "\n").collect()
    }

    fn places(&self) -> impl Iterator<Item = (usize, usize)> + '_ {
        (0..self.0.len()).flat_map(|y| (0..self.0[y].len()).map(move |x| (x, y)))
    }

    fn begins(&self, (x, y): (usize, usize), text: &str) -> bool {
        text.chars().zip(x..).all(|(letter, x)| self.at(x, y) == letter)
    }

    /// Returns the word that ends before a column.
    fn word_before(&self, x: usize, y: usize) -> String {
        let text: String = self.0[y][..x].iter().collect();
        text.rsplit(' ').next().unwrap().to_owned()
    }

    /// Returns the number of a server whose name begins here, and the column after the name.
    fn name(&self, x: usize, y: usize) -> Option<(u64, usize)> {
        let digits: String = (x + 1..)
            .map(|x| self.at(x, y))
            .take_while(char::is_ascii_digit)
            .collect();
        Some((digits.parse().ok()?, x + 1 + digits.len()))
            .filter(|(_, after)| self.at(x, y) == 'S' && self.at(*after, y) == ' ')
    }

    fn is_separator(&self, x: usize, y: usize) -> bool {
        let text = self.from(x, y);
        text.contains("╌╌╌╌") || text.contains("....")
    }

    /// Returns the server whose row is in this line, with the column of its name.
    fn row(&self, mut names: std::ops::Range<usize>, ends: Ends, y: usize) -> Option<(u64, usize, Row)> {
        let (x, (id, after)) = names.find_map(|x| Some((x, self.name(x, y)?)))?;
        let row = Row {
            role: self.from(after, y).trim_start().chars().next()?,
            term: self.word_before(ends.term, y),
            commit: self.word_before(ends.commit, y),
            last: ends.last.map(|end| self.word_before(end, y)),
        };
        Some((id, x, row)).filter(|(.., row)| !row.term.is_empty())
    }

    /// Reads each block of the logs, below its titles.
    pub fn logs(&self) -> Logs {
        let mut logs = Logs::default();
        let mut letter = None;
        for (x, top) in self.places().filter(|place| self.begins(*place, " commit ")) {
            let (before, after) = (self.0[top][..x].iter().collect::<String>(), self.from(x + 7, top));
            if !before.trim_end().ends_with(" term") {
                continue;
            }
            let term = before.trim_end().chars().count();
            let last = after.find("last").filter(|at| after[..*at].trim().is_empty());
            let ends = Ends {
                term,
                commit: x + 7,
                last: last.map(|at| x + 7 + at + 4),
            };
            logs.columns
                .extend(after.split(' ').filter_map(|word| word.parse::<u64>().ok()));
            let folds = after.split(' ').filter_map(|word| word.rsplit_once(['…', '>']));
            logs.folds
                .extend(folds.filter_map(|(_, last)| last.parse::<u64>().ok()));
            // The names are left of the titles, and right of the block before.
            let is_blank = |x: &usize| self.at(*x, top) == ' ';
            let left = (0..term - 4).rev().take_while(is_blank).last().unwrap_or(0);
            // The rows end at the lower edge of a frame, or else at the timeline.
            let frame = (0..left).rev().find(|x| "│|".contains(self.at(*x, top)));
            let is_inside = |y: &usize| frame.is_none_or(|x| self.at(x, *y) == self.at(x, top));
            let mut is_new = logs.groups.is_empty();
            for y in (top + 1..self.0.len() - 2).take_while(is_inside) {
                is_new |= self.is_separator(left, y);
                let Some((id, x, row)) = self.row(left..term - 3, ends, y) else {
                    continue;
                };
                let own = Some(self.at(x.saturating_sub(2), y)).filter(char::is_ascii_uppercase);
                if std::mem::take(&mut is_new) | (std::mem::replace(&mut letter, own) != own) {
                    logs.groups.push(BTreeSet::new());
                }
                logs.groups.last_mut().unwrap().insert(id);
                assert!(
                    logs.rows.insert(id, row).is_none(),
                    "S{id} has two rows\n{}",
                    self.text()
                );
            }
        }
        logs
    }

    /// Returns the title and the area of each dashed frame.
    pub fn islands(&self) -> Vec<(String, [std::ops::Range<usize>; 2])> {
        let island = |(x, y): (usize, usize)| {
            if !("╭+".contains(self.at(x, y)) && "╎:".contains(self.at(x, y + 1))) {
                return None;
            }
            let bottom = (y + 1..self.0.len()).find(|y| !"╎:".contains(self.at(x, *y)))?;
            let right = (x + 1..self.0[y].len()).find(|x| "╯+".contains(self.at(*x, bottom)))?;
            let title: String = self.0[y][x + 1..right].iter().collect();
            Some((
                title.trim_matches([' ', '╌', '.']).to_owned(),
                [x..right, y..bottom],
            ))
        };
        self.places().filter_map(island).collect()
    }

    /// Reads the cards: `╭▸S1 ─ term 2 ╮` with the role below, or `S1 ★ t2` or `S2 ●→S1` in one line.
    pub fn cards(&self) -> BTreeMap<u64, Card> {
        let islands = self.islands();
        let mut cards = BTreeMap::new();
        for (x, y) in self.places() {
            let Some((id, after)) = self.name(x, y) else {
                continue;
            };
            let has_frame =
                x > 1 && "╭┏+#".contains(self.at(x - 2, y)) && "│┃|".contains(self.at(x - 2, y + 1));
            let shows_vote = !has_frame && "→>".contains(self.at(after + 2, y));
            let has_term = self.begins((after + 2, y), " t") && self.at(after + 4, y).is_ascii_digit();
            let is_line = (has_term || shows_vote) && "★◆◇●○✗‖*CPoOx=".contains(self.at(after + 1, y));
            let rest = self.from(after, y);
            let (role, rest) = match (has_frame, is_line) {
                // The pane of a server has its name, too.
                (true, _)
                    if rest.contains("Tab: ")
                        && !rest.split("Tab: ").next().unwrap().contains(['╮', '┓', '+', '#']) =>
                {
                    continue;
                }
                (true, _) => (
                    // A large card has a margin, and a small one can lack the space before its role.
                    [x - 1, x]
                        .map(|x| self.at(x, y + 1))
                        .into_iter()
                        .find(|role| *role != ' ')
                        .unwrap_or(self.at(x + 1, y + 2)),
                    rest.split(['╮', '┓', '+', '#']).next().unwrap(),
                ),
                (false, true) => (self.at(after + 1, y), &rest[..]),
                (false, false) => continue,
            };
            let Some((_, term)) = rest.split_once(['t', '→', '>']) else {
                continue;
            };
            let number = term
                .trim_start_matches("erm ")
                .trim_start_matches('S')
                .chars()
                .take_while(char::is_ascii_digit)
                .collect();
            let island = islands
                .iter()
                .position(|(_, [across, down])| across.contains(&x) && down.contains(&y));
            assert!(
                cards
                    .insert(
                        id,
                        Card {
                            role,
                            number,
                            shows_vote,
                            island
                        }
                    )
                    .is_none(),
                "S{id} has two cards\n{}",
                self.text()
            );
        }
        cards
    }

    /// Reads the logs of the course, which have no numbers: the groups, and the index above each
    /// server's last check mark.
    pub fn course_logs(&self) -> (Vec<BTreeSet<u64>>, BTreeMap<u64, u64>) {
        let (left, top) = self
            .places()
            .find(|place| self.begins(*place, "╭ Logs "))
            .expect("the logs");
        let (mut groups, mut commits) = (vec![BTreeSet::new()], BTreeMap::new());
        for y in (top + 2..).take_while(|y| self.at(left, *y) == '│') {
            let Some((id, _)) = self.name(left + 2, y) else {
                groups.push(BTreeSet::new());
                continue;
            };
            groups.last_mut().unwrap().insert(id);
            let mark = (left..self.0[y].len()).rev().find(|x| self.at(*x, y) == '✓');
            let titles = mark.map(|x| self.0[top + 1][left + 1..=x].iter().collect::<String>());
            let index = titles.and_then(|titles| titles.trim_end().rsplit([' ', '…']).next()?.parse().ok());
            commits.extend(index.map(|index: u64| (id, index)));
        }
        (groups, commits)
    }
}
