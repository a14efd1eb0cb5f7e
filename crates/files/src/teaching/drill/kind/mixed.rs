//! The twelve kinds, as generator 4 draws them. Printed keys depend on that, so it must not change.
//!
//! Each kind has cases that look alike, and need opposite answers. So only the case tells which choice is right.

use super::super::case::{DrillAppendEntries, DrillMessageBody};
use super::super::exercise::{DrillExercise, DrillQuestionAspect};
use super::super::mistake::DrillDistractorMistake;
use super::{ExerciseDraft, ExerciseGenerator, ExerciseKind};

/// In the order of their names.
pub(super) const KINDS: [ExerciseGenerator; ExerciseKind::COUNT] = [
    second_request,
    newer_log,
    previous_entry,
    conflict,
    late_entries,
    learned_commit,
    timer,
    rival,
    tally,
    next_index,
    other_term,
    copies,
];

impl ExerciseDraft<'_> {
    /// The entries follow the sender's `previous` entries, which are those of this server.
    fn gets_entries_after(&mut self, previous: u64, entries: &[u64], commit: u64) {
        let request = DrillAppendEntries {
            previous,
            previous_term: self.case.state.term_at(previous).expect("the log has that entry"),
            entries: entries.to_vec(),
            commit,
        };
        self.gets(self.term(), DrillMessageBody::AppendEntries(request));
    }
}

fn second_request(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let first = DrillDistractorMistake::Refuses(
        "You have not voted in this term, and this log is up-to-date. So you must vote.",
    );
    let (vote, later, step, mistake) = draft.random.one_of(&[
        (Some(draft.third), 0, 2, DrillDistractorMistake::VotesTwice),
        (Some(draft.third), 0, 2, DrillDistractorMistake::VotesTwice),
        (Some(draft.third), 0, 2, DrillDistractorMistake::VotesTwice),
        (None, 0, 2, first),
        (Some(draft.from), 0, 2, DrillDistractorMistake::RefusesRepetition),
        (Some(draft.third), 1, 1, DrillDistractorMistake::KeepsOldVote),
    ]);
    draft.case.state.vote = vote;
    draft.gets_request(draft.term() + later, draft.last() + 1, draft.old);
    draft.ask(DrillQuestionAspect::Reply, step, &[mistake])
}

fn newer_log(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let enough = DrillDistractorMistake::Refuses(
        "Its log need not be ahead of yours. It must only be at least as up-to-date.",
    );
    let (last, old) = (draft.last(), draft.old);
    let (index, term, mistake) = draft.random.one_of(&[
        (last + 2, old - 1, DrillDistractorMistake::PrefersLength),
        (last - 1, old - 1, DrillDistractorMistake::VotesForAnyLog),
        (last - 1, old, DrillDistractorMistake::VotesForAnyLog),
        (last - 1, old + 1, DrillDistractorMistake::PrefersLength),
        (last, old, enough),
        (last + 2, old, enough),
    ]);
    draft.gets_request(draft.term() + 1, index, term);
    draft.ask(DrillQuestionAspect::Reply, 3, &[mistake])
}

fn previous_entry(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let matches = DrillDistractorMistake::Refuses(
        "That entry has the same index and term in both logs. So both logs are equal up to there.",
    );
    let (term, old) = (draft.term(), draft.old);
    let (term, previous_term, step, mistake) = draft.random.one_of(&[
        (term, old + 1, 2, DrillDistractorMistake::SkipsCheck),
        (term + 1, old - 1, 2, DrillDistractorMistake::SkipsCheck),
        (term - 1, old, 1, DrillDistractorMistake::ObeysOldTerm),
        (term, old, 2, matches),
        (term, old, 2, matches),
        (term + 1, old, 2, matches),
    ]);
    let entries = vec![term; draft.random.one_of(&[0, 1])];
    draft.gets_entries(term, (draft.last(), previous_term), &entries);
    draft.ask(DrillQuestionAspect::Reply, step, &[mistake])
}

fn conflict(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.term();
    let stays =
        DrillDistractorMistake::Waits("The entry before matches, so you store the new one right after it.");
    match draft.random.below(3) {
        0 => {
            draft.gets_entries_after(draft.shared, &[term], 1);
            draft.ask(
                DrillQuestionAspect::Log,
                3,
                &[
                    DrillDistractorMistake::KeepsTail,
                    DrillDistractorMistake::AppendsAtEnd,
                ],
            )
        }
        1 => {
            draft.gets_entries_after(draft.last(), &[term], 1);
            draft.ask(DrillQuestionAspect::Log, 4, &[stays])
        }
        _ => {
            draft.gets_entries(term, (draft.last(), draft.old + 1), &[term]);
            draft.ask(DrillQuestionAspect::Log, 2, &[DrillDistractorMistake::SkipsCheck])
        }
    }
}

fn late_entries(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let old = draft.old;
    draft.case.state.term = old;
    draft.case.state.vote = Some(draft.from);

    let stays = DrillDistractorMistake::Waits(
        "You have its first entry already, but you lack the next one. So you add that.",
    );
    if draft.random.one_in(2) {
        draft.gets_entries_after(draft.last() - 1, &[old, old], 1);
        return draft.ask(DrillQuestionAspect::Log, 4, &[stays]);
    }
    let mistake = draft.random.one_of(&[
        DrillDistractorMistake::AlwaysTruncates,
        DrillDistractorMistake::AppendsAtEnd,
    ]);
    draft.gets_entries_after(draft.shared, &[old], 1);
    draft.ask(DrillQuestionAspect::Log, 3, &[mistake])
}

