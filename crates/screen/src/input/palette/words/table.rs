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
    TOPICS.iter().flat_map(|(_, words)| *words)
}

pub(in crate::input::palette) static TOPICS: [(&str, &[Word]); 8] = [
    ("Time", time::WORDS),
    ("Servers", node::WORDS),
    ("Clients", client::WORDS),
    ("Links and partitions", network::WORDS),
    ("Single messages", message::WORDS),
    ("Members, settings and rules", cluster::WORDS),
    ("The screen", screen::WORDS),
    ("Files", files::WORDS),
];
