"""Checked addresses, payments to keys and cheques, with the real program and real validators."""
import json
import os
import re
import signal
import subprocess
import unittest

from support import Network, Outcome, done, patience, remove, run, temporary_folder, wait_until, zef


class Wallets(unittest.TestCase):
    """The wallets have no passphrase, which spares the key derivation. "bank" owns the genesis accounts."""

    validators = 1
    options = ()

    @classmethod
    def setUpClass(cls):
        cls.directory = temporary_folder()
        cls.addClassCleanup(remove, cls.directory)
        size = ("--validators", cls.validators, "--workers", 1, "--accounts", 6)
        cls.network = Network(cls.directory, *size, *cls.options)
        cls.addClassCleanup(cls.network.kill)
        cls.passphrase = ("--passphrase-file", f"{cls.network.dir}/passphrase")
        os.rename(f"{cls.network.dir}/wallet.sqlite", f"{cls.directory}/bank")
        done("wallet", "create", *cls.files("bob"), *cls.passphrase)
        for name in ("bank", "bob"):
            done("wallet", "passphrase", "--remove", *cls.files(name), *cls.passphrase)

    @classmethod
    def files(cls, name):
        network = cls.network.dir
        return (
            *("--wallet", f"{cls.directory}/{name}"),
            *("--genesis", f"{network}/genesis.json"),
            *("--network", f"{network}/network.json"),
        )

    def command(self, name, *words):
        return [zef, "wallet", *map(str, words), *self.files(name), "--json"]

    def start(self, name, *words):
        process = subprocess.Popen(
            self.command(name, *words), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
        )
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def do(self, name, *words):
        return done(*self.command(name, *words)[1:]).json

    def refused(self, status, message, name, *words):
        outcome = run(*self.command(name, *words)[1:])
        self.assertEqual(outcome.status, status, outcome)
        self.assertIn(message, outcome.err)
        self.assertNotRegex(outcome.out + outcome.err, "key=[0-9a-f]{9}")
        return outcome.json["error"]

    def account(self, name, account):
        return self.do(name, "show", account)["accounts"][0]

    def await_balance(self, name, account, balance):
        wait_until(lambda: int(self.account(name, account)["balance"]) == balance, f"{account} holds {balance}")

    def states(self, name, *words):
        return {one["cheque"]: one["state"] for one in self.do(name, "cheque", "list", *words)["cheques"]}

    def file(self, name, content):
        path = f"{self.directory}/{name}"
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
            file.write(content)
        return path


