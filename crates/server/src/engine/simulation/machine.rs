//! The application of the simulation: a [`Machine`] in two versions, which reports each command.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Context, Machine, Typed};

const COMMAND_PADDING: usize = 64;
pub(super) const USUAL_STATE_BYTES: usize = 1000;

thread_local! {
    /// The version of the server that is being simulated. All servers have one type, so it can't be a
    /// parameter.
    pub(super) static IS_UPGRADED: Cell<bool> = const { Cell::new(false) };
    pub(super) static STATE_BYTES: Cell<usize> = const { Cell::new(USUAL_STATE_BYTES) };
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
#[serde(rename = "Detail")]
enum UntaggedTestNumber {
    Narrow(u8),
    Wide(u64),
}

impl UntaggedTestNumber {
    fn of(request: u64) -> Option<Self> {
        request.is_multiple_of(50).then_some(Self::Wide(request % 500))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename = "Fields")]
struct CounterFields(u64, Option<UntaggedTestNumber>, String);

#[derive(Serialize, Deserialize)]
#[serde(rename = "Old")]
struct OldCounterFormat {
    fields: CounterFields,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename = "New")]
struct UpgradedCounterFormat {
    fields: CounterFields,
    /// Has the attributes that the manual prints.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    tip: Option<u64>,
    #[serde(default)]
    memo: Option<String>,
}

/// The state, with the number of its commands, or a command, with the number of its request.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct UpgradableCounter(CounterFields);

impl Serialize for UpgradableCounter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let fields = self.0.clone();
        if IS_UPGRADED.get() {
            UpgradedCounterFormat {
                fields,
                ..UpgradedCounterFormat::default()
            }
            .serialize(serializer)
        } else {
            OldCounterFormat { fields }.serialize(serializer)
        }
    }
}

impl<'de> Deserialize<'de> for UpgradableCounter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        if IS_UPGRADED.get() {
            Ok(Self(UpgradedCounterFormat::deserialize(deserializer)?.fields))
        } else {
            Ok(Self(OldCounterFormat::deserialize(deserializer)?.fields))
        }
    }
}

impl Machine for UpgradableCounter {
    type Command = Self;
    type Answer = u64;

    const USES_TIME: bool = true;

    fn apply_with(
        &mut self,
        Self(CounterFields(request, untagged_test_number, _)): Self,
        context: &Context<Self>,
    ) -> u64 {
        let count = self.0.0 + 1;
        self.0 = CounterFields(count, None, "s".repeat(STATE_BYTES.get()));

        let execution = CommandExecution {
            count,
            request,
            time: context.time(),
            is_intact: untagged_test_number == UntaggedTestNumber::of(request),
        };
        EXECUTIONS.with_borrow_mut(|all| all.push(execution));
        count
    }

    fn contents(&self) -> Vec<(String, String)> {
        vec![("count".to_owned(), self.0.0.to_string())]
    }
}

/// Returns the command of a request, or `None` if the encoder refuses it.
pub(super) fn encode_command(request: u64) -> Option<Bytes> {
    let command = UpgradableCounter(CounterFields(
        request,
        UntaggedTestNumber::of(request),
        "c".repeat(COMMAND_PADDING),
    ));
    Typed::<UpgradableCounter>::encode(&command).ok()
}

/// Reads the answer to a command, or to the query `count`.
pub(super) fn decode_count(answer: &[u8]) -> Option<u64> {
    Typed::<UpgradableCounter>::decode(answer.strip_prefix(b"count=").unwrap_or(answer)).ok()
}
