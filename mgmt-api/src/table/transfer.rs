//! The endpoints for targets and imports.

use coffer_types::TargetName;

use crate::{
    CancelImport, CreateTarget, DeleteTarget, GetImport, GetTarget, ImportJob, Imports, JobId,
    ListImports, ListTargets, Needs, StartImport, TargetInfo, TargetTest, Targets, TestTarget,
    UpdateTarget,
};

endpoints! {
    ListTargets: Get "/api/v1/targets", () => 200 Targets,
        Needs::Action("coffer:ListTargets"), "List the targets";
    GetTarget: Get "/api/v1/targets/{target}", TargetName => 200 TargetInfo,
        Needs::Action("coffer:ListTargets"), "Get a target";
    CreateTarget: Post "/api/v1/targets", () => 201 TargetInfo,
        Needs::Action("coffer:CreateTarget"), "Create a target";
    UpdateTarget: Put "/api/v1/targets/{target}", TargetName => 200 TargetInfo,
        Needs::Action("coffer:UpdateTarget"), "Change settings of a target";
    TestTarget: Post "/api/v1/targets/{target}/test", TargetName => 200 TargetTest,
        Needs::Action("coffer:UseTarget"), "Connect to a target with its credentials";
    DeleteTarget: Delete "/api/v1/targets/{target}", TargetName => 204 (),
        Needs::Action("coffer:DeleteTarget"), "Delete a target";
    StartImport: Post "/api/v1/imports", () => 202 ImportJob,
        Needs::Action("coffer:ImportBuckets"), "Start to import buckets from a target";
    ListImports: Get "/api/v1/imports", () => 200 Imports,
        Needs::Action("coffer:ImportBuckets"), "List recent imports";
    GetImport: Get "/api/v1/imports/{job}", JobId => 200 ImportJob,
        Needs::Action("coffer:ImportBuckets"), "Get the progress and report of an import";
    CancelImport: Post "/api/v1/imports/{job}/cancel", JobId => 200 ImportJob,
        Needs::Action("coffer:ImportBuckets"), "Cancel an import";
}
