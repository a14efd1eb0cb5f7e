//! The application of the simulation: a [`Machine`] in two versions, which reports each command.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Context, Machine, Typed};

const COMMAND_PADDING: usize = 64;
const STATE_PADDING: usize = 1000;

thread_local! {
    /// The version of the server that is being simulated. All servers have one type, so it can't be a
    /// parameter.
    pub(super) static IS_UPGRADED: Cell<bool> = const { Cell::new(false) };
    pub(super) static EXECUTIONS: RefCell<Vec<CommandExecution>> = const { RefCell::new(Vec::new()) };
}

/// Command number `count` of a state machine came from this request.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct CommandExecution {
    pub(super) count: u64,
    pub(super) request: u64,
    pub(super) time: Duration,
    /// True if the command has arrived as it was sent.
    pub(super) is_intact: bool,
}

/// Serde reads a small number in `Wide` as `Narrow`.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
enum Detail {
    Narrow(u8),
    Wide(u64),
}

impl Detail {
    fn of(request: u64) -> Option<Self> {
        request.is_multiple_of(50).then_some(Self::Wide(request % 500))
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Fields(u64, Option<Detail>, String);

#[derive(Serialize, Deserialize)]
struct Old {
    fields: Fields,
}

#[derive(Default, Serialize, Deserialize)]
struct New {
    fields: Fields,
    /// Has the attributes that the manual prints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    tip: Option<u64>,
    #[serde(default)]
    memo: Option<String>,
}

/// The state, with the number of its commands, or a command, with the number of its request.
#[derive(Debug, Default)]
pub(super) struct Counter(Fields);

impl Serialize for Counter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let fields = self.0.clone();
        if IS_UPGRADED.get() {
            New {
                fields,
                ..New::default()
            }
            .serialize(serializer)
        } else {
            Old { fields }.serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for Counter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if IS_UPGRADED.get() {
            Ok(Self(New::deserialize(deserializer)?.fields))
        } else {
            Ok(Self(Old::deserialize(deserializer)?.fields))
        }
    }
}

impl Machine for Counter {
    type Command = Self;
    type Answer = u64;

    const USES_TIME: bool = true;

    fn apply_with(&mut self, Self(Fields(request, detail, _)): Self, context: &Context<Self>) -> u64 {
        let count = self.0.0 + 1;
        self.0 = Fields(count, None, "s".repeat(STATE_PADDING));

        let execution = CommandExecution {
            count,
            request,
            time: context.time(),
            is_intact: detail == Detail::of(request),
        };
        EXECUTIONS.with_borrow_mut(|all| all.push(execution));
        count
    }

    fn contents(&self) -> Vec<(String, String)> {
        vec![("count".to_owned(), self.0.0.to_string())]
    }
}

/// Returns `None` if the command is refused.
pub(super) fn command_of(request: u64) -> Option<Bytes> {
    let command = Counter(Fields(request, Detail::of(request), "c".repeat(COMMAND_PADDING)));
    Typed::<Counter>::encode(&command).ok()
}

/// Reads the answer to a command, or to the query `count`.
pub(super) fn count_in(answer: &[u8]) -> Option<u64> {
    Typed::<Counter>::decode(answer.strip_prefix(b"count=").unwrap_or(answer)).ok()
}
