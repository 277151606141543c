// Runs Debezium's PostgreSQL connector on a Kafka Connect worker in distributed mode, with JSON without schemas.

import { equal } from "node:assert/strict";
import { eventually } from "../../../core/testing/wait_until.ts";
import { ManagedProcess } from "../process.ts";
import { writeProperties } from "../properties.ts";
import { SMALL_JVM, toolArgs } from "./apache_kafka.ts";

export interface WorkerOptions {
  /** From `connectClassPath`. */
  readonly classPath: string;
  readonly work: string;
  readonly bootstrap: string;
  readonly restPort: number;
  readonly jvmFlags?: readonly string[];
}

export function startWorker(
  { classPath, work, bootstrap, restPort, jvmFlags = SMALL_JVM }: WorkerOptions,
): ManagedProcess {
  const file = `${work}/worker.properties`, log = `${work}/worker.log`;
  writeProperties(file, {
    "bootstrap.servers": bootstrap,
    "group.id": "connect",
    "listeners": `http://127.0.0.1:${restPort}`,
    "exactly.once.source.support": "enabled",
    "plugin.discovery": "service_load",
    "scheduled.rebalance.max.delay.ms": 0,
    ...Object.fromEntries([
      ...["config", "offset", "status"].flatMap((name) => [
        [`${name}.storage.topic`, `connect-${name}`],
        [`${name}.storage.replication.factor`, 1],
      ]),
      ...["key", "value"].flatMap((name) => [
        [`${name}.converter`, "org.apache.kafka.connect.json.JsonConverter"],
        [`${name}.converter.schemas.enable`, "false"],
      ]),
    ]),
  });
  const main = "org.apache.kafka.connect.cli.ConnectDistributed";
  return new ManagedProcess([
    "java",
    ...jvmFlags,
    ...toolArgs(classPath, main, [file]),
  ], { out: log, err: log });
}

/** Sends a request about a connector, and repeats it until the worker accepts it. */
export function callConnector(
  worker: ManagedProcess,
  restPort: number,
  method: string,
  path: string,
  body?: object,
): Promise<void> {
  return eventually(async () => {
    const response = await fetch(
      `http://127.0.0.1:${restPort}/connectors/${path}`,
      {
        method,
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      },
    );
    equal(response.ok, true, await response.text());
  }, {
    timeoutMs: 300_000,
    intervalMs: 500,
    shouldGiveUp: () => worker.hasEnded,
  });
}

/** The settings of an exactly-once connector that connects as the superuser. */
export function connectorConfig(
  postgresPort: number,
  prefix: string,
): Record<string, string | number> {
  return {
    "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
    "database.hostname": "127.0.0.1",
    "database.port": postgresPort,
    "database.user": "shop",
    "database.password": "unused",
    "database.dbname": "postgres",
    "plugin.name": "pgoutput",
    "topic.prefix": prefix,
    "exactly.once.support": "required",
  };
}
