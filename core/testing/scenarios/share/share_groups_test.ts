import { equal, match } from "node:assert/strict";
import { DeadLetterQueue } from "../../../broker/share_partitions/dead_letter_queue.ts";
import { StatePersister } from "../../../broker/share_partitions/state_persister.ts";
import { caseCount } from "../../thoroughness.ts";
import { Tenancy } from "../cluster/tenancy.ts";
import { runScenario } from "../scenario.ts";
import { shareScenario } from "./share_groups.ts";

const SEED_COUNT = caseCount(4, 500);
/** An injected bug must be detected within this many seeds. */
const PLANT_SEEDS_MAX = 20;

/** The first failure within a number of seeds. */
async function firstFailure(seedCount: number): Promise<string> {
  for (let seed = 1; seed <= seedCount; seed++) {
    const { failure } = await runScenario(shareScenario, seed);
    if (failure !== null) {
      return `deno task sim ${seed} share: ${String(failure)}`;
    }
  }
  return "";
}

async function failureWith<T, K extends keyof T>(
  prototype: T,
  name: K,
  planted: T[K],
): Promise<string> {
  const original = prototype[name];
  prototype[name] = planted;
  try {
    return await firstFailure(PLANT_SEEDS_MAX);
  } finally {
    prototype[name] = original;
  }
}

Deno.test(`a share group loses and repeats nothing under faults (${SEED_COUNT} seeds)`, async () => {
  equal(await firstFailure(SEED_COUNT), "");
});

Deno.test("the simulation finds a leader that stores only its start offset", async () => {
  const { write } = StatePersister.prototype;
  const failure = await failureWith(
    StatePersister.prototype,
    "write",
    function (this: StatePersister, key, fields) {
      return write.call(this, key, { ...fields, stateBatches: [] });
    },
  );
  match(failure, /delivered again|has lost delivery count/);
});

Deno.test("the simulation finds dead letters that are never written", async () => {
  match(
    await failureWith(
      DeadLetterQueue.prototype,
      "write",
      (_groupId, _source, ranges) => Promise.resolve(ranges),
    ),
    /is lost/,
  );
});

Deno.test("the simulation finds a tenant that is denied", async () => {
  const { grant } = Tenancy.prototype;
  Tenancy.prototype.grant = function (brokers, client, grants) {
    const others = grants.filter(([, type]) => type !== "Group");
    return grant.call(this, brokers, client, others);
  };
  const { failure } = await runScenario(shareScenario, 4)
    .finally(() => Tenancy.prototype.grant = grant);
  match(String(failure), /Denied User:ANONYMOUS .* on Group/);
});
