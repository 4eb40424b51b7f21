"""Workers come, go and die: drills on a store of files, and what operators look at and do (zef status, workers, shards)."""
import os
import sys
import unittest

from support import Server, done, measure, remove, run, temporary_folder, wait_until, zef


class Drills(unittest.TestCase):
    def drill(self, *arguments, program=zef):
        """Runs a drill, whose own verdict is its exit status."""
        # The longest is scheduled for 70 s, and some disks take half a minute to delete its stores.
        outcome = run("drill", *arguments, "--json", timeout=240, program=program)
        self.assertEqual(outcome.status, 0, f"{outcome.out[:3000]}\n{outcome}")  # the verdict precedes a long timeline
        report = outcome.json
        self.assertGreater(report["acknowledged"], 100)
        for figure in ("lost", "duplicated", "client_errors"):
            self.assertEqual(report[figure], 0, report)
        self.assertIs(report["supply_ok"], True)
        self.assertGreater(len(report["timeline"]), 0)
        return report

    def test_crash(self):
        report = self.drill("crash", "--times", "1", "--rate", "40", "--accounts", "32")
        self.assertEqual(report["killed"], 1)

    def test_move(self):
        self.assertEqual(self.drill("move", "--rate", "40", "--accounts", "32")["shards_moved"], 1024)

    def test_scale(self):
        report = self.drill("scale", "--rate", "25", "--accounts", "32")
        self.assertEqual(report["grown_to"], 4)
        self.assertLess(report["first_new_worker_serves_s"], 10)

    def test_flood(self):
        # Other tests may have the processors meanwhile.
        report = self.drill("flood", "--rate", "40", "--accounts", "32", "--bearable-ms", "5000", program=measure)
        self.assertEqual((report["workers_restarted"], report["servers_restarted"]), (0, 0))
        self.assertEqual(len(report["http_p99_ms"]), 6)
        sizes = {kind: result["response_bytes"] for kind, result in report["large_responses"].items()}
        self.assertIn(sizes["QueryExecuted"], range(2_000_000, 3 << 20), "one proof of 255 large requests")
        self.assertIn(sizes["AskEpochs"], range(1_000_000, 1 << 20))
        for kind in ("SubmitOrder, repeated", "SubmitOrder, rival", "QueryInstance", "AskStanding"):
            self.assertGreater(sizes[kind], 6000, kind)

    def test_zombie(self):
        # With latency, the zombie has time to act before it learns that it was sealed.
        store = temporary_folder()
        self.addCleanup(remove, store)
        report = self.drill("zombie", "--rate", "40", "--store", f"slow://{store}")
        self.assertGreater(report["orders_sent_to_the_zombie"], 0)
        self.assertEqual(report["votes_of_the_zombie"], 0)

    def test_epoch(self):
        report = self.drill("epoch", "--rate", "40", "--accounts", "16", "--workers", "1", "--bearable-ms", "10000",
                            program=measure)
        self.assertEqual(list(report["payments_by_epoch"]), ["0", "1", "2", "3"])
        self.assertGreater(report["forged"], 0)
        self.assertEqual(report["forged_accepted"], 0)


class Operators(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        cls.net = os.path.join(cls.folder, "net")
        server = Server("net", "up", "--dir", cls.net, "--workers", "2..4", "--accounts", "20", "--json",
                        err=os.path.join(cls.folder, "err"))
        cls.addClassCleanup(server.kill)
        cls.ready = server.ready()

    def status(self):
        """Waits while a shard moves."""
        return wait_until(lambda: (it := run("status", "--dir", self.net, "--json")).status == 0 and it, "it is healthy").json

    def workers(self):
        return {worker["name"]: worker for worker in self.status()["workers"]}

    def test_1_status_says_who_serves_what(self):
        wait_until(lambda: self.status()["controller"] != "", "a controller leads")
        status = self.status()
        self.assertEqual([worker["name"] for worker in status["workers"]], ["w0", "w1"])
        self.assertEqual(sum(worker["shards"] for worker in status["workers"]), 1024)
        self.assertEqual(status["orphaned_shards"], 0)
        for worker in status["workers"]:
            self.assertEqual(worker["state"], "serves")
            self.assertGreater(worker["memory_bytes"], 1_000_000)
            self.assertGreater(worker["store"]["puts"], 0)
            self.assertEqual(worker["store"]["hedged_gets"], 0)  # nothing is hedged on a disk
        self.assertIn("w1", done("workers", "list", "--dir", self.net).out)
        self.assertIn("controller:", done("status", "--dir", self.net, "--once").out)

    def test_2_a_worker_is_added_and_gets_shards(self):
        self.assertIn("3 workers instead of 2", done("workers", "add", "--dir", self.net).out)
        wait_until(lambda: self.workers().get("w2", {}).get("shards", 0) > 0, "w2 serves")

    def test_3_shards_move_where_they_are_sent(self):
        target = "w2"  # the newest, which has the least: the controller takes nothing from it
        done("shards", "move", "0-3,17", "--to", target, "--dir", self.net)
        shards = {shard["shard"]: shard for shard in done("shards", "list", "--dir", self.net, "--json").json["shards"]}
        self.assertEqual(len(shards), 1024)
        for shard in (0, 1, 2, 3, 17):
            self.assertEqual(shards[shard]["owner"], target)
        self.assertIn("5 were already there", done("shards", "move", "0-3,17", "--to", target, "--dir", self.net).out)

    def test_4_a_drained_worker_is_emptied_and_ended(self):
        done("workers", "drain", "w2", "--dir", self.net)
        wait_until(lambda: "w2" not in self.workers(), "w2 has ended")
        self.assertEqual(sum(worker["shards"] for worker in self.workers().values()), 1024)
        self.assertIn("The payment is final", done("wallet", "transfer", "0", "1", "10", "--dir", self.net).out)

    def test_5_bad_input_says_what_to_do(self):
        for arguments, word in ((("shards", "move", "1-9999", "--to", "w0"), "is not a valid shard list"),
                                (("shards", "move", "3", "--to", "w77"), "the running workers are: w0, w1"),
                                (("workers", "drain", "w77"), "the running workers are: w0, w1"),
                                (("workers", "add", "9"), "at most 4"),
                                (("status", "--validator", "9"), "validators 0 to 3")):
            outcome = run(*arguments, "--dir", self.net)
            self.assertNotEqual(outcome.status, 0, arguments)
            self.assertIn(word, outcome.err)
        for arguments, word in ((("status",), "--dir"), (("status", "--dir", self.folder), "there is no network in"),
                                (("drill", "store-outage", "--store-pid", "1"), "--store"),
                                (("net", "up", "--dir", self.net + "2", "--workers", "4..2"), "2 workers at most: choose 4 to"),
                                (("net", "up", "--dir", self.net + "2", "--workers", "many"), "such as 2..6")):
            outcome = run(*arguments)
            self.assertEqual(outcome.status not in (0, 1), True, f"{arguments} {outcome}")
            self.assertIn(word, outcome.err)


if __name__ == "__main__":
    sys.exit(unittest.main(verbosity=2))
