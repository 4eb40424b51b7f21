"""Clients that have only a gateway's URL and the network's ID: docs/reference/epoch-rules.md, H14."""

import http.server
import json
import os
import shutil
import subprocess
import threading
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from consent import NAMES, approve, await_status, propose, status
from day_two import Operators, config, page
from support import Network, done, patience, run, wait_until

FOUNDER = ("--wallet", "founder.sqlite", "--passphrase-file", "alpha.passphrase")
PASSPHRASE = ("--passphrase-file", "alpha.passphrase")
PAYEE = "3"
BINARY = "application/octet-stream"


def fetch(url, body=None, headers=None):
    """The status, content type and body of any response."""
    try:
        with urllib.request.urlopen(urllib.request.Request(url, body, headers or {}), timeout=patience) as response:
            return response.status, response.headers["Content-Type"], response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.headers["Content-Type"], error.read()
    except OSError:
        return 502, "text/plain", b""


class Proxy(http.server.ThreadingHTTPServer):
    """A URL in front of the gateway `target`. `lies` maps a path to a function that changes its body."""

    def __init__(self, target=None):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.target, self.lies, self.requests = target, {}, []
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        pass  # clients do not wait for every response


class Forwarder(http.server.BaseHTTPRequestHandler):
    def forward(self):
        proxy = self.server
        proxy.requests.append(f"{self.command} {self.path}")
        sent = self.rfile.read(int(self.headers["Content-Length"])) if self.command == "POST" else None
        headers = {"Accept": self.headers["Accept"] or "*/*", "Content-Type": BINARY}
        code, kind, body = fetch(proxy.target + self.path, sent, headers) if proxy.target else (502, "text/plain", b"")
        if code == 200 and self.path in proxy.lies:
            body = proxy.lies[self.path](body)
        self.send_response(code)
        for header in (("Content-Type", kind), ("Content-Length", len(body)), ("Access-Control-Allow-Origin", "*")):
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = forward

    def log_message(self, *arguments):
        pass


def redirecting_to(thief):
    """The lie that every contact is newer than it is, and names the thief's port."""

    def lie(directory):
        parts = directory.split(b"\x16http://127.0.0.1:")
        if len(parts) == 1:
            return directory
        # Such a gateway follows the time and a loopback address of 16 bytes.
        later = [part[:-17] + b"\x7f" + part[-16:] for part in parts[:-1]] + parts[-1:]
        return b"\x16http://127.0.0.1:".join([later[0], *(b"%d" % thief.server_port + it[5:] for it in later[1:])])

    return lie


class Scripts:
    """The SDK and the web wallet, in connect.mjs."""

    def __init__(self):
        chromium = shutil.which("chromium")
        assert chromium, "chromium is missing; run scripts/setup test"
        command = ["node", Path(__file__).resolve().with_name("connect.mjs")]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        self.process = subprocess.Popen(command, env={**os.environ, "CHROMIUM": chromium}, **pipes)

    def attempt(self, *step):
        print(json.dumps(step), file=self.process.stdin, flush=True)
        return json.loads(self.process.stdout.readline())

    def __call__(self, *step):
        outcome = self.attempt(*step)
        assert "result" in outcome, f"{step[0]}: {outcome}"
        return outcome["result"]

    def close(self):
        try:
            self.process.communicate(timeout=patience)
        finally:
            self.process.kill()


