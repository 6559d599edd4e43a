#!/usr/bin/env python3
"""sftp_test.py DROM [CASE...]: what sftp: has beyond the suite that it shares with file:, on OpenSSH."""
import os
import subprocess
import sys
import unittest

from amqp_peer.case import GATE, body, route, throw, when
from doctor import doctor, reading, sending
from seams import BEANS, aggregate, saga, split, transacted
from service import PATIENCE_S, free_port
from sftp_support import SftpCase, keys, need_server

LARGE = os.urandom(1_000_003) * 6
COPY = {"to": "file:{{data}}/got?fileExist=Override&forceWrites=false"}


class Logins(SftpCase):
    def examined(self, *endpoints):
        report = doctor(sys.argv[1], [sending(*({"to": {**one, "suppressWarnings": "other-side"}} for one in endpoints))])
        self.assertNotIn((keys() / "password").read_text().strip(), report.text)
        return report

    def test_keys_and_passwords_log_in(self):
        password = (keys() / "password").read_text().strip()
        locked = self.folder / "locked"
        locked.write_bytes((keys() / "user").read_bytes())
        locked.chmod(0o600)
        subprocess.run(["ssh-keygen", "-q", "-p", "-a", "1", "-N", "open sesame", "-f", locked], check=True, capture_output=True)
        (self.folder / "hosts").write_text(self.known_host())
        good = [self.sftp("a", privateKeyFile=None, password=password), self.sftp("b", "strict", password=password),
                self.sftp("c", privateKeyFile=None, privateKey=locked.read_text(), privateKeyPassphrase="open sesame"),
                self.sftp("d", knownHosts=None, knownHostsFile=str(self.folder / "hosts"))]
        self.assertEqual(self.examined(*good).expect().ok.count("the login works"), len(good))
        self.examined(self.sftp("a", privateKeyFile=None, password=password + "x"), self.sftp("b", "strict"),
                      self.sftp("c", privateKeyFile=str(locked)), self.sftp("d", privateKeyFile="missing")).expect(
            "E0702.*refuses the login of 'partner'", "refuses the login of 'strict'", "cannot be decoded", "'missing' is missing")

    def test_an_unknown_or_changed_host_key_gets_no_login(self):
        logins = (keys() / "log").read_text().count("Accepted")
        shown = subprocess.check_output(["ssh-keygen", "-l", "-f", keys() / "host.pub"], text=True).split()[1]
        other = f"[127.0.0.1]:{self.network.port} {(keys() / 'user.pub').read_text()}"
        for known, said in ((None, "is not in"), (other, "differs from")):
            self.assertIn(shown, self.examined(self.sftp(knownHosts=known)).expect(said).text)
        self.assertEqual((keys() / "log").read_text().count("Accepted"), logins)
        self.examined(self.sftp(knownHosts=None, strictHostKeyChecking="no")).expect("warning.*not verified")

    def test_doctor_tells_of_folders_and_changes_nothing(self):
        (self.remote / "closed").mkdir(mode=0o300)
        sources = [route(self.sftp(name, **options), {"log": "got"})
                   for name, options in (("", {}), ("new", {}), ("absent", {"autoCreate": False}), ("closed", {}))]
        report = doctor(sys.argv[1], [*sources, reading(f"sftp:a@127.0.0.1:{free_port()}/in")])
        report.expect("E0703.*absent", "E0702.*closed", "E0701.*cannot connect")
        self.assertRegex(report.ok, "(?s)can list the folder.*will be created")
        self.assertEqual(os.listdir(self.remote), ["closed"])
        (self.remote / "closed").rmdir()

    def test_mistakes_are_refused_and_a_dry_run_connects_nowhere(self):
        self.assertNotIn("sesame@", self.refused("has a password in it", reading("sftp://a:sesame@127.0.0.1/in")))
        self.refused("no user", reading("sftp:127.0.0.1/in"))
        self.refused("not a number", reading("sftp:a@127.0.0.1:in"))
        self.refused("preMove needs move or delete", reading("sftp:a@127.0.0.1/in?preMove=work"))
        self.start(route(self.sftp("in"), COPY), route("platform-http:/put", {"to": self.target()}), arguments=["--stub", "*"])
        self.assertLess(self.post("/put")[0], 300)
        self.assertEqual(self.network.connections, 0)


