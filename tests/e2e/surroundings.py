"""Servers and wallets among other software: log collectors, open networks, webhook receivers and read-only disks."""

import base64
import contextlib
import fcntl
import hmac
import json
import os
import queue
import re
import shutil
import signal
import sqlite3
import subprocess
import unittest
from pathlib import Path

from shop import Receiver, ShopCase, call, private_file
from support import Server, done, own_mounts, patience, run, wait_until, zef

PAYMENT = {"from": "0", "to": "1", "amount": 5}


class Logs(ShopCase):
    def test_a_server_survives_a_stalled_log_reader_and_a_hangup(self):
        os.mkfifo(self.path("serve.err"))
        pipe = os.open(self.path("serve.err"), os.O_RDWR | os.O_NONBLOCK)
        self.addCleanup(os.close, pipe)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(pipe, b"\n")
        self.serve()  # which logs its address
        self.server.process.send_signal(signal.SIGHUP)
        self.assertEqual(self.ask("POST", "/v1/payments", PAYMENT, Idempotency_Key="a")[0], 200)

        def has_line():
            with contextlib.suppress(BlockingIOError):
                return b"the shop is listening" in os.read(pipe, 1 << 20)

        wait_until(has_line, "the reader gets the line that has waited")
        self.assertEqual(self.server.stop(), 0)

    def test_a_server_starts_although_nobody_reads_its_stdout(self):
        unread, pipe = os.pipe()
        for end in (unread, pipe):
            self.addCleanup(os.close, end)
        os.write(pipe, bytes(fcntl.fcntl(pipe, fcntl.F_GETPIPE_SZ)))
        command = [zef, "gateway", "--dir", self.net.dir, "--listen", "127.0.0.1:0"]
        with open(self.path("gateway.err"), "w+") as log:
            gateway = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=pipe, stderr=log)
            self.addCleanup(gateway.wait)
            self.addCleanup(gateway.kill)
            listening = re.compile(r"listening on (?:http://)?(127\.0\.0\.1:\d+)")
            address = wait_until(lambda: listening.search(Path(log.name).read_text()), "the gateway listens")[1]
        self.assertEqual(call(address, "GET", "/v1/network", None, {})[0], 200)
        gateway.terminate()
        self.assertEqual(gateway.wait(patience), 0)


