"""Validators whose key is in an HSM (SoftHSM) or in a KMS (a local server with AWS's API): docs/operate/keys.md."""

import base64
import http.server
import json
import os
import pathlib
import socket
import struct
import subprocess
import threading
import unittest
import urllib.error
import urllib.request

from ports import free_port
from support import Server, done, pin, remove, run, temporary_folder, wait_until


def tool(*command, **options):
    return subprocess.run(command, check=True, capture_output=True, **options).stdout


def readiness(server):
    try:
        with urllib.request.urlopen(f"http://{server.line['metrics']}/readyz", timeout=30) as response:
            return response.status, response.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


class Validator(unittest.TestCase):
    """A network of one validator, which is its own reward key. `self.key` has the flags of its signing key."""

    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.environment = dict(os.environ)
        self.secret = ("--passphrase-file", self.write("passphrase", "secret"))
        self.genesis = ("--genesis", self.path("genesis.json"))
        self.files = (*self.genesis, "--network", self.path("network.json"))
        self.store = ("--store", "file://" + self.path("store"))
        self.tls = ("--tls", self.path("tls"))
        tool("openssl", "genpkey", "-algorithm", "ed25519", "-out", self.path("key.pem"))

    def path(self, name):
        return os.path.join(self.folder, name)

    def write(self, name, text):
        with open(os.open(self.path(name), os.O_CREAT | os.O_WRONLY | os.O_TRUNC, 0o600), "w") as file:
            file.write(text)
        return self.path(name)

    def create(self):
        public_key = done("keys", "show", *self.key[1:], env=self.environment).out.strip()
        accounts = ("--accounts", 2, "--wallet", self.path("wallet.sqlite"), *self.secret)
        member = ("--validator", f"alpha:{public_key}:{public_key}", "--fee-base", 100)
        done("genesis", "create", "--out", self.genesis[1], *member, *accounts)
        done("keys", "certificates", self.path("tls"), "--workers", 1)
        done("store", "init", "--key-is-unused", *self.genesis, "--validator", 0, "--workers", 1, *self.store)
        self.store += pin(self.store[1])

    def start(self, role, *arguments):
        server = Server(role, *arguments, *self.store, err=self.path(role + ".err"), env=self.environment)
        self.addCleanup(server.kill)
        server.ready()
        return server

    def publish(self, address):
        network = done("genesis", "check", self.genesis[1], "--json").json["network"]
        seat = {"index": 0, "name": "alpha", "address": address}
        self.write("network.json", json.dumps({"network": network, "validators": [seat]}))

    def serve(self, signer):
        worker = self.start("worker", "--name", "w0", *self.genesis, *self.tls, "--signer", signer.line["client"])
        self.publish(self.start("balancer").line["client"])
        return worker

    def pay(self):
        done("wallet", "transfer", 0, 1, 5, "--wallet", self.path("wallet.sqlite"), *self.files, *self.secret)


