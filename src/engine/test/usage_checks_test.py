"""What `drom validate` says of routes that are valid but do not do what they seem to. Argument: `drom`."""
import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = ""
SQLITE = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {"file": "t.db"}}]}
POSTGRES = {"beans": [{"name": "db", "type": "drom.postgres", "properties": {"url": "postgres://u@localhost/d"}}]}
LOG = {"log": "x"}
CALL = {"to": "http://localhost:1/x"}
CHANNEL = {"errorHandler": {"deadLetterChannel": {"deadLetterUri": "log:dead"}}}
NO_CHANNEL = {"defaultErrorHandler": {}}


def route(source, *steps, **options):
    return {"route": {**options, "from": {"uri": source, "steps": list(steps) or [LOG]}}}


def sender(*steps):
    return route("direct:in", *({"to": step} if isinstance(step, str) else step for step in steps))


def handled(*names, **options):
    return {"onException": {"exception": names, "handled": {"constant": "true"}, "steps": [LOG], **options}}


def attempt(step, name, recovery=LOG):
    return {"doTry": {"steps": [step], "doCatch": [{"exception": [name], "steps": [recovery]}]}}


def validate(*items, properties=()):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "r.yaml").write_text("".join(f"- {json.dumps(item)}\n" for item in items))
        command = [PROGRAM, "validate", "r.yaml", *(word for one in properties for word in ("-D", one))]
        done = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


class Case(unittest.TestCase):
    code = ""

    def refuses(self, words, *items, properties=()):
        status, said = validate(*items, properties=properties)
        with self.subTest(words):
            self.assertEqual((status, re.findall(r"error\[(E08\d\d)\]", said)), (78, [self.code]), said)
            self.assertIn(words, said)

    def advises(self, words, *items):
        status, said = validate(*items)
        with self.subTest(words):
            self.assertEqual((status, re.findall(r"warning\[(E08\d\d)\]", said)), (0, [self.code]), said)
            self.assertIn(words, said)

    def is_quiet(self, *items, properties=()):
        status, said = validate(*items, properties=properties)
        with self.subTest():
            self.assertEqual((status, "[E08" in said), (0, False), said)


class OtherSide(Case):
    code = "E0813"

    def test_every_option_of_a_built_in_connector_declares_its_side(self):
        schema = json.loads(subprocess.check_output([PROGRAM, "schema"]))["$defs"]
        sides = {
            f"{name}.{option}": facts.get("x-side")
            for name, endpoint in schema.items()
            if name.startswith("endpoint.")
            for option, facts in endpoint["properties"].items()
            if facts != {"type": "object"}  # the first part of dotted names
        }
        self.assertEqual([name for name, side in sides.items() if not side], [])
        self.assertEqual(sides["endpoint.outbox.failurePolicy"], "source")
        self.assertEqual(sides["endpoint.timer.period"], "source")

    def test_any_send_is_a_target(self):
        uri = "seda:q?concurrentConsumers=4"
        for step in (
            uri,
            {"to": {"uri": "seda:q", "parameters": {"concurrent-consumers": 4}}},
            {"toD": "seda:q${header.n}?concurrentConsumers=4"},
            {"wireTap": {"uri": uri}},
            {"enrich": {"constant": uri}},
        ):
            self.refuses("'concurrentConsumers' is an option of the source", sender(step))
        channel = {"errorHandler": {"deadLetterChannel": {"deadLetterUri": uri}}}
        self.refuses("`from` that reads", channel, route("direct:a"), route("direct:b"))
        self.refuses("of the source", sender("{{queue}}"), properties=["queue=" + uri])

    def test_a_poll_is_a_source(self):
        uri = "file:in?fileExist=Append"
        for item in (route(uri), sender({"poll": uri}), sender({"pollEnrich": {"constant": uri}})):
            self.refuses("'fileExist' is an option of the target", item)
        self.is_quiet(sender({"poll": "file:in?noop=true"}, "file:in?operation=read&fileName=a&includeHiddenFiles=true"))

    def test_shared_and_default_values_are_quiet(self):
        uri = "seda:q?concurrentConsumers=4&blockWhenFull=true&size=5"
        self.is_quiet(sender(uri), route(uri))
        self.is_quiet(sender("seda:q?concurrentConsumers=1"))
        self.is_quiet(sender("seda:q"), properties=["camel.component.seda.concurrent-consumers=4"])

    def test_a_strict_project_refuses_it_unless_it_is_suppressed(self):
        uri = "outbox:orders?failurePolicy=park"
        self.is_quiet(SQLITE, sender({"to": {"uri": uri, "suppressWarnings": "other-side"}}))


