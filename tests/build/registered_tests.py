"""Every Python test is run by something. CTest names scripts and classes one by one, so a new one is easy to omit."""
import ast
import itertools
import os
import pathlib
import unittest

TESTS = pathlib.Path(os.environ["ZEF_SOURCE"]) / "tests"
# Not registered with zef_script_test. Each entry is a script and its arguments.
RUN_ELSEWHERE = [
    # By stores/run.
    "stores/public_buckets.py",
    "stores/upgrade.py",
    # By make thorough; .ci/stages gives the reasons.
    "deploy/hosted.py",
    "e2e/browsers.py",
    "e2e/update.py Update EarlierClients",
    "kubernetes/scenarios.py",
    "stores/s3_servers.py",
]
NOT_OURS = {"node_modules", "prometheus", "nginx"}  # directories that scripts/setup fills


def is_test(node):
    return isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)) and node.name.startswith("test_")


def calls_main(node):
    return isinstance(node, (ast.If, ast.Expr)) and "unittest.main(" in ast.unparse(node)


class Scripts:
    """What unittest would load from each script. They are parsed, because some need other tools just to import."""

    def __init__(self, sources):
        self.trees = {path: ast.parse(source) for path, source in sources.items()}
        self.scopes = {}
        self.ancestry = {}  # for each class: itself, then its ancestors
        for path in self.trees:
            self.scope(path)

    def scope(self, path):
        """Returns, by name, the classes that a file defines or imports before it calls unittest.main."""
        if path in self.scopes or path not in self.trees:
            return self.scopes.get(path, {})
        scope = self.scopes[path] = {}
        for node in itertools.takewhile(lambda node: not calls_main(node), self.trees[path].body):
            if isinstance(node, ast.ImportFrom):
                beside = os.path.join(os.path.dirname(path), f"{node.module}.py")
                imported = self.scope(beside if beside in self.trees else f"e2e/{node.module}.py")
                scope |= {it.asname or it.name: imported[it.name] for it in node.names if it.name in imported}
            elif isinstance(node, ast.ClassDef):
                bases = [scope[name] for name in map(ast.unparse, node.bases) if name in scope]
                self.ancestry[node] = [node, *(ancestor for base in bases for ancestor in self.ancestry[base])]
                scope[node.name] = node
        return scope

    def tests_of(self, node):
        ancestry = self.ancestry.get(node, [])
        if not any(ast.unparse(base).endswith("TestCase") for one in ancestry for base in one.bases):
            return []
        return list({it.name: it for one in reversed(ancestry) for it in one.body if is_test(it)}.values())

    def never_run(self, commands):
        """Returns "FILE NAME" for each test or class that no command runs. Without arguments, a script runs all."""
        run = set()
        for path, *selected in map(str.split, commands):
            if any(map(calls_main, self.trees[path].body)):
                for name, node in self.scope(path).items():
                    if not selected or name in selected:
                        run.update(self.ancestry[node], self.tests_of(node))
        return sorted(
            f"{path} {node.name}"
            for path, tree in self.trees.items()
            for node in ast.walk(tree)
            if (is_test(node) or self.tests_of(node)) and node not in run
        )


class Registration(unittest.TestCase):
    TEST = " def test_x(self): pass\n"
    CLASS = "class A(TestCase):\n" + TEST
    MAIN = "unittest.main()\n"

    def test_every_test_of_the_project_is_run(self):
        paths = [path.relative_to(TESTS) for path in TESTS.rglob("*.py")]
        sources = {str(path): (TESTS / path).read_text() for path in paths if NOT_OURS.isdisjoint(path.parts)}
        registered = pathlib.Path(os.environ["ZEF_SCRIPT_TESTS"]).read_text().splitlines()
        advice = "a test needs a unique name in a TestCase above unittest.main, registered with zef_script_test"
        self.assertEqual(Scripts(sources).never_run(registered + RUN_ELSEWHERE), [], advice)

    def test_reports_a_script_or_class_that_no_command_names(self):
        scripts = Scripts({"x.py": self.CLASS + "class B(A): pass\n" + self.MAIN})
        self.assertEqual(scripts.never_run(["x.py"]), [])
        self.assertEqual(scripts.never_run(["x.py B"]), [])
        self.assertEqual(scripts.never_run(["x.py A"]), ["x.py B"])
        self.assertEqual(scripts.never_run([]), ["x.py A", "x.py B", "x.py test_x"])

    def test_follows_imports(self):
        scripts = Scripts({"x.py": self.CLASS, "y.py": "from x import A\nclass B(A): pass\n" + self.MAIN})
        self.assertEqual(scripts.never_run(["y.py"]), [])
        self.assertEqual(scripts.never_run(["y.py A"]), ["y.py B"])

    def test_reports_a_test_that_its_script_does_not_load(self):
        for mistake, source in {
            "no main": self.CLASS,
            "below main": self.MAIN + self.CLASS,
            "no TestCase": "class A:\n" + self.TEST + self.MAIN,
            "no class": self.TEST.lstrip() + self.MAIN,
            "test defined twice": self.CLASS + self.TEST + self.MAIN,
            "class defined twice": self.CLASS + self.CLASS + self.MAIN,
        }.items():
            self.assertIn("x.py test_x", Scripts({"x.py": source}).never_run(["x.py"]), mistake)


if __name__ == "__main__":
    unittest.main()
