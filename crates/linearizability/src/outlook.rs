//! Information about the operations that is computed before the search.

use super::history::Moment;
use super::model::Model;
use super::search::Call;

/// Equal operations with an unknown outcome.
pub(super) struct EqualUnknownOperations<'a, S> {
    /// The operation.
    pub(super) step: &'a S,
    /// The members in the order of their calls: the number of answers before the call, and the
    /// position among the calls.
    pub(super) members: Vec<(u32, usize)>,
}

/// An answer that depends on the state.
#[derive(Clone, Copy, Debug)]
pub(super) struct StateDependentAnswer {
    /// The operation, numbered by the order of answers.
    pub(super) operation: u32,
    /// Number of other operations that reset the state and were called before this answer. `None`
    /// if one of them has an unknown outcome.
    pub(super) resets: Option<usize>,
}

/// Groups equal operations with an unknown outcome.
pub(super) fn classes<'a, S: Ord>(
    unknown: &[usize],
    calls: &'a [Call<S>],
    answers: &[Moment],
) -> Vec<EqualUnknownOperations<'a, S>> {
    let mut sorted: Vec<usize> = unknown.to_vec();
    sorted.sort_by(|left, right| calls[*left].step.cmp(&calls[*right].step));
    let groups = sorted.chunk_by(|left, right| calls[*left].step == calls[*right].step);
    let mut classes: Vec<_> = groups
        .map(|group| {
            let callable = |at: &usize| answers.partition_point(|answer| *answer < calls[*at].called);
            let rank = |at: &usize| u32::try_from(callable(at)).expect("there are fewer answers than 2³²");
            let mut members: Vec<_> = group.iter().map(|at| (rank(at), *at)).collect();
            members.sort_unstable();
            EqualUnknownOperations {
                step: &calls[group[0]].step,
                members,
            }
        })
        .collect();
    // The last class is tried first. It was called last, so it most probably took effect now.
    classes.sort_by_key(|class| class.members[0]);
    classes
}

/// Returns for each answer the next one from there that depends on the state, and the number of
/// earlier answers that reset it.
pub(super) fn goals<M: Model>(
    model: &M,
    known: &[(usize, &M::Step)],
    calls: &[Call<M::Step>],
    unknown: &[usize],
    answers: &[Moment],
) -> (Vec<Option<StateDependentAnswer>>, Vec<usize>) {
    let resets = |step: &M::Step| model.part(step).resets;
    let called_of = |at: &usize| calls[*at].called;
    let resetting = known.iter().filter(|(_, step)| resets(step));
    let mut called: Vec<Moment> = resetting.map(|(at, _)| called_of(at)).collect();
    called.sort_unstable();
    let unknown_resets = unknown.iter().filter(|at| resets(&calls[**at].step));
    let first_unknown = unknown_resets.map(called_of).min();
    let mut have_come = Vec::with_capacity(known.len());
    let mut count = 0;
    for (_, step) in known {
        have_come.push(count);
        count += usize::from(resets(step));
    }
    let mut next = None;
    let mut goals = vec![None; known.len()];
    for (rank, (_, step)) in known.iter().enumerate().rev() {
        let part = model.part(step);
        if part.depends {
            let end = answers[rank];
            let others = called.partition_point(|call| *call <= end) - usize::from(part.resets);
            next = Some(StateDependentAnswer {
                operation: u32::try_from(rank).expect("there are fewer answers than 2³²"),
                resets: first_unknown.is_none_or(|call| call > end).then_some(others),
            });
        }
        goals[rank] = next;
    }
    (goals, have_come)
}
