"""What operators do to a validator on Kubernetes, while clients pay. Run by ./run."""
import json
import os
import ssl
import tomllib
import unittest

import yaml
from buckets import Objects
from files import Chart, Image  # noqa: F401 (they are scenarios too)
from harness import Scenario, call, eventually, guide_block, local, merged, payers
from support import done

quick_controller = {"law-ms": 1000, "cool-down-ms": 1000, "down-window-ms": 3000, "down-every-ms": 1000}


class Guide(Scenario):
    """The commands and values of docs/operate/deploy.md, on a directory from docs/operate/first-validator.md."""

    def prepare(self):
        stores = ("--store", self.store, "--anchor", self.anchor)
        done("validator", "init", self.folder, "--name", "alpha", "--address", "zef:7000", "--workers", 4, *stores)
        os.link(f"{self.folder}.passphrase", self.path("passphrase"))
        self.addCleanup(os.remove, f"{self.folder}.passphrase")
        public = os.path.join(self.folder, "public")
        os.mkdir(public)
        wallet = ("--accounts", payers + 1, "--wallet", self.path("wallet.sqlite"), *self.passphrase)
        genesis = os.path.join(public, "genesis.json")
        done("genesis", "create", self.path("descriptor.json"), "--out", genesis, "--fee-base", 100, *wallet)
        done("validator", "join", self.folder, "--genesis", genesis)
        self.network = done("genesis", "check", genesis, "--json").json["network"]
        variables = (f"{name}={value}\n" for name, value in os.environ.items() if name.startswith("AWS_"))
        self.write("store-credentials.env", "".join(variables))

    def test_the_installed_validator_refuses_a_restored_store(self):
        with open(self.path("zef.toml"), "rb") as file:
            settings = tomllib.load(file)
        values = yaml.safe_load(guide_block("Install the chart", "yaml"))
        for value, key in {"url": "store", "anchor": "anchor", "id": "store-id"}.items():
            if value in values["store"]:
                values["store"][value] = settings[key]
        # This test stops all workers at once, so none has a successor.
        values = merged(merged(values, local), {"settings": {"worker": {"successor-wait-s": 1}}})
        self.write("values.yaml", json.dumps(values))
        *install, check = guide_block("Install the chart", "sh").splitlines()
        self.shell("\n".join(install))
        self.publish_names()
        self.settle()
        self.await_workers(2)
        self.shell(check)
        self.assertEqual(self.pay(), 1)
        self.step("installed as the guide says")

        def deploy():
            self.shell("helm upgrade zef PATH/TO/deploy/helm/zef -n zef -f values.yaml")

        self.stop_workers()
        backup = Objects(self.store).backup()
        deploy()
        self.settle()
        self.assert_backup_is_refused(backup, deploy)


class Unanchored(Scenario):
    """An installation whose values have no anchor."""

    def gauges(self):
        pages = [f"http://{pod['status']['podIP']}:7009/metrics" for pod in self.pods("worker")]
        lines = call("curl", "--noproxy", "*", *pages).stdout.splitlines()
        return [line.split()[-1] for line in lines if line.startswith("zef_rollback_unprotected")]

    def test_it_runs_without_an_anchor_only_on_the_operators_waiver_and_can_add_one(self):
        few = {"balancer": {"replicas": 1}, "controller": {"replicas": 1}}
        unanchored = merged(few, {"store": {"anchor": ""}})
        self.assertIn("store.anchor is empty", self.helm(unanchored, check=False).stderr)
        self.helm(merged(unanchored, {"settings": {"accept-rollback-risk": True}}))
        self.settle()
        self.await_workers(2)
        self.assertEqual(self.pay(), 1)
        self.assertEqual(Objects(self.anchor).keys(), [])
        unprotected = self.gauges()
        self.step("served without an anchor")

        self.shell(guide_block("Add an anchor in the cluster", "sh"))
        backup = Objects(self.store).backup()
        self.helm(few)
        self.settle()
        self.await_workers(2)
        self.assertEqual(self.pay(), 2)
        self.assertNotIn("1", self.gauges())
        self.step("added an anchor")

        # The job runs before an upgrade, and would refuse the restored store before any server could.
        recorded = self.get("configmap", "zef-store-id")["data"]["store-id"]
        pinned = merged(few, {"store": {"id": recorded}, "init": {"enabled": False}})
        self.assert_backup_is_refused(backup, lambda: self.helm(pinned))
        self.assertEqual(unprotected, ["1", "1"])


