"""What a run of a route has shown, as {name of the observation: JSON value}, and how two runs are compared.

Only what differs between two runs of one program is replaced: generated ids, and readings of the clock. Equal ids stay equal."""
import datetime
import json
import re
import time
from pathlib import Path

ABSENT = "(not observed)"
# A UUID, and the id of an exchange, of stored work, of a claim check and of a CloudEvent.
ID = re.compile(r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|\bdrom-[0-9a-f]+-\d+|\b[0-9a-f]{28}\b|\b\d{14}-[0-9a-f]{32}\b"
                r'|(?<="ce-id": ")[0-9a-f]{32}')
TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?|\d{8}T\d{6}")
NUMBER = re.compile(r"(?<![\w.])(\d{10})(?:\d{3}|\d{6})?(?!\w)")  # can be seconds, milliseconds or microseconds since 1970
DAY_S = 86_400
STARTED_S = time.time()
# The clock of a text test begins at the real time, and a run can cross midnight.
DAYS = re.compile("|".join(f"{datetime.date.fromtimestamp(STARTED_S + days * DAY_S):%Y-?%m-?%d}" for days in range(-2, 3)))


def normalised(observed, given="", **names):
    """Ids and times that occur in the text `given` are input, and stay. `names` are texts, such as a folder, that become <NAME>."""
    text, ids = json.dumps(observed, ensure_ascii=False), {}
    for name, value in names.items():
        text = text.replace(str(value), f"<{name}>")
    text = ID.sub(lambda found: found[0] if found[0] in given else f"<id {ids.setdefault(found[0], len(ids) + 1)}>", text)
    text = DAYS.sub("<day>", TIME.sub(lambda found: found[0] if found[0] in given else "<time>", text))
    return json.loads(NUMBER.sub(lambda found: "0" if -DAY_S < int(found[1]) - STARTED_S < 400 * DAY_S else found[0], text))


def without_ids(value):
    """A key by which to sort what comes in no fixed order."""
    return TIME.sub("", ID.sub("", json.dumps(value)))


def as_text(value):
    """Bytes as a text from which they can be told apart."""
    return value.decode(errors="backslashreplace") if isinstance(value, bytes) else value


def files_in(folder):
    return {str(path.relative_to(folder)): as_text(path.read_bytes()) for path in sorted(Path(folder).rglob("*")) if path.is_file()}


def differences(old, new):
    """{name: (old value, new value)}. They are compared as JSON, since 1 equals true and 1.0 in Python."""
    pairs = {name: (old.get(name, ABSENT), new.get(name, ABSENT)) for name in old | new}
    return {name: pair for name, pair in pairs.items() if json.dumps(pair[0], sort_keys=True) != json.dumps(pair[1], sort_keys=True)}


def described(name, **values):
    return name + "".join(f"\n    {label}: {json.dumps(value, ensure_ascii=False)[:3000]}" for label, value in values.items())
