//! The list of all commands, by topic.

mod client;
mod cluster;
mod files;
mod message;
mod network;
mod node;
mod screen;
mod time;

use std::sync::LazyLock;

use super::PaletteCommand;

/// Returns all commands, in the order of the palette.
pub(in crate::input::palette) fn words() -> impl Iterator<Item = &'static PaletteCommand> {
    TOPICS.iter().flat_map(|(_, commands)| commands)
}

pub(in crate::input::palette) static TOPICS: LazyLock<[(&str, Vec<PaletteCommand>); 8]> =
    LazyLock::new(|| {
        [
            ("Time", time::words()),
            ("Servers", node::words()),
            ("Clients", client::words()),
            ("Links and partitions", network::words()),
            ("Single messages", message::words()),
            ("Members, settings and rules", cluster::words()),
            ("The screen", screen::words()),
            ("Files", files::words()),
        ]
    });
