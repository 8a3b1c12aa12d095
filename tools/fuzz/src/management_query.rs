//! Queries of the management API: what is read is written as something that reads the same.

use coffer_mgmt_api as api;
use coffer_storage_engine::audit::AuditCursor;

fn again<E: api::Endpoint + PartialEq + std::fmt::Debug>(query: &str) {
    if let Ok(read) = serde_urlencoded::from_str::<E>(query) {
        let written = serde_urlencoded::to_string(&read).expect("flat fields");
        assert_eq!(serde_urlencoded::from_str(&written), Ok(read));
    }
}

/// The query of each listing, and a cursor of the audit log.
pub fn queries(query: &str) {
    again::<api::ListAccessKeys>(query);
    again::<api::ListAuditEntries>(query);
    again::<api::ListBuckets>(query);
    again::<api::ListMetrics>(query);
    again::<api::ListObjects>(query);
    again::<api::ListParts>(query);
    again::<api::ListReaders>(query);
    again::<api::ListUploads>(query);
    again::<api::ListUsers>(query);
    again::<api::ListVersions>(query);
    if let Some(cursor) = AuditCursor::parse(query) {
        assert_eq!(AuditCursor::parse(&cursor.to_string()), Some(cursor));
    }
}
