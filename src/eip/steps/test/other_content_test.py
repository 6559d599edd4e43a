"""A file that an inbox skips under the key of another one. Argument: the program `drom`."""
import sys
import unittest

from durable_nodes import Cluster, Node
from rig import until

PROGRAM = sys.argv.pop(1)
ROUTES = """
- beans: [{ name: seen, type: drom.memoryIdempotentRepository }]
- from: { uri: "file:{{in}}?delete=true&delay=20&initialDelay=0&readLock=none", steps: [to: "direct:once"] }
- from:
    uri: direct:once
    steps: [idempotentConsumer: { jq: 'header("CamelFileName")', idempotentRepository: seen, steps: [log: taken] }]
"""


class OtherContent(unittest.TestCase):
    def warnings_after(self, *contents):
        with Cluster(PROGRAM, "sqlite", ROUTES) as cluster:
            (folder := cluster.folder / "in").mkdir()
            node = Node(cluster, **{"in": folder})
            for content in contents:
                (cluster.folder / "new").write_text(content)
                (cluster.folder / "new").rename(folder / "orders")
                until(lambda: not (folder / "orders").exists(), "the file is taken")
            node.stop()
            return cluster.log().count("unsafe-combination/other-content")

    def test_the_same_content_is_a_duplicate(self):
        self.assertEqual(self.warnings_after("one", "one"), 0)

    def test_other_content_gets_a_warning(self):
        self.assertEqual(self.warnings_after("one", "two"), 1)


if __name__ == "__main__":
    unittest.main()
