#!/usr/bin/env python3
"""sftp_habits_test.py DROM [CASE...]: sftp: on servers that are no POSIX disk. Each user names habits of odd_server.py."""
import importlib
import logging
import os
import socket
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from amqp_peer.case import GATE, route, throw, trying, when
from doctor import doctor, sending
from sftp_support import SftpCase, keys, need_server
from with_packages import add_packages

add_packages(Path(__file__).with_name("requirements.txt"))
paramiko = importlib.import_module("paramiko")

SENT = {"small": b"id,cents\n1,250\n", "large": os.urandom(1_200_000)}
COPY = {"to": "file:{{data}}/got?fileExist=Override&forceWrites=false"}
NOTE = {"log": "handled ${file:name};"}
OUTAGE = when("${variable.global:open} == null", throw("transient"))


class HabitCase(SftpCase):
    def send(self, folder="."):
        for name, content in SENT.items():
            self.put(f"{folder}/{name}", content)

    def downloads(self, name):
        return (keys() / "home/downloads").read_text(errors="replace").splitlines().count(str(self.remote / name))

    def runs(self):
        return [self.drom.log().count(f"handled {name};") for name in SENT]


class Mailboxes(HabitCase):
    def saved(self):
        return {name.split("/")[1]: content for name, content in self.files(self.folder / "kept").items() if "/.drom-" not in name}

    def test_a_file_that_is_gone_after_its_download_is_delivered(self):
        self.send()
        self.start(route(self.sftp(user="mailbox", move="done"), COPY, COPY, NOTE))
        self.until_files(SENT, self.folder / "got")
        self.drom.until(lambda: self.runs() == [1, 1], "both routes")
        self.assertNotIn("WARN", self.drom.log().upper())

    def test_it_outlasts_an_outage_and_the_next_file_of_its_name(self):
        self.send()
        source = self.sftp(user="mailbox", delete=True, readLock="none", localWorkDirectory="{{data}}/kept", retryDelay=1,
                           maximumRetryDelay=50)
        self.start(route(source, OUTAGE, {"to": "file:{{data}}/got?fileExist=Append"}))
        self.drom.until(lambda: self.saved() == SENT, "the saved files")
        self.put("small", b"next")
        self.open_gate()
        self.until_files(SENT | {"small": SENT["small"] + b"next"}, self.folder / "got")
        self.drom.until(lambda: not os.listdir(self.folder / "kept"), "no copy is left")

    def test_a_bad_one_stays_in_the_state_folder(self):
        self.send()
        os.environ["DROM_STATE_DIR"] = str(self.folder / "state")
        self.addCleanup(os.environ.pop, "DROM_STATE_DIR")
        self.start(route(self.sftp(user="mailbox", move="done", moveFailed="failed"), throw()))
        self.drom.until(lambda: self.drom.log().count("in place of moveFailed") == 2, "both warnings")
        self.assertTrue({path.name: path.read_bytes() for path in self.folder.glob("state/drom-saved-*/*")} == SENT)

    def test_one_whose_download_breaks_off_is_reported(self):
        self.put("a")
        self.start(route(self.sftp(user="breaking"), NOTE))
        self.until_logged("the download broke off, and the server no longer has the file")

    def test_without_times_the_next_file_of_its_name_and_size_is_read(self):
        self.start(route(self.sftp(user="mailbox-timeless"), {"log": "got ${body}"}))
        for day in "1", "2":
            self.put("a", day.encode())
            self.until_logged("got " + day)

    def test_a_file_that_its_sender_renames_during_the_download_runs_once(self):
        self.put("a.part")
        self.start(route(self.sftp(user="renaming", move="done"), NOTE))
        self.until_files({"done/a": b"x"})
        self.assertEqual(self.drom.log().count("handled "), 1)

    def test_one_without_a_copy_is_reported(self):
        self.put("large", SENT["large"])
        self.start(route(self.sftp(user="mailbox", maxBodySize="1MB"), throw()))
        self.until_logged("there is no copy")


