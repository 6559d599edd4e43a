"""Writes and runs routes for the cases beside this file."""
import json
import os
import pathlib
import re
import subprocess
import unittest
import urllib.parse

from rig import until_equal
from service import PATIENCE_S, Service, data_folder

for variable in [name for name in os.environ if name.startswith("AWS_") or name.lower().endswith("_proxy")]:
    del os.environ[variable]
os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull, AWS_SHARED_CREDENTIALS_FILE=os.devnull)
PROGRAM = os.environ["DROM_PROGRAM"]
MEGABYTE = 1 << 20
FAST = {"initialDelay": 0, "delay": 20, "retryDelay": 20}
KEY = "${header.CamelAwsS3Key}"
FAIL = {"throwException": {"exceptionType": "data", "message": "no"}}
DATABASE = {"beans": [{"name": "db", "type": "drom.sqlite", "properties": {
    "file": "{{data}}/db", "init": "CREATE TABLE IF NOT EXISTS t (x TEXT)"}}]}


def route(source, *steps):
    return {"from": ({"uri": source} if isinstance(source, str) else source) | {"steps": steps}}


def served(path, *steps):
    """Replies with the body, or with the text of the error."""
    catch = {"exception": ["java.lang.Exception"], "steps": [{"setBody": {"simple": "failed: ${exception.message}"}}]}
    return route(f"platform-http:/{path}?maxBodySize=16MB", {"doTry": {"steps": steps, "doCatch": [catch]}})


def header(name, simple):
    return {"setHeader": {"name": name, "simple": simple}}


def body(simple):
    return {"setBody": {"simple": simple}}


def when(simple, *steps):
    return {"filter": {"simple": simple, "steps": steps}}


def seen(simple):
    return {"log": f"seen <{simple}>"}


class Drom(Service):
    def post(self, path, content="", **parameters):
        query = urllib.parse.urlencode(parameters)
        return self.request("POST", f"/{path}?{query}", content, {"Content-Type": "text/plain"})[2].decode(errors="replace")

    def seen(self):
        return re.findall(r"seen <(.*)>", self.log())

    def most_memory(self):
        return int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{self.process.pid}/status").read_text())[1]) * 1024


class Case(unittest.TestCase):
    """A subclass sets `url` and `bucket`."""
    maxDiff = None

    def setUp(self):
        self.folder, self.programs = pathlib.Path(self.enterContext(data_folder())), []

    def access(self):
        return {"region": "us-east-1", "accessKey": "test", "secretKey": "secret", "overrideEndpoint": True,
                "uriEndpointOverride": self.url}

    def s3(self, bucket=None, **options):
        return {"uri": f"aws2-s3:{bucket or self.bucket}", "parameters": self.access() | options}

    def source(self, **options):
        return self.s3(**FAST | options)

    def to(self, **options):
        return {"to": self.s3(**options)}

    def write(self, items, name="0"):
        file = self.folder / name / "routes.yaml"
        file.parent.mkdir(exist_ok=True)
        file.write_text(json.dumps(items, indent=1))
        return file

    def start(self, *items, arguments=()):
        file = self.write([route("platform-http:/up", {"log": "up"}), *items], str(len(self.programs)))
        drom = Drom([PROGRAM, "run", file, "-D", "drom.http.port={{port}}", *arguments], file.parent)
        self.addCleanup(drom.kill)
        self.programs.append(drom)
        return drom

    def drom(self, verb, *items):
        done = subprocess.run([PROGRAM, verb, self.write(items)], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
        return done.returncode, done.stdout + done.stderr

    def until(self, look, expected=True):
        until_equal(look, expected, pause=0.05)
