//! The names of Figure 2, in the words of the course. A question explains those that are new in its quiz.

use super::case::{DrillCase, DrillMessageBody, DrillRole};

/// One or two names, and their meaning.
pub type DrillGlossaryEntry = (&'static str, &'static str);

const TERM: DrillGlossaryEntry = ("currentTerm, votedFor", "your term, and your vote in it");
const COMMIT: DrillGlossaryEntry = ("commitIndex", "the last entry that you know to be committed");
const VOTE: DrillGlossaryEntry = (
    "RequestVote, voteGranted",
    "a candidate's request, and the answer",
);
const LAST: DrillGlossaryEntry = ("lastLogIndex, lastLogTerm", "the candidate's last entry");
const APPEND: DrillGlossaryEntry = (
    "AppendEntries, success",
    "a leader's entries or heartbeat, and the answer",
);
const PREVIOUS: DrillGlossaryEntry = ("prevLogIndex, prevLogTerm", "the entry before the new ones");
const LEADERS: DrillGlossaryEntry = ("leaderCommit", "the leader's commitIndex");
const NEXT: DrillGlossaryEntry = ("nextIndex", "the first entry to send to each follower");
const MATCH: DrillGlossaryEntry = ("matchIndex", "the last entry that it has confirmed");

impl DrillCase {
    /// Returns the names that a question about this case uses.
    pub fn definitions(&self) -> Vec<DrillGlossaryEntry> {
        let of_message: &[DrillGlossaryEntry] = match self.message.as_ref().map(|message| &message.body) {
            None => &[],
            Some(DrillMessageBody::RequestVote { .. }) => &[VOTE, LAST],
            Some(DrillMessageBody::VoteReply { .. }) => &[VOTE],
            Some(DrillMessageBody::AppendEntries(_)) => &[APPEND, PREVIOUS, LEADERS],
            Some(DrillMessageBody::AppendReply { .. }) => &[APPEND],
        };
        let of_role: &[DrillGlossaryEntry] = if self.state.role == DrillRole::Leader {
            &[NEXT, MATCH]
        } else {
            &[]
        };
        [&[TERM, COMMIT], of_role, of_message].concat()
    }
}