class Restarts(HabitCase):
    def mailbox(self):
        return self.sftp(user="mailbox", localWorkDirectory="{{data}}/kept", readLockCheckInterval=20)

    def test_a_download_outlasts_a_kill(self):
        for name, content in SENT.items():
            self.put(name, content)
            self.start(route(self.mailbox(), {"log": "began ${file:name};"}, GATE, COPY))
            self.until_logged(f"began {name};")
            self.drom.kill()
            self.assertEqual(self.files(), {})
            self.start(route(self.mailbox(), COPY))
            self.drom.until(lambda name=name: self.files(self.folder / "got").get(name) == SENT[name], name)
            self.drom.until(lambda: not os.listdir(self.folder / "kept"), "no copy is left")
            self.drom.kill()

    def test_a_file_that_the_server_keeps_runs_once_after_a_kill(self):
        self.put("small")
        source = self.sftp(localWorkDirectory="{{data}}/kept", readLockCheckInterval=20)
        self.start(route(source, {"log": "began;"}, GATE))
        self.until_logged("began;")
        self.drom.kill()
        self.start(route(source, NOTE))
        self.drom.until(lambda: self.runs()[0] and not os.listdir(self.folder / "kept"), "no copy is left")
        self.assertNotIn("an earlier process", self.drom.log())

    def test_an_upload_that_goes_on_is_not_deleted(self):
        self.put("half", b"1")
        self.put("whole", b"1")
        with (self.remote / "half").open("ab", buffering=0) as upload:
            self.start(route(self.sftp(delete=True, readLockCheckInterval=20), NOTE))
            self.until_files({".drom-handled-1-half.wait": b"1", ".drom-handled-1-whole.wait": b"1"})
            upload.write(b"2")
        self.assertEqual(self.drom.terminate(), 0)
        self.assertEqual(self.files(), {".camel/half": b"12", ".drom-handled-1-whole.wait": b"1"})
        self.assertIn("'half' has grown", self.drom.log())


class Sources(HabitCase):
    def test_each_file_runs_once_and_is_put_away(self):
        cases = {user: self.sftp(user, user, move="done") for user in ("vague", "shy", "statless", "copying", "touching", "timeless")}
        cases["renamed"] = self.sftp("renamed", "copying", move="done", readLock="rename")
        cases["marked"] = self.sftp("marked", "vague-shy-careless-copying", move="done", preMove="work")
        for folder in cases:
            self.send(folder)
        self.send("unread")
        self.start(route(self.sftp("unread", "shy", move="done"), NOTE),
                   *(route(source, {"to": f"file:{{{{data}}}}/got/{folder}?fileExist=Append&forceWrites=false"})
                     for folder, source in cases.items()))
        self.until_files({f"{folder}/done/{name}": content for folder in [*cases, "unread"] for name, content in SENT.items()})
        copies = {f"{folder}/{name}": content for folder in cases for name, content in SENT.items()}
        self.assertTrue(self.files(self.folder / "got") == copies)
        self.assertEqual(self.runs(), [1, 1])
        self.assertNotIn("WARN", self.drom.log().upper())

    def test_a_file_without_a_local_copy_runs_once_where_a_rename_sets_its_time(self):
        self.send()
        self.start(route(self.sftp(user="copying", move="done", maxBodySize="1MB"), COPY, NOTE))
        self.until_files({f"done/{name}": content for name, content in SENT.items()})
        self.assertEqual(self.runs(), [1, 1])

    def test_a_large_file_that_is_replaced_by_one_of_its_size_is_read_again(self):
        self.put("large", SENT["large"])
        os.utime(self.remote / "large", (1000, 1000))
        self.start(route(self.sftp(delete=True, readLock="none"), COPY, NOTE, GATE))
        self.until_logged("handled large")
        self.put("large", SENT["large"][:-4] + b"next")
        self.open_gate()
        self.until_files({"large": SENT["large"][:-4] + b"next"}, self.folder / "got")

    def test_a_new_file_is_downloaded_once(self):
        self.start(route(self.sftp(user="odd", move="done", delay=None), COPY))
        self.put("small")
        self.until_files({"done/small": b"x"})
        self.assertEqual(self.downloads("small"), 1)

    def test_without_times_the_content_tells_a_new_version(self):
        self.put("a", b"1")
        self.start(route(self.sftp(user="timeless", delete=True, readLock="none"), {"log": "got ${body}"}, GATE))
        self.until_logged("got 1")
        self.put("a", b"2")
        self.open_gate()
        self.until_logged("got 2")

    def test_what_cannot_work_is_said(self):
        self.put("hidden/a")
        self.put("stays/b")
        self.start(route(self.sftp("hidden", "forgetful"), NOTE), route(self.sftp("stays", "touching"), NOTE))
        self.until_logged("'a' is listed, but cannot be found by its name")
        self.until_logged("reading 'b' has given it a new time")

    def test_delete_wants_to_know_when_a_file_is_complete(self):
        for options, warns in (({}, False), ({"readLock": "markerFile"}, True), ({"readLock": "none"}, False),
                               ({"readLock": "changed"}, False), ({"doneFileName": "ready"}, False)):
            code, said = self.validate(route(self.sftp(delete=True, **options), NOTE))
            self.assertEqual((code, "E0817" in said), (78 if warns else 0, warns), said)
        meant = {**self.sftp(delete=True, readLock="markerFile"), "suppressWarnings": "E0817"}
        self.assertNotIn("E0817", self.validate(route(meant, NOTE))[1])


