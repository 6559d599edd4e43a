"""The sound routes of the project, and what they become without one safeguard. Each mutant keeps the numbers of its lines."""
import re
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
sys.path.insert(0, str(ROOT / "tests/docs"))
import pages  # noqa: E402

BODY = ["--body", '{"id": 7, "item": "tea"}']
# The guides write `log:` for a service.
GUIDES = {"durable-aggregation": ["parcels"], "idempotency-keys": ["charges"], "inbox": ["shipping"], "delays": ["reminders"],
          "sagas": ["trip"], "saga": ["local", "parallel", "ticket"], "saga-approval": ["more"], "saga-http": ["more"],
          "saga-subscription": ["saga-subscription"], "async-request-reply": ["async-request-reply"]}
ONE_PATH = {"booking": "a declined card", "rest_api": "is stored", "print_jobs": "spare"}
OPTION = r"(?m)[?&]{0}=[^&\"\s]+$|&{0}=[^&\"\s]+|(?<=\?){0}=[^&\"\s]+&?|, {0}: (?:\"[^\"]*\"|[\w-]+)|^ +{0}: .*"
SAFEGUARDS = [
    ("inbox", r"idempotentConsumer:\n(?:(?! *steps:).*\n)+", "pipeline:"),
    ("transaction", r"(?<=- )transacted:(?:\n +batch: \d+)?(?=\n +steps:)", "pipeline:"),
    ("transaction", r"transacted: true", "transacted: false"),
    ("outbox", r"(?<=to: )\"?outbox:(\w+).*", r"direct:relay-\1"),
    ("outbox", r"(?<=  )outbox: (?!none)\w+", "outbox: none"),
    ("key", OPTION.format("(?:idempotencyKeys?|messageId|transactionalIdPrefix)"), ""),
    ("key", r"correlation: \{.*\}", 'correlation: { simple: "${uuid}" }'),
    ("key", r"(?<=INSERT) OR (?:IGNORE|REPLACE)(?=.*:#)| ON CONFLICT[^\"?]*DO NOTHING(?=.*\")", ""),
    ("compensation", OPTION.format("compensation"), ""),
    ("durable", OPTION.format("aggregationRepository"), ""),
    ("durable", r"(?<=\?)durable=true", "durable=false"),
    ("cursor", r"stopOnException: true(?=\n +steps:(?:.*\n){0,3}.*(?:UPDATE sync|INTO changes))", ""),
    ("limit", OPTION.format("shared"), ""),
    ("durable", r"name: \w+\n +correlation: .*", ""),
]


@dataclass
class Subject:
    name: str
    folder: Path
    files: list  # of routes
    arguments: list


@dataclass
class Mutant:
    subject: Subject
    file: str
    safeguard: str
    line: int
    text: str
    name: str

    def guarded_lines(self):
        """Those of the step that had the safeguard. That of a source, a bean, an outbox or a call of a route has guarded all below it."""
        lines = (self.subject.folder / self.file).read_text().splitlines()
        first = next(number for number in range(self.line, 0, -1) if re.match(r" *- ", lines[number - 1]))
        margin = lines[first - 1].index("-")
        ends = (number for number, line in enumerate(lines[first:], first + 1) if line[:margin + 1].strip(" #"))
        own = range(first, next(ends, len(lines) + 1))
        calls = any("direct:" in lines[number - 1] for number in own)
        return range(first, len(lines) + 1) if margin <= 4 or calls or self.safeguard == "outbox" else own


def route_files(test):
    """Those that its first line after the comments names."""
    return re.findall(r"[\w-]+\.yaml", re.search(r"^[^#].*", test.read_text(), re.M)[0])


def subjects(scratch):
    for file in sorted((HERE / "sound").iterdir()):
        yield Subject("sound", file.parent, [file.name], [file.name, *BODY])
    tests = [(test, ["--filter", ONE_PATH[test.parent.name]] if test.parent.name in ONE_PATH else [])
             for test in sorted([*ROOT.glob("examples/*/*_test.yaml"), *HERE.glob("*_test.yaml")])]
    for page, names in GUIDES.items():
        if (ROOT / "tests/docs" / page).exists():  # a recipe has its first test on its page
            shutil.copytree(ROOT / "tests/docs" / page, scratch / page)
        pages.write(next(path for path in pages.PAGES if path.stem == page), scratch / page)
        tests += [(scratch / page / f"{name}_test.yaml", ["--stub", "log"]) for name in names]
    for test, more in tests:
        yield Subject(test.parent.name, test.parent, route_files(test), [test.name, *more])


def mutants(subject):
    for file in subject.files:
        text = (subject.folder / file).read_text()
        for safeguard, pattern, instead in SAFEGUARDS:
            for found in re.finditer(pattern, text):
                if "#" in re.sub(r":#", "", text[text.rfind("\n", 0, found.start()) + 1:found.start()]):
                    continue
                mutant = text[:found.start()] + found.expand(instead) + "\n" * found[0].count("\n") + text[found.end():]
                if safeguard == "outbox" and found.groups():  # the relay becomes a route that is called
                    relay = rf"uri: outbox:{found[1]}\b.*((?:\n +parameters:.*(?:\n {{8}}.*)*)?)"
                    mutant = re.sub(relay, lambda old, name=found[1]: f"uri: direct:relay-{name}" + "\n" * old[1].count("\n"), mutant)
                line = text.count("\n", 0, found.start()) + 1
                same = len(re.findall(pattern, text[:found.start()]))
                if found[0] == "durable=true":  # all endpoints of a queue must agree
                    mutant = mutant.replace("durable=true", "durable=false")
                    if same > 0:
                        continue
                word = re.search(r"[A-Za-z]+(?: [A-Z]+)?", found[0])[0]
                word += " option" if safeguard == "outbox" and not found.groups() else ""
                yield Mutant(subject, file, safeguard, line, mutant, f"{subject.name}/{file} {word} {same + 1}")
