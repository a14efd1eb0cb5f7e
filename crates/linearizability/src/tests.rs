//! Compares the optimized search with a search that tries everything.

use std::collections::BTreeSet;
use std::ops::Range;

use super::depth_first::{DepthFirstOutcome, DepthFirstSearch, SearchPruningMode};
use super::history::{Action, Answer, History, Operation};
use super::judge::{InitialValueKnowledge, judge};
use super::key_value::{AbstractKeyValue, AnsweredKeyOperation, SingleKeyModel};
use super::model::Model;
use super::picture::svg;
use super::replay;
use super::search::{Call, Finding, Limits, OrderSearchOutcome, Stuck, search, search_for_linearization};
use super::shrink::shorten;
use super::window::{OrderedAnswers, find_contradiction};

/// A small random number generator for these tests.
struct Choices(u64);

impl Choices {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }

    fn text(&mut self, seed: u64, at: u64) -> String {
        match seed % 4 {
            0 => self.below(3).to_string(),
            1 => "ab"[usize::from(self.below(2) == 0)..].to_owned(),
            _ => format!("<{at}>"),
        }
    }

    fn action(&mut self, seed: u64, at: u64, value: Option<&String>) -> Action {
        match self.below(8) {
            0 | 1 => Action::Set(self.text(seed, at)),
            2 | 3 => Action::Append(self.text(seed, at)),
            4 => Action::CompareAndSet {
                expected: match self.below(2) {
                    0 => value.cloned().unwrap_or_default(),
                    _ => self.text(seed, at),
                },
                new: self.text(seed, at),
            },
            5 if seed.is_multiple_of(5) => Action::Delete,
            _ => Action::Get,
        }
    }

    /// Returns a possible answer of a store with this value.
    fn answer(&mut self, before: Option<&String>, action: &Action, after: Option<&String>) -> Answer {
        match action {
            Action::Get => Answer::Value(after.cloned()),
            Action::Append(_) if self.below(2) == 0 => Answer::Value(after.cloned()),
            Action::Set(_) | Action::Append(_) => Answer::Done,
            Action::CompareAndSet { expected, .. } if before == Some(expected) => Answer::Done,
            Action::CompareAndSet { .. } if self.below(2) == 0 => Answer::Mismatch,
            Action::CompareAndSet { .. } => Answer::Value(before.cloned()),
            Action::Delete if before.is_some() => Answer::Done,
            Action::Delete => Answer::Value(None),
        }
    }
}

