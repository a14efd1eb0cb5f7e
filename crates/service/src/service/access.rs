//! Access control for requests.

use std::net::IpAddr;

use axum::http::header::{AUTHORIZATION, HOST, ORIGIN};
use axum::http::uri::Authority;
use axum::http::{HeaderMap, Method, StatusCode, request};

use super::failure::RequestError;

/// Decides which requests are allowed: by the cluster's secret, or without one by where they come from.
pub(super) struct AccessControl {
    pub(super) token: Option<String>,
    pub(super) is_open_to_join: bool,
    /// True if reads need no token although the server has one.
    pub(super) are_reads_open: bool,
    /// The addresses of this server, as its options name them.
    pub(super) addresses: [String; 2],
}

impl AccessControl {
    /// Fails if the request is not allowed. `is_local` is true if the connection comes from this computer.
    pub(super) fn authorize_request(
        &self,
        request: &request::Parts,
        is_local: bool,
    ) -> Result<(), RequestError> {
        let is_read = matches!(request.method, Method::GET | Method::HEAD);
        if is_read && matches!(request.uri.path(), "/health" | "/ready") {
            return Ok(());
        }
        match &self.token {
            Some(_) if is_read && self.are_reads_open => Ok(()),
            Some(token) => check_token(token, &request.headers),
            None => self
                .authorize_without_token(request, is_read, is_local)
                .map_err(|reason| {
                    RequestError::new(
                        StatusCode::FORBIDDEN,
                        format!("{reason}, because it has no --token-file"),
                    )
                }),
        }
    }

    /// Checks a request to a cluster without a token. Programs on this computer are trusted, except for
    /// browsers and proxies, which act for others.
    fn authorize_without_token(
        &self,
        request: &request::Parts,
        is_read: bool,
        is_local: bool,
    ) -> Result<(), &'static str> {
        let header_text = |name| {
            request
                .headers
                .get(name)
                .map(|value| value.to_str().unwrap_or_default())
        };
        let host = header_text(HOST);
        let origin = header_text(ORIGIN);

        // A web page can reach this server under a name of its own (DNS rebinding), even for reads.
        let may_be_local_or_browser = is_local || origin.is_some();
        if may_be_local_or_browser && host.is_some_and(|host| !self.is_trusted_host(host)) {
            return Err("use the IP address of this server. It does not answer to the name in `Host`");
        }

        // A proxy on this computer opens the port to other computers. Other clients reach a port that the
        // user has opened to them.
        let is_proxy_header =
            |name: &str| name.contains("forwarded") || name.ends_with("-ip") || name == "via";
        let is_proxied = request.headers.keys().any(|name| is_proxy_header(name.as_str()));
        if is_proxied && (is_local || !is_read) {
            return Err("this server answers no requests through a proxy");
        }
        if is_read {
            return Ok(());
        }

        let is_cross_origin =
            origin.is_some_and(|origin| host.is_none() || origin.strip_prefix("http://") != host);
        if is_cross_origin {
            return Err("web pages can't change this cluster");
        }

        let is_join = request.method == Method::POST && request.uri.path() == "/members";
        if is_local || (is_join && self.is_open_to_join) {
            Ok(())
        } else {
            Err("only computers with a server can change this cluster")
        }
    }

    /// False for a name that a stranger could own and point at this computer (DNS rebinding).
    fn is_trusted_host(&self, host: &str) -> bool {
        let host_name = |address: &str| {
            address
                .parse::<Authority>()
                .ok()
                .map(|address| address.host().to_ascii_lowercase())
        };
        let Some(name) = host_name(host) else {
            return false;
        };

        let is_ip_address = name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
        if is_ip_address {
            return true;
        }
        let is_local_name =
            !name.contains('.') || matches!(name.rsplit('.').next(), Some("localhost" | "local"));
        is_local_name
            || self
                .addresses
                .iter()
                .any(|address| host_name(address).as_ref() == Some(&name))
    }
}

/// Returns the secret in `Authorization: Bearer SECRET`. The scheme is case-insensitive (RFC 9110, section
/// 11.1).
fn bearer_token(headers: &HeaderMap) -> Option<&[u8]> {
    const SCHEME: &[u8] = b"Bearer ";

    let header = headers.get(AUTHORIZATION)?.as_bytes();
    let (scheme, secret) = header.split_at_checked(SCHEME.len())?;
    scheme.eq_ignore_ascii_case(SCHEME).then(|| secret.trim_ascii())
}

/// Fails unless the `Authorization` header has the cluster's secret.
fn check_token(token: &str, headers: &HeaderMap) -> Result<(), RequestError> {
    let reason = match bearer_token(headers) {
        Some(given) if constant_time_eq(given, token.as_bytes()) => return Ok(()),
        Some(_) => "this is not the secret of this cluster. Use the --token-file of its servers",
        None => {
            "this request needs the secret of this cluster: --token-file FILE, or the header \
             `Authorization: Bearer SECRET`"
        }
    };
    Err(RequestError::new(StatusCode::UNAUTHORIZED, reason))
}

/// Compares without stopping at the first difference, so that the timing does not reveal its position.
fn constant_time_eq(left: &[u8], right: &[u8]) -> bool {
    let differences = left
        .iter()
        .zip(right)
        .fold(0, |bits, (left, right)| bits | (left ^ right));
    left.len() == right.len() && differences == 0
}
