//! `cache.get` and `cache.put`.

use std::time::Duration;

use coffer_repo_schema::{CacheKind, Template, Text, Value};

use super::state::{Run, check};
use crate::declarative::cache::RequestCache;
use crate::failure::Failure;

impl<'r> Run<'r> {
    pub(super) fn cache_get(&self, kind: CacheKind, key: &Text) -> Result<Option<Value>, Failure> {
        let key = self.eval_text(key)?;
        // A cached value would bypass the transaction's own writes, and its isolation.
        Ok(if self.transaction.is_some() { None } else { self.cache().get(kind, &key) })
    }

    pub(super) fn cache_put(
        &self,
        kind: CacheKind,
        key: &Text,
        value: &Template,
        ttl: Duration,
    ) -> Result<(), Failure> {
        let (key, value) = (self.eval_text(key)?, self.eval(value)?);
        let grant = &self.request().grant;
        // A package's entries are shared by all its readers, who may not read the other package.
        let is_private = grant.package().is_some() && grant.saw_other_package();
        if is_private || self.has_written {
            return Ok(());
        }
        self.cache().put(kind, &key, value, ttl).map_err(|error| self.fault(check::VALUE, error))
    }

    fn cache(&self) -> RequestCache<'r> {
        let request = self.request();
        RequestCache {
            asker: request.asker,
            loaded: self.context.loaded,
            package: request.grant.package(),
            headers: request.headers,
            generation: request.generation,
        }
    }
}
