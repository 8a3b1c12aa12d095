//! `/api/v1/scrub`: for the root account alone, like everything about the server as a whole.

use coffer_access::{Server, action};
use coffer_mgmt_api::{BeginScrub, CancelScrub, GetScrub, Scrub, ScrubPass};
use coffer_storage_engine::engine::{self, Pass};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for GetScrub {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Scrub>, Failure> {
        let allowed = asked.may(action::GetOverview, Server)?;
        Ok(shown(api.store.scrub(&allowed)?))
    }
}

impl Handled for BeginScrub {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Scrub>, Failure> {
        let allowed = asked.may(action::BeginScrub, Server)?;
        Ok(shown(api.store.begin_scrub(allowed).await?))
    }
}

impl Handled for CancelScrub {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let allowed = asked.may(action::CancelScrub, Server)?;
        api.store.cancel_scrub(allowed).await?;
        Ok(Reply::new(()))
    }
}

fn shown(scrub: engine::Scrub) -> Reply<Scrub> {
    let pass = |Pass { began, bytes, damaged }, expected: u64| ScrubPass {
        began,
        done: bytes,
        expected: expected.max(bytes),
        damaged,
    };
    Reply::new(Scrub {
        last: scrub.last.map(|last| pass(last, 0)),
        running: scrub.running.map(|running| pass(running.pass, running.expected)),
    })
}
