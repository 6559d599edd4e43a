"""The lines of corrected.txt that belong to the test new_equals_old. The compatibility kit reads the others, and has no such names.

    new equals VERSION: ROUTE: OBSERVATION <tab> why that release was wrong <tab> the right value, as JSON

A line frees one observation of one route from the result of that release. The observation must then have the written value."""
import json
from pathlib import Path

from observations import described, differences

FILE = Path(__file__).with_name("corrected.txt")
PREFIX = "new equals "


class Corrections:
    def __init__(self, version, text):
        self.prefix = f"{PREFIX}{version}: "
        fields = [line.split("\t") for line in text.splitlines() if line.startswith(PREFIX)]
        assert all(len(line) == 3 and line[1].strip() for line in fields), "each line of corrected.txt needs a reason and a value"
        self.pinned = {name: json.loads(value) for name, _, value in fields}

    def name(self, route):
        """The lines of this route, or of the tests of this file."""
        return [name for name in self.pinned if name.startswith(f"{self.prefix}{route}: ")]

    def of_no_route(self, routes):
        return sorted(self.pinned.keys() - {name for route in routes for name in self.name(route)})

    def problems(self, route, old, new):
        """What is wrong with the observations of a route."""
        found = {f"{self.prefix}{route}: {name}": (name, pair) for name, pair in differences(old, new).items()}
        out = [f"this line of corrected.txt excuses nothing: {line}" for line in self.name(route) if line not in found]
        for line, (name, (was, now)) in found.items():
            if line not in self.pinned:
                out.append(described(line, old=was, new=now))
            elif differences({name: (right := self.pinned[line])}, {name: now}):
                out.append(described(line, old=was, right=right, new=now))
        return out
