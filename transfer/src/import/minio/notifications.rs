//! Carries MinIO's notification targets and rules over. They start only when the move is finished,
//! so that consumers get no events for what the import itself writes and removes.

use std::collections::BTreeMap;

use coffer_access::action::{self, BucketSetting};
use coffer_control_plane::feeds::{Feeds, is_object_event};
use coffer_control_plane::targets::{Target, TargetError};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::feed::{FeedRules, NotificationRule};
use coffer_types::{BucketName, TargetName};

use crate::import::context::Run;
use crate::import::error::Result;
use crate::import::report::Severity;
use crate::minio::config::Section;
use crate::minio::targets;
use crate::source::xml::Element;

/// What a finished move sets up.
#[derive(Default)]
pub(super) struct Plan {
    /// By `ID:KIND`, as MinIO's ARNs end: the target's name here, or why there is none.
    names: BTreeMap<String, Result<TargetName, String>>,
    new_targets: BTreeMap<TargetName, Target>,
    /// By the name of the bucket at the source.
    rules: BTreeMap<BucketName, Vec<NotificationRule>>,
}

impl Plan {
    /// Reports what will not carry over.
    pub(super) async fn new(run: &Run, config: &[Section], buckets: &[BucketName]) -> Result<Self> {
        let mut plan = Self::default();
        for (section, kind) in config.iter().filter_map(|it| Some((it, targets::kind_of(it)?))) {
            let name = plan.add_target(run, &section.id, kind, Some(section));
            plan.names.insert(format!("{}:{kind}", section.id), name);
        }
        for bucket in buckets {
            match run.source.bucket(bucket.clone()).setting("notification").await {
                Ok(root) => plan.add_rules(run, bucket, &root.unwrap_or_default()),
                Err(error) => {
                    let message = format!(
                        "its notifications cannot be read: {}",
                        run.tolerate(error.into())?
                    );
                    run.report.find(Severity::Warning, bucket.as_str(), None, &message);
                }
            }
        }
        Ok(plan)
    }

    /// A target of the same name and kind is used, so that an administrator can correct one.
    fn add_target(
        &mut self,
        run: &Run,
        id: &str,
        kind: &str,
        section: Option<&Section>,
    ) -> Result<TargetName, String> {
        let theirs = section.map(targets::translate);
        let note = |message: String| run.report.find(Severity::Note, "", None, &message);
        // In MinIO, targets of different kinds can have the same name.
        for name in
            [id.to_owned(), format!("{kind}-{id}")].iter().flat_map(|it| TargetName::parse(it))
        {
            let allowed = run.creator.authorize(action::UseTarget, name.clone());
            match run.services.targets.get(&allowed.map_err(|it| it.to_string())?) {
                Ok(own) if own.target.kind() == kind => {
                    match &theirs {
                        Some(Ok(theirs)) if *theirs == own.target => {}
                        // It may lead to the consumer of a rehearsal.
                        Some(Ok(_)) if !run.keeps(&format!("target/{name}")) => {
                            let message = format!(
                                "the target {name} differs from the source's: delete it, or use \
                                 it with --keep target/{name}"
                            );
                            run.report.find(run.obstacle(), "", None, &message);
                        }
                        _ => note(format!("the target {name} exists here, and is used as it is")),
                    }
                    return Ok(name);
                }
                Err(TargetError::NotFound(_)) if !self.new_targets.contains_key(&name) => {
                    let target = theirs.ok_or("the source's configuration does not show it")?;
                    let target = target.map_err(|it| it.to_string())?;
                    note(format!(
                        "--finish creates the {kind} target {name}: this server must be able to reach {}",
                        target.url
                    ));
                    self.new_targets.insert(name.clone(), target);
                    return Ok(name);
                }
                _ => {}
            }
        }
        Err("its name is taken or not valid here".to_owned())
    }

    fn add_rules(&mut self, run: &Run, bucket: &BucketName, root: &Element) {
        let report =
            |severity, message: &str| run.report.find(severity, bucket.as_str(), None, message);
        let mut rules = Vec::new();
        for rule in root.all("QueueConfiguration") {
            let arn = rule.text("Queue");
            let mut fields = arn.rsplitn(3, ':');
            let [kind, id, start] = [(); 3].map(|()| fields.next().unwrap_or_default());
            let known = self.names.get(&format!("{id}:{kind}")).cloned();
            let target = match known.unwrap_or_else(|| self.add_target(run, id, kind, None)) {
                Ok(target) if run.request.options.account.is_none() => target,
                other => {
                    let why =
                        other.err().unwrap_or("only the root account can use targets".to_owned());
                    report(
                        Severity::Warning,
                        &format!("its notifications to {arn} are not imported: {why}"),
                    );
                    continue;
                }
            };
            let named = rule.all("Event").map(|it| it.text.clone());
            let (events, unknown): (Vec<_>, Vec<_>) = named.partition(|it| is_object_event(it));
            if !unknown.is_empty() {
                report(
                    Severity::Note,
                    &format!("these events are never sent here: {}", unknown.join(", ")),
                );
            }
            let filters = rule
                .all("Filter")
                .flat_map(|it| it.all("S3Key"))
                .flat_map(|it| it.all("FilterRule"));
            let filters: Vec<_> = filters.collect();
            let [prefix, suffix] = ["prefix", "suffix"].map(|name| {
                let filter = filters.iter().find(|it| it.text("Name").eq_ignore_ascii_case(name));
                filter.map_or("", |it| it.text("Value")).to_owned()
            });
            // MinIO allows the same ID twice.
            let is_free = |id: &&str| rules.iter().all(|it: &NotificationRule| it.id != *id);
            let id = Some(rule.text("Id")).filter(is_free).unwrap_or_default().to_owned();
            let written_as = format!("{start}:{target}:{kind}");
            if !events.is_empty() {
                rules.push(NotificationRule {
                    id,
                    target,
                    written_as,
                    form: 0,
                    events,
                    prefix,
                    suffix,
                    author: None,
                });
            }
        }
        if !rules.is_empty() {
            report(Severity::Note, "its notification rules start with --finish");
        }
        self.rules.insert(bucket.clone(), rules);
    }

    /// Creates the targets, and replaces the notification rules of the buckets.
    pub(super) async fn start(self, run: &Run) -> Result<()> {
        for (name, target) in self.new_targets {
            let create = run.creator.authorize(action::CreateTarget, name)?;
            run.services.targets.create(create, target).await?;
        }
        for (name, notifications) in self.rules {
            if let Err(error) = set_rules(run, &name, notifications).await {
                let message =
                    format!("its notifications are not imported: {}", run.tolerate(error)?);
                run.report.find(Severity::Warning, name.as_str(), None, &message);
            }
        }
        Ok(())
    }
}

async fn set_rules(
    run: &Run,
    name: &BucketName,
    notifications: Vec<NotificationRule>,
) -> Result<()> {
    let store = &run.services.store;
    let bucket = BucketRef::from(&store.bucket(&run.local_name(name))?);
    let put = run.caller.authorize(BucketSetting::PutBucketNotification, bucket)?;
    let rules = FeedRules { notifications, ..FeedRules::default() };
    Ok(Feeds::new(store).set(&put, put.headers(), rules, None).await?)
}
