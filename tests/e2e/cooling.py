"""Idle accounts leave the memory of real workers, and keep their votes through crashes and damage."""
import glob
import os
import unittest

from equivocator import PENDING, UNAVAILABLE
from rollback_validator import Validator
from stored_objects import COOL_AT_ONCE, failures_in, working_rows
from support import wait_until


class Cooling(unittest.TestCase):
    def cool_a_vote(self, on_disk):
        """Returns the rival order. Only the WAL names the tables, as no checkpoint is written."""
        self.validator = self.enterContext(Validator(workers=2, on_disk=on_disk))
        self.client = self.validator.client
        workers = self.validator.start(["w0", "w1"], *COOL_AT_ONCE)
        self.client.pay(1)
        rival = self.client.leave_pending(1)
        wait_until(lambda: not any(map(working_rows, workers)), "all accounts are cold")
        self.validator.crash()
        return rival

    def test_lost_tables_never_free_a_vote_and_may_be_restored(self):
        rival = self.cool_a_vote(on_disk=False)
        bucket = self.validator.bucket
        backup = {key: bucket.objects[key] for key in bucket.keys("tables/")}
        for key in backup:
            bucket.write(key, None)
        self.validator.start(["w0", "w1"])
        self.assertEqual(self.client.ask(rival.query)[:2], UNAVAILABLE)
        self.assertIn("tables/", "".join(failures_in(self.validator.doctor())))
        for key, content in backup.items():
            bucket.write(key, content)
        self.assertEqual(self.client.ask(rival.query)[:2], PENDING)
        self.client.pay(2)

    def test_a_directory_keeps_a_second_copy_for_repairs(self):
        rival = self.cool_a_vote(on_disk=True)
        for path in glob.glob(self.validator.path("store/tables/*/*-0")):
            os.truncate(path, 10)
        self.validator.start(["w0", "w1"])
        self.assertEqual(self.client.ask(rival.query)[:2], PENDING)
        self.assertIn("tables/", self.validator.doctor())
        self.validator.await_repair()


if __name__ == "__main__":
    unittest.main()
