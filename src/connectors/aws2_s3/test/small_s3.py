"""A small S3 server for tests: small_s3.py PORT JOURNAL.

It needs a tenth of moto's CPU time, survives a kill by its journal, and lets a test replace any answer.
Every bucket exists. It checks no signatures, and ignores If-Match as many servers do.
"""
import base64
import email.utils
import hashlib
import json
import pathlib
import sys
import threading
import time
import urllib.parse

from http_mock import HttpMock, Request

KEPT_FIELDS = ("x-amz-meta-", "content-type", "content-encoding")


def element(name, *content):
    return f"<{name}>{''.join(map(str, content))}</{name}>"


def fault(status, code):
    return status, {}, element("Error", element("Code", code), element("Message", code))


class S3Request(Request):
    def answer(self, store):
        if "list-type" in self.query:
            return 200, {}, self.listing(store)
        if "uploads" in self.query or "uploadId" in self.query:
            return self.multipart(store)
        if self.command == "DELETE":
            store.note(path=self.place)
            store.objects.pop(self.place, None)
            return 204, {}, ""
        copied = urllib.parse.unquote(self.headers.get("x-amz-copy-source", ""))
        if self.command == "PUT" and not copied:
            return 200, {"ETag": store.put(self.place, self.body, self.headers)}, ""
        if (copied or self.place) not in store.objects:
            return fault(404, "NoSuchKey")
        fields, body = store.objects[copied or self.place]
        if copied:
            return 200, {}, element("CopyObjectResult", element("ETag", store.put(self.place, body, fields)))
        first, ranged, last = self.headers.get("Range", "").removeprefix("bytes=").partition("-")
        return (206, fields, body[int(first):int(last or len(body)) + 1]) if ranged else (200, fields, body)

    def listing(self, store):
        start, size = self.place + "/" + self.query.get("prefix", ""), int(self.query["max-keys"])
        after = self.query.get("continuation-token", "")
        paths = sorted(path for path in store.objects if path.startswith(start) and path.encode().hex() > after)
        entries = [element("Contents", element("Key", urllib.parse.quote_plus(path[len(self.place) + 1:])),
                           element("ETag", store.objects[path][0]["ETag"]), element("Size", len(store.objects[path][1])))
                   for path in paths[:size]]
        if len(paths) > size:
            entries += [element("IsTruncated", "true"), element("NextContinuationToken", paths[size - 1].encode().hex())]
        return element("ListBucketResult", element("EncodingType", "url"), *entries)

    def multipart(self, store):
        if "uploads" in self.query:
            name = f"{time.time_ns()}+/=="  # some servers have such letters in an id
            store.uploads[name] = self.headers, {}
            return 200, {}, element("InitiateMultipartUploadResult", element("UploadId", name))
        if self.query["uploadId"] not in store.uploads:
            return fault(404, "NoSuchUpload")
        if self.command == "PUT":
            store.uploads[self.query["uploadId"]][1][int(self.query["partNumber"])] = self.body
            return 200, {"ETag": '"part"'}, ""
        fields, parts = store.uploads.pop(self.query["uploadId"])
        if self.command == "DELETE":
            return 204, {}, ""
        etag = store.put(self.place, b"".join(parts[number] for number in sorted(parts)), fields)
        return 200, {}, element("CompleteMultipartUploadResult", element("ETag", etag))


class Store(HttpMock):
    request_class = S3Request

    def __init__(self, port=None, journal=None):
        self.objects, self.uploads, self.lock, self.journal = {}, {}, threading.Lock(), None
        self.hook = lambda _request: None  # returns an answer in place of the server's, or None
        if journal:
            self.replay(pathlib.Path(journal))
        super().__init__(port=port, keep_alive=True)

    def replay(self, journal):
        self.journal = journal.open("a+b", buffering=0)
        whole = journal.read_bytes().rpartition(b"\n")[0]  # a kill can cut the last line
        self.journal.truncate(len(whole) + bool(whole))
        for entry in map(json.loads, whole.splitlines()):
            self.objects.pop(entry["path"], None)
            if "fields" in entry:
                self.objects[entry["path"]] = entry["fields"], base64.b64decode(entry["body"])

    def note(self, **entry):
        if self.journal:
            self.journal.write(json.dumps(entry | {"ns": time.time_ns()}).encode() + b"\n")

    def put(self, path, body, fields=()):
        fields = {name.lower(): value for name, value in dict(fields).items() if name.lower().startswith(KEPT_FIELDS)}
        fields |= {"ETag": f'"{hashlib.md5(body, usedforsecurity=False).hexdigest()}"',
                   "Last-Modified": email.utils.formatdate(usegmt=True)}
        if self.journal:
            self.note(path=path, fields=fields, body=base64.b64encode(body).decode())
        self.objects[path] = fields, body
        return fields["ETag"]

    def answer(self, request):
        path, _, query = request.requestline.split()[1].partition("?")
        request.place = urllib.parse.unquote(path)[1:]
        request.query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        request.cut_at = None  # a hook can cut the answer short
        with self.lock:
            status, fields, body = self.hook(request) or request.answer(self)
        body = body.encode() if isinstance(body, str) else body
        request.reply(status, body[:request.cut_at], **{"Content-Length": len(body), **fields})
        request.close_connection = request.cut_at is not None


if __name__ == "__main__":
    Store(int(sys.argv[1]), sys.argv[2]).thread.join()
