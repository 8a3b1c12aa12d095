"""The Kubernetes controller against a real API server and real stores. This module has its ordinary
use, and runs the tests of its other modules too, so that they share one API server."""

import json
import re
import urllib.error

from chart import helm, rendered, validate
from common import ACCESS, COFFER, ROOT, SECRET, Case, blocks, get, needs, run, until
from control_plane import issue_certificate
from controller_faults import Cluster, Faults
from controller_isolation import Isolation
from controller_setup import (
    CONTROLLER,
    GUIDE,
    ControllerCase,
    example,
    exists,
    install,
    lists,
    writes,
)
from controller_store import Node, error_code

__all__ = ["Cluster", "Faults", "Isolation"]


class Buckets(ControllerCase):
    def settings(self, name):
        found = self.store.manage("GET", f"buckets/{name}/settings")
        policy = error_code(self.store.s3.get_bucket_policy, Bucket=name)
        return {
            "versioning": self.store.manage("GET", f"buckets/{name}")["versioning"],
            "quota": self.store.manage("GET", f"buckets/{name}/quota")["bytes"],
            "compression": self.store.manage("GET", f"buckets/{name}/compression")["mode"],
            "lock": found["objectLock"],
            "lifecycle": [rule.get("expireDays") for rule in found["lifecycle"]],
            "policy": policy or self.store.s3.get_bucket_policy(Bucket=name)["Policy"],
        }

    def test_settings_are_applied_and_changes_by_hand_are_undone(self):
        self.start_controller()
        name = "shop-invoices"
        bucket = self.bucket(name, **example("Bucket", name)["spec"])
        access = self.access(bucketName=name)
        access.becomes()
        applied = self.settings(name)
        lock = {"defaultRetention": {"mode": "governance", "days": 30}}
        expected = {"versioning": "enabled", "quota": 500 << 30, "lock": lock, "lifecycle": [90]}
        self.assertEqual(applied, applied | expected | {"compression": "unencrypted"})
        delete = access.client().delete_object
        self.assertEqual(error_code(delete, Bucket=name, Key="final/1"), "AccessDenied")
        self.assertIsNone(error_code(delete, Bucket=name, Key="drafts/1"))

        self.store.manage("PUT", f"buckets/{name}/quota", {"bytes": 5})
        self.store.manage("PUT", f"buckets/{name}/compression", {"mode": "off"})
        self.store.manage("DELETE", f"buckets/{name}/object-lock/retention")
        self.store.manage("PUT", f"buckets/{name}/lifecycle", {"rules": [{"expireDays": 1}]})
        self.store.s3.delete_bucket_policy(Bucket=name)
        until(lambda: self.settings(name) == applied)

        bucket.edit(objectLock=None).becomes("ObjectLockEnabled")
        self.assertEqual(self.settings(name), applied)
        omitted = dict.fromkeys(["quota", "compression", "lifecycle", "policy"])
        bucket.edit(objectLock={}, **omitted).becomes()
        cleared = self.settings(name)
        expected = {"quota": None, "lock": {"defaultRetention": None}, "lifecycle": []}
        self.assertEqual(cleared, cleared | expected | {"compression": "unencrypted"})
        self.assertNotIn("Deny", cleared["policy"])

    def test_versioning_and_a_deleted_bucket_are_corrected(self):
        self.start_controller()
        bucket, access = self.ready_pair(versioning=True)
        client = access.client()
        self.store.manage("PUT", "buckets/photos/versioning", {"enabled": False})
        until(lambda: self.settings("photos")["versioning"] == "enabled")
        bucket.edit(versioning=False).becomes()
        self.assertEqual(self.settings("photos")["versioning"], "suspended")
        self.store.s3.delete_bucket(Bucket="photos")
        until(lambda: writes(client, "photos"))

    def test_nothing_is_written_while_nothing_changes(self):
        self.start_controller()
        tags = [{"key": "z", "value": "1"}, {"key": "a"}]
        rules = [{"id": "z", "tags": tags, "largerThan": 5, "expireDays": 1, "enabled": False}]
        rules += [{"id": "a", "expireDeleteMarkers": True, "abortUploadsDays": 2}]
        rules += [{"id": "m", "smallerThan": 9, "noncurrentDays": 2, "keepNoncurrent": 3}]
        bucket, access = self.ready_pair(
            versioning=True, quota=1000, compression="off", lifecycle=rules
        )
        failing = self.access("failing", bucketName="missing")
        failing.becomes("NotAllowed")
        self.binding().becomes()
        paths = [bucket.path, access.path, access.secret_path, failing.path, self.binding().path]
        before = [self.api.get(path) for path in paths]
        self.relay.changes.clear()
        self.wait_for_resyncs()
        self.assertEqual(self.relay.changes, [])
        self.assertEqual([self.api.get(path) for path in paths], before)

    def test_a_wrong_spec_is_reported_and_stops_no_other_object(self):
        self.start_controller()
        unknown = {"Effect": "Deny", "Principal": "*", "Action": "s3:Fly", "Resource": "*"}
        for name, spec, reason, text in [
            ("192.168.0.1", {}, "InvalidSpec", "IP"),
            ("huge", {"quota": "99999Pi"}, "InvalidSpec", "99999Pi"),
            ("rule", {"lifecycle": [{"id": "idle"}]}, "StoreRejected", "SetLifecycle"),
            ("policy", {"policy": {"Statement": [unknown]}}, "StoreRejected", "s3:Fly"),
        ]:
            self.assertIn(text, self.bucket(name, **spec).becomes(reason))
        self.access("early", bucketName="policy").becomes("BucketNotReady")
        self.ready_pair()
        self.assertIn("prefix", self.access("pattern", prefix="a//b").becomes("InvalidSpec"))

    def test_the_api_server_rejects_mistakes(self):
        access, binding = self.access(), self.binding(namespace=self.shop)
        for attempt, text in [
            (lambda: self.bucket("ab"), "at least 3"),
            (lambda: self.bucket(quota="10GB"), "spec.quota"),
            (lambda: self.bucket(objectLock={}), "requires versioning"),
            (lambda: self.bucket(deletionPolicy="delete"), "Retain"),
            (lambda: access.edit(prefix="logs/*"), "spec.prefix"),
            (lambda: access.edit(bucketName="other"), "cannot be changed"),
            (lambda: access.edit(secretName="other"), "cannot be changed"),
            (lambda: binding.edit(namespace="other"), "cannot be changed"),
        ]:
            self.assertRaisesRegex(OSError, f"^422.*{text}", attempt)

    def test_data_is_kept_unless_the_policy_says_otherwise(self):
        self.start_controller()
        bucket, access = self.ready_pair(versioning=True)
        client = access.client()
        self.assertTrue(writes(client, "photos"))
        client.create_multipart_upload(Bucket="photos", Key="unfinished")
        bucket.delete()
        self.bucket(namespace=self.other).becomes("NotOwner")
        self.assertEqual(client.get_object(Bucket="photos", Key="file")["Body"].read(), b"data")

        deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:Delete*"}
        deny["Resource"] = "arn:aws:s3:::photos/*"
        bucket = self.bucket(versioning=True, deletionPolicy="Delete", policy={"Statement": [deny]})
        bucket.becomes()
        self.assertEqual(client.list_objects_v2(Bucket="photos")["KeyCount"], 1)
        bucket.delete()
        # The name is free again, so the other namespace gets a bucket of its own.
        theirs = self.access(namespace=self.other)
        theirs.becomes()
        access.becomes("NotAllowed")
        self.assertEqual(theirs.client().list_objects_v2(Bucket="photos")["KeyCount"], 0)
        self.assertEqual(list(self.store.keys()), [theirs.key_id()])
        self.assertEqual(len(self.store.users()), 1)

    def test_locked_data_is_not_deleted(self):
        self.start_controller()
        spec = {"versioning": True, "deletionPolicy": "Delete"}
        spec["objectLock"] = {"defaultRetention": {"mode": "compliance", "days": 1}}
        bucket, access = self.ready_pair(**spec)
        empty = self.bucket("empty", **spec)
        empty.becomes()
        self.assertTrue(writes(access.client(), "photos"))
        empty.delete()
        bucket.delete(wait=False)
        self.assertIn("object lock", bucket.becomes("DeletionBlocked"))
        bucket.edit(deletionPolicy="Retain")
        until(lambda: not bucket.exists())
        self.assertEqual(self.store.buckets(), ["photos"])


