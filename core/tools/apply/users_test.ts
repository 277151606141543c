// Which credentials of an existing user `kq apply` changes.

import { deepEqual } from "node:assert/strict";
import { parseDefinition } from "./definition.ts";
import { plan, type PlanOptions } from "./plan.ts";

/** The plan for a user that has only SCRAM-SHA-512, with 8192 iterations. */
async function steps(fields: string, options: PlanOptions): Promise<string[]> {
  const file = await parseDefinition(
    `users: [{name: a, password: {env: P}, ${fields}}]`,
    "f",
  );
  return plan(file, {
    topics: new Map(),
    groups: new Map(),
    users: [{
      name: "a",
      credentials: [{ mechanism: "SCRAM-SHA-512", iterations: 8192 }],
    }],
    acls: [],
    quotas: [],
  }, options).flatMap(({ step }) =>
    "user" in step
      ? step.user.credentials.map((each) =>
        `${step.type} ${each.mechanism} ${each.iterations}`
      )
      : []
  );
}

Deno.test("adding a mechanism keeps the existing password", async () => {
  deepEqual(await steps("", {}), ["setUser SCRAM-SHA-256 4096"]);
});

Deno.test("--update-passwords leaves no mechanism with the old password", async () => {
  const fields = "mechanisms: SCRAM-SHA-256";
  deepEqual(await steps(fields, { updatePasswords: true }), [
    "setUser SCRAM-SHA-256 4096",
    "setUser SCRAM-SHA-512 8192",
  ]);
  deepEqual(await steps(fields, { updatePasswords: true, prune: true }), [
    "setUser SCRAM-SHA-256 4096",
    "deleteUser SCRAM-SHA-512 8192",
  ]);
});

Deno.test("--update-passwords changes the iteration count only if the file has one", async () => {
  const fields = "mechanisms: SCRAM-SHA-512";
  const options = { updatePasswords: true };
  deepEqual(await steps(fields, options), ["setUser SCRAM-SHA-512 8192"]);
  deepEqual(await steps(`${fields}, iterations: 4096`, options), [
    "setUser SCRAM-SHA-512 4096",
  ]);
});
