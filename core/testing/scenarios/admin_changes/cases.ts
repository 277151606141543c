// A case for each changing API: a random request, and what it does to the model.

import { NO_TOPIC_ID } from "../../../client/metadata.ts";
import { NO_BYTES } from "../../../platform/base/bytes.ts";
import {
  formatScramCredential,
  scramMechanism,
} from "../../../platform/security/sasl/scram_credential.ts";
import {
  apiKeys,
  type ApiName,
} from "../../../platform/wire/kafka/api_keys.ts";
import type { ErrorCode } from "../../../platform/wire/kafka/errors.ts";
import { ZERO_UUID } from "../../../platform/wire/kafka/schema.ts";
import type { SimRandom } from "../../sim/random.ts";
import {
  MECHANISM,
  type Model,
  QUOTA,
  TOPIC,
  type TopicModel,
  USER,
} from "./model.ts";

type ErrorName = keyof typeof ErrorCode;

export interface Change {
  readonly body: object;
  /**
   * Changes the model as the request does if it is authorized.
   *
   * @returns The expected error. Without this function, any is right but a denial.
   */
  readonly apply?: (response: never) => ErrorName;
  /** Whether the rest of the response is right. Called before `apply`. */
  readonly isRight?: (response: never) => boolean;
}

export interface Case {
  readonly api: ApiName;
  /** Changes with the same subject depend on each other. All of them depend on the client's ACLs. */
  readonly subject?: "topic" | "acl" | "user" | "token" | "claim";
  /** The broker that must get the request; any by default. */
  readonly sentTo?: "leader" | "controller";
  readonly ignoresAcls?: boolean;
  readonly make: (model: Model, random: SimRandom) => Change;
}

export const OPERATOR = "operator";
const TIMEOUT = { timeoutMs: 20_000 };
const POLICY = "cleanup.policy";
const UNKNOWN = "UNKNOWN_TOPIC_OR_PARTITION";
const ORDERS = [[1, 2, 3], [2, 3, 1], [3, 1, 2]];
const ACL = {
  resourceType: 2,
  resourceName: TOPIC,
  principal: `User:${USER}`,
  host: "*",
  operation: 3,
  permissionType: 3,
};
const PASSWORD = {
  salt: new Uint8Array(16),
  saltedPassword: new Uint8Array(32),
};

/** The DeleteAcls filter for exactly one ACL. */
export function filterOf(acl: typeof ACL): object {
  return {
    resourceTypeFilter: acl.resourceType,
    resourceNameFilter: acl.resourceName,
    principalFilter: acl.principal,
    hostFilter: acl.host,
    operation: acl.operation,
    permissionType: acl.permissionType,
  };
}

/** A change that always succeeds. */
function succeeding(body: object, effect: () => unknown): Change {
  return {
    body,
    apply: () => {
      effect();
      return "NONE";
    },
  };
}

/** A change of the topic, which fails without it. */
function ofTopic(
  model: Model,
  body: object,
  effect: (topic: TopicModel) => ErrorName | void,
): Change {
  return {
    body,
    apply: () => model.topic === null ? UNKNOWN : effect(model.topic) ?? "NONE",
  };
}

function configChange(
  model: Model,
  random: SimRandom,
  isIncremental: boolean,
): Change {
  const [name, value] = random.pick([[POLICY, "compact"], [POLICY, "delete"], [
    "retention.ms",
    `${1e9 + random.below(100)}`,
  ]]);
  const configs = [{ name, value, configOperation: 0 }];
  const resources = [{ resourceType: 2, resourceName: TOPIC, configs }];
  return ofTopic(model, { resources, validateOnly: false }, (topic) => {
    topic.config = { ...isIncremental && topic.config, [name]: value };
  });
}

function reassignment(model: Model, random: SimRandom): Change {
  const replicas = random.pick(ORDERS);
  const topics = [{
    name: TOPIC,
    partitions: [{ partitionIndex: 0, replicas }],
  }];
  return ofTopic(model, { topics, ...TIMEOUT }, (topic) => {
    topic.replicas = replicas;
  });
}

