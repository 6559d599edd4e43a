"""New names use the terms of the trade. The names that are older than this rule are in tools/old_names.txt, each behind the
file that declares it; they can be used anywhere, and their line moves with their file."""

import re
from collections.abc import Iterator, Mapping

RECORD = "tools/old_names.txt"
BETTER = {
    "trouble": "last error or failure", "ailment": "failure", "news": "notification", "fate": "outcome", "patience": "timeout",
    "crew": "thread pool", "seat": "slot", "heir": "next waiter", "lane": "ordering key, unless it is a Lane",
    "place": "position, location or permit",  # only in the name of a type
}
ANY_WORD = re.compile("|".join(BETTER), re.IGNORECASE)
TYPE = re.compile(r"\b(?:struct|class|union|enum|concept) (?!class\b)(\w+)\b(?! *[;*&>,])|\b(?:using|namespace) (\w+) *[={]")
# After a type: a member, constant, variable or function. A definition `Class::name` repeats an earlier declaration.
OTHER = re.compile(r"(\w+|[\w>][*&]+|(?<=[\w>*&)])>) (\w+)(?= ?[=;{(\[])(?! ==)")
NO_TYPE = {"return", "co_return", "co_await", "throw", "else", "case", "new", "delete", "do", "struct", "class", "enum", "namespace"}
ENUMERATORS = re.compile(r"\benum\b[\w: ]*\{([^}]*)\}")
PYTHON = re.compile(r"^ *(?:class (\w+)|def (\w+)|([A-Z][A-Z_0-9]+) =)", re.MULTILINE)


def words_of(name: str) -> set[str]:
    words = {word.lower() for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+", name)}
    return words | {word.removesuffix("s") for word in words} | {word.removesuffix("d") for word in words if word != "placed"}


def declared(path: str, code: str) -> Iterator[tuple[int, str, bool]]:
    """Position and name of each declaration, and whether it is that of a type. C++ is blanked."""
    if path.endswith(".py"):
        yield from ((found.start(found.lastindex or 0), found[found.lastindex or 0], bool(found[1])) for found in PYTHON.finditer(code))
        return
    yield from ((found.start(), found[1] or found[2], True) for found in TYPE.finditer(code))
    for found in OTHER.finditer(code):
        if found[1] not in NO_TYPE and ANY_WORD.search(found[2]):
            written_type = code[code.rfind("\n", 0, found.start()) + 1:found.start(2)]
            if not words_of(found[2]) & words_of(written_type) & {"lane"}:
                yield found.start(2), found[2], False
    for body in ENUMERATORS.finditer(code):
        yield from ((body.start(1) + one.start(1), one[1], False) for one in re.finditer(r"(?:^|,)\s*(\w+)", body[1]))


def doubtful_names(path: str, code: str) -> Iterator[tuple[int, str, str]]:
    """Position, name and word."""
    if path.startswith("examples/") or not ANY_WORD.search(code):
        return
    for position, name, is_type in declared(path, code):
        for word in sorted(words_of(name) & BETTER.keys()):
            if is_type or word != "place":
                yield position, name, word


def old_names(files: Mapping[str, str]) -> dict[str, list[str]]:
    return {path: names for path, *names in map(str.split, files.get(RECORD, "").splitlines())}


def check_words(path: str, code: str, old: Mapping[str, list[str]]) -> Iterator[tuple[int, str, str]]:
    for position, name, word in doubtful_names(path, code):
        if name not in old.get(path, ()):
            yield code.count("\n", 0, position) + 1, "word", f"the new name {name} has the word '{word}': write {BETTER[word]}"
