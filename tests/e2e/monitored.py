"""What the tests of monitoring share: a real Prometheus, and a validator of separate processes."""
import json
import os
import pathlib
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from ports import free_port
from support import Server, done, pin, run

source = pathlib.Path(__file__).resolve().parents[2]
shipped = source / "deploy" / "monitoring"


def get(url):
    """Status and text."""
    try:
        with urllib.request.urlopen(url, timeout=10) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as refusal:
        return refusal.code, refusal.read().decode()


def write_private(path, text):
    with open(os.open(path, os.O_CREAT | os.O_WRONLY | os.O_TRUNC, 0o600), "w") as file:
        file.write(text)


def write_targets(folder, groups):
    """Replaces metrics.json, the list of scrape targets, in one step."""
    (folder / "targets").write_text(json.dumps(groups))
    (folder / "targets").rename(folder / "metrics.json")


class Prometheus:
    """With the shipped configuration, except for its intervals. $PROMETHEUS is the directory of the program."""

    def __init__(self, folder, rules, targets, interval="500ms", port=None):
        folder = pathlib.Path(folder)
        settings = (shipped / "prometheus.yml").read_text().replace("interval: 10s", f"interval: {interval}")
        (folder / "prometheus.yml").write_text(settings.replace("[metrics.json]", f"['{targets}']"))
        (folder / "rules.yml").write_text(rules)
        port = port or free_port()
        self.url = f"http://127.0.0.1:{port}/api/v1/"
        command = [
            os.path.join(os.environ["PROMETHEUS"], "prometheus"),
            f"--config.file={folder}/prometheus.yml",
            f"--storage.tsdb.path={folder}/data",
            f"--web.listen-address=127.0.0.1:{port}",
        ]
        with open(folder / "prometheus.log", "w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def ask(self, what, **parameters):
        try:
            status, text = get(self.url + what + "?" + urllib.parse.urlencode(parameters))
        except OSError:  # it does not listen yet
            return {}
        return json.loads(text)["data"] if status == 200 else {}

    def query(self, expression):
        return self.ask("query", query=expression).get("result", [])

    def alerts(self, states=("firing",), **labels):
        """By name."""
        return {
            alert["labels"]["alertname"]: alert
            for alert in self.ask("alerts").get("alerts", [])
            if alert["state"] in states and labels.items() <= alert["labels"].items()
        }


class Validator:
    """A network of one validator and a wallet, set up but not started."""

    passphrase = "open-sesame-7f3a"

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.folder.mkdir(exist_ok=True)
        self.servers = {}
        self.tls, self.genesis, self.network = (self.folder / name for name in ("tls", "genesis.json", "network.json"))
        self.store = f"file://{self.folder}/disk/store"
        write_private(self.folder / "passphrase", self.passphrase + "\n")
        secret = ("--passphrase-file", self.folder / "passphrase")
        wallet = ("--accounts", 2, "--wallet", self.folder / "wallet.sqlite")
        done(
            "genesis",
            "create",
            "--out",
            self.genesis,
            "--validators",
            1,
            "--keys-dir",
            self.folder / "keys",
            *wallet,
            *secret,
        )
        self.key_file = next((self.folder / "keys").iterdir())
        done("keys", "certificates", self.tls, "--workers", 1)
        done(
            "store",
            "init",
            "--key-is-unused",
            "--genesis",
            self.genesis,
            "--validator",
            0,
            "--workers",
            1,
            "--store",
            self.store,
        )
        self.key = ("--key", self.key_file, *secret, *pin(self.store))
        self.network_id = done("genesis", "check", self.genesis, "--json").json["network"]
        self.publish_address("127.0.0.1:1")
        self.inside = ("--store", self.store, "--tls", self.tls, "--genesis", self.genesis)

    def publish_address(self, address):
        validators = [{"index": 0, "name": "validator-0", "address": address}]
        self.network.write_text(json.dumps({"network": self.network_id, "validators": validators}))

    def serve(self, role, *arguments):
        self.servers[role] = Server(role, *arguments, err=self.folder / f"{role}.log")
        return self.servers[role].ready()

    def start(self):
        self.serve("worker", "--name", "w0", *self.inside, *self.key)
        self.publish_address(self.serve("balancer", "--listen", "127.0.0.1:0", "--store", self.store)["client"])
        self.serve("controller", "--workers-max", 1, *self.inside, "--network", self.network)

    def kill(self):
        for server in self.servers.values():
            server.kill()
        self.servers = {}

    def page(self, role, path):
        return get(f"http://{self.servers[role].line['metrics']}{path}")

    def pay(self):
        return run("wallet", "transfer", 0, 1, 5, "--dir", self.folder)

    def status(self, *flags):
        return run("status", *self.inside, "--network", self.network, *flags)

    def doctor(self, *flags):
        return run("doctor", *self.inside, "--network", self.network, *self.key, *flags)
