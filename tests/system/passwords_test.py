"""A password is data: generated ones go from each source of properties into each kind of option. The receiver gets them as they are, and no
output has a part of one, in any encoding. Argument: the program `drom`. DROM_TEST_SEED and DROM_TEST_ROUNDS choose the passwords."""
import base64
import contextlib
import html
import json
import os
import random
import re
import sqlite3
import string
import subprocess
import sys
import unittest
import urllib.parse
import urllib.request
from pathlib import Path

from http_mock import HttpMock
from rig import TIMEOUT_S, until
from service import Service, data_folder, free_port

PROGRAM = ""
SEED = int(os.environ.get("DROM_TEST_SEED", "1"))
ROUNDS = int(os.environ.get("DROM_TEST_ROUNDS", "2"))
SIGNS = ["{{", "}}", "${", "}", '"', "'", "\\", "\\t", "%", "+", "/", "@", ":", "&", "#", "?", " ", "  ", "<", ")",
         "ü", "€", "😀", "${body}"]
SOURCES = ["env", "define", "file", "vault"]
DATABASE = {"name": "db", "type": "drom.sqlite", "properties": {"file": "shop.db"}}


class Password:
    """Signs between runs of letters. Percent and JSON escapes keep such a run, so it shows a leak in any of them."""

    def __init__(self, rng, number, source, signs):
        self.number, self.source = number, source
        self.runs = ["Q" + "".join(rng.choices(string.ascii_letters + string.digits, k=9)) for _ in range(len(signs) + 1)]
        self.text = "".join(run + sign for run, sign in zip(self.runs, [*signs, ""], strict=True))
        self.name = {"env": f"env:P{number}_PASSWORD", "vault": f"secret:p{number}"}.get(source, f"p{number}.password")
        self.is_template = source != "vault" and "{{" in self.text
        self.placeholder = "{{" + self.name + ("?nested=false" if self.is_template else "") + "}}"

    def shown_in(self, text):
        encoded = [base64.b64encode(b" " * offset + run.encode()).decode()[4:12] for run in self.runs for offset in range(3)]
        return any(part in text for part in self.runs + encoded)


def generate(seed):
    """Each source gets each sign."""
    rng, out = random.Random(seed), []
    for source in SOURCES:
        # A property that is a valid template is meant as one.
        signs = [sign for sign in SIGNS if sign != "${body}" or source in ("env", "vault")]
        rng.shuffle(signs)
        out += [Password(rng, len(out) + part, source, signs[part::5]) for part in range(5)]
    return out


def uses(url, secret):
    """By their names: the steps, and how the receiver reads the password."""
    def query(request):
        return urllib.parse.parse_qs(urllib.parse.urlsplit(request.path).query)["appid"][0]

    def header(request):
        return request.headers["X-Key"].encode("latin-1").decode().removeprefix("Key ")

    def field(request):
        return json.loads(request.body)["p"].removeprefix("GET:")

    def path(request):
        return urllib.parse.unquote(request.path.split("/", 3)[3])

    def basic(request):
        return base64.b64decode(request.headers["Authorization"].split()[1]).decode().removeprefix("shop:")

    def body(document):
        return [{"setBody": {"json": document}}, {"to": url + "?httpMethod=POST"}]

    method = "${header.CamelHttpMethod}"
    return {
        "query": ([{"to": f"{url}?appid={secret}"}], query),
        "raw": ([{"to": f"{url}?appid=RAW({secret})"}], query),
        "parameter": ([{"to": {"uri": url, "parameters": {"appid": secret}}}], query),
        "path": ([{"to": f"{url}/{secret}"}], path),
        "basic": ([{"to": f"{url}?authMethod=Basic&authenticationPreemptive=true&authUsername=shop&authPassword={secret}"}], basic),
        "toD-query": ([{"toD": f"{url}?by={method}&appid={secret}"}], query),
        "toD-parameter": ([{"toD": {"uri": url, "parameters": {"by": method, "appid": secret}}}], query),
        "toD-path": ([{"toD": f"{url}/{secret}"}], path),
        "json": (body({"p": secret}), field),
        "json-template": (body({"p": f"{method}:{secret}"}), field),
        "json-text": (body('{"p": "' + secret + '"}'), field),
        "constant": ([{"setHeader": {"name": "X-Key", "constant": secret}}, {"to": url}], header),
        "simple": ([{"setHeader": {"name": "X-Key", "simple": f"Key {secret}"}}, {"to": url}], header),
    }


