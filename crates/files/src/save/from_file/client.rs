//! Converts the memory of the clients.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{Clients, LastProposal, WorldImage};

use super::{EventOrderCounter, SaveProblem, ensure_to_come};
use crate::save::format::{ClientsFile, LastCommandFile};
use crate::save::scalar::TextOrBytes;

/// Returns the time of the next request, if there is a workload.
pub(super) fn next_of(
    next: Option<(VirtualTime, u64)>,
    image: &WorldImage,
    orders: &mut EventOrderCounter,
) -> Result<Option<(VirtualTime, u64)>, SaveProblem> {
    let Some(load) = image.settings.load else {
        return Ok(None);
    };
    let (at, order) = next.unwrap_or_else(|| {
        let at = image.now.after(image.client_pause(load));
        (at, orders.place(None))
    });
    ensure_to_come("the next client asks", at, image.now)?;
    Ok(Some((at, order)))
}

pub(super) fn clients_of(file: ClientsFile) -> Clients {
    let last = |LastCommandFile {
                    command: TextOrBytes(command),
                    place,
                }| LastProposal { command, place };
    Clients {
        last: file.last.map(last),
        sessions: file.sessions,
        asked: file.asked,
    }
}
