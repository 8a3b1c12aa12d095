"""Replacing the root key, the store key and the key of encrypted objects."""

import s3
from fixtures import Key
from outcomes import eventually
from steps import operation


def ensure_kms_key(world):
    if not world.model.has_kms_key:
        world.store.run("kms", "create", s3.KMS_KEY)
        world.model.has_kms_key = True


@operation(1, killable=True)
def rotate_kms_key(world):
    ensure_kms_key(world)
    with world.change():
        world.store.run("kms", "rotate", s3.KMS_KEY)


# The command that waits for a running backup would lose its key.
@operation(1, killable=True, after=("finish_backup",))
def rotate_root_key(world):
    """The first root key stays in the servers' environment, from where it must not return."""
    number = next(world.numbers)
    key = Key(f"DRILLROOT{number:011}", f"the-secret-of-the-drills-root-{number:011}")
    flags = "--overlap", "0s", "--new-key-file", world.store.file("root", key.token), "--yes"
    with world.change():
        world.model.revoked.append(world.model.root)
        world.model.root = key
        world.store.run("root-key", "rotate", *flags)


@operation(1, killable=True, after=("end_outages",))
def rotate_store_key(world):
    def is_finished():
        status = world.store.get("store-key")
        return not status["outdatedSecrets"] and not status["pendingNodes"]

    # The overlap of the last rotation lasts until now, so that other operations meet it.
    if world.store.get("store-key")["previousId"]:
        eventually("a rotation finishes", is_finished, lambda: world.store.get("store-key"))
        world.store.run("store-key", "retire")
    with world.change():
        world.store.run("store-key", "rotate", "--yes")
