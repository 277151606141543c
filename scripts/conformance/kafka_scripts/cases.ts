// Command lines for Apache Kafka's scripts, in the order in which they run. `@` stands for a
// prefix that differs between Kafka's tool and kq's, so that each changes its own objects.
// `%` stands for the prefix of Kafka's tool in both.

export interface ScriptCase {
  /** The script without `kafka-` and `.sh`, then its arguments, separated by spaces. */
  readonly line: string;
  readonly stdin?: string;
  /** Files in the working directory `DIR`. */
  readonly files?: Readonly<Record<string, string>>;
  /** Kafka prints the lines in the order of a hash table. */
  readonly isUnordered?: boolean;
  /** Matches that differ from run to run. */
  readonly varies?: RegExp;
  /** Only the exit code is compared. */
  readonly codeOnly?: boolean;
}

const TOOLS: Readonly<Record<string, string>> = {
  "acls": "AclCommand",
  "broker-api-versions": "BrokerApiVersionsCommand",
  "cluster": "ClusterTool",
  "configs": "ConfigCommand",
  "console-consumer": "consumer.ConsoleConsumer",
  "console-producer": "ConsoleProducer",
  "console-share-consumer": "consumer.ConsoleShareConsumer",
  "consumer-groups": "consumer.group.ConsumerGroupCommand",
  "delete-records": "DeleteRecordsCommand",
  "features": "FeatureCommand",
  "get-offsets": "GetOffsetShell",
  "leader-election": "LeaderElectionCommand",
  "log-dirs": "LogDirsCommand",
  "metadata-quorum": "MetadataQuorumCommand",
  "reassign-partitions": "reassign.ReassignPartitionsCommand",
  "share-groups": "consumer.group.ShareGroupCommand",
  "storage": "kafka.tools.StorageTool",
  "topics": "TopicCommand",
};

export function classOf(script: string): string {
  return TOOLS[script].replace(/^(?!kafka\.)/, "org.apache.kafka.tools.");
}

const each = (
  script: string,
  ...lines: readonly (string | ScriptCase)[]
): ScriptCase[] =>
  lines.map((item) => typeof item === "string" ? { line: item } : item)
    .map((item) => ({ ...item, line: `${script} ${item.line}`.trim() }));
const unordered = (line: string): ScriptCase => ({ line, isUnordered: true });
const failing = (line: string): ScriptCase => ({ line, codeOnly: true });

/** Kafka prints the quotas of an entity in the order of a hash table. */
const QUOTA_ORDER = /request_percentage=12.5, |, request_percentage=12.5/g;
const READ = "--topic %a --from-beginning --max-messages 3";
const MOVE = {
  "move.json":
    '{"version":1,"partitions":[{"topic":"@b","partition":0,"replicas":[2,1]}]}',
};
const NODE = {
  "node.properties":
    "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1\\u0040127.0.0.1:1\n" +
    "listeners=PLAINTEXT://127.0.0.1:2,CONTROLLER://127.0.0.1:1\ncontroller.listener.names=CONTROLLER\nlog.dirs=DIR/@storage\n",
};
const FORMAT = "format -t a3Eta3JhZnQtaGFybmVzcw -c DIR/node.properties";

