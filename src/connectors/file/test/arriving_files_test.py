"""Files that are still being written, and folders that processes share. Argument: the program `drom`."""

import random
import os
import sys

from amqp_peer.case import GATE, PeerCase, main, route
from rig import Process

NOTE = {"log": "got ${file:name} <${body}>"}


class FolderCase(PeerCase):
    def source(self, folder="in", **options):
        (self.folder / folder).mkdir(exist_ok=True)
        return {"uri": f"file:{self.folder / folder}", "parameters": {"initialDelay": 0, "delay": 20, **options}}

    def put(self, name, content="x"):
        (self.folder / "part").write_text(content)
        (self.folder / "part").rename(self.folder / name)

    def names(self, folder="in"):
        return sorted(path.name for path in (self.folder / folder).glob("*") if path.is_file())

    def assert_quiet(self):
        self.assertNotRegex(self.drom.log(), " (warning|error) ")


class Writers(FolderCase):
    def test_a_file_is_taken_whole_and_also_when_it_is_empty(self):
        self.start(route(self.source(move="done", readLockCheckInterval=50), NOTE))
        with (self.folder / "in/a").open("w", buffering=1) as writer:
            writer.write("1\n")
            self.put("in/b", "")
            self.until_logged("got b <>")
            writer.write("2")
        self.drom.until(lambda: self.names("in/done") == ["a", "b"], "both files")
        self.assertEqual(self.drom.log().count("got a"), 1)
        self.assertRegex(self.drom.log(), r"got a <1\S*\s*2>")

    def test_one_poll_is_enough(self):
        sources = {"once": {"repeatCount": 1}, "rare": {"delay": "1h"}}
        routes = [route(self.source(name, readLockCheckInterval=50, **options), NOTE) for name, options in sources.items()]
        asked = route("platform-http:/ask", {"poll": {"uri": self.source("asked")["uri"], "timeout": 0}})
        for name in *sources, "asked":
            self.put(f"{name}/{name}")
        self.start(*routes, asked)
        self.assertEqual(self.post("/ask", "y", **{"Content-Type": "text/plain"}), (200, "x"))
        for name in sources:
            self.until_logged(f"got {name} <x>")
        self.assert_quiet()

    def test_the_options_of_the_lock_need_no_lock_beside_them(self):
        self.start(route(self.source(readLockMinAge="1h"), NOTE))
        self.assert_quiet()

    def test_a_stop_ends_the_wait(self):
        source = self.source(delay="2h", readLockCheckInterval="1h")
        self.put("in/a")
        self.start(route(source, NOTE))
        self.assertEqual((self.drom.terminate(), self.names()), (0, ["a"]))

    def test_a_moved_file_that_grows_is_reported(self):
        self.start(route(self.source(move="done", readLock="markerFile"), NOTE))
        self.put("in/replaced", "1")
        self.drom.until(lambda: self.names("in/done") == ["replaced"], "the first file")
        self.put("in/done/replaced", "the next delivery")
        with (self.folder / "part").open("w", buffering=1) as writer:
            writer.write("1\n")
            (self.folder / "part").rename(self.folder / "in/a")
            self.drom.until(lambda: "a" in self.names("in/done"), "the half file")
            writer.write("2\n")
        self.until_logged(f"'a' has grown, and the route has got only 2 bytes of it; it is kept as '{self.folder}/in/done/a'")
        self.assertIn("unsafe-combination/grown-file", self.drom.log())
        self.assertNotIn("'replaced' has grown", self.drom.log())

    def test_the_next_process_ends_a_delayed_deletion(self):
        source = self.source(delete=True, deleteDelay=1)
        self.put("in/.drom-handled-1-whole.wait", "1")
        self.put("in/.drom-handled-1-half.wait", "12")
        self.start(route(source, NOTE))
        self.until_logged("'half' has grown")
        self.drom.until(lambda: not self.names(), "an empty folder")
        self.assertEqual(self.names("in/.camel"), ["half"])
        self.assertNotIn("] got ", self.drom.log())

    def test_a_stop_deletes_only_what_has_rested_for_the_delay(self):
        (self.folder / "in").mkdir()
        self.put("in/.drom-handled-1-old.wait", "1")
        os.utime(self.folder / "in/.drom-handled-1-old.wait", (1, 1))
        self.put("in/.drom-handled-1-young.wait", "1")
        self.start(route(self.source(delete=True, deleteDelay="1h"), NOTE))
        self.drom.until(lambda: len(self.names()) == 1, "the deletion of the old file")
        self.assertEqual((self.drom.terminate(), self.names()), (0, [".drom-handled-1-young.wait"]))


class Processes(FolderCase):
    def start_two(self, *steps, **options):
        self.start(route(self.source(**options), *steps))
        ports = ["-Ddrom.http.host=127.0.0.1", "-Ddrom.http.port=0", "-Ddrom.management.port=0"]
        other = self.enterContext(Process([sys.argv[1], "run", self.folder / "routes.yaml", *ports], self.folder / "other.log"))
        other.until_match("running: ")
        return other

    def test_each_file_runs_once(self):
        chance = random.Random(919)
        other = self.start_two(NOTE, {"delay": {"constant": 10}}, readLock="changed", readLockCheckInterval=20, move="done")
        names = sorted(f"{chance.getrandbits(32):x}" for _ in range(60))
        for name in names:
            self.put(f"in/{name}", "x" * chance.randint(1, 50))
        self.drom.until(lambda: self.names("in/done") == names and not self.names(), "all files")
        log = self.drom.log() + other.log()
        self.assertEqual([log.count(f"got {name} ") for name in names], [1] * len(names))
        self.assertNotRegex(log, " (warning|error) ")

    def test_without_a_marker_the_log_tells_of_the_other(self):
        other = self.start_two(NOTE, GATE, readLockMarkerFile=False, readLock="changed", readLockCheckInterval=20, delete=True)
        self.put("in/a")
        other.until_match("got a")
        self.until_logged("got a")
        (self.folder / "in/a").unlink()  # as the other does at its end
        self.open_gate()
        self.until_logged("unsafe-combination/shared-file")


if __name__ == "__main__":
    main()
