//! Keys, prompts, the help and the search.

mod help;
mod keys;
mod monkey;
mod point;
mod prompts;
mod search;
mod search_links;
