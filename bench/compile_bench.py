#!/usr/bin/env python3
"""How long a program with one route takes to compile, beside one that includes only Asio's coroutines."""

import subprocess
import sys
import time
from pathlib import Path

from sizes import ROUNDS, verdict

INCLUDE = Path(__file__).resolve().parents[1] / "include"
SECONDS_MAX = 5
BARE = "#include <utility>\n#include <boost/asio/awaitable.hpp>\nint main() {}"
ROUTE = """#include <drom/embedded.hpp>
int main() {
  drom::Embedded engine;
  engine.app().routes().from("direct:in").process([](int number) { return number + 1; }).to("log:out");
  engine.start().value();
  return engine.send("direct:in", 1).get().reply<int>();
}"""


def seconds(compiler: str, source: str) -> float:
    began = time.monotonic()
    subprocess.run([compiler, "-std=c++23", "-DBOOST_ASIO_SEPARATE_COMPILATION", f"-I{INCLUDE}", "-c", "-o/dev/null", "-xc++", "-"],
                   input=source, text=True, check=True)
    return time.monotonic() - began


def is_quick(compiler: str) -> bool:
    route, bare = (min(seconds(compiler, source) for _ in range(ROUNDS)) for source in (ROUTE, BARE))
    print(f"{compiler}: one route {route:.1f} s (target {SECONDS_MAX} s), {route / bare:.1f} times Asio alone")
    return route < SECONDS_MAX


if __name__ == "__main__":
    sys.exit(verdict(is_quick("clang++-22") & is_quick("g++")))
