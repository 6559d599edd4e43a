"""Keeps a run of tests within a given time. Where all tests fit, their order stays. On a machine that is too slow for that, the
campaigns go first and the others in a random order, and a test that could not end in time does not start."""

import random
from dataclasses import replace
from typing import Any

import schedule
from schedule import Cost, Rules, Test

SERVERS_FACTOR = 1.3  # costs.tsv lacks the CPU time of the shared servers
NO_TIME = 77  # the exit code of measure.py


def fits(tests: list[Test], costs: dict[str, Cost], cores: int, seconds: float) -> bool:
    return SERVERS_FACTOR * sum(costs.get(test.name, schedule.UNKNOWN_COST).cpu for test in tests) / cores <= seconds


def in_turn(tests: list[Test], rules: Rules, costs: dict[str, Cost], cores: int) -> dict[str, dict[str, Any]]:
    """As schedule.placed(). A crowded run leaves no time to the background, so each of those tests reserves a core."""
    busy = {test.name: costs[test.name].cpu for test in tests if test.name in costs and schedule.matches(test, rules["background"])}
    places = schedule.placed(tests, rules | {"background": []}, costs | {name: Cost(cpu, cpu) for name, cpu in busy.items()}, cores)
    first = [test.name for test in tests if schedule.matches(test, rules["deadline"]["first"])]
    for test in tests:
        if test.name in busy:
            places[test.name]["TIMEOUT"] = 3600  # a linter's time follows the size of the change
        if schedule.matches(test, rules["deadline"]["always"]):
            places[test.name]["COST"] = 9_000
        elif test.name not in first:
            places[test.name] |= {"COST": random.uniform(1, 1000), "DEPENDS": first}
    return places


def limited(test: Test, rules: Rules, costs: dict[str, Cost], end: float) -> Test:
    """Tells measure.py when the test must start at the latest. What needs a fixture is left out whenever that is."""
    if schedule.matches(test, rules["deadline"]["always"]):
        return test
    wall, cpu = costs.get(test.name, schedule.UNKNOWN_COST)
    needed = 0 if test.properties.get("FIXTURES_SETUP") else cpu if schedule.matches(test, rules["background"]) else wall
    environment = [*test.properties.get("ENVIRONMENT", []), f"DROM_LATEST_START={end - needed}"]
    return replace(test, properties=test.properties | {"ENVIRONMENT": environment, "SKIP_RETURN_CODE": NO_TIME})
