"""A race of drom and a peer, and the table and the chart of all races."""
import html
import math
import os
import statistics
import time
from collections.abc import Callable
from dataclasses import dataclass, field

SCALE = float(os.environ.get("DROM_BENCH_SCALE", "1"))  # of warm-ups and backlogs; below 1 the peers are not warm
ROUNDS_MAX = int(os.environ.get("DROM_BENCH_ROUNDS", "25"))
SECONDS_MAX = 60  # of a race, once it has enough rounds for an interval
CONFIDENCE, TOLERANCE = 0.9, 0.1
HEADER = "| Workload | drom | Beside | | Ratio (interval) | Target |\n|---|---|---|---|---|---|"


def median_interval(values: list[float]) -> tuple[float, float] | None:
    """Holds the true median with CONFIDENCE, whatever the distribution (the sign test). None below five values."""
    count, ordered = len(values), sorted(values)
    fitting = [outside for outside in range(count // 2)
               if 2 * sum(math.comb(count, below) for below in range(outside + 1)) <= (1 - CONFIDENCE) * 2**count]
    return (ordered[fitting[-1]], ordered[-1 - fitting[-1]]) if fitting else None


@dataclass
class Race:
    title: str
    peer: str
    target: float | None
    less_is_better: bool = False
    ours: list[float] = field(default_factory=list)
    theirs: list[float] = field(default_factory=list)

    def run(self, ours: Callable[[], float], theirs: Callable[[], float], clock: Callable[[], float] = time.monotonic) -> Race:
        """Takes turns until the ratio is steady. The side that begins changes, so that a drift of the machine favours neither."""
        end = clock() + SECONDS_MAX
        while len(self.ours) < ROUNDS_MAX and not self.is_steady() and (clock() < end or not median_interval(self.ratios())):
            turns = [(self.ours, ours), (self.theirs, theirs)]
            for values, measure in turns[::-1] if len(self.ours) % 2 else turns:
                values.append(measure())
        return self

    def ratios(self) -> list[float]:
        """One for each round. Above 1, drom is better."""
        return [b / a if self.less_is_better else a / b for a, b in zip(self.ours, self.theirs, strict=True)]

    def ratio(self) -> float:
        return statistics.median_low(self.ratios())

    def is_steady(self) -> bool:
        interval = median_interval(self.ratios())
        return interval is not None and all(abs(end / self.ratio() - 1) <= TOLERANCE for end in interval)

    def missed(self) -> bool:
        return self.target is not None and self.ratio() < self.target

    def row(self) -> str:
        """The figures are those of the median round, so they agree with the ratio. A peak has one round, and no interval."""
        middle = self.ratios().index(self.ratio())
        ours, theirs = figure(self.ours[middle]), figure(self.theirs[middle])
        ratio = figure(self.ratio())
        if len(self.ours) > 1:
            low, high = median_interval(self.ratios()) or (min(self.ratios()), max(self.ratios()))
            ratio += f" ({figure(low)} to {figure(high)}{'' if self.is_steady() else ', too noisy'})"
        target = "none" if self.target is None else f"{self.target:g}{', missed' * self.missed()}"
        return f"| {self.title} | {ours} | {self.peer} | {theirs} | {ratio} | {target} |"


def figure(value: float) -> str:
    """Three digits."""
    decimals = 2 - math.floor(math.log10(value))
    return f"{round(value, decimals):,.{min(max(decimals, 0), 2)}f}"


def require_equal(what: str, ours: object, theirs: object) -> None:
    if ours != theirs:
        raise RuntimeError(f"{what}: the outputs differ\n  {ours!r:.400}\n  {theirs!r:.400}")


def chart(races: list[Race]) -> str:
    """An SVG with a bar from 1 to each ratio, on a logarithmic axis that ends at 32."""
    def x(ratio: float) -> float:
        return round(520 + 60 * math.log2(min(max(ratio, 0.5), 32)), 1)

    bottom = 30 + 20 * len(races)
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="870" height="{bottom + 28}" font-family="sans-serif" font-size="12">',
             '<rect width="100%" height="100%" fill="white"/>',
             '<text x="10" y="18">How many times better drom is. A black mark is the target; an orange bar misses it.</text>']
    for tick in (0.5, 1, 2, 4, 8, 16, 32):
        parts.append(f'<path d="M{x(tick)} 28V{bottom}" stroke="{"#444" if tick == 1 else "#ddd"}"/>'
                     f'<text x="{x(tick)}" y="{bottom + 16}" text-anchor="middle">{tick}</text>')
    for index, race in enumerate(races):
        y, end, goal = 40 + 20 * index, x(race.ratio()), x(race.target or 1)
        parts.append(f'<text x="450" y="{y + 4}" text-anchor="end">{html.escape(race.title.split(", ")[0])} / {race.peer}</text>'
                     f'<path d="M{x(1)} {y}H{end}" stroke="{"#e69f00" if race.missed() else "#56a4d9"}" stroke-width="12"/>'
                     f'<path d="M{goal} {y - 8}v{16 if race.target else 0}" stroke="black" stroke-width="2"/>'
                     f'<text x="{max(end, goal, x(1)) + 6}" y="{y + 4}">{figure(race.ratio())}</text>')
    return "\n".join([*parts, "</svg>\n"])
