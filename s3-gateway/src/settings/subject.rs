//! Which bucket the inputs of these operations name, and whether a write requests more than is the
//! case anyway.

// All of them: inputs of the operations in question.
#[allow(clippy::wildcard_imports)]
use s3s::dto::*;

/// The input of an operation that is about a setting.
pub(crate) trait Subject: Send + Sync {
    /// The bucket.
    fn bucket(&self) -> &str;

    /// Whether a write requests something that is not the case anyway.
    fn asks_for_more(&self) -> bool {
        false
    }
}

macro_rules! of_buckets {
    ($($input:ident,)+) => {
        $(impl Subject for $input {
            fn bucket(&self) -> &str {
                &self.bucket
            }
        })+
    };
}

/// Declares the inputs of writes, each with the condition under which it requests more.
macro_rules! writes {
    ($($input:ident |$self:ident| $more:expr;)+) => {
        $(impl Subject for $input {
            fn bucket(&self) -> &str {
                &self.bucket
            }

            fn asks_for_more(&self) -> bool {
                let $self = self;
                $more
            }
        })+
    };
}

of_buckets! {
    DeleteBucketAnalyticsConfigurationInput,
    DeleteBucketIntelligentTieringConfigurationInput,
    DeleteBucketMetadataConfigurationInput,
    DeleteBucketMetadataTableConfigurationInput,
    DeleteBucketMetricsConfigurationInput,
    GetBucketAbacInput,
    GetBucketAccelerateConfigurationInput,
    GetBucketAnalyticsConfigurationInput,
    GetBucketIntelligentTieringConfigurationInput,
    GetBucketMetadataConfigurationInput,
    GetBucketMetadataTableConfigurationInput,
    GetBucketMetricsConfigurationInput,
    GetBucketRequestPaymentInput,
    ListBucketAnalyticsConfigurationsInput,
    ListBucketIntelligentTieringConfigurationsInput,
    ListBucketMetricsConfigurationsInput,
}

writes! {
    PutBucketAbacInput |put| {
        put.abac_status.status.as_ref().is_none_or(|status| status.as_str() != "Disabled")
    };
    PutBucketAccelerateConfigurationInput |put| {
        let status = put.accelerate_configuration.status.as_ref();
        status.is_none_or(|status| status.as_str() != "Suspended")
    };
    PutBucketRequestPaymentInput |put| {
        put.request_payment_configuration.payer.as_str() != Payer::BUCKET_OWNER
    };
}
