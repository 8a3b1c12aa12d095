//! Granting access without writing a policy, and rotating keys.
