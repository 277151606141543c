import { deepEqual } from "node:assert/strict";
import { withSites } from "../../testing/fixtures/mirror_world.ts";
import { createAdmin } from "../admin.ts";
import { createInternalTopics } from "./internal_topics.ts";

Deno.test("a rejected topic is created without its tuning settings, but never without the others", () =>
  withSites({}, async ({ a, user }) => {
    const admin = createAdmin(user.host, { "bootstrap.servers": a.bootstrap });
    const results = await createInternalTopics(admin, [
      { name: "accepted", configs: { "segment.bytes": "2097152" } },
      {
        name: "retried",
        configs: { "segment.bytes": "1", "cleanup.policy": "compact" },
      },
      {
        name: "invalid",
        configs: { "segment.bytes": "1", "cleanup.policy": "none" },
      },
      { name: "required", configs: { "segment.ms": "0" } },
    ], (key) => key === "segment.ms");
    admin.close();
    deepEqual(
      results.map(({ error, configs }) =>
        error?.errorName ??
          ["cleanup.policy", "segment.bytes"].map((key) =>
            configs!.find(({ name }) => name === key)!.value
          ).join()
      ),
      [
        "delete,2097152",
        "compact,1073741824",
        "INVALID_CONFIG",
        "INVALID_CONFIG",
      ],
    );
  }));
