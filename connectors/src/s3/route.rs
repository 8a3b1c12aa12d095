//! Where requests for a bucket go, and how a redirect changes that. Pure.

use coffer_types::BucketName;
use reqwest::Url;

use super::{Rejection, S3Error};
use crate::endpoint::Endpoint;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Route {
    /// Without the bucket.
    pub(super) endpoint: Endpoint,
    pub(super) region: String,
    pub(super) virtual_host: bool,
}

impl Route {
    /// The URL below which the bucket has its keys, without a slash at the end.
    pub(super) fn bucket_url(&self, bucket: &BucketName) -> Result<String, S3Error> {
        let url = self.endpoint.url();
        let url = if self.virtual_host {
            url.replacen("://", &format!("://{bucket}."), 1)
        } else {
            format!("{url}/{bucket}")
        };
        // Normalized, so that the host that is signed is the host that is sent.
        match Url::parse(&url) {
            Ok(parsed) if parsed.as_str().parse::<hyper::Uri>().is_ok() => {
                Ok(parsed.as_str().trim_end_matches('/').to_owned())
            }
            _ => Err(S3Error::InvalidUrl(url)),
        }
    }

    /// The route that an error response asks for, if that is another one. It never gives up TLS.
    pub(super) fn redirected(&self, bucket: &BucketName, rejection: &Rejection) -> Option<Self> {
        let is_redirect = matches!(rejection.status, 301 | 302 | 307 | 308);
        if !is_redirect && rejection.status != 400 {
            return None;
        }
        let region = rejection.region.as_deref().filter(|region| is_region(region));
        let mut next = Self { region: region.unwrap_or(&self.region).to_owned(), ..self.clone() };
        if let Some(endpoint) = region.and_then(|region| aws_endpoint(&self.endpoint, region))
            && (next.region != self.region || endpoint != self.endpoint)
        {
            // The addressing style stays: no certificate covers a host name with a dotted bucket.
            next.endpoint = endpoint;
        } else if is_redirect && let Some(url) = self.named_url(rejection) {
            let (host, in_path) = (url.host_str()?, format!("/{bucket}/"));
            let is_in_path = format!("{}/", url.path()).starts_with(&in_path);
            let bare = host.strip_prefix(&format!("{bucket}.")).filter(|_| !is_in_path);
            let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
            next.virtual_host = bare.is_some();
            next.endpoint =
                Endpoint::read(&format!("{}://{}{port}", url.scheme(), bare.unwrap_or(host)))?;
        }
        (next != *self && (next.endpoint.tls || !self.endpoint.tls)).then_some(next)
    }

    /// The same for a request without a bucket, which can only be told another region.
    pub(super) fn in_named_region(&self, rejection: &Rejection) -> Option<Self> {
        let region = rejection.region.clone().filter(|it| is_region(it) && *it != self.region)?;
        Some(Self { region, ..self.clone() })
    }

    fn named_url(&self, rejection: &Rejection) -> Option<Url> {
        let location = rejection.location.as_deref().and_then(|url| Url::parse(url).ok());
        let scheme = if self.endpoint.tls { "https" } else { "http" };
        location
            .or_else(|| Url::parse(&format!("{scheme}://{}", rejection.endpoint.as_ref()?)).ok())
    }
}

fn is_region(text: &str) -> bool {
    (1..=64).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// The endpoint of another region, if this is a public endpoint of AWS. Its redirects may name only
/// the region.
fn aws_endpoint(endpoint: &Endpoint, region: &str) -> Option<Endpoint> {
    let (service, domain) = endpoint.host.split_at(endpoint.host.find(".amazonaws.com")?);
    if !matches!(domain, ".amazonaws.com" | ".amazonaws.com.cn") {
        return None;
    }
    let service = match service.split('.').collect::<Vec<_>>()[..] {
        ["s3"] => "s3".to_owned(),
        [service @ ("s3" | "s3-fips"), _region] => service.to_owned(),
        [service @ ("s3" | "s3-fips"), "dualstack", _region] => format!("{service}.dualstack"),
        _ => return None,
    };
    let scheme = if endpoint.tls { "https" } else { "http" };
    Endpoint::read(&format!("{scheme}://{service}.{region}{domain}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The URL of the bucket `far` and the region after a response; nothing is sent anywhere.
    fn after(url: &str, rejection: &Rejection) -> Option<String> {
        let bucket = BucketName::parse("far").expect("a name");
        let endpoint = Endpoint::read(url).expect("a URL");
        let route = Route { endpoint, region: "us-east-1".to_owned(), virtual_host: false };
        let next = route.redirected(&bucket, rejection)?;
        Some(format!("{} {}", next.bucket_url(&bucket).expect("a URL"), next.region))
    }

    #[test]
    fn a_region_moves_only_the_endpoints_of_aws() {
        let moved =
            Rejection { status: 301, region: Some("eu-west-1".into()), ..Rejection::default() };
        for (from, to) in [
            ("https://s3.amazonaws.com", "https://s3.eu-west-1.amazonaws.com"),
            ("https://s3.us-east-2.amazonaws.com", "https://s3.eu-west-1.amazonaws.com"),
            (
                "https://s3.dualstack.us-east-1.amazonaws.com",
                "https://s3.dualstack.eu-west-1.amazonaws.com",
            ),
            ("https://s3.amazonaws.com.example", "https://s3.amazonaws.com.example"),
            ("https://s3.example:9000", "https://s3.example:9000"),
        ] {
            assert_eq!(after(from, &moved), Some(format!("{to}/far eu-west-1")));
        }
    }

    #[test]
    fn a_named_host_is_followed_in_its_style_but_not_out_of_tls() {
        let to = |url: &str| Rejection {
            status: 307,
            location: Some(url.into()),
            ..Rejection::default()
        };
        let host = Rejection {
            status: 301,
            endpoint: Some("far.b.example".into()),
            ..Rejection::default()
        };
        for (rejection, expected) in [
            (
                to("https://b.example:8443/far/packs/x"),
                Some("https://b.example:8443/far us-east-1"),
            ),
            (to("https://far.b.example/packs/x"), Some("https://far.b.example us-east-1")),
            (to("https://far.example/far/packs/x"), Some("https://far.example/far us-east-1")),
            (host, Some("https://far.b.example us-east-1")),
            (to("http://b.example/far/packs/x"), None),
            (to("https://a.example/login"), None),
        ] {
            assert_eq!(
                after("https://a.example", &rejection).as_deref(),
                expected,
                "{rejection:?}"
            );
        }
    }
}
