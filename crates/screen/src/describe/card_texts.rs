//! The texts on a server's card. They only say what that server knows. In the course, they only use
//! words that have been introduced.

use raft_simulator::explain::Wordings;
use raft_simulator::playground::{ClusterView, NodeView};

use super::beginner::{IntroducedVocabulary, ServerActivity, find_refused_candidate};
use super::server::{self, ServerStatus};
use super::word::CourseWord;

pub(crate) struct ServerCardTexts {
    pub(crate) status: ServerStatus,
    /// The name of the server's role.
    pub(crate) role_names: Wordings<&'static str>,
    /// True if the server is joining, leaving, a learner or no member. Its role then matters more
    /// than its values.
    pub(crate) has_special_membership: bool,
    /// The term. `None` if the course has not introduced terms.
    pub(crate) term: Option<String>,
    /// The activity of the server, or else its values.
    pub(crate) details: Wordings,
    /// The time until the election timer expires, in thousandths of the longest timeout.
    pub(crate) timer_permille: Option<u64>,
}

impl ServerCardTexts {
    /// Builds the texts of a card outside the course.
    pub(crate) fn new(node: &NodeView, cluster: &ClusterView, details: Wordings) -> Self {
        let status = ServerStatus::as_believed_by(node, cluster);
        let membership_names = server::membership_role_names(node, cluster);
        let term = if node.unknown.term {
            "?".to_owned()
        } else {
            node.term.to_string()
        };

        Self {
            status,
            role_names: membership_names.unwrap_or(status.long_and_short_name()).into(),
            has_special_membership: membership_names.is_some(),
            term: Some(term),
            details,
            timer_permille: server::election_timer_permille(node, cluster),
        }
    }

    /// Builds the texts of a card in the course, leaving out whatever it has not introduced.
    ///
    /// `electors_text`, such as `elected by S2`, replaces the server's activity if it is given.
    pub(crate) fn for_course(
        node: &NodeView,
        cluster: &ClusterView,
        vocabulary: &IntroducedVocabulary,
        electors_text: Option<String>,
    ) -> Self {
        let details = list_course_card_detail_texts(node, cluster, vocabulary, electors_text);
        let mut texts = Self::new(node, cluster, details);

        let role_name = vocabulary.role_name(node, cluster);
        texts.role_names = Wordings::from([role_name]);
        texts.has_special_membership = false;
        if role_name.is_empty() || role_name == "follower" {
            texts.status = ServerStatus::Follower;
        } else if texts.status == ServerStatus::Frozen {
            texts.status = ServerStatus::Down;
        }

        if !vocabulary.has(CourseWord::Term) {
            texts.term = None;
        }
        if !vocabulary.has(CourseWord::Timer) {
            texts.timer_permille = None;
        }
        texts
    }
}

/// Lists the texts that a card in the course can show below its role, in order of preference, e.g.
/// `x=1, voted for S1`, `voted for S1`, `for S1` and `x=1`.
fn list_course_card_detail_texts(
    node: &NodeView,
    cluster: &ClusterView,
    vocabulary: &IntroducedVocabulary,
    electors_text: Option<String>,
) -> Wordings {
    let activity = vocabulary.classify_activity(node, cluster);
    let (activity_text, [shorter, shortest]) = match electors_text {
        Some(text) => (text.clone(), [text.clone(), text]),
        None => (activity.to_long_text(), format_shorter_activity_texts(&activity)),
    };

    let values = vocabulary.format_applied_values(node);
    let values_and_activity = if values.is_empty() || activity_text.is_empty() {
        format!("{values}{activity_text}")
    } else {
        format!("{values}, {activity_text}")
    };
    let mut details = vec![values_and_activity, activity_text, shorter, shortest];

    if find_refused_candidate(node, cluster).is_some() {
        details.push("“no”".to_owned());
    }

    let term_has_leader = cluster.leaders().iter().any(|leader| leader.term == node.term);
    if vocabulary.has(CourseWord::Vote) && server::is_saving_vote(node, cluster) && !term_has_leader {
        details.push("saving vote…".to_owned());
    }

    details.push(values);
    details.into_iter().filter(|text| !text.is_empty()).collect()
}

/// Returns two texts for ever narrower cards, e.g. `2 votes: S1 S3` and `2 votes`.
fn format_shorter_activity_texts(activity: &ServerActivity) -> [String; 2] {
    match activity {
        ServerActivity::OnlyOwnVote => ["1 vote"; 2].map(str::to_owned),
        ServerActivity::HasVotes(_) => [activity.to_long_text(), activity.to_short_text()],
        _ => [activity.to_short_text(), activity.to_short_text()],
    }
}
