//! The preview of the selected save.

use raft_consensus::__private::AnyRule;
use raft_play_files::__private::{LogTableLabels, labels_in};
use raft_play_files::save::SavedRun;
use raft_server::machine::Inspect;
use raft_simulator::playground::{HostKind, World};

/// Describes a save: one line of facts, then its first note.
pub(super) fn preview_of<M: Inspect + Default>(run: SavedRun) -> Vec<String> {
    let names = labels_in(&run)
        .map(LogTableLabels::shown_names)
        .unwrap_or_default();
    let save = run.save;
    let notes = save.notes.len();
    let first = save.notes.first().map(|note| note.text.replace('`', ""));
    let cluster = match World::<M>::restore(save.image, HostKind::Inline, None) {
        Ok(mut world) => world.snapshot(),
        Err(error) => return vec![error.to_string()],
    };
    let counted = |count: usize, what: &str| format!("{count} {what}{}", if count == 1 { "" } else { "s" });
    let term = cluster
        .nodes
        .iter()
        .map(|node| node.term)
        .max()
        .unwrap_or_default();
    let leaders: Vec<String> = cluster
        .leaders()
        .iter()
        .map(|leader| names.of(leader.id).to_string())
        .collect();
    let leads = match leaders.as_slice() {
        [] => "no leader".to_owned(),
        [leader] => format!("{leader} leads"),
        leaders => format!("{} lead", leaders.join(" and ")),
    };
    let mut facts = vec![
        counted(cluster.nodes.len(), "node"),
        format!("term {term}"),
        leads,
        format!("at {} s", cluster.now),
        counted(notes, "note"),
    ];
    let broken = AnyRule::broken_in(cluster.settings.rules).map(|rule| format!("{rule} broken"));
    facts.extend(broken);
    [Some(facts.join(" · ")), first].into_iter().flatten().collect()
}
