"""What some messages cost, and whether that is too much beside a baseline."""
from typing import NamedTuple

GROWTH_PERCENT = 10
STATEMENTS_OF_TIMERS = 10  # leases and idle polls, whose number depends on the length of a run


class Cost(NamedTuple):
    instructions: int
    statements: int

    def excesses(self, baseline: Cost) -> list[str]:
        return [name for name, ours, theirs, noise in zip(self._fields, self, baseline, (0, STATEMENTS_OF_TIMERS), strict=True)
                if 100 * (ours - theirs) >= GROWTH_PERCENT * theirs and ours - theirs > noise]
