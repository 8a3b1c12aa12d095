//! Opens an encrypted connection to an LDAP server. There is no unencrypted mode.

use std::sync::Arc;

use ldap3::asn1::parse_tag;
use ldap3::{Ldap, LdapConnAsync, LdapConnSettings, StdStream};
use reqwest::Url;
use rustls::ClientConfig;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::LdapError;

/// Message 1, an extended request (RFC 4511, section 4.14.1).
const START_TLS: &[u8] = b"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037";
const SEQUENCE: u8 = 0x30;
const EXTENDED_RESPONSE: u64 = 24;
const RESPONSE_MAX: usize = 256;

/// The address of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LdapUrl {
    pub(super) host: String,
    port: u16,
    uses_start_tls: bool,
}

impl LdapUrl {
    /// Parses `ldaps://HOST[:PORT]` for TLS, or `ldap://HOST[:PORT]` for `StartTLS`.
    pub fn parse(text: &str) -> Option<Self> {
        let url = Url::parse(text).ok()?;
        let uses_start_tls = url.scheme() == "ldap";
        let is_bare = !text.contains(['@', '?', '#', ',']) && matches!(url.path(), "" | "/");
        let host = url.host_str()?.trim_matches(['[', ']']).to_owned();
        let port = url.port().unwrap_or(if uses_start_tls { 389 } else { 636 });
        (is_bare && (uses_start_tls || url.scheme() == "ldaps")).then_some(Self {
            host,
            port,
            uses_start_tls,
        })
    }

    pub(super) async fn connect(
        &self,
        tls: Arc<ClientConfig>,
    ) -> Result<(LdapConnAsync, Ldap), LdapError> {
        let mut socket = TcpStream::connect((self.host.as_str(), self.port)).await?;
        socket.set_nodelay(true)?;
        if self.uses_start_tls {
            // The library's own StartTLS buffers and recurses without limit, on bytes that nothing
            // has authenticated yet.
            socket.write_all(START_TLS).await?;
            read_start_tls_response(&mut socket).await?;
        }
        let settings = LdapConnSettings::new()
            .set_config(tls)
            .set_std_stream(StdStream::Tcp(socket.into_std()?));
        // The library takes only the server name from this URL, and fails on an IPv6 address. Any
        // IP address means no SNI, and `tls` verifies the real host.
        let name = if self.host.contains(':') { "0.0.0.0" } else { &self.host };
        Ok(LdapConnAsync::with_settings(settings, &format!("ldaps://{name}")).await?)
    }
}

/// Reads exactly one message, and requires that it reports success.
async fn read_start_tls_response(socket: &mut (impl AsyncRead + Unpin)) -> Result<(), LdapError> {
    let mut header = [0; 2];
    socket.read_exact(&mut header).await?;
    let length = match header {
        [SEQUENCE, short @ 0..=0x7f] => usize::from(short),
        // Active Directory always uses four bytes.
        [SEQUENCE, long @ 0x81..=0x84] => {
            let mut bytes = [0; 4];
            socket.read_exact(&mut bytes[usize::from(0x84 - long)..]).await?;
            u32::from_be_bytes(bytes) as usize
        }
        _ => return Err(LdapError::NoStartTls),
    };
    let mut buffer = [0; RESPONSE_MAX];
    let message = buffer.get_mut(..length).ok_or(LdapError::NoStartTls)?;
    socket.read_exact(message).await?;
    if result_code(message).is_some_and(|code| code == [0]) {
        Ok(())
    } else {
        Err(LdapError::NoStartTls)
    }
}

fn result_code(message: &[u8]) -> Option<Vec<u8>> {
    let (rest, _message_id) = parse_tag(message).ok()?;
    let (_controls, response) = parse_tag(rest).ok()?;
    let fields = response.match_id(EXTENDED_RESPONSE)?.expect_constructed()?;
    fields.into_iter().next()?.expect_primitive()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_only_a_server() {
        let expected = LdapUrl { host: "::1".to_owned(), port: 636, uses_start_tls: false };
        assert_eq!(LdapUrl::parse("ldaps://[::1]/"), Some(expected));
        for text in ["host", "ldap://", "ldapi://x", "https://x", "ldap://a:b@x", "ldap://x/dc=y"] {
            assert_eq!(LdapUrl::parse(text), None, "{text}");
        }
    }

    #[tokio::test]
    async fn only_a_short_success_starts_tls() {
        let cases: [(&[u8], bool); 6] = [
            (b"\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x00\x04\x00\x04\x00", true),
            (b"\x30\x84\0\0\0\x0c\x02\x01\x01\x78\x07\x0a\x01\x00\x04\x00\x04\x00", true),
            (b"\x30\x0c\x02\x01\x01\x78\x07\x0a\x01\x02\x04\x00\x04\x00", false),
            (b"\x30\x84\x7f\xff\xff\xff", false),
            (b"\x30\x00", false),
            (b"HTTP/1.1 400", false),
        ];
        for (mut bytes, is_accepted) in cases {
            assert_eq!(read_start_tls_response(&mut bytes).await.is_ok(), is_accepted);
        }
    }
}
