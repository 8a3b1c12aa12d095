//! The endpoints for named encryption keys.

use crate::{
    CancelKmsKeyDeletion, CreateKmsKey, DeleteKmsKey, DisableKmsKey, EnableKmsKey, GetKmsKeyUsage,
    KmsKey, KmsKeyName, KmsKeyUsage, KmsKeys, ListKmsKeys, Needs, RotateKmsKey,
    ScheduleKmsKeyDeletion,
};

endpoints! {
    ListKmsKeys: Get "/api/v1/kms/keys", () => 200 KmsKeys,
        Needs::Action("coffer:ListEncryptionKeys"), "List the account's encryption keys";
    GetKmsKeyUsage: Get "/api/v1/kms/keys/{key}/usage", KmsKeyName => 200 KmsKeyUsage,
        Needs::Action("coffer:ListEncryptionKeys"), "Count what is encrypted with a key";
    CreateKmsKey: Post "/api/v1/kms/keys", () => 201 KmsKey,
        Needs::Action("coffer:CreateEncryptionKey"), "Create a named key";
    RotateKmsKey: Post "/api/v1/kms/keys/{key}/rotate", KmsKeyName => 200 KmsKey,
        Needs::Action("coffer:RotateEncryptionKey"), "Rotate a key without rewriting objects";
    DisableKmsKey: Post "/api/v1/kms/keys/{key}/disable", KmsKeyName => 200 KmsKey,
        Needs::Action("coffer:UpdateEncryptionKey"), "Disable a key";
    EnableKmsKey: Post "/api/v1/kms/keys/{key}/enable", KmsKeyName => 200 KmsKey,
        Needs::Action("coffer:UpdateEncryptionKey"), "Enable a key";
    ScheduleKmsKeyDeletion: Post "/api/v1/kms/keys/{key}/deletion", KmsKeyName => 200 KmsKey,
        Needs::Action("coffer:DeleteEncryptionKey"), "Start the waiting period for deleting a key";
    CancelKmsKeyDeletion: Delete "/api/v1/kms/keys/{key}/deletion", KmsKeyName => 200 KmsKey,
        Needs::Action("coffer:DeleteEncryptionKey"), "Cancel the scheduled deletion of a key";
    DeleteKmsKey: Delete "/api/v1/kms/keys/{key}", KmsKeyName => 204 (),
        Needs::Action("coffer:DeleteEncryptionKey"), "Delete a key after its waiting period";
}
