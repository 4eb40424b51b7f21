"""The scripts that CI's verdict depends on: a skip is reported, and a recorded pass needs the same inputs."""
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

scripts = pathlib.Path(os.environ["ZEF_SOURCE"]) / "scripts"


class InDirectory(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="zef-ci-")))

    def call(self, *command, **environment):
        return subprocess.run(
            command, cwd=self.directory, env={**os.environ, **environment}, capture_output=True, text=True, check=False
        )


class Skips(InDirectory):
    def check(self, tests, **environment):
        """Runs these tests with ctest, and returns the status and the lines of check-skips."""
        (self.directory / "CTestTestfile.cmake").write_text(tests)
        self.assertEqual(self.call("ctest", "--output-junit", "tests.xml").returncode, 0)
        checked = self.call(sys.executable, scripts / "check-skips", "tests.xml", **environment)
        self.assertEqual(checked.stderr, "")
        return checked.returncode, checked.stdout.splitlines()[:1]

    def python_test(self, name, reason, flags="--verbose"):
        (self.directory / "test.py").write_text(
            f"import unittest\nclass T(unittest.TestCase):\n def test(self): self.skipTest({reason!r})\nunittest.main()"
        )
        return f"add_test({name} {sys.executable} test.py {flags})"

    def test_a_run_without_skips_passes(self):
        self.assertEqual(self.check("add_test(fine true)"), (0, []))

    def test_a_skip_inside_a_script_fails(self):
        self.assertEqual(self.check(self.python_test("e2e/x", "it's slow")), (1, ["UNEXPECTED SKIP e2e/x: it's slow"]))
        quiet = self.python_test("e2e/x", "slow", flags="")
        self.assertEqual(self.check(quiet), (1, ["UNEXPECTED SKIP e2e/x: no reason given"]))

    def test_an_expected_failure_fails(self):
        (self.directory / "test.py").write_text(
            "from unittest import *\nclass T(TestCase):\n @expectedFailure\n def test(self): self.fail()\nmain()"
        )
        tests = f"add_test(x {sys.executable} test.py T)"
        self.assertEqual(self.check(tests), (1, ["UNEXPECTED SKIP x: marked as an expected failure"]))

    def test_a_skip_of_googletest_fails(self):
        (self.directory / "output").write_text("x_test.cpp:7: Skipped\nflaky\n[  SKIPPED ] 1 test.\n")
        self.assertEqual(self.check("add_test(stores cat output)"), (1, ["UNEXPECTED SKIP stores: flaky"]))

    def test_a_filter_that_matches_nothing_fails(self):
        (self.directory / "output").write_text("[==========] 0 tests from 0 test suites ran. (0 ms total)\n")
        self.assertEqual(self.check("add_test(x cat output)"), (1, ["UNEXPECTED SKIP x: no test matches its filter"]))

    def test_a_suite_that_ends_early_or_has_a_disabled_test_fails(self):
        begun, ended = (
            "[==========] Running 2 tests from 1 test suite.\n",
            "[==========] 2 tests from 1 test suite ran.\n",
        )
        for output, lines in (
            (begun + ended, []),
            (begun, ["UNEXPECTED SKIP x: the program ended before its tests"]),
            (begun + ended + "  YOU HAVE 1 DISABLED TEST\n", ["UNEXPECTED SKIP x: disabled"]),
        ):
            (self.directory / "output").write_text(output)
            self.assertEqual(self.check("add_test(x cat output)"), (len(lines), lines))

    def test_a_disabled_test_fails(self):
        tests = "add_test(fine true)\nadd_test(off false)\nset_tests_properties(off PROPERTIES DISABLED ON)"
        self.assertEqual(self.check(tests), (1, ["UNEXPECTED SKIP off: disabled or not run"]))

    def test_a_listed_skip_passes_only_where_the_machine_lacks_what_it_needs(self):
        reason = "systemd is not installed"
        path = {"PATH": str(self.directory)}
        listed = self.python_test("deploy/units", reason)
        self.assertEqual(self.check(listed, **path), (0, [f"skipped deploy/units: {reason}"]))
        other = self.python_test("e2e/x", reason)
        self.assertEqual(self.check(other, **path), (1, [f"UNEXPECTED SKIP e2e/x: {reason}"]))
        (self.directory / "systemd-analyze").touch(0o755)
        self.assertEqual(self.check(listed, **path), (1, [f"UNEXPECTED SKIP deploy/units: {reason}"]))


