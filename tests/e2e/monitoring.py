"""Monitoring of a running network, with a real Prometheus: every metric is exported, and faults fire alerts.

$PROMETHEUS is a directory with prometheus and promtool (scripts/setup test).
"""
import http.server
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
import unittest

from monitored import Prometheus, get, shipped, source
from ports import free_port
from support import Network, Server, done, own_mounts, patience, remove, run, temporary_folder, wait_until, zef
from support import end_pack_files

programs = os.environ["PROMETHEUS"]


def text_of(name):
    return (shipped / name).read_text()


class Rules(unittest.TestCase):
    def test_rules_fire_when_they_shall_and_only_then(self):
        tests = list(source.glob("tests/monitoring/*_test.yml"))
        told = subprocess.run(
            [os.path.join(programs, "promtool"), "test", "rules", *tests],
            capture_output=True,
            text=True,
            timeout=patience,
        )
        self.assertEqual(told.returncode, 0, told.stdout + told.stderr)
        fired = re.findall(r"alertname: (\w+)\n +exp_alerts:", "".join(test.read_text() for test in tests))
        self.assertEqual(
            set(fired), set(re.findall(r"- alert: (\w+)", text_of("rules.yml"))), "each alert fires in a test"
        )

    def test_each_alert_has_its_runbook_and_each_runbook_its_alert(self):
        page = "docs/incidents/alerts.md"
        annotated, urgent = {}, set()
        for rule in text_of("rules.yml").split("- alert: ")[1:]:
            alert = rule.split()[0]
            anchor = "-".join(re.findall("[A-Z][a-z]*", alert.removeprefix("Zef"))).lower()
            self.assertEqual(re.findall(r"^ +runbook: (.*)$", rule, re.M), [f"{page}#{anchor}"], alert)
            annotated[anchor] = alert
            if "severity: page" in rule:
                urgent.add(alert)
        self.assertTrue(annotated)

        _, index, *sections = pathlib.Path(source, page).read_text().split("\n## ")
        described = {}
        for section in sections:
            heading, first_word = re.match(r"(.*)\s+(\S+)", section).groups()
            described[heading.lower().replace(" ", "-")] = first_word.strip("`")
        self.assertEqual(described, annotated, "each section starts with the name of its alert")

        rows = re.compile(r"^\| \[(\w+)\]\(#([\w-]+)\)", re.M)
        self.assertEqual({anchor: alert for alert, anchor in rows.findall(index)}, annotated, "the index is complete")
        self.assertEqual({alert for alert, _ in rows.findall(index.split("severity `ticket`")[0])}, urgent)


class Lender(http.server.BaseHTTPRequestHandler):
    """Lends keys for a store, as the service beside a container does, and is a store that is away."""

    end = int(time.time()) + 3600

    def do_GET(self):
        lends = self.path == "/keys"
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.end))
        keys = {"AccessKeyId": "K", "SecretAccessKey": "S", "Token": "T", "Expiration": until}
        self.send_response(200 if lends else 503)
        self.end_headers()
        if lends:
            self.wfile.write(json.dumps(keys).encode())

    do_PUT = do_GET

    def log_message(self, *_):
        pass


class Credentials(unittest.TestCase):
    def test_a_server_tells_when_its_lent_ones_end(self):
        lender = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Lender)
        threading.Thread(target=lender.serve_forever, daemon=True).start()
        self.addCleanup(lender.server_close)
        self.addCleanup(lender.shutdown)
        url = f"http://127.0.0.1:{lender.server_port}"
        page = f"127.0.0.1:{free_port()}"
        balancer = Server(
            "balancer",
            "--listen",
            "127.0.0.1:0",
            "--metrics",
            page,
            "--store",
            f"s3://bucket?endpoint={url}",
            env={**os.environ, "AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{url}/keys"},
        )
        self.addCleanup(balancer.kill)

        def told():
            try:
                figures = get(f"http://{page}/metrics")[1]
            except OSError:  # it does not listen yet
                return None
            return re.search(r"^zef_store_credentials_end_seconds\{[^}]*\} (\S+)", figures, re.M)

        self.assertEqual(float(wait_until(told, "the figure is there")[1]), Lender.end)