class Markers(HabitCase):
    def test_processes_share_a_folder_without_the_exclusive_flag_and_without_times(self):
        self.put("held")
        source = self.sftp(user="careless-timeless", readLock="markerFile", readLockLease="4s", move="done")
        note = {"to": "file:{{data}}/got?fileName=${file:name}-${uuid}&forceWrites=false"}
        self.start(route(source, {"log": "begins"}, GATE))
        self.until_logged("begins")
        for _ in range(2):
            self.start(route(source, note))
        names = [f"file{number}" for number in range(30)]
        for name in names:
            self.put(name)
        marker, sizes = self.remote / "held.camelLock", set()
        self.drom.until(lambda: sizes.add(marker.stat().st_size) or len(sizes - {0}) > 7, "renewals for more than a lease")
        self.drom.until(lambda: len(self.files(self.remote / "done")) >= len(names), "the other files")
        self.assertCountEqual([name.split("-")[0] for name in self.files(self.folder / "got")], names)


class Targets(HabitCase):
    def test_a_server_that_takes_temporary_files_soon_gets_no_more(self):
        self.start(trying("put", {"to": self.target(user="greedy", fileName="a")}))
        answers = [self.post("/put")[1] for _ in range(4)]
        self.assertEqual([answer.split(":")[0] for answer in answers], ["transient", "transient", "denied", "denied"])
        self.assertTrue(all("writeInPlace" in answer for answer in answers), answers)
        self.assertEqual(len(self.files()), 2)
        self.put(".sated")
        self.drom.until(lambda: self.post("/put", "again")[1] == "again", "an upload after the server has stopped taking")
        self.assertEqual(len(self.files()), 4)

    def test_a_file_is_written_in_place(self):
        users = ("greedy", "dropbox", "partner")
        self.put("dropbox/sub/a", b"a longer old one")
        self.put("partner/sub/a", b"old")
        options = {"partner": {"fileExist": "Move", "moveExisting": "old"}}
        self.start(*(trying(user, {"to": self.target(user, user, fileName="sub/a", writeInPlace=True, **options.get(user, {}))})
                     for user in users))
        self.assertEqual([self.post("/" + user, "new")[1] for user in users], ["new"] * 3)
        self.assertEqual(self.files(), {"greedy/sub/taken/0-a": b"new", "dropbox/sub/a": b"new", "partner/sub/a": b"new",
                                        "partner/sub/old/a": b"old"})
        self.refused("writes no temporary file", sending({"to": self.target(writeInPlace=True, tempPrefix="x")}))

    def test_a_part_is_not_handed_in(self):
        self.start(route("platform-http:/put?useStreaming=true", {"to": self.target(user="greedy", fileName="a", writeInPlace=True)}))
        with socket.create_connection(("127.0.0.1", self.drom.port)) as client:
            client.sendall(b"POST /put HTTP/1.1\r\nHost: a\r\nContent-Length: 900000\r\n\r\n" + bytes(600_000))
            self.drom.until(lambda: self.files().get("a"), "the first part")
        self.drom.until(lambda: "a" not in self.files(), "the end of the upload")
        self.assertIn(self.post("/put", "whole")[0], (200, 204))  # a body that came apart from its headers was streamed, and is gone
        self.assertEqual(self.files(), {"taken/0-a": b"whole"})

    def test_a_leftover_is_replaced_without_the_exclusive_flag(self):
        self.put("part-a", b"a longer leftover")
        self.start(trying("put", {"to": self.target(user="careless", fileName="a", tempPrefix="part-")}))
        self.assertEqual((self.post("/put", "new")[1], self.files()), ("new", {"a": b"new"}))


