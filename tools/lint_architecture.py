"""Rules for the ways in which parts talk to each other: docs/architecture.md lists every optional interface
and attachment, their numbers do not rise, wrappers forward every virtual function, and no decision depends on
the wording of an error or on the spelling of an expression."""

import re
from collections.abc import Iterator, Mapping

from lint_text import closing, line_of

Finding = tuple[int, str, str]  # line, rule, message

PAGE = "docs/architecture.md"
NAME = r"\s*(?:const\s+)?(?:\w+::)*(\w+)"
# A heading of the page: how the code asks for a type that belongs in its table.
TABLES = {
    "Optional interfaces": re.compile(r"\b(?:dynamic_cast|dynamic_pointer_cast|interface_of)<(?!const abi::)" + NAME),
    "Attachments": re.compile(r"\b(?:attach(?:ed)?<|attach_lasting\([^,;]+,\s*typeid\()" + NAME),
}
# The most types that the code may ask for; a row of the page can name several. Each is a way for parts to talk that
# no signature shows. Lower a number when you remove one.
COUNTS_MAX = {"Optional interfaces": 40, "Attachments": 58}
MECHANISM = {"T", "Interface", "Wrapper"}  # in the templates that do the asking

BASES = "src/spi/forwarding.hpp"
# A forwarding base: the interfaces whose functions it must override.
FORWARDED = {"ForwardingProducer": ("AsyncProcessor", "Producer"), "ForwardingConsumer": ("Consumer",),
             "ForwardingEndpoint": ("Endpoint",)}
CONTRACTS = ("include/drom/spi/processor.hpp", "include/drom/spi/endpoint.hpp")

# An exemption names the server's text that is read, or says that nothing is decided.
WORDING = re.compile(r'\b(?:what|hint|message\(\))\.(?:r?find|starts_with|ends_with|contains)\('
                     r'|(?:error|failure|refusal|problem|why)_?(?:\(\))?(?:\.|->)(?:what|hint|message\(\))\s*[=!]=')

# A search for what an expression reads, a piece of Simple that can only serve such a search, or any search in the
# text of an option's expression. The languages themselves, which parse their texts, are exempt.
READ = r"(?:in\.|body|header|variable|exchange|jq\(|jsonpath\(|xpath\()"
SEARCH = r"\b(?:r?find|contains|starts_with|ends_with|has)\("
SPELLING = re.compile(rf'{SEARCH}\s*"(?:\$?\{{{READ}|(?:body|header|variable)[.\[])'
                      rf'|"\$\{{{READ}[\w.(]*"(?=\s*[,}}])'
                      rf'|\bexpression\.text\b[^;\n]*\.{SEARCH}')
LANGUAGES = ("src/expr/", "src/languages/")


def check_spellings(path: str, text: str) -> Iterator[Finding]:
    """`text` is a file of the product with its strings."""
    for match in () if path.startswith(LANGUAGES) else SPELLING.finditer(text):
        yield (line_of(text, match.start()), "expression-text",
               "ask Expression::reads() or option_reads(), and do not search the text of an expression")


def classes(code: str) -> Iterator[tuple[re.Match[str], str]]:
    """Each class with its body. Group 1 of the match is its name, group 2 its list of bases."""
    for match in re.finditer(r"\bclass (\w+)(?: final)?\s*(:[^{;]*)?\{", code):
        yield match, code[match.end():closing(code, match.end() - 1)]


def check_source(path: str, code: str) -> Iterator[Finding]:
    """The rules that need only one file of the product; `code` is blanked."""
    for match in WORDING.finditer(code):
        yield line_of(code, match.start()), "error-wording", "decide by a reason, a code or a kind, not by the text"
    for head, body in classes(code):
        base = re.search(r"public (Producer|Consumer|Endpoint)\b", head[2] or "")
        if base and re.search(rf"(?:_ptr<{base[1]}>|\b{base[1]}[&*]) \w+_\b[^(),\n]*;", body):
            yield line_of(code, head.start()), "forwarding", f"a wrapper derives from Forwarding{base[1]} ({BASES})"


def check_forwarding(codes: Mapping[str, str]) -> Iterator[tuple[str, Finding]]:
    bodies = {head[1]: body for path in (BASES, *CONTRACTS) for head, body in classes(codes.get(path, ""))}
    for base, interfaces in FORWARDED.items():
        declared = [name for one in interfaces for name in re.findall(r"\bvirtual [^(~;]*?(\w+)\(", bodies.get(one, ""))]
        for name in sorted(set(declared)):
            forwards = rf"\b{name}\([^{{;]*override \{{\s*(?:return )?inner_->{name}\("
            if len(re.findall(forwards, bodies.get(base, ""))) < declared.count(name):
                yield BASES, (1, "forwarding", f"{base} does not forward {name}()")


def listed(page: str, heading: str) -> dict[str, int]:
    """The names in the first column of the table under `heading`, with their lines."""
    section = re.search(rf"^#+ {heading}\n(.*?)(?=^#|\Z)", page, re.MULTILINE | re.DOTALL)
    rows = re.compile(r"^\|([^|\n]*)", re.MULTILINE).finditer(page, *section.span(1)) if section else ()
    return {name: line_of(page, row.start()) for row in rows for name in re.findall(r"`(\w+)`", row[1])}


def check_page(files: Mapping[str, str], codes: Mapping[str, str]) -> Iterator[tuple[str, Finding]]:
    page = files.get(PAGE, "")
    for heading, asks in TABLES.items():
        names = listed(page, heading)
        used = {match[1]: (path, match.start()) for path, code in codes.items() for match in asks.finditer(code)}
        for name, (path, position) in sorted(used.items()):
            if name not in names and name not in MECHANISM:
                yield path, (line_of(codes[path], position), "architecture", f"list {name} under '{heading}' in {PAGE}")
        count = len(used.keys() - MECHANISM)
        if count > COUNTS_MAX[heading]:
            yield PAGE, (min(names.values(), default=1), "architecture",
                         f"{count} {heading.lower()} are more than {COUNTS_MAX[heading]}: "
                         "first ask whether a field of the spec, the plan or the exchange says it; else remove another one")
        for name in sorted(names.keys() - used.keys()):
            yield PAGE, (names[name], "architecture", f"no code asks for {name}: remove it from '{heading}'")
    for match in re.finditer(r"`([\w/]+\.[ch]pp)`", page):
        if not any(folder + match[1] in files for folder in ("", "src/", "include/drom/")):
            yield PAGE, (line_of(page, match.start()), "architecture", f"there is no file {match[1]}")


def check_repository(files: Mapping[str, str], codes: Mapping[str, str]) -> Iterator[tuple[str, Finding]]:
    """The rules that span files. `codes` has the blanked C++ of the product."""
    yield from check_forwarding(codes)
    yield from check_page(files, codes)
