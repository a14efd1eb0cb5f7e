//! Comparison of two branches at the same time.

use raft_consensus::types::VirtualTime;
use raft_simulator::__private::story::StoryRow;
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
    pub snapshot: ClusterView,
    /// All known lines, including those after the compared time. Starts shortly before the branches
    /// diverge.
    pub story: Vec<StoryLine>,
}

/// The rest of a [`Side`], which is released and can't grow.
#[derive(Clone, Debug, Default)]
pub(crate) struct ComparedBranch {
    /// The Story up to the compared time, without a filter.
    pub(crate) story: Story,
    /// The latest requests.
    pub(crate) requests: Vec<ClientBar>,
}

impl ComparedBranch {
    /// Returns what a side itself knows. Each of its lines is a row, in the words of the `shown` story.
    pub(crate) fn of(side: &Side, shown: &Story) -> Self {
        let passed = side.story.partition_point(|line| line.at <= side.snapshot.now);
        let mut story = Story::of(shown.machine_vtable(), shown.labels());
        story.start = shown.start;
        story.extend(side.story[..passed].iter().cloned());
        Self {
            story,
            requests: Vec::new(),
        }
    }

    /// True if the other branch has the outcome of this row at the same time.
    pub(crate) fn shares(&self, row: usize, other: &Self) -> bool {
        let own = &self.story.rows().all()[row];
        let others = other.story.rows().all();
        let later = &others[others.partition_point(|row| row.head.at < own.head.at)..];

        let is_same = |row: &StoryRow| row.head.node == own.head.node && row.latest() == own.latest();
        later
            .iter()
            .take_while(|row| row.head.at == own.head.at)
            .any(is_same)
    }

    /// Returns up to `room` rows. The first one after the branches part stays, because it causes the others.
    pub(crate) fn shown(&self, parted_at: Option<VirtualTime>, room: usize) -> Vec<usize> {
        let rows = self.story.rows();
        let count = rows.all().len();
        let cause = parted_at.map_or(count, |at| rows.all().partition_point(|row| row.head.at < at));

        let mut own = rows.most_important(cause..count, room);
        if room > 2 && own.first().is_some_and(|first| *first != cause) {
            own = [vec![cause], rows.most_important(cause + 1..count, room - 1)].concat();
        }
        [rows.most_important(0..cause, room - own.len()), own].concat()
    }
}

/// The number of common lines that are kept before the branches diverge.
const KEPT: usize = 3;

impl Comparison {
    /// Compares two complete stories. Drops all but the last common lines.
    pub fn new([mut one, mut other]: [Side; 2]) -> Self {
        let same = |(one, other): &(&StoryLine, &StoryLine)| is_same(one, other);
        let shared = one.story.iter().zip(&other.story).take_while(same).count();
        let forgotten = shared.saturating_sub(KEPT);
        one.story.drain(..forgotten);
        other.story.drain(..forgotten);
        Self {
            shared: shared - forgotten,
            sides: [one, other],
        }
    }

    /// Returns the compared time.
    pub fn at(&self) -> VirtualTime {
        let [one, other] = &self.sides;
        one.snapshot.now.max(other.snapshot.now)
    }

    /// Returns the time of the first line that only one branch has.
    pub fn parted_at(&self) -> Option<VirtualTime> {
        let own = |side: &Side| side.story.get(self.shared).map(|line| line.at);
        self.sides.iter().filter_map(own).min()
    }

    /// Returns the time of the next line of either branch, or `None` if no later line is known.
    pub fn next_line(&self) -> Option<VirtualTime> {
        let now = self.at();
        self.times().filter(|at| *at > now).min()
    }

    /// Returns the time of the previous line of either branch.
    pub fn previous_line(&self) -> Option<VirtualTime> {
        let now = self.at();
        self.times().filter(|at| *at < now).max()
    }

