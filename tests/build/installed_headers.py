"""libzef-dev installs exactly the headers that docs/integrate/cpp.md supports, and those that they include."""
import os
import pathlib
import re
import unittest

SOURCE = pathlib.Path(os.environ["ZEF_SOURCE"])
HEADERS_MAX = 80


def includes_of(path):
    return set(re.findall(r'^#include ["<](\w+/[\w/]+\.h)[">]', path.read_text(), re.M))


def supported():
    section = (SOURCE / "docs/integrate/cpp.md").read_text().split("## Supported headers")[1].split("\n## ")[0]
    rows = re.findall(r"^\| `(\w+)` \|(.*)", section, re.M)
    return {f"{module}/{name}" for module, names in rows for name in re.findall(r"`(\w+\.h)`", names)}


class InstalledHeaders(unittest.TestCase):
    def test_the_list_is_the_closure_of_the_supported_headers(self):
        lines = (SOURCE / "cmake/installed_headers.txt").read_text().splitlines()
        listed = [line for line in lines if not line.startswith("#")]
        needed, waiting = set(), supported()
        while waiting:
            header = waiting.pop()
            needed.add(header)
            (path,) = SOURCE.glob(f"src/*/{header}")
            waiting |= includes_of(path) - needed
        self.assertCountEqual(listed, needed)
        self.assertLessEqual(len(listed), HEADERS_MAX)

    def test_the_example_includes_only_supported_headers(self):
        included = includes_of(SOURCE / "examples/pay/main.cpp")
        self.assertTrue(included)
        self.assertLessEqual(included, supported())


if __name__ == "__main__":
    unittest.main()
