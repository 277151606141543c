// Broker settings of Kafka 4.x, and internal ones of Kafka 3.9, that kq has no row for.
// They are accepted with any value, and reported at startup as having no effect.
//
// Source: `KafkaConfig` of Apache Kafka 3.9.1 and 4.4.0.

/** Settings that begin with one of these configure something that kq does not have. */
const PREFIXES = [
  "controller.performance.",
  "group.streams.",
  "internal.metadata.",
  "remote.log.manager.task.retry.",
  "rlmm.config.",
  "rsm.config.",
  "sasl.oauthbearer.assertion.",
];

const KEYS: ReadonlySet<string> = new Set([
  "add.partitions.to.txn.retry.backoff.max.ms",
  "add.partitions.to.txn.retry.backoff.ms",
  "controller.quorum.fetch.max.bytes",
  "controller.quorum.fetch.snapshot.max.bytes",
  "group.coordinator.background.threads",
  "group.coordinator.new.enable",
  "group.share.dlq.manager.class.name",
  "group.share.enable",
  "group.share.initialize.retry.interval.ms",
  "group.share.persister.class.name",
  "metadata.log.segment.min.bytes",
  "remote.log.index.file.cache.ttl.ms",
  "sasl.oauthbearer.allow.unverified.audience",
  "sasl.oauthbearer.client.credentials.client.id",
  "sasl.oauthbearer.client.credentials.client.secret",
  "sasl.oauthbearer.jwt.retriever.class",
  "sasl.oauthbearer.scope",
  "server.max.startup.time.ms",
  "share.coordinator.cold.partition.snapshot.interval.ms",
  "transaction.two.phase.commit.enable",
  "unclean.leader.election.interval.ms",
  "unstable.api.versions.enable",
  "unstable.feature.versions.enable",
  "zookeeper.metadata.migration.min.batch.size",
]);

/** Whether a setting without a row is one of Kafka's, or of a plug-in. */
export function isIgnoredBrokerKey(key: string): boolean {
  return KEYS.has(key) || PREFIXES.some((prefix) => key.startsWith(prefix));
}
