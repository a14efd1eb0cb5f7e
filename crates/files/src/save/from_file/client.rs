//! Converts the clients' state.

use raft_consensus::types::VirtualTime;
use raft_simulator::playground::{Clients, LastProposal, WorldImage};

use super::{EventOrderCounter, SaveProblem, ensure_not_in_past};
use crate::save::format::ClientsFile;

/// Returns the time and order of the workload's next request, or `None` if there is no workload.
/// If the save has no such event, the request follows after a random pause.
pub(super) fn restore_or_schedule_next_request(
    saved_event: Option<(VirtualTime, u64)>,
    image: &WorldImage,
    order_counter: &mut EventOrderCounter,
) -> Result<Option<(VirtualTime, u64)>, SaveProblem> {
    let Some(load) = image.settings.load else {
        return Ok(None);
    };

    let (due, order) = saved_event.unwrap_or_else(|| {
        let pause = image.client_pause(load);
        (image.now.after(pause), order_counter.assign(None))
    });
    ensure_not_in_past("the next client asks", due, image.now)?;
    Ok(Some((due, order)))
}

pub(super) fn build_clients(file: ClientsFile) -> Clients {
    let last_proposal = file.last.map(|last| LastProposal {
        command: last.command.0,
        place: last.place,
    });
    Clients {
        last: last_proposal,
        sessions: file.sessions,
        asked: file.asked,
    }
}
