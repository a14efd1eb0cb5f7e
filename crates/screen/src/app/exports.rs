//! Exports a run as a script, a share code or a picture.

use std::path::{Path, PathBuf};

use raft_consensus::types::VirtualTime;
use raft_play_files::__private::slides::SlideAddress;
use raft_play_files::__private::{ExportKind, RunStretch, RunStretchError};
use raft_play_files::save::Fingerprint;
use raft_play_files::save::past::Pose;

use super::{App, AppRequest};
use crate::cluster::session::Playable;
use crate::export::animation::Shot;
use crate::export::screenshot;
use crate::state::frame::FrameInput;
use crate::state::view::{Host, View};
use crate::store::error::FileError;
use crate::store::files::{RunToReplay, Screenshot};

/// Length of a space-time diagram if the user gives no times. Enough for an election and its
/// consequences.
const DEFAULT_DIAGRAM_NANOS: u64 = 300_000_000;

/// A run or a Markdown lecture, encoded as text that others can open.
struct ShareCode {
    text: String,
    /// True if the run was too long to encode, so that the code has only the current state.
    is_state_only: bool,
}

/// Takes the file name of the latest screenshot. A web page that shows a different picture than the
/// screen exports that picture instead.
pub fn take_export<W: Playable>(app: &mut App<W>) -> Option<String> {
    app.workspace.host_output.exported_file.take()
}

impl<W: Playable> App<W> {
    /// Writes the user's commands up to the shown moment to a script file.
    pub(super) fn export_script(&mut self, file: &str) {
        let final_state = Fingerprint::of(self.workspace.session.snapshot());
        let recording = self.workspace.session.run_so_far();
        let write_result = self
            .workspace
            .files
            .get_mut()
            .write_script(file, recording, Some(final_state));

        // If the cluster can't be saved automatically, the script counts as the save of the work.
        if write_result.is_ok() && !self.workspace.files.get().can_save_last() {
            self.workspace.autosave.saver.settled_work = Some(self.workspace.session.user_action_count());
        }

        // Warn a user who is viewing the past, who could otherwise hand in half of a solution.
        let is_viewing_past = self.workspace.session.journey().past.is_some();
        let message_prefix = if is_viewing_past {
            let now = self.workspace.session.snapshot().now;
            format!(
                "This is the past, so only your commands up to {now} s are saved. End goes to the end. The file is"
            )
        } else {
            "Your commands are saved in".to_owned()
        };
        self.report_export(write_result, ExportKind::Text, &message_prefix);
    }

    /// Creates a share code, and writes it to `file`, or else to the clipboard or the prompt.
    pub(super) fn export_share_code(&mut self, file: Option<&str>) {
        let code = match self.create_share_code() {
            Ok(code) => code,
            Err(message) => return self.workspace.show_error(message),
        };

        match file {
            Some(file) => self.write_share_code(&code, file),
            None if self.workspace.view.host == Host::Page => self.share_code_on_page(code),
            None => self.share_code_in_terminal(code),
        }
    }

    /// Encodes the open Markdown lecture, or else the run. If the run is too long, encodes only its
    /// state.
    fn create_share_code(&mut self) -> Result<ShareCode, String> {
        let pose = self.workspace.prepare_plain_save();
        if let Some(lecture_code) = self.encode_lecture_for_sharing() {
            return Ok(ShareCode {
                text: lecture_code?,
                is_state_only: false,
            });
        }

        let run_error = match self.encode_run_for_sharing(pose) {
            Ok(text) => {
                return Ok(ShareCode {
                    text,
                    is_state_only: false,
                });
            }
            Err(message) => message,
        };

        match self
            .workspace
            .files
            .get_mut()
            .share_state(self.workspace.session.world_mut())
        {
            Ok(text) => Ok(ShareCode {
                text,
                is_state_only: true,
            }),
            Err(_) => Err(run_error),
        }
    }

    /// Encodes the whole run as a share code. Falls back to its commands, if they can be replayed.
    fn encode_run_for_sharing(&mut self, pose: Pose) -> Result<String, String> {
        let run_code = self
            .workspace
            .files
            .get_mut()
            .share_run(self.workspace.session.world_mut(), pose);
        if let Some(code) = run_code {
            return Ok(code);
        }

        if !self.workspace.session.is_repeatable() {
            return Err(format!(
                "This run is too long for a share code. Save it with {}, and share the file",
                self.workspace.toast_state.key_or_command_for("save")
            ));
        }
        let code = self
            .workspace
            .files
            .get_mut()
            .share_commands(self.workspace.session.run_so_far());
        code.map_err(|error| error.describe_with_hint(self.workspace.toast_state.command_prefix()))
    }

    fn write_share_code(&mut self, code: &ShareCode, file: &str) {
        let write_result = self
            .workspace
            .files
            .get_mut()
            .write_text(file, &format!("{}\n", code.text));

        let message_prefix = if code.is_state_only {
            "The run is too long. A share code that begins at this moment is in"
        } else {
            "The share code is in"
        };
        self.report_export(write_result, ExportKind::Text, message_prefix);
    }

    /// Asks the web page to copy a link with the code, and says what the link leaves out.
    fn share_code_on_page(&mut self, code: ShareCode) {
        if code.is_state_only {
            self.workspace
                .show_notice("The run is too long for a link, so the link begins at this moment.");
        } else if self
            .activity
            .unchanged_markdown_lecture(&self.workspace.session)
            .is_some_and(|markdown| markdown.reads_pictures)
        {
            self.workspace
                .show_notice("A link can't contain the files of pictures, so it shows their descriptions.");
        }

        // The web page itself tells the user whether the browser has copied the link.
        self.workspace.host_output.request = Some(AppRequest::Copy(code.text));
    }

