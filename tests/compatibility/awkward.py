"""Routes whose partner or database gives an awkward answer. Each is a scenario for live_runs.py, under its name in ROUTES.

`like` recognises the generated cases that meet the same behaviour. They are left out while corrected.txt says that the old release
is wrong in this route, since it would be no reference for them."""
import base64
import functools
import gzip

import route_parts as parts
from generated import JSON, KINDS, RELAYS, body, handled
from observations import files_in
from route_parts import route

ROUTES, LIKE = {}, {}
ORDER = '{"item": "tea", "ship": {"by": "air"}}'


def awkward(name, like=lambda _case: False, **arguments):
    def add(scenario):
        ROUTES[name], LIKE[name] = functools.partial(scenario, **arguments), like
        return scenario

    return add


def numbered(count, text=ORDER):
    return [(number, None, text) for number in range(1, count + 1)]


def finish(run, *ends):
    for end in ends:
        end.drain()
    run.stop()
    for end in ends:
        end.observe()


def raises(states):
    return lambda case: bool(case["refusal"]) and case["refusal"]["code"] in states.split()


@awkward("one 401 among successes", status=401)
@awkward("one 403 among successes", status=403)
@awkward("one 429 among successes", status=429)
def one_refusal_among_successes(run, status):
    source, partner = parts.Lines(run), parts.PartnerWithLogin(run)
    partner.refuse(3, status, 1)
    run.start(source.route(*handled("dead letters", partner.steps())), properties=["drom.loginPauses=1h"])  # it outlasts a slow run
    source.put(numbered(6))
    finish(run, source, partner)
    run.seen["dead letters"] = list(files_in(run.folder / "handled"))


@awkward("each status of a partner")
def each_status(run):
    run.status_for = lambda request: int(request["headers"]["n"])
    source, partner = parts.Requests(run), parts.Partner(run)
    run.start(source.route(partner.steps()))
    source.put([(status, None, ORDER) for status in (201, 202, *partner.codes, 405, 412, 413, 415, 423, 425, 501, 504, 507)])
    finish(run, source, partner)


def sends_on_reused_numbers(case):
    reuses = (case["database"], case["source"], case["feed"]) == ("sqlite", "deleted rows", "repeated")
    return reuses and case["target"] in ("outbox", "inbox")


@awkward("a reused row number", sends_on_reused_numbers)
def reused_row_number(run):
    run.use("sqlite")
    source, inbox = parts.DeletedRows(run), parts.Inbox(run)
    run.start(source.route(inbox.steps()), *inbox.routes, beans=inbox.beans)
    for _ in range(3):
        source.put(numbered(1))
        source.drain()
    finish(run, source, inbox)


@awkward("a repeated event id")
def repeated_event_id(run):
    run.use("sqlite")
    source, table = parts.Outbox(run), parts.Table(run)
    source.put(numbered(2) + numbered(1, "other contents"))
    once = {"idempotentConsumer": {"header": "eventId", "idempotentRepository": "inbox"}}
    run.start(source.route([{"transacted": {}}, once, *table.steps()], ordering="total"),
              beans=[{"name": "inbox", "type": "drom.sqlIdempotentRepository"}])
    finish(run, source, table)


@awkward("a policy that hides no endpoint")
def policy_that_hides_nothing(run):
    db = run.use("postgres")
    run.bean = db.bean_for(db.role)
    source = parts.Outbox(run)
    db.run(f"ALTER TABLE outbox_in OWNER TO {db.role}")
    relay = route("outbox:in", [{"to": "customer-webhooks:hooks"}], **parts.RELAY, ordering="total")
    beans = [{"name": "hooks", "type": "drom.webhooks", "properties": {"allowPrivateAddresses": True}}]
    run.start(relay, beans=beans)  # it creates its tables
    run.stop()
    db.run(f"""INSERT INTO drom_hooks_endpoints (customer, id, url, secret, event_types)
                 VALUES ('north', 'desk', '{run.partner_url}/hook', 'whsec_{base64.b64encode(b"s" * 24).decode()}', 'invoice.paid');
               ALTER TABLE drom_hooks_endpoints ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
               CREATE POLICY seen ON drom_hooks_endpoints USING (customer = session_user OR current_user = '{db.role}')""")
    source.insert("outbox_in (event_id, type, payload, headers)",
                  [[f"'event-{kind}'", f"'invoice.{kind}'", "'{}'", """'{"customer": "north"}'"""] for kind in ("drafted", "paid")])
    run.start(relay, beans=beans)
    is_held_up = "SELECT 1 FROM outbox_in WHERE status = 'due' AND last_error IS NOT NULL"
    run.until(lambda: db.rows(is_held_up) or (run.requests and not db.rows("SELECT 1 FROM outbox_in WHERE status = 'due'")),
              "a delivery, or an event that waits")
    run.stop()
    source.observe()
    run.seen["sends"] = run.requests


