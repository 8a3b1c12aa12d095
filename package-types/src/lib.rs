//! The package data that the registries, the management API and the console share.
//!
//! These types are not in `coffer-types`, so that changing them does not recompile the engine.

mod package;

pub use package::{Checked, Package, PackageFile, PackageLine, PackageVersion, Setup};
