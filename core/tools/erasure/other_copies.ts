// Finds the places outside a topic's replicas that may have its records, and how to clear each.

import type { Admin } from "../../client/admin.ts";
import { commandLine } from "../../platform/base/command_call.ts";
import { offlineBrokers } from "../access/visibility.ts";
import { clusterRegistry } from "../backup/create/location_guard.ts";
import { type CheckResult, runCheck } from "../cli/check_result.ts";
import { purgeSetAsideLogs } from "../topics/set_aside_logs.ts";

/** Each problem is one line about a copy. */
export function findOtherCopies(
  admin: Admin,
  topic: string,
): Promise<CheckResult[]> {
  return Promise.all([
    runCheck("the trash", () => inTrash(admin, topic)),
    runCheck("the logs that are set aside", () => setAside(admin, topic)),
    runCheck("the backups", () => inBackups(admin)),
  ]);
}

async function inTrash(admin: Admin, topic: string): Promise<string[]> {
  const deleted = await admin.listDeletedTopics();
  if (!deleted.some(({ name }) => name === topic)) return [];
  // A purge by the name would delete the live topic too.
  const old = `${topic}-old`;
  return [
    `the trash has an earlier topic ${topic}; delete it with ${
      commandLine({
        command: "topic undelete",
        args: [topic],
        flags: { as: old },
      })
    } && ${
      commandLine({
        command: "topic delete",
        args: [old],
        flags: { purge: true },
      })
    }`,
  ];
}

async function setAside(admin: Admin, topic: string): Promise<string[]> {
  const { nodes } = await admin.describeCluster();
  const request = { topics: [topic], folders: [], validateOnly: true };
  const lines = await Promise.all(
    nodes.map(async ({ id }) =>
      (await purgeSetAsideLogs(admin, id, request)).map(({ folder }) =>
        `broker ${id} has set aside ${folder}; delete it with ${
          commandLine({ command: "log purge", args: [topic] })
        }`
      )
    ),
  );
  const offline = await offlineBrokers(admin);
  if (offline !== null && lines.flat().length === 0) throw new Error(offline);
  return lines.flat();
}

async function inBackups(admin: Admin): Promise<string[]> {
  const claims = await clusterRegistry(admin).read();
  if (claims === null) {
    throw new Error("this user needs Describe on the cluster");
  }
  return claims.records.map(({ url }) =>
    `the backups in ${url} may have the records; replace them all with ${
      commandLine({ command: "backup create", flags: { to: url, full: true } })
    } && ${
      commandLine({
        command: "backup prune",
        flags: { from: url, "keep-last": "1" },
      })
    }`
  );
}
