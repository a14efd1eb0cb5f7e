//! `If-Match` and `If-None-Match` (RFC 9110, section 13).

use axum::http::header::IF_MATCH;
use axum::http::{HeaderMap, HeaderValue};
use headers::{ETag, Header, HeaderMapExt, IfMatch, IfNoneMatch};
use raft_consensus::types::LogIndex;

use super::failure::RequestError;
use super::store::Condition;
use super::tags::EtagMapping;

fn parse_etag(tag: &str) -> ETag {
    tag.parse().expect("digits in quotes are a tag")
}

/// The conditions of a request.
pub(super) struct EtagPreconditions {
    if_match: Option<IfMatch>,
    if_none_match: Option<IfNoneMatch>,
    /// The number in `If-Match`, if that header is a single numeric tag.
    number: Option<u64>,
}

impl EtagPreconditions {
    pub(super) fn from_headers(headers: &HeaderMap) -> Result<Self, RequestError> {
        let if_match = parse_header::<IfMatch>(headers)?;
        let if_none_match = parse_header::<IfNoneMatch>(headers)?;

        let number = headers
            .get(IF_MATCH)
            .and_then(|value| value.to_str().ok()?.trim_matches('"').parse().ok())
            .filter(|number| if_match == Some(parse_etag(&format!("\"{number}\"")).into()));
        Ok(Self {
            if_match,
            if_none_match,
            number,
        })
    }

    /// Returns the equivalent condition of the store, or `None` if that needs a read first.
    pub(super) fn to_condition_without_read(&self, etags: EtagMapping) -> Option<Condition> {
        match (&self.if_match, &self.if_none_match) {
            (None, None) => Some(Condition::None),
            (None, Some(if_none_match)) if *if_none_match == IfNoneMatch::any() => Some(Condition::Missing),
            (Some(if_match), None) if if_match.is_any() => Some(Condition::Exists),
            (Some(_), None) => Some(Condition::Written(etags.index_for_number(self.number?))),
            (_, Some(_)) => None,
        }
    }

    /// True if the value written at `written` meets `If-Match`. The header can name its `ETag` or its plain
    /// log index. A program may use the index, but a cache never does.
    pub(super) fn passes_if_match(&self, etags: EtagMapping, written: LogIndex) -> bool {
        let accepted_tags = [etags, EtagMapping::default()].map(|etags| parse_etag(&etags.etag(written)));
        self.if_match.as_ref().is_none_or(|if_match| {
            accepted_tags
                .iter()
                .any(|name| if_match.precondition_passes(name))
        })
    }

    pub(super) fn passes_if_none_match(&self, etags: EtagMapping, written: LogIndex) -> bool {
        self.if_none_match
            .as_ref()
            .is_none_or(|if_none_match| if_none_match.precondition_passes(&parse_etag(&etags.etag(written))))
    }

    /// True if a key may be changed. `written` is `None` if it has no value.
    fn allow_change(&self, etags: EtagMapping, written: Option<LogIndex>) -> bool {
        let Some(written) = written else {
            return self.if_match.is_none();
        };
        self.passes_if_match(etags, written) && self.passes_if_none_match(etags, written)
    }

    /// Returns the equivalent condition of the store, given the index of the key's current value.
    ///
    /// `written` must be from a linearizable read after the request has arrived. Each later value gets a new
    /// tag, which the client can't have named.
    pub(super) fn to_condition_after_read(&self, etags: EtagMapping, written: Option<LogIndex>) -> Condition {
        if !self.allow_change(etags, written) {
            // No value has this index, so the store refuses the change.
            return Condition::Written(LogIndex::GENESIS);
        }

        match self.if_match.as_ref().zip(written) {
            None => Condition::None,
            Some((tags, _)) if tags.is_any() => Condition::Exists,
            Some((_, written)) => Condition::Written(written),
        }
    }
}

/// True for a list of at least one tag, such as `"1", W/"2"`. A tag can contain commas.
fn is_list_of_tags(value: &[u8]) -> bool {
    let mut is_quoted = false;
    let items = value.split(|byte| {
        is_quoted ^= *byte == b'"';
        *byte == b',' && !is_quoted
    });
    let mut tags = items
        .map(<[u8]>::trim_ascii)
        .filter(|item| !item.is_empty())
        .peekable();
    let is_tag = |item: &[u8]| String::from_utf8_lossy(item).parse::<ETag>().is_ok();
    tags.peek().is_some() && tags.all(is_tag)
}

/// Parses a header. Refuses malformed tags, which the crate `headers` would ignore.
/// Shells often remove the quotes.
fn parse_header<H: Header>(headers: &HeaderMap) -> Result<Option<H>, RequestError> {
    let name = H::name();
    let values = headers.get_all(name);
    let is_any = values.iter().map(HeaderValue::as_bytes).eq([b"*"]);
    if !is_any && !values.iter().all(|value| is_list_of_tags(value.as_bytes())) {
        return Err(RequestError::bad_request(format!(
            "`{name}` must be `*` or an ETag such as `\"17\"`"
        )));
    }

    if !headers.contains_key(name) {
        return Ok(None);
    }
    Ok(headers.typed_get())
}
