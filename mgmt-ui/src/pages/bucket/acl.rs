//! The ACL of a bucket or an object, for display and for its editor.

use coffer_mgmt_api::Acl;
use leptos::prelude::*;

use crate::document::schemas::{ACL, Grants};
use crate::document::to_json;
use crate::{parts, text};

/// The owner and the grants.
pub(super) fn summary(acl: &Acl) -> AnyView {
    let grants = parts::rule_list(&ACL, &json(acl));
    view! { {grants}<p class="sub">{text::acl_owner(&acl.owner)}</p> }.into_any()
}

/// The document that the editor starts with.
pub(super) fn json(acl: &Acl) -> String {
    to_json(&Grants { grants: acl.grants.clone() })
}
