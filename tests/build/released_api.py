"""The installed headers keep every public declaration of every release (docs/reference/compatibility.md).

    released_api.py GENERATED               checks the source tree against released_api.txt
    released_api.py GENERATED --add PREFIX  adds the declarations of a release; PREFIX is its include/zef directory

GENERATED is the directory of zef_mutants.h. In the list, `[header namespace]` starts a section. Each other line is
`kind name`, followed by a type and parameter types that are separated by ` | `. A parameter with a default ends in `=`.
The check compiles one use of each line, so an alias or a new default argument satisfies it. Templates, their members
and macros have the kind `name`, and are only looked up.
"""

import argparse
import functools
import pathlib
import re
import sys

from libclang import Unit

LIST = pathlib.Path(__file__).with_suffix(".txt")
SOURCE = LIST.resolve().parents[2]
EXCEPTIONS = {"client/quorum_impl.h", "client/instance_impl.h", "client/hunts.h"}
# These compile only after a macro has selected their kernel (kernel/target.h).
OTHER_KERNELS = {f"crypto/ed25519/kernel/{name}.h" for name in ("fma_field", "spread_point", "verify_few")}
# Declarations of cdf6ad7 whose place 1c4121e gave to others, which are kept.
REPLACED = {
    "new Gathering | void | Executor & | const Network &",
    "value Gathering::in_check | std::vector<SignedAnswer>",
    "value Gathering::unchecked | std::vector<SignedAnswer>",
    "value Gathering::valid | std::vector<SignedAnswer>",
    "new HttpSocket | void | HttpSocket::Protocol::socket | SSL *",
    "value Loop::Impl::posts | std::deque<Callback>",
}
CLASSES = {"StructDecl", "ClassDecl", "UnionDecl", "EnumDecl"}
ALIASES = {"TypeAliasDecl", "TypedefDecl"}
VALUES = {"FieldDecl", "VarDecl", "EnumConstantDecl"}
FUNCTIONS = {"FunctionDecl", "CXXMethod", "CXXConstructor", "CXXConversion"}
NAMES = {"ClassTemplate", "FunctionTemplate", "TypeAliasTemplateDecl", "ConceptDecl", "UsingDeclaration"}


def signature(cursor, name, nested):
    """The line of a function. `nested` maps the names that its class declares to their qualified forms."""
    types = [cursor.result_type()] + [p.type() + "=" * p.has_default() for p in cursor.parameters()]
    if cursor.kind == "CXXConstructor":
        return line("new", name.rpartition("::")[0], types, nested)
    if cursor.kind == "FunctionDecl" or cursor.is_static():
        return line("call", name, types, nested)
    return line("const" if cursor.is_const() else "method", name, types, nested)


def line(kind, name, types, nested):
    qualified = (re.sub(r"(?<![:\w])\w+", lambda word: nested.get(word[0], word[0]), text) for text in types)
    return " | ".join([f"{kind} {name}", *qualified])


def declarations(cursor, scope="", nested=None, generic=False):
    """Yields the line of a public declaration, and the lines of its members."""
    name = scope + re.sub(r"(?<=\w)<.*>$", "", cursor.name)
    if not cursor.is_public() or "(unnamed" in name or "(anonymous" in name or "<deduction" in name:
        return
    if cursor.kind == "FriendDecl" and not generic:
        yield from (signature(f, f.name, nested) for f in cursor.children() if f.kind == "FunctionDecl")
    elif cursor.kind in NAMES or (generic and cursor.kind in CLASSES | ALIASES | VALUES | FUNCTIONS):
        yield f"name {name}"
    elif cursor.kind in CLASSES | ALIASES:
        yield f"type {name}"
    elif cursor.kind in VALUES:
        yield line("value", name, [] if cursor.kind == "EnumConstantDecl" else [cursor.type()], nested or {})
    elif cursor.kind in FUNCTIONS:
        yield signature(cursor, name, nested or {})
    if cursor.kind in CLASSES | {"ClassTemplate"}:
        members = cursor.children()
        inner = {m.name: f"{name}::{m.name}" for m in members if m.kind in CLASSES | ALIASES | {"VarDecl"}}
        inner = {**(nested or {}), cursor.name: name, **inner}
        for member in members:
            yield from declarations(member, name + "::", inner, generic or cursor.kind == "ClassTemplate")


def declared(unit, headers):
    """Yields the header, namespace and line of everything that these headers declare."""
    names = {str(path): header for header, path in headers.items()}

    def walk(parent, namespace):
        for cursor in parent.children():
            if (header := names.get(cursor.file())) is None:
                continue
            if cursor.kind == "Namespace":
                if cursor.name != "std":
                    yield from walk(cursor, namespace + [cursor.name])
            elif cursor.kind in CLASSES or not cursor.owner():  # the class declares a member that is defined here
                for text in declarations(cursor, cursor.owner()):
                    yield header, "::".join(namespace), text
                if cursor.kind in ALIASES and cursor.aliased().file() in names:  # such as a renamed class
                    for member in cursor.aliased().children():
                        if member.kind in NAMES and member.is_public():
                            yield header, "::".join(namespace), f"name {cursor.name}::{member.name}"

    yield from walk(unit.root(), [])
    for header, path in headers.items():
        for macro in re.findall(r"^#define (\w+)", path.read_text(), re.MULTILINE):
            yield header, "", f"name {macro}"


