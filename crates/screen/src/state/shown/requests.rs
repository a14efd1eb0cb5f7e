//! Texts about client requests in the picture.

use raft_consensus::types::{LogPosition, NodeId};
use raft_simulator::explain::story::{RequestStatus, SentenceTone, TrackedRequest};
use raft_simulator::playground::{AnswerVerdict, BarEnd, ClientBar, NodeView};

use crate::describe::request;
use crate::describe::verdict::HiddenFactRemark;
use crate::state::frame::FrameInput;
use crate::state::servers::Servers;

impl<'a> FrameInput<'a> {
    /// Returns a remark about a request that its client does not know: that the answer is wrong, or
    /// what has become of a write.
    pub(crate) fn hidden_fact_about_request(&self, request: &ClientBar) -> Option<HiddenFactRemark> {
        if let Some(mistake) = self.wrong_answer_reason(request) {
            return Some(HiddenFactRemark::for_wrong_answer(request, mistake));
        }

        let status = self.visible_write_status(request)?;
        HiddenFactRemark::for_unreported_write_status(request, status)
    }

    /// Returns the latest client requests that the Story tracks, as of the shown moment.
    fn tracked_requests(&self) -> impl Iterator<Item = &'a TrackedRequest> + use<'a> {
        self.story.history().recent_requests(self.past_line_count())
    }

    /// Finds the Story's record of a client's write, by its last attempt. `None` for a read.
    pub(crate) fn find_tracked_write(&self, request: &ClientBar) -> Option<&'a TrackedRequest> {
        let is_read = request.way.is_some();
        if is_read {
            return None;
        }

        let (last_attempt_time, _) = *request.tries.last()?;
        self.tracked_requests()
            .find(|tracked| tracked.at == last_attempt_time && request::is_same_write(tracked, request))
    }

    /// Returns what has become of a client's write. Returns `None` if only the server's answer may
    /// reveal that.
    pub(crate) fn visible_write_status(&self, request: &ClientBar) -> Option<RequestStatus> {
        if !self.may_reveal_hidden_facts() {
            return None;
        }
        self.find_tracked_write(request).map(TrackedRequest::status)
    }

    /// Returns what has become of the write whose entry is at `position`. While verdicts are
    /// hidden, a write that is bound to be lost is reported as waiting.
    pub(crate) fn visible_write_status_of_entry(&self, position: LogPosition) -> Option<RequestStatus> {
        let write = self.tracked_requests().find(|request| {
            let entry = request.entry.as_ref();
            entry.is_some_and(|entry| entry.position == position)
        })?;

        match write.status() {
            RequestStatus::Doomed if !self.may_reveal_hidden_facts() => Some(RequestStatus::Pending),
            status => Some(status),
        }
    }

    /// Returns why the answer to a request is wrong, e.g. `old` for a stale read. Returns `None` if
    /// the request has no answer, or if the answer is not known to be wrong.
    pub(crate) fn wrong_answer_reason(&self, request: &ClientBar) -> Option<&'a str> {
        if !matches!(request.end, BarEnd::Answered { .. }) {
            return None;
        }

        // The course lists the wrong answers by the labels of their requests.
        if let Some(panel) = &self.view.course {
            let (_, mistake) = panel
                .wrong
                .iter()
                .find(|(label, _)| *label == request::describe_request(request))?;

            // An earlier request with the same text may have got the right answer.
            let latest_with_same_text = self
                .view
                .requests
                .iter()
                .rfind(|other| other.words == request.words);
            if latest_with_same_text != Some(request) {
                return None;
            }
            return Some(mistake.as_str());
        }

        // A note can ask whether the answer is right.
        if self.view.notes.ask() {
            return None;
        }
        request.verdict.name_mistake()
    }

    /// Returns the style of the answer to a request. Only an answer that is known to be right is
    /// drawn as a success. The confirmation of a lost write is not right.
    pub(crate) fn choose_answer_tone(&self, request: &ClientBar) -> SentenceTone {
        let write_status = self.find_tracked_write(request).map(TrackedRequest::status);
        let is_write_lost = matches!(write_status, Some(RequestStatus::Doomed | RequestStatus::Lost));

        if self.wrong_answer_reason(request).is_some() || (is_write_lost && self.may_reveal_hidden_facts()) {
            SentenceTone::Bad
        } else if is_write_lost || request.verdict != AnswerVerdict::Right {
            SentenceTone::Plain
        } else {
            SentenceTone::Good
        }
    }

    /// Returns the server that gets a write while there is no leader: the selected server if it is
    /// up, or else the first one that is. It refuses the write, as it would for a real client.
    pub(crate) fn write_target_without_leader(&self) -> Option<NodeId> {
        // This only applies to free play. In a task, the refused write would cost a move.
        let view = self.view;
        let is_free_play =
            view.servers == Servers::Simulated && view.assignment.is_none() && view.course.is_none();
        if !is_free_play {
            return None;
        }

        if let Some(selected) = view.selected(self.cluster)
            && self.cluster.node(selected).is_some_and(NodeView::is_up)
        {
            return Some(selected);
        }
        let first_running = self.cluster.nodes.iter().find(|node| node.is_up())?;
        Some(first_running.id)
    }
}
