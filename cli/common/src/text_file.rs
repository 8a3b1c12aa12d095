//! Reads the text files that users write: settings, keys and certificates. They may hold secrets,
//! so every buffer is wiped when it is dropped.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use coffer_types::text_file::{self, DecodeError};
use zeroize::Zeroizing;

use crate::failure::unreadable;

/// Far above any real file. It stops a path such as `/dev/zero` from using all memory.
const FILE_MAX: usize = 16 << 20;
/// A pipe has no length. A key from one fits in this, so the buffer does not move and leave a copy.
const BUFFER_MIN: usize = 16 << 10;

/// Why a text file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// The file cannot be opened or read, or is too large.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// It is not text.
    #[error(transparent)]
    Encoding(#[from] DecodeError),
}

impl ReadError {
    /// A sentence that names the file and the remedy.
    pub fn describe(&self, file: &Path) -> String {
        match self {
            Self::Io(error) => unreadable(file, error),
            Self::Encoding(error) => format!("cannot read {}: {error}", file.display()),
        }
    }
}

/// The text of a file, as [`text_file::decode`] returns it.
pub fn read_text(path: &Path) -> Result<Zeroizing<String>, ReadError> {
    Ok(Zeroizing::new(text_file::decode(&read_bytes(path)?)?))
}

/// The bytes of a file, up to 16 MiB.
pub fn read_bytes(path: &Path) -> io::Result<Zeroizing<Vec<u8>>> {
    let file = File::open(path)?;
    let length = usize::try_from(file.metadata()?.len()).unwrap_or(FILE_MAX);
    let mut bytes = Zeroizing::new(Vec::with_capacity(length.clamp(BUFFER_MIN, FILE_MAX) + 1));
    file.take(FILE_MAX as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > FILE_MAX {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, "it is larger than 16 MiB"));
    }
    Ok(bytes)
}
