"""Wraps the store key and named keys with a real Vault. `VAULT` names its binary.

The Transit keys are saved with Transit's own backup, which `vault.rs` restores into a new Vault.
"""

import hashlib
import os
import pathlib
import tempfile

import archives
from key_rotation_fixture import write_secret
from sample_store import DIRECTORY, content
from storage_forms import KEY_SERVICE, assert_feature
from vault import Vault

STORE_KEY, NAMED_KEY = "coffer-store", "coffer-payroll"


class WrappedKeys:
    def __init__(self, store, cleanup):
        """Before the store's first start."""
        directory = cleanup.enter_context(tempfile.TemporaryDirectory())
        self.store, self.vault = store, Vault(os.environ["VAULT"], directory)
        cleanup.callback(self.vault.kill)
        self.vault.set_up()
        for name in (STORE_KEY, NAMED_KEY):
            path = f"transit/keys/{name}"
            self.vault.call("POST", path, exportable=True, allow_plaintext_backup=True)
        recovery_copy = hashlib.sha256(b"the key of a sample store").hexdigest()
        settings = self.vault.settings(f"{directory}/token", store_key=STORE_KEY, cache_time="1min")
        store.environment |= settings
        store.environment["COFFER_STORE_KEY_FILE"] = write_secret(f"{directory}/key", recovery_copy)

    def write(self, phase):
        """Each phase has its own version of the Transit keys."""
        store, name, path = self.store, f"payroll-{phase}", f"/plain/{phase}/payroll"
        store.environment.pop("COFFER_STORE_KEY_FILE", None)
        store.coffer("kms", "create", name, "--service-key", NAMED_KEY, "--yes")
        named = {"x-amz-server-side-encryption": "aws:kms"}
        sent = named | {"x-amz-server-side-encryption-aws-kms-key-id": name}
        store.call("PUT", path, content(path, 800), sent)
        # A server asks Vault about its named keys in the background.
        sha256 = archives.sha256(content(path, 800))
        store.expect(path, sha256=sha256, headers=named, eventually=True)
        assert_feature(store, KEY_SERVICE)
        if phase == "early":
            for key in (STORE_KEY, NAMED_KEY):
                self.vault.call("POST", f"transit/keys/{key}/rotate")

    def save(self):
        for drive in map(pathlib.Path, self.store.drives):
            assert (drive / "store-key.wrapped").read_bytes().startswith(b"vault:v"), drive
        assert not list(DIRECTORY.glob("drive-*/store.key*"))
        keys = {
            name: self.vault.call("GET", f"transit/backup/{name}")["data"]["backup"]
            for name in (STORE_KEY, NAMED_KEY)
        }
        self.store.expected["vault"] = {"storeKey": STORE_KEY, "keys": keys}
