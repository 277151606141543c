// The assignor of a stream application: the instances report their tasks to the leader,
// which creates the internal topics, assigns the tasks and sends the result to all
// members.
//
// Source: KIP-429, KIP-441; Apache Kafka 3.9.1, StreamsPartitionAssignor.

import type { Admin } from "../../../../client/admin.ts";
import type {
  AssignmentPlan,
  AssignmentTask,
  GivenAssignment,
  GroupAssignor,
} from "../../../../client/group/assignor.ts";
import { OffsetAt } from "../../../../client/list_offsets.ts";
import { partitionKey } from "../../../../client/metadata.ts";
import type { TopologyPlan } from "../../topology/plan.ts";
import {
  AssignmentError,
  decodeInstanceInfo,
  decodeTaskAssignment,
  encodeInstanceInfo,
  GROUP_VERSION_MAX,
  type HostPartitions,
  OffsetSum,
  type TaskAssignment,
} from "./group_messages.ts";
import {
  createTopics,
  ensureTopics,
  policyProblems,
  type TopicDefaults,
} from "../internal_topics.ts";
import {
  assignmentFor,
  AssignmentRejectedError,
  rejection,
} from "./leader_assignment.ts";
import {
  comparePlaces,
  shareOut,
  type StreamsMember,
} from "./member_shares.ts";
import { hostsOf, partiesOf, type Party } from "./parties.ts";
import { type Instance, placeTasks, RUNNING } from "./placement.ts";
import type { StreamsSettings } from "../settings.ts";
import type { TaskName } from "../task_name.ts";
import {
  type Place,
  planWork,
  TopicsError,
  type WorkPlan,
} from "../work_plan.ts";
import { partitionCounts } from "../../../../client/group/group_join.ts";
import { MixedVersions } from "./mixed_versions.ts";
import { topicsToRead, topicsToWrite } from "./subscription.ts";
import { matchesWhole } from "../../topology/topic_pattern.ts";
import { topicsError } from "../../../../client/group/denied_topics.ts";

/** An instance's assignment. */
export interface GivenWork {
  readonly active: ReadonlyMap<TaskName, readonly Place[]>;
  readonly standby: TaskAssignment["standby"];
  readonly hosts: readonly HostPartitions[];
  /** When to request another rebalance, by the wall clock; `null` for never. */
  readonly nextRebalanceMs: number | null;
}

export interface StreamsAssignorParts {
  readonly plan: TopologyPlan;
  readonly settings: StreamsSettings;
  /** Of this instance: 16 bytes, as base64url. */
  readonly processId: string;
  readonly admin: () => Admin;
  readonly wallMs: () => number;
  /** The offset sums of this instance's task states. */
  readonly offsetSums: () => ReadonlyMap<TaskName, number>;
  readonly onWarning: (message: string) => void;
  readonly onWork: (work: GivenWork) => void;
  /** Called with a problem that stops the whole application. */
  readonly onProblem: (error: Error) => void;
}

export class StreamsAssignor implements GroupAssignor {
  readonly name = "stream";
  readonly isCooperative = true;
  readonly #parts: StreamsAssignorParts;
  readonly #versions: MixedVersions;
  readonly #defaults: TopicDefaults;
  /** Whether the internal topics of this topology are known to exist. */
  #hasTopics = false;
  #version = GROUP_VERSION_MAX;
  #uniqueField = 0;
  /** Why this member, as the leader, has told all members to stop. */
  #problem: Error | null = null;
  /** True once a shutdown of all instances was requested. */
  #isShuttingDown = false;

