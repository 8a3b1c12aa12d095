//! Answers as the server gives them, for the gallery.

use coffer_mgmt_api::{
    AccessKeys, Alert, AlertKind, Buckets, Groups, Me, Metrics, Mistake, Overview, Period,
    Policies, Problem, Sessions, Users,
};
use coffer_types::Timestamp;

const ME: &str = r#"{
    "name": "ada", "kind": "user", "account": "root", "accountNumber": "012345678901",
    "first": false, "session": null,
    "may": [
        "coffer:GetOverview", "coffer:ListSessions", "coffer:RevokeSession", "iam:UpdateUser",
        "iam:UpdateLoginProfile", "iam:DeleteUser", "iam:UpdateGroup", "iam:DeleteGroup",
        "iam:UpdateAccessKey", "iam:DeleteAccessKey"
    ],
    "server": {"version": "0.1.0", "s3": "http://127.0.0.1:9000", "region": "us-east-1"}
}"#;

const OVERVIEW: &str = r#"{
    "state": "degraded", "began": 1793664000000,
    "start": {"milliseconds": 42, "replayed": 7},
    "drive": {
        "total": 2000398934016, "available": 1105954078720, "stored": 832581681152,
        "usable": 1105685643264,
        "full": {"kind": "within", "days": 212}
    },
    "traffic": {"seconds": 60, "requests": 54840, "failed": 0, "p99Micros": 2400},
    "stored": {
        "buckets": 38, "objects": 1720041, "bytes": 832581681152,
        "largest": [
            {"name": "photos", "objects": 1204118, "bytes": 443132999885},
            {"name": "backups", "objects": 18402, "bytes": 309237645312},
            {"name": "site-assets", "objects": 9310, "bytes": 44238713651}
        ]
    },
    "alerts": []
}"#;

const SESSIONS: &str = r#"{"sessions": [
    {
        "id": "00112233445566778899aabbccddeeff", "name": "ada", "current": true, "canRevoke": true,
        "began": 1793664000000, "used": 1793664600000, "ends": 1793707800000,
        "address": "192.0.2.7", "agent": "Mozilla/5.0 (X11; Linux x86_64) Firefox/145.0"
    },
    {
        "id": "ffeeddccbbaa99887766554433221100", "name": "CF0123456789ABCDEF01", "current": false, "canRevoke": true,
        "began": 1793664000000, "used": 1793664600000, "ends": 1793707800000,
        "address": "2001:db8::7", "agent": "Mozilla/5.0 (iPhone) Version/19.1 Safari/604.1"
    }
]}"#;

const BUCKETS: &str = r#"{"next": "photos", "buckets": [
    {
        "name": "backups", "created": 1793664000000, "versioning": "enabled",
        "allowedActions": [], "objectLock": true, "encryption": {"mode": "sseS3"},
        "content": {"objects": 18402, "versions": 18402, "deleteMarkers": 0, "bytes": 309237645312},
        "access": {
            "reach": "private", "sharedWith": [], "hasPolicy": true, "blocksPublic": true,
            "publicPolicy": false, "publicAcl": false, "aclsEnabled": false,
            "objectsCanBePublic": false, "publicRepository": false, "editable": false
        }
    },
    {
        "name": "photos", "created": 1793664000000, "versioning": "enabled",
        "allowedActions": [], "objectLock": false,
        "content": {"objects": 1204118, "versions": 1300000, "deleteMarkers": 7, "bytes": 443132999885},
        "access": {
            "reach": "public", "sharedWith": [], "hasPolicy": true, "blocksPublic": false,
            "publicPolicy": true, "publicAcl": false, "aclsEnabled": false,
            "objectsCanBePublic": false, "publicRepository": false, "editable": false
        }
    },
    {
        "name": "secret", "created": 1793664000000, "versioning": "suspended",
        "allowedActions": [], "objectLock": false, "content": null
    }
]}"#;

const USERS: &str = r#"{"next": "grace", "users": [
    {
        "name": "ada", "created": 1793664000000, "changed": 1793664000000, "active": true,
        "hasPassword": true, "groups": [], "policies": [{"name": "administrator", "group": null}],
        "keys": 2
    },
    {
        "name": "backups.of-the-office@example.com", "created": 1793664000000,
        "changed": 1793664000000, "active": false, "hasPassword": false,
        "groups": ["devs", "photographers"], "keys": 0,
        "policies": [{"name": "readonly", "group": "devs"}, {"name": "writeonly", "group": null}]
    },
    {
        "name": "grace", "created": 1793664000000, "changed": 1793664000000, "active": true,
        "hasPassword": true, "groups": [], "policies": [], "keys": 1
    }
]}"#;

const GROUPS: &str = r#"{"groups": [
    {"name": "devs", "changed": 1793664000000, "policies": ["readonly"], "members": 12},
    {"name": "photographers", "changed": 1793664000000, "policies": [], "members": 0}
]}"#;