def use(text):
    """C++ that compiles only if the declaration can be used as the line describes."""
    head, *types = text.split(" | ")
    kind, name = head.split(" ", 1)
    if kind == "name":
        return ""
    if kind == "type":
        return f"static_assert(requires {{ typename {name}; }});"
    if kind == "value":
        return f"static_assert(::fits<decltype({name}), {types[0] if types else f'decltype({name})'}>);"
    owner, _, member = re.fullmatch(r"(.*?)(::)?(operator\b.*|\w+)", name).groups()
    callee = {
        "new": name,
        "call": name,
        "const": f"std::declval<const {owner}&>().{member}",
        "method": f"std::declval<{owner}&>().{member}",
    }[kind]
    result, *parameters = types
    arguments = [f"std::declval<{parameter.rstrip('=')}>()" for parameter in parameters]
    required = sum(not parameter.endswith("=") for parameter in parameters)
    calls = [f"{callee}({', '.join(arguments[:count])})" for count in range(required, len(arguments) + 1)]
    return " ".join(f"static_assert(::fits<decltype({call}), {result}>);" for call in calls)


def compile_uses(entries, headers, generated):
    """Returns the translation unit, and the compiler's first error for each entry that has one."""
    lines = [f'#include "{header}"' for header in headers if header not in OTHER_KERNELS]
    lines.append("template <class Is, class Was> concept fits = __is_same(Is, Was) || __is_same(Was, void) ||")
    lines.append("    __is_convertible(Is, Was);")
    first = len(lines) + 1
    lines += [f"namespace {namespace} {{ {use(text)} }}" for _, namespace, text in entries]
    roots = sorted({str(path)[: -len(header)] for header, path in headers.items()})
    unit = Unit("\n".join(lines), ["-std=c++23", "-w", "-ferror-limit=0", *(f"-I{d}" for d in [*roots, generated])])
    errors = {}
    for number, message in unit.errors():
        if number < first:
            sys.exit(f"the headers do not compile: {message}")
        errors.setdefault(entries[number - first], message)
    return unit, errors


def name_in(text):
    return text.split(" | ")[0].split(" ", 1)[1]


def check(entries, headers, generated):
    """Returns the reason for each entry that the headers have lost."""

    @functools.cache
    def included(header):
        direct = re.findall(r'^#include "(.*)"', headers[header].read_text(), re.MULTILINE)
        return {header}.union(*(included(other) for other in direct if other in headers))

    unit, lost = compile_uses(entries, headers, generated)
    homes = {}
    for header, namespace, text in declared(unit, headers):
        homes.setdefault((namespace, name_in(text)), set()).add(header)
    for entry in entries:
        header, namespace, text = entry
        home = homes.get((namespace, name_in(text)))  # none for a member that is reached through an alias
        if header not in headers:
            lost[entry] = "the header is not installed"
        elif home and not home & included(header):
            lost.setdefault(entry, f"moved to {min(home)}, which this header does not include")
        elif not home and text.startswith("name "):
            lost[entry] = "not declared"
    return lost


def read_list():
    entries = []
    for text in LIST.read_text().splitlines():
        if text.startswith("["):
            header, _, namespace = text[1:-1].partition(" ")
        else:
            entries.append((header, namespace, text))
    return entries


def add(prefix, generated):
    headers = {str(path.relative_to(prefix)): path for path in sorted(prefix.rglob("*/*.h"))}
    unit, _ = compile_uses([], headers, generated)
    found = [entry for entry in declared(unit, headers) if entry[0] not in EXCEPTIONS]
    # Where the release itself rejects the use, as for a private parameter type, only the name is kept.
    _, unusable = compile_uses(found, headers, generated)
    found = [(*entry[:2], f"name {name_in(entry[2])}") if entry in unusable else entry for entry in found]
    sections = {}
    for header, namespace, text in read_list() + found:
        sections.setdefault(f"{header} {namespace}".strip(), set()).add(text)
    LIST.write_text("".join(f"[{key}]\n" + "\n".join(sorted(sections[key])) + "\n" for key in sorted(sections)))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("generated")
    parser.add_argument("--add", type=pathlib.Path, metavar="PREFIX")
    options = parser.parse_args()
    if options.add:
        return add(options.add.resolve(), options.generated)
    installed = re.findall(r"^[^#\n].*", (SOURCE / "cmake/installed_headers.txt").read_text(), re.MULTILINE)
    headers = {header: next(SOURCE.glob(f"src/*/{header}")) for header in installed}
    entries = [entry for entry in read_list() if entry[2] not in REPLACED]
    lost = check(entries, headers, options.generated)
    for (header, _, text), reason in sorted(lost.items()):
        print(f"{header}: {text}\n    {reason}")
    print(f"{len(entries)} released declarations, {len(lost)} lost")
    return 1 if lost or not entries else 0


if __name__ == "__main__":
    sys.exit(main())
