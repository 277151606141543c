// The settings of a stream application, under Kafka's setting names.
//
// Other settings are passed to its clients; with the prefix `consumer.`,
// `main.consumer.`, `restore.consumer.` or `producer.`, only to those. Settings with
// the prefix `topic.` apply to the application's internal topics.
//
// Source: Kafka documentation, "Configuration: Kafka Streams Configs"; Apache Kafka
// 3.9.1, StreamsConfig (what it gives its clients).

import {
  configMap,
  type ConfigTexts,
} from "../../../client/client_settings.ts";
import { ConfigError } from "../../../platform/config/config_error.ts";
import {
  type StreamsConfig,
  streamsConfig,
} from "../../../platform/config/client/streams_config.ts";
import { INT_MAX } from "../../../platform/config/row.ts";
import { readConfig } from "../../../platform/config/table.ts";
import type { TopologyPlan } from "../topology/plan.ts";
import { type CommitIntervals, commitIntervals } from "./commit_times.ts";
import { checkExactlyOnceSettings } from "./exactly_once.ts";

/** What a transaction may take beyond the commit interval. */
const TRANSACTION_SLACK_MS = 10_000;
/** Java fetches up to 50 MiB from each broker, and reads aborted records with at_least_once. */
const FETCHES = {
  "max.poll.records": "1000",
  "fetch.max.bytes": "8388608",
  "isolation.level": "read_committed",
};
/** Group and topic names allow no other characters. */
const APPLICATION_ID = /^[\w.-]{1,150}$/;

export interface StreamsSettings extends CommitIntervals {
  readonly applicationId: string;
  readonly clientId: string;
  readonly isExactlyOnce: boolean;
  readonly config: StreamsConfig;
  /** The settings of internal topics, in addition to those that their kind requires. */
  readonly topicConfig: Readonly<Record<string, string>>;
  readonly consumer: ReadonlyMap<string, string>;
  readonly restoreConsumer: ReadonlyMap<string, string>;
  readonly globalConsumer: ReadonlyMap<string, string>;
  /** Without the transactional id, which depends on the instance. */
  readonly producer: ReadonlyMap<string, string>;
}

/** @throws {ConfigError} */
export function readStreamsSettings(
  texts: ConfigTexts,
  plan: TopologyPlan,
): StreamsSettings {
  const given = configMap(texts);
  const config = readConfig(streamsConfig, given);
  const applicationId = config["application.id"];
  if (!APPLICATION_ID.test(applicationId)) {
    throw new ConfigError(
      `application.id: expected letters, digits, ".", "_" and "-", got ` +
        `"${applicationId}"`,
      { key: "application.id" },
    );
  }
  const guarantee = config["processing.guarantee"];
  const isExactlyOnce = guarantee === null
    ? plan.subtopologies.some(({ stores }) => stores.length > 0)
    : guarantee === "exactly_once_v2";
  const givenCommitMs = given.has("commit.interval.ms")
    ? config["commit.interval.ms"]
    : null;
  const clientId = config["client.id"] || applicationId;
  const shared = [...given].filter(([key]) =>
    !OWN_KEYS.has(key) && !PREFIX.test(key)
  );
  const forClient = (
    role: string,
    defaults: Record<string, string>,
    prefixes: readonly string[],
    fixed: Record<string, string>,
  ) =>
    new Map([
      ["client.id", `${clientId}-${role}`],
      ["bootstrap.servers", config["bootstrap.servers"].join(",")],
      ...Object.entries(defaults),
      ...shared,
      ...prefixes.flatMap((prefix) => [...withPrefix(given, prefix)]),
      ...Object.entries(fixed),
    ]);
  const reading = {
    "enable.auto.commit": "false",
    "allow.auto.create.topics": "false",
  };
  const ofState = (role: "restore" | "global") =>
    forClient(`${role}-consumer`, FETCHES, ["consumer.", `${role}.consumer.`], {
      ...reading,
      "auto.offset.reset": "earliest",
    });
  const settings: StreamsSettings = {
    applicationId,
    clientId,
    isExactlyOnce,
    ...commitIntervals({
      givenMs: givenCommitMs,
      isExactlyOnce,
      hasRepartition: plan.repartitions.size > 0,
    }),
    config,
    topicConfig: Object.fromEntries(withPrefix(given, "topic.")),
    consumer: forClient(
      "consumer",
      {
        "auto.offset.reset": "earliest",
        // A task that starts or resumes waits for the fetch in progress.
        "fetch.max.wait.ms": "100",
        ...FETCHES,
      },
      ["consumer.", "main.consumer."],
      {
        "group.id": applicationId,
        "group.protocol": "classic",
        ...reading,
      },
    ),
    restoreConsumer: ofState("restore"),
    globalConsumer: ofState("global"),
    producer: forClient(
      "producer",
      {
        "linger.ms": "100",
        // Four times Java's: a tenth less CPU time at high throughput.
        "batch.size": "65536",
        ...isExactlyOnce && {
          "transaction.timeout.ms": String(
            Math.min(TRANSACTION_SLACK_MS + (givenCommitMs ?? 0), INT_MAX),
          ),
        },
      },
      ["producer."],
      { "partitioner": "murmur2_random", "partitioner.ignore.keys": "false" },
    ),
  };
  if (isExactlyOnce) {
    const { consumer, restoreConsumer, globalConsumer, producer } = settings;
    checkExactlyOnceSettings(
      [consumer, restoreConsumer, globalConsumer],
      producer,
    );
  }
  return settings;
}

const PREFIX =
  /^(consumer|main\.consumer|restore\.consumer|producer|topic|admin|global\.consumer)\./;
const OWN_KEYS: ReadonlySet<string> = new Set(streamsConfig.keys);

function* withPrefix(
  texts: ReadonlyMap<string, string>,
  prefix: string,
): IterableIterator<[string, string]> {
  for (const [key, value] of texts) {
    if (key.startsWith(prefix)) yield [key.slice(prefix.length), value];
  }
}
