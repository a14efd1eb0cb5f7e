//! Tries each command and each condition of the reference in every place that accepts one.

mod commands;
mod conditions;