class Connecting(Operators):
    def setUp(self):
        self.scripts = Scripts()
        super().setUp()
        self.addCleanup(self.scripts.close)

    def proxy(self, target=None):
        proxy = Proxy(target)
        self.addCleanup(proxy.server_close)
        self.addCleanup(proxy.shutdown)
        return proxy

    def found_network(self, addresses=None):
        """Four validators, of which none runs yet. The phrase in `phrase` owns the accounts 0 to 3."""
        for name in NAMES:
            done(
                "validator",
                "init",
                name,
                "--name",
                name,
                "--address",
                (addresses or {}).get(name) or self.new_address(),
            )
        descriptors = [f"{name}/descriptor.json" for name in NAMES]
        done(
            "genesis", "create", *descriptors, "--out", "genesis.json", "--accounts", 4, "--balance", 10**7, *FOUNDER
        )
        for name in NAMES:
            self.id = done("validator", "join", name, "--genesis", "genesis.json", "--json").json["network"]
        self.save_phrase(*FOUNDER, "--genesis", "genesis.json", "--network", "alpha/network.json")

    def save_phrase(self, *wallet):
        self.phrase = done("wallet", "phrase", *wallet, "--json").json["phrase"]
        Path("phrase").touch(0o600)
        Path("phrase").write_text(self.phrase)

    def restore(self, wallet, url):
        flags = ("--wallet", wallet, *PASSPHRASE)
        done("wallet", "restore", "--network", url, "--id", self.id, "--phrase-file", "phrase", *flags)
        return flags

    def each_client_pays(self, url):
        """The command uses the default wallet, and the web wallet is served at the URL."""
        done("wallet", "create", "--network", url, "--id", self.id, *PASSPHRASE)
        key = done("wallet", "key", *PASSPHRASE).out.strip()
        done("wallet", "transfer", 0, f"key:{key}", 100_000, *self.restore("restored.sqlite", url))
        done("wallet", "sync", *PASSPHRASE)
        (account,) = done("wallet", "show", "--json").json["accounts"]
        self.account = account["account"]
        done("wallet", "transfer", self.account, PAYEE, 5, *PASSPHRASE)
        gateways = self.scripts("connect", url, self.id, self.phrase)
        self.scripts("pay", PAYEE)
        self.scripts("openWallet", url)
        self.scripts("payInBrowser", PAYEE)
        self.assert_received(url, 3)
        return gateways

    def assert_received(self, url, payments):
        def received():
            return json.loads(page(f"{url}/v1/accounts/{PAYEE}"))["state"]["received"]

        wait_until(lambda: received() >= payments, f"account {PAYEE} has {payments} credits")
        self.assertEqual(received(), payments)


