//! Errors as HTTP responses.

use std::fmt::Display;

use axum::Json;
use axum::extract::rejection::QueryRejection;
use axum::http::StatusCode;
use axum::http::header::{RETRY_AFTER, WWW_AUTHENTICATE};
use axum::response::{IntoResponse, Response};
use raft_server::AskError;
use raft_server::machine::SessionRefusal;
use serde_json::json;

/// Why a request failed, or why its outcome is unknown.
#[derive(Clone, Debug)]
pub(super) struct RequestError {
    status: StatusCode,
    reason: String,
    /// True if the request may take effect despite the error.
    pub(super) has_unknown_effect: bool,
}

impl RequestError {
    pub(super) fn new(status: StatusCode, reason: impl Into<String>) -> Self {
        Self {
            status,
            reason: reason.into(),
            has_unknown_effect: false,
        }
    }

    /// The request can succeed later, or at another server.
    pub(super) fn unavailable(reason: impl Into<String>) -> Self {
        Self::new(StatusCode::SERVICE_UNAVAILABLE, reason)
    }

    /// Puts `cause` in front of the reason.
    pub(super) fn with_cause(mut self, cause: impl Display) -> Self {
        self.reason = format!("{cause}: {}", self.reason);
        self
    }

    /// The request itself is wrong, so repeating it is useless.
    pub(super) fn bad_request(reason: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, reason)
    }
}

impl From<AskError> for RequestError {
    fn from(error: AskError) -> Self {
        let status = match &error {
            error if error.is_temporary() => StatusCode::SERVICE_UNAVAILABLE,
            AskError::TooLong { .. } => StatusCode::PAYLOAD_TOO_LARGE,
            AskError::Unknown => StatusCode::GATEWAY_TIMEOUT,
            _ => StatusCode::CONFLICT,
        };
        let advice = match error {
            AskError::Session(SessionRefusal::WindowFull) => {
                "; send `Raft-Acknowledged` with the lowest serial number whose answer you lack"
            }
            _ => "",
        };
        Self {
            status,
            reason: format!("{error}{advice}"),
            has_unknown_effect: !error.had_no_effect(),
        }
    }
}

impl From<QueryRejection> for RequestError {
    fn from(error: QueryRejection) -> Self {
        Self::bad_request(error.body_text())
    }
}

impl IntoResponse for RequestError {
    fn into_response(self) -> Response {
        // A client can safely repeat a request that had no effect.
        let effect = if self.has_unknown_effect {
            "unknown"
        } else {
            "none"
        };
        let body = Json(json!({"error": self.reason, "effect": effect}));
        match self.status {
            StatusCode::SERVICE_UNAVAILABLE => (self.status, [(RETRY_AFTER, "1")], body).into_response(),
            StatusCode::UNAUTHORIZED => (
                self.status,
                [(WWW_AUTHENTICATE, "Bearer realm=\"raft-play\"")],
                body,
            )
                .into_response(),
            status => (status, body).into_response(),
        }
    }
}
