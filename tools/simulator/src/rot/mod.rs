//! Rot: bits that flip although nothing is written.
//!
//! ```text
//! run to its end ─► stop or cut ─► image ─► for each kind of piece: flip bits in one of them
//!                                    ▲         ├─► offline check: names what is damaged
//!                                    └─────────┴─► start, look at everything, write, start, look
//! ```
//!
//! What must hold: no damaged data is ever returned. A start is refused only if acknowledged
//! commands may be lost or the drive's identity or store key is damaged, with a message that names
//! the place. Nothing is missing except what the flipped bits held. The check reports the damaged
//! versions and no others. Counters agree with listings.

mod look;
mod pieces;
mod table;
mod trial;
mod victims;

pub use pieces::{Held, Piece, PieceKind, pieces};
pub use table::RotTable;
pub(crate) use trial::{Drive, trials};
