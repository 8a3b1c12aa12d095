//! `GET /api/v1/overview`: the state of the server in figures, and its alerts.

use coffer_access::{Authorized, Client, Server, action};
use coffer_mgmt_api::{Alert, AlertKind, GetOverview, Overview};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for GetOverview {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Overview>, Failure> {
        let allowed = asked.may(action::GetOverview, Server)?;
        Ok(Reply::new(for_caller(api, &allowed, &asked.visit.sent.client).await))
    }
}

/// The overview, with the alert about the caller's own connection.
pub(super) async fn for_caller(
    api: &Api,
    _: &Authorized<action::GetOverview, Server>,
    client: &Client,
) -> Overview {
    let mut overview = api.overview().await;
    if can_be_overheard(client) {
        let alert =
            Alert::new(AlertKind::NotEncrypted, "this connection is not encrypted".to_owned());
        api.alerts.add_for_caller(&mut overview, alert);
    }
    overview
}

/// Whether others can read what this client sends. Nobody is between two programs of one machine.
fn can_be_overheard(client: &Client) -> bool {
    !client.tls && !client.address.is_loopback()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_connection_between_machines_can_be_overheard() {
        for (address, tls, overheard) in [
            ("127.0.0.1", false, false),
            ("::1", false, false),
            ("192.0.2.7", false, true),
            ("2001:db8::7", false, true),
            ("192.0.2.7", true, false),
        ] {
            let client = Client { address: address.parse().expect("one"), tls, ..Client::UNKNOWN };
            assert_eq!(can_be_overheard(&client), overheard, "{address}");
        }
    }
}
