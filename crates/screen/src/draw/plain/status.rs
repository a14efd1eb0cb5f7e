//! The whole cluster as plain text: a row for each server, the faults, and the changed settings.

use raft_consensus::types::{LogIndex, Payload};
use raft_play_files::language::typed_logs::LogTableLabels;
use raft_play_files::language::{ParseContext, ServerNameResolver, format_changed_settings};
use raft_simulator::check::Property;
use raft_simulator::playground::{NodeView, Place, Simulation};

use super::{GAP, PlainPrintout};
use crate::cluster::story::Story;
use crate::describe::content;
use crate::describe::faults::describe_suspended_checks;
use crate::describe::server::ServerStatus;
use crate::draw::logs::fold::{ImportantIndices, IndexSpan};
use crate::draw::text::{fit, width};
use crate::state::frame::FrameInput;
use crate::state::view::View;

/// The width of a line, if there is no terminal.
const DEFAULT_LINE_WIDTH: u16 = 80;
/// The logs get at least this width, even if the terminal must then wrap the lines.
const MIN_LOGS_WIDTH: u16 = 20;
/// The cell for folded entries. It is the same in ASCII, so the columns stay aligned there.
const FOLDED_CELL: &str = "...";
/// Maximum width of a command in a cell.
const MAX_COMMAND_WIDTH: u16 = 20;

/// Returns the output of the `status` command for a cluster without a screen.
pub fn format_cluster_status(world: &mut Simulation, labels: Option<&LogTableLabels>) -> PlainPrintout {
    let cluster = world.snapshot();
    let story = Story::for_state_machine(world.machine_vtable(), labels);
    let view = View::default();
    let frame = FrameInput {
        disk_overrides: &world.disk_overrides(),
        ..FrameInput::new(&cluster, &story, &view)
    };

    let mut out = PlainPrintout::default();
    out.push_with_time(cluster.now, "status:");
    print_cluster_status(&frame, &mut out);
    out
}

/// Prints a table of the servers and their logs, followed by the faults and the changed settings.
pub(crate) fn print_cluster_status(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    let headings = ["id", "role", "term", "commit"];
    let mut rows = vec![headings.map(str::to_owned).to_vec()];
    for node in &frame.cluster.nodes {
        rows.push(format_server_cells(frame, node));
    }

    // The logs get the width that these columns leave.
    let used_width: u16 = (0..headings.len())
        .map(|column| column_width(rows.iter().map(|row| &row[column])))
        .sum();
    let line_width = out.columns.unwrap_or(DEFAULT_LINE_WIDTH);
    let logs_width = line_width.saturating_sub(used_width).max(MIN_LOGS_WIDTH);

    let spans = choose_log_columns(frame, logs_width);
    for span in &spans {
        for (row, cell) in rows.iter_mut().zip(format_log_column(frame, *span)) {
            row.push(cell);
        }
    }
    let has_folds = rows.iter().flatten().any(|cell| cell == FOLDED_CELL);
    out.push_table(rows);

    if !spans.is_empty() {
        out.push_indented(&format_legend(frame, has_folds));
    }
    print_faults_and_settings(frame, out);
}

/// Returns a server's name, role, term and commit index. The last is `-` if it is not shown.
fn format_server_cells(input: &FrameInput<'_>, node: &NodeView) -> Vec<String> {
    let name = input.story.names().of(node.id).to_string();
    let role = ServerStatus::as_believed_by(node, input.cluster).long_and_short_name()[0].to_owned();
    let commit = match input.visible_commit_index(node) {
        Some(index) => index.to_string(),
        None => "-".to_owned(),
    };
    let term = if node.unknown.term {
        "?".to_owned()
    } else {
        node.term.to_string()
    };
    vec![name, role, term, commit]
}

/// Returns the width of a column, with the gap before it.
fn column_width<'a>(cells: impl IntoIterator<Item = &'a String>) -> u16 {
    let widest_cell = cells.into_iter().map(|cell| width(cell)).max().unwrap_or(0);
    width(GAP) + widest_cell
}

/// Chooses the log indices of each column, as the screen does. Keeps the indices at which the logs
/// differ, and folds the rest to fit into `max_width`.
fn choose_log_columns(input: &FrameInput<'_>, max_width: u16) -> Vec<IndexSpan> {
    let fits = |spans: &[IndexSpan]| {
        let total_width: u32 = spans
            .iter()
            .map(|span| u32::from(column_width(&format_log_column(input, *span))))
            .sum();
        total_width <= u32::from(max_width)
    };

    let commit_index = |node: &NodeView| input.visible_commit_index(node);
    ImportantIndices::from_logs(&input.cluster.nodes, commit_index, std::iter::empty()).fold_to_fit(fits)
}