def uses_a_document_as_text(case):
    is_document = case["payload type"] in ("json", "jsonb") and case["source"] in RELAYS
    return is_document and {"contains", "lacks", "base64", "gzip"} & {*case["steps"]}


@awkward("a jsonb payload as text", uses_a_document_as_text, column="jsonb")
@awkward("a text payload as text", column="text")
def payload_as_text(run, column):
    run.use("postgres")
    source = parts.Outbox(run, column)
    source.put(numbered(1))
    uses = {"contains": [body(simple="${iif(${body} contains 'air',yes,no)}")], "base64": [{"marshal": {"base64": {}}}],
            "gzip": [{"marshal": {"gzipDeflater": {}}}], "upper case": [body(simple="${uppercase()}")], "as it is": []}
    branches = [{"doTry": {"steps": [*steps, {"to": f"file:out?fileName={name.replace(' ', '-')}"}],
                           "doCatch": [{"exception": ["data"], "steps": [{"log": "refused"}]}]}} for name, steps in uses.items()]
    run.start(source.route([{"multicast": {"steps": branches}}]))
    finish(run, source)
    for name in uses:
        if (path := run.folder / "out" / name.replace(" ", "-")).exists():
            run.seen[name] = (gzip.decompress(path.read_bytes()) if name == "gzip" else path.read_bytes()).decode()


@awkward("each error of a trigger", raises("2200H 42702 42809 428C9 42P10 42P17 55006 72000 F0000 HV000 XX001 XX002"))
def each_error_of_a_trigger(run):
    """The reply is the kind of the error, as a handler sees it."""
    run.use("postgres").run("""CREATE TABLE parcels (state text);
        CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no' USING ERRCODE = NEW.state; END $$;
        CREATE TRIGGER guard BEFORE INSERT ON parcels FOR EACH ROW EXECUTE FUNCTION guard()""")
    source = parts.Requests(run)
    run.start(source.route([{"doTry": {"steps": [{"to": "sql:INSERT INTO parcels VALUES (:#${header.n})"}],
                                       "doCatch": [{"exception": [kind], "steps": [body(constant=kind)]} for kind in KINDS]}}]))
    for state in parts.STATES:
        run.post(state, f"/in/{state}", ORDER)
        run.seen[state] = run.seen[state]["body"]
    run.stop()


@awkward("a function that refuses one event", raises("2F005 39P01 42704 42804 42846 42883 55000 XX000"), state="55000")
@awkward("a function that raises an exception for one event", state="P0001")
def function_that_refuses(run, state):
    """After four refusals the function gives in, so that a relay which waits for it comes to an end too."""
    run.use("postgres")
    source, function = parts.Outbox(run), parts.Function(run)
    function.refuse(2, state, 4)
    source.put(numbered(3))
    run.start(source.route(function.steps(), ordering="total"))
    finish(run, source, function)


@awkward("events without a key into a table")
def events_without_a_key(run):
    """The first statement waits until another has overtaken it. Where none is expected to, it soon gives up, and the order holds."""
    run.use("postgres")
    source = parts.Outbox(run)
    rounds = 25
    run.db.run(f"""CREATE TABLE levels (tank text PRIMARY KEY, litres int);
        CREATE FUNCTION slowly(litres int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN
          FOR round IN 1..{rounds} LOOP
            EXIT WHEN litres > 10 OR EXISTS (SELECT FROM levels);
            PERFORM pg_sleep(0.02);
          END LOOP;
          RETURN litres;
        END $$""")
    source.put([(number, None, f'{{"litres": {10 * number}}}') for number in (1, 2)])
    upsert = "sql:INSERT INTO levels VALUES ('east', slowly(:#litres)) ON CONFLICT (tank) DO UPDATE SET litres = excluded.litres"
    run.start(source.route([JSON, {"to": upsert}]))
    finish(run, source)
    run.seen["rows"] = run.db.rows("SELECT * FROM levels")
