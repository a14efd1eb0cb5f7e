//! Requests to the servers of a cluster over HTTP.

use std::io::ErrorKind;
use std::time::Duration;

use raft_play_files::recording::CONNECTION_REFUSED;
use ureq::http::Request;
use ureq::http::header::AUTHORIZATION;

/// Returns an HTTP client whose requests fail after `timeout`.
///
/// It returns a response with an error status as `Ok`, so that the caller can read the reason in the body.
pub fn agent(timeout: Duration) -> ureq::Agent {
    agent_with_secret(timeout, None)
}

/// Like [`agent`], but sends the cluster's secret as a bearer token with each request.
pub fn agent_with_secret(timeout: Duration, secret: Option<&str>) -> ureq::Agent {
    let header = secret.map(|secret| format!("Bearer {secret}"));
    let authorize = move |mut request: Request<ureq::SendBody>, next: ureq::middleware::MiddlewareNext| {
        if let Some(header) = &header {
            request
                .headers_mut()
                .insert(AUTHORIZATION, header.parse().map_err(ureq::http::Error::from)?);
        }
        next.handle(request)
    };
    ureq::Agent::config_builder()
        // Servers reach each other directly. A proxy from the environment is for the internet.
        .proxy(None)
        .middleware(authorize)
        .timeout_global(Some(timeout))
        .http_status_as_error(false)
        .build()
        .into()
}

/// Returns the base URL of a server, without a trailing slash. `host:7101/` becomes `http://host:7101`.
pub fn base_url(server: &str) -> String {
    let server = server.trim_end_matches('/');
    if server.contains("://") {
        server.to_owned()
    } else {
        format!("http://{server}")
    }
}

/// The address of a server has neither a port nor a protocol.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("the port is missing. A server prints its address, such as {0}:7101")]
pub struct MissingPortError(String);

/// Parses a server address from the command line. It must have a port or a protocol.
pub fn parse_server_address(text: &str) -> Result<String, MissingPortError> {
    let address = text.trim_end_matches('/');
    let port = address.rsplit_once(':').map(|(_, port)| port.parse::<u16>());
    let has_port = matches!(port, Some(Ok(_)));
    if address.contains("://") || has_port {
        return Ok(address.to_owned());
    }
    Err(MissingPortError(address.to_owned()))
}

/// Says in a few words why a server did not answer.
pub fn describe_request_error(error: &ureq::Error) -> String {
    match error {
        ureq::Error::Timeout(_) => "no answer".to_owned(),
        ureq::Error::Io(error) => match error.kind() {
            // A server that is shutting down resets its connections.
            ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => CONNECTION_REFUSED.to_owned(),
            ErrorKind::HostUnreachable
            | ErrorKind::NetworkUnreachable
            | ErrorKind::TimedOut
            | ErrorKind::WouldBlock => "no answer".to_owned(),
            _ => error.to_string(),
        },
        ureq::Error::ConnectionFailed => "connection failed".to_owned(),
        ureq::Error::HostNotFound => "unknown host".to_owned(),
        // A port for encrypted links answers with a TLS alert.
        ureq::Error::Protocol(_) => {
            "use its HTTP address (usually port 8100 + id), because its links are encrypted".to_owned()
        }
        other => other.to_string(),
    }
}

/// Returns the `error` field from the JSON body of a response with an error status.
pub fn parse_error_reason(body: &str) -> Option<String> {
    let body: serde_json::Value = serde_json::from_str(body).ok()?;
    Some(body.get("error")?.as_str()?.to_owned())
}

/// Returns true if the body of an error response says that the request may still take effect.
pub fn is_effect_unknown(body: &str) -> bool {
    let body: Option<serde_json::Value> = serde_json::from_str(body).ok();
    body.is_some_and(|body| body["effect"] == "unknown")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_of_a_server_needs_a_port() {
        for address in ["10.0.0.1:7101", "[::1]:7101", "laptop:7101", "http://10.0.0.1"] {
            assert_eq!(parse_server_address(address).as_deref(), Ok(address));
        }
        assert_eq!(parse_server_address("laptop:7101/").as_deref(), Ok("laptop:7101"));
        for address in ["10.0.0.1", "laptop", "laptop:", "laptop:x", "[::1]"] {
            let error = parse_server_address(address).unwrap_err().to_string();
            assert!(error.contains("the port is missing"), "{address}: {error}");
        }
    }
}