const TOPIC_CASES: readonly Case[] = [{
  api: "CreateTopics",
  make: (model, random) => {
    const replicas = random.pick(ORDERS);
    const assignments = [{ partitionIndex: 0, brokerIds: replicas }];
    const topics = [{
      name: TOPIC,
      numPartitions: -1,
      replicationFactor: -1,
      assignments,
      configs: [],
    }];
    return {
      body: { topics, ...TIMEOUT },
      apply: () => {
        if (model.topic !== null) return "TOPIC_ALREADY_EXISTS";
        model.topic = {
          partitionCount: 1,
          config: {},
          replicas,
          leader: replicas[0],
        };
        return "NONE";
      },
    };
  },
}, {
  api: "DeleteTopics",
  make: (model) =>
    ofTopic(model, {
      topics: [{ name: TOPIC, topicId: ZERO_UUID }],
      ...TIMEOUT,
    }, (topic) => {
      model.trash.push(topic);
      model.topic = null;
    }),
}, {
  api: "UndeleteTopic",
  make: (model) => ({
    body: {
      name: TOPIC,
      newName: TOPIC,
      topicId: ZERO_UUID,
      allowPartial: true,
    },
    apply: () => {
      if (model.trash.length === 0) return UNKNOWN;
      if (model.topic !== null) return "TOPIC_ALREADY_EXISTS";
      const topic = model.trash.pop()!;
      model.topic = { ...topic, leader: topic.replicas[0] };
      return "NONE";
    },
  }),
}, {
  api: "PurgeDeletedTopics",
  make: (model) => ({
    ...succeeding({ names: [TOPIC] }, () => model.trash = []),
    isRight: ({ purged }: { purged: string[] }) =>
      purged.length === Math.min(1, model.trash.length),
  }),
}, {
  api: "CreatePartitions",
  make: (model, random) => {
    const count = (model.topic?.partitionCount ?? 1) + random.below(2);
    const topics = [{ name: TOPIC, count, assignments: null }];
    return ofTopic(
      model,
      { topics, validateOnly: false, ...TIMEOUT },
      (topic) => {
        if (count === topic.partitionCount) return "INVALID_PARTITIONS";
        topic.partitionCount = count;
      },
    );
  },
}, {
  api: "AlterConfigs",
  make: (model, random) => configChange(model, random, false),
}, {
  api: "IncrementalAlterConfigs",
  make: (model, random) => configChange(model, random, true),
}, {
  api: "AlterPartitionReassignments",
  sentTo: "controller",
  make: reassignment,
}, {
  api: "MovePartitions",
  sentTo: "controller",
  make: reassignment,
}, {
  api: "ElectLeaders",
  sentTo: "controller",
  make: (model) =>
    ofTopic(model, {
      electionType: 0,
      topicPartitions: [{ topic: TOPIC, partitions: [0] }],
      ...TIMEOUT,
    }, (topic) => {
      if (topic.leader === topic.replicas[0]) return "ELECTION_NOT_NEEDED";
      topic.leader = topic.replicas[0];
    }),
}, {
  api: "DeleteRecords",
  sentTo: "leader",
  make: (model) =>
    ofTopic(
      model,
      {
        topics: [{
          name: TOPIC,
          partitions: [{ partitionIndex: 0, offset: 0 }],
        }],
        ...TIMEOUT,
      },
      ({ config }) =>
        config[POLICY] === "compact" ? "POLICY_VIOLATION" : "NONE",
    ),
}, {
  api: "CompactPartitions",
  make: (model) =>
    ofTopic(
      model,
      { topics: [{ name: TOPIC, partitionIndexes: [0] }] },
      ({ config }) =>
        config[POLICY] === "compact" ? "NONE" : "POLICY_VIOLATION",
    ),
}];

function tokenChange(model: Model, period: object, effect: () => void): Change {
  return {
    body: { hmac: model.tokenHmac, ...period },
    apply: () => {
      if (!model.hasToken) return "DELEGATION_TOKEN_NOT_FOUND";
      effect();
      return "NONE";
    },
  };
}

