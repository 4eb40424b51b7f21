"""Both clients pay through a platform that answers by itself while it starts the validator."""

import http.client
import http.server
import json
import os
import subprocess
import threading
import time
import unittest
import urllib.parse

from support import Network, done, remove, temporary_folder

LIBRARY = os.path.join(os.environ["ZEF_SOURCE"], "sdk", "js", "src", "index.js")
PAY = """
const { Client, Key, Network } = await import(process.argv[1]);
const { readFile } = await import("node:fs/promises");
const [genesis, gateway, phrase] = process.argv.slice(2);
const client = new Client(await Network.fromGenesis(await readFile(genesis, "utf8")), [gateway], { tries: 1 });
await client.pay({ from: "0", key: await Key.fromPhrase(phrase, 0), to: "1", amount: 100n, save() {} });
"""
PAUSE_SECONDS = 2
REFUSALS = [(429, {}), (500, {}), (502, {}), (503, {"Retry-After": PAUSE_SECONDS})]


class Platform(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append((time.monotonic(), body))
        if self.server.refusals:
            status, headers = self.server.refusals.pop(0)
            data = b"<html>Starting</html>"
        else:
            gateway = http.client.HTTPConnection(self.server.gateway, timeout=30)
            gateway.request("POST", self.path, body, dict(self.headers))
            response = gateway.getresponse()
            status, headers, data = (
                response.status,
                {"Content-Type": response.getheader("Content-Type")},
                response.read(),
            )
            gateway.close()
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(data)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(data)

    def log_message(self, *_):
        pass


class ColdStart(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.net = Network(self.folder, "--validators", "1", "--accounts", "2", "--workers", "1", "--gateway")
        self.addCleanup(self.net.kill)
        self.platform = http.server.HTTPServer(("127.0.0.1", 0), Platform)
        self.platform.gateway = urllib.parse.urlsplit(self.net.line["validators"][0]["gateway"]).netloc
        self.platform.refusals, self.platform.requests = list(REFUSALS), []
        threading.Thread(target=self.platform.serve_forever, daemon=True).start()
        self.addCleanup(self.platform.server_close)
        self.addCleanup(self.platform.shutdown)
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
        arguments = [LIBRARY, self.net.line["genesis"], self.url, self.net.wallet("phrase").json["phrase"]]
        subprocess.run(["node", "--input-type=module", "-e", PAY, *arguments], check=True, timeout=60)
        self.expect_one_patient_payment()


if __name__ == "__main__":
    unittest.main()
