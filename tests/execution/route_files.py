"""Writes a group of generated cases into one project: routes, statements in properties and files, and inputs."""
import json

from databases import quoted

READ = [{"unmarshal": {"json": {}}}, {"setVariable": {"name": "message", "simple": "${body}"}}, {"log": "begins @R ${body[k]} ${body[id]}"}]
KAFKA = "brokers={{brokers}}&autoOffsetReset=earliest&groupId={{group}}"


def tables(db):
    text = "varchar(200)"
    return f"""CREATE TABLE trace (seq {db.counter}, route {text}, lane {text}, k {text}, id integer, step integer, bad integer,
                 note {text}, CHECK (step <> bad));
               CREATE TABLE state (route {text}, k {text}, v integer, PRIMARY KEY (route, k));
               CREATE TABLE fixed (route {text}, k {text}, v integer, PRIMARY KEY (route, k));
               CREATE TABLE jobs (route {text}, id integer, body text, done integer DEFAULT 0, PRIMARY KEY (route, id))"""


def route(name, uri, steps, handlers=(), **parameters):
    own = {key: value for one in handlers for key, value in one.items() if key == "errorHandler"}
    clauses = [one for one in handlers if "errorHandler" not in one]
    return {"route": {"id": name, **own, "from": {"uri": uri, "parameters": parameters, "steps": clauses + steps}}}


def receiver(lane, uri, bad="0"):
    """Notes what arrives, with the route and the step that have sent it."""
    return route(lane, uri, [
        {"setHeader": {"name": "route", "simple": "${header.x-step.split(' ')[0]}"}},
        {"setHeader": {"name": "step", "simple": {"expression": "${header.x-step.split(' ')[1]}", "resultType": "int"}}},
        *([{"unmarshal": {"json": {}}}] if lane != "memory" else []),
        {"to": "sql:INSERT INTO trace (route, lane, k, id, step, bad) "
               f"VALUES (:#${{header.route}}, '{lane}', :#k, :#id, :#${{header.step}}, {bad})"},
        {"setBody": {"constant": "ok"}}])


