"""The files of deploy/hosted match their providers' published schemas, and their commands start the program.

Run by `make hosted`. Nothing here reaches a provider: the schemas come with the packages, and a bucket is a directory.
"""
import fnmatch
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import types
import unittest
import urllib.parse

import cfnlint.api
import cfnlint.decode
import googleapiclient
import jsonschema
import yaml
from ports import free_port
from support import Server, WAIVER, done, patience, remove, temporary_folder, wait_until, zef

source = pathlib.Path(os.environ["ZEF_SOURCE"])
cloud_run, container_apps, fargate = (
    (source / "deploy/hosted" / name).read_text() for name in ("cloud-run.yaml", "container-apps.bicep", "fargate.yaml")
)
guide = (source / "docs/operate/deploy.md").read_text()
refused = 4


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


def guide_commands(heading):
    return re.search(rf"## {heading}\n.*?```sh\n(.*?)```", guide, re.S)[1]


def last_parameters(heading, flag):
    """The NAME=VALUE pairs of the last deployment in a section of the guide."""
    return dict(re.findall(r"(\w+)='?([^\s']+)", guide_commands(heading).rpartition(f" {flag} ")[2]))


def evaluate_cloudformation(template, parameters):
    """Applies the functions, and drops what the conditions exclude. A resource is named by its logical id."""
    values = {name: one.get("Default", name) for name, one in template["Parameters"].items()} | parameters
    values |= {name: name.lower() for name in template["Resources"]}
    values |= {"AWS::Region": "eu-west-1", "AWS::Partition": "aws", "AWS::NoValue": None}

    def lookup(name):
        return f"arn:aws:s3:::{values[name[:-4]]}" if name in ("Store.Arn", "Anchor.Arn") else values.get(name, name)

    def holds(condition):
        return evaluate(template["Conditions"][condition])

    def evaluate(node):
        match node:
            case {"Ref": name}:
                return values[name]
            case {"Fn::GetAtt": name}:
                return lookup(name if isinstance(name, str) else ".".join(name))
            case {"Fn::Sub": text}:
                return re.sub(r"\$\{(.*?)\}", lambda found: lookup(found[1]), text)
            case {"Fn::If": [condition, yes, no]}:
                return evaluate(yes if holds(condition) else no)
            case {"Fn::Not": [operand]}:
                return not evaluate(operand)
            case {"Fn::Equals": [left, right]}:
                return evaluate(left) == evaluate(right)
            case {"Condition": condition} if not holds(condition):
                return None
            case dict():
                return {key: value for key, one in node.items() if (value := evaluate(one)) is not None}
            case list():
                return [value for one in node if (value := evaluate(one)) is not None]
        return node

    assert set(parameters) <= set(template["Parameters"]), parameters
    return evaluate(template)


def evaluate_arm(template, parameters, text):
    """One string of an ARM template. Its expressions are also Python, apart from `if`."""
    assert set(parameters) <= set(template["parameters"]), parameters
    if not (isinstance(text, str) and text.startswith("[")):
        return text
    values = {name: one.get("defaultValue") for name, one in template["parameters"].items()} | parameters
    functions = {
        "parameters": lambda name: evaluate_arm(template, parameters, values[name]),
        "variables": lambda name: evaluate_arm(template, parameters, template["variables"][name]),
        "format": str.format,
        "string": str,
        "empty": lambda value: not value,
        "if_": lambda condition, yes, no: yes if condition else no,
        "uniqueString": lambda *_: "u" * 13,
        "resourceGroup": lambda: types.SimpleNamespace(id="group"),
    }
    return eval(re.sub(r"\bif\(", "if_(", text[1:-1]), {"__builtins__": {}}, functions)


def bucket_of(url):
    """On Azure, the storage account, because backups cover all its containers."""
    parts = urllib.parse.urlsplit(url)
    return urllib.parse.parse_qs(parts.query).get("account", [parts.netloc])[0]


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


