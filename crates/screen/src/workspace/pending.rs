//! Work that has begun, and that ends in a later frame or in the host.

use std::sync::mpsc::Receiver;

use raft_play_files::save::script::Script;

use raft_play_files::save::folders::outputs::WrittenOutput;

use crate::state::action::Exit;
use crate::store::files::Repeat;
use crate::store::host::StoreError;

/// A recorded run that must be replayed before the user can act.
#[derive(Default)]
pub(crate) struct PendingRunReplay {
    pub(crate) run: Option<Repeat>,
    /// The script of the run, if it has one. It records the state that the run must reach.
    pub(crate) script: Option<Box<Script>>,
}

/// A save that another thread writes.
pub(crate) struct BackgroundSave {
    pub(crate) name: String,
    /// The session's work counter when the save began. `None` if another cluster was opened since.
    pub(crate) work: Option<u64>,
    pub(crate) result: Receiver<Result<WrittenOutput, StoreError>>,
}

impl Drop for BackgroundSave {
    /// Blocks until the save has ended, so that the program can't exit in the middle of it.
    fn drop(&mut self) {
        let _ = self.result.recv();
    }
}

/// Results of actions that wait until the host asks for them.
#[derive(Default)]
pub(crate) struct PendingHostOutput {
    pub(crate) request: Option<AppRequest>,
    /// The most recent share code.
    pub(crate) share_code: Option<String>,
    /// The file name of the latest screenshot, until the web page has taken it.
    pub(crate) exported_file: Option<String>,
}

/// A request to the host of the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppRequest {
    /// Exit the program.
    Leave(Exit),
    /// Suspend the program until the shell resumes it.
    Suspend,
    /// Repaint the whole screen.
    Repaint,
    /// Copy this text to the clipboard.
    Copy(String),
    /// Copy a link to the web page, with these parameters after its `#`.
    CopyLink(Vec<(&'static str, String)>),
}
