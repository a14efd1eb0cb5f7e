//! The twelve kinds of exercises, as generator 4 creates them.
//!
//! Each kind has cases that look alike, but need opposite answers. So a student must read the case
//! to find the right choice.
//!
//! Printed answer keys depend on these exercises. So the order and number of random draws, and the
//! rows of each table, must not change. A row that is listed twice is twice as likely.

use super::super::case::{DrillAppendEntries, DrillMessageBody};
use super::super::exercise::{DrillExercise, QuestionAspect};
use super::super::mistake::DrillMistake;
use super::{
    APPEND_STEP, CONFLICT_STEP, CONSISTENCY_STEP, ExerciseDraft, ExerciseGenerator, ExerciseKind,
    FOLLOWER_COMMIT_STEP, LEADER_COMMIT_STEP, MAJORITY_STEP, NEW_VOTE_STEP, PROGRESS_STEP, TERM_STEP,
    UP_TO_DATE_STEP, VOTED_FOR_STEP,
};

/// The generator of each kind, in the same order as the parent module's `KINDS`.
pub(super) const GENERATORS: [ExerciseGenerator; ExerciseKind::COUNT] = [
    ask_about_second_vote_request,
    ask_about_up_to_date_check,
    ask_about_consistency_check,
    ask_about_conflicting_entry,
    ask_about_delayed_entries,
    ask_about_follower_commit,
    ask_about_election_timer,
    ask_about_rival_leader,
    ask_about_vote_count,
    ask_about_next_index,
    ask_about_reply_term,
    ask_about_leader_commit,
];

impl ExerciseDraft<'_> {
    /// Sets the incoming message to an AppendEntries request of the current term that passes the
    /// consistency check at `previous_index`.
    fn set_matching_append_request(&mut self, previous_index: u64, entry_terms: &[u64], leader_commit: u64) {
        let previous_term = self
            .case
            .state
            .term_at(previous_index)
            .expect("the log has that entry");
        let request = DrillAppendEntries {
            previous: previous_index,
            previous_term,
            entries: entry_terms.to_vec(),
            commit: leader_commit,
        };
        self.set_message(self.current_term(), DrillMessageBody::AppendEntries(request));
    }
}

/// A follower that may have voted already gets a RequestVote from a candidate with a longer log.
fn ask_about_second_vote_request(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let candidate = draft.sender;
    let rival = draft.third_server;
    let refuses_first_request = DrillMistake::Refuses(
        "You have not voted in this term, and this log is up-to-date. So you must vote.",
    );

    let (voted_for, request_term, deciding_step, mistake) = draft.random.one_of(&[
        // A rival has the vote of this term: refuse.
        (Some(rival), term, VOTED_FOR_STEP, DrillMistake::VotesTwice),
        (Some(rival), term, VOTED_FOR_STEP, DrillMistake::VotesTwice),
        (Some(rival), term, VOTED_FOR_STEP, DrillMistake::VotesTwice),
        // The follower hasn't voted yet: grant.
        (None, term, VOTED_FOR_STEP, refuses_first_request),
        // The same candidate asks again: grant.
        (
            Some(candidate),
            term,
            VOTED_FOR_STEP,
            DrillMistake::RefusesRepeatedRequest,
        ),
        // A new term clears the vote: grant.
        (Some(rival), term + 1, TERM_STEP, DrillMistake::KeepsOldVote),
    ]);

    draft.case.state.vote = voted_for;
    draft.set_vote_request(request_term, draft.last_index() + 1, draft.old_term);
    draft.into_exercise(QuestionAspect::Reply, deciding_step, &[mistake])
}

