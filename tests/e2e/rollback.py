"""A key never signs two requests for one sequence number, although its store is damaged or restored from a backup."""
import glob
import os
import pathlib
import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from equivocator import PENDING, UNAVAILABLE, VOTED
from memory_bucket import ENVIRONMENT, error
from rollback_damage import ALL, DAMAGES, GROUP, HISTORY, NOTHING, WORKER, DamagedStore, deleted, flip, flipped, older
from rollback_validator import REFUSED, Validator
from stored_objects import failures_in
from support import WAIVER, done, wait_until

HARMLESS = (NOTHING,) * 3
# What a flipped bit, a deletion and an older version cost if no worker has the state in memory. None: the object is the
# first of its kind, and never changes. `Records` covers the objects that no shard needs.
AFTER_A_CRASH = {
    "network": (ALL, ALL, None),
    "id": (ALL, ALL, None),
    "epoch": (NOTHING, NOTHING, None),
    "format": HARMLESS,
    "upgraded": (NOTHING, NOTHING, None),
    "shards/04": (GROUP,) * 3,
    "active head": HARMLESS,
    "sealed head": HARMLESS,
    "sealed slot": (WORKER,) * 3,
    "inner slot": (WORKER,) * 3,
    "last slot": (WORKER,) * 3,
    "SEAL": (NOTHING, NOTHING, WORKER),
    "checkpoint": (GROUP,) * 3,
    "book": (HISTORY,) * 3,
    "anchor/owners": HARMLESS,
    "open watermark": HARMLESS,
    "closed watermark": HARMLESS,
}
REPAIRED_FROM_MEMORY = ("shards/04", "sealed slot", "inner slot", "last slot", "SEAL", "checkpoint")
UNDER_WORKERS = AFTER_A_CRASH | dict.fromkeys(REPAIRED_FROM_MEMORY, HARMLESS)


class SomeObjects(DamagedStore):
    def test_damage_after_a_crash_blocks_only_the_shards_that_need_the_object(self):
        self.check_after_crash({kind: AFTER_A_CRASH[kind] for kind in ("shards/04", "last slot")})

    def test_the_doctor_has_the_workers_repair_a_checkpoint(self):
        self.check_under_workers({"checkpoint": (NOTHING, None, None)})


class Flipped(DamagedStore):
    damages = [flipped]

    def test_damage_after_a_crash(self):
        self.check_after_crash(AFTER_A_CRASH)

    def test_damage_under_running_workers(self):
        self.check_under_workers(UNDER_WORKERS)


class Deleted(Flipped):
    damages = [deleted]


class Older(Flipped):
    damages = [older]


class OneWorker(unittest.TestCase):
    on_disk = False

    def setUp(self):
        self.validator = self.enterContext(Validator(workers=1, on_disk=self.on_disk))
        self.bucket, self.client = self.validator.bucket, self.validator.client

    def assert_serves(self, rival):
        """The vote against `rival` is remembered, and another account can pay."""
        self.assertEqual(self.client.ask(rival.query)[:2], PENDING, self.validator.logs())
        self.client.pay(0)

    def assert_refused(self, words, names=("w0", "controller", "validator")):
        for name in names:
            (server,) = self.validator.attempt([name])
            self.assertEqual((server.line, server.process.poll()), (None, REFUSED), server.errors())
            self.assertIn(words, server.errors())
            self.validator.crash(name)


