"""The image and the chart as files, judged by Helm, the API server and the program."""
import io
import json
import os
import shutil
import tarfile
import tomllib
import unittest

import yaml
from harness import call, chart, merged, source
from support import Server, done, remove, temporary_folder, zef

least = {
    "image": {"repository": "registry.example.org/zef"},
    "store": {"url": "s3://bucket", "id": "0" * 32, "anchor": "s3://anchor"},
}
everything = {
    "store": {"url": "s3://bucket/a?region=x-1&checksum=off", "anchor": "s3://other/$(a)"},
    "init": {"enabled": True, "index": 0},
    "validator": {"name": 'a "b": $c', "newcomer": True},
    "signer": {"enabled": True, "serviceAccountAnnotations": {"example.org/role": "signs"}},
    "gateway": {"enabled": True, "tls": {"secret": "web"}, "ingress": {"host": "zef.example.org", "tlsSecret": "web"}},
    "balancer": {"tls": {"secret": "public", "only": True}},
    "common": {"podSpec": {"nodeSelector": {"a": "b"}}, "env": [{"name": "A", "value": "b"}], "podLabels": {"c": "d"}},
    "settings": {"log-days": 7, "controller": {"down-window-ms": 86400000, "unit-price": 0.000001}},
    "monitoring": {"podMonitor": True, "rules": True, "dashboard": True, "labels": {"release": "true"}},
}


def objects_in(text):
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(text) if one}


def template(values, check=True):
    command = ("helm", "template", "zef", chart, "--namespace", "zef", "--values", "-")
    return call(*command, stdin=json.dumps(merged(least, values)), check=check)


def rendered(values):
    return objects_in(template(values).stdout)


def container_of(workload):
    return workload["spec"]["template"]["spec"]["containers"][0]


