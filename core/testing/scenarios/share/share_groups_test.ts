import { equal } from "node:assert/strict";
import { DeadLetterQueue } from "../../../broker/share_partitions/dead_letter_queue.ts";
import { StatePersister } from "../../../broker/share_partitions/state_persister.ts";
import { caseCount } from "../../thoroughness.ts";
import { expectCaught, replace } from "../safeguards.ts";
import { Tenancy } from "../cluster/tenancy.ts";
import { runScenario } from "../scenario.ts";
import { shareScenario } from "./share_groups.ts";

const SEED_COUNT = caseCount(4, 500);

Deno.test(`a share group loses and repeats nothing under faults (${SEED_COUNT} seeds)`, async () => {
  for (let seed = 1; seed <= SEED_COUNT; seed++) {
    const { failure } = await runScenario(shareScenario, seed);
    equal(failure, null, `deno task sim ${seed} share: ${String(failure)}`);
  }
});

Deno.test("the simulation finds a leader that stores only its start offset", () =>
  expectCaught(
    shareScenario,
    /delivered again|has lost delivery count/,
    () =>
      replace(
        StatePersister,
        "write",
        (write) =>
          function (this: StatePersister, key, fields) {
            return write.call(this, key, { ...fields, stateBatches: [] });
          },
      ),
  ));

Deno.test("the simulation finds dead letters that are never written", () =>
  expectCaught(
    shareScenario,
    /is lost/,
    () =>
      replace(
        DeadLetterQueue,
        "write",
        () => (_groupId, _source, ranges) => Promise.resolve(ranges),
      ),
  ));

Deno.test("the simulation finds a tenant that is denied", () =>
  expectCaught(
    shareScenario,
    /Denied User:ANONYMOUS .* on Group/,
    () =>
      replace(Tenancy, "grant", (grant) =>
        function (this: Tenancy, brokers, client, grants) {
          const others = grants.filter(([, type]) =>
            type !== "Group"
          );
          return grant.call(this, brokers, client, others);
        }),
    4,
  ));
