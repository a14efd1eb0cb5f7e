//! The twelve kinds of exercises, as generator 3 creates them: each case is a trap, in which a
//! common mistake gives the wrong answer. Generator 4 uses the versions in `mixed`.
//!
//! Printed answer keys depend on these exercises. So the order and number of random draws, and the
//! rows of each table, must not change. A row that is listed twice is twice as likely.

mod mixed;

use raft_consensus::types::NodeId;
use raft_simulator::fuzz::Random;

use super::case::{
    DrillAppendEntries, DrillCase, DrillFollowerProgress, DrillMessage, DrillMessageBody, DrillRole,
    DrillServerState,
};
use super::exercise::{DrillExercise, QuestionAspect};
use super::mistake::DrillMistake;

type ExerciseGenerator = fn(ExerciseDraft<'_>) -> DrillExercise;

/// The name and the generator of each kind. A quiz seed selects a kind by its name, as in
/// `g3-7-timer`. The follower's exercises come first, then the candidate's and the leader's.
const KINDS: [(&str, ExerciseGenerator); 12] = [
    ("second", ask_about_second_vote_request),
    ("newer", ask_about_up_to_date_check),
    ("previous", ask_about_consistency_check),
    ("conflict", ask_about_conflicting_entry),
    ("late", ask_about_delayed_entries),
    ("learn", ask_about_follower_commit),
    ("timer", ask_about_election_timer),
    ("rival", ask_about_rival_leader),
    ("tally", ask_about_vote_count),
    ("next", ask_about_next_index),
    ("stale", ask_about_reply_term),
    ("copies", ask_about_leader_commit),
];

// The numbers of the steps that `figure` lists for a case. An exercise highlights one of them.

/// Any message or timeout: the server compares or increments its term.
const TERM_STEP: usize = 1;
/// RequestVote: has another candidate got the vote?
const VOTED_FOR_STEP: usize = 2;
/// RequestVote: is the candidate's log up-to-date?
const UP_TO_DATE_STEP: usize = 3;
/// AppendEntries: does the entry at `prevLogIndex` match?
const CONSISTENCY_STEP: usize = 2;
/// AppendEntries: does a new entry conflict with the log?
const CONFLICT_STEP: usize = 3;
/// AppendEntries: which entries are new?
const APPEND_STEP: usize = 4;
/// AppendEntries: has the leader committed more?
const FOLLOWER_COMMIT_STEP: usize = 5;
/// RequestVote reply: is the vote new?
const NEW_VOTE_STEP: usize = 2;
/// RequestVote reply: do the votes make a majority?
const MAJORITY_STEP: usize = 3;
/// AppendEntries reply: has the follower stored the entries?
const PROGRESS_STEP: usize = 2;
/// AppendEntries reply: is the last entry on a majority from the current term?
const LEADER_COMMIT_STEP: usize = 4;

/// A kind of exercise, stored as an index into the table of kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExerciseKind(pub(crate) usize);

impl ExerciseKind {
    pub(crate) const COUNT: usize = KINDS.len();

    /// Returns all kinds, in the order of the drill.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..Self::COUNT).map(Self)
    }

    /// Returns the word that selects this kind in a quiz seed, e.g. `timer`.
    pub(crate) fn name(self) -> &'static str {
        let (name, _) = KINDS[self.0];
        name
    }

    /// Generates an exercise whose case is a trap, as generator 3 does.
    pub(crate) fn generate_trap_exercise(self, random: &mut Random) -> DrillExercise {
        let (_, generate) = KINDS[self.0];
        generate(ExerciseDraft::with_random_follower(self, random))
    }

    /// Generates an exercise whose case may be ordinary or a trap, as generator 4 does.
    pub(crate) fn generate_mixed_exercise(self, random: &mut Random) -> DrillExercise {
        let generate = mixed::GENERATORS[self.0];
        generate(ExerciseDraft::with_random_follower(self, random))
    }
}

/// An exercise under construction.
///
/// The server starts as a follower. Its log has one or two entries of term 1, and then two of
/// `old_term`. At least one term lies between `old_term` and its current term.
struct ExerciseDraft<'a> {
    kind: ExerciseKind,
    random: &'a mut Random,
    case: DrillCase,
    sender: NodeId,
    /// The server that is neither the receiver nor the sender.
    third_server: NodeId,
    /// The index of the last entry of term 1.
    term_1_end: u64,
    old_term: u64,
}

