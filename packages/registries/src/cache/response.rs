//! Responds with an item: from its stored copy, from a running download, or for HEAD without either.

use std::time::Duration;

use coffer_http_common::conditions::parse_range;
use coffer_storage_engine::object::VersionInfo;
use futures::future::{BoxFuture, Either};
use hyper::{Method, header};

use super::derived::contents_id;
use super::item::{Fetch, Item, Portion, is_release, release_time};
use super::lookup::evicted;
use super::{Cache, Rules};
use crate::failure::Failure;
use crate::service::{Answer, Call, Lifetime};
use crate::store::noted;
use crate::usage;

/// A response begins after this much of a download, or this long. Until then, a failure has a status.
const STREAM_AFTER_BYTES: u64 = 1 << 20;
const STREAM_AFTER: Duration = Duration::from_secs(2);

impl Cache {
    /// Responds with a stored item, if there is one. The rules may have changed since it was fetched.
    pub(crate) async fn respond_stored(
        &self,
        call: &Call<'_>,
        item: &Item,
    ) -> Result<Option<Answer>, Failure> {
        Ok(self.stored_response(call, item).await?.map(|(response, _)| response))
    }

    /// Responds with a list if all of it passes a check, whose result is stored beside it.
    pub(crate) async fn respond_if(
        &self,
        call: &Call<'_>,
        fetch: Fetch,
        passes: fn(&[u8]) -> bool,
    ) -> Result<Option<Answer>, Failure> {
        let list = self.list(fetch).await?;
        let check = move |bytes: &[u8], _: &mut Rules| {
            Some(if passes(bytes) { b"passed".to_vec() } else { Vec::new() })
        };
        let verdict = self.derive(&list, "text/x-verdict", check).await?;
        if verdict.info().size == 0 {
            return Ok(None);
        }
        // Another request may have replaced the list since the check.
        match self.stored_response(call, &list.fetch.item).await? {
            Some((response, info))
                if noted(verdict.info(), "source") == Some(contents_id(&info).as_str()) =>
            {
                Ok(Some(response))
            }
            _ => Err(evicted()),
        }
    }

    async fn stored_response(
        &self,
        call: &Call<'_>,
        item: &Item,
    ) -> Result<Option<(Answer, VersionInfo)>, Failure> {
        let lifetime = if item.is_moving { Lifetime::Moving } else { Lifetime::OfVersion };
        let path = item.path();
        let found = match call.artifact(&self.reader, &path, lifetime).await {
            Err(failure) if failure.is_damage() => None,
            // The damage may be in a tier, or so far into the file that the response would begin.
            _ if self.reader.0.is_damaged(&path) => None,
            found => found?,
        };
        let published = found
            .as_ref()
            .filter(|_| is_release(&item.version))
            .map(|(_, info)| release_time(info));
        self.rules().check(&item.package, &item.version, published)?;
        Ok(found.map(|(response, info)| (self.counted(call, item, response), info)))
    }

    /// Responds with an item as the upstream has it.
    pub(crate) fn respond<'a>(
        &'a self,
        call: &'a Call<'a>,
        fetch: Fetch,
    ) -> BoxFuture<'a, Result<Answer, Failure>> {
        Box::pin(async move {
            let (item, is_head) = (&fetch.item, call.head.method == Method::HEAD);
            let has = |name| call.head.headers.contains_key(name);
            let lacks_age = fetch.published.is_none()
                && is_release(&item.version)
                && self.rules().needs_age(&item.package, &item.version);
            let needs_stored_copy = lacks_age || has(header::IF_MATCH);
            if is_head
                && !needs_stored_copy
                && let Some(response) = self.respond_to_head(&fetch).await?
            {
                return Ok(response);
            }
            if let Either::Right(mut flight) =
                self.begin(&fetch, self.state.list_lifetime()).await?
            {
                if !needs_stored_copy {
                    if !is_head {
                        self.within(STREAM_AFTER, flight.received(STREAM_AFTER_BYTES)).await;
                    }
                    flight.received(0).await;
                    if flight.is_arriving() {
                        // The entity tag is not known yet, so it cannot match.
                        let range = call
                            .header(header::RANGE)
                            .filter(|_| !is_head && !has(header::IF_RANGE));
                        let response = flight.respond(
                            range.and_then(parse_range),
                            self.reader.clone(),
                            item.path(),
                        );
                        return Ok(self.counted(call, item, response));
                    }
                }
                flight.finished().await?;
            }
            self.respond_stored(call, item).await?.ok_or_else(evicted)
        })
    }

    /// `None` if the file is stored or on its way.
    async fn respond_to_head(&self, fetch: &Fetch) -> Result<Option<Answer>, Failure> {
        let Item { package, version, name, is_moving } = &fetch.item;
        if self.is_downloading(fetch) || self.stored(&fetch.item).await?.is_some() {
            return Ok(None);
        }
        self.rules().check(package, version, fetch.published)?;
        let item = Item {
            is_moving: *is_moving,
            ..Item::list(package, &format!("HEAD {version}/{name}"))
        };
        let head =
            Fetch { item, checksum: None, validate: None, portion: Portion::Size, ..fetch.clone() };
        let mut response = self.description(&self.list(head).await?).await?.response();
        crate::service::set(&mut response, header::ACCEPT_RANGES, "bytes");
        Ok(Some(response))
    }

    fn counted(&self, call: &Call<'_>, item: &Item, mut response: Answer) -> Answer {
        if is_release(&item.version) {
            usage::count_file(call, &mut response, &item.package, &item.version);
        } else {
            usage::note_read(&self.shared, &self.state.repository, &item.package, &item.version);
        }
        response
    }
}
