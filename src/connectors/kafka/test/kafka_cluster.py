"""Three Kafka nodes (KRaft) that can fail. Each reaches the controllers through links of its own."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import sys

from service import free_port
from topology import Link, Node, require, until

HERE = pathlib.Path(__file__).resolve().parent
NODES = (1, 2, 3)
SETTINGS = """
process.roles=broker,controller
controller.listener.names=CONTROLLER
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
min.insync.replicas=2
group.initial.rebalance.delay.ms=0
offsets.topic.num.partitions=1
num.network.threads=1
num.io.threads=2
log.cleaner.enable=false
unclean.leader.election.interval.ms=2000
initial.broker.registration.timeout.ms=600000
"""


def fetch(script, what):
    made = subprocess.run([HERE.parents[3] / "tests/support" / script, what], stdout=subprocess.PIPE, text=True, check=False)
    require(made.returncode == 0, what)
    return made.stdout.strip()


PYTHON = fetch("python_env.sh", HERE / "requirements.txt")
if sys.executable != PYTHON:
    os.execv(PYTHON, [PYTHON, *sys.argv])

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition  # noqa: E402
from confluent_kafka.admin import AdminClient, ConfigResource, NewPartitions, NewTopic  # noqa: E402


class Cluster:
    def __init__(self, folder):
        require(shutil.which("java"), "Java")
        jars = fetch("maven_jars.sh", "org.apache.kafka:kafka_2.13:3.9.1")
        java = ["java", "-Xms96m", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-noverify", "-cp", f"{jars}/*"]
        self.addresses = {i: f"127.0.0.1:{free_port()}" for i in NODES}
        self.brokers = ",".join(self.addresses.values())
        votes = {i: free_port() for i in NODES}
        self.links = {(i, j): Link(votes[j]) for i in NODES for j in NODES}
        self.nodes = {}
        for i in NODES:
            voters = ",".join(f"{j}@127.0.0.1:{self.links[i, j].port}" for j in NODES)
            file = pathlib.Path(f"{folder}/{i}.properties")
            file.write_text(f"{SETTINGS}node.id={i}\nlog.dirs={folder}/{i}\ncontroller.quorum.voters={voters}\n"
                            f"listeners=PLAINTEXT://{self.addresses[i]},CONTROLLER://127.0.0.1:{votes[i]}\n")
            subprocess.run([*java, "kafka.tools.StorageTool", "format", "-t", "4L6g3nShT-eMCtK--X86sw", "-c", file],
                           capture_output=True, check=True)
            self.nodes[i] = Node([*java, "kafka.Kafka", file], f"{folder}/{i}.log")
        self.restore()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes.values():
            node.kill()

    def view(self, node):
        """The metadata as that node has it, or None."""
        with contextlib.suppress(KafkaException):
            found = AdminClient({"bootstrap.servers": self.addresses[node], "log_level": 0}).list_topics(timeout=3)
            if found.orig_broker_id in (node, -1):
                return found
        return None

    def partitions(self, topic, node=1):
        return until(lambda: (view := self.view(node)) and view.topics.get(topic), f"node {node} knows {topic}").partitions

    def leader(self, topic):
        return until(lambda: max(self.partitions(topic)[0].leader, 0), f"{topic} has a leader")

    def has_offsets(self, group, topic):
        asked = [TopicPartition(topic, number) for number in self.partitions(topic)]
        client = Consumer({"bootstrap.servers": self.brokers, "group.id": group, "log_level": 0})
        with contextlib.closing(client), contextlib.suppress(KafkaException):
            return asked and all(one.offset >= 0 for one in client.committed(asked, timeout=5))
        return False

    def cut_off(self, node):
        for (source, target), link in self.links.items():
            if (source == node) != (target == node):
                link.cut()

    def await_failover(self, node):
        until(lambda: (view := self.view(node % 3 + 1)) and node not in view.brokers, f"node {node} is fenced")

    def restore(self):
        for link in self.links.values():
            link.heal()
        for node in self.nodes.values():
            node.thaw() if node.running() else node.start()

        def whole(view):
            return view and len(view.brokers) == 3 and all(
                len(one.isrs) == len(one.replicas) for topic in view.topics.values() for one in topic.partitions.values())

        until(lambda: all(whole(self.view(i)) for i in NODES), "all replicas are in sync")

    def _administer(self, call, request):
        admin = AdminClient({"bootstrap.servers": self.brokers, "log_level": 0})
        for answer in call(admin, [request]).values():
            answer.result()

    def create(self, topic, replicas, settings=None):
        self._administer(AdminClient.create_topics, NewTopic(topic, len(replicas), replica_assignment=replicas, config=settings or {}))

    def grow(self, topic, count):
        self._administer(AdminClient.create_partitions, NewPartitions(topic, count))
        until(lambda: all(len(self.partitions(topic, i)) == count for i in NODES), f"{topic} has grown")

    def configure(self, topic, settings):
        self._administer(AdminClient.alter_configs, ConfigResource("topic", topic, settings))

    def write(self, topic, values):
        producer = Producer({"bootstrap.servers": self.brokers, "log_level": 0, "enable.idempotence": True, "max.in.flight": 1})
        for value in values:
            producer.produce(topic, value)
        until(lambda: producer.flush(1) == 0, f"{topic} takes records")
