//! Who asks for something in a repository, and what they get once it is allowed.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use coffer_access::action::{self, Action, ChangesPackages};
use coffer_access::{
    ApiHeaders, Authorized, Denied, Headers, PackageOf, Principal, Repository, RepositoryWriter,
    Sent, Subject,
};
use coffer_package_types::{Capabilities, RepositoryKind};
use coffer_types::{Timestamp, UserId};

use super::guests::VERIFY_FIRST;
use super::{ImportStamp, Reader};
use crate::conventions::Conventions;
use crate::failure::Failure;
use crate::shared::Shared;

/// How errors and the audit log name all packages. A policy that matches this name need not match
/// any other, so it never decides alone.
pub(crate) const ALL_PACKAGES: &str = "*";

/// The sender of a request to a repository.
#[derive(Clone)]
pub(crate) struct RepositoryCaller {
    pub(crate) shared: Arc<Shared>,
    pub(crate) repository: Arc<Repository>,
    pub(crate) principal: Principal,
    pub(crate) sent: Sent,
    pub(crate) headers: ApiHeaders,
    /// What the sender should know although the request succeeds.
    pub(crate) warning: Arc<OnceLock<String>>,
    /// Set if the sender publishes for an import.
    pub(crate) import_stamp: Option<Arc<ImportStamp>>,
}

/// Changes the objects of a repository, for one package.
#[derive(Clone)]
pub(crate) struct Writer {
    pub(crate) shared: Arc<Shared>,
    pub(crate) objects: RepositoryWriter,
    reader: Reader,
    /// `None` for the store's own work.
    pub(crate) asker: Option<RepositoryCaller>,
}

impl RepositoryCaller {
    pub(crate) fn new(
        shared: &Arc<Shared>,
        repository: Arc<Repository>,
        (principal, sent, headers): (Principal, Sent, ApiHeaders),
    ) -> Self {
        Self {
            shared: Arc::clone(shared),
            repository,
            principal,
            sent,
            headers,
            warning: Arc::default(),
            import_stamp: None,
        }
    }

    /// The same sender in another repository.
    pub(crate) fn at(&self, repository: Arc<Repository>) -> Self {
        Self { repository, ..self.clone() }
    }

