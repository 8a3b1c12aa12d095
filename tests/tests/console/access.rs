//! Granting access, in a real browser.
