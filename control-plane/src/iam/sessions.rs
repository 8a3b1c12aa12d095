//! How sessions begin, go on and end.

use std::cmp::Reverse;
use std::net::IpAddr;
use std::sync::Arc;

use coffer_access::directory::Directory;
use coffer_access::documents::Documents;
use coffer_access::internal::DirectoryWriter;
use coffer_access::model::entry::properties;
use coffer_access::model::identity::{Session, Who};
use coffer_access::record::{self, SESSION};
use coffer_access::{
    Authorized, Entry, IamOf, Principal, Resource, Secret, Sent, SessionOf, UserOf, action,
    documents,
};
use coffer_storage_engine::documents::DocumentError;
use coffer_types::{AccountId, AuditTopic, SessionId, Timestamp};
use futures::future::{BoxFuture, join_all};

use super::cookie::Cookie;
use super::{Iam, IamError, Inner, Missing, SignInError, SignedIn, Visit, token};

/// Sessions that one person may have. Those that were not used for the longest time give way.
const SESSIONS_MAX: usize = 100;

/// A session, as its owner may see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionInfo {
    /// Its public id.
    pub id: SessionId,
    /// Who is signed in.
    pub principal: Principal,
    /// When it began.
    pub began: Timestamp,
    /// When a person last did something in it.
    pub used: Timestamp,
    /// When it ends if nothing happens in it.
    pub ends: Timestamp,
    /// The address that signed in.
    pub address: IpAddr,
    /// What the browser called itself, at most 200 characters.
    pub agent: String,
}

/// The session that a `Cookie` header names. Pairing replaces the standby's root account, and so from
/// its next start the name of its cookie. A paired site therefore also finds its sessions under other names.
fn session_in(cookies: &str, own: &Cookie, tls: bool, directory: &Directory) -> Option<SessionId> {
    let others = Cookie::of_any_store(cookies, tls).filter(|_| directory.site.is_some());
    let mut ids = own.find(cookies, tls).into_iter().chain(others).filter_map(token::id_of);
    ids.find(|id| directory.sessions.contains_key(id))
}

impl Iam {
    /// Who a request with these cookies comes from; `None` if its session is over, or if its user
    /// or key is gone. `acts` says whether a person caused the request.
    pub fn resume(&self, cookies: &str, sent: &Sent, acts: bool) -> Option<(Principal, SessionId)> {
        let (people, directory) = (&self.0, self.0.access.snapshot());
        let id = session_in(cookies, &people.cookie, sent.client.tls, &directory)?;
        let session = directory.sessions.get(&id)?;
        let now = people.now();
        if session.is_from_the_future(now) {
            session.end();
        }
        if session.is_over(now) {
            return None;
        }
        let principal = directory.principal(&session.who, now)?;
        people.note_use(&principal);
        if acts && session.touch(now) {
            let id = id.clone();
            // The request does not wait for it.
            people.changes.enqueue(Box::pin(Arc::clone(people).save_use(id)));
        }
        Some((principal, id))
    }