/// Returns a linearizable history with random operations, some of them without an answer.
fn history(seed: u64, count: u64) -> History {
    let mut choices = Choices(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
    let overlap = 4 + choices.below(24);
    let (mut value, mut history) = (None, History::default());
    for at in 0..count {
        let action = choices.action(seed, at, value.as_ref());
        let moment = 4 * at + 30;
        let operation = Operation::of(0, "x", action.clone()).called(moment - choices.below(overlap));
        let is_lost = choices.below(9) == 0;
        let before = value.clone();
        if !is_lost || choices.below(2) == 0 {
            replay::apply(&mut value, &action);
        }
        history.operations.push(if is_lost {
            operation
        } else {
            let answer = choices.answer(before.as_ref(), &action, value.as_ref());
            operation.answered(moment + choices.below(overlap), answer)
        });
    }
    history
}

/// Gives a read the answer of another one, which usually makes the history impossible.
fn with_wrong_answer(mut history: History, seed: u64) -> History {
    let mut choices = Choices(seed ^ 0x5151);
    let reads: Vec<usize> = (0..history.operations.len())
        .filter(|at| {
            history.operations[*at].action == Action::Get && history.operations[*at].answer().is_some()
        })
        .collect();
    let (Some(first), Some(last)) = (reads.first(), reads.last()) else {
        return history;
    };
    let changed =
        reads[usize::try_from(choices.below(reads.len() as u64)).expect("a position in a short list")];
    let source_read = [*first, *last, reads[reads.len() / 2]]
        [usize::try_from(choices.below(3)).expect("a position in a short list")];
    let answer = history.operations[source_read]
        .answer()
        .cloned()
        .expect("the list contains only answered reads");
    let wrong = &mut history.operations[changed];
    *wrong = wrong.clone().answered(
        wrong
            .answered_at()
            .expect("the list contains only answered reads"),
        answer,
    );
    history
}

fn key(history: &History) -> (SingleKeyModel<'_>, Vec<Call<AnsweredKeyOperation<'_>>>) {
    let operations: Vec<_> = history
        .operations
        .iter()
        .map(|operation| (operation, operation.answer().is_some()))
        .collect();
    SingleKeyModel::new(history, "x", &operations, InitialValueKnowledge::FromHistory)
}

/// Decides whether an order exists by trying everything, without looking ahead further than the
/// next answer. Returns `None` if that takes too long.
fn try_everything<'a>(
    key: &mut SingleKeyModel<'a>,
    state: AbstractKeyValue,
    calls: &[Call<AnsweredKeyOperation<'a>>],
) -> Option<bool> {
    let limits = Limits {
        bytes: 64 << 20,
        steps: 300_000,
    };
    match DepthFirstSearch::new(key, state, calls, 0, SearchPruningMode::Exhaustive, limits).run(u64::MAX) {
        DepthFirstOutcome::Order(_) => Some(true),
        DepthFirstOutcome::Exhausted => Some(false),
        DepthFirstOutcome::OutOfPatience | DepthFirstOutcome::OutOfMemory | DepthFirstOutcome::OutOfSteps => {
            None
        }
    }
}

#[test]
fn a_correct_history_has_no_contradiction_in_any_window() {
    for seed in 0..60 {
        let history = history(seed, 30);
        let (mut key, calls) = key(&history);
        let answers = OrderedAnswers::from_calls(&calls);
        for skipped in 0..answers.count() {
            for count in (skipped..=answers.count()).step_by(3) {
                let (_, window_calls) = answers.between(skipped, count).select_calls(&calls);
                let state = if skipped == 0 {
                    key.initial()
                } else {
                    AbstractKeyValue::Anything
                };
                let limits = Limits::default();
                let mut search = DepthFirstSearch::new(
                    &mut key,
                    state,
                    &window_calls,
                    usize::MAX,
                    SearchPruningMode::Exhaustive,
                    limits,
                );
                let end = search.run(u64::MAX);
                assert!(
                    matches!(end, DepthFirstOutcome::Order(_)),
                    "seed {seed}, {skipped} to {count}: {window_calls:?}"
                );
            }
        }
    }
}

/// With correct and wrong answers, the result must be the same as after trying everything. The
/// returned numbers of answers must be correct too.
///
/// Returns the numbers of histories with and without an order.
fn assert_search_agrees_with_trying_everything(seeds: Range<u64>) -> (u32, u32) {
    let (mut with_order, mut without_order) = (0, 0);
    for seed in seeds {
        let checked_history = history(seed, 40);
        let checked_history = if seed % 3 == 0 {
            checked_history
        } else {
            with_wrong_answer(checked_history, seed)
        };
        let (mut key, calls) = key(&checked_history);
        let initial = key.initial();
        let Some(expected) = try_everything(&mut key, initial, &calls) else {
            continue;
        };
        let answers = OrderedAnswers::from_calls(&calls);
        let mut has_order = |count: usize| {
            let (_, window_calls) = answers.first(count).select_calls(&calls);
            try_everything(&mut key, initial, &window_calls)
        };
        let (mut model, _) = self::key(&checked_history);
        match search_for_linearization(&mut model, &calls, Limits::default()) {
            OrderSearchOutcome::Order(_) => assert!(expected, "seed {seed}"),
            OrderSearchOutcome::None(refutation) => {
                assert!(!expected, "seed {seed}: {refutation:?}");
                assert_ne!(
                    has_order(refutation.explained_answers),
                    Some(false),
                    "seed {seed}"
                );
                let contradiction = refutation.contradiction.unwrap_or(answers.count());
                assert_ne!(has_order(contradiction), Some(true), "seed {seed}");
            }
            OrderSearchOutcome::OutOfMemory | OrderSearchOutcome::OutOfSteps => panic!("seed {seed}"),
        }
        (with_order, without_order) = (
            with_order + u32::from(expected),
            without_order + u32::from(!expected),
        );
        if let Finding::None(Stuck { blamed, .. }) = search(&mut model, &calls, Limits::default()) {
            let rank = (0..answers.count()).find(|rank| answers.call_position(*rank) == blamed);
            let rank = rank.expect("the blamed operation has an answer");
            assert_ne!(has_order(rank), Some(false), "seed {seed}");
            assert_ne!(has_order(rank + 1), Some(true), "seed {seed}");
        }
    }
    (with_order, without_order)
}

#[test]
fn the_search_agrees_with_trying_everything_for_a_few_histories() {
    let (with_order, without_order) = assert_search_agrees_with_trying_everything(0..100);
    assert!(
        with_order > 0 && without_order > 0,
        "{with_order} histories with an order, {without_order} without"
    );
}

#[test]
#[ignore = "slow; ./check runs it"]
fn the_search_agrees_with_trying_everything() {
    let (with_order, without_order) = assert_search_agrees_with_trying_everything(0..1_200);
    assert!(
        with_order > 300 && without_order > 300,
        "{with_order} histories with an order, {without_order} without"
    );
}

/// A contradiction late in a long history must be found in the calls around it.
#[test]
fn a_late_contradiction_is_found_in_a_window() {
    let mut found = 0;
    for seed in 0..40 {
        let checked_history = with_wrong_answer(history(seed, 200), seed);
        let (mut key, calls) = key(&checked_history);
        let answers = OrderedAnswers::from_calls(&calls);
        let state = key.initial();
        let mut search = DepthFirstSearch::new(
            &mut key,
            state,
            &calls,
            64,
            SearchPruningMode::AvoidWaste,
            Limits::default(),
        );
        let end = search.run(20_000);
        let placed = search.explained_answers();
        if let Some(count) = find_contradiction(&mut key, &calls, &answers, placed) {
            assert!(
                !matches!(end, DepthFirstOutcome::Order(_)),
                "seed {seed}: {count}"
            );
            let (_, window_calls) = answers.first(count).select_calls(&calls);
            assert_ne!(
                try_everything(&mut key, state, &window_calls),
                Some(true),
                "seed {seed}"
            );
            found += u32::from(placed > 32);
        }
    }
    assert!(found > 5, "{found} late contradictions");
}

/// Returns possible values at the beginning of a stretch: all texts that a client saw or expected,
/// all their beginnings, another text, and no value.
fn possible_initial_values(history: &History) -> BTreeSet<Option<String>> {
    let texts = history.operations.iter().flat_map(|operation| {
        let answer = match operation.answer() {
            Some(Answer::Value(text)) => text.clone(),
            Some(Answer::Done | Answer::Mismatch) | None => None,
        };
        let expected = match &operation.action {
            Action::CompareAndSet { expected, .. } => Some(expected.clone()),
            Action::Get | Action::Set(_) | Action::Append(_) | Action::Delete => None,
        };
        answer.into_iter().chain(expected)
    });
    let beginnings = texts.flat_map(|text| (0..=text.len()).map(move |end| Some(text[..end].to_owned())));
    beginnings.chain([None, Some("?".to_owned())]).collect()
}

/// A stretch from the middle of a long history must contradict itself with every initial value.
///
/// Returns false if the history of `seed` has no such stretch.
fn check_stretch_from_the_middle(seed: u64) -> bool {
    let checked_history = with_wrong_answer(history(seed, 250), seed);
    let report = judge(&checked_history, Limits::default());
    let Some(failure) = report.failures.first() else {
        return false;
    };
    let stretch = shorten(&checked_history, failure);
    if stretch.begin.is_none() {
        return false;
    }
    let operation_at = |at: &usize, is_known| (&checked_history.operations[*at], is_known);
    let kept = stretch.kept.iter().map(|at| operation_at(at, true));
    let loose = stretch.loose.iter().map(|at| operation_at(at, false));
    let operations: Vec<_> = kept.chain(loose).collect();
    for value in possible_initial_values(&checked_history) {
        let start = History {
            unwritten: value.clone(),
            ..History::default()
        };
        let (mut key, calls) =
            SingleKeyModel::new(&start, "x", &operations, InitialValueKnowledge::FromHistory);
        let initial = key.initial();
        assert_ne!(
            try_everything(&mut key, initial, &calls),
            Some(true),
            "seed {seed}, {value:?}"
        );
    }
    assert!(
        svg(&checked_history, &stretch).contains("may have been anything"),
        "seed {seed}"
    );
    true
}

#[test]
fn the_first_stretch_from_the_middle_contradicts_itself() {
    assert!((3..400).step_by(4).any(check_stretch_from_the_middle));
}

#[test]
#[ignore = "slow; ./check runs it"]
fn a_stretch_from_the_middle_contradicts_itself() {
    let checked = (3..400)
        .step_by(4)
        .filter(|seed| check_stretch_from_the_middle(*seed))
        .count();
    assert!(checked > 10, "{checked} stretches");
}
