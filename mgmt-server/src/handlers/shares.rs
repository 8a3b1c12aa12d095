//! The endpoints for share links and presigned URLs. `coffer_control_plane::share` authorizes them.

use std::net::IpAddr;
use std::time::Duration;

use coffer_access::Secret;
use coffer_control_plane::share::{self, Limits, ListedShare, Presign, Requester, Scope, Status};
use coffer_mgmt_api::signature::PresignedGet;
use coffer_mgmt_api::{
    CreateShare, Endpoint, Hidden, ListShares, NewShare, PRESIGNED_MAX_SECONDS, PresignObject,
    PresignedUrl, RevokeShare, SHARE_DEFAULT_SECONDS, SHARE_MAX_SECONDS, Share, ShareId, ShareKind,
    ShareStatus, Shares,
};
use coffer_types::{ObjectKey, Timestamp};
use hyper::Uri;

use super::{PAGE, versions};
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

/// Host names that end like this resolve only on one machine or network.
const LOCAL_SUFFIXES: [&str; 6] =
    [".localhost", ".local", ".internal", ".lan", ".home.arpa", ".svc"];

impl Handled for CreateShare {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<NewShare>, Failure> {
        let request = &asked.what;
        let new = share::NewShare {
            bucket: asked.at.clone(),
            scope: scope(request)?,
            lifetime: lifetime(request.expires_in, SHARE_MAX_SECONDS)?,
            password: request.password.as_ref().map(|password| Secret::new(password.expose())),
            limits: limits(request)?,
        };
        let created = api.shares.create(requester(&asked), new).await?;
        let expires_at = created.share.expires_at;
        let listed = ListedShare { share: created.share, expires_at, can_revoke: true };
        Ok(Reply::new(NewShare {
            share: to_api(&listed, Status::Active),
            url: Hidden::new(format!("{}/s/{}", api.place.s3, created.secret.expose())),
            private_host: has_private_host(&api.place.s3),
        }))
    }
}

impl Handled for ListShares {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Shares>, Failure> {
        let after = asked.what.after.as_deref().map(Cursor::parse).transpose()?;
        let mut listed = api.shares.list(requester(&asked))?;
        listed.retain(|listed| after.is_none_or(|after| Cursor::of(&listed.share) < after));
        let next = (listed.len() > PAGE).then(|| Cursor::of(&listed[PAGE - 1].share).text());
        listed.truncate(PAGE);
        let mut shares = Vec::new();
        for listed in &listed {
            shares.push(to_api(listed, api.shares.status(requester(&asked), &listed.share).await));
        }
        Ok(Reply::new(Shares { shares, next }))
    }
}

impl Handled for RevokeShare {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let id = asked.at.number().expect("the ID in a path is validated");
        api.shares.revoke(requester(&asked), share::ShareId(id)).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for PresignObject {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<PresignedUrl>, Failure> {
        let Self { key, version, expires_in } = &asked.what;
        let presign = Presign {
            bucket: asked.at.clone(),
            key: key.clone(),
            version: version.as_deref().map(versions::parse).transpose()?,
            lifetime: lifetime(*expires_in, PRESIGNED_MAX_SECONDS)?,
        };
        let signing = api.shares.signing_key(requester(&asked), &presign).await?;
        let get = PresignedGet {
            endpoint: &api.place.s3,
            region: &api.place.region,
            bucket: asked.at.as_str(),
            key: key.as_str(),
            version: version.as_deref(),
            // Not the requested lifetime: extending the key must not extend the URL.
            lifetime: Duration::from_secs(
                signing.expires_at.as_secs().saturating_sub(asked.visit.sent.time.as_secs()).max(1),
            ),
        };
        let url =
            get.sign(signing.key.id.as_str(), signing.key.secret.expose(), asked.visit.sent.time);
        Ok(Reply::new(PresignedUrl {
            url: Hidden::new(url.ok_or_else(Failure::unsignable_endpoint)?),
            access_key: signing.key.id,
            private_host: has_private_host(&api.place.s3),
            expires_at: signing.expires_at,
        }))
    }
}

fn requester<E: Endpoint>(asked: &ApiRequest<E>) -> Requester<'_> {
    Requester {
        principal: &asked.principal,
        sent: &asked.visit.sent,
        headers: &asked.visit.headers,
    }
}

fn scope(request: &CreateShare) -> Result<Scope, Failure> {
    let path = request.key.clone();
    match request.kind {
        ShareKind::File => Ok(Scope::File {
            key: ObjectKey::parse(path)
                .map_err(|error| Failure::invalid_share("key", error.to_string()))?,
            version: request.version.as_deref().map(versions::parse).transpose()?,
        }),
        _ if request.version.is_some() => {
            Err(Failure::invalid_share("version", "only a file has a version".to_owned()))
        }
        ShareKind::Folder => Ok(Scope::Folder { prefix: path }),
        ShareKind::Upload => Ok(Scope::Upload { prefix: path }),
    }
}