    /// Ends a session. Returns the `Set-Cookie` that removes its cookie. It can fail only in a
    /// cluster, where the other nodes accept the session until its end is committed.
    pub fn sign_out<'a>(
        &'a self,
        session: &'a SessionId,
        sent: &'a Sent,
    ) -> BoxFuture<'a, Result<String, IamError>> {
        Box::pin(async move {
            let (id, from) = (session.clone(), sent.clone());
            self.0.in_order(move |people| people.end(id, from)).await?;
            Ok(self.0.cookie.remove(sent.client.tls))
        })
    }

    /// The sessions of an account, the last used first.
    pub fn sessions(&self, list: &Authorized<action::ListSessions, IamOf>) -> Vec<SessionInfo> {
        self.sessions_in(list.input().0)
    }

    fn sessions_in(&self, account: AccountId) -> Vec<SessionInfo> {
        let (directory, now) = (self.0.access.snapshot(), self.0.now());
        let valid = directory.sessions.values().filter(|session| !session.is_over(now));
        let mut sessions: Vec<SessionInfo> = valid
            .filter_map(|session| Some((session, of(&directory, session, account, now)?)))
            .map(|(session, principal)| SessionInfo {
                id: session.id.clone(),
                principal,
                began: session.began,
                used: session.used(),
                ends: session.ends(),
                address: session.address,
                agent: session.agent.to_string(),
            })
            .collect();
        sessions.sort_by_key(|session| Reverse(session.used));
        sessions
    }

    /// The sessions of one user, by password or with a key, the last used first.
    pub fn sessions_of_user(
        &self,
        list: &Authorized<action::ListSessions, UserOf>,
    ) -> Vec<SessionInfo> {
        let UserOf { account, name } = list.input();
        let mut sessions = self.sessions_in(*account);
        sessions.retain(|session| self.own_name(&session.principal).as_ref() == Some(name));
        sessions
    }

    /// Looks up whether a session is the caller's own. That needs no proof: the decision about the
    /// session depends on it.
    pub fn find_session(&self, caller: &Principal, account: AccountId, id: SessionId) -> SessionOf {
        let directory = self.0.access.snapshot();
        let session = directory.sessions.get(&id);
        let owner = session.and_then(|session| of(&directory, session, account, self.0.now()));
        let owner = owner.and_then(|owner| directory.name_of(&owner));
        let own_user = directory.name_of(caller).filter(|name| owner.as_ref() == Some(name));
        SessionOf { account, id, own_user }
    }

    /// Ends a session. The next request with its cookie is refused, even if this fails: then a
    /// restart would bring the session back, unless it is ended again before. In a cluster, a
    /// failure leaves the session as it was.
    pub fn revoke_session(
        &self,
        revoke: Authorized<action::RevokeSession, SessionOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        self.0.in_order(move |people| people.revoke(revoke))
    }
}

impl Inner {
    /// Begins a session for somebody who has proved who it is.
    pub(super) async fn begin(
        self: &Arc<Self>,
        principal: Principal,
        stay: bool,
        visit: Visit,
    ) -> Result<SignedIn, SignInError> {
        let Visit { sent, agent, cookies, .. } = visit;
        let client = sent.client;
        let secret = token::draw(&*self.world.rand);
        let id = token::id_of(secret.expose()).expect("it was drawn as one");
        let who = Who::of(&principal).expect("whoever signs in is somebody");
        let session = Session::new(id.clone(), who, self.now(), stay, client.address, &agent);
        let previous = session_in(&cookies, &self.cookie, client.tls, &self.access.snapshot());
        let by = principal.clone();
        self.in_order(move |people| people.store_session(session, previous, by, sent)).await?;
        self.note_use(&principal);
        let cookie = Secret::new(self.cookie.set(secret.expose(), stay, client.tls));
        Ok(SignedIn { principal, session: id, cookie })
    }

    /// Records that a session of this user or key was used today.
    fn note_use(&self, principal: &Principal) {
        match principal {
            Principal::Anonymous | Principal::Temporary(_) => {}
            Principal::User(user) => user.used.note(self.today()),
            Principal::Holder(key) => key.used.note(self.today()),
        }
    }

