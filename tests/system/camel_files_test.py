"""Kamelet files, vaults, stand-ins and the summary of `drom validate`. Argument: the program `drom`."""
import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = ""


def route(steps, source="direct:in"):
    return f"- from: {{uri: '{source}', steps: [{steps}]}}\n"


def template(name, steps, source="kamelet:source"):
    return f"- routeTemplate: {{id: {name}, from: {{uri: '{source}', steps: [{steps}]}}}}\n"


def body(text):
    return json.dumps({"setBody": {"constant": text}})


class Folder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_bytes(text.encode())

    def drom(self, code, *words):
        ran = subprocess.run([PROGRAM, *words], cwd=self.folder, capture_output=True, text=True, timeout=300, check=False,
                             env={**os.environ, "SHOP_SERVICE_HOST": "h", "SHOP_SERVICE_PORT": "1"})
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def validate(self, code, text, *words):
        self.write("r.yaml", text)
        return self.drom(code, "validate", *words, "r.yaml")

    def replies(self, steps, expected, properties, log=()):
        self.write("app/r.yaml", route(steps))
        test = {"name": "t", "do": [{"send": {"to": "direct:in"}, "expect": {"body": expected}}], "expect": {"log": log}}
        self.write("r_test.yaml", json.dumps({"routes": ["app/r.yaml"], "properties": properties, "tests": [test]}))
        self.drom(0, "test", "r_test.yaml")


class Kamelets(Folder):
    def test_the_nearest_file_wins_also_over_a_built_in_kamelet(self):
        for place in ("kamelets", "app/kamelets", "app", "catalog"):
            self.write(f"{place}/log-sink.kamelet.yaml", "\ufeffkind: Kamelet\r\nmetadata: {name: log-sink}\r\n"
                       f"spec: {{template: {{{route(body(place), 'kamelet:source')[2:-1]}}}}}\r\n")
            self.replies("{to: 'kamelet:log-sink'}", place, {"camel.component.kamelet.location": "file:catalog"})
        self.replies("{to: 'kamelet:log-sink?location=../kamelets'}", "kamelets", {})

    def test_location_can_be_a_parameter(self):
        self.write("app/k.kamelet.yaml", template("k, parameters: [{name: location}]", body("{{location}}")))
        self.replies("{to: 'kamelet:k?location=eu'}", "eu", {})
        self.assertIn("E0420", self.validate(78, route("{to: 'kamelet:log-sink?location=eu'}")))

    def test_misuse_is_named(self):
        known = template("a", "{kamelet: b}") + template("b", "{kamelet: a}") + template("m", "{to: 'mock:{{x}}'}")
        for steps, words in (("{kamelet: a}", "a > b > a"), ("{to: 'kamelet:sink'}", "cannot be used here"),
                             ("{kamelet: azure-storage-blob-sink}", "presigned"),
                             ("{kamelet: set-body-action}", "the parameter 'value' of"),
                             ("{kamelet: 'timer-source?message=x'}", "is a source"), ("{toD: 'kamelet:${body}'}", "would choose"),
                             ("{toD: 'kamelet:m?x=${body}'}", "from the message"), ("{kamelet: 'm?x=1&x=2'}", "given twice"),
                             ("{kamelet: log-sink}," * 300, "levels deep")):
            self.assertIn(words, self.validate(78, known + route(steps)))
        self.assertIn("did you mean 'showHeaders'", self.validate(0, route("{kamelet: 'log-sink?showHeader=true'}")))

    def test_expansion_is_bounded(self):
        text = "".join(template(f"k{i}", f"{{to: 'kamelet:k{i + 1}'}}," * 10) for i in range(12)) + template("k12", "")
        self.assertIn("more than 10000 uses", self.validate(78, text + route("{kamelet: k0}")))
        self.assertIn("nested too deeply", self.validate(78, route(body("{{" * 5000 + "a" + "}}" * 5000))))

    def test_built_in_kamelets_for_servers_are_valid(self):
        database = "serverName=127.0.0.1&username=u&password=p&databaseName=d&query=SELECT 1"
        for name, values in (("postgresql", database), ("mysql", database), ("mariadb", database), ("http", "url=http://127.0.0.1/a?b=c"),
                             ("kafka-not-secured", "topic=t&bootstrapServers=127.0.0.1:1")):
            text = route(f"{{to: 'kamelet:{name}-sink?{values}'}}", f"kamelet:{name}-source?{values}")
            self.write("application.properties", f"camel.kamelet.{name}-source.consumer-group=g" if "kafka" in name else "")
            self.assertEqual(self.validate(0, text), "OK\n")
        self.write("application.properties", "")
        steps = "{kamelet: json-serialize-action}, {kamelet: 'delay-action?milliseconds=1'}"
        self.assertEqual(self.validate(0, route(steps, "kamelet:webhook-source")), "OK\n")


