"""The chart: rendered with each file of helm/ci, checked against the schemas of Kubernetes and of the
Prometheus operator, and its pod played by the real binary."""

import base64
import functools
import json
import re
import ssl
import subprocess
import time
from pathlib import Path

import jsonschema
import yaml

from common import ACCESS, COFFER, ROOT, SECRET, Case, certificate, get, needs, run, until

CHART = ROOT / "helm"
SETS = sorted(path.name.removesuffix("-values.yaml") for path in (CHART / "ci").iterdir())
KUBERNETES = "v1.34.1"


def source(module):
    """The folder of a Go module: both projects publish their schemas with their source."""
    found = subprocess.check_output(["go", "mod", "download", "-json", module], cwd="/")
    return Path(json.loads(found)["Dir"])


def strict(schema):
    """As the API server reads a schema: unknown fields are errors, and a port may be a number."""
    if isinstance(schema, dict):
        if schema.get("format") == "int-or-string":
            return {"type": ["integer", "string"]}
        closed = schema.get("type") == "object" and "properties" in schema
        schema = {key: strict(value) for key, value in schema.items()}
        return schema | ({"additionalProperties": False} if closed else {})
    return schema


def service_monitor_crd():
    operator = source("github.com/prometheus-operator/prometheus-operator@v0.85.0")
    return json.loads((operator / "jsonnet/prometheus-operator/servicemonitors-crd.json").read_text())


@functools.cache
def schemas():
    spec = source(f"k8s.io/kubernetes@{KUBERNETES}") / "api/openapi-spec/swagger.json"
    definitions = strict(json.loads(spec.read_text())["definitions"])
    found = {
        (f"{of['group']}/{of['version']}".lstrip("/"), of["kind"]): schema | {"definitions": definitions}
        for schema in definitions.values()
        for of in schema.get("x-kubernetes-group-version-kind", [])
    }
    [version] = service_monitor_crd()["spec"]["versions"]
    found["monitoring.coreos.com/v1", "ServiceMonitor"] = strict(version["schema"]["openAPIV3Schema"])
    return found


def validate(manifest):
    jsonschema.Draft4Validator(schemas()[manifest["apiVersion"], manifest["kind"]]).validate(manifest)


def helm(command, values, *flags, **more):
    return run("helm", command, CHART, "--kube-version", KUBERNETES,
               "--values", CHART / f"ci/{values}-values.yaml", *flags, **more)


def rendered(values, kind=None, *flags):
    manifests = filter(None, yaml.safe_load_all(helm("template", values, *flags)))
    return [manifest for manifest in manifests if kind in (None, manifest["kind"])]


class PodCase(Case):
    """A test that runs the real binary as the chart's pod."""

    def play(self, values, *flags, sources=None):
        """Does what the kubelet does, below the folder of this test. `sources` are further secrets and config maps."""
        secrets = {"keys": {"root": f"{ACCESS}:{SECRET}\n", "store": "ab" * 32}, "coffer-tls": self.tls_secret()}
        secrets |= {"company-ca": {"ca.crt": secrets["coffer-tls"]["tls.crt"]}} | (sources or {})
        for secret in rendered(values, "Secret", *flags):
            data = secret["data"].items()
            secrets[secret["metadata"]["name"]] = {key: base64.b64decode(text).decode() for key, text in data}
        pod = rendered(values, "StatefulSet", *flags)[0]["spec"]["template"]["spec"]
        [container] = pod["containers"]
        below = lambda text: f"{self.folder}/{values}{text}" if text.startswith("/") else text
        mounts = {mount["name"]: Path(below(mount["mountPath"])) for mount in container["volumeMounts"]}
        for volume in pod["volumes"]:
            if source := volume.get("secret") or volume.get("configMap"):
                entries = secrets[source.get("secretName") or source["name"]]
                items = {item["path"]: entries[item["key"]] for item in source.get("items", [])}
                self.mount(mounts[volume["name"]], items or entries)
        env = {variable["name"]: below(variable["value"]) for variable in container["env"]}
        # `serve` makes the first drive itself, and its command line wins over the variable.
        further = [Path(below(path)) for path in env.pop("COFFER_DRIVES", "").split(",")[1:]]
        for drive in further:
            drive.mkdir()
        self.serve(*further, env=env)
        return container, env

    def mount(self, folder, files):
        """Files of a secret are links through `..data`, which an update swaps."""
        version = folder / f"..{len(list(folder.glob('*')))}"
        version.mkdir(parents=True)
        for name, text in files.items():
            (version / name).write_text(text)
            if not (folder / name).is_symlink():
                (folder / name).symlink_to(f"..data/{name}")
        (folder / "..next").symlink_to(version.name)
        (folder / "..next").rename(folder / "..data")

    def tls_secret(self, names="DNS:localhost"):
        files = [self.folder / "tls.crt", self.folder / "tls.key"]
        certificate(*files, names)
        return {file.name: file.read_text() for file in files}


