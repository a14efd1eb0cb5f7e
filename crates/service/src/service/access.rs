//! Access control for requests.

use std::net::IpAddr;

use axum::http::header::{AUTHORIZATION, HOST, ORIGIN};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, Method, StatusCode, request};

use super::failure::RequestError;

pub(super) struct AccessControl {
    pub(super) token: Option<String>,
    pub(super) is_open_to_join: bool,
    pub(super) are_reads_private: bool,
    /// The addresses of this server, as its options name them.
    pub(super) addresses: [String; 2],
}

impl AccessControl {
    /// `is_local` is true if the connection comes from this computer.
    pub(super) fn check(&self, request: &request::Parts, is_local: bool) -> Result<(), RequestError> {
        let is_read = matches!(request.method, Method::GET | Method::HEAD);
        if is_read && matches!(request.uri.path(), "/health" | "/ready") {
            return Ok(());
        }
        match &self.token {
            Some(_) if is_read && !self.are_reads_private => Ok(()),
            Some(token) => check_token(token, &request.headers),
            None => self.check_source(request, is_read, is_local).map_err(|reason| {
                RequestError::new(
                    StatusCode::FORBIDDEN,
                    format!("{reason}, because it has no --token-file"),
                )
            }),
        }
    }

    /// Without a token, programs on this computer are trusted. But a browser or a proxy acts for others.
    fn check_source(
        &self,
        request: &request::Parts,
        is_read: bool,
        is_local: bool,
    ) -> Result<(), &'static str> {
        let text = |name| {
            request
                .headers
                .get(name)
                .map(|value| value.to_str().unwrap_or_default())
        };
        let (host, origin) = (text(HOST), text(ORIGIN));
        let is_forwarding = |name: &str| name.contains("forwarded") || name.ends_with("-ip") || name == "via";
        let is_join = request.method == Method::POST && request.uri.path() == "/members";
        if (is_local || origin.is_some()) && host.is_some_and(|host| !self.is_own(host)) {
            Err("use the IP address of this server. It does not answer to the name in `Host`")
        } else if is_read {
            Ok(())
        } else if origin.is_some_and(|origin| host.is_none() || origin.strip_prefix("http://") != host) {
            Err("web pages can't change this cluster")
        } else if request.headers.keys().any(|name| is_forwarding(name.as_str())) {
            Err("requests through a proxy can't change this cluster")
        } else if is_local || is_join && self.is_open_to_join {
            Ok(())
        } else {
            Err("only computers with a server can change this cluster")
        }
    }

    /// False for a name that a stranger could own and point at this computer (DNS rebinding).
    fn is_own(&self, host: &str) -> bool {
        let name_in = |address: &str| {
            address
                .parse::<Authority>()
                .ok()
                .map(|address| address.host().to_ascii_lowercase())
        };
        name_in(host).is_some_and(|name| {
            name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
                || !name.contains('.')
                || matches!(name.rsplit('.').next(), Some("localhost" | "local"))
                || self
                    .addresses
                    .iter()
                    .any(|own| name_in(own).as_ref() == Some(&name))
        })
    }
}

/// The name of the scheme ignores case (RFC 9110, section 11.1).
fn check_token(token: &str, headers: &HeaderMap) -> Result<(), RequestError> {
    let given = headers
        .get(AUTHORIZATION)
        .and_then(|given| given.as_bytes().split_at_checked("Bearer ".len()));
    let reason = match given.filter(|(scheme, _)| scheme.eq_ignore_ascii_case(b"Bearer ")) {
        Some((_, given)) if is_same(given.trim_ascii(), token.as_bytes()) => return Ok(()),
        Some(_) => "this is not the secret of this cluster. Use the --token-file of its servers",
        None => {
            "such requests need the secret of this cluster: --token-file FILE, or the header \
             `Authorization: Bearer SECRET`"
        }
    };
    Err(RequestError::new(StatusCode::UNAUTHORIZED, reason))
}

/// Compares in a time that does not depend on the first difference.
fn is_same(one: &[u8], other: &[u8]) -> bool {
    let differences = one
        .iter()
        .zip(other)
        .fold(0, |all, (one, other)| all | (one ^ other));
    one.len() == other.len() && differences == 0
}
