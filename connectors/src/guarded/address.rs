//! Which IP addresses a guarded client may connect to.
//!
//! An IPv6 address that embeds an IPv4 address is judged by the embedded one, because a gateway or
//! the kernel delivers it there.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The addresses that a client may connect to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Reach {
    /// Only addresses on the internet.
    Public,
    /// Also this machine and private networks.
    Private,
}

/// Why an address is rejected. It does not name the address, which may be confidential.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Blocked {
    /// [`Reach::Private`] would allow it.
    #[error("its address is private")]
    Private,
    /// No setting allows it.
    #[error("its address is link-local, reserved or that of a metadata service")]
    Reserved,
}

/// Metadata services of cloud providers that are not link-local.
const METADATA: [IpAddr; 6] = [
    IpAddr::V4(Ipv4Addr::new(100, 100, 100, 200)),
    IpAddr::V4(Ipv4Addr::new(168, 63, 129, 16)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x254)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xec2, 0, 0, 0, 0, 0, 0x23)),
    IpAddr::V6(Ipv6Addr::new(0xfd20, 0xce, 0, 0, 0, 0, 0, 0x254)),
    IpAddr::V6(Ipv6Addr::new(0xfd00, 0xc1, 0, 0, 0, 0, 0xa9fe, 0xa9fe)),
];

impl Reach {
    /// Checks the host of a URL, if that is an address.
    pub(crate) fn check_literal(self, url: &reqwest::Url) -> Result<(), Blocked> {
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        host.parse().map_or(Ok(()), |address| self.check(address))
    }

    pub(crate) fn check(self, address: IpAddr) -> Result<(), Blocked> {
        match restriction(address) {
            None => Ok(()),
            Some(Blocked::Private) if self == Self::Private => Ok(()),
            Some(blocked) => Err(blocked),
        }
    }
}

/// `None` for a public address.
fn restriction(address: IpAddr) -> Option<Blocked> {
    match address {
        _ if METADATA.contains(&address) => Some(Blocked::Reserved),
        IpAddr::V4(address) => ipv4_restriction(address),
        IpAddr::V6(address) => match embedded_ipv4(address) {
            Some(embedded) => restriction(embedded.into()),
            None => ipv6_restriction(address),
        },
    }
}

fn ipv4_restriction(address: Ipv4Addr) -> Option<Blocked> {
    match address.octets() {
        // "This network", multicast and above, link-local, protocol assignments.
        [0 | 224..=255, ..] | [169, 254, ..] | [192, 0, 0, _] => Some(Blocked::Reserved),
        // RFC 1918, loopback, carrier-grade NAT, benchmarking; and documentation, which networks
        // with a transparent proxy use for its address.
        [10 | 127, ..]
        | [172, 16..=31, ..]
        | [192, 168, ..]
        | [100, 64..=127, ..]
        | [198, 18 | 19, ..]
        | [192, 0, 2, _]
        | [198, 51, 100, _]
        | [203, 0, 113, _] => Some(Blocked::Private),
        _ => None,
    }
}

fn ipv6_restriction(address: Ipv6Addr) -> Option<Blocked> {
    match address.segments() {
        // Loopback, unique local, site-local.
        [0, 0, 0, 0, 0, 0, 0, 1] | [0xfc00..=0xfdff | 0xfec0..=0xfeff, ..] => {
            Some(Blocked::Private)
        }
        // Everything outside global unicast; protocol assignments, with Teredo; documentation.
        [0..=0x1fff | 0x4000..=0xffff, ..]
        | [0x2001, 0..=0x1ff | 0xdb8, ..]
        | [0x3fff, 0..=0xfff, ..] => Some(Blocked::Reserved),
        _ => None,
    }
}

/// The IPv4 address in a mapped, NAT64 or 6to4 address.
fn embedded_ipv4(address: Ipv6Addr) -> Option<Ipv4Addr> {
    match address.segments() {
        [0, 0, 0, 0, 0, 0xffff, high, low]
        | [0x64, 0xff9b, 0, 0, 0, 0, high, low]
        | [0x2002, high, low, ..] => Some((u32::from(high) << 16 | u32::from(low)).into()),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Asserts what each reach decides. Nothing is connected to.
    fn assert_all(addresses: &str, public: Result<(), Blocked>, private: Result<(), Blocked>) {
        for text in addresses.split_whitespace() {
            let address = text.parse().expect(text);
            let decided = [Reach::Public, Reach::Private].map(|reach| reach.check(address));
            assert_eq!(decided, [public, private], "{text}");
        }
    }

    #[test]
    fn public_addresses_are_always_allowed() {
        let addresses = "1.0.0.1 9.255.255.255 11.0.0.0 100.63.255.255 100.128.0.0 172.15.255.255
            172.32.0.0 169.253.255.255 192.0.1.1 192.169.0.0 198.20.0.0 223.255.255.255
            2001:200::1 2a00::1 ::ffff:11.0.0.1 64:ff9b::11.0.0.1 2002:b00:1::";
        assert_all(addresses, Ok(()), Ok(()));
    }

    #[test]
    fn private_addresses_need_the_permission() {
        let addresses = "127.0.0.1 127.255.255.254 10.0.0.0 172.16.0.0 172.31.255.255 192.168.0.1
            100.64.0.0 100.127.255.255 198.19.0.1 ::1 fc00::1 fdff::1 fec0::1 ::ffff:127.0.0.1
            ::ffff:10.0.0.1 64:ff9b::10.0.0.1 2002:7f00:1:: 192.0.2.1";
        assert_all(addresses, Err(Blocked::Private), Ok(()));
    }

    #[test]
    fn link_local_metadata_and_reserved_addresses_are_never_allowed() {
        let addresses = "0.0.0.0 0.1.2.3 169.254.0.1 169.254.169.254 100.100.100.200 168.63.129.16
            192.0.0.192 224.0.0.1 255.255.255.255 :: fe80::1 febf::1 ff02::1
            fd00:ec2::254 fd20:ce::254 ::ffff:169.254.169.254 ::ffff:100.100.100.200
            64:ff9b::169.254.169.254 64:ff9b:1::1 2002:a9fe:a9fe:: ::127.0.0.1 ::ffff:0:7f00:1
            2001::1 2001:db8::1";
        assert_all(addresses, Err(Blocked::Reserved), Err(Blocked::Reserved));
    }
}
