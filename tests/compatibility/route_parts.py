"""The sources, targets and awkward answers of which live routes are made. Each message has a number, in the header `n`."""
from databases import Sqlite, quoted
from observations import files_in

RELAY = {"maxPollDelay": "40ms", "initialDelay": "10ms", "maxDelay": "20ms", "maximumAttempts": 3, "failurePolicy": "skip"}
POLL = {"initialDelay": 0, "delay": 40}
# One SQLSTATE of each class that PostgreSQL has for errors, and those that the driver tells from the rest of their class.
STATES = """
    03000 08006 08P01 09000 0A000 0B000 0F001 0L000 0P000 0Z002 20000 21000 22003 22012 2200H 22P02 23502 23503 23505 23514 24000
    25001 25006 25P02 26000 27000 28000 2B000 2D000 2F005 34000 38000 39000 39P01 3B001 3D000 3F000 40001 40P01 42501 42601 42702 42703
    42704 42804 42809 42846 42883 428C9 42P01 42P10 42P17 44000 53000 53100 53300 54000 55000 55006 55P03 57014 57P01 58030 72000
    F0000 HV000 P0001 P0002 U0001 XX000 XX001 XX002""".split()


def route(uri, steps, handler=None, **parameters):
    return {"route": ({"errorHandler": handler} if handler else {}) | {"from": {"uri": uri, "parameters": parameters, "steps": steps}}}


def number_from(expression):
    return {"setHeader": {"name": "n", "simple": expression}}


def event_id(number):
    return f"00000000-0000-4000-8000-{number:012}"


class Source:
    """`put` gives it messages, which are (number, key, text), and `drain` waits until each has ended. They can be put before the start."""
    is_stored = True

    def __init__(self, run, payload_type="text"):
        self.run, self.db, self.payload_type = run, run.db, payload_type

    def payload(self, text):
        if self.payload_type != "bytes":
            return quoted(text)
        return f"X'{text.encode().hex()}'" if isinstance(self.db, Sqlite) else f"'\\x{text.encode().hex()}'"

    def column(self):
        return self.db.binary if self.payload_type == "bytes" else self.payload_type

    def insert(self, into, rows):
        self.db.run(f"INSERT INTO {into} VALUES " + ", ".join(f"({', '.join(row)})" for row in rows))

    def drain(self):
        pass

    def observe(self):
        pass


class Requests(Source):
    is_stored = False

    def route(self, steps, handler=None):
        return route("platform-http:/in/{number}", [number_from("${header.number}"), *steps], handler)

    def put(self, messages):
        for number, _, text in messages:
            self.run.post(f"reply {number}", f"/in/{number}", text)


class Lines(Source):
    """One request for all messages, which the route splits."""
    is_stored = False

    def route(self, steps, handler=None):
        split = {"tokenize": "|", "steps": [number_from("${substringBefore(${body},=)}"),
                                            {"setBody": {"simple": "${substringAfter(${body},=)}"}}, *steps]}
        return route("platform-http:/in", [{"split": split}], handler)

    def put(self, messages):
        self.run.post(f"reply {messages[0][0]}", "/in", "|".join(f"{number}={text}" for number, _, text in messages), "text/plain")


class Outbox(Source):
    """Its table is the one that release 0.3.0 creates, but for the indexes and the type of the payload."""
    options = {}

    def __init__(self, run, payload_type="text"):
        super().__init__(run, payload_type)
        self.create()

    def create(self):
        if isinstance(self.db, Sqlite):
            counter, time, now, bucket = "INTEGER PRIMARY KEY AUTOINCREMENT", "text", "strftime('%Y-%m-%dT%H:%M:%fZ', 'now')", "unicode"
        else:
            counter, time, now, bucket = self.db.counter, "timestamptz", "now()", "hashtext"
        payload = "text" if self.payload_type == "bytes" else self.payload_type
        self.db.run(f"""CREATE TABLE outbox_in (
            id {counter}, event_id text NOT NULL, key text, type text, payload {payload},
            payload_bytes {self.db.binary}, headers text, created_at {time} NOT NULL DEFAULT ({now}),
            available_at {time}, expires_at {time},
            bucket integer GENERATED ALWAYS AS (CASE WHEN coalesce(key, '') = '' THEN id & 63 ELSE {bucket}(key) & 63 END) STORED,
            status text NOT NULL DEFAULT 'due', attempts integer NOT NULL DEFAULT 0, next_attempt_at {time}, last_error text,
            sent_at {time})""")

    def route(self, steps, handler=None, **options):
        return route("outbox:in", [number_from("${header.eventType}"), *steps], handler, **RELAY | self.options | options)

    def values(self, messages):
        self.run.given += " ".join(event_id(number) for number, _, _ in messages)
        return [[quoted(event_id(number)), quoted(key), quoted(number), self.payload(text)] for number, key, text in messages]

    def put(self, messages):
        self.insert(f"outbox_in (event_id, key, type, {'payload_bytes' if self.payload_type == 'bytes' else 'payload'})",
                    self.values(messages))

    def drain(self):
        self.run.until_no_row("SELECT id FROM outbox_in WHERE status = 'due'")

    def observe(self):
        self.run.seen["events"] = self.db.rows("SELECT type, status, attempts FROM outbox_in ORDER BY id")


