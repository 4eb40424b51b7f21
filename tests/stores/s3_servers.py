"""`zef store init` on real S3 servers. Run by ./run-s3, with the environment of scripts/s3-servers."""
import os
import unittest

from support import Server, done, remove, run, temporary_folder, wait_until


class Initialisation(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.genesis = os.path.join(cls.folder, "genesis.json")
        passphrase = os.path.join(cls.folder, "passphrase")
        with open(os.open(passphrase, os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write("secret")
        keys = ("--keys-dir", os.path.join(cls.folder, "keys"), "--passphrase-file", passphrase)
        accounts = ("--accounts", 1, "--wallet", os.path.join(cls.folder, "wallet.sqlite"))
        done("genesis", "create", "--out", cls.genesis, "--validators", 1, *keys, *accounts)

    @staticmethod
    def store(server):
        return "--store", os.environ[f"ZEF_{server}_STORE"].replace("?", "/initialised?")

    def init(self, server):
        return run("store", "init", "--key-is-unused", "--genesis", self.genesis, "--validator", 0, *self.store(server))

    def test_seaweedfs_is_accepted(self):
        outcome = self.init("SEAWEEDFS")
        self.assertEqual(outcome.status, 0, outcome)

    def test_minio_and_garage_are_refused_and_stay_empty(self):
        for server in ("MINIO", "GARAGE"):
            with self.subTest(server):
                outcome = self.init(server)
                self.assertEqual((outcome.status, outcome.out), (4, ""), outcome)
                self.assertIn("the store ignores conditional writes", outcome.err)
                self.assertIn("Upgrade the store", outcome.err)
                self.assertIn("not initialised", run("store", "id", *self.store(server)).err)

    def test_a_server_can_wait_for_its_bucket(self):
        missing = os.environ["ZEF_SEAWEEDFS_STORE"].replace("private", "later")
        server = Server("balancer", "--store", missing, "--wait-for-store", err=os.path.join(self.folder, "err"))
        self.addCleanup(server.kill)
        wait_until(lambda: "waiting for the store" in server.errors(), "the balancer logs what it waits for")
        self.assertEqual(server.stop(), 0)


if __name__ == "__main__":
    unittest.main()