    /// Stores a session, unless its owner was locked out or got another password or secret since
    /// the old one was looked at.
    async fn store_session(
        self: Arc<Self>,
        session: Session,
        previous: Option<SessionId>,
        principal: Principal,
        sent: Sent,
    ) -> Result<(), SignInError> {
        let now = self.now();
        if !is_still(&self.access.snapshot(), &session.who, &principal, now) {
            return Err(SignInError::Wrong);
        }
        let store = self.store.asked_by(principal.asker(sent.id));
        // A cluster has no sessions that exist only in memory, so a full one needs the reserve.
        let store = if self.access.is_replicated() { store.urgent() } else { store };
        let confirmed = self.clock_history().confirmed();
        let ended = superseded(&self.access.snapshot(), &session.who, previous.as_ref(), confirmed);
        let id = session.id.clone();
        let put = documents::write(SESSION, &id, record::encode_session(&session));
        let mut entry = self.entry_about(&id, &principal, &sent, "coffer:SignIn");
        let (agent, stay) = (session.agent.to_string(), session.stay.to_string());
        entry.after = properties([("browser", agent), ("stay", stay)]);
        if let Err(error) = store.commit(vec![put], &entry).await {
            if self.access.is_replicated() {
                return Err(error.into());
            }
            // Whoever has to mend a full or failed drive must get in all the same.
            tracing::info!(%error, "a session is not stored, so it ends with this process");
            entry.log();
            self.access.tally.count(now, entry);
        }
        self.access.change(|directory| {
            let session = Arc::new(session);
            Arc::make_mut(&mut directory.sessions).insert(session.id.clone(), session);
        });
        if let Err(error) = self.remove_sessions(&store, ended).await {
            tracing::debug!(%error, "sessions that are over are removed later");
        }
        Ok(())
    }

    async fn end(self: Arc<Self>, id: SessionId, sent: Sent) -> Result<(), DocumentError> {
        let directory = self.access.snapshot();
        let who = directory
            .sessions
            .get(&id)
            .and_then(|session| directory.principal(&session.who, self.now()));
        let Some(principal) = who else { return Ok(()) };
        let store = self.store.asked_by(principal.asker(sent.id)).urgent();
        let entry = self.entry_about(&id, &principal, &sent, "coffer:SignOut");
        if let Err(error) = self.close(&store, &id, entry).await {
            if self.access.is_replicated() {
                return Err(error);
            }
            // Whoever signs out must not stay signed in because a drive has failed.
            tracing::info!(%error, "a session that has ended is removed later");
        }
        Ok(())
    }

    async fn revoke(
        self: Arc<Self>,
        revoke: Authorized<action::RevokeSession, SessionOf>,
    ) -> Result<(), IamError> {
        let SessionOf { account, id, .. } = revoke.input();
        let directory = self.access.snapshot();
        // Also one that was ended while its document could not be removed.
        let session = directory.sessions.get(id).filter(|session| self.now() < session.ends());
        let owner = session.and_then(|session| of(&directory, session, *account, self.now()));
        let owner = owner.ok_or(IamError::Missing(Missing::Session))?;
        let store = self.store.asked_by(revoke.asker()).urgent();
        let mut entry = self.access.entry(self.topic_of(&revoke), &revoke);
        entry.target = target(&owner);
        entry.before = properties([("session", id.to_string())]);
        self.close(&store, id, entry).await?;
        // Whoever had the session may have made a link to come back.
        if let Some(who) = Who::of(&owner) {
            self.remove_links_of(&store, &who).await?;
        }
        Ok(())
    }

    /// The entry for what somebody does with their own session.
    fn entry_about(&self, id: &SessionId, who: &Principal, sent: &Sent, action: &str) -> Entry {
        let mut entry =
            self.access.entry_of(AuditTopic::Sessions, who, sent, action, Resource::Service);
        entry.actor.session = Some(id.clone());
        Entry { target: target(who), ..entry }
    }

    /// Ends a session at once. If the drive does not take that, the session is over all the same,
    /// and its entry is written later.
    async fn close(
        &self,
        store: &Documents,
        id: &SessionId,
        entry: Entry,
    ) -> Result<(), DocumentError> {
        if self.access.is_replicated() {
            // Only the commit ends it on every node.
            return store.commit(vec![documents::remove(SESSION, id)], &entry).await;
        }
        if let Some(session) = self.access.snapshot().sessions.get(id) {
            session.end();
        }
        if let Err(error) = store.commit(vec![documents::remove(SESSION, id)], &entry).await {
            entry.log();
            self.access.tally.count(self.now(), entry);
            return Err(error);
        }
        self.access.change(|directory| {
            Arc::make_mut(&mut directory.sessions).remove(id);
        });
        Ok(())
    }

