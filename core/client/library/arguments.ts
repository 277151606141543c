// The arguments of the library's methods, as tables. A call from JavaScript is checked
// against its row before it does anything. The producer checks records itself.

import {
  aBoolean,
  aFunction,
  anInteger,
  aNumber,
  aString,
  isObject,
  listOf,
  objectOf,
  optional,
  type Shape,
  shape,
  wrongType,
} from "../../platform/base/shapes.ts";
import type { Admin } from "../admin.ts";
import { configMap, type ConfigTexts } from "../client_settings.ts";
import type { Consumer } from "../consumer.ts";
import type { GroupConsumer } from "../group_consumer.ts";
import type { Producer } from "../producer.ts";
import type { ShareConsumer } from "../share/share_consumer.ts";
import { warnOnce } from "../../platform/host/node/warn_once.ts";

/** For each method, its parameters in order. */
type Signatures<T> = {
  readonly [M in keyof T]?: Readonly<Record<string, Shape>>;
};

const PARTITION = { topic: aString, partition: anInteger };
const anObject = objectOf({});
const names = listOf(aString);
const partition = objectOf(PARTITION);
const partitions = listOf(partition);
const queries = listOf(objectOf({ ...PARTITION, timestampMs: aNumber }));
const anOffset = shape(
  "an integer",
  (value) => Number.isInteger(value) || typeof value === "bigint",
);
const delivery = objectOf({
  ...PARTITION,
  offset: aNumber,
  deliveryCount: anInteger,
});
const offsets = listOf(
  objectOf({ ...PARTITION, offset: anOffset, metadata: optional(aString) }),
);
const options = optional(
  objectOf({ timeoutMs: optional(aNumber), validateOnly: optional(aBoolean) }),
);
/** For a change that has no dry run: it would be made despite `validateOnly`. */
const withoutDryRun: Shape = (value, name) => {
  if (isObject(value) && value.validateOnly === true) {
    throw new TypeError(
      `${name}.validateOnly is not supported: this method has no dry run`,
    );
  }
  return options(value, name);
};
const acknowledgeType = oneOf("accept", "release", "reject", "renew");
const assignments = optional(listOf(listOf(anInteger)));
const resource = objectOf({ type: anInteger, name: aString });
const settings: Shape = (value, name) =>
  Object.fromEntries(configMap(value as ConfigTexts, name));
const settingValue: Shape = (value, name) =>
  configMap({ value } as ConfigTexts, name).get("value") ?? null;

function oneOf(...choices: string[]): Shape {
  const quoted = choices.map((choice) => `"${choice}"`);
  const expected = `${quoted.slice(0, -1).join(", ")} or ${quoted.at(-1)}`;
  return (value, name) => {
    if (typeof value !== "string") throw wrongType(name, expected, value);
    if (choices.includes(value)) return value;
    throw new TypeError(
      `${name} must be ${expected}, got ${JSON.stringify(value)}`,
    );
  };
}

/** As `objectOf`, but a misspelled field is an error: the default would apply silently. */
function exactly(
  fields: Readonly<Record<string, Shape>>,
  aliases: Readonly<Record<string, string>>,
): Shape {
  const check = objectOf(fields);
  return (value, name) => {
    for (const [alias, field] of Object.entries(aliases)) {
      if (
        !isObject(value) || value[alias] === undefined ||
        value[field] !== undefined
      ) continue;
      throw new TypeError(`${name}.${alias} is not a field: use ${field}`);
    }
    return check(value, name);
  };
}

const TOPIC_ALIASES = {
  topic: "name",
  numPartitions: "partitionCount",
  partitions: "partitionCount",
  replicas: "replicationFactor",
  configEntries: "configs",
  config: "configs",
};

/** KafkaJS's option of `subscribe` is a setting of a share group, which the client does not know. */
const shareOptions: Shape = (value) => {
  if (isObject(value) && value.fromBeginning !== undefined) {
    warnOnce(
      "subscribe: fromBeginning is ignored: set share.auto.offset.reset on the group",
    );
  }
  return value;
};

const subscription: Shape = (value, name) => {
  if (value instanceof RegExp) return value;
  if (isObject(value)) {
    throw wrongType(name, "a topic name, an array of names or a RegExp", value);
  }
  return names(value, name);
};

export const PRODUCER_ARGUMENTS: Signatures<Producer> = {
  partitionsFor: { topic: aString },
  sendOffsets: { offsets, group: objectOf({ groupId: aString }) },
  close: { options },
};

export const CONSUMER_ARGUMENTS: Signatures<Consumer> = {
  assign: { partitions },
  seek: { partition, offset: anInteger },
  seekToBeginning: { partitions: optional(partitions) },
  seekToEnd: { partitions: optional(partitions) },
  seekToTimestamp: { queries },
  pause: { partitions },
  resume: { partitions },
  currentPosition: { partition },
  position: { partition, options },
  lag: { partition },
  beginningOffsets: { partitions, options },
  endOffsets: { partitions, options },
  offsetsForTimes: { queries, options },
  partitionsFor: { topic: aString, options },
  poll: { timeoutMs: aNumber },
};

export const GROUP_CONSUMER_ARGUMENTS: Signatures<GroupConsumer> = {
  ...CONSUMER_ARGUMENTS,
  subscribe: {
    topics: subscription,
    listener: optional(exactly({
      onAssigned: optional(aFunction),
      onRevoked: optional(aFunction),
      onLost: optional(aFunction),
    }, {
      onPartitionsAssigned: "onAssigned",
      onPartitionsRevoked: "onRevoked",
      onPartitionsLost: "onLost",
    })),
  },
  committed: { partitions, options },
  commitSync: { offsets: optional(offsets), options },
  commitAsync: { offsets: optional(offsets) },
  close: { options },
};

