//! The one list of settings: what may appear in `coffer.toml`, as a `COFFER_*` variable and, for
//! some, as a flag.
//!
//! Everything else about settings is derived from it: which keys a file may hold, the names of the
//! variables, the defaults, and `docs/reference/settings.md`.

pub use coffer_cli_common::variables::{
    ACCESS_VARIABLE, CA_VARIABLE, ENDPOINT_VARIABLE, PROFILE_VARIABLE, ROOT_ACCESS_VARIABLE,
    ROOT_SECRET_VARIABLE, SECRET_VARIABLE,
};

use super::paired::Form;
use super::paired::Pairing::{self, Own, Same};

/// One setting.
#[derive(Debug)]
pub struct Setting {
    /// Its path in the file, such as `s3.listen`.
    pub key: &'static str,
    /// The flag of `coffer serve` that sets it.
    pub flag: Option<&'static str>,
    /// The default value; empty if there is none.
    pub default: &'static str,
    /// Whether it takes a list.
    pub list: bool,
    /// Whether both sites of a pair must agree on it.
    pub(super) pairing: Pairing,
    /// A short description, which the console shows too.
    pub about: &'static str,
    /// The rest of its entry in the settings reference, as Markdown.
    #[cfg_attr(not(test), allow(dead_code))] // only the generator of that page reads it
    pub details: &'static str,
}

const fn one(
    key: &'static str,
    flag: Option<&'static str>,
    default: &'static str,
    pairing: Pairing,
) -> Setting {
    Setting { key, flag, default, list: false, pairing, about: "", details: "" }
}

const fn many(key: &'static str, flag: Option<&'static str>, pairing: Pairing) -> Setting {
    Setting { key, flag, default: "", list: true, pairing, about: "", details: "" }
}

