"""Files and rows over HTTP, as a service in one route file has them. Argument: the program `drom`."""
import http.client
import json
import os
import sys
import unittest
from urllib.parse import quote

from service import Service, data_folder

PROGRAM = ""
LARGE = 1 << 30
MEMORY_MAX = 80_000_000
ROUTES = """
- beans:
    - name: shop
      type: drom.sqlite
      properties:
        file: "{{data}}/shop.db"
        init: CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, item TEXT NOT NULL)
- restConfiguration:
    endpointProperty:
      - { key: maxBodySize, value: 4MB }
- rest:
    path: /files
    put:
      - path: /{name}
        steps:
          - to: { uri: "file:{{data}}/docs", parameters: { fileName: "${header.name}", allowNullBody: true } }
          - setBody: { constant: "" }
    get:
      - path: /{name}
        to: { uri: "file:{{data}}/docs", parameters: { operation: read, fileName: "${header.name}" } }
      - path: /{folder}/{name}
        to: { uri: "file:{{data}}/docs", parameters: { operation: read, fileName: "${header.folder}/${header.name}" } }
- rest:
    path: /orders
    get:
      - path: /{id}
        to: { uri: "sql:SELECT id, item FROM orders WHERE id = :#id", parameters: { outputType: SelectOne, failIfNoRow: true } }
    put:
      - path: /{id}
        steps:
          - transacted:
              steps:
                - to: "sql:INSERT INTO orders (item) VALUES ('log')"
                - to: { uri: "sql:UPDATE orders SET item = :#${body} WHERE id = :#id", parameters: { failIfNoRow: true } }
- route:
    from:
      uri: platform-http:/page/{name}
      steps:
        - onException:
            exception: [not_found]
            handled: { constant: "true" }
            steps:
              - setHeader: { name: CamelHttpResponseCode, constant: 404 }
              - to: { uri: "file:{{data}}/site", parameters: { operation: read, fileName: missing.html } }
        - to: { uri: "file:{{data}}/site", parameters: { operation: read, fileName: "${header.name}" } }
        - setHeader: { name: Content-Disposition, simple: "attachment; filename=${file:onlyname}" }
- route:
    from:
      uri: platform-http:/shout/{name}
      steps:
        - to: { uri: "file:{{data}}/docs", parameters: { operation: read, fileName: "${header.name}" } }
        - setBody: { simple: "${body}!" }
"""


