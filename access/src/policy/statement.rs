//! One statement of a policy.

use super::action_list::ActionList;
use super::condition::Condition;
use super::effect::Effect;
use super::error::{PolicyError, Problem};
use super::json::{Field, Node};
use super::names::{ActionName, ActionSet, On};
use super::principal::{Principals, Reference};
use super::request::{Context, Request};
use super::resource::{Area, Extent, Resource};
use super::warning::{Concern, Warning, Warnings};
use super::{Kind, Principal};

/// A compiled statement.
#[derive(Clone, Debug, PartialEq)]
pub struct Statement {
    index: usize,
    line: usize,
    column: usize,
    sid: Option<Box<str>>,
    effect: Effect,
    /// Of bucket policies only; other policies are about those whom they are attached to.
    principals: Option<Principals>,
    actions: ActionSet,
    /// Those that it names without a wildcard.
    literal_actions: ActionSet,
    resources: Vec<Resource>,
    /// `NotResource`: everything but those.
    except_resources: bool,
    conditions: Vec<Condition>,
}

const ELEMENTS: [&str; 9] = [
    "Sid",
    "Effect",
    "Principal",
    "NotPrincipal",
    "Action",
    "NotAction",
    "Resource",
    "NotResource",
    "Condition",
];

impl Statement {
    /// Its position in the policy, from 0.
    pub fn index(&self) -> usize {
        self.index
    }

    /// The line of the policy that it begins on, from 1.
    pub fn line(&self) -> usize {
        self.line
    }

    /// Its `Sid`, unless it is empty.
    pub fn sid(&self) -> Option<&str> {
        self.sid.as_deref()
    }

    /// Whether it allows or denies.
    pub fn effect(&self) -> Effect {
        self.effect
    }

    /// Whether it is about one of these actions.
    pub(crate) fn has_any(&self, actions: &[ActionName]) -> bool {
        actions.iter().any(|action| self.actions.has(*action))
    }

    /// Whether it names an action without a wildcard.
    pub(super) fn names(&self, action: ActionName) -> bool {
        self.literal_actions.has(action)
    }

    /// Removes those of these actions that it does not name.
    pub(super) fn require_names(&mut self, actions: ActionSet) {
        self.actions = self.actions.without(actions.without(self.literal_actions));
    }

    /// Whether its resources can include the server.
    pub(super) fn may_name_server(&self) -> bool {
        if self.except_resources {
            !self.resources.iter().any(|one| one.is_everything(false))
        } else {
            self.resources.iter().any(Resource::may_name_server)
        }
    }

    /// A warning about the statement as a whole.
    pub(crate) fn warning(&self, concern: Concern, message: String) -> Warning {
        Warning { line: self.line, column: self.column, concern, message }
    }

    /// The callers that it names, as principals or in conditions.
    pub(crate) fn references(&self) -> impl Iterator<Item = Reference> {
        let principals = self.principals().iter().cloned().map(Reference::Principal);
        principals.chain(self.conditions.iter().flat_map(Condition::references))
    }

    /// Whether it applies to an action on any or every package of a repository.
    pub(super) fn applies_to_packages(
        &self,
        action: ActionName,
        repository: &str,
        extent: Extent,
        context: &Context<'_>,
    ) -> bool {
        let extent = if self.except_resources { extent.opposite() } else { extent };
        let names = |one: &Resource| one.names_packages(repository, extent, context);
        self.actions.has(action)
            && self.resources.iter().any(names) != self.except_resources
            && self.conditions.iter().all(|condition| condition.holds(context))
    }

    /// Whether it applies to each request for an action.
    pub(super) fn is_about_all(&self, action: ActionName) -> bool {
        self.actions.has(action)
            && self.conditions.is_empty()
            && self.principals.is_none()
            && !self.except_resources
            && self.resources.iter().any(|one| one.is_everything(action.is_of_s3()))
    }

    /// Whom it names as `Principal`, or as `NotPrincipal`.
    pub fn principals(&self) -> &[Principal] {
        self.principals.as_ref().map_or(&[], |principals| &principals.named)
    }

