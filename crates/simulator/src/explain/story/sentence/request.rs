//! The words for a request, and for what has become of it.

use raft_consensus::ReadWay;

use super::{SentencePart, SentenceTone, StyledSentence, counted, entry, forms, listed, piece, plain};
use crate::explain::line_facts::{LifelineRole, RequestAnswer, RequestContent};
use crate::explain::story::row::StoryRow;
use crate::explain::story::row_content::{RequestStatus, TrackedRequest};

/// Maximum number of writes that one row names.
const NAMED_MAX: usize = 12;

impl RequestStatus {
    /// Returns the word that each view has for it.
    pub fn word(self) -> SentencePart {
        match self {
            Self::Waits => piece("pending", SentenceTone::Waiting),
            Self::Unanswered => piece("no answer", SentenceTone::Waiting),
            Self::Refused => piece("refused", SentenceTone::Bad),
            Self::Done => piece("ok", SentenceTone::Good),
            Self::Committed => piece("committed", SentenceTone::Good),
            Self::Doomed => piece("will be lost", SentenceTone::Bad),
            Self::Lost => piece("lost", SentenceTone::Bad),
        }
    }

    /// Returns the same as the end of a sentence about this number of requests: `are lost`.
    pub fn predicate(self, count: usize) -> SentencePart {
        let SentencePart { text, tone } = self.word();
        let text = match (self, count) {
            (Self::Doomed, _) => text,
            (Self::Unanswered, 1) => format!("gets {text}"),
            (Self::Unanswered, _) => format!("get {text}"),
            (_, 1) => format!("is {text}"),
            (_, _) => format!("are {text}"),
        };
        SentencePart { text, tone }
    }
}

/// Names a request at the beginning of a sentence.
fn name(request: &TrackedRequest) -> SentencePart {
    match (&request.content, &request.entry) {
        (RequestContent::Write(_), Some(own)) => entry(own, request.status() == RequestStatus::Committed),
        (
            RequestContent::Write(name)
            | RequestContent::InSession(name)
            | RequestContent::Members(name)
            | RequestContent::Transfer(name)
            | RequestContent::Other(name),
            _,
        ) => plain(name),
        (RequestContent::Retry(name), _) if request.is_repeated => {
            plain(format!("An earlier retry of {name}"))
        }
        (RequestContent::Retry(name), _) => plain(format!("The retry of {name}")),
        (RequestContent::Read(key, _), _) => plain(format!("The read of {key}")),
    }
}

/// Returns what a read has found.
fn found(request: &TrackedRequest) -> Option<SentencePart> {
    let (RequestContent::Read(key, _), Some(RequestAnswer::Done(value))) =
        (&request.content, &request.answer)
    else {
        return None;
    };
    let value = if value.is_empty() { "empty" } else { value };
    Some(piece(format!("{key} is {value}"), SentenceTone::Good))
}

/// Returns the words that can follow the status, longest first.
fn details(request: &TrackedRequest, row: &StoryRow) -> Vec<String> {
    // A lifeline that is down has no sign for its copy.
    let down = row.lifelines.iter().filter(|own| own.role == LifelineRole::Down);
    let holders: Vec<_> = request.counted_holders().collect();
    let count = holders.len();
    let down = down.filter(|own| holders.contains(&own.id)).count();
    let is_all_up = down == 0;
    let copies = match down {
        _ if count == 0 || !matches!(request.content, RequestContent::Write(_)) => String::new(),
        0 => format!(", {}", counted(count, "copy", "copies")),
        down => format!(", {} ({down} down)", counted(count, "copy", "copies")),
    };

    // Only a broken rule allows this, so it is never left out.
    if count == 0
        && request.status() == RequestStatus::Committed
        && matches!(request.content, RequestContent::Write(_))
    {
        return vec![", 0 copies".to_owned()];
    }

    let mut details = match (request.status(), &request.answer) {
        (RequestStatus::Waits, _) if request.is_withheld() => {
            vec![format!("{copies}, but of an old term"), copies]
        }
        (RequestStatus::Waits, _) => match request.needs().filter(|_| !copies.is_empty()) {
            Some(needs) if count < needs && is_all_up => vec![
                format!(", with {count} of the {needs} copies it needs"),
                format!("{copies}, needs {needs}"),
                copies,
            ],
            Some(needs) if count < needs => vec![format!("{copies}, needs {needs}"), copies],
            // Alone, a sufficient number of copies would contradict the status.
            Some(_) => vec![format!("{copies}, but too few replies yet")],
            None => vec![copies],
        },
        (RequestStatus::Committed, Some(RequestAnswer::Unknown)) => {
            vec![format!("{copies}. The client got no answer"), copies]
        }
        // The usual answer to a write adds nothing.
        (RequestStatus::Committed | RequestStatus::Done, Some(RequestAnswer::Done(value)))
            if !matches!(&**value, "" | "ok")
                && !matches!(
                    request.content,
                    RequestContent::Read(..) | RequestContent::Members(_)
                ) =>
        {
            vec![format!("{copies}. Answer: {value}"), format!(": {value}")]
        }
        (RequestStatus::Committed, _) => vec![copies],
        (RequestStatus::Refused, _) if request.is_committed() => vec![" by its session".to_owned()],
        (RequestStatus::Lost, Some(RequestAnswer::Done(_))) => {
            vec![", although the client got ok".to_owned(), " after ok".to_owned()]
        }
        _ => Vec::new(),
    };
    details.push(String::new());
    details
}

