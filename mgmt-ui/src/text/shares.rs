//! Texts for share links.

texts! {}
