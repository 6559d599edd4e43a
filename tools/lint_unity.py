"""The private names of the files of one target must differ, because a unity build compiles them as one file. The compiler
reports a clash only while two files share a group, and takes two functions of one name for overloads without a word."""

import re
from collections.abc import Iterator

OPENS = re.compile(r"namespace ([\w:]*) ?\{")
# Repeating an alias is legal, and the compiler reports one that differs.
NO_NAME = re.compile(r"[A-Z_]+\(|using |namespace |static_assert|template <.*>$")
TYPE = re.compile(r"(?:template +)?(?:class|struct|enum class|enum|concept) (\w+)(?![\w:])")
OTHER = re.compile(r"[^(={\[]*?[ *&](\w+) ?[(={\[;]")
TARGET = re.compile(r"src/(?:(?:connectors|formats|languages)/\w+|\w+)/|tests/(?:chaos|combination)/")


def private_names(code: str) -> Iterator[tuple[int, str]]:
    """Line and qualified name of what is declared in unnamed namespaces. Relies on clang-format: it begins a line."""
    namespaces: list[str] = []
    for number, line in enumerate(code.split("\n"), 1):
        if opened := OPENS.fullmatch(line.rstrip()):
            namespaces.append(opened[1])
        elif line.startswith("}  ") and not line[1:].strip() and namespaces:  # its comment is blanked
            namespaces.pop()
        elif "" in namespaces and re.match(r"[A-Za-z\[]", line) and not NO_NAME.match(line):
            while (plain := re.sub(r"<[^<>]*>|\[\[.*?\]\]", "", line)) != line:
                line = plain
            if (name := TYPE.match(line) or OTHER.match(line)) and name[1] != "operator":
                yield number, "::".join([*filter(None, namespaces), name[1]])


def check_private_names(path: str, code: str, owners: dict[tuple[str, bool, str], str]) -> Iterator[tuple[int, str, str]]:
    """`owners` collects the first file of each name over all calls."""
    target = TARGET.match(path)
    if not target or not path.endswith(".cpp") or "/test/" in path:
        return
    for line, name in private_names(code):
        owner = owners.setdefault((target[0], path.endswith("_test.cpp"), name), path)
        if owner != path:
            yield line, "private-name", f"{owner} has a private {name} too: share one, or rename this one"