class Hsm(Validator):
    def setUp(self):
        super().setUp()
        os.mkdir(self.path("tokens"))
        settings = f"directories.tokendir = {self.path('tokens')}\nlog.level = ERROR\n"
        self.environment["SOFTHSM2_CONF"] = self.write("softhsm2.conf", settings)
        for command in (
            ("--init-token", "--free", "--label", "alpha", "--so-pin", "4321"),
            ("--import", self.path("key.pem"), "--token", "alpha", "--label", "key", "--id", "01"),
        ):
            tool("softhsm2-util", *command, "--pin", "1234", env=self.environment)
        url = "pkcs11:token=alpha;object=key?module-path=/usr/lib/softhsm/libsofthsm2.so"
        self.key = ("--key", url, "--passphrase-file", self.write("pin", "1234"))
        self.create()

    def test_restarts_do_not_repeat_a_refused_pin_and_an_approver_votes_through_the_signer(self):
        for name in ("approver.key", "stranger.key"):
            done("keys", "create", self.path(name), *self.secret)
        flags = (*self.genesis, *self.tls, *self.key, "--pin-refusal-file", self.path("refused"))
        self.write("pin", "9999")
        for words in ("refused the PIN", "was not sent again"):
            outcome = run("signer", *flags, *self.store, env=self.environment)
            self.assertEqual(outcome.status, 4, outcome)
            self.assertIn(words, outcome.err)
        self.write("pin", "1234")
        signer = self.start("signer", *flags, "--approver", self.path("approver.key"))
        self.assertIn("cannot be spent", signer.errors())
        self.serve(signer)
        self.pay()

        proposal = self.path("next.json")
        self.assertIn("instead of 266", done("epoch", "draft", "--out", proposal, "--fees-by", 10, *self.files).out)
        vote = (proposal, *self.files, *self.store, *self.tls, *self.secret, "--signer", signer.line["client"])
        ballot = pathlib.Path(self.path("store/epochs/vote"))
        blank = ballot.read_bytes()
        refused = run("epoch", "approve", *vote, "--yes", "--approver-key", self.path("stranger.key"))
        self.assertEqual(refused.status, 4, refused)
        self.assertIn("--approver", refused.err)
        self.assertEqual(ballot.read_bytes(), blank)
        approver = ("--approver-key", self.path("approver.key"))
        done("epoch", "approve", *vote, "--yes", *approver)
        self.assertNotEqual(ballot.read_bytes(), blank)
        self.assertIn("the network is in epoch 1", done("epoch", "adopt", *vote, *approver).out)
        self.assertIn("cannot use an HSM", done("epoch", "sweep", *self.files, *self.key).err)
        self.pay()

    def start_single(self, *key):
        port = free_port()
        self.publish(f"127.0.0.1:{port}")
        self.start("validator", "--listen", f"127.0.0.1:{port}", *self.files, *key)

    def change_fees(self, *key):
        change = ("epoch", "propose", "--fees-by", 10, "--yes", *self.files, *self.store, *key)
        self.assertIn("a payment costs its sender 292 instead of 266", done(*change, env=self.environment).out)

    def test_a_validator_that_opens_the_hsm_adopts_what_its_operator_proposed(self):
        self.start_single(*self.key)
        self.change_fees(*self.key)

    def test_a_worker_adopts_through_the_signer_with_the_permission_in_the_consent(self):
        done("keys", "create", self.path("approver.key"), *self.secret)
        signer = self.start("signer", *self.genesis, *self.tls, *self.key, "--approver", self.path("approver.key"))
        through_signer = (*self.tls, "--signer", signer.line["client"])
        self.start_single(*through_signer)
        self.change_fees(*through_signer, "--approver-key", self.path("approver.key"), *self.secret)