class Everyday(Wallets):
    def test_addresses_are_shown_and_verified(self):
        payer, payee = (self.account("bank", uid)["address"] for uid in (0, 1))
        self.assertRegex(payee, "^1-[0-9a-z]{4}$")
        self.assertIn(payee, done("wallet", "show", *self.files("bank")).out)
        self.assertIn(payee, done("wallet", "transfer", payer, payee.upper(), 5, *self.files("bank")).out)
        self.assertEqual(self.do("bank", "transfer", 0, f"{payee}:5", "2:5")["address"], payer)
        opened = self.do("bank", "open", payer)
        self.assertEqual(opened["new_address"], self.account("bank", opened["new_account"])["address"])
        self.assertEqual(self.do("bob", "name", payee, "2024-rent")["account"], "1")
        self.assertEqual(self.do("bob", "name")["names"][0]["address"], payee)

        wrong = "2" + payee[1:]
        before = self.account("bank", 0)["next"]
        for words in (
            ("transfer", 0, wrong, 5),
            ("transfer", wrong, 0, 5),
            ("transfer", 0, "3:5", f"{wrong}:5"),
            ("close", 0, "--to", wrong),
            ("name", wrong, "carol"),
            ("swap", "propose", 0, wrong),
            ("settle", "propose", "--leg", f"0:{wrong}:5", "--leg", "3:0:5"),
            ("cheque", "write", wrong, 5),
            ("cheque", "cancel", wrong),
            ("import", "some.key", "--account", wrong),
        ):
            self.refused(2, "has a typing error", "bank", *words)
        self.refused(2, "has a typing error", "absent", "restore", "--account", wrong)
        self.refused(2, "has a typing error", "absent", "watch", wrong, "--once")
        self.refused(2, "not a valid name", "bank", "name", 3, wrong)
        audit = run("audit", "account", wrong, self.directory, "--genesis", f"{self.network.dir}/genesis.json")
        self.assertIn("has a typing error", audit.err)
        draft = ("epoch", "draft", "--out", f"{self.directory}/draft", "--dir", self.network.dir)
        self.assertIn("has a typing error", run(*draft, "--reward", f"validator-0={wrong}").err)
        logs = ("logs", "--dir", self.network.dir, "--account")
        self.assertIn("has a typing error", run(*logs, wrong).err)
        self.assertNotIn("not verified", done(*logs, payee).err)
        self.assertEqual(self.account("bank", 0)["next"], before)

    def test_a_key_is_paid_once(self):
        key = "key:" + self.do("bob", "key")["checked_key"]
        self.refused(2, "not a usable", "bank", "transfer", 2, "key:" + "0" * 64, 5000)
        quoted = self.do("bank", "transfer", 2, key, 5000, "--dry-run")
        paid = self.do("bank", "transfer", 2, key, 5000, "--max-fee", quoted["fee_text"])
        self.assertEqual((paid["new_account"], paid["fee_text"]), ("2/0", quoted["fee_text"]))
        once = ("transfer", 2, key, 7000, "--reference", "wages")
        account = self.do("bank", *once)["new_account"]
        for again in (self.do("bank", *once), self.do("bank", *once, "--dry-run")):
            self.assertTrue(again["repeated"])
        wait_until(lambda: {"2/0", account} <= {one["account"] for one in self.do("bob", "sync")["accounts"]}, "found")
        self.await_balance("bob", "2/0", 5000)
        self.await_balance("bob", account, 7000)

    def test_a_cheque_is_claimed_once(self):
        link = done("wallet", "cheque", "write", 3, "2,500", "--url", "https://example.com/", *self.files("bank")).out
        self.assertRegex(link, r"^https://example\.com/#cheque=3/1&key=[0-9a-f]{64}&network=[0-9a-f]{16}\n$")
        link = link.strip()
        self.refused(2, "cut or edited", "bob", "cheque", "claim", link[:-5])
        self.refused(2, "does not open", "bob", "cheque", "claim", re.sub("key=.{8}", "key=00000000", link))
        self.refused(4, "another network", "bob", "cheque", "claim", link[:-16] + "0" * 16)
        self.refused(2, "no cheque link", "bob", "cheque", "claim", "--passphrase-file", self.passphrase[1], "")
        self.refused(2, "(secret)", "bob", "cheque", "claim", link, link)
        self.refused(2, "(secret)", "bob", "cheque", "claim", "--file", link)
        self.refused(2, "(secret)", "bank", "transfer", 3, link[link.index("#") :], 5)
        listed = {one["cheque"]: one.get("link") for one in self.do("bank", "cheque", "list", "--links")["cheques"]}
        self.assertEqual(listed["3/1"], link[link.index("#") :])

        claimed = self.do("bob", "cheque", "claim", "--file", self.file("link", f"{link}\r\n".encode("utf-16")))
        self.assertEqual((claimed["account"], claimed["amount"]), ("3/1", 2500))
        self.assertEqual(self.account("bob", claimed["address"])["balance"], "2500")
        self.assertEqual(self.refused(1, "by this wallet", "bob", "cheque", "claim", link), "already_claimed")
        self.assertEqual(self.refused(1, "already claimed", "bank", "cheque", "cancel", "3/1"), "claimed")
        self.assertEqual(self.states("bank", "--offline")["3/1"], "claimed")

    def test_a_cancelled_cheque_is_refunded(self):
        before = int(self.account("bank", 4)["balance"])
        total = int(self.do("bank", "cheque", "write", 4, 2500, "--dry-run")["total_text"])
        cheque = self.do("bank", "cheque", "write", 4, 2500)
        cancelled = self.do("bank", "cheque", "cancel", cheque["address"])
        self.await_balance("bank", 4, before - total + cancelled["amount"])
        self.assertTrue(self.do("bank", "cheque", "cancel", cheque["link"])["repeated"])
        options = {"input": cheque["link"], "capture_output": True, "text": True, "timeout": patience}
        late = Outcome(subprocess.run(self.command("bob", "cheque", "claim"), check=False, **options))
        self.assertEqual((late.status, late.json["error"]), (1, "claimed"))


