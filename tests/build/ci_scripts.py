"""The scripts that CI's verdict depends on: a skip is reported, and a cached result needs the same inputs."""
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
    """.ci/run, with stubs for the commands of its stages."""

    def run_ci(self, action=":"):
        """`action` runs in each stub, with the command line in $stage. Returns the outcome and all command lines."""
        stub = f'#!/bin/sh\nstage="${{0##*/}} $*"\necho "$stage" >>calls\n{action}\n'
        for name in ("setup", "format", "build", "lint", "arm64", "make"):
            path = self.directory / "scripts" / name
            path.parent.mkdir(exist_ok=True)
            path.write_text(stub)
            path.chmod(0o755)
        shutil.copy("/bin/true", self.directory / "scripts" / "chrt")  # at idle priority, other tests would starve them
        shutil.copytree(scripts.parent / ".ci", self.directory / ".ci", dirs_exist_ok=True)
        (self.directory / "calls").write_text("")
        outcome = self.call(".ci/run", PATH=f"{self.directory}/scripts:{os.environ['PATH']}")
        return outcome, sorted((self.directory / "calls").read_text().splitlines())

    def test_any_failed_stage_fails_the_run_and_the_others_still_run(self):
        outcome, calls = self.run_ci()
        self.assertEqual((outcome.returncode, outcome.stdout.splitlines()[-1]), (0, "all stages passed"))
        self.assertLessEqual({"make run", "make test", "make mutants"}, set(calls))
        for call in set(calls) - {"setup "}:
            outcome, called = self.run_ci(f'[ "$stage" != "{call}" ]')
            self.assertEqual((outcome.returncode, called), (1, calls), call)

    def test_a_lost_summary_or_a_dead_background_fails_the_run(self):
        for action in ('[ "$stage" != "make long" ] || rm -r build', '[ "$stage" != "lint " ] || kill -9 $PPID'):
            self.assertEqual(self.run_ci(action)[0].returncode, 1, action)


if __name__ == "__main__":
    unittest.main()
