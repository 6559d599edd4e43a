"""Durable sagas in real processes on each database: crashes, fencing, races, upgrades, `drom saga`."""
import concurrent.futures
import http.client
import json
import pathlib
import signal
import subprocess
import sys
import threading
import time
import unittest
import urllib.error
import urllib.request

import sqlserver
from rig import slowed
from saga_rig import Database, Target, until
from saga_routes import BLOCKS, ROUTES, SIGNAL, WAIT, WRONG, A, B, C
from service import Service, data_folder, free_port

DROM = sys.argv.pop(1)


class Sqlite(unittest.TestCase):
    store = "sqlite"

    @classmethod
    def setUpClass(cls):
        cls.db = cls.enterClassContext(Database(cls.store, cls.enterClassContext(data_folder())))
        subprocess.run([DROM, "saga", "init", "--apply", "--url", cls.db.url], check=True)

    def setUp(self):
        for table in ("drom_saga", "drom_lease"):
            self.db.rows("DELETE FROM " + table)
        self.calls, self.answers, self.hang = [], {}, None
        self.hang_always = set()  # bodies
        self.release = threading.Event()
        self.target = self.enterContext(Target(self.answer))
        self.addCleanup(self.release.set)
        self.pool = concurrent.futures.ThreadPoolExecutor(8)

    def answer(self, path, headers):
        self.calls.append((path, headers))
        if path == self.hang:
            self.hang = None
            self.release.wait(120)
        if headers["body"] in self.hang_always:
            self.release.wait(120)
        status = self.answers.get(path, 200)
        return status, "" if status == 204 else "from " + path

    def paths(self):
        return " ".join(path for path, _ in self.calls)

    def node(self, *steps, more="", settings="lease: 5m", source="", rename=("", ""), flags=()):
        data = self.enterContext(data_folder())
        text = (ROUTES + more).replace("STEPS", ", ".join(steps)).replace("URL", self.target.url).replace(*rename)
        bean = self.db.bean.replace("properties: {", "properties: {" + source)
        pathlib.Path(data, "r.yaml").write_text(text.replace("SETTINGS", settings).replace("BEAN", bean))
        pathlib.Path(data, "application.properties").write_text("drom.http.host=127.0.0.1\ndrom.http.port={{port}}\n")
        self.management = free_port()
        node = Service([DROM, "run", data + "/r.yaml", "--management-port", str(self.management), *flags], data)
        self.addCleanup(node.kill)
        return node

    def post(self, node, path, body="x"):
        status, _, text = node.request("POST", path, body, {"Content-Type": "text/plain"})
        self.assertEqual(status, 200, node.log())
        return text.decode()

    def page(self, path):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.management}{path}") as answer:
                return answer.read().decode()
        except urllib.error.HTTPError as error:
            return str(error.code)

    def cli(self, *words, code=0):
        done = subprocess.run([DROM, "saga", *words, "--url", self.db.url], capture_output=True, text=True)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def reaches(self, status, count=1):
        until(lambda: self.db.count(f"drom_saga WHERE status = '{status}'") == count, lambda: self.cli("list"))

    def stuck_in(self, call, node, path="/start?n=1", body="x"):
        self.hang = call
        self.pool.submit(node.request, "POST", path, body, {"Content-Type": "text/plain"})
        until(lambda: not self.hang, node.log)

    def test_a_killed_saga_goes_on_with_the_same_key_and_input(self):
        node = self.node(A, B, C, settings=f"lease: {slowed(500)}")
        self.stuck_in("b", node)
        node.kill()
        node = self.node(A, B, C)
        self.reaches("completed")
        self.assertEqual(self.post(node, "/start?n=1"), "completed")
        self.assertEqual(self.paths(), "a b b c")
        saga = json.loads(self.cli("show", "order/1"))["id"]
        for _, call in self.calls[1:3]:
            self.assertEqual((call["idempotency-key"].strip('"'), call["body"]), (saga + "/b/do", "from a"))
        self.assertEqual(self.db.count(f"drom_saga_step WHERE saga_id = '{saga}' AND input IS NOT NULL"), 0)

    def test_a_node_that_was_taken_for_dead_commits_nothing(self):
        if self.store == "sqlite":
            self.skipTest("a frozen writer can hold the lock of the file")
        old = self.node(A, B, settings=f"lease: {slowed(500)}")
        self.stuck_in("a", old)
        until(lambda: self.db.freezes_without_locks(old), old.log)
        management = self.management
        self.node(A, B, settings=f"lease: {slowed(500)}")
        self.reaches("completed")
        self.release.set()
        old.process.send_signal(signal.SIGCONT)
        self.management = management
        until(lambda: 'conflicts_total{service="sagas"} 1' in self.page("/metrics"), old.log)
        self.assertEqual(self.paths(), "a a b")

    def test_racing_starts_and_signals_make_one_saga(self):
        nodes = [self.node(A, "sagaWait: {name: go, count: 50}", B, more=SIGNAL) for _ in range(2)]
        posts = [(nodes[i % 2], "/start?n=race" if 4 <= i < 12 else "/signal?n=race", str(i % 50)) for i in range(70)]
        list(self.pool.map(lambda post: self.post(*post), posts))
        self.reaches("completed")
        self.assertEqual(self.paths(), "a b")
        self.assertNotRegex("".join(node.log() for node in nodes), "(?i) (warn|error)")

    def test_only_a_certain_refusal_needs_no_compensation(self):
        node = self.node(A, B)
        for status, paths in ((422, "a b una"), (409, "a b unb una"), (504, "a b unb una")):
            self.calls, self.answers = [], {"b": status, "unb": 404}
            self.assertEqual(self.post(node, f"/start?n={status}"), "compensated")
            self.assertEqual(self.paths(), paths)

    def test_an_answer_without_a_body_leaves_the_message_for_the_next_step(self):
        node = self.node(A, B.replace("URL/unb", "'URL/unb/${header.n}?was=${exchangeProperty.SagaResult ?: 0}&httpMethod=PUT'"), C)
        self.answers = {"a": 204, "b": 204, "c": 409}
        self.assertEqual(self.post(node, "/start?n=7", "order"), "compensated")
        self.assertEqual([(path, call["body"], call["content-type"]) for path, call in self.calls],
                         [(path, "order", "text/plain") for path in ("a", "b", "c", "unc", "unb/7?was=0", "una")])

    def test_a_call_that_kills_its_process_is_parked_and_its_neighbour_is_not(self):
        def began(body):
            return sum(call["body"] == body for _, call in self.calls)

        settings = f"lease: {slowed(300)}"
        node = self.node(A, B, settings=settings)
        self.hang_always = {"killer", "neighbour"}
        for key in ("killer", "neighbour"):
            self.pool.submit(node.request, "POST", "/start?n=" + key, key, {"Content-Type": "text/plain"})
        for start in range(1, 7):
            until(lambda start=start: began("killer") == start and began("neighbour") >= min(start, 2), node.log)
            node.kill()
            if start == 2:
                self.hang_always = {"killer"}
            node = self.node(A, B, settings=settings)
        self.reaches("completion_failed")
        self.reaches("completed")
        self.assertRegex(self.cli("list"), "killer.*a: set aside: the process ended 6 times")
        self.hang_always = set()
        self.cli("compensate", "order/killer")
        self.reaches("compensated")

    def test_another_program_runs_none_of_these_sagas(self):
        steps = ("sagaWait: {name: go, timeout: 1h, onTimeout: continue}", "sagaStep: {name: tell, action: 'direct:tell'}")
        tell = "- from: {uri: 'direct:tell', steps: [to: URL/%s]}\n"
        first = self.node(*steps, more=tell % "order")
        for key in range(8):
            self.post(first, f"/start?n={key}")
        self.assertEqual(first.terminate(), 0)
        other = self.node(*steps, more=tell % "refund", rename=("name: order", "name: refund"))
        self.assertIn("8 open sagas of 'order' wait", other.log())
        self.post(other, "/start?n=own")
        self.db.rows("UPDATE drom_saga SET wake_at = wake_at - 3600000")
        self.reaches("completed")
        self.assertEqual(self.paths(), "refund")
        self.node(*steps, more=tell % "order", settings="lease: 5m, retired: order", rename=("name: order", "name: purchase"))
        self.reaches("completed", 9)
        self.assertEqual(self.paths(), "refund" + " order" * 8)

    def test_a_block_in_a_route_without_an_id_belongs_to_its_source(self):
        block = ("- from: {uri: 'platform-http:/%s', steps: ["
                 "saga: {completionMode: MANUAL, timeout: 1h, compensation: 'direct:undo'}, log: x]}\n"
                 "- from: {uri: 'direct:undo', steps: [to: URL/%s]}\n")
        first = self.node(A, more=block % ("book", "book"))
        self.post(first, "/book")
        self.assertEqual(first.terminate(), 0)
        other = self.node(A, more=block % ("rent", "rent"))
        self.assertIn("1 open sagas of 'route2' wait", other.log())
        self.post(other, "/rent")
        self.db.rows("UPDATE drom_saga SET wake_at = wake_at - 3600000, deadline_at = deadline_at - 3600000")
        self.reaches("compensated")
        until(lambda: "do not define 'route2'" in other.log(), other.log)
        self.node(A, more="- from: {uri: 'direct:above', steps: [log: x]}\n" + block % ("book", "book"))
        self.reaches("compensated", 2)
        self.assertEqual(self.paths(), "rent book")

    def test_the_sagas_of_a_renamed_bean_are_reported_and_can_be_finished(self):
        old = self.node(WAIT, A, more=SIGNAL, settings=f"lease: {slowed(500)}")
        self.post(old, "/start?n=1")
        old.kill()
        rename = ("name: sagas", "name: renamed")
        new = self.node(WAIT, A, more=SIGNAL, rename=rename)
        until(lambda: "1 open sagas of service 'sagas' wait" in new.log(), new.log)
        self.post(self.node(WAIT, A, more=SIGNAL, settings="serviceName: sagas", rename=rename), "/signal?n=1")
        self.reaches("completed")

    def test_a_stop_in_the_middle_of_a_call_is_no_crash(self):
        node = self.node(A, settings=f"lease: {slowed(300)}", flags=("--shutdown-timeout", "0"))
        self.hang_always = {"x"}
        self.pool.submit(node.request, "POST", "/start?n=1", "x", {"Content-Type": "text/plain"})
        until(lambda: self.calls, node.log)
        node.terminate()
        node = self.node(A, settings=f"lease: {slowed(300)}")
        until(lambda: len(self.calls) == 2, node.log)
        self.assertEqual(self.db.rows("SELECT doubt FROM drom_saga_step JOIN drom_saga ON id = saga_id"), [["1"]])

    def test_a_404_does_not_cut_a_compensating_route_short(self):
        node = self.node(A.replace("URL/una", "'direct:undo'"), more="- from: {uri: 'direct:undo', steps: [to: URL/x, to: URL/y]}")
        self.answers = {"a": 500, "x": 404}
        self.post(node, "/start?n=1")
        self.reaches("compensation_failed")

    def test_parts_rounds_and_captured_calls_have_their_own_keys(self):
        parts = "split: {tokenize: ',', aggregationStrategy: UseLatest, steps: [loop: {constant: 2, steps: [to: URL/a]}]}"
        node = self.node(f"sagaStep: {{name: a, steps: [{parts}, to: URL/a]}}",
                         "sagaStep: {name: b, transacted: true, action: 'URL/b?exchangePattern=InOnly'}", source="outbox: sends, ")
        self.post(node, "/start?n=1", "x,x")
        until(lambda: "b" in self.paths(), node.log)
        self.assertEqual([headers.get("idempotency-key", "").partition("/")[2] for _, headers in self.calls],
                         ["a/do/0/0", "a/do/0/1", "a/do/1/0", "a/do/1/1", "a/do", "b/do"])

    def test_correlations_compare_exactly_and_have_limits(self):
        node = self.node(WAIT)
        good = ["a", "A", "a%20", "%C3%A4", "%F0%9F%90%AA", "'", "x" * 200]
        for key in good:
            self.post(node, "/start?n=" + key)
        for key in ("", "x" * 201, "a%00b"):
            self.assertGreaterEqual(node.request("POST", "/start?n=" + key)[0], 400)
        self.assertEqual(self.db.count("drom_saga"), len(good))

    def test_an_operator_retries_compensates_and_abandons(self):
        node = self.node(A, B, WAIT, settings=f"lease: {slowed(600)}")
        self.answers["unb"] = 500
        for key in "12":
            self.assertEqual(self.post(node, "/start?n=" + key), "waiting")
        self.calls.clear()
        self.assertIn("only a parked saga", self.cli("retry", "order/1", code=1))
        self.assertIn("there is no saga", self.cli("show", "order/3", code=1))
        self.cli("abandon", "order/2")
        self.cli("compensate", "order/1", "--reason", "by phone")
        self.reaches("compensation_failed")
        self.assertEqual(json.loads(self.cli("list", "--json"))["step"], "b")
        until(lambda: 'drom_saga_parked{service="sagas"} 1' in self.page("/metrics"))
        self.answers.clear()
        self.assertIn("saga is required", self.cli("retry", code=64))
        self.assertIn("no saga is parked", self.cli("retry", "--all", "--name", "other"))
        self.cli("retry", "--all")
        self.reaches("compensated")
        self.assertEqual(self.paths(), "unb unb una unb")
        history = json.loads(self.cli("show", "order/1"))["operator"]
        self.assertEqual([entry["verb"] for entry in history], ["compensate", "retry"])
        self.assertIn("by phone", history[0]["note"])
        self.assertEqual(self.cli("status", "--watch", "0.1", "--times", "2").count("abandoned"), 2)

    def test_an_operator_sees_the_answer_and_edits_a_saga_that_retries(self):
        node = self.node(A, WAIT, B, settings=f"lease: {slowed(600)}", rename=("maxRetryAttempts: 2", "maxRetryAttempts: 1000"))
        self.post(node, "/start?n=1")
        self.answers |= {"b": 422, "una": 400}
        self.assertIn("has no open wait 'stop'", self.cli("signal", "order/1", "stop", code=3))
        self.cli("signal", "order/1", "go", "--body", "now", "--reason", "by phone")
        until(lambda: "answered 400 Bad Request (it said: from una)" in self.cli("show", "order/1"), node.log)
        self.assertIn("(it said: from b)", json.loads(self.cli("list", "--json"))["last_error"])
        edit = [DROM, "saga", "edit", "order/1", "--url", self.db.url]
        until(lambda: subprocess.run(edit, input=b"mended", capture_output=True, check=False).returncode == 0)
        until(lambda: self.calls[-1][1]["body"] == "mended")
        self.answers.clear()
        self.reaches("compensated")
        self.assertEqual([entry["verb"] for entry in json.loads(self.cli("show", "order/1"))["operator"]], ["signal go", "edit"])

    def test_an_upgrade_finishes_old_sagas_or_does_not_start(self):
        gift = '\n- from: {uri: "direct:gift", steps: [to: URL/gift]}\n'
        old = self.node(A, WAIT, 'sagaStep: {name: gift, action: "direct:gift"}', more=SIGNAL + gift)
        self.post(old, "/start?n=old")
        with self.assertRaisesRegex(AssertionError, "(?s)code 78.*'order'.*step 'gift' needs 'direct:gift'"):
            self.node(B, A, WAIT, more=SIGNAL)
        with self.assertRaisesRegex(AssertionError, "(?s)code 78.*step 'go' waits for a signal"):
            self.node(B, A, more=gift)
        new = self.node(B, A, more=SIGNAL.replace("event=go", "event=go&retired=true") + gift)
        self.post(new, "/start?n=new")
        self.post(new, "/signal?n=old")
        self.reaches("completed", 2)
        self.assertEqual(self.paths(), "a b a gift")
        self.assertEqual((old.terminate(), new.terminate()), (0, 0))

    def stranded(self):
        done = subprocess.run([DROM, "status", "--url", self.db.url], capture_output=True, text=True)
        return done.stdout.partition("no running process has the definition of some open sagas: at least ")[2].partition(" (")[0]

    def test_earlier_routes_start_and_leave_later_sagas_to_others(self):
        def version(*steps, more=""):
            return self.node(WAIT, *steps, more=SIGNAL + more, settings="lease: 2s")

        undo = ("- route: {id: book, from: {uri: 'platform-http:/book', "
                "steps: [saga: {completionMode: MANUAL, compensation: URL/%s}, log: x]}}\n")
        version(A, more=undo % "old").terminate()
        new = version(B, A, more=undo % "new")
        self.post(new, "/start?n=new")
        self.post(new, "/book")
        old = version(A, more=undo % "old")
        self.assertIn("are left to other processes: its step 'b' needs", old.log())
        until(lambda: self.stranded() == "")
        new.terminate()
        until(lambda: self.stranded() == "1 of 'book', 1 of 'order'", self.stranded)
        for path in ("/signal?n=new", "/start?n=old", "/signal?n=old"):
            self.post(old, path)
        self.reaches("completed")
        version(B, A, more=undo % "new")
        self.reaches("completed", 2)
        self.assertEqual(self.paths(), "a b a")

    def test_earlier_routes_that_never_ran_here_start_only_beside_a_live_process(self):
        def version(*steps, undo=""):
            book = "- route: {id: book, from: {uri: 'platform-http:/book', steps: [saga: {completionMode: MANUAL" + undo + "}, log: x]}}\n"
            return self.node(WAIT, *steps, more=SIGNAL + book, settings=f"lease: {slowed(2000)}")

        new = version(A, B, undo=", compensation: URL/undo")
        self.post(new, "/start?n=new")
        self.post(new, "/book")
        version(A).terminate()
        new.kill()
        with self.assertRaisesRegex(AssertionError, "(?s)code 78.*step 'a' needs"):
            version(B)
        self.assertIn("are left to other processes: its step 'b' needs", version(A).log())

    def test_later_routes_that_have_run_before_cannot_drop_a_step_of_open_sagas(self):
        old = self.node(WAIT, A, B)
        self.node(WAIT, A).terminate()
        self.post(old, "/start?n=1")
        with self.assertRaisesRegex(AssertionError, "(?s)code 78.*step 'b' needs"):
            self.node(WAIT, A)

    def test_branches_go_on_after_a_kill_with_their_keys_and_are_shown(self):
        steps = ("split: {tokenize: ',', parallelProcessing: true, steps: [" + A + "]}",
                 "sagaWait: {name: answer, event: [{name: stop}, {name: go, steps: [" + B + "]}]}")
        node = self.node(*steps, more=SIGNAL, settings=f"lease: {slowed(500)}")
        self.hang_always = {"y"}
        self.pool.submit(node.request, "POST", "/start?n=1", "x,y,z", {"Content-Type": "text/plain"})
        until(lambda: self.db.count("drom_saga_step WHERE step LIKE 'a_%' AND state = 'done'") >= 2 and len(self.calls) == 3, node.log)
        node.kill()
        self.hang_always, self.answers = set(), {"b": 500, "una": 500}
        node = self.node(*steps, more=SIGNAL, settings=f"lease: {slowed(500)}")
        self.reaches("waiting")
        self.post(node, "/signal?n=1", "m7")
        self.reaches("compensation_failed")
        for misses in (("--step", "b"), ("--error", "5_0"), ("--older-than", "1h"), ("--status", "completion_failed")):
            self.assertIn("no saga is parked", self.cli("retry", *misses))
        self.answers.clear()
        self.cli("retry", "--step", "a", "--error", "500", "--older-than", "0ms")
        self.reaches("compensated")
        keys = [call["idempotency-key"].strip('"').partition("/")[2] for _, call in self.calls]
        self.assertEqual(sorted(keys[:3]) + keys[3:6], ["a/0/do", "a/1/do", "a/2/do", "a/1/do", "b/do", "b/undo"])
        self.assertEqual(keys[-3:], ["a/2/undo", "a/1/undo", "a/0/undo"])
        saga = json.loads(self.cli("show", "order/1"))
        self.assertEqual(saga["path"], ["split1: 3 items", "a[0]", "a[1]", "a[2]", "answer: go", "b"])
        shown = {step["step"]: step for step in saga["steps"]}
        self.assertEqual(shown["a[1]"]["attempts_made"], {"action": 2, "compensation": keys.count("a/1/undo")})
        self.assertEqual([(one["event"], one["message_id"]) for one in shown["go"]["ended_by"]], [("go", "m7")])
        self.assertEqual(self.db.count(f"drom_saga_step WHERE saga_id = '{saga['id']}' AND input IS NOT NULL"), 0)

    def test_a_saga_keeps_its_conditions_until_its_definition_is_purged(self):
        def choice(condition):
            when = "{simple: '${exchangeProperty.SagaInput} " + condition + "', steps: [" + A + "]}"
            return "choice: {when: [" + when + "], otherwise: {steps: [" + B + "]}}"

        settings = f"lease: {slowed(300)}, retention: 1ms"
        self.db.rows("DELETE FROM drom_saga_definition")
        old = self.node(WAIT, choice("> 1000"), choice("> {{limit:1}}").replace("name: ", "name: x"),
                        more=SIGNAL, settings=settings)
        self.post(old, "/start?n=old", "700")
        old.kill()
        later = [step.replace("name: ", "name: x") for step in (A, B)]
        with self.assertRaisesRegex(AssertionError, "(?s)code 78.*needs the expression of 'order/when xa'"):
            self.node(WAIT, A, B, *later, more=SIGNAL, settings=settings)
        new = self.node(WAIT, choice("> 500"), choice("> {{limit:2}}").replace("name: ", "name: x"),
                        more=SIGNAL, settings=settings)
        until(lambda: self.db.count("drom_saga_definition") == 2, new.log)  # that of the refused start goes
        for path in ("/signal?n=old", "/signal?n=new", "/start?n=new"):
            self.post(new, path, "700")
        until(lambda: self.db.count("drom_saga_definition") == 1, new.log)
        self.assertEqual(self.paths(), "b a a a")

    def test_a_signal_that_a_crash_has_left_unnoticed_ends_its_wait(self):
        steps = ["multicast: {parallelProcessing: true, steps: [sagaWait: {name: go, count: 2}, sagaWait: {name: other}]}"]
        node = self.node(*steps, more=SIGNAL, settings=f"lease: {slowed(300)}")
        self.post(node, "/start?n=unseen")
        self.post(node, "/signal?n=unseen", "1")
        self.assertEqual(["unseen" in self.cli("list", "--step", step) for step in ("go", "other", "o")], [True, True, False])
        self.db.rows("INSERT INTO drom_saga_event SELECT service, name, correlation, event, '2', body, created_at "
                     "FROM drom_saga_event WHERE correlation = 'unseen'")
        until(lambda: self.db.rows("SELECT step FROM drom_saga") == [["other"]], node.log)
        self.cli("abandon", "order/unseen")

    def test_an_old_node_leaves_new_sagas_to_a_new_one(self):
        old = self.node(WAIT, more=SIGNAL)
        new = self.node(WAIT, B, more=SIGNAL, settings=f"lease: {slowed(500)}")
        self.post(new, "/start?n=mixed")
        self.post(old, "/signal?n=mixed")
        self.reaches("completed")
        self.assertEqual(self.paths(), "b")

    def test_a_damaged_saga_can_be_abandoned(self):
        node = self.node(WAIT)
        self.post(node, "/start?n=1")
        self.db.rows("DELETE FROM drom_saga_step")
        with self.assertRaisesRegex(AssertionError, "damaged.*drom saga abandon"):
            self.node(WAIT)
        self.cli("abandon", "order/1")
        self.assertEqual(self.post(self.node(WAIT), "/start?n=1"), "abandoned")

    def test_an_overdue_timeout_fires_once(self):
        steps = (A, "sagaWait: {name: go, timeout: 1h}")
        node = self.node(*steps)
        self.post(node, "/start?n=1")
        self.assertEqual(node.terminate(), 0)
        self.db.rows("UPDATE drom_saga SET wake_at = wake_at - 7200000")
        list(self.pool.map(lambda _: self.node(*steps), range(2)))
        self.reaches("compensated")
        self.assertEqual(self.paths(), "a una")

    def test_a_manual_block_survives_and_an_interrupted_one_is_compensated(self):
        node = self.node(A, more=BLOCKS, settings=f"lease: {slowed(500)}")
        saga = self.post(node, "/book", "kept")
        self.stuck_in("book", node, "/book", "cut")
        node.kill()
        with self.assertRaisesRegex(AssertionError, "(?s)code 78.*step 'book/saga1' needs"):
            self.node(A, more=BLOCKS.replace("/cancel", "/revoke"))
        node = self.node(A, more=BLOCKS)
        self.reaches("compensated")
        self.post(node, "/pay", saga)
        self.reaches("completed")
        self.assertEqual([(path, call["x"]) for path, call in self.calls[2:]], [("cancel", "cut"), ("done", "kept")])

    def test_old_rows_are_purged_and_a_missing_table_is_not_ready(self):
        node = self.node(WAIT, A, more=SIGNAL, settings=f"lease: {slowed(500)}, retention: 1ms, keepSignals: 1ms")
        for path in ("/start?n=open", "/start?n=ends", "/signal?n=ends", "/signal?n=stray"):
            self.post(node, path)
        until(lambda: self.db.rows("SELECT correlation FROM drom_saga") == [["open"]], node.log)
        until(lambda: self.db.count("drom_saga_event") == 0, node.log)
        self.db.rows("ALTER TABLE drom_saga RENAME TO away")
        until(lambda: self.page("/health/ready") == "503")
        self.assertGreaterEqual(node.request("POST", "/start?n=2")[0], 400)
        self.db.rows("ALTER TABLE away RENAME TO drom_saga")
        until(lambda: self.page("/health/ready") != "503")