/// A follower gets a RequestVote for a new term, so only the candidate's log decides.
fn ask_about_up_to_date_check(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let last_index = draft.last_index();
    let last_term = draft.old_term;
    let refuses_up_to_date_log =
        DrillMistake::Refuses("Its log need not be ahead of yours. It must only be at least as up-to-date.");

    let (candidate_last_index, candidate_last_term, mistake) = draft.random.one_of(&[
        // An earlier last term, in a longer or a shorter log: refuse.
        (last_index + 2, last_term - 1, DrillMistake::PrefersLongerLog),
        (last_index - 1, last_term - 1, DrillMistake::VotesForAnyLog),
        // Shorter, with the same last term: refuse.
        (last_index - 1, last_term, DrillMistake::VotesForAnyLog),
        // Shorter, but with a later last term: grant.
        (last_index - 1, last_term + 1, DrillMistake::PrefersLongerLog),
        // At least as long, with the same last term: grant.
        (last_index, last_term, refuses_up_to_date_log),
        (last_index + 2, last_term, refuses_up_to_date_log),
    ]);

    draft.set_vote_request(
        draft.current_term() + 1,
        candidate_last_index,
        candidate_last_term,
    );
    draft.into_exercise(QuestionAspect::Reply, UP_TO_DATE_STEP, &[mistake])
}

/// A follower gets an AppendEntries request whose `prevLogIndex` is the index of its last entry.
fn ask_about_consistency_check(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let last_term = draft.old_term;
    let refuses_match = DrillMistake::Refuses(
        "That entry has the same index and term in both logs. So both logs are equal up to there.",
    );

    let (request_term, previous_term, deciding_step, mistake) = draft.random.one_of(&[
        // The previous entry has another term: refuse.
        (
            term,
            last_term + 1,
            CONSISTENCY_STEP,
            DrillMistake::SkipsConsistencyCheck,
        ),
        (
            term + 1,
            last_term - 1,
            CONSISTENCY_STEP,
            DrillMistake::SkipsConsistencyCheck,
        ),
        // The previous entry matches, but the request is stale: refuse.
        (term - 1, last_term, TERM_STEP, DrillMistake::ObeysOldTerm),
        // The previous entry matches: accept.
        (term, last_term, CONSISTENCY_STEP, refuses_match),
        (term, last_term, CONSISTENCY_STEP, refuses_match),
        (term + 1, last_term, CONSISTENCY_STEP, refuses_match),
    ]);
    let entry_count = draft.random.one_of(&[0, 1]);

    let entry_terms = vec![request_term; entry_count];
    draft.set_append_request(request_term, draft.last_index(), previous_term, &entry_terms);
    draft.into_exercise(QuestionAspect::Reply, deciding_step, &[mistake])
}

/// A follower gets one entry of the current term. Its log may shrink, grow or stay the same.
fn ask_about_conflicting_entry(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let leader_commit = 1;

    match draft.random.below(3) {
        // The entry conflicts with the second last entry, and replaces the last two.
        0 => {
            draft.set_matching_append_request(draft.term_1_end, &[term], leader_commit);
            let mistakes = [DrillMistake::KeepsTail, DrillMistake::AppendsAtEnd];
            draft.into_exercise(QuestionAspect::Log, CONFLICT_STEP, &mistakes)
        }
        // The entry follows the last entry, and is appended.
        1 => {
            draft.set_matching_append_request(draft.last_index(), &[term], leader_commit);
            let appends_nothing = DrillMistake::ChangesNothing(
                "The entry before matches, so you store the new one right after it.",
            );
            draft.into_exercise(QuestionAspect::Log, APPEND_STEP, &[appends_nothing])
        }
        // The previous entry has another term, so the log stays the same.
        _ => {
            draft.set_append_request(term, draft.last_index(), draft.old_term + 1, &[term]);
            draft.into_exercise(
                QuestionAspect::Log,
                CONSISTENCY_STEP,
                &[DrillMistake::SkipsConsistencyCheck],
            )
        }
    }
}

/// A follower gets a request that starts with an entry that it already has.
fn ask_about_delayed_entries(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    // The sender is still the leader that created the follower's last two entries.
    let term = draft.old_term;
    draft.case.state.term = term;
    draft.case.state.vote = Some(draft.sender);
    let leader_commit = 1;

    let has_new_entry = draft.random.one_in(2);
    if has_new_entry {
        // The request repeats the last entry, and adds another one.
        draft.set_matching_append_request(draft.last_index() - 1, &[term, term], leader_commit);
        let appends_nothing = DrillMistake::ChangesNothing(
            "You have its first entry already, but you lack the next one. So you add that.",
        );
        draft.into_exercise(QuestionAspect::Log, APPEND_STEP, &[appends_nothing])
    } else {
        // The request only repeats the second last entry, so the log must not change.
        draft.set_matching_append_request(draft.term_1_end, &[term], leader_commit);
        let mistake = draft
            .random
            .one_of(&[DrillMistake::AlwaysTruncates, DrillMistake::AppendsAtEnd]);
        draft.into_exercise(QuestionAspect::Log, CONFLICT_STEP, &[mistake])
    }
}

