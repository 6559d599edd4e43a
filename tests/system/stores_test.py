"""The same message goes through every store, and each gives back what it promises. Argument: the program `drom`."""
import base64
import json
import pathlib
import re
import sqlite3
import sys
import unittest

from service import Service, data_folder

PROGRAM = ""
ROUTES = """
- beans:
    - { name: db, type: drom.sqlite, properties: { file: "{{data}}/shop.db", outbox: sends, init: "CREATE TABLE t (n)" } }
    - { name: sagas, type: drom.sqlSagaService }
    - { name: groups, type: drom.sqlAggregationRepository }
    - { name: payloads, type: drom.sqlClaimStore }
    - { name: keys, type: drom.idempotencyKeys }
- from:
    uri: direct:prepare
    steps:
      - claimCheck: { operation: Set, key: raw }
      - setBody: { constant: pushed }
      - claimCheck: { operation: Push }
      - doTry:
          steps: [throwException: { exceptionType: my.Declined, message: declined }]
          doCatch: [{ exception: [my.Declined], steps: [setProperty: { name: tokenCount, constant: three }] }]
      - setVariable: { name: secretSanta, constant: ada }
      - setHeader: { name: cookieFlavour, constant: lemon }
      - setBody: { constant: '{"price": 1.10}' }
      - unmarshal: { json: {} }
- from:
    uri: platform-http:/parcels/{tokenId}
    steps:
      - to: direct:prepare
      - to: outbox:events?headers=*,tokenId
      - transacted:
          steps:
            - to: "sql:INSERT INTO t VALUES (1)"
            - to: seda:kept?waitForTaskToComplete=Never
            - to: "file:{{data}}?fileName=${variable.secretSanta}-${exchangeProperty.tokenCount}"
      - to: seda:queue?durable=true&waitForTaskToComplete=Never
      - wireTap: direct:saga
      - aggregate:
          correlationExpression: { constant: one }
          aggregationStrategy: "#class:org.apache.camel.processor.aggregate.UseLatestAggregationStrategy"
          aggregationRepository: groups
          completionSize: 1
          steps: [setHeader: { name: store, constant: group }, to: "direct:look"]
      - claimCheck: { operation: Set, store: payloads }
      - claimCheck: { operation: Get, store: payloads }
      - setHeader: { name: store, constant: claim }
      - to: direct:look
- from:
    uri: direct:saga
    steps:
      - saga:
          name: parcel
          correlation: { header: tokenId }
          steps:
            - sagaStep: { name: first, steps: [log: first] }
            - sagaStep: { name: second, steps: [setHeader: { name: store, constant: saga }, to: "direct:look"] }
- from: { uri: "outbox:events", steps: [setHeader: { name: store, constant: event }, to: "direct:look"] }
- from: { uri: "seda:kept", steps: [setHeader: { name: store, constant: send }, to: "direct:look"] }
- from: { uri: "seda:queue?durable=true", steps: [setHeader: { name: store, constant: queue }, to: "direct:look"] }
- from:
    uri: platform-http:/replies/{tokenId}?idempotencyKeys=keys
    steps: [to: "direct:prepare"]
- from:
    uri: direct:look
    steps:
      - log: "SEEN ${header.store} body=${body}"
      - log: "SEEN ${header.store} parameters=${header.tokenId},${header.signatureRequired}"
      - log: "SEEN ${header.store} query=${header.CamelHttpQuery}"
      - log: "SEEN ${header.store} headers=${header.cookieFlavour},${header.X-Token-Id},${header.X-Tenant}"
      - log: "SEEN ${header.store} state=${exchangeProperty.tokenCount},${variable.secretSanta}"
      - log: "SEEN ${header.store} error=${exception.message}"
      - claimCheck: { operation: Pop, filter: body }
      - log: "SEEN ${header.store} stack=${body}"
      - claimCheck: { operation: Get, key: raw, filter: body }
      - marshal: { base64: {} }
      - log: "SEEN ${header.store} keyed=${body}"
      - doTry:
          steps: [to: "sql:SELECT :#Priority", log: "SEEN ${header.store} origin=route"]
          doCatch: [{ exception: [java.lang.Exception], steps: [log: "SEEN ${header.store} origin=wire"] }]
"""
BYTES = b"\x00\xff'\\\x80"
QUERY = "?signatureRequired=yes&access_token=hush1&password=hush2"
HEADERS = {"Authorization": "Bearer hush3", "Cookie": "s=hush4", "X-API-Key": "hush5", "X-Token-Id": "t7", "X-Tenant": "acme",
           "Priority": "u=1", "Content-Type": "application/octet-stream"}
PRICE = '{"price":1.10}'
WHOLE = {"body": PRICE, "parameters": "77,yes", "query": "signatureRequired=yes", "headers": "lemon,t7,acme", "state": "three,ada",
         "error": "declined", "stack": "pushed", "keyed": base64.b64encode(BYTES).decode(), "origin": "wire"}
# An event is a message to another system. What was put aside stays out of it.
SEND = {**WHOLE, "state": ",", "stack": PRICE, "keyed": base64.b64encode(PRICE.encode()).decode()}
EXPECTED = {"saga": WHOLE, "group": WHOLE, "queue": WHOLE, "send": WHOLE, "event": {**SEND, "parameters": "77,", "query": ""},
            "claim": {**WHOLE, "query": QUERY[1:]}}  # only its body was stored


class Stores(unittest.TestCase):
    maxDiff = None

    def test_each_store_keeps_its_part_of_a_message_and_no_credential(self):
        folder = pathlib.Path(self.enterContext(data_folder()))
        (folder / "routes.yaml").write_text(ROUTES)
        service = Service([PROGRAM, "run", folder / "routes.yaml", "-D", "drom.http.host=127.0.0.1", "-D", "drom.http.port={{port}}"],
                          str(folder))
        self.addCleanup(service.kill)
        service.until(lambda: service.request("POST", "/replies/0", "x")[0] == 200, "the routes run")

        self.assertEqual(service.request("POST", "/parcels/77" + QUERY, BYTES, HEADERS)[0], 200, service.log())
        replies = [service.request("POST", "/replies/77" + QUERY, BYTES, {**HEADERS, "Idempotency-Key": "k"}) for _ in range(2)]
        service.until(lambda: service.log().count(" origin=") == len(EXPECTED), "every store gives the message back")
        service.until((folder / "ada-three").exists, "the options of a stored send read a variable and a property")

        seen = {}
        for store, name, value in re.findall(r"SEEN (\w+) (\w+)=(.*)", service.log()):
            seen.setdefault(store, {})[name] = value.removesuffix(r"\x0d\n")
        self.assertEqual(seen, EXPECTED)
        self.assertEqual([(headers.get("Idempotent-Replayed"), headers["cookieFlavour"], body.decode()) for _, headers, body in replies],
                         [(None, "lemon", PRICE), ("true", "lemon", PRICE)])
        # The write-ahead log still has the rows that were deleted.
        stored = b"".join(file.read_bytes() for file in folder.glob("shop.db*"))
        database = sqlite3.connect(folder / "shop.db", timeout=30)
        self.addCleanup(database.close)
        for (headers,) in database.execute("SELECT headers FROM outbox_sends"):
            stored += base64.b64decode(json.loads(headers)["kept.drom.exact"]["$bytes"])
        self.assertIn(b"signatureRequired", stored)
        self.assertEqual(re.findall(rb"hush\d", stored), [])


if __name__ == "__main__":
    PROGRAM = sys.argv.pop()
    unittest.main()