class Cache(InDirectory):
    def setUp(self):
        super().setUp()
        self.program = self.directory / "program"
        shutil.copy("/bin/sh", self.program)

    def runs(self, *arguments, status=0, program="./program"):
        """Whether scripts/cached runs the program."""
        marker = self.directory / "ran"
        marker.unlink(missing_ok=True)
        command = (program, "-c", f": >ran; echo output$STRAY; exit {status}", *arguments)
        outcome = self.call(scripts / "cached", *command, XDG_CACHE_HOME=str(self.directory / "cache"), STRAY="!")
        self.assertEqual((outcome.returncode, outcome.stdout.splitlines()[-1:]), (status, ["output"]), outcome.stderr)
        self.assertEqual(outcome.stdout.startswith("cached:"), not marker.exists())
        return marker.exists()

    def test_only_the_same_bytes_and_arguments_are_skipped(self):
        self.assertTrue(self.runs("a", "b"))
        self.assertFalse(self.runs("a", "b"))
        self.assertTrue(self.runs("a b"))
        self.assertFalse(self.runs("a", "b", program=shutil.copy(self.program, self.directory / "other checkout")))
        with open(self.program, "ab") as file:
            file.write(b"\0")
        self.assertTrue(self.runs("a", "b"))

    def test_a_changed_shared_library_is_another_input(self):
        def compile_c(source, *flags):
            (self.directory / "source.c").write_text(source)
            self.assertEqual(self.call("clang-19", "source.c", *flags).returncode, 0)

        compile_c("int status(void) { return 0; }", "-shared", "-o", "libstatus.so")
        linking = ("-L.", "-lstatus", f"-Wl,-rpath,{self.directory}")
        compile_c("int status(void); int main(void) { return status(); }", "-o", "program", *linking)
        cache = {"XDG_CACHE_HOME": str(self.directory / "cache")}
        self.assertEqual(self.call(scripts / "cached", "./program", **cache).returncode, 0)
        compile_c("int status(void) { return 3; }", "-shared", "-o", "libstatus.so")
        self.assertEqual(self.call(scripts / "cached", "./program", **cache).returncode, 3)

    def test_a_failure_runs_again(self):
        self.assertTrue(self.runs(status=1))
        self.assertTrue(self.runs(status=1))

    def test_everything_runs_without_the_cache(self):
        self.assertTrue(self.runs())
        shutil.rmtree(self.directory / "cache")
        self.assertTrue(self.runs())


