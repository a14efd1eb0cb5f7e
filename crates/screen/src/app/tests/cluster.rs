//! Actions on servers, links and messages.

mod hand;
mod links;
mod names;
mod nodes;
mod proposing;
