// Maps the flags of Apache Kafka's tools, kcat, rpk and kcl to their kq names, for users who are
// used to them.
//
// Source: the --help of the tools of Apache Kafka 3.9.

/** One meaning of a flag, in commands that have the flag or argument `where`. */
interface Meaning {
  readonly where?: string;
  /** kq's own flag, which takes the same value. */
  readonly same?: string;
  /** What to do instead, if no flag accepts the same value. */
  readonly instead?: string;
}

const brokers: Meaning = {
  where: "bootstrap-server",
  same: "bootstrap-server",
};
const clientKey = (key: string): readonly Meaning[] => [
  { where: "X", instead: `-X ${key}=… sets it` },
];
const needless = (why: string): readonly Meaning[] => [
  { instead: `omit it, ${why}` },
];
const byCommand = needless("the command's name implies it");
const format: readonly Meaning[] = [
  {
    where: "key-separator",
    instead:
      "-k : reads lines of key:value, -f '%h{%k=%v,}\\t%k\\t%v\\n' any others",
  },
  {
    where: "format",
    instead: "-f '%k\\t%v\\n' prints keys, too, and %d, %p, %o, %h the rest",
  },
];

const entity = (words: string): readonly Meaning[] => [
  { where: "TYPE", instead: `specify it with two arguments, as in ${words}` },
];
const quotas: readonly Meaning[] = [
  { where: "TYPE", instead: "kq quota set limits clients" },
];
const topicPatterns: readonly Meaning[] = [{
  where: "TYPE",
  instead: "kq topic alter and kq topic describe take patterns with -r",
}];
const decoded: readonly Meaning[] = [
  { instead: "-r prints text as text, and other bytes as base64" },
];

const argument = (name: string): readonly Meaning[] => [
  {
    where: name,
    instead: `pass the ${name.toLowerCase()} as an argument, without a flag`,
  },
];
const consuming = (instead: string): readonly Meaning[] => [
  { where: "from-offset", instead },
];

