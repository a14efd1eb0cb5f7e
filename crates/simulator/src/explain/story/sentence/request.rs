//! The wording of a request and of its result.

use raft_consensus::ReadWay;

use super::{
    SentencePart, SentenceTone, StyledSentence, capitalized_line_texts, entry_part, join_parts_with_and,
    plain_part, styled_part,
};
use crate::explain::line_facts::{LifelineRole, RequestAnswer, RequestContent};
use crate::explain::phrases::format_count;
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::{RequestStatus, TrackedRequest};
use crate::explain::wordings::Wordings;
use crate::playground::AnswerVerdict;

/// Maximum number of writes that one row names.
const NAMED_MAX: usize = 12;

impl RequestStatus {
    /// Returns the label that all views show for this status, e.g. `pending`.
    pub fn styled_label(self) -> SentencePart {
        match self {
            Self::Pending => styled_part("pending", SentenceTone::Waiting),
            Self::Unanswered => styled_part("no answer", SentenceTone::Waiting),
            Self::Refused => styled_part("refused", SentenceTone::Bad),
            Self::Done => styled_part("ok", SentenceTone::Good),
            Self::Committed => styled_part("committed", SentenceTone::Good),
            Self::Doomed => styled_part("will be lost", SentenceTone::Bad),
            Self::Lost => styled_part("lost", SentenceTone::Bad),
        }
    }

    /// Returns the status with a verb that agrees with `request_count`, e.g. `are lost`.
    pub fn styled_label_with_verb(self, request_count: usize) -> SentencePart {
        let SentencePart { text: label, tone } = self.styled_label();
        let text = match (self, request_count) {
            // `will be lost` has its verb already.
            (Self::Doomed, _) => label,
            (Self::Unanswered, 1) => format!("gets {label}"),
            (Self::Unanswered, _) => format!("get {label}"),
            (_, 1) => format!("is {label}"),
            (_, _) => format!("are {label}"),
        };
        SentencePart { text, tone }
    }
}

/// Names a request as the subject of a sentence, e.g. `x=4` or `The read of x`.
fn format_request_name(request: &TrackedRequest) -> SentencePart {
    match (&request.content, &request.entry) {
        (RequestContent::Write(_), Some(entry)) => {
            entry_part(entry, request.status() == RequestStatus::Committed)
        }
        (
            RequestContent::Write(name)
            | RequestContent::InSession(name)
            | RequestContent::Members(name)
            | RequestContent::Transfer(name)
            | RequestContent::Other(name),
            _,
        ) => plain_part(name),
        (RequestContent::Retry(name), _) if request.was_retried => {
            plain_part(format!("An earlier retry of {name}"))
        }
        (RequestContent::Retry(name), _) => plain_part(format!("The retry of {name}")),
        (RequestContent::Read(key, _), _) => plain_part(format!("The read of {key}")),
    }
}

/// Returns e.g. `x is 4`, or `None` if the request is not a read that has succeeded.
fn format_read_result(request: &TrackedRequest) -> Option<SentencePart> {
    let RequestContent::Read(key, _) = &request.content else {
        return None;
    };
    let Some(RequestAnswer::Done(value)) = &request.answer else {
        return None;
    };

    let value = if value.is_empty() { "empty" } else { value };
    let text = format!("{key} is {value}{}", format_mistake_suffix(request));
    Some(styled_part(text, SentenceTone::from_verdict(request.verdict)))
}

/// Returns e.g. ` (old)`, or an empty string if the answer is not known to be wrong.
fn format_mistake_suffix(request: &TrackedRequest) -> String {
    match request.verdict.name_mistake() {
        Some(mistake) => format!(" ({mistake})"),
        None => String::new(),
    }
}

impl SentenceTone {
    /// Returns the style of an answer. Only an answer that is known to be right is a success.
    pub const fn from_verdict(verdict: AnswerVerdict) -> Self {
        match verdict {
            AnswerVerdict::Right => Self::Good,
            AnswerVerdict::Unchecked => Self::Plain,
            AnswerVerdict::Old { .. } | AnswerVerdict::Wrong => Self::Bad,
        }
    }
}

/// Gives a successful status the style of the worst answer among `requests`.
fn apply_verdicts(mut status: SentencePart, requests: &[TrackedRequest]) -> SentencePart {
    for request in requests {
        if status.tone == SentenceTone::Good || request.verdict.name_mistake().is_some() {
            status.tone = SentenceTone::from_verdict(request.verdict);
        }
    }
    status
}

/// The copies of a request's entry that count toward a majority.
#[derive(Clone, Copy)]
struct CopyCount {
    total: usize,
    /// How many of them are on servers that are down.
    down: usize,
}

