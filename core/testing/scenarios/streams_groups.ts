// A streams group of three processes with two threads each. Threads crash, stall, leave and
// revoke late, responses are lost, and the group coordinator fails and loads its log again.
//
//   one owner     no task is active on two members, or held twice by one process,
//                 neither in the coordinator's state nor in what the threads run
//   fencing       only the owner of a task can commit its offsets
//   convergence   after the faults, each task has its replicas, and the load is even

import { heldBy } from "../../coordinators/groups/streams/reconcile_tasks.ts";
import {
  type Assignment,
  includes,
  NOTHING,
} from "../../coordinators/groups/reconciliation/assignment.ts";
import {
  JOINING_EPOCH,
  LEAVING_EPOCH,
} from "../../coordinators/groups/reconciliation/member.ts";
import type { GroupCoordinator } from "../../coordinators/groups/group_coordinator.ts";
import { StreamsGroup } from "../../coordinators/groups/streams/streams_group.ts";
import {
  type Role,
  roleOf,
  subtopologyOf,
  taskKey,
  type TaskLists,
  taskListsOf,
  tasksOf,
} from "../../coordinators/groups/streams/tasks.ts";
import { sum } from "../../platform/base/sum.ts";
import { sleep } from "../../platform/host/host.ts";
import { ErrorCode, KafkaError } from "../../platform/wire/kafka/errors.ts";
import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "../../platform/wire/kafka/messages/streams_group_heartbeat.ts";
import {
  streamsHeartbeat,
  streamsJoin,
} from "../fixtures/streams_group_fixture.ts";
import type { SimHost } from "../sim/host.ts";
import { CALLER, isExpected, type MemberStage } from "./group_members.ts";
import {
  GroupWorld,
  SHARED_PARTITION_COUNT,
  SHARED_TOPIC,
} from "./group_world.ts";
import { liveAll, onTwoHosts } from "./groups.ts";
import { check, type Scenario, type ScenarioRun } from "./scenario.ts";

/** The group must be stable this long after the last fault. */
const HEALING_MS = 15_000;
const FENCING_ERRORS = ["FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID"];

export const streamsGroupScenario: Scenario = {
  name: "streams-groups",
  shows: "no task of a streams group is active twice, and the group converges",
  run: (run) => onTwoHosts(run, story),
};

interface Holder {
  readonly processId: string;
  memberId: string;
  tasks: Assignment;
}

interface Thread extends Holder {
  memberEpoch: number;
}

interface Stage extends MemberStage {
  readonly threads: readonly Thread[];
  readonly hasFaults: () => boolean;
  /** As of the last request. */
  groupState: string;
}

async function story(
  run: ScenarioRun,
  server: SimHost,
  client: SimHost,
): Promise<void> {
  const random = run.random.fork();
  const world = new GroupWorld({ server, client, random, logger: run.logger });
  const threads = ["a1", "a2", "b1", "b2", "c1", "c2"].map((memberId) => ({
    memberId,
    processId: memberId[0],
    memberEpoch: JOINING_EPOCH,
    tasks: NOTHING,
  }));
  let [hasFaults, isOver] = [true, false];
  const { host } = client;
  const stage: Stage = {
    world,
    host,
    random,
    threads,
    groupState: "",
    hasFaults: () => hasFaults,
    isOver: () => isOver,
  };
  const running = Promise.all(threads.map((each) => runThread(stage, each)));
  await Promise.race([running, liveAll(run, { world, server, client })]);
  hasFaults = false;
  await Promise.race([running, sleep(host.clock, HEALING_MS)]);
  isOver = true;
  await running;
  checkConverged(stage);
  await world.checkReplay();
  await world.stop();
}

