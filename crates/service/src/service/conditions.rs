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
        let if_match = parse_etag_condition_header::<IfMatch>(headers)?;
        let if_none_match = parse_etag_condition_header::<IfNoneMatch>(headers)?;

        // Keep the number only if the whole header is exactly that tag, such as `"17"`.
        let is_whole_header = |number: &u64| if_match == Some(parse_etag(&format!("\"{number}\"")).into());
        let number = headers
            .get(IF_MATCH)
            .and_then(|value| value.to_str().ok()?.trim_matches('"').parse().ok())
            .filter(is_whole_header);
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
            (Some(_), None) => {
                // The store can compare with one index, but not with a list of tags.
                let single_tag = self.number?;
                Some(Condition::Written(etags.index_for_number(single_tag)))
            }
            (_, Some(_)) => None,
        }
    }

    /// True if the value written at `written` meets `If-Match`. The header can name its `ETag` or its plain
    /// log index. A program may use the index, but a cache never does.
    pub(super) fn passes_if_match(&self, etags: EtagMapping, written: LogIndex) -> bool {
        // The default mapping gives the plain log index.
        let accepted_tags = [etags, EtagMapping::default()].map(|etags| parse_etag(&etags.etag(written)));
        self.if_match
            .as_ref()
            .is_none_or(|if_match| accepted_tags.iter().any(|tag| if_match.precondition_passes(tag)))
    }

    pub(super) fn passes_if_none_match(&self, etags: EtagMapping, written: LogIndex) -> bool {
        self.if_none_match
            .as_ref()
            .is_none_or(|if_none_match| if_none_match.precondition_passes(&parse_etag(&etags.etag(written))))
    }

    /// True if a key may be changed. `written` is `None` if it has no value.
    fn allows_change(&self, etags: EtagMapping, written: Option<LogIndex>) -> bool {
        let Some(written) = written else {
            return self.if_match.is_none();
        };
        self.passes_if_match(etags, written) && self.passes_if_none_match(etags, written)
    }

    /// Translates the headers into a condition of the store, after the key was read. `written` is the index
    /// of the entry that wrote its current value, or `None` if it has no value.
    ///
    /// `written` must be from a linearizable read after the request has arrived. Each later value gets a new
    /// tag, which the client can't have named.
    pub(super) fn to_condition_after_read(&self, etags: EtagMapping, written: Option<LogIndex>) -> Condition {
        /// No value is written at this index, so the store refuses the change.
        const NEVER_MET: Condition = Condition::Written(LogIndex::GENESIS);

        if !self.allows_change(etags, written) {
            return NEVER_MET;
        }

        // The headers hold now, but the key can change before the command is applied. A new value has none of
        // the tags that the client named, so only `If-Match` is checked again.
        let Some(if_match) = &self.if_match else {
            return Condition::None;
        };
        match written {
            Some(_) if if_match.is_any() => Condition::Exists,
            Some(written) => Condition::Written(written),
            // `allows_change` has ruled this out: `If-Match` fails for a key without a value.
            None => NEVER_MET,
        }
    }
}

/// True for a list of at least one tag, such as `"1", W/"2"`. A tag can contain commas.
fn is_list_of_tags(value: &[u8]) -> bool {
    // Split at the commas outside of quotes.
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
fn parse_etag_condition_header<H: Header>(headers: &HeaderMap) -> Result<Option<H>, RequestError> {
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
