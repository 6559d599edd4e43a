"""The command that compiles each file by itself. The build compiles groups (cmake/DromUnity.cmake), so its
compile_commands.json names hardly any source."""

import json
import re
import shlex
from pathlib import Path


class Commands:
    def __init__(self, root: Path, build: Path) -> None:
        self.root, self.build = root, build
        self.flags: dict[Path, list[str]] = {}
        for entry in json.loads((build / "compile_commands.json").read_text()):
            unit, words = Path(entry["file"]), shlex.split(entry["command"])
            members = re.findall(r'^#include "(.+)"', unit.read_text(), re.MULTILINE) if unit.parent == build / "unity" else [unit]
            for member in members:
                self.flags.setdefault(Path(member), words[:words.index("-o")])

    def of(self, file: str) -> list[str] | None:
        """Compiler and options. None for a source in src/ that no target has. A header takes those of its own source;
        other files take those of an anchor of tests/headers_alone.cmake."""
        own = self.flags.get((self.root / file).with_suffix(".cpp"))
        if own or (file.startswith("src/") and file.endswith(".cpp")):
            return own
        return self.flags[self.build / "headers_alone" / ("public.cpp" if file.startswith("include/") else "internal.cpp")]

    def missing(self, files: list[str]) -> bool:
        """Whether a file has no command, and so would pass every check unseen. Names each."""
        lost = [file for file in files if not self.of(file)]
        for file in lost:
            print(f"{file}: no target of {self.build} compiles it, so it cannot be checked")
        return bool(lost)
