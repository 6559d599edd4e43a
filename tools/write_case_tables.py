#!/usr/bin/env python3
"""Writes src/expr/case_tables.hpp from the Unicode data of this Python. Run `./dev fmt` afterwards."""

import sys
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

TARGET = Path(__file__).resolve().parent.parent / "src/expr/case_tables.hpp"
HEAD = f"""// The case mappings of the Unicode Character Database {unicodedata.unidata_version} (Unicode License v3), without those
// that depend on a language or on a letter's neighbours. Written by tools/write_case_tables.py.
#pragma once

#include <cstdint>
#include <string_view>

namespace drom::expr {{

// From `first` to `last`, the counterpart of every `step`th character is `offset` further.
struct CaseRun {{
  uint32_t first, last, step;
  int32_t offset;
}};

// A character that becomes several.
struct CaseExpansion {{
  uint32_t code;
  std::string_view text;
}};
"""


@dataclass
class Run:
    first: int
    last: int
    step: int
    offset: int


def runs_of(convert: Callable[[str], str]) -> list[str]:
    runs: list[Run] = []
    for code in range(sys.maxunicode + 1):
        other = convert(chr(code))
        if len(other) != 1 or ord(other) == code:
            continue
        run, offset = runs[-1] if runs else None, ord(other) - code
        if run and run.offset == offset and code - run.last in ((1, 2) if run.first == run.last else (run.step,)):
            run.last, run.step = code, code - run.last
        else:
            runs.append(Run(code, code, 1, offset))
    return [f"{{0x{run.first:X}, 0x{run.last:X}, {run.step}, {run.offset}}}" for run in runs]


def expansions_of(convert: Callable[[str], str]) -> list[str]:
    others = {code: other for code in range(sys.maxunicode + 1) if len(other := convert(chr(code))) > 1}
    return [f'{{0x{code:X}, "{escaped(other)}"}}' for code, other in others.items()]


def escaped(text: str) -> str:
    return "".join(f"\\u{ord(one):04X}" for one in text)


def main() -> None:
    tables = {
        "CaseRun kUpperRuns": runs_of(str.upper),
        # The first character of a longer result is Unicode's simple mapping, which comparisons use.
        "CaseRun kLowerRuns": runs_of(lambda character: character.lower()[0]),
        "CaseExpansion kUpperExpansions": expansions_of(str.upper),
        "CaseExpansion kLowerExpansions": expansions_of(str.lower),
    }
    body = "".join(f"\ninline constexpr {name}[] = {{{', '.join(rows)},}};\n" for name, rows in tables.items())
    TARGET.write_text(f"{HEAD}{body}\n}}  // namespace drom::expr\n")


if __name__ == "__main__":
    main()