class Run(InDirectory):
    """.ci/run in a small repository, with stubs for the commands of its stages."""

    def setUp(self):
        super().setUp()
        stubs = self.directory / "scripts"
        stubs.mkdir()
        for name in ("setup", "format", "build", "lint", "test", "arm64", "make", "python3"):
            (stubs / name).write_text('#!/bin/sh\nstage="${0##*/} $*"\necho "$stage" >>calls\neval "$ACTION"\n')
            (stubs / name).chmod(0o755)
        for name in ("chrt", "clang++-19", "dpkg-query"):  # at idle priority, other tests would starve the stages
            (stubs / name).symlink_to("/bin/true")
        shutil.copytree(scripts.parent / ".ci", self.directory / ".ci")
        (self.directory / ".gitignore").write_text("build\ncache\ncalls\n")
        self.assertEqual(self.call("git", "init").returncode, 0)

    def run_ci(self, *arguments, action=":"):
        """`action` runs in each stub, with the command line in $stage. Returns the outcome and all command lines."""
        (self.directory / "calls").write_text("")
        variables = {"PATH": f"{self.directory}/scripts:{os.environ['PATH']}", "ACTION": action}
        outcome = self.call(".ci/run", *arguments, XDG_CACHE_HOME=str(self.directory / "cache"), **variables)
        return outcome, sorted((self.directory / "calls").read_text().splitlines())

    def passed(self):
        return {line.split()[0] for line in self.run_ci("status")[0].stdout.splitlines() if line.split()[1] == "passed"}

    def test_a_failed_stage_of_any_kind_fails_the_run_and_the_others_still_run(self):
        outcome, calls = self.run_ci()
        self.assertEqual((outcome.returncode, outcome.stdout.splitlines()[-1]), (0, "all stages passed"))
        failing = {"make run", "make test", "make tsan", "build mutants zef_sim_tests zef_simulate", "make mutants"}
        self.assertLessEqual(failing, set(calls))
        for call in failing:
            outcome, called = self.run_ci(action=f'[ "$stage" != "{call}" ]')
            self.assertEqual((outcome.returncode, called), (1, calls), call)

    def test_a_stage_that_a_signal_ends_fails_the_run_and_the_others_still_run(self):
        outcome, calls = self.run_ci("thorough", "hosted", "arm64", action='[ "$stage" != "make hosted" ] || kill $$')
        self.assertEqual((outcome.returncode, outcome.stdout.splitlines()[-1]), (1, "failed: hosted"))
        self.assertIn("make arm64", calls)

    def test_a_lost_summary_or_a_dead_background_fails_the_run(self):
        for action in ('[ "$stage" != "make long" ] || rm -r build', '[ "$stage" != "lint " ] || kill -9 $PPID'):
            self.assertEqual(self.run_ci(action=action)[0].returncode, 1, action)

    def test_thorough_resumes_with_the_stages_that_have_not_passed(self):
        outcome, calls = self.run_ci("thorough", action='[ "$stage" != "make slow" ]')
        self.assertEqual((outcome.returncode, outcome.stdout.splitlines()[-1]), (1, "failed: slow-store"))
        self.assertLessEqual({"make test", "make mutants", "make update"}, set(calls))
        outcome, calls = self.run_ci("thorough")
        self.assertEqual((outcome.stdout.splitlines()[-1], calls), ("all stages passed", ["make slow", "setup "]))

    def test_named_stages_run_alone_and_the_rest_is_reported(self):
        outcome, calls = self.run_ci("thorough", "arm64")
        self.assertEqual((outcome.returncode, calls), (0, ["make arm64", "setup "]))
        self.assertIn("still to do with the present inputs: format run ", outcome.stdout)
        self.assertEqual(self.passed(), {"arm64"})
        self.run_ci("thorough", "arm64", action='[ "$stage" != "make arm64" ]')
        self.assertEqual(self.passed(), set())
        outcome, calls = self.run_ci("thorough", "arm")
        self.assertEqual((outcome.returncode, calls), (2, []))

    def test_a_pass_counts_only_for_its_inputs(self):
        self.run_ci("thorough", "test", "forgeries")
        (self.directory / "README.md").write_text("only some stages read this")
        self.assertEqual(self.passed(), {"forgeries"})
        (self.directory / "new.cpp").write_text("")
        self.assertEqual(self.passed(), set())
        (self.directory / "new.cpp").unlink()
        self.assertEqual(self.passed(), {"forgeries"})

    def test_nothing_is_recorded_after_an_edit_during_the_run(self):
        for edit in ("touch new.cpp", "mv .gitignore x; mv x .gitignore", "echo >>.ci/stages"):
            self.run_ci("thorough", "slow-store", "arm64", action=f'[ "$stage" != "make slow" ] || {{ {edit}; }}')
            self.assertEqual(self.passed(), set(), edit)
            (self.directory / "new.cpp").unlink(missing_ok=True)
            self.assertEqual(self.passed(), set(), edit)

    def test_builds_start_again_after_an_edit_whatever_its_date(self):
        log = self.directory / "build/release/.ninja_log"
        self.run_ci("thorough", "arm64")
        log.parent.mkdir()
        log.touch()
        self.run_ci("thorough", "arm64")
        self.assertTrue(log.exists())
        os.utime(self.directory / ".gitignore", (0, 0))
        self.run_ci("thorough", "arm64")
        self.assertFalse(log.exists())
        log.touch()
        (self.directory / "build/older").mkdir()
        (self.directory / "build/older/x.cpp").touch()
        os.utime(self.directory / "build/ci-began")
        (self.directory / "build/older").rename(self.directory / "src")
        self.run_ci("thorough", "arm64")
        self.assertFalse(log.exists())

    def test_a_deleted_page_neither_stops_a_run_nor_confuses_the_record(self):
        (self.directory / "page.md").touch()
        self.call("git", "add", "page.md")
        action = '[ "$stage" != "make slow" ] || { rm page.md; false; }'
        self.assertEqual(self.run_ci("thorough", "slow-store", "forgeries", action=action)[0].returncode, 1)
        self.assertEqual(self.passed(), {"forgeries"})

    def test_a_second_run_in_one_checkout_is_refused(self):
        outcome, _ = self.run_ci("thorough", "hosted", action='[ "$stage" != "make hosted" ] || ACTION=: .ci/run')
        self.assertEqual(outcome.stdout.splitlines()[-1], "failed: hosted")
        self.assertIn("another run is using this checkout", outcome.stdout)

    def test_the_summary_compares_each_stage_with_its_budget(self):
        (self.directory / "summary").write_text("lint passed 9000 30000 10\nsim passed 1000 50000 20\n")
        printed = self.call("awk", "-v", "unit_ms=2500", "-f", ".ci/summary.awk", "summary").stdout.splitlines()
        expected = ["lint passed 9 30 12.0 10 OVER BUDGET", "sim passed 1 50 20.0 20", "total 80 32.0 30 OVER BUDGET"]
        self.assertEqual([" ".join(line.split()) for line in printed[2:]], expected)


