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
import { withZooKeeper, zkFlags } from "../../core/tools/zookeeper/zk.ts";
import { walk } from "./_znode_walk.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { validateAcl } from "./_dry_run.ts";

const ANY_VERSION = -1;

export default command({
  details: `
    Gives a cluster's existing znodes the ACLs of zookeeper.set.acl=true, like Kafka's
    zookeeper-security-migration. Authenticate as the brokers do (KAFKA_OPTS or
    --zk-tls-config-file): the znodes will belong to that identity. Include the chroot in -z.

    The cluster's root is protected too, because its ACL decides who may create and delete top-level
    znodes. Without a chroot, other users of the ensemble can then no longer do that.`,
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
      const roots = (await client.children("/")).names.filter((name) =>
        SECURED_ROOTS.test(name)
      );
      if (!roots.includes("brokers")) {
        throw new UsageError(
          "there is no /brokers here: add the cluster's chroot to -z",
        );
      }
      let [znodeCount, openCount] = [0, 0];
      for await (const path of pathsOf(client, roots)) {
        let wasOpen = false;
        try {
          wasOpen = isOpen(path, (await client.getAcl(path)).acl);
          if (wasOpen) openCount++;
          const acl = (flags.undo ? openAcl : securedAcl)(path);
          if (flags["dry-run"]) await validateAcl(client, path, acl);
          else await client.setAcl(path, acl, ANY_VERSION);
          znodeCount++;
        } catch (error) {
          if (isZkError(error, "INVALID_ACL")) {
            throw new UsageError(
              "not authenticated: set KAFKA_OPTS or --zk-tls-config-file as for the brokers",
            );
          }
          const isAsWanted = flags.undo || !wasOpen;
          if (path === "/" && isAsWanted && isZkError(error, "NO_AUTH")) {
            context.note(
              "the root keeps its ACL, which another identity administers",
            );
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

/** The root comes last, so that the rest is protected even if its ACL may not be changed. */
async function* pathsOf(
  client: ZooKeeperClient,
  roots: readonly string[],
): AsyncGenerator<string> {
  for (const root of roots) {
    for await (const { path } of walk(client, `/${root}`)) yield path;
  }
  yield "/";
}
