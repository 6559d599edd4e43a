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
    return {"split": {"simple": "${body}", "streaming": True, "stopOnException": True, "steps": list(steps) or [{"removeHeader": "none"}]}}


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
        routes = [trying(name, {"to": f"{self.api(row[1]).url}?paging={name}&authBearerToken=t&maxResponseSize=1000"
                                         + "&page=1" * (row[0]["by"] == "page")}, JSON)
                  for name, row in table.items()]
        self.start(beans(**{name: row[0] for name, row in table.items()}), *routes)
        for name, row in table.items():
            self.assertRegex(self.ask(name), "^" + row[2], name)
        self.assertEqual(other.seen, [])

    def test_no_list_ends_early_in_silence(self):
        """Each row has the bean, the pages in their order, the result, and the warning that comes with it."""
        flag, numbers = {"hasMore": "${body.has_more}"}, {"by": "page", **DATA}
        one, more = {"data": [1]}, {"data": [1], "has_more": True}
        table = {
            "renamed": (CURSOR | flag, [more | {"nextCursor": "a"}], "data: page 1 .*`next` gives no .*`has_more` says", ""),
            "misspelt": (CURSOR, [one | {"meta": {"next_cursor": "a"}}], "1", "has the field `next_cursor`"),
            "dotted": ({"by": "url", "next": "${body.@odata.nextLink}", **DATA}, [one | {"@odata.nextLink": "/a"}], "1", "with a dot"),
            "later": (CURSOR, [one | {"next": "a"}, {"data": [2], "has_more": True}], "data: .*`has_more` says", "`has_more` says"),
            "foreign": (CURSOR | {"hasMore": "${body.weiter}"}, [one | {"weiter": True}], "1", "`hasMore` is true"),
            "flag": (CURSOR | {"hasMore": "${body.has_mor} == true"}, [more | {"next": "a"}],
                     "data: .*`hasMore` is false", "`hasMore` is false"),
            "unknown": (numbers | {"hasMore": "${body.weitr}"}, [one | {"weiter": True}], "1", "`hasMore` finds nothing"),
            "forgotten": ({}, [[1]], "1", "has no `by`"),
            "unlinked": ({"by": "link", **DATA}, [one | {"next": "a"}], "1", "no header Link"),
            "blank": (CURSOR, [one | {"next": "a"}, b""], "data: .*an empty answer", "an empty answer"),
            "null": (CURSOR, [b"null"], "data: .*an empty answer", "an empty answer"),
            "promised": (CURSOR | flag, [more | {"next": "a"}, b""], "transient: page 2 .*empty", ""),
            "linked": ({}, [(200, [1], {"Link": "<?a>; rel=next"}), b""], "transient: page 2 .*empty", ""),
            "refusal": (CURSOR | {"itemsOptional": True}, [one | {"next": "a"}, {"error": "no"}], "1", "the field `error`"),
            "failure": (CURSOR, [one | {"next": "a"}, {"error": "no"}], "data: page 2 .*`error`", ""),
            "partial": (CURSOR, [one | {"next": "a"}, {"data": [], "errors": [{"message": "no"}]}], "1", "the field `errors`"),
            "unasked": (CURSOR | flag, [one], "1", "`hasMore` finds nothing"),
            "header": (CURSOR, [(200, one, {"Link": "<?a>; rel=next"})], "data: .*header Link", "by: link"),
            "misnamed": (CURSOR | {"itemsOptional": True}, [{"rows": [{"a": 1}]}], "0", "has another list"),
            "counted": (CURSOR, [one | {"next": "a", "total": 3}, {"data": [2], "total": 3}], "2", "fewer items .*`total`"),
            "stuck": ({"by": "offset", **DATA, **flag}, [more, more | {"data": []}], "data: page 2 .*no items", ""),
            "hole": (numbers, [more, more | {"data": []}], "data: .*the page has no items", "the page has no items"),
            "unusual": (CURSOR, [one | {"after_cursor": "a"}], "1", "no field of the name in `next`"),
            # These lists are complete.
            "only": (CURSOR, [one | {"kind": "list", "next": None}], "1", ""),
            "whole": (CURSOR, [one | {"kind": "list", "total": 1}], "1", ""),
            "bare": (CURSOR, [one], "1", ""),
            "filtered": (numbers | flag, [more, more | {"data": []}, {"data": [2], "has_more": False}], "2", ""),
            "nocontent": (numbers | flag, [more, (204, b"", {})], "1", ""),
            "fine": (CURSOR | {"itemsOptional": True}, [one | {"next": "a"}, {"error": {"code": "ok"}, "total": 1}], "1", ""),
            "backward": (CURSOR | {"hasMore": "${body.hasPrevious}"}, [one | {"hasPrevious": False, "hasNextPage": True}], "1", ""),
            "scroll": (CURSOR, [{"data": [n], "next": "a"} for n in range(3)] + [{"data": [], "next": "a"}], "3", ""),
            "nil": ({"by": "page"}, [[1], b"null"], "1", ""),
            "single": ({"by": "link"}, [[1]], "1", ""),
            "nullnext": (numbers | {"hasMore": "${body.next}"}, [one | {"next": None}], "1", ""),
            "full": (CURSOR | {"hasMore": "${body.data.size()} == 1"}, [one | {"next": None}], "1", ""),
            "inner": (CURSOR, [{"data": [{"next": "a", "has_more": True}], "nextSyncToken": "a", "offset": "0", "next": ""}], "1", ""),
        }
        calls = {name: self.api(lambda _, pages=row[1]: pages.pop(0)).url + "?page=1&paging=" + name for name, row in table.items()}
        self.start(beans(**{name: row[0] for name, row in table.items()}),
                   *({"route": {"id": name, **trying(name, {"to": call}, body("${body.size()}"))}} for name, call in calls.items()))
        answers = {name: self.ask(name) for name in table}
        self.drom.terminate()
        for name, (_, pages, result, warning) in table.items():
            with self.subTest(name):
                self.assertRegex(answers[name], "^" + result)
                self.assertEqual(pages, [])
                self.assertRegex("".join(re.findall(rf"warning \[{name}\].*", self.drom.log())), "E0812.*" + warning if warning else "^$")

    def test_a_missing_first_page_is_refused_and_a_doubtful_end_is_reported(self):
        api = self.api(lambda _: {"data": [1], "nextCursor": "a"})
        meant = {"uri": api.url + "?paging=c", "suppressWarnings": "no-match"}
        self.start(beans(c=CURSOR, p={"by": "page", "parameter": "p"}), trying("first", {"to": api.url + "?paging=p"}),
                   trying("end", {"to": api.url + "?paging=c"}), trying("meant", {"to": meant}, JSON))
        self.assertRegex(self.ask("first"), "(?s)^data: .*E0801.*write p=1 or p=0 in the URL")
        self.assertEqual(api.seen, [])
        self.assertEqual([self.ask("end"), self.ask("meant")], ["1\n", "[1]"])
        self.drom.terminate()
        self.assertEqual(self.drom.log().count("E0812"), 1)

    def test_only_a_list_that_is_known_to_go_on_is_refused(self):
        pages = [{"data": [1], "next": "a"}, {"data": [2]}, {"data": [3], "kind": "list"}]
        apis = {"lost": lambda _: {"data": [1], "has_more": True}, "doubted": lambda _: {"data": [1], "after_cursor": "a"},
                "short": lambda _: {"data": [1], "kind": "list"}, "proven": lambda _: pages.pop(0)}
        calls = {name: f"{self.api(api).url}?paging={name}&limit={10 if name == 'short' else 1}" for name, api in apis.items()}
        self.start(beans(**dict.fromkeys(apis, CURSOR)), *(trying(name, {"to": call}, JSON) for name, call in calls.items()))
        self.assertRegex(self.ask("lost"), "^data: .*E0812")
        self.assertEqual([self.ask(name) for name in ("doubted", "short", "proven", "proven")], ["[1]", "[1]", "[1,2]", "[3]"])
        self.drom.terminate()
        self.assertEqual(self.drom.log().count("next-names-no-field"), 1)

    def test_a_position_in_the_body_keeps_its_type(self):
        cursors = ['"a\\"\\\\,\\n${body}ü"', "12345678901234567890.10", '{"k":[1,null]}', '"7"', "7"]
        pages = [f'{{"data":[{n}],"next":{cursor}}}'.encode() for n, cursor in enumerate([*cursors, "null"])]
        api, numbered = self.api(lambda _: pages.pop(0)), self.api(lambda _: [len(numbered.seen)] if len(numbered.seen) % 2 else [])
        down = self.api(lambda _: (404, {}, {}))
        offset = {"by": "offset", "bodyField": "from"}
        kept = {"doTry": {"steps": [{"to": down.url + "?paging=o"}], "doCatch": [{"exception": "rejected", "steps": [{"log": "down"}]}]}}
        self.start(beans(c=CURSOR | {"bodyField": "v.after"}, o=offset), trying("c", {"to": api.url + "?a=1&paging=c"}, JSON),
                   trying("o", {"to": numbered.url + "?paging=o"}, JSON), trying("kept", kept))
        for wrong in "{", "[]", '{"v": 1}':
            self.assertRegex(self.post("/c", wrong)[1], "^data: page 1 .*no JSON object that can have the field v.after")
        self.assertEqual(self.post("/c", '{"price": 1.10}')[1], "[0,1,2,3,4,5]")
        self.assertEqual([sent.decode() for _, _, sent in api.seen],
                         ['{"price":1.10}', *(f'{{"price":1.10,"v":{{"after":{cursor}}}}}' for cursor in cursors)])
        self.assertEqual({(path, headers["Content-Type"]) for path, headers, _ in api.seen}, {("/list?a=1", "application/json")})
        for first in "", '{"from": "5"}':
            self.post("/o", first)
        self.assertEqual([json.loads(sent)["from"] for _, _, sent in numbered.seen], [0, 1, "5", "6"])
        self.assertEqual(self.post("/kept", '{"a": 1}')[1], '{"a": 1}')
        self.refused("no JSON body is sent", beans(o=offset), trying("a", {"to": api.url + "?paging=o&httpMethod=GET"}))
        self.refused("`bodyField` belongs to", beans(o={"bodyField": "a"}))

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
        ran = subprocess.run([sys.argv[1], "prove", self.write(items), "--body", "1"], capture_output=True, text=True,
                             timeout=PATIENCE_S, check=False)
        self.assertEqual((ran.returncode, api.seen), (0, []), ran.stdout + ran.stderr)


if __name__ == "__main__":
    main()
