"""Users, their keys and sessions, and policies. Each user may read every bucket that does not deny it."""

import json

import s3
from deployment import expect
from fixtures import Key, Session
from model import Credential, User
from outcomes import Skipped, choose
from steps import operation

from .objects import BUCKETS, ensure_bucket

INDEXES = (0, 1, 2)
# Each step tries every key on every bucket.
KEYS_MAX = 4
# The further keys and sessions that users may obtain.
DERIVED_MAX = 2


def new_key(world):
    number = next(world.numbers)
    return Key(f"DRILLKEY{number:012}", f"the-secret-of-the-drills-key-{number:012}")


def ensure_user(world, index):
    """Returns the name of the user with this index, or of a new one."""
    users = world.model.users
    if index >= len(users):
        name = f"user-{next(world.numbers)}"
        world.store.run("user", "create", name, "--policy", "readonly")
        users[name] = User()
        return name
    return list(users)[index]


def add_key(world, user):
    key = new_key(world)
    flags = "--access-key", key.access, "--secret-file", world.store.file("secret", key.secret)
    with world.change():
        world.model.credentials[key] = Credential(user)
        world.store.run("key", "create", "--user", user, *flags)


@operation(3, killable=True, user=INDEXES)
def create_key(world, user):
    if len(world.model.credentials) >= KEYS_MAX:
        raise Skipped
    add_key(world, ensure_user(world, user))


def access_keys(model):
    return {key: it for key, it in model.credentials.items() if not it.role}


def choose_parent(model, index):
    """A key that can obtain another, and its user."""
    if len(model.credentials) >= KEYS_MAX + DERIVED_MAX:
        raise Skipped
    keys = access_keys(model).items()
    return choose([(key, it.user) for key, it in keys if model.users[it.user].enabled], index)


@operation(2, index=INDEXES)
def create_own_key(world, index):
    parent, user = choose_parent(world.model, index)
    created = expect(world.store.manage("POST", "access-keys", {"user": user}, parent), 201).json()
    key = Key(created["accessKey"], created["secretKey"])
    world.model.credentials[key] = Credential(user, parent)
    return key


@operation(1, killable=True, index=INDEXES)
def replace_own_key(world, index):
    """A key that deletes its creator takes that one's place."""
    model, new = world.model, create_own_key(world, index)
    old = model.credentials[new].parent
    with world.change():
        model.credentials[new].parent = model.credentials[old].parent
        model.revoke(old)
        expect(world.store.manage("DELETE", f"access-keys/{old.access}", key=new), 204)


@operation(1.5, index=INDEXES)
def assume_role(world, index):
    """Each session has a role of its own."""
    parent, user = choose_parent(world.model, index)
    role = f"role-{next(world.numbers)}"
    world.store.run("role", "create", role, "--trust-user", user, "--policy", "readonly")
    request = {"role": role, "sessionName": "drill"}
    issued = expect(world.store.manage("POST", "role-sessions", request, parent), 201).json()
    session = Session(issued["accessKey"], issued["secretKey"], issued["sessionToken"])
    world.model.credentials[session] = Credential(user, parent, role)


@operation(1.5, killable=True, index=INDEXES, how=("revoke-sessions", "delete", "set"))
def end_session(world, index, how):
    model = world.model
    session, role = choose(
        [(key, it.role) for key, it in model.credentials.items() if it.role], index
    )
    # Trust in the account needs an Allow as well, which no user has.
    flags = {"delete": ["--yes"], "set": ["--trust-account"]}.get(how, [])
    with world.change():
        model.revoke(session)
        if how == "set":
            model.distrusted.append(session)
        world.store.run("role", how, role, *flags)


@operation(2, killable=True, index=INDEXES, how=("disable", "delete"))
def revoke_key(world, index, how):
    key = choose(access_keys(world.model), index)
    with world.change():
        world.model.revoke(key)
        world.store.run("key", how, key.access, *(["--yes"] if how == "delete" else []))


@operation(1, index=INDEXES)
def toggle_user(world, index):
    name, user = choose(world.model.users.items(), index)
    with world.change():
        user.enabled = not user.enabled
        world.store.run("user", "enable" if user.enabled else "disable", name)


@operation(1, index=INDEXES)
def delete_user(world, index):
    model = world.model
    name = choose(model.users, index)
    with world.change():
        while key := next((it for it, of in model.credentials.items() if of.user == name), None):
            model.revoke(key)
        del model.users[name]
        world.store.run("user", "delete", name, "--yes")


def deny_policy(bucket, **more):
    resources = [f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/*"]
    statement = {"Effect": "Deny", "Action": "s3:*", "Resource": resources, **more}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def user_with_key(world, index):
    """A denial shows only if its user has a key."""
    name = ensure_user(world, index)
    if all(it.user != name for it in world.model.credentials.values()):
        add_key(world, name)
    return name


@operation(3, killable=True, user=INDEXES, bucket=BUCKETS)
def deny_in_bucket(world, user, bucket):
    name, denied = user_with_key(world, user), ensure_bucket(world, bucket).denied
    with world.change():
        denied.add(name)
        condition = {"StringEquals": {"aws:username": sorted(denied)}}
        policy = deny_policy(bucket, Principal="*", Condition=condition)
        s3.configure(world.store, f"/{bucket}?policy", policy)


@operation(1, user=INDEXES, bucket=BUCKETS)
def deny_to_user(world, user, bucket):
    name, policy = user_with_key(world, user), f"deny-{next(world.numbers)}"
    ensure_bucket(world, bucket)
    document = world.store.file("policy", deny_policy(bucket))
    world.store.run("policy", "create", policy, "--file", document)
    with world.change():
        world.model.users[name].denied.add(bucket)
        world.store.run("policy", "attach", policy, "--user", name)
