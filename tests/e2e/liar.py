"""Both clients against one faulty validator of four (lying_proxy.mjs), before and after a change of epoch.

With each lie, `zef wallet`, `zef wallet serve` and the JavaScript library must complete their payments and report only
what the honest validators have. Lie i applies to accounts 2i and 2i + 1, which pay each other; all lies run at once."""
import concurrent.futures
import ctypes
import ctypes.util
import http.client
import json
import os
import shutil
import struct
import subprocess
import unittest
import urllib.parse

from support import Network, Server, done, patience, remove, run, temporary_folder, wait_until

here = os.path.dirname(os.path.abspath(__file__))
liar = 3
token = "5a" * 32


def open_sealed_key(path, passphrase):
    """The seed in a key file (docs/reference/protocol.md, "Encrypted keys")."""
    with open(path) as file:
        sealed = json.load(file)
    salt, nonce, public, ciphertext = (
        bytes.fromhex(sealed[it]) for it in ("salt", "nonce", "public_key", "ciphertext")
    )
    costs = sealed["ops_limit"], sealed["memory_bytes"]
    name = sealed["format"].encode()
    associated = bytes([len(name)]) + name + struct.pack("<QQ", *costs) + salt + nonce + public
    sodium, u64, argon2id = ctypes.CDLL(ctypes.util.find_library("sodium")), ctypes.c_uint64, 2
    key, seed = ctypes.create_string_buffer(32), ctypes.create_string_buffer(32)
    assert sodium.sodium_init() >= 0
    assert not sodium.crypto_pwhash(key, u64(32), passphrase, u64(len(passphrase)), salt, *map(u64, costs), argon2id)
    assert not sodium.crypto_aead_xchacha20poly1305_ietf_decrypt(
        seed, None, None, ciphertext, u64(len(ciphertext)), associated, u64(len(associated)), nonce, key
    )
    return seed.raw


def call(url, path, body=None, **headers):
    """The JSON of a successful HTTP response."""
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(url).netloc, timeout=patience)
    try:
        connection.request("GET" if body is None else "POST", path, body and json.dumps(body), headers)
        response = connection.getresponse()
        text = response.read()
        assert response.status < 300, f"{path}: {response.status} {text}"
        return json.loads(text)
    finally:
        connection.close()


