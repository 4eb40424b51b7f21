"""A wallet after theft, loss and restore: a new phrase, a new passphrase, found accounts, and payments made once."""
import contextlib
import csv
import fcntl
import io
import os
import re
import shutil
import sqlite3
import subprocess
import unittest

from support import Network, Server, done, patience, remove, run, temporary_folder, wait_until, zef


class Recovery(unittest.TestCase):
    """Each test has wallets of its own. They have no passphrase, which spares the key derivation."""

    @classmethod
    def setUpClass(cls):
        cls.directory = temporary_folder()
        cls.addClassCleanup(remove, cls.directory)
        cls.network = Network(cls.directory, "--validators", 1, "--workers", 1, "--accounts", 4)
        cls.addClassCleanup(cls.network.kill)
        cls.passphrase = ("--passphrase-file", f"{cls.network.dir}/passphrase")
        done("wallet", "backup", f"{cls.directory}/bank", "--dir", cls.network.dir)
        done("wallet", "passphrase", "--remove", *cls.files("bank"), *cls.passphrase)

    @classmethod
    def files(cls, name):
        directory = cls.network.dir
        return (
            "--wallet",
            f"{cls.directory}/{name}",
            "--genesis",
            f"{directory}/genesis.json",
            "--network",
            f"{directory}/network.json",
        )

    def do(self, name, *words):
        return done("wallet", *words, *self.files(name), "--json").json

    def private(self, name, text):
        path = f"{self.directory}/{name}"
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def create(self, name):
        self.do(name, "create", *self.passphrase)
        self.do(name, "passphrase", "--remove", *self.passphrase)

    def gift(self, name, funding):
        account = self.do("bank", "open", 0, "--funding", funding, "--owner", self.do(name, "key")["checked_key"])[
            "new_account"
        ]
        wait_until(
            lambda: run("wallet", "transfer", 0, account, 100, "--dry-run", *self.files("bank")).status == 0,
            "it is open",
        )
        return account

    def test_rekey_leaves_the_old_phrase_nothing(self):
        self.create("robbed")
        known = self.gift("robbed", 50_000)
        self.assertEqual(self.do("robbed", "sync")["added"], [known])
        empty = self.gift("robbed", 0)
        old = self.do("robbed", "phrase")["phrase"]
        self.do("robbed", "backup", f"{self.directory}/desktop")
        self.assertIn("zef wallet rekey", done("wallet", "rotate", known, *self.files("robbed")).err)
        moved = done("wallet", "rekey", *self.files("robbed"), "--json")
        self.assertEqual((moved.json["moved"], moved.json["not_moved"]), ([known, empty], []))
        new = self.do("robbed", "phrase")["phrase"]
        self.assertNotIn(new, moved.out + moved.err)
        link = self.do("bank", "cheque", "write", 0, 5000)["link"]
        for words, status in ((("cheque", "claim", link), 1), (("key",), 4), (("sync",), 0)):
            stale = run("wallet", *words, *self.files("desktop"))
            self.assertEqual((stale.status, "must receive no more money" in stale.err), (status, True), stale)
        self.assertIn("given away", stale.out)
        thief = run(
            "wallet", "restore", "--phrase-file", self.private("old", old), *self.files("thief"), *self.passphrase
        )
        self.assertIn("no account was found", thief.err)
        found = self.do("restored", "restore", "--phrase-file", self.private("new", new), *self.passphrase)
        self.assertEqual([one["account"] for one in found["accounts"]], [known, empty])

    def test_one_sync_of_a_backup_finds_every_key_that_was_handed_out(self):
        self.create("lavish")
        account = self.gift("lavish", 50_000)
        self.do("lavish", "adopt", account)
        self.do("lavish", "backup", f"{self.directory}/spare")
        self.assertEqual(len({self.do("lavish", "key")["public_key"] for _ in range(22)}), 20)
        self.do("lavish", "open", account)
        paid = self.gift("lavish", 5000)
        self.assertIn(paid, self.do("spare", "sync")["added"])

    def test_watch_prints_no_payment_to_an_account_that_was_given_away(self):
        self.create("seller")
        account = self.gift("seller", 50_000)
        self.do("seller", "adopt", account)
        self.do("seller", "backup", f"{self.directory}/till")
        watch = ("wallet", "watch", account, "--once", "--cursor", f"{self.directory}/cursor")
        done(*watch, *self.files("till"))
        self.do("seller", "give", account, self.do("bank", "key")["checked_key"])
        self.do("bank", "transfer", 0, account, 2500)
        wait_until(lambda: run(*watch, *self.files("till")).status != 0, "the payment arrives")
        for name in ("till", "seller"):
            refused = run(*watch, *self.files(name))
            self.assertEqual((refused.out, "has an owner that this wallet" in refused.err), ("", True), refused)

    def test_watch_prints_no_payment_to_a_group_that_outvotes_the_wallet_until_it_is_adopted(self):
        self.create("outvoted")
        account = self.gift("outvoted", 50_000)
        self.do("outvoted", "adopt", account)
        self.do("outvoted", "backup", f"{self.directory}/sharer")
        watch = ("wallet", "watch", account, "--once", "--cursor", f"{self.directory}/shared", *self.files("outvoted"))
        done(*watch)
        ours, theirs = (self.do(name, "key")["checked_key"] for name in ("sharer", "bank"))
        self.do("sharer", "share", account, "--member", ours, "--member", theirs, "--threshold", 2)
        self.do("bank", "transfer", 0, account, 2500)
        wait_until(lambda: run(*watch).status != 0, "the payment arrives")
        self.assertTrue(self.do("outvoted", "sync")["accounts"][0]["given_away"])
        self.assertTrue(self.do("outvoted", "show")["accounts"][0]["outvoted"])
        self.assertEqual(run(*watch).out, "")
        self.do("outvoted", "backup", f"{self.directory}/unmigrated")
        with contextlib.closing(sqlite3.connect(f"{self.directory}/unmigrated")) as older:
            older.execute("PRAGMA user_version = 5")  # a format that does not record which groups were accepted
        with open(f"{self.directory}/unmigrated.lock", "w", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # as by an older release, so that the file cannot be migrated
            self.assertNotIn("outvoted", self.do("unmigrated", "show")["accounts"][0])
        self.assertNotIn("outvoted", self.do("unmigrated", "show")["accounts"][0])
        self.do("outvoted", "backup", f"{self.directory}/rekeyed")
        self.assertIn("restored", run("wallet", "rekey", *self.files("rekeyed")).out)
        self.assertIn(f"still a member of account {account}", self.do("rekeyed", "rekey")["warnings"][1])
        self.assertIn(f"not watching account {account}", run("wallet", "watch", "--once", *self.files("outvoted")).err)
        self.do("outvoted", "adopt", account)
        self.do("outvoted", "key")
        reader, writer = os.pipe()
        os.close(reader)
        with open(f"{self.directory}/shared", "rb") as cursor:
            before = cursor.read()
        with open(writer, "wb") as unread:
            closed = subprocess.run([zef, *watch], stdout=unread, stderr=subprocess.PIPE, text=True, check=False)
        self.assertEqual((closed.returncode != 0, "Broken pipe" in closed.stderr), (True, True), closed)
        with open(f"{self.directory}/shared", "rb") as cursor:
            self.assertEqual(cursor.read(), before)
        self.assertIn("from account 0", done(*watch).out)

    def test_rekey_says_how_to_take_back_an_account_that_a_thief_shares_with_threshold_1(self):
        self.create("joined")
        account = self.gift("joined", 50_000)
        self.do("joined", "adopt", account)
        self.do("joined", "backup", f"{self.directory}/joiner")
        ours, theirs = (self.do(name, "key")["checked_key"] for name in ("joiner", "bank"))
        self.do("joiner", "share", account, "--member", ours, "--member", theirs, "--threshold", 1)
        self.assertTrue(self.do("joined", "sync")["accounts"][0]["given_away"])
        self.assertIn(f"zef wallet give {account} KEY", run("wallet", "rekey", *self.files("joined")).out)
        for words in (("rotate", account), ("open", account), ("share", account, "--threshold", 2)):
            self.assertIn("has not accepted the group", run("wallet", *words, *self.files("joined")).err)
        self.do("joined", "give", account, self.do("joined", "key")["checked_key"])
        self.assertEqual(len(self.do("joined", "rekey")["addresses"]), 1)

    def test_passphrases_change(self):
        self.create("guarded")
        new = self.private("passphrase", "another one\n")
        self.do("guarded", "passphrase", "--new-passphrase-file", new)
        self.assertEqual(run("wallet", "key", *self.files("guarded"), *self.passphrase).status, 4)
        self.do("guarded", "key", "--passphrase-file", new)
        key = shutil.copy(f"{self.network.dir}/validator-0/key", f"{self.directory}/key")
        done("keys", "passphrase", key, *self.passphrase, "--new-passphrase-file", new)
        self.assertEqual(
            done("keys", "show", key, "--verify", "--passphrase-file", new).out,
            done("keys", "show", f"{self.network.dir}/validator-0/key").out,
        )

    def test_restored_wallet_pays_once_and_its_statement_adds_up(self):
        self.create("payer")
        account = self.gift("payer", 50_000)
        self.do("payer", "adopt", account)
        self.do("payer", "backup", f"{self.directory}/older")
        rent = ("transfer", account, "1:700", "2:300", "--reference", "rent")
        fee = int(self.do("payer", *rent, "--dry-run")["fee_text"])
        self.assertIn("above the limit", run("wallet", *rent, "--max-fee", fee - 1, *self.files("payer")).err)
        self.assertEqual(self.do("payer", *rent, "--max-fee", fee)["fee"], fee)
        self.assertTrue(self.do("older", *rent, "--dry-run")["repeated"])
        self.assertTrue(self.do("older", *rent)["repeated"])
        left = 50_000 - 1000 - fee
        self.assertEqual(self.do("older", "show")["total"], str(left))

        self.do("older", "sync")
        closed = self.do("older", "close", account, "--burn")
        self.assertEqual(int(closed["burned_text"]), left - closed["fee"])
        table = done("wallet", "history", account, "--csv", *self.files("older")).out
        rows = list(csv.DictReader(io.StringIO(table[1:], newline="")))
        self.assertEqual([int(row["balance"]) for row in rows], [0, left, 50_000 - 300, 50_000])
        self.assertEqual([row["time is when"].split()[0] for row in rows], ["signed", "stated", "stated", "first"])

    def test_everything_repeats_only_a_payment_of_everything(self):
        self.create("leaver")
        account = self.gift("leaver", 50_000)
        self.do("leaver", "adopt", account)
        self.do("leaver", "backup", f"{self.directory}/stale")
        self.do("leaver", "transfer", account, 1, 10, "--reference", "part")
        everything = ("transfer", account, 1, "everything", "--reference")
        refused = run("wallet", *everything, "part", *self.files("leaver"))
        self.assertEqual((refused.status, "another payment" in refused.err), (2, True), refused)
        self.do("leaver", *everything, "all")
        self.do("bank", "transfer", 0, account, 9000)
        with open(f"{self.directory}/stale.lock", "a", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertTrue(self.do("stale", *everything, "all", "--dry-run")["repeated"])
        self.assertTrue(self.do("stale", *everything, "all")["repeated"])

    def test_the_example_of_create_works_as_typed(self):
        (example,) = re.findall(r"zef (wallet create --wallet \S+ --dir town)", done("wallet", "create", "--help").out)
        os.symlink(self.network.dir, f"{self.directory}/town")
        done(*example.split(), cwd=self.directory)
        done(*example.replace("create", "key").split(), cwd=self.directory)

    def test_the_default_wallet_works_with_the_files_of_a_network(self):
        os.mkdir(home := f"{self.directory}/home")
        for command in ("create", "key", "show"):
            done("wallet", command, *self.files("")[2:], *self.passphrase, cwd=home)
        self.assertTrue(os.path.exists(f"{home}/wallet.sqlite"))

    def test_a_wait_for_the_lock_is_announced_and_a_dry_run_needs_none(self):
        with open(f"{self.network.dir}/wallet.sqlite.lock", "a", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            done("wallet", "transfer", 1, 2, 5, "--dry-run", *self.files("net/wallet.sqlite"))
            command = [zef, "wallet", "name", "1", "one", "--dir", self.network.dir]
            with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as waiting:
                said = waiting.stderr.readline()
                fcntl.flock(lock, fcntl.LOCK_UN)
                self.assertEqual(waiting.wait(patience), 0)
        self.assertIn("waiting up to 90 s", said)

    def test_faucet_opens_and_pays_accounts(self):
        self.do("bank", "backup", f"{self.directory}/faucet")
        faucet = Server(
            "faucet", *self.files("faucet"), "--account", 3, "--bits", 8, "--gives", 7000, "--listen", "127.0.0.1:0"
        )
        self.addCleanup(faucet.kill)
        url = faucet.ready()["url"]
        self.create("newcomer")
        opened = self.do("newcomer", "faucet", "--url", f"{url}/", "--label", "first")
        self.assertEqual((opened["amount"], self.do("newcomer", "show", "first")["total"]), (7000, "7000"))
        other = self.do("newcomer", "open", "first")["new_account"]
        self.assertEqual(
            [self.do("newcomer", "faucet", other, "--url", url)["repeated"] for _ in range(2)], [False, True]
        )
        self.assertEqual(self.do("newcomer", "show", other)["total"], "7000")
        self.assertEqual(run("wallet", "faucet", "--url", "faucet.example.com", *self.files("newcomer")).status, 2)


if __name__ == "__main__":
    unittest.main()