class UnknownError(Case):
    code = "E0816"

    def test_names_that_never_match(self):
        for name, words in {
            "rejectd": "did you mean 'rejected'",
            "TIMEOUT": "did you mean 'timeout'",
            "java.io.IOExeption": "did you mean 'IOException'",
            "java.io.FileNotFoundException": "not_found",
            "com.acme.OutOfStock": "no step throws it",
            "404": "name a kind",
            "E0899": "name a kind",
            "missing-part": "E0801",
            "cancelled": "shutdown",
        }.items():
            self.refuses(words, handled(name), sender(CALL))

    def test_every_list_of_errors_is_checked(self):
        for step in (
            attempt(CALL, "timout"),
            {"loadBalance": {"failoverLoadBalancer": {"exception": ["timout"]}, "steps": [CALL, CALL]}},
            {"circuitBreaker": {"resilience4jConfiguration": {"recordException": ["timout"]}, "steps": [CALL]}},
        ):
            self.refuses("did you mean 'timeout'", sender(step))

    def test_names_that_can_occur_are_quiet(self):
        known = ("retryable", "not_found", "E0801", "23505", "ENOENT", "UnknownTicket", "org.apache.camel.CamelException")
        self.is_quiet(handled(*known), sender(CALL))
        self.is_quiet(handled("OutOfStock"), sender({"throwException": {"exceptionType": "com.acme.OutOfStock"}}))
        self.is_quiet(handled("OutOfStock"), sender({"setBody": {"simple": "${throwException('no','OutOfStock')}"}}))
        self.is_quiet(handled("MyException"), sender("exec:cat?workers=1"), properties=["drom.exec.allow=/bin/cat"])


