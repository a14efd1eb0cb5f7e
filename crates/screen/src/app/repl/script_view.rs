//! Answers the view commands of a script that runs without a screen, as the prompt would.

use raft_play_files::language::typed_logs::LogTableLabels;
use raft_simulator::playground::Simulation;

use super::topic::{PrintedPane, ReplReplyKind};
use crate::cluster::story::Story;
use crate::draw::plain::{PlainPrintout, panes, status};
use crate::state::frame::FrameInput;
use crate::state::view::View;
use crate::store::markdown::apply_view_command;

/// The view of a script, with the server that its lines have selected so far.
#[derive(Default)]
pub struct ScriptView {
    view: View,
}

/// The output of a view command.
pub enum ScriptViewReply {
    /// This text.
    Text(PlainPrintout),
    /// The cluster as JSON.
    Json,
    /// Nothing, because the command has no effect without a screen.
    NeedsScreen,
}

impl ScriptView {
    /// Executes a line such as `status` or `node S2`.
    ///
    /// # Errors
    ///
    /// If the line is no valid view command for this cluster.
    pub fn execute_line(
        &mut self,
        line: &str,
        world: &mut Simulation,
        labels: Option<&LogTableLabels>,
    ) -> Result<ScriptViewReply, String> {
        let cluster = world.snapshot();
        let action = apply_view_command(&mut self.view, line, &cluster)?;

        Ok(match ReplReplyKind::from_action(&action) {
            ReplReplyKind::Pane(PrintedPane::Json) => ScriptViewReply::Json,
            ReplReplyKind::Pane(PrintedPane::Status) => {
                ScriptViewReply::Text(status::format_cluster_status(world, labels))
            }
            ReplReplyKind::Pane(PrintedPane::Tab(tab)) => {
                let story = Story::for_state_machine(world.machine_vtable(), labels);
                let frame = FrameInput {
                    disk_overrides: &world.disk_overrides(),
                    ..FrameInput::new(&cluster, &story, &self.view)
                };

                let mut out = PlainPrintout::default();
                out.push_with_time(cluster.now, "server:");
                panes::print_inspector_tab(tab, &frame, &mut out);
                ScriptViewReply::Text(out)
            }
            _ => ScriptViewReply::NeedsScreen,
        })
    }
}
