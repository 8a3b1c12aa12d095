//! The stored records of jobs.
