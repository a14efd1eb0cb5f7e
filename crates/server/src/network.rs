//! How messages reach other servers.

pub(crate) mod links;
pub(crate) mod tcp;
pub(crate) mod transport;