    /// Whom it may apply to: with `NotPrincipal`, that is everyone but a few.
    pub(crate) fn audience(&self) -> &[Principal] {
        const EVERYONE: &[Principal] = &[Principal::Everybody];
        if self.principals.as_ref().is_some_and(|it| it.except) {
            EVERYONE
        } else {
            self.principals()
        }
    }

    pub(super) fn conditions(&self) -> &[Condition] {
        &self.conditions
    }

    /// The folders of a bucket in which it may allow the caller something.
    pub(crate) fn folders(&self, bucket: &str, context: &Context<'_>) -> Vec<String> {
        if self.effect == Effect::Deny
            || self.reach(Area::Bucket(bucket), context, false).is_empty()
        {
            return Vec::new();
        }
        self.resources.iter().filter_map(|resource| resource.folder(bucket, context)).collect()
    }

    /// The listing prefixes that its conditions name.
    pub(crate) fn prefixes(&self, context: &Context<'_>) -> Vec<String> {
        self.conditions.iter().flat_map(|condition| condition.prefixes(context)).collect()
    }

    pub(super) fn parse(
        node: Node<'_>,
        index: usize,
        kind: Kind<'_>,
        variables: bool,
        warnings: &mut Warnings,
    ) -> Result<Self, PolicyError> {
        let fields = node.fields()?;
        for field in &fields {
            if !ELEMENTS.contains(&field.name.as_str()) {
                let problem = Problem::unknown("element", &field.name, ELEMENTS);
                return Err(field.key.error(problem));
            }
        }
        let find = |name: &str| fields.iter().find(|field| field.name == name);
        let effect = find("Effect").ok_or_else(|| node.error(Problem::Missing("Effect")))?;
        let (action, except_actions) = either(node, find("Action"), find("NotAction"), "Action")?;
        let resource = if kind == Kind::Trust {
            check_trust(&fields, action)?;
            None
        } else {
            Some(either(node, find("Resource"), find("NotResource"), "Resource")?)
        };
        // A trust policy is about its own role, so it excludes no resource.
        let except_resources = resource.is_none_or(|(_, except)| except);
        let effect = effect_of(effect.value)?;
        let (line, column) = node.position();
        let mut statement = Self {
            index,
            line,
            column,
            sid: find("Sid").map_or(Ok(None), |field| sid(field.value, kind))?,
            effect,
            principals: principals(node, find("Principal"), find("NotPrincipal"), kind)?,
            actions: ActionSet::default(),
            literal_actions: ActionSet::default(),
            resources: Vec::new(),
            except_resources,
            conditions: Vec::new(),
        };
        if let (Some(principals), Some(field)) = (&statement.principals, find("NotPrincipal")) {
            principals.warn(field.key, effect, warnings);
        }
        // Ignoring an unknown action narrows access in Allow with Action and in Deny with
        // NotAction. In the other two combinations, a typo would widen it.
        let ignores_unknown = kind == Kind::Identity && (effect == Effect::Allow) != except_actions;
        let actions = ActionList::parse(action, except_actions, kind, ignores_unknown, warnings)?;
        (statement.actions, statement.literal_actions) = (actions.all, actions.literal);
        // A statement that is only about other services has their resources and condition keys.
        if actions.all.is_empty() && !except_actions {
            return Ok(statement);
        }
        if let Some((node, except)) = resource {
            statement.resources = resources(node, except, kind, variables, actions.all, warnings)?;
        }
        if let Some(field) = find("Condition") {
            let trusted = if kind == Kind::Trust { statement.principals() } else { &[] };
            statement.conditions =
                Condition::parse_all(field.value, &actions, trusted, variables, warnings)?;
        }
        Ok(statement)
    }

    /// Whether it applies to a request.
    pub(super) fn applies(&self, request: &Request<'_>) -> bool {
        self.covers(request) && self.conditions.iter().all(|it| it.holds(&request.context))
    }

    /// Whether it applies to a request whose sender tries to get in, and so meets or evades the
    /// conditions that any client can.
    pub(super) fn applies_at_best(&self, request: &Request<'_>) -> bool {
        let context = &request.context;
        let allows = self.effect == Effect::Allow;
        let holds = |it: &Condition| if it.is_up_to_client() { allows } else { it.holds(context) };
        self.covers(request) && self.conditions.iter().all(holds)
    }