const KEYS: &str = r#"{"next": null, "keys": [
    {
        "id": "CF0123456789ABCDEF01", "user": "ada", "source": "made", "about": "office backups",
        "created": 1793664000000, "changed": 1793664000000, "used": 1793664000000, "active": true,
        "ends": 4102444800000, "policy": "{}", "state": "active",
        "allowed": {"update": false, "activate": false, "rotate": false, "delete": false}
    },
    {
        "id": "CF0123456789ABCDEF02", "user": "grace", "source": "made", "about": "",
        "created": 1793664000000, "changed": 1793664000000, "used": 1577836800000, "active": false,
        "ends": null, "policy": null, "state": "inactive",
        "allowed": {"update": false, "activate": false, "rotate": false, "delete": false}
    },
    {
        "id": "CF0123456789ABCDEF03", "user": null, "source": "start", "about": "",
        "created": 1793664000000, "changed": 1793664000000, "used": null, "active": true,
        "ends": 1577836800000, "policy": null, "state": "expired",
        "allowed": {"update": false, "activate": false, "rotate": false, "delete": false}
    },
    {
        "id": "TEAMAACCESSKEY123456", "user": null, "source": "settings", "about": "",
        "created": 1793664000000, "changed": 1793664000000, "used": null, "active": true,
        "ends": null, "policy": null, "state": "active",
        "allowed": {"update": false, "activate": false, "rotate": false, "delete": false}
    }
]}"#;

const POLICIES: &str = r#"{"policies": [
    {"name": "readonly", "about": "May list buckets and objects and read them.", "users": 3, "groups": 1},
    {"name": "photo-team", "about": null, "users": 0, "groups": 0}
]}"#;

const MISTAKE: &str = r#"{
    "line": 7, "column": 17,
    "problem": "unknown action \"s3:ListBuckets\"; did you mean \"s3:ListBucket\"?"
}"#;

pub(super) const RULES: &str = r#"{"rules": [
  {"id": "logs", "prefix": "logs/", "expireDays": 30},
  {"id": "audit", "prefix": "logs/audit/", "expireDays": 365}
]}"#;

pub(super) const MARKDOWN: &str = "## Markdown\n\nWith **emphasis**, `code` and <b>HTML as text</b>.\n\n\
    | Name | Size |\n|---|--:|\n| photos | 1.4 MiB |";

const PROBLEM: &str = r#"{
    "type": "urn:coffer:problem:wrong-password", "code": "WrongPassword",
    "title": "Not signed in", "status": 400,
    "detail": "incorrect username or password", "requestId": "0123456789ABCDEF",
    "hint": "check Caps Lock; if the password is lost, run `coffer signin` on the server"
}"#;

/// Somebody who may see everything.
pub(super) fn me() -> Me {
    serde_json::from_str(ME).expect("a sample")
}

/// A server with alerts of every severity.
pub(super) fn overview() -> Overview {
    let alert = |kind, message: &str| Alert::new(kind, message.to_owned());
    let alerts = vec![
        alert(AlertKind::WritesRefused, "the drive has no space for new objects"),
        alert(AlertKind::Damaged, "data is missing or corrupt")
            .with_details(vec!["photos/DSC_0412.jpg: a block does not match".to_owned()]),
        Alert { value: Some(91), ..alert(AlertKind::StorageFull, "storage is 91 % full") },
        alert(AlertKind::NotEncrypted, "this connection is not encrypted"),
        alert(AlertKind::OneCopy, "one drive and no backup"),
        alert(AlertKind::KeysUnused, "1 access key unused for 90 days")
            .with_details(vec!["CF0OLDKEY".to_owned()]),
    ];
    Overview { alerts, ..serde_json::from_str(OVERVIEW).expect("a sample") }
}

/// Buckets of every kind.
pub(super) fn buckets() -> Buckets {
    serde_json::from_str(BUCKETS).expect("a sample")
}

/// Two sessions, one of them the own.
pub(super) fn sessions() -> Sessions {
    serde_json::from_str(SESSIONS).expect("a sample")
}

/// A problem with a hint.
pub(super) fn problem() -> Problem {
    serde_json::from_str(PROBLEM).expect("a sample")
}

/// Users of every kind.
pub(super) fn users() -> Users {
    serde_json::from_str(USERS).expect("a sample")
}

/// Groups with and without members.
pub(super) fn groups() -> Groups {
    serde_json::from_str(GROUPS).expect("a sample")
}

/// Access keys of every kind.
pub(super) fn keys() -> AccessKeys {
    serde_json::from_str(KEYS).expect("a sample")
}

/// A ready policy, and one of the account.
pub(super) fn policies() -> Policies {
    serde_json::from_str(POLICIES).expect("a sample")
}

/// A mistake with what was meant.
pub(super) fn mistake() -> Mistake {
    serde_json::from_str(MISTAKE).expect("a sample")
}

/// An hour with a restart in it.
pub(super) fn metrics() -> Metrics {
    let time = |step: u64| Timestamp::from_millis(1_798_113_600_000 + step * 10_000);
    let periods = (0..200).chain(230..360).map(|step| {
        let requests = 4_000 + u64::abs_diff(step % 120, 60) * 70 + step * step % 97 * 5;
        Period {
            began: time(step),
            seconds: 10,
            started: step == 230,
            requests,
            client_errors: requests / 400,
            server_errors: 0,
            received: requests << 14,
            sent: requests << 16,
            p50_micros: Some(400),
            p99_micros: Some(requests / 3),
            cpu_millis: Some(requests / 2),
            memory: Some((90 << 20) + (step << 16)),
            disk_read: Some(requests << 12),
            disk_written: Some(requests << 15),
            stored: Some((700 << 30) + (step << 27)),
        }
    });
    Metrics { until: time(360), periods: periods.collect(), ..Metrics::default() }
}