const SECURITY_CASES: readonly Case[] = [{
  api: "CreateAcls",
  subject: "acl",
  make: (model) => succeeding({ creations: [ACL] }, () => model.hasAcl = true),
}, {
  api: "DeleteAcls",
  subject: "acl",
  make: (model) => ({
    ...succeeding({ filters: [filterOf(ACL)] }, () => model.hasAcl = false),
    isRight: (
      { filterResults }: { filterResults: { matchingAcls: object[] }[] },
    ) => filterResults[0].matchingAcls.length === Number(model.hasAcl),
  }),
}, {
  api: "AlterUserScramCredentials",
  subject: "user",
  make: (model, random) => {
    const credential = { name: USER, mechanism: 1 };
    const iterations = 4096 + random.below(100);
    if (model.iterations === null && random.chance(0.8)) {
      const upsertions = [{ ...credential, iterations, ...PASSWORD }];
      return succeeding(
        { deletions: [], upsertions },
        () => model.iterations = iterations,
      );
    }
    return {
      body: { deletions: [credential], upsertions: [] },
      apply: () => {
        if (model.iterations === null) return "RESOURCE_NOT_FOUND";
        model.iterations = null;
        return "NONE";
      },
    };
  },
}, {
  api: "ImportScramCredentials",
  subject: "user",
  make: (model, random) => {
    const iterations = 4096 + random.below(100);
    const credential = formatScramCredential(scramMechanism(MECHANISM)!, {
      iterations,
      ...PASSWORD,
    });
    const credentials = [{ name: USER, mechanism: MECHANISM, credential }];
    return succeeding({ credentials }, () => model.iterations = iterations);
  },
}, {
  api: "AlterClientQuotas",
  subject: "user",
  make: (model, random) => {
    const quota = random.pick([null, 1000, 2000]);
    const entity = [{ entityType: "user", entityName: USER }];
    const ops = [{ key: QUOTA, value: quota ?? 0, remove: quota === null }];
    return succeeding(
      { entries: [{ entity, ops }], validateOnly: false },
      () => model.quota = quota,
    );
  },
}, {
  api: "CreateDelegationToken",
  subject: "token",
  make: (model) => ({
    body: {
      ownerPrincipalType: "User",
      ownerPrincipalName: USER,
      renewers: [{ principalType: "User", principalName: OPERATOR }],
      maxLifetimeMs: -1,
    },
    apply: ({ hmac }: { hmac: Uint8Array }) => {
      model.tokenHmac = hmac.slice();
      model.hasToken = true;
      model.tokenCount++;
      return "NONE";
    },
  }),
}, {
  api: "RenewDelegationToken",
  subject: "token",
  ignoresAcls: true,
  make: (model) => tokenChange(model, { renewPeriodMs: -1 }, () => {}),
}, {
  api: "ExpireDelegationToken",
  subject: "token",
  ignoresAcls: true,
  make: (model) =>
    tokenChange(model, { expiryTimePeriodMs: -1 }, () => {
      model.hasToken = false;
      model.tokenCount--;
    }),
}, {
  api: "AlterBackupClaims",
  subject: "claim",
  make: (model, random) => {
    const isCurrent = model.claimVersion < 1 || random.chance(0.7);
    const version = model.claimVersion - Number(!isCurrent);
    return {
      ...succeeding(
        { version, records: [] },
        () => model.claimVersion += Number(isCurrent),
      ),
      isRight: ({ isWritten }: { isWritten: boolean }) =>
        isWritten === isCurrent,
    };
  },
}];

const NO_NODE = 99;

/** Requests about things that do not exist, so that only the client's ACLs decide their outcome. */
const PERMISSION_BODIES: { readonly [api in ApiName]?: object } = {
  AlterReplicaLogDirs: {
    dirs: [{ path: "/none", topics: [{ name: "other", partitions: [0] }] }],
  },
  PurgeSetAsideLogs: { topics: ["other"], folders: [], validateOnly: false },
  EraseRecords: {
    topic: "other",
    topicId: NO_TOPIC_ID,
    jobId: 0,
    validateOnly: false,
    isRecheck: false,
    partitions: [],
  },
  AppendErasureTombstones: {
    topic: "other",
    topicId: NO_TOPIC_ID,
    partitionIndex: 0,
    readEndOffset: 0,
    keys: [],
  },
  ReportBadReplica: {
    topic: "other",
    partitionIndex: 0,
    currentLeaderEpoch: 0,
    offset: 0,
    kind: "",
    goodReplicas: [],
  },
  DeleteGroups: { groupsNames: ["other"] },
  OffsetDelete: { groupId: "other", topics: [] },
  AlterShareGroupOffsets: { groupId: "other", topics: [] },
  DeleteShareGroupOffsets: { groupId: "other", topics: [] },
  AcknowledgeDataLosses: { ids: [] },
  ReportBackup: { alertAfterMs: 0 },
  ClaimTieredStore: { validateOnly: false },
  UpdateFeatures: { featureUpdates: [] },
  AddRaftVoter: {
    clusterId: "other",
    timeoutMs: 1000,
    voterId: NO_NODE,
    voterDirectoryId: ZERO_UUID,
    listeners: [],
  },
  RemoveRaftVoter: {
    clusterId: null,
    voterId: NO_NODE,
    voterDirectoryId: ZERO_UUID,
  },
  UnregisterBroker: { brokerId: NO_NODE },
  UnregisterController: { controllerId: NO_NODE },
  ForwardToController: {
    apiKey: apiKeys.ElectLeaders,
    apiVersion: 2,
    requestData: NO_BYTES,
  },
};

export const CASES: readonly Case[] = [
  ...TOPIC_CASES.map((each): Case => ({ ...each, subject: "topic" })),
  ...SECURITY_CASES,
  ...Object.entries(PERMISSION_BODIES).map(([api, body]): Case => ({
    api: api as ApiName,
    make: () => ({ body }),
  })),
];