class Repin(InDirectory):
    def test_only_the_reported_seeds_are_replaced(self):
        listed = self.directory / "src/verification/sim/mutants.cpp"
        for directory in (listed.parent, self.directory / "scripts", self.directory / "build/mutants"):
            directory.mkdir(parents=True)
        entries = '{"lost", "R5, 2", {"", %d, "I4", "x", 9}},\n{"lost_too",\n "a" "b",\n {"epochs", %d, "I4", "y"}},\n'
        listed.write_text(entries % (1, 2) + '{"kept", "c", {"", 3, "I4", "z"}}')
        report = "STALE   lost_too seed 17 replaces 2\nSTALE   lost seed 400 replaces 1\nMISSED  kept"
        stubs = {"build/mutants/zef_sim": f'echo "{report}"; exit 1', "scripts/build": "", "clang-format-19": ""}
        for name, command in stubs.items():
            (self.directory / name).write_text(f"#!/bin/sh\n{command}\n")
            (self.directory / name).chmod(0o755)
        shutil.copy(scripts / "mutants", self.directory / "scripts")
        outcome = self.call("scripts/mutants", "--repin", PATH=f"{self.directory}:{os.environ['PATH']}")
        self.assertEqual((outcome.returncode, outcome.stdout.splitlines()[-1]), (1, "MISSED  kept"))
        self.assertEqual(listed.read_text(), entries % (400, 17) + '{"kept", "c", {"", 3, "I4", "z"}}')
        (self.directory / "build/mutants/zef_sim").write_text("#!/bin/sh\necho 'STALE   absent seed 3 replaces 2'\n")
        outcome = self.call("scripts/mutants", "--repin", PATH=f"{self.directory}:{os.environ['PATH']}")
        self.assertEqual((outcome.returncode, outcome.stdout), (1, ""))


if __name__ == "__main__":
    unittest.main()