class Settings(Folder):
    def test_entries_come_from_folders(self):
        self.write("v/db/word", "\ufeffa+b&{{c}}\r\n")
        self.write("v/kv/shop", '{"user": "ada"}')
        self.write("v/kv/shop@2", '{"user": "bob"}')
        folders = {"drom.vault.secret.folder": "v", "camel.kubernetes-config.mount-path-configmaps": "v",
                   "drom.vault.hashicorp.folder": "v"}
        self.replies(body("{{secret:db/word}} {{configmap:db/no:d}} {{hashicorp:kv:shop#user}} "
                          "{{hashicorp:kv:shop#user:d@2}} {{service:SHOP}}"),
                     "a+b&{{c}} d ada bob h:1", folders)
        self.assertIn("no name of an entry", self.validate(78, route(body("{{secret:../r.yaml}}")), "-Ddrom.vault.secret.folder=v"))

    def test_a_command_gets_the_name_as_one_argument(self):
        self.replies(body("{{aws:a; $HOME b}}"), "[ a; $HOME b]", {"drom.vault.aws.command": 'printf "[ %s]" {name}'})

    def test_a_failing_command_is_no_reason_for_the_default(self):
        for command, words in (("false", "exit code 1"), ("./absent", "cannot be started"), ("yes", "wrote more than")):
            self.assertIn(words, self.validate(78, route(body("{{aws:a:default}}")), f"-Ddrom.vault.aws.command={command}"))
        self.assertIn("did not end",
                      self.validate(78, route(body("{{aws:999}}")), "-Ddrom.vault.aws.command=sleep", "-Ddrom.vault.timeout=20ms"))

    def test_files_cannot_name_a_command(self):
        self.validate(78, "# camel-k: property=drom.vault.aws.command=touch\n" + route(body("{{aws:made}}")))
        self.write("application.properties", "drom.vault.aws.command=touch\n")
        self.assertIn("a file must not set", self.validate(78, route(body("{{aws:made}}"))))
        self.assertFalse((self.folder / "made").exists())

    def test_values_are_not_printed(self):
        self.write("v/word", "hunter2")
        shown = self.validate(78, route("{to: '{{gcp:word}}:x'}", "timer:t?period={{gcp:word}}"), "-Ddrom.vault.gcp.folder=v")
        self.assertNotIn("hunter2", shown)
        self.replies(body("{{gcp:word}}") + ", {log: 'is ${body}'}", "hunter2", {"drom.vault.gcp.folder": "v"}, ["is *******"])

    def test_the_data_source_of_a_java_framework_is_used(self):
        for key in ("spring.datasource.url", "quarkus.datasource.jdbc.url"):
            self.replies("{to: 'sql:SELECT 7?outputType=SelectOne'}", 7, {key: "jdbc:sqlite:a.db"})

    def test_a_connection_factory_takes_host_and_port(self):
        bean = "- beans: [{name: a, type: com.rabbitmq.client.ConnectionFactory, properties: {host: 127.0.0.1, %s}}]"
        self.assertEqual(self.validate(0, bean % "port: 1"), "OK\n")
        self.assertIn("beside addresses", self.validate(78, bean % "addresses: 127.0.0.1"))


class Stubs(Folder):
    def test_each_stand_in_is_a_warning_and_without_stubs_an_error(self):
        for text in (route("{to: 'pulsar:a'}"), route("{setBody: {groovy: a}}"), route(body("{{un.set}}")), route("{to: 'direct:none'}"),
                     route("{to: 'sql:SELECT 1'}"), route("{kamelet: beer}"), "- beans: [{name: a, type: com.acme.A}]"):
            self.validate(78, text)
            self.assertIn("1 warning", self.validate(0, text, "--stub", "*"))

    def test_mistakes_stay_errors(self):
        for text in (route("{to: 'log:a?levl=INFO'}"), route("{setBody: {groovy: a, typo: b}}"), "- beans: [{name: a, type: drom.sqlit}]"):
            self.validate(78, text, "--stub", "*")

    def test_each_kind_of_absent_thing_gets_a_stand_in(self):
        for step in ("{to: 'kafka:a'}", "{to: 'log:a?resilience=none1'}", "{to: 'sql:SELECT 1?dataSource=a'}",
                     "{to: 'json-validator:a.json'}", "{to: 'seda:a?failIfNoConsumers=true'}", "{marshal: {jaxb: {}}}",
                     "{bean: {beanType: a.B}}", "{setBody: {ref: a}}", "{setBody: {simple: '${setAttachment(a)}'}}",
                     "{setBody: {simple: 'resource:file:a.txt'}}"):
            self.validate(78, route(step))
            self.assertIn("1 warning", self.validate(0, route(step), "--stub", "*"))

    def test_the_words_in_a_mistake_do_not_make_it_a_stand_in(self):
        for text in (route("{to: 'language:simple:${nope}'}"), route("{setBody: {simple: 'resource:is not there:a'}}"),
                     "- beans: [{name: a, type: 'drom.Java class'}]"):
            self.validate(78, text, "--stub", "*")

    def test_a_file_behind_schemes_is_a_file(self):
        self.assertEqual(self.validate(0, route("{to: 'pulsar:a'}, {to: 'kafka:a'}"), "--stub", "kafka", "pulsar"), "OK\n")

    def test_a_folder_is_summed_up(self):
        self.write("d/a.yaml", route("{to: 'direct:b'}"))
        self.write("d/b.yaml", route("{to: 'pulsar:b'}", "direct:b"))
        self.write("d/c.yaml", route("{lg: x}", "direct:c"))
        self.assertIn("runs             d/a.yaml\nruns with stubs  d/b.yaml  needs component 'pulsar'\n"
                      "does not load    d/c.yaml  needs a correction (E0406)\n", self.drom(78, "validate", "d"))
        self.assertIn("0 run, 2 run with stubs, 1 do not load", self.drom(78, "validate", "d", "--each"))


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv[1]).resolve())
    unittest.main(argv=sys.argv[:1])
