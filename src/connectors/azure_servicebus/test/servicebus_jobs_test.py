"""When a job that reads `azure-servicebus:` may end, against the mock. Argument: the program `drom`."""

import subprocess
import sys

from amqp_peer.case import main, route
from ports import free_port
from servicebus_test import Case
from slow_network import TEXT, SlowNetwork


class Jobs(Case):
    def test_a_job_waits_for_a_message_that_is_under_way(self):
        for sessions in False, True:
            with self.subTest(sessions=sessions):
                queue, near, source = self.filled([TEXT], sessions=sessions), free_port(), self.at(sessionEnabled=sessions)
                options = source["parameters"]
                options["connectionString"] = options["connectionString"].replace(f":{self.peer.port}", f":{near}")
                with SlowNetwork(("127.0.0.1", near), ("127.0.0.1", self.peer.port)) as network:
                    job = subprocess.run([sys.argv[1], "run", self.write([route(source, {"log": "got"})], ""), "--max-idle-seconds=1"],
                                         capture_output=True, text=True, check=False)
                self.assertEqual((job.returncode, network.was_slow, queue.all()), (0, True, []), job.stderr)


if __name__ == "__main__":
    main()
