//! Short definitions of the names in Figure 2. A question shows those that are new in its quiz.

use super::case::{DrillCase, DrillMessageBody, DrillRole};

/// One or two names, and their meaning.
pub type DrillGlossaryEntry = (&'static str, &'static str);

const TERM_AND_VOTE: DrillGlossaryEntry = ("currentTerm, votedFor", "your term, and your vote in it");
const COMMIT_INDEX: DrillGlossaryEntry = ("commitIndex", "the last entry that you know to be committed");
const REQUEST_VOTE: DrillGlossaryEntry = (
    "RequestVote, voteGranted",
    "a candidate's request, and the answer",
);
const LAST_ENTRY: DrillGlossaryEntry = ("lastLogIndex, lastLogTerm", "the candidate's last entry");
const APPEND_ENTRIES: DrillGlossaryEntry = (
    "AppendEntries, success",
    "a leader's entries or heartbeat, and the answer",
);
const PREVIOUS_ENTRY: DrillGlossaryEntry = ("prevLogIndex, prevLogTerm", "the entry before the new ones");
const LEADER_COMMIT: DrillGlossaryEntry = ("leaderCommit", "the leader's commitIndex");
const NEXT_INDEX: DrillGlossaryEntry = ("nextIndex", "the first entry to send to each follower");
const MATCH_INDEX: DrillGlossaryEntry = ("matchIndex", "the last entry that it has confirmed");

impl DrillCase {
    /// Returns the definitions of the Figure 2 names that a question about this case uses.
    pub fn list_glossary_entries(&self) -> Vec<DrillGlossaryEntry> {
        let mut entries = vec![TERM_AND_VOTE, COMMIT_INDEX];
        if self.state.role == DrillRole::Leader {
            entries.extend([NEXT_INDEX, MATCH_INDEX]);
        }

        if let Some(message) = &self.message {
            match message.body {
                DrillMessageBody::RequestVote { .. } => entries.extend([REQUEST_VOTE, LAST_ENTRY]),
                DrillMessageBody::VoteReply { .. } => entries.push(REQUEST_VOTE),
                DrillMessageBody::AppendEntries(_) => {
                    entries.extend([APPEND_ENTRIES, PREVIOUS_ENTRY, LEADER_COMMIT]);
                }
                DrillMessageBody::AppendReply { .. } => entries.push(APPEND_ENTRIES),
            }
        }
        entries
    }
}
