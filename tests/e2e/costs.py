"""What a validator costs and earns: zef costs, price sheets, fees that pay for it, and spending what was earned."""
import json
import os
import pathlib
import re
import unittest
import urllib.request

from memory_bucket import ENVIRONMENT, Bucket
from support import Server, done, pin, remove, run, temporary_folder, wait_until


class Costs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.net = os.path.join(cls.folder, "net")
        server = Server("net", "up", "--dir", cls.net, "--accounts", "4", "--fee-period-ms", "50", "--json",
                        err=os.path.join(cls.folder, "err"))
        cls.addClassCleanup(server.kill)
        server.ready()
        cls.payments = 5
        for _ in range(cls.payments):
            done("wallet", "transfer", 0, 1, 1000, "--dir", cls.net)
        server.stop()  # each process tells the last of what it used

    def costs(self, *arguments):
        return done("costs", "--dir", self.net, "--json", *arguments).json

    def test_all_that_was_executed_and_earned_is_there(self):
        seen = self.costs("--unit-price", "1")
        self.assertEqual(seen["used"]["operations"], self.payments)
        self.assertGreater(seen["used"]["fees"], self.payments * 100)
        self.assertGreater(seen["used"]["puts"], self.payments)
        self.assertGreater(seen["margin_an_hour"], 0)
        self.assertEqual({process["role"] for process in seen["processes"]}, {"worker", "balancer", "controller"})
        self.assertFalse(any(process["alive"] for process in seen["processes"]))

    def test_prices_are_of_the_provider_that_is_named(self):
        dear = self.costs("--provider", "s3-standard", "--cores", "0")
        self.assertGreater(dear["dollars"], self.costs("--provider", "machine", "--cores", "0")["dollars"])
        own = os.path.join(self.folder, "own.json")
        with open(own, "w", encoding="utf-8-sig", newline="\r\n") as file:
            json.dump({"format": "zefchain-prices-1", "title": "Own", "prices": {
                "million_puts": {"dollars": 1e6, "date": "", "source": "this test"}}}, file, indent=1)
        self.assertAlmostEqual(self.costs("--provider", own)["dollars"], dear["used"]["puts"], places=3)
        self.assertIn("core_hour", self.costs("--provider", own)["without_price"])

    def test_people_get_tables(self):
        self.assertIn("PUT requests", done("costs", "--dir", self.net).out)
        self.assertIn("fees earned", done("costs", "--dir", self.net, "--history").out)
        self.assertIn("s3-standard", done("costs", "prices").out)
        self.assertIn('"million_puts"', done("costs", "prices", "gcs").out)

    def test_wrong_flags_say_what_to_do(self):
        for arguments, hint in ((("costs",), "--dir"), (("costs", "--dir", self.net, "--provider", "moon"), "s3-standard"),
                                (("costs", "--dir", self.net, "--validator", 9), "validators 0 to 3")):
            outcome = run(*arguments)
            self.assertEqual(outcome.status, 2, str(outcome))
            self.assertIn(hint, outcome.err)


