//! Share links, in a real browser.
