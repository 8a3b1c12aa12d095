//! The table of all endpoints, one file per area. The server's routes, the console's client, the
//! OpenAPI document, the command line and the test matrix are derived from it.

use crate::endpoint::Line;

/// Declares the endpoints of one area.
macro_rules! endpoints {
    ($($name:ident: $method:ident $path:literal, $at:ty => $status:literal $answer:ty,
        $needs:expr, $about:literal;)*) => {
        $(impl $crate::Endpoint for $name {
            const LINE: $crate::Line = $crate::Line {
                name: stringify!($name),
                method: $crate::Method::$method,
                path: $path,
                status: $status,
                needs: $needs,
                about: $about,
            };
            type At = $at;
            type Answer = $answer;
        })*

        pub(super) const LINES: &[$crate::Line] = &[$(<$name as $crate::Endpoint>::LINE),*];

        /// A visitor of every endpoint of this area.
        pub trait Area: $($crate::Visitor<$name> +)* Sized {
            /// Visits them in the order of the table.
            fn visit_area(&mut self) {
                $(<Self as $crate::Visitor<$name>>::visit(self);)*
            }
        }

        impl<V: $($crate::Visitor<$name> +)* Sized> Area for V {}

        #[cfg(feature = "openapi")]
        pub(super) const OPERATIONS: &[fn(&mut $crate::openapi::Builder)] =
            &[$($crate::openapi::Builder::endpoint::<$name>),*];
    };
}

mod bucket_settings;
mod buckets;
mod community;
mod declarative;
mod identity;
mod keys;
mod limits;
mod objects;
mod packages;
mod server;
mod shares;
mod transfer;

const AREAS: [&[Line]; 12] = [
    server::LINES,
    identity::LINES,
    buckets::LINES,
    bucket_settings::LINES,
    keys::LINES,
    limits::LINES,
    objects::LINES,
    shares::LINES,
    transfer::LINES,
    packages::LINES,
    community::LINES,
    declarative::LINES,
];

/// All endpoints.
pub const ENDPOINTS: &[Line] = &concatenated::<{ count() }>();

/// Does something with the type of an endpoint. Unlike a generic method, an implementation may
/// require more of `E` than this crate knows, such as a handler.
pub trait Visitor<E> {
    /// Called once for `E`.
    fn visit(&mut self);
}

/// Visits all endpoints, in the order of [`ENDPOINTS`].
pub fn visit_endpoints<V>(visitor: &mut V)
where
    V: server::Area
        + identity::Area
        + buckets::Area
        + bucket_settings::Area
        + keys::Area
        + limits::Area
        + objects::Area
        + shares::Area
        + transfer::Area
        + packages::Area
        + community::Area
        + declarative::Area,
{
    server::Area::visit_area(visitor);
    identity::Area::visit_area(visitor);
    buckets::Area::visit_area(visitor);
    bucket_settings::Area::visit_area(visitor);
    keys::Area::visit_area(visitor);
    limits::Area::visit_area(visitor);
    objects::Area::visit_area(visitor);
    shares::Area::visit_area(visitor);
    transfer::Area::visit_area(visitor);
    packages::Area::visit_area(visitor);
    community::Area::visit_area(visitor);
    declarative::Area::visit_area(visitor);
}

/// Generates the OpenAPI document of all endpoints.
#[cfg(feature = "openapi")]
pub fn openapi_document() -> serde_json::Value {
    crate::openapi::document(describe)
}

/// Adds all endpoints to the OpenAPI document, with one tag per area.
#[cfg(feature = "openapi")]
fn describe(builder: &mut crate::openapi::Builder) {
    let areas: [_; AREAS.len()] = [
        ("Server", "Health, metrics, settings, drives, backups, audit log", server::OPERATIONS),
        ("Identity", "Sessions, users, groups, policies and access keys", identity::OPERATIONS),
        ("Buckets", "Buckets, versioning and bulk deletion", buckets::OPERATIONS),
        (
            "Bucket settings",
            "Tags, CORS, websites, ACLs, lifecycle, lock, encryption",
            bucket_settings::OPERATIONS,
        ),
        ("Keys", "Named encryption keys, the store key and the root key", keys::OPERATIONS),
        ("Limits", "Bucket quotas and rate limits", limits::OPERATIONS),
        ("Objects", "Objects, versions and jobs", objects::OPERATIONS),
        ("Shares", "Share links", shares::OPERATIONS),
        ("Transfer", "Targets, imports, notifications and replication", transfer::OPERATIONS),
        ("Packages", "Package repositories", packages::OPERATIONS),
        ("Community", "Owners, aliases, trusted keys, comments and stars", community::OPERATIONS),
        ("Declarative", "Repositories that a schema describes", declarative::OPERATIONS),
    ];
    for (tag, description, operations) in areas {
        builder.tag(tag, description);
        for add in operations {
            add(builder);
        }
    }
}

const fn count() -> usize {
    let (mut area, mut count) = (0, 0);
    while area < AREAS.len() {
        count += AREAS[area].len();
        area += 1;
    }
    count
}

/// `concat` for constants, where iterators are not available.
const fn concatenated<const COUNT: usize>() -> [Line; COUNT] {
    let mut lines = [AREAS[0][0]; COUNT];
    let (mut area, mut filled) = (0, 0);
    while area < AREAS.len() {
        let (_, rest) = lines.split_at_mut(filled);
        rest.split_at_mut(AREAS[area].len()).0.copy_from_slice(AREAS[area]);
        filled += AREAS[area].len();
        area += 1;
    }
    lines
}