class Liar(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        script = ["node", os.path.join(here, "lying_proxy.mjs")]
        self.lies = json.loads(subprocess.check_output([*script, "--list"]))
        self.net = Network(self.folder, "--accounts", 2 * len(self.lies), "--workers", "1", "--gateway")
        self.addCleanup(self.net.kill)
        self.gateways = [validator["gateway"] for validator in self.net.line["validators"]]
        self.phrase = self.net.wallet("phrase").json["phrase"]
        self.start_proxy(script)
        for i in range(len(self.lies)):  # a wallet file serves one command at a time
            shutil.copy(os.path.join(self.net.dir, "wallet.sqlite"), self.path(f"wallet-{i}"))
        self.start_shop()

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, value):
        with open(self.path(name), "w", opener=lambda path, flags: os.open(path, flags, 0o600)) as file:
            json.dump(value, file)
        return self.path(name)

    def start_proxy(self, script):
        with open(os.path.join(self.net.dir, "passphrase"), "rb") as file:
            seed = open_sealed_key(os.path.join(self.net.dir, f"validator-{liar}", "key"), file.read().rstrip(b"\n"))
        settings = {"genesis": self.net.line["genesis"], "gateways": self.gateways, "index": liar, "seed": seed.hex()}
        process = subprocess.Popen(script, stdout=subprocess.PIPE, env={**os.environ, "ZEF_LIAR": json.dumps(settings)})
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        self.proxy = json.loads(process.stdout.readline())
        with open(os.path.join(self.net.dir, "network.json")) as file:
            network = json.load(file)
        network["validators"][liar]["address"] = self.proxy["address"]
        self.through_proxy = ["--dir", self.net.dir, "--network", self.write("network.json", network)]

    def start_shop(self):
        accounts = [str(2 * i) for i in range(len(self.lies))]
        rights = [{"name": "shop", "token": token, "invoices": True, "pay_from": accounts, "a_day": 10**9}]
        flags = ["--listen", "127.0.0.1:0", "--tokens", self.write("tokens.json", rights)]
        server = Server("wallet", "serve", *self.through_proxy, *flags, err=self.path("serve.err"))
        self.addCleanup(server.kill)
        url = server.ready()["url"]
        self.shop = lambda path, body=None, **headers: call(url, path, body, Authorization=f"Bearer {token}", **headers)

    def library(self, *command):
        lying = [self.proxy["gateway"] if i == liar else url for i, url in enumerate(self.gateways)]
        given = {"genesis": self.net.line["genesis"], "gateways": self.gateways, "lying": lying}
        given.update(phrase=self.phrase, lies=self.lies)
        script = ["node", os.path.join(here, "liar_library.mjs"), *command]
        said = subprocess.check_output(script, env={**os.environ, "ZEF_NETWORK": json.dumps(given)}, timeout=patience)
        return json.loads(said)

    def wallet(self, i, *command):
        outcome = run("wallet", *command, *self.through_proxy, "--wallet", self.path(f"wallet-{i}"), "--json")
        self.assertEqual(outcome.status, 0, outcome)
        return outcome.json

    def with_each_lie(self, step, *library_command):
        """Runs `step(i)` for all lies at once, beside a command of the library."""
        with concurrent.futures.ThreadPoolExecutor(len(self.lies) + 1) as pool:
            library = pool.submit(self.library, *library_command)
            steps = [pool.submit(step, i) for i in range(len(self.lies))]
        for lie, outcome in zip(self.lies, steps):
            with self.subTest(lie, client="C++"):
                outcome.result()
            with self.subTest(lie, client="JavaScript"):
                self.assertIsNone(library.result()[lie])

    def honest_state(self, account):
        """The state of an account, if the honest validators agree on it."""
        states = [call(url, f"/v1/accounts/{account}")["state"] for url in self.gateways[:liar]]
        return states[0] if states.count(states[0]) == len(states) else None

    def pay(self, epoch):
        """Account 2i + 1 pays 100 by the library; account 2i pays 200 by `wallet transfer` and 300 by the shop."""
        for i in range(len(self.lies)):
            self.shop("/v1/invoices", {"reference": f"js{epoch} {i}", "account": str(2 * i), "amount": 100})
            self.shop("/v1/invoices", {"reference": f"cpp{epoch} {i}", "account": str(2 * i + 1), "amount": 500})

        def step(i):
            payment = {"from": str(2 * i), "to": str(2 * i + 1), "amount": 300, "memo": f"cpp{epoch} {i}"}
            self.wallet(i, "transfer", payment["from"], payment["to"], 200, "--memo", payment["memo"])
            paid = self.shop("/v1/payments", payment, **{"Idempotency-Key": f"{epoch}-{i}"})
            self.assertEqual(paid["status"], "done")

        self.with_each_lie(step, "pay", "100", f"js{epoch}")

    def test_one_faulty_validator_stops_and_deceives_no_client(self):
        self.pay(0)
        self.assertEqual(set(self.library("blunder").values()), {None})
        proposal = self.path("next.json")
        done("epoch", "draft", *self.through_proxy, "--out", proposal, "--fees-by", "2")
        with open(proposal) as file:
            self.assertIn(self.proxy["address"], file.read(), "wallets must reach the proxy in the next epoch too")
        done("epoch", "approve", proposal, "--dir", self.net.dir, "--yes")
        done("epoch", "adopt", proposal, "--dir", self.net.dir)
        self.library("provoke")
        self.pay(1)

        def check(i):
            for account, operations, credits in ((2 * i, 4, 2), (2 * i + 1, 2, 4)):
                state = wait_until(lambda: self.honest_state(account), "the honest validators agree")
                self.assertEqual((int(state["next"]), int(state["received"])), (operations, credits))
            for _ in range(20):  # a balance is a lower bound: exact once every honest validator answers in time
                shown = self.wallet(i, "show", 2 * i + 1)["accounts"][0]
                if int(shown["balance"]) >= int(state["balance"]):
                    break
            self.assertEqual((int(shown["balance"]), shown["next"]), (int(state["balance"]), 2))
            for name, amount in (("js0", "100"), ("js1", "100"), ("cpp0", "500"), ("cpp1", "500")):
                path = "/v1/invoices/" + urllib.parse.quote(f"{name} {i}")
                wait_until(lambda: self.shop(path)["settled"], f"{path} is settled")
                self.assertEqual(self.shop(path)["paid"], amount)

        self.with_each_lie(check, "check")
        untold = [lie for lie, count in call(self.proxy["gateway"], "/told").items() if count == 0]
        self.assertEqual(untold, [])


if __name__ == "__main__":
    unittest.main()