class Running(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.disk = os.path.join(cls.folder, "stores", "validator-1")
        os.makedirs(cls.disk)
        if "ZEF_OWN_MOUNTS" in os.environ:
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "zef-e2e", cls.disk], check=True)
            cls.addClassCleanup(subprocess.run, ["umount", "--lazy", cls.disk], check=False)
        flags = ("--accounts", 4, "--workers", 1, "--store", f"file://{cls.folder}/stores", "--no-healing")
        cls.network = Network(cls.folder, *flags)
        cls.addClassCleanup(cls.network.stop)
        cls.dir = cls.network.dir
        # As it is shipped, but quick: what is told after minutes is told at once, and a lag of three counts.
        rules = re.sub(r"for: \w+", "for: 0s", text_of("rules.yml")).replace("peer_behind) > 100", "peer_behind) > 2")
        cls.prometheus = Prometheus(cls.folder, rules, f"{cls.dir}/metrics.json")
        cls.addClassCleanup(cls.prometheus.kill)
        wait_until(lambda: len(cls.prometheus.query("up == 1")) == 12, "all processes are scraped")

    def addresses(self):
        with open(os.path.join(self.dir, "metrics.json")) as file:
            return [address for group in json.load(file) for address in group["targets"]]

    def readiness(self):
        return [get(f"http://{address}/readyz")[0] for address in self.addresses()]

    def test_1_every_query_of_the_dashboard_and_every_figure_of_a_rule_gives_data(self):
        done("wallet", "transfer", "--dir", self.dir, 0, 1, 5)
        expressions = []
        for panel in json.loads(text_of("dashboard.json"))["panels"]:
            for target in panel.get("targets", []):
                expressions.append(target["expr"].replace("$__rate_interval", "30s").replace("$validator", ".*"))
        expressions += sorted(set(re.findall(r"\b(?:zef|process)_\w+", text_of("rules.yml"))))
        self.assertGreater(len(expressions), 40)
        # What fees are worth is told to controllers that are started by hand: tests/e2e/costs.py looks at it. A folder
        # lends no credentials, and this network has no signer. audit_watch.py checks the auditor's metrics.
        elsewhere = re.compile(
            "zef_cost_fees_dollars_per_hour|zef_store_credentials_end_seconds|zef_signer_|zef_audit_"
        )
        missing = {one for one in expressions if not elsewhere.search(one)}

        def all_there():
            missing.difference_update([one for one in missing if self.prometheus.query(one)])
            return not missing

        try:
            wait_until(all_there, "every query gives data")
        except AssertionError:
            self.fail(f"without data: {missing}")

    def test_2_a_process_that_serves_is_healthy_and_ready(self):
        for address in self.addresses():
            self.assertEqual(get(f"http://{address}/healthz"), (200, "ok\n"))
            self.assertEqual(get(f"http://{address}/readyz"), (200, "serves\n"))
            self.assertEqual(get(f"http://{address}/elsewhere")[0], 404)
        wait_until(lambda: not self.prometheus.alerts(), "nothing is wrong")

    def test_2_status_names_where_each_process_tells(self):
        def told():
            status = run("status", "--dir", self.dir, "--json").json
            return sorted(process["metrics"] for process in status["processes"])

        self.assertEqual(
            wait_until(lambda: len(told()) == 3 and told(), "all stand in the register"), sorted(self.addresses()[:3])
        )

    def test_3_a_worker_that_is_killed_is_told(self):
        done("wallet", "transfer", "--dir", self.dir, 0, 1, 5)
        os.kill(self.network.line["validators"][0]["workers"][0]["pid"], signal.SIGKILL)
        alert = wait_until(lambda: self.prometheus.alerts().get("ZefWorkerCrashed"), "the crash is told")
        self.assertEqual(alert["labels"]["name"], "w0")

    def test_4_a_store_that_takes_no_writes_is_told(self):
        if "ZEF_OWN_MOUNTS" not in os.environ:
            self.skipTest("this machine lets us mount nothing, not even in a user namespace")

        def remount(how):  # again, while somebody is writing
            return subprocess.run(["mount", "-o", f"remount,{how}", self.disk], capture_output=True).returncode == 0

        end_pack_files(self.disk)
        done("wallet", "transfer", "--dir", self.dir, 0, 1, 6)
        wait_until(lambda: remount("ro"), "accepted no writes")
        try:
            payment = subprocess.Popen(
                [zef, "wallet", "transfer", "--dir", self.dir, "2", "3", "5"],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
            )
            self.addCleanup(payment.wait, patience)
            alert = wait_until(lambda: self.prometheus.alerts().get("ZefStoreTrouble"), "the store's trouble is told")
            self.assertEqual(alert["labels"]["validator"], "validator-1")
            # The controller may have told it first: the worker is not ready once it wanted to write, too.
            wait_until(lambda: 503 in self.readiness(), "a process is not ready")
            self.assertEqual(self.readiness().count(503), 1)
        finally:
            remount("rw")
        wait_until(lambda: "ZefStoreTrouble" not in self.prometheus.alerts(), "it is over")

    def test_5_a_validator_that_lags_is_told(self):
        with open(os.path.join(self.dir, "network.json")) as file:
            network = json.load(file)
        network["validators"][3]["address"] = "127.0.0.1:9"  # nobody listens there
        without = os.path.join(self.folder, "network.json")
        with open(without, "w") as file:
            json.dump(network, file)
        for _ in range(4):
            done("wallet", "transfer", "--dir", self.dir, "--network", without, 1, 2, 5)
        alert = wait_until(lambda: self.prometheus.alerts().get("ZefValidatorLags"), "the lag is told")
        self.assertEqual(alert["labels"]["peer"], "validator-3")
        page = os.path.join(self.folder, "status.html")
        status = run("status", "--dir", self.dir, "--json", "--html", page)
        self.assertEqual(status.status, 0, status)
        self.assertEqual([one["behind"] for one in status.json["network"]["validators"]], [0, 0, 0, 4])
        with open(page) as file:
            self.assertIn("validator-3", file.read())


if __name__ == "__main__":
    assert shutil.which("prometheus", path=programs), f"no prometheus in {programs}: run scripts/setup test"
    if "Rules" not in sys.argv[1:]:
        own_mounts()
    unittest.main(verbosity=2)
