//! Pages of listings. A marker holds the sort key of the last item, so that items which are added
//! or removed between two calls do not shift the others.

use base64_simd::URL_SAFE_NO_PAD;

use crate::query::{Call, QueryError, Xml};

pub(super) struct Page {
    after: String,
    pub(super) size: usize,
}

impl Page {
    pub(super) fn of(call: &Call<'_>) -> Result<Self, QueryError> {
        let size = call.params.number("MaxItems", 1..=1_000)?.unwrap_or(100);
        let marker =
            URL_SAFE_NO_PAD.decode_to_vec(call.params.optional("Marker").unwrap_or_default());
        let after = marker.ok().and_then(|bytes| String::from_utf8(bytes).ok());
        let after = after.ok_or_else(|| QueryError::validation("the Marker is not valid"))?;
        Ok(Self { after, size: usize::try_from(size).expect("it is at most 1000") })
    }

    /// Whether an item with this key was on no earlier page.
    pub(super) fn is_ahead(&self, key: &str) -> bool {
        key > self.after.as_str()
    }

    /// Returns the items of this page, and writes whether and where the listing continues.
    pub(super) fn cut<T>(
        &self,
        out: &mut Xml,
        items: impl IntoIterator<Item = T>,
        key: impl Fn(&T) -> String,
    ) -> Vec<T> {
        let mut items: Vec<T> =
            items.into_iter().filter(|item| self.is_ahead(&key(item))).collect();
        items.sort_by_cached_key(&key);
        let is_truncated = items.len() > self.size;
        items.truncate(self.size);
        out.text("IsTruncated", is_truncated);
        if let Some(last) = items.last().filter(|_| is_truncated) {
            out.text("Marker", URL_SAFE_NO_PAD.encode_to_string(key(last)));
        }
        items
    }
}
