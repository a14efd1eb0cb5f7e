//! Tells the user whether Raft can reach the state that was opened or typed.

use raft_consensus::types::NodeId;
use raft_play_files::teaching::possible;
use raft_play_files::teaching::possible::{Question, State, Verdict};

use crate::workspace::Workspace;
use crate::workspace::toast::CanThisHappenVerdict;

/// Shows a warning if Raft can't reach the state that was opened.
pub(crate) fn warn_if_start_is_unreachable(cx: &mut Workspace) {
    if !cx.run.has_impossible_start() {
        return;
    }

    if let Some(reason) = possible::objection(cx.run.cluster()) {
        show_unreachable_verdict(cx, &cx.server_names().replace_usual_names(&reason));
    }
}

/// Returns `state` with the labels of the current run, such as its server names.
pub(crate) fn apply_current_labels(cx: &Workspace, state: State) -> State {
    let labels = cx.run.story().labels().cloned().unwrap_or_default();
    state.with_labels(labels)
}

/// Runs a short search, and tells the user whether Raft can reach the typed logs.
pub(crate) fn check_and_show_reachability(cx: &mut Workspace, state: &State) {
    // The answer must use the names on the screen, which are not always the typed ones.
    let unnamed_state = state.clone().without_custom_names();
    let mut may_search_longer = || false;
    let Ok(answer) = possible::ask_of_logs(&unnamed_state, Question::Occurs, &mut may_search_longer) else {
        return;
    };

    let remarks = format_state_remarks(cx, state);
    match answer.answer {
        Verdict::Yes => {
            let colon = cx.toast_state.command_prefix();
            cx.show_notice_with_keys(
                format!("This state is possible.{remarks} {colon}possible shows how, and e edits it"),
                format!("This state is possible.{remarks}"),
            );
            store_verdict(cx, "This state is possible.", remarks.trim_start());
        }
        Verdict::Never if unnamed_state.can_occur_in_larger_cluster() => {
            const HEADLINE: &str = "These logs occur only in a larger cluster.";
            let advice = format!("`/ ?` adds a server.{remarks}");
            cx.show_notice(format!("{HEADLINE} {advice}"));
            store_verdict(cx, HEADLINE, &advice);
        }
        Verdict::Never => {
            let reason = cx.server_names().replace_usual_names(&answer.reason);
            show_unreachable_verdict(cx, &format!("{reason}{remarks}"));
        }
        _ => {
            let text = "A short search found no run that leads to this state, and no reason against one";
            cx.show_notice(text);
            store_verdict(cx, text, "");
        }
    }
}

/// Returns the remarks on typed logs, each after a space, e.g. ` The key 1 picks S0.`
fn format_state_remarks(cx: &Workspace, state: &State) -> String {
    let mut remarks = state.list_parser_remarks();
    if let Some(legend) = state.describe_fill_ins_for_unknown_logs() {
        remarks.push(legend);
    }

    // Ask the cluster and not `state`, because an edit keeps the votes of a run.
    if let Ok(opened_state) = possible::plain_state(cx.run.cluster()) {
        let labelled_state = apply_current_labels(cx, opened_state);
        remarks.extend(labelled_state.describe_implied_votes());
    }

    // The keys count servers from 1, even if their names count from 0.
    if let Some(first_name) = cx.server_names().custom_name(NodeId::new(1))
        && first_name.ends_with('0')
    {
        remarks.push(format!("The key 1 picks {first_name}."));
    }

    remarks.iter().flat_map(|remark| [" ", remark]).collect()
}

/// Shows an error that Raft can't reach the current state. It stays until the user acts.
fn show_unreachable_verdict(cx: &mut Workspace, reason: &str) {
    const HEADLINE: &str = "Raft can't reach this state.";
    cx.show_lasting_error(format!("{HEADLINE} {reason}"));
    store_verdict(cx, HEADLINE, reason);
}

/// Stores the current toast's headline and reason separately, for the web page. Must be called
/// after the toast is shown, because a new toast clears the verdict.
pub(crate) fn store_verdict(cx: &mut Workspace, headline: &str, reason: &str) {
    let toast = cx.view.toast.as_ref();
    cx.toast_state.verdict = toast.map(|toast| CanThisHappenVerdict {
        headline: headline.to_owned(),
        reason: reason.to_owned(),
        is_bad: toast.is_error,
    });
}