/// Counts the voters that have a request's entry on disk, and those of them that are down in `row`.
fn count_copies(request: &TrackedRequest, row: &StoryRow) -> CopyCount {
    let holders: Vec<_> = request.voters_with_copy().collect();
    let servers = row.lifelines.iter();
    let down_holders =
        servers.filter(|server| server.role == LifelineRole::Down && holders.contains(&server.id));
    CopyCount {
        total: holders.len(),
        down: down_holders.count(),
    }
}

/// Returns e.g. `, 3 copies` or `, 3 copies (1 down)`. Returns an empty string if there is no copy,
/// or if the request is not a plain write.
fn format_copies_suffix(request: &TrackedRequest, copies: CopyCount) -> String {
    if copies.total == 0 || !matches!(request.content, RequestContent::Write(_)) {
        return String::new();
    }

    // The lifeline of a server that is down doesn't show its copy, so the text mentions it.
    let total = format_count(copies.total, "copy", "copies");
    match copies.down {
        0 => format!(", {total}"),
        down => format!(", {total} ({down} down)"),
    }
}

/// Returns the texts that can follow a request's status, e.g. `, 3 copies`. The last one is usually
/// empty, so that a narrow view can leave the detail out.
fn format_status_detail_variants(request: &TrackedRequest, row: &StoryRow) -> Wordings {
    let status = request.status();
    let copies = count_copies(request, row);

    // Only a broken rule allows a committed write without copies, so this is never left out.
    let is_plain_write = matches!(request.content, RequestContent::Write(_));
    if is_plain_write && status == RequestStatus::Committed && copies.total == 0 {
        return Wordings::from([", 0 copies".to_owned()]);
    }

    let copies_suffix = format_copies_suffix(request, copies);
    let mut details = match (status, &request.answer) {
        (RequestStatus::Pending, _) => format_pending_details(request, copies, copies_suffix),
        (RequestStatus::Committed, Some(RequestAnswer::Unknown)) => Wordings::from([
            format!("{copies_suffix}. The client got no answer"),
            copies_suffix,
        ]),
        (RequestStatus::Committed | RequestStatus::Done, Some(RequestAnswer::Done(answer)))
            if is_answer_worth_showing(request, answer) =>
        {
            let remark = format_mistake_suffix(request);
            Wordings::from([
                format!("{copies_suffix}. Answer: {answer}{remark}"),
                format!(": {answer}{remark}"),
            ])
        }
        (RequestStatus::Committed, _) => Wordings::from([copies_suffix]),
        (RequestStatus::Refused, _) if request.is_committed() => {
            Wordings::from([" by its session".to_owned()])
        }
        (RequestStatus::Doomed | RequestStatus::Lost, Some(RequestAnswer::Done(_))) => {
            Wordings::from([", although the client got ok".to_owned(), " after ok".to_owned()])
        }
        _ => Wordings::default(),
    };
    details.push(String::new());
    details
}

/// True if an answer adds something to the status. The usual answer to a write does not, and the
/// value of a read is shown in place of the status.
fn is_answer_worth_showing(request: &TrackedRequest, answer: &str) -> bool {
    let is_usual_answer = matches!(answer, "" | "ok");
    let is_read_or_membership_change = matches!(
        request.content,
        RequestContent::Read(..) | RequestContent::Members(_)
    );
    !is_usual_answer && !is_read_or_membership_change
}

/// Returns what a pending request waits for, e.g. `, 2 copies, needs 3`.
fn format_pending_details(request: &TrackedRequest, copies: CopyCount, copies_suffix: String) -> Wordings {
    if request.is_withheld() {
        return Wordings::from([format!("{copies_suffix}, but of an old term"), copies_suffix]);
    }
    if copies_suffix.is_empty() {
        return Wordings::from([copies_suffix]);
    }
    let Some(needed) = request.copies_needed() else {
        return Wordings::from([copies_suffix]);
    };

    // Without an explanation, enough copies would seem to contradict the status.
    if copies.total >= needed {
        return Wordings::from([format!("{copies_suffix}, but too few replies yet")]);
    }

    let mut details = Wordings::default();
    if copies.down == 0 {
        details.push(format!(", with {} of the {needed} copies it needs", copies.total));
    }
    details.push(format!("{copies_suffix}, needs {needed}"));
    details.push(copies_suffix);
    details
}

/// Builds a sentence for each pair of a beginning and a detail, e.g. `x=4 at S3` + `: ` +
/// `committed` + `, 3 copies`. The result matters most, so it is in all of them.
pub(super) fn build_result_sentence_variants(
    beginnings: &[StyledSentence],
    separator: &str,
    result: &SentencePart,
    details: &[String],
) -> Wordings<StyledSentence> {
    let mut sentences = Wordings::default();
    for beginning in beginnings {
        for detail in details {
            let ending = styled_part(format!("{}{detail}", result.text), result.tone);
            sentences.push([&beginning[..], &[plain_part(separator), ending]].concat());
        }
    }
    sentences
}

