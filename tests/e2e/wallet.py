"""What people believe and lose by the wallet's commands: each says what is so, and refuses what would cost money."""
import json
import os
import time
import unittest

from support import Network, checked_key, done, remove, run, temporary_folder, wait_until

STRANGER = checked_key("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")

failed, usage, unavailable, refused = 1, 2, 3, 4


class Money(unittest.TestCase):
    """One validator and several people's mistakes; each test has accounts of its own."""

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.balance = 2**54 + 1
        cls.network = Network(cls.folder, "--validators", 1, "--workers", 1, "--accounts", 16, "--balance", cls.balance)
        cls.addClassCleanup(cls.network.kill)

    def do(self, command, *arguments):
        outcome = self.network.wallet(command, *arguments)
        self.assertEqual(outcome.status, 0, outcome)
        return outcome.json

    def says(self, command, *arguments):
        return done("wallet", command, "--dir", self.network.dir, *arguments).out

    def test_recipient_reads_the_memo(self):
        self.do("transfer", 0, 1, 1500, "--memo", "INV-4711")
        self.do("sync", 1)
        self.assertIn("INV-4711", self.says("history", 1))
        entry = self.do("history", 1)["entries"][0]
        self.assertEqual(entry["payments"], [{"to": "1", "amount": 1500, "amount_text": "1500", "memo": b"INV-4711".hex(),
                                              "memo_text": "INV-4711", "id": "pay_0_0_0"}])

    def test_history_says_that_it_may_be_out_of_date(self):
        self.assertIn("The payment is final.", self.says("send", 2, 3, 77, "--memo", "late"))
        stale = self.says("history", 3)
        self.assertNotIn("late", stale)
        self.assertIn("may be out of date; 'zef wallet sync 3' updates it", stale)
        self.assertIs(self.do("history", 3)["current"], False)
        table = done("wallet", "history", 3, "--csv", "--dir", self.network.dir)
        self.assertIn("may be out of date", table.err)
        self.assertNotIn("may be out of date", table.out)
        wait_until(lambda: self.do("sync", 3) and "late" in self.says("history", 3), "sync fetches the payment")

    def test_aliases_run_their_commands(self):
        self.assertEqual(self.do("pay", 2, 3, 5)["operation"], "transfer")
        for alias, command in (("balance", "show"), ("list", "show"), ("transactions", "history")):
            self.assertEqual(self.do(alias, 2), self.do(command, 2))

    def test_keys_are_exported_by_account_name(self):
        self.do("name", 2, "savings")
        keys = f"{self.folder}/named-keys"
        self.do("export", "savings", "--keys-to", keys, "--keys-passphrase-file", f"{self.network.dir}/passphrase")
        self.assertEqual(os.listdir(keys), ["account-2.key"])

    def test_amounts_are_exact_for_readers_with_doubles(self):
        amount = 2**53 + 1
        paid = self.network.wallet("transfer", 2, 3, amount)
        read = json.loads(paid.out, parse_int=float)
        self.assertEqual(int(read["payments"][0]["amount"]), amount)
        self.assertEqual(read["payments"][0]["amount_text"], str(amount))

    def elsewhere(self, name):
        """Flags for another wallet of this network."""
        return ["--wallet", f"{self.folder}/{name}", "--genesis", f"{self.network.dir}/genesis.json", "--network",
                f"{self.network.dir}/network.json", "--passphrase-file", f"{self.network.dir}/passphrase", "--json"]

    def arrives(self, account, balance):
        wait_until(lambda: self.network.balance(account) == balance, f"account {account} holds {balance}")

    def refuses(self, status, kind, words, command, *arguments):
        outcome = self.network.wallet(command, *arguments)
        self.assertEqual((outcome.status, outcome.json["ok"], outcome.json["error"]), (status, False, kind), outcome)
        self.assertIn(words, outcome.json["message"])
        self.assertIn(words, outcome.err.splitlines()[-1])

    def test_only_open_accounts_are_paid(self):
        for payments in (("8/1", 5), ("6:5", "8/1:5")):
            self.refuses(usage, "not_found", "account 8/1 is not open", "transfer", 8, *payments)
        settlement = run("wallet", "settle", "propose", "--leg", "6:8/1:5", "--leg", "8:6:5", "--dir", self.network.dir)
        self.assertEqual(settlement.status, usage)
        self.assertIn("account 8/1 is not open", settlement.err)
        for words in (("transfer", 8, "8/1", 5), ("close", 8, "--to", "8/1"), ("settle", "propose", "--leg", "8:8/1:5")):
            forced = run("wallet", *words, "--new-account", "--dir", self.network.dir)
            self.assertEqual(forced.status, usage, forced)
            self.assertIn("open the account first", forced.err)
        self.assertEqual(self.network.balance(8), self.balance)
        opened = self.do("open", 8, "--owner", STRANGER)
        self.do("transfer", 8, opened["new_account"], 5)

    def test_closing_sends_the_money_away_and_a_late_payment_is_still_the_owners(self):
        before = self.network.balance(9)
        self.refuses(usage, "invalid", "--to ACCOUNT", "close", 10)
        closed = self.do("close", 10, "--to", 9)
        self.arrives(9, before + self.balance - closed["fee"])
        self.assertTrue(self.do("show", 10)["accounts"][0]["closed"])
        self.assertIn("keep your recovery phrase", self.says("close", 10, "--to", 9))
        self.do("transfer", 6, 10, 70_000)
        self.arrives(10, 70_000)
        self.assertFalse(self.do("show", 10)["accounts"][0]["closed"])
        self.do("transfer", 10, 6, 50_000)

    def test_closing_destroys_only_what_it_is_told_to(self):
        quoted = self.do("close", 7, "--burn", "--dry-run")
        self.assertEqual(self.network.balance(7), self.balance)
        closed = self.do("close", 7, "--burn")
        self.assertEqual(closed["burned_text"], quoted["burned_text"])
        self.assertEqual(int(closed["burned_text"]) + closed["fee"], self.balance)

    def test_restored_history_has_the_payers_times(self):
        self.do("backup", f"{self.folder}/before-payments")
        account = self.do("open", 14, "--funding", 100_000)["new_account"]
        stated = []
        for payer, recipient in ((account, 14), (14, account), (account, 14)):
            stated.insert(0, self.do("transfer", payer, recipient, 700)["stated_at_ms"] // 1000)
            wait_until(lambda: time.time() >= stated[0] + 1, "the next second begins")
        flags = self.elsewhere("before-payments")
        done("wallet", "sync", 14, *flags)
        entries = done("wallet", "history", account, *flags).json["entries"][:3]
        self.assertEqual([(it["kind"], it["at_is"], it["at_ms"] // 1000) for it in entries],
                         [(kind, "stated", at) for kind, at in zip(("executed", "received", "executed"), stated)])

    def test_everything_is_sent(self):
        before = self.network.balance(9)
        paid = self.do("transfer", 11, 9, "everything")
        self.assertEqual(self.network.balance(11), 0)
        self.arrives(9, before + self.balance - paid["fee"])
        self.refuses(failed, "insufficient_funds", "holds 0", "transfer", 11, 9, "everything")

    def test_exported_keys_come_back(self):
        child = self.do("open", 12, "--funding", 5000)["new_account"]
        keys, passphrase = f"{self.folder}/keys", f"{self.network.dir}/passphrase"
        self.do("export", 12, child, "--keys-to", keys, "--keys-passphrase-file", passphrase)
        other = self.elsewhere("other.sqlite")
        done("wallet", "create", *other)
        imported = done("wallet", "import", f"{keys}/account-12.key", f"{keys}/account-12-0.key", *other).json
        self.assertEqual([account["account"] for account in imported["accounts"]], ["12", child])
        done("wallet", "transfer", child, 12, 1, *other)
        validator = f"{self.network.dir}/validator-0/key"
        self.do("give", 13, validator)
        imported = done("wallet", "import", validator, "--account", 13, *other).json
        self.assertEqual(imported["keys"][0]["accounts"], ["13"])

    def test_backup_finds_what_was_opened_since(self):
        backup = f"{self.folder}/backup"
        self.do("backup", backup)
        self.refuses(refused, "refused", "already exists", "backup", backup)
        child = self.do("open", 14, "--funding", 5000)["new_account"]
        synced = done("wallet", "sync", 14, *self.elsewhere("backup"))
        self.assertEqual([account["account"] for account in synced.json["accounts"]], ["14", child])
        self.assertIn(f"added account {child} to this wallet", synced.err)
        done("wallet", "transfer", child, 14, 1, *self.elsewhere("backup"))

    def test_transfers_have_tags_and_their_amounts_add_up(self):
        account = self.do("open", 14, "--funding", 100_000)["new_account"]
        self.arrives(account, 100_000)
        self.do("backup", f"{self.folder}/tagging")
        flags = self.elsewhere("tagging")

        def copy(*words):
            return done("wallet", *words, *flags).json

        self.assertTrue(copy("mark")["copy"])
        quoted = copy("transfer", account, 14, 1000, "--dry-run")
        paid = copy("transfer", account, 14, 1000, "--reference", "rent")
        self.assertEqual(([one["amount"] for one in paid["payments"]], len(paid["tag"])), ([1000], 16))
        self.assertEqual(paid["fee_text"], quoted["fee_text"])
        self.arrives(account, 100_000 - 1000 - paid["fee"])
        self.assertTrue(copy("transfer", account, 14, 1000, "--reference", "rent")["repeated"])
        entry = copy("history", account)["entries"][0]
        self.assertEqual((entry["amount"], entry["fee"]), (1000, paid["fee"]))
        lines = done("wallet", "history", account, "--csv", *flags[:-1]).out.splitlines()[1:]
        self.assertEqual([line.split(",")[5:7] for line in lines], [["1000", str(paid["fee"])]])
        copy("receipt", account, 0, "--out", f"{self.folder}/tagged.receipt")
        self.assertEqual(self.do("verify", f"{self.folder}/tagged.receipt")["payments"], paid["payments"])
        too_many = run("wallet", "transfer", account, *["14:1"] * 255, "--dry-run", *flags)
        self.assertEqual(too_many.status, usage)
        self.assertIn("1 to 254 payments", too_many.err)

        self.assertEqual(run("wallet", "mark", "original", *flags).status, usage)
        self.assertTrue(copy("mark", "copy")["copy"])
        for _ in range(2):
            copy("transfer", account, 14, "everything", "--reference", "the rest")
        self.arrives(account, 0)

    def test_phrase_brings_accounts_back(self):
        told = self.do("phrase")
        self.assertNotIn("15", told["not_covered"])
        self.do("rotate", 15)
        child = self.do("open", 15, "--funding", 5000)["new_account"]

        def restore(text, *more):
            path = f"{self.folder}/phrase"
            with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="utf-8") as file:
                file.write(text)
            return run("wallet", "restore", "--phrase-file", path, *more, *self.elsewhere("restored"))

        words = told["phrase"].split()
        wrong = restore(" ".join(["zooo", *words[1:]]))
        self.assertEqual(wrong.status, usage)
        self.assertIn("word 1 of the recovery phrase, 'zooo'", wrong.json["message"])
        self.assertNotIn(words[5], wrong.out + wrong.err)
        nothing = restore("abandon " * 11 + "about")
        self.assertEqual((nothing.status, nothing.json["error"]), (usage, "not_found"))
        self.assertFalse(os.path.exists(f"{self.folder}/restored"))
        found = restore("\r\n".join(words).upper(), "--account", 15)
        self.assertEqual(found.status, 0, found)
        self.assertLessEqual({"15", child}, {account["account"] for account in found.json["accounts"]})
        done("wallet", "transfer", child, 15, 1, *self.elsewhere("restored"))
        self.assertEqual(restore(told["phrase"]).status, refused)

    def test_new_wallet_tells_its_phrase_only_if_asked(self):
        made = done("wallet", "create", *self.elsewhere("silent"))
        self.assertEqual(sorted(made.json), ["network", "wallet"])
        phrase = done("wallet", "phrase", *self.elsewhere("silent")).json["phrase"]
        self.assertEqual(len(phrase.split()), 12)
        told = done("wallet", "create", "--show-phrase", *self.elsewhere("telling"))
        self.assertEqual(told.json["phrase"], done("wallet", "phrase", *self.elsewhere("telling")).json["phrase"])
        plain = done("wallet", "create", *self.elsewhere("plain")[:-1])
        phrase = done("wallet", "phrase", *self.elsewhere("plain")[:-1]).out.strip()
        self.assertNotIn(phrase, plain.out + plain.err)

    def test_total_is_of_own_money(self):
        self.do("give", 5, STRANGER)
        self.assertEqual(self.do("show", 4, 5)["total"], str(self.balance))
        self.assertEqual(self.do("show", 4, 5, "--offline")["total"], str(self.balance))
        self.assertIn("not counted: 1 with another owner", self.says("show", 4, 5))

    def test_z_nobody_answers(self):
        """Last."""
        self.network.stop()
        outcome = run("wallet", "show", 0, "--dir", self.network.dir)
        self.assertEqual(outcome.status, unavailable)
        self.assertIn("total unknown", outcome.out)
        self.assertNotIn("confirmed by a quorum", outcome.out)
        self.refuses(unavailable, "unavailable", "nothing was signed", "transfer", 0, 1, 5)
        self.assertIsNone(self.do("show", 0, "--offline")["accounts"][0]["pending"])
        outcome = self.network.wallet("show", 0)
        self.assertEqual((outcome.status, outcome.json["ok"], outcome.json["total"]), (unavailable, False, None))


if __name__ == "__main__":
    unittest.main()