class Secrets(ShopCase):
    def refusal(self, *flags):
        outcome = run("wallet", "serve", "--dir", self.net.dir, "--tokens", self.path("tokens.json"), *flags)
        self.assertEqual(outcome.status, 2, outcome)
        return outcome.err

    def test_tokens_and_webhooks_cross_only_a_private_network_in_clear_text(self):
        secret = ("--webhook-secret-file", private_file(self.path("secret"), "whsec_" + "A" * 44))
        for flags in [
            ("--listen", "0.0.0.0:0"),
            ("--listen", "[::]:0"),
            ("--webhook", "http://0.0.0.0:1/", *secret),
        ]:
            self.assertRegex(self.refusal(*flags), "in clear text.*--private-network")
        self.serve("--listen", "0.0.0.0:0", "--private-network")
        local = self.place.replace("0.0.0.0", "127.0.0.1")
        self.assertEqual(
            call(local, "GET", "/v1/events", None, {"Authorization": f"bearer {self.tokens['shop']}"})[0], 200
        )

    def test_a_store_or_kms_off_loopback_gets_no_bearer_token_in_clear_text(self):
        endpoint, key = (
            "endpoint=http://0.0.0.0:1",
            "projects/p/locations/l/keyRings/r/cryptoKeys/k/cryptoKeyVersions/1",
        )
        environment = os.environ | {"GCE_METADATA_HOST": "127.0.0.1:1", "AZURE_STORAGE_SAS_TOKEN": "sv=1&sig=secret"}
        for command in [
            ("store", "id", "--store", f"gcs://bucket/v?auth=identity&{endpoint}"),
            ("store", "id", "--store", f"azure://container/v?account=account&{endpoint}"),
            ("keys", "show", f"gcpkms://{key}?{endpoint}"),
        ]:
            outcome = run(*command, env=environment)
            self.assertEqual((outcome.status, "in clear text" in outcome.err), (2, True), outcome)

    def test_the_operator_view_has_one_token_and_the_same_rule(self):
        token = private_file(self.path("operator"), self.tokens["shop"] + "\n")
        view = ("gateway", "--dir", self.net.dir, "--controller", "http://127.0.0.1:1", "--operator-token-file", token)
        self.assertRegex(run(*view, "--listen", "0.0.0.0:0").err, "in clear text.*--private-network")
        gateway = Server(*view, "--listen", "0.0.0.0:0", "--private-network")
        self.addCleanup(gateway.kill)
        local = gateway.ready()["client"].replace("0.0.0.0", "127.0.0.1")
        for header, status in [(f"bearer {self.tokens['shop']}", 504), ("Bearer ", 401), (self.tokens["shop"], 401)]:
            self.assertEqual(call(local, "GET", "/v1/operator", None, {"Authorization": header})[0], status)
        private_file(token, f"{self.tokens['shop']}\n{self.tokens['poor']}\n")
        self.assertIn("has 2 lines", run(*view).err)

    def test_each_webhook_secret_signs_and_a_memo_stays_on_one_line(self):
        secrets, taken = [os.urandom(32), os.urandom(32)], queue.Queue()
        receiver = Receiver(b"", None)
        receiver.take = lambda *request: taken.put(request) or (204, {})
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        lines = "".join(f"whsec_{base64.b64encode(it).decode()}\r\n\r\n" for it in secrets)
        flags = ("--webhook", f"http://127.0.0.1:{receiver.server_port}/", "--webhook-secret-file", self.path("secret"))
        private_file(self.path("secret"), lines + "a remark\n")
        self.assertIn("whsec_", self.refusal(*flags))
        private_file(self.path("secret"), lines)
        self.serve(*flags)
        memo = "é\u2028\u0085\u009b"
        self.ask("POST", "/v1/payments", {**PAYMENT, "memo": memo}, Idempotency_Key="a")

        requests = [taken.get(timeout=patience) for _ in ("sent", "received")]
        ((headers, body),) = [request for request in requests if b"payment.received" in request[1]]
        signed = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + body
        expected = ["v1," + base64.b64encode(hmac.digest(it, signed, "sha256")).decode() for it in secrets]
        self.assertEqual(headers["webhook-signature"].split(" "), expected)
        self.assertEqual(json.loads(body)["data"]["payments"][0]["memo"], memo)
        for text in (body.decode(), self.net.wallet("history", 0).out):
            self.assertIn("é\\u2028\\u0085\\u009b", text)
            self.assertEqual(len(text.splitlines()), 1)


class ReadOnlyDisk(ShopCase):
    def test_a_snapshot_is_read_with_its_log_and_signs_nothing(self):
        if "ZEF_OWN_MOUNTS" not in os.environ:
            self.skipTest("this machine lets us mount nothing, not even in a user namespace")
        disk = self.path("snapshot 100%?")
        os.mkdir(disk)
        done("wallet", "backup", self.path("live"), "--dir", self.net.dir)
        self.serve("--wallet", self.path("live"))
        self.ask("POST", "/v1/payments", PAYMENT, Idempotency_Key="a")
        self.server.kill()
        copies = {"killed": ("", "-wal", "-shm"), "without-index": ("", "-wal")}
        for name, suffixes in copies.items():
            for suffix in suffixes:
                shutil.copy(self.path("live" + suffix), f"{disk}/{name}{suffix}")
        done("wallet", "backup", f"{disk}/backup", "--dir", self.net.dir, "--wallet", self.path("live"))
        shutil.copy(f"{disk}/backup", f"{disk}/without-log")
        with contextlib.closing(sqlite3.connect(f"{disk}/without-log")) as database:
            database.execute("PRAGMA journal_mode = WAL")
        for name in (*copies, "without-log"):
            shutil.copy(f"{disk}/backup.shop", f"{disk}/{name}.shop")
        subprocess.run(["mount", "--bind", "-o", "ro", disk, disk], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=False)

        phrase = self.net.wallet("phrase").json["phrase"]
        for name in (*copies, "backup", "without-log"):
            with self.subTest(name):
                files = ("--dir", self.net.dir, "--wallet", f"{disk}/{name}")
                self.assertEqual(done("wallet", "phrase", *files, "--json").json["phrase"], phrase)
                keys = ("--keys-to", self.path(f"{name}.keys"), "--keys-passphrase-file", f"{self.net.dir}/passphrase")
                for command in (["show", 0], ["receipt", 0, 0], ["export", 0, *keys], ["backup", self.path(name)]):
                    done("wallet", *command, *files)
                refused = run("wallet", "transfer", 0, 1, 5, *files)
                self.assertEqual(refused.status, 7, refused)
                self.assertIn("read-only", refused.err)


if __name__ == "__main__":
    own_mounts()
    unittest.main(verbosity=2)