impl<'a> ExerciseDraft<'a> {
    /// Creates a random follower in a cluster of three, with no message yet.
    fn with_random_follower(kind: ExerciseKind, random: &'a mut Random) -> Self {
        let ids = random.shuffled([1, 2, 3].map(NodeId::new).to_vec());
        let old_term = random.between((2, 3));
        let term_1_end = random.between((1, 2));
        // A message may be one term later, and the screens have only six colours for terms.
        let current_term = random.between((old_term + 2, 5));

        let term_1_entries = (0..term_1_end).map(|_| 1);
        let state = DrillServerState {
            term: current_term,
            log: term_1_entries.chain([old_term, old_term]).collect(),
            commit: 1,
            ..DrillServerState::default()
        };
        Self {
            kind,
            case: DrillCase {
                id: ids[0],
                servers: 3,
                state,
                message: None,
            },
            sender: ids[1],
            third_server: ids[2],
            term_1_end,
            old_term,
            random,
        }
    }

    fn current_term(&self) -> u64 {
        self.case.state.term
    }

    fn last_index(&self) -> u64 {
        self.case.state.last_index()
    }

    /// Sets the message that the server receives from the sender.
    fn set_message(&mut self, term: u64, body: DrillMessageBody) {
        self.case.message = Some(DrillMessage {
            from: self.sender,
            term,
            body,
        });
    }

    /// Sets the incoming message to a RequestVote from a candidate with this last entry.
    fn set_vote_request(&mut self, term: u64, last_index: u64, last_term: u64) {
        let request = DrillMessageBody::RequestVote {
            last_index,
            last_term,
        };
        self.set_message(term, request);
    }

    /// Sets the incoming message to an AppendEntries request that commits nothing new.
    fn set_append_request(
        &mut self,
        term: u64,
        previous_index: u64,
        previous_term: u64,
        entry_terms: &[u64],
    ) {
        let request = DrillAppendEntries {
            previous: previous_index,
            previous_term,
            entries: entry_terms.to_vec(),
            commit: 1,
        };
        self.set_message(term, DrillMessageBody::AppendEntries(request));
    }

    /// Sets the incoming message to the reply to a request that had `entry_count` entries, starting
    /// at the sender's `nextIndex`. The server must be a leader.
    fn set_append_reply(&mut self, term: u64, is_success: bool, entry_count: u64) {
        let next_index = self.case.state.followers[&self.sender].next;
        let reply = DrillMessageBody::AppendReply {
            is_success,
            previous: next_index - 1,
            count: entry_count,
        };
        self.set_message(term, reply);
    }

    /// Makes the server a candidate with two of five votes, so that it needs one more.
    fn become_candidate(&mut self) {
        self.case.servers = 5;
        self.case.state.role = DrillRole::Candidate;
        self.case.state.vote = Some(self.case.id);
        self.case.state.votes = [self.case.id, self.third_server].into();
    }

    /// Makes the server a leader, with one more entry, which is from its current term. The sender's
    /// `nextIndex` points at the first entry of `old_term`.
    fn become_leader(&mut self) {
        let state = &mut self.case.state;
        state.role = DrillRole::Leader;
        state.vote = Some(self.case.id);
        state.log.push(state.term);

        let next_indices = [
            (self.sender, self.term_1_end + 1),
            (self.third_server, state.last_index()),
        ];
        for (id, next) in next_indices {
            state
                .followers
                .insert(id, DrillFollowerProgress { next, matched: 0 });
        }
    }

    /// Finishes the exercise as a question about `aspect`, with wrong choices from `mistakes`.
    /// `deciding_step` is one of the `*_STEP` constants.
    fn into_exercise(
        self,
        aspect: QuestionAspect,
        deciding_step: usize,
        mistakes: &[DrillMistake],
    ) -> DrillExercise {
        DrillExercise::new(self.kind, self.case, aspect, deciding_step, mistakes, self.random)
    }
}

/// A follower that has already voted gets a RequestVote from a candidate with a longer log.
fn ask_about_second_vote_request(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let candidate = draft.sender;
    let rival = draft.third_server;

    let (voted_for, request_term, deciding_step, mistake) = draft.random.one_of(&[
        // A rival has the vote of this term: refuse.
        (rival, term, VOTED_FOR_STEP, DrillMistake::VotesTwice),
        (rival, term, VOTED_FOR_STEP, DrillMistake::VotesTwice),
        // The same candidate asks again: grant.
        (
            candidate,
            term,
            VOTED_FOR_STEP,
            DrillMistake::RefusesRepeatedRequest,
        ),
        // A new term clears the vote: grant.
        (rival, term + 1, TERM_STEP, DrillMistake::KeepsOldVote),
    ]);

    draft.case.state.vote = Some(voted_for);
    draft.set_vote_request(request_term, draft.last_index() + 1, draft.old_term);
    draft.into_exercise(QuestionAspect::Reply, deciding_step, &[mistake])
}

