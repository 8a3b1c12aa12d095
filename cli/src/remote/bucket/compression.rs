//! `coffer bucket compression`.

use clap::{Subcommand, ValueEnum};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::bytes;
use coffer_mgmt_api::{
    BucketCompression, CompressionMode, GetBucketCompression, SetBucketCompression,
};

use super::BucketArg;
use crate::remote::session::{Run, Session};
use crate::table::details;

#[derive(Subcommand)]
pub(crate) enum CompressionCommand {
    /// Show which new objects are compressed, and how much space that saves
    Show(BucketArg),
    /// Choose which new objects are compressed; existing objects stay as they are
    Set {
        #[command(flatten)]
        bucket: BucketArg,
        /// `all` includes encrypted objects, whose stored size then depends on their content;
        /// `default` follows the server setting compression.default
        #[arg(ignore_case = true)]
        mode: Mode,
    },
}

#[derive(Clone, Copy, ValueEnum)]
pub(crate) enum Mode {
    Unencrypted,
    All,
    Off,
    Default,
}

impl Run for CompressionCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let (state, name) = match self {
            Self::Show(BucketArg { name }) => {
                (session.call(&name, &GetBucketCompression {})?, name)
            }
            Self::Set { bucket: BucketArg { name }, mode } => {
                let mode = match mode {
                    Mode::Unencrypted => CompressionMode::Unencrypted,
                    Mode::All => CompressionMode::All,
                    Mode::Off => CompressionMode::Off,
                    Mode::Default => CompressionMode::Default,
                };
                (session.call(&name, &SetBucketCompression { mode })?, name)
            }
        };
        session.print(&state, || {
            details([
                ("Bucket", name.to_string()),
                ("Compression", describe(&state)),
                ("Size", bytes(state.bytes)),
                ("Saved", bytes(state.saved_bytes)),
            ])
        })
    }
}

fn describe(state: &BucketCompression) -> String {
    let which = match state.effective_mode {
        CompressionMode::Off | CompressionMode::Default => "Off",
        CompressionMode::Unencrypted => "Unencrypted objects",
        CompressionMode::All => "All objects except SSE-C",
    };
    let is_default = state.mode == CompressionMode::Default;
    if is_default { format!("{which}, by the server's default") } else { which.to_owned() }
}