class Project:
    """`one_by_one` writes routes that every release runs without its fast paths."""

    def __init__(self, folder, cases, kafka, one_by_one=False):
        self.folder, self.one_by_one = folder, one_by_one
        self.routes, self.properties, self.jobs, self.requests = [], {}, [], []
        self.routes += [receiver("partner", "platform-http:/partner", ":#bad"), receiver("memory", "seda:memory?size=100000"),
                        receiver("stored", "seda:stored?durable=true")]
        if kafka:
            self.routes += [receiver("topic", f"kafka:{{{{topic}}}}?{KAFKA}&partitionNumber=0"),
                            route("flush", "platform-http:/flush", [{"to": "{{kafka.out}}"}])]
        for number, case in enumerate(cases):
            self.add(f"r{number}", json.loads(json.dumps(case | {"read": READ}).replace("@R", f"r{number}")), number)

    def written(self, node, name):
        if isinstance(node, list):
            return [self.written(one, name) for one in node]
        if not isinstance(node, dict):
            return node
        if "sql" in node:
            key = f"{name}-{len(self.properties)}"
            self.properties[key] = node["sql"]
            if node["kept"] == "file":
                (self.folder / f"{key}.sql").write_text(node["sql"])
            text = {"inline": node["sql"], "property": f"{{{{{key}}}}}", "file": f"classpath:{key}.sql"}[node["kept"]]
            return {"to": f"sql:{node['sql'] if self.one_by_one else text}{node.get('options', '')}"}
        if "call" in node:
            inner = self.written(node["call"], name)
            called = f"{name}-{len(self.routes)}"
            self.routes.append(route(called, f"direct:{called}", inner["steps"], inner["handlers"]))
            return {"to": f"direct:{called}"}
        return {key: self.written(value, name) for key, value in node.items() if key != "batch" or not self.one_by_one}

    def add(self, name, case, number):
        steps, handlers = self.written(case["steps"], name), self.written(case["handlers"], name)
        if self.one_by_one:
            handlers.append({"onCompletion": {"steps": [{"removeHeader": {"name": "none"}}]}})
        source, messages, read = case["source"], case["messages"], case["read"]
        polled = f"sql:SELECT id, body FROM jobs WHERE route = '{name}' AND done = 0 ORDER BY id"
        marks = {option: f"UPDATE jobs SET done = {mark} WHERE route = '{name}' AND id = :#id"
                 for option, mark in (("onConsume", 1), ("onConsumeFailed", 2))} | {"initialDelay": 0, "delay": 300}
        content = {"setBody": {"simple": "${body[body]}"}}
        folder = {"initialDelay": 0, "delay": 300, "sortBy": "file:name", "move": "../done", "moveFailed": "../failed"}
        if source == "poll":
            self.jobs += [(name, one["id"], json.dumps(one)) for one in messages]
            self.routes.append(route(name, polled, [content, *read, *steps], handlers, **marks))
        elif source == "split":
            self.jobs.append((name, 0, json.dumps(messages)))
            split = {"split": {"simple": "${body}", **case["options"], "steps": [*read[1:], *steps]}}
            self.routes.append(route(name, polled, [content, *read[:2], split], handlers, **marks))
        elif source == "outbox":
            self.jobs.append((name, 0, json.dumps(messages)))
            feed = [{"split": {"simple": "${body}", "steps": [{"to": f"outbox:{name}?key=${{body[k]}}&type=${{body[id]}}"}]}},
                    {"to": f"sql:UPDATE jobs SET done = 1 WHERE route = '{name}'"}]
            feeding = [content, read[0], {"transacted": {"steps": feed}}]
            self.routes.append(route(f"{name}-feed", polled, feeding, initialDelay=0, delay=5000))
            self.routes.append(route(name, f"outbox:{name}", [*read, *steps], handlers, maximumAttempts=1, lease="1s",
                                     failurePolicy="skip"))
        elif source in ("files", "streamed file"):
            (self.folder / "in" / name).mkdir(parents=True)
            lines = [json.dumps(one) + "\n" for one in messages]
            for at, text in enumerate(lines if source == "files" else ["".join(lines)]):
                (self.folder / "in" / name / f"{name}-{at:02}").write_text(text)
            split = {"split": {"tokenize": "\n", "streaming": True, **case["options"], "steps": [*read, *steps]}}
            self.routes.append(route(name, f"file:in/{name}", [*read, *steps] if source == "files" else [split], handlers, **folder))
        elif "kafka" in source:
            self.routes.append(route(name, f"kafka:{{{{inputs}}}}?{KAFKA}-{name}&partitionNumber={number}", [*read, *steps], handlers))
        else:
            self.requests += [(name, one) for one in messages]
            self.routes.append(route(name, f"platform-http:/{name}", [*read, *steps], handlers))

    def write(self, bean):
        # The relay of captured sends has a pace of its own, so their order would differ between two runs.
        bean = bean | {"properties": bean["properties"] | {"outbox": "none"}}
        beans = [bean, {"name": "inbox", "type": "drom.sqlIdempotentRepository"}]
        text = json.dumps([{"beans": beans}, *self.routes], indent=1)
        (self.folder / "routes.yaml").write_text(text)
        (self.folder / "application.properties").write_text("".join(f"{key}={value}\n" for key, value in self.properties.items()))

    def rows(self, cases):
        keys = ", ".join(f"('r{number}', '{key}', 7)" for number, case in enumerate(cases)
                         for key in {one["k"] for one in case["messages"]})
        jobs = ", ".join(f"('{name}', {number}, {quoted(body)})" for name, number, body in self.jobs)
        return (f"INSERT INTO state VALUES {keys}; INSERT INTO fixed VALUES {keys}" +
                f"; INSERT INTO jobs (route, id, body) VALUES {jobs}" * bool(jobs))
