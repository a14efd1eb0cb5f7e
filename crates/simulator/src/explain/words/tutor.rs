//! Texts for the steps in which a user's Raft program differs from the built-in algorithm.

use raft_server::machine::plain;

use super::line_draft::LineDraft;
use crate::explain::story::Mark;
use crate::playground::Difference;
use crate::playground::names::ServerName;

/// Describes a step in which a user's program differs from the built-in algorithm.
///
/// The long form starts with `Wrong:` if the step breaks a rule, and with `Allowed:` otherwise.
pub(crate) fn describe_step_difference(server: ServerName<'_>, difference: &Difference) -> LineDraft {
    // The sentence comes from the trace, so it has the default server names. Replacing them is
    // safe, because it quotes no command.
    let sentence = server.names.replace_usual_names(&plain(&difference.sentence));
    let Some(rule) = difference.broken else {
        return LineDraft::new_routine(server, sentence.clone())
            .with_long_form(format!("Allowed: {sentence}"))
            .with_reason("The paper leaves this open", "");
    };

    LineDraft::new_milestone(server, format!("{server} {}", rule.short()))
        .with_long_form(format!("Wrong: {sentence} ({})", rule.section()))
        .with_timeline_mark(Mark::Violation)
        .with_reason(rule.sentence(), rule.section())
        .with_fact(sentence)
        .with_counterfactual("Go back to the event before this line, to see what the program had received.")
}
