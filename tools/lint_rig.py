"""Python tests wait, serve HTTP and choose ports through the rig in tests/system. A private copy lacks its deadlines, logs and locks."""

import ast
import re
from collections.abc import Iterator

FOLDERS = ("tests/", "src/", "console/test/")
RIG = {"tests/system/rig.py", "tests/system/http_mock.py", "tests/system/ports.py"}
SUSPECT = re.compile(r"http\.server|import server|\bwhile\b|def \w*port")  # spares most files the parser
WAITS = re.compile(r"until|eventually|wait_for")
ALLOCATES = re.compile(r"(?:free|unused|spare|random|pick|find|next)_ports?$")
CLOCKS = {"time.monotonic", "time.time", "monotonic"}
PAUSES = {"time.sleep", "sleep"}


def calls(node: ast.AST) -> set[str]:
    return {ast.unparse(one.func) for one in ast.walk(node) if isinstance(one, ast.Call)}


def imported(node: ast.AST) -> set[str]:
    if isinstance(node, ast.Import):
        return {name.name for name in node.names}
    if isinstance(node, ast.ImportFrom):
        return {node.module or "", *(f"{node.module}.{name.name}" for name in node.names)}
    return set()


def is_wait(node: ast.AST) -> bool:
    """A loop that pauses and reads the clock, or a function that is named like a wait and pauses in a loop."""
    if isinstance(node, ast.While):
        return bool(calls(node) & CLOCKS and calls(node) & PAUSES)
    if isinstance(node, ast.FunctionDef) and WAITS.search(node.name) and not node.name.startswith("test"):
        return any(isinstance(one, ast.While) and calls(one) & PAUSES and not is_wait(one) for one in ast.walk(node))
    return False


def check_rig(path: str, text: str) -> Iterator[tuple[int, str, str]]:
    """Line, rule and message of each copy in the file."""
    if not path.endswith(".py") or not path.startswith(FOLDERS) or path in RIG or not SUSPECT.search(text):
        return
    try:
        tree = ast.parse(text)
    except SyntaxError:
        return  # running the file reports it
    for node in ast.walk(tree):
        if not isinstance(node, ast.stmt):
            continue
        if is_wait(node):
            yield node.lineno, "rig", "a private loop that waits: use until, until_equal or poll of tests/system/rig.py"
        if "http.server" in imported(node):
            yield node.lineno, "rig", "a private HTTP server: use HttpMock of tests/system/http_mock.py"
        if isinstance(node, ast.FunctionDef) and ALLOCATES.search(node.name) and not node.name.startswith("test"):
            yield node.lineno, "rig", "a private allocator of ports: use free_port of tests/system/ports.py"
