// What a server needs from its environment.

import type { Databases } from "../../../platform/host/database.ts";
import type { Clock } from "../../../platform/host/host.ts";
import type { SqlCluster } from "../cluster/cluster.ts";
import type { PersistentQuery } from "../engine/catalog.ts";
import type { TopicRecord } from "../engine/record_reader.ts";
import type { Scope } from "../plan/scope.ts";
import type { SettingTexts } from "../plan/settings.ts";
import type { Registry } from "../../schemas/registry/registry.ts";
import type { QueryState } from "./query_state.ts";
import type {
  Application,
  Pipeline,
} from "../../streams/runtime/watermarks/pipeline.ts";

/** A persistent query, to be run. */
export interface Job {
  readonly id: string;
  readonly scope: Scope;
  readonly settings: SettingTexts;
  /** Its initial start offsets, by topic and partition; other partitions are read from their start. */
  readonly starts: Readonly<Record<string, readonly number[]>>;
  readonly state: QueryState | null;
  readonly pipeline?: Pipeline;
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
  /** Whether it writes the topics of `QueryState`. */
  readonly hasStateTopics: boolean;
  start(job: Job): Promise<void>;
  /** Its offsets and its state stay. */
  stop(id: string): Promise<void>;
  /** Removes the state of a stopped query. */
  clean(id: string): Promise<void>;
  /** Why it is not running; `null` if it is. */
  failureOf(id: string): QueryFailure | null;
  /** How far behind the newest window a window expires; `Infinity` for never. */
  retentionMs(state: QueryState): Promise<number>;
  /** The sums of the counts that its tasks have committed, by their key without the task id. */
  counts(id: string): Promise<ReadonlyMap<string, number>>;
  /** The records that it and its feeders have yet to read; `null` unless they are known to be catching up. */
  backlog(application: Application, commitMs: number): Promise<number | null>;
  /** Its committed offsets in a topic, by partition. */
  committed(id: string, topic: string): Promise<readonly number[]>;
}

export interface ServerWorld {
  /** The server's `processing.guarantee`, if it is set. It also applies to stored queries that have none. */
  readonly guarantee?: string;
  /** The prefix of group and topic names. */
  readonly serviceId: string;
  /** With the server's own permissions. */
  readonly cluster: SqlCluster;
  readonly registry: Registry;
  readonly runner: Runner;
  readonly clock: Clock;
  readonly databases: Databases;
  /** Used only by this service. */
  readonly directory: string;
  /** Identifies the code of the user-defined functions. */
  readonly functionsHash?: string;
  note(line: string): void;
  /** Saves all statements so far outside the cluster. */
  keepScript(text: string): void;
}

/** ksqlDB's name for the group of a query, which is also the prefix of its topics. */
export function groupOfQuery(serviceId: string, id: string): string {
  return `_confluent-ksql-${serviceId}query_${id}`;
}
