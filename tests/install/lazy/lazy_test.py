"""Libraries are loaded on first use. Arguments: drom, the program of caller.cpp, the library of library.cpp."""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from ctypes.util import find_library
from pathlib import Path

PROGRAM, CALLER, LIBRARY = sys.argv[1:]
ROUTE = "- route: {from: {uri: 'timer:t', steps: [{to: '%s'}]}}"
BEAN = "- beans: [{name: db, type: %s, properties: {%s}}]\n" + ROUTE % "log:a"
USES = [  # the part, its library, a file that uses it
    ("kafka", "librdkafka.so.1", ROUTE % "kafka:a?brokers=localhost:1"),
    ("rabbitmq", "librabbitmq.so.4", ROUTE % "rabbitmq:a"),
    ("nats", find_library("nats") or "libnats.so", ROUTE % "nats:a?servers=localhost:1"),
    ("sftp", "libssh.so.4", ROUTE % "sftp:a@localhost:1/a"),
    ("smtps", "libcurl.so.4", ROUTE % "smtps:localhost:1?to=a@example.com"),
    ("jacksonXml", "libxml2.so.2", ROUTE % "dataformat:jacksonXml:marshal"),
    ("yaml", "libyaml-0.so.2", ROUTE % "dataformat:yaml:marshal"),
    ("zipFile", find_library("zip") or "libzip.so", ROUTE % "dataformat:zipFile:marshal"),
    ("https", "libssl.so.3", ROUTE % "https://localhost:1/"),
    ("webhook", "libcrypto.so.3", ROUTE % "webhook:http://localhost:1/?secret=whsec_YWJj&allowPrivateAddresses=true"),
    ("drom.sqlite", "libsqlite3.so.0", BEAN % ("drom.sqlite", "file: a.db")),
    ("drom.postgres", "libpq.so.5", BEAN % ("drom.postgres", "url: 'postgresql://localhost:1/a'")),
    ("drom.mysql", "libmariadb.so.3", BEAN % ("drom.mysql", "url: 'mysql://a@localhost:1/a'")),
    ("drom.sqlserver", "libodbc.so.2", BEAN % ("drom.sqlserver", "url: 'sqlserver://a@localhost:1/a'")),
    *((name, library, "- from: {uri: 'timer:t', steps: [setBody: {" + name + ": '1'}]}")
      for name, library in [("jq", "libjq.so.1"), ("lua", "liblua5.4.so.0"), ("xpath", "libxml2.so.2")]),
]


class LazyLibraries(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *command, **variables):
        """Libraries in the test's folder hide those of the system."""
        return subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=60,
                              env={**os.environ, "LD_LIBRARY_PATH": str(self.folder), **variables})

    def validate(self, text, *options, **variables):
        (self.folder / "a.yaml").write_text(text)
        return self.call(PROGRAM, "validate", "a.yaml", *options, **variables)

    def test_a_plain_route_loads_only_small_libraries(self):
        done = self.validate(ROUTE % "log:a", LD_DEBUG="libs")
        self.assertEqual(done.returncode, 0)
        loaded = set(re.findall(r"calling init: \S*/lib([^/]+)\.so", done.stderr))
        self.assertEqual(loaded - {"m", "z", "pcre2-8", "unistring", "brotlidec", "brotlicommon"}, {"c"})

    def test_an_unusable_library_is_an_error_at_the_place_that_needs_it(self):
        for part, library, text in USES:
            with self.subTest(part):
                if self.call(PROGRAM, "doc", part).returncode != 0:
                    self.skipTest("not in this build")
                self.assertEqual(self.validate(text).returncode, 0)
                for content in os.devnull, LIBRARY:  # no library; one that lacks the functions
                    shutil.copyfile(content, self.folder / library)
                    done = self.validate(text)
                    (self.folder / library).unlink()
                    self.assertEqual(done.returncode, 78, done)
                    self.assertIn("a.yaml:1:", done.stdout + done.stderr)
                    self.assertIn(f"needs the library {library}", done.stdout + done.stderr)

    @unittest.skipUnless(shutil.which("dpkg"), "no Debian")
    def test_the_error_names_the_package_that_has_the_library(self):
        (self.folder / "libssl.so.3").touch()
        done = self.validate(ROUTE % "https://localhost:1/")
        package, = re.findall(r"`sudo apt install (\S+)`", done.stdout + done.stderr)
        self.assertIn("/libssl.so.3\n", subprocess.check_output(["dpkg", "--listfiles", package], text=True))

    def test_stubs_and_the_schema_need_no_library(self):
        for _, library, _ in USES:
            (self.folder / library).touch()
        self.assertEqual(self.validate(ROUTE % "kafka:a", "--stub", "kafka").returncode, 0)
        self.assertEqual(self.call(PROGRAM, "schema").returncode, 0)

    def test_first_calls_from_many_threads_keep_their_arguments(self):
        shutil.copy(LIBRARY, self.folder)
        for _ in range(20):
            self.assertEqual(self.call(CALLER).stdout, "16")

    def test_a_first_call_without_the_library_names_it_and_exits(self):
        done = self.call(CALLER)
        self.assertEqual(done.returncode, 69)
        self.assertIn("digits needs the library liblazy_digits.so", done.stderr)


unittest.main(argv=sys.argv[:1])
