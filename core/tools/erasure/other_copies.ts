// Finds the places outside a topic's replicas that may have its records, and how to clear each.

import type { Admin } from "../../client/admin.ts";
import { commandLine } from "../../platform/base/command_call.ts";
import { offlineBrokers } from "../access/visibility.ts";
import { clusterRegistry } from "../backup/create/location_guard.ts";
import { type CheckResult, runCheck } from "../cli/check_result.ts";
import { ExitCode } from "../cli/exit_code.ts";
import { ExitError } from "../cli/usage_error.ts";
import { hasName } from "../inventory/read_errors.ts";
import { purgeSetAsideLogs } from "../topics/set_aside_logs.ts";

/** Each problem is one line about a copy. */
export function findOtherCopies(
  admin: Admin,
  topic: string,
): Promise<CheckResult[]> {
  return Promise.all([
    runCheck("the trash", () => inTrash(admin)),
    runCheck("the logs that are set aside", () => setAside(admin, topic)),
    runCheck("the backups", () => inBackups(admin)),
  ]);
}

/** Throws the error of a topic's lookup, or a more exact one if the topic is only in the trash. */
export async function rejectIfInTrash(
  admin: Admin,
  topic: string,
  error: Error,
): Promise<never> {
  if (!hasName(error.cause, "UNKNOWN_TOPIC_OR_PARTITION")) throw error;
  const deleted = await admin.listDeletedTopics().catch(() => []);
  if (!deleted.some(({ name }) => name === topic)) throw error;
  const args = [topic];
  throw new ExitError(
    ExitCode.NOT_FOUND,
    `topic ${topic} is in the trash, which still has its records; restore it with ${
      commandLine({ command: "topic undelete", args })
    } and repeat the command, or delete it for good with ${
      commandLine({ command: "topic delete", args, flags: { purge: true } })
    }`,
  );
}

async function inTrash(admin: Admin): Promise<string[]> {
  return (await admin.listDeletedTopics()).map(({ name, topicId: id }) => {
    // A purge by the name would delete a live topic too. A name has at most 249 characters.
    const as = `${name.slice(0, 200)}-${id}`;
    return `the deleted topic ${name} in the trash was not searched; if it may have the records, delete it for good with ${
      commandLine({
        command: "topic undelete",
        args: [name],
        flags: { id, as, "allow-partial": true },
      })
    } && ${
      commandLine({
        command: "topic delete",
        args: [as],
        flags: { purge: true },
      })
    }`;
  });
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
  // A backup that is kept for any deleted topic has the records of all other topics too.
  return claims.records.map(({ url }) =>
    `the backups in ${url} may have the records; replace them all, also those of deleted topics, with ${
      commandLine({ command: "backup create", flags: { to: url, full: true } })
    } && ${
      commandLine({
        command: "backup prune",
        flags: { from: url, "keep-last": "1", "forget-topic": ".*" },
      })
    }`
  );
}