class Records(OneWorker):
    """Objects that no shard needs."""

    def each_damage(self, bucket, keys, check, damages=DAMAGES):
        self.validator.crash()
        backups = [(one, one.backup()) for one in self.validator.buckets]
        for how in damages:
            with self.subTest(keys=keys, damage=how.__name__):
                for key in keys:
                    bucket.write(key, how(bucket, key))
                check()
            self.validator.crash()
            for one, backup in backups:
                one.restore(backup)

    def test_hints_leases_and_service_logs_are_dispensable(self):
        validator = self.validator
        validator.start(["validator"], "--raise-format", "--rest-after-s", 1)
        rival = self.client.leave_pending(1)
        self.assertEqual(self.bucket.objects["format"][0], 6)
        wait_until(lambda: self.bucket.keys("garbage"), "the collector writes its notes")
        validator.stop()
        for key in ("controller/lease", "controller/takeovers"):
            validator.crash()
            validator.start(["w0", "controller"])
            wait_until(lambda: self.bucket.keys(key), f"the controller writes {key}")
        validator.stop()
        kinds = ("controller/", "garbage", "logs/", "processes/", "roster", "single-process")
        self.assertEqual([kind for kind in kinds if not self.bucket.keys(kind)], [])

        def check():
            validator.start(["w0", "controller"])
            self.assert_serves(rival)
            wait_until(lambda: "is now the leader" in validator.logs(), "the controller leads")
            validator.crash()
            validator.start(["validator"])
            self.assert_serves(rival)
            validator.stop()

        self.each_damage(self.bucket, [key for kind in kinds for key in self.bucket.keys(kind)], check)

    def test_either_copy_of_the_ballot_prevents_a_second_approval(self):
        validator = self.validator
        validator.start(["w0"])
        network = validator.publish_address()

        def approve(fees_by, *flags):
            proposal = shutil.copy(validator.path(f"{fees_by}.json"), validator.path("copy.json"))
            voter = (*validator.genesis, *validator.key, *validator.pin)
            return validator.run("epoch", "approve", proposal, *voter, "--yes", *flags)

        for fees_by in (10, 20):
            done("epoch", "draft", *network, "--out", validator.path(f"{fees_by}.json"), "--fees-by", fees_by)
        self.assertEqual([approve(20).status, approve(10, "--round", 1).status], [0, 0])
        rival = self.client.leave_pending(1)

        def check():
            validator.start(["w0"])
            self.assert_serves(rival)
            self.assertEqual([approve(fees_by, "--round", 1).status for fees_by in (20, 10)], [REFUSED, 0])
            self.assertEqual(self.bucket.objects["epochs/vote"], self.bucket.objects["anchor/ballot"])

        for key in ("epochs/vote", "anchor/ballot"):
            self.each_damage(self.bucket, [key], check)

    def test_either_record_of_lost_votes_stops_the_key(self):
        validator = self.validator
        backup = self.bucket.backup()
        validator.start(["w0"])
        rival, certificate = self.client.leave_pending(1), self.client.vote(self.client.rivals(2)[0])
        validator.crash()
        self.bucket.restore(backup)
        validator.start(["w0"])
        self.client.ask(certificate)
        wait_until(lambda: self.bucket.keys("anchor/lost-votes"), "the worker records the loss")

        def check():
            validator.start(["w0"])
            self.assertIn(b"lost votes", self.client.ask(rival.query))

        for key in ("lost-votes", "anchor/lost-votes"):
            self.each_damage(self.bucket, [key], check, [flipped, deleted])

    def test_evidence_of_equivocation_fails_the_status_of_a_resting_validator_until_it_is_acknowledged(self):
        validator = self.validator
        backup = self.bucket.backup()
        validator.start(["w0"])
        first, rival = self.client.rivals(1)
        certificate = self.client.vote(first)
        validator.crash()
        self.bucket.restore(backup)  # without an anchor, the only member now signs the rival too
        flags = ("--metrics", validator.host + ":0")
        validator.start(["validator"], *flags)
        self.client.ask(self.client.vote(rival))
        self.client.ask(certificate)
        validator.stop()

        validator.start(["validator"], *flags)
        status = validator.run("status", "--once")
        self.assertEqual(status.status, 3, status)
        self.assertIn("this validator has evidence of equivocation", status.out + status.err)
        self.assertNotIn("equivocation", validator.run("status", "--once", "--known-conflicts", 1).out)

    def test_a_newcomers_store_never_accepts_the_old_key(self):
        validator = self.validator
        validator.start(["w0"])
        rival, network = self.client.leave_pending(1), validator.publish_address()
        bucket = validator.new_bucket()
        validator.url = bucket.url
        validator.done("store", "init", *network, "--validator", 0, "--workers", 1, "--newcomer")
        validator.pin = ("--store-id", validator.done("store", "id").out.strip())
        validator.crash()
        self.assert_refused("could vote twice", ["w0"])

        def check():
            validator.attempt(["w0"])
            self.assertNotEqual(self.client.ask(rival.query)[:1], VOTED, "a second vote")

        self.each_damage(bucket, ["newcomer"], check, [flipped, deleted])

    def test_damage_to_the_public_urls_is_reported(self):
        validator = self.validator
        for name in ("former", "current"):  # the padding keeps a URL with a flipped bit inside the test's directory
            url = "file://" + validator.path(name)
            validator.done("store", "publish", url + "b" * 100)
        urls = validator.done("store", "publish").out

        def check():
            validator.start(["w0"])
            self.client.pay(0)
            failures = "\n".join(failures_in(validator.doctor()))
            if validator.run("store", "publish").out != urls:
                self.assertRegex(failures, r"\bpublic\b")

        self.each_damage(self.bucket, ["public"], check)

    def test_a_damaged_external_anchor_is_named_and_can_be_replaced(self):
        validator, anchor = self.validator, self.validator.new_bucket()
        validator.enrol(anchor.url)
        validator.start(["w0"])
        rival = self.client.leave_pending(1)
        validator.stop()

        def serves():
            validator.start(["w0"])
            self.assert_serves(rival)

        def needs_enrolment(*flags):
            self.assert_refused("anchor/owners", ["w0"])
            validator.done("store", "anchor", anchor.url, *flags)
            serves()

        self.each_damage(self.bucket, ["anchor/owners"], needs_enrolment)
        self.each_damage(
            anchor, ["anchor/owners"], lambda: needs_enrolment("--confirm-anchor-lost"), [flipped, deleted]
        )
        self.each_damage(anchor, ["anchor/owners"], serves, [older])
        self.each_damage(anchor, anchor.keys("anchor/watermarks/"), serves)


