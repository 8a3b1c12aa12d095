//! The object panel and a bucket's settings, in a real browser.
