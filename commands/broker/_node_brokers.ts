// Extends the ids that the `kq broker` commands get to whole nodes (`brokers.per.machine`).

import { BROKER_ID_STEP } from "../../core/platform/config/broker/machine_brokers.ts";
import type { CommandContext } from "../../core/tools/cli/command.ts";
import {
  isOnline,
  knownBrokers,
  type Placement,
} from "../../core/tools/reassignment/placement.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import { ExitError } from "../../core/tools/cli/usage_error.ts";

export const brokersArgument = {
  name: "ID",
  flag: "broker-id",
  doc:
    "A broker id, or a comma-separated list; a node's id includes its further brokers",
} as const;

/** `withFurtherBrokers` for brokers that must be online, be in maintenance or have replicas. @throws {ExitError} */
export function existingBrokers(
  context: CommandContext,
  placement: Placement,
  ids: readonly number[],
): number[] {
  const known = [
    ...placement.maintenance.ids,
    ...knownBrokers(placement),
  ];
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) {
    return withFurtherBrokers(context, placement, ids, known);
  }
  throw new ExitError(
    ExitCode.NOT_FOUND,
    `broker ${unknown} is not running and has no replicas (see kq broker list)`,
  );
}

/** `withFurtherBrokers` for brokers that are to get replicas. @throws {ExitError} Unless they are online. */
export function runningBrokers(
  context: CommandContext,
  placement: Placement,
  named: readonly number[],
): number[] {
  const ids = withFurtherBrokers(
    context,
    placement,
    named,
    placement.brokers.map(({ id }) => id),
  );
  for (const id of ids) {
    if (!isOnline(placement, id)) {
      throw new ExitError(
        ExitCode.NOT_FOUND,
        `broker ${id} is not running: start it first with kq broker start, and wait until kq broker list shows it`,
      );
    }
    if (placement.statuses.some((each) => each.id === id && each.isCordoned)) {
      throw new ExitError(
        ExitCode.FAILED,
        `broker ${id} cannot take replicas: remove one of its log directories from cordoned.log.dirs first`,
      );
    }
  }
  return ids;
}

/**
 * A node's id also stands for its further brokers. A further broker's id stands only for
 * itself, so that it can be emptied before `brokers.per.machine` is lowered.
 *
 * @param candidates The brokers that may be added.
 */
export function withFurtherBrokers(
  { note }: Pick<CommandContext, "note">,
  { brokers, unreported }: Pick<Placement, "brokers" | "unreported">,
  ids: readonly number[],
  candidates: readonly number[],
): number[] {
  const nodeOf = new Map(brokers.map(({ id, node }) => [id, node]));
  const further = [...new Set(candidates)].filter((id) => {
    const nodeId = id % BROKER_ID_STEP;
    if (ids.includes(id) || !ids.includes(nodeId)) return false;
    // Without the addresses of both, only the id shows where an offline broker belongs.
    return nodeOf.has(id) && nodeOf.has(nodeId)
      ? nodeOf.get(id) === nodeOf.get(nodeId)
      : !nodeOf.has(id) || unreported.includes(id);
  }).sort((a, b) => a - b);
  for (const id of further) {
    note(
      `including broker ${id}, which belongs to node ${id % BROKER_ID_STEP}`,
    );
  }
  return [...ids, ...further];
}
