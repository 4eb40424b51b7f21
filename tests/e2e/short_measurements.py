"""Short runs of the benchmarks and drills, and which program has which of them."""
import pathlib
import unittest

from support import done, measure, run, zef


class Shipped(unittest.TestCase):
    def test_help_completion_and_manual_describe_both_commands(self):
        self.assertRegex(done("--help").out, r"\n +drill +Inject.*\n(.*\n)? +bench +Measure")
        self.assertIn("--rates", done("help", "bench", "cost").out)
        self.assertIn("--times", done("drill", "crash", "--help").out)
        self.assertIn("--times", done("--help", "drill", "crash").out)
        self.assertIn("zombie", done("completion", "words", "--", "drill").out.split())
        self.assertIn("zef bench cost", done("manual").out)

    def test_bad_input_is_refused(self):
        refused = run("bench", "--validators", "0", "--json")
        self.assertEqual((refused.status, refused.json["error"]), (2, "invalid"))
        for words in (("bench", "core"), ("drill", "flood")):
            refused = run(*words)
            self.assertEqual((refused.status, refused.out), (2, ""))
            self.assertIn(f"unknown command '{words[1]}'", refused.err)

    def test_a_drill_runs_its_own_network(self):
        report = done("drill", "crash", "--times", 1, "--rate", 20, "--json").json
        self.assertEqual((report["killed"], report["lost"], report["supply_ok"]), (1, 0, True))
        self.assertGreater(report["acknowledged"], 0)


class OfTheCode(unittest.TestCase):
    def test_a_benchmark_runs_and_has_help(self):
        self.assertIn("Usage: zef_measure bench core", done("help", "bench", "core", program=measure).out)
        measured = done(
            "bench", "core", "--accounts", 16, "--rounds", 2, "--idle-accounts", 1000, "--json", program=measure
        )
        self.assertEqual(len(measured.json["runs"]), 2)

    def test_zef_lacks_the_forger_and_the_floods(self):
        self.assertIn(b"N3zef12measurements", pathlib.Path(measure).read_bytes())
        self.assertNotIn(b"N3zef12measurements", pathlib.Path(zef).read_bytes())


if __name__ == "__main__":
    unittest.main()
