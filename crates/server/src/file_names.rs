//! The names of the files that a server creates in its folder. Any other file belongs to the user.

use crate::identity::{addresses, alarm, begin, founding, owner, starts};
use crate::machine::answer_file;
use crate::storage::name::LOCK;
use crate::storage::wal::retention::is_log_file;

/// The files beside the log. While one is replaced, it also exists with the extension `.tmp`.
const SIDE_FILES: [&str; 8] = [
    addresses::FILE,
    alarm::FILE,
    answer_file::FILE,
    begin::ORIGIN_FILE,
    founding::FILE,
    founding::MARKER_FILE,
    owner::FILE,
    starts::FILE,
];

/// True for any file that a real server creates.
pub fn is_server_file(name: &str) -> bool {
    let final_name = name.strip_suffix(".tmp").unwrap_or(name);
    name == LOCK || is_log_file(name) || SIDE_FILES.contains(&final_name)
}
