//! Encodes the run or the open Markdown lecture as a share code.

use raft_play_files::save::export::ExportKind;
use raft_play_files::save::share::ShareError;
use raft_play_files::teaching::slides::SlideAddress;

use crate::activity::UserActivity;
use crate::activity::lecture::LectureActivity;
use crate::app::handlers::exports;
use crate::state::opening::UrlFragmentParams;
use crate::state::view::Host;
use crate::store::markdown::OpenMarkdownLecture;
use crate::workspace::Workspace;
use crate::workspace::pending::AppRequest;

/// A run or a Markdown lecture, encoded as text that others can open.
struct ShareCode {
    text: String,
    /// A sentence that says what the code has, if the user may expect something else.
    caveat: Option<&'static str>,
}

/// Creates a share code, and writes it to `file`, or else to the clipboard or the prompt. A web page
/// links to `included_address` instead, if there is one.
pub(crate) fn export_share_code(
    cx: &mut Workspace,
    activity: &UserActivity,
    included_address: Option<UrlFragmentParams>,
    file: Option<&str>,
) {
    if let Some(address) = included_address
        && file.is_none()
        && cx.view.host == Host::Page
    {
        cx.host_output.request = Some(AppRequest::CopyLink(address));
        return;
    }

    let encode_result = match activity.unchanged_markdown_lecture(&cx.run) {
        Some(markdown) => encode_lecture(markdown, cx.view.host),
        None => encode_run_or_state(cx),
    };
    let code = match encode_result {
        Ok(code) => code,
        Err(message) => return cx.show_error(message),
    };

    match file {
        Some(file) => write_share_code(cx, activity, &code, file),
        None if cx.view.host == Host::Page => share_code_on_page(cx, code),
        None => share_code_in_terminal(cx, activity, code),
    }
}

/// Encodes the run. If it is too long, encodes only its state.
fn encode_run_or_state(cx: &mut Workspace) -> Result<ShareCode, String> {
    let task_caveat = if cx.files.has_private_answers() {
        Some("You share only the task's handout, without any answers or commands.")
    } else if cx.view.assignment.is_some() {
        Some("You share the task with your commands and answers.")
    } else {
        None
    };
    let run_error = match encode_run_for_sharing(cx) {
        Ok(text) => {
            return Ok(ShareCode {
                text,
                caveat: task_caveat,
            });
        }
        Err(message) => message,
    };

    match cx.files.share_state(cx.run.world_mut()) {
        Ok(text) => Ok(ShareCode {
            text,
            caveat: task_caveat.or(Some(
                "The run is too long, so what you share begins at this moment.",
            )),
        }),
        Err(_) => Err(run_error),
    }
}

/// Encodes the whole run as a share code. Falls back to its commands, if they can be replayed.
fn encode_run_for_sharing(cx: &mut Workspace) -> Result<String, String> {
    let pose = cx.prepare_plain_save();
    let run_code = cx.files.share_run(cx.run.world_mut(), pose);
    if let Some(code) = run_code {
        return Ok(code);
    }

    if !cx.run.is_repeatable() {
        return Err(format!(
            "This run is too long for a share code. Save it with {}, and share the file",
            cx.toast_state.key_or_command_for("save")
        ));
    }
    let code = cx.files.share_commands(cx.run.run_so_far());
    code.map_err(|error| error.describe_with_hint(cx.toast_state.command_prefix()))
}

fn write_share_code(cx: &mut Workspace, activity: &UserActivity, code: &ShareCode, file: &str) {
    let line = match slide_to_share(cx, activity) {
        Some(address) => format!("{}&from={address}\n", code.text),
        None => format!("{}\n", code.text),
    };
    let write_result = cx.files.write_text(file, &line);

    let message_prefix = match code.caveat {
        Some(caveat) => format!("{caveat} The share code is in"),
        None => "The share code is in".to_owned(),
    };
    exports::report_export(cx, write_result, ExportKind::Text, &message_prefix);
}

/// Asks the web page to copy a link with the code, and says what the link leaves out.
fn share_code_on_page(cx: &mut Workspace, code: ShareCode) {
    if let Some(caveat) = code.caveat {
        cx.show_notice(caveat);
    }

    // The web page itself tells the user whether the browser has copied the link.
    cx.host_output.request = Some(AppRequest::Copy(code.text));
}

/// Copies the code to the clipboard, or prints it at the prompt, and says how to open it.
fn share_code_in_terminal(cx: &mut Workspace, activity: &UserActivity, code: ShareCode) {
    let from_flag = match slide_to_share(cx, activity) {
        Some(address) => format!(" --from {address}"),
        None => String::new(),
    };
    let caveat = code.caveat.unwrap_or_default();
    if cx.toast_state.is_at_prompt {
        return cx.show_notice(format!("raft-play --share {}{from_flag}\n{caveat}", code.text));
    }

    let separator = if caveat.is_empty() { "" } else { " " };
    cx.show_notice(format!(
        "Copied {} letters. raft-play --share CODE{from_flag} opens them.{separator}{caveat} \
         Not in your clipboard? :share FILE saves the code",
        code.text.len()
    ));
    cx.host_output.request = Some(AppRequest::Copy(code.text.clone()));
    cx.host_output.share_code = Some(code.text);
}

/// Returns the slide at which a shared lecture should open. `None` for its first slide, or if no
/// Markdown is shared.
fn slide_to_share(cx: &Workspace, activity: &UserActivity) -> Option<SlideAddress> {
    activity.unchanged_markdown_lecture(&cx.run)?;
    let address = activity.ongoing_lecture().map(LectureActivity::slide_address);
    address.filter(|address| *address != SlideAddress::FIRST)
}

/// Returns the share code of a lecture, or a message that says why it can't be shared.
fn encode_lecture(markdown: &OpenMarkdownLecture, host: Host) -> Result<ShareCode, String> {
    const ADVICE: &str = "Share its printed slides, or a copy of your files without the speaker notes";

    if let Some(line_number) = markdown.first_line_opening_file {
        return Err(format!(
            "Line {line_number} opens a file of yours, which a link can't contain. {ADVICE}"
        ));
    }

    let medium = if host == Host::Page { "link" } else { "share code" };
    let text = markdown.encode_slides().map_err(|error| match error {
        ShareError::NoRoom(_) => format!("This lecture is too large for a {medium}. {ADVICE}"),
        error => format!("This lecture can't be shared: {error}"),
    })?;

    let caveat = "A link can't contain the files of pictures, so it shows their descriptions.";
    Ok(ShareCode {
        text,
        caveat: (markdown.reads_pictures && host == Host::Page).then_some(caveat),
    })
}