class Chart(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        call("kubectl", "create", "namespace", "zef")
        for mode in ("enforce", "warn"):
            call("kubectl", "label", "namespace", "zef", f"pod-security.kubernetes.io/{mode}=restricted")

    def assert_admitted(self, objects):
        """With no warning either, such as that of Pod Security. The cluster lacks the Prometheus Operator's kinds."""
        own = [one for one in objects.values() if not one["apiVersion"].startswith("monitoring.")]
        apply = ("kubectl", "apply", "--dry-run=server", "--validate=strict", "--warnings-as-errors", "-f", "-")
        call(*apply, stdin=yaml.safe_dump_all(own))

    def test_the_api_server_and_the_program_accept_every_mode(self):
        call("helm", "lint", "--strict", chart, "--values", "-", stdin=json.dumps(merged(least, everything)))
        modes = [{}, everything, merged(everything, {"worker": {"mode": "pool"}})]
        modes += [
            {"key": {"uri": uri}} for uri in ("pkcs11:token=a;object=b?module-path=/c.so", "awskms://eu-west-1/k")
        ]
        for values in modes:
            with self.subTest(values):
                objects = rendered(values)
                self.assert_admitted(objects)
                path = os.path.join(self.folder, "zef.toml")
                with open(path, "w") as file:
                    file.write(objects["ConfigMap", "zef-config"]["data"]["zef.toml"])
                done("config", "check", path, "--syntax-only")

    def test_text_stays_text(self):
        text = 'a "b" \\ \n[c] # {{ d }} <é>'
        objects = rendered(merged(everything, {"settings": {"gateway": {"faucet": text}}}))
        settings = tomllib.loads(objects["ConfigMap", "zef-config"]["data"]["zef.toml"])
        self.assertEqual((settings["gateway"]["faucet"], settings["store"]), (text, everything["store"]["url"]))
        with open(os.path.join(source, "deploy/monitoring/rules.yml")) as file:
            self.assertEqual(objects["PrometheusRule", "zef-alerts"]["spec"], yaml.safe_load(file))
        self.assertIn("panels", json.loads(objects["ConfigMap", "zef-dashboard"]["data"]["zef.json"]))

    def test_the_anchor_reaches_the_servers_and_the_job(self):
        objects = rendered(everything)
        settings = tomllib.loads(objects["ConfigMap", "zef-config"]["data"]["zef.toml"])
        self.assertEqual(settings["anchor"], "s3://other/$(a)")
        self.assertIn("--anchor=s3://other/$$(a)", container_of(objects["Job", "zef-init"])["args"])

    def test_a_missing_anchor_is_refused_unless_the_operator_accepts_the_risk(self):
        unanchored = {"store": {"anchor": ""}}
        accepted = unanchored | {"settings": {"accept-rollback-risk": True}, "init": {"enabled": True, "index": 0}}
        for values, words in [
            (unanchored, "store.anchor is empty"),
            (unanchored | {"settings": {"accept-rollback-risk": False}}, "store.anchor is empty"),
            (unanchored | {"settings": {"worker": accepted["settings"]}}, "store.anchor is empty"),
            ({"store": {"anchor": "s3://bucket/anchor"}}, "store.anchor is in the store's bucket"),
        ]:
            with self.subTest(values):
                self.assertIn(words, template(values, check=False).stderr)
        rendered({"store": {"url": "azure://zef/a?account=a", "anchor": "azure://zef/a?account=b"}})
        self.assertIn("--accept-rollback-risk", container_of(rendered(accepted)["Job", "zef-init"])["args"])
        path = os.path.join(self.folder, "accepted.toml")
        with open(path, "w") as file:
            file.write(text := rendered(accepted)["ConfigMap", "zef-config"]["data"]["zef.toml"])
        self.assertIs(tomllib.loads(text)["accept-rollback-risk"], True)
        done("config", "check", path, "--syntax-only")

    def test_wrong_values_are_named(self):
        for values, words in [
            ({"image": {"repository": ""}}, "set image.repository"),
            ({"store": {"id": ""}}, "set store.id"),
            ({"store": {"id": ""}, "init": {"enabled": True, "index": 0}}, "init.until"),
            ({"store": {"url": "file:///srv/zef"}}, "store/url"),
            ({"init": {"enabled": True}}, "set init.index"),
            ({"worker": {"min": 17}}, "greater than worker.max"),
            ({"worker": {"min": 1, "max": 1}}, "at least 2"),
            ({"worker": {"replicas": 3}}, "replicas"),
            ({"signers": {"enabled": True}}, "signers"),
            ({"balancer": {"tls": {"only": True}}}, "needs balancer.tls.secret"),
            ({"settings": {"store": "s3://other"}}, "use store.url"),
            ({"settings": {"anchor": "s3://other"}}, "store.anchor"),
            ({"store": {"url": "gcs://bucket"}}, "store.url has no credentials: add ?auth=identity"),
            ({"store": {"url": "gcs://a?auth=identity", "anchor": "gcs://b"}}, "store.anchor has no credentials"),
            ({"store": {"anchor": "s3://bucket"}}, "the store itself"),
            ({"store": {"anchor": "file:///srv/anchor"}}, "store/anchor"),
        ]:
            with self.subTest(values):
                outcome = template(values, check=False)
                self.assertNotEqual(outcome.returncode, 0)
                self.assertIn(words, outcome.stderr)

    def test_a_pod_mounts_only_the_secrets_of_its_role(self):
        def secrets_of(workload):
            volumes = [one["secret"] for one in workload["spec"]["template"]["spec"]["volumes"] if "secret" in one]
            return {item["key"] for volume in volumes for item in volume.get("items", []) if item["key"][-4:] != ".pem"}

        objects = rendered({"signer": {"enabled": True}, "worker": {"max": 2}})
        self.assertEqual(secrets_of(objects["StatefulSet", "zef-worker"]), {"w0.key", "w1.key"})
        self.assertEqual(secrets_of(objects["Deployment", "zef-controller"]), {"controller.key"})
        self.assertEqual(secrets_of(objects["Deployment", "zef-signer"]), {"signer.key", "validator.key", "passphrase"})

    def test_the_stores_identity_reaches_every_role_but_the_gateway(self):
        annotation, label = "azure.workload.identity/client-id", "azure.workload.identity/use"
        objects = rendered(merged(everything, {"common": {"serviceAccountAnnotations": {annotation: "1"}}}))
        self.assert_admitted(objects)
        pods = {
            name: one["spec"]["template"] for (_, name), one in objects.items() if "template" in one.get("spec", {})
        }
        labelled = {name for name, pod in pods.items() if pod["metadata"]["labels"].get(label) == "true"}
        annotated = {name for (_, name), one in objects.items() if annotation in one["metadata"].get("annotations", {})}
        self.assertEqual(set(pods) - labelled, {"zef-gateway"})
        self.assertEqual(annotated, labelled)
        self.assertNotIn(label, template(everything).stdout)


class Image(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.root = os.path.join(cls.folder, "root")
        with tarfile.open(os.environ["ZEF_IMAGE"]) as image:
            (manifest,) = json.load(image.extractfile("manifest.json"))
            cls.description = json.load(image.extractfile(manifest["Config"]))
            cls.settings = cls.description["config"]
            for layer in manifest["Layers"]:
                with tarfile.open(fileobj=io.BytesIO(image.extractfile(layer).read())) as files:
                    files.extractall(cls.root)

    def test_a_second_build_has_the_same_bytes(self):
        again = os.path.join(self.folder, "again.tar")
        call(os.path.join(source, "scripts/image"), zef, again, "--name", "localhost/zef:test")
        call("cmp", again, os.environ["ZEF_IMAGE"])

    def test_every_layer_has_a_history_entry(self):
        self.assertEqual(len(self.description["history"]), len(self.description["rootfs"]["diff_ids"]))

    def test_a_short_name_runs(self):
        short = os.path.join(self.folder, "short.tar")
        call(os.path.join(source, "scripts/image"), zef, short, "--name", "zef:short")
        call(os.path.join(source, "scripts/cluster"), "load", os.environ["ZEF_CLUSTER"], short)
        call(
            "kubectl",
            "run",
            "short",
            "--image=zef:short",
            "--image-pull-policy=Never",
            "--restart=Never",
            "--",
            "version",
        )
        self.addCleanup(call, "kubectl", "delete", "pod/short")
        call("kubectl", "wait", "pod/short", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=60s")

    def test_the_health_check_has_its_tools(self):
        gateway = Server("gateway", "--balancer", "127.0.0.1:1", "--listen", "127.0.0.1:0", err=f"{self.folder}/log")
        self.addCleanup(gateway.kill)
        inside = ("env", "-i", *self.settings["Env"], shutil.which("chroot"), "--userspec=10001:10001", self.root)
        check = (*inside, "health-check", gateway.ready()["client"], "/var/lib/zef/was-ready")
        call(*check)
        gateway.kill()
        self.assertEqual(call(*check, check=False).returncode, 1)

    def test_the_program_gets_private_files_from_variables_as_the_images_user(self):
        self.assertEqual(self.settings["User"], "10001:10001")
        inside = ("env", "SECRET=a b", "chroot", f"--userspec={self.settings['User']}", self.root)
        start = (*inside, "/usr/local/bin/with-files", "/var/lib/zef/passphrase=SECRET", "--")
        self.assertEqual(call(*start, "/bin/sh", "-c", "echo ${SECRET-gone}").stdout, "gone\n")
        call(
            *start,
            "/usr/local/bin/zef",
            "keys",
            "create",
            "/var/lib/zef/key",
            "--passphrase-file=/var/lib/zef/passphrase",
        )
        unset = call(*inside, "/usr/local/bin/with-files", "/tmp/a=MISSING", "--", "/bin/sh", check=False)
        self.assertIn("the variable MISSING, for the file /tmp/a, is empty or not set", unset.stderr)

    def test_it_trusts_public_authorities_and_states_every_licence(self):
        with open(os.path.join(self.root, "etc/ssl/certs/ca-certificates.crt")) as bundle:
            self.assertGreater(bundle.read().count("BEGIN CERTIFICATE"), 100)
        packages = os.listdir(os.path.join(self.root, "var/lib/dpkg/status.d"))
        self.assertLessEqual({"libc6", "libseccomp2", "libcurl4", "dash"}, set(packages))
        for package in (*packages, "zef", "nlohmann-json3-dev"):
            self.assertTrue(os.path.getsize(os.path.join(self.root, "usr/share/doc", package, "copyright")), package)
