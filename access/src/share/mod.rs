//! Share links: records that let anyone with the link read or upload on behalf of its creator.
