"""`zef` hands its benchmarks and drills to the program `zef-drills`, and explains itself where that is missing."""
import json
import os
import pathlib
import shutil
import subprocess
import unittest

from support import Outcome, done, patience, remove, run, temporary_folder, zef


class Together(unittest.TestCase):
    def test_help_completion_and_manual_describe_both_commands(self):
        self.assertRegex(done("--help").out, r"\n +drill +Inject.*\n(.*\n)? +bench +Measure")
        self.assertIn("--vote-batches", done("help", "bench", "core").out)
        self.assertIn("--times", done("drill", "crash", "--help").out)
        self.assertIn("--times", done("--help", "drill", "crash").out)
        self.assertIn("zombie", done("completion", "words", "--", "drill").out.split())
        self.assertIn("zef bench scale", done("manual").out)

    def test_status_and_output_are_those_of_the_command(self):
        refused = run("bench", "--validators", "0", "--json")
        self.assertEqual((refused.status, refused.json["error"]), (2, "invalid"))
        measured = done("bench", "core", "--accounts", 16, "--rounds", 2, "--idle-accounts", 1000, "--json")
        self.assertEqual(len(measured.json["runs"]), 2)

    def test_a_drill_runs_its_own_network(self):
        report = done("drill", "crash", "--times", 1, "--rate", 20, "--json").json
        self.assertEqual((report["killed"], report["lost"], report["supply_ok"]), (1, 0, True))
        self.assertGreater(report["acknowledged"], 0)

    def test_only_zef_drills_contains_the_server_the_forger_and_the_floods(self):
        program = pathlib.Path(zef).resolve()
        self.assertIn(b"N3zef6drills", program.with_name("zef-drills").read_bytes())
        self.assertNotIn(b"N3zef6drills", program.read_bytes())


class Alone(unittest.TestCase):
    def setUp(self):
        directory = temporary_folder()
        self.addCleanup(remove, directory)
        self.program = shutil.copy(zef, os.path.join(directory, "zef"))

    def call(self, *words):
        return Outcome(subprocess.run([self.program, *words], capture_output=True, text=True, timeout=patience))

    def test_its_commands_name_the_missing_program(self):
        for words in (["bench"], ["drill", "crash"], ["help", "bench"]):
            outcome = self.call(*words)
            self.assertEqual((outcome.status, outcome.out), (7, ""), words)
            self.assertIn(f"cannot run {self.program}-drills", outcome.err)
        self.assertEqual(json.loads(self.call("bench", "--json").out)["error"], "io")

    def test_a_link_to_zef_itself_is_refused(self):
        os.symlink(self.program, self.program + "-drills")
        self.assertIn("it is zef under another name", self.call("bench").err)

    def test_the_other_commands_work(self):
        self.assertIn("zef wallet transfer", self.call("manual").out)
        self.assertEqual(self.call("completion", "words", "--", "bench").status, 0)


if __name__ == "__main__":
    unittest.main()
