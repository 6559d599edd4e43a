"""The idempotent repository and the aggregation repository. Argument: the program `drom`."""
import json
from concurrent.futures import ThreadPoolExecutor

from redis_support import GATE, OUT, Case, Redis, bean, fails, main, served
from rig import slowed


def once(*steps):
    return {"idempotentConsumer": {"name": "c", "header": "id", "idempotentRepository": "seen", "steps": steps}}


class Idempotent(Case):
    SEEN = bean("seen", "#class:org.apache.camel.component.redis.processor.idempotent.SpringRedisIdempotentRepository",
                lease=slowed(400), expiry=9000)

    def test_only_a_success_keeps_its_key(self):
        self.redis("SADD", "seen", "of-camel")
        drom = self.start(self.SEEN, served("plain", once(fails("bad", "data"), OUT)),
                          served("unit", {"transacted": {"steps": [once(OUT), fails("bad", "data")]}}))
        for path in ("plain", "unit"):
            for body in ("bad", path, "duplicate"):
                drom.post(path, body, id=path)
        drom.post("plain", "duplicate", id="of-camel")
        self.assertEqual(self.redis.list("out"), ["plain", "unit"])
        self.assertGreater(self.redis("TTL", "seen:1:c:unit"), 1000)

    def test_the_key_of_a_killed_process_is_no_duplicate(self):
        first, second = (self.start(self.SEEN, served("in", once(*steps, OUT))) for steps in (GATE, []))
        ThreadPoolExecutor().submit(first.post, "in", "a", id="1")
        self.until_list("begun", "a")
        lease = self.redis("PEXPIRETIME", "seen:1:c:1")
        self.until(lambda: self.redis("PEXPIRETIME", "seen:1:c:1") > lease)
        first.kill()
        for body in "ab":
            second.post("in", body, id="1")
        self.assertEqual(self.redis.list("out"), ["a"])


class Groups(Case):
    def node(self, *steps, lease=None, **completion):
        group = {"correlationExpression": {"header": "key"}, "aggregationStrategy": "joined",
                 "aggregationRepository": "groups", "steps": steps, **completion}
        return self.start(bean("joined", "drom.joinedText", delimiter=","), served("add", {"aggregate": group}),
                          bean("groups", "drom.redisAggregationRepository", lease=lease or slowed(300), recoveryInterval=10))

    def test_a_template_does_not_replace_the_endpoint_of_the_repository(self):
        own = Redis(self)
        group = {"correlationExpression": {"constant": "k"}, "aggregationStrategy": "joined", "aggregationRepository": "groups"}
        drom = self.start(bean("template", "drom.redisTemplate", connectionFactory="cache"), bean("joined", "drom.joinedText"),
                          bean("groups", "drom.redisAggregationRepository", endpoint=own.address),
                          served("add", {"aggregate": {**group, "completionSize": 2, "steps": [OUT]}}))
        self.assertEqual(drom.post("add", "a"), "a")
        self.assertEqual([one("EXISTS", "groups:heads") for one in (own, self.redis)], [1, 0])

    def test_the_port_opens_only_when_a_slow_repository_has_answered(self):
        self.redis("CLIENT", "PAUSE", 1000)
        drom = self.node({"log": "out"}, completionSize=2)  # a Redis producer would wait before the port opens
        self.assertEqual(drom.request("POST", "/add", "a", {"key": "k"})[0], 200)

    def test_open_and_running_groups_survive_a_kill_in_order(self):
        first = self.node(*GATE, OUT, completionSize=2)
        for body in "abcde":
            self.assertEqual(first.post("add", body, key="k"), body)
        self.until_list("begun", ["a,b"])
        self.until(lambda: first.metric("drom_groups_pending_messages"), [1])
        first.kill()
        self.node(OUT, completionSize=2).post("add", "f", key="k")
        self.until_list("out", ["a,b", "c,d", "e,f"])
        self.until(lambda: self.redis("KEYS", "groups:*"), ["groups:counts"])
        self.assertEqual(self.redis("HVALS", "groups:counts"), ["0", "0"])

    def test_a_group_during_which_the_process_keeps_dying_is_set_aside(self):
        drom = self.node(*GATE, OUT, completionSize=1)
        drom.post("add", "a", key="k")
        for starts in range(1, 7):
            self.until_list("begun", "a" * starts)
            drom.kill()
            drom = self.node(*GATE, OUT, completionSize=1)
        self.until(lambda: self.redis("SCARD", "groups:dead"), 1)
        [group] = self.redis("SMEMBERS", "groups:dead")
        self.assertIn("the process ended 6 times", self.redis("HGET", f"groups:group:{group}", "error"))

    def test_two_processes_put_each_message_into_one_group(self):
        nodes = [self.node(OUT, lease="1m", completionSize=7, completionTimeout=200) for _ in range(2)]
        with ThreadPoolExecutor(6) as pool:
            sent = list(pool.map(lambda n: nodes[n % 2].post("add", str(n), key=n % 3), range(150)))
        self.until(lambda: sorted(",".join(self.redis.list("out")).split(",")), sorted(sent))
        for group in self.redis.list("out"):
            self.assertEqual(len({n % 3 for n in json.loads(f"[{group}]")}), 1)

    def test_a_stop_can_complete_all_groups(self):
        drom = self.node(OUT, completionSize=9, forceCompletionOnStop=True)
        for key in "ab":
            drom.post("add", key, key=key)
        self.assertEqual(drom.terminate(), 0)
        self.assertEqual(sorted(self.redis.list("out")), ["a", "b"])

    def test_a_dead_group_stays_until_an_operator_returns_it(self):
        self.redis("SET", "out", "of another type")
        self.node(GATE[0], OUT, completionSize=1).post("add", "a", key="k")
        self.until(lambda: self.redis("SCARD", "groups:dead"), 1)
        self.assertEqual(self.redis.list("begun"), ["a"] * 4)
        self.redis("DEL", "out")
        self.redis("SMOVE", "groups:dead", "groups:retry", *self.redis("SMEMBERS", "groups:dead"))
        self.until_list("out", "a")


if __name__ == "__main__":
    main()
