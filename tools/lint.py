#!/usr/bin/env python3
"""The house rules that a program can check. Prints `file:line: [rule] what to do` and exits 1 when
something is wrong. `// lint: allow(rule) reason` excuses its own and the next line. Uses nothing but Python's
standard library; tools/lint_test.py proves for each rule that it can fail."""

import re
import subprocess
import sys
from pathlib import Path

import lint_architecture
import lint_coroutines
from lint_dialects import check_dialects, dialect_names
from lint_layers import LAYERS, check_plugin_names, check_step_names, connector_names, forbidden, layer_of, step_names
from lint_leases import check_lease_writes
from lint_rig import check_rig
from lint_text import blank, line_of
from lint_unity import check_private_names
from lint_words import check_words, old_names

# Third-party headers that a public header may pull into a user's program.
PUBLIC_THIRD_PARTY = {"boost/asio/awaitable.hpp"}
GENERATED = ("generated/", "drom/endpoints")  # headers that the build writes
LINES_MAX = 500
LONG_FILES = {  # why it is better in one piece
    "src/engine/catalog/catalog_names.cpp": "the one table of Camel's names, a name a line",
    "src/outbox/relay/claim_db_test.cpp": "the relay's cases, each on all databases by one fixture",
}
# Tests and their helpers beside the sources.
PROGRAMS = ("src/app/", "src/testing/", "src/prove/", "src/doctor/")
TEST_ENDINGS = ("_test.cpp", "_test.py", "_fixture.hpp", "_test_support.hpp", "_conformance.hpp")

# rule: (pattern over blanked code, where it is allowed, message)
BANNED = {
    "clock": (r"\b(?:system|steady|high_resolution)_clock::now\b|\b(?:clock_gettime|gettimeofday)\s*\("
              r"|(?<![\w.>])(?:std::|::)?time\s*\(\s*(?:nullptr|NULL|0|&)",
              ("src/rt/", "bench/", "tests/", *TEST_ENDINGS),
              "reads a clock: take drom::Clock from Scope or BuildContext"),
    "random": (r"\brandom_device\b|(?<![\w.>:])(?:std::|::)?s?rand\s*\(|\barc4random\b|\bgetrandom\s*\(",
               ("src/rt/",),
               "unseeded randomness: take drom::Rng from Scope or BuildContext"),
    "sleep": (r"\bsleep_(?:for|until)\b|(?<![\w.>:])(?:::)?(?:u|nano)?sleep\s*\(",
              ("src/rt/", "bench/", "tests/", "examples/embedded_service/"),
              "blocks a thread: wait with co_await clock.sleep(...)"),
    "environment": (r"\b(?:secure_getenv|getenv|setenv|putenv)\s*\(",
                    ("src/rt/", "bench/", "tests/", *TEST_ENDINGS),
                    "reads the environment: take it from EvalEnv"),
    "thread": (r"\bstd::(?:jthread|thread|async)\b|\bpthread_create\b",
               ("src/rt/", *PROGRAMS, "bench/", "tests/", "examples/embedded_service/", *TEST_ENDINGS),
               "starts a thread: use a shard or a Lane of src/rt"),
    "output": (r"\bstd::(?:cout|cerr|clog)\b|(?<![\w.>:])(?:std::|::)?(?:printf|puts)\s*\(",
               (*PROGRAMS, "bench/", "tests/", *TEST_ENDINGS),
               "writes to the terminal: use drom::Log, or return the text to src/app"),
    "locale": (r"\bto(?:lower|upper)\s*\(", ("bench/", "tests/", "tools/", *TEST_ENDINGS),
               "depends on the program's locale: use small_letter or capital_letter"),
    "namespace-std": (r"\busing\s+namespace\s+std\b(?!::)", (), "`using namespace std`: name what you use"),
    "macro": (r"^[ \t]*#[ \t]*define\b", ("include/drom/base/assert.hpp",),
              "a macro: use a function, a constant or a template"),
    "heavy-include": (r"#include <boost/asio\.hpp>", (), "include the parts of Asio that you use"),
    "registration": (r"\b(?:gnu::|__)constructor\b|^(?:static|const|inline)[^\n(;]*=\s*(?:\[\]|\w*register\w*\()"
                     r"|^(?:static\s+)?\w*Registrar\b\s+\w+",
                     (), "static registration: register in register_<scheme>(Registry&)"),
    "global": (r"^(?!const|template|using|typedef|class|struct|enum|union|namespace|extern|return|friend|public"
               r"|private|static_assert|concept|inline const|static const|else|case|goto|throw|delete)"
               r"[A-Za-z_][\w:<>,*& \t]*[ \t*&]\w+(?:\[\w*\])?[ \t]*(?:=[^=]|;|\{[^\n]*\};)",
               ("tests/", "bench/"),
               "a mutable global: give it an owner and pass it"),
}
# Each match of these slow patterns contains one of the words, so a file without them is not searched.
WORDS = {"clock": ("_clock::now", "clock_gettime", "gettimeofday", "time(", "time ("), "random": ("rand",), "sleep": ("sleep",),
         "environment": ("etenv", "putenv"), "thread": ("thread", "std::async"), "output": ("std::c", "printf", "puts"),
         "locale": ("tolower", "toupper"), "namespace-std": ("using",), "macro": ("define",), "registration": ("constructor", "[]", "egist")}