export const CASES: readonly ScriptCase[] = [
  ...each(
    "topics",
    "--list",
    "--create --topic @a --replica-assignment 1 --config retention.ms=86400000 --config segment.ms=3600000",
    "--create --topic @b --replica-assignment 1:2,2:1",
    "--create --topic @c.d --partitions 2 --replication-factor 1",
    "--create --topic @a --if-not-exists",
    "--create --topic @a",
    "--alter --topic @b --partitions 3 --replica-assignment 1:2,2:1,1:2",
    "--alter --topic @b --partitions 2",
    "--alter --topic none --partitions 2 --if-exists",
    "--list",
    "--list --topic %.*",
    unordered("--describe --topic %a"),
    unordered("--describe --exclude-internal"),
    unordered("--describe --topics-with-overrides"),
    "--describe --under-replicated-partitions",
    "--describe --unavailable-partitions",
    "--describe --under-min-isr-partitions",
    "--describe --topic %a --at-min-isr-partitions",
    "--describe --topic none",
    "--describe --topic none --if-exists",
    "--delete --topic @c.d",
    "--delete --topic none",
    "--delete --topic none --if-exists",
    failing("--list --delete"),
    failing("--create"),
    failing("--nonsense"),
    failing("--lis"),
  ),
  ...each(
    "console-producer",
    { line: "--topic @a", stdin: "oné\\\n\n" },
    {
      line:
        "--topic @a --reader-property parse.key=true --reader-property parse.headers=true --reader-property null.marker=NULL",
      stdin: "h:1,i:NULL\tk\tNULL\n",
    },
    {
      line:
        "--topic @a --reader-property parse.key=true --reader-property key.separator=: --compression-codec lz4 --sync",
      stdin: "a:b:c\n",
    },
    {
      line:
        "--topic @a --reader-property parse.key=true --reader-property ignore.error=true",
      stdin: "no key\n",
    },
    {
      line: "--topic @a --reader-property parse.key=true",
      stdin: "no key\n",
      codeOnly: true,
    },
  ),
  ...each(
    "console-consumer",
    "--topic @a --from-beginning --max-messages 5 --formatter-property print.key=true --formatter-property print.headers=true",
    `${READ} --formatter-property print.timestamp=true --formatter-property print.partition=true --formatter-property print.offset=true`,
    `${READ} --formatter-property print.key=true --formatter-property key.separator=- --formatter-property null.literal=~ --formatter-property line.separator=;`,
    `${READ} --formatter-property print.value=false --formatter-property print.key=true`,
    "--topic %a --partition 0 --offset 3 --max-messages 1",
    "--topic %a --partition 0 --offset earliest --timeout-ms 10000",
    `--topic %a --from-beginning --max-messages 2 --value-deserializer org.apache.kafka.common.serialization.BytesDeserializer`,
    "--include %[a] --from-beginning --max-messages 1",
    "--topic %a --from-beginning --max-messages 2 --group @g",
    "--topic %a --max-messages 1 --group @g",
    "--topic __consumer_offsets --from-beginning --timeout-ms 10000 --partition 0 --formatter org.apache.kafka.tools.consumer.OffsetsMessageFormatter",
    failing("--from-beginning"),
  ),
  ...each(
    "get-offsets",
    "--topic %a",
    "--topic %.* --time -2",
    "--topic %b --partitions 0,2 --time latest",
    "--topic-partitions %b:1-,%a:0",
    "--topic %a --time max-timestamp",
    "--topic %a --time 4000000000000",
    failing("--topic none"),
  ),
  ...each(
    "consumer-groups",
    { line: "--list", isUnordered: true, varies: /console-consumer-\d+\n/g },
    {
      line: "--list --state --type",
      isUnordered: true,
      varies: /console-consumer-\d+.*\n| +/g,
    },
    "--describe --group @g",
    "--describe --group %g --state",
    "--describe --group %g --members",
    "--describe --group none",
    "--describe --group %live",
    "--describe --group %live --state",
    "--describe --group %live --members",
    "--describe --group %live --members --verbose",
    "--list --state stable",
    "--reset-offsets --group @g --topic %a --to-earliest --dry-run",
    "--reset-offsets --group @g --topic %a --shift-by -1 --execute",
    "--reset-offsets --group @g --all-topics --to-offset 99 --export --dry-run",
    unordered(
      "--reset-offsets --group @g --topic %b:0,1 --to-latest --execute",
    ),
    "--reset-offsets --group @g --topic %a --to-datetime 2020-01-01T00:00:00.000 --dry-run",
    "--reset-offsets --group @g --topic %a --by-duration PT1H --dry-run",
    unordered("--describe --group @g --offsets"),
    "--delete-offsets --group @g --topic %b:0",
    "--delete --group @g",
    { line: "--delete --group none", varies: /(?<=due to: ).*/ },
    failing("--describe"),
  ),
  ...each(
    "share-groups",
    "--reset-offsets --group @s --topic %a --to-earliest --execute",
  ),
  ...each(
    "console-share-consumer",
    "--topic %a --group @s --max-messages 5 --release --formatter-property print.delivery=true --formatter-property print.offset=true",
    "--topic %a --group @s --max-messages 5 --formatter-property print.delivery=true",
    failing("--topic %a --release --reject"),
  ),
  ...each(
    "share-groups",
    unordered("--list"),
    unordered("--list --state empty"),
    "--describe --group @s",
    "--describe --group @s --offsets --verbose",
    "--describe --group @s --state",
    "--describe --group @s --members",
    "--delete-offsets --group @s --topic %a",
    "--delete --group @s",
    failing("--describe"),
  ),
  ...each(
    "configs",
    "--alter --topic @a --add-config retention.ms=1000000000,cleanup.policy=[compact,delete]",
    "--alter --entity-type topics --entity-name @a --delete-config segment.ms,cleanup.policy",
    "--describe --topic @a",
    unordered("--describe --entity-type topics"),
    unordered("--describe --topic %a --all"),
    failing("--alter --topic @a --add-config nonsense=1"),
    "--describe --topic none",
    "--alter --broker-defaults --add-config log.cleaner.threads=2",
    "--alter --broker 1 --add-config message.max.bytes=2000000",
    "--describe --broker-defaults",
    "--describe --entity-type brokers --entity-name 1",
    "--alter --user @u --add-config SCRAM-SHA-256=[iterations=8192,password=secret]",
    "--alter --user @u --add-config SCRAM-SHA-512=[password=secret]",
    "--alter --user @u --add-config producer_byte_rate=20000000,request_percentage=12.5",
    "--alter --user @u --client app --add-config consumer_byte_rate=1024",
    "--alter --client-defaults --add-config consumer_byte_rate=1000000000",
    "--alter --entity-type ips --entity-name 127.0.0.9 --add-config connection_creation_rate=100",
    { line: "--describe --user @u", varies: QUOTA_ORDER },
    "--describe --entity-type users --entity-name @u --entity-type clients --entity-name app",
    {
      line: "--describe --entity-type users",
      isUnordered: true,
      varies: QUOTA_ORDER,
    },
    "--describe --entity-type clients",
    "--describe --entity-type ips",
    "--alter --user @u --delete-config SCRAM-SHA-256",
    "--alter --user @u --delete-config request_percentage",
    "--describe --user @u",
    "--alter --group @s --add-config share.delivery.count.limit=3",
    "--describe --group @s",
    failing("--describe"),
  ),
  ...each(
    "acls",
    "--add --allow-principal User:@u --operation Read --topic @a",
    {
      line:
        "--add --allow-principal User:@u --producer --topic @p --resource-pattern-type prefixed",
      isUnordered: true,
      varies: /^ (?=\t)/gm,
    },
    {
      line: "--add --allow-principal User:@u --consumer --topic @b --group @g",
      isUnordered: true,
      varies: /^ (?=\t)/gm,
    },
    {
      line:
        "--add --deny-principal User:@v --deny-host 127.0.0.9 --operation Write --operation Delete --topic @a",
      isUnordered: true,
      varies: /^ (?=\t)/gm,
    },
    unordered("--list"),
    unordered("--list --topic @a"),
    unordered("--list --principal User:@u"),
    unordered("--list --topic @pq --resource-pattern-type match"),
    unordered(
      "--remove --force --allow-principal User:@u --operation Read --topic @a",
    ),
    unordered("--remove --force --topic @b"),
    unordered("--list --principal User:@u"),
    failing("--add --topic a"),
  ),
  ...each(
    "reassign-partitions",
    "--list",
    {
      line:
        "--generate --topics-to-move-json-file DIR/topics.json --broker-list 2",
      files: { "topics.json": '{"version":1,"topics":[{"topic":"%a"}]}' },
    },
    {
      line:
        "--execute --reassignment-json-file DIR/move.json --throttle 1000000",
      files: MOVE,
    },
    { line: "--verify --reassignment-json-file DIR/move.json", files: MOVE },
    { line: "--cancel --reassignment-json-file DIR/move.json", files: MOVE },
  ),
  ...each(
    "leader-election",
    "--election-type preferred --topic @b --partition 0",
    "--election-type PREFERRED --topic @b --partition 0",
    {
      line: "--election-type unclean --path-to-json-file DIR/elect.json",
      files: { "elect.json": '{"partitions":[{"topic":"@b","partition":1}]}' },
    },
    "--election-type preferred --all-topic-partitions",
    failing("--election-type preferred --topic none --partition 0"),
  ),
  ...each("delete-records", {
    line: "--offset-json-file DIR/delete.json",
    files: {
      "delete.json":
        '{"version":1,"partitions":[{"topic":"@a","partition":0,"offset":2}]}',
    },
  }),
  ...each("log-dirs", "--describe --topic-list %a --broker-list 1"),
  ...each("broker-api-versions", {
    line: "",
    isUnordered: true,
    varies: /^\t.*\n/gm,
  }),
  ...each("cluster", "cluster-id", "list-endpoints"),
  ...each(
    "metadata-quorum",
    {
      line: "describe --status",
      varies: /(?<=(HighWatermark|MaxFollowerLag\w*): +)-?\d+/g,
    },
    {
      line: "describe --replication",
      varies: /(?<=^\d+ *\t\S+ *\t).*(?=\t\w+ *\t$)| +/gm,
    },
  ),
  ...each(
    "metadata-quorum",
    "remove-controller --controller-id 7 --controller-directory-id a3Eta3JhZnQtaGFybmVzcw --dry-run",
    failing("remove-controller -i 7 -d a3Eta3JhZnQtaGFybmVzcw"),
  ),
  ...each(
    "features",
    { line: "describe", varies: /(?<=Epoch: )\d+/g },
    "upgrade --feature group.version=1",
    "upgrade --feature group.version=1 --feature transaction.version=2 --dry-run",
    "upgrade --feature group.version=9",
    "upgrade --release-version 4.4 --dry-run",
    {
      line: "downgrade --release-version 4.0 --dry-run",
      // The error names the first feature of the request, which Kafka sends in hash order.
      varies: /Invalid update version.*/g,
    },
    "disable --feature streams.version --dry-run",
    "version-mapping",
    ...["3.3-IV3", "3.9", "4.0-IV1", "4.1", "4.2-IV0", "4.3"].map((release) =>
      `version-mapping --release-version ${release}`
    ),
    failing("upgrade"),
  ),
  ...each(
    "storage",
    { line: "random-uuid", varies: /^[\w-]{22}$/m },
    {
      line: FORMAT,
      files: NODE,
      varies: /^Bootstrap metadata.*\n/m,
    },
    { line: FORMAT, files: NODE, codeOnly: true },
    {
      line: `${FORMAT} --ignore-formatted`,
      files: NODE,
      varies: /^Bootstrap metadata.*\n/m,
    },
    {
      line: "info -c DIR/node.properties",
      files: NODE,
      varies: /directory.id=[\w-]+/,
    },
  ),
];
