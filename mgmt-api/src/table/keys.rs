//! The endpoints for named encryption keys, the store key and the root key.

use crate::{
    CancelKmsKeyDeletion, CreateKmsKey, DeleteKmsKey, DisableKmsKey, EnableKmsKey, GetKmsKeyUsage,
    GetStoreKeyStatus, KmsKey, KmsKeyName, KmsKeyUsage, KmsKeys, ListKmsKeys, Needs,
    RetireStoreKey, RotateKmsKey, RotateRootKey, RotateStoreKey, RotatedRootKey,
    ScheduleKmsKeyDeletion, StoreKeyStatus,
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
    GetStoreKeyStatus: Get "/api/v1/store-key", () => 200 StoreKeyStatus,
        Needs::Action("coffer:GetStoreKeyStatus"), "Get the state of the store key";
    RotateStoreKey: Post "/api/v1/store-key/rotate", () => 200 StoreKeyStatus,
        Needs::Action("coffer:RotateStoreKey"), "Replace the store key, with an overlap";
    RetireStoreKey: Post "/api/v1/store-key/retire", () => 200 StoreKeyStatus,
        Needs::Action("coffer:RotateStoreKey"), "End the overlap of the previous store key";
    RotateRootKey: Post "/api/v1/root-key/rotate", () => 200 RotatedRootKey,
        Needs::Action("coffer:RotateRootKey"), "Replace the root key, with an overlap";
}
