//! The twelve kinds of exercises, as generator 3 draws them. Printed keys depend on that, so it must not change.
//! Generator 4 draws them with [`mixed`].

mod mixed;

use raft_consensus::types::NodeId;
use raft_simulator::fuzz::Random;

use super::case::{
    DrillAppendEntries, DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillRole,
    DrillServerState,
};
use super::exercise::{DrillExercise, DrillQuestionAspect};
use super::mistake::DrillDistractorMistake;

type ExerciseGenerator = fn(ExerciseDraft<'_>) -> DrillExercise;

/// Each name is a word of a quiz's seed. The follower comes first, then the candidate and the leader.
const KINDS: [(&str, ExerciseGenerator); 12] = [
    ("second", second_request),
    ("newer", newer_log),
    ("previous", previous_entry),
    ("conflict", conflict),
    ("late", late_entries),
    ("learn", learned_commit),
    ("timer", timer),
    ("rival", rival),
    ("tally", tally),
    ("next", next_index),
    ("stale", other_term),
    ("copies", copies),
];

/// A kind of exercise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExerciseKind(pub(crate) usize);

impl ExerciseKind {
    pub(crate) const COUNT: usize = KINDS.len();

    /// Returns all kinds, in the order of the drill.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..Self::COUNT).map(Self)
    }

    pub(crate) fn name(self) -> &'static str {
        KINDS[self.0].0
    }

    /// Draws a trap, as generator 3 does.
    pub(crate) fn trap(self, random: &mut Random) -> DrillExercise {
        KINDS[self.0].1(self.draft(random))
    }

    /// Draws an ordinary case or a trap, as generator 4 does.
    pub(crate) fn exercise(self, random: &mut Random) -> DrillExercise {
        mixed::KINDS[self.0](self.draft(random))
    }

    fn draft(self, random: &mut Random) -> ExerciseDraft<'_> {
        let ids = random.shuffled([1, 2, 3].map(NodeId::new).to_vec());
        // The screens have six colours for terms.
        let old = random.between((2, 3));
        let shared = random.between((1, 2));
        let state = DrillServerState {
            term: random.between((old + 2, 5)),
            log: (0..shared).map(|_| 1).chain([old, old]).collect(),
            commit: 1,
            ..DrillServerState::default()
        };
        ExerciseDraft {
            kind: self,
            case: DrillCase {
                id: ids[0],
                servers: 3,
                state,
                message: None,
            },
            from: ids[1],
            third: ids[2],
            shared,
            old,
            random,
        }
    }
}

/// A follower whose log has `shared` entries of term 1, and then two of term `old`. At least one term lies
/// between that and its current one.
struct ExerciseDraft<'a> {
    kind: ExerciseKind,
    random: &'a mut Random,
    case: DrillCase,
    /// The sender.
    from: NodeId,
    third: NodeId,
    shared: u64,
    old: u64,
}

impl ExerciseDraft<'_> {
    fn term(&self) -> u64 {
        self.case.state.term
    }

    fn last(&self) -> u64 {
        self.case.state.last()
    }

    fn gets(&mut self, term: u64, body: DrillMessageBody) {
        self.case.message = Some(DrillMessage {
            from: self.from,
            term,
            body,
        });
    }

    fn gets_request(&mut self, term: u64, last_index: u64, last_term: u64) {
        self.gets(
            term,
            DrillMessageBody::RequestVote {
                last_index,
                last_term,
            },
        );
    }

    fn gets_entries(&mut self, term: u64, (previous, previous_term): (u64, u64), entries: &[u64]) {
        self.gets(
            term,
            DrillMessageBody::AppendEntries(DrillAppendEntries {
                previous,
                previous_term,
                entries: entries.to_vec(),
                commit: 1,
            }),
        );
    }

    /// The request began at the sender's `nextIndex`.
    fn gets_reply(&mut self, term: u64, is_success: bool, count: u64) {
        let previous = self.case.state.followers[&self.from].next - 1;
        self.gets(
            term,
            DrillMessageBody::AppendReply {
                is_success,
                previous,
                count,
            },
        );
    }

    fn campaigns(&mut self) {
        self.case.servers = 5;
        self.case.state.role = DrillRole::Candidate;
        self.case.state.vote = Some(self.case.id);
        self.case.state.votes = [self.case.id, self.third].into();
    }

    /// The leader has one entry of its own, and tries the entries after the shared ones at the sender.
    fn leads(&mut self) {
        let state = &mut self.case.state;
        state.role = DrillRole::Leader;
        state.vote = Some(self.case.id);
        state.log.push(state.term);
        for (id, next) in [(self.from, self.shared + 1), (self.third, state.last())] {
            state
                .followers
                .insert(id, DrillFollowerProgress { next, matched: 0 });
        }
    }

    /// `step` is the deciding one, from 1.
    fn ask(
        self,
        aspect: DrillQuestionAspect,
        step: usize,
        mistakes: &[DrillDistractorMistake],
    ) -> DrillExercise {
        DrillExercise::new(self.kind, self.case, (aspect, step), mistakes, self.random)
    }
}