class Doctor(HabitCase):
    def test_it_tells_of_habits_and_opens_no_file(self):
        for user in ("mailbox", "timeless", "vague", "statless"):
            self.put(f"{user}/a")
        self.put("mailbox/empty", b"")
        before = self.files()
        sources = [route(self.sftp(user, user, readLock="changed"), NOTE) for user in ("mailbox", "timeless", "vague", "statless")]
        report = doctor(sys.argv[1], [*sources, sending({"to": self.target(user="plain")})])
        report.expect("E0704.*'empty' is empty", "E0704.*gives no times")
        for said in ("reports a missing file as a failure", "refuses stat", "lacks posix-rename", "lacks fsync"):
            self.assertEqual(report.ok.count(said), 1, report.text)
        self.assertRegex(report.unchecked, "(?s)whether a download removes a file.*the right to write and rename")
        self.assertEqual(self.files(), before)


class Dialogue(paramiko.ServerInterface):
    """Offers the method password, but takes the password only as the answer to a prompt."""

    def __init__(self, public_key):
        self.public_key = public_key

    def get_allowed_auths(self, username):
        return "publickey,password,keyboard-interactive"

    def check_auth_publickey(self, username, key):
        return paramiko.AUTH_SUCCESSFUL if key.asbytes()[-32:] == self.public_key else paramiko.AUTH_FAILED

    def check_auth_interactive(self, username, submethods):
        return paramiko.InteractiveQuery("", "", ("Password: ", False))

    def check_auth_interactive_response(self, responses):
        return paramiko.AUTH_SUCCESSFUL if responses == ["sesame"] else paramiko.AUTH_FAILED

    def check_channel_request(self, kind, chanid):
        return paramiko.OPEN_SUCCEEDED


class Logins(SftpCase):
    """On paramiko, with hmac-sha1 as its only MAC."""

    def setUp(self):
        super().setUp()
        self.key = self.folder / "key.pem"
        self.openssl("genpkey", "-algorithm", "ed25519", "-out", self.key)
        self.listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.addCleanup(self.listener.shutdown, socket.SHUT_RDWR)
        public_key = self.openssl("pkey", "-in", self.key, "-pubout", "-outform", "DER")[-32:]
        threading.Thread(target=self.accept, args=(public_key,), daemon=True).start()

    def openssl(self, *arguments):
        return subprocess.check_output(["openssl", *arguments])

    def accept(self, public_key):
        while True:
            try:
                transport = paramiko.Transport(self.listener.accept()[0])
            except OSError:
                return
            transport.get_security_options().digests = ["hmac-sha1"]
            transport.get_security_options().ciphers = ["aes128-ctr"]  # GCM would need no MAC
            transport.add_server_key(paramiko.Ed25519Key(filename=str(keys() / "user")))
            transport.set_subsystem_handler("sftp", paramiko.SFTPServer)
            transport.start_server(threading.Event(), Dialogue(public_key))

    def examined(self, **options):
        port = self.listener.getsockname()[1]
        options = {"knownHosts": f"[127.0.0.1]:{port} {(keys() / 'user.pub').read_text()}", "macs": "hmac-sha1", **options}
        target = {"uri": f"sftp://a@127.0.0.1:{port}/in", "parameters": {name: value for name, value in options.items() if value}}
        return doctor(sys.argv[1], [sending({"to": target})])

    def test_an_old_mac_can_be_named(self):
        self.assertIn("ciphers or macs", self.examined(password="sesame", macs=None).expect("no match").text)

    def test_a_refused_password_is_tried_in_the_dialogue(self):
        self.assertIn("the login works", self.examined(password="sesame").expect().ok)
        self.examined(password="wrong").expect("refuses the login")

    def test_an_ed25519_key_in_pkcs8_logs_in_and_one_of_putty_is_explained(self):
        locked = self.openssl("pkey", "-in", self.key, "-aes128", "-passout", "pass:open").decode()
        self.assertIn("the login works", self.examined(privateKeyFile=str(self.key)).expect().ok)
        self.assertIn("the login works", self.examined(privateKey=locked, privateKeyPassphrase="open").expect().ok)
        self.examined(privateKey=locked).expect("cannot be decoded")
        self.assertIn("puttygen", self.examined(privateKey="PuTTY-User-Key-File-3: ssh-ed25519\n").expect("format of PuTTY").text)


if __name__ == "__main__":
    logging.getLogger("paramiko").addHandler(logging.NullHandler())
    need_server()
    unittest.main(argv=[sys.argv[0], "-v", *sys.argv[2:]])
