"""Paged lists of a small API. Argument: the program `drom`."""

import json
import re
import sqlite3
import subprocess
import sys
import threading
from contextlib import closing
from pathlib import Path
from urllib.parse import parse_qsl, urlsplit

from amqp_peer.case import PeerCase, body, main, route, throw, trying, when
from http_mock import HttpMock
from seams import BEANS, saga, transacted
from service import PATIENCE_S

ITEMS = [1, {"a": "ü\n\u2028"}, "c,d", None, [5]]
DATA = {"items": "${body.data}"}
CURSOR = {"by": "cursor", "next": "${body.next}", **DATA}
SIZE = body("${exchangeProperty.CamelSplitSize}")
JSON = {"marshal": {"json": {}}}


class Api(HttpMock):
    """`page_of(query)` gives a page, or a status, a page and headers."""

    def __init__(self, page_of):
        self.page_of, self.seen = page_of, []
        super().__init__(keep_alive=True)
        self.url += "/list"

    def answer(self, request):
        self.seen.append((request.path, request.headers, request.body))
        answer = self.page_of(dict(parse_qsl(urlsplit(request.path).query)))
        status, page, headers = answer if isinstance(answer, tuple) else (200, answer, {})
        return status, page if isinstance(page, bytes) else json.dumps(page), {"Content-Type": "application/json", **headers}


def by_cursor(query):
    at = int(query.get("cursor", "a+/=&0").removeprefix("a+/=&"))
    return {"data": ITEMS[at:at + 2], "next": f"a+/=&{at + 2}" if at + 2 < len(ITEMS) else None}


def streaming(*steps):
    return {"split": {"simple": "${body}", "streaming": True, "stopOnException": True, "steps": list(steps)}}


def beans(**pagings):
    return {"beans": [{"name": name, "type": "drom.paging", "properties": one} for name, one in pagings.items()]}


