"""A project that takes zef by FetchContent, as docs/integrate/cpp.md shows, builds only the libraries that it links."""
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

source = pathlib.Path(os.environ["ZEF_SOURCE"])


class Project(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="zef-fetch-")))
        snippet = re.search(r"```cmake\n(.*?)```", (source / "docs/integrate/cpp.md").read_text(), re.S)[1]
        (self.directory / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(pay LANGUAGES CXX)\n"
            f'add_executable(pay "{source}/examples/pay/main.cpp")\ninstall(TARGETS pay)\n{snippet}'
        )
        compilers = ("-DCMAKE_CXX_COMPILER=clang++-19", "-DCMAKE_C_COMPILER=clang-19")
        self.call("cmake", "-S.", "-Bbuild", "-GNinja", *compilers, f"-DFETCHCONTENT_SOURCE_DIR_ZEF={source}")

    def call(self, *command, status=0):
        outcome = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, check=False)
        self.assertEqual(outcome.returncode, status, outcome.stdout + outcome.stderr)
        return outcome.stdout + outcome.stderr


class Plan(Project):
    def test_only_the_wallet_and_the_modules_below_it_are_compiled(self):
        commands = self.call("ninja", "-Cbuild", "-tcommands", "all")
        targets = set(re.findall(r" -o \S*/zef_(\w+)\.dir/\S+\.o ", commands))
        modules = {re.sub("_(hot|fuzzed)$", "", target) for target in targets if not target.endswith("_pch")}
        self.assertEqual(modules, set("base files codec crypto protocol net http sqlite client wallet".split()))
        self.assertFalse((self.directory / "build/CPackConfig.cmake").exists())


class Build(Project):
    def test_the_example_is_built_and_installed_alone(self):
        self.call("cmake", "--build", "build")
        self.call("cmake", "--install", "build", "--prefix", "prefix")
        self.assertEqual([path.name for path in (self.directory / "prefix").rglob("*") if path.is_file()], ["pay"])
        self.assertIn("usage", self.call("prefix/bin/pay", status=1))


if __name__ == "__main__":
    unittest.main()
