//! Refuses writes with unsupported headers, parameters or bodies. If the service ignored them, it would
//! not do what the client asked for.

use axum::http::header::{
    CONTENT_ENCODING, CONTENT_RANGE, IF_MATCH, IF_NONE_MATCH, IF_RANGE, IF_UNMODIFIED_SINCE, RANGE,
    TRANSFER_ENCODING,
};
use axum::http::{HeaderName, Method, StatusCode, request};
use hyper::body::Body;

use super::failure::RequestError;
use super::keys::{ACKNOWLEDGED, SERIAL, SESSION};
use crate::http_server::RequestBody;

/// Fails if a request changes something, and has an unsupported header, parameter or body.
pub(super) fn reject_unsupported_write(
    head: &request::Parts,
    body: &RequestBody,
) -> Result<(), RequestError> {
    if head.method.is_safe() {
        return Ok(());
    }
    let is_for_key = head.uri.path().starts_with("/kv/");

    for (name, value) in &head.headers {
        if let Some(advice) = unsupported_header_advice(name, is_for_key) {
            return Err(RequestError::bad_request(format!(
                "the header `{name}` is not supported here; {advice}"
            )));
        }
        if name == CONTENT_ENCODING && !value.as_bytes().eq_ignore_ascii_case(b"identity") {
            let reason =
                "the service does not decode values; leave out `content-encoding` to store these bytes";
            return Err(RequestError::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, reason));
        }
        if name == TRANSFER_ENCODING && !value.as_bytes().eq_ignore_ascii_case(b"chunked") {
            return Err(RequestError::bad_request(
                "the only supported `transfer-encoding` is `chunked`",
            ));
        }
    }

    // Some clients send `{}` with each POST.
    let takes_no_body = head.method == Method::DELETE || (head.method == Method::POST && !is_for_key);
    if takes_no_body && body.size_hint().lower() > "{}".len() as u64 {
        return Err(RequestError::bad_request(
            "only a PUT has a body; `GET /` lists the parameters of this request",
        ));
    }
    reject_unknown_query_parameters(head)
}

/// Returns advice for the client if a write must not have this header.
fn unsupported_header_advice(name: &HeaderName, is_for_key: bool) -> Option<&'static str> {
    let text = name.as_str();
    if [CONTENT_RANGE, RANGE, IF_RANGE].contains(name) {
        Some("a value is changed only as a whole")
    } else if name == IF_UNMODIFIED_SINCE {
        Some("values have no dates, so use `If-Match`")
    } else if [IF_MATCH, IF_NONE_MATCH].contains(name) && !is_for_key {
        Some("only keys have conditions")
    } else if text == "x-http-method-override" {
        Some("use the method itself")
    } else if text.starts_with("raft-") && ![SESSION, SERIAL, ACKNOWLEDGED].contains(&text) {
        Some("a session uses `Raft-Session`, `Raft-Serial` and `Raft-Acknowledged`")
    } else {
        None
    }
}

/// Fails if the query string has a parameter that the path does not support.
fn reject_unknown_query_parameters(head: &request::Parts) -> Result<(), RequestError> {
    let Some(query) = head.uri.query() else {
        return Ok(());
    };
    // A client may use one URL for reads and writes. Each write is as strong as the strongest read.
    let (allowed, advice): (&[&str], _) = match head.uri.path().split('/').nth(1) {
        Some("kv") => (&["read"], "in a key, write `?` as `%3F`"),
        Some("sessions") => (&["timeout"], "the only one is `timeout`"),
        Some("members") => (&["token", "force"], "`GET /` lists them"),
        Some(_) | None => (&[], "there are none"),
    };

    let mut names = query.split('&').filter_map(|pair| pair.split('=').next());
    match names.find(|name| !name.is_empty() && !allowed.contains(name)) {
        Some(name) => Err(RequestError::bad_request(format!(
            "`{name}` is not a parameter of this request; {advice}"
        ))),
        None => Ok(()),
    }
}