class UnsafeCombination(Case):
    code = "E0817"

    def test_handlers_at_a_relay_are_quiet(self):
        self.is_quiet(SQLITE, CHANNEL, handled("java.lang.Exception"), route("outbox:orders", attempt(CALL, "Exception")))

    def test_a_slot_with_tableless_events_has_no_limit(self):
        relay = route("outbox:o?mode=cdc&maxSlotLag=1000000")
        self.refuses("drops the slot", POSTGRES, relay, sender("outbox:o?mode=cdc&tableless=true"))
        self.is_quiet(POSTGRES, relay, sender("outbox:o?mode=cdc"))

    def test_rows_beside_tableless_events(self):
        relay, tableless = route("outbox:o?mode=cdc"), {"to": "outbox:o?mode=cdc&tableless=true"}
        self.refuses("overtake", POSTGRES, relay, route("direct:a", tableless, {"to": "outbox:o?mode=cdc"}))
        self.is_quiet(POSTGRES, relay, route("direct:a", tableless, tableless))

    def test_an_inbox_by_name_behind_a_source_that_deletes_or_moves(self):
        beans = {"beans": [*SQLITE["beans"], {"name": "inbox", "type": "drom.sqlIdempotentRepository"}]}
        login = "?accessKey=a&secretKey=b&region=eu-west-1"
        s3, minio = "aws2-s3:orders" + login, "minio:orders" + login + "&endpoint=http://localhost:1"
        sftp = "sftp://ada@127.0.0.1/in?password=a&readLock=none"

        def inbox(source, *before, **key):
            step = {"idempotentConsumer": {**key, "idempotentRepository": "inbox", "steps": [LOG]}}
            return route(source, *before, {"transacted": {"steps": [step]}})

        for source, name, version, keeps in (
            (s3, "CamelAwsS3Key", "CamelAwsS3ETag", s3 + "&deleteAfterRead=false"),
            (s3 + "&moveAfterRead=true&destinationBucket=done", "CamelAwsS3Key", "CamelAwsS3ETag", None),
            (minio, "CamelMinioObjectName", "CamelMinioETag", minio + "&deleteAfterRead=false"),
            ("file:in", "CamelFileName", "CamelFileLastModified", "file:in?noop=true"),
            ("file:in?delete=true", "CamelFileName", "CamelFileLastModified", None),
            (sftp + "&move=done", "CamelFileName", "CamelFileLastModified", sftp),
        ):
            for key in {"header": name}, {"simple": f"${{header.{name}}}"}, {"simple": f"in/${{headers['{name.lower()}']}}"}:
                self.refuses(f"add ${{header.{version}}}", beans, inbox(source, **key))
            self.is_quiet(beans, inbox(source, simple=f"${{header.{name}}} ${{header.{version}}}"))
            self.is_quiet(beans, inbox(source, simple="${body[id]}"))
            self.is_quiet(beans, inbox(source, header=name, skipDuplicate=False))
            self.is_quiet(beans, inbox(source, header=name, suppressWarnings="unsafe-combination"))
            if keeps:
                self.is_quiet(beans, inbox(keeps, header=name))

        self.refuses("the name alone", beans, inbox(s3, simple="${header.CamelAwsS3BucketName}/${header.CamelAwsS3Key}"))
        for key in ("${file:parent}/${file:onlyname.noext}.${file:ext}", "${routeId}-$simple{file:name}", "${hash(${file:name})}",
                    "${header.CamelFileName.toUpperCase()}", "${headerAs(CamelFileName,String)}"):
            self.refuses("the name alone", beans, inbox("file:in", simple=key))
        self.is_quiet(beans, inbox("file:in", simple="${file:name}-${hash(${body})}"))

        for step, language in ("setHeader", "header"), ("setProperty", "exchangeProperty"), ("setVariable", "variable"):
            copy = {step: {"name": "id", "simple": "${file:name}"}}
            self.refuses("the name alone", beans, inbox("file:in", copy, **{language: "id"}))
            self.refuses("the name alone", beans, inbox("file:in", copy, simple=f"${{{language}.id}}"))
            self.is_quiet(beans, inbox("file:in", copy, simple="${body[id]}"))
        renamed = {"setHeader": {"name": "CamelFileName", "simple": "${body[id]}.json"}}
        self.is_quiet(beans, inbox("file:in", renamed, header="CamelFileName"))
        self.is_quiet(beans, inbox("file:in", renamed, simple="${file:name}"))
        self.refuses("the name alone", beans, inbox("file:in", renamed, header="CamelFileNameConsumed"))
        calls = route("file:in", {"to": "direct:a"}), route("direct:a", {"to": {"uri": "direct:b"}})
        self.is_quiet(beans, *calls, inbox("direct:b", simple="${body[id]}"))
        self.refuses("the name alone", beans, *calls, inbox("direct:b", header="CamelFileName"))


