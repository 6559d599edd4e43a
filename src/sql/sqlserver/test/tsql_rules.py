"""Parses T-SQL with Microsoft's ScriptDom, and finds what SQL Server 2016 SP1 refuses although its grammar and Babelfish take it."""
import json
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from microsoft import HERE, installed

Node = dict[str, Any]

AGGREGATES = {"count", "count_big", "max", "min", "sum"}
# Add a function when Microsoft's reference says that SQL Server 2016 has it.
FUNCTIONS = AGGREGATES | set("""
    abs charindex checksum col_name columnproperty concat databasepropertyex datalength dateadd datediff_big db_name dm_exec_sql_text
    error_number has_perms_by_name hashbytes len lower newid object_definition object_id object_name object_schema_name power quotename
    replace schema_id schema_name serverproperty substring switchoffset sysdatetimeoffset sysutcdatetime todatetimeoffset upper
    user_name year""".split())
KEY_BYTES = {"Int": 4, "BigInt": 8, "DateTime2": 8, "DateTimeOffset": 10, "UniqueIdentifier": 16}
BYTES_PER_UNIT = {"NVarChar": 2, "VarChar": 1, "VarBinary": 1}


def nodes(tree: Any, *kinds: str) -> Iterator[Node]:
    if isinstance(tree, dict) and tree["is"] in kinds:
        yield tree
    if isinstance(tree, dict | list):
        for inner in tree.values() if isinstance(tree, dict) else tree:
            yield from nodes(inner, *kinds)


def bare(node: Node) -> Node:
    return bare(node["Expression"]) if node["is"] == "ParenthesisExpression" else node


def is_null(node: Node) -> bool:
    return bool(bare(node)["is"] == "NullLiteral")


def key_bytes(column: Node) -> int:
    if "DataType" not in column:
        return 8  # computed: a length or a bucket
    kind = column["DataType"]["SqlDataTypeOption"]
    if kind in KEY_BYTES:
        return KEY_BYTES[kind]
    size = column["DataType"]["Parameters"][0]["Value"]
    return BYTES_PER_UNIT[kind] * (2**30 if size.lower() == "max" else int(size))


def long_keys(table: Node, indexes: list[Node]) -> Iterator[str]:
    columns = {one["ColumnIdentifier"]: one for one in table["Definition"]["ColumnDefinitions"]}
    keys = [(key, [name]) for name, one in columns.items() for key in nodes(one, "UniqueConstraintDefinition")]
    for key in [*nodes(table["Definition"], "UniqueConstraintDefinition", "IndexDefinition"), *indexes]:
        keys.append((key, [one["Column"]["MultiPartIdentifier"][-1] for one in key.get("Columns", [])]))
    for key, names in keys:
        kind = key.get("IndexType", {}).get("IndexTypeKind", "Clustered" if "IsPrimaryKey" in key or "Clustered" in key else "")
        if (size := sum(key_bytes(columns[name]) for name in names)) > (900 if kind == "Clustered" else 1700):
            yield f"the key ({', '.join(names)}) has {size} bytes"


def first_query(query: Node) -> Node:
    inner = query.get("FirstQueryExpression") or query.get("QueryExpression")
    return first_query(inner) if inner else query


def column_name(element: Node) -> str | None:
    if "ColumnName" in element:
        return str(element["ColumnName"]["Value"])
    value = bare(element["Expression"])
    return value["MultiPartIdentifier"][-1] if value["is"] == "ColumnReferenceExpression" else None


def query_faults(node: Node, numbers: Sequence[int | None]) -> Iterator[str]:
    match node["is"]:
        case "OffsetClause" if "FetchExpression" in node:
            count = bare(node["FetchExpression"])
            if count.get("Value") == "0" or ("Name" in count and numbers[int(count["Name"][2:]) - 1] == 0):
                yield "FETCH NEXT 0"
        case "OrderByClause":
            keys = [bare(one["Expression"]) for one in node["OrderByElements"]]
            if any(key["is"] in ("NullLiteral", "StringLiteral", "VariableReference") for key in keys):
                yield "ORDER BY a constant"
            if any(keys.count(key) > 1 for key in keys):
                yield "ORDER BY a column twice"
        case "QueryDerivedTable" | "CommonTableExpression" if "Columns" not in node:
            names = [column_name(one) for one in first_query(node)["SelectElements"] if "Expression" in one]
            if None in names or len(set(names)) < len(names):
                yield "a column of a derived table without a name of its own"
        case "InlineDerivedTable" if "Columns" not in node:
            yield "a column of a derived table without a name of its own"
        case "InlineDerivedTable" | "ValuesInsertSource" if len(node.get("RowValues", [])) > 1000:
            yield "more than 1000 rows in VALUES"
        case "OutputClause":
            yield "OUTPUT without INTO, which a trigger forbids"


