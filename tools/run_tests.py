#!/usr/bin/env python3
"""Runs the ctests of a build folder as schedule.py plans them, lists the slowest, and counts single test cases: a
GoogleTest program counts with its cases (it leaves them as XML in test-results/), any other test as one, and beside it
each case that a verbose unittest says it has skipped. The last line is `N passed, N failed`. Exits non-zero when a test
failed or none ran; under DROM_CI a server that did not start counts as failed (tests that need it fail by themselves then)."""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
import time
import tomllib
import xml.etree.ElementTree as ElementTree
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

sys.dont_write_bytecode = True
import deadline  # noqa: E402
import machine  # noqa: E402
import schedule  # noqa: E402
import tiers  # noqa: E402

Result = tuple[str, str]  # name and outcome
SYSTEM_BUNDLE = Path("/etc/ssl/certs/ca-certificates.crt")


def cases_of_program(report: Path) -> Iterator[Result]:
    """(name, outcome) of each case of a GoogleTest report."""
    for case in ElementTree.parse(report).getroot().iter("testcase"):
        name = f"{case.get('classname')}.{case.get('name')}"
        if case.get("status") == "notrun":
            continue  # filtered out or DISABLED_
        if case.find("failure") is not None:
            yield name, "failed"
        elif case.get("result") == "skipped":
            yield name, "skipped"
        else:
            yield name, "passed"


def cases_of_unittest(name: str, output: str) -> Iterator[Result]:
    """(name, outcome) of a test that has ended well."""
    skipped = re.findall(r"^\w+ \(__main__\.([\w.]+)\) \.\.\. skipped", output, re.MULTILINE)
    yield from ((f"{name}: {case}", "skipped") for case in skipped)
    ran = re.search(r"^Ran (\d+) test", output, re.MULTILINE)
    if not ran or int(ran[1]) > len(skipped):
        yield name, "passed"


def cases_of_ctest(test: ElementTree.Element, report: Path) -> Iterator[Result]:
    """(name, outcome) of what one ctest stands for."""
    name, status = test.get("name", ""), test.get("status")
    if status in ("notrun", "disabled"):
        # ctest says so for a program that was not built, too.
        why = test.find("skipped")
        asked = status == "disabled" or (why is not None and why.get("message", "").startswith("SKIP_"))
        yield name, "skipped" if asked else "failed"
        return
    cases = []
    if report.exists():
        try:
            cases = list(cases_of_program(report))
        except ElementTree.ParseError:
            pass  # the program died while writing it; its status says failed
        yield from ((f"{name}: {case}", outcome) for case, outcome in cases)
    if status != "run" and not any(outcome == "failed" for _, outcome in cases):
        yield name, "failed"  # crashed, timed out, leaked, or is no GoogleTest program
    elif status == "run" and not report.exists():
        yield from cases_of_unittest(name, test.findtext("system-out", ""))


def summarize(junit: Path, reports: Path, servers_failed: Iterable[str], ci: bool) -> list[Result]:
    """All (name, outcome), with the rules of CI applied."""
    results = [(f"server {name}", "failed" if ci else "skipped") for name in servers_failed]
    for test in ElementTree.parse(junit).getroot().iter("testcase"):
        results += cases_of_ctest(test, reports / f"{test.get('name')}.xml")
    return results


def measured(reports: Path) -> dict[str, schedule.Cost]:
    return {file.stem: schedule.Cost(*map(float, file.read_text().split())) for file in reports.glob("*.time")}


def report_times(costs: dict[str, schedule.Cost], wall: float) -> None:
    print("\n  wall s   CPU s  slowest tests")
    for name, cost in sorted(costs.items(), key=lambda item: item[1], reverse=True)[:15]:
        print(f"{cost.wall:8.1f}{cost.cpu:8.1f}  {name}")
    print(f"{wall:8.1f}{sum(cost.cpu for cost in costs.values()):8.1f}  all {len(costs)}, without the shared servers\n")


def report(results: list[Result], name_skipped: bool = True, remarks: str = "") -> int:
    for name, outcome in results:
        if outcome == "failed" or (outcome == "skipped" and name_skipped):
            print(f"{outcome}: {name}")
    print(remarks, end="")
    count = Counter(outcome for _, outcome in results)
    skipped = f", {count['skipped']} skipped" if count["skipped"] else ""
    print(f"{count['passed']} passed, {count['failed']} failed{skipped}", flush=True)
    return 0 if count["passed"] and not count["failed"] else 1


