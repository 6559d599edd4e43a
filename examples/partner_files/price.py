"""The business rules. Gets one line of JSON for each order line, and answers with one."""
import json
import sys

BULK_COUNT = 100
BULK_PERCENT = 90


def priced(columns, cents):
    line = {name.lower(): value for name, value in columns.items()}  # the header can have capitals
    if cents is None:
        raise ValueError(f"there is no product {line['sku']}")
    count = int(line["count"])
    percent = BULK_PERCENT if count >= BULK_COUNT else 100
    return {"id": line["id"], "sku": line["sku"], "count": count, "total": count * cents * percent // 100}


for text in sys.stdin:
    message = json.loads(text)
    try:
        answer = {"body": priced(message["body"], message["headers"].get("cents"))}
    except (KeyError, TypeError, ValueError) as problem:
        answer = {"error": {"kind": "data", "message": f"{type(problem).__name__}: {problem}"}}
    print(json.dumps({"id": message["id"], **answer}), flush=True)