class Downloads(SftpCase):
    def test_files_stay_by_default_and_a_new_version_is_read(self):
        self.put("a", b"1")
        append = {"to": "file:{{data}}/got?fileExist=Append"}
        self.start(route(self.sftp(user="reader"), body("${body} ${header.CamelFileHost};"), append))
        self.until_files({"a": b"1 127.0.0.1;"}, self.folder / "got")
        self.put("a", b"22")
        self.until_files({"a": b"1 127.0.0.1;22 127.0.0.1;"}, self.folder / "got")
        self.assertEqual(self.files(), {"a": b"22"})

    def test_servers_with_other_habits_give_the_same_bytes(self):
        sent = {"large": LARGE, "block": LARGE[:261_120], "empty": b"", "grün ${x} *.csv": b"1", os.fsdecode(b"K\xf6ln"): b"2"}
        users = ("partner", "plain", "odd")
        for user in users:
            for name, content in sent.items():
                self.put(f"{user}/{name}", content)
            self.put(f"{user}/done/large", b"old")
        self.put("outside")
        self.start(*(route(self.sftp(user, user, move="done"), {"to": f"file:{{{{data}}}}/got/{user}?forceWrites=false"})
                     for user in users))
        self.until_files({f"{user}/done/{name}": content for user in users for name, content in sent.items()} | {"outside": b"x"})
        self.assertTrue(self.files(self.folder / "got") == {f"{user}/{name}": content for user in users for name, content in sent.items()})
        self.assertNotIn("WARN", self.drom.log().upper())

    def test_a_download_goes_on_where_its_connection_broke(self):
        self.put("large", LARGE)
        self.network.budget = len(LARGE) // 2
        self.start(route(self.sftp(delete=True, deleteDelay="1s", maxBodySize="1MB"), {"log": "begins"}, COPY))
        self.until_files({})
        self.assertTrue(self.files(self.folder / "got") == {"large": LARGE})
        self.assertEqual((self.network.connections, self.drom.log().count("begins")), (2, 1))

    def test_an_outage_in_a_download_does_not_fail_the_file(self):
        self.put("large", LARGE)
        self.network.budget, self.network.then = len(LARGE) // 2, self.network.go_down
        self.start(route(self.sftp(preMove="work", move="done", moveFailed="failed", retryDelay=1), COPY))
        self.until_logged("cannot connect")
        self.until_files({}, self.folder / "got")
        self.network.down = False
        self.until_files({"done/large": LARGE})
        self.assertTrue(self.files(self.folder / "got") == {"large": LARGE})

    def test_a_file_is_put_away_once_after_its_idle_connection_was_cut(self):
        self.put("a")
        self.start(route(self.sftp(delete=True, deleteDelay="1s"), {"log": "begins"}, GATE))
        self.until_logged("begins")
        self.network.cut()
        self.open_gate()
        self.until_files({})
        self.assertEqual(self.drom.log().count("begins"), 1)

    def test_a_streaming_split_and_poll_read_from_the_server(self):
        self.put("in/lines", "".join(f"Köln {number} {'.' * 2000}\n" for number in range(600)).encode("latin-1"))
        self.put("terms", b"ours")
        last = when("${exchangeProperty.CamelSplitComplete}", {"poll": self.sftp(fileName="terms", noop=True, idempotent=False)}, COPY)
        lines = {"split": {"tokenize": "\n", "streaming": True, "steps": [when("${body} startsWith 'Köln 599'", {"log": "last"}), last]}}
        self.start(route(self.sftp("in", delete=True, deleteDelay="1s", maxBodySize="1MB", charset="latin1"), lines))
        self.until_files({"terms": b"ours"})
        self.assertEqual((self.files(self.folder / "got"), self.drom.log().count("last")), ({"terms": b"ours"}, 1))


class Processes(SftpCase):
    def test_two_share_a_folder_and_take_over_from_a_dead_one(self):
        self.put("held")
        source = self.sftp(readLock="markerFile", readLockLease="4s", preMove="work", delete=True)
        source["suppressWarnings"] = "unsafe-combination/partial-file"  # put() renames complete files
        note = {"to": "file:{{data}}/got?fileName=${file:name}-${uuid}&forceWrites=false"}
        stuck = self.start(route(source, {"log": "begins"}, GATE))
        self.until_logged("begins")
        for _ in range(2):
            self.start(route(source, note))
        names = [f"file{number}" for number in range(60)]
        for name in names:
            self.put(name)
        marker, times = self.remote / "held.camelLock", set()
        self.drom.until(lambda: times.add(int(marker.stat().st_mtime)) or len(times) > 6, "renewals for more than a lease")
        self.drom.until(lambda: set(self.files()) == {"held.camelLock", "work/held"}, "only the held file")
        stuck.kill()
        self.until_files({})
        self.assertCountEqual([name.split("-")[0] for name in self.files(self.folder / "got")], [*names, "held"])


