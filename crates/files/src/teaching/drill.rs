//! The drill "You are the server": how one server handles one message, according to Figure 2.
//!
//! A [`case`] describes the server and the message with the paper's fields. `real_core` runs the
//! case on the Raft implementation, and [`figure`] explains the outcome step by step. Each [`kind`]
//! of [`exercise`] generates a random case, and each `mistake` adds a wrong choice.

pub mod card;
pub mod case;
pub mod exercise;
pub mod figure;
pub mod glossary;
mod in_flight;
pub mod kind;
mod mistake;
mod names;
pub(crate) mod parse;
mod real_core;
pub(crate) mod request;
#[cfg(test)]
mod tests;
