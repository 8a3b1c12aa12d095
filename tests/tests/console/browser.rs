//! The object browser and the jobs page, in a real browser.