/// A follower gets a RequestVote for a new term, so only the candidate's log decides.
fn ask_about_up_to_date_check(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let last_index = draft.last_index();
    let last_term = draft.old_term;

    let (candidate_last_index, candidate_last_term, mistake) = draft.random.one_of(&[
        // Longer, but with an earlier last term: refuse.
        (last_index + 2, last_term - 1, DrillMistake::PrefersLongerLog),
        // Shorter, but with a later last term: grant.
        (last_index - 1, last_term + 1, DrillMistake::PrefersLongerLog),
        // Shorter, with the same last term: refuse.
        (last_index - 1, last_term, DrillMistake::VotesForAnyLog),
    ]);

    draft.set_vote_request(
        draft.current_term() + 1,
        candidate_last_index,
        candidate_last_term,
    );
    draft.into_exercise(QuestionAspect::Reply, UP_TO_DATE_STEP, &[mistake])
}

/// A follower must refuse an AppendEntries request, although it has an entry at `prevLogIndex`.
fn ask_about_consistency_check(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let last_term = draft.old_term;

    let (request_term, previous_term, deciding_step, mistake) = draft.random.one_of(&[
        // The previous entry has another term.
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
        // The previous entry matches, but the request is stale.
        (term - 1, last_term, TERM_STEP, DrillMistake::ObeysOldTerm),
    ]);
    let entry_count = draft.random.one_of(&[0, 1]);

    let entry_terms = vec![request_term; entry_count];
    draft.set_append_request(request_term, draft.last_index(), previous_term, &entry_terms);
    draft.into_exercise(QuestionAspect::Reply, deciding_step, &[mistake])
}

/// A follower gets an entry that conflicts with its second last entry, so it must delete two.
fn ask_about_conflicting_entry(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let entry_term = draft.random.one_of(&[draft.old_term + 1, term]);
    draft.set_append_request(term, draft.term_1_end, 1, &[entry_term]);

    let mistakes = [DrillMistake::KeepsTail, DrillMistake::AppendsAtEnd];
    draft.into_exercise(QuestionAspect::Log, CONFLICT_STEP, &mistakes)
}

/// A follower gets a delayed request with an entry that it already has, so its log must not change.
fn ask_about_delayed_entries(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    // The sender is still the leader that created the follower's last two entries.
    let term = draft.old_term;
    draft.case.state.term = term;
    draft.case.state.vote = Some(draft.sender);
    draft.set_append_request(term, draft.term_1_end, 1, &[term]);

    let mistakes = [DrillMistake::AlwaysTruncates, DrillMistake::AppendsAtEnd];
    draft.into_exercise(QuestionAspect::Log, CONFLICT_STEP, &mistakes)
}

/// A follower gets a heartbeat whose `leaderCommit` is past `prevLogIndex`, so it may only commit
/// up to `prevLogIndex`.
fn ask_about_follower_commit(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let leader_commit = draft.last_index() + draft.random.below(2);
    let heartbeat = DrillAppendEntries {
        previous: draft.term_1_end + 1,
        previous_term: draft.old_term,
        entries: Vec::new(),
        commit: leader_commit,
    };
    draft.set_message(draft.current_term(), DrillMessageBody::AppendEntries(heartbeat));

    let commits_nothing = DrillMistake::ChangesNothing(
        "A heartbeat takes all five steps, too. Otherwise you would never apply the last write.",
    );
    let mistakes = [DrillMistake::CommitsUnchecked, commits_nothing];
    draft.into_exercise(QuestionAspect::Commit, FOLLOWER_COMMIT_STEP, &mistakes)
}

/// A follower refuses a request. Does its election timer restart?
fn ask_about_election_timer(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    let term = draft.current_term();
    let old_term = draft.old_term;
    let last_index = draft.last_index();

    let (deciding_step, mistake) = match draft.random.below(3) {
        // A candidate has an outdated log: the timer keeps running.
        0 => {
            draft.set_vote_request(term, draft.term_1_end, 1);
            (UP_TO_DATE_STEP, DrillMistake::RestartsTimerAtRefusal)
        }
        // A heartbeat comes from a deposed leader: the timer keeps running.
        1 => {
            draft.set_append_request(old_term, last_index, old_term, &[]);
            (TERM_STEP, DrillMistake::ObeysOldTerm)
        }
        // The current leader's heartbeat fails the consistency check: the timer restarts anyway.
        _ => {
            draft.set_append_request(term, last_index + 1, term, &[]);
            (TERM_STEP, DrillMistake::KeepsTimerAtMismatch)
        }
    };
    draft.into_exercise(QuestionAspect::Timer, deciding_step, &[mistake])
}