fn second_request(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let (vote, later, step, mistake) = draft.random.one_of(&[
        (draft.third, 0, 2, DrillDistractorMistake::VotesTwice),
        (draft.third, 0, 2, DrillDistractorMistake::VotesTwice),
        (draft.from, 0, 2, DrillDistractorMistake::RefusesRepetition),
        (draft.third, 1, 1, DrillDistractorMistake::KeepsOldVote),
    ]);
    draft.case.state.vote = Some(vote);
    draft.gets_request(draft.term() + later, draft.last() + 1, draft.old);
    draft.ask(DrillQuestionAspect::Reply, step, &[mistake])
}

fn newer_log(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let (index, term, mistake) = draft.random.one_of(&[
        (
            draft.last() + 2,
            draft.old - 1,
            DrillDistractorMistake::PrefersLength,
        ),
        (
            draft.last() - 1,
            draft.old + 1,
            DrillDistractorMistake::PrefersLength,
        ),
        (
            draft.last() - 1,
            draft.old,
            DrillDistractorMistake::VotesForAnyLog,
        ),
    ]);
    draft.gets_request(draft.term() + 1, index, term);
    draft.ask(DrillQuestionAspect::Reply, 3, &[mistake])
}

fn previous_entry(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let (term, previous_term, step, mistake) = draft.random.one_of(&[
        (draft.term(), draft.old + 1, 2, DrillDistractorMistake::SkipsCheck),
        (
            draft.term() + 1,
            draft.old - 1,
            2,
            DrillDistractorMistake::SkipsCheck,
        ),
        (
            draft.term() - 1,
            draft.old,
            1,
            DrillDistractorMistake::ObeysOldTerm,
        ),
    ]);
    let entries = vec![term; draft.random.one_of(&[0, 1])];
    draft.gets_entries(term, (draft.last(), previous_term), &entries);
    draft.ask(DrillQuestionAspect::Reply, step, &[mistake])
}

fn conflict(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.random.one_of(&[draft.old + 1, draft.term()]);
    draft.gets_entries(draft.term(), (draft.shared, 1), &[term]);
    draft.ask(
        DrillQuestionAspect::Log,
        3,
        &[
            DrillDistractorMistake::KeepsTail,
            DrillDistractorMistake::AppendsAtEnd,
        ],
    )
}

fn late_entries(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.case.state.term = draft.old;
    draft.case.state.vote = Some(draft.from);
    draft.gets_entries(draft.old, (draft.shared, 1), &[draft.old]);
    draft.ask(
        DrillQuestionAspect::Log,
        3,
        &[
            DrillDistractorMistake::AlwaysTruncates,
            DrillDistractorMistake::AppendsAtEnd,
        ],
    )
}