/// Describes the command that sent a request, e.g. `You write x=4 at S3`.
pub(super) fn describe_request_command(request: &TrackedRequest, row: &StoryRow) -> Wordings<StyledSentence> {
    let at_server = match request.node {
        Some(server) => format!(" at {}", row.names.of(server)),
        None => String::new(),
    };

    match &request.content {
        RequestContent::Write(_) => {
            let client_writes = if row.is_scripted {
                "A client writes "
            } else {
                "You write "
            };
            let name = format_request_name(request);
            let command = styled_part(request.full_command.as_ref().unwrap_or(&name.text), name.tone);
            Wordings::from([
                vec![plain_part(client_writes), command, plain_part(&at_server)],
                vec![name, plain_part(&at_server)],
            ])
        }
        RequestContent::Read(key, way) => {
            let client_reads = if row.is_scripted {
                "A client reads "
            } else {
                "You read "
            };
            let by_method = match way {
                ReadWay::Index => "",
                ReadWay::Log => " by log",
                ReadWay::Lease => " by lease",
                ReadWay::Local => " locally",
            };
            Wordings::from([
                vec![plain_part(format!("{client_reads}{key}{at_server}{by_method}"))],
                vec![plain_part(format!("Read {key}{at_server}{by_method}"))],
            ])
        }
        // All other requests use the narrator's line for their command.
        RequestContent::InSession(_)
        | RequestContent::Retry(_)
        | RequestContent::Members(_)
        | RequestContent::Transfer(_)
        | RequestContent::Other(_) => {
            let [long, short] = capitalized_line_texts(&row.head_line, &row.names).map(plain_part);
            Wordings::from([vec![long], vec![short], vec![format_request_name(request)]])
        }
    }
}

/// Describes a request with its status, e.g. `You write x=4 at S3: committed, 3 copies`.
pub(super) fn describe_request(request: &TrackedRequest, row: &StoryRow) -> Wordings<StyledSentence> {
    let commands = describe_request_command(request, row);

    // The user needs the number of a new session for the next command, so it is never left out.
    if matches!(request.content, RequestContent::Other(_))
        && let Some(RequestAnswer::Done(session_number)) = &request.answer
        && !session_number.is_empty()
    {
        let result = styled_part(session_number, SentenceTone::Good);
        return build_result_sentence_variants(&commands, ": ", &result, &[String::new()]);
    }

    let result = match (&request.content, request.status()) {
        // The leader answers when it begins the transfer, not when the transfer has succeeded.
        (RequestContent::Transfer(_), RequestStatus::Done) => styled_part("started", SentenceTone::Good),
        (_, status) => format_read_result(request).unwrap_or_else(|| status.styled_label()),
    };
    build_result_sentence_variants(
        &commands,
        ": ",
        &apply_verdicts(result, std::slice::from_ref(request)),
        &format_status_detail_variants(request, row),
    )
}

/// Names one or more requests as the subject of a sentence, e.g. `x=1, x=2 and x=3` and
/// `x=1 … x=3`.
pub(super) fn name_requests_as_sentence_subject(requests: &[TrackedRequest]) -> Wordings<StyledSentence> {
    let count = requests.len();
    let first = &requests[0];
    let last = &requests[count - 1];

    let mut variants = Wordings::default();
    let is_first_try = last.was_retried && !matches!(last.content, RequestContent::Retry(_));
    if is_first_try {
        variants.push(vec![plain_part("The first try of "), format_request_name(last)]);
    } else if count <= NAMED_MAX {
        variants.push(join_parts_with_and(
            requests.iter().map(format_request_name).collect(),
        ));
    }

    if count > 2 {
        variants.push(vec![
            format_request_name(first),
            plain_part(" … "),
            format_request_name(last),
        ]);
    }
    variants
}

/// Describes the common status of one or more requests without their commands, e.g.
/// `x=1 and x=2 are committed, 3 copies`.
pub(super) fn describe_shared_request_status(
    requests: &[TrackedRequest],
    row: &StoryRow,
) -> Wordings<StyledSentence> {
    let count = requests.len();
    let last = &requests[count - 1];
    if let Some(read_result) = format_read_result(last) {
        return Wordings::from([vec![plain_part("The read returns: "), read_result]]);
    }

    // Show a detail only if it is true of every request.
    let mut common_details = format_status_detail_variants(last, row).to_vec();
    for request in &requests[..count - 1] {
        let details = format_status_detail_variants(request, row);
        common_details.retain(|detail| details.contains(detail));
    }
    common_details.push(String::new());

    let subjects = name_requests_as_sentence_subject(requests);
    let predicate = apply_verdicts(last.status().styled_label_with_verb(count), requests);
    build_result_sentence_variants(&subjects, " ", &predicate, &common_details)
}