def plan(tests: list[schedule.Test], selected: list[schedule.Test], rules: schedule.Rules, costs: dict[str, schedule.Cost], cores: int,
         end: float | None, reports: Path) -> str:
    crowded = end is not None and not deadline.fits(selected, costs, cores, end - time.time())
    places = (deadline.in_turn if crowded else schedule.placed)(selected, rules, costs, cores)
    return schedule.ctest_file([deadline.limited(test, rules, costs, end) if end else test for test in tests], places, rules, reports)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="how many cores the tests may keep busy")
    parser.add_argument("--tests", default="", help="regular expression of ctest names")
    parser.add_argument("--tiers", default="main,rest", type=lambda text: text.split(","),
                        help="without --tests, the tiers of schedule.toml that run: main, rest, campaigns")
    parser.add_argument("--servers", action="store_true", help="runs nothing, and prints the shared servers that the tests need")
    parser.add_argument("--cases", help="GoogleTest filter")
    parser.add_argument("--quick", action="store_true", help="only unit and text tests, without servers; build quick_tests for it")
    parser.add_argument("--sanitized", nargs="?", const="all", choices=("all", "units", "program"),
                        help="the tests for a sanitizer build, or one half of them; a report of any process is a failure")
    parser.add_argument("--end", type=float, default=os.environ.pop("DROM_END", None),
                        help="seconds since 1970, by default DROM_END; a test that could not end by then is left out, and named")
    parser.add_argument("--write-costs", action="store_true", help="record the times of the tests that pass")
    parser.add_argument("--costs", type=Path, default=schedule.ROOT / "tests/costs.tsv")
    parser.add_argument("--rules", type=Path, default=schedule.ROOT / "tests/schedule.toml")
    args = parser.parse_args()
    if args.write_costs and (args.quick or args.cases):
        parser.error("--write-costs needs all cases of a test: leave out --quick and --cases")

    first_build = machine.first_build()
    rules, costs = tomllib.loads(args.rules.read_text()), schedule.scaled(schedule.read_costs(args.costs.read_text()), first_build)
    listed = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=args.build))["tests"]
    tests = [part for test in map(schedule.read_test, listed)
             for part in schedule.parts_of(test, rules["parts"].get(test.name, {}), args.cases or "")]
    known = {schedule.FIRST_BUILD, *(test.name + ending for test in tests for ending in ("", schedule.LONG))}
    longer = [] if args.tests else [schedule.lengthened(test, rules) for test in tests if schedule.is_longer(test, rules, args.tiers)]
    selected = longer + [
        test for test in tests
        if any(re.search(args.tests, name) for name in (test.name, test.whole))
        and (args.tests or (schedule.tier_of(test, rules) in args.tiers and not schedule.is_longer(test, rules, args.tiers)))
        and (not args.quick or schedule.is_quick(test, rules))
        and (not args.sanitized or schedule.is_sanitized(test, rules, args.sanitized))]
    if args.servers:
        print(*tiers.shared_servers(selected))
        return 0

    reports = args.build.resolve() / "test-results"
    shutil.rmtree(reports, ignore_errors=True)
    reports.mkdir()
    (reports / "CTestTestfile.cmake").write_text(plan(tests + longer, selected, rules, costs, args.jobs, args.end, reports))
    junit = reports.with_suffix(".xml")
    junit.unlink(missing_ok=True)
    command = ["ctest", "-j", str(schedule.slots(args.jobs)), "-L", schedule.SELECTED, "--no-label-summary", "--output-on-failure",
               "--test-output-truncation", "tail", "--test-output-size-passed", "100000", "--no-tests=error",
               "--timeout", str(schedule.TIMEOUT_S), "--output-junit", str(junit)]
    # No test may find this machine's cloud account, or ask for instance metadata.
    environment = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "AZURE_"))}
    environment |= {"AWS_EC2_METADATA_DISABLED": "true", "AWS_CONFIG_FILE": os.devnull, "AWS_SHARED_CREDENTIALS_FILE": os.devnull}
    # OpenSSL parses the whole bundle for each TLS client. With one authority in its place, it finds the others in the folder on demand.
    if Path(environment.get("SSL_CERT_FILE", SYSTEM_BUNDLE)) == SYSTEM_BUNDLE:
        environment["SSL_CERT_FILE"] = str(next(SYSTEM_BUNDLE.parent.glob("*.0"), SYSTEM_BUNDLE))
    slowdown = (2 if machine.slowness() > 1.5 else 1) * (2 if args.sanitized else 1)
    environment.setdefault("DROM_TEST_SLOWDOWN", str(slowdown))
    if args.cases:
        environment["GTEST_FILTER"] = args.cases
    if args.quick:
        environment = {name: value for name, value in environment.items()
                       if name == "DROM_TEST_SLOWDOWN" or not name.startswith(("DROM_TEST_", "DROM_CI"))}
    if args.sanitized:
        # A test that kills the program, or expects it to fail, would hide a report on stderr.
        for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS"):
            environment[name] = f"{environment.get(name, '')} log_path={reports}/sanitizer"
    began = time.monotonic()
    status = subprocess.run(command, cwd=reports, env=environment, check=False).returncode
    if not junit.exists():
        return status or 1

    times = measured(reports)
    report_times(times, time.monotonic() - began)
    if args.write_costs:
        passed = {test.get("name", "") for test in ElementTree.parse(junit).iter("testcase") if test.get("status") == "run"}
        costs |= {name: times[name] for name in passed}
        args.costs.write_text(schedule.costs_text({name: cost for name, cost in costs.items() if name in known}))
    results = summarize(junit, reports, environment.get("DROM_SERVERS_FAILED", "").split(), bool(environment.get("DROM_CI")))
    for file in sorted(reports.glob("sanitizer.*")):
        print(file.read_text(errors="replace"))
        results.append((f"sanitizer report {file}", "failed"))
    late = sorted(file.name.removesuffix(".time.late") for file in reports.glob("*.late"))
    remarks = f"this machine had no time for {len(late)} of {len(selected)} tests: {' '.join(late)}\n" if late else ""
    if not (args.tests or args.cases or args.quick or args.sanitized):
        remarks += tiers.budgets(args.build, args.tiers, selected, times, rules) + tiers.left_out(args.tiers, tests, rules)
        if "campaigns" in args.tiers:
            kills = tiers.kills_in(junit)
            remarks += f"kills in the campaigns: {kills}\n"
            whole = not any(name.startswith("chaos") for name in late)
            if whole and kills < rules["campaigns"]["kills"] and environment.get("DROM_CI"):
                results.append((f"the campaigns have made fewer than {rules['campaigns']['kills']} kills", "failed"))
    return report(results, name_skipped=not args.quick, remarks=remarks)


if __name__ == "__main__":
    sys.exit(main())
