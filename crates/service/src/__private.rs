//! Items for the command line of raft-play. They are not public API and can change in any release.

/// Requests to the servers of a cluster.
#[cfg(feature = "serve")]
pub mod http_client {
    pub use crate::http_client::*;
}

/// The HTTP server of the service and of the web page.
#[cfg(feature = "http-server")]
pub mod http_server {
    pub use crate::http_server::*;
}

/// The address of this computer in its network.
#[cfg(feature = "http-server")]
pub mod network {
    pub use crate::network::*;
}

/// The process of a server.
#[cfg(feature = "serve")]
pub mod serve {
    pub use crate::serve::*;
}
