//! The meaning of a moment: what messages say, and what can happen next.

pub mod message;
pub mod prediction;
