// Kafka broker settings that have no effect in kq: those for the JVM and its classes,
// KRaft's own log, tiered storage plug-ins, and threads that kq does not have. They are
// accepted, so that a file written for Kafka loads, and are reported at startup as
// having no effect.
//
// Source: Kafka documentation, "Configuration: Broker Configs".

import { DAY_MS, GIB, HOUR_MS, MIB, MINUTE_MS } from "../../base/units.ts";
import { METADATA_VERSIONS, withoutPatchNumber } from "./metadata_versions.ts";
import { type ConfigRows } from "../row.ts";
import { sharedRows } from "../shared_rows.ts";
import { unused } from "../unused_row.ts";

const DYNAMIC = { dynamic: "cluster-wide" } as const;

/** Rows of settings that are accepted without effect. */
export const brokerRowsUnused = {
  ...sharedRows,
  "alter.config.policy.class.name": unused("class", null, "low"),
  "alter.log.dirs.replication.quota.window.num": unused("int", 11, "low", {
    min: 1,
  }),
  "alter.log.dirs.replication.quota.window.size.seconds": unused(
    "int",
    1,
    "low",
    { min: 1 },
  ),
  "background.threads": unused("int", 10, "high", {
    min: 1,
    dynamic: "cluster-wide",
  }),
  "broker.heartbeat.interval.ms": unused("int", 2000, "medium"),
  "client.quota.callback.class": unused("class", null, "low"),
  "control.plane.listener.name": unused("string", null, "high"),
  "controller.quorum.append.linger.ms": unused("int", 25, "medium"),
  "controller.quorum.election.backoff.max.ms": unused("int", 1000, "high"),
  "controller.quorum.election.timeout.ms": unused("int", 1000, "high"),
  "controller.quorum.request.timeout.ms": unused("int", 2000, "medium"),
  "controller.quorum.retry.backoff.ms": unused("int", 20, "low"),
  "create.topic.policy.class.name": unused("class", null, "low"),
  "delete.records.purgatory.purge.interval.requests": unused(
    "int",
    1,
    "medium",
  ),
  "early.start.listeners": unused("string", null, "high"),
  "eligible.leader.replicas.enable": unused("boolean", false, "high"),
  "fetch.purgatory.purge.interval.requests": unused("int", 1000, "medium"),
  "group.coordinator.append.linger.ms": unused("int", 10, "medium", {
    min: -1,
  }),
  "group.coordinator.threads": unused("int", 1, "medium", { min: 1 }),
  "group.share.max.groups": unused("short", 10, "medium", { min: 1, max: 100 }),
  "initial.broker.registration.timeout.ms": unused("int", MINUTE_MS, "medium"),
  "kafka.metrics.polling.interval.secs": unused("int", 10, "low", { min: 1 }),
  "kafka.metrics.reporters": unused("list", [], "low"),
  "log.dir.failure.timeout.ms": unused("long", 30_000, "low", { min: 1 }),
  "log.message.format.version": unused("string", "3.0-IV1", "medium", {
    oneOf: METADATA_VERSIONS,
    compared: withoutPatchNumber,
  }),
  "metadata.log.max.snapshot.interval.ms": unused("long", HOUR_MS, "high", {
    min: 0,
  }),
  "metadata.log.segment.bytes": unused("int", GIB, "high", { min: 12 }),
  "metadata.log.segment.ms": unused("long", 7 * DAY_MS, "high"),
  "metadata.max.idle.interval.ms": unused("int", 500, "low", { min: 0 }),
  "metadata.max.retention.bytes": unused("long", 100 * MIB, "high"),
  "metadata.max.retention.ms": unused("long", 7 * DAY_MS, "high"),
  "metric.reporters": unused("list", [], "low", { dynamic: "cluster-wide" }),
  "metrics.recording.level": unused("string", "INFO", "low"),
  "metrics.sample.window.ms": unused("long", 30_000, "low", { min: 1 }),
  "num.recovery.threads.per.data.dir": unused("int", 1, "high", {
    min: 1,
    dynamic: "cluster-wide",
  }),
  "num.replica.alter.log.dirs.threads": unused("int", null, "high"),
  "offsets.commit.required.acks": unused("short", -1, "high"),
  "password.encoder.cipher.algorithm": unused(
    "string",
    "AES/CBC/PKCS5Padding",
    "low",
  ),
  "password.encoder.keyfactory.algorithm": unused("string", null, "low"),
  "principal.builder.class": unused(
    "class",
    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
    "medium",
    { dynamic: "per-broker" },
  ),
  "producer.purgatory.purge.interval.requests": unused("int", 1000, "medium"),
  "remote.fetch.max.wait.ms": unused("int", 500, "medium", {
    min: 1,
    dynamic: "cluster-wide",
  }),
  "remote.log.index.file.cache.total.size.bytes": unused("long", GIB, "low", {
    min: 1,
    dynamic: "cluster-wide",
  }),
  "remote.log.manager.copier.thread.pool.size": unused(
    "int",
    -1,
    "medium",
    DYNAMIC,
  ),
  "remote.log.manager.copy.quota.window.num": unused("int", 11, "medium", {
    min: 1,
  }),
  "remote.log.manager.copy.quota.window.size.seconds": unused(
    "int",
    1,
    "medium",
    { min: 1 },
  ),
  "remote.log.manager.expiration.thread.pool.size": unused(
    "int",
    -1,
    "medium",
    DYNAMIC,
  ),
  "remote.log.manager.fetch.quota.window.num": unused("int", 11, "medium", {
    min: 1,
  }),
  "remote.log.manager.fetch.quota.window.size.seconds": unused(
    "int",
    1,
    "medium",
    { min: 1 },
  ),
  "remote.log.manager.thread.pool.size": unused("int", 10, "medium", {
    min: 1,
  }),
  "remote.log.metadata.custom.metadata.max.bytes": unused("int", 128, "low", {
    min: 0,
  }),
  "remote.log.metadata.manager.class.name": unused(
    "string",
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
    "medium",
    { nonEmpty: true },
  ),
  "remote.log.metadata.manager.class.path": unused("string", null, "medium"),
  "remote.log.metadata.manager.impl.prefix": unused(
    "string",
    "rlmm.config.",
    "medium",
    { nonEmpty: true },
  ),
  "remote.log.metadata.manager.listener.name": unused(
    "string",
    null,
    "medium",
    { nonEmpty: true },
  ),
  "remote.log.reader.max.pending.tasks": unused("int", 100, "medium", {
    min: 1,
  }),
  "remote.log.storage.manager.class.name": unused("string", null, "medium", {
    nonEmpty: true,
  }),
  "remote.log.storage.manager.class.path": unused("string", null, "medium"),
  "remote.log.storage.manager.impl.prefix": unused(
    "string",
    "rsm.config.",
    "medium",
    { nonEmpty: true },
  ),
  "remote.log.storage.system.enable": unused("boolean", false, "medium"),
  "sasl.kerberos.kinit.cmd": unused("string", "/usr/bin/kinit", "medium", {
    dynamic: "per-broker",
  }),
  "sasl.kerberos.min.time.before.relogin": unused("long", 60_000, "medium", {
    dynamic: "per-broker",
  }),
  "sasl.kerberos.ticket.renew.jitter": unused("double", 0.05, "medium", {
    dynamic: "per-broker",
  }),
  "sasl.kerberos.ticket.renew.window.factor": unused("double", 0.8, "medium", {
    dynamic: "per-broker",
  }),
  "sasl.login.refresh.buffer.seconds": unused("short", 300, "medium", {
    dynamic: "per-broker",
  }),
  "sasl.login.refresh.min.period.seconds": unused("short", 60, "medium", {
    dynamic: "per-broker",
  }),
  "sasl.login.refresh.window.factor": unused("double", 0.8, "medium", {
    dynamic: "per-broker",
  }),
  "sasl.login.refresh.window.jitter": unused("double", 0.05, "medium", {
    dynamic: "per-broker",
  }),
  "ssl.engine.factory.class": unused("class", null, "low", {
    dynamic: "per-broker",
  }),
  "ssl.keymanager.algorithm": unused("string", "SunX509", "medium", {
    dynamic: "per-broker",
  }),
  "ssl.provider": unused("string", null, "medium", { dynamic: "per-broker" }),
  "ssl.secure.random.implementation": unused("string", null, "low", {
    dynamic: "per-broker",
  }),
  "ssl.trustmanager.algorithm": unused("string", "PKIX", "medium", {
    dynamic: "per-broker",
  }),
  "telemetry.max.bytes": unused("int", MIB, "low", { min: 1 }),
  "zookeeper.clientCnxnSocket": unused("string", null, "medium"),
  "zookeeper.metadata.migration.enable": unused("boolean", false, "high"),
  "zookeeper.ssl.crl.enable": unused("boolean", false, "low"),
  "zookeeper.ssl.ocsp.enable": unused("boolean", false, "low"),
  "zookeeper.ssl.protocol": unused("string", "TLSv1.2", "low"),
  // Kafka 4.4 changes these at run time.
  "group.consumer.assignor.offload.enable": unused(
    "boolean",
    true,
    "medium",
    DYNAMIC,
  ),
  "group.coordinator.cached.buffer.max.bytes": unused(
    "int",
    1_048_588,
    "medium",
    DYNAMIC,
  ),
  "group.share.assignor.offload.enable": unused(
    "boolean",
    true,
    "medium",
    DYNAMIC,
  ),
  "group.streams.assignor.offload.enable": unused(
    "boolean",
    true,
    "medium",
    DYNAMIC,
  ),
  "remote.log.manager.follower.thread.pool.size": unused(
    "int",
    2,
    "medium",
    DYNAMIC,
  ),
} as const satisfies ConfigRows;
