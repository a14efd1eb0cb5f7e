//! The texts on the card of a server. They say only what that server knows. In the course, they use only
//! words that were introduced.

use raft_simulator::playground::{ClusterView, NodeView};

use super::beginner::{IntroducedVocabulary, refused_by};
use super::server::{self, ServerStatus};

pub(crate) struct ServerCardTexts {
    pub(crate) status: ServerStatus,
    /// The word for it in several lengths, longest first.
    pub(crate) words: Vec<&'static str>,
    /// True if those words say that it is not simply a voter. They matter more than its values.
    pub(crate) is_changing: bool,
    /// The term. `None` if the course has not introduced terms.
    pub(crate) term: Option<String>,
    /// The activity of the server, or else its values, in several lengths.
    pub(crate) details: Vec<String>,
    pub(crate) time_left: Option<u64>,
}

impl ServerCardTexts {
    pub(crate) fn of(node: &NodeView, cluster: &ClusterView, details: Vec<String>) -> Self {
        let status = ServerStatus::own(node, cluster);
        let membership = server::membership(node, cluster);
        let term = if node.unknown.term {
            "?".to_owned()
        } else {
            node.term.to_string()
        };
        Self {
            status,
            words: membership.unwrap_or(status.words()).to_vec(),
            is_changing: membership.is_some(),
            term: Some(term),
            details,
            time_left: server::time_left(node, cluster),
        }
    }

    pub(crate) fn for_learner(
        node: &NodeView,
        cluster: &ClusterView,
        knows: &IntroducedVocabulary,
        activity: String,
    ) -> Self {
        let values = knows.values(node);
        let both = format!("{values}, {activity}")
            .trim_matches([',', ' '])
            .to_owned();
        let brief = activity.replace("voted ", "").replace("own vote", "1 vote");
        let refusal = refused_by(node, cluster).map(|_| "“no”".to_owned());
        let count = brief.split(':').next().unwrap_or_default().to_owned();
        let mut details = vec![both, activity, brief, count];
        details.extend(refusal);
        let is_elected = cluster.leaders().iter().any(|leader| leader.term == node.term);
        if knows.has("vote") && server::is_saving_vote(node, cluster) && !is_elected {
            details.push("saving vote…".to_owned());
        }
        details.push(values);
        details.retain(|text| !text.is_empty());

        let whole = Self::of(node, cluster, details);
        let word = knows.role(node, cluster);
        Self {
            status: match whole.status {
                _ if matches!(word, "" | "follower") => ServerStatus::Follower,
                ServerStatus::Frozen => ServerStatus::Down,
                status => status,
            },
            words: vec![word],
            is_changing: false,
            term: whole.term.filter(|_| knows.has("term")),
            details: whole.details,
            time_left: whole.time_left.filter(|_| knows.has("timer")),
        }
    }
}