class Files(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = data_folder()
        cls.put("docs/a b+ü.txt", "Grüße")
        cls.put("docs/2026/report.pdf", "%PDF")
        cls.put("docs/empty.css", "")
        cls.put("docs/digits.txt", "0123456789")
        cls.put("site/missing.html", "<p>no such page")
        cls.put("secret.txt", "secret")
        with open(cls.path("docs/large.bin"), "wb") as file:
            file.truncate(LARGE)
            file.seek(LARGE - 3)
            file.write(b"end")
        cls.put("routes.yaml", ROUTES)
        command = [PROGRAM, "run", cls.path("routes.yaml"), "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}"]
        cls.service = Service(command, cls.folder.name)
        with open(PROGRAM, "rb") as file:
            cls.sanitized = b"__asan_init" in file.read()

    @classmethod
    def tearDownClass(cls):
        cls.service.terminate()
        cls.folder.cleanup()

    @classmethod
    def path(cls, name):
        return os.path.join(cls.folder.name, name)

    @classmethod
    def put(cls, name, content):
        os.makedirs(os.path.dirname(cls.path(name)), exist_ok=True)
        with open(cls.path(name), "w", encoding="utf-8") as file:
            file.write(content)

    def ask(self, path, method="GET", body=None, **headers):
        return self.service.request(method, path, body, {name.replace("_", "-"): v for name, v in headers.items()})

    def test_uploads_have_the_limit_of_the_rest_configuration(self):
        for content in (b"\xff%" * 1_500_000, b""):
            self.assertEqual(self.ask("/files/up.bin", "PUT", content, Content_Type="application/octet-stream")[0], 204)
            self.assertEqual(self.ask("/files/up.bin")[2], content)
        self.assertEqual(self.ask("/files/up.bin", "PUT", b"", Content_Length="5000000")[0], 413)

    def test_a_file_is_served_with_what_clients_want_to_know(self):
        status, headers, body = self.ask("/files/" + quote("a b+ü.txt"))
        self.assertEqual((status, body.decode()), (200, "Grüße"))
        self.assertEqual(headers["Content-Type"], "text/plain; charset=utf-8")
        self.assertEqual(headers["Content-Length"], "7")
        self.assertEqual(headers["Accept-Ranges"], "bytes")
        for asked, told in (("If_None_Match", "ETag"), ("If_Modified_Since", "Last-Modified")):
            again = self.ask("/files/" + quote("a b+ü.txt"), **{asked: headers[told]})
            self.assertEqual((again[0], again[1]["ETag"], again[2]), (304, headers["ETag"], b""))
        head = self.ask("/files/" + quote("a b+ü.txt"), "HEAD")
        self.assertEqual((head[0], head[2]), (200, b""))
        self.assertEqual({**head[1], "Date": ""}, {**headers, "Date": ""})
        self.assertTrue(os.path.exists(self.path("docs/a b+ü.txt")))

    def test_an_empty_file_is_a_file(self):
        for method in ("GET", "HEAD"):
            status, headers, body = self.ask("/files/empty.css", method, Range="bytes=0-")
            self.assertEqual((status, headers["Content-Length"], body), (200, "0", b""))
            self.assertEqual(headers["Content-Type"], "text/css; charset=utf-8")

    def test_files_in_folders_have_slashes_in_their_path(self):
        for path in ("/files/2026/report.pdf", "/files/2026%2Freport.pdf"):
            status, headers, body = self.ask(path)
            self.assertEqual((status, headers["Content-Type"], body), (200, "application/pdf", b"%PDF"))

    def test_nothing_but_files_of_the_folder_is_served(self):
        for path in ("none.txt", "2026", "2026/", ".", "%2e", ".hidden", "%252e%252e%252fsecret.txt", "..%5csecret.txt"):
            self.assertIn(self.ask("/files/" + path)[0], (400, 404), path)
        for path in ("../secret.txt", "%2e%2e/secret.txt", "..%2fsecret.txt", "%2e%2e%2fsecret.txt", "x/..%2f..%2fsecret.txt",
                     "a%00.txt"):
            self.assertEqual(self.ask("/files/" + path)[0], 400, path)
        status, headers, body = self.ask("/files/none.txt")
        self.assertEqual((status, headers["Content-Type"]), (404, "application/json"))
        self.assertEqual(json.loads(body)["error"]["message"], "there is no file 'none.txt'")
        self.assertNotIn("none.txt", self.service.log())

    def test_parts_of_a_file(self):
        status, headers, body = self.ask("/files/digits.txt", Range="bytes=-3")
        self.assertEqual((status, headers["Content-Range"], headers["Content-Length"], body),
                         (206, "bytes 7-9/10", "3", b"789"))
        status, headers, body = self.ask("/files/digits.txt", Range="bytes=10-")
        self.assertEqual((status, headers["Content-Range"]), (416, "bytes */10"))
        self.assertNotIn("ETag", headers)
        self.assertEqual(self.ask("/files/digits.txt", Range="bytes=0-1,4-5")[::2], (200, b"0123456789"))
        self.assertEqual(self.ask("/files/digits.txt", Range="bytes=0-1", If_Match='"x"')[0], 412)

    def test_a_large_file_is_never_in_memory(self):
        connection = http.client.HTTPConnection("127.0.0.1", self.service.port, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", "/files/large.bin")
        answer = connection.getresponse()
        self.assertEqual(answer.getheader("Content-Length"), str(LARGE))
        size, last = 0, b""
        while piece := answer.read(1 << 20):
            size, last = size + len(piece), piece
        self.assertEqual((size, last[-3:]), (LARGE, b"end"))
        self.assertEqual(self.ask("/files/large.bin", Range=f"bytes={LARGE - 3}-")[::2], (206, b"end"))
        with open(f"/proc/{self.service.process.pid}/status") as status:
            peak = next(int(line.split()[1]) * 1024 for line in status if line.startswith("VmHWM"))
        if not self.sanitized:  # AddressSanitizer holds back what was freed
            self.assertLess(peak, MEMORY_MAX)

    def test_a_route_may_make_another_answer_of_it(self):
        status, headers, body = self.ask("/shout/digits.txt", Range="bytes=0-1")
        self.assertEqual((status, body), (200, b"0123456789!"))
        self.assertNotIn("ETag", headers)
        status, headers, body = self.ask("/page/missing.html", Range="bytes=0-2")
        self.assertEqual((status, headers["Content-Disposition"], body), (206, "attachment; filename=missing.html", b"<p>"))
        status, headers, body = self.ask("/page/x", If_None_Match="*", Range="bytes=0-1")
        self.assertEqual((status, headers["Content-Type"], body),
                         (404, "text/html; charset=utf-8", b"<p>no such page"))

    def test_a_row_that_is_not_there_is_404_and_rolls_back(self):
        status, headers, body = self.ask("/orders/7")
        self.assertEqual((status, headers["Content-Type"]), (404, "application/json"))
        self.assertEqual(json.loads(body)["error"]["kind"], "not_found")
        self.assertEqual(self.ask("/orders/7", "PUT", "tea")[0], 404)
        self.assertEqual(self.ask("/orders/1")[0], 404)
        self.assertNotIn("gave up", self.service.log())


if __name__ == "__main__":
    PROGRAM = os.path.abspath(sys.argv.pop(1))
    unittest.main()