class Keys(ControllerCase):
    def setUp(self):
        super().setUp()
        self.start_controller()
        _, self.app = self.ready_pair()

    def wait_for_new_key(self, change):
        old = self.app.key_id()
        change(old)
        until(lambda: self.app.key_id() != old and writes(self.app.client(), "photos"))

    def test_a_key_can_only_use_the_objects_of_its_bucket(self):
        self.bucket("second").becomes()
        client = self.app.client()
        self.assertTrue(writes(client, "photos"))
        self.assertFalse(lists(client, "second") or writes(client, "second"))
        for call, arguments in [
            (client.put_bucket_tagging, {"Tagging": {"TagSet": [{"Key": "a", "Value": "b"}]}}),
            (client.delete_bucket_policy, {}),
            (client.delete_bucket, {}),
            (client.create_bucket, {"Bucket": "third"}),
        ]:
            self.assertEqual(error_code(call, **{"Bucket": "photos"} | arguments), "AccessDenied")
        secret = self.app.secret()
        own_key = {name: secret[name] for name in secret if "KEY" in name}
        command = [COFFER, "key", "create", "--endpoint", self.store.url]
        self.assertNotIn("AWS_SECRET_ACCESS_KEY=", run(*command, env=own_key, code=None))
        self.assertEqual(len(self.store.keys()), 1)

        spec = example("BucketAccess", "thumbnails")["spec"] | {"bucketName": "photos"}
        reader = self.access("thumbnails", **spec)
        reader.becomes()
        self.assertTrue(writes(client, "photos", "thumbnails/1"))
        read = reader.client().get_object
        self.assertIsNone(error_code(read, Bucket="photos", Key="thumbnails/1"))
        self.assertEqual(error_code(read, Bucket="photos", Key="file"), "AccessDenied")
        self.assertFalse(writes(reader.client(), "photos", "thumbnails/2"))

    def test_the_previous_key_works_during_the_overlap(self):
        first = self.app.client()
        self.app.edit(rotation="1").becomes()
        second = self.app.client()
        self.assertEqual(len(self.store.keys()), 2)
        self.assertTrue(writes(first, "photos") and writes(second, "photos"))
        self.app.edit(permission="ReadOnly").becomes()
        for client in [first, second]:
            self.assertTrue(lists(client, "photos") and not writes(client, "photos"))

        self.app.edit(rotation="2", overlapSeconds=5).becomes()
        self.stop_controllers()
        self.assertFalse(lists(first, "photos"))
        until(lambda: not lists(second, "photos"))
        self.start_controller()
        until(lambda: list(self.store.keys()) == [self.app.key_id()])
        third = self.app.client()
        self.app.edit(rotation="3", overlapSeconds=0).becomes()
        self.assertFalse(lists(third, "photos"))

    def test_keys_and_users_that_were_changed_by_hand_are_replaced(self):
        def change_key(key, **changes):
            terms = self.store.keys()[key]
            terms = {name: terms[name] for name in ["active", "about", "ends", "policy"]}
            self.store.manage("PUT", f"access-keys/{key}", terms | changes)

        def change_user(**changes):
            terms = {"active": True, "groups": [], "policies": []}
            self.store.manage("PUT", f"users/{user}", terms | changes)

        [user], key = self.store.users(), self.app.key_id()
        change_key(key, policy=None)
        until(lambda: self.store.keys()[key]["policy"])
        self.store.manage("POST", "access-keys", {"user": user})
        until(lambda: list(self.store.keys()) == [key])
        for change in [
            lambda key: self.store.manage("DELETE", f"access-keys/{key}"),
            lambda key: change_key(key, active=False),
            lambda key: change_key(key, about="mine"),
            lambda key: change_user(active=False),
            lambda key: change_user(policies=["readwrite"]),
            lambda key: self.store.manage("DELETE", f"users/{user}"),
        ]:
            old = self.app.client()
            self.wait_for_new_key(change)
            self.assertFalse(lists(old, "photos"))

    def test_an_edited_or_deleted_secret_is_corrected(self):
        path, before = self.app.secret_path, self.app.secret()
        self.api.patch(path, {"stringData": {"BUCKET_NAME": "wrong", "EXTRA": "kept"}})
        until(lambda: self.app.secret() == before | {"EXTRA": "kept"})
        edit = {"stringData": {"AWS_SECRET_ACCESS_KEY": "wrong"}}
        self.wait_for_new_key(lambda key: self.api.patch(path, edit))
        self.wait_for_new_key(lambda key: self.api.request("DELETE", path))
        until(lambda: list(self.store.keys()) == [self.app.key_id()])

    def test_a_secret_that_cannot_be_written_keeps_its_key(self):
        key = self.app.key_id()
        self.api.patch(self.app.secret_path, {"immutable": True})
        self.assertIn("immutable", self.app.edit(rotation="1").becomes("SecretRejected"))
        self.wait_for_resyncs()
        until(lambda: list(self.store.keys()) == [key])
        self.assertIsNone(self.store.keys()[key]["ends"])

    def test_a_leaked_key_ends_even_if_it_cannot_be_replaced(self):
        self.api.patch(self.app.secret_path, {"immutable": True})
        key = self.app.key_id()
        self.app.edit(rotation="leak", overlapSeconds=0).becomes("SecretRejected")
        self.assertNotIn(key, self.store.keys())

    def test_a_secret_whose_deletion_waits_loses_its_key(self):
        path = self.app.secret_path
        self.api.patch(path, {"metadata": {"finalizers": ["example.com/hold"]}})
        self.api.request("DELETE", path)
        self.assertIn("finalizer", self.app.becomes("SecretRejected"))
        self.assertEqual(self.store.keys(), {})
        self.api.patch(path, {"metadata": {"finalizers": None}})
        self.app.becomes()
        self.assertTrue(lists(self.app.client(), "photos"))

    def test_deleting_the_object_revokes_its_keys(self):
        self.app.edit(rotation="1").becomes()
        path = self.app.secret_path
        self.app.delete()
        self.assertEqual(self.store.keys(), {})
        until(lambda: not exists(self.api, path), 120)


