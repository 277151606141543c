"""Writes a record for each attempt: see logins_clients.ts.

Where it is refused it tries again for ever and says why in its log alone, so each attempt
is a process that ends with the first error there.
"""

import json
import logging
import os
import sys
import threading

from kafka import KafkaProducer

try:
    from kafka.net.sasl.oauth import AbstractTokenProvider
except ImportError:
    from kafka.oauth import AbstractTokenProvider

ending = threading.Lock()


def end(text):
    with ending:
        print(text.replace("\n", " "), flush=True)
        os._exit(0)


class FirstError(logging.Handler):
    def emit(self, record):
        end(f"{record.getMessage()} {record.exc_info and record.exc_info[1]!r}")


def write(attempt):
    class Token(AbstractTokenProvider):
        def token(self):
            return attempt["token"]

    KafkaProducer(
        bootstrap_servers=attempt["bootstrap"],
        security_protocol=attempt["protocol"],
        ssl_cafile=attempt["authority"],
        ssl_certfile=attempt.get("identity"),
        ssl_keyfile=attempt.get("identity"),
        sasl_mechanism=attempt.get("mechanism"),
        sasl_plain_username=attempt["user"],
        sasl_plain_password=attempt["password"],
        sasl_oauth_token_provider=Token(),
        api_version=(2, 5),
        acks=1,
        max_block_ms=15000,
    ).send(sys.argv[1], b"x").get(15)


logging.getLogger("kafka").addHandler(FirstError(logging.ERROR))
for each in json.loads(sys.argv[2]):
    if os.fork() == 0:
        try:
            write(each)
            end("written")
        except Exception as error:
            end(repr(error))
    os.wait()
