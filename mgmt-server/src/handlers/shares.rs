//! Creates, lists and revokes share links.