fn lifetime(seconds: Option<u64>, max: u64) -> Result<Duration, Failure> {
    let seconds = seconds.unwrap_or(SHARE_DEFAULT_SECONDS);
    if !(1..=max).contains(&seconds) {
        let detail = format!("the lifetime must be between 1 second and {} days", max / 86_400);
        return Err(Failure::invalid_share("expiresIn", detail));
    }
    Ok(Duration::from_secs(seconds))
}

/// Rejects a limit that would not be enforced for this kind of share.
fn limits(request: &CreateShare) -> Result<Limits, Failure> {
    let is_upload = request.kind == ShareKind::Upload;
    for (field, limit, applies) in [
        ("maxDownloads", request.max_downloads.map(u64::from), !is_upload),
        ("maxFiles", request.max_files.map(u64::from), is_upload),
        ("maxBytes", request.max_bytes, is_upload),
    ] {
        let detail = match limit {
            Some(_) if !applies => format!("{field} does not apply to this kind of share"),
            Some(0) => format!("{field} must be at least 1"),
            _ => continue,
        };
        return Err(Failure::invalid_share(field, detail));
    }
    Ok(Limits { count: request.max_downloads.or(request.max_files), bytes: request.max_bytes })
}

fn to_api(ListedShare { share, expires_at, can_revoke }: &ListedShare, status: Status) -> Share {
    let (kind, version) = match share.scope {
        Scope::File { version, .. } => (ShareKind::File, version),
        Scope::Folder { .. } => (ShareKind::Folder, None),
        Scope::Upload { .. } => (ShareKind::Upload, None),
    };
    let is_upload = kind == ShareKind::Upload;
    Share {
        id: ShareId::from_number(share.id().0),
        kind,
        bucket: share.bucket.clone(),
        key: share.scope.path().to_owned(),
        version: version.map(|version| version.to_string()),
        created_by: share.creator_name().to_owned(),
        created_at: share.created_at,
        expires_at: *expires_at,
        can_revoke: *can_revoke,
        has_password: share.has_password(),
        status: match status {
            Status::Active => ShareStatus::Active,
            Status::UsedUp => ShareStatus::LimitReached,
            Status::FileGone => ShareStatus::FileDeleted,
            Status::Denied => ShareStatus::Denied,
            Status::Standby => ShareStatus::Standby,
            Status::Unavailable => ShareStatus::Unavailable,
        },
        downloads: if is_upload { 0 } else { share.usage.count },
        max_downloads: share.limits.count.filter(|_| !is_upload),
        uploaded_files: if is_upload { share.usage.count } else { 0 },
        max_files: share.limits.count.filter(|_| is_upload),
        uploaded_bytes: share.usage.bytes,
        max_bytes: share.limits.bytes,
    }
}

/// A position in the list of shares, which stays valid if that share is revoked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Cursor {
    created_at: Timestamp,
    id: u64,
}

impl Cursor {
    fn of(share: &share::Share) -> Self {
        Self { created_at: share.created_at, id: share.id().0 }
    }

    fn text(self) -> String {
        format!("{}-{}", self.created_at.as_millis(), self.id)
    }

    fn parse(text: &str) -> Result<Self, Failure> {
        let cursor = text.split_once('-').and_then(|(millis, id)| {
            let created_at = Timestamp::from_millis(millis.parse().ok()?);
            Some(Self { created_at, id: id.parse().ok()? })
        });
        let detail = "after must be the value of next from the previous page";
        cursor.ok_or_else(|| Failure::invalid_share("after", detail.to_owned()))
    }
}

/// Whether a URL's host cannot be reached from the internet, judging by its address or name alone.
fn has_private_host(url: &str) -> bool {
    let uri = url.parse::<Uri>().unwrap_or_default();
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']', '.']).to_ascii_lowercase();
    match host.parse::<IpAddr>().map(|address| address.to_canonical()) {
        Ok(IpAddr::V4(ip)) => {
            let is_carrier_nat = matches!(ip.octets(), [100, 64..=127, ..]);
            ip.is_loopback()
                || ip.is_private()
                || ip.is_link_local()
                || ip.is_unspecified()
                || is_carrier_nat
        }
        Ok(IpAddr::V6(ip)) => {
            ip.is_loopback()
                || ip.is_unique_local()
                || ip.is_unicast_link_local()
                || ip.is_unspecified()
        }
        Err(_) => !host.contains('.') || LOCAL_SUFFIXES.iter().any(|end| host.ends_with(end)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_hosts_are_recognized() {
        for host in ["127.0.0.1:9000", "10.1.2.3", "[::1]:1", "[fd00::1]", "nas", "NAS.local."] {
            assert!(has_private_host(&format!("http://{host}")), "{host}");
        }
        for host in ["s3.example.org", "203.0.113.5:9000", "[2001:db8::1]"] {
            assert!(!has_private_host(&format!("https://{host}")), "{host}");
        }
    }
}
