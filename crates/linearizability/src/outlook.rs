//! Information about the operations that is computed before the search.

use super::history::Moment;
use super::model::Model;
use super::search::Call;

/// An operation with an answer.
pub(super) struct KnownOperation<'a, S> {
    /// Position among the calls.
    pub(super) position: usize,
    pub(super) step: &'a S,
}

/// A *class*: equal operations with an unknown outcome.
pub(super) struct EqualUnknownOperations<'a, S> {
    /// The step that all members have in common.
    pub(super) step: &'a S,
    /// The members in the order of their calls.
    pub(super) members: Vec<ClassMember>,
}

/// One operation of a class. Members compare by their fields, from top to bottom.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ClassMember {
    /// Number of answers before the call. The search must explain them before it can use this member.
    pub(super) answers_before_call: u32,
    /// Position among the calls.
    pub(super) position: usize,
}

/// An answer that depends on the state.
#[derive(Clone, Copy, Debug)]
pub(super) struct StateDependentAnswer {
    /// The operation, numbered by the order of answers.
    pub(super) operation: u32,
    /// Number of other operations that reset the state and were called before this answer. `None`
    /// if one of them has an unknown outcome.
    pub(super) possible_resets: Option<usize>,
}

/// Groups equal operations with an unknown outcome.
pub(super) fn group_equal_operations<'a, S: Ord>(
    unknown: &[usize],
    calls: &'a [Call<S>],
    answer_times: &[Moment],
) -> Vec<EqualUnknownOperations<'a, S>> {
    let mut sorted: Vec<usize> = unknown.to_vec();
    sorted.sort_by(|left, right| calls[*left].step.cmp(&calls[*right].step));
    let groups = sorted.chunk_by(|left, right| calls[*left].step == calls[*right].step);

    let member_at = |&position: &usize| {
        let earlier_answers = answer_times.partition_point(|answered| *answered < calls[position].called);
        ClassMember {
            answers_before_call: u32::try_from(earlier_answers).expect("there are fewer answers than 2³²"),
            position,
        }
    };
    let mut classes: Vec<_> = groups
        .map(|group| {
            let mut members: Vec<_> = group.iter().map(member_at).collect();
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

/// Returns two vectors with an element for each answer:
///
/// - its *goal*: the first answer from there on that depends on the state
/// - the number of earlier answers whose operations reset the state
pub(super) fn find_dependent_answers_and_resets<M: Model>(
    model: &M,
    known: &[KnownOperation<'_, M::Step>],
    calls: &[Call<M::Step>],
    unknown: &[usize],
    answer_times: &[Moment],
) -> (Vec<Option<StateDependentAnswer>>, Vec<usize>) {
    let is_reset = |step: &M::Step| model.part(step).resets;

    // Find out when the operations that reset the state were called.
    let known_resets = known.iter().filter(|operation| is_reset(operation.step));
    let mut reset_call_times: Vec<Moment> = known_resets.map(|reset| calls[reset.position].called).collect();
    reset_call_times.sort_unstable();
    let unknown_resets = unknown
        .iter()
        .filter(|position| is_reset(&calls[**position].step));
    let first_unknown_reset = unknown_resets.map(|position| calls[*position].called).min();

    let mut resets_before = Vec::with_capacity(known.len());
    let mut reset_count = 0;
    for operation in known {
        resets_before.push(reset_count);
        reset_count += usize::from(is_reset(operation.step));
    }

    // Go backwards, so that each answer inherits the nearest goal after it.
    let mut next_goal = None;
    let mut goals = vec![None; known.len()];
    for (rank, operation) in known.iter().enumerate().rev() {
        let part = model.part(operation.step);
        if part.depends {
            let answered = answer_times[rank];
            // Any reset that was called by then can precede this operation, except the operation itself.
            let resets_called = reset_call_times.partition_point(|called| *called <= answered);
            let other_resets = resets_called - usize::from(part.resets);
            let are_all_resets_known = first_unknown_reset.is_none_or(|called| called > answered);
            next_goal = Some(StateDependentAnswer {
                operation: u32::try_from(rank).expect("there are fewer answers than 2³²"),
                possible_resets: are_all_resets_known.then_some(other_resets),
            });
        }
        goals[rank] = next_goal;
    }
    (goals, resets_before)
}
