"""Checks that the project names nothing outside itself, that links, anchors and paths to documents resolve, that the index
reaches every page, and that the tests which the documents name exist."""
import collections
import os
import re
import subprocess
import sys
import tomllib

source = os.environ["ZEF_SOURCE"]
problems = []

# Places on some machine, and hosts that a reader has no part in. Split, so that this file does not find itself.
foreign = re.compile("|".join(["/" + "work/(main|shared|build)", "/" + "home/[a-z]+/", "/" + "tmp/brief",
                               "/" + "Users/", "[a-z0-9.-]+\\." + "internal(?=[/:])", "192\\." + "168\\."]))


def tracked():
    names = subprocess.run(["git", "-C", source, "ls-files", "-z"], capture_output=True, text=True, check=False)
    if names.returncode == 0:
        return [name for name in names.stdout.split("\0") if name]
    # Not a checkout but a copy of one.
    return [os.path.relpath(os.path.join(folder, name), source) for top in ("src", "docs", "tests", "scripts", "cmake")
            for folder, _, files in os.walk(os.path.join(source, top)) for name in files if "node_modules" not in folder] + ["README.md"]


def text_of(name):
    try:
        with open(os.path.join(source, name), encoding="utf-8") as file:
            return file.read()
    except (UnicodeDecodeError, FileNotFoundError, IsADirectoryError):
        return ""  # bytes, such as a fuzzer's corpus, or deleted just now


def check_words(texts):
    for name, text in texts.items():
        for number, line in enumerate(text.splitlines(), 1):
            if found := foreign.search(line):
                problems.append(f"{name}:{number}: '{found.group()}' is of some machine, not of this project")


def prose_of(text):
    return re.sub(r"^ *```.*?^ *```$", "", text, flags=re.M | re.S)


def anchors_of(text):
    """The anchors that GitHub gives the headings of a page, and its explicit ones."""
    anchors = set(re.findall(r'<a (?:id|name)="([^"]+)"', text))
    seen = collections.Counter()
    for heading in re.findall(r"^#+ +(.*?) *$", prose_of(text), re.M):
        anchor = re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", heading).lower()).replace(" ", "-")
        anchors.add(f"{anchor}-{seen[anchor]}" if seen[anchor] else anchor)
        seen[anchor] += 1
    return anchors


def links_of(name, text):
    """Yields (link, path from the root, anchor) for each relative link of a page."""
    for link in re.findall(r"\]\(([^)\s]+)[^)]*\)", text) + re.findall(r'<img src="([^"]+)"', prose_of(text)):
        if "://" not in link:
            path, _, anchor = link.partition("#")
            yield link, os.path.normpath(os.path.join(os.path.dirname(name), path)) if path else name, anchor


def check_links(texts):
    for name, text in texts.items():
        # Any file may name a page by its path from the root, as in a message, a comment or an alert.
        targets = [(found.group(), *found.groups(""))
                   for found in re.finditer(r"(?<![\w-])(docs/[\w/-]+\.md)(?:#([\w-]+))?", text)]
        if name.endswith(".md"):
            targets += links_of(name, text)
            targets += [(path, path, "") for path in re.findall(r"`((?:docs|src|tests|scripts|cmake|\.ci)/[\w./-]+)`", text)]
        for link, path, anchor in sorted(set(targets)):
            if not os.path.exists(os.path.join(source, path)):
                problems.append(f"{name}: {link} does not exist")
            elif anchor and path.endswith(".md") and anchor not in anchors_of(text_of(path)):
                problems.append(f"{name}: {link} names no heading of {path}")


def check_index(texts):
    """A reader who starts at the index can reach every page of the manual without leaving it."""
    pages = {name for name, text in texts.items() if name.startswith("docs/") and name.endswith(".md") and text}
    reached, waiting = set(), {"docs/README.md"}
    while waiting:
        name = waiting.pop()
        reached.add(name)
        waiting |= ({path for _, path, _ in links_of(name, text_of(name))} & pages) - reached
    problems.extend(f"{name}: no chain of links leads here from docs/README.md" for name in sorted(pages - reached))


def tests_in_tables(text):
    """Yields the tests that a page's tables name. A name that starts with a dot continues the row's preceding suite."""
    for row in re.findall(r"^\|.*", text, re.M):
        suite = ""
        for word in re.findall(r"`([\w./*]+)`", row):
            if match := re.fullmatch(r"(?:\w+/)?([A-Z]\w*)?\.(\w+|\*)", word):
                suite = match.group(1) or suite
                yield f"{suite}.{match.group(2)}"
            elif re.fullmatch(r"[A-Z]\w*/\*|.*_fuzz", word):
                yield word


def tests_of_rules(text):
    return [test for rule in tomllib.loads(text).values() for test in rule["tests"]]


def check_tests(texts):
    code = "\n".join(text for name, text in texts.items() if name.endswith(("_test.cpp", ".h")) or "tests/" in name)
    tests = set(re.findall(r"\b(?:TYPED_)?TEST(?:_F|_P)?\(\s*(\w+)\s*,\s*(\w+)\s*\)", code))
    suites = {suite for suite, _ in tests}
    instances = set(re.findall(r"\bINSTANTIATE_(?:TYPED_)?TEST_SUITE_P\(\s*(\w+)\s*,", code))
    fuzzers = {os.path.basename(name).removesuffix(".cpp") for name in texts if name.endswith("_fuzz.cpp")}

    def exists(test):
        if match := re.fullmatch(r"(?:\w+/)?([A-Z]\w*)\.(\w+|\*)", test):
            suite, name = match.groups()
            return suite in suites if name == "*" else (suite, name) in tests
        if test.endswith("/*"):
            return test.removesuffix("/*") in instances | suites
        return test in fuzzers or test in texts

    count = 0
    for path, read in (("src/core/protocol/rule_tests.toml", tests_of_rules), ("docs/concepts/security.md", tests_in_tables)):
        named = list(read(text_of(path)))
        count += len(named)
        problems.extend(f"{path}: there is no test {test}" for test in named if not exists(test))
    if count < 100:
        problems.append(f"src/core/protocol/rule_tests.toml: only {count} tests are named")
    return count


def main():
    texts = {name: text_of(name) for name in tracked()}
    check_words(texts)
    check_links(texts)
    check_index(texts)
    count = check_tests(texts)
    for problem in problems:
        print(problem)
    print(f"{len(texts)} files, {count} names of tests, {len(problems)} problems")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