class DeletedRows(Outbox):
    """A table of the application, whose row numbers are the ids of its events."""
    options = {"format": "mapped", "table": "events", "keyColumn": "k", "typeColumn": "type", "sentPolicy": "delete", "idColumn": "id"}
    counter, due = "id", "true"

    def create(self):
        self.db.run(f"CREATE TABLE events (id {self.db.counter}, k text, type text, payload {self.column()}, state text DEFAULT 'new')")

    def put(self, messages):
        self.insert("events (k, type, payload)", [row[1:] for row in self.values(messages)])

    def drain(self):
        self.run.until_no_row(f"SELECT 1 FROM events WHERE {self.due} AND {self.counter} NOT IN "
                              "(SELECT row_id FROM drom_trouble WHERE status <> 'due')")

    def observe(self):
        self.run.seen["events"] = self.db.rows(f"SELECT type, state FROM events ORDER BY {self.counter}")
        self.run.seen["failed events"] = self.db.rows("SELECT row_id, status, attempts FROM drom_trouble ORDER BY row_id")


class MarkedRows(DeletedRows):
    options = DeletedRows.options | {"sentPolicy": "mark", "statusColumn": "state", "dueValues": "new", "sentValue": "sent"}
    due = "state = 'new'"


class RouterRows(DeletedRows):
    options = {"format": "debezium", "table": "events"}
    counter = "seq"

    def create(self):
        self.db.run(f"""CREATE TABLE events (seq {self.db.counter}, id text UNIQUE, aggregateid text, type text, payload {self.column()},
                        aggregatetype text DEFAULT 'order', state text)""")

    def route(self, steps, handler=None, **options):
        return route("outbox:in", [number_from("${header[outbox.type]}"), *steps], handler, **RELAY | self.options | options)

    def put(self, messages):
        self.insert("events (id, aggregateid, type, payload)", self.values(messages))


class PolledRows(Source):
    def __init__(self, run, payload_type="text"):
        super().__init__(run, payload_type)
        self.db.run(f"CREATE TABLE jobs (id integer PRIMARY KEY, payload {self.column()}, state text DEFAULT 'new')")

    def route(self, steps, handler=None):
        return route("sql:SELECT id, payload FROM jobs WHERE state = 'new' ORDER BY id",
                     [number_from("${body[id]}"), {"setBody": {"simple": "${body[payload]}"}}, *steps], handler, **POLL,
                     onConsume="UPDATE jobs SET state = 'done' WHERE id = :#id",
                     onConsumeFailed="UPDATE jobs SET state = 'failed' WHERE id = :#id")

    def put(self, messages):
        self.insert("jobs (id, payload)", [[str(number), self.payload(text)] for number, _, text in messages])

    def drain(self):
        self.run.until_no_row("SELECT id FROM jobs WHERE state = 'new'")

    def observe(self):
        self.run.seen["polled rows"] = self.db.rows("SELECT id, state FROM jobs ORDER BY id")


class Files(Source):
    def __init__(self, run, payload_type="text"):
        super().__init__(run, payload_type)
        self.folder = run.folder / "in"
        self.folder.mkdir()

    def route(self, steps, handler=None):
        return route("file:in", [number_from("${file:name.noext}"), *steps], handler, **POLL, move="done", moveFailed="failed",
                     retryDelay=10)

    def put(self, messages):
        for number, _, text in messages:
            (self.run.folder / "next").write_text(text)
            (self.run.folder / "next").rename(self.folder / f"{number}.json")

    def drain(self):
        self.run.until(lambda: not any(self.folder.glob("*.json")), "each file is moved")

    def observe(self):
        self.run.seen["source files"] = list(files_in(self.folder))


class Target:
    """`refuse` makes it answer message `number` with `code`, for the first `times` calls. `refusals` tells how often it has."""

    def __init__(self, run):
        self.run, self.db, self.routes, self.beans = run, run.db, [], []

    def drain(self):
        pass

    def arrivals(self):
        """The numbers of the messages that it has taken, in that order."""
        return [row["n"] for row in self.db.rows("SELECT n FROM got ORDER BY id")]


