"""The JavaScript library: against the protocol's page, and in a real network. Then as the package that npm makes of it."""
import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest
import urllib.request

from epochs import Newcomer
from support import Network, Server, done, remove, temporary_folder, zef

library = os.path.join(os.environ["ZEF_SOURCE"], "sdk", "js")
changing_epochs = ("migration.test.js", "shared_network.test.js", "replacement.test.js")


class SdkTest(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_folder()
        self.addCleanup(remove, self.folder)

    def call(self, *command, **options):
        done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=300, **options)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def use(self, net, *files, **more):
        """Runs these test files; by default all but those that change the network's epoch."""
        tests = os.path.join(library, "test")
        files = files or [name for name in os.listdir(tests) if name.endswith(".test.js") and name not in changing_epochs]
        described = {"genesis": net.line["genesis"], "phrase": net.wallet("phrase").json["phrase"],
                     "account": "0", "zef": os.path.abspath(shutil.which(zef)), "dir": net.dir,
                     "gateways": [validator["gateway"] for validator in net.line["validators"]], **more}
        said = self.call("node", "--test", *files, cwd=tests, env={**os.environ, "ZEF_NETWORK": json.dumps(described)})
        self.assertNotRegex(said, r"(?m)^.* # (SKIP|TODO)\b")


class Sdk(SdkTest):
    def test_the_library_pays_with_the_wallets_key(self):
        net = Network(self.folder, "--accounts", "4", "--workers", "1", "--gateway")
        self.addCleanup(net.kill)
        self.use(net)

    def test_the_library_frees_accounts_after_a_change_of_epoch(self):
        net = Network(self.folder, "--accounts", "21", "--workers", "1", "--gateway", "--no-healing")
        self.addCleanup(net.kill)
        self.use(net, "migration.test.js")

    def install(self):
        name = self.call("npm", "pack", "--silent", "--pack-destination", self.folder, cwd=library).strip()
        self.call("npm", "install", "--offline", "--no-audit", "--no-fund", os.path.join(self.folder, name), cwd=self.folder)

    def test_the_package_works_outside_the_checkout(self):
        self.install()
        program = "import { Key } from 'zefchain'; console.log((await Key.fromSeed(new Uint8Array(32).fill(2))).publicKey)"
        said = self.call("node", "--input-type=module", "-e", program, cwd=self.folder)
        self.assertEqual(said.strip(), "8139770ea87d175f56a35466c34c7ecccb8d8a91b4ee37a25df60f5b8fc9b394")

    def test_the_package_has_its_licence_and_no_dead_link(self):
        self.install()
        package = pathlib.Path(self.folder, "node_modules", "zefchain")
        source = pathlib.Path(os.environ["ZEF_SOURCE"])
        self.assertEqual((package / "LICENSE").read_bytes(), (source / "LICENSE").read_bytes())
        readme = (package / "README.md").read_text(encoding="utf-8")
        links = re.findall(r"\]\((?!https://|#)([^)#]+)", readme)
        self.assertIn("index.d.ts", links)
        self.assertEqual([it for it in links if ".." in it or not (package / it).exists()], [])
        self.assertEqual([it for it in re.findall(r"`(docs/[^`]+)`", readme) if not (source / it).exists()], [])

    def test_a_copy_of_the_example_shop_bills_with_the_package(self):
        self.install()
        copy = shutil.copytree(os.path.join(os.environ["ZEF_SOURCE"], "examples", "shop"), os.path.join(self.folder, "my", "shop"))
        net = Network(self.folder, "--accounts", "4", "--workers", "1", "--gateway", "--live", "--currency", "DEMO:6")
        self.addCleanup(net.kill)
        with subprocess.Popen(["node", "shop.mjs", net.dir], cwd=copy, stdout=subprocess.PIPE, text=True,
                              env={**os.environ, "PORT": "0", "STAFF_TOKEN": "staff"}) as shop:
            try:
                ready = shop.stdout.readline()
                self.assertIn(" is open at ", ready)
                order = urllib.request.Request(ready.split()[-1] + "orders/17", b'{"amount": "12.50 DEMO"}', method="PUT",
                                               headers={"Authorization": "Bearer staff"})
                with urllib.request.urlopen(order, timeout=60) as response:
                    self.assertEqual(json.load(response)["amount"], "12500000")
            finally:
                shop.terminate()

    def test_strict_typescript_pays_with_the_package(self):
        self.install()
        shutil.copy(os.path.join(library, "test", "types", "consumer.mts"), self.folder)
        tsc = os.path.join(os.environ["ZEF_SOURCE"], "scripts", "checkers", "node_modules", ".bin", "tsc")
        self.call(tsc, "--strict", "--noUncheckedIndexedAccess", "--module", "nodenext", "--target", "es2022", "--lib", "es2022",
                  "consumer.mts", cwd=self.folder)
        net = Network(self.folder, "--accounts", "4", "--workers", "1", "--gateway")
        self.addCleanup(net.kill)
        with open(net.line["genesis"], encoding="utf-8") as file:
            genesis = "\ufeff" + file.read()  # as an editor may save it
        given = [genesis, [it["gateway"] for it in net.line["validators"]], net.wallet("phrase").json["phrase"]]
        program = ("import { payInvoice } from './consumer.mjs';"
                   "console.log(JSON.stringify(await payInvoice(...JSON.parse(process.env.GIVEN))))")
        printed = self.call("node", "--input-type=module", "-e", program, cwd=self.folder,
                            env={**os.environ, "GIVEN": json.dumps(given)})
        self.assertEqual(json.loads(printed), ["refused: true", "saved: 1", "next: 1", "memo: 100234"])


class Scenarios(SdkTest):
    def test_the_library_goes_on_after_two_changes_of_fees(self):
        net = Network(self.folder, "--accounts", "4", "--workers", "1", "--gateway")
        self.addCleanup(net.kill)
        for epoch in (1, 2):  # the accounts stay in epoch 0, and skip the next (H11)
            proposal = os.path.join(self.folder, f"{epoch}.json")
            done("epoch", "draft", "--dir", net.dir, "--out", proposal, "--fees-by", "10")
            done("epoch", "approve", proposal, "--dir", net.dir, "--yes")
            done("epoch", "adopt", proposal, "--dir", net.dir)
        self.use(net, "network.test.js", "swaps.test.js")

    def test_the_library_shares_accounts(self):
        net = Network(self.folder, "--accounts", "8", "--workers", "1", "--gateway")
        self.addCleanup(net.kill)
        self.use(net, "shared_network.test.js")

    def newcomer(self, net, seat):
        """Starts a validator with a new key and store, and its gateway."""
        new = Newcomer(net, self.folder, seat)
        self.addCleanup(new.kill)
        gateway = Server("gateway", "--balancer", new.address, err=os.path.join(new.folder, "gateway.log"))
        self.addCleanup(gateway.kill)
        return {"seat": seat, "change": f"validator-{seat}={new.key}@{new.address}", "gateway": gateway.ready()["gateway"]}

    def replace(self, *seats):
        net = Network(self.folder, "--accounts", "9", "--workers", "1", "--gateway", "--no-healing")
        self.addCleanup(net.kill)
        self.use(net, "replacement.test.js", newcomers=[self.newcomer(net, seat) for seat in seats])

    def test_the_library_destroys_nothing_after_one_replacement(self):
        self.replace(3)

    def test_the_library_destroys_nothing_after_three_replacements(self):
        self.replace(1, 2, 3)


if __name__ == "__main__":
    unittest.main()
