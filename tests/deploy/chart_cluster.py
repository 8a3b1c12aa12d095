"""The chart with several replicas."""

import base64

from chart import helm, rendered, validate
from common import Case, needs


def cluster(kind=None, replicas=3, values="default"):
    return rendered(values, kind, "--set", f"replicas={replicas}", "--namespace", "store")


def spec(replicas):
    return cluster("StatefulSet", replicas)[0]["spec"]


@needs("helm", "go")
class Replicas(Case):
    def test_acme_is_rejected_because_the_probes_would_fail(self):
        with self.assertRaisesRegex(AssertionError, "use cert-manager"):
            rendered("default", None, "--set", "settings.acme.domains={s3.example.com}")

    def test_the_manifests_are_valid(self):
        for values in ["default", "closed", "tls", "tuned"]:
            manifests = cluster(values=values)
            self.assertIn("PodDisruptionBudget", [manifest["kind"] for manifest in manifests])
            for manifest in manifests:
                validate(manifest)

    def test_a_pod_has_time_to_wait_until_it_can_stop(self):
        pod = spec(3)["template"]["spec"]
        *command, seconds = pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"]
        self.assertEqual(command, ["coffer", "node", "can-stop", "--wait"])
        self.assertGreater(pod["terminationGracePeriodSeconds"], int(seconds) + 45)
        self.assertNotIn("preStop", str(spec(1)))

    def test_zones_come_from_the_label_or_from_values(self):
        def zone(*flags):
            (manifest,) = rendered("default", "StatefulSet", "--set", "replicas=3", *flags)
            variables = manifest["spec"]["template"]["spec"]["containers"][0]["env"]
            (found,) = [each for each in variables if each["name"] == "COFFER_CLUSTER_ZONE"]
            return found

        self.assertIn("topology.kubernetes.io/zone", zone()["valueFrom"]["fieldRef"]["fieldPath"])
        self.assertRegex(zone("--set", "zones={a,b,c}")["value"], r"-0\.\w+\.svc:9002=a,.*=b,.*-2\..*=c$")
        self.assertEqual(zone("--set", "settings.cluster.zone=")["value"], "")
        with self.assertRaisesRegex(AssertionError, "an entry for each replica"):
            zone("--set", "zones={a,b}")

    def test_one_replica_has_nothing_of_a_cluster(self):
        self.assertNotRegex(str(cluster(replicas=1)), "COFFER_CLUSTER|9002|Disruption|cluster-key")

    def test_each_peer_is_a_headless_service_that_its_pod_advertises(self):
        variables = spec(3)["template"]["spec"]["containers"][0]["env"]
        # Kubernetes expands only variables that come earlier.
        self.assertEqual(variables[0]["name"], "POD_NAME")
        env = {variable["name"]: variable.get("value") for variable in variables}
        advertised = []
        for service in cluster("Service"):
            if service["spec"].get("clusterIP") == "None":
                pod = service["spec"]["selector"]["statefulset.kubernetes.io/pod-name"]
                advertised.append(env["COFFER_CLUSTER_ADVERTISE"].replace("$(POD_NAME)", pod))
                self.assertEqual(advertised[-1], f"{service['metadata']['name']}.store.svc:9002")
                self.assertTrue(service["spec"]["publishNotReadyAddresses"])
        self.assertEqual(advertised, env["COFFER_CLUSTER_PEERS"].split(","))

    def test_growing_changes_no_immutable_field_and_restarts_no_member(self):
        one, three, five = spec(1), spec(3), spec(5)
        self.assertEqual({key for key in three if one[key] != three[key]}, {"replicas", "template"})
        self.assertEqual(three | {"replicas": 5}, five)

    def test_a_drained_pod_leaves_the_service_before_it_leaves_the_cluster(self):
        probe = spec(3)["template"]["spec"]["containers"][0]["readinessProbe"]
        self.assertLess(probe["periodSeconds"] * probe["failureThreshold"], 5)

    def test_each_install_gets_its_own_key(self):
        secrets = [secret["data"] for secret in cluster("Secret") + cluster("Secret")]
        first, second = (base64.b64decode(it["cluster.key"]) for it in secrets if "cluster.key" in it)
        self.assertRegex(first, b"^[0-9a-f]{64}$")
        self.assertNotEqual(first, second)

    def test_the_network_policy_lets_nodes_reach_each_other(self):
        policy = cluster("NetworkPolicy", values="closed")[0]["spec"]
        nodes, ports = [{"podSelector": policy["podSelector"]}], [{"port": 9002, "protocol": "UDP"}]
        self.assertIn({"from": nodes, "ports": ports}, policy["ingress"])
        self.assertIn({"to": nodes, "ports": ports}, policy["egress"])
        self.assertIn({"port": 53, "protocol": "UDP"}, policy["egress"][-1]["ports"])

    def test_mistakes_are_rejected(self):
        for values, flag, word in [
            ("default", "replicas=33", "replicas"),
            ("default", "replicas=4,removedPods={release-name-coffer-3}", "take it off the list"),
            ("default", "replicas=3,removedPods={other-3}", "other-3"),
            ("existing", "replicas=3", "same volume"),
            ("default", "settings.cluster.peers=a:1", "sets cluster.peers itself"),
        ]:
            self.assertIn(word, helm("template", values, "--set", flag, code=1))
