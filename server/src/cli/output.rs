//! The results of commands, on standard output. Log lines and failures go through
//! [`crate::host::stdio`].

use std::io::{self, Write};

use crate::failure::Failure;

/// Writes the result of a command to standard output.
pub(crate) fn print(text: &str) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes())
        .and_then(|()| out.flush())
        .map_err(|error| Failure::failed(format!("cannot write to standard output: {error}")))
}

/// A value as one line of JSON.
pub(crate) fn json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).expect("plain fields always become JSON") + "\n"
}
