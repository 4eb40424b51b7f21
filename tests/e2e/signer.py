"""A signer that is started by hand, as docs/operate/keys.md has it: it says why it cannot begin, and serves once it can."""
import os
import shutil
import unittest

from support import Server, done, pin, remove, run, temporary_folder


class Signer(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        with open(os.open(self.path("passphrase"), os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write("secret")
        secret = ("--passphrase-file", self.path("passphrase"))
        done("keys", "create", self.path("validator.key"), *secret)
        done("genesis", "create", "--out", self.path("genesis.json"), "--accounts", 2, "--wallet", self.path("wallet.sqlite"),
             "--validator", f"alpha:{self.path('validator.key')}", *secret)
        done("keys", "certificates", self.path("tls"), "--workers", 1)
        self.store = ("--store", "file://" + self.path("store"))
        self.arguments = ("signer", "--genesis", self.path("genesis.json"), "--key", self.path("validator.key"), *secret,
                          *self.store)

    def path(self, name):
        return os.path.join(self.folder, name)

    def refused(self, tls, word):
        outcome = run(*self.arguments, "--tls", tls, "--store-wait-s", 0)
        self.assertGreater(outcome.status, 0, str(outcome))
        self.assertIn(word, outcome.err)

    def test_says_why_it_cannot_begin_and_begins_when_it_can(self):
        self.refused(self.path("tls"), "no store id is pinned")
        done("store", "init", "--key-is-unused", "--genesis", self.path("genesis.json"), "--validator", 0, "--workers", 1, *self.store)
        self.arguments += pin(self.store[1])
        without = shutil.copytree(self.path("tls"), self.path("without"))
        os.remove(os.path.join(without, "signer.pem"))
        self.refused(without, "signer.pem")
        signer = Server(*self.arguments, "--tls", self.path("tls"), err=self.path("signer.err"))
        self.addCleanup(signer.kill)
        self.assertGreater(signer.ready()["key_process"], 0)
        self.assertEqual(signer.stop(), 0)


if __name__ == "__main__":
    unittest.main()
