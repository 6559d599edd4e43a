"""A schema registry on 127.0.0.1 that follows Confluent's public API reference."""
import json
import threading
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, unquote, urlsplit


def refusal(code, message):
    return int(str(code)[:3]), {"error_code": code, "message": message}


class Registry(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.schemas, self.subjects, self.calls = [], {}, []
        self.serialized = {}  # .proto texts and their descriptors in base64
        self.authorization = None
        self.incompatible = self.down = False
        self.has_guids = True
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def stored(self, request):
        texts = {packed: text for text, packed in self.serialized.items()}
        out = {"schema": texts.get(request["schema"], request["schema"])}
        return out | {key: request[key] for key in ("schemaType", "references") if request.get(key) not in (None, [], "AVRO")}

    def add(self, subject, schema, **more):
        schema = self.stored({"schema": schema if isinstance(schema, str) else json.dumps(schema)} | more)
        for schemas in (self.schemas, self.subjects.setdefault(subject, [])):
            if schema not in schemas:
                schemas.append(schema)
        return self.names(schema)["id"]

    def names(self, schema):
        number = 200 + self.schemas.index(schema)
        return {"id": number} | ({"guid": str(uuid.uuid5(uuid.NAMESPACE_OID, str(number)))} if self.has_guids else {})

    def version(self, subject, schema):
        return 200, schema | self.names(schema) | {"subject": subject, "version": self.subjects[subject].index(schema) + 1}

    def answer(self, method, path, request):
        match [method, *path]:
            case ["GET", "schemas", "ids" | "guids" as kind, name]:
                found = [one for one in self.schemas if str(self.names(one).get(kind[:-1])) == name]
                return (200, dict(found[0])) if found else refusal(40403, f"Schema {name} not found")
            case ["POST", "subjects", subject, "versions"]:
                if self.incompatible:
                    return refusal(409, "Schema being registered is incompatible with an earlier schema")
                for one in request.get("references") or []:
                    if not 0 < one["version"] <= len(self.subjects.get(one["subject"], [])):
                        return refusal(42201, "Invalid schema")
                self.add(subject, **request)
                return 200, self.names(self.stored(request))
            case [_, "subjects", subject] | [_, "subjects", subject, "versions", _] if subject not in self.subjects:
                return refusal(40401, f"Subject '{subject}' not found.")
            case ["POST", "subjects", subject]:
                known = self.stored(request) in self.subjects[subject]
                return self.version(subject, self.stored(request)) if known else refusal(40403, "Schema not found")
            case ["GET", "subjects", subject, "versions", number]:
                found = self.subjects[subject][-1 if number == "latest" else int(number) - 1:]
                return self.version(subject, found[0]) if found else refusal(40402, "Version not found.")
        return refusal(404, "HTTP 404 Not Found")


class Handler(BaseHTTPRequestHandler):
    def serve(self):
        registry, url = self.server, urlsplit(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        registry.calls.append(f"{self.command} {url.path}")
        if registry.down:
            status, answer = refusal(50003, "Error while forwarding the request to the primary")
        elif url.path == "/token":
            status, answer = 200, {"access_token": "issued", "token_type": "Bearer"}
        elif self.headers.get("Authorization") != registry.authorization:
            status, answer = refusal(401, "Unauthorized")
        else:
            status, answer = registry.answer(self.command, map(unquote, url.path.split("/")[1:]), json.loads(body or "{}"))
        if status == 200 and parse_qs(url.query).get("format") == ["serialized"]:
            answer["schema"] = registry.serialized[answer["schema"]]
        data = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = serve

    def log_message(self, *_):
        pass