/// A candidate times out, or gets a heartbeat from the winner of its term.
fn ask_about_rival_leader(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_candidate();

    // A case without a message is an election timeout.
    let times_out = draft.random.one_in(3);
    if times_out {
        let keeps_waiting = DrillMistake::ChangesNothing(
            "The votes of this term may all be given. Only a new term has new ones.",
        );
        return draft.into_exercise(QuestionAspect::Standing, TERM_STEP, &[keeps_waiting]);
    }

    draft.set_append_request(draft.current_term(), draft.last_index(), draft.old_term, &[]);
    let stays_candidate = DrillMistake::ChangesNothing(
        "Only a leader sends AppendEntries. Your term has its winner, so you can't win it any more.",
    );
    let mistakes = [DrillMistake::ClearsVote, stays_candidate];
    draft.into_exercise(QuestionAspect::Standing, TERM_STEP, &mistakes)
}

/// A candidate that needs one more vote gets a reply that grants one. Does the vote count?
fn ask_about_vote_count(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_candidate();
    let term = draft.current_term();
    let stays_candidate = DrillMistake::ChangesNothing(
        "A majority is enough, and your own vote counts. The other servers may be down.",
    );

    let (voter, reply_term, deciding_step, mistake) = draft.random.one_of(&[
        // The vote is for an earlier term.
        (draft.sender, term - 1, TERM_STEP, DrillMistake::ObeysOldTerm),
        // The candidate has already counted this voter.
        (
            draft.third_server,
            term,
            NEW_VOTE_STEP,
            DrillMistake::CountsVoteTwice,
        ),
        // The vote is new, and wins the election.
        (draft.sender, term, MAJORITY_STEP, stays_candidate),
    ]);

    draft.sender = voter;
    draft.set_message(reply_term, DrillMessageBody::VoteReply { is_granted: true });
    draft.into_exercise(QuestionAspect::Standing, deciding_step, &[mistake])
}

/// A follower accepts or refuses two entries. How do its `nextIndex` and `matchIndex` change?
fn ask_about_next_index(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_leader();
    let is_success = draft.random.one_in(2);
    let entry_count = 2;
    draft.set_append_reply(draft.current_term(), is_success, entry_count);

    // The paper allows larger steps back, so no wrong choice has a lower `nextIndex` after a refusal.
    let keeps_next_index =
        DrillMistake::ChangesNothing("If nextIndex stayed, you would send the same request for ever.");
    let mistakes = [DrillMistake::MatchesWholeLog, keeps_next_index];
    draft.into_exercise(QuestionAspect::Progress, PROGRESS_STEP, &mistakes)
}

/// A leader gets an AppendEntries reply from a later or an earlier term.
fn ask_about_reply_term(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_leader();
    let entry_count = 2;

    let is_from_later_term = draft.random.one_in(3);
    if is_from_later_term {
        // A refusal from a later term makes the leader step down.
        draft.set_append_reply(draft.current_term() + 1, false, entry_count);
        let mistakes = [DrillMistake::KeepsTerm, DrillMistake::KeepsOldVote];
        draft.into_exercise(QuestionAspect::Standing, TERM_STEP, &mistakes)
    } else {
        // A success from an earlier term must be ignored.
        draft.set_append_reply(draft.old_term, true, entry_count);
        draft.into_exercise(
            QuestionAspect::Progress,
            TERM_STEP,
            &[DrillMistake::TrustsOldReply],
        )
    }
}

/// A follower's reply puts entries on a majority. May the leader commit them (§5.4.2)?
fn ask_about_leader_commit(mut draft: ExerciseDraft<'_>) -> DrillExercise {
    draft.become_leader();

    // The first two entries are from an earlier term. Only the third lets the leader commit.
    let entry_count = draft.random.one_of(&[2, 2, 2, 2, 2, 3]);
    draft.set_append_reply(draft.current_term(), true, entry_count);

    let commits_nothing = DrillMistake::ChangesNothing(
        "With your own copy, a majority has an entry of your term. That commits all entries before it, too.",
    );
    let mistakes = [
        DrillMistake::CommitsOldEntry,
        DrillMistake::MatchesWholeLog,
        commits_nothing,
    ];
    draft.into_exercise(QuestionAspect::Commit, LEADER_COMMIT_STEP, &mistakes)
}
