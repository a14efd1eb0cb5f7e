//! Grades the homework of a class: submissions, students, marks and gradebooks.
//!
//! **This crate is internal to raft-play, and not meant for outside use.**

#[expect(missing_docs, reason = "only the command line uses it")]
pub mod grade;