/// A follower accepts a heartbeat, and may commit up to `min(leaderCommit, prevLogIndex)`.
fn ask_about_follower_commit(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let last_index = draft.last_index();
    let commits_nothing = DrillMistake::ChangesNothing(
        "The message proves that your log matches up to there. So you commit that, too.",
    );

    let (previous_index, leader_commit, mistakes) = match draft.random.below(3) {
        // The leader has committed more than the heartbeat checks.
        0 => (
            last_index - 1,
            last_index,
            vec![DrillMistake::CommitsUnchecked, commits_nothing],
        ),
        // The whole log is checked and committed.
        1 => (last_index, last_index, vec![commits_nothing]),
        // The whole log is checked, but the leader has committed nothing new.
        _ => (last_index, 1, vec![DrillMistake::CommitsWhatMatches]),
    };

    draft.set_matching_append_request(previous_index, &[], leader_commit);
    draft.into_exercise(QuestionAspect::Commit, FOLLOWER_COMMIT_STEP, &mistakes)
}

/// A follower gets a RequestVote or a heartbeat. Does its election timer restart?
fn ask_about_election_timer(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let old_term = draft.old_term;
    let last_index = draft.last_index();

    let (deciding_step, mistake) = match draft.random.below(6) {
        // A candidate has an outdated log: the timer keeps running.
        0 => {
            draft.set_vote_request(term, draft.term_1_end, 1);
            (UP_TO_DATE_STEP, DrillMistake::RestartsTimerAtRefusal)
        }
        // A candidate gets the vote: the timer restarts.
        1 => {
            draft.set_vote_request(term, last_index, old_term);
            let explanation = "You grant your vote. So you give this candidate the time to win.";
            (UP_TO_DATE_STEP, DrillMistake::KeepsTimer(explanation))
        }
        // A heartbeat comes from a deposed leader: the timer keeps running.
        2 | 3 => {
            draft.set_append_request(old_term, last_index, old_term, &[]);
            (TERM_STEP, DrillMistake::ObeysOldTerm)
        }
        // The current leader's heartbeat matches the log: the timer restarts.
        4 => {
            draft.set_append_request(term, last_index, old_term, &[]);
            let explanation = "The leader of your term is alive, so there is no need for an election.";
            (TERM_STEP, DrillMistake::KeepsTimer(explanation))
        }
        // The current leader's heartbeat fails the consistency check: the timer restarts anyway.
        _ => {
            draft.set_append_request(term, last_index + 1, term, &[]);
            (TERM_STEP, DrillMistake::KeepsTimerAtMismatch)
        }
    };
    draft.into_exercise(QuestionAspect::Timer, deciding_step, &[mistake])
}

/// A candidate times out, or gets a heartbeat from a leader of the previous or the current term.
fn ask_about_rival_leader(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_candidate();
    let term = draft.current_term();

    match draft.random.below(5) {
        // A case without a message is an election timeout: the candidate starts a new term.
        0 => {
            let keeps_waiting = DrillMistake::ChangesNothing(
                "The votes of this term may all be given. Only a new term has new ones.",
            );
            draft.into_exercise(QuestionAspect::Standing, TERM_STEP, &[keeps_waiting])
        }
        // The heartbeat is stale: the server stays a candidate.
        1 | 2 => {
            draft.set_append_request(term - 1, draft.last_index(), draft.old_term, &[]);
            draft.into_exercise(
                QuestionAspect::Standing,
                TERM_STEP,
                &[DrillMistake::StepsDownEarly],
            )
        }
        // The sender has won this term: the server follows it, but keeps its vote.
        _ => {
            draft.set_append_request(term, draft.last_index(), draft.old_term, &[]);
            let stays_candidate = DrillMistake::ChangesNothing(
                "Only a leader sends AppendEntries. Your term has its winner, so you can't win it any more.",
            );
            let mistakes = [DrillMistake::ClearsVote, stays_candidate];
            draft.into_exercise(QuestionAspect::Standing, TERM_STEP, &mistakes)
        }
    }
}