fn learned_commit(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let last = draft.last();
    let waits = DrillDistractorMistake::Waits(
        "The message proves that your log matches up to there. So you commit that, too.",
    );
    let (previous, commit, mistakes): (_, _, &[DrillDistractorMistake]) = match draft.random.below(3) {
        0 => (last - 1, last, &[DrillDistractorMistake::CommitsUnchecked, waits]),
        1 => (last, last, &[waits]),
        _ => (last, 1, &[DrillDistractorMistake::CommitsWhatMatches]),
    };
    draft.gets_entries_after(previous, &[], commit);
    draft.ask(DrillQuestionAspect::Commit, 5, mistakes)
}

fn timer(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let (term, last, old) = (draft.term(), draft.last(), draft.old);
    let (step, mistake) = match draft.random.below(6) {
        0 => {
            draft.gets_request(term, draft.shared, 1);
            (3, DrillDistractorMistake::RestartsAtRefusal)
        }
        1 => {
            draft.gets_request(term, last, old);
            (
                3,
                DrillDistractorMistake::KeepsTimer(
                    "You grant your vote. So you give this candidate the time to win.",
                ),
            )
        }
        2 | 3 => {
            draft.gets_entries(old, (last, old), &[]);
            (1, DrillDistractorMistake::ObeysOldTerm)
        }
        4 => {
            draft.gets_entries(term, (last, old), &[]);
            (
                1,
                DrillDistractorMistake::KeepsTimer(
                    "The leader of your term is alive, so there is no need for an election.",
                ),
            )
        }
        _ => {
            draft.gets_entries(term, (last + 1, term), &[]);
            (1, DrillDistractorMistake::SleepsAtMismatch)
        }
    };
    draft.ask(DrillQuestionAspect::Timer, step, &[mistake])
}

fn rival(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.campaigns();
    let (term, previous) = (draft.term(), (draft.last(), draft.old));
    match draft.random.below(5) {
        0 => {
            let waits = DrillDistractorMistake::Waits(
                "The votes of this term may all be given. Only a new term has new ones.",
            );
            draft.ask(DrillQuestionAspect::Standing, 1, &[waits])
        }
        1 | 2 => {
            draft.gets_entries(term - 1, previous, &[]);
            draft.ask(
                DrillQuestionAspect::Standing,
                1,
                &[DrillDistractorMistake::GivesUp],
            )
        }
        _ => {
            let waits = DrillDistractorMistake::Waits(
                "Only a leader sends AppendEntries. Your term has its winner, so you can't win it any more.",
            );
            draft.gets_entries(term, previous, &[]);
            draft.ask(
                DrillQuestionAspect::Standing,
                1,
                &[DrillDistractorMistake::ClearsVote, waits],
            )
        }
    }
}

fn tally(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.campaigns();
    let waits = DrillDistractorMistake::Waits(
        "A majority is enough, and your own vote counts. The other servers may be down.",
    );
    let (earlier, step, mistake) = match draft.random.below(6) {
        0 => (1, 1, DrillDistractorMistake::ObeysOldTerm),
        1 => {
            draft.from = draft.third;
            (0, 2, DrillDistractorMistake::CountsTwice)
        }
        2 => {
            draft.case.state.votes.remove(&draft.third);
            (0, 3, DrillDistractorMistake::LeadsEarly)
        }
        _ => (0, 3, waits),
    };
    draft.gets(
        draft.term() - earlier,
        DrillMessageBody::VoteReply { is_granted: true },
    );
    draft.ask(DrillQuestionAspect::Standing, step, &[mistake])
}

fn next_index(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.leads();
    let (is_success, count) = (draft.random.one_in(2), draft.random.between((1, 2)));
    draft.gets_reply(draft.term(), is_success, count);

    // The paper allows larger steps back, so no wrong choice has a lower `nextIndex` after a refusal.
    let waits =
        DrillDistractorMistake::Waits("If nextIndex stayed, you would send the same request for ever.");
    let beyond = if is_success {
        DrillDistractorMistake::MatchesWholeLog
    } else {
        DrillDistractorMistake::IgnoresRefusal
    };
    let mistake = draft.random.one_of(&[waits, beyond]);
    draft.ask(DrillQuestionAspect::Progress, 2, &[mistake])
}

fn other_term(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.leads();
    let term = draft.term();
    match draft.random.below(4) {
        0 => {
            draft.gets_reply(term + 1, false, 2);
            draft.ask(
                DrillQuestionAspect::Standing,
                1,
                &[
                    DrillDistractorMistake::KeepsTerm,
                    DrillDistractorMistake::KeepsOldVote,
                ],
            )
        }
        1 => {
            draft.gets_reply(term, false, 2);
            draft.ask(
                DrillQuestionAspect::Standing,
                1,
                &[DrillDistractorMistake::GivesUp],
            )
        }
        2 => {
            draft.gets_reply(draft.old, true, 2);
            draft.ask(
                DrillQuestionAspect::Progress,
                1,
                &[DrillDistractorMistake::TrustsOldReply],
            )
        }
        _ => {
            let waits = DrillDistractorMistake::Waits(
                "This reply is from your own term. So the follower has those entries now.",
            );
            draft.gets_reply(term, true, 2);
            draft.ask(DrillQuestionAspect::Progress, 2, &[waits])
        }
    }
}

fn copies(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.leads();
    let count = draft.random.one_of(&[2, 3]);
    draft.gets_reply(draft.term(), true, count);

    let waits = DrillDistractorMistake::Waits(
        "With your own copy, a majority has an entry of your term. That commits all entries before it, too.",
    );
    draft.ask(
        DrillQuestionAspect::Commit,
        4,
        &[DrillDistractorMistake::CommitsOldEntry, waits],
    )
}
