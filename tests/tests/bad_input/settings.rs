//! Documents of settings that are too large or have unknown or duplicate elements, and customer keys
//! that are not valid.

use coffer_tests::Request;

use crate::bad_input::{Battery, put, refused};

/// A valid document of a setting, in pieces.
struct Setting {
    query: &'static str,
    root: &'static str,
    /// What is in the root, with `@` before `single`.
    content: &'static str,
    /// An element that must occur once.
    single: &'static str,
}

const SETTINGS: [Setting; 6] = [
    Setting {
        query: "tagging=",
        root: "Tagging",
        content: "<TagSet><Tag>@<Value/></Tag></TagSet>",
        single: "<Key>k</Key>",
    },
    Setting {
        query: "cors=",
        root: "CORSConfiguration",
        content: "<CORSRule>@<AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod>\
                  </CORSRule>",
        single: "<ID>a</ID>",
    },
    Setting {
        query: "lifecycle=",
        root: "LifecycleConfiguration",
        content: "<Rule>@<Filter/><Expiration><Days>1</Days></Expiration></Rule>",
        single: "<Status>Enabled</Status>",
    },
    Setting {
        query: "website=",
        root: "WebsiteConfiguration",
        content: "<IndexDocument>@</IndexDocument>",
        single: "<Suffix>index.html</Suffix>",
    },
    Setting {
        query: "encryption=",
        root: "ServerSideEncryptionConfiguration",
        content: "<Rule><ApplyServerSideEncryptionByDefault>@</ApplyServerSideEncryptionByDefault>\
                  </Rule>",
        single: "<SSEAlgorithm>AES256</SSEAlgorithm>",
    },
    Setting {
        query: "object-lock=",
        root: "ObjectLockConfiguration",
        content: "@",
        single: "<ObjectLockEnabled>Enabled</ObjectLockEnabled>",
    },
];

#[test]
fn an_invalid_document_of_a_setting_stores_nothing() {
    let battery = Battery::new();
    let send = |query: &str, root: &str, content: &str, md5: Option<&str>| {
        let body = format!("<{root}>{content}</{root}>");
        let mut request = Request::new("PUT", "/bucket").query(query).signed_body(body.as_bytes());
        if let Some(md5) = md5 {
            request = request.header("content-md5", md5);
        }
        battery.send(&request, body.as_bytes())
    };
    let versioning =
        send("versioning=", "VersioningConfiguration", "<Status>Enabled</Status>", None);
    assert_eq!(versioning.status, 200);
    for Setting { query, root, content, single } in SETTINGS {
        let valid = content.replace('@', single);
        for invalid in [
            format!("{valid}<Unknown/>"),
            content.replace('@', &format!("{single}<Unknown/>")),
            content.replace('@', &single.repeat(2)),
            format!("{valid}<![CDATA[x]]>"),
            format!("{valid}<Open>"),
        ] {
            refused(&send(query, root, &invalid, None), 400, "MalformedXML");
        }
        refused(&send(query, root, &valid, Some("1B2M2Y8AsgTpgAmY7PhCfg==")), 400, "BadDigest");
        if query == "lifecycle=" {
            refused(&send(query, root, &"<Rule/>".repeat(200_000), None), 400, "MalformedXML");
        } else {
            let padded = format!("{valid}{}", " ".repeat(256 << 10));
            refused(&send(query, root, &padded, None), 400, "MaxMessageLengthExceeded");
        }
        let read = battery.send(&Request::new("GET", "/bucket").query(query), b"");
        assert_eq!(read.status, 404, "{query}: {}", read.text());
        let accepted = send(query, root, &valid, None);
        assert!(accepted.status < 300, "{query}: {}", accepted.text());
    }
    battery.survived();
}

#[test]
fn an_invalid_customer_key_is_never_repeated() {
    const HEADER: &str = "x-amz-server-side-encryption-customer";
    const SECRET: &str = "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0";
    let battery = Battery::with_config("[s3]\nallow_insecure_customer_keys = true\n");
    // Too short, with a wrong digest, too long, not base64, not ASCII.
    for tail in ["", "c2U=", "c2VjcmV0", "!!!!", "é"] {
        for request in [put(0), Request::new("GET", "/bucket/key"), Request::new("GET", "/bucket")]
        {
            let request = request
                .header(&format!("{HEADER}-algorithm"), "AES256")
                .header(&format!("{HEADER}-key"), &format!("{SECRET}{tail}"))
                .header(&format!("{HEADER}-key-md5"), "1B2M2Y8AsgTpgAmY7PhCfg==");
            let response = battery.send(&request, b"");
            refused(&response, 400, "InvalidArgument");
            assert!(!response.text().contains(SECRET), "{}", response.text());
        }
    }
    battery.survived();
}
