// Command lines that fail and change nothing. Scripts search their output, so each exception
// class of Kafka's tool, and each of the key words, must appear on the same stream in kq's.

import type { ToolResult } from "../../harness/java/java_tools.ts";

/** `app` has only the ACLs of `SETUP`. */
export type Client = "admin" | "app" | "wrongPassword" | "noBroker";

/** A line as in `ScriptCase`, and its key words. */
type Failure = readonly [line: string, ...words: string[]];

/** Larger than the topic `small` allows. */
export const STDIN = `${"x".repeat(2000)}\n`;

const plan = (topic: string, broker: number) =>
  JSON.stringify({
    version: 1,
    partitions: [{ topic, partition: 0, replicas: [broker], offset: 99 }],
  });

export const FILES: Readonly<Record<string, string>> = {
  "small.json": plan("small", 1),
  "no-topic.json": plan("none", 1),
  "no-broker.json": plan("small", 9),
};

const GRANT = "acls --add --allow-principal User:app --operation";

export const SETUP: readonly string[] = [
  "topics --create --topic small --replica-assignment 1 --config max.message.bytes=1000",
  "topics --create --topic seen --replica-assignment 1",
  `${GRANT} Describe --topic seen --group seen`,
  `${GRANT} Read --topic small --group own`,
  `${GRANT} Write --topic small`,
];

const TOPIC = "Error while executing topic command : ";
const GROUP = "Error: Executing consumer group command failed due to ";
const CONFIG = "Error while executing config command";
const ACL = "Error while executing ACL command: ";
const SEND = "Error when sending message to topic ";
const CONSUME = "Error processing message, terminating consumer process";
const NO_NODE = "Timed out waiting for a node assignment";
const NO_CONNECTION = "could not be established. Node may not be available";
const RESET = "consumer-groups --reset-offsets --to-earliest --execute";
const EXECUTE = "reassign-partitions --execute --reassignment-json-file";
const ELECT = "leader-election --election-type preferred --partition 0";
const READ = "console-consumer --timeout-ms 30000";

