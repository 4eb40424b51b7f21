"""The Debian packages: the program works without the checkout, and a program in C++ is built with the libraries."""
import glob
import json
import os
import re
import shutil
import subprocess
import unittest

from support import Network, remove, temporary_folder

source = os.environ["ZEF_SOURCE"]


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_folder()
        cls.addClassCleanup(remove, cls.folder)
        made = subprocess.run([os.path.join(source, "scripts", "package"), "--as-built"], capture_output=True, text=True)
        assert made.returncode == 0, made.stdout + made.stderr
        cls.packages = {os.path.basename(path).partition("_")[0]: path for path in made.stdout.split() if path.endswith(".deb")}
        for path in cls.packages.values():
            subprocess.run(["dpkg-deb", "--extract", os.path.join(source, path), cls.folder], check=True)

    def path(self, *parts):
        return os.path.join(self.folder, *parts)

    def test_the_program_runs_and_says_what_it_needs(self):
        version = subprocess.run([self.path("usr/bin/zef"), "--version"], capture_output=True, text=True, check=True).stdout
        self.assertRegex(version, r"^zef \d+\.\d+\.\d+")
        for path in self.packages.values():
            packaged = subprocess.run(["dpkg-deb", "--field", os.path.join(source, path), "Version"],
                                      capture_output=True, text=True, check=True).stdout
            self.assertEqual(packaged.strip().partition("+")[0], version.split()[1], path)
        needs = subprocess.run(["dpkg-deb", "--field", os.path.join(source, self.packages["zef"]), "Depends"],
                               capture_output=True, text=True, check=True).stdout
        for library in ("libsodium23", "libsqlite3-0", "libstdc++6", "adduser"):
            self.assertIn(library, needs)

    def test_benchmarks_and_drills_come_with_the_program(self):
        command = [self.path("usr/bin/zef"), "bench", "--validators", "1", "--accounts", "20", "--seconds", "1", "--warm-up", "0",
                   "--json"]
        self.assertTrue(json.loads(subprocess.run(command, capture_output=True, check=True).stdout)["supply_ok"])
        with open(self.path("usr/share/man/man1/zef.1")) as manual:
            self.assertIn("zef drill crash", manual.read())

    def test_units_name_the_program_where_it_is(self):
        units = glob.glob(self.path("usr/lib/systemd/system/*.service"))
        self.assertEqual(len(units), 6)
        for unit in units:
            with open(unit) as text:
                self.assertEqual(re.findall(r"(?:^ExecStart=| exec )(\S*/zef) ", text.read(), re.M), ["/usr/bin/zef"])

    def test_what_it_is_made_of_is_listed_with_versions(self):
        with open(self.path("usr/share/doc/zef/zef.spdx.json")) as file:
            text = file.read()
        self.assertNotIn(source, text)
        listed = json.loads(text)
        self.assertEqual((listed["spdxVersion"], listed["dataLicense"]), ("SPDX-2.3", "CC0-1.0"))
        packages = {package["name"]: package for package in listed["packages"]}
        kinds = {relation["relatedSpdxElement"]: relation["relationshipType"] for relation in listed["relationships"]}
        self.assertEqual(set(kinds), {package["SPDXID"] for package in listed["packages"]})
        needs = subprocess.run(["dpkg-deb", "--field", os.path.join(source, self.packages["zef"]), "Depends"],
                               capture_output=True, text=True, check=True).stdout
        # A name with the version of fmt is no package, but provided by one.
        linked = {need.split()[0].removesuffix("-fmt9") for need in needs.split(",")} - {"adduser"}
        self.assertGreater(len(linked), 10)
        self.assertEqual(linked - set(packages), set())
        for name, kind in [(name, "DYNAMIC_LINK") for name in linked] + [("nlohmann-json3-dev", "STATIC_LINK")]:
            version = subprocess.run(["dpkg-query", "--show", "--showformat=${Version}", name], capture_output=True,
                                     text=True, check=True).stdout
            self.assertEqual((packages[name]["versionInfo"], kinds[packages[name]["SPDXID"]]), (version, kind), name)
        self.assertNotIn("libsodium-dev", packages)

    def test_the_listed_headers_are_installed_with_all_that_they_include(self):
        with open(os.path.join(source, "cmake", "installed_headers.txt")) as file:
            listed = {line.strip() for line in file if not line.startswith("#")}
        root = self.path("usr/include/zef")
        self.assertEqual(set(glob.glob("**/*.*", root_dir=root, recursive=True)), listed)
        for header in listed:
            with open(os.path.join(root, header)) as file:
                self.assertLessEqual(set(re.findall(r'^#include "([^"]+)"', file.read(), re.M)), listed, header)

    def test_a_program_in_cpp_pays(self):
        build = self.path("pay")
        shutil.copytree(os.path.join(source, "examples", "pay"), self.path("project"))
        for command in (["cmake", "-S", self.path("project"), "-B", build, "-DCMAKE_CXX_COMPILER=clang++-19",
                         f"-DCMAKE_PREFIX_PATH={self.path('usr')}"], ["cmake", "--build", build]):
            outcome = subprocess.run(command, capture_output=True, text=True)
            self.assertEqual(outcome.returncode, 0, outcome.stdout + outcome.stderr)
        network = Network(self.folder, "--accounts", "3", "--workers", "1")
        self.addCleanup(network.kill)
        before = network.balance("1")
        paid = subprocess.run([os.path.join(build, "pay"), network.dir, "0", "1", "1000"], capture_output=True, text=True)
        self.assertEqual(paid.returncode, 0, paid.stderr)
        self.assertIn("account 0 is at operation 1", paid.stdout)
        self.assertEqual(network.balance("1"), before + 1000)


if __name__ == "__main__":
    unittest.main()
