"""A second Coffer for the tier and for backups, each behind a relay of its own."""

import threading

import s3
from deployment import SHAPES, Deployment, expect
from fixtures import Relay, error

TIER_BUCKET, BACKUP_BUCKET = "tier", "backups"
ALWAYS = 100_000


class QuietRelay(Relay):
    def serve_forever(self, poll_interval=0.1):
        """A shutdown waits for the next poll, in each of the shrinker's many runs."""
        super().serve_forever(poll_interval)

    def handle_error(self, request, client_address):
        """A killed server leaves its requests unfinished."""


class OtherStore:
    def __init__(self, cleanup):
        self.store = Deployment(SHAPES["one-drive"], settings={})
        cleanup.callback(self.store.close)
        self.store.start()
        for bucket in TIER_BUCKET, BACKUP_BUCKET:
            expect(self.store.request("PUT", f"/{bucket}"), 200)
        self.tier_relay, self.backup_relay = self.relay(cleanup), self.relay(cleanup)
        self.backup_stalls, self.backup_resumes = threading.Event(), threading.Event()
        cleanup.callback(self.backup_resumes.set)

    def relay(self, cleanup):
        relay = cleanup.enter_context(QuietRelay(self.store.entry.port))
        cleanup.callback(relay.shutdown)
        return relay

    def files(self, bucket):
        return s3.list_versions(self.store, bucket)

    def tier_files(self):
        """The names of the files with object data."""
        return {name for name in self.files(TIER_BUCKET) if "/data/" in name}

    def empty_tier(self):
        for name in self.files(TIER_BUCKET):
            expect(self.store.request("DELETE", f"/{TIER_BUCKET}/{name}"), 204)

    @property
    def is_tier_down(self):
        return bool(self.tier_relay.faults)

    def fail_tier(self):
        """The relay fails only the responses, so writes take effect although they seem to fail."""
        self.tier_relay.spoil("", error(503, "ServiceUnavailable"), ALWAYS)

    def restore_tier(self):
        self.tier_relay.faults.clear()

    def stall_backups(self):
        """Holds a backup up as it locks the target, which is right after its snapshot."""

        def stall(response):
            self.backup_stalls.set()
            self.backup_resumes.wait()
            return response

        self.backup_stalls.clear()
        self.backup_resumes.clear()
        self.backup_relay.spoil("^PUT .*/locks/", stall, ALWAYS)

    def resume_backups(self):
        self.backup_relay.faults.clear()
        self.backup_resumes.set()