class Paging(PeerCase):
    def api(self, answer):
        return self.enterContext(Api(answer))

    def ask(self, path):
        return self.post("/" + path)[1]

    def rows(self, query):
        with closing(sqlite3.connect(self.folder / "db")) as db:
            return [row[0] for row in db.execute(query)]

    def test_each_way_gives_all_items(self):
        def by_link(query):
            at = int(query.get("at", "0,").split(",")[0])
            more = f', <list?at={at + 2},x>; title="a, b; rel=prev"; REL="last next"' if at < 4 else ""
            return 200, ITEMS[at:at + 2], {"Link": '</list>; title="\\"; rel=next"; rel=first' + more}

        def by_url(query):
            at = int(query.get("$skip", 0))  # an empty page can lead on
            return {"data": ITEMS[at:at + 1] if at >= 0 else [], "next": at < 4 and f"{apis['url'].url}?%24skip={at + 1}"}

        ways = {
            "link": ({}, by_link, "", 3), "cursor": (CURSOR, by_cursor, "&cursor=", 3),
            "url": ({"by": "url", "next": "${jsonpath($.next)}", **DATA}, by_url, "&$skip=-1", 6),
            "page": ({"by": "page", "parameter": "p"}, lambda query: ITEMS[int(query["p"]) * 2:][:2], "&p=0", 4),
            "offset": ({"by": "offset", "hasMore": "${body.more}", **DATA},
                       lambda query: {"data": ITEMS[int(query["offset"]):][:3], "more": query["offset"] == "0"}, "", 2),
        }
        apis = {name: self.api(way[1]) for name, way in ways.items()}
        calls = {name: {"to": f"{apis[name].url}?size=2&paging=#{name}&authBearerToken=t{way[2]}"} for name, way in ways.items()}
        self.start(beans(**{name: way[0] for name, way in ways.items()}), *(trying(name, call, JSON) for name, call in calls.items()))
        for name, way in ways.items():
            self.assertEqual(self.ask(name), json.dumps(ITEMS, separators=(",", ":"), ensure_ascii=False), name)
            self.assertEqual([headers["Authorization"] for _, headers, _ in apis[name].seen], ["Bearer t"] * way[3], name)
        self.assertEqual(apis["link"].seen[1][0], "/list?at=2,x")
        self.assertEqual([seen[0] for seen in apis["cursor"].seen[:2]], ["/list?size=2", "/list?size=2&cursor=a%2B/%3D%262"])

    def test_a_failed_page_is_repeated_alone(self):
        failures = []

        def answer(query):
            return (failures.pop(), {}, {}) if query.get("cursor") == "a+/=&2" and failures else by_cursor(query)

        api = self.api(answer)
        policy = {"retryDelay": "1ms", "maxRetries": 2, "fallback": "direct:nothing"}
        limit = {"rateLimit": 2, "ratePeriod": "1h"}
        policies = [{"name": name, "type": "drom.resilience", "properties": one} for name, one in (("p", policy), ("rate", limit))]
        options = {"plain": "retryDelay=1ms&maxRetries=2", "policy": "resilience=p&httpMethod=POST", "rate": "resilience=rate"}
        routes = [trying(name, {"to": f"{api.url}?paging=c&{one}"}, streaming({"log": name + " item"}), SIZE)
                  for name, one in options.items()]
        self.start(beans(c=CURSOR), {"beans": policies}, route("direct:nothing", body("{}")), *routes)
        for name in ("plain", "policy"):
            api.seen.clear()
            failures[:] = [500, 429]
            self.assertEqual(self.ask(name), "5")
            self.assertEqual([path[-1] for path, _, _ in api.seen], list("t2224"))
            self.assertEqual({sent for _, _, sent in api.seen}, {b"x" if name == "policy" else b""})
            failures[:] = [503] * 3
            self.assertRegex(self.ask(name), "^transient: .*page 2: .*503")
            self.assertEqual(self.drom.log().count(name + " item"), 7)
        self.assertRegex(self.ask("rate"), "page 3 .*rateLimit")

    def test_a_list_that_goes_astray_is_an_error(self):
        other = self.api(lambda _: [])
        by_url = {"by": "url", "next": "${body.next}", **DATA}
        table = {
            "elsewhere": (by_url, lambda _: {"data": [1], "next": other.url}, "rejected: page 2 .*leads elsewhere"),
            "replaced": ({**by_url, "replaceHost": True}, lambda query: {"data": [len(query)], "next": not query and other.url + "?a=1"},
                         r"\[0,1\]"),
            "circle": (CURSOR, lambda query: {"data": [query], "next": "b" if query.get("cursor") == "a" else "a"},
                       "rejected: page 4 .*loop"),
            "growing": (by_url, lambda query: {"data": [1], "next": f"?a={query.get('a', '')}?a=1"}, "rejected: page 2 .*loop"),
            "ignored": ({"by": "page"}, lambda _: [1], "rejected: page 2 .*loop"),
            "endless": ({"by": "page", "maxPages": 3}, lambda query: [query["page"]], "rejected: .*more than 3 pages"),
            "misnamed": (CURSOR, lambda _: {"rows": [1]}, "data: page 1 .*no list"),
            "optional": ({**CURSOR, "itemsOptional": True}, lambda _: {}, r"\[\]"),
            "feed": (CURSOR, lambda query: {"data": [] if query else [1], "next": 7}, r"\[1\]"),
            "html": (CURSOR, lambda query: b"<html>" if query else by_cursor(query), "data: page 2 "),
            "gone": (CURSOR, lambda query: (404, {}, {}) if query else by_cursor(query), "rejected: .*page 2: .*404"),
            "large": ({"by": "page"}, lambda query: [query["page"] * 100], "rejected: .*exceed maxResponseSize"),
        }
        routes = [trying(name, {"to": f"{self.api(row[1]).url}?paging={name}&authBearerToken=t&maxResponseSize=1000"}, JSON)
                  for name, row in table.items()]
        self.start(beans(**{name: row[0] for name, row in table.items()}), *routes)
        for name, row in table.items():
            self.assertRegex(self.ask(name), "^" + row[2], name)
        self.assertEqual(other.seen, [])

    def test_without_a_bean_the_word_is_a_parameter(self):
        api = self.api(lambda _: [])
        self.start(trying("a", {"to": api.url + "?paging=false&a=1&httpMethod=GET"}))
        self.ask("a")
        self.drom.kill()
        self.start(beans(c={}), trying("a", {"to": api.url + "?%70aging=d&httpMethod=GET"}))
        self.ask("a")
        self.assertEqual([dict(parse_qsl(urlsplit(path).query)) for path, _, _ in api.seen],
                         [{"paging": "false", "a": "1"}, {"paging": "d"}])
        self.refused("names no bean", beans(c={}), trying("a", {"to": api.url + "?paging=d"}))
        self.refused("must read each answer", beans(c={}), trying("a", {"to": api.url + "?paging=c&throwExceptionOnFailure=false"}))
        self.refused("which need it", beans(c={"by": "cursor"}))

    def test_inside_other_steps(self):
        api = self.api(by_cursor)
        call, count = {"to": api.url + "?paging=c"}, body("${body.size()}")
        mark = {"setVariable": {"name": "global:failed", "constant": "x"}}
        fail_once = when("${variable.global:failed} == null", mark, throw("transient"))
        again = {"transacted": {"redeliveryPolicy": {"maximumRedeliveries": 1, "redeliveryDelay": 1},
                                "steps": [call, streaming(fail_once), SIZE]}}
        table = {"transacted": [transacted(call, streaming({"to": "sql:SELECT 1"}), SIZE)], "again": [again],
                 "split": [{"split": {"constant": "a", "aggregationStrategy": "UseLatest", "steps": [call, count]}}],
                 "saga": [saga("s", {"action": call["to"]}, {"steps": [count]})],
                 "variable": [{"to": {"uri": call["to"], "variableReceive": "all"}}, body("${variable.all.size()}")],
                 "twice": [call, streaming(), streaming(), SIZE],
                 "computed": [{"toD": {"uri": api.url + "?paging=c&a=${body}", "cacheSize": -1}}, streaming(), SIZE]}
        dead = {"route": {"errorHandler": {"deadLetterChannel": {"deadLetterUri": "direct:dead"}},
                          **route("platform-http:/dead", call, streaming(when("${body} == 'c,d'", throw())))}}
        self.start(BEANS, beans(c=CURSOR), dead, route("direct:dead", {"log": "dead ${body}"}),
                   *(route("platform-http:/" + name, *steps) for name, steps in table.items()))
        for name in table:
            self.assertEqual(self.ask(name), "5", f"{name}: {self.drom.log()}")
        self.ask("dead")
        self.until_logged("dead c,d")

    def test_the_cursor_of_the_guide_commits_with_the_rows(self):
        """The process is killed while it waits for the third page."""
        count, waiting, released = 6, threading.Event(), threading.Event()

        def answer(query):
            at = int(query.get("cursor", 0))
            if at == 4 and not waiting.is_set():
                waiting.set()
                released.wait(PATIENCE_S)
                return 503, {}, {}
            return {"data": [{"id": n} for n in range(at, min(at + 2, count))], "next": str(min(at + 2, count))}

        api = self.api(answer)
        text = re.search(r"# changes.yaml\n(.*?)```", (Path(__file__).parents[1] / "README.md").read_text(), re.DOTALL)[1]
        for old, new in ("https://shop.example.com/api/changes", api.url), ("shop.db", '"{{data}}/db"'), ("period=1m", "period=20&delay=0"):
            self.assertIn(old, text)
            text = text.replace(old, new)
        self.start(text=text)
        self.drom.until(waiting.is_set, "the third page")
        self.drom.kill()
        released.set()
        self.assertEqual(self.rows("SELECT count(*) FROM changes"), [int(*self.rows("SELECT cursor FROM sync"))])
        self.assertTrue(self.rows("SELECT id FROM changes"))
        self.start(text=text)
        for count in (6, 9):  # noqa: B007 (the API reads it)
            self.drom.until(lambda: self.rows("SELECT cursor FROM sync") == [str(count)], "the last cursor")  # noqa: B023
        self.assertEqual(self.rows("SELECT id FROM changes"), list(range(9)))

    def test_memory_stays_flat(self):
        api = self.api(lambda query: {"data": [query["cursor"] + "x" * 10_000] * 50, "next": int(query["cursor"]) - 1 or None})
        self.start(beans(c=CURSOR), trying("a", {"toD": api.url + "?paging=c&cursor=${body}"}, streaming(), SIZE))
        peaks = []
        for pages in (10, 120):
            self.assertEqual(self.post("/a", str(pages))[1], str(50 * pages))
            peaks.append(int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.drom.process.pid}/status").read_text())[1]))
        self.assertLess(peaks[1] - peaks[0], 10_000, "kB more for 55 MB more")

    def test_a_proof_asks_no_server(self):
        api = self.api(by_cursor)
        items = [beans(c=CURSOR), route("platform-http:/a", {"to": api.url + "?paging=c"}, streaming({"log": "item"}))]
        ran = subprocess.run([sys.argv[1], "prove", self.write(items), "--body", "[1]"], capture_output=True, text=True,
                             timeout=PATIENCE_S, check=False)
        self.assertEqual((ran.returncode, api.seen), (0, []), ran.stdout + ran.stderr)


if __name__ == "__main__":
    main()