export const FAILURES: Readonly<Record<Client, readonly Failure[]>> = {
  admin: [
    ["topics --create --topic small", TOPIC, "already exists"],
    ["topics --create --topic new --replication-factor 5", TOPIC],
    [
      "topics --describe --topic none",
      "IllegalArgumentException",
      "does not exist",
    ],
    [`${GRANT} Write --topic small`, "permissionType=ALLOW)) already exists."],
    ["console-producer --topic small", SEND, "ERROR"],
    [
      "console-producer --topic small --command-property max.request.size=500",
      "larger than",
      "max.request.size",
    ],
    [
      "console-producer --topic none --max-block-ms 2000",
      "Topic none not present in metadata after 2000 ms",
      "{none=UNKNOWN_TOPIC_OR_PARTITION}",
    ],
    [
      "console-producer --topic small --reader-property parse.key=true",
      "KafkaException: No key separator found",
    ],
    [
      "console-consumer --topic none --timeout-ms 3000",
      CONSUME,
      "{none=UNKNOWN_TOPIC_OR_PARTITION}",
    ],
    ["consumer-groups --describe --group none", GROUP, "Group none not found"],
    ["consumer-groups --delete --group none", "does not exist"],
    [
      "consumer-groups --delete --group %live",
      "could not be deleted",
      "The group is not empty",
    ],
    [
      "consumer-groups --delete-offsets --group none --topic small",
      "Error: ",
      "The group id does not exist",
    ],
    [
      "consumer-groups --delete-offsets --group %live --topic %a",
      "actively subscribed",
    ],
    [
      `${RESET} --group %live --topic %a`,
      "Error: Assignments can only be reset if the group",
      "is inactive, but the current state is Stable.",
    ],
    [
      `${RESET} --group seen --topic none`,
      GROUP,
      "does not host this topic-partition",
    ],
    [
      "share-groups --describe --group none",
      "Executing share group command failed",
      "Group none not found",
    ],
    [
      "configs --alter --topic none --add-config segment.ms=3600000",
      CONFIG,
      "does not exist",
    ],
    [
      "configs --alter --topic small --add-config nonsense=1",
      CONFIG,
      "Unknown topic config name",
    ],
    ["get-offsets --topic none", "Error occurred: Could not match"],
    [
      "log-dirs --describe --broker-list 9",
      "ERROR: The given brokers do not exist",
    ],
    [`${EXECUTE} DIR/no-topic.json`, "Error: ", "Topic none not found"],
    [`${EXECUTE} DIR/no-broker.json`, "Error: Unknown broker id 9"],
    [
      `${ELECT} --topic none`,
      "Error completing leader election",
      "could not be elected",
    ],
    [
      "delete-records --offset-json-file DIR/small.json",
      "not within the range",
    ],
  ],
  app: [
    ["topics --create --topic new", TOPIC],
    ["topics --delete --topic seen", TOPIC],
    [
      "console-producer --topic seen",
      SEND,
      "Not authorized to access topics: [seen]",
    ],
    [
      "console-producer --topic hidden",
      "Not authorized to access topics: [hidden]",
      "TOPIC_AUTHORIZATION_FAILED",
    ],
    [
      `${READ} --topic small --group other`,
      CONSUME,
      "Not authorized to access group: other",
    ],
    [
      "console-consumer --topic hidden --group own --command-property throw.on.denied.topic=true",
      CONSUME,
      "Not authorized to access topics: [hidden]",
    ],
    [
      `${READ} --topic seen --partition 0`,
      "Not authorized to access topics: [seen]",
    ],
    [
      "console-share-consumer --topic small --group other --timeout-ms 3000",
      "Not authorized to access group: other",
    ],
    ["consumer-groups --describe --group other", GROUP],
    ["consumer-groups --delete --group seen", "Group authorization failed"],
    [`${RESET} --group seen --topic seen`, GROUP],
    [`${RESET} --group other --topic seen`, GROUP],
    ["configs --describe --topic seen", CONFIG],
    ["acls --list", ACL],
    [`${GRANT} All --topic seen`, ACL],
    ["log-dirs --describe", "Cluster authorization failed"],
    [`${EXECUTE} DIR/small.json`, "Error: "],
    [`${ELECT} --topic small`, "Not authorized to perform leader election"],
    [
      "delete-records --offset-json-file DIR/small.json",
      "Topic authorization failed",
    ],
    ["metadata-quorum describe --status"],
  ],
  wrongPassword: [
    ["topics --list", TOPIC, "Authentication failed"],
    [
      "console-producer --topic small",
      "Authentication failed",
    ],
    [`${READ} --topic small`, CONSUME, "Authentication failed"],
  ],
  noBroker: [
    ["topics --list", TOPIC, NO_NODE, NO_CONNECTION],
    ["consumer-groups --describe --group g --timeout 1000", GROUP, NO_NODE],
    ["configs --describe --topic small", CONFIG, NO_NODE],
    ["acls --list", ACL, NO_NODE],
    ["broker-api-versions", "Request METADATA failed on brokers"],
    [
      "console-producer --topic small --max-block-ms 1000",
      "not present in metadata",
      NO_CONNECTION,
    ],
    [
      "console-consumer --topic small --timeout-ms 1000",
      NO_CONNECTION,
      "Processed a total of 0 messages",
    ],
  ],
};

/** What a script would miss in kq's result. Where Kafka's tool exits with 0 after an error, kq may exit with 1. */
export function differences(
  words: readonly string[],
  kafka: ToolResult,
  kq: ToolResult,
): string[] {
  const missing = (["out", "err"] as const).flatMap((stream) => {
    const classes =
      kafka[stream].match(/org\.apache\.kafka\.common\.errors\.\w+/g) ?? [];
    return [...new Set([...classes, ...words])]
      .filter((word) =>
        kafka[stream].includes(word) && !kq[stream].includes(word)
      )
      .map((word) => `kq's std${stream} lacks "${word}"`);
  });
  return [
    ...missing,
    ...words.filter((word) => !(kafka.out + kafka.err).includes(word)).map((
      word,
    ) => `Kafka's tool does not print "${word}"`),
    ...kq.code === kafka.code || kq.code === 1
      ? []
      : [`kq exits with ${kq.code}, and Kafka's tool with ${kafka.code}`],
  ];
}
