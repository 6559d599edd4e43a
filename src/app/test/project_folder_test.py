"""Folders as projects keep them, and Camel's settings. Argument: the program `drom`."""
import os
import re
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from rig import Process
from service import free_port

PROGRAM = ""


def route(name, text="x"):
    return f"- route: {{id: {name}, from: {{uri: 'timer:{name}?repeatCount=1&delay=0', steps: [{{log: '{name} says {text}'}}]}}}}\n"


class Project(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.log = Path(self.enterContext(tempfile.TemporaryDirectory())) / "log"

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def drom(self, *arguments, **variables):
        ran = subprocess.run([PROGRAM, *arguments], cwd=self.folder, env=os.environ | variables, capture_output=True, text=True)
        return ran.returncode, ran.stdout + ran.stderr

    def start(self, *arguments, **variables):
        self.log.write_text("")
        self.running = Process([PROGRAM, "run", *arguments], self.log, cwd=self.folder, env=os.environ | variables).start()
        self.addCleanup(self.running.stop)
        return self.wait_for("running: ")

    def wait_for(self, text):
        return self.running.until_match(re.escape(text)).string


class Files(Project):
    def mount(self, generation, text):
        self.write({f"..{generation}/a.yaml": route("a", text), f"..{generation}/more/b.yaml": route("b", text)})
        (self.folder / "..next").symlink_to(f"..{generation}")
        (self.folder / "..next").replace(self.folder / "..data")

    def test_a_config_map_gives_each_file_once_also_after_an_update(self):
        self.mount("1", "old")
        for name in ("a.yaml", "more"):
            (self.folder / name).symlink_to(f"..data/{name}")
        self.assertEqual(self.drom("validate", ".", "a.yaml"), (0, "OK\n"))
        self.assertIn("running: a (timer:a), b (timer:b)\n", self.start(".", "--dev"))
        self.mount("2", "new")
        self.assertIn("..1/a.yaml is skipped", self.wait_for("b says new"))

    def test_other_files_are_skipped_and_named(self):
        others = {
            "compose.yaml": "x: &a {image: b}\nservices: {db: *a}\n",
            "api.yml": "openapi: 3.0.0\ncomponents:\n  uri: {}\n  steps: {}\n",
            "k8s/map.yaml": "kind: ConfigMap\ndata:\n  a.yaml: |\n    " + route("c") + "---\nkind: Service\n",
            "chart/pod.yaml": "{{- if .Values.on }}\nkind: Pod\n{{- end }}\n",
            "patch.yaml": "- op: move\n  from: /a\n",
            "off.yaml": "# - from:\n",
            "a_test.yaml": "routes: a.yaml\ntests: []\n",
            "old.xml": '<routes><route><from uri="timer:x"/></route></routes>',
            "src/Old.java": "class Old extends RouteBuilder {}",
            "application-test.properties": "a=b",
        }
        self.write(others | {"a.yaml": route("a"), "order.xml": "<order/>"})
        (self.folder / "gone.yaml").symlink_to("nothing")
        (self.folder / "k8s/loop").symlink_to("..")
        code, said = self.drom("validate", ".")
        self.assertEqual(code, 0, said)
        skipped = {line.split()[1] for line in said.splitlines() if " is skipped: " in line}
        self.assertEqual(skipped, {f"./{name}" for name in [*others, "gone.yaml"]})
        self.assertEqual(self.drom("validate", "a.yaml", "compose.yaml")[0], 78)

    def test_a_route_file_with_a_mistake_is_not_skipped(self):
        self.write({"a.yaml": route("a")})
        for text in ("from:\n  uri: timer:x\n", "- form:\n    uri: timer:x\n    steps: []\n", "- onExeption: {}\n", "- log: x\n",
                     "  - route: {\n", "apiVersion: camel.apache.org/v1\nkind: Pip\n",
                     "camel:\n  server:\n    authenticationEnabled: true\n"):
            self.write({"b.yaml": text})
            self.assertEqual(self.drom("validate", ".")[0], 78, text)

    def test_the_content_tells_routes_from_tests(self):
        self.write({"load_test.yaml": route("load"), "t/a.test.yaml": "inline: x\ntests: []\n",
                    "t/b_test.yaml": "routes: ../load_test.yaml\ntests: [{name: starts}]\n"})
        self.assertIn("running: load ", self.start("."))
        code, said = self.drom("test", "t")
        self.assertEqual(code, 0, said)
        self.assertIn("t/a.test.yaml is skipped", said)

    def test_routes_named_as_a_test_yield_to_others_and_are_announced(self):
        real = "- beans: [{name: m, type: drom.useLatest}]\n- route: {id: a, from: {uri: 'direct:a', steps: [log: real]}}\n"
        self.write({"z.yaml": real, "id_test.yaml": route("a"), "uri_test.yaml": "- from: {uri: 'direct:a', steps: [log: x]}\n",
                    "bean_test.yaml": "- beans: [{name: m, type: drom.useOriginal}]\n", "torn_test.yaml": "- from: [\n",
                    "load_test.yaml": route("load")})
        code, said = self.drom("validate", ".")
        self.assertEqual(code, 0, said)
        for name in ("id", "uri", "bean", "torn"):
            self.assertIn(f"warning: ./{name}_test.yaml is skipped: it is named as a test", said)
        self.assertIn("warning: ./load_test.yaml is named as a test, but has routes, and they are loaded", said)


class Settings(Project):
    def validate(self, settings, **variables):
        self.write({"a.yaml": route("a", "{{camel.own.token:}}"), "application.properties": settings})
        return self.drom("validate", "a.yaml", **variables)

    def test_a_profile_wins_and_the_environment_chooses_it(self):
        self.write({"routes/a.yaml": route("a", "{{one}} {{two}}"), "application-prod.properties": "two=prod",
                    "application-dev.properties": "two=dev", "application.properties": "camel.main.profile=dev\none=base\ntwo=base"})
        self.start(".", CAMEL_MAIN_PROFILE="prod")
        self.assertIn("a says base prod", self.wait_for("a says"))

    def test_templates_and_filters_choose_the_routes(self):
        self.write({
            "a.yaml": route("keep1") + route("keep2", "{{unset}}") + route("keep3") + route("other") +
                      "- routeTemplate: {id: t, parameters: [{name: myName}], from: {uri: 'direct:{{myName}}', steps: [{log: x}]}}\n",
            "application.properties": "camel.route-template[made].template-id=t\ncamel.route-template[made].my-name=in\n"
                                      "camel.main.route-filter-include-pattern=keep*,direct:.+\ncamel.main.autoStartupExcludePattern=keep3\n"})
        log = self.start(".", CAMEL_MAIN_ROUTE_FILTER_EXCLUDE_PATTERN="timer:keep2*")
        self.assertIn("running: keep1 (timer:keep1), made (direct:in)\n", log)
        self.assertNotIn("no effect", log)

    def test_obeyed_and_harmless_settings_are_quiet(self):
        self.assertEqual(self.validate("camel.main.name=a\ncamel.main.jmx-enabled=false\ncamel.server.enabled=true\ncamel.own.token=b\n"
                                       "camel.server.authenticationEnabled=false\ncamel.server.basicPropertiesFile=u\n"
                                       "camel.component.http.connect-timeout=5\ncamel.variable.a=1\n"), (0, "OK\n"))

    def test_others_are_reported(self):
        names = ["camel.main.shutdownTimeout", "camel.component.timer.perod", "camel.component.ftp.password",
                 "camel.rest.contextPath", "camel.a.accessLog"]
        code, said = self.validate("".join(f"{name}=hunter2\n" for name in names))
        self.assertEqual(code, 0, said)
        for line, name in enumerate(names, 1):
            self.assertIn(f"warning[E0217] application.properties:{line}: {name} has no effect", said)
        self.assertNotIn("hunter2", said)

    def test_a_login_or_tls_that_would_not_happen_stops_the_start(self):
        names = ["camel.server.authentication-enabled", "camel.management.authenticationEnabled", "camel.ssl.enabled",
                 "camel.server.useGlobalSslContextParameters", "camel.component.http.authPasword",
                 "camel.component.http.sslContextParameters"]
        code, said = self.validate("".join(f"{name}=true\n" for name in names), CAMEL_SERVER_JWT_KEYSTORE_PATH="k")
        self.assertEqual(code, 78, said)
        for name in [*names, "CAMEL_SERVER_JWT_KEYSTORE_PATH"]:
            self.assertIn(f"{name} asks for a login or TLS", said)


class Secrets(Project):
    def test_no_page_shows_one_and_series_stay_distinct(self):
        port, base = free_port(), f"http://127.0.0.1:{free_port()}"
        self.write({"vault/one": f"{base}/hook/hush-1?a=b", "vault/two": f"{base}/hook/hush-2", "vault/name": "hush-3",
                    "a.yaml": "- route: {id: '{{secret:name}}', from: {uri: 'direct:a', steps: ["
                              "{to: '{{secret:one}}'}, {to: '{{secret:two}}'}, "
                              f"{{to: '{base}/bot{{{{env:BOT_TOKEN}}}}/send'}}]}}}}\n"})
        self.start("a.yaml", "--management-port", str(port), "-D", "drom.vault.secret.folder=vault", BOT_TOKEN="hush-4-long")
        pages = {name: urllib.request.urlopen(f"http://127.0.0.1:{port}/{name}").read().decode()
                 for name in ("metrics", "health/ready", "breakers")}
        self.assertNotIn("hush", "".join(pages.values()))
        self.assertEqual(len({line for line in pages["metrics"].splitlines() if line.startswith("drom_send_duration_seconds_count")}), 3)


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv[1])
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
