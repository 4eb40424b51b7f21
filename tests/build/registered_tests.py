"""Every Python test is run by something. CTest names scripts and classes one by one, so a new one is easy to omit."""
import ast
import os
import pathlib
import unittest

TESTS = pathlib.Path(os.environ["ZEF_SOURCE"]) / "tests"
# Not registered with zef_script_test. Each entry is a script and its arguments.
RUN_ELSEWHERE = [
    "stores/public_buckets.py",  # by stores/run
    # By make thorough; .ci/run gives the reasons.
    "deploy/hosted.py",
    "e2e/update.py Update",
    "e2e/update_shared.py",
    "kubernetes/scenarios.py",
    "stores/s3_servers.py",
]


def classes_with_tests(source):
    """Returns the classes that define tests, or inherit them from a class of the same file."""
    names = []
    for node in ast.parse(source).body:
        if isinstance(node, ast.ClassDef) and (
            any(getattr(member, "name", "").startswith("test") for member in node.body)
            or any(ast.unparse(base) in names for base in node.bases)
        ):
            names.append(node.name)
    return names


def visible_to_main(script, source):
    """Returns (file, name) for each class that the script defines or imports before it calls unittest.main."""
    visible = []
    for node in ast.parse(source).body:
        if isinstance(node, ast.ClassDef):
            visible.append((script, node.name))
        elif isinstance(node, ast.ImportFrom):
            visible += [(os.path.join(os.path.dirname(script), f"{node.module}.py"), it.name) for it in node.names]
        elif isinstance(node, (ast.If, ast.Expr)) and "unittest.main(" in ast.unparse(node):
            return visible
    return []


def never_run(sources, commands):
    """Returns "FILE CLASS" for each class of tests that no command runs. Without arguments, a script runs all."""
    left = {(path, name) for path, source in sources.items() for name in classes_with_tests(source)}
    for script, *selected in map(str.split, commands):
        visible = visible_to_main(script, sources.get(script, ""))
        left -= {(path, name) for path, name in visible if not selected or name in selected}
    return sorted(map(" ".join, left))


class Registration(unittest.TestCase):
    CLASSES = "class Base(TestCase): pass\nclass A(Base):\n def test_x(self): pass\nclass B(A): pass\n"
    MAIN = "unittest.main()\n"

    def test_every_class_of_the_project_is_run(self):
        sources = {str(path.relative_to(TESTS)): path.read_text() for path in TESTS.glob("*/*.py")}
        registered = pathlib.Path(os.environ["ZEF_SCRIPT_TESTS"]).read_text().splitlines()
        self.assertIn("e2e/wallet.py", sources)
        advice = "register these with zef_script_test, and end their scripts with a call of unittest.main"
        self.assertEqual(never_run(sources, registered + RUN_ELSEWHERE), [], advice)

    def test_reports_a_script_or_class_that_no_command_names(self):
        sources = {"x.py": self.CLASSES + self.MAIN}
        self.assertEqual(never_run(sources, ["x.py"]), [])
        self.assertEqual(never_run(sources, ["x.py A", "x.py B"]), [])
        self.assertEqual(never_run(sources, ["x.py A", "y.py B"]), ["x.py B"])
        self.assertEqual(never_run(sources, ["x.py A.test_x B"]), ["x.py A"])
        self.assertEqual(never_run(sources, ["y.py"]), ["x.py A", "x.py B"])

    def test_an_imported_class_runs_with_its_importer(self):
        sources = {"e2e/x.py": self.CLASSES, "e2e/y.py": "from x import A\n" + self.MAIN}
        self.assertEqual(never_run(sources, ["e2e/y.py"]), ["e2e/x.py B"])

    def test_reports_classes_that_their_script_does_not_run(self):
        for source in (self.CLASSES, self.MAIN + self.CLASSES):
            self.assertEqual(never_run({"x.py": source}, ["x.py"]), ["x.py A", "x.py B"])


if __name__ == "__main__":
    unittest.main()
