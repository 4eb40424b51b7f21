"""A validator on the cluster of ./run, and clients that load it.

The validator is a whole network by itself, so no quorum of others hides its faults from the clients.
"""
import itertools
import json
import os
import re
import subprocess
import sys
import threading
import time
import unittest
import urllib.error
import urllib.request

from buckets import Objects
from support import Server, done, remove, temporary_folder

source = os.environ["ZEF_SOURCE"]
chart = os.path.join(source, "deploy/helm/zef")
roles = ("worker", "balancer", "controller", "signer", "gateway")
payers = 4
sink = str(payers)
opening_balance = 1_000_000_000
patience = 600
refused = 4
# What the chart needs on this cluster.
local = {
    "image": {"repository": "localhost/zef", "tag": "test", "pullPolicy": "Never"},
    **{role: {"resources": {"requests": {"cpu": "10m", "memory": "32Mi"}}} for role in roles},
}
local["worker"]["max"] = 4
local["balancer"]["service"] = {"type": "ClusterIP"}


def call(*command, check=True, stdin=""):
    outcome = subprocess.run([str(word) for word in command], input=stdin, capture_output=True, text=True, timeout=900)
    assert not check or outcome.returncode == 0, f"{' '.join(map(str, command))}: {outcome.stdout}{outcome.stderr}"
    return outcome


def eventually(holds, what):
    end = time.monotonic() + patience
    while not (found := holds()):
        assert time.monotonic() < end, f"this did not happen in {patience} s: {what}"
        time.sleep(2)
    return found


def merged(base, changes):
    both = {**base, **changes}
    for key in base.keys() & changes.keys():
        if isinstance(base[key], dict):
            both[key] = merged(base[key], changes[key])
    return both


def guide_block(heading, language):
    """The first code block of that language below a heading of docs/operate/deploy.md."""
    with open(os.path.join(source, "docs/operate/deploy.md")) as page:
        return re.search(rf"# {heading}\n.*?```{language}\n(.*?)```", page.read(), re.S)[1]


