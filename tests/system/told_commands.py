"""The commands that `drom init` prints, and those of a project's README.

In a README, each line of an indented block is a command. After `$ `, the lines below it are what it prints. A code span is a command too
if it calls `drom` or a program that a block calls. A sentence with "Ctrl-C" tells the reader to stop the service there."""
import re
from dataclasses import dataclass

CTRL_C = "Ctrl-C"
FENCED = re.compile(r"^```(\w*)\n(.*?)^```\n", re.MULTILINE | re.DOTALL)
SPAN = re.compile(rf"`([^`]+)`|{CTRL_C}")


@dataclass
class Command:
    text: str
    shown: str | None = None  # None if the reader is not told what it prints


def printed_commands(output):
    return [Command(line.strip()) for line in output.partition("Next:\n")[2].splitlines()]


def readme_commands(readme):
    assert {language for language, _ in FENCED.findall(readme)} <= {"sql"}, "only SQL is fenced; commands are indented"
    prose = FENCED.sub("", readme)
    programs = {"drom", *re.findall(r"^    (?:\$ )?([\w/-]+) ", prose, re.MULTILINE)}
    commands = []
    for paragraph in prose.split("\n\n"):
        if paragraph.startswith("    $ "):
            for step in re.split(r"^    \$ ", paragraph, flags=re.MULTILINE)[1:]:
                text, _, shown = step.partition("\n")
                commands.append(Command(text, shown))
        elif paragraph.startswith("    "):
            for line in paragraph.splitlines():
                commands += [Command(line.strip()), *spans(line.partition(" # ")[2], programs)]
        else:
            commands += spans(paragraph, programs)
    return commands


def spans(text, programs):
    found = (match[1] or match[0] for match in SPAN.finditer(text.replace("\n", " ")))
    return [Command(span) for span in found if span == CTRL_C or (" " in span and span.split()[0] in programs)]


def readme_sql(readme):
    """What the reader's application executes."""
    return "".join(text for _, text in FENCED.findall(readme))
