//! Encodes the run or the open Markdown lecture as a share code.

use raft_play_files::__private::ExportKind;
use raft_play_files::__private::slides::{SlideAddress, pack_lesson};
use raft_play_files::save::past::Pose;
use raft_play_files::save::share::ShareError;

use super::App;
use crate::activity::lecture::LectureActivity;
use crate::app::handlers::exports;
use crate::cluster::session::Playable;
use crate::state::view::Host;
use crate::workspace::pending::AppRequest;

/// A run or a Markdown lecture, encoded as text that others can open.
struct ShareCode {
    text: String,
    /// True if the run was too long to encode, so that the code has only the current state.
    is_state_only: bool,
}

impl<W: Playable> App<W> {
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
        exports::report_export(
            &mut self.workspace,
            write_result,
            ExportKind::Text,
            message_prefix,
        );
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

    /// Returns the slide at which a shared lecture should open, or `None` if no Markdown is shared.
    fn slide_to_share(&self) -> Option<SlideAddress> {
        match self.activity.unchanged_markdown_lecture(&self.workspace.session) {
            Some(_) => self
                .activity
                .ongoing_lecture()
                .map(LectureActivity::slide_address),
            None => None,
        }
    }

    /// Returns the share code of the open lecture, or a message that says why it can't be shared.
    ///
    /// Returns `None` if no unchanged Markdown lecture is open.
    fn encode_lecture_for_sharing(&self) -> Option<Result<String, String>> {
        let markdown = self
            .activity
            .unchanged_markdown_lecture(&self.workspace.session)?;
        if let Some(line_number) = markdown.first_line_opening_file {
            return Some(Err(format!(
                "Line {line_number} opens a file of yours, which a link can't contain. Share the files instead"
            )));
        }

        let medium = if self.workspace.view.host == Host::Page {
            "link"
        } else {
            "share code"
        };
        let code = pack_lesson(&markdown.text).map_err(|error| match error {
            ShareError::NoRoom(_) => {
                format!("This lecture is too large for a {medium}. Share its file instead")
            }
            error => error.to_string(),
        });
        Some(code)
    }
}