/// Returns each head with each detail. The result matters most, so it is in all of them.
pub(super) fn combined(
    heads: &[StyledSentence],
    joint: &str,
    result: &SentencePart,
    details: &[String],
) -> Vec<StyledSentence> {
    let mut sentences = Vec::new();
    for head in heads {
        for detail in details {
            let end = piece(format!("{}{detail}", result.text), result.tone);
            sentences.push([&head[..], &[plain(joint), end]].concat());
        }
    }
    sentences
}

/// Returns the words for its command, longest first.
pub(super) fn heads(request: &TrackedRequest, row: &StoryRow) -> Vec<StyledSentence> {
    let at = request
        .node
        .map(|node| format!(" at {}", row.names.of(node)))
        .unwrap_or_default();
    let [writes, reads] = if row.is_scripted {
        ["A client writes ", "A client reads "]
    } else {
        ["You write ", "You read "]
    };
    match &request.content {
        RequestContent::Write(_) => vec![
            vec![plain(writes), name(request), plain(&at)],
            vec![name(request), plain(&at)],
        ],
        RequestContent::Read(key, way) => {
            let way = match way {
                ReadWay::Index => "",
                ReadWay::Log => " by log",
                ReadWay::Lease => " by lease",
            };
            vec![
                vec![plain(format!("{reads}{key}{at}{way}"))],
                vec![plain(format!("Read {key}{at}{way}"))],
            ]
        }
        RequestContent::InSession(_)
        | RequestContent::Retry(_)
        | RequestContent::Members(_)
        | RequestContent::Transfer(_)
        | RequestContent::Other(_) => {
            let [long, short] = forms(&row.head, &row.names).map(plain);
            vec![vec![long], vec![short], vec![name(request)]]
        }
    }
}

pub(super) fn of_request(request: &TrackedRequest, row: &StoryRow) -> Vec<StyledSentence> {
    // The user needs the number of a new session for the next command, so it is never left out.
    if let (RequestContent::Other(_), Some(RequestAnswer::Done(number))) = (&request.content, &request.answer)
        && !number.is_empty()
    {
        return combined(
            &heads(request, row),
            ": ",
            &piece(number, SentenceTone::Good),
            &[String::new()],
        );
    }

    let result = match (&request.content, request.status()) {
        (RequestContent::Transfer(_), RequestStatus::Done) => piece("started", SentenceTone::Good),
        (_, status) => found(request).unwrap_or_else(|| status.word()),
    };
    combined(&heads(request, row), ": ", &result, &details(request, row))
}

/// Names the requests of a row of results, longest first.
pub(super) fn heads_of_results(requests: &[TrackedRequest]) -> Vec<StyledSentence> {
    let count = requests.len();
    let last = &requests[count - 1];

    let mut heads = Vec::new();
    if last.is_repeated && !matches!(last.content, RequestContent::Retry(_)) {
        heads.push(vec![plain("The first try of "), name(last)]);
    } else if count <= NAMED_MAX {
        heads.push(listed(requests.iter().map(name).collect()));
    }
    if count > 2 {
        heads.push(vec![name(&requests[0]), plain(" … "), name(last)]);
    }
    heads
}

pub(super) fn of_results(requests: &[TrackedRequest], row: &StoryRow) -> Vec<StyledSentence> {
    let count = requests.len();
    let last = &requests[count - 1];
    if let Some(found) = found(last) {
        return vec![vec![plain("The read returns: "), found]];
    }

    // A detail must be true of each one.
    let mut common = details(last, row);
    for other in &requests[..count - 1] {
        let own = details(other, row);
        common.retain(|detail| own.contains(detail));
    }
    common.push(String::new());
    combined(
        &heads_of_results(requests),
        " ",
        &last.status().predicate(count),
        &common,
    )
}
