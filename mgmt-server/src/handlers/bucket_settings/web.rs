//! Changes the tags, the CORS rules and the website of a bucket.

use coffer_access::action::BucketSetting;
use coffer_mgmt_api::{
    DeleteBucketTags, DeleteCors, DeleteWebsite, SetBucketTags, SetCors, SetWebsite,
};
use coffer_storage_engine::attributes::Tags;

use super::authorize;
use crate::api::Api;
use crate::failure::Failure;
use crate::model::{cors, tags, website};
use crate::route::{Asked, Handled, Reply};

impl Handled for SetBucketTags {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, BucketSetting::PutBucketTagging)?;
        let tags = tags::parse(&asked.what.tags, Tags::of_bucket)?;
        api.bucket_settings.put_bucket_tags(put, Some(tags)).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteBucketTags {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, BucketSetting::PutBucketTagging)?;
        api.bucket_settings.put_bucket_tags(put, None).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetCors {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, BucketSetting::PutBucketCors)?;
        api.bucket_settings.put_bucket_cors(put, Some(cors::parse(&asked.what.rules)?)).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteCors {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, BucketSetting::PutBucketCors)?;
        api.bucket_settings.put_bucket_cors(put, None).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetWebsite {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, BucketSetting::PutBucketWebsite)?;
        api.bucket_settings
            .put_bucket_website(put, Some(website::parse(asked.what.website)?))
            .await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteWebsite {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let delete = authorize(api, &asked, BucketSetting::DeleteBucketWebsite)?;
        api.bucket_settings.put_bucket_website(delete, None).await?;
        Ok(Reply::new(()))
    }
}
