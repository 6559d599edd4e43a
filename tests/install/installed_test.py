"""The installed pages, and the libraries that programs of users load. Arguments: the folder of the test install_consumer,
and `lazy` if its programs load libraries on first use."""
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(SOURCE / "tests/docs"))
from pages import broken_links, prose  # noqa: E402

WORK = Path(sys.argv[1])
DOC = WORK / "prefix/share/doc/dromedary"
CLIENTS = {"sqlite3", "ssl", "pq", "mariadb", "odbc", "rdkafka", "rabbitmq", "hiredis", "nats", "qpid-proton", "grpc", "xml2", "jq",
           "lua5.4", "zip", "ssh"}


def clients(maps):
    return CLIENTS & set(re.findall(r"/lib([^/\s]+)\.so", maps))


class Pages(unittest.TestCase):
    def test_links_anchors_and_pictures_resolve(self):
        pages = list(DOC.rglob("*.md"))
        self.assertGreater(len(pages), 100)
        broken = [(page, link) for page in pages for link in broken_links(page)]
        broken += [(page, link) for page in pages for link in re.findall(r'<(?:img|a) [^>]*(?:src|href)="([\w./-]+)["#]', prose(page))
                   if not (page.parent / link).exists()]
        self.assertEqual(broken, [])

    def test_what_a_user_copies_is_complete(self):
        wanted = "examples", "docs", "packaging/helm", "packaging/monitoring", "compose.yaml", "SECURITY.md"
        listed = subprocess.run(["git", "-C", SOURCE, "ls-files", "-z", *wanted], capture_output=True, text=True, check=False)
        if listed.returncode != 0:
            self.skipTest("the source is no git repository")
        files = [file for file in listed.stdout.split("\0") if (SOURCE / file).is_file()]
        self.assertIn("docs/reference/routes.schema.json", files)
        self.assertEqual([file for file in files if not (DOC / file).is_file()], [])


@unittest.skipUnless("lazy" in sys.argv[2:], "this build links all libraries")
class Libraries(unittest.TestCase):
    def own(self, program):
        return clients(subprocess.check_output([WORK / "readme/clients" / program], text=True, timeout=60))

    def test_the_quickstart_has_loaded_only_sqlite_when_it_listens(self):
        command = WORK / "quickstart_cpp/quickstart_cpp", "-D", "port=0", "-D", "drom.http.host=127.0.0.1", "-D", "data=."
        with tempfile.TemporaryDirectory() as folder, subprocess.Popen(command, cwd=folder, stderr=subprocess.PIPE, text=True) as program:
            try:
                self.assertTrue(any("listening on" in line for line in program.stderr))
                self.assertEqual(clients(Path(f"/proc/{program.pid}/maps").read_text()), {"sqlite3"})
            finally:
                program.kill()

    def test_a_program_calls_clients_that_it_does_not_name_to_cmake(self):
        self.assertEqual(self.own("names_no_client"), {"sqlite3", "pq", "ssl"})

    def test_a_shared_library_does_so(self):
        self.assertEqual(self.own("through_library"), {"sqlite3", "pq", "ssl"})

    def test_a_program_with_its_own_sqlite_gets_no_second_one(self):
        self.assertEqual(self.own("brings_sqlite"), {"pq", "ssl"})

    def test_nor_does_one_with_a_shared_copy_of_another_name(self):
        self.assertEqual(self.own("brings_cipher"), {"pq", "ssl"})


class Symbols(unittest.TestCase):
    def test_the_library_defines_only_its_own_names_and_those_of_asio(self):
        listed = subprocess.check_output(["nm", "--defined-only", "--extern-only", WORK / "prefix/lib/libdrom.a"], text=True,
                                         stderr=subprocess.DEVNULL)
        strong = re.findall(r"^\w+ [TDBR] (.*)", listed, re.MULTILINE)
        self.assertGreater(len(strong), 1000)
        self.assertEqual([name for name in strong if not re.search(r"drom|boost_asio|5boost(4asio|5beast)", name)], [])


unittest.main(argv=sys.argv[:1])
