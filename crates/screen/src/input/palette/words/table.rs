//! The list of all commands, by topic.

mod client;
mod cluster;
mod files;
mod message;
mod network;
mod node;
mod screen;
mod time;

use super::Word;

/// Returns all commands, in the order of the palette.
pub(in crate::input::palette) fn words() -> impl Iterator<Item = &'static Word> {
    let tables = [
        time::WORDS,
        node::WORDS,
        client::WORDS,
        network::WORDS,
        message::WORDS,
        cluster::WORDS,
        screen::WORDS,
        files::WORDS,
    ];
    tables.into_iter().flatten()
}