class Mistakes(Connecting):
    def setUp(self):
        super().setUp()
        self.found_network()
        self.servers = {name: self.start(name) for name in NAMES}
        self.url = self.servers["alpha"].line["gateway"]
        wait_until(lambda: len(json.loads(page(f"{self.url}/v1/directory"))["contacts"]) == 4, "contacts are exchanged")

    def both_refuse(self, url, network_id, words, code=4, error="InvalidNetwork"):
        for command in (["create"], ["restore", "--phrase-file", "phrase"]):
            self.refused(code, words, "wallet", *command, "--network", url, "--id", network_id, *PASSPHRASE)
        self.assertEqual(list(Path().glob("wallet.sqlite*")), [])
        outcome = self.scripts.attempt("connect", url, network_id, self.phrase)
        self.assertEqual(outcome.get("error"), error, outcome)
        self.assertIn(words, outcome["message"])

    def test_a_wrong_id_or_a_lying_directory_gets_an_error_and_nothing_is_signed(self):
        other = os.urandom(32).hex()
        self.both_refuse(self.url, other, "does not serve the network with the ID")
        self.both_refuse(self.url, self.id[:-1], "64 hexadecimal digits", code=2)
        self.both_refuse(self.url, f"{self.id}:{other}", "does not lead to the epoch that the ID names")
        self.both_refuse(f"{self.url}/v1", self.id, "HTTP status 404", code=2)
        self.refused(2, "needs --id", "wallet", "create", "--network", self.url, *PASSPHRASE)
        self.refused(2, "needs --network with a gateway's URL", "wallet", "create", "--id", self.id, *PASSPHRASE)

        approve(propose("alpha", "--fees-by", 10), "beta", "gamma")
        await_status("alpha", "epoch 1 is swept", lambda it: it["swept"] == 1)
        liar, thief = self.proxy(self.url), self.proxy(self.url)
        for path, lie, words in [
            ("/v1/genesis", lambda it: it[:-1] + b"\1", "does not serve the network with the ID"),
            ("/v1/directory", lambda it: it[:-1], "is malformed"),
            ("/v1/directory", lambda it: bytes(32) + it[32:], "belongs to network 0000"),
            (
                "/v1/directory",
                lambda it: it.replace(b"alpha", b"thief"),
                "an epoch 1 that the committee has not adopted",
            ),
            ("/v1/directory", redirecting_to(thief), "a contact that its validator has not signed"),
        ]:
            with self.subTest(words):
                liar.lies = {path: lie}
                self.both_refuse(liar.url, self.id, words)
                self.assertIn(words, self.scripts("startPage", liar.url))
        liar.lies = {"/v1/directory": lambda it: it[:32] + b"\0\0"}
        self.both_refuse(liar.url, self.id, "lists too few validators", code=3, error="Unavailable")
        self.assertEqual([it for it in liar.requests if not it.startswith("GET")] + thief.requests, [])
        self.assertEqual(self.scripts("saved"), 0)
        self.assertEqual(json.loads(page(f"{self.url}/v1/totals"))["executed"], 0)

    def test_a_wallet_of_files_connects_once_and_then_needs_no_flags(self):
        self.refused(2, "remembers no network", "wallet", "transfer", 0, PAYEE, 5, *FOUNDER)
        self.refused(4, "--id names another", "wallet", "sync", "--network", self.url, "--id", "0" * 64, *FOUNDER)
        self.refused(
            2, "replaces --genesis", "wallet", "sync", "--network", self.url, "--genesis", "genesis.json", *FOUNDER
        )
        self.refused(2, "needs --id", "wallet", "sync", "--network", self.url, *FOUNDER)
        done("wallet", "sync", "--network", self.url, "--id", self.id, *FOUNDER)
        known = fetch(f"{self.url}/v1/genesis", headers={"If-None-Match": f'"{self.id}"'})
        self.assertEqual((known[0], known[2]), (304, b""))
        done("wallet", "transfer", 0, PAYEE, 5, *FOUNDER, "--genesis", "genesis.json", "--network", "network.json")
        self.servers["alpha"].stop()
        other_network = {**os.environ, "ZEF_DIR": "another-network"}
        done("wallet", "transfer", 0, PAYEE, 5, *FOUNDER, env=other_network)
        done("wallet", "sync", "--network", self.url, "--id", self.id, *FOUNDER)

        done("wallet", "backup", "wallet.sqlite", *FOUNDER)
        self.assertIn("both wallet.sqlite and ZEF_DIR", run("wallet", "phrase", *PASSPHRASE, env=other_network).err)
        self.refused(4, "already exists", "wallet", "create", "--network", self.url, "--id", self.id, *PASSPHRASE)
        done("wallet", "restore", "--wallet", "second.sqlite", "--phrase-file", "phrase", *PASSPHRASE)
        done("wallet", "transfer", 1, PAYEE, 5, "--wallet", "second.sqlite", *PASSPHRASE)
        done("wallet", "receipt", 0, 1, "--out", "receipt")
        beta = ("--network", self.servers["beta"].line["gateway"], "--id", self.id)
        for flags in ((), ("--offline",), beta):
            done("wallet", "verify", "receipt", *flags)
        done("wallet", "watch", PAYEE, "--once", *beta)


class Deployments(Connecting):
    def test_fleets_with_signers(self):
        net = Network(self.root, "--accounts", 4, "--balance", 10**7, "--workers", 2, "--gateway", "--signer")
        self.addCleanup(net.stop)
        self.id = net.line["network"]
        shutil.copy(net.line["passphrase_file"], "alpha.passphrase")
        self.save_phrase("--dir", net.dir)
        self.each_client_pays(net.line["gateway"])
        self.assertEqual(self.scripts("pay", PAYEE), [it["gateway"] for it in net.line["validators"]])

    def test_hosted_validators_that_no_client_has_started_yet(self):
        listeners = {name: self.new_address() for name in NAMES}
        self.found_network({name: f"http://{it}" for name, it in listeners.items()})
        for name in NAMES:
            self.start(name, "--http-listen", listeners[name], "--listen", "off")
        self.each_client_pays(f"http://{listeners['alpha']}")

    def test_a_separate_gateway_needs_only_the_configuration_and_outlives_its_validator(self):
        self.found_network()
        url = self.serve("gateway", *config("alpha")).line["gateway"]
        alpha = self.start("alpha", "--gateway-url", url)
        for name in NAMES[1:]:
            self.start(name)
        self.assertEqual(self.each_client_pays(url)[0], url)
        alpha.stop()
        done("wallet", "transfer", 0, PAYEE, 5, *self.restore("later.sqlite", url))

        Path("alpha/genesis.json").unlink()
        bare = self.serve("gateway", *config("alpha")).line["gateway"]
        self.refused(2, "that has the genesis", "wallet", "sync", "--network", bare, "--id", self.id, *FOUNDER)


