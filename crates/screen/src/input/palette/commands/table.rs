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
pub(in crate::input::palette) fn iter_commands() -> impl Iterator<Item = &'static PaletteCommand> {
    TOPICS.iter().flat_map(|(_, commands)| commands)
}

/// The title and the commands of each topic.
pub(in crate::input::palette) static TOPICS: LazyLock<[(&str, Vec<PaletteCommand>); 8]> =
    LazyLock::new(|| {
        [
            ("Time", time::commands()),
            ("Servers", node::commands()),
            ("Clients", client::commands()),
            ("Links and partitions", network::commands()),
            ("Single messages", message::commands()),
            ("Members, settings and rules", cluster::commands()),
            ("The screen", screen::commands()),
            ("Files", files::commands()),
        ]
    });
