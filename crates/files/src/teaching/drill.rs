//! "You are the server": one server, one message, and what Figure 2 makes of them.
//!
//! A [`case`] is in the paper's words. The [`real_core`] gives its outcome, and [`figure`] explains that
//! step by step. Each [`kind`] of [`exercise`] draws a case, and each [`mistake`] adds a wrong choice.

pub(crate) mod card;
pub(crate) mod case;
pub(crate) mod exercise;
pub(crate) mod figure;
pub(crate) mod glossary;
mod in_flight;
pub(crate) mod kind;
mod mistake;
mod names;
pub(crate) mod parse;
mod real_core;
pub(crate) mod request;
#[cfg(test)]
mod tests;