class Kms(Validator):
    ARN = "arn:aws:kms:eu-west-1:111122223333:alias/zef"

    def setUp(self):
        super().setUp()
        self.signatures, self.throttle, self.denies = 0, 0, False
        self.lock = threading.Lock()
        respond = self.respond

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status, response = respond(self.headers["X-Amz-Target"], request)
                body = json.dumps(response).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *arguments):
                pass

        kms = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=kms.serve_forever, daemon=True).start()
        self.addCleanup(kms.server_close)
        self.addCleanup(kms.shutdown)
        self.environment.update(
            AWS_ACCESS_KEY_ID="test", AWS_SECRET_ACCESS_KEY="test", AWS_EC2_METADATA_DISABLED="true"
        )
        self.key = ("--key", f"{self.ARN}?endpoint=http://127.0.0.1:{kms.server_port}")
        self.create()
        self.signatures, self.throttle = 0, 3

    def respond(self, operation, request):
        with self.lock:
            if self.denies or request["KeyId"] != self.ARN:
                return 400, {"__type": "AccessDeniedException"}
            if self.throttle > 0:
                self.throttle -= 1
                return 400, {"__type": "ThrottlingException"}
            if operation == "TrentService.GetPublicKey":
                der = tool("openssl", "pkey", "-in", self.path("key.pem"), "-pubout", "-outform", "DER")
                return 200, {"PublicKey": base64.b64encode(der).decode()}
            with open(self.path("message"), "wb") as file:
                file.write(base64.b64decode(request["Message"]))
            made = tool("openssl", "pkeyutl", "-sign", "-rawin", "-inkey", self.path("key.pem"), "-in", file.name)
            self.signatures += 1
            return 200, {"Signature": base64.b64encode(made).decode()}

    def costs(self):
        return done("costs", *self.store[:2], "--provider", "s3-standard", "--json").json

    def test_a_signer_reports_its_kms_and_workers_record_its_signatures(self):
        generated = self.write("zef.toml", "[signer]\nrefuse-opaque-roots = true\n")  # the key has no effect
        signer = self.start("signer", *self.genesis, *self.tls, *self.key, "--config", generated)
        worker = self.serve(signer)
        self.pay()
        self.assertEqual(readiness(signer)[0], 200)

        self.denies = True
        query = Server("wallet", "show", 0, "--wallet", self.path("wallet.sqlite"), *self.files, *self.secret)
        self.addCleanup(query.kill)
        for server in (signer, worker):
            wait_until(lambda: "AccessDeniedException" in readiness(server)[1], "readiness names the KMS's refusal")
            self.assertEqual(readiness(server)[0], 503)
        query.kill()
        self.denies = False
        wait_until(lambda: readiness(signer)[0] == readiness(worker)[0] == 200, "both recover")
        self.pay()

        signed = self.signatures
        self.assertEqual(worker.stop(), 0)
        costs = self.costs()
        self.assertGreaterEqual(signed, 5)
        self.assertTrue(signed <= costs["used"]["kms_signatures"] <= self.signatures, (costs["used"], self.signatures))
        (item,) = [item for item in costs["items"] if item["price"] == "million_kms_signatures"]
        self.assertAlmostEqual(item["dollars"], costs["used"]["kms_signatures"] * 0.15 / 10_000)

    def test_a_flood_that_waits_for_the_signing_budget_is_refused_before_another_client(self):
        address = self.start("validator", *self.genesis, *self.key).line["client"]
        self.publish(address)
        query_account = struct.pack("<IQBBQ16x", 34, 1, 2, 1, 0)
        account_state, overloaded = b"\x02\x01", b"\x00\x10"

        def connect():
            connection = self.enterContext(socket.create_connection(address.rsplit(":", 1), 60))
            return self.enterContext(connection.makefile("rwb"))

        def first_response(stream, queries):
            stream.write(query_account * queries)
            stream.flush()
            return stream.read(int.from_bytes(stream.read(4), "little"))[8:10]

        flooder, bystander = connect(), connect()
        for _ in range(68):  # uses up the burst of free signatures
            self.assertEqual(first_response(flooder, 1), account_state)
        wait_until(lambda: first_response(connect(), 6000) == overloaded, "the flood is refused")
        self.assertEqual(first_response(bystander, 1), account_state)
        self.pay()

    def test_the_single_process_signs_with_a_kms(self):
        validator = self.start("validator", *self.genesis, *self.key, "--key-signatures-per-second", 20)
        self.assertIn("cannot be spent", validator.errors())
        self.publish(validator.line["client"])
        self.pay()
        self.assertEqual(validator.stop(), 0)
        costs = self.costs()
        self.assertEqual((costs["mode"], costs["used"]["wakes"], costs["used"]["operations"]), ("single", 1, 1))
        self.assertTrue(2 <= costs["used"]["kms_signatures"] <= self.signatures, (costs["used"], self.signatures))
        self.assertIn("container_hour", [item["price"] for item in costs["items"]])
        self.assertIn("scale to zero: 1 wakes", done("costs", *self.store[:2]).out)


if __name__ == "__main__":
    unittest.main()
