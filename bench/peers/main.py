"""main.py [REGEX]: races drom against its peers, in all workloads or those whose name matches. Prints the table, and
draws peers.svg beside the folder of the program. A missed target or a different output is a failure."""
import json
import os
import re
import sys
from dataclasses import asdict
from pathlib import Path

import batches
import brokers
import commits
import distance
import in_memory
import libraries
import releases
import tables
import watching
import web
from results import HEADER, Race, chart

RACES = {**in_memory.RACES, **libraries.RACES, **web.RACES, **commits.RACES, **brokers.RACES, **tables.RACES, **distance.RACES,
         **batches.RACES, **watching.RACES}


def main() -> int:
    races = RACES | releases.RACES if "release" in "".join(sys.argv[1:]) else RACES
    wanted = [name for name in races if re.search(sys.argv[1] if sys.argv[1:] else "", name)]
    if not wanted:
        sys.exit(f"bench: nothing matches '{sys.argv[1]}'; the workloads are {', '.join(RACES | releases.RACES)}")
    record = Path(os.environ["DROM_PROGRAM"]).parent.parent / "peers.json"
    latest = json.loads(record.read_text()) if record.exists() else {}  # so that the chart keeps what is not run again
    missed = False
    print(HEADER)
    for name in wanted:
        latest[name] = []
        for race in races[name]():
            print(race.row())
            missed |= race.missed()
            latest[name].append(asdict(race))
        record.write_text(json.dumps(latest))
    record.with_suffix(".svg").write_text(chart([Race(**race) for name in RACES for race in latest.get(name, ())]))
    print(f"\nThe chart: {record.with_suffix('.svg')}")
    return int(missed and "DROM_BENCH_TRIAL" not in os.environ)


if __name__ == "__main__":
    sys.exit(main())