class Uploads(SftpCase):
    def test_an_upload_replaces_a_file_on_any_server(self):
        users = ("partner", "plain", "odd")
        self.start(*(route(f"platform-http:/{user}", {"to": self.target(user, user, fileName="a")}) for user in users),
                   route("platform-http:/keep", {"to": self.target("odd", "odd", fileName="a", fileExist="Fail")}),
                   route("platform-http:/denied", {"to": self.target("odd", "reader", fileName="a")}))
        for content in ("old", "new"):
            self.assertEqual([self.post("/" + user, content)[0] for user in users], [200] * len(users))
        self.assertGreaterEqual(min(self.post("/keep")[0], self.post("/denied")[0]), 400)
        self.assertIn("Permission denied", self.drom.log())
        self.assertEqual(self.files(), {f"{user}/a": b"new" for user in users})

    def test_a_broken_upload_leaves_the_old_file_and_its_repeat_nothing_else(self):
        self.put("large", b"old")
        self.put("large", LARGE, self.folder / "out")
        self.network.budget, self.network.then = len(LARGE) // 2, self.network.go_down
        source = "file:{{data}}/out?initialDelay=0&delay=20&retryDelay=1&delete=true&moveFailed=failed&maxBodySize=1MB"
        self.start(route(source, {"to": self.target()}))
        self.until_logged("is lost")
        self.assertEqual({name: content for name, content in self.files().items() if name[0] != "."}, {"large": b"old"})
        self.network.down = False
        self.until_files({}, self.folder / "out")
        self.assertTrue(self.files() == {"large": LARGE})

    def test_a_cut_while_idle_costs_nothing_and_a_silent_server_is_an_error(self):
        self.start(route("platform-http:/put", {"to": self.target(fileName="${body}")}),
                   route("platform-http:/hasty", {"to": self.target(fileName="${body}", soTimeout="500ms", connectTimeout="500ms")}))
        self.assertEqual(self.post("/put", "a")[0], 200)
        self.network.cut()
        self.assertEqual(self.post("/put", "b")[0], 200)
        self.drom.until(lambda: self.post("/hasty", "c")[0] == 200, "a connection")
        self.network.silent = True
        self.assertEqual(self.post("/hasty", "d")[0], 503)
        self.network.silent = False
        self.drom.until(lambda: self.post("/hasty", "e")[0] == 200, "a new connection")
        self.assertEqual(sorted(self.files()), ["a", "b", "c", "e"])
        self.assertEqual(self.drom.terminate(), 0)

    def test_a_copy_to_the_same_path_on_this_machine_is_no_change_of_the_file(self):
        self.put("a")
        self.start(route(self.sftp(delete=True, deleteDelay="1s"), {"log": "begins"}, {"to": f"file:{self.remote}?fileExist=Ignore"}))
        self.until_files({})
        self.assertEqual(self.drom.log().count("begins"), 1)

    def test_a_route_can_rewrite_its_own_file(self):
        self.put("a")
        self.start(route(self.sftp(move="done"), body("${body}!"), {"to": self.target()}))
        self.until_files({"done/a": b"x!"})


class Blocks(SftpCase):
    def test_each_call_inside_other_steps_makes_one_file(self):
        options = self.target(knownHosts=None, knownHostsFile=str(self.folder / "hosts"))
        (self.folder / "hosts").write_text(self.known_host())
        target = options["uri"] + "?" + "&".join(f"{name}={value}" for name, value in options["parameters"].items())
        send = {"to": target}
        named = [{"setHeader": {"name": "CamelFileName", "constant": "sub/named"}}, transacted(send)]
        table = [("rollback", "never", [transacted(send, throw())], []),
                 ("twice", "t", [transacted(send, send)], ["t", "t"]),
                 ("named", "n", named, ["n"]),
                 ("split", "x,x,y", [split(send)], ["x", "x", "y"]),
                 ("captured", "u,u,v", [transacted(split(send))], ["u", "u", "v"]),
                 ("saga", "s", [saga("undone", {"action": target, "compensation": target}, {"action": "direct:fail"})], ["s", "s"]),
                 ("aggregate", "g,h", [split(aggregate({"marshal": {"json": {}}}, send))], ['["g","h"]']),
                 ("dead", "d,d,e", [split(throw())], ["d", "d", "e"]),
                 ("again", "p,q", [{"to": "outbox:again?key=k"}], ["p", "q", "end"])]
        routes = {path: route("platform-http:/" + path, {"setExchangePattern": "InOnly"}, *steps) for path, _, steps, _ in table}
        routes["dead"] = {"route": {"errorHandler": {"deadLetterChannel": {"deadLetterUri": target}}, **routes["dead"]}}
        once = when("${variable.global:failed} == null", {"setVariable": {"name": "global:failed", "constant": "x"}}, throw("transient"))
        relay = route("outbox:again?initialDelay=10ms", split(send), once, body("end"), send)
        self.start(BEANS, route("direct:fail", throw()), relay, *routes.values())
        wanted = []
        for path, content, _, expected in table:
            self.post("/" + path, content, **{"Content-Type": "text/plain"})
            wanted = sorted(wanted + [text.encode() for text in expected])
            self.drom.until(lambda wanted=wanted: sorted(self.files().values()) == wanted, f"the files of {path}")
        self.drom.until(lambda: "sub/named" in self.files(), "the name that a step has set")

    def test_prove_tells_a_repeatable_upload_from_an_append(self):
        (self.folder / "routes_test.yaml").write_text("""routes: routes.yaml
tests:
  - name: a file goes on
    do: [send: {to: "sftp://a@127.0.0.1:1/in", body: a, headers: {CamelFileName: a}}]
""")
        for options, code in (("", 0), ("?fileName=all&fileExist=Append", 1)):
            self.write([route("sftp://a@127.0.0.1:1/in?delete=true", {"to": "sftp://a@127.0.0.1:1/out" + options})])
            ran = subprocess.run([sys.argv[1], "prove", self.folder], capture_output=True, text=True, timeout=PATIENCE_S, check=False)
            self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)


if __name__ == "__main__":
    need_server()
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]])
