//! Moves data between this store and others.
//!
//! ```text
//! import ─► source ─► connectors: requests to a target
//!    └────► access: each write is authorized for the job's creator ─► engine
//! minio: its administration API, and the translation of its users, policies and targets
//! delivery: a bucket's feed ─► events to a webhook or broker, or versions to another store
//! site: the messages between a primary and its standby; their objects go by delivery
//! tiers: the engine's way to the stores that hold storage classes
//! targets ─► probe: tests of targets and rules, whose results feed their health
//! ```

mod attempts;
mod delivery;
mod destination;
mod import;
pub mod minio;
mod probe;
mod site;
mod source;
mod sync;
pub mod targets;
pub mod tiers;

pub use delivery::{Deliveries, DeliveryStats, StuckEvent};
pub use import::{ImportError, ImportStats, Imports, Services};
pub use site::{SiteService, role_name};
#[doc(hidden)]
pub use source::listing::parse_for_fuzzing;
pub use targets::{FailingTarget, TargetHealth, TargetLog};