class Replacements(Connecting):
    def serve_shop(self, wallet):
        """Returns the function that pays through a running `zef wallet serve`."""
        token = os.urandom(32).hex()
        Path("tokens.json").touch(0o600)
        Path("tokens.json").write_text(json.dumps([{"name": "a", "token": token, "pay_from": ["2"], "a_day": 10**6}]))
        url = self.serve("wallet", "serve", "--tokens", "tokens.json", *wallet).line["url"]

        def pay():
            body = json.dumps({"from": "2", "to": PAYEE, "amount": 5}).encode()
            headers = {"Authorization": f"Bearer {token}", "Idempotency-Key": os.urandom(8).hex()}
            response = fetch(f"{url}/v1/payments", body, {**headers, "Content-Type": "application/json"})
            self.assertEqual(response[0], 200, response)

        return pay

    def test_all_clients_follow_while_every_validator_is_replaced_and_one_directory_lies(self):
        self.found_network()
        thief, directories, servers, gateways = self.proxy(), {}, {}, {}

        def start(seat, directory):
            """The holder of the last seat serves queries, but lies in its directory."""
            liar = self.proxy() if seat == "delta" else None
            servers[seat] = self.start(directory, *(("--gateway-url", liar.url) if liar else ()))
            directories[seat], gateways[seat] = directory, servers[seat].line["gateway"]
            if liar:
                liar.target, liar.lies = gateways[seat], {"/v1/directory": redirecting_to(thief)}
                gateways[seat] = liar.url
            return liar

        liars = [start(name, name) for name in NAMES]
        first_url = gateways["alpha"]
        self.each_client_pays(first_url)
        pay_by_shop = self.serve_shop(self.restore("shop.sqlite", first_url))
        lasting = self.proxy(first_url)
        dormant, stranded = self.restore("dormant.sqlite", lasting.url), self.restore("stranded.sqlite", first_url)

        for epoch, seat in enumerate(NAMES, 1):
            old, outgoing, new, address = servers[seat], directories[seat], f"{seat}-2", self.new_address()
            key = done("validator", "init", new, "--name", seat, "--address", address, "--json").json["public_key"]
            proposer, *others = [it for it in directories.values() if it != outgoing]
            proposal = propose(proposer, "--replace", f"{seat}={key}@{address}", "--reward", f"{seat}=0")
            done("validator", "join", new, "--genesis", "genesis.json")
            liars.append(start(seat, new))
            approve(proposal, *others)
            await_status(outgoing, "it may stop", lambda it: it["may_stop"])
            old.stop()

            done("wallet", "transfer", self.account, PAYEE, 5, *PASSPHRASE)
            pay_by_shop()
            self.assertEqual(self.scripts("pay", PAYEE), list(gateways.values()))
            self.scripts("payInBrowser", PAYEE)
            self.assert_received(gateways["beta"], 3 + 4 * epoch)

        with self.subTest("a wallet that missed all of it finds the committee if its URL still leads to a gateway"):
            lasting.target = gateways["beta"]
            done("wallet", "transfer", 0, PAYEE, 5, *dormant)
            self.refused(3, "--network", "wallet", "transfer", 0, PAYEE, 5, *stranded)
            done("wallet", "sync", "--network", gateways["gamma"], *stranded)
            done("wallet", "transfer", 0, PAYEE, 5, *stranded)
        with self.subTest("new users get an ID that names the newest epoch"):
            founding_id, self.id = self.id, status("beta-2")["network_id"]
            self.assertRegex(self.id, f"^{founding_id}:[0-9a-f]{{64}}$")
            done("wallet", "transfer", 0, PAYEE, 5, *self.restore("new.sqlite", gateways["alpha"]))
            self.scripts("connect", gateways["alpha"], self.id, self.phrase)
            self.assertEqual(self.scripts("pay", PAYEE), list(gateways.values()))
        self.assertTrue(all("GET /v1/directory" in it.requests for it in liars if it))
        self.assertEqual(thief.requests, [])


if __name__ == "__main__":
    unittest.main()