fn learned_commit(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let commit = draft.last() + draft.random.below(2);
    let heartbeat = DrillAppendEntries {
        previous: draft.shared + 1,
        previous_term: draft.old,
        entries: Vec::new(),
        commit,
    };
    draft.gets(draft.term(), DrillMessageBody::AppendEntries(heartbeat));
    let waits = DrillDistractorMistake::Waits(
        "A heartbeat takes all five steps, too. Otherwise you would never apply the last write.",
    );
    draft.ask(
        DrillQuestionAspect::Commit,
        5,
        &[DrillDistractorMistake::CommitsUnchecked, waits],
    )
}

fn timer(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    match draft.random.below(3) {
        0 => {
            draft.gets_request(draft.term(), draft.shared, 1);
            draft.ask(
                DrillQuestionAspect::Timer,
                3,
                &[DrillDistractorMistake::RestartsAtRefusal],
            )
        }
        1 => {
            draft.gets_entries(draft.old, (draft.last(), draft.old), &[]);
            draft.ask(
                DrillQuestionAspect::Timer,
                1,
                &[DrillDistractorMistake::ObeysOldTerm],
            )
        }
        _ => {
            draft.gets_entries(draft.term(), (draft.last() + 1, draft.term()), &[]);
            draft.ask(
                DrillQuestionAspect::Timer,
                1,
                &[DrillDistractorMistake::SleepsAtMismatch],
            )
        }
    }
}

fn rival(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.campaigns();
    if draft.random.one_in(3) {
        let waits = DrillDistractorMistake::Waits(
            "The votes of this term may all be given. Only a new term has new ones.",
        );
        return draft.ask(DrillQuestionAspect::Standing, 1, &[waits]);
    }
    draft.gets_entries(draft.term(), (draft.last(), draft.old), &[]);
    let waits = DrillDistractorMistake::Waits(
        "Only a leader sends AppendEntries. Your term has its winner, so you can't win it any more.",
    );
    draft.ask(
        DrillQuestionAspect::Standing,
        1,
        &[DrillDistractorMistake::ClearsVote, waits],
    )
}

fn tally(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.campaigns();
    let waits = DrillDistractorMistake::Waits(
        "A majority is enough, and your own vote counts. The other servers may be down.",
    );
    let (from, earlier, step, mistake) = draft.random.one_of(&[
        (draft.from, 1, 1, DrillDistractorMistake::ObeysOldTerm),
        (draft.third, 0, 2, DrillDistractorMistake::CountsTwice),
        (draft.from, 0, 3, waits),
    ]);
    draft.from = from;
    draft.gets(
        draft.term() - earlier,
        DrillMessageBody::VoteReply { is_granted: true },
    );
    draft.ask(DrillQuestionAspect::Standing, step, &[mistake])
}

fn next_index(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.leads();
    let is_success = draft.random.one_in(2);
    draft.gets_reply(draft.term(), is_success, 2);
    // The paper allows larger steps back, so no wrong choice has a lower `nextIndex` after a refusal.
    let waits =
        DrillDistractorMistake::Waits("If nextIndex stayed, you would send the same request for ever.");
    draft.ask(
        DrillQuestionAspect::Progress,
        2,
        &[DrillDistractorMistake::MatchesWholeLog, waits],
    )
}

fn other_term(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.leads();
    if draft.random.one_in(3) {
        draft.gets_reply(draft.term() + 1, false, 2);
        return draft.ask(
            DrillQuestionAspect::Standing,
            1,
            &[
                DrillDistractorMistake::KeepsTerm,
                DrillDistractorMistake::KeepsOldVote,
            ],
        );
    }
    draft.gets_reply(draft.old, true, 2);
    draft.ask(
        DrillQuestionAspect::Progress,
        1,
        &[DrillDistractorMistake::TrustsOldReply],
    )
}

fn copies(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.leads();
    let count = draft.random.one_of(&[2, 2, 2, 2, 2, 3]);
    draft.gets_reply(draft.term(), true, count);
    let waits = DrillDistractorMistake::Waits(
        "With your own copy, a majority has an entry of your term. That commits all entries before it, too.",
    );
    draft.ask(
        DrillQuestionAspect::Commit,
        4,
        &[
            DrillDistractorMistake::CommitsOldEntry,
            DrillDistractorMistake::MatchesWholeLog,
            waits,
        ],
    )
}
