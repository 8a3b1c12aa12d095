//! Compression: the setting of a bucket, and the index that a compressed body stores in its row.

use serde::{Deserialize, Serialize};

/// Which new objects are compressed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Compression {
    /// None.
    #[default]
    Off,
    /// Those that are not encrypted.
    Unencrypted,
    /// Also those that are encrypted with a stored key. Their stored size then reveals something
    /// about their content.
    All,
}

impl Compression {
    /// Its name in settings and in the audit log.
    pub fn name(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Unencrypted => "unencrypted",
            Self::All => "all",
        }
    }
}

/// How a version or a part is compressed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Compressed {
    /// It is one body, which consists of these frames.
    Body(Box<FrameIndex>),
    /// It is a version with parts, and at least one of them is compressed.
    Parts,
}

/// Where the frames of a compressed body begin. It has one entry for each group of frames, and
/// groups grow with the body, so its size is bounded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FrameIndex {
    /// The plain bytes of each frame except the last.
    pub(crate) frame_len: u32,
    /// The frames of each group except the last.
    pub(crate) group_frames: u32,
    /// The compressed bytes of each group.
    pub(crate) groups: Vec<u32>,
}

impl FrameIndex {
    /// The most plain bytes of a frame, and so the most that a read decompresses at once.
    pub(crate) const FRAME_MAX: u32 = 128 << 10;
    /// The most entries.
    pub(crate) const GROUPS_MAX: usize = 1024;

    /// The compressed bytes before a group.
    pub(crate) fn offset_of(&self, group: u64) -> u64 {
        (0..group).zip(&self.groups).map(|(_, len)| u64::from(*len)).sum()
    }

    /// The compressed bytes of the whole body.
    pub(crate) fn compressed_size(&self) -> u64 {
        self.offset_of(u64::MAX)
    }

    /// The plain bytes of each group except the last.
    pub(crate) fn group_len(&self) -> u64 {
        u64::from(self.frame_len) * u64::from(self.group_frames)
    }

    /// Whether it can describe a body of this many plain bytes.
    pub(crate) fn fits(&self, size: u64) -> bool {
        self.frame_len <= Self::FRAME_MAX
            && self.group_len() > 0
            && size.div_ceil(self.group_len()) == self.groups.len() as u64
    }
}