/** Long flags have no dashes here, and short flags keep theirs. */
const FLAGS: { readonly [flag: string]: readonly Meaning[] } = {
  "-C": consuming("omit it, the command's name implies it"),
  "-G": consuming("use --group"),
  "-J": [{ where: "output", instead: "use -o ndjson" }],
  "-K": format,
  "-P": [{ ...byCommand[0], where: "key-separator" }],
  "-c": consuming("-n 10 stops after ten records"),
  "-f": argument("FILE"),
  "-g": argument("GROUP"),
  "-t": argument("TOPIC"),
  "file": argument("FILE"),
  "filename": argument("FILE"),
  "follow": consuming("omit it, the command waits for new records by default"),
  "parse-key": format,
  "print-headers": format,
  "print-key": format,
  "print-keys": format,
  "print-offset": format,
  "print-partition": format,
  "print-timestamp": format,
  "-r": topicPatterns,
  "regex": topicPatterns,
  "add-config-file": [{ instead: "pass its lines as arguments" }],
  "admin.config": [{ where: "command-config", same: "command-config" }],
  "alter": byCommand,
  "at-min-isr-partitions": [
    { instead: "kq topic describe --at-min-isr shows them" },
  ],
  "batch-size": clientKey("batch.size"),
  "bootstrap-controller": [
    {
      where: "bootstrap-server",
      instead: "use --bootstrap-server with the brokers' addresses",
    },
  ],
  "broker": entity("broker 1"),
  "broker-defaults": entity("broker default"),
  "broker-list": [brokers],
  "command-property": [{ where: "X", same: "X" }],
  "consumer-property": [{ where: "X", same: "X" }],
  "consumer.config": [{ where: "command-config", same: "command-config" }],
  "cancel": byCommand,
  "create": byCommand,
  "delete": byCommand,
  "describe": byCommand,
  "election-type": byCommand,
  "enable-systest-events": needless("it is for Kafka's own tests"),
  "client": quotas,
  "client-defaults": quotas,
  "cluster-metadata-decoder": [{ instead: "kq zk tree shows the metadata" }],
  "date-format": needless("times are as in ISO 8601"),
  "entity-default": [
    { where: "TYPE", instead: "the name default means all brokers" },
  ],
  "execute": byCommand,
  "exclude-internal": needless("internal topics show with --internal only"),
  "exclude-internal-topics": needless(
    "internal topics show with --internal only",
  ),
  "fetch-size": clientKey("max.partition.fetch.bytes"),
  "force": [
    { where: "yes", same: "yes" },
    { where: "TYPE", instead: "omit it: there is no prompt" },
  ],
  "formatter": format,
  "formatter-config": format,
  "generate": byCommand,
  "group": [{ where: "messages", instead: "it is measured without a group" }],
  "if-exists": [{ instead: "exit code 4 means that it does not exist" }],
  "include": [{ where: "regex", instead: "-r PATTERN reads all that match" }],
  "ip": quotas,
  "ip-defaults": quotas,
  "json": [{ where: "output", instead: "use -o json" }],
  "format": [{ where: "output", instead: "use -o, as in -o json" }],
  "no-confirm": [{ where: "yes", same: "yes" }],
  "num": [{ where: "max-messages", same: "max-messages" }],
  "to": [{
    where: "to-earliest",
    instead: "use --to-earliest, --to-latest or --to-datetime",
  }],
  "topics": [{
    where: "all-topics",
    instead: "use --topic, once for each topic",
  }],
  "key-decoder-class": decoded,
  "key-deserializer": format,
  "line-reader": format,
  "list": byCommand,
  "max-block-ms": clientKey("max.block.ms"),
  "max-memory-bytes": clientKey("buffer.memory"),
  "max-partition-memory-bytes": clientKey("batch.size"),
  "message-send-max-retries": clientKey("retries"),
  "metadata-expiry-ms": clientKey("metadata.max.age.ms"),
  "num-fetch-threads": needless("one is enough"),
  "offsets-decoder": [{ instead: "kq offset list shows the offsets" }],
  "partition-size-limit-per-response": needless("kq fetches all pages itself"),
  "payload-file": [{ instead: "kq produce TOPIC FILE sends a file" }],
  "print-metrics": [{ instead: "kq has it under the name of Kafka's script" }],
  "producer-property": [{ where: "X", same: "X" }],
  "producer.config": [{ where: "command-config", same: "command-config" }],
  "property": format,
  "reader-config": format,
  "request-required-acks": [{ where: "acks", same: "acks" }],
  "request-timeout-ms": clientKey("request.timeout.ms"),
  "retry-backoff-ms": clientKey("retry.backoff.ms"),
  "skip-message-on-error": needless("no record is an error"),
  "socket-buffer-size": clientKey("send.buffer.bytes"),
  "states": [{ where: "state", same: "state" }],
  "sync": [{
    where: "X",
    instead:
      "-X max.in.flight.requests.per.connection=1 sends one batch after the other",
  }],
  "timeout-ms": [
    {
      where: "idle-timeout",
      instead: "--idle-timeout 5s gives up after 5 s without a record",
    },
  ],
  "threads": needless("one is enough"),
  "time": [{ instead: "kq topic describe shows the first and last offsets" }],
  "topic": entity("topic orders"),
  "topic-id": [{ instead: "topics are specified by name" }],
  "topic-list": [{ instead: "name topics as arguments: a b" }],
  "topic-partitions": [{ instead: "TOPIC:0,2 names partitions" }],
  "topics-with-overrides": [{
    instead: "-o json has the configs of each topic",
  }],
  "under-min-isr-partitions": [
    { instead: "kq topic describe --under-min-isr shows them" },
  ],
  "transaction-log-decoder": [{ instead: "kq txn list shows them" }],
  "transactional-id": [
    { where: "throughput", instead: "it is measured without transactions" },
  ],
  "user": quotas,
  "user-defaults": quotas,
  "value-decoder-class": decoded,
  "value-deserializer": format,
  "verify": byCommand,
  "whitelist": [{ where: "regex", instead: "-r PATTERN reads all that match" }],
  "zookeeper": [
    {
      where: "bootstrap-server",
      instead: "use --bootstrap-server with the brokers' addresses",
    },
  ],
};

/**
 * The kq equivalent of a flag that a command does not have; `null` for an unknown flag.
 *
 * @param names The names of the command's flags and arguments.
 */
export function kafkaFlag(
  shown: string,
  names: readonly string[],
): { readonly same: string } | { readonly instead: string } | null {
  const name = shown.replace(/^--/, "");
  const meanings = Object.hasOwn(FLAGS, name) ? FLAGS[name] : [];
  const meaning = meanings.find(({ where }) =>
    where === undefined || names.includes(where)
  );
  if (meaning === undefined) return null;
  return meaning.same === undefined
    ? { instead: meaning.instead! }
    : { same: meaning.same };
}
