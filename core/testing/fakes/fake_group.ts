// The groups of a fake cluster: the classic protocol and committed offsets, as a
// test of members needs them. One broker coordinates all groups.

import type { Int64 } from "../../platform/base/int64.ts";
import { ErrorCode } from "../../platform/wire/kafka/errors.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
} from "../../platform/wire/kafka/messages/find_coordinator.ts";
import {
  heartbeatRequest,
  heartbeatResponse,
} from "../../platform/wire/kafka/messages/heartbeat.ts";
import {
  type JoinGroupRequest,
  joinGroupRequest,
  joinGroupResponse,
} from "../../platform/wire/kafka/messages/join_group.ts";
import {
  leaveGroupRequest,
  leaveGroupResponse,
} from "../../platform/wire/kafka/messages/leave_group.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../platform/wire/kafka/messages/offset_commit.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../../platform/wire/kafka/messages/offset_fetch.ts";
import {
  syncGroupRequest,
  syncGroupResponse,
} from "../../platform/wire/kafka/messages/sync_group.ts";
import type { InferInput } from "../../platform/wire/kafka/schema.ts";
import type { FakeBroker, FakeCluster } from "./fake_broker.ts";

type JoinResponse = InferInput<typeof joinGroupResponse>;
type SyncResponse = InferInput<typeof syncGroupResponse>;

interface FakeMember {
  request: JoinGroupRequest;
  completeJoin: ((response: JoinResponse) => void) | null;
  completeSync: ((response: SyncResponse) => void) | null;
}

const NO_BYTES = new Uint8Array();

/** One group. A rebalance ends when all previous members have rejoined. */
export class FakeGroup {
  readonly members = new Map<string, FakeMember>();
  /** Committed offsets by `topic-partition`. */
  readonly offsets = new Map<string, Int64>();
  generationId = 0;
  state: "empty" | "joining" | "syncing" | "stable" = "empty";
  #leader = "";
  #protocol = "";
  #nextId = 1;
  #given = new Map<string, Uint8Array>();

  newMemberId(): string {
    return `member-${this.#nextId++}`;
  }

  /** Removes a member, as when its session has expired. */
  expel(memberId: string): void {
    this.members.delete(memberId);
    if (this.members.size === 0) {
      this.state = "empty";
      return;
    }
    if (this.state !== "joining") this.startRebalance();
    this.#endJoin();
  }

  startRebalance(): void {
    this.state = "joining";
    for (const member of this.members.values()) {
      member.completeSync?.({
        errorCode: ErrorCode.REBALANCE_IN_PROGRESS,
        assignment: NO_BYTES,
      });
      member.completeSync = null;
    }
  }

  join(memberId: string, request: JoinGroupRequest): Promise<JoinResponse> {
    return new Promise((completeJoin) => {
      if (this.state !== "joining") this.startRebalance();
      this.members.set(memberId, { request, completeJoin, completeSync: null });
      this.#endJoin();
    });
  }

  sync(
    memberId: string,
    assignments: readonly {
      readonly memberId: string;
      readonly assignment: Uint8Array;
    }[],
  ): Promise<SyncResponse> {
    return new Promise((completeSync) => {
      if (this.state === "joining") {
        return completeSync({
          errorCode: ErrorCode.REBALANCE_IN_PROGRESS,
          assignment: NO_BYTES,
        });
      }
      this.members.get(memberId)!.completeSync = completeSync;
      if (memberId !== this.#leader) {
        if (this.state === "stable") this.#completeSyncs();
        return;
      }
      this.#given = new Map(
        assignments.map((entry) => [entry.memberId, entry.assignment]),
      );
      this.state = "stable";
      this.#completeSyncs();
    });
  }

  #completeSyncs(): void {
    for (const [memberId, member] of this.members) {
      member.completeSync?.({
        errorCode: 0,
        protocolType: "consumer",
        protocolName: this.#protocol,
        assignment: this.#given.get(memberId) ?? NO_BYTES,
      });
      member.completeSync = null;
    }
  }

  #endJoin(): void {
    const all = [...this.members];
    if (all.some(([, { completeJoin }]) => completeJoin === null)) return;
    this.generationId++;
    this.state = "syncing";
    this.#given = new Map();
    [this.#leader] = all[0];
    this.#protocol =
      all[0][1].request.protocols.find(({ name }) =>
        all.every(([, { request }]) =>
          request.protocols.some((other) => other.name === name)
        )
      )!.name;
    for (const [memberId, member] of all) {
      member.completeJoin!({
        errorCode: 0,
        generationId: this.generationId,
        protocolType: "consumer",
        protocolName: this.#protocol,
        leader: this.#leader,
        memberId,
        members: memberId !== this.#leader ? [] : all.map(([id, other]) => ({
          memberId: id,
          groupInstanceId: other.request.groupInstanceId,
          metadata: other.request.protocols.find(({ name }) =>
            name === this.#protocol
          )!.metadata,
        })),
      });
      member.completeJoin = null;
    }
  }
}

