"""Parses a page of the manual into steps, and compares the output that it shows with real output.

docs.py describes the blocks and directives.
"""

import difflib
import re
import subprocess
from dataclasses import dataclass, field

ELISION = "..."
BLOCK_OPTIONS = ("skip", "status", "varies", "retry", "background", "file", "by")
FIXTURE = re.compile(r"(network|stopped network|validator|guide)( private)?")

# What differs from run to run. Both texts are reduced by these patterns before they are compared.
VARIABLE = [
    (r"\d{4}-\d\d-\d\d([ T]\d\d:\d\d(:\d\d(\.\d+)?)?Z?)?|\b\d\d:\d\d:\d\d(\.\d+)?", "<time>"),
    (r"\b([0-9a-f]{16,}|[0-9a-f]{8})\b", "<hex>"),
    (r"(?<![\w.-])(\d+(/\d+)*(\.\d+)?|<hex>)-[0-9a-hjkmnp-tv-z]{4}(?![\w-])", r"\1-<check>"),
    (r"\b(127\.0\.0\.1|0\.0\.0\.0|localhost):\d+", "<address>"),
    (r'\b(pid |key_process":)\d+', "<pid>"),
    (r"\b\d[\d,.]* ?(µs|ms|s)\b", "<duration>"),
    (r"\b[34] of 4\b", "<quorum>"),
]


class PageError(Exception):
    pass


@dataclass
class Step:
    kind: str  # command, file, replace, stop or limit
    text: str
    line: int
    options: dict = field(default_factory=dict)
    shown: list | None = None  # the output in a console block
    shown_at: int = 0  # index of its first line in the page
    indent: str = ""


def is_complete(command):
    if command.endswith("\\"):
        return False
    if "<<" not in command and not re.search(r"['\"(|&{]|^(for|while|until|if) ", command):
        return True
    parsed = subprocess.run(["bash", "-n"], input=command, capture_output=True, text=True, check=False)
    return parsed.returncode == 0 and not parsed.stderr


