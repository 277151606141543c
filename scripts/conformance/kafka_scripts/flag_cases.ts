// The actions of Kafka's scripts, and a value for each of their flags. `DIR` stands for the
// directory with `FILES`, `BROKER` and `CONTROLLER` for addresses, and `OTHER_ID` for the id of topic u.

const UUID = "a3Eta3JhZnQtaGFybmVzcw";
const PLAN = "--reassignment-json-file DIR/plan.json";

function groupActions(group: string): string[] {
  return [
    "--list",
    `--describe --group ${group}`,
    `--delete --group ${group}`,
    `--reset-offsets --group ${group} --topic t --to-earliest --execute`,
    `--delete-offsets --group ${group} --topic t`,
  ];
}

/** By script: a valid command line for each action, which is its first word. */
export const ACTIONS: Readonly<Record<string, readonly string[]>> = {
  "topics": [
    "--list",
    "--describe --topic t",
    "--create --topic new",
    "--alter --topic t --partitions 2",
    "--delete --topic t",
  ],
  "consumer-groups": groupActions("g"),
  "share-groups": groupActions("s"),
  "acls": [
    "--list",
    "--add --topic t --allow-principal User:new",
    "--remove --topic t --force",
  ],
  "configs": [
    "--describe --topic t",
    "--alter --topic t --add-config flush.ms=7",
  ],
  "reassign-partitions": [
    "--list",
    "--generate --topics-to-move-json-file DIR/topics.json --broker-list 1",
    `--execute ${PLAN}`,
    `--verify ${PLAN}`,
    `--cancel ${PLAN}`,
  ],
  "leader-election": [
    "--topic t --partition 0",
    "--all-topic-partitions",
    "--path-to-json-file DIR/plan.json",
  ].map((scope) => `${scope} --election-type preferred`),
  "log-dirs": ["--describe"],
  "cluster": ["cluster-id", "list-endpoints", "unregister --id 7"],
  "features": [
    "describe",
    "upgrade --feature group.version=1",
    "downgrade --feature group.version=1",
    "disable --feature kraft.version",
    "version-mapping",
  ],
  "metadata-quorum": [
    "describe --status",
    "add-controller --command-config DIR/server-1.properties --dry-run",
    `remove-controller --controller-id 7 --controller-directory-id ${UUID} --dry-run`,
  ],
  "storage": [
    "random-uuid",
    `format --config DIR/node.properties --cluster-id ${UUID}`,
    "info --config DIR/server-1.properties",
  ],
};

/** By `SCRIPT FLAG`, or by flag. */
export const VALUES: Readonly<Record<string, string>> = {
  "add-config": "flush.ms=7",
  "add-config-file": "DIR/topic.properties",
  "add-scram": "SCRAM-SHA-256=[name=a,password=b]",
  "allow-host": "127.0.0.9",
  "allow-principal": "User:a",
  "authorizer": "kafka.security.authorizer.AclAuthorizer",
  "authorizer-properties": "zookeeper.connect=BROKER",
  "bootstrap-controller": "CONTROLLER",
  "bootstrap-server": "BROKER",
  "broker": "1",
  "broker-list": "1",
  "broker-logger": "1",
  "by-duration": "PT1H",
  "client": "c",
  "cluster-id": UUID,
  "command-config": "DIR/empty.properties",
  "config": "flush.ms=7",
  "controller-directory-id": UUID,
  "controller-id": "7",
  "delegation-token": "token",
  "delete-config": "retention.ms",
  "deny-host": "127.0.0.9",
  "deny-principal": "User:b",
  "entity-name": "u",
  "entity-type": "topics",
  "feature": "group.version=1",
  "from-file": "DIR/offsets.csv",
  "group": "g",
  "id": "7",
  "initial-controllers": `1@127.0.0.1:1:${UUID}`,
  "ip": "127.0.0.9",
  "metadata": "3.9-IV0",
  "operation": "Read",
  "partition": "0",
  "partition-size-limit-per-response": "100",
  "partitions": "2",
  "path-to-json-file": "DIR/plan.json",
  "principal": "User:a",
  "reassignment-json-file": "DIR/plan.json",
  "release-version": "4.0",
  "replica-alter-log-dirs-throttle": "1000000",
  "replica-assignment": "1,1",
  "replication-factor": "1",
  "resource-pattern-type": "prefixed",
  "shift-by": "1",
  "storage config": "DIR/node.properties",
  "throttle": "1000000",
  "timeout": "30000",
  "to-datetime": "2020-01-01T00:00:00.000",
  "to-offset": "1",
  "topic": "t",
  "topic-id": "OTHER_ID",
  "topic-list": "t",
  "topics-to-move-json-file": "DIR/topics.json",
  "transactional-id": "x",
  "user": "a",
  "user-principal": "User:a",
  "zk-tls-config-file": "DIR/empty.properties",
  "zookeeper": "BROKER",
};

export const FILES: Readonly<Record<string, string>> = {
  "empty.properties": "",
  "topic.properties": "flush.messages=7\n",
  "offsets.csv": "t,0,0\n",
  "topics.json": '{"version":1,"topics":[{"topic":"t"}]}',
  "plan.json":
    '{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}',
  "node.properties":
    "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:1\n" +
    "listeners=PLAINTEXT://127.0.0.1:2,CONTROLLER://127.0.0.1:1\ncontroller.listener.names=CONTROLLER\nlog.dirs=DIR/storage\n",
};

/** Flags by `SCRIPT ACTION`. */
export type Pairs = Readonly<Record<string, readonly string[]>>;

const RESET = ["from-file", "dry-run", "export"];

/** Kafka ignores the flag, and so changes more or less than was asked. */
export const ONLY_KQ_REJECTS: Pairs = {
  "topics --list": ["delete-config"],
  "topics --describe": ["delete-config"],
  "topics --create": ["delete-config", "topic-id"],
  "topics --alter": ["delete-config", "topic-id"],
  "topics --delete": ["delete-config", "topic-id"],
  "consumer-groups --delete": RESET,
  "consumer-groups --delete-offsets": [...RESET, "all-topics"],
  "consumer-groups --reset-offsets": ["all-topics"],
  "share-groups --delete": RESET,
  "share-groups --delete-offsets": [...RESET, "all-topics"],
  "acls --add": ["deny-host"],
  "acls --remove": ["allow-host", "deny-host", "operation", "producer"],
  "configs --describe": ["add-config-file"],
};

/** Kafka rejects the flag, and kq applies it. */
export const ONLY_KQ_APPLIES: Pairs = {
  "topics --alter": ["exclude-internal"],
  "topics --delete": ["exclude-internal"],
  "acls --list": ["idempotent"],
  "configs --alter": ["add-config-file"],
  "metadata-quorum add-controller": ["bootstrap-controller"],
  "metadata-quorum remove-controller": ["bootstrap-controller"],
};

/** Kafka throttles a plan that moves nothing. kq sets no throttle, and warns. */
export const ONLY_KAFKA_APPLIES: Pairs = {
  "reassign-partitions --execute": ["throttle"],
};
