//! Settings of buckets and objects that cannot be changed here: the answers to reads, writes and
//! deletes of them.
//!
//! A client that manages resources reads every setting, and treats a refusal as a broken store. So
//! each read returns what S3 returns if the setting was never configured, as far as that is true
//! here. A write is accepted only if it requests what is the case anyway. Any other write is
//! refused with 501, never accepted and forgotten. Which operation has which answer is a column of
//! [`crate::operation::OPERATIONS`]; this module writes the answers.

mod defaults;
mod subject;

use bytes::Bytes;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::{ReadCondition, ReadOptions};
use coffer_types::{AccountId, ObjectKey};
use hyper::header::HeaderMap;
use s3s::S3Request;

pub(crate) use self::subject::Subject;
use crate::asked::{Api, Asked};
use crate::convert;
use crate::error::{Code, Failure};
use crate::operation::{Answer, OPERATIONS, Setting, SettingAction, Support};
use crate::request::RequestState;
use crate::wire;
use crate::workarounds::document;
use crate::xml::Document;

/// Answers an operation that is about a setting. Returns the headers of the answer.
pub(crate) async fn answer<T: Subject>(
    api: &Api,
    request: S3Request<T>,
) -> Result<HeaderMap, Failure> {
    let asked = api.asked(&request)?;
    let setting = setting_of(&asked.state);
    let written = asked.state.document().concat();
    if let Answer::Holds { .. } = setting.answer {
        document::verify(&asked.state, &request.headers, document::Digest::Optional)?;
    }
    let subject = &request.input;
    let bucket = api.bucket(subject.bucket())?;
    let headers = subject_exists(api, &asked, &bucket, setting, subject).await?;
    let document = match setting.answer {
        Answer::OwnerAlone => owner_alone(bucket.owner, &api.display_name(bucket.owner)),
        Answer::Says { root, content, words: _ } => {
            defaults::check(api, &asked, setting, &bucket)?;
            fixed(root, content)
        }
        Answer::Missing(code) => return Err(defaults::missing(code, &bucket)),
        Answer::Fails(code, message) => {
            return Err(Failure::new(code, message).element("BucketName", bucket.name.as_str()));
        }
        Answer::NothingLeft => return Ok(headers),
        Answer::TakenAway => {
            defaults::set(api, &asked, setting, &bucket, false).await?;
            return Ok(headers);
        }
        Answer::Holds { words, elements } => {
            let known = |name: &[u8]| elements.iter().any(|element| element.as_bytes() == name);
            let all_known = document::elements(&written).all(known);
            if subject.asks_for_more(bucket.owner)? || !all_known {
                return Err(refused_write(words));
            }
            defaults::set(api, &asked, setting, &bucket, true).await?;
            return Ok(headers);
        }
    };
    asked.state.answer(document);
    Ok(headers)
}

/// The setting in the table row of the current operation.
fn setting_of(state: &RequestState) -> Setting {
    match state.operation().map(|at| OPERATIONS[at].support) {
        Some(Support::Unset(setting)) => setting,
        other => unreachable!("only operations about settings come here, not {other:?}"),
    }
}

/// Fails if the sender has no permission, or if the object does not exist. Returns the headers that
/// name its version.
async fn subject_exists(
    api: &Api,
    asked: &Asked,
    bucket: &BucketInfo,
    setting: Setting,
    subject: &impl Subject,
) -> Result<HeaderMap, Failure> {
    let mut headers = HeaderMap::new();
    let action = match setting.action {
        SettingAction::OfBucket(action) => {
            asked.may(action, BucketRef::from(bucket))?;
            return Ok(headers);
        }
        SettingAction::OfObject(action) => action,
    };
    let (key, version) = subject.object().expect("operations on settings of objects name one");
    let key = ObjectKey::parse(key.to_owned())?;
    let version = convert::version_of(version)?;
    let get = GetObject {
        bucket: bucket.into(),
        key: key.clone(),
        version,
        range: None,
        part: None,
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    };
    let found = api.store.find_object(asked.may(action, get)?).await;
    let found = found.map_err(|error| asked.object_failure(bucket, &key, version, error));
    let found = found.map_err(|failure| failure.about_key(key.as_str()))?;
    if let Some(version) = convert::shown_version(bucket.versioning, found) {
        headers.insert(wire::VERSION_ID, wire::version_header(version));
    }
    Ok(headers)
}

/// The failure for a write that requests something other than what is fixed here.
fn refused_write(what: &'static str) -> Failure {
    let message = format!(
        "This setting cannot be changed here, so only the value that is already in effect is \
         accepted: {}.",
        what.replace('`', "")
    );
    Failure::new(Code::NotImplemented, message)
}

fn fixed(root: &str, content: &str) -> Bytes {
    let mut document = Document::new(root, content.len());
    document.raw(content);
    document.finish(root)
}

fn owner_alone(owner: AccountId, name: &str) -> Bytes {
    let mut document = Document::new("AccessControlPolicy", 640);
    let id = |document: &mut Document| {
        document.plain("ID", owner);
        document.text("DisplayName", name);
    };
    document.open("Owner");
    id(&mut document);
    document.close("Owner");
    document.raw(
        "<AccessControlList><Grant><Grantee xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\" \
         xsi:type=\"CanonicalUser\">",
    );
    id(&mut document);
    document.raw("</Grantee><Permission>FULL_CONTROL</Permission></Grant></AccessControlList>");
    document.finish("AccessControlPolicy")
}
