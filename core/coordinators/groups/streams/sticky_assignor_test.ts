import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { SimRandom } from "../../../testing/sim/random.ts";
import { type Assignment, NOTHING } from "../reconciliation/assignment.ts";
import { type AssignorMember, assignTasks } from "./sticky_assignor.ts";
import { type Role, taskListsOf } from "./tasks.ts";

type Targets = ReadonlyMap<string, Assignment>;

/** The first letter of a member id is its process. */
function membersOf(
  ids: readonly string[],
  previous: Targets = new Map(),
): AssignorMember[] {
  return ids.map((memberId) => ({
    memberId,
    processId: memberId[0],
    racks: [],
    previous: previous.get(memberId) ?? NOTHING,
    taskOffsets: [],
  }));
}

function assign(
  members: readonly AssignorMember[],
  taskCount: number,
  standbyCount = 0,
): Targets {
  return assignTasks({
    members,
    standbyCount,
    subtopologies: [{ subtopologyId: "0", taskCount, isStateful: true }],
  });
}

function namesOf(targets: Targets, memberId: string, role: Role): string[] {
  return taskListsOf(targets.get(memberId)!)[`${role}Tasks`].flatMap((
    { subtopologyId, partitions },
  ) => partitions.map((each) => `${subtopologyId}_${each}`));
}

Deno.test("every assignment is complete, balanced and stable, and no process has a task twice", () => {
  const random = new SimRandom(1071);
  let targets: Targets = new Map();
  for (let round = 0; round < 500; round++) {
    const ids = [
      "a1",
      ...["a2", "a3", "b1", "b2", "c1", "d1"].filter(() => random.chance(0.6)),
    ];
    const [statelessCount, statefulCount, standbyCount] = [12, 12, 3].map((
      limit,
    ) => random.below(limit));
    const run = (): Targets =>
      assignTasks({
        members: membersOf(ids, targets),
        standbyCount,
        subtopologies: [
          { subtopologyId: "0", taskCount: statelessCount, isStateful: false },
          { subtopologyId: "1", taskCount: statefulCount, isStateful: true },
        ],
      });
    targets = run();
    const active = ids.map((id) => namesOf(targets, id, "active"));
    const standby = ids.map((id) => namesOf(targets, id, "standby"));
    equal(active.flat().length, statelessCount + statefulCount);
    equal(new Set(active.flat()).size, active.flat().length);
    const processCount = new Set(ids.map((id) => id[0])).size;
    equal(
      standby.flat().length,
      statefulCount * Math.min(standbyCount, processCount - 1),
    );
    const held = ids.flatMap((id, i) =>
      [...active[i], ...standby[i]].map((task) => id[0] + task)
    );
    equal(new Set(held).size, held.length);
    for (const prefix of ["", "1_"]) {
      const loads = active.map((tasks) =>
        tasks.filter((task) => task.startsWith(prefix)).length
      );
      ok(Math.max(...loads) - Math.min(...loads) <= 1, `${loads}`);
    }
    const again = run();
    deepEqual(ids.map((id) => namesOf(again, id, "active")), active);
  }
});

Deno.test("a new member takes only its share", () => {
  const targets = assign(
    membersOf(["a", "b", "c"], assign(membersOf(["a", "b"]), 6)),
    6,
  );
  deepEqual(
    ["a", "b", "c"].map((id) => namesOf(targets, id, "active").join()),
    ["0_0,0_2", "0_1,0_3", "0_4,0_5"],
  );
});

Deno.test("the tasks of a failed member go to their standbys", () => {
  const ids = ["a", "b", "c"];
  for (const taskCount of [3, 6, 12]) {
    const before = assign(membersOf(ids), taskCount, 1);
    for (const failed of ids) {
      const after = assign(
        membersOf(ids.filter((id) => id !== failed), before),
        taskCount,
        1,
      );
      for (const id of after.keys()) {
        const withState = [
          ...namesOf(before, id, "active"),
          ...namesOf(before, id, "standby"),
        ];
        deepEqual(
          namesOf(after, id, "active").filter((task) =>
            !withState.includes(task)
          ),
          [],
        );
      }
    }
  }
});

Deno.test("after a restart, a task goes to the process that reports its state", () => {
  const [a, b] = membersOf(["a", "b"]);
  const taskOffsets = [{ subtopologyId: "0", partition: 0, offset: 7 }];
  deepEqual(namesOf(assign([a, { ...b, taskOffsets }], 2), "b", "active"), [
    "0_0",
  ]);
});

Deno.test("a standby is in another rack than the active task", () => {
  const members = membersOf(["a", "b", "c", "d"]).map((each, i) => ({
    ...each,
    racks: [i < 2 ? "east" : "west"],
  }));
  const targets = assign(members, 8, 1);
  const rackOf = (task: string, role: Role): string =>
    members.find(({ memberId }) =>
      namesOf(targets, memberId, role).includes(task)
    )!.racks[0];
  for (let i = 0; i < 8; i++) {
    notEqual(rackOf(`0_${i}`, "active"), rackOf(`0_${i}`, "standby"));
  }
});

Deno.test("after a restart with local state, each subtopology is spread over the threads", () => {
  for (
    const ids of [["a1", "a2"], ["a1", "a2", "a3"], ["a1", "a2", "b1", "b2"]]
  ) {
    for (const counts of [[6, 6], [6, 6, 6], [5, 2, 7], [4, 12]]) {
      const subtopologies = counts.map((taskCount, id) => ({
        subtopologyId: `${id}`,
        taskCount,
        isStateful: true,
      }));
      const input = { subtopologies, standbyCount: 0 };
      const before = assignTasks({ ...input, members: membersOf(ids) });
      const members = membersOf(ids).map((member) => ({
        ...member,
        taskOffsets: namesOf(before, member.memberId, "active").map((name) => ({
          subtopologyId: name[0],
          partition: Number(name.slice(2)),
          offset: 1,
        })),
      }));
      const after = assignTasks({ ...input, members });
      for (const { subtopologyId } of subtopologies) {
        const loads = ids.map((id) =>
          namesOf(after, id, "active").filter((name) =>
            name[0] === subtopologyId
          ).length
        );
        ok(Math.max(...loads) - Math.min(...loads) <= 1, `${counts}: ${loads}`);
      }
    }
  }
});
