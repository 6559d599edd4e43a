"""A race of drom and a peer, and the table and the chart of all races."""
import html
import math
import os
import statistics
from collections.abc import Callable
from dataclasses import dataclass, field

ROUNDS = int(os.environ.get("DROM_BENCH_ROUNDS", "3"))
SCALE = float(os.environ.get("DROM_BENCH_SCALE", "1"))  # of warm-ups and backlogs; below 1 the peers are not warm
HEADER = "| Workload | drom | Beside | | Ratio (range) | Target |\n|---|---|---|---|---|---|"


@dataclass
class Race:
    title: str
    peer: str
    target: float
    less_is_better: bool = False
    ours: list[float] = field(default_factory=list)
    theirs: list[float] = field(default_factory=list)

    def run(self, ours: Callable[[], float], theirs: Callable[[], float]) -> "Race":
        for _ in range(ROUNDS):
            self.ours.append(ours())
            self.theirs.append(theirs())
        return self

    def ratios(self) -> list[float]:
        """One for each round. Above 1, drom is better."""
        return [b / a if self.less_is_better else a / b for a, b in zip(self.ours, self.theirs, strict=True)]

    def ratio(self) -> float:
        return statistics.median(self.ratios())

    def missed(self) -> bool:
        return self.ratio() < self.target

    def row(self) -> str:
        ours, theirs = (figure(statistics.median(values)) for values in (self.ours, self.theirs))
        spread = f"{figure(min(self.ratios()))} to {figure(max(self.ratios()))}"
        verdict = ", missed" if self.missed() else ""
        return f"| {self.title} | {ours} | {self.peer} | {theirs} | {figure(self.ratio())} ({spread}) | {self.target:g}{verdict} |"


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
        y, end = 40 + 20 * index, x(race.ratio())
        parts.append(f'<text x="450" y="{y + 4}" text-anchor="end">{html.escape(race.title.split(", ")[0])} / {race.peer}</text>'
                     f'<path d="M{x(1)} {y}H{end}" stroke="{"#e69f00" if race.missed() else "#56a4d9"}" stroke-width="12"/>'
                     f'<path d="M{x(race.target)} {y - 8}v16" stroke="black" stroke-width="2"/>'
                     f'<text x="{max(end, x(race.target), x(1)) + 6}" y="{y + 4}">{figure(race.ratio())}</text>')
    return "\n".join([*parts, "</svg>\n"])