class Postgres(Sqlite):
    store = "postgres"

    def test_a_socket_keeps_its_events_when_the_lost_listener_reconnects(self):
        node = self.node(A)
        listeners = "pg_stat_activity WHERE datname = current_database() AND query LIKE 'LISTEN%'"
        until(lambda: self.db.count(listeners) == 1)
        sockets = pathlib.Path(f"/proc/{node.process.pid}/fd")
        before = len(list(sockets.iterdir()))
        cut = self.pool.submit(self.db.rows, "SELECT pg_terminate_backend(pid, 60000) FROM " + listeners)
        while not cut.done() and len(list(sockets.iterdir())) >= before:
            time.sleep(0.001)
        client = http.client.HTTPConnection("127.0.0.1", node.port, timeout=60)
        self.addCleanup(client.close)
        client.connect()  # gets the number of the listener's socket
        cut.result()
        until(lambda: self.db.count(listeners) == 1)
        client.request("POST", "/start?n=1")
        self.assertEqual(client.getresponse().read(), b"completed")


class MariaDb(Sqlite):
    store = "mysql"


@sqlserver.cases
class SqlServer(Sqlite):
    store = "sqlserver"


class Validate(unittest.TestCase):
    def test_wrong_sagas_are_refused(self):
        for steps, more, finding in WRONG:
            with self.subTest(finding), data_folder() as data:
                text = (ROUTES + more).replace("STEPS", steps).replace("URL/", "mock:").replace(", SETTINGS", "")
                bean = Database("sqlite", data).bean.replace("properties: {", "properties: {outbox: none, ")
                pathlib.Path(data, "r.yaml").write_text(text.replace("BEAN", bean))
                done = subprocess.run([DROM, "validate", data], capture_output=True, text=True)
                self.assertEqual(done.returncode, 78, done.stderr)
                self.assertIn(finding, done.stderr)
                self.assertFalse(pathlib.Path(data, "saga.db").exists())


if __name__ == "__main__":
    unittest.main()