class Lifecycle(Scenario):
    """Every role of the chart: the key in signers, gateways, and clients that use TLS."""

    def issue_certificate(self):
        subject = ("-subj", "/CN=zef", "-addext", f"subjectAltName=IP:{self.public_address}")
        files = ("-keyout", self.path("tls.key"), "-out", self.path("tls.crt"))
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        call("openssl", "req", "-x509", "-days", 2, *key, *subject, *files)
        self.create_secret("zef-public", *self.files("tls.crt", "tls.key"))
        with open(self.path("tls.crt")) as file:
            return file.read()

    def test_scaling_rollouts_and_a_drain_fail_no_client(self):
        values = {
            "signer": {"enabled": True},
            "gateway": {"enabled": True},
            "balancer": {"tls": {"secret": "zef-public"}},
            "settings": {"controller": quick_controller},
        }
        self.helm(values)
        self.public_address = self.address_of("zef")
        self.write("trusted.pem", self.issue_certificate())
        self.settle()
        self.await_workers(2)
        gateway = f"http://{self.address_of('zef-gateway')}:8080"
        self.start_load(f"tls://{self.public_address}:7443", gateway, SSL_CERT_FILE=self.path("trusted.pem"))

        for count in (4, 2):
            self.helm(merged(values, {"worker": {"min": count}}))
            self.await_workers(count)
            self.step(f"scaled to {count} workers")
        for rollout in ("first", "second"):
            self.helm(merged(values, {"common": {"podAnnotations": {"rollout": rollout}}}))
            self.settle()
            self.await_workers(2)
            self.step(f"{rollout} rollout of every role")

        node = self.pods("worker")[0]["spec"]["nodeName"]
        self.addCleanup(call, "kubectl", "uncordon", node)
        call("kubectl", "drain", node, "--delete-emptydir-data", "--timeout=10m")
        self.settle()
        self.await_workers(2)
        self.assertEqual(self.get("pods", "--field-selector", f"spec.nodeName={node}")["items"], [])
        self.step(f"drained {node}")
        self.finish_load()

        eventually(lambda: self.status("--once").returncode == 0, "zef status finds nothing wrong")
        pages = [f"http://{pod['status']['podIP']}:7009/metrics" for pod in self.pods("controller")]
        eventually(lambda: "zef_network_" in call("curl", "--noproxy", "*", *pages).stdout, "the network is probed")
        renewed = self.issue_certificate()
        for pod in self.pods("balancer"):
            # Any change of a pod makes its kubelet refresh the Secrets now, not within minutes.
            self.kubectl("annotate", "pod", pod["metadata"]["name"], "refresh=now")
            address = (pod["status"]["podIP"], 7443)
            eventually(lambda: ssl.get_server_certificate(address) == renewed, "a balancer has the new certificate")
        self.settle()
        self.step("renewed the certificate without a restart")


class Pool(Scenario):
    def test_an_autoscaler_and_a_rollout_fail_no_client(self):
        def resize(count, rollout="first"):
            """The cluster has no metrics server, so the autoscaler follows its bounds alone."""
            worker = {"mode": "pool", "min": count, "max": count, "podAnnotations": {"rollout": rollout}}
            self.helm({"worker": worker, "signer": {"enabled": True, "replicas": 1}, "balancer": {"replicas": 1}})
            self.settle()
            self.await_workers(count)

        resize(1)
        self.start_load(f"{self.address_of('zef')}:7000")
        for count in (3, 1):
            resize(count)
            self.step(f"the pool has {count}")
        resize(1, rollout="second")
        self.step("replaced the only worker")
        self.finish_load()


class Rendered(Scenario):
    """The output of `helm template`, applied with the guide's command."""

    def initialise(self):
        init = (
            "store",
            "init",
            "--key-is-unused",
            "--genesis",
            self.path("genesis.json"),
            "--validator",
            0,
            "--workers",
            1,
        )
        done(*init, "--store", self.store, "--anchor", self.anchor)
        store_id = done("store", "id", "--store", self.store).out.strip()
        store = {"url": self.store, "anchor": self.anchor, "id": store_id, "credentialsSecret": "zef-store-credentials"}
        self.write("values.yaml", json.dumps(merged(local, {"store": store, "worker": {"min": 1, "max": 2}})))

    def apply(self):
        self.shell(guide_block("Without a Helm release", "sh"))
        self.publish_names()

    def test_a_restored_store_is_refused(self):
        self.initialise()
        backup = Objects(self.store).backup()
        self.apply()
        self.settle()
        self.await_workers(1)
        self.assert_backup_is_refused(backup, self.apply)

    def test_the_only_worker_is_updated_without_an_outage(self):
        self.initialise()
        self.apply()
        self.settle()
        self.await_workers(1)
        self.start_load(f"{self.address_of('zef')}:7000")

        self.kubectl("rollout", "restart", "statefulset/zef-worker")
        self.settle()
        self.step("updated the only worker")
        self.finish_load()


class Initialisation(Scenario):
    few = {"worker": {"min": 1}, "balancer": {"replicas": 1}, "controller": {"replicas": 1}}

    def assert_job_refuses(self, values, words):
        self.assertNotEqual(self.helm(merged(self.few, values), check=False).returncode, 0)
        self.assertIn(words, self.kubectl("logs", "job/zef-init").stdout)
        self.assertEqual(self.get("statefulsets")["items"], [])
        call("helm", "uninstall", "zef", "--namespace", self.namespace)

    def test_a_newcomer_starts_and_a_lost_store_is_never_initialised_again(self):
        self.helm(self.few)
        recorded = self.get("configmap", "zef-store-id")["data"]["store-id"]
        self.assertEqual(done("store", "id", "--store", self.store).out.strip(), recorded)
        self.settle()
        self.await_workers(1)

        os.remove(self.path("validator.key"))
        done("keys", "create", self.path("validator.key"), *self.passphrase)
        self.create_secret("new-key", *self.files("validator.key", "passphrase"))
        newcomer = {
            "validator": {"newcomer": True},
            "init": {"index": 1},
            "key": {"secret": "new-key"},
            "store": {"url": self.store.replace("?", "-newcomer?"), "anchor": self.anchor.replace("?", "-newcomer?")},
        }
        self.helm(merged(self.few, newcomer), release="new")
        self.settle()
        self.step("a newcomer runs beside the validator")

        call("helm", "uninstall", "zef", "new", "--namespace", self.namespace)
        empty = {"store": {"url": self.store.replace("?", "-emptied?")}}
        self.assert_job_refuses(empty, "it is the wrong store, or it was emptied")
        self.kubectl("delete", "configmap", "zef-store-id")  # as in a new cluster, some day later
        self.assert_job_refuses(
            {**empty, "init": {"until": "2020-01-01"}}, "the permission to initialise a store ended"
        )
        self.assert_job_refuses(merged(empty, {"store": {"id": recorded}}), "it is the wrong store, or it was emptied")
        self.step("the job refused an empty store three times")


if __name__ == "__main__":
    unittest.main()