class Page:
    def __init__(self, name, text):
        self.name = name
        self.lines = text.split("\n")
        self.fixture = None
        self.private = False
        self.steps = []
        self.inline = []  # (line, code) of the `zef ...` and `make ...` spans in prose
        self._options = {}
        self._parse()

    def _fail(self, index, message):
        raise PageError(f"{self.name}:{index + 1}: {message}")

    def _take_options(self):
        options, self._options = self._options, {}
        return options

    def _parse(self):
        prose = [""] * len(self.lines)
        index = 0
        while index < len(self.lines):
            line = self.lines[index]
            if fence := re.fullmatch(r"( *)(```+|~~~+)\s*(\S*).*", line):
                indent, marks, language = fence.groups()
                ends = [at for at in range(index + 1, len(self.lines)) if self.lines[at].strip() == marks]
                if not ends:
                    self._fail(index, "the block is not closed")
                body = [text.removeprefix(indent) for text in self.lines[index + 1 : ends[0]]]
                self._block(index, language, body, indent)
                index = ends[0]
            elif directive := re.fullmatch(r" *<!-- test: (\w+) ?(.*?) -->", line):
                self._directive(index, *directive.groups())
            elif re.search(r"<!--\s*test", line):
                self._fail(index, "a directive must be alone on one line: <!-- test: NAME ARGUMENT -->")
            elif re.match(r" {4,}(\$ |zef )", line) and not self.lines[index - 1].strip():
                self._fail(index, "put commands into a fenced sh or console block")
            else:
                prose[index] = line
            index += 1
        if self._options:
            self._fail(index - 1, f"no block follows the directive '{next(iter(self._options))}'")
        text = "\n".join(prose)
        for span in re.finditer(r"`([^`]+)`", text):
            if span.group(1).startswith(("zef ", "make ")):
                self.inline.append((text.count("\n", 0, span.start()) + 1, " ".join(span.group(1).split())))

    def _directive(self, index, name, argument):
        if name in ("skip", "status", "file", "run", "by") and not argument:
            self._fail(index, f"the directive '{name}' needs an argument")
        if name in BLOCK_OPTIONS:
            self._options[name] = argument
        elif name == "use" and (fixture := FIXTURE.fullmatch(argument)) and not self.fixture:
            self.fixture, self.private = fixture.group(1), bool(fixture.group(2))
        elif name == "run":
            self.steps.append(Step("command", argument, index + 1, self._take_options()))
        elif name == "stop" or (name == "limit" and argument.isdigit()) or (name == "replace" and " with " in argument):
            self.steps.append(Step(name, argument, index + 1))
        else:
            self._fail(index, f"invalid directive: {name} {argument}")

    def _block(self, index, language, body, indent):
        options = self._take_options()
        if "file" in options:
            self.steps.append(Step("file", "\n".join(body) + "\n", index + 1, options))
        elif language in ("sh", "console"):
            self._commands(index + 1, body, options, language == "console", indent)
        elif language in ("", "bash", "shell") or any(re.match(r"\s*(\$ |zef )", line) for line in body):
            self._fail(index, "the block is neither run nor marked: its language must be sh, console or a data format")

    def _commands(self, first, body, options, console, indent):
        at = 0
        while at < len(body):
            start, command = at, body[at]
            at += 1
            if console and not command.startswith("$ "):
                self._fail(first + start, "a console block starts with '$ command'")
            if not command.strip() or command.startswith("#"):
                continue
            command = command.removeprefix("$ ") if console else command
            while not is_complete(command):
                if at == len(body):
                    self._fail(first + start, "the command is not valid shell syntax")
                command += "\n" + body[at]
                at += 1
            step = Step("command", command, first + start + 1, options, None, first + at, indent)
            if console:
                step.shown = []
                while at < len(body) and not body[at].startswith("$ "):
                    step.shown.append(body[at])
                    at += 1
            self.steps.append(step)

    def with_outputs(self, outputs):
        """The page's text with the shown output replaced, for each (step, lines) of `outputs`."""
        lines = list(self.lines)
        for step, output in sorted(outputs, key=lambda pair: -pair[0].shown_at):
            lines[step.shown_at : step.shown_at + len(step.shown)] = [(step.indent + line).rstrip() for line in output]
        return "\n".join(lines)


def reduced(line, varies):
    for pattern, placeholder in VARIABLE:
        line = re.sub(pattern, placeholder, line)
    if varies:
        line = re.sub(r"<hex>|\d+([,.]\d+)*", "<number>", line)
    return " ".join(line.split())


def matches(shown, real, varies):
    """Whether the lines `shown` describe the lines `real`. Blank lines do not count."""
    pattern = "".join(
        r"(?:.*\n)*?" if line.strip() == ELISION else re.escape(reduced(line, varies)) + "\n"
        for line in shown
        if line.strip()
    )
    return re.fullmatch(pattern, "".join(reduced(line, varies) + "\n" for line in real if line.strip())) is not None


def refreshed(shown, real):
    """`real`, abridged like `shown`: each run of shown lines becomes the most similar run of real lines."""
    if ELISION not in shown:
        return real
    runs = [[]]
    for line in shown:
        if line == ELISION:
            runs.append([])
        else:
            runs[-1].append(line)

    def similarity(run, start):
        old, new = (reduced(" ".join(lines), True) for lines in (run, real[start : start + len(run)]))
        return difflib.SequenceMatcher(None, old, new, autojunk=False).ratio()

    result, position = [], 0
    for index, run in enumerate(runs):
        if not run:
            continue
        starts = range(position, max(position, len(real) - len(run)) + 1)
        start = max(starts, key=lambda start: similarity(run, start))
        result += [ELISION] * (index > 0 or start > 0) + real[start : start + len(run)]
        position = start + len(run)
    return result + [ELISION] * (not runs[-1] or position < len(real))
