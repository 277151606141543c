// kq streams status

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  connectionFlags,
  outputFlags,
} from "../../core/tools/cli/args/flags.ts";
import { printRows, type Row } from "../../core/tools/cli/formats/rows.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";
import type { Admin } from "../../core/client/admin.ts";
import {
  partitionKey,
  type TopicPartition,
} from "../../core/client/metadata.ts";
import {
  type ApplicationMember,
  applicationStatus,
} from "../../core/processing/streams/runtime/application.ts";
import { OffsetSum } from "../../core/processing/streams/runtime/assignment/group_messages.ts";
import {
  compareTasks,
  partsOf,
  type TaskName,
} from "../../core/processing/streams/runtime/task_name.ts";
import { withAdmin } from "../../core/tools/connection/connect.ts";
import { groupLags } from "../../core/tools/groups/group_lags.ts";
import { findStreamsGroup } from "./_streams_group.ts";
import { sum } from "../../core/platform/base/sum.ts";
import type { GroupMemberDescription } from "../../core/client/admin/types.ts";

export default command({
  details: `
    Prints a row for each active task and standby replica. A task's lag is the number of uncommitted
    records in its partitions; a standby's lag is as of the last rebalance.`,
  args: [{ name: "APP", doc: "The application id" }],
  flags: { ...outputFlags, ...connectionFlags },
  permissions: {
    needs: "Describe Group",
    note: "Describe on the topics for the lag",
  },
  examples: ["kq streams status words", "kq streams status words -o json"],
  run: (context, { flags, args: [application] }) =>
    withAdmin(context, flags, async (admin) => {
      const { state, members } = await applicationStatus(admin, application);
      // Nothing is reported during a rebalance, and Kafka 2.3 reports only the
      // assignments.
      const others = members.filter(({ info, assignment }) =>
        state === "Stable" && info === null && assignment === null
      );
      const streamsGroup = state === "Dead"
        ? await findStreamsGroup(admin, application)
        : null;
      if ((state === "Dead" && streamsGroup === null) || others.length > 0) {
        throw new ExitError(
          ExitCode.FAILED,
          others.length > 0
            ? `${application} is a consumer group, not a stream application`
            : `application ${application} does not exist on this cluster`,
        );
      }
      const lags = await lagsOf(admin, application);
      const rows = streamsGroup?.members.flatMap((member) =>
        streamsRowsOf(member, lags)
      ) ?? members.flatMap((member) =>
        rowsOf(member, lags)
      );
      await printRows(context.out, flags.output, {
        columns: [
          { field: "task" },
          { field: "role" },
          { field: "instance" },
          { field: "host" },
          { field: "lag" },
          { field: "endpoint", wide: true },
          { field: "partitions", wide: true },
        ],
        nameField: "task",
        rows: rows.sort((a, b) =>
          compareTasks(a.task as TaskName, b.task as TaskName)
        ),
      });
      const group = streamsGroup ?? { state, members };
      if (group.members.length === 0) {
        context.note(
          `no instance of ${application} is running (${group.state})`,
        );
      } else if (group.state === "NotReady") {
        context.note(
          `${application} waits for topics that are missing or have the wrong number of partitions; its log names them`,
        );
      }
    }),
});

/** By `partitionKey`; unknown lags are left out. */
async function lagsOf(
  admin: Admin,
  application: string,
): Promise<Map<string, number>> {
  const [found] = await groupLags(admin, [application]);
  if (found.error !== null) return new Map();
  return new Map(
    found.partitions.flatMap((place) =>
      place.lag === null ? [] : [[partitionKey(place), Number(place.lag)]]
    ),
  );
}

/** `null` if the lag of one partition is unknown. */
function taskLag(
  partitions: readonly TopicPartition[],
  lags: ReadonlyMap<string, number>,
): number | null {
  const known = partitions.flatMap((each) =>
    lags.get(partitionKey(each)) ?? []
  );
  return known.length === partitions.length ? sum(known) : null;
}

function streamsRowsOf(
  { tasks = [], instanceId, memberId, host, endpoint = null }:
    GroupMemberDescription,
  lags: ReadonlyMap<string, number>,
): Row[] {
  return tasks.map(({ task, role, partitions }) => ({
    task,
    role,
    instance: instanceId ?? memberId,
    host,
    endpoint,
    lag: role === "active" ? taskLag(partitions, lags) : null,
    partitions: partitions.map(partitionKey),
  }));
}

function rowsOf(
  member: ApplicationMember,
  lags: ReadonlyMap<string, number>,
): Row[] {
  const { assignment, info, host, memberId, instanceId } = member;
  if (assignment === null) return [];
  const common = {
    instance: instanceId ?? memberId,
    host,
    endpoint: info?.endpoint || null,
  };
  const active = [...new Set(assignment.active)].map((task) => {
    const { partition } = partsOf(task);
    const places = member.partitions.filter((place, index) =>
      assignment.active[index] === task && place.partition === partition
    );
    return {
      task,
      role: "active",
      ...common,
      lag: taskLag(places, lags),
      partitions: places.map(partitionKey),
    };
  });
  const standby = [...assignment.standby].map(([task, places]) => {
    const offsets = info?.offsetSums.get(task) ?? 0;
    return {
      task,
      role: "standby",
      ...common,
      lag: null,
      restored: offsets === OffsetSum.running ? null : offsets,
      partitions: places.map(partitionKey),
    };
  });
  return [...active, ...standby];
}
