//! The wrong choices. Each is the same step with one rule broken.

use raft_consensus::__private::{AnyRule, Pitfall};
use raft_consensus::{Rule, RuleSet};

use super::case::{DrillCase, DrillMessageBody, DrillOutcome, DrillRole};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DrillDistractorMistake {
    // The core can make these itself.
    VotesTwice,
    VotesForAnyLog,
    PrefersLength,
    RestartsAtRefusal,
    ObeysOldTerm,
    SkipsCheck,
    AlwaysTruncates,
    CommitsUnchecked,
    ClearsVote,
    TrustsOldReply,
    KeepsTerm,
    CommitsOldEntry,
    // For these, the case or its outcome is changed.
    RefusesRepetition,
    KeepsOldVote,
    SleepsAtMismatch,
    AppendsAtEnd,
    KeepsTail,
    CountsTwice,
    MatchesWholeLog,
    /// Nothing changes. The text says why that is wrong.
    Waits(&'static str),
    /// The server refuses a request that it must accept. The text says why.
    Refuses(&'static str),
    /// The timer keeps running. The text says why that is wrong.
    KeepsTimer(&'static str),
    /// The server takes a refusal for a success.
    IgnoresRefusal,
    /// The server ends its role without a higher term.
    GivesUp,
    /// The follower commits more than its leader has.
    CommitsWhatMatches,
    /// The candidate leads without a majority.
    LeadsEarly,
}

impl DrillDistractorMistake {
    /// Returns the rule without which the core makes this mistake. Its story shows the harm.
    pub(super) fn rule(self) -> Option<AnyRule> {
        Some(match self {
            Self::VotesTwice => AnyRule::Whole(Rule::OneVotePerTerm),
            Self::VotesForAnyLog => AnyRule::Whole(Rule::UpToDateCheck),
            Self::PrefersLength => AnyRule::Part(Pitfall::LastTermFirst),
            Self::RestartsAtRefusal => AnyRule::Part(Pitfall::RefusalKeepsTimer),
            Self::ObeysOldTerm => AnyRule::Part(Pitfall::RefuseOldTerms),
            Self::SkipsCheck => AnyRule::Whole(Rule::CheckPreviousEntry),
            Self::AlwaysTruncates => AnyRule::Whole(Rule::TruncateOnlyOnConflict),
            Self::CommitsUnchecked => AnyRule::Whole(Rule::CommitWithinRequest),
            Self::ClearsVote => AnyRule::Part(Pitfall::KeepVoteInTerm),
            Self::TrustsOldReply => AnyRule::Whole(Rule::IgnoreOldResponses),
            Self::KeepsTerm => AnyRule::Whole(Rule::StepDownOnHigherTerm),
            Self::CommitsOldEntry => AnyRule::Whole(Rule::CommitOwnTermOnly),
            _ => return None,
        })
    }

    /// Says why it is wrong.
    pub(super) fn reason(self) -> &'static str {
        match self {
            Self::VotesTwice => {
                "You have one vote in a term. With a second one, two candidates could both get a majority."
            }
            Self::VotesForAnyLog => {
                "This candidate may lack a committed entry that you have. As leader, it would delete it."
            }
            Self::PrefersLength => {
                "The last term counts first. A leader that was cut off can have a long log of entries that were never committed."
            }
            Self::RestartsAtRefusal => {
                "Only a granted vote restarts the timer. Otherwise a candidate that can't win keeps you from ever trying."
            }
            Self::ObeysOldTerm => {
                "That term is over. A message from it says nothing about who leads or votes in your term."
            }
            Self::SkipsCheck => {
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
            Self::RefusesRepetition => {
                "The same candidate may ask again, because your first reply can be lost. That is still one vote."
            }
            Self::KeepsOldVote => {
                "A vote belongs to one term. If you kept it in the new term, you could not help to elect its leader."
            }
            Self::SleepsAtMismatch => {
                "The leader is alive, even if you refuse its entries. An election would only interrupt the repair of your log."
            }
            Self::AppendsAtEnd => {
                "Entries belong right after prevLogIndex. At the end of your log, they would have other indices than at the leader."
            }
            Self::KeepsTail => {
                "All entries after a conflict go, too. They build on an entry that the leader does not have."
            }
            Self::CountsTwice => {
                "The network can repeat a reply. If you counted it twice, you would lead without a majority."
            }
            Self::MatchesWholeLog => {
                "The reply covers only what you had sent. If you took the end of your own log, you would count copies that don't exist."
            }
            Self::IgnoresRefusal => {
                "A refusal says that the entry before does not match. That follower has stored nothing."
            }
            Self::GivesUp => "Only a higher term, or the leader of your own term, makes you a follower.",
            Self::CommitsWhatMatches => {
                "Only the leader counts the copies. So you never commit more than leaderCommit."
            }
            Self::LeadsEarly => "You lead only with the votes of more than half of all servers.",
            Self::Waits(reason) | Self::Refuses(reason) | Self::KeepsTimer(reason) => reason,
        }
    }

    /// Returns the outcome with this mistake, or `None` if it does not concern the case.
    pub(super) fn outcome(self, case: &DrillCase) -> Option<DrillOutcome> {
        if let Some(rule) = self.rule() {
            return Some(case.outcome_with(rule.removed_from(RuleSet::sound())));
        }
        let before = &case.state;
        let mut wrong = case.outcome();
        if let Self::Waits(_) = self {
            wrong.state = before.clone();
            return Some(wrong);
        }

        let mut misread = case.clone();
        let message = misread.message.as_mut()?;
        match (self, &mut message.body) {
            (Self::RefusesRepetition | Self::KeepsOldVote, _) => {
                wrong.state.vote = before.vote;
                wrong.reply = wrong.reply.map(|_| false);
            }
            (Self::Refuses(_), _) => wrong.reply = Some(false),
            (Self::GivesUp, _) => wrong.state.role = DrillRole::Follower,
            (Self::CommitsWhatMatches, DrillMessageBody::AppendEntries(request)) => {
                wrong.state.commit = request.last();
            }
            (Self::LeadsEarly, _) => wrong.state.role = DrillRole::Leader,
            (Self::IgnoresRefusal, DrillMessageBody::AppendReply { is_success, .. }) => {
                *is_success = true;
                wrong = misread.outcome();
            }
            (Self::SleepsAtMismatch | Self::KeepsTimer(_), _) => wrong.restarts_timer = Some(false),
            (Self::AppendsAtEnd, DrillMessageBody::AppendEntries(request)) => {
                wrong.state.log = [&before.log[..], &request.entries].concat();
            }
            (Self::KeepsTail, _) => wrong.state.log.extend(before.log.get(wrong.state.log.len()..)?),
            (Self::CountsTwice, _) => {
                message.from = case.others().find(|id| !before.votes.contains(id))?;
                wrong = misread.outcome();
            }
            (Self::MatchesWholeLog, DrillMessageBody::AppendReply { previous, count, .. }) => {
                *count = before.last() - *previous;
                wrong = misread.outcome();
            }
            _ => return None,
        }
        Some(wrong)
    }
}