class CloudRun:
    """A platform's file, deployed with the guide's steps. `deploy` returns each container's command and variables."""

    def create(self):
        """Returns the URLs of the store and the anchor."""
        commands = guide_commands("Cloud Run")
        urls = re.findall(r"gcs://\S+identity", commands)
        granted = re.search(r"for bucket in (.*); do\n.*buckets create.*\n.*\n.*add-iam-policy-binding", commands)
        self.assertEqual([f"gs://{bucket_of(url)}" for url in urls], granted[1].split())
        return urls

    def deploy(self, store_id, newcomer=False):
        text = cloud_run.replace("STORE_ID_HEX", f'"{store_id}"')
        if newcomer:
            text = text.replace('ZEF_NEWCOMER, value: "false"', 'ZEF_NEWCOMER, value: "true"')
        (container,) = yaml.safe_load(text)["spec"]["template"]["spec"]["containers"]
        return [(container["command"] + container["args"], {one["name"]: one.get("value") for one in container["env"]})]


class ContainerApps:
    template = None

    def resources(self, kind):
        ContainerApps.template = self.template or self.compile_bicep(container_apps)[0]
        return [one for one in self.template["resources"] if one["type"].endswith(kind)]

    def create(self):
        def each(kind, field):
            return [evaluate_arm(self.template, {}, one[field]) for one in self.resources(kind)]

        accounts, containers = each("/storageAccounts", "name"), each("/containers", "name")
        urls = [evaluate_arm(self.template, {}, self.template["outputs"][one]["value"]) for one in ("store", "anchor")]
        for url in urls:
            account, container = bucket_of(url), urllib.parse.urlsplit(url).netloc
            self.assertIn(account, accounts)
            self.assertRegex(account, r"^[a-z0-9]{3,24}$")
            self.assertIn(f"{account}/default/{container}", containers)
            scope = f"Microsoft.Storage/storageAccounts/{account}/blobServices/default/containers/{container}"
            self.assertIn(scope, each("/roleAssignments", "scope"))
        return urls

    def deploy(self, store_id, newcomer=False):
        parameters = last_parameters("Azure Container Apps", "-p") | {"storeId": store_id, "newcomer": newcomer}
        (app,) = self.resources("/containerApps")
        (container,) = app["properties"]["template"]["containers"]
        variables = {
            one["name"]: evaluate_arm(self.template, parameters, one["value"]) if one["name"][:4] == "ZEF_" else None
            for one in container["env"]
        }
        return [(container["command"] + container["args"], variables)]


class Fargate:
    template = cfnlint.decode.decode_str(fargate)[0]

    def create(self):
        stack = evaluate_cloudformation(self.template, {})
        urls = [stack["Outputs"][name]["Value"] for name in ("Store", "Anchor")]
        buckets = {name.lower(): one for name, one in stack["Resources"].items() if one["Type"] == "AWS::S3::Bucket"}
        for url in urls:
            self.assertEqual(buckets[bucket_of(url)]["DeletionPolicy"], "Retain")
            self.assertNotIn("VersioningConfiguration", buckets[bucket_of(url)]["Properties"])
        return urls

    def deploy(self, store_id, newcomer=False):
        parameters = last_parameters("ECS Fargate", "--parameter-overrides")
        parameters |= {"StoreId": store_id, "Newcomer": json.dumps(newcomer)}
        resources = evaluate_cloudformation(self.template, parameters)["Resources"]
        containers = []
        for role in ("Worker", "Controller", "Balancer"):
            (container,) = resources[f"{role}Task"]["Properties"]["ContainerDefinitions"]
            variables = {
                one["Name"]: one.get("Value") for one in container["Environment"] + container.get("Secrets", [])
            }
            for url in filter(None, map(variables.get, ("ZEF_STORE", "ZEF_ANCHOR"))):
                self.assert_may_use(resources["TaskRole"], url)
            containers.append(([*container["EntryPoint"], *container["Command"]], variables))
        return containers

    def assert_may_use(self, role, url):
        parts = urllib.parse.urlsplit(url)
        grants = [one for policy in role["Properties"]["Policies"] for one in policy["PolicyDocument"]["Statement"]]
        needs = {f"s3:{verb}Object": f"{parts.path}/key" for verb in ("Get", "Put", "Delete")}
        settings = ("BucketVersioning", "LifecycleConfiguration", "BucketObjectLockConfiguration")
        needs |= {"s3:ListBucket": ""} | {f"s3:Get{setting}": "" for setting in settings}
        for action, path in needs.items():
            patterns = [one["Resource"] for one in grants if action in one["Action"]]
            resource = f"arn:aws:s3:::{parts.netloc}{path}"
            self.assertTrue(any(fnmatch.fnmatchcase(resource, one) for one in patterns), (action, resource))


