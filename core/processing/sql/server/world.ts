// What a server needs from its environment.

import type { Databases } from "../../../platform/host/database.ts";
import type { Clock } from "../../../platform/host/host.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { Scope } from "../plan/scope.ts";
import type { SettingTexts } from "../plan/settings.ts";
import type { Registry } from "../../schemas/registry/registry.ts";

/** A persistent query, to be run. */
export interface Job {
  readonly id: string;
  readonly scope: Scope;
  readonly settings: SettingTexts;
  /** Where it begins the first time, by topic and partition; others begin at their start. */
  readonly starts: Readonly<Record<string, readonly number[]>>;
  /** The query, its schemas registered. */
  prepare(): Promise<PersistentQuery>;
  beforeRecords(
    topic: string,
    records: readonly Pick<TopicRecord, "key" | "value">[],
  ): Promise<void>;
}

export interface QueryFailure {
  readonly message: string;
  readonly atMs: number;
}

export interface Runner {
  start(job: Job): Promise<void>;
  /** Its offsets and its state stay. */
  stop(id: string): Promise<void>;
  /** Removes what a stopped query has kept. */
  clean(id: string): Promise<void>;
  /** Why it does not run at present; `null` if it does. */
  failureOf(id: string): QueryFailure | null;
  /** How far it has come in a topic, by partition. */
  committed(id: string, topic: string): Promise<readonly number[]>;
}

export interface ServerWorld {
  /** What the names of groups and topics begin with. */
  readonly serviceId: string;
  /** With the server's own permissions. */
  readonly cluster: SqlCluster;
  readonly registry: Registry;
  readonly runner: Runner;
  readonly clock: Clock;
  readonly databases: Databases;
  /** Of this service alone. */
  readonly directory: string;
  note(line: string): void;
  /** Keeps all statements so far outside of the cluster. */
  keepScript(text: string): void;
}

/** What ksqlDB calls the group of a query, and begins the names of its topics with. */
export function groupOfQuery(serviceId: string, id: string): string {
  return `_confluent-ksql-${serviceId}query_${id}`;
}

export function removeDatabases(databases: Databases, directory: string): void {
  for (const name of databases.list(directory)) {
    databases.remove(`${directory}/${name}`);
  }
}
