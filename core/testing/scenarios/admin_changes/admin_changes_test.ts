import { deepEqual, equal } from "node:assert/strict";
import { MetadataCatchUp } from "../../../broker/dispatch/catch_up.ts";
import { CHANGING_APIS } from "../../../broker/dispatch/changing_apis.ts";
import { servedApis } from "../../../broker/features/mod.ts";
import { apiByKey } from "../../../platform/wire/kafka/api_keys.ts";
import { expectCaught, replace } from "../safeguards.ts";
import { runScenario } from "../scenario.ts";
import { scenarioOf } from "./admin_changes.ts";
import { CASES } from "./cases.ts";

const ZOOKEEPER_SEED = 3;

function namesOf(keys: readonly number[]): string[] {
  return keys.map((key) => apiByKey(key)!.name).sort();
}

Deno.test("every changing API has a handler in core/broker/handlers/apis.ts or in a feature", () => {
  const served = new Set(servedApis.map(({ key }) => key));
  deepEqual(
    namesOf([...CHANGING_APIS.keys()].filter((key) => !served.has(key))),
    [],
  );
});

Deno.test("every API that catches up has a case in cases.ts", () => {
  const cases: string[] = CASES.map(({ api }) => api).sort();
  const expected = namesOf(
    [...CHANGING_APIS].filter(([, rule]) => rule !== "none").map(([key]) =>
      key
    ),
  );
  // Node shortens a long list, which would hide the missing name.
  deepEqual(expected.filter((name) => !cases.includes(name)), []);
  deepEqual(cases, expected);
});

const ACL_CASES = CASES.filter(({ subject }) => subject === "acl");

Deno.test("ACL changes agree with the model in ZooKeeper mode", async () => {
  equal(
    (await runScenario(scenarioOf(ACL_CASES), ZOOKEEPER_SEED)).failure,
    null,
  );
});

const decideAtOnce = () => replace(MetadataCatchUp, "wrap", () => (api) => api);

for (
  const [mode, seed] of [["KRaft", 1], ["ZooKeeper", ZOOKEEPER_SEED]] as const
) {
  Deno.test(`the scenario catches an ACL change that a lagging broker loses, in ${mode} mode`, () =>
    expectCaught(
      scenarioOf([...ACL_CASES, ...ACL_CASES], { changesPermissions: false }),
      /DeleteAcls .*"matchingAcls":\[\].* unlike the model|After CreateAcls, broker/,
      decideAtOnce,
      seed,
    ));
}

Deno.test("the scenario catches a permission that is checked against lagging ACLs", () =>
  expectCaught(
    scenarioOf(CASES.filter(({ subject }) => !subject)),
    /but the model (denies|allows) it/,
    decideAtOnce,
  ));