class Enrolment(OneWorker):
    def test_a_waiting_server_waits_for_the_enrolment_of_a_new_store(self):
        validator, anchor = self.validator, self.validator.new_bucket()
        validator.anchor = ("--anchor", anchor.url)
        with ThreadPoolExecutor() as pool:
            started = pool.submit(validator.start, ["w0"], "--wait-for-store")
            wait_until(lambda: started.done() or "waiting for the anchor" in validator.logs(), "the worker waits")
            validator.enrol(anchor.url)
            started.result()
        self.client.pay(0)

    def test_the_status_of_a_resting_process_compares_the_store_with_its_anchor(self):
        validator, anchor = self.validator, self.validator.new_bucket()
        validator.enrol(anchor.url)
        first = dict(self.bucket.objects)
        validator.start(["validator"], "--rest-after-s", 1)
        self.client.pay(0)

        def status():
            outcome = validator.run("status", "--once", "--json", *validator.anchor)
            return outcome.status, outcome.json.get("cause"), outcome.json["state"]

        wait_until(lambda: status() == (0, None, "rests"), "the process rests")
        owners = anchor.objects["anchor/owners"]
        anchor.write("anchor/owners", None)
        self.assertEqual(status(), (3, "anchor_unusable", "rests"))
        anchor.write("anchor/owners", owners)
        for key in self.bucket.keys("shards/"):
            self.bucket.write(key, first[key])
        self.assertEqual(status(), (3, "store_foreign", "rests"))

    def test_an_anchor_in_the_stores_bucket_is_refused_under_another_name_of_its_server(self):
        anchor = self.bucket.url.replace("?", "/inside?").replace("127.0.0.1", "localhost")
        refused = self.validator.run("store", "anchor", anchor)
        self.assertEqual(refused.status, REFUSED, refused)
        self.assertIn("the store's own bucket", refused.err)

    def test_a_server_refuses_an_enrolled_anchor_that_the_stores_bucket_holds_too(self):
        validator, anchor = self.validator, self.validator.new_bucket()
        validator.enrol(anchor.part("inside"))
        self.bucket.write("inside/anchor/owners", anchor.objects["inside/anchor/owners"])
        with mock.patch.dict(ENVIRONMENT, {WAIVER: "false"}):
            self.assert_refused("the store's own bucket")
        validator.start(["w0"])
        with mock.patch.dict(ENVIRONMENT, {WAIVER: "false"}):
            status = validator.run("status", "--once", "--json", *validator.tls, *validator.anchor)
        self.assertIn("rollback_unprotected", status.out)

    def test_a_shared_bucket_is_recognised_by_credentials_that_may_only_list_it(self):
        validator, anchor = self.validator, self.validator.new_bucket()
        validator.enrol(anchor.part("inside"))
        respond = self.bucket.respond
        self.bucket.respond = lambda method, url, *rest: (
            error(403, "AccessDenied") if "/inside/" in url.path else respond(method, url, *rest)
        )
        with mock.patch.dict(ENVIRONMENT, {WAIVER: "false"}):
            validator.start(["w0"])
            self.client.pay(0)
            validator.crash()
            for key, content in dict(anchor.objects).items():
                self.bucket.write(key, content)
            self.assert_refused("the store's own bucket")

    def test_the_anchor_may_have_the_stores_bucket_name_and_prefix_on_another_server(self):
        with mock.patch.dict(ENVIRONMENT, {WAIVER: "false"}):
            self.validator.enrol(self.validator.new_bucket().url)
            self.validator.start(["w0"])
            self.client.pay(0)


