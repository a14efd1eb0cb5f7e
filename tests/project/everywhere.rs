//! What works in one place works in all. Each test takes its cases from the table of the reference, and tries
//! each one in every place that accepts it.

mod commands;
mod conditions;