def expression_faults(node: Node) -> Iterator[str]:
    match node["is"]:
        case "FunctionCall":
            name, arguments = node["FunctionName"].lower(), node.get("Parameters", [])
            if name not in FUNCTIONS:
                yield f"the unknown function {name}"
            if name in AGGREGATES and any(nodes(arguments, "ScalarSubquery")):
                yield "an aggregate over a subquery"
            if name in AGGREGATES | {"checksum", "hashbytes", "substring"} and any(map(is_null, arguments)):
                yield f"{name} of a NULL without a type"
        case "SchemaObjectFunctionTableReference" if node["SchemaObject"][-1].lower() not in FUNCTIONS:
            yield f"the unknown function {node['SchemaObject'][-1]}"
        case "GlobalFunctionTableReference":
            yield f"the unknown function {node['Name'].lower()}"
        case "SearchedCaseExpression" | "SimpleCaseExpression":
            results = [one["ThenExpression"] for one in node["WhenClauses"]] + [node.get("ElseExpression", {"is": "NullLiteral"})]
            if all(map(is_null, results)):
                yield "CASE with only NULL"
        case "CoalesceExpression" if all(map(is_null, node["Expressions"])):
            yield "COALESCE with only NULL"
        case "NullIfExpression" if is_null(node["FirstExpression"]):
            yield "NULLIF of NULL"


def null_columns(seen: list[Node]) -> Iterator[str]:
    """A derived table's column of NULL is an int, to which a text beside it is converted."""
    nulls = [[table["Alias"], column_name(one)] for table in seen if table["is"] == "QueryDerivedTable"
             for one in table["QueryExpression"].get("SelectElements", []) if "Expression" in one and is_null(one["Expression"])]
    operands = (node[side] for node in seen if nulls and "SecondExpression" in node for side in ("FirstExpression", "SecondExpression"))
    yield from {f"{'.'.join(name)} is a NULL without a type" for one in operands if (name := one.get("MultiPartIdentifier")) in nulls}


def faults(line: str, numbers: Sequence[int | None]) -> list[str]:
    seen: list[Node] = []

    def note(node: Node) -> Node:
        seen.append(node)
        return node

    if isinstance(tree := json.loads(line, object_hook=note), str):
        return [tree]
    out = [fault for node in seen for fault in (*query_faults(node, numbers), *expression_faults(node))]
    out += null_columns(seen)
    indexes = [node for node in seen if node["is"] == "CreateIndexStatement"]
    for table in (node for node in seen if node["is"] == "CreateTableStatement"):
        out += long_keys(table, [index for index in indexes if index["OnName"] == table["SchemaObjectName"]])
    return out + ["more than 2100 parameters"] * (len(numbers) + 3 > 2100)  # sp_prepexec takes three


def check(batches: dict[str, Sequence[int | None]]) -> dict[str, list[str]]:
    """The faults of each batch. Its list has the value of each parameter that is an integer."""
    folder = installed("mssqlcli/mssqltoolsservice/bin")
    with tempfile.TemporaryDirectory() as work:
        for name in "netstandard.dll", "Microsoft.SqlServer.TransactSql.ScriptDom.dll":  # Mono cannot load the others
            Path(work, name).symlink_to(folder / name)
        subprocess.run(["mcs", f"-out:{work}/Parse.exe", HERE / "Parse.cs"], check=True)
        trees = subprocess.check_output(["mono", f"{work}/Parse.exe", work], input="".join(text + "\0" for text in batches), text=True)
    return {text: faults(line, numbers) for (text, numbers), line in zip(batches.items(), trees.split("\n")[:-1], strict=True)}