class PackFiles(OneWorker):
    on_disk = True

    def each_damage(self, check):
        validator, store = self.validator, self.validator.path("store")
        backup = shutil.copytree(store, validator.path("backup"))
        for how in ("flipped", "deleted", "older"):
            with self.subTest(damage=how):
                validator.start(["w0"])
                self.client.pay(2)
                (pack,) = pathlib.Path(store).rglob("*.pack")
                before = pack.read_bytes()
                first, rival = self.client.rivals(1)
                self.client.vote(first)
                after = pack.read_bytes()
                if how == "deleted":
                    pack.unlink()
                else:
                    with pack.open("r+b") as file:
                        file.write(before if how == "older" else flip(after, after.index(first.request)))
                check(rival, "/".join(pack.relative_to(store).parts[:3]))
            validator.crash()
            shutil.rmtree(store)
            shutil.copytree(backup, store)

    def test_damage_after_a_crash_blocks_the_shards(self):
        def check(rival, wal):
            self.validator.crash()
            self.validator.attempt(["w0"])
            self.assertNotEqual(self.client.ask(rival.query)[:1], VOTED)
            wait_until(lambda: wal in self.validator.logs(), "the worker names the WAL")

        self.each_damage(check)

    def test_damage_under_a_running_worker_is_repaired(self):
        def check(rival, wal):
            self.assertIn(wal, "\n".join(failures_in(self.validator.doctor())))
            self.validator.await_repair()
            later = self.client.leave_pending(3)
            self.validator.crash()
            self.validator.start(["w0"])
            self.assert_serves(rival)
            self.assert_serves(later)

        self.each_damage(check)


class Restored(OneWorker):
    on_disk = True

    def setUp(self):
        super().setUp()
        self.store = self.validator.path("store")
        self.validator.enrol("file://" + self.validator.path("anchor"))

    def vote_and_stop(self, account):
        self.validator.start(["w0"])
        rival = self.client.leave_pending(account)
        self.validator.stop()
        return rival

    def contents(self):
        patterns = ("anchor/anchor/**", "store/shards/*", "store/workers/**", "store/lost-votes")
        paths = [path for pattern in patterns for path in glob.glob(self.validator.path(pattern), recursive=True)]
        return {path: pathlib.Path(path).read_bytes() for path in paths if os.path.isfile(path)}

    def test_a_backup_is_refused_and_the_right_store_still_works(self):
        validator = self.validator
        self.vote_and_stop(1)
        backup = shutil.copytree(self.store, validator.path("backup"))
        rival = self.vote_and_stop(2)
        os.rename(self.store, validator.path("right"))
        os.rename(backup, self.store)
        before = self.contents()
        self.assert_refused("the store is older than its anchor")
        self.assertIn("shards/", "\n".join(failures_in(validator.doctor())))
        self.assertEqual(validator.run("store", "anchor", validator.anchor[1]).status, REFUSED)
        self.assert_refused("the store is older than its anchor", ["w0"])
        self.assertEqual({path for path, _ in self.contents().items() ^ before.items()}, set())
        os.rename(self.store, backup)
        os.rename(validator.path("right"), self.store)
        for names in (["w0", "controller"], ["validator"]):
            validator.start(names)
            self.assert_serves(rival)
            validator.stop()

    def test_a_backup_signs_no_epoch_vote(self):
        validator, proposal = self.validator, self.validator.path("proposal.json")
        validator.start(["w0"])
        done("epoch", "draft", *validator.publish_address(), "--out", proposal, "--fees-by", 10)
        validator.stop()
        backup = shutil.copytree(self.store, validator.path("backup"))
        self.vote_and_stop(1)
        os.rename(self.store, validator.path("right"))
        os.rename(backup, self.store)
        approve = ("epoch", "approve", proposal, *validator.genesis, *validator.key, *validator.anchor, "--yes")
        approve += validator.pin
        before = self.contents()
        refused = validator.run(*approve)
        self.assertEqual((refused.status, self.contents() == before), (REFUSED, True), refused)
        self.assertIn("the store is older than its anchor", refused.err)
        os.rename(self.store, backup)
        os.rename(validator.path("right"), self.store)
        validator.done(*approve)

    def test_a_store_that_moved_after_a_crash_has_a_way_out(self):
        validator = self.validator
        validator.start(["w0"])
        rival = self.client.leave_pending(1)
        validator.crash()
        os.rename(self.store, validator.path("moved"))
        validator.url = "file://" + validator.path("moved")
        self.assert_refused("--confirm-same-objects")
        self.assertIn("--confirm-same-objects", validator.run("store", "anchor", validator.anchor[1]).err)
        validator.done("store", "anchor", validator.anchor[1], "--confirm-same-objects")
        validator.start(["w0"])
        self.assert_serves(rival)

    def test_a_missing_or_wrong_anchor_is_refused(self):
        validator, rival = self.validator, self.vote_and_stop(1)
        other = self.enterContext(Validator(workers=1, on_disk=True))
        other.enrol("file://" + other.path("anchor"))
        os.mkdir(validator.path("empty"))
        right = validator.anchor
        for validator.anchor, words in {
            (): "--anchor",
            ("--anchor", "file://" + validator.path("empty")): "missing or damaged in the external anchor",
            other.anchor: "this anchor belongs to the store with the id " + other.pin[1],
        }.items():
            self.assert_refused(words)
        validator.anchor = right
        validator.start(["w0"])
        self.assert_serves(rival)

    def test_another_store_url_is_refused_until_a_current_copy_is_listed(self):
        validator = self.validator
        lagging = shutil.copytree(self.store, validator.path("lagging"))
        rival = self.vote_and_stop(1)
        validator.url = "file://" + lagging
        self.assertEqual(validator.run("store", "anchor", validator.anchor[1]).status, REFUSED)
        validator.url = "file://" + shutil.copytree(self.store, validator.path("current"))
        self.assert_refused("the anchor does not list this store URL")
        validator.enrol(validator.anchor[1])
        validator.start(["w0"])
        self.assert_serves(rival)