class Partner(Target):
    options = "httpMethod=POST"
    codes = [0, 302, 400, 401, 403, 404, 408, 409, 410, 422, 429, 500, 502, 503]

    def steps(self):
        return [{"to": f"{self.run.partner_url}/orders?{self.options}"}]

    def refuse(self, number, code, times):
        self.run.status_for = lambda request: code if request["headers"].get("n") == str(number) and self.refusals() < times else 200

    def refusals(self):
        return sum(request["answer"] != 200 for request in self.run.requests)

    def arrivals(self):
        return [request["headers"].get("n") for request in self.run.requests if request["answer"] == 200]

    def observe(self):
        self.run.seen["sends"] = sorted(self.run.requests, key=lambda request: request["headers"].get("n", ""))


class PartnerWithLogin(Partner):
    options = "httpMethod=POST&authUsername=shop&authPassword=open-sesame"


class Table(Target):
    """A trigger refuses the row. SQLite cannot count that, since the refusal takes the count back, so there it refuses every time."""
    statement = "sql:INSERT INTO got (n, body) VALUES (:#${headerAs(n,String)}, :#${bodyAs(String)})"

    def __init__(self, run):
        super().__init__(run)
        self.db.run(f"CREATE TABLE got (id {self.db.counter}, n text, body text)")
        self.refused = None

    def steps(self):
        return [{"to": self.statement}]

    def refuse(self, number, code, times):
        self.refused = str(number)
        if isinstance(self.db, Sqlite):
            return self.db.run(f"CREATE TRIGGER refuse BEFORE INSERT ON got WHEN NEW.n = '{number}' BEGIN SELECT RAISE({code}, 'no'); END")
        return self.db.run(f"""CREATE SEQUENCE calls;
            CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
              IF nextval('calls') <= {times} THEN RAISE 'no' USING ERRCODE = '{code}'; END IF;
              RETURN NEW;
            END $$;
            CREATE TRIGGER refuse BEFORE INSERT ON got FOR EACH ROW WHEN (NEW.n = '{number}') EXECUTE FUNCTION refuse()""")

    def refusals(self):
        if isinstance(self.db, Sqlite):
            return int(self.refused not in self.arrivals())
        return self.db.rows("SELECT CASE WHEN is_called THEN last_value ELSE 0 END AS calls FROM calls")[0]["calls"]

    def observe(self):
        self.run.seen["rows"] = self.db.rows("SELECT n, body FROM got ORDER BY n, id")


class Function(Table):
    """Only on PostgreSQL. The route calls a function, which writes the row."""
    statement = "sql:SELECT take(:#${headerAs(n,String)}, :#${bodyAs(String)}) AS taken"

    def __init__(self, run):
        super().__init__(run)
        self.define("")

    def define(self, check):
        self.db.run(f"""CREATE OR REPLACE FUNCTION take(number text, payload text) RETURNS int LANGUAGE plpgsql AS $$ BEGIN
                          {check} INSERT INTO got (n, body) VALUES (number, payload); RETURN 1;
                        END $$""")

    def refuse(self, number, code, times):
        self.db.run("CREATE SEQUENCE calls")
        self.define(f"IF number = '{number}' THEN IF nextval('calls') <= {times} THEN RAISE 'no' USING ERRCODE = '{code}'; END IF; END IF;")


class OtherOutbox(Target):
    def steps(self):
        return [{"to": "outbox:out?type=${header.n}"}]

    def arrivals(self):
        return [row["type"] for row in self.rows("type", "id")]

    def rows(self, columns, order):
        return self.db.rows(f"SELECT {columns} FROM outbox_out ORDER BY {order}")

    def observe(self):
        self.run.seen["written events"] = self.rows("event_id, key, type, payload, payload_bytes, headers, status", "type, id")


class Inbox(Table):
    """Another outbox, whose relay writes the events that an inbox has not seen."""

    def __init__(self, run):
        super().__init__(run)
        self.beans = [{"name": "inbox", "type": "drom.sqlIdempotentRepository"}]
        once = {"idempotentConsumer": {"header": "eventId", "idempotentRepository": "inbox"}}
        self.routes = [route("outbox:out", [{"transacted": {}}, once, {"to": self.statement}], **RELAY, ordering="total")]

    def steps(self):
        return [{"to": "outbox:out"}]

    def drain(self):
        self.run.until_no_row("SELECT id FROM outbox_out WHERE status = 'due'")


class Folder(Target):
    def steps(self):
        return [{"to": "file:out?fileName=${header.n}&fileExist=Append"}]

    def arrivals(self):
        return list(files_in(self.run.folder / "out"))

    def observe(self):
        self.run.seen["written files"] = files_in(self.run.folder / "out")
