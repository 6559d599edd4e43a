"""A schema registry on 127.0.0.1 that follows Confluent's public API reference."""
import json
import pathlib
import sys
import uuid
from urllib.parse import parse_qs, unquote, urlsplit

sys.path.append(str(pathlib.Path(__file__).resolve().parents[4] / "tests/system"))  # for scripts that know only this folder
from http_mock import HttpMock  # noqa: E402


def refusal(code, message):
    return int(str(code)[:3]), {"error_code": code, "message": message}


class Context:
    """Each context counts its own ids."""

    def __init__(self, qualifier=""):
        self.qualifier = qualifier
        self.schemas, self.subjects = [], {}
        self.serialized = {}  # .proto texts and their descriptors in base64
        self.incompatible = False
        self.has_guids = True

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
        return 200, schema | self.names(schema) | {"subject": self.qualifier + subject, "version": self.subjects[subject].index(schema) + 1}

    def respond(self, method, path, request):
        match [method, *path]:
            case ["GET", "schemas", "ids" | "guids" as kind, name]:
                found = [one for one in self.schemas if str(self.names(one).get(kind[:-1])) == name]
                if not found:
                    return refusal(40403, f"Schema {name} not found")
                return self.version(next(subject for subject, all_ in self.subjects.items() if found[0] in all_), found[0])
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
                if number not in ("latest", "-1") and not (number.isdigit() and int(number) > 0):
                    return refusal(42202, f"The specified version '{number}' is not a valid version id.")
                found = self.subjects[subject][-1 if number in ("latest", "-1") else int(number) - 1:]
                return self.version(subject, found[0]) if found else refusal(40402, "Version not found.")
        return refusal(404, "HTTP 404 Not Found")


class Registry(Context, HttpMock):
    """It is the default context itself."""

    def __init__(self):
        Context.__init__(self)
        self.contexts, self.calls = [self], []
        self.authorization = None
        self.down = False
        HttpMock.__init__(self)

    def answer(self, request):
        url = urlsplit(request.path)
        self.calls.append(f"{request.command} {url.path}")
        if self.down:
            status, answer = refusal(50003, "Error while forwarding the request to the primary")
        elif url.path == "/token":
            status, answer = 200, {"access_token": "issued", "token_type": "Bearer"}
        elif request.headers.get("Authorization") != self.authorization:
            status, answer = refusal(401, "Unauthorized")
        else:
            status, answer = self.route(request.command, [unquote(part) for part in url.path.split("/")[1:]],
                                        parse_qs(url.query).get("subject", [""])[0], json.loads(request.body or "{}"))
        if status == 200 and parse_qs(url.query).get("format") == ["serialized"]:
            answer["schema"] = self.serialized[answer["schema"]]
        return status, json.dumps(answer), {"Content-Type": "application/vnd.schemaregistry.v1+json"}

    def context(self, name):
        self.contexts.append(Context(f":.{name}:"))
        return self.contexts[-1]

    def route(self, method, path, subject, request):
        """An id is looked for in the first context where `subject` has it, else in the default one."""
        for one in self.contexts:
            if path[:2] == ["schemas", "ids"] and any(str(one.names(own)["id"]) == path[2] for own in one.subjects.get(subject, [])):
                return one.respond(method, path, request)
            if path[0] == "subjects" and one.qualifier and path[1].startswith(one.qualifier):
                return one.respond(method, [path[0], path[1].removeprefix(one.qualifier), *path[2:]], request)
        return self.respond(method, path, request)
