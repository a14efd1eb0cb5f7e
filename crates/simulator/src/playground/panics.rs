//! Panics that the simulator expects and reports itself, such as those of a user's state machine.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};

use raft_server::machine::plain;

thread_local! {
    static IS_CAUGHT: Cell<bool> = const { Cell::new(false) };
    static PLACE: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// A panic that was caught.
#[derive(Debug)]
pub struct CaughtPanic {
    /// Its message, if that is a text.
    pub message: Option<String>,
    /// Its file and line. Only a hook that calls [`note_if_caught`] learns them.
    place: Option<String>,
}

impl fmt::Display for CaughtPanic {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&plain(self.message.as_deref().unwrap_or("no message")))?;
        self.place
            .iter()
            .try_for_each(|place| write!(formatter, " ({place})"))
    }
}

/// Calls a function that can panic.
pub fn caught<T>(work: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    let was_caught = IS_CAUGHT.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    IS_CAUGHT.set(was_caught);

    result.map_err(|payload| {
        let literal = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
        CaughtPanic {
            message: literal.or_else(|| payload.downcast_ref::<String>().cloned()),
            place: PLACE.take(),
        }
    })
}

/// For a panic hook: returns true if the simulator will report this panic, so that the hook must print
/// nothing.
pub fn note_if_caught(panic: &PanicHookInfo<'_>) -> bool {
    if IS_CAUGHT.get() {
        PLACE.set(
            panic
                .location()
                .map(|place| format!("{}:{}", place.file(), place.line())),
        );
    }
    IS_CAUGHT.get()
}