/// Returns the heading of a column, e.g. `#4` or `#1-3`, followed by its cell for each server.
fn format_log_column(input: &FrameInput<'_>, span: IndexSpan) -> Vec<String> {
    let IndexSpan { first, last } = span;
    let heading = if span.is_folded() {
        format!("#{first}-{last}")
    } else {
        format!("#{first}")
    };

    let mut cells = vec![heading];
    for node in &input.cluster.nodes {
        let overlap_start = node.log.first_index().number().max(first);
        let overlap_end = node.log.last_index().number().min(last);
        let has_entries_in_span = overlap_start <= overlap_end;
        if span.is_folded() && has_entries_in_span {
            cells.push(FOLDED_CELL.to_owned());
        } else {
            cells.push(format_entry_cell(input, node, LogIndex::new(first)));
        }
    }
    cells
}

/// Returns e.g. `Each entry is term:command. * means not known to be committed.`
fn format_legend(input: &FrameInput<'_>, has_folds: bool) -> String {
    let term_only_form = if input.uses_blackboard_notation() {
        "a term, or "
    } else {
        ""
    };
    let mut legend = format!("Each entry is {term_only_form}term:command.");
    if !input.view.shown().values {
        legend += " The note hides what is committed.";
    }

    let has_marked_tail = |node: &NodeView| is_marked_as_uncommitted(input, node, node.log.last_index());
    if input.cluster.nodes.iter().any(has_marked_tail) {
        legend += " * means not known to be committed.";
    }
    if has_folds {
        legend += " ... means that entries are left out.";
    }
    legend
}

/// True if a server's entry gets the `*` that means "not known to be committed".
fn is_marked_as_uncommitted(input: &FrameInput<'_>, node: &NodeView, index: LogIndex) -> bool {
    if let Some(commit_index) = input.visible_commit_index(node) {
        return index > commit_index;
    }

    // A server that is down has no commit index, but an entry without a mark would look committed.
    input.view.shown().values && node.log.entry(index).is_some() && !input.cluster.is_committed(node, index)
}

/// Returns e.g. `2:x=1*` for an entry, `snapshot` if it was compacted, and an empty string if the
/// log ends before `index`.
fn format_entry_cell(input: &FrameInput<'_>, node: &NodeView, index: LogIndex) -> String {
    if node.unknown.log {
        return "?".to_owned();
    }
    let Some(entry) = node.log.entry(index) else {
        let is_compacted = index < node.log.first_index();
        let placeholder = if is_compacted { "snapshot" } else { "" };
        return placeholder.to_owned();
    };

    let mark = if is_marked_as_uncommitted(input, node, index) {
        "*"
    } else {
        ""
    };
    let shows_only_term = entry.payload == Payload::Noop && input.uses_blackboard_notation();
    if shows_only_term {
        return format!("{}{mark}", entry.term);
    }

    let command = content::format_entry_in_log(&node.log, index, entry, input.story);
    format!("{}:{}{mark}", entry.term, fit(&command, MAX_COMMAND_WIDTH))
}

/// Prints one line for each kind of fault or changed setting, e.g. `Partition: S1 S2 | S3`. Prints
/// nothing for a healthy cluster with the default settings.
fn print_faults_and_settings(frame: &FrameInput<'_>, out: &mut PlainPrintout) {
    let cluster = frame.cluster;
    let names = frame.story.names();
    let mut print_list = |title: &str, items: Vec<String>, separator: &str| {
        if !items.is_empty() {
            out.push_indented(&format!("{title}: {}", items.join(separator)));
        }
    };

    // The reason why a server is down is of no use after its removal.
    for node in cluster
        .nodes
        .iter()
        .filter(|node| cluster.place(node.id) != Place::Outsider)
    {
        let title = format!("{} is down", names.of(node.id));
        let mut sentences = Vec::from_iter(node.failure.clone());
        if node.has_unreadable_disk() {
            sentences.push("Put its files back and restart it, or wipe it".to_owned());
        }
        print_list(&title, sentences, ". ");
    }

    let groups = cluster.partition.iter().map(|group| names.format_list(group));
    print_list("Partition", groups.collect(), " | ");

    let cuts = frame.cut_links().into_iter().map(|cut| {
        let direction = if cut.is_both_ways { '-' } else { '→' };
        format!("{}{direction}{}", names.of(cut.from), names.of(cut.to))
    });
    print_list("Cut links", cuts.collect(), ", ");

    let faults = frame
        .active_fault_labels()
        .into_iter()
        .map(|fault| fault.format_with_site(names));
    print_list("Faults", faults.collect(), ", ");

    let context = ParseContext {
        cluster,
        selected: None,
        disks: frame.disk_overrides,
        names: ServerNameResolver::new(names),
        machine_vtable: frame.story.machine_vtable(),
    };
    print_list("Settings", format_changed_settings(&context), ", ");

    let disabled_rules = cluster.settings.rules.broken().map(|rule| rule.word().to_owned());
    print_list("Rules that are off", disabled_rules.collect(), ", ");

    let violated_properties = cluster
        .broken
        .iter()
        .filter_map(|name| Property::of_name(name))
        .map(|property| property.title().to_owned());
    print_list("Violated", violated_properties.collect(), ", ");

    if let Some(suspended_checks) = describe_suspended_checks(cluster, names) {
        out.push_indented(&suspended_checks);
    }
}