ALLOWED = re.compile(r"//\s*lint:\s*allow\(([\w-]+)\)\s*(\S.*)?$")
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]+([<"])([^>"]+)[>"]', re.MULTILINE)


class Problem:
    def __init__(self, path: str, line: int, rule: str, text: str):
        self.path, self.line, self.rule, self.text = path, line, rule, text

    def __str__(self):
        return f"{self.path}:{self.line}: [{self.rule}] {self.text}"


def is_test(path: str) -> bool:
    return path.startswith("tests/") or "/test/" in path or path.endswith(TEST_ENDINGS)


def resolve(path: str, name: str, files):
    """The repository file that `#include "name"` in `path` means, or None."""
    for candidate in (f"include/{name}", f"src/{name}", f"tests/{name}",
                      f"{path.rpartition('/')[0]}/{name}", name):
        if candidate in files:
            return candidate
    return None


def check_includes(path: str, text: str, files):
    layer = layer_of(path)
    if layer and layer not in LAYERS:
        yield 1, "layer", f"unknown layer '{layer}': give it a place in LAYERS of tools/lint_layers.py"
        return
    for match in INCLUDE.finditer(text):
        line, (kind, name) = line_of(text, match.start(2)), match.groups()
        if kind == "<":
            third_party = "/" in name or name.endswith(".h")
            if path.startswith("include/") and third_party and name not in PUBLIC_THIRD_PARTY:
                yield line, "public-include", f"a public header must not pull in <{name}>"
            if path.endswith(".hpp") and name.startswith("boost/beast"):
                yield line, "heavy-include", "Beast in a header costs 10 s per file: keep it in the .cpp"
            continue
        target = resolve(path, name, files)
        if target is None:
            if path.startswith(("src/", "include/")) and not name.startswith(GENERATED):
                yield line, "unknown-include", f"no file \"{name}\" under include/, src/ or tests/"
            continue
        if path.startswith("include/") and not target.startswith("include/"):
            yield line, "public-include", f"a public header includes {target}, which is not installed"
        if is_test(path) or not layer:
            continue
        if is_test(target):
            yield line, "layer", f"product code includes the test helper {target}"
        if why := forbidden(path, target):
            yield line, "layer", why


def is_declaration(code: str, start: int) -> bool:
    """Whether the name at `start` follows a type, as in `async<> sleep(`."""
    before = code[:start].rstrip(" \t")
    if before[-1:] in (">", "*", "&"):
        return True
    word = re.search(r"\w+$", before)
    return bool(word) and word.group() not in ("return", "co_return", "co_await", "else", "do")


def check_banned(path: str, code: str):
    for rule, (pattern, allowed, message) in BANNED.items():
        if any(path.startswith(a) or path.endswith(a) for a in allowed) or ("tests/" in allowed and "/test/" in path):
            continue
        if not any(word in code for word in WORDS.get(rule, ("",))):
            continue
        for match in re.finditer(pattern, code, re.MULTILINE):
            if rule == "sleep" and is_declaration(code, match.start()):
                continue
            yield line_of(code, match.start()), rule, message


def check_cpp(path: str, text: str, code: str, files):
    yield from check_includes(path, text, files)
    yield from check_banned(path, code)
    for rule, position, message in lint_coroutines.check(code):
        yield line_of(code, position), rule, message
    if path.endswith(".hpp") and not path.startswith("cmake/"):
        first = code.strip().split("\n", 1)[0].strip()
        if first != "#pragma once":
            yield 1, "pragma-once", "the first line of code of a header is `#pragma once`"


def check_text(path: str, text: str):
    lines = text.split("\n")
    if text and lines[-1]:
        yield len(lines), "final-newline", "no newline at the end of the file"
    if len(lines) - 1 > LINES_MAX and path not in LONG_FILES and not path.endswith((".md", ".yaml", ".json")):
        yield LINES_MAX, "long-file", f"{len(lines) - 1} lines: split it by ideas, or give a reason in LONG_FILES"
    for number, line in enumerate(lines, 1):
        if line != line.rstrip():
            yield number, "trailing-space", "white space at the end of the line"
        path_of_machine = "/" in line and re.search(r"(?<![\w.$}*-])/(?:work|home|root|tmp)/", line)
        if path_of_machine and not (path_of_machine.group() == "/tmp/" and
                                    (is_test(path) or path.endswith((".md", ".yaml")))):
            yield number, "machine-path", f"{path_of_machine.group()} exists on one machine only"


def check_test_place(path: str, files):
    folder, _, file = path.rpartition("/")
    name, is_test_file, ending = file.rpartition("_test.")
    if not is_test_file or ending not in ("cpp", "py", "yaml"):
        return
    if path.startswith("src/") and ending == "cpp":
        if "/test/" in path:
            yield 1, "test-place", "the build does not find it here: a C++ test lies beside its source"
    elif path.startswith("src/") and not folder.endswith("/test"):
        yield 1, "test-place", "a test that needs the program lies in the test/ folder of its subject"
    elif folder in ("tests/system", "tests/routes"):
        subjects = (f"src/{name}/", f"src/connectors/{name}/", f"src/formats/{name}/", f"src/languages/{name}/",
                    f"src/eip/steps/{name}.cpp")
        if name not in ("formats", "languages", "connectors") and any(other.startswith(subjects) for other in files):
            yield 1, "test-place", f"tests/ has only what spans subjects: move it to the test/ folder of {name}"


def check_cycles(files):
    """Each include cycle once, at its first file."""
    graph = {path: [t for _, name in (m.groups() for m in INCLUDE.finditer(text) if m.group(1) == '"')
                    if (t := resolve(path, name, files))]
             for path, text in files.items() if path.endswith((".hpp", ".cpp"))}
    done, reported = set(), set()

    def visit(path, trail):
        if path in trail:
            cycle = trail[trail.index(path):]
            if frozenset(cycle) not in reported:
                reported.add(frozenset(cycle))
                yield Problem(cycle[0], 1, "include-cycle", " -> ".join(cycle + [path]))
            return
        if path in done:
            return
        for target in graph.get(path, ()):
            yield from visit(target, trail + [path])
        done.add(path)

    for path in sorted(graph):
        yield from visit(path, [])


def lint(files):
    """All problems of a repository given as {path: text}."""
    problems = list(check_cycles(files))
    codes = {path: blank(text) for path, text in files.items() if path.endswith((".hpp", ".cpp"))}
    problems += [Problem(path, line, "private-name", text) for path, line, text in check_private_names(codes)]
    product = {path: code for path, code in codes.items() if layer_of(path) and not is_test(path)}
    problems += [Problem(path, *finding) for path, finding in lint_architecture.check_repository(files, product)]
    connectors, steps, dialects = connector_names(files), step_names(files), dialect_names(files)
    old = old_names(files)
    for path, text in sorted(files.items()):
        if path.startswith(("tests/fuzz/corpus/", "tests/golden/")) or path == "LICENSE":
            continue
        found = list(check_test_place(path, files))
        if not path.startswith("tools/lint"):  # the rules themselves name what they forbid
            found += check_text(path, text)
        if path.endswith((".hpp", ".cpp")):
            found += check_cpp(path, text, codes[path], files)
            if not is_test(path):
                found += check_plugin_names(path, text, connectors)
                found += check_step_names(path, text, steps)
                found += check_dialects(path, text, codes[path], dialects)
                found += check_lease_writes(path, text)
        if path.endswith((".hpp", ".cpp", ".py")):
            found += check_words(path, codes.get(path, text), old)
        found += check_rig(path, text)
        if path in product:
            found += lint_architecture.check_source(path, product[path])
            found += lint_architecture.check_spellings(path, text)
        lines = text.split("\n")
        for line, rule, message in found:
            excuse = ALLOWED.search(lines[line - 1]) or ALLOWED.search(lines[max(line - 2, 0)])
            if excuse and excuse.group(1) == rule:
                if excuse.group(2):
                    continue
                message = "an excuse without a reason: `// lint: allow(rule) reason`"
            problems.append(Problem(path, line, rule, message))
    return problems


def repository(root: Path):
    """{path: text} of all text files that git knows or would add."""
    names = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                           cwd=root, check=True, capture_output=True, text=True).stdout
    files = {}
    for name in filter(None, names.split("\0")):
        try:
            files[name] = (root / name).read_text(encoding="utf-8")
        except (UnicodeDecodeError, FileNotFoundError, IsADirectoryError):
            continue  # binary, or deleted and not yet committed
    return files


def main() -> int:
    files = repository(Path(__file__).resolve().parent.parent)
    problems = lint(files)
    for problem in problems:
        print(problem)
    print(f"lint: {len(files)} files, {len(problems)} problems")
    return 1 if problems or not files else 0


if __name__ == "__main__":
    sys.exit(main())
