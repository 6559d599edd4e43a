"""The messages of the workloads. `number` is any text that may stand for a number, such as an expression."""
import json


def items(count: int) -> list[dict[str, str | int]]:
    return [{"sku": f"{n:x}", "n": n % 10 + 1, "price": 10 + n % 50} for n in range(count)]


def order_json(number: str, count: int = 10) -> str:
    return f'{{"id":{number},"customer":"ada","items":{json.dumps(items(count), separators=(",", ":"))}}}'


def order_xml(number: str) -> str:
    lines = "".join(f'<item sku="{item["sku"]}"><n>{item["n"]}</n><price>{item["price"]}</price></item>' for item in items(10))
    return f'<order id="{number}"><customer>ada</customer>{lines}</order>'


def invoice_json() -> str:
    lines = [{"sku": item["sku"], "n": item["n"]} for item in items(10)]
    return json.dumps({"customer": "ada", "total": 120, "items": lines}, separators=(",", ":"))


def customers_csv() -> str:
    return "id,customer,city,n,price\n" + "".join(f'{n},customer {n},"Town, North",{n % 10 + 1},{n + 10}.50\n' for n in range(1, 21))
