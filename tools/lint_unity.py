"""A unity build compiles the files of a target as one, so their private names meet. The compiler reports a clash only while two
files share a group. It says nothing when it takes a neighbour's private function for an overload, or for the one of a header."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping

OPENS = re.compile(r"namespace ([\w:]*) ?\{")
# Repeating an alias is legal, and the compiler reports one that differs.
NO_NAME = re.compile(r"[A-Z_]+\(|using |namespace |static_assert|template <.*>$")
TYPE = re.compile(r"(?:template +)?(?:class|struct|enum class|enum|concept) (\w+)(?![\w:])")
OTHER = re.compile(r"[^(={\[]*?[ *&](\w+) ?[(={\[;]")
TARGET = re.compile(r"src/(?:(?:connectors|formats|languages)/\w+|\w+)/|tests/(?:chaos|combination)/")

Name = tuple[str, ...]  # named namespaces, then the name itself


def declarations(code: str) -> Iterator[tuple[int, Name, bool]]:
    """Line, name, and whether it is in an unnamed namespace. Relies on clang-format: a declaration begins a line."""
    namespaces: list[str] = []
    for number, line in enumerate(code.split("\n"), 1):
        if line[:1] in ("", " "):
            continue
        if opened := OPENS.fullmatch(line.rstrip()):
            namespaces.append(opened[1])
        elif line.startswith("}  ") and not line[1:].strip() and namespaces:  # its comment is blanked
            namespaces.pop()
        elif re.match(r"[A-Za-z\[]", line) and not NO_NAME.match(line):
            while (plain := re.sub(r"<[^<>]*>|\[\[.*?\]\]", "", line)) != line:
                line = plain
            if (name := TYPE.match(line) or OTHER.match(line)) and name[1] != "operator":
                yield number, (*filter(None, "::".join(namespaces).split("::")), name[1]), "" in namespaces


def check_private_names(codes: Mapping[str, str]) -> Iterator[tuple[str, int, str]]:
    """File, line and message of each clash. `codes` has all C++ files, blanked."""
    public = {name: path for path, code in codes.items() if path.endswith(".hpp") for _, name, _ in declarations(code)}
    targets = defaultdict(list)
    for path in sorted(codes):
        if (target := TARGET.match(path)) and path.endswith(".cpp") and "/test/" not in path:
            targets[target[0], path.endswith("_test.cpp")].append(path)
    for paths in targets.values():
        owners: dict[Name, str] = {}
        for path in paths:
            for line, name, private in declarations(codes[path]):
                if not private:
                    continue
                if (owner := owners.setdefault(name, path)) != path:
                    yield path, line, f"{owner} has a private {name[-1]} too: share one, or rename this one"
                for header in filter(None, (public.get((*name[:depth], name[-1])) for depth in range(len(name)))):
                    use = re.compile(rf"(?<![\w.>:]){name[-1]}\b")
                    if user := next((other for other in paths if other != path and use.search(codes[other])), None):
                        yield path, line, f"{user} would see this {name[-1]} before that of {header}: rename this one"