  constructor(parts: StreamsAssignorParts) {
    const { plan, settings } = this.#parts = parts;
    this.#versions = new MixedVersions(plan, settings.applicationId);
    this.#defaults = {
      replicationFactor: settings.config["replication.factor"],
      config: settings.topicConfig,
    };
  }

  /** Creates the internal topics that a leader with an earlier topology does not know. */
  async createOwnTopics(): Promise<void> {
    if (this.#hasTopics) return;
    const { plan, settings: { applicationId }, admin } = this.#parts;
    const { cluster } = admin();
    const written = await partitionCounts(
      cluster,
      topicsToWrite(plan, applicationId).filter((name) =>
        name.startsWith(`${applicationId}-`)
      ),
    );
    if ([...written.values()].includes(0)) {
      const wanted = topicsToRead(plan, applicationId);
      const inputs = wanted instanceof RegExp
        ? (await admin().listTopics()).map(({ name }) => name).filter((name) =>
          matchesWhole(wanted, name)
        )
        : wanted;
      const { internalTopics } = this.#planWork(
        await partitionCounts(cluster, inputs),
      );
      await createTopics(
        admin(),
        internalTopics.filter(({ name }) => written.get(name) === 0),
        this.#defaults,
      );
    }
    this.#hasTopics = true;
  }

  /** Asks all instances to shut down, in the next rebalance. */
  requestShutdown(): void {
    this.#isShuttingDown = true;
  }

  userData(): Uint8Array {
    const { settings, processId, offsetSums } = this.#parts;
    this.#uniqueField = (this.#uniqueField + 1) % 128;
    return encodeInstanceInfo({
      version: this.#version,
      latestVersion: GROUP_VERSION_MAX,
      processId,
      endpoint: settings.config["application.server"],
      offsetSums: offsetSums(),
      uniqueField: this.#uniqueField,
      errorCode: this.#isShuttingDown
        ? AssignmentError.shutdown
        : AssignmentError.none,
      tags: new Map(),
    });
  }

  async assign(task: AssignmentTask): Promise<AssignmentPlan> {
    const members = task.members.map((member): StreamsMember => ({
      member,
      info: decodeInstanceInfo(member.userData ?? new Uint8Array(0)),
    }));
    const { shutdown } = AssignmentError;
    if (members.some(({ info }) => info.errorCode === shutdown)) {
      return rejection(members, shutdown);
    }
    this.#problem = null;
    try {
      return await this.#share(task, members);
    } catch (error) {
      this.#problem = error as Error;
      const isMissing = error instanceof TopicsError &&
        error.missing.length > 0;
      return rejection(
        members,
        isMissing ? AssignmentError.missingTopics : AssignmentError.failed,
      );
    }
  }

  onAssignment({ partitions, userData }: GivenAssignment): void {
    if (userData === null) return;
    const assignment = decodeTaskAssignment(userData);
    if (assignment.errorCode !== AssignmentError.none) {
      return this.#parts.onProblem(
        this.#problem ?? new AssignmentRejectedError(assignment.errorCode),
      );
    }
    // All members use the lowest version in the group, and the highest that all support.
    const version = Math.min(assignment.commonVersion, GROUP_VERSION_MAX);
    const isOtherVersion = version !== this.#version;
    this.#version = version;
    const places = [...partitions].sort(comparePlaces);
    const problem = this.#versions.problemWith(places);
    if (problem !== null) return this.#parts.onProblem(problem);
    const active = this.#versions.tasksOf(places);
    const standby = this.#versions.tasksOf(
      [...assignment.standby.values()].flat(),
    );
    this.#parts.onWork({
      active,
      standby: new Map([...standby].filter(([name]) => !active.has(name))),
      hosts: assignment.hosts,
      nextRebalanceMs: isOtherVersion ? 0 : assignment.nextRebalanceMs,
    });
  }

  /** A denied topic has no partitions, like a missing one. */
  #planWork(counts: ReadonlyMap<string, number>): ReturnType<typeof planWork> {
    const { plan, settings, admin } = this.#parts;
    try {
      return planWork(plan, settings.applicationId, counts);
    } catch (error) {
      if (!(error instanceof TopicsError)) throw error;
      const denial = topicsError(
        admin().cluster.metadata.topics,
        error.missing,
      );
      throw denial === null
        ? error
        : new TopicsError(denial.message, error.missing);
    }
  }

  async #share(
    task: AssignmentTask,
    members: readonly StreamsMember[],
  ): Promise<AssignmentPlan> {
    const { settings, wallMs } = this.#parts;
    const work = this.#planWork(task.partitionCounts);
    const made = await this.#ensureTopics(work);
    const parties = partiesOf(members);
    const placement = placeTasks(
      await this.#instances(work, parties, made),
      {
        stateful: namesOf(work, (count) => count > 0),
        stateless: namesOf(work, (count) => count === 0),
      },
      {
        standbyCount: settings.config["num.standby.replicas"],
        acceptableLag: settings.config["acceptable.recovery.lag"],
        warmupsMax: settings.config["max.warmup.replicas"],
      },
    );
    this.#versions.moveToSubscribers(placement, work.tasks, parties);
    const owners = new Map(
      members.flatMap(({ member }) =>
        member.ownedPartitions.map((place) => [
          partitionKey(place),
          member.memberId,
        ])
      ),
    );
    const tasks = new Map(work.tasks.map((each) => [each.name, each]));
    const shares = new Map(parties.flatMap(({ id, members }) => [
      ...shareOut(members, placement.shares.get(id)!, { tasks, owners }),
    ]));
    const probingMs = placement.needsProbing
      ? wallMs() + settings.config["probing.rebalance.interval.ms"]
      : null;
    const counts = new Map(task.partitionCounts);
    for (const { name, partitionCount } of work.internalTopics) {
      if (counts.has(name)) counts.set(name, partitionCount);
    }
    return {
      partitions: new Map(
        [...shares].map(([id, { partitions }]) => [id, [...partitions]]),
      ),
      userData: assignmentFor(members, shares, {
        ...hostsOf(parties, placement, work),
        probingMs,
      }),
      partitionCounts: counts,
    };
  }

  /** @returns The topics that were created. */
  async #ensureTopics(
    { internalTopics }: WorkPlan,
  ): Promise<ReadonlySet<string>> {
    const { admin, onWarning } = this.#parts;
    const made = await ensureTopics(admin(), internalTopics, this.#defaults);
    this.#hasTopics = true;
    const old = internalTopics.filter(({ name }) => !made.has(name));
    // Nothing waits for this, and the application needs no permission for it.
    policyProblems(admin(), old, this.#defaults).then(
      (problems) => problems.forEach((line) => onWarning(line)),
      () => {},
    );
    return made;
  }

  /** The lag of each instance's state. */
  async #instances(
    work: WorkPlan,
    parties: readonly Party[],
    made: ReadonlySet<string>,
  ): Promise<Instance[]> {
    const stateful = work.tasks.filter(({ changelogs }) =>
      changelogs.length > 0
    );
    const asked = stateful.flatMap(({ changelogs }) => changelogs)
      .filter(({ topic }) => !made.has(topic));
    // A new application has nothing to compare.
    const isNew = parties.every(({ members }) =>
      members.every(({ info }) => info.offsetSums.size === 0)
    );
    const ends = new Map<string, number>();
    if (asked.length > 0 && !isNew) {
      const found = await this.#parts.admin().listOffsets(
        asked.map((place) => ({ ...place, timestampMs: OffsetAt.latest })),
      );
      for (const { topic, partition, error, value } of found) {
        if (error !== null) throw error;
        ends.set(partitionKey({ topic, partition }), value!.offset);
      }
    }
    return parties.map(({ id, members }) => {
      const sums = new Map(members.flatMap(({ info }) => [...info.offsetSums]));
      return {
        id,
        capacity: members.length,
        lags: new Map(stateful.map(({ name, changelogs }) => {
          const end = changelogs.reduce(
            (sum, place) => sum + (ends.get(partitionKey(place)) ?? 0),
            0,
          );
          const sum = sums.get(name) ?? 0;
          if (sum === OffsetSum.running) return [name, RUNNING];
          // Beyond the end offset: the topic has been recreated.
          return [name, sum < 0 || sum > end ? end : end - sum];
        })),
      };
    });
  }
}

function namesOf(
  { tasks }: WorkPlan,
  fits: (changelogCount: number) => boolean,
): TaskName[] {
  return tasks.filter(({ changelogs }) => fits(changelogs.length))
    .map(({ name }) => name);
}
