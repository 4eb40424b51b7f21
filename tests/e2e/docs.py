"""Runs the commands of README.md, sdk/js/README.md and every page under docs/, and compares the output that they show.

    docs.py [--update] [--static] [GROUP or PAGE ...]

--update rewrites shown output that differs. --static only checks directives, subcommands, flags and make targets. The
groups are start (README.md and docs/start/), then network, validator and guide by a page's fixture, and standalone.

An `sh` block holds commands. A `console` block holds `$ command` lines, each followed by its output, in which a line
`...` matches any lines. Blocks in other languages are data. A command that ends in `&` runs in the background.
Directives are HTML comments of the form `<!-- test: NAME ARGUMENT -->`, each on a line of its own.

For the page:
    use network           the tutorial's running network in `demo` after one payment, shared with other pages. $URL and
                          $ID name it. Accounts 2 to 8 are reserved for docs/pay/, and 9 for docs/integrate/
    use stopped network   the same network after Ctrl-C, which publishes its books
    use guide             the four validators of docs/operate/first-validator.md, shared with other pages. The page runs
                          twice: with alpha as one process, and as separate ones
    use validator         the same four, but only with alpha as separate processes, and nothing published
    use ... private       a fixture that is not shared
For the next block or `run`:
    skip REASON           do not run it; subcommands, flags and make targets are still checked
    status N,M            the permitted exit statuses (default: 0)
    varies                every number in the output may differ
    retry                 repeat each command until its status and output match
    background [REGEX]    run it as in another terminal, and wait for REGEX on stdout
    file NAME             write the block to a file
    by NAME...            each of these organisations runs it. The block shows the first; the others use their own
                          name, and the port after that of the previous one
In place:
    run COMMAND           a command that the reader does not see
    replace OLD with NEW  substitute text in the page's later commands
    stop [TEXT]           press Ctrl-C for the background commands that contain TEXT
    limit N               up to here, the page shows at most N simple commands and one file, and hides no step

The files $LAST_STDOUT and $LAST_STDERR hold the output of the newest background command.
"""

import argparse
import contextlib
import dataclasses
import functools
import os
import re
import sys
import time
from pathlib import Path

from docs_pages import Page, PageError, matches, refreshed
from docs_shell import Shell
from support import patience, run

source = Path(os.environ["ZEF_SOURCE"])
GROUPS = ("start", "network", "validator", "guide", "standalone")
GUIDE_PAGE = "docs/operate/first-validator.md"
READY = r'"ready":true.*\n|Ctrl-C.*\n'
NETWORK = """
<!-- test: background -->
<!-- test: run zef net up --dir demo --accounts 10 --currency DEMO:6 --public -->
<!-- test: run read -r _ URL _ ID < <(grep -oP 'connect a wallet with: \\K.*' "$LAST_STDOUT") -->
<!-- test: run zef wallet transfer 0 1 1000 --dir demo -->
"""
GUIDE_SECTION = "## Run separate processes"
AFTER_GUIDE = """
<!-- test: run export ZEF_CONFIG=alpha/zef.toml PUBLIC=file://$PWD/public -->
<!-- test: run zef store publish --config beta/zef.toml $PUBLIC -->
<!-- test: stop beta -->
<!-- test: run zef validator --config beta/zef.toml --publish-every-ms 1000 & -->
<!-- test: retry -->
<!-- test: run zef status --once && zef audit $PUBLIC --genesis genesis.json -->
"""
# The guide ends with delta stopped and ZEF_CONFIG set. A page must set that variable itself.
AFTER_GUIDE_ALL_RUNNING = """
<!-- test: run zef validator --config delta/zef.toml & -->
<!-- test: retry -->
<!-- test: run zef status --once -->
<!-- test: run unset ZEF_CONFIG -->
"""
# With --update, how long a `retry` command may print other output before that output is taken as the new one.
UPDATE_PATIENCE_S = 3


def page_names():
    manual = (str(path.relative_to(source)) for path in (source / "docs").rglob("*.md"))
    return sorted(["README.md", "sdk/js/README.md", *manual])


def load(name):
    return Page(name, (source / name).read_text())