class OtherPrograms(Wallets):
    """The JavaScript SDK, and backups."""

    options = ("--gateway",)

    def sdk(self, *words):
        given = {
            "genesis": self.network.line["genesis"],
            "gateways": [one["gateway"] for one in self.network.line["validators"]],
            "phrase": self.do("bank", "phrase")["phrase"],
        }
        script = os.path.join(os.path.dirname(os.path.abspath(__file__)), "cheques_sdk.mjs")
        options = {"input": json.dumps(given), "capture_output": True, "text": True, "timeout": patience}
        outcome = Outcome(subprocess.run(["node", script, *words], check=False, **options))
        self.assertEqual(outcome.status, 0, outcome)
        return outcome.json

    def test_the_sdk_claims_and_cancels_cheques_of_the_wallet(self):
        claimed, cancelled = (self.do("bank", "cheque", "write", 1, 2500) for _ in range(2))
        self.sdk("claim", claimed["link"], self.do("bob", "key")["checked_key"])
        self.do("bob", "adopt", claimed["address"])
        self.await_balance("bob", claimed["cheque"], 2500)
        self.assertEqual(self.sdk("cancel", cancelled["address"])["link"], cancelled["link"])
        states = self.states("bank")
        self.assertEqual([states[one["cheque"]] for one in (claimed, cancelled)], ["claimed", "cancelled"])

    def test_the_wallet_claims_and_cancels_cheques_of_the_sdk(self):
        claimed, cancelled = (self.sdk("write", "0", "2500") for _ in range(2))
        self.assertEqual(self.do("bob", "cheque", "claim", claimed["link"])["amount"], 2500)
        self.await_balance("bob", claimed["cheque"], 2500)
        self.assertEqual(self.states("bank")[cancelled["cheque"]], "open")
        self.assertEqual(self.do("bank", "cheque", "cancel", cancelled["cheque"])["returned_to"], "0")
        states = [self.sdk("inspect", one["link"])["state"] for one in (claimed, cancelled)]
        self.assertEqual(states, ["claimed", "claimed"])  # only the writer can tell a cancellation

    def test_wallets_with_cheques_stay_usable(self):
        claimed, kept = (self.do("bank", "cheque", "write", 2, 9000) for _ in range(2))
        self.do("bob", "cheque", "claim", claimed["link"])
        self.do("bob", "transfer", claimed["cheque"], 3, 100)
        self.assertNotIn(kept["cheque"], [one["account"] for one in self.do("bank", "sync")["accounts"]])
        self.do("bank", "transfer", 2, 3, 100)
        self.do("bank", "backup", f"{self.directory}/saved")
        self.assertEqual(self.states("saved", "--offline")[kept["cheque"]], "open")
        self.assertEqual(self.do("bank", "cheque", "cancel", kept["cheque"])["returned_to"], "2")