/// All settings with one value or a list of values, in the order of the reference.
pub const SETTINGS: &[Setting] = &[
    many("drives", Some("DRIVE"), Own).about("Data directories, one per drive").details(
        "Required. They are created for a new store. An empty directory joins an existing \
         store; one with other files in it is rejected. `/mnt/disk{1...4}` names four drives.",
    ),
    one("root_key_file", Some("--root-key-file"), "", Own)
        .about("File with the root access key")
        .details(
            "One line, `ACCESS-KEY-ID:SECRET`, or a copy of a `credentials` file; meant for \
             Docker, Kubernetes and systemd secrets. Without it the first start generates a key. \
             To rotate the key, run `coffer root-key rotate`, and put the new one here. A key that \
             was never used replaces the root key at the next start.",
        ),
    one("store_key_file", Some("--store-key-file"), "", Own)
        .about("File with the store key, which encrypts stored secrets")
        .details(
            "64 hexadecimal digits (`openssl rand -hex 32`), a `store.key` moved off a drive, or a key \
             that `key_service.store_key` has wrapped. \
             Without it the first start writes a new key to `store.key` on the drive, mode 0600. \
             With a regular file off the drives, a start removes copies of that key from them. \
             Back it up: losing it loses all users, access keys and encrypted objects.",
        ),
    one("create_store", None, "true", Own)
        .about("Create a new store if all directories are empty")
        .details(
            "By default, a server creates none if `store_marker`, `backup.target` or `audit.file` \
             shows that it had a store, and a node then only joins a cluster. An explicit `true` overrides that.",
        ),
    one("create_store_until", None, "", Own)
        .about("Time after which a server creates no store, in seconds since 1970")
        .details("The Helm chart sets it. An explicit `create_store = true` overrides it."),
    one("store_marker", None, "", Own)
        .about("File outside the drives that records that a server has had a store")
        .details(
            "The server creates it. While it exists, a replaced or unmounted disk does not become \
             an empty store. The systemd unit sets it.",
        ),
    one("accept_loss", Some("--accept-loss"), "false", Own)
        .about("Start even if acknowledged writes were lost")
        .details(
            "Without it, a start that finds a gap in the write-ahead log (WAL) reports what is \
             affected and changes nothing. Use it for one start only.",
        ),
    one("accept_degraded", Some("--accept-degraded"), "false", Own)
        .about("Accept writes with half of the drives missing")
        .details(
            "This applies to one of two drives, or two of four, where the missing ones could hold \
             newer writes (split-brain risk). Use it for one start only.",
        ),
    one("parity", None, "", Own)
        .about("Number of drive failures to survive, if above the default")
        .details(
            "From 1 to 10, and at most all drives but one. The default depends on the number of \
             drives. Existing data is converted in the background. Only a drain lowers it again.",
        ),
    one("heal_after", None, "15 min", Own)
        .about("Delay before the data of an offline drive is rebuilt")
        .details(
            "Data with no redundancy left is rebuilt at once, unless a whole node is offline.",
        ),
    one("segment_size", None, "", Own).about("Size of a segment file").details(
        "Whole MiB, from 4 MiB to 1 GiB; fixed at a drive's first start. By default it \
             depends on the file system: 4 MiB to 64 MiB, and 256 MiB from 1 TiB. Free space and \
             the WAL are both kept in whole segments.",
    ),
    one("s3.listen", Some("--listen"), "127.0.0.1:9000", Own)
        .about("Listen address of the S3 API")
        .details(
            "An IP address and port. It also serves `/-/live`, `/-/ready`, `/-/health` and \
             `/-/metrics`.",
        ),
    one("s3.region", Some("--region"), "", Same(Form::Text))
        .about("The only region that requests may be signed for")
        .details(
            "If unset, any region is accepted, and a bucket is in the region it was created for, \
             or else `us-east-1`. If set, all buckets are in this region, and the error for \
             another region names the right one.",
        ),
    many("s3.domains", Some("--domain"), Same(Form::Name))
        .about("Base domains for virtual-hosted-style bucket URLs")
        .details("With `s3.example.com`, the host `photos.s3.example.com` is the bucket `photos`."),
    one("s3.url", None, "", Own).about("Public URL of the S3 API").details(
        "Scheme, host and port, without a path. The startup message, `coffer env`, the \
             console and the `Location` of a completed upload use it. By default they use the \
             listen address, and `Location` the host of the request.",
    ),
    one("s3.compatibility", None, "aws", Same(Form::Name)).about("Whose behaviour to follow: aws or minio").details(
        "With `minio`, applications that were written for MinIO work unchanged. Unless they are \
         set, `s3.cors_origins` becomes `*`, and `s3.block_public_access` becomes `false`.",
    ),
    one("s3.block_public_access", None, "true", Same(Form::Switch))
        .about("Block public policies and ACLs on new buckets")
        .details("As on Amazon S3, the owner can change this for each bucket."),
    one("s3.object_ownership", None, "BucketOwnerEnforced", Same(Form::Name))
        .about("Object ownership of new buckets, which enables or disables ACLs")
        .details(
            "`BucketOwnerEnforced` disables ACLs; `BucketOwnerPreferred` and `ObjectWriter` enable \
             them. Applications that send `public-read` also need `s3.block_public_access = \
             false`. Existing buckets keep their ownership.",
        ),
    many("s3.cors_origins", None, Same(Form::Text)).about("Origins that browsers may call the S3 API from").details(
        "For buckets without a CORS configuration of their own. Each is `*`, or a scheme and \
             host such as `https://app.example.com`, with at most one `*`. Requests still need \
             permission.",
    ),
    many("s3.website_domains", None, Same(Form::Name)).about("Base domains of static websites").details(
        "With `sites.example.com`, the host `blog.sites.example.com` serves the website of the \
         bucket `blog` on the S3 port. They must not overlap `s3.domains`.",
    ),
    one("s3.allow_insecure_customer_keys", None, "false", Same(Form::Switch))
        .about("Accept customer-provided encryption keys (SSE-C) over plain HTTP")
        .details(
            "The key is in a header of each request, so anyone on the network can read it. Behind \
             a proxy that terminates TLS, set `trusted_proxies` instead.",
        ),
    one("s3.signature_v2", None, "true", Same(Form::Switch)).about("Accept AWS Signature Version 2").details(
        "In headers, presigned URLs and forms. It covers less of a request than version 4, so turn \
         it off if no client needs it. boto3 presigns with it by default.",
    ),
    one("s3.public_metrics", None, "false", Same(Form::Switch))
        .about("Show metrics and health details to anyone on the S3 port")
        .details("Otherwise `/-/metrics` and the details of `/-/health` need a token or a key."),
    one("management.listen", Some("--management-listen"), "127.0.0.1:9001", Own)
        .about("Listen address of the console, management API and probes")
        .details(
            "`/livez`, `/readyz`, `/healthz` and `/metrics` need no authentication, and name no \
             buckets or objects. Keep the port internal, and use TLS on a shared network: users \
             send passwords to it.",
        ),
    one("management.url", None, "", Own).about("Public URL of the console").details(
        "Written like `s3.url`. Its host is an allowed host name, and sign-in links begin \
             with it.",
    ),
    many("management.names", None, Own)
        .about("Additional allowed host names of the management port")
        .details(
            "Without scheme or port. `localhost` and IP addresses are always allowed; other names \
             get 421, which prevents DNS rebinding.",
        ),
    many("cluster.peers", Some("--cluster-peer"), Own)
        .about("Nodes of the cluster, each as host:port")
        .details(
            "To found a cluster, give at least three nodes the same list. Only the first of them \
             may have a store already. Later nodes use the same list, and need not be in it. \
             Without peers, no UDP port is opened.",
        ),
    one("cluster.listen", Some("--cluster-listen"), "127.0.0.1:9002", Own)
        .about("UDP listen address for traffic between nodes")
        .details("An IP address and port. A wildcard address needs `cluster.advertise`."),
    one("cluster.advertise", Some("--cluster-advertise"), "", Own)
        .about("Address of this node as its peers name it")
        .details(
            "`host:port`; by default `cluster.listen`. Names are resolved for each connection.",
        ),
    one("cluster.zone", Some("--cluster-zone"), "", Own)
        .about("Zone of this node: a rack or room whose nodes may fail together")
        .details(
            "From three zones on, shards and votes are spread so that any one may fail. For nodes \
             that share their settings, a list such as `node1:9002=a,node2:9002=b`.",
        ),
    one("cluster.key_file", Some("--cluster-key-file"), "", Own)
        .about("File with the cluster key, which authenticates nodes")
        .details(
            "Required with `cluster.peers`. Up to 16 lines of 64 hexadecimal digits (`openssl rand \
             -hex 32`): a node presents the first key and accepts all. The file is read again \
             every second. Anyone who has a key and reaches the port has full access to the store.",
        ),
    many("trusted_proxies", None, Own)
        .about("Reverse proxies whose X-Forwarded headers are trusted")
        .details("Addresses and CIDR ranges, such as `10.0.0.2` or `10.0.0.0/8`."),
    one("tls.cert", Some("--tls-cert"), "", Own)
        .about("TLS certificate chain of both ports")
        .details("PEM, with the server's certificate first. If set, both ports accept only TLS."),
    one("tls.key", Some("--tls-key"), "", Own).about("TLS private key").details(
        "Unencrypted PEM. Both files are reloaded on SIGHUP and when they change (checked \
             every 5 s). If the new pair is unusable, the old one stays in use and the log says \
             why.",
    ),
    many("acme.domains", None, Own).about("DNS names to get a TLS certificate for, by ACME").details(
        "Up to 100, without wildcards. If set, both ports accept only TLS, and the first name is \
         the default host of `s3.url` and `management.url`.",
    ),
    one("acme.directory", None, "", Own).about("Directory URL of the certificate authority").details(
        "Required with `acme.domains`. That of Let's Encrypt is \
         `https://acme-v02.api.letsencrypt.org/directory`.",
    ),
    one("acme.accept_terms", None, "false", Own)
        .about("Accept the terms of service of the certificate authority")
        .details("Required with `acme.domains`."),
    one("acme.email", None, "", Own)
        .about("Contact address for the certificate authority")
        .details("It is sent when the account is created."),
    one("acme.http_listen", None, "", Own).about("Listen address for HTTP-01 challenges").details(
        "Port 80 of each name must lead here. If unset, TLS-ALPN-01 is used, and port 443 must \
         lead to the S3 or the management port.",
    ),
    one("acme.ca_file", None, "", Own)
        .about("File with the root certificates of a private ACME server")
        .details("PEM. By default, the certificates of this machine are trusted."),
    one("encryption.by_default", None, "false", Same(Form::Switch))
        .about("Encrypt new objects in all buckets (SSE-S3)")
        .details(
            "It applies where neither the request nor the bucket selects an encryption. Existing \
             objects stay as they are. Encrypted objects cannot be read without the store key.",
        ),
    one("compression.default", None, "off", Own)
        .about("Which new objects to compress: off, unencrypted or all")
        .details(
            "It applies to buckets without a setting of their own. `all` includes objects with \
             SSE-S3 or SSE-KMS. See [compression](../s3/compression.md).",
        ),
    many("provision.buckets", None, Same(Form::Text)).about("Buckets to create once").details(
        "One that is deleted later does not come back. See \
         [provisioning](../operations/provisioning.md).",
    ),
    many("provision.users", None, Same(Form::Text)).about("Users to create once, with their permissions").details(
        "Each is `USER`, `USER=POLICY`, `USER=read:BUCKET[/FOLDER]` or \
         `USER=write:BUCKET[/FOLDER]`. Repeat a user to combine them. Existing users are not changed.",
    ),
    one("provision.keys_file", None, "", Same(Form::ProvisionedKeys)).about("File with access keys to create once").details(
        "Each line is `USER=ACCESS-KEY-ID:SECRET`, for a user in `provision.users`. A changed \
         secret replaces the old one. A key that is \
         disabled or deleted later stays so.",
    ),
    one("lifecycle.day", None, "", Same(Form::Span)).about("Length of a day in lifecycle rules, for tests").details(
        "For example `2 s`. Only a store that was created with this value accepts it. It never \
         shortens an object lock.",
    ),
    one("log.format", Some("--log-format"), "text", Own).about("Log format: text or json").details(
        "Logs go to standard error. If more than 4 MiB are waiting to be read, the oldest \
             lines are dropped and counted in `coffer_log_dropped_lines_total`, and a line marks \
             the gap.",
    ),
    one("log.level", Some("--log-level"), "info", Own)
        .about("Log level, optionally per target")
        .details(
            "`off`, `error`, `warn`, `info`, `debug` or `trace`. `info,s3s=debug` adds the \
             protocol library's log. Signatures and secrets are never logged.",
        ),
    one("log.access", Some("--access-log"), "false", Own)
        .about("Log one line per request to the S3 and management APIs")
        .details(
            "Each line has the request ID, caller, operation, status, error code, bytes and \
             duration. It does not change the level of other log lines, and is the same as adding \
             `access=debug` to `log.level`.",
        ),
    one("log.bucket_interval", None, "60 s", Own)
        .about("How often each node delivers the access logs of buckets")
        .details("Between `1 s` and `1 d`. A crash loses the lines that are not delivered yet."),
    one("key_service.url", None, "", Same(Form::Name)).about("URL of Vault or OpenBao").details(
        "Scheme, host and port. Plain HTTP is accepted only for this machine. See the \
         [guide](../identity/key-service.md).",
    ),
    one("key_service.store_key", None, "", Own).about("Transit key that wraps the store key").details(
        "The drives then hold the store key only in encrypted form, and a start needs the service. \
         The first start also needs your recovery copy of the key as `store_key_file`.",
    ),
    one("key_service.auth", None, "token", Own)
        .about("How to sign in: token, approle or kubernetes")
        .details("The token is renewed after half of its lifetime, or replaced by a new sign-in."),
    one("key_service.secret_file", None, "", Own)
        .about("File with the token, or the secret ID of the AppRole")
        .details(
            "It is read again for each sign-in. With `kubernetes`, the default is the token of the \
             pod's service account.",
        ),
    one("key_service.role", None, "", Own)
        .about("Role ID of the AppRole, or name of the Kubernetes role")
        .details("Required with `approle` and `kubernetes`."),
    one("key_service.auth_mount", None, "", Own)
        .about("Path of the method of authentication")
        .details("By default, `approle` or `kubernetes`."),
    one("key_service.mount", None, "transit", Same(Form::Text))
        .about("Path of the Transit engine")
        .details("All keys of the store are in this one engine."),
    one("key_service.namespace", None, "", Same(Form::Text))
        .about("Namespace of the Transit engine and the sign-in")
        .details("For OpenBao, and for editions of Vault that have namespaces."),
    one("key_service.ca_file", None, "", Own)
        .about("Certificate authorities of the key service")
        .details("A PEM file, read at startup. By default, those of the system."),
    one("key_service.cache_time", None, "15 min", Own)
        .about("How long a named key stays usable without the service")
        .details(
            "From 3 s to 7 d. It is the longest outage that clients do not notice, and the longest \
             time until a revocation takes effect.",
        ),
    one("traces.endpoint", None, "", Own).about("URL of an OpenTelemetry collector").details(
        "For OTLP over HTTP, such as `http://collector:4318`. Without it, nothing is traced. \
         `OTEL_EXPORTER_OTLP_HEADERS` adds headers, such as credentials.",
    ),
    one("traces.sample_ratio", None, "1", Own)
        .about("Share of requests that are traced, from 0 to 1")
        .details("A request with a `traceparent` header is traced if its caller's is."),
    one("traces.service_name", None, "coffer", Own)
        .about("Service name in traces")
        .details("`OTEL_RESOURCE_ATTRIBUTES` adds further attributes."),
    one("audit.file", None, "", Own)
        .about("File to which the audit log is appended, as hash-chained JSON lines")
        .details(
            "Its directory must exist. In a cluster, each node writes all entries to its own file. \
             `coffer audit verify` checks it.",
        ),
    one("audit.max_age", None, "365 d", Own).about("Retention period of the audit log").details(
        "At least one day. Downtime counts as one hour at most, so a wrong clock deletes \
             nothing.",
    ),
    one("audit.max_entries", None, "100000", Own)
        .about("Maximum number of audit entries per account and category")
        .details("At least 100. The oldest entries are removed once a minute."),
    one("backup.target", None, "", Own)
        .about("Default backup target: a directory or s3://bucket/prefix")
        .details("A directory must be an absolute path. Scheduled backups need this setting."),
    one("backup.schedule", None, "", Own)
        .about("Backup schedule: a UTC time (02:30) or an interval (6 h)")
        .details(
            "The first backup, and one that was missed, starts at once. A failed one is retried \
             after 15 minutes.",
        ),
    one("backup.keep", None, "30", Own).about("Number of backups to retain in a target").details(
        "Counts scheduled and manual backups; `0` keeps all. If all retained backups lack \
             corrupt objects, the last complete one is kept too.",
    ),
    one("backup.include_tiers", None, "false", Own).about("Also back up the data in tiers").details(
        "Otherwise backups only refer to it, and a restore needs the tiers. Each file of a tier is \
         downloaded once.",
    ),
    one("backup.hold_max", None, "10 GiB", Own)
        .about("Maximum deleted data retained for a running backup")
        .details(
            "Beyond that, or when the drive needs the space, the backup is aborted and the store \
             keeps serving.",
        ),
    one("backup.s3_key_file", None, "", Own)
        .about("File with the access key for s3:// targets")
        .details(
            "Replaces the stored key. It is read for each request, so temporary keys can rotate.",
        ),
    one("backup.s3_retry", None, "10 min", Own)
        .about("Retry timeout for requests to s3:// targets")
        .details(
            "Applies to 503 and other temporary errors. A lost connection is retried for at most \
             one minute.",
        ),
    one("scrub.every", None, "30 d", Own)
        .about("Interval between scrubs (checksum verification), or never")
        .details("At least `1 h`. With `never`, only `coffer scrub` starts one."),
    many("packages.names", None, Same(Form::Name))
        .about("Host names allowed in the URLs of registry responses")
        .details("Clients that use another name get the first one."),
    one("packages.keep_deleted", None, "7 d", Same(Form::Span))
        .about("Retention period of deleted package versions")
        .details(
            "Until it expires, a deleted version, tag or manifest can be restored. A change \
             applies to later deletions.",
        ),
    one("packages.keep_unused", None, "1 d", Same(Form::Span))
        .about("Retention period of unreferenced layers and abandoned uploads")
        .details("It must be well above the duration of the longest push."),
    one("packages.cache_size", None, "64 MiB", Own)
        .about("Memory for the caches of all declarative repositories")
        .details("Each schema also limits its own caches."),
    one("oidc.issuer", None, "", Same(Form::Text))
        .about("Issuer URL of the OpenID Connect provider for the console")
        .details("Exactly as in its tokens. See [single sign-on](../identity/sso.md)."),
    one("oidc.client_id", None, "", Same(Form::Text))
        .about("Client ID at the OpenID Connect provider")
        .details("Required with `oidc.issuer`."),
    one("oidc.client_secret_file", None, "", Same(Form::File))
        .about("File with the OpenID Connect client secret")
        .details("One line, read at startup. A public client has none."),
    many("oidc.policies", None, Same(Form::Text))
        .about("Policies for the groups of the OpenID Connect provider")
        .details("Each is `GROUP=POLICY`, or `*=POLICY` for everyone who can sign in there."),
    one("oidc.groups_claim", None, "groups", Same(Form::Text))
        .about("Claim whose values select policies")
        .details("A nested one is written as in `realm_access.roles`."),
    one("oidc.name_claim", None, "preferred_username", Same(Form::Text))
        .about("Claim that names a new user")
        .details("If it is missing, `email` is used, and then `sub`."),
    many("oidc.scopes", None, Same(Form::Text)).about("Scopes to request besides openid").details(
        "By default those of `profile`, `email`, `groups` and `offline_access` that the provider \
         supports.",
    ),
    many("oidc.parameters", None, Same(Form::Text)).about("Further parameters of the authorization request").details(
        "Each is `NAME=VALUE`. `prompt=` removes the `prompt=consent` that is sent with \
         `offline_access` to providers other than Entra ID.",
    ),
    one("oidc.label", None, "SSO", Own)
        .about("Name of the provider on the sign-in page")
        .details("It follows the words `Sign in with`."),
    one("github.client_id", None, "", Same(Form::Text))
        .about("Client ID of the GitHub OAuth app for the console")
        .details("See [single sign-on](../identity/sso.md#github)."),
    one("github.client_secret_file", None, "", Same(Form::File))
        .about("File with the client secret of the GitHub OAuth app")
        .details("One line, read at startup."),
    many("github.policies", None, Same(Form::Rule))
        .about("Policies for GitHub organizations, teams and users")
        .details("Each is `ORG=POLICY`, `ORG/TEAM=POLICY` or `user:ID=POLICY`."),
    one("github.url", None, "https://github.com", Same(Form::Name))
        .about("URL of GitHub or GitHub Enterprise Server")
        .details("The API of the latter is below `/api/v3`."),
    many("web_identity.issuers", None, Same(Form::Text))
        .about("Issuer URLs whose tokens may assume roles")
        .details("Exactly as in their tokens. See [web identity](../identity/web-identity.md)."),
    many("web_identity.audiences", None, Same(Form::Text))
        .about("Audiences that web identity tokens may have")
        .details("Required with issuers. Choose one that no other service accepts."),
    many("web_identity.key_files", None, Same(Form::NamedFile))
        .about("Files with the keys of issuers that cannot be reached")
        .details("Each is `ISSUER=/PATH` of a JWKS document, which is read at startup."),
    one("mail.host", None, "", Same(Form::Presence))
        .about("SMTP relay for alerts and the mail of package registries")
        .details("Without it, no mail is sent."),
    one("mail.port", None, "", Own)
        .about("Port of the SMTP relay")
        .details("By default 587 for `starttls`, 465 for `tls` and 25 for `none`."),
    one("mail.security", None, "starttls", Own)
        .about("Encryption of the connection to the SMTP relay")
        .details("`starttls`, `tls` or `none`. `SSL_CERT_FILE` names a private authority."),
    one("mail.from", None, "", Own)
        .about("Sender of all mail")
        .details("Required with `mail.host`, as in `Packages <packages@example.com>`."),
    one("mail.hello_name", None, "", Own)
        .about("Name with which the server greets the SMTP relay")
        .details("By default the host name of `s3.url`, or else the domain of `mail.from`."),
    one("mail.user", None, "", Own)
        .about("Username at the SMTP relay")
        .details("It needs `mail.password_file` and an encrypted connection."),
    one("mail.password_file", None, "", Own)
        .about("File with the password for the SMTP relay")
        .details("One line. It is read at startup."),
    one("sso.recheck_interval", None, "5 min", Same(Form::Span))
        .about("How often identity providers are asked about their users")
        .details("Removals and changes of groups take effect with the next check."),
    one("sso.grace_period", None, "24 h", Same(Form::Span))
        .about("How long users keep access while their provider cannot confirm them")
        .details("At least twice `sso.recheck_interval`, and at most 90 days."),
    one("ldap.url", None, "", Same(Form::Name)).about("LDAP server for sign-in").details(
        "`ldaps://HOST` for TLS, or `ldap://HOST` for StartTLS. See [LDAP](../identity/ldap.md).",
    ),
    one("ldap.ca_file", None, "", Own)
        .about("Certificate authorities of the LDAP server")
        .details("A PEM file. By default, those of the system."),
    one("ldap.bind_dn", None, "", Same(Form::Name))
        .about("Service account that searches the directory")
        .details("Required with `ldap.url`. It needs only read access."),
    one("ldap.bind_password_file", None, "", Same(Form::File))
        .about("File with the password of the service account")
        .details("Required with `ldap.url`. One line. It is read at startup."),
    one("ldap.user_base", None, "", Same(Form::Name))
        .about("DN below which users are searched")
        .details("Required with `ldap.url`."),
    one("ldap.user_filter", None, "(objectClass=person)", Same(Form::Text))
        .about("Filter for the users who may sign in")
        .details("A user who no longer matches counts as removed, so exclude disabled users here."),
    one("ldap.name_attribute", None, "uid", Same(Form::Name))
        .about("Attribute with the name that users type")
        .details("`sAMAccountName` in Active Directory."),
    one("ldap.id_attribute", None, "entryUUID", Same(Form::Name))
        .about("Attribute with the permanent ID of a user")
        .details("`objectGUID` in Active Directory. Changing it suspends all existing LDAP users."),
    one("ldap.group_base", None, "", Same(Form::Name))
        .about("DN below which groups are searched")
        .details("Required with `ldap.url`."),
    one("ldap.group_filter", None, "(member={dn})", Same(Form::Text))
        .about("Filter for the groups of a user")
        .details("`{dn}` and `{name}` stand for the user's DN and name."),
    many("ldap.policies", None, Same(Form::Rule))
        .about("Policies of LDAP groups, each as GROUP=POLICY")
        .details("Required with `ldap.url`. `GROUP` is a `cn` in any case, or `*` for every user."),
    one("ldap.timeout", None, "5 s", Own)
        .about("Timeout of each LDAP search or bind")
        .details("It includes connecting. From 1 s to 1 min."),
    one("limits.connections", None, "4096", Own)
        .about("Maximum concurrent connections to the S3 port")
        .details(
            "The management port allows 128. At the limit, a new connection evicts the longest \
             idle one, or waits if none is idle. One slot in eight is reserved for requests \
             shorter than 10 s: if longer ones exceed their share while a connection waits, the \
             newest is aborted. `coffer_s3_connections_gave_way_total` counts evictions. The \
             effective limit is lower with fewer than about 4,700 open files (`ulimit -Hn`), and \
             under a memory limit it is one per MiB above 96, or half that with erasure \
             coding.",
        ),
    one("limits.header_bytes", None, "64 KiB", Same(Form::Bytes))
        .about("Maximum size of the request line and headers")
        .details(
            "From 8 KiB to 1 MiB. Larger requests get 400 `RequestHeaderSectionTooLarge`, and 431 \
             above twice the limit. The headers alone are always limited to 16 KiB.",
        ),
    one("limits.header_timeout", None, "30 s", Same(Form::Span))
        .about("Timeout for receiving the request headers")
        .details("It is also the keep-alive timeout and the TLS handshake timeout."),
    one("limits.idle_timeout", None, "30 s", Same(Form::Span))
        .about("Timeout for a stalled upload or download")
        .details(
            "An upload that sends nothing for this long gets 400 `RequestTimeout`. A client that \
             stops reading is disconnected.",
        ),
    one("limits.upload_rate", None, "10 kB", Same(Form::Bytes))
        .about("Minimum upload rate, in bytes per second")
        .details(
            "Averaged over a minute, excluding time in which the server does not read. A slower \
             upload gets 400 `RequestTimeout`. `0` disables the check.",
        ),
    one("limits.upload_budget", None, "128 MiB", Own)
        .about("Memory limit for the request bodies of all uploads")
        .details(
            "At least 32 MiB, and above that at most an eighth of the process's memory limit. \
             Each upload also has 16 KiB of its own, so small ones never wait. Under memory \
             pressure, buffered data is written early. Request documents above 8 KiB (delete \
             lists, part lists) are buffered whole and share a quarter of the budget, at least 16 \
             MiB; one that takes over a minute to arrive gets 400 `RequestTimeout`.",
        ),
    one("limits.shutdown_grace", None, "20 s", Own)
        .about("Graceful shutdown timeout for running requests")
        .details(
            "After SIGTERM or SIGINT, requests get this long before they are aborted. A second \
             signal at least a second later, or a hang of 30 s more, ends the process with exit \
             code 1. No acknowledged write is lost.",
        ),
];

