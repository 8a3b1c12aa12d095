//! The pages of declarative repositories. Everything that a schema or a publisher wrote is shown as
//! text, never as markup or as a link.

mod describe;
mod editor;
mod maintenance;
pub(super) mod package;
mod publish;
mod schema;
pub(super) mod tabs;
mod templates;
mod upload;
mod upstreams;
