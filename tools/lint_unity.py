"""A unity build compiles the files of a target as one, so their private names meet. The compiler reports a clash only while two
files share a group. It says nothing when it takes a neighbour's private function for an overload, or for the one of a header."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

OPENS = re.compile(r"namespace ([\w:]*) ?\{")
ALIAS = re.compile(r"using (\w+) =")
USING_ENUM = re.compile(r"using enum (?:\w+::)*(\w+);")
ENUM = re.compile(r"\benum (?:class )?(\w+)[\w: ]*\{([^}]*)\}")
NO_NAME = re.compile(r"[A-Z_]+\(|using |namespace |enum : |static_assert|template <.*>$")
TYPE = re.compile(r"(?:template +)?(?:class|struct|enum class|enum|concept) (\w+)(?![\w:])")
OTHER = re.compile(r"[^(={\[]*?[ *&](\w+) ?[(={\[;]")
TARGET = re.compile(r"src/(?:(?:connectors|formats|languages)/\w+|net/aws|\w+)/|tests/(?:chaos|combination)/")

Name = tuple[str, ...]  # named namespaces, then the name itself


class Declaration(NamedTuple):
    line: int
    name: Name
    private: bool  # in an unnamed namespace
    repeatable: str  # the text of an alias or a `using enum`, which another file may say too


def declarations(code: str, enumerators: Mapping[str, list[str]]) -> Iterator[Declaration]:
    """Relies on clang-format: a declaration begins a line."""
    namespaces: list[str] = []
    for number, line in enumerate(code.split("\n"), 1):
        if line[:1] in ("", " "):
            continue
        names, repeatable = [], ""
        if opened := OPENS.fullmatch(line.rstrip()):
            namespaces.append(opened[1])
        elif line.startswith("}  ") and not line[1:].strip() and namespaces:  # its comment is blanked
            namespaces.pop()
        elif alias := ALIAS.match(line):
            names, repeatable = [alias[1]], line
        elif enum := USING_ENUM.match(line):
            names, repeatable = enumerators.get(enum[1], []), line
        elif re.match(r"[A-Za-z\[]", line) and not NO_NAME.match(line):
            while (plain := re.sub(r"<[^<>]*>|\[\[.*?\]\]", "", line)) != line:
                line = plain
            if (name := TYPE.match(line) or OTHER.match(line)) and name[1] != "operator":
                names = [name[1]]
        for last in names:
            yield Declaration(number, (*filter(None, "::".join(namespaces).split("::")), last), "" in namespaces, repeatable)


def check_private_names(codes: Mapping[str, str]) -> Iterator[tuple[str, int, str]]:
    """File, line and message of each clash. `codes` has all C++ files, blanked."""
    headers = {path: code for path, code in codes.items() if path.endswith(".hpp")}
    enumerators: dict[str, list[str]] = defaultdict(list)  # enums of one name count as one
    for name, body in ENUM.findall("\n".join(headers.values())):
        enumerators[name] += re.findall(r"(?:^|,)\s*(\w+)", body)
    public = {found.name: path for path, code in headers.items() for found in declarations(code, enumerators)}
    targets = defaultdict(list)
    for path in sorted(codes):
        if (target := TARGET.match(path)) and path.endswith(".cpp") and "/test/" not in path:
            targets[target[0], path.endswith("_test.cpp")].append(path)
    for paths in targets.values():
        owners: dict[Name, tuple[str, str]] = {}
        private = {path: [found for found in declarations(codes[path], enumerators) if found.private] for path in paths}
        for path in paths:
            for line, name, _, repeatable in private[path]:
                owner, said = owners.setdefault(name, (path, repeatable))
                if owner != path and not (repeatable and repeatable == said):
                    yield path, line, f"{owner} has a private {name[-1]} too: share one, or rename this one"
                for header in filter(None, (public.get((*name[:depth], name[-1])) for depth in range(len(name)))):
                    use = re.compile(rf"(?<![\w.>:]){name[-1]}\b")
                    others = (other for other in paths if all(own.name[-1] != name[-1] for own in private[other]))
                    if user := next((other for other in others if use.search(codes[other])), None):
                        yield path, line, f"{user} would see this {name[-1]} before that of {header}: rename this one"