class Accidents(Wallets):
    validators = 4

    def test_races_have_one_winner(self):
        for _ in range(int(os.environ.get("ZEF_CHEQUE_RACES", 10))):
            cheque = self.do("bank", "cheque", "write", 0, 2500)
            claim = self.start("bob", "cheque", "claim", cheque["link"])
            cancel = self.start("bank", "cheque", "cancel", cheque["cheque"])
            results = [json.loads(one.communicate(timeout=patience)[0]).get("error") for one in (claim, cancel)]
            self.assertIn(results, ([None, "claimed"], ["claimed", None]))
            self.assertEqual(self.states("bank")[cheque["cheque"]], "cancelled" if results[0] else "claimed")

    def test_money_paid_into_a_cancelled_cheque_is_the_writers(self):
        cheque = self.do("bank", "cheque", "write", 5, 2500)
        self.do("bank", "cheque", "cancel", cheque["cheque"])
        self.assertTrue(self.account("bank", cheque["cheque"])["closed"])
        self.do("bank", "transfer", 5, cheque["cheque"], 9999)
        self.refused(1, "cancelled by its writer", "bob", "cheque", "claim", cheque["link"])
        self.await_balance("bank", cheque["cheque"], 9999)
        self.do("bank", "close", cheque["cheque"], "--to", 5)

    def test_a_link_that_was_not_delivered_is_printed_by_the_next_run(self):
        reader, writer = os.pipe()
        os.close(reader)
        with open("/dev/full", "wb") as full, open(writer, "wb") as unread:
            for out in (full, unread):
                lost = subprocess.run(
                    self.command("bank", "cheque", "write", 1, 700), stdout=out, stderr=out, check=False
                )
                self.assertNotEqual(lost.returncode, 0)
            subprocess.run(self.command("bank", "cheque", "list"), stdout=unread, check=True)
        again = self.do("bank", "cheque", "write", 1, 700)
        self.assertEqual((again["cheque"], again["resumed"]), ("1/1", True))
        self.assertEqual(self.do("bank", "cheque", "write", 1, 700)["cheque"], "1/2")

    def test_a_claim_that_is_killed_without_a_quorum_is_no_payment_until_it_is_repeated(self):
        cheque = self.do("bank", "cheque", "write", 2, 900)
        paused = [one["balancer_pid"] for one in self.network.line["validators"][:2]]
        try:
            for pid in paused:
                os.kill(pid, signal.SIGSTOP)
            claim = self.start("bob", "cheque", "claim", cheque["link"])
            self.assertTrue(claim.stderr.readline())  # its progress, or the failure
            claim.kill()
            self.assertNotIn('"ok":true', claim.stdout.read())
        finally:
            for pid in paused:
                os.kill(pid, signal.SIGCONT)
        self.assertEqual(self.do("bob", "cheque", "claim", cheque["link"])["amount"], 900)

    def test_the_phrase_alone_cancels_and_a_rekey_leaves_it_nothing(self):
        self.do("bank", "backup", f"{self.directory}/older")
        first, second, orphan = (self.do("bank", "cheque", "write", uid, 4000) for uid in (3, 3, 4))
        self.do("bank", "give", 4, self.do("bob", "key")["checked_key"])
        self.do("older", "sync")
        self.assertEqual(self.states("older")[second["cheque"]], "open")

        phrase = self.file("phrase", self.do("bank", "phrase")["phrase"].encode())
        self.do("restored", "restore", "--phrase-file", phrase, *self.passphrase)
        self.do("restored", "passphrase", "--remove", *self.passphrase)
        found = self.states("restored")
        self.assertEqual([found[one["cheque"]] for one in (first, second, orphan)], ["open"] * 3)
        self.assertEqual(self.do("restored", "cheque", "cancel", first["cheque"])["returned_to"], "3")

        cancelled = self.do("bank", "rekey")["cancelled_cheques"]
        self.assertLessEqual({second["cheque"], orphan["cheque"]}, set(cancelled))
        self.refused(1, "cancelled by its writer", "bob", "cheque", "claim", second["link"])
        self.refused(1, "cancelled by its writer", "bob", "cheque", "claim", orphan["link"])

    def test_the_phrase_finds_the_cheque_of_an_account_that_came_and_left(self):
        for name in ("carol", "dave"):
            done("wallet", "create", *self.files(name), *self.passphrase)
            done("wallet", "passphrase", "--remove", *self.files(name), *self.passphrase)
        received = self.do("carol", "cheque", "claim", self.do("bank", "cheque", "write", 0, 90_000)["link"])["account"]
        cheque = self.do("carol", "cheque", "write", received, 40_000)
        self.do("carol", "give", received, self.do("dave", "key")["checked_key"])
        phrase = self.file("carol-phrase", self.do("carol", "phrase")["phrase"].encode())
        restored = done("wallet", "restore", "--phrase-file", phrase, *self.files("found"), *self.passphrase)
        self.assertIn("found 1 open cheque", restored.err)
        self.assertEqual(self.do("found", "rekey", *self.passphrase)["cancelled_cheques"], [cheque["cheque"]])
        self.refused(1, "cancelled by its writer", "carol", "cheque", "claim", cheque["link"])

    def test_sync_moves_an_account_that_is_opened_for_a_key_of_an_old_phrase(self):
        published = self.do("bob", "key")["checked_key"]
        self.assertIn("addresses", self.do("bob", "rekey"))
        late = self.do("bank", "transfer", 0, f"key:{published}", 9000)["new_account"]
        wait_until(lambda: late in [one["account"] for one in self.do("bob", "sync")["accounts"]], "it is found")
        self.assertNotEqual(self.account("bob", late)["owner"], published)


if __name__ == "__main__":
    unittest.main()
