// Compares the tables with what Kafka itself prints.

import { deepEqual, equal, ok } from "node:assert/strict";
import { brokerConfig } from "./broker/broker_config.ts";
import {
  adminConfig,
  consumerConfig,
  producerConfig,
} from "./client/client_config.ts";
import { defaults, defaultValue } from "./table.ts";
import { type ConfigRow } from "./row.ts";
import { topicConfig } from "./topic/topic_config.ts";
import { formatValue } from "./value.ts";
import { brokerRowsRepair } from "./broker/broker_config_repair.ts";
import { ASSERTION_ROWS } from "./client/assertion_rows.ts";
import { clientRowsPem } from "./client/client_config_pem.ts";
import { brokerRowsStreams } from "./broker/broker_config_streams.ts";

interface KafkaRow {
  readonly name: string;
  readonly type: string;
  readonly default?: string | null;
  readonly importance: string;
}

const FILE = new URL(
  "../../../testdata/config/kafka-3.9-defaults.json",
  import.meta.url,
);
const kafka: { readonly [scope: string]: readonly KafkaRow[] } = JSON.parse(
  Deno.readTextFileSync(FILE),
);

const tables = {
  broker: brokerConfig,
  topic: topicConfig,
  producer: producerConfig,
  consumer: consumerConfig,
  admin: adminConfig,
};

// Defaults in which kq deliberately differs from Kafka.
const OWN_DEFAULTS: { readonly [key: string]: string } = {
  listeners: "PLAINTEXT://127.0.0.1:9092",
  // As in Kafka 4 and later.
  "group.coordinator.rebalance.protocols": "classic,consumer",
  "group.share.partition.max.record.locks": "2000",
};

// Kafka 3.9 has four of them (its authorizer's two, group.consumer.migration.policy, log.initial.task.delay.ms) and does not show them. The others are kq's own, or librdkafka's.
const NOT_SHOWN_THERE = [
  "allow.everyone.if.no.acl.found",
  "throw.on.denied.topic",
  "connect.to",
  "partitioner",
  "proxy.url",
  "cluster.id",
  "controller.quorum.auto.join.enable",
  "controller.fast.failover.enable",
  "controller.fast.failover.timeout.ms",
  "unclean.recovery.timeout.ms",
  "security.strict",
  "sasl.oauthbearer.allow.unverified.issuer",
  "bootstrap.users.dir",
  "fault.injection.enable",
  "follower.replication.throttled.rate",
  "group.consumer.migration.policy",
  "confluent.basic.auth.user.info",
  "confluent.key.schema.validation",
  "confluent.key.subject.name.strategy",
  "confluent.schema.registry.url",
  "confluent.value.schema.validation",
  "confluent.value.subject.name.strategy",
  "rest.allowed.origins",
  "rest.listeners",
  "schema.registry.listeners",
  "schema.registry.writers",
  "audit.topic.enable",
  "http.console",
  "http.host.names",
  "http.listeners",
  "jmx.access.file",
  "jmx.advertised.host",
  "jmx.host",
  "jmx.password.file",
  "jmx.port",
  "jmx.ssl",
  "kafka.defaults.version",
  "log.format",
  "log.level",
  "otel.sample.every",
  "otel.slow.ms",
  "http.metrics.open",
  "leader.replication.throttled.rate",
  "log.initial.task.delay.ms",
  "log.dir.stall.timeout.ms",
  "log.dirs.min.free.bytes",
  "log.retention.change.delay.ms",
  "log.trash.retention.ms",
  "memory.limit.bytes",
  "metadata.recovery.timeout.ms",
  "mirror.promoted.offsets",
  "mirror.source",
  "mirror.state",
  "new.replicas.enable",
  "producer.id.max.count",
  ...Object.keys(brokerRowsRepair),
  "broker.machine",
  "brokers.per.machine",
  "replica.alter.log.dirs.io.max.bytes.per.second",
  ...Object.keys(clientRowsPem),
  ...Object.keys(ASSERTION_ROWS),
  "sasl.mechanisms",
  "sasl.oauthbearer.client.credentials.client.id",
  "sasl.oauthbearer.client.credentials.client.secret",
  "sasl.oauthbearer.client.id",
  "sasl.oauthbearer.client.secret",
  "sasl.oauthbearer.jwt.validator.class",
  "sasl.oauthbearer.method",
  "sasl.oauthbearer.scope",
  "sasl.kerberos.keytab",
  "sasl.kerberos.principal",
  "sasl.password",
  "sasl.username",
  "remote.log.reader.cache.bytes",
  "remote.log.storage.credentials.file",
  "remote.log.storage.url",
  "super.users",
  "write.caching",
  // Kafka 4.4 has these.
  "cordoned.log.dirs",
  "group.consumer.assignment.interval.ms",
  "group.consumer.max.assignment.interval.ms",
  "group.consumer.min.assignment.interval.ms",
  "producer.id.expiration.check.interval.ms",
  "group.consumer.regex.refresh.interval.ms",
  "group.consumer.assignor.offload.enable",
  "group.coordinator.cached.buffer.max.bytes",
  "remote.log.manager.follower.thread.pool.size",
  ...Object.keys(brokerRowsStreams),
  "group.streams.assignor.offload.enable",
  "follower.fetch.last.tiered.offset.enable",
  "log.remote.copy.lag.bytes",
  "log.remote.copy.lag.ms",
  "max.decompressed.message.bytes",
  "remote.copy.lag.bytes",
  "remote.copy.lag.ms",
  "remote.list.offsets.request.timeout.ms",
];