    fn times(&self) -> impl Iterator<Item = VirtualTime> {
        self.sides.iter().flat_map(|side| &side.story).map(|line| line.at)
    }

    /// Returns the lines of one side up to the compared time. The flag is true if the other side
    /// has the same line.
    pub fn told(&self, side: usize) -> Vec<(&StoryLine, bool)> {
        let (own, other) = (&self.sides[side], &self.sides[1 - side]);
        let passed = |story: &[StoryLine]| story.partition_point(|line| line.at <= self.at());
        let others = &other.story[..passed(&other.story)];
        let told = own.story[..passed(&own.story)].iter().enumerate();
        told.map(|(place, line)| {
            let at_its_time = others.partition_point(|other| other.at < line.at);
            let mut same_time = others[at_its_time..]
                .iter()
                .take_while(|other| other.at == line.at);
            let is_shared = place < self.shared || same_time.any(|other| is_same(line, other));
            (line, is_shared)
        })
        .collect()
    }
}

fn is_same(one: &StoryLine, other: &StoryLine) -> bool {
    one.at == other.at && one.long == other.long
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::fixture::{stable, story_line};

    fn side(branch: BranchId, now: u64, lines: &[(u64, &str)]) -> Side {
        let mut cluster = stable(3);
        cluster.now = VirtualTime::from_nanos(now);
        Side {
            branch,
            snapshot: cluster,
            story: lines.iter().map(|(at, text)| story_line(*at, text)).collect(),
        }
    }

    fn compared(one: &[(u64, &str)], other: &[(u64, &str)]) -> Comparison {
        let sides = [side(BranchId::MAIN, 60, one), side(BranchId::MAIN, 60, other)];
        Comparison::new(sides)
    }

    #[test]
    fn branches_part_where_their_stories_do() {
        let whole = [(10, "a"), (20, "b"), (30, "c"), (40, "d"), (50, "e")];
        let comparison = compared(&whole, &[whole[0], whole[1], whole[2], whole[3], (70, "f")]);
        assert_eq!(comparison.shared, KEPT, "of four lines in common three are kept");
        assert_eq!(comparison.parted_at(), Some(VirtualTime::from_nanos(50)));
        assert_eq!(comparison.next_line(), Some(VirtualTime::from_nanos(70)));
        assert_eq!(comparison.previous_line(), Some(VirtualTime::from_nanos(50)));
    }

    #[test]
    fn what_both_tell_at_the_same_time_is_marked_as_shared_even_after_they_parted() {
        let comparison = compared(
            &[(10, "a"), (20, "b"), (40, "d"), (70, "later")],
            &[(10, "a"), (30, "c"), (40, "d")],
        );
        let told: Vec<_> = comparison
            .told(0)
            .iter()
            .map(|(line, is_shared)| (line.long.as_str(), *is_shared))
            .collect();
        assert_eq!(told, [("a", true), ("b", false), ("d", true)]);
    }

    #[test]
    fn the_first_own_row_is_always_shown() {
        let lines: Vec<_> = (0..).zip(["a", "b", "c", "d", "e", "f"]).collect();
        let compared = ComparedBranch::of(&side(BranchId::MAIN, 60, &lines), &Story::new());
        let shown = |room| compared.shown(Some(VirtualTime::from_nanos(2)), room);
        assert_eq!(shown(9), [0, 1, 2, 3, 4, 5]);
        assert_eq!(shown(4), [2, 3, 4, 5]);
        assert_eq!(shown(3), [2, 4, 5]);
        assert_eq!(shown(2), [4, 5]);
        assert!(shown(0).is_empty());
    }

    #[test]
    fn the_same_run_differs_from_itself_in_nothing() {
        let lines = [(10, "a"), (20, "b")];
        let comparison = compared(&lines, &lines);
        assert_eq!(comparison.parted_at(), None);
        assert!(comparison.told(1).iter().all(|(_, is_shared)| *is_shared));
    }
}
