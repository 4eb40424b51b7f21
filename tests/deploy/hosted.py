"""The files of deploy/hosted match their providers' published schemas, and their commands start the program.

Run by `make hosted`. Nothing here reaches a provider: the schemas come with the packages, and the store is a directory.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

import cfnlint.api
import cfnlint.decode
import googleapiclient
import jsonschema
import yaml
from docs_shell import free_port
from support import Server, done, remove, temporary_folder, wait_until, zef

source = pathlib.Path(os.environ["ZEF_SOURCE"])
cloud_run, container_apps, fargate = (
    (source / "deploy/hosted" / name).read_text() for name in ("cloud-run.yaml", "container-apps.bicep", "fargate.yaml")
)


def google_faults(text):
    """Google publishes a discovery document, which is JSON Schema apart from its references and open objects."""
    document = pathlib.Path(googleapiclient.__file__).parent / "discovery_cache/documents/run.v1.json"

    def adapted(node):
        if isinstance(node.get("$ref"), str):
            return {"$ref": f"#/definitions/{node['$ref']}"}
        if "properties" in node and node.get("type") == "object":
            return {"type": "object", "properties": node["properties"], "additionalProperties": False}
        return node

    schemas = json.loads(document.read_text(), object_hook=adapted)["schemas"]
    checker = jsonschema.Draft7Validator({"definitions": schemas, "allOf": [{"$ref": "#/definitions/Service"}]})
    return [fault.message for fault in checker.iter_errors(yaml.safe_load(text))]


class Files(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(temporary_folder())
        cls.addClassCleanup(remove, cls.folder)

    def compile_bicep(self, text):
        """The ARM template, and the warnings: Bicep reports a property that Azure lacks as one."""
        (self.folder / "app.bicep").write_text(text)
        quiet = {**os.environ, "HOME": str(self.folder), "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1"}
        # What activating the environment would set.
        quiet |= {"CONDA_PREFIX": sys.prefix, "DOTNET_ROOT": f"{sys.prefix}/lib/dotnet"}
        command = ["bicep", "build", "--no-restore", "--stdout", self.folder / "app.bicep"]
        outcome = subprocess.run(command, capture_output=True, text=True, env=quiet)
        return json.loads(outcome.stdout or "{}"), outcome.stderr


class Schemas(Files):
    def test_cloud_run(self):
        self.assertEqual(google_faults(cloud_run), [])
        self.assertIn("periodSecs", str(google_faults(cloud_run.replace("periodSeconds", "periodSecs"))))

    def test_container_apps(self):
        template, warnings = self.compile_bicep(container_apps)
        self.assertEqual(warnings, "")
        self.assertIn("resources", template)
        self.assertIn("mostReplicas", self.compile_bicep(container_apps.replace("maxReplicas", "mostReplicas"))[1])

    def test_fargate(self):
        self.assertEqual(cfnlint.api.lint(fargate), [])
        self.assertIn("StopTime", str(cfnlint.api.lint(fargate.replace("StopTimeout", "StopTime"))))


class Commands(Files):
    newcomer = "false"

    def setUp(self):
        self.home = pathlib.Path(temporary_folder())
        self.addCleanup(remove, self.home)
        store, self.anchor = f"file://{self.home}/store", f"file://{self.home}/anchor"
        os.close(os.open(self.home / "passphrase", os.O_CREAT, 0o600))
        (self.home / "passphrase").write_text("a secret\n")
        secret = ("--passphrase-file", self.home / "passphrase")
        genesis = self.home / "genesis.json"
        done("keys", "create", self.home / "validator.key", *secret)
        done("keys", "certificates", self.home / "tls")
        key = self.home / "validator.key"
        done("genesis", "create", "--out", genesis, "--validator", f"alpha:{key}", "--account", f"{key}:1000")
        done("store", "init", "--genesis", genesis, "--validator", 0, "--store", store, "--anchor", self.anchor)
        network = done("genesis", "check", genesis, "--json").json["network"]
        validators = [{"index": 0, "name": "alpha", "address": "127.0.0.1:1"}]
        (self.home / "network.json").write_text(json.dumps({"network": network, "validators": validators}))
        self.pin(store)

    def pin(self, store):
        self.settings = {"ZEF_STORE": store, "ZEF_STORE_ID": done("store", "id", "--store", store).out.strip()}

    def assert_serves(self, command, variables):
        """Runs a container's command with the variables that it names, loopback ports and a directory of its own."""
        self.assertLessEqual(set(self.settings), set(variables))
        own = pathlib.Path(temporary_folder())
        self.addCleanup(remove, own)
        environment = {"PATH": f"{source}/deploy/image:{os.path.dirname(zef)}", "PORT": "0", **self.settings}
        if "ZEF_NEWCOMER" in variables:
            environment["ZEF_NEWCOMER"] = self.newcomer
        if "ZEF_ANCHOR" in variables:  # a role that needs it does not start without it
            environment["ZEF_ANCHOR"] = self.anchor
        for name, variable in re.findall(r"^/var/lib/zef/(\S+)=(\w+)$", "\n".join(command), re.M):
            self.assertIn(variable, variables)
            environment[variable] = next(self.home.rglob(name)).read_text()
        if "validator" in command:
            command = [*command, "--http-listen=127.0.0.1:0"]
        words = [re.sub(r"0\.0\.0\.0:\d+", "127.0.0.1:0", word).replace("/var/lib/zef", str(own)) for word in command]
        with open(own / "output", "w") as output:
            process = subprocess.Popen(words, env=environment, stdout=output, stderr=output)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        wait_until(lambda: process.poll() is not None or '"ready":true' in (own / "output").read_text(), "it starts")
        self.assertIsNone(process.poll(), (own / "output").read_text())
        return json.loads(re.search(r'^.*"ready":true.*$', (own / "output").read_text(), re.M)[0])

    def test_cloud_run(self):
        (container,) = yaml.safe_load(cloud_run)["spec"]["template"]["spec"]["containers"]
        self.assert_serves(container["command"] + container["args"], [one["name"] for one in container["env"]])

    def test_container_apps(self):
        resources = self.compile_bicep(container_apps)[0]["resources"]
        (app,) = (one for one in resources if one["type"] == "Microsoft.App/containerApps")
        (container,) = app["properties"]["template"]["containers"]
        self.assert_serves(container["command"] + container["args"], [one["name"] for one in container["env"]])

    def test_fargate(self):
        resources = cfnlint.decode.decode_str(fargate)[0]["Resources"]
        for role in ("Worker", "Controller", "Balancer"):
            (container,) = resources[f"{role}Task"]["Properties"]["ContainerDefinitions"]
            variables = [one["Name"] for one in container["Environment"] + container.get("Secrets", [])]
            ready = self.assert_serves([*container["EntryPoint"], *container["Command"]], variables)
            if role != "Balancer":  # which the load balancer probes
                _, program, address, _ = container["HealthCheck"]["Command"]
                self.assertIn(f"--metrics=0.0.0.0:{address.split(':')[1]}", container["Command"])
                subprocess.run([source / "deploy/image" / program, ready["metrics"], self.home / role], check=True)


