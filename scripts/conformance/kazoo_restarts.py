"""A pytest plugin: kazoo's harness waits until a restarted server listens.

Some tests allow 5 s for a restart and a reconnection together. On a busy machine, starting
the process alone can take longer. The plugin applies to ZooKeeper too.
"""

import socket
import time

from kazoo.testing.common import ManagedZooKeeper

run = ManagedZooKeeper.run


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def run_and_wait(server):
    is_restart = hasattr(server, "process") and not server.running
    run(server)
    # pytest's timeout limits this wait.
    while is_restart and server.process.poll() is None and not is_listening(server.client_port):
        time.sleep(0.05)


ManagedZooKeeper.run = run_and_wait
