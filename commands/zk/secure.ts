// kq zk secure

import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { command } from "../../core/tools/cli/command.ts";
import { printDocument } from "../../core/tools/cli/formats/rows.ts";
import { UsageError } from "../../core/tools/cli/usage_error.ts";
import {
  isOpen,
  openAcl,
  SECURED_ROOTS,
  securedAcl,
} from "../../core/client/zookeeper/znode_acl.ts";
import type { ZooKeeperClient } from "../../core/client/zookeeper/zookeeper_client.ts";
import { isZkError } from "../../core/platform/wire/zookeeper/errors.ts";
import type { Acl } from "../../core/platform/wire/zookeeper/records.ts";
import { nameList } from "../../core/tools/cli/item_errors.ts";
import {
  aclText,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { walk } from "./_znode_walk.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { validateAcl } from "./_dry_run.ts";

const ANY_VERSION = -1;
/** The top-level znodes of old consumers and of the ensemble itself. */
const UNSECURED_ROOTS = ["consumers", "zookeeper"];

export default command({
  details: `
    Gives a cluster's existing znodes the ACLs of zookeeper.set.acl=true, like Kafka's
    zookeeper-security-migration. Authenticate as the brokers do (KAFKA_OPTS or
    --zk-tls-config-file): the znodes will belong to that identity. Include the chroot in -z.

    The cluster's root is protected too, because its ACL decides who may create and delete top-level
    znodes. If the root has an ACL of its own, or holds znodes that are not Kafka's, it stays as it
    is, also with --undo.`,
  args: [],
  flags: {
    undo: { kind: "switch", doc: "Open the znodes to anyone again" },
    ...dryRunFlags,
    ...outputFlags,
    ...zkFlags,
  },
  permissions: null,
  noUndo: "kq coordinator backup saves the znodes first",
  examples: ["kq zk secure -z zk1:2181/kafka"],
  run: (context, { flags }) =>
    withZooKeeper(context, flags, async (client) => {
      const { names } = await client.children("/");
      const roots = names.filter((name) => SECURED_ROOTS.test(name));
      if (!roots.includes("brokers")) {
        throw new UsageError(
          "there is no /brokers here: add the cluster's chroot to -z",
        );
      }
      const aclOf = flags.undo ? openAcl : securedAcl;
      const warnOfRoot = (reason: string): void => {
        const sets = aclOf("/").map((entry) => `--set ${aclText(entry)}`);
        context.note(
          `warning: the root keeps its ACL, because ${reason}; to ${
            flags.undo ? "open" : "protect"
          } it, run kq zk acl / ${
            sets.join(" ")
          } (add the same connection flags)`,
        );
      };
      const rootAcl = (await client.getAcl("/")).acl;
      const needsRoot = isOpen("/", rootAcl) !== flags.undo;
      const obstacle = needsRoot
        ? await rootObstacle(client, rootAcl, names, flags.undo)
        : null;
      if (obstacle !== null) warnOfRoot(obstacle);
      let [znodeCount, openCount] = [0, 0];
      for await (
        const path of pathsOf(client, roots, needsRoot && obstacle === null)
      ) {
        try {
          if (isOpen(path, (await client.getAcl(path)).acl)) openCount++;
          const acl = aclOf(path);
          if (flags["dry-run"]) await validateAcl(client, path, acl);
          else await client.setAcl(path, acl, ANY_VERSION);
          znodeCount++;
        } catch (error) {
          if (isZkError(error, "INVALID_ACL")) {
            throw new UsageError(
              "not authenticated: set KAFKA_OPTS or --zk-tls-config-file as for the brokers",
            );
          }
          if (path === "/" && isZkError(error, "NO_AUTH")) {
            warnOfRoot("another identity administers it");
          } else if (!isZkError(error, "NO_NODE")) throw error;
        }
      }
      if (flags["dry-run"]) {
        noteDryRun(context, `set the ACLs of ${znodeCount} znodes`);
      }
      await printDocument(context.out, flags.output, {
        znodeCount,
        previouslyOpenCount: openCount,
      });
    }),
});

/** Why the root is not this cluster's to change; `null` if it is. */
async function rootObstacle(
  client: ZooKeeperClient,
  acl: readonly Acl[],
  names: readonly string[],
  isUndo: boolean,
): Promise<string | null> {
  const foreign = names.filter((name) =>
    !SECURED_ROOTS.test(name) && !UNSECURED_ROOTS.includes(name)
  );
  if (foreign.length > 0) {
    return `it also holds ${
      nameList(foreign.sort().map((name) => `/${name}`))
    }`;
  }
  const usual = isUndo ? (await client.getAcl("/brokers")).acl : openAcl("/");
  return acl.map(aclText).sort().join() === usual.map(aclText).sort().join()
    ? null
    : "that ACL was set separately";
}

/** The root comes first, because an interrupted undo could no longer compare it with `/brokers`. */
async function* pathsOf(
  client: ZooKeeperClient,
  roots: readonly string[],
  includesRoot: boolean,
): AsyncGenerator<string> {
  if (includesRoot) yield "/";
  for (const root of roots) {
    for await (const { path } of walk(client, `/${root}`)) yield path;
  }
}
