//! Policies that every store has, to be attached to users and groups.

/// A ready policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ready {
    /// Its name.
    pub name: &'static str,
    /// What it is for, in a sentence.
    pub about: &'static str,
    /// Its text.
    pub text: &'static str,
}

/// All ready policies.
pub const ALL: [Ready; 5] = [ADMINISTRATOR, READWRITE, READONLY, WRITEONLY, AUDITOR];

/// Everything, people and policies included.
pub const ADMINISTRATOR: Ready = Ready {
    name: "administrator",
    about: "May do everything, also manage people, keys and policies.",
    text: r#"{
  "Version": "2012-10-17",
  "Statement": {"Sid": "Everything", "Effect": "Allow", "Action": "*", "Resource": "*"}
}"#,
};

/// All buckets and objects.
pub const READWRITE: Ready = Ready {
    name: "readwrite",
    about: "May do everything with buckets, objects and packages.",
    text: r#"{
  "Version": "2012-10-17",
  "Statement": [{
    "Sid": "BucketsAndObjects",
    "Effect": "Allow",
    "Action": ["s3:*", "coffer:EmptyBucket", "coffer:ListBucketSweeps"],
    "Resource": "arn:aws:s3:::*"
  }, {
    "Sid": "Packages",
    "Effect": "Allow",
    "Action": ["coffer:ReadPackage", "coffer:PublishPackage", "coffer:DeletePackage"],
    "Resource": "arn:aws:coffer:::*"
  }]
}"#,
};

/// Listing and reading.
pub const READONLY: Ready = Ready {
    name: "readonly",
    about: "May list buckets, objects and packages and read them.",
    text: r#"{
  "Version": "2012-10-17",
  "Statement": [{
    "Sid": "ListAndRead",
    "Effect": "Allow",
    "Action": ["s3:List*", "s3:GetObject*", "s3:GetBucketLocation", "s3:GetBucketVersioning"],
    "Resource": "arn:aws:s3:::*"
  }, {
    "Sid": "ReadPackages",
    "Effect": "Allow",
    "Action": "coffer:ReadPackage",
    "Resource": "arn:aws:coffer:::*"
  }]
}"#,
};

/// Uploading, without seeing what is there.
pub const WRITEONLY: Ready = Ready {
    name: "writeonly",
    about: "May upload objects, but neither list nor read them.",
    text: r#"{
  "Version": "2012-10-17",
  "Statement": {
    "Sid": "Upload",
    "Effect": "Allow",
    "Action": ["s3:PutObject", "s3:AbortMultipartUpload", "s3:ListMultipartUploadParts"],
    "Resource": "arn:aws:s3:::*"
  }
}"#,
};

/// Who may do what, and what happened; no object.
pub const AUDITOR: Ready = Ready {
    name: "auditor",
    about: "May see people, policies, settings and what happened, but no object.",
    text: r#"{
  "Version": "2012-10-17",
  "Statement": {
    "Sid": "See",
    "Effect": "Allow",
    "Action": [
      "iam:Get*", "iam:List*", "iam:SimulatePrincipalPolicy", "coffer:List*",
      "s3:ListAllMyBuckets", "s3:GetBucket*", "s3:Get*Configuration"
    ],
    "Resource": "*"
  }
}"#,
};
