"""Two validators publish, one to a bucket of Ceph's gateway and one to a container of Azurite that everybody may read:
they are audited there with and without credentials, and copied from one to the other. Their own stores lie where everybody
may read, too: they serve all the same, and say so.

Run by ./run, with the environment of scripts/object-stores."""
import os
import unittest

from support import Network, done, remove, run, temporary_folder, wait_until

PAYMENTS = 6


def below(url, *parts):
    place, _, settings = url.partition("?")
    return "/".join([place, *parts]) + (f"?{settings}" if settings else "")


class PublicBuckets(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.part = os.path.basename(cls.folder)
        cls.buckets = [below(os.environ[name], cls.part) for name in ("ZEF_RGW_PUBLIC", "ZEF_AZURE_PUBLIC")]
        cls.webs = [below(os.environ[name], cls.part) for name in ("ZEF_RGW_PUBLIC_WEB", "ZEF_AZURE_PUBLIC_WEB")]
        store = below(os.environ["ZEF_RGW_PUBLIC"], cls.part, "own")
        cls.network = Network(cls.folder, "--public", "--validators", 2, "--workers", 1, "--accounts", 4, "--store", store)
        cls.stores = [below(store, f"validator-{i}") for i in range(2)]
        cls.genesis = os.path.join(cls.network.dir, "genesis.json")

    @classmethod
    def tearDownClass(cls):
        cls.network.stop()
        remove(cls.folder)

    def requests(self, urls):
        """That each validator has published there; nothing as long as the audit is incomplete."""
        outcome = run("audit", *urls, "--genesis", self.genesis, "--offline", "--json")
        if outcome.status == 8 or outcome.status == 2 and outcome.json["error"] == "not_found":
            return []
        self.assertEqual(outcome.status, 0, outcome)
        return [validator["requests"] for validator in outcome.json["validators"]]

    def test_1_everybody_audits_what_is_published(self):
        local = [os.path.join(self.network.dir, f"validator-{i}", "public") for i in range(2)]
        wait_until(lambda: self.requests(local) == [0, 0], "the genesis is published")
        for store, old, bucket in zip(self.stores, local, self.buckets):
            done("audit", "mirror", old, bucket, "--genesis", self.genesis)  # a key continues its chain of heads
            told = done("store", "publish", "--store", store, bucket)
            self.assertEqual(told.err, "")
        for i in range(PAYMENTS):
            done("wallet", "transfer", "--dir", self.network.dir, str(i % 4), str((i + 1) % 4), "7")
        wait_until(lambda: self.requests(self.buckets) == [PAYMENTS] * 2, "all payments are public")
        self.assertEqual(self.requests(self.webs), [PAYMENTS] * 2)

        proofs = [done("audit", "account", "1", url, "--genesis", self.genesis, "--offline", "--json").json
                  for url in self.webs + self.buckets]
        self.assertEqual([proof["certified_next"] for proof in proofs], [2] * 4, proofs)
        self.assertEqual(len({proof["certified_hash"] for proof in proofs}), 1, proofs)

    def test_2_a_mirror_at_another_provider_is_as_good(self):
        for source, target, web in zip(self.webs, reversed(self.buckets), reversed(self.webs)):
            done("audit", "mirror", source, below(target, "mirror"), "--genesis", self.genesis)
            self.assertEqual(self.requests([below(web, "mirror")]), [PAYMENTS])

    def test_3_validators_serve_though_everybody_may_read_their_stores_and_say_so(self):
        status = run("status", "--dir", self.network.dir, "--json")
        self.assertEqual((status.status, status.json["cause"]), (3, "store_open"), status)
        self.assertTrue(status.json["store_is_open"], status)
        log = os.path.join(self.network.dir, "validator-0", "logs", "w0.log")
        with open(log) as file:
            self.assertIn("this store, with all the validator's data, is publicly readable", file.read())

    def test_4_who_may_read_is_checked_before_a_store_is_used(self):
        private = [below(os.environ[name].split()[0], self.part) for name in ("ZEF_RGW_STORES", "ZEF_AZURE_STORES")]
        for closed, opened in zip(private, self.buckets):
            init = ("store", "init", "--key-is-unused", "--genesis", self.genesis, "--validator", 0, "--store")
            refused = run(*init, below(opened, "new"))
            self.assertEqual(refused.status, 4, refused)
            self.assertIn("this store, with all the validator's data, is publicly readable", refused.err)
            done(*init, closed)
            publish = ("store", "publish", "--store", closed)
            apart = run(*publish, "--certified", below(closed, "certified"), "--states", below(opened, "states"))
            self.assertEqual((apart.status, "below one URL" in apart.err), (2, True), apart)
            self.assertIn("is not publicly readable", done(*publish, below(closed, "public")).err)


if __name__ == "__main__":
    unittest.main(verbosity=2)
