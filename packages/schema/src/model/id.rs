//! Resolved references between the parts of a schema.

macro_rules! ids {
    ($($id:ident in $list:ident;)*) => {$(
        #[doc = concat!("A position in `Schema::", stringify!($list), "`.")]
        ///
        /// It is valid only for the schema that it came from, so store the item's name instead.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $id(pub usize);
    )*};
}

ids! {
    EntityId in entities;
    BlobStoreId in blob_stores;
    KvStoreId in kv_stores;
    DocumentId in documents;
    IndexId in indexes;
    ScopeId in scopes;
    UpstreamId in upstreams;
    RouteId in routes;
    EventTypeId in events;
}
