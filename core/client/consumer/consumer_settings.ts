// The consumer's settings, under Kafka's setting names.

import type { UnpackMemory } from "../../platform/record/decompress.ts";
import type { DecodeBatchOptions } from "../../platform/record/record_batch.ts";
import {
  type ConsumerConfig,
  consumerConfig,
} from "../../platform/config/client/client_config.ts";
import { ConfigError } from "../../platform/config/config_error.ts";
import {
  type ClientSettings,
  clientSettings,
  configMap,
  type ConfigTexts,
  readClientConfig,
} from "../client_settings.ts";
import type { IsolationLevel } from "../list_offsets.ts";
import { FrameMemory } from "../../platform/rpc/frame_memory.ts";

/** Where to start reading if there is no valid position. */
export type OffsetReset = "latest" | "earliest" | "none";

export interface ConsumerSettings {
  readonly client: ClientSettings;
  readonly fetchMinBytes: number;
  readonly fetchMaxBytes: number;
  readonly fetchMaxWaitMs: number;
  readonly partitionFetchMaxBytes: number;
  /** Whether `partitionFetchMaxBytes` grows while the round trip limits the throughput. */
  readonly growsFetches?: boolean;
  /** Not configurable: chooses the fetch sizes that are not set, and reuses memory, so that records are valid only until the next `poll`. */
  readonly isBulk?: boolean;
  readonly pollRecordsMax: number;
  /** Not configurable: a poll leaves no batch half taken, and also ends after a few MB of unpacked batches. It needs `RecordInPlace`. */
  readonly takesWholeBatches?: boolean;
  /** Not configurable: each poll unpacks into this memory. It needs `isBulk` and `takesWholeBatches`. */
  readonly unpackMemory?: UnpackMemory;
  readonly isolationLevel: IsolationLevel;
  readonly offsetReset: OffsetReset;
  /** Whether a position that retention has deleted moves to the log start offset, in spite of `offsetReset`. */
  readonly resumesAtOldest?: boolean;
  readonly checksCrcs: boolean;
  /** Not configurable by a setting: for kq code that needs records in another form. */
  readonly readRecord?: DecodeBatchOptions["read"];
  /** Not configurable either: the caller pauses new partitions until it has chosen their start. */
  readonly seeksWhilePaused?: boolean;
  readonly rack: string;
  /** `null` if no group is named. */
  readonly group: GroupSettings | null;
}

/** For kq's own consumers. */
export interface ConsumerOverrides extends
  Pick<
    ConsumerSettings,
    "readRecord" | "isBulk" | "takesWholeBatches" | "unpackMemory"
  > {
  /** The library's defaults in place of Java's: no aborted records, and no skip after retention. */
  readonly hasLibraryDefaults?: boolean;
}

/** It bounds the memory for each broker, and allows 160 MB/s over a round trip of 50 ms. */
const BULK_FETCH_BYTES = 8_000_000;

/** Whether the members compute the assignment among themselves, or the coordinator does. */
export type GroupProtocol = "classic" | "consumer";

/** Settings that apply to only one of the protocols. */
const KEYS_OF_PROTOCOL = {
  classic: [
    "heartbeat.interval.ms",
    "partition.assignment.strategy",
    "session.timeout.ms",
  ],
  consumer: ["group.remote.assignor"],
} as const;

/** How a member of a group behaves. */
export interface GroupSettings {
  readonly groupId: string;
  readonly protocol: GroupProtocol;
  /** The coordinator's assignor to use; `null` for its default. */
  readonly remoteAssignor: string | null;
  /** The static member's instance id; `null` for none. */
  readonly instanceId: string | null;
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly pollIntervalMaxMs: number;
  readonly commitsItself: boolean;
  readonly commitIntervalMs: number;
  /** Whether a new group commits the end offsets as its start; see `StartOffsets`. */
  readonly commitsStart: boolean;
  /** Names of assignors or of Java's classes, the preferred first. */
  readonly assignors: readonly string[];
  /** Whether patterns leave internal topics out. */
  readonly excludesInternal: boolean;
  /** Whether `poll` throws for a denied topic, in place of a warning. */
  readonly throwsOnDeniedTopic: boolean;
}

