// kq zk acl

import { command } from "../../core/tools/cli/command.ts";
import { dryRunFlags, outputFlags } from "../../core/tools/cli/args/flags.ts";
import { printRows } from "../../core/tools/cli/formats/rows.ts";
import {
  aclText,
  checkPath,
  parseAcl,
  withZooKeeper,
  zkFlags,
} from "../../core/tools/zookeeper/zk.ts";
import { noteDryRun } from "../../core/tools/cli/dry_run.ts";
import { ZkError } from "../../core/platform/wire/zookeeper/errors.ts";
import { validateAcl } from "./_dry_run.ts";
import { warnIgnored } from "../../core/tools/cli/args/ignored_flags.ts";

const ANY_VERSION = -1;

export default command({
  details: `
    Permissions are the letters cdrwa: create and delete (children), read, write (data) and admin
    (this ACL). \`auth::cdrwa\` means the identity given with --auth.`,
  args: [{ name: "PATH", doc: "A znode" }],
  flags: {
    set: {
      kind: "text",
      many: true,
      value: "SCHEME:ID:cdrwa",
      doc: "Replace the ACL; repeat for each entry",
    },
    version: {
      kind: "whole",
      min: 0,
      value: "N",
      doc: "Replace it only if the ACL has this version",
    },
    ...dryRunFlags,
    ...outputFlags,
    ...zkFlags,
  },
  permissions: null,
  noUndo: "kq coordinator backup saves the znodes first",
  examples: [
    "kq zk acl /brokers/ids",
    "kq zk acl /app --set auth::cdrwa --set world:anyone:r --auth ann:secret",
  ],
  run: (context, { flags, args }) => {
    const path = checkPath(args[0]);
    const wanted = parseAcl("--set", flags.set);
    if (wanted.length === 0) {
      warnIgnored(context, flags, ["version"], "without --set");
    }
    return withZooKeeper(context, flags, async (client) => {
      if (wanted.length > 0 && flags["dry-run"]) {
        await validateAcl(client, path, wanted);
        const { stat } = await client.getAcl(path);
        if (
          ![ANY_VERSION, stat.aversion].includes(flags.version ?? ANY_VERSION)
        ) {
          throw new ZkError("BAD_VERSION", path);
        }
        noteDryRun(
          context,
          `replace this ACL with ${wanted.map(aclText).join(", ")}`,
        );
      } else if (wanted.length > 0) {
        await client.setAcl(path, wanted, flags.version ?? ANY_VERSION);
      }
      const { acl } = await client.getAcl(path);
      await printRows(context.out, flags.output, {
        columns: [
          { field: "scheme" },
          { field: "id" },
          { field: "permissions" },
        ],
        nameField: "entry",
        rows: acl.map((entry) => {
          const text = aclText(entry);
          return {
            entry: text,
            scheme: entry.id.scheme,
            id: entry.id.id,
            permissions: text.slice(text.lastIndexOf(":") + 1),
          };
        }),
      });
    });
  },
});
