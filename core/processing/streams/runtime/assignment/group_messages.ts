// The group protocol messages of an application's instances: each reports its tasks and
// the progress of their state, and the leader sends the assignment.
//
// Both messages begin with their version. All members use the lowest version in the
// group, so that instances of Kafka Streams 2.6 and later can take part.
//
// Source: Apache Kafka 3.9.1, SubscriptionInfoData.json and AssignmentInfo; KIP-441.

import { codecFor } from "../../../../platform/wire/kafka/codec.ts";
import {
  type InferInput,
  message,
} from "../../../../platform/wire/kafka/schema.ts";
import { DecodeError, Reader } from "../../../../platform/wire/reader.ts";
import { Writer } from "../../../../platform/wire/writer.ts";
import { partsOf, type TaskName, taskName } from "../task_name.ts";

/** Of Kafka Streams 3.3 and later, and of kq. */
export const GROUP_VERSION_MAX = 11;
/** The version of Kafka Streams 2.6, the first that reports the progress of its state. */
const GROUP_VERSION_MIN = 7;
/** The first version that has a task in one piece. */
const WHOLE_TASKS_VERSION_MIN = 10;

/** In place of an offset sum. */
export const OffsetSum = {
  /** The task runs here. */
  running: -2,
  /** There is state, but its offsets are unknown. */
  unknown: -3,
} as const;

/** The errors that the leader may send instead of tasks. */
export const AssignmentError = {
  none: 0,
  missingTopics: 1,
  failed: 3,
  /** An instance asks all others to stop. */
  shutdown: 4,
} as const;

const subscriptionInfo = message({
  name: "SubscriptionInfo",
  versions: [GROUP_VERSION_MIN, GROUP_VERSION_MAX],
  fields: {
    latestVersion: "int32",
    processId: "uuid",
    endpoint: "bytes",
    tasks: {
      array: {
        subtopology: "int32",
        partition: { type: "int32", since: WHOLE_TASKS_VERSION_MIN },
        offsetSum: { type: "int64", since: WHOLE_TASKS_VERSION_MIN },
        namedTopology: {
          type: "string",
          since: WHOLE_TASKS_VERSION_MIN,
          nullableSince: WHOLE_TASKS_VERSION_MIN,
          default: null,
        },
        partitions: {
          array: { partition: "int32", offsetSum: "int64" },
          until: WHOLE_TASKS_VERSION_MIN - 1,
        },
      },
    },
    uniqueField: { type: "int8", since: 8 },
    errorCode: { type: "int32", since: 9 },
    tags: { array: { key: "bytes", value: "bytes" }, since: 11 },
  },
});

const TASK = {
  subtopology: "int32",
  partition: "int32",
  // The characters of a named topology's name; kq has none.
  name: { array: "uint16", since: WHOLE_TASKS_VERSION_MIN },
} as const;
const HOST = {
  host: "string",
  port: "int32",
  partitions: { array: { topic: "int32", partition: "int32" } },
} as const;

const assignmentInfo = message({
  name: "AssignmentInfo",
  versions: [GROUP_VERSION_MIN, GROUP_VERSION_MAX],
  fields: {
    commonVersion: "int32",
    active: { array: TASK },
    standby: {
      array: {
        ...TASK,
        partitions: { array: { topic: "string", partition: "int32" } },
      },
    },
    topics: { array: { index: "int32", topic: "string" } },
    hosts: { array: HOST },
    standbyHosts: { array: HOST },
    errorCode: "int32",
    nextRebalanceMs: "wideInt64",
  },
});

/** The subscription metadata that an instance sends to the leader. */
export interface InstanceInfo {
  /** The version that it used; with an unknown later one, the other fields are empty. */
  readonly version: number;
  readonly latestVersion: number;
  /** 16 bytes, as base64url. */
  readonly processId: string;
  /** `host:port` for interactive queries; empty for none. */
  readonly endpoint: string;
  /** By task: sum of the offsets of its changelogs, or one of `OffsetSum`. */
  readonly offsetSums: ReadonlyMap<TaskName, number>;
  /** Changes with each join, so that the group coordinator never sees two as equal. */
  readonly uniqueField: number;
  readonly errorCode: number;
  readonly tags: ReadonlyMap<string, string>;
}

/** A partition of a topic. */
interface Place {
  readonly topic: string;
  readonly partition: number;
}

/** The host at which the state of partitions can be queried. */
export interface HostPartitions {
  readonly host: string;
  readonly port: number;
  readonly partitions: readonly Place[];
}

/** The assignment that the leader sends to an instance. */
export interface TaskAssignment {
  readonly version: number;
  readonly commonVersion: number;
  /** One for each partition that the member gets, in the order of those. */
  readonly active: readonly TaskName[];
  /** With the changelogs' partitions. */
  readonly standby: ReadonlyMap<TaskName, readonly Place[]>;
  readonly hosts: readonly HostPartitions[];
  readonly standbyHosts: readonly HostPartitions[];
  readonly errorCode: number;
  /** When to request another rebalance, by the wall clock; 0 for at once, `null` for never. */
  readonly nextRebalanceMs: number | null;
}

const NEVER = 2n ** 63n - 1n;

export function encodeInstanceInfo(info: InstanceInfo): Uint8Array {
  const { version } = info;
  const writer = new Writer();
  writer.int32(version);
  const text = new TextEncoder();
  const tasks = [...info.offsetSums].map(([task, offsetSum]) => ({
    ...partsOf(task),
    offsetSum,
  }));
  codecFor(subscriptionInfo, version).encode(writer, {
    latestVersion: info.latestVersion,
    processId: info.processId,
    endpoint: text.encode(info.endpoint),
    tasks: version >= WHOLE_TASKS_VERSION_MIN ? tasks : bySubtopology(tasks),
    uniqueField: version >= 8 ? info.uniqueField : 0,
    errorCode: version >= 9 ? info.errorCode : 0,
    tags: version >= 11
      ? [...info.tags].map(([key, value]) => ({
        key: text.encode(key),
        value: text.encode(value),
      }))
      : [],
  });
  return writer.written();
}

