//! `rate_limits`, version 1: a list of: scope: enum (key, user, account, address) · a list of: name:
//! text · requests per second · bytes per second.

use zeroize::Zeroizing;

use super::RecordError;
use crate::model::rate::RateRules;

pub fn encode_rate_limits(rules: &RateRules) -> Zeroizing<Vec<u8>> {
    super::encode(1, rules)
}

pub fn decode_rate_limits(bytes: &[u8]) -> Result<RateRules, RecordError> {
    super::decode(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::rate::{Rate, RateSubject};

    #[test]
    fn golden_bytes() {
        let mut rules = RateRules::default();
        rules.set(
            &RateSubject::parse("address:*").expect("valid"),
            Some(Rate { requests: 5, bytes: 300 }),
        );
        let golden = b"\x01\x01\x03\x01\x01*\x05\xac\x02";
        assert_eq!(*encode_rate_limits(&rules), golden);
        assert_eq!(decode_rate_limits(golden).expect("decodes"), rules);
    }
}
