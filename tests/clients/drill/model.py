"""What the store must contain, and who may read it. A backup is modelled as a copy of this."""

import functools
import itertools
import pickle
from dataclasses import dataclass, field

from fixtures import ROOT, Key, Session, pattern

new_serial = itertools.count().__next__


@functools.lru_cache(maxsize=256)
def content(seed, size, compressible=False):
    return pattern(seed, size).hex().encode()[:size] if compressible else pattern(seed, size)


@dataclass(kw_only=True)
class Stored:
    """The bytes of a version or of a package."""

    # The arguments of `content`.
    source: tuple | None
    # It has the tier's storage class, so its bytes may be in the tier.
    cold: bool = False
    # The drill has destroyed what may have been its only copy. Reads may fail, but never lie.
    doubtful: bool = False
    # Identifies it in the models of backups, where a version's ID can be `null`.
    serial: int = field(default_factory=new_serial)

    @property
    def body(self):
        return content(*self.source)


@dataclass(kw_only=True)
class Version(Stored):
    """An object version, or a delete marker if it has no source."""

    # None until a response or a listing has shown it.
    id: str | None = None
    encryption: str = "none"
    tags: int = 0
    lock: str = "none"
    # RestoreObject may have brought it back from the tier.
    is_recalled: bool = False

    @property
    def is_marker(self):
        return self.source is None


@dataclass(kw_only=True)
class Package(Stored):
    published: bool = True


@dataclass
class Bucket:
    versioned: bool
    # The versions of each key, oldest first.
    keys: dict[str, list[Version]] = field(default_factory=dict)
    # The users whom the bucket denies.
    denied: set[str] = field(default_factory=set)
    # It was restored under another name, which closes it to all users.
    is_copy: bool = False

    def add(self, key, version):
        earlier = self.keys.get(key, []) if self.versioned else []
        self.keys[key] = [*earlier, version]

    def remove(self, key, version):
        self.keys[key].remove(version)
        if not self.keys[key]:
            del self.keys[key]

    def current(self, key):
        versions = self.keys.get(key)
        return versions[-1] if versions and not versions[-1].is_marker else None

    def versions(self):
        return [(key, it) for key, versions in sorted(self.keys.items()) for it in versions]

    def objects(self):
        """The versions that are not delete markers, with their keys."""
        return [(key, it) for key, it in self.versions() if not it.is_marker]


@dataclass
class User:
    enabled: bool = True
    # The buckets that the user's own policies deny.
    denied: set[str] = field(default_factory=set)


@dataclass
class Credential:
    user: str
    # The key that obtained this one, and with which it ends.
    parent: Key | None = None
    # Set for a session. Its role may read every bucket, also those that deny its user.
    role: str | None = None


@dataclass
class Model:
    buckets: dict[str, Bucket] = field(default_factory=dict)
    # By format, and then by version.
    repositories: dict[str, dict[str, Package]] = field(default_factory=dict)
    users: dict[str, User] = field(default_factory=dict)
    credentials: dict[Key | Session, Credential] = field(default_factory=dict)
    revoked: list[Key | Session] = field(default_factory=list)
    # Those of them that a change of a trust policy has ended.
    distrusted: list[Session] = field(default_factory=list)
    # None until a restored store has generated one.
    root: Key | None = ROOT
    has_tier: bool = False
    has_kms_key: bool = False

    def copy(self):
        # This is several times faster than `copy.deepcopy`.
        return pickle.loads(pickle.dumps(self))

    def stored(self):
        """Everything that has bytes."""
        versions = [it for bucket in self.buckets.values() for _, it in bucket.objects()]
        return versions + [it for found in self.repositories.values() for it in found.values()]

    def doubtful(self):
        return [it for it in self.stored() if it.doubtful]

    def may_be_tiered(self, stored):
        return self.has_tier and stored.cold

    def beyond(self, other):
        """The object versions that the other model lacks, with their buckets and keys."""
        known = {it.serial for it in other.stored()}
        found = [(name, *it) for name, bucket in self.buckets.items() for it in bucket.objects()]
        return [it for it in found if it[2].serial not in known]

    def lose_tier(self):
        for stored in filter(self.may_be_tiered, self.stored()):
            stored.doubtful = True

    def revoke(self, key):
        del self.credentials[key]
        self.revoked.append(key)
        for child in [it for it, about in self.credentials.items() if about.parent == key]:
            self.revoke(child)

    def repeat_revocations(self, later):
        """What a restore does if there is a later backup, which has this model."""
        for name, user in self.users.items():
            user.enabled &= name in later.users and later.users[name].enabled
        for key in later.revoked:
            if key in later.distrusted:
                # Policies are as in the restored backup, so the session may work again.
                self.credentials.pop(key, None)
            elif key in self.credentials:
                self.revoke(key)
        if later.root != self.root:
            self.revoked.append(self.root)
            self.root = None

    def with_revocations_of(self, other, fork):
        """This model after its site has met the other. Both have continued from `fork`."""
        merged = self.copy()
        deleted = fork.users.keys() - other.users.keys()
        orphans = [key for key, it in merged.credentials.items() if it.user in deleted]
        for key in other.revoked + orphans:
            if key in merged.credentials:
                merged.revoke(key)
        merged.users = {name: it for name, it in merged.users.items() if name not in deleted}
        for name in merged.users.keys() & other.users.keys():
            merged.users[name].enabled &= other.users[name].enabled
            merged.users[name].denied |= other.users[name].denied
        for name in merged.buckets.keys() & other.buckets.keys():
            merged.buckets[name].denied |= other.buckets[name].denied
        return merged

    def denies(self, credential, bucket):
        user = credential.user
        is_denied = user in self.buckets[bucket].denied or bucket in self.users[user].denied
        return is_denied and not credential.role