def route(uri, steps):
    return {"from": {"uri": uri, "steps": steps}}


class Project(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(data_folder()))
        self.variables, self.defines = {"XDG_RUNTIME_DIR": str(self.folder)}, []

    def provide(self, passwords):
        (self.folder / "vault").mkdir(exist_ok=True)
        self.defines, lines = ["-D", "drom.vault.secret.folder=vault"], ""
        for one in passwords:
            if one.source == "env":
                self.variables[one.name.removeprefix("env:")] = one.text
            elif one.source == "define":
                self.defines += ["-D", f"{one.name}={one.text}"]
            elif one.source == "file":
                lines += one.name + "=" + one.text.replace("\\", "\\\\") + "\n"
            else:
                (self.folder / "vault" / one.name.removeprefix("secret:")).write_text(one.text)
        (self.folder / "application.properties").write_text(lines)

    def write(self, items):
        (self.folder / "routes.yaml").write_text(json.dumps(items, indent=1))

    def drom(self, *words):
        ran = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=TIMEOUT_S, check=False,
                             env=os.environ | self.variables)
        return ran.returncode, ran.stdout + ran.stderr

    def start(self, *options):
        self.management = free_port()
        (self.folder / "service.log").unlink(missing_ok=True)
        service = Service(["env", "-C", self.folder, *(f"{name}={value}" for name, value in self.variables.items()),
                           PROGRAM, "run", "routes.yaml",
                           "-D", "drom.http.port={{port}}", "-D", "drom.http.host=127.0.0.1", "--management-port", self.management,
                           *self.defines, *options], str(self.folder))
        self.addCleanup(service.kill)
        return service

    def page(self, path):
        with urllib.request.urlopen(f"http://127.0.0.1:{self.management}{path}", timeout=TIMEOUT_S) as answer:
            return answer.read().decode()