/// A candidate gets a reply that grants a vote. Does it win the election?
fn ask_about_vote_count(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_candidate();
    let term = draft.current_term();
    let stays_candidate = DrillMistake::ChangesNothing(
        "A majority is enough, and your own vote counts. The other servers may be down.",
    );

    let (reply_term, deciding_step, mistake) = match draft.random.below(6) {
        // The vote is for an earlier term.
        0 => (term - 1, TERM_STEP, DrillMistake::ObeysOldTerm),
        // The candidate has already counted this voter.
        1 => {
            draft.sender = draft.third_server;
            (term, NEW_VOTE_STEP, DrillMistake::CountsVoteTwice)
        }
        // The vote is new, but only the second of five.
        2 => {
            draft.case.state.votes.remove(&draft.third_server);
            (term, MAJORITY_STEP, DrillMistake::LeadsEarly)
        }
        // The vote is the third of five, and wins the election.
        _ => (term, MAJORITY_STEP, stays_candidate),
    };

    draft.set_message(reply_term, DrillMessageBody::VoteReply { is_granted: true });
    draft.into_exercise(QuestionAspect::Standing, deciding_step, &[mistake])
}

/// A follower accepts or refuses entries. How do its `nextIndex` and `matchIndex` change?
fn ask_about_next_index(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_leader();
    let is_success = draft.random.one_in(2);
    let entry_count = draft.random.between((1, 2));
    draft.set_append_reply(draft.current_term(), is_success, entry_count);

    // The paper allows larger steps back, so no wrong choice has a lower `nextIndex` after a refusal.
    let keeps_next_index =
        DrillMistake::ChangesNothing("If nextIndex stayed, you would send the same request for ever.");
    let advances_too_far = if is_success {
        DrillMistake::MatchesWholeLog
    } else {
        DrillMistake::IgnoresRefusal
    };
    let mistake = draft.random.one_of(&[keeps_next_index, advances_too_far]);
    draft.into_exercise(QuestionAspect::Progress, PROGRESS_STEP, &[mistake])
}

/// A leader gets an AppendEntries reply from a later term, an earlier term or its current term.
fn ask_about_reply_term(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_leader();
    let term = draft.current_term();
    let entry_count = 2;

    match draft.random.below(4) {
        // A refusal from a later term makes the leader step down.
        0 => {
            draft.set_append_reply(term + 1, false, entry_count);
            let mistakes = [DrillMistake::KeepsTerm, DrillMistake::KeepsOldVote];
            draft.into_exercise(QuestionAspect::Standing, TERM_STEP, &mistakes)
        }
        // A refusal from the current term does not.
        1 => {
            draft.set_append_reply(term, false, entry_count);
            draft.into_exercise(
                QuestionAspect::Standing,
                TERM_STEP,
                &[DrillMistake::StepsDownEarly],
            )
        }
        // A success from an earlier term must be ignored.
        2 => {
            draft.set_append_reply(draft.old_term, true, entry_count);
            draft.into_exercise(
                QuestionAspect::Progress,
                TERM_STEP,
                &[DrillMistake::TrustsOldReply],
            )
        }
        // A success from the current term advances `matchIndex`.
        _ => {
            draft.set_append_reply(term, true, entry_count);
            let ignores_reply = DrillMistake::ChangesNothing(
                "This reply is from your own term. So the follower has those entries now.",
            );
            draft.into_exercise(QuestionAspect::Progress, PROGRESS_STEP, &[ignores_reply])
        }
    }
}

/// A follower's reply puts entries on a majority. May the leader commit them (§5.4.2)?
fn ask_about_leader_commit(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_leader();

    // The first two entries are from an earlier term. Only the third lets the leader commit.
    let entry_count = draft.random.one_of(&[2, 3]);
    draft.set_append_reply(draft.current_term(), true, entry_count);

    let commits_nothing = DrillMistake::ChangesNothing(
        "With your own copy, a majority has an entry of your term. That commits all entries before it, too.",
    );
    let mistakes = [DrillMistake::CommitsOldEntry, commits_nothing];
    draft.into_exercise(QuestionAspect::Commit, LEADER_COMMIT_STEP, &mistakes)
}