def group_of(page):
    if page.name.startswith(("README.md", "docs/start/")):
        return "start"
    return page.fixture.split()[-1] if page.fixture else "standalone"


@functools.cache
def help_of(*path):
    """The help of `zef PATH`, or None if there is no such command."""
    outcome = run(*path, "--help")
    usage = re.search(rf"^Usage:\s+\S*zef{''.join(' ' + word for word in path)}(\s|$)", outcome.out, re.M)
    return outcome.out if outcome.status == 0 and usage else None


def has_subcommands(path):
    return "COMMAND --help" in help_of(*path)


def needs_subcommand(path):
    return re.search(r"^Usage:\s.* COMMAND$", help_of(*path), re.M)


def unknown_names(command):
    """Yields a message for each zef subcommand, zef flag or make target in `command` that does not exist."""
    command = re.sub(r"(^|\s)#.*", "", command.replace("\\\n", " "))
    for target in re.findall(r"(?:^|[;&|] *|sudo )make +([a-z][\w-]*)", command):
        if not re.search(rf"^{target}:", (source / "Makefile").read_text(), re.M):
            yield f"the Makefile has no target '{target}'"
    command = re.sub(r"'[^']*'|\"[^\"$]*\"", "ARGUMENT", command)
    for call in re.findall(r"(?:^|[;&|(] *|sudo |-- |build/)zef +([^|;&)\n]*)", command, re.M):
        words, path = call.split(), ()
        while words and re.fullmatch(r"[a-z][a-z-]*", words[0]) and has_subcommands(path):
            if help_of(*path, words[0]):
                path += (words.pop(0),)
            elif not needs_subcommand(path):
                break  # the subcommand is optional, so this word is an argument
            else:
                yield f"there is no command 'zef {' '.join((*path, words[0]))}'"
                return
        for flag in re.findall(r"(?<![\w-])--[a-z][\w-]*", " ".join(words)):
            if not re.search(rf"{flag}(?![\w-])", help_of(*path)):
                yield f"'{' '.join(('zef', *path))}' has no flag {flag}"


def exceeded_limits(page):
    """Yields a message for each way in which the steps before a `limit` directive ask too much of the reader."""
    for index, limit in enumerate(page.steps):
        if limit.kind != "limit":
            continue
        before = page.steps[:index]
        commands = [step for step in before if step.kind == "command"]
        if len(commands) > int(limit.text) or sum(step.kind == "file" for step in before) > 1:
            yield f"{page.name}:{limit.line}: more than {limit.text} commands or one file come before this line"
        for step in before:
            hidden = step.kind == "replace" or page.lines[step.line - 1].lstrip().startswith("<!--")
            if hidden or (step.kind == "command" and re.search(r"[;&|`]|\$\(", step.text)):
                yield f"{page.name}:{step.line}: a counted step must be one visible command"


def for_each_organisation(command, names):
    """`command`, which the first of `names` runs, as each of them runs it."""
    for index, name in enumerate(names):
        yield re.sub(r"(?<=\.1:)\d+", lambda port, by=index: str(int(port[0]) + by), command.replace(names[0], name))


def static_problems(page):
    skipped = [(step.line, step.text) for step in page.steps if "skip" in step.options]
    unknown = [f"{page.name}:{line}: {it}" for line, command in skipped + page.inline for it in unknown_names(command)]
    return [*unknown, *exceeded_limits(page)]


def execute(shell, step, command, update):
    """Runs one command. Returns its output if that differs from the shown output and `update` is set."""
    options = step.options
    statuses = [int(status) for status in options.get("status", "0").split(",")]
    began = time.monotonic()
    while True:
        if "background" in options or command.endswith(" &"):
            status, output = statuses[0], shell.start(command.removesuffix(" &"), options.get("background") or READY)
        else:
            status, output = shell.run(command)
        real = shell.as_documented(output)
        same = step.shown is None or matches(step.shown, real, "varies" in options)
        if status in statuses and same:
            return None
        waited = time.monotonic() - began
        if status in statuses and update and ("retry" not in options or waited > UPDATE_PATIENCE_S):
            return refreshed(step.shown, real)
        if "retry" not in options or waited > patience:
            cause = "the output differs (see --update)" if status in statuses else f"exit status {status}"
            raise AssertionError("\n".join([cause, "--- shown", *(step.shown or []), "--- real", *real[-60:]]))
        time.sleep(0.1)