class Templates(unittest.TestCase):
    """The price sheets describe what deploy/hosted and docs/operate/deploy.md create."""

    def text(self, path):
        return pathlib.Path(os.environ["ZEF_SOURCE"], path).read_text()

    def sheet(self, name):
        sheet = json.loads(self.text(f"src/services/costs/data/{name}.json"))
        return sheet["title"], {price: entry["dollars"] for price, entry in sheet["prices"].items()}

    def assert_container(self, prices, size, rates, idle_minutes):
        """`size` is in vCPUs and GiB, and `rates` has the dollars per second of each."""
        vcpus, gib = map(float, size)
        self.assertEqual(vcpus, 1, "the planner counts containers of one vCPU")
        self.assertAlmostEqual(prices["container_hour"], 3600 * (vcpus * rates[0] + gib * rates[1]))
        self.assertAlmostEqual(prices["idle_after_wake"], prices["container_hour"] * idle_minutes / 60)

    def test_cloud_run_is_priced_by_its_billing_mode_and_size(self):
        template = self.text("deploy/hosted/cloud-run.yaml")
        rates = (0.000018, 0.000002) if 'cpu-throttling: "false"' in template else (0.000024, 0.0000025)
        size = re.search(r'cpu: "([\d.]+)", memory: (\d+)Gi', template).groups()
        self.assert_container(self.sheet("gcs")[1], size, rates, idle_minutes=13)

    def test_container_apps_is_priced_by_its_size(self):
        template = self.text("deploy/hosted/container-apps.bicep")
        size = re.search(r"cpu: json\('([\d.]+)'\), memory: '(\d+)Gi'", template).groups()
        self.assert_container(self.sheet("azure-hot")[1], size, (0.000024, 0.000003), idle_minutes=3)

    def test_azure_storage_is_priced_by_its_redundancy(self):
        (sku,) = set(re.findall(r"Standard_(\w+)", self.text("deploy/hosted/container-apps.bicep")))
        redundancy, million_puts = {"LRS": ("locally redundant", 5), "ZRS": ("zone-redundant", 6.25)}[sku]
        title, prices = self.sheet("azure-hot")
        self.assertIn(redundancy, title)
        self.assertEqual(prices["million_puts"], million_puts)

    def test_soft_deletion_is_off_as_the_bills_state(self):
        self.assertIn("--soft-delete-duration 0", self.text("docs/operate/deploy.md"))
        bicep = self.text("deploy/hosted/container-apps.bicep")
        self.assertEqual(bicep.count("deleteRetentionPolicy: { enabled: false }"), bicep.count("'blobServices'"))
        for name in ("gcs", "azure-hot"):
            self.assertIn("without soft deletion", self.sheet(name)[0])


