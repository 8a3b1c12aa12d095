//! Static websites.
