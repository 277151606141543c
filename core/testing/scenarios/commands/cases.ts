// How commands/exit_codes_test.ts runs each client command.
//
// All cases share the topic `orders` and the group `billing`, and must not change them. The
// topic and the group `payroll` are hidden from users with partial permissions. In a case,
// `$T` is a topic of its own with records, and `$G` a group of its own with offsets in `$T`.

export interface CommandCase {
  /** Without connection flags. `-o json` is added if the command has it. */
  readonly line: string;
  readonly stdin?: string;
  /** Command lines that run before the fault. */
  readonly setup?: readonly string[];
  /** For a command that changes something: a command line whose output shows the change. */
  readonly effect?: string;
  /** JSON fields that rightly differ on a degraded cluster. `*` compares only the exit code. */
  readonly varies?: readonly string[];
  /** The result may cover only what the user may describe, with a warning. */
  readonly isScoped?: true;
  /** A group whose committed offsets must not pass the lines that were printed. */
  readonly commitsTo?: string;
}

/** Files that the cases read. `$T` is replaced in their text too. */
export const FILES: Readonly<Record<string, string>> = {
  "order.avsc":
    '{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}',
  "cluster.yaml": "topics: [{name: $T, config: {retention.ms: 86400000}}]",
  "offsets.csv": "$T,0,2\n$T,2,2\n",
  "offsets.json":
    '{"partitions": [{"topic": "$T", "partition": 0, "offset": 2}, {"topic": "$T", "partition": 2, "offset": 2}]}',
  "plan.json":
    '{"partitions": [{"topic": "$T", "partition": 0, "replicas": [1, 4]}]}',
};

const OFFSETS = "offset list $G";
const RECORDS = "consume $T --until-end -f %p:%o:%v\\n";
const SETTINGS = "config get topic $T";
const STATE = ["*"];