def run_page(shell, page, update=False):
    replacements, outputs = [], []
    for step in page.steps:
        try:
            if step.kind == "replace":
                replacements.append(step.text.split(" with ", 1))
            elif step.kind == "stop":
                shell.stop(step.text)
            elif step.kind == "file":
                shell.write(step.options["file"], step.text)
            elif step.kind == "command" and "skip" not in step.options:
                command = functools.reduce(lambda text, pair: text.replace(*pair), replacements, step.text)
                if (output := execute(shell, step, command, update)) is not None:
                    outputs.append((step, output))
                for other in list(for_each_organisation(command, step.options.get("by", "").split()))[1:]:
                    execute(shell, dataclasses.replace(step, shown=None), other, False)
        except AssertionError as error:
            raise PageError(f"{page.name}:{step.line}: {step.text}\n{error}") from None
    if outputs:
        (source / page.name).write_text(page.with_outputs(outputs))
        print(f"{page.name}: updated the output of {len(outputs)} commands")


def set_ups(page):
    """The fixtures on which the page runs, each as a page; None if it needs none."""
    text = (source / GUIDE_PAGE).read_text()
    if page.fixture == "guide":
        return [Page(GUIDE_PAGE, part + AFTER_GUIDE) for part in (text[: text.index(GUIDE_SECTION)], text)]
    if page.fixture == "validator":
        return [Page(GUIDE_PAGE, text + AFTER_GUIDE_ALL_RUNNING)]
    return [page.fixture and Page("fixture", NETWORK)]


def run_together(pages, set_up, update):
    """Runs pages that share one fixture, or one page without a fixture. Yields the problems."""
    with contextlib.closing(Shell()) as shell:
        if set_up:
            run_page(shell, set_up)
        for page in pages:
            began = time.monotonic()
            if page.fixture == "stopped network" and shell.background:
                shell.stop()
            try:
                with shell.scope():
                    run_page(shell, page, update)
                print(f"{page.name}: passed in {time.monotonic() - began:.1f} s", flush=True)
            except PageError as error:
                yield str(error)


def batches(pages):
    """Splits the pages that run commands into lists that share a fixture, in the order in which they must run."""
    found = {}
    for page in sorted(pages, key=lambda page: page.fixture == "stopped network"):
        if any(step.kind == "command" and "skip" not in step.options for step in page.steps):
            shared = page.fixture and not page.private
            found.setdefault(page.fixture.split()[-1] if shared else page.name, []).append(page)
    return found.values()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--static", action="store_true")
    parser.add_argument("selection", nargs="*", metavar="GROUP or PAGE")
    arguments = parser.parse_args()
    selection = set(arguments.selection or GROUPS)
    if unknown := selection - {*GROUPS, *page_names()}:
        parser.error(f"no such group or page: {', '.join(sorted(unknown))}")

    pages, problems = [], []
    for name in page_names():
        if name in selection or selection & set(GROUPS):
            try:
                page = load(name)
                if selection & {name, group_of(page)}:
                    pages.append(page)
                    problems += static_problems(page)
            except PageError as error:
                problems.append(str(error))
    for batch in [] if arguments.static else batches(pages):
        try:
            for set_up in set_ups(batch[0]):
                for problem in run_together(batch, set_up, arguments.update):
                    problems.append(problem)
        except (PageError, AssertionError) as error:
            problems.append(str(error))

    commands = [step for page in pages for step in page.steps if step.kind == "command"]
    skipped = sum("skip" in step.options for step in commands)
    if "start" in selection and len(commands) - skipped < 10:
        problems.append("the README and the tutorial have lost their commands")
    guide = next((page for page in pages if page.name == GUIDE_PAGE), None)
    if guide and [step.text for step in guide.steps if step.kind == "limit"] != ["5"]:
        problems.append(f"{GUIDE_PAGE} has lost its limit of five commands")
    for problem in problems:
        print(problem, end="\n\n")
    print(f"{len(pages)} pages, {len(commands)} commands ({skipped} skipped), {len(problems)} problems")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
