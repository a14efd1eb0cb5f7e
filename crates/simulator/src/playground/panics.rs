//! Panics that the simulator expects and reports itself, such as those of a user's state machine.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};

use raft_server::machine::plain;

thread_local! {
    /// True while this thread runs inside [`catch_panic`].
    static IS_CATCHING: Cell<bool> = const { Cell::new(false) };
    /// File and line of the panic that is unwinding. The panic hook sets it, because the payload lacks it.
    static LOCATION: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// A panic that was caught.
#[derive(Debug)]
pub struct CaughtPanic {
    /// The panic message, or `None` if the payload is not a string.
    pub message: Option<String>,
    /// Its file and line. Only a hook that calls [`record_panic_if_caught`] learns them.
    place: Option<String>,
}

impl fmt::Display for CaughtPanic {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&plain(self.message.as_deref().unwrap_or("no message")))?;
        if let Some(place) = &self.place {
            write!(formatter, " ({place})")?;
        }
        Ok(())
    }
}

/// Calls `work`, and returns its panic as an error.
pub fn catch_panic<T>(work: impl FnOnce() -> T) -> Result<T, CaughtPanic> {
    let was_catching = IS_CATCHING.replace(true);
    let result = catch_unwind(AssertUnwindSafe(work));
    IS_CATCHING.set(was_catching);

    result.map_err(|payload| {
        let literal = payload.downcast_ref::<&str>().map(|text| (*text).to_owned());
        CaughtPanic {
            message: literal.or_else(|| payload.downcast_ref::<String>().cloned()),
            place: LOCATION.take(),
        }
    })
}

/// For a panic hook: returns true if the simulator will report this panic, so that the hook must print
/// nothing.
pub fn record_panic_if_caught(panic: &PanicHookInfo<'_>) -> bool {
    if IS_CATCHING.get() {
        let location = panic.location();
        LOCATION.set(location.map(|location| format!("{}:{}", location.file(), location.line())));
    }
    IS_CATCHING.get()
}