@needs("helm", "go")
class Chart(PodCase):
    def test_each_set_of_values_gives_valid_manifests(self):
        self.assertEqual(len(SETS), 6)
        kinds = set()
        for values in SETS:
            helm("lint", values, "--strict")
            for manifest in rendered(values):
                with self.subTest(values=values, kind=manifest["kind"]):
                    validate(manifest)
                    kinds.add(manifest["kind"])
                    manifest.get("spec", manifest)["misspelt"] = 1
                    self.assertRaises(jsonschema.ValidationError, validate, manifest)
        self.assertEqual(kinds, {"StatefulSet", "Service", "Secret", "ConfigMap", "ServiceMonitor", "NetworkPolicy",
                                 "Ingress"})

    def test_mistakes_are_refused(self):
        for mistake, word in [
            ("replicas=2", "replicas"),
            ("persistence.size=50GB", "size"),
            ("persistence.drives=0", "drives"),
            ("image.repository=", "make image"),
            ("settings.s3.listen=:80", "sets s3.listen itself"),
            ("extraCA.existingSecret=a,extraCA.existingConfigMap=b", "existingConfigMap or existingSecret"),
        ]:
            self.assertIn(word, helm("template", "default", "--set", mistake, code=1))

    def test_each_drive_has_a_claim_and_is_named_to_the_server(self):
        for values, flags, claims, named in [
            ("default", [], ["data"], None),
            ("tuned", [], ["data", "data-2", "data-3"], "/data,/data-2,/data-3"),
            ("existing", ["--set", "persistence.drives=2"], ["data-2"], "/data,/data-2"),
        ]:
            with self.subTest(values):
                spec = rendered(values, "StatefulSet", *flags)[0]["spec"]
                self.assertEqual([claim["metadata"]["name"] for claim in spec["volumeClaimTemplates"]], claims)
                [container] = spec["template"]["spec"]["containers"]
                env = {variable["name"]: variable["value"] for variable in container["env"]}
                self.assertEqual(env.get("COFFER_DRIVES"), named)
                mounts = [it["mountPath"] for it in container["volumeMounts"] if it["name"] in ("data", *claims)]
                self.assertEqual(",".join(mounts), named or "/data")

    def test_it_listens_on_ipv6_and_names_extra_drives(self):
        flags = ["--set", "persistence.extraDrives={/mnt/b}", "--set", "settings.create_store=false"]
        [container] = rendered("default", "StatefulSet", *flags)[0]["spec"]["template"]["spec"]["containers"]
        env = {variable["name"]: variable["value"] for variable in container["env"]}
        self.assertEqual((env["COFFER_S3_LISTEN"], env["COFFER_MANAGEMENT_LISTEN"]), ("[::]:9000", "[::]:9001"))
        self.assertEqual((env["COFFER_DRIVES"], env["COFFER_CREATE_STORE"]), ("/data,/mnt/b", "false"))

    def test_a_store_is_created_only_after_the_installation(self):
        [installed], [upgraded] = (rendered("default", "ConfigMap", *it) for it in ([], ["--is-upgrade"]))
        self.assertAlmostEqual(int(installed["data"]["COFFER_CREATE_STORE_UNTIL"]), time.time() + 3600, delta=600)
        self.assertEqual(upgraded["data"], {"COFFER_CREATE_STORE_UNTIL": "0"})
        [container] = rendered("default", "StatefulSet")[0]["spec"]["template"]["spec"]["containers"]
        self.assertEqual(container["envFrom"][0]["configMapRef"]["name"], installed["metadata"]["name"])
        self.assertEqual(len(rendered("default", "ConfigMap", "--set", "replicas=3")), 1)

    def test_a_rollback_does_not_touch_the_root_key(self):
        self.assertNotIn("kind: Secret", helm("template", "default", "--no-hooks"))

    def test_the_command_line_wins_over_a_file(self):
        self.assertIn("https://set", helm("template", "tls", "--set", "settings.management.url=https://set"))

    def test_each_value_has_a_comment(self):
        text = (CHART / "values.yaml").read_text()
        # The fields of these two are those of Kubernetes.
        text = re.sub(r"^(resources|podSecurityContext):\n(  .*\n)+", r"\1:\n", text, flags=re.M)
        lines = text.splitlines()
        for above, line in zip(lines, lines[1:]):
            if re.match(r" *\w+:", line):
                self.assertRegex(above, "^ *# ", line)

    def test_an_empty_list_of_peers_lets_nobody_in(self):
        [policy] = rendered("closed", "NetworkPolicy")
        self.assertEqual([rule["ports"] for rule in policy["spec"]["ingress"]], [[{"port": "s3"}]])

    def test_the_server_starts_with_what_each_pod_gives_it(self):
        for values in SETS:
            with self.subTest(values):
                container, env = self.play(values)
                for probe in (container[kind]["httpGet"] for kind in ("livenessProbe", "readinessProbe")):
                    url = f"{probe['scheme'].lower()}://{self.console}{probe['path']}"
                    get(url, context=ssl._create_unverified_context())
                self.assertIn("/signin#", run(COFFER, "signin", self.drive, env=env))

    def test_a_renewed_certificate_is_used_without_a_restart(self):
        _, env = self.play("tls")
        renewed = self.tls_secret()
        self.mount(Path(env["COFFER_TLS_CERT"]).parent, renewed)
        until(lambda: ssl.get_server_certificate(tuple(self.s3.split(":"))) == renewed["tls.crt"])
