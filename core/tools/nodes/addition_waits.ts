// What a kq cluster does by itself for an added node: the controller replicates the internal topics
// to it, and a node whose removal has ended becomes a voter again.

import type { Admin } from "../../client/admin.ts";
import { listItems } from "../../client/admin/legacy_alter_configs.ts";
import { ConfigResourceType } from "../../client/admin/types.ts";
import { sleep } from "../../platform/host/host.ts";
import { mbeansOf } from "../brokers/broker_metrics.ts";
import type { CommandContext } from "../cli/command.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { nameList } from "../cli/item_errors.ts";
import { ExitError } from "../cli/usage_error.ts";
import { readVoters } from "../health/quorum_health.ts";
import { ifAvailable } from "../topics/replica_status.ts";

const POLL_MS = 500;
/** The cluster starts both jobs within seconds, unless something else is wrong. */
const START_MAX_MS = 15_000;

/**
 * The internal topics that the controller has yet to replicate to more nodes; none on Apache Kafka.
 *
 * @param id An added broker, which is the first to know that it is registered.
 * @param isReopened Whether its marks were just cleared, which it learns a moment later.
 */
export async function readGrowingTopics(
  admin: Admin,
  id: number,
  isReopened: boolean = false,
): Promise<Set<string>> {
  const deadlineMs = admin.cluster.deadline(START_MAX_MS);
  for (let attempt = 1;; attempt++) {
    const { mbeans } = await mbeansOf(admin, id, ["kq:type=Availability"]);
    const itemsOf = (name: string): string[] =>
      mbeans.flatMap(({ attributes }) =>
        listItems(`${attributes[name] ?? ""}`)
      );
    const isBehind = isReopened &&
      ["RemovedBrokers", "DrainedBrokers"].flatMap(itemsOf).includes(`${id}`);
    if (!isBehind || !await admin.cluster.pause(attempt, deadlineMs)) {
      return new Set(itemsOf("GrowingTopics"));
    }
  }
}

/** Waits as long as the controller is replicating internal topics between online brokers. @throws {ExitError} If it is interrupted. */
export async function awaitGrowth(
  { host: { clock }, note, interrupted }: CommandContext,
  admin: Admin,
  id: number,
): Promise<void> {
  let activeMs = clock.monotonicMs();
  for (let isFirst = true; !interrupted.aborted; isFirst = false) {
    const growing = await readGrowingTopics(admin, id);
    if (growing.size === 0) return;
    const names = nameList([...growing]);
    if (isFirst) note(`waiting until the controller has replicated ${names}`);
    const [moving, { nodes }] = await Promise.all([
      admin.listPartitionReassignments(),
      admin.describeCluster(),
    ]);
    const online = new Set(nodes.map(({ id }) => id));
    if (
      moving.some(({ topic, replicas }) =>
        growing.has(topic) && replicas.every((id) => online.has(id))
      )
    ) {
      activeMs = clock.monotonicMs();
    } else if (clock.monotonicMs() - activeMs > START_MAX_MS) {
      return note(
        `warning: the controller cannot replicate ${names} now, and continues later; see kq cluster health`,
      );
    }
    await sleep(clock, POLL_MS);
  }
  throw new ExitError(ExitCode.INTERRUPTED);
}

/** Waits for a node that rejoins the quorum by itself. @returns What the operator has to do otherwise, or `null`. */
export async function awaitVoter(
  admin: Admin,
  id: number,
): Promise<string | null> {
  const keys = ["process.roles", "controller.quorum.auto.join.enable"];
  const [{ entries, error }] = await admin.describeConfigs([{
    type: ConfigResourceType.broker,
    name: `${id}`,
  }], { keys });
  const [roles, joins] = keys.map((key) =>
    entries.find(({ name }) => name === key)?.value
  );
  if (error === null && !roles?.includes("controller")) return null;
  const deadlineMs = admin.cluster.deadline(START_MAX_MS);
  for (let attempt = 1;; attempt++) {
    const voters = await ifAvailable(readVoters(admin));
    if (voters.some((voter) => voter.id === id)) return null;
    if (joins === "true" && await admin.cluster.pause(attempt, deadlineMs)) {
      continue;
    }
    return `node ${id} is not a voter of the metadata quorum; if it was one, ${
      joins === "true"
        ? "restart it"
        : "run kafka-metadata-quorum.sh add-controller on it"
    }`;
  }
}