    /// Whether it names the action, resource and principal of a request.
    fn covers(&self, request: &Request<'_>) -> bool {
        self.actions.has(request.action)
            && self.resources.iter().any(|one| one.matches(request)) != self.except_resources
            && self.includes(&request.context)
    }

    /// Whether it allows the request of this caller, or of the caller's whole account.
    pub(super) fn trusts(&self, request: &Request<'_>) -> bool {
        let context = &request.context;
        self.effect == Effect::Allow
            && self.actions.has(request.action)
            // Matched as for a Deny, in which an account includes its users and roles.
            && self.principals.as_ref().is_some_and(|named| named.include(context, Effect::Deny))
            && self.conditions.iter().all(|condition| condition.holds(context))
    }

    fn includes(&self, context: &Context<'_>) -> bool {
        self.principals.as_ref().is_none_or(|named| named.include(context, self.effect))
    }

    /// The actions in an area for which it may apply (`surely: false`), or surely does.
    pub(super) fn reach(&self, area: Area<'_>, context: &Context<'_>, surely: bool) -> ActionSet {
        self.reach_knowing(area, context, surely, Condition::is_known_early)
    }

    /// Whether it may, or surely does, apply to reading each version in an area.
    pub(super) fn applies_to_reads(
        &self,
        action: ActionName,
        area: Area<'_>,
        context: &Context<'_>,
        surely: bool,
    ) -> bool {
        self.reach_knowing(area, context, surely, Condition::is_same_for_all_versions).has(action)
    }

    /// Whether it denies one of these actions on something in a bucket, under any condition.
    pub(crate) fn may_deny_in(&self, actions: &[ActionName], bucket: &str) -> bool {
        self.effect == Effect::Deny
            && self.has_any(actions)
            && (self.except_resources || self.resources.iter().any(|one| one.can_be_in(bucket)))
    }

    fn reach_knowing(
        &self,
        area: Area<'_>,
        context: &Context<'_>,
        surely: bool,
        is_known: fn(&Condition) -> bool,
    ) -> ActionSet {
        // An exception leaves something over unless it surely names everything, and the reverse.
        let names = |one: &Resource, on| {
            if surely == self.except_resources {
                one.touches(area, on, context)
            } else {
                one.covers(area, on, context)
            }
        };
        let mut reached = ActionSet::default();
        for (on, actions) in area.actions() {
            let actions = actions.and(self.actions);
            let applies = !actions.is_empty()
                && self.resources.iter().any(|one| names(one, on)) != self.except_resources;
            if applies {
                reached = reached.or(actions);
            }
        }
        let holds = |condition: &Condition| {
            if is_known(condition) { condition.holds(context) } else { !surely }
        };
        let applies =
            !reached.is_empty() && self.includes(context) && self.conditions.iter().all(holds);
        if applies { reached } else { ActionSet::default() }
    }

    /// Whether it allows something to people whom it does not name.
    pub(super) fn is_public(&self) -> bool {
        self.effect == Effect::Allow
            && self.is_for_anybody()
            && !self.conditions.iter().any(Condition::names_a_known_group)
    }

    /// Whether it makes a bucket one of the buckets of those whom it allows something. It does if
    /// it names them, gives each a prefix of their own, or lets a known group list the bucket.
    pub(super) fn shares_bucket(&self) -> bool {
        let lists = || ActionName::find("s3:ListBucket").is_some_and(|it| self.actions.has(it));
        !self.is_for_anybody()
            || self.conditions.iter().any(Condition::is_personal)
            || self.resources.iter().any(|resource| resource.name.varies_by_user())
            || (!self.is_public() && lists())
    }

    fn is_for_anybody(&self) -> bool {
        let open = |principal: &Principal| {
            matches!(principal, Principal::Everybody | Principal::Federated(_))
        };
        self.principals
            .as_ref()
            .is_some_and(|principals| principals.except || principals.named.iter().any(open))
    }
}

