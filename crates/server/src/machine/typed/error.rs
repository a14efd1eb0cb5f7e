//! Why a value can't be stored or read, and how to repair its type.

use std::any::type_name;
use std::error::Error;

/// Why a value can't be encoded, or bytes can't be decoded.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum EncodingError {
    /// A value can't be encoded or decoded here. The message names its type.
    #[error("{0}")]
    Value(#[source] Box<dyn Error + Send + Sync>),
    /// The server can't decode the command, or can't encode its answer.
    #[error("the server says: {0}")]
    Refused(String),
}

/// The client could not encode a command, and so has not sent it.
#[derive(Debug, thiserror::Error)]
#[error(
    "{0}. If such commands are stored already, leave their type as it is, and add a variant to your commands for the repaired type"
)]
pub(super) struct CommandEncodingError(pub(super) RoundTripError);

impl EncodingError {
    /// True if no server has seen the command.
    pub(crate) fn is_unsent(&self) -> bool {
        matches!(self, Self::Value(cause) if cause.is::<CommandEncodingError>())
    }
}

/// Why a value does not survive encoding and decoding. The first field of each variant names its type.
#[derive(Debug, thiserror::Error)]
pub(super) enum RoundTripError {
    #[error("`{0}` can't be encoded in RON: {1}")]
    Unwritable(&'static str, ron::Error),
    #[error("`{0}` has the name `{1}`, but RON allows only letters, digits and `_.+-`. Rename it")]
    InvalidName(&'static str, String),
    #[error("`{0}` is nested too deeply. Keep the nodes of a tree in one list or map")]
    TooDeep(&'static str),
    #[error("`{0}` can't be decoded: {1}")]
    Unreadable(&'static str, ron::Error),
    #[error("`{0}` has no field `{1}`, whose value would be lost")]
    UnknownField(&'static str, String),
    #[error(
        "`{type_name}` can't be decoded from its own encoding{}: {cause}. A field with `skip_serializing` or \
         `skip_serializing_if` needs `default`, and one that is renamed only for writing needs an `alias`. Inside \
         `tag`, `untagged` and `flatten`, avoid newtypes such as `struct Id(u64)`, empty structs and \
         128-bit numbers",
        describe_field(field.as_deref())
    )]
    OneWay {
        type_name: &'static str,
        field: Option<String>,
        cause: ron::Error,
    },
    #[error("`{type_name}` {}", change.describe(field.as_deref()))]
    Changed {
        type_name: &'static str,
        field: Option<String>,
        change: ValueChange,
    },
}

/// How a decoded copy differs from its original.
#[derive(Clone, Copy, Debug)]
pub(super) enum ValueChange {
    /// The type writes a field that it does not read.
    Unread,
    /// The two differ in something that the type does not write.
    Unwritten,
    Reordered,
    OtherVariant,
    /// The type reads the value, and turns it into another one.
    Replaced,
}

impl ValueChange {
    /// Returns the text after the name of the type: what would happen, and the repair.
    ///
    /// No repair may change how a snapshot is read that was stored before the refusal. Reordering variants or
    /// removing `untagged` would.
    fn describe(self, field: Option<&str>) -> String {
        let place = describe_field(field);
        let name = field.unwrap_or_default();
        match self {
            Self::Unread => format!(
                "writes the field `{name}`, but does not read it. For a cache, wrap its type in `Cache`. For a \
                 renamed field, add `#[serde(alias = \"{name}\")]`. For an `untagged` enum, add \
                 `#[serde(deny_unknown_fields)]`"
            ),
            Self::Unwritten => format!(
                "would come back changed{place}, because serde does not write the difference. Wrap the type of a \
                 cache or of a retired field in `Cache`. For any other skipped field, replace `skip` by `default`. \
                 If two `untagged` variants look alike, or a flattened `None` looks like `Some`, give one of them a \
                 field that the other lacks"
            ),
            Self::Reordered => format!(
                "would come back in another order{place}. Read it in the order in which it is written. If the \
                 order has no meaning, use a collection of `std`, or sort it when you write it"
            ),
            Self::OtherVariant => format!(
                "would come back as another variant{place}. Give this variant a field that the others lack, and \
                 leave the others as they are. An `untagged` enum also needs `#[serde(deny_unknown_fields)]`"
            ),
            Self::Replaced => format!(
                "would come back changed{place}. Its `Deserialize` must return what its `Serialize` was given. \
                 Check `default` and `deserialize_with`. Inside `tag`, `untagged` and `flatten`, serde can also \
                 choose another variant, turn `None` into `Some`, or misread a newtype"
            ),
        }
    }
}

/// Returns the end of a sentence that names `field`.
fn describe_field(field: Option<&str>) -> String {
    field.map_or_else(String::new, |field| format!(", in the field `{field}`"))
}

impl From<RoundTripError> for EncodingError {
    fn from(mismatch: RoundTripError) -> Self {
        Self::Value(mismatch.into())
    }
}

pub(super) fn to_write_error<V: ?Sized>(error: ron::Error) -> RoundTripError {
    match error {
        ron::Error::ExceededRecursionLimit => RoundTripError::TooDeep(type_name::<V>()),
        ron::Error::InvalidIdentifier(name) => RoundTripError::InvalidName(type_name::<V>(), name),
        error => RoundTripError::Unwritable(type_name::<V>(), error),
    }
}

pub(super) fn to_read_error<V>(error: ron::Error) -> RoundTripError {
    match error {
        ron::Error::ExceededRecursionLimit => RoundTripError::TooDeep(type_name::<V>()),
        error => RoundTripError::Unreadable(type_name::<V>(), error),
    }
}