/** Makes one broker of a fake cluster the group coordinator; groups are created on first use. */
export function serveGroups(
  cluster: FakeCluster,
  coordinator: FakeBroker,
): Map<string, FakeGroup> {
  const groups = new Map<string, FakeGroup>();
  const groupOf = (name: string) => {
    const group = groups.get(name) ?? new FakeGroup();
    groups.set(name, group);
    return group;
  };
  const place = {
    nodeId: coordinator.id,
    host: coordinator.sim.name,
    port: coordinator.port,
    errorCode: 0,
    errorMessage: null,
  };
  for (const broker of cluster.brokers) {
    broker.serve(
      findCoordinatorRequest,
      findCoordinatorResponse,
      (request) => ({
        coordinators: request.coordinatorKeys.map((key) => ({ ...place, key })),
      }),
    );
  }
  serveMembership(coordinator, groupOf);
  serveOffsets(coordinator, groupOf);
  return groups;
}

/** The error code if a member is unknown, or not of this generation; otherwise 0. */
function membershipError(
  group: FakeGroup,
  { memberId, generationId }: { memberId: string; generationId: number },
): number {
  if (!group.members.has(memberId)) return ErrorCode.UNKNOWN_MEMBER_ID;
  return group.generationId === generationId ? 0 : ErrorCode.ILLEGAL_GENERATION;
}

function serveMembership(
  broker: FakeBroker,
  groupOf: (name: string) => FakeGroup,
): void {
  broker.serve(
    joinGroupRequest,
    joinGroupResponse,
    (request, { apiVersion }) => {
      const group = groupOf(request.groupId);
      const { memberId } = request;
      const reject = (errorCode: number, id: string) => ({
        errorCode,
        memberId: id,
        protocolName: "",
        leader: "",
        members: [],
      });
      if (memberId === "" && apiVersion >= 4) {
        return reject(ErrorCode.MEMBER_ID_REQUIRED, group.newMemberId());
      }
      return group.join(memberId || group.newMemberId(), request);
    },
  );
  broker.serve(syncGroupRequest, syncGroupResponse, (request) => {
    const group = groupOf(request.groupId);
    const errorCode = membershipError(group, request);
    return errorCode !== 0
      ? { errorCode, assignment: NO_BYTES }
      : group.sync(request.memberId, request.assignments);
  });
  broker.serve(heartbeatRequest, heartbeatResponse, (request) => {
    const group = groupOf(request.groupId);
    const errorCode = membershipError(group, request);
    const isJoining = group.state === "joining";
    return {
      errorCode: errorCode || (isJoining ? ErrorCode.REBALANCE_IN_PROGRESS : 0),
    };
  });
  broker.serve(leaveGroupRequest, leaveGroupResponse, (request) => {
    const group = groupOf(request.groupId);
    for (const { memberId } of request.members) group.expel(memberId);
    return { errorCode: 0, members: [] };
  });
}

function serveOffsets(
  broker: FakeBroker,
  groupOf: (name: string) => FakeGroup,
): void {
  broker.serve(offsetCommitRequest, offsetCommitResponse, (request) => {
    const group = groupOf(request.groupId);
    const { memberId, generationIdOrMemberEpoch: generationId } = request;
    const errorCode = generationId < 0 && group.members.size === 0
      ? 0
      : membershipError(group, { memberId, generationId });
    return {
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, committedOffset }) => {
          const key = `${name}-${partitionIndex}`;
          if (errorCode === 0) group.offsets.set(key, committedOffset);
          return { partitionIndex, errorCode };
        }),
      })),
    };
  });
  // Later versions name topics by id.
  broker.ranges.set(offsetCommitRequest.key!, [0, 9]);
  broker.serve(offsetFetchRequest, offsetFetchResponse, (request) => ({
    groups: request.groups.map(({ groupId, topics }) => ({
      groupId,
      topics: topics!.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          committedOffset:
            groupOf(groupId).offsets.get(`${name}-${partitionIndex}`) ?? -1,
          metadata: "",
          errorCode: 0,
        })),
      })),
    })),
  }));
}