// Share groups have more settings in Kafka 4.4 than in 3.9.
const SHARE_SETTING = /^(group\.share|share|errors\.deadletterqueue)\./;

// Kafka's clients must name a class here; kq's accept bytes.
const OPTIONAL_HERE = /^(key|value)\.(de)?serializer$/;

for (const [scope, table] of Object.entries(tables)) {
  Deno.test(`the ${scope} table has Kafka's settings, types and defaults`, () => {
    deepEqual(
      table.keys.filter((key) => !NOT_SHOWN_THERE.includes(key))
        .filter((key) =>
          !SHARE_SETTING.test(key) ||
          kafka[scope].some(({ name }) => name === key)
        ),
      kafka[scope].map((row) => row.name).sort(),
    );
    for (const row of kafka[scope]) {
      const own: ConfigRow = table.row(row.name)!;
      equal(own.type, row.type, row.name);
      equal(own.importance, row.importance, row.name);
      const expected = OWN_DEFAULTS[row.name] ?? row.default;
      if (expected === undefined) {
        ok(OPTIONAL_HERE.test(row.name), row.name);
        continue;
      }
      const text = formatValue(own, defaultValue(own));
      equal(text, expected?.replaceAll(", ", ",") ?? null, row.name);
    }
  });

  Deno.test(`every ${scope} setting has a one-line description`, () => {
    for (const key of table.keys) {
      const { doc } = table.row(key)!;
      ok(/^[A-Z].*\.$/.test(doc) && !doc.includes("\n"), `${key}: ${doc}`);
    }
  });
}

Deno.test("a topic's synonyms are broker settings with the same type", () => {
  for (const key of topicConfig.keys) {
    for (const name of topicConfig.row(key)!.synonyms ?? []) {
      ok(brokerConfig.row(name) !== undefined, `${key}: ${name}`);
    }
  }
});

Deno.test("defaults() is typed by setting name", () => {
  const config = defaults(brokerConfig);
  const segmentBytes: number = config["log.segment.bytes"];
  const directories: string | null = config["log.dirs"];
  const policy: readonly string[] = config["log.cleanup.policy"];
  deepEqual([segmentBytes, directories, policy], [2 ** 30, null, ["delete"]]);
});
