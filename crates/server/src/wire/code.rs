//! One-byte codes.

/// An enum whose variants are one byte on the wire.
pub(super) trait OneByteWireEnum: Sized {
    /// Describes the expected value in error messages, for example "a kind of frame".
    const DESCRIPTION: &'static str;

    /// Decodes a byte. Returns `None` if it is unknown.
    fn from_byte(byte: u8) -> Option<Self>;
}

/// Declares an enum whose variants are one byte on the wire.
macro_rules! codes {
    ($(#[$doc:meta])* $name:ident, $what:literal { $($variant:ident = $byte:literal,)+ }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum $name { $($variant,)+ }

        impl $name {
            /// All variants.
            #[cfg(test)]
            pub(super) const ALL: &'static [Self] = &[$(Self::$variant),+];

            /// Returns the byte of the variant.
            pub(super) const fn byte(self) -> u8 {
                match self { $(Self::$variant => $byte,)+ }
            }
        }

        impl $crate::wire::code::OneByteWireEnum for $name {
            const DESCRIPTION: &'static str = $what;

            fn from_byte(byte: u8) -> Option<Self> {
                match byte {
                    $($byte => Some(Self::$variant),)+
                    _ => None,
                }
            }
        }
    };
}
pub(super) use codes;

/// Kind of the first frame on a link. The same in all versions.
pub(super) const HELLO: u8 = 0x00;

/// Kind of a frame that names the sender's cluster for the next message.
pub(super) const CLUSTER: u8 = 0x30;

codes! {
    /// Says whether an optional value follows.
    Presence, "0 or 1" {
        Absent = 0,
        Present = 1,
    }
}
