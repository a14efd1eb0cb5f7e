//! The course, for a web page that draws it.

use raft_consensus::types::LogIndex;
use serde::Serialize;

use super::Stage;
use crate::state::course::Panel;
use crate::state::view::PaneInput;

/// The course at one moment.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Course {
    /// The text and the buttons.
    #[serde(flatten)]
    pub panel: Panel,
    /// The role and the activity of each of [`Stage::servers`], in introduced words. Both can be empty.
    pub captions: Vec<(&'static str, String)>,
}

/// If the course is open, adds it to the stage and removes what it has not introduced.
pub(super) fn simplify(stage: &mut Stage, input: &PaneInput<'_>) {
    let (Some(panel), cluster) = (input.view.course.as_deref(), input.snapshot) else {
        return;
    };
    let knows = &panel.knows;
    for (parcel, message) in stage.messages.iter_mut().zip(&cluster.messages) {
        parcel.sent = input.departure(message).into();
    }
    let mut is_shown = cluster
        .messages
        .iter()
        .map(|message| knows.shows(message, cluster));
    stage.messages.retain(|_| is_shown.next() == Some(true));
    stage
        .lost
        .retain(|lost| knows.has("heartbeat") || lost.entries > 0);
    for (server, node) in stage.servers.iter_mut().zip(&cluster.nodes) {
        server.values = knows.values(node);
        let counted = server.pending.as_mut().map(|pending| &mut pending.entry);
        for cell in server.log.iter_mut().chain(counted) {
            if let Some(entry) = node.log.entry(LogIndex::new(cell.index)) {
                cell.value = knows.entry(&entry.payload);
            }
        }
    }
    (stage.note, stage.violation, stage.why, stage.here) = (None, None, None, None);
    stage.story.clear();
    stage.broken_rules.clear();
    let caption = |node| (knows.role(node, cluster), input.activity(node, knows));
    stage.course = Some(Course {
        panel: panel.clone(),
        captions: cluster.nodes.iter().map(caption).collect(),
    });
}