class Generated(Project):
    def rounds(self, check):
        for seed in range(SEED, SEED + ROUNDS):
            with self.subTest(repeat=f"DROM_TEST_SEED={seed} DROM_TEST_ROUNDS=1"):
                self.setUp()
                passwords = generate(seed)
                self.provide(passwords)
                check(passwords)

    def assert_hidden(self, passwords, outputs):
        for name, text in outputs.items():
            for one in passwords:
                if one.shown_in(text):
                    self.fail(f"{name} shows {one.text!r} of {one.source}: {next(filter(one.shown_in, text.splitlines()))[:1000]}")

    def stored_errors(self):
        """The texts of all columns for errors, by table."""
        with contextlib.closing(sqlite3.connect(self.folder / "shop.db")) as db:
            columns = db.execute("SELECT t.name, c.name FROM sqlite_master t, pragma_table_info(t.name) c "
                                 "WHERE t.type = 'table' AND (c.name LIKE '%error%' OR c.name LIKE '%reason%')").fetchall()
            return {f"{table}.{column}": [str(text) for text, in db.execute(f"SELECT {column} FROM {table} WHERE {column} IS NOT NULL")]
                    for table, column in columns}

    def test_a_password_arrives_as_it_is_and_is_never_shown(self):
        self.rounds(self.arrive)

    def arrive(self, passwords):
        readers, got = {}, {}

        def refuse_and_quote(request):
            number, use = re.match(r"/(\d+)/([\w-]+)", request.path).groups()
            try:
                got[int(number), use] = text = readers[use](request)
            except (KeyError, ValueError):
                got[int(number), use] = text = request.path
            quotes = [request.path, json.dumps(text), html.escape(text), urllib.parse.quote_plus(text), f"token={text}", "." * 380 + text]
            return 422, f"refused {request.headers.get('Authorization', '')} {quotes[(int(number) + len(use)) % len(quotes)]}"

        partner = self.enterContext(HttpMock(refuse_and_quote))
        beans = [DATABASE, {"name": "sagas", "type": "drom.sqlSagaService"}]
        items, calls = [{"beans": beans}], []
        letters = {"deadLetterChannel": {"deadLetterUri": "dead-letters:calls"}}
        for one in passwords:
            for use in uses("", ""):
                steps, readers[use] = uses(f"{partner.url}/{one.number}/{use}", one.placeholder)[use]
                items.append({"route": route(f"platform-http:/{one.number}/{use}", steps) | {"errorHandler": letters}})
                calls.append((one, use))
            beans.append({"name": f"b{one.number}", "type": "drom.basicAuth", "properties": {"credentials": [f"shop:{one.placeholder}"]}})
            items.append(route(f"platform-http:/{one.number}/bean?login=b{one.number}", [{"log": f"welcome, {one.placeholder}"}]))
        for one in passwords[::5]:
            target = f"{partner.url}/{one.number}/%s?appid={one.placeholder}"
            readers |= dict.fromkeys(["outbox", "queue", "saga"], readers["query"])
            queue, action = f"seda:q{one.number}?durable=true", {"name": "call", "action": target % "saga"}
            items += [route(f"platform-http:/{one.number}/outbox", [{"transacted": {"steps": [{"to": f"outbox:o{one.number}"}]}}]),
                      route(f"outbox:o{one.number}", [{"to": target % "outbox"}]),
                      route(f"platform-http:/{one.number}/queue", [{"to": queue}]), route(queue, [{"to": target % "queue"}]),
                      route(f"platform-http:/{one.number}/saga",
                            [{"saga": {"name": f"s{one.number}", "correlation": {"simple": "${exchangeId}"},
                                       "steps": [{"sagaStep": action}]}}])]
            calls += [(one, "outbox"), (one, "queue"), (one, "saga")]
        self.write(items)

        code, validated = self.drom("validate", "routes.yaml", *self.defines)
        self.assert_hidden(passwords, {"validate": validated})
        self.assertEqual(code, 0, validated[:3000])
        service = self.start("--log-level", "debug", "-D", "drom.history.enabled=true")
        for one, use in calls:
            service.request("GET", f"/{one.number}/{use}")
        until(lambda: len(got) == len(calls), "the partner has got all calls")
        for one, use in calls:
            self.assertEqual(got[one.number, use], one.text, f"{use} from {one.source}")
        for one in passwords:
            login = {"Authorization": "Basic " + base64.b64encode(f"shop:{one.text}".encode()).decode()}
            self.assertEqual(service.request("GET", f"/{one.number}/bean", headers=login)[0], 204, one.text)

        def stores_with_quotes():
            return {column.split(".")[0] for column, texts in self.stored_errors().items() if any("refused" in text for text in texts)}

        until(lambda: len(stores_with_quotes()) >= 4, lambda: f"each store has an error; these have: {stores_with_quotes()}")
        outputs = {"metrics": self.page("/metrics"), "status": self.drom("status")[1],
                   "doctor": self.drom("doctor", "routes.yaml", *self.defines)[1]}
        service.stop()
        outputs |= {"the log": service.log(), "dlq": self.drom("dlq", "list", "--all", "--json", "--url", "shop.db")[1]}
        self.assertIn("refused", outputs["dlq"])
        self.assert_hidden(passwords, outputs | {column: "\n".join(texts) for column, texts in self.stored_errors().items()})

    def test_a_password_that_looks_like_a_placeholder_is_refused_without_being_shown(self):
        def refuse(passwords):
            closed = [Password(random.Random(one.text), one.number, one.source, ["{{", "}}"]) for one in passwords[:15:5]]
            for one in [one for one in passwords if one.is_template] + closed:
                self.provide([one])
                self.write([route(f"direct:{use}", steps)
                            for use, (steps, _) in uses("http://127.0.0.1:9/a", "{{" + one.name + "}}").items()])
                code, said = self.drom("validate", "routes.yaml", *self.defines)
                self.assert_hidden([one], {"validate": said})
                if code != 0:  # {{a:b}} and {{?a}} resolve
                    self.assertIn("{{" + one.name + "?nested=false}}", said)

        self.rounds(refuse)