class Installation(ControllerCase):
    def kubectl(self, command, **more):
        """Runs a command as a user with the role `edit` in the namespace."""
        env = self.api.environment | {"KUBECONFIG": self.developer}
        script = command.replace("kubectl ", f"kubectl --namespace {self.shop} ")
        return run("bash", "-eu", "-c", script, env=env, cwd=self.folder, **more)

    def setUp(self):
        super().setUp()
        binding = {
            "metadata": {"name": "developer"},
            "roleRef": {"kind": "ClusterRole", "name": "edit"},
            "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": self.shop}],
        }
        roles = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{self.shop}/rolebindings"
        self.api.request("POST", roles, binding)
        self.developer = self.kubeconfig(self.shop, "default")

    def may(self, user, verb, resource, namespace=None):
        group, _, resource = resource.rpartition(":")
        resource, _, subresource = resource.partition("/")
        attributes = {"verb": verb, "group": group, "resource": resource}
        attributes |= {"subresource": subresource, "namespace": namespace}
        review = {"spec": {"user": user, "resourceAttributes": attributes}}
        path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
        return json.loads(self.api.request("POST", path, review))["status"]["allowed"]

    @needs("kubectl", "jq")
    def test_the_commands_of_the_guide(self):
        apply, _, own_key = blocks(GUIDE)
        (self.folder / "photos.yaml").write_text(blocks(GUIDE, "yaml")[0])
        (self.folder / "controller.json").write_text(blocks(GUIDE, "json")[0])
        env = {"COFFER_ACCESS_KEY": ACCESS, "COFFER_SECRET_KEY": SECRET}
        env |= {"COFFER_ENDPOINT": self.store.url} | self.api.environment
        script = f'coffer() {{ "{COFFER}" "$@"; }}\n{own_key}'
        run("bash", "-euo", "pipefail", "-c", script, env=env, cwd=self.folder)
        [volume] = (it["secret"] for it in self.pod()["volumes"] if it["name"] == "key")
        secret = self.api.get(f"/api/v1/namespaces/coffer/secrets/{volume['secretName']}")
        self.assertEqual(list(secret["data"]), [item["key"] for item in volume["items"]])

        self.start_controller()
        until(lambda: "yes" in self.kubectl("kubectl auth can-i create buckets", code=None))
        output = re.sub(r"\d+s$", "2s", self.kubectl(apply), flags=re.MULTILINE)
        self.assertIn(blocks(GUIDE, "text")[0], output)
        self.assertIn("noncurrentDays", self.kubectl("kubectl explain buckets.spec --recursive"))
        secret = json.loads(self.kubectl("kubectl get secret photos --output json"))
        for name in secret["data"]:
            self.assertIn(f"`{name}`", (ROOT / GUIDE).read_text())

    def test_roles_allow_no_more_than_is_needed(self):
        controller = "system:serviceaccount:coffer:coffer-controller"
        developer = f"system:serviceaccount:{self.shop}:default"
        until(lambda: self.may(developer, "create", "coffer.internal:buckets", self.shop))
        for user, verb, resource in [
            (controller, "list", "secrets"),
            (controller, "watch", "secrets"),
            (controller, "delete", "secrets"),
            (controller, "delete", "coffer.internal:buckets"),
            (controller, "create", "pods"),
            (developer, "patch", "coffer.internal:buckets/status"),
            (developer, "create", "coffer.internal:bucketbindings"),
            (developer, "patch", "coffer.internal:bucketbindings"),
        ]:
            self.assertFalse(self.may(user, verb, resource, self.shop), (user, verb, resource))
        # The pod security standard has admitted the pod.
        pods = "/api/v1/namespaces/coffer/pods?labelSelector=app.kubernetes.io/name=coffer-controller"
        until(lambda: self.api.get(pods)["items"])

    def test_an_administrator_limits_namespaces_and_names(self):
        self.start_controller()
        self.bucket("earlier", self.other).becomes()
        earlier = self.access(namespace=self.other, bucketName="earlier")
        earlier.becomes()
        self.stop_controllers()
        install(self.api, f"controller.namespaces={{{self.shop}}},controller.requireBinding=true")
        self.addCleanup(install, self.api)
        controller = "system:serviceaccount:coffer:coffer-controller"
        until(lambda: not self.may(controller, "get", "secrets", self.other))
        self.start_controller()
        earlier.becomes("NamespaceNotServed")
        self.assertEqual(self.store.keys(), {})
        self.bucket("theirs", self.other).becomes("NamespaceNotServed")
        bucket, access = self.bucket(deletionPolicy="Delete"), self.access()
        bucket.becomes("BindingRequired")
        self.assertEqual(self.store.buckets(), ["earlier"])
        binding = self.binding(namespace=self.shop)
        access.becomes()
        bucket.delete()
        self.assertEqual((self.store.buckets(), binding.exists()), (["earlier"], True))

    def test_health_and_metrics_tell_the_truth(self):
        right_key = self.key_file.read_text()
        self.key_file.write_text(f"{right_key.partition(':')[0]}:not-the-right-secret")
        process = self.start_controller()
        bucket = self.bucket()
        bucket.becomes("SignInFailed", "Unknown")
        with self.assertRaises(urllib.error.HTTPError) as raised:
            get(f"{self.monitoring}/readyz")
        with raised.exception as response:
            self.assertEqual(response.code, 503)
            self.assertIn(b"cannot sign in", response.read())
        metric = 'coffer_controller_objects{{kind="Bucket",ready="{}"}} 1'
        until(lambda: metric.format("false") in get(f"{self.monitoring}/metrics"))

        self.key_file.write_text(right_key)
        bucket.becomes()
        self.assertEqual(get(f"{self.monitoring}/readyz"), "ready\n")
        until(lambda: metric.format("true") in get(f"{self.monitoring}/metrics"))
        self.use_root_key()
        self.store.manage("DELETE", "users/controller")
        self.access().becomes()
        process.terminate()
        self.assertEqual(process.wait(30), 0)


