//! Uploads from another origin in a real browser.
