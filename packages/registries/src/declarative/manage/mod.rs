//! What the management API does with declarative repositories. Each call authorizes its caller.

mod artifacts;
mod check;
mod connections;
mod creation;
mod describe;
mod handle;
mod objects;
mod operations;
mod package;
mod publish;
mod routes;
mod samples;
mod schema;
mod upkeep;

pub use self::artifacts::{ArtifactInfo, ArtifactRef, PackageContents};
pub use self::connections::{ConnectionSettings, SecretStatus};
pub use self::handle::DeclarativeRepository;
pub use self::objects::{AreaUsage, KeyInfo, KeyPage, KeyQuery, UsagePage};
pub use self::publish::{NewArtifact, Published};
pub use self::samples::SampleOutcome;
pub(crate) use self::schema::SchemaChanges;
pub use self::schema::{CacheUsage, RepositoryState, SchemaRevision, UpstreamState};
pub use self::upkeep::BlobDownload;