class Deployment:
    """Tests of every platform."""

    def setUp(self):
        self.home = pathlib.Path(temporary_folder())
        self.addCleanup(remove, self.home)
        os.close(os.open(self.home / "passphrase", os.O_CREAT, 0o600))
        (self.home / "passphrase").write_text("a secret\n")
        self.secret = ("--passphrase-file", self.home / "passphrase")
        self.genesis, self.key = self.home / "genesis.json", self.home / "validator.key"
        done("keys", "create", self.key, *self.secret)
        done("keys", "certificates", self.home / "tls")
        wallet = ("--accounts", 2, "--balance", 1_000_000, "--wallet", self.home / "wallet.sqlite", *self.secret)
        done("genesis", "create", "--out", self.genesis, "--validator", f"alpha:{self.key}", *wallet)
        self.publish("127.0.0.1:1")
        store, anchor = self.create()
        self.assertNotEqual(bucket_of(store), bucket_of(anchor))
        self.store, self.anchor = self.stand_in(store), self.stand_in(anchor)
        self.bucket = self.home / "buckets" / bucket_of(store)

    def stand_in(self, url):
        return url and f"file://{self.home}/buckets/{bucket_of(url)}{urllib.parse.urlsplit(url).path}"

    def publish(self, address):
        network = done("genesis", "check", self.genesis, "--json").json["network"]
        validators = [{"index": 0, "name": "alpha", "address": address}]
        (self.home / "network.json").write_text(json.dumps({"network": network, "validators": validators}))

    def initialise(self, store, *flags):
        """Returns the store's id."""
        done("store", "init", "--key-is-unused", "--genesis", self.genesis, "--validator", 0, "--store", store, *flags)
        return done("store", "id", "--store", store).out.strip()

    def launch(self, command, variables):
        """Runs a container's command with its variables, loopback ports and a directory of its own.

        Returns once the process is ready or has exited.
        """
        own = pathlib.Path(temporary_folder())
        self.addCleanup(remove, own)
        environment = {"PATH": f"{source}/deploy/image:{os.path.dirname(zef)}", "PORT": "0"}
        self.assertNotIn(WAIVER, variables)
        if variables.get("ZEF_ANCHOR"):  # the directories that stand in for the two buckets share a device
            environment[WAIVER] = "true"
        for name, value in variables.items():
            if name.startswith("ZEF_"):
                environment[name] = self.stand_in(value) if name in ("ZEF_STORE", "ZEF_ANCHOR") else str(value)
        for name, variable in re.findall(r"^/var/lib/zef/(\S+)=(\w+)$", "\n".join(command), re.M):
            self.assertIn(variable, variables)
            environment[variable] = next(self.home.rglob(name)).read_text()
        if "validator" in command:
            command = [*command, "--http-listen=127.0.0.1:0"]
        words = [re.sub(r"0\.0\.0\.0:\d+", "127.0.0.1:0", word).replace("/var/lib/zef", str(own)) for word in command]
        # All workers stop together here, so none has a successor to wait for.
        words = [word for word in words if not word.startswith("--successor-wait-s")]
        with open(own / "output", "w") as output:
            process = subprocess.Popen(words, env=environment, stdout=output, stderr=output)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        process.output = (own / "output").read_text
        wait_until(lambda: process.poll() is not None or '"ready":true' in process.output(), "it starts")
        line = re.search(r'^.*"ready":true.*$', process.output(), re.M)
        process.ready = line and json.loads(line[0])
        return process

    def start(self, containers):
        processes = [self.launch(*container) for container in containers]
        for process in processes:
            self.assertIsNone(process.poll(), process.output())
        return processes

    def serve_a_payment(self, containers):
        """Starts and stops the containers. Returns the number of payments so far, and the first container's output."""
        processes = self.start(containers)
        front = processes[-1].ready
        self.publish(front.get("gateway") or front["client"])

        def balance():
            return int(done("wallet", "show", 1, "--dir", self.home, "--json").json["accounts"][0]["balance"])

        before = balance()
        done("wallet", "transfer", 0, 1, 1000, "--dir", self.home)
        wait_until(lambda: balance() > before, "the credit reaches the recipient's shard")
        paid = (balance() - 1_000_000) / 1000
        for process in reversed(processes):
            process.terminate()
            self.assertEqual(process.wait(patience), 0, process.output())
        return paid, processes[0].output()

    def test_a_restored_store_is_refused_and_the_right_one_serves_again(self):
        containers = self.deploy(self.initialise(self.store, "--anchor", self.anchor))
        self.assertEqual(self.serve_a_payment(containers)[0], 1)
        backup = shutil.copytree(self.bucket, self.home / "backup")
        self.assertEqual(self.serve_a_payment(containers)[0], 2)
        right = self.bucket.rename(self.home / "right")
        backup.rename(self.bucket)
        for command, variables in containers:
            if "balancer" not in command:  # which holds no key, and changes no state
                process = self.launch(command, variables)
                self.assertEqual((process.ready, process.poll()), (None, refused), process.output())
                self.assertIn("the store is older than its anchor", process.output())
        self.bucket.rename(backup)
        right.rename(self.bucket)
        self.assertEqual(self.serve_a_payment(containers)[0], 3)

    def test_nothing_starts_until_the_store_is_enrolled(self):
        containers = self.deploy(self.initialise(self.store))
        command, variables = containers[0]
        command = [word for word in command if word != "--wait-for-store"]  # which would await the enrolment
        self.assertEqual(self.launch(command, variables).poll(), refused)
        self.assertIn("no external anchor", self.launch(command, variables | {"ZEF_ANCHOR": ""}).output())
        done("store", "anchor", self.anchor, "--store", self.store)
        self.assertEqual(self.serve_a_payment(containers)[0], 1)

    def test_a_newcomer_starts(self):
        first = f"file://{self.home}/founder"
        store = ("--store", first, "--store-id", self.initialise(first))
        founder = Server("validator", "--genesis", self.genesis, *store, "--key", self.key, *self.secret)
        self.addCleanup(founder.kill)
        self.publish(founder.ready()["client"])
        self.key.unlink()
        done("keys", "create", self.key, *self.secret)
        joins = ("--anchor", self.anchor, "--newcomer", "--network", self.home / "network.json")
        processes = self.start(self.deploy(self.initialise(self.store, *joins), newcomer=True))
        self.assertTrue(all(process.ready for process in processes))