    /// Writes when a session was last used, unless it has ended meanwhile.
    async fn save_use(self: Arc<Self>, id: SessionId) {
        let session = self.access.snapshot().sessions.get(&id).cloned();
        let Some(session) = session else { return };
        let stored = if self.access.is_replicated() {
            self.merge_session_use(&session).await
        } else {
            let put = documents::write(SESSION, &id, record::encode_session(&session));
            self.store.put_document(put).await.map_err(Into::into)
        };
        if let Err(error) = stored {
            tracing::debug!(%error, "the last use of a session was not stored");
        }
    }

    /// Removes sessions that are over, or whose user or key is gone.
    pub(super) async fn remove_past_sessions(&self) -> Result<(), DocumentError> {
        let (directory, now) = (self.access.snapshot(), self.clock_history().confirmed());
        let past = past(&directory, now).map(|session| session.id.clone()).collect();
        self.remove_sessions(&self.store, past).await
    }

    /// Ends sessions, and removes them with one flush. Those that cannot be removed are over, too,
    /// and their removal is tried again when somebody signs in, or within an hour.
    async fn remove_sessions(
        &self,
        store: &Documents,
        ids: Vec<SessionId>,
    ) -> Result<(), DocumentError> {
        if ids.is_empty() {
            return Ok(());
        }
        let directory = self.access.snapshot();
        ids.iter().filter_map(|id| directory.sessions.get(id)).for_each(|session| session.end());
        drop(directory);
        let mut removals = Vec::new();
        for id in &ids {
            removals.push(store.put_document(documents::remove(SESSION, id)));
        }
        let removed = join_all(removals).await;
        self.access.change(|directory| {
            let sessions = Arc::make_mut(&mut directory.sessions);
            for (id, _) in ids.iter().zip(&removed).filter(|(_, removed)| removed.is_ok()) {
                sessions.remove(id);
            }
        });
        removed.into_iter().try_for_each(|removed| removed.map(drop))
    }
}

/// What the audit calls somebody who is signed in.
fn target(principal: &Principal) -> String {
    match principal {
        Principal::Anonymous | Principal::Temporary(_) => String::new(),
        Principal::Holder(key) => format!("key/{}", key.id),
        Principal::User(user) => format!("user/{}", user.name),
    }
}

/// Who is signed in, if the session belongs to this account.
fn of(
    directory: &Directory,
    session: &Session,
    account: AccountId,
    now: Timestamp,
) -> Option<Principal> {
    let principal = directory.principal(&session.who, now)?;
    (principal.account()?.id == account).then_some(principal)
}

/// Whether somebody who was found to have the right password still has it.
fn is_still(directory: &Directory, who: &Who, found: &Principal, now: Timestamp) -> bool {
    match (directory.principal(who, now), found) {
        (Some(Principal::User(now)), Principal::User(then)) => {
            now.password == then.password && now.has_totp() == then.has_totp()
        }
        (Some(Principal::Holder(now)), Principal::Holder(then)) => now.secret == then.secret,
        _ => false,
    }
}

/// Sessions that are over, or whose user or key is gone.
fn past(directory: &Directory, now: Timestamp) -> impl Iterator<Item = &Arc<Session>> {
    let is_past =
        move |it: &&Arc<Session>| it.is_over(now) || directory.principal(&it.who, now).is_none();
    directory.sessions.values().filter(is_past)
}

/// The sessions that end because somebody signs in: those that are over anyway, the one that the
/// browser had, and those of the same person that are too many.
fn superseded(
    directory: &Directory,
    who: &Who,
    previous: Option<&SessionId>,
    now: Timestamp,
) -> Vec<SessionId> {
    let mut ended: Vec<_> = past(directory, now).map(|session| session.id.clone()).collect();
    ended.extend(previous.filter(|id| directory.sessions.contains_key(*id)).cloned());
    let of_person = directory.sessions.values().filter(|session| session.who == *who);
    let mut others: Vec<_> = of_person.filter(|session| !ended.contains(&session.id)).collect();
    others.sort_by_key(|session| Reverse(session.used()));
    ended.extend(others.into_iter().skip(SESSIONS_MAX - 1).map(|session| session.id.clone()));
    ended
}