/// The array of tables that defines additional accounts.
pub const BOOTSTRAP_ACCOUNT: &str = "bootstrap_account";
/// Keys of a `[[bootstrap_account]]`; all are needed.
pub const BOOTSTRAP_KEYS: &[&str] = &["name", "canonical_id", "access_key", "secret_key"];

/// Names another configuration file.
pub(crate) const CONFIG_VARIABLE: &str = "COFFER_CONFIG";
/// 64 hexadecimal digits that seal the secrets of the store.
pub(crate) const STORE_KEY_VARIABLE: &str = "COFFER_STORE_KEY";
/// Access keys for the users in `provision.users`.
pub(crate) const PROVISION_KEYS_VARIABLE: &str = "COFFER_PROVISION_KEYS";
/// What trusted proxies send with each request.
pub(crate) const PROXY_SECRET_VARIABLE: &str = "COFFER_TRUSTED_PROXY_SECRET";
/// Variables that belong to no key of the file: secrets, and where the file is.
pub const OTHER_VARIABLES: &[&str] = &[
    CONFIG_VARIABLE,
    STORE_KEY_VARIABLE,
    ROOT_ACCESS_VARIABLE,
    ROOT_SECRET_VARIABLE,
    PROVISION_KEYS_VARIABLE,
    PROXY_SECRET_VARIABLE,
];
/// Variables of the commands that talk to a running server. They are not settings of a server, but
/// may be set when one is started from the same shell.
pub const REMOTE_VARIABLES: &[&str] =
    &[ENDPOINT_VARIABLE, PROFILE_VARIABLE, ACCESS_VARIABLE, SECRET_VARIABLE, CA_VARIABLE];

impl Setting {
    const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    const fn details(self, details: &'static str) -> Self {
        Self { details, ..self }
    }

    /// The setting with this key.
    pub(crate) fn by_key(key: &str) -> Option<&'static Self> {
        SETTINGS.iter().find(|setting| setting.key == key)
    }

    /// Whether clients notice a promotion if the two sites of a pair differ in it.
    pub fn must_agree(&self) -> bool {
        matches!(self.pairing, Same(_))
    }

    /// The name of its variable: `s3.listen` is `COFFER_S3_LISTEN`.
    pub fn variable(&self) -> String {
        format!("COFFER_{}", self.key.replace('.', "_").to_ascii_uppercase())
    }
}
