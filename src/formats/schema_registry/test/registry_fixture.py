"""A mock registry, Confluent's client for it, and routes that use it."""
import json
import os
import unittest
from pathlib import Path

from confluent_kafka.schema_registry import SchemaRegistryClient
from mock_registry import Registry
from service import Service, data_folder, free_port

PROGRAM = os.environ["DROM_PROGRAM"]


def record(name, /, **fields):
    """A field is its type, or a pair of its type and further attributes."""
    pairs = {key: kind if isinstance(kind, tuple) else (kind, {}) for key, kind in fields.items()}
    return {"type": "record", "name": name, "fields": [{"name": key, "type": kind} | more for key, (kind, more) in pairs.items()]}


def prefix(number):
    return number.to_bytes(5, "big")


ORDER = record("shop.Order", id="int", note="string")


class WithRegistry(unittest.TestCase):
    def setUp(self):
        self.registry = self.enterContext(Registry())
        self.client = SchemaRegistryClient({"url": self.registry.url})
        self.folder = Path(self.enterContext(data_folder()))

    def file(self, name, content, encoding="utf-8"):
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content, indent=1), encoding)
        return str(path)

    def run_routes(self, items):
        self.management = free_port()
        self.service = Service([PROGRAM, "run", self.file("routes.yaml", items), "-D", "drom.http.port={{port}}",
                                "-D", "drom.http.host=127.0.0.1", "--management-port", str(self.management)], str(self.folder))
        self.addCleanup(lambda service: self.assertEqual(service.terminate(), 0, service.log()), self.service)