    pub(crate) fn format(&self) -> &'static dyn Conventions {
        self.shared.conventions(self.repository.format)
    }

    pub(crate) fn capabilities(&self) -> Capabilities {
        Capabilities::of(self.repository.format)
    }

    /// The name of the user, `role:NAME` for an IAM role, or else the name of the account.
    pub(crate) fn name(&self) -> String {
        let user = self.shared.iam.own_name(&self.principal).map(String::from);
        let account = || self.principal.account().map(|account| account.name.to_string());
        let role = || self.principal.role().map(|role| format!("role:{}", role.name));
        user.or_else(role).or_else(account).unwrap_or_default()
    }

    /// The user or IAM role as which the caller acts; `None` for a key of the account.
    pub(crate) fn user_id(&self) -> Option<&UserId> {
        self.principal.identity_id()
    }

    fn of(&self, package: Option<&str>) -> PackageOf {
        PackageOf { repository: Arc::clone(&self.repository), package: package.map(str::to_owned) }
    }

    /// Whether the sender may do this. Nobody has asked for it, so a refusal is not counted.
    pub(crate) fn may(
        &self,
        action: impl Action<Of = action::Package>,
        package: Option<&str>,
    ) -> bool {
        let from = (&self.sent, &self.headers as &dyn Headers);
        self.shared.access.if_allowed(&self.principal, from, action, self.of(package)).is_ok()
    }

    /// Whether this is a standby or a replica, where no package can be changed.
    pub(crate) fn is_read_only(&self) -> bool {
        self.shared.access.is_standby() || self.shared.is_replica(&self.repository)
    }

    /// Whether there can be a package to which the sender may do this.
    pub(crate) fn may_on_any(&self, action: impl Action<Of = action::Package>) -> bool {
        let from = (&self.sent, &self.headers as &dyn Headers);
        self.shared.access.may_on_any_package(&self.principal, from, action, &self.repository)
    }

    /// Whether the sender may do this to every package, whatever its name.
    pub(crate) fn may_on_all(&self, action: impl Action<Of = action::Package>) -> bool {
        let (access, from) = (&self.shared.access, (&self.sent, &self.headers as &dyn Headers));
        let is_public = action.name() == action::ReadPackage.name()
            && access.is_fully_public_for(&self.principal, &self.repository);
        is_public || access.may_on_every_package(&self.principal, from, action, &self.repository)
    }

    pub(crate) fn require_on_all(
        &self,
        action: impl Action<Of = action::Package>,
    ) -> Result<(), Failure> {
        // This words the usual errors, and records them in the audit log.
        self.authorize(action, Some(ALL_PACKAGES))?;
        if self.may_on_all(action) { Ok(()) } else { Err(self.denial_on_all(action.name())) }
    }

    fn denial_on_all(&self, action: &str) -> Failure {
        let message = format!(
            "the access key needs {action} on arn:aws:coffer:::{}/*, and no policy may deny or \
             exclude a package",
            self.repository.name
        );
        Failure { message: message.into(), ..Denied::NotAllowed.into() }
    }

    /// Whether a statement denies the action, as opposed to none allowing it.
    pub(crate) fn is_denied(
        &self,
        action: impl Action<Of = action::Package>,
        package: &str,
    ) -> bool {
        let from = (&self.sent, &self.headers as &dyn Headers);
        let of = self.of(Some(package));
        let decided = self.shared.access.if_allowed(&self.principal, from, action, of);
        matches!(decided, Err(Denied::ByPolicy))
    }

    /// For administrators, who need no Allow of the action but are bound by a Deny.
    pub(crate) fn require_not_denied(
        &self,
        action: impl Action<Of = action::Package>,
        package: &str,
    ) -> Result<(), Failure> {
        if self.is_denied(action, package) {
            // This words the error, and records it in the audit log.
            self.authorize(action, Some(package))?;
        }
        Ok(())
    }

    pub(crate) fn authorize<A: Action<Of = action::Package>>(
        &self,
        action: A,
        package: Option<&str>,
    ) -> Result<Authorized<A, PackageOf>, Failure> {
        let (access, of) = (&self.shared.access, self.of(package));
        let from = (&self.sent, &self.headers as &dyn Headers);
        // Most clients send their key only after they were refused without it.
        let decided = match self.principal {
            Principal::Anonymous => access.if_allowed(&self.principal, from, action, of),
            _ => access.authorize(&self.principal, from, action, of),
        };
        decided.map_err(|denied| self.denial(denied, action.name(), package))
    }

    fn denial(&self, denied: Denied, action: &str, package: Option<&str>) -> Failure {
        let mut failure = Failure::from(denied);
        if matches!(denied, Denied::NotAllowed) && self.is_unverified() {
            failure.message = VERIFY_FIRST.into();
        } else if matches!(denied, Denied::NotAllowed | Denied::ByPolicy) {
            let package = package.map(|name| format!("/{name}")).unwrap_or_default();
            let name = &self.repository.name;
            failure.message = format!(
                "{denied}: the access key needs {action} on arn:aws:coffer:::{name}{package}"
            )
            .into();
        }
        failure
    }

    /// Decides about something that is not a package.
    pub(crate) fn authorize_in_s3<A: Action, T: Subject<Of = A::Of>>(
        &self,
        action: A,
        input: T,
    ) -> Result<Authorized<A, T>, Failure> {
        let (from, name) = ((&self.sent, &self.headers as &dyn Headers), action.name());
        self.shared.access.authorize(&self.principal, from, action, input).map_err(|denied| {
            let bucket = &self.repository.bucket;
            let message = format!("{denied}: this needs {name} in the bucket {bucket}").into();
            Failure { message, denied: None, ..denied.into() }
        })
    }

    /// Refuses whoever could not publish any package here, before a body is read that says which.
    pub(crate) fn admit_publisher(&self) -> Result<(), Failure> {
        self.require_owner_account()?;
        self.reject_outside_guest()?;
        self.authorize(action::ReadPackage, None).map(drop)
    }

    /// Opens the repository to receive a file whose contents name its package. The commit needs
    /// [`Self::write`] for that package.
    pub(crate) fn staging(&self) -> Result<Writer, Failure> {
        self.admit_publisher()?;
        self.require_hosted()?;
        if !self.shared.access.could(&self.principal, action::PublishPackage.name()) {
            self.authorize(action::PublishPackage, Some(ALL_PACKAGES))?;
        }
        let objects = self.shared.store.maintain_repository(&self.repository)?;
        objects.require_primary()?;
        Ok(Writer::new(&self.shared, objects, None))
    }

    /// Rejects anonymous callers and other accounts, even if the repository is public.
    pub(crate) fn require_owner_account(&self) -> Result<(), Failure> {
        match self.principal.account() {
            None => Err(Denied::Anonymous.into()),
            Some(account) if account.id != self.repository.owner => Err(Denied::NotOwner.into()),
            Some(_) => Ok(()),
        }
    }

    /// Opens the repository to read a package. Without one, the caller has to ask about each package
    /// that it shows.
    pub(crate) fn read(&self, package: Option<&str>) -> Result<Reader, Failure> {
        let proof = self.authorize(action::ReadPackage, package)?;
        Ok(Reader::new(&self.shared, self.shared.store.read_repository(&proof)?))
    }

    /// Opens the repository to read what is not filtered by package and includes deleted versions.
    /// That needs a policy for all packages without an exception, even if the repository is public.
    pub(crate) fn read_everything(&self) -> Result<Reader, Failure> {
        self.require_owner_account()?;
        let reader = self.read(Some(ALL_PACKAGES))?;
        let from = (&self.sent, &self.headers as &dyn Headers);
        if self.shared.access.may_read_every_package(&self.principal, from, &self.repository) {
            return Ok(reader);
        }
        Err(self.denial_on_all(action::ReadPackage.name()))
    }

    pub(crate) fn write(
        &self,
        action: impl ChangesPackages,
        package: Option<&str>,
    ) -> Result<Writer, Failure> {
        let objects = self.shared.store.write_repository(&self.authorize(action, package)?)?;
        // This spares receiving a body. Administrators also read through a writer, so only their
        // commits are rejected.
        if action.name() != action::AdministerRepository.name() {
            objects.require_primary()?;
            self.require_hosted()?;
        }
        // Deleting is what makes room.
        let deletes = action.name() == action::DeletePackage.name();
        let objects = if deletes { objects.urgent() } else { objects };
        Ok(Writer::new(&self.shared, objects, Some(self.clone())))
    }

    fn require_hosted(&self) -> Result<(), Failure> {
        match self.repository.kind() {
            RepositoryKind::Hosted => Ok(()),
            kind => Err(Failure::invalid(format!(
                "{} is a {}: only a hosted repository accepts this",
                self.repository.name,
                kind.as_str()
            ))),
        }
    }

    /// For changes that free space, and so may use the reserve of a full drive.
    pub(crate) fn write_urgently(
        &self,
        action: impl ChangesPackages,
        package: Option<&str>,
    ) -> Result<Writer, Failure> {
        Ok(self.write(action, package)?.urgent_if(true))
    }
}

