//! The preview of the save that is selected in the list of saves.

use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::save::SavedRun;
use raft_simulator::explain::phrases::format_count;
use raft_simulator::playground::{ClusterView, HostKind, MachineVtable, ServerNames, Simulation};

/// Describes a save with a line of facts, followed by its first note. The facts are e.g.
/// `5 nodes · term 3 · S1 leads · at 1.500 s · 2 notes`.
pub(super) fn format_preview(vtable: &'static MachineVtable, run: SavedRun) -> Vec<String> {
    let names = run
        .labels()
        .map(LogTableLabels::display_names)
        .unwrap_or_default();
    let save = run.save;
    let cluster = match Simulation::restore(vtable, save.image, HostKind::Inline, None) {
        Ok(mut world) => world.snapshot(),
        Err(error) => return vec![error.to_string()],
    };

    let highest_term = cluster
        .nodes
        .iter()
        .map(|node| node.term)
        .max()
        .unwrap_or_default();
    let mut facts = vec![
        format_count(cluster.nodes.len(), "node", "nodes"),
        format!("term {highest_term}"),
        describe_leaders(&cluster, &names),
        format!("at {} s", cluster.now),
        format_count(save.notes.len(), "note", "notes"),
    ];
    for rule in cluster.settings.rules.broken() {
        facts.push(format!("{rule} broken"));
    }

    let mut lines = vec![facts.join(" · ")];
    if let Some(first_note) = save.notes.first() {
        lines.push(first_note.text.replace('`', ""));
    }
    lines
}

/// Returns e.g. `no leader`, `S1 leads` or `S1 and S4 lead`.
fn describe_leaders(cluster: &ClusterView, names: &ServerNames) -> String {
    let leader_names: Vec<String> = cluster
        .leaders()
        .iter()
        .map(|leader| names.of(leader.id).to_string())
        .collect();

    match leader_names.as_slice() {
        [] => "no leader".to_owned(),
        [leader] => format!("{leader} leads"),
        leaders => format!("{} lead", leaders.join(" and ")),
    }
}
