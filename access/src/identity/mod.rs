//! IAM entities as plain values: users, groups, managed policies, sessions and sign-in links.
//!
//! Storage, the directory and authorization all read them. The operations that change them are in
//! [`crate::people`].

mod group;
mod inputs;
mod link;
mod policy;
mod registration;
mod session;
mod user;

pub use self::group::Group;
pub use self::inputs::{
    Attached, GroupOf, KeyOf, ListKeys, ListUsers, NewKey, NewUser, PeopleOf, PolicyOf, Server,
    SessionOf, UserOf,
};
pub(crate) use self::link::UnusedLink;
pub(crate) use self::policy::NamedPolicy;
pub use self::policy::PolicyVersion;
pub(crate) use self::registration::{CodePurpose, MailedCode};
pub use self::registration::{EmailStatus, Registration};
pub(crate) use self::session::{STAY, Session, Who};
pub use self::user::User;
