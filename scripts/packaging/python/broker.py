"""The parent's side of a test cluster. core/tools/test_cluster/types.ts defines the messages."""

import collections
import contextlib
import json
import os
import queue
import shutil
import subprocess
import threading
from typing import Any

from . import windows
from .command import command_line
from .faults import Faults

_RESPONSE_PREFIX = "kq-response "
_LOG_LINES_MAX = 1000


class BrokerError(Exception):
    """The cluster could not start, or has rejected a request."""


class Broker:
    """A running test cluster. It deletes its data on `stop()`, or when this process ends."""

    bootstrap_servers: str
    """`HOST:PORT,...`"""
    config: dict[str, str]
    """A complete configuration for confluent-kafka's clients."""
    env: dict[str, str]
    """The variables that `kq run` sets."""
    registry_url: str | None
    rest_url: str | None
    log: collections.deque[str]
    """The most recent log lines."""
    faults: Faults

    def __init__(self, options: dict[str, Any]) -> None:
        self.faults = Faults(self._request if options.get("faults") else _reject_fault)
        self._lock = threading.Lock()
        self._last_id = 0
        self.log = collections.deque(maxlen=_LOG_LINES_MAX)
        self._directory: str | None = None
        self._responses: queue.Queue[dict[str, Any]] = queue.Queue()
        self._process = subprocess.Popen(
            command_line("--test-cluster"),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            # After Ctrl-C, the teardown of other fixtures still needs the cluster.
            start_new_session=True,
            creationflags=subprocess.DETACHED_PROCESS if os.name == "nt" else 0,
            env=windows.environment() if os.name == "nt" else None,
        )
        threading.Thread(target=self._read, daemon=True).start()
        try:
            info = self._request("start", options=options)
        except BaseException as error:
            self.stop()
            if isinstance(error, BrokerError):
                raise BrokerError(f"Cannot start the broker: {error}") from None
            raise
        self._directory = info["directory"]
        self.bootstrap_servers = info["bootstrapServers"]
        self.env = info["env"]
        self.registry_url = info.get("registryUrl")
        self.rest_url = info.get("restUrl")
        self.config = {
            name.removeprefix("KAFKA_").lower().replace("_", "."): value
            for name, value in self.env.items()
            if name.startswith(("KAFKA_BOOTSTRAP_", "KAFKA_SECURITY_", "KAFKA_SASL_", "KAFKA_SSL_"))
        }

    def stop(self) -> None:
        """Stops the brokers and deletes their data. Can be called more than once."""
        if self._process.stdin.closed:
            return
        # Closing the pipe is not enough if a forked process holds it too.
        self._send(json.dumps({"id": 0, "request": {"kind": "stop"}}))
        with contextlib.suppress(OSError):
            self._process.stdin.close()
        # A process that crashed or was killed has not deleted its data.
        if self._process.wait() != 0 and self._directory is not None:
            shutil.rmtree(self._directory, ignore_errors=True)

    def __enter__(self) -> "Broker":
        return self

    def __exit__(self, *exception: object) -> None:
        self.stop()

    def _request(self, kind: str, **fields: Any) -> Any:
        with self._lock:
            if self._process.stdin.closed:
                raise BrokerError("the broker has been stopped")
            self._last_id += 1
            self._send(json.dumps({"id": self._last_id, "request": {"kind": kind, **fields}}, default=os.fspath))
            # An interrupted call leaves its response behind.
            while (response := self._responses.get()).get("id", self._last_id) != self._last_id:
                pass
            # The end of the process is the response to all later requests too.
            if "id" not in response:
                self._responses.put(response)
        if "error" in response:
            raise BrokerError(response["error"]["message"])
        return response.get("result")

    def _send(self, line: str) -> None:
        with contextlib.suppress(OSError):
            print(line, file=self._process.stdin, flush=True)

    def _read(self) -> None:
        with self._process.stdout as lines:
            for line in lines:
                if line.startswith(_RESPONSE_PREFIX):
                    self._responses.put(json.loads(line.removeprefix(_RESPONSE_PREFIX)))
                else:
                    self.log.append(line.rstrip("\n"))
        cause = "\n".join(list(self.log)[-5:])
        self._responses.put({"error": {"message": f"it exited with code {self._process.wait()}: {cause}"}})


def _reject_fault(kind: str, **fields: Any) -> None:
    raise BrokerError("fault injection is disabled: start the broker with the option faults=True")


def start_broker(**options: Any) -> Broker:
    """Starts a cluster on free loopback ports, with its data in a temporary directory.

    The options are `brokers`, `topics`, `settings`, `apply`, `sasl`, `tls`, `registry`, `rest` and `faults`.
    """
    return Broker(options)
