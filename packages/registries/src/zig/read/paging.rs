//! Pages of lists, with GitHub's parameters and `Link` header.

use hyper::header;
use serde::Serialize;

use super::response;
use crate::failure::Failure;
use crate::service::{self, Answer, Call};

const SIZE_DEFAULT: usize = 30;
const SHORT_LIST_DEFAULT: usize = 10;
const SIZE_MAX: usize = 100;

#[derive(Clone, Copy)]
pub(super) struct Page {
    /// From 1.
    pub(super) number: usize,
    pub(super) size: usize,
}

impl Page {
    pub(super) fn of(call: &Call<'_>) -> Result<Self, Failure> {
        Ok(Self::requested(call)?.unwrap_or(Self { number: 1, size: SIZE_DEFAULT }))
    }

    /// For lists that are complete by default, because Zion never asks for a second page.
    pub(super) fn or_everything(call: &Call<'_>) -> Result<Self, Failure> {
        Ok(Self::requested(call)?.unwrap_or(Self { number: 1, size: usize::MAX }))
    }

    /// The length of a list of top entries, which has only one page.
    pub(super) fn short_list_size(call: &Call<'_>) -> Result<usize, Failure> {
        match Self::requested(call)? {
            None => Ok(SHORT_LIST_DEFAULT),
            Some(Self { number: 1, size }) => Ok(size),
            Some(_) => Err(Failure::invalid("this list has only one page: raise limit instead")),
        }
    }

    fn requested(call: &Call<'_>) -> Result<Option<Self>, Failure> {
        let number = call.count("page")?;
        let size = call.count("per_page")?.or(call.count("limit")?);
        if number == Some(0) || size == Some(0) {
            return Err(Failure::invalid("page, per_page and limit must be at least 1"));
        }
        let page =
            Self { number: number.unwrap_or(1), size: size.unwrap_or(SIZE_DEFAULT).min(SIZE_MAX) };
        Ok((number.is_some() || size.is_some()).then_some(page))
    }

    pub(super) fn offset(self) -> usize {
        (self.number - 1).saturating_mul(self.size)
    }

    /// Responds with this page of a list that has `total` entries.
    pub(super) async fn respond(
        self,
        call: &Call<'_>,
        body: &(impl Serialize + Sync),
        total: usize,
    ) -> Result<Answer, Failure> {
        let mut response = response::json(call, body).await?;
        let last = total.div_ceil(self.size).max(1);
        let mut links = Vec::new();
        if self.number < last {
            links.extend([link(call, self.number + 1, "next"), link(call, last, "last")]);
        }
        if self.number > 1 {
            links.extend([link(call, last.min(self.number - 1), "prev"), link(call, 1, "first")]);
        }
        if !links.is_empty() {
            service::set(&mut response, header::LINK, links.join(", "));
        }
        service::set(&mut response, "x-total-count", total);
        Ok(response)
    }
}

fn link(call: &Call<'_>, page: usize, relation: &str) -> String {
    let parameters = form_urlencoded::parse(call.head.uri.query().unwrap_or_default().as_bytes());
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(parameters.filter(|(name, _)| name != "page"))
        .append_pair("page", &page.to_string())
        .finish();
    format!("<{}{}?{query}>; rel=\"{relation}\"", call.origin, call.head.uri.path())
}
