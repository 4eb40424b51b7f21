"""`zef validator`: it wakes for queries only, rests, yields to a second instance, and is reached over HTTPS."""
import concurrent.futures
import json
import os
import re
import shutil
import signal
import subprocess
import time
import unittest
import urllib.error
import urllib.request

from ports import free_port
from support import Network, Server, WAIVER, measure, patience, pin, remove, run, temporary_folder, wait_until


def get(url):
    try:
        with urllib.request.urlopen(url, timeout=patience) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


def status(server):
    return json.loads(get(server.line["gateway"] + "/v1/status")[1])


def metric(server, name):
    text = get(f"http://{server.line['metrics']}/metrics")[1]
    values = re.findall(rf"^{name}{{.*}} (\S+)$", text, re.MULTILINE)
    assert values, f"there is no metric {name}"
    return sum(map(float, values))


class Single(unittest.TestCase):
    """On the store of a validator that has run as separate processes, with two workers."""

    @classmethod
    def setUpClass(cls):
        folder = temporary_folder()
        cls.addClassCleanup(remove, folder)
        cls.original = Network(folder, "--validators", "1", "--accounts", "4", "--workers", "2")
        assert cls.original.stop() == 0, cls.original.errors()

    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        shutil.copytree(self.original.dir, self.path("net"))
        self.settings = {
            "store": "file://" + self.path("net/validator-0/store"),
            "genesis": self.path("net/genesis.json"),
            "key": self.path("net/validator-0/key"),
            "passphrase-file": self.path("net/passphrase"),
        }
        self.settings["store-id"] = pin(self.settings["store"])[1]
        self.flags = [word for name, value in self.settings.items() for word in (f"--{name}", value)]
        self.address = self.original.line["validators"][0]["address"]

    def path(self, name):
        return os.path.join(self.folder, name)

    def start(self, *arguments, **options):
        server = Server(*arguments, err=self.path("err"), **options)
        self.addCleanup(server.kill)
        server.ready()
        return server

    def publish(self, address):
        with open(self.path("net/network.json")) as file:
            network = json.load(file)
        network["validators"][0]["address"] = address
        with open(self.path("net/network.json"), "w") as file:
            json.dump(network, file)

    def pay(self, **options):
        paid = run("wallet", "transfer", "0", "1", "5", "--dir", self.path("net"), **options)
        self.assertEqual(paid.status, 0, paid)

    def test_wakes_to_list_the_accounts_of_a_key(self):
        with open(self.settings["genesis"]) as file:
            key = json.load(file)["accounts"][2]["owner"]
        server = self.start("validator", *self.flags, "--listen", self.address, "--http-listen", "127.0.0.1:0")
        code, body = get(f"{server.line['gateway']}/v1/owners/{key}/accounts")
        self.assertEqual(code, 200, body)
        self.assertEqual([it["account"] for it in json.loads(body)["pages"][0]["accounts"]], ["2"])

    def test_wakes_for_queries_only_and_rests_with_the_environment_alone(self):
        port = free_port()
        settings = {
            **self.settings,
            "listen": self.address,
            "rest-after-s": "1",
            "fee-period-ms": "50",
        }
        variables = {"ZEF_" + name.upper().replace("-", "_"): value for name, value in settings.items()}
        server = self.start("validator", env={**os.environ, **variables, "PORT": str(port)})
        self.assertEqual(server.line["gateway"], f"http://0.0.0.0:{port}")
        url = server.line["gateway"] = f"http://127.0.0.1:{port}"

        for wakes, address in enumerate([self.address, url + "/"]):
            requests = metric(server, "zef_store_requests_total")
            self.assertEqual(get(url + "/healthz"), (200, "ok\n"))
            self.assertEqual(get(url + "/readyz"), (200, "rests\n"))
            self.assertEqual(get(url + "/v1/accounts/no-such-account")[0], 400)
            self.assertEqual(
                status(server),
                {"mode": "single", "state": "resting", "cause": "", "wakes": wakes},
            )
            self.assertEqual(metric(server, "zef_store_requests_total"), requests)
            self.publish(address)
            self.pay()
            wait_until(lambda: status(server)["state"] == "resting", "the validator rests")
            self.assertGreater(metric(server, "zef_store_requests_total"), requests)
            if status(server)["wakes"] > wakes + 1:  # the wallet stalled for a second between two queries
                break
        self.assertEqual(server.stop(), 0, server.errors())
        self.assertIn(
            "the validator is at rest",
            run("logs", "--store", self.settings["store"]).out,
        )

        self.publish(self.address)
        net = Network(self.folder)
        self.addCleanup(net.kill)
        self.assertEqual(net.balance(1), 1_000_000_000 + 5 * (wakes + 1))

    def test_the_loser_of_two_instances_responds_with_503(self):
        first, second = (self.start("validator", *self.flags, "--listen", "off") for _ in range(2))
        self.publish(first.line["gateway"])
        self.pay()
        self.assertEqual(status(second)["wakes"], 0)
        self.publish(second.line["gateway"])
        self.pay()

        # Each back-off ends, so on a slow machine the checks may need several.
        def first_refuses():
            first.ask_to_stop(signal.SIGSTOP)
            time.sleep(1.2)  # after a pause of over a second, an instance checks whether it was replaced
            wait_until(
                lambda: get(second.line["gateway"] + "/v1/totals")[0] == 200,
                "the second instance serves",
            )
            first.ask_to_stop(signal.SIGCONT)
            code, text = get(first.line["gateway"] + "/v1/totals")
            return code == 503 and "another process" in text and get(first.line["gateway"] + "/readyz")[0] == 503

        wait_until(first_refuses, "the first instance backs off")
        self.assertGreater(metric(first, "zef_validator_failed_wakes_total"), 0)
        self.assertEqual((first.stop(), second.stop()), (0, 0), first.errors())

    def test_wallets_reach_it_over_https(self):
        request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=zef"
        files = ["-keyout", self.path("key"), "-out", self.path("pem")]
        subprocess.run(
            [
                "openssl",
                *request.split(),
                "-addext",
                "subjectAltName=IP:127.0.0.1",
                *files,
            ],
            capture_output=True,
            check=True,
        )
        certificate = [
            "--certificate",
            self.path("pem"),
            "--certificate-key",
            self.path("key"),
        ]
        url = self.start("validator", *self.flags, "--https", *certificate).line["gateway"]
        self.assertRegex(url, "^https://")
        trusting = {**os.environ, "SSL_CERT_FILE": self.path("pem")}
        self.publish(url)
        self.pay(env=trusting)
        gateway = self.start("gateway", "--balancer", url)
        self.assertEqual(get(gateway.line["gateway"] + "/v1/totals")[0], 504)
        self.assertIn("SSL_CERT_FILE", gateway.errors())

    def test_a_gateway_answers_what_is_in_flight_before_it_exits(self):
        validator = self.start("validator", *self.flags)
        gateway = self.start("gateway", "--balancer", validator.line["client"])
        url = gateway.line["gateway"]
        self.assertEqual(get(url + "/readyz")[0], 200)

        def refuses_connections():
            try:
                return not get(url + "/healthz")
            except OSError:
                return True

        validator.ask_to_stop(signal.SIGSTOP)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            response = pool.submit(get, url + "/v1/accounts/1")
            wait_until(
                lambda: metric(gateway, "zef_gateway_questions") == 1,
                "the query is in flight",
            )
            gateway.ask_to_stop()
            wait_until(refuses_connections, "the gateway stops listening")
            validator.ask_to_stop(signal.SIGCONT)
            self.assertEqual(response.result()[0], 200)
        self.assertEqual(gateway.process.wait(patience), 0)

    def test_refuses_to_start_with_wrong_settings(self):
        elsewhere = [
            "--store",
            "file://" + self.path("typo"),
            *self.flags[2:],
        ]
        for arguments, variables, code, words in [
            ([], {}, 2, "--store is required"),
            (self.flags, {"PORT": "http"}, 2, "PORT is 'http'"),
            ([*self.flags, "--https"], {}, 2, "need --certificate"),
            ([*self.flags, "--http-listen", "8080"], {}, 2, "--http-listen"),
            ([*self.flags[:-1], "0" * 32], {}, 4, "id"),
            (self.flags[:-2], {}, 4, "no store id is pinned"),
            (self.flags, {WAIVER: ""}, 4, "no external anchor"),
            (elsewhere, {}, 4, "this store has no id"),
        ]:
            outcome = run("validator", *arguments, env={**os.environ, **variables})
            self.assertEqual((outcome.status, outcome.out), (code, ""), outcome)
            self.assertIn(words, outcome.err)


class Hosted(unittest.TestCase):
    def test_drill(self):
        outcome = run("drill", "hosted", "--rounds", "1", "--wakes", "2", "--json", timeout=840, program=measure)
        self.assertEqual(outcome.status, 0, outcome)
        found = outcome.json
        for name in [
            "lost",
            "duplicated",
            "client_errors",
            "signed_twice",
            "garbage_left_of_that",
        ]:
            self.assertEqual(found[name], 0, name)
        self.assertEqual(
            (found["audit"], found["lost_votes"], found["store_requests_at_rest"]),
            ("clean", False, 0),
        )
        self.assertEqual(found["conflicts"], 5)
        self.assertGreater(found["garbage_after_the_load"], 0)
        self.assertLessEqual(found["permanent_objects"], 3 * found["lives"])
        self.assertLessEqual(found["round_trips_to_first_response"], 20)
        self.assertLess(found["dollars_per_month_s3-standard"], 0.25)


if __name__ == "__main__":
    unittest.main(verbosity=2)