class Examples(Project):
    def test_a_token_in_the_path_of_a_url_is_in_no_label_and_no_log(self):
        token = "madeUp7Token4Qx2wLp9Zr5Kd"
        partner = self.enterContext(HttpMock(lambda request: (422, request.path)))
        self.variables["CHAT_URL"] = f"{partner.url}/services/{token}"
        self.write([route("platform-http:/go", [{"to": "{{env:CHAT_URL}}"}]), route("direct:a", [{"toD": "{{env:CHAT_URL}}?a=${body}"}])])
        service = self.start()
        service.request("GET", "/go")
        self.assertRegex(self.page("/metrics"), f"/services/{token[:4]}(?!{token[4]})")
        self.assertNotIn(token[4:], self.page("/metrics"))
        service.stop()
        self.assertIn("answered 422", service.log())
        self.assertNotIn(token[4:], service.log())

    def test_the_response_of_a_failed_call_is_masked(self):
        partner = self.enterContext(HttpMock(lambda request: (400, request.path)))
        self.variables["API_TOKEN"] = "madeUp7Token"
        caught = {"exception": ["java.lang.Exception"], "steps": [{"setBody": {"simple": "${exception.responseBody}"}}]}
        self.write([route("platform-http:/go", [{"doTry": {"steps": [{"to": partner.url + "/a?k={{env:API_TOKEN}}"}],
                                                          "doCatch": [caught]}}])])
        self.assertEqual(self.start().request("GET", "/go")[2], b"/a?k=************")

    def test_a_signed_url_from_the_message_keeps_its_query(self):
        paths = []
        partner = self.enterContext(HttpMock(lambda request: paths.append((request.command, request.path)) or 200))
        self.write([route("platform-http:/go", [{"toD": {"uri": "${header.url}", "allowedSchemes": "http"}}])])
        service = self.start()
        for query in ("sig=a%2Fb+c%3d&e", "a=b%2F&httpMethod=PUT"):
            service.request("GET", "/go", headers={"url": f"{partner.url}/x?{query}"})
        self.assertEqual(paths, [("GET", "/x?sig=a%2Fb+c%3d&e"), ("PUT", "/x?a=b/")])

    def test_a_password_with_a_slash_in_a_url_is_not_shown(self):
        for scheme in ("http", "webhook:https"):
            self.write([route("direct:a", [{"to": f"{scheme}://shop:Vq7xT2/mLp9@127.0.0.1/a"}])])
            code, said = self.drom("validate", "routes.yaml")
            self.assertNotEqual(code, 0)
            self.assertNotRegex(said, "Vq7xT2|mLp9")

    def test_the_log_masks_parameters_and_escapes_controls(self):
        self.write([route("platform-http:/a", [{"to": "log:seen?showHeaders=true"}, {"log": "${body}"}])])
        for form in ("text", "json"):
            service = self.start("--log-format", form)
            service.request("POST", "/a?page=2&access_token=Vq7xT2&b=1", "\u009b\u202eü".encode(), {"Content-Type": "text/plain"})
            service.request("POST", "/a", b"a\xff\x9bb", {"Content-Type": "application/octet-stream"})
            service.stop()
            log = Path(service.log_path).read_bytes().decode()
            self.assertNotRegex(log, "Vq7xT2|\u009b|\u202e")
            self.assertIn("CamelHttpQuery=page=2&access_token=xxxxx&b=1", log)
            if form == "json":
                self.assertIn("\u009b\u202eü", [json.loads(line)["message"] for line in log.splitlines() if line.startswith("{")])


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()