export const SHARE_CONSUMER_ARGUMENTS: Signatures<ShareConsumer> = {
  subscribe: {
    topics: names,
    options: shareOptions,
  },
  poll: {
    timeoutMs: aNumber,
    options: optional(objectOf({ maxRecords: optional(anInteger) })),
  },
  acknowledge: {
    // The original record is found fastest, so the check must not copy it.
    record: (value, name) => {
      delivery(value, name);
      return value;
    },
    type: (value, name) =>
      value === undefined ? value : acknowledgeType(value, name),
  },
  close: { options },
};

export const ADMIN_ARGUMENTS: Signatures<Admin> = {
  createTopics: {
    topics: listOf(exactly({
      name: aString,
      partitionCount: optional(anInteger),
      replicationFactor: optional(anInteger),
      assignments,
      configs: optional(settings),
    }, TOPIC_ALIASES)),
    options,
  },
  deleteTopics: { names, options: withoutDryRun },
  undeleteTopic: { name: aString, options: withoutDryRun },
  purgeDeletedTopics: { names, options: withoutDryRun },
  createPartitions: {
    topics: listOf(
      exactly(
        { name: aString, partitionCount: anInteger, assignments },
        TOPIC_ALIASES,
      ),
    ),
    options,
  },
  listTopics: { options },
  describeTopics: { names, options },
  listPartitionReassignments: { options },
  alterPartitionReassignments: {
    reassignments: partitions,
    options: withoutDryRun,
  },
  electLeaders: {
    type: oneOf("preferred", "unclean"),
    partitions: optional(partitions),
    options: withoutDryRun,
  },
  replicaEndOffsets: { brokerId: anInteger, partitions, options },
  alterReplicaLogDirs: { replicas: partitions, options: withoutDryRun },
  describeConfigs: { resources: listOf(resource), options },
  incrementalAlterConfigs: {
    resources: listOf(objectOf({
      resource,
      changes: listOf(
        objectOf({
          name: aString,
          operation: oneOf("set", "delete", "append", "subtract"),
          value: settingValue,
        }),
      ),
    })),
    options,
  },
  alterConfigs: {
    resources: listOf(objectOf({ resource, configs: settings })),
    options,
  },
  deleteRecords: { partitions, options: withoutDryRun },
  compactPartitions: { partitions, options: withoutDryRun },
  readMbeans: { brokerId: anInteger, names, options },
  describeCompaction: { partitions, options },
  listOffsets: {
    queries,
    options: optional(
      objectOf({
        timeoutMs: optional(aNumber),
        isolationLevel: optional(oneOf("read_committed", "read_uncommitted")),
      }),
    ),
  },
  describeCluster: { options },
  describeLogDirs: { options },
  apiVersions: { options },
  listGroups: { options },
  describeGroups: { groupIds: names, options },
  deleteGroups: { groupIds: names, options: withoutDryRun },
  describeMembers: { groupId: aString, options },
  removeMembers: {
    groupId: aString,
    members: listOf(anObject),
    options: withoutDryRun,
  },
  listGroupOffsets: {
    queries: listOf(objectOf({ group: aString })),
    options,
  },
  alterGroupOffsets: { groupId: aString, offsets, options: withoutDryRun },
  deleteGroupOffsets: { groupId: aString, partitions, options: withoutDryRun },
  listShareGroupOffsets: { groupIds: names, options },
  alterShareGroupOffsets: { groupId: aString, offsets, options: withoutDryRun },
  deleteShareGroupOffsets: {
    groupId: aString,
    topics: names,
    options: withoutDryRun,
  },
  listConfigResources: { types: listOf(anInteger), options },
  listTransactions: { options },
  describeTransactions: { transactionalIds: names, options },
  describeProducers: { partitions, options },
  abortTransaction: { transaction: partition, options: withoutDryRun },
  fenceProducers: { transactionalIds: names, options: withoutDryRun },
  listUsers: { options },
  setPasswords: { users: listOf(anObject), options: withoutDryRun },
  deleteUsers: { users: listOf(anObject), options: withoutDryRun },
  describeAcls: { filter: anObject, options },
  createAcls: { acls: listOf(anObject), options: withoutDryRun },
  deleteAcls: { filter: anObject, options: withoutDryRun },
  describeQuotas: { options },
  alterQuotas: {
    entity: listOf(anObject),
    values: (value, name) =>
      value instanceof Map
        ? value
        : new Map(Object.entries(anObject(value, name) as object)),
    options,
  },
};

/** The methods that return no promise, and therefore throw instead of rejecting. */
const SYNCHRONOUS =
  /^(acknowledge|assign|subscribe|seek.*|pause|resume|currentPosition|lag)$/;

/** Makes a client check the arguments of its methods. */
export function withCheckedArguments<T extends object>(
  client: T,
  signatures: Signatures<T>,
): T {
  const rows = Object.entries(signatures) as [string, Record<string, Shape>][];
  for (const [method, parameters] of rows) {
    const original = Reflect.get(client, method) as (
      ...args: unknown[]
    ) => unknown;
    const checks = Object.entries(parameters);
    const value = (...args: unknown[]): unknown => {
      try {
        checks.forEach(([name, check], i) => {
          args[i] = check(args[i], `${method}: ${name}`);
        });
      } catch (error) {
        if (SYNCHRONOUS.test(method)) throw error;
        return Promise.reject(error);
      }
      return original.apply(client, args);
    };
    Object.defineProperty(client, method, {
      value,
      writable: true,
      configurable: true,
    });
  }
  return client;
}
