"""The linker keeps one copy of each inline function. In the program, no less optimised copy may replace one that a hot
path was compiled with (cmake/optimization.cmake). Usage: inline_copies.py <build directory>"""

import json
import os
import re
import subprocess
import sys


def levels_of_objects(build):
    """Maps each object file, relative to the build directory, to the last -O option that it was compiled with."""
    with open(os.path.join(build, "compile_commands.json"), encoding="utf-8") as file:
        commands = [entry["command"] for entry in json.load(file)]
    return {re.search(r" -o (\S+)", line)[1]: re.findall(r" -O(\w)", line)[-1] for line in commands}


def kept_sections(build):
    """Yields the input file and the function of every code section in the link map of the program."""
    with open(os.path.join(build, "zef.map"), encoding="utf-8") as file:
        for line in file:
            if found := re.search(r" (\S+):\(\.text\.(_Z\w+)\)$", line):
                yield found.groups()


def weak_functions(path):
    symbols = subprocess.run(["nm", "--defined-only", path], capture_output=True, text=True, check=True).stdout
    return set(re.findall(r" W (\w+)$", symbols, re.MULTILINE))


def main():
    build = sys.argv[1]
    levels = levels_of_objects(build)
    sections = list(kept_sections(build))
    hot = {source for source, _ in sections if levels.get(source) == "2"}
    assert any("zef_shard.dir" in source for source in hot), "the shard module is not linked as -O2 objects"
    optimized = set().union(*(weak_functions(os.path.join(build, source)) for source in hot))
    replaced = [(source, name) for source, name in sections if name in optimized and source not in hot]
    for source, name in replaced[:20]:
        print(f"{name} comes from {source}")
    print(f"{len(optimized)} optimised inline functions, {len(replaced)} replaced by slower copies")
    return 1 if replaced or not optimized else 0


if __name__ == "__main__":
    sys.exit(main())
