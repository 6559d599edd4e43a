"""Python's zoneinfo and decimal judge the functions for dates and money in each language. Argument: the program `drom`.
DROM_SEED chooses other cases."""
import datetime as dt
import decimal
import json
import os
import pathlib
import random
import subprocess
import sys
import unittest
import zoneinfo
from decimal import Decimal

from service import Service, data_folder

PROGRAM = ""
SEED = int(os.environ.get("DROM_SEED", "1"))
# A call, a field of the body, what separates arguments, and whether a result keeps its kind and its trailing zeros.
LANGUAGES = {
    "simple": ("${%s(%s)}", "${body[%s]}", ", ", True),
    "lua": ("%s(%s)", "body.%s", ", ", False),
    "jq": ("%s(%s)", ".%s", "; ", False),
    "jq-child": ("def r: r; %s(%s)", ".%s", "; ", False),  # recursion leaves a program to libjq
}
ARITIES = {"parseTime": (2, 3, 4), "formatTime": (2, 3), "decimalAdd": (2,), "decimalSubtract": (2,), "decimalMultiply": (2,),
           "decimalDivide": (4,), "decimalRound": (3,), "decimalCompare": (2,), "decimalSum": (1,), "decimalText": (2,)}
FIELDS = "abcd"
ERROR = "error"
ROUNDINGS = ["half_up", "half_even", "half_down", "up", "down", "ceiling", "floor", "unnecessary"]
zoneinfo.reset_tzpath(["/usr/share/zoneinfo"])  # the rules that the program reads; some builds of Python bring their own

ZONES = ["Europe/Berlin", "Europe/Dublin", "America/New_York", "America/Sao_Paulo", "America/St_Johns", "America/Havana",
         "Australia/Lord_Howe", "Pacific/Apia", "Pacific/Chatham", "Africa/Casablanca", "Asia/Kathmandu", "America/Nuuk", "UTC"]
PATTERNS = {"dd.MM.yyyy HH:mm:ss": "%d.%m.%Y %H:%M:%S", "yyyyMMddHHmmss": "%Y%m%d%H%M%S", "M/d/yyyy h:mm:ss a": "%-m/%-d/%Y %-I:%M:%S %p",
            "EEE, d MMM yyyy HH:mm:ss": "%a, %-d %b %Y %H:%M:%S", "EEEE MMMM dd yyyy 'at' H.m.s": "%A %B %d %Y at %-H.%-M.%-S",
            "yyyy-DDD'T'HH:mm:ss": "%Y-%jT%H:%M:%S"}
EPOCH = dt.datetime(1970, 1, 1, tzinfo=dt.UTC)


def routes():
    """For each language, function and arity, a route that answers a list of arguments with the list of their results."""
    for language, (call, field, separator, _) in LANGUAGES.items():
        for name, arities in ARITIES.items():
            for arity in arities:
                text = call % (name, separator.join(field % one for one in FIELDS[:arity]))
                attempt = {"steps": [{"setBody": {language.removesuffix("-child"): text}}],
                           "doCatch": [{"exception": ["data"], "steps": [{"setBody": {"constant": ERROR}}]}]}
                split = {
                    "simple": "${body}",
                    "aggregationStrategy": "#class:org.apache.camel.processor.aggregate.GroupedBodyAggregationStrategy",
                    "steps": [{"doTry": attempt}],
                }
                yield {"from": {"uri": f"platform-http:/{language}/{name}/{arity}",
                                "steps": [{"unmarshal": {"json": {}}}, {"split": split}, {"marshal": {"json": {}}}]}}


def iso(time):
    return time.isoformat(timespec="microseconds" if time.microsecond % 1000 else "milliseconds").replace("+00:00", "Z")


def utc(time):
    return iso(time.astimezone(dt.UTC))


def rounded(number, places, rounding):
    unit = Decimal(1).scaleb(-places)
    if rounding == "unnecessary":
        return number.quantize(unit) if number.quantize(unit) == number else ERROR
    return number.quantize(unit, "ROUND_" + rounding.upper())


