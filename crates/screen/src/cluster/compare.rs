//! Comparison of two branches at the same time.

use raft_consensus::types::VirtualTime;
use raft_simulator::explain::story::StoryRow;
use raft_simulator::playground::{BranchId, ClientBar, ClusterView, StoryLine};

use super::story::Story;

/// Two branches at the same time.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// The branch that was shown, and the branch that it is compared with.
    pub sides: [Side; 2],
    /// The number of lines at the start of both stories that are the same.
    pub shared: usize,
}

/// One branch of a comparison.
#[derive(Clone, Debug)]
pub struct Side {
    /// The name of the branch.
    pub branch: BranchId,
    /// The state of the cluster at the compared time.
    pub cluster: ClusterView,
    /// All known lines, including those after the compared time. Starts shortly before the branches
    /// diverge.
    pub(crate) lines: Vec<StoryLine>,
    /// The Story up to the compared time, without a filter.
    pub(crate) story: Story,
    /// The latest requests.
    pub(crate) requests: Vec<ClientBar>,
}

impl Side {
    /// True if the other branch has a row with the same time, server and outcome as this row.
    pub(crate) fn is_row_shared_with(&self, row_index: usize, other: &Self) -> bool {
        let row = &self.story.rows().all()[row_index];

        // Rows are sorted by time, so a binary search skips the earlier ones.
        let other_rows = other.story.rows().all();
        let earlier_count = other_rows.partition_point(|other_row| other_row.head_line.at < row.head_line.at);
        let mut simultaneous_rows = other_rows[earlier_count..]
            .iter()
            .take_while(|other_row| other_row.head_line.at == row.head_line.at);

        simultaneous_rows.any(|other_row: &StoryRow| {
            other_row.head_line.node == row.head_line.node
                && other_row.latest_content() == row.latest_content()
        })
    }

    /// Returns the indices of up to `max_rows` rows to display, in order. Rows after the branches
    /// diverge have priority over earlier ones.
    pub(crate) fn select_rows_to_show(
        &self,
        diverged_at: Option<VirtualTime>,
        max_rows: usize,
    ) -> Vec<usize> {
        let rows = self.story.rows();
        let row_count = rows.all().len();
        let first_divergent = match diverged_at {
            Some(time) => rows.all().partition_point(|row| row.head_line.at < time),
            None => row_count,
        };

        // The first divergent row causes the others, so keep it unless space is very tight.
        let mut divergent_rows = rows.select_most_important(first_divergent..row_count, max_rows);
        let is_cause_dropped = divergent_rows.first().is_some_and(|row| *row != first_divergent);
        if is_cause_dropped && max_rows > 2 {
            divergent_rows = vec![first_divergent];
            divergent_rows.extend(rows.select_most_important(first_divergent + 1..row_count, max_rows - 1));
        }

        // Fill the remaining space with rows that both branches share.
        let common_rows = rows.select_most_important(0..first_divergent, max_rows - divergent_rows.len());
        [common_rows, divergent_rows].concat()
    }
}

/// The number of common lines that are kept before the branches diverge.
const COMMON_LINES_KEPT: usize = 3;

impl Comparison {
    /// Compares two complete stories. Drops all but the last common lines.
    pub fn new([mut left, mut right]: [Side; 2]) -> Self {
        let line_pairs = left.lines.iter().zip(&right.lines);
        let common_count = line_pairs
            .take_while(|(left_line, right_line)| is_same_line(left_line, right_line))
            .count();

        let dropped_count = common_count.saturating_sub(COMMON_LINES_KEPT);
        left.lines.drain(..dropped_count);
        right.lines.drain(..dropped_count);
        Self {
            shared: common_count - dropped_count,
            sides: [left, right],
        }
    }

    /// Returns the compared time.
    pub fn at(&self) -> VirtualTime {
        let [left, right] = &self.sides;
        left.cluster.now.max(right.cluster.now)
    }

