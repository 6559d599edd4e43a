"""The rules of the architecture: which layer can include which, and that the middle names no plugin."""

import re
from collections.abc import Collection, Iterator, Mapping

from lint_text import LITERAL, line_of

# Lowest first: a layer includes only itself and layers before it.
MIDDLE = ["base", "model", "expr", "machines", "config", "rt", "spi", "observe", "resilience",
          "net/stream", "net/http/wire", "net/http/client", "net/http/server",
          "credentials", "codec/xml", "net/amqp", "net/aws", "broker", "files", "login", "codec", "codec/protobuf", "sql",
          "outbox/machine", "outbox/table", "outbox/operate", "outbox/relay", "durable", "saga",
          "eip", "eip/steps", "engine", "dsl"]
PLUGINS = ["formats", "languages", "connectors", "rest"]
LAYERS = [*MIDDLE, *PLUGINS, "otel", "history", "admin", "app", "testing", "prove", "doctor", "app/cli"]
HIGHEST_LIBRARY = "saga"
PURE = {"machines": {"base", "machines"}, "outbox/machine": {"base", "machines", "outbox/machine"}}
# A library can use the name of the connector that is built on it.
OWN_NAMES = {"net": {"http", "amqp"}, "sql": {"sql"}, "outbox": {"outbox"}, "saga": {"saga"},
             "durable": {"dead-letters"}, "files": {"file"},
             "otel": {"http"}, "app": {"file"}, "testing": {"http", "log", "mock", "stub"},
             "app/cli": {"file", "http", "outbox", "seda"},  # URLs, and the stores that its commands are for
             "prove": {"log", "mock", "outbox", "saga", "seda", "sql"}}  # none is an outside system
# Also words of the middle: keys of the schema, placeholders, options of polling sources.
COMMON_WORDS = {"table", "bean", "language", "scheduler"}
NAMING_FILES = {"src/expr/outer_values.cpp": "the table of ${file:...}, which belongs to the simple language",
                "src/eip/steps/transform_data_type.cpp": "Camel's data type http:application-cloudevents",
                "src/app/builtin_kamelets.cpp": "data: the routes of Camel's kamelets",
                "src/app/json_fields.cpp": "a bean of those kamelets",
                "src/codec/registry_settings.cpp": "data: the settings of Confluent's clients",
                "src/app/cli/upgrade_hints.cpp": "data: what releases have changed"}
# These layers are about steps: they hold them, write them, or plan those of a saga. The others ask a step's traits or the route graph.
WITH_STEP_NAMES = {"eip", "eip/steps", "dsl", "saga", *PLUGINS}
STEP_NAMING_FILES = {"src/engine/catalog/catalog_names.cpp": "data: Camel's names, and what to use for each",
                     "src/app/cli/upgrade_hints.cpp": "data: what releases have changed",
                     "src/prove/remedy.cpp": "it writes the steps of a cure",
                     "src/expr/functions_change.cpp": "functions of the simple language"}


def layer_of(path: str) -> str | None:
    """The layer of a file; its top folder if that is no layer; None outside of the product."""
    match = re.match(r"(?:src|include/drom)/((\w+)/.*)", path)
    if not match:
        return None
    return max((layer for layer in LAYERS if match[1].startswith(layer + "/")), key=len, default=match[2])


def plugin_of(path: str) -> str | None:
    match = re.match(r"(?:src|include/drom)/((?:formats|languages|connectors)/\w+|rest)[/.]", path)
    return match[1] if match else None


def forbidden(path: str, target: str) -> str | None:
    """Why the file `path` must not include `target`."""
    layer, other = layer_of(path), layer_of(target)
    if layer is None or other is None or other not in LAYERS:
        return None
    if LAYERS.index(other) > LAYERS.index(layer):
        return f"{layer} includes {other}, which is a higher layer"
    if layer in PURE and other not in PURE[layer]:
        return f"a state machine includes {other}: it can use only base and machines"
    above_libraries = LAYERS.index(other) > LAYERS.index(HIGHEST_LIBRARY)
    if layer in PLUGINS and above_libraries and plugin_of(target) != plugin_of(path):
        return f"{plugin_of(path)} includes {plugin_of(target) or other}: a plugin uses only the libraries and the foundation"
    return None


def connector_names(files: Collection[str]) -> set[str]:
    return {match[1].replace("_", "-") for path in files if (match := re.match(r"src/connectors/(\w+)/", path))}


def step_names(files: Mapping[str, str]) -> set[str]:
    return {name for path, text in files.items() if path.startswith("src/") and not path.endswith("_test.cpp")
            for name in re.findall(r'StepInfo\{\s*(?:\.name = )?"(\w+)"', text)}


def check_step_names(path: str, text: str, steps: set[str]) -> Iterator[tuple[int, str, str]]:
    """Literals that are the name of a step. Outside the engine, a plain word such as "filter" counts only beside a `.name`."""
    layer = layer_of(path)
    if layer is None or layer in WITH_STEP_NAMES or path in STEP_NAMING_FILES:
        return
    for literal in LITERAL.finditer(text):
        compared = re.search(r"(?:\.|->)name [=!]= $", text[max(literal.start() - 12, 0):literal.start()])
        counts = layer in ("engine", "spi") or compared or not literal[0].islower()
        if counts and literal[0].startswith('"') and literal[0][1:-1] in steps:
            yield (line_of(text, literal.start()), "plugin-name",
                   f"{layer} names a step ({literal[0]}): ask StepTraits or the route graph")


def check_plugin_names(path: str, text: str, connectors: set[str]) -> Iterator[tuple[int, str, str]]:
    """Literals in the middle that begin as a connector's URIs or headers do. Examples of specs are exempt."""
    layer = layer_of(path)
    if layer is None or layer in PLUGINS or path in NAMING_FILES:
        return
    names = "|".join(sorted(connectors - COMMON_WORDS - OWN_NAMES.get(layer, OWN_NAMES.get(layer.partition("/")[0], set()))))
    if not names:
        return
    named = re.compile(rf'"(?:(?:{names})[.:]|Camel(?:{names.title().replace("-", "")})(?![a-z]))')
    for literal in LITERAL.finditer(text):
        found = named.match(literal[0])
        if found and not re.search(r"example =\s*$", text[max(literal.start() - 40, 0):literal.start()]):
            yield line_of(text, literal.start()), "plugin-name", f"{layer} names a connector ({found[0][1:]}): ask the registry"
