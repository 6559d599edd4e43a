"""Only src/sql/lease and its parts in the dialects write the table drom_lease. Other code can read it."""

import re
from collections.abc import Iterator

from lint_text import LITERAL, line_of

OWNERS = re.compile(r"src/sql/lease/|src/sql/dialect/\w+/(?:stores|lease_rows)\.cpp")
# A driver recognises a statement by these words in lower case, and does not send them.
RECOGNISED = re.compile(r'begins_with\(\w+, "[a-z_ ]+"\)')
# What can stand between two words of a statement: blanks, the seam of two literals, and a schema.
GAP = r'(?:\s|\\n|"\s*\+?\s*(?:R"\(|")?|\)")+(?:[\w%{}]+\.)?'
WRITE = re.compile(
    rf"(?:\b(?:INTO|UPDATE|MERGE|TRUNCATE(?:{GAP}TABLE)?|DELETE(?:{GAP}FROM)?)|\{{insert\}}|insert_new\(\)\s*\+\s*)"
    rf'{GAP}drom_lease\b|\bupsert_lease\(|\bupsert\(\{{\s*"drom_lease"', re.IGNORECASE)


def check_lease_writes(path: str, text: str) -> Iterator[tuple[int, str, str]]:
    if not path.startswith("src/") or "_lease" not in text or OWNERS.match(path):
        return
    code = LITERAL.sub(lambda found: "\n" * found[0].count("\n") if found[0].startswith("/") else found[0], text)
    code = RECOGNISED.sub("", code)
    for match in WRITE.finditer(code):
        yield line_of(code, match.start()), "lease-write", "only src/sql/lease writes drom_lease: add the operation to rows.hpp"