class Earned(unittest.TestCase):
    """What docs/operate/costs.md says on spending a validator's fees, with a validator that is started by hand."""

    def test_the_reward_key_spends_the_fees(self):
        folder = temporary_folder()
        self.addCleanup(remove, folder)
        path = lambda name: os.path.join(folder, name)
        with open(os.open(path("passphrase"), os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write("secret")
        secret = ("--passphrase-file", path("passphrase"))
        for key in ("validator.key", "reward.key"):
            done("keys", "create", path(key), *secret)
        done("genesis", "create", "--out", path("genesis.json"), "--accounts", 2, "--wallet", path("payers.sqlite"),
             "--validator", f"alpha:{path('validator.key')}:{path('reward.key')}", *secret)
        reward = done("genesis", "check", path("genesis.json"), "--json").json["validators"][0]["reward_account"]
        done("keys", "certificates", path("tls"), "--workers", 1)
        store = ("--store", "file://" + path("store"))
        done("store", "init", "--key-is-unused", "--genesis", path("genesis.json"), "--validator", 0, "--workers", 1, *store)
        worker = Server("worker", "--name", "w0", "--genesis", path("genesis.json"), "--key", path("validator.key"),
                        "--tls", path("tls"), "--fee-period-ms", 50, *secret, *store, *pin(store[1]),
                        err=path("worker.err"))
        self.addCleanup(worker.kill)
        worker.ready()
        balancer = Server("balancer", *store, err=path("balancer.err"))
        self.addCleanup(balancer.kill)
        address = balancer.ready()["client"]
        network = done("genesis", "check", path("genesis.json"), "--json").json["network"]
        with open(path("network.json"), "w", encoding="utf-8") as file:
            json.dump({"network": network, "validators": [{"index": 0, "name": "alpha", "address": address}]}, file)

        files = ("--genesis", path("genesis.json"), "--network", path("network.json"), *secret)
        for _ in range(3):
            done("wallet", "transfer", 0, 1, 1000, "--wallet", path("payers.sqlite"), *files)
        own = ("--wallet", path("own.sqlite"), *files)
        done("wallet", "create", *own)
        done("wallet", "import", path("reward.key"), *own)
        balance = lambda: int(done("wallet", "show", reward, "--json", *own).json["accounts"][0]["balance"])
        wait_until(lambda: balance() > 500, "the fees are credited")  # a payment costs 230
        done("wallet", "transfer", reward, 1, 1, *own)

        worker.stop()  # and tells the last of what it earned
        for flags, words in ((("--provider", "moon"), "s3-standard"), (("--unit-price", 0), "--unit-price")):
            outcome = run("controller", "--tls", path("tls"), "--workers-max", 1, *flags, *store)
            self.assertEqual(outcome.status, 2, str(outcome))
            self.assertIn(words, outcome.err)
        controller = Server("controller", "--tls", path("tls"), "--workers-max", 1, "--costs-ms", 200, "--unit-price", 2,
                            "--provider", "s3-standard", *store, err=path("controller.err"))
        self.addCleanup(controller.kill)
        address = controller.ready()["metrics"]

        def figures():
            with urllib.request.urlopen(f"http://{address}/metrics", timeout=10) as answer:
                page = answer.read().decode()
            return {name + (price or ""): float(value) for name, price, value in
                    re.findall(r'^zef_cost_(\w+)\{.*?(?:class="(\w+)")?\} (\S+)$', page, re.M)}
        seen = wait_until(figures, "the controller tells what the validator costs and earns")
        self.assertGreater(seen["fees_units_per_hour"], 0)
        self.assertAlmostEqual(seen["fees_dollars_per_hour"] / seen["fees_units_per_hour"], 2, places=3)
        self.assertGreater(seen["dollars_per_hourmillion_puts"], 0)
        self.assertGreater(seen["dollars_per_million_operations"], 0)


class CountingBucket(Bucket):
    puts = 0

    def serve(self, method, *request):
        with self.lock:
            self.puts += method == "PUT"
        return super().serve(method, *request)


class Publishing(unittest.TestCase):
    def test_requests_to_the_public_buckets_count(self):
        directory = pathlib.Path(temporary_folder())
        self.addCleanup(remove, directory)
        private, public = CountingBucket(), CountingBucket(public=True)
        for bucket in (private, public):
            self.addCleanup(bucket.close)
        genesis, key, tls, passphrase = (directory / name for name in ("genesis.json", "key", "tls", "passphrase"))
        passphrase.touch(0o600)
        passphrase.write_text("secret")
        secret, store = ("--passphrase-file", passphrase), ("--store", private.url)
        done("keys", "create", key, *secret)
        done("genesis", "create", "--out", genesis, "--accounts", 2, "--wallet", directory / "payers.sqlite",
             "--validator", f"alpha:{key}", *secret)
        done("keys", "certificates", tls, "--workers", 1)
        done("store", "init", "--key-is-unused", "--genesis", genesis, "--validator", 0, "--workers", 1, *store, env=ENVIRONMENT)
        done("store", "publish", public.url, *store, env=ENVIRONMENT)
        pinned = pin(private.url, env=ENVIRONMENT)
        private.puts = public.puts = 0
        worker = Server("worker", "--name", "w0", "--genesis", genesis, "--key", key, "--tls", tls, *secret, *store,
                        *pinned, env=ENVIRONMENT)
        self.addCleanup(worker.kill)
        worker.ready()
        worker.stop()  # it publishes at shutdown
        puts = done("costs", *store, "--json", env=ENVIRONMENT).json["used"]["puts"]
        unrecorded = 4  # the last record itself, and the service log
        self.assertGreater(public.puts, 2 * unrecorded)
        self.assertAlmostEqual(puts, private.puts + public.puts, delta=unrecorded)


class Fees(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)
        self.passphrase = os.path.join(self.folder, "passphrase")
        with open(os.open(self.passphrase, os.O_CREAT | os.O_WRONLY, 0o600), "w") as file:
            file.write("secret")

    def genesis(self, name, *fees):
        path = os.path.join(self.folder, name)
        outcome = done("genesis", "create", "--out", path, "--validators", 1, "--keys-dir", path + "-keys",
                       "--passphrase-file", self.passphrase, *fees)
        return path, outcome.err

    def test_create_chooses_fees_for_the_expected_load(self):
        prices = ("--provider", "s3-standard", "--unit-price", "0.00000001")

        def create(name, *flags):
            path = os.path.join(self.folder, name)
            keys = ("--validators", 1, "--keys-dir", path + "-keys", "--passphrase-file", self.passphrase)
            return path, run("genesis", "create", "--out", path, *keys, "--json", *flags)

        path, chosen = create("chosen.json", *prices, "--load", 5)
        self.assertTrue(4.5 < chosen.json["break_even_load"] < 5.02, chosen)
        self.assertEqual([run("genesis", "check", path, *prices, "--load", it).status for it in (4, 5, 5000)], [1, 0, 0])
        _, given = create("given.json", *prices, "--load", 5, "--fee-base", 100)
        self.assertEqual(given.json["fees"]["base"], 100)
        self.assertGreater(given.json["break_even_load"], 100)
        self.assertIn("do not cover", given.err)
        self.assertEqual(create("small.json", *prices, "--load", 5, "--min-credit", 1)[1].json["fees"]["min_credit"], 1)
        for flags in (("--load", 5), ("--load", 5, "--unit-price", "1e-300")):
            path, refused = create("refused.json", *flags)
            self.assertEqual((refused.status, os.path.exists(path)), (2, False), refused)
            self.assertIn("--unit-price", refused.err)

    def test_proposed_fees_pay_at_every_load(self):
        path, _ = self.genesis("poor.json", "--fee-base", 1, "--fee-per-byte", 0, "--fee-per-remote-effect", 0)
        prices = ("--provider", "s3-standard", "--unit-price", "0.0000001", "--load", "100..10000")
        poor = run("genesis", "check", path, *prices, "--json")
        self.assertEqual(poor.status, 1, str(poor))
        self.assertFalse(poor.json["ok"])
        self.assertEqual([row["operations_per_second"] for row in poor.json["cheapest_loads"]], [100, 1000, 10000])
        self.assertTrue(all(row["margin_per_million"] >= 0 for row in poor.json["cheapest_loads"]))
        cheapest = poor.json["cheapest"]
        flags = [part for name in ("base", "per_byte", "per_remote_effect", "per_creation", "per_instance_account")
                 for part in ("--fee-" + name.replace("_", "-"), cheapest[name])]
        path, warning = self.genesis("good.json", *flags, *prices[:4])
        self.assertEqual(warning, "")
        self.assertEqual(run("genesis", "check", path, *prices).status, 0)

    def test_the_plan_knows_modes_and_kms_keys(self):
        path, _ = self.genesis("usual.json")

        def an_hour(load, *flags):
            plan = done("genesis", "check", path, "--provider", "s3-standard", "--load", load, "--json", *flags).json
            return plan["loads"][0]["dollars_an_hour"]
        self.assertLess(an_hour(0.0001, "--mode", "single", "--wakes-per-day", 10), an_hour(0.0001) / 20)
        self.assertGreater(an_hour(1000, "--mode", "pool"), an_hour(1000))
        self.assertAlmostEqual(an_hour(24, "--kms") - an_hour(24), 49 * 3600 * 0.15 / 10_000)
        self.assertAlmostEqual(an_hour(24, "--key-signatures-per-second", 5) - an_hour(24), 5 * 3600 * 0.15 / 10_000)
        self.assertEqual(run("genesis", "check", path, "--provider", "gcs", "--wakes-per-day", 1).status, 2)

    def test_who_makes_a_network_is_warned(self):
        _, warning = self.genesis("free.json", "--fee-base", 0, "--fee-per-byte", 0, "--fee-per-remote-effect", 0)
        self.assertIn("payments are free", warning)
        _, warning = self.genesis("poor.json", "--unit-price", "0.000000001")
        self.assertIn("do not cover", warning)
        _, warning = self.genesis("usual.json")
        self.assertEqual(warning, "")


if __name__ == "__main__":
    unittest.main()
