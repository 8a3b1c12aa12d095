//! Typed ids. Those of buckets, extents, versions and uploads ascend in order of creation, because
//! random keys cost an ordered index five to nine times as much as ascending ones.

use std::fmt;

use serde::{Deserialize, Serialize};

/// An id that did not parse.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a valid {1}")]
pub struct InvalidId(String, &'static str);

/// Declares a 128-bit random id shown as 32 lower-case hexadecimal digits.
macro_rules! uuid_kind {
    ($(#[$doc:meta])* $name:ident, $what:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name([u8; 16]);

        impl $name {
            /// From its 16 bytes.
            pub const fn from_bytes(bytes: [u8; 16]) -> Self {
                Self(bytes)
            }

            /// Its 16 bytes.
            pub const fn as_bytes(&self) -> &[u8; 16] {
                &self.0
            }

            /// A new id from the given randomness.
            pub fn random(rand: &dyn crate::Rand) -> Self {
                let mut bytes = [0; 16];
                rand.fill(&mut bytes);
                Self(bytes)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&hex_simd::encode_to_string(self.0, hex_simd::AsciiCase::Lower))
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($what, ":{}"), self)
            }
        }

        impl std::str::FromStr for $name {
            type Err = InvalidId;

            fn from_str(text: &str) -> Result<Self, InvalidId> {
                let bytes = hex_simd::decode_to_vec(text).ok().and_then(|it| it.try_into().ok());
                bytes.map(Self).ok_or_else(|| InvalidId(text.to_owned(), concat!($what, " id")))
            }
        }
    };
}

uuid_kind!(
    /// One drive: a mounted folder with an identity.
    DriveId,
    "drive"
);
uuid_kind!(
    /// One store: everything that shares one namespace of buckets.
    StoreId,
    "store"
);
uuid_kind!(
    /// One node: one running server with its drives.
    NodeId,
    "node"
);
uuid_kind!(
    /// A cluster. A store gets a new one when it is recovered after losing its majority.
    ClusterId,
    "cluster"
);

/// One ordered stream of commands with its own index. 0 is the system group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct GroupId(pub u16);

impl GroupId {
    /// The group of bucket names, documents and topology.
    pub const SYSTEM: Self = Self(0);
}

/// Counts how often a writer was started. Every id that the writer creates begins with it.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct WriterEpoch(pub u32);

/// Declares an id made of a writer epoch and a counter: 12 bytes, big-endian, so that byte order is
/// the order of creation.
macro_rules! epoch_counter {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        pub struct $name {
            /// The writer epoch in which the id was created.
            pub epoch: WriterEpoch,
            /// Ascending within the epoch, never reused.
            pub counter: u64,
        }

        impl $name {
            /// Length of [`Self::to_bytes`].
            pub const LEN: usize = 12;

            /// Big-endian epoch, then counter: sorts in order of creation.
            pub fn to_bytes(self) -> [u8; 12] {
                let mut bytes = [0; 12];
                bytes[..4].copy_from_slice(&self.epoch.0.to_be_bytes());
                bytes[4..].copy_from_slice(&self.counter.to_be_bytes());
                bytes
            }

            /// The inverse of [`Self::to_bytes`].
            pub fn from_bytes(bytes: [u8; 12]) -> Self {
                let [e0, e1, e2, e3, c @ ..] = bytes;
                Self {
                    epoch: WriterEpoch(u32::from_be_bytes([e0, e1, e2, e3])),
                    counter: u64::from_be_bytes(c),
                }
            }
        }
    };
}

epoch_counter!(
    /// An immutable run of object bytes, the unit of placement.
    ExtentId
);
epoch_counter!(
    /// One bucket. The id is never reused: a new bucket with the name of a deleted one gets a new
    /// id.
    BucketId
);
epoch_counter!(
    /// One command, by the number that its proposer gave it.
    CommandId
);

/// Declares an id that is a position of a group's log, shown as a letter and 31 lower-case
/// hexadecimal digits, which clients treat as opaque. Text order is log order. The letter is there
/// because clients that guess types would read an id of digits as a number, and one like `1e5` too.
/// Ids that older versions returned begin with a 0 instead of the letter, and stay valid.
macro_rules! log_position {
    ($(#[$doc:meta])* $name:ident, $letter:literal, $what:literal) => {
        $(#[$doc])*
        #[derive(
            Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
        )]
        pub struct $name(pub u64);

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($letter, "{:031x}"), self.0)
            }
        }

        impl std::str::FromStr for $name {
            type Err = InvalidId;

            fn from_str(text: &str) -> Result<Self, InvalidId> {
                let digits = text.strip_prefix([$letter, '0']).filter(|digits| {
                    digits.len() == 31 && digits.bytes().all(|c| matches!(c, b'0'..=b'9' | b'a'..=b'f'))
                });
                let value = digits.and_then(|digits| u128::from_str_radix(digits, 16).ok());
                let value = value.and_then(|value| u64::try_from(value).ok());
                value.map(Self).ok_or_else(|| InvalidId(text.to_owned(), $what))
            }
        }
    };
}