async function runThread(stage: Stage, thread: Thread): Promise<void> {
  const { host: { clock }, random } = stage;
  const happens = (probability: number): boolean =>
    stage.hasFaults() && random.chance(probability);
  const abandonTasks = (): void => {
    thread.tasks = NOTHING;
    thread.memberEpoch = JOINING_EPOCH;
  };
  // Like the Java client, it reports its tasks only after a change or a failure.
  let mustReport = false;
  while (!stage.isOver()) {
    await sleep(clock, random.between(10, happens(0.01) ? 4000 : 300));
    const { memberId, memberEpoch, processId, tasks } = thread;
    try {
      if (happens(0.01)) {
        abandonTasks();
        thread.memberId += "+";
        if (random.chance(0.5)) {
          await send(stage, streamsHeartbeat(memberId, LEAVING_EPOCH));
        }
        continue;
      }
      const response = await send(
        stage,
        memberEpoch === JOINING_EPOCH
          ? streamsJoin(memberId, { processId, rebalanceTimeoutMs: 1000 })
          : streamsHeartbeat(
            memberId,
            memberEpoch,
            mustReport ? taskListsOf(tasks) : {},
          ),
      );
      thread.memberEpoch = response.memberEpoch;
      mustReport = response.activeTasks !== null;
      if (mustReport && !happens(0.4)) {
        thread.tasks = tasksOf(response as TaskLists);
      }
    } catch (error) {
      if (!isExpected(error)) throw error;
      mustReport = true;
      if (
        error instanceof KafkaError && FENCING_ERRORS.includes(error.errorName)
      ) abandonTasks();
    }
  }
}

function send(
  stage: Stage,
  request: StreamsGroupHeartbeatRequest,
): Promise<StreamsGroupHeartbeatResponse> {
  return stage.world.call(async (coordinator) => {
    checkGroup(stage, coordinator);
    const caller = { ...CALLER, apiVersion: 1 };
    return (await coordinator.streams.heartbeat(request, caller)).response;
  });
}

function checkGroup(stage: Stage, coordinator: GroupCoordinator): void {
  const shard = coordinator.shardOf("g");
  const group = shard.state.groups.get("g");
  if (!(group instanceof StreamsGroup)) return;
  stage.groupState = group.stateName;
  checkOneOwner(
    Array.from(
      group.members.values(),
      (member) => ({ ...member, tasks: heldBy(member) }),
    ),
  );
  // A removed thread runs its tasks until its next heartbeat, but cannot commit.
  checkOneOwner(
    stage.threads.filter(({ memberId }) => group.members.has(memberId)),
  );
  const key = taskKey("active", "0");
  for (const { memberId, memberEpoch, tasks } of stage.threads) {
    const member = group.members.get(memberId);
    const by = {
      memberId,
      groupInstanceId: null,
      generationIdOrMemberEpoch: memberEpoch,
      apiVersion: 6,
      isTransactional: true,
    };
    for (const partition of tasks.get(key) ?? []) {
      const code = group.checkCommit(by, shard.now(), [{
        name: SHARED_TOPIC,
        partitions: [{ partition }],
      }]);
      const isOwner = member !== undefined &&
        includes(heldBy(member), key, partition);
      check(
        (code === ErrorCode.NONE) === isOwner,
        `The commit of ${memberId} for task 0_${partition} gets error code ${code}`,
      );
    }
  }
}

function checkOneOwner(holders: readonly Holder[]): void {
  const owners = new Map<string, string>();
  for (const { memberId, processId, tasks } of holders) {
    const claim = (what: string): void => {
      const owner = owners.get(what) ?? memberId;
      check(owner === memberId, `${owner} and ${memberId} both have ${what}`);
      owners.set(what, memberId);
    };
    for (const [key, partitions] of tasks) {
      for (const partition of partitions) {
        const task = `task ${subtopologyOf(key)}_${partition}`;
        claim(`${task} in process ${processId}`);
        if (roleOf(key) === "active") claim(`the active ${task}`);
      }
    }
  }
}

function checkConverged({ threads, groupState }: Stage): void {
  check(groupState === "Stable", `The group is ${groupState}`);
  checkOneOwner(threads);
  const counts = (role: Role): number[] =>
    threads.map(({ tasks }) =>
      taskListsOf(tasks)[`${role}Tasks`].flatMap((ids) => ids.partitions).length
    );
  const [active, standby] = [counts("active"), counts("standby")];
  check(
    sum(active) === 2 * SHARED_PARTITION_COUNT &&
      sum(standby) === SHARED_PARTITION_COUNT &&
      Math.max(...active) - Math.min(...active) <= 1,
    `The threads run ${active} active and ${standby} standby tasks`,
  );
}
