"""Cases with boto3 on the other side: on moto, or on the SeaweedFS of s3.sh."""
import json
import logging
import os
import pathlib
import sqlite3
import urllib.request
import uuid

from s3_support import DATABASE, FAIL, FAST, KEY, MEGABYTE, PROGRAM, Case, Drom, body, header, route, seen, served, when
from seams import Got, check_seams

SEAWEED = bool(os.environ.get("DROM_PREFIX_S3"))
# SeaweedFS stores keys as paths, so it cannot keep the last three.
KEYS = ["a b+c", "100%25 =&?#", "grüße/漢字", "${body}", "a..b", *([] if SEAWEED else ["/lead", "x//y", "up/../down"])]
QUICKSTART = pathlib.Path(__file__).resolve().parents[4] / "examples/quickstart"


class OnServer(Case):
    @classmethod
    def setUpClass(cls):
        import boto3
        if SEAWEED:
            cls.url = os.environ["DROM_TEST_S3"]
        else:
            from moto.server import ThreadedMotoServer
            logging.getLogger("werkzeug").setLevel(logging.ERROR)
            server = ThreadedMotoServer("127.0.0.1", 0, verbose=False)
            server.start()
            cls.addClassCleanup(server.stop)
            cls.url = f"http://127.0.0.1:{server.get_host_and_port()[1]}"
        cls.boto = boto3.client("s3", "us-east-1", endpoint_url=cls.url, aws_access_key_id="test", aws_secret_access_key="secret")

    def setUp(self):
        super().setUp()
        self.bucket = "b" + uuid.uuid4().hex
        self.boto.create_bucket(Bucket=self.bucket)

    def put(self, key, content="", **more):
        self.boto.put_object(Bucket=self.bucket, Key=key, Body=content, **more)

    def get(self, key, bucket=None):
        found = self.boto.get_object(Bucket=bucket or self.bucket, Key=key)
        return found | {"Body": found["Body"].read()}

    def keys(self):
        return sorted(one["Key"] for one in self.boto.list_objects_v2(Bucket=self.bucket).get("Contents", []))

    def test_each_operation_takes_any_key(self):
        def on_key(path, *steps, before=(), **options):
            return served(path, *before, self.to(keyName="${header.key}", **options), *steps)
        drom = self.start(
            on_key("put"), on_key("get", operation="getObject"), on_key("delete", operation="deleteObject"),
            on_key("head", body("${header.CamelAwsS3ContentLength} ${header.CamelAwsS3ContentType}"), operation="headObject"),
            on_key("range", operation="getObjectRange", before=[header("CamelAwsS3RangeStart", "1"), header("CamelAwsS3RangeEnd", "3")]),
            on_key("copy", operation="copyObject", destinationObjectName="copy"), on_key("link", operation="createDownloadLink"),
            served("list", self.to(operation="listObjects"), {"marshal": {"json": {}}}))
        for key in KEYS:
            with self.subTest(key):
                content = "text " + key.encode().hex()
                self.assertEqual(drom.post("put", content, key=key), content)
                self.assertEqual(self.get(key)["Body"].decode(), content)
                self.assertEqual([(one["key"], one["size"]) for one in json.loads(drom.post("list"))], [(key, len(content))])
                self.assertEqual(drom.post("get", key=key), content)
                self.assertEqual(drom.post("range", key=key), "ext")
                self.assertEqual(drom.post("head", key=key), f"{len(content)} text/plain")
                with urllib.request.urlopen(drom.post("link", key=key)) as linked:
                    self.assertEqual(linked.read().decode(), content)
                self.assertEqual(drom.post("copy", "done", key=key), "done")
                self.assertEqual(self.get("copy")["Body"].decode(), content)
                self.assertEqual([drom.post("delete", key=one) for one in (key, "copy")], ["true"] * 2)
                self.assertEqual(self.keys(), [])
        for path in ("get", "head"):
            self.assertIn("no such object", drom.post(path, key="missing"))
        for key in ("../other/x", "a/..", "/"):
            self.assertIn("nothing inside the bucket", drom.post("delete", key=key))

    def test_a_listing_goes_on_page_by_page(self):
        for key in ("in/a", "in/b +", "in/c", "in/d", "in/e", "in/sub/f", "out"):
            self.put(key, "x")
        page = [self.to(operation="listObjects", prefix="in/", delimiter="/", pageSize=2),
                {"split": {"simple": "${body}", "steps": [seen("${body[key]}")]}}]
        more = {"simple": "${header.CamelAwsS3ContinuationToken} != null", "doWhile": True, "steps": page}
        drom = self.start(served("pages", *page, {"loop": more}))
        drom.post("pages")
        self.until(drom.seen, ["in/a", "in/b +", "in/c", "in/d", "in/e"])

    def test_the_source_deletes_what_has_succeeded_and_only_that(self):
        for key in [*KEYS, "!bad"]:
            self.put(key, key, Metadata={"colour": "red", "CamelFileName": "x"})
        self.put("folder/")
        drom = self.start(route(self.source(includeFolders=False, maxMessagesPerPoll=1), when("${body} == '!bad'", FAIL),
                                seen(KEY + "|${body}|${header.colour}|${header.CamelFileName}")))
        self.until(lambda: sorted(drom.seen()), sorted(f"{key}|{key}|red|" for key in KEYS))
        self.until(lambda: [key for key in self.keys() if not key.endswith("/")], ["!bad"])

    def test_objects_move_within_their_bucket_once(self):
        self.put("a ü+", "1", Metadata={"colour": "red"})
        drom = self.start(route(self.source(moveAfterRead=True, destinationBucket=self.bucket, destinationBucketPrefix="done/"), seen(KEY)))
        self.until(self.keys, ["done/a ü+"])
        self.put("z", "2")
        self.until(self.keys, ["done/a ü+", "done/z"])
        self.until(drom.seen, ["a ü+", "z"])
        self.assertEqual(self.get("done/a ü+")["Metadata"], {"colour": "red"})

    def test_minio_has_its_own_names_and_creates_its_bucket(self):
        def minio(**options):
            return {"uri": f"minio:{self.bucket}-new",
                    "parameters": {"endpoint": self.url, "accessKey": "test", "secretKey": "secret"} | options}
        drom = self.start(served("put", header("CamelMinioObjectName", "${header.key}"), {"to": minio()}),
                          route(minio(**FAST, moveAfterRead=True, destinationBucketName=self.bucket),
                                seen("${header.CamelMinioObjectName} ${body}")))
        self.assertEqual([drom.post("put", "1", key="sub/a"), drom.post("put", "2", key="top")], ["1", "2"])
        self.until(self.keys, ["top"])
        self.until(drom.seen, ["top 2"])

    def test_poll_enrich_deletes_after_the_whole_route(self):
        self.put("in/a", "first")
        self.put("rates", "1.1")
        take = {"pollEnrich": {"constant": self.uri(prefix="in/"), "timeout": 0}}
        drom = self.start(route("platform-http:/fail", take, FAIL), served("take", take, body("<${body}>")),
                          served("rates", {"pollEnrich": {"constant": self.uri(fileName="rates", deleteAfterRead=False), "timeout": 0}}))
        self.assertEqual([drom.post("rates"), drom.post("rates")], ["1.1", "1.1"])
        drom.post("fail")
        self.until(lambda: drom.post("take"), "<first>")
        self.until(self.keys, ["rates"])
        self.assertEqual(drom.post("take"), "<>")

    def uri(self, **options):
        return f"aws2-s3:{self.bucket}?" + "&".join(f"{name}={str(value).lower() if isinstance(value, bool) else value}"
                                                   for name, value in (self.access() | options).items())

    def test_a_large_file_travels_in_parts_and_comes_back_as_a_stream(self):
        content = os.urandom(11 * MEGABYTE)
        (self.folder / "in").mkdir()
        (self.folder / "in/big").write_bytes(content)
        self.start(route(f"file:{self.folder}/in?initialDelay=0&maxBodySize=2MB",
                         self.to(keyName="p=1/${file:name}", partSize=5 * MEGABYTE)))
        self.until(lambda: "p=1/big" in self.keys())
        found = self.get("p=1/big")
        self.assertTrue(found["Body"] == content and found["ETag"].endswith('-3"'), found["ETag"])
        self.start(route(self.source(includeBody=False, maxBodySize="2MB"), {"to": f"file:{self.folder}/out?fileName=big"}))
        self.until(lambda: "p=1/big" in self.keys(), False)
        self.assertTrue((self.folder / "out/big").read_bytes() == content)

    def test_a_put_in_a_transaction_waits_for_the_commit(self):
        block = [{"to": "sql:INSERT INTO t VALUES ('x')"}, header("CamelAwsS3Key", "${header.key}"), {"unmarshal": {"json": {}}},
                 self.to(keyName="unused"), when("${header.key} == 'undone'", FAIL)]
        drom = self.start(DATABASE, served("put", {"transacted": {"steps": block}}))
        self.assertEqual(drom.post("put", '{"n":1}', key="undone"), "failed: no")
        drom.post("put", '{"n":2}', key="done")
        self.until(self.keys, ["done"])
        self.assertEqual(self.get("done")["Body"], b'{"n":2}')

    def test_a_transaction_a_split_a_saga_and_a_dead_letter_channel_send_each_message_once(self):
        def read():
            for key in self.keys():
                found = self.get(key)
                self.boto.delete_object(Bucket=self.bucket, Key=key)
                yield Got(found["Body"], found["Metadata"] | {"Content-Type": found["ContentType"]}, key)
        check_seams(self, self.start, self.uri() + "&metadataHeaders=*", read)

    def test_no_default_key_is_the_folder_of_another(self):
        self.start(DATABASE, served("put", {"transacted": {"steps": [self.to(), self.to()]}})).post("put", "x")
        self.until(lambda: len(self.keys()), 2)
        self.assertEqual([("/" in key, self.get(key)["Body"]) for key in self.keys()], [(False, b"x")] * 2)

    def test_a_conditional_write_keeps_the_object_of_another_message(self):
        put = self.to(keyName="k", conditionalWritesEnabled=True)
        drom = self.start(served("put", put))
        self.assertEqual(drom.post("put", "1"), "1")
        self.assertIn("PreconditionFailed", drom.post("put", "2"))
        self.assertEqual(self.get("k")["Body"], b"1")

    def test_the_orders_of_the_quickstart_ship_once(self):
        text = (QUICKSTART / "orders.yaml").read_text()
        # The relay fails after its first put, so that event is written twice.
        relay = (f'- to: "{self.uri()}"\n        - filter: {{simple: "${{variable.global:failed}} == null", steps: ['
                 'setVariable: {name: "global:failed", constant: x}, throwException: {exceptionType: transient, message: again}]}')
        for old, new in {"- to: direct:shipping": relay, "uri: outbox:orders": "uri: outbox:orders?initialDelay=10ms",
                         "uri: direct:shipping": f'uri: "{self.uri(**FAST, deleteAfterRead=False)}"',
                         "header[outbox.eventId]": "header.eventId", "header[outbox.key]": "header.CamelAwsS3MessageKey"}.items():
            self.assertIn(old, text)
            text = text.replace(old, new)
        (self.folder / "orders.yaml").write_text(text)
        drom = Drom([PROGRAM, "run", self.folder / "orders.yaml", "-D", "drom.http.port={{port}}"], self.folder)
        self.addCleanup(drom.kill)
        self.programs.append(drom)
        for item in "abc":
            drom.request("POST", "/orders", json.dumps({"customer": "c", "item": item}), {"Content-Type": "application/json"})
        database = sqlite3.connect(self.folder / "shop.db")
        self.addCleanup(database.close)
        self.until(lambda: database.execute("SELECT count(*) FROM outbox_orders WHERE status != 'sent'").fetchone(), (0,))
        self.until(lambda: sorted(database.execute("SELECT * FROM shipments")), [(1, "a"), (2, "b"), (3, "c")])
        self.assertIn("again", drom.log())
        self.assertEqual([self.get(key)["Metadata"]["eventid"] for key in self.keys()], self.keys())
        self.assertEqual(len(self.keys()), 3)

    def test_a_claim_outlives_its_process_and_a_failed_route(self):
        expired = "claims/00000000000001-" + "0" * 32
        for key in (expired, "claims/0-foreign"):
            self.put(key, "x")
        store = {"beans": [{"name": "s", "type": "drom.s3ClaimStore", "properties": self.access() | {"bucketNameOrArn": self.bucket}}]}
        take = {"claimCheck": {"operation": "GetAndRemove", "store": "s"}}
        first = self.start(store, served("set", body("${body}" * 3), {"claimCheck": {"operation": "Set", "store": "s"}}))
        content = "grüße " * 100_000
        ticket = first.post("set", content.encode())
        first.kill()
        second = self.start(store, route("platform-http:/fail", take, FAIL), served("take", take))
        second.post("fail", ticket)
        self.assertTrue(second.post("take", ticket) == 3 * content)
        self.until(self.keys, ["claims/0-foreign"])
        self.assertIn("no payload", second.post("take", ticket))

    def test_the_doctor_finds_a_missing_bucket_and_creates_none(self):
        missing = self.bucket + "-missing"
        status, said = self.drom("doctor", route(self.source(), self.to(bucket=missing, autoCreateBucket=True)))
        self.assertEqual(status, 0, said)
        status, said = self.drom("doctor", route(self.source(bucket=missing), {"log": "x"}))
        self.assertTrue(status != 0 and "E0703" in said, said)

    def test_a_wrong_secret_is_refused(self):
        if not SEAWEED:
            self.skipTest("moto checks no signatures")
        self.assertIn("SignatureDoesNotMatch", self.start(served("put", self.to(secretKey="wrong"))).post("put", "x"))

    def test_a_dry_run_writes_nothing(self):
        self.assertEqual(self.start(served("put", self.to()), arguments=["--stub", "*"]).post("put", "x"), "x")
        self.assertEqual(self.keys(), [])
