// Quotas that would limit no client.

import { deepEqual, equal, match } from "node:assert/strict";
import { withSites } from "../../testing/fixtures/mirror_world.ts";

Deno.test("a quota for a wildcard or an ACL principal is rejected", () =>
  withSites({}, async ({ a }) => {
    const cases = [["*", /not a wildcard/], ["team-*", /not a wildcard/], [
      "User:alice",
      /write "alice"/,
    ]] as const;
    for (const [user, error] of cases) {
      const results = [
        await a.attempt(`quota set --user ${user} produce=1MB/s`),
        await a.attempt(
          "apply -",
          `quotas: [{user: "${user}", producer_byte_rate: 1}]`,
        ),
      ];
      for (const { exitCode, stderr } of results) {
        equal(exitCode, 2, user);
        match(stderr, error);
      }
    }
    deepEqual(await a.kq("quota list -o name"), []);
  }));