class NewcomerCommands(Commands):
    newcomer = "True"  # as Azure spells it

    def setUp(self):
        super().setUp()
        genesis = ("--genesis", self.home / "genesis.json")
        key, secret = self.home / "validator.key", ("--passphrase-file", self.home / "passphrase")
        stores = ("--store", self.settings["ZEF_STORE"], "--anchor", self.anchor)
        founder = Server("validator", *genesis, *stores, "--key", key, *secret)
        self.addCleanup(founder.kill)
        network = self.home / "network.json"
        network.write_text(network.read_text().replace("127.0.0.1:1", founder.ready()["client"]))
        key.unlink()
        done("keys", "create", key, *secret)
        store, self.anchor = f"file://{self.home}/store-2", f"{self.anchor}-2"
        stores = ("--store", store, "--anchor", self.anchor)
        done("store", "init", *genesis, *stores, "--validator", 0, "--newcomer", "--network", network)
        self.pin(store)


class HealthCheck(Files):
    def test_a_live_process_must_have_been_ready_once(self):
        address = f"127.0.0.1:{free_port([])}"
        waiting = Server("balancer", "--store", f"file://{self.folder}/none", "--wait-for-store", "--metrics", address)
        self.addCleanup(waiting.kill)

        def check():
            command = [source / "deploy/image/health-check", address, self.folder / "was-ready"]
            return subprocess.run(command, capture_output=True, text=True)

        wait_until(lambda: "error: 503" in check().stderr, "the server listens")
        self.assertEqual(check().returncode, 1)
        (self.folder / "was-ready").touch()
        self.assertEqual(check().returncode, 0)


if __name__ == "__main__":
    unittest.main()