export const CASES: readonly CommandCase[] = [
  { line: "topic list", isScoped: true },
  {
    line: "topic describe orders",
    varies: [
      "leader",
      "replicas",
      "earliestOffset",
      "latestOffset",
      "error",
      "offlineReplicas",
    ],
  },
  { line: "topic describe -r .*", isScoped: true, varies: ["partitions"] },
  { line: "topic create $T-new -p 2 -r 2", effect: "topic list $T-new" },
  { line: "topic alter $T -c retention.ms=86400000", effect: SETTINGS },
  { line: "topic delete $T --yes", effect: "topic list $T" },
  {
    line: "topic undelete $T",
    setup: ["topic delete $T --yes"],
    effect: RECORDS,
  },
  { line: "topic purge $T --before 2 --yes", effect: RECORDS },
  {
    line:
      "topic plan -t 1MB/s --produce-rate 1MB/s --consume-rate 1MB/s --broker-count 4",
  },
  {
    line: "produce $T --partitioner round-robin",
    stdin: "x\ny\nz\n",
    effect: RECORDS,
  },
  {
    line: "produce $T --partitioner round-robin --transactional-id $G",
    stdin: "x\ny\nz\n",
    effect:
      "consume $T --until-end --isolation-level read_committed -f %p:%v\\n",
  },
  { line: "consume orders --until-end -f %p:%o:%v\\n" },
  { line: "consume orders -s -2 --until-end -f %p:%o:%v\\n" },
  {
    line: "consume -r orders|payroll --until-end -f %t:%p:%o:%v\\n",
    isScoped: true,
  },
  {
    line: "consume $T --until-end --group $G-new -f %p:%o:%v\\n",
    commitsTo: "$G-new",
  },
  { line: "group list", isScoped: true },
  { line: "group list billing --lag", isScoped: true },
  { line: "group describe billing", isScoped: true },
  { line: "group delete $G --yes", effect: "group list $G" },
  { line: "offset list billing", isScoped: true },
  { line: "offset list -r billing|payroll --topic orders", isScoped: true },
  { line: "offset export billing", isScoped: true },
  { line: "offset reset $G --topic $T --to-latest --execute", effect: OFFSETS },
  { line: "offset seek $G $T 2 --execute", effect: OFFSETS },
  {
    line: "offset copy --from $G --to $G-new --execute",
    effect: "offset list $G-new",
  },
  { line: "offset import offsets.csv $G --execute", effect: OFFSETS },
  { line: "offset delete $G --topic $T --yes", effect: OFFSETS },
  { line: "txn list payroll", isScoped: true },
  { line: "txn describe payroll" },
  { line: "txn find-hanging" },
  { line: "wait group $G --lag 6" },
  { line: "wait topic orders" },
  { line: "wait cluster --healthy" },
  { line: "user create $G", varies: ["password"], effect: "user list" },
  {
    line: "user rotate $G --iterations 5000",
    setup: ["user create $G"],
    varies: ["password"],
    effect: "user list",
  },
  {
    line: "user delete $G --yes",
    setup: ["user create $G"],
    effect: "user list",
  },
  { line: "user list" },
  { line: "config get topic orders --all" },
  { line: "config set topic $T retention.ms=86400000", effect: SETTINGS },
  { line: "config unset topic $T cleanup.policy", effect: SETTINGS },
  { line: "compact $T", effect: "log dirs $T", varies: ["replicas", "broker"] },
  { line: "compact status orders" },
  { line: "log dirs orders" },
  { line: "cluster info", varies: ["brokers"] },
  { line: "cluster health", varies: ["topicCount", "partitionCount"] },
  { line: "cluster restart-order --yes", varies: ["hurts"] },
  { line: "doctor --only acls --only visibility" },
  {
    line: "top --once --interval 100ms --view groups --filter billing",
    isScoped: true,
    varies: ["time", "partitionCount", "underReplicatedCount"],
  },
  { line: "client list --sample 10ms", varies: STATE },
  { line: "broker list", varies: STATE },
  { line: "broker reload 3" },
  { line: "broker drain 3 --dry-run", varies: ["to", "sizeBytes"] },
  { line: "broker add 4 --dry-run", varies: STATE },
  {
    line: "reassign plan --topics orders --brokers 1,2 -r 2",
    varies: ["replicas"],
  },
  { line: "reassign execute plan.json", effect: "log dirs $T" },
  { line: "reassign status" },
  {
    line: "reassign verify plan.json",
    setup: ["reassign execute plan.json"],
    varies: STATE,
  },
  { line: "reassign cancel --all" },
  { line: "election preferred $T", varies: ["elected", "leader"] },
  { line: "election unclean $T --yes", varies: STATE },
  { line: "acl add $G read --topic $T", effect: "acl list $G" },
  {
    line: "acl remove $G read --topic $T --yes",
    setup: ["acl add $G read --topic $T"],
    effect: "acl list $G",
  },
  { line: "acl list tenant" },
  { line: "acl check tenant read --topic orders" },
  { line: "quota set --user $G produce=1MB/s", effect: "quota list --user $G" },
  {
    line: "quota unset --user $G",
    setup: ["quota set --user $G produce=1MB/s"],
    effect: "quota list --user $G",
  },
  { line: "quota list --user tenant" },
  { line: "schema list orders-value" },
  { line: "schema get orders-value" },
  { line: "schema check orders-value order.avsc" },
  {
    line: "schema register $T-value order.avsc",
    effect: "schema list $T-value",
  },
  {
    line: "schema compat $T-value --set FULL",
    effect: "schema compat $T-value",
  },
  {
    line: "schema delete $T-value",
    setup: ["schema register $T-value order.avsc"],
    effect: "schema list $T-value",
  },
  { line: "apply cluster.yaml", effect: SETTINGS },
  { line: "export --only topics" },
  {
    line: "sql --until-end",
    stdin:
      "CREATE STREAM s (v VARCHAR) WITH (KAFKA_TOPIC='orders', VALUE_FORMAT='KAFKA'); SELECT COUNT(*) AS n FROM s;",
  },
  { line: "streams status $G" },
  { line: "streams reset $G --execute", effect: OFFSETS },
  {
    line: "perf produce $T -n 10 -s 10",
    setup: ["config unset topic $T cleanup.policy"],
    varies: STATE,
  },
  { line: "perf consume orders -n 9", varies: STATE },
  {
    line: "backup create --to /backups/$T --topic $T",
    effect: "consume $T --backup /backups/$T --until-end -f %p:%o:%v\\n",
    varies: STATE,
  },
  {
    line: "backup restore --from /backups/$T --skip-groups --skip-access --yes",
    setup: [
      "backup create --to /backups/$T --topic $T",
      "topic delete $T --yes",
    ],
    effect: RECORDS,
    varies: STATE,
  },

  { line: "backup create --to /backups/all --dry-run" },
  { line: "zk ls /cluster" },
  { line: "zk tree /cluster" },
  { line: "zk get /cluster/id", varies: STATE },
  { line: "zk stat /cluster", varies: STATE },
  { line: "zk create /$G a", effect: "zk get /$G -o table", varies: STATE },
  {
    line: "zk set /$G b",
    setup: ["zk create /$G a"],
    effect: "zk get /$G -o table",
    varies: STATE,
  },
  {
    line: "zk acl /$G --set world:anyone:ra",
    setup: ["zk create /$G a"],
    effect: "zk acl /$G",
  },
  {
    line: "zk delete /$G --yes",
    setup: ["zk create /$G a"],
    effect: "zk get /$G -o table",
  },
  { line: "kafka-topics.sh --list", isScoped: true },
  { line: "kafka-topics.sh --delete --topic $T", effect: "topic list $T" },
  {
    line:
      "kafka-configs.sh --alter --topic $T --add-config retention.ms=86400000",
    effect: SETTINGS,
  },
  {
    line:
      "kafka-acls.sh --add --allow-principal User:$G --operation Read --topic $T",
    effect: "acl list $G",
  },
  { line: "kafka-consumer-groups.sh --list", isScoped: true },
  {
    line: "kafka-consumer-groups.sh --describe --group billing",
    isScoped: true,
  },
  {
    line: "kafka-consumer-groups.sh --delete --group $G",
    effect: "group list $G",
  },
  {
    line: "kafka-consumer-groups.sh --delete-offsets --group $G --topic $T",
    effect: OFFSETS,
  },
  {
    line:
      "kafka-console-consumer.sh --topic orders --group $G-new --from-beginning --max-messages 9 --timeout-ms 5000",
  },
  {
    line:
      "kafka-console-producer.sh --topic $T --timeout 0 --property parse.key=true --property key.separator=:",
    stdin: "k:x\n",
    effect: RECORDS,
  },
  {
    line: "kafka-delete-records.sh --offset-json-file offsets.json",
    effect: RECORDS,
  },
  { line: "kafka-get-offsets.sh --topic orders" },
  {
    line:
      "kafka-log-dirs.sh --describe --topic-list orders --broker-list 1,2,3",
  },
  {
    line:
      "kafka-leader-election.sh --election-type preferred --topic $T --partition 2",
  },
  { line: "kafka-reassign-partitions.sh --list" },
  { line: "kafka-share-groups.sh --list" },
  { line: "kafka-cluster.sh cluster-id" },
  { line: "kafka-broker-api-versions.sh", varies: STATE },
];

/** Client commands that cannot run here, by the reason. */
export const EXEMPT: Readonly<Record<string, RegExp>> = {
  "a server, or runs until it is stopped":
    /^(console|registry start|sql server|streams run|zk watch)$/,
  "starts processes": /^queue work$/,
  "needs a test cluster": /^fault /,
  "another name of kq perf": /-perf-test.sh$/,
  "needs a state that this cluster lacks, and has tests of its own":
    /^(txn abort|queue redrive|kafka-console-share-consumer.sh|streams state|zk secure|coordinator .*|kraft .*|cluster claim-store|kafka-metadata-quorum.sh|kafka-features.sh)$/,
};
