"""Both clients pay through a platform that refuses or holds requests while it starts the validator."""

import concurrent.futures
import http.client
import http.server
import json
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
import unittest
import urllib.parse

from day_two import WALLET, Operators, config, page
from support import Network, done, remove, temporary_folder, wait_until

LIBRARY = os.path.join(os.environ["ZEF_SOURCE"], "sdk", "js", "src", "index.js")
PAY = """
const { Client, Key, Network } = await import(process.argv[1]);
const { readFile } = await import("node:fs/promises");
const [genesis, gateway, phrase, options] = process.argv.slice(2);
const client = new Client(await Network.fromGenesis(await readFile(genesis, "utf8")), [gateway], JSON.parse(options));
await client.pay({ from: "0", key: await Key.fromPhrase(phrase, 0), to: "1", amount: 100n, save() {} });
"""
PAUSE_SECONDS = 2
REFUSALS = [(429, {}), (500, {}), (502, {}), (503, {"Retry-After": PAUSE_SECONDS})]


class Platform(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(max(0, self.server.starts_at - time.monotonic()))
        self.server.requests.append((time.monotonic(), body))
        if self.server.refusals:
            status, headers = self.server.refusals.pop(0)
            data = b"<html>Starting</html>"
        else:
            gateway = http.client.HTTPConnection(self.server.gateway, timeout=30)
            gateway.request(self.command, self.path, body, dict(self.headers))
            response = gateway.getresponse()
            status, headers, data = (
                response.status,
                {name: response.getheader(name, "") for name in ("Content-Type", "Zef-Store")},
                response.read(),
            )
            gateway.close()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(data)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST

    def log_message(self, *_):
        pass


def start_platform(test, server_class):
    platform = server_class(("127.0.0.1", 0), Platform)
    platform.handle_error = lambda *_: None  # a client has given up a held request
    platform.refusals, platform.requests, platform.starts_at = [], [], 0
    threading.Thread(target=platform.serve_forever, daemon=True).start()
    test.addCleanup(platform.server_close)
    test.addCleanup(platform.shutdown)
    return platform


def pay_by_library(genesis, url, phrase, **options):
    arguments = [LIBRARY, genesis, url, phrase, json.dumps(options)]
    subprocess.run(["node", "--input-type=module", "-e", PAY, *arguments], check=True, timeout=60)


class ColdStart(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(self.folder, "--validators", "1", "--accounts", "2", "--workers", "1", "--gateway")
        self.addCleanup(self.net.kill)
        self.platform = start_platform(self, http.server.HTTPServer)
        self.platform.gateway = urllib.parse.urlsplit(self.net.line["validators"][0]["gateway"]).netloc
        self.platform.refusals = list(REFUSALS)
        self.url = f"http://127.0.0.1:{self.platform.server_port}"

    def expect_one_patient_payment(self):
        # The read is three concurrent queries, so two may be in flight when the pause begins.
        (paused, refused), *later = self.platform.requests[len(REFUSALS) - 1 :]
        during = {query[:10] for at, query in later if at < paused + PAUSE_SECONDS}  # without the nonce
        self.assertLessEqual(len(during), 2)
        self.assertNotIn(refused[:10], during)
        self.assertIn(refused[:10], [query[:10] for _, query in later], "a refused query is repeated")
        self.assertEqual(self.net.wallet("show", "0").json["accounts"][0]["next"], 1)

    def test_the_wallet(self):
        with open(os.path.join(self.net.dir, "network.json")) as text:
            network = json.load(text)
        network["validators"][0]["address"] = self.url
        path = os.path.join(self.folder, "hosted.json")
        with open(path, "w") as text:
            json.dump(network, text)
        done("wallet", "transfer", "0", "1", "100", "--dir", self.net.dir, "--network", path)
        self.expect_one_patient_payment()

    def test_the_library(self):
        pay_by_library(self.net.line["genesis"], self.url, self.net.wallet("phrase").json["phrase"], tries=1)
        self.expect_one_patient_payment()


class HeldRequests(Operators):
    def test_clients_and_status_wait_for_a_start_of_25_seconds(self):
        platform = start_platform(self, http.server.ThreadingHTTPServer)
        platform.gateway, url = self.new_address(), f"http://127.0.0.1:{platform.server_port}"
        done("validator", "init", "alpha", "--name", "alpha", "--address", url, "--workers", 1)
        done("genesis", "create", "alpha/descriptor.json", "--out", "genesis.json", "--accounts", 2, *WALLET)
        done("validator", "join", "alpha", "--genesis", "genesis.json")
        self.start("alpha", "--http-listen", platform.gateway)
        files = (*WALLET, "--genesis", "genesis.json", "--network", "network.json")
        phrase = done("wallet", "phrase", *files, "--json").json["phrase"]
        platform.starts_at = time.monotonic() + 25
        calls = [
            (pay_by_library, "genesis.json", url, phrase),
            (done, "wallet", "transfer", 1, 0, 5, *files),
            (done, "status", "--once", *config("alpha")),
            (done, "status", "--once", "--url", url, *config("alpha")),
            (done, "doctor", *config("alpha")),
        ]
        with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
            for call in [pool.submit(*it) for it in calls]:
                call.result()


class HostedPeer(Operators):
    def test_its_silence_delays_no_check_and_its_loss_is_noticed_when_the_quorum_needs_it(self):
        hosted = self.new_address()
        self.found_all("alpha", "beta", "gamma", "delta")
        for file in ("network.json", "alpha/network.json"):
            network = json.loads(pathlib.Path(file).read_text())
            network["validators"][3]["address"] = f"http://{hosted}"
            pathlib.Path(file).write_text(json.dumps(network))
        self.start("beta")
        gamma, delta = self.start("gamma"), self.start("delta", "--http-listen", hosted)
        for words in (["worker", "--name", "w0"], ["worker", "--name", "w1"], ["balancer"], ["controller"]):
            metrics = f"http://{self.serve(*words, *config('alpha')).line['metrics']}/metrics"
        wait_until(lambda: re.search(r'peer_votes{.*"delta".*} 1', page(metrics)), "delta is seen to vote")
        delta.process.send_signal(signal.SIGSTOP)
        self.assertIn("delta", done("doctor", "--timeout-s", 35, *config("alpha")).out)
        for server in (gamma, delta):
            server.kill()
        wait_until(lambda: re.search(r"zef_network_quorum{.*} 0", page(metrics)), "the quorum is reported lost")


if __name__ == "__main__":
    unittest.main()
