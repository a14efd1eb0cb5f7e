//! The wording of rules in questions. A seed must give the same sheet in each release.

use raft_consensus::Rule;

/// Returns the sentence that states `rule`, as released quizzes print it. For some rules, that
/// differs from [`Rule::sentence`].
pub(super) fn released_rule_sentence(rule: Rule) -> &'static str {
    match rule {
        Rule::LeaderCountsFlushedOnly => {
            "A leader counts its own copy of an entry only once it is on its disk"
        }
        Rule::CheckPreviousEntry => {
            "A follower takes entries only if its log has the entry before them, with the same term"
        }
        Rule::TruncateOnlyOnConflict => {
            "A follower removes entries only where one conflicts with the leader's"
        }
        Rule::CommitWithinRequest => {
            "A follower's commit index never exceeds the last entry of the leader's message"
        }
        Rule::ReadStartsRound => "A read waits for heartbeats that the leader sends after the read arrived",
        Rule::IgnoreOldResponses => "A leader ignores append responses of earlier terms",
        _ => rule.sentence(),
    }
}

#[cfg(test)]
mod tests {
    use crate::teaching::quiz::Plan;

    /// If this fails after you have reworded a rule, add its earlier sentence above.
    #[test]
    fn questions_about_rules_keep_their_words() {
        let items = "g4-1-hard-without".parse::<Plan>().unwrap().items(21);
        let texts: Vec<_> = items.into_iter().map(|item| item.text).collect();
        insta::assert_snapshot!(texts.join("\n"));
    }
}
