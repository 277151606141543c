// A streams group (KIP-1071), as built from its records. Its epoch counts changes to the
// members, to the topics of the topology, and to the assignor's settings. What is stored
// changes only through `applyStreamsRecord`.

import type { CoordinatorRecord } from "../coordinator_record.ts";
import { initialMember } from "../reconciliation/member.ts";
import { ReconcilingGroup } from "../reconciliation/reconciling_group.ts";
import type { ConfiguredTopology } from "./configure_topology.ts";
import { type Endpoints, endpointsOf } from "./endpoints.ts";
import type { ReportedOffsets, StreamsMember } from "./streams_member.ts";
import { type GroupMetadata, NO_TOPOLOGY_EPOCH } from "./streams_records.ts";
import { taskKey } from "./tasks.ts";
import { inputTopicsOf, type Topology } from "./topology.ts";

export class StreamsGroup extends ReconcilingGroup<StreamsMember> {
  readonly type = "streams";
  readonly protocolType = "streams";
  metadata: GroupMetadata = {
    metadataHash: 0,
    validatedTopologyEpoch: NO_TOPOLOGY_EPOCH,
    lastAssignmentConfigs: null,
    storedDescriptionTopologyEpoch: NO_TOPOLOGY_EPOCH,
    failedDescriptionTopologyEpoch: NO_TOPOLOGY_EPOCH,
  };
  /** The topology as of the last heartbeat. In memory only. */
  configured: ConfiguredTopology | null = null;
  /** The cluster's topic map for which `configured` is valid. In memory only. */
  checkedTopics: unknown = null;
  /** Until when the first assignment waits for more members, on the monotonic clock. In memory only. */
  initialDelayEndMs = -Infinity;
  /** The member that asked all instances to stop; reset once the group is empty. In memory only. */
  shutdownRequestedBy: string | null = null;
  /** By member id. In memory only. */
  readonly reportedOffsets = new Map<string, ReportedOffsets>();
  #topology: Topology | null = null;
  /** The id of the subtopology that consumes each topic. */
  #consumers: ReadonlyMap<string, string> = new Map();
  /** Cleared when a member changes. */
  #endpoints = new WeakMap<ConfiguredTopology, Endpoints>();

  get topology(): Topology | null {
    return this.#topology;
  }

  set topology(topology: Topology | null) {
    this.#topology = topology;
    this.checkedTopics = null;
    this.#consumers = new Map(
      topology?.subtopologies.flatMap((each) =>
        inputTopicsOf(each).map((topic) => [topic, each.subtopologyId])
      ),
    );
  }

  override get stateName(): string {
    const isReady =
      this.#topology?.epoch === this.metadata.validatedTopologyEpoch;
    return isReady || this.isEmpty ? super.stateName : "NotReady";
  }

  /** Which instance has which partitions now. */
  endpoints(configured: ConfiguredTopology): Endpoints {
    let endpoints = this.#endpoints.get(configured);
    if (endpoints === undefined) {
      endpoints = endpointsOf(this.members.values(), configured);
      this.#endpoints.set(configured, endpoints);
    }
    return endpoints;
  }

  newMember(memberId: string): StreamsMember {
    return {
      ...initialMember(memberId),
      topologyEpoch: NO_TOPOLOGY_EPOCH,
      processId: "",
      userEndpoint: null,
      clientTags: [],
    };
  }

  isSubscribedTo(topic: string): boolean {
    return !this.isEmpty && this.#consumers.has(topic);
  }

  protected assignmentKeyOf(topic: string): string | undefined {
    const subtopologyId = this.#consumers.get(topic);
    return subtopologyId === undefined
      ? undefined
      : taskKey("active", subtopologyId);
  }

  memberTombstones(memberId: string): CoordinatorRecord[] {
    const key = { groupId: this.groupId, memberId };
    return [
      { kind: "streamsGroupCurrentMemberAssignment", key, value: null },
      { kind: "streamsGroupTargetAssignmentMember", key, value: null },
      { kind: "streamsGroupMemberMetadata", key, value: null },
    ];
  }

  tombstones(): CoordinatorRecord[] {
    const key = { groupId: this.groupId };
    return [
      ...[...this.members.keys()].flatMap((id) => this.memberTombstones(id)),
      { kind: "streamsGroupTargetAssignmentMetadata", key, value: null },
      { kind: "streamsGroupMetadata", key, value: null },
      { kind: "streamsGroupTopology", key, value: null },
    ];
  }

  override putMember(member: StreamsMember): void {
    super.putMember(member);
    this.#endpoints = new WeakMap();
  }

  override removeMember(memberId: string): void {
    super.removeMember(memberId);
    this.#endpoints = new WeakMap();
    this.reportedOffsets.delete(memberId);
    if (this.isEmpty) this.shutdownRequestedBy = null;
  }
}
