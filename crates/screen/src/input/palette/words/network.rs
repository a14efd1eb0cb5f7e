//! Network commands: cutting and restoring links, latency and loss.

use super::form::{optional, required};
use crate::input::palette::arguments::{Context, Ends, Ways};
use crate::playground::{Command, LinkSettings};
use crate::state::action::Action;
use crate::state::prompt;
use crate::types::NodeId;

pub(super) fn cut(text: &str, context: &Context<'_>) -> Result<Action, String> {
    let Ends { from, to, ways } = required(text).and_then(|text| context.link(text))?;
    Ok(Action::Do(match ways {
        Ways::One => Command::CutOneWay { from, to },
        Ways::Both => Command::Cut { from, to },
    }))
}

pub(super) fn mend(text: &str, context: &Context<'_>) -> Result<Action, String> {
    let Ends { from, to, ways } = required(text).and_then(|text| context.link(text))?;
    Ok(Action::Do(match ways {
        Ways::One => Command::MendOneWay { from, to },
        Ways::Both => Command::Mend { from, to },
    }))
}

/// Isolates a server from all others: the named one, or else the selected one.
pub(super) fn isolate(text: &str, context: &Context<'_>) -> Result<Action, String> {
    let id = match optional(text) {
        Some(text) => context.node(text)?,
        None => context.selected.ok_or("There is no server.")?,
    };
    prompt::partition(&prompt::partition_draft(context.snapshot, id)).map(Action::Do)
}

/// Changes one setting of a link, or of all links. The other settings stay the same.
pub(super) fn link_setting(
    text: &str,
    context: &Context<'_>,
    change: fn(&mut LinkSettings, &str) -> Result<(), String>,
) -> Result<Action, String> {
    let (ends, rest) = required(text).and_then(|text| context.link_and_rest(text))?;
    let (from, to): (Option<NodeId>, Option<NodeId>) = (ends.map(|ends| ends.from), ends.map(|ends| ends.to));
    let (snapshot, common) = (context.snapshot, context.snapshot.settings.link);
    let mut settings = ends.map_or(common, |ends| snapshot.link(ends.from, ends.to));
    change(&mut settings, rest)?;
    Ok(Action::Do(Command::Link { from, to, settings }))
}