class OnCloudRun(CloudRun, Deployment, Files):
    pass


class OnContainerApps(ContainerApps, Deployment, Files):
    pass


class OnFargate(Fargate, Deployment, Files):
    def test_the_health_checks_pass(self):
        processes = self.start(self.deploy(self.initialise(self.store, "--anchor", self.anchor)))
        for role, process in zip(("Worker", "Controller"), processes):  # the load balancer probes the balancers
            (container,) = self.template["Resources"][f"{role}Task"]["Properties"]["ContainerDefinitions"]
            _, program, address, _ = container["HealthCheck"]["Command"]
            self.assertIn(f"--metrics=0.0.0.0:{address.split(':')[1]}", container["Command"])
            subprocess.run([source / "deploy/image" / program, process.ready["metrics"], self.home / role], check=True)

    def test_a_bucket_of_the_operator_replaces_the_stacks(self):
        stack = evaluate_cloudformation(
            self.template, {"StoreId": "0" * 32, "AnchorBucket": "own", "StoreSuffix": "-2"}
        )
        url = "s3://own/anchor-2?region=eu-west-1"
        self.assertEqual(stack["Outputs"]["Anchor"]["Value"], url)
        (container,) = stack["Resources"]["WorkerTask"]["Properties"]["ContainerDefinitions"]
        self.assertIn({"Name": "ZEF_ANCHOR", "Value": url}, container["Environment"])
        self.assert_may_use(stack["Resources"]["TaskRole"], url)


class HealthCheck(Files):
    def test_a_live_process_must_have_been_ready_once(self):
        address = f"127.0.0.1:{free_port()}"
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