    /// Returns the time of the first line that only one branch has.
    pub fn parted_at(&self) -> Option<VirtualTime> {
        let first_divergent_lines = self.sides.iter().filter_map(|side| side.lines.get(self.shared));
        first_divergent_lines.map(|line| line.at).min()
    }

    /// Returns the time of the next line of either branch, or `None` if no later line is known.
    pub fn next_line(&self) -> Option<VirtualTime> {
        let now = self.at();
        self.line_times().filter(|time| *time > now).min()
    }

    /// Returns the time of the previous line of either branch.
    pub fn previous_line(&self) -> Option<VirtualTime> {
        let now = self.at();
        self.line_times().filter(|time| *time < now).max()
    }

    /// Returns the time of each line of both branches.
    fn line_times(&self) -> impl Iterator<Item = VirtualTime> {
        self.sides.iter().flat_map(|side| &side.lines).map(|line| line.at)
    }
}

fn is_same_line(left: &StoryLine, right: &StoryLine) -> bool {
    left.at == right.at && left.long == right.long
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fixture::{stable_cluster, story_line};

    fn side_with_lines(branch: BranchId, now: u64, lines: &[(u64, &str)]) -> Side {
        let mut cluster = stable_cluster(3);
        cluster.now = VirtualTime::from_nanos(now);
        let lines: Vec<_> = lines.iter().map(|(at, text)| story_line(*at, text)).collect();
        let mut story = Story::new();
        story.extend(lines.iter().filter(|line| line.at <= cluster.now).cloned());
        Side {
            branch,
            cluster,
            lines,
            story,
            requests: Vec::new(),
        }
    }

    fn compare_lines(left: &[(u64, &str)], right: &[(u64, &str)]) -> Comparison {
        let sides = [
            side_with_lines(BranchId::MAIN, 60, left),
            side_with_lines(BranchId::MAIN, 60, right),
        ];
        Comparison::new(sides)
    }

    #[test]
    fn branches_diverge_at_first_different_line() {
        let lines = [(10, "a"), (20, "b"), (30, "c"), (40, "d"), (50, "e")];
        let comparison = compare_lines(&lines, &[lines[0], lines[1], lines[2], lines[3], (70, "f")]);
        assert_eq!(
            comparison.shared, COMMON_LINES_KEPT,
            "of four lines in common three are kept"
        );
        assert_eq!(comparison.parted_at(), Some(VirtualTime::from_nanos(50)));
        assert_eq!(comparison.next_line(), Some(VirtualTime::from_nanos(70)));
        assert_eq!(comparison.previous_line(), Some(VirtualTime::from_nanos(50)));
    }

    #[test]
    fn identical_rows_are_shared_even_after_divergence() {
        let comparison = compare_lines(
            &[(10, "a"), (20, "b"), (40, "d"), (70, "later")],
            &[(10, "a"), (30, "c"), (40, "d")],
        );
        let [left, right] = &comparison.sides;
        assert_eq!(
            [0, 1, 2].map(|row| left.is_row_shared_with(row, right)),
            [true, false, true]
        );
    }

    #[test]
    fn selected_rows_include_first_divergent_row() {
        let lines: Vec<_> = (0..).zip(["a", "b", "c", "d", "e", "f"]).collect();
        let branch = side_with_lines(BranchId::MAIN, 60, &lines);
        let select_rows = |max_rows| branch.select_rows_to_show(Some(VirtualTime::from_nanos(2)), max_rows);
        assert_eq!(select_rows(9), [0, 1, 2, 3, 4, 5]);
        assert_eq!(select_rows(4), [2, 3, 4, 5]);
        assert_eq!(select_rows(3), [2, 4, 5]);
        assert_eq!(select_rows(2), [4, 5]);
        assert!(select_rows(0).is_empty());
    }

    #[test]
    fn identical_runs_never_diverge() {
        let lines = [(10, "a"), (20, "b")];
        let comparison = compare_lines(&lines, &lines);
        assert_eq!(comparison.parted_at(), None);
        let [left, right] = &comparison.sides;
        assert!((0..2).all(|row| left.is_row_shared_with(row, right)));
    }
}