/**
 * Reads a consumer's configuration.
 *
 * @throws {ConfigError} If a value is invalid.
 */
export function readConsumerSettings(
  texts: ConfigTexts,
  {
    readRecord,
    isBulk = false,
    takesWholeBatches,
    unpackMemory,
    hasLibraryDefaults = false,
  }: ConsumerOverrides = {},
): ConsumerSettings {
  const values = readClientConfig(consumerConfig, texts);
  const client = clientSettings(values, {
    apiTimeoutMs: values["default.api.timeout.ms"],
    autoCreate: values["allow.auto.create.topics"],
  });
  const choosesSizes = isBulk &&
    !["fetch.min.bytes", "fetch.max.bytes", "max.partition.fetch.bytes"].some((
      key,
    ) => configMap(texts).has(key));
  const takesLibraryDefault = (key: string): boolean =>
    hasLibraryDefaults && !configMap(texts).has(key);
  return {
    client: isBulk
      ? { ...client, memory: { fetched: new FrameMemory() } }
      : client,
    readRecord,
    isBulk,
    takesWholeBatches,
    unpackMemory,
    growsFetches: choosesSizes,
    fetchMinBytes: values["fetch.min.bytes"],
    fetchMaxBytes: choosesSizes ? BULK_FETCH_BYTES : values["fetch.max.bytes"],
    fetchMaxWaitMs: values["fetch.max.wait.ms"],
    partitionFetchMaxBytes: values["max.partition.fetch.bytes"],
    pollRecordsMax: values["max.poll.records"],
    isolationLevel: takesLibraryDefault("isolation.level")
      ? "read_committed"
      : values["isolation.level"] as IsolationLevel,
    offsetReset: values["auto.offset.reset"] as OffsetReset,
    resumesAtOldest: takesLibraryDefault("auto.offset.reset"),
    checksCrcs: values["check.crcs"],
    rack: values["client.rack"],
    group: groupSettings(values, configMap(texts)),
  };
}

function groupSettings(
  values: ConsumerConfig,
  texts: ReadonlyMap<string, string>,
): GroupSettings | null {
  const groupId = values["group.id"];
  if (groupId === null) return null;
  const heartbeatIntervalMs = values["heartbeat.interval.ms"];
  const sessionTimeoutMs = values["session.timeout.ms"];
  if (heartbeatIntervalMs >= sessionTimeoutMs) {
    throw new ConfigError(
      `heartbeat.interval.ms: ${heartbeatIntervalMs} has to be less than ` +
        `session.timeout.ms, which is ${sessionTimeoutMs}`,
      { key: "heartbeat.interval.ms" },
    );
  }
  const protocol = values["group.protocol"].toLowerCase() as GroupProtocol;
  checkProtocol(protocol, texts);
  return {
    groupId,
    protocol,
    remoteAssignor: values["group.remote.assignor"],
    instanceId: values["group.instance.id"],
    sessionTimeoutMs,
    heartbeatIntervalMs,
    pollIntervalMaxMs: values["max.poll.interval.ms"],
    commitsItself: values["enable.auto.commit"],
    commitIntervalMs: values["auto.commit.interval.ms"],
    commitsStart: values["auto.offset.reset"] === "latest",
    assignors: values["partition.assignment.strategy"],
    excludesInternal: values["exclude.internal.topics"],
    throwsOnDeniedTopic: values["throw.on.denied.topic"],
  };
}

/** As in Java's consumer, settings that would have no effect are rejected. */
function checkProtocol(
  protocol: GroupProtocol,
  texts: ReadonlyMap<string, string>,
): void {
  const other = protocol === "classic" ? "consumer" : "classic";
  const key = KEYS_OF_PROTOCOL[other].find((each) => texts.has(each));
  if (key === undefined) return;
  const instead =
    protocol === "consumer" && key !== "partition.assignment.strategy"
      ? `the broker's group.consumer.${key} applies`
      : `it belongs to group.protocol=${other}`;
  throw new ConfigError(
    `${key}: cannot be set with group.protocol=${protocol}: ${instead}`,
    { key },
  );
}
