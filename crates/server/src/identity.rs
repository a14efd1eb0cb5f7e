//! Which server is this, and of which cluster? The answers are stored beside the log.

pub(crate) mod addresses;
pub(crate) mod adoption;
pub(crate) mod begin;
pub(crate) mod founding;
pub(crate) mod newcomers;
pub(crate) mod owner;
pub(crate) mod recovery;
pub(crate) mod side_file;
pub(crate) mod starts;