/**
 * Decodes an instance's metadata; for later versions, only the version numbers.
 *
 * @throws {DecodeError} If the bytes are invalid, or of a version before 7.
 */
export function decodeInstanceInfo(bytes: Uint8Array): InstanceInfo {
  const reader = new Reader(bytes);
  const version = reader.int32();
  if (version > GROUP_VERSION_MAX) {
    return {
      ...EMPTY_INFO,
      version,
      latestVersion: reader.int32(),
    };
  }
  expectVersion(version);
  const decoded = codecFor(subscriptionInfo, version).decode(reader);
  const text = new TextDecoder();
  const sums = decoded.tasks.flatMap((task) =>
    version >= WHOLE_TASKS_VERSION_MIN
      ? [task]
      : task.partitions.map((each) => ({
        ...each,
        subtopology: task.subtopology,
      }))
  );
  return {
    version,
    latestVersion: decoded.latestVersion,
    processId: decoded.processId,
    endpoint: text.decode(decoded.endpoint),
    offsetSums: new Map(
      sums.map((task) => [nameOf(task), task.offsetSum]),
    ),
    uniqueField: decoded.uniqueField,
    errorCode: decoded.errorCode,
    tags: new Map(
      decoded.tags.map(({ key, value }) => [
        text.decode(key),
        text.decode(value),
      ]),
    ),
  };
}

const EMPTY_INFO: InstanceInfo = {
  version: GROUP_VERSION_MAX,
  latestVersion: GROUP_VERSION_MAX,
  processId: "AAAAAAAAAAAAAAAAAAAAAA",
  endpoint: "",
  offsetSums: new Map(),
  uniqueField: 0,
  errorCode: 0,
  tags: new Map(),
};

export function encodeTaskAssignment(assignment: TaskAssignment): Uint8Array {
  const { version, hosts, standbyHosts, nextRebalanceMs } = assignment;
  const writer = new Writer();
  writer.int32(version);
  const topics = new Map<string, number>();
  for (const { partitions } of [...hosts, ...standbyHosts]) {
    for (const { topic } of partitions) {
      if (!topics.has(topic)) topics.set(topic, topics.size);
    }
  }
  const withNumbers = (list: readonly HostPartitions[]) =>
    list.map(({ host, port, partitions }) => ({
      host,
      port,
      partitions: partitions.map(({ topic, partition }) => ({
        topic: topics.get(topic)!,
        partition,
      })),
    }));
  codecFor(assignmentInfo, version).encode(writer, {
    commonVersion: assignment.commonVersion,
    active: assignment.active.map(partsOf),
    standby: [...assignment.standby].map(([task, partitions]) => ({
      ...partsOf(task),
      partitions: [...partitions],
    })),
    topics: [...topics].map(([topic, index]) => ({ topic, index })),
    hosts: withNumbers(hosts),
    standbyHosts: withNumbers(standbyHosts),
    errorCode: assignment.errorCode,
    nextRebalanceMs: nextRebalanceMs ?? NEVER,
  });
  return writer.written();
}

/** @throws {DecodeError} If the bytes are invalid, or of a version before 7. */
export function decodeTaskAssignment(bytes: Uint8Array): TaskAssignment {
  const reader = new Reader(bytes);
  const version = reader.int32();
  expectVersion(version);
  const decoded = codecFor(assignmentInfo, version).decode(reader);
  const topics = new Map(
    decoded.topics.map(({ index, topic }) => [index, topic]),
  );
  const withNames = (list: typeof decoded.hosts): HostPartitions[] =>
    list.map(({ host, port, partitions }) => ({
      host,
      port,
      partitions: partitions.map(({ topic, partition }) => ({
        topic: topics.get(topic) ?? "",
        partition,
      })),
    }));
  const { nextRebalanceMs } = decoded;
  return {
    version,
    commonVersion: decoded.commonVersion,
    active: decoded.active.map(nameOf),
    standby: new Map(
      decoded.standby.map((task) => [nameOf(task), task.partitions]),
    ),
    hosts: withNames(decoded.hosts),
    standbyHosts: withNames(decoded.standbyHosts),
    errorCode: decoded.errorCode,
    nextRebalanceMs: nextRebalanceMs === NEVER ? null : Number(nextRebalanceMs),
  };
}

interface Ids {
  readonly subtopology: number;
  readonly partition: number;
}

function nameOf({ subtopology, partition }: Ids): TaskName {
  return taskName(subtopology, partition);
}

function bySubtopology(
  tasks: readonly (Ids & { readonly offsetSum: number })[],
): InferInput<typeof subscriptionInfo>["tasks"] {
  const numbers = [...new Set(tasks.map(({ subtopology }) => subtopology))];
  return numbers.map((subtopology) => ({
    subtopology,
    partitions: tasks.filter((task) => task.subtopology === subtopology)
      .map(({ partition, offsetSum }) => ({ partition, offsetSum })),
  }));
}

function expectVersion(version: number): void {
  if (version >= GROUP_VERSION_MIN && version <= GROUP_VERSION_MAX) return;
  throw new DecodeError(
    version < GROUP_VERSION_MIN
      ? `Version ${version} of the application's group protocol is of Kafka ` +
        "Streams 2.5 or older, which cannot share a group with kq: stop those " +
        "instances first"
      : `Version ${version} of the application's group protocol is newer than ` +
        `${GROUP_VERSION_MAX}, the last that kq knows`,
    0,
  );
}