log_position!(
    /// The position of a version in its group's log: the order of versions never depends on a
    /// clock.
    VersionSeq,
    'v',
    "version id"
);
log_position!(
    /// One multipart upload: the position in its group's log of the command that began it.
    UploadId,
    'u',
    "upload id"
);

/// The number of a part of a multipart upload: 1 to 10,000.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "u16")]
pub struct PartNumber(u16);

impl PartNumber {
    /// The highest part number, and so the maximum number of parts in an upload.
    pub const MAX: u16 = 10_000;

    /// A number within the bounds.
    pub const fn new(number: u16) -> Option<Self> {
        if number >= 1 && number <= Self::MAX { Some(Self(number)) } else { None }
    }

    /// The number.
    pub const fn get(self) -> u16 {
        self.0
    }
}

impl fmt::Display for PartNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl TryFrom<u16> for PartNumber {
    type Error = InvalidId;

    fn try_from(number: u16) -> Result<Self, InvalidId> {
        Self::new(number).ok_or_else(|| InvalidId(number.to_string(), "part number"))
    }
}

/// Ties an answer to the log lines about it: 16 upper-case hexadecimal digits.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016X}", self.0)
    }
}

impl fmt::Debug for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "request:{self}")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn drive_id_round_trips_through_text() {
        let id = DriveId::from_bytes(*b"0123456789abcdef");
        assert_eq!(id.to_string().parse(), Ok(id));
        assert!("xyz".parse::<DriveId>().is_err());
        assert!("é123456789012345678901234567890".parse::<DriveId>().is_err());
    }

    #[test]
    fn positions_round_trip_through_text() {
        let id = UploadId(0x1f);
        assert_eq!(id.to_string(), "u000000000000000000000000000001f");
        assert_eq!(VersionSeq(0x1f).to_string(), "v000000000000000000000000000001f");
        assert_eq!(id.to_string().parse(), Ok(id));
        let wrong = [
            "",
            "1f",
            "u1f",
            "u000000000000000000000000000001F",
            "v000000000000000000000000000001f",
            "u100000000000000000000000000001f",
            "1000000000000000000000000000001f",
            "+000000000000000000000000000001f",
            "u+00000000000000000000000000001f",
            "é00000000000000000000000000001f",
        ];
        for text in wrong {
            assert!(text.parse::<UploadId>().is_err(), "{text}");
        }
    }

    #[test]
    fn ids_that_clients_kept_from_before_stay_valid() {
        let old = "0000000000000000000000000000001f";
        assert_eq!(old.parse(), Ok(UploadId(0x1f)));
        assert_eq!(old.parse(), Ok(VersionSeq(0x1f)));
    }

    /// Whether a language or a parser that guesses types may read this text as a number: decimal
    /// with or without leading zeros, a point or an exponent, hexadecimal, octal, binary, and
    /// numbers in words. Some parse only the beginning of a text, so the beginning must not look
    /// like a number either.
    fn begins_like_a_number(text: &str) -> bool {
        let text = text.trim().to_ascii_lowercase();
        let text = text.trim_start_matches(['+', '-']);
        let words = ["infinity", "inf", "nan", "null", "true", "false"];
        text.starts_with(|first: char| first.is_ascii_digit() || first == '.')
            || words.iter().any(|word| text.starts_with(word))
    }

    proptest! {
        #[test]
        fn nothing_takes_an_id_for_a_number(position in any::<u64>(), small in 0..100_000_u64) {
            for position in [position, small] {
                for id in [UploadId(position).to_string(), VersionSeq(position).to_string()] {
                    prop_assert!(!begins_like_a_number(&id), "{}", id);
                    prop_assert!(id.parse::<f64>().is_err(), "{}", id);
                }
            }
        }

        #[test]
        fn ids_sort_as_positions(a in any::<u64>(), b in any::<u64>()) {
            let texts = UploadId(a).to_string().cmp(&UploadId(b).to_string());
            prop_assert_eq!(texts, a.cmp(&b));
        }
    }

    #[test]
    fn part_numbers_have_bounds() {
        let numbers = [0, 1, 10_000, 10_001].map(|number| PartNumber::new(number).is_some());
        assert_eq!(numbers, [false, true, true, false]);
    }

    #[test]
    fn extent_ids_sort_as_time() {
        let early = ExtentId { epoch: WriterEpoch(1), counter: u64::MAX };
        let late = ExtentId { epoch: WriterEpoch(2), counter: 0 };
        assert!(early.to_bytes() < late.to_bytes());
        assert_eq!(ExtentId::from_bytes(early.to_bytes()), early);
    }
}