/// Rejects what a trust policy cannot have.
fn check_trust(fields: &[Field<'_>], action: Node<'_>) -> Result<(), PolicyError> {
    if let Some(field) =
        fields.iter().find(|it| it.name == "Resource" || it.name.starts_with("Not"))
    {
        let why = format!("a trust policy cannot have {}; remove it", field.name);
        return Err(field.key.error(Problem::Refused(why)));
    }
    for item in action.items()? {
        let name = item.string()?.to_ascii_lowercase();
        if !name.starts_with("sts:") || name == "sts:assumerolewithsaml" {
            let why = "a trust policy is about sts:AssumeRole or sts:AssumeRoleWithWebIdentity; \
                       SAML is not supported";
            return Err(item.error(Problem::refused(why)));
        }
    }
    Ok(())
}

/// The element or its `Not…` form, of which exactly one must be there.
fn either<'f, 't>(
    node: Node<'_>,
    plain: Option<&'f Field<'t>>,
    except: Option<&'f Field<'t>>,
    name: &'static str,
) -> Result<(Node<'t>, bool), PolicyError> {
    match (plain, except) {
        (Some(field), None) => Ok((field.value, false)),
        (None, Some(field)) => Ok((field.value, true)),
        (None, None) => Err(node.error(Problem::Missing(name))),
        (Some(_), Some(second)) => {
            let why = format!("a statement has either {name} or Not{name}");
            Err(second.key.error(Problem::Refused(why)))
        }
    }
}

/// An empty `Sid`, which tools write, is none.
fn sid(node: Node<'_>, kind: Kind<'_>) -> Result<Option<Box<str>>, PolicyError> {
    let sid = node.string()?;
    // S3 allows more than IAM: its own examples have spaces.
    if kind == Kind::Identity && !sid.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return Err(node.error(Problem::refused("a Sid has only letters A-Z, a-z and digits")));
    }
    Ok(if sid.is_empty() { None } else { Some(sid.into()) })
}

fn effect_of(node: Node<'_>) -> Result<Effect, PolicyError> {
    match node.string()?.as_str() {
        "Allow" => Ok(Effect::Allow),
        "Deny" => Ok(Effect::Deny),
        other => Err(node.error(Problem::unknown("effect", other, ["Allow", "Deny"]))),
    }
}

fn principals(
    node: Node<'_>,
    plain: Option<&Field<'_>>,
    except: Option<&Field<'_>>,
    kind: Kind<'_>,
) -> Result<Option<Principals>, PolicyError> {
    if kind == Kind::Identity {
        return plain.or(except).map_or(Ok(None), |field| {
            let why = "only bucket policies can have a Principal; remove it from this policy";
            Err(field.key.error(Problem::refused(why)))
        });
    }
    let (named, except) = either(node, plain, except, "Principal")?;
    Principals::parse(named, except).map(Some)
}

fn resources(
    node: Node<'_>,
    except: bool,
    kind: Kind<'_>,
    variables: bool,
    actions: ActionSet,
    warnings: &mut Warnings,
) -> Result<Vec<Resource>, PolicyError> {
    let mut resources = Vec::new();
    for item in node.items()? {
        let text = item.string()?;
        let resource = Resource::parse(&text, variables).map_err(|problem| item.error(problem))?;
        if let Kind::Bucket(bucket) = kind
            && !except
            && !resource.can_be_in(bucket)
        {
            let why = format!("{text:?} is neither this bucket nor anything in it");
            return Err(item.error(Problem::Refused(why)));
        }
        resource.name.warn_about_variables(item, actions, warnings);
        resources.push(resource);
    }
    for (on, all, advice) in [
        (On::Bucket, ActionSet::ON_BUCKETS, "buckets: write arn:aws:s3:::BUCKET"),
        (On::Object, ActionSet::ON_OBJECTS, "objects: write arn:aws:s3:::BUCKET/*"),
    ] {
        if !except && actions.without(all).is_empty() && !resources.iter().any(|it| it.may_name(on))
        {
            let message = format!("no resource fits the actions, which apply to {advice}");
            warnings.flag(node, Concern::Ineffective, message);
        }
    }
    Ok(resources)
}
