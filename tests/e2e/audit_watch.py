"""`zef audit --watch` and `--through newest` follow a running network, whatever one source does."""
import contextlib
import itertools
import pathlib
import re
import shutil
import signal
import sqlite3
import unittest
import urllib.request

from memory_bucket import ENVIRONMENT, Bucket
from support import Network, Server, deposit_address, done, remove, run, temporary_folder, wait_until

RULES = pathlib.Path(__file__).parents[2] / "deploy/monitoring/rules.yml"


class Watch(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(temporary_folder())
        self.addCleanup(remove, str(self.root))
        self.network = Network(str(self.root), "--public", "--accounts", "8", "--workers", "2")
        self.addCleanup(self.network.kill)
        self.genesis = ("--genesis", f"{self.network.dir}/genesis.json")
        self.buckets = [f"{self.network.dir}/validator-{i}/public" for i in range(4)]
        wait_until(lambda: run("audit", "--dir", self.network.dir).status == 0, "all validators publish")

    def start(self, *arguments):
        auditor = Server("audit", *arguments, *self.genesis, "--every", 1, "--json", err=self.root / "errors")
        self.addCleanup(auditor.kill)
        return auditor

    def upload(self, directory):
        """Returns a private bucket with the directory's files at their own paths."""
        bucket = Bucket()
        self.addCleanup(bucket.close)
        for file in pathlib.Path(directory).rglob("*"):
            if file.is_file():
                bucket.write(str(file.relative_to(directory)), file.read_bytes())
        return bucket

    def test_a_watcher_outlasts_a_bad_source_and_resumes_after_a_kill(self):
        copy = self.root / "copy"
        arguments = (*self.buckets[:3], copy, "--resume", self.root / "state")
        watcher = self.start(*arguments, "--watch", "--metrics", "127.0.0.1:0")
        report = watcher.ready()
        self.assertEqual((report["quorum"], report["validators"][3]["error"]), (True, "not_found"))
        address = re.search(r"http://\S+", watcher.errors())[0]

        def page():
            with urllib.request.urlopen(address) as response:
                return response.read().decode()

        def metric(name, url=copy):
            return float(re.search(rf'^zef_audit_{name}{{.*source="{re.escape(str(url))}".* (\S+)$', page(), re.M)[1])

        for name in re.findall(r"zef_audit_\w+", RULES.read_text()):
            self.assertIn(f"\n{name}{{", page())
        done("audit", "mirror", self.buckets[3], copy, *self.genesis)
        wait_until(lambda: metric("clean") == 1, "the source that appeared is audited")

        (copy / "certified/head").write_bytes(b"\2\0")
        (copy / f"certified/heads/{int(metric('newest_head')) + 1:016x}").write_bytes(b"\2\0")
        wait_until(lambda: metric("readable") == 0, "the invalid head is reported")
        proven = metric("proven_head", self.buckets[0])
        done("wallet", "transfer", "--dir", self.network.dir, 0, 1, 7)
        wait_until(lambda: metric("proven_head", self.buckets[0]) > proven, "the other sources are still audited")
        wait_until(lambda: metric("behind_requests") == 1, "the copy lacks the payment")

        self.assertIn("locked by another program", run("audit", *arguments, *self.genesis).err)
        watcher.kill()
        shutil.rmtree(copy)
        done("audit", "mirror", self.buckets[3], copy, *self.genesis)
        done("audit", *arguments, *self.genesis)

    def test_publication_moves_only_to_a_bucket_with_its_heads(self):
        state = ("--resume", self.root / "state", *self.genesis)
        done("audit", self.buckets[3], *state)
        new = self.root / "moved"
        new.mkdir()
        publish = ("store", "publish", "--store", f"file://{self.network.dir}/validator-3/store")
        move = (*publish, f"file://{new}")
        self.assertIn("would be a fork", run(*move).err)
        apart = run(*publish, "--certified", f"file://{new}/certified", "--states", f"file://{self.root}/states")
        self.assertEqual((apart.status, "below one URL" in apart.err), (2, True), apart)
        (self.root / "file").touch()
        self.assertNotEqual(run(*publish, f"file://{self.root}/file").status, 0)
        done(*publish, "--off")
        self.assertIn("would be a fork", run(*move).err)
        done("audit", "mirror", self.buckets[3], new, *self.genesis)
        done(*move)
        done("wallet", "transfer", "--dir", self.network.dir, 0, 1, 7)
        wait_until(lambda: run("audit", new, *state, "--json").json["ledger_requests"] == 1, "the chain continues")
        done("audit", new, self.buckets[3], *state)

    def test_an_uploaded_directory_is_a_source_and_a_mirror(self):
        self.assertEqual(self.network.stop(), 0)
        bucket = self.upload(self.buckets[0])
        heads = bucket.keys("certified/heads/~")
        self.assertTrue(heads)
        anonymous = {"HOME": str(self.root), "AWS_EC2_METADATA_DISABLED": "true"}
        refused = run("audit", bucket.url, *self.genesis, "--offline", env=anonymous)
        self.assertIn("give its https:// URL", refused.out + refused.err)
        done("audit", bucket.url, *self.genesis, "--offline", env=ENVIRONMENT)
        self.assertEqual(run("audit", "mirror", self.buckets[1], bucket.url, *self.genesis, env=ENVIRONMENT).status, 4)
        report = done("audit", "mirror", self.buckets[0], bucket.url, *self.genesis, "--json", env=ENVIRONMENT).json
        self.assertEqual((report["copied"], report["repaired"]), (0, 0))
        self.assertEqual(len(bucket.keys("certified/heads/0")), len(heads), "a validator can publish there")
        done("audit", bucket.url, *self.genesis, "--offline", env=ENVIRONMENT)

    def test_an_export_keeps_memos_as_text_beside_ids_and_customers(self):
        memos = {"=1+1": "'=1+1", "000123": "'000123", "May-1": "'May-1", "order-7": "order-7", "a;@b": "a;'@b"}
        memos |= {"true": "'true", "rent\n": "rent\\x0a"}
        deposit = deposit_address(self.network.wallet("show", 0, "--offline").json["network"], 1, 42)
        paid = []
        for to, memo in zip(itertools.cycle((1, deposit)), memos):
            ident = self.network.wallet("transfer", 0, to, 7, f"--memo={memo}").json["id"]
            paid.append((memos[memo], ident, "42" if to == deposit else ""))
        audit = ("audit", "--dir", self.network.dir, "--through", "newest", "--every", 1, "--json")
        wait_until(lambda: run(*audit).json["ledger_requests"] == len(memos), "the payments are published")
        done("audit", "export", self.root / "export", *self.buckets, *self.genesis)
        with contextlib.closing(sqlite3.connect(self.root / "export")) as database:
            rows = database.execute("SELECT memo, id, customer FROM movement WHERE kind = 'payment' ORDER BY number")
            self.assertEqual(rows.fetchall(), paid)

    def test_a_watcher_gives_no_verdict_while_no_quorum_names_the_committee(self):
        page = self.root / "report.html"
        watcher = self.start(*self.buckets, "--watch", "--html", page)
        watcher.ready()
        self.assertEqual(self.network.stop(), 0)
        wait_until(lambda: "too few validators responded" in watcher.errors(), "the watcher reports the outage")
        self.assertIn("No verdict: too few validators responded", page.read_text())
        self.assertEqual(watcher.stop(signal.SIGINT), 3)
        page.write_text("<html>No faults")
        self.assertEqual(run("audit", "--dir", self.network.dir, "--html", page).status, 3)
        self.assertIn("No verdict: too few validators responded", page.read_text())

    def copy_first_head(self, index):
        """Head 1 has the shards of only one of the two workers, so it is proven through a later head."""
        copy = shutil.copytree(self.buckets[index], self.root / f"copy-{index}")
        for file in (copy / "certified").rglob("*"):
            if file.name == "head" or file.is_file() and "heads" in file.parts and int(file.name, 16) > 1:
                file.unlink()
        return copy

    def test_through_newest_also_waits_for_a_source_that_was_unreadable_at_first(self):
        self.assertEqual(self.network.stop(), 0)
        bucket = self.upload(self.copy_first_head(1))
        web = f"http://127.0.0.1:{bucket.server_address[1]}/bucket/v"
        waiting = self.start(self.copy_first_head(0), web, "--offline", "--through", "newest")
        wait_until(lambda: "waiting for later public heads" in waiting.errors(), "the audit waits")
        paths, respond = [], bucket.respond
        bucket.respond = lambda method, url, *rest: paths.append(url.path) or respond(method, url, *rest)
        bucket.public = True
        wait_until(lambda: paths.count("/bucket/v/certified/head") > 1, "a pass has read the source")
        waiting.ask_to_stop(signal.SIGINT)
        for source in waiting.ready()["validators"]:
            self.assertIn("head 1 is not proven yet", source["gaps"])

    def test_through_newest_waits_for_the_answer_to_a_head(self):
        self.assertEqual(self.network.stop(), 0)
        copy = self.copy_first_head(0)
        for interrupted in (True, False):
            (self.root / "errors").unlink(missing_ok=True)
            waiting = self.start(copy, "--offline", "--through", "newest")
            wait_until(lambda: "waiting for later public heads" in waiting.errors(), "the audit waits")
            if interrupted:
                self.assertEqual(waiting.stop(signal.SIGINT), 8)
        done("audit", "mirror", self.buckets[0], copy, *self.genesis)
        self.assertGreater(waiting.ready()["validators"][0]["proven_head"], 1)
        self.assertEqual(waiting.process.wait(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
