//! Texts for the steps of programs that differ from those of our algorithm.

use raft_server::machine::plain;

use super::line_draft::LineDraft;
use crate::explain::story::Mark;
use crate::playground::Difference;
use crate::playground::names::ServerName;

pub(crate) fn compared(own: ServerName<'_>, difference: &Difference) -> LineDraft {
    // The sentence is a part of the trace, so it has the usual names. It quotes no command.
    let sentence = own.names.replace_usual_names(&plain(&difference.sentence));
    let Some(rule) = difference.broken else {
        return LineDraft::routine(own, sentence.clone())
            .long(format!("Allowed: {sentence}"))
            .because("The paper leaves this open", "");
    };
    LineDraft::turn(own, format!("{own} {}", rule.short()))
        .long(format!("Wrong: {sentence} ({})", rule.section()))
        .mark(Mark::Violation)
        .because(rule.sentence(), rule.section())
        .value(sentence)
        .otherwise("Go back to the event before this line, to see what the program had received.")
}
