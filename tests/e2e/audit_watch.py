"""`zef audit --watch` and `--through newest` follow a running network, whatever one source does."""
import pathlib
import re
import shutil
import signal
import unittest
import urllib.request

from support import Network, Server, done, remove, run, temporary_folder, wait_until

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

    def test_through_newest_waits_for_the_answer_to_a_head(self):
        self.assertEqual(self.network.stop(), 0)
        copy = shutil.copytree(self.buckets[0], self.root / "copy")
        # Head 1 has the shards of only one of the two workers, so it is proven through a later head.
        for file in (copy / "certified").rglob("*"):
            if file.name == "head" or file.is_file() and "heads" in file.parts and int(file.name, 16) > 1:
                file.unlink()
        for interrupted in (True, False):
            (self.root / "errors").unlink(missing_ok=True)
            waiting = self.start(copy, "--through", "newest")
            wait_until(lambda: "waiting for later heads" in waiting.errors(), "the audit waits")
            if interrupted:
                self.assertEqual(waiting.stop(signal.SIGINT), 8)
        done("audit", "mirror", self.buckets[0], copy, *self.genesis)
        self.assertGreater(waiting.ready()["validators"][0]["proven_head"], 1)
        self.assertEqual(waiting.process.wait(), 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
