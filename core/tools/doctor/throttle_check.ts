// The check of kq doctor for replication throttles that throttle nothing.
//
// A topic whose list is `*` is throttled on purpose, and needs the brokers' rates.

import { ConfigSource } from "../../client/admin/types.ts";
import {
  entriesOf,
  rateKey,
  replicasKey,
  SIDES,
} from "../../replication/controller/reassignment/decide_throttle.ts";
import { hiddenByAcls } from "../access/visibility.ts";
import {
  type Check,
  commandOn,
  type Finding,
  type Findings,
  ofEach,
} from "./check.ts";
import type { ExaminedCluster } from "./examined_cluster.ts";

export const throttleCheck: Check = {
  name: "throttles",
  isAdvisory: true,
  ofCluster: idleThrottles,
};

async function idleThrottles(cluster: ExaminedCluster): Promise<Findings> {
  const findings: Finding[] = [];
  const throttling = new Set<number>();
  for (const { name, partitions } of cluster.topics) {
    const texts = await cluster.topicTexts(name);
    const keys = SIDES.map(replicasKey).filter((key) => texts.get(key));
    if (keys.length === 0) continue;
    const entries = keys.flatMap((key) => entriesOf(texts.get(key)!));
    const listed = new Set(entries.map((entry) => entry.split(":")[0]));
    const isInUse = listed.has("*") ||
      partitions.some(({ partition, isr, replicas }) =>
        listed.has(`${partition}`) && isr.length < replicas.length
      );
    if (isInUse) {
      for (const id of partitions.flatMap(({ replicas }) => replicas)) {
        throttling.add(id);
      }
      continue;
    }
    findings.push({
      what:
        `topic ${name} has a replication throttle, but its throttled partitions are in sync`,
      why: "a replica that falls behind later catches up slowly, or never",
      mend: `${commandOn("kq config unset topic", name)} ${keys.join(" ")}`,
    });
  }
  const idle = cluster.brokers.filter(({ id }) => !throttling.has(id));
  return [
    ...findings,
    ...await ofEach(idle, ({ id }) => idleRates(cluster, id)),
  ];
}

async function idleRates(
  cluster: ExaminedCluster,
  id: number,
): Promise<Findings> {
  const keys = (await cluster.brokerEntries(id))
    .filter(({ name, source }) =>
      source === ConfigSource.dynamicBroker && SIDES.map(rateKey).includes(name)
    )
    .map(({ name }) => name);
  // A hidden topic may use the rate.
  if (
    keys.length === 0 || await hiddenByAcls(cluster.admin, "topics") !== null
  ) return [];
  return [{
    what: `broker ${id} has a replication throttle rate that throttles nothing`,
    why: "it will limit any replica that a topic lists as throttled",
    mend: `kq config unset broker ${id} ${keys.join(" ")}`,
  }];
}
