//! Declarative repositories: package formats that a JSON schema describes.

mod connections;
mod description;
mod packages;
mod schema;
mod transfer;
mod upkeep;

pub use self::connections::*;
pub use self::description::*;
pub use self::packages::*;
pub use self::schema::*;
pub use self::transfer::*;
pub use self::upkeep::*;

/// The maximum size of a request body that carries a schema. It travels as a JSON string, whose
/// escapes can make it several times longer.
pub const DOCUMENT_BODY_MAX: usize = 4 << 20;
/// The same for a batch of events.
pub const BATCH_BODY_MAX: usize = 24 << 20;
