//! People: the users of the account, and their groups. The address says which of the two is shown.

mod acts;
mod choices;
mod group;
mod groups;
mod password;
mod tabs;
mod user;
mod users;

use leptos::prelude::*;

pub(crate) use acts::Acts;
pub(crate) use groups::table as groups_table;
pub(crate) use tabs::PATH;
pub(crate) use users::table as users_table;

use crate::address::{self, Address};
use crate::parts;
use acts::Open;

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let acts = Acts::new();
    address::on_new(Box::new(move || acts.choose(Open::NewUser)));
    let shows_groups = Memo::new(move |_| tabs::shows_groups(address));
    let list = move || {
        let groups = shows_groups.get();
        untrack(|| if groups { groups::page(acts) } else { users::page(address, acts) })
    };
    let above = move || acts.open.get().map(|open| above(open, acts));
    (parts::anew(list), parts::anew(above)).into_any()
}

fn above(open: Open, acts: Acts) -> AnyView {
    match open {
        Open::NewUser(choices) => user::create(acts, &choices),
        Open::ChangeUser(user, choices) => user::change(acts, user, &choices),
        Open::Password(name) => password::sheet(name, move || acts.close()),
        Open::DeleteUser(user) => user::delete(acts, &user),
        Open::NewGroup(choices) => group::create(acts, &choices),
        Open::ChangeGroup(group, choices) => group::change(acts, group, &choices),
        Open::DeleteGroup(group) => group::delete(acts, &group),
    }
}
