// How commands/exit_codes_test.ts runs each client command.
//
// All cases share the topic `orders` and the group `billing`, and must not change them. The
// topic and the group `payroll` are hidden from users with partial permissions. In a case,
// `$T` is a topic of its own with records, and `$G` a group of its own with offsets in `$T`.

import { LAYOUT } from "./world.ts";
import type { Call } from "../../../platform/base/command_call.ts";
import { CHECKS } from "../../../tools/doctor/checks.ts";

export interface CommandCase {
  /** Without connection flags. `-o json` is added if the command has it. */
  readonly line: string;
  readonly stdin?: string;
  /** Command lines that run before the fault. A final `<<< TEXT` is the input; with `&`, one runs for a while. */
  readonly setup?: readonly string[];
  /** For a command that changes something: a command line whose output shows the change. */
  readonly effect?: string;
  /** Compares only whether the output of `effect` contains this. */
  readonly effectText?: string;
  /** JSON fields that rightly differ on a degraded cluster. `*` compares only the exit code. */
  readonly varies?: readonly string[];
  /** Its JSON is the input of another command, so only the exit code says that it is incomplete. */
  readonly isUnmarked?: true;
  /** A command line that runs from shortly before this one until its end. */
  readonly alongside?: string;
  /** A command line that runs shortly after this one has started. */
  readonly later?: string;
  /** A group whose committed offsets must not pass the lines that were printed. */
  readonly commitsTo?: string;
  /** It exits with 1 for what it finds, also on this healthy cluster. */
  readonly mayFind?: true;
  /** Runs in place of `line`, through the console. */
  readonly call?: Call;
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
const BACKUP = "backup create --to /backups/$T --topic $T";
const STATE = ["*"];

export const CASES: readonly CommandCase[] = [
  { line: "topic list" },
  { line: "topic list orders payroll" },
  { line: "topic list orders --sort last-write" },
  // Sizes are those on online brokers; the other fields show what is offline.
  { line: "topic list --deleted", varies: ["sizeBytes", "missingPartitions"] },
  {
    line: "topic list orders --usage",
    varies: ["sizeBytes", "underReplicatedCount", "unavailableCount"],
  },
  { line: "topic list -r pay.*" },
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
  { line: "topic describe -r .*", varies: ["partitions"] },
  { line: "topic create $T-new -p 2 -r 2", effect: "topic list $T-new" },
  { line: "topic alter $T -c retention.ms=86400000", effect: SETTINGS },
  {
    line: "topic alter -r $T|other.* -c retention.ms=86400000",
    effect: SETTINGS,
  },
  { line: "topic delete $T --yes", effect: "topic list $T" },
  { line: "topic delete -r $T|other.* --yes", effect: "topic list $T" },
  {
    line: "topic undelete $T",
    setup: ["topic delete $T --yes"],
    effect: RECORDS,
  },
  { line: "topic producers orders", varies: ["lastWrite"] },
  {
    line: "topic copy orders $T --yes",
    effect: RECORDS,
  },
  { line: "topic purge $T --before 2 --yes", effect: RECORDS },
  { line: "topic erase $T --grep b --yes", effect: RECORDS },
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
  {
    line: "produce $T -i ndjson",
    stdin: '{"partition": 2, "value": "x"}',
    effect: RECORDS,
  },
  { line: "consume orders --until-end -f %p:%o:%v\\n" },
  {
    line:
      "consume orders --until-end --isolation-level read_committed -o ndjson",
    varies: ["timestamp"],
  },
  { line: "consume orders --count" },
  { line: "consume orders --last 9 -f %p:%o:%v\\n" },
  { line: "consume orders -s -2 --until-end -f %p:%o:%v\\n" },
  {
    line: "consume -r orders|payroll --until-end -f %t:%p:%o:%v\\n",
  },
  {
    line: "consume $T --until-end --group $G-new -f %p:%o:%v\\n",
    commitsTo: "$G-new",
  },
  { line: "group list" },
  { line: "group list billing --lag" },
  { line: "group describe billing" },
  { line: "group delete $G --yes", effect: "group list $G" },
  { line: "offset list billing" },
  { line: "offset list -r billing|payroll --topic orders" },
  { line: "offset export billing" },
  { line: "offset reset $G --topic $T --to-latest --execute", effect: OFFSETS },
  {
    line: "offset reset $G --all-topics --to-latest --execute",
    effect: OFFSETS,
  },
  { line: "offset seek $G $T 2 --execute", effect: OFFSETS },
  {
    line: "offset copy --from $G --to $G-new --execute",
    effect: "offset list $G-new",
  },
  { line: "offset import offsets.csv $G --execute", effect: OFFSETS },
  {
    line: "offset import - $G --exact --execute",
    stdin: "$T,0,2\n$T,2,9",
    effect: OFFSETS,
  },
  { line: "offset delete $G --topic $T --yes", effect: OFFSETS },
  { line: "offset delete $G --all-topics --yes", effect: OFFSETS },
  { line: "txn list -r pay.*" },
  {
    line: "txn abort $T:2 --start-offset 3 --yes",
    effect: "consume $T:2 --until-end --isolation-level read_committed",
  },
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
  { line: "user rotate $G", setup: ["user create $G"], varies: ["password"] },
  { line: "user list" },
  { line: "config get topic orders --all" },
  { line: "config set topic $T retention.ms=86400000", effect: SETTINGS },
  { line: "config unset topic $T cleanup.policy", effect: SETTINGS },
  { line: "compact $T", effect: "log dirs $T", varies: ["replicas", "broker"] },
  { line: "compact status orders" },
  { line: "log dirs orders" },
  { line: "log purge orders --yes" },
  { line: "cluster info", varies: ["brokers"] },
  { line: "cluster health", varies: ["topicCount", "partitionCount"] },
  { line: "cluster losses --acknowledge" },
  { line: "cluster restart-order --yes", varies: ["hurts"] },
  // The check `dns` uses the resolver of the real machine.
  ...CHECKS.filter(({ name, ofCluster }) => ofCluster && name !== "dns").map((
    { name },
  ): CommandCase => ({
    line: `doctor --only ${name}`,
    mayFind: true,
    // An ensemble that is unreachable is not open.
    varies: name === "open-coordinators" ? STATE : [],
  })),
  {
    line: "top --once --interval 100ms --view groups --filter billing",
    varies: [
      "time",
      "partitionCount",
      "underReplicatedCount",
      "offlineBrokers",
    ],
  },
  { line: "client list --sample 10ms", varies: STATE },
  { line: "client list --top", varies: STATE },
  { line: "cluster events", varies: STATE },
  { line: "broker history", varies: STATE },
  { line: "broker list", varies: STATE },
  { line: "broker reload 3" },
  { line: "broker drain 3 --dry-run", varies: ["to", "sizeBytes"] },
  { line: "broker remove 3 --dry-run", varies: STATE },
  { line: "broker replace 3 4 --dry-run", varies: STATE },
  { line: "broker demote 2 --dry-run", varies: STATE },
  { line: "broker promote 5 --dry-run", varies: STATE },
  { line: "broker catch-up 3 --for 2s" },
  { line: "broker add 4 --dry-run", varies: STATE },
  {
    line: "reassign plan --topics orders --brokers 1,2 -r 2",
    varies: ["replicas"],
    isUnmarked: true,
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
  { line: "quota list" },
  { line: "schema list orders-value" },
  { line: "schema get orders-value" },
  { line: "schema check orders-value order.avsc" },
  {
    line: "schema register $T-value order.avsc",
    effect: "schema list $T-value",
  },
  {
    line: "schema register $T-value - --type AVRO",
    stdin: FILES["order.avsc"],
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
  {
    line: "apply -",
    stdin: "acls: [{principal: 'User:$G', operations: read, topic: any}]",
    effect: "acl list $G",
  },
  { line: "export --only topics", isUnmarked: true },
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
  {
    line: "backup create --to /backups/$G --topic orders|payroll",
    effect: "consume payroll --backup /backups/$G --until-end",
    varies: STATE,
  },
  { line: "backup list --from /backups/$T", setup: [BACKUP], varies: STATE },
  { line: "backup verify --from /backups/$T", setup: [BACKUP], varies: STATE },
  {
    line: "backup prune --from /backups/$T --keep-last 1 --dry-run",
    setup: [BACKUP, BACKUP],
    varies: STATE,
  },
  { line: "cluster claim-store --yes" },
  {
    line:
      "consume $T --share --group $G-new --from-beginning --until-end -f %p:%o:%v\\n",
    commitsTo: "$G-new",
  },
  {
    line:
      "queue work $T cat -g $G-new --from-beginning --until-empty -f %p:%o:%v\\n",
    commitsTo: "$G-new",
  },
  {
    line: "queue redrive dlq.$T",
    setup: [
      "topic create dlq.$T --replica-assignment 3:5 -c errors.deadletterqueue.group.enable=true",
      "config set group $G errors.deadletterqueue.topic.name=dlq.$T",
      "queue work $T false -g $G --from-beginning --until-empty --reject-code 1",
    ],
    effect: RECORDS,
    varies: STATE,
  },
  {
    line: "streams state own-app counts",
    setup: [
      `topic create own-app-counts-changelog ${LAYOUT}`,
      "produce own-app-counts-changelog -k : --partitioner round-robin <<< a:1\nb:2\nc:3",
    ],
  },
  {
    line: "mirror status --topics orders,payroll",
    setup: ["mirror start --topics orders,payroll &"],
    // A recreated topic is rightly behind.
    varies: ["secondsBehind", "bytesBehind", "recordsBehind"],
  },
  {
    // Later cases change the settings of their own groups after this mirror has stopped.
    line: "mirror check --topics orders,payroll --groups billing",
    setup: ["mirror start --topics orders,payroll &"],
  },
  {
    line: "mirror promote --topics $T -t $T --yes",
    setup: ["mirror start --topics $T &"],
    effect: "mirror status --topics $T -t $T",
    effectText: "promoted",
    // The source may be down: the command then says that more may be lost.
    varies: ["lost", "mayLoseMore"],
  },
  {
    line: "mirror return --topics $T -t $T --yes",
    setup: [
      "mirror start --topics $T &",
      "mirror promote --topics $T -t $T --yes",
    ],
    effect: "mirror status --topics $T -t $T",
    effectText: "promoted",
  },
  { line: "fault list" },
  {
    line: "fault add --client-id $G --drop",
    effect: "fault list",
    effectText: '"$G"',
    varies: ["id"],
  },
  { line: "fault clear --dry-run" },
  {
    line: "fault move-leader $T:0 --to 2",
    effect: "topic describe $T -o csv",
    effectText: "$T,0,2,",
  },
  { line: "fault rebalance $G", alongside: "consume $T --group $G" },
  { line: "fault stop 3 --for 1s" },
  {
    line: "zk watch /$G -n 1",
    setup: ["zk create /$G a"],
    later: "zk set /$G b",
    varies: ["time"],
  },
  {
    line: "zk secure --zookeeper=zk:2181/$G --auth a:b",
    setup: ["zk create /$G/brokers --parents"],
    effect: "zk acl /$G/brokers",
  },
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
  { line: "kafka-topics.sh --list" },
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
  { line: "kafka-consumer-groups.sh --list" },
  {
    line: "kafka-consumer-groups.sh --describe --group billing",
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
  {
    line: "kafka-consumer-perf-test.sh --topic orders --num-records 9",
    varies: STATE,
  },
  {
    line:
      "kafka-producer-perf-test.sh --topic $T --num-records 10 --record-size 10",
    varies: STATE,
  },
  {
    line:
      "kafka-console-share-consumer.sh --topic $T --group $G-new --max-messages 9 --timeout-ms 5000",
    setup: ["config set group $G-new share.auto.offset.reset=earliest"],
    commitsTo: "$G-new",
  },
  {
    line: "kafka-share-groups.sh --describe --group $G",
    setup: ["consume $T --share --group $G --from-beginning --until-end"],
  },
  {
    line:
      "kafka-consumer-groups.sh --reset-offsets --group $G --all-topics --to-latest --execute",
    effect: OFFSETS,
  },
  { line: "kafka-topics.sh --describe --topic orders", varies: STATE },
];

/** A command line that would not do what its user expects, and so must fail or warn. */
export interface Slip extends Pick<CommandCase, "line" | "stdin" | "setup"> {
  readonly exitCode: number;
  readonly stderr: RegExp;
}

export const SLIPS: readonly Slip[] = [
  {
    line: "topic alter orders -p 6 -r 2",
    exitCode: 2,
    stderr: /--replication-factor 2/,
  },
  {
    line: "backup create --to /backups/slip --key-file=",
    exitCode: 2,
    stderr: /--key-file is empty/,
  },
  {
    line: "acl add eve read --topic secret* --deny",
    exitCode: 2,
    stderr: /can never match/,
  },
  {
    line: "apply -",
    stdin:
      "acls: [{principal: 'user:eve', operations: read, topic: pay, permission: deny}]",
    exitCode: 2,
    stderr: /can never match/,
  },
  {
    line: "acl remove eve read --topic orders --yes",
    setup: ["acl add eve read --topic orders --deny"],
    exitCode: 4,
    stderr: /no allow ACL/,
  },
  {
    line: "produce payroll -i ndjson",
    stdin:
      '{"partition": 0, "key": "k", "value": "a"}\n{"partition": 1, "key": "k", "value": "b"}',
    exitCode: 0,
    stderr: /^warning: .*--partitioner key/,
  },
  {
    line: "reassign execute -",
    stdin: '{"partitions": []}',
    exitCode: 0,
    stderr: /moves no partition/,
  },
  ...["", " --group fresh", " --to-offset 5"].map((flags) => ({
    line:
      `consume hanging:2 --until-end --isolation-level read_committed${flags}`,
    exitCode: 5,
    stderr: /incomplete: .* offsets 3 to 4 \(an open transaction/,
  })),
  {
    line: "sql --until-end --isolation-level read_committed",
    stdin:
      "CREATE STREAM s (v VARCHAR) WITH (KAFKA_TOPIC='hanging', VALUE_FORMAT='KAFKA'); SELECT COUNT(*) FROM s;",
    exitCode: 5,
    stderr: /an open transaction/,
  },
  {
    line:
      "kafka-configs.sh --alter --topic orders --delete-config retension.ms",
    exitCode: 4,
    stderr: /no config "retension.ms"/,
  },
  {
    line: "kafka-configs.sh --alter --user eve --delete-config producer_rate",
    exitCode: 1,
    stderr: /producer_rate/,
  },
  { line: "log purge typo --yes", exitCode: 0, stderr: /^warning: .*typo/ },
  {
    line: "offset seek billing orders 2 --dry-run",
    exitCode: 0,
    stderr: /^dry run: nothing was changed\n$/,
  },
  // A dry run fails where the change would.
  ...[
    "set /locked b",
    "create /locked/c",
    "delete /locked/a",
    "acl /locked --set world:anyone:a",
  ]
    .map((line, index) => ({
      line: `zk ${line} --dry-run`,
      setup: index > 0 ? [] : [
        "zk create /locked/a --parents",
        "zk acl /locked --set world:anyone:r",
      ],
      exitCode: 1,
      stderr: /NO_AUTH/,
    })),
  { line: "zk delete /cluster --dry-run", exitCode: 3, stderr: /NOT_EMPTY/ },
  {
    line: "quota set --user eve connections=1 --dry-run",
    exitCode: 1,
    stderr: /connection_creation_rate/,
  },
  {
    line: "schema compat orders-value --set FUL --dry-run",
    exitCode: 2,
    stderr: /must be one of/,
  },
  { line: "perf produce typo --dry-run", exitCode: 4, stderr: /typo/ },
  { line: "zk create /cluster --dry-run", exitCode: 3, stderr: /cluster/ },
  { line: "zk create /no/parent --dry-run", exitCode: 4, stderr: /\/no/ },
  {
    line: "zk acl /cluster --set world:anyone:r --version 9 --dry-run",
    exitCode: 3,
    stderr: /version/i,
  },
  {
    line: "fault add --api Prodce --drop --dry-run",
    exitCode: 1,
    stderr: /unknown API/,
  },
  {
    line: "fault move-leader orders:0 --to 4 --dry-run",
    exitCode: 1,
    stderr: /not in the ISR/,
  },
  {
    line: "fault rebalance billing --dry-run",
    exitCode: 4,
    stderr: /no members/,
  },
];

const ENSEMBLE = "zk get /zookeeper/config -o table";

/** The cases of `QuorumCluster`. */
export const QUORUM_CASES: readonly CommandCase[] = [
  { line: "kraft status", varies: ["state"] },
  { line: "kraft remove-voter 3", effect: "kraft status", effectText: "n3:" },
  { line: "kafka-metadata-quorum.sh describe --status", varies: STATE },
  { line: "kafka-features.sh describe", varies: STATE },
  // An unreachable server has an `error` in its row.
  {
    line: "coordinator status",
    varies: ["servers", "leader", "servingVoters"],
  },
  { line: "wait coordinator --for 3s" },
  { line: "coordinator restart-order", varies: ["server", "what"] },
  {
    line: "coordinator grow --server 4=s4:2888:3888;s4:2181 --execute",
    effect: ENSEMBLE,
    effectText: "server.4",
    varies: STATE,
  },
  {
    line: "coordinator shrink --remove 3 --execute",
    effect: ENSEMBLE,
    effectText: "server.3",
    varies: STATE,
  },
];

/** The commands that have no case, by the reason. */
export const EXEMPT: Readonly<Record<string, RegExp>> = {
  "a server, which runs until it is stopped":
    /^(.* (start|server)|console|run|streams run|.*-server-st(art|op).sh|zkServer.sh)(?<!^fault start)$/,
  "has the exit codes of ZooKeeper's client, which zookeeper_scripts_test.ts checks":
    /^(zkCli|zookeeper-shell).sh$/,
  "needs a database, and commands/capture/ checks its exit codes":
    /^capture( |$)/,
  "runs only while all brokers are stopped": /^cluster recover$/,
  "works on local files, and is no client":
    /^(version|completion|certs .*|cluster init|config defaults|log (dump|verify)|sql test|streams describe|kraft export|coordinator (backup|restore|verify)|kafka-(storage|dump-log|run-class).sh)$/,
};