def fetch(url, body=None, headers=None):
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers or {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise OSError(f"{url}: {error.code} {error.read()}") from None


class Load:
    """Each payer pays 1 about twice a second, and one reader asks the gateway. Nothing is retried here."""

    def __init__(self, shop, token, gateway):
        self.errors, self.paid, self.reads = [], [], []
        self.stopping = threading.Event()
        keys = itertools.count()

        def pay(payer):
            headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
            headers["Idempotency-Key"] = f"payment-{next(keys)}"
            answer = fetch(f"{shop}/v1/payments", {"from": str(payer), "to": sink, "amount": 1}, headers)
            if answer["status"] != "done":
                raise OSError(f"a payment is not done: {answer}")

        clients = [(self.paid, pay, payer) for payer in range(payers)]
        if gateway:
            clients.append((self.reads, fetch, f"{gateway}/v1/accounts/{sink}"))
        self.threads = [threading.Thread(target=self.repeat, args=client, daemon=True) for client in clients]
        for thread in self.threads:
            thread.start()

    def repeat(self, durations, request, argument):
        while not self.stopping.wait(0.5):
            began = time.monotonic()
            try:
                request(argument)
                durations.append(time.monotonic() - began)
            except Exception as error:
                self.errors.append(f"{time.strftime('%T')} {error!r}")

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()


class Scenario(unittest.TestCase):
    """Has a namespace with what docs/operate/deploy.md asks the operator to create."""

    maxDiff = None

    def setUp(self):
        self.began = time.monotonic()
        self.namespace = f"{type(self).__name__.lower()}-{os.urandom(2).hex()}"
        self.store = os.environ["ZEF_SEAWEEDFS_STORE"].replace("?", f"/{self.namespace}?")
        self.anchor = self.store.replace("s3://private/", "s3://anchor/")
        Objects(self.anchor).create_bucket()
        self.load = None
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.passphrase = ("--passphrase-file", self.path("passphrase"))
        self.addCleanup(self.delete_everything)
        self.addCleanup(self.show_after_a_failure)
        self.prepare()

    def prepare(self):
        self.write("passphrase", "secret")
        done("keys", "create", self.path("validator.key"), *self.passphrase)
        done("keys", "certificates", self.path("tls"), "--workers", 4)
        members = ("--validator", f"alpha:{self.path('validator.key')}", "--accounts", payers + 1)
        wallet = ("--wallet", self.path("wallet.sqlite"), *self.passphrase)
        done("genesis", "create", "--out", self.path("genesis.json"), *members, *wallet)
        self.network = done("genesis", "check", self.path("genesis.json"), "--json").json["network"]
        self.set_address("zef:7000")

        call("kubectl", "create", "namespace", self.namespace)
        call("kubectl", "label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")
        self.kubectl("create", "configmap", "zef-genesis", *self.files("genesis.json", "network.json"))
        self.create_secret("zef-key", *self.files("validator.key", "passphrase"))
        self.create_secret("zef-tls", *self.files("tls"))
        variables = (f"--from-literal={name}={value}" for name, value in os.environ.items() if name.startswith("AWS_"))
        self.create_secret("zef-store-credentials", *variables)

    def path(self, name):
        return os.path.join(self.folder, name)

    def files(self, *names):
        return [f"--from-file={self.path(name)}" for name in names]

    def write(self, name, text):
        with open(os.open(self.path(name), os.O_CREAT | os.O_WRONLY | os.O_TRUNC, 0o600), "w") as file:
            file.write(text)

    def set_address(self, address):
        validators = [{"index": 0, "name": "alpha", "address": address}]
        self.write("network.json", json.dumps({"network": self.network, "validators": validators}))

    def kubectl(self, *arguments, **options):
        return call("kubectl", "--namespace", self.namespace, *arguments, **options)

    def create_secret(self, name, *contents):
        """Or replaces it."""
        secret = self.kubectl("create", "secret", "generic", name, *contents, "--dry-run=client", "-o", "json").stdout
        self.kubectl("apply", "-f", "-", stdin=secret)

    def get(self, *what):
        return json.loads(self.kubectl("get", *what, "-o", "json").stdout)

    def pods(self, role):
        return self.get("pods", "-l", f"app.kubernetes.io/name=zef-{role}")["items"]

    def address_of(self, service):
        return self.get("service", service)["spec"]["clusterIP"]

    def publish_names(self):
        """Does the part of the cluster's DNS add-on."""
        with open(os.path.join(os.environ["ZEF_CLUSTER"], "names", self.namespace), "w") as hosts:
            for service in self.get("services")["items"]:
                if (address := service["spec"]["clusterIP"]) != "None":
                    hosts.write(f"{address} {service['metadata']['name']}.{self.namespace}.svc.cluster.local\n")

    def helm(self, values, release="zef", check=True):
        base = {
            **local,
            "store": {"url": self.store, "anchor": self.anchor, "credentialsSecret": "zef-store-credentials"},
            "init": {"enabled": True, "index": 0, "until": time.strftime("%F", time.gmtime(time.time() + 86400))},
        }
        command = ("helm", "upgrade", "--install", release, chart, "--namespace", self.namespace, "--timeout", "10m")
        outcome = call(*command, "--values", "-", stdin=json.dumps(merged(base, values)), check=check)
        self.publish_names()
        return outcome

    def until(self, holds, what):
        """Fails at once if a container was restarted."""

        def checked():
            for pod in self.get("pods")["items"]:
                restarts = sum(container["restartCount"] for container in pod["status"].get("containerStatuses", []))
                self.assertEqual(restarts, 0, f"{pod['metadata']['name']} was restarted")
            return holds()

        eventually(checked, what)

    def settle(self):
        """Waits until every rollout has ended and every old pod is gone."""

        def settled(one):
            if one["kind"] == "Pod":
                return "deletionTimestamp" not in one["metadata"]
            state = one["status"]
            counts = {state.get(count) for count in ("replicas", "updatedReplicas", "readyReplicas")}
            return state.get("observedGeneration") == one["metadata"]["generation"] and counts == {
                one["spec"]["replicas"]
            }

        self.until(lambda: all(map(settled, self.get("deployments,statefulsets,pods")["items"])), "all pods are ready")

    def status(self, *flags):
        return self.kubectl("exec", "deployment/zef-controller", "--", "zef", "status", *flags, check=False)

    def await_workers(self, count):
        def serving():
            outcome = self.status("--json")
            workers = json.loads(outcome.stdout).get("workers", []) if outcome.stdout else []
            shards = [worker["shards"] for worker in workers if worker["state"] == "serves"]
            return len(shards) == count and all(shards) and sum(shards) == 1024 and len(self.pods("worker")) == count

        self.until(serving, f"{count} workers serve all shards")

    def shell(self, commands):
        """Runs commands of the guide in the validator's directory and this namespace."""
        commands = re.sub(r"(-n|namespace) zef\b", rf"\1 {self.namespace}", commands).replace("PATH/TO", source)
        return call("env", "-C", self.folder, f"ANCHOR={self.anchor}", "bash", "-ec", commands)

    def stop_workers(self):
        """And the controllers, with the guide's command."""
        self.shell(guide_block("Add an anchor in the cluster", "sh").splitlines()[0])
        self.assertEqual(self.pods("worker") + self.pods("controller"), [])

    def pay(self):
        """Returns the number of payments so far."""
        self.set_address(f"{self.address_of('zef')}:7000")

        def received():
            shown = done("wallet", "show", sink, "--dir", self.folder, "--json").json
            return int(shown["accounts"][0]["balance"]) - opening_balance

        before = received()
        done("wallet", "transfer", 0, sink, 1, "--dir", self.folder)
        eventually(lambda: received() > before, "the credit reaches the recipient's shard")
        return received()

    def assert_backup_is_refused(self, backup, deploy):
        """Restores the store, and then puts the right one back. `deploy` creates the workers and controllers again."""

        def refuses(pod):
            (container,) = pod["status"].get("containerStatuses", [{"lastState": {}}])
            if end := container["lastState"].get("terminated"):
                self.assertEqual(end["exitCode"], refused, end)
                self.assertIn("the store is older than its anchor", end["message"])
            self.assertFalse(container.get("ready"), f"{pod['metadata']['name']} serves a restored store")
            return end

        store, anchor, paid = Objects(self.store), Objects(self.anchor), self.pay()
        self.stop_workers()
        right, anchored = store.backup(), anchor.backup()
        store.restore(backup)
        logs = store.keys("workers/")
        deploy()
        for role in ("worker", "controller"):
            eventually(lambda: (pods := self.pods(role)) and all(map(refuses, pods)), f"each {role} exits")
        self.assertEqual(store.keys("workers/"), logs, "a vote needs a slot in a write-ahead log")
        self.assertEqual(anchor.backup(), anchored)
        self.step("workers and controllers refused the restored store")

        self.stop_workers()
        store.restore(right)
        deploy()
        self.settle()
        self.assertEqual(self.pay(), paid + 1)
        self.step("the right store serves again")

    def start_load(self, address, gateway=None, **variables):
        self.set_address(address)
        self.environment = {**os.environ, **variables}
        token = os.urandom(32).hex()
        rights = {"invoices": False, "pay_from": [str(payer) for payer in range(payers)], "a_day": 1_000_000}
        self.write("tokens.json", json.dumps([{"name": "load", "token": token, **rights}]))
        serve = ("wallet", "serve", "--dir", self.folder, "--tokens", self.path("tokens.json"))
        self.shop = Server(*serve, err=self.path("shop.err"), env=self.environment)
        self.addCleanup(self.shop.kill)
        self.load = Load(self.shop.ready()["url"], token, gateway)
        self.addCleanup(self.load.stop)
        self.step("the load runs")

    def step(self, what):
        """Ends a step: the clients are still served, and have seen no error."""
        if load := self.load:
            paid = len(load.paid)
            eventually(lambda: load.errors or len(load.paid) >= paid + payers, "payments continue")
            self.assertEqual(load.errors, [], what)
            what += f": {len(load.paid)} payments, the slowest {max(load.paid):.1f} s; {len(load.reads)} reads"
        print(f"  {time.monotonic() - self.began:4.0f} s  {what}", file=sys.stderr, flush=True)

    def finish_load(self):
        self.load.stop()
        self.assertEqual(self.load.errors, [])
        self.shop.stop()

        def received():
            shown = done("wallet", "show", sink, "--dir", self.folder, "--json", env=self.environment).json
            return int(shown["accounts"][0]["balance"]) - opening_balance

        eventually(lambda: received() >= len(self.load.paid), "every payment has arrived")
        self.assertEqual(received(), len(self.load.paid))
        print(f"  all {len(self.load.paid)} payments arrived", file=sys.stderr)
        self.load = None

    def show_after_a_failure(self):
        result = self._outcome.result
        if not (failures := [text for test, text in result.failures + result.errors if test is self]):
            return
        print(*failures, file=sys.stderr)
        print(self.kubectl("get", "pods,hpa", "-o", "wide").stdout, file=sys.stderr)
        print(self.kubectl("get", "events", "--field-selector", "type=Warning").stdout[-4000:], file=sys.stderr)
        for pod in self.kubectl("get", "pods", "-o", "name").stdout.split():
            print(f"---- {pod}\n{self.kubectl('logs', pod, '--tail=15', check=False).stdout}", file=sys.stderr)

    def delete_everything(self):
        self.kubectl("delete", "hpa,deployments,statefulsets,replicasets,jobs", "--all", "--cascade=orphan")
        self.kubectl("delete", "pods", "--all", "--grace-period=1")
        call("kubectl", "delete", "namespace", self.namespace, "--wait=false")