    /// Copies the code to the clipboard, or prints it at the prompt, and says how to open it.
    fn share_code_in_terminal(&mut self, code: ShareCode) {
        let from_flag = match self.slide_to_share() {
            Some(address) if address != SlideAddress::FIRST => format!(" --from {address}"),
            Some(_) | None => String::new(),
        };
        let caveat = if code.is_state_only {
            "The run was too long, so the code begins at this moment."
        } else {
            ""
        };

        if self.workspace.toast_state.is_at_prompt {
            return self
                .workspace
                .show_notice(format!("raft-play --share {}{from_flag}\n{caveat}", code.text));
        }

        let separator = if code.is_state_only { " " } else { "" };
        self.workspace.show_notice(format!(
            "Copied {} letters. raft-play --share CODE{from_flag} opens them.{separator}{caveat} \
             Not in your clipboard? :share FILE saves the code",
            code.text.len()
        ));
        self.workspace.host_output.request = Some(AppRequest::Copy(code.text.clone()));
        self.workspace.host_output.share_code = Some(code.text);
    }

    /// Writes a space-time diagram. Without a time range, it covers the latest part of the run.
    pub(super) fn export_lamport_diagram(
        &mut self,
        file: &str,
        time_range: Option<(VirtualTime, VirtualTime)>,
    ) {
        let now = self.workspace.session.snapshot().now;
        let default_from = VirtualTime::from_nanos(now.nanos().saturating_sub(DEFAULT_DIAGRAM_NANOS));
        let (from, to) = time_range.unwrap_or((default_from, now));
        if from == now {
            return self
                .workspace
                .show_error(format!("Nothing happened between {from} s and now"));
        }
        let (from, to) = match RunStretch::new((from, to)).and_then(|stretch| stretch.clip_to_run(now)) {
            Ok(bounds) => bounds,
            Err(error) => return self.workspace.show_error(error.to_string()),
        };

        let run = RunToReplay {
            recording: self.workspace.session.run_so_far(),
            labels: self.workspace.session.story().labels(),
            slide: None,
        };
        let write_result = self
            .workspace
            .files
            .get_mut()
            .write_diagram(file, run, (from, to));

        let message_prefix = format!("The diagram of {from} to {to} is in");
        self.report_export(write_result, ExportKind::Picture, &message_prefix);
    }

    /// Writes an animation of a time range of the run, with the current size and display settings.
    pub(super) fn export_animation(
        &mut self,
        file: &str,
        (from, to): (VirtualTime, VirtualTime),
        steps: bool,
    ) {
        let now = self.workspace.session.snapshot().now;
        if to > now {
            return self
                .workspace
                .show_error(RunStretchError::Future(to, now).to_string());
        }

        let view = View {
            overlay: None,
            ..self.workspace.view.clone()
        };
        let shot = Shot {
            from,
            to,
            steps,
            size: self.workspace.size,
            view,
        };

        let slide = self.activity.shown_slide(&self.workspace.view).cloned();
        let run = RunToReplay {
            recording: self.workspace.session.run_so_far(),
            labels: self.workspace.session.story().labels(),
            slide: slide.as_ref(),
        };
        let write_result = self.workspace.files.get_mut().write_animation(file, run, shot);

        let message_prefix = format!("The recording of {from} to {to} is in");
        self.report_export(write_result, ExportKind::Picture, &message_prefix);
    }

    /// Writes a picture of the current screen to a file.
    pub(super) fn export_screenshot(&mut self, file: &str) {
        // The header of presenter mode would show the Enter key that confirmed this command.
        self.workspace.view.last_key = None;
        let svg = screenshot::render_to_svg(self.workspace.size, self.workspace.view.theme, |canvas| {
            self.draw(&self.keys(), canvas);
        });

        let is_png = Path::new(file)
            .extension()
            .is_some_and(|extension| extension.eq_ignore_ascii_case("png"));
        let screenshot = Screenshot {
            svg: &svg,
            becomes_png: is_png && self.workspace.view.host == Host::Page,
            pane_input: FrameInput::from_session(&self.workspace.session, &self.workspace.view).pane_input,
            size: self.workspace.size,
        };
        let write_result = self.workspace.files.get_mut().write_screenshot(file, &screenshot);

        self.workspace.host_output.exported_file = match &write_result {
            Ok(path) => path.file_name().map(|name| name.to_string_lossy().into_owned()),
            Err(_) => None,
        };
        self.report_export(write_result, ExportKind::Picture, "The picture is in");
    }

    /// Shows where an export was written, e.g. `The picture is in run.svg`, or why it has failed.
    fn report_export(
        &mut self,
        write_result: Result<PathBuf, FileError>,
        kind: ExportKind,
        message_prefix: &str,
    ) {
        let path = match write_result {
            Ok(path) => path,
            Err(error) => return self.workspace.show_error(error),
        };

        let warning_suffix = match kind.warning(&path) {
            Some(warning) => format!(", but {warning}"),
            None => String::new(),
        };
        self.workspace
            .show_notice(format!("{message_prefix} {}{warning_suffix}", path.display()));
    }
}