class EveryBackup(OneWorker):
    """Restores the store as it was after each write of a run."""

    def record(self):
        """Returns, for each vote, its rival and the backups of store and anchor from which on it is protected."""
        validator, votes = self.validator, []
        self.anchor = validator.new_bucket()
        validator.enrol(self.anchor.url)
        self.first = len(self.bucket.backup())
        for accounts, end in (((1, 2), validator.stop), ((3,), validator.crash)):
            validator.start(["w0"])
            for account in accounts:
                first, rival = self.client.rivals(account)
                self.client.vote(first)
                anchor = self.anchor.backup()  # first, because the anchor never leads
                votes.append((rival, self.bucket.backup(), anchor))
            end()
        self.assertTrue(self.bucket.keys("checkpoints/"))
        return votes

    def restart_from(self, store, anchor):
        self.validator.crash()
        self.bucket.restore(store)
        self.anchor.restore(anchor)
        return self.validator.attempt(["w0"])[0]

    def test_no_rival_gets_a_vote(self):
        """Each backup meets the oldest anchor that must protect the next vote. A later one only knows more."""
        rivals = []
        for rival, store, anchor in self.record():
            rivals.append(rival)
            for count in range(self.first, len(store)):
                with self.subTest(writes=count, first_lost=store[count][0]):
                    worker = self.restart_from(store[:count], anchor)
                    if worker.line:
                        for one in rivals:
                            self.assertIn(self.client.ask(one.query)[:2], (PENDING, UNAVAILABLE), "a second vote")
                    else:
                        self.assertEqual(worker.process.returncode, REFUSED, worker.errors())
                        self.assertIn("older than its anchor", worker.errors())
            self.first = len(store)
            self.restart_from(store, anchor)  # a crash alone blocks nothing
            for one in rivals:
                self.assert_serves(one)

    def test_a_backup_that_includes_the_anchor_lets_the_rival_through(self):
        """This known limit shows that the rivals are valid orders, which only the anchor stops."""
        (_, store, anchor), (rival, _, _), _ = self.record()
        self.restart_from(store, anchor)
        self.client.vote(rival)


if __name__ == "__main__":
    unittest.main()
