//! Items for the command line of raft-play. They are not public API and can change in any release.

/// The Go lab of MIT 6.5840, on virtual time.
pub mod golab {
    pub use crate::golab::*;
}

/// The stages that test a student's program.
pub mod lab {
    pub use crate::lab::*;
}

/// Text that another program has printed.
pub mod output {
    pub use crate::output::*;
}

/// The observed behaviour of running programs, and the limit on how many can run at once.
pub mod programs {
    pub use crate::programs::observed::*;
    pub use crate::programs::open_files::*;
}

/// Logs with several runs, and the log lines that are evidence of a violation.
pub mod replay {
    pub use crate::replay::logs::*;
    pub use crate::replay::suspicion::*;
}
