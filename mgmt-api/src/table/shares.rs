//! The endpoints for share links.

endpoints! {}