impl Writer {
    pub(crate) fn new(
        shared: &Arc<Shared>,
        objects: RepositoryWriter,
        asker: Option<RepositoryCaller>,
    ) -> Self {
        let reader = Reader::new(shared, (*objects).clone());
        Self { shared: Arc::clone(shared), objects, reader, asker }
    }

    /// Lets a removal use the reserve: a full drive must not keep a permission or a comment alive.
    pub(crate) fn urgent_if(self, is_removal: bool) -> Self {
        if is_removal { Self { objects: self.objects.urgent(), ..self } } else { self }
    }

    pub(crate) fn repository(&self) -> &Repository {
        self.objects.repository()
    }

    pub(crate) fn format(&self) -> &'static dyn Conventions {
        self.shared.conventions(self.repository().format)
    }

    pub(crate) fn capabilities(&self) -> Capabilities {
        Capabilities::of(self.repository().format)
    }

    /// Whether versions may be replaced. That may have been forbidden while a body arrived.
    pub(crate) fn may_replace(&self) -> bool {
        let now = self.shared.access.repository(self.repository().name.as_str());
        now.is_some_and(|it| it.terms.may_replace)
    }

    /// Who is recorded as the author of a change.
    pub(crate) fn author(&self) -> String {
        match self.import_stamp() {
            Some(stamp) => stamp.author.clone(),
            None => self.asker.as_ref().map(RepositoryCaller::name).unwrap_or_default(),
        }
    }

    /// The date that is recorded for what it publishes.
    pub(crate) fn publication_time(&self) -> Timestamp {
        self.import_stamp().map_or_else(|| self.shared.now(), |stamp| stamp.published)
    }

    pub(crate) fn import_stamp(&self) -> Option<&ImportStamp> {
        self.asker.as_ref()?.import_stamp.as_deref()
    }
}

impl Deref for Writer {
    type Target = Reader;

    fn deref(&self) -> &Reader {
        &self.reader
    }
}
