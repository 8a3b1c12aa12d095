//! Cross-origin requests.
