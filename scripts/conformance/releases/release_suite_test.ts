import { deepStrictEqual } from "node:assert/strict";
import { commands } from "../../../commands/mod.ts";
import { releaseRows } from "./release_suite.ts";

/** These contact no broker; those that contact ZooKeeper are in zookeeper_commands.ts. */
const WITHOUT_BROKER =
  /^(coordinator .*|wait coordinator|(broker|cluster) start|cluster init|certs .*|schema .*|config defaults|sql test|streams describe|completion|version)$/;

/** They are for kq's own clusters (scripts/checks/disaster-recovery), or serve what other rows cover. */
// `queue` needs Kafka 4.2: see scripts/conformance/share_groups.
// `backup` runs against Kafka in scripts/kills/backup_kills.ts, and `capture` in scripts/conformance/capture.ts.
const WITHOUT_ROW =
  /^(run|backup .*|capture.*|queue .*|fault .*|console|(registry|rest) start|broker history|cluster (events|recover|verify|repair|losses|claim-store)|kraft .*|log purge|topic undelete|zk secure)$/;

Deno.test("each command that contacts a broker has a row in the table of releases", () => {
  // "acl add; list" stands for two.
  const uses = releaseRows.flatMap(({ feature }) =>
    feature.split("; ").flatMap((use) => [
      `${use} `,
      `${feature.split(" ")[0]} ${use} `,
    ])
  );
  const missing = commands.map(({ name }) => name).filter((name) =>
    !WITHOUT_BROKER.test(name) && !WITHOUT_ROW.test(name) &&
    !uses.some((use) => use.startsWith(`${name} `))
  );
  deepStrictEqual(missing, []);
});
