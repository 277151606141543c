// Finds the backup locations of a cluster that may have the records of an erasure.

import type { Admin } from "../../client/admin.ts";
import { asError } from "../../client/client_error.ts";
import { commandLine } from "../../platform/base/command_call.ts";
import { clusterRegistry } from "../backup/create/location_guard.ts";
import { WrongKeyError } from "../backup/errors.ts";
import type { TopicState } from "../backup/format/manifest.ts";
import type { Repository } from "../backup/format/repository.ts";
import { withLocation } from "../backup/location.ts";
import { bestEffort } from "../change/best_effort.ts";
import type { CommandContext } from "../cli/command.ts";
import { mayBeSameTopic } from "../transfer/topic_identity.ts";
import type { TopicErasure } from "./topic_erasure.ts";

/** `earlier` is a deleted topic of the same name, whose last backup pruning keeps. */
type Finding = "none" | "current" | "earlier";

/** One line for each location. */
export async function inBackups(
  context: CommandContext,
  admin: Admin,
  topics: readonly TopicErasure[],
): Promise<string[]> {
  const claims = await clusterRegistry(admin).read();
  if (claims === null) {
    throw new Error("this user needs Describe on the cluster");
  }
  const lines = await Promise.all(claims.records.map(async ({ url }) => {
    const finding = await bestEffort(admin, () =>
      withLocation(
        context,
        ["--from", url],
        { "key-file": undefined },
        (repository) => search(repository, topics),
      ));
    if (finding === "none") return [];
    const needsKey = finding instanceof WrongKeyError;
    const state = needsKey
      ? "cannot be read with the current KQ_BACKUP_KEY_FILE, and may have"
      : finding instanceof Error
      ? `cannot be read here (${asError(finding).message}), and may have`
      : "may have";
    // A backup that is kept for any deleted topic has the records of all other topics too.
    const forgets = finding === "earlier" && ".*";
    return `the backups in ${url} ${state} the records; afterwards, ${
      needsKey ? "set that variable as for your backups, and " : ""
    }replace them with ${
      commandLine({ command: "backup create", flags: { to: url } })
    } && ${
      commandLine({
        command: "backup prune",
        flags: { from: url, "keep-last": "1", "forget-topic": forgets },
      })
    }`;
  }));
  return lines.flat();
}

async function search(
  repository: Repository,
  topics: readonly TopicErasure[],
): Promise<Finding> {
  const ids = await repository.listBackups();
  // The cluster has written here, so this is another machine's folder of the same name.
  if (ids.length === 0) throw new Error("it has no backup");
  let finding: Finding = "none";
  for (const id of ids) {
    for (const stored of (await repository.readManifest(id)).topics) {
      const erasure = topics.find(({ topic }) => topic === stored.name);
      if (erasure === undefined) continue;
      if (!mayBeSameTopic(stored.topicId, erasure.topicId!)) return "earlier";
      if (mayHave(stored, erasure)) finding = "current";
    }
  }
  return finding;
}

function mayHave({ partitions }: TopicState, erasure: TopicErasure): boolean {
  return partitions.some((
    { startOffset: start, endOffset: end, erasureEpochs },
    partition,
  ) => erasure.mayBeIn(partition, { start, end }, erasureEpochs));
}
