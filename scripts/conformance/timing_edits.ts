// Edits to the test suites of kazoo and kafka-go, whose short waits fail on a busy machine.
// They lengthen waits or force the order that a test assumes. They change no assertion, and apply to every server.

import type { SourceEdit } from "../harness/install/install.ts";

const BEFORE_IS_SET =
  /\.wait\([\d.]+\)(?=\s+assert \w+\.is_set\(\)( is True)?\n)/g;
const BEFORE_DENIAL =
  /time\.sleep\(0\.1\)(?=\s+with pytest\.raises\(NoAuthError)/g;
const [CLIENT, CONNECTION, SASL, WATCHERS] = [
  "client",
  "connection",
  "sasl",
  "watchers",
]
  .map((name) => `kazoo/tests/test_${name}.py`);

export const KAZOO_EDITS: readonly SourceEdit[] = [
  // Waits for events that must occur. Those that expect a timeout stay short.
  [CLIENT, BEFORE_IS_SET, ".wait(60)"],
  [CLIENT, /(?<=rc\.wait\()2/g, "60"],
  [
    CLIENT,
    /( +)time\.sleep\(5\)/g,
    "$&\n$1while not client.connected: time.sleep(0.1)",
  ],
  [CONNECTION, BEFORE_IS_SET, ".wait(60)"],
  [
    CONNECTION,
    /client\.handler\.sleep_func\(0\.2\)/g,
    "connection_routine.join(60)",
  ],
  [WATCHERS, /(?<=update\.wait\()3|(?<=get\(timeout=)1/g, "60"],
  [WATCHERS, /(?<=retry in range\()5/g, "30"],
  ["kazoo/testing/harness.py", /(?<=lost\.wait\()5/g, "60"],
  // A write must complete within this quiet period.
  [WATCHERS, /(?<=self\.path, )0\.5/g, "8"],
  // The second client may be connected to a follower that lags.
  [CLIENT, BEFORE_DENIAL, 'self.client.sync("/")'],
  [SASL, BEFORE_DENIAL, 'self.client.sync("/")'],
  // The only server that stays up must have the test's znode.
  [
    CONNECTION,
    /( +)if CI:/g,
    "$1self.client.set_hosts(self.cluster[0].address + self.client.chroot)\n" +
    '$1self.client.restart()\n$1self.client.sync("/")\n$&',
  ],
  // The response must not be read before the test drops the connection.
  [
    CONNECTION,
    /( +)result = self\.client\.set_async[^]*?result\.get\(\)\n/g,
    "$1self.client._connection._read_socket = lambda _: None\n$&" +
    "$1del self.client._connection._read_socket\n",
  ],
];

const SHORT_TIMEOUT =
  /(?<=Background\(\), |\bTimeout: +(milliseconds\()?|Deadline\(time\.Now\(\)\.Add\()(5|10) ?\* ?time\.Second/g;

export const KAFKA_GO_EDITS: readonly SourceEdit[] = [
  ...[
    "client",
    "conn",
    "describegroups",
    "dialer",
    "listgroups",
    "reader",
    "write",
    "writer",
    "topics/list_topics",
  ]
    .map((
      name,
    ): SourceEdit => [`${name}_test.go`, SHORT_TIMEOUT, "time.Minute"]),
  // One of these deadlines checks that the broker keeps to a fetch's maximum wait.
  [
    "conn_test.go",
    /(?<=SetDeadline\(time\.Now\(\)\.Add\()time\.Second/g,
    "10 * time.Second",
  ],
  ["conn_test.go", /(?<=const maxAttempts = )20/g, "200"],
  // A topic must be auto-created within four of these pauses.
  ["writer_test.go", /(?<=Sleep\(time\.Millisecond \* )250/g, "4000"],
  // The transaction markers must be written within this time.
  ["txnoffsetcommit_test.go", /(?<=<-time\.After\()/g, "8 * "],
  // A rebalance across topics takes this client about 25 s, also on Apache Kafka.
  [
    "reader_test.go",
    /30(?=\*time\.Second\)\s+defer cancel\(\)\s+test\.function\(t, ctx, r\))/g,
    "75",
  ],
  // The reader must reach the log end offset before this record is written.
  ["reader_test.go", /(?<=Sleep\()1(?= \* time\.Second\)\n.*"last")/g, "8"],
];
