// ASSERT TOPIC and ASSERT SCHEMA: wait until something exists, or no longer exists.

import { type Clock, sleep } from "../../../platform/host/host.ts";
import { checkProperties } from "../plan/properties.ts";
import type { Registry } from "../../schemas/registry/registry.ts";
import type { StatementOf } from "../text/syntax.ts";
import type { SqlCluster } from "./cluster.ts";
import { shapeMisfit } from "./source_topics.ts";

const DEFAULT_TIMEOUT_MS = 1000;
const LOOK_MS = 100;

export class AssertionFailure extends Error {
  override readonly name = "AssertionFailure";
}

/** @throws {AssertionFailure} If it does not come true in time. */
export async function awaitAssertion(
  statement: StatementOf<"assertTopic" | "assertSchema">,
  { cluster, registry, clock, end }: {
    readonly cluster: SqlCluster;
    readonly registry: Registry;
    readonly clock: Clock;
    readonly end: AbortSignal;
  },
): Promise<void> {
  const lastMs = clock.monotonicMs() +
    (statement.timeoutMs ?? DEFAULT_TIMEOUT_MS);
  while (true) {
    const reason = statement.kind === "assertTopic"
      ? await whyNotTopic(statement, cluster)
      : await whyNotSchema(statement, registry);
    if (reason === null) return;
    if (clock.monotonicMs() >= lastMs || end.aborted) {
      throw new AssertionFailure(reason);
    }
    await sleep(clock, LOOK_MS);
  }
}

async function whyNotTopic(
  { topic, exists, properties, at }: StatementOf<"assertTopic">,
  cluster: SqlCluster,
): Promise<string | null> {
  const { number } = checkProperties(properties, "create", at);
  const found = (await cluster.list()).find(({ name }) => name === topic);
  if (found === undefined) return exists ? `there is no topic ${topic}` : null;
  return exists
    ? shapeMisfit(found, number("PARTITIONS"), number("REPLICAS"))
    : `there is a topic ${topic}`;
}

async function whyNotSchema(
  { subject, id, exists }: StatementOf<"assertSchema">,
  registry: Registry,
): Promise<string | null> {
  const isThere = subject === null
    ? await registry.byId(id!) !== null
    : (await registry.ids(subject)).some((own) => id === null || own === id);
  if (isThere === exists) return null;
  return `the registry has ${isThere ? "a" : "no"} schema ${
    [id, subject].filter((part) => part !== null).join(" of ")
  }`;
}