class PrivateAuthority(ControllerCase):
    def make_nodes(self):
        issue_certificate(self.folder)
        return [Node(self.folder, "store", tls=True)]

    def test_it_is_trusted_only_if_it_is_named(self):
        self.start_controller(MANAGEMENT_URL=self.store.url)
        bucket, access = self.bucket(), self.access()
        self.assertIn("UnknownIssuer", bucket.becomes("StoreUnavailable", "Unknown"))
        self.stop_controllers()
        self.start_controller(MANAGEMENT_URL=self.store.url, CA_FILE=self.store.ca)
        access.becomes()
        self.assertTrue(writes(access.client(self.store.ca), "photos"))


@needs("helm", "go")
class Offline(Case):
    ENABLED = ("--set", "controller.enabled=true,controller.image.repository=example.com/c")

    def test_the_controller_is_off_by_default(self):
        self.assertNotIn("controller", helm("template", "closed"))
        output = helm("template", "default", "--set", "controller.enabled=true", code=1)
        self.assertIn("controller.image.repository", output)

    def test_the_pod_follows_the_values_of_the_store(self):
        flags = (*self.ENABLED, "--namespace=store", "--set", "extraCA.existingConfigMap=ca")
        helm("lint", "tls", "--strict", *flags)
        for manifest in rendered("tls", None, *flags):
            if manifest["kind"] != "CustomResourceDefinition":
                validate(manifest)
        pod = rendered("tls", "Deployment", *flags)[0]["spec"]["template"]["spec"]
        [container] = pod["containers"]
        env = {it["name"].removeprefix("COFFER_CONTROLLER_"): it["value"] for it in container["env"]}
        self.assertEqual(env["S3_URL"], "https://release-name-coffer.store.svc:443")
        self.assertEqual(env["MANAGEMENT_URL"], "https://release-name-coffer-console.store.svc:9001")
        mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
        files = {}
        for volume in pod["volumes"]:
            source = volume.get("secret") or volume["configMap"]
            path = f"{mounts[volume['name']]}/{source['items'][0]['path']}"
            files[path] = source.get("secretName") or source["name"]
        expected = {env["KEY_FILE"]: "release-name-coffer-root", env["CA_FILE"]: "ca"}
        self.assertEqual(files, expected)

    def test_the_network_policy_admits_it_and_no_service_of_the_store_selects_it(self):
        [deployment] = rendered("closed", "Deployment", *self.ENABLED)
        labels = deployment["spec"]["template"]["metadata"]["labels"].items()
        [policy] = rendered("closed", "NetworkPolicy", *self.ENABLED)
        rule = policy["spec"]["ingress"][-1]
        self.assertEqual(rule["ports"], [{"port": "console"}])
        self.assertLessEqual(rule["from"][0]["podSelector"]["matchLabels"].items(), labels)
        services = rendered("closed", "Service", *self.ENABLED)
        selecting = [it for it in services if it["spec"]["selector"].items() <= labels]
        self.assertEqual([it["spec"]["ports"][0]["name"] for it in selecting], ["monitoring"])

    def test_it_has_the_version_of_the_chart(self):
        [deployment] = rendered("default", "Deployment", *self.ENABLED)
        image = deployment["spec"]["template"]["spec"]["containers"][0]["image"]
        self.assertEqual(run(CONTROLLER, "--version").split()[1], image.rpartition(":")[2])

    def test_wrong_flags_stop_the_start(self):
        (self.folder / "key").write_text("ID:secret")
        (self.folder / "bare").write_text("only-a-secret")
        flags = {"management-url": "http://127.0.0.1:1", "s3-url": "http://127.0.0.1:1"}
        env = {"KUBECONFIG": str(self.folder / "missing")}
        for changes, code, text in [
            ({"management-url": "127.0.0.1:1"}, 2, "http://HOST:PORT"),
            ({"s3-url": "http://127.0.0.1:1/path"}, 2, "http://HOST:PORT"),
            ({"resync-seconds": "0"}, 2, "resync-seconds"),
            ({"key-file": "missing"}, 1, "cannot read missing"),
            ({"key-file": "bare"}, 1, "ACCESS-KEY-ID:SECRET"),
            ({"ca-file": "key"}, 1, "no certificate"),
        ]:
            words = (f"--{k}={v}" for k, v in (flags | {"key-file": "key"} | changes).items())
            output = run(CONTROLLER, *words, env=env, cwd=self.folder, code=code)
            self.assertIn(text, output)
            self.assertNotIn("only-a-secret", output)
