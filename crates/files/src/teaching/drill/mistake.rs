//! The wrong choices of an exercise. Each is the outcome of the same case with one rule broken.

use raft_consensus::{Rule, RuleSet};

use super::case::{DrillCase, DrillMessageBody, DrillOutcome, DrillRole};

/// An error that a student may make when handling a case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DrillMistake {
    // The Raft implementation makes these mistakes itself if a rule is switched off.
    VotesTwice,
    VotesForAnyLog,
    PrefersLongerLog,
    RestartsTimerAtRefusal,
    ObeysOldTerm,
    SkipsConsistencyCheck,
    AlwaysTruncates,
    CommitsUnchecked,
    ClearsVote,
    TrustsOldReply,
    KeepsTerm,
    CommitsOldEntry,

    // These mistakes are simulated by editing the message or the correct outcome.
    RefusesRepeatedRequest,
    KeepsOldVote,
    KeepsTimerAtMismatch,
    AppendsAtEnd,
    KeepsTail,
    CountsVoteTwice,
    MatchesWholeLog,
    /// Nothing changes. The text says why that is wrong.
    ChangesNothing(&'static str),
    /// The server refuses a request that it must accept. The text says why.
    Refuses(&'static str),
    /// The timer keeps running. The text says why that is wrong.
    KeepsTimer(&'static str),
    /// The server takes a refusal for a success.
    IgnoresRefusal,
    /// A candidate or leader becomes a follower without seeing a higher term.
    StepsDownEarly,
    /// The follower commits more than its leader has.
    CommitsWhatMatches,
    /// The candidate leads without a majority.
    LeadsEarly,
}

impl DrillMistake {
    /// Returns the rule to switch off so that the Raft implementation makes this mistake, if any.
    pub(super) fn corresponding_broken_rule(self) -> Option<Rule> {
        Some(match self {
            Self::VotesTwice => Rule::OneVotePerTerm,
            Self::VotesForAnyLog => Rule::UpToDateCheck,
            Self::PrefersLongerLog => Rule::LastTermFirst,
            Self::RestartsTimerAtRefusal => Rule::RefusalKeepsTimer,
            Self::ObeysOldTerm => Rule::RefuseOldTerms,
            Self::SkipsConsistencyCheck => Rule::CheckPreviousEntry,
            Self::AlwaysTruncates => Rule::TruncateOnlyOnConflict,
            Self::CommitsUnchecked => Rule::CommitWithinRequest,
            Self::ClearsVote => Rule::KeepVoteInTerm,
            Self::TrustsOldReply => Rule::IgnoreOldResponses,
            Self::KeepsTerm => Rule::StepDownOnHigherTerm,
            Self::CommitsOldEntry => Rule::CommitOwnTermOnly,
            _ => return None,
        })
    }

    /// Returns the text that tells the student why this is a mistake.
    pub(super) fn explanation(self) -> &'static str {
        match self {
            Self::VotesTwice => {
                "You have one vote in a term. With a second one, two candidates could both get a majority."
            }
            Self::VotesForAnyLog => {
                "This candidate may lack a committed entry that you have. As leader, it would delete it."
            }
            Self::PrefersLongerLog => {
                "The last term counts first. A leader that was cut off can have a long log of entries that were never committed."
            }
            Self::RestartsTimerAtRefusal => {
                "Only a granted vote restarts the timer. Otherwise a candidate that can't win keeps you from ever trying."
            }
            Self::ObeysOldTerm => {
                "That term is over. A message from it says nothing about who leads or votes in your term."
            }
            Self::SkipsConsistencyCheck => {
                "An entry matches only with the same term, also in a heartbeat. Your log differs from the leader's."
            }
            Self::AlwaysTruncates => {
                "This message came late. You may have acknowledged your later entries already. If you delete them, a confirmed write can be lost."
            }
            Self::CommitsUnchecked => {
                "The message proves nothing about your later entries. The leader may have committed others at these indices."
            }
            Self::ClearsVote => {
                "Only a new term clears your vote. Otherwise you could vote twice in this one."
            }
            Self::TrustsOldReply => {
                "This answers a request from an earlier term of yours. Both logs may have changed since."
            }
            Self::KeepsTerm => {
                "Any message with a higher term ends your term, even a reply. Another server may lead by now."
            }
            Self::CommitsOldEntry => {
                "An entry of an earlier term is not safe even on a majority. A server with a later last term could still replace it."
            }
            Self::RefusesRepeatedRequest => {
                "The same candidate may ask again, because your first reply can be lost. That is still one vote."
            }
            Self::KeepsOldVote => {
                "A vote belongs to one term. If you kept it in the new term, you could not help to elect its leader."
            }
            Self::KeepsTimerAtMismatch => {
                "The leader is alive, even if you refuse its entries. An election would only interrupt the repair of your log."
            }
            Self::AppendsAtEnd => {
                "Entries belong right after prevLogIndex. At the end of your log, they would have other indices than at the leader."
            }
            Self::KeepsTail => {
                "All entries after a conflict go, too. They build on an entry that the leader does not have."
            }
            Self::CountsVoteTwice => {
                "The network can repeat a reply. If you counted it twice, you would lead without a majority."
            }
            Self::MatchesWholeLog => {
                "The reply covers only what you had sent. If you took the end of your own log, you would count copies that don't exist."
            }
            Self::IgnoresRefusal => {
                "A refusal says that the entry before does not match. That follower has stored nothing."
            }
            Self::StepsDownEarly => {
                "Only a higher term, or the leader of your own term, makes you a follower."
            }
            Self::CommitsWhatMatches => {
                "Only the leader counts the copies. So you never commit more than leaderCommit."
            }
            Self::LeadsEarly => "You lead only with the votes of more than half of all servers.",
            Self::ChangesNothing(reason) | Self::Refuses(reason) | Self::KeepsTimer(reason) => reason,
        }
    }

    /// Returns the outcome of `case` on a server that makes this mistake, or `None` if the mistake
    /// doesn't apply to the case.
    pub(super) fn compute_wrong_outcome(self, case: &DrillCase) -> Option<DrillOutcome> {
        if let Some(rule) = self.corresponding_broken_rule() {
            return Some(case.compute_outcome_with_rules(RuleSet::sound().without(rule)));
        }

        match self {
            Self::IgnoresRefusal | Self::CountsVoteTwice | Self::MatchesWholeLog => {
                let misread_case = self.build_case_with_misread_message(case)?;
                Some(misread_case.compute_correct_outcome())
            }
            Self::ChangesNothing(_) => Some(DrillOutcome {
                state: case.state.clone(),
                ..case.compute_correct_outcome()
            }),
            _ => self.apply_mistake_to_correct_outcome(case),
        }
    }

    /// Returns `case` with its message changed to what a server with this mistake takes it for.
    /// Returns `None` if the mistake doesn't apply to the message.
    fn build_case_with_misread_message(self, case: &DrillCase) -> Option<DrillCase> {
        let mut misread_case = case.clone();
        let message = misread_case.message.as_mut()?;

        match (self, &mut message.body) {
            (Self::IgnoresRefusal, DrillMessageBody::AppendReply { is_success, .. }) => *is_success = true,
            // A repeated vote seems to come from a server that hasn't voted yet.
            (Self::CountsVoteTwice, _) => {
                message.from = case.peer_ids().find(|id| !case.state.votes.contains(id))?;
            }
            // The reply seems to confirm everything up to the end of the leader's log.
            (Self::MatchesWholeLog, DrillMessageBody::AppendReply { previous, count, .. }) => {
                *count = case.state.last_index() - *previous;
            }
            _ => return None,
        }
        Some(misread_case)
    }

    /// Computes the correct outcome of `case`, and overwrites the part that this mistake gets
    /// wrong. Returns `None` if the mistake doesn't apply to the message.
    fn apply_mistake_to_correct_outcome(self, case: &DrillCase) -> Option<DrillOutcome> {
        let message = case.message.as_ref()?;
        let old_state = &case.state;
        let mut outcome = case.compute_correct_outcome();

        match (self, &message.body) {
            (Self::RefusesRepeatedRequest | Self::KeepsOldVote, _) => {
                outcome.state.vote = old_state.vote;
                if outcome.reply.is_some() {
                    outcome.reply = Some(false);
                }
            }
            (Self::Refuses(_), _) => outcome.reply = Some(false),
            (Self::StepsDownEarly, _) => outcome.state.role = DrillRole::Follower,
            (Self::LeadsEarly, _) => outcome.state.role = DrillRole::Leader,
            (Self::KeepsTimerAtMismatch | Self::KeepsTimer(_), _) => outcome.restarts_timer = Some(false),
            (Self::CommitsWhatMatches, DrillMessageBody::AppendEntries(request)) => {
                outcome.state.commit = request.last_index();
            }
            (Self::AppendsAtEnd, DrillMessageBody::AppendEntries(request)) => {
                outcome.state.log = [&old_state.log[..], &request.entries].concat();
            }
            (Self::KeepsTail, _) => {
                let deleted_tail = old_state.log.get(outcome.state.log.len()..)?;
                outcome.state.log.extend(deleted_tail);
            }
            _ => return None,
        }
        Some(outcome)
    }
}
