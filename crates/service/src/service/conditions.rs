//! `If-Match` and `If-None-Match` (RFC 9110, section 13).

use axum::http::header::IF_MATCH;
use axum::http::{HeaderMap, HeaderValue};
use headers::{ETag, Header, HeaderMapExt, IfMatch, IfNoneMatch};
use raft_consensus::types::LogIndex;

use super::failure::RequestError;
use super::store::Condition;
use super::tags::EtagMapping;

fn typed(tag: &str) -> ETag {
    tag.parse().expect("digits in quotes are a tag")
}

/// The conditions of a request.
pub(super) struct EtagPreconditions {
    required: Option<IfMatch>,
    excluded: Option<IfNoneMatch>,
    /// The number in `If-Match`, if that is all it has.
    number: Option<u64>,
}

impl EtagPreconditions {
    pub(super) fn of(headers: &HeaderMap) -> Result<Self, RequestError> {
        let (required, excluded) = (read::<IfMatch>(headers)?, read::<IfNoneMatch>(headers)?);
        let number = headers
            .get(IF_MATCH)
            .and_then(|value| value.to_str().ok()?.trim_matches('"').parse().ok())
            .filter(|number| required == Some(typed(&format!("\"{number}\"")).into()));
        Ok(Self {
            required,
            excluded,
            number,
        })
    }

    /// Returns the equivalent condition of the store, or `None` if that needs a read first.
    pub(super) fn direct(&self, etags: EtagMapping) -> Option<Condition> {
        match (&self.required, &self.excluded) {
            (None, None) => Some(Condition::None),
            (None, Some(excluded)) if *excluded == IfNoneMatch::any() => Some(Condition::Missing),
            (Some(required), None) if required.is_any() => Some(Condition::Exists),
            (Some(_), None) => Some(Condition::Written(etags.index(self.number?))),
            (_, Some(_)) => None,
        }
    }

    /// A program can also name the index itself. A cache never does that.
    pub(super) fn passes_if_match(&self, etags: EtagMapping, written: LogIndex) -> bool {
        let names = [etags, EtagMapping::default()].map(|etags| typed(&etags.tag(written)));
        self.required
            .as_ref()
            .is_none_or(|required| names.iter().any(|name| required.precondition_passes(name)))
    }

    pub(super) fn passes_if_none_match(&self, etags: EtagMapping, written: LogIndex) -> bool {
        self.excluded
            .as_ref()
            .is_none_or(|excluded| excluded.precondition_passes(&typed(&etags.tag(written))))
    }

    /// True if a key may be changed. `written` is `None` if it has no value.
    fn allow(&self, etags: EtagMapping, written: Option<LogIndex>) -> bool {
        written.map_or(self.required.is_none(), |written| {
            self.passes_if_match(etags, written) && self.passes_if_none_match(etags, written)
        })
    }

    /// Returns the same as a condition of the store. `written` must be from a linearizable read after the
    /// request has arrived. Each later value gets a new tag, which the client can't have named.
    pub(super) fn assuming(&self, etags: EtagMapping, written: Option<LogIndex>) -> Condition {
        if !self.allow(etags, written) {
            // No value has this index.
            return Condition::Written(LogIndex::GENESIS);
        }

        match self.required.as_ref().zip(written) {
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

/// Refuses malformed tags, which `headers` would ignore. Shells often remove the quotes.
fn read<H: Header>(headers: &HeaderMap) -> Result<Option<H>, RequestError> {
    let name = H::name();
    let values = headers.get_all(name);
    let is_any = values.iter().map(HeaderValue::as_bytes).eq([b"*"]);
    if !is_any && !values.iter().all(|value| is_list_of_tags(value.as_bytes())) {
        return Err(RequestError::bad_request(format!(
            "`{name}` must be `*` or an ETag such as `\"17\"`"
        )));
    }
    Ok(headers.contains_key(name).then(|| headers.typed_get()).flatten())
}