def digits(number):
    return format(number if number else abs(number), "f")


class DatesAndMoney(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        decimal.getcontext().prec = 1000
        data = cls.enterClassContext(data_folder())
        file = pathlib.Path(data, "routes.yaml")
        file.write_text(json.dumps(list(routes()), indent=1))
        cls.service = Service([PROGRAM, "run", str(file), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}"], data)
        cls.addClassCleanup(cls.service.kill)

    def setUp(self):
        self.random = random.Random(SEED)
        self.cases = {}

    def expect(self, result, name, *arguments):
        self.cases.setdefault(f"{name}/{len(arguments)}", []).append((arguments, result))

    def judge(self):
        for path, cases in self.cases.items():
            body = json.dumps([dict(zip(FIELDS, arguments, strict=False)) for arguments, _ in cases])
            for language, (*_, keeps_zeros) in LANGUAGES.items():
                status, _, answer = self.service.request("POST", f"/{language}/{path}", body, {"Content-Type": "application/json"})
                self.assertEqual(status, 200, answer)
                for (arguments, expected), result in zip(cases, json.loads(answer, parse_float=Decimal, parse_int=Decimal), strict=True):
                    where = f"seed {SEED}: {language} {path} {arguments}"
                    if not isinstance(expected, Decimal) or result == ERROR:
                        self.assertEqual(result, expected, where)
                    elif keeps_zeros:
                        self.assertEqual(format(result, "f"), digits(expected), where)
                    else:
                        self.assertEqual(Decimal(result), expected, where)

    def operand(self):
        """As it is sent, and its value. Many are halves, zeros or nines."""
        size = self.random.choice([1, 2, 3, 5, 9, 17, 19, 40])
        units = "".join(self.random.choices(self.random.choice(["0123456789", "05", "9"]), k=size))
        number = Decimal(self.random.choice("+-") + units).scaleb(-self.random.choice([0, 1, 2, 3, 8, 18]))
        sent = float(number) if size < 15 and self.random.random() < 0.5 else str(number)
        return sent, Decimal(str(sent))

    def moment(self):
        """A time in a zone, usually within two hours of a change of its clocks."""
        zone = zoneinfo.ZoneInfo(self.random.choice(ZONES))
        low = self.random.randrange(4_000_000_000)
        high = low + 180 * 86400
        offset = dt.datetime.fromtimestamp(low, zone).utcoffset()
        while high - low > 1:
            middle = (low + high) // 2
            low, high = (middle, high) if dt.datetime.fromtimestamp(middle, zone).utcoffset() == offset else (low, middle)
        return dt.datetime.fromtimestamp(high, zone) + dt.timedelta(
            minutes=30 * self.random.randint(-3, 3), seconds=self.random.randint(-1, 1)
        )

    def test_arithmetic(self):
        for _ in range(400):
            (a, x), (b, y) = self.operand(), self.operand()
            places, rounding = self.random.choice([0, 1, 2, 2, 7, 20]), self.random.choice(ROUNDINGS)
            self.expect(x + y, "decimalAdd", a, b)
            self.expect(x - y, "decimalSubtract", a, b)
            self.expect(x * y, "decimalMultiply", a, b)
            self.expect(x.compare(y), "decimalCompare", a, b)
            self.expect(x + y + x, "decimalSum", [a, b, a])
            self.expect(rounded(x / y, places, rounding) if y else ERROR, "decimalDivide", a, b, places, rounding)
            self.expect(rounded(x, places, rounding), "decimalRound", a, places, rounding)
            padded = rounded(x, places, "unnecessary")
            self.expect(padded if padded == ERROR else digits(padded), "decimalText", a, places)
        for rounding in ROUNDINGS:
            for half in ("0.5", "1.5", "2.5", "-0.5", "-1.5", "-2.5"):
                self.expect(rounded(Decimal(half), 0, rounding), "decimalRound", half, 0, rounding.upper())
        self.judge()

    def test_limits_of_numbers(self):
        for bad in (
            None,
            "",
            "1,50",
            "$5",
            "0x10",
            "NaN",
            True,
            [1],
            "9" * 100,
            "1e-101",
            "1e2147483647",
            "1e-2147483648",
            "1e99999999999",
        ):
            self.expect(ERROR, "decimalAdd", bad, 1)
        self.expect(Decimal(11), "decimalAdd", " 010 ", 1)
        self.expect(Decimal("9" * 100), "decimalSubtract", "9" * 100, 0)
        self.expect(Decimal(0), "decimalSum", [])
        self.expect(ERROR, "decimalSum", [1, None])
        for places, rounding in ((-1, "up"), (101, "up"), (1.5, "up"), (2, "nearest"), (2, None)):
            self.expect(ERROR, "decimalRound", 1, places, rounding)
        self.judge()

    def test_local_times(self):
        for _ in range(400):
            local = self.moment()
            pattern, form = self.random.choice([*PATTERNS.items(), ("iso", "%Y-%m-%d %H:%M:%S")])
            earlier, later = sorted(utc(local.replace(fold=fold)) for fold in (0, 1))
            arguments = ("parseTime", local.strftime(form), pattern, local.tzinfo.key)
            self.expect(earlier if earlier == later else ERROR, *arguments)
            self.expect(earlier, *arguments, "earlier")
            self.expect(later, *arguments, "later")
        self.judge()

    def test_offsets_and_numbers(self):
        for _ in range(300):
            local = self.moment().replace(microsecond=self.random.choice([0, 5000, 123456]), fold=self.random.randrange(2))
            time = local.astimezone(dt.UTC).astimezone(local.tzinfo)
            pattern, form = self.random.choice(list(PATTERNS.items()))
            self.expect(utc(time), "parseTime", time.strftime(form + " %f %z"), pattern + " SSSSSS Z")
            self.expect(utc(time), "parseTime", iso(time), "iso", "Asia/Tokyo")
            self.expect(time.strftime(form + " %z"), "formatTime", utc(time), pattern + " Z", time.tzinfo.key)
            self.expect(iso(time), "formatTime", utc(time), "iso", time.tzinfo.key)
            micros = self.random.randrange(-10**16, 10**17)
            unit, size = self.random.choice([("seconds", 10**6), ("milliseconds", 1000)])
            text = utc(EPOCH + dt.timedelta(microseconds=micros))
            self.expect(text, "parseTime", str(Decimal(micros) / size), unit)
            self.expect(utc(EPOCH + dt.timedelta(microseconds=micros // size * size)), "parseTime", micros // size, unit)
            self.expect(micros // size, "formatTime", text, unit)
        self.judge()

    def test_days_of_the_calendar(self):
        for year in (1900, 2000, 2024, 2026):
            for month in range(14):
                for day in (0, 28, 29, 30, 31, 32):
                    try:
                        expected = utc(dt.datetime(year, month, day, tzinfo=dt.UTC))
                    except ValueError:
                        expected = ERROR
                    self.expect(expected, "parseTime", year * 10000 + month * 100 + day, "yyyyMMdd", "UTC")
                    self.expect(expected[:10], "parseTime", f"{day}.{month}.{year}", "d.M.yyyy")
                    self.expect(expected, "parseTime", f"{day}.{month}.{year % 100:02}", "d.M.yy", "UTC", year - self.random.randrange(100))
        self.judge()

    def test_nothing_is_guessed(self):
        for arguments in (
            ("2026-03-05T10:00", "iso"),
            ("5.3.2026 3", "d.M.yyyy H"),
            ("5.3.26", "d.M.yy", "UTC"),
            ("5.3.26", "d.M.yyyy", "UTC"),
            ("2026111", "yyyyMd", "UTC"),
            ("2026-03-05", "yyyy-mm-dd", "UTC"),
            ("2026-03-05", "YYYY-MM-DD", "UTC"),
            ("5.3.2026 3", "d.M.yyyy h", "UTC"),
            ("5.3.2026 x", "d.M.yyyy", "UTC"),
            ("Fri 5.3.2026", "E d.M.yyyy", "UTC"),
            ("5.3.2026 3 CST", "d.M.yyyy H z"),
            ("5.3.2026 3 CEST", "d.M.yyyy H z", "Europe/Berlin"),
            (None, "iso"),
            ("2026-03-05", "iso", "Europe/Atlantis"),
            ("2011-12-30", "iso", "Pacific/Apia"),
            (1796040000000, "seconds"),
        ):
            self.expect(ERROR, "parseTime", *arguments)
        for arguments in (
            (1796040000, "iso"),
            ("2026-03-05T10:00", "iso"),
            ("2026-03-05T10:00Z", "HH"),
            ("2026-03-05T10:00Z", "%d", "UTC"),
        ):
            self.expect(ERROR, "formatTime", *arguments)
        self.expect("2026-10-25T01:30:00.000Z", "parseTime", "25.10.2026 2:30 CET", "d.M.yyyy H:mm z", "Europe/Berlin")
        self.expect("2026-03-05T10:00:00.000Z", "parseTime", "05 MAR 2026 10:00 GMT", "dd MMM yyyy HH:mm z")
        self.expect("2018-11-04T03:00:00.000Z", "parseTime", "2018-11-04", "iso", "America/Sao_Paulo")
        self.judge()

    def test_what_the_text_of_a_route_shows_is_said_at_load(self):
        def value(text):
            return {"uri": "direct:a", "steps": [{"setBody": {"simple": text}}]}

        cases = [(value("${date:now:" + pattern + "}"), "error[E0805]")
                 for pattern in ("yyyy-mm-dd", "yyyy-MM-DD", "HH:MM", "HH:mm:SS", "dd hh:mm", "ss.SSSSSS")]
        cases += [(value("${date:now:yyyy-MM-dd hh:mm:ss.SSS000 a} ${date:now:yyyyDDDHHmm} ${date:now:mm:ss}"), ""),
                  (value("${parseTime(${body}, yyyyMMddHH)}"), "no zone is named"),
                  (value("${decimalRound(${body}, 2, nearest)}"), "the rounding is unknown"),
                  ({**value("a"), "uri": "timer:a?time=2026-03-05T08:00"}, "error[E0805]"),
                  ({**value("a"), "uri": "timer:a?time=2026-03-05T08:00Z"}, ""),
                  ({"uri": "direct:a", "steps": [{"validate": {"lua": "body.n = 1"}}]}, "error[E0814]")]
        file = pathlib.Path(self.service.data, "loaded.yaml")
        for route, expected in cases:
            file.write_text(json.dumps([{"from": route}], indent=1))
            done = subprocess.run(
                [PROGRAM, "validate", str(file)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
            )
            self.assertIn(expected, done.stdout, route)
            self.assertEqual("[E0" in done.stdout, bool(expected), done.stdout)


class Zones(unittest.TestCase):
    def test_the_folder_of_tzdir_has_the_rules_unless_it_is_empty(self):
        folder = pathlib.Path(self.enterContext(data_folder()))

        def hour():
            done = subprocess.run([PROGRAM, "eval", "${formatTime('2026-01-01T00:00:00Z', 'HH:mm', 'Asia/Calcutta')}"],
                                  env=os.environ | {"TZDIR": str(folder)}, capture_output=True, text=True, check=False)
            return done.stdout + done.stderr

        self.assertIn("05:30", hour())
        (folder / "tzdata.zi").write_text("# version 2099a\nZ Asia/Kolkata 7:15 - IST\nZ Etc/UTC 0 - UTC\nL Asia/Kolkata Asia/Calcutta\n")
        self.assertIn("07:15", hour())


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()