class NoEffect(Case):
    code = "E0821"

    def test_an_option_without_the_one_that_it_needs(self):
        for use, uri, setting in (
            (route, "file:in?maxDepth=2", "recursive=true"),
            (route, "file:in?idempotentKey=${file:name}", "idempotent=true"),
            (route, "file:in?startingDirectoryMustExist=true", "autoCreate=false"),
            (route, "sql:select 1?routeEmptyResultSet=true", "useIterator=false"),
            (route, "jms:topic:t?clientId=c&subscriptionName=s", "subscriptionDurable=true"),
            (route, "kafka:t?brokers=localhost:1&groupId=g&recordMetadata=true", "batching=true"),
            (sender, "file:out?appendChars=x", "fileExist=Append"),
            (sender, "seda:q?offerTimeout=1s", "blockWhenFull=true"),
            (sender, "rabbitmq:e?queues=q", "autoDeclareProducer=true"),
        ):
            self.refuses("works only with " + setting, SQLITE, use(uri))
            self.is_quiet(SQLITE, use(f"{uri}&{setting}"))
        self.refuses("works only with readLock=changed", route("file:in?readLock=none&readLockMinAge=1m"))
        self.is_quiet(route("file:in?readLockMinAge=1m"))
        self.is_quiet(route("file:in?maxDepth=2"), properties=["camel.component.file.recursive=true"])

    def test_the_handler_of_a_block_that_always_joins_another(self):
        called = route("direct:b", {"transacted": {"deadLetterUri": "log:dead", "steps": [{"to": "sql:select 1"}]}})
        self.refuses("joins that of its caller", SQLITE, called, sender({"transacted": {"steps": [{"to": "direct:b"}]}}))
        self.is_quiet(SQLITE, called, sender("direct:b"))

    def test_a_batch_that_never_gets_a_second_message(self):
        write, plain = {"to": "sql:DELETE FROM t"}, {"transacted": {}}
        block = [{"transacted": {"batch": "{{size:100}}"}}, write]
        some = {"simple": "${body} != null", "steps": block}

        def split(*steps):
            return {"split": {"simple": "${body}", "steps": steps}}

        for step in {"filter": some}, {"choice": {"when": [some]}}, split({"filter": some}):
            self.is_quiet(SQLITE, route("seda:in", step))
        for words, *steps in (("the `threads` at r.yaml:2", {"threads": {}}, *block), ("a transaction for each message", plain, *block),
                              ("which this block joins", plain, split(*block))):
            self.advises(words, SQLITE, route("seda:in", *steps))
            self.is_quiet(SQLITE, route("seda:in", *steps), properties=["size=1"])
        self.is_quiet(SQLITE, route("direct:b", *block), sender("direct:b"))
        self.advises("called for one message", SQLITE, route("direct:b", *block), sender({"enrich": {"constant": "direct:b"}}))
        for steps in ([split(*block)], [block[0], split(write)]):
            self.is_quiet(SQLITE, route("direct:b", *steps), sender("direct:b"))
        for steps in (block, [{"step": {"steps": block}}], [block[0], {"filter": some | {"steps": [write]}}]):
            self.is_quiet(SQLITE, route("seda:in", *steps))

    def test_a_step_beside_the_block_is_named(self):
        routes = SQLITE, route("seda:in", {"delay": {"constant": 1}}, {"transacted": {"batch": 100}}, {"to": "sql:DELETE FROM t"})
        self.assertRegex(validate(*routes)[1], r"(?s)warning\[E0821\].*the `delay` at r.yaml:2")


class LiteralText(Case):
    code = "E0818"

    def test_a_web_address_with_a_function_is_refused(self):
        uri = "http://localhost:1/x?id=${header.a}"
        self.assertRegex(validate(sender(uri))[1], r"(?s)error\[E0818\].*\n1 error\n")
        self.assertEqual(validate(sender({"to": {"uri": uri, "suppressWarnings": "literal-text"}}, {"toD": uri})), (0, "OK\n"))

    def test_a_property_can_hide_a_function_in_a_uri_and_a_password_is_none(self):
        self.refuses("use toD", sender("{{uri}}"), properties=["uri=http://localhost:1/x?id=${header.a}"])
        self.is_quiet(sender("http://localhost:1/x?id={{key}}"), properties=["key=a${b}"])

    def test_a_function_where_nothing_fills_it_in(self):
        for uri in ("file:out/${header.a}", "seda:q${header.a}"):
            self.refuses("use toD", sender(uri))
            self.is_quiet(sender({"toD": uri}, {"wireTap": {"uri": uri}}))
        self.refuses("for a property", sender("file:${HOME}/out"))
        self.refuses("the step `poll`", route("file:in/${date:now:yyyy}"))

    def test_options_that_fill_it_in_are_quiet(self):
        targets = (
            "file:out?fileName=${header.a}",
            "sql:select :#${header.a}",
            "language:simple:${body}",
            "rabbitmq:e?routingKey=${header.a}",
            "smtp:localhost?from=${header.a}&to=${header.b}&cc=${header.c}",
        )
        self.is_quiet(SQLITE, sender(*targets), route("file:in?moveFailed=bad/${file:name}"))
        self.is_quiet(SQLITE, sender({"setBody": {"simple": "delete from t where id = ${header.a}"}}, "jdbc:db"))

    def test_the_event_of_a_signal(self):
        said = validate(SQLITE, sender("saga:signal?name=order&correlation=${header.a}&event=${header.b}"))[1]
        self.assertIn("use toD", said)
        self.assertNotIn("needs an event", said)


if __name__ == "__main__":
    PROGRAM = str(Path(sys.argv.pop(1)).resolve())
    unittest.main()
